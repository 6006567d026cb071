//! The sign-off of a month: its form, the signed figures, and the changes since.

use axum::extract::Form;
use axum::response::{IntoResponse as _, Redirect, Response};
use maud::{Html, html};
use syncline_api::{CloseChange, CloseChecklist, CloseTotal, SignOff, SignOffRequest};
use syncline_base::problem::HttpProblem;
use syncline_model::builtin::CLOSE_SIGN_OFF;

use super::totals::{name_figure, render_coverage, render_totals, to_query};
use super::{count_differences, format_item_amount, month_path, name_items, name_month, render_page};
use crate::Backend;
use crate::extractors::QueryParams;
use crate::figures::load_checklist;
use crate::operations::to_problem;
use crate::pages::inbox::format::{capitalize, format_count, format_number};
use crate::pages::layout::{ErrorPage, HtmlPage};
use crate::pages::visitor::{Decider, Visitor};
use crate::pages::words::{encode, entity_path, render_entity_link, render_minute};

/// Maximum number of changes on the page.
const CHANGES_MAX: usize = 200;

/// Signs a month off (`POST /close/sign`). If that is refused, the page shows today's figures and keeps the note.
pub(super) async fn sign(
    Decider(visitor): Decider,
    backend: Backend,
    Form(ask): Form<SignOffRequest>,
) -> Result<Response, ErrorPage> {
    let ask = SignOffRequest { note: ask.note.replace("\r\n", "\n"), ..ask };
    let Err(problem) = backend.operate.sign_off(&visitor.who, ask.clone()).await.map_err(to_problem) else {
        return Ok(Redirect::to(&month_path(&encode(&ask.month))).into_response());
    };
    let list = backend.operate.close_checklist(Some(ask.month)).await.map_err(to_problem)?;
    let page = render_page(&visitor, &backend, &list, (&ask.note, Some(problem.detail()))).await?;
    Ok(page.with_status(problem.status()).into_response())
}

/// Shows the figures as they were signed (`GET /close/signed`).
pub(super) async fn show_signed(
    visitor: Visitor,
    backend: Backend,
    params: QueryParams,
) -> Result<HtmlPage, ErrorPage> {
    let list = load_checklist(&backend, params).await?;
    let month = name_month(&list.to_name());
    let signed =
        list.sign_off.as_ref().ok_or_else(|| HttpProblem::not_found(format!("{month} is not signed off")))?;
    let content = html! {
        div.month {
            p.quiet { a href=(month_path(&list.to_name())) { "Today's figures" } }
            h1 { (month) ", as signed" }
            (render_signature(signed))
            @if signed.number > 1 { p { a href=(entity_path(&format!("{CLOSE_SIGN_OFF}/{}", list.to_name()))) { "Earlier sign-offs" } } }
            @if signed.figures.tie_outs.is_empty() { p.notice { "The ledger had not been read." } }
            @for report in &signed.figures.tie_outs { (super::report::render_for_file(report)) }
            (render_coverage(&signed.figures.coverage))
            h2 { "Totals by company and currency" }
            (render_totals(&signed.figures.totals, None))
            @if !signed.figures.items.is_empty() { section {
                h2 { "Items carried forward" }
                table {
                    thead { tr { th { "Record" } th.num { "Amount" } } }
                    tbody { @for [entity, amount, currency] in &signed.figures.items {
                        tr { td { (render_entity_link(entity)) } td.num { (format_item_amount(amount, currency)) } }
                    } }
                }
            } }
        }
    };
    Ok(HtmlPage::new("Signed figures", Some(&visitor), &content))
}

fn render_signature(signed: &SignOff) -> Html {
    html! {
        p { "Signed off by " strong { (signed.by) } ", " (render_minute(&signed.at)) }
        @if !signed.note.is_empty() { blockquote { (signed.note) } }
    }
}

pub(super) fn render_panel(visitor: &Visitor, backend: &Backend, list: &CloseChecklist, note: &str) -> Html {
    html! {
        section.card.decide aria-label="Sign-off" {
            h2.first { "Sign-off" }
            @if let Some(signed) = &list.sign_off {
                (render_signature(signed))
                p { a href=(format!("/close/signed?month={}", list.to_name())) { "Signed figures" } }
            }
            @if !list.backlogs.is_empty() {
                ul.checks { @for backlog in &list.backlogs { li.warn { (backlog.title) ": " (format_count(backlog.requests, "webhook")) " waiting" } } }
                p.quiet { "You can sign once the messages of this month are processed." }
            }
            @else if list.sign_off.is_some() && list.changes.is_empty() { ul.checks { li.good { "No figure or record has changed since" } } }
            @else {
                (render_checks(list))
                @if !visitor.may_decide { p.quiet { "You can view this but not sign it. Ask an operator." } }
                @else if let Err(why) = backend.operate.check_signer(&visitor.who, &list.to_name()) {
                    p.quiet { "You cannot sign this: " (why.to_string().replace('`', "")) }
                } @else { (render_form(list, note)) }
            }
        }
    }
}

fn render_checks(list: &CloseChecklist) -> Html {
    html! {
        ul.checks {
            (super::tie_out::render_checks(list))
            @match count_differences(list) {
                0 => li.good { "Syncline's own totals add up" },
                count => li.warn { (format_count(count, "difference")) " in the totals" },
            }
            @for open in &list.open {
                @if open.count == 0 { li.good { (name_items(open)) ": none" } }
                @else { li.warn { (name_items(open)) ": " (format_number(open.count)) } }
            }
            @if list.month_after.is_none() { li.warn { "The month is not over yet" } }
        }
    }
}

fn render_form(list: &CloseChecklist, note: &str) -> Html {
    let topic = list.find_note_topic();
    html! {
        form method="post" action="/close/sign" {
            input type="hidden" name="month" value=(list.to_name());
            input type="hidden" name="digest" value=(list.digest);
            label {
                "Note" @if let Some(topic) = topic { " on " (topic) } @else { small { " optional" } }
                textarea name="note" rows="3" maxlength="10000" required[topic.is_some()] { (note) }
            }
            @if !list.items.is_empty() {
                label.carry { input type="checkbox" required; "Carry " (format_count(list.items.len() as u64, "open item")) " forward" }
            }
            button { "Sign off " (name_month(&list.to_name())) @if list.sign_off.is_some() { " again" } }
            small { "Saves these figures with your name and the time. The period stays open in your ERP." }
        }
    }
}

pub(super) fn render_changes(list: &CloseChecklist) -> Html {
    html! {
        @if !list.changes.is_empty() { section aria-label="Changed since sign-off" {
            h2 { "Changed since sign-off" }
            table {
                thead { tr { th { "Figure or record" } th.num { "Signed" } th.num { "Now" } } }
                tbody { @for change in list.changes.iter().take(CHANGES_MAX) { (render_change(&list.to_name(), change)) } }
            }
            @if list.changes.len() > CHANGES_MAX {
                p.quiet { "The first " (CHANGES_MAX) " of " (format_number(list.changes.len() as u64)) ". An engineer can list all." }
            }
        } }
    }
}

fn render_change(month: &str, change: &CloseChange) -> Html {
    let CloseChange { of, company, currency, part, signed, now } = change;
    if part == CloseChange::UPDATED {
        let at = render_minute(now.as_deref().unwrap_or_default());
        return html! { tr { td { (render_entity_link(of)) } td {} td.num { "Updated " (at) } } };
    }
    if CloseChange::TIE_OUT.contains(&&**of) {
        let name =
            [&**part, company, of].into_iter().filter(|word| !word.is_empty()).collect::<Vec<_>>().join(", ");
        let format =
            |value: &Option<String>| format_item_amount(value.as_deref().unwrap_or_default(), currency);
        return html! { tr { td { (capitalize(&name)) } td.num { (format(signed)) } td.num { (format(now)) } } };
    }
    let is_count = part == CloseTotal::RECORDS;
    let (unit, linked) = if is_count { ("", "total") } else { (&**currency, &**part) };
    html! {
        tr {
            td {
                @if part.is_empty() { (render_entity_link(of)) }
                @else { a href=(format!("/close/records?{}", to_query([month, of, company, currency, linked]))) { (name_figure([of, company, currency, part])) } }
            }
            @for (value, absent) in [(signed, "Not open"), (now, "Settled")] {
                td.num { @if let Some(value) = value { (format_item_amount(value, unit)) } @else { (absent) } }
            }
        }
    }
}
