//! Answers an exception that waits for a row of a table, with a value from the ERP's own list. Also lists and takes back such edits.

use axum::Router;
use axum::extract::Form;
use axum::routing::post;
use maud::{Html, html};
use serde::Deserialize;
use syncline_api::{DeploymentReview, DeploymentStatus, EditRequest, OperateFinance, Principal};
use syncline_base::config::Role;
use syncline_base::problem::HttpProblem;

use super::layout::{ErrorPage, HtmlPage};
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
    /// The edit to take back.
    at: Option<String>,
}

pub(super) async fn submit_until_checked(
    finance: &dyn OperateFinance,
    who: &Principal,
    ask: EditRequest,
) -> Result<DeploymentReview, HttpProblem> {
    for _ in 0..ASKS_MAX {
        let review = finance.submit_edit(who, ask.clone()).await.map_err(to_problem)?;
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
            p { (review.proposed.reason) }
            @if review.status != DeploymentStatus::Deployed { (render_waiting(&review)) }
            @else if is_answer { p.done role="status" { "All records that wait for this go on within a few seconds." } }
            p.buttons { a.button href="/exceptions" { "Back to the inbox" } }
        }
    };
    Ok(HtmlPage::new("Mapping", Some(&visitor), &content))
}

/// Renders the ERP's values for the row that an exception waits for; nothing if it waits for none.
pub(super) async fn render_offer(visitor: &Visitor, backend: &Backend, exception: &str) -> Html {
    let Some(finance) = backend.operate.finance().filter(|_| visitor.may_decide) else { return html! {} };
    html! {
        @match finance.offer_mapping(exception).await {
            Ok(None) => {}
            Err(refusal) => p.said role="alert" { "The list to choose from cannot be read: " (refusal.to_string().replace('`', "")) },
            Ok(Some(offer)) if offer.choices.is_empty() => p.said { (offer.title) ": the ERP has none. Create one there, and load this page again." },
            Ok(Some(offer)) => form.card.decide method="post" action="/edits" {
                input type="hidden" name="exception" value=(exception);
                label {
                    (offer.title)
                    select name="value" required {
                        option value="" { "Choose…" }
                        @for choice in &offer.choices { option value=(choice.value) { (choice.label) } }
                    }
                    small { "It holds for all records that wait for it, and for later ones." }
                }
                p.buttons { button { "Save and go on" } }
            },
        }
    }
}

/// Renders the edits in force.
pub(super) async fn render_edits(
    visitor: &Visitor,
    finance: &dyn OperateFinance,
) -> Result<Html, HttpProblem> {
    let edits = finance.list_edits().await.map_err(to_problem)?;
    Ok(html! {
        h2 { "Added in the console" }
        @if edits.is_empty() { p.quiet { "Nothing yet. Mappings are added in the exceptions that wait for them, and layouts with a statement." } }
        @for edit in edits.iter().rev() {
            form.card.top method="post" action="/edits" {
                p { (edit.describe()) br; span.quiet { (edit.by) ", " (render_minute(&edit.at)) } }
                @if visitor.who.1.role == Role::Admin { button.second name="at" value=(edit.at) { "Take it back" } }
            }
        }
    })
}
