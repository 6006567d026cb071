//! The variables of expressions: the entity's fields under the name of its process, the message's data, and those in [`NAMES`](crate::process::NAMES).

use std::sync::{Arc, OnceLock};

use syncline_expr::{LazyValue, LazyVariable, Scope};
use syncline_model::builtin::letter;
use syncline_model::entity::Step;
use syncline_model::envelope::{Action, Body, Command, Event, Intervention, Outcome};
use syncline_model::hash::Hash;
use syncline_model::people::sender;
use syncline_model::value::Value;

use super::Draft;
use crate::process::rules::{BoundRules, FIGURES};

/// Crockford's base 32, which has no letters that look like digits.
const REFERENCE_DIGITS: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";

/// The part of the scope that comes from the message being processed.
#[derive(Debug, Default, Clone)]
pub(super) struct Payload {
    pub(super) data: Value,
    pub(super) result: Value,
    error: Value,
    step: Value,
    /// The entity that sent the message; null if none did.
    sender: Value,
    /// The message's id and type; none for outcomes, timers and people's decisions.
    message: Option<(Arc<str>, Arc<str>)>,
}

impl Payload {
    pub(super) fn empty() -> Self {
        Self::default()
    }

    /// Takes the data of a message: the current one, or a deferred one with this id.
    pub(super) fn from_message(body: &Body, id: &Arc<str>) -> Self {
        let sender = letter::parse_sender(id).map_or(Value::Null, Value::from);
        let message = match body {
            Body::Command(Command { name, .. }) | Body::Event(Event { name, .. }) => {
                Some((id.clone(), name.clone()))
            }
            _ => None,
        };
        Self { data: body.data().cloned().unwrap_or_default(), sender, message, ..Self::default() }
    }

    /// Takes what a person has entered for a choice.
    pub(super) fn from_data(data: Value) -> Self {
        Self { data, ..Self::default() }
    }

    pub(super) fn from_outcome(outcome: &Outcome) -> Self {
        let error = Value::map([
            ("class", Value::from(outcome.class.word())),
            ("detail", Value::from(&*outcome.detail)),
            ("status", outcome.status.map_or(Value::Null, |status| Value::Int(i64::from(status)))),
            ("attempts", Value::Int(i64::from(outcome.attempts))),
        ]);
        Self { result: outcome.result.clone(), error, ..Self::default() }
    }

    /// Returns the reason why a call has failed.
    pub(super) fn find_detail(&self) -> Value {
        self.error.get("detail").cloned().unwrap_or_default()
    }

    /// Presents a person's cancellation as message data with `by` and `reason`.
    pub(super) fn from_cancellation(by: &str, reason: &str) -> Self {
        let data = Value::map([("by", Value::from(by)), ("reason", Value::from(reason))]);
        Self { data, ..Self::default() }
    }

    /// Returns the hash of the message's data.
    pub(super) fn digest(&self) -> Hash {
        Hash::of(self.data.to_json().as_bytes())
    }

    pub(super) fn from_step(step: &Step) -> Self {
        let step = Value::map([("input", step.input.clone()), ("result", step.result.clone())]);
        Self { step, ..Self::default() }
    }
}

/// The values behind a [`Scope`]. Rarely used ones are computed on first access.
pub(super) struct Variables<'a, 'd> {
    kind: &'a str,
    fields: &'a Value,
    payload: &'a Payload,
    entity: LazyVariable<'a, Draft<'d>>,
    message: MessageVariable<'a, 'd>,
    steps: LazyVariable<'a, Draft<'d>>,
    now: LazyVariable<'a, Draft<'d>>,
    figures: Option<LazyVariable<'a, Draft<'d>>>,
}

impl Variables<'_, '_> {
    pub(super) fn as_scope(&self) -> Scope<'_> {
        let scope = Scope::new()
            .with(self.kind, self.fields)
            .with("data", &self.payload.data)
            .with("result", &self.payload.result)
            .with("error", &self.payload.error)
            .with("step", &self.payload.step)
            .with("steps", &self.steps)
            .with("entity", &self.entity)
            .with("message", &self.message)
            .with("now", &self.now);
        self.figures.iter().fold(scope, |scope, figures| scope.with(FIGURES, figures))
    }
}

/// The `message` variable, computed on first access.
struct MessageVariable<'a, 'd> {
    draft: &'a Draft<'d>,
    payload: &'a Payload,
    value: OnceLock<Value>,
}

impl LazyValue for MessageVariable<'_, '_> {
    fn get(&self) -> &Value {
        self.value.get_or_init(|| self.draft.describe_message(self.payload))
    }
}

impl<'d> Draft<'d> {
    pub(super) fn scope<'s>(&'s self, payload: &'s Payload) -> Variables<'s, 'd> {
        Variables {
            kind: &self.process.name,
            fields: &self.state.fields,
            payload,
            entity: LazyVariable::new(self, Self::describe_entity),
            message: MessageVariable { draft: self, payload, value: OnceLock::new() },
            steps: LazyVariable::new(self, Self::list_results),
            now: LazyVariable::new(self, Self::describe_now),
            figures: self.process.rules.as_ref().map(|_| LazyVariable::new(self, Self::compute_figures)),
        }
    }

    fn compute_figures(&self) -> Value {
        let compute =
            |rules: &Arc<BoundRules>| (rules.book.compute_figures)(&self.state.status, &self.state.fields);
        self.process.rules.as_ref().and_then(compute).unwrap_or_default()
    }

    pub(super) fn describe_now(&self) -> Value {
        Value::from(self.envelope.at.to_string())
    }

    pub(super) fn describe_entity(&self) -> Value {
        let (subject, state) = (&self.envelope.subject, &self.state);
        Value::map([
            ("kind", Value::from(subject.kind())),
            ("key", Value::from(self.process.show_key(subject))),
            ("status", Value::from(&*state.status)),
            ("began_at", Value::from(state.began_at.to_string())),
            ("reason", state.compensating.as_deref().map_or(Value::Null, Value::from)),
        ])
    }

    /// Describes the message whose data is processed. A deferred message keeps its own id and sender, whatever made it take effect.
    pub(super) fn describe_message(&self, payload: &Payload) -> Value {
        let (id, name, source) = self.name_message(payload);
        let choice = match &self.envelope.body {
            Body::Intervention(Intervention { action: Action::Decide(taken), .. })
                if payload.message.is_none() =>
            {
                Value::from(&*taken.choice)
            }
            _ => Value::Null,
        };
        Value::map([
            ("id", Value::from(id)),
            ("reference", Value::from(self.make_reference(payload))),
            ("source", Value::from(source)),
            ("type", Value::from(name)),
            ("correlation_id", Value::from(&*self.envelope.correlation_id)),
            ("sender", self.show_sender(payload)),
            ("choice", choice),
            ("person", self.find_person().map_or(Value::Null, |person| Value::from(&**person))),
        ])
    }

    /// Returns the id, the type and the source of the current message.
    pub(super) fn name_message<'p>(&'p self, payload: &'p Payload) -> (&'p str, &'p str, &'p str) {
        match &payload.message {
            Some((id, name)) => (id, name, &self.writer),
            None => (&self.envelope.id, self.envelope.body.name(), &self.envelope.source),
        }
    }

    /// Returns a short text that is the same whenever a sender repeats a message, and stands for no other one, even after a restore. The
    /// ids of outcomes and timers are made of record numbers, which a restore gives out again, so their time counts too.
    pub(super) fn make_reference(&self, payload: &Payload) -> String {
        let ((id, _, source), was_deferred) = (self.name_message(payload), payload.message.is_some());
        let is_counted = !was_deferred && matches!(self.envelope.body, Body::Outcome(_) | Body::Timer(_));
        let at = if is_counted { self.envelope.at.0 } else { 0 };
        let named = format!("{}\n{}\n{id}\n{at}", self.envelope.subject, sender::system(source));
        let bytes = Hash::of(named.as_bytes()).0;
        bytes[..12].iter().map(|byte| char::from(REFERENCE_DIGITS[usize::from(byte % 32)])).collect()
    }

    /// Returns the id of a sender without the region of the process, as the process itself writes ids.
    pub(super) fn show_sender(&self, Payload { sender, .. }: &Payload) -> Value {
        match self.process.region.as_deref().zip(sender.as_text()) {
            Some((region, id)) => Value::from(id.replacen(&format!("/@{region}:"), "/", 1)),
            None => sender.clone(),
        }
    }

    /// Returns the results of steps that are not undone, by name; the newest if a step ran more than once.
    fn list_results(&self) -> Value {
        Value::map(self.state.steps.iter().filter(|s| !s.undone).map(|s| (&*s.name, s.result.clone())))
    }
}
