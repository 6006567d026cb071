//! Applies a person's choice among those that a hold offers.

use std::sync::Arc;

use syncline_expr::Expr;
use syncline_model::decision::{Exception, ExceptionClass, Rejection, Verdict};
use syncline_model::envelope::{Body, Command, Intervention, TakenChoice};
use syncline_model::money::find_decimals;
use syncline_model::people::sender;
use syncline_model::value::{Entries, Value};

use super::by_hand::{is_empty, reject};
use super::{Draft, Payload, TriggerResult};
use crate::process::field_path::FieldPath;
use crate::process::form::{ChoiceAction, FormField, HoldChoice, REASON};
use crate::process::{FieldKind, Hold};
use crate::rules::RuleInput;

impl<'a> Draft<'a> {
    /// Takes a choice.
    ///
    /// # Errors
    /// [`Rejection::Stale`] if a record followed after the decision was compared with what the person saw. Any other rejection says what is
    /// missing or not allowed.
    pub(super) fn take_choice(
        &mut self,
        by: &Intervention,
        taken: &TakenChoice,
    ) -> Result<Verdict, Rejection> {
        if taken.at != self.state.seq {
            return Err(Rejection::Stale);
        }
        let exception = self.find_exception(taken.exception)?;
        let choice = self.find_choice(&exception, &taken.choice)?;
        let data = self.read_choice_data(choice, &by.reason, &taken.data)?;
        if !choice.act.takes_corrections() && taken.set.as_map().is_some_and(|set| !set.is_empty()) {
            return Err(reject(format!("`{}` corrects no data: leave it out", choice.name)));
        }
        match &choice.act {
            ChoiceAction::Retry => {
                self.set_by_hand(&exception, &taken.set)?;
                self.retry_hold(&exception)?;
            }
            ChoiceAction::SendOn(to) => {
                self.check_entry(to)?;
                self.set_by_hand(&exception, &taken.set)?;
                self.close(by, &exception);
                let Some(rules) = &self.process.rules else {
                    return self.enter_state(to, &Payload::empty()).map(|()| Verdict::Applied);
                };
                if self.follow_rules(rules, RuleInput::Answer(to), &Payload::empty())? != TriggerResult::Taken
                {
                    return Err(reject(format!("`{}` is not possible now", choice.name)));
                }
            }
            ChoiceAction::Cancel => self.cancel(by, &exception)?,
            ChoiceAction::Call(effects) => {
                for effect in effects {
                    self.emit(effect, &Payload::empty())?;
                }
            }
            ChoiceAction::Command { name, .. } => {
                // The command is the person's word, as if they had sent it.
                self.writer = sender::name(sender::API, &by.by).into();
                let command = Command { name: name.clone(), data };
                return self.handle_message(&Body::Command(command));
            }
        }
        Ok(Verdict::Applied)
    }

    /// Returns the hold behind an exception, if it is one.
    pub(super) fn find_hold(&self, exception: &Exception) -> Option<&'a Hold> {
        let state = self.process.states.get(&self.state.status)?;
        let hold = state.hold.as_ref().filter(|_| exception.class == ExceptionClass::Hold);
        hold.or_else(|| super::sync::find_question(exception))
    }

    /// Returns the choices of a hold whose condition is true. One whose condition fails is not offered.
    pub(super) fn list_offered(&self, hold: &'a Hold) -> Vec<&'a HoldChoice> {
        let is_true =
            |when: &Expr| when.eval_bool(&self.scope(&Payload::empty()).as_scope()).unwrap_or(false);
        hold.choices.iter().filter(|choice| choice.when.as_ref().is_none_or(is_true)).collect()
    }

    pub(super) fn find_choice(&self, exception: &Exception, name: &str) -> Result<&'a HoldChoice, Rejection> {
        let choices = self.find_hold(exception).map_or_default(|hold| self.list_offered(hold));
        choices.iter().copied().find(|choice| *choice.name == *name).ok_or_else(|| {
            let names: Vec<_> = choices.iter().map(|choice| format!("`{}`", choice.name)).collect();
            let offered =
                if names.is_empty() { "none: retry or resolve it".to_owned() } else { names.join(", ") };
            reject(format!("exception {} has no choice `{name}`; there is: {offered}", exception.number))
        })
    }

    /// Returns the values that the choice asks for, together with the data of its command.
    pub(super) fn read_choice_data(
        &self,
        choice: &HoldChoice,
        reason: &str,
        data: &Value,
    ) -> Result<Value, Rejection> {
        let asked = self.read_choice_inputs(choice, reason, data)?;
        let mut all = Entries::new();
        if let ChoiceAction::Command { input, .. } = &choice.act {
            let given = input.eval(&self.scope(&Payload::empty()).as_scope());
            let given = given.map_err(|problem| reject(format!("`{}`: {problem}", choice.name)))?;
            all = given.as_map().cloned().unwrap_or_default();
        }
        all.extend(asked);
        Ok(Value::Map(Arc::new(all)))
    }

    /// Returns the values that the choice asks for. The reason of the decision is also the value `reason`.
    fn read_choice_inputs(
        &self,
        choice: &HoldChoice,
        reason: &str,
        data: &Value,
    ) -> Result<Entries, Rejection> {
        let given = data.as_map().cloned().unwrap_or_default();
        let is_asked = |name: &str| choice.asks.iter().any(|ask| **ask.path.field() == *name);
        if let Some(unknown) = given.keys().find(|name| !is_asked(name)) {
            return Err(reject(format!("`{}` does not ask for `{unknown}`", choice.name)));
        }
        let mut read = Entries::new();
        for ask in &choice.asks {
            let name = &**ask.path.field();
            let reason = || (name == REASON).then_some(Value::from(reason));
            let value = given.get(name).cloned().or_else(reason).unwrap_or_default();
            if is_empty(&value) || value.as_text().is_some_and(|text| text.trim().is_empty()) {
                return Err(reject(format!("`{}` needs “{}” (`{name}`)", choice.name, ask.label)));
            }
            let value = ask.kind.fit(value).map_err(|misfit| reject(format!("`{name}`: {misfit}")))?;
            self.check_offered(ask, &ask.path, &value)?;
            read.insert(name.into(), value);
        }
        Ok(read)
    }

    /// Checks that a number has no more decimals than its currency, and is not too high.
    fn check_limits(&self, input: &FormField, value: &Value) -> Result<(), Rejection> {
        let Some(number) = value.as_decimal() else { return Ok(()) };
        let (currency, max) = self.find_limits(input);
        let refuse = |why: String| reject(format!("“{}”: {why}", input.label));
        if let Some(decimals) = find_decimals(&currency).filter(|most| number.normalize().scale() > *most) {
            return Err(refuse(format!("{currency} has {decimals} decimals")));
        }
        match max.as_decimal() {
            Some(max) if number > max => {
                Err(refuse(format!("it is more than {max} {currency}").trim_end().to_owned()))
            }
            _ => Ok(()),
        }
    }

    /// Checks that a value is one of those that an input offers.
    fn check_offered(&self, input: &FormField, path: &FieldPath, value: &Value) -> Result<(), Rejection> {
        self.check_limits(input, value)?;
        let offered = self.list_options(input);
        if value.is_null() || offered.is_empty() || offered.iter().any(|option| option.value == *value) {
            return Ok(());
        }
        Err(refuse_value(path))
    }

    // ---- corrections ----

    /// Returns the values that each input with options may have after a correction: its options, and its current values.
    pub(super) fn list_allowed_values(&self, exception: &Exception) -> Vec<(&'a FieldPath, Vec<Value>)> {
        let inputs = self.find_hold(exception).into_iter().flat_map(|hold| &hold.form);
        let allowed = inputs.filter_map(|input| {
            let offered = Some(self.list_options(input)).filter(|offered| !offered.is_empty())?;
            let offered = offered.into_iter().map(|option| option.value);
            Some((&input.path, offered.chain(self.list_values(&input.path)).collect()))
        });
        allowed.collect()
    }

    /// Rejects a value that its form does not offer, even if it came as a part of a whole list or map.
    pub(super) fn check_allowed_values(&self, allowed: &[(&FieldPath, Vec<Value>)]) -> Result<(), Rejection> {
        for (path, values) in allowed {
            if self.list_values(path).iter().any(|value| !is_empty(value) && !values.contains(value)) {
                return Err(refuse_value(path));
            }
        }
        Ok(())
    }

    /// Returns the value at a path, or those of all elements.
    fn list_values(&self, pattern: &FieldPath) -> Vec<Value> {
        let fields = &self.state.fields;
        let count = if pattern.count_wildcards() == 0 {
            1
        } else {
            pattern.find_list(fields).map_or(0, <[Value]>::len)
        };
        (0..count).filter_map(|index| pattern.at(index).get(fields).cloned()).collect()
    }

    /// Returns the parts of the data that `pattern` stands for: itself, or one for each element that the hold's form shows.
    pub(super) fn list_elements(
        &self,
        exception: &Exception,
        pattern: &FieldPath,
    ) -> Result<Vec<FieldPath>, Rejection> {
        match pattern.count_wildcards() {
            0 => return Ok(vec![pattern.clone()]),
            1 => {}
            _ => return Err(reject(format!("`{pattern}` goes through two lists: name the elements of one"))),
        }
        let Some(list) = pattern.find_list(&self.state.fields) else {
            return Err(reject(format!("`{pattern}` goes through no list")));
        };
        let input = self.find_hold(exception).and_then(|hold| hold.find_input(pattern));
        let is_meant = |item: &Value| input.is_none_or(|input| self.is_row_shown(input, item));
        let meant = list.iter().enumerate().filter(|(_, item)| is_meant(item));
        Ok(meant.map(|(index, _)| pattern.at(index)).collect())
    }

    /// Converts a corrected value to the type of the value that it replaces: the declared type or, inside a list, the type of the old value or of
    /// the same member in another element.
    pub(super) fn fit_part(
        &self,
        exception: &Exception,
        path: &FieldPath,
        value: Value,
    ) -> Result<Value, Rejection> {
        let input = self.find_hold(exception).and_then(|hold| hold.find_input(path));
        let kind = match input {
            Some(input) => input.kind,
            None if path.is_inside_list() => self.find_part_kind(path)?,
            None => FieldKind::Any, // the field's own type is checked when it is written
        };
        let value = kind.fit(value).map_err(|misfit| reject(format!("field `{path}`: {misfit}")))?;
        input.map_or(Ok(()), |input| self.check_offered(input, path, &value))?;
        Ok(value)
    }

    fn find_part_kind(&self, path: &FieldPath) -> Result<FieldKind, Rejection> {
        let (fields, pattern) = (&self.state.fields, path.to_pattern());
        let length = pattern.find_list(fields).map_or(0, <[Value]>::len);
        let own = path.get(fields).into_iter();
        let mut known = own.chain((0..length).filter_map(|index| pattern.at(index).get(fields))).peekable();
        if length > 0 && known.peek().is_none() {
            return Err(reject(format!("no element has `{pattern}`; to add it, set the list as a whole")));
        }
        Ok(known.map(FieldKind::of).find(|kind| *kind != FieldKind::Any).unwrap_or(FieldKind::Any))
    }
}

fn refuse_value(path: &FieldPath) -> Rejection {
    reject(format!("`{path}` does not take this value: choose one of those that its form offers"))
}
