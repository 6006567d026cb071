//! Runs the tests of `tests/privacy`, which erase people from real nodes and then search all their files.

use std::process::Command;

fn run(test: &str) {
    let mut python = Command::new("python3");
    python.args(["-B", concat!(env!("CARGO_MANIFEST_DIR"), "/tests/privacy/test_erasure.py"), test]);
    let output = python.env("SYNCLINE", env!("CARGO_BIN_EXE_syncline")).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
#[ignore = "full: long"]
fn no_key_opens_an_erased_person_in_store_archive_or_backups() {
    run("Erasure.test_no_file_has_the_person");
}

#[test]
#[ignore = "full: long"]
fn an_erasure_heeds_a_second_person_and_the_retention_and_needs_the_right_keys() {
    run("Erasure.test_people_retention_and_keys");
}

#[test]
#[ignore = "full: long"]
fn an_erasure_that_is_killed_continues() {
    run("Erasure.test_kills");
}

#[test]
#[ignore = "full: cluster"]
fn a_store_is_sealed_moved_to_a_cluster_and_erased_there() {
    crate::support::require_tool("redis-server", "redis-server");
    run("Erasure.test_sealing_and_cluster");
}

#[test]
#[ignore = "full: long"]
fn a_receipt_names_the_receivers_of_streams_and_no_replay_uses_erased_data() {
    run("Erasure.test_streams_and_replays");
}

#[test]
#[ignore = "full: long"]
fn a_backlog_is_sealed_holds_up_an_erasure_and_is_unreadable_in_backups_after_it() {
    run("Erasure.test_intake");
}
