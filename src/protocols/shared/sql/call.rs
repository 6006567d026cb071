//! Runs the statements of a call in one transaction, on a connection that is kept for the next call.
//!
//! A call owns its connection and gives it back only after its transaction has ended. If the call is cancelled or fails, the connection is
//! closed, and the server rolls back. The caller limits the number of concurrent calls, and so that of connections.
//!
//! The pool of sqlx is not used: a cancelled call must leave no transaction open, and each new connection must check the address and take
//! the current password.
//!
//! With `calls_table`, a write records its idempotency key and its answer in the same transaction. The database then decides whether the
//! call was applied, even while an earlier attempt is still committing.

use std::collections::BTreeMap;
use std::fmt;
use std::net::SocketAddr;
use std::time::Duration;

use async_trait::async_trait;
use parking_lot::Mutex;
use serde_json::value::RawValue;
use sha2::{Digest as _, Sha256};
use syncline_connector::http::wire::WireError;
use syncline_connector::protocol::{
    CallContext, CallError, CallRecord, Login, ProtocolCall, ProtocolClient, ProtocolEndpoint, SqlCall,
};
use syncline_connector::queue::{QueueOptions, QueueReader};
use tokio::time::{Instant, timeout_at};

use super::fingerprint::{compute_fingerprint, find_own_answer};
use super::json::{self, StatementResult};
use super::statement::SqlParameters;
use super::{DatabaseAddress, Error, SqlDialect};

/// The time for which an idle connection is used again.
const IDLE_MAX: Duration = Duration::from_mins(1);

/// A connection to one kind of database.
#[async_trait]
pub(crate) trait SqlSession: Sized + Send + 'static {
    const DIALECT: SqlDialect;

    /// Connects to the first of `sockets` that answers.
    async fn open(address: &DatabaseAddress, sockets: &[SocketAddr]) -> Result<Self, Error>;

    /// Returns the statements that begin a transaction.
    fn write_begin(is_read_only: bool, timeout: Duration) -> String;

    /// Runs statements of our own, which have no parameters.
    async fn execute(&mut self, sql: String) -> Result<(), Error>;

    /// Runs one statement, whose rows may have `room` bytes.
    async fn run(
        &mut self,
        sql: &str,
        parameters: &SqlParameters,
        room: usize,
    ) -> Result<StatementResult, Error>;

    /// Begins to read the changes of the database.
    async fn subscribe(
        _endpoint: &ProtocolEndpoint,
        _queue: &QueueOptions,
        _login: &Login,
    ) -> Result<Box<dyn QueueReader>, Error> {
        Err(Error::Unavailable("the address is not that of a message broker".to_owned()))
    }
}

/// Calls the database of one connector, and keeps its connections for a while.
pub(crate) struct DatabaseClient<S> {
    endpoint: ProtocolEndpoint,
    /// The idle connections, the most recently used last.
    idle: Mutex<Vec<IdleSession<S>>>,
}

impl<S> fmt::Debug for DatabaseClient<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DatabaseClient").finish_non_exhaustive()
    }
}

struct IdleSession<S> {
    session: S,
    login: Login,
    since: Instant,
}

#[async_trait]
impl<S: SqlSession> ProtocolClient for DatabaseClient<S> {
    async fn call(&self, call: ProtocolCall, context: CallContext<'_>) -> Result<String, CallError> {
        let ProtocolCall::Sql(call) = call else {
            return Err(CallError::Unsent("a database takes only operations with `sql`".to_owned()));
        };
        Ok(self.transact(&call, context).await?)
    }

    async fn subscribe(
        &self,
        queue: &QueueOptions,
        login: &Login,
    ) -> Result<Box<dyn QueueReader>, WireError> {
        S::subscribe(&self.endpoint, queue, login).await.map_err(|error| WireError::Unsent(error.to_string()))
    }
}

impl<S: SqlSession> DatabaseClient<S> {
    pub(crate) fn new(endpoint: ProtocolEndpoint) -> Self {
        Self { endpoint, idle: Mutex::default() }
    }

    /// Makes a call, and returns its answer as JSON. A call that exceeds its timeout before its commit has changed nothing.
    async fn transact(&self, call: &SqlCall, context: CallContext<'_>) -> Result<String, Error> {
        let deadline = Instant::now() + context.timeout;
        let late = |_elapsed| Error::Unavailable("timed out; nothing was changed".to_owned());
        let begin = self.begin(context.login, call.is_read_only, context.timeout);
        let mut session = timeout_at(deadline, begin).await.map_err(late)??;
        let answer =
            timeout_at(deadline, run_once(&mut session, call, context.response_max)).await.map_err(late)?;
        let answer = answer.map_err(|error| explain_read_only(error, call))?;
        match timeout_at(deadline, session.execute("COMMIT".to_owned())).await {
            Ok(Ok(())) => {}
            Ok(Err(error @ (Error::Refused(_) | Error::Conflict(_))))
                if S::DIALECT == SqlDialect::Postgres =>
            {
                return Err(error);
            }
            Ok(Err(error)) => return Err(Error::Lost(format!("the commit was not confirmed: {error}"))),
            Err(_elapsed) => return Err(Error::Lost("the commit timed out".to_owned())),
        }
        self.idle.lock().push(IdleSession { session, login: context.login.clone(), since: Instant::now() });
        Ok(answer)
    }

    /// Begins a transaction. A connection that was kept may have ended meanwhile.
    async fn begin(&self, login: &Login, is_read_only: bool, timeout: Duration) -> Result<S, Error> {
        let begin = S::write_begin(is_read_only, timeout);
        while let Some(mut session) = self.take_idle(login) {
            if session.execute(begin.clone()).await.is_ok() {
                return Ok(session);
            }
        }
        let address = DatabaseAddress::read(&self.endpoint, login, S::DIALECT)?;
        let mut session = S::open(&address, &address.find_sockets(&self.endpoint).await?).await?;
        // The call is not at fault.
        session.execute(begin).await.map_err(|error| Error::Unavailable(error.to_string()))?;
        Ok(session)
    }

    fn take_idle(&self, login: &Login) -> Option<S> {
        let mut sessions = self.idle.lock();
        sessions.retain(|idle| idle.since.elapsed() < IDLE_MAX && idle.login == *login);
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

/// Returns the id of a call's row. A hash has a fixed length, and no collation takes two of them for equal.
fn to_row_id(record: &CallRecord) -> String {
    hex::encode(Sha256::digest(&record.key))
}

/// Returns the parameters of the statements about the row of a call.
fn to_parameters(record: &CallRecord, answer: &str) -> SqlParameters {
    let id = to_row_id(record);
    let to_json = |text: &str| serde_json::value::to_raw_value(text).expect("a text is valid JSON");
    SqlParameters::from([("id".to_owned(), to_json(&id)), ("answer".to_owned(), to_json(answer))])
}

/// Runs the statements of a call, unless it is recorded already. Then it returns the first answer, if that was to the same request.
async fn run_once(session: &mut impl SqlSession, call: &SqlCall, bytes_max: usize) -> Result<String, Error> {
    let Some(record) = &call.once else { return run_all(session, call, bytes_max).await };
    let (table, parameters) = (&record.table, to_parameters(record, ""));
    let fingerprint = compute_fingerprint(call);
    // This waits for an earlier attempt whose transaction is still open.
    let insert = format!("INSERT INTO {table} (id, answer) VALUES (:id, :answer)");
    match session.run(&insert, &parameters, 0).await {
        Ok(_) => {}
        Err(error) if error.is_duplicate_key() => {
            let recorded = find_answer(session, table, &parameters).await?;
            return find_own_answer(&recorded, &fingerprint)
                .map(str::to_owned)
                .ok_or_else(|| refuse_key(record));
        }
        // An earlier attempt may have been applied, so the call must not count as failed.
        Err(Error::Refused(refusal)) => {
            return Err(Error::Unavailable(format!("`calls_table` cannot be written: {}", refusal.text)));
        }
        Err(error) => return Err(error),
    }
    let answer = run_all(session, call, bytes_max).await?;
    let update = format!("UPDATE {table} SET answer = :answer WHERE id = :id");
    session.run(&update, &to_parameters(record, &format!("{answer}{fingerprint}")), 0).await?;
    Ok(answer)
}

fn refuse_key(record: &CallRecord) -> Error {
    Error::KeyReused(format!(
        "not applied, because `{}` has another request under its key: the store was restored or emptied, installations share the table, \
         or the operation was edited. If the database lacks this change, delete the row with the id {} and retry",
        record.table,
        to_row_id(record)
    ))
}

/// Returns the recorded answer of a call that was applied. Every failure is worth another attempt.
async fn find_answer(
    session: &mut impl SqlSession,
    table: &str,
    parameters: &SqlParameters,
) -> Result<String, Error> {
    let unreadable = |why: &str| Error::Unavailable(format!("`calls_table` cannot be read: {why}"));
    session.execute("ROLLBACK; BEGIN".to_owned()).await.map_err(|error| unreadable(&error.to_string()))?;
    let select = format!("SELECT answer FROM {table} WHERE id = :id");
    let result = session.run(&select, parameters, usize::MAX).await;
    let row = result.map_err(|error| unreadable(&error.to_string()))?.rows.pop();
    let row = row.and_then(|row| serde_json::from_str::<BTreeMap<String, String>>(&row).ok());
    row.and_then(|mut row| row.remove("answer")).ok_or_else(|| unreadable("the call's row has no answer"))
}

/// Returns the result of the last statement, with those of the others in `before`.
async fn run_all(session: &mut impl SqlSession, call: &SqlCall, bytes_max: usize) -> Result<String, Error> {
    let mut results = Vec::new();
    let mut room = bytes_max;
    let parameters = call.parameters.iter().map(|(name, value)| {
        (name.clone(), RawValue::from_string(value.to_json()).expect("a value is valid JSON"))
    });
    let parameters: SqlParameters = parameters.collect();
    for sql in &call.statements {
        let result = session.run(sql, &parameters, room).await?;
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
