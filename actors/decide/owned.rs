//! Writes fields: directly if no system owns them, otherwise by the rules of [`ownership`](syncline_model::ownership).

use std::sync::Arc;

use syncline_model::decision::{Change, Exception, ExceptionClass, Rejection};
use syncline_model::envelope::{Body, Intervention};
use syncline_model::ownership::{ConflictPolicy, OPERATOR, Ownership, WriteDecision, decide_write};
use syncline_model::people::sender;
use syncline_model::value::Value;

use super::Draft;
use super::sync::find_question;

impl Draft<'_> {
    /// Writes `value` to `field` on behalf of the current writer.
    ///
    /// # Errors
    /// [`Rejection::NotOwner`] if only the owner may write the field and the message has a caller to reject. [`Rejection::Expression`] if
    /// the value does not have the field's declared type.
    pub(super) fn write(&mut self, field: &Arc<str>, value: Value) -> Result<(), Rejection> {
        if self.is_unchanged(field, &value) {
            return Ok(());
        }
        let process = self.process;
        let value = self.fit(field, value)?;
        if process.is_master_data {
            self.wrote.push((field.clone(), self.system()));
        }
        let Some(ownership) = process.ownership(field) else {
            // A conflict shows who wrote a value, and when.
            if process.subscribers.iter().any(|known| !known.sources.is_empty() && known.is_sent(field)) {
                let (by, revision) = (self.system(), self.revision.clone());
                self.change(Change::Written { field: field.clone(), value, by, revision, owned: false });
            } else {
                self.assign_unowned(field, value);
            }
            return Ok(());
        };
        let known = self.state.origins.as_ref().and_then(|origins| origins.of(field));
        let writer = self.system();
        match decide_write(ownership, known, &writer, self.state.field(field), &value) {
            WriteDecision::Same => {
                self.close_conflicts(|e| is_about(e, field, Some(&writer)), "both systems agree now");
            }
            WriteDecision::Write => {
                self.write_owned(field, value.clone(), ownership);
                let agreed =
                    |e: &Exception| is_about(e, field, None) && e.detail.get("proposed") == Some(&value);
                self.close_conflicts(agreed, "both systems agree now");
            }
            WriteDecision::Conflict(ConflictPolicy::Reject) if self.has_caller() => {
                return Err(Rejection::NotOwner {
                    field: field.clone(),
                    owner: ownership.owner.clone(),
                    by: writer,
                });
            }
            WriteDecision::Conflict(policy) => self.handle_conflict(field, value, ownership, policy),
        }
        Ok(())
    }

    /// Returns the system that is compared with a field's owner. For commands and events from the API it is their sender.
    pub(super) fn system(&self) -> Arc<str> {
        let system = sender::system(&self.writer);
        if system.len() == self.writer.len() { self.writer.clone() } else { system.into() }
    }

    /// Converts a value to the declared type of the field.
    pub(super) fn fit(&self, field: &str, value: Value) -> Result<Value, Rejection> {
        let reject = |misfit: &dyn std::fmt::Display| {
            Rejection::Expression(format!("field `{field}`: {misfit}").into())
        };
        match self.process.fit_declared(field, &value) {
            Some(fitted) => fitted.map_err(|misfit| reject(&misfit)),
            None => self.process.fit(field, value).map_err(|misfit| reject(&misfit)),
        }
    }

    fn close_conflicts(&mut self, which: impl Fn(&Exception) -> bool, reason: &str) {
        if !self.state.exceptions.is_empty() {
            self.close_exceptions(which, reason);
        }
    }

    /// Writes every entry of a map below `field`; other existing entries stay.
    ///
    /// # Errors
    /// Those of [`Draft::write`], and if `entries` is neither a map nor null, which writes nothing.
    pub(super) fn write_each(&mut self, field: &str, entries: &Value) -> Result<(), Rejection> {
        let Some(map) = entries.as_map() else {
            if entries.is_null() {
                return Ok(());
            }
            let problem = format!("field `{field}.*`: {} is not a map", entries.kind_name());
            return Err(Rejection::Expression(problem.into()));
        };
        for (key, value) in map.iter().filter(|(_, value)| !value.is_null()) {
            self.write(&format!("{field}.{key}").into(), value.clone())?;
        }
        Ok(())
    }

    /// Returns true if a caller can receive a rejection. Outcomes and timers have no caller.
    fn has_caller(&self) -> bool {
        !self.sync.is_merging
            && matches!(self.envelope.body, Body::Command(_) | Body::Event(_) | Body::Intervention(_))
    }

    fn write_owned(&mut self, field: &Arc<str>, value: Value, ownership: &Ownership) {
        let known = self.state.origins.as_ref().and_then(|origins| origins.of(field));
        let (by, revision) = (self.system(), self.revision.clone());
        let owned = ownership.owner == by || known.is_some_and(|known| known.owned);
        self.change(Change::Written { field: field.clone(), value, by, revision, owned });
    }

    fn handle_conflict(
        &mut self,
        field: &Arc<str>,
        value: Value,
        ownership: &Ownership,
        policy: ConflictPolicy,
    ) {
        // An operator has already decided and given a reason; asking a person again would add nothing.
        let by_hand = *self.writer == *OPERATOR && policy == ConflictPolicy::Hold;
        let policy = if by_hand { ConflictPolicy::Accept } else { policy };
        if policy == ConflictPolicy::Hold && self.has_open_conflict(field, &value) {
            return;
        }
        self.change(Change::Disputed {
            field: field.clone(),
            value: value.clone(),
            by: self.system(),
            owner: ownership.owner.clone(),
            policy,
        });
        match policy {
            ConflictPolicy::Reject => {}
            ConflictPolicy::Accept => self.write_owned(field, value, ownership),
            ConflictPolicy::Hold => self.open_conflict(field, value, ownership),
        }
    }

    fn open_conflict(&mut self, field: &Arc<str>, value: Value, ownership: &Ownership) {
        let (by, owner) = (self.system(), &ownership.owner);
        self.mark_persisting(|e| is_about(e, field, Some(&by)));
        self.close_exceptions(|e| is_about(e, field, Some(&by)), "it has sent another value since");
        let standing = self.state.field(field).cloned().unwrap_or_default();
        let shown = |value: &Value| self.process.mask.redact_at(field, value).preview(60);
        let summary = format!(
            "`{by}` says that {field} is {}; `{owner}`, which owns it, says {}",
            shown(&value),
            shown(&standing)
        );
        let detail = Value::map([
            ("field", Value::from(&**field)),
            ("owner", Value::from(&**owner)),
            ("standing", standing),
            ("by", Value::from(&*by)),
            ("proposed", value),
            ("revision", self.revision.clone().unwrap_or_default()),
        ]);
        self.open_exception(&format!("{field} {by}"), ExceptionClass::Conflict, None, summary, detail, "");
    }

    /// Returns true if a conflict with the same value from the same system is already open.
    fn has_open_conflict(&self, field: &str, value: &Value) -> bool {
        let (by, mut open) = (self.system(), self.state.exceptions.values());
        open.any(|e| is_about(e, field, Some(&by)) && e.detail.get("proposed") == Some(value))
    }

    /// Resolves a conflict with the proposed value, or with one that the person enters.
    pub(super) fn resolve_conflict(
        &mut self,
        by: &Intervention,
        exception: &Exception,
        set: &Value,
    ) -> Result<(), Rejection> {
        if find_question(exception).is_some() {
            self.close(by, exception);
            return self.settle_question(exception, true);
        }
        let Some(field) = exception.detail.get("field").and_then(Value::as_text) else {
            return Err(self.reject_action("retry", exception));
        };
        let field: Arc<str> = field.into();
        self.check_corrections(exception, set)?;
        self.check_by_hand(&field)?;
        if set.as_map().is_some_and(|set| set.keys().any(|other| **other != *field)) {
            let problem =
                format!("exception {} is about `{field}` alone: set nothing else", exception.number);
            return Err(Rejection::Expression(problem.into()));
        }
        let own = set.get(&field).or_else(|| exception.detail.get("proposed")).cloned();
        let value = self.fit(&field, own.unwrap_or_default())?;
        self.close(by, exception);
        let owned = self.state.origins.as_ref().and_then(|o| o.of(&field)).is_some_and(|known| known.owned);
        let revision = exception.detail.get("revision").filter(|revision| !revision.is_null()).cloned();
        self.change(Change::Written { field, value, by: OPERATOR.into(), revision, owned });
        self.settle_conflict(exception);
        Ok(())
    }
}

/// Returns true if the exception is a conflict about `field`, and caused by `by` if that is given.
fn is_about(exception: &Exception, field: &str, by: Option<&str>) -> bool {
    let says = |key: &str, text: &str| exception.detail.get(key).and_then(Value::as_text) == Some(text);
    // The merge closes the conflicts that it has opened, which have a kind.
    let is_ownership = exception.class == ExceptionClass::Conflict && exception.detail.get("kind").is_none();
    is_ownership && says("field", field) && by.is_none_or(|by| says("by", by))
}
