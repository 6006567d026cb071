//! The integration that an admin has applied to all nodes. It is kept in an entity, `deployment/integration`: so it is durable, has a history,
//! and two admins cannot overwrite each other unnoticed.
//!
//! ```text
//! syncline config apply ─► deployment/integration ─► each node, in turn: looks every second, stops, starts with the new files
//!                                   ▲                                                          │ cannot run them
//!                                   └────────── the former files run again, for all ◄──────────┘
//! ```
//! Only the parts of a node start again, not its process, and its port stays open meanwhile: see `start_deployed` in `cli/run.rs`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use syncline_actors::decision::Verdict;
use syncline_actors::entity::State;
use syncline_actors::envelope::{Body, Command, Envelope};
use syncline_actors::id::EntityId;
use syncline_actors::value::Value;
use syncline_api::ConsoleEdit;
use syncline_base::clock::SharedClock;
use syncline_base::codec;
use syncline_base::deliver::{Deliver as _, Priority};
use syncline_host::DEPLOYMENT;
use syncline_integration::connections::{self, StoredConnections};
use syncline_integration::{Files, edits, hash_files, package};
use syncline_journal::{Error, History, SharedJournal};
use syncline_routing::{ClusterMembership, Router};
use tokio::sync::watch;
use tokio::time::Instant;

/// Interval for polling the store.
const EVERY: Duration = Duration::from_secs(1);

/// The time a rollout waits for a node that went down before running the new files, which may have crashed it.
pub const PATIENCE: Duration = Duration::from_mins(2);

/// Prefix of the notes in which each node reports the integration that it runs.
pub(crate) const KEPT: &str = "deployment/";

/// The beginning of the hash of edits.
const EDITED: &str = "edits";

/// The beginning of the hash of connections.
const CONNECTED: &str = "connections";

/// What is deployed. Each kind has an entity of its own, which the nodes follow alike.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DeploymentKind {
    /// An integration's files.
    Files,
    /// The edits that people have made in the console, which are added to whichever files run.
    Edits,
    /// The addresses and sealed keys that admins have entered in the console.
    Connections,
}

impl DeploymentKind {
    /// Returns the kind that a hash identifies.
    pub fn of(hash: &str) -> Self {
        match hash {
            _ if hash.starts_with(EDITED) => Self::Edits,
            _ if hash.starts_with(CONNECTED) => Self::Connections,
            _ => Self::Files,
        }
    }

    /// Returns the id of the entity that stores it.
    pub fn entity_id(self) -> EntityId {
        let key = match self {
            Self::Files => "integration",
            Self::Edits => EDITED,
            Self::Connections => CONNECTED,
        };
        EntityId::new(DEPLOYMENT, key).expect("it is a legal key")
    }

    /// Returns the prefix of the notes in which each node reports what it runs.
    fn prefix(self) -> &'static str {
        match self {
            Self::Files => KEPT,
            Self::Edits => "deployed-edits/",
            Self::Connections => "deployed-connections/",
        }
    }
}

/// Identifies a list of edits.
pub fn hash_edits(all: &[ConsoleEdit]) -> String {
    format!("{EDITED}{}", hash_files(&edits::write(all)))
}

/// Identifies the connections of all systems.
pub fn hash_connections(all: &StoredConnections) -> String {
    format!("{CONNECTED}{}", hash_files(&connections::write(all)))
}

/// Returns the id of the entity that stores the deployed integration.
pub fn entity_id() -> EntityId {
    DeploymentKind::Files.entity_id()
}

/// The integration that all nodes should run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Deployment {
    /// The record that decided it.
    seq: u64,
    /// The sequence number of this deployment.
    number: u64,
    hash: String,
    files: String,
    former: String,
}

impl Deployment {
    fn read(state: &State) -> Option<Self> {
        let text = |field: &str| Some(state.field(field)?.as_text()?.to_owned());
        let number = state.field("number").and_then(Value::as_int)?;
        Some(Self {
            seq: state.seq,
            number: u64::try_from(number).ok()?,
            hash: text("hash")?,
            files: text("files")?,
            former: text("former_files")?,
        })
    }

    /// Returns the hash of the deployed files.
    pub fn hash(&self) -> &str {
        &self.hash
    }

    /// Unpacks the deployed files.
    ///
    /// # Errors
    /// A text if they are damaged.
    pub fn files(&self) -> Result<Files, String> {
        package::unpack(&self.files)
    }

    /// Returns true if the deployed files may have a policy for deployments.
    pub fn may_have_policy(&self) -> bool {
        self.files().is_ok_and(|files| may_have_policy(&files))
    }

    /// Returns the files that ran before.
    ///
    /// # Errors
    /// A text if they are damaged.
    pub fn former_files(&self) -> Result<Files, String> {
        package::unpack(&self.former)
    }
}

/// Returns true if any rights, also those of a package, mention deployments. It needs only the text, since a node may be unable to read the files.
pub fn may_have_policy(files: &Files) -> bool {
    let rights = files.iter().filter(|(name, _)| {
        name.starts_with("rights/")
            || (name.trim_start_matches('.').starts_with("packages/") && name.contains("/rights/"))
    });
    let mut lines = rights.flat_map(|(_, text)| text.split(['\n', '\r']));
    lines.any(|line| line.contains("deployments") && !line.trim_start().starts_with('#'))
}

/// Loads the current deployment; `None` if each node runs the files of its own directory. Needs no running host.
///
/// # Errors
/// If the store does not answer, or the entity is damaged.
pub async fn load(journal: &SharedJournal) -> Result<Option<Deployment>, Error> {
    load_kind(journal, DeploymentKind::Files).await
}

/// Loads the edits in force. Needs no running host.
///
/// # Errors
/// See [`load`].
pub async fn load_edits(journal: &SharedJournal) -> Result<Vec<ConsoleEdit>, Error> {
    let files = load_kind(journal, DeploymentKind::Edits).await?.map(|deployed| deployed.files());
    Ok(edits::read(&files.transpose().map_err(Error::Corrupt)?.unwrap_or_default()))
}

/// Loads the current deployment of a kind. Needs no running host.
///
/// # Errors
/// See [`load`].
pub async fn load_kind(journal: &SharedJournal, kind: DeploymentKind) -> Result<Option<Deployment>, Error> {
    let entity = kind.entity_id();
    let history = History::rebuild(&entity, &journal.load(&entity).await?);
    let history = history.map_err(|problem| Error::Corrupt(format!("{entity}: {problem}")))?;
    Ok(Deployment::read(&history.state))
}

/// Returns the packed files that the running ones have replaced; `None` if those were never applied. After a rollback only the history
/// has them.
pub async fn find_replaced(journal: &SharedJournal, state: &State) -> Result<Option<String>, Error> {
    let Some(running) = Deployment::read(state) else { return Ok(None) };
    if state.field("former_hash") != state.field("hash") {
        return Ok(Some(running.former));
    }
    for seq in (1..=state.seq).rev() {
        let Some(frame) = journal.records(&entity_id(), seq, 1).await?.pop() else { break };
        let record = codec::decode_record(&frame)
            .map_err(|error| Error::Corrupt(format!("{}: {error}", entity_id())))?;
        let (Body::Command(command), Verdict::Applied) = (&record.envelope.body, &record.answer.verdict)
        else {
            continue;
        };
        if &*command.name == "deployment.end" {
            break;
        }
        if command.data.get("hash") == state.field("hash") {
            return Ok(command.data.get("former_files").and_then(Value::as_text).map(str::to_owned));
        }
    }
    Ok(None)
}

/// The integration that a node runs, as recorded in its note in the store.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunningFiles {
    /// The newest record of the entity that the node has followed.
    seq: u64,
    /// Identifies the files.
    pub hash: String,
}

/// Returns the integration that each node runs, by node name. Lists only nodes that have followed a deployment.
pub fn read_notes(notes: &BTreeMap<String, String>) -> BTreeMap<String, RunningFiles> {
    read_notes_of(notes, DeploymentKind::Files)
}

fn read_notes_of(notes: &BTreeMap<String, String>, kind: DeploymentKind) -> BTreeMap<String, RunningFiles> {
    let node = |(key, text): (&String, &String)| {
        Some((key.strip_prefix(kind.prefix())?.to_owned(), serde_json::from_str(text).ok()?))
    };
    notes.iter().filter_map(node).collect()
}

/// Returns true if `node` has run `deployment`.
pub async fn has_run(journal: &SharedJournal, node: &str, deployment: &Deployment) -> Result<bool, Error> {
    let running = read_notes_of(&journal.notes().await?, DeploymentKind::of(&deployment.hash));
    Ok(running.get(node).is_some_and(|running| running.seq >= deployment.seq))
}

/// Returns true if it is the turn of `node` to run record `seq`: all with a lower name run it. Those that are not up count while `waits`.
fn is_next(
    node: &str,
    seq: u64,
    up: &BTreeSet<String>,
    running: &BTreeMap<String, RunningFiles>,
    waits: bool,
) -> bool {
    let follows = |name: &str| running.get(name).is_some_and(|running| running.seq >= seq);
    let gone = running.keys().filter(|_| waits);
    up.iter().chain(gone).filter(|name| ***name < *node).all(|name| follows(name))
}

/// Watches for new deployments on behalf of one node.
#[derive(Debug)]
pub struct DeploymentFollower {
    pub journal: SharedJournal,
    pub router: Router,
    pub clock: SharedClock,
    /// The node's name.
    pub node: String,
    /// Identifies the files or the edits that this node runs, and thus what it follows.
    pub hash: String,
    pub cluster: Option<Arc<ClusterMembership>>,
    /// The record that this node cannot run.
    refused: AtomicU64,
}

impl DeploymentFollower {
    pub fn new(
        (journal, router, clock): (&SharedJournal, &Router, &SharedClock),
        node: &str,
        hash: &str,
        cluster: Option<Arc<ClusterMembership>>,
    ) -> Arc<Self> {
        Arc::new(Self {
            journal: journal.clone(),
            router: router.clone(),
            clock: clock.clone(),
            node: node.to_owned(),
            hash: hash.to_owned(),
            cluster,
            refused: AtomicU64::new(0),
        })
    }

    /// Polls for deployments, and signals through `wanted` when this node must restart.
    pub async fn run(self: Arc<Self>, wanted: watch::Sender<bool>) {
        let (mut seen, mut pending): (u64, Option<(Deployment, Instant)>) = (0, None);
        loop {
            tokio::time::sleep(EVERY).await;
            match self.load_newer(&mut seen).await {
                Ok(Some(deployment)) => {
                    // Lets the other nodes, and any client that waits for all nodes, know of this one while it restarts.
                    if deployment.hash != self.hash
                        && let Err(error) = self.record_running(0).await
                    {
                        tracing::debug!(%error, "running integration not noted");
                    }
                    pending = Some((deployment, Instant::now()));
                }
                Ok(None) => {}
                Err(error) => tracing::debug!(%error, "applied integration not read; trying again"),
            }
            let Some((deployment, since)) = &pending else { continue };
            match self.follow(deployment, since.elapsed() < PATIENCE).await {
                Ok(true) if deployment.hash == self.hash => pending = None,
                Ok(true) => {
                    tracing::info!(number = deployment.number, hash = deployment.hash, "integration applied");
                    pending = None;
                    wanted.send_replace(true);
                }
                Ok(false) => {}
                Err(error) => tracing::debug!(%error, "applied integration not followed; trying again"),
            }
        }
    }

    /// Loads a deployment newer than record `seen`, and advances `seen`.
    async fn load_newer(&self, seen: &mut u64) -> Result<Option<Deployment>, Error> {
        let kind = DeploymentKind::of(&self.hash);
        if self.journal.records(&kind.entity_id(), *seen + 1, 1).await?.is_empty() {
            return Ok(None);
        }
        let Some(deployment) = load_kind(&self.journal, kind).await? else { return Ok(None) };
        *seen = deployment.seq;
        Ok(Some(deployment).filter(|found| found.seq > self.refused.load(Ordering::Relaxed)))
    }

    /// Returns true if this node runs `deployment`, which it notes for the others, or if it is its turn to start with it.
    async fn follow(&self, deployment: &Deployment, waits: bool) -> Result<bool, Error> {
        if deployment.hash == self.hash {
            self.record_running(deployment.seq).await?;
            return Ok(true);
        }
        let running = read_notes_of(&self.journal.notes().await?, DeploymentKind::of(&self.hash));
        Ok(is_next(&self.node, deployment.seq, &self.list_members(), &running, waits))
    }

    fn list_members(&self) -> BTreeSet<String> {
        let members = self.cluster.as_ref().map(|cluster| cluster.members());
        members.iter().flat_map(|members| members.iter()).map(|member| member.card.node.to_string()).collect()
    }

    /// Returns true if all other nodes that are up run the same as this one.
    pub async fn is_run_everywhere(&self) -> bool {
        let Ok(notes) = self.journal.notes().await else { return false };
        let running = read_notes_of(&notes, DeploymentKind::of(&self.hash));
        self.list_members()
            .iter()
            .all(|node| *node == self.node || running.get(node).is_some_and(|other| other.hash == self.hash))
    }

    /// Stores a note with the hash of this node's integration and the deployment record `seq` that it follows; 0 if it does not run the latest one.
    pub async fn record_running(&self, seq: u64) -> Result<(), Error> {
        let running = RunningFiles { seq, hash: self.hash.clone() };
        let text = serde_json::to_string(&running).expect("a note is written as JSON");
        self.journal
            .set_note(&format!("{}{}", DeploymentKind::of(&self.hash).prefix(), self.node), Some(&text))
            .await
    }

    /// Reports that this node cannot run `deployment`, so that all nodes roll back. Retries until the entity has accepted the report.
    pub async fn refuse(self: Arc<Self>, deployment: Deployment, why: String) {
        self.refused.store(deployment.seq, Ordering::Relaxed);
        tracing::error!(
            alarm = true,
            number = deployment.number,
            why,
            "this node cannot run the integration that was applied; the one before it runs again"
        );
        let data = Value::map([
            ("number", Value::from(i64::try_from(deployment.number).unwrap_or(i64::MAX))),
            ("node", Value::from(&*self.node)),
            ("trouble", Value::from(why.split_whitespace().collect::<Vec<_>>().join(" "))),
        ]);
        let body = Body::Command(Command { name: "deployment.refuse".into(), data });
        let id = format!("refuse:{}:{}", deployment.number, self.node);
        loop {
            let envelope = Envelope::from_schedule(
                DeploymentKind::of(&self.hash).entity_id(),
                id.clone(),
                body.clone(),
                self.clock.now(),
            );
            match self.router.deliver(envelope, Priority::INSIDE).await {
                Ok(_) => return,
                Err(error) => tracing::debug!(%error, "refusal not recorded yet"),
            }
            tokio::time::sleep(EVERY).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_take_turns_by_name_and_wait_for_one_that_is_gone() {
        let up = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect::<BTreeSet<_>>();
        let running = |nodes: &[(&str, u64)]| {
            let note = |(name, seq): &(&str, u64)| {
                ((*name).to_owned(), RunningFiles { seq: *seq, hash: "b".to_owned() })
            };
            nodes.iter().map(note).collect::<BTreeMap<_, _>>()
        };
        let all = up(&["a", "b", "c"]);
        assert!(is_next("a", 5, &all, &running(&[]), true), "the first begins");
        assert!(!is_next("b", 5, &all, &running(&[("a", 4)]), true));
        assert!(!is_next("b", 5, &all, &running(&[]), true), "nobody knows what it runs");
        assert!(is_next("b", 5, &all, &running(&[("a", 5), ("c", 1)]), true));
        let rest = up(&["b", "c"]);
        assert!(
            !is_next("b", 5, &rest, &running(&[("a", 4)]), true),
            "it may start again with the new files"
        );
        assert!(is_next("b", 5, &rest, &running(&[("a", 4)]), false), "it is gone for good");
        assert!(is_next("a", 1, &up(&[]), &running(&[]), true), "a node alone");
    }
}
