//! A single manual call outside the outbox, to test an operation of a connector. Nothing is stored.

mod session;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use http::HeaderMap;
use reqwest::Url;
use secrecy::ExposeSecret as _;
use syncline_base::clock::{self, SharedClock};
use syncline_base::deliver::{Deliver, DeliverError, Priority, Reply};
use syncline_model::envelope::Envelope;
use syncline_model::value::Value;

use crate::auth::connection::{ConnectionStore, NoStates};
use crate::auth::seal::random;
use crate::classify::{AnsweredEffect, AttemptResult, classify, outcome_label};
use crate::client::{ConnectorClient, RequestError};
use crate::contract::body_secrets::BodySecrets;
use crate::contract::template::RelativeRequest;
use crate::contract::{
    BodyTemplate, ConnectorAuth, ConnectorDef, EncodedBody, OperationDef, OutgoingSchema, RequestTemplate,
    Setting,
};
use crate::error::Error;
use crate::http::wire::{Wire, WireRequest};
use crate::registry::RegistryError;
use crate::resolve::{ResolvedSettings, resolve, resolve_address};

pub use session::{TrialSession, VerifiedStep};

/// The maximum number of renewals of refused credentials.
const RENEWALS_MAX: usize = 1;

const NO_PERSON: &str = "this connector signs in by itself, and needs no person";

/// The reason why a trial made no call, or got no answer.
#[derive(Debug, thiserror::Error)]
pub enum TrialError {
    /// The connector has no such operation.
    #[error("connector `{connector}` has no operation `{operation}`; it has {}", known.join(", "))]
    NoOperation {
        /// The connector.
        connector: Arc<str>,
        /// The name of the requested operation.
        operation: String,
        /// The operations that it has.
        known: Vec<String>,
    },
    /// A setting is missing or wrong.
    #[error("{0}")]
    Settings(Error),
    /// Only a node keeps the sign-in of a person.
    #[error("a person signs in to `{0}`, and only a node keeps that sign-in")]
    NeedsPerson(Arc<str>),
    /// The sign-in for this trial did not succeed.
    #[error("not signed in: {0}")]
    SignIn(String),
    /// The input does not fit the operation.
    #[error("the request cannot be made: {0}")]
    Request(String),
    /// The system gave no answer. The text says whether the call may have been applied.
    #[error("{0}")]
    NoAnswer(String),
}

/// A trial call and its result.
#[derive(Debug)]
pub struct Trial {
    /// The method.
    pub method: String,
    /// The whole address, without the secrets of `auth.query`.
    pub url: String,
    /// The headers; those that carry secrets are marked sensitive.
    pub headers: HeaderMap,
    /// The body, with `(secret)` for the secrets of `auth.body`.
    pub body: Bytes,
    /// The answer; `None` if the request was only to be shown.
    pub answer: Option<TrialAnswer>,
}

/// An answer and its meaning.
#[derive(Debug)]
pub struct TrialAnswer {
    /// The HTTP status.
    pub status: u16,
    /// The headers.
    pub headers: HeaderMap,
    /// The body.
    pub body: Bytes,
    /// The class of the answer by the connector's rules: `ok`, `failed`, `unreadable`, `unconfirmed`, `refused`, `throttled`, `uncertain` or `busy`.
    pub meaning: &'static str,
    /// The result that a process would get; `None` unless the call succeeded.
    pub result: Option<Value>,
    /// An explanation; may be empty.
    pub detail: Arc<str>,
    /// The time that the system asks to wait before the next attempt.
    pub wait: Option<Duration>,
}

/// The dependencies of a trial.
#[derive(Debug)]
pub struct TrialDeps<'a, L> {
    /// Returns the value of a reference such as `env:NAME`.
    pub lookup: L,
    /// Sends the request.
    pub wire: &'a dyn Wire,
    /// The time, for tokens and signatures.
    pub clock: SharedClock,
    /// True to make the request and not send it. Tokens are not requested either.
    pub is_dry: bool,
}

/// A stand-in for the entities, which do not exist outside a node.
#[derive(Debug)]
pub(crate) struct NoEntities;

#[async_trait]
impl Deliver for NoEntities {
    async fn deliver(&self, _message: Envelope, _priority: Priority) -> Result<Reply, DeliverError> {
        Err(DeliverError::Stopping)
    }
}

/// Makes one call of an operation with `input`, under a new idempotency key.
///
/// # Errors
/// See [`TrialError`]. An answer that reports a failure is none.
pub async fn try_operation(
    contract: &ConnectorDef,
    operation: &str,
    input: &Value,
    deps: TrialDeps<'_, impl Fn(&str) -> Option<String>>,
) -> Result<Trial, TrialError> {
    try_operation_among(contract, &BTreeMap::new(), operation, input, deps).await
}

/// Makes a call like [`try_operation`]. The schema registry that the operation names is one of `others`.
///
/// # Errors
/// See [`TrialError`].
pub async fn try_operation_among(
    contract: &ConnectorDef,
    others: &BTreeMap<Arc<str>, ConnectorDef>,
    operation: &str,
    input: &Value,
    deps: TrialDeps<'_, impl Fn(&str) -> Option<String>>,
) -> Result<Trial, TrialError> {
    let Some(operation) = contract.operations.get(operation) else {
        let (connector, operation) = (contract.name.clone(), operation.to_owned());
        let known = contract.operations.keys().map(ToString::to_string).collect();
        return Err(TrialError::NoOperation { connector, operation, known });
    };
    if operation.steps.is_some() {
        return Err(TrialError::Request("it has steps, whose requests depend on the answers before; try one of the operations that they call".to_owned()));
    }
    if matches!(contract.auth, ConnectorAuth::AuthorizationCode(_)) && !deps.is_dry {
        return Err(TrialError::NeedsPerson(contract.name.clone()));
    }
    let base = resolve_address(contract, &deps.lookup).map_err(to_settings_error)?;
    let key = format!("trial-{:016x}", clock::seed());
    let shown = build_request(operation, (input, &key), &contract.mask_body_secrets())?;
    let client = create_client(contract, ResolvedSettings::without_credentials(base), &deps.clock);
    let shown = client.write_request(shown, operation, &operation.name).map_err(TrialError::Request)?;
    if deps.is_dry {
        return Ok(Trial::from_request(&shown));
    }
    contract.check_unwatched(operation).map_err(TrialError::Request)?;
    let client = open_client(contract, &deps)?;
    let authority = &client.authority;
    let mut request = build_request(operation, (input, &key), &authority.extras().body)?;
    if let BodyTemplate::Encoded(body) = &operation.request.body {
        encode_body(body, &mut request, others, &deps).await?;
    }
    let mut renewals = 0;
    loop {
        let signed = client.sign_call(request.clone(), None, operation, &operation.name, deps.wire).await;
        let (call, token) = signed.map_err(|error| match error {
            RequestError::Template(why) => TrialError::Request(why),
            RequestError::Unavailable(error) => TrialError::NoAnswer(error.to_string()),
        })?;
        let trial = Trial { headers: call.list_headers(), ..Trial::from_request(&shown) };
        let answer = client.send(call, deps.wire, drop).await;
        let answer = answer.map_err(|error| TrialError::NoAnswer(error.to_string()))?;
        let about = AnsweredEffect { input, key: &key, attempts: 1, now: deps.clock.now() };
        let result = classify(operation, &answer, &about);
        if matches!(result, AttemptResult::Refused { .. }) && authority.can_renew() && renewals < RENEWALS_MAX
        {
            renewals += 1;
            authority.discard(token, &answer.headers).await;
            continue;
        }
        let meaning = outcome_label(&result);
        let wait = match &result {
            AttemptResult::Retry(retry) => retry.not_before.map(|at| at.since(about.now)),
            _ => None,
        };
        let (result, detail) = take_result(result);
        let (status, headers, body) = (answer.status, answer.headers, answer.body);
        return Ok(Trial {
            answer: Some(TrialAnswer { status, headers, body, meaning, result, detail, wait }),
            ..trial
        });
    }
}

/// Signs a person in for one trial, and returns the access token. `ask` shows the address at which the person signs in, and returns the
/// one to which the system sent them back.
///
/// # Errors
/// If a setting is missing, the address is not the answer to this sign-in, or the system gives no token.
pub async fn sign_in_once(
    contract: &ConnectorDef,
    deps: &TrialDeps<'_, impl Fn(&str) -> Option<String> + Sync>,
    ask: impl FnOnce(&str) -> String,
) -> Result<Setting, TrialError> {
    let refuse = |why: &str| TrialError::SignIn(why.to_owned());
    let authority = open_client(contract, deps)?.authority;
    let grant = authority.person_grant().ok_or_else(|| refuse(NO_PERSON))?;
    let (state, verifier) = (hex::encode(random::<16>()), hex::encode(random::<32>()));
    let back = Url::parse(ask(&grant.build_address(&state, &verifier)).trim()).ok();
    let find =
        |wanted: &str| Some(back.as_ref()?.query_pairs().find(|(name, _)| name == wanted)?.1.into_owned());
    if find("state") != Some(state) {
        return Err(refuse(
            "this address is not the answer to this sign-in; copy all of it from the browser",
        ));
    }
    let code = find("code").ok_or_else(|| refuse("the system did not let you in"))?;
    let (form, request) = (grant.build_exchange(&code, &verifier), authority.base_request(HeaderMap::new()));
    let tokens = grant.client.request_tokens(&form, request, deps.wire, deps.clock.now()).await;
    let tokens = tokens.map_err(|error| refuse(&error.to_string()))?;
    Ok(Setting::Plain(tokens.access.expose_secret().to_owned()))
}

/// Makes a connector use an access token instead of the sign-in that a node keeps.
///
/// # Errors
/// If the connector needs nobody to sign in.
pub fn use_access_token(contract: &mut ConnectorDef, token: Setting) -> Result<(), TrialError> {
    let ConnectorAuth::AuthorizationCode(person) = &contract.auth else {
        return Err(TrialError::SignIn(NO_PERSON.to_owned()));
    };
    contract.auth = match person.client.token_header.clone() {
        Some(header) => ConnectorAuth::ApiKey { header, value: token },
        None => ConnectorAuth::Bearer { token },
    };
    Ok(())
}

fn to_settings_error(problems: Vec<String>) -> TrialError {
    TrialError::Settings(Error::Unusable { problems })
}

async fn encode_body(
    body: &EncodedBody,
    request: &mut RelativeRequest,
    connectors: &BTreeMap<Arc<str>, ConnectorDef>,
    deps: &TrialDeps<'_, impl Fn(&str) -> Option<String>>,
) -> Result<(), TrialError> {
    let mut registries = BTreeMap::new();
    if let OutgoingSchema::Subject { registry, .. } = &body.schema
        && let Some(contract) = connectors.get(&*registry.value)
    {
        registries.insert(contract.name.clone(), open_client(contract, deps)?.open_registry());
    }
    let registries = Arc::new(registries);
    let encoded = body.encode(&mut request.body, &mut request.headers, &registries, deps.wire).await;
    encoded.map_err(|error| match error {
        RegistryError::Unusable(why) => TrialError::Request(why),
        RegistryError::Unavailable(why) => TrialError::NoAnswer(why),
    })
}

fn open_client(
    contract: &ConnectorDef,
    deps: &TrialDeps<'_, impl Fn(&str) -> Option<String>>,
) -> Result<ConnectorClient, TrialError> {
    let found = resolve(contract, &deps.lookup).map_err(to_settings_error)?;
    Ok(create_client(contract, found, &deps.clock))
}

pub(crate) fn create_client(
    contract: &ConnectorDef,
    found: ResolvedSettings,
    clock: &SharedClock,
) -> ConnectorClient {
    let connections =
        ConnectionStore { entities: Arc::new(NoEntities), states: Arc::new(NoStates), clock: clock.clone() };
    ConnectorClient::new(contract.clone(), found, connections)
}

fn build_request(
    operation: &OperationDef,
    values: (&Value, &str),
    secrets: &BodySecrets,
) -> Result<RelativeRequest, TrialError> {
    build_from(&operation.request, operation, values, secrets)
}

/// Builds the request of an operation or of its probe.
fn build_from(
    template: &RequestTemplate,
    operation: &OperationDef,
    (input, key): (&Value, &str),
    secrets: &BodySecrets,
) -> Result<RelativeRequest, TrialError> {
    let key = Value::from(key);
    let built =
        operation.build_request(template, input, [&key, &key], secrets).map_err(TrialError::Request)?;
    if !built.blobs.is_empty() {
        let why = "only a running node has files by reference; try the call with a text, or with a file in `base64`";
        return Err(TrialError::Request(why.to_owned()));
    }
    Ok(built)
}

impl Trial {
    fn from_request(request: &WireRequest) -> Self {
        Self {
            method: request.method.to_string(),
            url: request.url.clone(),
            headers: request.headers.clone(),
            body: request.body.clone(),
            answer: None,
        }
    }
}

/// Splits the result of an attempt into the value that a process would get, and its explanation.
fn take_result(result: AttemptResult) -> (Option<Value>, Arc<str>) {
    match result {
        AttemptResult::Ok { result, detail } => (Some(result), detail),
        AttemptResult::Failed { detail }
        | AttemptResult::Unreadable { detail }
        | AttemptResult::Refused { detail } => (None, detail),
        AttemptResult::Unconfirmed(unconfirmed) => (None, unconfirmed.detail),
        AttemptResult::Retry(retry) => (None, retry.detail),
    }
}
