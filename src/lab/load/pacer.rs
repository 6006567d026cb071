//! Keeps the schedule: puts each message on the queue when it is due. It has its own thread, because the runtime's timer has a
//! resolution of a millisecond, and because the connections must not delay it.

use std::fs;
use std::thread;
use std::time::Duration;

use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

use super::tally::Latencies;

/// Messages that follow each other more closely than this, above 5,000 a second, leave in groups: waking two threads for each would
/// cost more than sending it.
const GAP_MIN: Duration = Duration::from_micros(200);

/// The time between two such groups. The delay is part of the messages' latency.
const GROUP_EVERY: Duration = Duration::from_millis(1);

/// A message that is due.
#[derive(Debug, Clone, Copy)]
pub(super) struct DueMessage {
    /// Its index in the run.
    pub place: u64,
    /// The time at which it should be sent.
    pub at: Instant,
    /// True if it is measured; false during the warm-up.
    pub is_measured: bool,
}

/// The times of a run.
#[derive(Debug, Clone, Copy)]
pub(super) struct Window {
    /// The first message is due.
    pub start: Instant,
    /// The measurement starts.
    pub measured_from: Instant,
    /// No message is due any more.
    pub until: Instant,
    /// Messages not sent by now are given up.
    pub give_up: Instant,
}

/// Puts messages on the queue at `times`, offsets from the start in ascending order. Returns how late each was. Ends early if the
/// run is dropped.
pub(super) fn pace(
    times: impl Iterator<Item = Duration>,
    window: Window,
    queue: &mpsc::UnboundedSender<DueMessage>,
    go: &watch::Receiver<Option<Window>>,
) -> Latencies {
    sleep_precisely();
    let mut late = Latencies::default();
    let (mut pause_until, mut previous) = (window.start, window.start);
    for (place, time) in (0..).zip(times) {
        let at = window.start + time;
        let mut now = Instant::now();
        if now < at {
            // Counted from the planned end of the last pause, so that waking late does not delay the next message too.
            let wake_at = if at - previous < GAP_MIN { at.max(pause_until) } else { at };
            (now, pause_until) = (wait_until(wake_at), wake_at + GROUP_EVERY);
        }
        previous = at;
        let is_measured = at >= window.measured_from;
        if is_measured {
            late.record(now - at);
        }
        if go.has_changed().is_err() || queue.send(DueMessage { place, at, is_measured }).is_err() {
            break;
        }
    }
    late
}

/// Waits until `at` and returns the current time. Returns at once if `at` has passed: late messages are sent without a pause, and
/// their latency still counts from `at`.
fn wait_until(at: Instant) -> Instant {
    loop {
        let now = Instant::now();
        match at.checked_duration_since(now) {
            Some(left) if !left.is_zero() => thread::sleep(left),
            _ => return now,
        }
    }
}

/// Asks Linux to wake this thread without the usual timer slack of 50 microseconds, which would delay every message.
fn sleep_precisely() {
    if let Ok(thread) = fs::read_link("/proc/thread-self")
        && let Some(id) = thread.file_name()
    {
        let _ = fs::write(format!("/proc/{}/timerslack_ns", id.to_string_lossy()), "1");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn window(start: Instant) -> Window {
        Window { start, measured_from: start + Duration::from_millis(5), until: start, give_up: start }
    }

    #[test]
    fn every_message_is_due_at_its_time_even_if_nobody_takes_any() {
        let (queue, mut taken) = mpsc::unbounded_channel();
        let (_go, begun) = watch::channel(None);
        let start = Instant::now();
        let times = || (0..20).map(Duration::from_millis);
        let late = pace(times(), window(start), &queue, &begun);
        drop(queue);
        let mut due = std::iter::from_fn(|| taken.blocking_recv());
        for (place, time) in (0..).zip(times()) {
            let due = due.next().expect("all are due");
            assert_eq!((due.place, due.at, due.is_measured), (place, start + time, place >= 5));
            assert!(Instant::now() >= due.at);
        }
        assert!(due.next().is_none());
        assert!(late.percentiles().is_some());
    }

    #[test]
    fn what_is_behind_the_schedule_keeps_its_intended_time() {
        let (queue, mut taken) = mpsc::unbounded_channel();
        let (_go, begun) = watch::channel(None);
        let start = Instant::now().checked_sub(Duration::from_secs(1)).expect("the machine runs for longer");
        let late = pace([Duration::from_millis(9)].into_iter(), window(start), &queue, &begun);
        assert_eq!(taken.blocking_recv().map(|due| due.at), Some(start + Duration::from_millis(9)));
        assert!(late.percentiles().is_some_and(|late| late.p50_us > 900e3));
    }

    #[test]
    fn it_ends_when_the_run_was_dropped() {
        let (queue, mut taken) = mpsc::unbounded_channel();
        let (go, begun) = watch::channel(None);
        drop(go);
        pace((0..).map(Duration::from_millis), window(Instant::now()), &queue, &begun);
        assert!(taken.try_recv().is_err());
    }
}
