//! Decides which entities are due for the archive. No I/O.

use syncline_base::config::ArchiveSettings;
use syncline_journal::JournalHead;
use syncline_model::builtin::BUILTIN;
use syncline_model::time::Timestamp;

/// The built-in processes that belong to the history of the business. The others are the program's working state.
const HISTORY: [&str; 4] = ["approval", "blob", "operation", "quarantine"];

/// The rules of `[archive]`.
#[derive(Debug, Clone)]
pub struct ArchivePolicy {
    settings: ArchiveSettings,
    /// The processes that are not archived. Only their records are deleted by age.
    pub(crate) exempt: Vec<String>,
}

impl ArchivePolicy {
    /// Reads the rules.
    pub fn new(settings: &ArchiveSettings) -> Self {
        let own = BUILTIN.into_iter().filter(|kind| !Self::can_archive(kind)).map(str::to_owned);
        Self { settings: settings.clone(), exempt: own.chain(settings.except.clone()).collect() }
    }

    /// Returns false for a process that always stays in the store.
    pub fn can_archive(kind: &str) -> bool {
        !BUILTIN.contains(&kind) || HISTORY.contains(&kind)
    }

    /// Returns true if an ended entity should leave the store.
    pub(crate) fn is_due(&self, head: &JournalHead, now: Timestamp) -> bool {
        let (ArchiveSettings { after, processes, regions, .. }, kind) = (&self.settings, head.entity.kind());
        let after = processes.iter().find(|process| process.name == kind).map_or(*after, |own| own.after);
        now.since(head.updated_at) >= after
            && self.exempt.iter().all(|exempt| exempt != kind)
            && head.entity.region().is_none_or(|region| regions.iter().any(|allowed| allowed == region))
    }
}
