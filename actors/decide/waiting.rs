//! Detects stalled instances. A running instance must always wait for something definite: an effect, a timer of its state, a person, or a
//! message if its state declares that (`rests`). If there is nothing, an exception of class `stalled` is opened.
//!
//! Milestone timers do not count, because they only report delays. Neither do exceptions whose resolution does not move the instance:
//! missed milestones and conflicts about fields.
//!
//! A state in which typed rules make calls waits only for those calls, or for the answer to a letter among them.
//!
//! Messages that wait for an instance that never begins open an exception too.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use syncline_model::builtin::approval::APPROVAL;
use syncline_model::decision::{Change, Ending, Exception, ExceptionClass, Rejection};
use syncline_model::entity::State;
use syncline_model::envelope::{Body, Envelope, Intervention, TimerFired};
use syncline_model::id::EntityId;
use syncline_model::ownership::{OPERATOR, SyncStatus};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::{Draft, MILESTONE, Payload};
use crate::process::{Process, StateDef, Transition, Trigger};

/// Maximum time that messages wait for their instance to begin before an exception opens.
#[doc(hidden)]
pub const UNCLAIMED_MAX: Duration = Duration::from_hours(24);

/// Name of the timer message that makes an instance check whether it is stranded. No record sets this timer; the host sends it.
const LOOK: &str = "stalled";

/// Returns true if a running instance waits for nothing definite and no exception says so. O(timers + exceptions); evaluates no expression.
pub fn is_stranded(process: &Process, state: &State) -> bool {
    let def = process.states.get(&state.status);
    is_live(state) && !is_awaited(process, def, state) && !state.exceptions.values().any(is_stalled)
}

/// Returns true if messages have waited too long, since `since`, for an instance that has not begun, and no exception reports it yet. Their key may
/// be wrong.
pub fn is_unclaimed(state: &State, since: Timestamp, now: Timestamp) -> bool {
    waits_unclaimed(state) && now.since(since) >= UNCLAIMED_MAX
}

/// Returns true if messages wait for an instance that has not begun, and no `stalled` exception is open.
fn waits_unclaimed(state: &State) -> bool {
    !state.has_begun()
        && state.ending.is_none()
        && !state.deferred.is_empty()
        && !state.exceptions.values().any(is_stalled)
}

/// Builds the message that makes an instance check whether it is stranded. A stranded instance opens an exception of class `stalled`; any
/// other rejects the message as stale, which is not journaled.
pub fn build_stranded_check(subject: &EntityId, state: &State, at: Timestamp) -> Envelope {
    Envelope {
        id: format!("{LOOK}/{}", state.seq).into(),
        source: "timer".into(),
        subject: subject.clone(),
        correlation_id: state.correlation_id.clone(),
        causation_id: None,
        traceparent: None,
        time: None,
        at,
        remember_ms: None,
        body: Body::Timer(TimerFired { name: LOOK.into(), token: 0 }),
        evidence: None,
    }
}

/// The ways in which a person can move an instance on, besides those that its exception offers.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct RecoveryOptions {
    /// States that the instance can be sent to.
    pub to: BTreeSet<Arc<str>>,
    /// True if the instance can be cancelled.
    pub cancel: bool,
    /// Commands that the current state accepts.
    pub commands: BTreeSet<Arc<str>>,
}

/// Returns what a person can do about the instance `subject` in its current state.
pub fn list_recovery_options(
    process: &Process,
    subject: &EntityId,
    state: &State,
    at: Timestamp,
) -> RecoveryOptions {
    if !is_live(state) {
        return RecoveryOptions::default();
    }
    let envelope = Envelope { source: OPERATOR.into(), ..build_stranded_check(subject, state, at) };
    Draft::new(process, state, &envelope).list_recovery_options()
}

fn is_live(state: &State) -> bool {
    state.has_begun() && state.ending.is_none() && !crate::process::personal::is_erased(state)
}

fn is_stalled(exception: &Exception) -> bool {
    exception.class == ExceptionClass::Stalled
}

/// Returns true if the instance waits for something other than an exception of class `stalled`.
fn is_awaited(process: &Process, def: Option<&StateDef>, state: &State) -> bool {
    if def.is_some_and(|def| def.hold.is_some()) {
        // A person must act as long as the state lasts; an approval must not disappear.
        return state.exceptions.values().any(|exception| exception.class == ExceptionClass::Hold);
    }
    if def.is_some_and(|def| is_moved_by_calls(process, def)) {
        return def.is_some_and(|def| has_call(def, state)) || find_request(process, state).is_some();
    }
    !state.pending.is_empty()
        || def.is_some_and(|def| def.rests)
        || state.timers.keys().any(|name| !name.starts_with(MILESTONE))
        || state.exceptions.values().any(|exception| advances_instance(exception.class))
        || (process.is_master_data && super::sync::is_braked(state))
        || def.is_some_and(|def| awaits_next_change(process, def, state))
}

/// Returns true if only the calls of a state can move a record on.
fn is_moved_by_calls(process: &Process, def: &StateDef) -> bool {
    process.rules.is_some() && !def.call.is_empty() && def.timers.is_empty()
}

/// Returns true if one of a state's calls is under way, or waits for a person.
fn has_call(def: &StateDef, state: &State) -> bool {
    state.pending.values().chain(state.parked.values()).any(|effect| def.call.contains(&effect.name))
}

/// Returns the letter whose answer a record with typed rules waits for.
fn find_request(process: &Process, state: &State) -> Option<&'static str> {
    (process.rules.as_ref()?.book.find_request)(&state.status, &state.fields)
}

/// Returns true if a record waits for a subscriber whose update failed, in a process without `waits_for`. Such a process cannot say where
/// it rests, so the next change of the record, which sends the update again, counts as something to wait for.
fn awaits_next_change(process: &Process, def: &StateDef, state: &State) -> bool {
    let mut systems = state.origins.iter().flat_map(|origins| origins.systems.values());
    def.on.contains_key(&Trigger::InSync)
        && systems.any(|known| matches!(known.stand, SyncStatus::Failed { .. }))
        && !process.declares_waits()
}

/// Returns true if resolving an exception of this class moves the instance on.
fn advances_instance(class: ExceptionClass) -> bool {
    !matches!(class, ExceptionClass::Late | ExceptionClass::Conflict | ExceptionClass::Stalled)
}

impl<'a> Draft<'a> {
    /// Checks, at the end of a decision, that the instance still waits for something; opens or closes the `stalled` exception. `before` is
    /// the state before the message.
    ///
    /// # Errors
    /// A person's decision other than a retry would leave the instance stranded. Nothing was changed; the rejection lists the alternatives.
    pub(super) fn check_stranded(&mut self, def: Option<&StateDef>, before: &State) -> Result<(), Rejection> {
        if self.state.ending.is_some() {
            self.recover();
        }
        if !is_live(&self.state) {
            return Ok(());
        }
        let is_told = self.state.exceptions.values().any(is_stalled);
        if is_awaited(self.process, def, &self.state) {
            if is_told {
                self.close_exceptions(is_stalled, "the process continues");
            }
            if def.is_some_and(|def| def.rests || def.hold.is_some()) {
                self.recover();
            }
            return Ok(());
        }
        if is_told {
            return Ok(());
        }
        if let Body::Intervention(Intervention { action, .. }) = &self.envelope.body
            && !action.follows_process()
            && !is_stranded(self.process, before)
        {
            let number = action.exception();
            return Err(self.reject_stranded(number.and_then(|number| before.exceptions.get(&number))));
        }
        let choices = self.list_recovery_options();
        self.open_stalled(&choices);
        Ok(())
    }

    /// Checks a decision that has closed an exception about `name`, which is an effect or a message. A person cannot stand in for another
    /// record, so no answer would come any more if this was the letter that the state waits on, or the answer to it.
    pub(super) fn check_answer_comes(&self, name: &str) -> Result<(), Rejection> {
        let def = self.process.states.get(&self.state.status);
        let (Some(def), Some(request)) = (def, find_request(self.process, &self.state)) else {
            return Ok(());
        };
        let is_needed = name == request || def.waits_for.iter().any(|answer| **answer == *name);
        let mut calls = self.state.pending.values().chain(self.state.parked.values());
        let has_moved = self.changes.iter().any(|change| matches!(change, Change::Entered { .. }));
        if !is_needed || has_moved || calls.any(|effect| *effect.name == *request) {
            return Ok(());
        }
        let choices = self.list_recovery_options().describe(Some(ExceptionClass::Stalled)).into();
        Err(Rejection::Stranded { state: self.state.status.clone(), choices })
    }

    /// Opens a `stalled` exception that lists what a person can do.
    pub(super) fn open_stalled(&mut self, choices: &RecoveryOptions) {
        let summary = format!(
            "the process cannot continue from state `{}`: {}",
            self.state.status,
            choices.describe(Some(ExceptionClass::Stalled))
        );
        let detail = Value::map([
            ("to", Value::list(choices.to.iter().map(|state| Value::from(&**state)))),
            ("cancel", Value::Bool(choices.cancel)),
        ]);
        let status = self.state.status.clone();
        self.open_exception(&status, ExceptionClass::Stalled, None, summary, detail, "");
    }

    /// Returns true if this is the check of [`is_unclaimed`], and messages wait.
    pub(super) fn is_unclaimed_check(&self, fired: &TimerFired) -> bool {
        *fired.name == *LOOK && waits_unclaimed(&self.state)
    }

    /// Opens an exception about messages that wait for an instance that has not begun.
    pub(super) fn open_unclaimed(&mut self) {
        let names: BTreeSet<&str> = self.state.deferred.iter().map(|waiting| waiting.body.name()).collect();
        let names: Vec<String> = names.into_iter().map(|name| format!("`{name}`")).collect();
        let summary = format!(
            "{} came for this {}, which has not begun: is the number right? Closing this drops what waits.",
            names.join(", "),
            self.process.name
        );
        self.open_exception("unclaimed", ExceptionClass::Stalled, None, summary, Value::Null, "");
    }

    /// Records that an instance that rests, is held or has ended has overcome the problems that were being retried.
    fn recover(&mut self) {
        if self.state.pending.is_empty()
            && self.state.troubles.iter().any(|trouble| trouble.exception.is_none())
        {
            self.change(Change::Recovered);
        }
    }

    /// Returns true if this is the check for stranded instances and the instance is stranded.
    pub(super) fn is_stranded_check(&self, fired: &TimerFired) -> bool {
        *fired.name == *LOOK && is_stranded(self.process, &self.state)
    }

    /// Builds the rejection of a decision about `exception` that would strand the instance.
    pub(super) fn reject_stranded(&self, exception: Option<&Exception>) -> Rejection {
        let state = self.state.status.clone();
        Rejection::Stranded {
            state,
            choices: self.list_recovery_options().describe(exception.map(|exception| exception.class)).into(),
        }
    }

    pub(super) fn list_recovery_options(&self) -> RecoveryOptions {
        let process = self.process;
        if !is_live(&self.state) || self.state.compensating.is_some() || *process.name == *APPROVAL {
            return RecoveryOptions::default();
        }
        let mut to: BTreeSet<Arc<str>> =
            self.list_onward().filter_map(|transition| transition.to.clone()).collect();
        // Entering a hold again would change nothing.
        if process.states.get(&self.state.status).is_some_and(|state| state.hold.is_none()) {
            to.insert(self.state.status.clone());
        }
        to.retain(|state| self.check_entry(state).is_ok());
        let own = process.states.get(&self.state.status).into_iter().flat_map(|state| state.on.keys());
        let commands = own.filter_map(|trigger| match trigger {
            Trigger::Message(name) if process.messages.get(name).is_some_and(|def| def.is_command) => {
                Some(name.clone())
            }
            _ => None,
        });
        RecoveryOptions { to, cancel: self.find_cancellation().is_some(), commands: commands.collect() }
    }

    /// Returns the transitions whose target a person may choose. Those triggered by commands are excluded: their guards decide who may send
    /// the command.
    fn list_onward(&self) -> impl Iterator<Item = &'a Transition> {
        let asks = move |trigger: &Trigger| match trigger {
            Trigger::Message(name) => self.process.messages.get(name).is_some_and(|def| def.is_command),
            Trigger::InSync | Trigger::OutOfSync => true, // depends on the subscribers, not on a person
            _ => false,
        };
        let state = self.process.states.get(&self.state.status);
        let triggered = self.list_triggered().filter(move |(trigger, _)| !asks(trigger)).map(|(_, way)| way);
        let timers = state.into_iter().flat_map(|state| &state.timers).flat_map(|timer| &timer.then);
        let always = state.into_iter().flat_map(|state| &state.always);
        triggered
            .chain(timers)
            .chain(always)
            .filter(move |way| way.undo.is_none() && self.passes_guard(way, &Payload::empty()) == Ok(true))
    }

    /// Returns every transition that a message or event can trigger in the current state.
    pub(super) fn list_triggered(&self) -> impl Iterator<Item = (&'a Trigger, &'a Transition)> {
        let process = self.process;
        let state = process.states.get(&self.state.status).into_iter().flat_map(|state| &state.on);
        let each =
            |(trigger, ways): (&'a Trigger, &'a Vec<Transition>)| ways.iter().map(move |way| (trigger, way));
        state
            .chain(&process.anywhere)
            .flat_map(each)
            .filter(move |(_, way)| !way.except.contains(&self.state.status))
    }

    /// Returns the transition by which a message cancels the instance, with its trigger: one that starts a compensation or ends in `cancelled`.
    pub(super) fn find_cancellation(&self) -> Option<(&'a Trigger, &'a Transition)> {
        let ends = |way: &Transition| {
            let target = way.to.as_ref().and_then(|to| self.process.states.get(to));
            target.is_some_and(|state| state.end == Some(Ending::Cancelled))
        };
        let payload = Payload::from_cancellation("", "");
        self.list_triggered()
            .filter(|(trigger, way)| {
                matches!(trigger, Trigger::Message(_)) && (way.undo.is_some() || ends(way))
            })
            .find(|(_, way)| self.passes_guard(way, &payload) == Ok(true))
    }

    /// Moves the instance to a state that a person has chosen.
    pub(super) fn move_to_state(
        &mut self,
        by: &Intervention,
        exception: &Exception,
        to: &Arc<str>,
    ) -> Result<(), Rejection> {
        let choices = self.list_recovery_options();
        if !choices.to.contains(to) {
            let (from, choices) = (&self.state.status, choices.describe(Some(exception.class)));
            let problem = format!("state `{to}` cannot follow `{from}`: {choices}");
            return Err(Rejection::Expression(problem.into()));
        }
        self.check_entry(to)?;
        self.close(by, exception);
        self.enter_state(to, &Payload::empty())
    }

    /// Cancels the instance, as a cancelling message would.
    pub(super) fn cancel(&mut self, by: &Intervention, exception: &Exception) -> Result<(), Rejection> {
        let can_be = is_live(&self.state) && self.state.compensating.is_none();
        let Some((_, way)) = self.find_cancellation().filter(|_| can_be) else {
            let (state, choices) =
                (&self.state.status, self.list_recovery_options().describe(Some(exception.class)));
            let problem = format!("it cannot be cancelled from state `{state}`: {choices}");
            return Err(Rejection::Expression(problem.into()));
        };
        // A call that may have been applied stays open: the compensation waits until a person has checked it.
        let parked = self.state.parked.get(&exception.number);
        if !(way.undo.is_some()
            && parked.is_some_and(|effect| self.blocks_compensation(exception.number, effect)))
        {
            self.close(by, exception);
        }
        self.take_transition(way, &Payload::from_cancellation(&by.by, &by.reason))
    }
}

impl RecoveryOptions {
    /// Describes the choices in a sentence for the person, including those that an exception of `class` offers.
    fn describe(&self, class: Option<ExceptionClass>) -> String {
        use ExceptionClass::{Compensation, DeadLetter, Failure, Hold, Mapping, Stalled};
        let names = |names: &BTreeSet<Arc<str>>| {
            names.iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ")
        };
        let own = class.and_then(|class| match class {
            Hold | Stalled => Some("try it again"),
            DeadLetter | Failure | Compensation | Mapping => Some("try it again, or give the step's result"),
            _ => None,
        });
        let mut ways: Vec<String> = own.map(str::to_owned).into_iter().collect();
        if !self.to.is_empty() {
            ways.push(format!("continue in one of {}", names(&self.to)));
        }
        if !self.commands.is_empty() {
            ways.push(format!("send it a command: {}", names(&self.commands)));
        }
        if self.cancel {
            ways.push("cancel it".to_owned());
        }
        if ways.is_empty() { "see its timeline".to_owned() } else { ways.join("; ") }
    }
}
