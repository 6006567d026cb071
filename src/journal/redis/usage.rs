//! Measures each primary: its memory, and the work that its shards hold.

use std::collections::BTreeMap;

use futures::future::join_all;
use syncline_model::builtin::letter::ENTITY;
use syncline_model::class::Latency;
use syncline_model::id::ShardId;

use super::{Redis, preflight, reply, request};
use crate::{Error, ServerUsage, rows};

impl Redis {
    /// Measures the primaries that answer. Fails if none does.
    pub(super) async fn measure_primaries(&self) -> Result<Vec<ServerUsage>, Error> {
        let mut primaries = BTreeMap::<String, Vec<ShardId>>::new();
        for shard in ShardId::all() {
            let server = self.servers.find_for_slot(self.shared.names.slot(shard)).await?;
            primaries.entry(server.place.address.clone()).or_default().push(shard);
        }
        let measured = join_all(primaries.values().map(|shards| self.measure_primary(shards))).await;
        let has_answer = measured.iter().any(Result::is_ok);
        measured.into_iter().filter(|one| one.is_ok() || !has_answer).filter_map(Result::transpose).collect()
    }

    async fn measure_primary(&self, shards: &[ShardId]) -> Result<Option<ServerUsage>, Error> {
        const WHAT: &str = "the census";
        let slot = self.shared.names.slot(shards[0]);
        let info =
            self.try_read(slot, redis::cmd("INFO").arg("memory")).await.map_err(Error::Unavailable)??;
        let Some(memory) = preflight::read_memory(&reply::read_text("INFO", info)?) else { return Ok(None) };
        let mut usage = ServerUsage { memory, census: BTreeMap::new(), letters: 0 };
        if memory.limit.is_none() {
            return Ok(Some(usage));
        }
        // Letters come first, so that the work which one begins meanwhile is counted twice instead of never.
        for depths in self.read_reachable(shards, "depths", &[]).await? {
            for (lane, depth) in request::read_depths(depths)? {
                usage.letters += if Latency::parse_lane(&lane).0 == ENTITY { depth.waiting } else { 0 };
            }
        }
        for counters in self.read_reachable(shards, "counters", &[b"n"]).await? {
            for (name, count) in reply::into_pairs(reply::read_list(WHAT, counters)?) {
                let (name, count): (_, u64) =
                    (reply::read_text(WHAT, name)?, reply::read_number(WHAT, count)?);
                let (kind, status) = name.split_once('\0').ok_or_else(|| rows::corruption_error(WHAT))?;
                *usage.census.entry((kind.to_owned(), status.to_owned())).or_default() += count;
            }
        }
        Ok(Some(usage))
    }
}
