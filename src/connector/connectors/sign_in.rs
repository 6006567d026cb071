//! Signs a person in to a system: builds the authorization URL and handles the redirect (RFC 6749, 4.1, with PKCE, RFC 7636).
//!
//! The node stores nothing in between. All that the callback needs is sealed in `state`, which the vendor returns: the connector, the requester,
//! the expiry time, and the verifier of PKCE. So any node can complete a sign-in that another began, and an unauthenticated caller causes no work
//! and learns nothing. A `state` works once on all nodes together: the entity of the connection records its use before the code is exchanged.

use std::collections::BTreeMap;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::HeaderMap;
use ring::digest::{SHA256, digest};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::ConnectorClients;
use crate::auth::connection::PersonGrant;
use crate::auth::seal::random;
use crate::auth::token::is_code;
use crate::client::ConnectorClient;
use crate::http::wire::Wire;
use crate::json::from_json;

/// The time limit for a person's sign-in.
const SIGN_IN_WITHIN: Duration = Duration::from_mins(15);

/// Maximum length of the content sealed in `state`, in bytes.
const STATE_MAX: usize = 2_048;

const PURPOSE: &str = "state of a sign-in";

/// The address at which a person signs in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SignInAddress {
    /// The address.
    pub url: String,
    /// Until when it works.
    pub until: Timestamp,
}

/// The reason why a sign-in did not succeed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SignInError {
    /// The connector does not exist, or does not need a person.
    #[error("{0}")]
    NoPerson(String),
    /// The address was not made here, is too old, or was used. Says nothing more, because anybody can call it.
    #[error(
        "This address is not valid, too old, or was used before. Start again: `syncline connect`, or the page Systems."
    )]
    Invalid,
    /// The vendor refused.
    #[error("{0}")]
    Refused(String),
    /// Something does not answer.
    #[error("{0}")]
    Unavailable(String),
}

/// The contents of the sealed OAuth `state` parameter.
struct SignInState {
    who: String,
    until: Timestamp,
    /// The secret of PKCE, which also tells one sign-in from another.
    verifier: String,
}

impl SignInState {
    fn seal(&self, connector: &str, grant: &PersonGrant) -> String {
        let content = Value::map([
            ("who", Value::from(&*self.who)),
            ("until", Value::Int(self.until.0)),
            ("verifier", Value::from(&*self.verifier)),
        ]);
        let purpose = format!("{PURPOSE} to {connector}");
        format!("{connector}.{}", grant.keys.seal(&purpose, content.to_json().as_bytes()))
    }

    fn open(connector: &str, sealed: &str, grant: &PersonGrant) -> Option<Self> {
        let content = from_json(&grant.keys.open(&format!("{PURPOSE} to {connector}"), sealed)?)?;
        let text = |name: &str| content.get(name)?.as_text().map(str::to_owned);
        let until = Timestamp(content.get("until")?.as_int()?);
        Some(Self { who: text("who")?, until, verifier: text("verifier")? })
    }
}

impl ConnectorClients {
    /// Returns the address at which `who` signs in to the system of a connector.
    ///
    /// # Errors
    /// If the connector needs nobody to sign in.
    pub fn begin_sign_in(&self, connector: &str, who: &str) -> Result<SignInAddress, SignInError> {
        let Some(site) = self.clients.get(connector) else {
            return Err(SignInError::NoPerson(format!("there is no connector `{connector}`")));
        };
        let Some(grant) = site.authority.person_grant() else {
            let why = format!(
                "`{connector}` signs in by itself; only a connector with `auth.scheme: oauth2_authorization_code` needs a person"
            );
            return Err(SignInError::NoPerson(why));
        };
        let until = site.clock.now().plus(SIGN_IN_WITHIN);
        let verifier = URL_SAFE_NO_PAD.encode(random::<32>());
        let state =
            SignInState { who: who.to_owned(), until, verifier: verifier.clone() }.seal(connector, &grant);
        Ok(SignInAddress { url: grant.build_address(&state, &verifier), until })
    }

    /// Completes a sign-in with the parameters that the vendor sent back, and returns the system's name for people. Once this returns, the
    /// tokens are durable.
    ///
    /// # Errors
    /// If the parameters are not the answer to a sign-in that was begun here, or the vendor refuses.
    pub async fn finish_sign_in(&self, answer: &BTreeMap<String, String>) -> Result<String, SignInError> {
        let state =
            answer.get("state").filter(|state| state.len() <= STATE_MAX).ok_or(SignInError::Invalid)?;
        let (connector, sealed) = state.split_once('.').ok_or(SignInError::Invalid)?;
        let site = self.clients.get(connector).ok_or(SignInError::Invalid)?;
        let grant = site.authority.person_grant().ok_or(SignInError::Invalid)?;
        let state = SignInState::open(connector, sealed, &grant).ok_or(SignInError::Invalid)?;
        if site.clock.now() >= state.until {
            return Err(SignInError::Invalid);
        }
        site.exchange(&grant, &state, answer, &*self.wire).await?;
        tracing::warn!(connector, who = state.who, "signed in to a system");
        Ok(site.contract.title.to_string())
    }
}

impl ConnectorClient {
    /// Exchanges the code of an answer for tokens, and stores them.
    async fn exchange(
        &self,
        grant: &PersonGrant,
        state: &SignInState,
        answer: &BTreeMap<String, String>,
        wire: &dyn Wire,
    ) -> Result<(), SignInError> {
        let (name, title) = (&*self.contract.name, &*self.contract.title);
        let (connections, clock) = (self.authority.connections(), &self.clock);
        let Some(code) = answer.get("code") else {
            let error = answer.get("error").filter(|error| is_code(error)).map_or("no code", String::as_str);
            return Err(SignInError::Refused(format!("{title} did not let you in ({error}). Start again.")));
        };
        let nonce = name_sign_in(&state.verifier);
        let answered =
            connections.send_event(name, format!("answered:{nonce}"), "connection.answered", Value::Null);
        let answered = answered.await.map_err(|error| SignInError::Unavailable(error.to_string()))?;
        if answered.duplicate {
            return Err(SignInError::Invalid);
        }
        if &*answered.answer.status == "retired" {
            let why =
                format!("The connection `{name}` was retired for good. Give the connector another name.");
            return Err(SignInError::Refused(why));
        }
        let form = grant.build_exchange(code, &state.verifier);
        let request = self.authority.base_request(HeaderMap::new());
        let tokens = grant.client.request_tokens(&form, request, wire, clock.now()).await;
        let tokens = tokens.map_err(|error| {
            SignInError::Refused(format!(
                "{title} gave no token: {error}. Check the connector's `auth`, and start again."
            ))
        })?;
        if tokens.refresh.is_none() && tokens.lasts.is_some() {
            let why = format!(
                "{title} gave no refresh token, so the sign-in would soon end. Ask for one in `auth.scope` (often `offline_access`) or `auth.authorize_parameters` (`access_type: offline`), and start again."
            );
            return Err(SignInError::Refused(why));
        }
        let owner = &*self.contract.owner.team;
        let about = [("connector", name), ("title", title), ("owner", owner), ("by", &*state.who)];
        let fields = grant.build_token_fields(name, &tokens, None, clock.now());
        let about = about.into_iter().map(|(field, text)| (field, Value::from(text)));
        connections
            .send_until_stored(
                name,
                &format!("opened:{nonce}"),
                "connection.opened",
                Value::map(about.chain(fields)),
            )
            .await;
        Ok(())
    }
}

/// Returns a name for a sign-in that does not show its verifier.
fn name_sign_in(verifier: &str) -> String {
    URL_SAFE_NO_PAD.encode(&digest(&SHA256, format!("name {verifier}").as_bytes()).as_ref()[..12])
}
