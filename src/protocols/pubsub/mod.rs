//! Google Pub/Sub.

mod client;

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

/// The keys of its sections, and its properties.
pub const PROFILE: BrokerProfile = BrokerProfile {
    title: "Pub/Sub",
    consume: Some(SectionKeys { required: "subscription", optional: &[], example: "subscription: NAME" }),
    publish: Some(SectionKeys { required: "topic", optional: &["key"], example: "topic: NAME, key: KEY" }),
    takes_only_messages: false,
    can_rewind: true,
    orders_by_key: true,
};

/// The protocol.
#[derive(Debug)]
pub(crate) struct PubSub;

impl Protocol for PubSub {
    fn spec(&self) -> &ProtocolSpec {
        &const { ProtocolSpec { broker: Some(PROFILE), ..ProtocolSpec::new(&[], CallFamily::Messages) } }
    }

    fn serves(&self, address: &str, _aws_service: Option<&str>) -> bool {
        is_pub_sub(address)
    }

    fn check_address(&self, address: &str, policy: AddressPolicy) -> Result<String, String> {
        check_address(address, policy.insecure, policy.allow_private).map(String::from)
    }

    fn open(&self, endpoint: ProtocolEndpoint) -> Option<ProtocolDriver> {
        Some(ProtocolDriver::Api(Box::new(PubSubApi(endpoint))))
    }
}

#[derive(Debug)]
struct PubSubApi(ProtocolEndpoint);

#[async_trait]
impl MessageApi for PubSubApi {
    fn build_publish(&self, message: &PublishCall) -> Result<ApiCall, String> {
        Ok(client::build_publish(&self.0.address, message.into()))
    }

    fn read_answer(&self, answer: WireResponse) -> WireResponse {
        let id = parse_json(&answer.body)["messageIds"][0].as_str().map(str::to_owned);
        rewrite_answer(answer, id, read_refusal)
    }

    async fn subscribe(
        &self,
        queue: &QueueOptions,
        caller: ApiCaller,
    ) -> Result<Box<dyn QueueReader>, WireError> {
        let client = ApiClient { base: self.0.address.clone(), caller, read_refusal };
        reader::open(client::PullSubscription::open(client, queue).await?, queue.prefetch).await
    }
}

/// Returns true if `address` is that of a project in Pub/Sub, at Google or in an emulator.
fn is_pub_sub(address: &str) -> bool {
    let Some((host, path)) = address.split_once("://").and_then(|(_, rest)| rest.split_once('/')) else {
        return false;
    };
    let is_project =
        path.strip_prefix("v1/projects/").is_some_and(|name| !name.trim_end_matches('/').contains('/'));
    is_project && (host.contains("pubsub") || !host.ends_with(".googleapis.com"))
}
