//! Damaged stores and backups. Damage is found and named, readable data is salvaged, and no entity silently
//! starts over.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use redb::TableDefinition;
use syncline_base::codec;
use syncline_journal::redb::{BackupFile, Redb, RedbOptions, SalvageReport, SalvageRequest, salvage, verify};
use syncline_journal::{
    CheckCursor, EntitySnapshot, EntityStore as _, Error, History, OperationsStore as _, SharedJournal,
};
use syncline_model::decision::{Change, Ending, ExceptionClass};
use syncline_model::entity::State;
use syncline_model::id::{EntityId, Epoch};
use syncline_model::value::Value;

use super::sim::Chance;
use crate::kit::{
    Chain, at, close_exception, copy_store, emit_effect, file_of, id, open_exception, settle_effect,
    take_all, timer,
};

fn open(path: &Path) -> Result<Redb, Error> {
    Redb::open(path, RedbOptions::default())
}

fn order(begin_anew: &[&str]) -> SalvageRequest {
    let begin_anew = begin_anew.iter().map(|entity| id(entity)).collect();
    SalvageRequest { reason: "the disk of node a".to_owned(), at: at(10_000), begin_anew }
}

fn make_first_changes(total: i64) -> Vec<Change> {
    vec![
        Change::Began { version: 1 },
        Change::Assigned { field: "total".into(), value: Value::Int(total) },
        Change::Entered { state: "new".into() },
    ]
}

/// Saves a snapshot of an entity's current state.
async fn snapshot(journal: &SharedJournal, entity: &EntityId) {
    let history = History::rebuild(entity, &journal.load(entity).await.unwrap()).unwrap();
    let frame = codec::encode_state(&history.state).unwrap();
    let snapshot = EntitySnapshot { seq: history.state.seq, hash: history.hash, frame };
    journal.save_snapshot(Epoch(1), entity, snapshot).await.unwrap();
}

/// Writes `count` entities at different stages.
async fn write(journal: &SharedJournal, count: i64) {
    take_all(&**journal).await;
    for n in 0..count {
        let mut chain = Chain::new(&format!("order/SO-{n}")).now("new");
        let first = [make_first_changes(n), vec![emit_effect(1, 0, "erp", 5), timer("remind", 900)]].concat();
        chain.write(journal, &format!("m{n}.1"), 1, first).await;
        chain = chain.now("held");
        let held = vec![
            Change::Entered { state: "held".into() },
            open_exception(32, ExceptionClass::Hold),
            settle_effect(1, 0),
        ];
        chain.write(journal, &format!("m{n}.2"), 2, held).await;
        if n % 3 == 0 {
            snapshot(journal, &chain.entity).await;
        }
        if n % 4 == 0 {
            let end = vec![
                close_exception(32),
                Change::TimerCleared { name: "remind".into() },
                Change::Ended { ending: Ending::Completed },
            ];
            chain.write(journal, &format!("m{n}.3"), 3, end).await;
            snapshot(journal, &chain.entity).await;
        } else {
            chain.write(journal, &format!("m{n}.3"), 4, vec![emit_effect(3, 0, "tax", 7)]).await;
        }
    }
}

/// Writes such entities to a file and closes it. Half of the ended ones have been compacted, as happens over
/// time.
pub(super) async fn write_store(place: &tempfile::TempDir, count: i64) -> PathBuf {
    write_store_with(place, count, RedbOptions::default()).await
}

/// Like [`write_store`]. With a small log, most rows end up in sorted runs instead of B-trees.
async fn write_store_with(place: &tempfile::TempDir, count: i64, options: RedbOptions) -> PathBuf {
    let path = place.path().join("store.redb");
    let journal: SharedJournal = Arc::new(Redb::open(&path, options).unwrap());
    write(&journal, count / 2).await;
    journal.compact(at(10), at(10)).await.unwrap();
    write_more(&journal, count / 2, count).await;
    journal.close().await.unwrap();
    path
}

async fn write_more(journal: &SharedJournal, from: i64, to: i64) {
    for n in from..to {
        let mut chain = Chain::new(&format!("order/SO-{n}")).now("new");
        chain.write(journal, &format!("m{n}.1"), 1, make_first_changes(n)).await;
        chain.write(journal, &format!("m{n}.2"), 2, vec![emit_effect(2, 0, "erp", 5)]).await;
    }
}

type States = BTreeMap<EntityId, Result<State, String>>;

/// Returns the state that a node would rebuild for each entity.
async fn states(journal: &dyn syncline_journal::Journal, count: i64) -> States {
    let mut states = States::new();
    for n in 0..count {
        let entity = id(&format!("order/SO-{n}"));
        let state = match journal.load(&entity).await {
            Ok(loaded) => History::rebuild(&entity, &loaded).map(|history| history.state),
            Err(error) => Err(error.to_string()),
        };
        states.insert(entity, state);
    }
    states
}

fn flip(bytes: &mut [u8], chance: &mut Chance) {
    let place = usize::try_from(chance.below(bytes.len() as u64)).unwrap();
    bytes[place] ^= 1 << chance.below(8);
}

fn remove_store(path: &Path) {
    for end in ["", ".log", ".control"] {
        let _ = fs::remove_file(file_of(path, end));
    }
}

pub(super) fn run_salvage(path: &Path, to: &Path) -> SalvageReport {
    let (before, log) = (fs::read(path).unwrap(), fs::read(log_of(path)).ok());
    let salvaged = salvage(path, to, &order(&[])).unwrap();
    assert_eq!(
        (fs::read(path).unwrap(), fs::read(log_of(path)).ok()),
        (before, log),
        "the damaged store is evidence"
    );
    salvaged
}

fn log_of(path: &Path) -> PathBuf {
    file_of(path, ".log")
}

#[tokio::test]
async fn an_intact_store_is_reported_as_intact() {
    let place = tempfile::tempdir().unwrap();
    let path = write_store(&place, 40).await;
    let verified = verify(&path).unwrap();
    assert_eq!((verified.entities, &verified.damage[..]), (40, &[][..]));
    // The check also works in parts, on an open store.
    let journal = open(&path).unwrap();
    let (mut next, mut entities) = (Some(CheckCursor::default()), 0);
    while let Some(place) = next {
        let checked = journal.check(place).await.unwrap();
        assert_eq!(checked.damage, []);
        (next, entities) = (checked.next, entities + checked.entities);
    }
    assert_eq!(entities, 40);
    assert!(verify(&path).is_err_and(|error| error.to_string().contains("a node has it open")));
}

#[tokio::test]
#[ignore = "full: long"]
async fn one_flipped_bit_is_harmless_or_named_and_costs_no_entity() {
    let found = flip_bits(RedbOptions::default()).await;
    assert!(found > 20, "{found} flips hit something");
}

#[tokio::test]
#[ignore = "full: long"]
async fn one_flipped_bit_in_sorted_runs_costs_no_entity_either() {
    // More pages are unused here, and which ones depends on the timing of the merges.
    let found = flip_bits(super::sim::small()).await;
    assert!(found > 2, "{found} flips hit something");
}

/// Flips single bits in copies of a store, and returns how many of the flips were found as damage.
async fn flip_bits(options: RedbOptions) -> u32 {
    const ENTITIES: i64 = 24;
    let place = tempfile::tempdir().unwrap();
    let path = write_store_with(&place, ENTITIES, options).await;
    let whole = fs::read(&path).unwrap();
    let before = states(&open(&path).unwrap(), ENTITIES).await;
    let (damaged, mended) = (place.path().join("damaged.redb"), place.path().join("mended.redb"));
    let (seed, mut found) = (7, 0);
    let mut chance = Chance(seed);
    for flipped in 0..120 {
        let mut bytes = whole.clone();
        flip(&mut bytes, &mut chance);
        fs::write(&damaged, &bytes).unwrap();
        let _ = fs::remove_file(log_of(&damaged));
        if verify(&damaged).unwrap().damage.is_empty() {
            let journal = open(&damaged).unwrap();
            assert_eq!(states(&journal, ENTITIES).await, before, "flip {flipped} is not harmless");
            continue;
        }
        found += 1;
        let salvaged = run_salvage(&damaged, &mended);
        assert_eq!(salvaged.verified.damage, [], "flip {flipped}: {salvaged:?}");
        let journal = open(&mended).unwrap();
        assert_eq!(states(&journal, ENTITIES).await, before, "flip {flipped}: {salvaged:?}");
        drop(journal);
        remove_store(&mended);
    }
    found
}

#[tokio::test]
async fn salvage_saves_everything_readable_from_a_badly_damaged_store_and_names_the_rest() {
    const ENTITIES: i64 = 200;
    let place = tempfile::tempdir().unwrap();
    let path = write_store(&place, ENTITIES).await;
    let before = states(&open(&path).unwrap(), ENTITIES).await;
    let mut bytes = fs::read(&path).unwrap();
    let mut chance = Chance(11);
    for _ in 0..bytes.len() / 4096 {
        // Corrupt whole bytes, which no checksum can correct.
        let place = 8192 + usize::try_from(chance.below(bytes.len() as u64 - 8192)).unwrap();
        bytes[place] ^= 0xa5;
    }
    fs::write(&path, &bytes).unwrap();
    assert!(!verify(&path).unwrap().damage.is_empty());

    let mended = place.path().join("mended.redb");
    let salvaged = run_salvage(&path, &mended);
    let lost: BTreeSet<_> = salvaged.lost.iter().filter_map(|damage| damage.entity.clone()).collect();
    let closed: BTreeSet<_> =
        salvaged.verified.damage.iter().filter_map(|damage| damage.entity.clone()).collect();
    let journal = open(&mended).unwrap();
    let after = states(&journal, ENTITIES).await;
    let mut same = 0;
    for (entity, state) in &after {
        match state {
            Ok(state) if Ok(state) == before[entity].as_ref() => same += 1,
            Ok(state) => {
                assert!(lost.contains(entity), "{entity} is at {} and nobody was told", state.seq);
                assert!(state.seq > 0, "{entity} would begin anew");
            }
            Err(problem) => assert!(closed.contains(entity) && lost.contains(entity), "{entity}: {problem}"),
        }
    }
    assert!(same > ENTITIES / 2, "{same} of {ENTITIES} are as they were: {:#?}", salvaged.lost);
    assert!(journal.notes().await.unwrap().values().any(|note| note.contains("the disk of node a")));

    // The damaged store itself is refused. If it is too large to check, each entity is either refused or
    // intact; none starts over.
    assert!(open(&path).is_err_and(|error| error.to_string().contains("syncline store salvage")));
    if let Ok(journal) = Redb::open(&path, RedbOptions { checked_bytes: 0, ..RedbOptions::default() }) {
        for (entity, state) in states(&journal, ENTITIES).await {
            assert!(
                state.is_err() || state.as_ref().is_ok_and(|state| state.seq > 0),
                "{entity} would begin anew"
            );
        }
    }
}

/// Returns the places of the blocks of sorted runs in the bytes of a store.
fn find_blocks(bytes: &[u8]) -> Vec<usize> {
    (0..bytes.len()).filter(|at| bytes[*at..].starts_with(b"SYNR")).collect()
}

#[tokio::test]
#[ignore = "full: long"]
async fn a_destroyed_block_costs_only_its_entities_and_none_starts_over() {
    const ENTITIES: i64 = 120;
    let place = tempfile::tempdir().unwrap();
    let path = write_store_with(&place, ENTITIES, super::sim::small()).await;
    let whole = fs::read(&path).unwrap();
    let before = states(&open(&path).unwrap(), ENTITIES).await;
    let (damaged, mended) = (place.path().join("damaged.redb"), place.path().join("mended.redb"));
    let (blocks, mut found) = (find_blocks(&whole), 0);
    for block in blocks.iter().step_by(blocks.len().div_ceil(24)) {
        let mut bytes = whole.clone();
        bytes[block + 20] ^= 0xa5;
        remove_store(&damaged);
        fs::write(&damaged, &bytes).unwrap();
        if verify(&damaged).unwrap().damage.is_empty() {
            continue; // A page that is no longer in use.
        }
        found += 1;
        let salvaged = run_salvage(&damaged, &mended);
        let lost: BTreeSet<_> = salvaged.lost.iter().filter_map(|damage| damage.entity.clone()).collect();
        let after = states(&open(&mended).unwrap(), ENTITIES).await;
        let changed: BTreeSet<_> =
            before.keys().filter(|entity| after[*entity] != before[*entity]).cloned().collect();
        assert!(changed.is_subset(&lost), "block at {block}: {changed:?} {salvaged:?}");
        assert!(changed.len() < before.len() / 2, "block at {block}: {changed:?}");
        remove_store(&mended);
        let unchecked =
            Redb::open(&damaged, RedbOptions { checked_bytes: 0, ..RedbOptions::default() }).unwrap();
        for (entity, state) in states(&unchecked, ENTITIES).await {
            assert!(state.is_err() || state == before[&entity], "block at {block}: {entity} is at {state:?}");
        }
    }
    assert!(found > 3, "{found} of the blocks were in use");
}

#[tokio::test]
async fn a_merge_that_meets_a_destroyed_block_stops_no_other_entity() {
    let place = tempfile::tempdir().unwrap();
    let path = write_store_with(&place, 24, super::sim::small()).await;
    let mut bytes = fs::read(&path).unwrap();
    for block in find_blocks(&bytes) {
        bytes[block + 20] ^= 0xa5;
    }
    fs::write(&path, bytes).unwrap();
    let options = RedbOptions { checked_bytes: 0, ..super::sim::small() };
    let journal: SharedJournal = Arc::new(Redb::open(&path, options).unwrap());
    let mut written = 0;
    for n in 0..600 {
        // About one key in a hundred passes each filter by chance, and then meets the damage too.
        match journal.append(Chain::new(&format!("invoice/{n}")).next("m", 1, vec![])).await {
            Ok(_) => written += 1,
            Err(error) => assert!(matches!(error, Error::Corrupt(_)), "{error}"),
        }
    }
    assert!(written > 500, "{written} of 600");
    assert!(journal.is_damaged());
    journal.close().await.unwrap();
}

/// Removes rows from a table of a closed store.
fn remove(path: &Path, table: &str, keys: &[&[u8]]) {
    let database = redb::Database::open(path).unwrap();
    let write = database.begin_write().unwrap();
    let definition: TableDefinition<&[u8], &[u8]> = TableDefinition::new(table);
    for key in keys {
        assert!(write.open_table(definition).unwrap().remove(key).unwrap().is_some());
    }
    write.commit().unwrap();
}

#[tokio::test]
async fn an_entity_missing_from_the_list_accepts_nothing_until_it_is_salvaged() {
    let place = tempfile::tempdir().unwrap();
    let path = write_store(&place, 8).await;
    let before = states(&open(&path).unwrap(), 8).await;
    remove(&path, "heads", &[b"order/SO-3\0"]);
    let journal = open(&path).unwrap();
    let refused = journal.load(&id("order/SO-3")).await;
    assert!(
        matches!(&refused, Err(Error::Corrupt(text)) if text.contains("syncline store salvage")),
        "{refused:?}"
    );
    assert_eq!(journal.load(&id("order/new")).await.unwrap(), syncline_journal::StoredHistory::default());
    drop(journal);
    let verified = verify(&path).unwrap();
    assert!(verified.damage.iter().any(|damage| damage.entity == Some(id("order/SO-3"))), "{verified:?}");
    let mended = place.path().join("mended.redb");
    let salvaged = run_salvage(&path, &mended);
    assert_eq!((salvaged.lost, salvaged.verified.damage), (vec![], vec![]));
    assert_eq!(states(&open(&mended).unwrap(), 8).await, before);
}

#[tokio::test]
async fn an_entity_whose_state_is_lost_starts_over_only_when_a_person_says_so() {
    let place = tempfile::tempdir().unwrap();
    let path = write_store(&place, 8).await;
    let entity = id("order/SO-5");
    let first = [&entity.shard().0.to_be_bytes()[..], b"order/SO-5\0", &1_u64.to_be_bytes()].concat();
    remove(&path, "records", &[&first]);
    let (closed, anew) = (place.path().join("closed.redb"), place.path().join("anew.redb"));
    let salvaged = run_salvage(&path, &closed);
    assert!(salvaged.lost[0].problem.contains("--begin-anew order/SO-5"), "{salvaged:?}");
    assert!(open(&closed).unwrap().load(&entity).await.is_err());
    let salvaged = salvage(&path, &anew, &order(&["order/SO-5"])).unwrap();
    assert_eq!(salvaged.verified.damage, []);
    assert_eq!(open(&anew).unwrap().load(&entity).await.unwrap(), syncline_journal::StoredHistory::default());
}

#[tokio::test]
async fn a_lost_record_drops_the_later_ones_and_their_messages_are_named() {
    let place = tempfile::tempdir().unwrap();
    let path = write_store(&place, 8).await;
    let entity = id("order/SO-1");
    let second = [&entity.shard().0.to_be_bytes()[..], b"order/SO-1\0", &2_u64.to_be_bytes()].concat();
    remove(&path, "records", &[&second]);
    let mended = place.path().join("mended.redb");
    let salvaged = run_salvage(&path, &mended);
    let [lost] = &salvaged.lost[..] else { panic!("{salvaged:?}") };
    assert_eq!(lost.entity, Some(entity.clone()));
    assert!(
        lost.problem.contains("records 2 to 3 are lost") && lost.problem.contains("source:crm m1.2"),
        "{lost}"
    );
    let journal: SharedJournal = Arc::new(open(&mended).unwrap());
    // The entity is back at record 1, whose effect is uncertain and is probed before it is sent again.
    let waiting = journal.outbox_of(&entity).await.unwrap();
    assert!(waiting.len() == 1 && waiting[0].progress.uncertain, "{waiting:?}");
    // A message that was lost is new when it is sent again.
    take_all(&*journal).await;
    let loaded = journal.load(&entity).await.unwrap();
    let history = History::rebuild(&entity, &loaded).unwrap();
    let again = Chain { epoch: Epoch(2), seq: 1, hash: history.hash, ..Chain::new("order/SO-1") };
    again.clone().write(&journal, "m1.2", 5, vec![]).await;
}

/// Returns the files that a killed node leaves, and the state of each entity.
async fn leave_crash_files(place: &tempfile::TempDir) -> (PathBuf, States) {
    let path = place.path().join("store.redb");
    let journal: SharedJournal = Arc::new(open(&path).unwrap());
    write(&journal, 4).await;
    let copy = place.path().join("copy.redb");
    copy_store(&path, &copy);
    let states = states(&*journal, 4).await;
    (copy, states)
}

#[tokio::test]
async fn a_damaged_log_is_refused_at_the_start_and_salvaged() {
    let place = tempfile::tempdir().unwrap();
    let (path, before) = leave_crash_files(&place).await;
    let (tables, log) = (fs::read(&path).unwrap(), fs::read(log_of(&path)).unwrap());
    let groups: Vec<usize> =
        (0..log.len()).step_by(512).filter(|at| log[*at..].starts_with(b"SLOG")).collect();
    let mended = place.path().join("mended.redb");
    let last = groups.len() - 1;
    // A flipped bit anywhere in a group loses nothing. A corrupt byte loses the data that it hits, which is
    // reported.
    for (group, within, damage) in [
        (3, 1, 1_u8),
        (3, 14, 4),
        (3, 23, 2),
        (4, 60, 16),
        (last - 1, 200, 1),
        (last, 100, 8),
        (5, 90, 0xff),
        (last - 2, 0, 0xff),
    ] {
        let mut bytes = log.clone();
        bytes[groups[group] + within] ^= damage;
        fs::write(&path, &tables).unwrap();
        fs::write(log_of(&path), &bytes).unwrap();
        let what = format!("group {group} byte {within}");
        let verified = verify(&path).unwrap();
        assert!(
            verified.damage.iter().any(|damage| damage.problem.contains("of the log")),
            "{what}: {verified:?}"
        );
        let salvaged = run_salvage(&path, &mended);
        assert_eq!(salvaged.verified.damage, [], "{what}");
        let after = states(&open(&mended).unwrap(), 4).await;
        let lost: BTreeSet<_> = salvaged.lost.iter().filter_map(|damage| damage.entity.clone()).collect();
        for (entity, state) in &before {
            let is_same = &after[entity] == state;
            assert!(
                is_same || (damage.count_ones() > 1 && lost.contains(entity)),
                "{what}: {entity} {salvaged:?}"
            );
        }
        let refused = open(&path).unwrap_err().to_string();
        assert!(refused.contains("syncline store salvage"), "{what}: {refused}");
        remove_store(&mended);
    }
}

#[tokio::test]
async fn detected_damage_is_remembered_across_restarts_until_a_check_finds_none() {
    let place = tempfile::tempdir().unwrap();
    let path = write_store(&place, 8).await;
    let whole = fs::read(&path).unwrap();
    remove(&path, "heads", &[b"order/SO-3\0"]);
    let journal = open(&path).unwrap();
    assert!(!journal.is_damaged());
    journal.load(&id("order/SO-3")).await.unwrap_err();
    assert!(journal.is_damaged());
    drop(journal);
    assert!(open(&path).unwrap().is_damaged());

    fs::write(&path, whole).unwrap();
    for is_damaged in [true, false] {
        let journal = open(&path).unwrap();
        assert_eq!(journal.is_damaged(), is_damaged);
        let mut next = Some(CheckCursor::default());
        while let Some(place) = next {
            next = journal.check(place).await.unwrap().next;
        }
        assert!(!journal.is_damaged());
    }
}

#[tokio::test]
async fn a_backup_holds_all_earlier_writes_and_the_store_keeps_working() {
    let place = tempfile::tempdir().unwrap();
    let path = place.path().join("store.redb");
    let journal: SharedJournal = Arc::new(Redb::open(&path, super::sim::small()).unwrap());
    write(&journal, 30).await;
    let before = states(&*journal, 30).await;
    let file = place.path().join("backup.redb");
    let mut backup = BackupFile::create(&file).unwrap();
    let mut parts = journal.backup().await.unwrap();
    // Meanwhile others write.
    write_more(&journal, 30, 60).await;
    while let Some(part) = parts.recv().await {
        // The chunk boundaries do not matter.
        for piece in part.unwrap().chunks(1000) {
            backup.write_chunk(piece).unwrap();
        }
    }
    let verified = backup.finish().unwrap();
    assert_eq!((verified.entities, verified.damage), (30, vec![]));
    #[cfg(unix)]
    {
        use std::os::unix::fs::PermissionsExt as _;
        assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);
    }
    assert_eq!(states(&*journal, 60).await.values().filter(|state| state.is_ok()).count(), 60);
    let restored: SharedJournal = Arc::new(open(&file).unwrap());
    assert_eq!(states(&*restored, 30).await, before);
    assert_eq!(take_all(&*restored).await[0].epoch, Epoch(2));
    assert_eq!(restored.depths().await.unwrap()["tax"].waiting, 22);
}

#[tokio::test]
async fn an_interrupted_backup_is_invalid() {
    let place = tempfile::tempdir().unwrap();
    let path = write_store(&place, 8).await;
    let journal = open(&path).unwrap();
    let part = journal.backup().await.unwrap().recv().await.unwrap().unwrap();
    let file = place.path().join("backup.redb");
    let mut backup = BackupFile::create(&file).unwrap();
    backup.write_chunk(&part[..part.len() - 1]).unwrap();
    assert!(backup.finish().is_err_and(|error| error.to_string().contains("ended too early")));
    assert!(!file.exists());
    let mut changed = part.to_vec();
    changed[100] ^= 1;
    let mut backup = BackupFile::create(&file).unwrap();
    assert!(
        backup.write_chunk(&changed).is_err_and(|error| error.to_string().contains("changed on its way"))
    );
    backup.discard();
    assert!(BackupFile::create(&path).is_err_and(|error| error.to_string().contains("name a new file")));
}
