//! Budgets for expressions: limits on steps and on allocated bytes.
//!
//! Senders control the data that expressions process, and 87 KB of it could keep a node busy for a minute. Therefore each evaluation has a
//! budget, and so has all work for one message. Steps are counted instead of time, so the same input stops at the same step on every
//! machine.
//!
//! The counters are thread-local, because everything that works on data charges them, however deep it is called. [`Budget::enforce`] sets and
//! restores them; nothing else reads them.

use std::cell::Cell;
use std::fmt;

/// A limit on computation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Budget {
    /// Steps: about one for each operator, name and call evaluated in a loop, and one for every eight values compared.
    pub steps: i64,
    /// Bytes allocated for texts and lists, including temporary ones.
    pub bytes: i64,
}

impl Budget {
    /// The budget of one expression.
    pub const EVALUATION: Self = Self { steps: 2_000_000, bytes: 16 << 20 };
    /// The budget of all expressions evaluated for one message, in a mapping or a transition.
    pub const MESSAGE: Self = Self::EVALUATION.times(2);
    /// The budget of all messages in one request, or processed in one decision.
    pub const TOGETHER: Self = Self::EVALUATION.times(4);

    const UNBOUNDED: Self = Self { steps: i64::MAX, bytes: i64::MAX };

    const fn times(self, n: i64) -> Self {
        Self { steps: self.steps * n, bytes: self.bytes * n }
    }

    /// Runs `work` within this budget, and within what is left of the enclosing one.
    pub fn enforce<T>(self, work: impl FnOnce() -> T) -> T {
        self.measure(work).0
    }

    /// Does the same as [`Budget::enforce`], and also returns the number of steps taken.
    pub fn measure<T>(self, work: impl FnOnce() -> T) -> (T, i64) {
        let meter = BudgetGuard::start(self);
        let done = work();
        (done, meter.given.steps - LEFT.get().steps)
    }
}

/// The part of a budget that was exceeded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BudgetOverrun {
    /// The number of steps.
    Steps,
    /// The allocated bytes.
    Bytes,
}

impl fmt::Display for BudgetOverrun {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Steps => "it takes too many steps on this data",
            Self::Bytes => "it takes too much memory on this data",
        })
    }
}

thread_local! {
    /// The remaining budget; negative once it is exceeded.
    static LEFT: Cell<Budget> = const { Cell::new(Budget::UNBOUNDED) };
}

/// Applies a budget until it is dropped.
#[derive(Debug)]
pub struct BudgetGuard {
    around: Budget,
    given: Budget,
}

impl BudgetGuard {
    /// Starts a budget.
    #[inline]
    pub fn start(budget: Budget) -> Self {
        let around = LEFT.get();
        let given = Budget { steps: budget.steps.min(around.steps), bytes: budget.bytes.min(around.bytes) };
        LEFT.set(given);
        Self { around, given }
    }
}

impl Drop for BudgetGuard {
    #[inline]
    fn drop(&mut self) {
        let left = LEFT.get();
        LEFT.set(Budget {
            steps: self.around.steps.saturating_sub(self.given.steps - left.steps),
            bytes: self.around.bytes.saturating_sub(self.given.bytes - left.bytes),
        });
    }
}

/// Counts steps. Returns false if the budget is exceeded; the caller must then stop.
#[inline]
pub fn take_steps(steps: usize) -> bool {
    let mut left = LEFT.get();
    left.steps = left.steps.saturating_sub(i64::try_from(steps).unwrap_or(i64::MAX)).max(-1);
    LEFT.set(left);
    left.steps >= 0
}

/// Counts bytes before they are allocated. Returns false if the budget is exceeded; the caller must then not allocate them.
#[inline]
pub fn take_bytes(bytes: usize) -> bool {
    let mut left = LEFT.get();
    left.bytes = left.bytes.saturating_sub(i64::try_from(bytes).unwrap_or(i64::MAX)).max(-1);
    LEFT.set(left);
    left.bytes >= 0
}

/// Returns the part of the budget that is exceeded, if any.
#[inline]
pub fn find_overrun() -> Option<BudgetOverrun> {
    let left = LEFT.get();
    if left.steps < 0 {
        Some(BudgetOverrun::Steps)
    } else if left.bytes < 0 {
        Some(BudgetOverrun::Bytes)
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SMALL: Budget = Budget { steps: 10, bytes: 10 };

    #[test]
    fn what_is_done_inside_counts_outside_too() {
        Budget { steps: 15, bytes: 15 }.enforce(|| {
            SMALL.enforce(|| assert!(take_steps(10)));
            SMALL.enforce(|| {
                assert!(take_steps(5));
                assert!(!take_steps(1), "only five of the outer budget were left");
            });
            assert_eq!(find_overrun(), Some(BudgetOverrun::Steps));
        });
        assert_eq!(find_overrun(), None, "the next message has a budget of its own");
    }

    #[test]
    fn a_budget_that_is_used_up_leaves_the_rest_of_the_one_around_it() {
        Budget { steps: 100, bytes: 100 }.enforce(|| {
            SMALL.enforce(|| assert!(!take_bytes(usize::MAX)));
            assert_eq!(find_overrun(), None);
            assert!(take_bytes(80));
        });
    }
}
