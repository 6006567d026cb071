//! Reports a slow disk, so that its stalls are not taken for the node's.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use super::catalog::DISK_STALLED;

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
