//! The navigation with its counts, and the banner for systems that take no calls, delayed webhooks and known faults.

use std::collections::BTreeMap;

use axum::extract::{FromRequestParts as _, Request, State};
use axum::middleware::Next;
use axum::response::Response;
use maud::{Html, html};
use syncline_api::{ConnectorInfo, ConsoleStatus, KnownFault, SignInStatus};
use syncline_base::config::Role;

use super::icons::icon;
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

/// An entry of the navigation: address, name and icon.
type Entry = (&'static str, &'static str, &'static str);

/// The pages of finance. `tests/browser.rs` visits each entry.
const PAGES: &[Entry] = &[
    ("/", "Home", "home"),
    ("/exceptions", "Inbox", "inbox"),
    ("/approvals", "Approvals", "stamp"),
    ("/statements", "Bank", "bank"),
    ("/receivables", "Receivables", "cash"),
    ("/records", "Records", "records"),
    ("/close", "Month close", "close"),
    ("/reports", "Reports", "reports"),
    ("/systems", "Systems", "plug"),
];

/// The pages of engineers, which are folded, except for admins.
const ENGINEERS_PAGES: &[Entry] = &[
    ("/messages", "Messages", "mail"),
    ("/integrations", "Integrations", "receive"),
    ("/sync", "Sync", "sync"),
    ("/drift", "Drift", "alert"),
    ("/deployments", "Deployments", "deploy"),
    ("/cluster", "Cluster", "cluster"),
    ("/api", "API", "code"),
];

/// Pages that the navigation does not list, each with the entry to which it belongs.
const PARENTS: &[(&str, &str)] = &[
    ("/actions", "/records"),
    ("/activity", "/reports"),
    ("/entities", "/records"),
    ("/evidence", "/reports"),
    ("/figures", "/reports"),
    ("/import", "/statements"),
    ("/processes", "/reports"),
    ("/reconciliations", "/reports"),
    ("/setup", "/systems"),
    ("/slo", "/reports"),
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
    let is_below = |path: &str, of: &str| {
        path.strip_prefix(of).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    };
    is_below(PARENTS.iter().find(|(page, _)| is_below(path, page)).map_or(path, |(_, parent)| parent), of)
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
    let render = |entries: &[Entry]| {
        html! {
            @for (path, name, picture) in entries {
                @let waiting = count_waiting(path);
                a href=(path) aria-current=[belongs_to(&visitor.path, path).then_some("page")] {
                    (icon(picture)) (name) @if waiting > 0 { " " span.tag { (format_number(waiting)) } }
                }
            }
        }
    };
    let is_within = ENGINEERS_PAGES.iter().any(|(path, ..)| belongs_to(&visitor.path, path));
    html! {
        nav id="menu" popover aria-label="Pages" {
            (render(PAGES))
            details open[is_within || visitor.who.1.role == Role::Admin] {
                summary { "For engineers" (icon("next")) }
                (render(ENGINEERS_PAGES))
            }
            @if visitor.is_signed_in {
                form.me method="post" action="/logout" {
                    a href="/account" { span.tile { (icon("user")) } span { (visitor.who.0) small { "Your account" } } }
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
            a href=(super::words::system_path(&connector.name)) { "View" }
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
            ("/", &["/"][..]),
            ("/processes/order", &["/reports"]),
            ("/exceptions/order/A/1", &["/exceptions"]),
            ("/entities/order/A", &["/records"]),
            ("/close/records", &["/close"]),
            ("/search", &[]),
        ] {
            let pages = PAGES.iter().chain(ENGINEERS_PAGES).map(|(page, ..)| *page);
            assert_eq!(pages.filter(|page| belongs_to(path, page)).collect::<Vec<_>>(), of);
        }
    }
}
