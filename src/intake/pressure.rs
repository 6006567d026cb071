//! Lets accepting go before draining: a sender gives up after seconds, while a request that is stored can wait.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// Senders are pressing if at least this many requests have waited this long for one write.
const WAITING_MIN: usize = 128;
const WAITED_MIN: Duration = Duration::from_millis(20);

/// The time for which the drains then give way.
const LASTS: Duration = Duration::from_millis(100);

/// The time until which the drains of this node give way.
#[derive(Debug, Default)]
pub(crate) struct SenderPressure(Mutex<Option<Instant>>);

impl SenderPressure {
    /// Notes that `requests` were answered together, of which the first has `waited`.
    pub(crate) fn note(&self, requests: usize, waited: Duration) {
        if requests >= WAITING_MIN && waited >= WAITED_MIN {
            *self.0.lock() = Some(Instant::now() + LASTS);
        }
    }

    pub(crate) fn is_high(&self) -> bool {
        self.0.lock().is_some_and(|until| Instant::now() < until)
    }
}
