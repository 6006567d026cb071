//! Field ownership: which system is the system of record for a field, and what happens when another one writes it.
//!
//! A write by a system that does not own the field is a conflict, never a silent overwrite. The writer is the source of a message, the
//! connector of an outcome, [`OPERATOR`] or [`PROCESS`]; a source and a connector with the same name are one system. The rules here are
//! pure, and `decide` applies them. An entity's state keeps only what they need, and only for owned fields.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::hash::Hash;
use crate::id::EffectId;
use crate::time::Timestamp;
use crate::value::Value;

/// The writer's name when a person writes.
pub const OPERATOR: &str = "operator";

/// The writer's name when the process itself writes: after a timer, or when no effect is pending.
pub const PROCESS: &str = "process";

/// The ownership of a field, as declared in its process.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ownership {
    /// The system of record: the name of a source or connector, [`OPERATOR`] or [`PROCESS`].
    pub owner: Arc<str>,
    /// The treatment of writes by other systems.
    pub policy: ConflictPolicy,
}

/// The treatment of a write by a system that does not own the field. Do not reorder: stored records contain it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum ConflictPolicy {
    /// Reject the message. The result of a call is not kept in the field.
    Reject,
    /// Keep the owner's value and let a person decide.
    Hold,
    /// Write the value and record the conflict.
    Accept,
}

impl ConflictPolicy {
    /// Returns the word used in definitions, metrics and pages.
    pub fn word(self) -> &'static str {
        match self {
            Self::Reject => "reject",
            Self::Hold => "hold",
            Self::Accept => "accept",
        }
    }
}

/// The origin of a field's current value.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Provenance {
    /// The system that wrote it.
    pub by: Arc<str>,
    /// The time at which it was written.
    pub at: Timestamp,
    /// The revision at its source, where the message has one.
    pub revision: Option<Value>,
    /// True if the owner has ever written the field. Until then the value is provisional, and its writer may correct it.
    pub owned: bool,
}

/// The decision about one write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WriteDecision {
    /// The value is unchanged: nothing to do.
    Same,
    /// Write the value.
    Write,
    /// Another system owns the field; apply the policy.
    Conflict(ConflictPolicy),
}

/// Decides whether `writer` may replace the current value `standing` with `value`, given who wrote that one (`known`).
pub fn decide_write(
    ownership: &Ownership,
    known: Option<&Provenance>,
    writer: &str,
    standing: Option<&Value>,
    value: &Value,
) -> WriteDecision {
    if *ownership.owner == *writer {
        return WriteDecision::Write;
    }
    let standing = standing.filter(|standing| !standing.is_null());
    if standing.unwrap_or(&Value::Null) == value {
        return WriteDecision::Same;
    }
    let provisional = known.is_some_and(|known| !known.owned && *known.by == *writer);
    match (ownership.policy, standing) {
        (ConflictPolicy::Reject, _) => WriteDecision::Conflict(ConflictPolicy::Reject),
        // There is no value to protect: the first writer may fill the field, and correct it until the owner writes.
        (_, None) => WriteDecision::Write,
        (_, Some(_)) if provisional => WriteDecision::Write,
        (policy, Some(_)) => WriteDecision::Conflict(policy),
    }
}

/// The origins of an entity's data. Absent if its process needs none of this.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct Origins {
    /// The writers of owned fields, by path.
    pub fields: BTreeMap<Arc<str>, Provenance>,
    /// The newest revision from each source.
    pub revisions: BTreeMap<Arc<str>, Revision>,
    /// The senders of deferred messages, by message id.
    pub waiting: BTreeMap<Arc<str>, Arc<str>>,
    /// The sync status of each subscriber of this record.
    pub systems: BTreeMap<Arc<str>, SubscriberSync>,
}

impl Origins {
    /// Returns the origin of the value at a dotted path, or of the field that contains it.
    pub fn of(&self, path: &str) -> Option<&Provenance> {
        self.fields.get(path).or_else(|| self.fields.get(root(path)))
    }

    /// Returns its approximate size in memory, in bytes.
    pub fn weight(&self) -> usize {
        160 * (self.fields.len() + self.revisions.len() + self.waiting.len() + self.systems.len())
    }
}

/// Returns the name of the field that contains a path: `lines` of `lines[2].tax_class`.
pub fn root(path: &str) -> &str {
    path.split(['.', '[']).next().unwrap_or(path)
}

/// The newest message revision from one source.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Revision {
    /// Its revision: a number, a time (RFC 3339) or another text that sorts.
    pub revision: Value,
    /// Hash of the message's data, to recognise duplicates.
    pub digest: Hash,
}

/// The sync status of a subscriber, with its history.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SubscriberSync {
    /// The current status.
    pub stand: SyncStatus,
    /// Hash of the last state that was sent to it, or that it is known to have.
    pub digest: Hash,
    /// The time at which the status last changed.
    pub since: Timestamp,
}

/// The sync status of a subscriber. Do not reorder: stored records contain it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum SyncStatus {
    /// It has the newest state.
    InSync,
    /// An update is in flight. Later changes follow when it has returned.
    Pending {
        /// The effect that sends the update.
        effect: EffectId,
    },
    /// It did not accept the update; an exception is open.
    Failed {
        /// The number of the exception.
        exception: u64,
    },
    /// An update must be sent.
    Stale,
}

impl SyncStatus {
    /// Returns the word used in expressions, the API and pages.
    pub fn word(self) -> &'static str {
        match self {
            Self::InSync => "in_sync",
            Self::Pending { .. } => "pending",
            Self::Failed { .. } => "failed",
            Self::Stale => "stale",
        }
    }
}

/// The relation of a message's revision to the newest known one from its source.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Freshness {
    /// Newer, the first one, or the same revision with different content.
    Fresh,
    /// The same revision with the same content.
    Same,
    /// Older.
    Older,
}

/// Compares `revision`, whose content has hash `digest`, with the newest known one. `None` if they cannot be compared.
pub fn classify_revision(newest: Option<&Revision>, revision: &Value, digest: Hash) -> Option<Freshness> {
    let Some(newest) = newest else { return compare_revisions(revision, revision).map(|_| Freshness::Fresh) };
    Some(match compare_revisions(revision, &newest.revision)? {
        Ordering::Less => Freshness::Older,
        Ordering::Equal if newest.digest == digest => Freshness::Same,
        Ordering::Equal | Ordering::Greater => Freshness::Fresh,
    })
}

/// Compares two revisions: numbers (also written as text) by value, RFC 3339 times by time, other text alphabetically. `None` for anything
/// else, and for values of different types.
pub fn compare_revisions(one: &Value, other: &Value) -> Option<Ordering> {
    let number = |value: &Value| {
        let of_text = || value.as_text().and_then(Value::parse_decimal).map(Value::Decimal);
        value.is_number().then(|| value.clone()).or_else(of_text)
    };
    let time = |value: &Value| value.as_text().and_then(Timestamp::parse);
    match (number(one), number(other)) {
        (Some(one), Some(other)) => return one.compare_numbers(&other),
        (None, None) => {}
        _ => return None,
    }
    match (time(one), time(other)) {
        (Some(one), Some(other)) => return Some(one.cmp(&other)),
        (None, None) => {}
        _ => return None,
    }
    Some(one.as_text().filter(|text| !text.is_empty())?.cmp(other.as_text()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ownership(policy: ConflictPolicy) -> Ownership {
        Ownership { owner: "crm".into(), policy }
    }

    fn by(writer: &str, owned: bool) -> Provenance {
        Provenance { by: writer.into(), at: Timestamp(0), revision: None, owned }
    }

    const POLICIES: [ConflictPolicy; 3] =
        [ConflictPolicy::Reject, ConflictPolicy::Hold, ConflictPolicy::Accept];

    #[test]
    fn the_owner_writes_and_the_same_value_is_no_conflict() {
        let (old, new) = (Value::from("a"), Value::from("b"));
        for policy in POLICIES {
            let owned = ownership(policy);
            assert_eq!(
                decide_write(&owned, Some(&by("crm", true)), "crm", Some(&old), &new),
                WriteDecision::Write
            );
            assert_eq!(
                decide_write(&owned, Some(&by("crm", true)), "shop", Some(&old), &old),
                WriteDecision::Same
            );
            assert_eq!(decide_write(&owned, None, "shop", None, &Value::Null), WriteDecision::Same);
        }
    }

    #[test]
    fn another_system_never_overwrites_the_owner_unseen() {
        let (old, new) = (Value::from("a"), Value::from("b"));
        for policy in POLICIES {
            let found = decide_write(&ownership(policy), Some(&by("crm", true)), "shop", Some(&old), &new);
            assert_eq!(found, WriteDecision::Conflict(policy));
            // The same holds if another system wrote the value provisionally, or if this one wrote it after the owner.
            let found = decide_write(&ownership(policy), Some(&by("erp", false)), "shop", Some(&old), &new);
            assert_eq!(found, WriteDecision::Conflict(policy));
            let found = decide_write(&ownership(policy), Some(&by("shop", true)), "shop", Some(&old), &new);
            assert_eq!(found, WriteDecision::Conflict(policy));
        }
    }

    #[test]
    fn an_empty_field_is_filled_by_whoever_comes_unless_only_the_owner_may() {
        let (old, new) = (Value::from("a"), Value::from("b"));
        for policy in [ConflictPolicy::Hold, ConflictPolicy::Accept] {
            assert_eq!(decide_write(&ownership(policy), None, "shop", None, &new), WriteDecision::Write);
            let own = by("shop", false);
            assert_eq!(
                decide_write(&ownership(policy), Some(&own), "shop", Some(&old), &new),
                WriteDecision::Write
            );
        }
        let rejected = decide_write(&ownership(ConflictPolicy::Reject), None, "shop", None, &new);
        assert_eq!(rejected, WriteDecision::Conflict(ConflictPolicy::Reject));
    }

    #[test]
    fn revisions_are_numbers_times_or_text_and_nothing_else() {
        let text = |text: &str| Value::from(text);
        assert_eq!(compare_revisions(&Value::Int(9), &Value::Int(10)), Some(Ordering::Less));
        assert_eq!(compare_revisions(&text("9"), &text("10")), Some(Ordering::Less), "not as text");
        let (one, same) = (text("2027-01-02T10:00:00Z"), text("2027-01-02T11:00:00+01:00"));
        assert_eq!(compare_revisions(&one, &same), Some(Ordering::Equal));
        assert_eq!(compare_revisions(&text("v1.b"), &text("v1.a")), Some(Ordering::Greater));
        for (one, other) in [(text("a"), Value::Int(1)), (Value::Null, Value::Null), (text(""), text(""))] {
            assert_eq!(compare_revisions(&one, &other), None, "{one} and {other}");
        }
    }

    #[test]
    fn an_older_revision_is_older_and_an_equal_one_the_same_only_with_the_same_content() {
        let (a, b) = (Hash::of(b"a"), Hash::of(b"b"));
        let newest = Revision { revision: Value::Int(5), digest: a };
        let of = |revision: i64, digest| classify_revision(Some(&newest), &Value::Int(revision), digest);
        assert_eq!(
            [of(4, a), of(5, a), of(5, b), of(6, a)].map(Option::unwrap),
            [Freshness::Older, Freshness::Same, Freshness::Fresh, Freshness::Fresh]
        );
        assert_eq!(classify_revision(None, &Value::Null, a), None, "a message without a revision is told");
    }
}
