//! The brake: before a record passes on a value that a system has overwritten, or a deletion, it asks the entity that counts them for that
//! system. If there were too many, it waits until a person lets them through or takes them back.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_expr::subscription::IDS;
use syncline_model::builtin::RECORD_BRAKE;
use syncline_model::builtin::letter::ENTITY;
use syncline_model::decision::{Change, Effect, Rejection};
use syncline_model::entity::State;
use syncline_model::envelope::{Body, Outcome, OutcomeClass};
use syncline_model::id::EntityId;
use syncline_model::ownership::{OPERATOR, PROCESS, SyncStatus, root};
use syncline_model::people::sender;
use syncline_model::value::{Entries, Value};

use super::super::Draft;
use super::super::by_hand::reject;
use super::life::ARCHIVED;
use super::likeness::is_same;
use super::paths::{look_up, split};
use super::{MEMORY, build_letter};
use crate::process::record::{LINKED, TO_BRAKE};

/// The name of the memory: for each system whose changes wait, `{old, new, gone, asked}`.
const HELD: &str = "the brake";

/// The letter with a person's decision: `{system, go}`.
pub(super) const RELEASED: &str = "record.released";

const HOUR_MS: i64 = 3_600_000;

/// Returns true if changes of the record wait for the brake.
pub(in crate::decide) fn is_braked(state: &State) -> bool {
    let stored =
        state.origins.as_ref().and_then(|origins| origins.revisions.get(&*format!("{HELD}{MEMORY}")));
    stored.and_then(|stored| stored.revision.as_map()).is_some_and(|held| !held.is_empty())
}

impl Draft<'_> {
    fn load_held(&self) -> Entries {
        self.recall(HELD).and_then(Value::as_map).cloned().unwrap_or_default()
    }

    /// Holds back the response to a system that has deleted its copy.
    pub(super) fn hold_deletion(&mut self, system: &str) {
        let mut held = self.load_held();
        held.entry(system.into()).or_default().set_path("gone", Value::Bool(true));
        self.remember(HELD, Value::Map(Arc::new(held)));
    }

    /// Holds back the values that systems have overwritten in this decision, and asks the brake about them.
    pub(in crate::decide) fn ask_brake(&mut self) -> Result<(), Rejection> {
        let Some(brake) = &self.process.brake else {
            // The brake was removed from the process.
            self.load_held().keys().for_each(|system| self.release(system, true));
            return Ok(());
        };
        let mut held = self.load_held();
        for (system, changes) in self.list_overwritten() {
            let entry = held.entry((*system).into()).or_default();
            let [mut old, mut new] = ["old", "new"]
                .map(|side| entry.get(side).and_then(Value::as_map).cloned().unwrap_or_default());
            for (path, value) in changes {
                // A second edit of a held value is deliberate, and is not taken back.
                new.entry(path.clone()).or_insert_with(|| look_up(&self.state.fields, &path));
                old.entry(path).or_insert(value);
            }
            entry.set_path("old", Value::Map(Arc::new(old)));
            entry.set_path("new", Value::Map(Arc::new(new)));
        }
        for (system, entry) in held.iter_mut().filter(|(_, entry)| entry.get("asked").is_none()) {
            let deletes =
                entry.get("gone").is_some() || entry.path("new.archived") == Some(&Value::Bool(true));
            let data = Value::map([
                ("process", Value::from(&*self.process.name)),
                ("system", Value::from(system.clone())),
                ("owner", Value::from(&*self.process.owner.team)),
                ("hour", Value::Int(self.envelope.at.0 / HOUR_MS)),
                ("deletes", Value::Bool(deletes)),
                ("percent", Value::Decimal(if deletes { brake.deletions } else { brake.changes })),
                ("at_least", Value::Int(brake.at_least.into())),
                ("sample", Value::from(self.describe_held(entry))),
            ]);
            let key = self.add_region(format!("{}:{system}", self.process.name));
            let to = EntityId::new(RECORD_BRAKE, &key).map_err(|error| reject(error.to_string()))?;
            self.send_letter(TO_BRAKE, &build_letter(to, "record_brake.asked", data));
            entry.set_path("asked", Value::Bool(true));
        }
        if !held.is_empty() {
            self.remember(HELD, Value::Map(Arc::new(held)));
        }
        Ok(())
    }

    /// Returns, by system, the values that it has replaced in this decision and that others get. Filling an empty field destroys nothing.
    fn list_overwritten(&self) -> BTreeMap<Arc<str>, Entries> {
        let mut overwritten = BTreeMap::<_, Entries>::new();
        if matches!(self.envelope.body, Body::Intervention(_)) || self.envelope.body.name() == LINKED {
            return overwritten;
        }
        let is_system =
            |writer: &str| ![OPERATOR, PROCESS, ENTITY].contains(&writer) && !sender::is_person(writer);
        for (field, writer) in
            self.wrote.iter().filter(|(field, writer)| root(field) != IDS && is_system(writer))
        {
            let system = self.process.find_subscriber_of(writer).map_or(writer, |known| &known.system);
            for (path, old) in split(self.process, field, &look_up(&self.sync.before, field)) {
                let new = look_up(&self.state.fields, &path);
                let is_lost = !is_same(&old, &new)
                    && (!old.is_blank() || (path == ARCHIVED && new == Value::Bool(true)));
                if is_lost
                    && self
                        .process
                        .subscribers
                        .iter()
                        .any(|other| other.system != *system && other.is_sent(&path))
                {
                    overwritten.entry(system.clone()).or_default().insert(path, old);
                }
            }
        }
        overwritten
    }

    /// Describes the first change that waits, for the person who decides about all.
    fn describe_held(&self, entry: &Value) -> String {
        let key = self.envelope.subject.key();
        let Some((path, old)) = entry.get("old").and_then(Value::as_map).and_then(Entries::first_key_value)
        else {
            return format!("{key} deleted");
        };
        let new = look_up(&self.state.fields, path);
        format!("{key}, {path} from {} to {}", self.show_value(path, old), self.show_value(path, &new))
    }

    /// Lets the changes go if the brake has not stopped them.
    pub(in crate::decide) fn take_brake_answer(&mut self, effect: &Effect, outcome: &Outcome) {
        let is_stopped = outcome.result.get("status").and_then(Value::as_text) == Some("stopped");
        if &*effect.name == TO_BRAKE && outcome.class == OutcomeClass::Ok && !is_stopped {
            self.release(&look_up(&effect.input, "data.system").to_plain_text(), true);
        }
    }

    /// Passes the changes of a system on, or, without `go`, restores the earlier values, also in that system.
    pub(super) fn release(&mut self, system: &str, go: bool) {
        let mut held = self.load_held();
        let Some(entry) = held.remove(system) else { return };
        self.remember(HELD, Value::Map(Arc::new(held)));
        self.writer = if go { system.into() } else { OPERATOR.into() };
        for (path, old) in entry.get("old").and_then(Value::as_map).into_iter().flatten().filter(|_| !go) {
            let new = entry.get("new").and_then(|new| new.get(path));
            if new.is_some_and(|new| is_same(new, &look_up(&self.state.fields, path))) {
                self.overwrite(path, old.clone());
            }
        }
        if let Some(subscription) =
            self.process.find_subscription(system).filter(|_| entry.get("gone").is_some())
            && self.load_replica(system).is_gone
        {
            if go {
                self.follow_deletion(subscription);
            } else {
                self.forget_link(system, false);
            }
        }
        // Subscribers without a memory are looked at only when their status changes.
        for known in self.process.subscribers.iter().filter(|known| !known.is_tracked()) {
            if let Some(status) =
                self.sync_status(&known.system).filter(|status| status.stand == SyncStatus::InSync)
            {
                self.change(Change::Synced {
                    system: known.system.clone(),
                    stand: status.stand,
                    digest: status.digest,
                });
            }
        }
    }
}
