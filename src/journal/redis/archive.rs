//! Moves entities out of Redis and back. A stub is a member of one of its shard's lists: a key of its own would take half as much memory
//! again.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use futures::future::try_join_all;
use redis::Value;
use syncline_model::hash::Hash;
use syncline_model::id::{EntityId, Epoch, SHARDS, ShardId};
use syncline_model::time::Timestamp;

use super::export_reads::ExportedEntity;
use super::functions::FunctionCall;
use super::reply::{self, ScriptReply};
use super::shared::lock;
use super::{Redis, names};
use crate::archive::{
    ArchivingStore, BUNDLE_BYTES_MAX, BlockPlace, EarlierCopies, EntityBundle, RestSummary, ScanPart, WakeUp,
    read_term_owner,
};
use crate::rows::{self, StoredHead};
use crate::{CompactionCounts, Error, JournalHead, NOTES_MAX};

/// Follows the number of shards in the properties of a store with stubs. Older releases refuse the store then, and print it.
pub(super) const WITH_ARCHIVE: &str = " (partly archived)";

/// Takes the place of that text if entities may rest, which release 0.4 would not see.
pub(super) const WITH_RESTING: &str = " (partly resting)";

/// The function that brings an entity back.
pub(super) const REINSTATE: &str = "reinstate";

#[async_trait]
impl ArchivingStore for Redis {
    async fn scan_ended(&self, cursor: Vec<u8>) -> Result<ScanPart<JournalHead>, Error> {
        Ok(self.scan_held_heads(&cursor).await?.into_ended())
    }

    async fn read_bundle(&self, entity: &EntityId) -> Result<Option<EntityBundle>, Error> {
        Ok(self.read_idle(entity).await?.and_then(EntityBundle::into_ended))
    }

    async fn read_resting(
        &self,
        entity: &EntityId,
        summary: RestSummary,
    ) -> Result<Option<EntityBundle>, Error> {
        Ok(self.read_idle(entity).await?.map(|bundle| bundle.into_resting(summary)))
    }

    async fn evict(&self, epoch: Epoch, bundle: EntityBundle, place: BlockPlace) -> Result<bool, Error> {
        let shard = bundle.entity.shard();
        self.check_known_epoch(shard, epoch)?;
        let call = self.build_move("evict", epoch, &bundle, place);
        let said = self.check_answer("evict", shard, epoch, self.write_shard(shard, call).await?)?;
        Ok(matches!(said, ScriptReply::Done(_)))
    }

    async fn reinstate(&self, bundle: EntityBundle, place: BlockPlace) -> Result<(), Error> {
        let shard = bundle.entity.shard();
        let mut call = self.build_move(REINSTATE, Epoch(0), &bundle, place);
        let earliest = bundle.dedup.values().filter_map(|value| rows::read_dedup(value)?.0).min();
        call.push(earliest.map_or_else(String::new, |at| at.0.to_string())).push(&bundle.snapshot);
        let call = Arc::new(bundle.records.iter().fold(call, FunctionCall::arg));
        if let Some(due) = bundle.rest().and_then(RestSummary::wake_at) {
            self.due.note_timer(shard, due);
        }
        self.check_answer(REINSTATE, shard, Epoch(0), self.write_trusted(shard, call.clone()).await?)?;
        // After a failover, the appends that follow fit only if this is sent again before them.
        lock(&self.tail).keep(shard, call.weight(), call);
        Ok(())
    }

    async fn relink(
        &self,
        bundle: EntityBundle,
        place: BlockPlace,
        counts: Vec<(u64, String)>,
    ) -> Result<bool, Error> {
        let (shard, name) = (bundle.entity.shard(), names::entity(&bundle.entity));
        let stored = self.read_head(shard, &name).await?;
        if stored.as_ref().is_some_and(|stored| !bundle.supersedes(stored)) {
            return Ok(false);
        }
        let (kind, known) = (bundle.entity.kind(), stored.as_ref().map_or(0, |stored| stored.seq));
        let former = stored.map_or_default(|stub| describe_stub(kind, &stub));
        let call = FunctionCall::writing("relink", self.shared.names.lease(shard)).arg(name);
        let mut call =
            former.iter().chain(&describe_stub(kind, &bundle.to_stub(place))).fold(call, FunctionCall::arg);
        for (_, counter) in counts.iter().filter(|(seq, _)| *seq > known) {
            call.push(counter);
        }
        let said = self.check_answer("relink", shard, Epoch(0), self.write_shard(shard, call).await?)?;
        Ok(matches!(said, ScriptReply::Done(_)))
    }

    async fn find_place(&self, entity: &EntityId) -> Result<Option<BlockPlace>, Error> {
        Ok(self.read_head(entity.shard(), &names::entity(entity)).await?.and_then(|head| head.place))
    }

    async fn scan_archived_terms(&self, cursor: Vec<u8>) -> Result<ScanPart<Vec<u8>>, Error> {
        let (found, next) = self.scan_held("scan_terms", &cursor).await?;
        let terms =
            reply::read_list("terms", found)?.into_iter().map(|term| reply::read_bytes("terms", term));
        Ok(ScanPart { items: terms.collect::<Result<_, _>>()?, next })
    }

    async fn remove_terms(&self, terms: Vec<Vec<u8>>) -> Result<(), Error> {
        let mut calls = BTreeMap::new();
        for term in terms {
            let shard = read_term_owner(&term).ok_or_else(|| rows::corruption_error("a term"))?.shard();
            let begin = || FunctionCall::writing("remove_terms", self.shared.names.lease(shard));
            calls.entry(shard).or_insert_with(begin).push(term);
        }
        try_join_all(calls.into_iter().map(|(shard, call)| self.write_shard(shard, call))).await.map(drop)
    }

    async fn compact_only(
        &self,
        now: Timestamp,
        ended_before: Timestamp,
        kinds: &[String],
    ) -> Result<CompactionCounts, Error> {
        self.compact_held(now, ended_before, Some(kinds)).await
    }

    async fn exclude_older_releases(&self) -> Result<(), Error> {
        if self.init_property("shards", &SHARDS.to_string()).await?.ends_with(WITH_RESTING) {
            return Ok(());
        }
        self.declare_stubs(WITH_ARCHIVE).await
    }

    async fn allow_resting(&self) -> Result<(), Error> {
        self.declare_stubs(WITH_RESTING).await
    }

    async fn list_waking(&self, until: Timestamp, limit: usize, of_all: bool) -> Result<Vec<WakeUp>, Error> {
        let shards = if of_all { ShardId::all().collect() } else { self.list_held() };
        let due = self.list_due_in(shards, "r", until, limit).await?.into_iter();
        due.map(|(at, _, name)| Ok(WakeUp { at, entity: reply::read_entity("a wake-up", &name)? })).collect()
    }

    async fn find_earlier(&self, entity: &EntityId) -> Result<EarlierCopies, Error> {
        let field = [b"d", &EarlierCopies::key()[..]].concat();
        match &self.call_reading(entity.shard(), "read_field", &[&names::entity(entity), &field]).await?[..] {
            [Value::BulkString(stub), ..] if !stub.is_empty() => Err(reply::to_archived_error(entity, stub)),
            [_, Value::BulkString(value)] => EarlierCopies::read(Some(value)),
            _ => Ok(EarlierCopies::default()),
        }
    }

    async fn find_resting_tip(&self, entity: &EntityId) -> Result<Option<(u64, Hash)>, Error> {
        Ok(self
            .read_head(entity.shard(), &names::entity(entity))
            .await?
            .and_then(StoredHead::into_resting_tip))
    }

    async fn has_entity(&self, entity: &EntityId) -> Result<bool, Error> {
        Ok(self.read_head(entity.shard(), &names::entity(entity)).await?.is_some())
    }

    async fn set_aside(&self, entity: &EntityId) -> Result<(), Error> {
        let call = FunctionCall::writing("set_aside", self.shared.names.lease(entity.shard()));
        self.write_shard(entity.shard(), call.arg(names::entity(entity))).await.map(drop)
    }
}

/// Returns the arguments with which `put_stub` in `archive.lua` writes or removes a stub.
fn describe_stub(kind: &str, stub: &StoredHead) -> [Vec<u8>; 5] {
    let wake_at = stub.rest.as_ref().and_then(|rest| rest.wake_at).map(|at| at.0.to_string());
    let mut counters =
        stub.list_rest_counters(kind).into_iter().map(|(period, name)| format!("{period}:{name}"));
    let texts = [Some(format!("{kind}\0{}", stub.status)), wake_at, counters.next(), counters.next()];
    let [census, wake_at, first, second] = texts.map(|text| text.unwrap_or_default().into_bytes());
    [stub.encode(), census, wake_at, first, second]
}

impl Redis {
    /// Reads all data of an entity that is in the store, and has neither an effect nor an exception.
    async fn read_idle(&self, entity: &EntityId) -> Result<Option<EntityBundle>, Error> {
        // Nothing leaves a shard while a backup has marked it, so the copy would stay unused.
        let mut is_marked = redis::cmd("EXISTS");
        is_marked.arg(self.shared.names.shard_key(entity.shard(), "m"));
        if self.read_shard(entity.shard(), &is_marked).await? == Value::Int(1) {
            return Ok(None);
        }
        let ExportedEntity { id, head, fields, exceptions, records } =
            self.export_entity(entity.clone()).await?;
        if head.place.is_some() || !exceptions.is_empty() {
            return Ok(None);
        }
        let (snapshot, index, dedup, timers) = Default::default();
        let mut bundle =
            EntityBundle { entity: id, head, snapshot, index, dedup, records, timers, rest: None };
        for (name, value) in fields {
            match name.as_slice() {
                b"h" => {}
                b"s" => bundle.snapshot = value.into(),
                b"w" => bundle.index = value.into(),
                [b'd', key @ ..] => drop(bundle.dedup.insert(Bytes::copy_from_slice(key), value.into())),
                [b't', name @ ..] => drop(bundle.timers.insert(Bytes::copy_from_slice(name), value.into())),
                _effect => return Ok(None),
            }
        }
        Ok((bundle.weight() <= BUNDLE_BYTES_MAX).then_some(bundle))
    }

    /// Notes in the store's properties which stubs it has: none, [`WITH_ARCHIVE`] or [`WITH_RESTING`].
    pub(super) async fn declare_stubs(&self, stubs: &str) -> Result<(), Error> {
        let mut call = FunctionCall::writing("order", self.shared.names.global_key("store")).arg("shards");
        call.push_number(NOTES_MAX).push(format!("{SHARDS}{stubs}"));
        self.write(self.shared.names.global_slot(), 0, None, Arc::new(call), false).await.map(drop)
    }

    /// Returns the head or the stub of an entity, also in a shard that is in doubt.
    pub(super) async fn read_head(&self, shard: ShardId, entity: &[u8]) -> Result<Option<StoredHead>, Error> {
        let head = self.call_reading(shard, "read_head", &[entity]).await?.pop();
        head.map(|head| StoredHead::read(&reply::read_bytes("a head", head)?)).transpose()
    }

    /// Builds the arguments that `evict` and `reinstate` share.
    fn build_move(
        &self,
        name: &'static str,
        epoch: Epoch,
        bundle: &EntityBundle,
        place: BlockPlace,
    ) -> FunctionCall {
        let mut call =
            FunctionCall::writing_fenced(name, self.shared.names.lease(bundle.entity.shard()), epoch.0);
        call.push(names::entity(&bundle.entity)).push(bundle.head.encode());
        for part in describe_stub(bundle.entity.kind(), &bundle.to_stub(place)) {
            call.push(part);
        }
        call.push(&bundle.index).push_number(bundle.dedup.len() + bundle.timers.len());
        for (letter, rows) in [(b"d", &bundle.dedup), (b"t", &bundle.timers)] {
            for (key, value) in rows {
                call.push([letter, &key[..]].concat()).push(value);
            }
        }
        call
    }

    /// Runs a part of a scan over the held shards. A cursor is a shard, and the last member read there.
    async fn scan_held(
        &self,
        function: &'static str,
        cursor: &[u8],
    ) -> Result<(Value, Option<Vec<u8>>), Error> {
        let (first, after) = cursor.split_first_chunk().unwrap_or((&[0; 2], &[]));
        let first = ShardId(u16::from_be_bytes(*first));
        let Some(shard) = self.list_held().into_iter().find(|shard| *shard >= first) else {
            return Ok((Value::Nil, None));
        };
        let from = [&b"("[..], if shard == first { after } else { &[] }].concat();
        let mut parts = self.call_reading(shard, function, &[&from]).await?.into_iter();
        let found = parts.next().unwrap_or(Value::Nil);
        let next = match parts.next() {
            Some(last) => [&shard.0.to_be_bytes()[..], &reply::read_bytes(function, last)?].concat(),
            None => (shard.0 + 1).to_be_bytes().to_vec(),
        };
        Ok((found, Some(next)))
    }
}
