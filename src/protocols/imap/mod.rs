//! Mailboxes that are read by IMAP.

#[cfg(feature = "clients")]
mod client;

use syncline_connector::protocol::{
    AddressPolicy, CallFamily, ConnectorPart, LoginKind, LoginRule, Protocol, ProtocolSpec,
};
#[cfg(feature = "clients")]
use syncline_connector::protocol::{ProtocolDriver, ProtocolEndpoint};

use crate::shared::NO_CLIENTS;
use crate::shared::address::check_server;

const SPEC: ProtocolSpec = ProtocolSpec {
    logins: Some(LoginRule {
        kinds: &[LoginKind::Password, LoginKind::Bearer, LoginKind::Oauth],
        mistake: "a mailbox takes `auth` with the scheme `basic`, `bearer` or one of OAuth 2.0",
    }),
    forbidden: Some((
        &[ConnectorPart::Operations],
        "a mailbox is only watched, and has no operations: mails are sent by `smtps://`",
    )),
    missing: NO_CLIENTS,
    ..ProtocolSpec::new(&["imaps", "imap"], CallFamily::Mailboxes)
};

/// The protocol.
#[derive(Debug)]
pub(crate) struct Imap;

impl Protocol for Imap {
    fn spec(&self) -> &ProtocolSpec {
        &SPEC
    }

    fn check_address(&self, address: &str, policy: AddressPolicy) -> Result<String, String> {
        let url = check_server(address, policy)?;
        if !url.path().trim_matches('/').is_empty() {
            return Err("has a path: name the mailbox in `watch` of the source".to_owned());
        }
        Ok(url.into())
    }

    #[cfg(feature = "clients")]
    fn open(&self, endpoint: ProtocolEndpoint) -> Option<ProtocolDriver> {
        Some(ProtocolDriver::Direct(Box::new(client::MailboxClient::new(endpoint))))
    }
}
