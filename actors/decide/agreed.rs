//! Applies changes that a second person has approved, and detects those whose underlying data has changed.

use std::collections::BTreeSet;

use syncline_model::builtin::approval::{ApprovedChange, ProposedChange};
use syncline_model::decision::{Rejection, Verdict};
use syncline_model::entity::State;
use syncline_model::envelope::{Body, Intervention};
use syncline_model::hash::Hash;
use syncline_model::id::EntityId;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::by_hand::reject;
use super::evidence::collect_choice_reads;
use super::{Draft, build_stranded_check};
use crate::process::ahead::Lookahead;
use crate::process::{Process, Trigger};

/// The name of the salt in what [`capture_basis`] returns. Values under this name are masked wherever they are shown.
pub const SALT: &str = "approval_salt";

/// Marks a basis that covers the whole record.
const WHOLE: &str = "whole";

/// Number of characters of a hash that are kept.
const HASH: usize = 16;

/// Captures the basis of a proposed change: the state of the record, and a hash of every value that the change concerns. Without `salt`, which nobody may see,
/// nobody can guess a masked value from its hash. O(size of the definition and of the record).
pub fn capture_basis(
    process: &Process,
    subject: &EntityId,
    state: &State,
    (change, salt): (&ProposedChange, &str),
    at: Timestamp,
) -> Value {
    Draft::new(process, state, &build_stranded_check(subject, state, at)).capture(change, salt, false)
}

/// Like [`capture_basis`], with every field and step of the record, whether the change concerns it or not.
pub fn capture_whole_basis(
    process: &Process,
    subject: &EntityId,
    state: &State,
    (change, salt): (&ProposedChange, &str),
    at: Timestamp,
) -> Value {
    Draft::new(process, state, &build_stranded_check(subject, state, at)).capture(change, salt, true)
}

/// Returns why a proposed change can no longer be made as it was proposed, in a sentence; `None` if nothing that it rests on has changed.
pub fn find_outdated(
    process: &Process,
    subject: &EntityId,
    state: &State,
    (change, basis): (&ProposedChange, &Value),
    at: Timestamp,
) -> Option<String> {
    Draft::new(process, state, &build_stranded_check(subject, state, at)).compare_basis(change, basis)
}

impl Draft<'_> {
    /// Makes a change that a second person has approved, in the name of the person who proposed it.
    ///
    /// # Errors
    /// Something that the change rests on has changed since, or the process does not allow it.
    pub(super) fn apply_approved(
        &mut self,
        by: &Intervention,
        agreed: &ApprovedChange,
    ) -> Result<Verdict, Rejection> {
        if let Some(why) = self.compare_basis(&agreed.change, &agreed.basis) {
            return Err(reject(why));
        }
        match agreed.change.to_body(by, self.state.seq) {
            Body::Intervention(own) => self.handle_intervention(&own),
            message => {
                // The message is the person's word, as if they had sent it.
                self.writer = agreed.change.find_sender(by);
                self.handle_message(&message)
            }
        }
    }

    /// Describes what has changed since `basis` was captured; `None` if nothing has.
    fn compare_basis(&self, change: &ProposedChange, basis: &Value) -> Option<String> {
        if change.exception().is_some_and(|number| !self.state.exceptions.contains_key(&number)) {
            return Some(
                "the problem has changed since this was proposed, or has been dealt with".to_owned(),
            );
        }
        let salt = basis.get(SALT).and_then(Value::as_text).unwrap_or_default();
        let now = self.capture(change, salt, basis.get(WHOLE).is_some());
        if now == *basis {
            return None;
        }
        let mut changed = BTreeSet::new();
        for part in ["fields", "steps"] {
            let read = |of: &Value| of.get(part).and_then(Value::as_map).cloned().unwrap_or_default();
            let (before, now) = (read(basis), read(&now));
            let names = before.keys().chain(now.keys()).filter(|name| before.get(*name) != now.get(*name));
            changed.extend(names.map(|name| name.replace('_', " ")));
        }
        let state = self.state.status.replace('_', " ");
        Some(if changed.is_empty() {
            format!("its state has changed since this was proposed: it is now `{state}`")
        } else {
            let names: Vec<_> = changed.into_iter().collect();
            format!("this has changed since it was proposed: {}", names.join(", "))
        })
    }

    fn capture(&self, change: &ProposedChange, salt: &str, is_whole: bool) -> Value {
        let hash = |value: &Value| {
            let mut hash = Hash::of(format!("{salt}{}", value.to_json()).as_bytes()).to_string();
            hash.truncate(HASH);
            Value::from(hash)
        };
        let (fields, steps) = self.list_concerned(change);
        let is_concerned =
            |name: &str| is_whole || fields.as_ref().is_none_or(|fields| fields.contains(name));
        let held = self.state.fields.as_map().into_iter().flatten();
        let held = held.filter(|(name, value)| is_concerned(name) && !value.is_null());
        let done =
            self.state.steps.iter().filter(|step| !step.undone && (is_whole || steps.contains(&*step.name)));
        let parts = [
            (SALT, Value::from(salt)),
            ("state", Value::from(&*self.state.status)),
            ("version", Value::Int(self.state.version.into())),
            ("fields", Value::map(held.map(|(name, value)| (name.clone(), hash(value))))),
            ("steps", Value::map(done.map(|step| (&*step.name, hash(&step.result))))),
        ];
        Value::map(parts.into_iter().chain(is_whole.then_some((WHOLE, Value::Bool(true)))))
    }

    /// Returns the fields that a change concerns, `None` for all, and the steps whose results it uses.
    fn list_concerned(&self, change: &ProposedChange) -> (Option<BTreeSet<String>>, BTreeSet<String>) {
        let status = self.process.states.get_key_value(&self.state.status);
        let ahead = match change {
            ProposedChange::Retry { exception, .. } => {
                let exception = self.state.exceptions.get(exception);
                // A call that is sent again unchanged concerns no field.
                let fields = exception.and_then(|exception| self.list_retry_fields(exception).ok());
                return (Some(fields.unwrap_or_default()), BTreeSet::new());
            }
            ProposedChange::Decide { choice, .. } => collect_choice_reads(self.process, &self.state, choice),
            ProposedChange::Command { name, .. } | ProposedChange::Event { name, .. } => {
                let (mut ahead, on) = (Lookahead::of(self.process), Trigger::Message(name.clone()));
                ahead.add_ruled();
                if let Some((status, def)) = status {
                    let ways = [def.on.get(&on), self.process.anywhere.get(&on)];
                    ways.into_iter().flatten().for_each(|ways| ahead.add_transitions(status, ways));
                }
                ahead
            }
            ProposedChange::SetPaused { .. } => Lookahead::of(self.process),
            // Ending an instance, moving it to another state or version, and settling a difference all concern the whole record.
            ProposedChange::Migrate(_)
            | ProposedChange::TakeSide { .. }
            | ProposedChange::Resolve { .. }
            | ProposedChange::SendOn { .. }
            | ProposedChange::Cancel { .. } => {
                return (None, BTreeSet::new());
            }
        };
        let steps = ahead.steps();
        (Some(ahead.fields()), steps)
    }
}
