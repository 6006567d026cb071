//! Reads the queues of sources. The node that holds the shard of `poll/<source>` reads the source's queue, and the broker lets only one reader
//! in at a time. A message leaves its queue after it is stored, so a crash at any moment makes it a duplicate at worst.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use syncline_actors::entity::State;
use syncline_actors::envelope::{Action, Body, Intervention, Migration};
use syncline_actors::id::{EntityId, Epoch};
use syncline_actors::quarantine::QuarantinedMessage;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_base::clock::SharedClock;
use syncline_base::deliver::{DeliverError, Priority};
use syncline_base::opaque::Opaque;
use syncline_connector::ConnectorClients;
use syncline_connector::http::wire::WireError;
use syncline_connector::queue::{QueueGap, QueueOptions, QueuePosition, QueueReader, QueuedMessage};
use syncline_host::{Host, POLL};
use syncline_ingress::Ingress;
use syncline_ingress::source::{ConsumeRule, SourceDef};
use syncline_outbox::Dispatcher;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

use crate::polls::{LOG_VERSION, configure, event, has_trouble, send};

/// Time between two checks whether this node may read a queue.
const LOOK: Duration = Duration::from_millis(250);

/// Time in which messages in work may be finished when the queue moves to another node. The rest is delivered again there.
const GRACE: Duration = Duration::from_secs(1);

/// Maximum number of messages that are stored together, and so share the flushes of the store.
const TOGETHER_MAX: u16 = 256;

/// First pause after a failure; it doubles up to [`PAUSE_MAX`].
const PAUSE: Duration = Duration::from_millis(250);
const PAUSE_MAX: Duration = Duration::from_secs(10);

/// Time for settling or counting messages. It is long, so that a client's own timeouts and heartbeats come first: they know the reason.
const CALL_TIMEOUT: Duration = Duration::from_secs(30);

/// Time between two counts of the waiting messages.
const COUNT: Duration = Duration::from_secs(5);

/// Time between two counts for a paused source, each of which needs a new connection.
const COUNT_PAUSED: Duration = Duration::from_secs(30);

/// Minimum time between two records of a queue's changing length. A change from or to empty is recorded at once.
const RECORD: Duration = Duration::from_mins(1);

/// Consumes the queues of all sources.
#[derive(Clone)]
pub struct QueueConsumers {
    pub host: Host,
    pub clock: SharedClock,
    pub ingress: Arc<Ingress>,
    pub connectors: Opaque<ConnectorClients>,
    /// Knows which connectors are paused.
    pub dispatcher: Arc<Dispatcher>,
}

impl fmt::Debug for QueueConsumers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("QueueConsumers").finish_non_exhaustive()
    }
}

impl QueueConsumers {
    /// Reads all queues until `stopping`.
    pub async fn run(self, mut stopping: watch::Receiver<bool>) {
        let workers: Vec<_> =
            self.ingress.sources().filter_map(|source| QueueWorker::new(&self, source)).collect();
        let all = join_all(workers.into_iter().map(QueueWorker::run));
        tokio::select! {
            _ = stopping.wait_for(|stop| *stop) => {}
            _ = all => {}
        }
    }
}

/// The reason why reading a queue stopped.
enum ReadingEnd {
    /// It is paused, or another node reads it.
    NotOurs,
    /// Somebody has asked to go back.
    Rewind,
    /// It failed; the text says why.
    Failed(String),
}

impl From<WireError> for ReadingEnd {
    fn from(error: WireError) -> Self {
        Self::Failed(match error {
            // "Not sent" is meant for calls, and would confuse here.
            WireError::Unsent(why) => why,
            lost @ WireError::Lost(_) => lost.to_string(),
        })
    }
}

/// Reads the queue of one source.
struct QueueWorker<'q> {
    queues: &'q QueueConsumers,
    source: &'q SourceDef,
    consume: &'q ConsumeRule,
    entity: EntityId,
    settings: Value,
    /// The epoch under which the entity was configured.
    configured: Option<Epoch>,
    failing_since: Option<Timestamp>,
    /// The last recorded count, and its time.
    counted: Option<(u64, Timestamp)>,
    /// The last time that the broker was asked while the source was paused, and the number of rewinds until then.
    visited: Option<(Instant, Option<Value>)>,
    /// True if a gap was reported during the current pause.
    has_paused_gap: bool,
}

impl<'q> QueueWorker<'q> {
    fn new(queues: &'q QueueConsumers, source: &'q SourceDef) -> Option<Self> {
        let consume = source.consume.as_ref()?;
        let settings = Value::map([
            ("connector", Value::from(&*consume.connector.value)),
            ("operation", Value::from(&*consume.queue)),
            ("owner", Value::from(&*source.owner.team)),
            ("pages_max", Value::Int(0)),
            ("start", Value::Null),
        ]);
        Some(Self {
            queues,
            source,
            consume,
            entity: source.locate_poll()?,
            settings,
            configured: None,
            failing_since: None,
            counted: None,
            visited: None,
            has_paused_gap: false,
        })
    }

    async fn run(mut self) {
        let mut pause = PAUSE;
        loop {
            let state = self.wait_until_readable().await;
            let started_at = Instant::now();
            if let Err(ReadingEnd::Failed(why)) = self.read(&state).await {
                self.report_failure(&why).await;
                // After a long successful run, start with a short pause again.
                pause = if started_at.elapsed() > PAUSE_MAX { PAUSE } else { (pause * 2).min(PAUSE_MAX) };
                sleep(pause).await;
            }
        }
    }

    /// Waits until this node may read the queue, and returns the state of the entity.
    async fn wait_until_readable(&mut self) -> State {
        loop {
            match self.find_own_state().await {
                Some(state) if is_readable(&state) => return state,
                Some(state) if &*state.status == "paused" => self.count_paused(&state).await,
                _ => {}
            }
            sleep(LOOK).await;
        }
    }

    /// Returns the state of the entity if this node may read the queue now.
    async fn find_state(&mut self) -> Option<State> {
        self.find_own_state().await.filter(is_readable)
    }

    /// Returns the state of the entity if this node holds it and may call the broker.
    async fn find_own_state(&mut self) -> Option<State> {
        let host = &self.queues.host;
        let epoch = host.epoch(self.entity.shard())?;
        if self.configured != Some(epoch) {
            configure(host, &self.entity, &self.settings, self.queues.clock.now()).await.ok()?;
            self.upgrade().await.ok()?;
            self.configured = Some(epoch);
        }
        if self.queues.dispatcher.is_paused(&self.consume.connector.value) {
            return None;
        }
        host.state(&self.entity).await.ok()?
    }

    /// Migrates the entity of a topic or stream if its version would ignore a rewind. It is that old if the source read something else before.
    async fn upgrade(&self) -> Result<(), DeliverError> {
        let host = &self.queues.host;
        if !self.queues.connectors.can_rewind(&self.consume.connector.value) {
            return Ok(());
        }
        let Some(to) = host.catalog().newest(POLL).map(|process| process.version) else { return Ok(()) };
        let state = host.state(&self.entity).await?;
        let Some(state) = state.filter(|state| state.version < LOG_VERSION) else { return Ok(()) };
        let action = Action::Migrate(Migration {
            from: state.version,
            to,
            at: state.seq,
            state: state.status.clone(),
            fields: state.fields.clone(),
            enter: false,
            restart_timers: false,
            with_pending: true,
        });
        let reason = "the source reads a topic or stream now".into();
        let body = Body::Intervention(Intervention { by: "syncline".into(), reason, action });
        send(host, &self.entity, format!("upgraded:{}", state.seq), body, self.queues.clock.now()).await
    }

    /// Keeps the lag of a paused topic or stream up to date, and rewinds it if that was asked for.
    async fn count_paused(&mut self, state: &State) {
        if !self.queues.connectors.can_rewind(&self.consume.connector.value) {
            return;
        }
        // A subscription has no lag to count, and each visit would bring its messages closer to the dead-letter topic.
        if !self.consume.is_log() && find_rewind(state).is_none() {
            return;
        }
        let rewinds = state.field("rewinds").cloned();
        if self.visited.as_ref().is_some_and(|(at, known)| at.elapsed() < COUNT_PAUSED && *known == rewinds) {
            return;
        }
        self.visited = Some((Instant::now(), rewinds));
        // A failure is reported once the source is resumed.
        if let Ok(mut reader) = self.open(state).await {
            // A gap grows for as long as the pause lasts, and is reported again with its whole size afterwards.
            if let Some(gap) = reader.find_gap().filter(|_| !self.has_paused_gap) {
                self.has_paused_gap = self.report_gap(gap, state).await.is_ok();
            }
            let _ = self.count(&mut *reader).await;
            reader.close().await;
        }
    }

    /// Subscribes to the queue. A rewind stays in the entity until the broker knows the position, so that a crash repeats it.
    async fn open(&self, state: &State) -> Result<Box<dyn QueueReader>, ReadingEnd> {
        let connector = &self.consume.connector.value;
        let rewind = find_rewind(state);
        let options = QueueOptions { rewind, ..build_options(&self.source.name, self.consume) };
        let reader = self.queues.connectors.subscribe(connector, &options).await?;
        if let Some(position) = rewind {
            tracing::info!(source = %self.source.name, ?position, "rewound");
            let data = Value::map([("rewinds", state.field("rewinds").cloned().unwrap_or_default())]);
            let (id, now) = (format!("rewound:{}", state.seq), self.queues.clock.now());
            let sent = send(&self.queues.host, &self.entity, id, event("poll.rewound", data), now).await;
            sent.map_err(|error| ReadingEnd::Failed(error.to_string()))?;
        }
        Ok(reader)
    }

    async fn read(&mut self, state: &State) -> Result<(), ReadingEnd> {
        let mut reader = self.open(state).await?;
        if let Some(gap) = reader.find_gap() {
            self.report_gap(gap, state).await.map_err(ReadingEnd::Failed)?;
            self.forget_count().await;
            call_broker(reader.skip_gap()).await?;
        }
        let (connector, queue) = (&self.consume.connector.value, &self.consume.queue);
        tracing::info!(source = %self.source.name, connector, queue, "reading the queue");
        (self.visited, self.has_paused_gap) = (None, false);
        let ended = self.read_messages(&mut *reader).await;
        reader.close().await;
        ended
    }

    async fn read_messages(&mut self, reader: &mut dyn QueueReader) -> Result<(), ReadingEnd> {
        let queue = &self.consume.queue;
        let together = usize::from(self.consume.prefetch.min(TOGETHER_MAX));
        let (mut looked_at, mut counted_at) = (None::<Instant>, None::<Instant>);
        loop {
            if looked_at.is_none_or(|at| at.elapsed() >= LOOK) {
                let state = self.find_state().await.ok_or(ReadingEnd::NotOurs)?;
                if find_rewind(&state).is_some() {
                    return Err(ReadingEnd::Rewind);
                }
                // A subscription that fails at its first messages does not work.
                if looked_at.is_some() {
                    self.report_success(&state).await;
                }
                looked_at = Some(Instant::now());
            }
            if counted_at.is_none_or(|at| at.elapsed() >= COUNT) {
                self.count(reader).await?;
                counted_at = Some(Instant::now());
            }
            let Ok(messages) = timeout(LOOK, reader.next(together)).await else { continue };
            let messages = messages?;
            let is_kept = self.store(&messages).await?;
            let refused = is_kept.iter().filter(|is_kept| !**is_kept).count();
            if refused > 0 {
                tracing::warn!(source = %self.source.name, queue, refused, "messages refused: see the quarantine, or the broker's dead-letter queue");
            }
            call_broker(reader.settle(&is_kept)).await?;
        }
    }

    /// Stores messages, retrying for as long as the store is unavailable. Meanwhile the broker sends no more than fit into memory.
    async fn store(&mut self, messages: &[QueuedMessage]) -> Result<Vec<bool>, ReadingEnd> {
        let (ingress, name) = (self.queues.ingress.clone(), self.source.name.clone());
        loop {
            let taken =
                messages.iter().map(|message| (message.headers.clone(), message.body.clone())).collect();
            let stored = tokio::select! {
                stored = ingress.store_queued(&name, taken) => stored,
                () = self.wait_until_not_ours() => return Err(ReadingEnd::NotOurs),
            };
            match stored {
                Ok(is_kept) => return Ok(is_kept),
                Err(why) => self.report_failure(&why).await,
            }
            // Some failures come at once, e.g. that of a file on a full disk.
            sleep(PAUSE).await;
        }
    }

    async fn wait_until_not_ours(&mut self) {
        while self.find_state().await.is_some() {
            sleep(LOOK).await;
        }
        sleep(GRACE).await;
    }

    /// Counts the waiting messages, and records the count now and then.
    async fn count(&mut self, reader: &mut dyn QueueReader) -> Result<(), ReadingEnd> {
        if !reader.can_count() {
            return Ok(());
        }
        let waiting = match call_broker(reader.count_waiting()).await {
            Err(error) if !reader.can_count() => {
                tracing::warn!(source = %self.source.name, %error, "the queue is read, but its lag is unknown");
                self.forget_count().await;
                return Ok(());
            }
            counted => counted?,
        };
        let now = self.queues.clock.now();
        let is_news = self.counted.is_none_or(|(before, at)| {
            before != waiting && (before == 0 || waiting == 0 || now.since(at) >= RECORD)
        });
        if is_news {
            let data = Value::map([("waiting", Value::Int(i64::try_from(waiting).unwrap_or(i64::MAX)))]);
            self.notify(format!("counted:{}", now.0), "poll.counted", data).await;
            self.counted = Some((waiting, now));
        }
        Ok(())
    }

    /// Removes the recorded count, which nothing keeps up to date any more.
    async fn forget_count(&mut self) {
        self.counted = None;
        if let Some(state) = self.find_state().await.filter(|state| count_waiting(state).is_some()) {
            let data = Value::map([("waiting", Value::Null)]);
            self.notify(format!("uncounted:{}", state.seq), "poll.counted", data).await;
        }
    }

    /// Opens an exception for lost messages. It is a note in quarantine, so it stays open when the queue is read again.
    async fn report_gap(&self, gap: QueueGap, state: &State) -> Result<(), String> {
        // A count shows that the queue was read. It is removed after the report, so each loss is reported once.
        let id = match (gap.needs_earlier_read, count_waiting(state)) {
            (false, _) => format!("gap:{}", gap.id),
            (true, Some(_)) => format!("gap:{}:{}", gap.id, state.seq),
            (true, None) => return Ok(()),
        };
        let note = QuarantinedMessage {
            source: self.source.name.clone(),
            message_id: id.into(),
            class: "undeliverable",
            reason: gap.reason.into(),
            owner: self.source.owner.team.clone(),
            kind: "".into(),
            region: None,
            subject: "".into(),
            meant_for: "".into(),
            drift: Value::Null,
            headers: Value::map::<&str>([]),
            content: Value::Null,
            evidence: None,
            correlation_id: "".into(),
            traceparent: None,
            at: self.queues.clock.now(),
            remember_ms: None,
        };
        let unrecorded = |error: &dyn fmt::Display| format!("lost messages cannot be reported: {error}");
        let envelope = note.into_envelope().map_err(|error| unrecorded(&error))?;
        self.queues
            .host
            .deliver(envelope, Priority::INSIDE)
            .await
            .map(drop)
            .map_err(|error| unrecorded(&error))
    }

    /// Records why the queue is not read, and tells the owner of the source if that lasts longer than its class tolerates.
    async fn report_failure(&mut self, why: &str) {
        let now = self.queues.clock.now();
        let queue = &self.consume.queue;
        if self.failing_since.is_none() {
            tracing::warn!(source = %self.source.name, queue, "the queue cannot be read; trying again: {why}");
        }
        let since = *self.failing_since.get_or_insert(now);
        // Somebody may have closed the exception, although the problem persists.
        let Some(state) = self.find_state().await.filter(|state| &*state.status == "idle") else { return };
        let data = Value::map([("trouble", Value::from(why))]);
        if now.since(since) > self.source.class.tolerance() {
            self.notify(format!("stuck:{}", state.seq), "poll.stuck", data).await;
        } else if state.version >= LOG_VERSION && !has_trouble(&state) {
            self.notify(format!("tried:{}", state.seq), "poll.tried", data).await;
        }
    }

    async fn report_success(&mut self, state: &State) {
        self.failing_since = None;
        if &*state.status == "stuck" {
            self.notify(format!("works:{}", state.seq), "poll.works", Value::map::<&str>([])).await;
        } else if has_trouble(state) {
            let data = Value::map([("trouble", Value::from(""))]);
            self.notify(format!("tried:{}", state.seq), "poll.tried", data).await;
        }
    }

    async fn notify(&self, id: String, name: &str, data: Value) {
        let sent =
            send(&self.queues.host, &self.entity, id, event(name, data), self.queues.clock.now()).await;
        if let Err(error) = sent {
            tracing::debug!(entity = %self.entity, %error, "not recorded; trying again");
        }
    }
}

/// Waits for a call to the broker, at most for [`CALL_TIMEOUT`]. A call that never ends would stop the source unnoticed.
async fn call_broker<T>(call: impl Future<Output = Result<T, WireError>>) -> Result<T, WireError> {
    timeout(CALL_TIMEOUT, call).await.unwrap_or_else(|_elapsed| Err(WireError::Lost("timed out".to_owned())))
}

/// Returns true if the source of `state` is neither paused nor retired.
fn is_readable(state: &State) -> bool {
    matches!(&*state.status, "idle" | "stuck")
}

/// Returns the position that somebody has asked to go back to.
fn find_rewind(state: &State) -> Option<QueuePosition> {
    let position = state.field("position")?;
    let read = |name: &str| position.get(name)?.as_int();
    if let Some(at_ms) = read("at_ms") {
        return Some(QueuePosition::Time(Timestamp(at_ms)));
    }
    let partition = read("partition").map(u16::try_from).transpose().ok()?;
    Some(QueuePosition::Offset { partition, offset: u64::try_from(read("offset")?).ok()? })
}

fn build_options(source: &str, consume: &ConsumeRule) -> QueueOptions {
    QueueOptions {
        name: consume.queue.clone(),
        prefetch: consume.prefetch,
        is_exclusive: consume.is_exclusive,
        group: consume.resolve_group(source),
        subject: consume.subject.clone(),
        publication: consume.publication.clone(),
        starts_at_end: consume.starts_at_end,
        rewind: None,
    }
}

/// Returns how many messages wait for the source of `state`, if it reads a queue.
pub fn count_waiting(state: &State) -> Option<u64> {
    u64::try_from(state.field("waiting")?.as_int()?).ok()
}
