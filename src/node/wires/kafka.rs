//! Messages to and from Kafka.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use http::HeaderValue;
use http::header::AUTHORIZATION;
use parking_lot::Mutex;
use syncline_brokers::Error;
use syncline_brokers::kafka::{AdvertisedBroker, TopicConnection, TopicPublisher, TopicSubscription};
use syncline_brokers::log::ClusterAddress;
use syncline_outbox::queue::{QueueOptions, QueueReader, QueuedMessage};
use syncline_outbox::wire::{Reach, WireError, WireRequest, classify_ip};
use tokio::time::{Instant, timeout};

use super::broker::to_wire_error;
use super::servers::{MessageUrl, find_cluster, to_log_options, to_queued};

const PORT: u16 = 9092;

/// Time between two checks of the brokers that a producer may call.
const RECHECK: Duration = Duration::from_mins(1);

/// The client for Kafka.
#[derive(Debug, Default)]
pub(super) struct KafkaClient {
    /// The producers by connector and timeout. Each is locked while it is opened, so that all who need it wait for one.
    publishers: Mutex<BTreeMap<ProducerKey, Arc<KafkaSlot>>>,
}

type ProducerKey = (Arc<str>, Duration);

type KafkaSlot = tokio::sync::Mutex<Option<KafkaConnection>>;

#[derive(Debug)]
struct KafkaConnection {
    /// The address and the credentials that it was opened with.
    opened_with: (String, Option<HeaderValue>),
    publisher: Arc<TopicPublisher>,
    rule: AddressRule,
    checked_at: Option<Instant>,
}

impl KafkaClient {
    pub(super) async fn publish(&self, request: &WireRequest) -> Result<(), Error> {
        let url = MessageUrl::parse(&request.url);
        let slot =
            self.publishers.lock().entry((request.connector.clone(), request.timeout)).or_default().clone();
        let connected = timeout(request.timeout, get_or_connect(&slot, request, &url)).await;
        let publisher = connected.map_err(|_elapsed| Error::Unreachable("timed out".to_owned()))??;
        let sent = publisher.publish(&url.destination, &url.key, &request.headers, &request.body);
        let sent = timeout(request.timeout, sent)
            .await
            .unwrap_or_else(|_elapsed| Err(Error::Lost("timed out".to_owned())));
        if let Err(Error::Lost(_)) = sent {
            // An idempotent producer may have failed for good.
            slot.lock().await.take_if(|open| Arc::ptr_eq(&open.publisher, &publisher));
        }
        sent
    }
}

async fn get_or_connect(
    slot: &KafkaSlot,
    request: &WireRequest,
    url: &MessageUrl<'_>,
) -> Result<Arc<TopicPublisher>, Error> {
    let mut slot = slot.lock().await;
    let opened_with = (url.base.to_owned(), request.headers.get(AUTHORIZATION).cloned());
    let mut open = if let Some(open) = slot.take().filter(|open| open.opened_with == opened_with) {
        open
    } else {
        let address = find_cluster(request, url.base, PORT).await?;
        let publisher = Arc::new(TopicPublisher::open(&address, request.timeout).await?);
        KafkaConnection {
            opened_with,
            publisher,
            rule: AddressRule::new(request, &address),
            checked_at: None,
        }
    };
    if open.checked_at.is_none_or(|at| at.elapsed() >= RECHECK) {
        open.rule.check(&open.publisher.find_brokers(&url.destination).await?).await?;
        open.checked_at = Some(Instant::now());
    }
    Ok(slot.insert(open).publisher.clone())
}

/// The addresses that a cluster may name for its brokers.
#[derive(Debug, Clone, Copy)]
struct AddressRule {
    allows_private: bool,
    /// True if the connector's own address is on this machine.
    allows_loopback: bool,
}

impl AddressRule {
    fn new(request: &WireRequest, address: &ClusterAddress) -> Self {
        let mut sockets = address.servers.iter().flat_map(|server| &server.sockets);
        let allows_loopback = sockets.any(|socket| classify_ip(socket.ip()) == Reach::Loopback);
        Self { allows_private: request.allow_private, allows_loopback }
    }

    async fn check(self, brokers: &[AdvertisedBroker]) -> Result<(), Error> {
        if self.allows_private {
            return Ok(());
        }
        for (host, port) in brokers {
            // A broker without an address cannot be called either.
            let Ok(mut sockets) = tokio::net::lookup_host((host.as_str(), *port)).await else { continue };
            let is_refused = sockets.any(|socket| match classify_ip(socket.ip()) {
                Reach::Public => false,
                Reach::Loopback => !self.allows_loopback,
                Reach::Private => true,
            });
            if is_refused {
                return Err(Error::Unreachable(format!(
                    "the cluster names the broker {host}, which is private; set `allow_private: true` on the connector if it is yours"
                )));
            }
        }
        Ok(())
    }
}

/// Begins to read a topic.
pub(super) async fn subscribe(
    request: &WireRequest,
    queue: &QueueOptions,
) -> Result<Box<dyn QueueReader>, WireError> {
    let opened = async {
        let address = find_cluster(request, &request.url, PORT).await?;
        let rule = AddressRule::new(request, &address);
        let connection = TopicConnection::open(&address, to_log_options(queue)).await?;
        rule.check(connection.brokers()).await?;
        Ok(KafkaReader { subscription: connection.subscribe().await?, rule })
    };
    Ok(Box::new(opened.await.map_err(|error: Error| to_wire_error(&error))?))
}

#[derive(Debug)]
struct KafkaReader {
    subscription: TopicSubscription,
    rule: AddressRule,
}

#[async_trait]
impl QueueReader for KafkaReader {
    async fn next(&mut self, max: usize) -> Result<Vec<QueuedMessage>, WireError> {
        self.subscription.next(max).await.map(to_queued).map_err(|error| to_wire_error(&error))
    }

    /// Moves past all messages. A refused one stays in the topic. Its position is in quarantine.
    async fn settle(&mut self, _is_kept: &[bool]) -> Result<(), WireError> {
        self.subscription.settle().map_err(|error| to_wire_error(&error))
    }

    async fn count_waiting(&mut self) -> Result<u64, WireError> {
        let waiting = self.subscription.count_waiting().await.map_err(|error| to_wire_error(&error))?;
        self.rule.check(self.subscription.brokers()).await.map_err(|error| to_wire_error(&error))?;
        Ok(waiting)
    }

    async fn close(self: Box<Self>) {
        self.subscription.close().await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_public_cluster_cannot_name_a_private_broker() {
        let public = AddressRule { allows_private: false, allows_loopback: false };
        for (host, is_allowed) in [("1.1.1.1", true), ("10.0.0.8", false), ("127.0.0.1", false)] {
            assert_eq!(public.check(&[(host.to_owned(), 9092)]).await.is_ok(), is_allowed, "{host}");
        }
    }
}
