//! The queues of cloud providers, over their HTTP APIs: Amazon SQS and SNS, and Google Pub/Sub. Every call is signed like any other call of
//! its connector.

mod aws;
mod pubsub;
mod reader;
#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::header::CONTENT_TYPE;
use http::{HeaderMap, HeaderName, HeaderValue, Method};
use percent_encoding::percent_decode_str;
use serde_json::{Value as Json, json};

use crate::broker::BrokerKind;
use crate::client::ConnectorClient;
use crate::contract::{ConnectorAuth, ConnectorDef, RequestTemplate};
use crate::http::wire::{Wire, WireError, WireRequest, WireResponse};
use crate::queue::{QueueOptions, QueueReader};

/// The header and attribute that identifies a message.
const MESSAGE_ID: &str = "message-id";

/// Maximum size of an answer with messages. Both providers stop at about 10 MB, which grow when they are written as JSON.
const MESSAGES_BYTES_MAX: usize = 64 << 20;

/// A service of a cloud provider.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CloudService {
    Sqs,
    Sns,
    PubSub,
}

/// A message to publish.
struct OutgoingMessage<'a> {
    /// The queue or topic.
    destination: String,
    /// Messages with one key keep their order; empty for none.
    key: String,
    attributes: Vec<(String, String)>,
    body: &'a [u8],
}

/// A call of a provider's API, which is always a POST.
struct ApiCall {
    url: String,
    headers: HeaderMap,
    body: Bytes,
}

impl ApiCall {
    fn new(url: String, content_type: &'static str, body: String) -> Self {
        let headers = HeaderMap::from_iter([(CONTENT_TYPE, HeaderValue::from_static(content_type))]);
        Self { url, headers, body: body.into() }
    }

    fn write_into(&self, request: &mut WireRequest) {
        request.method = Method::POST;
        request.url.clone_from(&self.url);
        request.headers.clone_from(&self.headers);
        request.body = self.body.clone();
    }
}

impl CloudService {
    fn of(base: &str, auth: &ConnectorAuth) -> Option<Self> {
        match BrokerKind::of_connector(base, auth)? {
            BrokerKind::Sqs => Some(Self::Sqs),
            BrokerKind::Sns => Some(Self::Sns),
            BrokerKind::PubSub => Some(Self::PubSub),
            _ => None,
        }
    }

    /// Returns the service to which `template` publishes a message; `None` for any other call.
    pub(crate) fn of_message(
        contract: &ConnectorDef,
        base: &str,
        template: &RequestTemplate,
    ) -> Option<Self> {
        // `publish` always adds this header.
        template.headers.iter().find(|(name, _)| name == MESSAGE_ID)?;
        Self::of(base, &contract.auth)
    }

    /// Turns a message, as `publish` builds it, into the call that publishes it. The error says what the connector lacks.
    pub(crate) fn wrap_message(
        self,
        contract: &ConnectorDef,
        base: &str,
        request: &mut WireRequest,
    ) -> Result<(), String> {
        let mut parts =
            request.url.rsplit('/').map(|part| percent_decode_str(part).decode_utf8_lossy().into_owned());
        let (key, destination) = (parts.next().unwrap_or_default(), parts.next().unwrap_or_default());
        // AWS refuses attributes without a value.
        let headers = request.headers.iter().filter(|(_, value)| !value.is_empty());
        let attributes = headers
            .map(|(name, value)| (name.to_string(), String::from_utf8_lossy(value.as_bytes()).into_owned()));
        let message =
            OutgoingMessage { destination, key, attributes: attributes.collect(), body: &request.body };
        let call = match (self, &contract.auth) {
            (Self::Sns, ConnectorAuth::Aws { region, .. }) => aws::build_publish(base, region, message)?,
            (Self::Sqs | Self::Sns, _) => aws::build_send(base, message),
            (Self::PubSub, _) => pubsub::build_publish(base, message),
        };
        call.write_into(request);
        Ok(())
    }

    /// Rewrites the answer to a message so that its status means what it means elsewhere. The body of a success has `id`.
    pub(crate) fn unwrap_answer(self, answer: WireResponse) -> WireResponse {
        let id = match self {
            Self::Sqs => parse_json(&answer.body)["MessageId"].as_str().map(str::to_owned),
            Self::Sns => aws::find_element(&answer.body, "MessageId"),
            Self::PubSub => parse_json(&answer.body)["messageIds"][0].as_str().map(str::to_owned),
        };
        let (status, body) = match (answer.status, id) {
            (200..=299, Some(id)) => (200, json!({"id": id})),
            (200..=299, None) => (502, json!({"error": "the answer has no id of the message"})),
            _ => {
                let refusal = self.read_refusal(&answer);
                (refusal.status, json!({"code": refusal.code, "error": refusal.text}))
            }
        };
        let mut headers = answer.headers;
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        WireResponse { status, headers, body: body.to_string().into(), cut: false }
    }

    fn read_refusal(self, answer: &WireResponse) -> ApiRefusal {
        match self {
            Self::Sqs | Self::Sns => aws::read_refusal(answer),
            Self::PubSub => pubsub::read_refusal(answer),
        }
    }
}

/// An error of a provider's API.
struct ApiRefusal {
    /// 401 if the connector lacks a right, 429 if it must slow down, else as answered.
    status: u16,
    /// The provider's name for the error.
    code: String,
    /// The provider's explanation. It may repeat data, so it is never logged.
    text: String,
}

/// Makes the calls that read a queue.
#[derive(Debug)]
struct ApiClient {
    site: Arc<ConnectorClient>,
    wire: Arc<dyn Wire>,
    service: CloudService,
}

impl ApiClient {
    /// Makes a call that may take `wait` longer than others. Renews a refused token once.
    async fn call(&self, call: ApiCall, wait: Duration) -> Result<Json, WireError> {
        let authority = &self.site.authority;
        let mut may_renew = authority.can_renew();
        loop {
            let mut request = authority.base_request(HeaderMap::new());
            call.write_into(&mut request);
            request.timeout += wait;
            request.response_max = MESSAGES_BYTES_MAX;
            let token = Box::pin(authority.sign(&mut request, &*self.wire, &self.site.clock)).await?;
            let answer = self.wire.send(request).await?;
            match answer.status {
                200..=299 if answer.body.is_empty() => return Ok(Json::Null),
                200..=299 => {
                    let unreadable = |_error| WireError::Lost("the answer is not JSON".to_owned());
                    return serde_json::from_slice(&answer.body).map_err(unreadable);
                }
                401 if may_renew => {
                    may_renew = false;
                    authority.discard(token, &answer.headers).await;
                }
                status => {
                    let code = self.service.read_refusal(&answer).code;
                    return Err(WireError::Unsent(format!("answered {status} {code}")));
                }
            }
        }
    }
}

/// Begins to read a queue of a cloud provider; `None` if the connector is not one of these.
pub(crate) async fn subscribe(
    site: &Arc<ConnectorClient>,
    wire: &Arc<dyn Wire>,
    queue: &QueueOptions,
) -> Option<Result<Box<dyn QueueReader>, WireError>> {
    let service = CloudService::of(&site.base, &site.contract.auth)?;
    let client = ApiClient { site: site.clone(), wire: wire.clone(), service };
    let opened = async {
        match service {
            CloudService::Sqs => {
                reader::open(aws::SqsQueue::open(client, queue).await?, queue.prefetch).await
            }
            CloudService::PubSub => {
                reader::open(pubsub::PullSubscription::open(client, queue).await?, queue.prefetch).await
            }
            CloudService::Sns => {
                Err(WireError::Unsent("SNS cannot be read: subscribe a queue of SQS to it".to_owned()))
            }
        }
    };
    Some(Box::pin(opened).await)
}

/// Parses JSON; null if it is none.
fn parse_json(bytes: &[u8]) -> Json {
    serde_json::from_slice(bytes).unwrap_or_default()
}

/// Adds an attribute as a header unless there is one of that name. Its name is in lower case, with `-` for characters that headers lack.
fn add_header(headers: &mut HeaderMap, name: &str, value: &Json) {
    let fit =
        |c: char| if c.is_ascii_alphanumeric() || "_.".contains(c) { c.to_ascii_lowercase() } else { '-' };
    let name = HeaderName::try_from(name.chars().map(fit).collect::<String>());
    let value =
        value.as_str().filter(|text| !text.is_empty()).map(|text| HeaderValue::from_bytes(text.as_bytes()));
    if let (Ok(name), Some(Ok(value))) = (name, value)
        && !headers.contains_key(&name)
    {
        // Fails only if there are tens of thousands.
        let _ = headers.try_insert(name, value);
    }
}
