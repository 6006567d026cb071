//! Decides which entities are due for the archive. No I/O.

use std::time::Duration;

use syncline_base::config::ArchiveSettings;
use syncline_journal::JournalHead;
use syncline_model::builtin::BUILTIN;
use syncline_model::id::EntityId;
use syncline_model::time::Timestamp;

/// The built-in processes that belong to the history of the business. The others are the program's working state.
const HISTORY: [&str; 5] = ["approval", "blob", "syncline_calls", "operation", "quarantine"];

/// The longest time between two looks for timers of resting entities.
const WAKE_EVERY: Duration = Duration::from_secs(10);

/// An entity with a timer within this time stays, unless `archive.rest` is shorter.
const TIMER_HORIZON: Duration = Duration::from_hours(24);

/// A stored file rests after this time at the latest. Files are large and never change, but the hourly index of mentions should find them.
const FILE_REST: Duration = Duration::from_hours(2);

/// The longest window of a report. Until then, reports load an archived entity.
const REPORTED_FOR: Duration = Duration::from_hours(90 * 24);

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
        let (ArchiveSettings { after, processes, .. }, kind) = (&self.settings, head.entity.kind());
        let after = processes.iter().find(|process| process.name == kind).map_or(*after, |own| own.after);
        now.since(head.updated_at) >= after && self.may_leave(&head.entity)
    }

    fn may_leave(&self, entity: &EntityId) -> bool {
        self.exempt.iter().all(|exempt| exempt != entity.kind())
            && entity
                .region()
                .is_none_or(|region| self.settings.regions.iter().any(|allowed| allowed == region))
    }

    /// Returns `archive.rest`.
    pub(crate) fn rest_after(&self) -> Option<Duration> {
        self.settings.rest
    }

    /// Returns the time after its last record at which an entity rests; `None` if it stays. Built-in ones must have ended.
    pub(crate) fn find_rest_after(
        &self,
        JournalHead { entity, ended, .. }: &JournalHead,
    ) -> Option<Duration> {
        let may_rest = self.may_leave(entity) && (*ended || !BUILTIN.contains(&entity.kind()));
        let after = self.settings.rest.filter(|_| may_rest)?;
        Some(if entity.kind() == "blob" { after.min(FILE_REST) } else { after })
    }

    /// Returns true if no report counts an archived entity any more.
    pub(crate) fn is_unreported(head: &JournalHead, now: Timestamp) -> bool {
        now.since(head.updated_at) > REPORTED_FOR
    }

    /// Returns the time between two looks for timers of resting entities.
    pub(crate) fn wake_every(&self) -> Duration {
        self.settings.every.min(WAKE_EVERY)
    }

    /// Returns the time that must be left until a timer, for its entity to leave.
    pub(crate) fn timer_horizon(&self) -> Duration {
        self.settings.rest.unwrap_or(TIMER_HORIZON).min(TIMER_HORIZON).max(self.wake_every() * 16)
    }

    /// Returns how long before its timer an entity returns: at the latest, and at the earliest. Many thus return together.
    pub(crate) fn wake_leads(&self) -> (Duration, Duration) {
        (self.timer_horizon() / 8, self.timer_horizon() / 4)
    }
}
