//! Chooses the client for a broker by the kind of its address.

use serde_json::json;
use syncline_brokers::Error;
#[cfg(not(feature = "kafka"))]
use syncline_integration::NO_KAFKA;
use syncline_outbox::broker::BrokerKind;
use syncline_outbox::queue::{QueueOptions, QueueReader};
use syncline_outbox::wire::{WireError, WireRequest, WireResponse};

use super::amqp::{self, AmqpClient};
#[cfg(feature = "kafka")]
use super::kafka::{self, KafkaClient};
use super::nats::{self, NatsClient};
use super::to_response;

/// The clients for message brokers.
#[derive(Debug, Default)]
pub(super) struct BrokerClients {
    amqp: AmqpClient,
    #[cfg(feature = "kafka")]
    kafka: KafkaClient,
    nats: NatsClient,
}

impl BrokerClients {
    /// Publishes a message. The answer has the form in which connectors read answers.
    pub(super) async fn send(
        &self,
        kind: BrokerKind,
        request: &WireRequest,
    ) -> Result<WireResponse, WireError> {
        let published = match kind {
            BrokerKind::Amqp => self.amqp.publish(request).await,
            #[cfg(feature = "kafka")]
            BrokerKind::Kafka => Box::pin(self.kafka.publish(request)).await,
            #[cfg(not(feature = "kafka"))]
            BrokerKind::Kafka => Err(Error::Unreachable(NO_KAFKA.join(": "))),
            BrokerKind::Nats => Box::pin(self.nats.publish(request)).await,
            BrokerKind::Postgres => Err(Error::Unreachable("a database takes no messages".to_owned())),
            BrokerKind::Sqs | BrokerKind::Sns | BrokerKind::PubSub => {
                Err(Error::Unreachable("it is called over HTTP".to_owned()))
            }
        };
        match published {
            Ok(()) => Ok(to_response(200, "{}".to_owned())),
            Err(Error::Unreachable(why)) => Err(WireError::Unsent(why)),
            Err(Error::Lost(why)) => Err(WireError::Lost(why)),
            Err(Error::Credentials(why)) => Ok(to_response(401, json!({"error": why}).to_string())),
            // Codes of brokers are not those of HTTP, but all of these mean that the message is refused for good.
            Err(Error::Refused { code, text }) => {
                Ok(to_response(422, json!({"error": text, "code": code}).to_string()))
            }
        }
    }
}

/// Begins to read a queue.
pub(super) async fn subscribe(
    request: &WireRequest,
    queue: &QueueOptions,
) -> Result<Box<dyn QueueReader>, WireError> {
    match BrokerKind::of_address(&request.url) {
        Some(BrokerKind::Amqp) => amqp::subscribe(request, queue).await,
        #[cfg(feature = "kafka")]
        Some(BrokerKind::Kafka) => Box::pin(kafka::subscribe(request, queue)).await,
        #[cfg(not(feature = "kafka"))]
        Some(BrokerKind::Kafka) => Err(WireError::Unsent(NO_KAFKA.join(": "))),
        Some(BrokerKind::Nats) => Box::pin(nats::subscribe(request, queue)).await,
        Some(BrokerKind::Postgres) => super::database::subscribe(request, queue).await,
        _ => Err(WireError::Unsent("the address is not that of a message broker".to_owned())),
    }
}

pub(super) fn to_wire_error(error: &Error) -> WireError {
    match error {
        Error::Lost(why) => WireError::Lost(why.clone()),
        other => WireError::Unsent(other.to_string()),
    }
}
