//! Limits a source to one mapping at a time while its mappings are expensive.
//!
//! A message that uses up its budget occupies a core for a moment. One is harmless, but a sender of many would occupy every core. After
//! such a message, the messages of its source are mapped one at a time, and each expensive one is followed by a pause as long as it took,
//! until one is cheap again.

use std::sync::atomic::{AtomicBool, Ordering};

use syncline_model::budget::Budget;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep};

/// A message that takes this many steps is expensive: one of its expressions may have used up its budget.
const EXPENSIVE: i64 = Budget::EVALUATION.steps;

/// Serializes the mapping of one source's requests while it is expensive.
#[derive(Debug, Default)]
pub(crate) struct MappingLimiter {
    /// True if the last message was expensive.
    is_expensive: AtomicBool,
    turn: Mutex<()>,
}

impl MappingLimiter {
    /// Runs `work` for one request, waiting for others of the source if they are expensive.
    pub(crate) async fn run<T>(&self, work: impl FnOnce() -> T) -> T {
        if self.is_expensive.load(Ordering::Relaxed) {
            // Boxed: a request's future is as large as its largest branch.
            return Box::pin(self.run_exclusively(work)).await;
        }
        self.measure(work)
    }

    async fn run_exclusively<T>(&self, work: impl FnOnce() -> T) -> T {
        let _turn = self.turn.lock().await;
        let started_at = Instant::now();
        let done = self.measure(work);
        if self.is_expensive.load(Ordering::Relaxed) {
            sleep(started_at.elapsed()).await;
        }
        done
    }

    fn measure<T>(&self, work: impl FnOnce() -> T) -> T {
        let (done, steps) = Budget::TOGETHER.measure(work);
        let is_expensive = steps >= EXPENSIVE;
        if is_expensive != self.is_expensive.load(Ordering::Relaxed) {
            self.is_expensive.store(is_expensive, Ordering::Relaxed);
        }
        done
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use syncline_expr::{Expr, Names, Scope};
    use syncline_model::value::Value;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn after_a_hard_message_the_next_wait_for_each_other() {
        let (turns, list) = (MappingLimiter::default(), Value::list((0..5_000).map(Value::Int)));
        let hard = Expr::compile("list.exists(a, list.exists(b, b == a + 9999))", &Names::new(["list"]))
            .expect("compiles");
        let bomb = || assert!(hard.eval(&Scope::new().with("list", &list)).is_err());
        turns.run(bomb).await;
        let taken = turns.turn.lock().await;
        let waits = tokio::time::timeout(Duration::from_secs(1), turns.run(|| ())).await;
        assert!(waits.is_err(), "another has its turn");
        drop(taken);
        turns.run(|| ()).await;
        let _taken = turns.turn.lock().await;
        turns.run(|| ()).await;
    }
}
