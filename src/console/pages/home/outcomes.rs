//! The cards of the outcomes: the share that went through untouched, the stops by cause, and the time taken.

use maud::{Html, html};
use syncline_api::{CountedFigure, DailyOutcome, FlowMilestone, OutcomeTotals, ProcessOutcomes, TimeBand};

use super::counted::link_period;
use crate::pages::board::format_duration;
use crate::pages::calendar::shorten_day;
use crate::pages::charts::{Plot, PlotPoint, divide, draw_meter, round_up, to_float};
use crate::pages::figures::format_share;
use crate::pages::inbox::format::{capitalize, format_count, format_number, pluralize};
use crate::pages::plain::to_heading;
use crate::pages::words::to_words;

const HEIGHT: f64 = 140.0;

/// Number of causes that are named.
const CAUSES_MAX: usize = 4;

pub(super) fn render_cards(outcomes: &ProcessOutcomes) -> Html {
    let (days, ProcessOutcomes { now, before, .. }) = (outcomes.days.len(), outcomes);
    if now.begun + now.done + now.stops == 0 {
        return Html::default();
    }
    html! {
        div.heading {
            h2 { "The last " (days) " days" }
            small {
                a.figure href=(link_period(outcomes, &CountedFigure::Begun)) { (format_count(now.begun, &outcomes.process)) }
                @if before.begun > 0 { ", compared with the " (days) " days before" } @else { ", and none before to compare with" }
            }
        }
        div.trio {
            section.card { header { h3 { "Went through untouched" } } div.body { (render_untouched(outcomes)) } }
            section.card { header { h3 { (capitalize(&to_words(&outcomes.process))) " fallout" } } div.body { (render_stops(outcomes)) } }
            section.card { header { h3 { "From received to " (outcomes.words.name(&outcomes.timed)) } } div.body { (render_times(outcomes)) } }
        }
    }
}

fn format_axis(percent: f64) -> String {
    format!("{percent:.0}\u{a0}%")
}

/// Renders a change since the period before. `is_rise_good` says which way is the better one.
fn render_change(has_risen: bool, amount: &str, is_rise_good: bool) -> Html {
    html! {
        " " span.tag.good[has_risen == is_rise_good].warn[has_risen != is_rise_good] {
            span aria-hidden="true" { @if has_risen { "↑" } @else { "↓" } }
            span.unseen { @if has_risen { "up " } @else { "down " } }
            (amount)
        }
    }
}

/// Renders the change of a share in points, if it shows at one decimal.
fn render_points(now: f64, before: Option<f64>, is_rise_good: bool) -> Html {
    let change = before.map(|before| (now - before) * 100.0).filter(|points| points.abs() >= 0.05);
    change.map_or_default(|points| {
        render_change(points > 0.0, &format!("{:.1} points", points.abs()), is_rise_good)
    })
}

fn render_untouched(outcomes: &ProcessOutcomes) -> Html {
    let (now, goal) = (&outcomes.now, outcomes.words.name(&outcomes.goal));
    let Some(share) = divide(now.untouched, now.done) else {
        return html! { p.quiet { "None is " (goal) " yet." } };
    };
    let link = |is_touched| link_period(outcomes, &CountedFigure::Touched(outcomes.goal.clone(), is_touched));
    let touched = now.done - now.untouched;
    html! {
        div {
            p.big {
                @if now.untouched == 0 { (format_share(share)) } @else { a.figure href=(link(false)) { (format_share(share)) } }
                (render_points(share, divide(outcomes.before.untouched, outcomes.before.done), true))
            }
            small {
                "Of " (format_number(now.done)) " " (goal) ", "
                @if touched == 0 { "none needed a person" } @else { a.figure href=(link(true)) { (format_number(touched)) " needed a person" } }
            }
        }
        @if outcomes.days.iter().filter(|day| day.done > 0).count() > 1 { (draw_shares(&outcomes.days)) } @else { (draw_milestones(outcomes)) }
    }
}

/// Draws the share up to each milestone. It stands in for the share of each day, of which one is no trend.
fn draw_milestones(outcomes: &ProcessOutcomes) -> Html {
    let bars: Vec<(&FlowMilestone, f64)> = outcomes
        .flow
        .iter()
        .filter_map(|one| Some((one, 100.0 * divide(one.untouched, one.reached)?)))
        .collect();
    let room = 1.0 / to_float(bars.len() as u64);
    let plot =
        Plot { height: HEIGHT, low: 0.0, high: 100.0, write: &|percent| format_share(percent / 100.0) };
    let ticks: Vec<(f64, String)> = (0..)
        .zip(&bars)
        .map(|(place, (one, _))| {
            ((to_float(place) + 0.5) * room, capitalize(&outcomes.words.name(&one.name)))
        })
        .collect();
    let marks = html! {
        @for ((one, share), (x, name)) in bars.iter().zip(&ticks).filter(|((one, _), _)| one.untouched > 0) {
            @let link = link_period(outcomes, &CountedFigure::Touched(one.name.clone(), false));
            @let words = format!("{name}: {}", format_share(share / 100.0));
            (plot.draw_bar((*x, *share), room.min(0.25), if one.name == outcomes.goal { "t3" } else { "t2" }, (&link, &words)))
        }
    };
    html! { div.under-labels { (plot.draw("The share that was untouched up to each milestone", &ticks, &marks)) } }
}

/// Draws the share of each day, from the first one with records, but for at least a week.
fn draw_shares(days: &[DailyOutcome]) -> Html {
    let first = days.iter().position(|day| day.done > 0).unwrap_or(0).min(days.len().saturating_sub(7));
    let (days, last) = (&days[first..], (days.len() - first).saturating_sub(1).max(1));
    let locate = |place: usize| to_float(place as u64) / to_float(last as u64);
    let to_point = |(place, day): (usize, &DailyOutcome)| {
        Some((locate(place), 100.0 * divide(day.untouched, day.done)?))
    };
    let (named, points): (Vec<&DailyOutcome>, Vec<PlotPoint>) =
        days.iter().enumerate().filter_map(|one| Some((one.1, to_point(one)?))).unzip();
    let Some(((worst_day, &worst), &latest)) =
        named.iter().zip(&points).min_by(|a, b| a.1.1.total_cmp(&b.1.1)).zip(points.last())
    else {
        return Html::default();
    };
    let low = [90.0, 80.0, 60.0].into_iter().find(|low| worst.1 >= low + 1.0).unwrap_or(0.0);
    let plot = Plot { height: HEIGHT, low, high: 100.0, write: &format_axis };
    let ticks: Vec<_> = [0, last / 3, 2 * last / 3, last]
        .into_iter()
        .filter_map(|place| Some((locate(place), shorten_day(&days.get(place)?.day))))
        .collect();
    let summary: Vec<String> = named
        .iter()
        .zip(&points)
        .map(|(day, point)| format!("{}: {}", shorten_day(&day.day), format_share(point.1 / 100.0)))
        .collect();
    let marks = html! {
        (plot.draw_line(&points, ""))
        (plot.draw_remark(latest, &format_share(latest.1 / 100.0)))
        @if latest.0 - worst.0 > 0.25 && worst.1 < latest.1 {
            (plot.draw_point(worst, "waits"))
            (plot.draw_remark(worst, &format!("{} on {}", format_share(worst.1 / 100.0), shorten_day(&worst_day.day))))
        }
    };
    plot.draw(&format!("Untouched on each day. {}", summary.join(", ")), &ticks, &marks)
}

fn render_stops(outcomes: &ProcessOutcomes) -> Html {
    let (now, plural) = (&outcomes.now, pluralize(&outcomes.process));
    let rate = |totals: &OutcomeTotals| divide(totals.stops, totals.begun);
    let link = |cause: Option<&String>| link_period(outcomes, &CountedFigure::Stopped(cause.cloned()));
    let others: u64 = outcomes.causes.iter().skip(CAUSES_MAX).map(|cause| cause.count).sum();
    html! {
        div {
            p.big {
                @if let Some(share) = rate(now) { (format!("{:.1}", share * 100.0)) " " small { "stops in 100" } (render_points(share, rate(&outcomes.before), false)) }
                @else { "–" }
            }
            small {
                @if now.stops == 0 { "None of the " (plural) " has stopped" }
                @else { a.figure href=(link(None)) { (format_count(now.stops, "stop")) } " that needed a person" }
            }
        }
        @if now.stops > 0 {
            ul.reasons {
                @for (place, cause) in outcomes.causes.iter().take(CAUSES_MAX).enumerate() { li {
                    a.figure href=(link(Some(&cause.key))) { (to_heading(&cause.title)) }
                    strong.num { (format_number(cause.count)) }
                    (draw_meter(divide(cause.count, now.stops).unwrap_or(0.0), if place == 0 { "t3" } else { "t2" }))
                } }
                @if others > 0 { li.quiet { span { "Other causes" } span.num { (format_number(others)) } } }
            }
        }
    }
}

fn format_ms(ms: u64) -> String {
    if ms < 10_000 { format!("{:.1} s", to_float(ms) / 1_000.0) } else { format_duration(ms / 1_000) }
}

/// Names a band of times in few letters: `< 1 h`, `1–4 h`, `> 2 d`.
fn name_band(band: &TimeBand) -> String {
    let (from, to) = (band.from_seconds, band.to_seconds);
    let measure = if from > 0 { from } else { to.unwrap_or(0) };
    let units = [(86_400, "d"), (3_600, "h"), (60, "m")];
    let (size, unit) = units.into_iter().find(|(size, _)| measure >= *size).unwrap_or((1, "s"));
    match to {
        Some(to) if from == 0 => format!("< {} {unit}", to / size),
        Some(to) => format!("{}–{} {unit}", from / size, to / size),
        None => format!("> {} {unit}", from / size),
    }
}

fn render_times(outcomes: &ProcessOutcomes) -> Html {
    let (now, all) = (&outcomes.now, outcomes.bands.iter().map(|band| band.count).sum::<u64>());
    let Some((median, slow)) = now.median_ms.zip(now.slow_ms) else {
        return html! { p.quiet { "None is " (outcomes.words.name(&outcomes.timed)) " yet." } };
    };
    let shares: Vec<f64> =
        outcomes.bands.iter().map(|band| 100.0 * divide(band.count, all).unwrap_or(0.0)).collect();
    let highest = shares.iter().copied().fold(0.0, f64::max);
    let plot = Plot {
        height: HEIGHT,
        low: 0.0,
        high: round_up(highest * 1.1).clamp(20.0, 100.0),
        write: &format_axis,
    };
    let room = 1.0 / to_float(shares.len() as u64);
    let ticks: Vec<(f64, String)> = (0..)
        .zip(&outcomes.bands)
        .map(|(place, band)| ((to_float(place) + 0.5) * room, name_band(band)))
        .collect();
    let link = |from, to| link_period(outcomes, &CountedFigure::Took(outcomes.timed.clone(), from, to));
    let marks = html! {
        @for ((band, &share), (x, name)) in outcomes.bands.iter().zip(&shares).zip(&ticks).filter(|((band, _), _)| band.count > 0) {
            @let words = format!("{name}: {}", format_count(band.count, &outcomes.process));
            (plot.draw_bar((*x, share), room, if share < highest { "t2" } else { "t3" }, (&link(band.from_seconds, band.to_seconds), &words)))
        }
    };
    html! {
        div {
            p.big {
                a.figure href=(link(0, None)) { (format_ms(median)) }
                @if let Some(before) = outcomes.before.median_ms.filter(|before| *before != median) {
                    (render_change(median > before, &format_ms(median.abs_diff(before)), false))
                }
            }
            small { "Half are faster, 9 of 10 within " (format_ms(slow)) }
        }
        (plot.draw("The share of each length of time", &ticks, &marks))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_band_is_named_by_its_bounds() {
        let bands = [
            (0, Some(3_600)),
            (3_600, Some(14_400)),
            (14_400, Some(86_400)),
            (600, Some(3_600)),
            (172_800, None),
        ];
        let names = bands
            .map(|(from_seconds, to_seconds)| name_band(&TimeBand { from_seconds, to_seconds, count: 0 }));
        assert_eq!(names, ["< 1 h", "1–4 h", "4–24 h", "10–60 m", "> 2 d"]);
    }
}
