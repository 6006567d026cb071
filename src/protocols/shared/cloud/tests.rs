//! Tests leases against a queue in memory, and the reading of errors.

use std::collections::VecDeque;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use parking_lot::Mutex;
use syncline_connector::protocol::{AddressPolicy, Protocol, ProtocolDriver, ProtocolEndpoint};
use syncline_connector::queue::QueuedMessage;
use tokio::time::sleep;

use super::reader::{LeasedMessage, LeasingQueue, open};
use super::*;
use crate::aws::{Sns, Sqs};
use crate::pubsub::PubSub;

/// A queue of numbered messages that notes every change.
#[derive(Debug, Clone, Default)]
struct NotingQueue {
    waiting: Arc<Mutex<VecDeque<u32>>>,
    changes: Arc<Mutex<Vec<String>>>,
    /// True if no deletion ever ends.
    is_stuck: bool,
}

impl NotingQueue {
    fn with_messages(count: u32) -> Self {
        Self { waiting: Arc::new(Mutex::new((0..count).collect())), ..Self::default() }
    }

    async fn take_changes_after(&self, seconds: u64) -> Vec<String> {
        sleep(Duration::from_secs(seconds)).await;
        std::mem::take(&mut self.changes.lock())
    }
}

#[async_trait]
impl LeasingQueue for NotingQueue {
    const BATCH_MAX: usize = 3;
    const CAN_COUNT: bool = true;

    fn lease(&self) -> Duration {
        Duration::from_secs(40)
    }

    async fn receive(&self, max: usize, _wait: Duration) -> Result<Vec<LeasedMessage>, WireError> {
        let message = QueuedMessage { headers: HeaderMap::new(), body: Bytes::new() };
        let numbers = std::iter::from_fn(|| self.waiting.lock().pop_front()).take(max);
        Ok(numbers
            .map(|number| LeasedMessage { receipt: number.to_string(), message: message.clone() })
            .collect())
    }

    async fn delete(&self, receipts: &[String]) -> Result<(), WireError> {
        self.changes.lock().push(format!("delete {}", receipts.join(" ")));
        if self.is_stuck {
            std::future::pending::<()>().await;
        }
        Ok(())
    }

    async fn hide(&self, receipts: &[String], time: Duration) -> Result<(), WireError> {
        self.changes.lock().push(format!("hide {} for {}", receipts.join(" "), time.as_secs()));
        Ok(())
    }

    async fn count_waiting(&self) -> Result<u64, WireError> {
        Ok(self.waiting.lock().len() as u64)
    }
}

#[tokio::test(start_paused = true)]
async fn a_message_stays_leased_until_it_is_settled_or_given_back() {
    let queue = NotingQueue::with_messages(3);
    let mut reader = open(queue.clone(), 10).await.unwrap();
    assert_eq!(reader.next(2).await.unwrap().len(), 2);
    assert_eq!(queue.take_changes_after(15).await, ["hide 0 1 2 for 40"]);
    reader.settle(&[false, true]).await.unwrap();
    assert_eq!(queue.take_changes_after(10).await, ["delete 1", "hide 2 for 40"]);
    drop(reader);
    assert_eq!(queue.take_changes_after(60).await, ["hide 2 for 0"]);
}

#[tokio::test(start_paused = true)]
async fn no_more_than_prefetch_messages_are_in_memory() {
    let mut reader = open(NotingQueue::with_messages(100), 10).await.unwrap();
    sleep(Duration::from_secs(1)).await;
    assert_eq!(reader.count_waiting().await, Ok(91));
    assert_eq!(reader.next(5).await.unwrap().len(), 5);
    reader.settle(&[true; 5]).await.unwrap();
    sleep(Duration::from_secs(1)).await;
    assert_eq!(reader.count_waiting().await, Ok(85));
}

#[tokio::test(start_paused = true)]
async fn receiving_waits_for_deletions_only_when_they_fall_behind() {
    let mut reader =
        open(NotingQueue { is_stuck: true, ..NotingQueue::with_messages(100) }, 9).await.unwrap();
    for waiting in [91, 82] {
        sleep(Duration::from_secs(1)).await;
        assert_eq!(reader.count_waiting().await, Ok(waiting));
        assert_eq!(reader.next(9).await.unwrap().len(), 9);
        reader.settle(&[true; 9]).await.unwrap();
    }
    sleep(Duration::from_secs(1)).await;
    assert_eq!(reader.count_waiting().await, Ok(82));
}

#[test]
fn errors_of_providers_get_the_status_that_says_what_to_do() {
    let [sqs, sns, pub_sub]: [&dyn Protocol; 3] = [&Sqs, &Sns, &PubSub];
    for (service, status, body, meant) in [
        (sqs, 400, r#"{"__type": "com.amazonaws.sqs#QueueDoesNotExist"}"#, 400),
        (sqs, 403, r#"{"__type": "com.amazonaws.sqs#RequestThrottled"}"#, 429),
        (sqs, 400, r#"{"__type": "com.amazon.coral.service#ExpiredTokenException"}"#, 401),
        (sns, 400, "<ErrorResponse><Error><Code>Throttling</Code></Error></ErrorResponse>", 429),
        (sns, 403, "<ErrorResponse><Error><Code>AuthorizationError</Code></Error></ErrorResponse>", 401),
        (sns, 200, "<html>Please sign in</html>", 502),
        (pub_sub, 403, r#"{"error": {"status": "PERMISSION_DENIED"}}"#, 401),
        (pub_sub, 404, r#"{"error": {"status": "NOT_FOUND"}}"#, 404),
    ] {
        let answer = WireResponse { status, headers: HeaderMap::new(), body: body.into(), cut: false };
        let endpoint =
            ProtocolEndpoint { address: String::new(), policy: AddressPolicy::default(), aws_region: None };
        let Some(ProtocolDriver::Api(api)) = service.open(endpoint) else { panic!("{service:?} has an API") };
        assert_eq!(api.read_answer(answer).status, meant, "{body}");
    }
}
