//! Tests the reading and the building of messages.

use serde_json::json;

use super::*;
use crate::shared::MESSAGE_ID;
use crate::shared::cloud::OutgoingMessage;

#[test]
fn a_body_that_only_mentions_a_topic_is_not_an_envelope() {
    let body = r#"{"TopicArn": "arn:x", "Message": "inner"}"#;
    let read = client::read_message(&json!({"ReceiptHandle": "r", "MessageId": "m", "Body": body})).unwrap();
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
    let headers = client::read_message(&message).unwrap().message.headers;
    assert_eq!(headers["topic"], "arn:x");
    assert_eq!(headers["key"], "g");
}

#[test]
fn the_name_of_a_queue_cannot_lead_to_another_account() {
    let destination = "a/../../2/b".to_owned();
    let message = OutgoingMessage { destination, key: String::new(), attributes: Vec::new(), body: b"{}" };
    let call = client::build_send("https://sqs/1", message);
    assert_eq!(parse_json(&call.body)["QueueUrl"], "https://sqs/1/a%2F..%2F..%2F2%2Fb");
}
