//! The page of one record for finance: its state, its values, and its history in sentences.

use maud::{Html, html};
use syncline_api::{DecisionForm, EntityInfo, Page, RecordOverview, TimelineEntry};
use syncline_base::problem::HttpProblem;
use syncline_model::builtin::CLOSE_SIGN_OFF;
use syncline_model::builtin::blob::BlobRef;
use syncline_model::id::EntityId;
use syncline_model::value::Value;

use super::facts::list_plain_fields;
use super::titles::is_helper;
use super::words::entity_path;
use super::{RECORDS, copies, document, record, waiting};
use crate::Backend;
use crate::operations::to_problem;

/// Renders the page: as a business document if the process has a `page`, else by its steps and journal entries. `booked` is the number of
/// the entry with a decision that has just been taken.
pub(super) async fn render_page(
    (backend, id): (&Backend, &EntityId),
    (overview, timeline): (&RecordOverview, &Page<TimelineEntry>),
    (actions, offer): (&DecisionForm, &Html),
    may_decide: bool,
    booked: Option<&str>,
) -> Result<Html, HttpProblem> {
    let entity = &overview.entity;
    // A related record may be out of reach, which must not hide this one.
    let (document, trouble) = match backend.operate.load_document(id).await {
        Ok(document) => (document, None),
        Err(refusal) => (None, Some(to_problem(refusal))),
    };
    let pending = document.as_ref().map_or(&entity.pending, |document| &document.pending);
    let connectors = if pending.is_empty() {
        Vec::new()
    } else {
        backend.operate.connectors().await.map_err(to_problem)?.items
    };
    let waits = waiting::render_waits(pending, &connectors);
    let exceptions = html! { (record::render_open_exceptions(&entity.exceptions, may_decide)) (offer) };
    let decision = timeline.items.iter().find(|entry| booked == Some(&entry.seq.to_string()));
    let following = document
        .as_ref()
        .zip(decision)
        .and_then(|(document, entry)| document::render_following(document, entity, &entry.at));
    let news = match (following, booked) {
        (None, Some(seq)) => super::render_booked(backend, id, seq).await?,
        (following, _) => following.unwrap_or_default(),
    };
    let values = copies::render_copies(&entity.id, &overview.copies, may_decide);
    let balance = copies::render_balance(backend, id).await;
    Ok(html! {
        (news)
        @if let Some(document) = &document {
            (document::render_top(document, overview, actions, &waits))
            div.split.document {
                div {
                    (exceptions)
                    @if !overview.copies.is_empty() { (values) }
                    @else if document.counterparts.is_empty() { (record::render_systems(&overview.records)) }
                    @else { (document::render_counterparts(document)) }
                    (document::render_history(document, actions))
                }
                div { (balance) (document::render_details(&document.details)) (render_files(entity)) }
            }
        } @else {
            (record::render_heading(overview))
            @if let Some(trouble) = &trouble { p.notice { "Related records cannot be shown now: " (trouble.detail()) } }
            (record::render_head(&overview.head))
            (super::actions::render_links(&entity.id, actions))
            (waits)
            @let is_internal = is_helper(id.kind()) && id.kind() != CLOSE_SIGN_OFF;
            @if !is_internal { (record::render_steps(&overview.route)) }
            div.split.document {
                div {
                    (exceptions)
                    (values)
                    (record::render_systems(&overview.records))
                    @if !is_internal { (record::render_story(entity, &timeline.items)) }
                }
                div { (balance) (document::render_details(&list_plain_fields(overview))) (render_files(entity)) }
            }
        }
    })
}

fn render_files(entity: &EntityInfo) -> Html {
    let json = entity.fields.get().as_bytes();
    let files = BlobRef::find_all(&Value::from_json(json, json.len()).unwrap_or_default());
    html! {
        @if !files.is_empty() {
            section {
                h2 { "Files" }
                article { @for file in &files { p {
                    a href={ (entity_path(&entity.id)) "/files/" (file.hash) } { (file.filename.as_deref().unwrap_or("Download")) }
                    " " span.quiet { (file.size.div_ceil(1000)) " kB" }
                } } }
            }
        }
    }
}

pub(super) fn render_history(title: &str, entity: &EntityInfo, timeline: &Page<TimelineEntry>) -> Html {
    let path = entity_path(&entity.id) + "/data";
    let first = timeline.items.first().map_or(1, |entry| entry.seq);
    let last = timeline.items.last().map_or(0, |entry| entry.seq);
    html! {
        section.card {
            h2.first { (title) }
            p.quiet { "Newest first. " (entity.seq) @if entity.seq == 1 { " record" } @else { " records" } " in total." }
            ol.history {
                @for (place, entry) in timeline.items.iter().enumerate().rev() {
                    @let before = place.checked_sub(1).and_then(|before| timeline.items.get(before));
                    (record::render_history_entry(entry, before.map(|before| &*before.status)))
                }
            }
            p.pages {
                @if last < entity.seq { a.button href=(format!("{path}?from={}", last + 1)) { "Newer" } }
                @if first > 1 {
                    a.button href=(format!("{path}?from={}", first.saturating_sub(RECORDS as u64).max(1))) { "Older" }
                }
            }
        }
    }
}
