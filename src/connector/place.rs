//! Addresses of connectors that are not for HTTP: folders, SFTP servers, buckets and mail servers.

mod bucket;

use std::net::SocketAddr;

use reqwest::Url;

use crate::broker::{BrokerKind, check_servers};
use crate::contract::{BodyTemplate, ConnectorAuth, ConnectorDef};
use crate::database;
use crate::http::address::{check_address, check_url};
use crate::http::wire::{WireError, look_up};
pub(crate) use bucket::hand_over_keys;

/// Parses the address of a connector and checks whether it may be called. The error completes a sentence that begins with the setting's name.
pub(crate) fn check_base(text: &str, insecure: bool, allow_private: bool) -> Result<Url, String> {
    if matches!(BrokerKind::of_address(text), Some(BrokerKind::Kafka | BrokerKind::Nats)) {
        return check_servers(text, insecure, allow_private);
    }
    if database::is_database(text) {
        return database::check_address(text, insecure, allow_private);
    }
    let scheme = text.split(':').next().unwrap_or_default();
    if bucket::is_bucket(text) {
        return bucket::check_bucket(text, insecure, allow_private);
    }
    if !matches!(scheme, "file" | "sftp" | "smtp" | "smtps" | "imap" | "imaps") {
        return check_address(text, insecure, allow_private);
    }
    if !text[scheme.len()..].starts_with("://") {
        return Err(format!("needs `//` after `{scheme}:`"));
    }
    let (mut url, _) = check_url(text, allow_private)?;
    let has_host = url.host_str().is_some_and(|host| !host.is_empty());
    match (scheme, has_host) {
        ("file", true) => Err("names another machine: write `file:///folder`, with three slashes".to_owned()),
        ("file", false) if url.path().trim_matches('/').is_empty() => {
            Err("is the root of this machine: name the folder, e.g. `file:///var/spool/syncline`".to_owned())
        }
        ("sftp" | "smtp" | "smtps" | "imap" | "imaps", false) => Err("names no server".to_owned()),
        ("imap" | "imaps", true) if !url.path().trim_matches('/').is_empty() => {
            Err("has a path: name the mailbox in `watch` of the source".to_owned())
        }
        ("smtp", true) if insecure => {
            // Tells the client that it may send without encryption.
            url.set_scheme("smtp+optional").map_err(|()| "cannot be used".to_owned())?;
            Ok(url)
        }
        _ => Ok(url),
    }
}

/// Checks that the operations and the sign-in of a connector fit its address.
pub(crate) fn check_use(connector: &ConnectorDef, address: &str) -> Result<(), &'static str> {
    database::check_use(connector, address)?;
    let scheme = address.split([':', '+']).next().unwrap_or_default();
    let (is_mail, is_sftp) = (matches!(scheme, "smtp" | "smtps"), scheme == "sftp");
    let sends_mail = |body: &BodyTemplate| matches!(body, BodyTemplate::Mail(_));
    let mut operations = connector.operations.values().map(|operation| sends_mail(&operation.request.body));
    if operations.any(|sends| sends != is_mail) {
        return Err("only a mail server (`smtps://` or `smtp://`) takes a `mail`, and it takes nothing else");
    }
    if is_sftp != matches!(connector.auth, ConnectorAuth::Ssh(_)) {
        return Err("`sftp://` and `auth: {scheme: ssh, …}` go together");
    }
    if (is_mail && !matches!(connector.auth, ConnectorAuth::None | ConnectorAuth::Basic { .. }))
        || (scheme == "file" && connector.auth != ConnectorAuth::None)
    {
        return Err("a mail server takes `auth` with the scheme `basic` or `none`, and a folder `none`");
    }
    if has_mailboxes(address) {
        return check_mailbox(connector);
    }
    bucket::check_sign_in(connector, scheme)
}

fn check_mailbox(connector: &ConnectorDef) -> Result<(), &'static str> {
    // Only the operations that sources add have a dot in their name.
    if connector.operations.keys().any(|name| !name.contains('.')) {
        return Err("a mailbox is only watched, and has no operations: mails are sent by `smtps://`");
    }
    if !has_token(&connector.auth) && !matches!(connector.auth, ConnectorAuth::Basic { .. }) {
        return Err("a mailbox takes `auth` with the scheme `basic`, `bearer` or one of OAuth 2.0");
    }
    Ok(())
}

/// Returns true if a scheme signs in with a bearer token.
fn has_token(auth: &ConnectorAuth) -> bool {
    use ConnectorAuth::{AuthorizationCode, Bearer, ClientCredentials, JwtBearer};
    matches!(auth, Bearer { .. } | ClientCredentials { .. } | AuthorizationCode(_) | JwtBearer { .. })
}

/// Returns true for the address of a folder, an SFTP server or a bucket.
pub fn has_folders(address: &str) -> bool {
    address.starts_with("file:") || address.starts_with("sftp:") || bucket::is_bucket(address)
}

/// Returns true for the address of a mail server that is read by IMAP.
pub fn has_mailboxes(address: &str) -> bool {
    address.starts_with("imap:") || address.starts_with("imaps:")
}

/// Returns the addresses of a server.
///
/// # Errors
/// [`WireError::Unsent`] if it has none, or a private one that the connector may not call.
pub async fn find_server(host: &str, port: u16, allow_private: bool) -> Result<Vec<SocketAddr>, WireError> {
    look_up(host, port, allow_private).await.map_err(WireError::Unsent)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_is_named_and_a_server_is_not_private_unless_said() {
        let may = |text| check_base(text, false, false).is_ok();
        for good in [
            "file:///var/spool/in",
            "sftp://files.example/in",
            "smtps://mail.example",
            "smtp://127.0.0.1:2525",
        ] {
            assert!(may(good), "{good}");
        }
        for bad in [
            "file:///",
            "file://server/in",
            "file:in",
            "sftp:///in",
            "sftp://10.0.0.8/in",
            "sftp://u:p@files.example",
            "ftp://x.example",
        ] {
            assert!(!may(bad), "{bad}");
        }
        assert_eq!(check_base("smtp://mail.example", true, false).unwrap().scheme(), "smtp+optional");
    }
}
