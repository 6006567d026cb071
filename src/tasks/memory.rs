//! Watches the memory of Redis. Before it is full, new messages are refused, so that the work under way can end and people can decide.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use syncline_base::clock::SharedClock;
use syncline_journal::{SharedJournal, StoreMemory};
use syncline_routing::Router;

use super::upkeep::ProblemWatch;

/// Time between two looks.
const EVERY: Duration = Duration::from_secs(1);

/// The percentage of the server's limit from which new messages are refused, and the one below which they are taken again.
const REFUSE_FROM: u64 = 90;
const RESUME_BELOW: u64 = 88;

/// The task that watches.
#[derive(Debug)]
pub struct MemoryWatch {
    journal: SharedJournal,
    router: Router,
    clock: SharedClock,
    last: Mutex<Option<StoreMemory>>,
}

impl MemoryWatch {
    pub fn new(journal: &SharedJournal, router: &Router, clock: &SharedClock) -> Self {
        Self {
            journal: journal.clone(),
            router: router.clone(),
            clock: clock.clone(),
            last: Mutex::default(),
        }
    }

    /// Returns the bytes in use, and those from which new messages are refused, as far as they are known.
    pub fn gauges(&self) -> Vec<(&'static str, u64)> {
        let Some(StoreMemory { used, limit }) = *self.last.lock() else { return Vec::new() };
        [("used", used)].into_iter().chain(limit.map(|limit| ("limit", limit / 100 * REFUSE_FROM))).collect()
    }

    pub(crate) fn read_last(&self) -> Option<StoreMemory> {
        *self.last.lock()
    }

    /// Looks until it is cancelled; returns at once for a store on disk.
    pub async fn run(self: Arc<Self>) {
        let mut watch = ProblemWatch::new(&self.journal, &self.router, &self.clock, "memory");
        let mut is_refusing = false;
        while self.journal.is_shared() {
            if let Ok(memory) = self.journal.memory().await {
                *self.last.lock() = memory;
                let problem = memory.and_then(|memory| describe_shortage(memory, is_refusing));
                if let Some(problem) = problem.as_ref().filter(|_| !is_refusing) {
                    tracing::error!(alarm = true, "{problem}");
                }
                is_refusing = problem.is_some();
                self.router.set_refusal(problem.clone());
                watch.follow(problem.as_deref()).await;
            }
            tokio::time::sleep(EVERY).await;
        }
    }
}

fn describe_shortage(StoreMemory { used, limit }: StoreMemory, is_refusing: bool) -> Option<String> {
    let limit = limit?;
    (used >= limit / 100 * if is_refusing { RESUME_BELOW } else { REFUSE_FROM }).then(|| {
        format!(
            "Redis uses {} of {} MiB, so new messages are refused: raise its `maxmemory`, or shorten `retention.ended`",
            used >> 20,
            limit >> 20
        )
    })
}
