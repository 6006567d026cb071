//! Deploys an integration to all nodes on an admin's request.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;

use syncline_actors::decision::Verdict;
use syncline_actors::entity::State;
use syncline_actors::envelope::{Body, Command};
use syncline_actors::id::NodeId;
use syncline_actors::process::VersionMatch;
use syncline_actors::rights::ActionKind;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_api::{
    AppliedIntegration, DeployRequest, DeploymentStatus, OperateDeployments as _, PackedFiles, Principal,
    Refusal, RunningIntegration,
};
use syncline_integration::{self as integration, Integration, package};
use syncline_journal::SharedJournal;
use syncline_tasks::deployment::{self, DeploymentKind};
use syncline_tasks::senders::check_senders;

use super::{OperationsService, store_refusal, to_refusal};

mod approval;
mod checks;
mod connection_context;
mod connection_test;
mod connections;
mod edits;
mod effect;
mod first_run;
mod in_force;
mod job;
mod proposal;
mod tables;
mod trial;

pub use connection_context::ConnectionContext;
pub use in_force::DeploymentContext;

/// The name of this action's subject in `rights`.
const WHAT: &str = "integration";

/// Packed files, and those that they replace.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Replacement {
    hash: String,
    files: String,
    former_hash: String,
    former_files: String,
}

fn text(state: &State, field: &str) -> Option<String> {
    Some(state.field(field)?.as_text()?.to_owned())
}

fn describe(state: &State) -> Option<AppliedIntegration> {
    let number = state.field("number").and_then(Value::as_int)?;
    let trouble = text(state, "trouble").map(|why| {
        let node = text(state, "node").unwrap_or_default();
        format!("{node} could not run it, so the one before it runs: {why}")
    });
    Some(AppliedIntegration {
        number: u64::try_from(number).unwrap_or_default(),
        hash: text(state, "hash")?,
        by: text(state, "by").unwrap_or_default(),
        reason: text(state, "reason").unwrap_or_default(),
        at: text(state, "at").unwrap_or_default(),
        trouble,
    })
}

impl OperationsService {
    pub(super) async fn show_integration(&self) -> Result<RunningIntegration, Refusal> {
        let state = self.router.state(&deployment::entity_id()).await.map_err(|error| to_refusal(&error))?;
        let notes = self.journal.notes().await.map_err(|error| store_refusal(&error))?;
        let mut running = deployment::read_notes(&notes);
        let applied_at = state.as_ref().and_then(|state| Timestamp::parse(&text(state, "at")?));
        if let Some(cluster) = &self.cluster
            && applied_at.is_none_or(|at| self.clock.now().since(at) > deployment::PATIENCE)
        {
            // By now, a node that is not up has failed and is not just restarting.
            running.retain(|node, _| cluster.members().get(&NodeId(node.as_str().into())).is_some());
        }
        let members = self.cluster.as_ref().map(|cluster| cluster.members());
        let members = members.iter().flat_map(|members| members.iter());
        let mut nodes: BTreeMap<_, _> = members.map(|member| (member.card.node.to_string(), None)).collect();
        nodes.extend(running.into_iter().map(|(node, running)| (node, Some(running.hash))));
        nodes.insert(self.host().node().to_string(), Some(self.config_hash.clone()));
        Ok(RunningIntegration {
            hash: self.config_hash.clone(),
            applied: state.as_ref().and_then(describe),
            nodes,
            environment: self.deployments.environment.clone(),
            has_policy: Some(self.deployments.has_policy()),
        })
    }

    pub(super) fn pack_files(&self, who: &Principal) -> Result<PackedFiles, Refusal> {
        self.rights.check(who, ActionKind::Manage, WHAT)?;
        Ok(PackedFiles { files: package::pack(&self.files).map_err(Refusal::Conflict)? })
    }

    pub(super) async fn apply_integration(
        &self,
        who: &Principal,
        ask: DeployRequest,
    ) -> Result<RunningIntegration, Refusal> {
        self.rights.check(who, ActionKind::Manage, WHAT)?;
        let state = self.load_deployment().await?;
        if self.load_rules(&state).await?.rights.has_deployment_policy() {
            return self.apply_under_policy(who, ask).await;
        }
        let reason = ask.reason().to_owned();
        let change = self.find_replacement(&state, ask).await?;
        if let Some(change) = &change {
            check_versions(&self.journal, &self.to_reader().read_new(&change.files)?.0, self.clock.now())
                .await?;
        } else if text(&state, "hash").is_none() {
            return Err(Refusal::Conflict(
                "each node runs the files of its own directory already".to_owned(),
            ));
        }
        self.record_deployment(&state, (&who.0, &reason, None), change).await?;
        self.show_integration().await
    }

    /// Answers with success only if the files were applied, which is what callers of `/v1/integration` take it for.
    async fn apply_under_policy(
        &self,
        who: &Principal,
        ask: DeployRequest,
    ) -> Result<RunningIntegration, Refusal> {
        if matches!(ask, DeployRequest::End { .. }) {
            let why =
                "the nodes' own files would bypass the policy for deployments; first apply files without one";
            return Err(Refusal::Forbidden(why.to_owned()));
        }
        let review = self.submit_deployment(who, ask).await?;
        match review.status {
            DeploymentStatus::Deployed => self.show_integration().await,
            DeploymentStatus::Checking => {
                Err(Refusal::Busy { what: "the files are still being checked".to_owned(), retry_after: 1 })
            }
            _ => Err(Refusal::Conflict(format!(
                "nothing was applied yet: it waits at /deployments/{}",
                review.id
            ))),
        }
    }

    /// Returns the state of `deployment/integration`, which is empty if nothing was ever applied.
    async fn load_deployment(&self) -> Result<State, Refusal> {
        self.load_deployed(DeploymentKind::Files).await
    }

    async fn load_deployed(&self, kind: DeploymentKind) -> Result<State, Refusal> {
        let entity = kind.entity_id();
        let mut state =
            self.router.state(&entity).await.map_err(|error| to_refusal(&error))?.unwrap_or_default();
        if state.seq == 0 {
            state.correlation_id = entity.to_string().into();
        }
        Ok(state)
    }

    /// Returns the files that a request names, unchecked, with those that they replace; `None` for the nodes' own.
    async fn find_replacement(
        &self,
        state: &State,
        ask: DeployRequest,
    ) -> Result<Option<Replacement>, Refusal> {
        let running = text(state, "hash").unwrap_or_else(|| self.config_hash.clone());
        // Under a policy, a node that was started with its own files is the only way to replace files that run nowhere.
        let is_overriding = self.deployments.is_overriding.load(Ordering::Relaxed);
        let files = match ask {
            DeployRequest::End { .. } => return Ok(None),
            DeployRequest::Undo { .. } => {
                let former = deployment::find_replaced(&self.journal, state).await;
                let former = former.map_err(|error| store_refusal(&error))?;
                former
                    .ok_or_else(|| Refusal::Conflict("nothing was applied that could be undone".to_owned()))?
            }
            DeployRequest::Apply { files, instead_of, .. }
                if instead_of == running || (is_overriding && instead_of == self.config_hash) =>
            {
                files
            }
            DeployRequest::Apply { instead_of, .. } => {
                return Err(Refusal::Conflict(format!(
                    "`{running}` runs now, not `{instead_of}`: somebody has applied another integration; look at what changes again"
                )));
            }
        };
        let unpacked = package::unpack(&files).map_err(Refusal::Malformed)?;
        if unpacked.contains_key(integration::edits::EDITS) {
            return Err(Refusal::Malformed(
                "edits from the console are no file of an integration".to_owned(),
            ));
        }
        let hash = integration::hash_files(&unpacked);
        if running == hash {
            return Err(Refusal::Conflict("these files run already".to_owned()));
        }
        // The current files, for a rollback. If nothing was applied yet, they are those of this node's directory.
        let former_files = match text(state, "files") {
            Some(files) => files,
            None => package::pack(&self.files).map_err(Refusal::Conflict)?,
        };
        Ok(Some(Replacement { hash, files, former_hash: running, former_files }))
    }

    /// Makes all nodes run the files of `change`, or their own if there is none. Refused if others were applied meanwhile.
    async fn record_deployment(
        &self,
        state: &State,
        (by, reason, approved_by): (&str, &str, Option<String>),
        change: Option<Replacement>,
    ) -> Result<(), Refusal> {
        let mut data =
            vec![("by", by.to_owned()), ("at", self.clock.now().to_string()), ("reason", reason.to_owned())];
        data.extend(approved_by.map(|names| ("approved_by", names)));
        let name = if change.is_some() { "deployment.apply" } else { "deployment.end" };
        // With the hash in the id, the second of two deployments at once is not taken for a repetition of the first.
        let id = change.as_ref().map_or_else(|| name.to_owned(), |change| format!("{name}:{}", change.hash));
        let kind = change.as_ref().map_or(DeploymentKind::Files, |change| DeploymentKind::of(&change.hash));
        if let Some(Replacement { hash, mut files, former_hash, mut former_files }) = change {
            // Edits were checked with the files in force, and outlast them.
            for packed in
                [&mut files, &mut former_files].into_iter().filter(|_| kind == DeploymentKind::Edits)
            {
                let edits = integration::edits::read(&package::unpack(packed).map_err(Refusal::Broken)?);
                *packed = package::pack(&integration::edits::write(&edits)).map_err(Refusal::Conflict)?;
            }
            data.extend([("hash", hash), ("files", files), ("instead_of", former_hash.clone())]);
            data.extend([("former_hash", former_hash), ("former_files", former_files)]);
        }
        let data = Value::map(data.into_iter().map(|(name, text)| (name, Value::from(text))));
        let command = Body::Command(Command { name: name.into(), data });
        if self.deliver(&kind.entity_id(), state, &id, command).await?.answer.verdict != Verdict::Applied {
            return Err(Refusal::Conflict(
                "another integration was applied meanwhile; look at `syncline config status`".to_owned(),
            ));
        }
        tracing::warn!(who = by, name, "integration of all nodes changed");
        Ok(())
    }
}

/// Runs work that would hold up the messages on a thread of the runtime.
async fn run_blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Refusal> + Send + 'static,
) -> Result<T, Refusal> {
    let done = tokio::task::spawn_blocking(work).await;
    done.map_err(|error| Refusal::Broken(format!("the check failed: {error}")))?
}

/// Refuses files with which stored instances could not continue: a changed process without a new version, or a renamed sender.
async fn check_versions(journal: &SharedJournal, new: &Integration, now: Timestamp) -> Result<(), Refusal> {
    check_senders(journal, &new.senders, now).await.map_err(|error| match error {
        syncline_journal::Error::Open(why) => Refusal::Conflict(why),
        other => store_refusal(&other),
    })?;
    let stored = journal.definitions().await.map_err(|error| store_refusal(&error))?;
    let changed = new.catalog.iter().filter_map(|process| {
        let found =
            new.catalog.match_stored(process, stored.get(&(process.name.to_string(), process.version))?);
        // After an undo, the store has later versions than any file.
        let taken = stored.keys().filter(|(kind, _)| **kind == *process.name).map(|(_, version)| *version);
        let next = 1 + taken.chain(new.catalog.newest(&process.name).map(|newest| newest.version)).max()?;
        matches!(found, VersionMatch::Changed(_)).then(|| {
            format!(
                "process `{}` has changed{}, and is still version {}: write `version: {next}` in {}",
                process.name,
                found.describe_cause(),
                process.version,
                process.place.file
            )
        })
    });
    let changed: Vec<String> = changed.collect();
    if changed.is_empty() {
        return Ok(());
    }
    Err(Refusal::Conflict(format!(
        "{}. Then apply again. You need no copy of the old file: the store keeps it for running records",
        changed.join("; ")
    )))
}
