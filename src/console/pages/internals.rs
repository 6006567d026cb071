//! The page with everything that is stored of a record, for engineers and auditors: its fields, calls, timers and journal.

use maud::{Html, html};
use syncline_api::EntityInfo;
use syncline_base::problem::HttpProblem;

use super::layout::{ErrorPage, HtmlPage};
use super::visitor::Visitor;
use super::words::{render_fields, render_minute, to_words};
use super::{RECORDS, calls, debug, entity, exceptions, record};
use crate::Backend;
use crate::extractors::{EntityPath, QueryParams};
use crate::operations::to_problem;

/// Shows the page (`GET /entities/{kind}/{key}/data`).
pub(super) async fn show(
    visitor: Visitor,
    backend: Backend,
    named: Result<EntityPath, HttpProblem>,
    mut params: QueryParams,
) -> Result<HtmlPage, ErrorPage> {
    let EntityPath(id) = named?;
    let mut overview = backend.operate.overview(&id).await.map_err(to_problem)?;
    backend.operate.hide_forbidden_choices(&visitor.who, &mut overview.entity.exceptions).await;
    let newest = overview.entity.seq.saturating_sub(RECORDS as u64 - 1);
    let from = params.take_text("from").map_or(Ok(newest), |from| from.parse());
    let from =
        from.map_err(|error| HttpProblem::bad_request(format!("`from` is not a record's number: {error}")))?;
    params.finish("from")?;
    let timeline = backend.operate.timeline(&id, from.max(1), RECORDS).await.map_err(to_problem)?;
    let calls = calls::render_card(&backend, &id, &timeline.items, visitor.may_decide, false).await;
    let stored = &overview.entity;
    let content = html! {
        (debug::render_tabs(&visitor, &backend, &stored.id, true))
        (record::render_heading(&overview))
        (record::render_steps(&overview.route))
        div.split.record {
            div {
                @if !stored.exceptions.is_empty() { section {
                    h2.first { "Exceptions" }
                    @for open in &stored.exceptions { (exceptions::render_original(open, visitor.may_decide)) }
                } }
                (render_pending(stored))
                (calls)
                (render_internals(stored))
            }
            (entity::render_history("Journal", stored, &timeline))
        }
    };
    Ok(HtmlPage::new(&stored.id, Some(&visitor), &content))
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
