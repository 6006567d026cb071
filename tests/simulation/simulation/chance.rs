//! Randomness and traces. All randomness comes from the seed, and the trace is hashed so that two runs can be
//! compared.

use std::collections::{BTreeMap, VecDeque};
use std::io::Write as _;
use std::time::Duration;

/// How much of a trace is kept and shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TraceLevel {
    /// The last lines are kept.
    Tail,
    /// All lines are kept.
    All,
    /// Every line is printed at once.
    Live,
}

/// Lines of a trace that are kept to be shown when a seed fails.
const TAIL: usize = 80;

/// A seeded random number generator (splitmix64; Steele, Lea and Flood, 2014).
#[derive(Debug, Clone)]
pub(crate) struct Chance(u64);

impl Chance {
    /// Creates a separate stream for each `use_of`, so that an extra draw in one place does not affect
    /// another.
    pub(crate) fn new(seed: u64, use_of: &str) -> Self {
        Self(fnv(fnv(FNV, &seed.to_le_bytes()), use_of.as_bytes()))
    }

    /// A number below `end`.
    pub(crate) fn below(&mut self, end: u64) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (mixed ^ (mixed >> 31)) % end
    }

    /// Returns a number from `from` to `to`, inclusive.
    pub(crate) fn within(&mut self, from: u64, to: u64) -> u64 {
        from + self.below(to - from + 1)
    }

    /// Returns true with a probability of `rate` per thousand.
    pub(crate) fn per_mille(&mut self, rate: u64) -> bool {
        self.below(1000) < rate
    }

    /// A time from `from` to `to` milliseconds.
    pub(crate) fn millis(&mut self, from: u64, to: u64) -> Duration {
        Duration::from_millis(self.within(from, to))
    }

    /// One of `from`.
    pub(crate) fn one<T: Copy>(&mut self, from: &[T]) -> T {
        from[usize::try_from(self.below(from.len() as u64)).unwrap()]
    }
}

const FNV: u64 = 0xcbf2_9ce4_8422_2325;

/// Continues an FNV-1a hash (Fowler, Noll, Vo) from `hash`.
fn fnv(hash: u64, bytes: &[u8]) -> u64 {
    bytes.iter().fold(hash, |hash, byte| (hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3))
}

/// Derives a number from `text` and `seed`, for choices that must be the same each time.
pub(crate) fn of(seed: u64, text: &str) -> u64 {
    Chance::new(seed, text).below(u64::MAX)
}

/// The events of a run.
#[derive(Debug)]
pub(crate) struct Trace {
    hash: u64,
    lines: VecDeque<String>,
    show: TraceLevel,
    /// How often each event occurred: a fault that never fires tests nothing.
    pub(crate) counts: BTreeMap<&'static str, u64>,
}

impl Trace {
    pub(crate) fn new(show: TraceLevel) -> Self {
        Self { hash: FNV, lines: VecDeque::new(), show, counts: BTreeMap::new() }
    }

    pub(crate) fn line(&mut self, at: u64, what: &str) {
        let line = format!("{:>9}.{:03} {what}", at / 1000, at % 1000);
        self.hash = fnv(self.hash, line.as_bytes());
        if self.show == TraceLevel::Live {
            // Ignore a closed pipe.
            let _ = writeln!(std::io::stdout(), "{line}");
        }
        if self.lines.len() == TAIL && self.show != TraceLevel::All {
            self.lines.pop_front();
        }
        self.lines.push_back(line);
    }

    pub(crate) fn count(&mut self, what: &'static str) {
        *self.counts.entry(what).or_default() += 1;
    }

    pub(crate) fn hash(&self) -> u64 {
        self.hash
    }

    pub(crate) fn lines(&self) -> Vec<String> {
        self.lines.iter().cloned().collect()
    }
}
