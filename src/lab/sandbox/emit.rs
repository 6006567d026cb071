//! Sends webhooks to a node's `/hooks/{source}`, signed according to Standard Webhooks 1.0.0, or as the vendor of the source signs.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use hmac::{Hmac, KeyInit as _, Mac as _};
use http::header::CONTENT_TYPE;
use http::{HeaderMap, Request, Uri};
use http_body_util::{BodyExt as _, Full, Limited};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use secrecy::{ExposeSecret as _, SecretString};
use sha2::Sha256;
use syncline_base::clock::SharedClock;
use syncline_ingress::preset::Presets;
use syncline_ingress::sign::Signer;
use syncline_ingress::verify::{self, Secret};

/// Time for one attempt. After a timeout the webhook may have been received.
const TIMEOUT: Duration = Duration::from_secs(15);

/// Maximum number of answer bytes to read, so that the connection can be reused.
const ANSWER_MAX: usize = 64 * 1024;

/// Sources whose systems sign in their vendor's way, with the preset that describes it.
const OWN_WAY: [(&str, &str); 3] = [("payments", "stripe"), ("support", "zendesk"), ("chat", "slack")];

/// The source whose system sends forms, with the field that has the JSON.
const FORM: (&str, &str) = ("chat", "payload");

/// How the webhooks of a source are signed.
enum Signing {
    /// Standard Webhooks, with this key.
    Standard(Vec<u8>),
    /// The vendor's way.
    Vendor(Box<Signer>),
}

/// The reasons why a webhook was not sent, or its result is unknown.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The target is not an HTTP address. Write `http://127.0.0.1:7171`.
    #[error("`{0}` is not a target for webhooks: write a plain HTTP address such as http://127.0.0.1:7171")]
    Target(String),
    /// The secret of a source is not `whsec_` and base64. Nothing was sent; the message does not show the secret.
    #[error("the secret of {0} is not `whsec_` followed by base64: look where it comes from")]
    Secret(String),
    /// There is no secret for this source. Nothing was sent.
    #[error("there is no secret for source {0}: give one when the emitter is made")]
    UnknownSource(String),
    /// The id cannot be sent in a header. Nothing was sent.
    #[error("`{0}` is not a message id: use letters, digits, `-` and `_`")]
    MessageId(String),
    /// No answer arrived. The webhook may have been received; send it again with the same id.
    #[error("no answer to the webhook: {0}")]
    NoAnswer(String),
}

/// Sends signed webhooks to one node.
pub struct Emitter {
    client: Client<HttpConnector, Full<Bytes>>,
    base: String,
    keys: BTreeMap<String, Signing>,
    clock: SharedClock,
}

/// Hides the keys.
impl fmt::Debug for Emitter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Emitter").field("base", &self.base).finish_non_exhaustive()
    }
}

impl Emitter {
    /// Creates an emitter for the node at `base`, e.g. `http://127.0.0.1:7171`. `secrets` are by source, each `whsec_` and base64.
    ///
    /// # Errors
    /// If the address or a secret cannot be used.
    pub fn new(
        base: &str,
        secrets: &BTreeMap<String, SecretString>,
        clock: SharedClock,
    ) -> Result<Self, Error> {
        let base = base.trim_end_matches('/');
        let uri: Option<Uri> = base.parse().ok();
        if uri.is_none_or(|uri| uri.scheme_str() != Some("http") || uri.host().is_none()) {
            return Err(Error::Target(base.to_owned()));
        }
        let mut keys = BTreeMap::new();
        for (source, secret) in secrets {
            let key = match OWN_WAY.iter().find(|(name, _)| name == source) {
                Some((_, preset)) => {
                    compile_signer(preset, secret).map(|signer| Signing::Vendor(Box::new(signer)))
                }
                None => decode_key(secret).map(Signing::Standard),
            };
            keys.insert(source.clone(), key.ok_or_else(|| Error::Secret(source.clone()))?);
        }
        let mut connector = HttpConnector::new();
        connector.set_nodelay(true);
        connector.set_connect_timeout(Some(Duration::from_secs(5)));
        let client = Client::builder(TokioExecutor::new()).build(connector);
        Ok(Self { client, base: base.to_owned(), keys, clock })
    }

    /// Signs `body` now and posts it once. Returns the HTTP status.
    ///
    /// # Errors
    /// If there is no secret for the source, or no answer arrived: then send it again with the same id.
    pub async fn send(&self, source: &str, body: &serde_json::Value, message_id: &str) -> Result<u16, Error> {
        let mut body = body.to_string();
        if source == FORM.0 {
            body = format!("{}={}", FORM.1, utf8_percent_encode(&body, NON_ALPHANUMERIC));
        }
        self.send_bytes(source, Bytes::from(body), message_id).await
    }

    /// Sends a body that is already serialized. Otherwise like [`Emitter::send`].
    ///
    /// # Errors
    /// As for [`Emitter::send`].
    pub async fn send_bytes(&self, source: &str, body: Bytes, message_id: &str) -> Result<u16, Error> {
        self.exchange(source, body, message_id).await.map(|(status, _)| status)
    }

    /// Like [`Emitter::send_bytes`], but also returns the body of the answer, which is empty if it cannot be read.
    ///
    /// # Errors
    /// As for [`Emitter::send`].
    pub async fn exchange(&self, source: &str, body: Bytes, message_id: &str) -> Result<(u16, Bytes), Error> {
        let key = self.keys.get(source).ok_or_else(|| Error::UnknownSource(source.to_owned()))?;
        let now = self.clock.now().0;
        let kind = if source == FORM.0 { "application/x-www-form-urlencoded" } else { "application/json" };
        let mut request = Request::post(format!("{}/hooks/{source}", self.base)).header(CONTENT_TYPE, kind);
        match key {
            Signing::Standard(key) => {
                let seconds = now.div_euclid(1000);
                request = request
                    .header("webhook-id", message_id)
                    .header("webhook-timestamp", seconds.to_string())
                    .header("webhook-signature", sign(key, message_id, seconds, &body));
            }
            Signing::Vendor(signer) => {
                let (headers, url) = (HeaderMap::new(), format!("/hooks/{source}"));
                let of = verify::RawRequest {
                    method: "POST",
                    url: &url,
                    host: "",
                    headers: &headers,
                    body: &body,
                };
                let signed = signer.sign(&of, now).map_err(|_odd| Error::Secret(source.to_owned()))?;
                for (name, value) in &signed.headers {
                    request = request.header(name, value);
                }
            }
        }
        let request =
            request.body(Full::new(body)).map_err(|_odd| Error::MessageId(message_id.to_owned()))?;
        let call = async {
            let answer = self.client.request(request).await.map_err(|error| no_answer_error(&error))?;
            let status = answer.status().as_u16();
            // Read the whole answer, so that the connection can be reused.
            let read = Limited::new(answer.into_body(), ANSWER_MAX).collect().await;
            Ok((status, read.map_or_default(http_body_util::Collected::to_bytes)))
        };
        tokio::time::timeout(TIMEOUT, call)
            .await
            .unwrap_or_else(|_over| Err(Error::NoAnswer("timed out".to_owned())))
    }
}

fn no_answer_error(error: &hyper_util::client::legacy::Error) -> Error {
    let cause = std::error::Error::source(error).map(ToString::to_string);
    Error::NoAnswer(cause.unwrap_or_else(|| error.to_string()))
}

/// Returns the signer of a preset.
fn compile_signer(preset: &str, secret: &SecretString) -> Option<Signer> {
    let verify = Presets::builtin().get(preset).map(|preset| preset.verify.clone())?;
    Signer::compile(&verify, vec![Secret::new("current", secret.expose_secret())]).ok()
}

fn decode_key(secret: &SecretString) -> Option<Vec<u8>> {
    STANDARD.decode(secret.expose_secret().strip_prefix("whsec_")?).ok().filter(|key| !key.is_empty())
}

/// Returns the value of `webhook-signature`: the signature over id, time and body.
fn sign(key: &[u8], message_id: &str, seconds: i64, body: &[u8]) -> String {
    let mut mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC takes keys of any length");
    mac.update(format!("{message_id}.{seconds}.").as_bytes());
    mac.update(body);
    format!("v1,{}", STANDARD.encode(mac.finalize().into_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_webhook_is_signed_as_the_standard_says() {
        // The example of the Standard Webhooks specification's reference implementations.
        let secret = SecretString::from("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw");
        let body = br#"{"test": 2432232314}"#;
        let made = sign(&decode_key(&secret).unwrap(), "msg_p5jXN8AQM9LWM0D4loKWxJek", 1_614_265_330, body);
        assert_eq!(made, "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");
    }
}
