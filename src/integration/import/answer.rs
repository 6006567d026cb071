//! Writes how an operation's answers are read: its result, and the outcomes that the description explains.

use std::fmt::Write as _;

use syncline_model::document::YamlNode;

use super::content::AnswerContent;
use super::paging::Paging;
use super::parts::choose_content;
use super::schema::{ApiSchemas, Property};
use super::writer::{quote, write_member, write_name};

/// Maximum number of members that a result lists.
const RESULT_MAX: usize = 6;

/// The rule for all operations of a connector, which leaves each `result` only what is no error.
pub(super) const ERROR_RULE: &str = "outcomes:
  # An error that comes with status 200. Remove a name under which this API sends data.
  - when: \"status < 300 && type(body) == map && ['error', 'errors', 'Fault'].exists(name, !(default(body[name], '') in ['', false, []]))\"
    is: unclear
";

/// Members that a process usually wants from an answer.
pub(super) const USUAL: [&str; 4] = ["id", "number", "status", "state"];

/// The members that usually hold an error message, the most common first.
const MESSAGES: [&str; 8] =
    ["message", "detail", "error_description", "description", "title", "reason", "Message", "Detail"];

/// Statuses that the connector handles by itself.
const HANDLED: [&str; 5] = ["401", "408", "425", "429", "default"];

/// Returns the schema of an answer.
fn find_schema<'d>(response: &'d YamlNode, schemas: &ApiSchemas<'d>) -> Option<&'d YamlNode> {
    let response = schemas.resolve(response);
    let content = response.get("content").and_then(|content| Some(choose_content(content)?.schema));
    content.or_else(|| response.get("schema"))
}

/// Returns the schema of the answer to a call that has worked.
pub(super) fn find_answer<'d>(operation: &'d YamlNode, schemas: &ApiSchemas<'d>) -> Option<&'d YamlNode> {
    let responses = operation.get("responses").and_then(YamlNode::as_map).unwrap_or_default();
    let (_, answer) = responses.iter().find(|(status, _)| status.text.starts_with('2'))?;
    find_schema(answer, schemas)
}

/// Returns the members of the result of a JSON answer, each with true if it is required, and its expression.
pub(super) fn choose_result<'d>(
    content: &AnswerContent<'d>,
    schemas: &ApiSchemas<'d>,
    paging: Option<&Paging>,
    is_read: bool,
) -> Vec<(String, bool, String)> {
    let path = content.write_path();
    if content.is_list {
        let next = paging.map(|paging| ("next".to_owned(), true, paging.next.clone()));
        return std::iter::once(("rows".to_owned(), true, path)).chain(next).collect();
    }
    let members = schemas.properties(content.schema);
    let usual = members.iter().filter(|one| USUAL.contains(&one.name));
    let needed =
        members.iter().filter(|one| one.is_required && !USUAL.contains(&one.name) && one.name != "row");
    // Few descriptions say that an id is required, and an answer without it is no success.
    let describe = |one: &Property<'_>| {
        (one.name.to_owned(), one.is_required || one.name == "id", write_member(&path, one.name))
    };
    let mut all: Vec<_> = usual.chain(needed).take(RESULT_MAX).map(describe).collect();
    if !members.is_empty() && (is_read || all.is_empty()) {
        all.push(("row".to_owned(), true, path));
    }
    all
}

/// Writes the outcomes and the result of an operation. Returns the member of an error's body that an outcome reads.
pub(super) fn write_outcomes<'d>(
    text: &mut String,
    operation: &'d YamlNode,
    schemas: &ApiSchemas<'d>,
    result: &[(String, bool, String)],
    has_key: bool,
) -> Option<&'d str> {
    let responses = operation.get("responses").and_then(YamlNode::as_map).unwrap_or_default();
    let entry = |(name, is_required, value): &(String, bool, String)| {
        let value = if value.contains(['\'', ' ', '[']) { quote(value) } else { value.clone() };
        format!("{}: {value}", write_name(name, *is_required))
    };
    let written = result.iter().map(entry).collect::<Vec<_>>().join(", ");
    let is_bare_list = result.first().is_some_and(|(name, _, value)| name == "rows" && value == "body");
    let mut lines = Vec::new();
    if is_bare_list {
        lines
            .push(format!("{{when: \"status < 300 && type(body) == list\", is: ok, result: {{{written}}}}}"));
    }
    // With a key, 409 may mean that the first request is still running (IETF draft, "The Idempotency-Key HTTP Header Field").
    if has_key {
        lines.push("{when: \"status == 409\", is: unclear}".to_owned());
    }
    let is_refusal = |status: &&str| {
        status.starts_with('4')
            && status.parse::<u16>().is_ok()
            && !HANDLED.contains(status)
            && (!has_key || *status != "409")
    };
    let refused: Vec<_> =
        responses.iter().map(|(status, _)| status.text.as_str()).filter(is_refusal).collect();
    let errors =
        responses.iter().filter(|(status, _)| status.text.starts_with('4') || status.text == "default");
    let mut errors = errors.filter_map(|(_, node)| find_schema(node, schemas));
    let explained = errors.find_map(|schema| Some((schema, find_message(schema, schemas, "body", 0)?)));
    let mut read = None;
    if let Some((when, (schema, detail))) = write_statuses(&refused).zip(explained) {
        lines.push(format!("{{when: {}, is: failed, detail: {}}}", quote(&when), quote(&detail)));
        let names = schemas.properties(schema).into_iter().map(|one| one.name);
        read = names
            .filter(|name| detail.starts_with(&write_member("body", name)))
            .max_by_key(|name| name.len());
    }
    if !lines.is_empty() {
        text.push_str("    outcomes:\n");
        text.extend(lines.iter().map(|line| format!("      - {line}\n")));
    }
    if !result.is_empty() && !is_bare_list {
        let _ = writeln!(text, "    result: {{{written}}}");
    }
    read
}

fn write_statuses(statuses: &[&str]) -> Option<String> {
    match statuses {
        [] => None,
        [one] => Some(format!("status == {one}")),
        several => Some(format!("status in [{}]", several.join(", "))),
    }
}

/// Returns an expression for the text of an error: the first member that usually has it, also within another member or a list.
fn find_message(schema: &YamlNode, schemas: &ApiSchemas<'_>, path: &str, depth: usize) -> Option<String> {
    let schema = schemas.resolve(schema);
    let kind = schema.get("type").and_then(YamlNode::as_text);
    if depth > 3 {
        return None;
    }
    if kind == Some("array") {
        return find_message(schema.get("items")?, schemas, &format!("{path}[0]"), depth + 1);
    }
    let properties = schemas.properties(schema);
    let is_text = |one: &&Property<'_>| {
        let kind = schemas.resolve(one.schema).get("type");
        kind.is_none_or(|kind| kind.as_text() != Some("object") && kind.as_text() != Some("array"))
    };
    let is_there = |name: &str| properties.iter().filter(is_text).any(|one| one.name == name);
    if let Some(name) = MESSAGES.into_iter().find(|name| is_there(name)) {
        return Some(write_member(path, name));
    }
    properties
        .iter()
        .find_map(|one| find_message(one.schema, schemas, &write_member(path, one.name), depth + 1))
}
