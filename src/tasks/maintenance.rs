//! Periodic maintenance: deletes expired data, checks the store and tidies the metrics.

use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use syncline_actors::time::Timestamp;
use syncline_api as api;
use syncline_archive::ArchivedJournal;
use syncline_base::clock::SharedClock;
use syncline_base::telemetry::Metrics;
use syncline_journal::redb::SALVAGED;
use syncline_journal::{CheckCursor, CheckProgress, DamageFinding, Error, SharedJournal};
use syncline_routing::Router;
use tokio::sync::watch;
use tokio::time::Instant;

use super::clocks::{ClockChecker, ClockComparison, ClockDisagreement, ConfirmDateError};
use super::spools::SpoolWatch;
use super::{rollbacks, upkeep};

/// Time between two rounds of deletion.
const EVERY: Duration = Duration::from_mins(1);

/// Time between two compactions of the metrics. Until then histograms keep every value, and a thread that serves requests counts them all at
/// once.
const METRICS_EVERY: Duration = Duration::from_secs(2);

/// Delay of the first check after the start, when the node has more important work.
const CHECK_AFTER: Duration = Duration::from_mins(10);

/// Minimum time between the starts of two checks of the whole store.
const CHECK_EVERY: Duration = Duration::from_hours(24);

/// The pause after each part of a check is this many times as long as the part took, so that checks use half a percent of a core.
const PAUSE_FACTOR: u32 = 199;

/// Shortest and longest pause after a part.
const PAUSE_MIN: Duration = Duration::from_millis(20);
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// Maximum number of damaged places that are remembered.
const DAMAGE_MAX: usize = 1_000;

/// Maximum number of exceptions about damage; the rest is only listed.
const EXCEPTIONS_MAX: usize = 20;

/// Maintains the store of a node.
#[derive(Debug)]
pub struct Maintenance {
    journal: SharedJournal,
    clock: SharedClock,
    /// Opens exceptions; `None` in tests without entities.
    router: Option<Router>,
    ended_for: Duration,
    clocks: ClockChecker,
    checks: Mutex<StoreCheckResults>,
    /// Set if the store has an archive.
    pub archive: OnceLock<Arc<ArchivedJournal>>,
    /// Set if a source has a spool.
    pub spools: OnceLock<Arc<SpoolWatch>>,
}

/// The results of checks of the store.
#[derive(Debug, Default)]
struct StoreCheckResults {
    /// The time at which the last check ended.
    finished: Option<Timestamp>,
    entities: u64,
    /// Damage found by the last check or the current one.
    damage: BTreeSet<DamageFinding>,
    /// Damage found by the current check.
    present: BTreeSet<DamageFinding>,
}

impl Maintenance {
    /// Creates the task, which deletes an entity's records `ended_for` after its end.
    pub fn new(
        journal: &SharedJournal,
        clock: &SharedClock,
        node: &str,
        router: Option<Router>,
        ended_for: Duration,
    ) -> Self {
        let clocks = ClockChecker::new(journal, clock, node);
        let mut checks = StoreCheckResults::default();
        if journal.is_damaged() {
            let problem = "damage was found before this start; the check that is running names it".to_owned();
            checks.damage.insert(DamageFinding { entity: None, problem });
        }
        Self {
            journal: journal.clone(),
            clock: clock.clone(),
            router,
            ended_for,
            clocks,
            checks: Mutex::new(checks),
            archive: OnceLock::new(),
            spools: OnceLock::new(),
        }
    }

    fn lock_checks(&self) -> MutexGuard<'_, StoreCheckResults> {
        self.checks.lock()
    }

    /// Runs until `stop`.
    pub async fn run(self: Arc<Self>, metrics: Arc<Metrics>, stop: watch::Receiver<bool>) {
        tokio::join!(compact_metrics(&metrics, stop.clone()), self.delete(stop.clone()), self.check(stop));
    }

    // ---- deletion ----

    async fn delete(&self, mut stop: watch::Receiver<bool>) {
        // Report a disagreement at the start, not a minute later.
        if let Err(error) = self.check_clocks(true).await {
            tracing::debug!(%error, "clocks not compared yet");
        }
        loop {
            tokio::select! {
                () = tokio::time::sleep(EVERY) => {}
                _ = stop.wait_for(|stop| *stop) => return,
            }
            // A round takes minutes if much has expired. What it leaves is deleted after the next start.
            let deleted = tokio::select! {
                deleted = self.delete_once() => deleted,
                _ = stop.wait_for(|stop| *stop) => return,
            };
            if let Err(error) = deleted {
                tracing::warn!(%error, "old data not deleted; trying again in the next round");
            }
        }
    }

    /// Deletes expired data if the time is certain.
    async fn delete_once(&self) -> Result<(), Error> {
        let Some(now) = self.check_clocks(false).await? else { return Ok(()) };
        // A request in the intake is judged by its arrival, so the ids that were known then must stay.
        let now = self.find_oldest_request().await?.map_or(now, |oldest| oldest.min(now));
        let compacted = self.journal.compact(now, now.minus(self.ended_for)).await?;
        if compacted.dedup + compacted.records > 0 {
            tracing::info!(ids = compacted.dedup, records = compacted.records, "expired data deleted");
        }
        Ok(())
    }

    /// Returns the arrival of the oldest request in the intake or in a spool.
    async fn find_oldest_request(&self) -> Result<Option<Timestamp>, Error> {
        let Some(store) = self.journal.clone().open_intake() else { return Ok(None) };
        let spooled = self.spools.get().and_then(|spools| spools.find_oldest());
        let regions: Vec<_> =
            self.router.iter().flat_map(|router| router.regions().names()).map(Arc::from).collect();
        let queues = store
            .list_queues(&syncline_intake::list_homes(&regions))
            .await
            .map_err(|error| Error::Unavailable(error.0))?;
        Ok(queues.iter().filter_map(|(_, depth)| Some(depth.first?.1)).chain(spooled).min())
    }

    /// Returns the time by which old data may be deleted; `None` while clocks disagree. Raises an alarm when the
    /// disagreement starts, and again `at_start`.
    pub async fn check_clocks(&self, at_start: bool) -> Result<Option<Timestamp>, Error> {
        let doubt = match self.clocks.compare().await? {
            ClockComparison::Agree(now) => return Ok(Some(now)),
            ClockComparison::Disagree => self.clocks.disagreement().filter(|_| at_start),
            ClockComparison::New(doubt) => Some(doubt),
        };
        if let Some(doubt) = doubt {
            let problem = explain(&doubt);
            tracing::error!(alarm = true, node = doubt.node, "{problem}");
            self.report(&format!("clock:{}", doubt.at), Some(&problem)).await;
        }
        Ok(None)
    }

    /// Accepts an admin's confirmation of today's date.
    ///
    /// # Errors
    /// See [`ClockChecker::confirm`].
    pub async fn confirm_date(&self, today: &str) -> Result<(), ConfirmDateError> {
        let doubt = self.clocks.confirm(today).await?;
        self.report(&format!("clock:{}", doubt.at), None).await;
        Ok(())
    }

    // ---- checks ----

    async fn check(&self, mut stop: watch::Receiver<bool>) {
        let mut next = Instant::now();
        if !self.journal.is_damaged() {
            next += CHECK_AFTER;
        }
        let mut place = None;
        loop {
            tokio::select! {
                () = tokio::time::sleep_until(next) => {}
                _ = stop.wait_for(|stop| *stop) => return,
            }
            let began = Instant::now();
            match self.check_part(place.take().unwrap_or_default()).await {
                Ok(Some(further)) => {
                    place = Some(further);
                    next = Instant::now() + (began.elapsed() * PAUSE_FACTOR).clamp(PAUSE_MIN, PAUSE_MAX);
                }
                Ok(None) => next = began + CHECK_EVERY,
                Err(error) => {
                    tracing::warn!(%error, "check of the store failed; it starts again later");
                    next = Instant::now() + CHECK_AFTER;
                }
            }
        }
    }

    /// Checks a part of the store and raises an alarm for damage. Returns the place of the next part.
    async fn check_part(&self, place: CheckCursor) -> Result<Option<CheckCursor>, Error> {
        let is_first = place == CheckCursor::default();
        let checked = self.journal.check(place).await?;
        let next = checked.next.clone();
        let known = self.lock_checks().damage.len();
        for (nth, damage) in self.record_part(is_first, checked).into_iter().enumerate() {
            let entity = damage.entity.as_ref().map_or_default(ToString::to_string);
            tracing::error!(alarm = true, entity, problem = damage.problem, "the store is damaged");
            if known + nth < EXCEPTIONS_MAX {
                let name = if entity.is_empty() { "store" } else { &entity };
                let problem = format!(
                    "the store is damaged: {damage}; see `syncline store status`, and docs/operating/store.md for what to do"
                );
                self.report(&format!("damage:{name}"), Some(&problem)).await;
            }
        }
        Ok(next)
    }

    /// Records the results of a part of a check. Returns the damage that is new.
    fn record_part(&self, is_first: bool, checked: CheckProgress) -> Vec<DamageFinding> {
        let mut checks = self.lock_checks();
        if is_first {
            (checks.entities, checks.present) = (0, BTreeSet::new());
        }
        checks.entities += checked.entities;
        let mut new = Vec::new();
        for damage in checked.damage {
            if checks.present.len() < DAMAGE_MAX
                && checks.present.insert(damage.clone())
                && !checks.damage.contains(&damage)
            {
                new.push(damage.clone());
                checks.damage.insert(damage);
            }
        }
        if checked.next.is_none() {
            // Damage that is no longer found was repaired.
            checks.damage = std::mem::take(&mut checks.present);
            checks.finished = (checks.entities > 0).then(|| self.clock.now());
        }
        new
    }

    // ---- for people ----

    /// Returns the status of the store.
    ///
    /// # Errors
    /// If the store does not answer.
    pub async fn status(&self) -> Result<api::StoreInfo, Error> {
        let notes = self.journal.notes().await?;
        let archive = match self.archive.get() {
            Some(archive) => Some(Box::pin(archive.probe_status()).await),
            None => None,
        };
        let salvaged =
            notes.iter().filter(|(key, _)| key.starts_with(SALVAGED)).map(|(_, note)| note.clone());
        let checks = self.lock_checks();
        let damage = checks.damage.iter().map(|damage| api::DamageInfo {
            entity: damage.entity.as_ref().map(ToString::to_string),
            problem: damage.problem.clone(),
        });
        Ok(api::StoreInfo {
            deletion_paused: self.clocks.disagreement().map(|doubt| explain(&doubt)),
            checked_at: checks.finished.map(|at| at.to_string()),
            entities_checked: checks.entities,
            damage: damage.collect(),
            salvaged: salvaged.collect(),
            restored: rollbacks::list_for_api(&notes)?,
            archive_problem: archive
                .as_ref()
                .and_then(|status| status.as_ref().err())
                .map(ToString::to_string),
            archive: archive.and_then(Result::ok),
            full: self.router.as_ref().and_then(Router::find_refusal),
        })
    }

    /// Returns whether deletion is paused, and the number of damaged places.
    pub fn gauges(&self) -> (bool, u64) {
        (self.clocks.disagreement().is_some(), self.lock_checks().damage.len() as u64)
    }

    /// Opens an exception about the store under `key`, or closes it if there is no problem.
    async fn report(&self, key: &str, problem: Option<&str>) {
        let Some(router) = &self.router else { return };
        if let Err(error) = upkeep::report(router, key, problem, self.clock.now()).await {
            tracing::error!(%error, "exception about the store not written");
        }
    }
}

/// Compacts the values that histograms have recorded, until `stop`.
async fn compact_metrics(metrics: &Metrics, mut stop: watch::Receiver<bool>) {
    loop {
        tokio::select! {
            () = tokio::time::sleep(METRICS_EVERY) => {}
            _ = stop.wait_for(|stop| *stop) => return,
        }
        metrics.run_upkeep();
    }
}

/// Explains the disagreement, and what an admin can do.
fn explain(doubt: &ClockDisagreement) -> String {
    format!(
        "clocks disagree, so nothing is deleted for its age any more: {}. When the clocks are right, an admin confirms it: \
         `syncline store confirm-clock DATE --reason …` with today's date",
        doubt.why
    )
}

#[cfg(test)]
mod tests {
    use syncline_actors::id::EntityId;
    use syncline_base::clock::TokioClock;
    use syncline_journal_memory::MemoryJournal;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn damage_is_told_once_and_forgotten_when_it_is_repaired() {
        let damage = |problem: &str| DamageFinding {
            entity: Some(EntityId::new("order", "SO-1").unwrap()),
            problem: problem.to_owned(),
        };
        let journal: SharedJournal = Arc::new(MemoryJournal::new());
        let clock: SharedClock = Arc::new(TokioClock::starting_at(Timestamp(0)));
        let maintenance = Maintenance::new(&journal, &clock, "a", None, Duration::from_hours(1));
        maintenance.record_part(
            true,
            CheckProgress { entities: 3, damage: vec![damage("record 2 is missing")], next: None },
        );
        assert_eq!(maintenance.gauges(), (false, 1));
        let status = maintenance.status().await.unwrap();
        assert_eq!((status.entities_checked, status.checked_at), (3, Some(clock.now().to_string())));
        assert_eq!(status.damage[0].entity.as_deref(), Some("order/SO-1"));
        let again = CheckProgress {
            entities: 3,
            damage: vec![damage("record 2 is missing")],
            next: Some(CheckCursor::default()),
        };
        assert!(maintenance.record_part(true, again).is_empty(), "it is known");
        maintenance.record_part(true, CheckProgress { entities: 3, ..CheckProgress::default() });
        assert_eq!(maintenance.gauges(), (false, 0));
    }
}
