//! Accepts the requests of one source: all that wait become one batch, and share one write (group commit).

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use syncline_base::intake::{IntakeBatch, IntakeDepth, IntakeQueue, IntakeStoreError};
use syncline_base::telemetry;
use syncline_model::id::EntityId;
use syncline_model::time::Timestamp;
use tokio::sync::{Notify, oneshot};
use tokio::time::Instant;

use crate::deps::IntakeDeps;
use crate::gate::{BacklogGate, Passage};
use crate::payload;
use crate::pressure::SenderPressure;
use crate::sight::QueueSight;
use crate::spool::SourceSpool;
use crate::survey::BacklogSurvey;
use crate::writer::QueueWriter;

/// The longest time for which a request is held back.
pub(crate) const HOLD_MAX: Duration = Duration::from_millis(250);

/// The longest time for which a request waits for a look of its own at the queue.
const OWN_LOOK_MAX: Duration = Duration::from_secs(1);

/// The longest time for which a batch waits for the store, if it can go to a spool instead.
const PUSH_MAX: Duration = Duration::from_secs(1);

/// A batch ends once its requests have this many bytes.
const BATCH_BYTES: u64 = 1 << 20;

/// The least time between two batches while requests arrive together. Larger batches take fewer flushes, and compress better.
const BATCH_INTERVAL: Duration = Duration::from_millis(8);

/// The least time between two batches in the spool. Each takes a file, and a write of its own when it is replayed.
const SPOOL_INTERVAL: Duration = Duration::from_millis(50);

/// The reason why a request was not accepted. Its sender must send it again.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum IntakeRefusal {
    /// The backlog has reached the limit of its source.
    #[error("the backlog of this source would exceed its limit, `intake` in the source's file")]
    Full,
    /// The store needs its remaining room for draining.
    #[error("the store is too full to keep a backlog")]
    NoRoom,
    /// The store did not answer, and no spool took the request. It may be stored all the same.
    #[error(transparent)]
    Unavailable(#[from] IntakeStoreError),
}

/// The intake of one source on this node.
#[derive(Debug)]
pub struct SourceIntake {
    pub(crate) queue: IntakeQueue,
    pub(crate) bytes_max: u64,
    deps: Arc<IntakeDeps>,
    /// The bytes that this node may store until its next look at the store.
    allowance: Arc<AtomicU64>,
    pressure: Arc<SenderPressure>,
    entrance: Mutex<IntakeEntrance>,
    /// Wakes the requests that are held back.
    released: Notify,
    pub(crate) sight: Mutex<QueueSight>,
    pub(crate) survey: BacklogSurvey,
    /// Held by the request that looks at the queue, so that the others can use what it sees.
    looking: tokio::sync::Mutex<()>,
    pub(crate) writer: tokio::sync::Mutex<QueueWriter>,
    pub(crate) spool: Option<SourceSpool>,
}

#[derive(Debug)]
struct IntakeEntrance {
    gate: BacklogGate,
    waiting: VecDeque<UnwrittenRequest>,
}

#[derive(Debug)]
struct UnwrittenRequest {
    bytes: Vec<u8>,
    at: Timestamp,
    reply: oneshot::Sender<Result<(), IntakeRefusal>>,
}

impl SourceIntake {
    pub(crate) fn new(
        deps: &Arc<IntakeDeps>,
        queue: IntakeQueue,
        bytes_max: u64,
        depth: &IntakeDepth,
        allowance: Arc<AtomicU64>,
        pressure: Arc<SenderPressure>,
        spool: Option<SourceSpool>,
    ) -> Self {
        let entrance = Mutex::new(IntakeEntrance { gate: BacklogGate::new(depth), waiting: VecDeque::new() });
        let writer = QueueWriter::new(deps.clone(), queue.clone()).into();
        Self {
            queue,
            bytes_max,
            deps: deps.clone(),
            allowance,
            pressure,
            entrance,
            released: Notify::new(),
            sight: Mutex::default(),
            survey: BacklogSurvey::default(),
            looking: tokio::sync::Mutex::default(),
            writer,
            spool,
        }
    }

    /// Returns true if a new request must queue behind the backlog. Waits for a moment if that is about to end.
    pub async fn must_queue(&self) -> bool {
        // Before the gate is read: the replay closes the gate first, and then takes the batch off the spool.
        if self.spool.as_ref().is_some_and(SourceSpool::has_waiting) {
            return true;
        }
        let passage = match self.read_passage() {
            // Boxed: a request's future is as large as its largest branch.
            Passage::Held => Box::pin(self.wait_for_release()).await,
            passage => passage,
        };
        if passage != Passage::Direct || !self.deps.is_shared {
            return passage != Passage::Direct;
        }
        let arrived = Instant::now();
        if self.sight.lock().is_clear_for(arrived) {
            return false;
        }
        Box::pin(tokio::time::timeout(OWN_LOOK_MAX, self.confirm_clear(arrived))).await != Ok(true)
    }

    /// Looks at the queue in place of a regular look that is late. Returns true if a request that `arrived` then overtakes nothing.
    async fn confirm_clear(&self, arrived: Instant) -> bool {
        let _looking = self.looking.lock().await;
        if self.read_passage() == Passage::Direct && !self.sight.lock().is_clear_for(arrived) {
            let began = Instant::now();
            let Ok(depth) = self.load_depth().await else { return false };
            self.sight.lock().observe(began, &depth);
        }
        self.sight.lock().is_clear_for(arrived)
    }

    pub(crate) async fn load_depth(&self) -> Result<IntakeDepth, IntakeStoreError> {
        let mut queues = self.deps.store.list_queues(&[self.queue.home]).await?.into_iter();
        Ok(queues.find_map(|(queue, depth)| (queue == self.queue).then_some(depth)).unwrap_or_default())
    }

    async fn wait_for_release(&self) -> Passage {
        let released = self.released.notified();
        if self.read_passage() == Passage::Held {
            let _ = tokio::time::timeout(HOLD_MAX, released).await;
        }
        self.read_passage()
    }

    /// Returns false while the store is too full to keep a backlog.
    pub fn has_room(&self) -> bool {
        self.allowance.load(Ordering::Relaxed) > 0
    }

    /// Returns true if requests can be accepted while the store is away.
    pub fn can_spool(&self) -> bool {
        self.spool.as_ref().is_some_and(SourceSpool::is_usable)
    }

    /// Returns true if a batch must not be offered to the store: earlier ones wait in the spool, or the store has no room.
    fn must_spool(&self) -> bool {
        self.spool.as_ref().is_some_and(|spool| spool.has_waiting() || (spool.is_on() && !self.has_room()))
    }

    /// Returns true if the backlog is known to have no request for `entity` that arrived by `time`. That is found out only while the store
    /// is full, some seconds after the first question.
    pub fn excludes(&self, entity: &EntityId, time: Timestamp, now: Timestamp) -> bool {
        self.survey.excludes(entity, time, now)
    }

    /// Stores a request that arrived `at`. It is durable when this returns, and will be delivered.
    ///
    /// # Errors
    /// See [`IntakeRefusal`]; none is an acknowledgement.
    pub async fn accept(self: &Arc<Self>, bytes: Vec<u8>, at: Timestamp) -> Result<(), IntakeRefusal> {
        // Without a backlog, a refusal must not keep later requests from their entities.
        if !self.has_room() && !self.must_spool() {
            telemetry::count_intake(&self.queue.source, "refused", 1);
            return Err(IntakeRefusal::NoRoom);
        }
        let (reply, answer) = oneshot::channel();
        let needs_writer = {
            let mut entrance = self.entrance.lock();
            entrance.waiting.push_back(UnwrittenRequest { bytes, at, reply });
            entrance.gate.begin_writing()
        };
        if needs_writer {
            // A task of its own: this request may be dropped, and a node that stops still answers the others.
            tokio::spawn(self.clone().write_waiting());
        }
        answer
            .await
            .unwrap_or_else(|_dropped| Err(IntakeStoreError("the node is stopping".to_owned()).into()))
    }

    async fn write_waiting(self: Arc<Self>) {
        let (mut position, mut taken_at) = (None, Instant::now());
        while let Some(mut group) = self.take_group(position) {
            let waiting_since = std::mem::replace(&mut taken_at, Instant::now());
            let written = self.write_group(&group).await;
            match &written {
                Ok(stored) => position = *stored,
                // The others have waited as long.
                Err(IntakeRefusal::Unavailable(_)) => group.extend(self.entrance.lock().waiting.drain(..)),
                Err(_) => {}
            }
            let outcome =
                written.as_ref().map_or("refused", |stored| stored.map_or("spooled", |_| "accepted"));
            telemetry::count_intake(&self.queue.source, outcome, group.len() as u64);
            if matches!(written, Ok(Some(_))) {
                self.pressure.note(group.len(), waiting_since.elapsed());
            }
            let is_crowded = group.len() > 1;
            for request in group {
                let _ = request.reply.send(written.clone().map(drop));
            }
            if written == Ok(None) {
                tokio::time::sleep_until(taken_at + SPOOL_INTERVAL).await;
            } else if is_crowded {
                tokio::time::sleep_until(taken_at + BATCH_INTERVAL).await;
            }
        }
    }

    /// Returns the requests of the next batch. If none waits, notes that the writer ends, with its last `position`.
    fn take_group(&self, position: Option<u64>) -> Option<Vec<UnwrittenRequest>> {
        let mut entrance = self.entrance.lock();
        if entrance.waiting.is_empty() {
            entrance.gate.end_writing(position);
            return None;
        }
        // A batch is refused as a whole, so it must be small beside the limit.
        let (mut group, mut bytes, bytes_max) = (Vec::new(), 0, BATCH_BYTES.min(self.bytes_max / 4));
        while bytes <= bytes_max
            && let Some(request) = entrance.waiting.pop_front()
        {
            bytes += request.bytes.len() as u64;
            group.push(request);
        }
        Some(group)
    }

    /// Returns the position of the group's batch in the queue; `None` if it is in the spool.
    async fn write_group(&self, group: &[UnwrittenRequest]) -> Result<Option<u64>, IntakeRefusal> {
        let batch = IntakeBatch {
            requests: u32::try_from(group.len()).expect("a batch is limited in bytes"),
            oldest: group.iter().map(|request| request.at).min().expect("a batch is not empty"),
            payload: payload::pack(group.iter().map(|request| &request.bytes[..])),
        };
        let Some(spool) = self.spool.as_ref().filter(|spool| spool.is_on() || spool.has_waiting()) else {
            return self.push(&batch).await.map(Some);
        };
        spool.wait_for_replay().await;
        if !self.must_spool() {
            match tokio::time::timeout(PUSH_MAX, self.push(&batch)).await {
                // The batch may be stored all the same, and then counts as duplicates.
                Ok(Err(IntakeRefusal::Unavailable(_))) | Err(_) => {}
                Ok(pushed) => return pushed.map(Some),
            }
        }
        spool.add(&batch).await?;
        Ok(None)
    }

    async fn push(&self, batch: &IntakeBatch) -> Result<u64, IntakeRefusal> {
        let mut writer = self.writer.lock().await;
        let pushed = match writer.push(batch, None, self.bytes_max).await {
            // The store may be back, or an erasure has just replaced the key.
            Err(_unknown) => writer.push(batch, None, self.bytes_max).await,
            pushed => pushed,
        };
        let position = pushed?.ok_or(IntakeRefusal::Full)?;
        self.spend_allowance(batch);
        Ok(position)
    }

    pub(crate) fn spend_allowance(&self, batch: &IntakeBatch) {
        let spend = |left: u64| Some(left.saturating_sub(batch.payload.len() as u64));
        let _ = self.allowance.try_update(Ordering::Relaxed, Ordering::Relaxed, spend);
    }

    pub(crate) fn read_passage(&self) -> Passage {
        self.entrance.lock().gate.passage
    }

    /// Lets `change` use the gate, and wakes the requests that it no longer holds back.
    pub(crate) fn with_gate<T>(&self, change: impl FnOnce(&mut BacklogGate) -> T) -> T {
        let gate = &mut self.entrance.lock().gate;
        let result = change(gate);
        if gate.passage != Passage::Held {
            self.released.notify_waiters();
        }
        result
    }

    /// Writes again what the store has lost of this node's batches, and reports those that are too old for that.
    pub(crate) async fn repair(&self) {
        let (source, mut writer) = (&self.queue.source, self.writer.lock().await);
        if let Err(error) = writer.check().await {
            tracing::debug!(%source, %error, "acknowledged requests not looked for yet");
        }
        let Some(until) = writer.lost_until else { return };
        drop(writer);
        let problem = format!(
            "The store has gone back and lost requests of the source `{source}` that were acknowledged up to {until}. \
             Ask the sender to repeat its messages; those that are known count as duplicates"
        );
        let key = format!("intake:{source}:{}:{}", self.deps.node, until.0);
        if self.deps.site.report_loss(&key, &problem).await.is_ok() {
            self.writer.lock().await.lost_until.take_if(|newest| *newest == until);
        }
    }
}
