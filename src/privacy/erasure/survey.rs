//! Finds everything that a store holds about a person. Changes nothing in it.

use std::collections::{BTreeMap, BTreeSet};

use syncline_actors::approval::APPROVAL;
use syncline_actors::blob::{BLOB, BlobRef};
use syncline_actors::calls::locate_calls;
use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::outbox::QUARANTINE;
use syncline_actors::process::personal::{PersonalRules, is_erased};
use syncline_actors::process::{BUILTIN, Process, StateDef};
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_api::{PersonItem, PersonItemFate};
use syncline_journal::{Error, OutboxStore as _};

use super::Eraser;
use super::mentions::{FreshIndex, IndexLink, IndexScope, find_file_hash};
use super::person::PersonValues;
use super::scrub::{IN_REQUESTS, IN_TEXTS, Scrubber, locate_mention, visit_leaves};
use super::walk::{DataPart, PartWalker, list_files};

/// The built-in processes whose data are not copies: books, the integration's files, and sign-ins.
const ORIGINALS: [&str; 7] = [
    "statement_day",
    "statement_chain",
    "close_sign_off",
    "tie_out_month",
    "deployment",
    "deployment_review",
    "connection",
];

/// The entities that belong to a person or name them.
#[derive(Debug, Default)]
pub struct PersonSurvey {
    /// The person's own entities, each before the one that it belongs to.
    pub own: Vec<EntityId>,
    /// Each entity, with what an erasure would do to it now.
    pub items: BTreeMap<EntityId, PersonItem>,
    pub(super) values: PersonValues,
    /// True if requests wait in the intake or in a spool, which cannot be searched.
    pub(super) has_backlog: bool,
    /// The entities of others that name the person only in comments and other sentences.
    pub(super) commented: BTreeSet<EntityId>,
    /// The quarantined messages for the person's entities.
    pub(super) quarantined: BTreeSet<EntityId>,
    /// The entities that keep the calls of the person's entities.
    pub(super) calls: BTreeSet<EntityId>,
    /// The hashes of the files that have data of the person.
    files: BTreeSet<String>,
    /// The hashes of the files that other entities still need.
    needed_files: BTreeSet<String>,
}

impl PersonSurvey {
    fn add(&mut self, entity: &EntityId, fate: PersonItemFate, note: &str) -> &mut PersonItem {
        let item = PersonItem { record: entity.to_string(), fate, note: note.to_owned(), until: None };
        self.items.entry(entity.clone()).or_insert(item)
    }

    pub(super) fn is_blocked(&self) -> bool {
        self.items.values().any(|item| item.fate == PersonItemFate::Open)
    }
}

/// Adds the identifying values in a part. An entity that `is_closed` has them only in the messages that came after its erasure.
fn collect_values(rules: &PersonalRules, is_closed: bool, part: DataPart<'_>, values: &mut PersonValues) {
    let (path, value) = match part {
        DataPart::Field(path, value) => (path, value),
        DataPart::Data(value) if is_closed => ("", value),
        _ => return,
    };
    visit_leaves(path, value, &mut |path, leaf| {
        let mut tails = path.match_indices('.').map(|(at, _)| &path[at + 1..]);
        if rules.is_identifying(path) || (is_closed && tails.any(|tail| rules.is_identifying(tail))) {
            values.add(path, leaf);
        }
    });
}

fn to_hashes(files: Vec<BlobRef>) -> impl Iterator<Item = String> {
    files.into_iter().map(|file| file.hash)
}

pub(super) fn holds_copies(entity: &EntityId) -> bool {
    BUILTIN.contains(&entity.kind()) && !ORIGINALS.contains(&entity.kind())
}

impl Eraser {
    /// Returns the newest version of a process, whose rules hold for all its entities.
    pub fn find_rules(&self, kind: &str) -> Option<(&Process, &PersonalRules)> {
        let process = self.catalog.newest(kind)?;
        Some((process, process.personal.as_ref()?))
    }

    /// Surveys the person whose entities are `named` and, if it `follows_links`, those that belong to them. The records of others in
    /// `without` stay.
    pub async fn survey(
        &self,
        named: Vec<EntityId>,
        follows_links: bool,
        without: &[String],
    ) -> Result<PersonSurvey, Error> {
        self.store.refresh_keys().await?;
        let mut survey = PersonSurvey::default();
        let spools = self.store.list_spooling_nodes().await?;
        let backlogs = self.store.wait_for_intake().await?;
        let index = self.open_index(IndexScope::All).await?;
        let own = if follows_links { self.follow_links(&index, named).await? } else { named };
        for entity in own.iter().rev() {
            self.survey_own(entity, &own, &mut survey).await?;
        }
        if survey.items.is_empty() {
            return Ok(survey);
        }
        for entity in survey.own.clone() {
            self.survey_calls(&entity, &mut survey).await?;
            for message in self.list_quarantined(&index, &entity).await? {
                self.survey_quarantined(&message, &entity, &mut survey).await?;
            }
        }
        let mut others: BTreeSet<_> = index.find_mentions(&survey.values).await?.into_iter().collect();
        others.extend(index.find_linked(IndexLink::Unfinished).await?);
        for entity in &others {
            self.survey_other(entity, &mut survey).await?;
        }
        self.survey_files(&index, &mut survey).await?;
        for (entity, item) in &mut survey.items {
            if without.contains(&item.record) && !own.contains(entity) {
                (item.fate, item.note) = (PersonItemFate::Stays, "left out on request".to_owned());
            }
            if survey.values.is_named_in(entity.key()) {
                item.note.push_str("; its key names the person, and stays");
            }
        }
        survey.has_backlog = !backlogs.is_empty() || !spools.is_empty();
        for spool in spools.iter().filter_map(|node| EntityId::new("spool", node).ok()) {
            survey.add(
                &spool,
                PersonItemFate::Open,
                "requests are on the disk of this node, and may name the person",
            );
        }
        for intake in backlogs.iter().filter_map(|source| EntityId::new("intake", source).ok()) {
            survey.add(
                &intake,
                PersonItemFate::Open,
                "requests of this source still wait, and may name the person",
            );
        }
        Ok(survey)
    }

    /// Adds the calls that are kept for one of the person's entities. They are no part of the books, so they go even if it is retained.
    async fn survey_calls(&self, entity: &EntityId, survey: &mut PersonSurvey) -> Result<(), Error> {
        let log = locate_calls(entity);
        let mut has_calls = self.store.get_keys(&log).mark.is_unfinished;
        let visited = self.store.visit_records(&log, 1, |record| {
            has_calls |= record.decode()?.envelope.evidence.is_some();
            Ok(())
        });
        visited.await?;
        if has_calls {
            survey.add(&log, PersonItemFate::Cleaned, &format!("the requests and answers of {entity}"));
            survey.calls.insert(log);
        }
        Ok(())
    }

    /// Returns the quarantined messages for an entity that are not erased yet.
    pub(super) async fn list_quarantined(
        &self,
        index: &FreshIndex<'_>,
        entity: &EntityId,
    ) -> Result<Vec<EntityId>, Error> {
        let (subject, mut found) = (entity.to_string(), Vec::new());
        for message in index.find_linked(IndexLink::Subject(&subject)).await? {
            let state = self.store.load_history(&message).await?.state;
            let mut clean = state.clone();
            PartWalker::new(|part| Scrubber::Quarantined.scrub(part)).walk_state(&mut clean);
            let is_readable =
                clean.fields != state.fields || self.store.get_keys(&message).mark.is_unfinished;
            if is_readable && state.field("subject").and_then(Value::as_text) == Some(&subject) {
                found.push(message);
            }
        }
        Ok(found)
    }

    /// Adds a quarantined message for one of the person's entities. Only once that is erased can the message have no effect any more.
    async fn survey_quarantined(
        &self,
        message: &EntityId,
        subject: &EntityId,
        survey: &mut PersonSurvey,
    ) -> Result<(), Error> {
        let state = self.store.load_history(message).await?.state;
        let (is_open, files) =
            (state.ending.is_none(), self.find_mentions(message, state, &survey.values).await?.1);
        if is_open && !self.store.get_keys(subject).mark.is_closed {
            survey.add(message, PersonItemFate::Open, "it is not finished");
        } else if survey.items[subject].fate != PersonItemFate::Retained {
            survey.files.extend(to_hashes(files));
            survey.quarantined.insert(message.clone());
            survey.add(message, PersonItemFate::Cleaned, "a message for the person's record");
        }
        Ok(())
    }

    /// Returns true if an entity has calls or exceptions.
    pub(super) async fn has_rows(&self, entity: &EntityId, state: &State) -> Result<bool, Error> {
        Ok(!state.exceptions.is_empty() || !self.store.outbox_of(entity).await?.is_empty())
    }

    /// Returns the reason why an entity of the person cannot be erased yet, if there is one.
    pub(super) async fn find_obstacle(
        &self,
        entity: &EntityId,
        state: &State,
    ) -> Result<Option<String>, Error> {
        let Some((process, rules)) = self.find_rules(entity.kind()) else {
            return Ok(Some("its process declares no `personal` data".to_owned()));
        };
        Ok(if !state.pending.is_empty() || !self.store.outbox_of(entity).await?.is_empty() {
            Some("a call is under way".to_owned())
        } else if is_erased(state) {
            None
        } else if !state.exceptions.is_empty() {
            Some("it has an open exception".to_owned())
        } else if !state.deferred.is_empty() || !rules.is_at_rest(process, state) {
            Some(format!("it is still running, in the state {}", state.status))
        } else {
            None
        })
    }

    /// Returns true if a message could still continue a transaction, but not after its erasure.
    fn may_still_change(&self, entity: &EntityId, state: &State) -> bool {
        self.find_rules(entity.kind()).is_some_and(|(process, rules)| {
            let has_ended = |def: &StateDef| def.end.is_some() && def.reopen.is_empty();
            !rules.is_reusable
                && !process.is_master_data
                && !process.states.get(&state.status).is_some_and(has_ended)
        })
    }

    /// Returns the end of an entity's legal retention, if that is still to come.
    fn find_retention(&self, entity: &EntityId, state: &State) -> Option<Timestamp> {
        self.find_rules(entity.kind())?
            .1
            .find_end_of_retention(state)
            .filter(|until| *until > self.clock.now())
    }

    async fn survey_own(
        &self,
        entity: &EntityId,
        own: &[EntityId],
        survey: &mut PersonSurvey,
    ) -> Result<(), Error> {
        let mut state = self.store.load_history(entity).await?.state;
        if state.seq == 0 || survey.items.contains_key(entity) {
            return Ok(());
        }
        let rules = self.find_rules(entity.kind()).map(|(_, rules)| rules);
        let mut files = BlobRef::find_all(&state.fields);
        let is_closed = is_erased(&state);
        let mut walker = PartWalker::new(|part| {
            if let Some(rules) = rules {
                collect_values(rules, is_closed, part, &mut survey.values);
            }
        });
        walker.walk_state(&mut state);
        let visited = self.store.visit_records(entity, 1, |record| {
            let mut record = record.decode()?;
            walker.walk_record(&mut record);
            files.extend(list_files(&mut record));
            Ok(())
        });
        visited.await?;
        survey.own.push(entity.clone());
        if let Some(obstacle) = self.find_obstacle(entity, &state).await? {
            survey.add(entity, PersonItemFate::Open, &obstacle);
        } else if let Some(until) = self.find_retention(entity, &state) {
            let day = format!("{:.10}", until.to_string());
            survey
                .add(entity, PersonItemFate::Retained, &format!("readable until {day}, then erased"))
                .until = Some(day.clone());
            survey.needed_files.extend(to_hashes(files.clone()));
        } else if is_closed {
            survey.add(entity, PersonItemFate::Erased, "it was erased before; now also any later messages");
        } else {
            let mut note = "personal fields, texts and raw requests".to_owned();
            if self.may_still_change(entity, &state) {
                note.push_str("; a later change, such as a refund, must then be made by hand");
            }
            survey.add(entity, PersonItemFate::Erased, &note);
        }
        let owners = rules.map_or_default(|rules| rules.list_owners(entity, &state));
        if let Some(other) = owners.iter().find(|owner| !is_closed && !own.contains(owner))
            && let Some(item) = survey.items.get_mut(entity)
        {
            item.note = format!("{}; take care: it belongs to {other}", item.note);
        }
        survey.files.extend(to_hashes(files));
        Ok(())
    }

    /// Returns the places in which an entity names the person, and the files of its records.
    async fn find_mentions(
        &self,
        entity: &EntityId,
        mut state: State,
        person: &PersonValues,
    ) -> Result<(BTreeSet<String>, Vec<BlobRef>), Error> {
        let (mut places, mut files) = (BTreeSet::<String>::new(), Vec::new());
        let mut walker = PartWalker::new(|part| places.extend(locate_mention(person, part)));
        walker.walk_state(&mut state);
        let visited = self.store.visit_records(entity, 1, |record| {
            let mut record = record.decode()?;
            walker.walk_record(&mut record);
            files.extend(list_files(&mut record));
            Ok(())
        });
        visited.await?;
        Ok((places, files))
    }

    async fn survey_other(&self, entity: &EntityId, survey: &mut PersonSurvey) -> Result<(), Error> {
        if survey.items.contains_key(entity) || !self.catalog.names().contains(&entity.kind()) {
            return Ok(());
        }
        tokio::task::yield_now().await;
        let state = self.store.load_history(entity).await?.state;
        if state.seq == 0 {
            return Ok(());
        }
        let (places, mut files) = self.find_mentions(entity, state.clone(), &survey.values).await?;
        if entity.kind() == BLOB {
            survey.files.extend(places.contains(IN_REQUESTS).then(|| find_file_hash(entity).to_owned()));
            return Ok(());
        }
        let mut clean = state.clone();
        PartWalker::new(|part| Scrubber::Mentions(&survey.values).scrub(part)).walk_state(&mut clean);
        let is_retained = self.find_retention(entity, &state).is_some();
        let is_named = !places.is_empty() || self.store.get_keys(entity).mark.is_unfinished;
        let is_in_data = places.iter().any(|place| place != IN_TEXTS && place != IN_REQUESTS);
        let is_commented = places.contains(IN_TEXTS);
        let is_busy = is_commented && self.has_rows(entity, &state).await?;
        if !is_retained && entity.kind() != QUARANTINE {
            files.clear();
        }
        if !holds_copies(entity) {
            survey.needed_files.extend(to_hashes(BlobRef::find_all(&state.fields)).chain(to_hashes(files)));
        } else if state.ending.is_none() {
            survey.needed_files.extend(to_hashes(files));
        } else if is_named {
            survey.files.extend(to_hashes(files));
        }
        let (fate, note) = match (is_named, holds_copies(entity)) {
            (true, true) if is_in_use(entity, &state, &clean) => (PersonItemFate::Open, "it is not finished"),
            (true, false) if is_in_data => (PersonItemFate::Stays, "it is not linked to the person"),
            (true, false) if is_retained => (PersonItemFate::Stays, "it must be kept"),
            (true, false) if is_busy => (PersonItemFate::Open, "it has an open exception or call"),
            (true, _) => (PersonItemFate::Cleaned, "copies of the person's data"),
            (false, _) if survey.values.is_named_in(entity.key()) => {
                (PersonItemFate::Stays, "it has no data of the person")
            }
            (false, _) => return Ok(()),
        };
        survey.commented.extend(is_commented.then(|| entity.clone()));
        let places = places.into_iter().collect::<Vec<_>>().join(", ");
        let note = if places.is_empty() { note.to_owned() } else { format!("{note}; found in {places}") };
        survey.add(entity, fate, &note);
        Ok(())
    }

    /// Adds the chunks of the person's files, and finds out which of those other entities need.
    async fn survey_files(&self, index: &FreshIndex<'_>, survey: &mut PersonSurvey) -> Result<(), Error> {
        let mut chunks = Vec::new();
        for hash in survey.files.clone() {
            for entity in index.find_linked(IndexLink::File(&hash)).await? {
                if entity.kind() != BLOB {
                    self.survey_other(&entity, survey).await?;
                } else if find_file_hash(&entity) == hash
                    && self.store.load_history(&entity).await?.state.seq > 0
                {
                    chunks.push((entity, hash.clone()));
                }
            }
        }
        for (chunk, hash) in chunks {
            if survey.needed_files.contains(&hash) {
                survey.add(&chunk, PersonItemFate::Stays, "a file that a retained or other record needs");
            } else {
                survey.add(&chunk, PersonItemFate::Cleaned, "a file");
            }
        }
        Ok(())
    }
}

/// Returns true if a built-in entity that names the person may still act on that data. `clean` is its state without it.
pub(super) fn is_in_use(entity: &EntityId, state: &State, clean: &State) -> bool {
    let is_undecided =
        [QUARANTINE, APPROVAL].contains(&entity.kind()) && state.has_begun() && state.ending.is_none();
    is_undecided
        || (entity.kind() == "reconcile" && state.ending.is_none() && state.exceptions.is_empty())
        || (&state.pending, &state.parked, &state.deferred)
            != (&clean.pending, &clean.parked, &clean.deferred)
        || state.field("cursor") != clean.field("cursor")
}
