//! Pauses between attempts that double up to a limit.

use std::time::Duration;

/// An endless series of pauses without jitter. The caller decides when to give up.
#[derive(Debug, Clone)]
pub struct Backoff {
    pause: Duration,
    pause_max: Duration,
}

impl Backoff {
    /// Returns a series that begins with `first` and doubles up to `pause_max`.
    pub const fn new(first: Duration, pause_max: Duration) -> Self {
        Self { pause: first, pause_max }
    }

    /// Returns the next pause.
    pub fn advance(&mut self) -> Duration {
        let pause = self.pause;
        self.pause = pause.saturating_mul(2).min(self.pause_max);
        pause
    }

    /// Sleeps for the next pause, and returns its length.
    pub async fn wait(&mut self) -> Duration {
        let pause = self.advance();
        tokio::time::sleep(pause).await;
        pause
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_double_up_to_the_limit() {
        let mut backoff = Backoff::new(Duration::from_millis(50), Duration::from_millis(300));
        assert_eq!([(); 5].map(|()| backoff.advance().as_millis()), [50, 100, 200, 300, 300]);
    }
}
