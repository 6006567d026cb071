//! PostgreSQL: statements, and the changes of its tables as a queue.

#[cfg(feature = "clients")]
mod client;

use syncline_connector::protocol::{AddressPolicy, BrokerProfile, Protocol, ProtocolSpec, SectionKeys};
#[cfg(feature = "clients")]
use syncline_connector::protocol::{ProtocolDriver, ProtocolEndpoint, SqlChecker};

use crate::shared::address::{check_database, has_scheme};
use crate::shared::declare_database;
#[cfg(feature = "clients")]
use crate::shared::sql::{DatabaseClient, DialectChecker, SqlDialect};

/// The keys of its sections, and its properties.
pub const PROFILE: BrokerProfile = BrokerProfile {
    title: "PostgreSQL",
    consume: Some(SectionKeys {
        required: "slot",
        optional: &["publication"],
        example: "slot: NAME, publication: NAME",
    }),
    publish: None,
    takes_only_messages: false,
    can_rewind: false,
    orders_by_key: false,
};

const SPEC: ProtocolSpec =
    ProtocolSpec { broker: Some(PROFILE), ..declare_database(&["postgres", "postgresql"]) };

/// The protocol.
#[derive(Debug)]
pub(crate) struct Postgres;

impl Protocol for Postgres {
    fn spec(&self) -> &ProtocolSpec {
        &SPEC
    }

    fn serves(&self, address: &str, _aws_service: Option<&str>) -> bool {
        has_scheme(address, SPEC.schemes)
    }

    fn check_address(&self, address: &str, policy: AddressPolicy) -> Result<String, String> {
        check_database(address, policy)
    }

    #[cfg(feature = "clients")]
    fn open(&self, endpoint: ProtocolEndpoint) -> Option<ProtocolDriver> {
        Some(ProtocolDriver::Direct(Box::new(DatabaseClient::<client::PostgresSession>::new(endpoint))))
    }

    #[cfg(feature = "clients")]
    fn open_sql_checker(&self) -> Option<Box<dyn SqlChecker>> {
        Some(Box::new(DialectChecker::new(SqlDialect::Postgres)))
    }
}
