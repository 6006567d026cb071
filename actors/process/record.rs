//! The parts of a process that keep master data in sync: the policy for two edits of a field, the brake, and the messages that every record understands.

use std::sync::Arc;

use rust_decimal::Decimal;
use syncline_expr::subscription::Subscription;
use syncline_model::definitions::DataType;
use syncline_model::document::Fields;

use super::{MessageDef, OutOfTurn, Process, Trigger};

pub use syncline_model::builtin::RECORD_BRAKE;

/// A system reports its record: `{record}`.
pub const SEEN: &str = "record.seen";
/// Links the records of several systems at once: `{records, values}`.
pub const LINKED: &str = "record.linked";
/// A system may no longer have its record: `{id}`.
pub const MISSING: &str = "record.missing";
/// Merges the entity into another: `{into}`.
pub const MERGE: &str = "record.merge";
/// Links a system's record: `{system, id}`.
pub const LINK: &str = "record.link";
/// Takes the link to a system apart: `{system}`.
pub const UNLINK: &str = "record.unlink";
/// Creates the record again in a system: `{system}`.
pub const RECREATE: &str = "record.recreate";
/// Deletes the record in all systems.
pub const DELETE: &str = "record.delete";
/// Writes earlier values back: `{values, expect}`.
pub const RESTORE: &str = "record.restore";
/// The event that a survivor gets after a merge, if its process declares it: `{from, fields}`.
pub const MERGED: &str = "record.merged";

/// The effects by which records write to each other.
pub const LETTERS: [&str; 5] = [TO_SURVIVOR, TO_TWIN, TO_SPLIT, TO_BRAKE, FORWARD];
/// The effect that hands a record over to the survivor of a merge.
pub(crate) const TO_SURVIVOR: &str = "sync_survivor";
/// The effect that tells a record about a merge in a system.
pub(crate) const TO_TWIN: &str = "sync_twin";
/// The effect that makes a system's record an entity of its own.
pub(crate) const TO_SPLIT: &str = "sync_split";
/// The effect that asks the brake.
pub(crate) const TO_BRAKE: &str = "sync_brake";
/// The effect that passes a message on to the survivor.
pub(crate) const FORWARD: &str = "sync_forward";

const EVENTS: [&str; 3] = [SEEN, LINKED, MISSING];
const COMMANDS: [&str; 6] = [MERGE, LINK, UNLINK, RECREATE, DELETE, RESTORE];

/// The treatment of two edits of a field that no system owns.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EditPolicy {
    /// A person chooses.
    Hold,
    /// The later edit wins.
    Latest,
    /// The edit of the system that comes first in this list wins. A person chooses between systems that it does not name.
    Prefer(Vec<Arc<str>>),
}

impl EditPolicy {
    /// Parses `conflict` and `prefer` of a field without an owner.
    pub(super) fn parse(fields: &mut Fields<'_>) -> Self {
        let preferred = fields.optional_list("prefer");
        let preferred: Vec<Arc<str>> =
            preferred.iter().filter_map(|item| Some(item.text()?.value.into())).collect();
        let Some(conflict) = fields.optional("conflict") else {
            return if preferred.is_empty() { Self::Hold } else { Self::Prefer(preferred) };
        };
        if conflict.text().is_some_and(|word| word.value != "latest") {
            conflict.refuse(
                "a field without an owner has no conflicts but two edits at once, which wait for a person",
                "add `owner:` with the system of record, write `conflict: latest`, or delete `conflict`",
            );
        } else if !preferred.is_empty() {
            conflict.refuse("`conflict: latest` contradicts `prefer`", "delete one of them");
        }
        Self::Latest
    }
}

/// The way in which the members of a map are merged.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MemberRule {
    /// Each is a value of its own.
    Separate,
    /// They make sense only together, as in an address.
    Whole,
    /// Each is a value of its own, and one that a system's record lacks was removed.
    Entries,
}

impl MemberRule {
    pub(super) fn parse(fields: &mut Fields<'_>, kind: &DataType) -> Self {
        let rules = [("separate", Self::Separate), ("whole", Self::Whole), ("entries", Self::Entries)];
        let Some(rule) = fields.optional_choice("members", &rules) else { return Self::Separate };
        if !matches!(kind, DataType::Map | DataType::Shape(_)) {
            rule.refuse(fields.item().reader(), "only a map has members", "delete `members`");
        }
        rule.value
    }
}

/// The number of records that one system may change in an hour before further changes wait for a person.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BrakeRule {
    /// The percentage of records in which it may overwrite values.
    pub changes: Decimal,
    /// The percentage of records that it may delete or archive.
    pub deletions: Decimal,
    /// The number of each that always passes.
    pub at_least: u32,
}

impl BrakeRule {
    /// Parses `brake` of a process.
    pub(super) fn parse(mut fields: Fields<'_>, is_master_data: bool) -> Option<Self> {
        if !is_master_data {
            fields.item().refuse("only master data has a brake", "add `record: true`, or delete `brake`");
        }
        let mut read_share = |key| {
            let item = fields.require(key)?;
            let text = item.text()?.value;
            let share = text.strip_suffix('%').and_then(|number| number.trim().parse::<Decimal>().ok());
            let share = share.filter(|share| (Decimal::ZERO..=Decimal::ONE_HUNDRED).contains(share));
            if share.is_none() {
                item.refuse(
                    format!("`{text}` is no share"),
                    "write a percentage up to 100, e.g. `5%` or `0.5%`",
                );
            }
            share
        };
        let (changes, deletions) = (read_share("changes"), read_share("deletions"));
        let at_least =
            fields.optional_number_within("at_least", 1_u32..=1_000_000).map_or(25, |number| number.value);
        fields.finish();
        Some(Self { changes: changes?, deletions: deletions?, at_least })
    }
}

impl Process {
    /// Adds the messages that every record understands. The process's own message of the same name wins.
    pub(super) fn add_record_messages(&mut self) {
        for name in EVENTS.into_iter().chain(COMMANDS).filter(|_| self.is_master_data) {
            self.messages.entry(name.into()).or_insert_with(|| MessageDef {
                is_command: COMMANDS.contains(&name),
                starts: name == SEEN || name == LINKED,
                data: Some(DataType::Any),
                business_key: None,
                revision: None,
                out_of_turn: OutOfTurn::Reject,
                place: self.place.clone(),
            });
        }
    }

    /// Returns true if the program itself handles this message for a record.
    pub fn is_record_message(&self, name: &str) -> bool {
        if !self.is_master_data || !(EVENTS.contains(&name) || COMMANDS.contains(&name)) {
            return false;
        }
        let trigger = Trigger::Message(name.into());
        !self.anywhere.contains_key(&trigger)
            && !self.states.values().any(|state| state.on.contains_key(&trigger))
    }

    /// Returns the messages that the process's file declares.
    pub fn list_declared_messages(&self) -> impl Iterator<Item = (&Arc<str>, &MessageDef)> {
        self.messages.iter().filter(|(name, _)| !self.is_record_message(name))
    }

    /// Returns the rule for the members of a field.
    pub fn find_member_rule(&self, field: &str) -> MemberRule {
        self.fields.get(field).map_or(MemberRule::Separate, |def| def.members)
    }

    /// Returns the subscription of a system.
    pub fn find_subscription(&self, system: &str) -> Option<&Arc<Subscription>> {
        self.subscribers.iter().find(|known| *known.system == *system)
    }

    /// Returns the subscription of the system whose edits a source reports.
    pub fn find_subscriber_of(&self, source: &str) -> Option<&Arc<Subscription>> {
        let reports = |known: &&Arc<Subscription>| known.sources.contains(source);
        self.subscribers.iter().find(reports).or_else(|| self.find_subscription(source))
    }
}
