//! Finds the part of an answer that a caller wants, within what wraps it.

use syncline_model::document::YamlNode;

use super::schema::{ApiSchemas, Property};
use super::writer::write_member;

/// The members that usually hold the items of a list.
const ROWS: [&str; 7] = ["data", "items", "results", "value", "records", "rows", "result"];

/// The members that may stand beside the one that wraps an answer's content.
const BESIDE: [&str; 12] = [
    "meta",
    "links",
    "_links",
    "included",
    "success",
    "ok",
    "message",
    "messages",
    "error",
    "errors",
    "warnings",
    "pagination",
];

/// The member of a HAL document that holds its lists.
pub(super) const EMBEDDED: &str = "_embedded";

/// The part of an answer that a caller wants.
pub(super) struct AnswerContent<'d> {
    /// The member that holds it; `None` for the whole answer.
    pub(super) member: Option<&'d str>,
    pub(super) schema: &'d YamlNode,
    pub(super) is_list: bool,
    /// True if the answer is described as a list, and is one item because only one is sent.
    pub(super) is_narrowed: bool,
    /// True if `member` is within [`EMBEDDED`].
    pub(super) is_embedded: bool,
}

impl<'d> AnswerContent<'d> {
    /// Finds the content. `sends_one` is true if the request sends one object, where it could send a list.
    pub(super) fn find(answer: &'d YamlNode, sends_one: bool, schemas: &ApiSchemas<'d>) -> Self {
        let members = schemas.properties(answer);
        let is_record = members.iter().any(|one| one.name == "id");
        let embedded = members.iter().find(|one| one.name == EMBEDDED && !is_record && !sends_one);
        let embedded = embedded.map(|one| Self::find(one.schema, false, schemas));
        if let Some(content) = embedded.filter(|content| content.is_list && content.member.is_some()) {
            return Self { is_embedded: true, ..content };
        }
        let is_content = |one: &&Property<'d>| !BESIDE.iter().any(|name| name.eq_ignore_ascii_case(one.name));
        let has_objects = |one: &&Property<'d>| {
            schemas.find_items(one.schema).is_some_and(|item| !schemas.properties(item).is_empty())
        };
        let lists: Vec<_> = members.iter().filter(has_objects).filter(is_content).collect();
        let named =
            members.iter().find(|one| ROWS.contains(&one.name) && schemas.find_items(one.schema).is_some());
        let list = named.or_else(|| lists.first().copied().filter(|_| lists.len() == 1));
        let inner: Vec<_> = members.iter().filter(is_content).collect();
        let wrapper = inner
            .first()
            .copied()
            .filter(|one| inner.len() == 1 && !schemas.properties(one.schema).is_empty());
        let found = list.or(wrapper).filter(|_| !is_record);
        let schema = found.map_or(answer, |one| one.schema);
        let (member, item) = (found.map(|one| one.name), schemas.find_items(schema));
        match item.filter(|_| sends_one) {
            Some(schema) => Self { member, schema, is_list: false, is_narrowed: true, is_embedded: false },
            None => Self { member, schema, is_list: item.is_some(), is_narrowed: false, is_embedded: false },
        }
    }

    /// Returns the expression that reads it.
    pub(super) fn write_path(&self) -> String {
        let names = self.is_embedded.then_some(EMBEDDED).into_iter().chain(self.member);
        names.fold("body".to_owned(), |path, name| write_member(&path, name))
    }
}
