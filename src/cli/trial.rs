//! `syncline connectors try`: makes one call and shows request, answer and the result that a process would get.

use std::borrow::Cow;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use http::{HeaderMap, HeaderValue};
use serde_json::json;
use serde_json::value::RawValue;
use syncline_actors::value::Value;
use syncline_base::clock::SystemClock;
use syncline_connector::contract::{ConnectorAuth, ConnectorDef, Setting};
use syncline_connector::http::wire::SystemWire;
use syncline_connector::step_run::StepCall;
use syncline_connector::trial::{
    Trial, TrialDeps, TrialError, TrialSession, sign_in_once, try_operation_among, use_access_token,
};
use syncline_connector::{find_address, read_reference};
use syncline_integration::Integration;
use syncline_integration::packages::{AdviceSubject, PackageAdvice};

use super::output::{Printer, note};
use super::paint::Style;
use super::progress::ProgressLine;
use super::{CliError, config_dir};
use crate::integration;

const EXAMPLES: &str = "\
Examples:
  syncline connectors try erp get_item '{\"sku\": \"SKU-100\"}'

  # show the request, send nothing
  syncline connectors try erp create_invoice '{…}' --dry-run

The call is real, and goes to the address in the connector's file. Secrets are read from where the file says.";

/// Maximum number of characters shown of a body.
const SHOWN_MAX: usize = 4_000;

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Args {
    #[command(flatten)]
    target: TrialTarget,
    /// The operation.
    operation: String,
    /// Its input, as JSON.
    #[arg(default_value = "{}")]
    input: String,
    /// Show the request without credentials, and send nothing.
    #[arg(long, conflicts_with = "sign_in")]
    dry_run: bool,
}

/// The connector that a command calls without a node.
#[derive(Debug, clap::Args)]
pub(super) struct TrialTarget {
    /// The connector's name.
    pub(super) name: String,
    #[command(flatten)]
    sign_in: SignInOptions,
    /// The integration's directory.
    #[arg(long, value_name = "DIR", default_value_os_t = config_dir())]
    pub(super) config_dir: PathBuf,
}

/// The ways to sign in without a node.
#[derive(Debug, clap::Args)]
pub(super) struct SignInOptions {
    /// Sign in with your browser for this command, if the system needs a person.
    #[arg(long, conflicts_with = "access_token")]
    sign_in: bool,
    /// An access token to use instead of signing in, by reference: `env:NAME` or `file:/path`.
    #[arg(long, value_name = "REF")]
    access_token: Option<String>,
}

impl SignInOptions {
    /// Signs a person in to a connector's system, if that is asked for.
    pub(super) async fn apply(&self, contract: &mut ConnectorDef, wire: &SystemWire) -> Result<(), CliError> {
        let token = match &self.access_token {
            Some(reference) => {
                let unset = || {
                    CliError::input("`--access-token` refers to nothing")
                        .fix("write `env:NAME` or `file:/path`, and set it")
                };
                Some(Setting::Plain(read_reference(reference).ok_or_else(unset)?))
            }
            None if self.sign_in => Some(
                sign_in_once(contract, &to_deps(wire, false), ask_person)
                    .await
                    .map_err(|error| to_failure(&error))?,
            ),
            None => None,
        };
        if let Some(token) = token {
            use_access_token(contract, token).map_err(|error| to_failure(&error))?;
        }
        Ok(())
    }
}

/// Loads an integration that has no mistakes.
pub(super) fn load_checked(folder: &Path) -> Result<Integration, CliError> {
    let read = integration::load(folder).map_err(|error| CliError::input(error.to_string()))?;
    let refuse =
        || CliError::input(format!("the integration has mistakes:\n\n{}", read.problems.render(&read.texts)));
    read.integration.ok_or_else(refuse)
}

impl TrialTarget {
    /// Loads the integration, which has the connector, and signs a person in if that is asked for.
    pub(super) async fn load(&self, wire: &SystemWire) -> Result<Integration, CliError> {
        let mut integration = load_checked(&self.config_dir)?;
        let known = integration.connectors.keys().map(|name| &**name).collect::<Vec<_>>().join(", ");
        let contract = integration.connectors.get_mut(&*self.name).ok_or_else(|| {
            CliError::input(format!("there is no connector `{}`", self.name))
                .fix(format!("name one of {known}"))
        })?;
        self.sign_in.apply(contract, wire).await?;
        Ok(integration)
    }
}

pub(super) fn open_wire() -> Result<SystemWire, CliError> {
    SystemWire::new().map_err(|error| CliError::internal(error.to_string()))
}

pub(super) fn to_deps(wire: &SystemWire, is_dry: bool) -> TrialDeps<'_, fn(&str) -> Option<String>> {
    TrialDeps { lookup: read_reference, wire, clock: Arc::new(SystemClock), is_dry }
}

pub(super) async fn run(args: Args, out: Printer) -> Result<(), CliError> {
    let input = Value::from_json(args.input.as_bytes(), args.input.len())
        .map_err(|error| CliError::input(format!("the input is not JSON: {error}")))?;
    let wire = open_wire()?;
    let integration = args.target.load(&wire).await?;
    let connectors = &integration.connectors;
    let (contract, deps) = (&connectors[args.target.name.as_str()], to_deps(&wire, args.dry_run));
    let progress = ProgressLine::start(format!("calling {}", contract.name));
    if let Some(operation) = contract
        .operations
        .get(args.operation.as_str())
        .filter(|found| found.steps.is_some() && !args.dry_run)
    {
        let call = StepCall {
            connector: contract.name.clone(),
            operation: operation.clone(),
            input,
            path: String::new(),
        };
        let ended = TrialSession::new(connectors, deps).run(&call).await;
        drop(progress);
        let ended = ended.map_err(|error| explain_failure(&error, &integration, &contract.name))?;
        return show_steps(&ended.map_err(|why| reword(&why, &integration, &contract.name)), out);
    }
    let trial = try_operation_among(contract, connectors, &args.operation, &input, deps).await;
    drop(progress);
    let trial = trial.map_err(|error| explain_failure(&error, &integration, &contract.name))?;
    show(&trial, out)?;
    let is_ok = trial.answer.as_ref().is_none_or(|answer| answer.meaning == "ok");
    if is_ok { Ok(()) } else { Err(CliError::Reported) }
}

/// Shows how an operation with steps has ended.
fn show_steps(ended: &Result<Value, String>, out: Printer) -> Result<(), CliError> {
    #[derive(serde::Serialize)]
    struct StepsReport {
        result: Box<RawValue>,
    }
    let result = ended.as_ref().map_err(CliError::general)?.to_json();
    let report = StepsReport {
        result: RawValue::from_string(result).map_err(|error| CliError::internal(error.to_string()))?,
    };
    out.print_report(&report, |report| format!("{}\n{}", out.paint(Style::Good, "ok"), report.result))
}

/// Shows where to sign in, and reads the address at which the browser ends.
fn ask_person(url: &str) -> String {
    note(
        "Open this address and sign in. Then paste the address at which your browser ends, whatever its page says:",
    );
    note(url);
    std::io::stdin().lines().next().and_then(Result::ok).unwrap_or_default()
}

/// Rewords a message about a connector, so that it names the user's own files.
pub(super) fn reword(text: &str, integration: &Integration, connector: &str) -> String {
    PackageAdvice::new(integration).reword(&cut_web_page(text), AdviceSubject::Connector(connector))
}

/// Replaces the HTML with which a message ends by the page's title.
pub(super) fn cut_web_page(text: &str) -> Cow<'_, str> {
    let lower = text.to_ascii_lowercase();
    let Some(at) = ["<!doctype html", "<html"].iter().filter_map(|mark| lower.find(mark)).min() else {
        return text.into();
    };
    let title = lower.find("<title>").and_then(|start| text[start + "<title>".len()..].split_once('<'));
    let title = title.map_or_default(|(title, _)| format!(" \"{}\"", title.trim()));
    format!("{}a web page{title}", &text[..at]).into()
}

/// Names the variables or files from which settings are read.
fn name_references<'c>(settings: impl IntoIterator<Item = &'c Setting>) -> Option<String> {
    let mut names = Vec::new();
    for setting in settings {
        let Setting::Ref { reference, .. } = setting else { continue };
        let name = reference.strip_prefix("env:").unwrap_or(reference);
        if !names.contains(&name) {
            names.push(name);
        }
    }
    (!names.is_empty()).then(|| names.join(", "))
}

fn list_credentials(auth: &ConnectorAuth) -> Vec<&Setting> {
    match auth {
        ConnectorAuth::Basic { username, password } | ConnectorAuth::Digest { username, password } => {
            vec![username, password]
        }
        ConnectorAuth::ApiKey { value: key, .. } | ConnectorAuth::Bearer { token: key } => vec![key],
        ConnectorAuth::ClientCredentials { client, .. } | ConnectorAuth::JwtBearer { client, .. } => {
            let parameters = client.parameters.iter().map(|(_, value)| value);
            std::iter::once(&client.client_id).chain(&client.client_secret).chain(parameters).collect()
        }
        ConnectorAuth::Oauth1 { secrets, .. } => secrets.iter().collect(),
        ConnectorAuth::Aws { keys, .. } => keys.iter().collect(),
        ConnectorAuth::Hmac(rule) => rule.key_id.iter().chain([&rule.secret]).collect(),
        _ => Vec::new(),
    }
}

/// Says which of the user's settings to check after a call without a usable answer.
fn advise_on_access(why: &str, contract: &ConnectorDef) -> String {
    let own = contract.operations.values().filter_map(|operation| operation.auth.as_ref());
    let credentials = name_references(std::iter::once(&contract.auth).chain(own).flat_map(list_credentials));
    let credentials = credentials.map(|names| format!("check the credentials in {names}"));
    // The rest of an address may hold a secret.
    let url = find_address(contract, &read_reference).and_then(|address| reqwest::Url::parse(&address).ok());
    let host = url.and_then(|url| Some(format!("{}:{}", url.host_str()?, url.port_or_known_default()?)));
    let origin = name_references([&contract.base_url]).unwrap_or_else(|| "`base_url`".to_owned());
    let address = format!(
        "check that {} can be reached at {}, which is set in {origin}",
        contract.title,
        host.as_deref().unwrap_or("its address")
    );
    match credentials {
        Some(credentials) if why.starts_with("the credentials were refused") => credentials,
        // A failed call begins with its operation. A failed request for a token may have either cause.
        Some(credentials) if !why.starts_with('`') => format!("{credentials}, and {address}"),
        _ => address,
    }
}

pub(super) fn explain_failure(error: &TrialError, integration: &Integration, connector: &str) -> CliError {
    let text = match error {
        TrialError::Settings(_) => PackageAdvice::new(integration).reword_lines(&error.to_string()),
        _ => reword(&error.to_string(), integration, connector),
    };
    match (error, integration.connectors.get(connector)) {
        (TrialError::NoAnswer(why), Some(contract)) => {
            classify_failure(error, text).fix(advise_on_access(why, contract))
        }
        _ => classify_failure(error, text),
    }
}

fn to_failure(error: &TrialError) -> CliError {
    classify_failure(error, error.to_string())
}

fn classify_failure(error: &TrialError, text: String) -> CliError {
    match error {
        TrialError::NoAnswer(_) => CliError::refusal(text),
        TrialError::NeedsPerson(_) => {
            CliError::input(text).fix("add --sign-in to sign in for this call, or --access-token env:NAME")
        }
        _ => CliError::input(text),
    }
}

fn show(trial: &Trial, out: Printer) -> Result<(), CliError> {
    if out.is_json() {
        return out.print_report(&to_json(trial), |_| String::new());
    }
    let mut text = out.paint(Style::Bold, &format!("{} {}", trial.method, trial.url));
    write_message(&mut text, &trial.headers, &trial.body);
    if let Some(answer) = &trial.answer {
        let _ = write!(text, "\n\n{}", out.paint(Style::Bold, &format!("answered {}", answer.status)));
        write_message(&mut text, &answer.headers, &answer.body);
        let style = if answer.meaning == "ok" { Style::Good } else { Style::Bad };
        let _ = write!(text, "\n\n{}", out.paint(style, answer.meaning));
        if !answer.detail.is_empty() {
            let _ = write!(text, ": {}", answer.detail);
        }
        if let Some(wait) = answer.wait {
            let _ = write!(text, "\nwait: {} s before the next attempt", wait.as_secs_f64());
        }
        if let Some(result) = &answer.result {
            let _ = write!(text, "\nresult: {}", indent(result.to_json().as_bytes()));
        }
    }
    out.print_text(&text)
}

/// Returns a header's value, unless it is secret.
fn show_value(value: &HeaderValue) -> Cow<'_, str> {
    if value.is_sensitive() { "(secret)".into() } else { String::from_utf8_lossy(value.as_bytes()) }
}

fn write_message(text: &mut String, headers: &HeaderMap, body: &[u8]) {
    for (name, value) in headers {
        let _ = write!(text, "\n  {name}: {}", show_value(value));
    }
    if !body.is_empty() {
        let _ = write!(text, "\n\n{}", indent(body));
    }
}

/// Formats a body for display: indents JSON, and truncates long text.
fn indent(body: &[u8]) -> String {
    let text = String::from_utf8_lossy(body);
    let text = match serde_json::from_str::<&RawValue>(&text) {
        Ok(_) => super::json::indent(&text),
        Err(_) => text.into_owned(),
    };
    let mut shown: String = text.chars().take(SHOWN_MAX).collect();
    if shown.len() < text.len() {
        let _ = write!(shown, "… ({} bytes)", body.len());
    }
    shown
}

fn to_json(trial: &Trial) -> serde_json::Value {
    let headers = |headers: &HeaderMap| -> serde_json::Map<_, _> {
        headers.iter().map(|(name, value)| (name.to_string(), json!(show_value(value)))).collect()
    };
    let answer = trial.answer.as_ref().map(|answer| {
        let result = answer.result.as_ref().and_then(|value| RawValue::from_string(value.to_json()).ok());
        json!({
            "status": answer.status,
            "headers": headers(&answer.headers),
            "body": String::from_utf8_lossy(&answer.body),
            "meaning": answer.meaning,
            "detail": *answer.detail,
            "result": result,
            "wait_seconds": answer.wait.map(|wait| wait.as_secs_f64()),
        })
    });
    json!({
        "request": {
            "method": trial.method,
            "url": trial.url,
            "headers": headers(&trial.headers),
            "body": String::from_utf8_lossy(&trial.body),
        },
        "answer": answer,
    })
}
