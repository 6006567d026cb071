//! AMQP 0.9.1, as RabbitMQ speaks it.

#[cfg(feature = "clients")]
mod client;

use syncline_connector::http::address::check_url;
use syncline_connector::protocol::{
    AddressPolicy, BrokerProfile, CallFamily, LoginKind, LoginRule, Protocol, ProtocolSpec, SectionKeys,
};
#[cfg(feature = "clients")]
use syncline_connector::protocol::{ProtocolDriver, ProtocolEndpoint};

use crate::shared::NO_CLIENTS;

/// The keys of its sections, and its properties.
pub const PROFILE: BrokerProfile = BrokerProfile {
    title: "AMQP",
    consume: Some(SectionKeys { required: "queue", optional: &["exclusive"], example: "queue: NAME" }),
    publish: Some(SectionKeys {
        required: "key",
        optional: &["exchange"],
        example: "exchange: NAME, key: ROUTING_KEY",
    }),
    takes_only_messages: true,
    can_rewind: false,
    orders_by_key: false,
};

const SPEC: ProtocolSpec = ProtocolSpec {
    broker: Some(PROFILE),
    logins: Some(LoginRule {
        kinds: &[LoginKind::Password],
        mistake: "a message broker wants a user name and a password",
    }),
    missing: NO_CLIENTS,
    ..ProtocolSpec::new(&["amqps", "amqp"], CallFamily::Messages)
};

/// The protocol.
#[derive(Debug)]
pub(crate) struct Amqp;

impl Protocol for Amqp {
    fn spec(&self) -> &ProtocolSpec {
        &SPEC
    }

    fn check_address(&self, address: &str, policy: AddressPolicy) -> Result<String, String> {
        let (url, is_here) = check_url(address, policy.allow_private)?;
        if url.scheme() == "amqp" && !is_here && !policy.insecure {
            return Err(format!(
                "`amqp://{}` is not encrypted: use amqps, or set `insecure: true` knowing that others can read it",
                url.host_str().unwrap_or_default()
            ));
        }
        Ok(url.into())
    }

    #[cfg(feature = "clients")]
    fn open(&self, endpoint: ProtocolEndpoint) -> Option<ProtocolDriver> {
        Some(ProtocolDriver::Direct(Box::new(client::AmqpClient::new(endpoint))))
    }
}
