//! The reconciliation page: the differences from the newest comparison with each system, forms to take a side, and earlier runs.

use std::collections::BTreeMap;

use axum::Router;
use axum::extract::Form;
use axum::response::{IntoResponse, Redirect};
use axum::routing::{get, post};
use maud::{Html, html};
use serde_json::value::RawValue;
use syncline_api::{
    ComparedSystem, PermissionRequest, ReconcileRequest, Reconciliation, RecordDifference, Side,
    TakeSideRequest, render_difference_csv,
};
use syncline_base::problem::HttpProblem;

use super::layout::{ErrorPage, HtmlPage, csv_headers};
use super::records::group_digits;
use super::titles::name_system;
use super::visitor::{Decider, Visitor};
use super::words::{entity_path, render_entity_link as entity_link, render_minute, render_value, to_words};
use crate::extractors::QueryParams;
use crate::operations::{check_reason, to_problem};
use crate::{Backend, ConsoleState};

/// Earlier runs on the page.
const RUNS: usize = 20;

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new()
        .route("/reconciliations", get(show))
        .route("/reconciliations.csv", get(export))
        .route("/reconciliations/check", post(compare_now))
        .route("/reconciliations/take", post(take_side))
}

async fn show(visitor: Visitor, backend: Backend, mut params: QueryParams) -> Result<HtmlPage, ErrorPage> {
    let done = params.take_text("done");
    params.finish("done")?;
    let compared = backend.operate.differences().await.map_err(to_problem)?;
    let runs = backend.operate.reconciliations(RUNS).await.map_err(to_problem)?.items;
    let mut may = BTreeMap::new();
    for of in compared.iter().filter(|_| visitor.may_decide) {
        let ask = PermissionRequest {
            action: "reconcile".into(),
            on: of.system.clone(),
            ..PermissionRequest::default()
        };
        let allowed = backend.operate.check_permission(&visitor.who, &ask).await.map_err(to_problem)?.allowed;
        may.insert(&*of.system, allowed);
    }
    let may = |system: &str| may.get(system).copied().unwrap_or(false);
    Ok(HtmlPage::new("Reconciliation", Some(&visitor), &render_page(&compared, &runs, done.as_deref(), &may)))
}

async fn export(_: Visitor, backend: Backend, params: QueryParams) -> Result<impl IntoResponse, ErrorPage> {
    params.finish("none")?;
    let compared = backend.operate.differences().await.map_err(to_problem)?;
    Ok((csv_headers("attachment; filename=\"differences.csv\""), render_difference_csv(&compared)))
}

/// Compares now, and changes nothing.
async fn compare_now(
    Decider(visitor): Decider,
    backend: Backend,
    Form(pairs): Form<BTreeMap<String, String>>,
) -> Result<Redirect, ErrorPage> {
    let text = |name: &str| pairs.get(name).filter(|text| !text.is_empty()).cloned();
    let ask = ReconcileRequest { system: text("system"), process: text("process"), dry_run: true };
    backend.operate.reconcile(&visitor.who, ask).await.map_err(to_problem)?;
    Ok(Redirect::to("/reconciliations?done=checking"))
}

/// Takes one side for the selected records.
async fn take_side(
    Decider(visitor): Decider,
    backend: Backend,
    Form(pairs): Form<Vec<(String, String)>>,
) -> Result<Redirect, ErrorPage> {
    let all = |name: &str| -> Vec<String> {
        pairs.iter().filter(|(own, _)| own == name).map(|(_, value)| value.clone()).collect()
    };
    let text = |name: &str| all(name).into_iter().next().unwrap_or_default();
    let side = match &*text("side") {
        "ours" => Side::Ours,
        "theirs" => Side::Theirs,
        _ => return Err(HttpProblem::bad_request("choose whose values are right").into()),
    };
    let (keys, reason) = (all("key"), text("reason"));
    if keys.is_empty() {
        return Err(HttpProblem::bad_request("select at least one record").into());
    }
    check_reason(&reason)?;
    let ask = TakeSideRequest { system: text("system"), process: text("process"), keys, side, reason };
    let outcome = backend.operate.take_side(&visitor.who, ask).await.map_err(to_problem)?;
    let next = if outcome.proposed.is_empty() { "/reconciliations?done=correcting" } else { "/approvals" };
    Ok(Redirect::to(next))
}

fn render_page(
    compared: &[ComparedSystem],
    runs: &[Reconciliation],
    done: Option<&str>,
    may: &dyn Fn(&str) -> bool,
) -> Html {
    let differs = compared.iter().any(|of| !of.items.is_empty());
    html! {
        div.top {
            h1 { "Reconciliation" }
            @if differs { p { a href="/reconciliations.csv" download { "Export CSV" } } }
        }
        p { "Records that Syncline and another system keep must agree. Here is what the newest comparison has found." }
        @match done {
            Some("checking") => p.done role="status" { "The records are being compared. Reload the page to see the result." },
            Some("correcting") => p.done role="status" { "The selected records are being corrected." },
            _ => {}
        }
        @if compared.is_empty() {
            p.empty { "Nothing is compared yet. An engineer can set that up for each system." }
        }
        @for of in compared { (render_system(of, may(&of.system))) }
        @if !runs.is_empty() { (render_history(runs)) }
    }
}

/// Renders the newest comparison of the records of one process with one system.
fn render_system(of: &ComparedSystem, may: bool) -> Html {
    let is_running = ["new", "paging", "reading", "looking", "listing", "closing"].contains(&&*of.status);
    let open = of.items.iter().filter(|item| item.state != "done").count();
    html! {
        section.card {
            h2.first {
                (to_words(&of.process)) " in " (name_system(&of.system)) " "
                @if of.run.is_empty() { span.pill { "Not compared yet" } }
                @else if is_running { span.pill.now { "Comparing" } }
                @else if open > 0 { span.pill.bad { (open) @if open == 1 { " differs" } @else { " differ" } } }
                @else if of.unread > 0 { span.pill.warn { (of.unread) " not read" } }
                @else { span.pill.good { "Agrees" } }
            }
            @if !of.run.is_empty() {
                p.facts {
                    span { "compared " a href=(entity_path(&of.run)) { (render_minute(&of.began)) } " by " (of.by) }
                    span { (group_digits(of.checked)) " records" }
                    span { (group_digits(of.different)) " different" }
                    span { (group_digits(of.corrected)) " corrected" }
                }
            }
            @if may { (render_compare_form(of)) }
            @if !of.items.is_empty() { (render_differences(of, may)) }
        }
    }
}

fn render_compare_form(of: &ComparedSystem) -> Html {
    html! {
        form method="post" action="/reconciliations/check" {
            input type="hidden" name="system" value=(of.system);
            input type="hidden" name="process" value=(of.process);
            button.second aria-label=(format!("Check now: {} in {}", to_words(&of.process), name_system(&of.system))) { "Check now" }
        }
    }
}

/// Renders the records that differ, a row for each field, and the choice of a side for those that are selected.
fn render_differences(of: &ComparedSystem, may: bool) -> Html {
    let may = may && !of.sides.is_empty();
    let button = |side: Side, words: &str| {
        let value = if side == Side::Ours { "ours" } else { "theirs" };
        html! { @if of.sides.contains(&side) { button.second name="side" value=(value) { (words) } } }
    };
    html! {
        form method="post" action="/reconciliations/take" {
            input type="hidden" name="system" value=(of.system);
            input type="hidden" name="process" value=(of.process);
            table {
                thead { tr {
                    th scope="col" { (to_words(&of.process)) } th scope="col" { "Field" } th scope="col" { "Ours" }
                    th scope="col" { "Theirs" } th scope="col" { "State" }
                } }
                tbody { @for item in &of.items { (render_rows(of, item, may)) } }
            }
            @if may {
                label { "Reason" input name="reason" required maxlength="500"; }
                p.buttons {
                    (button(Side::Ours, "Take ours"))
                    (button(Side::Theirs, "Take theirs"))
                }
                p.quiet {
                    @if of.sides.contains(&Side::Ours) { "“Take ours” corrects " (name_system(&of.system)) ". " }
                    @if of.sides.contains(&Side::Theirs) { "“Take theirs” corrects the record here." }
                }
            }
        }
        @if !may { p.quiet { "Correct it in the system where it is wrong, then check again." } }
    }
}

fn render_rows(of: &ComparedSystem, item: &RecordDifference, may: bool) -> Html {
    let id = format!("{}/{}", of.process, item.key);
    let can_choose = may && item.class != "unknown" && ["open", "failed"].contains(&&*item.state);
    let absent = match &*item.class {
        "missing" => ("the record", "missing"),
        _ => ("missing", "a record"),
    };
    let row = |place: usize, field: &str, ours: Html, theirs: Html| {
        html! {
            tr {
                td {
                    @if place == 0 && can_choose { input type="checkbox" name="key" value=(item.key) aria-label=(format!("Select {}", item.key)); " " }
                    @if item.class == "unknown" { (item.key) } @else { (entity_link(&id)) }
                }
                td { (to_words(field)) }
                td { (ours) }
                td { (theirs) }
                td { @if place == 0 { (render_state(item)) } }
            }
        }
    };
    let shown = |json: &RawValue| {
        if json.get() == "null" {
            html! { span.quiet { "none" } }
        } else {
            render_value(json)
        }
    };
    html! {
        @if item.fields.is_empty() { (row(0, "", html! { (absent.0) }, html! { (absent.1) })) }
        @for (place, field) in item.fields.iter().enumerate() {
            (row(place, &field.field, shown(&field.ours), shown(&field.theirs)))
        }
    }
}

fn render_state(item: &RecordDifference) -> Html {
    html! {
        @match &*item.state {
            "working" => span.pill.now { "Being corrected" },
            "done" => span.pill.good { "Corrected" },
            "failed" => span.pill.bad { "Not corrected" },
            _ => span.pill { "Open" },
        }
        @if !item.by.is_empty() { " " (item.by) }
    }
}

fn render_history(runs: &[Reconciliation]) -> Html {
    html! {
        h2 { "Runs" }
        table {
            thead { tr {
                th scope="col" { "Started" } th scope="col" { "Records" } th scope="col" { "By" } th scope="col" { "State" }
                th.num scope="col" { "Compared" } th.num scope="col" { "Different" } th.num scope="col" { "Corrected" }
            } }
            tbody { @for run in runs {
                tr {
                    td { (render_minute(&run.began)) }
                    td { a href=(entity_path(&run.id)) { (to_words(&run.process)) " in " (name_system(&run.system)) } }
                    td { (run.by) @if run.dry_run { " (only compared)" } }
                    td { @if run.status == "drifted" { strong { "needs a decision" } } @else { (run.status) } }
                    td.num { (group_digits(run.checked)) }
                    td.num { (group_digits(run.differs + run.missing + run.unknown)) }
                    td.num { (group_digits(run.repaired + run.taken)) }
                }
            } }
        }
    }
}
