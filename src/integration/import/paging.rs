//! Recognizes how a list continues. Whatever the API's way, the operation takes `cursor` and gives `next`, which is null at the end.

use syncline_model::document::YamlNode;

use super::content::AnswerContent;
use super::parts::Parameter;
use super::schema::{ApiSchemas, read_bound};
use super::writer::{to_name, write_member};

/// The places of the next page's address in an answer.
const LINKS: [&[&str]; 8] = [
    &["@odata.nextLink"],
    &["nextLink"],
    &["nextRecordsUrl"],
    &["next_page_url"],
    &["_links", "next", "href"],
    &["links", "next", "href"],
    &["links", "next"],
    &["meta", "next_page_url"],
];

/// The members that hold the next page's address if their format says so.
const MAYBE_LINKS: [&str; 2] = ["next", "next_page"];

/// The parameters that take a token, as [`to_name`] writes them.
const TOKEN_PARAMETERS: [&str; 7] =
    ["cursor", "after", "page_token", "next_token", "next_page_token", "start_cursor", "continuation_token"];

/// The members that hold such a token, likewise.
const TOKENS: [&str; 7] =
    ["next_cursor", "next_page_token", "next_token", "continuation_token", "after_cursor", "after", "cursor"];

/// The way in which an operation reads the next page.
pub(super) struct Paging {
    /// The parameter that says which page, and its expression; `None` if the cursor is an address.
    pub(super) parameter: Option<(String, String)>,
    /// The expression for the next cursor.
    pub(super) next: String,
}

impl Paging {
    /// Returns the way of an operation whose `answer` has a list; `None` if the description shows none.
    pub(super) fn find<'d>(
        parameters: &[Parameter<'d>],
        answer: &'d YamlNode,
        content: &AnswerContent<'d>,
        schemas: &ApiSchemas<'d>,
    ) -> Option<Self> {
        let find = |names: &[&str]| {
            parameters.iter().find(|one| one.place == "query" && names.contains(&to_name(one.name).as_str()))
        };
        let by = |parameter: &Parameter<'_>, value: String, next: String| {
            Some(Self { parameter: Some((parameter.name.to_owned(), value)), next })
        };
        let unless_empty = |path: String| format!("default({path}, '') == '' ? null : {path}");
        let rows = content.write_path();
        if let Some(path) = find_link(answer, schemas) {
            return Some(Self { parameter: None, next: unless_empty(path) });
        }
        if let Some((parameter, path)) = find(&TOKEN_PARAMETERS).zip(find_token(answer, schemas, "body", 0)) {
            return by(parameter, CURSOR.to_owned(), unless_empty(path));
        }
        if let Some(parameter) = find(&["starting_after"]) {
            return by(parameter, CURSOR.to_owned(), format!("size({rows}) == 0 ? null : last({rows}).id"));
        }
        // The size of a page is the system's choice, so only an empty one shows the end.
        let (parameter, step, usual) = match find(&["offset", "skip", "start_at"]) {
            Some(parameter) => (parameter, format!("size({rows})"), 0),
            None => (find(&["page", "page_number", "page_no"])?, "1".to_owned(), 1),
        };
        let schema = schemas.resolve(parameter.schema);
        let first = read_bound(schema, "default").filter(|first| *first <= 1).unwrap_or(usual);
        let position = format!("int(default({CURSOR}, {first}))");
        by(parameter, position.clone(), format!("size({rows}) == 0 ? null : {position} + {step}"))
    }
}

/// The input that says where to continue.
pub(super) const CURSOR: &str = "input.cursor";

fn find_link<'d>(answer: &'d YamlNode, schemas: &ApiSchemas<'d>) -> Option<String> {
    let follow = |path: &[&str]| {
        let member = |schema, name: &&str| {
            schemas.properties(schema).into_iter().find(|one| one.name == *name).map(|one| one.schema)
        };
        let schema =
            path.iter().try_fold(answer, member).filter(|leaf| schemas.properties(leaf).is_empty())?;
        Some((
            schemas.resolve(schema),
            path.iter().fold("body".to_owned(), |all, name| write_member(&all, name)),
        ))
    };
    let is_address = |(schema, _): &(&YamlNode, String)| {
        matches!(schema.get("format").and_then(YamlNode::as_text), Some("uri" | "url" | "uri-reference"))
    };
    let doubtful = || MAYBE_LINKS.into_iter().filter_map(|name| follow(&[name])).find(is_address);
    LINKS.into_iter().find_map(follow).or_else(doubtful).map(|(_, path)| path)
}

fn find_token<'d>(
    schema: &'d YamlNode,
    schemas: &ApiSchemas<'d>,
    path: &str,
    depth: usize,
) -> Option<String> {
    let members = schemas.properties(schema);
    let is_named = |name: &str| {
        members.iter().find(|one| to_name(one.name) == name && schemas.properties(one.schema).is_empty())
    };
    if let Some(one) = TOKENS.into_iter().find_map(is_named) {
        return Some(write_member(path, one.name));
    }
    let mut inner = members.iter().filter(|one| depth < 2 && !one.name.starts_with("prev"));
    inner.find_map(|one| find_token(one.schema, schemas, &write_member(path, one.name), depth + 1))
}
