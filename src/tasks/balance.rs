//! The balance of messages: checks that every acknowledged message is in the journal.
//!
//! ```text
//! received = applied + ignored + rejected + quarantined + open + duplicate        for each source, over all nodes
//! ```
//! The store counts each record in the append that writes it, by receiving node, source and verdict, so its counts are exact even after a
//! crash. Each node counts the messages that it has acknowledged, and how many of them were duplicates. It must never have acknowledged
//! more new messages than the store has records from it: the difference is lost, and raises an alarm. A node stores its counts every few
//! seconds. After a crash it starts again with the store's counts, after checking that everything it had counted is there.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use syncline_actors::envelope::{Body, Envelope, Event};
use syncline_actors::id::EntityId;
use syncline_actors::outbox::BalanceCounter;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_api as api;
use syncline_base::clock::SharedClock;
use syncline_base::deliver::{Deliver as _, Priority};
use syncline_base::telemetry::BalanceGauges;
use syncline_host::BALANCE;
use syncline_journal::rollback::Rollback;
use syncline_journal::{Error, SharedJournal};
use syncline_routing::Router;
use syncline_routing::acks::AckCounts;
use tokio::sync::watch;

/// Time between two checks.
const EVERY: Duration = Duration::from_secs(5);

/// Prefix of the keys under which nodes store their counts.
pub(crate) const KEPT: &str = "balance:";

/// The records of one source in the store.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct RecordCounts {
    applied: u64,
    ignored: u64,
    rejected: u64,
    quarantined: u64,
    /// Messages that were deferred when they arrived.
    deferred: u64,
    /// Deferred messages that took effect since.
    resumed: u64,
    /// Deferred messages that will have no effect.
    dropped: u64,
}

impl RecordCounts {
    fn add(&mut self, tally: BalanceCounter, count: u64) {
        *match tally {
            BalanceCounter::Applied => &mut self.applied,
            BalanceCounter::Ignored => &mut self.ignored,
            BalanceCounter::Rejected => &mut self.rejected,
            BalanceCounter::Quarantined => &mut self.quarantined,
            BalanceCounter::Deferred => &mut self.deferred,
            BalanceCounter::Resumed => &mut self.resumed,
            BalanceCounter::Dropped => &mut self.dropped,
        } += count;
    }

    /// Returns the number of messages with a record.
    fn records(&self) -> u64 {
        self.applied + self.ignored + self.rejected + self.quarantined + self.deferred
    }
}

/// Sums up the store's counts by source, for all nodes or for one.
fn sum_records(tallies: &BTreeMap<String, u64>, of: Option<&str>) -> BTreeMap<String, RecordCounts> {
    let mut all: BTreeMap<String, RecordCounts> = BTreeMap::new();
    for (key, count) in tallies {
        if let Some((node, source, tally)) = BalanceCounter::parse_key(key)
            && of.is_none_or(|of| of == node)
        {
            all.entry(source.to_owned()).or_default().add(tally, *count);
        }
    }
    all
}

/// Counts acknowledged new messages without a record. Both counts are of one node, and the store's was read later.
fn count_missing(
    answered: &BTreeMap<String, AckCounts>,
    booked: &BTreeMap<String, RecordCounts>,
) -> BTreeMap<String, u64> {
    let of = |(source, answered): (&String, &AckCounts)| {
        let records = booked.get(source).map_or(0, RecordCounts::records);
        (source.clone(), answered.new.saturating_sub(records))
    };
    answered.iter().map(of).collect()
}

/// Returns true if `node` has acknowledged more new messages of a source than the store has records.
pub(crate) fn lacks_records(
    tallies: &BTreeMap<String, u64>,
    node: &str,
    answered: &BTreeMap<String, AckCounts>,
) -> bool {
    count_missing(answered, &sum_records_of(tallies, node)).values().any(|missing| *missing > 0)
}

/// The counts of one node at its start.
#[derive(Debug)]
pub struct OpeningBalance {
    /// Its records in the store.
    own: BTreeMap<String, RecordCounts>,
    /// The messages that it had acknowledged.
    kept: BTreeMap<String, AckCounts>,
}

impl OpeningBalance {
    /// Reads the counts of `node`. `remembered` is what the node's own directory says that it has acknowledged.
    ///
    /// # Errors
    /// If the store cannot be read.
    pub async fn load(
        journal: &SharedJournal,
        node: &str,
        remembered: BTreeMap<String, AckCounts>,
    ) -> Result<Self, Error> {
        let own = sum_records_of(&journal.tallies().await?, node);
        let mut kept = parse_counts(&journal.notes().await?).remove(node).unwrap_or_default();
        for (source, counts) in remembered {
            let known = kept.entry(source).or_default();
            known.new = known.new.max(counts.new);
        }
        Ok(Self { own, kept })
    }
}

/// Checks the balance.
#[derive(Debug)]
pub struct BalanceChecker {
    node: String,
    router: Router,
    journal: SharedJournal,
    clock: SharedClock,
    owners: BTreeMap<String, String>,
    /// Sources with missing messages, and how many are missing.
    off: Mutex<BTreeMap<String, u64>>,
    /// The time of the last alarm.
    raised_at: Mutex<Timestamp>,
    /// Alarms whose exception is not open yet, e.g. because no node holds its shard.
    unsent: Mutex<Vec<Envelope>>,
}

impl BalanceChecker {
    /// Creates the balance from the store's counts. `owners` are the teams responsible for the sources.
    pub fn new(
        router: &Router,
        journal: &SharedJournal,
        clock: &SharedClock,
        owners: BTreeMap<String, String>,
        OpeningBalance { own, kept }: OpeningBalance,
    ) -> Arc<Self> {
        let node = router.host().node().to_string();
        let lost = count_missing(&kept, &own);
        {
            let mut all = router.acks().lock();
            for source in own.keys().chain(kept.keys()) {
                let new = own.get(source).map_or(0, RecordCounts::records);
                let duplicate = kept.get(source).map_or(0, |kept| kept.duplicate);
                all.insert(source.clone(), AckCounts { new, duplicate });
            }
        }
        let off = lost.into_iter().filter(|(_, missing)| *missing > 0).collect();
        let (router, journal, clock) = (router.clone(), journal.clone(), clock.clone());
        let (off, raised_at, unsent) = (Mutex::new(off), Mutex::new(clock.now()), Mutex::default());
        Arc::new(Self { node, router, journal, clock, owners, off, raised_at, unsent })
    }

    /// Checks the balance until `stopping`, and once more at the end.
    pub async fn run(self: Arc<Self>, mut stopping: watch::Receiver<bool>) {
        let found: Vec<_> = self.missing_counts().into_iter().collect();
        for (source, missing) in found {
            self.raise_alarm(&source, missing).await;
        }
        let mut last = None;
        loop {
            let stop = tokio::select! {
                _ = stopping.wait_for(|stop| *stop) => true,
                () = tokio::time::sleep(EVERY) => false,
            };
            match self.check(&mut last).await {
                Ok(()) => {}
                Err(error) => tracing::debug!(%error, "balance not checked yet"),
            }
            if stop {
                return;
            }
        }
    }

    async fn check(&self, last: &mut Option<BTreeMap<String, AckCounts>>) -> Result<(), Error> {
        self.open_exceptions().await;
        self.forget_confirmed().await?;
        // Read the acknowledged messages before the store's counts: messages in between then only appear on the store's side.
        let answered = self.router.acks().read();
        if last.as_ref() == Some(&answered) {
            return Ok(());
        }
        let own = sum_records(&self.journal.tallies().await?, Some(&self.node));
        for (source, missing) in count_missing(&answered, &own) {
            let before = self.missing_counts().get(&source).copied().unwrap_or(0);
            if missing > before {
                self.lock_missing_counts().insert(source.clone(), missing);
                self.raise_alarm(&source, missing).await;
            }
        }
        let text = serde_json::to_string(&answered).unwrap_or_default();
        self.journal.set_note(&format!("{KEPT}{}", self.node), Some(&text)).await?;
        *last = Some(answered);
        Ok(())
    }

    /// Ends the alarm once an admin has confirmed a restore since: the senders have then repeated what was missing.
    async fn forget_confirmed(&self) -> Result<(), Error> {
        if self.missing_counts().is_empty() {
            return Ok(());
        }
        let (rollbacks, raised_at) = (Rollback::list(&self.journal.notes().await?)?, *self.raised_at.lock());
        if rollbacks.last().is_none_or(|(_, rollback)| rollback.confirmed < Some(raised_at)) {
            return Ok(());
        }
        let answered = self.router.acks().read();
        let own = sum_records(&self.journal.tallies().await?, Some(&self.node));
        for (source, missing) in count_missing(&answered, &own) {
            self.router.acks().lock().entry(source).and_modify(|counts| counts.new -= missing);
        }
        self.lock_missing_counts().clear();
        Ok(())
    }

    async fn open_exceptions(&self) {
        let alarms = std::mem::take(&mut *self.unsent.lock());
        for alarm in alarms {
            if let Err(error) = self.router.deliver(alarm.clone(), Priority::INSIDE).await {
                tracing::warn!(%error, "exception about missing messages not opened yet");
                self.unsent.lock().push(alarm);
            }
        }
    }

    fn lock_missing_counts(&self) -> parking_lot::MutexGuard<'_, BTreeMap<String, u64>> {
        self.off.lock()
    }

    fn missing_counts(&self) -> BTreeMap<String, u64> {
        self.lock_missing_counts().clone()
    }

    async fn raise_alarm(&self, source: &str, missing: u64) {
        tracing::error!(alarm = true, source, missing, "acknowledged messages are missing from the journal");
        let at = self.clock.now();
        *self.raised_at.lock() = at;
        let key = format!("{}:{source}:{}", self.node, at.0);
        let Ok(subject) = EntityId::new(BALANCE, &key) else { return };
        let owner = self.owners.get(source).cloned().unwrap_or_default();
        let data = Value::map([
            ("source", Value::from(source)),
            ("node", Value::from(&*self.node)),
            ("owner", Value::from(owner)),
            ("missing", Value::Int(i64::try_from(missing).unwrap_or(i64::MAX))),
        ]);
        let body = Body::Event(Event { name: "balance.off".into(), data });
        let envelope = Envelope::from_schedule(subject, format!("off:{missing}"), body, at);
        self.unsent.lock().push(Envelope { remember_ms: Some(60_000), ..envelope });
        self.open_exceptions().await;
    }

    /// Returns the balance of each source over all nodes. The counts of other nodes are a few seconds old at most.
    ///
    /// # Errors
    /// If the store cannot be read.
    pub async fn load_balances(&self) -> Result<BTreeMap<String, api::SourceBalance>, Error> {
        let mut nodes = parse_counts(&self.journal.notes().await?);
        nodes.insert(self.node.clone(), self.router.acks().read());
        let tallies = self.journal.tallies().await?;
        let all = sum_records(&tallies, None);
        let mut sheet: BTreeMap<String, api::SourceBalance> = BTreeMap::new();
        for (source, booked) in &all {
            let line = sheet.entry(source.clone()).or_default();
            line.applied = booked.applied + booked.resumed;
            line.ignored = booked.ignored + booked.dropped;
            line.rejected = booked.rejected;
            line.quarantined = booked.quarantined;
            line.open = booked.deferred.saturating_sub(booked.resumed + booked.dropped);
        }
        for (node, answered) in &nodes {
            let own = sum_records_of(&tallies, node);
            for (source, answered) in answered {
                let line = sheet.entry(source.clone()).or_default();
                let records = own.get(source).map_or(0, RecordCounts::records);
                line.duplicate += answered.duplicate;
                line.received += answered.duplicate + answered.new;
                line.missing += answered.new.saturating_sub(records);
                line.unanswered += records.saturating_sub(answered.new);
            }
        }
        for (source, missing) in self.missing_counts() {
            let line = sheet.entry(source).or_default();
            line.missing = line.missing.max(missing);
        }
        Ok(sheet)
    }

    /// Returns this node's share of the balance; the sums over all nodes are those of the cluster.
    ///
    /// # Errors
    /// If the store cannot be read.
    pub async fn load_gauges(&self) -> Result<BTreeMap<String, BalanceGauges>, Error> {
        let answered = self.router.acks().read();
        let own = sum_records(&self.journal.tallies().await?, Some(&self.node));
        let off = self.missing_counts();
        let of = |(source, answered): (&String, &AckCounts)| {
            let booked = own.get(source).copied().unwrap_or_default();
            let gauges = BalanceGauges {
                received: answered.new + answered.duplicate,
                duplicate: answered.duplicate,
                applied: booked.applied,
                ignored: booked.ignored,
                rejected: booked.rejected,
                quarantined: booked.quarantined,
                deferred: booked.deferred,
                resumed: booked.resumed + booked.dropped,
                missing: answered
                    .new
                    .saturating_sub(booked.records())
                    .max(off.get(source).copied().unwrap_or(0)),
            };
            (source.clone(), gauges)
        };
        Ok(answered.iter().map(of).collect())
    }
}

fn sum_records_of(tallies: &BTreeMap<String, u64>, node: &str) -> BTreeMap<String, RecordCounts> {
    sum_records(tallies, Some(node))
}

/// Reads the counts stored by all nodes.
fn parse_counts(notes: &BTreeMap<String, String>) -> BTreeMap<String, BTreeMap<String, AckCounts>> {
    let of = |(key, text): (&String, &String)| {
        Some((key.strip_prefix(KEPT)?.to_owned(), serde_json::from_str(text).ok()?))
    };
    notes.iter().filter_map(of).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tallies(rows: &[(&str, &str, BalanceCounter, u64)]) -> BTreeMap<String, u64> {
        rows.iter().map(|(node, source, tally, count)| (tally.key(node, source), *count)).collect()
    }

    #[test]
    fn what_was_answered_and_is_not_there_is_missing() {
        let stored = tallies(&[
            ("a", "crm", BalanceCounter::Applied, 7),
            ("a", "crm", BalanceCounter::Deferred, 2),
            ("a", "crm", BalanceCounter::Resumed, 1),
            ("b", "crm", BalanceCounter::Applied, 5),
        ]);
        let own = sum_records(&stored, Some("a"));
        let answered = |new| BTreeMap::from([("crm".to_owned(), AckCounts { new, duplicate: 3 })]);
        assert_eq!(count_missing(&answered(9), &own)["crm"], 0, "what had its turn is no second message");
        assert_eq!(count_missing(&answered(8), &own)["crm"], 0, "journaled, and the sender not told yet");
        assert_eq!(count_missing(&answered(11), &own)["crm"], 2);
        assert_eq!(sum_records(&stored, None)["crm"].records(), 14);
    }

    #[test]
    fn what_nodes_keep_comes_back() {
        let text =
            serde_json::to_string(&BTreeMap::from([("crm", AckCounts { new: 4, duplicate: 1 })])).unwrap();
        let notes =
            BTreeMap::from([("balance:a".to_owned(), text), ("connector/erp".to_owned(), "x".to_owned())]);
        assert_eq!(parse_counts(&notes)["a"]["crm"], AckCounts { new: 4, duplicate: 1 });
    }
}
