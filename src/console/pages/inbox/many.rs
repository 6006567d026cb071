//! The form that decides many exceptions with one choice.

mod decision;

use axum::extract::Form;
use futures::{StreamExt as _, stream};
use maud::{Html, html};
use syncline_api::{DecisionChoice, ExceptionInfo, InputField};
use syncline_base::problem::HttpProblem;

use super::format::{format_number, money};
use super::{MANY_MAX, find_entity, render_back_link};
use crate::Backend;
use crate::extractors::{FILTER, QueryParams};
use crate::operations::to_problem;
use crate::pages::decide::{self, ASK, BACK, REASON, SET, SubmittedValues};
use crate::pages::exceptions::needs_confirmation;
use crate::pages::layout::{ErrorPage, HtmlPage};
use crate::pages::plain::render_plain;
use crate::pages::row_offer::render_offers;
use crate::pages::visitor::{Decider, Visitor};
use crate::pages::words::{guess_name, render_name};
pub(in crate::pages) use decision::retry_each_on_newest;
pub(super) use decision::{decide, retry_each};

/// Maximum number of concurrent reads of records, and of concurrent decisions.
const AT_ONCE: usize = 50;

/// Beginnings of the names of inputs that send JSON: corrections, and values that a choice asks for.
const SET_JSON: &str = "set-json.";
const ASK_JSON: &str = "ask-json.";

/// Choices for exceptions that have none of their own.
const RETRY: &str = "Try again";
const RESOLVE: &str = "Mark as done";

/// An exception with the data needed to decide it.
struct ChosenException {
    exception: ExceptionInfo,
    /// The newest record of its entity.
    seen: u64,
}

/// `GET /exceptions/many?cause=…`: the form for the exceptions of a filter, the oldest first.
pub(super) async fn show(
    Decider(visitor): Decider,
    backend: Backend,
    mut params: QueryParams,
) -> Result<HtmlPage, ErrorPage> {
    let query = params.take_exception_query(MANY_MAX);
    params.finish(FILTER)?;
    let inbox = backend.operate.inbox(&visitor.who, &query, MANY_MAX).await.map_err(to_problem)?;
    let items = inbox.groups.into_iter().flat_map(|group| group.items).take(MANY_MAX);
    let ids = items.map(|exception| exception.id).collect();
    let typed = SubmittedValues::new(vec![(BACK.to_owned(), super::to_address(&query))]);
    let members = load_members(&backend, &visitor, ids).await?;
    let first = members.first().map(|member| &member.exception).filter(|_| query.cause.is_some());
    let offer =
        render_offers(&*backend.operate, (&visitor.who, visitor.may_decide), first, typed.get(BACK)).await;
    Ok(render_with(&visitor, &members, &typed, &offer))
}

/// `POST /exceptions/many`: the form for the exceptions that are ticked in the list.
pub(super) async fn show_selected(
    Decider(visitor): Decider,
    backend: Backend,
    Form(pairs): Form<Vec<(String, String)>>,
) -> Result<HtmlPage, ErrorPage> {
    let ids = pairs.iter().filter(|(name, _)| name == "id").take(MANY_MAX).map(|(_, id)| id.clone());
    let ids: Vec<String> = ids.collect();
    if ids.is_empty() {
        return Err(HttpProblem::bad_request("no exception is selected; tick some in the list").into());
    }
    Ok(render(&visitor, &load_members(&backend, &visitor, ids).await?, &SubmittedValues::new(pairs), None))
}

/// Loads those of the exceptions that are still open, without the choices that the visitor may not take.
async fn load_members(
    backend: &Backend,
    visitor: &Visitor,
    ids: Vec<String>,
) -> Result<Vec<ChosenException>, HttpProblem> {
    let read = stream::iter(ids).map(|id| async move {
        let mut entity = find_entity(backend, &id).await?;
        entity.exceptions.retain(|exception| exception.id == id);
        backend.operate.hide_forbidden_choices(&visitor.who, &mut entity.exceptions).await;
        let seen = entity.seq;
        Ok::<_, HttpProblem>(entity.exceptions.pop().map(|exception| ChosenException { exception, seen }))
    });
    let read: Vec<_> = read.buffered(AT_ONCE).collect().await;
    read.into_iter().filter_map(Result::transpose).collect()
}

/// Renders the page. `typed` is the person's earlier input, if it was refused with `problem`.
fn render(
    visitor: &Visitor,
    members: &[ChosenException],
    typed: &SubmittedValues,
    problem: Option<&str>,
) -> HtmlPage {
    render_with(
        visitor,
        members,
        typed,
        &html! { @if let Some(problem) = problem { p.said role="alert" { (problem) } } },
    )
}

/// Renders the page with `news` above its form.
fn render_with(
    visitor: &Visitor,
    members: &[ChosenException],
    typed: &SubmittedValues,
    news: &Html,
) -> HtmlPage {
    let content = html! {
        link rel="stylesheet" href="/inbox.css";
        p.quiet { (render_back_link(typed.get(BACK))) }
        @if members.is_empty() { h1 { "Nothing to decide" } p { "These exceptions have been dealt with." } }
        @else {
            h1 { "One decision for " (format_number(members.len() as u64)) @if members.len() == 1 { " exception" } @else { " exceptions" } }
            (news)
            (render_form(members, typed))
        }
    };
    HtmlPage::new("Decide several exceptions", Some(visitor), &content)
}

/// Returns the choices that every exception offers; none if some have no form.
fn find_common_choices(members: &[ChosenException]) -> Vec<&DecisionChoice> {
    let offers = |member: &ChosenException, name: &str| {
        let form = member.exception.form.as_ref();
        form.is_some_and(|form| form.choices.iter().any(|choice| choice.name == name))
    };
    let first = members.first().and_then(|member| member.exception.form.as_ref());
    let choices = first.into_iter().flat_map(|form| &form.choices);
    // A second person must see each change that they approve.
    let choices = choices.filter(|choice| choice.approves.is_none());
    choices.filter(|choice| members.iter().all(|member| offers(member, &choice.name))).collect()
}

/// Returns the ways that exceptions without a common choice offer.
fn list_plain_ways(members: &[ChosenException]) -> Vec<&'static str> {
    let mut exceptions = members.iter().map(|member| &member.exception);
    let may_retry = exceptions.clone().all(|exception| {
        let retries =
            exception.form.iter().all(|form| form.choices.iter().any(|choice| choice.does == "retry"));
        retries && !exception.forbidden.contains_key("retry") && !needs_confirmation(exception, "retry", "")
    });
    // A hold cannot be marked as done.
    let may_resolve =
        exceptions.all(|exception| exception.form.is_none() && !exception.forbidden.contains_key("resolve"));
    [may_retry.then_some(RETRY), may_resolve.then_some(RESOLVE)].into_iter().flatten().collect()
}

/// Renders the form of one choice, with one button, so that Enter cannot take another. The others are behind a form of their own.
fn render_form(members: &[ChosenException], typed: &SubmittedValues) -> Html {
    let choices = find_common_choices(members);
    let names: Vec<&str> = if choices.is_empty() {
        list_plain_ways(members)
    } else {
        choices.iter().map(|choice| &*choice.name).collect()
    };
    let name = names.iter().find(|name| **name == typed.get("choice")).or_else(|| names.first()).copied();
    let choice = choices.iter().find(|choice| Some(&*choice.name) == name);
    let caption = |name: &str| {
        choices.iter().find(|choice| choice.name == name).map_or(name, |choice| choice.caption()).to_owned()
    };
    let form = members[0].exception.form.as_ref().filter(|_| choice.is_some_and(|choice| choice.corrects));
    let asks = choice.map_or(&[][..], |choice| &choice.asks);
    let needs_reason = choice.is_none() || asks.iter().any(|ask| ask.path == REASON);
    let find_forbidden = |kind: &str| members.iter().find_map(|member| member.exception.forbidden.get(kind));
    let forms = members.iter().filter_map(|member| member.exception.form.as_ref());
    let has_approval = forms.flat_map(|form| &form.choices).any(|choice| choice.approves.is_some());
    let why = find_forbidden("decide").or_else(|| find_forbidden("retry"));
    html! {
        @if has_approval { p { "Changes that need a second person are " a href="/approvals" { "approved one by one" } "." } }
        @if names.len() > 1 {
            form.buttons.picks method="post" action="/exceptions/many" {
                input type="hidden" name=(BACK) value=(typed.get(BACK));
                @for member in members { input type="hidden" name="id" value=(member.exception.id); }
                span.quiet { "Instead:" }
                @for other in names.iter().filter(|other| Some(**other) != name) { button.plain name="choice" value=(other) { (caption(other)) } }
            }
        }
        form.split method="post" action="/exceptions/many/decide" {
            input type="hidden" name=(BACK) value=(typed.get(BACK));
            input type="hidden" name="way" value=(if choices.is_empty() { "" } else { "choice" });
            div.card.decide {
                @if let Some(name) = name {
                    h2.first { (caption(name)) }
                    @for field in form.iter().flat_map(|form| &form.fields) { (render_input(field, (SET, SET_JSON), "Leave as it is", typed)) }
                    @for ask in asks.iter().filter(|ask| ask.path != REASON) { (render_input(ask, (ASK, ASK_JSON), "", typed)) }
                    label { "Reason"
                        textarea name=(REASON) required[needs_reason] rows="2" maxlength="1000" { (typed.get(REASON)) }
                        small { "Saved in the audit trail of each, with your name." }
                    }
                    p.buttons { button name="choice" value=(name) { (caption(name)) @if choice.is_some_and(|choice| choice.confirms) { "…" } } }
                } @else if has_approval && why.is_none() {
                    p.buttons { a.button href="/approvals" { "Open approvals" } }
                } @else {
                    p.said { "You cannot decide these together: " (why.map_or("they have no choice in common", String::as_str)) }
                }
            }
            section.card.inbox {
                h2.first { "About these" }
                table { tbody { @for member in members { (render_row(member)) } } }
            }
        }
    }
}

fn render_row(ChosenException { exception, seen }: &ChosenException) -> Html {
    html! {
        tr {
            td.tick { input type="checkbox" name="each" value=(format!("{seen} {}", exception.id)) checked aria-label=(format!("Include {}", guess_name(&exception.entity))); }
            td { a.key href=(decide::path(&exception.id)) { (render_name(&exception.entity)) } " " span.quiet { (render_plain(&exception.summary)) } }
            td.num { @if let Some(amount) = &exception.amount { (money(amount)) } }
        }
    }
}

/// Renders the input for one value of all exceptions. Values to choose are sent as JSON, so that they keep their type.
fn render_input(
    field: &InputField,
    (as_text, as_json): (&str, &str),
    nothing: &str,
    typed: &SubmittedValues,
) -> Html {
    let options: Vec<(&str, &str)> = match &*field.kind {
        _ if !field.choices.is_empty() => {
            field.choices.iter().map(|option| (option.value.get(), &*option.label)).collect()
        }
        "bool" => vec![("true", "yes"), ("false", "no")],
        _ => Vec::new(),
    };
    let name = format!("{}{}", if options.is_empty() { as_text } else { as_json }, field.path);
    html! {
        label { (field.label)
            @if options.is_empty() {
                input name=(name) value=(typed.get(&name)) placeholder=(nothing) maxlength="10000" autocomplete="off";
            } @else {
                select name=(name) {
                    option value="" { @if nothing.is_empty() { "Choose…" } @else { (nothing) } }
                    @for (value, label) in options { option value=(value) selected[value == typed.get(&name)] { (label) } }
                }
            }
            @if !field.help.is_empty() { small { (field.help) } }
        }
    }
}
