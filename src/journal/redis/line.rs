//! A connection to a server. It is reopened when it breaks, and used only after the server passed its checks.
//!
//! The library's cluster client is not used, because the journal must control its connections: each new one checks the server first, `WAIT`
//! must run on the connection that wrote, and the shards of a server that has changed must be verified.

use std::fmt;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use redis::aio::MultiplexedConnection;
use redis::{AsyncConnectionConfig, Cmd, ConnectionAddr, ConnectionInfo, RedisError, Value};
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::preflight::{self, ServerFacts};
use super::shared::RedisContext;
use crate::Error;

/// A server and how to reach it.
#[derive(Debug)]
pub(super) struct RedisEndpoint {
    pub(super) address: String,
    /// Address and user. Password and certificates are the current ones: see [`RedisEndpoint::client`].
    pub(super) info: ConnectionInfo,
    pub(super) shared: Arc<RedisContext>,
}

/// The time for which a failed connection is reported to all callers without another try, so that not each of them tries again.
const REFUSED_FOR: Duration = Duration::from_millis(50);

/// A connection that is reopened when needed.
pub(super) struct RedisConnection {
    place: Arc<RedisEndpoint>,
    state: Mutex<RedisConnectionState>,
    was_open: AtomicBool,
}

enum RedisConnectionState {
    /// A connection, or none yet.
    Live(Option<LiveConnection>),
    /// The last try failed at this time, for this reason.
    Refused(Instant, SharedError),
}

/// An error that can be returned repeatedly.
#[derive(Clone)]
enum SharedError {
    Open(String),
    Unavailable(String),
}

impl From<SharedError> for Error {
    fn from(refusal: SharedError) -> Self {
        match refusal {
            SharedError::Open(why) => Self::Open(why),
            SharedError::Unavailable(why) => Self::Unavailable(why),
        }
    }
}

#[derive(Clone)]
struct LiveConnection {
    number: u64,
    connection: MultiplexedConnection,
}

impl fmt::Debug for RedisConnection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RedisConnection").field("address", &self.place.address).finish_non_exhaustive()
    }
}

/// A working connection and its number.
pub(super) struct NumberedConnection {
    pub(super) number: u64,
    pub(super) connection: MultiplexedConnection,
}

impl RedisConnection {
    pub(super) fn new(place: Arc<RedisEndpoint>) -> Self {
        Self { place, state: Mutex::new(RedisConnectionState::Live(None)), was_open: AtomicBool::new(false) }
    }

    /// Returns the connection, opening a new one if necessary.
    ///
    /// # Errors
    /// [`Error::Open`] if the server could lose data, [`Error::Unavailable`] if it cannot be reached.
    pub(super) async fn open(&self) -> Result<NumberedConnection, Error> {
        let mut state = self.state.lock().await;
        match &*state {
            RedisConnectionState::Live(Some(LiveConnection { number, connection })) => {
                return Ok(NumberedConnection { number: *number, connection: connection.clone() });
            }
            RedisConnectionState::Refused(at, refusal) if at.elapsed() < REFUSED_FOR => {
                return Err(refusal.clone().into());
            }
            RedisConnectionState::Live(None) | RedisConnectionState::Refused(..) => {}
        }
        match self.place.connect_and_check(self.was_open.load(Ordering::Relaxed)).await {
            Ok(connection) => {
                self.was_open.store(true, Ordering::Relaxed);
                let number = self.place.shared.next_connection();
                *state = RedisConnectionState::Live(Some(LiveConnection {
                    number,
                    connection: connection.clone(),
                }));
                Ok(NumberedConnection { number, connection })
            }
            Err(error) => {
                let refusal = match error {
                    Error::Open(why) => SharedError::Open(why),
                    other => SharedError::Unavailable(super::error_text(&other)),
                };
                *state = RedisConnectionState::Refused(Instant::now(), refusal.clone());
                Err(refusal.into())
            }
        }
    }

    /// Checks that the server answers as the primary.
    pub(super) async fn check_primary(&self) -> Result<(), Error> {
        let mut open = self.open().await?;
        // Some hosted servers have no `ROLE`.
        let info: Result<String, _> =
            redis::cmd("INFO").arg("replication").query_async(&mut open.connection).await;
        let why = match info {
            Ok(info) if preflight::find_field(&info, "role") == Some("master") => return Ok(()),
            Ok(_replica) => {
                Error::Unavailable(format!("redis at {} is the primary no more", self.place.address))
            }
            Err(error) => self.place.unavailable_error(&error),
        };
        self.drop_connection(open.number).await;
        Err(why)
    }

    /// Drops connection `number`, if it is still the current one.
    pub(super) async fn drop_connection(&self, number: u64) {
        let mut state = self.state.lock().await;
        if matches!(&*state, RedisConnectionState::Live(Some(live)) if live.number == number) {
            *state = RedisConnectionState::Live(None);
        }
    }
}

impl RedisEndpoint {
    /// Connects to the server and checks it.
    async fn connect_and_check(&self, is_renewed: bool) -> Result<MultiplexedConnection, Error> {
        let mut connection = self.connect().await?;
        let facts = self.examine(&mut connection).await?;
        self.shared.note_server(&self.address, &facts, is_renewed);
        Ok(connection)
    }

    pub(super) async fn connect(&self) -> Result<MultiplexedConnection, Error> {
        let time = self.shared.options.response_timeout;
        let config = AsyncConnectionConfig::new()
            .set_connection_timeout(Some(time))
            .set_response_timeout(Some(self.shared.options.response_timeout_with_wait()));
        let connected = self.client()?.get_multiplexed_async_connection_with_config(&config).await;
        connected.map_err(|error| self.unavailable_error(&error))
    }

    pub(super) fn unavailable_error(&self, error: &RedisError) -> Error {
        Error::Unavailable(format!("redis at {}: {error}", self.address))
    }

    /// Reads the server's version, role and settings.
    pub(super) async fn read_facts(
        &self,
        connection: &mut MultiplexedConnection,
    ) -> Result<ServerFacts, Error> {
        let info: String = redis::cmd("INFO")
            .query_async(connection)
            .await
            .map_err(|error| self.unavailable_error(&error))?;
        let mut command = redis::cmd("CONFIG");
        command.arg("GET").arg(&[
            "appendonly",
            "appendfsync",
            "no-appendfsync-on-rewrite",
            "maxmemory-policy",
            "maxmemory",
            "aof-load-truncated",
            "min-replicas-to-write",
        ]);
        let config: Vec<(String, String)> = match command.query_async(connection).await {
            Ok(config) => config,
            Err(error) if is_transient(&error) => return Err(self.unavailable_error(&error)),
            // `CONFIG` is forbidden; `INFO` has part of it.
            Err(_forbidden) => Vec::new(),
        };
        let asked = self.shared.options.clock.now();
        // If `TIME` is forbidden, the clocks are not compared.
        let time: Vec<String> = redis::cmd("TIME").query_async(connection).await.unwrap_or_default();
        let there =
            time.first().and_then(|seconds| seconds.parse::<i64>().ok()).map(|seconds| seconds * 1_000);
        let apart = there.map_or(0, |there| there.abs_diff(asked.0).saturating_sub(1_000));
        Ok(ServerFacts {
            apart: Duration::from_millis(apart),
            in_the_open: self.is_unencrypted_remote(),
            ..ServerFacts::read(&info, &config)
        })
    }

    /// Returns true if data leaves this machine unencrypted.
    fn is_unencrypted_remote(&self) -> bool {
        let ConnectionAddr::Tcp(host, _) = self.info.addr() else { return false };
        let here = |ip: IpAddr| ip.to_canonical().is_loopback();
        host != "localhost" && !host.parse().is_ok_and(here)
    }

    async fn examine(&self, connection: &mut MultiplexedConnection) -> Result<ServerFacts, Error> {
        let facts = self.read_facts(connection).await?;
        let verdict = preflight::check_server(&facts, &self.shared.options);
        if !verdict.refusals.is_empty() {
            return Err(self.refuse(&verdict.refusals.join("; ")));
        }
        for warning in verdict.warnings {
            self.shared.warn_once(&self.address, &warning);
        }
        self.examine_library(connection).await?;
        self.probe(connection).await?;
        Ok(facts)
    }

    fn refuse(&self, why: &str) -> Error {
        Error::Open(format!("redis at {} cannot be used: {why}", self.address))
    }

    /// Checks that the server has this program's library, and loads it if it is missing. Another text under the same name is refused.
    async fn examine_library(&self, connection: &mut MultiplexedConnection) -> Result<(), Error> {
        let library = &self.shared.options.library;
        let (name, own) = (library.name(), library.hash());
        let mut ask = redis::cmd("FCALL_RO");
        ask.arg(library.function("hash")).arg(0);
        let found: Result<String, _> = ask.query_async(connection).await;
        let found = match found {
            Ok(found) => found,
            Err(error) if is_transient(&error) => return Err(self.unavailable_error(&error)),
            Err(_not_there) => {
                let mut load = redis::cmd("FUNCTION");
                load.arg("LOAD").arg(library.text());
                let loaded: Result<String, RedisError> = load.query_async(connection).await;
                if let Err(error) = &loaded
                    && is_transient(error)
                {
                    return Err(self.unavailable_error(error));
                }
                let again = ask.query_async(connection).await;
                // Another node may have loaded it at the same time.
                again.map_err(|_still_not| {
                    let why = loaded.err().map_or_else(String::new, |error| format!(" ({error})"));
                    self.refuse(&format!(
                        "the functions of {name} cannot be loaded{why}: let someone with the right do it, \
                         `syncline store functions | redis-cli -x FUNCTION LOAD`"
                    ))
                })?
            }
        };
        if found == own {
            return Ok(());
        }
        Err(self.refuse(&format!(
            "the functions of {name} there are not this program's ({found} instead of {own}): all nodes must be of one release, \
             or of releases that follow each other"
        )))
    }

    /// Writes, reads and deletes a key as a test.
    async fn probe(&self, connection: &mut MultiplexedConnection) -> Result<(), Error> {
        if self.shared.options.cluster_mode {
            return Ok(()); // No key is sure to lie here; the first lease is the probe.
        }
        let key = self.shared.names.global_key(&format!("probe:{}", self.shared.next_connection()));
        let mut pipe = redis::pipe();
        pipe.cmd("SET").arg(&key).arg("x").arg("PX").arg(10_000).cmd("GET").arg(&key).cmd("DEL").arg(&key);
        let answers: Result<(String, String, i64), _> = pipe.query_async(connection).await;
        match answers {
            Ok((_, read, 1)) if read == "x" => Ok(()),
            Ok(other) => Err(self.refuse(&format!("a key that was written reads as {other:?}"))),
            // A full server is still read and cleaned.
            Err(error) if error.to_string().contains("'maxmemory'") => Ok(()),
            Err(error) if is_transient(&error) => Err(self.unavailable_error(&error)),
            Err(error) => Err(self.refuse(&format!("a key cannot be written, read and deleted: {error}"))),
        }
    }
}

/// Returns true if the server may answer otherwise in a moment: it still loads its data, has no memory or disk left, or is being replaced.
fn is_transient(error: &RedisError) -> bool {
    let passing = matches!(
        error.code(),
        Some(
            "LOADING"
                | "BUSY"
                | "OOM"
                | "MISCONF"
                | "MASTERDOWN"
                | "CLUSTERDOWN"
                | "TRYAGAIN"
                | "NOREPLICAS"
                | "UNKILLABLE"
        )
    );
    passing || error.is_io_error() || error.is_timeout()
}

/// The kind of an error of one command, which decides what to do.
#[derive(Debug, PartialEq)]
pub(super) enum RedisErrorClass {
    /// The connection broke; the command may or may not have been carried out.
    Broken,
    /// The command was not carried out: the server is the wrong one or not ready.
    Elsewhere,
    /// The command was refused, and would be again.
    Refused(String),
}

impl RedisErrorClass {
    pub(super) fn classify(error: &RedisError) -> Self {
        if error.is_io_error() || error.is_timeout() || error.is_connection_dropped() {
            return Self::Broken;
        }
        match error.code() {
            Some(
                "MOVED" | "ASK" | "TRYAGAIN" | "CLUSTERDOWN" | "MASTERDOWN" | "READONLY" | "LOADING" | "BUSY"
                | "NOREPLICAS" | "UNKILLABLE",
            ) => Self::Elsewhere,
            // The last two are answers of a function while its slot moves.
            _ if ["Function not found", "non local key", "during rehashing"]
                .iter()
                .any(|text| error.to_string().contains(text)) =>
            {
                Self::Elsewhere
            }
            _ => Self::Refused(error.to_string()),
        }
    }
}

/// Sends a command and returns its answer.
pub(super) async fn send_command(
    connection: &mut MultiplexedConnection,
    command: &Cmd,
) -> Result<Value, (RedisErrorClass, RedisError)> {
    command.query_async(connection).await.map_err(|error| (RedisErrorClass::classify(&error), error))
}
