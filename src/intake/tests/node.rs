//! A node with the real intake, on a store in memory. A request is a text such as `a1`: a letter for its entity, or `*` for any, and a number.

use std::sync::Arc;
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
use tokio::time::sleep;

/// The limit of the source.
pub(crate) const BYTES_MAX: u64 = 1_000;

/// The conditions that a test sets, and the things that the intake has done.
#[derive(Debug, Default)]
pub(crate) struct Scene {
    /// The letters of the entities that cannot be reached.
    pub(crate) closed: &'static str,
    /// A request that cannot be planned.
    pub(crate) unreadable: &'static str,
    pub(crate) is_store_full: bool,
    pub(crate) is_drained_elsewhere: bool,
    /// Every delivery, also a repeated one.
    pub(crate) delivered: Vec<String>,
    pub(crate) losses: Vec<String>,
}

#[derive(Debug, Default)]
struct Stage(Mutex<Scene>);

pub(crate) struct TestNode {
    stage: Arc<Stage>,
    intake: Arc<Intake>,
    pub(crate) source: Arc<SourceIntake>,
}

impl TestNode {
    pub(crate) async fn start() -> Self {
        Self::start_on(Arc::new(MemoryJournal::new())).await
    }

    /// Starts a node that does not drain, on a store whose replica gets no write.
    pub(crate) async fn start_unreplicated() -> (Self, ReplicaGroup) {
        let group = ReplicaGroup::new(Duration::ZERO, false, Arc::new(PlainNetwork));
        group.set_lag(Duration::from_hours(1));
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
        let stage = Arc::new(Stage::default());
        let deps = IntakeDeps {
            is_shared: journal.is_shared(),
            store: journal.open_intake().unwrap(),
            site: stage.clone(),
            node: "n1".into(),
            run: 1,
            regions: Vec::new(),
        };
        let sources = vec![IntakeSource { name: "shop".into(), region: None, bytes_max: BYTES_MAX }];
        let intake = Intake::open(deps, sources).await.unwrap();
        tokio::spawn(intake.clone().run(stage.clone()));
        Self { stage, source: intake.find_source("shop").unwrap().clone(), intake }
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
        let entity = (!text.starts_with('*')).then(|| EntityId::new("order", &text[..1]).unwrap());
        Ok(vec![Box::new(TextStep { stage: self, entity, text })])
    }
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
