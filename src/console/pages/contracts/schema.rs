//! Renders a JSON Schema as a list of its members. Named types are links to their own pages.

use maud::{Html, html};
use serde_json::Value;

use crate::pages::words::encode;

/// Maximum depth and number of the members that are listed: a schema can refer to itself.
const DEPTH_MAX: usize = 8;
const ROWS_MAX: usize = 400;

pub(super) fn to_text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub(super) fn list_items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

pub(super) fn list_entries(value: &Value) -> impl Iterator<Item = (&str, &Value)> {
    value.as_object().into_iter().flatten().map(|(name, value)| (name.as_str(), value))
}

/// Follows a reference; returns anything else as it is.
pub(super) fn resolve<'d>(document: &'d Value, value: &'d Value) -> &'d Value {
    to_text(&value["$ref"]).strip_prefix('#').and_then(|pointer| document.pointer(pointer)).unwrap_or(value)
}

/// Renders text with code in backquotes.
pub(super) fn render_text(text: &str) -> Html {
    html! { @for (place, part) in text.split('`').enumerate() { @if place % 2 == 1 { code { (part) } } @else { (part) } } }
}

pub(super) fn render_schema(document: &Value, schema: &Value) -> Html {
    let schema = resolve(document, schema);
    let mut list = MemberRows { document, rows: Vec::new(), is_cut: false };
    list.add_members("", schema, 0);
    let has_variants = list_choices(schema).any(|choice| choice.get("properties").is_some());
    html! {
        @if let Some(text) = schema["description"].as_str() { p { (render_text(text)) } }
        @if !list.rows.is_empty() {
            dl.members { @for row in &list.rows { (row) } }
        } @else if has_variants {
            @for choice in list_choices(schema) {
                @if choice.get("$ref").is_some() { p { (render_type(choice)) } } @else { (render_schema(document, choice)) }
            }
        } @else {
            p { (render_type(schema)) }
        }
        @if list.is_cut { p.quiet { "The download has more members." } }
    }
}

pub(super) fn render_parameters(parameters: &Value) -> Html {
    html! {
        @for (place, title) in [("path", "Path"), ("header", "Headers"), ("query", "Query")] {
            @let here = list_items(parameters).filter(|one| one["in"] == place).collect::<Vec<_>>();
            @if !here.is_empty() {
                p.part { strong { (title) } }
                dl.members {
                    @for one in here {
                        (render_member(to_text(&one["name"]), &one["schema"], one["required"] == true, to_text(&one["description"])))
                    }
                }
            }
        }
    }
}

/// The members of a schema, each under its dotted path.
struct MemberRows<'d> {
    document: &'d Value,
    rows: Vec<Html>,
    is_cut: bool,
}

impl<'d> MemberRows<'d> {
    fn add_members(&mut self, path: &str, schema: &'d Value, depth: usize) {
        if depth > DEPTH_MAX || self.rows.len() > ROWS_MAX {
            self.is_cut = true;
            return;
        }
        if let Some(item) = schema.get("items") {
            // The items of a page are what its reader looks for, so they are listed even if their type has a name.
            let item = if path == "items" { resolve(self.document, item) } else { self.inline(item) };
            self.add_members(&format!("{path}[]"), item, depth + 1);
        }
        for choice in list_choices(schema).filter(|_| depth > 0) {
            self.add_members(path, choice, depth + 1);
        }
        for (name, member) in list_entries(&schema["properties"]) {
            let path = if path.is_empty() { name.to_owned() } else { format!("{path}.{name}") };
            let is_required = list_items(&schema["required"]).any(|required| required == name);
            let target = self.inline(member);
            self.rows.push(render_member(&path, target, is_required, to_text(&member["description"])));
            self.add_members(&path, target, depth + 1);
        }
    }

    /// Follows a reference, unless its target has a page.
    fn inline(&self, schema: &'d Value) -> &'d Value {
        if find_name(schema).is_some() { schema } else { resolve(self.document, schema) }
    }
}

fn find_name(schema: &Value) -> Option<&str> {
    to_text(&schema["$ref"]).strip_prefix("#/components/schemas/").filter(|name| !name.contains('/'))
}

fn list_choices(schema: &Value) -> impl Iterator<Item = &Value> {
    ["oneOf", "anyOf", "allOf"].into_iter().flat_map(|key| list_items(&schema[key]))
}

fn render_member(name: &str, schema: &Value, is_required: bool, description: &str) -> Html {
    html! {
        div {
            dt { code { (name) } @if is_required { " " small { "required" } } }
            dd { (render_type(schema)) }
            dd.quiet { (render_text(description)) }
        }
    }
}

fn render_type(schema: &Value) -> Html {
    if let Some(name) = find_name(schema) {
        return html! { a href={ "/api/types/" (encode(name)) } { (name) } };
    }
    let values = list_items(&schema["enum"]).chain(schema.get("const"));
    let mut forms: Vec<Html> = values.map(|value| html! { code { (value.to_string()) } }).collect();
    if forms.is_empty() {
        let kinds = list_items(&schema["type"]).map(to_text).chain(schema["type"].as_str());
        forms.extend(kinds.map(|kind| render_kind(kind, schema)));
    }
    if forms.is_empty() {
        forms.extend(list_choices(schema).map(render_type));
    }
    html! {
        @if forms.is_empty() { (to_text(&schema["$ref"]).rsplit_once('/').map_or("any", |(_, name)| name)) }
        @for (place, form) in forms.iter().enumerate() { @if place > 0 { " | " } (form) }
    }
}

fn render_kind(kind: &str, schema: &Value) -> Html {
    let values = &schema["additionalProperties"];
    match kind {
        "array" => html! { "list of " (render_type(&schema["items"])) },
        "object" if values.is_object() => html! { "map of " (render_type(values)) },
        "string" => html! { (schema["format"].as_str().unwrap_or(kind)) },
        _ => html! { (kind) },
    }
}
