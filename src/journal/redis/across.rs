//! Reads many shards, or renews their leases, with one command.
//!
//! In a Redis Cluster, a read takes one command for each range of slots, and leases are renewed one by one, so that no write spans slots.
//! A proxy that spreads keys over several servers refuses a command for several slots. From then on, each shard gets its own.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use futures::future::join_all;
use redis::{Cmd, Value};
use syncline_model::id::ShardId;
use tokio::time::Instant;

use super::functions::FunctionCall;
use super::{PAUSE, Redis, error_text, reply, request};
use crate::{Error, Grant, HoldingsSender, recovery};

impl Redis {
    /// Calls `reader`, one of `READERS` in `reads.lua`, with the same arguments for each of `shards`, and returns the answers.
    pub(super) async fn read_across(
        &self,
        mut shards: Vec<ShardId>,
        reader: &str,
        arguments: &[&[u8]],
    ) -> Result<BTreeMap<ShardId, Value>, Error> {
        let (mut found, mut until) = (BTreeMap::new(), self.retry_until());
        while !shards.is_empty() {
            let asked = self.group_shards(&shards).into_iter().map(|group| async move {
                let command = self.build_read_across(&group, reader, arguments);
                (self.try_read(self.shared.names.slot(group[0]), &command).await, group)
            });
            let mut failure = None;
            for (answer, group) in join_all(asked).await {
                match answer {
                    // A long answer covers only the first shards.
                    Ok(Ok(Value::Array(values))) if !values.is_empty() => {
                        found.extend(group.into_iter().zip(values));
                    }
                    Ok(Ok(other)) => return Err(reply::reply_error(reader, &other)),
                    Ok(Err(error)) if group.len() > 1 && self.note_slot_refusal(&error) => {}
                    Ok(Err(error)) => return Err(error),
                    Err(why) => failure = Some(why),
                }
            }
            shards.retain(|shard| !found.contains_key(shard));
            match failure {
                None => until = self.retry_until(),
                Some(why) if Instant::now() >= until => return Err(Error::Unavailable(why)),
                Some(_) => tokio::time::sleep(PAUSE).await,
            }
        }
        Ok(found)
    }

    /// Sends the holders of `shards` to `found`. No server waits for another, and a slot that moves fails only its own shard.
    pub(super) async fn send_holdings_in_parts(
        &self,
        shards: &[ShardId],
        found: &HoldingsSender,
    ) -> Result<(), Error> {
        let read_group = |group: Vec<ShardId>| async move {
            let outcome = self.send_group_holdings(&group, found).await;
            if outcome.is_ok() || group.len() == 1 || !self.shared.options.cluster_mode {
                return outcome;
            }
            let alone = group.chunks(1).map(|shard| self.send_group_holdings(shard, found));
            join_all(alone).await.into_iter().collect()
        };
        join_all(self.group_shards(shards).into_iter().map(read_group)).await.into_iter().collect()
    }

    /// Sends the holders of all shards in `group`, or of none. A Redis Cluster is asked only once, because a slot may move for minutes.
    async fn send_group_holdings(&self, group: &[ShardId], found: &HoldingsSender) -> Result<(), Error> {
        let values = if self.shared.options.cluster_mode {
            let (slot, command) =
                (self.shared.names.slot(group[0]), self.build_read_across(group, "holder", &[]));
            match self.try_read(slot, &command).await.map_err(Error::Unavailable)?? {
                Value::Array(values) if values.len() == group.len() => {
                    group.iter().copied().zip(values).collect()
                }
                other => return Err(reply::reply_error("holder", &other)),
            }
        } else {
            self.read_across(group.to_vec(), "holder", &[]).await?
        };
        let holdings = values.into_iter().map(|(shard, value)| request::read_holding(shard, value));
        let _ = found.send(holdings.collect::<Result<_, _>>()?);
        Ok(())
    }

    /// Returns true if one command can write to several slots.
    pub(super) fn spans_slots(&self) -> bool {
        !self.shared.options.cluster_mode && !self.refuses_cross_slot.load(Ordering::Relaxed)
    }

    /// Like [`Self::read_across`], but leaves out the shards of a Redis Cluster that do not answer at once, such as one whose slot moves.
    pub(super) async fn read_reachable(
        &self,
        shards: &[ShardId],
        reader: &str,
        arguments: &[&[u8]],
    ) -> Result<Vec<Value>, Error> {
        if !self.shared.options.cluster_mode {
            return Ok(self.read_across(shards.to_vec(), reader, arguments).await?.into_values().collect());
        }
        let (mut groups, mut found) = (self.group_shards(shards), Vec::new());
        while !groups.is_empty() {
            let asked = std::mem::take(&mut groups).into_iter().map(|group| async move {
                let command = self.build_read_across(&group, reader, arguments);
                (self.try_read(self.shared.names.slot(group[0]), &command).await, group)
            });
            for (answer, group) in join_all(asked).await {
                match answer {
                    Ok(Ok(Value::Array(values))) if values.len() == group.len() => found.extend(values),
                    _ if group.len() > 1 => groups.extend(group.into_iter().map(|shard| vec![shard])),
                    _ => {}
                }
            }
        }
        Ok(found)
    }

    /// Divides shards into the groups that one command can read.
    fn group_shards(&self, shards: &[ShardId]) -> Vec<Vec<ShardId>> {
        if self.refuses_cross_slot.load(Ordering::Relaxed) {
            return shards.iter().map(|shard| vec![*shard]).collect();
        }
        if !self.shared.options.cluster_mode {
            return vec![shards.to_vec()];
        }
        let mut groups: BTreeMap<_, Vec<ShardId>> = BTreeMap::new();
        for shard in shards {
            groups.entry(self.servers.find_range(self.shared.names.slot(*shard))).or_default().push(*shard);
        }
        groups.into_values().collect()
    }

    fn build_read_across(&self, shards: &[ShardId], reader: &str, arguments: &[&[u8]]) -> Cmd {
        // A Redis Cluster takes declared keys of one slot only, and checks the others when they are read.
        let declared = if self.shared.options.cluster_mode { 1 } else { shards.len() };
        let mut command = redis::cmd("FCALL_RO");
        command.arg(self.shared.options.library.function("read_across")).arg(declared);
        for shard in shards {
            command.arg(self.shared.names.lease(*shard));
        }
        for argument in arguments {
            command.arg(*argument);
        }
        command.arg(reader).arg(shards.len() - declared);
        command
    }

    /// Returns true if `error` says that a command must stay within one slot, and remembers that.
    fn note_slot_refusal(&self, error: &Error) -> bool {
        let text = error_text(error).to_lowercase();
        let is_refusal = text.contains("crossslot") || text.contains("same slot");
        self.refuses_cross_slot.fetch_or(is_refusal, Ordering::Relaxed);
        is_refusal
    }

    /// Renews leases, and returns a result for each, in order.
    pub(super) async fn renew_leases(&self, grants: &[Grant]) -> Vec<Result<(), Error>> {
        let is_plain = |grant: &Grant| {
            self.check_known_epoch(grant.shard, grant.epoch).is_ok() && !self.shared.is_doubted(grant.shard)
        };
        if self.spans_slots() && grants.len() > 1 && grants.iter().all(is_plain) {
            match self.renew_together(grants).await {
                Ok(results) => return results,
                Err(error) if self.note_slot_refusal(&error) => {}
                Err(error) => {
                    return grants.iter().map(|_| Err(Error::Unavailable(error_text(&error)))).collect();
                }
            }
        }
        join_all(grants.iter().map(|grant| self.renew_one(*grant))).await
    }

    async fn renew_together(&self, grants: &[Grant]) -> Result<Vec<Result<(), Error>>, Error> {
        let (names, first) = (&self.shared.names, grants[0].shard);
        let mut call = FunctionCall::writing("renew_across", names.lease(first))
            .with_keys(grants[1..].iter().map(|grant| names.lease(grant.shard)).collect());
        call.push_number(self.lease_ms());
        for grant in grants {
            call.push_number(grant.epoch.0);
        }
        let values = match self.write_trusted(first, Arc::new(call)).await? {
            Value::Array(values) if values.len() == grants.len() => values,
            other => return Err(reply::reply_error("renew", &other)),
        };
        Ok(grants.iter().zip(values).map(|(grant, value)| self.read_renewal(*grant, value)).collect())
    }

    async fn renew_one(&self, grant: Grant) -> Result<(), Error> {
        self.check_known_epoch(grant.shard, grant.epoch)?;
        let mut call =
            FunctionCall::writing_fenced("renew", self.shared.names.lease(grant.shard), grant.epoch.0);
        call.push_number(self.lease_ms());
        self.read_renewal(grant, self.write_shard(grant.shard, call).await?)
    }

    fn read_renewal(&self, grant: Grant, value: Value) -> Result<(), Error> {
        self.check_trusted(grant.shard)?;
        let renewed = self.check_answer("renew", grant.shard, grant.epoch, value).map(drop);
        if let Err(Error::Fenced { .. }) = renewed {
            recovery::forget_grant(self, grant);
        }
        renewed
    }
}
