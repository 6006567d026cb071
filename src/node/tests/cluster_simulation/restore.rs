//! A restore: all nodes die, the store goes back many seconds, and the senders repeat their messages in another order.

use std::time::Duration;

use syncline_journal::OperationsStore as _;
use syncline_journal::rollback::Rollback;

use super::chance::{Chance, TraceLevel};
use super::course::settle;
use super::ground::{Simulation, lock};
use super::operator::operate;
use super::plan::plan;
use super::rolling::start_all;
use super::site::{FaultRates, LEASE};
use super::world::settle_in_time;

/// Returns seeds whose store does not wait for its replica, which can then stand for the backup.
fn list_seeds() -> impl Iterator<Item = u64> {
    (0..).filter(|seed| !FaultRates::new(*seed).waits).take(2)
}

async fn go_back(ground: &Simulation) {
    for node in ground.nodes() {
        node.crash().await;
    }
    ground.forget_nodes();
    tokio::time::sleep(LEASE).await;
    let lost = ground.group().promote();
    assert!(!lost.entities.is_empty(), "seed {}: nothing happened after the backup", ground.seed);
    for (entity, left) in lost.entities {
        ground.give_up(&entity, left);
    }
    ground.repair();
}

/// Returns the idempotency keys that stood for several requests. `is_noted`: the store knows that it went back.
#[tokio::main(flavor = "current_thread", start_paused = true)]
async fn find_reused_keys(seed: u64, is_noted: bool) -> Vec<String> {
    let ground = Simulation::new(seed, None, TraceLevel::Tail);
    let mut chance = Chance::new(seed, "restore");
    ground.be_quiet();
    ground.repair();
    start_all(&ground, 1).await;
    plan(&ground, &mut chance);
    tokio::time::sleep(chance.millis(4_000, 8_000)).await;
    ground.group().set_lag(Duration::from_hours(1));
    tokio::time::sleep(chance.millis(15_000, 25_000)).await;
    go_back(&ground).await;
    if is_noted {
        let note = Rollback { at: ground.now(), ..Rollback::default() }.to_note();
        ground.store().set_note(&Rollback::make_note_key(0), Some(&note)).await.expect("it never fails");
        ground.rollbacks.refresh(&ground.store().notes().await.expect("it never fails")).expect("a rollback");
    }

    start_all(&ground, 2).await;
    plan(&ground, &mut chance);
    tokio::spawn(operate(ground.clone()));
    settle_in_time(&ground, settle(&ground)).await;
    ground.forget_nodes();
    if is_noted {
        assert_eq!(ground.violation(), None, "seed {seed}");
    }
    let requests = lock(&ground.requests);
    requests.iter().filter(|(_, bodies)| bodies.len() > 1).map(|(key, _)| key.clone()).collect()
}

#[test]
#[ignore = "full: long"]
fn after_a_restore_all_work_ends_and_no_key_stands_for_two_requests() {
    for seed in list_seeds() {
        assert_eq!(find_reused_keys(seed, true), Vec::<String>::new(), "seed {seed}");
    }
}

#[test]
#[ignore = "full: long"]
fn a_restore_that_is_not_noted_uses_keys_again() {
    assert!(list_seeds().any(|seed| !find_reused_keys(seed, false).is_empty()));
}
