//! Reads the changes of PostgreSQL's tables from a logical replication slot.
//!
//! A task works in rounds: it peeks at the next transactions, which leaves them in the slot, passes their changes on in small batches, and advances
//! the slot once all of them are settled. A transaction is never split between rounds. The server keeps a large one on its disk and sends it as fast
//! as it is read, so memory here stays bounded. After a crash the round is read again, and its changes have the same ids.
//!
//! The slot is read with SQL functions, so no client for the replication protocol is needed.

mod lost;
mod pgoutput;

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use futures::TryStreamExt as _;
use http::{HeaderMap, HeaderValue};
use sqlx::{Executor as _, PgConnection, Row as _};
use syncline_connector::http::wire::WireError;
use syncline_connector::queue::{QueueReader, QueuedMessage};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, timeout};

use super::build_query;
use crate::shared::sql::{DatabaseAddress, Error};
use lost::LostSlot;
use pgoutput::ChangeDecoder;

/// The number of the protocol's messages after which a round ends with the next commit.
const ROUND_MESSAGES: i32 = 10_000;

/// The size in bytes at which a batch is passed on, however few changes it has.
const BATCH_BYTES: usize = 1 << 20;

/// The least time between two rounds once all changes are read.
const PAUSE: Duration = Duration::from_millis(200);

/// Timeout for a short query.
const QUERY_TIMEOUT: Duration = Duration::from_secs(30);

/// Timeout for decoding a round, which may have a very large transaction.
const DECODE_TIMEOUT: Duration = Duration::from_mins(30);

/// Begins a transaction with the settings on which the text of values depends. sqlx sets the time zone and the style of dates.
const BEGIN: &str = "BEGIN; SET LOCAL bytea_output = hex; SET LOCAL IntervalStyle = iso_8601; SET LOCAL extra_float_digits = 2; \
    SET LOCAL statement_timeout = 0; SET LOCAL idle_in_transaction_session_timeout = '30min'; SET LOCAL client_min_messages = error";

/// Returns the position of the slot, the end of the log, whether the publication exists, and whether the slot is lost. Positions are bytes.
const STATUS: &str = "SELECT (confirmed_flush_lsn - '0/0')::bigint, (pg_current_wal_flush_lsn() - '0/0')::bigint, \
    EXISTS (SELECT FROM pg_publication WHERE pubname = $2), wal_status IS NOT DISTINCT FROM 'lost' \
    FROM (SELECT) AS one LEFT JOIN pg_replication_slots ON slot_name = $1 AND plugin = 'pgoutput' AND database = current_database()";

/// Returns each message of a round with its position, and with the round's number of messages, number of changes, and end. The last
/// message is a commit, whose position is the end of its record.
const PEEK: &str = "SELECT data, (lsn - '0/0')::bigint, count(*) OVER (), \
    count(*) FILTER (WHERE chr(get_byte(data, 0)) IN ('I', 'U', 'D', 'T')) OVER (), max((lsn - '0/0')::bigint) OVER () \
    FROM pg_logical_slot_peek_binary_changes($1::name, '0/0'::pg_lsn + $3::numeric, $4, \
    'proto_version', '1', 'publication_names', quote_ident($2))";

/// Advances the slot, unless another reader has advanced it further.
const ADVANCE: &str = "SELECT pg_replication_slot_advance(slot_name, '0/0'::pg_lsn + $2::numeric)::text \
    FROM pg_replication_slots WHERE slot_name = $1 AND confirmed_flush_lsn < '0/0'::pg_lsn + $2::numeric";

/// The slot to read, and how.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SlotOptions {
    /// The name of the replication slot.
    pub(crate) slot: String,
    /// The name of the publication, which selects the tables.
    pub(crate) publication: String,
    /// Maximum number of changes in a batch. Three batches may be in memory.
    pub(crate) batch_max: usize,
}

/// One change of a table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct TableChange {
    /// Identifies it, whenever it is read.
    pub(crate) id: String,
    /// The name of the table, with its schema in front unless that is `public`.
    pub(crate) table: String,
    /// The change as JSON.
    pub(crate) body: String,
}

/// A replication slot that is being read. Changes that are not settled are read again by the next reader.
#[derive(Debug)]
pub(crate) struct SlotReader {
    batches: mpsc::Receiver<Result<Vec<TableChange>, Error>>,
    /// The rest of the current batch.
    batch: std::vec::IntoIter<TableChange>,
    /// The number of changes that were returned.
    returned: u64,
    /// The number of changes that are settled.
    settled: watch::Sender<u64>,
    /// The number of changes that were found, with an estimate of those after the current round.
    expected: Arc<AtomicU64>,
    task: JoinHandle<()>,
}

impl Drop for SlotReader {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Connects, and begins to read a slot. The reader of a lost slot only reports that.
///
/// # Errors
/// If the database cannot be reached, or the publication does not exist.
pub(super) async fn open_slot(
    address: &DatabaseAddress,
    sockets: &[SocketAddr],
    options: SlotOptions,
) -> Result<Box<dyn QueueReader>, Error> {
    let connection = super::connect(address, sockets).await?;
    let (sender, batches) = mpsc::channel(1);
    let (settled, progress) = watch::channel(0);
    let expected = Arc::new(AtomicU64::new(0));
    let mut rounds =
        SlotRounds { connection, options, sender, progress, sent: 0, expected: expected.clone() };
    // A slot that cannot be read must not look like an empty one for a moment.
    rounds.execute(BEGIN).await?;
    let range = rounds.find_range().await?;
    rounds.execute("COMMIT").await?;
    if let Err(lost) = range {
        return Ok(Box::new(lost));
    }
    let task = tokio::spawn(Box::pin(rounds.run()));
    let batch = Vec::new().into_iter();
    Ok(Box::new(ChangeQueue(SlotReader { batches, batch, returned: 0, settled, expected, task })))
}

impl SlotReader {
    /// Waits for changes, and returns at most `max`, in the order of their commits. Dropping the future loses nothing.
    ///
    /// # Errors
    /// If the slot cannot be read any more. Open it again.
    pub(crate) async fn take(&mut self, max: usize) -> Result<Vec<TableChange>, Error> {
        if self.batch.as_slice().is_empty() {
            self.batch = self.batches.recv().await.ok_or_else(stop_reading)??.into_iter();
        }
        let changes: Vec<_> = self.batch.by_ref().take(max).collect();
        self.returned += changes.len() as u64;
        Ok(changes)
    }

    /// Lets the slot advance past all changes that were returned. Call it after they are stored.
    pub(crate) fn settle(&self) {
        self.settled.send_replace(self.returned);
    }

    /// Returns how many changes wait. Beyond the current round, it is estimated from the length of the log.
    pub(crate) fn count_waiting(&self) -> u64 {
        self.expected.load(Ordering::Relaxed).saturating_sub(self.returned)
    }
}

/// The task that reads a slot.
struct SlotRounds {
    connection: PgConnection,
    options: SlotOptions,
    sender: mpsc::Sender<Result<Vec<TableChange>, Error>>,
    /// The number of changes that are settled.
    progress: watch::Receiver<u64>,
    /// The number of changes that were passed on.
    sent: u64,
    expected: Arc<AtomicU64>,
}

impl SlotRounds {
    async fn run(mut self) {
        loop {
            if let Err(error) = self.read_round().await {
                // If the reader is gone, nobody needs the error.
                let _ = self.sender.send(Err(error)).await;
                return;
            }
        }
    }

    async fn read_round(&mut self) -> Result<(), Error> {
        self.execute(BEGIN).await?;
        let (from, end) = self.find_range().await?.map_err(|lost| Error::refuse(lost.trouble))?;
        if from >= end {
            self.execute("COMMIT").await?;
            sleep(PAUSE).await;
            return Ok(());
        }
        let reached = self.pass_on(from, end).await?;
        self.execute("COMMIT").await?;
        let sent = self.sent;
        if self.progress.wait_for(|settled| *settled == sent).await.is_err() {
            return Err(stop_reading());
        }
        // Also without changes: the server keeps its log from the slot's position on.
        let started_at = Instant::now();
        let advance = build_query(ADVANCE).bind(self.options.slot.clone()).bind(reached);
        self.execute(BEGIN).await?;
        limit(DECODE_TIMEOUT, self.connection.execute(advance)).await?;
        self.execute("COMMIT").await?;
        if reached >= end {
            // Each round decodes some of the log again. This keeps the server's work for that to a third of one core.
            sleep(PAUSE.max(started_at.elapsed() * 4)).await;
        }
        Ok(())
    }

    /// Returns the position of the slot and the end of the log, unless the slot is lost.
    async fn find_range(&mut self) -> Result<Result<(i64, i64), LostSlot>, Error> {
        let SlotOptions { slot, publication, .. } = &self.options;
        let status = build_query(STATUS).bind(slot.clone()).bind(publication.clone());
        let row = limit(QUERY_TIMEOUT, self.connection.fetch_one(status)).await?;
        if !row.try_get::<bool, _>(2)? {
            return Err(Error::refuse(format!(
                "there is no publication `{publication}`: run `CREATE PUBLICATION {publication} FOR TABLE …`, before the slot is created"
            )));
        }
        Ok(match (row.try_get::<Option<i64>, _>(0)?, row.try_get(3)?) {
            (from, true) => Err(LostSlot::from_invalidated(slot, from.unwrap_or_default())),
            (None, false) => Err(LostSlot::from_missing(slot)),
            (Some(from), false) => Ok((from, row.try_get(1)?)),
        })
    }

    async fn execute(&mut self, sql: &'static str) -> Result<(), Error> {
        limit(QUERY_TIMEOUT, self.connection.execute(sqlx::raw_sql(sql))).await.map(drop)
    }

    /// Passes on the changes of the next transactions that have committed before `end`. Returns the position up to which none is left.
    async fn pass_on(&mut self, from: i64, end: i64) -> Result<i64, Error> {
        let SlotOptions { slot, publication, batch_max } = self.options.clone();
        let peek = build_query(PEEK).bind(slot).bind(publication).bind(end).bind(ROUND_MESSAGES);
        let mut rows = self.connection.fetch(peek);
        let mut decoder = ChangeDecoder::default();
        let (mut batch, mut bytes, mut reached) = (Vec::new(), 0, None);
        while let Some(row) = limit(DECODE_TIMEOUT, rows.try_next()).await? {
            if reached.is_none() {
                let (messages, changes, last): (i64, i64, i64) =
                    (row.try_get(2)?, row.try_get(3)?, row.try_get(4)?);
                let until = if messages < i64::from(ROUND_MESSAGES) { last.max(end) } else { last };
                let all = i128::from(changes) * i128::from(end.max(until) - from)
                    / i128::from((until - from).max(1));
                self.expected
                    .store(self.sent.saturating_add(u64::try_from(all).unwrap_or(0)), Ordering::Relaxed);
                reached = Some(until);
            }
            for change in
                decoder.decode(row.try_get(1)?, row.try_get(0)?).ok_or_else(Error::from_bad_answer)?
            {
                bytes += change.body.len();
                batch.push(change);
                self.sent += 1;
            }
            if batch.len() >= batch_max || bytes >= BATCH_BYTES {
                self.sender.send(Ok(std::mem::take(&mut batch))).await.map_err(|_closed| stop_reading())?;
                bytes = 0;
            }
        }
        if !batch.is_empty() {
            self.sender.send(Ok(batch)).await.map_err(|_closed| stop_reading())?;
        }
        if reached.is_none() {
            self.expected.store(self.sent, Ordering::Relaxed);
        }
        Ok(reached.unwrap_or(end))
    }
}

fn stop_reading() -> Error {
    Error::Unavailable("the reading of the slot has stopped".to_owned())
}

/// Waits for a query. A server that has vanished would never answer.
async fn limit<T>(time: Duration, query: impl Future<Output = Result<T, sqlx::Error>>) -> Result<T, Error> {
    match timeout(time, query).await {
        Ok(result) => Ok(result?),
        Err(_elapsed) => Err(Error::Unavailable("the database does not answer".to_owned())),
    }
}

/// The changes in a replication slot.
#[derive(Debug)]
struct ChangeQueue(SlotReader);

#[async_trait]
impl QueueReader for ChangeQueue {
    async fn next(&mut self, max: usize) -> Result<Vec<QueuedMessage>, WireError> {
        let changes = self.0.take(max).await.map_err(|error| WireError::Unsent(error.to_string()))?;
        Ok(changes.into_iter().map(to_message).collect())
    }

    /// Confirms all changes, also refused ones: a slot cannot keep those, and the quarantine reports them.
    async fn settle(&mut self, _is_kept: &[bool]) -> Result<(), WireError> {
        self.0.settle();
        Ok(())
    }

    async fn count_waiting(&mut self) -> Result<u64, WireError> {
        Ok(self.0.count_waiting())
    }
}

fn to_message(change: TableChange) -> QueuedMessage {
    let mut headers = HeaderMap::new();
    for (name, text) in
        [("message-id", &*change.id), ("type", &*change.table), ("content-type", "application/json")]
    {
        // A table whose name has control characters gets no type, and its changes go to quarantine.
        if let Ok(value) = HeaderValue::from_str(text) {
            headers.insert(name, value);
        }
    }
    QueuedMessage { headers, body: change.body.into() }
}
