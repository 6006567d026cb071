//! Decides how an entity responds to a message: the next step of its saga, or the compensation of earlier ones.
//!
//! Pure: nothing here waits, sends, stores, reads a clock or uses randomness; the current time is `envelope.at`. Each change is applied to
//! a draft copy of the state as soon as it is decided, so later parts of a transition see the effects of earlier ones.

use std::sync::{Arc, OnceLock};

use syncline_expr::mapping::Mapping;
use syncline_model::budget::Budget;
use syncline_model::builtin::BUILTIN;
use syncline_model::decision::{
    Answer, BusinessKey, Change, Decision, Effect, Ending, Exception, ExceptionClass, Rejection, Verdict,
    exception_number,
};
use syncline_model::entity::{State, Step, apply};
use syncline_model::envelope::{Body, Envelope, Outcome, OutcomeClass};
use syncline_model::id::EffectId;
use syncline_model::ownership::PROCESS;
use syncline_model::value::Value;

use crate::process::{EffectDef, FailurePath, OutOfTurn, Process, Transition, Trigger};

mod agreed;
mod by_hand;
mod choice;
mod compensation;
mod confirmation;
mod document;
mod equivalents;
mod erased;
mod evidence;
mod fan_out;
mod form;
mod history;
mod hold;
mod intervention;
mod invariants;
mod masked;
mod migration;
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
mod typed;
mod waiting;

pub use agreed::{SALT, capture_basis, capture_whole_basis, find_outdated};
pub use confirmation::{ChoicePreview, EnteredChoice, preview_choice};
pub use document::ViewedEntity;
pub use equivalents::{Shortcut, list_equivalents};
pub use evidence::{find_changed, find_changed_for_action};
pub use form::{FormInput, FormRow, HoldForm, OfferedChoice, build_form, preview_corrections};
pub use history::{DocumentCall, HistorySentence, ToldHistory, tell_history};
pub use page::{build_action_command, list_actions, list_head};
#[doc(hidden)]
pub use rules::foretell_calls;
use scope::Payload;
pub use substance::{ActionSubstance, SecondPersonRequest, ValueChange, find_request};
pub use sync::{
    RememberedCopy, ReplacedValue, UndoSearch, is_cut_echo_of, is_echo_of, is_respelt, is_sync_memory,
    recall_copy,
};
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

    // ---- incoming messages ----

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

    /// Defers the current message and returns the id under which it waits.
    fn defer(&mut self, body: &Body) -> Result<Arc<str>, Rejection> {
        if self.state.deferred.len() >= DEFERRED_MAX {
            return Err(Rejection::Limit {
                what: "the list of messages that wait for their turn".into(),
                limit: DEFERRED_MAX as u64,
            });
        }
        let id = self.find_free_id();
        self.change(Change::Deferred { id: id.clone(), body: body.clone() });
        let Process { has_owners, is_master_data, protected, .. } = self.process;
        if *has_owners || *is_master_data || !protected.is_empty() || self.has_revision(body.name()) {
            self.change(Change::WaitsFrom { id: id.clone(), source: self.writer.clone() });
        }
        Ok(id)
    }

    /// Returns the id under which the current message can wait: its own, or, if another message of that id waits, one with the number of the
    /// record. Ids are unique only within their source, and a message is resumed by its id alone.
    fn find_free_id(&self) -> Arc<str> {
        let own = self.find_message_id();
        let is_taken = self.state.deferred.iter().any(|waiting| waiting.id == own);
        if is_taken { format!("{own} ({})", self.seq).into() } else { own }
    }

    fn park_message(&mut self, body: &Body, problem: &str) -> Result<Verdict, Rejection> {
        let id = self.defer(body)?;
        let summary = format!("`{}` waits: {problem}", body.name());
        let detail = Value::map([("message", Value::from(&*id))]);
        self.open_exception(&id, ExceptionClass::Mapping, None, summary, detail, "");
        Ok(Verdict::Deferred)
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

    /// Opens an exception for an effect whose outcome cannot be processed. A person can retry the effect or enter its result.
    fn open_unprocessable(&mut self, effect: &Effect, outcome: &Outcome, why: &Rejection) {
        let class = match effect.undoes {
            Some(_) => ExceptionClass::Compensation,
            None => ExceptionClass::DeadLetter,
        };
        let detail =
            format!("it ended `{}`, but the process cannot use this outcome: {why}", outcome.class.word())
                .into();
        let outcome = Outcome { detail, result: Value::Null, ..outcome.clone() };
        let exception = self.open_for_effect(effect, &outcome, class, "");
        if let Some(system) = self.state.find_subscriber(effect.id).cloned() {
            self.mark_update_failed(&system, exception);
        }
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

    fn open_unhandled(&mut self, effect: &Effect, outcome: &Outcome) {
        let failure =
            self.process.effects.get(&effect.name).map_or(FailurePath::Exception, |def| def.failure);
        let class = match (outcome.class, failure) {
            (OutcomeClass::Ok | OutcomeClass::Cancelled, _) | (_, FailurePath::Ignore) => return,
            (OutcomeClass::Failed, _) => ExceptionClass::Failure,
            (OutcomeClass::Dead, _) => ExceptionClass::DeadLetter,
        };
        self.open_for_effect(effect, outcome, class, "");
    }

    /// Opens an exception about an effect and parks the effect for a retry. Returns the exception's number.
    fn open_for_effect(
        &mut self,
        effect: &Effect,
        outcome: &Outcome,
        class: ExceptionClass,
        owner: &str,
    ) -> u64 {
        let summary =
            format!("{}.{} ({}): {}", effect.connector, effect.operation, effect.name, outcome.detail);
        let detail = Value::map([
            ("input", effect.input.clone()),
            ("answer", outcome.result.clone()),
            ("status", outcome.status.map_or(Value::Null, |status| Value::Int(i64::from(status)))),
            ("attempts", Value::Int(i64::from(outcome.attempts))),
        ]);
        let exception = self.open_exception(&effect.name, class, Some(effect.id), summary, detail, owner);
        self.change(Change::Parked { exception, effect: effect.clone() });
        exception
    }

    /// Defers an outcome on which an expression failed, and opens an exception. A person may enter another result for the effect.
    fn park_outcome(&mut self, effect: &Effect, outcome: &Outcome, problem: &Rejection) {
        let id = self.find_free_id();
        let summary = format!("the answer to effect {} ({}) waits: {problem}", effect.id, effect.name);
        self.change(Change::Deferred { id: id.clone(), body: Body::Outcome(outcome.clone()) });
        let detail = Value::map([("message", Value::from(&*id))]);
        let exception =
            self.open_exception(&effect.name, ExceptionClass::Mapping, Some(effect.id), summary, detail, "");
        self.change(Change::Parked { exception, effect: effect.clone() });
    }

    // ---- transitions ----

    /// Starts the instance: enters the initial state, sets the timers of milestones and runs the entry actions.
    fn begin_instance(&mut self) -> Result<(), Rejection> {
        self.change(Change::Began { version: self.process.version });
        self.change(Change::Entered { state: self.process.initial.clone() });
        let process = self.process;
        for (name, milestone) in &process.milestones {
            let Some(within) = milestone.within else { continue };
            let due = self.envelope.at.plus(within);
            self.change(Change::TimerSet { name: format!("{MILESTONE}{name}").into(), due });
        }
        self.run_entry_actions(&Payload::empty())
    }

    /// Takes the first transition whose guard holds: those of the current state first, then those valid anywhere.
    fn trigger(&mut self, trigger: &Trigger, payload: &Payload) -> Result<TriggerResult, Rejection> {
        if let Some(rules) = &self.process.rules {
            return self.trigger_rules(rules, trigger, payload);
        }
        if !self.state.has_begun() || self.state.ending.is_some() {
            return Ok(TriggerResult::None);
        }
        let process = self.process;
        let own = process.states.get(&self.state.status).and_then(|state| state.on.get(trigger));
        let mut found = TriggerResult::None;
        for transitions in [own, process.anywhere.get(trigger)].into_iter().flatten() {
            match self.take_first(transitions, payload)? {
                TriggerResult::Taken => return Ok(TriggerResult::Taken),
                TriggerResult::Guarded => found = TriggerResult::Guarded,
                TriggerResult::None => {}
            }
        }
        Ok(found)
    }

    fn take_first(
        &mut self,
        transitions: &'a [Transition],
        payload: &Payload,
    ) -> Result<TriggerResult, Rejection> {
        let mut found = TriggerResult::None;
        for transition in transitions {
            if transition.except.contains(&self.state.status) {
                continue;
            }
            if self.passes_guard(transition, payload)? {
                self.take_transition(transition, payload)?;
                return Ok(TriggerResult::Taken);
            }
            found = TriggerResult::Guarded;
        }
        Ok(found)
    }

    fn passes_guard(&self, transition: &Transition, payload: &Payload) -> Result<bool, Rejection> {
        if let Some(guard) = &transition.when {
            let holds = guard.eval_bool(&self.scope(payload).as_scope()).map_err(|problem| {
                Rejection::Expression(format!("guard at {}: {problem}", transition.place).into())
            })?;
            if !holds {
                return Ok(false);
            }
        }
        transition.second_person.as_ref().map_or(Ok(true), |asked| self.is_second_person(asked, payload))
    }

    fn take_transition(&mut self, transition: &'a Transition, payload: &Payload) -> Result<(), Rejection> {
        self.assign(&transition.set, payload)?;
        if let Some(reason) = &transition.undo {
            let reason = reason
                .eval(&self.scope(payload).as_scope())
                .map_err(|e| Rejection::Expression(format!("undo at {}: {e}", transition.place).into()))?;
            self.begin_compensation(reason.to_plain_text().into());
        }
        for effect in &transition.call {
            self.emit(effect, payload)?;
        }
        if let Some(to) = &transition.to {
            self.enter_state(to, payload)?;
        }
        if transition.undo.is_some() {
            self.compensate_next()?;
        }
        Ok(())
    }

    fn enter_state(&mut self, to: &Arc<str>, payload: &Payload) -> Result<(), Rejection> {
        self.hops += 1;
        if self.hops > HOPS_MAX {
            return Err(Rejection::Limit {
                what: "the number of states passed at once".into(),
                limit: HOPS_MAX as u64,
            });
        }
        self.leave_state();
        self.change(Change::Entered { state: to.clone() });
        self.run_entry_actions(payload)
    }

    /// Clears the timers and closes the hold of the state being left.
    fn leave_state(&mut self) {
        let process = self.process;
        let Some(left) = process.states.get(&self.state.status) else { return };
        for timer in &left.timers {
            if self.state.timers.contains_key(&timer.name) {
                self.change(Change::TimerCleared { name: timer.name.clone() });
            }
        }
        // The process may lead back to this hold: it then keeps its age and its triage.
        self.mark_persisting(|exception| exception.class == ExceptionClass::Hold);
        self.close_exceptions(|exception| exception.class == ExceptionClass::Hold, "the hold is over");
    }

    /// Runs the entry actions of the new state.
    fn run_entry_actions(&mut self, payload: &Payload) -> Result<(), Rejection> {
        let process = self.process;
        let state =
            process.states.get(&self.state.status).expect("the checker has seen that every target exists");
        self.mark_reached();
        if let Some(rules) = &process.rules {
            return self.enter_unruled(rules, state);
        }
        if state.commit && self.state.steps.iter().any(|step| !step.undone) {
            self.change(Change::Committed);
        }
        self.assign(&state.set, payload)?;
        self.set_timers(state)?;
        for effect in &state.call {
            self.emit(effect, payload)?;
        }
        if let Some(ending) = state.end {
            self.end_instance(ending);
            return Ok(());
        }
        if self.take_first(&state.always, payload)? != TriggerResult::Taken {
            self.begin_hold(state, payload)?;
        }
        Ok(())
    }

    fn end_instance(&mut self, ending: Ending) {
        let running: Vec<_> = self.state.timers.keys().cloned().collect();
        for name in running {
            self.change(Change::TimerCleared { name });
        }
        let unused = self.drop_deferred();
        let moot = |e: &Exception| {
            use ExceptionClass::{Conflict, Hold, Late, Mapping, Stalled};
            matches!(e.class, Hold | Mapping | Late | Conflict | Stalled)
        };
        self.close_exceptions(moot, "the instance has ended");
        for (id, message) in &unused {
            self.open_unused(id, message);
        }
        self.change(Change::Ended { ending });
    }

    /// Drops all deferred messages. Returns the id and the type of those that must not be overlooked.
    fn drop_deferred(&mut self) -> Vec<(Arc<str>, Arc<str>)> {
        let mut unused = Vec::new();
        for waiting in self.state.deferred.clone() {
            // The message that ends the instance had its effect; the others never get one, and the journal must say so.
            if self.resuming.as_ref() != Some(&waiting.id)
                && let Body::Command(_) | Body::Event(_) = &waiting.body
            {
                let (message, state) = (Arc::<str>::from(waiting.body.name()), self.state.status.clone());
                if self.process.messages.get(&message).is_some_and(|def| def.out_of_turn == OutOfTurn::Hold) {
                    unused.push((waiting.id.clone(), Arc::clone(&message)));
                }
                self.change(Change::Refused(Rejection::OutOfTurn { message, state }));
            }
            self.change(Change::Resumed { id: waiting.id });
        }
        unused
    }

    /// Opens an exception about a message that must not be overlooked, and that no state will use any more.
    fn open_unused(&mut self, id: &Arc<str>, message: &str) {
        let summary = format!("`{message}` had no effect, because this has ended as `{}`", self.state.status);
        let detail = Value::map([("message", Value::from(&**id))]);
        self.open_exception(id, ExceptionClass::Mapping, None, summary, detail, "");
    }

    fn assign(&mut self, set: &[(Arc<str>, Mapping)], payload: &Payload) -> Result<(), Rejection> {
        if !self.process.protected.is_empty() {
            self.check_person_input(set)?;
        }
        let mut report = self.begin_assignments(set);
        for assignment @ (field, mapping) in set {
            let value = mapping
                .eval_optional(&self.scope(payload).as_scope())
                .map_err(|problem| Rejection::Expression(format!("field `{field}`: {problem}").into()))?;
            let value = match (value, &mut report) {
                (Some(value), Some(report)) if !field.ends_with(".*") => {
                    self.merge_assignment(report, assignment, value, payload)?
                }
                (value, _) => value,
            };
            let Some(value) = value else { continue };
            match field.strip_suffix(".*") {
                None => self.write(field, value)?,
                Some(field) => self.write_each(field, &value)?,
            }
        }
        if let Some(report) = report {
            self.end_report(report);
        }
        Ok(())
    }

    fn emit(&mut self, name: &Arc<str>, payload: &Payload) -> Result<(), Rejection> {
        let process = self.process;
        let def = process.effects.get(name).expect("the checker has seen that every effect exists");
        if let Some(when) = &def.when {
            let holds = when.eval_bool(&self.scope(payload).as_scope());
            if !holds.map_err(|e| Rejection::Expression(format!("effect `{name}`: {e}").into()))? {
                return Ok(());
            }
        }
        let Some(each) = &def.each else {
            let effect = self.build_effect(name, def, payload, None)?;
            self.change(Change::Emitted(effect));
            return Ok(());
        };
        let items = each.eval(&self.scope(payload).as_scope());
        let items = items.map_err(|e| Rejection::Expression(format!("effect `{name}`: {e}").into()))?;
        for item in items.as_list().unwrap_or_default() {
            let effect = self.build_effect(name, def, payload, Some(item))?;
            self.change(Change::Emitted(effect));
        }
        Ok(())
    }

    /// Builds an effect. `item` is the list element for which it is emitted, if the effect has `each`.
    fn build_effect(
        &mut self,
        name: &Arc<str>,
        def: &EffectDef,
        payload: &Payload,
        item: Option<&Value>,
    ) -> Result<Effect, Rejection> {
        if self.state.pending.len() >= PENDING_MAX {
            return Err(Rejection::Limit {
                what: "the number of effects that wait".into(),
                limit: PENDING_MAX as u64,
            });
        }
        let input = {
            let scope = self.scope(payload);
            let scope = match item {
                Some(item) => scope.as_scope().with("item", item),
                None => scope.as_scope(),
            };
            def.input
                .eval(&scope)
                .map_err(|problem| Rejection::Expression(format!("effect `{name}`: {problem}").into()))?
        };
        let input = match &def.send {
            None => typed::fit_input(name, def, input)?,
            Some(send) => self
                .build_letter(send, input, payload, item)
                .map_err(|problem| Rejection::Expression(format!("effect `{name}`: {problem}").into()))?,
        };
        let called = self.resolve_call(name, def, payload)?;
        Ok(Effect {
            id: self.next_effect(),
            name: name.clone(),
            connector: called.0,
            operation: called.1,
            input,
            undoes: None,
            due: self.envelope.at,
        })
    }

    fn next_effect(&mut self) -> EffectId {
        let id = EffectId { seq: self.seq, n: self.effects };
        assert!(
            !self.state.pending.contains_key(&id),
            "effect {id} waits already: two calls would have one key"
        );
        self.effects += 1;
        id
    }

    /// Returns the connector and operation that an effect calls.
    fn resolve_call(
        &self,
        name: &str,
        def: &EffectDef,
        payload: &Payload,
    ) -> Result<(Arc<str>, Arc<str>), Rejection> {
        let Some(by) = &def.by else { return Ok((def.connector.clone(), def.operation.clone())) };
        let text = |expr: &syncline_expr::Expr| {
            let value = expr.eval(&self.scope(payload).as_scope());
            let value = value.map_err(|e| Rejection::Expression(format!("effect `{name}`: {e}").into()))?;
            Ok(Arc::from(value.to_plain_text()))
        };
        Ok((text(&by.0)?, text(&by.1)?))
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

    /// Retries deferred messages in the order of their arrival until none can be applied.
    fn retry_deferred(&mut self) {
        debug_assert!(self.resuming.is_none(), "deferred messages must be resumed one at a time");
        let mut tried_in = None;
        while tried_in.as_ref() != Some(&self.state.status) && self.state.ending.is_none() {
            tried_in = Some(self.state.status.clone());
            for waiting in self.state.deferred.clone() {
                let (Body::Command(_) | Body::Event(_)) = &waiting.body else { continue };
                if self.has_mapping_exception(&waiting.id) {
                    continue;
                }
                let name: Arc<str> = waiting.body.name().into();
                self.writer = self.find_sender(&waiting.id);
                self.resuming = Some(waiting.id.clone());
                let tried = if self.process.is_record_message(&name) {
                    self.handle_message(&waiting.body).map(|_| TriggerResult::Taken)
                } else {
                    self.try_message(&name, &Payload::from_message(&waiting.body, &waiting.id))
                };
                self.resuming = None;
                match tried {
                    Ok(TriggerResult::Taken) => {
                        // An instance that has ended by this message has let go of all.
                        if self.state.deferred.iter().any(|left| left.id == waiting.id) {
                            self.change(Change::Resumed { id: waiting.id.clone() });
                        }
                        // It may have unblocked an earlier message, in this state or the next.
                        tried_in = None;
                        break;
                    }
                    Ok(TriggerResult::None | TriggerResult::Guarded) => {}
                    Err(refused) if is_final(&refused) => {
                        self.change(Change::Refused(refused));
                        self.change(Change::Resumed { id: waiting.id.clone() });
                    }
                    Err(Rejection::Limit { .. }) if self.is_full() => {}
                    Err(problem) => {
                        let summary = format!("`{name}` waits: {problem}");
                        let detail = Value::map([("message", Value::from(&*waiting.id))]);
                        self.open_exception(&waiting.id, ExceptionClass::Mapping, None, summary, detail, "");
                    }
                }
            }
        }
    }

    /// Returns the sender of a deferred message. If it was not recorded: the current sender, or the process itself where fields are
    /// protected.
    fn find_sender(&self, id: &str) -> Arc<str> {
        let known = self.state.origins.as_ref().and_then(|origins| origins.waiting.get(id));
        match known {
            Some(known) => known.clone(),
            None if !self.process.protected.is_empty() => PROCESS.into(),
            None => self.envelope.source.clone(),
        }
    }

    /// Returns true if an open exception is about this deferred message.
    fn has_mapping_exception(&self, id: &str) -> bool {
        self.state.exceptions.values().any(|exception| {
            exception.class == ExceptionClass::Mapping
                && exception.detail.get("message").and_then(Value::as_text) == Some(id)
        })
    }

    // ---- milestones and exceptions ----

    /// Records the milestones that the current state reaches, and clears their timers.
    fn mark_reached(&mut self) {
        let process = self.process;
        for (name, milestone) in &process.milestones {
            if !milestone.reached_in.contains(&self.state.status) || self.state.reached.contains(name) {
                continue;
            }
            self.change(Change::MilestoneReached { name: name.clone() });
            let timer: Arc<str> = format!("{MILESTONE}{name}").into();
            if self.state.timers.contains_key(&timer) {
                self.change(Change::TimerCleared { name: timer });
            }
            let late = |e: &Exception| {
                e.class == ExceptionClass::Late
                    && e.detail.get("milestone").and_then(Value::as_text) == Some(name)
            };
            self.close_exceptions(late, "the milestone was reached after all");
        }
    }

    fn mark_missed(&mut self, name: &str) -> Result<(), Rejection> {
        let process = self.process;
        let Some((name, milestone)) = process.milestones.get_key_value(name) else { return Ok(()) };
        let Some(within) = milestone.within else { return Ok(()) };
        self.change(Change::MilestoneMissed { name: name.clone() });
        let within = Value::from(format!("{}s", within.as_secs()));
        let summary =
            format!("milestone `{name}` was not reached in time; it is in state `{}`", self.state.status);
        let detail = Value::map([("milestone", Value::from(&**name)), ("within", within)]);
        self.open_exception(name, ExceptionClass::Late, None, summary, detail, &process.owner.team);
        for effect in &milestone.escalate {
            self.emit(effect, &Payload::empty())?;
        }
        Ok(())
    }

    /// Opens an exception and returns its number. `about` names its subject: an effect, a message, a state … An exception that reopens
    /// after a retry keeps the date of the first one.
    fn open_exception(
        &mut self,
        about: &str,
        class: ExceptionClass,
        effect: Option<EffectId>,
        summary: String,
        detail: Value,
        owner: &str,
    ) -> u64 {
        let number = exception_number(self.seq, self.exceptions);
        assert!(!self.state.exceptions.contains_key(&number), "exception {number} is open already");
        self.exceptions += 1;
        let owner = self.owner_or_team(owner);
        self.change(Change::Opened(Exception {
            number,
            class,
            effect,
            summary: summary.into(),
            detail,
            owner,
        }));
        let about: Arc<str> =
            format!("{} {about}", if effect.is_some() { "effect" } else { class.word() }).into();
        let known = self.state.troubles.iter().filter(|trouble| trouble.is_retried(&about));
        let first_at = known.map(|trouble| trouble.first_at).min().unwrap_or(self.envelope.at);
        self.change(Change::Dated { exception: number, about, first_at });
        number
    }

    /// Records that the problems behind these exceptions may persist although the exceptions are about to be closed.
    fn mark_persisting(&mut self, which: impl Fn(&Exception) -> bool) {
        let is_dated =
            |number: u64| self.state.troubles.iter().any(|trouble| trouble.exception == Some(number));
        let open = self.state.exceptions.values().filter(|exception| which(exception));
        let lasting: Vec<u64> = open.map(|exception| exception.number).filter(|n| is_dated(*n)).collect();
        for exception in lasting {
            self.change(Change::Lasts { exception });
        }
    }

    /// Returns `owner`, or the process's team if it is empty.
    fn owner_or_team(&self, owner: &str) -> Arc<str> {
        if owner.is_empty() { self.process.owner.team.clone() } else { owner.into() }
    }

    fn close_exceptions(&mut self, which: impl Fn(&Exception) -> bool, reason: &str) {
        let numbers: Vec<u64> =
            self.state.exceptions.values().filter(|e| which(e)).map(|e| e.number).collect();
        for exception in numbers {
            self.change(Change::Closed { exception, by: "process".into(), reason: reason.into() });
        }
    }
}

/// Returns true if a deferred message can never take effect, whatever a person does.
fn is_final(rejection: &Rejection) -> bool {
    use Rejection::{Forbidden, NotOwner, Outdated, Repeated};
    matches!(rejection, NotOwner { .. } | Outdated { .. } | Repeated { .. } | Forbidden(_))
}

#[cfg(test)]
mod tests;
