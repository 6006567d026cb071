//! Checks the form and the choices of holds: reports inputs for protected fields, and buttons that do nothing.

use std::sync::Arc;

use syncline_expr::Expr;
use syncline_expr::mapping::Mapping;
use syncline_model::decision::Ending;
use syncline_model::definitions::DataType;
use syncline_model::document::{Place, path_of_key, suggest};
use syncline_model::ownership::root;

use super::{FIELDS_ONLY, KnownVariables, ProcessChecker, find_unmasked_copies, list_data_reads};
use crate::process::ahead::Lookahead;
use crate::process::form::{ChoiceAction, FormField, HoldChoice, OptionSource, PageAction, REASON};
use crate::process::{FieldKind, Hold, StateDef, Transition, Trigger};

impl ProcessChecker<'_> {
    pub(super) fn check_forms(&mut self) {
        let process = self.process;
        for (name, state) in &process.states {
            let Some(hold) = &state.hold else { continue };
            for input in &hold.form {
                let path = path_of_key(&format!("states.{name}.hold.fix"), &input.path.to_string());
                self.check_input_target(&path, input);
                self.check_input(&path, input);
                self.check_use(name, state, hold, &path, input);
            }
            for choice in hold.choices.iter().filter(|choice| !choice.is_implied) {
                let path = path_of_key(&format!("states.{name}.hold.choices"), &choice.name);
                self.check_choice(name, state, choice, &path);
                self.check_asks(choice, &path);
                self.check_confirmation(choice, &path);
            }
        }
        for action in &process.actions {
            self.check_action(action, &path_of_key("actions", &action.choice.name));
        }
        if let Some(page) = &process.page {
            self.check_page(page);
        }
        for line in &process.head {
            self.check_shown(&line.place, &path_of_key("head", &line.label), &line.value, FIELDS_ONLY);
        }
    }

    /// Checks an expression whose value people see.
    pub(super) fn check_shown(&mut self, place: &Place, path: &str, expr: &Expr, words: KnownVariables) {
        self.check_expression(place, path, expr, words);
        for (message, fix) in find_unmasked_copies(self.process, "", expr) {
            self.error(place, path, message, fix);
        }
    }

    fn check_action(&mut self, PageAction { choice, when, allocation }: &PageAction, path: &str) {
        if let Some(def) = allocation {
            for expr in [&def.amount].into_iter().chain(&def.text).chain(&def.suggest) {
                self.check_shown(&choice.place, path, expr, FIELDS_ONLY);
            }
        }
        if let ChoiceAction::Command { name, input } = &choice.act {
            self.check_command(&choice.place, path, name, input);
        }
        if let Some(when) = when {
            self.check_expression(&choice.place, path, when, FIELDS_ONLY);
        }
        self.check_asks(choice, path);
        self.check_confirmation(choice, path);
    }

    fn check_confirmation(&mut self, choice: &HoldChoice, path: &str) {
        let Some(confirm) = &choice.confirm else { return };
        let path = format!("{path}.confirm");
        for expr in [&confirm.text].into_iter().chain(&confirm.amount) {
            self.check_shown(&choice.place, &path, expr, KnownVariables { data: true, ..FIELDS_ONLY });
        }
        for effect in &confirm.books {
            self.require_effect(&choice.place, &path, effect);
        }
    }

    /// Checks the command that a choice sends, and its data.
    pub(super) fn check_command(&mut self, place: &Place, path: &str, command: &str, input: &Mapping) {
        let process = self.process;
        let commands = process.messages.iter().filter(|(_, def)| def.is_command).map(|(name, _)| &**name);
        self.require_known(place, path, "command", command, &commands.collect::<Vec<_>>());
        self.check_mapping(place, path, input, FIELDS_ONLY);
        for (key, expr) in input.leaves("with") {
            for (message, fix) in find_unmasked_copies(process, key, expr) {
                self.error(place, path, message, fix);
            }
        }
    }

    /// Checks that a person may write the part of the data that an input sets.
    fn check_input_target(&mut self, path: &str, input: &FormField) {
        let process = self.process;
        let text = input.path.to_string();
        let field = root(&text);
        let Some(declared) = process.fields.get(field) else {
            return self.require_field(&input.place, path, field);
        };
        if process.protected.covers(field) {
            let message = format!("nobody may change `{field}` by hand");
            let fix = "delete the input: what a second person approves, or has `by_hand: false`, is corrected in the system that it comes from";
            self.error(&input.place, path, message, fix);
        }
        let is_money = matches!(declared.declared, Some(DataType::Money | DataType::Price));
        let is_direct = **input.path.field() == *field;
        let (message, fix) = match declared.kind {
            FieldKind::List if !input.path.is_inside_list() => (
                format!("`{field}` is a list, which has no input of its own"),
                format!("name a part: `\"{field}[].PART\"`"),
            ),
            FieldKind::Map if is_money && text == field => return,
            FieldKind::Map if is_direct && !input.path.is_inside_list() => (
                format!("`{field}` is a map, which has no input of its own"),
                format!("name a part: `{field}.PART`"),
            ),
            FieldKind::Text | FieldKind::Number | FieldKind::Bool if text != field => (
                format!("`{field}` has no parts: it is {}", declared.kind.describe()),
                format!("write `{field}`"),
            ),
            FieldKind::Map if is_direct => {
                (format!("`{field}` is a map, not a list"), format!("write `{field}.PART`"))
            }
            _ => return,
        };
        self.error(&input.place, path, message, fix);
    }

    /// Checks the values to choose from, and the expressions of an input.
    fn check_input(&mut self, path: &str, input: &FormField) {
        let computed = match &input.options {
            OptionSource::Computed(expr) => Some(expr),
            OptionSource::Any => None,
            OptionSource::Listed(options) => {
                let wrong = options.iter().find(|option| input.kind.fit(option.value.clone()).is_err());
                if let Some(wrong) = wrong {
                    let message = format!("`{}` is not {}", wrong.label, input.kind.describe());
                    self.error(&input.place, path, message, "correct the value, or the `type`");
                }
                None
            }
        };
        let others = [&input.of, &input.filter, &input.currency, &input.max];
        for expr in computed.into_iter().chain(others.into_iter().flatten()) {
            self.check_shown(&input.place, path, expr, FIELDS_ONLY);
        }
    }

    /// Checks that a later step reads the field that an input corrects.
    fn check_use(&mut self, name: &Arc<str>, state: &StateDef, hold: &Hold, path: &str, input: &FormField) {
        let process = self.process;
        let mut ahead = Lookahead::of(process);
        ahead.pass_waits();
        ahead.add_hold(hold);
        let mut is_written = false;
        for choice in &hold.choices {
            is_written |= choice.act.takes_corrections();
            match &choice.act {
                _ if process.rules.is_some() => ahead.add_ruled(),
                ChoiceAction::Retry => {
                    state
                        .on
                        .get(&Trigger::Retry)
                        .into_iter()
                        .for_each(|then| ahead.add_transitions(name, then));
                }
                ChoiceAction::SendOn(to) => {
                    process.states.get_key_value(to).into_iter().for_each(|(to, _)| ahead.add_state(to));
                }
                _ => {}
            }
        }
        let text = input.path.to_string();
        if !is_written {
            let message = format!("no choice of this hold writes `{text}`");
            self.error(
                &input.place,
                path,
                message,
                "add one that lets it continue: `Try again: {retry: true}`",
            );
        } else if process.fields.contains_key(root(&text)) && !ahead.fields().contains(root(&text)) {
            let message =
                format!("to correct `{}` changes nothing: what follows does not read it", root(&text));
            self.warn(&input.place, path, message, "delete the input, or read the field where it matters");
        }
    }

    fn check_choice(&mut self, name: &Arc<str>, state: &StateDef, choice: &HoldChoice, path: &str) {
        let (process, place) = (self.process, &choice.place);
        if let Some(when) = &choice.when {
            self.check_expression(place, path, when, FIELDS_ONLY);
        }
        match &choice.act {
            _ if process.rules.is_some() => {}
            ChoiceAction::Retry if !state.on.contains_key(&Trigger::Retry) => {
                let message = format!("state `{name}` has no `retry`");
                self.error(place, path, message, "add `retry: {to: STATE}` under its `on`");
            }
            ChoiceAction::SendOn(to) => {
                self.require_state(place, path, to);
                if process.needs_second_person(to) {
                    let message = format!("state `{to}` can only be entered when a second person approves");
                    self.error(place, path, message, "name the command that approves: `command: COMMAND`");
                }
            }
            ChoiceAction::Cancel if !self.can_cancel(name) => {
                let message = format!("nothing cancels the process in state `{name}`");
                let fix = "give the state, or `anywhere`, a message with `undo` or one that leads to an end as `cancelled`";
                self.error(place, path, message, fix);
            }
            ChoiceAction::Command { name: command, input } => {
                self.check_command(place, path, command, input);
                let trigger = Trigger::Message(command.clone());
                let is_known = process.messages.contains_key(command) && !process.is_record_message(command);
                if is_known && process.list_transitions_for(name, &trigger).next().is_none() {
                    let message = format!("state `{name}` does not accept `{command}`");
                    self.error(
                        place,
                        path,
                        message,
                        format!("add `{command}:` under its `on`, or name another command"),
                    );
                }
            }
            ChoiceAction::Call(effects) => {
                for effect in effects {
                    self.require_effect(place, path, effect);
                }
            }
            ChoiceAction::Retry | ChoiceAction::Cancel => {}
        }
    }

    /// Checks that what a choice asks for is used.
    fn check_asks(&mut self, choice: &HoldChoice, path: &str) {
        let read = match &choice.act {
            ChoiceAction::Command { name, .. } if self.process.is_record_message(name) => None,
            ChoiceAction::Command { name, .. } => list_data_reads(self.process, name),
            _ => Some([(REASON.to_owned(), false)].into()),
        };
        for ask in &choice.asks {
            self.check_input(path, ask);
            let name = ask.path.to_string();
            // The reason is kept in the journal in any case.
            let Some(known) = read.as_ref().filter(|known| name != REASON && !known.contains_key(&name))
            else {
                continue;
            };
            let message = format!("`{}` asks for `{name}`, which nothing reads", choice.name);
            let fix = match suggest(&name, known.keys().map(String::as_str)) {
                Some(near) => format!("did you mean `{near}`?"),
                None => "delete it, or read it as `data.…` where the command is handled".to_owned(),
            };
            self.error(&ask.place, path, message, fix);
        }
    }

    /// Returns true if a message can cancel an instance in this state.
    fn can_cancel(&self, state: &str) -> bool {
        let process = self.process;
        let ends = |transition: &Transition| {
            let target = transition.to.as_ref().and_then(|to| process.states.get(to));
            transition.undo.is_some() || target.is_some_and(|to| to.end == Some(Ending::Cancelled))
        };
        let own = process.states.get(state).into_iter().flat_map(|state| state.on.keys());
        let mut triggers = own.chain(process.anywhere.keys()).filter(|on| matches!(on, Trigger::Message(_)));
        triggers.any(|on| process.list_transitions_for(state, on).any(ends))
    }
}
