//! The page of sources: owner, urgency, state and message counts.

use maud::{Html, html};
use syncline_api::{ServiceClassInfo, SourceBalance, SourceDetails};

use super::backlogs;
use super::words::render_minute;

/// Renders the page.
pub(super) fn render_page(sources: &[SourceDetails], balance: &[SourceBalance]) -> Html {
    html! {
        h1 { "Integrations" }
        (backlogs::render_table(sources.iter().filter_map(|source| source.intake.as_ref()).collect()))
        h2 { "Sources" }
        div.wide tabindex="0" role="group" aria-label="Sources" { table {
            thead { tr { th { "Source" } th { "Owner" } th { "Class" } th { "Via" } th { "State" } } }
            tbody {
                @for source in sources.iter().filter(|source| source.intake.as_ref().is_none_or(|backlog| !backlog.is_stranded)) {
                    tr {
                        td { (source.title) " (" (source.name) ")" }
                        td { (source.owner) }
                        td { (describe_class(&source.class)) }
                        td { (render_channels(source)) }
                        td { (render_state(source)) }
                    }
                }
            }
        } }
        p { a href="/systems" { "Systems that Syncline calls" } }
        h2 { "Messages by outcome" }
        table {
            thead { tr {
                th { "Source" } th { "Received" } th { "Applied" } th { "Ignored" } th { "Rejected" } th { "Quarantined" } th { "Open" }
                th { "Duplicate" } th { "Missing" } th { "In intake" }
            } }
            tbody { @for line in balance { (render_sums(line)) } }
        }
    }
}

fn render_sums(line: &SourceBalance) -> Html {
    let counts = [
        line.received,
        line.applied,
        line.ignored,
        line.rejected,
        line.quarantined,
        line.open,
        line.duplicate,
    ];
    html! {
        tr {
            td { (line.source) }
            @for count in counts { td { (count) } }
            td { @if line.missing > 0 { strong { (line.missing) } } @else { "0" } }
            td { (line.in_intake) }
        }
    }
}

fn describe_class(class: &ServiceClassInfo) -> String {
    format!("{}, {}, alerts after {}", class.latency, class.criticality, class.failure_tolerance)
}

fn render_channels(source: &SourceDetails) -> Html {
    html! {
        @if source.sends { "webhooks" }
        @if let Some(poll) = &source.poll {
            @if source.sends { ", " }
            (poll.call) " " (poll.schedule)
        }
    }
}

fn render_state(source: &SourceDetails) -> Html {
    html! {
        @if let Some(backlog) = source.intake.as_ref().filter(|backlog| backlog.requests > 0) { (backlogs::render_state(backlog)) " " }
        @if let Some(poll) = &source.poll {
            a href={ "/entities/poll/" @if let Some(region) = &poll.region { "@" (region) ":" } (source.name) } { (poll.status) }
            @if let Some(at) = poll.fields.get("done_at") { ", last run " (render_minute(at)) }
            @if let Some(cursor) = poll.fields.get("cursor").filter(|cursor| *cursor != "{}") { ", read up to " (cursor) }
            @if poll.late { strong { " failing" } }
        }
    }
}
