//! Delivers the steps of some batches: many entities at a time, and each entity's batches in order.
//!
//! The requests of one batch for one entity go together, so that they share an append. If an entity cannot be reached, all later steps for
//! its shard are left for another pass, and those for other shards go on. If the cause is the entity's own, only its steps are left.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::StreamExt as _;
use futures::future::join_all;
use futures::stream::FuturesUnordered;
use parking_lot::Mutex;
use syncline_base::clock::Backoff;
use syncline_base::deliver::DeliverError;
use syncline_base::intake::IntakeBatchId;
use syncline_model::id::{EntityId, ShardId};
use tokio::time::Instant;

use crate::deps::IntakeStep;
use crate::pressure::{PORTION_PAUSE, SenderPressure};

/// The number of entities that get steps at the same time. The backlog thus takes few permits and a short place in the runtime's queues,
/// so requests, timers and outcomes wait for little of it.
const ENTITIES_MAX: usize = 256;

/// The number of steps that one entity gets at a time; fewer than its mailbox takes.
const TOGETHER_MAX: usize = 32;

/// The time for which a step is tried before its shard is passed over.
const PATIENCE: Duration = Duration::from_secs(1);

/// The time after which a round goes on without an entity that does not answer, such as one in an archive that hangs.
const ANSWER_WITHIN: Duration = Duration::from_secs(3);

/// A step with its origin.
pub(crate) struct RoundStep {
    pub(crate) batch: IntakeBatchId,
    /// Its place among the steps of the batch.
    pub(crate) place: usize,
    /// Differs for the requests of the batch.
    pub(crate) request: usize,
    pub(crate) step: Box<dyn IntakeStep>,
}

impl RoundStep {
    pub(crate) fn find_shard(&self) -> Option<ShardId> {
        self.step.entity().map(EntityId::shard)
    }
}

/// The shards and entities for which a pass has left a step behind.
#[derive(Debug, Default, Clone)]
pub(crate) struct HeldBackTargets {
    /// `None` stands for a step that may reach any shard.
    shards: BTreeSet<Option<ShardId>>,
    /// The entities that are full, slow, in an archive that is away or new to a full store, which does not concern the others of their shards.
    entities: BTreeSet<EntityId>,
    /// The last failure.
    pub(crate) cause: Option<DeliverError>,
}

impl HeldBackTargets {
    /// Returns true if a step for this entity, or for any, would overtake one that was left behind. Then it is left behind too.
    pub(crate) fn hold_back(&mut self, entity: Option<&EntityId>) -> bool {
        if entity.is_none() && self.cause.is_some() {
            self.shards.insert(None);
        }
        self.has_all()
            || entity.is_some_and(|entity| self.has(entity.shard()) || self.entities.contains(entity))
    }

    fn add_entity(&mut self, entity: &EntityId, cause: DeliverError) {
        self.entities.insert(entity.clone());
        self.cause = Some(cause);
    }

    pub(crate) fn has(&self, shard: ShardId) -> bool {
        self.shards.contains(&Some(shard))
    }

    pub(crate) fn has_all(&self) -> bool {
        self.shards.contains(&None)
    }
}

/// Delivers the steps, and returns those that are left.
pub(crate) async fn deliver_round<'s>(
    steps: &'s [RoundStep],
    blocked: &Mutex<HeldBackTargets>,
    pressure: &SenderPressure,
) -> Vec<&'s RoundStep> {
    let parts: Vec<_> =
        steps.chunk_by(|one, next| one.step.entity().is_some() && next.step.entity().is_some()).collect();
    let mut left = Vec::new();
    for part in parts {
        let mut by_entity = BTreeMap::<_, Vec<_>>::new();
        for step in part {
            by_entity.entry(step.step.entity()).or_default().push(step);
        }
        let mut running = FuturesUnordered::new();
        for steps in by_entity.into_values() {
            if pressure.find_portion().is_some_and(|portion| running.len() >= portion) {
                left.extend(running.by_ref().concat().await);
                tokio::time::sleep(PORTION_PAUSE).await;
            } else if running.len() == ENTITIES_MAX {
                left.extend(running.next().await.into_iter().flatten());
            }
            running.push(deliver_to_entity(steps, blocked));
        }
        left.extend(running.concat().await);
    }
    left
}

/// Returns the number of steps at the beginning that have no order among each other.
fn count_together(steps: &[&RoundStep]) -> usize {
    let pairs = steps.windows(2).take(TOGETHER_MAX - 1);
    1 + pairs.take_while(|pair| pair[0].batch == pair[1].batch && pair[0].request != pair[1].request).count()
}

/// Delivers the steps of one entity, and returns those that are left.
async fn deliver_to_entity<'s>(
    mut steps: Vec<&'s RoundStep>,
    blocked: &Mutex<HeldBackTargets>,
) -> Vec<&'s RoundStep> {
    let (entity, mut failing) = (steps[0].step.entity(), None);
    while !steps.is_empty() && !blocked.lock().hold_back(entity) {
        let began = Instant::now();
        let count = count_together(&steps);
        let attempts: Vec<_> = steps[..count].iter().map(|step| step.step.deliver()).collect();
        let results = match entity {
            None => join_all(attempts).await,
            Some(entity) => {
                let Ok(results) = tokio::time::timeout(ANSWER_WITHIN, join_all(attempts)).await else {
                    let cause = DeliverError::Unavailable(format!("{entity} does not answer"));
                    blocked.lock().add_entity(entity, cause);
                    break;
                };
                results
            }
        };
        let mut outcomes = results.iter();
        steps.retain(|_| outcomes.next().is_none_or(Result::is_err));
        if results.iter().any(Result::is_ok) {
            failing = None;
        } else if let Some(error) = results.into_iter().find_map(Result::err) {
            let (since, backoff) =
                failing.get_or_insert_with(|| (began, Backoff::new(PATIENCE / 100, PATIENCE / 4)));
            // Neither an archive nor room in the store is back within a second, and most steps may need them.
            let is_lasting = error.awaits_archive() || error.is_store_full();
            if since.elapsed() < PATIENCE && !is_lasting {
                backoff.wait().await;
            } else if let Some(entity) = entity.filter(|_| error.affects_one_entity() || is_lasting) {
                blocked.lock().add_entity(entity, error);
            } else {
                let mut blocked = blocked.lock();
                blocked.shards.insert(entity.map(EntityId::shard));
                blocked.cause = Some(error);
            }
        }
    }
    steps
}
