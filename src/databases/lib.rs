//! Runs SQL statements in PostgreSQL and MySQL, reads the changes of PostgreSQL, and checks statements against a schema.
//!
//! This crate depends on no other crate of Syncline, so it builds in parallel with them. Values come and go as JSON text, in which numbers keep all
//! their digits. See `src/node/wires/database.rs` for its use.

mod call;
pub mod changes;
pub mod check;
mod error;
mod json;
mod mysql;
mod postgres;
mod statement;

use std::net::SocketAddr;
use std::time::Duration;

use secrecy::{ExposeSecret as _, SecretString};

pub use call::{DatabaseClient, SqlCall};
pub use error::{Error, SqlRefusal};

/// Timeout for connecting to one address of a server.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// A kind of database.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SqlDialect {
    /// PostgreSQL.
    Postgres,
    /// MySQL and MariaDB.
    MySql,
}

impl SqlDialect {
    /// Returns the kind of database by the scheme of its address.
    pub fn of_address(address: &str) -> Option<Self> {
        match address.split([':', '+']).next()? {
            "postgres" | "postgresql" => Some(Self::Postgres),
            "mysql" | "mariadb" => Some(Self::MySql),
            _ => None,
        }
    }

    /// Returns the port of a server whose address names none.
    pub const fn default_port(self) -> u16 {
        match self {
            Self::Postgres => 5432,
            Self::MySql => 3306,
        }
    }
}

/// The address of a database, with credentials.
#[derive(Debug, Clone)]
pub struct DatabaseAddress {
    /// Its kind.
    pub dialect: SqlDialect,
    /// The host's name, which its certificate must have.
    pub host: String,
    /// The port.
    pub port: u16,
    /// True if TLS and a trusted certificate are required. Otherwise TLS is used if the server offers it, with any certificate.
    pub is_verified: bool,
    /// The name of the database.
    pub database: String,
    /// The user name.
    pub username: String,
    /// The password.
    pub password: SecretString,
}

impl DatabaseAddress {
    /// Returns true if a connection to one of them serves for the other.
    fn is_same(&self, other: &Self) -> bool {
        (self.dialect, &self.host, self.port, self.is_verified)
            == (other.dialect, &other.host, other.port, other.is_verified)
            && (&self.database, &self.username) == (&other.database, &other.username)
            && self.password.expose_secret() == other.password.expose_secret()
    }
}

/// Connects to the first of `sockets` that answers.
async fn connect_any<C, F>(sockets: &[SocketAddr], connect: impl Fn(SocketAddr) -> F) -> Result<C, Error>
where
    F: Future<Output = Result<C, sqlx::Error>>,
{
    let mut why = "the server has no address".to_owned();
    for socket in sockets {
        why = match tokio::time::timeout(CONNECT_TIMEOUT, Box::pin(connect(*socket))).await {
            Ok(Ok(connection)) => return Ok(connection),
            Ok(Err(error)) => match Error::from(error) {
                error @ Error::Credentials(_) => return Err(error),
                error => error.to_string(),
            },
            Err(_elapsed) => "connecting timed out".to_owned(),
        };
    }
    Err(Error::Unavailable(why))
}
