//! The strip of systems with their health.

use std::time::Duration;

use maud::{Html, html};
use syncline_api::{BankAccount, SourceDetails, SystemStatus};
use syncline_model::time::Timestamp;

use crate::Backend;
use crate::pages::calendar::shorten_day;
use crate::pages::icons::icon;
use crate::pages::import::name_account;
use crate::pages::inbox::format::{capitalize, format_count};
use crate::pages::systems::{Health, describe_purpose, is_built_in};
use crate::pages::words::system_path;

/// Number of systems in the strip. Those that need a look come first.
const TILES_MAX: usize = 12;

/// An account whose last statement is older than this is due for the next.
const STATEMENT_DUE: Duration = Duration::from_hours(8 * 24);

struct SystemTile {
    title: String,
    link: String,
    picture: &'static str,
    /// None while it works normally.
    trouble: Option<&'static str>,
    detail: String,
}

/// Says what is wrong with a source's messages, and gives a detail.
fn find_source_trouble(source: &SourceDetails) -> Option<(&'static str, String)> {
    if let Some(backlog) = source.intake.as_ref().filter(|backlog| backlog.needs_attention()) {
        return Some((
            "Messages are delayed",
            format!("{} waiting", format_count(backlog.requests, "message")),
        ));
    }
    let poll = source.poll.as_ref()?;
    let trouble = match &*poll.status {
        "paused" => "Not being read",
        "failed" => "Cannot be read",
        _ if poll.late => "Reading is behind",
        _ => return None,
    };
    Some((trouble, "Its changes are not being booked".to_owned()))
}

/// Returns true if a source belongs to a connector: it is called like it, or reads through it.
fn belongs_to(source: &SourceDetails, connector: &str) -> bool {
    source.name == connector
        || source.poll.as_ref().is_some_and(|poll| poll.call.split(['.', ':']).next() == Some(connector))
}

fn describe_system(backend: &Backend, system: &SystemStatus, sources: &[SourceDetails]) -> SystemTile {
    let (connector, health) = (&system.connector, Health::of(&system.connector));
    let queue = match connector.waiting {
        Some(0) => "Nothing waits for it".to_owned(),
        Some(count) => format!("{} waiting", format_count(count, "request")),
        None => String::new(),
    };
    let of_calls = (health != Health::Working).then(|| (health.label(), queue.clone()));
    let of_sources =
        || sources.iter().filter(|source| belongs_to(source, &connector.name)).find_map(find_source_trouble);
    let of_api =
        || system.api_end.as_ref().map(|_| ("Its interface ends", "An engineer must update it".to_owned()));
    let (trouble, detail) = of_calls.or_else(of_sources).or_else(of_api).unzip();
    SystemTile {
        title: connector.title.clone(),
        link: system_path(&connector.name),
        picture: describe_purpose(backend, &connector.name).0,
        trouble,
        detail: detail.unwrap_or(queue),
    }
}

/// Describes a system that only sends, if it is known not to work. Nothing tells that it does.
fn describe_source(source: &SourceDetails) -> Option<SystemTile> {
    let (trouble, detail) = find_source_trouble(source)?;
    Some(SystemTile {
        title: source.title.clone(),
        link: "/systems".to_owned(),
        picture: "inbox",
        trouble: Some(trouble),
        detail,
    })
}

fn describe_account(account: &BankAccount, now: &str) -> SystemTile {
    let age = Timestamp::parse(now)
        .zip(Timestamp::parse_date(&account.last_day))
        .map(|(now, last)| now.since(last));
    let troubles = [
        (!account.gaps.is_empty(), "A statement is missing"),
        (account.is_held, "Needs a decision"),
        (age.is_some_and(|age| age > STATEMENT_DUE), "Statement due"),
    ];
    SystemTile {
        title: capitalize(&name_account(&account.account)),
        link: "/statements".to_owned(),
        picture: "bank",
        trouble: troubles.into_iter().find(|(is_so, _)| *is_so).map(|(_, words)| words),
        detail: age.map_or_default(|_| format!("Read up to {}", shorten_day(&account.last_day))),
    }
}

pub(super) fn render_strip(
    backend: &Backend,
    (systems, sources, accounts): (&[SystemStatus], &[SourceDetails], &[BankAccount]),
    now: &str,
) -> Html {
    let mut tiles: Vec<SystemTile> = systems
        .iter()
        .filter(|system| !is_built_in(&system.connector))
        .map(|system| describe_system(backend, system, sources))
        .collect();
    let alone = sources
        .iter()
        .filter(|source| !systems.iter().any(|system| belongs_to(source, &system.connector.name)));
    tiles.extend(alone.filter_map(describe_source));
    tiles.extend(accounts.iter().map(|account| describe_account(account, now)));
    tiles.sort_by_key(|tile| tile.trouble.is_none());
    let working = tiles.iter().filter(|tile| tile.trouble.is_none()).count();
    html! {
        @if !tiles.is_empty() {
            div.heading { h2 { "Systems" } small { a.figure href="/systems" { (working) " of " (tiles.len()) " working normally" } } }
            ul.card.strip { @for tile in tiles.iter().take(TILES_MAX) { li {
                a.look[tile.trouble.is_some()] href=(tile.link) {
                    strong { (icon(tile.picture)) (tile.title) }
                    @if let Some(trouble) = tile.trouble { span.dot.is-warn { (icon("alert")) (trouble) } }
                    @else { span.dot.is-good { "Working" } }
                    small { (tile.detail) }
                }
            } } }
        }
    }
}
