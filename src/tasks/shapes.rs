//! The background work for the shapes of systems' documents: stores them, keeps one exception for each system that has changed, reads
//! witnesses, and replays the messages that were held.

mod exception;
mod held;
mod passed;
mod store;
mod witnesses;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use syncline_actors::id::EntityId;
use syncline_actors::time::Timestamp;
use syncline_base::clock::SharedClock;
use syncline_ingress::Ingress;
use syncline_integration::{Files, Integration};
use syncline_journal::SharedJournal;
use syncline_outbox::Dispatcher;
use syncline_routing::Router;
use syncline_shapes::{ProcessReads, SystemShapes};
use tokio::sync::watch;
use tokio::time::Instant;

use crate::upkeep::{PAGE, list_heads};

/// Time between two looks at the suspicions in memory.
const LOOK: Duration = Duration::from_millis(500);

/// Time between two rounds through the store: shapes are saved and loaded, and held messages are tried.
const ROUND: Duration = Duration::from_secs(30);

/// The time that a node which stops takes to save its shapes.
const SAVE_WITHIN: Duration = Duration::from_secs(3);

/// A source or a connector, or both if they have one name.
#[derive(Debug, Default)]
struct ShapedSystem {
    title: String,
    owner: Arc<str>,
    /// The region in which its messages wait.
    region: Option<Arc<str>>,
    doors: Vec<Arc<SystemShapes>>,
}

/// The shapes of an integration's systems.
#[derive(Debug)]
pub struct WatchedSystems {
    by_name: BTreeMap<Arc<str>, ShapedSystem>,
    files: Arc<Files>,
    /// The doors that do not watch yet, each with what processes read of its documents.
    inactive: Vec<(Arc<SystemShapes>, ProcessReads)>,
    /// The number of the last journal entry that was loaded of each stored shape.
    loaded: BTreeMap<EntityId, u64>,
}

impl WatchedSystems {
    /// Lists them.
    pub fn of(integration: &Integration) -> Self {
        let mut by_name = BTreeMap::<_, ShapedSystem>::new();
        let sources = integration
            .sources
            .values()
            .map(|one| (&one.name, &*one.title, &one.owner, &one.shapes, &one.region));
        let connectors = integration
            .connectors
            .values()
            .map(|one| (&one.name, &*one.title, &one.owner, &one.shapes, &None));
        for (name, title, owner, shapes, region) in sources.chain(connectors) {
            let system = by_name.entry(name.clone()).or_default();
            (system.title, system.owner) = (title.to_owned(), owner.team.clone());
            system.region = system.region.take().or_else(|| region.clone());
            system.doors.push(shapes.clone());
        }
        let (files, inactive) = (integration.files.clone(), passed::list_process_reads(integration));
        Self { by_name, files, inactive, loaded: BTreeMap::new() }
    }
}

/// Looks after the shapes on one node.
#[derive(Debug)]
pub struct ShapeWatch {
    systems: WatchedSystems,
    router: Router,
    journal: SharedJournal,
    clock: SharedClock,
    started_at: Timestamp,
    /// The time of this node's last note that it holds something, by system.
    noted: BTreeMap<Arc<str>, Timestamp>,
    /// The systems whose exceptions were open at the last look.
    open: BTreeSet<Arc<str>>,
}

impl ShapeWatch {
    /// Lets sources and connectors watch. Call it after [`WatchedSystems::load_shapes`], and before the first message and the first call.
    pub fn new(
        mut systems: WatchedSystems,
        router: &Router,
        journal: &SharedJournal,
        clock: &SharedClock,
    ) -> Self {
        systems.inactive.drain(..).for_each(|(shapes, passed)| shapes.activate(passed));
        let (router, journal, clock, started_at) =
            (router.clone(), journal.clone(), clock.clone(), clock.now());
        Self { systems, router, journal, clock, started_at, noted: BTreeMap::new(), open: BTreeSet::new() }
    }

    fn list_doors(&self) -> impl Iterator<Item = &Arc<SystemShapes>> {
        self.systems.by_name.values().flat_map(|system| &system.doors)
    }

    /// Works until `stopping`, and then saves what was learnt.
    pub async fn run(
        mut self,
        ingress: Arc<Ingress>,
        dispatcher: Arc<Dispatcher>,
        mut stopping: watch::Receiver<bool>,
    ) {
        let replayer = held::HeldMessages::new(&self, ingress);
        let (wake, witnesses) = (replayer.wake.clone(), witnesses::Witnesses::new(&self, dispatcher));
        let looks = async {
            let (mut round_at, mut is_first) = (Instant::now(), true);
            loop {
                tokio::time::sleep(LOOK).await;
                let is_round = Instant::now() >= round_at;
                if let Err(error) = Box::pin(self.look(is_round, is_round && !is_first)).await {
                    tracing::debug!(error, "shapes not looked after; trying again");
                }
                if is_round {
                    (round_at, is_first) = (Instant::now() + ROUND, false);
                }
                if self.list_doors().filter(|shapes| shapes.take_release()).count() > 0 {
                    wake.notify_one();
                }
            }
        };
        tokio::select! {
            _ = stopping.wait_for(|stop| *stop) => {}
            () = looks => {}
            () = replayer.run() => {}
            () = witnesses.run() => {}
        }
        if !matches!(tokio::time::timeout(SAVE_WITHIN, Box::pin(self.save_shapes())).await, Ok(Ok(()))) {
            tracing::debug!("shapes not saved; they are learnt again");
        }
    }

    async fn look(&mut self, is_round: bool, saves: bool) -> Result<(), String> {
        if is_round {
            let heads =
                list_heads(&self.journal, exception::CHANGE, "").await.map_err(|error| error.to_string())?;
            let open =
                heads.iter().filter(|head| !head.ended).filter_map(|head| head.entity.key().split_once(':'));
            self.open.extend(open.map(|(system, _)| system.into()));
        }
        if saves {
            self.save_shapes().await?;
        }
        let is_suspected = |system: &ShapedSystem| system.doors.iter().any(|shapes| shapes.has_suspicions());
        let mut names = self.open.clone();
        names.extend(
            self.systems
                .by_name
                .iter()
                .filter(|(_, system)| is_suspected(system))
                .map(|(name, _)| name.clone()),
        );
        for name in names {
            Box::pin(self.follow_changes(&name)).await?;
        }
        Ok(())
    }
}
