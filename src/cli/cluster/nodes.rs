//! The names and addresses of new nodes.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, ToSocketAddrs as _};

use crate::cli::CliError;

/// A node's name and addresses.
#[derive(Debug, Clone)]
pub(super) struct PlannedNode {
    pub(super) name: String,
    /// The name of its machine, if it was given one.
    pub(super) host: Option<String>,
    pub(super) http: SocketAddr,
    pub(super) gossip: SocketAddr,
}

impl PlannedNode {
    /// Returns true if it runs on this machine, in the folder where it is written.
    pub(super) fn is_local(&self) -> bool {
        self.gossip.ip().is_loopback()
    }

    /// Returns `host:port` of its API.
    pub(super) fn format_http(&self) -> String {
        self.format_address(self.http)
    }

    /// Returns `host:port` for other nodes.
    pub(super) fn format_gossip(&self) -> String {
        self.format_address(self.gossip)
    }

    fn format_address(&self, address: SocketAddr) -> String {
        self.host.as_ref().map_or_else(|| address.to_string(), |host| format!("{host}:{}", address.port()))
    }
}

/// The ports at which the search for a new node's ports begins.
#[derive(Debug, Clone, Copy)]
pub(super) struct FirstPorts {
    pub(super) http: u16,
    pub(super) gossip: u16,
}

/// Plans the node that `text` describes, as `NAME=HOST` or as the `NAME` of a node on this machine. It gets the first ports that
/// none of `others` has on its machine.
pub(super) fn plan_node(
    text: &str,
    ports: FirstPorts,
    others: &[PlannedNode],
) -> Result<PlannedNode, CliError> {
    let (name, host) = text.split_once('=').map_or((text, None), |(name, host)| (name, Some(host.trim())));
    let name = name.trim();
    if !is_label(name) {
        return Err(CliError::input(format!("`{name}` is not a name for a node"))
            .fix("write NAME=HOST, with up to 63 of a-z, 0-9 and - in the name, e.g. `a=10.0.0.1`"));
    }
    if others.iter().any(|other| other.name == name) {
        return Err(CliError::input(format!("there is already a node `{name}`")).fix("choose another name"));
    }
    let (host, ip) = match host.map(|host| (host, host.trim_matches(['[', ']']).parse::<IpAddr>())) {
        None => (None, Ipv4Addr::LOCALHOST.into()),
        Some((_, Ok(ip))) => (None, ip),
        Some((host, Err(_))) => (Some(host.to_ascii_lowercase()), look_up(name, host)?),
    };
    check_machine(name, ip, others)?;
    let neighbours = others.iter().filter(|other| other.gossip.ip() == ip);
    let mut taken: BTreeSet<_> =
        neighbours.flat_map(|other| [other.http.port(), other.gossip.port()]).collect();
    let mut take = |first: u16| {
        let port = (first..=u16::MAX).find(|port| taken.insert(*port));
        port.map(|port| SocketAddr::new(ip, port)).ok_or_else(|| {
            CliError::input(format!("node `{name}`: no port from {first} on is left"))
                .fix("choose a lower --port or --cluster-port")
        })
    };
    Ok(PlannedNode { name: name.to_owned(), host, http: take(ports.http)?, gossip: take(ports.gossip)? })
}

/// Returns true if `text` can be one part of a DNS name, as the names in a certificate must.
fn is_label(text: &str) -> bool {
    (1..=63).contains(&text.len())
        && text.chars().all(|c| matches!(c, 'a'..='z' | '0'..='9' | '-'))
        && text.trim_matches('-') == text
}

/// Returns the one address of `host`; of IPv4, if it has both kinds.
fn look_up(node: &str, host: &str) -> Result<IpAddr, CliError> {
    let refuse = |why: &str| CliError::input(format!("node `{node}`: `{host}` {why}"));
    // The system would read `10.0.1` as 10.0.0.1.
    let is_number = host.chars().all(|c| c.is_ascii_digit() || c == '.');
    if is_number || !host.to_ascii_lowercase().split('.').all(is_label) {
        return Err(refuse("is neither a host name nor an IP address")
            .fix("write e.g. `node-1.example` or `10.0.0.1`; ports go into --port and --cluster-port"));
    }
    let found = (host, 0).to_socket_addrs().map_err(|error| {
        refuse(&format!("has no address: {error}"))
            .fix("run this command on a machine that knows the name, or write the IP address")
    })?;
    let (v4, v6): (BTreeSet<_>, BTreeSet<_>) = found.map(|address| address.ip()).partition(IpAddr::is_ipv4);
    let addresses: Vec<_> = if v4.is_empty() { v6 } else { v4 }.into_iter().collect();
    match addresses[..] {
        [ip] => Ok(ip),
        _ => Err(refuse(&format!("has several addresses: {addresses:?}"))
            .fix("write the one at which the other nodes reach it")),
    }
}

/// Checks that a node at `ip` and `others` could reach each other, and would not share the folders of one installed package.
fn check_machine(name: &str, ip: IpAddr, others: &[PlannedNode]) -> Result<(), CliError> {
    if ip.is_unspecified() {
        return Err(CliError::input(format!("node `{name}`: nobody can send to {ip}"))
            .fix("write the address at which the other nodes reach it"));
    }
    let is_unfit = |other: &&PlannedNode| {
        if ip.is_loopback() { !other.is_local() } else { other.is_local() || other.gossip.ip() == ip }
    };
    let Some(other) = others.iter().find(is_unfit) else { return Ok(()) };
    Err(CliError::input(format!(
        "node `{name}` is at {ip}, and node `{}` at {}",
        other.name,
        other.gossip.ip()
    ))
    .fix("give each node a machine of its own as NAME=HOST, or put all on 127.0.0.1"))
}
