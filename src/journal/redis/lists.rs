//! Collects lists of entities, exceptions and due work from many shards.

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

/// Something due: its time, its shard, and its name there, `entity\0name`.
pub(super) type DueItem = (Timestamp, ShardId, Vec<u8>);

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
    /// Lists the due items of the list `what` in all held shards, longest due first.
    pub(super) async fn list_due(
        &self,
        what: &str,
        now: Timestamp,
        limit: usize,
    ) -> Result<Vec<DueItem>, Error> {
        self.list_due_in(self.list_held(), what, now, limit).await
    }

    pub(super) async fn list_due_in(
        &self,
        shards: Vec<ShardId>,
        what: &str,
        now: Timestamp,
        limit: usize,
    ) -> Result<Vec<DueItem>, Error> {
        let asked = shards.into_iter().map(|shard| async move {
            let mut command = redis::cmd("ZRANGE");
            command.arg(self.shared.names.shard_key(shard, what)).arg("-inf").arg(now.0).arg("BYSCORE");
            command.arg("LIMIT").arg(0).arg(limit.min(1 << 31)).arg("WITHSCORES");
            let found = reply::read_list("what is due", self.read_trusted(shard, &command).await?)?;
            reply::into_pairs(found)
                .map(|(member, due)| {
                    Ok((request::read_score(due)?, shard, reply::read_bytes("what is due", member)?))
                })
                .collect::<Result<Vec<DueItem>, Error>>()
        });
        let mut due: Vec<DueItem> = try_join_all(asked).await?.into_iter().flatten().collect();
        due.sort();
        due.truncate(limit);
        Ok(due)
    }

    /// Reads the rows of due items, and skips those that no longer exist.
    pub(super) async fn read_rows<T>(
        &self,
        kind: &str,
        due: Vec<DueItem>,
        read: impl Fn(&[u8]) -> Result<T, Error>,
    ) -> Result<Vec<T>, Error> {
        let asked = due.iter().map(|(_, shard, member)| async move {
            let zero = member
                .iter()
                .position(|byte| *byte == 0)
                .ok_or_else(|| rows::corruption_error("what is due"))?;
            let (entity, name) = (&member[..zero], &member[zero + 1..]);
            let key = [self.shared.names.shard_key(*shard, "e:").as_bytes(), entity].concat();
            let mut command = redis::cmd("HGET");
            command.arg(key).arg([kind.as_bytes(), name].concat());
            self.read_trusted(*shard, &command).await
        });
        let found = try_join_all(asked).await?.into_iter().filter(|value| *value != Value::Nil);
        found.map(|value| read(&reply::read_bytes("what is due", value)?)).collect()
    }

    /// Returns when the next item of the list `what` becomes due after `now`, in all shards held.
    pub(super) async fn find_next_due(&self, what: &str, now: Timestamp) -> Result<Option<Timestamp>, Error> {
        let asked = self.list_held().into_iter().map(|shard| async move {
            let mut command = redis::cmd("ZRANGE");
            command
                .arg(self.shared.names.shard_key(shard, what))
                .arg(format!("({}", now.0))
                .arg("+inf")
                .arg("BYSCORE");
            command.arg("LIMIT").arg(0).arg(1).arg("WITHSCORES");
            let found = reply::read_list("what is due next", self.read_trusted(shard, &command).await?)?;
            found.into_iter().nth(1).map(request::read_score).transpose()
        });
        Ok(try_join_all(asked).await?.into_iter().flatten().min())
    }

    /// Returns heads from all shards, in order. Each is asked for a few times its share, and only those that may have more for the rest.
    pub(super) async fn list_heads(
        &self,
        kind: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<JournalHead>, Error> {
        let share = limit.min(limit / usize::from(SHARDS) * 2 + 6);
        let shards =
            try_join_all(ShardId::all().map(|shard| self.list_shard_heads(shard, kind, after, share)))
                .await?;
        let cut = shards.iter().filter(|heads| heads.len() == share).filter_map(|heads| heads.last());
        let mut cut: Vec<EntityId> = cut.map(|last| last.entity.clone()).collect();
        let mut heads: Vec<JournalHead> = shards.into_iter().flatten().collect();
        heads.sort_by(|a, b| a.entity.cmp(&b.entity));
        cut.retain(|last| heads.get(limit - 1).is_none_or(|end| *last < end.entity));
        let rest: Vec<_> = cut
            .iter()
            .map(|last| self.list_shard_heads(last.shard(), kind, Some(last.key()), limit))
            .collect();
        heads.extend(try_join_all(rest).await?.into_iter().flatten());
        heads.sort_by(|a, b| a.entity.cmp(&b.entity));
        heads.truncate(limit);
        Ok(heads)
    }

    async fn list_shard_heads(
        &self,
        shard: ShardId,
        kind: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<JournalHead>, Error> {
        let (from, to) = heads_range(kind, after);
        let mut call = FunctionCall::reading("heads", self.shared.names.lease(shard)).arg(from).arg(to);
        call.push_number(limit.min(1 << 52));
        request::read_heads(self.read_shard(shard, &self.read_command(&call)).await?)
    }

    pub(super) async fn find_entities(&self, term: &str, limit: usize) -> Result<Vec<EntityId>, Error> {
        let prefix = keys::term(term);
        let (from, to) = member_range(&prefix, None);
        let (prefix, from, to) = (&prefix, &from, &to);
        let asked = ShardId::all().map(|shard| async move {
            let mut command = redis::cmd("ZRANGEBYLEX");
            command.arg(self.shared.names.shard_key(shard, "T")).arg(from).arg(to);
            command.arg("LIMIT").arg(0).arg(limit.min(1 << 31));
            let found = reply::read_list("a term", self.read_shard(shard, &command).await?)?;
            found
                .into_iter()
                .map(|member| {
                    let member = reply::read_bytes("a term", member)?;
                    keys::read_entity(&member[prefix.len()..]).ok_or_else(|| rows::corruption_error("a term"))
                })
                .collect::<Result<Vec<_>, Error>>()
        });
        let mut found: Vec<_> = try_join_all(asked).await?.into_iter().flatten().collect();
        found.sort();
        found.truncate(limit);
        Ok(found)
    }

    /// Returns rows of the search index from all shards, in order.
    pub(super) async fn search_index(
        &self,
        prefix: &str,
        after: Option<&IndexRow>,
        limit: usize,
    ) -> Result<Vec<IndexRow>, Error> {
        let (from, to) = &member_range(prefix.as_bytes(), after.map(IndexRow::key).as_deref());
        let asked = ShardId::all().map(|shard| async move {
            let mut command = redis::cmd("ZRANGEBYLEX");
            command.arg(self.shared.names.shard_key(shard, "w")).arg(from).arg(to);
            command.arg("LIMIT").arg(0).arg(limit.min(1 << 31));
            let found = reply::read_list("the search index", self.read_shard(shard, &command).await?)?;
            found
                .into_iter()
                .map(|row| IndexRow::read(&reply::read_bytes("the search index", row)?))
                .collect::<Result<Vec<_>, Error>>()
        });
        let mut found: Vec<_> = try_join_all(asked).await?.into_iter().flatten().collect();
        found.sort();
        found.truncate(limit);
        Ok(found)
    }

    pub(super) async fn list_open_exceptions(
        &self,
        filter: &ExceptionFilter,
    ) -> Result<Vec<ExceptionRow>, Error> {
        let asked = ShardId::all().filter(|shard| filter.has_shard(*shard));
        let asked = asked.map(|shard| self.list_shard_exceptions(shard, filter));
        let mut found: Vec<_> = try_join_all(asked).await?.into_iter().flatten().collect();
        found.sort_by_cached_key(ExceptionRow::id);
        // Each shard's list was filled up to the limits, so cutting the combined list there leaves out nothing in between.
        let mut listed = ExceptionListBuilder::new(filter);
        for row in found {
            listed.add(row);
        }
        Ok(listed.into_rows())
    }

    async fn list_shard_exceptions(
        &self,
        shard: ShardId,
        filter: &ExceptionFilter,
    ) -> Result<Vec<ExceptionRow>, Error> {
        const WHAT: &str = "exceptions";
        let prefix = filter.kind.as_ref().map(|kind| format!("{kind}/")).unwrap_or_default();
        let mut after = filter.after.clone().map(String::into_bytes);
        let mut listed = ExceptionListBuilder::new(filter);
        while !listed.is_full() {
            let (from, to) = member_range(prefix.as_bytes(), after.as_deref());
            let mut command = redis::cmd("ZRANGEBYLEX");
            command
                .arg(self.shared.names.shard_key(shard, "q"))
                .arg(from)
                .arg(to)
                .arg("LIMIT")
                .arg(0)
                .arg(EXCEPTIONS_PAGE);
            let ids = reply::read_list(WHAT, self.read_shard(shard, &command).await?)?;
            let ids = ids.into_iter().map(|id| reply::read_bytes(WHAT, id)).collect::<Result<Vec<_>, _>>()?;
            if ids.is_empty() {
                break;
            }
            let mut command = redis::cmd("HMGET");
            command.arg(self.shared.names.shard_key(shard, "Q")).arg(&ids);
            let values = reply::read_list(WHAT, self.read_shard(shard, &command).await?)?;
            // An exception that was closed in between is missing.
            for value in values.into_iter().filter(|value| *value != Value::Nil) {
                let frame = reply::read_bytes(WHAT, value)?;
                listed.add(codec::decode(FrameSchema::ExceptionRow, &frame).map_err(rows::decode_error)?);
            }
            let full = ids.len() == EXCEPTIONS_PAGE;
            after = ids.into_iter().next_back();
            if !full {
                break;
            }
        }
        Ok(listed.into_rows())
    }

    pub(super) async fn count_entities(&self) -> Result<BTreeMap<(String, String), u64>, Error> {
        const WHAT: &str = "the census";
        let asked = self.list_held().into_iter().map(|shard| async move {
            let mut command = redis::cmd("HGETALL");
            command.arg(self.shared.names.shard_key(shard, "n"));
            self.read_shard(shard, &command).await
        });
        let mut census = BTreeMap::new();
        for value in try_join_all(asked).await? {
            let pairs = match value {
                Value::Map(pairs) => pairs,
                other => reply::into_pairs(reply::read_list(WHAT, other)?).collect(),
            };
            for (name, count) in pairs {
                let name = reply::read_text(WHAT, name)?;
                let (kind, status) =
                    name.split_once('\0').ok_or_else(|| rows::corruption_error("the census"))?;
                let count: u64 = reply::read_number(WHAT, count)?;
                *census.entry((kind.to_owned(), status.to_owned())).or_default() += count;
            }
        }
        Ok(census)
    }

    /// Adds up the counters under `key` of all shards.
    pub(super) async fn sum_counters(&self, key: &str) -> Result<BTreeMap<String, u64>, Error> {
        const WHAT: &str = "a counter";
        let asked = ShardId::all().map(|shard| async move {
            let mut command = redis::cmd("HGETALL");
            command.arg(self.shared.names.shard_key(shard, key));
            self.read_shard(shard, &command).await
        });
        let mut sums = BTreeMap::new();
        for value in try_join_all(asked).await? {
            let pairs = match value {
                Value::Map(pairs) => pairs,
                other => reply::into_pairs(reply::read_list(WHAT, other)?).collect(),
            };
            for (name, count) in pairs {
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
