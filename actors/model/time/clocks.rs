//! Compares clocks before old data are deleted.
//!
//! If a clock were a year ahead for one minute, everything would look expired, and deletion cannot be undone. So each round of deletion
//! first compares the available clocks. If they disagree, nothing is deleted until a person has confirmed the date.

use std::fmt;
use std::time::Duration;

use crate::time::Timestamp;

/// Clocks that differ by less than this agree. Deleting an hour too early is harmless, and clocks set over the network can jump by minutes.
pub const APART_MAX: Duration = Duration::from_hours(1);

/// Longest downtime of a node that counts as normal: a week off.
pub const PAUSE_MAX: Duration = Duration::from_hours(7 * 24);

/// The readings of all clocks at one moment.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ClockReadings {
    /// The node's own clock, which determines what has expired.
    pub now: Timestamp,
    /// The expected time: the previous reading plus the time elapsed on a monotonic clock. `None` for the first reading after a start.
    pub expected: Option<Timestamp>,
    /// The time at which the clocks last agreed, or the newest record was written, before the node started. `None` in a new store.
    pub last_known: Option<Timestamp>,
    /// The clock of the store, if it runs on another machine.
    pub store: Option<Timestamp>,
}

/// A disagreement between clocks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClockMismatch {
    /// The node's clock was changed while the node ran.
    Jumped {
        /// The reading.
        now: Timestamp,
        /// The expected reading.
        expected: Timestamp,
    },
    /// The node and the store disagree.
    Store {
        /// The node's clock.
        now: Timestamp,
        /// The store's clock.
        store: Timestamp,
    },
    /// The store was last used long ago: either the node was off for that time, or its clock is ahead.
    LongPause {
        /// The node's clock.
        now: Timestamp,
        /// The time at which the store was last used.
        last_known: Timestamp,
    },
    /// The store was last used in the future: either the clock was ahead then, or it is behind now.
    Backwards {
        /// The node's clock.
        now: Timestamp,
        /// The time of the last use.
        last_known: Timestamp,
    },
}

impl fmt::Display for ClockMismatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Jumped { now, expected } => {
                write!(f, "the node's clock was set from {expected} to {now} while the node ran")
            }
            Self::Store { now, store } => write!(f, "the node's clock says {now}, and the store's {store}"),
            Self::LongPause { now, last_known } => write!(
                f,
                "the store was last in use at {last_known}, and the node's clock says {now}: was it off for so long?"
            ),
            Self::Backwards { now, last_known } => {
                write!(f, "the store was last in use at {last_known}, and the node's clock says only {now}")
            }
        }
    }
}

/// Compares all clocks.
///
/// # Errors
/// The first disagreement. No expired data may be deleted then.
pub fn compare(clocks: &ClockReadings) -> Result<(), ClockMismatch> {
    let ClockReadings { now, expected, last_known, store } = *clocks;
    let apart = |other: Timestamp| now.since(other).max(other.since(now)) > APART_MAX;
    if let Some(expected) = expected.filter(|expected| apart(*expected)) {
        return Err(ClockMismatch::Jumped { now, expected });
    }
    if let Some(store) = store.filter(|store| apart(*store)) {
        return Err(ClockMismatch::Store { now, store });
    }
    // While the node runs, the comparison with the expected time is more precise.
    match last_known.filter(|_| expected.is_none()) {
        Some(last_known) if now.since(last_known) > PAUSE_MAX => {
            Err(ClockMismatch::LongPause { now, last_known })
        }
        Some(last_known) if last_known.since(now) > APART_MAX => {
            Err(ClockMismatch::Backwards { now, last_known })
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clocks_that_disagree_are_told_apart_from_an_ordinary_day() {
        const HOUR: i64 = 3_600_000;
        const DAY: i64 = 24 * HOUR;
        let noon = 1_795_000_000_000;
        // In milliseconds from noon: expected, last known, the store's clock.
        let clocks = |expected: Option<i64>, last_known: Option<i64>, store: Option<i64>| ClockReadings {
            now: Timestamp(noon),
            expected: expected.map(|ms| Timestamp(noon + ms)),
            last_known: last_known.map(|ms| Timestamp(noon + ms)),
            store: store.map(|ms| Timestamp(noon + ms)),
        };
        for (what, clocks, said) in [
            ("a new store", clocks(None, None, None), None),
            ("a restart", clocks(None, Some(-60_000), None), None),
            ("a week off", clocks(None, Some(-7 * DAY), None), None),
            ("a year off", clocks(None, Some(-365 * DAY), None), Some("was it off for so long?")),
            ("a start with a clock behind", clocks(None, Some(401 * DAY), None), Some("says only")),
            ("an ordinary minute", clocks(Some(0), Some(-60_000), None), None),
            ("a correction by the network", clocks(Some(-30 * 60_000), None, None), None),
            ("401 days ahead", clocks(Some(-401 * DAY), Some(-401 * DAY), None), Some("was set from")),
            ("and back again", clocks(Some(401 * DAY), None, None), Some("was set from")),
            ("a run of a month without a note", clocks(Some(0), Some(-30 * DAY), None), None),
            ("a store of the same time", clocks(Some(0), None, Some(900)), None),
            ("a store two hours behind", clocks(Some(0), None, Some(-2 * HOUR)), Some("and the store's")),
            ("a store two days ahead", clocks(None, None, Some(2 * DAY)), Some("and the store's")),
        ] {
            let found = compare(&clocks).err().map(|disagreement| disagreement.to_string());
            match said {
                None => assert_eq!(found, None, "{what}"),
                Some(said) => {
                    assert!(found.as_ref().is_some_and(|text| text.contains(said)), "{what}: {found:?}");
                }
            }
        }
    }
}
