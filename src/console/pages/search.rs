//! The search: finds records by any number or name.

use axum::response::IntoResponse;
use maud::{Markup, html};
use syncline_api::csv;
use syncline_api::{FoundRecord, SearchResults};
use syncline_base::problem::HttpProblem;

use super::layout::{ErrorPage, HtmlPage, csv_headers};
use super::visitor::Visitor;
use super::words::{encode, entity_path, to_words};
use crate::Backend;
use crate::extractors::QueryParams;
use crate::operations::to_problem;

/// Maximum number of results on the page.
const FOUND: usize = 50;

/// Maximum number of results in a file.
const EXPORTED_MAX: usize = 1_000;

/// Shows the results of a search (`GET /search?q=…`).
pub(super) async fn search(
    visitor: Visitor,
    backend: Backend,
    params: QueryParams,
) -> Result<HtmlPage, ErrorPage> {
    let text = read_text(params)?;
    let found = backend.operate.search(&text, FOUND).await.map_err(to_problem)?;
    Ok(HtmlPage::new("Search", Some(&visitor), &render_results(text.trim(), &found)))
}

/// Exports the results of a search (`GET /search.csv?q=…`).
pub(super) async fn export(
    _: Visitor,
    backend: Backend,
    params: QueryParams,
) -> Result<impl IntoResponse, ErrorPage> {
    let wanted = read_text(params)?;
    let found = backend.operate.search(&wanted, EXPORTED_MAX).await.map_err(to_problem)?;
    let mut text = String::new();
    csv::write_row(&mut text, ["id", "process", "state", "ended", "found by", "value"]);
    for record in &found.items {
        let process = record.id.split_once('/').map_or("", |(kind, _)| kind);
        let more =
            [&record.ending, &record.field, &record.value].map(|cell| cell.as_deref().unwrap_or_default());
        csv::write_row(
            &mut text,
            [record.id.as_str(), process, record.status.as_str()].into_iter().chain(more),
        );
    }
    Ok((csv_headers("attachment; filename=\"search.csv\""), text))
}

fn read_text(mut params: QueryParams) -> Result<String, HttpProblem> {
    let Some(text) = params.take_text("q") else {
        return Err(HttpProblem::bad_request("the search is empty; write a number or a name"));
    };
    params.finish("q")?;
    Ok(text)
}

fn render_results(text: &str, found: &SearchResults) -> Markup {
    html! {
        h1 { "Search" }
        @if !found.incomplete.is_empty() {
            p.said role="status" {
                "The search index is still being built for: " (list_words(&found.incomplete))
                ". Older records may be missing; search again in a few minutes."
            }
        }
        @if found.items.is_empty() {
            div.empty {
                p { "No results for “" (text) "”." }
                p { "Try the beginning of an order, invoice or tracking number, of a name or an e-mail address." }
            }
        } @else {
            p.quiet { "Results for “" (text) "”: " a href=(format!("/search.csv?q={}", encode(text))) download { "Download CSV" } }
            div.wide { table {
                thead { tr { th { "Record" } th { "Process" } th { "State" } th { "Found by" } } }
                tbody { @for record in &found.items { (render_row(record)) } }
            } }
            @if found.more { p.quiet { "There are more. Write more of the number or name to see fewer. The CSV file has up to " (EXPORTED_MAX) "." } }
        }
    }
}

fn render_row(record: &FoundRecord) -> Markup {
    html! {
        tr {
            td {
                a href=(entity_path(&record.id)) { (record.id) }
                @if let Some(exception) = &record.exception {
                    br;
                    a href=(exception_path(exception)) { "Needs a decision: " (exception) }
                }
            }
            td { (record.title) }
            td { (to_words(record.ending.as_deref().unwrap_or(&record.status))) }
            td {
                @match (&record.field, &record.value) {
                    (Some(field), Some(value)) => { span.quiet { (to_words(field)) } " " (value) },
                    _ => span.quiet { "its own number" },
                }
            }
        }
    }
}

fn list_words(names: &[String]) -> String {
    names.iter().map(|name| to_words(name)).collect::<Vec<_>>().join(", ")
}

/// Returns the path of the page of an exception, `kind/key#number`.
fn exception_path(id: &str) -> String {
    let (entity, number) = id.rsplit_once('#').unwrap_or((id, ""));
    let (kind, key) = entity.split_once('/').unwrap_or((entity, ""));
    format!("/exceptions/{}/{}/{}", encode(kind), encode(key), encode(number))
}
