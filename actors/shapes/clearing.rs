//! Keeps a missing member from emptying or changing a field of master data, also a member that is often absent. A value that the mapping
//! does not name, after only such that it names, is treated alike.
//!
//! Such a document waits until something shows that the system still sends the member: a later document, or a *witness*, which is another
//! record that has a value in that field and is read for this purpose.

use std::sync::Arc;
use std::time::Duration;

use syncline_expr::trace::{ITEMS, MemberRead, ReadLog, ValueKinds};
use syncline_model::id::EntityId;
use syncline_model::time::Timestamp;
use syncline_model::value::SmolStr;

use crate::fields::{FieldLoss, WitnessRequest};
use crate::member::{Deviation, FAMILIAR, KNOWN, MemberShape, PATIENCE};
use crate::names::{is_similar, is_token};
use crate::stream::Visit;
use crate::system::{HeldDocument, SystemShapes, SystemState};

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
    /// The number of its values so far, if no document before the present run has lacked it; else zero.
    unbroken: u32,
    /// Set if it is there, but with this unknown value.
    value: Option<SmolStr>,
}

impl SystemState {
    fn get_member(&self, absent: &AbsentMember) -> &MemberShape {
        &self.streams[&absent.stream].members[absent.at]
    }

    /// Returns the member that most likely causes a loss, unless the system has shown `since` that it still sends it. A witness settles a
    /// wrong suspicion at once, so more members are suspected if one `can_witness`.
    fn find_suspect<'a>(
        &self,
        absences: &'a Absences,
        (loss, field): (FieldLoss, &str),
        can_witness: bool,
        since: Timestamp,
    ) -> Option<&'a AbsentMember> {
        let name = field.rsplit('.').next().unwrap_or_default();
        if self.proven.get(field).is_some_and(|at| *at >= since)
            || absences.empty.iter().any(|empty| is_similar(empty, name))
        {
            return None;
        }
        let is_namesake = |one: &AbsentMember| one.value.is_none() && is_similar(&one.read.name, name);
        let has_namesake = loss == FieldLoss::Emptied && absences.members.iter().any(is_namesake);
        let is_suspect = |one: &&AbsentMember| {
            let (member, is_seen) = (self.get_member(one), || self.has_seen(&one.read.name));
            // A member that was never there may be misspelt, until the mapping has done without it for a while.
            let is_untried = member.counts.absent <= FAMILIAR || member.suspicion.is_some();
            match (loss, can_witness) {
                _ if has_namesake => is_namesake(one),
                _ if one.value.is_some() => can_witness && one.unbroken >= KNOWN,
                (FieldLoss::Emptied, true) => is_untried || is_seen(),
                (FieldLoss::Emptied, false) => absences.empty.is_empty() && is_seen(),
                (FieldLoss::Shortened, true) => is_seen(),
                (FieldLoss::Shortened, false) | (FieldLoss::Replaced, true) => {
                    one.unbroken >= KNOWN || member.suspicion.is_some()
                }
                (FieldLoss::Replaced, false) => one.unbroken >= FAMILIAR,
            }
        };
        let suspects = absences.members.iter().filter(is_suspect);
        let suspects = suspects.filter(|one| one.value.is_some() || self.get_member(one).seen_at <= since);
        suspects.max_by_key(|one| (self.get_member(one).suspicion.is_some(), one.unbroken))
    }

    /// Returns the likely new path of an absent member. Its own stream may be too young to know which names are new.
    fn guess_successor(&self, absent: &AbsentMember) -> Option<SmolStr> {
        let own = self.get_member(absent);
        let had_it = self.streams.values().flat_map(|stream| {
            let namesakes = stream.members.iter().filter(|one| one.name == own.name && one.counts.values > 0);
            namesakes
                .filter_map(|one| Some((one.counts.values, stream.members[one.parent].names.as_deref()?)))
        });
        let names = had_it.max_by_key(|(values, _)| *values).map(|(_, names)| names);
        let map = absent.read.lacking.as_ref()?;
        let others = || map.iter().filter(|(name, _)| is_token(name));
        let likely = |(name, value): (&SmolStr, _)| {
            own.find_nested(name, value).or_else(|| is_similar(&own.name, name).then(|| name.clone()))
        };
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
        let is_unnamed =
            |read: &MemberRead| !read.values.is_empty() && read.values.iter().all(|one| !one.is_named);
        for document in &log.documents {
            let empty = document.members.iter().filter(|read| read.kinds == ValueKinds::EMPTY);
            found.empty.extend(empty.map(|read| read.name.clone()));
            if !document.members.iter().any(|read| is_absent(read) || is_unnamed(read)) {
                continue;
            }
            let mut state = self.state.lock();
            state.borrow_shapes(document, self);
            let stream = state.find_stream(&document.stream)?;
            for (read, at) in document.members.iter().zip(stream.locate(document, &self.free)) {
                let Some((at, member)) = at.map(|at| (at, &stream.members[at])) else { continue };
                let is_novel = is_unnamed(read) && (member.is_always_named() || member.suspicion.is_some());
                if (is_absent(read) || is_novel) && !member.is_free && !member.is_waived {
                    let unbroken = if is_novel || member.counts.absent <= member.run.0 {
                        member.counts.values
                    } else {
                        0
                    };
                    let value = read.values.first().filter(|_| is_novel).map(|one| one.text.clone());
                    found.members.push(AbsentMember {
                        stream: document.stream.clone(),
                        at,
                        read: read.clone(),
                        unbroken,
                        value,
                    });
                }
            }
        }
        (!found.members.is_empty()).then_some(found)
    }

    /// Returns why a document with these losses must wait. `record` is given if witnesses can be read for it.
    pub fn judge_clearing(
        &self,
        absences: &Absences,
        losses: &[(FieldLoss, SmolStr)],
        record: Option<&EntityId>,
        visit: Visit,
    ) -> Option<HeldDocument> {
        let mut state = self.state.lock();
        let since = visit.held_since.unwrap_or(Timestamp(i64::MAX));
        losses.iter().find_map(|(loss, field)| {
            let suspect = state.find_suspect(absences, (*loss, field), record.is_some(), since)?;
            let successor = state.guess_successor(suspect).filter(|_| suspect.value.is_none());
            let known = state.get_member(suspect).suspicion.as_deref();
            // The field that has made a suspicion firm stays its subject.
            let firm =
                known.filter(|one| one.is_firm && one.held_at.is_some()).map(|one| one.deviation.clone());
            let is_asked = firm.is_some() || state.witnesses.iter().any(|(known, _)| known.field == *field);
            if let Some(record) = record.filter(|_| !is_asked) {
                state.witnesses.push((
                    WitnessRequest { record: record.clone(), field: field.clone(), loss: *loss },
                    None,
                ));
            }
            let stream = state.streams.get_mut(&suspect.stream)?;
            let member = &mut stream.members[suspect.at];
            let is_strict = member.suspicion.as_ref().is_some_and(|known| !known.is_lenient)
                || (suspect.value.is_none()
                    && suspect.unbroken >= if record.is_some() { FAMILIAR } else { KNOWN });
            member.run.1 += u32::from(visit.held_since.is_none() && record.is_none());
            let is_firm =
                member.run.1 >= CLEARED_MAX || member.suspicion.as_ref().is_some_and(|known| known.is_firm);
            if record.is_none() && !is_strict && !is_firm && visit.now.since(since) >= PATIENCE {
                return None;
            }
            let value =
                suspect.value.clone().map(|value| if is_token(&value) { value } else { SmolStr::default() });
            let deviation = (
                firm.unwrap_or_else(|| Deviation::Clearing { field: field.clone(), successor, value }),
                is_firm,
            );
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
            suspicions.any(
                |one| matches!(&one.deviation, Deviation::Clearing { field, .. } if *field == request.field),
            )
        });
        let due =
            witnesses.iter_mut().filter(|(_, asked_at)| asked_at.is_none_or(|at| now.since(at) >= ASK_EVERY));
        due.map(|(request, asked_at)| {
            *asked_at = Some(now);
            request.clone()
        })
        .collect()
    }

    /// Takes the word of the witnesses that were read from `asked_at` on: whether they have kept the field as it was, or `None` if there is no other
    /// record with a value in it.
    pub fn hear_witnesses(&self, field: &SmolStr, has_field: Option<bool>, asked_at: Timestamp) {
        let state = &mut *self.state.lock();
        let is_about = |deviation: &Deviation| matches!(deviation, Deviation::Clearing { field: own, .. } if own == field);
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
