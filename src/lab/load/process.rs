//! Processor time and memory of local processes, from Linux' `/proc` (proc(5)).

use std::fs;
use std::process::Command;
use std::time::Duration;

use serde::Serialize;

/// Clock ticks per second if `getconf CLK_TCK` fails: the value of Linux on every common architecture.
const TICKS_PER_SECOND: u64 = 100;

/// The use of one process at one moment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Sample {
    /// The process id.
    pub pid: u32,
    /// The name of its program, at most 15 bytes.
    pub name: String,
    /// User and system time of all its threads since its start, in steps of a tick (10 ms).
    pub cpu: Duration,
    /// Current memory, in bytes.
    pub rss_bytes: u64,
    /// Highest memory so far, in bytes.
    pub rss_peak_bytes: u64,
}

/// The use of one process during the measurement.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Usage {
    /// The process id.
    pub pid: u32,
    /// The name of its program.
    pub name: String,
    /// Processor time, in seconds.
    pub cpu_s: f64,
    /// Processor time per message that was answered or failed, in microseconds.
    pub cpu_us_per_message: f64,
    /// Processors in use, on average.
    pub cores: f64,
    /// Memory at the end, in bytes.
    pub rss_bytes: u64,
    /// Highest memory ever, in bytes.
    pub rss_peak_bytes: u64,
}

/// Samples processes.
#[derive(Debug)]
pub(super) struct ProcessSampler {
    pids: Vec<u32>,
    ticks_per_second: u64,
}

impl ProcessSampler {
    /// Returns a meter for these processes.
    pub(super) fn new(pids: Vec<u32>) -> Self {
        let asked = Command::new("getconf").arg("CLK_TCK").output().ok();
        let ticks = asked.and_then(|output| String::from_utf8(output.stdout).ok()?.trim().parse().ok());
        Self { pids, ticks_per_second: ticks.filter(|ticks| *ticks > 0).unwrap_or(TICKS_PER_SECOND) }
    }

    /// Samples all processes. Leaves out those that have ended.
    pub(super) fn sample_all(&self) -> Vec<Sample> {
        self.pids.iter().filter_map(|pid| self.sample(*pid)).collect()
    }

    /// Returns the first process that does not exist.
    pub(super) fn find_missing(&self) -> Option<u32> {
        self.pids.iter().copied().find(|pid| self.sample(*pid).is_none())
    }

    fn sample(&self, pid: u32) -> Option<Sample> {
        let file = |name| fs::read_to_string(format!("/proc/{pid}/{name}")).ok();
        let (name, ticks) = parse_stat(&file("stat")?)?;
        let status = file("status")?;
        let cpu = Duration::from_millis(ticks.saturating_mul(1000) / self.ticks_per_second);
        let [rss_bytes, rss_peak_bytes] =
            ["VmRSS:", "VmHWM:"].map(|key| parse_bytes(&status, key).unwrap_or(0));
        Some(Sample { pid, name, cpu, rss_bytes, rss_peak_bytes })
    }
}

/// Returns the use between two samples of a process, which handled `messages` messages in `elapsed`.
pub(super) fn compute_usage(before: &Sample, after: &Sample, messages: u64, elapsed: Duration) -> Usage {
    let cpu = after.cpu.saturating_sub(before.cpu);
    Usage {
        pid: after.pid,
        name: after.name.clone(),
        cpu_s: cpu.as_secs_f64(),
        cpu_us_per_message: super::ratio(cpu.as_secs_f64() * 1e6, super::to_f64(messages)),
        cores: super::ratio(cpu.as_secs_f64(), elapsed.as_secs_f64()),
        rss_bytes: after.rss_bytes,
        rss_peak_bytes: after.rss_peak_bytes,
    }
}

/// Returns the number of files that this process may have open, or `None` if it is unlimited or unknown.
pub(super) fn read_open_files_max() -> Option<usize> {
    parse_open_files_max(&fs::read_to_string("/proc/self/limits").ok()?)
}

/// Parses the soft limit of open files from `/proc/PID/limits`.
fn parse_open_files_max(limits: &str) -> Option<usize> {
    let line = limits.lines().find_map(|line| line.strip_prefix("Max open files"))?;
    line.split_ascii_whitespace().next()?.parse().ok()
}

/// Parses name and processor time, in ticks, from `/proc/PID/stat`. The name is in parentheses and may contain spaces and
/// parentheses itself. User and system time are fields 14 and 15, counted from 1.
fn parse_stat(stat: &str) -> Option<(String, u64)> {
    let (_, rest) = stat.split_once('(')?;
    let (name, fields) = rest.rsplit_once(')')?;
    let mut times = fields.split_ascii_whitespace().skip(11).map(str::parse::<u64>);
    let (user, system) = (times.next()?.ok()?, times.next()?.ok()?);
    Some((name.to_owned(), user.saturating_add(system)))
}

/// Parses a line of `/proc/PID/status`, e.g. `VmRSS:     2184 kB`, into bytes.
fn parse_bytes(status: &str, key: &str) -> Option<u64> {
    let line = status.lines().find_map(|line| line.strip_prefix(key))?;
    line.trim().strip_suffix("kB")?.trim().parse::<u64>().ok()?.checked_mul(1024)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_times_are_found_behind_a_name_with_parentheses() {
        let stat = "71 (a) b (c) S 1 2 3 4 5 6 7 8 9 10 1234 56 17 18 20 0 4 0 100 0 0";
        assert_eq!(parse_stat(stat), Some(("a) b (c".to_owned(), 1290)));
        assert_eq!(parse_stat("71 (cut off) S 1 2"), None);
    }

    #[test]
    fn the_limit_of_open_files_is_the_soft_one() {
        let limits = "Max processes   63000   63000   processes\nMax open files   1024   524288   files\n";
        assert_eq!(parse_open_files_max(limits), Some(1024));
        assert_eq!(parse_open_files_max("Max open files   unlimited   unlimited   files\n"), None);
    }

    #[test]
    fn memory_is_told_in_bytes() {
        let status = "Name:\tx\nVmHWM:\t    4096 kB\nVmRSS:\t    2184 kB\n";
        assert_eq!(
            [parse_bytes(status, "VmRSS:"), parse_bytes(status, "VmHWM:")],
            [Some(2_236_416), Some(4_194_304)]
        );
        assert_eq!(parse_bytes("Name:\tkthreadd\n", "VmRSS:"), None);
    }

    #[test]
    fn this_process_is_there_and_process_zero_is_not() {
        let own = std::process::id();
        let meter = ProcessSampler::new(vec![own, 0]);
        let samples = meter.sample_all();
        assert_eq!(samples.iter().map(|sample| sample.pid).collect::<Vec<_>>(), [own]);
        assert!(samples[0].rss_bytes > 0 && samples[0].rss_peak_bytes >= samples[0].rss_bytes);
        assert_eq!(meter.find_missing(), Some(0));
    }

    #[test]
    fn cost_is_the_difference_per_message() {
        let at = |ms| Sample {
            pid: 1,
            name: "node".into(),
            cpu: Duration::from_millis(ms),
            rss_bytes: 1,
            rss_peak_bytes: 2,
        };
        let usage = compute_usage(&at(500), &at(2500), 100_000, Duration::from_secs(4));
        assert!(
            (usage.cpu_us_per_message - 20.0).abs() < 1e-9 && (usage.cores - 0.5).abs() < 1e-9,
            "{usage:?}"
        );
    }
}
