//! The records behind a figure of the home page, and the links to them.

use maud::html;
use syncline_api::{CountedFigure, CountedQuery, DayRange, MilestoneWords, ProcessOutcomes};
use syncline_base::problem::HttpProblem;

use crate::Backend;
use crate::extractors::QueryParams;
use crate::operations::to_problem;
use crate::pages::board::format_duration;
use crate::pages::calendar::shorten_day;
use crate::pages::columns::{ColumnSet, load_rows};
use crate::pages::icons::icon;
use crate::pages::inbox::format::{capitalize, format_count, pluralize};
use crate::pages::layout::{ErrorPage, HtmlPage};
use crate::pages::names::{find_name, load_names};
use crate::pages::visitor::Visitor;
use crate::pages::words::{encode, entity_path, render_minute, to_words};

/// Records per page.
const ROWS: usize = 50;

const PARAMETERS: &str = "process, from, to, figure, of, last, at_least, below, after";

/// Returns the address of the records that a figure has counted today.
pub(super) fn link_today(outcomes: &ProcessOutcomes, figure: &CountedFigure) -> String {
    let today = outcomes.days.last().map_or_default(|last| last.day.clone());
    to_address(&outcomes.process, &DayRange { first: today.clone(), last: today }, figure)
}

/// Returns the address of the records that a figure has counted in the period.
pub(super) fn link_period(outcomes: &ProcessOutcomes, figure: &CountedFigure) -> String {
    let [first, last] =
        [outcomes.days.first(), outcomes.days.last()].map(|one| one.map_or_default(|one| one.day.clone()));
    to_address(&outcomes.process, &DayRange { first, last }, figure)
}

fn to_address(process: &str, days: &DayRange, figure: &CountedFigure) -> String {
    let (name, of, more) = match figure {
        CountedFigure::Begun => ("begun", "", String::new()),
        CountedFigure::Reached(milestone) => ("reached", &**milestone, String::new()),
        CountedFigure::Short(last, next) => {
            ("short", &**next, last.as_ref().map_or_default(|last| format!("&last={}", encode(last))))
        }
        CountedFigure::Touched(goal, is_touched) => {
            (if *is_touched { "touched" } else { "untouched" }, &**goal, String::new())
        }
        CountedFigure::Stopped(cause) => ("stopped", cause.as_deref().unwrap_or_default(), String::new()),
        CountedFigure::Took(milestone, from, to) => (
            "took",
            &**milestone,
            Some(from).filter(|from| **from > 0).map_or_default(|from| format!("&at_least={from}"))
                + &to.map_or_default(|to| format!("&below={to}")),
        ),
    };
    let of = if of.is_empty() { String::new() } else { format!("&of={}", encode(of)) };
    format!(
        "/records/counted?process={}&from={}&to={}&figure={name}{of}{more}",
        encode(process),
        encode(&days.first),
        encode(&days.last)
    )
}

fn take_query(mut params: QueryParams) -> Result<CountedQuery, HttpProblem> {
    let mut require = |name: &str| {
        params.take_text(name).ok_or_else(|| {
            HttpProblem::bad_request(format!("`{name}` is missing; follow a figure on the home page"))
        })
    };
    let (process, name, days) =
        (require("process")?, require("figure")?, DayRange { first: require("from")?, last: require("to")? });
    let of = params.take_text("of");
    let figure = match &*name {
        "begun" => CountedFigure::Begun,
        "reached" => CountedFigure::Reached(of.unwrap_or_default()),
        "short" => CountedFigure::Short(params.take_text("last"), of.unwrap_or_default()),
        "touched" | "untouched" => CountedFigure::Touched(of.unwrap_or_default(), name == "touched"),
        "stopped" => CountedFigure::Stopped(of),
        "took" => CountedFigure::Took(
            of.unwrap_or_default(),
            params.take_number("at_least")?.unwrap_or(0),
            params.take_number("below")?,
        ),
        _ => {
            return Err(HttpProblem::bad_request(format!(
                "there is no figure `{name}`; follow one on the home page"
            )));
        }
    };
    let after = params.take_text("after");
    params.finish(PARAMETERS)?;
    Ok(CountedQuery { process, days, figure, after, limit: ROWS })
}

fn describe(figure: &CountedFigure, words: &MilestoneWords) -> String {
    let name_milestone = |name: &str| words.name(name);
    match figure {
        CountedFigure::Begun => "received".to_owned(),
        CountedFigure::Reached(milestone) => format!("received, and {}", name_milestone(milestone)),
        CountedFigure::Short(last, next) => {
            format!(
                "{}, but not yet {}",
                last.as_deref().map_or_else(|| "received".to_owned(), name_milestone),
                name_milestone(next)
            )
        }
        CountedFigure::Touched(goal, true) => format!("{} with a person’s help", name_milestone(goal)),
        CountedFigure::Touched(goal, false) => format!("{} untouched", name_milestone(goal)),
        CountedFigure::Stopped(None) => "that stopped".to_owned(),
        CountedFigure::Stopped(Some(_)) => "that stopped for this cause".to_owned(),
        CountedFigure::Took(milestone, 0, None) => name_milestone(milestone),
        CountedFigure::Took(milestone, from, None) => {
            format!("{} after more than {}", name_milestone(milestone), format_duration(*from))
        }
        CountedFigure::Took(milestone, from, Some(to)) => {
            format!(
                "{} after {} to {}",
                name_milestone(milestone),
                format_duration(*from),
                format_duration(*to)
            )
        }
    }
}

/// Shows the records behind a figure (`GET /records/counted`).
pub(super) async fn show(
    visitor: Visitor,
    backend: Backend,
    params: QueryParams,
) -> Result<HtmlPage, ErrorPage> {
    let query = take_query(params)?;
    let overviews =
        backend.operate.overviews().ok_or_else(|| HttpProblem::not_found("this node counts no figures"))?;
    let found = overviews.list_counted(&query).await.map_err(to_problem)?;
    let rows = load_rows(&backend, found.items, |record| &record.id).await?;
    let (shown, CountedQuery { process, days, figure, .. }) = (ColumnSet::of(&rows, true), &query);
    let names =
        load_names(&*backend.operate, rows.iter().map(|(record, _)| record.id.clone()).collect::<Vec<_>>())
            .await;
    let title = format!("{} {}", capitalize(&pluralize(process)), describe(figure, &found.words));
    let content = html! {
        nav.crumbs aria-label="Breadcrumb" { a href={ "/?process=" (encode(process)) } { "Home" } span { "/" } (capitalize(&pluralize(process))) }
        h1 { (title) }
        p.quiet {
            @if days.first == days.last { "On " } @else { "From " (shorten_day(&days.first)) " to " }
            (shorten_day(&days.last)) ". The records are shown as they are now, the last changed first."
        }
        @if found.unknown > 0 {
            p.note.warn { (icon("alert")) "The history of " (format_count(found.unknown, process)) " is deleted, so this list may lack some." }
        }
        @if !rows.is_empty() {
            div.wide { table {
                thead { tr { th scope="col" { (capitalize(&to_words(process))) } (shown.render_plain_headings()) th scope="col" { "State" } th scope="col" { "Last change" } } }
                tbody { @for (record, columns) in &rows { tr {
                    @let name = names.get(&record.id).and_then(Option::as_ref);
                    td { a href=(entity_path(&record.id)) { (find_name(&names, &record.id)) } } (shown.render_cells(columns))
                    td { (name.map_or_else(|| to_words(&record.status), |name| name.status.clone())) } td { (render_minute(&record.updated_at)) }
                } } }
            } }
        } @else if found.next.is_some() {
            p.empty { "None of the records that were searched so far." }
        } @else {
            p.empty { "There are none." }
        }
        @if let Some(next) = &found.next {
            p.pages { a.button href={ (to_address(process, days, figure)) "&after=" (encode(next)) } { @if rows.len() < ROWS { "Search further" } @else { "Next page" } } }
        }
    };
    Ok(HtmlPage::new(&title, Some(&visitor), &content))
}
