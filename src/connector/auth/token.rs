//! Requests to a token endpoint (RFC 6749, 3.2), and how its answers are read.

use std::time::Duration;

use bytes::Bytes;
use http::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE};
use http::{HeaderName, HeaderValue, Method};
use secrecy::{ExposeSecret as _, SecretString};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::CredentialStyle;
use super::build_basic_header;
use super::jwt::AssertionSigner;
use crate::http::encode::encode_form;
use crate::http::wire::{Wire, WireError, WireRequest, WireResponse, parse_retry_after};
use crate::json::read_json;

/// Maximum bytes read of the answer to a token request.
pub(crate) const TOKEN_ANSWER_MAX: usize = 64 * 1024;

/// Names under which vendors state how long a refresh token lasts: Intuit, Microsoft and others, Keycloak.
const REFRESH_LASTS: [&str; 3] =
    ["x_refresh_token_expires_in", "refresh_token_expires_in", "refresh_expires_in"];

/// A token endpoint with the client's credentials, resolved.
#[derive(Debug, Clone)]
pub(crate) struct TokenClient {
    pub(crate) url: String,
    pub(crate) client_id: SecretString,
    pub(crate) proof: ClientProof,
    /// Set if an assertion about a subject is exchanged for the token.
    pub(crate) bearer: Option<Box<AssertionSigner>>,
    /// Further parameters. They replace those of the same name.
    pub(crate) parameters: Vec<(String, SecretString)>,
    /// True if the request is JSON instead of a form.
    pub(crate) sends_json: bool,
    /// The path of the access token in the answer; `None` for `access_token`.
    pub(crate) token_at: Option<String>,
    /// The header in which calls carry the bare token; `None` for `Authorization: Bearer`.
    pub(crate) token_header: Option<HeaderName>,
}

/// The client's authentication at a token endpoint.
#[derive(Debug, Clone)]
pub(crate) enum ClientProof {
    /// None: a public client.
    Public,
    Secret(SecretString, CredentialStyle),
    /// A signed assertion (RFC 7523, 2.2).
    Assertion(Box<AssertionSigner>),
}

/// The type of an assertion by which a client proves who it is.
const CLIENT_ASSERTION: &str = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";

/// The tokens of an answer.
#[derive(Debug, Clone)]
pub struct TokenAnswer {
    pub(crate) access: SecretString,
    pub(crate) refresh: Option<SecretString>,
    /// The id token of OpenID Connect, not verified.
    pub(crate) id: Option<SecretString>,
    /// The lifetime of the access token, if the answer gives it.
    pub(crate) lasts: Option<Duration>,
    /// The lifetime of the refresh token, if the answer gives it.
    pub(crate) refresh_lasts: Option<Duration>,
}

/// The reason why there is no token. The texts complete "no token: ".
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TokenError {
    /// The endpoint refused, and would refuse again.
    Refused {
        /// The HTTP status.
        status: u16,
        /// Its OAuth error code, if it sent one.
        code: Option<String>,
    },
    /// The endpoint may have issued tokens that never arrived.
    Lost(String),
    /// The endpoint issued no tokens; try again, but not before that time.
    Later(String, Option<Timestamp>),
}

impl std::fmt::Display for TokenError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Refused { status, code: None } => write!(f, "the token endpoint answered {status}"),
            Self::Refused { status, code: Some(code) } => {
                write!(f, "the token endpoint answered {status} ({code})")
            }
            Self::Lost(why) | Self::Later(why, _) => f.write_str(why),
        }
    }
}

impl TokenClient {
    /// Asks for tokens once. `request` has the connector's settings.
    pub(crate) async fn request_tokens(
        &self,
        grant: &[(&str, &str)],
        request: WireRequest,
        wire: &dyn Wire,
        now: Timestamp,
    ) -> Result<TokenAnswer, TokenError> {
        let assertion = match &self.proof {
            ClientProof::Assertion(signer) => signer.sign(now),
            _ => String::new(),
        };
        let request = self.build_request(grant, &assertion, request);
        // Others may wait for this request, so it must end even if the wire exceeds its timeout.
        let most = request.timeout + Duration::from_millis(500);
        match tokio::time::timeout(most, wire.send(request)).await {
            Err(_elapsed) => Err(TokenError::Lost("the token endpoint did not answer in time".to_owned())),
            Ok(Err(error @ WireError::Unsent(_))) => Err(TokenError::Later(error.to_string(), None)),
            Ok(Err(error @ WireError::Lost(_))) => Err(TokenError::Lost(error.to_string())),
            Ok(Ok(answer)) => self.read_answer(&answer, now),
        }
    }

    fn build_request(&self, grant: &[(&str, &str)], assertion: &str, request: WireRequest) -> WireRequest {
        let mut form = grant.to_vec();
        let mut headers = request.headers.clone();
        let id = self.client_id.expose_secret();
        match &self.proof {
            // The assertion identifies the client.
            ClientProof::Public if self.bearer.is_some() => {}
            // The scheme `login` has no client, and sends only its parameters.
            ClientProof::Public if id.is_empty() => form.clear(),
            ClientProof::Public => form.push(("client_id", id)),
            ClientProof::Assertion(_) => form.extend([
                ("client_id", id),
                ("client_assertion_type", CLIENT_ASSERTION),
                ("client_assertion", assertion),
            ]),
            ClientProof::Secret(secret, CredentialStyle::Body) => {
                form.extend([("client_id", id), ("client_secret", secret.expose_secret())]);
            }
            ClientProof::Secret(secret, CredentialStyle::Basic) => {
                headers.insert(AUTHORIZATION, build_basic_header(id, secret.expose_secret(), true));
            }
        }
        form.retain(|(name, _)| self.parameters.iter().all(|(own, _)| own != name));
        form.extend(self.parameters.iter().map(|(name, value)| (name.as_str(), value.expose_secret())));
        let (kind, body) = if self.sends_json {
            ("application/json", Value::map(form.into_iter().map(|(k, v)| (k, Value::from(v)))).to_json())
        } else {
            ("application/x-www-form-urlencoded", encode_form(form))
        };
        headers.insert(CONTENT_TYPE, HeaderValue::from_static(kind));
        headers.insert(ACCEPT, HeaderValue::from_static("application/json"));
        WireRequest {
            operation: "token".into(),
            method: Method::POST,
            url: self.url.clone(),
            body: Bytes::from(body),
            headers,
            ..request
        }
    }

    fn read_answer(&self, answer: &WireResponse, now: Timestamp) -> Result<TokenAnswer, TokenError> {
        let status = answer.status;
        let body = read_json(&answer.body, &answer.headers).map(|read| read.value);
        match status {
            200 | 201 => {}
            408 | 429 | 500.. => {
                let why = format!("the token endpoint answered {status}");
                return Err(TokenError::Later(why, parse_retry_after(answer, now)));
            }
            _ => return Err(TokenError::Refused { status, code: body.ok().as_ref().and_then(read_code) }),
        }
        let body = body
            .map_err(|error| TokenError::Lost(format!("the token endpoint's answer is not JSON: {error}")))?;
        let text = |path: &str| body.path(path).and_then(Value::as_text).map(SecretString::from);
        let token_at = self.token_at.as_deref().unwrap_or("access_token");
        let Some(access) = text(token_at) else {
            // Some vendors refuse with a success.
            return Err(match read_code(&body) {
                Some(code) => TokenError::Refused { status, code: Some(code) },
                None => TokenError::Lost(format!("the token endpoint's answer has no `{token_at}`")),
            });
        };
        let seconds = |name: &str| body.get(name).and_then(parse_seconds);
        Ok(TokenAnswer {
            access,
            refresh: text("refresh_token"),
            id: text("id_token"),
            lasts: seconds("expires_in"),
            refresh_lasts: REFRESH_LASTS.into_iter().find_map(seconds).filter(|lasts| !lasts.is_zero()),
        })
    }
}

/// Returns the OAuth error code (RFC 6749, 5.2). Anything that does not look like one could hold data, and is left out.
fn read_code(body: &Value) -> Option<String> {
    let code = body.get("error")?.as_text()?;
    is_code(code).then(|| code.to_owned())
}

/// Returns true if `text` looks like an error code: short, lower case, words joined by `_` or `-`.
pub(crate) fn is_code(text: &str) -> bool {
    (1..=60).contains(&text.len())
        && text.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || matches!(b, b'_' | b'-'))
}

/// Parses a duration in seconds, which some vendors send as text.
fn parse_seconds(value: &Value) -> Option<Duration> {
    let seconds = value.as_int().or_else(|| value.as_text()?.parse().ok())?;
    u64::try_from(seconds).ok().map(Duration::from_secs)
}
