//! Parses contracts from YAML: compiles every expression once, and reports every mistake with its place and fix.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use http::{HeaderName, HeaderValue, Method};
use syncline_expr::reading;
use syncline_expr::subscription::{self, Subscription};
use syncline_formats::{BodyFormat, FormatKind};
use syncline_model::builtin::CONNECTION;
use syncline_model::builtin::letter::ENTITY;
use syncline_model::class::ServiceClass;
use syncline_model::document::{Fields, Item, Problems, Reader, Spanned, YamlKind, suggest};
use syncline_model::id::check_kind;
use syncline_model::time::retry::RetryPolicy;
use syncline_shapes::{DocumentDoor, SystemShapes};

use super::{
    BodyTemplate, BreakerRule, CONCURRENCY_DEFAULT, ConnectorDef, DailyLimit, Detail, FormattedBody,
    FormulaTree, Idempotency, LASTS_DEFAULT, Meaning, OperationDef, OutcomeRule, PathPiece, Probe,
    RESPONSE_MAX_DEFAULT, Rate, RecordLink, RequestTemplate, SessionRule, Setting, StepList, TIMEOUT_DEFAULT,
    UncertaintyPolicy,
};
use crate::contract::formula::Formula;
use crate::http::address::check_address;
use crate::json::from_json;
use crate::protocol::{AddressPolicy, CallFamily, Protocol, ProtocolList, is_sql_server};

mod api_version;
mod auth;
mod batch;
mod daily;
mod doubts;
mod encoding;
mod files;
mod markup;
mod money;
mod publish;
mod sql;
mod steps;
mod types;
mod watch_mode;

use auth::parse_auth;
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
    let class = fields.optional_map("class").map(ServiceClass::read).unwrap_or_default();
    let watch = watch_mode::parse(&mut fields);
    let owner = fields.map("owner").map(reading::parse_owner);
    let base_url = fields.require("base_url").and_then(|item| parse_base_url(&item, switches, protocols));
    let auth = fields.require("auth").map(|item| parse_auth(&item, switches)).unwrap_or_default();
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
    let team = owner.as_ref().map(|owner| owner.team.clone()).unwrap_or_default();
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

fn parse_operation(
    name: Arc<str>,
    item: &Item<'_>,
    defaults: &OperationDefaults<'_>,
) -> Option<OperationDef> {
    let mut fields = item.fields()?;
    types::pass_over_received(&mut fields);
    let formats = TemplateFormats::parse(&mut fields, &defaults.formats);
    let writes = files::has_action(&mut fields);
    let publishes = fields.node("publish").is_some();
    let mut request = if writes {
        files::parse_action(&mut fields, &formats)
    } else if fields.node("sql").is_some() {
        sql::parse_operation(&mut fields)
    } else {
        parse_template(&mut fields, &formats, &CALL_NAMES)
    };
    if let Some(request) = request.as_mut().filter(|_| publishes) {
        publish::complete(request, item);
    }
    if let Some(section) = fields.optional_map("encoding") {
        encoding::apply(section, item, request.as_mut());
    }
    let timeout = fields.optional("timeout").and_then(|item| parse_positive_duration(&item));
    let outcomes = parse_outcomes(&mut fields, &defaults.outcomes);
    let expect = steps::parse_expectations(&mut fields, &[&ANSWER_NAMES[..], &["result"]].concat());
    let probe = fields
        .optional_map("probe")
        .and_then(|probe| parse_probe(probe, &formats, defaults, doubts::starts_job(&outcomes)))
        .map(|probe| Probe { expect: expect.clone(), ..probe });
    let idempotencies = [
        ("header", Idempotency::Header),
        ("natural", Idempotency::Natural),
        // Twice is not the same as once, e.g. for a message in a chat, but it does no harm.
        ("harmless", Idempotency::Natural),
        ("read", Idempotency::Natural),
        ("none", Idempotency::None),
    ];
    let idempotency = fields.optional_choice("idempotency", &idempotencies).map(|found| found.value);
    let idempotency = idempotency.or_else(|| item.node().get("calls_table").map(|_| Idempotency::Header));
    let uncertains = [
        ("probe", UncertaintyPolicy::Probe),
        ("resend", UncertaintyPolicy::Resend),
        ("hold", UncertaintyPolicy::Hold),
    ];
    let uncertain = fields.optional_choice("uncertain", &uncertains).map(|found| found.value);
    let key_kept = fields.optional("key_kept").and_then(|item| parse_positive_duration(&item));
    let ask_first = fields.boolean("ask_first", false);
    let auth = fields.optional("auth").and_then(|item| auth::parse_own(&item, defaults.switches));
    let has_probe = fields.node("probe").is_some();
    let Some(request) = request else {
        fields.optional("batch");
        types::apply(
            &mut fields,
            defaults.connector,
            &mut OperationDef::new(name, RequestTemplate::default()),
        );
        fields.finish();
        return None;
    };
    let reads = request.method == Method::GET || request.method == Method::HEAD;
    let idempotency = idempotency.unwrap_or(match (reads || writes, publishes) {
        (true, _) => Idempotency::Natural,
        (_, true) => Idempotency::Header,
        _ => Idempotency::None,
    });
    let uncertain = uncertain.unwrap_or(match (has_probe, idempotency) {
        (true, _) => UncertaintyPolicy::Probe,
        (false, Idempotency::None) => UncertaintyPolicy::Hold,
        (false, _) => UncertaintyPolicy::Resend,
    });
    let is_read = (reads && idempotency == Idempotency::Natural)
        || item.node().get("idempotency").and_then(|node| node.as_text()) == Some("read");
    let batch = batch::parse(&mut fields, Some(&request), is_read, &formats, defaults);
    let plain = OperationDef { batch, ..OperationDef::new(name, request) };
    let mut operation = OperationDef {
        timeout,
        idempotency,
        uncertain,
        key_kept,
        ask_first,
        is_strict: defaults.is_strict && (has_probe || outcomes.iter().any(|rule| rule.is == Meaning::Ok)),
        outcomes,
        expect,
        probe,
        auth,
        is_read,
        ..plain
    };
    types::apply(&mut fields, defaults.connector, &mut operation);
    fields.finish();
    check_safety(item, &operation, has_probe);
    batch::check_keys(item, &operation);
    doubts::check_success(item, &operation);
    markup::warn_of_unescaped(item, &operation.request);
    Some(operation)
}

/// Returns the rules for an operation's answers: its own, the connector's, and then its `result` for any success.
fn parse_outcomes(fields: &mut Fields<'_>, shared: &[OutcomeRule]) -> Vec<OutcomeRule> {
    let own: Vec<_> = fields.optional_list("outcomes").iter().filter_map(parse_outcome).collect();
    let success = fields.optional("result").and_then(|item| {
        let when = compile(&item, IS_SUCCESS, &ANSWER_NAMES)?;
        Some(OutcomeRule { when, is: Meaning::Ok, result: parse_result(&item), detail: None, wait: None })
    });
    own.into_iter().chain(shared.iter().cloned()).chain(success).collect()
}

/// Checks that `uncertain` is safe with the operation's `idempotency`.
fn check_safety(item: &Item<'_>, operation: &OperationDef, has_probe: bool) {
    if operation.uncertain == UncertaintyPolicy::Resend && operation.idempotency == Idempotency::None {
        item.refuse(
            "`uncertain: resend` with `idempotency: none` may apply an effect twice",
            "use `uncertain: probe` with a probe, or `uncertain: hold`; or say in `idempotency` why repeating is harmless",
        );
    }
    if operation.uncertain == UncertaintyPolicy::Probe && !has_probe {
        item.refuse("`uncertain: probe` without a probe", "add `probe`, or use `uncertain: hold`");
    }
    if operation.ask_first && !has_probe {
        item.refuse("`ask_first` without a probe", "add `probe`, which says how to ask, or delete it");
    }
    if operation.idempotency == Idempotency::Header && !operation.request.mentions("key") {
        item.refuse(
            "`idempotency: header`, but no part of the request contains `key`",
            "send it, e.g. `headers: {Idempotency-Key: key}`",
        );
    }
    if operation.key_kept.is_some() && operation.idempotency != Idempotency::Header {
        item.refuse("`key_kept` without `idempotency: header`", "remove it, or send the key");
    }
    let trusts_key =
        operation.idempotency == Idempotency::Header && operation.uncertain == UncertaintyPolicy::Resend;
    if trusts_key && operation.key_kept.is_none() && item.node().get("method").is_some() {
        item.warn(
            "after a lost answer the call is sent again, even if the system has forgotten its key by then",
            "write how long it remembers keys, e.g. `key_kept: 24h`",
        );
    }
    if has_probe && operation.uncertain == UncertaintyPolicy::Hold && !operation.ask_first
        || has_probe && operation.uncertain == UncertaintyPolicy::Resend && operation.key_kept.is_none()
    {
        item.warn("the probe is never used", "use `uncertain: probe`, or remove the probe");
    }
}

impl RequestTemplate {
    /// Returns true if an expression of this template names `word`.
    fn mentions(&self, word: &str) -> bool {
        let mut found = false;
        self.visit_formulas(&mut |formula, _| found |= mentions(formula, word));
        found
    }
}

fn mentions(expr: &Formula, word: &str) -> bool {
    expr.source().split(|c: char| !c.is_alphanumeric() && c != '_').any(|part| part == word)
}

/// The formats of a request's body and of its answer. An operation has those of its connector unless it says otherwise, and a probe those
/// of its operation.
#[derive(Debug, Clone, Default)]
struct TemplateFormats {
    body: Option<BodyFormat>,
    answer: Option<BodyFormat>,
}

impl TemplateFormats {
    /// Parses `format:` and `answer:`. An answer is XML or SOAP like its request, and else JSON.
    fn parse(fields: &mut Fields<'_>, above: &Self) -> Self {
        let read = |item: Item<'_>| item.deserialize::<BodyFormat>()?.resolve_guides(&item);
        let body = fields.optional("format").and_then(read);
        let answer = fields.optional("answer").and_then(read);
        let is_xml = |format: &&BodyFormat| matches!(format.kind, FormatKind::Xml | FormatKind::Soap);
        let alike = match &body {
            Some(body) => Some(body).filter(is_xml).cloned(),
            None => above.answer.clone(),
        };
        Self { answer: answer.or(alike), body: body.or_else(|| above.body.clone()) }
    }

    fn body(&self, tree: FormulaTree) -> BodyTemplate {
        match &self.body {
            None => BodyTemplate::Json(tree),
            Some(format) => {
                let (format, order) = (format.clone(), tree.order());
                BodyTemplate::Formatted(Box::new(FormattedBody { format, tree, order }))
            }
        }
    }
}

fn parse_template(
    fields: &mut Fields<'_>,
    formats: &TemplateFormats,
    known: &[&str],
) -> Option<RequestTemplate> {
    let methods = [Method::GET, Method::POST, Method::PUT, Method::PATCH, Method::DELETE, Method::HEAD];
    let words: Vec<_> = methods.iter().map(|method| (method.as_str(), method.clone())).collect();
    let route = fields.optional_map("publish").map(publish::parse);
    let (method, path) = match &route {
        Some(route) => route.as_ref().map(|_| (Method::POST, Vec::new())).unzip(),
        None => (
            fields.choice("method", &words).map(|method| method.value),
            fields.require("path").and_then(|item| parse_path(&item, known)),
        ),
    };
    let follow = fields.optional("follow").and_then(|item| parse_expr(&item, known));
    let query = parse_pairs(&fields.optional_entries("query"), known);
    let headers = parse_headers(&fields.optional_entries("headers"), known);
    let (body, form) = (fields.optional("body"), fields.optional("form"));
    let method = method?;
    let carries = matches!(method, Method::POST | Method::PUT | Method::PATCH);
    if let Some(extra) = body.as_ref().or(form.as_ref()).filter(|_| !carries && method != Method::DELETE) {
        extra.refuse(format!("a {method} has no body"), "put it into `query`");
    }
    let body = match (body, form) {
        (Some(_), Some(form)) => {
            form.refuse("both `body` and `form`", "keep one of them");
            BodyTemplate::None
        }
        (Some(item), None) if item.is_null() => BodyTemplate::None,
        (Some(item), None) => parse_tree(&item, known).map_or(BodyTemplate::None, |tree| formats.body(tree)),
        (None, Some(item)) => BodyTemplate::Form(parse_pairs(&item.entries().unwrap_or_default(), known)),
        (None, None) if carries => compile(&fields.item(), "input", &CALL_NAMES)
            .map_or(BodyTemplate::None, |input| formats.body(FormulaTree::Leaf(input))),
        (None, None) => BodyTemplate::None,
    };
    let answer = Arc::new(formats.answer.clone().unwrap_or_default());
    Some(RequestTemplate {
        method,
        path: path?,
        route: route.flatten(),
        follow,
        query,
        headers,
        body,
        answer,
        is_in_place: false,
    })
}

fn parse_pairs(entries: &[(Spanned<String>, Item<'_>)], known: &[&str]) -> Vec<(String, FormulaTree)> {
    let parse = |item: &Item<'_>| parse_expr(item, known).map(FormulaTree::Leaf);
    entries.iter().filter_map(|(name, item)| parse_member(&name.value, item, parse)).collect()
}

/// Parses an entry whose name may end in `?`: it is left out if something it needs is absent or null.
fn parse_member(
    name: &str,
    item: &Item<'_>,
    parse: impl FnOnce(&Item<'_>) -> Option<FormulaTree>,
) -> Option<(String, FormulaTree)> {
    let value = parse(item)?;
    Some(match name.strip_suffix('?') {
        Some(name) => (name.to_owned(), FormulaTree::Optional(Box::new(value))),
        None => (name.to_owned(), value),
    })
}

fn parse_leaf(item: &Item<'_>) -> Option<FormulaTree> {
    parse_expr(item, &CALL_NAMES).map(FormulaTree::Leaf)
}

fn parse_headers(entries: &[(Spanned<String>, Item<'_>)], known: &[&str]) -> Vec<(HeaderName, FormulaTree)> {
    let mut all = Vec::new();
    for (name, item) in entries {
        let parse = |item: &Item<'_>| parse_expr(item, known).map(FormulaTree::Leaf);
        let Some((name, value)) = parse_member(&name.value, item, parse) else { continue };
        let Some(header) = parse_header_name(item, &name) else { continue };
        if header == http::header::AUTHORIZATION {
            item.refuse("an operation contains credentials", "put them under `auth`");
        }
        all.push((header, value));
    }
    all
}

fn parse_path(item: &Item<'_>, known: &[&str]) -> Option<Vec<PathPiece>> {
    let text = item.text()?.value;
    if !text.starts_with('/') {
        item.refuse(format!("the path `{text}` has no leading slash"), format!("write `/{text}`"));
        return None;
    }
    let pieces = parse_pieces(item, &text, known)?;
    let plain =
        |piece: &PathPiece| matches!(piece, PathPiece::Text(text) if text.contains(['?', '#', '}', ' ']));
    if pieces.iter().any(plain) {
        item.refuse(
            format!("`?`, `#`, `}}` or a space in the path `{text}`"),
            "put parameters into `query`, and encode the rest",
        );
        return None;
    }
    Some(pieces)
}

/// Parses a text that may have expressions in braces.
fn parse_pieces(item: &Item<'_>, text: &str, known: &[&str]) -> Option<Vec<PathPiece>> {
    let mut pieces = Vec::new();
    let mut rest = text;
    while let Some(open) = rest.find('{') {
        let (before, after) = (&rest[..open], &rest[open + 1..]);
        let Some(close) = find_closing_brace(after) else {
            item.refuse(format!("`{{` without `}}` in `{text}`"), "close it: `/orders/{input.id}`");
            return None;
        };
        pieces.push(PathPiece::Text(before.to_owned()));
        pieces.push(PathPiece::Value(compile(item, &after[..close], known)?));
        rest = &after[close + 1..];
    }
    pieces.push(PathPiece::Text(rest.to_owned()));
    pieces.retain(|piece| !matches!(piece, PathPiece::Text(text) if text.is_empty()));
    Some(pieces)
}

/// Returns the position of the brace that closes the one before `text`, ignoring quoted text and nested braces.
fn find_closing_brace(text: &str) -> Option<usize> {
    let mut depth = 0_u32;
    let mut quote = None;
    for (at, c) in text.char_indices() {
        match (quote, c) {
            (Some(open), c) if c == open => quote = None,
            (None, '\'' | '"') => quote = Some(c),
            (None, '{') => depth += 1,
            (None, '}') if depth == 0 => return Some(at),
            (None, '}') => depth -= 1,
            (Some(_) | None, _) => {}
        }
    }
    None
}

fn parse_outcome(item: &Item<'_>) -> Option<OutcomeRule> {
    let mut fields = item.fields()?;
    let when = fields.require("when").and_then(|item| parse_condition(&item));
    let meanings = [
        ("ok", Meaning::Ok),
        ("failed", Meaning::Failed),
        ("retry", Meaning::Retry),
        ("unclear", Meaning::Unclear),
        ("hold", Meaning::Hold),
        ("busy", Meaning::Busy),
        ("throttled", Meaning::Throttled),
        ("reauthenticate", Meaning::Reauthenticate),
    ];
    let is = fields.choice("is", &meanings).map(|is| is.value);
    let result_item = fields.optional("result");
    let result = result_item.as_ref().and_then(parse_result);
    let detail = fields.optional("detail").and_then(|item| parse_detail(&item));
    let wait_item = fields.optional("wait");
    let wait = wait_item.as_ref().and_then(|item| parse_expr(item, &ANSWER_NAMES));
    fields.finish();
    let is = is?;
    if let Some(item) = result_item.filter(|_| is != Meaning::Ok) {
        item.refuse("only `is: ok` has a result", "remove `result`");
    }
    let repeats = matches!(is, Meaning::Retry | Meaning::Unclear | Meaning::Busy | Meaning::Throttled);
    if let Some(item) = wait_item.filter(|_| !repeats) {
        item.refuse("only `retry`, `busy` and `throttled` wait", "remove `wait`");
    }
    Some(OutcomeRule { when: when?, is, result, detail, wait })
}

/// Parses `probe:`. Without `pending`, the probe of a job waits through every 2xx answer, and any other through 202.
fn parse_probe(
    mut fields: Fields<'_>,
    formats: &TemplateFormats,
    defaults: &OperationDefaults<'_>,
    is_job: bool,
) -> Option<Probe> {
    types::pass_over_received(&mut fields);
    let formats = TemplateFormats::parse(&mut fields, formats);
    let request = if fields.node("sql").is_some() {
        sql::parse_probe(&mut fields)
    } else {
        parse_template(&mut fields, &formats, &CALL_NAMES)
    };
    let batch = batch::parse(&mut fields, request.as_ref(), true, &formats, defaults);
    let found = fields.require("found").and_then(|item| parse_condition(&item));
    let absent = fields.require("absent").and_then(|item| parse_condition(&item));
    let pending = match fields.optional("pending") {
        Some(item) => parse_condition(&item),
        None => compile(&fields.item(), if is_job { IS_SUCCESS } else { "status == 202" }, &ANSWER_NAMES),
    };
    let result = fields.optional("result").and_then(|item| parse_result(&item));
    let after = fields.optional_duration("after").map_or(PROBE_AFTER_DEFAULT, |after| after.value);
    if let Some(template) = &request
        && template.method != Method::GET
        && template.method != Method::HEAD
        && template.method != Method::POST
    {
        fields.item().refuse("a probe that changes something", "use GET, or POST for a search");
    }
    let item = fields.item();
    fields.finish();
    let refusals = defaults.outcomes.iter().filter(|rule| rule.is != Meaning::Ok).cloned().collect();
    let (request, found, absent) = (request?, found?, absent?);
    let probe = Probe {
        request,
        batch,
        found,
        absent,
        pending,
        result,
        after,
        refusals,
        returns: None,
        expect: Vec::new(),
        is_strict: defaults.is_strict,
    };
    warn_of_several(&item, &probe);
    doubts::check_absence(&item, &probe, defaults.is_strict);
    Some(probe)
}

/// Warns if a probe takes the first of several records. Two records for one key mean that the call was applied twice, so the first must
/// not count as the answer.
fn warn_of_several(item: &Item<'_>, probe: &Probe) {
    let found = probe.found.source();
    let any = |list: &String| found.contains(&format!("size({list}) > 0"));
    let mut first = None;
    if let Some(result) = &probe.result {
        result.visit_formulas(&mut |formula, _| {
            first = first.take().or_else(|| formula.expr().first_items_of().find(any));
        });
    }
    if let Some(list) = first {
        let message =
            format!("the probe takes the first of `{list}`, also where the call was applied more than once");
        item.warn(
            message,
            format!("write `size({list}) == 1` in `found`: a person is asked where there are more"),
        );
    }
}

/// Parses `detail:`. A plain word or sentence is text; anything with dots, quotes, brackets or operators, and
/// the name of a variable, is an expression.
fn parse_detail(item: &Item<'_>) -> Option<Detail> {
    let text = item.text()?.value;
    let plain = text.chars().all(|c| c.is_alphanumeric() || matches!(c, ' ' | ',' | '_' | '-'));
    if plain && !ANSWER_NAMES.contains(&text.as_str()) {
        return Some(Detail::Text(text.into()));
    }
    parse_expr(item, &ANSWER_NAMES).map(Detail::Value)
}

fn parse_tree(item: &Item<'_>, known: &[&str]) -> Option<FormulaTree> {
    match &item.node().kind {
        YamlKind::Map(_) => {
            let entry = |(name, part): &(Spanned<String>, Item<'_>)| {
                parse_member(&name.value, part, |part| parse_tree(part, known))
            };
            let parts: Vec<_> = item.entries()?.iter().map(entry).collect();
            parts.into_iter().collect::<Option<Vec<_>>>().map(FormulaTree::Map)
        }
        YamlKind::List(_) => {
            let parts: Vec<_> = item.list()?.iter().map(|item| parse_tree(item, known)).collect();
            parts.into_iter().collect::<Option<Vec<_>>>().map(FormulaTree::List)
        }
        YamlKind::Text(_) => parse_expr(item, known).map(FormulaTree::Leaf),
        YamlKind::Null | YamlKind::Bool(_) | YamlKind::Number(_) => {
            let value = from_json(item.node().to_json().as_bytes());
            if value.is_none() {
                item.refuse("a number that does not fit", "write a shorter one, or put it in quotes as text");
            }
            value.map(FormulaTree::Literal)
        }
    }
}

fn parse_expr(item: &Item<'_>, known: &[&str]) -> Option<Formula> {
    let source = match &item.node().kind {
        YamlKind::Bool(_) | YamlKind::Number(_) => item.node().to_plain_text()?,
        _ => item.text()?.value,
    };
    compile(item, &source, known)
}

/// Parses a condition about an answer.
fn parse_condition(item: &Item<'_>) -> Option<Formula> {
    let source = item.node().to_plain_text().or_else(|| item.text().map(|text| text.value))?;
    match Formula::compile_bool(&source, &ANSWER_NAMES, item.reader().tables()) {
        Ok(found) => {
            reading::report_lints(item, found.expr());
            Some(found)
        }
        Err(error) => {
            let known = ANSWER_NAMES.join(", ");
            item.refuse(error, format!("compare something, e.g. `status == 200`; it can use {known}"));
            None
        }
    }
}

/// Parses `result:`, which a process gets: a map, or an expression that produces one.
fn parse_result(item: &Item<'_>) -> Option<FormulaTree> {
    if !matches!(item.node().kind, YamlKind::Map(_) | YamlKind::Text(_)) {
        let message = format!("{} is given where a result is expected", item.node().describe());
        item.refuse(message, "write `result: {id: body.id}`, or delete it");
        return None;
    }
    parse_tree(item, &ANSWER_NAMES)
}

fn compile(item: &Item<'_>, source: &str, known: &[&str]) -> Option<Formula> {
    match Formula::compile(source, known, item.reader().tables()) {
        Ok(found) => {
            reading::report_lints(item, found.expr());
            Some(found)
        }
        Err(error) => {
            item.refuse(error, format!("an expression here can use {}", known.join(", ")));
            None
        }
    }
}

#[cfg(test)]
mod tests;
