//! The summary that the stub of a resting entity keeps, so that reports need not load it, and the counters that follow from it. No I/O.

use std::collections::BTreeSet;
use std::sync::Arc;

use syncline_model::decision::Ending;
use syncline_model::entity::State;
use syncline_model::time::Timestamp;

use crate::keys;

const DAY_MS: i64 = 86_400_000;

/// Number of days whose counters Redis keeps under one key.
const PERIOD_DAYS: i32 = 32;

/// Separate the parts of a text, and the names in a list. No name has a control character.
const PART: &str = "\x01";
const NAME: &str = "\x02";

/// The letters of the ways to end.
const ENDINGS: [(Option<Ending>, &str); 4] = [
    (None, "o"),
    (Some(Ending::Completed), "d"),
    (Some(Ending::Cancelled), "c"),
    (Some(Ending::Failed), "f"),
];

/// Stands in a stub for the time of the first timer, if there is none.
const NEVER: Timestamp = Timestamp(i64::MAX);

/// The facts about a resting entity that its stub keeps.
#[doc(hidden)]
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RestSummary {
    /// The time of its earliest timer.
    pub(crate) wake_at: Option<Timestamp>,
    pub(crate) ending: Option<Ending>,
    /// The day on which it entered its state or, if it has ended, of its last record. `None` if it has not begun.
    day: Option<i32>,
    /// The day on which it began. `None` if no objective can count it.
    began_day: Option<i32>,
    reached: BTreeSet<Arc<str>>,
    missed: BTreeSet<Arc<str>>,
}

/// The things that a counter of resting entities tells apart. Each entity that has begun counts in one group of each sort.
#[doc(hidden)]
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RestingGroup {
    /// Entities that entered a state on the day or, if they have ended, had their last record on it.
    State {
        /// The state.
        status: Arc<str>,
        /// True if they missed a milestone, and have not reached it since.
        is_late: bool,
        /// True if they missed any milestone.
        has_missed: bool,
    },
    /// Entities that began on the day. Only for processes with milestones.
    Progress {
        /// The milestones that they reached.
        reached: BTreeSet<Arc<str>>,
        /// The milestones that they missed.
        missed: BTreeSet<Arc<str>>,
    },
}

/// A number of resting entities that are alike.
#[doc(hidden)]
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RestingCount {
    /// Their process.
    pub kind: Arc<str>,
    /// The start of the day, in UTC.
    pub day: Timestamp,
    /// The way in which they ended, if they have.
    pub ending: Option<Ending>,
    /// Their state, or their milestones.
    pub group: RestingGroup,
    /// Their number.
    pub count: u64,
}

fn to_day(time: Timestamp) -> i32 {
    i32::try_from(time.0.div_euclid(DAY_MS)).unwrap_or(i32::MAX)
}

fn name_ending(ending: Option<Ending>) -> &'static str {
    ENDINGS.iter().find(|(known, _)| *known == ending).expect("each way to end has a letter").1
}

fn parse_ending(letter: &str) -> Option<(Option<Ending>, &str)> {
    ENDINGS.into_iter().find(|(_, known)| *known == letter)
}

fn join_names(names: &BTreeSet<Arc<str>>) -> String {
    names.iter().map(|name| &**name).collect::<Vec<_>>().join(NAME)
}

fn split_names(names: &str) -> BTreeSet<Arc<str>> {
    names.split(NAME).filter(|name| !name.is_empty()).map(Arc::from).collect()
}

impl RestSummary {
    /// Summarizes a state whose last record is of `updated_at`.
    pub fn of(state: &State, updated_at: Timestamp, has_milestones: bool) -> Self {
        let since = if state.ending.is_some() { updated_at } else { state.since };
        Self {
            wake_at: state.timers.values().map(|(_, due)| *due).min(),
            ending: state.ending,
            day: state.has_begun().then(|| to_day(since)),
            began_day: (state.has_begun() && has_milestones).then(|| to_day(state.began_at)),
            reached: state.reached.clone(),
            missed: state.missed.clone(),
        }
    }

    /// Returns the time of the entity's earliest timer.
    pub fn wake_at(&self) -> Option<Timestamp> {
        self.wake_at
    }

    /// Encodes it as a time, and a text with its length.
    pub(crate) fn encode(&self) -> Vec<u8> {
        let [day, began_day] =
            [self.day, self.began_day].map(|day| day.map_or_else(String::new, |day| day.to_string()));
        let (reached, missed) = (join_names(&self.reached), join_names(&self.missed));
        let mut bytes = keys::time_bytes(self.wake_at.unwrap_or(NEVER)).to_vec();
        keys::push_text(
            &mut bytes,
            &[name_ending(self.ending), &day, &began_day, &reached, &missed].join(PART),
        );
        bytes
    }

    /// Reads a summary from the start of `bytes`, and returns the rest too.
    pub(crate) fn read(bytes: &[u8]) -> Option<(Self, &[u8])> {
        let (wake_at, rest) = keys::read_time(bytes)?;
        let (text, rest) = keys::read_text(rest)?;
        let [ending, day, began_day, reached, missed] = text.split(PART).collect::<Vec<_>>()[..] else {
            return None;
        };
        let parse_day = |day: &str| (!day.is_empty()).then(|| day.parse()).transpose().ok();
        let summary = Self {
            wake_at: (wake_at != NEVER).then_some(wake_at),
            ending: parse_ending(ending)?.0,
            day: parse_day(day)?,
            began_day: parse_day(began_day)?,
            reached: split_names(reached),
            missed: split_names(missed),
        };
        Some((summary, rest))
    }

    /// Returns the names of the counters that count the entity, each after the number of its period.
    pub(crate) fn list_counters(&self, kind: &str, status: &str) -> Vec<(i32, String)> {
        let name = |day: i32, sort, first, second| {
            let parts = [kind, &day.to_string(), name_ending(self.ending), sort, first, second];
            (day.div_euclid(PERIOD_DAYS), parts.join(PART))
        };
        let lateness = match (self.missed.is_subset(&self.reached), self.missed.is_empty()) {
            (false, _) => "late",
            (true, false) => "missed",
            (true, true) => "",
        };
        let (reached, missed) = (join_names(&self.reached), join_names(&self.missed));
        let state = self.day.map(|day| name(day, "s", status, lateness));
        state.into_iter().chain(self.began_day.map(|day| name(day, "p", &reached, &missed))).collect()
    }
}

impl RestingCount {
    /// Reads a counter by its name.
    pub(crate) fn read(name: &str, count: u64) -> Option<Self> {
        let [kind, day, ending, sort, first, second] = name.split(PART).collect::<Vec<_>>()[..] else {
            return None;
        };
        let group = match sort {
            "s" => RestingGroup::State {
                status: first.into(),
                is_late: second == "late",
                has_missed: !second.is_empty(),
            },
            "p" => RestingGroup::Progress { reached: split_names(first), missed: split_names(second) },
            _ => return None,
        };
        let day = Timestamp(i64::from(day.parse::<i32>().ok()?) * DAY_MS);
        Some(Self { kind: kind.into(), day, ending: parse_ending(ending)?.0, group, count })
    }
}
