//! The script of a single-node run. Clients, vendors and an operator work while the node stops and restarts;
//! a quiet period follows.

use std::sync::Arc;
use std::time::Duration;

use syncline_journal::{OutboxStore as _, TimerStore as _};

use super::chance::Chance;
use super::ground::Simulation;
use super::life::Life;
use super::node::Running;
use super::operator::operate;
use super::plan::plan;
use super::vendor;
use super::world::{keep, last_look, settle_in_time, tidy_up};

pub(crate) async fn live(ground: &Arc<Simulation>) {
    let keeper = tokio::spawn(keep(ground.clone(), 0));
    let mut chance = Chance::new(ground.seed, "plan");
    plan(ground, &mut chance);
    tokio::spawn(vendor::trouble_systems(ground.clone()));
    tokio::spawn(operate(ground.clone()));
    tokio::spawn(tidy_up(ground.clone()));
    tokio::time::sleep(chance.millis(40_000, 90_000)).await;
    ground.be_quiet();
    if !settle_in_time(ground, settle(ground)).await {
        return;
    }
    keeper.abort();
    close(ground).await;
    last_look(ground).await;
}

/// Waits until every client has an answer, the outbox is empty, and nothing needs an operator.
async fn settle(ground: &Simulation) {
    loop {
        tokio::time::sleep(Duration::from_millis(700)).await;
        if describe_pending_work(ground).await.is_none() {
            return;
        }
    }
}

/// Describes the work that is still pending, if any.
pub(crate) async fn describe_pending_work(ground: &Simulation) -> Option<String> {
    let open = ground.notes().open;
    let waiting = ground.memory.depths().await.expect("the store itself never fails");
    let late = ground.memory.due_timers(ground.now(), 10).await.expect("the store itself never fails");
    let exceptions = ground.exceptions().await.len();
    let all = open == 0 && waiting.is_empty() && late.is_empty() && exceptions == 0;
    (!all).then(|| {
        format!("{open} messages without an ack, {waiting:?}, timers {late:?}, {exceptions} exceptions")
    })
}

/// Shuts the node down, starts a new one, and compares its states with the book.
async fn close(ground: &Arc<Simulation>) {
    if let Some(node) = ground.node() {
        if !node.drain().await {
            ground.record_violation("a node without faults does not drain in time".to_owned());
        }
        node.crash().await;
    }
    ground.forget_nodes();
    let fresh = match Running::start(ground, Life::new(ground.clone()), (0, u64::MAX)).await {
        Ok(fresh) => fresh,
        Err(why) => return ground.record_violation(format!("a node without faults does not start: {why}")),
    };
    let states: Vec<_> =
        ground.book().entities.iter().map(|(id, kept)| (id.clone(), kept.state.clone())).collect();
    for (id, expected) in states {
        match fresh.host().state(&id).await {
            // Timers may have advanced the entity since.
            Ok(Some(state)) if state == expected || state.seq > expected.seq => {}
            other => ground.record_violation(format!("I7: {id} is {other:?}, its records give {expected:?}")),
        }
    }
    fresh.crash().await;
}
