//! Messages to and from brokers that speak AMQP 0.9.1.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use http::header::AUTHORIZATION;
use http::{HeaderValue, Uri};
use parking_lot::Mutex;
use percent_encoding::percent_decode_str;
use secrecy::SecretString;
use syncline_brokers::amqp::{MessageRoute, Publisher, QueueSubscription};
use syncline_brokers::{BrokerAddress, Error};
use syncline_outbox::queue::{QueueOptions, QueueReader, QueuedMessage};
use syncline_outbox::wire::{WireError, WireRequest, look_up};
use tokio::time::timeout;

use super::broker::to_wire_error;
use super::read_basic_credentials;

/// The ports of AMQP with and without TLS.
const PORTS: [u16; 2] = [5671, 5672];

/// The client for brokers that speak AMQP.
#[derive(Debug, Default)]
pub(super) struct AmqpClient {
    /// The connections by connector.
    publishers: Mutex<BTreeMap<Arc<str>, Arc<PublisherSlot>>>,
}

/// The connection of a connector to its broker. Locked while it is opened, so that all who need it wait for one.
type PublisherSlot = tokio::sync::Mutex<Option<OpenPublisher>>;

#[derive(Debug)]
struct OpenPublisher {
    /// The credentials that it was opened with.
    credentials: HeaderValue,
    publisher: Arc<Publisher>,
}

impl AmqpClient {
    /// Returns the open connection of a connector, or opens one.
    async fn get_or_connect(
        &self,
        request: &WireRequest,
        place: &BrokerUrl,
    ) -> Result<Arc<Publisher>, Error> {
        let slot = {
            let mut publishers = self.publishers.lock();
            publishers.entry(request.connector.clone()).or_default().clone()
        };
        let mut slot = slot.lock().await;
        let credentials = request.headers.get(AUTHORIZATION);
        if let Some(open) = &*slot
            && Some(&open.credentials) == credentials
            && open.publisher.is_open()
        {
            return Ok(open.publisher.clone());
        }
        let publisher = Arc::new(Publisher::open(&find_address(request, place).await?).await?);
        if let Some(credentials) = credentials.cloned() {
            *slot = Some(OpenPublisher { credentials, publisher: publisher.clone() });
        }
        Ok(publisher)
    }

    pub(super) async fn publish(&self, request: &WireRequest) -> Result<(), Error> {
        let place = BrokerUrl::of_message(&request.url)?;
        let publisher = self.get_or_connect(request, &place).await?;
        let route = MessageRoute { exchange: &place.exchange, key: &place.key };
        let sent = timeout(request.timeout, publisher.publish(route, &request.headers, &request.body)).await;
        sent.unwrap_or_else(|_elapsed| Err(Error::Lost("timed out".to_owned())))
    }
}

/// Begins to read a queue.
pub(super) async fn subscribe(
    request: &WireRequest,
    queue: &QueueOptions,
) -> Result<Box<dyn QueueReader>, WireError> {
    let opened = async {
        let address = find_address(request, &BrokerUrl::of_broker(&request.url)?).await?;
        QueueSubscription::open(&address, &queue.name, queue.prefetch, queue.is_exclusive).await
    };
    let subscription = opened.await.map_err(|error| to_wire_error(&error))?;
    Ok(Box::new(AmqpReader(subscription)))
}

/// The queue of a broker that speaks AMQP.
#[derive(Debug)]
struct AmqpReader(QueueSubscription);

#[async_trait]
impl QueueReader for AmqpReader {
    async fn next(&mut self, max: usize) -> Result<Vec<QueuedMessage>, WireError> {
        let messages = self.0.next(max).await.map_err(|error| to_wire_error(&error))?;
        let messages = messages.into_iter();
        Ok(messages.map(|message| QueuedMessage { headers: message.headers, body: message.body }).collect())
    }

    async fn settle(&mut self, is_kept: &[bool]) -> Result<(), WireError> {
        self.0.settle(is_kept).await.map_err(|error| to_wire_error(&error))
    }

    async fn count_waiting(&mut self) -> Result<u64, WireError> {
        self.0.count_waiting().await.map_err(|error| to_wire_error(&error))
    }
}

/// The parts of a broker's URL, `amqps://HOST:PORT/VHOST`, and of a message's, which has exchange and routing key after that.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
struct BrokerUrl {
    host: String,
    port: u16,
    is_encrypted: bool,
    vhost: String,
    exchange: String,
    key: String,
}

impl BrokerUrl {
    fn of_broker(url: &str) -> Result<Self, Error> {
        let wrong =
            |why: &str| Error::Unreachable(format!("the address of the broker cannot be used: {why}"));
        let uri: Uri = url.parse().map_err(|error: http::uri::InvalidUri| wrong(&error.to_string()))?;
        let host = uri.host().ok_or_else(|| wrong("it has no host"))?.trim_matches(['[', ']']).to_owned();
        let is_encrypted = uri.scheme_str() == Some("amqps");
        let [encrypted, plain] = PORTS;
        let port = uri.port_u16().unwrap_or(if is_encrypted { encrypted } else { plain });
        let vhost = match uri.path().trim_matches('/') {
            "" => "/".to_owned(),
            name => decode(name),
        };
        Ok(Self { host, port, is_encrypted, vhost, ..Self::default() })
    }

    fn of_message(url: &str) -> Result<Self, Error> {
        let mut parts = url.rsplitn(3, '/');
        let (key, exchange) = (parts.next().unwrap_or_default(), parts.next().unwrap_or_default());
        let broker = Self::of_broker(parts.next().unwrap_or_default())?;
        Ok(Self { exchange: decode(exchange), key: decode(key), ..broker })
    }
}

fn decode(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}

/// Looks up a broker, and takes the credentials from the request.
async fn find_address(request: &WireRequest, place: &BrokerUrl) -> Result<BrokerAddress, Error> {
    let (username, password) = read_basic_credentials(request)
        .ok_or_else(|| Error::Credentials("the connector has no user name and password".to_owned()))?;
    let sockets =
        look_up(&place.host, place.port, request.allow_private).await.map_err(Error::Unreachable)?;
    Ok(BrokerAddress {
        host: place.host.clone(),
        sockets,
        is_encrypted: place.is_encrypted,
        vhost: place.vhost.clone(),
        username,
        password: SecretString::from(password),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_address_of_a_message_has_host_exchange_and_key() {
        let local =
            BrokerUrl { host: "127.0.0.1".into(), port: 5672, vhost: "/".into(), ..BrokerUrl::default() };
        let at = |exchange: &str, key: &str| BrokerUrl {
            exchange: exchange.into(),
            key: key.into(),
            ..local.clone()
        };
        for (url, place) in [
            ("amqp://127.0.0.1/orders/order.placed", at("orders", "order.placed")),
            ("amqp://127.0.0.1//a%2Fb%20c", at("", "a/b c")),
            (
                "amqps://[::1]:99/sales/orders/new",
                BrokerUrl {
                    host: "::1".into(),
                    port: 99,
                    is_encrypted: true,
                    vhost: "sales".into(),
                    ..at("orders", "new")
                },
            ),
        ] {
            assert_eq!(BrokerUrl::of_message(url), Ok(place), "{url}");
        }
        assert_eq!(
            BrokerUrl::of_broker("amqps://b.example/%2Fsales").map(|place| (place.port, place.vhost)),
            Ok((5671, "/sales".into()))
        );
    }
}
