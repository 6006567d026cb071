//! A node: connects all components, and starts and stops them in order. Only this module names every concrete type.
//!
//! ```text
//! ingress ─► router ─► host ─► journal     hints:  host ─► delivery, timers
//! delivery, timers ─► host                 console reads router, journal, delivery
//!              └─► host of another node    cluster: gossip, transport, placement ─► host
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use syncline_actors::decision::Exception;
use syncline_actors::id::{EffectId, EntityId, Epoch, NodeId, ShardId};
use syncline_actors::outbox::{ExceptionRow, OutboxRow, TimerRow};
use syncline_actors::placement::{Region, Regions};
use syncline_api as api;
use syncline_base::clock;
use syncline_base::clock::{SharedClock, SystemClock};
use syncline_base::config::{Role, Settings, StoreKind};
use syncline_base::deliver::Deliver;
use syncline_base::guard::{Guard, own};
use syncline_base::secret::renew::keep_fresh;
use syncline_base::serve::{self, HttpListener, ShutdownPhase};
use syncline_base::telemetry::{self, Metrics};
use syncline_console as console;
use syncline_host::timer::{self, TimerDriver};
use syncline_host::{self as host, Host, HostConfig, HostDeps, WorkHints};
use syncline_ingress::{self as ingress, Ingress};
use syncline_integration::Integration;
use syncline_journal::SharedJournal;
use syncline_outbox::wire::Wire;
use syncline_outbox::{self as outbox, Dispatcher, DispatcherDeps};
use tokio::sync::{Notify, Semaphore, watch};
use tokio::task::JoinHandle;

mod access;
mod approvals;
mod background;
mod balance;
mod blobs;
mod board;
mod clocks;
pub mod cluster;
mod decoders;
mod deployment;
mod drift;
mod forms;
mod inbox;
mod indexer;
mod join;
mod labels;
mod links;
mod maintenance;
mod masking;
mod monitor;
mod notices;
mod observers;
mod operate;
mod overrides;
mod paging;
mod polls;
mod query_checks;
mod queues;
mod reconcile;
mod results;
mod rights;
pub mod senders;
mod shards;
mod sign_ins;
mod store;
mod systems;
mod traces;
mod view;
pub mod wires;

use approvals::ApprovalService;
use background::{BackgroundTasks, Schedules};
pub use deployment::Deployment;
use deployment::DeploymentFollower;
use indexer::Indexer;
use links::DecisionLinks;
use maintenance::Maintenance;
use monitor::BoardCounts;
use notices::{NoticePlan, Notifier};
use observers::EventMetrics;
use operate::{ChatClickHandler, OperationsService};
use rights::RightsChecker;
use senders::SenderClient;
use shards::ShardAcquisition;
pub use sign_ins::SavedSignIns;
pub use store::DataDirectory;
pub use syncline_integration as integration;
use systems::SystemCatalog;
pub use traces::TraceExporter;

/// The retention time of an `Idempotency-Key` and of an event's id. Published in the API documentation.
const API_IDS_FOR: Duration = Duration::from_hours(7 * 24);

/// The longest time a shard's hand-over waits for calls in flight. The next holder probes those that take longer.
const CALLS_END_WITHIN: Duration = Duration::from_secs(2);

/// An error in starting a node. Nothing was acknowledged.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The store cannot be opened.
    #[error(transparent)]
    Journal(#[from] syncline_journal::Error),
    /// The host cannot start.
    #[error(transparent)]
    Host(#[from] host::Error),
    /// Connectors or sources lack settings that this machine should have, e.g. secrets.
    #[error("{}", lacking.join("\n"))]
    Lacking {
        /// The problems of the connectors, and those of the sources.
        lacking: Vec<String>,
    },
    /// The listening address cannot be used.
    #[error(transparent)]
    Serve(#[from] serve::Error),
    /// A token cannot be read.
    #[error("`auth.tokens`: the token of `{name}`: {error}")]
    Token {
        /// The name of the token.
        name: String,
        /// The cause.
        #[source]
        error: syncline_base::secret::Error,
    },
    /// Two names have the same token.
    #[error(
        "`auth.tokens`: `{name}` has the same token as `{other}`, so nobody could tell them apart; make a new one with `openssl rand -hex 32`"
    )]
    SharedToken {
        /// The later name.
        name: String,
        /// The earlier one.
        other: String,
    },
    /// Outgoing HTTPS cannot be set up.
    #[error(transparent)]
    Wire(#[from] outbox::wire::WireSetupError),
    /// Another process uses the node's directory.
    #[error("{} is in use by another process: stop it, or give this node its own `node.data_dir` (and `node.name`)", .0.display())]
    InUse(PathBuf),
    /// The start counter cannot be written, or gossip cannot start.
    #[error(transparent)]
    Gossip(#[from] syncline_cluster::gossip::Error),
    /// The node cannot be part of a cluster.
    #[error(transparent)]
    Cluster(#[from] cluster::Error),
    /// A setting refers to something that does not exist.
    #[error("`{key}`: {why}")]
    Setting {
        /// The key of the setting.
        key: &'static str,
        /// The cause.
        why: String,
    },
    /// A directory cannot be created.
    #[error("cannot create {path}: {error}; set `node.data_dir` to a directory that this user may write")]
    Directory {
        /// The directory.
        path: PathBuf,
        /// The cause.
        #[source]
        error: std::io::Error,
    },
}

impl Error {
    /// Returns true if a process has changed although the store knows its version with another text.
    pub fn is_changed_process(&self) -> bool {
        matches!(self, Self::Host(host::Error::Start(_)))
    }

    /// Returns true if the same start may succeed later without any change, e.g. because the store does not answer yet.
    pub fn is_transient(&self) -> bool {
        match self {
            Self::Journal(error) => error.is_transient(),
            Self::Host(error) => error.is_transient(),
            _ => false,
        }
    }

    /// Returns true if the settings or the environment must be corrected, rather than the machine.
    pub fn is_input(&self) -> bool {
        matches!(
            self,
            Self::Lacking { .. } | Self::Token { .. } | Self::SharedToken { .. } | Self::Setting { .. }
        )
    }
}

/// The dependencies of a node besides its settings. Tests and the demo pass their own.
#[derive(Debug)]
pub struct NodeDeps {
    /// The integration: processes, connectors, sources and schemas.
    pub integration: Integration,
    /// The store.
    pub journal: SharedJournal,
    /// The clock.
    pub clock: SharedClock,
    /// The client for calls to other systems.
    pub wire: Arc<dyn Wire>,
    /// Seed for the random part of pauses between attempts.
    pub seed: u64,
    /// Looks up references to settings and secrets.
    pub lookup: ReferenceResolver,
    /// The node's own directory, if it has one.
    pub directory: Option<DataDirectory>,
}

impl NodeDeps {
    /// Returns the dependencies for a real node with this integration.
    ///
    /// # Errors
    /// See [`Machine::open`].
    pub async fn of_machine(settings: &Settings, integration: Integration) -> Result<Self, Error> {
        Ok(Machine::open(settings).await?.with(integration))
    }
}

/// The resources of this machine for a node: its clock, network and environment, and the store named in the settings.
#[derive(Debug)]
pub struct Machine {
    journal: SharedJournal,
    directory: DataDirectory,
    wire: Arc<dyn Wire>,
    seed: u64,
}

impl Machine {
    /// Opens the node's directory and its store.
    ///
    /// # Errors
    /// [`Error::InUse`] if another process runs the node, [`Error::Journal`] if the store cannot be opened.
    pub async fn open(settings: &Settings) -> Result<Self, Error> {
        let mut directory = store::DataDirectory::open(&settings.node.data_dir, &SystemClock)?;
        let seed = clock::seed();
        let journal = store::open(settings, &mut directory, seed).await?;
        Ok(Self { journal, directory, wire: Arc::new(wires::SystemWire::new()?), seed })
    }

    /// Returns the integration that an admin has applied to all nodes; `None` if each runs the files of its own directory.
    ///
    /// # Errors
    /// If the store does not answer.
    pub async fn load_deployment(&self) -> Result<Option<Deployment>, Error> {
        Ok(deployment::load(&self.journal).await?)
    }

    /// Returns true if this node has run `deployment` before.
    ///
    /// # Errors
    /// If the store does not answer.
    pub async fn has_run(&self, settings: &Settings, deployment: &Deployment) -> Result<bool, Error> {
        Ok(deployment::has_run(&self.journal, &settings.node.name, deployment).await?)
    }

    /// Reads the sign-ins to the systems of `integration`, and closes the store.
    ///
    /// # Errors
    /// If the store cannot be read.
    pub async fn save_sign_ins(self, integration: &Integration) -> Result<SavedSignIns, Error> {
        let saved = SavedSignIns::read(&self.journal, integration).await;
        self.journal.close().await?;
        Ok(saved?)
    }

    /// Returns the dependencies of a node with this integration.
    pub fn with(self, integration: Integration) -> NodeDeps {
        NodeDeps {
            integration,
            journal: self.journal,
            directory: Some(self.directory),
            clock: Arc::new(SystemClock),
            wire: self.wire,
            seed: self.seed,
            lookup: ReferenceResolver::default(),
        }
    }
}

/// Returns the value of a reference such as `env:NAME` or `file:/path`; `None` if it is missing or empty.
#[derive(Clone)]
pub struct ReferenceResolver(pub syncline_base::secret::SecretLookup);

impl fmt::Debug for ReferenceResolver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ReferenceResolver")
    }
}

/// Reads references from the environment and from files.
impl Default for ReferenceResolver {
    fn default() -> Self {
        Self(Arc::new(outbox::read_reference))
    }
}

/// The components already running during start-up, which must be stopped if the start fails.
#[derive(Debug, Default)]
struct StartupParts {
    host: Option<Host>,
    cluster: Option<Arc<cluster::ClusterMembership>>,
}

impl StartupParts {
    async fn abort(self) {
        if let Some(cluster) = self.cluster {
            cluster.crash().await;
        }
        if let Some(host) = self.host {
            host.crash().await;
        }
    }
}

/// A running node.
#[derive(Debug)]
pub struct Node {
    address: SocketAddr,
    host: Host,
    dispatcher: Arc<Dispatcher>,
    operator: Arc<OperationsService>,
    journal: SharedJournal,
    stop: watch::Sender<bool>,
    ending: watch::Sender<ShutdownPhase>,
    server: JoinHandle<bool>,
    timers: JoinHandle<()>,
    maintenance: JoinHandle<()>,
    background: JoinHandle<()>,
    shards: ShardAcquisition,
    drain_for: Duration,
    linger: Duration,
    /// Triggers a check for replaced secret and certificate files.
    renew: Arc<Notify>,
    /// The listening socket once more, which keeps the port open while the node starts again.
    port: Option<std::net::TcpListener>,
    follower: Arc<DeploymentFollower>,
    /// True once the node must restart to run the integration that an admin has applied.
    outdated: watch::Receiver<bool>,
    replaced: watch::Receiver<bool>,
    /// Removed before the lock on the directory is released.
    _note: Option<own::TokenNote>,
    /// Keeps the directory locked while the node runs.
    _directory: Option<DataDirectory>,
}

impl Node {
    /// Starts all components; once this returns, requests are answered. Binds the address first, so that two nodes with the same settings
    /// never both start to work.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn start(settings: &Settings, deps: NodeDeps) -> Result<Self, Error> {
        Box::pin(Self::start_on(None, settings, deps)).await
    }

    /// Like [`Node::start`], on the port of a node that ran before in this process: see [`Node::stop_for_restart`].
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn start_on(
        port: Option<std::net::TcpListener>,
        settings: &Settings,
        deps: NodeDeps,
    ) -> Result<Self, Error> {
        let (journal, mut begun) = (deps.journal.clone(), StartupParts::default());
        match Self::assemble(port, settings, deps, &mut begun).await {
            Ok(node) => Ok(node),
            Err(error) => {
                // Otherwise the store would stay in use, and this process could not try again.
                begun.abort().await;
                let _ = journal.close().await;
                Err(error)
            }
        }
    }

    #[expect(
        clippy::too_many_lines,
        reason = "the one place that wires everything, in the order of the start"
    )]
    async fn assemble(
        port: Option<std::net::TcpListener>,
        settings: &Settings,
        deps: NodeDeps,
        begun: &mut StartupParts,
    ) -> Result<Self, Error> {
        let NodeDeps { integration, journal, clock, wire, seed, lookup, mut directory } = deps;
        let schedules = Schedules::new(&integration);
        let (links, link_key) = DecisionLinks::open(integration.notices.as_ref(), &lookup)?;
        let notice_plan = NoticePlan::of(&integration);
        let mask = integration.catalog.mask();
        let guard = access::build_guard(settings, &clock)?;
        let sign_on = access::set_up_sign_on(settings, &guard, &wire, &clock)?;
        let tls = settings.http.tls.files();
        let is_same_process = port.is_some();
        let listener = match port {
            Some(port) => HttpListener::adopt(port, tls)?,
            None => HttpListener::bind(settings.http.listen, tls)?,
        };
        let (address, port) = (listener.address(), Some(listener.duplicate()?));
        let metrics = Metrics::of_process();
        telemetry::zero::register_counters(&labels::collect_labels(&integration));
        let (stop, stopping) = watch::channel(false);

        let switchboard = Arc::new(HintForwarder::default());
        let exceptions = switchboard.exceptions.clone();
        let host_deps = HostDeps {
            catalog: integration.catalog,
            journal: journal.clone(),
            clock: clock.clone(),
            hints: switchboard.clone(),
            observer: Arc::new(EventMetrics),
        };
        let overrides =
            Arc::new(overrides::OverrideStore::new(journal.clone(), clock.clone()).with_guard(&guard));
        if is_same_process && let Some(boot) = directory.as_ref().map(DataDirectory::boot) {
            overrides.continue_drain(&settings.node.name, boot).await?;
        }
        let regions = Arc::new(overrides.register_regions(&settings.cluster.regions).await?);
        check_sources(&regions, integration.sources.values())?;
        let config = HostConfig { streams: integration.streams, ..host_config(settings, regions.clone()) };
        let host = Host::start(config, host_deps).await?;
        begun.host = Some(host.clone());
        let board_counts = Arc::new(BoardCounts::new(integration.slos));
        let joining = join::JoinDeps {
            host: &host,
            journal: &journal,
            clock: &clock,
            directory: directory.as_ref(),
            gained: on_shards_gained(&switchboard),
            leaving: switchboard.hand_over_hook(),
            overrides: overrides.watch_placement(),
            regions: regions.clone(),
            board_counts: board_counts.clone(),
            exceptions: exceptions.clone(),
            seed,
        };
        let shards = joining.join(settings, address, &stopping).await?;
        begun.cluster = shards.cluster().cloned();
        let router = shards.router(&host, regions);
        let background = BackgroundTasks::open(schedules, &router, &journal, &clock).await?;
        let entities: Arc<dyn Deliver> = Arc::new(router.clone());

        // Load the operators' settings before the first call, so that a paused connector stays paused.
        overrides.refresh().await?;
        let paused = overrides.current().connectors.keys().cloned().collect();
        let sender_wire = wire.clone();
        let outside = build_dispatcher_deps(&host, &journal, &router, wire, &clock, seed);
        let outside = DispatcherDeps { paused, results: background.results.clone(), ..outside };
        let systems = Arc::new(SystemCatalog::new(integration.connectors.values()));
        let connectors = integration.connectors.into_values().collect();
        let dispatcher = Dispatcher::start(connectors, &*lookup.0, outside);
        let rights = RightsChecker::new(integration.rights, router.clone(), clock.clone());
        let approvals = ApprovalService::new(rights.clone(), router.clone(), clock.clone());
        let ingress_deps = ingress::IngressDeps {
            sources: integration.sources.into_values().map(|source| source.with_mask(&mask)).collect(),
            schemas: integration.schemas,
            entities,
            messages: Arc::new(router.clone()),
            blobs: blobs::open(&router, &clock),
            sender: Arc::new(SenderClient(sender_wire.clone())),
            admit: allow_operators(guard.clone()),
            rights: Arc::new(approvals.clone()),
            clock: clock.clone(),
            limits: ingress_limits(settings),
        };
        let (dispatcher, ingress) = require_both(dispatcher, Ingress::open(ingress_deps, &*lookup.0))?;
        let _ = switchboard.dispatcher.set(dispatcher.clone());
        decoders::SourceDecoders::install(&ingress, &dispatcher, &integration.files, sender_wire);
        let (node, ended_for) = (&settings.node.name, settings.retention.ended);
        let maintenance = Arc::new(Maintenance::new(&journal, &clock, node, Some(router.clone()), ended_for));
        let indexer = Arc::new(Indexer::new(router.clone(), journal.clone(), clock.clone()));
        let files = integration.files;
        let sources = (&journal, &router, &clock);
        let follower = DeploymentFollower::new(sources, node, &integration.hash, shards.cluster().cloned());
        let operator = Arc::new(OperationsService {
            blobs: blobs::open(&router, &clock),
            router,
            files,
            indexer: indexer.clone(),
            systems,
            maintenance: maintenance.clone(),
            cluster: shards.cluster().cloned(),
            journal: journal.clone(),
            overrides: overrides.clone(),
            dispatcher: dispatcher.clone(),
            ingress: ingress.clone(),
            reconciler: background.reconciler.clone(),
            balance: background.balance.clone(),
            rights,
            approvals,
            guard: guard.clone(),
            links: links.clone(),
            clock: clock.clone(),
            metrics: metrics.clone(),
            config_hash: integration.hash,
            board_counts: board_counts.clone(),
            exceptions: exceptions.clone(),
            close_cache: Arc::default(),
            readers: Arc::new(Semaphore::new(operate::READERS)),
            leaving: Arc::new(AtomicBool::new(false)),
            viewer: None,
        });
        let _ = operator.approvals.operator.set(Arc::downgrade(&operator));
        ingress.set_click_handler(Arc::new(ChatClickHandler::new(&operator)));

        let mut renewals = directory.as_mut().map(DataDirectory::take_renewals).unwrap_or_default();
        renewals.extend(listener.renewal());
        renewals.push(access::build_token_renewal(settings, &guard));
        renewals.extend(sign_on.into_iter().chain(link_key));
        renewals.extend(ingress.renewals(&lookup.0));
        renewals.extend(dispatcher.renewals(&lookup.0));
        renewals.extend(
            shards.cluster().into_iter().flat_map(|cluster| join::build_renewals(&settings.cluster, cluster)),
        );
        let renew = Arc::new(Notify::new());
        tokio::spawn(keep_fresh(renewals, renew.clone(), stopping.clone()));

        let (wanted, outdated) = watch::channel(false);
        tokio::spawn(follower.clone().run(wanted, stopping.clone()));
        let timers = new_timers(&journal, &host, &clock, &switchboard);
        let timers = tokio::spawn(timers.run(wait_for_stop(stopping.clone())));
        let queues = queues::QueueConsumers {
            host: host.clone(),
            clock: clock.clone(),
            ingress: ingress.clone(),
            dispatcher: dispatcher.clone(),
        };
        let background = background.start(&ingress, queues, &stopping);
        monitor::start(&host, &journal, &clock, board_counts, &stopping);
        let stop_index = stopping.clone();
        tokio::spawn(async move { indexer.run(stop_index).await });
        tokio::spawn(exceptions.run(host.clone(), journal.clone(), stopping.clone()));
        if let Some(plan) = notice_plan {
            let (host, journal, clock) = (host.clone(), journal.clone(), clock.clone());
            let notifier = Notifier {
                host,
                operate: operator.clone(),
                journal,
                clock,
                plan,
                links,
                clear_since: BTreeMap::new(),
            };
            tokio::spawn(notifier.run(stopping.clone()));
        }
        let maintenance = tokio::spawn(maintenance.run(metrics, stopping.clone()));
        let (replace, replaced) = watch::channel(false);
        let cluster = shards.cluster().cloned();
        tokio::spawn(overrides.run(dispatcher.clone(), cluster, replace, stopping.clone()));
        let routes = console::router(operator.clone(), guard).merge(ingress.router());
        let drain_for = settings.shutdown.drain_for;
        let (ending, ended) = watch::channel(ShutdownPhase::Running);
        let server = tokio::spawn(listener.serve(routes, server_limits(settings), ended, drain_for));
        let note = access::announce_own_token(settings, address);
        tracing::info!(node = settings.node.name, %address, "ready");
        Ok(Self {
            address,
            renew,
            port,
            follower,
            outdated,
            replaced,
            host,
            dispatcher,
            operator,
            journal,
            stop,
            ending,
            linger: settings.cluster.linger,
            server,
            timers,
            maintenance,
            background,
            shards,
            drain_for,
            _note: note,
            _directory: directory,
        })
    }

    /// Continues sign-ins from a store that no node uses any more. For a node that holds all shards.
    pub async fn restore_sign_ins(&self, saved: SavedSignIns) {
        saved.restore(&self.host, self.follower.clock.now()).await;
    }

    /// Returns the address on which the node listens.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Checks for replaced secret and certificate files now, instead of within seconds.
    pub fn renew(&self) {
        self.renew.notify_one();
    }

    /// Waits until an admin has applied another integration and it is this node's turn to start again with it. Then call
    /// [`Node::stop_for_restart`].
    pub async fn wait_for_deployment(&mut self) {
        if self.outdated.changed().await.is_err() {
            std::future::pending::<()>().await;
        }
    }

    /// Returns a future that ends when another process has started under the name of this node. Then stop this one: each would take the
    /// other's place in the cluster again and again.
    pub fn wait_until_replaced(&self) -> impl Future<Output = ()> + use<> {
        let mut replaced = self.replaced.clone();
        async move {
            if replaced.wait_for(|replaced| *replaced).await.is_err() {
                std::future::pending::<()>().await;
            }
        }
    }

    /// Reports that this node cannot run `deployment`, so that all nodes roll back. Returns at once.
    pub fn refuse_deployment(&self, deployment: Deployment, why: String) {
        tokio::spawn(self.follower.clone().refuse(deployment, why, self.stop.subscribe()));
    }

    /// Stops like [`Node::stop`], but finishes calls under way while requests are still answered, and keeps the port open: later
    /// connections wait for the node that [`Node::start_on`] starts there.
    pub async fn stop_for_restart(mut self) -> Option<std::net::TcpListener> {
        // In a cluster the calls go with the shards, which other nodes get first.
        if self.shards.cluster().is_none() {
            self.dispatcher.drain(self.drain_for).await;
        }
        let port = self.port.take();
        self.stop().await;
        port
    }

    /// Returns the operations API, which the pages and the command line use over HTTP.
    pub fn operate(&self) -> Arc<dyn api::Operate> {
        self.operator.clone()
    }

    /// Stops accepting messages, finishes the work under way and hands over the shards. Returns false if something did not finish in
    /// time; no acknowledged message is lost by that.
    pub async fn stop(self) -> bool {
        let given = self.hand_over_shards().await;
        let Self {
            host,
            dispatcher,
            journal,
            port,
            stop,
            ending,
            mut server,
            timers,
            maintenance,
            background,
            shards,
            drain_for,
            ..
        } = self;
        // Otherwise connections would wait for an answer that never comes.
        drop(port);
        ending.send_replace(ShutdownPhase::Closing);
        let _ = stop.send(true);
        let served = matches!(tokio::time::timeout(drain_for, &mut server).await, Ok(Ok(true)));
        server.abort();
        let _ = tokio::join!(timers, maintenance, background);
        let delivered = dispatcher.drain(drain_for).await;
        shards.leave(drain_for).await;
        let drained = host.drain(drain_for).await;
        let in_time = given && served && delivered && drained;
        match journal.close().await {
            Ok(()) => tracing::info!(in_time, "stopped"),
            Err(error) => {
                tracing::error!(%error, "store not closed; the next start repairs it");
            }
        }
        in_time
    }

    /// Reports not ready, and hands over the shards to other nodes while requests are still
    /// answered. Returns true if that was done in time.
    async fn hand_over_shards(&self) -> bool {
        tracing::info!("stopping; finishing work under way");
        self.operator.leave();
        let Some(cluster) = self.shards.cluster() else { return true };
        self.ending.send_replace(ShutdownPhase::Draining);
        let (given, ()) = tokio::join!(cluster.drain(self.drain_for), tokio::time::sleep(self.linger));
        if !given {
            tracing::warn!("some shards were not handed over in time; they become free when this node exits");
        }
        given
    }

    /// Stops at once, like a killed process. For the demo and for tests.
    pub async fn crash(self) {
        self.server.abort();
        self.timers.abort();
        self.maintenance.abort();
        self.background.abort();
        self.shards.crash().await;
        self.host.crash().await;
        drop(self.dispatcher);
        let _ = (self.server.await, self.timers.await, self.maintenance.await);
        let _ = self.journal.close().await;
    }
}

/// Returns the dependencies of [`Dispatcher`].
fn build_dispatcher_deps(
    host: &Host,
    journal: &SharedJournal,
    router: &cluster::Router,
    wire: Arc<dyn Wire>,
    clock: &SharedClock,
    seed: u64,
) -> DispatcherDeps {
    let held = host.clone();
    DispatcherDeps {
        journal: journal.clone(),
        own_entities: Arc::new(host.clone()),
        all_entities: Arc::new(router.clone()),
        states: Arc::new(router.clone()),
        blobs: blobs::open(router, clock),
        wire,
        results: Arc::new(outbox::results::NoResultSink),
        clock: clock.clone(),
        epochs: Arc::new(move |shard| held.epoch(shard)),
        // A new run must not use what was leased to an earlier one.
        shared_as: journal.is_shared().then(|| format!("{}#{}", host.node(), clock.now().0)),
        observer: Arc::new(EventMetrics),
        paused: BTreeSet::new(),
        seed,
    }
}

/// Returns the callback for newly acquired shards.
fn on_shards_gained(switchboard: &Arc<HintForwarder>) -> cluster::ShardsGainedHook {
    let switchboard = switchboard.clone();
    Arc::new(move || switchboard.rescan_store())
}

fn new_timers(
    journal: &SharedJournal,
    host: &Host,
    clock: &SharedClock,
    switchboard: &HintForwarder,
) -> TimerDriver {
    let waker = switchboard.timers.clone();
    TimerDriver::new(
        timer::TimerConfig::default(),
        journal.clone(),
        Arc::new(host.clone()),
        clock.clone(),
        waker,
    )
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

async fn wait_for_stop(mut stopping: watch::Receiver<bool>) {
    let _ = stopping.wait_for(|stop| *stop).await;
}

/// Requires the role of operator for commands and events.
fn allow_operators(guard: Guard) -> ingress::AdmitFn {
    Arc::new(move |headers| guard.check(headers, Role::Operator))
}

/// Returns true if no other node can use the store, so that this one holds all shards.
fn holds_all_shards(settings: &Settings) -> bool {
    settings.journal.store == StoreKind::Embedded
}

/// Rejects a source in a region that is not listed, because its quarantined messages could not be stored.
fn check_sources<'a>(
    regions: &Regions,
    sources: impl IntoIterator<Item = &'a ingress::source::SourceDef>,
) -> Result<(), Error> {
    for source in sources {
        if let Some(region) = source.region.as_deref().filter(|region| !regions.serves(region)) {
            let why =
                format!("source `{}` is in region `{region}`, which is not listed; list it", source.name);
            return Err(Error::Setting { key: "cluster.regions", why });
        }
    }
    Ok(())
}

fn host_config(settings: &Settings, regions: Arc<Regions>) -> HostConfig {
    let limits = &settings.limits;
    HostConfig {
        resident_max: limits.residents_max.get(),
        idle: settings.passivation.idle,
        rest_after: settings.passivation.rest,
        entity_in_flight_max: limits.in_flight_per_entity.get(),
        bytes_in_flight_max: u32::try_from(limits.in_flight_bytes.bytes()).unwrap_or(u32::MAX),
        inside_in_flight_max: limits.inside_in_flight.get(),
        snapshot_every: settings.passivation.snapshot_after.get(),
        records_max: settings.retention.records.get(),
        takes_all: holds_all_shards(settings),
        renew_every: settings.journal.lease.renew,
        lease: settings.journal.lease.give_up,
        regions,
        region: settings.cluster.region.as_deref().map(|region| Region(region.into())),
        ..HostConfig::new(NodeId(settings.node.name.as_str().into()))
    }
}

fn server_limits(settings: &Settings) -> serve::HttpLimits {
    serve::HttpLimits {
        header_timeout: settings.http.header_timeout,
        request_timeout: settings.http.request_timeout,
        connections_max: settings.http.connections_max.get(),
    }
}

fn ingress_limits(settings: &Settings) -> ingress::IngressLimits {
    ingress::IngressLimits {
        body_max: settings.http.body_max.bytes(),
        body_rate_min: u32::try_from(settings.http.body_rate_min.bytes()).unwrap_or(u32::MAX),
        bytes_in_flight_max: settings.limits.in_flight_bytes.bytes(),
        requests_max: settings.limits.in_flight_requests.get(),
        remember: API_IDS_FOR,
    }
}

/// Forwards the host's hints to delivery and timers. These are created after the host, so they are set later.
#[derive(Debug, Default)]
struct HintForwarder {
    dispatcher: OnceLock<Arc<Dispatcher>>,
    timers: timer::TimerWaker,
    exceptions: Arc<inbox::ExceptionCache>,
}

impl HintForwarder {
    /// Returns the callback that waits for the calls of a shard before its hand-over.
    fn hand_over_hook(self: &Arc<Self>) -> cluster::HandOverHook {
        let switchboard = self.clone();
        Arc::new(move |shard| {
            let dispatcher = switchboard.dispatcher.get().cloned();
            Box::pin(async move {
                if let Some(dispatcher) = dispatcher {
                    dispatcher.leave(shard, CALLS_END_WITHIN).await;
                }
            })
        })
    }

    /// Makes delivery and timers read the store, because newly acquired shards may hold work that is not known yet.
    fn rescan_store(&self) {
        if let Some(dispatcher) = self.dispatcher.get() {
            dispatcher.request_refill();
        }
        self.timers.wake();
    }
}

impl WorkHints for HintForwarder {
    fn on_effects(&self, epoch: Epoch, rows: &[OutboxRow]) {
        if let Some(dispatcher) = self.dispatcher.get() {
            dispatcher.hint(epoch, rows);
        }
    }

    fn on_called_off(&self, entity: &EntityId, effects: &[EffectId]) {
        for effect in effects {
            self.dispatcher.get().into_iter().for_each(|dispatcher| dispatcher.call_off(entity, *effect));
        }
    }

    fn on_timers(&self, rows: &[TimerRow]) {
        self.timers.hint(rows);
    }

    fn on_exceptions(&self, epoch: Epoch, entity: &EntityId, opened: &[ExceptionRow], closed: &[u64]) {
        self.exceptions.update(epoch, entity, opened, closed);
    }

    fn on_entity_rebuilt(&self, entity: &EntityId, exceptions: &BTreeMap<u64, Exception>) {
        self.exceptions.compare(entity, exceptions);
    }

    fn on_missed_record(&self, shard: ShardId) {
        self.exceptions.invalidate(shard);
    }
}
