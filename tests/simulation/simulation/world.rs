//! One run: nodes stop and restart while clients, vendors and an operator keep working; then come a quiet
//! period and the final checks. It is the same for one node and for a cluster; only [`course`] differs.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use syncline_journal::{EntityStore as _, OutboxStore as _};

use super::bugs::Bug;
use super::chance::{Trace, TraceLevel};
use super::ground::{BEGIN, Simulation};
use super::life::Life;
use super::node::Running;
use super::runner::Report;
use super::site::{DOWNTIME_MAX_MS, LIFETIME_MS};
use super::{checks, course};

/// Runs one seed from start to end, in simulated time.
pub(crate) fn run(seed: u64, bug: Option<Bug>, show: TraceLevel) -> Report {
    run_course(seed, bug, show, course::live)
}

/// Like [`run`], with the script `live`.
pub(crate) fn run_course(
    seed: u64,
    bug: Option<Bug>,
    show: TraceLevel,
    live: impl AsyncFnOnce(&Arc<Simulation>),
) -> Report {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
    let runtime = runtime.expect("a runtime needs nothing but memory");
    let ground = {
        let _in_time = runtime.enter();
        Simulation::new(seed, bug, show)
    };
    let lived = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
        runtime.block_on(async {
            tokio::select! {
                biased;
                () = ground.until_violated() => {}
                () = live(&ground) => {}
            }
        });
    }));
    if lived.is_err() {
        ground.record_violation("the world itself panics; the message is above".to_owned());
    }
    ground.forget_nodes();
    let lasted = ground.now().since(BEGIN);
    let report = |trace: &Trace| Report {
        seed,
        violation: ground.violation(),
        hash: trace.hash(),
        lines: trace.lines(),
        counts: trace.counts.clone(),
        lasted,
    };
    ground.trace(report)
}

// ---- during the run ----

/// Keeps a node running: starts one, lets it stop on schedule or crash, and starts the next.
pub(crate) async fn keep(ground: Arc<Simulation>, index: usize) {
    for boot in 1.. {
        let life = Life::new(ground.clone());
        let starting = Running::start(&ground, life.clone(), (index, boot));
        let started = tokio::select! {
            biased;
            () = life.until_over() => None,
            // Like a supervisor, kill a process that does not come up.
            started = tokio::time::timeout(Duration::from_secs(15), starting) => {
                Some(started.unwrap_or_else(|_| Err("it took too long".to_owned())))
            }
        };
        match started {
            Some(Ok(running)) => {
                let running = Arc::new(running);
                ground.line(&format!("n{index}#{boot} runs"));
                ground.set_node(index, Some(running.clone()));
                let (least, most) = LIFETIME_MS;
                let lifetime = ground.chance("lifetime", |chance| chance.millis(least, most));
                tokio::select! {
                    biased;
                    () = life.until_over() => {}
                    () = lifetime_over(&ground, lifetime) => {
                        if ground.leaves_behind() {
                            leave_behind(&ground, running);
                            continue;
                        }
                        stop(&ground, &running).await;
                    }
                }
                ground.set_node(index, None);
                running.crash().await;
            }
            Some(Err(why)) => ground.line(&format!("n{index}#{boot} does not start: {why}")),
            None => {}
        }
        life.end();
        let downtime = ground.chance("downtime", |chance| chance.millis(0, DOWNTIME_MAX_MS));
        tokio::time::sleep(downtime).await;
    }
}

async fn lifetime_over(ground: &Simulation, lifetime: Duration) {
    tokio::time::sleep(lifetime).await;
    if ground.is_quiet() {
        std::future::pending::<()>().await;
    }
}

/// Leaves the old node running for a while, unaware that the next one is taking over.
fn leave_behind(ground: &Arc<Simulation>, running: Arc<Running>) {
    ground.count("two nodes at once");
    ground.line("a node is left behind");
    let pause = ground.chance("left behind", |chance| chance.millis(100, 8_000));
    tokio::spawn(async move {
        tokio::time::sleep(pause).await;
        running.crash().await;
    });
}

/// Shuts a node down gracefully while clients keep sending. It may crash midway.
async fn stop(ground: &Simulation, running: &Running) {
    ground.count("restart in order");
    ground.line(&format!("n{} drains", running.index));
    tokio::select! {
        biased;
        () = running.life.until_over() => {}
        drained = running.drain() => ground.line(&format!("n{} has drained: {drained}", running.index)),
    }
}

/// Compacts the store now and then.
pub(crate) async fn tidy_up(ground: Arc<Simulation>) {
    loop {
        let pause = ground.chance("tidy", |chance| chance.millis(5_000, 30_000));
        tokio::time::sleep(pause).await;
        if let Some(node) = ground.node() {
            tokio::select! {
                biased;
                () = node.life.until_over() => {}
                () = node.compact() => {}
            }
        }
    }
}

// ---- the end ----

/// Waits for `settled`, which must finish in time once the faults have stopped.
pub(crate) async fn settle_in_time(ground: &Simulation, settled: impl Future<Output = ()>) -> bool {
    let in_time = tokio::time::timeout(Duration::from_mins(30), settled).await.is_ok();
    if !in_time {
        let why = course::describe_pending_work(ground).await.unwrap_or_default();
        ground
            .record_violation(format!("I14: 30 minutes after the last fault something does not move: {why}"));
    }
    in_time
}

/// Runs the final checks.
pub(crate) async fn last_look(ground: &Arc<Simulation>) {
    let checked = ground.notes().check(&ground.book());
    ground.check(checked);
    store_is_the_book(ground).await;
    checks::overdue(ground);
    checks::effects(ground, &outbox(ground).await);
}

/// The keys of all effects that wait in the store.
pub(crate) async fn outbox(ground: &Simulation) -> BTreeSet<String> {
    let entities: Vec<_> = ground.book().entities.keys().cloned().collect();
    let mut keys = BTreeSet::new();
    for entity in entities {
        let rows = ground.store().outbox_of(&entity).await.expect("the store itself never fails");
        keys.extend(rows.iter().map(|row| row.effect.id.idempotency_key(&entity)));
    }
    keys
}

/// Checks that the store holds exactly the written records, and that snapshots plus tails equal a fold from
/// the start.
async fn store_is_the_book(ground: &Simulation) {
    let entities: Vec<_> = ground.book().entities.keys().cloned().collect();
    for entity in entities {
        let loaded = ground.store().load(&entity).await.expect("the store itself never fails");
        let stored =
            ground.store().records(&entity, 1, usize::MAX).await.expect("the store itself never fails");
        let book = ground.book();
        let checked = checks::is_kept(&entity, &book.entities[&entity], &loaded, &stored);
        drop(book);
        ground.check(checked);
    }
}
