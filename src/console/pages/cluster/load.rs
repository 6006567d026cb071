//! The figures and charts of the nodes' load and of their store.

use maud::{Html, html};
use syncline_api::{ClusterLoad, LoadPoint, MemoryDay, StoreInfo};

use crate::pages::board::format_duration;
use crate::pages::calendar::shorten_day;
use crate::pages::charts::{Plot, PlotPoint, divide, draw_legend, draw_meter, round_up, to_float};
use crate::pages::inbox::format::{capitalize, format_number};
use crate::pages::version_offer::render_sentence;
use crate::pages::words::{encode, render_minute};

/// Number of processes whose records are listed.
const KINDS_MAX: usize = 6;

const MEGABYTE: f64 = 1e6;

pub(super) fn format_bytes(bytes: u64) -> String {
    format_megabytes(to_float(bytes) / MEGABYTE)
}

fn format_megabytes(size: f64) -> String {
    if size < 1_000.0 { format!("{size:.0}\u{a0}MB") } else { format!("{:.1}\u{a0}GB", size / 1_000.0) }
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "rates are positive")]
pub(super) fn format_rate(rate: f64) -> String {
    if rate > 0.0 && rate < 10.0 { format!("{rate:.1}") } else { format_number(rate.round() as u64) }
}

/// Writes a number for an axis: `400`, `20k`, `1M`.
fn shorten(value: f64) -> String {
    match value {
        1e6.. => format!("{}M", value / 1e6),
        1e4.. => format!("{}k", value / 1e3),
        _ => value.to_string(),
    }
}

pub(super) fn render_summary(load: &ClusterLoad) -> Html {
    let latest = load.history.last();
    let waiting: u64 = load.backlogs.iter().map(|backlog| backlog.requests).sum();
    let drain_seconds = load
        .backlogs
        .iter()
        .filter(|backlog| backlog.requests > 0)
        .map(|backlog| backlog.drain_seconds)
        .collect::<Option<Vec<_>>>();
    let records: u64 = load.kinds.iter().map(|kind| kind.records).sum();
    let resting: Option<u64> = load.kinds.iter().map(|kind| kind.resting).sum();
    html! {
        dl.card.figures.summary {
            div {
                dt { "Messages a second" }
                dd.big { (latest.map_or_else(|| "–".to_owned(), |point| format_rate(point.processed_per_second))) }
                dd { small { @if let Some(point) = latest { (format_rate(point.arrived_per_second)) " are arriving" } @else { "The first rate takes 15 seconds" } } }
            }
            div {
                dt { "Backlog" }
                dd.big { a.figure href=(crate::pages::navigation::INTAKE_PATH) { (format_number(waiting)) } }
                dd { small.is-warn[waiting > 0] {
                    @if waiting == 0 { "No webhook waits" }
                    @else if let Some(seconds) = drain_seconds.and_then(|all| all.into_iter().max()) { "Empty in about " (format_duration(seconds)) }
                    @else { "None has left it lately" }
                } }
            }
            @if let Some(bytes) = load.memory_bytes {
                div {
                    dt { "Redis’ memory" }
                    dd.big { (format_bytes(bytes)) @if let Some(most) = load.memory_bytes_max { " " small { "of " (format_bytes(most)) } } }
                    dd { small { "For " (format_number(records - resting.unwrap_or(0))) " records" } }
                }
            }
            div {
                dt { "Records" }
                dd.big { a.figure href="/records" { (format_number(records)) } }
                dd { small { @if let Some(resting) = resting.filter(|_| load.memory_bytes.is_some()) { (format_number(resting)) " rest in the archive" } @else { "In the embedded store" } } }
            }
        }
    }
}

pub(super) fn render_cards(load: &ClusterLoad, store: &StoreInfo) -> Html {
    let oldest =
        load.backlogs.iter().map(|backlog| backlog.oldest_seconds).max().filter(|seconds| *seconds > 0);
    html! {
        div.halves {
            section.card {
                header {
                    div { h2 { "Messages a second" } p { "From other systems, on all nodes" } }
                    (draw_legend(&[("t4", "Processed"), ("te", "Arriving")]))
                }
                div.body { (draw_history(&load.history, "Messages a second", &[("other", |point| Some(point.arrived_per_second)), ("", |point| Some(point.processed_per_second))])) }
            }
            section.card {
                header { div { h2 { "Backlog" } p { "Webhooks that are stored and wait." @if let Some(seconds) = oldest { " The oldest has waited " (format_duration(seconds)) "." } } } }
                div.body { (draw_history(&load.history, "Waiting webhooks", &[("waits", |point| point.backlog.map(to_float))])) }
            }
            @if !load.memory_days.is_empty() { (render_memory(load)) }
            @if !load.kinds.is_empty() { (render_kinds(load, store)) }
        }
    }
}

/// A line of a chart: its tone, and its value at a time.
type ChartSeries = (&'static str, fn(&LoadPoint) -> Option<f64>);

fn draw_history(history: &[LoadPoint], name: &str, series: &[ChartSeries]) -> Html {
    let Some((first, last)) = history.first().zip(history.last()) else {
        return html! { p.quiet { "The first rate takes 15 seconds." } };
    };
    let minutes = last.at_ms.abs_diff(first.at_ms).div_ceil(240_000).max(1) * 4;
    let locate =
        |point: &LoadPoint| 1.0 - to_float(last.at_ms.abs_diff(point.at_ms)) / to_float(minutes * 60_000);
    let lines: Vec<(&str, Vec<PlotPoint>)> = series
        .iter()
        .map(|(tone, read)| {
            (*tone, history.iter().filter_map(|point| Some((locate(point), read(point)?))).collect())
        })
        .collect();
    let highest = lines.iter().flat_map(|(_, points)| points).map(|point| point.1).fold(0.0, f64::max);
    let plot = Plot { height: 150.0, low: 0.0, high: round_up(highest), write: &shorten };
    let ticks: Vec<(f64, String)> = (0..=4)
        .map(|step| {
            (
                to_float(step) / 4.0,
                if step == 4 { "Now".to_owned() } else { format!("−{} min", minutes / 4 * (4 - step)) },
            )
        })
        .collect();
    let latest = lines.last().and_then(|(_, points)| points.last()).map_or(0.0, |point| point.1);
    let summary = format!(
        "{name} in the last {minutes} minutes: at most {}, and now {}",
        format_rate(highest),
        format_rate(latest)
    );
    plot.draw(&summary, &ticks, &html! { @for (tone, points) in &lines { (plot.draw_line(points, tone)) } })
}

fn render_memory(load: &ClusterLoad) -> Html {
    let (days, limit) = (&load.memory_days, load.memory_bytes_max.map(|bytes| to_float(bytes) / MEGABYTE));
    let locate = |place: usize| divide(place as u64, days.len() as u64 - 1).unwrap_or(1.0);
    let trace = |read: fn(&MemoryDay) -> f64| -> Vec<PlotPoint> {
        days.iter().enumerate().map(|(place, day)| (locate(place), read(day))).collect()
    };
    let (memory, records) = (trace(|day| to_float(day.bytes) / MEGABYTE), trace(|day| to_float(day.records)));
    let find_top =
        |points: &[PlotPoint], least: f64| round_up(points.iter().map(|point| point.1).fold(least, f64::max));
    let plot = Plot {
        height: 170.0,
        low: 0.0,
        high: find_top(&memory, limit.unwrap_or(0.0)),
        write: &format_megabytes,
    };
    let second = Plot { high: find_top(&records, 0.0), write: &shorten, ..plot };
    let places = std::collections::BTreeSet::from([0, days.len() / 2, days.len() - 1]);
    let ticks: Vec<(f64, String)> =
        places.into_iter().map(|place| (locate(place), shorten_day(&days[place].day))).collect();
    let summary: Vec<String> = days
        .iter()
        .map(|day| {
            format!("{}: {} for {} records", shorten_day(&day.day), format_bytes(day.bytes), day.records)
        })
        .collect();
    let marks = html! {
        @for step in [0.0, 0.5, 1.0] { text x="100%" dx="10" y=(plot.height * (1.0 - step) + 4.0) { (shorten(second.high * step)) } }
        (second.draw_line(&records, "other"))
        (plot.draw_line(&memory, ""))
        @if let Some(limit) = limit { (plot.draw_limit(limit, &format!("New work is refused from {}", format_megabytes(limit)))) }
    };
    html! {
        section.card.fills {
            header {
                div { h2 { "Redis’ memory against open work" } p { "The highest reading of each day, for up to 30 days" } }
                (draw_legend(&[("t4", "Memory"), ("te", "Records in Redis (right)")]))
            }
            div.body.two-axes { (plot.draw(&summary.join(", "), &ticks, &marks)) }
            @if limit.is_none() { footer { span { "Redis has no " code { "maxmemory" } ", so no work is refused before it runs out." } } }
        }
    }
}

fn render_kinds(load: &ClusterLoad, store: &StoreInfo) -> Html {
    let (most, has_resting) = (load.kinds[0].records, load.kinds[0].resting.is_some());
    html! {
        section.card.fills {
            header { div { h2 { "What is stored" } p { "The kinds with the most records" } } }
            div.scrolls { table.kinds {
                thead { tr { th scope="col" { "Kind" } td {} @if has_resting { th.num scope="col" { "At rest" } } th.num scope="col" { "Records" } } }
                tbody { @for kind in load.kinds.iter().take(KINDS_MAX) { tr {
                    th scope="row" { a.figure href={ "/records?process=" (encode(&kind.process)) } { (kind.title) } }
                    td { (draw_meter(divide(kind.records, most).unwrap_or(0.0), "t2")) }
                    @if let Some(resting) = kind.resting { td.num { (format_number(resting)) } }
                    td.num { (format_number(kind.records)) }
                } } }
            } }
            footer { span {
                @if let Some(archive) = &store.archive { "Archive: " (render_sentence(&capitalize(archive))) } @else { "Nothing is archived." }
                @if let Some(at) = &store.checked_at { " The store was last checked at " (render_minute(at)) "." }
            } }
        }
    }
}
