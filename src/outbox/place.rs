//! Addresses of connectors that are not for HTTP: folders, SFTP servers and mail servers.

use std::net::SocketAddr;

use reqwest::Url;

use super::broker::{BrokerKind, check_servers};
use super::contract::{BodyTemplate, ConnectorAuth, ConnectorDef};
use super::resolve::{check_address, check_url};
use super::wire::{WireError, look_up};

/// Parses the address of a connector and checks whether it may be called. The error completes a sentence that begins with the setting's name.
pub(super) fn check_base(text: &str, insecure: bool, allow_private: bool) -> Result<Url, String> {
    if matches!(BrokerKind::of_address(text), Some(BrokerKind::Kafka | BrokerKind::Nats)) {
        return check_servers(text, insecure, allow_private);
    }
    let scheme = text.split(':').next().unwrap_or_default();
    if !matches!(scheme, "file" | "sftp" | "smtp" | "smtps") {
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
        ("sftp" | "smtp" | "smtps", false) => Err("names no server".to_owned()),
        ("smtp", true) if insecure => {
            // Tells the client that it may send without encryption.
            url.set_scheme("smtp+optional").map_err(|()| "cannot be used".to_owned())?;
            Ok(url)
        }
        _ => Ok(url),
    }
}

/// Checks that the operations and the sign-in of a connector fit its address.
pub(super) fn check_use(connector: &ConnectorDef, address: &str) -> Result<(), &'static str> {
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
    Ok(())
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
