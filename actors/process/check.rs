//! Checks a parsed definition: unknown targets, states that cannot be reached or left, failures without a transition, undeclared fields,
//! variables used where they have no value.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use syncline_expr::Expr;
use syncline_expr::mapping::Mapping;
use syncline_model::builtin::approval::APPROVAL;
use syncline_model::document::{Place, Problem, Severity, path_of_key, suggest_among};
use syncline_model::envelope::OutcomeClass;

use super::rules::FIGURES;
use super::{
    EffectDef, FailurePath, Field, FieldKind, OutOfTurn, Process, SendDef, StateDef, TimerDue, Transition,
    Trigger,
};

mod amount;
mod asks;
mod close;
mod form;
mod lints;
mod masks;
mod owners;
mod page;
mod people;
mod reads;
mod rules;
mod search;
mod types;

/// Returns all problems of `process`, errors and warnings. O(size of the definition).
pub fn check(process: &Process) -> Vec<Problem> {
    let mut checker = ProcessChecker { process, problems: Vec::new() };
    checker.check_targets();
    if let Some(rules) = &process.rules {
        checker.check_rules(rules);
        checker.check_expressions();
    } else {
        checker.check_reachability();
        checker.check_starts();
        checker.check_states();
        checker.check_failures();
        checker.check_compensation();
        checker.check_unused();
        checker.check_expressions();
        checker.run_lints();
    }
    checker.check_owners();
    checker.check_masks();
    checker.check_people();
    checker.check_forms();
    checker.check_command_data();
    checker.check_search();
    checker.check_amount();
    checker.check_types();
    checker.check_close();
    // A mistake elsewhere may be all that is wrong with a state that seems to lead nowhere.
    if checker.problems.iter().any(|problem| problem.severity == Severity::Error) {
        checker.problems.retain(|problem| !problem.message.starts_with(STRANDS));
    }
    checker.problems
}

/// Begins the warning about a state that an instance may never leave.
const STRANDS: &str = "an instance can get stuck";

struct ProcessChecker<'p> {
    process: &'p Process,
    problems: Vec<Problem>,
}

/// The variables that have a value where an expression is used.
#[derive(Clone, Copy)]
struct KnownVariables {
    data: bool,
    result: bool,
    step: bool,
}

const FIELDS_ONLY: KnownVariables = KnownVariables { data: false, result: false, step: false };

impl<'p> ProcessChecker<'p> {
    fn error(&mut self, place: &Place, path: impl Into<String>, message: String, fix: impl Into<String>) {
        self.report(Severity::Error, place, path.into(), message, fix.into());
    }

    fn warn(&mut self, place: &Place, path: impl Into<String>, message: String, fix: impl Into<String>) {
        self.report(Severity::Warning, place, path.into(), message, fix.into());
    }

    fn report(&mut self, severity: Severity, place: &Place, path: String, message: String, fix: String) {
        self.problems.push(Problem { place: place.clone(), path, message, fix: Some(fix), severity });
    }

    /// Returns every transition with its state (`None` for `anywhere`), its trigger's variables, and its path.
    fn list_transitions(&self) -> Vec<(Option<&'p Arc<str>>, KnownVariables, String, &'p Transition)> {
        let mut all = Vec::new();
        for (name, state) in &self.process.states {
            for (trigger, transitions) in &state.on {
                let path = path_of_key(&format!("states.{name}.on"), &trigger.word());
                all.extend(transitions.iter().map(|t| (Some(name), trigger.variables(), path.clone(), t)));
            }
            all.extend(
                state.always.iter().map(|t| (Some(name), FIELDS_ONLY, format!("states.{name}.always"), t)),
            );
            for timer in &state.timers {
                let path = format!("states.{name}.{}", timer.due.word());
                all.extend(timer.then.iter().map(|t| (Some(name), FIELDS_ONLY, path.clone(), t)));
            }
        }
        for (trigger, transitions) in &self.process.anywhere {
            let path = path_of_key("anywhere", &trigger.word());
            all.extend(transitions.iter().map(|t| (None, trigger.variables(), path.clone(), t)));
        }
        all
    }

    fn check_targets(&mut self) {
        let process = self.process;
        self.require_state(&process.initial_place, "initial", &process.initial);
        for (_, _, path, transition) in self.list_transitions() {
            for to in transition.to.iter().chain(&transition.except) {
                self.require_state(&transition.place, &path, to);
            }
            for effect in &transition.call {
                self.require_effect(&transition.place, &path, effect);
            }
        }
        for (name, state) in &process.states {
            for effect in &state.call {
                self.require_effect(&state.place, &format!("states.{name}.call"), effect);
            }
            for (trigger, transitions) in &state.on {
                let place = transitions.first().map_or(&state.place, |first| &first.place);
                self.require_trigger(place, &format!("states.{name}.on"), trigger);
            }
        }
        for (trigger, transitions) in &process.anywhere {
            let place = transitions.first().map_or(&process.place, |first| &first.place);
            self.require_trigger(place, "anywhere", trigger);
        }
        for (name, effect) in &process.effects {
            if let Some(undo) = &effect.undo {
                self.require_effect(&effect.place, &format!("effects.{name}.undo"), undo);
            }
        }
        for (name, milestone) in &process.milestones {
            for state in &milestone.reached_in {
                self.require_state(&milestone.place, &format!("milestones.{name}.reached_in"), state);
            }
            for effect in &milestone.escalate {
                self.require_effect(&milestone.place, &format!("milestones.{name}.escalate"), effect);
            }
        }
        if let Some(goal) = &process.goal {
            let names: Vec<&str> = process.milestones.keys().map(|name| &**name).collect();
            self.require_known(&goal.place, "goal", "milestone", &goal.value, &names);
        }
        self.check_usual_path();
    }

    fn check_usual_path(&mut self) {
        let (process, key) = (self.process, "usual_path");
        for (index, step) in process.usual_path.iter().enumerate() {
            let (name, earlier) = (&step.value, &process.usual_path[..index]);
            self.require_state(&step.place, key, name);
            let Some(state) = process.states.get(name.as_str()) else { continue };
            let before = earlier.last().filter(|before| process.states.contains_key(before.value.as_str()));
            let before = before.filter(|_| process.rules.is_none());
            let fault = if state.is_transient() {
                format!("no entity stays in `{name}`")
            } else if earlier.iter().any(|other| other.value == *name) {
                format!("`{name}` is listed twice")
            } else if let Some(before) =
                before.filter(|before| !list_reached(process, &before.value).contains(name.as_str()))
            {
                format!("nothing leads from `{}` to `{name}`", before.value)
            } else {
                continue;
            };
            self.error(&step.place, key, fault, "list the states in which an entity stays, in their order");
        }
    }

    fn require_state(&mut self, place: &Place, path: &str, name: &str) {
        self.require_known(
            place,
            path,
            "state",
            name,
            &self.process.states.keys().map(|k| &**k).collect::<Vec<_>>(),
        );
    }

    fn require_effect(&mut self, place: &Place, path: &str, name: &str) {
        self.require_known(
            place,
            path,
            "effect",
            name,
            &self.process.effects.keys().map(|k| &**k).collect::<Vec<_>>(),
        );
    }

    fn require_trigger(&mut self, place: &Place, path: &str, trigger: &Trigger) {
        match trigger {
            Trigger::Message(name) => {
                let names = self.process.messages.keys().map(|k| &**k);
                let names = names.chain(["settled", "compensated", "retry", "in_sync", "out_of_sync"]);
                let effect = name.rsplit_once('.').map_or("", |(effect, _)| effect);
                let outcomes = ["ok", "failed", "dead", "cancelled"].map(|class| format!("{effect}.{class}"));
                let of_effect = self.process.effects.contains_key(effect);
                let mut all: Vec<&str> = names.collect();
                all.extend(outcomes.iter().map(String::as_str).filter(|_| of_effect));
                self.require_known(place, path, "message", name, &all);
            }
            Trigger::Effect(name, _) => self.require_effect(place, path, name),
            Trigger::InSync | Trigger::OutOfSync if !self.process.is_master_data => {
                let message = format!("`{}` never happens: the process is not a record", trigger.word());
                self.error(place, path, message, "add `record: true` at the top, or delete the transition");
            }
            Trigger::Settled
            | Trigger::Compensated
            | Trigger::Retry
            | Trigger::InSync
            | Trigger::OutOfSync => {}
        }
    }

    fn require_known(&mut self, place: &Place, path: &str, what: &str, name: &str, names: &[&str]) {
        if !names.contains(&name) {
            let fix = suggest_among(name, names.iter().copied());
            self.error(place, path, format!("there is no {what} `{name}`"), fix);
        }
    }

    fn check_reachability(&mut self) {
        let process = self.process;
        let targets = self.list_transitions().into_iter().filter_map(|(.., t)| t.to.as_ref());
        if !targets.chain([&process.initial]).all(|target| process.states.contains_key(target)) {
            return; // The states behind a misspelt one would be reported too.
        }
        let reached = list_reached(process, &process.initial);
        for (name, state) in process.states.iter().filter(|(name, _)| !reached.contains(&***name)) {
            let fix = "lead a transition to it with `to`, or delete it";
            self.error(
                &state.place,
                format!("states.{name}"),
                format!("state `{name}` can never be reached"),
                fix,
            );
        }
    }

    fn check_starts(&mut self) {
        let process = self.process;
        let starting: Vec<_> = process.list_declared_messages().filter(|(_, def)| def.starts).collect();
        if starting.is_empty() && !process.is_master_data {
            let fix = "mark the message that begins an instance with `starts: true`";
            self.error(&process.place, "messages", "no message starts an instance".to_owned(), fix);
        }
        let Some(initial) = process.states.get(&process.initial) else { return };
        for (name, def) in starting {
            // A request for master data may create the record and then wait for its data.
            if process.is_master_data && def.out_of_turn == OutOfTurn::Defer {
                continue;
            }
            let trigger = Trigger::Message(name.clone());
            if !initial.on.contains_key(&trigger) && !process.anywhere.contains_key(&trigger) {
                let message = format!(
                    "`{name}` starts an instance, but state `{}` has no transition for it",
                    process.initial
                );
                let path = format!("states.{}.on", process.initial);
                self.error(&initial.place, path, message, format!("add `{name}:` under `on`"));
            }
        }
        // Master data lives on, and so may a process that says where it rests.
        let lives_on =
            process.is_master_data || process.states.values().any(|state| !state.waits_for.is_empty());
        if !lives_on && !process.states.values().any(|state| state.end.is_some()) {
            let fix = "give the last state `end: completed`";
            self.error(&process.place, "states", "no state ends an instance".to_owned(), fix);
        }
    }

    fn check_states(&mut self) {
        let process = self.process;
        for (name, state) in &process.states {
            let path = format!("states.{name}");
            let ways = list_exits(state).count();
            if state.end.is_some() && (ways > 0 || state.hold.is_some()) {
                let fix = "delete `end`, or the ways out";
                self.error(
                    &state.place,
                    &path,
                    format!("state `{name}` ends the instance, but has ways out"),
                    fix,
                );
            }
            let leaves = |t: &&Transition| t.to.is_some();
            let elsewhere =
                process.anywhere.values().flatten().any(|t| t.to.is_some() && !t.except.contains(name));
            let is_left = list_exits(state).any(|t| leaves(&t)) || state.list_chosen().next().is_some();
            if state.end.is_none() && !elsewhere && !is_left {
                let fix = "add a transition with `to`, or `end:` if the instance is over there";
                self.error(&state.place, &path, format!("state `{name}` can never be left"), fix);
            }
            self.check_waits(name, state);
            self.check_reopen(name, state);
            // An approval is decided on a page of its own.
            let leads_nowhere =
                state.hold.as_ref().is_some_and(|hold| hold.choices.is_empty()) && *process.name != *APPROVAL;
            if leads_nowhere {
                let fix = "add `retry: {to: …}` under `on`, so that a person can let it continue";
                self.warn(&state.place, &path, format!("the hold in `{name}` has no `retry`"), fix);
            }
        }
        self.check_loops();
    }

    /// Checks that `reopen` leads from an end to states that take its events.
    fn check_reopen(&mut self, name: &str, state: &StateDef) {
        let (process, path) = (self.process, format!("states.{name}.reopen"));
        let names: Vec<&str> = process.messages.keys().map(|known| &**known).collect();
        for (event, to) in &state.reopen {
            self.require_known(&state.place, &path, "message", event, &names);
            self.require_state(&state.place, &path, to);
            let Some((def, target)) = process.messages.get(event).zip(process.states.get(to)) else {
                continue;
            };
            let trigger = Trigger::Message(event.clone());
            let mut anywhere = process.anywhere.get(&trigger).into_iter().flatten();
            let (problem, fix) = if state.end.is_none() || process.is_master_data {
                (format!("state `{name}` is no end of a business process"), "delete `reopen`")
            } else if def.is_command {
                (format!("`{event}` is a command"), "name only events")
            } else if target.end.is_some() || target.hold.is_some() {
                (format!("state `{to}` has an `end` or a `hold`"), "name a state that waits for the event")
            } else if !target.on.contains_key(&trigger) && anywhere.all(|t| t.except.contains(to)) {
                (format!("state `{to}` has no transition for `{event}`"), "add one under its `on`")
            } else {
                continue;
            };
            self.error(&state.place, &path, problem, fix);
        }
    }

    /// Checks `waits_for`: the state must have transitions for those messages. Warns if an instance can get stuck in the state.
    fn check_waits(&mut self, name: &Arc<str>, state: &StateDef) {
        let process = self.process;
        let path = format!("states.{name}.waits_for");
        if state.end.is_some() && !state.waits_for.is_empty() {
            let message = format!("state `{name}` ends the instance and waits for messages");
            self.error(&state.place, &path, message, "delete `waits_for`, or `end`");
        }
        for message in &state.waits_for {
            let trigger = Trigger::Message(message.clone());
            let mut anywhere = process.anywhere.get(&trigger).into_iter().flatten();
            if !process.messages.contains_key(message) {
                let names: Vec<&str> = process.messages.keys().map(|known| &**known).collect();
                self.require_known(&state.place, &path, "message", message, &names);
            } else if !state.on.contains_key(&trigger) && anywhere.all(|t| t.except.contains(name)) {
                let problem = format!("state `{name}` waits for `{message}` and has no transition for it");
                self.error(&state.place, &path, problem, format!("add `{message}:` under `on`"));
            }
        }
        if !process.is_certain_to_continue(name, state) {
            let mut message = format!("{STRANDS} in state `{name}`: it may never be left");
            let awaits_sync = |state: &StateDef| state.on.contains_key(&Trigger::InSync);
            if !process.declares_waits() && process.states.values().any(awaits_sync) {
                message.push_str("; without any `waits_for`, closing a failed update leaves its system behind until the next change");
            }
            let fix = "if it rests there until a message comes, say so: `waits_for: [MESSAGE]`; else give it a time (`after`) or a `hold`";
            self.warn(&state.place, format!("states.{name}"), message, fix);
        }
    }

    /// Reports loops of states that follow one another without a guard or a trigger.
    fn check_loops(&mut self) {
        let process = self.process;
        let next = |name: &Arc<str>| -> Option<Arc<str>> {
            let first = process.states.get(name)?.always.first()?;
            first.when.is_none().then(|| first.to.clone()).flatten()
        };
        for (name, state) in &process.states {
            let (mut at, mut steps) = (next(name), 0);
            while let Some(here) = at.filter(|_| steps <= process.states.len()) {
                if here == *name {
                    let message = format!("`always` leads from `{name}` back to `{name}` without a guard");
                    self.error(
                        &state.place,
                        format!("states.{name}.always"),
                        message,
                        "give one of the transitions a `when`",
                    );
                    break;
                }
                (at, steps) = (next(&here), steps + 1);
            }
        }
    }

    /// Checks that every failure of an effect is handled.
    fn check_failures(&mut self) {
        let process = self.process;
        let handled_anywhere = |name: &Arc<str>| {
            process.anywhere.contains_key(&Trigger::Effect(name.clone(), OutcomeClass::Failed))
        };
        for (emitted_in, place, effect) in self.list_emissions() {
            let Some(def) = process.effects.get(&effect) else { continue };
            let trigger = Trigger::Effect(effect.clone(), OutcomeClass::Failed);
            let handled =
                process.states.get(&emitted_in).is_some_and(|state| state.on.contains_key(&trigger));
            if def.failure == FailurePath::Transition && !handled && !handled_anywhere(&effect) {
                let message = format!("state `{emitted_in}` does not say what happens when `{effect}` fails");
                let fix = format!("add `{effect}.failed:` under `on`, or `failure: exception` to the effect");
                self.error(&place, format!("states.{emitted_in}"), message, fix);
            }
        }
    }

    /// Returns each state that waits for an effect, with the place where the effect is called.
    fn list_emissions(&self) -> BTreeSet<(Arc<str>, Place, Arc<str>)> {
        let mut all = BTreeSet::new();
        for (name, state) in &self.process.states {
            let called = state.call.iter().chain(state.list_called());
            all.extend(called.map(|effect| (name.clone(), state.place.clone(), effect.clone())));
        }
        for (owner, _, _, transition) in self.list_transitions() {
            let Some(state) = transition.to.as_ref().or(owner) else { continue };
            all.extend(transition.call.iter().map(|e| (state.clone(), transition.place.clone(), e.clone())));
        }
        all
    }

    fn check_compensation(&mut self) {
        let process = self.process;
        for (_, _, path, transition) in self.list_transitions().into_iter().filter(|(.., t)| t.undo.is_some())
        {
            let target = transition.to.as_ref().and_then(|to| process.states.get(to));
            if target.is_some_and(|state| state.commit) {
                let message =
                    "completed steps are undone, but the next state has `commit: true`, which keeps them"
                        .to_owned();
                let fix = "let `to` name a state without `commit: true`";
                self.error(&transition.place, path.clone(), message, fix);
            }
            let waits = target.is_some_and(|state| state.on.contains_key(&Trigger::Compensated));
            if !waits && !process.anywhere.contains_key(&Trigger::Compensated) {
                let fix = "let `to` name a state that has `compensated: {to: …}` under `on`";
                let message =
                    "completed steps are undone, but nothing happens when that is finished".to_owned();
                self.error(&transition.place, path, message, fix);
            }
        }
        for (name, effect) in &process.effects {
            let Some((undo, def)) = effect.undo.as_ref().and_then(|undo| process.effects.get_key_value(undo))
            else {
                continue;
            };
            if def.undo.is_some() {
                let message = format!("`{undo}` undoes `{name}`, so it cannot have an `undo` itself");
                self.error(
                    &def.place,
                    format!("effects.{undo}.undo"),
                    message,
                    "delete it: what undoes is not undone",
                );
            }
            if def.failure == FailurePath::Transition {
                let message =
                    format!("`{undo}` undoes `{name}`, but nothing says what happens when it fails");
                self.error(
                    &def.place,
                    format!("effects.{undo}"),
                    message,
                    "add `failure: exception`: a person must know",
                );
            }
        }
    }

    fn check_unused(&mut self) {
        let process = self.process;
        let mut used: BTreeSet<&str> = BTreeSet::new();
        used.extend(process.effects.values().filter_map(|def| def.undo.as_deref()));
        used.extend(process.milestones.values().flat_map(|m| m.escalate.iter().map(|e| &**e)));
        used.extend(process.states.values().flat_map(|s| s.call.iter().chain(s.list_called()).map(|e| &**e)));
        used.extend(self.list_transitions().iter().flat_map(|(.., t)| t.call.iter().map(|e| &**e)));
        for (name, def) in process.effects.iter().filter(|(name, _)| !used.contains(&***name)) {
            let fix = "call it, or delete it";
            self.warn(&def.place, format!("effects.{name}"), format!("effect `{name}` is never called"), fix);
        }
        for (name, def) in process.list_declared_messages() {
            if let Some((effect, "ok" | "failed" | "dead" | "cancelled")) = name.rsplit_once('.')
                && process.effects.contains_key(effect)
            {
                let message = format!("`{name}` is a message, and an outcome of the effect `{effect}`");
                self.error(&def.place, format!("messages.{name}"), message, "give one of them another name");
            }
            let trigger = Trigger::Message(name.clone());
            let heard = process.states.values().any(|state| state.on.contains_key(&trigger));
            if !heard && !process.anywhere.contains_key(&trigger) {
                let message = format!("no state has a transition for message `{name}`");
                let fix = format!("add `{name}:` under the `on` of a state, or delete the message");
                self.error(&def.place, format!("messages.{name}"), message, fix);
            }
        }
    }

    // ---- expressions ----

    fn check_expressions(&mut self) {
        let process = self.process;
        let undoing: BTreeSet<&Arc<str>> =
            process.effects.values().filter_map(|def| def.undo.as_ref()).collect();
        for (name, def) in &process.effects {
            self.check_effect(name, def, undoing.contains(name));
        }
        for (name, def) in &process.messages {
            if let Some(key) = &def.business_key {
                let words = KnownVariables { data: true, ..FIELDS_ONLY };
                self.check_expression(&def.place, &format!("messages.{name}.business_key"), key, words);
            }
            if let Some(revision) = &def.revision {
                let words = KnownVariables { data: true, ..FIELDS_ONLY };
                self.check_expression(&def.place, &format!("messages.{name}.revision"), revision, words);
            }
        }
        if let Some(when) = &process.told_when {
            self.check_expression(&process.place, "record.when", when, FIELDS_ONLY);
        }
        for (name, state) in &process.states {
            self.check_state(name, state);
        }
        for (_, words, path, transition) in self.list_transitions() {
            let said = [&transition.when, &transition.second_person, &transition.undo];
            for expr in said.into_iter().flatten() {
                self.check_expression(&transition.place, &path, expr, words);
            }
            self.check_assignments(&transition.place, &path, &transition.set, words);
        }
    }

    fn check_effect(&mut self, name: &str, def: &EffectDef, undoes: bool) {
        let words = KnownVariables { step: undoes, ..FIELDS_ONLY };
        for expr in def.by.iter().flat_map(|by| [&by.0, &by.1]).chain(&def.when).chain(&def.each) {
            self.check_expression(&def.place, &format!("effects.{name}.call"), expr, words);
        }
        if self.process.rules.is_none() {
            self.check_mapping(&def.place, &format!("effects.{name}.with"), &def.input, words);
        }
        if let Some(send) = &def.send {
            for expr in send.exprs() {
                self.check_expression(&send.place, &format!("effects.{name}.send"), expr, words);
            }
        }
        let words = KnownVariables { result: true, ..FIELDS_ONLY };
        self.check_assignments(&def.place, &format!("effects.{name}.keep"), &def.keep, words);
    }

    fn check_state(&mut self, name: &str, state: &StateDef) {
        let path = format!("states.{name}");
        self.check_assignments(&state.place, &path, &state.set, FIELDS_ONLY);
        for timer in &state.timers {
            if let TimerDue::At { time, .. } = &timer.due {
                self.check_expression(&timer.place, &format!("{path}.at"), time, FIELDS_ONLY);
            }
        }
        if let Some(hold) = &state.hold {
            for expr in hold.exprs() {
                self.check_expression(&state.place, &format!("{path}.hold"), expr, FIELDS_ONLY);
            }
        }
    }

    fn check_assignments(
        &mut self,
        place: &Place,
        path: &str,
        set: &[(Arc<str>, Mapping)],
        words: KnownVariables,
    ) {
        for (field, mapping) in set {
            let root = field.split('.').next().unwrap_or(field);
            let path = format!("{path}.{field}");
            self.require_field(place, &path, root);
            self.check_mapping(place, &path, mapping, words);
            let declared = self.process.fields.get(&**field);
            if let Some(exact) = declared.and_then(|declared| declared.declared.as_ref()) {
                self.check_given(place, &path, mapping, exact);
                continue;
            }
            let each = field.ends_with(".*").then_some(FieldKind::Map);
            let kind = each.or_else(|| declared.map(|declared| declared.kind));
            if let Some(given) = kind.and_then(|kind| lints::find_misfit(kind, mapping)) {
                let message = format!("field `{field}` is not declared as {given}");
                self.error(
                    place,
                    path,
                    message,
                    format!("give it a value of its type, or declare `{field}: any`"),
                );
            }
        }
    }

    fn require_field(&mut self, place: &Place, path: &str, name: &str) {
        self.require_known(
            place,
            path,
            "field",
            name,
            &self.process.fields.keys().map(String::as_str).collect::<Vec<_>>(),
        );
    }

    fn check_expression(&mut self, place: &Place, path: &str, expr: &Expr, words: KnownVariables) {
        self.check_references(place, path, expr.source(), &expr.references(), words);
    }

    fn check_mapping(&mut self, place: &Place, path: &str, mapping: &Mapping, words: KnownVariables) {
        self.check_references(place, path, "", &mapping.references(), words);
    }

    fn check_references(
        &mut self,
        place: &Place,
        path: &str,
        source: &str,
        references: &[Vec<String>],
        words: KnownVariables,
    ) {
        let shown = if source.is_empty() { String::new() } else { format!(" in `{source}`") };
        let mut seen = BTreeSet::new();
        for reference in references.iter().filter(|reference| seen.insert((*reference).clone())) {
            let Some(root) = reference.first() else { continue };
            let member = reference.get(1);
            match root.as_str() {
                "data" if !words.data => self.report_misplaced(place, path, "data", &shown),
                "result" | "error" if !words.result => self.report_misplaced(place, path, root, &shown),
                "step" if !words.step => self.report_misplaced(place, path, "step", &shown),
                "steps" => {
                    if let Some(name) = member {
                        self.require_effect(place, path, name);
                    }
                }
                root if root == &*self.process.name => {
                    self.check_field_reference(place, path, &reference[1..]);
                }
                FIGURES => self.check_figure(place, path, member),
                _ => {}
            }
        }
    }

    fn report_misplaced(&mut self, place: &Place, path: &str, word: &str, shown: &str) {
        let means = match word {
            "data" => "`data` is what a message brings: it is only there on a message's transition",
            "step" => {
                "`step` is what is being undone: it is only there in an effect that another names in `undo`"
            }
            _ => {
                "`result` and `error` are an effect's answer: they are only there on its transitions and in `keep`"
            }
        };
        let fix = format!("{means}; assign what you need to a field with `set` or `keep` first");
        self.error(place, path, format!("`{word}`{shown} is not available here"), fix);
    }

    fn check_field_reference(&mut self, place: &Place, path: &str, members: &[String]) {
        let Some(field) = members.first() else { return };
        match self.process.fields.get(field) {
            None => self.require_field(place, path, field),
            Some(Field { declared: Some(exact), .. }) => {
                if let Err(misfit) = exact.find_part(&members[1..]) {
                    self.error(place, path, misfit.below(field).to_string(), "read what its type has");
                }
            }
            Some(declared) => {
                let inner = members.len() > 1;
                if inner && matches!(declared.kind, FieldKind::Text | FieldKind::Number | FieldKind::Bool) {
                    let message =
                        format!("`{}` reads a member of a field that is not a map", members.join("."));
                    self.error(
                        place,
                        path,
                        message,
                        format!("declare `{field}: map`, or drop what follows it"),
                    );
                }
            }
        }
    }
}

impl Trigger {
    /// Returns the trigger as written in a definition.
    pub fn word(&self) -> String {
        match self {
            Self::Message(name) => name.to_string(),
            Self::Effect(name, class) => format!("{name}.{}", class.word()),
            Self::Settled => "settled".to_owned(),
            Self::Compensated => "compensated".to_owned(),
            Self::Retry => "retry".to_owned(),
            Self::InSync => "in_sync".to_owned(),
            Self::OutOfSync => "out_of_sync".to_owned(),
        }
    }

    fn variables(&self) -> KnownVariables {
        match self {
            Self::Message(_) => KnownVariables { data: true, ..FIELDS_ONLY },
            Self::Effect(..) => KnownVariables { result: true, ..FIELDS_ONLY },
            Self::Settled | Self::Compensated | Self::Retry | Self::InSync | Self::OutOfSync => FIELDS_ONLY,
        }
    }
}

fn list_exits(state: &StateDef) -> impl Iterator<Item = &Transition> {
    let timers = state.timers.iter().flat_map(|timer| &timer.then);
    state.on.values().flatten().chain(&state.always).chain(timers)
}

/// Returns a state, and those to which any transitions, choices or reopenings lead from it.
fn list_reached<'p>(process: &'p Process, from: &'p str) -> BTreeSet<&'p str> {
    let (mut reached, mut next) = (BTreeSet::new(), vec![from]);
    while let Some(name) = next.pop() {
        if let Some(state) = process.states.get(name).filter(|_| reached.insert(name)) {
            let anywhere = process.anywhere.values().flatten().filter(|_| state.end.is_none());
            next.extend(list_exits(state).chain(anywhere).filter_map(|exit| exit.to.as_deref()));
            next.extend(state.list_chosen().chain(state.reopen.values()).map(|to| &**to));
        }
    }
    reached
}

pub use masks::find_unmasked_copies;
pub use owners::{check_subscription, list_owners as owners, report_unknown_fields};
#[doc(hidden)]
pub use reads::{collect_data_reads, collect_result_reads};
pub use reads::{list_data_reads, list_result_reads};
pub use syncline_expr::reads::MemberReads;

/// Returns the connector operations that a process calls, each with a place. For checks across files.
pub fn list_calls(process: &Process) -> BTreeMap<(Arc<str>, Arc<str>), Place> {
    process
        .effects
        .values()
        .filter(|def| def.send.is_none() && !def.operation.is_empty()) // already reported
        .filter(|def| def.role.as_ref().is_none_or(|role| role.contract.is_offered))
        .map(|def| ((def.connector.clone(), def.operation.clone()), def.place.clone()))
        .collect()
}

/// Returns the messages that a process sends to other entities. For checks across files.
pub fn list_sends(process: &Process) -> impl Iterator<Item = (&EffectDef, &SendDef)> {
    process.effects.values().filter_map(|def| Some((def, def.send.as_deref()?)))
}
