//! The page of reports: how each process is doing, and the ways to the audit trail and to evidence.

use axum::Router;
use axum::routing::get;
use maud::{Html, html};
use syncline_api::{FigureQuery, ProcessFigures, ProcessInfo};

use super::board::{format_duration, render_as_of, render_oldest};
use super::figures::{describe_change, describe_days, format_value, process_path, render_period_links};
use super::icons::icon;
use super::inbox::format::format_number;
use super::layout::{ErrorPage, HtmlPage};
use super::visitor::Visitor;
use super::words::encode;
use crate::extractors::QueryParams;
use crate::figures::read_query;
use crate::operations::to_problem;
use crate::{Backend, ConsoleState};

/// The figures of each process: name and heading.
const COLUMNS: [(&str, &str); 4] =
    [("begun", "Received"), ("done", "Done"), ("touch_free", "Untouched"), ("time_to_done", "Usual time")];

pub(super) fn routes() -> Router<ConsoleState> {
    // The other two addresses are released.
    ["/reports", "/figures", "/processes"]
        .into_iter()
        .fold(Router::new(), |router, path| router.route(path, get(show)))
}

async fn show(visitor: Visitor, backend: Backend, params: QueryParams) -> Result<HtmlPage, ErrorPage> {
    let query = read_query(params)?;
    let mut report = backend.operate.figures(&query).await.map_err(to_problem)?;
    let names = backend.operate.names().map_or_default(|names| names.list_process_names());
    report.processes.retain(|one| !names.iter().any(|name| name.is_helper && name.name == one.process));
    let board = backend.operate.board().await.map_err(to_problem)?;
    let has_runs = backend.operate.reconciliations(1).await.is_ok_and(|runs| !runs.items.is_empty());
    let find_counts = |name: &str| board.processes.iter().find(|counted| counted.process == name);
    let content = html! {
        div.top { div { h1 { "Reports" } (describe_days(&report)) } (render_period_links("/reports", &query)) }
        section.card {
            header { h2 { "How each process is doing" } small { (render_as_of(&board)) } }
            div.scrolls { table.doing {
                thead { tr {
                    th scope="col" { "Process" }
                    @for (_, heading) in COLUMNS { th.num scope="col" { (heading) } }
                    th.num scope="col" { "Followed now" } th.num scope="col" { "Longest in one step" }
                } }
                tbody { @for process in &report.processes { (render_row(process, find_counts(&process.process), &query)) } }
            } }
            footer { "Syncline follows a record for some time after it is done, because refunds and changes come late." }
        }
        ul.doors {
            (render_door("/activity", "user", "Activity", "Who has decided or changed what"))
            (render_door("/evidence", "lock", "Evidence", "Signed files for an auditor"))
            @if !board.slos.is_empty() { (render_door("/slo", "clock", "Objectives", "Whether records meet their deadlines")) }
            @if has_runs { (render_door("/reconciliations", "sync", "Reconciliation", "Records that differ between systems")) }
        }
    };
    Ok(HtmlPage::new("Reports", Some(&visitor), &content))
}

fn render_row(process: &ProcessFigures, counts: Option<&ProcessInfo>, query: &FigureQuery) -> Html {
    let period = [("month", &query.month), ("week", &query.week)]
        .into_iter()
        .find_map(|(name, value)| Some(format!("?{name}={}", encode(value.as_deref()?))));
    html! {
        tr {
            th scope="row" { a href={ (process_path(&process.process)) (period.unwrap_or_default()) } { (process.title) } }
            @for (name, _) in COLUMNS { td.num { @if let Some(figure) = process.figures.iter().find(|figure| figure.name == name) {
                (format_value(figure.unit, figure.value.as_ref()))
                @if let Some(change) = describe_change(figure) { small { (change) } }
            } } }
            td.num { @if let Some(counts) = counts.filter(|counts| counts.open > 0) {
                a.figure href={ "/records?process=" (encode(&process.process)) } { (format_number(counts.open)) }
                @if counts.late > 0 { small.is-bad { (format_number(counts.late)) " late" } }
            } @else { "0" } }
            td.num { @if let Some(state) = counts.and_then(|counts| counts.states.first()) { (format_duration(state.seconds)) small { (render_oldest(state)) } } }
        }
    }
}

fn render_door(path: &str, picture: &str, title: &str, about: &str) -> Html {
    html! { li { a.card href=(path) { span.tile.now { (icon(picture)) } span { strong { (title) } small { (about) } } } } }
}
