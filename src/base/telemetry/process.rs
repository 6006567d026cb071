//! The CPU time and memory of this process, under the names that all client libraries of Prometheus use.
//!
//! They are written as text, because the recorder's counters cannot hold fractions of a second.

use std::fmt::Write as _;

use rustix::time::{ClockId, clock_gettime};

/// The gauges of memory: the field in `/proc/self/status`, the metric, and its help text.
const MEMORY: [(&str, &str, &str); 2] = [
    ("VmRSS:", "process_resident_memory_bytes", "Resident memory of the process"),
    ("VmSize:", "process_virtual_memory_bytes", "Virtual memory of the process"),
];

/// Renders the metrics of this process in the text format of Prometheus. Only Linux reports the memory.
pub fn render_process_metrics() -> String {
    let cpu = clock_gettime(ClockId::ProcessCPUTime);
    let mut text = format!(
        "# HELP process_cpu_seconds_total User and system CPU time of the process\n\
         # TYPE process_cpu_seconds_total counter\n\
         process_cpu_seconds_total {}.{:09}\n",
        cpu.tv_sec, cpu.tv_nsec
    );
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    for (field, name, help) in MEMORY {
        if let Some(bytes) = parse_size(&status, field) {
            let _ = writeln!(text, "# HELP {name} {help}\n# TYPE {name} gauge\n{name} {bytes}");
        }
    }
    text
}

/// Returns the CPU time of this process in milliseconds, and its resident memory in bytes if the system reports that.
#[doc(hidden)]
pub fn measure_process() -> (u64, Option<u64>) {
    let cpu = clock_gettime(ClockId::ProcessCPUTime);
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    (
        u64::try_from(cpu.tv_sec * 1_000 + cpu.tv_nsec / 1_000_000).unwrap_or(0),
        parse_size(&status, MEMORY[0].0),
    )
}

/// Returns the bytes in a line such as `VmRSS:  2048 kB`.
fn parse_size(status: &str, field: &str) -> Option<u64> {
    let size = status.lines().find_map(|line| line.strip_prefix(field))?;
    size.trim().strip_suffix(" kB")?.parse::<u64>().ok()?.checked_mul(1_024)
}
