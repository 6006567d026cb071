//! The navigation with its counts, and the banner for systems that take no calls, delayed webhooks and known faults.

use std::collections::BTreeMap;

use axum::extract::{FromRequestParts as _, Request, State};
use axum::middleware::Next;
use axum::response::Response;
use maud::{Html, html};
use syncline_api::{ConnectorInfo, ConsoleStatus, KnownFault, SignInStatus};
use syncline_base::config::Role;

use super::inbox::format::{format_count, format_number};
use super::visitor::Visitor;
use super::words::render_minute;
use crate::{Backend, ConsoleState};

tokio::task_local! {
    /// The status for the page that is being rendered.
    static STATUS: ConsoleStatus;
    /// The exceptions by process, if the page has counted them itself.
    static COUNTED: BTreeMap<String, u64>;
}

/// Maximum number of systems that the banner names.
const NAMED_MAX: usize = 3;

/// The pages under their headings: address and name. `tests/browser.rs` visits each of them. Those without a heading are finance's; the
/// others are folded, except for admins.
const PAGES: &[(&str, &[(&str, &str)])] = &[
    (
        "",
        &[
            ("/exceptions", "Inbox"),
            ("/approvals", "Approvals"),
            ("/statements", "Bank"),
            ("/receivables", "Receivables"),
            ("/records", "Records"),
            ("/close", "Month close"),
            ("/setup", "Set-up"),
        ],
    ),
    (
        "Reports",
        &[
            ("/activity", "Activity"),
            ("/evidence", "Evidence"),
            ("/figures", "Figures"),
            ("/processes", "Processes"),
            ("/slo", "Objectives"),
            ("/reconciliations", "Reconciliation"),
        ],
    ),
    (
        "Operations",
        &[
            ("/systems", "Systems"),
            ("/integrations", "Integrations"),
            ("/sync", "Sync"),
            ("/messages", "Messages"),
            ("/drift", "Drift"),
            ("/deployments", "Deployments"),
            ("/api", "API"),
        ],
    ),
];

/// Middleware that reads the status for a visitor's page.
pub(super) async fn load_status(
    State(state): State<ConsoleState>,
    backend: Backend,
    request: Request,
    next: Next,
) -> Response {
    let (mut parts, body) = request.into_parts();
    let is_shown = Visitor::from_request_parts(&mut parts, &state).await.is_ok();
    // The inbox counts all exceptions anyway, and passes that on with `reuse_counts`.
    let with_counts = !matches!(parts.uri.path(), "/" | "/exceptions");
    let status =
        if is_shown { backend.operate.read_status(with_counts).await } else { ConsoleStatus::default() };
    STATUS.scope(status, next.run(Request::from_parts(parts, body))).await
}

/// Renders a page that has counted the exceptions by process.
pub(super) fn reuse_counts<T>(counts: BTreeMap<String, u64>, render: impl FnOnce() -> T) -> T {
    COUNTED.sync_scope(counts, render)
}

/// Returns true if the page at `path` belongs to the page `of` in the navigation.
fn belongs_to(path: &str, of: &str) -> bool {
    let path = match path {
        "/" => "/exceptions",
        _ if path.starts_with("/entities/") || path.starts_with("/actions/") => "/records",
        _ => path,
    };
    path.strip_prefix(of).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Returns the number of things that wait on a page.
fn count_waiting(path: &str) -> u64 {
    let count = |counts: &BTreeMap<String, u64>| match path {
        "/exceptions" => Some(counts.values().sum::<u64>()),
        "/approvals" => counts.get("approval").copied(),
        "/messages" => counts.get("quarantine").copied(),
        _ => None,
    };
    let counted =
        COUNTED.try_with(count).or_else(|_unset| STATUS.try_with(|status| count(&status.exceptions)));
    counted.ok().flatten().unwrap_or(0)
}

/// Renders the navigation. On a small screen the button "Menu" opens it, which needs no script.
pub(super) fn render_navigation(visitor: &Visitor) -> Html {
    let render = |groups: &[(&str, &[(&str, &str)])]| {
        html! {
            @for (heading, pages) in groups {
                @if !heading.is_empty() { p { (heading) } }
                @for (path, name) in *pages {
                    @let waiting = count_waiting(path);
                    a href=(path) aria-current=[belongs_to(&visitor.path, path).then_some("page")] {
                        (name) @if waiting > 0 { " " span.tag { (format_number(waiting)) } }
                    }
                }
            }
        }
    };
    let (first, others) = PAGES.split_at(1);
    let is_within =
        others.iter().flat_map(|(_, pages)| *pages).any(|(path, _)| belongs_to(&visitor.path, path));
    html! {
        nav id="menu" popover aria-label="Pages" {
            (render(first))
            @if visitor.who.1.role == Role::Admin { (render(others)) }
            @else { details open[is_within] { summary { "More" } (render(others)) } }
            @if visitor.is_signed_in {
                form.out method="post" action="/logout" {
                    a href="/account" { span { (visitor.who.0) } }
                    button.plain { "Sign out" }
                }
            }
        }
    }
}

/// Returns true if the banner shows delayed webhooks. The page must then not say that all is well.
pub(super) fn has_delays() -> bool {
    STATUS.try_with(|status| !status.backlogs.is_empty()).unwrap_or(false)
}

/// Returns the known faults of the packages in use.
pub(super) fn list_faults() -> Vec<KnownFault> {
    STATUS.try_with(|status| status.faults.clone()).unwrap_or_default()
}

/// Renders the banner. It is there even if empty, so that a live page can fill it.
pub(super) fn render_banner() -> Html {
    let render = |ConsoleStatus { stopped, backlogs, faults, .. }: &ConsoleStatus| {
        html! {
            @for connector in stopped.iter().take(NAMED_MAX) { (render_stopped(connector)) }
            @if stopped.len() > NAMED_MAX { p { a href="/systems" { (stopped.len() - NAMED_MAX) " more" } } }
            @for backlog in backlogs.iter().take(NAMED_MAX) { (render_backlog_line(backlog)) }
            @if backlogs.len() > NAMED_MAX { p { a href=(INTAKE_PATH) { (backlogs.len() - NAMED_MAX) " more" } } }
            @if let [first, others @ ..] = &faults[..] {
                p {
                    span {
                        strong { "The package " (first.package) " has a known fault with " (first.concerns) }
                        @if !others.is_empty() { " · " (format_count(others.len() as u64, "more fault")) }
                    }
                    a href="/deployments" { "View" }
                }
            }
        }
    };
    html! { div id="stopped" { (STATUS.try_with(render).unwrap_or_default()) } }
}

fn render_stopped(connector: &ConnectorInfo) -> Html {
    html! {
        p.down[!connector.paused] {
            span {
                strong {
                    (connector.title)
                    @if connector.paused {
                        " is paused" @if let Some(until) = &connector.paused_until { " until " (render_minute(until)) }
                    } @else if connector.sign_in.as_ref().is_some_and(SignInStatus::needs_person) { " needs a sign-in" }
                    @else if connector.is_key_refused() { " refuses our key" }
                    @else { " is not responding" }
                }
                @if let Some(count @ 1..) = connector.waiting { " · " (format_count(count, "request")) " queued" }
            }
            a href="/systems" { "View" }
        }
    }
}

/// The address of the table of backlogs.
pub(super) const INTAKE_PATH: &str = "/integrations#intake";

fn render_backlog_line(backlog: &syncline_api::BacklogInfo) -> Html {
    html! {
        p.down {
            span {
                strong { "Messages from " (backlog.title) " are delayed" }
                " · " (format_count(backlog.requests, "webhook")) " waiting"
                @if let Some(oldest) = &backlog.oldest { " since " (render_minute(oldest)) }
            }
            a href=(INTAKE_PATH) { "View" }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_belongs_to_one_in_the_navigation() {
        for (path, of) in [
            ("/", &["/exceptions"][..]),
            ("/exceptions/order/A/1", &["/exceptions"]),
            ("/entities/order/A", &["/records"]),
            ("/close/records", &["/close"]),
            ("/search", &[]),
        ] {
            let pages = PAGES.iter().flat_map(|(_, pages)| *pages).map(|(page, _)| *page);
            assert_eq!(pages.filter(|page| belongs_to(path, page)).collect::<Vec<_>>(), of);
        }
    }
}
