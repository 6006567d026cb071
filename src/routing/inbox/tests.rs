use syncline_actors::decision::ExceptionClass;
use syncline_actors::inbox::ExceptionContext;
use syncline_actors::time::Timestamp;

use super::*;

const EPOCH: Epoch = Epoch(3);

fn row(number: u64, summary: &str) -> ExceptionRow {
    ExceptionRow {
        entity: EntityId::new("order", "SO-1").unwrap(),
        exception: Exception {
            number,
            class: ExceptionClass::Hold,
            effect: None,
            summary: summary.into(),
            detail: Value::map([("missing", Value::from("much"))]),
            owner: "tax-desk".into(),
        },
        correlation_id: "SO-1".into(),
        opened_at: Timestamp(number.cast_signed()),
        first_opened_at: None,
        context: ExceptionContext::default(),
    }
}

/// A board whose shard of the order is being read.
fn loading() -> (ExceptionCache, EntityId) {
    let (board, entity) = (ExceptionCache::default(), row(1, "").entity);
    *board.shard(entity.shard()) =
        ShardCopy { epoch: EPOCH, content: ShardContent::Loading(Vec::new()), totals: None };
    (board, entity)
}

/// What the board knows of the order; `None` if the store must be read.
fn list_known(board: &ExceptionCache, entity: &EntityId) -> Option<Vec<(u64, String)>> {
    match &board.shard(entity.shard()).content {
        ShardContent::Known(rows) => {
            Some(rows.values().map(|row| (row.exception.number, row.exception.summary.to_string())).collect())
        }
        _ => None,
    }
}

#[test]
fn what_changes_while_the_store_is_read_counts() {
    let (board, entity) = loading();
    board.update(EPOCH, &entity, &[row(3, "new"), row(2, "changed")], &[1]);
    board.shard(entity.shard()).finish_load(Some(vec![row(1, "closed"), row(2, "old")]));
    let now =
        |all: &[(u64, &str)]| Some(all.iter().map(|(n, text)| (*n, (*text).to_owned())).collect::<Vec<_>>());
    assert_eq!(list_known(&board, &entity), now(&[(2, "changed"), (3, "new")]));
    board.update(EPOCH, &entity, &[], &[3]);
    assert_eq!(list_known(&board, &entity), now(&[(2, "changed")]));
    let light = board.shard(entity.shard());
    let ShardContent::Known(rows) = &light.content else { panic!("it is known") };
    assert!(rows.values().all(|row| row.exception.detail.is_null()), "details stay in the store");
}

#[test]
fn a_shard_is_read_again_if_a_change_may_be_missing() {
    let spoil: [fn(&ExceptionCache, &EntityId); 4] = [
        |board, entity| board.invalidate(entity.shard()),
        |board, entity| board.update(Epoch(4), entity, &[row(5, "of the next epoch")], &[]),
        |board, entity| board.compare(entity, &BTreeMap::from([(9, row(9, "").exception)])),
        |board, entity| board.compare(entity, &BTreeMap::new()),
    ];
    for spoil in spoil {
        let (board, entity) = loading();
        board.shard(entity.shard()).finish_load(Some(vec![row(1, "")]));
        board.compare(&entity, &BTreeMap::from([(1, row(1, "").exception)]));
        assert!(list_known(&board, &entity).is_some(), "the records say the same");
        spoil(&board, &entity);
        assert_eq!(list_known(&board, &entity), None);
    }
    let (board, entity) = loading();
    board.invalidate(entity.shard());
    board.shard(entity.shard()).finish_load(Some(vec![row(1, "")]));
    assert_eq!(list_known(&board, &entity), None, "what was read may be too old");
}

#[tokio::test]
async fn two_threads_count_the_same_as_one() {
    for kinds in [3, 700] {
        let build_shard = |shard: u64| {
            let build_row = |number: u64| {
                let entity = EntityId::new(&format!("kind{}", number % kinds), &format!("{shard}")).unwrap();
                ((entity.clone(), number), ExceptionRow { entity, ..row(number, "held") })
            };
            Arc::new((0..SPLIT_MIN as u64 / 2).map(build_row).collect::<BTreeMap<_, _>>())
        };
        let (shards, query) =
            ([0, 1].map(build_shard), OverviewQuery { rows: 3, ..OverviewQuery::default() });
        let whole = InboxOverview::of(shards.iter().flat_map(|rows| rows.values()), &query);
        assert_eq!(count_rows(&shards, &query).await.unwrap(), whole);
    }
}
