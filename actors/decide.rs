//! Decides how an entity responds to a message: the next step of its saga, or the compensation of earlier ones.
//!
//! Pure: nothing here waits, sends, stores, reads a clock or uses randomness; the current time is `envelope.at`. Each change is applied to
//! a draft copy of the state as soon as it is decided, so later parts of a transition see the effects of earlier ones.

use std::sync::{Arc, OnceLock};

use syncline_model::budget::Budget;
use syncline_model::builtin::BUILTIN;
use syncline_model::decision::{Answer, BusinessKey, Change, Decision, Effect, Rejection, Verdict};
use syncline_model::entity::{State, Step, apply};
use syncline_model::envelope::{Body, Envelope, Outcome, OutcomeClass};
use syncline_model::ownership::PROCESS;
use syncline_model::value::Value;

use crate::process::{OutOfTurn, Process, Trigger};

mod agreed;
mod by_hand;
mod choice;
mod compensation;
mod confirmation;
mod deferred;
mod document;
mod effects;
mod equivalents;
mod erased;
mod evidence;
mod exceptions;
mod fan_out;
mod form;
mod history;
mod hold;
mod intervention;
mod invariants;
mod masked;
mod migration;
mod milestones;
mod owned;
mod page;
mod reopen;
mod revision;
mod rules;
mod scope;
mod send;
mod splice;
mod substance;
mod sync;
mod timers;
mod transitions;
mod typed;
mod variables;
mod waiting;

pub use agreed::{SALT, capture_basis, capture_whole_basis, find_outdated};
pub use confirmation::{ChoicePreview, EnteredChoice, preview_choice};
pub use document::ViewedEntity;
pub use equivalents::{Shortcut, list_equivalents};
pub use evidence::{find_changed, find_changed_for_action};
pub use form::{FormInput, FormRow, HoldForm, OfferedChoice, build_form, preview_corrections};
pub use history::{DocumentCall, HistorySentence, ToldHistory, tell_history};
#[doc(hidden)]
pub use milestones::{STALLED, is_milestone};
pub use page::{build_action_command, list_actions, list_head};
#[doc(hidden)]
pub use rules::foretell_calls;
use scope::Payload;
pub use substance::{ActionSubstance, SecondPersonRequest, ValueChange, find_request};
pub use sync::{
    RememberedCopy, ReplacedValue, UndoSearch, is_cut_echo_of, is_echo_of, is_respelt, is_sync_memory,
    recall_copy,
};
pub(crate) use variables::collect_variables;
#[doc(hidden)]
pub use waiting::UNCLAIMED_MAX;
pub use waiting::{RecoveryOptions, build_stranded_check, is_stranded, is_unclaimed, list_recovery_options};

/// Maximum number of states that an instance may enter in one decision. Stops definitions that loop.
const HOPS_MAX: usize = 32;
/// Maximum number of deferred messages in one entity.
const DEFERRED_MAX: usize = 64;
/// Maximum number of pending effects in one entity.
const PENDING_MAX: usize = 256;
/// Prefix of the names of milestone timers.
const MILESTONE: &str = "milestone.";

/// Decides how an entity in `state` responds to `envelope` under `process`. Has no side effects.
///
/// # Errors
/// The message is rejected. The host journals the [`Rejection`] with [`decide_rejection`], so that a duplicate gets the same answer; only
/// [`Rejection::Stale`] is not journaled. Outcomes and timers have no caller to reject: they fail with `Stale` only, and any other problem
/// opens an exception.
pub fn decide(process: &Process, state: &State, envelope: &Envelope) -> Result<Decision, Rejection> {
    let decided = try_decide(process, state, envelope);
    match (&decided, &envelope.body) {
        (Err(Rejection::Stale), _) => decided,
        (Err(problem), Body::Outcome(outcome)) => {
            let mut draft = Draft::new(process, state, envelope);
            if let Some(effect) = draft.settle(outcome) {
                draft.park_outcome(&effect, outcome, problem);
            }
            Ok(draft.into_decision(Verdict::Applied))
        }
        (Err(problem), Body::Timer(timer)) => {
            let mut draft = Draft::new(process, state, envelope);
            draft.clear_timer(timer);
            draft.park_timer(timer, problem);
            Ok(draft.into_decision(Verdict::Applied))
        }
        _ => decided,
    }
}

fn try_decide(process: &Process, state: &State, envelope: &Envelope) -> Result<Decision, Rejection> {
    let mut draft = Draft::new(process, state, envelope);
    if draft.concerns_erasure() {
        return draft.handle_erased().map(|verdict| draft.into_decision(verdict));
    }
    let verdict = Budget::TOGETHER.enforce(|| {
        let verdict = match &envelope.body {
            Body::Command(_) | Body::Event(_) => draft.reopen_and_handle(&envelope.body)?,
            Body::Outcome(outcome) => draft.handle_outcome(outcome)?,
            Body::Timer(timer) => draft.handle_timer(timer)?,
            Body::Intervention(intervention) => draft.handle_intervention(intervention)?,
        };
        draft.retry_deferred();
        Ok::<_, Rejection>(verdict)
    })?;
    // Separate budget: a message that used up its own must still get its exceptions recorded.
    Budget::MESSAGE.enforce(|| {
        draft.fan_out()?;
        let def = process.states.get(&draft.state.status);
        draft.renew_hold(def);
        draft.check_stranded(def, state)?;
        draft.remember_replaced(state);
        Ok(draft.into_decision(verdict))
    })
}

/// Returns the decision that journals an undecidable message as rejected. Opens an exception for the effect or instance concerned;
/// otherwise the message would be redelivered forever, or the instance would be stuck unnoticed.
pub fn reject_undecidable(process: &Process, state: &State, envelope: &Envelope, why: Rejection) -> Decision {
    let mut draft = Draft::new(process, state, envelope);
    match &envelope.body {
        Body::Outcome(outcome) => {
            let effect = draft.settle(outcome);
            let is_undoing = draft.state.compensating.is_some();
            // Cancelled effects, and those to be undone anyway, lead to no further step.
            let leads = |effect: &Effect| {
                effect.undoes.is_some() || (!is_undoing && outcome.class != OutcomeClass::Cancelled)
            };
            if let Some(effect) = effect.filter(leads) {
                draft.open_unprocessable(&effect, outcome, &why);
            }
        }
        Body::Timer(timer) if draft.is_set(timer) => draft.clear_timer(timer),
        _ => {}
    }
    draft.change(Change::Refused(why.clone()));
    if is_stranded(process, &draft.state) {
        // Evaluates no expression: a failing one may be the reason why the message is undecidable.
        draft.open_stalled(&RecoveryOptions::default());
    }
    draft.into_decision(Verdict::Rejected(why))
}

/// Returns the decision that journals a rejection.
pub fn decide_rejection(state: &State, rejection: Rejection) -> Decision {
    let answer = Answer {
        seq: state.seq + 1,
        status: state.status.clone(),
        verdict: Verdict::Rejected(rejection.clone()),
    };
    Decision { changes: vec![Change::Refused(rejection)], business_keys: Vec::new(), answer }
}

/// A decision being built.
struct Draft<'a> {
    process: &'a Process,
    envelope: &'a Envelope,
    state: State,
    seq: u64,
    changes: Vec<Change>,
    business_keys: Vec<BusinessKey>,
    effects: u16,
    exceptions: u64,
    hops: usize,
    /// The sender of the data that is being processed, by its name in [`sender`](syncline_model::people::sender).
    writer: Arc<str>,
    /// The message's revision at its source.
    revision: Option<Value>,
    /// Fields written so far, each with its writer. Filled only for master data (`process.is_master_data`).
    wrote: Vec<(Arc<str>, Arc<str>)>,
    /// The reason why the sender does not count as the second person that a transition requires.
    alone: OnceLock<&'static str>,
    /// The deferred message that is being tried again.
    resuming: Option<Arc<str>>,
    sync: sync::SyncNotes,
}

/// The point in a decision to which it can be rolled back.
struct DraftMark {
    state: State,
    changes: usize,
    counts: (u16, u64, usize),
}

/// Result of looking for a transition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum TriggerResult {
    /// A transition was taken.
    Taken,
    /// Transitions exist, but no guard held.
    Guarded,
    /// No transition exists.
    None,
}

impl<'a> Draft<'a> {
    fn new(process: &'a Process, state: &State, envelope: &'a Envelope) -> Self {
        let mut state = state.clone();
        let seq = state.seq + 1;
        if state.correlation_id.is_empty() {
            state.correlation_id = envelope.correlation_id.clone();
        }
        let before = if process.is_master_data { state.fields.clone() } else { Value::Null };
        Self {
            process,
            envelope,
            state,
            sync: sync::SyncNotes::new(before),
            seq,
            changes: Vec::new(),
            business_keys: Vec::new(),
            effects: 0,
            exceptions: 0,
            hops: 0,
            writer: envelope.source.clone(),
            revision: None,
            wrote: Vec::new(),
            alone: OnceLock::new(),
            resuming: None,
        }
    }

    fn into_decision(self, verdict: Verdict) -> Decision {
        let is_over = self.state.ending.is_some();
        debug_assert!(
            !is_over || self.state.timers.is_empty(),
            "an instance has ended, and its timers run on"
        );
        debug_assert!(
            !matches!(verdict, Verdict::Ignored) || self.business_keys.is_empty(),
            "an ignored message must leave its business key free"
        );
        let answer = Answer { seq: self.seq, status: self.state.status, verdict };
        Decision { changes: self.changes, business_keys: self.business_keys, answer }
    }

    /// Applies a change to the draft and adds it to the decision.
    fn change(&mut self, change: Change) {
        invariants::check(&self.state, &change);
        match &change {
            Change::Emitted(Effect { id, .. }) => {
                debug_assert!(
                    id.seq == self.seq && id.n + 1 == self.effects,
                    "a new effect must have the newest number of its record"
                );
            }
            Change::Opened(exception) => {
                debug_assert_eq!(
                    exception.opening_seq(),
                    self.seq,
                    "an exception's number must name its record"
                );
            }
            _ => {}
        }
        apply(&mut self.state, &change, self.seq, self.envelope.at);
        self.changes.push(change);
    }

    fn mark(&self) -> DraftMark {
        let counts = (self.effects, self.exceptions, self.hops);
        DraftMark { state: self.state.clone(), changes: self.changes.len(), counts }
    }

    fn roll_back(&mut self, to: DraftMark) {
        self.state = to.state;
        self.changes.truncate(to.changes);
        (self.effects, self.exceptions, self.hops) = to.counts;
    }

    /// Returns the id of the current message; for one that a merged record has passed on, the id that it had there.
    fn find_message_id(&self) -> Arc<str> {
        self.sync.forwarded_id.as_ref().unwrap_or(&self.envelope.id).clone()
    }

    fn handle_message(&mut self, body: &Body) -> Result<Verdict, Rejection> {
        if self.process.is_master_data
            && let Some(handled) = self.handle_record_message(body)
        {
            return handled;
        }
        let name = body.name();
        let Some((name, def)) = self.process.messages.get_key_value(name) else {
            return Err(Rejection::Unknown { process: self.process.name.clone(), message: name.into() });
        };
        if matches!(body, Body::Command(_)) && !def.is_command && BUILTIN.contains(&&*self.process.name) {
            let problem = format!("`{name}` is an event of the program itself, not a command");
            return Err(Rejection::Forbidden(problem.into()));
        }
        let payload =
            Payload::from_message(body, self.sync.forwarded_id.as_ref().unwrap_or(&self.envelope.id));
        if let Some(expr) = &def.business_key {
            let scope = self.scope(&payload);
            let key =
                expr.eval(&scope.as_scope()).map_err(|e| Rejection::Expression(e.to_string().into()))?;
            self.business_keys.push(BusinessKey { scope: name.clone(), key: key.to_plain_text().into() });
        }
        if !self.state.has_begun() && def.starts {
            self.begin_instance()?;
        }
        let unusable = match self.try_message(name, &payload) {
            Ok(TriggerResult::Taken) => return Ok(Verdict::Applied),
            Ok(TriggerResult::Guarded) => match self.alone.get().copied() {
                Some(why) => Rejection::Forbidden(format!("`{name}` needs a second person: {why}").into()),
                None => Rejection::Guarded { message: name.clone(), state: self.state.status.clone() },
            },
            Ok(TriggerResult::None) if !self.state.has_begun() => {
                Rejection::NotBegun { process: self.process.name.clone(), message: name.clone() }
            }
            Ok(TriggerResult::None) => {
                Rejection::OutOfTurn { message: name.clone(), state: self.state.status.clone() }
            }
            // An authentic event must not be lost because one of our expressions fails on it.
            Err(Rejection::Expression(problem)) if !def.is_command => {
                return self.park_message(body, &problem);
            }
            // Defer the event until an answer arrives: its sender does not send it again.
            Err(Rejection::Limit { .. }) if !def.is_command && self.is_full() => {
                return self.defer(body).map(|_id| Verdict::Deferred);
            }
            Err(problem @ Rejection::Limit { .. }) if !def.is_command => {
                return self.park_message(body, &problem.to_string());
            }
            Err(known @ (Rejection::Outdated { .. } | Rejection::Repeated { .. })) => {
                return Ok(self.ignore(known));
            }
            Err(rejection) => return Err(rejection),
        };
        match def.out_of_turn {
            OutOfTurn::Defer | OutOfTurn::Hold if self.state.ending.is_none() => {
                self.defer(body).map(|_id| Verdict::Deferred)
            }
            OutOfTurn::Reject => Err(unusable),
            OutOfTurn::Hold => {
                self.open_unused(&self.envelope.id.clone(), name);
                Ok(self.ignore(unusable))
            }
            OutOfTurn::Defer | OutOfTurn::Ignore => Ok(self.ignore(unusable)),
        }
    }

    /// Returns true if the number of pending calls has reached the limit at which messages may be deferred.
    fn is_full(&self) -> bool {
        self.state.pending.len() >= PENDING_MAX / 2
    }

    fn ignore(&mut self, why: Rejection) -> Verdict {
        // The message had no effect, so its business key stays free for a later one.
        self.business_keys.clear();
        self.change(Change::Refused(why));
        Verdict::Ignored
    }

    /// Tries to apply a message; rolls the draft back if a transition fails half-way.
    fn try_message(&mut self, name: &Arc<str>, payload: &Payload) -> Result<TriggerResult, Rejection> {
        let before = self.mark();
        let taken = Budget::MESSAGE.enforce(|| {
            let fitted = self.fit_data(name, payload)?;
            let payload = fitted.as_ref().unwrap_or(payload);
            let revised = self.check_revision(name, payload)?;
            let taken = self.trigger(&Trigger::Message(name.clone()), payload)?;
            if taken == TriggerResult::Taken
                && let Some(change) = revised
            {
                self.change(change);
            }
            Ok(taken)
        });
        self.revision = None;
        if taken.is_err() {
            self.roll_back(before);
        }
        taken
    }

    fn handle_outcome(&mut self, outcome: &Outcome) -> Result<Verdict, Rejection> {
        let system = self.state.find_subscriber(outcome.effect).cloned();
        let Some(effect) = self.settle(outcome) else { return Err(Rejection::Stale) };
        self.writer = effect.connector.clone();
        if let Some(system) = system {
            return self.handle_update_outcome(&system, &effect, outcome);
        }
        if self.process.is_master_data {
            self.take_brake_answer(&effect, outcome);
            if self.take_merge_answer(&effect, outcome) {
                return Ok(Verdict::Applied);
            }
        }
        self.supersede(&effect);
        if effect.undoes.is_some() {
            self.handle_undo_outcome(&effect, outcome);
        } else {
            let followed = Budget::MESSAGE.enforce(|| {
                let payload = self.read_outcome(&effect, outcome)?;
                self.keep_result(&effect, outcome, &payload)?;
                self.follow_outcome(&effect, outcome, &payload)
            });
            if let Err(problem) = followed {
                self.park_outcome(&effect, outcome, &problem);
            }
            self.drop_old_steps(&effect.name);
        }
        self.continue_after_effect()?;
        Ok(Verdict::Applied)
    }

    /// Marks an effect as ended and returns it; `None` if it was not pending.
    fn settle(&mut self, outcome: &Outcome) -> Option<Effect> {
        let effect = self.state.pending.get(&outcome.effect)?.clone();
        let (class, result) = (outcome.class, outcome.result.clone());
        self.change(Change::Settled { effect: outcome.effect, class, result });
        Some(effect)
    }

    /// Keeps only the latest result of each effect that has no undo, because master data never ends.
    fn supersede(&mut self, effect: &Effect) {
        let undone = self.process.effects.get(&effect.name).is_some_and(|def| def.undo.is_some());
        if !self.process.is_master_data || undone {
            return;
        }
        let of_name = |step: &&Step| step.name == effect.name && step.effect != effect.id;
        let older: Vec<_> = self.state.steps.iter().filter(of_name).map(|step| step.effect).collect();
        if self.state.steps.last().is_some_and(|step| step.effect == effect.id) {
            for effect in older {
                self.change(Change::Superseded { effect });
            }
        }
    }

    /// Assigns the fields that the process keeps from a successful result.
    fn keep_result(
        &mut self,
        effect: &Effect,
        outcome: &Outcome,
        payload: &Payload,
    ) -> Result<(), Rejection> {
        let Some(def) = self.process.effects.get(&effect.name) else { return Ok(()) };
        if outcome.class == OutcomeClass::Ok { self.assign(&def.keep, payload) } else { Ok(()) }
    }

    /// Takes the state's transition for this outcome; opens an exception if a failure has none.
    fn follow_outcome(
        &mut self,
        effect: &Effect,
        outcome: &Outcome,
        payload: &Payload,
    ) -> Result<(), Rejection> {
        if self.state.compensating.is_some() {
            return Ok(());
        }
        let before = self.mark();
        let taken = self.trigger(&Trigger::Effect(effect.name.clone(), outcome.class), payload);
        match taken {
            Ok(TriggerResult::Taken) => {}
            Ok(_) => self.open_unhandled(effect, outcome),
            Err(problem) => {
                self.roll_back(before);
                return Err(problem);
            }
        }
        Ok(())
    }

    /// Continues after an effect has ended: with the next compensation step, or with the transition for `settled` if no effect is pending.
    fn continue_after_effect(&mut self) -> Result<(), Rejection> {
        if self.state.compensating.is_some() {
            return self.compensate_next();
        }
        if self.state.pending.is_empty() {
            self.writer = PROCESS.into();
            self.trigger(&Trigger::Settled, &Payload::empty())?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
