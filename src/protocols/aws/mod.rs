//! Amazon SQS and SNS. Their addresses are those of HTTP servers, so a connector names the service in `auth`.

mod client;
#[cfg(test)]
mod tests;

use async_trait::async_trait;
use syncline_connector::http::address::check_address;
use syncline_connector::http::wire::{WireError, WireResponse};
use syncline_connector::protocol::{
    AddressPolicy, ApiCall, ApiCaller, BrokerProfile, CallFamily, MessageApi, Protocol, ProtocolDriver,
    ProtocolEndpoint, ProtocolSpec, PublishCall, SectionKeys,
};
use syncline_connector::queue::{QueueOptions, QueueReader};

use crate::shared::cloud::{ApiClient, parse_json, reader, rewrite_answer};
use client::read_refusal;

/// The keys of the sections for SQS, and its properties.
pub const SQS_PROFILE: BrokerProfile = BrokerProfile {
    title: "SQS",
    consume: Some(SectionKeys { required: "queue", optional: &[], example: "queue: NAME" }),
    publish: Some(SectionKeys { required: "queue", optional: &["key"], example: "queue: NAME, key: KEY" }),
    takes_only_messages: false,
    can_rewind: false,
    orders_by_key: false,
};

/// The keys of the sections for SNS, and its properties.
pub const SNS_PROFILE: BrokerProfile = BrokerProfile {
    title: "SNS",
    consume: None,
    publish: Some(SectionKeys { required: "topic", optional: &["key"], example: "topic: NAME, key: KEY" }),
    takes_only_messages: false,
    can_rewind: false,
    orders_by_key: false,
};

/// Amazon SQS.
#[derive(Debug)]
pub(crate) struct Sqs;

impl Protocol for Sqs {
    fn spec(&self) -> &ProtocolSpec {
        &const { ProtocolSpec { broker: Some(SQS_PROFILE), ..ProtocolSpec::new(&[], CallFamily::Messages) } }
    }

    fn serves(&self, _address: &str, aws_service: Option<&str>) -> bool {
        aws_service == Some("sqs")
    }

    fn check_address(&self, address: &str, policy: AddressPolicy) -> Result<String, String> {
        check_address(address, policy.insecure, policy.allow_private).map(String::from)
    }

    fn open(&self, endpoint: ProtocolEndpoint) -> Option<ProtocolDriver> {
        Some(ProtocolDriver::Api(Box::new(SqsApi(endpoint))))
    }
}

#[derive(Debug)]
struct SqsApi(ProtocolEndpoint);

#[async_trait]
impl MessageApi for SqsApi {
    fn build_publish(&self, message: &PublishCall) -> Result<ApiCall, String> {
        Ok(client::build_send(&self.0.address, message.into()))
    }

    fn read_answer(&self, answer: WireResponse) -> WireResponse {
        let id = parse_json(&answer.body)["MessageId"].as_str().map(str::to_owned);
        rewrite_answer(answer, id, read_refusal)
    }

    async fn subscribe(
        &self,
        queue: &QueueOptions,
        caller: ApiCaller,
    ) -> Result<Box<dyn QueueReader>, WireError> {
        let client = ApiClient { base: self.0.address.clone(), caller, read_refusal };
        reader::open(client::SqsQueue::open(client, queue).await?, queue.prefetch).await
    }
}

/// Amazon SNS.
#[derive(Debug)]
pub(crate) struct Sns;

impl Protocol for Sns {
    fn spec(&self) -> &ProtocolSpec {
        &const { ProtocolSpec { broker: Some(SNS_PROFILE), ..ProtocolSpec::new(&[], CallFamily::Messages) } }
    }

    fn serves(&self, _address: &str, aws_service: Option<&str>) -> bool {
        aws_service == Some("sns")
    }

    fn check_address(&self, address: &str, policy: AddressPolicy) -> Result<String, String> {
        check_address(address, policy.insecure, policy.allow_private).map(String::from)
    }

    fn open(&self, endpoint: ProtocolEndpoint) -> Option<ProtocolDriver> {
        Some(ProtocolDriver::Api(Box::new(SnsApi(endpoint))))
    }
}

#[derive(Debug)]
struct SnsApi(ProtocolEndpoint);

#[async_trait]
impl MessageApi for SnsApi {
    fn build_publish(&self, message: &PublishCall) -> Result<ApiCall, String> {
        client::build_publish(
            &self.0.address,
            self.0.aws_region.as_deref().unwrap_or_default(),
            message.into(),
        )
    }

    fn read_answer(&self, answer: WireResponse) -> WireResponse {
        let id = client::find_element(&answer.body, "MessageId");
        rewrite_answer(answer, id, read_refusal)
    }

    async fn subscribe(
        &self,
        _queue: &QueueOptions,
        _caller: ApiCaller,
    ) -> Result<Box<dyn QueueReader>, WireError> {
        Err(WireError::Unsent("SNS cannot be read: subscribe a queue of SQS to it".to_owned()))
    }
}
