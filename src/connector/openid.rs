//! Signs people in with an OpenID provider: authorization code with PKCE (OpenID Connect Core 1.0, 3.1).
//!
//! Little is cached, because people rarely sign in: the provider's keys are read for each id token, so a key that it has replaced or
//! withdrawn is never trusted.

pub(crate) mod id_token;
pub(crate) mod key_set;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use http::header::{ACCEPT, AUTHORIZATION};
use http::{HeaderMap, HeaderValue, Method};
use parking_lot::Mutex;
use ring::digest::{SHA256, digest};
use secrecy::{ExposeSecret as _, SecretString};
use syncline_base::clock::SharedClock;
use syncline_base::config::OidcSettings;
use syncline_base::guard::sign_on::{IdentityProvider, SignOnAttempt, SignOnError};
use syncline_base::secret::renew::Renewable;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use crate::auth::CredentialStyle;
use crate::auth::token::{ClientProof, TokenClient, TokenError, is_code};
use crate::http::encode::encode_form;
use crate::http::wire::{Wire, WireRequest};
use crate::json::read_json;
use id_token::{ExpectedClaims, IdToken};

/// Timeout for each request to the provider.
const TIMEOUT: Duration = Duration::from_secs(4);

/// Timeout for everything that completes a sign-in. Less than `http.request_timeout`, so that the person gets an answer.
const FINISH_WITHIN: Duration = Duration::from_secs(8);

/// The time for which the provider's addresses are remembered.
const REMEMBERED_FOR: Duration = Duration::from_mins(5);

/// Maximum bytes read of an answer.
const ANSWER_MAX: usize = 256 * 1024;

/// The organisation's identity provider.
#[derive(Debug)]
pub struct OpenIdProvider {
    settings: OidcSettings,
    secret: Arc<Renewable<SecretString>>,
    wire: Arc<dyn Wire>,
    clock: SharedClock,
    known: Mutex<Option<(Timestamp, Arc<Endpoints>)>>,
}

/// The provider's addresses.
#[derive(Debug)]
struct Endpoints {
    authorization: String,
    token: String,
    keys: String,
    user_info: Option<String>,
    sign_out: Option<String>,
    /// The way the client secret is sent.
    style: CredentialStyle,
}

impl OpenIdProvider {
    /// Creates the provider's client, without making a request. `secret` is the client secret.
    pub fn new(
        settings: OidcSettings,
        secret: Arc<Renewable<SecretString>>,
        wire: Arc<dyn Wire>,
        clock: SharedClock,
    ) -> Self {
        Self { settings, secret, wire, clock, known: Mutex::default() }
    }

    fn issuer(&self) -> &str {
        self.settings.issuer.as_deref().unwrap_or_default()
    }

    fn client_id(&self) -> &str {
        self.settings.client_id.as_deref().unwrap_or_default()
    }

    fn unavailable_error(&self, why: &str) -> SignOnError {
        let title = self.settings.title();
        tracing::warn!(why, "identity provider not available");
        SignOnError::Unavailable(format!(
            "{title} does not answer as it should, so nobody can sign in with it now ({why})."
        ))
    }

    fn refusal_error(&self, why: &str) -> SignOnError {
        tracing::warn!(why, "sign-in refused");
        SignOnError::Refused(format!("{} did not sign you in: {why}.", self.settings.title()))
    }

    fn build_request(what: &'static str, url: &str, headers: HeaderMap) -> WireRequest {
        WireRequest {
            connector: "identity provider".into(),
            operation: what.into(),
            method: Method::GET,
            url: url.to_owned(),
            headers,
            body: Bytes::new(),
            timeout: TIMEOUT,
            response_max: ANSWER_MAX,
            // The provider is often in the same network, and its address is a setting.
            allow_private: true,
            identity: None,
            blobs: None,
        }
    }

    /// Reads a JSON document of the provider.
    async fn read(
        &self,
        what: &'static str,
        url: &str,
        mut headers: HeaderMap,
    ) -> Result<Value, SignOnError> {
        headers.insert(ACCEPT, HeaderValue::from_static("application/json"));
        let sent = self.wire.send(Self::build_request(what, url, headers)).await;
        let answer = sent.map_err(|error| self.unavailable_error(&format!("{what}: {error}")))?;
        if answer.status != 200 {
            return Err(self.unavailable_error(&format!("{what}: status {}", answer.status)));
        }
        let read = read_json(&answer.body, &answer.headers).map(|read| read.value);
        read.ok().ok_or_else(|| self.unavailable_error(&format!("{what}: the answer is not JSON")))
    }

    /// Returns the provider's addresses (OpenID Connect Discovery 1.0).
    async fn discover_endpoints(&self) -> Result<Arc<Endpoints>, SignOnError> {
        let known = self.known.lock().clone();
        let now = self.clock.now();
        if let Some((at, endpoints)) = known
            && now.since(at) < REMEMBERED_FOR
        {
            return Ok(endpoints);
        }
        let url = format!("{}/.well-known/openid-configuration", self.issuer().trim_end_matches('/'));
        let document = self.read("its configuration", &url, HeaderMap::new()).await?;
        let text = |name: &str| document.get(name).and_then(Value::as_text);
        if text("issuer") != Some(self.issuer()) {
            let own = text("issuer").unwrap_or_default().escape_debug().to_string();
            return Err(self
                .unavailable_error(&format!("it calls itself `{own}`: write that into `auth.oidc.issuer`")));
        }
        let optional = |name: &str| text(name).filter(|url| is_safe(url, self.issuer())).map(str::to_owned);
        let endpoint = |name: &str| {
            optional(name)
                .ok_or_else(|| self.unavailable_error(&format!("its configuration has no usable `{name}`")))
        };
        let styles = document.get("token_endpoint_auth_methods_supported").and_then(Value::as_list);
        let knows =
            |style: &str| styles.is_none_or(|styles| styles.iter().any(|s| s.as_text() == Some(style)));
        let endpoints = Arc::new(Endpoints {
            authorization: endpoint("authorization_endpoint")?,
            token: endpoint("token_endpoint")?,
            keys: endpoint("jwks_uri")?,
            user_info: optional("userinfo_endpoint"),
            sign_out: optional("end_session_endpoint"),
            style: if knows("client_secret_basic") { CredentialStyle::Basic } else { CredentialStyle::Body },
        });
        *self.known.lock() = Some((now, endpoints.clone()));
        Ok(endpoints)
    }

    /// Exchanges the code for an id token, and checks it.
    async fn redeem(
        &self,
        code: &str,
        attempt: &SignOnAttempt,
        wanted: &[&str],
    ) -> Result<Value, SignOnError> {
        let endpoints = self.discover_endpoints().await?;
        let client = TokenClient {
            url: endpoints.token.clone(),
            client_id: self.client_id().into(),
            proof: ClientProof::Secret(SecretString::clone(&self.secret.get()), endpoints.style),
            bearer: None,
            parameters: Vec::new(),
            sends_json: false,
            token_at: None,
            token_header: None,
        };
        let callback = self.settings.callback();
        let form = [
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", &*callback),
            ("code_verifier", &*attempt.verifier),
        ];
        let request = Self::build_request("token", &endpoints.token, HeaderMap::new());
        let tokens = client.request_tokens(&form, request, &*self.wire, self.clock.now()).await;
        let tokens = tokens.map_err(|error| match error {
            TokenError::Refused { .. } => self.refusal_error(&error.to_string()),
            error => self.unavailable_error(&error.to_string()),
        })?;
        let token = tokens.id.as_ref().and_then(|token| IdToken::parse(token.expose_secret()));
        let token = token.ok_or_else(|| self.refusal_error("it sent no id token that can be read"))?;
        let keys = self.read("its keys", &endpoints.keys, HeaderMap::new()).await?;
        let expected = ExpectedClaims {
            issuer: self.issuer(),
            client_id: self.client_id(),
            nonce: &attempt.nonce,
            now: self.clock.now(),
        };
        let claims = token.verify(&keys, &expected).map_err(|why| self.refusal_error(why))?;
        if wanted.iter().all(|name| claims.path(name).is_some()) {
            return Ok(claims);
        }
        match &endpoints.user_info {
            Some(url) => self.add_user_info(claims, url, &tokens.access).await,
            None => Ok(claims),
        }
    }

    /// Adds the claims that the provider returns only on request, as many do with names and groups (5.3).
    async fn add_user_info(
        &self,
        claims: Value,
        url: &str,
        access: &SecretString,
    ) -> Result<Value, SignOnError> {
        let mut token = HeaderValue::try_from(format!("Bearer {}", access.expose_secret()))
            .map_err(|_odd| self.refusal_error("its access token fits no header"))?;
        token.set_sensitive(true);
        let more =
            self.read("the person's data", url, HeaderMap::from_iter([(AUTHORIZATION, token)])).await?;
        if more.get("sub").is_none() || more.get("sub") != claims.get("sub") {
            return Err(self.refusal_error("it sent the data of somebody else"));
        }
        // The signed claims take precedence.
        let of = |value: &Value| value.as_map().cloned().unwrap_or_default();
        Ok(Value::map(of(&more).into_iter().chain(of(&claims))))
    }
}

#[async_trait]
impl IdentityProvider for OpenIdProvider {
    async fn begin(&self, attempt: &SignOnAttempt) -> Result<String, SignOnError> {
        let endpoints = self.discover_endpoints().await?;
        let challenge = URL_SAFE_NO_PAD.encode(digest(&SHA256, attempt.verifier.as_bytes()));
        let (callback, scope) = (self.settings.callback(), self.settings.scopes.join(" "));
        let query = encode_form([
            ("response_type", "code"),
            ("client_id", self.client_id()),
            ("redirect_uri", &callback),
            ("scope", &scope),
            ("state", &attempt.state),
            ("nonce", &attempt.nonce),
            ("code_challenge", &challenge),
            ("code_challenge_method", "S256"),
        ]);
        let joint = if endpoints.authorization.contains('?') { '&' } else { '?' };
        Ok(format!("{}{joint}{query}", endpoints.authorization))
    }

    async fn finish(
        &self,
        answer: &BTreeMap<String, String>,
        attempt: &SignOnAttempt,
        wanted: &[&str],
    ) -> Result<Value, SignOnError> {
        // An answer of another provider would send our code to this one (RFC 9207).
        if answer.get("iss").is_some_and(|issuer| issuer != self.issuer()) {
            return Err(SignOnError::Invalid);
        }
        let Some(code) = answer.get("code") else {
            let error = answer.get("error").filter(|error| is_code(error)).map_or("no code", String::as_str);
            return Err(self.refusal_error(error));
        };
        let redeemed = tokio::time::timeout(FINISH_WITHIN, self.redeem(code, attempt, wanted)).await;
        redeemed.unwrap_or_else(|_elapsed| Err(self.unavailable_error("it takes too long")))
    }

    async fn sign_out_address(&self) -> Option<String> {
        let endpoints = self.discover_endpoints().await.ok()?;
        let back = format!("{}/", self.settings.url.as_deref()?.trim_end_matches('/'));
        let query = encode_form([("client_id", self.client_id()), ("post_logout_redirect_uri", &*back)]);
        endpoints.sign_out.as_ref().map(|url| format!("{url}?{query}"))
    }
}

/// Returns true if an address has TLS. One without is accepted only if the issuer has none either, which the settings allow on this machine.
fn is_safe(url: &str, issuer: &str) -> bool {
    url.starts_with("https://") || (issuer.starts_with("http://") && url.starts_with("http://"))
}

#[cfg(test)]
mod tests;
