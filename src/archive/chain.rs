//! The chain of signed heads. All nodes extend one chain: of two that write the same number, one finds the other's head and tries the next.
//!
//! Each node notes its newest head in the store. The notes tell the others of new heads, and show an archive that has lost its end. A store
//! that went back finds the later heads by their numbers.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use syncline_audit::{AuditKey, AuditPublicKey, hash_bytes};
use syncline_journal::Error;

use crate::index::{IndexRun, WrittenRun};
use crate::objects::{ArchiveObjects, access_error, damage_error, missing_error};
use crate::segment::SegmentSeal;
use crate::{ArchivedJournal, run_blocking};

/// The version of the archive's format, and the one from its first resting entity on.
const FORMAT: u32 = 1;
const FORMAT_RESTING: u32 = 2;

/// Maximum size of a head, in bytes.
const HEAD_MAX: u64 = 4 << 20;

/// Prefix of the notes `archive:<node>`, which hold the number and the hash of a head.
pub(crate) const NOTE: &str = "archive:";

/// Begins the note of a node that can read resting entities. Release 0.4 reads it as the sign of the number, and writes none.
pub(crate) const READS_RESTING: char = '+';

/// A head. Its file has this as a line of JSON, then the Ed25519 signature of that line in hexadecimal.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct ArchiveHead {
    syncline_archive: u32,
    /// Counted from 1.
    pub(crate) number: u64,
    /// The SHA-256 of the file of the head before.
    pub(crate) previous: String,
    pub(crate) at: String,
    pub(crate) node: String,
    /// The signer's public key, in PEM.
    pub(crate) key: String,
    /// The segment of entities that it adds.
    pub(crate) entities: Option<SegmentSeal>,
    /// The segments of the index that it adds.
    pub(crate) index_segments: Vec<SegmentSeal>,
    /// All runs of the index.
    pub(crate) index: Vec<IndexRun>,
}

/// A head with the hash of its file. The default stands before the first.
#[derive(Debug, Default)]
pub(crate) struct ChainTip {
    pub(crate) head: ArchiveHead,
    pub(crate) hash: String,
}

/// The change that a new head makes.
#[derive(Debug, Default)]
pub(crate) struct ChainAddition {
    pub(crate) entities: Option<SegmentSeal>,
    pub(crate) run: Option<WrittenRun>,
    /// The runs that were merged into `run`.
    pub(crate) replaced: Vec<IndexRun>,
    /// True if some of the entities rest.
    pub(crate) has_resting: bool,
}

pub(crate) fn name_head(number: u64) -> String {
    format!("heads/{number:010}")
}

/// Returns the number and the hash of the newest head that a store's notes name.
pub(crate) fn find_noted(notes: &BTreeMap<String, String>) -> (u64, &str) {
    let own =
        notes.iter().filter(|(key, _)| key.starts_with(NOTE)).filter_map(|(_, note)| note.split_once(' '));
    own.filter_map(|(number, hash)| Some((number.parse().ok()?, hash))).max().unwrap_or_default()
}

/// Returns true if the store with these notes has put anything into an archive.
pub fn is_in_use(notes: &BTreeMap<String, String>) -> bool {
    find_noted(notes).0 > 0
}

fn sign(head: &ArchiveHead, key: &AuditKey) -> Bytes {
    let line = serde_json::to_string(head).expect("texts and numbers are written as JSON");
    format!("{line}\n{}\n", hex::encode(key.sign(line.as_bytes()))).into()
}

/// Parses a head that is signed by the key that it names. Whether that key is trusted is left to a verification.
fn parse(file: &[u8]) -> Option<ArchiveHead> {
    let (line, signature) = std::str::from_utf8(file).ok()?.strip_suffix('\n')?.split_once('\n')?;
    let head: ArchiveHead = serde_json::from_str(line).ok()?;
    let key = AuditPublicKey::from_pem(head.key.as_bytes()).ok()?;
    key.has_signed(line.as_bytes(), &hex::decode(signature).ok()?).then_some(head)
}

pub(crate) async fn read_head(objects: &dyn ArchiveObjects, number: u64) -> Result<Option<ChainTip>, Error> {
    let name = name_head(number);
    let Some(file) = objects.read(&name, 0..HEAD_MAX).await.map_err(access_error)? else { return Ok(None) };
    let head = parse(&file).filter(|head| head.number == number);
    let head = head.ok_or_else(|| damage_error(&name, "does not match its signature"))?;
    if ![FORMAT, FORMAT_RESTING].contains(&head.syncline_archive) {
        return Err(access_error(format!("{name} was written by a newer release; upgrade this program")));
    }
    Ok(Some(ChainTip { head, hash: hash_bytes(&file) }))
}

/// Reads a head that the store knows.
pub(crate) async fn read_known(
    objects: &dyn ArchiveObjects,
    (number, hash): (u64, &str),
) -> Result<ChainTip, Error> {
    if number == 0 {
        return Ok(ChainTip::default());
    }
    match read_head(objects, number).await? {
        Some(tip) if tip.hash == hash => Ok(tip),
        Some(_) => {
            Err(access_error(format!("its {} is not this store's; check `[archive]`", name_head(number))))
        }
        None => Err(missing_error(&name_head(number))),
    }
}

pub(crate) fn link_error(number: u64) -> Error {
    damage_error(&name_head(number), "does not follow the head before it")
}

impl ArchivedJournal {
    /// Returns a head that covers everything which has left the store. Asks the archive only if there is a new one.
    pub(crate) async fn find_tip(&self) -> Result<Arc<ChainTip>, Error> {
        let newest = find_noted(&self.store.notes().await?).0;
        let known = self.tip.lock().clone();
        match known.filter(|known| known.head.number >= newest) {
            Some(known) => Ok(known),
            None => self.read_tip().await,
        }
    }

    /// Reads the newest head, and checks that it continues what the store knows.
    async fn read_tip(&self) -> Result<Arc<ChainTip>, Error> {
        let (objects, notes) = (self.objects()?, self.store.notes().await?);
        let known = self.tip.lock().clone().unwrap_or_default();
        let mut tip = read_known(objects, find_noted(&notes).max((known.head.number, &known.hash))).await?;
        while let Some(next) = read_head(objects, tip.head.number + 1).await? {
            if next.head.previous != tip.hash {
                return Err(link_error(next.head.number));
            }
            tip = next;
        }
        let mut known = self.tip.lock();
        known.take_if(|known| known.head.number < tip.head.number);
        Ok(known.get_or_insert_with(|| Arc::new(tip)).clone())
    }

    /// Tells the other nodes that this one has an archive, and checks that it is the store's.
    ///
    /// # Errors
    /// If the store or the archive cannot be read.
    pub async fn announce(&self) -> Result<(), Error> {
        let _alone = self.extending.lock().await;
        self.write_note(&*self.read_tip().await?).await
    }

    /// Returns a sentence about the archive's newest head.
    ///
    /// # Errors
    /// If this node could not add to the archive.
    pub async fn read_status(&self) -> Result<String, Error> {
        let tip = self.read_tip().await?;
        self.load_key_after(&tip.head).await?;
        Ok(match tip.head.number {
            0 => "empty so far".to_owned(),
            number => format!("head {number}, signed at {}", tip.head.at),
        })
    }

    /// Like [`Self::read_status`], for a person who waits.
    ///
    /// # Errors
    /// Also if the archive is slow to answer.
    #[doc(hidden)]
    pub async fn probe_status(&self) -> Result<String, Error> {
        crate::objects::limit_wait(0, self.read_status()).await
    }

    /// Returns the signing key, if the node trusts the signer of `last`. A head that a stray key has signed could never be taken back.
    async fn load_key_after(&self, last: &ArchiveHead) -> Result<AuditKey, Error> {
        let load_key = self.deps()?.load_key.clone();
        let (key, mut trusted) = run_blocking(move || load_key()).await?.map_err(access_error)?;
        trusted.push(key.to_public());
        if last.number == 0 || trusted.iter().any(|known| known.to_pem() == last.key) {
            return Ok(key);
        }
        Err(access_error(format!(
            "another key has signed {}; set that `audit.key`, or add its public key to `audit.trusted_keys`",
            name_head(last.number)
        )))
    }

    async fn write_note(&self, ChainTip { head, hash }: &ChainTip) -> Result<(), Error> {
        self.store
            .set_note(
                &format!("{NOTE}{}", self.node),
                Some(&format!("{READS_RESTING}{} {hash}", head.number)),
            )
            .await
    }

    /// Adds a head, reads it back, and notes it in the store. Adds none if another node has merged the same runs.
    pub(crate) async fn extend_chain(&self, addition: ChainAddition) -> Result<(), Error> {
        let (deps, _alone) = (self.deps()?, self.extending.lock().await);
        let (run, index_segments) = addition.run.unzip();
        loop {
            let last = self.read_tip().await?;
            if !addition.replaced.iter().all(|run| last.head.index.contains(run)) {
                return Ok(());
            }
            let key = self.load_key_after(&last.head).await?;
            let mut index = last.head.index.clone();
            index.retain(|old| !addition.replaced.contains(old) && Some(old) != run.as_ref());
            index.extend(run.clone());
            let head = ArchiveHead {
                syncline_archive: last.head.syncline_archive.max(if addition.has_resting {
                    FORMAT_RESTING
                } else {
                    FORMAT
                }),
                number: last.head.number + 1,
                previous: last.hash.clone(),
                at: deps.clock.now().to_string(),
                node: self.node.clone(),
                key: key.to_public().to_pem(),
                entities: addition.entities.clone(),
                index_segments: index_segments.clone().unwrap_or_default(),
                index,
            };
            let (name, file) = (name_head(head.number), sign(&head, &key));
            deps.objects.create(&name, file.clone()).await.map_err(access_error)?;
            let found = read_head(&*deps.objects, head.number).await?.ok_or_else(|| missing_error(&name))?;
            if found.hash == hash_bytes(&file) {
                return self.write_note(&found).await;
            }
        }
    }
}
