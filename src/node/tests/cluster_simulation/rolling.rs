//! A rolling restart without other faults. Unlike with real processes, no machine is slow here, so a failed request is the cluster's doing.

use std::sync::Arc;
use std::time::Duration;

use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::chance::TraceLevel;
use super::ground::Simulation;
use super::life::Life;
use super::node::Running;
use super::plan::order;

/// The time between two requests.
const PAUSE: Duration = Duration::from_millis(4);

/// The time that a node which stops still answers the requests that it has.
const LINGER: Duration = Duration::from_secs(1);

/// Starts a node, and gives it requests from the moment at which it is ready.
async fn start(ground: &Arc<Simulation>, index: usize, boot: u64) -> Arc<Running> {
    let node = Running::start(ground, Life::new(ground.clone()), (index, boot)).await;
    let node = Arc::new(node.expect("nothing fails"));
    while node.cluster().check_ready().is_err() {
        sleep(PAUSE).await;
    }
    ground.set_node(index, Some(node.clone()));
    node
}

pub(super) async fn start_all(ground: &Arc<Simulation>, boot: u64) -> Vec<Arc<Running>> {
    futures::future::join_all((0..ground.temper.nodes).map(|index| start(ground, index, boot))).await
}

async fn restart_each(ground: &Arc<Simulation>, nodes: Vec<Arc<Running>>) {
    for node in nodes {
        ground.set_node(node.index, None);
        tokio::join!(node.cluster().drain(Duration::from_secs(30)), sleep(LINGER));
        assert!(node.drain().await, "seed {}: n{} does not drain", ground.seed, node.index);
        node.crash().await;
        sleep(ground.chance("downtime", |chance| chance.millis(0, 2_000))).await;
        start(ground, node.index, 2).await;
    }
}

/// Asks the ready nodes for one entity after the other, without end. A read finds its shard as a message does.
async fn ask(ground: &Simulation, answers: &mut JoinSet<Option<String>>) {
    for number in 0..=u64::MAX {
        let node = ground.node().expect("only one node restarts at a time");
        answers.spawn(async move {
            let error = node.state(&order(number)).await.err()?;
            Some(format!("n{}#{}: {error}", node.index, node.boot))
        });
        sleep(PAUSE).await;
    }
}

#[tokio::main(flavor = "current_thread", start_paused = true)]
async fn list_failures(seed: u64) -> Vec<String> {
    let ground = Simulation::new(seed, None, TraceLevel::Tail);
    ground.be_quiet();
    ground.repair();
    let nodes = start_all(&ground, 1).await;
    let mut answers = JoinSet::new();
    tokio::select! {
        biased;
        done = timeout(Duration::from_mins(2), restart_each(&ground, nodes)) => done.expect("all nodes restart"),
        () = ask(&ground, &mut answers) => {}
    }
    let answers = answers.join_all().await;
    assert!(answers.len() > 500, "{} requests are no load", answers.len());
    ground.forget_nodes();
    answers.into_iter().flatten().chain(ground.violation()).collect()
}

#[test]
fn a_rolling_restart_fails_no_request() {
    let seeds = super::runner::count_seeds(1, 3);
    let failed = (0..seeds).map(|seed| (seed, list_failures(seed))).filter(|(_, failed)| !failed.is_empty());
    assert_eq!(failed.collect::<Vec<_>>(), []);
}
