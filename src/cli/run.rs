//! `syncline run`: starts a node and runs it until it is asked to stop.

use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::time::Duration;

use syncline_api::ConsoleEdit;
use syncline_base::config::{Settings, StoreKind, environment};
use syncline_base::telemetry;
use syncline_integration::{Files, Integration};
use syncline_integration::{edits, first_run};
use syncline_node::{self as node, Deployment, Machine, Node, NodeDeps, StoreCopy, TraceExporter};
use tokio::signal::unix::{Signal, SignalKind, signal};

use super::faults::find_faults;
use super::{CliError, dev, env_file, output, sign_in};
use crate::integration;
use crate::shipped::{WHOLE_SAMPLE, find_sample_of, is_project_folder};

const SETTINGS: &str = "\
Settings come from the file, then from SYNCLINE_<SECTION>__<KEY> in the environment, then from --set; the last one wins.
The first signal (SIGTERM, Ctrl-C) drains the node, a second one stops it at once; no acknowledged message is lost.
Replaced secret and certificate files take effect within 10 s, or at once after SIGHUP.

Examples:
  # show every setting with its default and an explanation
  syncline run --print-defaults

  # while you write an integration: follows your changes
  syncline run --dev

  # look at a backup: makes no call, and changes nothing
  syncline run --read-only backup.redb --config /etc/syncline.toml

  syncline run --config /etc/syncline.toml
  syncline run --set http.listen=127.0.0.1:8080 --set log.format=json";

#[derive(Debug, Default, clap::Args)]
#[command(after_help = SETTINGS)]
#[expect(clippy::struct_excessive_bools, reason = "they are the flags of a command")]
pub(super) struct Args {
    /// A settings file (TOML) with the values that differ from the defaults.
    #[arg(long, value_name = "FILE", env = "SYNCLINE_CONFIG")]
    config: Option<PathBuf>,
    /// One setting, e.g. `http.listen=127.0.0.1:8080`. May be repeated.
    #[arg(long, value_name = "SECTION.KEY=VALUE")]
    set: Vec<String>,
    /// Print every setting with its default and an explanation, then exit.
    #[arg(long)]
    print_defaults: bool,
    /// Check the integration and start again whenever a file changes. Its data are kept apart, in `dev` below `node.data_dir`.
    #[arg(long)]
    dev: bool,
    /// Run the files of `node.config_dir`, whatever `syncline config apply` has applied to all nodes.
    #[arg(long, conflicts_with = "dev")]
    own_files: bool,
    /// Only show a backup, or the stopped embedded store: no call, poll, timer or write. It needs room for a temporary copy.
    #[arg(long, value_name = "BACKUP", num_args = 0..=1, conflicts_with = "dev")]
    #[expect(clippy::option_option, reason = "clap's form of a flag with an optional value")]
    read_only: Option<Option<PathBuf>>,
    /// True to begin without systems if there is no integration.
    #[arg(skip)]
    may_begin: bool,
}

impl From<super::start::Args> for Args {
    fn from(super::start::Args { config, set }: super::start::Args) -> Self {
        Self { config, set, may_begin: true, ..Self::default() }
    }
}

/// Pause between two attempts to start.
const START_PAUSE: Duration = Duration::from_secs(1);

pub(super) async fn run(args: Args) -> Result<(), CliError> {
    if args.print_defaults {
        return output::Printer::new(false).print_text(syncline_base::config::DEFAULT);
    }
    let settings = Settings::load(args.config.as_deref(), environment(), &args.set)
        .map_err(|error| CliError::input(error.to_string()))?;
    telemetry::log::start(settings.log).map_err(|error| CliError::internal(error.to_string()))?;
    first_run::SHIPPED.get_or_init(|| super::start::PACKAGES);
    let traces = TraceExporter::start(&settings).map_err(|error| to_failure(&error))?;
    let ended = if args.dev {
        Box::pin(dev::run(settings, output::Printer::new(false))).await
    } else if let Some(backup) = &args.read_only {
        Box::pin(show_until_stopped(settings, backup.as_deref(), args.own_files)).await
    } else {
        Box::pin(run_until_stopped(settings, &args)).await
    };
    if let Some(traces) = traces {
        traces.flush().await;
    }
    ended
}

/// Runs a node that only shows a copy of a store.
async fn show_until_stopped(
    settings: Settings,
    backup: Option<&Path>,
    own_files: bool,
) -> Result<(), CliError> {
    let mut signals = Signals::listen()?;
    let copy = StoreCopy::make(settings, backup).await.map_err(|error| CliError::input(error.to_string()))?;
    let mut node = Box::pin(start_read_only(&copy, None, own_files)).await?;
    tracing::warn!("read-only: this node makes no call and takes no change");
    loop {
        sign_in::print_welcome_link(&copy.settings, node.address());
        tokio::select! {
            () = signals.next() => break,
            () = node.wait_for_erasure() => tracing::warn!("a person was erased; reading the backup anew"),
        }
        let port = node.stop_for_restart().await;
        node = Box::pin(start_read_only(&copy, port, own_files)).await?;
    }
    node.stop().await;
    Ok(())
}

async fn start_read_only(
    copy: &StoreCopy,
    port: Option<std::net::TcpListener>,
    own_files: bool,
) -> Result<Node, CliError> {
    let fail = |error| to_failure(&error);
    let machine = Machine::open_read_only(copy).await.map_err(fail)?;
    let integration = match machine.load_deployment().await.map_err(fail)?.filter(|_| !own_files) {
        Some(deployment) => read_applied(deployment.files()).map_err(CliError::input)?,
        None => load_own(&copy.settings, machine.list_processes().await.map_err(fail)?.as_slice())?,
    };
    let integration = add_edits(integration, machine.load_edits().await.map_err(fail)?);
    Box::pin(Node::start_on(port, &copy.settings, machine.with(integration))).await.map_err(fail)
}

async fn run_until_stopped(settings: Settings, args: &Args) -> Result<(), CliError> {
    // Before the node reports that it is ready, so that no signal is missed.
    let (mut signals, mut hangup) = (Signals::listen()?, listen_for(SignalKind::hangup())?);
    let deployed = NodeLauncher { settings: &settings, own_files: args.own_files, may_begin: args.may_begin };
    let mut node = tokio::select! {
        started = deployed.start_when_possible(None) => started?,
        () = signals.next() => return Ok(()),
    };
    sign_in::print_welcome_link(&settings, node.address());
    loop {
        let replaced = node.wait_until_replaced();
        tokio::select! {
            () = signals.next() => break,
            () = replaced => {
                node.stop().await;
                let name = &settings.node.name;
                return Err(CliError::internal(format!("another process has started as node `{name}`, so this one has stopped"))
                    .fix("give each node its own `node.name`"));
            }
            _ = hangup.recv() => node.renew(),
            () = node.wait_for_deployment(), if !args.own_files => {
                let port = tokio::select! {
                    port = node.stop_for_restart() => port,
                    () = signals.next() => return Err(immediate_stop_error()),
                };
                env_file::reload();
                node = tokio::select! {
                    started = deployed.start_when_possible(port) => started?,
                    () = signals.next() => return Ok(()),
                };
            }
        }
    }
    tokio::select! {
        in_time = node.stop() => {
            if in_time { Ok(()) } else { Err(CliError::general("some requests did not end in time; no acknowledged message is lost")) }
        }
        () = signals.next() => Err(immediate_stop_error()),
    }
}

fn immediate_stop_error() -> CliError {
    CliError::general("stopped at once; no acknowledged message is lost")
}

/// Classifies the error of a node that did not start.
pub(super) fn to_failure(error: &node::Error) -> CliError {
    if error.is_input() { CliError::input(error.to_string()) } else { CliError::internal(error.to_string()) }
}

pub(super) fn load_integration(settings: &Settings) -> Result<Integration, CliError> {
    let directory = &settings.node.config_dir;
    let read = integration::load(directory).map_err(|error| match error {
        integration::Error::Missing(_) | integration::Error::Empty(_) => explain_absence(directory),
        integration::Error::Unreadable { .. } => CliError::input(error.to_string()),
    })?;
    let rendered = read.problems.render(&read.texts);
    match read.integration {
        None => Err(CliError::input(format!(
            "the integration in {} has mistakes:\n\n{rendered}",
            directory.display()
        ))),
        Some(integration) => {
            integration.check_environment().map_err(CliError::input)?;
            if !read.problems.is_empty() {
                tracing::warn!("{}", read.problems);
            }
            Ok(integration)
        }
    }
}

/// Says how to get an integration, to a user whose `node.config_dir` has none.
fn explain_absence(directory: &Path) -> CliError {
    let is_free = std::fs::read_dir(directory).map_or(true, |mut entries| entries.next().is_none());
    let place = if is_free { output::quote_for_shell(&directory.to_string_lossy()) } else { "mine".into() };
    let mut lines = vec![
        "make one, and run it:".to_owned(),
        format!("  syncline init {place} --template order-to-cash --use shopify,odoo"),
        format!("  syncline run --set node.config_dir={place}"),
        "`syncline start` sets up your systems in the browser instead.".to_owned(),
        "`syncline demo` shows a running node without any set-up.".to_owned(),
    ];
    if is_project_folder(directory) {
        lines.push(format!("To put it into an image: --build-arg INTEGRATION={place}"));
    }
    let fix = lines.join("\n       ");
    CliError::input(format!("there is no integration in {}", directory.display())).fix(fix)
}

fn is_absent(directory: &Path) -> bool {
    matches!(
        integration::read_files(directory),
        Err(integration::Error::Missing(_) | integration::Error::Empty(_))
    )
}

/// Returns true for a folder in which earlier releases had the sample, unless it has an integration now.
fn has_lost_sample(directory: &Path) -> bool {
    is_project_folder(directory)
        && matches!(integration::read_files(directory), Err(integration::Error::Empty(_)))
}

/// Loads the node's own files. A store with the sample's `processes` goes on with the sample where an upgrade has taken its files away.
fn load_own(settings: &Settings, processes: &[String]) -> Result<Integration, CliError> {
    let Some(sample) = find_sample_of(processes).filter(|_| has_lost_sample(&settings.node.config_dir))
    else {
        return load_integration(settings);
    };
    tracing::warn!(
        "this store has run the frozen sample, so the node runs its built-in copy; \
         write it with `syncline init DIR --template {WHOLE_SAMPLE}`, and set node.config_dir to DIR"
    );
    read_applied(Ok(sample)).map_err(CliError::input)
}

/// Starts nodes with the integration that an admin has applied to all of them, or with the files of their directory.
struct NodeLauncher<'s> {
    settings: &'s Settings,
    /// True to ignore the applied integration.
    own_files: bool,
    /// True to begin without systems if there is no integration.
    may_begin: bool,
}

/// An error in launching a node.
enum LaunchError {
    Node(node::Error),
    Other(CliError),
}

impl From<node::Error> for LaunchError {
    fn from(error: node::Error) -> Self {
        Self::Node(error)
    }
}

impl From<CliError> for LaunchError {
    fn from(failure: CliError) -> Self {
        Self::Other(failure)
    }
}

impl NodeLauncher<'_> {
    /// Starts the node, and retries until the store answers. The node opens no port before that, so no messages arrive.
    async fn start_when_possible(&self, port: Option<TcpListener>) -> Result<Node, CliError> {
        loop {
            match self.start(port.as_ref()).await {
                Ok(node) => return Ok(node),
                Err(LaunchError::Node(error)) if error.is_transient() => {
                    tracing::warn!(%error, "store or archive not reachable; retrying in 1 s");
                    tokio::time::sleep(START_PAUSE).await;
                }
                Err(LaunchError::Node(error)) => return Err(to_failure(&error)),
                Err(LaunchError::Other(failure)) => return Err(failure),
            }
        }
    }

    async fn start(&self, port: Option<&TcpListener>) -> Result<Node, LaunchError> {
        // The store of a new node is not made while its files have mistakes.
        let is_new = !self.settings.node.data_dir.exists();
        // Others may have used a shared store, which then says what to run.
        let is_shared = self.settings.journal.store != StoreKind::Embedded;
        let is_up_to_store = is_shared && has_lost_sample(&self.settings.node.config_dir);
        let is_blank = self.may_begin && is_absent(&self.settings.node.config_dir);
        let own =
            (is_new && !is_up_to_store && !is_blank).then(|| load_integration(self.settings)).transpose()?;
        let machine = Machine::open(self.settings).await?;
        let Some(deployment) = machine.load_deployment().await?.filter(|_| !self.own_files) else {
            let own = match own {
                Some(own) => own,
                None if is_blank => read_applied(Ok(first_run::write_blank())).map_err(CliError::internal)?,
                None => load_own(self.settings, &machine.list_processes().await?)?,
            };
            let node = self.start_with(port, machine, own).await?;
            node.guard_own_files(self.own_files);
            return Ok(node);
        };
        self.compare_own_files(&deployment);
        let has_run = machine.has_run(self.settings, &deployment).await?;
        let why = match read_applied(deployment.files()) {
            Ok(integration) => match self.start_with(port, machine, integration).await {
                Err(LaunchError::Node(error)) if !error.is_transient() => error.to_string(),
                started => return started,
            },
            Err(why) => {
                drop(machine);
                why
            }
        };
        // Under a policy, only a node that is switching to the files rolls them back. Otherwise anybody could undo an approved deployment,
        // or the policy itself, by starting a node that lacks a secret.
        let is_switching = port.is_some();
        if has_run || (!is_switching && deployment.may_have_policy()) {
            let why = format!("the integration that was applied to all nodes does not run here: {why}");
            let fix = "correct this machine, or start with --own-files to run the files of `node.config_dir`";
            return Err(CliError::input(why).fix(fix).into());
        }
        let former = read_applied(deployment.former_files()).map_err(CliError::input)?;
        let node = self.start_with(port, Machine::open(self.settings).await?, former).await?;
        node.refuse_deployment(deployment, why);
        Ok(node)
    }

    /// Warns if the node's own directory has different files, because editing them has no effect.
    fn compare_own_files(&self, deployment: &Deployment) {
        let directory = &self.settings.node.config_dir;
        let Ok(own) = integration::read_files(directory) else { return };
        if integration::hash_files(&own) != deployment.hash() {
            tracing::warn!(
                config_dir = %directory.display(),
                "the files of this directory are not used, because others were applied to all nodes; use `syncline config apply` or `syncline config end`"
            );
        }
    }

    async fn start_with(
        &self,
        port: Option<&TcpListener>,
        machine: Machine,
        integration: Integration,
    ) -> Result<Node, LaunchError> {
        let port = port.map(TcpListener::try_clone).transpose();
        let port = port.map_err(|error| CliError::internal(format!("cannot keep the port open: {error}")))?;
        let integration = add_edits(integration, machine.load_edits().await?);
        Ok(start_on(port, self.settings, machine.with(integration)).await?)
    }
}

/// Returns an integration with the edits from the console. If they no longer fit its files, it runs without them, and what needs them waits.
fn add_edits(integration: Integration, all: Vec<ConsoleEdit>) -> Integration {
    let files = integration.files.clone();
    let edited = edits::apply(&files, &all);
    if edited == *files {
        return Integration { edits: all, ..integration };
    }
    let read = read_applied(Ok(edited));
    let read = read.inspect_err(|why| {
        tracing::error!(
            alarm = true,
            why,
            "the edits from the console do not fit the files, and are not used"
        );
    });
    read.unwrap_or(integration).as_edited(files, all)
}

/// Reads files that were applied.
fn read_applied(files: Result<Files, String>) -> Result<Integration, String> {
    let read = integration::read(&files?, "");
    let integration = read.integration.ok_or_else(|| read.problems.render(&read.texts))?;
    integration.check_environment()?;
    Ok(integration)
}

pub(super) async fn start(settings: &Settings, integration: Integration) -> Result<Node, node::Error> {
    let deps = NodeDeps::of_machine(settings, integration).await?;
    start_on(None, settings, deps).await
}

async fn start_on(
    port: Option<TcpListener>,
    settings: &Settings,
    deps: NodeDeps,
) -> Result<Node, node::Error> {
    let faults = find_faults(&deps.integration).into_iter().map(|(fault, _)| fault).collect();
    let node = Box::pin(Node::start_on(port, settings, deps)).await?;
    node.report_faults(faults);
    Ok(node)
}

/// Listens for a signal, which then no longer ends the process by itself.
fn listen_for(kind: SignalKind) -> Result<Signal, CliError> {
    signal(kind).map_err(|error| CliError::internal(format!("cannot listen for signals: {error}")))
}

/// Listens for the signals that ask the process to stop.
pub(super) struct Signals {
    terminate: Signal,
    interrupt: Signal,
}

impl Signals {
    pub(super) fn listen() -> Result<Self, CliError> {
        Ok(Self {
            terminate: listen_for(SignalKind::terminate())?,
            interrupt: listen_for(SignalKind::interrupt())?,
        })
    }

    /// Waits for the next signal.
    pub(super) async fn next(&mut self) {
        tokio::select! {
            _ = self.terminate.recv() => {}
            _ = self.interrupt.recv() => {}
        }
    }
}

/// Waits until the process is asked to stop.
pub(super) async fn wait_for_stop() -> Result<(), CliError> {
    Signals::listen()?.next().await;
    Ok(())
}
