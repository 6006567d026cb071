//! Messages to other entities, sent as effects.

use syncline_expr::Expr;
use syncline_model::builtin::letter::Letter;
use syncline_model::decision::{Change, Effect};
use syncline_model::envelope::{Body, Command, Event};
use syncline_model::id::EntityId;
use syncline_model::value::Value;

use super::{Draft, Payload};
use crate::process::{LetterContent, SendDef, SendTarget};

impl Draft<'_> {
    /// Builds the outbox content of a message to another entity; `input` is the message's data, `item` the list element for which it
    /// is sent, if the effect has `each`.
    pub(super) fn build_letter(
        &self,
        send: &SendDef,
        input: Value,
        payload: &Payload,
        item: Option<&Value>,
    ) -> Result<Value, String> {
        let to = self.find_receiver(&send.to, payload, item)?;
        let letter = match &send.message {
            LetterContent::Named { name, is_command: true } => {
                let body = Body::Command(Command { name: name.clone(), data: input });
                Letter { to, body, source: None, correlation_id: None }
            }
            LetterContent::Named { name, is_command: false } => {
                let body = Body::Event(Event { name: name.clone(), data: input });
                Letter { to, body, source: None, correlation_id: None }
            }
            LetterContent::Forward(message) => {
                let mut message = self.evaluate(message, payload)?;
                message.set_path("to", Value::from(to.to_string()));
                Letter::from_value(&message)?
            }
        };
        Ok(letter.to_value())
    }

    fn find_receiver(
        &self,
        target: &SendTarget,
        payload: &Payload,
        item: Option<&Value>,
    ) -> Result<EntityId, String> {
        let (SendTarget::Id(expr) | SendTarget::Key { key: expr, .. }) = target;
        let scope = self.scope(payload);
        let scope = match item {
            Some(item) => scope.as_scope().with("item", item),
            None => scope.as_scope(),
        };
        let text = expr.eval(&scope).map_err(|error| error.to_string())?.to_plain_text();
        let found = match target {
            SendTarget::Id(_) => {
                EntityId::parse(&text).and_then(|id| id.within(self.process.region.as_deref()))
            }
            SendTarget::Key { process, .. } => EntityId::new(process, &self.add_region(text)),
        };
        found.map_err(|error| format!("`{}` gives no receiver: {error}", expr.source()))
    }

    /// Completes a key with the region of this entity, so that processes can use plain keys within a region.
    pub(super) fn add_region(&self, key: String) -> String {
        match self.envelope.subject.region() {
            Some(region) if !key.starts_with('@') => format!("@{region}:{key}"),
            _ => key,
        }
    }

    fn evaluate(&self, expr: &Expr, payload: &Payload) -> Result<Value, String> {
        expr.eval(&self.scope(payload).as_scope()).map_err(|error| error.to_string())
    }

    /// Sends a rejected message again with a new id: under the old one the receiver would repeat its rejection.
    pub(super) fn resend(&mut self, effect: Effect) {
        let id = self.next_effect();
        self.change(Change::Emitted(Effect { id, due: self.envelope.at, ..effect }));
    }
}
