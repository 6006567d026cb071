//! Several nodes on one Redis. Whatever happens to one node or to the store, the others keep working, nothing
//! acknowledged is lost, and nothing is applied twice.
//!
//! Uses real processes: the built program with the packages, a Redis server, real HTTP, the sandbox's ledger. Faults are timed
//! by a seed, which is printed.
//!
//! ```text
//! CLUSTER_SEED=n      repeats one
//! CLUSTER_ROUNDS=n    more faults
//! CLUSTER_KILLS=n     more takeovers in the test that measures them
//! ```

mod pages;

use std::time::Duration;

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};
use syncline_actors::id::{EntityId, region_shards};
use tokio::sync::watch;
use tokio::time::Instant;

use super::processes::company::{Company, Order, OrderMessage, list_orders};
use super::processes::history::{Client, Load};
use super::processes::store::Store;
use super::processes::world::{Kind, World, assert_consistent_end};
use crate::support::process::NodeProcess;
use crate::support::program::Copy;
use crate::support::{PATIENCE, read_env_number};

/// Orders between two faults, at most.
const ORDERS_EACH: u64 = 12;

/// The leases that a user gets.
const DEFAULT_LEASE: [&str; 3] =
    ["journal.lease.ttl=4s", "journal.lease.renew=1s", "journal.lease.give_up=2500ms"];

#[derive(Debug, Clone, Copy)]
enum FaultKind {
    /// A working node is killed, and started again.
    Kill,
    /// A node is suspended for longer than its lease, then resumes unaware.
    Pause,
    /// A node is shut down gracefully, as in a rolling restart.
    Restart,
    /// A Redis server, the only one or one of the masters, is killed, and started again.
    KillStore,
    /// The primary is killed, and its replica takes over; then the former primary comes back as a replica.
    Promote,
    /// The same for a master of a Redis Cluster, which fails over by itself.
    KillMaster,
}

const ALL: [FaultKind; 4] = [FaultKind::Kill, FaultKind::Pause, FaultKind::Restart, FaultKind::KillStore];

/// Injects the fault and returns how long it took until every shard was served again.
async fn fault(world: &World, what: FaultKind, node: &NodeProcess) -> Duration {
    let names: Vec<_> = world.nodes.iter().map(|node| &*node.name).collect();
    let others: Vec<_> = names.iter().copied().filter(|name| *name != node.name).collect();
    let mut began = Instant::now();
    match what {
        FaultKind::Kill => {
            node.kill();
            world.until_served_by(&others).await;
            let took = began.elapsed();
            node.spawn();
            return took;
        }
        FaultKind::Pause => {
            node.signal("-STOP");
            world.until_served_by(&others).await;
            let took = began.elapsed();
            node.signal("-CONT");
            return took;
        }
        FaultKind::Restart => {
            let ended = node.terminate().await;
            say(&format!("  ended after {} ms", began.elapsed().as_millis()));
            assert_eq!(ended, Some(0), "{}", world.log_tails());
            // Every shard is served until the node exits, because it hands its shards over.
            began = Instant::now();
            node.spawn();
        }
        FaultKind::KillStore => {
            let mut store = world.store.lock().await;
            let server = store.servers.last_mut().unwrap();
            server.kill();
            world.balancer.until(Vec::is_empty).await;
            server.restart();
        }
        FaultKind::Promote => {
            let mut store = world.store.lock().await;
            store.promote();
            world.balancer.until(Vec::is_empty).await;
            store.bring_back();
            say(&format!("  a replica again after {} ms", began.elapsed().as_millis()));
            began = Instant::now();
        }
        FaultKind::KillMaster => {
            let mut store = world.store.lock().await;
            let killed = store.kill_a_master();
            say(&format!("  another master after {} ms", began.elapsed().as_millis()));
            store.bring_back_to_cluster(killed);
            say(&format!("  a replica again after {} ms", began.elapsed().as_millis()));
            began = Instant::now();
        }
    }
    world.until_served_by(&names).await;
    began.elapsed()
}

/// Prints a line that helps to repeat or inspect a run.
fn say(text: &str) {
    eprintln!("{text}");
}

/// Sends orders while injecting one fault after another.
async fn under_load(store: Store, kind: Kind, names: &[&str], faults: &[FaultKind]) {
    let seed = crate::support::choose_seed("CLUSTER_SEED");
    let rounds = read_env_number("CLUSTER_ROUNDS", faults.len() as u64);
    let mut rng = StdRng::seed_from_u64(seed);
    let company = Company::start(seed).await;
    let world = World::on(store, kind, names, &company, &["cluster.linger=100ms"]).await;
    let client = Client::new(&world.balancer.url());
    let load = Load::new();
    let failing = async {
        for round in 0..rounds {
            load.more(rng.random_range(1..=ORDERS_EACH)).await;
            tokio::time::sleep(Duration::from_micros(rng.random_range(0..150_000))).await;
            let what = faults[usize::try_from(round).unwrap() % faults.len()];
            let ready = world.balancer.until(|ready| !ready.is_empty()).await;
            let working: Vec<_> = world.nodes.iter().filter(|node| ready.contains(&node.listen)).collect();
            let node = working[rng.random_range(0..working.len())];
            say(&format!("{what:?} {}", node.name));
            let took = fault(&world, what, node).await;
            say(&format!("  served after {} ms", took.as_millis()));
        }
        load.end();
    };
    let all = async { tokio::join!(client.send_orders(&load), failing) };
    let all = tokio::time::timeout(PATIENCE, all).await;
    let (orders, ()) = all.unwrap_or_else(|_elapsed| {
        panic!("CLUSTER_SEED={seed}: {} are acknowledged\n{}", load.count_acked(), world.log_tails())
    });
    assert_consistent_end(seed, &company, &world, &orders, &client.history()).await;
}

/// The failover that CI runs on every commit. Its work is fixed, and every step waits for a condition, so a busy machine only delays it.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "full: redis"]
async fn the_survivor_finishes_the_orders_of_a_killed_node() {
    let seed = crate::support::choose_seed("CLUSTER_SEED");
    let company = Company::start(seed).await;
    let mut world = World::start(Kind::Cluster, &["a", "b"], &company, &DEFAULT_LEASE).await;
    let shared = tokio::time::timeout(PATIENCE, world.until_all_hold_some()).await;
    assert!(shared.is_ok(), "they do not share the work\n{}", world.log_tails());
    let (client, orders) = (Client::new(&world.balancer.url()), list_orders(12));
    let send = async |orders: &[Order]| {
        futures::future::join_all(orders.iter().map(|order| client.send_order(*order))).await;
    };
    let failover = async {
        let shares = world.shares().await;
        world.nodes.sort_by_key(|node| shares.get(&node.name));
        // Half of the orders are under way at the kill, and half arrive during the takeover.
        send(&orders[..6]).await;
        let busiest = world.nodes.pop().unwrap();
        busiest.kill();
        let began = Instant::now();
        send(&orders[6..]).await;
        world.until_served_by(&[&world.nodes[0].name]).await;
        say(&format!("{} is taken over after {} ms", busiest.name, began.elapsed().as_millis()));
    };
    let ended = tokio::time::timeout(PATIENCE, failover).await;
    assert!(ended.is_ok(), "no takeover\n{}", world.log_tails());
    assert_consistent_end(seed, &company, &world, &orders, &client.history()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full: cluster"]
async fn one_of_two_nodes_keeps_working_whatever_happens_to_the_other_or_to_the_store() {
    under_load(Store::single(), Kind::Standby, &["a", "b"], &ALL).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full: cluster"]
async fn three_nodes_share_the_work_and_survive_any_fault_of_a_node_or_the_store() {
    under_load(Store::single(), Kind::Cluster, &["a", "b", "c"], &ALL).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full: cluster"]
async fn three_nodes_on_a_redis_cluster_survive_any_fault_of_a_node_or_a_master() {
    under_load(Store::cluster(), Kind::Cluster, &["a", "b", "c"], &ALL).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full: cluster"]
async fn writes_acknowledged_by_primary_and_replica_survive_the_promotion_of_either() {
    let faults = [FaultKind::Promote, FaultKind::Kill, FaultKind::Promote];
    under_load(Store::group("redis-replicated"), Kind::Cluster, &["a", "b", "c"], &faults).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full: cluster"]
async fn writes_acknowledged_by_masters_and_replicas_of_a_redis_cluster_survive_the_loss_of_masters() {
    let faults = [FaultKind::KillMaster, FaultKind::Kill, FaultKind::KillMaster];
    under_load(Store::cluster_with_replicas(), Kind::Cluster, &["a", "b", "c"], &faults).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full: cluster"]
async fn a_rolling_restart_of_three_nodes_fails_no_request() {
    one_after_the_other(&[None]).await;
}

/// Nodes of two releases work together, and either release can replace the other.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "it needs the program of the next release: scripts/upgrade builds one and runs this"]
async fn a_rolling_upgrade_and_its_rollback_fail_no_request() {
    let next = std::env::var("SYNCLINE_NEXT").expect("SYNCLINE_NEXT is the program of the next release");
    one_after_the_other(&[Some(&next), Some(env!("CARGO_BIN_EXE_syncline"))]).await;
}

/// Restarts the nodes one by one under load. Each entry of `programs` is one round and names its binary.
async fn one_after_the_other(programs: &[Option<&str>]) {
    let rounds = u32::try_from(programs.len()).unwrap();
    while_orders_come(rounds * PATIENCE, async |world, _| {
        for program in programs {
            for node in &world.nodes {
                assert_eq!(node.terminate().await, Some(0), "{}", node.log());
                if let Some(program) = program {
                    node.set_program(program);
                }
                node.spawn();
                world.balancer.until(|ready| ready.len() == world.nodes.len()).await;
                if program.is_some() {
                    even(world).await; // Both releases hold shards, and forward to each other.
                    say(&format!("{} is {}", node.name, release(node).await));
                }
            }
        }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full: cluster"]
async fn an_integration_that_is_applied_to_three_nodes_fails_no_request() {
    while_orders_come(PATIENCE, async |world, company| {
        let (node, new) = (&world.nodes[1], Copy::of(company.config()));
        let new =
            new.with("packages/desk/connectors/desk.yaml", "title: Support desk", "title: Customer care");
        let apply = ["config", "apply", new.path(), "--yes", "--reason", "a better title"];
        let done = node.command(&apply).into_async().output().await.unwrap();
        let said = String::from_utf8_lossy(&done.stdout);
        assert!(done.status.success(), "{done:?}\n{}", world.log_tails());
        assert!(said.contains("All nodes run it: a, b, c"), "{said}");
        for node in &world.nodes {
            assert!(node.text("/v1/connectors").await.unwrap().contains("Customer care"), "{}", node.log());
        }
    })
    .await;
}

/// Runs `change` on three nodes while orders arrive, and asserts that it ends within `limit` and no request fails.
async fn while_orders_come(limit: Duration, change: impl AsyncFnOnce(&World, &Company)) {
    let seed = crate::support::choose_seed("CLUSTER_SEED");
    let company = Company::start(seed).await;
    let names = ["a", "b", "c"];
    let world = World::start(Kind::Cluster, &names, &company, &["cluster.linger=1s"]).await;
    let (stop, stopped) = watch::channel(false);
    let orders = list_orders(100_000);
    let client = Client::new(&world.balancer.url());
    // A request that fails is not repeated: any status but 200, or the intake's 202, is a failure.
    let send = async |&order: &Order| {
        if *stopped.borrow() {
            return false;
        }
        // A duplicate takes the same way through the cluster, and starts no further calls to wait for.
        for _ in 0..4 {
            let (status, text) = client.exchange(order, OrderMessage::Shipped).await;
            assert!(
                matches!(status, Some(200 | 202)),
                "{}: {status:?} {text}\n{}",
                order.key(),
                world.log_tails()
            );
            // Leave the machine time to start and stop four programs.
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        true
    };
    let sending = async {
        use futures::StreamExt as _;
        let all = futures::stream::iter(&orders).map(send).buffered(4);
        all.take_while(|sent| std::future::ready(*sent)).count().await
    };
    let changing = async {
        change(&world, &company).await;
        world.until_served_by(&names).await;
        stop.send_replace(true);
    };
    let both = tokio::time::timeout(limit, async { tokio::join!(sending, changing) }).await;
    let (sent, ()) = both.unwrap_or_else(|_elapsed| panic!("it takes too long\n{}", world.log_tails()));
    say(&format!("{sent} orders, no request failed"));
    assert!(sent > 12, "{sent} orders are no load");
    assert_consistent_end(seed, &company, &world, &orders[..sent], &client.history()).await;
}

/// Returns the version that a node reports in its metrics.
async fn release(node: &NodeProcess) -> String {
    let metrics = node.text("/metrics").await.unwrap_or_default();
    let line = metrics.lines().find_map(|line| line.strip_prefix("syncline_build_info{version=\""));
    line.and_then(|rest| rest.split('"').next()).unwrap_or("not known").to_owned()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full: cluster"]
async fn a_node_that_slept_past_its_lease_serves_no_stale_reads() {
    let company = Company::start(1).await;
    let names = ["a", "b", "c"];
    let world = World::start(Kind::Cluster, &names, &company, &[]).await;
    even(&world).await;
    let [a, b, _] = &world.nodes[..] else { panic!("there are three") };
    // Orders of shards that a holds; each has one record, of a command that was rejected.
    let held = shards_of(&world, "a").await;
    let order = |n: u64| EntityId::new("order", &format!("SLEPT-{n}")).unwrap();
    let of_a = (0..).map(order).filter(|order| held.contains(&u64::from(order.shard().0)));
    let orders: Vec<_> = of_a.take(20).collect();
    for order in &orders {
        assert_eq!(cancel(a, order.clone()).await, 409);
    }
    let seq = async |node: &NodeProcess, order: &EntityId| {
        node.ask(&format!("/v1/entities/order/{}", order.key()))
            .await
            .map(|page| page["seq"].as_u64().unwrap())
    };
    assert_eq!(seq(a, &orders[0]).await, Some(1), "it is in the memory of a");

    a.signal("-STOP");
    world.until_served_by(&["b", "c"]).await;
    for order in &orders {
        let again =
            json!({"entity": order.to_string(), "command": "order.cancel", "data": {"reason": "again"}});
        assert_eq!(b.post_as("again", "/v1/commands", &again).await, Err(409), "the second record");
    }
    // These reads wait for node a to wake up, so they reach it before any news of the takeover.
    let asked = futures::future::join_all(orders.iter().map(|order| seq(a, order)));
    let woken = async {
        tokio::time::sleep(Duration::from_millis(300)).await;
        a.signal("-CONT");
    };
    let (answers, ()) = tokio::join!(asked, woken);
    let old = answers.iter().filter(|seq| **seq == Some(1)).count();
    assert_eq!(old, 0, "{answers:?}\n{}", world.log_tails());
    eprintln!("{} of {} answered, none with what was", answers.iter().flatten().count(), answers.len());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full: cluster"]
async fn a_node_that_is_killed_has_its_shards_taken_over_and_gets_its_share_back() {
    let company = Company::start(1).await;
    let names = ["a", "b", "c"];
    let world = World::start(Kind::Cluster, &names, &company, &DEFAULT_LEASE).await;
    let mut took = Vec::new();
    for n in 0..read_env_number("CLUSTER_KILLS", 2) {
        even(&world).await;
        let node = &world.nodes[usize::try_from(n).unwrap() % names.len()];
        let taken_over = tokio::time::timeout(PATIENCE, fault(&world, FaultKind::Kill, node)).await;
        took.push(taken_over.unwrap_or_else(|_late| panic!("no takeover\n{}", world.log_tails())));
        say(&format!("{} is taken over after {} ms", node.name, took.last().unwrap().as_millis()));
    }
    even(&world).await;
    took.sort_unstable();
    let p99 = took[(took.len() * 99).div_ceil(100) - 1];
    eprintln!("{} kills: p50 {:?}, p99 {p99:?}, all {took:?}", took.len(), took[took.len() / 2]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full: cluster"]
async fn every_node_shows_the_same_inbox_whoever_holds_the_orders_and_whoever_dies() {
    let company = Company::start(1).await;
    let world = World::start(Kind::Cluster, &["a", "b", "c"], &company, &["cluster.linger=100ms"]).await;
    even(&world).await;
    let [a, b, c] = &world.nodes[..] else { panic!("there are three") };
    let client = Client::new(&world.balancer.url());
    for number in 1..=24 {
        let order = Order::new_large(number);
        while !matches!(client.send(order, OrderMessage::Paid).await, Some(200 | 202)) {}
    }
    // Reads from one node the number of exceptions, and how many of them are assigned.
    let look = async |node: &NodeProcess| {
        let inbox = node.ask("/v1/inbox?owner=order-management").await?;
        let group = &inbox["groups"][0];
        assert_eq!((&inbox["matched"], &inbox["groups"][1]), (&group["count"], &Value::Null), "one cause");
        Some((group["count"].as_u64()?, inbox["views"]["unassigned"].as_u64()?, group["amounts"].clone()))
    };
    let until = async |node: &NodeProcess, count: u64, unassigned: u64| {
        let told = async {
            loop {
                match look(node).await {
                    Some((all, free, amounts)) if (all, free) == (count, unassigned) => return amounts,
                    _ => tokio::time::sleep(Duration::from_millis(20)).await,
                }
            }
        };
        tokio::time::timeout(PATIENCE, told).await.unwrap_or_else(|_late| panic!("{}", world.log_tails()))
    };
    let amounts = until(a, 24, 24).await;
    for node in [b, c] {
        assert_eq!(look(node).await, Some((24, 24, amounts.clone())), "{} has counted otherwise", node.name);
    }
    let inbox = a.ask("/v1/inbox?owner=order-management").await.unwrap();
    let id = &inbox["groups"][0]["items"][0]["id"];
    b.post("/v1/exceptions/triage", &json!({"id": id, "assignee": "anna"})).await.unwrap();
    assert_eq!(look(c).await, Some((24, 23, amounts.clone())), "what is acknowledged is shown everywhere");
    c.kill();
    assert_eq!(look(a).await, Some((24, 23, amounts.clone())), "the store knows what a dead node held");
    world.until_served_by(&["a", "b"]).await;
    for node in [a, b] {
        assert_eq!(until(node, 24, 23).await, amounts);
    }
    c.spawn();
    even(&world).await;
    assert_eq!(until(c, 24, 23).await, amounts);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full: cluster"]
async fn every_node_reports_the_same_figures_whichever_node_counted_or_dies() {
    let company = Company::start(1).await;
    let world = World::start(Kind::Cluster, &["a", "b", "c"], &company, &["cluster.linger=100ms"]).await;
    even(&world).await;
    let [a, b, c] = &world.nodes[..] else { panic!("there are three") };
    let client = Client::new(&world.balancer.url());
    // Each order is sent twice and may reach any node.
    for order in (1..=12).chain(1..=12).map(Order::new_large) {
        while !matches!(client.send(order, OrderMessage::Paid).await, Some(200 | 202)) {}
    }
    let look = async |node: &NodeProcess| {
        let report = node.ask("/v1/figures?process=order").await?;
        let figures = report["processes"][0]["figures"].as_array()?.clone();
        let find = |name: &str| Some(figures.iter().find(|figure| figure["name"] == name)?["value"].clone());
        Some((find("begun")?, find("problems")?, report))
    };
    let until = async |node: &NodeProcess| {
        let told = async {
            loop {
                match look(node).await {
                    Some((begun, problems, report)) if begun == 12 && problems == 12 => return report,
                    _ => tokio::time::sleep(Duration::from_millis(20)).await,
                }
            }
        };
        tokio::time::timeout(PATIENCE, told).await.unwrap_or_else(|_late| panic!("{}", world.log_tails()))
    };
    let report = until(a).await;
    for node in [b, c] {
        assert_eq!(look(node).await.map(|(.., same)| same).as_ref(), Some(&report), "{}", node.name);
    }
    c.kill();
    for node in [a, b] {
        assert_eq!(until(node).await, report, "the store has what a dead node counted");
    }
    c.spawn();
    assert_eq!(until(c).await, report);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full: cluster"]
async fn an_admin_drains_a_node_moves_a_shard_and_stops_all_moving() {
    let company = Company::start(1).await;
    let names = ["a", "b", "c"];
    let world = World::start(Kind::Cluster, &names, &company, &[]).await;
    even(&world).await;
    let [a, b, c] = &world.nodes[..] else { panic!("there are three") };
    let order = async |order: Value| a.post("/v1/cluster/orders", &order).await;

    order(json!({"order": "drain", "node": "b", "reason": "a new kernel"})).await.unwrap();
    world.until_served_by(&["a", "c"]).await;
    let status = c.ask("/v1/cluster").await.unwrap();
    assert_eq!(status["orders"][0]["order"], "b drains", "{status}");
    assert!(
        b.ask("/readyz").await.is_none() || world.balancer.ready().contains(&b.listen),
        "it still passes on"
    );
    order(json!({"order": "undrain", "node": "b", "reason": "done"})).await.unwrap();
    even(&world).await;

    order(json!({"order": "pause", "reason": "a look"})).await.unwrap();
    let held = shards_of(&world, "a").await;
    let shard = *held.first().unwrap();
    order(json!({"order": "move", "shard": shard, "node": "c", "reason": "a closer look"})).await.unwrap();
    let moved = async {
        while !shards_of(&world, "c").await.contains(&shard) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(PATIENCE, moved).await.expect("it moves, also while nothing else does");
    assert_eq!(shards_of(&world, "a").await.len(), held.len() - 1, "and nothing comes for it");
    for (wrong, status) in [
        (json!({"order": "move", "shard": 256, "node": "c", "reason": "x"}), 400),
        (json!({"order": "move", "shard": 1, "node": "z", "reason": "x"}), 404),
        (json!({"order": "drain", "node": "z", "reason": "x"}), 404),
        (json!({"order": "pause", "reason": " "}), 400),
        (json!({"order": "dance", "reason": "x"}), 400),
    ] {
        assert_eq!(order(wrong.clone()).await, Err(status), "{wrong}");
    }

    // A connector that is paused at one node is paused at all, and stays so.
    a.post("/v1/connectors/accounts/pause", &json!({"reason": "the ERP is moved"})).await.unwrap();
    for node in [b, c] {
        until_paused(node).await;
    }
    b.kill();
    b.spawn();
    until_paused(b).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full: cluster"]
async fn an_entity_bound_to_a_region_waits_for_a_node_there_and_goes_nowhere_else() {
    let company = Company::start(1).await;
    let served = ["cluster.regions=[\"a\", \"b\"]", "cluster.linger=100ms"];
    let world = World::start(Kind::Cluster, &["a", "b", "c"], &company, &served).await;
    let [a, b, c] = &world.nodes[..] else { panic!("there are three") };
    let id = |key: &str| EntityId::parse(&format!("order/{key}")).unwrap();
    let held = |node: &'static str| {
        let world = &world;
        async move { shards_of(world, node).await }
    };
    let spread = async {
        while world.shares().await.len() < 3 || !holds_all(&held("b").await, "b") {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(PATIENCE, spread).await.expect("b takes what is its own");
    // An order that does not exist rejects a cancellation, and the rejection is journaled: 409.
    let cancel = |node, key: &'static str| cancel(node, id(key));
    for node in [a, b, c] {
        assert_eq!(cancel(node, "@b:1").await, 409, "it is passed on to b\n{}", world.log_tails());
        assert_eq!(cancel(node, "@nowhere:1").await, 422);
    }
    b.kill();
    let others = async {
        while cancel(c, "@a:1").await != 409 || !held("b").await.is_empty() {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(PATIENCE, others).await.expect("a and c go on");
    for node in [a, c] {
        assert_eq!(cancel(node, "@b:2").await, 503, "nobody else may have it");
    }
    for node in ["a", "c"] {
        let shards = held(node).await;
        let (first, last) = region_shards("b");
        assert!(
            !shards.iter().any(|&shard| (u64::from(first)..=u64::from(last)).contains(&shard)),
            "{shards:?}"
        );
    }
    assert_eq!(c.terminate().await, Some(0), "{}", c.log());
    c.spawn();
    let ready = world.balancer.until(|ready| ready.contains(&c.listen));
    let ready = tokio::time::timeout(PATIENCE, ready).await;
    assert!(
        ready.is_ok(),
        "a region that is away keeps no node elsewhere from starting\n{}",
        world.log_tails()
    );
    b.spawn();
    let back = async {
        while cancel(c, "@b:2").await != 409 {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(PATIENCE, back).await.expect("b is there again");
}

/// Whether all shards of a region are among `shards`.
fn holds_all(shards: &[u64], region: &str) -> bool {
    let (first, last) = region_shards(region);
    (first..=last).all(|shard| shards.contains(&u64::from(shard)))
}

/// Sends a new cancel command and returns the HTTP status.
async fn cancel(node: &NodeProcess, entity: EntityId) -> u16 {
    let command =
        json!({"entity": entity.to_string(), "command": "order.cancel", "data": {"reason": "test"}});
    node.post("/v1/commands", &command).await.map_or_else(|status| status, |_answer| 200)
}

async fn until_paused(node: &NodeProcess) {
    let paused = async {
        loop {
            if let Some(page) = node.ask("/v1/connectors").await {
                let erp =
                    page["items"].as_array().unwrap().iter().find(|one| one["name"] == "accounts").unwrap();
                // An open circuit breaker also pauses the connector, but without `paused_by`.
                let by = erp["paused_by"].as_str().unwrap_or_default();
                if erp["paused"] == true && by.ends_with(": the ERP is moved") {
                    return;
                }
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(PATIENCE, paused).await.expect("it hears of it");
}

/// Returns the shards that a node holds.
async fn shards_of(world: &World, name: &str) -> Vec<u64> {
    let cluster = world.wait_for_answer("/v1/cluster").await;
    let holders = cluster["holders"].as_array().unwrap();
    let which =
        holders.iter().find(|holder| holder["node"] == name).map(|holder| holder["which"].as_str().unwrap());
    let range = |range: &str| {
        let (first, last) = range.split_once('-').unwrap_or((range, range));
        first.parse::<u64>().unwrap()..=last.parse().unwrap()
    };
    which.unwrap_or_default().split(',').filter(|text| !text.is_empty()).flat_map(range).collect()
}

/// Waits until the shards are spread evenly.
async fn even(world: &World) {
    let is_even = async {
        loop {
            let shares = world.shares().await;
            if shares.len() == world.nodes.len() && shares.values().all(|&count| (85..=86).contains(&count)) {
                return;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    assert!(
        tokio::time::timeout(PATIENCE, is_even).await.is_ok(),
        "{:?}\n{}",
        world.shares().await,
        world.log_tails()
    );
}
