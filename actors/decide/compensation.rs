//! Compensation: undoes completed steps one at a time, in the reverse order of their success.

use std::sync::Arc;

use syncline_model::decision::{Change, Effect, ExceptionClass, Rejection};
use syncline_model::entity::Step;
use syncline_model::envelope::{Outcome, OutcomeClass};
use syncline_model::value::Value;

use super::{Draft, Payload};
use crate::process::Trigger;

/// Number of steps kept per name if they have no undo. Long-lived entities repeat the same steps forever.
const STEPS_KEPT: usize = 16;

impl Draft<'_> {
    /// Drops the oldest steps of a name without undo beyond [`STEPS_KEPT`].
    pub(super) fn drop_old_steps(&mut self, name: &str) {
        if self.process.effects.get(name).is_none_or(|def| def.undo.is_some()) {
            return;
        }
        let of_name = self.state.steps.iter().filter(|step| &*step.name == name);
        let effects: Vec<_> = of_name.map(|step| step.effect).collect();
        for effect in effects.iter().take(effects.len().saturating_sub(STEPS_KEPT)) {
            self.change(Change::Forgotten { effect: *effect });
        }
    }

    /// Starts the compensation and cancels pending effects. Those that succeed all the same are undone when their outcomes arrive.
    pub(super) fn begin_compensation(&mut self, reason: Arc<str>) {
        if self.state.compensating.is_some() {
            return;
        }
        self.change(Change::Compensating { reason });
        let pending: Vec<_> = self.state.pending.keys().copied().collect();
        for effect in pending {
            self.change(Change::CalledOff { effect });
        }
        // The system has rejected these calls, so nothing is to be undone; and they must not be sent any more.
        let rejected: Vec<u64> = self
            .state
            .parked
            .iter()
            .filter(|(_, effect)| effect.undoes.is_none())
            .map(|(number, _)| *number)
            .collect();
        self.close_exceptions(
            |exception| exception.class == ExceptionClass::Failure && rejected.contains(&exception.number),
            "the instance was cancelled",
        );
        self.leave_doubtful_calls();
    }

    /// Replaces the exceptions about calls that may have been applied and have no undo. Trying such a call again could only apply it to an
    /// instance that is cancelled, so a person is asked to look in the other system instead.
    fn leave_doubtful_calls(&mut self) {
        let is_doubtful = |number: &u64, effect: &Effect| {
            let open = self.state.exceptions.get(number);
            let is_dead = open.is_some_and(|open| open.class == ExceptionClass::DeadLetter);
            is_dead && effect.undoes.is_none() && !self.can_be_undone(effect)
        };
        let parked = self.state.parked.iter().filter(|(number, effect)| is_doubtful(number, effect));
        let doubtful: Vec<_> = parked.map(|(number, effect)| (*number, effect.clone())).collect();
        for (number, effect) in doubtful {
            self.close_exceptions(|exception| exception.number == number, "the instance was cancelled");
            let Effect { name, connector, operation, input, .. } = effect;
            let summary = format!(
                "{connector}.{operation} ({name}) may have been applied, and nothing undoes it: look there, then mark this as done"
            );
            let detail = Value::map([("input", input)]);
            self.open_exception(&name, ExceptionClass::Compensation, None, summary, detail, "");
        }
    }

    /// Undoes the next step once no relevant effect is pending; ends the compensation when no step is left.
    pub(super) fn compensate_next(&mut self) -> Result<(), Rejection> {
        if self.state.compensating.is_none() || !self.list_awaited().is_empty() {
            return Ok(());
        }
        if self.state.parked.iter().any(|(number, effect)| self.blocks_compensation(*number, effect)) {
            return Ok(()); // A person must first say what became of the step: the order is guaranteed.
        }
        if let Some(step) = self.next_to_undo() {
            if let Err(problem) = self.undo(&step) {
                self.open_undo_exception(&step, &problem);
            }
            return Ok(());
        }
        self.change(Change::Compensated);
        self.trigger(&Trigger::Compensated, &Payload::empty())?;
        Ok(())
    }

    /// Returns the pending effects that must end before the next step is undone: compensating calls, and effects that have an undo. Others,
    /// such as a notice about the cancellation, do not count.
    fn list_awaited(&self) -> Vec<syncline_model::id::EffectId> {
        self.state
            .pending
            .values()
            .filter(|effect| effect.undoes.is_some() || self.can_be_undone(effect))
            .map(|e| e.id)
            .collect()
    }

    /// Returns true if a person must decide about a call before the compensation continues: the call is a failed undo, or it may have been applied
    /// although it got no answer. A retry under the same key finds out; if the call was applied, it is then undone.
    pub(super) fn blocks_compensation(&self, exception: u64, effect: &Effect) -> bool {
        let is_dead = || {
            let open = self.state.exceptions.get(&exception);
            open.is_some_and(|open| open.class == ExceptionClass::DeadLetter)
        };
        effect.undoes.is_some() || (self.can_be_undone(effect) && is_dead())
    }

    fn can_be_undone(&self, effect: &Effect) -> bool {
        self.process.effects.get(&effect.name).is_some_and(|def| def.undo.is_some())
    }

    fn next_to_undo(&self) -> Option<Step> {
        let has_undo = |step: &&Step| {
            !step.undone && self.process.effects.get(&step.name).is_some_and(|def| def.undo.is_some())
        };
        self.state.steps.iter().rev().find(has_undo).cloned()
    }

    fn undo(&mut self, step: &Step) -> Result<(), Rejection> {
        debug_assert!(!step.undone, "a step must be undone only once");
        debug_assert!(
            self.state.pending.values().all(|effect| effect.undoes.is_none()),
            "steps must be undone one at a time"
        );
        let process = self.process;
        let undo = process
            .effects
            .get(&step.name)
            .and_then(|def| def.undo.as_ref())
            .expect("it was found by its undo");
        let def = process.effects.get(undo).expect("the checker has seen that every effect exists");
        let effect = self.build_effect(undo, def, &Payload::from_step(step), None)?;
        self.change(Change::Emitted(Effect { undoes: Some(step.effect), ..effect }));
        Ok(())
    }

    /// Opens an exception when the input of a compensating call cannot be computed. Nothing has been sent; a person undoes the step or
    /// retries.
    fn open_undo_exception(&mut self, step: &Step, problem: &Rejection) {
        let process = self.process;
        let Some(def) = process.effects.get(&step.name) else { return };
        let Some((name, undo)) = def.undo.as_ref().and_then(|undo| process.effects.get_key_value(undo))
        else {
            return;
        };
        let effect = Effect {
            id: self.next_effect(),
            name: name.clone(),
            connector: undo.connector.clone(),
            operation: undo.operation.clone(),
            input: Value::Null,
            undoes: Some(step.effect),
            due: self.envelope.at,
        };
        let summary = format!("`{}` cannot be undone: {problem}", step.name);
        let detail = Value::map([("input", step.input.clone()), ("answer", step.result.clone())]);
        let class = ExceptionClass::Compensation;
        let exception = self.open_exception(name, class, Some(effect.id), summary, detail, "");
        self.change(Change::Parked { exception, effect });
    }

    /// Handles the outcome of a compensating call: anything but success opens an exception.
    pub(super) fn handle_undo_outcome(&mut self, effect: &Effect, outcome: &Outcome) {
        if outcome.class != OutcomeClass::Ok {
            self.open_for_effect(effect, outcome, ExceptionClass::Compensation, "");
        }
    }
}
