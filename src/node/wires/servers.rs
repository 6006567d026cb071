//! The addresses and options of Kafka and NATS, as their clients want them.

use http::header::AUTHORIZATION;
use http::uri::Authority;
use percent_encoding::percent_decode_str;
use syncline_brokers::log::{ClusterAddress, ClusterLogin, ClusterServer, LogOptions, LogPosition};
use syncline_brokers::{BrokerMessage, Error};
use syncline_outbox::broker::MECHANISM_HEADER;
use syncline_outbox::queue::{QueueOptions, QueuePosition, QueuedMessage};
use syncline_outbox::wire::{WireRequest, look_up};

use super::read_basic_credentials;

/// The parts of a message's URL, `SCHEME://SERVER/SERVER/DESTINATION/KEY`.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct MessageUrl<'u> {
    /// The URL of the cluster.
    pub(super) base: &'u str,
    /// The topic or subject.
    pub(super) destination: String,
    /// Empty for none.
    pub(super) key: String,
}

impl<'u> MessageUrl<'u> {
    pub(super) fn parse(url: &'u str) -> Self {
        let mut parts = url.rsplitn(3, '/');
        let mut decode =
            || percent_decode_str(parts.next().unwrap_or_default()).decode_utf8_lossy().into_owned();
        let (key, destination) = (decode(), decode());
        Self { base: parts.next().unwrap_or_default(), destination, key }
    }
}

/// Looks up the servers of `base`, and takes the credentials from the request. Servers without a usable address are left out.
pub(super) async fn find_cluster(
    request: &WireRequest,
    base: &str,
    default_port: u16,
) -> Result<ClusterAddress, Error> {
    let (scheme, names) = base.split_once("://").unwrap_or_default();
    let (mut servers, mut failure) = (Vec::new(), "the address names no server".to_owned());
    for name in names.split('/').filter_map(|name| name.parse::<Authority>().ok()) {
        let (host, port) = (name.host().trim_matches(['[', ']']), name.port_u16().unwrap_or(default_port));
        match look_up(host, port, request.allow_private).await {
            Ok(sockets) => servers.push(ClusterServer { host: host.to_owned(), port, sockets }),
            Err(why) => failure = why,
        }
    }
    if servers.is_empty() {
        return Err(Error::Unreachable(failure));
    }
    Ok(ClusterAddress {
        servers,
        is_encrypted: matches!(scheme, "kafkas" | "natss"),
        login: read_login(request)?,
    })
}

fn read_login(request: &WireRequest) -> Result<ClusterLogin, Error> {
    let Some(header) = request.headers.get(AUTHORIZATION) else { return Ok(ClusterLogin::Anonymous) };
    let header = header.to_str().unwrap_or_default();
    if let Some(token) = header.strip_prefix("Bearer ") {
        return Ok(ClusterLogin::Token(token.into()));
    }
    let (username, password) = read_basic_credentials(request)
        .ok_or_else(|| Error::Credentials("the connector has no user name and password".to_owned()))?;
    let mechanism = request.headers.get(MECHANISM_HEADER).and_then(|value| value.to_str().ok());
    let mechanism = mechanism.unwrap_or("PLAIN").to_owned();
    Ok(ClusterLogin::Password { username, password: password.into(), mechanism })
}

pub(super) fn to_log_options(queue: &QueueOptions) -> LogOptions {
    LogOptions {
        name: queue.name.clone(),
        group: queue.group.clone(),
        subject: queue.subject.clone(),
        prefetch: queue.prefetch,
        starts_at_end: queue.starts_at_end,
        rewind: queue.rewind.as_ref().map(|position| match *position {
            QueuePosition::Time(at) => LogPosition::Time(at.0),
            QueuePosition::Offset { partition, offset } => LogPosition::Offset { partition, offset },
        }),
    }
}

pub(super) fn to_queued(messages: Vec<BrokerMessage>) -> Vec<QueuedMessage> {
    messages
        .into_iter()
        .map(|message| QueuedMessage { headers: message.headers, body: message.body })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_address_of_a_message_has_servers_destination_and_key() {
        for (url, base, key) in [
            ("kafka://a:1/b:2/orders/WEB%2F1", "kafka://a:1/b:2", "WEB/1"),
            ("nats://a/orders/", "nats://a", ""),
        ] {
            assert_eq!(
                MessageUrl::parse(url),
                MessageUrl { base, destination: "orders".into(), key: key.into() }
            );
        }
    }
}
