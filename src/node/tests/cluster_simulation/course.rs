//! The script of a cluster run. Clients, readers, vendors and an operator work while nodes stop and restart
//! and the network and the store fail; a quiet period follows.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use syncline_actors::id::ShardId;
use syncline_journal::OutboxStore as _;

use super::chance::Chance;
use super::ground::Simulation;
use super::node::Running;
use super::operator::operate;
use super::plan::plan;
use super::world::{keep, last_look, outbox, settle_in_time, tidy_up};
use super::{reader, vendor, weather};

/// How long after the last fault each shard may be without a holder.
const OWNED_WITHIN: Duration = Duration::from_secs(10);

/// How long after the last fault nodes may take to discover each other.
const MET_WITHIN: Duration = Duration::from_secs(30);

/// How long due work may wait.
const PROGRESS_WITHIN: Duration = Duration::from_secs(30);

pub(crate) async fn live(ground: &Arc<Simulation>) {
    let mut chance = Chance::new(ground.seed, "plan");
    let keepers: Vec<_> =
        (0..ground.temper.nodes).map(|index| tokio::spawn(keep_in_time(ground.clone(), index))).collect();
    plan(ground, &mut chance);
    let readers: Vec<_> = (0..2).map(|_| tokio::spawn(reader::read(ground.clone()))).collect();
    tokio::spawn(vendor::trouble_systems(ground.clone()));
    tokio::spawn(weather::inject_faults(ground.clone()));
    tokio::spawn(weather::look_after(ground.clone()));
    tokio::spawn(operate(ground.clone()));
    tokio::spawn(tidy_up(ground.clone()));
    tokio::spawn(listen_for_alarms(ground.clone()));
    tokio::time::sleep(chance.millis(50_000, 110_000)).await;
    ground.be_quiet();
    ground.repair();
    heal(ground).await;
    if !settle_in_time(ground, settle(ground)).await {
        return;
    }
    // Allow time to rewrite what a promotion lost, or to raise an alarm.
    tokio::time::sleep(Duration::from_secs(10)).await;
    let silent = ground.losses().silent().cloned();
    if let Some((entity, seq)) = silent {
        ground.record_violation(format!(
            "I12: {entity}#{seq} was acknowledged, its node lives, and it is gone in silence"
        ));
    }
    for reader in readers {
        reader.abort();
    }
    for keeper in keepers {
        keeper.abort();
    }
    close(ground).await;
    // Give up the records that only dead nodes knew of.
    let short = ground.losses().short();
    for (entity, left) in short {
        ground.give_up(&entity, left);
    }
    last_look(ground).await;
}

// ---- during the run ----

/// Keeps a node running, after a random start delay.
async fn keep_in_time(ground: Arc<Simulation>, index: usize) {
    let late = ground.chance("first start", |chance| chance.millis(0, 3_000));
    tokio::time::sleep(late).await;
    keep(ground, index).await;
}

/// Checks that every loss of data raises an alarm.
pub(crate) async fn listen_for_alarms(ground: Arc<Simulation>) {
    loop {
        tokio::time::sleep(Duration::from_secs(1)).await;
        let overdue = ground.losses().overdue(ground.now());
        if let Some(shard) = overdue {
            ground
                .record_violation(format!("I12: {shard} has lost what was acknowledged, and nobody is told"));
        }
    }
}

// ---- after the last fault ----

/// Waits until each shard has a holder and the nodes have found each other.
pub(crate) async fn heal(ground: &Arc<Simulation>) {
    let mut lacking: BTreeSet<_> = ShardId::all().collect();
    if tokio::time::timeout(OWNED_WITHIN, all_owned(ground, &mut lacking)).await.is_err() {
        return ground.record_violation(format!(
            "I14: {OWNED_WITHIN:?} after the last fault these have no holder: {lacking:?}"
        ));
    }
    let met = async {
        while !all_met(ground) {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    if tokio::time::timeout(MET_WITHIN, met).await.is_err() {
        let known: Vec<_> = ground.nodes().iter().map(|node| (node.index, list_members(node))).collect();
        ground.record_violation(format!(
            "I14: {MET_WITHIN:?} after the last fault nodes do not know each other: {known:?}"
        ));
    }
}

async fn all_owned(ground: &Simulation, lacking: &mut BTreeSet<ShardId>) {
    loop {
        let nodes = ground.nodes();
        lacking.retain(|shard| {
            let epoch = ground.group().holding(*shard).epoch;
            !nodes.iter().any(|node| node.host().epoch(*shard) == Some(epoch))
        });
        if lacking.is_empty() {
            return;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

fn list_members(node: &Running) -> Vec<(String, u64)> {
    node.cluster().members().iter().map(|member| (member.card.node.to_string(), member.boot)).collect()
}

fn all_met(ground: &Simulation) -> bool {
    let nodes = ground.nodes();
    let all: Vec<_> = nodes.iter().map(|node| (format!("n{}", node.index), node.boot)).collect();
    nodes.len() == ground.temper.nodes && nodes.iter().all(|node| list_members(node) == all)
}

/// Waits until every client has an answer, the outbox is empty, and nothing needs an operator.
pub(crate) async fn settle(ground: &Simulation) {
    let began = ground.now();
    loop {
        tokio::time::sleep(Duration::from_millis(700)).await;
        if describe_pending_work(ground).await.is_none() {
            return;
        }
        if ground.now().since(began) > PROGRESS_WITHIN {
            in_time(ground).await;
        }
    }
}

/// Checks that no due work has waited too long.
async fn in_time(ground: &Simulation) {
    let now = ground.now();
    let long_ago =
        syncline_actors::time::Timestamp(now.0 - i64::try_from(PROGRESS_WITHIN.as_millis()).unwrap());
    let entities: Vec<_> = ground.book().entities.keys().cloned().collect();
    for entity in entities {
        let rows = ground.store().outbox_of(&entity).await.expect("the store itself never fails");
        if let Some(row) = rows.iter().find(|row| row.progress.due < long_ago) {
            let (effect, due) = (row.effect.id, row.progress.due);
            ground.record_violation(format!(
                "I14: {effect} of {entity} was due at {due} and still waits at {now}"
            ));
        }
    }
}

/// Describes the work that is still pending, if any.
pub(crate) async fn describe_pending_work(ground: &Simulation) -> Option<String> {
    let open = ground.notes().open;
    let waiting = outbox(ground).await;
    let now = ground.now();
    let late = {
        let book = ground.book();
        let timers = book.entities.values().flat_map(|kept| kept.state.timers.values());
        timers.filter(|(_, due)| *due <= now).count()
    };
    let exceptions = ground.exceptions().await.len();
    let all = open == 0 && waiting.is_empty() && late == 0 && exceptions == 0;
    (!all).then(|| {
        format!("{open} messages without an ack, {waiting:?}, {late} timers, {exceptions} exceptions")
    })
}

// ---- the end ----

/// Shuts the nodes down one by one. No fault is active, so each must hand over all its shards, and the last
/// must stop too.
async fn close(ground: &Arc<Simulation>) {
    let nodes = ground.nodes();
    let last = nodes.len().saturating_sub(1);
    for (place, node) in nodes.iter().enumerate() {
        ground.set_node(node.index, None);
        let drained = node.drain().await;
        if !drained && place < last {
            ground.record_violation(format!("n{}, without faults, does not drain in time", node.index));
        }
        node.crash().await;
    }
}
