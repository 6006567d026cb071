//! Amazon SQS (its JSON protocol) and SNS (its query protocol).

use std::time::Duration;

use async_trait::async_trait;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use http::{HeaderMap, HeaderValue};
use ring::digest::{SHA256, digest};
use serde_json::{Value as Json, json};
use syncline_connector::http::encode::{encode, encode_form};
use syncline_connector::http::wire::{WireError, WireResponse};
use syncline_connector::protocol::ApiCall;
use syncline_connector::queue::{QueueOptions, QueuedMessage};
use syncline_model::time::Timestamp;

use crate::shared::MESSAGE_ID;
use crate::shared::cloud::reader::{LeasedMessage, LeasingQueue};
use crate::shared::cloud::{ApiClient, ApiRefusal, OutgoingMessage, add_header, parse_json};

/// The attribute that marks a body in Base64. AWS carries only text.
const TRANSFER_ENCODING: &str = "content-transfer-encoding";

/// The group of messages without a key in a FIFO queue or topic.
const ONE_GROUP: &str = "syncline";

/// The shortest visibility timeout that leaves time to extend it.
const LEASE_MIN: Duration = Duration::from_secs(2);

/// Parts of the codes of errors that are the connector's fault and not the message's.
const REFUSED: [&str; 7] = [
    "AccessDenied",
    "Authorization",
    "Signature",
    "Token",
    "UnrecognizedClient",
    "InvalidSecurity",
    "RequestExpired",
];

/// Splits `https://HOST/ACCOUNT` into the endpoint and the account.
fn split_base(base: &str) -> (&str, &str) {
    let host = base.find("://").map_or(0, |at| at + 3);
    base[host..].rfind('/').map_or((base, ""), |at| (&base[..host + at], &base[host + at + 1..]))
}

fn build_sqs_call(base: &str, target: &'static str, body: &Json) -> ApiCall {
    let url = format!("{}/", split_base(base).0);
    let mut call = ApiCall::new(url, "application/x-amz-json-1.0", body.to_string());
    call.headers.insert("x-amz-target", HeaderValue::from_static(target));
    call
}

impl OutgoingMessage<'_> {
    /// Returns the body as the text that AWS takes. Other bytes are written in Base64, with an attribute that says so.
    fn encode_body(&mut self) -> String {
        let fits = |c: char| matches!(c, '\t' | '\n' | '\r' | ' '..='\u{fffd}' | '\u{10000}'..);
        if let Some(text) = str::from_utf8(self.body).ok().filter(|text| text.chars().all(fits)) {
            return text.to_owned();
        }
        self.attributes.push((TRANSFER_ENCODING.to_owned(), "base64".to_owned()));
        STANDARD.encode(self.body)
    }

    /// Returns the parameters that only FIFO queues and topics take.
    fn list_fifo_parameters(&self) -> Vec<(&'static str, String)> {
        if self.destination.rsplit_once('.').is_none_or(|(_, ending)| ending != "fifo") {
            return Vec::new();
        }
        let group = if self.key.is_empty() { ONE_GROUP } else { &self.key };
        let id = self.attributes.iter().find(|(name, _)| name == MESSAGE_ID);
        let id = id.map(|(_, id)| ("MessageDeduplicationId", fit_id(id)));
        std::iter::once(("MessageGroupId", fit_id(group))).chain(id).collect()
    }
}

/// Returns `text` if AWS takes it as the id of a group or a message, and else its hash.
fn fit_id(text: &str) -> String {
    let fits = text.len() <= 128 && text.bytes().all(|byte| byte.is_ascii_graphic());
    if fits { text.to_owned() } else { hex::encode(digest(&SHA256, text.as_bytes())) }
}

/// Builds the call that sends a message to a queue.
pub(super) fn build_send(base: &str, mut message: OutgoingMessage<'_>) -> ApiCall {
    // The name may come from the data of a message, and must not lead to another account.
    let url = format!("{base}/{}", encode(&message.destination));
    let mut body = json!({"QueueUrl": url, "MessageBody": message.encode_body()});
    for (name, value) in message.list_fifo_parameters() {
        body[name] = value.into();
    }
    for (name, value) in message.attributes {
        body["MessageAttributes"][name] = json!({"DataType": "String", "StringValue": value});
    }
    build_sqs_call(base, "AmazonSQS.SendMessage", &body)
}

/// Builds the call that publishes a message to a topic, which is a name in the connector's account or an ARN.
pub(super) fn build_publish(
    base: &str,
    region: &str,
    mut message: OutgoingMessage<'_>,
) -> Result<ApiCall, String> {
    let (endpoint, account) = split_base(base);
    let partition = match region {
        _ if region.starts_with("cn-") => "aws-cn",
        _ if region.starts_with("us-gov-") => "aws-us-gov",
        _ => "aws",
    };
    let topic = match &message.destination {
        arn if arn.starts_with("arn:") => arn.clone(),
        _ if account.is_empty() => {
            return Err("`base_url` does not end with the number of the account".to_owned());
        }
        name => format!("arn:{partition}:sns:{region}:{account}:{name}"),
    };
    let own = [
        ("Action", "Publish".to_owned()),
        ("Version", "2010-03-31".to_owned()),
        ("TopicArn", topic),
        ("Message", message.encode_body()),
    ];
    let own = own.into_iter().chain(message.list_fifo_parameters());
    let mut form: Vec<(String, String)> = own.map(|(name, value)| (name.to_owned(), value)).collect();
    for (number, (name, value)) in (1_u32..).zip(message.attributes) {
        let parts = [("Name", name), ("Value.DataType", "String".to_owned()), ("Value.StringValue", value)];
        form.extend(parts.map(|(part, value)| (format!("MessageAttributes.entry.{number}.{part}"), value)));
    }
    let form = encode_form(form.iter().map(|(name, value)| (name.as_str(), value.as_str())));
    // As the libraries of AWS write spaces. Emulators check the signature against that form.
    let form = form.replace("%20", "+");
    Ok(ApiCall::new(format!("{endpoint}/"), "application/x-www-form-urlencoded", form))
}

/// Returns the text of the first element `name` in an answer of SNS, whose elements have neither prefixes nor attributes.
pub(super) fn find_element(xml: &[u8], name: &str) -> Option<String> {
    let (_, rest) = str::from_utf8(xml).ok()?.split_once(&format!("<{name}>"))?;
    Some(rest.split_once('<')?.0.to_owned())
}

/// Reads an error of either protocol. AWS answers most of them with 400 or 403, whatever they mean.
pub(super) fn read_refusal(answer: &WireResponse) -> ApiRefusal {
    let json = parse_json(&answer.body);
    let code = json["__type"].as_str().and_then(|name| name.rsplit('#').next()).map(str::to_owned);
    let code = code.or_else(|| find_element(&answer.body, "Code")).unwrap_or_default();
    let text = json["message"].as_str().or_else(|| json["Message"].as_str()).map(str::to_owned);
    let text = text.or_else(|| find_element(&answer.body, "Message")).unwrap_or_default();
    let status = match answer.status {
        _ if code.contains("Throttl") => 429,
        400 if REFUSED.iter().any(|part| code.contains(part)) => 401,
        403 => 401,
        status => status,
    };
    ApiRefusal { status, code, text }
}

/// A queue of SQS.
#[derive(Debug)]
pub(super) struct SqsQueue {
    client: ApiClient,
    url: String,
    lease: Duration,
}

impl SqsQueue {
    /// Reads the queue's visibility timeout.
    pub(super) async fn open(client: ApiClient, options: &QueueOptions) -> Result<Self, WireError> {
        let url = format!("{}/{}", client.base, options.name);
        let mut queue = Self { client, url, lease: LEASE_MIN };
        queue.lease = Duration::from_secs(queue.sum_attributes(&["VisibilityTimeout"]).await?).max(LEASE_MIN);
        Ok(queue)
    }

    async fn call(&self, target: &'static str, mut body: Json, wait: Duration) -> Result<Json, WireError> {
        body["QueueUrl"] = self.url.as_str().into();
        self.client.call(build_sqs_call(&self.client.base, target, &body), wait).await
    }

    async fn sum_attributes(&self, names: &[&str]) -> Result<u64, WireError> {
        let asked = json!({"AttributeNames": names});
        let answer = self.call("AmazonSQS.GetQueueAttributes", asked, Duration::ZERO).await?;
        let read = |name: &&str| answer["Attributes"][*name].as_str()?.parse::<u64>().ok();
        Ok(names.iter().filter_map(read).fold(0, u64::saturating_add))
    }

    /// Makes a call with one entry for each receipt. An entry that fails has expired: its message is delivered again.
    async fn call_for_each(
        &self,
        target: &'static str,
        receipts: &[String],
        entry: Json,
    ) -> Result<(), WireError> {
        let build = |(place, receipt): (usize, &String)| {
            let mut entry = entry.clone();
            entry["Id"] = place.to_string().into();
            entry["ReceiptHandle"] = receipt.as_str().into();
            entry
        };
        let entries: Vec<Json> = receipts.iter().enumerate().map(build).collect();
        self.call(target, json!({"Entries": entries}), Duration::ZERO).await.map(drop)
    }
}

#[async_trait]
impl LeasingQueue for SqsQueue {
    const BATCH_MAX: usize = 10;
    const CAN_COUNT: bool = true;

    fn lease(&self) -> Duration {
        self.lease
    }

    async fn receive(&self, max: usize, wait: Duration) -> Result<Vec<LeasedMessage>, WireError> {
        let asked = json!({
            "MaxNumberOfMessages": max,
            "WaitTimeSeconds": wait.as_secs(),
            "VisibilityTimeout": self.lease.as_secs(),
            "MessageAttributeNames": ["All"],
            "MessageSystemAttributeNames": ["MessageGroupId", "SentTimestamp"],
        });
        let answer = self.call("AmazonSQS.ReceiveMessage", asked, wait).await?;
        Ok(answer["Messages"].as_array().into_iter().flatten().filter_map(read_message).collect())
    }

    async fn delete(&self, receipts: &[String]) -> Result<(), WireError> {
        self.call_for_each("AmazonSQS.DeleteMessageBatch", receipts, json!({})).await
    }

    async fn hide(&self, receipts: &[String], time: Duration) -> Result<(), WireError> {
        let entry = json!({"VisibilityTimeout": time.as_secs()});
        self.call_for_each("AmazonSQS.ChangeMessageVisibilityBatch", receipts, entry).await
    }

    async fn count_waiting(&self) -> Result<u64, WireError> {
        let names = ["ApproximateNumberOfMessages", "ApproximateNumberOfMessagesNotVisible"];
        self.sum_attributes(&names).await
    }
}

/// Reads a message of SQS, and takes it out of its envelope if SNS has sent it in one.
pub(super) fn read_message(message: &Json) -> Option<LeasedMessage> {
    let receipt = message["ReceiptHandle"].as_str()?.to_owned();
    let mut body = message["Body"].as_str().unwrap_or_default();
    let envelope = if body.contains("\"TopicArn\"") { parse_json(body.as_bytes()) } else { Json::Null };
    let is_notification = envelope["Type"] == "Notification" && envelope["TopicArn"].is_string();
    let mut headers = HeaderMap::new();
    // The headers of AWS come first, so that no attribute replaces them.
    add_header(&mut headers, "key", &message["Attributes"]["MessageGroupId"]);
    if let Some(sent) = message["Attributes"]["SentTimestamp"].as_str().and_then(|ms| ms.parse().ok()) {
        add_header(&mut headers, "timestamp", &Timestamp(sent).to_string().into());
    }
    if let Some(inner) = envelope["Message"].as_str().filter(|_| is_notification) {
        body = inner;
        add_header(&mut headers, "topic", &envelope["TopicArn"]);
        add_header(&mut headers, "subject", &envelope["Subject"]);
        for (name, attribute) in envelope["MessageAttributes"].as_object().into_iter().flatten() {
            add_header(&mut headers, name, &attribute["Value"]);
        }
        // SNS may deliver a message twice, and SQS then has two ids for it.
        add_header(&mut headers, MESSAGE_ID, &envelope["MessageId"]);
    }
    for (name, attribute) in message["MessageAttributes"].as_object().into_iter().flatten() {
        add_header(&mut headers, name, &attribute["StringValue"]);
        add_header(&mut headers, name, &attribute["BinaryValue"]);
    }
    add_header(&mut headers, MESSAGE_ID, &message["MessageId"]);
    let is_encoded = headers.get(TRANSFER_ENCODING).is_some_and(|encoding| encoding == "base64");
    let decoded = if is_encoded { STANDARD.decode(body).ok() } else { None };
    let body = decoded.unwrap_or_else(|| body.as_bytes().to_vec()).into();
    Some(LeasedMessage { receipt, message: QueuedMessage { headers, body } })
}
