//! Finds the fields that a process reads from a given step onward, along the success path, up to the next external input.

use std::collections::BTreeSet;
use std::sync::Arc;

use syncline_expr::Expr;
use syncline_expr::mapping::Mapping;
use syncline_model::envelope::OutcomeClass;
use syncline_model::ownership::root;

use super::form::{ChoiceAction, HoldChoice};
use super::rules::FIGURES;
use super::{Hold, Process, StateDef, TimerDue, Transition, Trigger};

/// Collects the fields and results that a process reads from a step onward.
#[derive(Debug)]
pub(crate) struct Lookahead<'p> {
    process: &'p Process,
    fields: BTreeSet<String>,
    /// Effects whose results are read.
    steps: BTreeSet<String>,
    /// States, and effects called in a state, that were visited.
    seen: BTreeSet<(&'p str, &'p str)>,
    /// True if the search continues through states in which the process waits for input.
    passes_waits: bool,
}

impl<'p> Lookahead<'p> {
    pub(crate) fn of(process: &'p Process) -> Self {
        Self {
            process,
            fields: BTreeSet::new(),
            steps: BTreeSet::new(),
            seen: BTreeSet::new(),
            passes_waits: false,
        }
    }

    /// Makes the search follow every transition of the states that it reaches, including those that wait for input.
    pub(crate) fn pass_waits(&mut self) {
        self.passes_waits = true;
    }

    /// Returns the names of the fields.
    pub(crate) fn fields(self) -> BTreeSet<String> {
        self.fields
    }

    /// Returns the names of the effects whose results are read.
    pub(crate) fn steps(&self) -> BTreeSet<String> {
        self.steps.clone()
    }

    /// Adds all fields and the results of all systems if the process has rules, since its file does not say what those read.
    pub(crate) fn add_ruled(&mut self) {
        if self.process.rules.is_some() {
            self.fields.extend(self.process.fields.keys().cloned());
            let calls = self.process.effects.iter().filter(|(_, def)| def.send.is_none());
            self.steps.extend(calls.map(|(name, _)| name.to_string()));
        }
    }

    /// Adds the fields that an expression reads.
    pub(crate) fn add_expr(&mut self, expr: &Expr) {
        self.add_references(expr.references());
    }

    fn add_references(&mut self, references: Vec<Vec<String>>) {
        for path in references {
            let names = if *path[0] == *self.process.name {
                &mut self.fields
            } else if path[0] == "steps" {
                &mut self.steps
            } else {
                if path[0] == FIGURES {
                    self.add_ruled();
                }
                continue;
            };
            names.extend(path.into_iter().nth(1));
        }
    }

    fn add_assignments(&mut self, set: &[(Arc<str>, Mapping)]) {
        for (_, mapping) in set {
            self.add_references(mapping.references());
        }
    }

    /// Adds the fields that a hold reads.
    pub(crate) fn add_hold(&mut self, hold: &Hold) {
        hold.exprs().for_each(|expr| self.add_expr(expr));
    }

    /// Adds the fields that a choice sends with its command, or shows for confirmation.
    pub(crate) fn add_choice(&mut self, choice: &HoldChoice) {
        if let ChoiceAction::Command { input, .. } = &choice.act {
            self.add_references(input.references());
        }
        if let Some(confirm) = &choice.confirm {
            [&confirm.text].into_iter().chain(&confirm.amount).for_each(|expr| self.add_expr(expr));
        }
    }

    /// Adds the fields that the inputs of a hold set.
    pub(crate) fn add_form(&mut self, hold: &Hold) {
        self.fields.extend(hold.form.iter().map(|input| root(input.path.field()).to_owned()));
    }

    /// Adds the fields that an effect reads.
    pub(crate) fn add_effect(&mut self, name: &str) {
        let Some(def) = self.process.effects.get(name) else { return };
        let by = def.by.iter().flat_map(|by| [&by.0, &by.1]);
        let sent = def.send.iter().flat_map(|send| send.exprs());
        by.chain(&def.when).chain(&def.each).chain(sent).for_each(|expr| self.add_expr(expr));
        self.add_references(def.input.references());
        self.add_assignments(&def.keep);
    }

    /// Adds the fields read when one of these transitions is taken in `state`, and afterwards.
    pub(crate) fn add_transitions(&mut self, state: &'p str, transitions: &'p [Transition]) {
        for transition in transitions {
            let said = [&transition.when, &transition.second_person, &transition.undo];
            said.into_iter().flatten().for_each(|expr| self.add_expr(expr));
            self.add_assignments(&transition.set);
            transition.call.iter().for_each(|effect| self.add_success(state, effect));
            if let Some(to) = &transition.to {
                self.add_state(to);
            }
        }
    }

    /// Adds the fields read when an effect called in `state` succeeds.
    fn add_success(&mut self, state: &'p str, effect: &'p Arc<str>) {
        self.add_effect(effect);
        let (process, done) = (self.process, Trigger::Effect(effect.clone(), OutcomeClass::Ok));
        let here = process.states.get(state).and_then(|state| state.on.get(&done));
        if self.seen.insert((state, effect)) {
            for transitions in here.into_iter().chain(process.anywhere.get(&done)) {
                self.add_transitions(state, transitions);
            }
        }
    }

    /// Adds the fields read on entering a state, and afterwards.
    pub(crate) fn add_state(&mut self, name: &'p Arc<str>) {
        let Some(state) = self.process.states.get(name) else { return };
        if !self.seen.insert((name, "")) {
            return;
        }
        let StateDef { set, call, always, on, timers, hold, .. } = state;
        self.add_assignments(set);
        if let Some(hold) = hold {
            self.add_hold(hold);
        }
        for timer in timers {
            if let TimerDue::At { time, .. } = &timer.due {
                self.add_expr(time);
            }
        }
        self.add_transitions(name, always);
        for effect in call {
            self.add_effect(effect);
        }
        for (trigger, transitions) in on {
            let by_itself = match trigger {
                Trigger::Effect(_, class) => *class == OutcomeClass::Ok,
                Trigger::Settled | Trigger::InSync => true,
                _ => false,
            };
            if by_itself || self.passes_waits {
                self.add_transitions(name, transitions);
            }
        }
    }
}
