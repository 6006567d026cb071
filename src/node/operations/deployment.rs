//! Deploys an integration to all nodes on an admin's request.

use std::collections::BTreeMap;

use syncline_actors::entity::State;
use syncline_actors::envelope::{Body, Command};
use syncline_actors::id::NodeId;
use syncline_actors::rights::ActionKind;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_api::{AppliedIntegration, DeployRequest, PackedFiles, Principal, Refusal, RunningIntegration};
use syncline_integration::{self as integration, Integration, package};

use super::{OperationsService, store_refusal, to_refusal};
use crate::tasks::deployment;

/// The name of this action's subject in `rights`.
const WHAT: &str = "integration";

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
        let entity = deployment::entity_id();
        let state = self.router.state(&entity).await.map_err(|error| to_refusal(&error))?;
        let mut state = state.unwrap_or_default();
        if state.seq == 0 {
            state.correlation_id = entity.to_string().into();
        }
        let (by, at) = (who.0.clone(), self.clock.now().to_string());
        let mut data =
            vec![("by", Value::from(by)), ("at", at.into()), ("reason", Value::from(ask.reason()))];
        let name = match ask {
            DeployRequest::End { .. } if text(&state, "hash").is_none() => {
                let why = "each node runs the files of its own directory already";
                return Err(Refusal::Conflict(why.to_owned()));
            }
            DeployRequest::End { .. } => "deployment.end",
            DeployRequest::Undo { .. } => {
                let former = deployment::find_replaced(&self.journal, &state).await;
                let former = former.map_err(|error| store_refusal(&error))?.zip(text(&state, "hash"));
                let Some((files, hash)) = former else {
                    return Err(Refusal::Conflict("nothing was applied that could be undone".to_owned()));
                };
                data.extend(self.prepare(&state, &files, hash).await?);
                "deployment.apply"
            }
            DeployRequest::Apply { files, instead_of, .. } => {
                data.extend(self.prepare(&state, &files, instead_of).await?);
                "deployment.apply"
            }
        };
        let command = Body::Command(Command { name: name.into(), data: Value::map(data) });
        let reply = self.deliver(&entity, &state, name, command).await?;
        let outcome = reply.to_outcome(&entity);
        if outcome.verdict != "applied" {
            return Err(Refusal::Conflict(
                "another integration was applied meanwhile; look at `syncline config status`".to_owned(),
            ));
        }
        tracing::warn!(who = who.0, name, "integration of all nodes changed");
        self.show_integration().await
    }

    /// Checks files, and returns the data of the command that applies them.
    async fn prepare(
        &self,
        state: &State,
        packed: &str,
        instead_of: String,
    ) -> Result<[(&'static str, Value); 5], Refusal> {
        let files = package::unpack(packed).map_err(Refusal::Malformed)?;
        let read = integration::read_with(&files, "", self.protocols);
        let rendered = read.problems.render(&read.texts);
        let Some(new) = read.integration else {
            return Err(Refusal::Malformed(format!("the integration has mistakes:\n\n{rendered}")));
        };
        let running = text(state, "hash").unwrap_or_else(|| self.config_hash.clone());
        if running != instead_of {
            return Err(Refusal::Conflict(format!(
                "`{running}` runs now, not `{instead_of}`: somebody has applied another integration; look at what changes again"
            )));
        }
        if running == new.hash {
            return Err(Refusal::Conflict("these files run already".to_owned()));
        }
        self.check_versions(&new).await?;
        // The current files, for a rollback. If nothing was applied yet, they are those of this node's directory.
        let former = match text(state, "files") {
            Some(files) => files,
            None => package::pack(&self.files).map_err(Refusal::Conflict)?,
        };
        Ok([
            ("hash", Value::from(new.hash)),
            ("files", Value::from(packed)),
            ("instead_of", Value::from(instead_of)),
            ("former_hash", Value::from(running)),
            ("former_files", Value::from(former)),
        ])
    }

    /// Refuses a process that has changed without a new version: its instances could not continue.
    async fn check_versions(&self, new: &Integration) -> Result<(), Refusal> {
        let stored = self.journal.definitions().await.map_err(|error| store_refusal(&error))?;
        let changed = new.catalog.iter().find(|process| {
            let known = stored.get(&(process.name.to_string(), process.version));
            known.is_some_and(|text| *text != *process.text)
        });
        let Some(process) = changed else { return Ok(()) };
        Err(Refusal::Conflict(format!(
            "process `{}` has changed, and is still version {}: write `version: {}`",
            process.name,
            process.version,
            process.version + 1
        )))
    }
}
