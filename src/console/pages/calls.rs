//! The timeline of a record's calls, and the forms that have successful calls kept.

use axum::Router;
use axum::extract::Form;
use axum::response::Redirect;
use axum::routing::post;
use maud::{Html, html};
use syncline_api::{CallInfo, CallMessage, KeepCallsRequest, RecordCalls, TimelineEntry};
use syncline_base::problem::HttpProblem;
use syncline_model::id::EntityId;

use super::icons::icon;
use super::layout::{ErrorPage, HtmlPage};
use super::visitor::Decider;
use super::words::{class_title, entity_path, indent, render_entity_link, render_minute};
use super::{Locale, RECORDS, record};
use crate::calls::find_calls;
use crate::extractors::EntityPath;
use crate::operations::to_problem;
use crate::{Backend, ConsoleState};

/// The times for which successful calls can be kept: the value, and its label.
const DURATIONS: [(&str, &str); 4] =
    [("15m", "15 minutes"), ("1h", "1 hour"), ("4h", "4 hours"), ("24h", "1 day")];

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new().route("/calls/keep", post(keep)).route("/entities/{kind}/{key}/calls", post(reveal))
}

async fn keep(
    Decider(visitor): Decider,
    backend: Backend,
    Form(ask): Form<KeepCallsRequest>,
) -> Result<Redirect, ErrorPage> {
    find_calls(&backend)?.keep_calls(&visitor.who, &ask).await.map_err(to_problem)?;
    Ok(Redirect::to(&ask.record.map_or_else(
        || super::words::system_path(&ask.connector.clone().unwrap_or_default()),
        |id| format!("{}/debug#calls", entity_path(&id)),
    )))
}

/// Shows the timeline with personal data, on a page of its own that no link leads to.
async fn reveal(
    Decider(visitor): Decider,
    backend: Backend,
    named: Result<EntityPath, HttpProblem>,
) -> Result<HtmlPage, ErrorPage> {
    let EntityPath(id) = named?;
    let calls = find_calls(&backend)?.reveal_calls(&visitor.who, &id).await.map_err(to_problem)?;
    let newest =
        backend.operate.entity(&id).await.map_err(to_problem)?.seq.saturating_sub(RECORDS as u64 - 1);
    let entries = backend.operate.timeline(&id, newest.max(1), RECORDS).await.map_err(to_problem)?.items;
    let content = html! {
        h1 { "Calls of " (render_entity_link(&id.to_string())) }
        section.card.calls {
            h2.first { "Timeline" }
            p.quiet { "With personal data. Saved in the audit trail with your name." }
            (render_rows(&calls, &entries))
        }
    };
    Ok(HtmlPage::new(&format!("Calls of {id}"), Some(&visitor), &content))
}

/// Renders the card of a record's calls, between the messages in `entries`. Only engineers see it if there are none.
pub(super) async fn render_card(
    backend: &Backend,
    id: &EntityId,
    entries: &[TimelineEntry],
    may_decide: bool,
    for_engineers: bool,
) -> Html {
    let Some(operate) = backend.operate.calls() else { return Html::default() };
    let calls = match operate.list_calls(id).await {
        Ok(calls) if calls.items.is_empty() && !for_engineers => return Html::default(),
        Ok(calls) => calls,
        Err(refusal) => {
            return html! { p.notice { "The calls cannot be shown now: " (to_problem(refusal).detail()) } };
        }
    };
    let (record, has_calls) = (id.to_string(), !calls.items.is_empty());
    html! {
        section.card.calls #calls {
            div.top {
                div {
                    h2.first { "Timeline" }
                    p.quiet {
                        @if has_calls { "Oldest first. Keys and personal data are masked." }
                        @else { "No call has failed, and no other was kept." }
                    }
                }
                @if may_decide && has_calls {
                    form method="post" action={ (entity_path(&record)) "/calls" } {
                        button.second title="Saved in the audit trail with your name" { (icon("lock")) "Show personal data" }
                    }
                }
            }
            @if has_calls { (render_rows(&calls, entries)) }
            (render_keeping(("record", &record), calls.keeps_until.as_deref(), may_decide))
        }
    }
}

/// Renders until when the successful calls of a record or a connector are kept, with the form that begins or ends that.
pub(super) fn render_keeping((kind, name): (&str, &str), until: Option<&str>, may_ask: bool) -> Html {
    html! {
        @if let Some(until) = until {
            form.keeping method="post" action="/calls/keep" {
                span { "Successful calls are kept until " (render_minute(until)) "." }
                @if may_ask { input type="hidden" name=(kind) value=(name); button.second name="until" value="now" { "Stop keeping them" } }
            }
        } @else if may_ask {
            details.act {
                summary { "Keep successful calls too" }
                form method="post" action="/calls/keep" {
                    input type="hidden" name=(kind) value=(name);
                    label { "For "
                        select name="until" { @for (value, words) in DURATIONS { option value=(value) selected[value == "1h"] { (words) } } }
                    }
                    button { "Keep calls" }
                }
            }
        }
    }
}

fn render_rows(calls: &RecordCalls, entries: &[TimelineEntry]) -> Html {
    let longest = calls.items.iter().map(|call| call.took_ms).max().unwrap_or_default().max(250);
    let last_failure = calls.items.iter().rposition(|call| !call.is_success());
    // An outcome of a call that is listed would only repeat it.
    let is_news = |entry: &&TimelineEntry| {
        let is_listed = |call: &CallInfo| {
            call.is_success() && entry.name.starts_with(&format!("effect {} ", call.effect))
        };
        find_exception(entry).is_some() || !calls.items.iter().any(is_listed)
    };
    let of_entries = entries.iter().filter(is_news).map(|entry| {
        // An outcome follows its call, and any other message leads to the calls of the same millisecond.
        ((&entry.at, if entry.kind == "outcome" { 2 } else { 0 }), render_entry(entry))
    });
    let of_calls = calls.items.iter().enumerate();
    let of_calls = of_calls
        .map(|(place, call)| ((&call.at, 1), render_call(call, longest, last_failure == Some(place))));
    let mut rows: Vec<_> = of_entries.chain(of_calls).collect();
    rows.sort_by_key(|(one, _)| *one);
    html! {
        @if calls.is_partial { p.quiet { "Older calls were deleted." } }
        ol {
            @for (place, ((at, _), row)) in rows.iter().enumerate() {
                @let day = at.get(..10).unwrap_or_default();
                @if place == 0 || !rows[place - 1].0.0.starts_with(day) { li.when { (Locale::current().format_day(day)) ", times in UTC" } }
                li { (row) }
            }
        }
    }
}

/// Returns the class of the exception that an entry has opened. Any other change names an exception by its number.
fn find_exception(entry: &TimelineEntry) -> Option<&str> {
    let classes =
        entry.changes.iter().filter_map(|change| change.strip_prefix("exception ")?.split_once(": "));
    classes.map(|(class, _)| class).find(|class| class.starts_with(|first: char| first.is_ascii_alphabetic()))
}

/// Renders a message. The sentence of its exception is left out, since it may have personal data.
fn render_entry(entry: &TimelineEntry) -> Html {
    let class = find_exception(entry);
    html! {
        div.line {
            (render_mark(if class.is_some() { ("bad", "cross") } else { ("", "back") }, &entry.at))
            span.what { (record::describe(entry)) @if let Some(class) = class { small { (class_title(class)) } } }
            @if class.is_some() { span { span.tag.bad { "Stopped" } } }
        }
    }
}

fn render_mark((class, sign): (&str, &str), at: &str) -> Html {
    html! {
        span class={ "mark " (class) } { (icon(sign)) }
        time datetime=(at) title=(at) { (at.get(11..19).unwrap_or(at)) }
    }
}

fn render_call(call: &CallInfo, longest_ms: u64, is_open: bool) -> Html {
    let (class, sign) = match &*call.outcome {
        "found" | "absent" => ("good", "search"),
        "ok" => ("good", "arrow"),
        "failed" | "refused" | "unreadable" | "unconfirmed" => ("bad", "cross"),
        _ => ("warn", "clock"),
    };
    html! {
        details open[is_open] {
            summary.line {
                (render_mark((class, sign), &call.at))
                span.what {
                    (call.describe()) @if call.attempt > 1 && !call.is_probe { " (attempt " (call.attempt) ")" }
                    @if let Some(request) = &call.request { code { (request.line) } }
                }
                span { span class={ "tag " (class) } { (call.describe_status()) } }
                span.took { (call.describe_duration()) meter max=(longest_ms) value=(call.took_ms) aria-hidden="true" {} }
            }
            @if !call.detail.is_empty() { p.cause { (call.detail) } }
            @if call.is_batched { p.quiet { "It was sent in a batch. This is the request that it would have been alone." } }
            div.exchange {
                @if let Some(request) = &call.request { (render_message("Request", request)) }
                @if let Some(answer) = &call.answer { (render_message("Answer", answer)) }
            }
        }
    }
}

fn render_message(title: &str, message: &CallMessage) -> Html {
    let is_json = message.body.trim_start().starts_with(['{', '[']);
    html! {
        div {
            h3 { (title) }
            pre tabindex="0" {
                @if !message.line.is_empty() { (message.line) "\n" }
                span.quiet { @for (name, value) in &message.headers { (name) ": " (value) "\n" } }
                @if !message.body.is_empty() { "\n" }
                @if is_json { (indent(&message.body)) } @else { (message.body) }
                @if message.is_cut { span.quiet { "\n(The rest was not kept.)" } }
            }
        }
    }
}
