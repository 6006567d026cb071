//! A store with an archive in memory, which can fail and wait.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use parking_lot::Mutex;
use syncline_archive::{ArchiveDeps, ArchiveObjects, ArchivePolicy, ArchiveVerifier, ArchivedJournal};
use syncline_audit::AuditKey;
use syncline_base::clock::SystemClock;
use syncline_base::config::{ArchiveSettings, Settings};
use syncline_journal::archive::{ArchivingStore, EntityBundle, RestingCount};
use syncline_journal::redb::{Redb, RedbOptions};
use syncline_journal::{Append, EntitySnapshot, Error, History, Journal, SharedJournal};
use syncline_model::decision::{Change, Ending};
use syncline_model::entity::search::IndexEntry;
use syncline_model::id::Epoch;

use crate::kit::{Chain, key, take_all};

#[derive(Debug, Default)]
pub(crate) struct FakeObjects {
    pub(crate) files: Mutex<BTreeMap<String, Bytes>>,
    pub(crate) fault: Mutex<Option<ObjectFault>>,
    reads: Mutex<ReadCounts>,
}

#[derive(Debug, Default)]
pub(crate) struct ReadCounts {
    pub(crate) requests: usize,
    /// The longest series of requests of which each began after the one before had ended.
    pub(crate) rounds: usize,
}

#[derive(Debug)]
pub(crate) enum ObjectFault {
    /// This many more calls succeed.
    DownAfter(usize),
    /// Writes of segments succeed, but store zeros.
    Garbles,
    Overwrites,
    Hangs,
}

impl FakeObjects {
    /// Returns the reads since the last call.
    pub(crate) fn take_reads(&self) -> ReadCounts {
        std::mem::take(&mut self.reads.lock())
    }

    async fn begin_call(&self) -> Result<(), String> {
        tokio::task::yield_now().await;
        if matches!(*self.fault.lock(), Some(ObjectFault::Hangs)) {
            std::future::pending::<()>().await;
        }
        if let Some(ObjectFault::DownAfter(left)) = &mut *self.fault.lock() {
            *left = left.checked_sub(1).ok_or("it is down")?;
        }
        Ok(())
    }
}

#[async_trait]
impl ArchiveObjects for FakeObjects {
    async fn create(&self, name: &str, mut content: Bytes) -> Result<(), String> {
        self.begin_call().await?;
        match *self.fault.lock() {
            Some(ObjectFault::Garbles) if name.starts_with("segments") => {
                content = vec![0; content.len()].into();
            }
            Some(ObjectFault::Overwrites) => drop(self.files.lock().remove(name)),
            _ => {}
        }
        self.files.lock().entry(name.to_owned()).or_insert(content);
        Ok(())
    }

    async fn read(&self, name: &str, range: Range<u64>) -> Result<Option<Bytes>, String> {
        let round = self.reads.lock().rounds + 1;
        self.begin_call().await?;
        let mut reads = self.reads.lock();
        *reads = ReadCounts { requests: reads.requests + 1, rounds: reads.rounds.max(round) };
        let clamp = |at: u64, file: &Bytes| file.len().min(at.try_into().unwrap());
        Ok(self
            .files
            .lock()
            .get(name)
            .map(|file| file.slice(clamp(range.start, file)..clamp(range.end, file))))
    }
}

pub(crate) struct ArchiveSite {
    pub(crate) store: Arc<dyn ArchivingStore>,
    pub(crate) objects: Arc<FakeObjects>,
    pub(crate) settings: ArchiveSettings,
    pub(crate) key: String,
}

pub(crate) fn open_embedded(path: &std::path::Path) -> Arc<Redb> {
    Arc::new(Redb::open(path, RedbOptions { log_bytes: 64 << 10, ..RedbOptions::default() }).unwrap())
}

/// Returns the counters of resting orders.
pub(crate) async fn count_resting(journal: &dyn Journal) -> Result<Vec<RestingCount>, Error> {
    let (mut counts, mut cursor) = (Vec::new(), Some(Vec::new()));
    while let Some(from) = cursor {
        let part = journal.scan_counted(&["order".into()], from).await?;
        counts.extend(part.resting);
        cursor = part.next;
    }
    counts.sort_by_key(|count| format!("{count:?}"));
    Ok(counts)
}

pub(crate) fn build_entry(text: &str) -> Vec<IndexEntry> {
    vec![IndexEntry { text: text.to_owned(), field: "name".to_owned() }]
}

fn list_counts(bundle: &EntityBundle) -> Vec<(u64, String)> {
    (1..=bundle.list_records(1, 9).len() as u64).map(|seq| (seq, "2026-12".to_owned())).collect()
}

/// Returns a further record of an ended entity.
pub(crate) fn build_late(chain: &Chain, message: &str, changes: Vec<Change>) -> Append {
    Append { ended: true, ..chain.next(message, 3, changes) }
}

impl ArchiveSite {
    pub(crate) async fn new(store: Arc<dyn ArchivingStore>) -> Self {
        take_all(&*store).await;
        let key = AuditKey::generate_pem().unwrap();
        Self { store, objects: Arc::default(), settings: Settings::default().archive, key }
    }

    /// Opens the journal as a node that has just started.
    pub(crate) fn open_as(&self, node: &str) -> Arc<ArchivedJournal> {
        let journal = ArchivedJournal::new(self.store.clone(), ArchivePolicy::new(&self.settings), node);
        let key = self.key.clone();
        let load_key = Arc::new(move || {
            AuditKey::from_pem(&key).map(|key| (key, Vec::new())).map_err(|error| error.to_string())
        });
        journal.connect(ArchiveDeps {
            objects: self.objects.clone(),
            load_key,
            clock: Arc::new(SystemClock),
        });
        Arc::new(journal)
    }

    pub(crate) fn open(&self) -> SharedJournal {
        self.open_as("n1")
    }

    pub(crate) async fn archive(&self) -> Result<u64, Error> {
        self.open_as("n1").archive_due(&|_| Some(Epoch(1))).await
    }

    /// Adds what the store lacks, and counts each record under `2026-12`.
    pub(crate) async fn relink(&self, may_lack_any: bool) {
        let (keys, journal) = ([AuditKey::from_pem(&self.key).unwrap().to_public()], self.open_as("n1"));
        let verifier = ArchiveVerifier::new(&*self.objects, &keys);
        assert_eq!(verifier.relink(&journal, may_lack_any, &list_counts).await.unwrap(), [""; 0]);
    }

    pub(crate) async fn list_problems(&self) -> Vec<String> {
        let keys = [AuditKey::from_pem(&self.key).unwrap().to_public()];
        ArchiveVerifier::new(&*self.objects, &keys).verify(None).await.unwrap().problems
    }

    /// Writes an ended entity with two records, a snapshot, a business key, a term and a row in the search index.
    pub(crate) async fn add(&self, name: &str) -> Chain {
        let (journal, mut chain): (SharedJournal, _) = (self.store.clone(), Chain::new(name));
        let mut first = chain.next("placed", 1, vec![]);
        first.dedup.push(key("business:order", "B", None));
        (first.terms, first.index) = (vec!["key:B".into()], Some(build_entry(&format!("acme {name}"))));
        chain.put(&journal, first).await;
        chain.write(&journal, "paid", 2, vec![Change::Ended { ending: Ending::Completed }]).await;
        let history = History::rebuild(&chain.entity, &journal.load(&chain.entity).await.unwrap()).unwrap();
        let frame = syncline_base::codec::encode_state(&history.state).unwrap();
        let snapshot = EntitySnapshot { seq: 2, hash: chain.hash, frame };
        journal.save_snapshot(chain.epoch, &chain.entity, snapshot).await.unwrap();
        chain
    }

    /// Returns everything that a node can read of the orders, in small pages.
    pub(crate) async fn read_all(&self) -> Vec<String> {
        let (journal, mut key, mut row) = (self.open(), None::<String>, None);
        let mut all = vec![format!(
            "{:?}",
            (journal.census().await.unwrap(), journal.find("key:B", 99).await.unwrap())
        )];
        loop {
            let heads = journal.heads("order", key.as_deref(), 7).await.unwrap();
            for head in &heads {
                let id = &head.entity;
                let read =
                    tokio::try_join!(journal.load(id), journal.records(id, 0, 1), journal.records(id, 2, 9));
                all.push(format!("{head:?} {:?}", read.unwrap()));
            }
            let Some(last) = heads.last() else { break };
            key = Some(last.entity.key().to_owned());
        }
        loop {
            let mut rows = journal.search("acme", row.as_ref(), 7).await.unwrap();
            all.push(format!("{rows:?}"));
            row = rows.pop();
            if row.is_none() {
                return all;
            }
        }
    }
}
