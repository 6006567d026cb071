//! The intake in the embedded store. A batch that is drained while it is still in the log never reaches the tables.

use async_trait::async_trait;
use syncline_base::intake::{
    IntakeBatch, IntakeBatchId, IntakeDepth, IntakeQueue, IntakeStore, IntakeStoreError, PushMark,
    PushResult, QueuedBatch,
};
use syncline_model::id::ShardId;

use super::layers::StoreView;
use super::read::require;
use super::tables::{TableBatch, TableName};
use super::{Redb, TransactionFailure};
use crate::intake::{
    IntakeSummary, SUMMARIES, build_batch_key, build_summary_key, encode_batch, read_batch, read_batch_key,
    read_header, read_summary_key,
};
use crate::keys;

const ROW: &str = "a row of the intake";

#[async_trait]
impl IntakeStore for Redb {
    /// Needs no mark: this store neither repeats nor loses a write.
    async fn push_batch(
        &self,
        queue: &IntakeQueue,
        _mark: &PushMark,
        batch: Option<&IntakeBatch>,
        bytes_max: u64,
    ) -> Result<PushResult, IntakeStoreError> {
        let (queue, value) = (queue.clone(), batch.map(encode_batch));
        let weight = value.as_ref().map_or(0, Vec::len);
        Ok(self.write(weight, move |tables| push(tables, &queue, value.as_deref(), bytes_max)).await?)
    }

    async fn read_batches(
        &self,
        queue: &IntakeQueue,
        after: u64,
        requests: u64,
        bytes: u64,
    ) -> Result<Vec<QueuedBatch>, IntakeStoreError> {
        let queue = queue.clone();
        Ok(self.read(move |view| read(view, &queue, after, (requests, bytes))).await?)
    }

    async fn remove_batches(
        &self,
        queue: &IntakeQueue,
        ids: &[IntakeBatchId],
    ) -> Result<(), IntakeStoreError> {
        let (queue, ids) = (queue.clone(), ids.to_vec());
        Ok(self.write(64 * ids.len(), move |tables| remove(tables, &queue, &ids)).await?)
    }

    async fn list_queues(
        &self,
        homes: &[ShardId],
    ) -> Result<Vec<(IntakeQueue, IntakeDepth)>, IntakeStoreError> {
        let mut queues = self.read(list).await?;
        queues.retain(|(queue, _)| homes.contains(&queue.home));
        Ok(queues)
    }
}

fn load_summary(tables: &mut TableBatch, key: &[u8]) -> Result<IntakeSummary, TransactionFailure> {
    Ok(tables
        .get(TableName::Meta, key, IntakeSummary::read)?
        .map(|row| require(row, ROW))
        .transpose()?
        .unwrap_or_default())
}

fn push(
    tables: &mut TableBatch,
    queue: &IntakeQueue,
    value: Option<&[u8]>,
    bytes_max: u64,
) -> Result<PushResult, TransactionFailure> {
    let key = build_summary_key(queue);
    let mut summary = load_summary(tables, &key)?;
    if let Some(value) = value {
        summary.add(summary.last + 1, value);
        if summary.bytes > bytes_max {
            return Ok(PushResult::Full);
        }
        tables.insert(TableName::Meta, &build_batch_key(queue, summary.last), value)?;
        tables.put(TableName::Meta, &key, &summary.encode());
    }
    Ok(PushResult::Stored(summary.last))
}

fn remove(
    tables: &mut TableBatch,
    queue: &IntakeQueue,
    ids: &[IntakeBatchId],
) -> Result<(), TransactionFailure> {
    let summary_key = build_summary_key(queue);
    let mut summary = load_summary(tables, &summary_key)?;
    for id in ids {
        let key = build_batch_key(queue, id.position);
        if let Some(((checksum, requests, _), bytes)) =
            tables.get(TableName::Meta, &key, |value| (read_header(value), value.len()))?
            && checksum == id.checksum
        {
            tables.remove(TableName::Meta, &key);
            summary.requests = summary.requests.saturating_sub(requests.into());
            summary.bytes = summary.bytes.saturating_sub(bytes as u64);
            summary.drained += u64::from(requests);
        }
    }
    let (from, to) = (build_batch_key(queue, summary.first), build_batch_key(queue, u64::MAX));
    if let Some(first) = tables.keys(TableName::Meta, &from, &to, 1)?.first() {
        summary.first = require(read_batch_key(first), ROW)?.1;
    } else {
        (summary.requests, summary.bytes, summary.first) = (0, 0, summary.last + 1);
    }
    tables.put(TableName::Meta, &summary_key, &summary.encode());
    Ok(())
}

fn read(
    view: &StoreView<'_>,
    queue: &IntakeQueue,
    after: u64,
    (requests, bytes): (u64, u64),
) -> Result<Vec<QueuedBatch>, TransactionFailure> {
    let table = view.table(TableName::Meta)?;
    let Some(summary) = table.get(&build_summary_key(queue), IntakeSummary::read)? else {
        return Ok(Vec::new());
    };
    let from = build_batch_key(queue, require(summary, ROW)?.first.max(after + 1));
    let to = build_batch_key(queue, u64::MAX);
    let (mut rows, mut found, mut sum) =
        (table.seek(&from, Some(&to))?, Vec::new(), IntakeSummary::default());
    while sum.requests < requests
        && sum.bytes < bytes
        && let Some((key, value)) = rows.row()
    {
        if let Some(value) = value {
            sum.add(require(read_batch_key(key), ROW)?.1, value);
            found.push(read_batch(sum.last, value));
        }
        rows.advance()?;
    }
    Ok(found)
}

fn list(view: &StoreView<'_>) -> Result<Vec<(IntakeQueue, IntakeDepth)>, TransactionFailure> {
    let table = view.table(TableName::Meta)?;
    table.scan(SUMMARIES, keys::prefix_end(SUMMARIES).as_deref(), usize::MAX, |key, value| {
        let queue = require(read_summary_key(key), ROW)?;
        let IntakeSummary { requests, bytes, drained, first, last } =
            require(IntakeSummary::read(value), ROW)?;
        let (from, to) = (build_batch_key(&queue, first), build_batch_key(&queue, u64::MAX));
        let mut first = table.scan(&from, Some(&to), 1, |key, value| {
            Ok(Some((require(read_batch_key(key), ROW)?.1, read_header(value).2)))
        })?;
        Ok(Some((queue, IntakeDepth { requests, bytes, drained, first: first.pop(), last })))
    })
}
