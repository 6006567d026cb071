//! Publishes messages, and waits until the broker has them.

use std::fmt;

use http::HeaderMap;
use lapin::options::{BasicPublishOptions, ConfirmSelectOptions};
use lapin::{Channel, Confirmation, Connection};
use parking_lot::Mutex;

use super::BrokerAddress;
use super::{connect, properties, to_error};
use crate::shared::broker::Error;

/// The code of a message that no queue takes.
const NO_ROUTE: u16 = 312;

/// The destination of a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct MessageRoute<'r> {
    /// The exchange; empty for the default one, which leads to the queue with the name of the key.
    pub(crate) exchange: &'r str,
    /// The routing key.
    pub(crate) key: &'r str,
}

/// A connection that publishes messages.
pub(crate) struct Publisher {
    connection: Connection,
    /// Channels that are free. Each message has one for itself, because the broker closes the channel of a message that it refuses.
    idle: Mutex<Vec<Channel>>,
}

impl fmt::Debug for Publisher {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Publisher").finish_non_exhaustive()
    }
}

impl Publisher {
    /// Signs in.
    ///
    /// # Errors
    /// If the broker cannot be reached, or refuses the credentials.
    pub(crate) async fn open(address: &BrokerAddress) -> Result<Self, Error> {
        Ok(Self { connection: connect(address, "publishes").await?, idle: Mutex::default() })
    }

    /// Returns true while the connection works.
    pub(crate) fn is_open(&self) -> bool {
        self.connection.status().connected()
    }

    /// Publishes a message, and returns once the broker has stored it in at least one queue.
    ///
    /// # Errors
    /// [`Error::Unreachable`] if it was not sent, [`Error::Refused`] if the broker does not take it, [`Error::Lost`] if nobody knows.
    pub(crate) async fn publish(
        &self,
        route: MessageRoute<'_>,
        headers: &HeaderMap,
        body: &[u8],
    ) -> Result<(), Error> {
        let properties = properties::write(headers)?;
        let exchange = properties::to_short("the exchange", route.exchange)?;
        let key = properties::to_short("the routing key", route.key)?;
        let unsent = |error: lapin::Error| Error::Unreachable(error.to_string());
        let channel = self.idle.lock().pop();
        let channel = if let Some(channel) = channel.filter(|channel| channel.status().connected()) {
            channel
        } else {
            let channel = self.connection.create_channel().await.map_err(unsent)?;
            channel.confirm_select(ConfirmSelectOptions::default()).await.map_err(unsent)?;
            channel
        };
        let options = BasicPublishOptions { mandatory: true, ..BasicPublishOptions::default() };
        let confirmed =
            async { channel.basic_publish(exchange, key, options, body, properties).await?.await };
        let confirmation = confirmed.await.map_err(|error| to_error(&error))?;
        self.idle.lock().push(channel);
        match confirmation {
            Confirmation::Ack(None) => Ok(()),
            Confirmation::Ack(Some(_)) | Confirmation::Nack(Some(_)) => {
                let text =
                    format!("no queue takes messages of `{}` with the key `{}`", route.exchange, route.key);
                Err(Error::Refused { code: NO_ROUTE, text })
            }
            // E.g. a queue that is full and refuses more.
            Confirmation::Nack(None) | Confirmation::NotRequested => {
                Err(Error::Unreachable("the broker did not take the message".to_owned()))
            }
        }
    }
}
