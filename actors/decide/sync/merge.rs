//! Merges the values that a system reports, in a reading or in a message, into the record.

use std::cmp::Ordering;
use std::sync::Arc;
use std::time::Duration;

use syncline_expr::Scope;
use syncline_expr::mapping::Mapping;
use syncline_expr::subscription::{IDS, Subscription};
use syncline_model::decision::Rejection;
use syncline_model::envelope::Body;
use syncline_model::ownership::{compare_revisions, root};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::super::{Draft, Payload};
use super::conflict::ConflictKind;
use super::likeness::{is_alike, is_cut_echo_of, is_same};
use super::paths::{Paths, is_within, look_up, split, split_all};
use super::replica::{Replica, ReportOrigin, ValueMeaning};
use crate::process::record::MemberRule;

/// The difference between a system's clock and ours that is allowed for.
const CLOCK_SKEW: Duration = Duration::from_mins(1);

/// The members of a system's record that describe it, and are no fields.
const NOT_FIELDS: [&str; 7] = ["id", "revision", "key", "changed_at", "merged_into", "deleted", IDS];

/// The merge of one reading or message.
pub(in crate::decide) struct SystemReport<'a> {
    pub(super) system: Arc<str>,
    /// `None` for a source that gets no updates.
    pub(super) subscription: Option<&'a Subscription>,
    pub(super) replica: Replica,
    pub(super) origin: ReportOrigin,
    /// The time of the edits, as far as it is known.
    pub(super) time: Timestamp,
    /// The values that a person has chosen already.
    pub(super) settled: Paths,
    /// The edits that were found, each with the value that was agreed before.
    pub(super) edits: Paths,
    /// True if it is from before our last write.
    is_late: bool,
}

impl SystemReport<'_> {
    /// Returns the number of characters that the system keeps of a value.
    pub(super) fn find_cut(&self, path: &str) -> Option<usize> {
        self.subscription?.cuts.get(path).copied()
    }
}

impl<'a> Draft<'a> {
    /// Returns the memory of a system. One that got the record from a release without this memory has the fields as they were.
    pub(super) fn load_replica(&self, system: &str) -> Replica {
        if let Some(stored) = self.recall(system) {
            return Replica::from_value(stored);
        }
        let mut replica = Replica::default();
        if let Some(subscription) = self.process.find_subscription(system)
            && self.sync_status(system).is_some()
        {
            replica.agreed = split_all(self.process, &self.sync.before);
            replica.agreed.retain(|path, value| subscription.is_sent(path) && !value.is_blank());
        }
        replica
    }

    pub(super) fn store_replica(&mut self, system: &str, replica: &Replica) {
        self.remember(system, replica.to_value());
    }

    /// Begins the merge of a reading of `system`.
    pub(super) fn begin_reading(&self, system: &Arc<str>) -> SystemReport<'a> {
        SystemReport {
            system: system.clone(),
            subscription: self.process.find_subscription(system).map(|known| &**known),
            replica: self.load_replica(system),
            origin: ReportOrigin::Reading,
            time: self.envelope.at,
            settled: Paths::new(),
            edits: Paths::new(),
            is_late: false,
        }
    }

    /// Begins the merge of the current message, which comes from `system`.
    pub(super) fn begin_message(&self, system: &Arc<str>) -> SystemReport<'a> {
        let mut report = self.begin_reading(system);
        let replica = &mut report.replica;
        replica.forget_past(self.envelope.at);
        let is_own = self.resuming.is_none() && !matches!(self.envelope.body, Body::Outcome(_));
        let time =
            self.revision.as_ref().and_then(read_time).or_else(|| self.envelope.time.filter(|_| is_own));
        let order = time.zip(replica.reported_at).map(|(time, last)| time.cmp(&last));
        let is_polled = report.subscription.is_some_and(|known| known.polls.contains(&self.system()));
        let since_write = time.zip(replica.written_at);
        report.origin = ReportOrigin::Message {
            is_ordered: self.revision.is_some() || is_polled || order == Some(Ordering::Greater),
            is_overtaken: order == Some(Ordering::Less),
            is_current: since_write.is_some_and(|(time, written)| time > written.plus(CLOCK_SKEW)),
        };
        report.is_late = since_write.is_some_and(|(time, written)| time.plus(CLOCK_SKEW) < written);
        replica.reported_at = replica.reported_at.max(time);
        report.time = time.unwrap_or(self.envelope.at);
        report
    }

    /// Begins the merge of the values that `set` copies from the current message, if that comes from a system with a copy of the record.
    pub(in crate::decide) fn begin_assignments(
        &self,
        set: &[(Arc<str>, Mapping)],
    ) -> Option<SystemReport<'a>> {
        if set.is_empty() || self.process.subscribers.is_empty() {
            return None;
        }
        let subscription =
            self.process.find_subscriber_of(&self.system()).filter(|known| known.is_tracked())?;
        Some(self.begin_message(&subscription.system))
    }

    /// Merges the value of one assignment. Returns it if it is no report of the system's copy, and must be written as usual.
    pub(in crate::decide) fn merge_assignment(
        &mut self,
        report: &mut SystemReport<'a>,
        (field, mapping): &(Arc<str>, Mapping),
        value: Value,
        payload: &Payload,
    ) -> Result<Option<Value>, Rejection> {
        let is_read = report.replica.reports.iter().any(|name| name.as_text() == Some(root(field)));
        let is_shared = is_read || report.subscription.is_some_and(|known| known.is_sent(field));
        if !is_shared
            || root(field) == IDS
            || field.matches('.').count() > 1
            || !self.is_copied(field, mapping, &value, payload)
        {
            return Ok(Some(value));
        }
        let value = self.fit(field, value)?;
        let seen = self.complete_parts(&report.replica, field, &value, true);
        if is_read && self.can_read(report) {
            self.take_hint(report, &seen, &Value::Null);
            return Ok(None);
        }
        if self.sync_status(&report.system).is_none() {
            // The system has never got the record, so its message is like that of any other source.
            for (path, part) in &seen {
                report.replica.agree(path, part, part);
            }
            return Ok(Some(value));
        }
        let is_written = self.merge_field(report, field, &seen)?;
        let is_standing = seen.iter().all(|(path, part)| is_same(part, &look_up(&self.state.fields, path)));
        // Expressions may rely on the field being there, even if it is empty.
        Ok((!is_written && is_standing && self.state.field(field).is_none_or(|held| *held == value))
            .then_some(value))
    }

    /// Returns true if an assignment takes its value from the message, and does not compute it from the record.
    fn is_copied(&self, field: &str, mapping: &Mapping, value: &Value, payload: &Payload) -> bool {
        let references = mapping.references();
        let (given, other): (Vec<_>, Vec<_>) =
            references.iter().partition(|path| matches!(path[0].as_str(), "data" | "result"));
        if other.is_empty() {
            return !given.is_empty();
        }
        // `default(data.phone, customer.phone)` copies whenever the message has the value.
        let scope = Scope::new().with("data", &payload.data).with("result", &payload.result);
        let is_value = |path: &&Vec<String>| {
            let from = if path[0] == "data" { &payload.data } else { &payload.result };
            scope.mentions(path) && look_up(from, &path[1..].join(".")) == *value
        };
        let is_field = |path: &&Vec<String>| path[0] == *self.process.name && path[1..].join(".") == field;
        !value.is_number() && other.iter().all(is_field) && given.iter().any(is_value)
    }

    /// Splits a reported value. If it `is_whole` or null, the members that the system had and no longer names are empty.
    fn complete_parts(&self, replica: &Replica, field: &str, value: &Value, is_whole: bool) -> Paths {
        let mut parts = split(self.process, field, value);
        if is_whole || value.is_null() {
            for path in replica.agreed.keys().filter(|path| is_within(path, field)) {
                parts.entry(path.clone()).or_default();
            }
        }
        parts
    }

    /// Returns true if the system can be asked for its record.
    pub(super) fn can_read(&self, report: &SystemReport<'a>) -> bool {
        report.subscription.is_some_and(|known| known.read.is_some())
            && self.find_id(&report.system).is_some()
    }

    /// Returns the fields of a system's record, each with its parts in the declared types.
    pub(super) fn split_record(
        &self,
        replica: &Replica,
        record: &Value,
    ) -> Result<Vec<(Arc<str>, Paths)>, Rejection> {
        let mut fields = Vec::new();
        for (name, value) in record.as_map().into_iter().flatten() {
            if NOT_FIELDS.contains(&name.as_str()) || !self.process.fields.contains_key(name.as_str()) {
                continue;
            }
            let value = if value.as_text() == Some("") { &Value::Null } else { value };
            let lists_all = self.process.find_member_rule(name) == MemberRule::Entries;
            let mut parts = self.complete_parts(replica, name, value, lists_all);
            for (path, part) in &mut parts {
                *part = if part.is_blank() { Value::Null } else { self.fit(path, std::mem::take(part))? };
            }
            fields.push((name.as_str().into(), parts));
        }
        Ok(fields)
    }

    /// Takes a message of a system that can be read as a hint: asks for a reading unless the message shows nothing new.
    pub(super) fn take_hint(&self, report: &mut SystemReport<'a>, seen: &Paths, revision: &Value) {
        let (replica, subscription) = (&mut report.replica, report.subscription);
        if compare_revisions(revision, &replica.revision) == Some(Ordering::Less) {
            // A revision that is neither number nor time, such as an ETag, may be newer although it sorts lower.
            let is_opaque = read_time(revision).is_none()
                && revision.as_text().is_some_and(|text| text.parse::<u128>().is_err());
            replica.needs_reading |=
                is_opaque && seen.iter().any(|(path, value)| !is_same(value, &replica.find_held(path)));
            return;
        }
        // The answer of a call in flight may be older than the message.
        replica.needs_reading |= replica.is_gone || self.is_in_flight(&report.system);
        for (path, value) in seen {
            if is_same(value, &replica.find_held(path)) {
                continue;
            }
            replica.needs_reading = true;
            let written = replica.replaced.get(path).map(|before| (replica.find_held(path), before.clone()));
            let written =
                written.or_else(|| Some((replica.sending.get(path)?.clone(), replica.find_held(path))));
            let cut = subscription.and_then(|known| known.cuts.get(path.as_str()).copied());
            if written
                .is_some_and(|(sent, before)| !is_cut_echo_of(&sent, value, cut) && !is_same(&before, value))
                && subscription.is_some_and(|known| !known.takes_revision)
            {
                replica.noticed.insert(path.clone(), value.clone());
            }
        }
    }

    /// Merges a system's record, and ends the report.
    pub(super) fn merge_record(
        &mut self,
        mut report: SystemReport<'a>,
        record: &Value,
    ) -> Result<(), Rejection> {
        let fields = self.split_record(&report.replica, record)?;
        report.time = record.get("changed_at").and_then(read_time).unwrap_or(report.time);
        let writer = std::mem::replace(&mut self.writer, report.system.clone());
        (self.revision, self.sync.is_merging) = (Some(report.time.to_string().into()), true);
        let overwritten = report.replica.replaced.clone();
        let merged =
            fields.iter().try_for_each(|(field, seen)| self.merge_field(&mut report, field, seen).map(drop));
        (self.writer, self.revision, self.sync.is_merging) = (writer, None, false);
        merged?;
        if report.origin == ReportOrigin::Reading {
            for (path, edit) in std::mem::take(&mut report.replica.noticed) {
                if overwritten.contains_key(&path) && !self.has_conflict(&report.system, &path) {
                    self.open_edit_conflict(&report, &path, &edit, ConflictKind::Edits);
                }
            }
            let replica = &mut report.replica;
            (replica.sending, replica.replaced, replica.is_unread) = Default::default();
            replica.revision = look_up(record, "revision");
            replica.reports = fields.iter().map(|(field, _)| Value::from(&**field)).collect();
        }
        self.end_report(report);
        Ok(())
    }

    /// Takes the earlier values that a system has reported last as edits: a whole poll since the write has shown no newer ones.
    pub(super) fn settle_doubts(&mut self, system: &Arc<str>) -> Result<(), Rejection> {
        let mut report = self.begin_reading(system);
        let doubts = std::mem::take(&mut report.replica.doubts);
        self.writer = report.subscription.and_then(|known| known.polls.first()).unwrap_or(system).clone();
        for (path, value) in doubts {
            report.replica.replaced.remove(&path);
            self.merge_field(&mut report, &path.as_str().into(), &Paths::from([(path.clone(), value)]))?;
        }
        self.end_report(report);
        Ok(())
    }

    /// Merges the reported parts of one field. Returns true if it wrote the field.
    fn merge_field(
        &mut self,
        report: &mut SystemReport<'a>,
        field: &Arc<str>,
        seen: &Paths,
    ) -> Result<bool, Rejection> {
        let is_owned = self.process.ownership(field).is_some();
        if !is_owned
            && self.process.find_member_rule(field) == MemberRule::Whole
            && self.is_torn(report, seen)
        {
            return self.merge_whole(report, field, seen);
        }
        let proposed = self.find_proposed(field).filter(|_| is_owned);
        let mut merged = proposed.unwrap_or_else(|| look_up(&self.state.fields, field));
        let mut is_edited = false;
        for (path, value) in seen {
            if self.merge_part(report, path, value, is_owned) {
                is_edited = true;
                match path.strip_prefix(&**field).and_then(|rest| rest.strip_prefix('.')) {
                    Some(member) => merged.set_path(member, value.clone()),
                    None => merged = value.clone(),
                }
            }
        }
        if is_edited {
            self.write(field, merged)?;
        }
        Ok(is_edited)
    }

    /// Judges one reported value. Returns true if it is an edit that the record takes, or that the field's owner decides about.
    fn merge_part(
        &mut self,
        report: &mut SystemReport<'a>,
        path: &str,
        seen: &Value,
        is_owned: bool,
    ) -> bool {
        let meaning = report.replica.judge(path, seen, report.origin, report.find_cut(path));
        report.is_late |= meaning == ValueMeaning::Late;
        let is_polled =
            report.subscription.is_some_and(|known| known.read.is_none() && !known.polls.is_empty());
        let is_replaced = |sent: &Value| !is_same(sent, &report.replica.find_agreed(path));
        if meaning == ValueMeaning::Known
            && is_polled
            && report.replica.sending.get(path).is_some_and(is_replaced)
        {
            // The write in flight may have been applied, and reversed by somebody.
            report.replica.doubts.insert(path.into(), seen.clone());
        }
        if matches!(meaning, ValueMeaning::Known | ValueMeaning::Late) {
            return false;
        }
        let (agreed, standing) = (report.replica.find_agreed(path), look_up(&self.state.fields, path));
        self.sync.edited.insert(report.system.clone());
        self.close_edit_conflict(&report.system, path, "it has another value now");
        if meaning == ValueMeaning::Crossed {
            report.is_late = true;
            self.open_edit_conflict(report, path, seen, ConflictKind::Edits);
            return false;
        }
        report.edits.insert(path.into(), agreed.clone());
        report.replica.agree(path, seen, seen);
        if report.settled.contains_key(path) {
            return false;
        }
        if is_same(seen, &standing) {
            return is_owned;
        }
        let is_rivalled =
            report.subscription.is_some_and(|known| known.is_sent(path)) && !is_same(&agreed, &standing);
        if is_rivalled && agreed.is_blank() && is_alike(&standing, seen) {
            report.replica.agree(path, &standing, seen);
            return false;
        }
        let kind = match meaning {
            ValueMeaning::NotKept => ConflictKind::NotKept,
            ValueMeaning::Unclear => ConflictKind::Unclear,
            // No policy decides here: two systems that each convert a value would overwrite each other for ever.
            ValueMeaning::Overwritten => ConflictKind::Edits,
            _ if is_owned || !is_rivalled => return true,
            _ => match self.apply_policy(report, path, seen) {
                Some(wins) => return wins,
                None => ConflictKind::Edits,
            },
        };
        self.open_edit_conflict(report, path, seen, kind);
        false
    }

    /// Stores what a report has shown.
    pub(in crate::decide) fn end_report(&mut self, mut report: SystemReport<'a>) {
        if report.is_late && report.subscription.is_some_and(|known| !known.takes_changed) {
            // The write had every field, and so has overwritten these edits there. They are sent again.
            for (path, written) in &report.edits {
                report.replica.note_written(path, written, true);
            }
        }
        if report.subscription.is_some_and(|known| !known.polls.is_empty()) {
            // A poll has shown the edits from before the write.
            (report.replica.crossed, report.replica.is_echoing) = Default::default();
        }
        report.replica.awaits_echo &=
            !report.edits.is_empty() || !matches!(self.envelope.body, Body::Event(_));
        if report.replica != Replica::default() || self.recall(&report.system).is_some() {
            self.store_replica(&report.system, &report.replica);
        }
        if !report.edits.is_empty() {
            self.stop_deletion(&report.system);
        }
    }
}

pub(super) fn read_time(value: &Value) -> Option<Timestamp> {
    value.as_text().and_then(Timestamp::parse)
}
