//! Watches the memory of Redis. Before it is full, new messages are refused, so that the work under way can end and people can decide.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use syncline_base::clock::SharedClock;
use syncline_journal::{SharedJournal, StoreMemory};
use syncline_routing::Router;

use super::upkeep;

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
        // The key of the exception, and whether it is open yet: a server that is quite full does not take it.
        let mut exception: Option<(String, bool)> = None;
        while self.journal.is_shared() {
            if let Ok(memory) = self.journal.memory().await {
                *self.last.lock() = memory;
                let problem = memory.and_then(|memory| describe_shortage(memory, exception.is_some()));
                self.router.set_refusal(problem.clone());
                self.follow(&mut exception, problem.as_deref()).await;
            }
            tokio::time::sleep(EVERY).await;
        }
    }

    async fn follow(&self, exception: &mut Option<(String, bool)>, problem: Option<&str>) {
        let now = self.clock.now();
        let Some(problem) = problem else {
            if let Some((key, true)) = exception.take() {
                let _ = upkeep::report(&self.router, &key, None, now).await;
            }
            return;
        };
        let (key, is_open) = exception.get_or_insert_with(|| {
            tracing::error!(alarm = true, "{problem}");
            (format!("memory:{}:{}", self.router.host().node(), now.0), false)
        });
        *is_open = *is_open || upkeep::report(&self.router, key, Some(problem), now).await.is_ok();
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
