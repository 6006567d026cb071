//! Programs that sign in with access tokens of an OpenID provider: signed JWTs, whose subject the settings give a name and a role.
//!
//! Such tokens come with every request, so the provider's keys are cached. A token never names the address that they come from.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use http::StatusCode;
use parking_lot::Mutex;
use serde_json::Value as Json;
use syncline_model::time::Timestamp;

use super::{Principal, Privileges, authentication_problem, forbidden};
use crate::clock::SharedClock;
use crate::config::{ProgramClient, ProgramSettings};
use crate::jose::{Jwt, JwtError};
use crate::problem::HttpProblem;

/// The age at which the keys are read again, so that a withdrawn one ends.
const FRESH_FOR: Duration = Duration::from_mins(5);

/// The age up to which keys are used while the provider does not answer.
const USABLE_FOR: Duration = Duration::from_hours(1);

/// Minimum time between two reads of the keys, however many tokens have an unknown one.
const READ_PAUSE: Duration = Duration::from_secs(1);

/// The tolerated skew between the provider's clock and ours, in seconds.
const SKEW_SECONDS: f64 = 60.0;

/// The place where a provider publishes its keys.
#[async_trait]
pub trait KeyPublisher: fmt::Debug + Send + Sync + 'static {
    /// Returns the keys as a JWK Set, or the reason why they cannot be read. Ends within seconds.
    async fn read_keys(&self) -> Result<Json, String>;
}

#[derive(Debug, Clone, Default)]
struct ProviderKeyCache {
    /// The keys, and the time at which they were read.
    keys: Option<(Arc<Json>, Timestamp)>,
    tried_at: Option<Timestamp>,
    has_failed: bool,
}

impl ProviderKeyCache {
    fn verify(&self, jwt: &Jwt<'_>, now: Timestamp) -> Result<(), JwtError> {
        let usable = self.keys.as_ref().filter(|(_, read_at)| now.since(*read_at) < USABLE_FOR);
        jwt.verify(usable.map_or(&Json::Null, |(keys, _)| keys))
    }
}

/// Verifies the access tokens of programs.
#[derive(Debug)]
pub struct ProgramVerifier {
    settings: ProgramSettings,
    publisher: Arc<dyn KeyPublisher>,
    clock: SharedClock,
    cache: Mutex<ProviderKeyCache>,
    /// Held while the keys are read.
    reading: Arc<tokio::sync::Mutex<()>>,
}

impl ProgramVerifier {
    /// Creates the verifier. It reads no keys before the first token.
    pub fn new(settings: ProgramSettings, publisher: Arc<dyn KeyPublisher>, clock: SharedClock) -> Arc<Self> {
        Arc::new(Self { settings, publisher, clock, cache: Mutex::default(), reading: Arc::default() })
    }

    /// Reads the keys if they are old, or if none of them has signed `token`.
    pub(super) async fn refresh_keys(self: &Arc<Self>, token: &str) {
        let Some(jwt) = Jwt::parse(token).filter(|jwt| self.read_subject(jwt).is_ok()) else { return };
        let (cache, now) = (self.cache.lock().clone(), self.clock.now());
        let is_old = cache.keys.as_ref().is_some_and(|(_, read_at)| now.since(*read_at) >= FRESH_FOR);
        let (turn, must_wait) = match cache.verify(&jwt, now) {
            Err(JwtError::NoMatch) => (Some(self.reading.clone().lock_owned().await), true),
            // A provider that is down must not delay tokens with a known key.
            Ok(()) if is_old => (self.reading.clone().try_lock_owned().ok(), !cache.has_failed),
            _ => return,
        };
        let tried_at = self.cache.lock().tried_at;
        if turn.is_none() || tried_at.is_some_and(|at| (at..at.plus(READ_PAUSE)).contains(&self.clock.now()))
        {
            return;
        }
        // In a task of its own, so that a caller who hangs up cancels nothing.
        let verifier = self.clone();
        let task = tokio::spawn(async move {
            verifier.store_keys(verifier.publisher.read_keys().await);
            drop(turn);
        });
        if must_wait {
            let _ = task.await;
        }
    }

    fn store_keys(&self, read: Result<Json, String>) {
        let (mut cache, now) = (self.cache.lock(), self.clock.now());
        (cache.tried_at, cache.has_failed) = (Some(now), read.is_err());
        match read {
            Ok(keys) => cache.keys = Some((Arc::new(keys), now)),
            Err(why) => tracing::warn!(why, "keys of the identity provider not available"),
        }
    }

    /// Returns the program that a token belongs to.
    ///
    /// # Errors
    /// 401 for an invalid token, 403 for an unlisted subject, 503 if its key is unknown and the provider does not answer.
    pub(super) fn check(&self, jwt: &Jwt<'_>) -> Result<Principal, HttpProblem> {
        let refuse = |why: &str| authentication_problem(&format!("the access token {why}"));
        let subject = self.read_subject(jwt).map_err(refuse)?;
        let cache = self.cache.lock().clone();
        cache.verify(jwt, self.clock.now()).map_err(|error| match error {
            JwtError::NoMatch if cache.has_failed => {
                let detail = "the identity provider's keys cannot be read; the node's log says why";
                HttpProblem::busy(StatusCode::SERVICE_UNAVAILABLE, READ_PAUSE.as_secs(), detail)
            }
            _ => refuse("is not signed with a public key of the provider").mark_wrong_token(),
        })?;
        self.find_client(|client| client.subject == subject).ok_or_else(|| {
            forbidden(format!(
                "no entry of `auth.programs.clients` has the subject `{}`",
                subject.escape_debug()
            ))
        })
    }

    /// Returns the first program that `is_meant` accepts.
    pub(super) fn find_client(&self, is_meant: impl Fn(&ProgramClient) -> bool) -> Option<Principal> {
        let client = self.settings.clients.iter().find(|client| is_meant(client))?;
        Some(Principal(
            client.name.clone(),
            Privileges { role: client.role, groups: client.groups.clone().into() },
        ))
    }

    /// Returns the subject if the claims are for this API, now. The error completes "the access token ".
    fn read_subject(&self, jwt: &Jwt<'_>) -> Result<String, &'static str> {
        let claims: Json = serde_json::from_slice(&jwt.claims).unwrap_or_default();
        let is_same = |claim: &Json, setting: Option<&str>| setting.is_some() && claim.as_str() == setting;
        let audiences =
            claims["aud"].as_array().map_or_else(|| std::slice::from_ref(&claims["aud"]), Vec::as_slice);
        let now = self.clock.now().since(Timestamp(0)).as_secs_f64();
        if !is_same(&claims["iss"], self.settings.issuer.as_deref()) {
            return Err("has another issuer than `auth.programs.issuer`");
        }
        if !audiences.iter().any(|audience| is_same(audience, self.settings.audience.as_deref())) {
            return Err("has another audience than `auth.programs.audience`");
        }
        if claims["exp"].as_f64().is_none_or(|end| now >= end + SKEW_SECONDS) {
            return Err("has expired; get a new one");
        }
        if claims
            .get("nbf")
            .is_some_and(|start| start.as_f64().is_none_or(|start| now < start - SKEW_SECONDS))
        {
            return Err("is not valid yet; check the clocks");
        }
        // Accepting it without the proof would undo the protection that its provider intends.
        if claims.get("cnf").is_some() {
            return Err("is bound to a key of its client; ask for a plain bearer token");
        }
        claims["sub"].as_str().map(str::to_owned).ok_or("has no subject")
    }
}

#[cfg(test)]
mod tests;
