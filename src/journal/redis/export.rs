//! Writes a Redis store as a backup: the rows that the embedded store would have, so that there is one format to verify and restore.
//!
//! Under a [`BackupMark`], all rows are of one moment. Nodes of 0.4 know no mark. Beside them, each entity is read as of a moment of its
//! own, and entities that pass data on are read before those that get it: a poll's cursor is then never ahead of the messages that it has
//! delivered.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::try_join_all;
use redis::Value;
use syncline_base::intake::{IntakeQueue, IntakeStore as _};
use syncline_model::id::{EntityId, SHARDS, ShardId};
use tokio::sync::mpsc;
use xxhash_rust::xxh3::xxh3_64;

use super::export_reads::{ExportedEntity, HeadMerge, HeadPages, PAGE, ReadMoment, WHAT, all_names};
use super::lists::heads_range;
use super::mark::{BackupMark, LOCK_SHARD};
use super::{PAUSE, Redis, reply};
use crate::index::read_list;
use crate::intake::{self, IntakeSummary};
use crate::redb::{BackupWriter, TableName};
use crate::rows::{self, StoredEffect, StoredHead};
use crate::{BackupParts, EntityStore as _, Error, OperationsStore as _, keys};

/// The kinds whose entities hand messages to others and then move on, in the order in which they are read without a mark.
const FIRST: [&str; 6] = ["poll", "reconcile", "record_sync", "record_list", "tie_out_run", "quarantine"];

/// The kind that is read last without a mark, because messages refer to files that were stored before them. Its records are large.
const BLOB: &str = "blob";

/// The time after a failover in which the nodes write again what it has lost. A moment within it could lack a letter.
const RECOVERY: Duration = Duration::from_secs(5);

/// The time for which a part waits for its receiver. An abandoned backup would keep its mark.
const PATIENCE: Duration = Duration::from_mins(1);

/// A backup that is being written.
pub(super) struct RedisExport {
    redis: Arc<Redis>,
    out: mpsc::Sender<Result<Bytes, Error>>,
    /// How often a server was replaced before the backup.
    changes: u64,
    moment: ReadMoment,
    writer: BackupWriter,
    counters: BTreeMap<(TableName, Vec<u8>), u64>,
    /// Hashes of the entities that it has, if it has no mark.
    entities: HashSet<u64>,
}

impl RedisExport {
    /// Starts a backup of one moment. Returns `None` if a node of 0.4 holds a shard.
    pub(super) async fn start_marked(redis: Arc<Redis>) -> Result<Option<BackupParts>, Error> {
        while redis.shared.has_changed_within(RECOVERY) {
            tokio::time::sleep(PAUSE).await;
        }
        let (export, parts) = Self::open(redis, ReadMoment::Marked).await?;
        let Some(mark) = BackupMark::place(&export.redis).await? else { return Ok(None) };
        tokio::spawn(export.run(Some(mark)));
        Ok(Some(parts))
    }

    /// Starts a backup in which each entity is of a moment of its own.
    pub(super) async fn start_unmarked(redis: Arc<Redis>) -> Result<BackupParts, Error> {
        let (export, parts) = Self::open(redis, ReadMoment::Present).await?;
        tokio::spawn(export.run(None));
        Ok(parts)
    }

    async fn open(redis: Arc<Redis>, moment: ReadMoment) -> Result<(Self, BackupParts), Error> {
        let (changes, mut writer) = (redis.shared.changes_so_far(), BackupWriter::default());
        // Nodes note how many messages they have acknowledged. Read later, these counts would be ahead of the records.
        for (key, value) in redis.notes().await? {
            writer.put(TableName::Meta, &keys::note(&key), value.as_bytes());
        }
        let ((out, parts), (counters, entities)) = (mpsc::channel(4), Default::default());
        Ok((Self { redis, out, changes, moment, writer, counters, entities }, parts))
    }

    /// Sends the whole store, until it is done or the receiver is dropped.
    async fn run(mut self, mark: Option<BackupMark>) {
        let added = match &mark {
            None => self.add_by_entity().await,
            Some(mark) => {
                let added = tokio::select! {
                    added = self.add_moment(mark) => added,
                    error = mark.keep() => Err(error),
                };
                mark.remove().await;
                added
            }
        };
        if let Err(error) = self.finish(added).await {
            tracing::warn!(%error, "backup not finished");
            let _ = self.out.send(Err(error)).await;
        }
    }

    async fn finish(&mut self, mut added: Result<(), Error>) -> Result<(), Error> {
        if added.is_ok() {
            added = self.add_shared_rows().await;
        }
        // This is also the cause of most other errors that come with it.
        if self.redis.shared.changes_so_far() != self.changes {
            return Err(Error::Unavailable(
                "a Redis server was replaced during the backup: take it again".to_owned(),
            ));
        }
        added?;
        let last = std::mem::take(&mut self.writer).finish();
        self.send(last).await
    }

    async fn add_moment(&mut self, mark: &BackupMark) -> Result<(), Error> {
        // Rows that arrive in order fill the pages of the backup's file. Most of a large store are stubs.
        let (mut heads, mut stored) = (HeadMerge::new(), vec![0; usize::from(SHARDS)]);
        while let Some((id, head)) = heads.read_next(&self.redis).await? {
            stored[usize::from(id.shard().0)] += usize::from(head.place.is_none());
            self.add_head(&id, &head);
            self.send_part().await?;
        }
        // A drained backlog stays in memory until the mark leaves its shard.
        let mut shards: Vec<_> = ShardId::all().collect();
        shards.sort_by_key(|shard| {
            (*shard == LOCK_SHARD, mark.queues.iter().all(|(queue, _)| queue.home != *shard))
        });
        for shard in shards {
            for (queue, last) in &mark.queues {
                if queue.home == shard {
                    self.add_queue(queue, *last).await?;
                }
            }
            let pages = HeadPages::new(shard, self.moment, all_names()).without_stub_list();
            let count = self.add_entities(pages, |_, head| head.place.is_none()).await?;
            self.add_terms_and_counters(shard).await?;
            mark.finish_shard(shard).await?;
            // A node of 0.4 needs no lease to bring an entity back from the archive.
            if count != stored[usize::from(shard.0)] {
                return Err(Error::Unavailable(format!(
                    "a node of release 0.4 changed shard {shard} during the backup: take it again"
                )));
            }
        }
        Ok(())
    }

    async fn add_by_entity(&mut self) -> Result<(), Error> {
        // A request that is drained meanwhile is in its entity, which is read later.
        let shards: Vec<_> = ShardId::all().collect();
        let queues = self.redis.list_queues(&shards).await.map_err(|error| Error::Unavailable(error.0))?;
        for (queue, depth) in queues {
            self.add_queue(&queue, depth.last).await?;
        }
        for kind in FIRST.map(Some).into_iter().chain([None, Some(BLOB)]) {
            let range = kind.map_or_else(all_names, |kind| heads_range(kind, None));
            let wants = move |id: &EntityId, _: &StoredHead| {
                kind.is_some() || (id.kind() != BLOB && !FIRST.contains(&id.kind()))
            };
            for shard in &shards {
                self.add_entities(HeadPages::new(*shard, self.moment, range.clone()), wants).await?;
            }
        }
        for shard in shards {
            self.add_terms_and_counters(shard).await?;
        }
        Ok(())
    }

    /// Adds the rows that may be newer than the entities, and the sums of the counters.
    async fn add_shared_rows(&mut self) -> Result<(), Error> {
        for holding in self.redis.holdings().await? {
            self.writer.put(
                TableName::Epochs,
                &keys::shard(holding.shard),
                &keys::encode_epoch(holding.epoch, None),
            );
        }
        for ((kind, version), text) in self.redis.definitions().await? {
            self.writer.put(TableName::Definitions, &keys::definition(&kind, version), text.as_bytes());
        }
        for ((table, key), count) in &self.counters {
            self.writer.put(*table, key, &count.to_be_bytes());
        }
        Ok(())
    }

    async fn send_part(&mut self) -> Result<(), Error> {
        match self.writer.take_part() {
            Some(part) => self.send(part).await,
            None => Ok(()),
        }
    }

    async fn send(&self, part: Vec<u8>) -> Result<(), Error> {
        let sent = self.out.send_timeout(Ok(part.into()), PATIENCE).await;
        sent.map_err(|_not_taken| Error::Unavailable("nobody takes the backup any more".to_owned()))
    }

    /// Adds the requests of a queue up to the position `last`.
    async fn add_queue(&mut self, queue: &IntakeQueue, last: u64) -> Result<(), Error> {
        let (mut summary, mut positions) = (IntakeSummary::default(), BTreeSet::new());
        let mut add = |writer: &mut BackupWriter, position: u64, value: &[u8]| {
            if position <= last && positions.insert(position) {
                summary.add(position, value);
                writer.put(TableName::Meta, &intake::build_batch_key(queue, position), value);
            }
        };
        let mut after = 0;
        while after < last {
            let rows = self.redis.read_queue(queue, after, 4_096, 1 << 20).await?;
            after = rows.last().map_or(last, |(position, _)| *position);
            for (position, value) in rows {
                add(&mut self.writer, position, &value);
            }
            self.send_part().await?;
        }
        // Those that were drained before they were read have been saved by now.
        let mut number = 0_u64;
        while self.moment == ReadMoment::Marked {
            let place = number.to_string();
            let mut saved =
                self.redis.read_at(queue.home, "saved_batch", self.moment, &[place.as_bytes()]).await?;
            let (Some(source), Some(position), Some(value)) = (saved.next(), saved.next(), saved.next())
            else {
                break;
            };
            if reply::read_text(WHAT, source)? == *queue.source {
                add(&mut self.writer, reply::read_number(WHAT, position)?, &reply::read_bytes(WHAT, value)?);
            }
            self.send_part().await?;
            number += 1;
        }
        summary.last = positions.last().copied().unwrap_or(0);
        self.writer.put(TableName::Meta, &intake::build_summary_key(queue), &summary.encode());
        Ok(())
    }

    /// Adds the entities that are wanted, and returns their number. Under a mark, their heads are in the backup already.
    async fn add_entities(
        &mut self,
        mut pages: HeadPages,
        wants: impl Fn(&EntityId, &StoredHead) -> bool,
    ) -> Result<usize, Error> {
        let (redis, moment, mut count) = (self.redis.clone(), self.moment, 0);
        loop {
            let mut page = pages.read_next(&redis).await?;
            if page.is_empty() {
                return Ok(count);
            }
            page.retain(|(id, head)| wants(id, head));
            count += page.len();
            for (id, stub) in page.extract_if(.., |(_, head)| head.place.is_some()) {
                self.add_head(&id, &stub);
            }
            self.send_part().await?;
            let at_once = if page.iter().any(|(id, _)| id.kind() == BLOB) { 2 } else { PAGE };
            for heads in page.chunks(at_once) {
                let reads: Vec<_> =
                    heads.iter().map(|(id, _)| redis.export_entity_at(id.clone(), moment)).collect();
                for entity in try_join_all(reads).await? {
                    if moment == ReadMoment::Present {
                        self.add_head(&entity.id, &entity.head);
                    }
                    self.add_rows(&entity)?;
                    self.send_part().await?;
                }
            }
        }
    }

    /// Adds the head of an entity, or its stub.
    fn add_head(&mut self, id: &EntityId, head: &StoredHead) {
        let name = keys::entity(id);
        if self.moment == ReadMoment::Present {
            self.entities.insert(xxh3_64(&name));
        }
        self.writer.put(TableName::Heads, &name, &head.encode());
        for counter in head.list_census_keys(id.kind()) {
            self.count(TableName::Census, counter, 1);
        }
    }

    /// Adds all of an entity but its head.
    fn add_rows(
        &mut self,
        ExportedEntity { id, head, fields, exceptions, records }: &ExportedEntity,
    ) -> Result<(), Error> {
        let (name, owned) = (keys::entity(id), keys::owner_prefix(id, 0));
        if head.ended && !records.is_empty() {
            self.writer.put(TableName::Ended, &keys::time_key(head.updated_at, &name), &[]);
        }
        for (seq, frame) in (head.seq + 1 - records.len() as u64..).zip(records) {
            self.writer.put(TableName::Records, &keys::record(&owned, seq), frame);
        }
        for (key, value) in exceptions {
            self.writer.put(TableName::Exceptions, key, value);
        }
        for (field, value) in fields {
            let broken = || rows::corruption_error(&id.to_string());
            let (kind, rest) = field.split_first().ok_or_else(broken)?;
            let key = [owned.as_slice(), rest].concat();
            match kind {
                b'h' => {}
                b's' => self.writer.put(TableName::Snapshots, &key, value),
                b'd' => {
                    self.writer.put(TableName::Dedup, &key, value);
                    if let (Some(expires), _) = rows::read_dedup(value).ok_or_else(broken)? {
                        self.writer.put(TableName::DedupExpiry, &keys::time_key(expires, &key), &[]);
                    }
                }
                b'o' => {
                    // The functions change flags and due time only in front of the encoded progress.
                    let ([_, called_off], stored) = value.split_first_chunk().ok_or_else(broken)?;
                    let mut effect = StoredEffect::read(stored)?;
                    (effect.progress.due, effect.progress.called_off) = (effect.due, *called_off == 1);
                    self.writer.put(TableName::Outbox, &key, &effect.encode()?);
                    self.writer.put(
                        TableName::OutboxDue,
                        &keys::effect_due(&effect.connector, effect.due, &key),
                        &[],
                    );
                    self.count(TableName::Depths, keys::connector(&effect.connector), 1);
                }
                b't' => {
                    let (due, _) = keys::read_time(value).ok_or_else(broken)?;
                    self.writer.put(TableName::Timers, &key, value);
                    self.writer.put(TableName::TimersDue, &keys::time_key(due, &key), &[]);
                }
                b'w' => {
                    self.writer.put(TableName::Terms, &keys::index_list(id), value);
                    for row in read_list(value).ok_or_else(broken)? {
                        self.writer.put(TableName::Terms, &keys::index_key(row), &[]);
                    }
                }
                _ => return Err(broken()),
            }
        }
        Ok(())
    }

    async fn add_terms_and_counters(&mut self, shard: ShardId) -> Result<(), Error> {
        let mut next = Some(b"-".to_vec());
        while let Some(from) = next.take() {
            let terms;
            (terms, next) = self.redis.read_backup_page(shard, "backup_terms", self.moment, &[&from]).await?;
            for term in reply::read_list(WHAT, terms)? {
                let term = reply::read_bytes(WHAT, term)?;
                // Without a mark, the term's entity may have begun after its shard was read.
                if self.moment == ReadMoment::Marked
                    || keys::read_text(&term)
                        .is_some_and(|(_, owner)| self.entities.contains(&xxh3_64(owner)))
                {
                    self.writer.put(TableName::Terms, &term, &[]);
                }
            }
            self.send_part().await?;
        }
        let mut lists = self.redis.read_at(shard, "backup_counters", self.moment, &[]).await?;
        for kind in [keys::TALLIES, keys::COUNTS] {
            for (name, count) in
                reply::into_pairs(reply::read_list(WHAT, lists.next().unwrap_or(Value::Nil))?)
            {
                let key = keys::status(kind, &reply::read_text(WHAT, name)?);
                self.count(TableName::Census, key, reply::read_number(WHAT, count)?);
            }
        }
        Ok(())
    }

    fn count(&mut self, table: TableName, key: Vec<u8>, by: u64) {
        *self.counters.entry((table, key)).or_default() += by;
    }
}
