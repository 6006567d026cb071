//! Tests of connectors: the requests and the result that an input and a system's answers lead to, as `connectors/**/*.test.yaml` says.

use http::header::CONTENT_TYPE;
use http::{HeaderMap, HeaderName, HeaderValue};
use syncline_actors::cases::{CaseFailure, CaseResult, Coverage, add_differences};
use syncline_actors::document::{Item, Place, Reader, Spanned, YamlNode, suggest};
use syncline_actors::reading;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_connector::contract::{ConnectorDef, OperationDef};
use syncline_connector::http::wire::WireResponse;
use syncline_connector::rehearse::{CallRehearsal, RehearsedEnd, RehearsedRequest, STOP_WORDS};

use crate::Integration;

/// The time of every case, so that results do not depend on the day of the run.
const NOW: Timestamp = Timestamp(1_764_000_000_000);

/// The keys of `request`, besides `headers`.
const REQUEST_PARTS: [&str; 8] = ["method", "path", "query", "follow", "destination", "key", "body", "text"];

/// A case of a test file.
struct ConnectorCase<'i> {
    name: Spanned<String>,
    rehearsal: CallRehearsal<'i>,
    calls: Vec<ExpectedRequest>,
    end: Spanned<RehearsedEnd>,
}

/// A request that a case expects.
struct ExpectedRequest {
    place: Place,
    step: Option<String>,
    parts: Value,
}

/// Returns true if a test file is about a connector. The cases of a process may lie in any folder.
pub(super) fn is_about_connector(file: &str, node: &YamlNode) -> bool {
    let has_subject = |key: &&str| node.get(key).is_some();
    let mut folders = file.rsplit('/').skip(1);
    let is_meant = if node.get("connector").is_some() {
        folders.any(|folder| folder == "connectors")
    } else {
        folders.next() == Some("connectors")
    };
    is_meant && !["process", "source", "stream", "view"].iter().any(has_subject)
}

/// Checks a test file. Mistakes go to `reader`.
pub(super) fn check_cases(node: &YamlNode, reader: &Reader, integration: &Integration) {
    read(node, reader, integration);
}

/// Runs the cases of a test file without mistakes.
pub(super) fn run_cases(node: &YamlNode, integration: &Integration) -> Vec<CaseResult> {
    read(node, &Reader::default(), integration).iter().map(ConnectorCase::run).collect()
}

fn read<'i>(node: &YamlNode, reader: &Reader, integration: &'i Integration) -> Vec<ConnectorCase<'i>> {
    let Some(mut top) = Item::root(node, reader).fields() else { return Vec::new() };
    let (name, cases) = (top.text("connector"), top.list("cases").unwrap_or_default());
    top.finish();
    let all = integration.connectors.values().map(|connector| (&*connector.name, connector));
    let Some(connector) = name.and_then(|name| find_named("connector", &name, all, reader)) else {
        return Vec::new();
    };
    cases.iter().filter_map(|item| ConnectorCase::read(item, connector)).collect()
}

/// Returns the one of `all` that has this name; notes a problem if there is none.
fn find_named<'a, T>(
    what: &str,
    name: &Spanned<String>,
    all: impl Iterator<Item = (&'a str, &'a T)>,
    reader: &Reader,
) -> Option<&'a T> {
    let (names, parts): (Vec<_>, Vec<_>) = all.unzip();
    let found = names.iter().position(|own| *own == name.value);
    if found.is_none() {
        let fix = match suggest(&name.value, names.iter().copied()) {
            Some(near) => format!("did you mean `{near}`?"),
            None if names.is_empty() => "remove it: there are none".to_owned(),
            None => format!("use one of: {}", names.join(", ")),
        };
        name.refuse(reader, format!("there is no {what} `{}`", name.value), fix);
    }
    found.map(|at| parts[at])
}

impl<'i> ConnectorCase<'i> {
    fn read(item: &Item<'_>, connector: &'i ConnectorDef) -> Option<Self> {
        let mut fields = item.fields()?;
        let (name, operation) = (fields.text("name"), fields.text("operation"));
        let (input, must_probe) = (fields.optional("input"), fields.boolean("probe", false));
        let calls = fields.optional_list("calls");
        let result =
            fields.optional("result").map(|item| item.with_span(RehearsedEnd::Done(read_value(&item))));
        let stops = STOP_WORDS
            .map(|word| Some(fields.optional_text(word)?.map(|reason| RehearsedEnd::Stopped(word, reason))));
        fields.finish();
        let all = connector.operations.iter().map(|(name, operation)| (&**name, &**operation));
        let operation = find_named("operation", &operation?, all, item.reader())?;
        let (calls, answers) = calls.iter().filter_map(|call| read_call(call, operation)).unzip();
        let mut ends = stops.into_iter().chain([result]).flatten();
        let (Some(end), None) = (ends.next(), ends.next()) else {
            let fix =
                format!("write `result`, or a part of the reason under one of: {}", STOP_WORDS.join(", "));
            item.refuse("the case must say in exactly one way how the operation ends", fix);
            return None;
        };
        let data = input.as_ref().map_or_else(|| Value::map::<&str>([]), read_value);
        let rehearsal = CallRehearsal { connector, operation, input: data, answers, must_probe, now: NOW };
        if let (RehearsedEnd::Done(_), Some(misfit)) = (&end.value, rehearsal.find_misfit()) {
            input
                .as_ref()
                .unwrap_or(item)
                .refuse(misfit, format!("write the input that `{}` takes", operation.name));
        }
        Some(Self { name: name?, rehearsal, calls, end })
    }

    fn run(&self) -> CaseResult {
        let (made, end) = self.rehearsal.run();
        let failure = self.find_difference(&made, &end).map(|(place, differences)| CaseFailure {
            place: place.clone(),
            step: format!("{}.{}", self.rehearsal.connector.name, self.rehearsal.operation.name),
            differences,
            exceptions: Vec::new(),
        });
        let (name, place) = (self.name.value.clone(), self.name.place.clone());
        CaseResult { name, place, steps: self.calls.len().max(1), failure, seen: Coverage::default() }
    }

    /// Returns the first place at which the attempt departs from the case. Later answers may then belong to other requests.
    fn find_difference(
        &self,
        made: &[RehearsedRequest],
        end: &RehearsedEnd,
    ) -> Option<(&Place, Vec<String>)> {
        for (at, (call, request)) in self.calls.iter().zip(made).enumerate() {
            let mut differences = call.compare(request);
            if !differences.is_empty() {
                differences.extend(describe_request(at + 1, request));
                return Some((&call.place, differences));
            }
        }
        let unused = self.calls.get(made.len());
        let mut differences = Vec::new();
        match (&self.end.value, end) {
            (_, RehearsedEnd::Unanswered | RehearsedEnd::NeedsFile) => differences.push(describe_end(end)),
            _ if unused.is_some() => differences.extend([
                format!("- request {}, whose answer is not used", made.len() + 1),
                format!("+ {}", describe_end(end)),
            ]),
            (RehearsedEnd::Done(want), RehearsedEnd::Done(found)) => {
                add_differences("result", want, found, &mut differences);
            }
            (RehearsedEnd::Stopped(want, part), RehearsedEnd::Stopped(found, reason))
                if want == found && reason.contains(part) => {}
            (want, _) => {
                differences.extend([format!("- {}", describe_end(want)), format!("+ {}", describe_end(end))]);
            }
        }
        if differences.is_empty() {
            return None;
        }
        differences.extend(made.last().into_iter().flat_map(|last| describe_request(made.len(), last)));
        Some((unused.map_or(&self.end.place, |call| &call.place), differences))
    }
}

impl ExpectedRequest {
    fn compare(&self, made: &RehearsedRequest) -> Vec<String> {
        if let Some(step) = self.step.as_ref().filter(|step| **step != made.step) {
            return vec![format!("- step: {step}"), format!("+ step: {}", made.step)];
        }
        let (mut parts, mut differences) = (made.parts.clone(), Vec::new());
        parts.set_path("text", Value::from(&*made.text));
        add_differences("request", &self.parts, &parts, &mut differences);
        differences
    }
}

fn describe_end(end: &RehearsedEnd) -> String {
    match end {
        RehearsedEnd::Done(result) => format!("result: {}", result.to_json()),
        RehearsedEnd::Stopped(word, reason) => format!("{word}: {reason}"),
        RehearsedEnd::Unanswered => "this request has no answer; add one to `calls`".to_owned(),
        RehearsedEnd::NeedsFile => {
            "only a running node has files by reference; give the case a text, or a file in `base64`"
                .to_owned()
        }
    }
}

/// Describes a request with the keys under which a case expects it.
fn describe_request(number: usize, request: &RehearsedRequest) -> Vec<String> {
    let step = if request.step.is_empty() { String::new() } else { format!(", of step `{}`,", request.step) };
    let parts = REQUEST_PARTS.into_iter().chain(["headers"]);
    let parts =
        parts.filter_map(|name| Some(format!("  {name}: {}", request.parts.get(name)?.to_plain_text())));
    std::iter::once(format!("request {number}{step} was:")).chain(parts).collect()
}

fn read_call(item: &Item<'_>, operation: &OperationDef) -> Option<(ExpectedRequest, WireResponse)> {
    let mut fields = item.fields()?;
    let step = fields.optional_text("step").inspect(|step| check_step(step, operation, item.reader()));
    let mut parts = Vec::new();
    if let Some(mut request) = fields.optional_map("request") {
        parts.extend(
            REQUEST_PARTS.into_iter().filter_map(|name| Some((name, read_value(&request.optional(name)?)))),
        );
        let headers = request.optional_entries("headers");
        let headers =
            headers.iter().map(|(name, value)| (name.value.to_ascii_lowercase(), read_value(value)));
        parts.push(("headers", Value::map(headers)));
        request.finish();
    }
    let answer = fields.require("answer").and_then(|answer| read_answer(&answer));
    fields.finish();
    let (place, step) = (item.place().clone(), step.map(|step| step.value));
    Some((ExpectedRequest { place, step, parts: Value::map(parts) }, answer?))
}

/// Reports a name in the path of a step that is no step with a call. Numbers stand for the items of `each`.
fn check_step(path: &Spanned<String>, mut operation: &OperationDef, reader: &Reader) {
    for name in path.value.split('.').filter(|name| name.parse::<usize>().is_err()) {
        let all = operation.steps.iter().flat_map(|steps| steps.list_called());
        let all = all.map(|(step, called)| (&*step.name, &**called));
        match find_named("step", &path.clone().map(|_| name.to_owned()), all, reader) {
            Some(called) => operation = called,
            None => return,
        }
    }
}

fn read_answer(item: &Item<'_>) -> Option<WireResponse> {
    let mut fields = item.fields()?;
    let status = fields.optional_number_within::<u16>("status", 200..=599).map_or(200, |status| status.value);
    let mut headers = HeaderMap::new();
    for (name, value) in fields.optional_entries("headers") {
        let text = value.node().to_plain_text().and_then(|text| HeaderValue::from_str(&text).ok());
        match (name.value.parse::<HeaderName>(), text) {
            (Ok(name), Some(text)) => drop(headers.append(name, text)),
            _ => value
                .refuse("this is not a header", "use letters, digits and `-` in its name, and plain text"),
        }
    }
    let body = match fields.optional("body").as_ref().map(read_value) {
        None => String::new(),
        Some(Value::Text(text)) => text.to_string(),
        Some(data) => {
            headers.entry(CONTENT_TYPE).or_insert(HeaderValue::from_static("application/json"));
            data.to_json()
        }
    };
    fields.finish();
    Some(WireResponse { status, headers, body: body.into(), cut: false })
}

fn read_value(item: &Item<'_>) -> Value {
    reading::to_value(item.node()).unwrap_or_else(|| {
        item.refuse("a number here has more than 28 digits, and would not be exact", "write it in quotes");
        Value::Null
    })
}
