//! Determines in which states an instance can wait for external messages, and which states it is certain to leave.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_model::envelope::OutcomeClass;

use super::{FailurePath, Process, StateDef, Transition, Trigger};

impl Process {
    /// Sets [`StateDef::rests`] for each state: true if the state has `waits_for`. If no state of the definition has it, the definition
    /// predates the keyword; then an instance may rest wherever only a message leads on.
    pub(super) fn set_rests(&mut self) {
        let says = self.declares_waits() || self.rules.is_some();
        let anywhere = &self.anywhere;
        for (name, state) in &mut self.states {
            state.rests = if says {
                !state.waits_for.is_empty()
            } else {
                !leaves_by_itself(state) && accepts_messages(name, state, anywhere)
            };
        }
    }

    /// Returns true if any state has `waits_for`.
    pub(crate) fn declares_waits(&self) -> bool {
        self.states.values().any(|state| !state.waits_for.is_empty())
    }

    /// Returns true if an instance is certain to leave the state `name`, or a person is asked. O(size of the state).
    pub(super) fn is_certain_to_continue(&self, name: &Arc<str>, state: &StateDef) -> bool {
        let answers = |(trigger, transitions): (&Trigger, &Vec<Transition>)| match trigger {
            Trigger::Effect(effect, OutcomeClass::Ok) => {
                has_exit(transitions) && self.is_failure_handled(state, effect)
            }
            Trigger::Settled | Trigger::Compensated | Trigger::InSync => has_exit(transitions),
            _ => false,
        };
        let begins = |(trigger, transitions): (&Trigger, &Vec<Transition>)| {
            let Trigger::Message(message) = trigger else { return false };
            let starts = self.messages.get(message).is_some_and(|def| def.starts);
            *name == self.initial && starts && has_exit(transitions)
        };
        state.end.is_some()
            || state.hold.is_some()
            || !state.waits_for.is_empty()
            || has_exit(&state.always)
            || state.timers.iter().any(|timer| has_exit(&timer.then))
            || state.on.iter().chain(&self.anywhere).any(answers)
            || state.on.iter().any(begins)
    }

    /// Returns true if a failure of `effect` opens an exception or leaves the state.
    fn is_failure_handled(&self, state: &StateDef, effect: &Arc<str>) -> bool {
        let is_ignored = self.effects.get(effect).is_some_and(|def| def.failure == FailurePath::Ignore);
        let leads_on = |class| {
            let trigger = Trigger::Effect(effect.clone(), class);
            state
                .on
                .get(&trigger)
                .or_else(|| self.anywhere.get(&trigger))
                .is_some_and(|found| has_exit(found))
        };
        !is_ignored || [OutcomeClass::Failed, OutcomeClass::Dead].into_iter().all(leads_on)
    }
}

/// Returns true if a transition leads to a state, unless the last one is an unconditional stay.
fn has_exit(transitions: &[Transition]) -> bool {
    let stays = transitions.last().is_some_and(|last| last.when.is_none() && last.to.is_none());
    !stays && transitions.iter().any(|transition| transition.to.is_some())
}

/// Returns true if an effect or compensation started in the state leads out of it.
fn leaves_by_itself(state: &StateDef) -> bool {
    state.on.iter().any(|(trigger, transitions)| match trigger {
        Trigger::Effect(_, OutcomeClass::Ok) | Trigger::Settled | Trigger::Compensated | Trigger::InSync => {
            has_exit(transitions)
        }
        _ => false,
    })
}

/// Returns true if the state accepts any message other than a cancellation.
fn accepts_messages(
    name: &Arc<str>,
    state: &StateDef,
    anywhere: &BTreeMap<Trigger, Vec<Transition>>,
) -> bool {
    let takes = |(trigger, transitions): (&Trigger, &Vec<Transition>)| {
        let meant = |transition: &Transition| transition.undo.is_none() && !transition.except.contains(name);
        matches!(trigger, Trigger::Message(_)) && transitions.iter().any(meant)
    };
    state.on.iter().chain(anywhere).any(takes)
}
