//! Keeps a missing member from emptying or changing a field of master data, also a member that is often absent. A new value that the
//! mapping does not name is treated alike, and so is an empty member beside its likely successor.
//!
//! Such a document waits until something shows that the system still sends the member: a later document, or a *witness*, which is another
//! record that has a value in that field and is read for this purpose.

use std::sync::Arc;
use std::time::Duration;

use syncline_expr::trace::{DocumentReads, ITEMS, MemberRead, ReadLog, ValueKinds, list_letters};
use syncline_model::id::EntityId;
use syncline_model::time::Timestamp;
use syncline_model::value::{SmolStr, Value};

use crate::fields::{FieldLoss, LostValue, WitnessRequest};
use crate::member::{Deviation, FAMILIAR, HoldReach, KNOWN, MemberShape, PATIENCE, ShapeFinding};
use crate::names::is_similar;
use crate::stream::{StreamShape, Visit};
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
    /// Set if it is there, but has an unknown value, or is empty beside a successor.
    deviation: Option<Deviation>,
    /// True if only witnesses can tell soon enough whether that is a change.
    needs_witness: bool,
    /// The value of its successor.
    inherited: Option<Value>,
}

impl AbsentMember {
    fn has_value(&self) -> bool {
        matches!(self.deviation, Some(Deviation::NewValue { .. }))
    }

    /// Returns true if its successor has the very value that a field would lose.
    fn has_moved(&self, lost: &LostValue) -> bool {
        let is_same = |value: &Value| {
            value.to_plain_text().trim().eq_ignore_ascii_case(lost.old.to_plain_text().trim())
        };
        self.inherited.as_ref().is_some_and(is_same)
    }
}

/// Returns the path and the value of an unread member, if the member of `read` is empty and may have been retired for it.
fn find_heir(document: &DocumentReads, read: &MemberRead, member: &MemberShape) -> Option<(SmolStr, Value)> {
    let map = document.members[read.parent].maps.1.as_ref().filter(|_| read.kinds == ValueKinds::EMPTY)?;
    let is_read =
        |name: &str| document.members.iter().any(|one| one.parent == read.parent && one.name == name);
    map.iter().find_map(|(name, value)| {
        let path = member.find_likely((name, value)).filter(|_| !is_read(name))?;
        let value = value.get(&member.name).unwrap_or(value);
        (ValueKinds::of(value) != ValueKinds::EMPTY).then(|| (path, value.clone()))
    })
}

impl StreamShape {
    /// Returns a read of the member `at`, if it was in vain.
    fn find_absent(&self, document: &DocumentReads, read: &MemberRead, at: usize) -> Option<AbsentMember> {
        let member = &self.members[at];
        let (successor, inherited) = find_heir(document, read, member).unzip();
        let (deviation, is_unbroken, needs_witness) = if let Some(value) = member.list_novel(read).first() {
            (Some(Deviation::of_value(value)), true, true)
        } else if let Some(successor) = successor {
            let (names, name) = (self.members[member.parent].names.as_ref(), successor.split('.').next()?);
            let is_new = member.suspicion.is_some() || names.is_some_and(|names| !names.has(name));
            (Some(Deviation::Retired { successor }), is_new, !is_new)
        } else {
            (read.is_absent() && read.name != ITEMS).then(|| (None, member.is_unbroken(), false))?
        };
        let (stream, unbroken) =
            (document.stream.clone(), if is_unbroken { member.counts.values } else { 0 });
        Some(AbsentMember { stream, at, read: read.clone(), unbroken, deviation, needs_witness, inherited })
    }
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
        lost: &LostValue,
        can_witness: bool,
        since: Timestamp,
    ) -> Option<&'a AbsentMember> {
        let (loss, field) = (lost.loss, &lost.field);
        let name = field.rsplit('.').next().unwrap_or_default();
        if self.proven.get(field).is_some_and(|at| *at >= since)
            || absences.empty.iter().any(|empty| list_letters(empty).eq(list_letters(name)))
        {
            return None;
        }
        // An empty `PhoneAreaCode` may explain the loss of `phone`, but not beside a `PhoneNumber` that is gone.
        let is_explained = absences.empty.iter().any(|empty| is_similar(empty, name));
        let is_namesake = |one: &AbsentMember| !one.has_value() && is_similar(&one.read.name, name);
        let has_namesake = loss == FieldLoss::Emptied && absences.members.iter().any(is_namesake);
        let is_suspect = |one: &&AbsentMember| {
            let (member, is_seen) = (self.get_member(one), || self.has_seen(&one.read.name));
            // A member that was never there may be misspelt, until the mapping has done without it for a while.
            let is_untried = member.counts.absent <= FAMILIAR || member.suspicion.is_some();
            match (loss, can_witness) {
                _ if one.has_moved(lost) => member.settled_at <= since,
                _ if one.needs_witness && !can_witness => false,
                _ if is_explained => is_namesake(one) && (one.unbroken >= KNOWN || can_witness && is_seen()),
                _ if has_namesake => is_namesake(one),
                _ if one.has_value() => one.unbroken >= KNOWN,
                _ if one.deviation.is_some() => loss != FieldLoss::Replaced,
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
        let suspects =
            suspects.filter(|one| one.deviation.is_some() || self.get_member(one).seen_at <= since);
        suspects.max_by_key(|one| (self.get_member(one).suspicion.is_some(), one.unbroken))
    }
}

impl SystemShapes {
    /// Returns the members that were read in vain; `None` if there are none, or no field can be emptied. Call it before [`Self::judge`] counts them.
    pub fn list_absences(&self, log: &ReadLog) -> Option<Absences> {
        self.passed.get().filter(|passed| passed.has_master_data)?;
        let mut found = Absences::default();
        for document in log.documents.iter().filter(|document| !document.is_error) {
            // An empty map is not a value that somebody has emptied, if the mapping has looked for a member in it.
            let is_searched = |at: usize| document.members[1..].iter().any(|read| read.parent == at);
            let is_empty = |at: usize| document.members[at].kinds == ValueKinds::EMPTY && !is_searched(at);
            let is_odd = |read: &MemberRead| {
                read.is_absent() || read.kinds == ValueKinds::EMPTY || !read.values.is_empty()
            };
            if !document.members.iter().any(is_odd) {
                continue;
            }
            let mut state = self.state.lock();
            state.borrow_shapes(document, self);
            let stream = state.find_stream(&document.stream)?;
            let places = stream.locate(document, self.names());
            for (index, (read, at)) in document.members.iter().zip(places).enumerate() {
                let watched = at.filter(|at| !stream.members[*at].is_free && !stream.members[*at].is_waived);
                let absent = watched.and_then(|at| stream.find_absent(document, read, at));
                if absent.is_none() && is_empty(index) {
                    found.empty.push(read.name.clone());
                }
                found.members.extend(absent);
            }
        }
        (!found.members.is_empty()).then_some(found)
    }

    /// Returns why a document with these losses must wait. `record` is given if witnesses can be read for it.
    pub fn judge_clearing(
        &self,
        absences: &Absences,
        losses: &[LostValue],
        record: Option<&EntityId>,
        visit: Visit,
    ) -> Option<HeldDocument> {
        let mut state = self.state.lock();
        let since = visit.held_since.unwrap_or(Timestamp(i64::MAX));
        losses.iter().find_map(|lost @ LostValue { loss, field, .. }| {
            let suspect = state.find_suspect(absences, lost, record.is_some(), since)?;
            let member = state.get_member(suspect);
            let deviation = suspect.deviation.clone().unwrap_or_else(|| Deviation::Missing {
                successor: state.guess_successor(member, &suspect.read),
            });
            let known = member.suspicion.as_deref();
            let (known_reach, is_firm) = (known.map(|one| one.reach), known.is_some_and(|one| one.is_firm));
            // The field that has made a suspicion firm stays its subject.
            let is_settled = is_firm && known.is_some_and(|one| one.held_at.is_some());
            let is_asked = is_settled || state.witnesses.iter().any(|(known, _)| known.field == *field);
            if let Some(record) = record.filter(|_| !is_asked) {
                let (record, is_for_value) = (record.clone(), suspect.has_value());
                let request = WitnessRequest { record, field: field.clone(), loss: *loss, is_for_value };
                state.witnesses.push((request, None));
            }
            let is_usual =
                !suspect.has_value() && suspect.unbroken >= if record.is_some() { FAMILIAR } else { KNOWN };
            let is_strict =
                is_usual || suspect.has_moved(lost) || known_reach > Some(HoldReach::LossesForAWhile);
            let stream = state.streams.get_mut(&suspect.stream)?;
            let cleared = &mut stream.members[suspect.at].run.1;
            *cleared += u32::from(visit.held_since.is_none() && record.is_none());
            let is_firm = is_firm || *cleared >= CLEARED_MAX;
            if record.is_none() && !is_strict && !is_firm && visit.now.since(since) >= PATIENCE {
                return None;
            }
            let reach = if is_strict { HoldReach::Losses } else { HoldReach::LossesForAWhile };
            let is_new = visit.held_since.is_none() && known_reach != Some(HoldReach::All);
            stream.suspect(
                suspect.at,
                ShapeFinding { deviation, reach, is_firm },
                &suspect.read,
                is_new,
                visit,
            );
            if !is_settled {
                stream.members[suspect.at].suspicion.as_mut()?.field = Some(field.clone());
            }
            Some(HeldDocument { label: stream.write_label(suspect.at)? })
        })
    }

    /// Forgets the doubts that only the absences of this harmless reading have raised. Returns true if no other one holds it.
    pub(crate) fn excuse(&self, absences: &Absences, log: &ReadLog, visit: Visit) -> bool {
        let streams = &mut self.state.lock().streams;
        for absent in &absences.members {
            let Some(stream) = streams.get_mut(&absent.stream) else { continue };
            stream.members[absent.at].suspicion.take_if(|one| {
                one.deviation == Deviation::Missing { successor: None }
                    && !one.is_firm
                    && one.documents <= 1
                    && one.field.is_none()
            });
        }
        let read = log.documents.iter().filter_map(|document| streams.get(&document.stream));
        let mut suspicions =
            read.flat_map(|stream| &stream.members).filter_map(|member| member.suspicion.as_ref());
        !suspicions.any(|one| one.held_at == Some(visit.now))
    }

    /// Returns the fields for which witnesses are to be read now.
    pub fn take_witness_requests(&self, now: Timestamp) -> Vec<WitnessRequest> {
        let SystemState { streams, witnesses, .. } = &mut *self.state.lock();
        witnesses.retain(|(request, _)| {
            let mut suspicions =
                streams.values().flat_map(|one| &one.members).filter_map(|one| one.suspicion.as_ref());
            suspicions.any(|one| one.field.as_ref() == Some(&request.field))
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
        let mut is_proven = has_field != Some(false);
        for member in state.streams.values_mut().flat_map(|stream| &mut stream.members) {
            let Some(suspicion) = member.suspicion.as_mut().filter(|one| one.field.as_ref() == Some(field))
            else {
                continue;
            };
            match has_field {
                Some(false) => suspicion.is_firm = true,
                None if suspicion.reach > HoldReach::LossesForAWhile || suspicion.is_firm => {
                    is_proven = false;
                }
                // A vendor may send the old form for some records, and the new one for others.
                _ if suspicion.reach == HoldReach::All && suspicion.is_firm => is_proven = false,
                _ => {
                    member.tolerate(asked_at);
                    state.has_released = true;
                }
            }
        }
        if is_proven {
            state.proven.insert(field.clone(), asked_at);
            state.witnesses.retain(|(request, _)| request.field != *field);
        }
    }
}
