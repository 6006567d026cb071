//! The outcome of each received message, and counts by outcome.

/// The result for one message, from best to worst. If a message of the source became several, the worst result counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fate {
    /// A duplicate of a stored message.
    Duplicate,
    /// Without effect, as the source's file says; counted, not stored.
    Ignored,
    /// Stored in the journal; it has taken effect or will.
    Accepted,
    /// Rejected by its entity.
    Rejected,
    /// Not understood; kept whole in quarantine.
    Quarantined,
    /// Stored nowhere, not even in quarantine: its region is not served, or it cannot be kept. Reports call it rejected.
    Refused,
}

impl Fate {
    /// Returns the word used in reports.
    pub fn word(self) -> &'static str {
        match self {
            Self::Duplicate => "duplicate",
            Self::Ignored => "ignored",
            Self::Accepted => "accepted",
            Self::Rejected | Self::Refused => "rejected",
            Self::Quarantined => "quarantined",
        }
    }
}

/// The number of messages by fate.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct FateCounts {
    /// Stored in the journal.
    pub accepted: usize,
    /// Duplicates.
    pub duplicate: usize,
    /// Ignored, as the source's file says.
    pub ignored: usize,
    /// Kept in quarantine.
    pub quarantined: usize,
    /// Rejected.
    pub rejected: usize,
    /// Those of the rejected that are stored nowhere.
    pub refused: usize,
}

impl FateCounts {
    /// Counts one message.
    pub fn add(&mut self, fate: Fate) {
        match fate {
            Fate::Duplicate => self.duplicate += 1,
            Fate::Ignored => self.ignored += 1,
            Fate::Accepted => self.accepted += 1,
            Fate::Rejected => self.rejected += 1,
            Fate::Quarantined => self.quarantined += 1,
            Fate::Refused => {
                self.rejected += 1;
                self.refused += 1;
            }
        }
    }

    /// Counts the messages of `other` too.
    pub fn merge(&mut self, other: Self) {
        self.accepted += other.accepted;
        self.duplicate += other.duplicate;
        self.ignored += other.ignored;
        self.quarantined += other.quarantined;
        self.rejected += other.rejected;
        self.refused += other.refused;
    }
}
