//! The report of a run, as a table and as JSON.

use std::collections::BTreeMap;
use std::time::Duration;

use comfy_table::presets::NOTHING;
use comfy_table::{CellAlignment, Table};
use serde::Serialize;

use super::pacer::Window;
use super::process::{Sample, Usage, compute_usage};
use super::series::LoadSecond;
use super::tally::{Latencies, LoadTally, Percentiles, SendFailure};
use super::{LoadPlan, Pace, ratio, to_f64};

/// Lateness of the generator at the 99th percentile, in microseconds, above which the report has a warning.
const LATE_MAX_US: f64 = 1000.0;

/// The results of a run. Counts and times exclude the warm-up.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct LoadReport {
    /// Prefix of every message id.
    pub run_id: String,
    /// The target.
    pub url: String,
    /// True if messages were sent at fixed times (open loop), false if they waited for answers.
    pub open_loop: bool,
    /// Number of connections at the start.
    pub connections: usize,
    /// Number of connections at the end. An open loop adds one whenever all are busy.
    pub connections_used: usize,
    /// The most connections that were allowed, by the plan and by the limit of open files.
    pub connections_max: usize,
    /// Time from the first message to the last answer, in seconds. In an open loop, at least the planned duration.
    pub elapsed_s: f64,
    /// Messages due per second. In a closed loop, messages sent per second.
    pub intended_per_second: f64,
    /// Answers per second.
    pub achieved_per_second: f64,
    /// Time from due to answered, for messages answered with 2xx. `None` if there were none.
    pub latency: Option<Percentiles>,
    /// The same for all messages, whatever their result. For those never sent it is the time they waited.
    pub latency_all: Option<Percentiles>,
    /// Time from due to sent: the part of the latency spent waiting for a free connection.
    pub waited: Option<Percentiles>,
    /// Delay of the generator itself. It is part of each latency.
    pub late: Option<Percentiles>,
    /// Time from due to answered, for answers other than 2xx.
    pub latency_refused: Option<Percentiles>,
    /// The same from the time they were sent: how long the target took to refuse.
    pub latency_refused_since_sent: Option<Percentiles>,
    /// Messages that were due.
    pub intended: u64,
    /// Messages that left the generator: all that got a connection.
    pub sent: u64,
    /// Messages answered with 2xx.
    pub acked: u64,
    /// Answers by status.
    pub statuses: BTreeMap<u16, u64>,
    /// Answers other than 2xx that have `Retry-After`.
    pub refused_with_retry_after: u64,
    /// Messages without an answer, by reason.
    pub failures: BTreeMap<SendFailure, u64>,
    /// Messages that were due but never sent, because no connection was free in time.
    pub unsent: u64,
    /// Messages that repeat an earlier one.
    pub duplicates: u64,
    /// Messages of the warm-up.
    pub warm_up: u64,
    /// Connections that had to be opened again.
    pub reconnects: u64,
    /// The measured processes.
    pub processes: Vec<Usage>,
    /// The generator's own cost.
    pub generator: Option<Usage>,
    /// The results of each second; empty unless the plan asks for them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub series: Vec<LoadSecond>,
    /// Reasons to treat the results with care.
    pub warnings: Vec<String>,
}

/// The measurements of a run.
#[derive(Debug)]
pub(super) struct Measurements {
    pub(super) window: Window,
    pub(super) tally: LoadTally,
    pub(super) late: Latencies,
    pub(super) before: Vec<Sample>,
    pub(super) after: Vec<Sample>,
    /// Time between the two samples.
    pub(super) sampled_for: Duration,
    /// Memory of the measured processes at the end of each second; empty without a series.
    pub(super) rss: Vec<Option<u64>>,
}

impl LoadReport {
    pub(super) fn new(plan: &LoadPlan, measured: &Measurements) -> Self {
        let Measurements { window, tally, late, before, after, sampled_for, rss } = measured;
        let open_loop = plan.pace != Pace::Closed;
        let until_last = tally.last.map_or(Duration::ZERO, |last| last - window.measured_from);
        let elapsed = if open_loop { until_last.max(plan.duration) } else { until_last };
        let ended = tally.count_answered() + tally.count_failed();
        let mut processes: Vec<Usage> = after
            .iter()
            .filter_map(|after| Some((before.iter().find(|before| before.pid == after.pid)?, after)))
            .map(|(before, after)| compute_usage(before, after, ended, *sampled_for))
            .collect();
        let own = processes.iter().rposition(|usage| usage.pid == std::process::id());
        let generator = own.map(|own| processes.remove(own));
        let mut report = Self {
            run_id: plan.run_id.clone(),
            url: plan.url.clone(),
            open_loop,
            connections: plan.connections,
            connections_used: tally.connections,
            connections_max: plan.connections_max,
            elapsed_s: elapsed.as_secs_f64(),
            intended_per_second: ratio(
                to_f64(tally.count_intended()),
                if open_loop { plan.duration } else { elapsed }.as_secs_f64(),
            ),
            achieved_per_second: ratio(to_f64(tally.count_answered()), elapsed.as_secs_f64()),
            latency: tally.accepted.percentiles(),
            latency_all: tally.all.percentiles(),
            waited: tally.waited.percentiles(),
            late: late.percentiles(),
            latency_refused: tally.refused.percentiles(),
            latency_refused_since_sent: tally.refused_since_sent.percentiles(),
            intended: tally.count_intended(),
            sent: tally.count_sent(),
            acked: tally.count_acked(),
            statuses: tally.statuses.clone(),
            refused_with_retry_after: tally.deferred,
            failures: tally.failures.clone(),
            unsent: tally.unsent,
            duplicates: tally.duplicates,
            warm_up: tally.warm_up,
            reconnects: tally.reconnects,
            processes,
            generator,
            series: tally.series.to_rows(rss),
            warnings: Vec::new(),
        };
        report.warnings = report.find_warnings(plan, tally.was_full);
        report
    }

    /// Returns reasons why the results may be misleading.
    fn find_warnings(&self, plan: &LoadPlan, was_full: bool) -> Vec<String> {
        let mut warnings = Vec::new();
        if self.open_loop && self.achieved_per_second < 0.99 * self.intended_per_second {
            warnings
                .push("the target did not keep up: the latencies grow with the length of the run".to_owned());
        }
        if self.acked < self.intended {
            let others = self.intended - self.acked;
            warnings.push(format!("{others} messages were not accepted; only `all` has their latencies"));
        }
        if was_full {
            warnings.push(format!(
                "all {} connections were busy, so messages waited in the generator; raise --connections-max or `ulimit -n`",
                self.connections_max
            ));
        }
        if self.sent < self.intended {
            warnings.push(format!("{} messages never left the generator", self.intended - self.sent));
        }
        if self.late.is_some_and(|late| late.p99_us > LATE_MAX_US) {
            warnings.push("the generator was late itself: the machine is too busy for this rate".to_owned());
        }
        let threads = u32::try_from(plan.threads).map_or(f64::MAX, f64::from);
        if self.generator.as_ref().is_some_and(|own| own.cores > 0.9 * threads) {
            warnings.push(
                "the generator used all of its threads: the target may be faster; raise --threads".to_owned(),
            );
        }
        for pid in plan.cpu_of.iter().filter(|pid| !self.processes.iter().any(|usage| usage.pid == **pid)) {
            warnings.push(format!("process {pid} ended during the run; its cost is unknown"));
        }
        warnings
    }

    /// Returns pretty-printed JSON.
    pub fn to_json(&self) -> String {
        serde_json::to_string_pretty(self).expect("a report has nothing that JSON cannot hold")
    }

    /// Returns tables for people.
    pub fn to_table(&self) -> String {
        let mut parts =
            vec![self.render_rates(), self.render_latencies(), self.render_results(), self.render_costs()];
        parts.push(self.render_series());
        parts.extend(self.warnings.iter().map(|warning| format!("! {warning}")));
        parts.retain(|part| !part.is_empty());
        parts.join("\n\n")
    }

    fn render_rates(&self) -> String {
        let (pace, sent) = if self.open_loop {
            ("open loop", format!("intended {:.0}/s, achieved", self.intended_per_second))
        } else {
            ("closed loop", "achieved".to_owned())
        };
        format!(
            "run {} to {}: {pace}, {} connections, {:.1} s\n{sent} {:.0}/s",
            self.run_id, self.url, self.connections_used, self.elapsed_s, self.achieved_per_second,
        )
    }

    fn render_latencies(&self) -> String {
        let mut table = new_table(&["latency, ms", "p50", "p90", "p99", "p99.9", "max"]);
        let waits = [("waited", self.waited), ("late", self.late)];
        let rows = [("accepted", self.latency), ("refused", self.latency_refused), ("all", self.latency_all)];
        for (name, percentiles) in rows.into_iter().chain(waits.into_iter().filter(|_| self.open_loop)) {
            let Some(of) = percentiles else { continue };
            let values = [of.p50_us, of.p90_us, of.p99_us, of.p99_9_us, of.max_us];
            let cells = values.map(|us| format!("{:.3}", us / 1000.0));
            table.add_row(std::iter::once(name.to_owned()).chain(cells));
        }
        table.to_string()
    }

    fn render_results(&self) -> String {
        let mut table = new_table(&["messages", "count"]);
        let mut row = |name: String, count: u64| {
            table.add_row([name, count.to_string()]);
        };
        row(if self.open_loop { "intended" } else { "sent" }.to_owned(), self.intended);
        self.statuses.iter().for_each(|(status, count)| row(format!("answered {status}"), *count));
        self.failures.iter().for_each(|(failure, count)| row(format!("failed: {}", failure.name()), *count));
        let others = [
            ("refused with Retry-After", self.refused_with_retry_after),
            ("never sent", self.unsent),
            ("duplicates among them", self.duplicates),
            ("reconnects", self.reconnects),
            ("warm-up, not counted", self.warm_up),
        ];
        others
            .iter()
            .filter(|(_, count)| *count > 0)
            .for_each(|(name, count)| row((*name).to_owned(), *count));
        table.to_string()
    }

    fn render_series(&self) -> String {
        if self.series.is_empty() {
            return String::new();
        }
        let mut table = new_table(&["second", "due", "sent", "accepted", "refused", "failed", "p99, ms"]);
        for row in &self.series {
            let refused = row.refused_with_retry_after + row.refused_without_retry_after;
            let counts = [row.second, row.due, row.sent, row.acknowledged, refused, row.failed];
            let mut cells: Vec<String> = counts.iter().map(u64::to_string).collect();
            cells.extend(row.acknowledged_p99_us.map(|us| format!("{:.1}", to_f64(us) / 1000.0)));
            table.add_row(cells);
        }
        table.to_string()
    }

    fn render_costs(&self) -> String {
        let mut table = new_table(&["process", "pid", "CPU µs/message", "cores", "RSS MiB", "peak MiB"]);
        let generator = self.generator.iter().map(|usage| ("generator", usage));
        for (name, usage) in self.processes.iter().map(|usage| (usage.name.as_str(), usage)).chain(generator)
        {
            table.add_row([
                name.to_owned(),
                usage.pid.to_string(),
                format!("{:.1}", usage.cpu_us_per_message),
                format!("{:.2}", usage.cores),
                to_mib(usage.rss_bytes),
                to_mib(usage.rss_peak_bytes),
            ]);
        }
        table.to_string()
    }
}

fn to_mib(bytes: u64) -> String {
    format!("{:.1}", to_f64(bytes) / 1_048_576.0)
}

fn new_table(header: &[&str]) -> Table {
    let mut table = Table::new();
    table.load_style(NOTHING).set_header(header);
    table.column_iter_mut().skip(1).for_each(|column| column.set_cell_alignment(CellAlignment::Right));
    table
}

#[cfg(test)]
mod tests {
    use tokio::time::Instant;

    use super::*;
    use crate::load::tally::SendOutcome;

    const MS: Duration = Duration::from_millis(1);

    fn plan(pace: Pace) -> LoadPlan {
        let secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw".to_owned();
        LoadPlan { pace, ..LoadPlan::new("http://127.0.0.1:1/hooks/load", secret.into(), "run-1") }
    }

    /// Returns the report of a thousand messages in ten seconds. The n-th was answered after n milliseconds, except the last ten.
    fn report(pace: Pace, other: SendOutcome) -> LoadReport {
        let start = Instant::now();
        let mut tally = LoadTally::default();
        for n in 1..=1000_u32 {
            let end = if n > 990 { other } else { SendOutcome::Answered(200) };
            let due = start + 5 * MS * n;
            tally.record(end, due, Some(due), due + MS * n);
        }
        let sample = |cpu| Sample {
            pid: 7,
            name: "node".into(),
            cpu: Duration::from_secs(cpu),
            rss_bytes: 1 << 20,
            rss_peak_bytes: 1 << 21,
        };
        let until = start + Duration::from_secs(10);
        let window = Window { start, measured_from: start, until, give_up: until };
        let (before, after, late) = (vec![sample(1)], vec![sample(3)], Latencies::default());
        let measured = Measurements {
            window,
            tally,
            late,
            before,
            after,
            sampled_for: Duration::from_secs(10),
            rss: Vec::new(),
        };
        LoadReport::new(&plan(pace), &measured)
    }

    fn open() -> Pace {
        Pace::Open { rate: 100.0, steps: Vec::new(), spikes: Vec::new() }
    }

    fn near(value: f64, expected: f64) -> bool {
        (value / expected - 1.0).abs() < 0.002
    }

    #[test]
    fn an_open_loop_is_measured_over_its_planned_time_and_a_closed_one_until_its_last_answer() {
        let open = report(open(), SendOutcome::Answered(200));
        assert!(near(open.achieved_per_second, 100.0) && near(open.elapsed_s, 10.0), "{open:?}");
        let closed = report(Pace::Closed, SendOutcome::Answered(200));
        assert!(near(closed.achieved_per_second, 1000.0 / 6.0) && near(closed.elapsed_s, 6.0), "{closed:?}");
    }

    #[test]
    fn percentiles_and_cost_are_told_in_both_forms() {
        let report = report(open(), SendOutcome::Answered(200));
        let latency = report.latency.expect("messages were accepted");
        assert!(near(latency.p50_us, 500e3) && near(latency.p99_us, 990e3), "{latency:?}");
        assert!(near(report.processes[0].cpu_us_per_message, 2000.0), "{:?}", report.processes);
        let json: serde_json::Value = serde_json::from_str(&report.to_json()).expect("JSON");
        assert_eq!(json["statuses"]["200"], 1000);
        let table = report.to_table();
        for part in ["990.", "answered 200", "2000.0", "intended 100/s, achieved 100/s"] {
            assert!(table.contains(part), "{part}:\n{table}");
        }
        assert_eq!(report.warnings, Vec::<String>::new());
    }

    #[test]
    fn what_was_not_accepted_is_warned_of_and_does_not_flatter() {
        for (end, word) in [
            (SendOutcome::Answered(503), "answered 503"),
            (SendOutcome::Deferred(429), "refused with Retry-After"),
            (SendOutcome::Failed(SendFailure::Timeout), "timed out"),
            (SendOutcome::Unsent, "never sent"),
        ] {
            let report = report(open(), end);
            assert_eq!((report.intended, report.acked), (1000, 990));
            assert!(report.latency.expect("some").max_us < 991e3, "{end:?}");
            assert!(near(report.latency_all.expect("some").max_us, 1000e3), "{end:?}");
            assert!(report.warnings.iter().any(|told| told.contains("10 messages")), "{:?}", report.warnings);
            assert!(report.to_table().contains(word), "{word}");
        }
    }
}
