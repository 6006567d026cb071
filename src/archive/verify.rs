//! Verifies a whole archive, and compares it with a store's file. It blocks between its reads, so no running node calls it.

use std::collections::{BTreeMap, HashSet};

use futures::future::try_join_all;
use serde::{Deserialize, Serialize};
use syncline_audit::AuditPublicKey;
use syncline_journal::Error;
use syncline_journal::archive::{BlockPlace, EntityBundle};
use syncline_journal::redb::StoreFile;

use crate::ArchivedJournal;
use crate::chain::{ArchiveHead, find_noted, link_error, name_head, read_head, read_known};
use crate::objects::{ArchiveObjects, UNUSABLE, damage_error, missing_error};
use crate::segment::{SegmentSeal, name_segment, read_segment};

/// The chain has ended after this many missing heads in a row.
const GAP_MAX: u64 = 100;

/// Number of stubs that are written at once.
const RELINKS: usize = 128;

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
}

/// Reads an archive from its first head to its last.
#[derive(Debug)]
pub struct ArchiveVerifier<'v> {
    objects: &'v dyn ArchiveObjects,
    trusted: &'v [AuditPublicKey],
    report: ArchiveReport,
    /// The segments of entities that a trusted key has signed, with the numbers of their heads, oldest first.
    segments: Vec<(u64, SegmentSeal)>,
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
        let mut intact = HashSet::new();
        for (_, seal) in std::mem::take(&mut self.segments) {
            intact.extend(self.read_entities(&seal).await?.into_iter().map(|(_, place)| place));
        }
        let Some(store) = store else { return Ok(self.report) };
        let known = read_known(self.objects, find_noted(&store.read_notes()?)).await;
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
        let (store, mut entities) = (&journal.store, 0_u64);
        let notes = store.notes().await?;
        let known = read_known(self.objects, find_noted(&notes)).await?.head.number;
        self.report.heads = if may_lack_any { 0 } else { known };
        self.check_chain().await?;
        if !self.strangers.is_empty() {
            return Err(Error::Open(self.report.problems.join("; ")));
        }
        while let Some((number, seal)) = self.segments.pop() {
            store.exclude_older_releases().await?;
            let mut found = self.read_entities(&seal).await?;
            while !found.is_empty() {
                let mut writes = Vec::new();
                for (bundle, place) in found.split_off(found.len().saturating_sub(RELINKS)) {
                    // The store has counted what it knew, even if it has lost the stub.
                    let counts = if number > known { list_counts(&bundle) } else { Vec::new() };
                    writes.push(store.relink(bundle, place, counts));
                }
                entities += try_join_all(writes).await?.into_iter().map(u64::from).sum::<u64>();
            }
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
        self.segments.extend(head.entities.clone().map(|seal| (head.number, seal)));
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
