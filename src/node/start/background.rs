//! Background work: the schedules of polled sources and of reconciliation, the queues of sources, and the balance.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_base::clock::SharedClock;
use syncline_books::TieOutPlan;
use syncline_connector::find_address;
use syncline_ingress::Ingress;
use syncline_integration::Integration;
use syncline_journal::SharedJournal;
use syncline_routing::Router;
use syncline_tasks::TaskSet;
use syncline_tasks::balance::{BalanceChecker, OpeningBalance};
use syncline_tasks::findings::FindingRecorder;
use syncline_tasks::polls::{PollScheduler, PollSource};
use syncline_tasks::queues::QueueConsumers;
use syncline_tasks::reconcile::{ReconcilePlan, Reconciler};
use syncline_tasks::results::ResultRouter;
use syncline_tasks::shapes::{ShapeWatch, WatchedSystems};
use syncline_tasks::sync::{SyncedProcess, Syncer};
use syncline_tasks::tie_out::TieOutRunner;

/// The background components. Created before ingress and outbox, and started after them.
#[derive(Debug)]
pub(crate) struct BackgroundTasks {
    pub(crate) results: Arc<ResultRouter>,
    pub(crate) reconciler: Arc<Reconciler>,
    pub(crate) syncer: Arc<Syncer>,
    pub(crate) tie_outs: Arc<TieOutRunner>,
    pub(crate) balance: Arc<BalanceChecker>,
    pub(crate) polls: PollScheduler,
    shapes: ShapeWatch,
}

/// The schedules and owners of an integration, copied before its parts are moved to their components.
#[derive(Debug)]
pub(crate) struct Schedules {
    plans: Vec<ReconcilePlan>,
    polled: Vec<PollSource>,
    synced: Vec<SyncedProcess>,
    pub(crate) watched: WatchedSystems,
    owners: BTreeMap<String, String>,
    tie_outs: Vec<TieOutPlan>,
    /// The addresses of the systems that tie-outs read.
    addresses: BTreeMap<String, String>,
}

impl Schedules {
    pub(crate) fn new(integration: &Integration, lookup: &dyn Fn(&str) -> Option<String>) -> Self {
        let sources = integration.sources.values();
        let systems = integration.tie_outs.iter().flat_map(|plan| &plan.systems);
        let connectors = systems.filter_map(|system| integration.connectors.get(&*system.name));
        Self {
            tie_outs: integration.tie_outs.clone(),
            addresses: connectors
                .filter_map(|one| Some((one.name.to_string(), find_address(one, lookup)?)))
                .collect(),
            plans: Reconciler::list_plans(integration.connectors.values()),
            polled: PollScheduler::list(integration),
            synced: SyncedProcess::list(integration),
            watched: WatchedSystems::of(integration),
            owners: sources.map(|source| (source.name.to_string(), source.owner.team.to_string())).collect(),
        }
    }
}

impl BackgroundTasks {
    /// Creates the components.
    pub(crate) fn new(
        schedules: Schedules,
        router: &Router,
        journal: &SharedJournal,
        clock: &SharedClock,
        opening: OpeningBalance,
    ) -> Self {
        let findings = FindingRecorder { router: router.clone(), clock: clock.clone() };
        Self {
            results: Arc::new(ResultRouter { findings: findings.into(), ..ResultRouter::default() }),
            polls: PollScheduler::new(router.host(), journal, clock, schedules.polled),
            reconciler: Arc::new(Reconciler::new(router, journal, clock, schedules.plans)),
            syncer: Arc::new(Syncer::new(router, journal, clock, schedules.synced)),
            tie_outs: Arc::new(TieOutRunner::new(
                router,
                journal,
                clock,
                schedules.tie_outs,
                schedules.addresses,
            )),
            shapes: ShapeWatch::new(schedules.watched, router, journal, clock),
            balance: BalanceChecker::new(router, journal, clock, schedules.owners, opening),
        }
    }

    /// Starts the background tasks.
    pub(crate) fn start(self, ingress: &Arc<Ingress>, queues: QueueConsumers, tasks: &TaskSet) {
        let Self { results, reconciler, syncer, tie_outs, balance, polls, shapes } = self;
        let dispatcher = queues.dispatcher.clone();
        tasks.spawn("shapes", |stop| shapes.run(ingress.clone(), dispatcher, stop));
        let _ = results.ingress.set(ingress.clone());
        let _ = results.reconciler.set(reconciler.clone());
        let _ = results.syncer.set(syncer.clone());
        let _ = results.tie_outs.set(tie_outs.clone());
        tasks.spawn("tie-out", |stop| tie_outs.run(stop));
        tasks.spawn("sync", |stop| syncer.run(stop));
        tasks.spawn("polls", |stop| async move { polls.run(stop).await });
        tasks.spawn("reconciliation", |stop| async move { reconciler.run(stop).await });
        tasks.spawn("queues", |stop| queues.run(stop));
        tasks.spawn("balance", |stop| async move { balance.run(stop).await });
    }
}
