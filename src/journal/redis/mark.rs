//! Marks one moment in all shards, so that a backup can read it while writes go on. `lua/backup.lua` keeps what those writes change.
//!
//! No command spans the servers of a Redis Cluster. So every shard is frozen first, and none is thawed before all are frozen: a write that
//! the backup has cannot then follow from one that it lacks. A freeze and a mark both expire, in case their node dies.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use parking_lot::Mutex;
use redis::Value;
use syncline_base::intake::IntakeQueue;
use syncline_model::id::{SHARDS, ShardId};
use tokio::time::{Instant, sleep};

use super::functions::FunctionCall;
use super::{Redis, reply};
use crate::{Error, OperationsStore as _, StoreMemory};

/// The longest time for which writes wait. If a write finds the freeze older, it goes on, and the backup begins again.
const FREEZE: Duration = Duration::from_millis(800);

/// Number of freezes that are tried, and the time in which writes catch up between two of them.
const ATTEMPTS: u32 = 5;
const ATTEMPT_PAUSE: Duration = Duration::from_secs(2);

/// The time for which a mark lasts, and the time between two renewals.
const MARK_FOR: Duration = Duration::from_secs(30);
const RENEWAL: Duration = Duration::from_secs(1);

/// The percentage of a server's memory that saved data may always take, and the one in use from which more ends the backup.
const SAVED_PERCENT: u64 = 1;
const USED_PERCENT: u64 = 80;

/// The shard that is frozen first and read last, so that one of two backups wins.
pub(super) const LOCK_SHARD: ShardId = ShardId(SHARDS - 1);

const WHAT: &str = "a backup's mark";

/// The reason why a shard has no mark to rely on.
#[derive(Debug)]
enum MarkFailure {
    /// Another backup has marked the shard.
    Busy,
    /// A node of 0.4 holds the shard, or has held it since the mark.
    Older,
    Expired,
    Store(Error),
}

impl From<Error> for MarkFailure {
    fn from(error: Error) -> Self {
        Self::Store(error)
    }
}

impl MarkFailure {
    fn into_error(self) -> Error {
        match self {
            Self::Busy => Error::Open(format!(
                "a backup is being taken already: wait for its end, or {} s after its node has crashed",
                MARK_FOR.as_secs()
            )),
            Self::Older => Error::Unavailable(
                "a node of release 0.4 took a shard during the backup: take it again".to_owned(),
            ),
            Self::Expired => Error::Unavailable(format!(
                "Redis gave the backup up, because its node was silent for {} s: take it again",
                MARK_FOR.as_secs()
            )),
            Self::Store(error) => error,
        }
    }
}

/// The mark of one backup in all shards.
#[derive(Debug)]
pub(super) struct BackupMark {
    redis: Arc<Redis>,
    id: String,
    /// The queues of the intake, each with the position of its last batch at the mark.
    pub(super) queues: Vec<(IntakeQueue, u64)>,
    /// The shards that the backup has read to the end.
    finished: Mutex<BTreeSet<ShardId>>,
}

impl BackupMark {
    /// Marks all shards. Returns `None` if a node of 0.4 holds one, which would save nothing.
    pub(super) async fn place(redis: &Arc<Redis>) -> Result<Option<Self>, Error> {
        for attempt in 1..=ATTEMPTS {
            let (id, began) = (format!("{:016x}", syncline_base::clock::seed()), Instant::now());
            let mut mark = Self { redis: redis.clone(), id, queues: Vec::new(), finished: Mutex::default() };
            let Err(failure) = mark.freeze_and_thaw().await else {
                tracing::info!(
                    paused_ms = began.elapsed().as_millis(),
                    attempt,
                    "moment of the backup marked"
                );
                return Ok(Some(mark));
            };
            mark.remove().await;
            match failure {
                MarkFailure::Older => return Ok(None),
                MarkFailure::Expired => sleep(ATTEMPT_PAUSE).await,
                other => return Err(other.into_error()),
            }
        }
        Err(Error::Unavailable(format!(
            "Redis did not mark all shards within {} ms in {ATTEMPTS} attempts: take the backup when it is less busy",
            FREEZE.as_millis()
        )))
    }

    async fn freeze_and_thaw(&mut self) -> Result<(), MarkFailure> {
        let mut answers = self.call_each("freeze", FREEZE, [LOCK_SHARD]).await;
        if answers.iter().all(|(_, answer)| answer.is_ok()) {
            let others = ShardId::all().filter(|shard| *shard != LOCK_SHARD);
            answers.extend(self.call_each("freeze", FREEZE, others).await);
        }
        for (home, queues) in answers {
            for (source, last) in reply::into_pairs(reply::read_list(WHAT, queues?)?) {
                let queue = IntakeQueue { home, source: reply::read_text(WHAT, source)?.into() };
                self.queues.push((queue, reply::read_number(WHAT, last)?));
            }
        }
        let thawed = self.call_each("renew_mark", MARK_FOR, ShardId::all()).await;
        thawed.into_iter().try_for_each(|(_, answer)| answer.map(drop))
    }

    /// Renews the mark where it is still needed, and removes it elsewhere. Returns only if the backup must end.
    pub(super) async fn keep(&self) -> Error {
        let mut marked: BTreeSet<_> = ShardId::all().collect();
        loop {
            sleep(RENEWAL).await;
            let finished = std::mem::take(&mut *self.finished.lock());
            marked.retain(|shard| !finished.contains(shard));
            self.call_each("unmark", Duration::ZERO, finished).await;
            let mut saved = 0;
            for (_, answer) in self.call_each("renew_mark", MARK_FOR, marked.clone()).await {
                match answer.and_then(|bytes| Ok(reply::read_number::<u64>(WHAT, bytes)?)) {
                    Ok(bytes) => saved += bytes,
                    // The mark outlasts many renewals.
                    Err(MarkFailure::Store(error)) if error.is_transient() => {}
                    Err(failure) => return failure.into_error(),
                }
            }
            if let Ok(Some(StoreMemory { used, limit: Some(limit) })) = self.redis.memory().await
                && used >= limit / 100 * USED_PERCENT
                && saved > limit / 100 * SAVED_PERCENT
            {
                return Error::Unavailable(format!(
                    "Redis uses {} of {} MiB, so the backup has freed the {} KiB that it held: \
                     take it when fewer messages arrive, or raise `maxmemory`",
                    used >> 20,
                    limit >> 20,
                    saved >> 10
                ));
            }
        }
    }

    /// Checks that all that was read of `shard` is of the marked moment, and lets the mark go there.
    pub(super) async fn finish_shard(&self, shard: ShardId) -> Result<(), Error> {
        let call = FunctionCall::reading("verify_mark", self.redis.shared.names.lease(shard)).arg(&self.id);
        let answer = self.redis.read_shard(shard, &self.redis.read_command(&call)).await;
        read_answer(answer).map_err(MarkFailure::into_error)?;
        self.finished.lock().insert(shard);
        Ok(())
    }

    /// Removes the mark, with all that was saved. Where that fails, it expires.
    pub(super) async fn remove(&self) {
        self.call_each("unmark", Duration::ZERO, ShardId::all()).await;
    }

    /// Calls a function for `shards` at once, also for those in doubt: the backup itself looks for a change of servers.
    async fn call_each(
        &self,
        name: &'static str,
        time: Duration,
        shards: impl IntoIterator<Item = ShardId>,
    ) -> Vec<(ShardId, Result<Value, MarkFailure>)> {
        let mut calls = Vec::new();
        for shard in shards {
            let mut call = FunctionCall::writing(name, self.redis.shared.names.lease(shard));
            call.push(&self.id).push_number(time.as_millis());
            calls.push(async move {
                (shard, read_answer(self.redis.write_in_doubt(shard, Arc::new(call)).await))
            });
        }
        join_all(calls).await
    }
}

fn read_answer(answer: Result<Value, Error>) -> Result<Value, MarkFailure> {
    let mut words = reply::read_list(WHAT, answer?)?.into_iter();
    let mut next = || words.next().unwrap_or(Value::Nil);
    match reply::read_text(WHAT, next())?.as_str() {
        "OK" => Ok(next()),
        "BUSY" => Err(MarkFailure::Busy),
        "OLDER" => Err(MarkFailure::Older),
        "GONE" => Err(MarkFailure::Expired),
        other => Err(reply::reply_error(WHAT, &Value::SimpleString(other.to_owned())).into()),
    }
}
