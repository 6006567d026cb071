//! Google Pub/Sub, by its REST API. The connector's address ends with `/v1/projects/PROJECT`.

use std::time::Duration;

use async_trait::async_trait;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use http::HeaderMap;
use serde_json::{Value as Json, json};
use syncline_connector::http::encode::encode;
use syncline_connector::http::wire::{WireError, WireResponse};
use syncline_connector::protocol::ApiCall;
use syncline_connector::queue::{QueueOptions, QueuePosition, QueuedMessage};
use syncline_model::time::Timestamp;
use tokio::time::timeout;

use crate::shared::MESSAGE_ID;
use crate::shared::cloud::reader::{LeasedMessage, LeasingQueue};
use crate::shared::cloud::{ApiClient, ApiRefusal, OutgoingMessage, add_header, parse_json};

/// The shortest acknowledgement deadline that a subscription can have. A subscriber has no right to read the actual one.
const LEASE: Duration = Duration::from_secs(10);

/// The time after which a call that waits for messages is given up and made again. Google does not say how long it holds one.
const POLL: Duration = Duration::from_mins(2);

/// Builds the call that publishes a message to a topic.
pub(super) fn build_publish(base: &str, message: OutgoingMessage<'_>) -> ApiCall {
    let mut entry = json!({"data": STANDARD.encode(message.body)});
    for (name, value) in message.attributes {
        entry["attributes"][name] = value.into();
    }
    if !message.key.is_empty() {
        entry["orderingKey"] = message.key.into();
    }
    let url = format!("{base}/topics/{}:publish", encode(&message.destination));
    ApiCall::new(url, "application/json", json!({"messages": [entry]}).to_string())
}

/// Reads an error.
pub(super) fn read_refusal(answer: &WireResponse) -> ApiRefusal {
    let json = parse_json(&answer.body);
    let [code, text] =
        ["status", "message"].map(|name| json["error"][name].as_str().unwrap_or_default().to_owned());
    let status = match answer.status {
        403 => 401,
        // `ABORTED` and `CANCELLED`, which Google's clients try again.
        409 | 499 => 503,
        status => status,
    };
    ApiRefusal { status, code, text }
}

/// A subscription from which messages are pulled.
#[derive(Debug)]
pub(super) struct PullSubscription {
    client: ApiClient,
    url: String,
}

impl PullSubscription {
    /// Moves the subscription back if `options` asks for that.
    pub(super) async fn open(client: ApiClient, options: &QueueOptions) -> Result<Self, WireError> {
        let url = format!("{}/subscriptions/{}", client.base, encode(&options.name));
        let subscription = Self { client, url };
        let time = match options.rewind {
            None => return Ok(subscription),
            Some(QueuePosition::Time(time)) => {
                if subscription.is_behind(time).await? {
                    tracing::warn!(subscription = %options.name, "not rewound: the time is ahead of what was read");
                    return Ok(subscription);
                }
                time
            }
            // The command accepts no other offset than the start.
            Some(QueuePosition::Offset { .. }) => Timestamp(0),
        };
        subscription.call("seek", json!({"time": time.to_string()}), Duration::ZERO).await?;
        Ok(subscription)
    }

    /// Returns true if `time` is in the future, or an older message is found waiting. A seek would acknowledge such messages unread.
    async fn is_behind(&self, time: Timestamp) -> Result<bool, WireError> {
        if time > self.client.caller.now() {
            return Ok(true);
        }
        let waiting = self.receive(Self::BATCH_MAX, Duration::ZERO).await?;
        let has_older = waiting.iter().filter_map(read_time).any(|at| at < time);
        let receipts: Vec<String> = waiting.into_iter().map(|leased| leased.receipt).collect();
        if !receipts.is_empty() {
            self.hide(&receipts, Duration::ZERO).await?;
        }
        Ok(has_older)
    }

    async fn call(&self, method: &str, body: Json, wait: Duration) -> Result<Json, WireError> {
        let call = ApiCall::new(format!("{}:{method}", self.url), "application/json", body.to_string());
        self.client.call(call, wait).await
    }
}

#[async_trait]
impl LeasingQueue for PullSubscription {
    const BATCH_MAX: usize = 50;
    const CAN_COUNT: bool = false;

    fn lease(&self) -> Duration {
        LEASE
    }

    async fn receive(&self, max: usize, wait: Duration) -> Result<Vec<LeasedMessage>, WireError> {
        let asked = json!({"maxMessages": max, "returnImmediately": wait.is_zero()});
        let pulling = self.call("pull", asked, if wait.is_zero() { wait } else { POLL });
        let Ok(answer) = timeout(POLL, pulling).await else { return Ok(Vec::new()) };
        let answer = answer?;
        Ok(answer["receivedMessages"].as_array().into_iter().flatten().filter_map(read_message).collect())
    }

    async fn delete(&self, receipts: &[String]) -> Result<(), WireError> {
        self.call("acknowledge", json!({"ackIds": receipts}), Duration::ZERO).await.map(drop)
    }

    async fn hide(&self, receipts: &[String], time: Duration) -> Result<(), WireError> {
        let asked = json!({"ackIds": receipts, "ackDeadlineSeconds": time.as_secs()});
        self.call("modifyAckDeadline", asked, Duration::ZERO).await.map(drop)
    }

    async fn count_waiting(&self) -> Result<u64, WireError> {
        Err(WireError::Unsent("only Cloud Monitoring knows how many messages wait".to_owned()))
    }
}

fn read_time(leased: &LeasedMessage) -> Option<Timestamp> {
    Timestamp::parse(leased.message.headers.get("timestamp")?.to_str().ok()?)
}

fn read_message(received: &Json) -> Option<LeasedMessage> {
    let (receipt, message) = (received["ackId"].as_str()?.to_owned(), &received["message"]);
    let mut headers = HeaderMap::new();
    // These come first, so that no attribute replaces them.
    add_header(&mut headers, "key", &message["orderingKey"]);
    add_header(&mut headers, "timestamp", &message["publishTime"]);
    for (name, value) in message["attributes"].as_object().into_iter().flatten() {
        add_header(&mut headers, name, value);
    }
    add_header(&mut headers, MESSAGE_ID, &message["messageId"]);
    let data = message["data"].as_str().unwrap_or_default();
    let body = STANDARD.decode(data).unwrap_or_else(|_| data.as_bytes().to_vec()).into();
    Some(LeasedMessage { receipt, message: QueuedMessage { headers, body } })
}
