//! Handles the messages that every record understands, and those that records send to each other.

use std::sync::Arc;

use syncline_expr::subscription::{IDS, Subscription};
use syncline_model::builtin::letter::ENTITY;
use syncline_model::decision::{Exception, Rejection, Verdict};
use syncline_model::envelope::Body;
use syncline_model::ownership::root;
use syncline_model::people::sender;
use syncline_model::value::Value;

use super::super::Draft;
use super::super::by_hand::reject;
use super::brake::RELEASED;
use super::conflict::read_detail;
use super::life::{GONE, TWIN, is_in_use};
use super::likeness::{is_alike, is_same};
use super::paths::{Paths, look_up, split_all};
use super::read_id;
use super::twins::{FORWARDED, HANDED_OVER, SURVIVED};
use crate::process::record::{DELETE, LINK, LINKED, MERGE, MISSING, RECREATE, RESTORE, SEEN, UNLINK};

impl<'a> Draft<'a> {
    /// Handles a message for a record if the program itself is responsible for it; `None` if the process is.
    pub(in crate::decide) fn handle_record_message(
        &mut self,
        body: &Body,
    ) -> Option<Result<Verdict, Rejection>> {
        let (name, data) = (body.name(), body.data().cloned().unwrap_or_default());
        let is_letter =
            [HANDED_OVER, SURVIVED, FORWARDED, RELEASED].contains(&name) && *self.writer == *ENTITY;
        if is_letter && name == FORWARDED {
            return Some(self.take_forwarded(&data));
        }
        if is_letter && name == RELEASED {
            self.release(
                &look_up(&data, "system").to_plain_text(),
                data.get("go") == Some(&Value::Bool(true)),
            );
            return Some(Ok(Verdict::Applied));
        }
        let is_own = is_letter || self.process.is_record_message(name);
        let done = match self.load_life().merged_into {
            Some(_)
                if name == HANDED_OVER
                    && data.get("from").and_then(Value::as_text) == Some(self.envelope.subject.key()) =>
            {
                self.undo_merge("that one was merged into this one at the same time");
                Ok(())
            }
            // Meant for this record's own copies, these must never reach the survivor's.
            Some(survivor) if is_own && [LINK, UNLINK, RECREATE, DELETE, RESTORE].contains(&name) => {
                Err(reject(format!("it is merged into {survivor}")))
            }
            Some(survivor) if is_own || self.process.messages.contains_key(name) => {
                self.forward(&survivor, &self.find_message_id(), body.clone())
            }
            _ if !is_own => return None,
            _ if self.state.ending.is_some() => {
                let why = Rejection::OutOfTurn { message: name.into(), state: self.state.status.clone() };
                return Some(if name == SEEN || name == MISSING { Ok(self.ignore(why)) } else { Err(why) });
            }
            _ if name == SEEN || name == LINKED => return Some(self.take_records(body, &data)),
            _ if !self.state.has_begun() => {
                let why = Rejection::NotBegun { process: self.process.name.clone(), message: name.into() };
                return Some(if name == MISSING { Ok(self.ignore(why)) } else { Err(why) });
            }
            _ => self.change_record(name, &data),
        };
        Some(done.map(|()| Verdict::Applied))
    }

    /// Takes `record.seen` or `record.linked`. One whose values do not fit waits for a person, like any event.
    fn take_records(&mut self, body: &Body, data: &Value) -> Result<Verdict, Rejection> {
        if !self.state.has_begun() {
            self.begin_instance()?;
        }
        let before = self.mark();
        let taken = if body.name() == SEEN { self.take_seen(data) } else { self.take_linked(data) };
        match taken {
            Err(Rejection::Expression(problem)) if self.resuming.is_none() => {
                self.roll_back(before);
                self.park_message(body, &problem)
            }
            Err(problem) => {
                self.roll_back(before);
                Err(problem)
            }
            Ok(()) => Ok(Verdict::Applied),
        }
    }

    /// Returns the system that a message is about: the one that it names, or else its sender's. A person speaks only for the source of a file.
    fn find_reporter(&self, data: &Value) -> Arc<str> {
        let named = data.get("system").and_then(Value::as_text).filter(|_| !sender::is_person(&self.writer));
        let source = named.map_or_else(|| self.system(), Arc::from);
        self.process.find_subscriber_of(&source).map_or(source, |known| known.system.clone())
    }

    /// Rejects a person's values for fields that nobody may change by hand.
    fn check_entered<'v>(&self, mut paths: impl Iterator<Item = &'v str>) -> Result<(), Rejection> {
        if sender::is_person(&self.writer) {
            paths.try_for_each(|path| self.check_by_hand(path))
        } else {
            Ok(())
        }
    }

    fn take_seen(&mut self, data: &Value) -> Result<(), Rejection> {
        let system = self.find_reporter(data);
        let record = data.get("record").filter(|record| record.as_map().is_some());
        let record = record.ok_or_else(|| reject(format!("`{SEEN}` needs `record`, a map")))?;
        self.check_entered(record.as_map().into_iter().flatten().map(|(name, _)| name.as_str()))?;
        self.take_record(&system, record, &Paths::new(), &Value::Null)
    }

    /// Takes a record that a system has reported. `others` are values of the systems that are linked at the same time.
    fn take_record(
        &mut self,
        system: &Arc<str>,
        record: &Value,
        settled: &Paths,
        others: &Value,
    ) -> Result<(), Rejection> {
        let (id, own_id) = (read_id(record.get("id")), read_id(self.find_id(system)));
        let mut report = self.begin_message(system);
        let is_read = self.process.find_subscription(system).is_some_and(|known| known.read.is_some());
        match id {
            Some(id) if own_id.is_none() && (report.replica.is_former(&id) || sender::is_person(system)) => {
                return Ok(());
            }
            // It may be the echo of that creation.
            Some(_) if own_id.is_none() && is_read && self.is_in_flight(system) => {
                (report.replica.stranger, report.replica.needs_reading) = (record.clone(), true);
            }
            Some(_) if own_id.is_none() => {
                let mut report = self.begin_reading(system);
                report.replica.at_link = self.compare_at_link(record, others);
                (report.replica.is_left_out, report.settled) = (false, settled.clone());
                report.replica.needs_reading = is_read && read_id(record.get("merged_into")).is_some();
                self.set_id(system, look_up(record, "id"));
                return self.merge_record(report, record);
            }
            Some(id) if Some(&id) != own_id.as_ref() => {
                let (replica, twin) = (&mut report.replica, look_up(record, "id"));
                // A record whose merge is under way, or was refused, passes on messages about ids that are still its own.
                if !replica.is_former(&id) && self.sync.forwarded_id.is_none() {
                    self.ask_about_twin(system, record);
                } else if is_in_use(record)
                    && replica.absorbed.contains(&twin)
                    && !replica.twins.contains(&twin)
                {
                    replica.twins.push(twin); // the message may be late: a reading decides
                }
            }
            _ if self.can_read(&report) => {
                let seen = self
                    .split_record(&report.replica, record)
                    .map(|fields| fields.into_iter().flat_map(|(_, parts)| parts));
                // If the values do not fit, the reading opens the exception.
                report.replica.needs_reading |= seen.is_err() || read_id(record.get("merged_into")).is_some();
                self.take_hint(
                    &mut report,
                    &seen.map_or_default(Iterator::collect),
                    &look_up(record, "revision"),
                );
            }
            _ => return self.merge_record(report, record),
        }
        self.end_report(report);
        Ok(())
    }

    /// Returns the values in which a system's record differs from what it is linked to: its own, and the others'.
    fn compare_at_link(&self, record: &Value, others: &Value) -> (Paths, Paths) {
        let known = [&self.state.fields, others].map(|fields| split_all(self.process, fields));
        let mut differences = (Paths::new(), Paths::new());
        if known.iter().flatten().all(|(path, value)| value.is_blank() || root(path) == IDS) {
            return differences;
        }
        for (path, theirs) in split_all(self.process, record) {
            let ours = known.iter().filter_map(|known| known.get(&path)).find(|value| !value.is_blank());
            let ours = ours.cloned().unwrap_or_default();
            if !is_alike(&ours, &theirs) {
                differences.0.insert(path.clone(), theirs);
                differences.1.insert(path, ours);
            }
        }
        differences
    }

    fn take_linked(&mut self, data: &Value) -> Result<(), Rejection> {
        if sender::is_person(&self.writer) {
            return Err(Rejection::Forbidden(
                format!("`{LINKED}` comes from the program; send `{LINK}`").into(),
            ));
        }
        let records = data.get("records").and_then(Value::as_map).cloned().unwrap_or_default();
        let values = self.read_values(data.get("values"))?;
        let is_alone = records.len() == 1 && self.sync.before.is_null();
        for (system, record) in &records {
            let others = records
                .iter()
                .filter(|(other, _)| *other != system)
                .flat_map(|(_, other)| split_all(self.process, other));
            let others = super::paths::join(&others.filter(|(_, value)| !value.is_blank()).collect());
            self.take_record(&system.as_str().into(), record, &values, &others)?;
            let own = self.envelope.subject.key();
            let copied = record
                .get("key")
                .filter(|key| is_alone && key.as_text().is_some_and(|key| !key.is_empty() && key != own));
            if let Some(from) = data.get("from").or(copied) {
                // The record was split off or copied from another. With that one's key, a probe would take it for that one.
                let mut replica = self.load_replica(system);
                replica.entity.insert("key".into(), from.clone());
                replica.needs_reading = true;
                self.store_replica(system, &replica);
            }
        }
        for (path, value) in values {
            self.overwrite(&path, value);
        }
        Ok(())
    }

    /// Returns values by path, in the types of their fields.
    fn read_values(&self, given: Option<&Value>) -> Result<Paths, Rejection> {
        let mut values = given.and_then(Value::as_map).cloned().unwrap_or_default();
        for (path, value) in &mut values {
            if root(path) == IDS || !self.process.fields.contains_key(root(path)) {
                return Err(reject(format!(
                    "process `{}` has no field `{path}` that can be set",
                    self.process.name
                )));
            }
            if !value.is_null() {
                *value = self.fit(path, std::mem::take(value))?;
            }
        }
        Ok(values)
    }

    fn change_record(&mut self, name: &str, data: &Value) -> Result<(), Rejection> {
        let needs_reading = [MERGE, LINK, UNLINK, RECREATE, DELETE].contains(&name);
        if needs_reading && self.process.subscribers.iter().all(|known| known.read.is_none()) {
            return Err(reject(format!("`{name}` needs subscribers with `read`")));
        }
        match name {
            MISSING => self.take_missing(data),
            HANDED_OVER => self.absorb(data)?,
            SURVIVED => self.claim_twin(data)?,
            RESTORE => self.restore(data)?,
            DELETE => self.delete_everywhere(),
            MERGE => {
                let into = read_id(data.get("into"))
                    .ok_or_else(|| reject(format!("`{MERGE}` needs `into`, the survivor's key")))?;
                let into = into
                    .trim()
                    .strip_prefix(&format!("{}/", self.process.name))
                    .unwrap_or_else(|| into.trim());
                if self.name_record(into)? != self.envelope.subject {
                    self.merge_into(into)?;
                } else if *self.writer != *ENTITY && self.sync.forwarded_id.is_none() {
                    return Err(reject("a record cannot be merged into itself".to_owned()));
                }
            }
            _ if data.get("about").and_then(Value::as_text) == Some(TWIN) => {
                for (_, open) in self.list_questions(TWIN) {
                    self.close_exceptions(|known| known.number == open.number, "a person has decided");
                    self.settle_question(&open, name == LINK)?;
                }
            }
            LINK => self.link(data)?,
            RECREATE => self.recreate(data)?,
            _ => self.list_named_systems(data, false)?.iter().try_for_each(|system| self.unlink(system))?,
        }
        Ok(())
    }

    fn take_missing(&mut self, data: &Value) {
        let system = self.find_reporter(data);
        let is_linked = self
            .find_id(&system)
            .is_some_and(|own| read_id(data.get("id")).is_none_or(|id| id == own.to_plain_text()));
        let Some(subscription) = self.process.find_subscription(&system).filter(|_| is_linked) else {
            return;
        };
        let mut replica = self.load_replica(&system);
        if subscription.read.is_none() {
            self.take_gone(subscription);
        } else if !replica.is_gone {
            replica.needs_reading = true;
            self.store_replica(&system, &replica);
        }
    }

    /// Acts on a closed exception about a deleted record or a twin. `joins`: create the record again, or merge the twin.
    pub(in crate::decide) fn settle_question(
        &mut self,
        closed: &Exception,
        joins: bool,
    ) -> Result<(), Rejection> {
        let system = read_detail(closed, "system").unwrap_or_default();
        if read_detail(closed, "kind") == Some(GONE) {
            self.forget_link(system, !joins);
            return Ok(());
        }
        let (record, mut replica) = (look_up(&closed.detail, "record"), self.load_replica(system));
        replica.absorbed.retain(|id| Some(id) != record.get("id"));
        replica.former.push(look_up(&record, "id"));
        replica.twins.extend(record.get("id").filter(|_| joins).cloned());
        self.store_replica(system, &replica);
        if joins { Ok(()) } else { self.split_off(system, record, Paths::new()) }
    }

    fn find_named_system(&self, data: &Value) -> Result<&'a Subscription, Rejection> {
        let named = data.get("system").and_then(Value::as_text).unwrap_or_default().trim();
        let mut readable = self.process.subscribers.iter().filter(|known| known.read.is_some());
        let names: Vec<&str> = readable.clone().map(|known| &*known.system).collect();
        let found = readable.find(|known| known.system.eq_ignore_ascii_case(named));
        found
            .map(|known| &**known)
            .ok_or_else(|| reject(format!("`system` must be one of: {}", names.join(", "))))
    }

    /// Returns the system that a command names; without one, those that have deleted the record, and if `with_left_out` those that are left out.
    fn list_named_systems(&self, data: &Value, with_left_out: bool) -> Result<Vec<Arc<str>>, Rejection> {
        let lacks_it = |known: &&Arc<Subscription>| {
            let replica = self.load_replica(&known.system);
            replica.is_gone || (with_left_out && replica.is_left_out && data.get("about").is_none())
        };
        let lacking: Vec<_> =
            self.process.subscribers.iter().filter(lacks_it).map(|known| known.system.clone()).collect();
        if data.get("system").is_none()
            && (!lacking.is_empty() || (with_left_out && self.load_life().is_deleted))
        {
            return Ok(lacking);
        }
        Ok(vec![self.find_named_system(data)?.system.clone()])
    }

    fn link(&mut self, data: &Value) -> Result<(), Rejection> {
        let system = &self.find_named_system(data)?.system;
        let id = read_id(data.get("id"))
            .ok_or_else(|| reject(format!("`{LINK}` needs `id`, the record's id in {system}")))?;
        let own = read_id(self.find_id(system)).filter(|_| !self.load_replica(system).is_gone);
        if let Some(own) = own {
            return Err(reject(format!("it is linked to {own} in {system}: unlink that first")));
        }
        if self.is_in_flight(system) {
            return Err(reject(format!("a call to {system} is under way: try again when it has ended")));
        }
        self.forget_link(system, false);
        let mut replica = self.load_replica(system);
        replica.former.retain(|known| known.to_plain_text() != id.trim());
        (replica.needs_reading, replica.is_unread) = (true, true);
        self.store_replica(system, &replica);
        self.set_id(system, id.trim().into());
        Ok(())
    }

    fn recreate(&mut self, data: &Value) -> Result<(), Rejection> {
        let systems = self.list_named_systems(data, true)?;
        for system in &systems {
            if let Some(id) = read_id(self.find_id(system)).filter(|_| !self.load_replica(system).is_gone) {
                return Err(reject(format!("{system} has it still, as {id}")));
            }
            self.forget_link(system, false);
        }
        let life = self.load_life();
        if life.is_deleted {
            self.end_deletion(life);
        }
        Ok(())
    }

    /// Writes `values`, but none where the record no longer has the value in `expect`.
    fn restore(&mut self, data: &Value) -> Result<(), Rejection> {
        let values = self.read_values(data.get("values"))?;
        if values.is_empty() {
            return Err(reject(format!("`{RESTORE}` needs `values`, by field")));
        }
        self.check_entered(values.keys().map(syncline_model::value::SmolStr::as_str))?;
        for (path, value) in values {
            let expected = data.get("expect").and_then(|expect| expect.get(&path));
            if expected.is_none_or(|expected| is_same(expected, &look_up(&self.state.fields, &path))) {
                self.overwrite(&path, value);
            }
        }
        Ok(())
    }
}
