//! Draws charts as SVG. Positions across are percentages and the plot stretches, so labels keep their size at any width.

use maud::{Html, html};

/// Converts a count for drawing.
#[expect(clippy::cast_precision_loss, reason = "counts stay far below 2^53")]
pub(super) fn to_float(count: u64) -> f64 {
    count as f64
}

/// Divides `part` by `all`; `None` if `all` is zero.
pub(super) fn divide(part: u64, all: u64) -> Option<f64> {
    (all > 0).then(|| to_float(part) / to_float(all))
}

/// Writes a share as a position.
pub(super) fn to_percent(share: f64) -> String {
    format!("{:.2}%", share * 100.0)
}

/// Returns a round number that is at least `value`, and whose half is round too.
pub(super) fn round_up(value: f64) -> f64 {
    let unit = 10_f64.powf(value.max(2.0).log10().floor());
    [1.0, 2.0, 4.0, 6.0, 8.0]
        .map(|step| step * unit)
        .into_iter()
        .find(|top| *top >= value.max(2.0))
        .unwrap_or(10.0 * unit)
}

/// Draws a share as a bar across its place. `tone` is a class of the stylesheet, such as `t3`.
pub(super) fn draw_meter(share: f64, tone: &str) -> Html {
    html! {
        svg.meter height="6" aria-hidden="true" {
            rect.track width="100%" height="6" rx="3" {}
            rect class=(tone) width=(to_percent(share.clamp(0.0, 1.0))) height="6" rx="3" {}
        }
    }
}

/// Draws the key to the colours of a chart: tone and meaning.
pub(super) fn draw_legend(keys: &[(&str, &str)]) -> Html {
    html! {
        ul.legend { @for (tone, meaning) in keys {
            li { svg width="10" height="10" aria-hidden="true" { rect class=(tone) width="10" height="10" rx="2" {} } (meaning) }
        } }
    }
}

/// The frame of a chart: its height, and the values at its foot and at its top.
pub(super) struct Plot<'p> {
    pub(super) height: f64,
    pub(super) low: f64,
    pub(super) high: f64,
    /// Writes a value of the axis.
    pub(super) write: &'p dyn Fn(f64) -> String,
}

/// A point of a line: its place across between 0 and 1, and its value.
pub(super) type PlotPoint = (f64, f64);

impl Plot<'_> {
    fn locate(&self, value: f64) -> f64 {
        self.height * (1.0 - ((value - self.low) / (self.high - self.low)).clamp(0.0, 1.0))
    }

    /// Draws the frame around `marks`. `ticks` are the labels below it with their places, and `summary` says what the chart shows.
    pub(super) fn draw(&self, summary: &str, ticks: &[(f64, String)], marks: &Html) -> Html {
        html! {
            div.plot { svg width="100%" height=(self.height) role="group" aria-label=(summary) {
                @for (step, class) in [(0.0, "axis"), (0.5, "rule"), (1.0, "rule")] {
                    @let (value, y) = (self.low + step * (self.high - self.low), self.height * (1.0 - step));
                    line class=(class) x2="100%" y1=(y) y2=(y) {}
                    text x="-8" y=(y + 4.0) text-anchor="end" { ((self.write)(value)) }
                }
                @for (place, label) in ticks {
                    text x=(to_percent(*place)) y=(self.height + 19.0) text-anchor=(anchor_at(*place)) { (label) }
                }
                (marks)
            } }
        }
    }

    /// Draws a line. `tone` is empty, `waits`, or `other` for a second line, which has no area below it.
    pub(super) fn draw_line(&self, points: &[PlotPoint], tone: &str) -> Html {
        let (Some(first), Some(last)) = (points.first(), points.last()) else { return Html::default() };
        let path: Vec<String> =
            points.iter().map(|(x, y)| format!("{:.2},{:.1}", x * 100.0, self.locate(*y))).collect();
        let path = path.join(" ");
        html! {
            svg viewBox=(format!("0 0 100 {}", self.height)) preserveAspectRatio="none" {
                @if tone != "other" { path class={ "area " (tone) } d=(format!("M{path}V{}H{:.2}z", self.height, first.0 * 100.0)) {} }
                path class={ "line " (tone) } d=(format!("M{path}")) {}
            }
            @if tone != "other" { (self.draw_point(*last, tone)) }
        }
    }

    pub(super) fn draw_point(&self, (x, y): PlotPoint, tone: &str) -> Html {
        html! { circle class={ "point " (tone) } cx=(to_percent(x)) cy=(format!("{:.1}", self.locate(y))) r="4.5" {} }
    }

    /// Writes a remark at a point: above it, or below it if there is no room.
    pub(super) fn draw_remark(&self, (x, y): PlotPoint, words: &str) -> Html {
        let y = self.locate(y);
        let anchor = if x < 0.2 {
            "start"
        } else if x > 0.8 {
            "end"
        } else {
            "middle"
        };
        html! { text.remark x=(to_percent(x)) y=(format!("{:.1}", if y < 20.0 { y + 20.0 } else { y - 10.0 })) text-anchor=(anchor) { (words) } }
    }

    /// Draws a limit across the chart.
    pub(super) fn draw_limit(&self, value: f64, words: &str) -> Html {
        let y = format!("{:.1}", self.locate(value));
        html! { line.limit x2="100%" y1=(y) y2=(y) {} text.remark x="2" y=(y) dy="15" { (words) } }
    }

    /// Draws a bar around the place `x`, which has the `room` of its neighbours. Its whole column leads to `link`.
    pub(super) fn draw_bar(
        &self,
        (x, value): PlotPoint,
        room: f64,
        tone: &str,
        (link, name): (&str, &str),
    ) -> Html {
        let y = self.locate(value);
        html! {
            a href=(link) aria-label=(name) {
                rect.column x=(to_percent(x - room / 2.0)) width=(to_percent(room)) height=(self.height) {}
                rect class=(tone) x=(to_percent(x - room * 0.32)) width=(to_percent(room * 0.64)) y=(format!("{y:.1}")) height=(format!("{:.1}", self.height - y)) rx="2" {}
            }
            text.remark x=(to_percent(x)) y=(format!("{:.1}", y - 6.0)) text-anchor="middle" aria-hidden="true" { ((self.write)(value)) }
        }
    }
}

fn anchor_at(place: f64) -> &'static str {
    if place <= 0.01 {
        "start"
    } else if place >= 0.99 {
        "end"
    } else {
        "middle"
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_top_of_a_chart_is_round_and_above_its_values() {
        let tops = [0.0, 0.3, 2.0, 3.0, 46.0, 81.0, 100.0, 3_100.0].map(|value| round_up(value).to_string());
        assert_eq!(tops, ["2", "2", "2", "4", "60", "100", "100", "4000"]);
    }
}
