//! The home page: what needs a person, the close, today's flow, the outcomes of the last days, and the systems.

use std::time::Duration;

use axum::Router;
use axum::extract::RawQuery;
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::get;
use maud::{Html, html};
use syncline_api::{ExceptionQuery, FlowChoice, Outcomes, Refusal};

use super::calendar::spell_day;
use super::icons::icon;
use super::layout::{ErrorPage, HtmlPage};
use super::navigation::reuse_counts;
use super::plain::to_plain;
use super::visitor::Visitor;
use super::words::{encode, render_minute};
use crate::extractors::QueryParams;
use crate::operations::to_problem;
use crate::{Backend, ConsoleState};

mod close;
mod counted;
mod flow;
mod needs;
mod outcomes;
mod strip;

/// The longest time for which a part that the store does not answer for delays the others.
const PART_WITHIN: Duration = Duration::from_secs(3);

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new().route("/", get(show)).route("/records/counted", get(counted::show))
}

async fn limit_time<T>(read: impl Future<Output = Result<T, Refusal>>) -> Result<T, Refusal> {
    let late = |_elapsed| Refusal::Busy { what: "the store does not answer".to_owned(), retry_after: 1 };
    tokio::time::timeout(PART_WITHIN, read).await.map_err(late)?
}

async fn show(
    visitor: Visitor,
    backend: Backend,
    RawQuery(query): RawQuery,
    mut params: QueryParams,
) -> Result<Response, ErrorPage> {
    let process = params.take_text("process");
    if params.finish("process").is_err() {
        // This was the address of the inbox, and bookmarks have its filters.
        return Ok(Redirect::to(&format!("/exceptions?{}", query.unwrap_or_default())).into_response());
    }
    let (operate, all) = (&backend.operate, ExceptionQuery::default());
    let load_outcomes = async {
        let Some(overviews) = operate.overviews() else { return Ok(Outcomes::default()) };
        overviews.load_outcomes(process.as_deref()).await
    };
    let load_close = async {
        let Some(overviews) = operate.overviews() else { return Ok(None) };
        overviews.load_close_progress().await
    };
    let load_accounts = async {
        let Some(imports) = operate.imports() else { return Ok(Vec::new()) };
        match imports.list_bank_accounts().await {
            Err(Refusal::Forbidden(_)) => Ok(Vec::new()),
            listed => listed,
        }
    };
    let (inbox, outcomes, close, systems, sources, accounts) = tokio::join!(
        operate.inbox(&visitor.who, &all, 1),
        limit_time(load_outcomes),
        limit_time(load_close),
        limit_time(operate.list_systems()),
        limit_time(operate.sources()),
        limit_time(load_accounts),
    );
    let inbox = inbox.map_err(to_problem)?;
    if let Err(refusal @ (Refusal::Malformed(_) | Refusal::NotFound(_) | Refusal::Forbidden(_))) = outcomes {
        return Err(to_problem(refusal).into());
    }
    let takes_statements = sources.iter().flat_map(|page| &page.items).any(|source| source.takes_statements);
    let close = match close {
        Ok(progress) => progress.as_ref().map(close::render_card),
        Err(Refusal::Forbidden(_)) => None,
        Err(refusal) => Some(render_failure("The close", refusal)),
    };
    let content = html! {
        div.top {
            div {
                h1 { (spell_day(&inbox.as_of).unwrap_or_else(|| "Today".to_owned())) }
                p {
                    "Figures as of " (render_minute(outcomes.as_ref().ok().and_then(|read| read.as_of.as_ref()).unwrap_or(&inbox.as_of)))
                    ". Days begin at midnight UTC."
                }
            }
            @if takes_statements && visitor.may_decide { a.button href="/import" { (icon("bank")) "Import a statement" } }
        }
        div class=(if close.is_some() { "split" } else { "stack" }) {
            (needs::render_card(&inbox, &visitor))
            (close.unwrap_or_default())
        }
        @match outcomes {
            Ok(outcomes) => (render_outcomes(&outcomes)),
            Err(refusal) => (render_failure("The figures", refusal)),
        }
        @match systems.and_then(|systems| Ok((systems, sources?, accounts?))) {
            Ok((systems, sources, accounts)) => (strip::render_strip(&backend, (&systems.items, &sources.items, &accounts), &inbox.as_of)),
            Err(refusal) => (render_failure("The systems", refusal)),
        }
    };
    Ok(reuse_counts(inbox.processes, || HtmlPage::new("Home", Some(&visitor), &content)).into_response())
}

fn render_failure(what: &str, refusal: Refusal) -> Html {
    let why = match refusal {
        Refusal::Busy { .. } => "Syncline is busy. Try again in a moment.".to_owned(),
        other => to_plain(to_problem(other).detail()),
    };
    html! { p.note.warn { (icon("alert")) span { (what) " cannot be shown now. " (why) } } }
}

fn render_outcomes(read: &Outcomes) -> Html {
    html! {
        @if let Some(chosen) = &read.chosen {
            @if read.choices.len() > 1 {
                nav.tabs aria-label="Figures of" { @for FlowChoice { process, title } in &read.choices {
                    a href={ "/?process=" (encode(process)) } aria-current=[(*process == chosen.process).then_some("true")] { (title) }
                } }
            }
            (flow::render_card(chosen))
            (outcomes::render_cards(chosen))
        } @else if read.as_of.is_none() {
            p.note { (icon("clock")) span { "The figures are being counted. " a href="/" { "Load the page again" } " in a moment." } }
        }
    }
}
