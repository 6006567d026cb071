//! Spikes of webhooks at nodes that run the real intake, amid the faults of the other seeds and some that are aimed at the backlog.

pub(super) mod bugs;
pub(super) mod entrance;
pub(super) mod receipts;

use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use syncline_actors::time::Timestamp;
use syncline_base::intake::IntakeStore as _;
use syncline_intake::{find_drain_shard, list_homes};
use tokio::time::{sleep, timeout};

use self::bugs::IntakeBug;
use self::entrance::{Acked, SOURCE};
use super::bugs::Bug;
use super::chance::TraceLevel;
use super::ground::Simulation;
use super::node::name;
use super::runner::{Report, Runs};
use super::weather::{self, Fault};
use super::{course, world};

/// The replica of the first seed is far behind, so that its promotions lose batches.
const RUNS: Runs<IntakeBug> = Runs { test: "node", seeds: 1, seeds_full: 12, first: 5, run };

/// The faults that follow the beginning of a spike. Those of a node hit the one that drains.
const AIMED: &[Fault] = &[
    Fault::Crash,
    Fault::Crash,
    Fault::FromPeers,
    Fault::FromStore,
    Fault::Sleep,
    Fault::Split,
    Fault::Promotion,
    Fault::Promotion,
];

/// The time after the last fault within which the intake must be out of use.
const DIRECT_WITHIN: Duration = Duration::from_mins(1);

fn run(seed: u64, bug: Option<IntakeBug>, show: TraceLevel) -> Report {
    world::run_course(seed, bug.map(Bug::Intake), show, live)
}

async fn live(ground: &Arc<Simulation>) {
    ground.receipts().has_intake = true;
    for index in 0..ground.temper.nodes {
        tokio::spawn(world::keep(ground.clone(), index));
    }
    tokio::spawn(weather::inject_faults(ground.clone()));
    tokio::spawn(weather::look_after(ground.clone()));
    tokio::spawn(course::listen_for_alarms(ground.clone()));
    let trickle = tokio::spawn(send_trickle(ground.clone()));
    for _ in 0..3 {
        sleep(ground.chance("spike", |chance| chance.millis(3_000, 7_000))).await;
        tokio::spawn(send_spike(ground.clone()));
        aim_faults(ground).await;
    }
    ground.be_quiet();
    ground.repair();
    course::heal(ground).await;
    trickle.abort();
    if timeout(DIRECT_WITHIN, send_until_direct(ground)).await.is_err() {
        return ground
            .record_violation("I14: steady traffic goes on queueing after the last fault".to_owned());
    }
    if timeout(DIRECT_WITHIN, wait_until_empty(ground)).await.is_err() {
        return ground.record_violation("I14: requests still wait after the last fault".to_owned());
    }
    // A promotion may have left an alarm due, however far in the future.
    while ground.losses().overdue(Timestamp(i64::MAX)).is_some() {
        sleep(Duration::from_secs(1)).await;
    }
    let short = ground.losses().short();
    for (entity, left) in short {
        ground.give_up(&entity, left);
    }
    let checked = ground.receipts().check(ground);
    ground.check(checked);
    world::last_look(ground).await;
}

/// Hits the node that drains, and then perhaps the store, while the backlog stands.
async fn aim_faults(ground: &Arc<Simulation>) {
    let draw_time = |most| ground.chance("aim", |chance| chance.millis(0, most));
    sleep(draw_time(800)).await;
    let holder = ground.group().holding(find_drain_shard(None, SOURCE)).node;
    let draining = (0..ground.temper.nodes).find(|index| holder == Some(name(*index)));
    if draining.is_some() && count_waiting(ground).await > 0 {
        ground.count("intake: fault of the draining node");
    }
    let fault = ground.chance("aim", |chance| chance.one(AIMED));
    weather::begin(ground, fault, draw_time(7_000), draining).await;
    sleep(draw_time(3_000)).await;
    if ground.trouble("aim", 600) {
        weather::begin(ground, Fault::Promotion, Duration::ZERO, None).await;
    }
}

async fn send_trickle(ground: Arc<Simulation>) {
    loop {
        sleep(ground.chance("trickle", |chance| chance.millis(1, 150))).await;
        tokio::spawn(send(ground.clone()));
    }
}

async fn send_spike(ground: Arc<Simulation>) {
    for _ in 0..4 {
        for _ in 0..20 {
            tokio::spawn(send(ground.clone()));
        }
        sleep(ground.chance("spike", |chance| chance.millis(0, 150))).await;
    }
}

/// Sends requests without a gap, until many in a row have gone straight to their entities.
async fn send_until_direct(ground: &Arc<Simulation>) {
    let (mut open, mut direct) = (FuturesUnordered::new(), 0);
    let mut pace = tokio::time::interval(Duration::from_millis(25));
    while direct < 40 {
        tokio::select! {
            biased;
            _ = pace.tick() => open.push(tokio::spawn(send(ground.clone()))),
            Some(acked) = open.next() => direct = if acked.unwrap() == Acked::Direct { direct + 1 } else { 0 },
        }
    }
}

/// Sends a new request until it is acknowledged, and sometimes again.
async fn send(ground: Arc<Simulation>) -> Acked {
    let number = ground.receipts().begin(ground.now());
    ground.notes().open += 1;
    loop {
        if let Some(acked) = attempt(&ground, number).await
            && !ground.trouble("again", ground.temper.network)
        {
            ground.notes().open -= 1;
            return acked;
        }
        sleep(ground.chance("again", |chance| chance.millis(100, 3_000))).await;
    }
}

async fn attempt(ground: &Simulation, number: usize) -> Option<Acked> {
    let node = ground.node()?;
    let receive = async {
        ground.net.awake(node.index).await;
        ground.receipts().note_attempt(number, &node);
        node.entrance.as_ref().unwrap().receive(number).await
    };
    let acked = tokio::select! {
        biased;
        () = node.life.until_over() => None,
        acked = receive => acked,
    }?;
    ground.line(&format!("request {number} is acknowledged by n{}: {acked:?}", node.index));
    ground.receipts().note_ack(number, &node, acked, ground.now());
    Some(acked)
}

async fn count_waiting(ground: &Simulation) -> u64 {
    // The call fails if it meets a promotion.
    let queues = ground.store().list_queues(&list_homes(&[])).await;
    queues.map_or(u64::MAX, |queues| queues.iter().map(|(_, depth)| depth.requests).sum())
}

async fn wait_until_empty(ground: &Simulation) {
    while ground.notes().open > 0 || count_waiting(ground).await > 0 {
        sleep(Duration::from_millis(250)).await;
    }
}

#[test]
fn every_seed_applies_each_acknowledged_request_once_and_in_order() {
    RUNS.keep_every_promise();
}

#[test]
#[ignore = "full: long"]
fn every_fault_meets_a_backlog_in_some_seed() {
    RUNS.cause_every_event(&[
        "crash",
        "cut from peers, not from the store",
        "cut from the store, not from peers",
        "intake: a step failed",
        "intake: a step was repeated",
        "intake: fault of the draining node",
        "intake: full",
        "intake: lost pushes noticed",
        "intake: order across nodes checked",
        "intake: order on one node checked",
        "intake: store unavailable",
        "shard lost",
    ]);
}

#[test]
#[ignore = "full: long"]
fn the_same_seed_gives_the_same_trace() {
    RUNS.give_the_same_trace_twice();
}

#[test]
#[ignore = "full: bugs"]
fn every_planted_bug_is_found() {
    RUNS.find_every(&IntakeBug::ALL, IntakeBug::first_seed, 12);
}
