//! The node as its intake sees it: the shards that it holds, the room in its store, and its way to report a loss.

use std::path::PathBuf;
use std::sync::Arc;

use syncline_actors::id::ShardId;
use syncline_actors::time::Timestamp;
use syncline_base::clock::SharedClock;
use syncline_base::deliver::DeliverError;
use syncline_base::telemetry::measure_disk;
use syncline_intake::IntakeSite;
use syncline_journal::StoreMemory;
use syncline_routing::Router;

use crate::memory::MemoryWatch;
use crate::spools::SpoolWatch;
use crate::upkeep;

/// The percentage of Redis' memory, or of a small disk, up to which requests are queued. The rest is for their records.
const FILLED_MAX: u64 = 75;

/// The bytes that stay free on a larger disk.
const DISK_RESERVE: u64 = 1 << 30;

/// Implements [`IntakeSite`].
#[derive(Debug)]
pub struct IntakeNode {
    pub router: Router,
    pub clock: SharedClock,
    pub memory: Arc<MemoryWatch>,
    /// The file of the embedded store, if the node has one.
    pub file: Option<PathBuf>,
    /// The folder for the spools, if the node has a directory.
    pub spool_folder: Option<PathBuf>,
    pub spools: Arc<SpoolWatch>,
}

#[syncline_macros::async_impl]
impl IntakeSite for IntakeNode {
    fn holds(&self, shard: ShardId) -> bool {
        self.router.host().epoch(shard).is_some()
    }

    fn measure_room(&self) -> u64 {
        if let Some(StoreMemory { used, limit: Some(limit) }) = self.memory.read_last() {
            return (limit / 100 * FILLED_MAX).saturating_sub(used).min(self.memory.measure_queue_room());
        }
        let Some((size, free)) = self.file.as_deref().and_then(measure_disk) else { return u64::MAX };
        free.saturating_sub(DISK_RESERVE.min(size / 100 * (100 - FILLED_MAX)))
    }

    fn is_store_full(&self) -> bool {
        self.memory.is_closed()
    }

    async fn report_loss(&self, key: &str, problem: &str) -> Result<(), DeliverError> {
        tracing::error!(alarm = true, "{problem}");
        upkeep::report(&self.router, key, Some(problem), self.clock.now()).await
    }

    fn find_spool_folder(&self) -> Option<PathBuf> {
        self.spool_folder.clone()
    }

    fn find_oldest_spooled(&self) -> Option<Timestamp> {
        self.spools.find_oldest()
    }
}
