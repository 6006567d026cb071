//! Checks a process with typed rules: its file must declare exactly the names that the rules use, and no flow of its own.

use std::collections::BTreeSet;

use syncline_model::document::{Place, path_of_key};

use super::ProcessChecker;
use crate::process::FailurePath;
use crate::process::form::ChoiceAction;
use crate::process::rules::{BoundRules, RETRY};

impl ProcessChecker<'_> {
    pub(super) fn check_rules(&mut self, rules: &BoundRules) {
        let (process, book) = (self.process, rules.book);
        let fields = process.fields.iter().map(|(name, def)| (name.as_str(), &def.place));
        self.compare_names(rules, "fields", book.fields, fields);
        let states = process.states.iter().map(|(name, def)| (&**name, &def.place));
        self.compare_names(rules, "states", book.states, states);
        let messages = process.messages.iter().map(|(name, def)| (&**name, &def.place));
        self.compare_names(rules, "messages", book.messages, messages);
        let effects = process.effects.iter().map(|(name, def)| (&**name, &def.place));
        self.compare_names(rules, "effects", book.effects, effects);
        for (name, def) in &process.effects {
            if def.failure == FailurePath::Transition && !rules.takes_outcome(name) {
                let message = format!("the rules do not say what happens when `{name}` fails");
                self.error(&def.place, format!("effects.{name}"), message, "add `failure: exception`");
            }
        }
        for due in rules.dues.values() {
            self.require_known(&due.place, "due", "due time", &due.value, book.dues);
        }
        let steps: Vec<&str> = process.usual_path.iter().map(|step| step.value.as_str()).collect();
        for (name, step) in &rules.interrupts {
            let path = format!("states.{name}.interrupts");
            self.require_known(&step.place, &path, "usual step", &step.value, &steps);
        }
        for (name, state) in &process.states {
            for choice in state.hold.iter().flat_map(|hold| &hold.choices) {
                let path = path_of_key(&format!("states.{name}.hold.choices"), &choice.name);
                match &choice.act {
                    ChoiceAction::SendOn(answer) => {
                        self.require_known(&choice.place, &path, "answer", answer, book.answers);
                    }
                    ChoiceAction::Retry => {
                        self.require_known(&choice.place, &path, "answer", RETRY, book.answers);
                    }
                    ChoiceAction::Command { name, input } => {
                        self.check_command(&choice.place, &path, name, input);
                    }
                    // The parser has refused them.
                    ChoiceAction::Cancel | ChoiceAction::Call(_) => {}
                }
            }
            let messages: Vec<&str> = process.messages.keys().map(|known| &**known).collect();
            for message in state.waits_for.iter().chain(state.reopen.keys()) {
                self.require_known(&state.place, &format!("states.{name}"), "message", message, &messages);
            }
            for to in state.reopen.values() {
                self.require_state(&state.place, &format!("states.{name}.reopen"), to);
            }
        }
    }

    pub(super) fn check_figure(&mut self, place: &Place, path: &str, figure: Option<&String>) {
        let Some((rules, figure)) = self.process.rules.as_ref().zip(figure) else { return };
        if !rules.book.figures.contains(&figure.as_str()) {
            let fix = match rules.book.figures {
                [] => "read a field: these rules compute no figures".to_owned(),
                figures => format!("use one of: {}", figures.join(", ")),
            };
            self.error(place, path, format!("the rules compute no figure `{figure}`"), fix);
        }
    }

    /// Reports the names of a section that only the file has, or only the rules.
    fn compare_names<'n>(
        &mut self,
        rules: &BoundRules,
        section: &str,
        used: &[&str],
        declared: impl Iterator<Item = (&'n str, &'n Place)>,
    ) {
        let mut lacking: BTreeSet<&str> = used.iter().copied().collect();
        for (name, place) in declared.filter(|(name, _)| !lacking.remove(name)).collect::<Vec<_>>() {
            let message = format!("the rules `{}` do not know `{name}`", rules.book.name);
            self.error(place, path_of_key(section, name), message, "delete it, or give it its name back");
        }
        for name in lacking {
            let message = format!("the rules `{}` need `{name}`", rules.book.name);
            self.error(&rules.place, section, message, format!("declare it under `{section}`"));
        }
    }
}
