//! The page of one action of a record, such as a credit note for an invoice.

use axum::extract::Form;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Redirect, Response};
use maud::{Html, html};
use syncline_api::{AllocationScreen, DecisionChoice, DecisionForm, DecisionKind, MessageOutcome, PROPOSED};
use syncline_base::problem::HttpProblem;
use syncline_model::id::EntityId;

use super::decide::{self, NextStep, SubmittedValues};
use super::layout::{ErrorPage, HtmlPage};
use super::plain::render_plain;
use super::record::render_head;
use super::visitor::{Decider, Visitor};
use super::words::{encode, entity_path, render_entity_link};
use super::{BOOKED, allocation, redirect_back};
use crate::Backend;
use crate::extractors::{EntityPath, QueryParams};
use crate::operations::{check_accepted, to_problem};

fn actions_path(id: &str) -> String {
    entity_path(id).replacen("/entities/", "/actions/", 1)
}

/// Returns the path of the page of a record's action.
pub(super) fn action_path(id: &str, name: &str) -> String {
    format!("{}?name={}", actions_path(id), encode(name))
}

/// Renders a link to the page of each action.
pub(super) fn render_links(id: &str, actions: &DecisionForm) -> Html {
    html! {
        @if !actions.choices.is_empty() {
            p.buttons { @for action in &actions.choices {
                a.button.second href=(action_path(id, &action.name)) { (action.caption()) "…" }
            } }
        }
    }
}

/// `GET /actions/{kind}/{key}?name=…`: the form of an action.
pub(super) async fn show(
    Decider(visitor): Decider,
    backend: Backend,
    named: Result<EntityPath, HttpProblem>,
    mut params: QueryParams,
) -> Result<HtmlPage, ErrorPage> {
    let (EntityPath(id), name) = (named?, params.take_text("name").unwrap_or_default());
    params.finish("name")?;
    let form = load_form(&backend, &visitor, &id, &name).await?;
    let typed = SubmittedValues::default();
    let screen = allocation::load_screen(&backend, &id, &form, &typed).await?;
    render_page(&backend, &visitor, (&id, &form, screen), (&typed, None)).await
}

/// `POST /actions/{kind}/{key}`: takes an action, after asking if it moves money.
pub(super) async fn take(
    Decider(visitor): Decider,
    backend: Backend,
    named: Result<EntityPath, HttpProblem>,
    Form(mut pairs): Form<Vec<(String, String)>>,
) -> Result<Response, ErrorPage> {
    let EntityPath(id) = named?;
    pairs.push(("id".to_owned(), id.to_string()));
    let mut typed = SubmittedValues::new(pairs);
    let form = load_form(&backend, &visitor, &id, typed.get("choice")).await?;
    let (who, path) = (&visitor.who, actions_path(&id.to_string()));
    let screen = allocation::load_screen(&backend, &id, &form, &typed).await?;
    let next = match screen.as_ref().and_then(|screen| allocation::read_screen(screen, &form, &mut typed)) {
        Some(again) => again,
        None => decide::review(&backend, (&who.0, DecisionKind::Action), &form, &mut typed, &path).await,
    };
    let (status, problem) = match next {
        NextStep::Ask(question) => {
            return Ok(HtmlPage::new("Please confirm", Some(&visitor), &question).into_response());
        }
        NextStep::Return(status, problem) => (status, problem),
        NextStep::Take(ask) => match check_accepted(backend.operate.take_action(who, ask).await) {
            Ok(outcome) => return Ok(redirect(&outcome).into_response()),
            Err(problem) => (problem.status(), Some(problem.detail().to_owned())),
        },
    };
    let page = render_page(&backend, &visitor, (&id, &form, screen), (&typed, problem.as_deref())).await?;
    Ok(page.with_status(status).into_response())
}

fn redirect(outcome: &MessageOutcome) -> Redirect {
    match &outcome.approval {
        Some(approval) => redirect_back("", PROPOSED, approval),
        None => Redirect::to(&format!("{}?{BOOKED}={}", entity_path(&outcome.entity), outcome.seq)),
    }
}

/// Returns a form with the action as its only choice.
async fn load_form(
    backend: &Backend,
    visitor: &Visitor,
    id: &EntityId,
    name: &str,
) -> Result<DecisionForm, HttpProblem> {
    let mut form = backend.operate.list_actions(&visitor.who, id).await.map_err(to_problem)?;
    form.choices.retain(|choice| choice.name == name);
    if form.choices.is_empty() {
        let detail = format!(
            "“{name}” is not possible for this record now. If you have just sent it, its history shows it."
        );
        return Err(HttpProblem::new(StatusCode::CONFLICT, "conflict", "Not possible", detail));
    }
    Ok(form)
}

async fn render_page(
    backend: &Backend,
    visitor: &Visitor,
    (id, form, screen): (&EntityId, &DecisionForm, Option<AllocationScreen>),
    (typed, problem): (&SubmittedValues, Option<&str>),
) -> Result<HtmlPage, ErrorPage> {
    let name = form.choices.first().map_or("", DecisionChoice::caption);
    if let Some(screen) = screen {
        let content =
            allocation::render_screen(&screen, (form, &actions_path(&screen.card.id)), (typed, problem));
        return Ok(HtmlPage::new(name, Some(visitor), &content));
    }
    let overview = backend.operate.overview(id).await.map_err(to_problem)?;
    let id = &overview.entity.id;
    let content = html! {
        div.narrow {
            nav.crumbs aria-label="Breadcrumb" { a href="/records" { "Records" } span { "/" } (render_entity_link(id)) }
            h1 { (name) }
            @if let Some(problem) = problem { p.said role="alert" { (render_plain(problem)) } }
            (render_head(&overview.head))
            (decide::render_decision(id, form, typed, &actions_path(id)))
        }
    };
    Ok(HtmlPage::new(name, Some(visitor), &content))
}
