//! Moves entities to the archive. The order makes a crash harmless at any point: segment, index, head, note, and last the stubs.

use bytes::Bytes;
use futures::future::{join_all, try_join_all};
use syncline_base::telemetry;
use syncline_journal::Error;
use syncline_journal::archive::{BlockPlace, EntityBundle, RestSummary};
use syncline_model::id::{EntityId, Epoch, NodeId, ShardId};

use crate::chain::{ChainAddition, NOTE};
use crate::index::{choose_merge, encode_search_row, merge_runs, write_run};
use crate::objects::{access_error, read_exact};
use crate::segment::{SEGMENT_BYTES, write_segment};
use crate::{ArchivedJournal, run_blocking};

/// Number of entities that are read from the store at once.
pub(crate) const READS: usize = 8;

/// Number of entities that leave the store with one flush. Appends wait for them.
const EVICTIONS: usize = 64;

/// Number of search terms in a new run, and of those that leave the store with one flush.
const TERMS_MAX: usize = 200_000;
const REMOVALS: usize = 512;

/// The object with which a storage shows that it replaces nothing.
const PROBE: &str = "write-once";

/// Returns the epoch under which entities of a shard may be moved; `None` to leave them.
pub(crate) type ShardEpochs<'e> = &'e (dyn Fn(ShardId) -> Option<Epoch> + Sync);

/// An entity that is to leave the store.
#[derive(Debug, Clone)]
pub(crate) struct LeavingEntity {
    pub(crate) entity: EntityId,
    /// Set if it is to rest: the number of its last record, and the summary of its state there.
    pub(crate) rest: Option<(u64, RestSummary)>,
}

/// The entities for the next segment.
#[derive(Default)]
pub(crate) struct SegmentBatch {
    bundles: Vec<EntityBundle>,
    bytes: usize,
    /// The number of entities in earlier segments that have left the store.
    pub(crate) moved: u64,
}

impl ArchivedJournal {
    /// Moves the due entities of the shards that `epoch_of` knows. Returns their number. It may be cancelled at any time.
    ///
    /// # Errors
    /// If the store or the archive fails. Whatever has not moved is still in the store.
    pub async fn archive_due(&self, epoch_of: ShardEpochs<'_>) -> Result<u64, Error> {
        self.check_nodes(self.begin_round().await?).await?;
        let (now, mut batch, mut cursor) =
            (self.deps()?.clock.now(), SegmentBatch::default(), Some(Vec::new()));
        while let Some(from) = cursor {
            let mut part = self.store.scan_ended(from).await?;
            part.items
                .retain(|head| self.policy.is_due(head, now) && epoch_of(head.entity.shard()).is_some());
            let due: Vec<_> = part
                .items
                .into_iter()
                .map(|head| LeavingEntity { entity: head.entity, rest: None })
                .collect();
            self.add_to_batch(&mut batch, &due, epoch_of).await?;
            cursor = part.next;
        }
        self.move_batch(&mut batch, epoch_of).await?;
        self.move_terms().await?;
        Ok(batch.moved)
    }

    /// Checks that this node can add to the archive, and returns the nodes that hold shards.
    pub(crate) async fn begin_round(&self) -> Result<Vec<NodeId>, Error> {
        self.announce().await?;
        self.read_status().await?;
        Ok(self.store.holdings().await?.into_iter().filter_map(|holding| holding.node).collect())
    }

    /// Moves entities that were archived before, whichever node holds them.
    pub(crate) async fn archive_again(&self, entities: &[LeavingEntity]) -> Result<(), Error> {
        let (holdings, mut batch) = (self.store.holdings().await?, SegmentBatch::default());
        let epoch_of = |shard: ShardId| holdings.get(usize::from(shard.0)).map(|holding| holding.epoch);
        self.add_to_batch(&mut batch, entities, &epoch_of).await?;
        self.move_batch(&mut batch, &epoch_of).await
    }

    /// Checks that these nodes have opened the archive. Others would not find what leaves the store.
    ///
    /// # Errors
    /// Names the first that has not.
    pub async fn check_nodes(&self, nodes: Vec<NodeId>) -> Result<(), Error> {
        let notes = self.store.notes().await?;
        nodes.iter().find(|node| !notes.contains_key(&format!("{NOTE}{node}"))).map_or(Ok(()), |node| {
            Err(access_error(format!(
                "node `{node}` has not opened it; give all nodes this release and `[archive]`"
            )))
        })
    }

    /// Checks that the storage keeps the first of two writes. Otherwise two nodes could overwrite each other's heads.
    async fn check_write_once(&self) -> Result<(), Error> {
        let objects = self.objects()?;
        for content in ["1", "2"] {
            objects.create(PROBE, content.into()).await.map_err(access_error)?;
        }
        if read_exact(objects, PROBE, 0..1).await? == "1" {
            return Ok(());
        }
        Err(access_error(format!(
            "its server ignores `If-None-Match`; use one with conditional writes, and delete `{PROBE}`"
        )))
    }

    async fn read_leaving(&self, leaving: &LeavingEntity) -> Result<Option<EntityBundle>, Error> {
        let Some((seq, summary)) = &leaving.rest else {
            return self.store.read_bundle(&leaving.entity).await;
        };
        let bundle = self.store.read_resting(&leaving.entity, summary.clone()).await?;
        Ok(bundle.filter(|bundle| bundle.tip().0 == *seq))
    }

    pub(crate) async fn add_to_batch(
        &self,
        batch: &mut SegmentBatch,
        entities: &[LeavingEntity],
        epoch_of: ShardEpochs<'_>,
    ) -> Result<(), Error> {
        for some in entities.chunks(READS) {
            let reads: Vec<_> = some.iter().map(|leaving| self.read_leaving(leaving)).collect();
            for (LeavingEntity { entity, .. }, read) in some.iter().zip(join_all(reads).await) {
                match read {
                    Ok(Some(bundle)) => {
                        batch.bytes += bundle.weight();
                        batch.bundles.push(bundle);
                    }
                    Ok(None) => telemetry::count_archived(entity.kind(), "skipped"),
                    Err(Error::Corrupt(problem)) => report_damage(entity, &problem),
                    Err(error) => return Err(error),
                }
            }
            if batch.bytes >= SEGMENT_BYTES {
                self.move_batch(batch, epoch_of).await?;
            }
        }
        Ok(())
    }

    pub(crate) async fn move_batch(
        &self,
        batch: &mut SegmentBatch,
        epoch_of: ShardEpochs<'_>,
    ) -> Result<(), Error> {
        let (objects, bundles) = (self.objects()?, std::mem::take(&mut batch.bundles));
        batch.bytes = 0;
        let (items, bundles): (Vec<_>, Vec<_>) =
            run_blocking(move || bundles.into_iter().filter_map(|bundle| encode_checked(&bundle)).unzip())
                .await?;
        if items.is_empty() {
            return Ok(());
        }
        self.check_write_once().await?;
        let written = write_segment(objects, items).await?;
        let run = write_run(objects, list_search_rows(&bundles, written.places[0].segment)).await?;
        let has_resting = bundles.iter().any(|bundle| bundle.rest().is_some());
        let addition =
            ChainAddition { entities: Some(written.seal), run, has_resting, ..ChainAddition::default() };
        self.extend_chain(addition).await?;
        if has_resting {
            self.store.allow_resting().await?;
        } else {
            self.store.exclude_older_releases().await?;
        }
        let mut rest = bundles.into_iter().zip(written.places);
        while rest.len() > 0 {
            let some: Vec<_> = rest
                .by_ref()
                .take(EVICTIONS)
                .map(|(bundle, place)| self.evict(bundle, place, epoch_of))
                .collect();
            batch.moved += try_join_all(some).await?.into_iter().map(u64::from).sum::<u64>();
        }
        self.merge_index().await
    }

    /// Replaces an entity by its stub, unless it or the holder of its shard has changed. Then its copy in the archive stays unused.
    async fn evict(
        &self,
        bundle: EntityBundle,
        place: BlockPlace,
        epoch_of: ShardEpochs<'_>,
    ) -> Result<bool, Error> {
        let entity = bundle.entity().clone();
        let Some(epoch) = epoch_of(entity.shard()) else { return Ok(false) };
        let has_left = match self.store.evict(epoch, bundle, place).await {
            Err(Error::Fenced { .. } | Error::Suspect { .. }) => false,
            outcome => outcome?,
        };
        telemetry::count_archived(entity.kind(), if has_left { "archived" } else { "skipped" });
        Ok(has_left)
    }

    /// Moves the search terms of archived entities to the index. A term stays true, so it never comes back.
    pub(crate) async fn move_terms(&self) -> Result<(), Error> {
        let (mut terms, mut cursor) = (Vec::new(), Some(Vec::new()));
        while let Some(from) = cursor {
            let part = self.store.scan_archived_terms(from).await?;
            terms.extend(part.items);
            cursor = part.next;
            if terms.len() >= TERMS_MAX || (cursor.is_none() && !terms.is_empty()) {
                let rows = terms.iter().cloned().map(Bytes::from).collect();
                let run = write_run(self.objects()?, rows).await?;
                self.extend_chain(ChainAddition { run, ..ChainAddition::default() }).await?;
                for some in std::mem::take(&mut terms).chunks(REMOVALS) {
                    self.store.remove_terms(some.to_vec()).await?;
                }
                self.merge_index().await?;
            }
        }
        Ok(())
    }

    async fn merge_index(&self) -> Result<(), Error> {
        while let Some(replaced) = choose_merge(&self.find_tip().await?.head.index) {
            let run = Some(merge_runs(self.objects()?, &self.blocks, &replaced).await?);
            self.extend_chain(ChainAddition { run, replaced, ..ChainAddition::default() }).await?;
        }
        Ok(())
    }
}

/// Encodes a bundle, and returns it as a reader will get it, which is what the store compares with. A damaged one stays, to be salvaged.
fn encode_checked(bundle: &EntityBundle) -> Option<(Bytes, EntityBundle)> {
    let item = Bytes::from(bundle.encode());
    let read = EntityBundle::decode(&item).ok_or_else(|| "it has more records than its head says".to_owned());
    let read = read.and_then(|read| read.check().map(|()| (item, read)));
    read.inspect_err(|problem| report_damage(bundle.entity(), problem)).ok()
}

fn list_search_rows(bundles: &[EntityBundle], segment: u64) -> Vec<Bytes> {
    bundles
        .iter()
        .flat_map(EntityBundle::list_index_rows)
        .map(|key| encode_search_row(key, segment))
        .collect()
}

fn report_damage(entity: &EntityId, problem: &str) {
    tracing::error!(%entity, problem, "damaged entity not archived");
    telemetry::count_archived(entity.kind(), "skipped");
}
