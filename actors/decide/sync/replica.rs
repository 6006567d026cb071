//! The memory of one system's copy of a record, and the judgement of each value that the system reports.

use std::sync::Arc;
use std::time::Duration;

use syncline_model::time::Timestamp;
use syncline_model::value::{SmolStr, Value};

use super::likeness::{is_cut_echo_of, is_same};
use super::paths::Paths;

/// Maximum number of earlier values of one field that are recognised.
const PAST_MAX: usize = 8;

/// The time after a write for which messages may still show earlier values.
const PAST_KEPT: Duration = Duration::from_hours(24);

/// The copy of a record in one system.
#[derive(Debug, Clone, Default, PartialEq)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(super) struct Replica {
    /// The values that the system has, as the record writes them. Empty ones are absent.
    pub(super) agreed: Paths,
    /// The system's own spelling of those values, where it differs.
    pub(super) spelt: Paths,
    /// The values of the write that is in flight, or whose outcome is unknown.
    pub(super) sending: Paths,
    /// For each value that was written and has not come back yet, the one that it replaced.
    pub(super) replaced: Paths,
    /// Lists of values that our writes have replaced. Late messages may show them.
    pub(super) past: Paths,
    /// Earlier values that the system reported after a write: late, unless the echo of the write fails to follow.
    pub(super) doubts: Paths,
    /// Values of ours that an edit followed before they came back. If they come back, the write overwrote that edit.
    pub(super) crossed: Paths,
    /// Edits that the system reported during a write of the same field, which may have overwritten them.
    pub(super) noticed: Paths,
    /// The values in which the system and the record differed when they were linked: the system's, and the record's.
    pub(super) at_link: (Paths, Paths),
    /// The fields that a reading of the system gives.
    pub(super) reports: Vec<Value>,
    /// The ids of further records in the system that wait to be merged into this one.
    pub(super) twins: Vec<Value>,
    /// The ids of the twins that are dealt with. If one is in use again, a person is asked.
    pub(super) absorbed: Vec<Value>,
    /// The ids that it had here before. Messages about them are ignored.
    pub(super) former: Vec<Value>,
    /// The revision of the last reading.
    pub(super) revision: Value,
    /// The members of `entity` that the system has got and that can change.
    pub(super) entity: Paths,
    /// A record that was reported while ours was being created, and may be that one.
    pub(super) stranger: Value,
    /// The values that it shares with a survivor that has a new id, while another record may claim that one.
    pub(super) likeness: Option<i64>,
    pub(super) written_at: Option<Timestamp>,
    /// The latest time that a message of the system has named.
    pub(super) reported_at: Option<Timestamp>,
    /// Number of writes in a row that the system has refused.
    pub(super) refusals: i64,
    /// True if the system must be read.
    pub(super) needs_reading: bool,
    /// True if the record must be sent even if nothing is known to differ.
    pub(super) needs_writing: bool,
    /// True if the record was created there and has not been found by a reading yet.
    pub(super) is_unread: bool,
    /// True while the echo of a write is due that had every field and changed none, so that no message shows whether it is older.
    pub(super) awaits_echo: bool,
    /// True if messages of the system, which is not polled, have shown a write of ours.
    pub(super) is_echoing: bool,
    /// True if the system no longer has the record.
    pub(super) is_gone: bool,
    /// True if the system is not to get the record.
    pub(super) is_left_out: bool,
    /// True if a person has accepted that the system cannot delete the record.
    pub(super) is_undeletable: bool,
}

/// The origin of a reported value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ReportOrigin {
    /// A reading after our last write: the system has this value.
    Reading,
    /// A message, which may be late.
    Message {
        /// True if it is known to be newer than the earlier messages of the system.
        is_ordered: bool,
        /// True if it is known to be older than one of them.
        is_overtaken: bool,
        /// True if it is known to be from after our last write.
        is_current: bool,
    },
}

/// The meaning of a reported value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ValueMeaning {
    /// The system has what we knew, or what we sent.
    Known,
    /// The message is from before our last write.
    Late,
    /// Somebody has changed the value there.
    Edit,
    /// The system has another value than the one that was just written.
    Overwritten,
    /// Somebody changed the value there before our write, which has overwritten it.
    Crossed,
    /// The system has ignored the value that was just written.
    NotKept,
    /// An earlier value is back: by a late message or by an edit.
    Unclear,
}

impl Replica {
    pub(super) fn find_agreed(&self, path: &str) -> Value {
        self.agreed.get(path).cloned().unwrap_or_default()
    }

    /// Returns the value that the system has, in its own spelling.
    pub(super) fn find_held(&self, path: &str) -> Value {
        self.spelt.get(path).cloned().unwrap_or_else(|| self.find_agreed(path))
    }

    /// Notes that the system has `ours`, and writes it as `theirs`.
    pub(super) fn agree(&mut self, path: &str, ours: &Value, theirs: &Value) {
        if ours.is_blank() {
            self.agreed.remove(path);
        } else {
            self.agreed.insert(path.into(), ours.clone());
        }
        if is_same(ours, theirs) {
            self.spelt.remove(path);
        } else {
            self.spelt.insert(path.into(), theirs.clone());
        }
    }

    /// Notes that a write has put `sent` there. `keeps_past`: the system is known only by its messages.
    pub(super) fn note_written(&mut self, path: &str, sent: &Value, keeps_past: bool) {
        if is_same(&self.find_agreed(path), sent) {
            return;
        }
        let held = self.find_held(path);
        if keeps_past {
            self.note_maybe_written(path, held.clone());
        }
        self.replaced.insert(path.into(), held);
        self.agree(path, sent, sent);
    }

    /// Notes a value that a late message may show.
    pub(super) fn note_maybe_written(&mut self, path: &str, value: Value) {
        let earlier = self.past.get(path).and_then(Value::as_list).unwrap_or_default();
        let kept = earlier.iter().skip((earlier.len() + 1).saturating_sub(PAST_MAX)).cloned();
        self.past.insert(path.into(), Value::list(kept.chain([value])));
    }

    /// Stops expecting the echoes of a write that is long ago.
    pub(super) fn forget_past(&mut self, now: Timestamp) {
        if self.written_at.is_some_and(|at| now.since(at) > PAST_KEPT) {
            (self.past, self.replaced, self.crossed, self.written_at, self.awaits_echo) = Default::default();
        }
    }

    /// Judges a reported value. Takes note of an echo; anything else is left to the caller. `cut` is the length that the system keeps.
    pub(super) fn judge(
        &mut self,
        path: &str,
        seen: &Value,
        origin: ReportOrigin,
        cut: Option<usize>,
    ) -> ValueMeaning {
        let is_echo_of = |sent: &Value, seen: &Value| is_cut_echo_of(sent, seen, cut);
        if !is_same(seen, &self.find_held(path))
            && let Some(sent) = self.sending.get(path).filter(|sent| is_echo_of(sent, seen)).cloned()
            && !is_same(&sent, &self.find_agreed(path))
        {
            // The echo has overtaken the answer to the write. The value stays in `sending`, because the write can still overwrite a later
            // edit: it may be repeated, or somebody may have typed the same value before it.
            self.note_written(path, &sent, origin != ReportOrigin::Reading);
        }
        let held = self.find_held(path);
        let is_awaited = self.replaced.contains_key(path);
        let earlier = self.past.get(path).and_then(Value::as_list).unwrap_or_default();
        if is_same(seen, &held) || (is_awaited && is_echo_of(&self.find_agreed(path), seen)) {
            // A value from before the write that merely resembles the new one does not end the wait for the echo.
            if is_same(seen, &self.find_agreed(path)) || !earlier.iter().any(|value| is_same(value, seen)) {
                self.is_echoing |= self.replaced.remove(path).is_some() && origin != ReportOrigin::Reading;
            }
            self.doubts.remove(path);
            self.agree(path, &self.find_agreed(path), seen);
            return ValueMeaning::Known;
        }
        let was_there = earlier.iter().any(|value| is_echo_of(value, seen)) && !is_echo_of(&held, seen);
        let ReportOrigin::Message { is_ordered, is_overtaken, is_current } = origin else {
            return match self.replaced.remove(path) {
                Some(before) if is_same(&before, seen) => ValueMeaning::NotKept,
                Some(_) => ValueMeaning::Overwritten,
                None => ValueMeaning::Edit,
            };
        };
        if self.crossed.get(path).is_some_and(|ours| is_echo_of(ours, seen)) {
            self.crossed.remove(path);
            return ValueMeaning::Unclear;
        }
        if was_there && is_overtaken {
            return ValueMeaning::Late;
        }
        if was_there && is_awaited && !is_current {
            self.doubts.insert(path.into(), seen.clone());
            return ValueMeaning::Late;
        }
        self.doubts.remove(path);
        if is_awaited && self.is_echoing && !is_current {
            return ValueMeaning::Crossed;
        }
        if (self.replaced.remove(path).is_some() || self.awaits_echo) && !is_current {
            self.crossed.entry(path.into()).or_insert(held);
        }
        if was_there && !is_ordered && !is_current { ValueMeaning::Unclear } else { ValueMeaning::Edit }
    }

    /// Returns true if `id` is one that the record no longer has in this system.
    pub(super) fn is_former(&self, id: &str) -> bool {
        self.former.iter().any(|known| known.to_plain_text() == id)
    }

    /// Forgets the system's record, except that `id` was its id.
    pub(super) fn reset(&mut self, id: Option<&Value>) {
        let mut former = std::mem::take(&mut self.former);
        former.extend(id.cloned());
        let (twins, absorbed) = (std::mem::take(&mut self.twins), std::mem::take(&mut self.absorbed));
        *self = Self { twins, absorbed, former, ..Self::default() };
    }

    /// Notes that a twin needs no further call.
    pub(super) fn finish_twin(&mut self, id: &Value) {
        self.twins.retain(|twin| twin != id);
        if !self.absorbed.contains(id) {
            self.absorbed.push(id.clone());
        }
    }

    /// Converts it to its stored form, which leaves out what is empty.
    pub(super) fn to_value(&self) -> Value {
        let map =
            |paths: &Paths| if paths.is_empty() { Value::Null } else { Value::Map(Arc::new(paths.clone())) };
        let list = |items: &[Value]| if items.is_empty() { Value::Null } else { items.to_vec().into() };
        let flag = |is_set: bool| if is_set { Value::Bool(true) } else { Value::Null };
        let time = |at: Option<Timestamp>| at.map_or(Value::Null, |at| Value::Int(at.0));
        let members = [
            ("agreed", map(&self.agreed)),
            ("spelt", map(&self.spelt)),
            ("sending", map(&self.sending)),
            ("replaced", map(&self.replaced)),
            ("past", map(&self.past)),
            ("doubts", map(&self.doubts)),
            ("crossed", map(&self.crossed)),
            ("noticed", map(&self.noticed)),
            ("theirs", map(&self.at_link.0)),
            ("ours", map(&self.at_link.1)),
            ("reports", list(&self.reports)),
            ("twins", list(&self.twins)),
            ("absorbed", list(&self.absorbed)),
            ("former", list(&self.former)),
            ("revision", self.revision.clone()),
            ("entity", map(&self.entity)),
            ("stranger", self.stranger.clone()),
            ("likeness", self.likeness.map_or(Value::Null, Value::Int)),
            ("written_at", time(self.written_at)),
            ("reported_at", time(self.reported_at)),
            ("refusals", if self.refusals == 0 { Value::Null } else { Value::Int(self.refusals) }),
            ("needs_reading", flag(self.needs_reading)),
            ("needs_writing", flag(self.needs_writing)),
            ("unread", flag(self.is_unread)),
            ("awaits_echo", flag(self.awaits_echo)),
            ("echoing", flag(self.is_echoing)),
            ("gone", flag(self.is_gone)),
            ("left_out", flag(self.is_left_out)),
            ("undeletable", flag(self.is_undeletable)),
        ];
        Value::map(
            members
                .into_iter()
                .filter(|(_, value)| !value.is_null())
                .map(|(name, value)| (SmolStr::new_static(name), value)),
        )
    }

    pub(super) fn from_value(stored: &Value) -> Self {
        let map = |name| stored.get(name).and_then(Value::as_map).cloned().unwrap_or_default();
        let list = |name| stored.get(name).and_then(Value::as_list).unwrap_or_default().to_vec();
        let value = |name| stored.get(name).cloned().unwrap_or_default();
        let number = |name| stored.get(name).and_then(Value::as_int);
        let flag = |name| stored.get(name).is_some();
        Self {
            agreed: map("agreed"),
            spelt: map("spelt"),
            sending: map("sending"),
            replaced: map("replaced"),
            past: map("past"),
            doubts: map("doubts"),
            crossed: map("crossed"),
            noticed: map("noticed"),
            at_link: (map("theirs"), map("ours")),
            reports: list("reports"),
            twins: list("twins"),
            absorbed: list("absorbed"),
            former: list("former"),
            revision: value("revision"),
            entity: map("entity"),
            stranger: value("stranger"),
            likeness: number("likeness"),
            written_at: number("written_at").map(Timestamp),
            reported_at: number("reported_at").map(Timestamp),
            refusals: number("refusals").unwrap_or_default(),
            needs_reading: flag("needs_reading"),
            needs_writing: flag("needs_writing"),
            is_unread: flag("unread"),
            awaits_echo: flag("awaits_echo"),
            is_echoing: flag("echoing"),
            is_gone: flag("gone"),
            is_left_out: flag("left_out"),
            is_undeletable: flag("undeletable"),
        }
    }
}
