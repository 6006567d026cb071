//! Messages to and from NATS JetStream.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use http::HeaderValue;
use http::header::AUTHORIZATION;
use parking_lot::Mutex;
use syncline_brokers::Error;
use syncline_brokers::nats::{StreamPublisher, StreamSubscription};
use syncline_outbox::queue::{QueueOptions, QueueReader, QueuedMessage};
use syncline_outbox::wire::{WireError, WireRequest};

use super::broker::to_wire_error;
use super::servers::{MessageUrl, find_cluster, to_log_options, to_queued};

const PORT: u16 = 4222;

/// The client for NATS.
#[derive(Debug, Default)]
pub(super) struct NatsClient {
    /// The connections by connector. Each is locked while it is opened, so that all who need it wait for one.
    publishers: Mutex<BTreeMap<Arc<str>, Arc<NatsSlot>>>,
}

type NatsSlot = tokio::sync::Mutex<Option<NatsConnection>>;

#[derive(Debug)]
struct NatsConnection {
    /// The address and the credentials that it was opened with.
    opened_with: (String, Option<HeaderValue>),
    publisher: Arc<StreamPublisher>,
}

impl NatsClient {
    pub(super) async fn publish(&self, request: &WireRequest) -> Result<(), Error> {
        let url = MessageUrl::parse(&request.url);
        let connected = tokio::time::timeout(request.timeout, self.get_or_connect(request, url.base)).await;
        let publisher = connected.map_err(|_elapsed| Error::Unreachable("timed out".to_owned()))??;
        publisher.publish(&url.destination, &request.headers, request.body.clone(), request.timeout).await
    }

    async fn get_or_connect(&self, request: &WireRequest, base: &str) -> Result<Arc<StreamPublisher>, Error> {
        let slot = self.publishers.lock().entry(request.connector.clone()).or_default().clone();
        let mut slot = slot.lock().await;
        let opened_with = (base.to_owned(), request.headers.get(AUTHORIZATION).cloned());
        if let Some(open) =
            slot.as_ref().filter(|open| open.opened_with == opened_with && open.publisher.is_open())
        {
            return Ok(open.publisher.clone());
        }
        let publisher = Arc::new(StreamPublisher::open(&find_cluster(request, base, PORT).await?).await?);
        *slot = Some(NatsConnection { opened_with, publisher: publisher.clone() });
        Ok(publisher)
    }
}

/// Begins to read a stream.
pub(super) async fn subscribe(
    request: &WireRequest,
    queue: &QueueOptions,
) -> Result<Box<dyn QueueReader>, WireError> {
    let opened = async {
        let address = find_cluster(request, &request.url, PORT).await?;
        Box::pin(StreamSubscription::open(&address, to_log_options(queue))).await
    };
    Ok(Box::new(NatsReader(opened.await.map_err(|error| to_wire_error(&error))?)))
}

#[derive(Debug)]
struct NatsReader(StreamSubscription);

#[async_trait]
impl QueueReader for NatsReader {
    async fn next(&mut self, max: usize) -> Result<Vec<QueuedMessage>, WireError> {
        self.0.next(max).await.map(to_queued).map_err(|error| to_wire_error(&error))
    }

    /// Acknowledges all messages, also a refused one. Its position is in quarantine.
    async fn settle(&mut self, _is_kept: &[bool]) -> Result<(), WireError> {
        self.0.settle().await.map_err(|error| to_wire_error(&error))
    }

    async fn count_waiting(&mut self) -> Result<u64, WireError> {
        self.0.count_waiting().await.map_err(|error| to_wire_error(&error))
    }

    async fn close(self: Box<Self>) {
        self.0.close().await;
    }
}
