//! A node with the real intake, on a store in memory. A request is a text such as `a1`: a letter for its entity, or `*` for any, and a number.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use parking_lot::Mutex;
use syncline_base::deliver::DeliverError;
use syncline_base::intake::IntakeBacklog;
use syncline_intake::{
    Intake, IntakeDeps, IntakeReader, IntakeRefusal, IntakeSite, IntakeSource, IntakeStep, SourceIntake,
};
use syncline_journal::{Error, SharedJournal};
use syncline_journal_memory::{GroupHandle, MemoryJournal, ReplicaGroup, StoreNetwork, StoreObserver};
use syncline_model::id::{EntityId, ShardId};
use syncline_model::time::Timestamp;
use tokio::task::JoinHandle;
use tokio::time::sleep;

/// The limit of the source.
pub(crate) const BYTES_MAX: u64 = 1_000;

/// The limit of its spool, if it has one: ten small batches.
const SPOOL_MAX: u64 = 10 * 4096;

static RUNS: AtomicU64 = AtomicU64::new(1);

/// The conditions that a test sets, and the things that the intake has done.
#[derive(Debug, Default)]
pub(crate) struct Scene {
    /// The letters of the entities that cannot be reached.
    pub(crate) closed: &'static str,
    /// The letters of the entities in an archive that refuses, and in one that hangs.
    pub(crate) archived: [&'static str; 2],
    /// A request that cannot be planned.
    pub(crate) unreadable: &'static str,
    pub(crate) is_store_full: bool,
    pub(crate) is_drained_elsewhere: bool,
    /// Every delivery, also a repeated one.
    pub(crate) delivered: Vec<String>,
    pub(crate) losses: Vec<String>,
}

#[derive(Debug, Default)]
struct Stage(Mutex<Scene>, Option<PathBuf>);

pub(crate) struct TestNode {
    stage: Arc<Stage>,
    intake: Arc<Intake>,
    pub(crate) source: Arc<SourceIntake>,
    running: JoinHandle<()>,
}

impl Drop for TestNode {
    fn drop(&mut self) {
        self.running.abort();
    }
}

/// Returns a store whose replica gets no write.
pub(crate) fn build_unreplicated() -> ReplicaGroup {
    let group = ReplicaGroup::new(Duration::ZERO, false, Arc::new(PlainNetwork));
    group.set_lag(Duration::from_hours(1));
    group
}

impl TestNode {
    pub(crate) async fn start() -> Self {
        Self::start_on(Arc::new(MemoryJournal::new())).await
    }

    /// Starts a node that does not drain, on a store whose replica gets no write.
    pub(crate) async fn start_unreplicated() -> (Self, ReplicaGroup) {
        let group = build_unreplicated();
        let node = Self::start_on(GroupHandle::open(&group, 1, Arc::new(PlainNetwork))).await;
        node.scene().is_drained_elsewhere = true;
        (node, group)
    }

    /// Starts two nodes that do not drain. The second reaches their store by `network`.
    pub(crate) async fn start_pair(network: Arc<LookingNetwork>) -> [Self; 2] {
        let group = ReplicaGroup::new(Duration::ZERO, false, Arc::new(PlainNetwork));
        let first = Self::start_on(GroupHandle::open(&group, 1, Arc::new(PlainNetwork))).await;
        let second = Self::start_on(GroupHandle::open(&group, 2, network)).await;
        for node in [&first, &second] {
            node.scene().is_drained_elsewhere = true;
        }
        [first, second]
    }

    pub(crate) async fn start_on(journal: SharedJournal) -> Self {
        Self::start_with(journal, None).await
    }

    /// Starts a node that has its spools in `folder`, and reaches its store by `network`.
    pub(crate) async fn start_spooling(
        group: &ReplicaGroup,
        network: &Arc<BrokenNetwork>,
        folder: &Path,
    ) -> Self {
        Self::start_with(GroupHandle::open(group, 1, network.clone()), Some(folder.to_owned())).await
    }

    async fn start_with(journal: SharedJournal, folder: Option<PathBuf>) -> Self {
        let stage = Arc::new(Stage(Mutex::default(), folder));
        let deps = IntakeDeps {
            is_shared: journal.is_shared(),
            store: journal.open_intake().unwrap(),
            site: stage.clone(),
            node: "n1".into(),
            run: RUNS.fetch_add(1, Ordering::Relaxed),
            regions: Vec::new(),
        };
        let sources = vec![IntakeSource {
            name: "shop".into(),
            region: None,
            bytes_max: BYTES_MAX,
            spool_max: SPOOL_MAX,
        }];
        let intake = Intake::open(deps, sources).await.unwrap();
        let running = tokio::spawn(intake.clone().run(stage.clone()));
        Self { stage, source: intake.find_source("shop").unwrap().clone(), intake, running }
    }

    pub(crate) fn scene(&self) -> parking_lot::MutexGuard<'_, Scene> {
        self.stage.0.lock()
    }

    pub(crate) async fn offer(&self, request: &str) -> Result<(), IntakeRefusal> {
        self.source.accept(request.into(), Timestamp(0)).await
    }

    /// Queues the requests one after the other.
    pub(crate) async fn queue(&self, requests: &str) {
        for request in requests.split(' ') {
            self.offer(request).await.unwrap();
        }
    }

    /// Lets the intake work for ten seconds, and returns the new deliveries.
    pub(crate) async fn settle(&self) -> String {
        sleep(Duration::from_secs(10)).await;
        std::mem::take(&mut self.scene().delivered).join(" ")
    }

    pub(crate) async fn load_backlog(&self) -> IntakeBacklog {
        self.intake.load_backlogs().await.unwrap().remove("shop").unwrap()
    }
}

#[async_trait]
impl IntakeSite for Stage {
    fn holds(&self, _shard: ShardId) -> bool {
        !self.0.lock().is_drained_elsewhere
    }

    fn measure_room(&self) -> u64 {
        if self.0.lock().is_store_full { 0 } else { u64::MAX }
    }

    async fn report_loss(&self, _key: &str, problem: &str) -> Result<(), DeliverError> {
        self.0.lock().losses.push(problem.to_owned());
        Ok(())
    }

    fn find_spool_folder(&self) -> Option<PathBuf> {
        self.1.clone()
    }
}

#[async_trait]
impl IntakeReader for Stage {
    async fn plan(
        self: Arc<Self>,
        _source: &Arc<str>,
        request: Bytes,
    ) -> Result<Vec<Box<dyn IntakeStep>>, String> {
        let text = String::from_utf8(request.to_vec()).unwrap();
        if text == self.0.lock().unreadable {
            return Err("its source is unknown".to_owned());
        }
        let entity = (!text.starts_with('*')).then(|| name_entity(&text[..1]));
        Ok(vec![Box::new(TextStep { stage: self, entity, text })])
    }
}

/// Returns the entity of a letter. A capital one shares the shard of its small one.
fn name_entity(letter: &str) -> EntityId {
    let small = EntityId::new("order", &letter.to_lowercase()).unwrap();
    if small.key() == letter {
        return small;
    }
    let mut others = (0..10_000).map(|number| EntityId::new("order", &format!("{letter}{number}")).unwrap());
    others.find(|other| other.shard() == small.shard()).unwrap()
}

struct TextStep {
    stage: Arc<Stage>,
    entity: Option<EntityId>,
    text: String,
}

#[async_trait]
impl IntakeStep for TextStep {
    fn entity(&self) -> Option<&EntityId> {
        self.entity.as_ref()
    }

    async fn deliver(&self) -> Result<(), DeliverError> {
        // A higher number is quicker, so it overtakes a lower one that runs at the same time.
        sleep(Duration::from_millis(20 - self.text[1..].parse::<u64>().unwrap())).await;
        let [refuses, hangs] = self.stage.0.lock().archived.map(|letters| letters.contains(&self.text[..1]));
        if refuses {
            return Err(DeliverError::Unavailable("the archive cannot be used".to_owned()));
        }
        if hangs {
            sleep(Duration::from_secs(20)).await;
            return Err(DeliverError::Unavailable("`load` took too long".to_owned()));
        }
        let mut scene = self.stage.0.lock();
        if scene.closed.contains(&self.text[..1]) {
            return Err(DeliverError::Unavailable("its shard is closed".to_owned()));
        }
        scene.delivered.push(self.text.clone());
        Ok(())
    }
}

/// Carries each call in a millisecond.
#[derive(Debug)]
struct PlainNetwork;

#[async_trait]
impl StoreNetwork for PlainNetwork {
    async fn carry_call(&self, _: &'static str) -> Result<(), Error> {
        sleep(Duration::from_millis(1)).await;
        Ok(())
    }

    async fn carry_answer(&self, _: &'static str) -> Result<(), Error> {
        Ok(())
    }
}

impl StoreObserver for PlainNetwork {}

/// Counts a node's looks at the queues, and disturbs some.
#[derive(Debug, Default)]
pub(crate) struct LookingNetwork {
    pub(crate) looks: Mutex<usize>,
    /// For each of the next looks, the time after which it fails.
    pub(crate) failures: Mutex<Vec<Duration>>,
}

#[async_trait]
impl StoreNetwork for LookingNetwork {
    async fn carry_call(&self, call: &'static str) -> Result<(), Error> {
        *self.looks.lock() += 1;
        let Some(delay) = self.failures.lock().pop() else { return PlainNetwork.carry_call(call).await };
        sleep(delay).await;
        Err(Error::Unavailable("no answer".to_owned()))
    }

    async fn carry_answer(&self, _: &'static str) -> Result<(), Error> {
        Ok(())
    }
}

/// A network that can be slow or cut.
#[derive(Debug, Default)]
pub(crate) struct BrokenNetwork {
    pub(crate) latency: Mutex<Duration>,
    /// The time after which each call fails, while the network is cut.
    pub(crate) outage: Mutex<Option<Duration>>,
}

#[async_trait]
impl StoreNetwork for BrokenNetwork {
    async fn carry_call(&self, call: &'static str) -> Result<(), Error> {
        let latency = *self.latency.lock();
        sleep(latency).await;
        let Some(delay) = *self.outage.lock() else { return PlainNetwork.carry_call(call).await };
        sleep(delay).await;
        Err(Error::Unavailable("no answer".to_owned()))
    }

    async fn carry_answer(&self, _: &'static str) -> Result<(), Error> {
        Ok(())
    }
}
