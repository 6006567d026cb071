//! Reads a Redis store as a backup: the rows that the embedded store would have, so that there is one format to verify and restore.
//!
//! Redis has no view of one moment across many calls. Each entity is read as of one moment, and entities that pass data on are read before
//! those that get it: a poll's cursor is then never ahead of the messages that it has delivered.

use std::collections::{BTreeMap, HashSet};

use bytes::Bytes;
use futures::future::try_join_all;
use redis::Value;
use syncline_base::codec;
use syncline_base::intake::IntakeStore as _;
use syncline_model::id::{EntityId, ShardId};
use tokio::sync::mpsc;
use xxhash_rust::xxh3::xxh3_64;

use super::functions::FunctionCall;
use super::lists::heads_range;
use super::{Redis, names, reply};
use crate::index::read_list;
use crate::intake::{self, IntakeSummary};
use crate::redb::{BackupWriter, TableName};
use crate::rows::{self, StoredEffect, StoredHead};
use crate::{EntityStore as _, Error, OperationsStore as _, keys};

/// The kinds whose entities hand messages to others and then move on, in the order in which they are read.
const FIRST: [&str; 6] = ["poll", "reconcile", "record_sync", "record_list", "tie_out_run", "quarantine"];

/// The kind that is read last, because messages refer to files that were stored before them. Its records are large.
const LAST: &str = "blob";

/// Number of entities, and of records of one, that are read at a time.
const PAGE: usize = 32;

/// Number of search terms read at a time.
const TERMS_PAGE: usize = 1_000;

/// Number of times that an entity is read, if its oldest records are deleted meanwhile.
const READS_MAX: u32 = 10;

const WHAT: &str = "a backup";

type BytePairs = Vec<(Vec<u8>, Vec<u8>)>;

/// An entity as of one moment.
pub(super) struct ExportedEntity {
    pub(super) id: EntityId,
    pub(super) head: StoredHead,
    pub(super) fields: BytePairs,
    pub(super) exceptions: BytePairs,
    /// Its last records.
    pub(super) records: Vec<Bytes>,
}

/// A backup that is being written.
struct RedisExport<'r> {
    redis: &'r Redis,
    out: &'r mpsc::Sender<Result<Bytes, Error>>,
    writer: BackupWriter,
    counters: BTreeMap<(TableName, Vec<u8>), u64>,
    /// Hashes of the entities that it has.
    entities: HashSet<u64>,
}

impl Redis {
    /// Sends the whole store, until it is done or the receiver is dropped.
    pub(super) async fn export(&self, out: mpsc::Sender<Result<Bytes, Error>>) {
        let (writer, counters, entities) = Default::default();
        if let Err(error) = (RedisExport { redis: self, out: &out, writer, counters, entities }).run().await {
            tracing::warn!(%error, "backup not finished");
            let _ = out.send(Err(error)).await;
        }
    }

    pub(super) async fn call_reading(
        &self,
        shard: ShardId,
        name: &'static str,
        arguments: &[&[u8]],
    ) -> Result<Vec<Value>, Error> {
        let call = FunctionCall::reading(name, self.shared.names.lease(shard));
        let call = arguments.iter().fold(call, FunctionCall::arg);
        reply::read_list(WHAT, self.read_shard(shard, &self.read_command(&call)).await?)
    }

    async fn read_members(
        &self,
        shard: ShardId,
        list: &str,
        range: (&[u8], &[u8]),
        limit: usize,
    ) -> Result<Vec<Vec<u8>>, Error> {
        let mut command = redis::cmd("ZRANGEBYLEX");
        command.arg(self.shared.names.shard_key(shard, list)).arg(range).arg("LIMIT").arg(0).arg(limit);
        let members = reply::read_list(WHAT, self.read_shard(shard, &command).await?)?;
        members.into_iter().map(|member| reply::read_bytes(WHAT, member)).collect()
    }

    pub(super) async fn export_entity(&self, id: EntityId) -> Result<ExportedEntity, Error> {
        for _ in 0..READS_MAX {
            let mut parts =
                self.call_reading(id.shard(), "entity_rows", &[&names::entity(&id)]).await?.into_iter();
            let mut next = || parts.next().unwrap_or(Value::Nil);
            let (fields, exceptions) = (read_pairs(next())?, read_pairs(next())?);
            let count: u64 = reply::read_number(WHAT, next())?;
            let head = fields.iter().find(|(name, _)| name == b"h").map_or(&[][..], |(_, head)| head);
            let head = StoredHead::read(head)?;
            if let Some(records) = self.export_records(&id, head.seq, count).await? {
                return Ok(ExportedEntity { id, head, fields, exceptions, records });
            }
        }
        Err(Error::Corrupt(format!("the records of {id} do not end at its head")))
    }

    /// Reads the `count` records up to number `last`. Returns `None` if some have been deleted since.
    async fn export_records(
        &self,
        id: &EntityId,
        last: u64,
        count: u64,
    ) -> Result<Option<Vec<Bytes>>, Error> {
        let (mut records, mut next) = (Vec::new(), (last + 1).saturating_sub(count));
        while next <= last {
            let limit = usize::try_from(last + 1 - next).unwrap_or(PAGE).min(PAGE);
            let page = match self.records(id, next, limit).await {
                Err(Error::Archived { .. }) => return Ok(None),
                page => page?,
            };
            let first = page
                .first()
                .map(|frame| codec::decode_record(frame))
                .transpose()
                .map_err(rows::decode_error)?;
            if first.is_none_or(|first| first.seq != next) {
                return Ok(None);
            }
            next += page.len() as u64;
            records.extend(page);
        }
        Ok(Some(records))
    }
}

impl RedisExport<'_> {
    async fn run(mut self) -> Result<(), Error> {
        let changes = self.redis.shared.changes_so_far();
        // Nodes note how many messages they have acknowledged. Read later, these counts would be ahead of the records.
        for (key, value) in self.redis.notes().await? {
            self.writer.put(TableName::Meta, &keys::note(&key), value.as_bytes());
        }
        self.add_intake().await?;
        for kind in FIRST {
            self.add_entities(heads_range(kind, None), PAGE, |_| true).await?;
        }
        let all = (b"-".to_vec(), b"+".to_vec());
        self.add_entities(all, PAGE, |kind| kind != LAST && !FIRST.contains(&kind)).await?;
        self.add_entities(heads_range(LAST, None), 2, |_| true).await?;
        for shard in ShardId::all() {
            self.add_terms(shard).await?;
            self.add_counters(shard).await?;
        }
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
        if self.redis.shared.changes_so_far() != changes {
            return Err(Error::Unavailable(
                "a Redis server was replaced during the backup: take it again".to_owned(),
            ));
        }
        send(self.out, self.writer.finish()).await
    }

    async fn send_part(&mut self) -> Result<(), Error> {
        match self.writer.take_part() {
            Some(part) => send(self.out, part).await,
            None => Ok(()),
        }
    }

    /// Adds the requests that wait now. One that is drained meanwhile is in its entity, which is read later.
    async fn add_intake(&mut self) -> Result<(), Error> {
        let homes: Vec<_> = ShardId::all().collect();
        let queues = self.redis.list_queues(&homes).await.map_err(|error| Error::Unavailable(error.0))?;
        for (queue, depth) in queues {
            let mut summary = IntakeSummary::default();
            while summary.last < depth.last {
                let rows = self.redis.read_queue(&queue, summary.last, 4_096, 1 << 20).await?;
                if rows.is_empty() {
                    break;
                }
                for (position, value) in rows {
                    summary.add(position, &value);
                    self.writer.put(TableName::Meta, &intake::build_batch_key(&queue, position), &value);
                }
                self.send_part().await?;
            }
            self.writer.put(TableName::Meta, &intake::build_summary_key(&queue), &summary.encode());
        }
        Ok(())
    }

    async fn add_entities(
        &mut self,
        (from, to): (Vec<u8>, Vec<u8>),
        page: usize,
        wants: fn(&str) -> bool,
    ) -> Result<(), Error> {
        for shard in ShardId::all() {
            let mut from = from.clone();
            loop {
                let mut members = self.redis.read_members(shard, "k", (&from, &to), page).await?;
                // A stub follows the name of its entity.
                for member in &mut members {
                    member.truncate(member.iter().position(|byte| *byte == 0).map_or(0, |zero| zero + 1));
                }
                let ids = members.iter().map(|member| {
                    keys::read_entity(member).ok_or_else(|| rows::corruption_error("an entity"))
                });
                let ids = ids.collect::<Result<Vec<_>, _>>()?.into_iter().filter(|id| wants(id.kind()));
                let redis = self.redis;
                for entity in try_join_all(ids.map(|id| redis.export_entity(id))).await? {
                    self.add_entity(&entity)?;
                    self.send_part().await?;
                }
                let Some(last) = members.last().filter(|_| members.len() == page) else { break };
                from = [b"(", &last[..last.len() - 1], &[1]].concat();
            }
        }
        Ok(())
    }

    fn add_entity(
        &mut self,
        ExportedEntity { id, head, fields, exceptions, records }: &ExportedEntity,
    ) -> Result<(), Error> {
        let (name, owned) = (keys::entity(id), keys::owner_prefix(id, 0));
        self.entities.insert(xxh3_64(&name));
        self.writer.put(TableName::Heads, &name, &head.encode());
        self.count(TableName::Census, keys::status(id.kind(), &head.status), 1);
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

    /// Adds the search terms of a shard, except those of entities that began after it was read.
    async fn add_terms(&mut self, shard: ShardId) -> Result<(), Error> {
        let mut from = b"-".to_vec();
        loop {
            let terms = self.redis.read_members(shard, "T", (&from, b"+"), TERMS_PAGE).await?;
            for term in &terms {
                if keys::read_text(term).is_some_and(|(_, entity)| self.entities.contains(&xxh3_64(entity))) {
                    self.writer.put(TableName::Terms, term, &[]);
                }
            }
            self.send_part().await?;
            let Some(last) = terms.last().filter(|_| terms.len() == TERMS_PAGE) else { return Ok(()) };
            from = [b"(", last.as_slice()].concat();
        }
    }

    async fn add_counters(&mut self, shard: ShardId) -> Result<(), Error> {
        let mut command = redis::cmd("HGETALL");
        command.arg(self.redis.shared.names.shard_key(shard, "b"));
        let tallies = (keys::TALLIES, self.redis.read_shard(shard, &command).await?);
        let months = self.redis.call_reading(shard, "daily_counters", &[]).await?;
        for (kind, counters) in months.into_iter().map(|month| (keys::COUNTS, month)).chain([tallies]) {
            for (name, count) in reply::into_pairs(reply::read_list(WHAT, counters)?) {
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

async fn send(out: &mpsc::Sender<Result<Bytes, Error>>, part: Vec<u8>) -> Result<(), Error> {
    out.send(Ok(part.into()))
        .await
        .map_err(|_dropped| Error::Unavailable("nobody takes it any more".to_owned()))
}

fn read_pairs(value: Value) -> Result<BytePairs, Error> {
    let read = |(name, value)| Ok((reply::read_bytes(WHAT, name)?, reply::read_bytes(WHAT, value)?));
    reply::into_pairs(reply::read_list(WHAT, value)?).map(read).collect()
}
