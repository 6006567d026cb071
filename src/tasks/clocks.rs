//! Blocks the deletion of old data once clocks disagree, until an admin confirms today's date.
//!
//! The store remembers when the clocks last agreed, and that they disagree, so a restart with a wrong clock changes nothing. See
//! [`syncline_actors::clocks`] for what counts as a disagreement.

use std::collections::BTreeSet;
use std::time::Duration;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use syncline_actors::clocks::{self, ClockMismatch};
use syncline_actors::time::Timestamp;
use syncline_base::clock::{Moment, SharedClock};
use syncline_journal::{Error, SharedJournal};

/// The key of the time at which the clocks last agreed (RFC 3339).
const AGREED: &str = "clocks/agreed";

/// A [`ClockDisagreement`], while clocks disagree.
const DOUBT: &str = "clocks/doubt";

/// The interval at which a running node stores the time.
const NOTE_EVERY: Duration = Duration::from_mins(10);

/// Number of heads read from the store at once.
const PAGE: usize = 500;

/// Tolerance for the admin's time zone: how much earlier or later the confirmed day may start and end there.
const ELSEWHERE: Duration = Duration::from_hours(14);

/// A disagreement between clocks, during which nothing is deleted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ClockDisagreement {
    /// The node that detected it.
    pub(crate) node: String,
    /// The time of detection by that node's clock, in milliseconds. Part of the exception's name.
    pub(crate) at: i64,
    /// A description of the disagreement.
    pub(crate) why: String,
}

/// The result of comparing the clocks.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum ClockComparison {
    /// Data that has expired by this time may be deleted.
    Agree(Timestamp),
    /// Nothing may be deleted; the disagreement was already reported.
    Disagree,
    /// Nothing may be deleted from now on; a person must be informed.
    New(ClockDisagreement),
}

/// Compares the clocks, and stores the result.
#[derive(Debug)]
pub(crate) struct ClockChecker {
    journal: SharedJournal,
    clock: SharedClock,
    node: String,
    state: Mutex<ClockState>,
}

#[derive(Debug, Default)]
struct ClockState {
    /// The time at the last comparison.
    last: Option<(Timestamp, Moment)>,
    doubt: Option<ClockDisagreement>,
}

impl ClockChecker {
    pub(crate) fn new(journal: &SharedJournal, clock: &SharedClock, node: &str) -> Self {
        let (journal, clock) = (journal.clone(), clock.clone());
        Self { journal, clock, node: node.to_owned(), state: Mutex::default() }
    }

    fn state(&self) -> parking_lot::MutexGuard<'_, ClockState> {
        self.state.lock()
    }

    /// Returns the disagreement known to this node, if any.
    pub(crate) fn disagreement(&self) -> Option<ClockDisagreement> {
        self.state().doubt.clone()
    }

    /// Compares the clocks. A disagreement is stored before this returns.
    ///
    /// # Errors
    /// If the store does not answer. The next comparison detects the same disagreement.
    pub(crate) async fn compare(&self) -> Result<ClockComparison, Error> {
        let kept = self.journal.notes().await?;
        let store = self.journal.time().await?;
        let last = self.state().last;
        let agreed = kept.get(AGREED).and_then(|text| Timestamp::parse(text));
        let last_known = match agreed {
            None if last.is_none() && store.is_none() => self.read_last_write_time().await?,
            agreed => agreed,
        };
        let moment = Moment::now(&*self.clock);
        let now = self.clock.now();
        let expected = last.map(|(then, moment)| then.plus(moment.age(&*self.clock)));
        let compared = clocks::compare(&clocks::ClockReadings { now, expected, last_known, store });
        let known = kept.get(DOUBT).map(|text| self.parse_disagreement(text));
        let (comparison, doubt) = match (compared, known) {
            (Ok(()), None) => {
                if agreed.is_none_or(|agreed| now.since(agreed) >= NOTE_EVERY) {
                    self.journal.set_note(AGREED, Some(&now.to_string())).await?;
                }
                (ClockComparison::Agree(now), None)
            }
            (_, Some(doubt)) => (ClockComparison::Disagree, Some(doubt)),
            (Err(disagreement), None) => {
                let doubt = self.store_disagreement(now, disagreement).await?;
                (ClockComparison::New(doubt.clone()), Some(doubt))
            }
        };
        *self.state() = ClockState { last: Some((now, moment)), doubt };
        Ok(comparison)
    }

    async fn store_disagreement(
        &self,
        now: Timestamp,
        disagreement: ClockMismatch,
    ) -> Result<ClockDisagreement, Error> {
        let doubt = ClockDisagreement { node: self.node.clone(), at: now.0, why: disagreement.to_string() };
        let text = serde_json::to_string(&doubt).expect("text and numbers are written as JSON");
        self.journal.set_note(DOUBT, Some(&text)).await?;
        Ok(doubt)
    }

    /// Reads a stored disagreement. One written by another version still counts.
    fn parse_disagreement(&self, text: &str) -> ClockDisagreement {
        let unknown = |_odd| ClockDisagreement { node: self.node.clone(), at: 0, why: text.to_owned() };
        serde_json::from_str(text).unwrap_or_else(unknown)
    }

    /// Returns when the newest record was written. Used for a store that does not remember the time yet,
    /// because an earlier release used it last.
    async fn read_last_write_time(&self) -> Result<Option<Timestamp>, Error> {
        let kinds: BTreeSet<String> =
            self.journal.census().await?.into_keys().map(|(kind, _)| kind).collect();
        let mut newest = None;
        for kind in kinds {
            let mut after = None;
            loop {
                let heads = self.journal.heads(&kind, after.as_deref(), PAGE).await?;
                newest = newest.max(heads.iter().map(|head| head.updated_at).max());
                if heads.len() < PAGE {
                    break;
                }
                after = heads.last().map(|head| head.entity.key().to_owned());
            }
        }
        Ok(newest)
    }

    /// Accepts an admin's confirmation that `today` (a date) is right, so that old data is deleted
    /// again. Returns the disagreement that it ends.
    ///
    /// # Errors
    /// [`ConfirmDateError::Wrong`] if this node's clock shows another day; the text says which. Nothing was changed.
    pub(crate) async fn confirm(&self, today: &str) -> Result<ClockDisagreement, ConfirmDateError> {
        let now = self.clock.now();
        let day = Timestamp::parse_date(today).ok_or_else(|| {
            ConfirmDateError::Wrong(format!("`{today}` is not a date: write it like 2026-12-17"))
        })?;
        let ends = day.plus(Duration::from_hours(24)).plus(ELSEWHERE);
        if now < day.minus(ELSEWHERE) || now > ends {
            return Err(ConfirmDateError::Wrong(format!(
                "this node's clock says {now}, not {today}: set the clock first, or the wrong data would be deleted"
            )));
        }
        let kept = self.journal.notes().await?;
        let Some(doubt) = kept.get(DOUBT).map(|text| self.parse_disagreement(text)) else {
            return Err(ConfirmDateError::Wrong("the clocks agree; nothing was changed".to_owned()));
        };
        // The order matters: after a crash in between, deletion stays paused.
        self.journal.set_note(AGREED, Some(&now.to_string())).await?;
        self.journal.set_note(DOUBT, None).await?;
        *self.state() = ClockState { last: Some((now, Moment::now(&*self.clock))), doubt: None };
        Ok(doubt)
    }
}

/// An error in confirming today's date.
#[derive(Debug, thiserror::Error)]
pub enum ConfirmDateError {
    /// The date is wrong, or there is nothing to confirm.
    #[error("{0}")]
    Wrong(String),
    /// The store did not answer; the date may have been confirmed.
    #[error(transparent)]
    Store(#[from] Error),
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicI64, Ordering};

    use syncline_base::clock::Clock;
    use syncline_journal_memory::MemoryJournal;

    use super::*;

    const DAY: i64 = 86_400_000;

    /// A clock that follows tokio's, and that somebody sets.
    #[derive(Debug)]
    struct Settable {
        begin: tokio::time::Instant,
        set_by: AtomicI64,
    }

    impl Clock for Settable {
        fn now(&self) -> Timestamp {
            Timestamp(1_795_000_000_000 + self.set_by.load(Ordering::SeqCst)).plus(self.begin.elapsed())
        }
    }

    fn clock() -> Arc<Settable> {
        Arc::new(Settable { begin: tokio::time::Instant::now(), set_by: AtomicI64::new(0) })
    }

    #[tokio::test(start_paused = true)]
    async fn a_clock_that_is_wrong_for_a_minute_stops_deletion_until_a_person_confirms_the_day() {
        let journal: SharedJournal = Arc::new(MemoryJournal::new());
        let set = clock();
        let shared: SharedClock = set.clone();
        let clocks = ClockChecker::new(&journal, &shared, "a");
        assert_eq!(clocks.compare().await.unwrap(), ClockComparison::Agree(set.now()));
        tokio::time::advance(Duration::from_mins(1)).await;
        assert_eq!(clocks.compare().await.unwrap(), ClockComparison::Agree(set.now()));

        set.set_by.store(401 * DAY, Ordering::SeqCst);
        tokio::time::advance(Duration::from_mins(1)).await;
        let ClockComparison::New(doubt) = clocks.compare().await.unwrap() else { panic!("it was not seen") };
        assert!(doubt.node == "a" && doubt.why.contains("was set from"), "{doubt:?}");
        // Neither a restart nor the right time changes that.
        assert_eq!(
            ClockChecker::new(&journal, &shared, "a").compare().await.unwrap(),
            ClockComparison::Disagree
        );
        let told = clocks.confirm("2026-11-18").await.unwrap_err().to_string();
        assert!(told.contains("set the clock first"), "{told}");
        set.set_by.store(0, Ordering::SeqCst);
        assert_eq!(clocks.compare().await.unwrap(), ClockComparison::Disagree);
        assert_eq!(clocks.disagreement().as_ref(), Some(&doubt));

        assert!(clocks.confirm("yesterday").await.is_err());
        let today = set.now().to_string();
        assert_eq!(clocks.confirm(&today[..10]).await.unwrap(), doubt);
        assert_eq!(clocks.compare().await.unwrap(), ClockComparison::Agree(set.now()));
        assert!(clocks.confirm(&today[..10]).await.unwrap_err().to_string().contains("the clocks agree"));
    }

    #[tokio::test(start_paused = true)]
    async fn a_node_that_was_off_for_a_year_asks_once() {
        let journal: SharedJournal = Arc::new(MemoryJournal::new());
        let set = clock();
        let shared: SharedClock = set.clone();
        let look = async || ClockChecker::new(&journal, &shared, "a").compare().await.unwrap();
        assert_eq!(look().await, ClockComparison::Agree(set.now()));
        set.set_by.store(6 * DAY, Ordering::SeqCst);
        assert_eq!(look().await, ClockComparison::Agree(set.now()), "a few days off are nothing");
        set.set_by.store(370 * DAY, Ordering::SeqCst);
        let ClockComparison::New(doubt) = look().await else { panic!("nobody was asked") };
        assert!(doubt.why.contains("was it off for so long?"), "{doubt:?}");
        ClockChecker::new(&journal, &shared, "a").confirm(&set.now().to_string()).await.unwrap();
        assert_eq!(look().await, ClockComparison::Agree(set.now()));
    }

    #[tokio::test(start_paused = true)]
    async fn a_store_that_does_not_remember_the_time_is_as_old_as_its_newest_record() {
        let journal: SharedJournal = Arc::new(MemoryJournal::new());
        let set = clock();
        let shared: SharedClock = set.clone();
        let entity = syncline_actors::id::EntityId::new("order", "SO-1").unwrap();
        let grants =
            journal.acquire(&[entity.shard()], &syncline_actors::id::NodeId("a".into())).await.unwrap();
        let answer = syncline_actors::decision::Answer {
            seq: 1,
            status: "new".into(),
            verdict: syncline_actors::decision::Verdict::Applied,
        };
        let append = syncline_journal::Append {
            entity,
            epoch: grants[0].epoch,
            seq: 1,
            prev: syncline_actors::record::Hash::default(),
            hash: syncline_actors::record::Hash([1; 32]),
            frame: "record".into(),
            at: set.now(),
            dedup: Vec::new(),
            answer,
            ended: false,
            rows: syncline_actors::outbox::RowChanges::default(),
            terms: Vec::new(),
            index: None,
        };
        journal.append(append).await.unwrap();
        set.set_by.store(401 * DAY, Ordering::SeqCst);
        let comparison = ClockChecker::new(&journal, &shared, "a").compare().await.unwrap();
        assert!(matches!(&comparison, ClockComparison::New(_)), "{comparison:?}");
    }
}
