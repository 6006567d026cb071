//! Implements the interface of [`crate::recovery`] for Redis.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use parking_lot::MutexGuard;
use syncline_model::id::{Epoch, NodeId, ShardId};

use super::functions::FunctionCall;
use super::reply::{self, ScriptReply};
use super::shared::lock;
use super::{Redis, request};
use crate::recovery::{self, RecoverableStore, ResendResult, Tail};
use crate::rows::StoredHead;
use crate::{EntityStore as _, Error, Grant, ShardOwnership};

#[async_trait]
impl RecoverableStore for Redis {
    type Append = Arc<FunctionCall>;

    fn lock_held(&self) -> MutexGuard<'_, BTreeMap<ShardId, Epoch>> {
        self.shared.lock_held()
    }

    fn list_doubted(&self) -> Vec<ShardId> {
        self.shared.list_doubted()
    }

    fn trust(&self, shard: ShardId) {
        self.shared.trust(shard);
    }

    fn tail(&self) -> MutexGuard<'_, Tail<Arc<FunctionCall>>> {
        lock(&self.tail)
    }

    fn is_ours(&self, stored: &ShardOwnership) -> bool {
        stored.node == *lock(&self.node) && stored.boot == self.shared.options.boot
    }

    fn raise_epoch(&self, grant: Grant) {
        self.raise_epochs(&[grant]);
    }

    async fn holding(&self, shard: ShardId) -> Result<ShardOwnership, Error> {
        let call = FunctionCall::reading("holder", self.shared.names.lease(shard));
        request::read_holding(shard, self.read_shard(shard, &self.read_command(&call)).await?)
    }

    async fn retake(&self, shard: ShardId, above: Epoch) -> Result<Epoch, Error> {
        let node: NodeId = lock(&self.node)
            .clone()
            .ok_or_else(|| Error::Unavailable("no shard was taken yet".to_owned()))?;
        let mut call = FunctionCall::writing("acquire", self.shared.names.lease(shard));
        call.push(node.0.as_bytes())
            .push_number(self.shared.options.boot)
            .push_number(self.lease_ms())
            .push_number(above.0);
        match reply::read_reply("acquire", shard, above, self.write_in_doubt(shard, Arc::new(call)).await?)? {
            ScriptReply::Done(Some(epoch)) => Ok(Epoch(reply::read_number("acquire", epoch)?)),
            other => Err(Error::Unavailable(format!("shard {shard} cannot be taken again yet: {other:?}"))),
        }
    }

    async fn append_again(
        &self,
        shard: ShardId,
        epoch: Epoch,
        append: &Arc<FunctionCall>,
    ) -> Result<ResendResult, Error> {
        let call = Arc::new(FunctionCall::clone(append).with_epoch(epoch.0));
        match reply::read_reply("append", shard, epoch, self.write_in_doubt(shard, call).await?)? {
            ScriptReply::Done(None) => Ok(ResendResult::Written),
            ScriptReply::Done(Some(_)) => Ok(ResendResult::There),
            ScriptReply::Known(_) => {
                let (entity, written) = request::read_position(append)?;
                let read_from = |seq: u64| async move {
                    let from = seq.to_string();
                    let first =
                        self.call_reading(shard, "records", &[entity, from.as_bytes(), b"1"]).await?.pop();
                    first.map(|frame| reply::read_frame("records", frame)).transpose()
                };
                let frame = request::read_sent_frame(append);
                recovery::find_record(written.seq, frame, read_from, self.has_reached(shard, append)).await
            }
            ScriptReply::Archived(stub) => {
                let (stub, (_, written)) = (StoredHead::read(&stub)?, request::read_position(append)?);
                if stub.seq > written.seq || stub.hash == written.hash {
                    return Ok(ResendResult::There);
                }
                Ok(ResendResult::Misfit(format!("its entity was archived at record {}", stub.seq)))
            }
            other => Ok(ResendResult::Misfit(format!("{other:?}"))),
        }
    }

    async fn has_reached(&self, shard: ShardId, append: &Arc<FunctionCall>) -> Result<bool, Error> {
        let (entity, written) = request::read_position(append)?;
        Ok(self.read_head(shard, entity).await?.is_some_and(|head| head.seq >= written.seq))
    }

    async fn give_back(&self, Grant { shard, epoch }: Grant) -> Result<(), Error> {
        let give_back = FunctionCall::writing_fenced("release", self.shared.names.lease(shard), epoch.0);
        self.write_in_doubt(shard, Arc::new(give_back)).await.map(drop)
    }

    async fn record_suspicion(&self, shard: ShardId, why: &str) -> Result<(), Error> {
        tracing::error!(alarm = true, %shard, why, "acknowledged records lost: shard closed until a person accepts the loss");
        let call = FunctionCall::writing("suspect", self.shared.names.lease(shard)).arg(why);
        self.write_in_doubt(shard, Arc::new(call)).await.map(drop)
    }
}
