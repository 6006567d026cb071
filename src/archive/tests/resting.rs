//! The rules for resting entities, on both stores.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt as _;
use syncline_archive::{ArchivedJournal, FORKS, RestRound, SALVAGED};
use syncline_base::clock::{Clock as _, SystemClock};
use syncline_journal::archive::{RestSummary, RestingGroup};
use syncline_journal::redb::{BackupFile, StoreFile};
use syncline_journal::rollback::Rollback;
use syncline_journal::{AppendResult, EntitySnapshot, Error, History, JournalHead, SharedJournal};
use syncline_model::decision::{Change, Ending, ExceptionClass};
use syncline_model::id::Epoch;

use crate::kit::{Chain, at, emit_effect, id, open_exception, take_all, timer};
use crate::laws::on_both_stores;
use crate::site::{ArchiveSite, build_entry, count_resting, open_embedded};

on_both_stores! {
    an_open_entity_rests_and_returns_for_its_timer
    only_idle_entities_rest
    a_count_finds_each_entity_once_while_they_leave_and_return
    a_full_store_lets_recent_entities_rest
    a_regular_buyer_returns_without_its_old_records
    a_restore_takes_resting_entities_back_and_a_salvage_does_not
    an_end_in_the_lost_time_does_not_overtake_a_resting_entity
    nothing_rests_beside_an_older_node
    a_resting_entity_is_indexed_anew
}

const HOUR: Duration = Duration::from_hours(1);

fn in_seconds(seconds: i64) -> i64 {
    SystemClock.now().0 / 1_000 + seconds
}

/// Opens the journal of a node whose entities rest after `rest`. They stay for a timer within as long.
fn open_with(site: &mut ArchiveSite, rest: Duration) -> Arc<ArchivedJournal> {
    site.settings.rest = Some(rest);
    site.open_as("n1")
}

async fn run_round(journal: &Arc<ArchivedJournal>, is_short: bool) -> Result<u64, Error> {
    let summarize = |head: JournalHead| {
        let journal: SharedJournal = journal.clone();
        async move {
            let history = History::rebuild(&head.entity, &journal.load(&head.entity).await.unwrap());
            Some(RestSummary::of(&history.unwrap().state, head.updated_at, true))
        }
        .boxed()
    };
    let round = RestRound {
        epoch_of: &|_| Some(Epoch(1)),
        summarize: &summarize,
        is_short: &|| is_short,
        nodes: vec![],
    };
    journal.rest_idle(&round).await
}

async fn rest(site: &mut ArchiveSite) -> u64 {
    run_round(&open_with(site, HOUR), false).await.unwrap()
}

/// Writes an open entity with a term and a row in the search index.
async fn begin(site: &ArchiveSite, name: &str, second: i64, more: Vec<Change>) -> Chain {
    let mut chain = Chain::new(name).now("open");
    let begun = [Change::Began { version: 1 }, Change::Entered { state: "open".into() }];
    let mut first = chain.next("placed", second, begun.into_iter().chain(more).collect());
    (first.terms, first.index) = (vec!["key:B".into()], Some(build_entry(&format!("acme {name}"))));
    chain.put(&site.open(), first).await;
    chain
}

async fn list_scanned(site: &ArchiveSite) -> Vec<String> {
    let (mut found, mut cursor) = (Vec::new(), Some(Vec::new()));
    while let Some(from) = cursor {
        let part = site.store.scan_stored(from).await.unwrap();
        found.extend(part.items.iter().map(|found| found.head.entity.to_string()));
        cursor = part.next;
    }
    found.sort();
    found
}

async fn count_in_state(journal: &SharedJournal) -> u64 {
    let counts = count_resting(&**journal).await.unwrap().into_iter();
    counts.filter(|count| matches!(count.group, RestingGroup::State { .. })).map(|count| count.count).sum()
}

/// Takes a backup, which compares its counters with its rows.
async fn back_up(site: &ArchiveSite, path: &Path) {
    let (mut file, mut parts) = (BackupFile::create(path).unwrap(), site.store.backup().await.unwrap());
    while let Some(part) = parts.recv().await {
        file.write_chunk(&part.unwrap()).unwrap();
    }
    assert_eq!(file.finish().unwrap().damage, []);
}

async fn an_open_entity_rests_and_returns_for_its_timer(mut site: ArchiveSite) {
    let (soon, journal) = (in_seconds(2 * 3_600), site.open());
    begin(&site, "order/1", 1, vec![timer("remind", soon), timer("end", soon + 9)]).await;
    let mut other = begin(&site, "order/2", 1, vec![timer("end", in_seconds(999_999))]).await;
    let (before, timers) = (site.read_all().await, journal.due_timers(at(soon + 9), 9).await.unwrap());
    assert_eq!(rest(&mut site).await, 2);
    assert_eq!(site.read_all().await, before);
    assert_eq!((list_scanned(&site).await.len(), count_in_state(&journal).await), (0, 2));
    assert_eq!(journal.list_stored_heads("order", None, 9).await.unwrap(), []);
    assert_eq!(journal.due_timers(at(soon + 9), 9).await.unwrap(), []);
    assert_eq!(journal.list_all_due_timers(at(soon + 9), 9).await.unwrap(), timers);
    back_up(&site, &tempfile::tempdir().unwrap().path().join("backup")).await;

    assert_eq!(site.open_as("n1").wake_due(async || Some(())).await.unwrap(), 0);
    let later = open_with(&mut site, HOUR * 24);
    assert_eq!(later.wake_due(async || None::<()>).await.unwrap(), 0, "it waits for memory");
    assert_eq!(later.wake_due(async || Some(())).await.unwrap(), 1);
    assert_eq!(journal.due_timers(at(soon + 9), 9).await.unwrap(), timers);
    assert_eq!(run_round(&later, true).await.unwrap(), 0, "its timer is near");
    assert_eq!(site.read_all().await, before);

    let repeated = journal.append(other.next("placed", 2, vec![])).await.unwrap();
    assert!(matches!(repeated, AppendResult::Duplicate(_)));
    assert_eq!((list_scanned(&site).await, count_in_state(&journal).await), (vec!["order/1".to_owned()], 1));
    other.write(&journal, "paid", 2, vec![]).await;
    assert_eq!(count_resting(&*journal).await.unwrap(), []);
    assert_eq!(
        site.store.compact(at(9), at(9)).await.unwrap().records,
        0,
        "an open entity keeps its records"
    );
    back_up(&site, &tempfile::tempdir().unwrap().path().join("backup")).await;
    assert_eq!(site.list_problems().await, [""; 0]);
}

/// Counts the orders as a round of reports does, and runs `meanwhile` after each part.
async fn count_orders(journal: &SharedJournal, mut meanwhile: impl AsyncFnMut()) -> u64 {
    let (mut total, mut cursor) = (0, Some(Vec::new()));
    while let Some(from) = cursor {
        let part = journal.scan_counted(&["order".into()], from).await.unwrap();
        total += part.heads.iter().filter(|head| head.entity.kind() == "order").count() as u64;
        let states = part.resting.iter().filter(|count| matches!(count.group, RestingGroup::State { .. }));
        total += states.map(|count| count.count).sum::<u64>();
        cursor = part.next;
        meanwhile().await;
    }
    total
}

async fn a_count_finds_each_entity_once_while_they_leave_and_return(mut site: ArchiveSite) {
    // All are in one shard, which takes several pages, behind more than a page of another kind.
    let names = |kind: &'static str| {
        (0..).map(move |n| format!("{kind}/{n}")).filter(|name| id(name).shard().0 == 20).take(300)
    };
    for name in names("approval") {
        begin(&site, &name, 1, vec![]).await;
    }
    let mut orders = Vec::new();
    for name in names("order") {
        orders.push(begin(&site, &name, 1, vec![]).await);
    }
    let journal = site.open();
    assert_eq!(count_orders(&journal, async || assert!(rest(&mut site).await <= 300)).await, 300);
    assert_eq!(count_in_state(&journal).await, 300);
    for batch in orders.chunks_mut(20) {
        let bring_back = async {
            for order in batch {
                order.write(&journal, "paid", 2, vec![]).await;
            }
        };
        assert_eq!(tokio::join!(count_orders(&journal, async || ()), bring_back).0, 300);
    }
    assert_eq!(count_in_state(&journal).await, 0);
}

async fn only_idle_entities_rest(mut site: ArchiveSite) {
    site.settings.except = vec!["cart".to_owned()];
    let waits =
        [timer("t", in_seconds(600)), emit_effect(1, 0, "erp", 99), open_exception(1, ExceptionClass::Hold)];
    for (n, change) in waits.into_iter().enumerate() {
        begin(&site, &format!("order/waits-{n}"), 1, vec![change]).await;
    }
    begin(&site, "order/recent", in_seconds(-60), vec![]).await;
    for name in ["cart/1", "xref/1", "approval/1", "order/@us:1"] {
        begin(&site, name, 1, vec![]).await;
    }
    site.add("bill/archived-long-ago").await;
    site.archive().await.unwrap();
    let mut staying = list_scanned(&site).await;
    staying.retain(|name| !(site.store.is_shared() && name.starts_with("bill")));
    // More than one part of a scan reads from a shard.
    let crowd = (0..99_999).map(|n| id(&format!("order/{n}"))).filter(|id| id.shard().0 == 3).take(300);
    for entity in crowd {
        begin(&site, &entity.to_string(), 1, vec![]).await;
    }
    for name in ["order/ended", "blob/1"] {
        site.add(name).await;
    }
    let before = site.read_all().await;
    assert_eq!(rest(&mut site).await, 302);
    assert_eq!(list_scanned(&site).await, staying);
    assert_eq!(site.read_all().await, before);
    assert_eq!(site.open().records(&id("bill/archived-long-ago"), 1, 9).await.unwrap().len(), 2);
}

async fn a_full_store_lets_recent_entities_rest(mut site: ArchiveSite) {
    begin(&site, "order/1", in_seconds(-60), vec![]).await;
    begin(&site, "order/busy", in_seconds(60), vec![]).await;
    let journal = open_with(&mut site, HOUR);
    assert_eq!(run_round(&journal, false).await.unwrap(), 0);
    assert_eq!(run_round(&journal, true).await.unwrap(), 1);
}

async fn a_regular_buyer_returns_without_its_old_records(mut site: ArchiveSite) {
    let (journal, now) = (site.open(), in_seconds(0));
    let mut chain = begin(&site, "debtor/1", 1, vec![]).await;
    let mut all = journal.records(&chain.entity, 1, 1).await.unwrap();
    // In the last round it is busy, and leaves only because it has so many records.
    for (records, second) in [(40, 2); 11].into_iter().chain([(300, now)]) {
        for n in (0..records).rev() {
            let append = chain.next(&format!("m{}", chain.seq), second, vec![]);
            all.push(append.frame.clone());
            chain.put(&journal, append).await;
            if n == 3 {
                let history = History::rebuild(&chain.entity, &journal.load(&chain.entity).await.unwrap());
                let frame = syncline_base::codec::encode_state(&history.unwrap().state).unwrap();
                let snapshot = EntitySnapshot { seq: chain.seq, hash: chain.hash, frame };
                journal.save_snapshot(chain.epoch, &chain.entity, snapshot).await.unwrap();
            }
        }
        assert!(site.store.records(&chain.entity, 1, 999).await.unwrap().len() <= records + 3);
        for moved in [1, 0] {
            assert_eq!(journal.records(&chain.entity, 0, 9_999).await.unwrap(), all);
            assert_eq!(rest(&mut site).await, moved);
        }
    }
    chain.write(&journal, "last", now, vec![]).await;
    assert_eq!(rest(&mut site).await, 0);
    for from in (0..all.len() - 50).step_by(7) {
        assert_eq!(journal.records(&chain.entity, from as u64 + 1, 50).await.unwrap(), all[from..from + 50]);
    }
    back_up(&site, &tempfile::tempdir().unwrap().path().join("backup")).await;
    assert_eq!(site.list_problems().await, [""; 0]);
}

async fn a_restore_takes_resting_entities_back_and_a_salvage_does_not(mut site: ArchiveSite) {
    let place = tempfile::tempdir().unwrap();
    let mut ahead = ArchiveSite::new(open_embedded(&place.path().join("ahead"))).await;
    (site.objects, site.key) = (ahead.objects.clone(), ahead.key.clone());
    begin(&site, "order/1", 1, vec![]).await;
    begin(&ahead, "order/1", 1, vec![]).await.write(&ahead.open(), "paid", 2, vec![]).await;
    begin(&ahead, "order/2", 1, vec![timer("t", in_seconds(2 * 3_600))]).await;
    assert_eq!(rest(&mut ahead).await, 2);

    let before = site.read_all().await;
    site.relink(true).await;
    site.open_as("n1").announce().await.unwrap();
    assert_eq!(site.read_all().await, before);
    assert!(!site.store.notes().await.unwrap().contains_key(FORKS));

    let salvage = Rollback { at: SystemClock.now(), ..Rollback::default() };
    site.store.set_note(&Rollback::make_note_key(0), Some(&salvage.to_note())).await.unwrap();
    site.relink(true).await;
    assert!(site.store.notes().await.unwrap()[SALVAGED].contains("1 resting records"));
    assert_eq!(count_in_state(&site.open()).await, 1);
    assert_eq!(open_with(&mut site, HOUR * 24).wake_due(async || Some(())).await.unwrap(), 1);
}

async fn an_end_in_the_lost_time_does_not_overtake_a_resting_entity(mut site: ArchiveSite) {
    let place = tempfile::tempdir().unwrap();
    let mut ahead = ArchiveSite::new(open_embedded(&place.path().join("ahead"))).await;
    (ahead.objects, ahead.key) = (site.objects.clone(), site.key.clone());
    begin(&site, "order/1", 1, vec![]).await;
    rest(&mut site).await;
    let (before, end) = (site.read_all().await, Change::Ended { ending: Ending::Completed });
    begin(&ahead, "order/1", 1, vec![]).await.write(&ahead.open(), "paid", 2, vec![end]).await;
    assert_eq!(ahead.archive().await.unwrap(), 1);
    site.relink(false).await;
    assert_eq!(site.read_all().await, before);
    assert!(site.store.notes().await.unwrap()[FORKS].starts_with("order/1 had ended"));
}

async fn nothing_rests_beside_an_older_node(mut site: ArchiveSite) {
    begin(&site, "order/1", 1, vec![]).await;
    // The holder of the shards has written its note as release 0.4 does.
    site.store.set_note("archive:n1", Some("0 ")).await.unwrap();
    site.settings.rest = Some(HOUR);
    let refusal = run_round(&site.open_as("n2"), false).await.unwrap_err();
    assert!(refusal.to_string().contains("until node `n1` is upgraded"), "{refusal}");
    assert_eq!(rest(&mut site).await, 1);
}

async fn a_resting_entity_is_indexed_anew(mut site: ArchiveSite) {
    let (chain, journal) = (begin(&site, "order/1", 1, vec![]).await, site.open());
    rest(&mut site).await;
    assert!(journal.index(&chain.entity, 1, &build_entry("initech")).await.unwrap());
    assert_eq!(rest(&mut site).await, 1);
    let rows = journal.search("", None, 9).await.unwrap();
    assert_eq!(rows.iter().map(|row| &row.text).collect::<Vec<_>>(), ["initech"]);
}

#[tokio::test]
#[ignore = "full: redis"]
async fn resting_entities_move_into_redis_and_keep_older_releases_out() {
    let (place, server) = (tempfile::tempdir().unwrap(), crate::server::Server::start());
    let mut site = ArchiveSite::new(open_embedded(&place.path().join("store"))).await;
    let chain = begin(&site, "order/1", 1, vec![timer("t", in_seconds(2 * 3_600))]).await;
    site.add("order/2").await;
    rest(&mut site).await;
    let before = (site.read_all().await, count_resting(&*site.store).await.unwrap());
    back_up(&site, &place.path().join("backup")).await;

    let redis = syncline_journal::redis::Redis::open(server.options_patient()).await.unwrap();
    for _ in 0..2 {
        redis.replace_with(StoreFile::open(&place.path().join("backup")).unwrap()).await.unwrap();
    }
    let grant = take_all(&*redis).await[usize::from(chain.entity.shard().0)];
    site.store = redis;
    assert_eq!((site.read_all().await, count_resting(&*site.store).await.unwrap()), before);
    assert_eq!(open_with(&mut site, HOUR * 24).wake_due(async || Some(())).await.unwrap(), 1);

    let state =
        History::rebuild(&chain.entity, &site.store.load(&chain.entity).await.unwrap()).unwrap().state;
    let bundle = site.store.read_resting(&chain.entity, RestSummary::of(&state, at(1), true)).await.unwrap();
    let place = site.store.find_place(&id("order/2")).await.unwrap().unwrap();
    assert!(site.store.evict(grant.epoch, bundle.unwrap(), place).await.unwrap());
    let cluster = server.options_patient().cluster;
    assert!(server.say(&["HGET", &format!("{{{cluster}}}:store"), "shards"]).contains("partly resting"));
    let lease = format!("{{{cluster}.s{}}}:l", grant.shard);
    assert!(server.say(&["HGET", &lease, "s"]).contains("cannot read resting records"));
    assert!(site.store.holdings().await.unwrap().iter().all(|holding| holding.suspect.is_none()));
}
