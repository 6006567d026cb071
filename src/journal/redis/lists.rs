//! Collects lists of entities, exceptions and counters from many shards.

use std::collections::BTreeMap;

use futures::future::try_join_all;
use redis::Value;
use syncline_base::codec::{self, FrameSchema};
use syncline_model::id::{EntityId, SHARDS, ShardId};
use syncline_model::outbox::ExceptionRow;
use syncline_model::time::Timestamp;

use super::functions::FunctionCall;
use super::{Redis, reply, request};
use crate::listed::ExceptionListBuilder;
use crate::{CompactionCounts, Error, ExceptionFilter, IndexRow, JournalHead, keys, rows};

/// Number of entities handled by one call of a compaction.
const COMPACTED_MAX: usize = 64;

/// Number of exceptions read from a shard at a time.
const EXCEPTIONS_PAGE: usize = 128;

/// Returns a range of members in the notation of Redis: those that begin with `prefix`, after `after` if given.
fn member_range(prefix: &[u8], after: Option<&[u8]>) -> (Vec<u8>, Vec<u8>) {
    let from = match after {
        Some(after) if after >= prefix => [b"(", after].concat(),
        _ if prefix.is_empty() => b"-".to_vec(),
        _ => [b"[", prefix].concat(),
    };
    let to = keys::prefix_end(prefix).map_or_else(|| b"+".to_vec(), |end| [b"(", end.as_slice()].concat());
    (from, to)
}

/// Returns the range of the entities of `kind` with keys after `after`.
pub(super) fn heads_range(kind: &str, after: Option<&str>) -> (Vec<u8>, Vec<u8>) {
    let prefix = format!("{kind}/").into_bytes();
    // The member of `after` has a zero there, and then perhaps a stub.
    let after = after.map(|after| [prefix.as_slice(), after.as_bytes(), &[1]].concat());
    member_range(&prefix, after.as_deref())
}

impl Redis {
    /// Returns heads from all shards, in order. Each is asked for a few times its share, and only those that may have more for the rest.
    pub(super) async fn list_heads(
        &self,
        reader: &str,
        kind: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<JournalHead>, Error> {
        let share = limit.min(limit / usize::from(SHARDS) * 2 + 6);
        let shards = self.read_heads(reader, ShardId::all().collect(), kind, after, share).await?;
        let cut = shards.iter().filter(|heads| heads.len() == share).filter_map(|heads| heads.last());
        let mut cut: Vec<EntityId> = cut.map(|last| last.entity.clone()).collect();
        let mut heads: Vec<JournalHead> = shards.into_iter().flatten().collect();
        heads.sort_by(|a, b| a.entity.cmp(&b.entity));
        cut.retain(|last| heads.get(limit - 1).is_none_or(|end| *last < end.entity));
        let rest: Vec<_> = cut
            .iter()
            .map(|last| self.read_heads(reader, vec![last.shard()], kind, Some(last.key()), limit))
            .collect();
        heads.extend(try_join_all(rest).await?.into_iter().flatten().flatten());
        heads.sort_by(|a, b| a.entity.cmp(&b.entity));
        heads.truncate(limit);
        Ok(heads)
    }

    /// Reads up to `limit` heads from each of `shards`.
    async fn read_heads(
        &self,
        reader: &str,
        shards: Vec<ShardId>,
        kind: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<Vec<JournalHead>>, Error> {
        let ((from, to), count) = (heads_range(kind, after), limit.min(1 << 52).to_string());
        let found = self.read_across(shards, reader, &[&from, &to, count.as_bytes()]).await?;
        let merge = |lists| {
            let mut heads: Vec<_> = request::read_heads(lists)?.into_iter().map(|found| found.head).collect();
            heads.sort_by(|a, b| a.entity.cmp(&b.entity));
            heads.truncate(limit);
            Ok(heads)
        };
        found.into_values().map(merge).collect()
    }

    pub(super) async fn find_entities(&self, term: &str, limit: usize) -> Result<Vec<EntityId>, Error> {
        let prefix = keys::term(term);
        let read = |member: &[u8]| {
            keys::read_entity(&member[prefix.len()..]).ok_or_else(|| rows::corruption_error("a term"))
        };
        self.list_members("T", member_range(&prefix, None), limit, read).await
    }

    /// Returns rows of the search index from all shards, in order.
    pub(super) async fn search_index(
        &self,
        prefix: &str,
        after: Option<&IndexRow>,
        limit: usize,
    ) -> Result<Vec<IndexRow>, Error> {
        let range = member_range(prefix.as_bytes(), after.map(IndexRow::key).as_deref());
        self.list_members("w", range, limit, IndexRow::read).await
    }

    /// Returns the first `limit` members in a range of the sorted sets under `key` of all shards.
    async fn list_members<T: Ord>(
        &self,
        key: &str,
        (from, to): (Vec<u8>, Vec<u8>),
        limit: usize,
        read: impl Fn(&[u8]) -> Result<T, Error>,
    ) -> Result<Vec<T>, Error> {
        const WHAT: &str = "a search";
        let count = limit.min(1 << 31).to_string();
        let arguments = [key.as_bytes(), &from, &to, count.as_bytes()];
        let mut found = Vec::new();
        for members in self.read_across(ShardId::all().collect(), "members", &arguments).await?.into_values()
        {
            for member in reply::read_list(WHAT, members)? {
                found.push(read(&reply::read_bytes(WHAT, member)?)?);
            }
        }
        found.sort();
        found.truncate(limit);
        Ok(found)
    }

    pub(super) async fn list_open_exceptions(
        &self,
        filter: &ExceptionFilter,
    ) -> Result<Vec<ExceptionRow>, Error> {
        let shards = ShardId::all().filter(|shard| filter.has_shard(*shard)).collect();
        let pages = self.read_exceptions(shards, filter, filter.after.as_deref().map(str::as_bytes)).await?;
        let asked = pages.into_iter().map(|(shard, page)| self.list_shard_exceptions(shard, filter, page));
        let mut found: Vec<_> = try_join_all(asked).await?.into_iter().flatten().collect();
        found.sort_by_cached_key(ExceptionRow::id);
        // Each shard's list was filled up to the limits, so cutting the combined list there leaves out nothing in between.
        let mut listed = ExceptionListBuilder::new(filter);
        for row in found {
            listed.add(row);
        }
        Ok(listed.into_rows())
    }

    /// Reads a page of exceptions with their ids from each of `shards`.
    async fn read_exceptions(
        &self,
        shards: Vec<ShardId>,
        filter: &ExceptionFilter,
        after: Option<&[u8]>,
    ) -> Result<BTreeMap<ShardId, Value>, Error> {
        let prefix = filter.kind.as_ref().map_or_default(|kind| format!("{kind}/"));
        let (from, to) = member_range(prefix.as_bytes(), after);
        self.read_across(shards, "exceptions", &[&from, &to, EXCEPTIONS_PAGE.to_string().as_bytes()]).await
    }

    /// Lists the exceptions of a shard, given their first page.
    async fn list_shard_exceptions(
        &self,
        shard: ShardId,
        filter: &ExceptionFilter,
        mut page: Value,
    ) -> Result<Vec<ExceptionRow>, Error> {
        const WHAT: &str = "exceptions";
        let mut listed = ExceptionListBuilder::new(filter);
        loop {
            let (ids, frames): (Vec<_>, Vec<_>) = reply::into_pairs(reply::read_list(WHAT, page)?).unzip();
            for frame in frames.into_iter().filter(|frame| *frame != Value::Nil) {
                let frame = reply::read_bytes(WHAT, frame)?;
                listed.add(codec::decode(FrameSchema::ExceptionRow, &frame).map_err(rows::decode_error)?);
            }
            let Some(last) = ids.into_iter().nth(EXCEPTIONS_PAGE - 1).filter(|_| !listed.is_full()) else {
                return Ok(listed.into_rows());
            };
            let last = reply::read_bytes(WHAT, last)?;
            let mut next = self.read_exceptions(vec![shard], filter, Some(&last)).await?;
            page = next.remove(&shard).unwrap_or(Value::Nil);
        }
    }

    pub(super) async fn count_entities(
        &self,
        shards: Vec<ShardId>,
    ) -> Result<BTreeMap<(String, String), u64>, Error> {
        let split = |(name, count): (String, u64)| {
            let (kind, status) = name.split_once('\0').ok_or_else(|| rows::corruption_error("the census"))?;
            Ok(((kind.to_owned(), status.to_owned()), count))
        };
        self.sum_counters_in(shards, "census", "").await?.into_iter().map(split).collect()
    }

    /// Adds up the counters under `key` of all shards.
    pub(super) async fn sum_counters(&self, key: &str) -> Result<BTreeMap<String, u64>, Error> {
        self.sum_counters_in(ShardId::all().collect(), "counters", key).await
    }

    async fn sum_counters_in(
        &self,
        shards: Vec<ShardId>,
        reader: &str,
        key: &str,
    ) -> Result<BTreeMap<String, u64>, Error> {
        const WHAT: &str = "a counter";
        let mut sums = BTreeMap::new();
        for value in self.read_across(shards, reader, &[key.as_bytes()]).await?.into_values() {
            for (name, count) in reply::into_pairs(reply::read_list(WHAT, value)?) {
                let count: u64 = reply::read_number(WHAT, count)?;
                *sums.entry(reply::read_text(WHAT, name)?).or_default() += count;
            }
        }
        Ok(sums)
    }

    /// Compacts the held shards. Deletes records only of `kinds`, if they are given.
    pub(super) async fn compact_held(
        &self,
        now: Timestamp,
        ended_before: Timestamp,
        kinds: Option<&[String]>,
    ) -> Result<CompactionCounts, Error> {
        let mut compacted = CompactionCounts::default();
        for shard in self.list_held() {
            self.compact_shard(shard, now, ended_before, kinds, &mut compacted).await?;
        }
        Ok(compacted)
    }

    async fn compact_shard(
        &self,
        shard: ShardId,
        now: Timestamp,
        ended_before: Timestamp,
        kinds: Option<&[String]>,
        compacted: &mut CompactionCounts,
    ) -> Result<(), Error> {
        const WHAT: &str = "compact";
        let mut passed = 0_u64;
        loop {
            let mut call = FunctionCall::writing("compact", self.shared.names.lease(shard));
            request::push_time(&mut call, now);
            call.push_number(ended_before.0).push_number(COMPACTED_MAX).push_number(passed);
            if let Some(kinds) = kinds {
                call.push(format!("/{}/", kinds.join("/")));
            }
            let mut parts = reply::read_list(WHAT, self.write_shard(shard, call).await?)?.into_iter();
            let mut next = || reply::read_number::<u64>(WHAT, parts.next().unwrap_or(Value::Nil));
            compacted.dedup += next()?;
            compacted.records += next()?;
            let more = next()? == 1;
            passed = next()?;
            if !more {
                return Ok(());
            }
        }
    }
}
