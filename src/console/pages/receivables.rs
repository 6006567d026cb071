//! The ageing of receivables, as the ERP has them now.

use axum::Router;
use axum::response::IntoResponse;
use axum::routing::get;
use maud::{Html, html};
use syncline_api::{AgeingRow, AgeingTable, csv};

use super::layout::{ErrorPage, HtmlPage, csv_headers};
use super::locale::Locale;
use super::plain::render_plain;
use super::visitor::Visitor;
use super::words::encode;
use crate::finance::find_finance;
use crate::operations::to_problem;
use crate::{Backend, ConsoleState};

const COLUMNS: [&str; 6] = ["Not due", "1–30 days", "31–60 days", "61–90 days", "Over 90 days", "Total"];

/// The customers of a table, and the invoices of a customer, that the page lists.
const CUSTOMERS_MAX: usize = 500;
const INVOICES_MAX: usize = 4;

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new().route("/receivables", get(show)).route("/receivables.csv", get(export))
}

async fn show(visitor: Visitor, backend: Backend) -> Result<HtmlPage, ErrorPage> {
    let tables = find_finance(&backend)?.age_receivables().await;
    let content = html! {
        div.top { h1 { "Receivables" } @if tables.as_ref().is_ok_and(|tables| !tables.is_empty()) { a.button.second href="/receivables.csv" download { "Export CSV" } } }
        p.quiet { "The open invoices and credit notes in the ERP now, by the days since they were due. Payments on account are not set off." }
        @match &tables {
            Err(refusal) => p.said role="alert" { (render_plain(&refusal.to_string())) },
            Ok(tables) if tables.is_empty() => p.empty { "No open invoices. They appear here once a connected ERP lists some." },
            Ok(tables) => @for table in tables { (render_table(table)) },
        }
    };
    Ok(HtmlPage::new("Receivables", Some(&visitor), &content))
}

async fn export(_: Visitor, backend: Backend) -> Result<impl IntoResponse, ErrorPage> {
    let mut text = "\u{feff}".to_owned();
    csv::write_row(
        &mut text,
        ["System", "Currency", "Customer"].into_iter().chain(COLUMNS).chain(["Invoices"]),
    );
    for table in find_finance(&backend)?.age_receivables().await.map_err(to_problem)? {
        for row in &table.customers {
            let head = [&table.system, &table.currency, &row.customer];
            csv::write_row(&mut text, head.into_iter().chain(&row.amounts).chain([&row.invoices.join(" ")]));
        }
    }
    Ok((csv_headers("attachment; filename=\"receivables.csv\""), text))
}

fn render_table(table: &AgeingTable) -> Html {
    let format = |amount: &str| Locale::current().format_money(amount, &table.currency);
    let is_zero = |amount: &str| amount.bytes().all(|byte| matches!(byte, b'0' | b'.'));
    let render = |row: &AgeingRow| {
        html! {
            tr {
                th scope="row" {
                    (row.customer) br;
                    small {
                        @for number in row.invoices.iter().take(INVOICES_MAX) { a href={ "/search?q=" (encode(number)) } { (number) } " " }
                        @if row.invoices.len() > INVOICES_MAX { "and " (row.invoices.len() - INVOICES_MAX) " more" }
                    }
                }
                @for amount in &row.amounts { td.num { @if !is_zero(amount) { (format(amount)) } } }
            }
        }
    };
    html! {
        h2 { (table.system) ", " (table.currency) }
        dl.card.head { @for (name, amount) in COLUMNS.iter().zip(&table.total.amounts) { div { dt { (name) } dd { (format(amount)) } } } }
        div.wide.ageing tabindex="0" role="group" aria-label={ "Customers of " (table.system) " in " (table.currency) } {
            table {
                thead { tr { th { "Customer" } @for name in COLUMNS { th.num { (name) } } } }
                tbody { @for row in table.customers.iter().take(CUSTOMERS_MAX) { (render(row)) } }
            }
        }
        @if table.customers.len() > CUSTOMERS_MAX { p.quiet { "These are the " (CUSTOMERS_MAX) " largest. The sums and the CSV have all." } }
    }
}
