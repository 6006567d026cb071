//! The state of an entity, and how each recorded change modifies it (event sourcing).
//!
//! `decide` responds to a message, the host journals the decision, and [`apply`] folds its changes into the state.
//! `apply` cannot fail: whatever was journaled must apply.

pub mod amount;
pub mod search;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::decision::{Change, Effect, Ending, Exception};
use crate::envelope::{Body, OutcomeClass};
use crate::id::EffectId;
use crate::ownership::{Origins, Provenance, Revision, SubscriberSync, SyncStatus};
use crate::people::triage::Triage;
use crate::record::{Record, is_manual_action};
use crate::time::Timestamp;
use crate::value::Value;

/// The state of an entity after all records folded so far.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct State {
    /// Sequence number of the last record folded; 0 before the first.
    pub seq: u64,
    /// Version of the process that governs it; 0 before it has begun.
    pub version: u32,
    /// Its current state in the process; empty before it has begun.
    pub status: Arc<str>,
    /// Time at which it entered that state.
    pub since: Timestamp,
    /// Time at which it began.
    pub began_at: Timestamp,
    /// Its business data: a map of the process's fields.
    pub fields: Value,
    /// Effects that wait for their outcome, by id.
    pub pending: BTreeMap<EffectId, Effect>,
    /// Completed steps since the last commit, in the order of their success. A compensation undoes them.
    pub steps: Vec<Step>,
    /// Effects that ended without success and can be retried, by the number of the exception about them.
    pub parked: BTreeMap<u64, Effect>,
    /// The reason for the compensation; `None` unless one is in progress.
    pub compensating: Option<Arc<str>>,
    /// Timers that are set: name to (token, due time).
    pub timers: BTreeMap<Arc<str>, (u64, Timestamp)>,
    /// Milestones reached.
    pub reached: BTreeSet<Arc<str>>,
    /// Milestones missed.
    pub missed: BTreeSet<Arc<str>>,
    /// Messages that wait until a state accepts them, in the order of their arrival.
    pub deferred: Vec<DeferredMessage>,
    /// Open exceptions, by number.
    pub exceptions: BTreeMap<u64, Exception>,
    /// The way in which the instance ended, if it has.
    pub ending: Option<Ending>,
    /// Correlation id of the business transaction in which it began.
    pub correlation_id: Arc<str>,
    /// The origins of its data; present if its process has owned fields, revisions or subscribers.
    pub origins: Option<Box<Origins>>,
    /// Unresolved problems: those with an open exception, and those being retried.
    pub troubles: Vec<Incident>,
    /// The triage of problems, by their subject ([`Incident::about`]).
    pub triage: BTreeMap<Arc<str>, Triage>,
    /// True if a person has intervened, see [`is_manual_action`].
    pub is_touched: bool,
}

/// The problem behind an exception. It persists while exceptions about it are closed and reopened.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Incident {
    /// The subject of the problem, e.g. `effect create_invoice`.
    pub about: Arc<str>,
    /// The time at which the first exception about it was opened.
    pub first_at: Timestamp,
    /// The time at which the latest exception about it was opened.
    pub opened_at: Timestamp,
    /// The open exception; `None` during a retry.
    pub exception: Option<u64>,
}

/// A completed step: an effect that succeeded.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Step {
    /// The effect.
    pub effect: EffectId,
    /// Its name in the process.
    pub name: Arc<str>,
    /// The input that was sent.
    pub input: Value,
    /// The result that came back.
    pub result: Value,
    /// True if it has been undone.
    pub undone: bool,
}

/// A deferred message.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct DeferredMessage {
    /// Its id.
    pub id: Arc<str>,
    /// Sequence number of the record in which it was deferred.
    pub seq: u64,
    /// The message.
    pub body: Body,
}

impl State {
    /// Returns true if the entity exists, i.e. a message has started it.
    pub fn has_begun(&self) -> bool {
        self.version > 0
    }

    /// Returns the field at a dotted path; `None` if there is none.
    pub fn field(&self, path: &str) -> Option<&Value> {
        self.fields.path(path)
    }

    /// Applies all changes of a record.
    pub fn fold(&mut self, record: &Record) {
        assert_eq!(record.seq, self.seq + 1, "records are folded in order, without a gap");
        self.seq = record.seq;
        for change in &record.changes {
            apply(self, change, record.seq, record.envelope.at);
        }
        self.is_touched |= is_manual_action(record);
        if self.correlation_id.is_empty() {
            self.correlation_id = record.envelope.correlation_id.clone();
        }
    }

    /// Returns the newest step with this name that has not been undone.
    pub fn step(&self, name: &str) -> Option<&Step> {
        self.steps.iter().rev().find(|step| &*step.name == name && !step.undone)
    }

    /// Returns the triage of the problem behind an exception.
    pub fn triage_of(&self, exception: u64) -> Option<&Triage> {
        if self.triage.is_empty() {
            return None;
        }
        let trouble = self.troubles.iter().find(|trouble| trouble.exception == Some(exception))?;
        self.triage.get(&trouble.about)
    }

    /// Drops the triage of problems that are resolved.
    fn drop_triage(&mut self) {
        let Self { triage, troubles, .. } = self;
        triage.retain(|about, _| troubles.iter().any(|trouble| trouble.about == *about));
    }

    /// Returns its approximate size in memory, in bytes.
    pub fn weight(&self) -> usize {
        let effects: usize =
            self.pending.values().chain(self.parked.values()).map(|e| 128 + e.input.weight()).sum();
        let steps: usize = self.steps.iter().map(|s| 96 + s.input.weight() + s.result.weight()).sum();
        let waiting: usize = self.deferred.iter().map(|w| 96 + w.body.data().map_or(0, Value::weight)).sum();
        let origins = self.origins.as_ref().map_or(0, |origins| origins.weight());
        512 + self.fields.weight() + effects + steps + waiting + 320 * self.exceptions.len() + origins
    }

    /// Returns the subscriber that the effect with this id updates; `None` if the effect is not such an update.
    pub fn find_subscriber(&self, effect: EffectId) -> Option<&Arc<str>> {
        let systems = &self.origins.as_ref()?.systems;
        systems
            .iter()
            .find(|(_, synced)| synced.stand == SyncStatus::Pending { effect })
            .map(|(name, _)| name)
    }

    fn origins_mut(&mut self) -> &mut Origins {
        self.origins.get_or_insert_default()
    }
}

/// Applies one change. `seq` and `at` are those of its record.
pub fn apply(state: &mut State, change: &Change, seq: u64, at: Timestamp) {
    match change {
        Change::Began { version } => {
            state.version = *version;
            state.began_at = at;
            state.fields = Value::Map(Arc::default());
        }
        Change::Assigned { field, value } => state.fields.set_path(field, value.clone()),
        Change::Spliced { field, at, removed, value } => state.fields.splice(field, *at, *removed, value),
        Change::Entered { state: status } => {
            state.ending = None;
            state.status = status.clone();
            state.since = at;
        }
        Change::Emitted(effect) => {
            state.pending.insert(effect.id, effect.clone());
        }
        Change::Reissued(effect) => {
            state.parked.retain(|_, parked| parked.id != effect.id);
            state.pending.insert(effect.id, effect.clone());
        }
        Change::Settled { effect, class, result } => end_effect(state, *effect, *class, result),
        Change::TimerSet { name, due } => {
            state.timers.insert(name.clone(), (seq, *due));
        }
        Change::TimerCleared { name } => {
            state.timers.remove(name);
        }
        Change::Compensating { reason } => state.compensating = Some(reason.clone()),
        Change::Compensated => state.compensating = None,
        Change::MilestoneReached { name } => {
            state.reached.insert(name.clone());
        }
        Change::MilestoneMissed { name } => {
            state.missed.insert(name.clone());
        }
        Change::Deferred { id, body } => {
            state.deferred.push(DeferredMessage { id: id.clone(), seq, body: body.clone() });
        }
        Change::Resumed { id } => {
            state.deferred.retain(|waiting| waiting.id != *id);
            if let Some(origins) = &mut state.origins {
                origins.waiting.remove(id);
            }
        }
        Change::Opened(exception) => {
            state.exceptions.insert(exception.number, exception.clone());
        }
        Change::Closed { exception, .. } => {
            state.exceptions.remove(exception);
            state.parked.remove(exception);
            state.troubles.retain(|trouble| trouble.exception != Some(*exception));
            state.drop_triage();
        }
        Change::Parked { exception, effect } => {
            state.parked.insert(*exception, effect.clone());
        }
        Change::Resolved { effect, result } => add_step(state, effect.clone(), result),
        Change::CalledOff { .. } | Change::Refused(_) => {}
        Change::Ended { ending } => state.ending = Some(*ending),
        Change::Migrated { version, state: status, fields } => {
            state.version = *version;
            state.status = status.clone();
            state.fields = fields.clone();
        }
        Change::Committed => drop_final_steps(state),
        Change::Superseded { effect } => state.steps.retain(|step| step.effect != *effect),
        Change::Forgotten { effect } => state.steps.retain(|step| step.effect != *effect),
        Change::Dated { .. } | Change::Lasts { .. } | Change::Recovered | Change::Triaged { .. } => {
            apply_problem(state, change, at);
        }
        Change::Written { .. }
        | Change::Disputed { .. }
        | Change::Revised { .. }
        | Change::WaitsFrom { .. }
        | Change::Synced { .. } => apply_origin(state, change, at),
    }
}

/// Applies a change about the origin of data or about subscribers.
fn apply_origin(state: &mut State, change: &Change, at: Timestamp) {
    match change {
        Change::Written { field, value, by, revision, owned } => {
            state.fields.set_path(field, value.clone());
            let known = Provenance { by: by.clone(), at, revision: revision.clone(), owned: *owned };
            state.origins_mut().fields.insert(field.clone(), known);
        }
        Change::Revised { source, revision, digest } => {
            let newest = Revision { revision: revision.clone(), digest: *digest };
            state.origins_mut().revisions.insert(source.clone(), newest);
        }
        Change::WaitsFrom { id, source } => {
            state.origins_mut().waiting.insert(id.clone(), source.clone());
        }
        Change::Synced { system, stand, digest } => {
            let synced = SubscriberSync { stand: *stand, digest: *digest, since: at };
            state.origins_mut().systems.insert(system.clone(), synced);
        }
        _ => {}
    }
}

/// Applies a change about the duration of a problem.
fn apply_problem(state: &mut State, change: &Change, at: Timestamp) {
    match change {
        Change::Dated { exception, about, first_at } => {
            if let Some(known) = state.troubles.iter().position(|known| known.is_retried(about)) {
                state.troubles.remove(known);
                // The problem is back, or another one has appeared, so end the snooze.
                if let Some(triage) = state.triage.get_mut(about) {
                    triage.snoozed_until = None;
                }
            }
            let (about, first_at) = (about.clone(), *first_at);
            state.troubles.push(Incident { about, first_at, opened_at: at, exception: Some(*exception) });
        }
        Change::Lasts { exception } => {
            if let Some(open) =
                state.troubles.iter_mut().find(|trouble| trouble.exception == Some(*exception))
            {
                open.exception = None;
            }
        }
        Change::Recovered => {
            state.troubles.retain(|trouble| trouble.exception.is_some());
            state.drop_triage();
        }
        Change::Triaged { exception, by, change } => {
            let open = state.troubles.iter().find(|trouble| trouble.exception == Some(*exception));
            if let Some(open) = open {
                state.triage.entry(open.about.clone()).or_default().apply(change, by, at);
            }
        }
        _ => {}
    }
}

impl Incident {
    /// Returns true if this is a problem about `about` that is being retried, i.e. has no open exception.
    pub fn is_retried(&self, about: &str) -> bool {
        self.exception.is_none() && *self.about == *about
    }
}

/// Ends an effect.
fn end_effect(state: &mut State, id: EffectId, class: OutcomeClass, result: &Value) {
    let Some(effect) = state.pending.remove(&id) else { return };
    // An update to a subscriber is sent again at each change, so it is not a step that could be undone.
    if class == OutcomeClass::Ok && state.find_subscriber(id).is_none() {
        add_step(state, effect, result);
    }
}

/// Drops completed steps, except those whose outcome is deferred until a person acts.
fn drop_final_steps(state: &mut State) {
    let waits = |effect: EffectId| {
        let outcomes = state.deferred.iter().filter_map(|waiting| match &waiting.body {
            Body::Outcome(outcome) => Some(outcome.effect),
            _ => None,
        });
        outcomes.into_iter().any(|waiting| waiting == effect)
    };
    let steps = std::mem::take(&mut state.steps);
    state.steps = steps.into_iter().filter(|step| waits(step.effect)).collect();
}

/// Adds a successful effect to the steps; a compensating one marks its step as undone instead.
fn add_step(state: &mut State, effect: Effect, result: &Value) {
    if let Some(undone) = effect.undoes {
        state.steps.iter_mut().filter(|step| step.effect == undone).for_each(|step| step.undone = true);
        return;
    }
    let Effect { id, name, input, .. } = effect;
    state.steps.push(Step { effect: id, name, input, result: result.clone(), undone: false });
}
