//! Reads the rows of a backup from Redis, page by page: heads, whole entities, terms and counters.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use bytes::Bytes;
use redis::Value;
use syncline_base::codec;
use syncline_model::id::{EntityId, ShardId};

use super::functions::FunctionCall;
use super::{Redis, names, reply};
use crate::rows::{self, StoredHead};
use crate::{EntityStore as _, Error};

/// Number of entities, and of records of one, that are read at a time.
pub(super) const PAGE: usize = 32;

/// Number of times that an entity is read, if its oldest records are deleted meanwhile.
const READS_MAX: u32 = 10;

pub(super) const WHAT: &str = "a backup";

type BytePairs = Vec<(Vec<u8>, Vec<u8>)>;

/// The state that a read gives.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ReadMoment {
    Present,
    /// The state at the backup's mark. Only valid if the mark is still there afterwards.
    Marked,
}

/// An entity as of one moment.
pub(super) struct ExportedEntity {
    pub(super) id: EntityId,
    pub(super) head: StoredHead,
    pub(super) fields: BytePairs,
    pub(super) exceptions: BytePairs,
    /// Its last records.
    pub(super) records: Vec<Bytes>,
}

/// The pages of heads and stubs in a range of one shard.
pub(super) struct HeadPages {
    shard: ShardId,
    moment: ReadMoment,
    /// The start of the next page; `None` after the last one.
    from: Option<Vec<u8>>,
    to: Vec<u8>,
    has_stub_list: bool,
}

impl HeadPages {
    pub(super) fn new(shard: ShardId, moment: ReadMoment, (from, to): (Vec<u8>, Vec<u8>)) -> Self {
        Self { shard, moment, from: Some(from), to, has_stub_list: true }
    }

    /// Leaves out the list that has only stubs. The other list may have some too.
    pub(super) fn without_stub_list(self) -> Self {
        Self { has_stub_list: false, ..self }
    }

    /// Returns the next page, in order. It is empty only at the end.
    pub(super) async fn read_next(&mut self, redis: &Redis) -> Result<Vec<(EntityId, StoredHead)>, Error> {
        let mut heads = Vec::new();
        while heads.is_empty()
            && let Some(from) = self.from.take()
        {
            let arguments: [&[u8]; 3] = [&from, &self.to, if self.has_stub_list { b"1" } else { b"0" }];
            let (found, next) =
                redis.read_backup_page(self.shard, "backup_heads", self.moment, &arguments).await?;
            for (entity, head) in read_pairs(found)? {
                heads.push((reply::read_entity(WHAT, &entity)?, StoredHead::read(&head)?));
            }
            self.from = next;
        }
        heads.sort_by(|a, b| a.0.cmp(&b.0));
        Ok(heads)
    }
}

/// The heads and stubs of all shards at the mark, in the order of their names.
pub(super) struct HeadMerge {
    /// For each shard: its pages, and the rest of the last one.
    shards: Vec<(HeadPages, std::vec::IntoIter<(EntityId, StoredHead)>)>,
    /// The first name of each shard that has one left, with the shard's place.
    firsts: BinaryHeap<Reverse<(EntityId, usize)>>,
    /// The places of the shards that are not in `firsts` yet.
    unlisted: Vec<usize>,
}

impl HeadMerge {
    pub(super) fn new() -> Self {
        let open = |shard| (HeadPages::new(shard, ReadMoment::Marked, all_names()), Vec::new().into_iter());
        let shards: Vec<_> = ShardId::all().map(open).collect();
        Self { unlisted: (0..shards.len()).collect(), shards, firsts: BinaryHeap::new() }
    }

    pub(super) async fn read_next(&mut self, redis: &Redis) -> Result<Option<(EntityId, StoredHead)>, Error> {
        while let Some(place) = self.unlisted.pop() {
            let (pages, rest) = &mut self.shards[place];
            if rest.as_slice().is_empty() {
                *rest = pages.read_next(redis).await?.into_iter();
            }
            self.firsts.extend(rest.as_slice().first().map(|(id, _)| Reverse((id.clone(), place))));
        }
        let Some(Reverse((_, place))) = self.firsts.pop() else { return Ok(None) };
        self.unlisted.push(place);
        Ok(self.shards[place].1.next())
    }
}

/// Returns the range of all entities.
pub(super) fn all_names() -> (Vec<u8>, Vec<u8>) {
    (b"-".to_vec(), b"+".to_vec())
}

impl Redis {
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

    /// Calls one of the reads in `backup.lua`.
    pub(super) async fn read_at(
        &self,
        shard: ShardId,
        name: &'static str,
        moment: ReadMoment,
        arguments: &[&[u8]],
    ) -> Result<std::vec::IntoIter<Value>, Error> {
        let moment: &[u8] = match moment {
            ReadMoment::Present => b"present",
            ReadMoment::Marked => b"marked",
        };
        Ok(self.call_reading(shard, name, &[&[moment], arguments].concat()).await?.into_iter())
    }

    /// Returns a page, and the start of the next one if there may be one.
    pub(super) async fn read_backup_page(
        &self,
        shard: ShardId,
        name: &'static str,
        moment: ReadMoment,
        arguments: &[&[u8]],
    ) -> Result<(Value, Option<Vec<u8>>), Error> {
        let mut parts = self.read_at(shard, name, moment, arguments).await?;
        let found = parts.next().unwrap_or(Value::Nil);
        Ok((found, parts.next().map(|next| reply::read_bytes(WHAT, next)).transpose()?))
    }

    /// Reads an entity as it is now.
    pub(super) async fn export_entity(&self, id: EntityId) -> Result<ExportedEntity, Error> {
        self.export_entity_at(id, ReadMoment::Present).await
    }

    pub(super) async fn export_entity_at(
        &self,
        id: EntityId,
        moment: ReadMoment,
    ) -> Result<ExportedEntity, Error> {
        for _ in 0..READS_MAX {
            let mut parts = self.read_at(id.shard(), "entity_rows", moment, &[&names::entity(&id)]).await?;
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

fn read_pairs(value: Value) -> Result<BytePairs, Error> {
    let read = |(name, value)| Ok((reply::read_bytes(WHAT, name)?, reply::read_bytes(WHAT, value)?));
    reply::into_pairs(reply::read_list(WHAT, value)?).map(read).collect()
}
