//! People who sign in with the organisation's identity provider, and their browser sessions.
//!
//! Only sign-outs are stored. Two cookies carry everything, each with an HMAC under a key derived from the client secret, so that every node
//! with the same settings accepts them, and all of them end when the secret is replaced:
//!
//! ```text
//! attempt   while a person is at the provider: the state, the nonce, the secret of PKCE, and the page to return to
//! session   afterwards: the name, the groups, when the person signed in, and when they were last here
//! ```
//! The protocol itself is behind [`IdentityProvider`].

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::{Hmac, KeyInit as _, Mac as _};
use parking_lot::Mutex;
use secrecy::{ExposeSecret as _, SecretString};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::{Principal, Privileges};
use crate::clock::{self, SharedClock};
use crate::config::{OidcSettings, Role};
use crate::secret::renew::Renewable;

/// The time that a person may take at the provider.
pub const ATTEMPT_LASTS: Duration = Duration::from_mins(15);

/// Maximum size of a session, in bytes. Browsers drop cookies of more than 4,096 bytes without notice.
const SESSION_MAX: usize = 3_600;

/// Maximum length of a person's name, in bytes.
const NAME_MAX: usize = 200;

/// The group of everybody who can sign in.
const EVERYBODY: &str = "*";

/// The prefix of a person's session, which distinguishes it from the session of a token.
const PERSON: &str = "person.";

/// A sign-in that is under way.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SignOnAttempt {
    /// Ties the provider's answer to the browser that asked.
    pub state: String,
    /// Ties the id token to this attempt.
    pub nonce: String,
    /// The secret of PKCE (RFC 7636).
    pub verifier: String,
    /// The page to return to.
    to: String,
    until: i64,
}

/// The reason why a sign-in failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SignOnError {
    /// The answer belongs to no sign-in of this browser, or to one that is too old or has ended.
    #[error("This sign-in is not valid, too old, or was used before. Please start again.")]
    Invalid,
    /// The provider or the settings refuse the person.
    #[error("{0}")]
    Refused(String),
    /// The provider does not answer.
    #[error("{0}")]
    Unavailable(String),
}

/// An identity provider, e.g. by OpenID Connect.
#[async_trait]
pub trait IdentityProvider: fmt::Debug + Send + Sync + 'static {
    /// Returns the address at which a person signs in.
    async fn begin(&self, attempt: &SignOnAttempt) -> Result<String, SignOnError>;
    /// Exchanges the provider's answer for verified claims about the person. They include those of `wanted` that the provider knows.
    async fn finish(
        &self,
        answer: &BTreeMap<String, String>,
        attempt: &SignOnAttempt,
        wanted: &[&str],
    ) -> Result<Value, SignOnError>;
    /// Returns the address at which a person signs out of the provider too, if it has one.
    async fn sign_out_address(&self) -> Option<String>;
}

/// The content of a session.
#[derive(Debug, Clone, Serialize, Deserialize)]
struct PersonSession {
    id: String,
    name: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    groups: Vec<String>,
    /// The time at which the person signed in.
    since: i64,
    /// The time at which the person last opened a page.
    seen: i64,
}

/// Signs people in with an identity provider.
pub struct SignOn {
    settings: OidcSettings,
    provider: Arc<dyn IdentityProvider>,
    secret: Arc<Renewable<SecretString>>,
    clock: SharedClock,
    /// Answered attempts and ended sessions, each with the time after which it would be refused anyway.
    ended: Mutex<BTreeMap<String, Timestamp>>,
}

impl fmt::Debug for SignOn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SignOn").field("provider", &self.provider).finish_non_exhaustive()
    }
}

impl SignOn {
    /// Creates the sign-on for an identity provider. `secret` is the client secret, which may be replaced.
    pub fn new(
        settings: OidcSettings,
        provider: Arc<dyn IdentityProvider>,
        secret: Arc<Renewable<SecretString>>,
        clock: SharedClock,
    ) -> Self {
        Self { settings, provider, secret, clock, ended: Mutex::default() }
    }

    /// Returns the provider's name for people.
    pub fn title(&self) -> &str {
        self.settings.title()
    }

    /// Returns how long a person stays signed in without opening a page.
    pub fn idle(&self) -> Duration {
        self.settings.session_idle
    }

    /// Begins a sign-in that returns to the page `to`. Returns the address of the provider, and the attempt as the browser keeps it.
    ///
    /// # Errors
    /// If the provider does not answer.
    pub async fn begin(&self, to: &str) -> Result<(String, String), SignOnError> {
        let attempt = SignOnAttempt {
            state: random_hex(2),
            nonce: random_hex(2),
            verifier: random_hex(4),
            to: to.to_owned(),
            until: self.clock.now().plus(ATTEMPT_LASTS).0,
        };
        let address = self.provider.begin(&attempt).await?;
        Ok((address, self.seal("attempt", &attempt)))
    }

    /// Completes a sign-in with the provider's answer and the browser's attempt. Returns the session and the page to return to. An attempt
    /// works once.
    ///
    /// # Errors
    /// If the answer does not belong to the attempt, or the provider or the settings refuse the person.
    pub async fn finish(
        &self,
        answer: &BTreeMap<String, String>,
        attempt: Option<&str>,
    ) -> Result<(String, String), SignOnError> {
        let attempt: SignOnAttempt =
            attempt.and_then(|sealed| self.open("attempt", sealed)).ok_or(SignOnError::Invalid)?;
        let (now, until) = (self.clock.now(), Timestamp(attempt.until));
        if answer.get("state") != Some(&attempt.state) || now >= until || !self.end(&attempt.state, until) {
            return Err(SignOnError::Invalid);
        }
        let wanted = [&*self.settings.name_claim, &*self.settings.groups_claim];
        let claims = self.provider.finish(answer, &attempt, &wanted).await?;
        let name = self.read_name(&claims)?;
        let session = PersonSession {
            id: random_hex(1),
            groups: read_groups(claims.path(&self.settings.groups_claim)),
            name,
            since: now.0,
            seen: now.0,
        };
        let Some(role) = self.role(&session.groups) else {
            let why = format!(
                "`{}` has signed in, but is in no group that may use Syncline. Ask your administrator.",
                session.name
            );
            return Err(SignOnError::Refused(why));
        };
        let sealed = PERSON.to_owned() + &self.seal("session", &session);
        if sealed.len() > SESSION_MAX {
            let why = format!(
                "{} sends too many groups for `{}`. Let it send only those that Syncline needs, or only those assigned to the application.",
                self.title(),
                session.name
            );
            return Err(SignOnError::Refused(why));
        }
        tracing::info!(who = session.name, ?role, "signed in");
        Ok((sealed, attempt.to))
    }

    /// Returns true if this is the valid session of a person.
    pub fn is_signed_in(&self, session: &str) -> bool {
        self.read(session).is_some()
    }

    /// Returns who a session belongs to; `None` if it is invalid or has ended.
    pub(super) fn check(&self, session: &str) -> Option<Principal> {
        let session = self.read(session)?;
        self.build_principal(&session.name, &session.groups)
    }

    /// Returns an access token for the command line, in the name of the person to whom a session belongs. It needs no pages to stay alive, and
    /// ends when the session would have to end, or when the person signs out.
    pub fn make_token(&self, session: &str) -> Option<String> {
        let session = self.read(session)?;
        tracing::info!(who = session.name, "access token for the command line made");
        Some(PERSON.to_owned() + &self.seal("token", &session))
    }

    /// Returns who a token from [`Self::make_token`] belongs to; `None` if it is invalid or has ended.
    pub(super) fn check_token(&self, token: &str) -> Option<Principal> {
        let session = self.open_person("token", token)?;
        self.build_principal(&session.name, &session.groups)
    }

    /// Returns a person with these groups; `None` if they may not use Syncline.
    pub(super) fn build_principal(&self, name: &str, groups: &[String]) -> Option<Principal> {
        Some(Principal(name.to_owned(), Privileges { role: self.role(groups)?, groups: groups.into() }))
    }

    /// Returns a session with a later end, if it is valid and the given one is about to end. Costs no more than the check.
    pub fn prolong(&self, session: &str) -> Option<String> {
        let session = self.read(session)?;
        let now = self.clock.now();
        let is_due = now.since(Timestamp(session.seen)) >= self.settings.session_idle / 8;
        is_due.then(|| PERSON.to_owned() + &self.seal("session", &PersonSession { seen: now.0, ..session }))
    }

    /// Ends a session on this node, so that a copy of the cookie is refused too. Returns the address at which the person signs out of the
    /// provider, if it has one.
    pub async fn sign_out(&self, session: &str) -> Option<String> {
        let session = self.read(session)?;
        self.end(&session.id, Timestamp(session.since).plus(self.settings.session_max));
        tracing::info!(who = session.name, "signed out");
        self.provider.sign_out_address().await
    }

    /// Returns the id of a valid session, and the time at which it ends at the latest.
    pub fn identify(&self, session: &str) -> Option<(String, Timestamp)> {
        let session = self.read(session)?;
        Some((session.id, Timestamp(session.since).plus(self.settings.session_max)))
    }

    /// Refuses sessions that were ended on another node or before a restart, as [`Self::identify`] names them.
    pub fn revoke(&self, sessions: impl IntoIterator<Item = (String, Timestamp)>) {
        self.ended.lock().extend(sessions);
    }

    /// Returns true if a session or a token is that of a person who signed in with the provider.
    pub(super) fn is_person(sealed: &str) -> bool {
        sealed.starts_with(PERSON)
    }

    fn read(&self, session: &str) -> Option<PersonSession> {
        let session = self.open_person("session", session)?;
        (self.clock.now() < Timestamp(session.seen).plus(self.settings.session_idle)).then_some(session)
    }

    /// Decodes a person's sealed cookie or token, unless the sign-in has expired or the person has signed out.
    fn open_person(&self, purpose: &str, sealed: &str) -> Option<PersonSession> {
        let session: PersonSession = self.open(purpose, sealed.strip_prefix(PERSON)?)?;
        let lasts = self.clock.now() < Timestamp(session.since).plus(self.settings.session_max);
        let ended = self.ended.lock();
        (lasts && !ended.contains_key(&session.id)).then_some(session)
    }

    /// Records the end of an attempt or a session. Returns false if it had ended before.
    fn end(&self, id: &str, until: Timestamp) -> bool {
        let now = self.clock.now();
        let mut ended = self.ended.lock();
        ended.retain(|_, until| now < *until);
        ended.insert(id.to_owned(), until).is_none()
    }

    /// Returns the highest role that the settings give to one of these groups.
    fn role(&self, groups: &[String]) -> Option<Role> {
        let has = |listed: &[String]| listed.iter().any(|group| group == EVERYBODY || groups.contains(group));
        let OidcSettings { admins, operators, viewers, .. } = &self.settings;
        let roles = [(admins, Role::Admin), (operators, Role::Operator), (viewers, Role::Viewer)];
        roles.into_iter().find(|(listed, _)| has(listed)).map(|(_, role)| role)
    }

    /// Returns the name under which the audit trail knows the person.
    fn read_name(&self, claims: &Value) -> Result<String, SignOnError> {
        let (claim, title) = (&*self.settings.name_claim, self.title());
        let name = claims.path(claim).and_then(Value::as_text).unwrap_or_default().trim();
        if name.is_empty() || name.len() > NAME_MAX || name.contains(char::is_control) {
            let why = format!(
                "{title} sent no usable `{claim}`. Ask for it with `auth.oidc.scopes`, or name another claim in `auth.oidc.name_claim`."
            );
            return Err(SignOnError::Refused(why));
        }
        // Some providers let people write any address into their profile.
        if claim == "email" && claims.get("email_verified").and_then(Value::as_bool) == Some(false) {
            return Err(SignOnError::Refused(format!("{title} has not verified the address `{name}`.")));
        }
        Ok(name.to_owned())
    }

    fn seal(&self, purpose: &str, content: &impl Serialize) -> String {
        let content = URL_SAFE_NO_PAD.encode(serde_json::to_vec(content).expect("it is text and numbers"));
        let code = self.compute_mac(purpose, &content).finalize().into_bytes();
        format!("{content}.{}", URL_SAFE_NO_PAD.encode(code))
    }

    fn open<T: DeserializeOwned>(&self, purpose: &str, sealed: &str) -> Option<T> {
        let (content, code) = sealed.split_once('.')?;
        self.compute_mac(purpose, content).verify_slice(&URL_SAFE_NO_PAD.decode(code).ok()?).ok()?;
        serde_json::from_slice(&URL_SAFE_NO_PAD.decode(content).ok()?).ok()
    }

    fn compute_mac(&self, purpose: &str, content: &str) -> Hmac<Sha256> {
        let key = Sha256::digest(format!("syncline sign-on\n{}", self.secret.get().expose_secret()));
        let mut code = Hmac::<Sha256>::new_from_slice(&key).expect("an HMAC takes a key of any length");
        code.update(format!("{purpose} {content}").as_bytes());
        code
    }
}

/// Returns `count` times 64 random bits in hex.
fn random_hex(count: usize) -> String {
    std::iter::repeat_with(|| format!("{:016x}", clock::seed())).take(count).collect()
}

/// Returns the groups of a claim: a list, or one text. `*` means everybody in the settings, so nobody may be in a group of that name.
fn read_groups(claim: Option<&Value>) -> Vec<String> {
    let Some(claim) = claim else { return Vec::new() };
    let listed = claim.as_list().unwrap_or_else(|| std::slice::from_ref(claim));
    listed.iter().filter_map(Value::as_text).filter(|group| *group != EVERYBODY).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests;
