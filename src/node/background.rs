//! Background work: the schedules of polled sources and of reconciliation, the queues of sources, and the balance.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_base::clock::SharedClock;
use syncline_ingress::Ingress;
use syncline_integration::Integration;
use syncline_journal::{Error, SharedJournal};
use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::balance::BalanceChecker;
use super::cluster::Router;
use super::polls::PollScheduler;
use super::queues::QueueConsumers;
use super::reconcile::Reconciler;
use super::results::ResultRouter;

/// The background components. Created before ingress and delivery, and started after them.
#[derive(Debug)]
pub(super) struct BackgroundTasks {
    pub(super) results: Arc<ResultRouter>,
    pub(super) reconciler: Arc<Reconciler>,
    pub(super) balance: Arc<BalanceChecker>,
    polls: PollScheduler,
}

/// The schedules and owners of an integration, copied before its parts are moved to their components.
#[derive(Debug)]
pub(super) struct Schedules {
    plans: Vec<super::reconcile::ReconcilePlan>,
    polled: Vec<super::polls::PollSource>,
    owners: BTreeMap<String, String>,
}

impl Schedules {
    pub(super) fn new(integration: &Integration) -> Self {
        let sources = integration.sources.values();
        Self {
            plans: Reconciler::list_plans(integration.connectors.values()),
            polled: PollScheduler::list(sources.clone()),
            owners: sources.map(|source| (source.name.to_string(), source.owner.team.to_string())).collect(),
        }
    }
}

impl BackgroundTasks {
    /// Creates the components.
    ///
    /// # Errors
    /// If the store cannot be read.
    pub(super) async fn open(
        schedules: Schedules,
        router: &Router,
        journal: &SharedJournal,
        clock: &SharedClock,
    ) -> Result<Self, Error> {
        Ok(Self {
            results: Arc::default(),
            polls: PollScheduler::new(router.host(), journal, clock, schedules.polled),
            reconciler: Arc::new(Reconciler::new(router, journal, clock, schedules.plans)),
            balance: BalanceChecker::open(router, journal, clock, schedules.owners).await?,
        })
    }

    /// Starts the background tasks, which run until `stopping`.
    pub(super) fn start(
        self,
        ingress: &Arc<Ingress>,
        queues: QueueConsumers,
        stopping: &watch::Receiver<bool>,
    ) -> JoinHandle<()> {
        let Self { results, reconciler, balance, polls } = self;
        let _ = results.ingress.set(ingress.clone());
        let _ = results.reconciler.set(reconciler.clone());
        let stopping = stopping.clone();
        tokio::spawn(async move {
            let polls = Box::pin(polls.run(stopping.clone()));
            let runs = Box::pin(reconciler.run(stopping.clone()));
            let queues = Box::pin(queues.run(stopping.clone()));
            let balance = Box::pin(balance.run(stopping));
            tokio::join!(polls, runs, queues, balance);
        })
    }
}
