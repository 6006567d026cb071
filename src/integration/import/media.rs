//! Media types of a description: which one a connector uses, and the format that it stands for.

use syncline_model::document::YamlNode;

use super::schema::ApiSchemas;

/// The content types that a connector sends without being told.
const USUAL: [&str; 4] =
    ["application/json", "application/xml", "application/x-www-form-urlencoded", "multipart/form-data"];

/// Returns the type without its parameters.
fn strip_parameters(media: &str) -> &str {
    media.split(';').next().unwrap_or_default().trim()
}

/// Returns true for XML. Office files have `xml` in the middle of their type.
pub(super) fn is_xml(media: &str) -> bool {
    strip_parameters(media).ends_with("xml")
}

/// Ranks a type by how well a connector reads and writes it; the best is lowest.
pub(super) fn rank(media: &str) -> u8 {
    match strip_parameters(media) {
        "application/json" => 0,
        media if media.contains("json") => 1,
        media if media.contains("form-urlencoded") => 2,
        media if is_xml(media) => 3,
        _ => 4,
    }
}

/// Returns true if a body of this type needs a `Content-Type` in the file, e.g. `application/merge-patch+json`.
pub(super) fn needs_header(media: &str) -> bool {
    !media.contains('*') && !USUAL.contains(&strip_parameters(media))
}

/// Returns the best type that Swagger 2 lists under `key`, `consumes` or `produces`, for an operation or for all.
pub(super) fn choose_listed<'d>(
    operation: &'d YamlNode,
    key: &str,
    schemas: &ApiSchemas<'d>,
) -> Option<&'d str> {
    let listed = operation.get(key).or_else(|| schemas.root.get(key))?.as_list()?;
    listed.iter().filter_map(YamlNode::as_text).min_by_key(|media| rank(media))
}

/// Returns the best type of the answer to a call that has worked; `None` if the description names none, or only a pattern.
pub(super) fn choose_answer<'d>(operation: &'d YamlNode, schemas: &ApiSchemas<'d>) -> Option<&'d str> {
    let responses = operation.get("responses")?.as_map()?;
    let (_, answer) = responses.iter().find(|(status, _)| status.text.starts_with('2'))?;
    let media = match schemas.resolve(answer).get("content").and_then(YamlNode::as_map) {
        Some(content) => content.iter().map(|(media, _)| media.text.as_str()).min_by_key(|media| rank(media)),
        None => choose_listed(operation, "produces", schemas),
    };
    media.filter(|media| !media.contains('*'))
}

/// Returns the format in which an answer of this type is read. `has_members` is true if its schema describes an object.
pub(super) fn to_answer_format(media: &str, has_members: bool) -> &'static str {
    match strip_parameters(media) {
        media if is_xml(media) => "xml",
        "text/csv" => "csv",
        // JSON is read tolerantly: a plain text is its own result.
        media if has_members || media.contains("json") || media.starts_with("text/") => "json",
        _ => "blob",
    }
}

/// Returns the name of the XML element that a schema describes.
pub(super) fn find_element<'d>(schema: &'d YamlNode, schemas: &ApiSchemas<'d>) -> Option<&'d str> {
    let named = schemas.resolve(schema).get("xml").and_then(|xml| xml.get("name")?.as_text());
    named.or_else(|| schema.get("$ref")?.as_text()?.rsplit('/').next())
}
