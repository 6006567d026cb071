//! Merges two records into one. The merged record hands its ids and values over, and from then on passes every message on to the survivor.

use std::sync::Arc;

use syncline_expr::subscription::IDS;
use syncline_model::builtin::letter::{self, Letter};
use syncline_model::decision::{Change, Effect, Exception, ExceptionClass, Rejection, Verdict};
use syncline_model::envelope::{Body, Command, Outcome, OutcomeClass};
use syncline_model::ownership::root;
use syncline_model::value::Value;

use super::super::by_hand::reject;
use super::super::{Draft, Payload};
use super::life::RecordLife;
use super::likeness::is_alike;
use super::paths::{look_up, split_all};
use super::replica::Replica;
use super::{build_letter, read_id};
use crate::process::Trigger;
use crate::process::record::{FORWARD, MERGE, MERGED, MemberRule, TO_SURVIVOR, TO_TWIN};

/// The letter that hands a record over to the survivor: `{from, fields, systems}`.
pub(super) const HANDED_OVER: &str = "record.handed_over";
/// The letter that tells the holder of an id that a system has merged another record into it: `{key, system, id, likeness}`.
pub(super) const SURVIVED: &str = "record.survived";
/// The letter with a message for a merged record: `{id, message}`.
pub(super) const FORWARDED: &str = "record.forwarded";

impl Draft<'_> {
    /// Begins the merge into the record with this key.
    pub(super) fn merge_into(&mut self, key: &str) -> Result<(), Rejection> {
        let survivor = self.name_record(key)?;
        self.store_life(&RecordLife { merged_into: Some(survivor.key().to_owned()), ..self.load_life() });
        Ok(())
    }

    /// Hands the record over to the survivor, once no call can bring it another id.
    pub(in crate::decide) fn hand_over(&mut self) -> Result<(), Rejection> {
        let mut life = self.load_life();
        let Some(key) = life.merged_into.clone().filter(|_| life.handed_over.is_null()) else {
            return Ok(());
        };
        self.close_exceptions(
            |open| open.class == ExceptionClass::Conflict,
            "it is merged into another record",
        );
        if self.process.subscribers.iter().any(|known| self.is_in_flight(&known.system)) {
            return Ok(());
        }
        let ids = self.state.field(IDS).and_then(Value::as_map).cloned().unwrap_or_default();
        let systems =
            Value::map(ids.keys().map(|system| (system.clone(), self.load_replica(system).to_value())));
        let data = [
            ("from", Value::from(self.envelope.subject.key())),
            ("fields", self.state.fields.clone()),
            ("systems", systems),
        ];
        self.send_letter(TO_SURVIVOR, &build_letter(self.name_record(&key)?, HANDED_OVER, Value::map(data)));
        life.handed_over = Value::Map(Arc::new(ids));
        self.store_life(&life);
        self.change(Change::Assigned { field: IDS.into(), value: Value::Map(Arc::default()) });
        for waiting in self.state.deferred.clone() {
            if matches!(waiting.body, Body::Command(_) | Body::Event(_))
                && !self.has_mapping_exception(&waiting.id)
            {
                self.writer = self.find_sender(&waiting.id);
                self.forward(&key, &waiting.id, waiting.body)?;
                self.change(Change::Resumed { id: waiting.id });
            }
        }
        Ok(())
    }

    /// Passes a message on to the survivor, with its id and its sender.
    pub(super) fn forward(&mut self, survivor: &str, id: &str, body: Body) -> Result<(), Rejection> {
        let to = self.name_record(survivor)?;
        let message =
            Letter { to: to.clone(), body, source: Some(self.writer.clone()), correlation_id: None };
        let data = Value::map([("id", Value::from(id)), ("message", message.to_value())]);
        self.send_letter(FORWARD, &build_letter(to, FORWARDED, data));
        Ok(())
    }

    /// Handles a message that a merged record has passed on, as if it had come here.
    pub(super) fn take_forwarded(&mut self, data: &Value) -> Result<Verdict, Rejection> {
        let message = Letter::from_value(&look_up(data, "message")).map_err(reject)?;
        self.writer = message.source.unwrap_or_else(|| self.writer.clone());
        self.sync.forwarded_id = read_id(data.get("id")).map(Arc::from);
        self.handle_message(&message.body)
    }

    /// Handles the answers to letters about a merge that call for something. Returns false for any other outcome.
    pub(in crate::decide) fn take_merge_answer(&mut self, effect: &Effect, outcome: &Outcome) -> bool {
        let is_unlinked = outcome.class == OutcomeClass::Ok
            && outcome.result.get("status").and_then(Value::as_text) != Some("linked");
        match (&*effect.name, effect.input.path("data.data")) {
            (TO_SURVIVOR, _) if outcome.class == OutcomeClass::Failed => self.undo_merge(&outcome.detail),
            // No entity has the survivor's id: it is new, or was not synced.
            (TO_TWIN, Some(survivor)) if is_unlinked && self.load_life().merged_into.is_none() => {
                if survivor.get("likeness") != Some(&Value::Int(0)) {
                    self.take_named_survivor(survivor);
                }
            }
            _ => return false,
        }
        true
    }

    pub(super) fn undo_merge(&mut self, why: &str) {
        let mut life = self.load_life();
        let Some(key) = life.merged_into.take() else { return };
        let ids = std::mem::take(&mut life.handed_over);
        self.store_life(&life);
        for (system, id) in ids.as_map().into_iter().flatten() {
            self.set_id(system, id.clone());
            let replica = Replica { needs_reading: true, ..self.load_replica(system) };
            self.store_replica(system, &replica);
        }
        self.ask_about_gone();
        let summary = format!("it was not merged into {key}: {why}");
        self.open_exception(
            "merge",
            ExceptionClass::Failure,
            None,
            summary,
            Value::map([("into", Value::from(key))]),
            "",
        );
    }

    /// Takes over a merged record: its ids, the values that this one lacks, and the items of its lists.
    pub(super) fn absorb(&mut self, data: &Value) -> Result<(), Rejection> {
        if self.load_life().is_deleted {
            return Err(reject("that one is deleted".to_owned()));
        }
        let fields = look_up(data, "fields");
        let before = self.state.fields.clone();
        for (path, value) in split_all(self.process, &fields) {
            let is_whole = self.process.find_member_rule(root(&path)) == MemberRule::Whole;
            if value.is_blank()
                || (is_whole && !look_up(&before, root(&path)).is_blank())
                || [IDS, "merged_into", "deleted", super::life::ARCHIVED].contains(&root(&path))
            {
                continue;
            }
            match (look_up(&self.state.fields, &path), &value) {
                (Value::List(own), Value::List(more)) if more.iter().any(|item| !own.contains(item)) => {
                    let added = more.iter().filter(|item| !own.contains(item));
                    self.overwrite(&path, Value::list(own.iter().chain(added).cloned()));
                }
                // An approval of this record does not cover the other one's values.
                (own, _) if own.is_blank() && !self.process.protected.covers(&path) => {
                    self.overwrite(&path, value);
                }
                _ => {}
            }
        }
        for (system, id) in
            fields.get(IDS).and_then(Value::as_map).into_iter().flatten().filter(|(_, id)| !id.is_blank())
        {
            let stored = data.get("systems").and_then(|systems| systems.get(system));
            self.absorb_id(system, id, stored.map_or_default(Replica::from_value));
        }
        let told = Value::map([("from", look_up(data, "from")), ("fields", fields)]);
        self.trigger(&Trigger::Message(MERGED.into()), &Payload::from_data(told)).map(drop)
    }

    /// Takes the merged record's copy in one system: as its own if it has none, or else as a twin.
    fn absorb_id(&mut self, system: &str, id: &Value, mut theirs: Replica) {
        let mut own = self.load_replica(system);
        (own.likeness, theirs.likeness) = (None, None);
        own.former.append(&mut theirs.former);
        own.twins.append(&mut theirs.twins);
        own.absorbed.append(&mut theirs.absorbed);
        let own_id = self.find_id(system).cloned();
        let has_copy = (own_id.is_some() && !own.is_gone) || (own_id.is_none() && self.is_in_flight(system));
        if read_id(own_id.as_ref()) == read_id(Some(id)) {
            own.needs_reading = true;
        } else if has_copy || theirs.is_gone {
            own.former.push(id.clone());
            (if theirs.is_gone { &mut own.absorbed } else { &mut own.twins }).push(id.clone());
            // A system that has merged the two may have changed the survivor.
            own.needs_reading = true;
        } else {
            own.former.extend(own_id);
            own = Replica {
                former: own.former,
                twins: own.twins,
                absorbed: own.absorbed,
                needs_reading: true,
                ..theirs
            };
            self.close_questions(super::life::GONE, Some(system), "it has the copy of a merged record");
            self.set_id(system, id.clone());
        }
        self.store_replica(system, &own);
    }

    /// Counts the values that a system's copy shares with its survivor. It is 0 if their names differ: the survivor is then another record,
    /// or is matched like any new one. `None` if the system does not say, or nothing would match it.
    fn count_likeness(&self, system: &str, replica: &Replica, survivor: &Value) -> Option<i64> {
        self.process.find_subscription(system)?.list.as_ref()?;
        let name = *self.process.matching.as_ref()?.list_compared().first()?;
        let values = split_all(self.process, survivor);
        if !is_alike(values.get(name)?, &replica.find_held(name)) {
            return Some(0);
        }
        let shared = values
            .iter()
            .filter(|(path, value)| !value.is_blank() && is_alike(value, &replica.find_held(path)));
        shared.count().try_into().ok()
    }

    /// Follows a system that has merged its copy into another. `record` has that one's id, and may have its values.
    pub(super) fn follow_merge(&mut self, system: &Arc<str>, record: &Value) -> Result<(), Rejection> {
        let (mut replica, survivor) = (self.load_replica(system), &look_up(record, "merged_into"));
        let likeness = self.count_likeness(system, &replica, &look_up(record, "survivor"));
        let id = survivor.to_plain_text();
        if replica.absorbed.contains(survivor) {
            // The merges form a circle, or one that was done with is back.
            (replica.is_gone, replica.twins) = (true, Vec::new());
            self.store_replica(system, &replica);
            self.ask_unless_deleted(system);
        } else if replica.is_former(&id) {
            self.take_survivor(system, survivor);
        } else if !replica.is_gone {
            replica.is_gone = true;
            self.store_replica(system, &replica);
            // Only the cross-reference knows which entity has that id.
            let alias = letter::alias(system, &self.process.name, &self.add_region(id))
                .map_err(|error| reject(format!("`merged_into` is no id: {error}")))?;
            let data = [
                ("key", Value::from(self.envelope.subject.key())),
                ("system", Value::from(&**system)),
                ("id", survivor.clone()),
                ("likeness", likeness.map_or(Value::Null, Value::Int)),
            ];
            let body = build_letter(alias.clone(), SURVIVED, Value::map(data)).body;
            let body = Letter::wrap_for_forwarding(
                alias.clone(),
                body,
                &letter::ENTITY.into(),
                &self.state.correlation_id,
            );
            self.send_letter(TO_TWIN, &Letter { to: alias, body, source: None, correlation_id: None });
        }
        Ok(())
    }

    /// Tells the record whose copy a system has merged into ours to merge into this one.
    pub(super) fn claim_twin(&mut self, data: &Value) -> Result<(), Rejection> {
        let twin = self.name_record(&look_up(data, "key").to_plain_text())?;
        if twin == self.envelope.subject {
            self.take_named_survivor(data);
            return Ok(());
        }
        // Of two records that were merged into a new id, the more alike stays, whichever was read first.
        let own = self.load_replica(&look_up(data, "system").to_plain_text()).likeness;
        let both = own.zip(data.get("likeness").and_then(Value::as_int));
        if both.is_some_and(|(own, theirs)| (theirs, self.envelope.subject.key()) > (own, twin.key())) {
            return self.merge_into(twin.key());
        }
        let into = Value::map([("into", Value::from(self.envelope.subject.key()))]);
        let body = Body::Command(Command { name: MERGE.into(), data: into });
        self.send_letter(TO_TWIN, &Letter { to: twin, body, source: None, correlation_id: None });
        Ok(())
    }

    /// Links the survivor that a letter names, unless the record has found another copy in that system meanwhile.
    fn take_named_survivor(&mut self, named: &Value) {
        let system = look_up(named, "system").to_plain_text();
        if self.load_replica(&system).is_gone {
            self.take_survivor(&system, &look_up(named, "id"));
            let likeness = named.get("likeness").and_then(Value::as_int);
            self.store_replica(&system, &Replica { likeness, ..self.load_replica(&system) });
        }
    }

    /// Links the record that a system has kept in place of ours.
    pub(super) fn take_survivor(&mut self, system: &str, id: &Value) {
        let mut replica = self.load_replica(system);
        if read_id(self.find_id(system)) == read_id(Some(id)) {
            replica.twins.retain(|twin| twin != id);
            return self.store_replica(system, &replica);
        }
        let is_about_it = |open: &Exception| {
            open.class == ExceptionClass::Conflict && open.detail.path("record.id") == Some(id)
        };
        self.close_exceptions(is_about_it, "the system has merged the two");
        replica.reset(self.find_id(system));
        for ids in [&mut replica.former, &mut replica.twins, &mut replica.absorbed] {
            ids.retain(|known| read_id(Some(known)) != read_id(Some(id)));
        }
        replica.absorbed.extend(self.find_id(system).cloned());
        (replica.needs_reading, self.sync.checked) = (true, None);
        self.store_replica(system, &replica);
        self.set_id(system, id.clone());
        self.close_questions(super::life::GONE, Some(system), "the system has another record of it");
    }
}
