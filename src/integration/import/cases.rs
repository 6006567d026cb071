//! Writes a first test case for an operation: the description's examples, with the request and the result that they lead to.

use http::header::{CONTENT_TYPE, HeaderValue};
use syncline_connector::contract::ConnectorDef;
use syncline_connector::http::wire::WireResponse;
use syncline_connector::rehearse::{CallRehearsal, RehearsedEnd};
use syncline_model::document::{self, YamlNode};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::ApiOperation;
use super::answer::USUAL;
use super::content::{AnswerContent, EMBEDDED};
use super::request::WrittenOperation;
use super::schema::{ApiSchemas, Property, write_object};

/// The number of members of an example beyond those that a result needs.
const SAMPLES_MAX: usize = 3;

/// Maximum size of an example, in bytes.
const EXAMPLE_MAX: usize = 64 * 1024;

/// Writes the case of an operation with its example input; `None` if the examples do not lead to a success, as for a file or for XML.
pub(super) fn write_case<'d>(
    connector: &ConnectorDef,
    described: &ApiOperation<'d>,
    written: &WrittenOperation<'d>,
    schemas: &ApiSchemas<'d>,
) -> Option<String> {
    let operation =
        connector.operations.get(described.name.as_str()).filter(|one| one.request.answer.is_json())?;
    let input = Value::from_json(written.example.as_bytes(), EXAMPLE_MAX).ok()?;
    let responses = described.node.get("responses").and_then(YamlNode::as_map).unwrap_or_default();
    let mut statuses = responses.iter().filter_map(|(status, _)| status.text.parse::<u16>().ok());
    let status = statuses.find(|status| (200..300).contains(status)).unwrap_or(200);
    let body = written.content.as_ref().map(|content| write_answer(content, &input, schemas));
    let headers = [(CONTENT_TYPE, HeaderValue::from_static("application/json"))].into_iter().collect();
    let answer = WireResponse { status, headers, body: body.clone().unwrap_or_default().into(), cut: false };
    let (answers, now) = (vec![answer], Timestamp(0));
    let rehearsal =
        CallRehearsal { connector, operation, input: input.clone(), answers, must_probe: false, now };
    let (made, RehearsedEnd::Done(result)) = rehearsal.run() else { return None };
    let parts = &made.first()?.parts;
    let is_json =
        parts.path("headers.content-type").and_then(Value::as_text).is_some_and(|kind| kind.contains("json"));
    let shown = ["method", "path", "query", "body"].into_iter().filter(|name| is_json || *name != "body");
    let request = shown.filter_map(|name| Some(format!("{name}: {}", parts.get(name)?.to_json())));
    let case = format!(
        "  - name: {0} with the examples of the description\n    operation: {0}\n    input: {1}\n    calls:\n      - request: {{{2}}}\n        answer: {{status: {status}{3}}}\n    result: {4}\n",
        described.name,
        input.to_json(),
        request.collect::<Vec<_>>().join(", "),
        body.map_or_default(|body| format!(", body: {body}")),
        result.to_json(),
    );
    // JSON allows a few characters that YAML does not.
    document::parse("case", &case).is_ok().then_some(case)
}

/// Writes an example of an answer as JSON. It repeats what `input` has of its members.
fn write_answer<'d>(content: &AnswerContent<'d>, input: &Value, schemas: &ApiSchemas<'d>) -> String {
    let inner = match schemas.find_items(content.schema) {
        Some(item) => format!("[{}]", write_record(item, &Value::Null, schemas)),
        None => write_record(content.schema, input, schemas),
    };
    let names = content.member.into_iter().chain(content.is_embedded.then_some(EMBEDDED));
    names.fold(inner, |inner, name| write_object(std::iter::once((name, inner))))
}

fn write_record<'d>(schema: &'d YamlNode, input: &Value, schemas: &ApiSchemas<'d>) -> String {
    let members = schemas.properties(schema);
    if members.is_empty() {
        return schemas.write_example(schema);
    }
    let is_needed =
        |one: &&Property<'_>| one.is_required || USUAL.contains(&one.name) || input.get(one.name).is_some();
    let is_plain = |one: &&Property<'d>| {
        schemas.properties(one.schema).is_empty()
            && schemas.find_items(one.schema).is_none()
            && !one.name.to_lowercase().starts_with("error")
    };
    let others = members.iter().filter(|one| !is_needed(one)).filter(is_plain).take(SAMPLES_MAX);
    let write = |one: &Property<'d>| {
        (one.name, input.get(one.name).map_or_else(|| schemas.write_example(one.schema), Value::to_json))
    };
    write_object(members.iter().filter(is_needed).chain(others).map(write))
}
