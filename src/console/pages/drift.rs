//! The page of the changes in systems' messages and answers.

use std::collections::BTreeSet;

use maud::{Html, html};
use syncline_api::{DriftInfo, DriftReport};

use super::words::{render_entity_link, render_minute};

/// The kinds of drift with their headings. Those that usually hold messages back come first.
const KINDS: [(&str, &str); 7] = [
    ("missing_field", "Missing or renamed fields"),
    ("type_change", "Changed types"),
    ("new_enum_value", "New values"),
    ("other", "Other differences"),
    ("new_field", "New fields"),
    ("notation", "Nonstandard JSON, accepted anyway"),
    ("unread", "Columns and files that are not read"),
];

/// `absent` are the records that do not exist, because their first message is held.
pub(super) fn render_page(report: &DriftReport, absent: &BTreeSet<&String>) -> Html {
    html! {
        div.top { h1 { "Drift" } }
        p.quiet {
            "What has changed in the messages and answers of other systems, as counted by node " (report.node) " since it started. "
            "What is held for a change goes on by itself once you deploy a corrected mapping. Retry messages that broke their schema: "
            code { "syncline exceptions retry --class quarantine --source … --type … --dry-run" }
        }
        @if report.items.is_empty() { p.empty { "No change was noticed in messages or answers." } }
        @for (word, title) in KINDS {
            @let items: Vec<&DriftInfo> = report.items.iter().filter(|item| item.kind == word).collect();
            @if !items.is_empty() {
                section {
                    h2 { (title) " " span.count { (items.len()) } }
                    @for item in items { (render_card(item, absent)) }
                }
            }
        }
    }
}

fn render_card(item: &DriftInfo, absent: &BTreeSet<&String>) -> Html {
    html! {
        article {
            h3 { code { (item.path) } }
            p.facts {
                span { (item.source) " " strong { (item.event_type) } }
                @if item.count > 0 { span { (item.count) " seen" } }
                @if item.held > 0 { span { (item.held) " held" } }
                @if item.waiting > 0 { span.nobody { (item.waiting) " waiting" } }
                @if let Some(last) = &item.last { span { "last " (render_minute(last)) } }
            }
            @if !item.said.is_empty() { p.quiet { (item.said) } }
            @if !item.entities.is_empty() {
                p { "For " @for (index, id) in item.entities.iter().enumerate() {
                    @if index > 0 { ", " } @if absent.contains(id) { (id) } @else { (render_entity_link(id)) }
                } }
            }
        }
    }
}
