//! Triggers the polls of sources on schedule. The entity `poll/<source>` decides what a poll does. Only the node that holds its shard
//! triggers it, and each scheduled time has one message id whichever node sends it, so that it counts once.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use syncline_actors::class::ServiceClass;
use syncline_actors::decision::Verdict;
use syncline_actors::entity::State;
use syncline_actors::envelope::{Body, Command, Envelope, Event};
use syncline_actors::id::{EntityId, Epoch};
use syncline_actors::schedule::Schedule;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_base::clock::SharedClock;
use syncline_base::deliver::{DeliverError, Priority, Reply};
use syncline_host::Host;
use syncline_ingress::cursor;
use syncline_ingress::source::{SourceDef, WatchRule};
use syncline_integration::Integration;
use syncline_journal::SharedJournal;
use tokio::sync::watch;

use crate::stalls::StalledSystems;

/// The first version of the process `poll` that keeps the position of a rewind, and knows `poll.tried`.
pub(crate) const LOG_VERSION: u32 = 4;

/// The beginning of the keys of the store's notes on the `since` from which each source reads.
const SINCE_PREFIX: &str = "since/";

/// Time between two checks of the schedules.
const LOOK: Duration = Duration::from_millis(250);

/// Time between two checks for calls that take too long.
const CHECK: Duration = Duration::from_secs(5);

/// The retention time of a scheduled poll's message id; no poll is sent later than that.
const REMEMBER_MS: u64 = 7 * 24 * 60 * 60 * 1000;

/// Maximum number of parts of files that one poll of a folder reads; the next one continues.
const PARTS_MAX: u32 = 100_000;

/// A source that is polled.
#[derive(Debug)]
pub struct PollSource {
    entity: EntityId,
    schedule: Schedule,
    class: ServiceClass,
    settings: Value,
    /// The time from which `company.yaml` has it read, until the store has noted that time.
    since: Option<String>,
    /// The epoch under which the entity was configured, and the last scheduled time that was sent.
    sent: Option<(Epoch, Timestamp)>,
    check_at: Timestamp,
}

/// Runs the schedules of polled sources.
#[derive(Debug)]
pub struct PollScheduler {
    host: Host,
    journal: SharedJournal,
    clock: SharedClock,
    polled: Vec<PollSource>,
    pub stalls: Arc<StalledSystems>,
}

impl PollScheduler {
    /// Lists the polled sources.
    pub fn list(integration: &Integration) -> Vec<PollSource> {
        let to_polled = |source: &SourceDef| {
            Some(PollSource {
                since: integration.starts.get(&*source.name).cloned(),
                ..to_poll_source(source)?
            })
        };
        integration.sources.values().filter_map(to_polled).collect()
    }

    pub fn new(host: &Host, journal: &SharedJournal, clock: &SharedClock, polled: Vec<PollSource>) -> Self {
        Self {
            host: host.clone(),
            journal: journal.clone(),
            clock: clock.clone(),
            polled,
            stalls: Arc::default(),
        }
    }

    /// Triggers polls until `stopping`.
    pub async fn run(mut self, mut stopping: watch::Receiver<bool>) {
        if self.polled.is_empty() {
            return;
        }
        loop {
            self.send_all_due().await;
            tokio::select! {
                _ = stopping.wait_for(|stop| *stop) => return,
                () = tokio::time::sleep(LOOK) => {}
            }
        }
    }

    async fn send_all_due(&mut self) {
        let now = self.clock.now();
        let Self { host, journal, polled, stalls, .. } = self;
        for polled in polled {
            let Some(epoch) = host.epoch(polled.entity.shard()) else {
                polled.sent = None;
                continue;
            };
            if let Err(error) = polled.send_due(host, journal, stalls, epoch, now).await {
                tracing::debug!(entity = %polled.entity, %error, "poll not triggered; trying again");
            }
        }
    }
}

fn to_poll_source(source: &SourceDef) -> Option<PollSource> {
    let (target, schedule, pages, start) = match (&source.poll, &source.watch) {
        (Some(poll), _) => {
            let (connector, operation) = poll.target();
            let target = (connector, operation.to_owned());
            (target, &poll.schedule, poll.pages, poll.start.clone())
        }
        (None, Some(watch)) => {
            let target = (&*watch.connector.value, WatchRule::operation(&source.name));
            (target, &watch.schedule, PARTS_MAX, Value::Null)
        }
        (None, None) => return None,
    };
    let settings = Value::map([
        ("connector", Value::from(target.0)),
        ("operation", Value::from(target.1)),
        ("owner", Value::from(&*source.owner.team)),
        ("pages_max", Value::Int(i64::from(pages))),
        ("start", start),
    ]);
    Some(PollSource {
        entity: source.locate_poll()?,
        schedule: schedule.clone(),
        class: source.class,
        settings,
        since: None,
        sent: None,
        check_at: Timestamp(0),
    })
}

impl PollSource {
    async fn send_due(
        &mut self,
        host: &Host,
        journal: &SharedJournal,
        stalls: &StalledSystems,
        epoch: Epoch,
        now: Timestamp,
    ) -> Result<(), DeliverError> {
        let turn = self.schedule.last(now);
        let before = match self.sent {
            Some((known, before)) if known == epoch => before,
            _ => {
                configure(host, &self.entity, &self.settings, now).await?;
                Timestamp(i64::MIN)
            }
        };
        if turn > before || now >= self.check_at {
            self.follow_since(host, journal, now).await?;
        }
        if turn > before {
            self.convert_cursor(host, now).await?;
            let data = Value::map([("at", Value::from(turn.to_string()))]);
            self.send(host, format!("due:{}", turn.0), event("poll.due", data), now).await?;
            self.sent = Some((epoch, turn));
        }
        if now >= self.check_at {
            self.check_at = now.plus(CHECK);
            self.report_late_call(host, journal, stalls, now).await?;
        }
        Ok(())
    }

    /// Rewinds to the start if `since` has changed, because a cursor would go on from the old one. A run under way ends first.
    async fn follow_since(
        &mut self,
        host: &Host,
        journal: &SharedJournal,
        now: Timestamp,
    ) -> Result<(), DeliverError> {
        let Some(since) = &self.since else { return Ok(()) };
        let key = format!("{SINCE_PREFIX}{}", self.entity.key());
        let Ok(mut notes) = journal.notes().await else { return Ok(()) };
        let noted = notes.remove(&key);
        if noted.as_ref().is_some_and(|noted| noted != since) {
            let Some(state) = host.state(&self.entity).await? else { return Ok(()) };
            if !is_at_rest(&state) || !self.rewind(host, &state, self.get_start(), now).await? {
                return Ok(());
            }
            tracing::info!(
                source = self.entity.key(),
                since,
                "`since` has changed; reading again from there"
            );
        }
        if noted.as_ref() == Some(since) || journal.set_note(&key, Some(since)).await.is_ok() {
            self.since = None;
        }
        Ok(())
    }

    fn get_start(&self) -> Value {
        self.settings.get("start").cloned().unwrap_or_default()
    }

    /// Returns true if the entity has taken the cursor.
    async fn rewind(
        &self,
        host: &Host,
        state: &State,
        cursor: Value,
        now: Timestamp,
    ) -> Result<bool, DeliverError> {
        let rewind =
            Body::Command(Command { name: "poll.rewind".into(), data: Value::map([("cursor", cursor)]) });
        let reply = deliver(host, &self.entity, format!("refit:{}", state.seq), rewind, now).await?;
        Ok(reply.answer.verdict == Verdict::Applied)
    }

    /// Converts a stored cursor to the current format of `start` in the source's file.
    async fn convert_cursor(&self, host: &Host, now: Timestamp) -> Result<(), DeliverError> {
        let Some(state) = host.state(&self.entity).await? else { return Ok(()) };
        let kept = state.field("cursor").cloned().unwrap_or_default();
        let cursor = cursor::fit(&self.get_start(), &kept);
        // A call under way uses the old cursor; the next scheduled time converts it then.
        if cursor == kept || !is_at_rest(&state) {
            return Ok(());
        }
        self.rewind(host, &state, cursor, now).await.map(drop)
    }

    /// Reports a call that takes longer than the source's class tolerates, unless its whole system is stalled or has changed.
    async fn report_late_call(
        &self,
        host: &Host,
        journal: &SharedJournal,
        stalls: &StalledSystems,
        now: Timestamp,
    ) -> Result<(), DeliverError> {
        let Some(state) = host.state(&self.entity).await? else { return Ok(()) };
        if &*state.status != "asking" || now.since(state.since) <= self.class.tolerance() {
            return Ok(());
        }
        let waiting = journal.outbox_of(&self.entity).await.unwrap_or_default();
        if waiting
            .iter()
            .any(|row| syncline_outbox::is_held_for_change(row) || stalls.covers(&row.effect.connector))
        {
            return Ok(());
        }
        let last = waiting.first().map_or_else(String::new, |row| row.progress.last.to_string());
        let last = if last.is_empty() { "it waits for its turn".to_owned() } else { last };
        let data = Value::map([("trouble", Value::from(last))]);
        self.send(host, format!("late:{}", state.since.0), event("poll.late", data), now).await
    }

    async fn send(&self, host: &Host, id: String, body: Body, now: Timestamp) -> Result<(), DeliverError> {
        send(host, &self.entity, id, body, now).await
    }
}

/// Sends an entity its settings, unless it has them.
pub(crate) async fn configure(
    host: &Host,
    entity: &EntityId,
    settings: &Value,
    now: Timestamp,
) -> Result<(), DeliverError> {
    let state = host.state(entity).await?;
    let known = |field: &str| {
        let (own, kept) = (settings.get(field), state.as_ref().and_then(|state| state.field(field)));
        own == kept || field == "start"
    };
    let fields: Vec<&str> = settings.as_map().into_iter().flatten().map(|(name, _)| name.as_str()).collect();
    if state.is_some() && fields.iter().all(|field| known(field)) {
        return Ok(());
    }
    let seq = state.map_or(0, |state| state.seq);
    let configured = event("poll.configured", settings.clone());
    send(host, entity, format!("configured:{seq}"), configured, now).await
}

/// Sends a message to the entity of a source.
pub(crate) async fn send(
    host: &Host,
    entity: &EntityId,
    id: String,
    body: Body,
    now: Timestamp,
) -> Result<(), DeliverError> {
    deliver(host, entity, id, body, now).await.map(drop)
}

async fn deliver(
    host: &Host,
    entity: &EntityId,
    id: String,
    body: Body,
    now: Timestamp,
) -> Result<Reply, DeliverError> {
    let envelope = Envelope::from_schedule(entity.clone(), id, body, now);
    let envelope = Envelope { remember_ms: Some(REMEMBER_MS), ..envelope };
    host.deliver(envelope, Priority::INSIDE).await
}

/// Returns true if no call of a polled source is under way.
fn is_at_rest(state: &State) -> bool {
    matches!(&*state.status, "idle" | "paused")
        || (&*state.status == "failed" && state.field("trying") != Some(&Value::Bool(true)))
}

pub(crate) fn event(name: &str, data: Value) -> Body {
    Body::Event(Event { name: name.into(), data })
}

/// Returns true if a polled source, or one that reads a queue, has been failing for longer than it may.
pub fn is_late(state: &State) -> bool {
    matches!(&*state.status, "late" | "failed" | "stuck")
}

/// Returns the state of a source that reads a queue, in words.
pub fn describe_reading(state: &State) -> &str {
    match &*state.status {
        "idle" if has_trouble(state) => "not read",
        "idle" => "reading",
        "stuck" => "not read",
        other => other,
    }
}

/// Returns true if the last attempt to read the queue of a source has failed. Older entities do not record that.
pub(crate) fn has_trouble(state: &State) -> bool {
    let trouble = state.field("trouble").and_then(Value::as_text);
    state.version >= LOG_VERSION && trouble.is_some_and(|trouble| !trouble.is_empty())
}

/// Returns the fields that are shown to people, as text.
pub fn summarize(state: &State) -> BTreeMap<String, String> {
    let shown = [
        "cursor",
        "run",
        "done_at",
        "page",
        "read",
        "accepted",
        "duplicate",
        "quarantined",
        "rejected",
        "trouble",
        "waiting",
    ];
    let value_of = |field: &str| state.field(field).filter(|value| !value.is_null());
    let text = |field: &str| Some((field.to_owned(), cursor::hide_notes(value_of(field)?).to_plain_text()));
    shown.into_iter().filter_map(text).collect()
}
