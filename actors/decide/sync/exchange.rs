//! Chooses the next call to a system whose copy the record remembers.
//!
//! One call is in flight at a time, and each write follows a reading: by the system's `read`, or else by a whole poll of its source.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use syncline_expr::subscription::{CHANGED, REVISION, Subscription};
use syncline_model::builtin::letter::ENTITY;
use syncline_model::decision::{Change, Effect};
use syncline_model::envelope::Body;
use syncline_model::hash::Hash;
use syncline_model::id::EntityId;
use syncline_model::ownership::SyncStatus;
use syncline_model::value::{SmolStr, Value};

use super::super::{Draft, PENDING_MAX};
use super::build_letter;
use super::conflict::ConflictKind;
use super::life::{ARCHIVED, RecordLife, is_in_use};
use super::likeness::is_same;
use super::paths::{Paths, look_up, split_all};
use super::replica::Replica;

/// The time for which the echo of a write is awaited after the system has reported an earlier value.
const ECHO_WITHIN: Duration = Duration::from_mins(15);

/// The kinds of calls to a system.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum SyncCall {
    Write,
    Read,
    /// Waits for a poll of its sources.
    Poll,
    Delete,
    /// Reads a twin.
    Twin,
    /// Merges, deletes or archives a twin.
    Merge,
}

impl SyncCall {
    const NAMED: [(Self, &'static str); 5] = [
        (Self::Read, "read"),
        (Self::Poll, "poll"),
        (Self::Delete, "delete"),
        (Self::Twin, "twin"),
        (Self::Merge, "merge"),
    ];

    pub(super) fn of(subscription: &Subscription, effect: &Effect) -> Self {
        let named = Self::NAMED.into_iter().find(|(_, word)| subscription.name_effect(word) == effect.name);
        named.map_or(Self::Write, |(call, _)| call)
    }

    fn name_effect(self, subscription: &Subscription) -> Arc<str> {
        let named = Self::NAMED.into_iter().find(|(call, _)| *call == self);
        named.map_or_else(|| subscription.effect.clone(), |(_, word)| subscription.name_effect(word))
    }
}

/// A call with its operation and input.
type PlannedCall = (SyncCall, Arc<str>, Value);

/// The record as a system should have it.
pub(super) struct WantedCopy {
    pub(super) input: Value,
    /// The members of `input` that differ from what the system has.
    changed: Vec<SmolStr>,
    /// The values behind those members.
    pub(super) differing: Paths,
    /// All values behind `input`.
    pub(super) all: Paths,
}

impl Draft<'_> {
    /// Makes the next call to a system, if one is due. An incomplete record is only read.
    pub(in crate::decide) fn update_replica(
        &mut self,
        subscription: &Subscription,
        life: &RecordLife,
        is_complete: bool,
    ) -> Result<(), String> {
        let system = &subscription.system;
        let known = self.sync_status(system).cloned();
        let (stand, last_digest) = (known.as_ref().map(|known| known.stand), known.map(|known| known.digest));
        let is_settled = matches!(stand, Some(SyncStatus::InSync | SyncStatus::Failed { .. }));
        if self.is_in_flight(system) || (is_settled && !self.is_concerned(subscription)) {
            return Ok(());
        }
        let mut replica = self.load_replica(system);
        if let Some(twin) = replica.twins.first().filter(|_| replica.is_gone && life.merged_into.is_none()) {
            self.take_survivor(system, twin);
            return self.update_replica(subscription, life, is_complete);
        }
        let is_out = life.merged_into.is_some() || self.is_excused(subscription);
        let wants = is_complete && !is_out && !replica.is_gone;
        let wanted = if wants { self.compute_copy(subscription, &mut replica) } else { Ok(None) };
        let wanted = match wanted {
            Ok(wanted) => wanted,
            // A reading may bring the value that the update lacks.
            Err(_) if replica.needs_reading && subscription.read.is_some() => None,
            Err(problem) => {
                self.store_replica(system, &replica);
                return Err(problem);
            }
        };
        let digest =
            wanted.as_ref().map(|wanted| Hash::of(wanted.input.to_json().as_bytes())).or(last_digest);
        let is_failed = matches!(stand, Some(SyncStatus::Failed { .. }));
        if is_failed && digest == last_digest && !replica.needs_reading && !is_out {
            return Ok(());
        }
        let is_new = subscription.id.is_some() && self.find_id(system).is_none();
        let is_explained = self.sync.edited.contains(system) && !is_new;
        replica.needs_writing |= wanted.is_some()
            && (stand != Some(SyncStatus::InSync)
                || (digest != last_digest && !is_explained && (is_new || !subscription.takes_changed)));
        let call =
            if is_out { None } else { self.plan_call(subscription, &mut replica, wanted.as_ref(), life) };
        if let Some(SyncStatus::Failed { exception }) = stand {
            self.close_exception(exception, "a newer state is sent");
        }
        if call.is_some() && self.state.pending.len() >= PENDING_MAX {
            self.set_sync_status(subscription, SyncStatus::Stale, last_digest.unwrap_or_default());
        } else if let Some(call) = call {
            // A node of an earlier release takes every answer for that to an update, and sends again only if the digest differs.
            let digest = if call.0 == SyncCall::Poll { last_digest } else { digest };
            self.make_call(subscription, &mut replica, call, wanted.as_ref(), digest.unwrap_or_default());
        } else {
            replica.needs_writing = false;
            if let Some(digest) =
                digest.filter(|_| stand != Some(SyncStatus::InSync) || digest != last_digest)
            {
                self.set_sync_status(subscription, SyncStatus::InSync, digest);
            }
        }
        if self.sync_status(system).is_some() {
            self.store_replica(system, &replica);
        }
        self.await_echoes(subscription, &replica);
        Ok(())
    }

    /// Returns true if this decision may have changed what a system should get.
    fn is_concerned(&self, subscription: &Subscription) -> bool {
        let changes_memory = |change: &Change| matches!(change, Change::Revised { source, .. } if super::is_sync_memory(source));
        matches!(self.envelope.body, Body::Timer(_))
            || self.is_touched(subscription)
            || self.changes.iter().any(changes_memory)
    }

    fn plan_call(
        &self,
        subscription: &Subscription,
        replica: &mut Replica,
        wanted: Option<&WantedCopy>,
        life: &RecordLife,
    ) -> Option<PlannedCall> {
        let id = self.find_id(&subscription.system).cloned();
        let by_id = |call, operation: &Arc<str>, id: &Value| {
            (call, operation.clone(), Value::map([("id", id.clone())]))
        };
        let deletion = subscription.delete.as_ref().filter(|_| life.is_deleted && !replica.is_undeletable);
        let write = match (deletion, &id) {
            _ if replica.is_gone => None,
            (_, None) if life.is_deleted => None,
            (Some(delete), Some(id)) => Some(by_id(SyncCall::Delete, delete, id)),
            _ => wanted.and_then(|wanted| plan_write(subscription, replica, wanted, id.as_ref())),
        };
        if let (Some(twin), Some(id)) = (&self.sync.twin, &id)
            && self.sync.checked.as_ref() == Some(&subscription.system)
        {
            let merge = self.plan_merge(subscription, twin, id);
            if merge.is_some() {
                return merge;
            }
            replica.finish_twin(&look_up(twin, "id"));
        }
        let is_checked = self.sync.checked.as_ref() == Some(&subscription.system) && self.sync.twin.is_none();
        if is_checked && write.is_some() {
            return write;
        }
        match (&subscription.read, &id) {
            (Some(read), Some(id)) if replica.needs_reading || write.is_some() => {
                Some(by_id(SyncCall::Read, read, id))
            }
            (Some(read), Some(_)) if !replica.is_gone => {
                replica.twins.first().map(|twin| by_id(SyncCall::Twin, read, twin))
            }
            (None, _) if write.is_some() || !replica.doubts.is_empty() => plan_poll(subscription).or(write),
            _ => write,
        }
    }

    /// Returns the call that makes a twin one with the record `into`, as well as the system can.
    fn plan_merge(&self, subscription: &Subscription, twin: &Value, into: &Value) -> Option<PlannedCall> {
        let id = ("id", twin.get("id")?.clone());
        if let Some(merge) = &subscription.merge {
            return Some((SyncCall::Merge, merge.clone(), Value::map([id, ("into", into.clone())])));
        }
        if let Some(delete) = &subscription.delete {
            return Some((SyncCall::Merge, delete.clone(), Value::map([id])));
        }
        let map_archived = |is_archived: bool| {
            let mut fields = twin.clone();
            fields.set_path(ARCHIVED, Value::Bool(is_archived));
            let all = self.state.fields.as_map()?.iter().chain(fields.as_map()?);
            self.map_fields(
                subscription,
                &Value::map(all.map(|(name, value)| (name.clone(), value.clone()))),
                &Paths::new(),
            )
            .ok()
        };
        let mut input = map_archived(true)?;
        let changed = list_changed(&map_archived(false)?, &input);
        if changed.is_empty() || !is_in_use(twin) {
            return None;
        }
        input.set_path("id", id.1);
        add_conditions(subscription, &mut input, &changed, &look_up(twin, REVISION));
        Some((SyncCall::Merge, subscription.operation.clone(), input))
    }

    /// Returns the record as a system should have it; `None` if the system does not want it. Values that its mapping hides count as agreed.
    pub(super) fn compute_copy(
        &self,
        subscription: &Subscription,
        replica: &mut Replica,
    ) -> Result<Option<WantedCopy>, String> {
        if !self.is_wanted(subscription)? {
            return Ok(None);
        }
        let mut fields = self.state.fields.clone();
        let paths: BTreeSet<SmolStr> =
            split_all(self.process, &fields).into_keys().chain(replica.agreed.keys().cloned()).collect();
        let (mut all, mut differing) = (Paths::new(), Paths::new());
        for path in paths.into_iter().filter(|path| subscription.is_sent(path)) {
            let (agreed, mut value) = (replica.find_agreed(&path), look_up(&fields, &path));
            let is_disputed = self.has_conflict(&subscription.system, &path);
            // A write of every field has the owner's value, even while a person decides about the system's.
            if is_disputed && (subscription.takes_changed || self.process.ownership(&path).is_none()) {
                value.clone_from(&agreed);
                fields.set_path(&path, agreed.clone());
            }
            if !is_disputed && !is_same(&agreed, &value) {
                differing.insert(path.clone(), value.clone());
            }
            all.insert(path, value);
        }
        let input = self.map_fields(subscription, &fields, &Paths::new())?;
        let map_agreed = |paths: &mut dyn Iterator<Item = &SmolStr>, entity: &Paths| {
            let mut earlier = fields.clone();
            paths.for_each(|path| earlier.set_path(path, replica.find_agreed(path)));
            list_changed(&self.map_fields(subscription, &earlier, entity).unwrap_or_default(), &input)
        };
        let is_agreed = differing.is_empty() && replica.entity.is_empty();
        let changed = if is_agreed { Vec::new() } else { map_agreed(&mut differing.keys(), &replica.entity) };
        let is_hidden = |path: &&SmolStr| {
            changed.is_empty() || map_agreed(&mut std::iter::once(*path), &Paths::new()).is_empty()
        };
        let hidden: Vec<SmolStr> = differing.keys().filter(is_hidden).cloned().collect();
        for path in hidden {
            let value = differing.remove(&path).unwrap_or_default();
            replica.agree(&path, &value, &replica.find_held(&path));
        }
        Ok(Some(WantedCopy { input, changed, differing, all }))
    }

    fn make_call(
        &mut self,
        subscription: &Subscription,
        replica: &mut Replica,
        (call, operation, input): PlannedCall,
        wanted: Option<&WantedCopy>,
        digest: Hash,
    ) {
        match (call, wanted) {
            (SyncCall::Read, _) => replica.needs_reading = false,
            (SyncCall::Write, Some(wanted)) => {
                // An earlier write without an answer may have been applied.
                for (path, sent) in std::mem::take(&mut replica.sending) {
                    replica.note_maybe_written(&path, sent);
                }
                let is_partial = subscription.takes_changed && !wanted.changed.is_empty();
                replica.sending.clone_from(if is_partial { &wanted.differing } else { &wanted.all });
                replica.entity.clear();
                if subscription.looks_at.contains("entity") {
                    replica.entity.insert("status".into(), Value::from(&*self.state.status));
                }
                replica.needs_writing = false;
            }
            _ => {}
        }
        let effect = self.next_effect();
        self.change(Change::Emitted(Effect {
            id: effect,
            name: call.name_effect(subscription),
            connector: if call == SyncCall::Poll { ENTITY.into() } else { subscription.connector.clone() },
            operation,
            input,
            undoes: None,
            due: self.envelope.at,
        }));
        self.set_sync_status(subscription, SyncStatus::Pending { effect }, digest);
    }

    /// Asks a person about earlier values that a system without polls has reported, if the echo of our write has not followed in time.
    fn await_echoes(&mut self, subscription: &Subscription, replica: &Replica) {
        let name = &subscription.effect;
        let is_set = self.state.timers.contains_key(name);
        if replica.doubts.is_empty() || !subscription.polls.is_empty() || self.state.ending.is_some() {
            if is_set {
                self.change(Change::TimerCleared { name: name.clone() });
            }
        } else if matches!(&self.envelope.body, Body::Timer(fired) if fired.name == *name) {
            let mut report = self.begin_reading(&subscription.system);
            for (path, value) in std::mem::take(&mut report.replica.doubts) {
                report.replica.replaced.remove(&path);
                report.replica.agree(&path, &value, &value);
                self.open_edit_conflict(&report, &path, &value, ConflictKind::Unclear);
            }
            self.end_report(report);
        } else if !is_set {
            self.change(Change::TimerSet { name: name.clone(), due: self.envelope.at.plus(ECHO_WITHIN) });
        }
    }
}

/// Returns the call that creates or updates the system's record, if it needs one.
fn plan_write(
    subscription: &Subscription,
    replica: &Replica,
    wanted: &WantedCopy,
    id: Option<&Value>,
) -> Option<PlannedCall> {
    let is_known = subscription.read.is_some() && id.is_some();
    if wanted.changed.is_empty() && (is_known || !replica.needs_writing) {
        return None;
    }
    let (operation, mut input) = (subscription.operation(id.is_some()), wanted.input.clone());
    if *operation == subscription.operation {
        let is_whole = wanted.changed.is_empty() || (subscription.id.is_some() && id.is_none());
        let changed = if is_whole { &list_changed(&Value::Null, &input) } else { &wanted.changed };
        add_conditions(subscription, &mut input, changed, &replica.revision);
    }
    input.set_path("id", id.cloned().unwrap_or_default());
    Some((SyncCall::Write, operation.clone(), input))
}

fn add_conditions(subscription: &Subscription, input: &mut Value, changed: &[SmolStr], revision: &Value) {
    if subscription.takes_changed {
        input.set_path(CHANGED, Value::list(changed.iter().cloned().map(Value::from)));
    }
    if subscription.takes_revision {
        input.set_path(REVISION, revision.clone());
    }
}

/// Returns the call that waits for the system's polled sources, if it has any.
fn plan_poll(subscription: &Subscription) -> Option<PlannedCall> {
    let first = EntityId::new("poll", subscription.polls.first()?).ok()?;
    let sources = Value::list(subscription.polls.iter().cloned().map(Value::from));
    let letter = build_letter(first, "poll.catch_up", Value::map([("sources", sources)]));
    Some((SyncCall::Poll, letter.body.name().into(), letter.to_value()))
}

/// Returns the members in which two inputs differ; all of `new` if there is no `old` one.
fn list_changed(old: &Value, new: &Value) -> Vec<SmolStr> {
    let names: BTreeSet<&SmolStr> =
        [old, new].into_iter().filter_map(Value::as_map).flat_map(|members| members.keys()).collect();
    let differs = |name: &&SmolStr| {
        old.is_null()
            || !is_same(old.get(name).unwrap_or(&Value::Null), new.get(name).unwrap_or(&Value::Null))
    };
    names.into_iter().filter(differs).cloned().collect()
}
