//! Authentication of a connector: fixed headers, or an OAuth 2.0 token that is fetched once for all waiting calls.

pub(crate) mod aws;
pub mod connection;
pub(crate) mod digest;
pub(crate) mod hmac;
pub(crate) mod jwt;
pub mod login;
pub(crate) mod oauth1;
pub mod renewal;
#[doc(hidden)]
pub mod seal;
#[doc(hidden)]
pub mod secrets;
pub(crate) mod session;
pub mod token;
pub(crate) mod web_identity;

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use http::header::AUTHORIZATION;
use http::{HeaderMap, HeaderName, HeaderValue, Method};
use secrecy::{ExposeSecret as _, SecretString};
use syncline_base::clock::SharedClock;
use syncline_base::secret::renew::Renewable;
use syncline_model::time::Timestamp;

use crate::http::encode::encode;
use crate::http::wire::{ClientIdentity, Wire, WireError, WireRequest, WireResponse};
use aws::AwsSigner;
use connection::{ConnectionStore, PersonGrant};
use digest::DigestChallenge;
use hmac::HmacSigner;
use login::Login;
use oauth1::OauthSigner;
use seal::random;
use secrets::FoundSetting;
use session::{SessionError, SessionRequest, SessionRule, Sessions};
use token::{TOKEN_ANSWER_MAX, TokenAnswer, TokenClient};
use web_identity::{RoleClient, RoleSession, is_session_refused};

/// Lifetime of a token if its issuer does not state one.
const LIFETIME_DEFAULT: Duration = Duration::from_mins(5);

/// Time between two attempts to renew the credentials of a role while they are still valid.
const RENEWAL_PAUSE: Duration = Duration::from_secs(30);

/// The start of the reason for a call that was not sent for lack of a token.
pub const NO_TOKEN: &str = "no token";

/// The grant of an assertion (RFC 7523, 2.1).
const BEARER: &str = "urn:ietf:params:oauth:grant-type:jwt-bearer";

/// The way client credentials are sent in a token request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum CredentialStyle {
    /// `client_id` and `client_secret` in the body.
    #[default]
    Body,
    /// HTTP Basic.
    Basic,
}

/// An authentication scheme with its secrets resolved.
#[derive(Debug, Clone)]
pub(crate) enum AuthScheme {
    None,
    /// The same header on every call; its value is marked sensitive.
    Fixed(HeaderName, HeaderValue),
    /// A token for the client itself (RFC 6749, 4.4), or for the subject of its assertion (RFC 7523).
    ClientCredentials(TokenClient),
    /// A token for the person who signed in.
    Person(Box<PersonGrant>),
    /// A signature of each request.
    Oauth1(Box<OauthSigner>),
    /// A signature of each request.
    Aws(Box<AwsSigner>),
    /// A signature of each request.
    Hmac(Box<HmacSigner>),
    /// A signature of each request, with credentials that are fetched like a token.
    AwsRole(Box<RoleClient>),
    /// User name and password, which answer the system's question.
    Digest(SecretString, SecretString),
}

/// The additions to every call besides its credentials.
#[derive(Debug, Clone, Default)]
pub(crate) struct CallExtras {
    /// Headers, e.g. the tenant.
    pub(crate) headers: HeaderMap,
    /// The `Authorization` of the operations that have their own, by name.
    pub(crate) operations: Vec<(Arc<str>, HeaderValue)>,
    /// Secrets in the query.
    pub(crate) query: Vec<(String, SecretString)>,
    /// Secrets in the body.
    pub(crate) body: Vec<(String, SecretString)>,
    /// The certificate that the client shows.
    pub(crate) identity: Option<Arc<ClientIdentity>>,
    /// The credentials for a protocol other than HTTP, unless they are a token that is fetched.
    pub(crate) login: Login,
    /// The settings from the environment and from files.
    pub(crate) found: Vec<FoundSetting>,
}

impl CallExtras {
    /// Adds the secrets to the query of `request`.
    fn add_to_query(&self, request: &mut WireRequest) {
        for (name, secret) in &self.query {
            let separator = if request.url.contains('?') { '&' } else { '?' };
            request.url =
                format!("{}{separator}{}={}", request.url, encode(name), encode(secret.expose_secret()));
        }
    }
}

impl AuthScheme {
    /// Returns the header that carries the access token instead of `Authorization`.
    fn token_header(&self) -> Option<&HeaderName> {
        match self {
            Self::ClientCredentials(client) => client.token_header.as_ref(),
            Self::Person(grant) => grant.client.token_header.as_ref(),
            _ => None,
        }
    }

    /// Creates HTTP Basic authentication (RFC 7617).
    pub(crate) fn basic(username: &SecretString, password: &SecretString) -> Self {
        Self::Fixed(
            AUTHORIZATION,
            build_basic_header(username.expose_secret(), password.expose_secret(), false),
        )
    }
}

/// Returns the header of HTTP Basic. OAuth has both parts percent-encoded before (RFC 6749, 2.3.1).
pub(crate) fn build_basic_header(username: &str, password: &str, is_encoded: bool) -> HeaderValue {
    let plain = if is_encoded {
        format!("{}:{}", encode(username), encode(password))
    } else {
        format!("{username}:{password}")
    };
    let text = format!("Basic {}", base64::engine::general_purpose::STANDARD.encode(plain));
    to_sensitive_header(&text).expect("base64 is legal in a header")
}

/// Creates a header value that is never logged. Returns `None` if `text` is not allowed in a header.
pub(crate) fn to_sensitive_header(text: &str) -> Option<HeaderValue> {
    let mut value = HeaderValue::from_str(text).ok()?;
    value.set_sensitive(true);
    Some(value)
}

/// Identifies the token and the session of a call, so that only these are discarded if the system refuses them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TokenNumber {
    token: u64,
    session: u64,
}

/// The credentials of one connector.
pub struct ConnectorCredentials {
    connector: Arc<str>,
    /// Replaced when the files with the credentials change.
    scheme: Renewable<AuthScheme>,
    extras: Renewable<CallExtras>,
    timeout: Duration,
    allow_private: bool,
    /// Set if calls that change something need a session.
    sessions: Option<Sessions>,
    /// The sign-ins of people.
    connections: ConnectionStore,
    /// Locked while a token is fetched, so that all others who need one wait for the same answer.
    cache: tokio::sync::Mutex<TokenCache>,
    /// The last two tokens, which answers may repeat.
    recent_tokens: parking_lot::Mutex<[Option<SecretString>; 2]>,
    replacements: AtomicU64,
}

impl fmt::Debug for ConnectorCredentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ConnectorCredentials").field("connector", &self.connector).finish_non_exhaustive()
    }
}

#[derive(Default)]
struct TokenCache {
    token: Option<Arc<AccessToken>>,
    number: u64,
    /// The last failure, and its time.
    failure: Option<(Timestamp, WireError)>,
    /// The number of the connection's token that the system refused last.
    refused: Option<i64>,
    /// The system's last question, for `Digest`.
    challenge: Option<DigestChallenge>,
}

/// The credentials that were fetched.
#[derive(Clone)]
enum FetchedSecret {
    /// A token, and the value of its header.
    Bearer(SecretString, HeaderValue),
    Role(Box<RoleSession>),
}

#[derive(Clone)]
struct AccessToken {
    secret: FetchedSecret,
    /// The credentials that the token was fetched with. It is not used after they are replaced.
    of: Arc<AuthScheme>,
    /// `None` for a token that lasts until it is refused.
    refresh_at: Option<Timestamp>,
    /// Its number, if it belongs to a connection.
    connection: Option<i64>,
}

impl AccessToken {
    /// Returns the credentials of a role for a while longer if they are still valid, so that a short outage of STS stops no call.
    fn extend(&self, scheme: &Arc<AuthScheme>, now: Timestamp) -> Option<Self> {
        let FetchedSecret::Role(session) = &self.secret else { return None };
        let until = now.plus(RENEWAL_PAUSE);
        (Arc::ptr_eq(&self.of, scheme) && until < session.expires_at)
            .then(|| Self { refresh_at: Some(until), ..self.clone() })
    }
}

impl ConnectorCredentials {
    pub(crate) fn new(
        connector: Arc<str>,
        (scheme, extras): (AuthScheme, CallExtras),
        timeout: Duration,
        allow_private: bool,
        connections: ConnectionStore,
    ) -> Self {
        let (scheme, extras, cache) =
            (Renewable::new(scheme), Renewable::new(extras), tokio::sync::Mutex::default());
        Self {
            connector,
            scheme,
            extras,
            timeout,
            allow_private,
            sessions: None,
            connections,
            cache,
            recent_tokens: parking_lot::Mutex::default(),
            replacements: AtomicU64::new(0),
        }
    }

    /// Returns the name of the connector.
    pub(crate) fn connector(&self) -> &Arc<str> {
        &self.connector
    }

    /// Returns the timeout for one call.
    pub fn timeout(&self) -> Duration {
        self.timeout
    }

    /// Returns the current additions to every call.
    pub(crate) fn extras(&self) -> Arc<CallExtras> {
        self.extras.share()
    }

    /// Returns the sign-ins of people.
    pub fn connections(&self) -> &ConnectionStore {
        &self.connections
    }

    /// Returns the current credentials if a person signs in for this connector.
    pub fn person_grant(&self) -> Option<PersonGrant> {
        match &**self.scheme.get() {
            AuthScheme::Person(grant) => Some((**grant).clone()),
            _ => None,
        }
    }

    /// Uses other credentials from the next call on, unless they are the same.
    pub(crate) fn replace(&self, scheme: AuthScheme, extras: CallExtras) {
        if extras.found != self.extras.get().found {
            self.scheme.replace(scheme);
            self.extras.replace(extras);
            self.replacements.fetch_add(1, Ordering::Release);
        }
    }

    /// Returns how often the credentials were replaced.
    #[doc(hidden)]
    pub fn count_replacements(&self) -> u64 {
        self.replacements.load(Ordering::Acquire)
    }

    /// Adds sessions at `base` if the contract requires them.
    pub(crate) fn with_session(mut self, base: &str, session: Option<SessionRule>) -> Self {
        self.sessions = session.map(|session| Sessions::new(base, session));
        self
    }

    /// Returns true if refused credentials can be renewed.
    pub fn can_renew(&self) -> bool {
        self.sessions.is_some()
            || matches!(
                **self.scheme.get(),
                AuthScheme::ClientCredentials(_)
                    | AuthScheme::Person(_)
                    | AuthScheme::AwsRole(_)
                    | AuthScheme::Digest(..)
            )
    }

    /// Returns true if an answer refuses the credentials.
    pub(crate) fn is_refusal(&self, answer: &WireResponse) -> bool {
        answer.status == 401
            || (matches!(**self.scheme.get(), AuthScheme::AwsRole(_)) && is_session_refused(answer))
    }

    /// Adds the credentials to `request`, and first fetches a token or starts a session if there is none or it is about to expire. An
    /// error means that the call was not made.
    pub(crate) async fn sign(
        &self,
        request: &mut WireRequest,
        wire: &dyn Wire,
        clock: &SharedClock,
    ) -> Result<TokenNumber, WireError> {
        let extras = self.extras.share();
        let mut own = extras.headers.clone();
        request.identity.clone_from(&extras.identity);
        let (fetched, token) = self.add_credentials(&mut own, wire, clock).await?;
        request.headers.extend(own.clone());
        extras.add_to_query(request);
        self.sign_request(request, fetched.as_deref(), clock).await?;
        let Some(sessions) = self.sessions.as_ref().filter(|_| Sessions::is_needed(&request.method)) else {
            return Ok(TokenNumber { token, session: 0 });
        };
        let asking = SessionRequest { request: self.base_request(own), wire, clock };
        match sessions.join(&mut request.headers, asking).await {
            Ok(session) => Ok(TokenNumber { token, session }),
            Err(SessionError::Failed(error)) => Err(error),
            Err(SessionError::Refused) => {
                self.forget_token(token).await;
                Err(WireError::Unsent("no session: the credentials were refused".to_owned()))
            }
        }
    }

    /// Returns the credentials for a protocol other than HTTP, and first fetches a token like [`Self::sign`].
    pub(crate) async fn log_in(
        &self,
        wire: &dyn Wire,
        clock: &SharedClock,
    ) -> Result<(Login, TokenNumber), WireError> {
        let scheme = self.scheme.share();
        let (login, token) = if matches!(
            *scheme,
            AuthScheme::ClientCredentials(_) | AuthScheme::Person(_) | AuthScheme::AwsRole(_)
        ) {
            let (token, number) = self.get_or_fetch_token(&scheme, wire, clock).await?;
            match &token.secret {
                FetchedSecret::Bearer(token, _) => (Login::Token(token.expose_secret().to_owned()), number),
                FetchedSecret::Role(session) => (session.signer.to_login(), number),
            }
        } else {
            (self.extras.get().login.clone(), 0)
        };
        Ok((login, TokenNumber { token, session: 0 }))
    }

    /// Signs the request itself, if the scheme does that. Nothing that is signed may change afterwards.
    async fn sign_request(
        &self,
        request: &mut WireRequest,
        fetched: Option<&AccessToken>,
        clock: &SharedClock,
    ) -> Result<(), WireError> {
        let nonce = || URL_SAFE_NO_PAD.encode(random::<18>());
        let signed = match &*self.scheme.share() {
            AuthScheme::Oauth1(signer) => signer.sign(request, &nonce(), clock.now()),
            AuthScheme::Aws(signer) => signer.sign(request, clock.now()),
            AuthScheme::Hmac(signer) => signer.sign(request, &hex::encode(random::<16>()), clock.now()),
            AuthScheme::Digest(username, password) => match &mut self.cache.lock().await.challenge {
                Some(challenge) => challenge.sign((username, password), request, &nonce()),
                // The system refuses, and asks its question with that.
                None => Ok(()),
            },
            _ => match fetched.map(|token| &token.secret) {
                Some(FetchedSecret::Role(session)) => session.signer.sign(request, clock.now()),
                _ => Ok(()),
            },
        };
        signed.map_err(|why| WireError::Unsent(format!("the request cannot be signed: {why}")))
    }

    /// Adds the header with the credentials, if there is one. Returns those that are fetched, and their number.
    async fn add_credentials(
        &self,
        headers: &mut HeaderMap,
        wire: &dyn Wire,
        clock: &SharedClock,
    ) -> Result<(Option<Arc<AccessToken>>, u64), WireError> {
        let scheme = self.scheme.share();
        match &*scheme {
            AuthScheme::None
            | AuthScheme::Oauth1(_)
            | AuthScheme::Aws(_)
            | AuthScheme::Hmac(_)
            | AuthScheme::Digest(..) => Ok((None, 0)),
            AuthScheme::Fixed(name, value) => {
                headers.insert(name.clone(), value.clone());
                Ok((None, 0))
            }
            AuthScheme::ClientCredentials(_) | AuthScheme::Person(_) | AuthScheme::AwsRole(_) => {
                let (token, number) = self.get_or_fetch_token(&scheme, wire, clock).await?;
                if let FetchedSecret::Bearer(_, header) = &token.secret {
                    headers.insert(scheme.token_header().cloned().unwrap_or(AUTHORIZATION), header.clone());
                }
                Ok((Some(token), number))
            }
        }
    }

    /// Returns a request with the connector's settings, to be completed.
    pub(crate) fn base_request(&self, headers: HeaderMap) -> WireRequest {
        WireRequest {
            connector: self.connector.clone(),
            operation: Arc::from(""),
            method: Method::GET,
            url: String::new(),
            headers,
            body: Bytes::new(),
            timeout: self.timeout,
            response_max: TOKEN_ANSWER_MAX,
            allow_private: self.allow_private,
            identity: self.extras.get().identity.clone(),
            blobs: None,
        }
    }

    /// Discards the token and the session that the system refused, unless they have been replaced since. `headers` are those of the refusal.
    pub async fn discard(&self, refused: TokenNumber, headers: &HeaderMap) {
        self.forget_token(refused.token).await;
        if let Some(challenge) = DigestChallenge::read(headers) {
            self.cache.lock().await.challenge = Some(challenge);
        }
        if let Some(sessions) = &self.sessions {
            sessions.forget(refused.session).await;
        }
    }

    async fn forget_token(&self, token: u64) {
        let mut cache = self.cache.lock().await;
        if cache.number == token
            && let Some(token) = cache.token.take()
        {
            cache.refused = token.connection;
        }
    }

    async fn get_or_fetch_token(
        &self,
        scheme: &Arc<AuthScheme>,
        wire: &dyn Wire,
        clock: &SharedClock,
    ) -> Result<(Arc<AccessToken>, u64), WireError> {
        let asked = clock.now();
        let mut cache = self.cache.lock().await;
        let is_good = |token: &&Arc<AccessToken>| {
            Arc::ptr_eq(&token.of, scheme) && token.refresh_at.is_none_or(|at| clock.now() < at)
        };
        if let Some(token) = cache.token.as_ref().filter(is_good) {
            return Ok((token.clone(), cache.number));
        }
        // A caller that waited while another's request failed shares that failure, so that a dead
        // token endpoint is asked once, not by each.
        if let Some((at, failure)) = &cache.failure
            && *at >= asked
        {
            return Err(failure.clone());
        }
        match self.fetch_token(scheme, cache.refused, wire, clock).await {
            Ok(token) => {
                let token = Arc::new(token);
                cache.number += 1;
                cache.failure = None;
                cache.token = Some(token.clone());
                Ok((token, cache.number))
            }
            Err(text) => {
                if let Some(token) = cache.token.as_ref().and_then(|token| token.extend(scheme, clock.now()))
                {
                    tracing::warn!(connector = %self.connector, "credentials not renewed; using the old ones: {text}");
                    return Ok((cache.token.insert(Arc::new(token)).clone(), cache.number));
                }
                let failure = WireError::Unsent(format!("{NO_TOKEN}: {text}"));
                cache.failure = Some((clock.now(), failure.clone()));
                Err(failure)
            }
        }
    }

    /// Fetches a token. `refused` is the number of the connection's token that the system did not accept.
    async fn fetch_token(
        &self,
        scheme: &Arc<AuthScheme>,
        refused: Option<i64>,
        wire: &dyn Wire,
        clock: &SharedClock,
    ) -> Result<AccessToken, String> {
        let (token, refresh_at, connection) = match &**scheme {
            AuthScheme::ClientCredentials(client) => {
                let assertion = client.bearer.as_ref().map(|signer| signer.sign(clock.now()));
                let grant = match &assertion {
                    Some(assertion) => vec![("grant_type", BEARER), ("assertion", assertion)],
                    None => vec![("grant_type", "client_credentials")],
                };
                let answer = client
                    .request_tokens(&grant, self.base_request(HeaderMap::new()), wire, clock.now())
                    .await;
                let answer = answer.map_err(|error| error.to_string())?;
                let refresh_at =
                    renew_at(&answer, clock.now()).unwrap_or_else(|| clock.now().plus(LIFETIME_DEFAULT));
                (answer.access, Some(refresh_at), None)
            }
            AuthScheme::Person(grant) => {
                let found = self
                    .connections
                    .get_or_renew_access(&self.connector, grant, refused, self.timeout)
                    .await?;
                (found.token, found.renew_at, Some(found.number))
            }
            AuthScheme::AwsRole(client) => {
                let session = Box::pin(client.assume_role(self.base_request(HeaderMap::new()), wire)).await?;
                let refresh_at = Some(session.choose_renewal(clock.now()));
                let secret = FetchedSecret::Role(Box::new(session));
                return Ok(AccessToken { secret, of: scheme.clone(), refresh_at, connection: None });
            }
            _ => return Err("the scheme has none".to_owned()),
        };
        {
            let mut recent = self.recent_tokens.lock();
            *recent = [Some(token.clone()), recent[0].take()];
        }
        let prefix = if scheme.token_header().is_some() { "" } else { "Bearer " };
        let header = to_sensitive_header(&format!("{prefix}{}", token.expose_secret()));
        let header = header.ok_or("the token cannot be sent in a header")?;
        Ok(AccessToken {
            secret: FetchedSecret::Bearer(token, header),
            of: scheme.clone(),
            refresh_at,
            connection,
        })
    }
}

/// Returns when to replace an access token: early by a fifth of its lifetime, at most 30 seconds, so that no call uses one that is about
/// to expire. `None` if the answer does not say how long it lasts.
pub(crate) fn renew_at(answer: &TokenAnswer, now: Timestamp) -> Option<Timestamp> {
    let life = answer.lasts?;
    let early = (life / 5).min(Duration::from_secs(30));
    Some(now.plus(life.saturating_sub(early)))
}
