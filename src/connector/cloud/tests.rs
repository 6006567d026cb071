//! Tests leases against a queue in memory, and the reading of messages and errors.

use std::collections::VecDeque;

use async_trait::async_trait;
use parking_lot::Mutex;
use tokio::time::sleep;

use super::reader::{LeasedMessage, LeasingQueue, open};
use super::*;
use crate::queue::QueuedMessage;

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
fn a_body_that_only_mentions_a_topic_is_not_an_envelope() {
    let body = r#"{"TopicArn": "arn:x", "Message": "inner"}"#;
    let read = aws::read_message(&json!({"ReceiptHandle": "r", "MessageId": "m", "Body": body})).unwrap();
    assert_eq!(read.message.body, body);
    assert_eq!(read.message.headers[MESSAGE_ID], "m");
}

#[test]
fn an_attribute_cannot_replace_the_topic_or_the_group() {
    let forged = json!({"topic": {"Value": "forged"}, "key": {"Value": "forged"}});
    let envelope =
        json!({"Type": "Notification", "TopicArn": "arn:x", "Message": "{}", "MessageAttributes": forged});
    let message =
        json!({"ReceiptHandle": "r", "Body": envelope.to_string(), "Attributes": {"MessageGroupId": "g"}});
    let headers = aws::read_message(&message).unwrap().message.headers;
    assert_eq!(headers["topic"], "arn:x");
    assert_eq!(headers["key"], "g");
}

#[test]
fn the_name_of_a_queue_cannot_lead_to_another_account() {
    let destination = "a/../../2/b".to_owned();
    let message = OutgoingMessage { destination, key: String::new(), attributes: Vec::new(), body: b"{}" };
    let call = aws::build_send("https://sqs/1", message);
    assert_eq!(parse_json(&call.body)["QueueUrl"], "https://sqs/1/a%2F..%2F..%2F2%2Fb");
}

#[test]
fn errors_of_providers_get_the_status_that_says_what_to_do() {
    use CloudService::{PubSub, Sns, Sqs};
    for (service, status, body, meant) in [
        (Sqs, 400, r#"{"__type": "com.amazonaws.sqs#QueueDoesNotExist"}"#, 400),
        (Sqs, 403, r#"{"__type": "com.amazonaws.sqs#RequestThrottled"}"#, 429),
        (Sqs, 400, r#"{"__type": "com.amazon.coral.service#ExpiredTokenException"}"#, 401),
        (Sns, 400, "<ErrorResponse><Error><Code>Throttling</Code></Error></ErrorResponse>", 429),
        (Sns, 403, "<ErrorResponse><Error><Code>AuthorizationError</Code></Error></ErrorResponse>", 401),
        (Sns, 200, "<html>Please sign in</html>", 502),
        (PubSub, 403, r#"{"error": {"status": "PERMISSION_DENIED"}}"#, 401),
        (PubSub, 404, r#"{"error": {"status": "NOT_FOUND"}}"#, 404),
    ] {
        let answer = WireResponse { status, headers: HeaderMap::new(), body: body.into(), cut: false };
        assert_eq!(service.unwrap_answer(answer).status, meant, "{body}");
    }
}
