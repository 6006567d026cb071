//! Says why a record waits for other systems.

use maud::{Html, html};
use syncline_api::{ConnectorInfo, PendingEffectInfo};

use super::words::{render_minute, to_words};

/// Renders a notice for each system that has `pending` calls.
pub(super) fn render_waits(pending: &[PendingEffectInfo], connectors: &[ConnectorInfo]) -> Html {
    html! { @for system in connectors {
        @let calls: Vec<_> = pending.iter().filter(|call| call.connector == system.name).collect();
        @if let Some(slowest) = calls.iter().max_by_key(|call| call.attempts) {
            p.notice {
                strong { (system.title) " " (render_cause(system, slowest)) "." }
                @if let Some(by) = system.paused_by.as_ref().filter(|_| system.paused) { " (" (by) ")" }
                " Queued: " (list_steps(&calls)) ". " a href="/systems" { "View systems" }
            }
        }
    } }
}

fn list_steps(calls: &[&PendingEffectInfo]) -> String {
    let mut steps: Vec<String> = calls.iter().map(|call| to_words(&call.operation)).collect();
    steps.sort_unstable();
    steps.dedup();
    steps.join(", ")
}

fn render_cause(system: &ConnectorInfo, call: &PendingEffectInfo) -> Html {
    let (words, time) = system.explain_wait(call);
    html! { (words) @if let Some(time) = time { (render_minute(time)) } }
}
