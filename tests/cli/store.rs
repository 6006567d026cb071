//! Commands that inspect a store, through its node or directly from its files.

use serde_json::json;

use super::fake::Fake;
use crate::support::program::syncline;

#[test]
fn damage_and_paused_deletion_are_shown_and_exit_with_1() {
    let store = json!({
        "deletion_paused": "clocks disagree", "checked_at": "2026-12-17T10:00:00.000Z", "entities_checked": 200,
        "damage": [{"entity": "order/SO-7", "problem": "record 3 is missing"}],
    });
    let fake = Fake::start(&[("GET /v1/store", 200, store.clone())]);
    let ran = syncline(["store", "status"]).env("SYNCLINE_NODE", &fake.url()).run().assert_exit_code(1);
    for part in ["order/SO-7: record 3 is missing", "clocks disagree", "200 entities"] {
        assert!(ran.out.contains(part), "{part}: {}", ran.out);
    }
    let ran = syncline(["store", "status", "-o", "json"])
        .env("SYNCLINE_NODE", &fake.url())
        .run()
        .assert_exit_code(1);
    assert_eq!(ran.json(), store);
}

#[test]
fn a_store_is_verified_and_salvaged_from_its_directory() {
    let place = tempfile::tempdir().unwrap();
    let directory = place.path().to_str().unwrap();
    let ran = syncline(["store", "verify", directory]).run().assert_exit_code(2);
    assert!(ran.err.contains("name a node's data_dir"), "{}", ran.err);
    let path = place.path().join("journal.redb");
    drop(
        syncline::journal::redb::Redb::open(&path, syncline::journal::redb::RedbOptions::default()).unwrap(),
    );
    let ran = syncline(["store", "verify", directory]).run().assert_exit_code(0);
    assert!(ran.out.contains("0 entities; every record, list and checksum is correct"), "{}", ran.out);

    let good = place.path().join("good.redb");
    let words = ["store", "salvage", directory, "--to", good.to_str().unwrap()];
    assert!(syncline(words).run().assert_exit_code(2).err.contains("--reason"));
    let ran = syncline(words.into_iter().chain(["--reason", "a test"])).run().assert_exit_code(0);
    assert!(ran.out.contains("nothing is lost") && ran.err.contains("To use it"), "{ran:?}");
    let ran = syncline(words.into_iter().chain(["--reason", "again"])).run().assert_exit_code(2);
    assert!(ran.err.contains("name a new file"), "{}", ran.err);
}
