//! Two-way sync of master data: a three-way merge by field, between the record and each system that has a copy.
//!
//! For each system the record remembers the values on which both last agreed ([`replica`]). A value that the system reports is compared with
//! those ([`merge`]); what then differs is sent, after a reading ([`exchange`]). Deletions and links are in [`life`], merges of two records in
//! [`twins`].
//!
//! This memory is stored as a revision under a name that no source can have, so that the stored format is that of earlier releases. Without
//! it, the echo of our own write could not be told from an edit in the system.

use std::collections::BTreeSet;
use std::sync::Arc;

use syncline_model::builtin::letter::{ENTITY, Letter};
use syncline_model::decision::{Change, Effect, Rejection};
use syncline_model::entity::State;
use syncline_model::envelope::{Body, Event};
use syncline_model::hash::Hash;
use syncline_model::id::EntityId;
use syncline_model::value::Value;

use super::Draft;
use super::by_hand::reject;
use crate::process::Process;

mod brake;
mod conflict;
mod exchange;
mod life;
mod likeness;
mod merge;
mod messages;
mod outcome;
mod paths;
mod replica;
mod twins;
mod undo;
mod whole;

pub(super) use brake::is_braked;
pub(super) use life::find_question;
pub use likeness::{is_cut_echo_of, is_echo_of};
pub use undo::{ReplacedValue, UndoSearch};

/// The end of the names under which the memory is stored.
const MEMORY: &str = " (memory)";

/// Returns true if a [`Change::Revised`] with this source stores what a record remembers of a system. It holds unmasked values.
pub fn is_sync_memory(source: &str) -> bool {
    source.ends_with(MEMORY)
}

/// Returns true if a `record` of `system` has a value in another spelling than the system last had. Beside the entity's own value, such an
/// edit looks like the system's way to write that.
pub fn is_respelt(process: &Process, state: &State, system: &str, record: &Value) -> bool {
    let replica = recall(state, system).map_or_default(replica::Replica::from_value);
    paths::split_all(process, record).iter().any(|(path, seen)| {
        let held = replica.find_held(path);
        !held.is_blank() && !likeness::is_same(&held, seen) && is_echo_of(&held, seen)
    })
}

/// What a record remembers of its copy in one system.
#[derive(Debug, Clone, PartialEq)]
pub struct RememberedCopy {
    /// Its fields, in the system's own spelling.
    pub fields: Value,
    /// True if the system no longer has it.
    pub is_gone: bool,
}

/// Returns what `system` had when it was last read or written; `None` if that is not remembered.
pub fn recall_copy(state: &State, system: &str) -> Option<RememberedCopy> {
    let replica = replica::Replica::from_value(recall(state, system)?);
    let held = replica.agreed.keys().map(|path| (path.clone(), replica.find_held(path)));
    Some(RememberedCopy { fields: paths::join(&held.collect()), is_gone: replica.is_gone })
}

fn recall<'s>(state: &'s State, name: &str) -> Option<&'s Value> {
    let mut stored = state.origins.as_ref()?.revisions.iter();
    stored.find(|(source, _)| source.strip_suffix(MEMORY) == Some(name)).map(|(_, known)| &known.revision)
}

/// The facts about the sync that last for one decision only.
#[derive(Default)]
pub(super) struct SyncNotes {
    /// The fields before the decision.
    pub(super) before: Value,
    /// The system that was read just now, so that it may be written.
    checked: Option<Arc<str>>,
    /// The twin that was read just now.
    twin: Option<Value>,
    /// The systems whose edits were merged.
    edited: BTreeSet<Arc<str>>,
    /// True while a system's record is merged: a field that it may not write does not reject the others.
    pub(super) is_merging: bool,
    /// The id that the current message had before a merged record passed it on.
    pub(super) forwarded_id: Option<Arc<str>>,
}

impl SyncNotes {
    pub(super) fn new(before: Value) -> Self {
        Self { before, ..Self::default() }
    }
}

impl Draft<'_> {
    fn recall(&self, name: &str) -> Option<&Value> {
        recall(&self.state, name)
    }

    fn remember(&mut self, name: &str, revision: Value) {
        if self.recall(name) != Some(&revision) {
            let source = format!("{name}{MEMORY}").into();
            self.change(Change::Revised { source, revision, digest: Hash::default() });
        }
    }

    /// Drops each change of the memory that a later one in this decision replaces.
    pub(super) fn compact_memory(&mut self) {
        let mut seen = BTreeSet::new();
        self.changes.reverse();
        self.changes.retain(|change| match change {
            Change::Revised { source, .. } if is_sync_memory(source) => seen.insert(source.clone()),
            _ => true,
        });
        self.changes.reverse();
    }

    /// Returns the id of another record of this process, in the region of this one.
    fn name_record(&self, key: &str) -> Result<EntityId, Rejection> {
        EntityId::new(&self.process.name, &self.add_region(key.to_owned()))
            .map_err(|error| reject(format!("`{key}` is no key: {error}")))
    }

    fn send_letter(&mut self, name: &str, letter: &Letter) {
        let id = self.next_effect();
        self.change(Change::Emitted(Effect {
            id,
            name: name.into(),
            connector: ENTITY.into(),
            operation: letter.body.name().into(),
            input: letter.to_value(),
            undoes: None,
            due: self.envelope.at,
        }));
    }
}

fn build_letter(to: EntityId, event: &str, data: Value) -> Letter {
    Letter { to, body: Body::Event(Event { name: event.into(), data }), source: None, correlation_id: None }
}

/// Returns a text or a number as text; `None` if it is absent or empty.
fn read_id(value: Option<&Value>) -> Option<String> {
    value
        .filter(|id| id.is_number() || id.as_text().is_some_and(|id| !id.is_empty()))
        .map(Value::to_plain_text)
}
