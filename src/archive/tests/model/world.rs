//! The two stores of a history, their archive and their clock.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use parking_lot::Mutex;
use syncline_archive::{ArchiveDeps, ArchiveObjects, ArchivePolicy, ArchiveVerifier, ArchivedJournal};
use syncline_audit::AuditKey;
use syncline_base::clock::Clock;
use syncline_base::config::{ArchiveSettings, Settings};
use syncline_journal::archive::ArchivingStore;
use syncline_journal::redb::{BackupFile, StoreFile};
use syncline_journal::redis::{Redis, RedisOptions};
use syncline_journal::rollback::Rollback;
use syncline_journal::{Grant, Journal};
use syncline_model::hash::Hash;
use syncline_model::id::EntityId;
use syncline_model::time::Timestamp;
use tempfile::TempDir;
use tokio::sync::Notify;

use crate::kit::{at, id, take_all};
use crate::server::Server;
use crate::site::{FakeObjects, open_embedded};

/// The result of a step. An error is a broken promise.
pub(super) type StepResult<T = ()> = Result<T, Box<dyn std::error::Error>>;

#[derive(Debug, Clone, Copy)]
pub(super) enum PlantedBug {
    /// Replaces a text in the library that Redis runs.
    InLua(&'static str, &'static str),
    /// A restore takes resting copies from the archive, as a salvage does.
    Relinks,
}

#[derive(Debug)]
pub(super) struct ModelClock(pub(super) AtomicI64);

impl Clock for ModelClock {
    fn now(&self) -> Timestamp {
        at(self.0.load(Ordering::Relaxed))
    }
}

/// One node's line to the archive, on which a call can be held up.
#[derive(Debug, Default)]
pub(super) struct ArchiveLine {
    objects: Arc<FakeObjects>,
    /// The number of calls that pass before one waits for `resumed`.
    pub(super) holds_after: Mutex<Option<u64>>,
    pub(super) held: Notify,
    pub(super) resumed: Notify,
}

impl ArchiveLine {
    async fn pass(&self) {
        let is_held = {
            let mut left = self.holds_after.lock();
            let before = *left;
            *left = before.and_then(|left| left.checked_sub(1));
            before == Some(0)
        };
        if is_held {
            self.held.notify_one();
            self.resumed.notified().await;
        }
    }
}

#[async_trait]
impl ArchiveObjects for ArchiveLine {
    async fn create(&self, name: &str, content: Bytes) -> Result<(), String> {
        self.pass().await;
        self.objects.create(name, content).await
    }

    async fn read(&self, name: &str, range: Range<u64>) -> Result<Option<Bytes>, String> {
        self.pass().await;
        self.objects.read(name, range).await
    }
}

/// A store with the grants of its shards.
pub(super) struct HeldStore {
    pub(super) store: Arc<dyn ArchivingStore>,
    pub(super) grants: Vec<Grant>,
}

impl HeldStore {
    async fn take(store: Arc<dyn ArchivingStore>) -> Self {
        Self { grants: take_all(&*store).await, store }
    }
}

pub(super) struct ModelWorld<'w> {
    /// The store whose entities rest, and a node's journal around it.
    pub(super) resting: HeldStore,
    pub(super) journal: Arc<ArchivedJournal>,
    /// The store that says what is right.
    pub(super) plain: HeldStore,
    pub(super) objects: Arc<FakeObjects>,
    pub(super) clock: Arc<ModelClock>,
    pub(super) entities: Vec<EntityId>,
    /// The backups of both stores, and their time.
    pub(super) backup: Option<([PathBuf; 2], Timestamp)>,
    /// The search terms that entities had before a restore.
    pub(super) lost_terms: BTreeSet<(String, EntityId)>,
    pub(super) events: BTreeSet<&'static str>,
    pub(super) trace: Vec<String>,
    seed: u64,
    draws: u64,
    key: String,
    server: Option<&'w Server>,
    bug: Option<PlantedBug>,
    place: TempDir,
}

fn connect(
    store: &Arc<dyn ArchivingStore>,
    node: &str,
    (objects, clock, key): (Arc<dyn ArchiveObjects>, &Arc<ModelClock>, &str),
) -> Arc<ArchivedJournal> {
    let (rest, after) = (Some(Duration::from_hours(2)), Duration::from_hours(1));
    let policy = ArchivePolicy::new(&ArchiveSettings { rest, after, ..Settings::default().archive });
    let (journal, key) = (ArchivedJournal::new(store.clone(), policy, node), key.to_owned());
    let load_key = Arc::new(move || Ok((AuditKey::from_pem(&key).unwrap(), Vec::new())));
    journal.connect(ArchiveDeps { objects, load_key, clock: clock.clone() });
    Arc::new(journal)
}

/// Opens a new store with the name of `file`, and with its content if it exists.
async fn open_store(file: &Path, server: Option<&Server>, bug: Option<PlantedBug>) -> StepResult<HeldStore> {
    let Some(server) = server else { return Ok(HeldStore::take(open_embedded(file)).await) };
    let cluster = format!("m{:.12}", Hash::of(file.as_os_str().as_encoded_bytes()).to_string());
    let redis = Redis::open(RedisOptions { cluster, ..server.options_patient() }).await?;
    if file.exists() {
        redis.replace_with(StoreFile::open(file)?).await?;
    }
    if let Some(PlantedBug::InLua(old, new)) = bug {
        let listed = server.say(&["FUNCTION", "LIST", "WITHCODE"]);
        let library = &listed[listed.find("#!lua").unwrap()..];
        assert!(library.contains(old) || library.contains(new), "the library no longer has `{old}`");
        let planted = if library.contains(new) { library.to_owned() } else { library.replace(old, new) };
        let answer = server.say(&["FUNCTION", "LOAD", "REPLACE", &planted]);
        assert!(answer.starts_with("syncline_"), "{answer}");
    }
    Ok(HeldStore::take(redis).await)
}

/// Takes a backup, which also compares the store's counters and lists with its rows.
async fn back_up(store: &dyn Journal, path: &Path) -> StepResult {
    let (mut file, mut parts) = (BackupFile::create(path)?, store.backup().await?);
    while let Some(part) = parts.recv().await {
        file.write_chunk(&part?)?;
    }
    let damage = file.finish()?.damage;
    if damage.is_empty() { Ok(()) } else { Err(format!("a backup is damaged: {damage:?}").into()) }
}

impl<'w> ModelWorld<'w> {
    pub(super) async fn new(seed: u64, server: Option<&'w Server>, bug: Option<PlantedBug>) -> Self {
        let (place, objects) = (tempfile::tempdir().unwrap(), Arc::<FakeObjects>::default());
        let (clock, key) = (Arc::new(ModelClock(1_800_000_000.into())), AuditKey::generate_pem().unwrap());
        let resting = open_store(&place.path().join("resting"), server, bug).await.unwrap();
        let plain = open_store(&place.path().join("plain"), None, None).await.unwrap();
        let journal = connect(&resting.store, "n1", (objects.clone(), &clock, &key));
        journal.announce().await.unwrap();
        // Half of them share a shard.
        let neighbours = (100..).map(|n| id(&format!("order/{n}"))).filter(|id| id.shard().0 == 7).take(3);
        let entities = (0..3).map(|n| id(&format!("order/{n}"))).chain(neighbours).collect();
        let (backup, lost_terms, events, trace, draws) = Default::default();
        Self {
            resting,
            journal,
            plain,
            objects,
            clock,
            entities,
            backup,
            lost_terms,
            events,
            trace,
            seed,
            draws,
            key,
            server,
            bug,
            place,
        }
    }

    /// Returns a number below `limit`, which follows from the seed.
    pub(super) fn draw(&mut self, limit: u64) -> u64 {
        self.draws += 1;
        let hash = Hash::of(&[self.seed.to_be_bytes(), self.draws.to_be_bytes()].concat());
        u64::from_be_bytes(*hash.0.first_chunk().unwrap()) % limit
    }

    pub(super) fn note(&mut self, event: &'static str, has_happened: bool) {
        if has_happened {
            self.events.insert(event);
            self.trace.push(format!("  {event}"));
        }
    }

    pub(super) fn is_away(&self) -> bool {
        self.objects.fault.lock().is_some()
    }

    /// Starts a node with empty caches.
    pub(super) fn start_node(&self, node: &str) -> (Arc<ArchivedJournal>, Arc<ArchiveLine>) {
        let line = Arc::new(ArchiveLine { objects: self.objects.clone(), ..ArchiveLine::default() });
        (connect(&self.resting.store, node, (line.clone(), &self.clock, &self.key)), line)
    }

    pub(super) async fn back_up(&mut self) -> StepResult {
        let files =
            ["resting", "plain"].map(|name| self.place.path().join(format!("{name}-{}", self.trace.len())));
        back_up(&*self.resting.store, &files[0]).await?;
        back_up(&*self.plain.store, &files[1]).await?;
        self.backup = Some((files, self.clock.now()));
        Ok(())
    }

    /// Takes both stores back to their backups, and starts a node as after a restore.
    pub(super) async fn restore(&mut self) -> StepResult {
        let Some(([resting, plain], from)) = self.backup.take() else { return Ok(()) };
        for term in (0..3).map(|n| format!("key:{n}")) {
            let owners = self.plain.store.find(&term, 99).await?;
            self.lost_terms.extend(owners.into_iter().map(|owner| (term.clone(), owner)));
        }
        self.close().await;
        self.resting = open_store(&resting, self.server, self.bug).await?;
        self.plain = open_store(&plain, None, None).await?;
        (self.journal, *self.objects.fault.lock()) = (self.start_node("n1").0, None);

        let (store, is_wrong) = (self.resting.store.clone(), matches!(self.bug, Some(PlantedBug::Relinks)));
        let rollback =
            Rollback { from: (!is_wrong).then_some(from), at: self.clock.now(), ..Rollback::default() };
        let key = Rollback::make_note_key(Rollback::list(&store.notes().await?)?.len());
        store.set_note(&key, Some(&rollback.to_note())).await?;
        let keys = [AuditKey::from_pem(&self.key).unwrap().to_public()];
        let verifier = ArchiveVerifier::new(&*self.objects, &keys);
        let problems = verifier.relink(&self.journal, is_wrong, &|_| Vec::new()).await?;
        self.note("restore of resting entities", !crate::site::count_resting(&*store).await?.is_empty());
        if problems.is_empty() { Ok(()) } else { Err(problems.join("; ").into()) }
    }

    /// Checks the whole archive against a new backup.
    pub(super) async fn verify(&mut self) -> StepResult {
        self.trace.push("verify".to_owned());
        self.back_up().await?;
        let file = StoreFile::open(&self.backup.as_ref().unwrap().0[0])?;
        let keys = [AuditKey::from_pem(&self.key).unwrap().to_public()];
        let problems = ArchiveVerifier::new(&*self.objects, &keys).verify(Some(&file)).await?.problems;
        if problems.is_empty() { Ok(()) } else { Err(problems.join("; ").into()) }
    }

    pub(super) async fn close(&self) {
        for held in [&self.resting, &self.plain] {
            let _may_be_closed = held.store.close().await;
        }
    }
}
