//! The card that shows how far today's records have come.

use maud::{Html, html};
use syncline_api::{CountedFigure, ProcessOutcomes};

use super::counted::link_today;
use crate::pages::charts::{divide, draw_meter, to_float, to_percent};
use crate::pages::icons::icon;
use crate::pages::inbox::format::{capitalize, format_number, pluralize};

/// Maximum number of milestones. Of more, the first ones and the goal are shown.
const STAGES_MAX: usize = 5;

/// The height of the stream with all records, and the place at which those that stay behind leave the picture.
const FULL: f64 = 68.0;
const OUTLET: f64 = 101.0;

/// A column of the flow.
struct FlowStage<'f> {
    /// None for the beginning.
    milestone: Option<&'f str>,
    count: u64,
}

pub(super) fn render_card(outcomes: &ProcessOutcomes) -> Html {
    let last = outcomes.flow.len().saturating_sub(1);
    let shown =
        outcomes.flow.iter().enumerate().filter(|(place, _)| *place < STAGES_MAX - 1 || *place == last);
    let stages: Vec<FlowStage<'_>> =
        std::iter::once(FlowStage { milestone: None, count: outcomes.begun_today })
            .chain(shown.map(|(_, one)| FlowStage { milestone: Some(&one.name), count: one.today }))
            .collect();
    let plural = pluralize(&outcomes.process);
    html! {
        section.card {
            header {
                h2 { "Today’s " (plural) ", and how far they have come" }
                @if outcomes.begun_today > 0 { a.more href=(link_today(outcomes, &CountedFigure::Begun)) { "See the " (plural) " " (icon("arrow")) } }
            }
            @if outcomes.begun_today == 0 {
                div.body { p.quiet { "None has come in today." } }
            } @else {
                div.flow {
                    (draw_stream(&stages))
                    ol { @for (place, stage) in stages.iter().enumerate() {
                        (render_stage(outcomes, place.checked_sub(1).map(|before| &stages[before]), stage))
                    } }
                }
            }
        }
    }
}

fn render_stage(outcomes: &ProcessOutcomes, before: Option<&FlowStage<'_>>, stage: &FlowStage<'_>) -> Html {
    let figure = stage.milestone.map_or(CountedFigure::Begun, |name| CountedFigure::Reached(name.to_owned()));
    let name = stage.milestone.map_or_else(|| "received".to_owned(), |name| outcomes.words.name(name));
    let picture = match stage.milestone {
        None => "inbox",
        Some("booked") => "order",
        Some("invoiced") => "invoice",
        Some("paid") => "card",
        Some(_) => "done",
    };
    let share = divide(stage.count, outcomes.begun_today).unwrap_or(0.0);
    html! {
        li {
            h3 { (icon(picture)) (capitalize(&name)) }
            p.big {
                @if stage.count == 0 { "0" }
                @else { a.figure href=(link_today(outcomes, &figure)) { (format_number(stage.count)) span.unseen { " " (name) } } }
            }
            small { @if before.is_some() { (format!("{:.0}\u{a0}% of them", (share * 100.0).floor())) } @else { "since midnight" } }
            (draw_meter(share, "t3"))
            @if let Some((before, next)) = before.zip(stage.milestone).filter(|(before, _)| before.count > stage.count) {
                @let short = CountedFigure::Short(before.milestone.map(str::to_owned), next.to_owned());
                p.aside { a href=(link_today(outcomes, &short)) { strong { (format_number(before.count - stage.count)) " not yet " (name) } } }
            }
        }
    }
}

/// Draws the records as a stream that narrows at each stage, with a branch for those that stay behind.
fn draw_stream(stages: &[FlowStage<'_>]) -> Html {
    let room = 1.0 / to_float(stages.len() as u64);
    let height = |stage: &FlowStage<'_>| FULL * divide(stage.count, stages[0].count).unwrap_or(0.0);
    let columns: Vec<(f64, f64, Option<f64>)> = (0..)
        .zip(stages)
        .zip(stages.iter().skip(1).map(Some).chain([None]))
        .map(|((place, stage), next)| (to_float(place) * room, height(stage), next.map(height)))
        .collect();
    html! {
        svg.stream aria-hidden="true" {
            svg viewBox="0 0 1000 116" preserveAspectRatio="none" { @for &(x, here, next) in &columns {
                @let (left, width, kept) = (1_000.0 * x, 1_000.0 * room, next.unwrap_or(here).min(here));
                @if kept < here { path.ts.off d=(trace_branch(left, width, (kept, here))) {} }
                path class=(if next.is_some() { "t1" } else { "t2" }) d=(format!("M{left:.1} 0h{width:.1}v{kept:.1}H{left:.1}z")) {}
            } }
            @for &(x, here, next) in &columns {
                rect.t4 x=(to_percent(x)) width="5" height=(format!("{:.1}", here.max(2.0))) rx="1.5" {}
                @if let Some(next) = next {
                    @if next < here { rect.ts x=(to_percent(x + room)) y=(OUTLET - 5.0) width="5" height="10" rx="1.5" {} }
                    @if next.min(here) > 20.0 {
                        svg x=(to_percent(x + room / 2.0)) y=(format!("{:.1}", next.min(here) / 2.0)) overflow="visible" { path.onward d="m-3-6 6 6-6 6" {} }
                    }
                }
            }
        }
    }
}

/// Returns the outline of a branch that begins between two heights, and narrows to the outlet.
fn trace_branch(left: f64, width: f64, (top, bottom): (f64, f64)) -> String {
    let (bottom, end) = (bottom.max(top + 1.8), (bottom - top).clamp(1.8, 10.0) / 2.0);
    let [bend, out, right] = [0.55, 0.8, 1.0].map(|share| left + share * width);
    let (upper, lower) = (OUTLET - end, OUTLET + end);
    format!(
        "M{left:.1} {top:.1}H{bend:.1}C{out:.1} {top:.1} {out:.1} {upper:.1} {right:.1} {upper:.1}V{lower:.1}\
         C{out:.1} {lower:.1} {out:.1} {bottom:.1} {bend:.1} {bottom:.1}H{left:.1}z"
    )
}
