//! The HTTP client for a node's API; turns its errors into messages for people.

use std::time::Duration;

use reqwest::{Method, StatusCode, Url};
use secrecy::ExposeSecret as _;
use serde::Serialize;
use serde::de::DeserializeOwned;
use syncline_base::clock::{Backoff, SystemClock};
use syncline_base::guard::{self, own};
use syncline_base::secret::SecretRef;
use syncline_base::trust::list_hidden_roots;
use syncline_base::variables::read_variable;

use super::CliError;
use super::failure::Explanation;
use super::progress::ProgressLine;

/// Time for one request.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Time for a streamed answer of any size.
pub(super) const LONG: Duration = Duration::from_hours(24);

/// The advice shown when there is no valid token.
const TOKEN_FIX: &str = "pass a token with --token env:NAME or --token file:/path. If auth.tokens is empty, the token is in the node's data directory";

/// The node to connect to, and the access token.
#[derive(Debug, Clone, clap::Args)]
pub(super) struct NodeOptions {
    /// The node's address. To trust more certificates than the system's, name a PEM file in `SYNCLINE_CA`.
    #[arg(
        long,
        value_name = "URL",
        env = "SYNCLINE_NODE",
        default_value = "http://127.0.0.1:7171",
        global = true
    )]
    node: String,
    /// The access token, by reference: `env:NAME` or `file:/path`. Default: the token in `SYNCLINE_TOKEN`, or that of your own node on
    /// this machine.
    #[arg(long, value_name = "REF", env = "SYNCLINE_TOKEN_REF", global = true)]
    token: Option<SecretRef>,
}

impl NodeOptions {
    pub(super) fn new(node: &str, token: Option<SecretRef>) -> Self {
        Self { node: node.to_owned(), token }
    }

    /// Returns true if the user has named a token.
    pub(super) fn has_token(&self) -> bool {
        self.token.is_some() || token_from_environment().is_some()
    }
}

/// A connection to a node's API.
#[derive(Debug, Clone)]
pub(super) struct Client {
    http: reqwest::Client,
    base: Url,
    token: Option<SecretRef>,
}

/// Creates an HTTP client that follows no redirects, ignores proxy variables, and also trusts the certificates in `SYNCLINE_CA`.
pub(super) fn build_http_client() -> Result<reqwest::Client, CliError> {
    let name = "SYNCLINE_CA";
    let certificates = match std::env::var_os(name).filter(|path| !path.is_empty()) {
        None => Vec::new(),
        Some(path) => {
            let wrong = |error: &dyn std::error::Error| {
                CliError::input(format!("{name}: {} cannot be used: {error}", path.display()))
                    .fix("name a PEM file")
            };
            let pem = std::fs::read(&path).map_err(|error| wrong(&error))?;
            reqwest::Certificate::from_pem_bundle(&pem).map_err(|error| wrong(&error))?
        }
    };
    // A second installation answers with the first provider, which is the same one.
    syncline_base::trust::install_provider();
    let client =
        reqwest::Client::builder().redirect(reqwest::redirect::Policy::none()).no_proxy().timeout(TIMEOUT);
    let hidden = list_hidden_roots().iter().filter_map(|root| reqwest::Certificate::from_der(root).ok());
    let client = client.tls_certs_merge(hidden.chain(certificates));
    client.build().map_err(|error| CliError::internal(format!("cannot set up HTTP: {error}")))
}

/// Returns a reference to the token in `SYNCLINE_TOKEN`, if it is set.
fn token_from_environment() -> Option<SecretRef> {
    let name = "SYNCLINE_TOKEN";
    read_variable(name).filter(|token| !token.is_empty()).map(|_token| SecretRef::Env(name.to_owned()))
}

/// Returns the token of a node that this user runs on this machine.
fn token_of_own_node(base: &Url) -> Option<SecretRef> {
    let is_here = guard::is_loopback(base.host_str()?);
    if is_here { own::find(base.port_or_known_default()?) } else { None }
}

impl Client {
    pub(super) fn new(to: &NodeOptions) -> Result<Self, CliError> {
        let base = Url::parse(&to.node)
            .ok()
            .filter(|url| matches!(url.scheme(), "http" | "https") && !url.cannot_be_a_base())
            .ok_or_else(|| {
                CliError::input(format!("`{}` is not an address", to.node))
                    .fix("write --node http://127.0.0.1:7171")
            })?;
        let token = to.token.clone().or_else(token_from_environment).or_else(|| token_of_own_node(&base));
        Ok(Self { http: build_http_client()?, base, token })
    }

    /// Returns a link that signs a browser in as the bearer of the token.
    pub(super) fn fetch_sign_in_link(&self) -> Result<String, CliError> {
        let Some(token) = &self.token else {
            return Err(CliError::input(format!("there is no token for {}", self.base)).fix(TOKEN_FIX));
        };
        let token = token.resolve().map_err(|error| CliError::input(error.to_string()))?;
        Ok(guard::sign_in_link(self.base.as_str(), &token, &SystemClock))
    }

    /// Sends a GET request. `path` holds the segments of the URL's path; each is escaped.
    pub(super) async fn get<T: DeserializeOwned>(
        &self,
        path: &[&str],
        query: &[(&str, &str)],
    ) -> Result<T, CliError> {
        self.ask::<(), T>(Method::GET, path, query, None).await
    }

    /// Sends a GET request whose answer is text.
    pub(super) async fn get_text(&self, path: &[&str]) -> Result<String, CliError> {
        let (status, bytes) = self.exchange(self.request(Method::GET, path, &[])?).await?;
        if status.is_success() {
            Ok(String::from_utf8_lossy(&bytes).into_owned())
        } else {
            Err(to_failure(status, &bytes))
        }
    }

    /// Opens a page, as a browser does. The answer is only checked for success.
    pub(super) async fn visit(&self, path: &[&str], query: &[(&str, &str)]) -> Result<(), CliError> {
        let (status, _page) = self.exchange(self.request(Method::GET, path, query)?).await?;
        if status.is_success() {
            return Ok(());
        }
        let why = format!(
            "the node refuses the address ({status}): it is not complete, too old, or was used before"
        );
        Err(CliError::general(why).fix("run the command again without --answer, and sign in"))
    }

    /// Like [`Self::get`], for work that grows with the store.
    pub(super) async fn get_slow<T: DeserializeOwned>(
        &self,
        path: &[&str],
        query: &[(&str, &str)],
    ) -> Result<T, CliError> {
        self.ask_with_retries(Method::GET, path, query, Vec::new(), (LONG, Duration::ZERO)).await
    }

    /// Like [`Self::post`], for work that grows with the store.
    pub(super) async fn post_slow<T: DeserializeOwned>(
        &self,
        path: &[&str],
        body: &impl Serialize,
    ) -> Result<T, CliError> {
        let body = serde_json::to_vec(body).map_err(|error| CliError::internal(error.to_string()))?;
        self.ask_with_retries(Method::POST, path, &[], body, (LONG, Duration::ZERO)).await
    }

    pub(super) async fn post<B: Serialize, T: DeserializeOwned>(
        &self,
        path: &[&str],
        body: &B,
    ) -> Result<T, CliError> {
        self.ask(Method::POST, path, &[], Some(body)).await
    }

    /// Posts `body`, and retries for `patience` while the node is unreachable or busy. Only for requests that may be repeated.
    pub(super) async fn post_with_retries<T: DeserializeOwned>(
        &self,
        path: &[&str],
        query: &[(&str, &str)],
        body: Vec<u8>,
        patience: Duration,
    ) -> Result<T, CliError> {
        self.ask_with_retries(Method::POST, path, query, body, (TIMEOUT, patience)).await
    }

    /// Does the same with a whole file, for which the node may need long.
    pub(super) async fn post_file<T: DeserializeOwned>(
        &self,
        path: &[&str],
        query: &[(&str, &str)],
        file: Vec<u8>,
        patience: Duration,
    ) -> Result<T, CliError> {
        self.ask_with_retries(Method::POST, path, query, file, (LONG, patience)).await
    }

    /// Sends a GET request, and retries for `patience` while the node is unreachable or busy.
    pub(super) async fn get_with_retries<T: DeserializeOwned>(
        &self,
        path: &[&str],
        patience: Duration,
    ) -> Result<T, CliError> {
        self.ask_with_retries(Method::GET, path, &[], Vec::new(), (TIMEOUT, patience)).await
    }

    async fn ask_with_retries<T: DeserializeOwned>(
        &self,
        method: Method,
        path: &[&str],
        query: &[(&str, &str)],
        body: Vec<u8>,
        (timeout, patience): (Duration, Duration),
    ) -> Result<T, CliError> {
        let body = bytes::Bytes::from(body);
        let mut backoff = Backoff::new(Duration::from_millis(100), Duration::from_secs(5));
        let mut waited = Duration::ZERO;
        loop {
            let request = self.request(method.clone(), path, query)?.body(body.clone()).timeout(timeout);
            let failure = match self.exchange(request).await {
                Ok((status, bytes)) if status.is_success() => return self.read(&bytes),
                Ok((status, bytes)) if !matches!(status.as_u16(), 429 | 502 | 503 | 504) => {
                    return Err(to_failure(status, &bytes));
                }
                Ok((status, bytes)) => to_failure(status, &bytes),
                Err(failure) => failure,
            };
            if waited >= patience {
                return Err(failure);
            }
            waited += backoff.wait().await;
        }
    }

    /// Sends a POST request whose answer is streamed.
    pub(super) async fn stream(&self, path: &[&str]) -> Result<ResponseStream, CliError> {
        self.stream_with(path, &[], Vec::new()).await
    }

    /// Like [`Self::stream`], with a query and a body.
    pub(super) async fn stream_with(
        &self,
        path: &[&str],
        query: &[(&str, &str)],
        body: Vec<u8>,
    ) -> Result<ResponseStream, CliError> {
        let request = self.request(Method::POST, path, query)?.body(body).timeout(LONG);
        let response =
            request.send().await.map_err(|error| explain_unreachable(self.base.as_str(), &error))?;
        if response.status().is_success() {
            return Ok(ResponseStream(response));
        }
        let status = response.status();
        let bytes =
            response.bytes().await.map_err(|error| explain_unreachable(self.base.as_str(), &error))?;
        Err(to_failure(status, &bytes))
    }

    async fn ask<B: Serialize, T: DeserializeOwned>(
        &self,
        method: Method,
        path: &[&str],
        query: &[(&str, &str)],
        body: Option<&B>,
    ) -> Result<T, CliError> {
        let mut request = self.request(method, path, query)?;
        if let Some(body) = body {
            request = request.json(body);
        }
        let (status, bytes) = self.exchange(request).await?;
        if status.is_success() { self.read(&bytes) } else { Err(to_failure(status, &bytes)) }
    }

    fn request(
        &self,
        method: Method,
        path: &[&str],
        query: &[(&str, &str)],
    ) -> Result<reqwest::RequestBuilder, CliError> {
        let mut url = self.base.clone();
        url.path_segments_mut()
            .map_err(|()| CliError::input(format!("`{}` is not an address", self.base)))?
            .pop_if_empty()
            .extend(path);
        let mut request = self.http.request(method, url).query(query);
        if let Some(token) = &self.token {
            let token = token.resolve().map_err(|error| CliError::input(error.to_string()))?;
            request = request.bearer_auth(token.expose_secret());
        }
        Ok(request)
    }

    async fn exchange(
        &self,
        request: reqwest::RequestBuilder,
    ) -> Result<(StatusCode, bytes::Bytes), CliError> {
        let _waiting = ProgressLine::start(format!("waiting for {}", self.base));
        let response =
            request.send().await.map_err(|error| explain_unreachable(self.base.as_str(), &error))?;
        let status = response.status();
        let bytes =
            response.bytes().await.map_err(|error| explain_unreachable(self.base.as_str(), &error))?;
        Ok((status, bytes))
    }

    fn read<T: DeserializeOwned>(&self, bytes: &[u8]) -> Result<T, CliError> {
        serde_json::from_slice(bytes).map_err(|error| {
            CliError::refusal(format!("{} sent an answer that cannot be read: {error}", self.base)).fix(
                "check that --node is the address of a node, and that its version is that of this program",
            )
        })
    }

    /// Sends a command with a new idempotency key.
    pub(super) async fn send_command(
        &self,
        entity: &str,
        command: &str,
        data: impl Serialize,
    ) -> Result<syncline_api::MessageOutcome, CliError> {
        /// The body of the request. It is not built from JSON values, which would round numbers.
        #[derive(Serialize)]
        struct Body<'b, D> {
            entity: &'b str,
            command: &'b str,
            data: D,
        }
        let key = format!("cli-{:016x}", syncline_base::clock::seed());
        let body = Body { entity, command, data };
        let request = self.request(Method::POST, &["v1", "commands"], &[])?;
        let (status, bytes) = self.exchange(request.header("Idempotency-Key", key).json(&body)).await?;
        if status.is_success() { self.read(&bytes) } else { Err(to_failure(status, &bytes)) }
    }
}

/// A streamed answer.
pub(super) struct ResponseStream(reqwest::Response);

impl ResponseStream {
    /// Returns the next part; none at the end.
    pub(super) async fn next(&mut self) -> Result<Option<bytes::Bytes>, CliError> {
        let part = self.0.chunk().await;
        part.map_err(|error| {
            CliError::refusal(format!("the node ended the answer early: {error}"))
                .fix("look at the node's log")
        })
    }
}

/// Explains why there is no answer from `at`, and what to do.
pub(super) fn explain_unreachable(at: &str, error: &reqwest::Error) -> CliError {
    if error.is_timeout() {
        return CliError::refusal(format!("{at} did not answer in {} seconds", TIMEOUT.as_secs()))
            .fix("try again; if it lasts, look at the node's log");
    }
    let mut cause: &dyn std::error::Error = error;
    while let Some(deeper) = cause.source() {
        cause = deeper;
    }
    if error.is_connect() {
        return CliError::refusal(format!("nothing answers at {at} ({cause})"))
            .fix("start a node (`syncline run`), or name another with --node");
    }
    CliError::refusal(format!("{at}: {cause}"))
}

/// Turns a problem document (RFC 9457) into a failure.
fn to_failure(status: StatusCode, body: &[u8]) -> CliError {
    let problem: serde_json::Value = serde_json::from_slice(body).unwrap_or_default();
    let text = |key: &str| problem.get(key).and_then(serde_json::Value::as_str);
    let message = match (text("title"), text("detail")) {
        (Some(title), Some(detail)) => format!("{title}: {detail}"),
        (Some(one), None) | (None, Some(one)) => one.to_owned(),
        (None, None) => format!("the node answers {status}"),
    };
    let why = Explanation {
        problem: text("type").and_then(|kind| kind.split_once('#')).map(|(_, name)| name.to_owned()),
        status: Some(status.as_u16()),
        ..message.into()
    };
    match status.as_u16() {
        401 => CliError::Refused(why).fix(TOKEN_FIX),
        400 | 422 => CliError::Input(why),
        404 | 409 => CliError::Failed(why),
        _ => CliError::Refused(why),
    }
}

/// Splits the id of an entity into the two parts of its address in the API.
pub(super) fn split_id(id: &str) -> Result<(&str, &str), CliError> {
    id.split_once('/').ok_or_else(|| {
        CliError::input(format!("`{id}` is not a full id")).fix("write kind/key, e.g. order/SO-1001")
    })
}
