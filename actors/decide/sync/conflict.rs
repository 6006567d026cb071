//! Two edits of one field: settled by the field's policy, or kept for a person. Until then each system keeps its own value.

use std::sync::Arc;

use syncline_model::decision::{Change, Exception, ExceptionClass};
use syncline_model::ownership::{ConflictPolicy, PROCESS, SyncStatus, root};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::super::Draft;
use super::likeness::is_same;
use super::merge::{SystemReport, read_time};
use super::paths::{is_within, look_up};
use crate::process::record::{EditPolicy, MemberRule};

/// Maximum number of characters of a value in an exception's sentence.
const SHOWN_MAX: usize = 60;

/// The reason why a system has another value than the record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ConflictKind {
    /// It was edited there and elsewhere.
    Edits,
    /// The system ignored our write.
    NotKept,
    /// The system reports an earlier value, which may be late or an edit.
    Unclear,
}

impl ConflictKind {
    const ALL: [Self; 3] = [Self::Edits, Self::NotKept, Self::Unclear];

    fn word(self) -> &'static str {
        match self {
            Self::Edits => "two_edits",
            Self::NotKept => "not_kept",
            Self::Unclear => "earlier_value",
        }
    }

    fn of(exception: &Exception) -> Option<Self> {
        let word = read_detail(exception, "kind").filter(|_| exception.class == ExceptionClass::Conflict)?;
        Self::ALL.into_iter().find(|kind| kind.word() == word)
    }
}

/// One of the two values of a conflict.
struct ConflictSide {
    value: Value,
    by: Arc<str>,
    at: Timestamp,
}

impl<'a> Draft<'a> {
    /// Returns the record's value at a path, with the system that wrote it and the time of that edit.
    fn find_standing(&self, path: &str) -> ConflictSide {
        let written = self
            .state
            .origins
            .iter()
            .flat_map(|origins| [path, root(path)].map(|path| origins.fields.get(path)));
        let known = written.flatten().max_by_key(|known| known.at);
        let source = known.map_or(PROCESS, |known| &*known.by);
        ConflictSide {
            value: look_up(&self.state.fields, path),
            by: self
                .process
                .find_subscriber_of(source)
                .map_or_else(|| source.into(), |known| known.system.clone()),
            at: known.map_or(self.state.began_at, |known| {
                known.revision.as_ref().and_then(read_time).unwrap_or(known.at)
            }),
        }
    }

    /// Applies the policy of the field to an edit that competes with the record's value. Returns true if the edit wins; `None` if a person must choose.
    pub(super) fn apply_policy(
        &mut self,
        report: &SystemReport<'a>,
        path: &str,
        seen: &Value,
    ) -> Option<bool> {
        let standing = self.find_standing(path);
        let wins = match &self.process.fields.get(root(path))?.merge {
            EditPolicy::Hold => return None,
            EditPolicy::Latest => report.time >= standing.at,
            EditPolicy::Prefer(systems) => {
                *systems.iter().find(|system| **system == report.system || **system == standing.by)?
                    == report.system
            }
        };
        self.change(Change::Disputed {
            field: path.into(),
            value: seen.clone(),
            by: report.system.clone(),
            owner: standing.by,
            policy: if wins { ConflictPolicy::Accept } else { ConflictPolicy::Reject },
        });
        Some(wins)
    }

    pub(super) fn open_edit_conflict(
        &mut self,
        report: &SystemReport<'a>,
        path: &str,
        seen: &Value,
        kind: ConflictKind,
    ) {
        let proposed = ConflictSide { value: seen.clone(), by: report.system.clone(), at: report.time };
        self.open_sides(path, proposed, kind);
    }

    /// Returns a value for a sentence: short, and masked if its field is.
    pub(super) fn show_value(&self, path: &str, value: &Value) -> String {
        if value.is_blank() {
            "empty".to_owned()
        } else if let Some(members) =
            value.as_map().filter(|_| self.process.find_member_rule(path) == MemberRule::Whole)
        {
            let filled = members.iter().filter(|(_, member)| !member.is_blank());
            filled
                .map(|(name, member)| self.show_value(&format!("{path}.{name}"), member))
                .collect::<Vec<_>>()
                .join(", ")
        } else {
            self.process.mask.redact_at(path, value).preview(SHOWN_MAX)
        }
    }

    fn open_sides(&mut self, path: &str, theirs: ConflictSide, kind: ConflictKind) {
        let ours = self.find_standing(path);
        let show = |side: &ConflictSide| self.show_value(path, &side.value);
        let (system, new, current) = (&theirs.by, show(&theirs), show(&ours));
        let summary = match kind {
            ConflictKind::Edits => format!(
                "{path} differs between systems: currently {current} in {} since {}, and new in {system} {new} since {}",
                ours.by, ours.at, theirs.at
            ),
            ConflictKind::NotKept => {
                format!("{system} did not keep {path}: it was sent {current}, and still has {new}")
            }
            ConflictKind::Unclear => format!(
                "{system} reports an earlier {path}, by an edit or in a late message: {new} instead of {current}"
            ),
        };
        let about = format!("{path} {system}");
        let detail = Value::map([
            ("kind", Value::from(kind.word())),
            ("field", Value::from(path)),
            ("owner", Value::from(ours.by)),
            ("standing", ours.value),
            ("standing_at", Value::from(ours.at.to_string())),
            ("by", Value::from(theirs.by)),
            ("proposed", theirs.value),
            ("proposed_at", Value::from(theirs.at.to_string())),
        ]);
        self.open_exception(&about, ExceptionClass::Conflict, None, summary, detail, "");
    }

    /// Returns the open conflicts about values of a system, each with its path.
    fn list_conflicts<'s>(&'s self, system: &'s str) -> impl Iterator<Item = (&'s str, &'s Exception)> {
        let is_of_system = move |open: &&Exception| {
            let by = read_detail(open, "by").filter(|_| open.class == ExceptionClass::Conflict);
            by.is_some_and(|by| {
                self.process.find_subscriber_of(by).map_or(by, |known| &known.system) == system
            })
        };
        self.state
            .exceptions
            .values()
            .filter(is_of_system)
            .filter_map(|open| Some((read_detail(open, "field")?, open)))
    }

    /// Returns true if the value that a system has at a path waits for a person.
    pub(super) fn has_conflict(&self, system: &str, path: &str) -> bool {
        self.list_conflicts(system).any(|(field, _)| is_within(path, field))
    }

    /// Returns the value that the current writer has proposed for a field that it does not own.
    pub(super) fn find_proposed(&self, field: &str) -> Option<Value> {
        let source = self.system();
        let system = self.process.find_subscriber_of(&source).map_or(&source, |known| &known.system);
        let (_, open) = self.list_conflicts(system).find(|(path, _)| *path == field)?;
        open.detail.get("proposed").cloned()
    }

    pub(super) fn close_edit_conflict(&mut self, system: &str, path: &str, reason: &str) {
        let open = self
            .list_conflicts(system)
            .find(|(field, open)| *field == path && ConflictKind::of(open).is_some());
        if let Some(number) = open.map(|(_, open)| open.number) {
            self.close_exceptions(|open| open.number == number, reason);
        }
    }

    /// Brings the open conflicts up to date with the record: a person must never choose a value that is no longer there.
    pub(in crate::decide) fn review_conflicts(&mut self) {
        let open =
            self.state.exceptions.values().filter_map(|open| Some((ConflictKind::of(open)?, open.clone())));
        for (kind, open) in open.collect::<Vec<_>>() {
            let (Some(path), Some(by)) = (read_detail(&open, "field"), read_detail(&open, "by")) else {
                continue;
            };
            let (standing, proposed) = (look_up(&self.state.fields, path), look_up(&open.detail, "proposed"));
            if is_same(&standing, &proposed) {
                self.close_exceptions(|known| known.number == open.number, "the systems agree now");
                self.settle_conflict(&open);
            } else if !is_same(&standing, &look_up(&open.detail, "standing")) {
                self.close_exception(open.number, "the other value has changed");
                let at = open.detail.get("proposed_at").and_then(read_time).unwrap_or(self.envelope.at);
                let kind = if kind == ConflictKind::NotKept { ConflictKind::Edits } else { kind };
                self.open_sides(path, ConflictSide { value: proposed, by: by.into(), at }, kind);
            }
        }
    }

    /// Lets a system get the value that has won a conflict. Returns false if the record does not remember what that system has.
    pub(in crate::decide) fn settle_conflict(&mut self, closed: &Exception) -> bool {
        let by = read_detail(closed, "by").unwrap_or_default();
        let Some(subscription) = self.process.find_subscriber_of(by).filter(|known| known.is_tracked())
        else {
            return false;
        };
        let (mut replica, path) =
            (self.load_replica(&subscription.system), read_detail(closed, "field").unwrap_or_default());
        let standing = look_up(&self.state.fields, path);
        if ConflictKind::of(closed) == Some(ConflictKind::NotKept)
            && is_same(&standing, &look_up(&closed.detail, "standing"))
        {
            // Sending it again would not help.
            replica.agree(path, &standing, &replica.find_held(path));
        } else if subscription.read.is_none() && self.sync_status(&subscription.system).is_some() {
            // Without a reading it is unknown which of the two values the system has.
            replica.needs_writing |= ConflictKind::of(closed).is_some()
                || !is_same(&standing, &look_up(&closed.detail, "proposed"));
        }
        self.store_replica(&subscription.system, &replica);
        if let Some(known) =
            self.sync_status(&subscription.system).filter(|known| known.stand == SyncStatus::InSync)
        {
            self.set_sync_status(subscription, SyncStatus::InSync, known.digest);
        }
        true
    }
}

pub(super) fn read_detail<'e>(exception: &'e Exception, name: &str) -> Option<&'e str> {
    exception.detail.get(name).and_then(Value::as_text)
}
