//! Runs the statements of a call in one transaction, on a connection that is kept for the next call.
//!
//! A call owns its connection and gives it back only after its transaction has ended. If the call is cancelled or fails, the connection is
//! closed, and the server rolls back. The caller limits the number of concurrent calls, and so that of connections.

use std::collections::BTreeMap;
use std::fmt;
use std::net::SocketAddr;
use std::time::Duration;

use parking_lot::Mutex;
use serde::Deserialize;
use sha2::{Digest as _, Sha256};
use tokio::time::{Instant, timeout_at};

use crate::json::{self, StatementResult};
use crate::mysql::MySqlSession;
use crate::postgres::PostgresSession;
use crate::statement::SqlParameters;
use crate::{DatabaseAddress, Error, SqlDialect};

/// The time for which an idle connection is used again.
const IDLE_MAX: Duration = Duration::from_mins(1);

/// A call of a database, which is read from JSON.
#[derive(Deserialize)]
pub struct SqlCall {
    /// The statements, with named parameters.
    statements: Vec<String>,
    #[serde(default)]
    parameters: SqlParameters,
    /// True if the database must refuse changes.
    #[serde(default)]
    is_read_only: bool,
    /// Set if the call must be applied only once.
    once: Option<CallRecord>,
}

/// Omits the parameters.
impl fmt::Debug for SqlCall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SqlCall").field("statements", &self.statements).finish_non_exhaustive()
    }
}

/// The row that records a call and its answer, in the same transaction as its changes.
#[derive(Debug, Deserialize)]
struct CallRecord {
    /// The name of the table, which comes from the connector's file.
    table: String,
    /// The idempotency key.
    key: String,
}

impl CallRecord {
    /// Returns the parameters of the statements about this row. A hash has a fixed length, and no collation takes two of them for equal.
    fn to_parameters(&self, answer: &str) -> SqlParameters {
        let id = hex::encode(Sha256::digest(&self.key));
        let to_json = |text: &str| serde_json::value::to_raw_value(text).expect("a text is valid JSON");
        SqlParameters::from([("id".to_owned(), to_json(&id)), ("answer".to_owned(), to_json(answer))])
    }
}

/// Calls databases, and keeps their connections for a while.
#[derive(Default)]
pub struct DatabaseClient {
    /// The idle connections by pool, the most recently used last.
    idle: Mutex<BTreeMap<String, Vec<IdleSession>>>,
}

impl fmt::Debug for DatabaseClient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DatabaseClient").finish_non_exhaustive()
    }
}

struct IdleSession {
    session: SqlSession,
    address: DatabaseAddress,
    since: Instant,
}

impl DatabaseClient {
    /// Makes a call, and returns its answer as JSON of at most `bytes_max` bytes. Calls with the same `pool` share connections. `sockets` is awaited
    /// only if a new one is needed.
    ///
    /// # Errors
    /// See [`Error`]. A call that exceeds `timeout` before its commit has changed nothing.
    pub async fn call(
        &self,
        (pool, address): (&str, &DatabaseAddress),
        sockets: impl Future<Output = Result<Vec<SocketAddr>, Error>>,
        call: &SqlCall,
        (timeout, bytes_max): (Duration, usize),
    ) -> Result<String, Error> {
        let deadline = Instant::now() + timeout;
        let late = |_elapsed| Error::Unavailable("timed out; nothing was changed".to_owned());
        let begin = Box::pin(self.begin((pool, address), sockets, call.is_read_only, timeout));
        let mut session = timeout_at(deadline, begin).await.map_err(late)??;
        let answer = timeout_at(deadline, Box::pin(session.run_once(call, bytes_max))).await.map_err(late)?;
        let answer = answer.map_err(|error| explain_read_only(error, call))?;
        match timeout_at(deadline, session.execute("COMMIT".to_owned())).await {
            Ok(Ok(())) => {}
            Ok(Err(error @ (Error::Refused(_) | Error::Conflict(_))))
                if address.dialect == SqlDialect::Postgres =>
            {
                return Err(error);
            }
            Ok(Err(error)) => return Err(Error::Lost(format!("the commit was not confirmed: {error}"))),
            Err(_elapsed) => return Err(Error::Lost("the commit timed out".to_owned())),
        }
        let idle = IdleSession { session, address: address.clone(), since: Instant::now() };
        self.idle.lock().entry(pool.to_owned()).or_default().push(idle);
        Ok(answer)
    }

    /// Begins a transaction. A connection that was kept may have ended meanwhile.
    async fn begin(
        &self,
        (pool, address): (&str, &DatabaseAddress),
        sockets: impl Future<Output = Result<Vec<SocketAddr>, Error>>,
        is_read_only: bool,
        timeout: Duration,
    ) -> Result<SqlSession, Error> {
        let begin = match address.dialect {
            SqlDialect::Postgres => PostgresSession::write_begin(is_read_only, timeout),
            SqlDialect::MySql => MySqlSession::write_begin(is_read_only, timeout),
        };
        while let Some(mut session) = self.take_idle(pool, address) {
            if session.execute(begin.clone()).await.is_ok() {
                return Ok(session);
            }
        }
        let sockets = sockets.await?;
        let mut session = match address.dialect {
            SqlDialect::Postgres => SqlSession::Postgres(PostgresSession::open(address, &sockets).await?),
            SqlDialect::MySql => SqlSession::MySql(MySqlSession::open(address, &sockets).await?),
        };
        // The call is not at fault.
        session.execute(begin).await.map_err(|error| Error::Unavailable(error.to_string()))?;
        Ok(session)
    }

    fn take_idle(&self, pool: &str, address: &DatabaseAddress) -> Option<SqlSession> {
        let mut pools = self.idle.lock();
        let sessions = pools.get_mut(pool)?;
        sessions.retain(|idle| idle.since.elapsed() < IDLE_MAX && idle.address.is_same(address));
        sessions.pop().map(|idle| idle.session)
    }
}

/// Distinguishes a query that tries to write from a server that takes no changes now, such as a standby.
fn explain_read_only(error: Error, call: &SqlCall) -> Error {
    match (error.is_read_only(), call.is_read_only) {
        (false, _) => error,
        (true, true) => {
            Error::refuse(format!("{error}: give a query that writes `calls_table` or `idempotency`"))
        }
        (true, false) => Error::Unavailable(error.to_string()),
    }
}

/// A connection to a database.
enum SqlSession {
    Postgres(PostgresSession),
    MySql(MySqlSession),
}

impl SqlSession {
    /// Runs statements of our own, which have no parameters.
    async fn execute(&mut self, sql: String) -> Result<(), Error> {
        match self {
            Self::Postgres(session) => session.execute(sql).await,
            Self::MySql(session) => session.execute(sql).await,
        }
    }

    async fn run(
        &mut self,
        sql: &str,
        parameters: &SqlParameters,
        room: usize,
    ) -> Result<StatementResult, Error> {
        match self {
            Self::Postgres(session) => Box::pin(session.run(sql, parameters, room)).await,
            Self::MySql(session) => Box::pin(session.run(sql, parameters, room)).await,
        }
    }

    /// Runs the statements of a call, unless it is recorded already. Then it returns the first answer.
    async fn run_once(&mut self, call: &SqlCall, bytes_max: usize) -> Result<String, Error> {
        let Some(record) = &call.once else { return self.run_all(call, bytes_max).await };
        let (table, parameters) = (&record.table, record.to_parameters(""));
        // This waits for an earlier attempt whose transaction is still open.
        let insert = format!("INSERT INTO {table} (id, answer) VALUES (:id, :answer)");
        match self.run(&insert, &parameters, 0).await {
            Ok(_) => {}
            Err(error) if error.is_duplicate_key() => return self.find_answer(table, &parameters).await,
            // An earlier attempt may have been applied, so the call must not count as failed.
            Err(Error::Refused(refusal)) => {
                return Err(Error::Unavailable(format!("`calls_table` cannot be written: {}", refusal.text)));
            }
            Err(error) => return Err(error),
        }
        let answer = self.run_all(call, bytes_max).await?;
        let update = format!("UPDATE {table} SET answer = :answer WHERE id = :id");
        self.run(&update, &record.to_parameters(&answer), 0).await?;
        Ok(answer)
    }

    /// Returns the recorded answer of a call that was applied. Every failure is worth another attempt.
    async fn find_answer(&mut self, table: &str, parameters: &SqlParameters) -> Result<String, Error> {
        let unreadable = |why: &str| Error::Unavailable(format!("`calls_table` cannot be read: {why}"));
        self.execute("ROLLBACK; BEGIN".to_owned()).await.map_err(|error| unreadable(&error.to_string()))?;
        let select = format!("SELECT answer FROM {table} WHERE id = :id");
        let result = self.run(&select, parameters, usize::MAX).await;
        let row = result.map_err(|error| unreadable(&error.to_string()))?.rows.pop();
        let row = row.and_then(|row| serde_json::from_str::<BTreeMap<String, String>>(&row).ok());
        row.and_then(|mut row| row.remove("answer")).ok_or_else(|| unreadable("the call's row has no answer"))
    }

    /// Returns the result of the last statement, with those of the others in `before`.
    async fn run_all(&mut self, call: &SqlCall, bytes_max: usize) -> Result<String, Error> {
        let mut results = Vec::new();
        let mut room = bytes_max;
        for sql in &call.statements {
            let result = self.run(sql, &call.parameters, room).await?;
            room = result.room;
            results.push(result.to_members());
        }
        let mut members = results.pop().unwrap_or_default();
        if !results.is_empty() {
            let before: Vec<_> = results.into_iter().map(json::to_object).collect();
            members.push(("before", json::to_list(&before)));
        }
        let answer = json::to_object(members);
        if answer.len() > bytes_max { Err(json::refuse_size()) } else { Ok(answer) }
    }
}
