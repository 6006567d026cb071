//! One exception for a system that takes no calls, in place of one for each record and poll that waits for it.
//!
//! A system is *stalled* while its breaker is open, or while its quota lets calls wait for more than a minute. The exception opens once a
//! call has waited for longer than the connector tolerates, or a deadline has passed over it. It closes when the calls have caught up.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use syncline_actors::class::Latency;
use syncline_actors::decide::{STALLED, is_milestone};
use syncline_actors::envelope::{Body, Envelope};
use syncline_actors::id::EntityId;
use syncline_actors::outbox::OutboxRow;
use syncline_actors::process::BUILTIN;
use syncline_actors::time::Timestamp;
use syncline_base::clock::SharedClock;
use syncline_base::deliver::{Deliver, DeliverError, Priority, Reply};
use syncline_host::Host;
use syncline_journal::SharedJournal;
use syncline_outbox::{BreakerState, ConnectorStatus, Dispatcher};
use syncline_routing::Router;

use crate::upkeep::{list_open, report};

/// Time between two looks at the connectors.
const EVERY: Duration = Duration::from_secs(2);

/// Number of looks between two searches for the exceptions of other nodes and of earlier starts.
const SEARCH_EVERY: u64 = 30;

/// A shorter pause is a system's ordinary rate limit.
const PAUSE_MIN: Duration = Duration::from_mins(1);

/// Maximum number of calls of one lane that are read for the exception's counts.
const COUNTED_MAX: usize = 5_000;

/// The beginning of the exceptions' keys. The connector and the minute follow, so that nodes which notice at once open the same one.
const PREFIX: &str = "system:";

/// The systems that are stalled or catching up, by their connectors.
#[derive(Debug, Default)]
pub struct StalledSystems(Mutex<BTreeMap<Arc<str>, SystemStall>>);

#[derive(Debug, Clone, Copy)]
struct SystemStall {
    /// The last time at which it took no calls.
    seen_at: Timestamp,
    /// True if a deadline has passed over it.
    is_urgent: bool,
    is_reported: bool,
}

impl StalledSystems {
    /// Returns true if this system's exception stands for that of a deadline. It then opens at once.
    pub(crate) fn covers(&self, connector: &str) -> bool {
        self.0.lock().get_mut(connector).map(|stall| stall.is_urgent = true).is_some()
    }
}

/// Delivers timers, and marks those of milestones whose instances wait for a stalled system.
#[derive(Debug)]
pub struct StallAwareTimers {
    pub host: Host,
    pub stalls: Arc<StalledSystems>,
    pub started_at: Timestamp,
}

impl StallAwareTimers {
    async fn is_excused(&self, timer: &Envelope) -> bool {
        // A node that has just started does not know yet which systems answer.
        let is_early = timer.time.is_some_and(|due| due < self.started_at)
            && timer.at.since(self.started_at) < PAUSE_MIN;
        if !is_early && self.stalls.0.lock().is_empty() {
            return false;
        }
        let Ok(Some(state)) = self.host.state(&timer.subject).await else { return false };
        let Some(process) = self.host.catalog().find_governing(timer.subject.kind(), state.version) else {
            return false;
        };
        // The state's calls count, since it may wait for another record that makes them.
        let calls = process.states.get(&state.status).into_iter().flat_map(|one| &one.call);
        let mut calls =
            calls.filter_map(|name| process.effects.get(name)).filter(|effect| effect.send.is_none());
        calls.any(|effect| is_early || self.stalls.covers(&effect.connector))
    }
}

#[syncline_macros::async_impl]
impl Deliver for StallAwareTimers {
    async fn deliver(&self, mut message: Envelope, priority: Priority) -> Result<Reply, DeliverError> {
        if matches!(&message.body, Body::Timer(timer) if is_milestone(&timer.name))
            && self.is_excused(&message).await
        {
            message.causation_id = Some(STALLED.into());
        }
        self.host.deliver(message, priority).await
    }
}

/// Opens and closes the exceptions about stalled systems.
#[derive(Debug)]
pub struct StallWatch {
    pub dispatcher: Arc<Dispatcher>,
    pub router: Router,
    pub journal: SharedJournal,
    pub clock: SharedClock,
    pub stalls: Arc<StalledSystems>,
}

/// Says why a system takes no calls, and until when; `None` if it does.
fn describe_stall(status: &ConnectorStatus, now: Timestamp) -> Option<String> {
    let quota = status.daily.and_then(|daily| daily.resumes_at);
    let write =
        |at: Timestamp| format!("{} UTC", at.to_string().get(..16).unwrap_or_default().replace('T', " "));
    match quota.max(status.throttled_until).filter(|until| until.since(now) > PAUSE_MIN) {
        _ if status.paused || status.is_watching => None,
        Some(until) if quota.is_some() => {
            Some(format!("has used up its calls of the day until {}", write(until)))
        }
        Some(until) => Some(format!("has asked us to wait until {}", write(until))),
        None => (status.breaker != BreakerState::Closed).then(|| "does not answer".to_owned()),
    }
}

impl StallWatch {
    pub async fn run(self) {
        for round in 0_u64.. {
            tokio::time::sleep(EVERY).await;
            if let Err(error) = Box::pin(self.look(round.is_multiple_of(SEARCH_EVERY))).await {
                tracing::debug!(error, "stalled systems not checked; trying again");
            }
        }
    }

    async fn look(&self, is_search: bool) -> Result<(), String> {
        let now = self.clock.now();
        let open = if is_search { self.list_exceptions("").await? } else { Vec::new() };
        for status in self.dispatcher.list_states().await {
            let (why, prefix) = (describe_stall(&status, now), format!("{PREFIX}{}:", status.name));
            let is_open = open.iter().any(|id| id.key().starts_with(&prefix));
            let known = self.stalls.0.lock().get(&status.name).copied();
            if why.is_none() && known.is_none() && !is_open {
                continue;
            }
            let mut stall =
                known.unwrap_or(SystemStall { seen_at: now, is_urgent: false, is_reported: false });
            let is_late =
                |row: &OutboxRow| now.since(row.since.max(row.effect.due)) > status.class.tolerance();
            let rows = self.list_calls(&status.name, 1).await?;
            let has_late = rows.iter().any(is_late);
            // A breaker stays open until a call tries it.
            if let Some(why) = why.filter(|_| !rows.is_empty()) {
                if !stall.is_reported && (stall.is_urgent || has_late) {
                    self.open(&status, &why, now).await?;
                    stall.is_reported = true;
                }
                stall.seen_at = now;
            } else if (stall.is_reported || is_open)
                && has_late
                && now.since(stall.seen_at) <= status.class.tolerance()
            {
                stall.is_reported = true;
            } else {
                // The exception of another node, or of an earlier start, may be about calls that this node does not have.
                if stall.is_reported
                    || (is_open && (has_late || self.count_waiting(&status.name).await == Some(0)))
                {
                    for id in self.list_exceptions(&format!("{}:", status.name)).await? {
                        report(&self.router, id.key(), None, now).await.map_err(|error| error.to_string())?;
                    }
                }
                self.stalls.0.lock().remove(&status.name);
                continue;
            }
            let mut stalls = self.stalls.0.lock();
            let kept = stalls.entry(status.name).or_insert(stall);
            *kept = SystemStall { is_urgent: kept.is_urgent, ..stall };
        }
        Ok(())
    }

    async fn list_exceptions(&self, start: &str) -> Result<Vec<EntityId>, String> {
        list_open(&self.journal, &format!("{PREFIX}{start}")).await.map_err(|error| error.to_string())
    }

    /// Returns the first calls of each of a connector's lanes on this node.
    async fn list_calls(&self, connector: &str, limit: usize) -> Result<Vec<OutboxRow>, String> {
        let mut rows = Vec::new();
        for latency in Latency::ALL {
            let some = self.journal.due_effects(&latency.lane(connector), Timestamp(i64::MAX), limit).await;
            rows.extend(some.map_err(|error| error.to_string())?);
        }
        Ok(rows)
    }

    /// Returns the number of a connector's calls that wait on all nodes.
    async fn count_waiting(&self, connector: &str) -> Option<u64> {
        self.dispatcher.read_cluster_status().await.into_iter().find(|one| *one.name == *connector)?.waiting
    }

    async fn open(&self, status: &ConnectorStatus, why: &str, now: Timestamp) -> Result<(), String> {
        if !self.list_exceptions(&format!("{}:", status.name)).await?.is_empty() {
            return Ok(());
        }
        let rows = self.list_calls(&status.name, COUNTED_MAX).await?;
        let entities: BTreeSet<&EntityId> = rows.iter().map(|row| &row.entity).collect();
        let mut counts = BTreeMap::<&str, usize>::new();
        for entity in entities.into_iter().filter(|entity| !BUILTIN.contains(&entity.kind())) {
            *counts.entry(entity.kind()).or_default() += 1;
        }
        let name = |(kind, count): (&str, usize)| {
            format!(
                "{count} {}{}",
                kind.replace('_', " "),
                if count == 1 || kind.ends_with('s') { "" } else { "s" }
            )
        };
        let mut waiting: Vec<String> = counts.into_iter().map(name).collect();
        let others =
            self.count_waiting(&status.name).await.unwrap_or_default().saturating_sub(rows.len() as u64);
        waiting.extend((others > 0).then(|| format!("{others} further calls")));
        let waiting = if waiting.is_empty() { "only its polls".to_owned() } else { waiting.join(", ") };
        let last = rows.iter().map(|row| &*row.progress.last).find(|last| !last.is_empty());
        let problem = format!(
            "{} {why}. Waiting so far: {waiting}. Nothing is lost, and they go on by themselves.{}",
            status.title,
            last.map(|last| format!(" The last attempt: {last}")).unwrap_or_default()
        );
        let key = format!("{PREFIX}{}:{}", status.name, now.0 / 60_000);
        report(&self.router, &key, Some(&problem), now).await.map_err(|error| error.to_string())
    }
}
