//! Moves an instance between its states: guards, transitions, entry actions and the end.

use std::sync::Arc;

use syncline_expr::mapping::Mapping;
use syncline_model::decision::{Change, Ending, Exception, ExceptionClass, Rejection};

use super::{Draft, HOPS_MAX, MILESTONE, Payload, TriggerResult};
use crate::process::{StateDef, Transition, Trigger};

impl<'a> Draft<'a> {
    /// Starts the instance: enters the initial state, sets the timers of milestones and runs the entry actions.
    pub(super) fn begin_instance(&mut self) -> Result<(), Rejection> {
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
    pub(super) fn trigger(
        &mut self,
        trigger: &Trigger,
        payload: &Payload,
    ) -> Result<TriggerResult, Rejection> {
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

    pub(super) fn take_first(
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

    pub(super) fn passes_guard(&self, transition: &Transition, payload: &Payload) -> Result<bool, Rejection> {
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

    pub(super) fn take_transition(
        &mut self,
        transition: &'a Transition,
        payload: &Payload,
    ) -> Result<(), Rejection> {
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

    pub(super) fn enter_state(&mut self, to: &Arc<str>, payload: &Payload) -> Result<(), Rejection> {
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
    pub(super) fn leave_state(&mut self) {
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
    pub(super) fn run_entry_actions(&mut self, payload: &Payload) -> Result<(), Rejection> {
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
        self.stay_in(state, payload, |draft| state.call.iter().try_for_each(|name| draft.emit(name, payload)))
    }

    /// Sets the timers of the state just entered and emits its calls. Then ends the instance, moves on at once, or opens the hold.
    pub(super) fn stay_in(
        &mut self,
        state: &'a StateDef,
        payload: &Payload,
        emit_calls: impl FnOnce(&mut Self) -> Result<(), Rejection>,
    ) -> Result<(), Rejection> {
        self.set_timers(state)?;
        emit_calls(self)?;
        if let Some(ending) = state.end {
            self.end_instance(ending);
            return Ok(());
        }
        if self.take_first(&state.always, payload)? != TriggerResult::Taken {
            self.begin_hold(state, payload)?;
        }
        Ok(())
    }

    pub(super) fn end_instance(&mut self, ending: Ending) {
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

    pub(super) fn assign(&mut self, set: &[(Arc<str>, Mapping)], payload: &Payload) -> Result<(), Rejection> {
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
}
