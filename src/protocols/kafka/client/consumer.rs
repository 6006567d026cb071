//! Reads all partitions of a topic.
//!
//! The consumer commits its offsets to a group, but does not join it: the node's lease decides who reads. So a takeover waits for no
//! session to time out, and no rebalance interrupts the reading.
//!
//! As for every kind of queue, the reader is the node that holds `poll/<source>`. The price is that one node maps all messages of a topic.

use std::collections::BTreeMap;
use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt as _;
use rdkafka::consumer::{CommitMode, Consumer as _, StreamConsumer};
use rdkafka::error::{KafkaError, KafkaResult, RDKafkaErrorCode};
use rdkafka::message::{BorrowedMessage, Headers as _};
use rdkafka::{Message as _, Offset, TopicPartitionList};
use syncline_connector::queue::{QueueGap, QueueOptions, QueuePosition, QueuedMessage};
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::gap::{PartitionGap, join_gaps};
use super::{ANSWER_TIMEOUT, AdvertisedBroker, BlockingClient, ErrorRecorder, build_config, list_brokers};
use crate::shared::broker::Error;
use crate::shared::broker::cluster::ClusterAddress;
use crate::shared::broker::headers::{HEADERS_MAX, HeaderCollector};

/// Bytes after which no more messages are added to a batch.
const BATCH_BYTES_MAX: usize = 4 << 20;

/// Time between two commits of all offsets. Kafka forgets one that was not committed for some days.
const REFRESH: Duration = Duration::from_hours(1);

/// Time for the last commit.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);

/// Maximum number of events that are searched for the reason of a failure.
const EVENTS_MAX: usize = 64;

const SETTINGS: [(&str, &str); 10] = [
    // The library commits in the background, but only offsets that `settle` has stored.
    ("enable.auto.offset.store", "false"),
    ("enable.auto.commit", "true"),
    ("auto.commit.interval.ms", "100"),
    // An offset that the broker no longer has ends the subscription; the next one reports it.
    ("auto.offset.reset", "error"),
    ("isolation.level", "read_committed"),
    // Limits how long a commit waits for the group's coordinator.
    ("session.timeout.ms", "6000"),
    ("queued.max.messages.kbytes", "4096"),
    ("fetch.max.bytes", "2097152"),
    // By default the library rests for a second when its buffer is full.
    ("fetch.queue.backoff.ms", "5"),
    // Other requests wait behind a fetch.
    ("fetch.wait.max.ms", "200"),
];

type KafkaConsumer = StreamConsumer<ErrorRecorder>;

/// An offset for each partition.
type PartitionOffsets = BTreeMap<i32, i64>;

/// A connection to the cluster of a topic, which reads nothing yet.
pub(crate) struct TopicConnection {
    consumer: Arc<BlockingClient<KafkaConsumer>>,
    closed: oneshot::Receiver<()>,
    options: QueueOptions,
    partitions: Vec<i32>,
    brokers: Vec<AdvertisedBroker>,
}

impl fmt::Debug for TopicConnection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TopicConnection").field("options", &self.options).finish_non_exhaustive()
    }
}

impl TopicConnection {
    /// Signs in, and looks up the topic.
    ///
    /// # Errors
    /// If the cluster cannot be reached or refuses, or there is no such topic.
    pub(crate) async fn open(address: &ClusterAddress, options: QueueOptions) -> Result<Self, Error> {
        let mut config = build_config(address);
        config.set("group.id", &options.group).set("queued.min.messages", options.prefetch.to_string());
        config.extend(SETTINGS.map(|(key, value)| (key.to_owned(), value.to_owned())));
        let create = move || config.create_with_context::<_, KafkaConsumer>(ErrorRecorder::default());
        let (consumer, closed) = BlockingClient::create(create).await?;
        let mut connection = Self { consumer, closed, options, partitions: Vec::new(), brokers: Vec::new() };
        connection.load_metadata().await?;
        Ok(connection)
    }

    /// Returns the brokers that the cluster has named last.
    pub(crate) fn brokers(&self) -> &[AdvertisedBroker] {
        &self.brokers
    }

    /// Asks the cluster. After an error the connection must not be used, because messages may have been skipped.
    async fn ask<R: Send + 'static>(
        &self,
        question: impl FnOnce(&KafkaConsumer, &str) -> KafkaResult<R> + Send + 'static,
    ) -> Result<R, Error> {
        let topic = self.options.name.clone();
        let answer = self.consumer.call(move |consumer| question(consumer, &topic)).await?;
        answer.map_err(|error| {
            if let KafkaError::ConsumerCommit(RDKafkaErrorCode::UnknownMemberId) = error {
                let group = &self.options.group;
                return Error::Unreachable(format!("another program reads as group {group}: set `group`"));
            }
            // The reason is among the events that nobody has read.
            for _ in 0..EVENTS_MAX {
                drop(self.consumer.recv().now_or_never());
            }
            self.consumer.context().explain(&error)
        })
    }

    async fn load_metadata(&mut self) -> Result<(), Error> {
        let metadata =
            self.ask(|consumer, topic| consumer.fetch_metadata(Some(topic), ANSWER_TIMEOUT)).await?;
        let refuse =
            |why: &dyn fmt::Display| Error::Unreachable(format!("topic {}: {why}", self.options.name));
        let topic = metadata.topics().first().ok_or_else(|| refuse(&"the broker does not know it"))?;
        if let Some(code) = topic.error().map(RDKafkaErrorCode::from) {
            return Err(match code {
                RDKafkaErrorCode::UnknownTopicOrPartition => {
                    refuse(&"it does not exist: create it, or correct `consume.topic`")
                }
                other => refuse(&other),
            });
        }
        self.partitions = topic.partitions().iter().map(rdkafka::metadata::MetadataPartition::id).collect();
        self.brokers = list_brokers(&metadata);
        Ok(())
    }

    /// Returns the offsets of the beginning, of the end, or of a time. A partition without a message since that time is left out.
    async fn find_offsets(&self, at: Offset) -> Result<PartitionOffsets, Error> {
        let partitions = self.partitions.clone();
        self.ask(move |consumer, topic| {
            let asked = to_list(topic, partitions.into_iter().map(|partition| (partition, at)))?;
            read_list(&consumer.offsets_for_times(asked, ANSWER_TIMEOUT)?)
        })
        .await
    }

    async fn find_committed(&self) -> Result<PartitionOffsets, Error> {
        let partitions = self.partitions.clone();
        self.ask(move |consumer, topic| {
            let asked = to_list(topic, partitions.into_iter().map(|partition| (partition, Offset::Invalid)))?;
            read_list(&consumer.committed_offsets(asked, ANSWER_TIMEOUT)?)
        })
        .await
    }

    async fn find_rewind_targets(&self) -> Result<PartitionOffsets, Error> {
        match self.options.rewind {
            None => Ok(PartitionOffsets::new()),
            Some(QueuePosition::Time(at)) => self.find_offsets(Offset::Offset(at.0.max(0))).await,
            Some(QueuePosition::Offset { partition, offset }) => {
                let is_meant = |id: &&i32| partition.is_none_or(|partition| i32::from(partition) == **id);
                let offset = i64::try_from(offset).unwrap_or(i64::MAX);
                Ok(self.partitions.iter().filter(is_meant).map(|id| (*id, offset)).collect())
            }
        }
    }

    /// Returns the offset at which each partition is read, and the partitions that lack their committed offset.
    async fn find_starts(&self) -> Result<(PartitionOffsets, Vec<PartitionGap>), Error> {
        let committed = self.find_committed().await?;
        let (firsts, ends) =
            (self.find_offsets(Offset::Beginning).await?, self.find_offsets(Offset::End).await?);
        let targets = self.find_rewind_targets().await?;
        // A partition that is added later is read from its beginning.
        let skips_old = self.options.starts_at_end && committed.is_empty();
        let topic = &self.options.name;
        let (mut starts, mut gaps) = (PartitionOffsets::new(), Vec::new());
        for partition in &self.partitions {
            let (Some(&first), Some(&end)) = (firsts.get(partition), ends.get(partition)) else {
                return Err(Error::Unreachable(format!("partition {partition} of {topic} has no offsets")));
            };
            let start = match committed.get(partition).copied() {
                None if skips_old => end,
                None => first,
                Some(offset) if (first..=end).contains(&offset) => offset,
                Some(committed) => {
                    gaps.push(PartitionGap { partition: *partition, committed, first });
                    first
                }
            };
            starts.insert(*partition, targets.get(partition).map_or(start, |to| start.min(*to).max(first)));
        }
        Ok((starts, gaps))
    }

    /// Begins to read. The position is committed when this returns, so a rewind or a start at the end survives a crash. A partition with a
    /// gap keeps its old offset until [`TopicSubscription::commit_all`], so that a crash cannot hide the gap.
    ///
    /// # Errors
    /// If the cluster cannot be reached or refuses.
    pub(crate) async fn subscribe(self) -> Result<TopicSubscription, Error> {
        let (settled, gaps) = self.find_starts().await?;
        let (starts, mut intact) = (settled.clone(), settled.clone());
        intact.retain(|partition, _| gaps.iter().all(|gap| gap.partition != *partition));
        self.ask(move |consumer, topic| {
            if !intact.is_empty() {
                consumer.commit(&to_offset_list(topic, &intact)?, CommitMode::Sync)?;
            }
            consumer.assign(&to_offset_list(topic, &starts)?)
        })
        .await?;
        let (unsettled, gap) = (PartitionOffsets::new(), join_gaps(&self.options.name, &gaps));
        Ok(TopicSubscription { connection: self, settled, unsettled, gap, refreshed_at: Instant::now() })
    }
}

/// A topic that is being read. After an error, open another one: it continues behind the last commit.
#[derive(Debug)]
pub(crate) struct TopicSubscription {
    connection: TopicConnection,
    /// The offsets behind the messages that are settled.
    settled: PartitionOffsets,
    /// The offsets behind the messages that were returned last.
    unsettled: PartitionOffsets,
    /// The messages that were missing when it was opened.
    pub(super) gap: Option<QueueGap>,
    refreshed_at: Instant,
}

impl TopicSubscription {
    /// Returns the brokers that the cluster has named last.
    pub(crate) fn brokers(&self) -> &[AdvertisedBroker] {
        self.connection.brokers()
    }

    /// Waits for a message, and returns it with those that have arrived as well, at most `max`. May be cancelled without loss.
    ///
    /// # Errors
    /// If the broker refuses, or no longer has the next message.
    pub(crate) async fn next(&mut self, max: usize) -> Result<Vec<QueuedMessage>, Error> {
        let consumer = &self.connection.consumer;
        let (mut messages, mut bytes) = (Vec::new(), 0);
        while messages.len() < max && bytes < BATCH_BYTES_MAX {
            let next = if messages.is_empty() {
                Some(consumer.recv().await)
            } else {
                consumer.recv().now_or_never()
            };
            match next {
                None => break,
                Some(Ok(message)) => {
                    self.unsettled.insert(message.partition(), message.offset() + 1);
                    bytes += message.payload_len();
                    messages.push(read_message(&message));
                }
                // The library connects again. If it cannot, `count_waiting` fails.
                Some(Err(error)) if is_about_connection(&error) => {}
                Some(Err(error)) => return Err(Error::Lost(error.to_string())),
            }
        }
        Ok(messages)
    }

    /// Marks the messages that were returned last as stored. Their offsets are committed in the background.
    ///
    /// # Errors
    /// If the client has failed.
    pub(crate) fn settle(&mut self) -> Result<(), Error> {
        let TopicConnection { consumer, options, .. } = &self.connection;
        let offsets = to_offset_list(&options.name, &self.unsettled);
        let stored = offsets.and_then(|offsets| consumer.store_offsets(&offsets));
        self.settled.append(&mut self.unsettled);
        stored.map_err(|error| Error::Lost(error.to_string()))
    }

    /// Returns the number of offsets that were not read yet.
    ///
    /// # Errors
    /// If the cluster does not answer, the last commit has failed, or the topic has new partitions.
    pub(crate) async fn count_waiting(&mut self) -> Result<u64, Error> {
        let connection = &mut self.connection;
        if let Some(error) = connection.consumer.context().commit.lock().take() {
            return Err(error);
        }
        connection.load_metadata().await?;
        if connection.partitions.len() != self.settled.len() {
            return Err(Error::Lost(format!("the partitions of {} have changed", connection.options.name)));
        }
        let ends = connection.find_offsets(Offset::End).await?;
        let mut positions = connection.ask(|consumer, _| read_list(&consumer.position()?)).await?;
        // The position is also behind the markers of transactions, which are no messages. Their deletion must not look like a gap.
        positions.retain(|partition, position| {
            self.settled.get(partition).is_some_and(|settled| *position > *settled)
        });
        if self.unsettled.is_empty() && !positions.is_empty() {
            self.unsettled = positions;
            self.settle()?;
        }
        if self.refreshed_at.elapsed() >= REFRESH {
            self.commit_all().await?;
        }
        let count = |(partition, end): (&i32, &i64)| u64::try_from(end - self.settled.get(partition)?).ok();
        Ok(ends.iter().filter_map(count).sum())
    }

    /// Commits the offsets of all partitions.
    ///
    /// # Errors
    /// If the cluster cannot be reached or refuses.
    pub(crate) async fn commit_all(&mut self) -> Result<(), Error> {
        let settled = self.settled.clone();
        self.connection
            .ask(move |consumer, topic| consumer.commit(&to_offset_list(topic, &settled)?, CommitMode::Sync))
            .await?;
        self.refreshed_at = Instant::now();
        Ok(())
    }

    /// Commits what is settled, and closes the connection. Waits only briefly for a broker that does not answer.
    pub(crate) async fn close(self) {
        let TopicConnection { consumer, closed, .. } = self.connection;
        drop(consumer);
        let _ = tokio::time::timeout(CLOSE_TIMEOUT, closed).await;
    }
}

fn is_about_connection(error: &KafkaError) -> bool {
    use RDKafkaErrorCode::{AllBrokersDown, BrokerTransportFailure, OperationTimedOut, Resolve};
    matches!(
        error.rdkafka_error_code(),
        Some(AllBrokersDown | BrokerTransportFailure | OperationTimedOut | Resolve)
    )
}

fn to_list(topic: &str, offsets: impl Iterator<Item = (i32, Offset)>) -> KafkaResult<TopicPartitionList> {
    let mut list = TopicPartitionList::new();
    for (partition, offset) in offsets {
        list.add_partition(topic, partition).set_offset(offset)?;
    }
    Ok(list)
}

fn to_offset_list(topic: &str, offsets: &PartitionOffsets) -> KafkaResult<TopicPartitionList> {
    to_list(topic, offsets.iter().map(|(partition, offset)| (*partition, Offset::Offset(*offset))))
}

/// Returns the offsets of a list, without the partitions that have none.
fn read_list(list: &TopicPartitionList) -> KafkaResult<PartitionOffsets> {
    let mut offsets = PartitionOffsets::new();
    for element in list.elements() {
        element.error()?;
        if let Offset::Offset(offset) = element.offset() {
            offsets.insert(element.partition(), offset);
        }
    }
    Ok(offsets)
}

fn read_message(message: &BorrowedMessage<'_>) -> QueuedMessage {
    let (topic, partition, offset) = (message.topic(), message.partition(), message.offset());
    let at_ms = message.timestamp().to_millis().unwrap_or_default();
    // A topic that is deleted and created again repeats its offsets, but with other times.
    let mut headers = HeaderCollector::new(&format!("{topic}/{partition}/{offset}@{at_ms}"));
    headers.add("topic", topic);
    headers.add("partition", partition.to_string());
    headers.add("offset", offset.to_string());
    headers.add("timestamp", at_ms.to_string());
    headers.add("tombstone", if message.payload().is_none() { "true" } else { "false" });
    if let Some(key) = message.key() {
        headers.add("key", key);
    }
    if let Some(own) = message.headers() {
        for index in 0..own.count().min(HEADERS_MAX) {
            // The library panics at a name that is not UTF-8.
            if let Ok(Some(header)) = catch_unwind(AssertUnwindSafe(|| own.try_get(index))) {
                headers.add(header.key, header.value.unwrap_or_default());
            }
        }
    }
    QueuedMessage {
        headers: headers.finish(),
        body: Bytes::copy_from_slice(message.payload().unwrap_or_default()),
    }
}
