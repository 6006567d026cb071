//! The contract of a connector: how a system is called, how its answers are read, and which limits protect it.
//!
//! A contract is data (`config/connectors/<name>.yaml`). [`parse`] compiles every expression once and reports every mistake.

mod batch;
pub(crate) mod body_secrets;
pub(crate) mod content;
mod daily;
mod encoding;
mod extension;
pub(crate) mod formula;
pub mod keys;
mod link;
mod mail;
mod parse;
mod reconcile;
mod repeat;
mod sharing;
pub(crate) mod signature;
mod steps;
pub(crate) mod template;
mod usage;
mod watch;
mod watch_mode;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use http::HeaderName;
use secrecy::SecretString;
use syncline_expr::Scope;
use syncline_expr::reads::MemberReads;
use syncline_expr::subscription::Subscription;
use syncline_model::class::ServiceClass;
use syncline_model::definitions::DataType;
pub use syncline_model::people::Owner;
use syncline_model::time::retry::RetryPolicy;
use syncline_model::value::Value;

use crate::api_end::ApiVersion;
pub use crate::auth::CredentialStyle;
pub use crate::auth::jwt::JwtAlgorithm;
pub use crate::auth::oauth1::OauthHash;
pub use crate::auth::session::{LASTS_DEFAULT, SessionRule};
use crate::protocol::ProtocolList;
pub use batch::{BatchDef, ItemAnswerTemplate};
pub use content::{FolderTemplate, RouteTemplate, SqlTemplate};
pub use daily::DailyLimit;
pub use encoding::{EncodedBody, OutgoingSchema};
pub use extension::merge_extensions;
pub use formula::Formula;
pub use link::RecordLink;
pub use mail::{AttachmentTemplate, MailTemplate};
pub use parse::{parse, parse_kit, parse_with, read, read_with};
pub use reconcile::{ComparedField, ListRule, ReconcileRule, RepairRule, TakeRule};
pub use repeat::RepeatGuard;
#[doc(hidden)]
pub use sharing::SharingRole;
#[doc(hidden)]
pub use signature::HmacRule;
pub use steps::{RoleKit, StepDef, StepList, StepTarget};
pub use template::{BodyTemplate, FormattedBody, FormulaTree, PathPiece, RelativeRequest, RequestTemplate};
pub use watch::watch_folder;
pub use watch_mode::{WATCH_WITHIN_DEFAULT, WatchMode, WriteShare};

/// Default timeout for one call.
pub const TIMEOUT_DEFAULT: Duration = Duration::from_secs(10);

/// Maximum time for which a system may answer unclearly before a person is asked. An outage is not unclear.
pub const UNCLEAR_MAX: Duration = Duration::from_mins(2);

/// Default maximum of concurrent calls.
pub const CONCURRENCY_DEFAULT: u32 = 4;

/// The circuit breaker of a connector whose file has none. Its pause is short, since its author may not expect one.
const BREAKER_DEFAULT: BreakerRule = BreakerRule { failures: 10, open_for: Duration::from_secs(5) };

/// Default maximum of bytes read of an answer.
pub const RESPONSE_MAX_DEFAULT: usize = 1024 * 1024;

/// A system that Syncline calls.
#[derive(Debug, Clone)]
#[expect(clippy::struct_excessive_bools, reason = "each is a switch of its own in the file")]
pub struct ConnectorDef {
    /// The name that processes use.
    pub name: Arc<str>,
    /// The name shown to people.
    pub title: Arc<str>,
    /// The team to call when the system does not work.
    pub owner: Owner,
    /// Its urgency and criticality.
    pub class: ServiceClass,
    /// Set if it only watches what another integration writes.
    pub watch: Option<WatchMode>,
    /// The base URL.
    pub base_url: Setting,
    /// The version of the API to which it is pinned, if the end of that is known.
    #[doc(hidden)]
    pub api_version: Option<ApiVersion>,
    /// The protocols among which the base URL chooses. It may be known only where the node runs.
    pub protocols: ProtocolList,
    /// The authentication of calls.
    pub auth: ConnectorAuth,
    /// The SASL mechanism with which a password is sent, if the file names one.
    pub mechanism: Option<&'static str>,
    /// Further headers of every call, e.g. the tenant: their parts, which are joined.
    pub headers: Vec<(HeaderName, Vec<Setting>)>,
    /// Secrets in the query of every call, by name.
    pub query_secrets: Vec<(String, Setting)>,
    /// Secrets in the JSON body of every call that has a body, by name.
    pub body_secrets: Vec<(String, Setting)>,
    /// The certificate that Syncline shows.
    pub certificate: Option<ClientCertificate>,
    /// The session that it requires for calls that change something.
    pub session: Option<SessionRule>,
    /// Maximum number of concurrent calls; other effects wait in the store.
    pub concurrency: u32,
    /// Its rate limit; `None` for no limit.
    pub rate: Option<Rate>,
    /// Its daily budget of calls; `None` for no limit.
    pub daily: Option<DailyLimit>,
    /// Timeout for one call, including the answer. A call that exceeds it is uncertain.
    pub timeout: Duration,
    /// The retry policy.
    pub retry: RetryPolicy,
    /// The rule by which the circuit breaker pauses the whole connector.
    pub breaker: Option<BreakerRule>,
    /// True if the effects of one entity are sent in the order in which they were emitted.
    pub ordered: bool,
    /// True if it is a sandbox; only then may secrets have defaults.
    pub sandbox: bool,
    /// True if plain HTTP to other machines is allowed.
    pub insecure: bool,
    /// True if it may have a private address.
    pub allow_private: bool,
    /// Maximum bytes read of an answer; the rest is cut.
    pub response_max: usize,
    /// The link to the page of a record.
    pub link: Option<RecordLink>,
    /// The links to its orders, sales orders and invoices, by that kind. They may be relative to its address.
    #[doc(hidden)]
    pub links: BTreeMap<&'static str, RecordLink>,
    /// Its operations, by name.
    pub operations: BTreeMap<Arc<str>, Arc<OperationDef>>,
    /// The steps that check whether the account has all that the operations need.
    pub checks: Arc<StepList>,
    /// Its subscriptions to changes of records, by kind.
    pub subscribes: BTreeMap<Arc<str>, Arc<Subscription>>,
    /// Its reconciliation rules, one for each kind of record.
    pub reconcile: Vec<Arc<ReconcileRule>>,
    /// The operation that all its effects share, whatever they name. Set only for the built-in connectors, which call entities instead of a
    /// system.
    pub built_in: Option<Arc<OperationDef>>,
    /// The shapes of its answers.
    #[doc(hidden)]
    pub shapes: Arc<syncline_shapes::SystemShapes>,
}

impl ConnectorDef {
    /// Returns a placeholder for each secret of `auth.body`, for a request that is only shown.
    pub(crate) fn mask_body_secrets(&self) -> Vec<(String, SecretString)> {
        self.body_secrets.iter().map(|(name, _)| (name.clone(), "(secret)".into())).collect()
    }
}

/// A connector's rate limit: `calls` in `per`, and at most `burst` at once after a pause.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rate {
    /// Number of calls.
    pub calls: u32,
    /// The period for `calls`.
    pub per: Duration,
    /// Calls at once after a pause.
    pub burst: u32,
}

/// The settings of a connector's circuit breaker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BreakerRule {
    /// Failures of the connector in a row that open the breaker.
    pub failures: u32,
    /// The time for which the breaker stays open before one trial call.
    pub open_for: Duration,
}

/// A setting, written in the file or as a reference (`env:NAME`, `file:/path`).
#[derive(Clone, PartialEq, Eq)]
pub enum Setting {
    /// Literal text.
    Plain(String),
    /// A reference to a value outside the file.
    Ref {
        /// `env:NAME` or `file:/path`.
        reference: String,
        /// The value if the reference is missing or empty.
        default: Option<String>,
    },
}

/// Omits values, which may be secret.
impl fmt::Debug for Setting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Plain(_) => f.write_str("Plain(..)"),
            Self::Ref { reference, .. } => {
                f.debug_struct("Ref").field("reference", reference).finish_non_exhaustive()
            }
        }
    }
}

/// A connector's authentication scheme.
#[derive(Debug, Clone, PartialEq)]
pub enum ConnectorAuth {
    /// No authentication.
    None,
    /// HTTP Basic.
    Basic {
        /// User name.
        username: Setting,
        /// Password.
        password: Setting,
    },
    /// An API key in a header that the vendor defines.
    ApiKey {
        /// The header.
        header: HeaderName,
        /// The key.
        value: Setting,
    },
    /// A fixed bearer token.
    Bearer {
        /// The token.
        token: Setting,
    },
    /// OAuth 2.0 client credentials.
    ClientCredentials {
        /// The settings of token requests.
        client: OauthClient,
        /// Scope to ask for.
        scope: Option<String>,
    },
    /// OAuth 2.0 for a person who signs in once: an authorization code, and then refresh tokens.
    AuthorizationCode(Box<PersonSignIn>),
    /// OAuth 2.0 with a signed assertion that names the user for whom Syncline acts (RFC 7523).
    JwtBearer {
        /// The settings of token requests.
        client: OauthClient,
        /// The user for whom Syncline acts.
        subject: Setting,
        /// The settings of the assertion.
        assertion: Box<Assertion>,
        /// Scope, as a claim of the assertion.
        scope: Option<String>,
    },
    /// OAuth 1.0a: a signature of each request.
    Oauth1 {
        /// Consumer key, consumer secret, token and token secret.
        secrets: Box<[Setting; 4]>,
        /// The signature algorithm.
        hash: OauthHash,
        /// The realm of the header, e.g. `NetSuite`'s account.
        realm: Option<String>,
    },
    /// AWS Signature Version 4: a signature of each request.
    Aws {
        /// Access key and secret key.
        keys: Box<[Setting; 2]>,
        /// The session token of temporary credentials.
        session_token: Option<Setting>,
        /// The region, e.g. `eu-central-1`.
        region: String,
        /// The service, e.g. `execute-api`.
        service: String,
    },
    /// AWS Signature Version 4, with the short-lived credentials of a role.
    AwsRole(Box<WebIdentity>),
    /// HTTP Digest.
    Digest {
        /// User name.
        username: Setting,
        /// Password.
        password: Setting,
    },
    /// SSH, for SFTP.
    Ssh(Box<SshSignIn>),
    /// An HMAC of each request.
    #[doc(hidden)]
    Hmac(Box<HmacRule>),
}

/// A role of AWS that is assumed with a token from a file.
#[derive(Debug, Clone, PartialEq)]
pub struct WebIdentity {
    /// The ARN of the role.
    pub role: Setting,
    /// The path of the token's file.
    pub token_file: Setting,
    /// The address of STS; `None` for that of the region.
    pub sts_url: Option<Setting>,
    /// The region, e.g. `eu-central-1`.
    pub region: String,
    /// The service, e.g. `sqs`.
    pub service: String,
}

/// The credentials for an SFTP server.
#[derive(Debug, Clone, PartialEq)]
pub struct SshSignIn {
    /// User name.
    pub username: Setting,
    /// Password.
    pub password: Option<Setting>,
    /// The private key, in OpenSSH's format.
    pub key: Option<Setting>,
    /// The keys that the server may show, or their fingerprints.
    pub host_key: Setting,
}

/// The settings of a signed assertion (RFC 7523).
#[derive(Debug, Clone, PartialEq)]
pub struct Assertion {
    /// The private key, in PEM.
    pub key: Setting,
    /// The signature algorithm.
    pub algorithm: JwtAlgorithm,
    /// The name under which the vendor knows the key.
    pub key_id: Option<Setting>,
    /// The audience (`aud`); `None` for the token endpoint.
    pub audience: Option<Setting>,
    /// Further claims. They replace those that are made anyway; null takes one away.
    pub claims: Vec<(String, Value)>,
}

/// The certificate that a client shows, for mutual TLS.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClientCertificate {
    /// The certificate and those that lead to its root, in PEM.
    pub certificate: Setting,
    /// The private key, in PEM.
    pub key: Setting,
}

/// The settings of token requests (RFC 6749, 3.2).
#[derive(Debug, Clone, PartialEq)]
pub struct OauthClient {
    /// The token endpoint: an absolute URL, or a path after the base URL.
    pub token_url: Setting,
    /// Client id.
    pub client_id: Setting,
    /// Client secret; `None` for a public client.
    pub client_secret: Option<Setting>,
    /// An assertion instead of the secret.
    pub assertion: Option<Assertion>,
    /// The way the credentials are sent.
    pub style: CredentialStyle,
    /// True if the request is JSON instead of a form.
    pub sends_json: bool,
    /// The path of the access token in the answer; `None` for `access_token`.
    pub token_at: Option<String>,
    /// The header in which calls carry the bare token; `None` for `Authorization: Bearer`.
    pub token_header: Option<HeaderName>,
    /// Further parameters of the request. One that is sent anyway is replaced.
    pub parameters: Vec<(String, Setting)>,
}

/// The settings of a person's sign-in (RFC 6749, 4.1).
#[derive(Debug, Clone, PartialEq)]
pub struct PersonSignIn {
    /// The settings of token requests.
    pub client: OauthClient,
    /// The page at which the person signs in: an absolute URL, or a path after the base URL.
    pub authorize_url: Setting,
    /// Parameters added to the authorization URL, e.g. the scope.
    pub authorize_parameters: Vec<(String, String)>,
    /// The redirect URL: `/connect/callback` of a node, as registered with the vendor.
    pub redirect_url: Setting,
    /// The keys that seal the tokens in the store, one in each line, the newest first.
    pub sealing_key: Setting,
    /// The time for which an unused refresh token lasts, if the vendor's answers do not say it.
    pub refresh_lasts: Option<Duration>,
}

/// One operation of a system.
#[derive(Debug, Clone)]
pub struct OperationDef {
    /// The name that processes use.
    pub name: Arc<str>,
    /// The template of its request.
    pub request: RequestTemplate,
    /// Timeout for one call; `None` for the connector's.
    pub timeout: Option<Duration>,
    /// The reason why repeating a call is harmless.
    pub idempotency: Idempotency,
    /// The policy for a call that may have been applied.
    pub uncertain: UncertaintyPolicy,
    /// The time for which the system remembers an idempotency key. After that, repeating a call is no longer harmless.
    pub key_kept: Option<Duration>,
    /// True if the system is also probed before the first attempt, because it knows no key and
    /// another effect may have been applied before.
    pub ask_first: bool,
    /// Rules for reading answers; the first match wins.
    pub outcomes: Vec<OutcomeRule>,
    /// True if a 2xx answer is unclear unless a rule matches it and can read its result.
    pub is_strict: bool,
    /// The conditions that the result of a call or of its probe must meet, each with the sentence for people if it does not.
    pub expect: Vec<(Formula, Formula)>,
    /// The request that checks whether a call was applied.
    pub probe: Option<Probe>,
    /// The request that joins many of its calls.
    pub batch: Option<Arc<BatchDef>>,
    /// Its own password or token, if the system has a part that does not take the connector's.
    pub auth: Option<ConnectorAuth>,
    /// True if it changes nothing.
    pub is_read: bool,
    /// The calls of other operations that it is made of. It then has no request of its own.
    pub steps: Option<Arc<StepList>>,
    /// The type of its input, if it or its role declares one.
    pub input: Option<DataType>,
    /// The type of its result, likewise.
    pub returns: Option<DataType>,
}

impl OperationDef {
    /// Creates an operation that can be repeated freely, and whose answers are read by their status.
    pub fn new(name: Arc<str>, request: RequestTemplate) -> Self {
        Self {
            name,
            request,
            timeout: None,
            idempotency: Idempotency::Natural,
            uncertain: UncertaintyPolicy::Resend,
            key_kept: None,
            ask_first: false,
            outcomes: Vec::new(),
            is_strict: false,
            expect: Vec::new(),
            probe: None,
            batch: None,
            auth: None,
            is_read: false,
            steps: None,
            input: None,
            returns: None,
        }
    }

    /// Creates an operation of steps, each of which is safe to reach again.
    pub(crate) fn from_steps(name: Arc<str>, steps: StepList) -> Self {
        let is_read = steps.list_called().all(|(_, called)| called.is_read);
        Self { is_read, steps: Some(Arc::new(steps)), ..Self::new(name, RequestTemplate::default()) }
    }

    /// Converts an input to its type. The error says where it does not fit.
    pub(crate) fn fit_input<'v>(&self, input: &'v Value) -> Result<Cow<'v, Value>, String> {
        /// The members that a reconciliation adds to the input of a read, for itself. No type has them.
        const RECONCILE_NOTES: [&str; 2] = ["$entity", "$applies"];
        let Some(kind) = &self.input else { return Ok(Cow::Borrowed(input)) };
        let own = input.as_map().filter(|members| members.get(RECONCILE_NOTES[0]).is_some()).map(|members| {
            let own = members.iter().filter(|(name, _)| !RECONCILE_NOTES.contains(&&***name));
            Value::map(own.map(|(name, value)| (name.clone(), value.clone())))
        });
        kind.fit(own.as_ref().unwrap_or(input))
            .map(Cow::Owned)
            .map_err(|misfit| misfit.below("input").to_string())
    }

    /// Builds its request or that of its probe. The error says which part has no value, and why.
    pub(crate) fn build_request(
        &self,
        template: &RequestTemplate,
        input: &Value,
        [key, correlation_id]: [&Value; 2],
        secrets: &body_secrets::BodySecrets,
    ) -> Result<RelativeRequest, String> {
        let input = self.fit_input(input)?;
        let scope =
            Scope::new().with("input", &*input).with("key", key).with("correlation_id", correlation_id);
        template.build(&scope, secrets)
    }

    /// Returns true if an attempt must be recorded before it starts, because repeating it blindly could apply it twice.
    pub fn must_record_attempts(&self) -> bool {
        self.uncertain != UncertaintyPolicy::Resend
            || self.key_kept.is_some()
            || (self.steps.is_some() && !self.is_read)
    }

    /// Returns true if a person's retry cannot apply a call again, however late it comes.
    pub fn is_safe_to_retry(&self) -> bool {
        (self.probe.is_some() && (self.uncertain != UncertaintyPolicy::Hold || self.ask_first))
            || (self.idempotency != Idempotency::None && self.key_kept.is_none())
    }

    /// Returns the members of `input` that the operation reads, with true for those that it requires.
    /// Returns `None` if it reads `input` as a whole.
    pub fn list_inputs(&self) -> Option<BTreeMap<String, bool>> {
        let mut reads = MemberReads::of("input");
        self.visit_formulas(&mut |formula, is_optional| reads.add_expression(formula.expr(), is_optional));
        reads.members()
    }

    /// Returns true if it declares or reads this member of its input.
    pub fn has_input(&self, name: &str) -> bool {
        let is_declared =
            matches!(&self.input, Some(kind @ DataType::Shape(_)) if kind.find_part(&[name]).is_ok());
        is_declared || self.list_inputs().is_some_and(|read| read.contains_key(name))
    }

    /// Calls `see` for the expressions that make its calls and choose its outcome, with true for optional ones.
    pub(crate) fn visit_formulas(&self, see: &mut dyn FnMut(&Formula, bool)) {
        self.request.visit_formulas(see);
        if let Some(probe) = &self.probe {
            probe.request.visit_formulas(see);
        }
        if let Some(steps) = &self.steps {
            steps.visit_formulas(see);
        }
        for rule in &self.outcomes {
            see(&rule.when, false);
            rule.wait.iter().for_each(|wait| see(wait, false));
        }
        for (that, otherwise) in &self.expect {
            see(that, false);
            see(otherwise, true);
        }
    }

    /// Returns the templates of its results.
    pub(crate) fn list_results(&self) -> impl Iterator<Item = &FormulaTree> {
        let results = self.outcomes.iter().filter_map(|rule| rule.result.as_ref());
        let found = self.probe.iter().filter_map(|probe| probe.result.as_ref());
        results.chain(found).chain(self.steps.iter().filter_map(|steps| steps.result.as_ref()))
    }

    /// Returns the names of all members that its results may have. Returns `None` if an expression produces a result.
    pub fn list_outputs(&self) -> Option<BTreeSet<&str>> {
        let names: Option<Vec<_>> = self.list_results().map(FormulaTree::names).collect();
        Some(names?.into_iter().flatten().collect())
    }
}

/// The reason why repeating a call is harmless.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Idempotency {
    /// The call carries an idempotency key, and the system honours it.
    Header,
    /// The call is idempotent by nature: an upsert, a read.
    Natural,
    /// Repeating the call is not safe.
    None,
}

/// The policy for a call that may have been applied.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UncertaintyPolicy {
    /// Ask the system before trying again.
    Probe,
    /// Try again under the same key.
    Resend,
    /// Leave it to a person.
    Hold,
}

/// A rule for reading one kind of answer.
#[derive(Debug, Clone)]
pub struct OutcomeRule {
    /// The condition for the rule, over `status`, `headers`, `body`, `input`, `key` and `attempts`.
    pub when: Formula,
    /// The meaning of such an answer.
    pub is: Meaning,
    /// The result to extract, for `ok`.
    pub result: Option<FormulaTree>,
    /// An explanation for people: literal text or an expression.
    pub detail: Option<Detail>,
    /// Seconds to wait before the next call, if the answer has no `Retry-After`.
    pub wait: Option<Formula>,
}

/// An explanation for people.
#[derive(Debug, Clone)]
pub enum Detail {
    /// Literal text.
    Text(Arc<str>),
    /// Taken from the answer.
    Value(Formula),
}

/// The meaning of an answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Meaning {
    /// The effect was applied, now or by an earlier attempt.
    Ok,
    /// The system rejected the call and would reject it again.
    Failed,
    /// The call may have been applied: continue as `uncertain` says.
    Retry,
    /// The same, but a person is asked if the answers stay unclear for [`UNCLEAR_MAX`].
    Unclear,
    /// The call may have been applied, and repeating it would not tell: a person is asked at once.
    Hold,
    /// The call was not applied: try again.
    Busy,
    /// The call was not applied, and the whole connector must slow down.
    Throttled,
    /// The credentials were refused: refresh them and try once more.
    Reauthenticate,
}

/// A request that asks a system whether an effect was applied.
#[derive(Debug, Clone)]
pub struct Probe {
    /// The template of the request.
    pub request: RequestTemplate,
    /// The request that asks about many effects.
    pub batch: Option<Arc<BatchDef>>,
    /// True if the effect was applied.
    pub found: Formula,
    /// True if the effect was not applied.
    pub absent: Formula,
    /// True if the system is still working on the effect. If none of the three conditions is true, the answer is unclear.
    pub pending: Option<Formula>,
    /// The result to extract if the effect was applied.
    pub result: Option<FormulaTree>,
    /// The time to wait after an attempt until the answer is reliable.
    pub after: Duration,
    /// The connector's own rules for answers that report an error. Such an answer is neither found nor absent, whatever its status.
    pub refusals: Vec<OutcomeRule>,
    /// The type of its operation's result, if that has one.
    pub returns: Option<DataType>,
    /// The conditions that its operation's result must meet.
    pub expect: Vec<(Formula, Formula)>,
    /// True if its connector is `strict`.
    pub is_strict: bool,
}

impl Setting {
    /// Returns the value that the file has, which the environment may replace.
    pub fn as_written(&self) -> Option<&str> {
        match self {
            Self::Plain(text) | Self::Ref { default: Some(text), .. } => Some(text),
            Self::Ref { default: None, .. } => None,
        }
    }
}
