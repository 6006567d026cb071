//! Service classes of integrations: urgency, importance, and how long failures are tolerated.
//!
//! A process, a source or a connector declares its class under `class:`. The latency selects the lane in which messages and effects wait;
//! the criticality determines what load shedding rejects first.

pub mod keys;

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::document::Fields;

/// The urgency of work. Each level has its own lane, and less urgent work never goes before more urgent work.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize)]
pub enum Latency {
    /// Immediately: somebody is waiting.
    #[default]
    Realtime,
    /// Within minutes: polls, mirrored data.
    Minutes,
    /// By the next day: files, backfills, reconciliation.
    Batch,
}

/// Separates the connector from the latency in the name of a lane. Not allowed in connector names.
const MARK: char = '~';

impl Latency {
    /// All levels, the most urgent first.
    pub const ALL: [Self; 3] = [Self::Realtime, Self::Minutes, Self::Batch];

    /// Returns the word used in definitions, metrics and pages.
    pub fn word(self) -> &'static str {
        match self {
            Self::Realtime => "realtime",
            Self::Minutes => "minutes",
            Self::Batch => "batch",
        }
    }

    /// Returns the name of a connector's lane for this latency: `erp`, `erp~minutes`, `erp~batch`. Stored, so never change it.
    pub fn lane(self, connector: &str) -> String {
        debug_assert!(
            !connector.contains(MARK),
            "connector `{connector}` would be taken for a lane of another"
        );
        match self {
            Self::Realtime => connector.to_owned(),
            Self::Minutes | Self::Batch => format!("{connector}{MARK}{}", self.word()),
        }
    }

    /// Splits the name of a lane into connector and latency. An unknown suffix, written by a newer version, counts as the least urgent.
    pub fn parse_lane(lane: &str) -> (&str, Self) {
        match lane.split_once(MARK) {
            None => (lane, Self::Realtime),
            Some((connector, word)) => (
                connector,
                Self::ALL.into_iter().find(|latency| latency.word() == word).unwrap_or(Self::Batch),
            ),
        }
    }
}

/// The importance of work. Under load, less important work is rejected first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize)]
pub enum Criticality {
    /// Rejected when half of the capacity is in use.
    Low,
    /// Rejected when little capacity is left.
    #[default]
    Normal,
    /// Rejected only when no capacity is left.
    High,
}

impl Criticality {
    /// Returns the word used in definitions and pages.
    pub fn word(self) -> &'static str {
        match self {
            Self::Low => "low",
            Self::Normal => "normal",
            Self::High => "high",
        }
    }

    /// Returns the part of `room` that may be in use before such work is rejected.
    pub fn share_of(self, room: usize) -> usize {
        match self {
            Self::Low => room / 2,
            Self::Normal => room - room / 8,
            Self::High => room,
        }
    }
}

/// The service class of an integration.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct ServiceClass {
    /// Its urgency.
    pub latency: Latency,
    /// Its importance.
    pub criticality: Criticality,
    /// The time for which the integration may fail before a person is notified; `None`: [`ServiceClass::TOLERANCE`].
    pub tolerates: Option<Duration>,
}

impl ServiceClass {
    /// Default for how long an integration may fail.
    pub const TOLERANCE: Duration = Duration::from_mins(15);

    /// Returns how long the integration may fail before a person is notified.
    pub fn tolerance(&self) -> Duration {
        self.tolerates.unwrap_or(Self::TOLERANCE)
    }

    /// Parses `class: {latency, criticality, failure_tolerance}`. Missing keys have default values.
    pub fn read(mut fields: Fields<'_>) -> Self {
        let latencies = Latency::ALL.map(|latency| (latency.word(), latency));
        let levels =
            [Criticality::Low, Criticality::Normal, Criticality::High].map(|level| (level.word(), level));
        let latency = fields.optional_choice("latency", &latencies);
        let criticality = fields.optional_choice("criticality", &levels);
        let tolerates = fields.optional_duration("failure_tolerance");
        fields.finish();
        Self {
            latency: latency.map_or_else(Latency::default, |latency| latency.value),
            criticality: criticality.map_or_else(Criticality::default, |level| level.value),
            tolerates: tolerates.map(|tolerates| tolerates.value),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lane_tells_its_connector_and_its_latency() {
        for latency in Latency::ALL {
            assert_eq!(Latency::parse_lane(&latency.lane("erp")), ("erp", latency));
        }
        assert_eq!(Latency::Realtime.lane("erp"), "erp", "what is stored already is urgent");
        assert_eq!(Latency::parse_lane("erp~nightly"), ("erp", Latency::Batch));
    }

    #[test]
    fn what_matters_less_is_turned_away_sooner() {
        let shares =
            [Criticality::Low, Criticality::Normal, Criticality::High].map(|level| level.share_of(800));
        assert_eq!(shares, [400, 700, 800]);
    }
}
