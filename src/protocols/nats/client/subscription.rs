//! Reads a stream in order, through a durable pull consumer.
//!
//! The server delivers an unacknowledged message again only after some time, behind newer ones. So a new subscription first reads those
//! messages from the stream itself, and acknowledges them. A gap in the deliveries ends the subscription. A message with a malformed header or
//! subject takes this way too: the library drops the connection at each delivery of it.

use std::collections::VecDeque;
use std::fmt;
use std::ops::Range;
use std::sync::atomic::Ordering;
use std::time::Duration;

use async_nats::jetstream::Context;
use async_nats::jetstream::stream::Stream;
use async_nats::{Client, Message, StatusCode, Subject, Subscriber};
use bytes::Bytes;
use futures::StreamExt as _;
use syncline_connector::queue::{QueueOptions, QueuedMessage};
use tokio::time::{Instant, timeout, timeout_at};

use super::position::{find_first_unacknowledged, load_message, prepare_consumer, read_time_ms};
use super::{NATS_MESSAGE_ID, connect, to_lost, to_unreachable};
use crate::shared::MESSAGE_ID;
use crate::shared::broker::Error;
use crate::shared::broker::cluster::ClusterAddress;
use crate::shared::broker::headers::HeaderCollector;

/// Time for which the server keeps a request for messages.
const PULL_EXPIRY: Duration = Duration::from_secs(2);

/// Time after which a request without an answer counts as lost.
const PULL_TIMEOUT: Duration = Duration::from_secs(5);

/// Time to wait for further messages that the server has announced, so that they are stored together.
const LINGER: Duration = Duration::from_millis(2);

/// Time for sending the last acknowledgements.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// A stream that is being read. After an error, open another one: it begins with the messages that were not settled.
pub(crate) struct StreamSubscription {
    /// The number of connections that the client had made at the start.
    connections: u64,
    client: Client,
    context: Context,
    stream: Stream,
    options: QueueOptions,
    inbox: String,
    deliveries: Subscriber,
    /// The sequence numbers that an earlier reader was sent and may not have stored.
    backlog: Range<u64>,
    /// The consumer's number of the last delivery.
    delivered: u64,
    /// The number of messages that were asked for and have not arrived.
    requested: usize,
    /// The time of the last request or delivery.
    heard_at: Instant,
    /// Messages that were not returned yet, each with the subject that acknowledges it.
    ready: VecDeque<(QueuedMessage, Subject)>,
    unsettled: Vec<Subject>,
}

impl fmt::Debug for StreamSubscription {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("StreamSubscription").field("options", &self.options).finish_non_exhaustive()
    }
}

impl StreamSubscription {
    /// Begins to read a stream, which must exist. The server knows the position when this returns, also after a rewind.
    ///
    /// # Errors
    /// If no server can be reached, or it refuses.
    pub(crate) async fn open(address: &ClusterAddress, options: QueueOptions) -> Result<Self, Error> {
        let client = connect(address, &format!("reads {}", options.name)).await?;
        let context = async_nats::jetstream::new(client.clone());
        let stream = context.get_stream(&options.name).await;
        let stream = stream.map_err(|error| to_unreachable(format!("stream {}: {error}", options.name)))?;
        let consumer = Box::pin(prepare_consumer(&context, &stream, &options)).await?;
        let inbox = client.new_inbox();
        let deliveries = client.subscribe(inbox.clone()).await.map_err(to_unreachable)?;
        let mut subscription = Self {
            connections: count_connections(&client),
            client,
            context,
            stream,
            options,
            inbox,
            deliveries,
            backlog: find_first_unacknowledged(&consumer)..consumer.delivered.stream_sequence + 1,
            delivered: consumer.delivered.consumer_sequence,
            requested: 0,
            heard_at: Instant::now(),
            ready: VecDeque::new(),
            unsettled: Vec::new(),
        };
        subscription.load_backlog().await?;
        Ok(subscription)
    }

    /// Loads the next part of the backlog. Afterwards messages are ready, or the backlog is empty.
    async fn load_backlog(&mut self) -> Result<(), Error> {
        while !self.backlog.is_empty() && self.ready.len() < usize::from(self.options.prefetch) {
            let QueueOptions { name, group, subject, .. } = &self.options;
            let found = load_message(&self.context, name, subject.as_deref(), self.backlog.start).await?;
            let Some(found) = found.filter(|found| self.backlog.contains(&found.sequence)) else {
                self.backlog.start = self.backlog.end;
                break;
            };
            self.backlog.start = found.sequence + 1;
            let headers =
                self.read_headers(&found.subject, found.sequence, read_time_ms(&found), Some(&found.headers));
            // The server finds the delivery by the sequence number alone.
            let reply = format!("$JS.ACK.{name}.{group}.1.{}.{}.0.0", found.sequence, self.delivered);
            self.ready.push_back((QueuedMessage { headers, body: found.payload }, Subject::from(reply)));
        }
        Ok(())
    }

    /// Waits for a message, and returns it with those that have arrived as well, at most `max`. May be cancelled without loss.
    ///
    /// # Errors
    /// If the connection or a delivery is lost, or the consumer was deleted.
    pub(crate) async fn next(&mut self, max: usize) -> Result<Vec<QueuedMessage>, Error> {
        while self.ready.is_empty() {
            if self.requested == 0 {
                self.pull().await?;
            }
            let delivery = timeout_at(self.heard_at + PULL_TIMEOUT, self.deliveries.next()).await;
            let mut has_more =
                self.receive(delivery.map_err(|_elapsed| to_lost("the server does not answer"))?)?;
            while self.requested > 0 && self.ready.len() < max && has_more {
                let Ok(delivery) = timeout(LINGER, self.deliveries.next()).await else { break };
                has_more = self.receive(delivery)?;
            }
        }
        let (messages, replies): (Vec<_>, Vec<_>) = self.ready.drain(..max.min(self.ready.len())).unzip();
        self.unsettled.extend(replies);
        Ok(messages)
    }

    async fn pull(&mut self) -> Result<(), Error> {
        // The library connects again by itself. If every delivery is lost on the way, no gap shows it.
        if count_connections(&self.client) != self.connections {
            return Err(to_lost("it was interrupted, or a message has a malformed header or subject"));
        }
        let QueueOptions { name, group, prefetch, .. } = &self.options;
        let subject = format!("$JS.API.CONSUMER.MSG.NEXT.{name}.{group}");
        let request = format!(r#"{{"batch":{prefetch},"expires":{}}}"#, PULL_EXPIRY.as_nanos());
        self.client.publish_with_reply(subject, self.inbox.clone(), request.into()).await.map_err(to_lost)?;
        (self.requested, self.heard_at) = (usize::from(*prefetch), Instant::now());
        Ok(())
    }

    /// Takes a delivery, or the end of a request. Returns true if the server has more messages.
    fn receive(&mut self, delivery: Option<Message>) -> Result<bool, Error> {
        let delivery = delivery.ok_or_else(|| to_lost("the server has closed it"))?;
        self.heard_at = Instant::now();
        // A publisher can write a status into its headers, but cannot choose the subject of the acknowledgement.
        let numbers = delivery.reply.as_deref().and_then(DeliveryNumbers::parse);
        let Some((numbers, reply)) = numbers.zip(delivery.reply) else {
            if delivery.status == Some(StatusCode::TIMEOUT) {
                self.requested = 0;
                return Ok(false);
            }
            let why = delivery.description.as_deref().unwrap_or("no consumer answers");
            return Err(to_lost(format!("the server has ended the subscription: {why}")));
        };
        if numbers.delivery != self.delivered + 1 {
            return Err(to_lost("a delivery is missing; does another program read with this consumer?"));
        }
        self.delivered = numbers.delivery;
        self.requested = self.requested.saturating_sub(1);
        let at_ms = i128::from(numbers.at_ns / 1_000_000);
        let headers =
            self.read_headers(&delivery.subject, numbers.sequence, at_ms, delivery.headers.as_ref());
        self.ready.push_back((QueuedMessage { headers, body: delivery.payload }, reply));
        Ok(numbers.waiting > 0)
    }

    fn read_headers(
        &self,
        subject: &str,
        sequence: u64,
        at_ms: i128,
        own: Option<&async_nats::HeaderMap>,
    ) -> http::HeaderMap {
        let stream = &self.options.name;
        // A stream that is deleted and created again repeats its sequence numbers, but with other times.
        let mut headers = HeaderCollector::new(&format!("{stream}/{sequence}@{at_ms}"));
        headers.add("stream", stream);
        headers.add("subject", subject);
        headers.add("sequence", sequence.to_string());
        headers.add("timestamp", at_ms.to_string());
        if let Some(id) = own.and_then(|own| own.get(NATS_MESSAGE_ID)) {
            headers.add(MESSAGE_ID, id.as_str());
        }
        for (name, values) in own.into_iter().flat_map(async_nats::HeaderMap::iter) {
            if let Some(value) = values.first() {
                headers.add(name.as_ref(), value.as_str());
            }
        }
        headers.finish()
    }

    /// Acknowledges the messages that were returned last, without waiting for the server.
    ///
    /// # Errors
    /// If the connection is lost.
    pub(crate) async fn settle(&mut self) -> Result<(), Error> {
        for reply in std::mem::take(&mut self.unsettled) {
            self.client.publish(reply, Bytes::new()).await.map_err(to_lost)?;
        }
        self.load_backlog().await
    }

    /// Returns the number of messages that were not delivered yet.
    ///
    /// # Errors
    /// If the server does not answer, or the consumer was deleted.
    pub(crate) async fn count_waiting(&mut self) -> Result<u64, Error> {
        let consumer = self.stream.consumer_info(&self.options.group).await.map_err(to_lost)?;
        Ok(consumer.num_pending + self.ready.len() as u64)
    }

    /// Sends the last acknowledgements, and closes the connection.
    pub(crate) async fn close(self) {
        let _ = timeout(CLOSE_TIMEOUT, self.client.flush()).await;
    }
}

fn count_connections(client: &Client) -> u64 {
    client.statistics().connects.load(Ordering::Relaxed)
}

/// The numbers in the subject that acknowledges a delivery.
#[derive(Debug, PartialEq, Eq)]
struct DeliveryNumbers {
    /// The number of the message in its stream.
    sequence: u64,
    /// The number of the delivery; a redelivery has a new one.
    delivery: u64,
    at_ns: u64,
    waiting: u64,
}

impl DeliveryNumbers {
    /// Parses `$JS.ACK.[DOMAIN.ACCOUNT.]STREAM.CONSUMER.ATTEMPT.SEQUENCE.DELIVERY.TIME.WAITING`.
    fn parse(reply: &str) -> Option<Self> {
        let tokens = reply.strip_prefix("$JS.ACK.")?.split('.');
        let skipped = if tokens.clone().count() == 7 { 3 } else { 5 };
        let mut numbers = tokens.skip(skipped).map(str::parse::<u64>);
        let mut next = || numbers.next()?.ok();
        Some(Self { sequence: next()?, delivery: next()?, at_ns: next()?, waiting: next()? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_forms_of_an_acknowledgement_have_the_same_numbers() {
        for reply in ["$JS.ACK.ORDERS.shop.1.17.9.5000.3", "$JS.ACK._.hash.ORDERS.shop.1.17.9.5000.3.x"] {
            let expected = DeliveryNumbers { sequence: 17, delivery: 9, at_ns: 5000, waiting: 3 };
            assert_eq!(DeliveryNumbers::parse(reply), Some(expected));
        }
        assert_eq!(DeliveryNumbers::parse("_INBOX.a"), None);
    }
}
