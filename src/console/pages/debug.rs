//! A record's page for engineers: why it stopped, a field to try expressions, the version that fixes it, and its history as a test.

use axum::Router;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use maud::{Html, html};
use syncline_api::{Diagnosis, EntityInfo, EvalRequest, EvaluatedPart, Evaluation, Refusal, SourceExcerpt};
use syncline_base::config::Role;
use syncline_base::guard::require_role;
use syncline_base::problem::HttpProblem;
use syncline_model::builtin::BUILTIN;

use super::icons::icon;
use super::layout::{ErrorPage, HtmlPage};
use super::version_offer::{self, render_sentence};
use super::visitor::Visitor;
use super::words::{entity_path, flow_path, indent};
use super::{RECORDS, calls, entity, facts, record};
use crate::debugging::find_debugging;
use crate::extractors::{EntityPath, QueryParams};
use crate::{Backend, ConsoleState};

mod newest;

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new()
        .route("/entities/{kind}/{key}/debug", get(show))
        .route("/entities/{kind}/{key}/case", get(download_case))
        .route("/exceptions/retry-newest", post(newest::retry))
}

/// Renders the links between the pages of a record.
pub(super) fn render_tabs(visitor: &Visitor, backend: &Backend, id: &str, is_debug: bool) -> Html {
    let (node, role) = (&*backend.operate, visitor.who.1.role);
    let (path, engineers) = (entity_path(id), facts::find_engineers_path(node, role, id));
    let has_third = is_debug && facts::can_debug(node, role, id);
    let is_third = has_third && !visitor.path.ends_with("/debug");
    html! {
        nav.views aria-label="Views of this record" {
            a href=(path) aria-current=[(!is_debug).then_some("page")] { "For finance" }
            a href=(engineers) aria-current=[(is_debug && !is_third).then_some("page")] { "For engineers" }
            @if has_third { a href={ (path) "/data" } aria-current=[is_third.then_some("page")] { "All data" } }
        }
    }
}

async fn show(
    visitor: Visitor,
    backend: Backend,
    named: Result<EntityPath, HttpProblem>,
    mut params: QueryParams,
) -> Result<HtmlPage, ErrorPage> {
    let (EntityPath(id), who) = (named?, require_role(visitor.who.clone(), Role::Agent)?);
    let (expression, exception) = (params.take_text("expression"), params.take_number("exception")?);
    params.finish("expression, exception")?;
    let debugging = find_debugging(&backend)?;
    let overview = backend.operate.overview(&id).await.map_err(HttpProblem::from)?;
    let from = overview.entity.seq.saturating_sub(RECORDS as u64 - 1).max(1);
    let timeline = backend.operate.timeline(&id, from, RECORDS).await.map_err(HttpProblem::from)?;
    let diagnosis = debugging.diagnose(&who, &id, exception).await.map_err(HttpProblem::from)?;
    let tried = match expression.clone().filter(|text| !text.trim().is_empty()) {
        Some(expression) => {
            let ask = EvalRequest { entity: id.to_string(), expression, exception, ..EvalRequest::default() };
            Some(debugging.evaluate(&who, ask).await)
        }
        None => None,
    };
    let record = &overview.entity;
    let open = record.exceptions.iter().find(|open| Some(&open.id) == diagnosis.exception.as_ref());
    let offer = match diagnosis.offer.as_ref().zip(open) {
        Some(offered) => {
            version_offer::render_card(&*backend.operate, &visitor.who, offered, &diagnosis.changes, "").await
        }
        None => Html::default(),
    };
    let calls = calls::render_card(&backend, &id, &timeline.items, visitor.may_decide, true).await;
    let content = html! {
        (render_tabs(&visitor, &backend, &record.id, true))
        (record::render_heading(&overview))
        (record::render_steps(&overview.route))
        div.debug {
            section.card.cause {
                (render_cause(record, &diagnosis))
                (render_trial(&diagnosis, (expression.as_deref(), exception), tried.as_ref()))
            }
            div.beside {
                (offer)
                @if !BUILTIN.contains(&id.kind()) { (render_keeping(record, &diagnosis)) }
                (render_details(record, &diagnosis, open.map_or("", |open| &open.owner)))
            }
            div.course { (calls) (entity::render_history("Journal", record, &timeline)) }
        }
    };
    Ok(HtmlPage::new(&record.id, Some(&visitor), &content))
}

async fn download_case(
    visitor: Visitor,
    backend: Backend,
    named: Result<EntityPath, HttpProblem>,
    mut params: QueryParams,
) -> Result<Response, ErrorPage> {
    let (EntityPath(id), name) = (named?, params.take_text("name"));
    require_role(visitor.who, Role::Agent)?;
    params.finish("name")?;
    let case = find_debugging(&backend)?.write_case(&id, name).await.map_err(HttpProblem::from)?;
    let headers = [
        (header::CONTENT_TYPE, "application/yaml; charset=utf-8".to_owned()),
        (header::CONTENT_DISPOSITION, format!("attachment; filename=\"{}\"", case.file)),
        (header::CACHE_CONTROL, "no-store".to_owned()),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff".to_owned()),
    ];
    Ok((headers, case.text).into_response())
}

fn render_cause(record: &EntityInfo, diagnosis: &Diagnosis) -> Html {
    let others = record.exceptions.iter().filter(|open| Some(&open.id) != diagnosis.exception.as_ref());
    let failing = diagnosis.evaluation.as_ref().map(|evaluation| {
        evaluation.parts.iter().find(|part| part.has_failed).unwrap_or(&evaluation.result).expression.as_str()
    });
    html! {
        @if diagnosis.exception.is_some() {
            h2.first { "Why it stopped" }
            p.quiet { (render_sentence(&diagnosis.summary)) }
        } @else {
            h2.first { "Try an expression" }
            p.quiet { "No exception is open. An expression sees the record and its last message." }
        }
        @if let Some(source) = &diagnosis.source { (render_source(source, failing.unwrap_or_default())) }
        @if let Some(evaluation) = &diagnosis.evaluation { (render_parts(evaluation)) }
        @for open in others {
            p { "Also open: " a href={ "?exception=" (open.id.rsplit('#').next().unwrap_or_default()) } { (render_sentence(&open.summary)) } }
        }
    }
}

/// Renders the lines around an expression, with its `failing` part marked.
fn render_source(source: &SourceExcerpt, failing: &str) -> Html {
    let margins = source.lines.iter().filter(|line| !line.trim().is_empty());
    let margin = margins.map(|line| line.len() - line.trim_start_matches(' ').len()).min().unwrap_or(0);
    html! {
        figure.listing {
            figcaption { span { (source.file) } span { "Line " (source.line) } }
            @for (number, line) in (source.first..).zip(&source.lines) {
                @let line = line.get(margin..).unwrap_or_default();
                @let marked = line.split_once(failing).filter(|_| number == source.line && !failing.is_empty());
                div.gone[number == source.line] {
                    span.quiet { (number) }
                    code { @if let Some((before, after)) = marked { (before) strong { (failing) } (after) } @else { (line) } }
                }
            }
        }
    }
}

fn render_parts(evaluation: &Evaluation) -> Html {
    html! {
        div.parts { table {
            thead { tr { th { "Part" } th { "Value" } } }
            tbody { @for part in evaluation.parts.iter().chain([&evaluation.result]) {
                tr { td { code { (part.expression) } } td { (render_value(part)) } }
            } }
        } }
    }
}

fn render_value(part: &EvaluatedPart) -> Html {
    let whole = part.value.as_ref().map(|value| value.get()).filter(|json| *json != part.summary);
    html! {
        @if part.summary == format!("there is no `{}`", part.expression) && part.has_failed { span.pill.bad { "Missing" } }
        @else if part.has_failed { span.nobody { (render_sentence(&part.summary)) } }
        @else if let Some(json) = whole { details { summary { (part.summary) } pre { (indent(json)) } } }
        @else { code { (part.summary) } }
    }
}

/// Renders the field for an expression. It is sent by GET, because it changes nothing and its result can be linked to.
fn render_trial(
    diagnosis: &Diagnosis,
    (typed, exception): (Option<&str>, Option<u64>),
    tried: Option<&Result<Evaluation, Refusal>>,
) -> Html {
    let failed = diagnosis.evaluation.as_ref().map(|evaluation| evaluation.result.expression.as_str());
    let shown = tried.and_then(|tried| tried.as_ref().ok()).or(diagnosis.evaluation.as_ref());
    html! {
        form.try id="try" action={ (entity_path(&diagnosis.entity)) "/debug#try" } {
            @if let Some(number) = exception { input type="hidden" name="exception" value=(number); }
            label for="expression" { "Try" }
            input.code id="expression" name="expression" value=[typed.or(failed)] required maxlength="4096"
                spellcheck="false" autocomplete="off" autocapitalize="off";
            button.second { "Evaluate" }
        }
        @match tried {
            Some(Ok(evaluation)) => (render_parts(evaluation)),
            Some(Err(refusal)) => p.said role="alert" { (render_sentence(&refusal.to_string())) },
            None => {}
        }
        @if let Some(evaluation) = shown {
            p.quiet.small {
                "Evaluated on " (render_sentence(&evaluation.about)) ". Masked values stay masked. Variables: "
                code { (evaluation.variables.join(", ")) } "."
            }
        }
    }
}

fn render_keeping(record: &EntityInfo, diagnosis: &Diagnosis) -> Html {
    let is_stuck = record.ending.is_none()
        && record.exceptions.iter().any(|open| matches!(&*open.class, "mapping" | "stalled"));
    html! {
        form.card action={ (entity_path(&record.id)) "/case" } {
            h2.first { "Keep this case" }
            p.quiet {
                "The messages and the answers become a test, with made-up personal data. Put the file into " code { "processes/" } "."
                @match diagnosis.offer.as_ref().filter(|offer| offer.is_fixed) {
                    _ if !is_stuck => {}
                    Some(offer) => { " It fails on version " (offer.version) " and passes on " (offer.newest) "." }
                    None => " It fails until the process is fixed.",
                }
            }
            label { "Name" input name="name" maxlength="200" placeholder="What the case shows" autocomplete="off"; }
            button.second { (icon("flask")) "Download the test" }
        }
    }
}

fn render_details(record: &EntityInfo, diagnosis: &Diagnosis, owner: &str) -> Html {
    html! {
        section.card {
            h2.first { "Details" }
            dl.pairs {
                div { dt { "Record" } dd { code { (record.id) } } }
                div { dt { "State" } dd { code { (record.status) } } }
                @if let Some(id) = &diagnosis.exception {
                    div { dt { "Exception" } dd { a href=(super::decide::path(id)) { code { (id) } } } }
                }
                div { dt { "Version" } dd { (diagnosis.version) @if diagnosis.newest > diagnosis.version { ", the newest is " (diagnosis.newest) } } }
                @if !owner.is_empty() { div { dt { "Owner" } dd { (owner) } } }
                div { dt { "Correlation id" } dd { a href=(flow_path(&record.correlation_id)) { code { (record.correlation_id) } } } }
            }
        }
    }
}
