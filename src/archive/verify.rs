//! Verifies a whole archive, and compares it with a store's file. It blocks between its reads, so no running node calls it.

use std::collections::{BTreeMap, HashMap, HashSet};

use futures::future::try_join_all;
use serde::{Deserialize, Serialize};
use syncline_audit::AuditPublicKey;
use syncline_base::codec;
use syncline_journal::Error;
use syncline_journal::archive::{ArchivingStore, BlockPlace, EntityBundle};
use syncline_journal::redb::StoreFile;
use syncline_journal::rollback::Rollback;
use syncline_model::time::Timestamp;

use crate::ArchivedJournal;
use crate::chain::{ArchiveHead, find_noted, link_error, name_head, read_head, read_known};
use crate::objects::{ArchiveObjects, UNUSABLE, damage_error, missing_error};
use crate::segment::{SegmentSeal, name_segment, read_segment};

/// The chain has ended after this many missing heads in a row.
const GAP_MAX: u64 = 100;

/// Number of stubs that are written at once.
const RELINKS: usize = 128;

/// The note that lists, one in each line, the entities that a restore has taken back although the archive has their end.
pub const FORKS: &str = "archive/forks";

/// The note that names the resting entities which a salvage has taken from the archive.
#[doc(hidden)]
pub const SALVAGED: &str = "archive/salvaged";

/// Number of entities that it names.
const SALVAGED_MAX: usize = 10;

/// The words between an entity and its state in that note.
pub const HAD_ENDED: &str = " had ended as `";

/// Number of forks with a line of their own. The others are named in one.
const FORKS_MAX: usize = 500;

/// Returns true if an entity is in the store itself or rests, without the last record of its archived copy.
async fn is_taken_back(store: &dyn ArchivingStore, bundle: &EntityBundle) -> Result<bool, Error> {
    let (entity, (seq, hash)) = (bundle.entity(), bundle.tip());
    if store.find_place(entity).await?.is_some() {
        return Ok(store
            .find_resting_tip(entity)
            .await?
            .is_some_and(|tip| tip.0 <= seq && tip != (seq, hash)));
    }
    let history = match store.load(entity).await {
        // Another starting node has just written its stub.
        Err(Error::Archived { .. }) => return Ok(false),
        loaded => loaded?,
    };
    let stored = history.snapshot.map_or(0, |snapshot| snapshot.seq) + history.tail.len() as u64;
    if stored != seq {
        return Ok((1..seq).contains(&stored));
    }
    Ok(history.tail.last().is_some_and(|last| codec::record_hash(last).ok() != Some(hash)))
}

/// Returns true if a head of this time was signed in the lost time of one of `restores`.
fn is_lost_time<'r>(mut restores: impl Iterator<Item = &'r Rollback>, signed_at: Option<Timestamp>) -> bool {
    signed_at.is_some_and(|at| {
        restores.any(|restore| restore.from.is_none_or(|from| from <= at) && at < restore.at)
    })
}

/// Like [`is_lost_time`], for the restores that an admin has confirmed.
fn is_given_up(restores: &[(String, Rollback)], signed_at: Option<Timestamp>) -> bool {
    is_lost_time(
        restores.iter().map(|(_, restore)| restore).filter(|restore| restore.confirmed.is_some()),
        signed_at,
    )
}

fn describe_salvaged(mut entities: Vec<String>) -> String {
    let count = entities.len();
    entities.sort();
    entities.truncate(SALVAGED_MAX);
    format!(
        "the salvage has taken {count} resting records from their last copy in the archive, e.g. {}. Whatever reached them after that copy is lost: compare them with your systems",
        entities.join(", ")
    )
}

fn list_forks(mut forks: Vec<String>) -> String {
    let rest = forks.split_off(forks.len().min(FORKS_MAX));
    forks.extend((!rest.is_empty()).then(|| rest.join("; ")));
    forks.join("\n")
}

/// The result of a verification.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct ArchiveReport {
    /// The number of the last head.
    pub heads: u64,
    /// The time at which it was signed.
    pub signed_at: String,
    /// The SHA-256 of its file, which covers the whole archive.
    pub sha256: String,
    /// The number of intact copies of entities.
    pub entities: u64,
    /// Everything that is wrong.
    pub problems: Vec<String>,
    /// The forks that a confirmed restore explains. They are no problems.
    #[serde(default)]
    pub restored: Vec<String>,
}

/// Reads an archive from its first head to its last.
#[derive(Debug)]
pub struct ArchiveVerifier<'v> {
    objects: &'v dyn ArchiveObjects,
    trusted: &'v [AuditPublicKey],
    report: ArchiveReport,
    /// The segments of entities that a trusted key has signed, with the numbers and times of their heads, oldest first.
    segments: Vec<(u64, Option<Timestamp>, SegmentSeal)>,
    strangers: HashSet<String>,
}

impl<'v> ArchiveVerifier<'v> {
    /// Creates a verifier that accepts the signatures of `trusted`.
    pub fn new(objects: &'v dyn ArchiveObjects, trusted: &'v [AuditPublicKey]) -> Self {
        Self {
            objects,
            trusted,
            report: ArchiveReport::default(),
            segments: Vec::new(),
            strangers: HashSet::new(),
        }
    }

    /// Checks every signature, hash and chain of records, and that the archive has everything that `store` expects there.
    ///
    /// # Errors
    /// If the archive or the store cannot be read at all.
    pub async fn verify(mut self, store: Option<&StoreFile>) -> Result<ArchiveReport, Error> {
        self.check_chain().await?;
        let (mut intact, mut tips, mut forks) = (HashSet::new(), HashMap::new(), BTreeMap::new());
        let notes = store.map(StoreFile::read_notes).transpose()?.unwrap_or_default();
        let (restores, mut restored) = (Rollback::list(&notes)?, BTreeMap::new());
        for (_, at, seal) in std::mem::take(&mut self.segments) {
            for (bundle, place) in self.read_entities(&seal).await? {
                intact.insert(place);
                let entity = bundle.entity();
                if !bundle.list_earlier()?.places().all(|earlier| intact.contains(&earlier)) {
                    self.report
                        .problems
                        .push(format!("{} needs older records of {entity} that are missing", seal.name));
                }
                // A resting entity goes back with the store. Its copies from the lost time are no history.
                if bundle.rest().is_some() && is_lost_time(restores.iter().map(|(_, restore)| restore), at) {
                    continue;
                }
                let stored = store.map(|store| store.find_tip(entity, bundle.tip().0)).transpose()?.flatten();
                let earlier = tips.insert(entity.clone(), (bundle.tip(), at));
                for (other, found) in
                    [("an earlier segment", earlier), ("the store", stored.map(|tip| (tip, at)))]
                {
                    if let Some((_, older_at)) = found.filter(|(tip, _)| !bundle.continues(*tip)) {
                        let fork = format!(
                            "{entity} has forked, as after a restore: {} and {other} have different histories of it",
                            seal.name
                        );
                        let list = if is_given_up(&restores, older_at) { &mut restored } else { &mut forks };
                        list.entry(entity.clone()).or_insert(fork);
                    }
                }
            }
        }
        let needs_store = store.is_none() && !forks.is_empty();
        self.report.problems.extend(forks.into_values());
        if needs_store {
            self.report.problems.push(
                "only the store knows whether a confirmed restore explains these forks: pass a newer backup of it with `--store`".to_owned(),
            );
        }
        self.report.restored = restored.into_values().collect();
        let Some(store) = store else { return Ok(self.report) };
        let known = read_known(self.objects, find_noted(&notes)).await;
        self.note_failure(known);
        let mut lacking = BTreeMap::new();
        store.visit_stubs(|entity, place| {
            if !intact.contains(&place) {
                lacking.entry(place.segment).or_insert((entity, 0_u64)).1 += 1;
            }
        })?;
        self.report.problems.extend(lacking.into_iter().map(|(segment, (first, count))| {
            format!("the store needs {} for {count} of its entities, e.g. {first}", name_segment(segment))
        }));
        Ok(self.report)
    }

    /// Gives a store that went back the entities which were archived since; if it `may_lack_any`, as after a salvage, all that it lacks.
    /// Those of which the store has an earlier state are listed in the note [`FORKS`].
    /// Resting entities go back with the store, since a newer payment would not fit an older invoice. Only a salvage takes them from here.
    /// `list_counts` returns the daily counters of an entity's records, each with its record's number. Returns the damage found.
    ///
    /// # Errors
    /// If the archive cannot be read, is another store's or has an unknown signer, or the store cannot be written. Call it again then.
    pub async fn relink(
        mut self,
        journal: &ArchivedJournal,
        may_lack_any: bool,
        list_counts: &(dyn Fn(&EntityBundle) -> Vec<(u64, String)> + Sync),
    ) -> Result<Vec<String>, Error> {
        let (store, mut entities, mut forks) = (&journal.store, 0_u64, BTreeMap::new());
        let notes = store.notes().await?;
        let known = read_known(self.objects, find_noted(&notes)).await?.head.number;
        self.report.heads = if may_lack_any { 0 } else { known };
        self.check_chain().await?;
        if !self.strangers.is_empty() {
            return Err(Error::Open(self.report.problems.join("; ")));
        }
        let restores: Vec<_> = Rollback::list(&notes)?.into_iter().map(|(_, restore)| restore).collect();
        let is_salvage = may_lack_any
            && restores.iter().rfind(|last| last.shards.is_none()).is_some_and(|last| last.from.is_none());
        let mut salvaged = Vec::new();
        while let Some((number, signed_at, seal)) = self.segments.pop() {
            store.exclude_older_releases().await?;
            let mut found = self.read_entities(&seal).await?;
            let is_lost = is_lost_time(restores.iter().filter(|restore| restore.from.is_some()), signed_at);
            found.retain(|(bundle, _)| bundle.rest().is_none() || (is_salvage && !is_lost));
            if found.iter().any(|(bundle, _)| bundle.rest().is_some()) {
                store.allow_resting().await?;
            }
            while !found.is_empty() {
                let (mut writes, mut resting) = (Vec::new(), Vec::new());
                for (bundle, place) in found.split_off(found.len().saturating_sub(RELINKS)) {
                    resting.push(bundle.rest().map(|_| bundle.entity().to_string()));
                    if number > known && bundle.rest().is_none() && is_taken_back(&**store, &bundle).await? {
                        let fork = format!(
                            "{}{HAD_ENDED}{}`, and is in the archive",
                            bundle.entity(),
                            bundle.status()
                        );
                        forks.entry(bundle.entity().clone()).or_insert(fork);
                    }
                    // The store has counted what it knew, even if it has lost the stub.
                    let counts = if number > known { list_counts(&bundle) } else { Vec::new() };
                    writes.push(store.relink(bundle, place, counts));
                }
                for (_, name) in
                    try_join_all(writes).await?.into_iter().zip(resting).filter(|(is_new, _)| *is_new)
                {
                    entities += 1;
                    salvaged.extend(name);
                }
            }
        }
        if !salvaged.is_empty() {
            store.set_note(SALVAGED, Some(&describe_salvaged(salvaged))).await?;
        }
        if !forks.is_empty() {
            store.set_note(FORKS, Some(&list_forks(forks.into_values().collect()))).await?;
        }
        tracing::info!(entities, "archived entities added to the restored store");
        Ok(self.report.problems)
    }

    fn note_failure<T>(&mut self, outcome: Result<T, Error>) -> Option<T> {
        outcome.map_err(|error| self.add_problem(error)).ok()
    }

    fn add_problem(&mut self, error: Error) {
        self.report.problems.push(match error {
            Error::Corrupt(text) | Error::Unavailable(text) => text,
            other => other.to_string(),
        });
    }

    async fn check_chain(&mut self) -> Result<(), Error> {
        let (mut number, mut previous) = (self.report.heads, (self.report.heads == 0).then(String::new));
        while number < self.report.heads + GAP_MAX {
            number += 1;
            let expected = previous.take();
            let read = match read_head(self.objects, number).await.transpose() {
                None => continue,
                Some(Err(error)) if error.is_transient() => return Err(error),
                Some(read) => read,
            };
            for missing in std::mem::replace(&mut self.report.heads, number) + 1..number {
                self.add_problem(missing_error(&name_head(missing)));
            }
            let Some(tip) = self.note_failure(read) else { continue };
            if expected.is_some_and(|expected| expected != tip.head.previous) {
                self.add_problem(link_error(number));
            }
            self.check_head(&tip.head).await;
            previous = Some(tip.hash.clone());
            (self.report.signed_at, self.report.sha256) = (tip.head.at, tip.hash);
        }
        Ok(())
    }

    async fn check_head(&mut self, head: &ArchiveHead) {
        if self.trusted.iter().all(|key| key.to_pem() != head.key) {
            if self.strangers.insert(head.key.clone()) {
                self.report.problems.push(format!(
                    "{} of node `{}` is the first that an unknown key has signed: if the key is yours, add its public key to `audit.trusted_keys`",
                    name_head(head.number),
                    head.node.escape_debug()
                ));
            }
            return;
        }
        for seal in &head.index_segments {
            let read = read_segment(self.objects, seal).await;
            self.note_failure(read);
        }
        self.segments
            .extend(head.entities.clone().map(|seal| (head.number, Timestamp::parse(&head.at), seal)));
    }

    /// Returns the intact entities of a segment.
    async fn read_entities(&mut self, seal: &SegmentSeal) -> Result<Vec<(EntityBundle, BlockPlace)>, Error> {
        let (read, mut found) = match read_segment(self.objects, seal).await {
            // An outage says nothing about the segment.
            Err(Error::Unavailable(why)) if why.starts_with(UNUSABLE) => return Err(Error::Unavailable(why)),
            read => (read, Vec::new()),
        };
        for (place, items) in self.note_failure(read).unwrap_or_default() {
            for item in &*items {
                match EntityBundle::decode(item).filter(|bundle| bundle.check().is_ok()) {
                    Some(bundle) => found.push((bundle, place)),
                    None => self.add_problem(damage_error(&seal.name, "has a broken history")),
                }
            }
        }
        self.report.entities += found.len() as u64;
        Ok(found)
    }
}
