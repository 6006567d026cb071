//! MySQL and MariaDB.

#[cfg(feature = "clients")]
mod client;

use syncline_connector::protocol::{AddressPolicy, Protocol, ProtocolSpec};
#[cfg(feature = "clients")]
use syncline_connector::protocol::{ProtocolDriver, ProtocolEndpoint, SqlChecker};

use crate::shared::address::{check_database, has_scheme};
use crate::shared::declare_database;
#[cfg(feature = "clients")]
use crate::shared::sql::{DatabaseClient, DialectChecker, SqlDialect};

const SPEC: ProtocolSpec = declare_database(&["mysql", "mariadb"]);

/// The protocol.
#[derive(Debug)]
pub(crate) struct MySql;

impl Protocol for MySql {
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
        Some(ProtocolDriver::Direct(Box::new(DatabaseClient::<client::MySqlSession>::new(endpoint))))
    }

    #[cfg(feature = "clients")]
    fn open_sql_checker(&self) -> Option<Box<dyn SqlChecker>> {
        Some(Box::new(DialectChecker::new(SqlDialect::MySql)))
    }
}
