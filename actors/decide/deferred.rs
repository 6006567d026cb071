//! Keeps the messages that an instance cannot use yet, and tries them again.

use std::sync::Arc;

use syncline_model::decision::{Change, Effect, ExceptionClass, Rejection, Verdict};
use syncline_model::envelope::{Body, Outcome};
use syncline_model::ownership::PROCESS;
use syncline_model::value::Value;

use super::{DEFERRED_MAX, Draft, Payload, TriggerResult};
use crate::process::{OutOfTurn, Process};

impl Draft<'_> {
    /// Defers the current message and returns the id under which it waits.
    pub(super) fn defer(&mut self, body: &Body) -> Result<Arc<str>, Rejection> {
        if self.state.deferred.len() >= DEFERRED_MAX {
            return Err(Rejection::Limit {
                what: "the list of messages that wait for their turn".into(),
                limit: DEFERRED_MAX as u64,
            });
        }
        let id = self.find_free_id();
        self.change(Change::Deferred { id: id.clone(), body: body.clone() });
        let Process { has_owners, is_master_data, protected, .. } = self.process;
        if *has_owners || *is_master_data || !protected.is_empty() || self.has_revision(body.name()) {
            self.change(Change::WaitsFrom { id: id.clone(), source: self.writer.clone() });
        }
        Ok(id)
    }

    /// Returns the id under which the current message can wait: its own, or, if another message of that id waits, one with the number of the
    /// record. Ids are unique only within their source, and a message is resumed by its id alone.
    pub(super) fn find_free_id(&self) -> Arc<str> {
        let own = self.find_message_id();
        let is_taken = self.state.deferred.iter().any(|waiting| waiting.id == own);
        if is_taken { format!("{own} ({})", self.seq).into() } else { own }
    }

    pub(super) fn park_message(&mut self, body: &Body, problem: &str) -> Result<Verdict, Rejection> {
        let id = self.defer(body)?;
        let summary = format!("`{}` waits: {problem}", body.name());
        let detail = Value::map([("message", Value::from(&*id))]);
        self.open_exception(&id, ExceptionClass::Mapping, None, summary, detail, "");
        Ok(Verdict::Deferred)
    }

    /// Defers an outcome on which an expression failed, and opens an exception. A person may enter another result for the effect.
    pub(super) fn park_outcome(&mut self, effect: &Effect, outcome: &Outcome, problem: &Rejection) {
        let id = self.find_free_id();
        let summary = format!("the answer to effect {} ({}) waits: {problem}", effect.id, effect.name);
        self.change(Change::Deferred { id: id.clone(), body: Body::Outcome(outcome.clone()) });
        let detail = Value::map([("message", Value::from(&*id))]);
        let exception =
            self.open_exception(&effect.name, ExceptionClass::Mapping, Some(effect.id), summary, detail, "");
        self.change(Change::Parked { exception, effect: effect.clone() });
    }

    /// Retries deferred messages in the order of their arrival until none can be applied.
    pub(super) fn retry_deferred(&mut self) {
        debug_assert!(self.resuming.is_none(), "deferred messages must be resumed one at a time");
        let mut tried_in = None;
        while tried_in.as_ref() != Some(&self.state.status) && self.state.ending.is_none() {
            tried_in = Some(self.state.status.clone());
            for waiting in self.state.deferred.clone() {
                let (Body::Command(_) | Body::Event(_)) = &waiting.body else { continue };
                if self.has_mapping_exception(&waiting.id) {
                    continue;
                }
                let name: Arc<str> = waiting.body.name().into();
                self.writer = self.find_sender(&waiting.id);
                self.resuming = Some(waiting.id.clone());
                let tried = if self.process.is_record_message(&name) {
                    self.handle_message(&waiting.body).map(|_| TriggerResult::Taken)
                } else {
                    self.try_message(&name, &Payload::from_message(&waiting.body, &waiting.id))
                };
                self.resuming = None;
                match tried {
                    Ok(TriggerResult::Taken) => {
                        // An instance that has ended by this message has let go of all.
                        if self.state.deferred.iter().any(|left| left.id == waiting.id) {
                            self.change(Change::Resumed { id: waiting.id.clone() });
                        }
                        // It may have unblocked an earlier message, in this state or the next.
                        tried_in = None;
                        break;
                    }
                    Ok(TriggerResult::None | TriggerResult::Guarded) => {}
                    Err(refused) if is_final(&refused) => {
                        self.change(Change::Refused(refused));
                        self.change(Change::Resumed { id: waiting.id.clone() });
                    }
                    Err(Rejection::Limit { .. }) if self.is_full() => {}
                    Err(problem) => {
                        let summary = format!("`{name}` waits: {problem}");
                        let detail = Value::map([("message", Value::from(&*waiting.id))]);
                        self.open_exception(&waiting.id, ExceptionClass::Mapping, None, summary, detail, "");
                    }
                }
            }
        }
    }

    /// Returns the sender of a deferred message. If it was not recorded: the current sender, or the process itself where fields are
    /// protected.
    pub(super) fn find_sender(&self, id: &str) -> Arc<str> {
        let known = self.state.origins.as_ref().and_then(|origins| origins.waiting.get(id));
        match known {
            Some(known) => known.clone(),
            None if !self.process.protected.is_empty() => PROCESS.into(),
            None => self.envelope.source.clone(),
        }
    }

    /// Returns true if an open exception is about this deferred message.
    pub(super) fn has_mapping_exception(&self, id: &str) -> bool {
        self.state.exceptions.values().any(|exception| {
            exception.class == ExceptionClass::Mapping
                && exception.detail.get("message").and_then(Value::as_text) == Some(id)
        })
    }

    /// Drops all deferred messages. Returns the id and the type of those that must not be overlooked.
    pub(super) fn drop_deferred(&mut self) -> Vec<(Arc<str>, Arc<str>)> {
        let mut unused = Vec::new();
        for waiting in self.state.deferred.clone() {
            // The message that ends the instance had its effect; the others never get one, and the journal must say so.
            if self.resuming.as_ref() != Some(&waiting.id)
                && let Body::Command(_) | Body::Event(_) = &waiting.body
            {
                let (message, state) = (Arc::<str>::from(waiting.body.name()), self.state.status.clone());
                if self.process.messages.get(&message).is_some_and(|def| def.out_of_turn == OutOfTurn::Hold) {
                    unused.push((waiting.id.clone(), Arc::clone(&message)));
                }
                self.change(Change::Refused(Rejection::OutOfTurn { message, state }));
            }
            self.change(Change::Resumed { id: waiting.id });
        }
        unused
    }
}

/// Returns true if a deferred message can never take effect, whatever a person does.
fn is_final(rejection: &Rejection) -> bool {
    use Rejection::{Forbidden, NotOwner, Outdated, Repeated};
    matches!(rejection, NotOwner { .. } | Outdated { .. } | Repeated { .. } | Forbidden(_))
}
