//! The kinds of actions that the rules of an integration can limit.

/// The kinds of actions that rules can limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ActionKind {
    /// Changes data by hand, with a decision or a retry.
    Correct,
    /// Takes a choice of a hold, or sends a command.
    Decide,
    /// Retries an exception.
    Retry,
    /// Marks an exception as done, continues in another state, or cancels.
    Resolve,
    /// Sends events, or rows of a file.
    Send,
    /// Pauses or resumes a connector.
    Pause,
    /// Signs in to the system of a connector.
    Connect,
    /// Compares data with another system, and repairs it.
    Reconcile,
    /// Moves an instance to another version of its process.
    Migrate,
    /// Changes the cluster or the store, and reads unmasked records.
    Manage,
    /// Reads a record.
    See,
}

impl ActionKind {
    /// All kinds, by their names in rules.
    pub const ALL: [(&'static str, Self); 11] = [
        ("correct", Self::Correct),
        ("decide", Self::Decide),
        ("retry", Self::Retry),
        ("resolve", Self::Resolve),
        ("send", Self::Send),
        ("pause", Self::Pause),
        ("connect", Self::Connect),
        ("reconcile", Self::Reconcile),
        ("migrate", Self::Migrate),
        ("manage", Self::Manage),
        ("see", Self::See),
    ];

    /// Returns its name in rules.
    pub fn word(self) -> &'static str {
        Self::ALL.iter().find(|(_, kind)| *kind == self).map_or("", |(word, _)| word)
    }

    /// Returns the kind with this name.
    pub fn find(word: &str) -> Option<Self> {
        Self::ALL.iter().find(|(own, _)| *own == word).map(|(_, kind)| *kind)
    }
}
