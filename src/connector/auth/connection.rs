//! Connections: a person signs in to a system once, and Syncline keeps the sign-in alive (RFC 6749, 4.1 and 6).
//!
//! Many vendors replace the refresh token with every use and revoke the old one at once. If the new one is lost, a person must sign in again. So
//! the new token must be stored before anything else happens, and no two nodes may renew at a time. A note in the store guarantees neither: it has
//! no fence, and nobody notices when it cannot be renewed. The journal of an entity has it all, so each connection is an entity,
//! `connection/<connector>`, of a built-in process (`config/builtin/connection.yaml`):
//!
//! - The node that holds its shard renews, by an effect of the outbox like any other: one at a time, and again after a crash.
//! - The tokens are sealed in its record. An access token is only ever read from there, so whoever uses one knows that the refresh token
//!   that came with it is durable.
//! - Its timers use a refresh token before it ends, and warn when that cannot help. Its exceptions tell a person what to do.
//!
//! The attempt is recorded before the request, which also shows that the store takes writes. The answer is then stored by whichever node
//! holds the entity by that time. Between the vendor's answer and the store, a crash can still lose a token, since no two systems commit
//! together. The next attempt then uses the old one: most vendors accept it again for a while, for just this case. If not, a person is
//! asked to sign in again.

use std::sync::Arc;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::digest::{SHA256, digest};
use secrecy::{ExposeSecret as _, SecretString};
use syncline_base::clock::{Backoff, SharedClock};
use syncline_base::deliver::{Deliver, DeliverError, Priority, ReadState, Reply};
use syncline_model::builtin::CONNECTION;
use syncline_model::entity::State;
use syncline_model::envelope::{Body, Envelope, Event};
use syncline_model::id::EntityId;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::renew_at;
use super::seal::SealingKeys;
use super::token::{TokenAnswer, TokenClient};
use crate::http::encode::encode_form;
use crate::json::from_json;

/// The states of a connection whose tokens may be used.
const USABLE: [&str; 2] = ["connected", "ends_soon"];

/// The maximum notice that a person gets before a refresh token expires.
const WARN_WITHIN_MAX: Duration = Duration::from_hours(7 * 24);

/// The time that a call waits for a new token beyond the timeout of the token request.
const RENEWAL_SLACK: Duration = Duration::from_secs(2);

/// The first pause while polling for a new token; doubled each time.
const LOOK: Duration = Duration::from_millis(5);
const LOOK_MAX: Duration = Duration::from_millis(200);

/// The first pause between attempts to store a vendor's answer; doubled each time.
const STORE_PAUSE: Duration = Duration::from_millis(20);
const STORE_PAUSE_MAX: Duration = Duration::from_secs(2);

/// The settings of a person's sign-in for a connector, with secrets resolved.
#[derive(Debug, Clone)]
pub struct PersonGrant {
    pub(crate) authorize_url: String,
    /// Parameters added to the address that the person opens, e.g. the scope.
    pub(crate) authorize_parameters: Vec<(String, String)>,
    pub(crate) client: TokenClient,
    /// The URL to which the vendor redirects the person.
    pub(crate) redirect_url: String,
    pub(crate) keys: SealingKeys,
    /// The time for which an unused refresh token lasts, for vendors whose answers do not say it.
    pub(crate) refresh_lasts: Option<Duration>,
}

/// An access token and the refresh token that came with it.
pub(crate) struct TokenPair {
    pub(crate) access: SecretString,
    pub(crate) refresh: Option<SecretString>,
}

/// A connection as its entity records it.
#[derive(Debug, Clone)]
pub struct VendorConnection {
    /// Counts its tokens.
    pub number: i64,
    /// True if its tokens may be used.
    pub is_usable: bool,
    is_renewing: bool,
    sealed_tokens: String,
    renew_at: Option<Timestamp>,
    warn_within: Option<Duration>,
    trouble: String,
}

/// An access token that is stored with its refresh token.
pub(crate) struct StoredAccess {
    pub(crate) token: SecretString,
    pub(crate) number: i64,
    pub(crate) renew_at: Option<Timestamp>,
}

/// Reads and writes connections, wherever their entities are.
#[derive(Debug, Clone)]
pub struct ConnectionStore {
    pub(crate) entities: Arc<dyn Deliver>,
    pub(crate) states: Arc<dyn ReadState>,
    pub(crate) clock: SharedClock,
}

fn seal_purpose(connector: &str) -> String {
    format!("tokens of {connector}")
}

impl PersonGrant {
    /// Returns the fields of a connection that new tokens change. `before` is the connection that they replace.
    pub fn build_token_fields(
        &self,
        connector: &str,
        answer: &TokenAnswer,
        before: Option<&VendorConnection>,
        now: Timestamp,
    ) -> Vec<(&'static str, Value)> {
        let kept = before.and_then(|before| self.unseal_tokens(connector, before)?.refresh);
        let refresh = answer.refresh.clone().or(kept);
        let lasts = answer.refresh_lasts.or(self.refresh_lasts).filter(|_| refresh.is_some());
        let warn_within = before.and_then(|before| before.warn_within);
        let warn_within = warn_within.or_else(|| Some((lasts? / 4).min(WARN_WITHIN_MAX)));
        let ends_at = lasts.map(|lasts| now.plus(lasts));
        let warn_at = ends_at.zip(warn_within).map(|(ends_at, within)| ends_at.minus(within));
        // Even if using the token does not extend its life, the warning at `warn_at` still fires.
        let keep_at = lasts.map(|lasts| now.plus(lasts / 2)).filter(|keep_at| Some(*keep_at) < warn_at);
        let time = |at: Option<Timestamp>| at.map_or(Value::Null, |at| Value::from(at.to_string()));
        let text = |secret: &SecretString| Value::from(secret.expose_secret());
        let tokens = Value::map([
            ("access", text(&answer.access)),
            ("refresh", refresh.as_ref().map_or(Value::Null, text)),
        ]);
        let milliseconds = |time: Duration| i64::try_from(time.as_millis()).unwrap_or(i64::MAX);
        vec![
            ("sealed_tokens", self.keys.seal(&seal_purpose(connector), tokens.to_json().as_bytes()).into()),
            ("renew_at", time(renew_at(answer, now))),
            ("ends_at", time(ends_at)),
            ("warn_at", time(warn_at)),
            ("keep_at", time(keep_at)),
            ("ends_soon", Value::Bool(warn_at.is_some_and(|at| at <= now))),
            ("warn_within", warn_within.map_or(Value::Null, |within| Value::Int(milliseconds(within)))),
        ]
    }

    /// Returns the tokens of a connection. `None` if they were sealed with a key that is no longer configured.
    pub(crate) fn unseal_tokens(&self, connector: &str, connection: &VendorConnection) -> Option<TokenPair> {
        let opened = self.keys.open(&seal_purpose(connector), &connection.sealed_tokens)?;
        let tokens = from_json(&opened)?;
        let text = |name: &str| tokens.get(name).and_then(Value::as_text).map(SecretString::from);
        Some(TokenPair { access: text("access")?, refresh: text("refresh") })
    }
}

impl VendorConnection {
    fn read(state: &State) -> Self {
        let text = |field: &str| state.field(field).and_then(Value::as_text).unwrap_or_default();
        let number = |field: &str| state.field(field).and_then(Value::as_int);
        Self {
            number: number("number").unwrap_or_default(),
            is_usable: USABLE.contains(&&*state.status),
            is_renewing: state.field("renewing").and_then(Value::as_bool).unwrap_or_default(),
            sealed_tokens: text("sealed_tokens").to_owned(),
            renew_at: Timestamp::parse(text("renew_at")),
            warn_within: number("warn_within")
                .and_then(|ms| u64::try_from(ms).ok())
                .map(Duration::from_millis),
            trouble: text("trouble").to_owned(),
        }
    }
}

/// Tells a person how to sign in.
pub(crate) fn explain_sign_in(connector: &str) -> String {
    format!("sign in with `syncline connect {connector}`, or on the page Systems")
}

impl ConnectionStore {
    /// Returns a connection; `None` if nobody has ever signed in.
    pub async fn read(&self, connector: &str) -> Result<Option<VendorConnection>, DeliverError> {
        let Ok(entity) = EntityId::new(CONNECTION, connector) else { return Ok(None) };
        let state = self.states.read_state(&entity).await?;
        Ok(state.filter(State::has_begun).as_ref().map(VendorConnection::read))
    }

    /// Sends an event to a connection.
    pub(crate) async fn send_event(
        &self,
        connector: &str,
        id: String,
        event: &str,
        data: Value,
    ) -> Result<Reply, DeliverError> {
        let subject = EntityId::new(CONNECTION, connector).map_err(DeliverError::Id)?;
        let body = Body::Event(Event { name: event.into(), data });
        let envelope = Envelope::from_schedule(subject, id, body, self.clock.now());
        let envelope = Envelope { remember_ms: Some(24 * 60 * 60 * 1_000), ..envelope };
        self.entities.deliver(envelope, Priority::INSIDE).await
    }

    /// Sends an event to a connection until it is stored, however long that takes: its tokens cannot be fetched again.
    pub async fn send_until_stored(&self, connector: &str, id: &str, event: &str, data: Value) {
        let mut backoff = Backoff::new(STORE_PAUSE, STORE_PAUSE_MAX);
        while let Err(error) = self.send_event(connector, id.to_owned(), event, data.clone()).await {
            tracing::warn!(connector, event, %error, "tokens not stored yet; trying again");
            backoff.wait().await;
        }
    }

    /// Returns a valid access token of a connection, and has it renewed first if necessary. `refused` is the number of the token that the
    /// system did not accept.
    pub(crate) async fn get_or_renew_access(
        &self,
        connector: &str,
        grant: &PersonGrant,
        refused: Option<i64>,
        timeout: Duration,
    ) -> Result<StoredAccess, String> {
        let until = tokio::time::Instant::now() + timeout + RENEWAL_SLACK;
        let (mut backoff, mut asked) = (Backoff::new(LOOK, LOOK_MAX), false);
        loop {
            let found = self.read(connector).await.map_err(|error| error.to_string())?;
            let Some(connection) = found.filter(|found| found.number > 0) else {
                return Err(format!("nobody has signed in yet: {}", explain_sign_in(connector)));
            };
            if !connection.is_usable {
                return Err(connection.trouble);
            }
            let number = connection.number;
            let is_valid = connection.renew_at.is_none_or(|at| self.clock.now() < at);
            if is_valid && refused != Some(number) {
                let tokens =
                    grant.unseal_tokens(connector, &connection).ok_or_else(|| explain_lost_key(connector))?;
                return Ok(StoredAccess { token: tokens.access, number, renew_at: connection.renew_at });
            }
            if !asked && !connection.is_renewing {
                asked = true;
                let id = format!("due:{number}:{:016x}", syncline_base::clock::seed());
                let data = Value::map([("number", Value::Int(number))]);
                self.send_event(connector, id, "connection.due", data)
                    .await
                    .map_err(|error| error.to_string())?;
            }
            if tokio::time::Instant::now() >= until {
                return Err("it is being renewed, and the system's sign-in does not answer".to_owned());
            }
            backoff.wait().await;
        }
    }
}

/// Returns the message for stored tokens that no key can decrypt.
pub(crate) fn explain_lost_key(connector: &str) -> String {
    format!(
        "no line of `auth.sealing_key` opens the stored tokens: bring the former key back, or {}",
        explain_sign_in(connector)
    )
}

/// A state reader that finds nothing, for dispatchers whose connectors need no sign-in by a person.
#[derive(Debug, Clone, Copy, Default)]
pub struct NoStates;

#[async_trait::async_trait]
impl ReadState for NoStates {
    async fn read_state(&self, _entity: &EntityId) -> Result<Option<State>, DeliverError> {
        Ok(None)
    }
}

impl PersonGrant {
    /// Builds the address at which a person signs in.
    pub(crate) fn build_address(&self, state: &str, verifier: &str) -> String {
        let challenge = URL_SAFE_NO_PAD.encode(digest(&SHA256, verifier.as_bytes()));
        let own = [
            ("response_type", "code"),
            ("client_id", self.client.client_id.expose_secret()),
            ("redirect_uri", &self.redirect_url),
            ("state", state),
            ("code_challenge", &challenge),
            ("code_challenge_method", "S256"),
        ];
        let more = self.authorize_parameters.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        format!("{}?{}", self.authorize_url, encode_form(own.into_iter().chain(more)))
    }

    /// Builds the form that exchanges a code for tokens.
    pub(crate) fn build_exchange<'a>(&'a self, code: &'a str, verifier: &'a str) -> [(&'a str, &'a str); 4] {
        [
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", &self.redirect_url),
            ("code_verifier", verifier),
        ]
    }
}
