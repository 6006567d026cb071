//! Faults that must meet so exactly that seeds hardly draw them. Each is played in a quiet cluster, which must keep its promises, and
//! again with the planted bug that it is to find.

use std::sync::Arc;
use std::time::Duration;

use syncline_actors::id::SHARDS;
use syncline_actors::value::Value;
use tokio::time::{sleep, timeout};

use super::bugs::Bug;
use super::chance::TraceLevel;
use super::client::perform;
use super::course::heal;
use super::ground::Simulation;
use super::net::Trouble;
use super::node::{Running, name};
use super::plan::{event, op, order};
use super::reader::read_from;
use super::rolling::start_all;
use super::site::{FaultRates, LEASE};
use super::weather::{self, Fault};
use super::world::{keep, run_course};

/// Longer than any of these runs.
const FOR_GOOD: Duration = Duration::from_hours(1);

/// Plays `course` on three nodes, with the first seed that `fits`. With `bug`, and only with it, it must end in `violation`.
fn assert_finds(
    bug: Bug,
    violation: &str,
    fits: impl Fn(&FaultRates) -> bool,
    course: &impl AsyncFn(&Arc<Simulation>),
) {
    let seed = (0..1_000).find(|seed| {
        let rates = FaultRates::new(*seed);
        rates.nodes == 3 && fits(&rates)
    });
    let [sound, planted] = [None, Some(bug)].map(|bug| {
        run_course(seed.expect("a seed fits"), bug, TraceLevel::Tail, async |ground| {
            ground.be_quiet();
            ground.repair();
            course(ground).await;
        })
    });
    assert_eq!(sound.violation, None, "{}", sound.lines.join("\n"));
    let is_found = planted.violation.is_some_and(|found| found.contains(violation));
    assert!(is_found, "{}\n{bug:?} does not end in `{violation}`", planted.lines.join("\n"));
}

/// Starts all nodes, and lets them share the shards.
async fn start_cluster(ground: &Arc<Simulation>) -> Vec<Arc<Running>> {
    let nodes = start_all(ground, 1).await;
    sleep(Duration::from_secs(30)).await;
    nodes
}

/// Adds a record to the first order, and returns when it is acknowledged. The order is held, so it makes no call.
async fn write_record(ground: &Arc<Simulation>, id: &str) {
    let data = Value::map([("reference", Value::from(id)), ("risky", Value::Bool(true))]);
    perform(ground.clone(), op(&order(0), id.to_owned(), event("order.placed", data))).await;
}

/// Returns the node that holds the first order.
fn find_holder<'a>(ground: &Simulation, nodes: &'a [Arc<Running>]) -> &'a Arc<Running> {
    let holder = ground.group().holding(order(0).shard()).node;
    nodes.iter().find(|node| holder == Some(name(node.index))).expect("a holder")
}

async fn kill(ground: &Simulation, node: &Running) {
    ground.set_node(node.index, None);
    node.crash().await;
}

/// Waits for a takeover, and checks that it has happened.
async fn wait_for_takeover(ground: &Simulation) {
    sleep(3 * LEASE).await;
    let held: usize = ground.nodes().iter().map(|node| node.host().list_grants().len()).sum();
    assert_eq!(held, usize::from(SHARDS));
}

#[test]
#[ignore = "full: bugs"]
fn a_promotion_right_after_an_ack_loses_nothing_if_the_store_waits() {
    let course = async |ground: &Arc<Simulation>| {
        start_cluster(ground).await;
        ground.group().set_lag(Duration::from_millis(100));
        write_record(ground, "first").await;
        ground.group().promote();
    };
    assert_finds(Bug::AckBeforeReplica, "was told to be on the replica", |rates| rates.waits, &course);
}

#[test]
#[ignore = "full: bugs"]
fn a_holder_that_is_cut_from_everything_gives_no_stale_read() {
    let course = async |ground: &Arc<Simulation>| {
        let nodes = start_cluster(ground).await;
        write_record(ground, "first").await;
        let holder = find_holder(ground, &nodes);
        ground.set_node(holder.index, None);
        for fault in [Fault::FromPeers, Fault::FromStore] {
            weather::begin(ground, fault, FOR_GOOD, Some(holder.index)).await;
        }
        write_record(ground, "second").await;
        read_from(ground, holder, &order(0)).await;
    };
    assert_finds(Bug::ReadWithoutLease, "a strong read", |rates| rates.idle > 3 * LEASE, &course);
}

/// The sender gives up. If it repeated the message, the store would refuse the late record as a duplicate, whatever its epoch.
#[test]
#[ignore = "full: bugs"]
fn a_record_that_arrives_after_a_takeover_is_refused() {
    let course = async |ground: &Arc<Simulation>| {
        let nodes = start_cluster(ground).await;
        write_record(ground, "first").await;
        let holder = find_holder(ground, &nodes);
        let slow = ground.net.begin(Trouble::StoreSlow(Duration::from_millis(500)));
        timeout(Duration::from_millis(200), write_record(ground, "second")).await.expect_err("on its way");
        weather::begin(ground, Fault::Sleep, 3 * LEASE, Some(holder.index)).await;
        ground.net.end(slow);
        sleep(4 * LEASE).await;
        assert!(ground.has_happened("append: fenced"));
    };
    assert_finds(Bug::NoEpochCheck, "I3: order/O-0#2 is of epoch", |rates| rates.idle > 3 * LEASE, &course);
}

/// Nodes that have met once also find each other as former members, without their seeds.
#[test]
#[ignore = "full: bugs"]
fn nodes_that_start_cut_from_each_other_meet_later() {
    let course = async |ground: &Arc<Simulation>| {
        weather::begin(ground, Fault::AllAlone, FOR_GOOD, None).await;
        for index in 0..ground.temper.nodes {
            tokio::spawn(keep(ground.clone(), index));
        }
        sleep(Duration::from_secs(10)).await;
        ground.repair();
        heal(ground).await;
    };
    assert_finds(Bug::NoAnnouncement, "nodes do not know each other", |_| true, &course);
}

/// The seeds must allow an epoch to be given twice, since a promotion may come before its gossip. Here the gossip has time.
#[test]
#[ignore = "full: bugs"]
fn an_epoch_that_only_gossip_remembers_is_not_given_again() {
    let course = async |ground: &Arc<Simulation>| {
        let nodes = start_cluster(ground).await;
        ground.group().set_lag(FOR_GOOD);
        kill(ground, &nodes[0]).await;
        wait_for_takeover(ground).await;
        kill(ground, &nodes[1]).await;
        assert!(!ground.group().promote().epochs.is_empty());
        ground.repair();
        wait_for_takeover(ground).await;
        if ground.has_happened("epoch given twice, the first was lost") {
            ground.record_violation("I3: a known epoch is given again".to_owned());
        }
    };
    assert_finds(Bug::EpochFromTheStoreOnly, "a known epoch is given again", |rates| !rates.waits, &course);
}
