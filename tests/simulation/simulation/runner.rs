//! Runs seeds on all cores and reports the results.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use super::chance::TraceLevel;

/// The result of a run.
#[derive(Debug)]
pub(crate) struct Report {
    pub(crate) seed: u64,
    /// The violation, if there was one.
    pub(crate) violation: Option<String>,
    pub(crate) hash: u64,
    /// The trace, or its last lines.
    pub(crate) lines: Vec<String>,
    pub(crate) counts: BTreeMap<&'static str, u64>,
    /// The run's duration in simulated time.
    pub(crate) lasted: Duration,
}

/// The runs of a simulation.
pub(crate) struct Runs<B: 'static> {
    /// The test program, to say how to repeat a seed.
    pub(crate) test: &'static str,
    /// The default number of seeds.
    pub(crate) seeds: u64,
    /// The number of seeds for `SIM_SEEDS=full`.
    pub(crate) seeds_full: u64,
    /// The first seed.
    pub(crate) first: u64,
    /// Runs one seed.
    pub(crate) run: fn(u64, Option<B>, TraceLevel) -> Report,
}

fn setting(name: &str) -> Option<u64> {
    let text = std::env::var(name).ok()?;
    Some(text.parse().unwrap_or_else(|_| panic!("{name}={text} is not a number")))
}

/// Returns the number of seeds that `SIM_SEEDS` asks for. It is a number, or `full`.
pub(crate) fn count_seeds(usual: u64, full: u64) -> u64 {
    if std::env::var("SIM_SEEDS").is_ok_and(|text| text == "full") {
        return full;
    }
    setting("SIM_SEEDS").unwrap_or(usual)
}

fn on_every_core(work: impl Fn() + Sync) {
    let threads = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    std::thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(&work);
        }
    });
}

impl<B: Copy + Debug + Send + Sync + 'static> Runs<B> {
    /// Runs `count` seeds from `first` on, or until `stop` returns true.
    fn all(
        &self,
        first: u64,
        count: u64,
        show: TraceLevel,
        stop: impl Fn(&Report) -> bool + Sync,
    ) -> Vec<Report> {
        let (next, end) = (AtomicU64::new(first), AtomicU64::new(first + count));
        let reports = Mutex::new(Vec::new());
        on_every_core(|| {
            loop {
                let seed = next.fetch_add(1, Ordering::Relaxed);
                if seed >= end.load(Ordering::Relaxed) {
                    return;
                }
                let report = (self.run)(seed, None, show);
                if stop(&report) {
                    end.store(0, Ordering::Relaxed);
                }
                reports.lock().unwrap().push(report);
            }
        });
        let mut reports = reports.into_inner().unwrap();
        reports.sort_by_key(|report| report.seed);
        reports
    }

    fn describe_failure(&self, report: &Report) -> String {
        let Report { seed, violation, lines, .. } = report;
        let (lines, test) = (lines.join("\n"), self.test);
        format!(
            "{lines}\n\nseed {seed} fails: {}\nrepeat it with: SIM_SEED={seed} cargo test --workspace --test {test} every_seed -- --nocapture",
            violation.as_deref().unwrap_or_default()
        )
    }

    /// Runs the seeds that the environment asks for.
    pub(crate) fn keep_every_promise(&self) {
        if let Some(seed) = setting("SIM_SEED") {
            let report = (self.run)(seed, None, TraceLevel::Live);
            assert!(report.violation.is_none(), "{}", self.describe_failure(&report));
            return;
        }
        let first = setting("SIM_FIRST").unwrap_or(self.first);
        self.check_seeds(first, count_seeds(self.seeds, self.seeds_full), &[]);
    }

    /// Checks that every event in `happens` occurs. The seeds are fixed, because others may miss a rare event.
    pub(crate) fn cause_every_event(&self, happens: &[&str]) {
        self.check_seeds(self.first, self.seeds_full, happens);
    }

    fn check_seeds(&self, first: u64, count: u64, happens: &[&str]) {
        #[expect(
            clippy::disallowed_methods,
            reason = "how fast a simulation runs is measured by the machine"
        )]
        let began = Instant::now();
        let reports = self.all(first, count, TraceLevel::Tail, |report| report.violation.is_some());
        let mut counts: BTreeMap<&str, u64> = BTreeMap::new();
        for report in &reports {
            report.counts.iter().for_each(|(what, times)| *counts.entry(what).or_default() += times);
        }
        let lasted: Duration = reports.iter().map(|report| report.lasted).sum();
        println!(
            "{} seeds, {:.1} simulated hours in {:.0} s",
            reports.len(),
            lasted.as_secs_f64() / 3600.0,
            began.elapsed().as_secs_f64()
        );
        for (what, times) in &counts {
            println!("{times:>9} {what}");
        }
        if let Some(report) = reports.iter().find(|report| report.violation.is_some()) {
            panic!("{}", self.describe_failure(report));
        }
        let missing: Vec<_> = happens.iter().filter(|what| !counts.contains_key(*what)).collect();
        assert!(missing.is_empty(), "in {count} seeds these never happen: {missing:?}");
    }

    /// Checks that running a seed twice gives the same trace.
    pub(crate) fn give_the_same_trace_twice(&self) {
        let (first, count) = (
            setting("SIM_FIRST").unwrap_or(self.first),
            count_seeds(self.seeds, self.seeds_full).div_ceil(10),
        );
        let all = || self.all(first, count, TraceLevel::All, |_| false);
        for (one, other) in all().iter().zip(&all()) {
            let seed = one.seed;
            if let Some(place) = one.lines.iter().zip(&other.lines).position(|(one, other)| one != other) {
                let before = one.lines[place.saturating_sub(30)..place].join("\n");
                panic!(
                    "seed {seed}: after\n{before}\ncomes\n{}\nand\n{}",
                    one.lines[place], other.lines[place]
                );
            }
            assert_eq!(one.hash, other.hash, "seed {seed}: one trace is longer");
        }
    }

    /// Checks that each of `bugs` is found in `within` seeds, starting at its `first` seed or at `SIM_BUGS_FIRST`.
    pub(crate) fn find_every(&self, bugs: &[B], first: impl Fn(B) -> u64 + Sync, within: u64) {
        let next = AtomicUsize::new(0);
        let missed = Mutex::new(Vec::new());
        on_every_core(|| {
            while let Some(bug) = bugs.get(next.fetch_add(1, Ordering::Relaxed)) {
                let from = setting("SIM_BUGS_FIRST").unwrap_or_else(|| first(*bug));
                let found = (from..from + within)
                    .map(|seed| (self.run)(seed, Some(*bug), TraceLevel::Tail))
                    .find_map(|report| Some((report.seed, report.violation?)));
                match found {
                    Some((seed, how)) => println!("{bug:?} is found by seed {seed}: {how}"),
                    None => missed.lock().unwrap().push(*bug),
                }
            }
        });
        let missed = missed.into_inner().unwrap();
        assert!(missed.is_empty(), "{within} seeds do not find {missed:?}");
    }
}
