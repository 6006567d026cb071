//! The page of one entity: its state, data, pending calls and history.

use maud::{Html, html};
use syncline_api::{DecisionForm, EntityInfo, Page, RecordOverview, TimelineEntry};
use syncline_base::problem::HttpProblem;
use syncline_model::builtin::blob::BlobRef;
use syncline_model::id::EntityId;
use syncline_model::value::Value;

use super::words::{entity_path, render_fields, render_minute, to_words};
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
    let balance =
        if overview.copies.is_empty() { Html::default() } else { copies::render_balance(backend, id).await };
    let calls = super::calls::render_card(backend, id, &timeline.items, may_decide, false).await;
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
            details.others open[timeline.items.last().is_some_and(|last| last.seq < entity.seq)] {
                summary { "Technical details" }
                (record::render_steps(&overview.route))
                div.split.record { div { (render_pending(entity)) (calls) (render_internals(entity)) } (render_history("Journal", entity, timeline)) }
            }
        } @else {
            (record::render_heading(overview))
            @if let Some(trouble) = &trouble { p.notice { "Related records cannot be shown now: " (trouble.detail()) } }
            (record::render_head(&overview.head))
            (super::actions::render_links(&entity.id, actions))
            (waits)
            (render_plain(overview, timeline, &html! { (exceptions) (balance) (values) }, &calls))
        }
    })
}

fn render_plain(
    overview: &RecordOverview,
    timeline: &Page<TimelineEntry>,
    exceptions: &Html,
    calls: &Html,
) -> Html {
    let entity = &overview.entity;
    html! {
        (record::render_steps(&overview.route))
        div.split.record {
            div {
                (exceptions)
                (record::render_systems(&overview.records))
                (render_pending(entity))
                (render_files(entity))
                (calls)
                @if overview.head.is_empty() { (render_internals(entity)) }
                @else { details.others { summary { "Technical details" } (render_internals(entity)) } }
            }
            (render_history("History", entity, timeline))
        }
    }
}

fn render_internals(entity: &EntityInfo) -> Html {
    html! {
        section { h2 { "Data" } article { (render_fields(&entity.fields)) } }
        (render_owners(entity))
        (render_systems(entity))
        (render_completed_steps(entity))
        (render_timers(entity))
        (record::render_origin(entity))
    }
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

fn render_owners(entity: &EntityInfo) -> Html {
    html! {
        @if !entity.owners.is_empty() {
            section {
                h2 { "Field owners" }
                div.wide { table {
                    thead { tr { th { "Field" } th { "Owner" } th { "Other systems' changes" } th { "Changed by" } th { "Changed" } th { "Revision" } } }
                    tbody { @for (field, owned) in &entity.owners { tr {
                        td { (to_words(field)) }
                        td { (owned.owner) }
                        td { (owned.conflict) }
                        td { @match &owned.by { Some(by) => (by), None => span.nobody { "no system yet" } } }
                        td { @if let Some(at) = &owned.at { (render_minute(at)) } }
                        td { @if let Some(revision) = &owned.revision { (revision) } }
                    } } }
                } }
            }
        }
    }
}

fn render_systems(entity: &EntityInfo) -> Html {
    html! {
        @if !entity.systems.is_empty() {
            section {
                h2 { "In other systems" }
                article { dl.fields { @for (system, synced) in &entity.systems {
                    @let linked = system.strip_prefix("xref:");
                    dt { (linked.unwrap_or(system)) }
                    dd {
                        @if linked.is_some() { "linked by its own id: " }
                        @if synced.stand == "in_sync" { "in sync" } @else { span.nobody { (to_words(&synced.stand)) } }
                        " since " (render_minute(&synced.since))
                    }
                } } }
            }
        }
    }
}

fn render_pending(entity: &EntityInfo) -> Html {
    html! {
        @if !entity.pending.is_empty() {
            section {
                h2 { "Pending calls" }
                div.wide { table {
                    thead { tr { th { "Step" } th { "System" } th { "Attempts" } th { "Next attempt" } th { "Last answer" } } }
                    tbody { @for effect in &entity.pending { tr {
                        td title=(format!("{}, key {}", effect.effect, effect.idempotency_key)) { (to_words(&effect.name)) }
                        td { (effect.connector) }
                        td { (effect.attempts) }
                        td { @if let Some(due) = &effect.due { (render_minute(due)) } @else { "processing the answer" } }
                        td { (effect.last) }
                    } } }
                } }
            }
        }
    }
}

fn render_completed_steps(entity: &EntityInfo) -> Html {
    html! {
        @if !entity.steps.is_empty() {
            section {
                h2 { "Completed steps" }
                @for step in &entity.steps {
                    details.row {
                        summary { (to_words(&step.name)) @if step.undone { " " span.nobody { "undone" } } }
                        (render_fields(&step.result))
                    }
                }
            }
        }
    }
}

fn render_timers(entity: &EntityInfo) -> Html {
    let words = |words: &[String]| words.iter().map(|word| to_words(word)).collect::<Vec<_>>().join(", ");
    let lists =
        [("reached", &entity.reached), ("missed", &entity.missed), ("queued messages", &entity.waiting)];
    let is_empty = entity.timers.is_empty() && lists.iter().all(|(_, list)| list.is_empty());
    html! {
        @if !is_empty {
            section {
                h2 { "Timers and milestones" }
                article { dl.fields {
                    @for (name, due) in &entity.timers { dt { (to_words(name)) } dd { "due " (render_minute(due)) } }
                    @for (name, list) in lists {
                        @if !list.is_empty() { dt { (name) } dd { (words(list)) } }
                    }
                } }
            }
        }
    }
}

pub(super) fn render_history(title: &str, entity: &EntityInfo, timeline: &Page<TimelineEntry>) -> Html {
    let path = entity_path(&entity.id);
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
