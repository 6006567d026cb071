//! One exception for a system that takes no calls, in place of one for each record and poll that waits for it.
//!
//! A system is *stalled* while its breaker is open, or while its quota lets calls wait for more than a minute. The exception opens once a
//! call has waited for longer than the connector tolerates, or a deadline has passed over it. It closes when the calls have caught up.
//!
//! A system that refuses our key is stalled too, but its exception opens at once: waiting will not help.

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
use syncline_api::KeyRefusalInfo;
use syncline_base::clock::SharedClock;
use syncline_base::deliver::{Deliver, DeliverError, Priority, Reply};
use syncline_host::Host;
use syncline_journal::SharedJournal;
use syncline_outbox::{BreakerState, ConnectorStatus, Dispatcher, KeyState};
use syncline_routing::Router;

use crate::overrides::OverrideStore;
use crate::system_notes::RefusalNote;
use crate::upkeep::{list_heads, list_open, report};

/// Time between two looks at the connectors.
const EVERY: Duration = Duration::from_secs(2);

/// Number of looks between two searches for the exceptions of other nodes and of earlier starts.
const SEARCH_EVERY: u64 = 30;

/// A shorter pause is a system's ordinary rate limit.
const PAUSE_MIN: Duration = Duration::from_mins(1);

/// Maximum number of calls of one lane that are read for the exception's counts.
const COUNTED_MAX: usize = 5_000;

/// Time after which a node confirms that its key is still refused.
const CONFIRM_EVERY: Duration = Duration::from_secs(30);

/// The beginning of the exceptions' keys. The connector follows, and the minute or `key:` and a count, so that nodes which notice at once
/// open the same one.
const PREFIX: &str = "system:";

/// The systems that are stalled or catching up, by their connectors.
#[derive(Debug, Default)]
pub struct StalledSystems(Mutex<BTreeMap<Arc<str>, SystemStall>>);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct SystemStall {
    /// The last time at which it took no calls.
    seen_at: Timestamp,
    /// True if a deadline has passed over it.
    is_urgent: bool,
    is_reported: bool,
    /// True if its exception is about the key.
    is_about_key: bool,
}

/// The reason why a system takes no calls.
#[derive(Debug, Clone, PartialEq, Eq)]
enum StallCause {
    Key(KeyRefusalInfo),
    /// The words that follow the system's name.
    Other(String),
}

/// The findings of one look at a system.
#[derive(Debug, Default)]
struct StallFacts {
    cause: Option<StallCause>,
    known: Option<SystemStall>,
    /// If a search has found its exception, whether no call waits on any node.
    found_open: Option<bool>,
    /// The time for which the first of its calls on this node has waited.
    waited: Option<Duration>,
    tolerance: Duration,
}

/// The action that follows from a look.
#[derive(Debug, PartialEq, Eq)]
enum StallStep {
    /// Open its exception, and remember it.
    Open(SystemStall),
    Remember(SystemStall),
    /// Close its exception, and forget it.
    Close,
    Forget,
}

fn decide_step(facts: &StallFacts, now: Timestamp) -> StallStep {
    let unknown = SystemStall { seen_at: now, is_urgent: false, is_reported: false, is_about_key: false };
    let stall = facts.known.unwrap_or(unknown);
    let has_late = facts.waited.is_some_and(|waited| waited > facts.tolerance);
    let seen = SystemStall { seen_at: now, ..stall };
    match &facts.cause {
        Some(StallCause::Key(_)) if stall.is_about_key => StallStep::Remember(seen),
        Some(StallCause::Key(_)) => {
            StallStep::Open(SystemStall { is_reported: true, is_about_key: true, ..seen })
        }
        // A breaker stays open until a call tries it.
        Some(StallCause::Other(_)) if facts.waited.is_some() && !stall.is_about_key => {
            if !stall.is_reported && (stall.is_urgent || has_late) {
                StallStep::Open(SystemStall { is_reported: true, ..seen })
            } else {
                StallStep::Remember(seen)
            }
        }
        _ if (stall.is_reported || facts.found_open.is_some())
            && has_late
            && now.since(stall.seen_at) <= facts.tolerance =>
        {
            StallStep::Remember(SystemStall { is_reported: true, is_about_key: false, ..stall })
        }
        // The exception of another node, or of an earlier start, may be about calls that this node does not have.
        _ if stall.is_reported || facts.found_open.is_some_and(|is_idle| is_idle || has_late) => {
            StallStep::Close
        }
        _ => StallStep::Forget,
    }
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
    pub overrides: Arc<OverrideStore>,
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
        for round in 0..=u64::MAX {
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
            self.share_key_state(&status.name, now).await?;
            let facts = self.read_facts(&status, &open, now).await?;
            let step = decide_step(&facts, now);
            match (&step, &facts.cause) {
                (StallStep::Open(_), Some(cause)) => self.open(&status, cause, now).await?,
                (StallStep::Close, _) => {
                    self.close(self.list_exceptions(&format!("{}:", status.name)).await?, now).await?;
                }
                _ => {}
            }
            let mut stalls = self.stalls.0.lock();
            if let StallStep::Open(stall) | StallStep::Remember(stall) = step {
                let kept = stalls.entry(status.name).or_insert(stall);
                *kept = SystemStall { is_urgent: kept.is_urgent, ..stall };
            } else {
                stalls.remove(&status.name);
            }
        }
        Ok(())
    }

    /// Reads the facts about a system. For one that works, that needs no store.
    async fn read_facts(
        &self,
        status: &ConnectorStatus,
        open: &[EntityId],
        now: Timestamp,
    ) -> Result<StallFacts, String> {
        let refusal = self.overrides.current().systems.find_key_refusal(&status.name, now);
        let cause =
            refusal.map(StallCause::Key).or_else(|| describe_stall(status, now).map(StallCause::Other));
        let prefix = format!("{PREFIX}{}:", status.name);
        let is_open = open.iter().any(|id| id.key().starts_with(&prefix));
        let known = self.stalls.0.lock().get(&status.name).copied();
        if cause.is_none() && known.is_none() && !is_open {
            return Ok(StallFacts::default());
        }
        let rows = self.list_calls(&status.name, 1).await?;
        Ok(StallFacts {
            cause,
            known,
            found_open: if is_open { Some(self.count_waiting(&status.name).await == Some(0)) } else { None },
            waited: rows.iter().map(|row| now.since(row.since.max(row.effect.due))).max(),
            tolerance: status.class.tolerance(),
        })
    }

    /// Tells all nodes whether a system refuses this node's key, and removes the notes of nodes that no longer confirm theirs.
    async fn share_key_state(&self, connector: &str, now: Timestamp) -> Result<(), String> {
        let (overrides, node) = (self.overrides.current(), self.router.host().node().to_string());
        let notes = overrides.systems.refusals.get(connector);
        let own = notes.and_then(|notes| notes.get(&node));
        let (node, note) = match self.dispatcher.read_key_state(connector) {
            (KeyState::Refused { since, answer }, references) => {
                if own.is_some_and(|own| now.since(own.seen_at) < CONFIRM_EVERY) {
                    return Ok(());
                }
                if own.is_none() {
                    tracing::error!(connector, answer, "system refuses our key; its calls wait");
                }
                let since = own.map_or(since, |own| own.since);
                (&node, Some(RefusalNote { since, seen_at: now, answer, references }))
            }
            (KeyState::Accepted, _) if own.is_some() => {
                tracing::info!(connector, "system accepts our key again");
                (&node, None)
            }
            _ => match notes.into_iter().flatten().find(|(_, note)| note.is_outdated(now)) {
                Some((node, _)) => (node, None),
                None => return Ok(()),
            },
        };
        let stored =
            self.overrides.set_system_note(&RefusalNote::to_key(connector, node), note.as_ref()).await;
        stored.map_err(|error| error.to_string())
    }

    async fn close(&self, exceptions: Vec<EntityId>, now: Timestamp) -> Result<(), String> {
        for id in exceptions {
            report(&self.router, id.key(), None, now).await.map_err(|error| error.to_string())?;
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

    /// Returns the key of a system's new exception; `None` if it has one. One about the key replaces any other.
    async fn choose_key(
        &self,
        connector: &str,
        cause: &StallCause,
        now: Timestamp,
    ) -> Result<Option<String>, String> {
        let (prefix, of_key) = (format!("{PREFIX}{connector}:"), format!("{PREFIX}{connector}:key:"));
        let heads = list_heads(&self.journal, syncline_host::UPKEEP, &prefix)
            .await
            .map_err(|error| error.to_string())?;
        let open: Vec<_> = heads.iter().filter(|head| !head.ended).map(|head| head.entity.clone()).collect();
        if matches!(cause, StallCause::Other(_)) {
            return Ok(open.is_empty().then(|| format!("{prefix}{}", now.0 / 60_000)));
        }
        if open.iter().any(|id| id.key().starts_with(&of_key)) {
            return Ok(None);
        }
        self.close(open, now).await?;
        let numbers =
            heads.iter().filter_map(|head| head.entity.key().strip_prefix(&of_key)?.parse::<u64>().ok());
        Ok(Some(format!("{of_key}{}", numbers.max().unwrap_or_default() + 1)))
    }

    async fn open(&self, status: &ConnectorStatus, cause: &StallCause, now: Timestamp) -> Result<(), String> {
        let Some(key) = self.choose_key(&status.name, cause, now).await? else { return Ok(()) };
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
        let waiting = match (waiting.is_empty(), rows.is_empty()) {
            (true, true) => "nothing".to_owned(),
            (true, false) => "only its polls".to_owned(),
            (false, _) => waiting.join(", "),
        };
        let why = match cause {
            StallCause::Key(refusal) => {
                format!("refuses our key ({}). {}", refusal.answer, refusal.describe_fix())
            }
            StallCause::Other(why) => format!("{why}."),
        };
        let last = rows.iter().map(|row| &*row.progress.last).find(|last| !last.is_empty());
        let problem = format!(
            "{} {why} Waiting so far: {waiting}. Nothing is lost, and they go on by themselves.{}",
            status.title,
            last.map_or_default(|last| format!(" The last attempt: {last}"))
        );
        report(&self.router, &key, Some(&problem), now).await.map_err(|error| error.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Looks at a system that tolerates a minute, whose first call has waited for these seconds.
    fn look(
        known: &mut Option<SystemStall>,
        cause: Option<&StallCause>,
        waited: Option<u64>,
    ) -> &'static str {
        let (waited, tolerance) = (waited.map(Duration::from_secs), Duration::from_mins(1));
        let facts = StallFacts { cause: cause.cloned(), known: *known, found_open: None, waited, tolerance };
        let word;
        (word, *known) = match decide_step(&facts, Timestamp(0)) {
            StallStep::Open(stall) => ("open", Some(stall)),
            StallStep::Remember(stall) => ("remember", Some(stall)),
            StallStep::Close => ("close", None),
            StallStep::Forget => ("forget", None),
        };
        word
    }

    #[test]
    fn an_outage_is_reported_when_a_call_is_late_and_a_refused_key_at_once() {
        let refusal = KeyRefusalInfo {
            since: String::new(),
            answer: String::new(),
            secrets: Vec::new(),
            nodes: Vec::new(),
        };
        let (key, down) = (StallCause::Key(refusal), StallCause::Other(String::new()));
        let mut known = None;
        for (cause, waited, step) in [
            (Some(&down), Some(5), "remember"),
            (Some(&down), None, "forget"),
            (Some(&down), Some(61), "open"),
            (Some(&down), Some(62), "remember"),
            (Some(&key), Some(63), "open"),
            (Some(&key), Some(64), "remember"),
            (None, Some(65), "remember"),
            (None, Some(1), "close"),
            (Some(&key), None, "open"),
            (None, None, "close"),
        ] {
            assert_eq!(look(&mut known, cause, waited), step, "{cause:?} {waited:?}");
        }
    }
}
