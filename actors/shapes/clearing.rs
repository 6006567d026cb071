//! Keeps a missing member from emptying a field of master data, also a member that is often absent.
//!
//! Such a document waits until something shows that the system still sends the member: a later document, or a *witness*, which is another
//! record that has a value in that field and is read for this purpose.

use std::sync::Arc;
use std::time::Duration;

use syncline_expr::trace::{ITEMS, MemberRead, ReadLog, ValueKinds};
use syncline_model::id::EntityId;
use syncline_model::time::Timestamp;
use syncline_model::value::{SmolStr, Value};

use crate::member::{Deviation, FAMILIAR, KNOWN, PATIENCE};
use crate::names::{is_similar, is_token};
use crate::system::{HeldDocument, SystemShapes, SystemState, Visit};

/// Without a witness, this many emptied fields in a row are no chance.
const CLEARED_MAX: u32 = 3;

/// Time between two questions to the witnesses of one field.
const ASK_EVERY: Duration = Duration::from_secs(20);

/// The members that a document's mapping has read in vain.
#[derive(Debug, Clone, Default)]
pub struct Absences {
    members: Vec<AbsentMember>,
    /// The names of those that were there, but empty.
    empty: Vec<SmolStr>,
}

#[derive(Debug, Clone)]
struct AbsentMember {
    stream: Arc<str>,
    at: usize,
    read: MemberRead,
    /// The number of its values so far, if no document has lacked it; else zero.
    unbroken: u32,
}

/// A field for which other records are to be read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WitnessRequest {
    /// The record that would lose its value.
    pub record: EntityId,
    /// The field's path.
    pub field: SmolStr,
}

fn is_blank(value: &Value) -> bool {
    match value {
        Value::Map(entries) => entries.values().all(is_blank),
        Value::Bool(_) | Value::Int(_) | Value::Decimal(_) => false,
        other => ValueKinds::of(other) == ValueKinds::EMPTY,
    }
}

/// Returns the paths of the `fields` that have a value and would lose it to `data`. A field that `data` does not mention stays.
pub fn list_cleared(data: &Value, fields: &Value) -> Vec<SmolStr> {
    fn add_lost(path: &str, old: &Value, new: Option<&Value>, lost: &mut Vec<SmolStr>) {
        match (old, new) {
            (Value::Map(entries), Some(new @ Value::Map(_))) if !is_blank(new) => {
                entries
                    .iter()
                    .for_each(|(name, old)| add_lost(&format!("{path}.{name}"), old, new.get(name), lost));
            }
            _ if !is_blank(old) && new.is_none_or(is_blank) => lost.push(path.into()),
            _ => {}
        }
    }
    let mut lost = Vec::new();
    for (name, new) in data.as_map().into_iter().flatten() {
        fields.get(name).into_iter().for_each(|old| add_lost(name, old, Some(new), &mut lost));
    }
    lost
}

impl SystemState {
    /// Returns the likely new path of an absent member. Its own stream may be too young to know which names are new.
    fn guess_successor(&self, absent: &AbsentMember) -> Option<SmolStr> {
        let own = &self.streams[&absent.stream].members[absent.at];
        let had_it = self.streams.values().flat_map(|stream| {
            let namesakes = stream.members.iter().filter(|one| one.name == own.name && one.counts.values > 0);
            namesakes.filter_map(|one| Some((one.counts.values, stream.members[one.parent].names.as_deref()?)))
        });
        let names = had_it.max_by_key(|(values, _)| *values).map(|(_, names)| names);
        let map = absent.read.lacking.as_ref()?;
        let others = || map.iter().filter(|(name, _)| is_token(name));
        let likely = |(name, value): (&SmolStr, _)| own.find_nested(name, value).or_else(|| is_similar(&own.name, name).then(|| name.clone()));
        let new: Vec<_> = others().filter(|(name, _)| names.is_some_and(|names| !names.has(name))).collect();
        others().find_map(likely).or_else(|| <[_; 1]>::try_from(new).ok().map(|[(name, _)]| name.clone()))
    }

    /// Returns true if any stream has had a member of this name.
    fn has_seen(&self, name: &str) -> bool {
        self.streams
            .values()
            .flat_map(|stream| &stream.members)
            .any(|one| one.name == name && one.counts.values > 0)
    }
}

impl SystemShapes {
    /// Returns the members that were read in vain; `None` if there are none, or no field can be emptied. Call it before [`Self::judge`] counts them.
    pub fn list_absences(&self, log: &ReadLog) -> Option<Absences> {
        self.passed.get().filter(|passed| passed.has_master_data)?;
        let mut found = Absences::default();
        let is_absent = |read: &MemberRead| read.present == 0 && read.lacking.is_some() && read.name != ITEMS;
        for document in &log.documents {
            let empty = document.members.iter().filter(|read| read.kinds == ValueKinds::EMPTY);
            found.empty.extend(empty.map(|read| read.name.clone()));
            if !document.members.iter().any(is_absent) {
                continue;
            }
            let mut state = self.state.lock();
            let stream = state.find_stream(&document.stream)?;
            for (read, at) in document.members.iter().zip(stream.locate(document, &self.free)) {
                let Some((at, member)) = at.filter(|_| is_absent(read)).map(|at| (at, &stream.members[at]))
                else {
                    continue;
                };
                if !member.is_free && !member.is_waived {
                    let unbroken =
                        if member.counts.absent <= read.is_counted.into() { member.counts.values } else { 0 };
                    found.members.push(AbsentMember {
                        stream: document.stream.clone(),
                        at,
                        read: read.clone(),
                        unbroken,
                    });
                }
            }
        }
        (!found.members.is_empty()).then_some(found)
    }

    /// Returns why a document that would empty these fields must wait. `record` is given if witnesses can be read for it.
    pub fn judge_clearing(
        &self,
        absences: &Absences,
        fields: &[SmolStr],
        record: Option<&EntityId>,
        visit: Visit,
    ) -> Option<HeldDocument> {
        let mut state = self.state.lock();
        let since = visit.held_since.unwrap_or(Timestamp(i64::MAX));
        fields.iter().find_map(|field| {
            let name = field.rsplit('.').next().unwrap_or_default();
            if state.proven.get(field).is_some_and(|at| *at >= since)
                || absences.empty.iter().any(|empty| is_similar(empty, name))
            {
                return None;
            }
            let mut suspects: Vec<_> =
                absences.members.iter().filter(|one| is_similar(&one.read.name, name)).collect();
            // A witness settles a wrong suspicion at once. Without one, an empty member is the likelier cause.
            if suspects.is_empty() && (record.is_some() || absences.empty.is_empty()) {
                // A member that was never there may be misspelt, until the mapping has done without it for a while.
                let is_untried = |one: &AbsentMember| {
                    let member = &state.streams[&one.stream].members[one.at];
                    record.is_some() && (member.counts.absent <= FAMILIAR || member.suspicion.is_some())
                };
                suspects = absences
                    .members
                    .iter()
                    .filter(|one| state.has_seen(&one.read.name) || is_untried(one))
                    .collect();
            }
            suspects.retain(|one| state.streams[&one.stream].members[one.at].seen_at <= since);
            let suspect = suspects.into_iter().max_by_key(|one| {
                (state.streams[&one.stream].members[one.at].suspicion.is_some(), one.unbroken)
            })?;
            if let Some(record) =
                record.filter(|_| state.witnesses.iter().all(|(known, _)| known.field != *field))
            {
                state.witnesses.push((WitnessRequest { record: record.clone(), field: field.clone() }, None));
            }
            let successor = state.guess_successor(suspect);
            let stream = state.streams.get_mut(&suspect.stream)?;
            let member = &mut stream.members[suspect.at];
            let is_strict = member.suspicion.as_ref().is_some_and(|known| !known.is_lenient)
                || suspect.unbroken >= if record.is_some() { FAMILIAR } else { KNOWN };
            member.run.1 += u32::from(visit.held_since.is_none() && record.is_none());
            let is_firm =
                member.run.1 >= CLEARED_MAX || member.suspicion.as_ref().is_some_and(|known| known.is_firm);
            if record.is_none() && !is_strict && !is_firm && visit.now.since(since) >= PATIENCE {
                return None;
            }
            let deviation = (Deviation::Clearing { field: field.clone(), successor }, is_firm);
            stream.suspect(suspect.at, deviation, &suspect.read, visit.held_since.is_none(), visit);
            stream.members[suspect.at].suspicion.as_mut()?.is_lenient = !is_strict;
            Some(HeldDocument { label: stream.write_label(suspect.at)? })
        })
    }

    /// Returns the fields for which witnesses are to be read now.
    pub fn take_witness_requests(&self, now: Timestamp) -> Vec<WitnessRequest> {
        let SystemState { streams, witnesses, .. } = &mut *self.state.lock();
        witnesses.retain(|(request, _)| {
            let mut suspicions =
                streams.values().flat_map(|one| &one.members).filter_map(|one| one.suspicion.as_ref());
            suspicions
                .any(|one| matches!(&one.deviation, Deviation::Clearing { field, .. } if *field == request.field))
        });
        let due =
            witnesses.iter_mut().filter(|(_, asked_at)| asked_at.is_none_or(|at| now.since(at) >= ASK_EVERY));
        due.map(|(request, asked_at)| {
            *asked_at = Some(now);
            request.clone()
        })
        .collect()
    }

    /// Takes the word of the witnesses that were read from `asked_at` on: whether one still has the field, or `None` if there is no other
    /// record with a value in it.
    pub fn hear_witnesses(&self, field: &SmolStr, has_field: Option<bool>, asked_at: Timestamp) {
        let state = &mut *self.state.lock();
        let is_about =
            |deviation: &Deviation| matches!(deviation, Deviation::Clearing { field: own, .. } if own == field);
        let mut is_proven = has_field != Some(false);
        for member in state.streams.values_mut().flat_map(|stream| &mut stream.members) {
            let Some(suspicion) = member.suspicion.as_mut().filter(|one| is_about(&one.deviation)) else {
                continue;
            };
            match has_field {
                Some(false) => suspicion.is_firm = true,
                None if !suspicion.is_lenient || suspicion.is_firm => is_proven = false,
                _ => member.tolerate(asked_at),
            }
        }
        if is_proven {
            state.proven.insert(field.clone(), asked_at);
            state.witnesses.retain(|(request, _)| request.field != *field);
        }
    }
}
