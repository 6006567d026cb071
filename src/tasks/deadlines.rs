//! Keeps timers and the messages from the intake in the order of their times, so that a deadline is judged by a message's arrival.
//!
//! A timer waits while an earlier request for its process is in the intake ([`PatientTimers`]), and fires before a later one is applied
//! ([`BacklogDelivery`]). Nobody knows the entity of a raw request, so all timers of such a process wait, unless the store is
//! full and the intake has therefore surveyed its backlog.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use syncline_actors::envelope::Envelope;
use syncline_actors::id::EntityId;
use syncline_actors::outbox::TimerRow;
use syncline_actors::process::Catalog;
use syncline_actors::time::Timestamp;
use syncline_base::deliver::{Deliver, DeliverError, Priority, Reply};
use syncline_host::timer::build_firing;
use syncline_ingress::Ingress;
use syncline_journal::{Error, TimerStore};
use syncline_routing::Router;
use tokio::time::Instant;

/// The most timers that are read in search of those that need not wait, and the least time between two such searches.
const SEARCHED_MAX: usize = 16_384;
const SEARCH_EVERY: Duration = Duration::from_secs(1);

/// An entity is stuck once it has refused its messages for this long.
const STUCK_AFTER: Duration = Duration::from_mins(1);

/// Returns the processes of which some version has timers or milestones.
fn list_timed(catalog: &Catalog) -> BTreeSet<Arc<str>> {
    let timed = catalog.iter().filter(|process| {
        !process.milestones.is_empty() || process.states.values().any(|state| !state.timers.is_empty())
    });
    timed.map(|process| process.name.clone()).collect()
}

/// Returns true if no request of a backlog arrived by `due`. Its first one arrived at `first`, but a request that has waited for its
/// entity lies behind later ones.
fn is_before_backlog(due: Timestamp, first: Timestamp) -> bool {
    first.since(due) > Ingress::QUEUED_WITHIN
}

/// The timers of a store, without those that a request in the intake may still clear.
#[derive(Debug)]
pub struct PatientTimers {
    store: Arc<dyn TimerStore>,
    ingress: Arc<Ingress>,
    /// The sources of webhooks, by the process to which they send.
    senders: BTreeMap<String, BTreeSet<Arc<str>>>,
    searched_at: Mutex<Option<Instant>>,
}

impl PatientTimers {
    pub fn new(store: Arc<dyn TimerStore>, ingress: Arc<Ingress>) -> Self {
        let mut senders = BTreeMap::<_, BTreeSet<_>>::new();
        for source in ingress.sources().filter(|source| ingress.has_intake(&source.name)) {
            for send in source.messages.values().flat_map(|rule| &rule.send) {
                senders.entry(send.process.value.clone()).or_default().insert(source.name.clone());
            }
        }
        Self { store, ingress, senders, searched_at: Mutex::default() }
    }
}

#[syncline_macros::async_impl]
impl TimerStore for PatientTimers {
    async fn due_timers(&self, now: Timestamp, limit: usize) -> Result<Vec<TimerRow>, Error> {
        let mut due = self.store.due_timers(now, limit).await?;
        if !due.iter().any(|row| self.senders.contains_key(row.entity.kind())) {
            return Ok(due);
        }
        let backlogs = self.ingress.load_backlogs().await.map_err(|error| Error::Unavailable(error.0))?;
        let may_fire = |row: &TimerRow| {
            self.senders.get(row.entity.kind()).into_iter().flatten().all(|source| {
                let oldest = backlogs.get(&**source).and_then(|backlog| backlog.oldest);
                oldest.is_none_or(|oldest| is_before_backlog(row.due, oldest))
                    || self.ingress.is_backlog_for_others(source, &row.entity, row.due)
            })
        };
        let may_search = self.searched_at.lock().is_none_or(|at| at.elapsed() >= SEARCH_EVERY);
        if may_search && due.len() == limit && !due.iter().all(may_fire) {
            due = self.store.due_timers(now, SEARCHED_MAX).await?;
            *self.searched_at.lock() = Some(Instant::now());
        }
        due.retain(may_fire);
        due.truncate(limit);
        Ok(due)
    }

    async fn next_timer(&self, now: Timestamp) -> Result<Option<Timestamp>, Error> {
        self.store.next_timer(now).await
    }
}

/// Delivers the messages that have waited in the intake.
#[derive(Debug)]
pub struct BacklogDelivery {
    router: Router,
    timed: BTreeSet<Arc<str>>,
    refusals: Mutex<EntityRefusals>,
}

impl BacklogDelivery {
    pub fn new(router: Router) -> Self {
        Self { timed: list_timed(router.host().catalog()), router, refusals: Mutex::default() }
    }

    /// Fires the timers of an entity that were due before `arrival`, each at its own time, and those that they set.
    async fn fire_timers(&self, entity: &EntityId, arrival: Timestamp) -> Result<(), DeliverError> {
        let mut fired = BTreeSet::new();
        while let Some(state) = self.router.state(entity).await? {
            let waiting = state.timers.into_iter().map(|(name, (token, due))| (due, name, token));
            let Some((due, name, token)) = waiting
                .filter(|timer| timer.0 < arrival && !fired.contains(&(timer.0, timer.1.clone())))
                .min()
            else {
                break;
            };
            fired.insert((due, name.clone()));
            let row =
                TimerRow { entity: entity.clone(), name, due, token, correlation_id: state.correlation_id };
            self.router.deliver(build_firing(&row, due.max(state.since)), Priority::INSIDE).await?;
        }
        Ok(())
    }
}

#[syncline_macros::async_impl]
impl Deliver for BacklogDelivery {
    /// Gives up on a message whose entity is stuck, because the message that would free the entity may be behind it.
    async fn deliver(&self, message: Envelope, priority: Priority) -> Result<Reply, DeliverError> {
        let entity = message.subject.clone();
        if self.timed.contains(entity.kind()) {
            Box::pin(self.fire_timers(&entity, message.at)).await?;
        }
        let delivered = self.router.deliver(message, priority).await;
        match &delivered {
            Ok(reply) if !reply.duplicate => self.refusals.lock().note_progress(&entity),
            Err(error)
                if error.affects_one_entity()
                    && self.refusals.lock().note_refusal(&entity, Instant::now()) =>
            {
                // An archive that hangs fills the mailbox too. Such an entity is not stuck, and its state cannot be read.
                Box::pin(self.router.state(&entity)).await?;
                let why = format!(
                    "{entity} has too many messages that wait for their turn; let it go on, then retry this one"
                );
                return Err(DeliverError::Unstorable(why));
            }
            _ => {}
        }
        delivered
    }
}

/// The first and the last refusal of each entity that takes no message.
#[derive(Debug, Default)]
struct EntityRefusals(BTreeMap<EntityId, (Instant, Instant)>);

impl EntityRefusals {
    /// Notes a refusal. Returns true if the entity is stuck.
    fn note_refusal(&mut self, entity: &EntityId, now: Instant) -> bool {
        self.0.retain(|_, (_, last)| now - *last < STUCK_AFTER);
        let (first, last) = self.0.entry(entity.clone()).or_insert((now, now));
        *last = now;
        now - *first >= STUCK_AFTER
    }

    /// Notes that an entity has taken a message. One that is stuck may take some types and still refuse others.
    fn note_progress(&mut self, entity: &EntityId) {
        if self.0.get(entity).is_some_and(|(first, last)| *last - *first < STUCK_AFTER) {
            self.0.remove(entity);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_timer_waits_for_a_request_that_was_queued_three_seconds_after_its_arrival() {
        let may_fire = |first| is_before_backlog(Timestamp(10_000), Timestamp(first));
        assert_eq!([0, 10_000, 13_250, 15_001].map(may_fire), [false, false, false, true]);
    }

    #[test]
    fn an_entity_is_stuck_after_a_minute_without_progress_and_until_its_refusals_end() {
        let (mut refusals, entity, start) =
            (EntityRefusals::default(), EntityId::new("order", "1").unwrap(), Instant::now());
        for (seconds, stuck) in [
            ([0, 30, 59], [false; 3]),
            ([61, 100, 121], [false, false, true]),
            ([122, 190, 191], [true, false, false]),
        ] {
            assert_eq!(
                seconds.map(|second| refusals.note_refusal(&entity, start + Duration::from_secs(second))),
                stuck
            );
            refusals.note_progress(&entity);
        }
    }
}
