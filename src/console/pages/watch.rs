//! The report of watch mode.

use maud::{Html, html};
use syncline_api::{CloseChecklist, Money, WatchGroup, WatchReport};

use super::close::report::render_for_file;
use super::layout::{ErrorPage, HtmlPage};
use super::locale::{Locale, localize};
use super::records::group_digits;
use super::visitor::Visitor;
use super::words::{render_entity_link, render_minute};
use crate::Backend;
use crate::extractors::QueryParams;
use crate::operations::to_problem;

/// Number of records shown for each kind of difference.
const SHOWN: usize = 50;

/// Shows the report (`GET /systems/watch`).
pub(super) async fn show_report(
    visitor: Visitor,
    backend: Backend,
    params: QueryParams,
) -> Result<HtmlPage, ErrorPage> {
    params.finish("none")?;
    let report = backend.operate.build_watch_report(SHOWN).await.map_err(to_problem)?;
    Ok(HtmlPage::new("Watch report", Some(&visitor), &render_page(&report)))
}

fn render_page(report: &WatchReport) -> Html {
    html! {
        div.top { h1 { "Watch report" } }
        p { "What your present integration has done differently from what Syncline would have done." }
        @if report.systems.is_empty() { p.empty { "No system is in watch mode." } }
        @for system in &report.systems {
            section id=(system.name) {
                h2 { (system.title) }
                p { (system.list_remarks().join(" ")) }
                @for group in &system.groups { (render_group(group)) }
                @for one in &system.tie_outs {
                    @if let Some(report) = &one.report { (render_for_file(report)) }
                    p { a href=(format!("/close?month={}", CloseChecklist::join_name(&one.month, &one.company))) {
                        @if one.report.is_some() { "Open the close of " } @else { "Read the systems for " } (one.month)
                    } }
                }
            }
        }
    }
}

fn render_group(group: &WatchGroup) -> Html {
    let (class, label) = match &*group.verdict {
        "missing" => ("pill bad", "Missing"),
        "differs" => ("pill warn", "Different"),
        "blocked" => ("pill", "Cannot see"),
        _ => ("pill warn", "Unclear"),
    };
    let format = |money: &Option<Money>| {
        money.as_ref().map(|money| Locale::current().format_money(&money.value, &money.currency))
    };
    let (has_amounts, has_differences) = (!group.worth.is_empty(), !group.off_by.is_empty());
    html! {
        article {
            h3 { (localize(&group.summary)) " " span class=(class) { (label) } }
            p.facts { span { "Operation " code { (group.operation) } } }
            table.compare {
                thead { tr {
                    th scope="col" { "Record" } th scope="col" { "Due" }
                    @if has_amounts { th.num scope="col" { "Amount" } }
                    @if has_differences { th.num scope="col" { "Difference" } }
                    th scope="col" { "Seen" }
                } }
                tbody { @for item in &group.items { tr {
                    td { (render_entity_link(&item.id)) } td { (render_minute(&item.due)) }
                    @if has_amounts { td.num { (format(&item.amount).unwrap_or_default()) } }
                    @if has_differences { td.num { (format(&item.difference).unwrap_or_default()) } }
                    td { (item.detail) }
                } } }
            }
            @if let Some(more @ 1..) = group.records.checked_sub(group.items.len() as u64) {
                p.quiet { "And " (group_digits(more)) " older ones: " code { "syncline connectors report --limit 1000" } }
            }
        }
    }
}
