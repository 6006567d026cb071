//! The addresses of brokers that name several servers: Kafka and NATS.

use std::net::SocketAddr;

use http::uri::Authority;
use syncline_connector::http::wire::look_up;
use syncline_connector::protocol::{Login, ProtocolEndpoint};

use super::Error;

/// A server of a cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ClusterServer {
    /// The host's name, which its certificate must have.
    pub(crate) host: String,
    /// Its port.
    pub(crate) port: u16,
    /// Its network addresses.
    pub(crate) sockets: Vec<SocketAddr>,
}

/// The address of a cluster of brokers, with credentials.
#[derive(Debug, Clone)]
pub(crate) struct ClusterAddress {
    /// The servers to ask first.
    pub(crate) servers: Vec<ClusterServer>,
    /// True for TLS.
    pub(crate) is_encrypted: bool,
    /// The credentials.
    pub(crate) login: Login,
}

/// Looks up the servers of a connector. Servers without a usable address are left out.
pub(crate) async fn find_cluster(
    endpoint: &ProtocolEndpoint,
    login: &Login,
    (encrypted_scheme, default_port): (&str, u16),
) -> Result<ClusterAddress, Error> {
    let (scheme, names) = endpoint.address.split_once("://").unwrap_or_default();
    let (mut servers, mut failure) = (Vec::new(), "the address names no server".to_owned());
    for name in names.split(',').filter_map(|name| name.parse::<Authority>().ok()) {
        let (host, port) = (name.host().trim_matches(['[', ']']), name.port_u16().unwrap_or(default_port));
        match look_up(host, port, endpoint.policy.allow_private).await {
            Ok(sockets) => servers.push(ClusterServer { host: host.to_owned(), port, sockets }),
            Err(why) => failure = why,
        }
    }
    if servers.is_empty() {
        return Err(Error::Unreachable(failure));
    }
    Ok(ClusterAddress { servers, is_encrypted: scheme == encrypted_scheme, login: login.clone() })
}
