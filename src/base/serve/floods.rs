//! Slows down a sender that ignores `Retry-After`.
//!
//! Refusing a request costs a good part of accepting it, so senders that try again at once would leave no time for anything else. A
//! connection's first refusal is sent at once. One that follows soon is held back, and nothing more is read from that connection meanwhile.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep};

/// A refusal is held back for at least this many milliseconds.
const HOLD_MS: u64 = 300;

/// Up to this many are added by chance. With equal times, connections would come back in waves.
const JITTER_MS: u64 = 100;

/// The shortest `Retry-After`. A sender that waits for it is never slowed down.
const RETRY_AFTER_MIN: Duration = Duration::from_secs(1);

/// The places for refusals that are held back.
#[derive(Debug)]
pub(super) struct FloodBrake(Semaphore);

impl FloodBrake {
    /// Leaves half of the connections alone: behind a proxy, other senders need them too.
    pub(super) fn new(connections_max: usize) -> Self {
        Self(Semaphore::new((connections_max / 2).min(Semaphore::MAX_PERMITS)))
    }

    /// Waits until a refusal may be sent. `refused_at` has the time of the connection's last one.
    pub(super) async fn hold(&self, refused_at: &Mutex<Option<Instant>>) {
        let last = refused_at.lock().replace(Instant::now());
        if last.is_some_and(|last| last.elapsed() < RETRY_AFTER_MIN)
            && let Ok(_place) = self.0.try_acquire()
        {
            sleep(Duration::from_millis(HOLD_MS + crate::clock::seed() % JITTER_MS)).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_early_retries_are_held_and_only_on_half_of_the_connections() {
        let (brake, one, other) = (FloodBrake::new(2), Mutex::default(), Mutex::default());
        let refuse = async |connection| {
            let began = Instant::now();
            brake.hold(connection).await;
            began.elapsed() >= Duration::from_millis(HOLD_MS)
        };
        for _ in 0..2 {
            assert_eq!((refuse(&one).await, refuse(&other).await), (false, false));
            assert_eq!(tokio::join!(refuse(&one), refuse(&other)), (true, false));
            sleep(RETRY_AFTER_MIN).await;
        }
    }
}
