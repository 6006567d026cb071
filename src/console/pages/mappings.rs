//! Answers an exception that waits for a row of a table, with a value from the ERP's own list. Also takes a bank's layout back.

use axum::Router;
use axum::extract::Form;
use axum::routing::post;
use maud::{Html, html};
use serde::Deserialize;
use syncline_api::{
    DeploymentReview, DeploymentStatus, EditRequest, ExceptionInfo, OperateFinance, Principal, Refusal,
    RowOffer,
};
use syncline_base::problem::HttpProblem;

use super::icons::icon;
use super::inbox::sanitize_filter;
use super::layout::{ErrorPage, HtmlPage};
use super::systems::system_path;
use super::version_offer;
use super::visitor::{Decider, Visitor};
use super::words::{encode, render_minute};
use crate::finance::find_finance;
use crate::operations::to_problem;
use crate::{Backend, ConsoleState};

/// The times that a page asks for the result of a check, each of which waits a few seconds.
const ASKS_MAX: usize = 45;

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new().route("/edits", post(submit))
}

#[derive(Debug, Deserialize)]
struct EditForm {
    #[serde(default)]
    exception: String,
    #[serde(default)]
    value: String,
    /// The filter of the inbox to return to.
    #[serde(default)]
    back: String,
    /// The edit to take back.
    at: Option<String>,
}

pub(super) async fn submit_until_checked(
    finance: &dyn OperateFinance,
    who: &Principal,
    ask: EditRequest,
) -> Result<DeploymentReview, HttpProblem> {
    repeat_until_checked(|| finance.submit_edit(who, ask.clone())).await
}

/// Sends a deployment again while the node is still checking it.
pub(super) async fn repeat_until_checked<F: Future<Output = Result<DeploymentReview, Refusal>>>(
    send: impl Fn() -> F,
) -> Result<DeploymentReview, HttpProblem> {
    for _ in 0..ASKS_MAX {
        let review = send().await.map_err(to_problem)?;
        if review.status != DeploymentStatus::Checking {
            return Ok(review);
        }
    }
    Err(HttpProblem::unprocessable(
        "the change is still being checked, and nothing was changed; try again".to_owned(),
    ))
}

pub(super) fn render_waiting(review: &DeploymentReview) -> Html {
    html! {
        p.done.again role="status" {
            "The change waits" @if !review.needs.is_empty() { " for " (review.needs.join(", and ").replace('`', "")) } ". "
            a href={ "/deployments/" (encode(&review.id)) } { "View it" }
        }
    }
}

async fn submit(
    Decider(visitor): Decider,
    backend: Backend,
    Form(form): Form<EditForm>,
) -> Result<HtmlPage, ErrorPage> {
    let is_answer = form.at.is_none();
    let ask = form.at.map_or(EditRequest::Map { exception: form.exception, value: form.value }, |at| {
        EditRequest::Remove { at }
    });
    let review = submit_until_checked(find_finance(&backend)?, &visitor.who, ask).await?;
    let content = html! {
        div.card.confirm {
            h1 { @if review.status == DeploymentStatus::Deployed { "Saved" } @else { "Proposed" } }
            @if is_answer { p { (review.proposed.reason) } }
            @if review.status != DeploymentStatus::Deployed { (render_waiting(&review)) }
            @else if is_answer { p.done role="status" { "All records that wait for this go on within a few seconds." } }
            p.buttons { a.button href={ "/exceptions?" (sanitize_filter(&form.back)) } { "Back to the inbox" } }
        }
    };
    Ok(HtmlPage::new("Mapping", Some(&visitor), &content))
}

/// Renders the ways to let an exception go on, other than its own choices: a row of a table, and a newer version. `back` is the filter
/// of the inbox to which they return.
pub(super) async fn render_offers(
    visitor: &Visitor,
    backend: &Backend,
    exception: Option<&ExceptionInfo>,
    back: &str,
) -> Html {
    let newest =
        version_offer::render_offer(&*backend.operate, (&visitor.who, visitor.may_decide), exception, back)
            .await;
    let exception = exception.filter(|open| visitor.may_decide && !open.forbidden.contains_key("retry"));
    let Some((tables, open)) = backend.operate.tables().zip(exception) else { return newest };
    // The page must open even if the record cannot be read again now.
    let offer = tables.offer_choice(&open.id).await.ok().flatten();
    html! { @if let Some(offer) = offer { (render_choice(&offer, &open.id, back)) } (newest) }
}

fn render_choice(offer: &RowOffer, exception: &str, back: &str) -> Html {
    let RowOffer { title, system, system_title, choices, proposal, trouble } = offer;
    let proposed = proposal.as_ref().map(|proposal| &proposal.choice);
    html! {
        @if let Some(why) = trouble { p.notice { "The list to choose from cannot be read now: " (why.split(": ").next().unwrap_or_default()) "." } }
        @else if choices.is_empty() { p.notice { strong { (title) "." } " " (system_title) " has none that fits. Create one there, and it appears here within a minute." } }
        @else {
            form.card.decide method="post" action="/edits" {
                input type="hidden" name="exception" value=(exception);
                input type="hidden" name="back" value=(back);
                label {
                    (title)
                    select name="value" required {
                        option value="" { "From the list in " (system_title) }
                        @for choice in proposed.into_iter().chain(choices.iter().filter(|choice| Some(*choice) != proposed)) {
                            option value=(choice.value) { (choice.label) }
                        }
                    }
                }
                @if let Some(proposal) = proposal { div.note { (icon("bulb")) span { "Suggested: " b { (proposal.choice.label) } small { (proposal.reason) } } } }
                p.quiet { "It holds for all records that wait for it, and for later ones. You can undo it on " a href=(system_path(system)) { "the page of " (system_title) } "." }
                p.buttons { button.first { "Save and go on" } }
            }
        }
    }
}

/// Renders the layouts of banks that were added in the console, which only an admin can take back.
pub(super) async fn render_layouts(finance: &dyn OperateFinance) -> Html {
    let mut edits = finance.list_edits().await.unwrap_or_default();
    edits.retain(|edit| edit.key.is_empty());
    html! {
        @if !edits.is_empty() {
            form.card method="post" action="/edits" {
                header { h2 { "Layouts added in the console" } }
                ol.past { @for edit in edits.iter().rev() { li {
                    p { b { (edit.file) } small { (edit.by) " · " (render_minute(&edit.at)) } }
                    button.plain name="at" value=(edit.at) { (icon("undo")) "Take it back" span.unseen { ": " (edit.file) } }
                } } }
            }
        }
    }
}
