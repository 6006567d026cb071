//! Kafka.
//!
//! The client is behind the cargo feature `kafka`, because it is a C library that needs OpenSSL and takes minutes to build.

#[cfg(feature = "kafka")]
mod client;

use syncline_connector::protocol::{
    AddressPolicy, BrokerProfile, CallFamily, LoginKind, LoginRule, Protocol, ProtocolSpec, SectionKeys,
};
#[cfg(feature = "kafka")]
use syncline_connector::protocol::{ProtocolDriver, ProtocolEndpoint};

use crate::shared::address::check_servers;
#[cfg(feature = "kafka")]
pub use client::wait_for_clients;

/// The keys of its sections, and its properties.
pub const PROFILE: BrokerProfile = BrokerProfile {
    title: "Kafka",
    consume: Some(SectionKeys { required: "topic", optional: &["group", "start"], example: "topic: NAME" }),
    publish: Some(SectionKeys { required: "topic", optional: &["key"], example: "topic: NAME, key: KEY" }),
    takes_only_messages: true,
    can_rewind: true,
    orders_by_key: true,
};

/// The error of a program without the feature `kafka`, and its fix.
const NO_KAFKA: [&str; 2] = [
    "this program was built without Kafka",
    "use the container image, or build it with `cargo build --release --features kafka`",
];

const SPEC: ProtocolSpec = ProtocolSpec {
    broker: Some(PROFILE),
    logins: Some(LoginRule {
        kinds: &[LoginKind::None, LoginKind::Password],
        mistake: "Kafka wants a user name and a password, or nothing",
    }),
    takes_mechanism: true,
    missing: if cfg!(feature = "kafka") { None } else { Some(NO_KAFKA) },
    ..ProtocolSpec::new(&["kafkas", "kafka"], CallFamily::Messages)
};

/// The protocol.
#[derive(Debug)]
pub(crate) struct Kafka;

impl Protocol for Kafka {
    fn spec(&self) -> &ProtocolSpec {
        &SPEC
    }

    fn check_address(&self, address: &str, policy: AddressPolicy) -> Result<String, String> {
        check_servers(address, "kafka", policy)
    }

    #[cfg(feature = "kafka")]
    fn open(&self, endpoint: ProtocolEndpoint) -> Option<ProtocolDriver> {
        Some(ProtocolDriver::Direct(Box::new(client::KafkaClient::new(endpoint))))
    }
}
