//! Publishes messages, and waits until all replicas in sync have them.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use http::HeaderMap;
use rdkafka::error::{KafkaError, RDKafkaErrorCode};
use rdkafka::message::{Header, OwnedHeaders};
use rdkafka::producer::{FutureProducer, FutureRecord, Producer as _};

use super::{ANSWER_TIMEOUT, AdvertisedBroker, BlockingClient, ErrorRecorder, build_config, list_brokers};
use crate::shared::broker::Error;
use crate::shared::broker::cluster::ClusterAddress;
use crate::shared::broker::headers::list_public;

const SETTINGS: [(&str, &str); 7] = [
    ("enable.idempotence", "true"),
    ("acks", "all"),
    // Java's clients choose the same partition for a key.
    ("partitioner", "murmur2_random"),
    ("linger.ms", "0"),
    ("queue.buffering.max.kbytes", "65536"),
    // The broker decides what is too large.
    ("message.max.bytes", "16777216"),
    // Time after which a topic counts as missing.
    ("topic.metadata.propagation.max.ms", "3000"),
];

/// A producer for all topics of a cluster.
pub(crate) struct TopicPublisher {
    producer: Arc<BlockingClient<FutureProducer<ErrorRecorder>>>,
    errors: ErrorRecorder,
}

impl fmt::Debug for TopicPublisher {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TopicPublisher").finish_non_exhaustive()
    }
}

impl TopicPublisher {
    /// Creates a producer that gives a message up after `timeout`.
    ///
    /// # Errors
    /// If the library refuses the settings.
    pub(crate) async fn open(address: &ClusterAddress, timeout: Duration) -> Result<Self, Error> {
        let mut config = build_config(address);
        config.extend(SETTINGS.map(|(key, value)| (key.to_owned(), value.to_owned())));
        config.set("message.timeout.ms", timeout.as_millis().max(1).to_string());
        let errors = ErrorRecorder::default();
        let context = errors.clone();
        let (producer, _closed) = BlockingClient::create(move || config.create_with_context(context)).await?;
        Ok(Self { producer, errors })
    }

    /// Returns the brokers that the cluster names when it is asked for `topic`.
    ///
    /// # Errors
    /// If the cluster cannot be reached or refuses the credentials.
    pub(crate) async fn find_brokers(&self, topic: &str) -> Result<Vec<AdvertisedBroker>, Error> {
        check_topic(topic)?;
        let topic = topic.to_owned();
        let asked = self
            .producer
            .call(move |producer| producer.client().fetch_metadata(Some(&topic), ANSWER_TIMEOUT));
        asked.await?.map(|metadata| list_brokers(&metadata)).map_err(|error| self.errors.explain(&error))
    }

    /// Publishes a message. An empty key is none, and an empty body makes a tombstone.
    ///
    /// # Errors
    /// If the broker refuses the message, or has not confirmed it. Open another publisher after [`Error::Lost`].
    pub(crate) async fn publish(
        &self,
        topic: &str,
        key: &str,
        headers: &HeaderMap,
        body: &[u8],
    ) -> Result<(), Error> {
        check_topic(topic)?;
        let headers = list_public(headers).fold(OwnedHeaders::new(), |all, (name, value)| {
            all.insert(Header { key: name.as_str(), value: Some(value.as_bytes()) })
        });
        let mut record = FutureRecord::<str, [u8]>::to(topic).headers(headers);
        record.key = Some(key).filter(|key| !key.is_empty());
        record.payload = Some(body).filter(|body| !body.is_empty());
        let sent = self.producer.send(record, Duration::ZERO).await;
        sent.map(drop).map_err(|(error, _)| to_error(&error))
    }
}

/// Refuses a name that Kafka does not allow. It may come from the data of a message.
fn check_topic(topic: &str) -> Result<(), Error> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
    if (1..=249).contains(&topic.len()) && topic.chars().all(is_allowed) {
        return Ok(());
    }
    Err(to_error(&KafkaError::MessageProduction(RDKafkaErrorCode::InvalidTopic)))
}

fn to_error(error: &KafkaError) -> Error {
    match error.rdkafka_error_code() {
        Some(RDKafkaErrorCode::QueueFull) => Error::Unreachable(error.to_string()),
        Some(
            code @ (RDKafkaErrorCode::UnknownTopic
            | RDKafkaErrorCode::UnknownTopicOrPartition
            | RDKafkaErrorCode::InvalidTopic
            | RDKafkaErrorCode::TopicAuthorizationFailed
            | RDKafkaErrorCode::MessageSizeTooLarge
            | RDKafkaErrorCode::MessageBatchTooLarge
            | RDKafkaErrorCode::InvalidRecord
            | RDKafkaErrorCode::PolicyViolation),
        ) => {
            // The library's own codes are negative.
            Error::Refused { code: u16::try_from(code as i32).unwrap_or(0), text: code.to_string() }
        }
        _ => Error::Lost(error.to_string()),
    }
}
