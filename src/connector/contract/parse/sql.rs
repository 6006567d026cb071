//! Parses `sql:`, by which an operation or a probe runs statements in a database. The node checks the statements themselves.

use std::sync::Arc;

use http::Method;
use syncline_model::document::{Fields, Item};

use super::CALL_NAMES;
use super::expressions::{compile, parse_member, parse_tree};
use crate::contract::{BodyTemplate, Formula, RequestTemplate, SqlTemplate};

/// The first words of a query.
const QUERIES: [&str; 3] = ["select", "with", "values"];

/// The words by which a query changes or locks rows.
const CHANGES: [&str; 5] = ["insert", "update", "delete", "merge", "share"];

/// Parses the statements of an operation. They run in a read-only transaction if they look like queries, and the operation does not say how
/// a repetition is recognised.
pub(super) fn parse_operation(fields: &mut Fields<'_>) -> Option<RequestTemplate> {
    let table = fields.optional("calls_table");
    let may_be_read_only = table.is_none() && fields.node("idempotency").is_none();
    let once = table.as_ref().and_then(parse_calls_table);
    let statements = parse_statements(fields);
    let is_read_only = may_be_read_only && statements.iter().all(|sql| is_query(sql));
    build_template(fields, statements, is_read_only, once)
}

/// Parses the statements of a probe, which never changes anything.
pub(super) fn parse_probe(fields: &mut Fields<'_>) -> Option<RequestTemplate> {
    let statements = parse_statements(fields);
    build_template(fields, statements, true, None)
}

fn parse_statements(fields: &mut Fields<'_>) -> Vec<String> {
    let Some(item) = fields.require("sql") else { return Vec::new() };
    let items = if item.node().as_list().is_some() { item.list().unwrap_or_default() } else { vec![item] };
    if items.is_empty() {
        fields.item().refuse("`sql` has no statement", "write one, or a list of them");
    }
    items.iter().filter_map(Item::text).map(|text| text.value).collect()
}

/// Returns the template of a call. Its method says whether it only reads.
fn build_template(
    fields: &mut Fields<'_>,
    statements: Vec<String>,
    is_read_only: bool,
    once: Option<(String, Formula)>,
) -> Option<RequestTemplate> {
    fields.boolean("check", true);
    let parameters = fields.optional_entries("parameters");
    let parameters = parameters
        .iter()
        .map(|(name, item)| parse_member(&name.value, item, |item| parse_tree(item, &CALL_NAMES)));
    let parameters: Vec<_> = parameters.collect();
    let call = SqlTemplate {
        statements,
        parameters: parameters.into_iter().collect::<Option<_>>()?,
        is_read_only,
        once,
    };
    Some(RequestTemplate {
        method: if is_read_only { Method::GET } else { Method::POST },
        path: Vec::new(),
        route: None,
        follow: None,
        query: Vec::new(),
        headers: Vec::new(),
        body: BodyTemplate::Sql(Box::new(call)),
        answer: Arc::default(),
        is_in_place: false,
    })
}

fn parse_calls_table(item: &Item<'_>) -> Option<(String, Formula)> {
    let table = item.text()?.value;
    if !table.split('.').all(super::is_name) {
        let fix = "use lower-case letters, digits and `_`, e.g. `syncline_calls`";
        item.refuse(format!("`{table}` is not a name for this table"), fix);
        return None;
    }
    Some((table, compile(item, "key", &CALL_NAMES)?))
}

/// Returns true if a statement looks like one that only reads. If that is wrong, the database refuses it.
fn is_query(sql: &str) -> bool {
    let lines = sql.lines().filter(|line| !line.trim_start().starts_with("--"));
    let code = lines.collect::<Vec<_>>().join(" ").to_lowercase();
    let outside_texts = code.split('\'').step_by(2);
    let words =
        outside_texts.flat_map(|part| part.split(|c: char| !c.is_alphanumeric() && !matches!(c, '_' | ':')));
    let mut words = words.filter(|word| !word.is_empty());
    words.next().is_some_and(|first| QUERIES.contains(&first)) && !words.any(|word| CHANGES.contains(&word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_statement_that_reads_is_a_query() {
        assert!(is_query(
            "-- it's no update\n(SELECT updated_at FROM t WHERE action = 'delete' AND x = :update)"
        ));
        for other in
            ["WITH gone AS (DELETE FROM t RETURNING *) SELECT 1", "SELECT 1 FROM t FOR UPDATE", "CALL p()"]
        {
            assert!(!is_query(other), "{other}");
        }
    }
}
