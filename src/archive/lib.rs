//! The archive: keeps ended and resting entities in a folder or a bucket. [`ArchivedJournal`] is a journal that finds them there.
//!
//! ```text
//! segments/ab/<id>   compressed blocks: of entities, or of rows of the search index    segment.rs, index.rs
//! heads/<number>     signed: new segments, the whole index, the hash of the head before   chain.rs
//! ```
//! Objects are only added, never changed or deleted. So a crash leaves at most an unused segment, and every backup of the store fits the
//! archive. The store alone says which copy of an entity counts: its stub names a block and that block's hash.

mod cache;
mod chain;
mod disk_cache;
mod index;
mod journal;
mod lookup;
mod mover;
mod objects;
mod policy;
mod records;
mod rest;
mod segment;
mod verify;

use std::fmt;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;
use syncline_audit::{AuditKey, AuditPublicKey};
use syncline_base::clock::SharedClock;
use syncline_journal::Error;
use syncline_journal::archive::ArchivingStore;

pub use chain::is_in_use;
pub use objects::{ArchiveFolder, ArchiveObjects};
pub use policy::ArchivePolicy;
#[doc(hidden)]
pub use rest::RestRound;
#[doc(hidden)]
pub use verify::SALVAGED;
pub use verify::{ArchiveReport, ArchiveVerifier, FORKS, HAD_ENDED};

/// A store together with its archive.
#[derive(Debug)]
pub struct ArchivedJournal {
    store: Arc<dyn ArchivingStore>,
    policy: ArchivePolicy,
    node: String,
    deps: OnceLock<ArchiveDeps>,
    blocks: cache::ArchiveCache,
    /// The newest head known; `None` until the archive was asked.
    tip: Mutex<Option<Arc<chain::ChainTip>>>,
    /// Held while the node extends the chain, so that its note never goes back.
    extending: tokio::sync::Mutex<()>,
    /// Entities that came back only to be indexed anew.
    reindexed: Mutex<Vec<mover::LeavingEntity>>,
}

/// Returns the key that signs heads, and the other keys that are trusted. It may block.
pub type SigningKeyLoader = Arc<dyn Fn() -> Result<(AuditKey, Vec<AuditPublicKey>), String> + Send + Sync>;

/// The dependencies of an archive.
pub struct ArchiveDeps {
    /// The folder or bucket.
    pub objects: Arc<dyn ArchiveObjects>,
    /// Loads the signing key.
    pub load_key: SigningKeyLoader,
    /// The clock.
    pub clock: SharedClock,
}

impl fmt::Debug for ArchiveDeps {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ArchiveDeps").field("objects", &self.objects).finish_non_exhaustive()
    }
}

impl ArchivedJournal {
    /// Wraps the store of the node `node`. Archived entities are unavailable until [`Self::connect`].
    pub fn new(store: Arc<dyn ArchivingStore>, policy: ArchivePolicy, node: &str) -> Self {
        let (deps, blocks, tip, extending, reindexed) = Default::default();
        Self { store, policy, node: node.to_owned(), deps, blocks, tip, extending, reindexed }
    }

    /// Names the archive, once. A node knows its bucket only after it has read its integration from the store.
    pub fn connect(&self, deps: ArchiveDeps) {
        assert!(self.deps.set(deps).is_ok(), "a store has one archive");
    }

    /// Keeps up to `bytes_max` of segments on the disk of `folder` while many entities are read. It pays off for a bucket.
    #[doc(hidden)]
    pub fn cache_segments_in(&self, folder: PathBuf, bytes_max: u64) {
        let objects = self.deps.get().expect("the archive is connected first").objects.clone();
        self.blocks.disk.get_or_init(|| Arc::new(disk_cache::DiskCache::new(objects, folder, bytes_max)));
    }

    fn deps(&self) -> Result<&ArchiveDeps, Error> {
        self.deps.get().ok_or_else(|| Error::Unavailable("the archive is not open yet".to_owned()))
    }

    fn objects(&self) -> Result<&dyn ArchiveObjects, Error> {
        Ok(&*self.deps()?.objects)
    }
}

/// Runs `work` on a thread that may block.
async fn run_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, Error> {
    tokio::task::spawn_blocking(work).await.map_err(|error| Error::Unavailable(format!("archive: {error}")))
}
