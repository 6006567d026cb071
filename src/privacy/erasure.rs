//! Erases a person, entity by entity. Each step can be repeated, so an erasure that was interrupted is run again.
//!
//! Copies go first and the person's own record last: the values by which the copies are found last as long as they are needed.

mod filter;
mod links;
mod mentions;
mod pass_on;
mod person;
mod scrub;
mod survey;
mod walk;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use syncline_actors::blob::BLOB;
use syncline_actors::envelope::{Body, Envelope, Event};
use syncline_actors::id::EntityId;
use syncline_actors::process::Catalog;
use syncline_actors::process::personal::{ERASED, ERASURE_EVENT, is_erased};
use syncline_actors::stream::Streams;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_api::{ErasureReport, ErasureStatus, PersonItem, PersonItemFate};
use syncline_base::clock::SharedClock;
use syncline_base::codec::{self, FrameSchema};
use syncline_base::deliver::{Deliver, Priority, Reply};
use syncline_journal::{Error, OperationsStore as _};

use crate::store::ErasureDepth;
use crate::{SEALED_MARK, SealedJournal, to_corrupt};
pub use mentions::MentionIndex;
use person::PersonValues;
use scrub::{Scrubber, visit_leaves};
pub use survey::PersonSurvey;
use survey::{holds_copies, is_in_use};
pub use walk::list_files;
use walk::{DataPart, PartWalker};

/// The subfolder of the key folder that has the erasures.
const CASES: &str = "cases";

/// Number of times that an entity is erased while messages keep arriving in between.
const ROUNDS_MAX: usize = 5;

/// Time after which an erasure that waits is tried again.
const WAIT: Duration = Duration::from_hours(24);
const WAIT_FOR_MESSAGES: Duration = Duration::from_mins(1);

/// An erasure and its progress. It is kept with the keys, so no restore of the store takes it back.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ErasureCase {
    /// Its public part.
    pub report: ErasureReport,
    /// The person's entities so far, their own record first. An erased one may no longer say whose it is.
    pub entities: Vec<EntityId>,
    /// The time of its next run.
    pub due: Option<Timestamp>,
    /// The [`SEALED_MARK`] of the store in which it was carried out; empty until then. An unencrypted backup that is restored and sealed
    /// has another, and has the person again.
    pub store: String,
    /// The erased entities for which something has arrived since.
    #[serde(default)]
    pub late: Vec<EntityId>,
}

/// Finds and erases people.
pub struct Eraser {
    /// The store.
    pub store: Arc<SealedJournal>,
    /// All processes.
    pub catalog: Catalog,
    /// The streams of each process.
    pub streams: Streams,
    /// Reaches the entities on all nodes.
    pub entities: Arc<dyn Deliver>,
    /// The clock.
    pub clock: SharedClock,
    /// The index by which copies are found.
    pub mentions: MentionIndex,
}

impl std::fmt::Debug for Eraser {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Eraser").finish_non_exhaustive()
    }
}

impl Eraser {
    /// Takes the lock that [`Self::save`] and [`Self::advance`] need; `None` while any node has it.
    pub async fn try_lock(&self) -> Result<Option<File>, Error> {
        self.store.folder.run(crate::KeyFolder::try_begin_erasure).await
    }

    /// Returns all erasures, the newest first.
    pub async fn list_cases(&self) -> Result<Vec<ErasureCase>, Error> {
        let read = self.store.folder.run(|folder| {
            let read = |name: &String| {
                let json = folder.common.derive(CASES).decrypt(&folder.read(name)?);
                serde_json::from_slice(
                    &json.ok_or_else(|| folder.refuse(&format!("has a damaged file {name}")))?,
                )
                .map_err(to_corrupt)
            };
            folder.list(CASES)?.iter().map(read).collect::<Result<Vec<ErasureCase>, _>>()
        });
        let mut cases = read.await?;
        cases.sort_by(|one, other| other.report.requested_at.cmp(&one.report.requested_at));
        Ok(cases)
    }

    /// Returns the erasures that must be advanced now.
    pub async fn list_due(&self) -> Result<Vec<ErasureCase>, Error> {
        let (mut cases, store, now) = (self.list_cases().await?, self.read_mark().await?, self.clock.now());
        for case in cases.iter_mut().filter(|case| !case.store.is_empty() && case.store != store) {
            (case.store, case.due) = (String::new(), Some(now));
        }
        cases.retain(|case| case.due.is_some_and(|due| due <= now));
        Ok(cases)
    }

    async fn read_mark(&self) -> Result<String, Error> {
        Ok(self.store.notes().await?.remove(SEALED_MARK).unwrap_or_default())
    }

    /// Stores an erasure durably.
    pub async fn save(&self, case: &ErasureCase) -> Result<(), Error> {
        let (key, ErasureReport { person, requested_at, .. }) =
            (self.store.folder.common.derive(CASES), &case.report);
        let name =
            format!("{CASES}/{:032x}", u128::from_be_bytes(key.blind(format!("{person} {requested_at}"))));
        let content = key.encrypt(&serde_json::to_vec(case).map_err(to_corrupt)?);
        self.store.folder.run(move |folder| folder.write(&name, &content)).await
    }

    /// Carries an approved erasure as far as it can go now, and saves it. While anything of the person is open, nothing is erased.
    pub async fn advance(&self, case: &mut ErasureCase) -> Result<(), Error> {
        // After a retention, only the retained records and late messages go: the person may have come back since.
        let is_first = case.store.is_empty();
        let is_done = |entity: &EntityId| {
            let record = entity.to_string();
            case.report.items.iter().any(|item| item.record == record && item.fate == PersonItemFate::Erased)
        };
        let named: Vec<_> = case
            .entities
            .iter()
            .filter(|entity| is_first || !is_done(entity) || case.late.contains(entity))
            .cloned()
            .collect();
        let mut survey = self.survey(named.clone(), is_first, &case.report.without).await?;
        if is_first
            && case.report.pass_on
            && !survey.is_blocked()
            && self.pass_on(&survey.own, &case.report).await?
        {
            survey = self.survey(named, true, &case.report.without).await?;
        }
        let found: Vec<_> =
            survey.own.iter().rev().filter(|entity| !case.entities.contains(entity)).cloned().collect();
        if survey.values.is_named_in(&case.report.reason) {
            ERASED.clone_into(&mut case.report.reason);
        }
        if survey.is_blocked() {
            merge_items(&mut case.report, &survey, &[PersonItemFate::Open]);
            // A late message may still be on its way through other entities.
            let is_passing = !case.late.is_empty() && case.report.status != ErasureStatus::Waiting;
            let wait = if survey.has_backlog || is_passing { WAIT_FOR_MESSAGES } else { WAIT };
            (case.report.status, case.due) = (ErasureStatus::Waiting, Some(self.clock.now().plus(wait)));
            return self.save(case).await;
        }
        case.entities.extend(found);
        merge_items(&mut case.report, &survey, &[PersonItemFate::Cleaned, PersonItemFate::Stays]);
        case.report.status = ErasureStatus::Running;
        self.save(case).await?;
        self.store.destroy_intake_keys().await?;
        self.erase_surveyed(&survey).await?;
        merge_items(&mut case.report, &survey, &[PersonItemFate::Erased, PersonItemFate::Retained]);
        if is_first {
            case.report.systems = self.list_systems(&survey.own).await?;
        }
        case.due =
            case.report.items.iter().filter_map(|item| Timestamp::parse_date(item.until.as_ref()?)).min();
        (case.store, case.late) = (self.read_mark().await?, Vec::new());
        case.report.status = if case.due.is_some() { ErasureStatus::Retained } else { ErasureStatus::Done };
        case.report.erased_at = Some(self.clock.now().to_string());
        case.report.limits = list_limits(case.store.split_once(' ').unwrap_or_default().1);
        self.save(case).await
    }

    async fn erase_surveyed(&self, survey: &PersonSurvey) -> Result<(), Error> {
        for mut earlier in self.list_cases().await? {
            if survey.values.is_named_in(&earlier.report.reason) {
                ERASED.clone_into(&mut earlier.report.reason);
                self.save(&earlier).await?;
            }
        }
        let mut copies: Vec<_> =
            survey.items.iter().filter(|(_, item)| item.fate == PersonItemFate::Cleaned).collect();
        // A file is found by the entities that refer to it.
        copies.sort_by_key(|(entity, _)| entity.kind() != BLOB);
        for (entity, _) in copies {
            let mentions = Scrubber::Mentions(&survey.values);
            let (scrubber, depth) = match entity.kind() {
                BLOB => (Scrubber::File, ErasureDepth::Whole { closes: false }),
                _ if survey.calls.contains(entity) => (Scrubber::File, ErasureDepth::Whole { closes: false }),
                _ if survey.quarantined.contains(entity) => (Scrubber::Quarantined, ErasureDepth::Copies),
                _ if holds_copies(entity) => (mentions, ErasureDepth::Copies),
                _ if survey.commented.contains(entity) => (mentions, ErasureDepth::Texts),
                _ => (mentions, ErasureDepth::Messages),
            };
            self.erase_entity(entity, scrubber, depth).await?;
        }
        for entity in &survey.own {
            if survey.items[entity].fate == PersonItemFate::Erased {
                self.erase_own(entity, &survey.values).await?;
            }
        }
        self.store.refresh_keys().await
    }

    async fn erase_own(&self, entity: &EntityId, person: &PersonValues) -> Result<(), Error> {
        let (_, rules) = self.find_rules(entity.kind()).expect("a process without rules is an obstacle");
        let mut kept = BTreeSet::new();
        let mut walker = PartWalker::new(|part| {
            let DataPart::Field(path, value) = part else { return };
            visit_leaves(path, value, &mut |path, leaf| {
                kept.extend((!rules.is_erased(path)).then(|| leaf.to_plain_text()));
            });
        });
        walker.walk_state(&mut self.store.load_history(entity).await?.state);
        self.store
            .visit_records(entity, 1, |record| {
                record.decode().map(|mut record| walker.walk_record(&mut record))
            })
            .await?;
        let depth = ErasureDepth::Whole { closes: !rules.is_reusable };
        self.erase_entity(entity, Scrubber::Own { person, rules, kept: &kept }, depth).await?;
        let fields = self.catalog.search_fields(entity.kind());
        loop {
            let state = self.store.load_history(entity).await?.state;
            if self.store.index(entity, state.seq, &fields.list_all(entity, &state)).await? {
                return Ok(());
            }
        }
    }

    /// Replaces an entity by its remains, and makes its actor load them. Repeats that if a message came in between.
    async fn erase_entity(
        &self,
        entity: &EntityId,
        scrubber: Scrubber<'_>,
        depth: ErasureDepth,
    ) -> Result<(), Error> {
        let is_whole = matches!(depth, ErasureDepth::Whole { .. });
        let mut walker = PartWalker::new(|part| scrubber.scrub(part));
        for round in 0..ROUNDS_MAX {
            let (mut history, mut replaced) = (self.store.load_history(entity).await?, Vec::new());
            let before = history.state.clone();
            walker.walk_state(&mut history.state);
            if is_erased(&before) {
                // They are about late messages, in the program's own words.
                history.state.exceptions.clone_from(&before.exceptions);
            }
            let is_needed = match (scrubber, depth) {
                (Scrubber::Quarantined, _) => false,
                (Scrubber::Own { .. }, _) => self.find_obstacle(entity, &before).await?.is_some(),
                (_, ErasureDepth::Copies) => is_in_use(entity, &before, &history.state),
                (_, ErasureDepth::Texts) => {
                    history.state.fields != before.fields || self.has_rows(entity, &before).await?
                }
                _ => history.state != before,
            };
            if is_needed {
                break;
            }
            let visited = self.store.visit_records(entity, 1, |mut opened| {
                let record = opened.decode()?;
                let mut clean = record.clone();
                walker.walk_record(&mut clean);
                if record.seq <= before.seq && (is_whole || clean != record) {
                    opened.frame = codec::encode(FrameSchema::Record, &clean).map_err(to_corrupt)?;
                    replaced.push(opened);
                }
                Ok(())
            });
            visited.await?;
            if round == 0 || is_whole || !replaced.is_empty() || history.state != before {
                let generation = self.store.replace_by_remains(entity, depth, history, replaced).await?;
                let event = Body::Event(Event { name: ERASURE_EVENT.into(), data: Value::Null });
                self.send(entity, format!("{ERASURE_EVENT}.{generation}"), event).await?;
                if !self.store.is_current(entity, before.seq + 1).await? {
                    continue;
                }
            }
            return self.store.finish_shredding(entity, depth).await;
        }
        Err(Error::Unavailable(format!(
            "{entity} changed while it was being erased, or its node has another key folder"
        )))
    }

    async fn send(&self, entity: &EntityId, id: String, body: Body) -> Result<Reply, Error> {
        let message = Envelope::from_schedule(entity.clone(), id, body, self.clock.now());
        let sent = self.entities.deliver(message, Priority::INSIDE).await;
        sent.map_err(|error| Error::Unavailable(format!("{entity}: {error}")))
    }
}

/// Adds the items with one of these fates to a report. Earlier ones stay: what is erased is not found again.
fn merge_items(report: &mut ErasureReport, survey: &PersonSurvey, fates: &[PersonItemFate]) {
    let is_settled =
        |item: &PersonItem| !matches!(item.fate, PersonItemFate::Open | PersonItemFate::Retained);
    let found = survey
        .items
        .values()
        .filter(|item| item.fate == PersonItemFate::Retained || fates.contains(&item.fate));
    let all = report.items.drain(..).filter(is_settled).chain(found.cloned());
    let by_record: BTreeMap<_, _> = all.map(|item| (item.record.clone(), item)).collect();
    report.items.extend(by_record.into_values());
    report.items.sort_by_key(|item| item.fate);
}

fn list_limits(sealed_at: &str) -> Vec<String> {
    [
        &format!("Copies of the store from before {sealed_at:.19}Z, if there are any: they are not encrypted."),
        "Earlier copies of the key folder, until they are deleted, or `privacy.key` is replaced and the old one destroyed.",
        "Keys of records, amounts, times, fields that are not declared personal, and hashes that can confirm a guess.",
        "In others' records and files: single words, compressed content, and entries that only a backup still has.",
        "Later messages about other records, ids of messages in logs, exported files, and other systems.",
    ]
    .map(str::to_owned)
    .into()
}
