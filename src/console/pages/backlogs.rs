//! The table of the webhooks that wait in the intake.

use maud::{Html, html};
use syncline_api::BacklogInfo;

use super::board::format_duration;
use super::inbox::format::{capitalize, format_number};

/// Renders the backlogs that are not empty, the oldest first. Renders nothing if no source has an intake.
pub(super) fn render_table(mut backlogs: Vec<&BacklogInfo>) -> Html {
    if backlogs.is_empty() {
        return Html::default();
    }
    backlogs.retain(|backlog| backlog.requests > 0);
    backlogs.sort_by_key(|backlog| std::cmp::Reverse(backlog.oldest_seconds));
    html! {
        h2 id="intake" { "Intake" }
        @if backlogs.is_empty() { p.quiet { "No webhooks are waiting." } } @else {
            p { "These webhooks are stored and acknowledged. Records and reports do not include them yet." }
            table {
                thead { tr {
                    th { "Source" } th { "State" } th.num { "Waiting" } th.num { "Oldest" } th.num { "Time to drain" } th.num { "Full" }
                } }
                tbody { @for backlog in &backlogs { (render_row(backlog)) } }
            }
            @for backlog in backlogs.iter().filter(|backlog| backlog.is_stranded) {
                p.notice { "The source " code { (backlog.source) } " was removed or renamed, or its secret is missing. Its webhooks wait until it is back." }
            }
        }
    }
}

fn render_row(backlog: &BacklogInfo) -> Html {
    html! {
        tr {
            td { (backlog.title) }
            td { (render_state(backlog)) }
            td.num { (format_number(backlog.requests)) }
            td.num { (format_duration(backlog.oldest_seconds)) }
            td.num { @if let Some(seconds) = backlog.drain_seconds { (format_duration(seconds)) } @else { "Unknown" } }
            td.num { @if let Some(percent) = backlog.to_percent_full() { (percent) "%" } @else { "–" } }
        }
    }
}

pub(super) fn render_state(backlog: &BacklogInfo) -> Html {
    let state = capitalize(backlog.describe_state());
    html! { span.pill.bad[backlog.needs_attention()].now[!backlog.needs_attention()] { (state) } }
}
