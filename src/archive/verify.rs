//! Verifies a whole archive, and compares it with a store's file. For the command line: it blocks between its reads.

use std::collections::{BTreeMap, HashSet};

use futures::future::join_all;
use serde::{Deserialize, Serialize};
use syncline_audit::AuditPublicKey;
use syncline_journal::archive::{BlockPlace, EntityBundle};
use syncline_journal::redb::{Redb, StoreFile};
use syncline_journal::{Error, OperationsStore as _};

use crate::chain::{ArchiveHead, find_noted, link_error, name_head, read_head, read_known};
use crate::objects::{ArchiveObjects, damage_error, missing_error};
use crate::segment::{SegmentSeal, name_segment, read_segment};

/// The chain has ended after this many missing heads in a row.
const GAP_MAX: u64 = 100;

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
    /// The number of stubs that [`ArchiveVerifier::relink`] has written.
    pub relinked: u64,
    /// Everything that is wrong.
    pub problems: Vec<String>,
}

/// Reads an archive from its first head to its last.
#[derive(Debug)]
pub struct ArchiveVerifier<'v> {
    objects: &'v dyn ArchiveObjects,
    trusted: &'v [AuditPublicKey],
    report: ArchiveReport,
    /// The segments of entities that a trusted key has signed, oldest first.
    segments: Vec<SegmentSeal>,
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
        for seal in std::mem::take(&mut self.segments) {
            intact.extend(self.read_entities(&seal).await.into_iter().map(|(_, place)| place));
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

    /// Verifies the archive, and gives `store` the stubs that it lacks.
    ///
    /// # Errors
    /// If the archive cannot be read at all or is another store's, or the store cannot be written.
    pub async fn relink(mut self, store: &Redb) -> Result<ArchiveReport, Error> {
        read_known(self.objects, find_noted(&store.notes().await?)).await?;
        self.check_chain().await?;
        while let Some(seal) = self.segments.pop() {
            let entities = self.read_entities(&seal).await;
            for linked in
                join_all(entities.into_iter().map(|(bundle, place)| store.relink(bundle, place))).await
            {
                match linked {
                    Err(Error::Conflict { entity, expected, found }) => self.report.problems.push(format!(
                        "{entity} stays at record {found} in the store, but the archive has {expected}; have its later messages sent again"
                    )),
                    linked => self.report.relinked += u64::from(linked?),
                }
            }
        }
        Ok(self.report)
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
        let (mut number, mut previous) = (0, Some(String::new()));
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
                    "{} of node `{}` is the first that an unknown key has signed: if the key is yours, pass it with --key",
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
        self.segments.extend(head.entities.clone());
    }

    /// Returns the intact entities of a segment.
    async fn read_entities(&mut self, seal: &SegmentSeal) -> Vec<(EntityBundle, BlockPlace)> {
        let (read, mut found) = (read_segment(self.objects, seal).await, Vec::new());
        for (place, items) in self.note_failure(read).unwrap_or_default() {
            for item in &*items {
                match EntityBundle::decode(item).filter(|bundle| bundle.check().is_ok()) {
                    Some(bundle) => found.push((bundle, place)),
                    None => self.add_problem(damage_error(&seal.name, "has a broken history")),
                }
            }
        }
        self.report.entities += found.len() as u64;
        found
    }
}
