//! Writes to one server through several connections. Each sends all its waiting calls as one group.
//!
//! A group shares one flush of the server's file (group commit), and one `WAIT` if replicas must have the data too. If they must have
//! flushed it, a `WAITAOF` follows in a separate round trip. A further connection is used only when the earlier ones have a full group
//! waiting, because small groups cost a system call and a flush each. The unanswered calls of a shard use one connection, in order.
//!
//! If a connection breaks, the outcome of the group is unknown: the same calls are sent again, and the functions find out from the stored
//! data whether they were already carried out.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use redis::aio::MultiplexedConnection;
use redis::{Cmd, RedisError, Value};
use syncline_model::id::{SHARDS, ShardId};
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use super::DurabilityTier;
use super::functions::FunctionCall;
use super::line::{NumberedConnection, RedisConnection, RedisEndpoint, RedisErrorClass};
use crate::Error;

/// Maximum number of calls in one group. The server does nothing else while a group runs.
const GROUP_MAX: usize = 64;

/// A group takes no further calls once it has this many bytes.
const GROUP_BYTES: usize = 1 << 20;

/// Maximum number of calls waiting for one connection; further callers wait before they can queue theirs.
const QUEUE_MAX: usize = 1_024;

/// Pause before a group is sent again.
const PAUSE: Duration = Duration::from_millis(50);

/// The error text for a shard in doubt.
pub(super) const IN_DOUBT: &str = "redis has changed: what was acknowledged is being looked for";

/// A call with its deadline and its reply channel.
#[derive(Debug)]
pub(super) struct RedisJob {
    pub(super) call: Arc<FunctionCall>,
    /// Deadline after which the call fails as unavailable.
    pub(super) until: Instant,
    pub(super) again: bool,
    /// The call's shard; `None` for a call without one, or for the recovery of a shard in doubt.
    pub(super) of: Option<ShardId>,
    pub(super) reply: oneshot::Sender<RedisJobResult>,
}

/// The result of a call.
#[derive(Debug)]
pub(super) enum RedisJobResult {
    /// The function answered, and the promised durability was reached.
    Answered(Value),
    /// The call was not carried out: another server holds the slot, or the server is not ready.
    Elsewhere(String),
    /// The call was not carried out, because a backup has frozen its shard. `again`: an earlier attempt may have been.
    Frozen { again: bool },
    /// The call failed.
    Failed(Error),
}

/// The writing connections of a server.
#[derive(Debug)]
pub(super) struct Writers {
    queues: Vec<mpsc::Sender<(RedisJob, LaneTicket)>>,
    /// The last ticket of each lane.
    lanes: Mutex<Vec<LaneTicket>>,
}

/// The number of a lane's connection. Each unanswered call holds a clone, which keeps the lane on that connection.
type LaneTicket = Arc<usize>;

impl Writers {
    pub(super) fn start(place: &Arc<RedisEndpoint>, count: usize) -> Self {
        let start = |_| {
            let (queue, jobs) = mpsc::channel(QUEUE_MAX);
            let writer = RedisWriter { line: RedisConnection::new(place.clone()), place: place.clone() };
            tokio::spawn(writer.run(jobs));
            queue
        };
        Self::new((0..count.max(1)).map(start).collect())
    }

    fn new(queues: Vec<mpsc::Sender<(RedisJob, LaneTicket)>>) -> Self {
        Self { queues, lanes: Mutex::new((0..SHARDS).map(|_| Arc::new(0)).collect()) }
    }

    /// Queues a job behind the unanswered ones of its `lane`.
    pub(super) async fn send(&self, lane: usize, job: RedisJob) {
        let ticket = self.choose_connection(lane);
        // If the writer has ended, the caller notices because its reply channel is dropped.
        let _ = self.queues[*ticket].send((job, ticket)).await;
    }

    fn choose_connection(&self, lane: usize) -> LaneTicket {
        let ticket = &mut self.lanes.lock()[lane % usize::from(SHARDS)];
        if let Some(connection) = Arc::get_mut(ticket) {
            let with_room = self.queues.iter().position(|queue| QUEUE_MAX - queue.capacity() < GROUP_MAX);
            *connection = with_room.unwrap_or(lane % self.queues.len());
        }
        ticket.clone()
    }
}

struct RedisWriter {
    line: RedisConnection,
    place: Arc<RedisEndpoint>,
}

impl RedisWriter {
    async fn run(self, mut jobs: mpsc::Receiver<(RedisJob, LaneTicket)>) {
        let (mut group, mut tickets) = (Vec::with_capacity(GROUP_MAX), Vec::with_capacity(GROUP_MAX));
        while let Some(first) = jobs.recv().await {
            // Let the tasks that are ready add their calls, which would otherwise wait for a round trip of their own.
            tokio::task::yield_now().await;
            let mut bytes = 0;
            for (job, ticket) in std::iter::once(first).chain(std::iter::from_fn(|| jobs.try_recv().ok())) {
                bytes += job.call.weight();
                group.push(job);
                tickets.push(ticket);
                if group.len() == GROUP_MAX || bytes >= GROUP_BYTES {
                    break;
                }
            }
            while !group.is_empty() {
                self.send_group(&mut group).await;
            }
            tickets.clear();
        }
    }

    /// Sends the group once. Jobs left in `group` must be sent again.
    async fn send_group(&self, group: &mut Vec<RedisJob>) {
        let open = match self.line.open().await {
            Ok(open) => open,
            // Most likely it is no longer the primary.
            Err(error) => {
                let text = super::error_text(&error);
                return group.drain(..).for_each(|job| answer(job, RedisJobResult::Elsewhere(text.clone())));
            }
        };
        let number = open.number;
        let changes = self.place.shared.changes_so_far();
        match self.send(open, group).await {
            Ok((answers, replicas)) => {
                if answers.iter().any(|answer| answer.as_ref().is_err_and(needs_new_connection)) {
                    self.line.drop_connection(number).await;
                }
                let changed = self.place.shared.changes_so_far() != changes;
                self.answer_group(group, answers, replicas, changed);
            }
            Err(error) => {
                self.line.drop_connection(number).await;
                for job in group.iter_mut() {
                    job.again = true;
                }
                self.wait_or_give_up(group, &super::error_text(&self.place.unavailable_error(&error))).await;
            }
        }
    }

    async fn send(
        &self,
        mut open: NumberedConnection,
        group: &[RedisJob],
    ) -> Result<(Vec<Result<Value, RedisError>>, Option<u64>), RedisError> {
        let began = Instant::now();
        let tier = self.place.shared.options.tier;
        let mut pipe = redis::Pipeline::with_capacity(group.len() + 1);
        for job in group {
            pipe.add_command(job.call.to_command(&self.place.shared.options.library, job.again));
        }
        if let DurabilityTier::Replicated { replicas, wait, .. } = tier {
            pipe.add_command(build_wait_command(replicas, wait));
        }
        let mut answers: Vec<Result<Value, RedisError>> =
            pipe.ignore_errors().query_async(&mut open.connection).await?;
        let DurabilityTier::Replicated { replicas: wanted, wait, flushed } = tier else {
            return Ok((answers, None));
        };
        let mut replicas = read_replicas(answers.pop().and_then(Result::ok));
        if flushed && replicas >= u64::from(wanted) {
            replicas = count_flushed(&mut open.connection, wanted, wait, began).await?;
        }
        Ok((answers, Some(replicas)))
    }

    fn answer_group(
        &self,
        group: &mut Vec<RedisJob>,
        answers: Vec<Result<Value, RedisError>>,
        replicas: Option<u64>,
        changed: bool,
    ) {
        let short = match (self.place.shared.options.tier, replicas) {
            (DurabilityTier::Replicated { replicas: wanted, flushed, .. }, Some(found))
                if found < u64::from(wanted) =>
            {
                let have = if flushed { "have flushed it (`appendonly yes`?)" } else { "have it" };
                Some(format!("redis at {}: {found} of {wanted} replicas {have}", self.place.address))
            }
            _ => None,
        };
        debug_assert_eq!(group.len(), answers.len(), "a call would get the answer to another");
        for (job, answered) in group.drain(..).zip(answers) {
            // An answer is not trusted if the server may have lost data and is not yet checked, or if another server took over while the
            // answer was on its way.
            let doubted = job.of.is_some_and(|shard| changed || self.place.shared.is_doubted(shard));
            let outcome = match (answered, &short) {
                _ if doubted => RedisJobResult::Failed(Error::Unavailable(IN_DOUBT.to_owned())),
                (Ok(Value::SimpleString(word)), _) if word == "FROZEN" => {
                    RedisJobResult::Frozen { again: job.again }
                }
                (Ok(_), Some(short)) => RedisJobResult::Failed(Error::Unavailable(short.clone())),
                (Ok(value), None) => RedisJobResult::Answered(value),
                (Err(error), _) if error.code() == Some("OOM") => RedisJobResult::Failed(Error::Unavailable(
                    format!("redis at {} is full (OOM): raise its `maxmemory`", self.place.address),
                )),
                (Err(error), _) => match RedisErrorClass::classify(&error) {
                    RedisErrorClass::Refused(text) => RedisJobResult::Failed(Error::Unavailable(format!(
                        "redis at {}: {text}",
                        self.place.address
                    ))),
                    RedisErrorClass::Elsewhere | RedisErrorClass::Broken => {
                        RedisJobResult::Elsewhere(error.to_string())
                    }
                },
            };
            answer(job, outcome);
        }
    }

    async fn wait_or_give_up(&self, group: &mut Vec<RedisJob>, why: &str) {
        let now = Instant::now();
        for job in group.extract_if(.., |job| job.until <= now) {
            answer(job, RedisJobResult::Failed(Error::Unavailable(why.to_owned())));
        }
        if !group.is_empty() {
            tokio::time::sleep(PAUSE).await;
        }
    }
}

/// Returns true if a new connection may help: its address may lead to the new primary by now, and it loads functions that were deleted.
fn needs_new_connection(error: &RedisError) -> bool {
    error.code() == Some("READONLY") || error.to_string().contains("Function not found")
}

/// Returns the command that ends a group. It is answered when `replicas` replicas have the data in memory, or after `wait`.
fn build_wait_command(replicas: u8, wait: Duration) -> Cmd {
    let mut command = redis::cmd("WAIT");
    command.arg(replicas).arg(to_timeout_ms(wait));
    command
}

/// Returns how many replicas have flushed the data written on this `connection`. Waits for `wanted` of them, until `wait` has passed since
/// `began`. Returns zero if the server's own file lacks the data.
///
/// Send this only after `WAIT` was answered: in one group with the writes, a replica often answers `WAITAOF` before it has flushed, and is
/// not asked again before the time is over (measured with Redis 8.0 and Valkey 8.1).
async fn count_flushed(
    connection: &mut MultiplexedConnection,
    wanted: u8,
    wait: Duration,
    began: Instant,
) -> Result<u64, RedisError> {
    let mut command = redis::cmd("WAITAOF");
    command.arg(1).arg(wanted).arg(to_timeout_ms(wait.saturating_sub(began.elapsed())));
    match command.query_async(connection).await {
        Ok(answer) => Ok(read_replicas(Some(answer))),
        Err(error) if RedisErrorClass::classify(&error) == RedisErrorClass::Broken => Err(error),
        // The command was refused, e.g. because the server is no longer the primary: no replica is known to have the data.
        Err(_refused) => Ok(0),
    }
}

/// Converts a time limit for Redis, at least 1, because 0 would mean no limit.
fn to_timeout_ms(wait: Duration) -> u64 {
    u64::try_from(wait.as_millis()).unwrap_or(u64::MAX).max(1)
}

/// Returns the number of replicas in the answer to `WAIT` or `WAITAOF`; zero if the server's own file lacks the data, or for any other
/// answer.
fn read_replicas(answer: Option<Value>) -> u64 {
    match answer {
        Some(Value::Int(replicas)) => replicas.unsigned_abs(),
        Some(Value::Array(parts)) => match parts[..] {
            [Value::Int(1), Value::Int(replicas)] => replicas.unsigned_abs(),
            _ => 0,
        },
        _ => 0,
    }
}

fn answer(job: RedisJob, outcome: RedisJobResult) {
    // The caller may be gone.
    let _ = job.reply.send(outcome);
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    use super::*;

    /// Simulates a Redis server whose replica answers `WAITAOF` before it has flushed, if that command comes together with a write.
    async fn serve(mut stream: tokio::io::DuplexStream) {
        let mut bytes = vec![0; 4096];
        while let Ok(length @ 1..) = stream.read(&mut bytes).await {
            let text = String::from_utf8_lossy(&bytes[..length]).into_owned();
            let words: Vec<&str> = text.split("\r\n").filter(|word| !word.starts_with(['*', '$'])).collect();
            let writes = words.contains(&"SET");
            for word in words {
                let answer = match word {
                    "SET" | "CLIENT" => "+OK\r\n",
                    "WAIT" => ":1\r\n",
                    "WAITAOF" if writes => "*2\r\n:1\r\n:0\r\n",
                    "WAITAOF" => "*2\r\n:1\r\n:1\r\n",
                    _ => continue,
                };
                stream.write_all(answer.as_bytes()).await.unwrap();
            }
        }
    }

    #[tokio::test]
    async fn what_replicas_have_flushed_is_asked_after_they_have_it() {
        let (here, there) = tokio::io::duplex(4096);
        tokio::spawn(serve(there));
        let info = redis::RedisConnectionInfo::default();
        let (mut connection, driver) =
            MultiplexedConnection::new_with_config(&info, here, redis::AsyncConnectionConfig::new())
                .await
                .unwrap();
        tokio::spawn(driver);
        let wait = Duration::from_millis(700);
        let mut pipe = redis::pipe();
        pipe.cmd("SET").arg("k").arg("v").add_command(build_wait_command(1, wait));
        let answers: Vec<Value> = pipe.query_async(&mut connection).await.unwrap();
        assert_eq!(answers, [Value::Okay, Value::Int(1)]);
        let flushed = count_flushed(&mut connection, 1, wait, Instant::now()).await;
        assert_eq!(flushed.unwrap(), 1);
    }

    #[test]
    fn calls_fill_one_connection_first_and_never_overtake_those_of_their_shard() {
        let (queues, _jobs): (Vec<_>, Vec<_>) = (0..2).map(|_| mpsc::channel(QUEUE_MAX)).unzip();
        let writers = Writers::new(queues);
        let unanswered = writers.choose_connection(1);
        assert_eq!((*unanswered, *writers.choose_connection(2)), (0, 0));
        let _full_group = writers.queues[0].try_reserve_many(GROUP_MAX).unwrap();
        assert_eq!((*writers.choose_connection(1), *writers.choose_connection(2)), (0, 1));
        drop(unanswered);
        assert_eq!(*writers.choose_connection(1), 1);
    }

    #[test]
    fn a_time_limit_that_is_over_is_not_taken_for_none() {
        let packed = build_wait_command(2, Duration::ZERO).get_packed_command();
        assert_eq!(String::from_utf8_lossy(&packed).replace("\r\n", " "), "*3 $4 WAIT $1 2 $1 1 ");
        assert_eq!(to_timeout_ms(Duration::from_millis(700)), 700);
    }

    #[test]
    fn what_replicas_say_counts_only_with_the_server_s_own_flush() {
        let pair = |own, replicas| Some(Value::Array(vec![Value::Int(own), Value::Int(replicas)]));
        assert_eq!(read_replicas(Some(Value::Int(2))), 2);
        assert_eq!(read_replicas(pair(1, 2)), 2);
        assert_eq!(read_replicas(pair(0, 2)), 0);
        assert_eq!(read_replicas(Some(Value::Okay)), 0);
        assert_eq!(read_replicas(None), 0);
    }
}
