//! Writes one operation: its request, its idempotency and its outcomes.

use std::fmt::Write as _;

use syncline_model::document::{YamlKey, YamlNode};

use super::ApiOperation;
use super::answer::{choose_result, find_answer, write_outcomes};
use super::content::AnswerContent;
use super::media::{choose_answer, choose_listed, find_element, is_xml, needs_header, to_answer_format};
use super::objects::ObjectWriter;
use super::paging::{CURSOR, Paging};
use super::parts::{Parameter, RequestBody, choose_content};
use super::schema::{ApiSchemas, Property, read_bound, write_object};
use super::soap::SoapCall;
use super::writer::{quote, to_name, write_comment, write_member, write_name, write_scalar};

/// Maximum length of an example.
const EXAMPLE_MAX: usize = 600;

/// The comment above a body with files.
const FILE_HINT: &str = "A file is a reference to a stored one, or `{filename, type, base64}`.";

/// An operation as the connector's file has it.
pub(super) struct WrittenOperation<'d> {
    pub(super) text: String,
    /// An example of its input, as JSON.
    pub(super) example: String,
    /// The member of an error's body that it reads.
    pub(super) error_member: Option<&'d str>,
    /// The content of its answer, if that is described.
    pub(super) content: Option<AnswerContent<'d>>,
}

/// Writes an operation with its comment.
pub(super) fn write_operation<'d>(
    operation: &ApiOperation<'d>,
    schemas: &ApiSchemas<'d>,
    objects: &mut ObjectWriter<'_, 'd>,
    connector: &str,
) -> WrittenOperation<'d> {
    let (mut parameters, soap) = (read_parameters(operation, schemas), SoapCall::read(operation.node));
    // A few APIs describe a body for a GET, which nothing between here and there has to pass on (RFC 9110, 9.3.1).
    let body = read_body(operation, schemas).filter(|_| !matches!(operation.method.as_str(), "GET" | "HEAD"));
    let sends_one = body.as_ref().is_some_and(|body| schemas.is_one_or_many(body.schema));
    let answer = find_answer(operation.node, schemas);
    let content = answer.map(|answer| AnswerContent::find(answer, sends_one, schemas));
    let listed =
        answer.zip(content.as_ref()).filter(|(_, content)| content.is_list && operation.method == "GET");
    let paging = listed.and_then(|(answer, content)| Paging::find(&parameters, answer, content, schemas));
    if let Some(paging) = &paging {
        // A poll gives each call a `page` of its own.
        let is_replaced =
            |name: &str| name == "page" || paging.parameter.as_ref().is_some_and(|(own, _)| own == name);
        parameters.retain(|one| one.place != "query" || !is_replaced(one.name));
    }
    let mut text = String::new();
    if !operation.summary.is_empty() {
        text.push_str(&write_comment("  ", &operation.summary));
    }
    let example = write_example(&parameters, body.as_ref(), schemas);
    if example.len() <= EXAMPLE_MAX {
        let shell = example.replace('\'', "'\\''").replace('\u{feff}', "");
        let _ = writeln!(text, "  # syncline connectors try {connector} {} '{shell}'", operation.name);
    }
    let _ = writeln!(text, "  {}:\n    method: {}", operation.name, operation.method);
    let _ = writeln!(text, "    path: {}", write_path(operation.path));
    write_query(&mut text, operation.path, &parameters, paging.as_ref(), schemas);
    let key = parameters.iter().find(|one| one.place == "header" && is_idempotency_header(one.name));
    let headers = parameters.iter().filter(|one| one.place == "header" && !is_standard(one.name));
    let headers = headers.map(|one| {
        if is_idempotency_header(one.name) {
            return (one.name, true, write_key(schemas.resolve(one.schema)));
        }
        (one.name, one.is_required, write_member("input", &to_name(one.name)))
    });
    // Some APIs answer in XML unless they are asked for JSON. A SOAP call writes its own headers and formats.
    let accepted = choose_answer(operation.node, schemas).filter(|_| soap.is_none());
    let sent = body.as_ref().map(|body| body.media).filter(|_| soap.is_none());
    let types = [("Accept", accepted), ("Content-Type", sent.filter(|media| needs_header(media)))];
    let types = types.into_iter().filter_map(|(name, media)| Some((name, true, write_text(media?))));
    write_pairs(&mut text, "headers", headers.chain(types));
    if body.as_ref().is_some_and(|body| schemas.has_secret(body.schema, 2)) {
        let why = "The input is stored. Move credentials in this body to `auth.body`, and write `~` for their member here.";
        text.push_str(&write_comment("    ", why));
    }
    let form: Vec<_> = parameters.iter().filter(|one| one.place == "formData").collect();
    match (&body, &soap) {
        (Some(body), Some(soap)) => {
            soap.write_request(&mut text, body.schema, answer, schemas);
        }
        (Some(body), None) if operation.method == "PATCH" && is_patch(body, schemas) => {
            write_patch(&mut text, body, &parameters, schemas);
        }
        (Some(body), None) => write_body(&mut text, body, schemas),
        _ if matches!(operation.method.as_str(), "GET" | "HEAD") => {}
        _ if !form.is_empty() => write_form(&mut text, operation.node, &form, schemas),
        _ if operation.method != "DELETE" => text.push_str("    body: null\n"),
        _ => {}
    }
    let has_members = answer.is_some_and(|answer| !schemas.properties(answer).is_empty());
    let format = accepted.map(|media| to_answer_format(media, has_members));
    let default = if sent.is_some_and(is_xml) { "xml" } else { "json" };
    if let Some(format) = format.filter(|format| *format != default) {
        let _ = writeln!(text, "    answer: {format}");
    }
    write_safety(&mut text, operation, key.is_some());
    // The schema of an answer in another format than JSON says little about its data, so all of them are the result.
    if format.unwrap_or(default) != "json" {
        return WrittenOperation { text, example, error_member: None, content };
    }
    let result = if let Some(soap) = &soap {
        let (root, members) = (soap.write_answer_path(), answer.map(|answer| schemas.properties(answer)));
        let describe =
            |one: Property<'_>| (one.name.to_owned(), one.is_required, write_member(&root, one.name));
        members.into_iter().flatten().map(describe).collect()
    } else {
        let kind =
            answer.zip(content.as_ref()).and_then(|(answer, content)| objects.write_answer(answer, content));
        text.extend(kind.map(|kind| format!("    receives: {kind}\n")));
        let is_read = operation.method == "GET";
        content.as_ref().map_or_default(|content| choose_result(content, schemas, paging.as_ref(), is_read))
    };
    let error_member = write_outcomes(&mut text, operation.node, schemas, &result, key.is_some());
    if let (Some(body), Some(content), None) = (&body, &content, &soap) {
        write_expectations(&mut text, body.schema, content, schemas);
    }
    WrittenOperation { text, example, error_member, content }
}

/// Writes the query: what the path itself has, the parameters, and the position in a list.
fn write_query<'d>(
    text: &mut String,
    path: &str,
    parameters: &[Parameter<'d>],
    paging: Option<&Paging>,
    schemas: &ApiSchemas<'d>,
) {
    let fixed = path.split_once('?').map_or("", |(_, query)| query).split('#').next().unwrap_or_default();
    let fixed = fixed.split('&').map(|pair| pair.split_once('=').unwrap_or((pair, "")));
    let fixed = fixed
        .filter(|pair| !pair.0.is_empty())
        .map(|(name, value)| (name.to_owned(), true, write_text(value)));
    let query = parameters.iter().filter(|one| one.place == "query").map(|one| {
        if one.node.get("content").is_some_and(|content| content.get("application/json").is_some()) {
            return (
                one.name.to_owned(),
                one.is_required,
                format!("string({})", write_member("input", one.name)),
            );
        }
        let field = Property { name: one.name, schema: one.schema, is_required: one.is_required };
        write_field(field, Some(one.node), schemas)
    });
    let position = paging.and_then(|paging| paging.parameter.clone());
    if paging.is_some() && position.is_none() {
        let _ = writeln!(text, "    follow: {CURSOR}");
    }
    let position = position.map(|(name, value)| (name, value != CURSOR, value));
    write_pairs(text, "query", fixed.chain(query).chain(position));
}

/// Returns true for a JSON object with the members to change.
fn is_patch<'d>(body: &RequestBody<'d>, schemas: &ApiSchemas<'d>) -> bool {
    body.media.contains("json") && !list_writable(body.schema, schemas).is_empty()
}

/// Writes a body that has the members of the input as they are. An optional entry would drop a null, which empties a field (RFC 7396).
fn write_patch<'d>(
    text: &mut String,
    body: &RequestBody<'d>,
    parameters: &[Parameter<'d>],
    schemas: &ApiSchemas<'d>,
) {
    let members: Vec<&str> = list_writable(body.schema, schemas).iter().map(|one| one.name).collect();
    let outside = parameters.iter().filter(|one| one.place == "path" || !members.contains(&one.name));
    let outside = outside.filter_map(|one| match one.place {
        "path" | "query" => Some(write_text(one.name)),
        "header" => Some(write_text(&to_name(one.name))),
        _ => None,
    });
    let outside = outside.collect::<Vec<_>>().join(", ");
    text.push_str(&write_comment(
        "    ",
        &format!("The members that are given are sent, also if they are null: {}.", members.join(", ")),
    ));
    let _ = writeln!(
        text,
        "    body: {}",
        quote(&format!("input.transformMap(name, value, !(name in [{outside}]), value)"))
    );
}

/// Writes an expression whose value is `text`.
fn write_text(text: &str) -> String {
    format!("'{}'", text.replace('\\', "\\\\").replace('\'', "\\'"))
}

fn read_parameters<'d>(operation: &ApiOperation<'d>, schemas: &ApiSchemas<'d>) -> Vec<Parameter<'d>> {
    let own = operation.node.get("parameters").and_then(YamlNode::as_list).unwrap_or_default();
    let shared = operation.shared.and_then(YamlNode::as_list).unwrap_or_default();
    let mut all: Vec<Parameter<'d>> = Vec::new();
    for node in own.iter().chain(shared).map(|node| schemas.resolve(node)) {
        let text = |key: &str| node.get(key).and_then(YamlNode::as_text);
        let Some((name, place)) = text("name").zip(text("in")) else { continue };
        if !all.iter().any(|known| known.name == name && known.place == place) {
            let (schema, is_required) =
                (node.get("schema").unwrap_or(node), schemas.has_flag(node, "required"));
            all.push(Parameter { name, place, node, schema, is_required });
        }
    }
    all
}

/// Returns the body, in the format that the connector can write best.
fn read_body<'d>(operation: &ApiOperation<'d>, schemas: &ApiSchemas<'d>) -> Option<RequestBody<'d>> {
    if let Some(body) = operation.node.get("requestBody") {
        return choose_content(schemas.resolve(body).get("content")?);
    }
    // Swagger 2 has it among the parameters.
    let parameters = operation.node.get("parameters").and_then(YamlNode::as_list).unwrap_or_default();
    let mut parameters = parameters.iter().map(|node| schemas.resolve(node));
    let body = parameters.find(|node| node.get("in").and_then(YamlNode::as_text) == Some("body"))?;
    Some(RequestBody {
        media: choose_listed(operation.node, "consumes", schemas)
            .filter(|media| media.contains("json") || is_xml(media))
            .unwrap_or("application/json"),
        schema: body.get("schema")?,
        example: None,
        encoding: None,
    })
}

/// Returns true for a header that carries the idempotency key.
fn is_idempotency_header(name: &str) -> bool {
    name.to_lowercase().replace(['-', '_'], "").contains("idempotency")
}

/// Writes the expression for an idempotency key. It is hashed, because most APIs state a maximum length only in prose.
fn write_key(schema: &YamlNode) -> String {
    match read_bound(schema, "maxLength") {
        Some(max @ ..64) => format!("sha256(key).substring(0, {max})"),
        _ => "sha256(key)".to_owned(),
    }
}

/// Returns true for a header that the connector sets by itself.
fn is_standard(name: &str) -> bool {
    ["accept", "authorization", "content-type"].contains(&name.to_lowercase().as_str())
}

/// Writes the path with expressions for its parameters: `/orders/{input.id}`. Some descriptions add a query or a fragment, to have several
/// operations on one path.
fn write_path(path: &str) -> String {
    let mut written = String::new();
    let mut rest = path.split(['?', '#']).next().unwrap_or_default();
    while let Some((before, after)) = rest.split_once('{') {
        let Some((name, after)) = after.split_once('}') else { break };
        let _ = write!(written, "{before}{{{}}}", write_member("input", name));
        rest = after;
    }
    written.push_str(rest);
    write_scalar(&written)
}

/// Writes a field of a query or a form for [`write_pairs`]. `style` says how a list is sent.
fn write_field(
    field: Property<'_>,
    style: Option<&YamlNode>,
    schemas: &ApiSchemas<'_>,
) -> (String, bool, String) {
    let (name, value) = (field.name.to_owned(), write_member("input", field.name));
    let Some(style) = style.filter(|_| schemas.is_plain_list(field.schema)) else {
        return (name, field.is_required, value);
    };
    // Swagger 2 has `items` in the parameter itself, and commas by default.
    let default = if style.get("items").is_some() { "csv" } else { "form" };
    let kind = style
        .get("style")
        .or_else(|| style.get("collectionFormat"))
        .and_then(YamlNode::as_text)
        .unwrap_or(default);
    let repeats = schemas.has_flag(style, "explode")
        || (style.get("explode").is_none() && matches!(kind, "form" | "multi"));
    let separator = match kind {
        "deepObject" => return (format!("{}[]", name.trim_end_matches("[]")), field.is_required, value),
        _ if repeats => return (name, field.is_required, value),
        "spaceDelimited" | "ssv" => " ",
        "pipeDelimited" | "pipes" => "|",
        "tsv" => "\\t",
        _ => ",",
    };
    (name, field.is_required, format!("{value}.map(one, string(one)).join('{separator}')"))
}

/// Writes a map of expressions; one whose value may be absent gets a `?`.
fn write_pairs(text: &mut String, key: &str, pairs: impl Iterator<Item = (impl AsRef<str>, bool, String)>) {
    let pairs: Vec<_> = pairs
        .map(|(name, is_required, value)| {
            let name = write_name(name.as_ref(), is_required);
            let value = if value.contains(['\'', '[']) { quote(&value) } else { value };
            format!("      {name}: {value}\n")
        })
        .collect();
    if !pairs.is_empty() {
        let _ = write!(text, "    {key}:\n{}", pairs.concat());
    }
}

fn write_body(text: &mut String, body: &RequestBody<'_>, schemas: &ApiSchemas<'_>) {
    let format = match body.media {
        media if media.contains("json") => None,
        media if media.contains("form-urlencoded") => Some("form"),
        media if is_xml(media) => Some("xml"),
        media if media.starts_with("multipart/form-data") => {
            text.push_str(&write_comment("    ", FILE_HINT));
            Some("multipart")
        }
        media => {
            let why = format!("The API wants {media} here: write `format` and `body` by hand.");
            text.push_str(&write_comment("    ", &why));
            None
        }
    };
    if let Some(format) = format {
        let _ = writeln!(text, "    format: {format}");
    }
    let properties = list_writable(body.schema, schemas);
    if properties.is_empty() {
        text.push_str("    body: input.body\n");
        return;
    }
    let styles = body.encoding.filter(|_| matches!(format, Some("form" | "multipart")));
    let is_deep = |style: &YamlNode| style.get("style").and_then(YamlNode::as_text) == Some("deepObject");
    if styles.and_then(YamlNode::as_map).unwrap_or_default().iter().any(|(_, style)| is_deep(style)) {
        text.push_str(&write_comment(
            "    ",
            "Within a member, the name of a list of plain values needs brackets: `{'tags[]': […]}`.",
        ));
    }
    let fields =
        properties.iter().map(|one| write_field(*one, styles.and_then(|all| all.get(one.name)), schemas));
    if format != Some("xml") {
        write_pairs(text, "body", fields);
        return;
    }
    let name = find_element(body.schema, schemas);
    if name.is_none() {
        text.push_str(&write_comment(
            "    ",
            "The description does not name the root element: rename `root`.",
        ));
    }
    let mut element = String::new();
    write_pairs(&mut element, &write_scalar(name.unwrap_or("root")), fields);
    text.push_str("    body:\n");
    text.extend(element.lines().map(|line| format!("  {line}\n")));
}

/// Writes a form of Swagger 2, whose fields are parameters.
fn write_form<'d>(
    text: &mut String,
    operation: &'d YamlNode,
    form: &[&Parameter<'d>],
    schemas: &ApiSchemas<'d>,
) {
    let has_files = form.iter().any(|one| one.node.get("type").and_then(YamlNode::as_text) == Some("file"));
    let media = choose_listed(operation, "consumes", schemas);
    if has_files || media.is_some_and(|media| media.starts_with("multipart/")) {
        text.push_str(&write_comment("    ", FILE_HINT));
        text.push_str("    format: multipart\n");
    } else {
        text.push_str("    format: form\n");
    }
    let fields = form.iter().map(|one| {
        let field = Property { name: one.name, schema: one.schema, is_required: one.is_required };
        write_field(field, Some(one.node), schemas)
    });
    write_pairs(text, "body", fields);
}

fn list_writable<'d>(schema: &'d YamlNode, schemas: &ApiSchemas<'d>) -> Vec<Property<'d>> {
    let mut all = schemas.properties(schema);
    all.retain(|one| !schemas.has_flag(one.schema, "readOnly"));
    all
}

fn write_safety(text: &mut String, operation: &ApiOperation<'_>, has_key: bool) {
    let names_record = operation.path.ends_with('}');
    match operation.method.as_str() {
        "GET" | "HEAD" => {}
        _ if has_key => {
            let why = "The description does not say how long keys are remembered. Write what the vendor documents: after that time, a person decides about a lost answer.";
            let _ = write!(text, "    idempotency: header\n{}    key_kept: 5m\n", write_comment("    ", why));
        }
        // RFC 9110, 9.2.2. But some APIs create a new record with each PUT to a whole collection.
        "PUT" if names_record => text.push_str("    idempotency: natural\n"),
        "DELETE" => text.push_str("    idempotency: natural\n"),
        _ => {
            let why = "After a lost answer a person decides. If the record can be looked up, add `probe`; if the API knows an idempotency key, send `key`.";
            text.push_str(&write_comment("    ", why));
        }
    }
}

/// Writes a comparison for each amount and currency that both the request and the answer have.
fn write_expectations<'d>(
    text: &mut String,
    sent: &'d YamlNode,
    content: &AnswerContent<'d>,
    schemas: &ApiSchemas<'d>,
) {
    let answered = schemas.properties(content.schema);
    let mut lines = String::new();
    for one in
        list_writable(sent, schemas).iter().filter(|one| answered.iter().any(|other| other.name == one.name))
    {
        let (ours, theirs) = (write_member("input", one.name), write_member(&content.write_path(), one.name));
        let same = match to_name(one.name).as_str() {
            "currency" | "currency_code" => format!("string({theirs}).upper() == string({ours}).upper()"),
            "amount" | "total" | "unit_price" if schemas.properties(one.schema).is_empty() => {
                format!("dec({theirs}) == dec({ours})")
            }
            "amount" | "total" | "unit_price" => {
                format!("keys({ours}).all(name, {theirs}[name] == {ours}[name])")
            }
            _ => continue,
        };
        let that = if one.is_required { same } else { format!("default({ours}, null) == null || {same}") };
        let otherwise = format!("'sent ' + string({ours}) + ', but the answer has ' + string({theirs})");
        let _ = writeln!(lines, "      - {{that: {}, else: {}}}", quote(&that), quote(&otherwise));
    }
    if !lines.is_empty() {
        let _ = write!(text, "    expect:\n{lines}");
    }
}

/// Writes an example of the operation's input, as JSON.
fn write_example(
    parameters: &[Parameter<'_>],
    body: Option<&RequestBody<'_>>,
    schemas: &ApiSchemas<'_>,
) -> String {
    let needed = parameters.iter().filter(|one| one.place == "path" || one.is_required);
    let needed = needed.filter(|one| match one.place {
        "header" => !is_idempotency_header(one.name) && !is_standard(one.name),
        place => place != "body",
    });
    let mut members: Vec<(String, String)> = needed
        .map(|one| {
            let name = if one.place == "header" { to_name(one.name) } else { one.name.to_owned() };
            (name, schemas.write_example(one.schema))
        })
        .collect();
    if let Some(body) = body {
        let properties = list_writable(body.schema, schemas);
        // Some examples show a list of such bodies, below a name of its own.
        let wrapped = body.example.and_then(|example| example.as_map()?.first()?.1.as_list()?.first());
        let fits = |given: &&[(YamlKey, YamlNode)]| {
            given.iter().any(|(name, _)| properties.iter().any(|one| one.name == name.text))
        };
        let given = body.example.into_iter().chain(wrapped).filter_map(YamlNode::as_map).find(fits);
        match given {
            _ if properties.is_empty() => {
                let example =
                    body.example.map_or_else(|| schemas.write_example(body.schema), YamlNode::to_json);
                members.push(("body".to_owned(), example));
            }
            Some(given) => {
                members.extend(given.iter().map(|(name, value)| (name.text.clone(), value.to_json())));
            }
            None => {
                let needed = properties.iter().filter(|one| one.is_required);
                members.extend(needed.map(|one| (one.name.to_owned(), schemas.write_example(one.schema))));
            }
        }
    }
    write_object(members.iter().map(|(name, value)| (name.as_str(), value.clone())))
}
