//! Rules for values entered by a person, and for steps that need a second person.
//!
//! The same rule applies to every way in which a person's input can reach a field: fields corrected before a retry, results entered by
//! hand, values accepted from a conflict, the data of commands, and migrations.

use std::collections::BTreeSet;
use std::sync::Arc;

use syncline_expr::Expr;
use syncline_expr::mapping::Mapping;
use syncline_model::builtin::BUILTIN;
use syncline_model::decision::{Exception, ExceptionClass, Rejection};
use syncline_model::envelope::{Body, Intervention, Migration};
use syncline_model::ownership::{OPERATOR, root};
use syncline_model::people::sender;
use syncline_model::value::Value;

use super::masked::check_whole;
use super::{Draft, Payload};
use crate::process::Trigger;
use crate::process::ahead::Lookahead;
use crate::process::field_path::FieldPath;

impl<'a> Draft<'a> {
    // ---- fields ----

    /// Writes the fields that a person corrects before retrying `exception`.
    ///
    /// # Errors
    /// A field is not read by the retry, is protected, or does not accept its value.
    pub(super) fn set_by_hand(&mut self, exception: &Exception, set: &Value) -> Result<(), Rejection> {
        self.check_corrections(exception, set)?;
        let allowed = self.list_allowed_values(exception);
        // All corrections inside one list are one write of that list; they follow one another in the map.
        let mut list: Option<(Arc<str>, Value)> = None;
        for (field, value) in set.as_map().into_iter().flatten() {
            let pattern = FieldPath::parse(field).map_err(|error| reject(error.to_string()))?;
            for path in self.list_elements(exception, &pattern)? {
                let value = self.fit_part(exception, &path, value.clone())?;
                if !path.is_inside_list() {
                    self.write(path.field(), value)?;
                    continue;
                }
                if list.as_ref().is_none_or(|(field, _)| field != path.field()) {
                    let held = self.state.field(path.field()).cloned().unwrap_or_default();
                    if let Some((field, list)) = list.replace((path.field().clone(), held)) {
                        self.write(&field, list)?;
                    }
                }
                let (_, held) = list.as_mut().expect("it was set");
                path.put(held, value).map_err(|error| reject(error.to_string()))?;
            }
        }
        list.map_or(Ok(()), |(field, list)| self.write(&field, list))?;
        self.check_allowed_values(&allowed)
    }

    /// Checks that `set` contains only fields that the retry of `exception` reads.
    pub(super) fn check_corrections(&self, exception: &Exception, set: &Value) -> Result<(), Rejection> {
        let Some(fields) = set.as_map() else {
            let is_absent = set.is_null();
            return if is_absent { Ok(()) } else { Err(reject("`set` must be a map of fields".to_owned())) };
        };
        if fields.is_empty() {
            return Ok(());
        }
        self.check_not_builtin()?;
        check_whole(&self.process.mask, set)?;
        let used = self.list_retry_fields(exception)?;
        for field in fields.keys().map(|field| root(field)) {
            if !self.process.fields.contains_key(field) {
                return Err(reject(format!("process `{}` has no field `{field}`", self.process.name)));
            }
            self.check_by_hand(field)?;
            if !used.contains(field) {
                let used: Vec<_> = used.iter().filter(|used| !self.process.protected.covers(used)).collect();
                let used: Vec<_> = used.into_iter().map(|used| format!("`{used}`")).collect();
                let may = if used.is_empty() { "nothing".to_owned() } else { used.join(", ") };
                return Err(reject(format!(
                    "the retry does not use `{field}`; for exception {} you can set {may}",
                    exception.number
                )));
            }
        }
        Ok(())
    }

    /// Rejects manual input to built-in entities. They call systems and forward messages on behalf of systems, so anybody who could write their
    /// fields or answers could impersonate any system.
    pub(super) fn check_not_builtin(&self) -> Result<(), Rejection> {
        let name = &self.process.name;
        if !BUILTIN.contains(&&**name) {
            return Ok(());
        }
        let why = format!(
            "`{name}` is part of the program: its fields and the answers that it gets are not written by hand"
        );
        Err(Rejection::Forbidden(why.into()))
    }

    /// Rejects a write to a protected field.
    pub(super) fn check_by_hand(&self, field: &str) -> Result<(), Rejection> {
        if !self.process.protected.covers(field) {
            return Ok(());
        }
        Err(Rejection::Forbidden(
            format!(
                "`{}` cannot be changed by hand: correct it in the system that it comes from",
                root(field)
            )
            .into(),
        ))
    }

    /// Returns the fields that a retry of `exception` reads.
    pub(super) fn list_retry_fields(&self, exception: &Exception) -> Result<BTreeSet<String>, Rejection> {
        let process = self.process;
        if exception.class == ExceptionClass::Conflict {
            let field = exception.detail.get("field").and_then(Value::as_text);
            return Ok(field.map(|field| root(field).to_owned()).into_iter().collect());
        }
        if let Some(system) = self.find_failed_subscriber(exception.number) {
            let subscriptions =
                process.subscribers.iter().filter(|subscription| subscription.system == system);
            return Ok(subscriptions
                .flat_map(|subscription| subscription.looks_at.iter().cloned())
                .collect());
        }
        let mut ahead = Lookahead::of(process);
        ahead.add_ruled();
        let Some((status, state)) = process.states.get_key_value(&self.state.status) else {
            return Ok(ahead.fields());
        };
        let trigger = match (exception.class, self.state.parked.get(&exception.number)) {
            (ExceptionClass::Hold, _) => {
                if let Some(hold) = &state.hold {
                    ahead.add_hold(hold);
                    ahead.add_form(hold);
                }
                Some(Trigger::Retry)
            }
            (ExceptionClass::Mapping, _) => self.find_trigger(exception, &mut ahead),
            (class, Some(effect)) if class == ExceptionClass::Failure || effect.input.is_null() => {
                ahead.add_effect(&effect.name);
                None
            }
            (_, Some(_)) => {
                return Err(reject(format!(
                    "the call of exception {} is sent again unchanged, under its key: leave out the fields",
                    exception.number
                )));
            }
            (_, None) => {
                ahead.add_state(status);
                None
            }
        };
        for transitions in
            trigger.iter().flat_map(|on| [state.on.get(on), process.anywhere.get(on)]).flatten()
        {
            ahead.add_transitions(status, transitions);
        }
        Ok(ahead.fields())
    }

    /// Returns the trigger of the deferred message behind a mapping exception. Adds to `ahead` whatever else its retry reads.
    fn find_trigger(&self, exception: &Exception, ahead: &mut Lookahead<'a>) -> Option<Trigger> {
        let waiting = self.find_deferred(exception)?;
        match &waiting.body {
            Body::Outcome(outcome) => {
                let step = self.state.steps.iter().find(|step| step.effect == outcome.effect);
                let parked = self.state.parked.get(&exception.number).map(|effect| &effect.name);
                let name = step.map(|step| &step.name).or(parked)?;
                ahead.add_effect(name);
                // The transition for `settled` may follow in the same decision.
                if let Some((status, state)) = self.process.states.get_key_value(&self.state.status) {
                    state
                        .on
                        .get(&Trigger::Settled)
                        .into_iter()
                        .for_each(|then| ahead.add_transitions(status, then));
                }
                Some(Trigger::Effect(name.clone(), outcome.class))
            }
            Body::Timer(fired) => {
                let (status, state) = self.process.states.get_key_value(&self.state.status)?;
                let timer = state.timers.iter().find(|timer| timer.name == fired.name)?;
                ahead.add_transitions(status, &timer.then);
                None
            }
            Body::Intervention(_) => None,
            Body::Command(_) | Body::Event(_) => {
                let name: Arc<str> = waiting.body.name().into();
                if let Some(def) = self.process.messages.get(&name) {
                    def.business_key.iter().chain(&def.revision).for_each(|expr| ahead.add_expr(expr));
                }
                Some(Trigger::Message(name))
            }
        }
    }

    /// Rejects assignments that would copy a person's own input into a protected field: the data of their message, or a result that they
    /// entered for a system.
    pub(super) fn check_person_input(&self, set: &[(Arc<str>, Mapping)]) -> Result<(), Rejection> {
        let typed = if sender::is_person(&self.writer) {
            "data"
        } else if self.is_resolved_by_hand() {
            "result"
        } else {
            return Ok(());
        };
        self.process
            .protected
            .find_protected_write(set, typed)
            .map_or(Ok(()), |field| self.check_by_hand(field))
    }

    /// Rejects a result entered by hand if a step that needs a second person reads it later.
    pub(super) fn check_result(&self, exception: &Exception, result: &Value) -> Result<(), Rejection> {
        if result.is_null() {
            return Ok(());
        }
        self.check_not_builtin()?;
        check_whole(&self.process.mask, result)?;
        let Some(effect) = self.state.parked.get(&exception.number) else { return Ok(()) };
        if !self.process.protected.reads_step(&effect.name) {
            return Ok(());
        }
        let why = format!("the result of `{}` cannot be entered by hand: retry it", effect.name);
        Err(Rejection::Forbidden(why.into()))
    }

    /// Returns true if this decision uses a result entered by a person.
    fn is_resolved_by_hand(&self) -> bool {
        let Body::Intervention(Intervention { action, .. }) = &self.envelope.body else { return false };
        action.enters_result()
    }

    // ---- people ----

    /// Returns the person who sent the current message; `None` if a system sent it or the person is not listed under `people/`.
    pub(super) fn find_person(&self) -> Option<&Arc<str>> {
        let name = match &self.envelope.body {
            Body::Intervention(intervention) if *self.writer == *OPERATOR => &*intervention.by,
            _ => sender::token(&self.writer)?,
        };
        self.process.people.find(name)
    }

    /// Returns true if the sender is a known person other than the one named by `asked`.
    pub(super) fn is_second_person(&self, asked: &Expr, payload: &Payload) -> Result<bool, Rejection> {
        let asked = asked
            .eval_optional(&self.scope(payload).as_scope())
            .map_err(|problem| Rejection::Expression(format!("`second_person`: {problem}").into()))?;
        let asked = asked.and_then(|asked| self.process.people.find(&asked.to_plain_text()).cloned());
        let why = match (self.find_person(), asked) {
            (Some(speaker), Some(asked)) if *speaker != asked => return Ok(true),
            (Some(_), Some(_)) => "the person who asked for a change cannot approve it",
            (None, _) => {
                "you are not on the list of people: use a token whose name is listed under `people/`"
            }
            (_, None) => {
                "the person who asked for it is not on the list of people: add their name in that system under `people/`"
            }
        };
        let _ = self.alone.set(why);
        Ok(false)
    }

    // ---- migrations ----

    /// Rejects a migration that changes a protected field or enters a state that needs a second person.
    pub(super) fn check_migration(&self, migration: &Migration) -> Result<(), Rejection> {
        let fields = migration.fields.as_map();
        for name in self.process.protected.names() {
            let given = fields.and_then(|fields| fields.get(name)).filter(|value| !is_empty(value));
            if given.is_some_and(|given| self.state.field(name) != Some(given)) {
                self.check_by_hand(name)?;
            }
        }
        if migration.state == self.state.status { Ok(()) } else { self.check_entry(&migration.state) }
    }

    /// Rejects entering by hand a state that requires a second person's agreement.
    pub(super) fn check_entry(&self, state: &str) -> Result<(), Rejection> {
        if !self.process.needs_second_person(state) {
            return Ok(());
        }
        let why = format!("state `{state}` can only be entered when a second person approves");
        Err(Rejection::Forbidden(why.into()))
    }
}

pub(super) fn is_empty(value: &Value) -> bool {
    value.is_null() || value.as_text() == Some("")
}

pub(super) fn reject(why: String) -> Rejection {
    Rejection::Expression(why.into())
}
