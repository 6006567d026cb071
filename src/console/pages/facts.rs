//! The values of a record that finance reads beside a decision, and the way to all the others.

use maud::{Html, html};
use syncline_api::{HeadInfo, Operate, RecordOverview, has_hash, to_raw_json};
use syncline_base::config::Role;
use syncline_model::builtin::BUILTIN;
use syncline_model::builtin::blob::BlobRef;
use syncline_model::id::EntityId;
use syncline_model::value::Value;

use super::locale::localize;
use super::titles::is_helper;
use super::words::{capitalize, entity_path, render_entity_link, render_value, to_words};

/// Renders the values that a person needs beside a decision about a record: its head and its details. They are left out if it cannot be read.
pub(super) async fn render_facts(node: &dyn Operate, role: Role, id: &EntityId) -> Html {
    let Ok(overview) = node.overview(id).await else { return Html::default() };
    let details = match node.load_document(id).await {
        Ok(Some(document)) => document.details,
        _ => list_plain_fields(&overview),
    };
    let lines: Vec<HeadInfo> = overview.head.iter().cloned().chain(details).collect();
    html! {
        @if id.kind() == "reconcile" { p { a href="/reconciliations" { "See the differences" } } }
        @if !lines.is_empty() { (render_pairs(&lines)) }
        p.quiet { a href=(find_engineers_path(node, role, &overview.entity.id)) { "For engineers" } }
    }
}

/// Returns the fields that a person can read, for a process whose author has not chosen any.
pub(super) fn list_plain_fields(overview: &RecordOverview) -> Vec<HeadInfo> {
    let (id, json) = (&overview.entity.id, overview.entity.fields.get().as_bytes());
    if !overview.head.is_empty() || is_helper(id.split('/').next().unwrap_or_default()) {
        return Vec::new();
    }
    let fields = Value::from_json(json, json.len()).unwrap_or_default();
    let is_plain = |value: &Value| {
        let is_code = |text: &str| text.starts_with(['{', '[']) || has_hash(text);
        !value.is_null() && !value.as_text().is_some_and(is_code) && BlobRef::find_all(value).is_empty()
    };
    let plain = fields.as_map().into_iter().flatten().filter(|(_, value)| is_plain(value));
    let to_line = |name: &str, value: &Value| HeadInfo {
        label: capitalize(&to_words(name)),
        links: Vec::new(),
        value: to_raw_json(value),
    };
    plain.map(|(name, value)| to_line(name, value)).collect()
}

/// Renders labelled values below each other.
pub(super) fn render_pairs(lines: &[HeadInfo]) -> Html {
    html! {
        dl.pairs { @for line in lines { div {
            dt { (line.label) }
            @match serde_json::from_str::<Vec<String>>(line.value.get()) {
                _ if !line.links.is_empty() => @for id in &line.links { dd { (render_entity_link(id)) } },
                Ok(items) if !items.is_empty() => @for item in &items { dd { (localize(item)) } },
                _ => dd { (render_value(&line.value)) },
            }
        } } }
    }
}

/// Returns true if a role can try the expressions of a record.
pub(super) fn can_debug(node: &dyn Operate, role: Role, id: &str) -> bool {
    let kind = id.split('/').next().unwrap_or_default();
    let has_page = node.debugging().is_some() && (kind == "quarantine" || !BUILTIN.contains(&kind));
    has_page && role >= Role::Agent
}

/// Returns the address of a record's tab for engineers.
pub(super) fn find_engineers_path(node: &dyn Operate, role: Role, id: &str) -> String {
    entity_path(id) + if can_debug(node, role, id) { "/debug" } else { "/data" }
}
