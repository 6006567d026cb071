//! Parses contracts from YAML: compiles every expression once, and reports every mistake with its place and fix.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use http::{HeaderName, HeaderValue};
use syncline_expr::reading;
use syncline_expr::subscription::{self, Subscription};
use syncline_model::builtin::CONNECTION;
use syncline_model::builtin::letter::ENTITY;
use syncline_model::class::ServiceClass;
use syncline_model::document::{Fields, Item, Problems, Reader, Spanned, suggest};
use syncline_model::id::check_kind;
use syncline_model::time::retry::RetryPolicy;
use syncline_shapes::{DocumentDoor, SystemShapes};

use super::{
    BreakerRule, CONCURRENCY_DEFAULT, ConnectorDef, DailyLimit, LASTS_DEFAULT, OperationDef, OutcomeRule,
    RESPONSE_MAX_DEFAULT, Rate, RecordLink, SessionRule, Setting, StepList, TIMEOUT_DEFAULT,
};
use crate::http::address::check_address;
use crate::protocol::{AddressPolicy, CallFamily, Protocol, ProtocolList, is_sql_server};

mod answer;
mod api_version;
mod auth;
mod batch;
mod daily;
mod doubts;
mod encoding;
mod expressions;
mod files;
mod markup;
mod money;
mod operation;
mod publish;
mod request;
mod sql;
mod steps;
mod types;
mod watch_mode;

use answer::parse_outcome;
use auth::parse_auth;
use operation::parse_operation;
use request::TemplateFormats;
use steps::StepParser;
pub use steps::parse_kit;

/// The names available to expressions in a request.
const CALL_NAMES: [&str; 3] = ["input", "key", "correlation_id"];

/// The names available to expressions about an answer.
const ANSWER_NAMES: [&str; 6] = ["status", "headers", "body", "input", "key", "attempts"];

/// The condition that an answer has a status of success.
const IS_SUCCESS: &str = "status >= 200 && status < 300";

/// Default wait after an attempt until a probe is reliable.
const PROBE_AFTER_DEFAULT: Duration = Duration::from_secs(2);

/// Parses the contract of a system that speaks HTTP. See [`read_with`].
pub fn read(file: &str, text: &str) -> Result<ConnectorDef, Problems> {
    read_with(file, text, ProtocolList::HTTP_ONLY)
}

/// Parses a contract from text.
///
/// # Errors
///
/// Returns all problems, including warnings, if at least one is an error. A contract that only has warnings is returned without them.
pub fn read_with(file: &str, text: &str, protocols: ProtocolList) -> Result<ConnectorDef, Problems> {
    let reader = Reader::default();
    let connector =
        reader.read(file, text).and_then(|node| parse_with(&Item::root(&node, &reader), protocols));
    let problems = reader.into_problems();
    match connector {
        Some(connector) if !problems.is_fatal() => Ok(connector),
        _ => Err(problems),
    }
}

/// Parses the contract of a system that speaks HTTP. See [`parse_with`].
pub fn parse(root: &Item<'_>) -> Option<ConnectorDef> {
    parse_with(root, ProtocolList::HTTP_ONLY)
}

/// Parses a contract. Mistakes are reported to the item's reader; returns `None` if they leave no usable contract.
pub fn parse_with(root: &Item<'_>, protocols: ProtocolList) -> Option<ConnectorDef> {
    let mut fields = root.fields()?;
    let switches = Switches {
        sandbox: fields.boolean("sandbox", false),
        insecure: fields.boolean("insecure", false),
        allow_private: fields.boolean("allow_private", false),
    };
    let name = fields.text("connector").and_then(|name| check_name(root, name));
    let title = fields.optional_text("title").map(|title| title.value);
    let class = fields.optional_map("class").map_or_default(ServiceClass::read);
    let watch = watch_mode::parse(&mut fields);
    let owner = fields.map("owner").map(reading::parse_owner);
    let base_url = fields.require("base_url").and_then(|item| parse_base_url(&item, switches, protocols));
    let auth = fields.require("auth").map_or_default(|item| parse_auth(&item, switches));
    let session = fields.optional_map("session").and_then(parse_session);
    if session.is_some() && auth.signs_requests() {
        let fix = "delete `session`, or choose another scheme";
        root.refuse("a request that is signed cannot have a `session`", fix);
    }
    let limits = fields.optional_map("limits").map_or((CONCURRENCY_DEFAULT, None, None), parse_limits);
    let timeout =
        fields.optional("timeout").and_then(|item| parse_positive_duration(&item)).unwrap_or(TIMEOUT_DEFAULT);
    let retry = fields.optional_map("retry").map_or_else(RetryPolicy::default, parse_retry);
    let breaker = fields.optional_map("breaker").map_or(Some(super::BREAKER_DEFAULT), parse_breaker);
    let api_version = fields.optional_map("api_version").and_then(api_version::parse);
    let ordered = fields.boolean("ordered", false);
    let response_max =
        fields.optional("response_max").and_then(|item| item.number_within(1_usize..=64 << 20));
    let link = fields.optional("link").and_then(|item| RecordLink::read(&item));
    let links = fields.optional_map("links").map_or_default(RecordLink::read_by_kind);
    // The node reads this file, and checks the statements against it.
    fields.optional_text("schema");
    types::pass_over_objects(&mut fields);
    let formats = TemplateFormats::parse(&mut fields, &TemplateFormats::default());
    let aws_service = auth.auth.as_ref().and_then(super::ConnectorAuth::aws_service);
    let spec = base_url
        .as_ref()
        .and_then(|url| protocols.find(url.as_written().unwrap_or_default(), aws_service))
        .map(Protocol::spec);
    let is_read = spec.is_some_and(|spec| {
        spec.broker.is_some() || matches!(spec.takes, CallFamily::Files | CallFamily::Mailboxes)
    });
    let outcomes: Vec<_> = fields.optional_list("outcomes").iter().filter_map(parse_outcome).collect();
    let (connector, is_strict) = (name.as_deref().unwrap_or_default(), fields.boolean("strict", false));
    let defaults = OperationDefaults { connector, formats, switches, outcomes, is_strict };
    let (operations, checks) = parse_operations(&mut fields, &defaults, is_read);
    if let (Some(_), Some(scheme)) = (base_url.as_ref().and_then(Setting::as_written), &auth.auth) {
        publish::check(root, spec, scheme, auth.certificate.is_some());
    }
    let team = owner.as_ref().map_or_default(|owner| owner.team.clone());
    let subscribes =
        parse_subscriptions(fields.optional_entries("subscribes"), name.as_deref(), &team, &operations);
    let reconcile = super::reconcile::read(&mut fields);
    let shapes = SystemShapes::parse(fields.optional("may_change").as_ref(), DocumentDoor::Answers);
    fields.finish();
    let name: Arc<str> = name?.into();
    let connector = ConnectorDef {
        title: title.map_or_else(|| name.clone(), Into::into),
        name,
        owner: owner?,
        class,
        watch,
        base_url: base_url?,
        api_version,
        protocols,
        auth: auth.auth?,
        mechanism: auth.mechanism,
        headers: auth.headers,
        query_secrets: auth.query_secrets,
        body_secrets: auth.body_secrets,
        certificate: auth.certificate,
        session,
        concurrency: limits.0,
        rate: limits.1,
        daily: limits.2,
        timeout,
        retry,
        breaker,
        ordered,
        sandbox: switches.sandbox,
        insecure: switches.insecure,
        allow_private: switches.allow_private,
        response_max: response_max.map_or(RESPONSE_MAX_DEFAULT, |found| found.value),
        link,
        links,
        operations,
        checks: Arc::new(checks),
        subscribes,
        reconcile,
        built_in: None,
        shapes,
    };
    if let Setting::Plain(address) | Setting::Ref { default: Some(address), .. } = &connector.base_url
        && let Err(why) = connector.check_use(address)
    {
        let page =
            if why.contains("database") { "docs/systems/databases.md" } else { "docs/systems/files.md" };
        root.refuse(why, format!("correct `base_url`, `auth` or the operations, see {page}"));
    }
    check_body_secrets(root, &connector);
    Some(connector)
}

fn check_body_secrets(root: &Item<'_>, connector: &ConnectorDef) {
    if connector.body_secrets.is_empty() {
        return;
    }
    let are_items = connector.body_secrets.iter().all(|(path, _)| super::body_secrets::is_item(path));
    for (name, operation) in &connector.operations {
        let probe = operation.probe.as_ref().map(|probe| &probe.request);
        if !std::iter::once(&operation.request).chain(probe).all(|request| request.accepts_secrets(are_items))
        {
            root.refuse(
                format!("the body of `{name}` has no place for the secrets of `auth.body`"),
                "send a JSON object, a form, XML or SOAP, or move the operation to a connector of its own",
            );
        }
    }
}

/// Switches that relax the checks of a whole contract.
#[derive(Debug, Clone, Copy)]
struct Switches {
    sandbox: bool,
    insecure: bool,
    allow_private: bool,
}

fn check_name(root: &Item<'_>, name: Spanned<String>) -> Option<String> {
    if name.value == *ENTITY {
        let message = format!("`{ENTITY}` is the way to other entities, which needs no connector");
        name.refuse(root.reader(), message, "give the connector another name");
        return None;
    }
    if name.value == *CONNECTION {
        let message = format!("`{CONNECTION}` is the part of the program that renews sign-ins");
        name.refuse(root.reader(), message, "give the connector another name");
        return None;
    }
    if is_name(&name.value) {
        return Some(name.value);
    }
    root.refuse(
        format!("`{}` is not a name for a connector", name.value),
        "use lower-case letters, digits and `_`, beginning with a letter",
    );
    None
}

fn is_name(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_lowercase())
        && text.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'_')
}

fn parse_base_url(item: &Item<'_>, switches: Switches, protocols: ProtocolList) -> Option<Setting> {
    let setting = parse_setting(item, Secrecy::Open)?;
    let (Setting::Plain(text) | Setting::Ref { default: Some(text), .. }) = &setting else {
        return Some(setting);
    };
    let policy = AddressPolicy { insecure: switches.insecure, allow_private: switches.allow_private };
    match protocols.check_address(text, policy) {
        Ok(_) => Some(setting),
        Err(why) => {
            let is_database =
                protocols.find_family(text) == Some(CallFamily::Statements) || is_sql_server(text);
            let example =
                if is_database { "postgres://db.example.com/stock" } else { "https://api.example.com" };
            item.refuse(format!("the URL {why}"), format!("write an absolute URL such as {example}"));
            None
        }
    }
}

/// The secrecy of a setting, which decides whether its value may be written in the file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Secrecy {
    Open,
    /// Only as a reference, with a default only in a sandbox.
    Secret {
        sandbox: bool,
    },
}

fn parse_setting(item: &Item<'_>, secrecy: Secrecy) -> Option<Setting> {
    if item.node().as_map().is_none() {
        if let Secrecy::Secret { .. } = secrecy {
            item.refuse(
                "the file contains a secret",
                "write `{ref: env:NAME}`, and set NAME where the node runs",
            );
            return None;
        }
        return item.text().map(|text| Setting::Plain(text.value));
    }
    let mut fields = item.fields()?;
    let reference = fields.text("ref");
    let default = fields.optional("default");
    fields.finish();
    let reference = reference?;
    let known = reference
        .value
        .split_once(':')
        .is_some_and(|(kind, rest)| matches!(kind, "env" | "file") && !rest.is_empty());
    if !known {
        item.refuse(
            format!("`{}` is not a reference to a secret", reference.value),
            "write `env:NAME` or `file:/path`",
        );
        return None;
    }
    if let Some(default) = &default
        && secrecy == (Secrecy::Secret { sandbox: false })
    {
        default.refuse(
            "a secret has a default in the file",
            "remove it, or set `sandbox: true` if this connector only ever calls the sandbox",
        );
        return None;
    }
    let default = default.and_then(|item| item.text()).map(|text| text.value);
    Some(Setting::Ref { reference: reference.value, default })
}

/// Parses `session:`. Its headers are literal text: they request the session and are not secret.
fn parse_session(mut fields: Fields<'_>) -> Option<SessionRule> {
    let item = fields.item();
    let path = fields.text("path");
    if let Some(path) = path.as_ref().filter(|path| !path.value.starts_with('/')) {
        let fix = format!("write `/{}`", path.value);
        path.refuse(item.reader(), format!("the path `{}` has no leading slash", path.value), fix);
    }
    let header = |(name, item): (Spanned<String>, Item<'_>)| {
        let text = item.text()?.value;
        let value = HeaderValue::from_str(&text).ok();
        if value.is_none() {
            item.refuse("the value has a character that headers may not have", "use plain letters");
        }
        parse_header_name(&item, &name.value).zip(value)
    };
    let headers = fields.optional_entries("headers").into_iter().filter_map(header).collect();
    let take = fields.text("take").and_then(|text| parse_header_name(&item, &text.value));
    let lasts =
        fields.optional("lasts").and_then(|item| parse_positive_duration(&item)).unwrap_or(LASTS_DEFAULT);
    fields.finish();
    Some(SessionRule { path: path?.value, headers, take: take?, lasts })
}

fn parse_header_name(item: &Item<'_>, text: &str) -> Option<HeaderName> {
    let name = HeaderName::from_bytes(text.as_bytes()).ok();
    if name.is_none() {
        item.refuse(format!("`{text}` is not a header name"), "use letters, digits and `-`");
    }
    name
}

fn parse_positive_duration(item: &Item<'_>) -> Option<Duration> {
    let found = item.duration()?.value;
    if found.is_zero() {
        item.refuse("the time is zero", "write a time longer than that, e.g. `10s`");
        return None;
    }
    Some(found)
}

fn parse_limits(mut fields: Fields<'_>) -> (u32, Option<Rate>, Option<DailyLimit>) {
    let daily = fields.optional_map("daily").and_then(daily::parse);
    let concurrency = fields.optional("concurrency").and_then(|item| item.number_within(1_u32..=1_000));
    let burst = fields.optional("burst").and_then(|item| item.number_within(1_u32..=10_000));
    let given = fields.optional("rate");
    let rate = given.as_ref().and_then(parse_rate);
    if given.is_none()
        && let Some(burst) = &burst
    {
        fields
            .item()
            .refuse(format!("`burst: {}` without a rate", burst.value), "add `rate`, e.g. `rate: 50/s`");
    }
    fields.finish();
    // The default burst is a tenth of a second's worth: smooth, and no token is lost between two ticks of the clock.
    let of = |(calls, per): (u32, Duration)| {
        let tenth = u128::from(calls) * 100 / per.as_millis().max(1);
        let burst =
            burst.as_ref().map_or_else(|| u32::try_from(tenth).unwrap_or(u32::MAX).max(1), |b| b.value);
        Rate { calls, per, burst }
    };
    (concurrency.map_or(CONCURRENCY_DEFAULT, |found| found.value), rate.map(of), daily)
}

fn parse_rate(item: &Item<'_>) -> Option<(u32, Duration)> {
    let text = item.node().to_plain_text().or_else(|| item.text().map(|text| text.value))?;
    let parsed = text.split_once('/').and_then(|(calls, per)| {
        let per = match per.trim() {
            "s" => Duration::from_secs(1),
            "m" => Duration::from_mins(1),
            "h" => Duration::from_hours(1),
            _ => return None,
        };
        let calls = calls.trim().parse::<u32>().ok().filter(|calls| (1..=1_000_000).contains(calls))?;
        Some((calls, per))
    });
    if parsed.is_none() {
        item.refuse(
            format!("`{text}` is not a rate"),
            "write calls per second, minute or hour: `50/s`, `600/m`, `1000/h`",
        );
    }
    parsed
}

fn parse_retry(mut fields: Fields<'_>) -> RetryPolicy {
    let or = RetryPolicy::default();
    let mut time =
        |key: &str, or| fields.optional(key).and_then(|item| parse_positive_duration(&item)).unwrap_or(or);
    let (base, cap, within) = (time("base", or.base), time("cap", or.cap), time("within", or.within));
    let attempts = fields.optional("attempts_max").and_then(|item| item.number_within(1_u32..=1_000_000));
    if base > cap {
        fields.item().refuse("`base` is longer than `cap`", "make `cap` the longest pause");
    }
    if base > within {
        let fix = "make `within` longer: it is the time until Syncline gives up";
        fields.item().refuse("`within` is over before the first retry, after `base`", fix);
    }
    fields.finish();
    RetryPolicy { base, cap, within, attempts_max: attempts.map_or(or.attempts_max, |found| found.value) }
}

fn parse_breaker(mut fields: Fields<'_>) -> Option<BreakerRule> {
    let failures = fields.require("failures").and_then(|item| item.number_within(1_u32..=10_000));
    let open_for = fields.require("open_for").and_then(|item| parse_positive_duration(&item));
    fields.finish();
    Some(BreakerRule { failures: failures?.value, open_for: open_for? })
}

/// The settings that all operations of a connector share.
struct OperationDefaults<'c> {
    connector: &'c str,
    formats: TemplateFormats,
    switches: Switches,
    /// The rules that are tried after an operation's own.
    outcomes: Vec<OutcomeRule>,
    /// True if an operation that describes its success, in an outcome or a probe, has no other, and doubts about answers are errors.
    is_strict: bool,
}

/// Parses `operations:`, and the `checks:` that call them. A folder may only be watched, and then needs none.
fn parse_operations(
    fields: &mut Fields<'_>,
    defaults: &OperationDefaults<'_>,
    may_be_none: bool,
) -> (BTreeMap<Arc<str>, Arc<OperationDef>>, StepList) {
    // A broker or a folder may only be read.
    let entries = if may_be_none {
        fields.optional_entries("operations")
    } else {
        fields.entries("operations").unwrap_or_default()
    };
    if !may_be_none && fields.node("operations").is_none_or(|node| node.as_map().is_none()) {
        let fix = "add at least one under `operations`; a schema registry has `operations: {}`";
        fields.item().refuse("there are no operations", fix);
    }
    let mut all = BTreeMap::new();
    for (name, item) in &entries {
        if !is_name(&name.value) {
            item.refuse(
                format!("`{}` is not a name for an operation", name.value),
                "use lower-case letters, digits and `_`, beginning with a letter",
            );
        }
        let name: Arc<str> = name.value.as_str().into();
        if item.node().get("steps").is_none()
            && let Some(operation) = parse_operation(name.clone(), item, defaults)
        {
            all.insert(name, Arc::new(operation));
        }
    }
    let mut parser = StepParser {
        connector: defaults.connector,
        written: &entries,
        parsed: &mut all,
        begun: Vec::new(),
        depth: 0,
    };
    for (name, item) in &entries {
        parser.parse_operation(&name.value, item);
    }
    let checks = parser.parse_checks(&fields.optional_entries("checks"));
    money::warn_of_unconfirmed(&entries, &all);
    (all, checks)
}

/// Parses `subscribes:`: the kinds of records whose changes the system gets, and the operations that send them.
fn parse_subscriptions(
    entries: Vec<(Spanned<String>, Item<'_>)>,
    name: Option<&str>,
    team: &str,
    operations: &BTreeMap<Arc<str>, Arc<OperationDef>>,
) -> BTreeMap<Arc<str>, Arc<Subscription>> {
    let mut all = BTreeMap::new();
    for (kind, item) in entries {
        if let Err(error) = check_kind(&kind.value) {
            kind.refuse(item.reader(), error.to_string(), "write the kind of a record, e.g. `customer`");
            continue;
        }
        let name = name.unwrap_or_default();
        let Some(mut read) = subscription::parse(&kind.value, name, team, &item) else { continue };
        let takes = |input: &str| {
            let is_taken = operations.get(&read.operation).is_some_and(|called| called.has_input(input));
            is_taken && read.input.keys().is_none_or(|given| !given.contains_key(input))
        };
        (read.takes_changed, read.takes_revision) =
            (takes(subscription::CHANGED), takes(subscription::REVISION) && read.read.is_some());
        let called = read.operations().chain(read.list_other_operations().map(|(_, name, _)| name));
        for operation in called.filter(|operation| !operations.contains_key(*operation)) {
            let names: Vec<&str> = operations.keys().map(|name| &**name).collect();
            let fix = match suggest(operation, names.iter().copied()) {
                Some(near) => format!("did you mean `{near}`?"),
                None => format!("use one of: {}", names.join(", ")),
            };
            item.refuse(format!("there is no operation `{operation}`"), fix);
        }
        all.insert(Arc::from(kind.value), Arc::new(read));
    }
    all
}

#[cfg(test)]
mod tests;
