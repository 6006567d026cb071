//! The path between a node and the store. It has latency, can be cut, and the node may crash before or after
//! a call.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use syncline_journal::Error;
use syncline_journal_memory::StoreNetwork;

use super::bugs::Bug;
use super::ground::Simulation;
use super::life::Life;

/// How long a call is retried while the store does not answer; the default setting.
const PATIENCE: Duration = Duration::from_millis(1_500);

/// Calls that write nothing.
const READS: &[&str] = &[
    "holder",
    "holdings",
    "load",
    "records",
    "due_effects",
    "next_effect",
    "outbox_of",
    "depths",
    "due_timers",
    "next_timer",
    "exceptions",
    "find",
    "heads",
    "census",
    "tallies",
    "definitions",
    "orders",
    "read_batches",
    "list_queues",
];

/// A path without delays or faults.
#[derive(Debug)]
pub(crate) struct DirectPath;

#[async_trait]
impl StoreNetwork for DirectPath {
    async fn carry_call(&self, _: &'static str) -> Result<(), Error> {
        Ok(())
    }

    async fn carry_answer(&self, _: &'static str) -> Result<(), Error> {
        Ok(())
    }
}

/// The path of one incarnation.
#[derive(Debug)]
pub(crate) struct Path {
    pub(crate) ground: Arc<Simulation>,
    pub(crate) life: Arc<Life>,
    pub(crate) me: usize,
}

impl Path {
    fn record_failure(&self, call: &str, why: &'static str) -> Error {
        self.ground.count(why);
        self.ground.line(&format!("n{} {call}: {why}", self.me));
        Error::Unavailable(format!("the simulated store at `{call}`: {why}"))
    }

    /// Fails if the store is unreachable.
    async fn reach(&self, call: &'static str) -> Result<(), Error> {
        self.ground.net.awake(self.me).await;
        self.life.alive().await;
        if !self.ground.net.is_away(self.me) {
            return Ok(());
        }
        tokio::time::sleep(PATIENCE).await;
        self.ground.net.awake(self.me).await;
        self.life.alive().await;
        if self.ground.net.is_away(self.me) {
            Err(self.record_failure(call, "store: not reached"))
        } else {
            Ok(())
        }
    }

    async fn on_the_way(&self) {
        let time = self.ground.chance("store way", |chance| chance.millis(0, 3));
        tokio::time::sleep(time + self.ground.net.store_slowness()).await;
    }
}

#[async_trait]
impl StoreNetwork for Path {
    async fn carry_call(&self, call: &'static str) -> Result<(), Error> {
        self.life.point(call).await;
        self.reach(call).await?;
        self.on_the_way().await;
        let writes = !READS.contains(&call);
        if writes && self.ground.net.refuses_writes() {
            return Err(self.record_failure(call, "store: refused, no memory"));
        }
        if writes && self.ground.trouble("store before", self.ground.temper.store) {
            return Err(self.record_failure(call, "store: write failed"));
        }
        self.reach(call).await
    }

    async fn carry_answer(&self, call: &'static str) -> Result<(), Error> {
        self.on_the_way().await;
        self.reach(call).await?;
        self.life.point(call).await;
        let lost = !READS.contains(&call) && self.ground.trouble("store after", self.ground.temper.store);
        if lost { Err(self.record_failure(call, "store: write done, answer lost")) } else { Ok(()) }
    }

    fn keeps_tail(&self) -> bool {
        !matches!(self.ground.bug, Some(Bug::TailNotSentAgain | Bug::RollbackTriedAgain))
    }
}
