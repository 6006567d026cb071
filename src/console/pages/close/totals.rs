//! The totals of a month, and the records behind each of them.

use axum::response::IntoResponse;
use maud::{Html, html};
use syncline_api::{CloseCoverage, CloseFigure, CloseTotal};
use syncline_base::problem::HttpProblem;
use syncline_model::value::Value;

use super::{month_path, name_month, name_records, write_table};
use crate::Backend;
use crate::extractors::QueryParams;
use crate::figures::read_figure;
use crate::operations::to_problem;
use crate::pages::columns::load_rows;
use crate::pages::inbox::format::{capitalize, format_count, pluralize};
use crate::pages::layout::{ErrorPage, HtmlPage, csv_headers};
use crate::pages::locale::Locale;
use crate::pages::visitor::Visitor;
use crate::pages::words::{encode, render_entity_link, to_words};

/// Records per page.
const ROWS: usize = 100;

/// Returns the query that names a figure by month, process, company, currency and part.
pub(super) fn to_query(names: [&str; 5]) -> String {
    let [month, process, company, currency, part] = names.map(encode);
    format!("month={month}&process={process}&company={company}&currency={currency}&part={part}")
}

/// Names a figure: `Payments in EUR: unapplied`.
pub(super) fn name_figure([process, company, currency, part]: [&str; 4]) -> String {
    let of = if company.is_empty() { "" } else { " of " };
    format!("{}{of}{company} in {currency}: {}", name_records(process), to_words(part))
}

pub(super) fn render_coverage(coverage: &[CloseCoverage]) -> Html {
    let covered: Vec<_> =
        coverage.iter().filter(|one| one.left_out.is_none()).map(|one| pluralize(&one.process)).collect();
    html! {
        @if covered.is_empty() { p.notice { "No process is set up for the close yet. An engineer can add those that move money." } }
        @else { p.quiet { "These figures cover only " (covered.join(", ")) ", unreadable messages and open items from earlier months, as the systems have reported them to Syncline." } }
    }
}

/// Renders a table for each process. With a month, each amount links to its records.
pub(super) fn render_totals(totals: &[CloseTotal], month: Option<&str>) -> Html {
    html! {
        @if totals.is_empty() { p.quiet { "No money was recorded in this month." } }
        @for totals in totals.chunk_by(|one, next| one.process == next.process) {
            @let title = name_records(&totals[0].process);
            div.wide tabindex="0" role="group" aria-label=(title) { table.numbers {
                thead { tr {
                    th scope="col" { (title) } th scope="col" { "Total" }
                    @for (place, part) in totals[0].parts.iter().enumerate() {
                        th scope="col" { @if place == 0 { "= " } @else { "+ " } (capitalize(&to_words(&part.name))) }
                    }
                    th scope="col" { "Difference" }
                } }
                tbody { @for total in totals { (render_row(total, month)) } }
            } }
        }
    }
}

fn render_row(total: &CloseTotal, month: Option<&str>) -> Html {
    let CloseTotal { process, company, currency, .. } = total;
    html! {
        tr {
            th scope="row" { strong { (company) " " (currency) } " " span.quiet { (format_count(total.records, process)) } }
            @for (part, amount) in total.amounts() {
                @let is_zero = Value::parse_decimal(amount).is_some_and(|amount| amount.is_zero());
                @let shown = Locale::current().format_money(amount, currency);
                td.num.quiet[is_zero].nobody[part == "difference" && !is_zero] {
                    @match month {
                        Some(month) => a href=(format!("/close/records?{}", to_query([month, process, company, currency, part]))) { (shown) },
                        None => (shown),
                    }
                }
            }
        }
    }
}

/// Shows the records behind a figure (`GET /close/records`).
pub(super) async fn show_records(
    visitor: Visitor,
    backend: Backend,
    mut params: QueryParams,
) -> Result<HtmlPage, ErrorPage> {
    let skipped = params.take_text("after").map_or(Ok(0), |text| text.parse::<usize>());
    let skipped = skipped.map_err(|_odd| HttpProblem::bad_request("`after` is not a number of records"))?;
    let figure = read_figure(params)?;
    let found = backend.operate.break_down(&figure).await.map_err(to_problem)?;
    let (count, next) = (found.items.len(), skipped.saturating_add(ROWS));
    let shown = found.items.into_iter().skip(skipped).take(ROWS).collect();
    let rows = load_rows(&backend, shown, |share: &syncline_api::CloseShare| &share.entity).await?;
    let CloseFigure { month, process, company, currency, part } = &figure;
    let (month, locale) = (month.as_deref().unwrap_or_default(), Locale::current());
    let (title, query) = (
        name_figure([process, company, currency, part]),
        to_query([month, process, company, currency, part]),
    );
    let content = html! {
        p.quiet { a href=(month_path(month)) { (name_month(month)) } }
        div.top { h1 { (title) } a.button.second href=(format!("/close/records.csv?{query}")) { "Export" } }
        p { strong { (locale.format_money(&found.sum, currency)) } " in " (format_count(count as u64, process)) }
        @if !rows.is_empty() { table {
            thead { tr { th { "Record" } th { "Name" } th { "Day" } th.num { "Amount" } } }
            tbody { @for (share, columns) in &rows { tr {
                td { (render_entity_link(&share.entity)) @if share.is_changed { " " span.pill.warn { "Changed since sign-off" } } }
                td { (columns.name) }
                td { (locale.format_day(&share.day)) }
                td.num { (locale.format_money(&share.amount, currency)) }
            } } }
        } }
        @if count > next { p.pages { a.button href=(format!("/close/records?{query}&after={next}")) { "Next page" } } }
    };
    Ok(HtmlPage::new(&title, Some(&visitor), &content))
}

/// Exports the records behind a figure (`GET /close/records.csv`).
pub(super) async fn export_records(
    _: Visitor,
    backend: Backend,
    params: QueryParams,
) -> Result<impl IntoResponse, ErrorPage> {
    let figure = read_figure(params)?;
    let found = backend.operate.break_down(&figure).await.map_err(to_problem)?;
    let rows =
        found.items.into_iter().map(|share| [share.entity, share.day, share.amount, figure.currency.clone()]);
    let text = write_table(["record", "day", "amount", "currency"], rows);
    Ok((csv_headers("attachment; filename=\"close-records.csv\""), text))
}
