//! Calls the addresses at which senders of webhooks publish their keys, with the client that also calls connectors.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::header::{CONTENT_TYPE, HeaderValue};
use http::{HeaderMap, Method};
use secrecy::ExposeSecret as _;
use syncline_connector::http::wire::{Wire, WireRequest};
use syncline_ingress::SenderApi;
use syncline_ingress::verify::KeyRequest;

/// Timeout of a call. The sender of a webhook waits for it.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Maximum bytes of an answer: a certificate with its chain has a few thousand.
const ANSWER_MAX: usize = 64 << 10;

/// Asks senders over HTTPS, at public addresses only.
#[derive(Debug)]
pub struct SenderClient(pub Arc<dyn Wire>);

#[syncline_macros::async_impl]
impl SenderApi for SenderClient {
    async fn ask(&self, question: KeyRequest) -> Result<Bytes, String> {
        let mut headers = HeaderMap::new();
        let (method, body) = match question.body {
            None => (Method::GET, Bytes::new()),
            Some(body) => {
                headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
                (Method::POST, body.expose_secret().to_owned().into())
            }
        };
        let request = WireRequest {
            connector: "sender".into(),
            operation: "ask".into(),
            method,
            url: question.url,
            headers,
            body,
            timeout: TIMEOUT,
            response_max: ANSWER_MAX,
            allow_private: false,
            identity: None,
            blobs: None,
        };
        let answer = self.0.send(request).await.map_err(|error| error.to_string())?;
        match answer.status {
            200..=299 if !answer.cut => Ok(answer.body),
            200..=299 => Err("its answer is too long".to_owned()),
            status => Err(format!("it answers {status}")),
        }
    }
}
