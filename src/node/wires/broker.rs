//! Chooses the client for a broker by the kind of its address.

use http::HeaderMap;
use syncline_brokers::Error;
use syncline_outbox::broker::BrokerKind;
use syncline_outbox::queue::{QueueOptions, QueueReader};
use syncline_outbox::wire::{WireError, WireRequest, WireResponse};

use super::amqp::{self, AmqpClient};

/// The clients for message brokers.
#[derive(Debug, Default)]
pub(super) struct BrokerClients {
    amqp: AmqpClient,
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
            _ => Err(Error::Unreachable("there is no client".to_owned())),
        };
        match published {
            Ok(()) => Ok(to_response(200, &serde_json::json!({}))),
            Err(Error::Unreachable(why)) => Err(WireError::Unsent(why)),
            Err(Error::Lost(why)) => Err(WireError::Lost(why)),
            Err(Error::Credentials(why)) => Ok(to_response(401, &serde_json::json!({"error": why}))),
            // Codes of brokers are not those of HTTP, but all of these mean that the message is refused for good.
            Err(Error::Refused { code, text }) => {
                Ok(to_response(422, &serde_json::json!({"error": text, "code": code})))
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
        Some(BrokerKind::Kafka | BrokerKind::Nats) => Err(WireError::Unsent("there is no client".to_owned())),
        _ => Err(WireError::Unsent("the address is not that of a message broker".to_owned())),
    }
}

fn to_response(status: u16, body: &serde_json::Value) -> WireResponse {
    WireResponse { status, headers: HeaderMap::new(), body: body.to_string().into(), cut: false }
}

pub(super) fn to_wire_error(error: &Error) -> WireError {
    match error {
        Error::Lost(why) => WireError::Lost(why.clone()),
        other => WireError::Unsent(other.to_string()),
    }
}
