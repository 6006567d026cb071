//! The strip of systems with their health.

use maud::{Html, html};
use syncline_api::{SourceDetails, SystemStatus};
use syncline_model::builtin::letter::ENTITY;

use crate::pages::icons::icon;
use crate::pages::inbox::format::format_count;
use crate::pages::systems::Health;
use crate::pages::words::encode;

/// Number of systems in the strip. Those that need a look come first.
const TILES_MAX: usize = 12;

struct SystemTile<'t> {
    title: &'t str,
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

fn describe_system<'t>(system: &'t SystemStatus, sources: &[SourceDetails]) -> SystemTile<'t> {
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
        title: &connector.title,
        link: format!("/systems/{}", encode(&connector.name)),
        picture: "plug",
        trouble,
        detail: detail.unwrap_or(queue),
    }
}

/// Describes a system that only sends, if it is known not to work. Nothing tells that it does.
fn describe_source(source: &SourceDetails) -> Option<SystemTile<'_>> {
    let (trouble, detail) = find_source_trouble(source)?;
    Some(SystemTile {
        title: &source.title,
        link: "/systems".to_owned(),
        picture: "inbox",
        trouble: Some(trouble),
        detail,
    })
}

pub(super) fn render_strip(systems: &[SystemStatus], sources: &[SourceDetails]) -> Html {
    let mut tiles: Vec<SystemTile<'_>> = systems
        .iter()
        .filter(|system| system.connector.name != ENTITY)
        .map(|system| describe_system(system, sources))
        .collect();
    let alone = sources
        .iter()
        .filter(|source| !systems.iter().any(|system| belongs_to(source, &system.connector.name)));
    tiles.extend(alone.filter_map(describe_source));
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
