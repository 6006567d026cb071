//! Store files that are missing, truncated, zeroed or from another store. Either everything acknowledged is
//! there, or the store is refused with the reason and what to do. Nothing is lost silently.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use redb::TableDefinition;
use syncline_journal::redb::{Redb, RedbOptions, SalvageRequest, salvage, verify};
use syncline_journal::{Error, Journal, SharedJournal};

use super::sim::small;
use crate::kit::{Chain, at, copy_store, emit_effect, file_of, take_all};

/// The tables, the log and the control file.
const FILES: [&str; 3] = ["", ".log", ".control"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    Whole,
    Missing,
    Cut,
    Zeroed,
    /// The file of another store, whose node was killed.
    Foreign,
}

use State::{Cut, Foreign, Missing, Whole, Zeroed};

const STATES: [State; 5] = [Whole, Missing, Cut, Zeroed, Foreign];

/// The expected result of opening the store.
#[derive(Debug, PartialEq, Eq)]
enum Outcome {
    Opened,
    OpenedForeign,
    /// No file exists, so a new store is created.
    Begun,
    Refused,
}

fn predict_outcome(is_closed: bool, [tables, log, control]: [State; 3]) -> Outcome {
    match (tables, log, control) {
        (Missing, Missing, Missing) => Outcome::Begun,
        (Foreign, Foreign, Foreign) => Outcome::OpenedForeign,
        // After a clean close the tables hold everything.
        (Whole, Whole | Missing | Cut | Zeroed, Whole | Missing | Cut | Zeroed) if is_closed => {
            Outcome::Opened
        }
        (Whole, Whole, Whole) => Outcome::Opened,
        _ => Outcome::Refused,
    }
}

/// Writes a store with a few orders named after it. Returns two copies: after a kill and after a clean close.
async fn write(place: &Path, name: &str) -> [PathBuf; 2] {
    let [killed, closed] = ["killed", "closed"].map(|state| place.join(format!("{name}-{state}.redb")));
    let journal: SharedJournal = Arc::new(Redb::open(&closed, small()).unwrap());
    take_all(&*journal).await;
    for n in 0..8 {
        let mut chain = Chain::new(&format!("order/{name}-{n}"));
        chain.write(&journal, "m1", 1, vec![emit_effect(1, 0, "erp", 5)]).await;
    }
    copy_store(&closed, &killed);
    journal.close().await.unwrap();
    [killed, closed]
}

/// The orders of a store, with the number of their last record.
async fn list_orders(journal: &dyn Journal) -> Vec<(String, u64)> {
    let heads = journal.heads("order", None, 100).await.unwrap();
    heads.iter().map(|head| (head.entity.to_string(), head.seq)).collect()
}

fn read_files(path: &Path) -> [Option<Vec<u8>>; 3] {
    FILES.map(|end| fs::read(file_of(path, end)).ok())
}

fn write_files(path: &Path, files: &[Option<Vec<u8>>; 3]) {
    for (end, bytes) in FILES.iter().zip(files) {
        match bytes {
            Some(bytes) => fs::write(file_of(path, end), bytes).unwrap(),
            None => drop(fs::remove_file(file_of(path, end))),
        }
    }
}

fn refuse(path: &Path, options: RedbOptions) -> String {
    let Err(Error::Open(text)) = Redb::open(path, options) else { panic!("{} opens", path.display()) };
    assert!(text.starts_with(&path.display().to_string()), "it names the file: {text}");
    assert!(text.contains("restore a backup"), "it says what to do: {text}");
    text
}

#[tokio::test]
async fn whatever_happened_to_its_files_a_store_is_complete_or_refused() {
    let place = tempfile::tempdir().unwrap();
    let own = write(place.path(), "own").await;
    let [foreign, _] = write(place.path(), "other").await;
    let foreign = read_files(&foreign);
    let path = place.path().join("store.redb");
    for (is_closed, own) in [(false, &own[0]), (true, &own[1])] {
        let own = read_files(own);
        let all = STATES.iter().flat_map(|a| STATES.iter().flat_map(move |b| STATES.map(|c| [*a, *b, c])));
        for states in all {
            let what = format!("closed {is_closed}, {states:?}");
            let files = [0, 1, 2].map(|file| {
                let bytes = own[file].as_ref().unwrap();
                match states[file] {
                    Whole => Some(bytes.clone()),
                    Missing => None,
                    Cut => Some(bytes[..bytes.len() / 2].to_vec()),
                    Zeroed => Some(vec![0; bytes.len()]),
                    Foreign => foreign[file].clone(),
                }
            });
            write_files(&path, &files);
            let expected = predict_outcome(is_closed, states);
            if expected == Outcome::Refused {
                refuse(&path, small());
                let left = read_files(&path);
                for file in [1, 2] {
                    assert!(files[file].is_none() || left[file] == files[file], "{what}: it is evidence");
                }
                continue;
            }
            let journal = Redb::open(&path, small()).unwrap_or_else(|error| panic!("{what}: {error}"));
            let name = if expected == Outcome::OpenedForeign { "other" } else { "own" };
            let count = if expected == Outcome::Begun { 0 } else { 8 };
            let orders: Vec<_> = (0..count).map(|n| (format!("order/{name}-{n}"), 1)).collect();
            assert_eq!(list_orders(&journal).await, orders, "{what}");
        }
    }
}

#[tokio::test]
async fn zeros_or_a_cut_anywhere_in_the_log_are_refused_and_the_loss_is_named() {
    let place = tempfile::tempdir().unwrap();
    let [killed, _] = write(place.path(), "own").await;
    let whole = read_files(&killed);
    let log = whole[1].clone().unwrap();
    let (path, mended) = (place.path().join("store.redb"), place.path().join("mended.redb"));
    let groups: Vec<usize> =
        (0..log.len()).step_by(512).filter(|at| log[*at..].starts_with(b"SLOG")).collect();
    assert_eq!(groups.len(), 9, "one for the shards, one an order");
    for (number, from) in groups.iter().enumerate() {
        let to = groups.get(number + 1).copied().unwrap_or(log.len());
        let [mut hole, mut end] = [log.clone(), log.clone()];
        hole[*from..to].fill(0);
        end[*from..].fill(0);
        for (what, bytes) in [("hole", hole), ("end", end), ("cut", log[..*from].to_vec())] {
            write_files(&path, &[whole[0].clone(), Some(bytes), whole[2].clone()]);
            let text = refuse(&path, small());
            assert!(text.contains("store.redb.log: "), "{what} {number}: {text}");
            assert!(text.contains("syncline store salvage"), "{what} {number}: {text}");
            let found = verify(&path).unwrap().damage;
            assert!(found.iter().any(|damage| damage.problem.contains("acknowledged")), "{what}: {found:?}");
            let order = SalvageRequest { reason: "a bad disk".to_owned(), at: at(10), begin_anew: [].into() };
            let salvaged = salvage(&path, &mended, &order).unwrap();
            assert_ne!(salvaged.lost, [], "{what} {number}");
            fs::remove_file(&mended).unwrap();
        }
    }
}

#[tokio::test]
async fn a_store_without_its_tables_is_salvaged_from_its_log() {
    let place = tempfile::tempdir().unwrap();
    let (path, copy) = (place.path().join("store.redb"), place.path().join("copy.redb"));
    for n in 0..4 {
        let journal: SharedJournal = Arc::new(Redb::open(&path, RedbOptions::default()).unwrap());
        let epoch = take_all(&*journal).await[0].epoch;
        let mut chain = Chain { epoch, ..Chain::new(&format!("order/{n}")) };
        chain.write(&journal, "m1", 1, vec![]).await;
        copy_store(&path, &copy);
        journal.close().await.unwrap();
    }
    fs::remove_file(&copy).unwrap();
    assert!(refuse(&copy, RedbOptions::default()).contains("the file is missing"));
    let mended = place.path().join("mended.redb");
    let order = SalvageRequest { reason: "it was removed".to_owned(), at: at(10), begin_anew: [].into() };
    let salvaged = salvage(&copy, &mended, &order).unwrap();
    assert!(salvaged.lost.iter().any(|lost| lost.problem.contains("copy.redb is missing")), "{salvaged:?}");
    let journal = Redb::open(&mended, RedbOptions::default()).unwrap();
    assert_eq!(list_orders(&journal).await, [("order/3".to_owned(), 1)], "the others were in the tables");

    // After a clean stop the log is empty.
    fs::remove_file(&path).unwrap();
    assert!(refuse(&path, RedbOptions::default()).contains("store.redb.log, "));
    let refused = salvage(&path, &place.path().join("none.redb"), &order).unwrap_err().to_string();
    assert!(refused.contains("restore a backup"), "{refused}");
}

#[tokio::test]
async fn a_damaged_file_of_a_node_that_was_stopped_is_not_blamed_on_its_log() {
    let place = tempfile::tempdir().unwrap();
    let [killed, closed] = write(place.path(), "own").await;
    for (path, lacks_log) in [(killed, true), (closed, false)] {
        let mut tables = fs::read(&path).unwrap();
        tables[..4096].fill(0);
        fs::write(&path, tables).unwrap();
        if lacks_log {
            let log = file_of(&path, ".log");
            fs::write(&log, vec![0; fs::read(&log).unwrap().len()]).unwrap();
        }
        assert!(refuse(&path, small()).contains("syncline store salvage"));
        let found = verify(&path).unwrap().damage;
        assert!(!found.is_empty());
        assert_eq!(found.iter().any(|damage| damage.problem.contains(".log: ")), lacks_log, "{found:?}");
    }
}

#[tokio::test]
async fn an_older_copy_is_refused_until_the_files_of_the_newer_one_are_moved_away() {
    let place = tempfile::tempdir().unwrap();
    let [_, path] = write(place.path(), "own").await;
    let older = fs::read(&path).unwrap();
    let journal: SharedJournal = Arc::new(Redb::open(&path, small()).unwrap());
    Chain::new("order/own-new").write(&journal, "m1", 1, vec![]).await;
    journal.close().await.unwrap();
    fs::write(&path, older).unwrap();
    assert!(refuse(&path, small()).contains("an older copy"));
    assert!(!verify(&path).unwrap().damage.is_empty());
    fs::remove_file(file_of(&path, ".control")).unwrap();
    assert_eq!(list_orders(&Redb::open(&path, small()).unwrap()).await.len(), 8);
}

#[tokio::test]
async fn a_backup_replaces_a_store_whose_control_file_is_still_there() {
    let place = tempfile::tempdir().unwrap();
    let [path, _] = write(place.path(), "own").await;
    let order = SalvageRequest { reason: "a test".to_owned(), at: at(10), begin_anew: [].into() };
    let mended = place.path().join("mended.redb");
    salvage(&path, &mended, &order).unwrap();
    fs::rename(&mended, &path).unwrap();
    assert!(refuse(&path, small()).contains("the log of a store that is not here any more"));
    fs::remove_file(file_of(&path, ".log")).unwrap();
    for _ in 0..2 {
        let journal = Redb::open(&path, small()).unwrap();
        assert_eq!(list_orders(&journal).await.len(), 8);
        take_all(&journal).await;
    }
}

#[tokio::test]
async fn a_killed_store_of_the_release_without_a_control_file_is_taken_over() {
    let place = tempfile::tempdir().unwrap();
    let [path, _] = write(place.path(), "own").await;
    let database = redb::Database::open(&path).unwrap();
    let write = database.begin_write().unwrap();
    let meta: TableDefinition<&[u8], &[u8]> = TableDefinition::new("meta");
    write.open_table(meta).unwrap().remove(&b"id"[..]).unwrap();
    write.commit().unwrap();
    drop(database);
    fs::remove_file(file_of(&path, ".control")).unwrap();
    let journal = Redb::open(&path, small()).unwrap();
    assert_eq!(list_orders(&journal).await.len(), 8);
    // From now on the store has a control file.
    let copy = place.path().join("copy.redb");
    copy_store(&path, &copy);
    drop(journal);
    fs::remove_file(file_of(&copy, ".control")).unwrap();
    assert!(refuse(&copy, small()).contains("copy.redb.control is missing"));
}
