//! Finds the entities to which a backlog goes, while a full store keeps it from draining.
//!
//! All timers of a process wait for its backlog, because a raw request may be for any entity. In a full store that is a deadlock: the
//! backlog waits for room, which only the timers can make by ending their entities. So each node then reads the queue, and lets the timers
//! of other entities fire. An old survey names requests that have left since, and is therefore safe too.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use syncline_base::intake::IntakeQueue;
use syncline_model::builtin::letter::XREF;
use syncline_model::id::EntityId;
use syncline_model::time::Timestamp;

use crate::deps::{IntakeDeps, IntakeReader};
use crate::payload;

/// The most requests and bytes of one read.
const READ_REQUESTS: u64 = 1_024;
const READ_BYTES: u64 = 512 << 10;

/// The entities for which a queue had requests.
#[derive(Debug)]
struct BacklogTargets {
    /// The requests that arrived before this time are all accounted for.
    complete_before: Timestamp,
    /// The arrival of each entity's first request.
    entities: BTreeMap<EntityId, Timestamp>,
}

/// The last survey of a source's queue.
#[derive(Debug, Default)]
pub(crate) struct BacklogSurvey {
    targets: Mutex<Option<BacklogTargets>>,
    /// The time of the last question since that survey began.
    asked_at: Mutex<Option<Timestamp>>,
}

impl BacklogSurvey {
    /// Returns true if no request for `entity` that arrived by `time` can be in the queue.
    pub(crate) fn excludes(&self, entity: &EntityId, time: Timestamp, now: Timestamp) -> bool {
        *self.asked_at.lock() = Some(now);
        self.targets.lock().as_ref().is_some_and(|targets| {
            time < targets.complete_before && targets.entities.get(entity).is_none_or(|first| time < *first)
        })
    }

    /// Surveys the queue if a timer has asked and the store is full. `spooled` is the arrival of the oldest request in this node's spool.
    pub(crate) async fn renew(
        &self,
        deps: &IntakeDeps,
        reader: &Arc<dyn IntakeReader>,
        queue: &IntakeQueue,
        spooled: Option<Timestamp>,
    ) {
        let asked_at = self.asked_at.lock().take().filter(|_| deps.site.is_store_full());
        let mut targets = None;
        if let Some(now) = asked_at {
            let until = spooled.into_iter().chain(deps.site.find_oldest_spooled()).fold(now, Timestamp::min);
            targets = read_targets(deps, reader, queue, until).await;
        }
        *self.targets.lock() = targets;
    }
}

/// Reads a queue to its end. Returns `None` if it cannot be read; the drain reports why.
async fn read_targets(
    deps: &IntakeDeps,
    reader: &Arc<dyn IntakeReader>,
    queue: &IntakeQueue,
    complete_before: Timestamp,
) -> Option<BacklogTargets> {
    let (mut targets, mut after) = (BacklogTargets { complete_before, entities: BTreeMap::new() }, 0);
    loop {
        let batches = deps.store.read_batches(queue, after, READ_REQUESTS, READ_BYTES).await.ok()?;
        let Some(last) = batches.last() else { return Some(targets) };
        after = last.id.position;
        for queued in batches.iter().filter(|queued| queued.loss.is_none()) {
            let arrival = queued.batch.oldest;
            for request in payload::unpack(&queued.batch.payload)? {
                for step in reader.clone().plan(&queue.source, request).await.ok()? {
                    // The cross-reference passes its messages on to an entity that is not known here.
                    let first = match step.entity().filter(|entity| entity.kind() != XREF) {
                        Some(entity) => targets.entities.entry(entity.clone()).or_insert(arrival),
                        None => &mut targets.complete_before,
                    };
                    *first = arrival.min(*first);
                }
                tokio::task::yield_now().await;
            }
        }
    }
}
