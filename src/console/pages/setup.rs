//! The page that checks each system's set-up and fetches orders.

use axum::Router;
use axum::extract::Form;
use axum::routing::get;
use maud::{Html, html};
use serde::Deserialize;
use syncline_api::{FetchReport, FetchRequest, OperateFinance, Refusal, SetupFinding};

use super::inbox::format::format_number;
use super::layout::{ErrorPage, HtmlPage};
use super::mappings::render_edits;
use super::visitor::{Decider, Visitor};
use super::words::to_words;
use crate::finance::find_finance;
use crate::{Backend, ConsoleState};

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new().route("/setup", get(show).post(submit))
}

/// Either the system to check, or what to fetch.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct SetupForm {
    check: String,
    source: String,
    number: String,
    from: String,
    to: String,
}

async fn show(visitor: Visitor, backend: Backend) -> Result<HtmlPage, ErrorPage> {
    render_page(&visitor, find_finance(&backend)?, &SetupForm::default(), &html! {}).await
}

async fn submit(
    Decider(visitor): Decider,
    backend: Backend,
    Form(form): Form<SetupForm>,
) -> Result<HtmlPage, ErrorPage> {
    let finance = find_finance(&backend)?;
    let result = if form.check.is_empty() {
        let [number, from, to] = [&form.number, &form.from, &form.to]
            .map(|text| Some(text.trim().to_owned()).filter(|text| !text.is_empty()));
        let ask = FetchRequest { source: form.source.clone(), number, from, to };
        finance.fetch_orders(&visitor.who, ask).await.map(|report| render_fetched(&report))
    } else {
        finance.check_setup(&form.check).await.map(|findings| render_findings(&findings))
    };
    let say = |refusal: Refusal| html! { p.said role="alert" { (refusal.to_string().replace('`', "")) } };
    render_page(&visitor, finance, &form, &result.unwrap_or_else(say)).await
}

fn render_fetched(report: &FetchReport) -> Html {
    let counts = [
        (report.new, "new or changed"),
        (report.known, "known"),
        (report.left_out, "left out"),
        (report.held, "not understood"),
    ];
    let found = counts
        .iter()
        .filter(|(count, _)| *count > 0)
        .map(|(count, words)| format!("{} {words}", format_number(*count)));
    let found = found.collect::<Vec<_>>().join(", ");
    html! {
        @if found.is_empty() { p.said role="alert" { "The shop has no such order." } }
        @else { p.done.again[report.held + report.left_out > 0] role="status" { "Orders: " (found) "." } }
    }
}

fn render_findings(findings: &[SetupFinding]) -> Html {
    html! {
        @if findings.is_empty() { p.done role="status" { "It has all that Syncline checks for." } }
        @for finding in findings {
            p.said {
                strong { (to_words(&finding.check)) ": " } (finding.reason.replace('`', ""))
                @if !finding.fix.is_empty() { br; (finding.fix.replace('`', "")) }
            }
        }
    }
}

/// `result` is that of the form that was `sent`.
async fn render_page(
    visitor: &Visitor,
    finance: &dyn OperateFinance,
    sent: &SetupForm,
    result: &Html,
) -> Result<HtmlPage, ErrorPage> {
    let (systems, shops) = (finance.list_checked_systems(), finance.list_fetchable_sources());
    let content = html! {
        h1 { "Set-up" }
        @if !visitor.may_decide { p.quiet { "Ask an operator to check the systems or to fetch an order." } } @else {
            @if !shops.is_empty() {
                h2 id="fetch" { "Fetch orders" }
                form.card method="post" action="/setup#fetch" {
                    p.quiet { "Reads an order that is missing, or those that were placed on some days (UTC). None is booked twice." }
                    div.decide.layout {
                        label { "Shop" select name="source" { @for (name, title) in &shops { option value=(name) selected[*name == sent.source] { (title) } } } }
                        label { "Order number" input name="number" value=(sent.number) autocomplete="off"; }
                        label { "Or: first day" input type="date" name="from" value=(sent.from); }
                        label { "Last day" input type="date" name="to" value=(sent.to); }
                    }
                    p.buttons { button { "Fetch" } }
                    @if sent.check.is_empty() { (result) }
                }
            }
            h2 { "Systems" }
            p.quiet { @if systems.is_empty() { "No system has checks." } @else { "A check reads the accounts, taxes and rights that Syncline needs. It changes nothing." } }
            @for (name, title) in &systems {
                form.card method="post" action={ "/setup#system-" (name) } id={ "system-" (name) } {
                    div.top { h3 { (title) } button.second name="check" value=(name) aria-label={ "Check " (title) } { "Check" } }
                    @if *name == sent.check { (result) }
                }
            }
            (render_edits(visitor, finance).await?)
        }
    };
    Ok(HtmlPage::new("Set-up", Some(visitor), &content))
}
