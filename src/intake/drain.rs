//! Drains one queue: reads batches, has their steps delivered, and removes the batches that are done.
//!
//! A *pass* goes through the queue from its head. It leaves the steps for unreachable shards behind, so that one closed shard does not
//! stop a whole source. The next pass tries those again, before anything newer.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use syncline_base::intake::{IntakeBatchId, IntakeQueue, QueuedBatch};
use syncline_base::telemetry::{self, sample::sampled};
use syncline_model::id::ShardId;
use tokio::time::{Instant, sleep};

use crate::deps::{IntakeDeps, IntakeReader};
use crate::payload;
use crate::pressure::{PORTION_PAUSE, SenderPressure};
use crate::round::{HeldBackTargets, RoundStep, deliver_round};

/// A round ends once it has this many requests or steps, or this many bytes of them.
const ROUND_REQUESTS: u64 = 1_024;
const ROUND_BYTES: u64 = 2 << 20;

/// The number of requests that are planned before other tasks get their turn.
const PLANNED_AT_ONCE: usize = 32;

/// The pause at the end of the queue.
const IDLE_PAUSE: Duration = Duration::from_millis(10);

/// The time for which an empty queue is watched, and the least time until something that has failed is tried again.
const LINGER: Duration = Duration::from_secs(1);

/// The drain of one queue.
pub(crate) struct QueueDrain {
    deps: Arc<IntakeDeps>,
    reader: Arc<dyn IntakeReader>,
    pressure: Arc<SenderPressure>,
    queue: IntakeQueue,
    /// The shard whose holder drains the queue.
    shard: ShardId,
    /// The steps that are left of the batches that were begun, each with its shard. Repeating the others would only count duplicates.
    begun: BTreeMap<IntakeBatchId, Vec<(usize, Option<ShardId>)>>,
}

/// Batches that are ready to be delivered.
#[derive(Default)]
struct PlannedRound {
    /// Each with the number of its requests.
    batches: Vec<(IntakeBatchId, u32)>,
    steps: Vec<RoundStep>,
    /// The position of the last batch that was read; `None` at the end of the queue.
    last: Option<u64>,
}

impl QueueDrain {
    pub(crate) fn new(
        deps: Arc<IntakeDeps>,
        reader: Arc<dyn IntakeReader>,
        pressure: Arc<SenderPressure>,
        queue: IntakeQueue,
        shard: ShardId,
    ) -> Self {
        Self { deps, reader, pressure, queue, shard, begun: BTreeMap::new() }
    }

    /// Drains until the queue stays empty, or another node holds the shard.
    pub(crate) async fn run(mut self) {
        let mut worked_at = Instant::now();
        while self.deps.site.holds(self.shard) && worked_at.elapsed() < LINGER {
            match self.run_pass().await {
                Ok(false) => sleep(IDLE_PAUSE).await,
                Ok(true) => worked_at = Instant::now(),
                Err(why) => {
                    self.warn(&why);
                    sleep(LINGER).await;
                    worked_at = Instant::now();
                }
            }
        }
    }

    /// Makes one pass. Returns false if the queue was empty.
    async fn run_pass(&mut self) -> Result<bool, String> {
        let (began, blocked) = (Instant::now(), Mutex::<HeldBackTargets>::default());
        let newest_begun = self.begun.last_key_value().map_or(0, |(id, _)| id.position);
        let mut round = self.plan_round(0, &blocked).await?;
        let Some(mut position) = round.last else { return Ok(false) };
        let mut ends_at = None;
        loop {
            let (left, next) = futures::join!(
                deliver_round(&round.steps, &blocked, &self.pressure),
                self.plan_round(position, &blocked)
            );
            self.finish_round(&round, &left).await?;
            round = next?;
            let (cause, is_stopped) = {
                let blocked = blocked.lock();
                (blocked.cause.clone(), blocked.has_all())
            };
            if let Some(cause) = &cause {
                if is_stopped {
                    return Err(cause.to_string());
                }
                if ends_at.is_none() && (position >= newest_begun || round.last.is_none()) {
                    self.warn(cause);
                    // New requests get twice as much time as those that have failed before.
                    let spent = if newest_begun == 0 { Duration::ZERO } else { began.elapsed() };
                    ends_at = Some(Instant::now() + LINGER.max(2 * spent));
                }
            }
            if !self.deps.site.holds(self.shard) || ends_at.is_some_and(|at| Instant::now() >= at) {
                return Ok(true);
            }
            match round.last {
                Some(last) => position = last,
                None if cause.is_none() => {
                    self.begun.clear();
                    return Ok(true);
                }
                None => sleep(IDLE_PAUSE).await,
            }
        }
    }

    fn warn(&self, why: &dyn std::fmt::Display) {
        let source = &self.queue.source;
        sampled!(warn, source, %source, "requests stay in the intake: {why}");
    }

    /// Reads and plans the batches after a position.
    async fn plan_round(&self, after: u64, blocked: &Mutex<HeldBackTargets>) -> Result<PlannedRound, String> {
        let read = self.deps.store.read_batches(&self.queue, after, ROUND_REQUESTS, ROUND_BYTES / 4).await;
        let (mut round, mut bytes, mut planned) = (PlannedRound::default(), 0, 0_usize);
        for queued in read.map_err(|error| error.0)? {
            if bytes >= ROUND_BYTES || round.steps.len() as u64 >= ROUND_REQUESTS {
                break;
            }
            round.last = Some(queued.id.position);
            let left = self.begun.get(&queued.id);
            let is_blocked =
                |(_, shard): &(usize, Option<ShardId>)| shard.is_some_and(|shard| blocked.lock().has(shard));
            if left.is_some_and(|left| !left.is_empty() && left.iter().all(is_blocked)) {
                continue;
            }
            round.batches.push((queued.id, queued.batch.requests));
            if let Some(why) = queued.loss {
                self.report_loss(&queued, why).await?;
                continue;
            }
            let mut steps = Vec::new();
            let requests = payload::unpack(&queued.batch.payload);
            for request in requests.ok_or("a later release has stored them: upgrade this node")? {
                (bytes, planned) = (bytes + request.len() as u64, planned + 1);
                for step in self.reader.clone().plan(&self.queue.source, request).await? {
                    steps.push((planned, step));
                }
                if self.pressure.find_portion().is_some_and(|portion| planned.is_multiple_of(portion)) {
                    sleep(PORTION_PAUSE).await;
                } else if planned.is_multiple_of(PLANNED_AT_ONCE) {
                    tokio::task::yield_now().await;
                }
            }
            for (place, (request, step)) in steps.into_iter().enumerate() {
                if left.is_none_or(|left| left.iter().any(|(wanted, _)| *wanted == place)) {
                    round.steps.push(RoundStep { batch: queued.id, place, request, step });
                }
            }
        }
        Ok(round)
    }

    /// Notes the steps that are left, and removes the batches that have none.
    async fn finish_round(&mut self, round: &PlannedRound, left: &[&RoundStep]) -> Result<(), String> {
        self.begun.extend(round.batches.iter().map(|(id, _)| (*id, Vec::new())));
        for step in left {
            self.begun.entry(step.batch).or_default().push((step.place, step.find_shard()));
        }
        let (done, requests): (Vec<_>, Vec<u32>) =
            round.batches.iter().copied().filter(|(id, _)| self.begun[id].is_empty()).unzip();
        if done.is_empty() {
            return Ok(());
        }
        self.deps.store.remove_batches(&self.queue, &done).await.map_err(|error| error.0)?;
        telemetry::count_intake(&self.queue.source, "drained", requests.into_iter().map(u64::from).sum());
        for id in &done {
            self.begun.remove(id);
        }
        Ok(())
    }

    /// Reports a batch that cannot be read, once for each hour of arrival.
    async fn report_loss(&self, queued: &QueuedBatch, why: &str) -> Result<(), String> {
        let (source, since) = (&self.queue.source, queued.batch.oldest);
        let problem = format!(
            "Acknowledged requests of the source `{source}` cannot be read from the intake, because {why}. \
             Ask the sender to repeat its messages since {since}; those that are known count as duplicates"
        );
        let key = format!("intake:{source}:{}:{:x}", since.0 / 3_600_000, self.deps.run);
        self.deps.site.report_loss(&key, &problem).await.map_err(|error| error.to_string())
    }
}
