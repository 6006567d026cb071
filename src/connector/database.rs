//! The addresses of databases, and the operations that fit them.

use reqwest::Url;

use crate::contract::{BodyTemplate, ConnectorAuth, ConnectorDef, RequestTemplate};
use crate::http::address::check_url;

/// Ends the scheme of an address whose server need not prove who it is.
pub const UNVERIFIED: &str = "+unverified";

fn get_scheme(address: &str) -> &str {
    address.split([':', '+']).next().unwrap_or_default()
}

/// Returns true if the address is that of a database, even of one that is not supported.
pub(crate) fn is_database(address: &str) -> bool {
    matches!(get_scheme(address), "postgres" | "postgresql" | "mysql" | "mariadb" | "sqlserver" | "mssql")
}

/// Parses the address of a database and checks whether it may be called. The error completes a sentence that begins with the setting's name.
pub(crate) fn check_address(text: &str, insecure: bool, allow_private: bool) -> Result<Url, String> {
    let scheme = get_scheme(text);
    if matches!(scheme, "sqlserver" | "mssql") {
        return Err(
            "is that of SQL Server, for which Syncline has no driver: see docs/databases.md".to_owned()
        );
    }
    let (mut url, is_here) = check_url(text, allow_private)?;
    let database = url.path().trim_matches('/');
    if url.scheme() != scheme
        || url.host_str().is_none_or(str::is_empty)
        || database.is_empty()
        || database.contains('/')
    {
        return Err(format!("does not have the form `{scheme}://HOST/DATABASE`"));
    }
    if is_here || insecure {
        url.set_scheme(&format!("{scheme}{UNVERIFIED}")).map_err(|()| "cannot be used".to_owned())?;
    }
    Ok(url)
}

/// Checks that a connector has SQL exactly if its address is that of a database, and that it can sign in there.
pub(crate) fn check_use(connector: &ConnectorDef, address: &str) -> Result<(), &'static str> {
    let is_database = is_database(address);
    let fits = |request: &RequestTemplate| matches!(request.body, BodyTemplate::Sql(_)) == is_database;
    let mut operations = connector.operations.values();
    if !operations
        .all(|operation| fits(&operation.request) && operation.probe.iter().all(|probe| fits(&probe.request)))
    {
        return Err("only a database (`postgres://` or `mysql://`) takes `sql`, and it takes nothing else");
    }
    let has_extras =
        connector.certificate.is_some() || connector.session.is_some() || !connector.query_secrets.is_empty();
    if is_database && (has_extras || !matches!(connector.auth, ConnectorAuth::Basic { .. })) {
        return Err("a database takes `auth` with the scheme `basic`, and nothing else to sign in");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_is_verified_unless_it_is_here_or_the_connector_is_insecure() {
        let scheme = |text, insecure| check_address(text, insecure, false).map(|url| url.scheme().to_owned());
        assert_eq!(scheme("postgres://db.example/stock", false).unwrap(), "postgres");
        assert_eq!(scheme("mysql://db.example/stock", true).unwrap(), "mysql+unverified");
        assert_eq!(scheme("postgres://localhost:5433/stock", false).unwrap(), "postgres+unverified");
        for wrong in [
            "postgres+unverified://db.example/stock",
            "postgres://db.example",
            "postgres:///stock",
            "postgres://db.example/stock?sslmode=disable",
            "mysql://10.0.0.8/stock",
            "sqlserver://db.example/stock",
        ] {
            assert!(scheme(wrong, false).is_err(), "{wrong}");
        }
    }
}
