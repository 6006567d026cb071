//! NATS JetStream.

#[cfg(feature = "clients")]
mod client;

use syncline_connector::protocol::{
    AddressPolicy, BrokerProfile, CallFamily, LoginKind, LoginRule, Protocol, ProtocolSpec, SectionKeys,
};
#[cfg(feature = "clients")]
use syncline_connector::protocol::{ProtocolDriver, ProtocolEndpoint};

use crate::shared::NO_CLIENTS;
use crate::shared::address::check_servers;

/// The keys of its sections, and its properties.
pub const PROFILE: BrokerProfile = BrokerProfile {
    title: "NATS",
    consume: Some(SectionKeys {
        required: "stream",
        optional: &["subject", "group", "start"],
        example: "stream: NAME",
    }),
    publish: Some(SectionKeys { required: "subject", optional: &[], example: "subject: NAME" }),
    takes_only_messages: true,
    can_rewind: true,
    orders_by_key: false,
};

const SPEC: ProtocolSpec = ProtocolSpec {
    broker: Some(PROFILE),
    logins: Some(LoginRule {
        kinds: &[LoginKind::None, LoginKind::Password, LoginKind::Bearer],
        mistake: "NATS wants a user name and a password, a token, or nothing",
    }),
    missing: NO_CLIENTS,
    ..ProtocolSpec::new(&["natss", "nats"], CallFamily::Messages)
};

/// The protocol.
#[derive(Debug)]
pub(crate) struct Nats;

impl Protocol for Nats {
    fn spec(&self) -> &ProtocolSpec {
        &SPEC
    }

    fn check_address(&self, address: &str, policy: AddressPolicy) -> Result<String, String> {
        check_servers(address, "nats", policy)
    }

    #[cfg(feature = "clients")]
    fn open(&self, endpoint: ProtocolEndpoint) -> Option<ProtocolDriver> {
        Some(ProtocolDriver::Direct(Box::new(client::NatsClient::new(endpoint))))
    }
}
