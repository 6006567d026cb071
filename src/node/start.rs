//! Creates the components of a node and connects them. Only this module names every concrete type.

use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use syncline_actors::process::{BUILTIN, Catalog};
use syncline_actors::rights::Rights;
use syncline_actors::slo::Slo;
use syncline_actors::view::Views;
use syncline_base::clock::SharedClock;
use syncline_base::config::{Role, Settings};
use syncline_base::guard::Guard;
use syncline_base::secret::renew::Renewal;
use syncline_base::serve::HttpListener;
use syncline_base::telemetry::{self, Metrics};
use syncline_connector::contract::ConnectorDef;
use syncline_connector::http::wire::Wire;
use syncline_connector::protocol::ProtocolList;
use syncline_host::stream::Streams;
use syncline_host::{Host, HostConfig, HostDeps};
use syncline_ingress::gate::Schemas;
use syncline_ingress::source::SourceDef;
use syncline_ingress::{self as ingress, Ingress};
use syncline_integration::packages::{find_twin_senders, switches};
use syncline_integration::{Files, Integration, first_run};
use syncline_journal::SharedJournal;
use syncline_operations::{
    ApprovalService, ChatClickHandler, ConnectionContext, DeploymentContext, OperationsService,
    RightsChecker, SystemCatalog,
};
use syncline_outbox::{self as outbox, Dispatcher, DispatcherDeps};
use syncline_routing::counts::BoardCounts;
use syncline_routing::shards::ShardAcquisition;
use syncline_routing::{self as cluster, Router, blobs};
use syncline_tasks::balance::OpeningBalance;
use syncline_tasks::calls::CallRecorder;
use syncline_tasks::indexer::Indexer;
use syncline_tasks::links::DecisionLinks;
use syncline_tasks::maintenance::Maintenance;
use syncline_tasks::memory::MemoryWatch;
use syncline_tasks::notices::NoticePlan;
use syncline_tasks::overrides::OverrideStore;
use syncline_tasks::witness::{self, WitnessedBeat};
use syncline_tasks::{TaskSet, rollbacks, senders};
use tokio::sync::Semaphore;

use crate::decoders::SourceDecoders;
use crate::senders::SenderClient;
use crate::{Error, Node};

mod access;
mod allowances;
pub(crate) mod archive;
mod background;
mod config;
mod edited;
mod hints;
mod join;
mod labels;
mod launch;
mod machine;
mod observers;
mod read_only;
mod sealing;
mod sign_ins;
mod store;
mod transfer;

use background::{BackgroundTasks, Schedules};
use hints::HintForwarder;
pub use machine::{Machine, NodeDeps, ReferenceResolver};
use observers::EventMetrics;
pub use read_only::StoreCopy;
pub use sealing::seal_store;
pub use sign_ins::SavedSignIns;
pub use store::DataDirectory;
pub use transfer::{StoreTransfer, move_store, restore_store};

/// The components already running during start-up, which must be stopped if the start fails.
#[derive(Debug, Default)]
pub(crate) struct StartupParts {
    host: Option<Host>,
    cluster: Option<Arc<cluster::ClusterMembership>>,
}

impl StartupParts {
    pub(crate) async fn abort(self) {
        if let Some(cluster) = self.cluster {
            cluster.crash().await;
        }
        if let Some(host) = self.host {
            host.crash().await;
        }
    }
}

/// Creates and starts all components. The order matters: the port first, so that two nodes with the same settings never both work; then
/// the entities; then everything that sends to them; and requests are answered last.
pub(crate) async fn assemble(
    port: Option<TcpListener>,
    settings: &Settings,
    deps: NodeDeps,
    begun: &mut StartupParts,
) -> Result<Node, Error> {
    let NodeDeps { mut integration, journal, clock, wire, seed, lookup, directory } = deps;
    let is_live = first_run::is_live(&integration.files);
    let switch_note =
        if is_live { Box::pin(add_switch_times(&mut integration, &journal, &clock)).await? } else { None };
    if directory.as_ref().is_some_and(|directory| directory.is_read_only) {
        read_only::disconnect(&mut integration, settings);
    }
    let (tasks, is_same_process) = (TaskSet::default(), port.is_some());
    let folder = directory.as_ref().map(|_| settings.node.data_dir.clone());
    let switching = is_same_process.then_some(&*settings.node.name);
    let connections =
        ConnectionContext::open(&integration, &journal, (lookup.0, wire.clone(), folder), switching);
    let connections = Box::pin(connections).await?;
    let deployments = DeploymentContext::new(&integration);
    if !is_live {
        check_unused(&journal).await?;
        first_run::hold_back(&mut integration, |name| connections.is_complete(name));
    }
    let lookup = ReferenceResolver(connections.lookup.clone());
    let startup = Startup {
        settings,
        journal,
        clock,
        wire,
        seed,
        lookup,
        connections,
        directory,
        tasks,
        is_same_process,
    };
    let (mut schedules, notice_plan) =
        (Schedules::new(&integration, &*startup.lookup.0), NoticePlan::of(&integration));
    let mask = integration.catalog.mask();
    let entrance = startup.open_entrance(port, &integration)?;
    if let Some(twins) = find_twin_senders(&integration, &*startup.lookup.0) {
        return Err(Error::Lacking { lacking: vec![twins] });
    }
    let remembered = startup.check_store().await?;
    startup.check_key_folder().await?;
    let sender_notes =
        senders::check_senders(&startup.journal, &integration.senders, startup.clock.now()).await?;
    Box::pin(startup.relink_archive(&integration)).await?;
    // These reads need every shard, so they come before the node joins. Otherwise it would take shards, and drop them, at each try.
    schedules.watched.load_shapes(&startup.journal).await?;
    let opening =
        OpeningBalance::load(&startup.journal, &settings.node.name, remembered.acknowledged).await?;

    let Integration {
        catalog,
        streams,
        slos,
        sources,
        connectors,
        schemas,
        rights,
        views,
        hash,
        files,
        protocols,
        ..
    } = integration;
    let sources: Vec<_> = sources.into_values().map(|source| source.with_mask(&mask)).collect();
    let processes = ProcessDefinitions { catalog, streams, slos };
    let reached_by = (entrance.listener.address(), &entrance.guard);
    let entities = startup.start_entities(processes, &sources, reached_by, begun).await?;
    startup.check_archive(entities.host.catalog(), |name| connectors.contains_key(name))?;
    let background =
        BackgroundTasks::new(schedules, &entities.router, &startup.journal, &startup.clock, opening);

    // Load the operators' settings before the first call, so that a paused connector stays paused.
    entities.overrides.refresh().await?;
    let systems = SystemDefinitions {
        sources,
        connectors: connectors.into_values().collect(),
        views,
        schemas,
        rights,
        files,
        protocols,
    };
    let edges = startup.open_edges(systems, &entities, &background, &entrance.guard);
    let edges = edges.map_err(|error| name_own_files(error, &deployments))?;
    for (key, note) in sender_notes.into_iter().chain(switch_note) {
        startup.journal.set_note(&key, Some(note.as_str()).filter(|note| !note.is_empty())).await?;
    }
    let operator = startup.build_operations(&entrance, &entities, edges, &background, (hash, deployments));
    Box::pin(operator.indexer.find_incomplete()).await;
    Box::pin(startup.hold_withdrawn_rights(&operator)).await?;
    Box::pin(startup.start_intake(&operator)).await?;
    Ok(startup.launch(entrance, entities, operator, background, notice_plan, remembered.number))
}

/// Refuses `live: false` once the store has records, whose calls would never be made.
async fn check_unused(journal: &SharedJournal) -> Result<(), Error> {
    for (kind, _) in journal.definitions().await?.into_keys() {
        if !BUILTIN.contains(&&*kind) && !journal.heads(&kind, None, 1).await?.is_empty() {
            let why = "company.yaml has `live: false`, but the store has records already; remove that line, and pause the systems instead";
            return Err(Error::Lacking { lacking: vec![why.to_owned()] });
        }
    }
    Ok(())
}

/// Tells the packages since when their settings and roles are on. Returns the note that the store must set, if it has changed.
async fn add_switch_times(
    integration: &mut Integration,
    journal: &SharedJournal,
    clock: &SharedClock,
) -> Result<Option<(String, String)>, Error> {
    let notes = journal.notes().await?;
    let Some(note) = switches::update_note(integration, &notes, clock.now()) else { return Ok(None) };
    let timed =
        switches::apply_note(integration, &note).map_err(|why| Error::Lacking { lacking: vec![why] })?;
    if let Some(timed) = timed {
        *integration = timed;
    }
    Ok((notes.get(switches::NOTE) != Some(&note)).then(|| (switches::NOTE.to_owned(), note)))
}

/// What every step of the start uses.
struct Startup<'s> {
    settings: &'s Settings,
    journal: SharedJournal,
    clock: SharedClock,
    wire: Arc<dyn Wire>,
    seed: u64,
    lookup: ReferenceResolver,
    connections: Arc<ConnectionContext>,
    directory: Option<DataDirectory>,
    tasks: TaskSet,
    /// True if a node ran on the same port before, in this process.
    is_same_process: bool,
}

/// The port of the node, and the checks of those who call it.
struct Entrance {
    listener: HttpListener,
    /// The listening socket once more.
    port: TcpListener,
    guard: Guard,
    links: DecisionLinks,
    /// The renewals of the identity provider's secret and of the key of the links.
    renewals: Vec<Renewal>,
    metrics: Arc<Metrics>,
}

/// The parts of an integration that the host runs.
struct ProcessDefinitions {
    catalog: Catalog,
    streams: Streams,
    slos: Vec<Slo>,
}

/// The entities of this node, and the way to those of other nodes.
struct EntityRuntime {
    host: Host,
    shards: ShardAcquisition,
    router: Router,
    hints: Arc<HintForwarder>,
    overrides: Arc<OverrideStore>,
    board_counts: Arc<BoardCounts>,
}

/// The parts of an integration that concern other systems and people.
struct SystemDefinitions {
    sources: Vec<SourceDef>,
    connectors: Vec<ConnectorDef>,
    views: Views,
    schemas: Schemas,
    rights: Rights,
    files: Arc<Files>,
    protocols: ProtocolList,
}

/// The components through which messages arrive and calls leave.
struct NodeEdges {
    dispatcher: Arc<Dispatcher>,
    ingress: Arc<Ingress>,
    rights: RightsChecker,
    approvals: ApprovalService,
    systems: Arc<SystemCatalog>,
    views: Views,
    files: Arc<Files>,
    protocols: ProtocolList,
}

impl Startup<'_> {
    fn is_read_only(&self) -> bool {
        self.directory.as_ref().is_some_and(|directory| directory.is_read_only)
    }

    /// Reads the tokens and keys, and binds the port.
    fn open_entrance(&self, port: Option<TcpListener>, integration: &Integration) -> Result<Entrance, Error> {
        let settings = self.settings;
        let (links, link_key) = DecisionLinks::open(integration.notices.as_ref(), &self.lookup.0)?;
        let guard = access::build_guard(settings, &self.clock)?;
        let sign_on = access::set_up_sign_on(settings, &guard, &self.wire, &self.clock)?;
        access::set_up_callers(settings, integration, &guard, &self.wire, &self.clock);
        if self.journal.is_shared() {
            guard.share_rates(Box::new(allowances::StoredAllowances(self.journal.clone())));
        }
        let tls = settings.http.tls.files();
        let listener = match port {
            Some(port) => HttpListener::adopt(port, tls)?,
            None => HttpListener::bind(settings.http.listen, tls)?,
        };
        let port = listener.duplicate()?;
        let metrics = Metrics::of_process();
        telemetry::zero::register_counters(&labels::collect_labels(integration));
        let renewals = sign_on.into_iter().chain(link_key).collect();
        Ok(Entrance { listener, port, guard, links, renewals, metrics })
    }

    /// Checks whether the store went back since this node has last seen it. Returns the node's last beat.
    async fn check_store(&self) -> Result<WitnessedBeat, Error> {
        let node = &self.settings.node;
        let remembered = self.directory.as_ref().and_then(|_| WitnessedBeat::load(&node.data_dir));
        rollbacks::check_at_start(&self.journal, &self.clock, remembered.as_ref()).await?;
        let mut beat = remembered.filter(|beat| beat.node == node.name).unwrap_or_default();
        let stored = witness::read_stored(&self.journal.notes().await?, &node.name);
        beat.number = beat.number.max(stored.map_or(0, |(number, _)| number));
        Ok(beat)
    }

    /// Starts the host, and joins the cluster.
    async fn start_entities(
        &self,
        processes: ProcessDefinitions,
        sources: &[SourceDef],
        (address, guard): (SocketAddr, &Guard),
        begun: &mut StartupParts,
    ) -> Result<EntityRuntime, Error> {
        let Self { settings, journal, clock, .. } = self;
        let overrides = Arc::new(OverrideStore::new(journal.clone(), clock.clone()).with_guard(guard));
        if self.is_same_process
            && let Some(boot) = self.directory.as_ref().map(DataDirectory::boot)
        {
            overrides.continue_drain(&settings.node.name, boot).await?;
        }
        let regions = Arc::new(overrides.register_regions(&settings.cluster.regions).await?);
        config::check_sources(&regions, sources)?;

        let hints = Arc::new(HintForwarder::default());
        let host_deps = HostDeps {
            catalog: processes.catalog,
            journal: journal.clone(),
            clock: clock.clone(),
            hints: hints.clone(),
            observer: Arc::new(EventMetrics),
        };
        let config =
            HostConfig { streams: processes.streams, ..config::host_config(settings, regions.clone()) };
        let host = Host::start(config, host_deps).await?;
        begun.host = Some(host.clone());
        for ((kind, version), problems) in host.list_unreadable() {
            // A deployment that was rolled back leaves definitions which no entity has.
            if !journal.heads(kind, None, 1).await.is_ok_and(|heads| heads.is_empty()) {
                tracing::error!(alarm = true, kind, version, "stored definition cannot be read: {problems}");
            }
        }

        let board_counts = Arc::new(BoardCounts::new(processes.slos));
        let joining = join::JoinDeps {
            host: &host,
            journal,
            clock,
            directory: self.directory.as_ref(),
            gained: hints.shards_gained_hook(),
            leaving: hints.hand_over_hook(),
            overrides: overrides.watch_placement(),
            regions: regions.clone(),
            board_counts: board_counts.clone(),
            exceptions: hints.exceptions.clone(),
            seed: self.seed,
        };
        let shards = joining.join(settings, address, &self.tasks).await?;
        begun.cluster = shards.cluster().cloned();
        let router = shards.router(&host, regions);
        Ok(EntityRuntime { host, shards, router, hints, overrides, board_counts })
    }

    /// Starts the outbox, and opens ingress.
    fn open_edges(
        &self,
        definitions: SystemDefinitions,
        entities: &EntityRuntime,
        background: &BackgroundTasks,
        guard: &Guard,
    ) -> Result<NodeEdges, Error> {
        let SystemDefinitions { sources, connectors, views, schemas, rights, files, protocols } = definitions;
        let (router, clock, lookup) = (&entities.router, &self.clock, &*self.lookup.0);
        let systems =
            Arc::new(SystemCatalog::new(connectors.iter()).with_addresses(connectors.iter(), lookup));
        let ledger = syncline_outbox::CallLedger {
            store: self.journal.clone(),
            node: entities.host.node().to_string(),
        };
        let _ = background.results.calls.set(CallRecorder::new(router, &entities.overrides, clock));
        let deps = self.build_dispatcher_deps(entities, background);
        let dispatcher = Dispatcher::start_with_ledger(connectors, lookup, deps, Some(&ledger));
        let rights = RightsChecker::new(rights, router.clone(), clock.clone());
        let approvals = ApprovalService::new(rights.clone(), router.clone(), clock.clone());
        let ingress_deps = ingress::IngressDeps {
            sources,
            schemas,
            entities: Arc::new(router.clone()),
            messages: Arc::new(router.clone().with_listing(self.journal.clone())),
            blobs: blobs::open(router, clock),
            sender: Arc::new(SenderClient(self.wire.clone())),
            admit: allow_operators(guard.clone()),
            rights: Arc::new(approvals.clone()),
            clock: clock.clone(),
            limits: config::ingress_limits(self.settings),
        };
        let (dispatcher, ingress) = require_both(dispatcher, Ingress::open(ingress_deps, lookup))?;
        let _ = entities.hints.dispatcher.set(dispatcher.clone());
        SourceDecoders::install(&ingress, dispatcher.connectors(), &files, self.wire.clone());
        Ok(NodeEdges { dispatcher, ingress, rights, approvals, systems, views, files, protocols })
    }

    fn build_dispatcher_deps(
        &self,
        entities: &EntityRuntime,
        background: &BackgroundTasks,
    ) -> DispatcherDeps {
        let (Self { journal, clock, .. }, EntityRuntime { host, router, .. }) = (self, entities);
        let (held, may_call) = (host.clone(), !self.is_read_only());
        DispatcherDeps {
            journal: journal.clone(),
            own_entities: Arc::new(host.clone()),
            all_entities: Arc::new(router.clone()),
            states: Arc::new(router.clone()),
            blobs: blobs::open(router, clock),
            wire: self.wire.clone(),
            results: background.results.clone(),
            clock: clock.clone(),
            epochs: Arc::new(move |shard| held.epoch(shard).filter(|_| may_call)),
            rollbacks: entities.overrides.rollbacks.clone(),
            // A new run must not use what was leased to an earlier one.
            shared_as: journal.is_shared().then(|| format!("{}#{}", host.node(), clock.now().0)),
            observer: Arc::new(EventMetrics),
            paused: entities.overrides.current().connectors.keys().cloned().collect(),
            seed: self.seed,
        }
    }

    /// Creates the operations API, and hands it to the two components that call back into it.
    fn build_operations(
        &self,
        entrance: &Entrance,
        entities: &EntityRuntime,
        edges: NodeEdges,
        background: &BackgroundTasks,
        (config_hash, deployments): (String, Arc<DeploymentContext>),
    ) -> Arc<OperationsService> {
        let (Self { settings, journal, clock, .. }, router) = (self, &entities.router);
        let (node, ended_for) = (&settings.node.name, settings.retention.ended);
        let operator = Arc::new(OperationsService {
            router: router.clone(),
            cluster: entities.shards.cluster().cloned(),
            journal: journal.clone(),
            blobs: blobs::open(router, clock),
            maintenance: Arc::new(Maintenance::new(journal, clock, node, Some(router.clone()), ended_for)),
            memory: Arc::new(MemoryWatch::new(journal, router, clock, settings)),
            overrides: entities.overrides.clone(),
            dispatcher: edges.dispatcher,
            ingress: edges.ingress,
            reconciler: background.reconciler.clone(),
            syncer: background.syncer.clone(),
            tie_outs: background.tie_outs.clone(),
            balance: background.balance.clone(),
            rights: edges.rights,
            approvals: edges.approvals,
            guard: entrance.guard.clone(),
            links: entrance.links.clone(),
            clock: clock.clone(),
            metrics: entrance.metrics.clone(),
            config_hash,
            deployments,
            connections: self.connections.clone(),
            files: edges.files,
            protocols: edges.protocols,
            board_counts: entities.board_counts.clone(),
            indexer: Arc::new(Indexer::new(router.clone(), journal.clone(), clock.clone())),
            notary: Arc::new(syncline_operations::Notary::new(settings).of_backup(self.is_read_only())),
            privacy: self.build_privacy(router),
            systems: edges.systems,
            views: Arc::new(edges.views),
            exceptions: entities.hints.exceptions.clone(),
            close_cache: Arc::default(),
            balances: Arc::default(),
            gauges: Arc::default(),
            daily_counts: Arc::default(),
            readers: Arc::new(Semaphore::new(syncline_operations::READERS)),
            leaving: Arc::new(AtomicBool::new(false)),
            shown_regions: config::find_shown_regions(&settings.cluster),
            viewer: None,
        });
        let _ = operator.approvals.operator.set(Arc::downgrade(&operator));
        operator.ingress.set_click_handler(Arc::new(ChatClickHandler::new(&operator)));
        operator.ingress.set_view_writer(Arc::new(syncline_operations::ViewWriteHandler::new(&operator)));
        operator
    }
}

/// Returns both components, or the problems of both in one error.
fn require_both(
    dispatcher: Result<Dispatcher, outbox::Error>,
    ingress: Result<Arc<Ingress>, ingress::Error>,
) -> Result<(Arc<Dispatcher>, Arc<Ingress>), Error> {
    match (dispatcher, ingress) {
        (Ok(dispatcher), Ok(ingress)) => Ok((Arc::new(dispatcher), ingress)),
        (dispatcher, ingress) => {
            let lacking = [dispatcher.err().map(|e| e.to_string()), ingress.err().map(|e| e.to_string())];
            Err(Error::Lacking { lacking: lacking.into_iter().flatten().collect() })
        }
    }
}

/// Rewords what the connectors and sources of packages lack, so that it names the user's own files and variables.
fn name_own_files(error: Error, deployments: &DeploymentContext) -> Error {
    let Error::Lacking { lacking } = error else { return error };
    Error::Lacking { lacking: lacking.iter().map(|text| deployments.advice.reword_lines(text)).collect() }
}

/// Requires the role of operator for commands and events.
fn allow_operators(guard: Guard) -> ingress::AdmitFn {
    Arc::new(move |headers| guard.check(headers, Role::Operator))
}
