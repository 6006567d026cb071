//! Measures the disk: its free part, its spools, and its stalls, so that those are not taken for the node's.

use std::time::Duration;

use parking_lot::Mutex;
use syncline_model::time::Timestamp;
use tokio::time::Instant;

use super::catalog::{DISK_STALLED, SPOOL_BYTES, SPOOL_LIMIT, SPOOL_OLDEST, SPOOL_REQUESTS};
use crate::intake::SpoolLevel;

/// A flush that takes this long is a stall. Even a spinning disk needs only a tenth of it.
const STALL: Duration = Duration::from_millis(100);

/// The least time between two warnings.
const WARNING_INTERVAL: Duration = Duration::from_mins(1);

/// Records a flush of the embedded store's log, if it was slow.
pub fn record_flush(took: Duration) {
    static WARNED_AT: Mutex<Option<Instant>> = Mutex::new(None);
    if took < STALL {
        return;
    }
    DISK_STALLED.record(&[], took);
    let mut warned_at = WARNED_AT.lock();
    if warned_at.is_none_or(|at| at.elapsed() >= WARNING_INTERVAL) {
        *warned_at = Some(Instant::now());
        tracing::warn!(?took, "slow disk: all messages waited for a flush; see syncline_disk_stall_seconds");
    }
}

/// Sets the gauges of a spool.
#[expect(clippy::cast_precision_loss, reason = "the numbers are far below 2^53")]
pub fn record_spool(level: &SpoolLevel, now: Timestamp) {
    let source = &[&*level.source];
    SPOOL_REQUESTS.set(source, level.requests as f64);
    SPOOL_OLDEST.set(source, level.oldest.map_or(0.0, |oldest| now.since(oldest).as_secs_f64()));
    SPOOL_BYTES.set(source, level.bytes as f64);
    SPOOL_LIMIT.set(source, level.bytes_max as f64);
}

/// Returns the size of the disk on which `path` lies and its free part, in bytes; `None` if it does not tell them.
pub fn measure_disk(path: &std::path::Path) -> Option<(u64, u64)> {
    let disk = rustix::fs::statvfs(path).ok().filter(|disk| disk.f_blocks > 0)?;
    Some((disk.f_blocks.saturating_mul(disk.f_frsize), disk.f_bavail.saturating_mul(disk.f_frsize)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::telemetry::scrape::{Scrape, TopView};
    use crate::telemetry::{GaugeSnapshot, Metrics};

    #[test]
    fn top_shows_the_time_of_slow_flushes_only() {
        let metrics = Metrics::local();
        let scrape = || Scrape::parse(&metrics.render(&GaugeSnapshot::default())).unwrap();
        let before = scrape();
        metrics.record_during(|| [1, 99, 250, 500].map(|ms| record_flush(Duration::from_millis(ms))));
        let view = TopView::compare(&before, &scrape(), Duration::from_secs(2));
        assert_eq!(view.disk_stalled_seconds.to_string(), "0.75");
    }
}
