//! The node and the sandbox of the demo: starts, kills and restarts them.

use std::fmt;
use std::net::{SocketAddr, TcpListener};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use secrecy::SecretString;
use syncline_api::Operate;
use syncline_base::clock::SystemClock;
use syncline_base::config::Settings;
use syncline_integration::{self as integration, Files, Integration};
use syncline_node::{Machine, Node, ReferenceResolver};
use tokio::sync::RwLock;

use super::patience::{Patience, TimedOut};
use super::senders::Senders;
use super::{DemoPlan, Error};
use crate::sandbox::{Sandbox, SandboxConfig};

/// The secret that every sender signs with. Only the demo uses it.
pub(super) const SECRET: &str = "whsec_ZGVtby1vZi1zeW5jbGluZS1zZW5kZXItc2VjcmV0";

/// The times of notices in the shipped integration, and those of the demo, whose day lasts a minute.
const NOTICE_TIMES: [(&str, &str); 2] = [("wait: 1m", "wait: 1s"), ("remind: 1d", "remind: 10s")];

/// The timeouts of the shipped connectors in seconds, and that of a small demo, which would otherwise mostly wait for lost answers.
const TIMEOUTS: ([u8; 3], u8) = ([10, 15, 20], 4);

/// Time that a system takes to send a webhook.
const TELLS_AFTER: Duration = Duration::from_millis(300);

/// The running node, sandbox and senders.
pub struct DemoStage {
    pub(super) sandbox: Sandbox,
    pub(super) senders: Senders,
    pub(super) patience: Patience,
    settings: Settings,
    files: Files,
    node: RwLock<Option<Node>>,
}

impl fmt::Debug for DemoStage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DemoStage")
            .field("node", &self.node)
            .field("sandbox", &self.sandbox)
            .finish_non_exhaustive()
    }
}

impl DemoStage {
    pub(super) async fn open(shipped: Files, plan: &DemoPlan) -> Result<Self, Error> {
        let files = adapt_files(shipped, plan);
        let secrets = load_integration(&files)?
            .sources
            .keys()
            .map(|source| (source.to_string(), SecretString::from(SECRET)))
            .collect();
        let mut config = SandboxConfig::local(Arc::new(SystemClock));
        config.seed = plan.seed;
        config.shipping_delay = TELLS_AFTER;
        config.secrets = secrets;
        let secrets = config.secrets.clone();
        let sandbox = Sandbox::start(config).await?;
        let set = [
            format!("http.listen={}", plan.listen),
            format!("node.data_dir={}", plan.directory.display()),
            "node.name=demo".to_owned(),
            "shutdown.drain_for=20s".to_owned(),
            // Nothing here is real, and people should see the pages without signing in.
            "auth.open=true".to_owned(),
        ];
        let mut settings = Settings::load(None, [], &set)?;
        if settings.journal_path().exists() {
            return Err(Error::NotEmpty(plan.directory.clone()));
        }
        let node = start_node(None, &settings, &files, &sandbox).await?;
        // After a restart the node must have the same address.
        settings.http.listen = node.address();
        sandbox.set_target(&format!("http://{}", node.address()))?;
        let senders = Senders::new(node.address(), plan.seed, &secrets)?;
        let (patience, node) = (Patience::new(plan.patience()), RwLock::new(Some(node)));
        Ok(Self { sandbox, senders, patience, settings, files, node })
    }

    /// Returns the address of the node.
    pub fn node_address(&self) -> SocketAddr {
        self.settings.http.listen
    }

    /// Returns the address of the sandbox.
    pub fn sandbox_address(&self) -> SocketAddr {
        self.sandbox.address()
    }

    /// Stops node and sandbox gracefully. Returns true if the node finished its work in time.
    pub async fn stop(self) -> bool {
        let stopped = match self.node.into_inner() {
            Some(node) => node.stop().await,
            None => true,
        };
        self.sandbox.stop().await;
        stopped
    }

    /// Restarts the node for each edit that a visitor saves, as `syncline run` does, until `end` is ready. Returns its result.
    #[doc(hidden)]
    pub async fn follow_edits<T>(&mut self, end: impl Future<Output = T>) -> Result<T, Error> {
        let (mut end, place) = (pin!(end), self.node.get_mut());
        while let Some(mut node) = place.take() {
            tokio::select! {
                result = &mut end => {
                    *place = Some(node);
                    return Ok(result);
                }
                () = node.wait_for_deployment() => {}
            }
            let port = node.stop_for_restart().await;
            *place = Some(start_node(port, &self.settings, &self.files, &self.sandbox).await?);
        }
        Ok(end.await)
    }

    /// Kills the node at any moment.
    pub(super) async fn kill(&self) {
        let node = self.node.write().await.take();
        if let Some(node) = node {
            node.crash().await;
        }
    }

    /// Restarts the node with the same store.
    pub(super) async fn restart(&self) -> Result<(), Error> {
        let mut place = self.node.write().await;
        *place = Some(start_node(None, &self.settings, &self.files, &self.sandbox).await?);
        Ok(())
    }

    /// Waits for a condition while the systems receive changes.
    pub(super) async fn wait_patiently<T>(&self, condition: impl Future<Output = T>) -> Result<T, TimedOut> {
        self.patience.wait(|| self.sandbox.count_changes(), condition).await
    }

    /// Returns the node's API while the node is running.
    pub(super) async fn operate(&self) -> Option<Arc<dyn Operate>> {
        self.node.read().await.as_ref().map(Node::operate)
    }
}

/// Adapts the integration to the size of the demo. A large demo raises the rate limits, which would otherwise dominate the result.
fn adapt_files(mut files: Files, plan: &DemoPlan) -> Files {
    if let Some(notices) = files.get_mut("notices/notices.yaml") {
        *notices = NOTICE_TIMES.iter().fold(notices.clone(), |text, (from, to)| text.replace(from, to));
    }
    if plan.is_large() {
        for text in files.values_mut() {
            for (rate, burst) in [(200, 100), (100, 50), (50, 50), (50, 20)] {
                let declared = format!("rate: {rate}/s, burst: {burst}");
                *text = text.replace(&declared, "rate: 4000/s, burst: 1000");
            }
        }
    } else {
        let (shipped, short) = TIMEOUTS;
        for text in files.values_mut() {
            for seconds in shipped {
                *text = text.replace(&format!("\ntimeout: {seconds}s"), &format!("\ntimeout: {short}s"));
            }
        }
    }
    files
}

fn load_integration(files: &Files) -> Result<Integration, Error> {
    let read = integration::read(files, "config");
    read.integration.ok_or_else(|| Error::Integration(read.problems.to_string()))
}

/// Starts a node with what people have applied and edited since the demo was played; at first with `files`.
async fn start_node(
    port: Option<TcpListener>,
    settings: &Settings,
    files: &Files,
    sandbox: &Sandbox,
) -> Result<Node, Error> {
    let machine = Machine::open(settings).await?;
    let applied = machine.load_deployment().await?.map(|applied| applied.files()).transpose();
    let files = applied.map_err(Error::Integration)?.unwrap_or_else(|| files.clone());
    let edits = machine.load_edits().await?;
    let integration =
        load_integration(&integration::edits::apply(&files, &edits))?.as_edited(Arc::new(files), edits);
    let url = |system: &str| (format!("env:SYNCLINE_{}_URL", system.to_uppercase()), sandbox.url(system));
    let secret =
        |source: &Arc<str>| (format!("env:SYNCLINE_{}_SECRET", source.to_uppercase()), SECRET.to_owned());
    let mut known: Vec<(String, String)> = Sandbox::list_all_systems().map(url).collect();
    known.extend(integration.sources.keys().map(secret));
    known.push(("env:SYNCLINE_NOTICE_KEY".to_owned(), SECRET.to_owned()));
    let known = move |name: &str| known.iter().find(|(key, _)| key == name).map(|(_, value)| value.clone());
    let mut deps = machine.with(integration);
    deps.lookup = ReferenceResolver(Arc::new(known));
    Ok(Box::pin(Node::start_on(port, settings, deps)).await?)
}
