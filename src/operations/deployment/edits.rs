//! Deploys the edits that people make in the console, and lets the records that waited for them go on.
//!
//! An edit is checked and approved as the files in force with the edit in them, and is then stored in `deployment/edits`.

use std::sync::Arc;
use std::time::Duration;

use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::rights::ActionKind;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_api::{
    ConsoleEdit, DeploymentReview, EditRequest, ExceptionInfo, ExceptionQuery, InterventionRequest,
    LayoutProposal, MappingOffer, Operate as _, Principal, Refusal,
};
use syncline_base::config::Role;
use syncline_integration::{edits, package};
use syncline_tasks::deployment::{DeploymentFollower, DeploymentKind, hash_edits};

use super::{Replacement, WHAT, text};
use crate::OperationsService;
use crate::finance::explain_read;

/// The operation by which a connector offers the values for a row that a table lacks.
const OFFER_ROW: &str = "offer_row";

/// For this long after an edit, a node that starts retries the exceptions that waited for it. An approval may take days.
const RESUMED_WITHIN: Duration = Duration::from_hours(24 * 90);

/// The pause while other nodes do not run the edits yet.
const PAUSE: Duration = Duration::from_millis(500);

/// Returns the words of an exception that name a table and the row that it lacks.
fn find_gap(summary: &str) -> Option<&str> {
    let summary = summary.strip_suffix(syncline_tasks::rollbacks::RESTORE_WARNING).unwrap_or(summary);
    summary.get(summary.find("tables/")?..).filter(|gap| gap.contains(".csv"))
}

fn read_edits(state: &State) -> Result<Vec<ConsoleEdit>, Refusal> {
    let files = text(state, "files").map(|packed| package::unpack(&packed)).transpose();
    Ok(edits::read(&files.map_err(Refusal::Broken)?.unwrap_or_default()))
}

impl OperationsService {
    pub(crate) async fn load_edits(&self) -> Result<Vec<ConsoleEdit>, Refusal> {
        read_edits(&self.load_deployed(DeploymentKind::Edits).await?)
    }

    async fn find_open_exception(&self, id: &str) -> Result<(EntityId, ExceptionInfo), Refusal> {
        let entity = EntityId::parse(id.rsplit_once('#').map_or(id, |(entity, _)| entity));
        let entity = entity.map_err(|error| Refusal::Malformed(error.to_string()))?;
        let open = self.entity(&entity).await?.exceptions.into_iter().find(|open| open.id == id);
        Ok((
            entity,
            open.ok_or_else(|| Refusal::NotFound(format!("{id} is not open: it has been dealt with")))?,
        ))
    }

    pub(crate) async fn find_mapping(&self, exception: &str) -> Result<Option<MappingOffer>, Refusal> {
        let (entity, open) = self.find_open_exception(exception).await?;
        let (Some(gap), Some(process)) =
            (find_gap(&open.summary), self.host().catalog().newest(entity.kind()))
        else {
            return Ok(None);
        };
        let input = Value::map([("text", Value::from(gap))]);
        for connector in self.dispatcher.list_offering(OFFER_ROW) {
            if process.effects.values().any(|effect| effect.connector == connector.name) {
                let read = self.dispatcher.read(&connector.name, OFFER_ROW, &input).await;
                let answer = read.map_err(|error| explain_read(&connector.title, error))?;
                if let Some(offer) = answer.get("offer").filter(|offer| !offer.is_null()) {
                    let wrong = |error| {
                        Refusal::Broken(format!("`{}.{OFFER_ROW}` gives no offer: {error}", connector.name))
                    };
                    return serde_json::from_str(&offer.to_json()).map(Some).map_err(wrong);
                }
            }
        }
        Ok(None)
    }

    async fn build_row(
        &self,
        who: &Principal,
        exception: &str,
        value: String,
    ) -> Result<ConsoleEdit, Refusal> {
        let (_, mut open) = self.find_open_exception(exception).await?;
        self.hide_forbidden(who, std::slice::from_mut(&mut open)).await;
        if let Some(why) = open.forbidden.get(ActionKind::Retry.word()) {
            return Err(Refusal::Forbidden(why.clone()));
        }
        let offer = self.find_mapping(exception).await?;
        let offer =
            offer.ok_or_else(|| Refusal::Conflict(format!("{exception} waits for no row of a table")))?;
        if !offer.choices.iter().any(|choice| choice.value == value) {
            return Err(Refusal::Malformed(format!(
                "`{value}` is not among the values that the system offers"
            )));
        }
        Ok(ConsoleEdit {
            file: format!("tables/{}.csv", offer.table),
            key: offer.key,
            cells: [(offer.column, value)].into(),
            answers: find_gap(&open.summary).unwrap_or_default().to_owned(),
            ..ConsoleEdit::default()
        })
    }

    fn build_layout(
        &self,
        who: &Principal,
        name: &str,
        layout: &LayoutProposal,
    ) -> Result<ConsoleEdit, Refusal> {
        for source in self.ingress.list_statement_sources() {
            self.rights.check(who, ActionKind::Send, &source.name)?;
        }
        let words =
            name.split(|letter: char| !letter.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
        let name = words.collect::<Vec<_>>().join("_").to_lowercase();
        if !(1..=60).contains(&name.len()) {
            return Err(Refusal::Malformed(
                "give the account a name of up to 60 letters and digits".to_owned(),
            ));
        }
        let questions = layout.list_questions();
        if !questions.is_empty() {
            return Err(Refusal::Malformed(format!(
                "the layout has open questions: {}",
                questions.join(" ")
            )));
        }
        Ok(ConsoleEdit {
            file: format!("banks/{name}.yaml"),
            text: layout.to_yaml(&name),
            ..ConsoleEdit::default()
        })
    }

    pub(crate) async fn deploy_edit(
        &self,
        who: &Principal,
        ask: EditRequest,
    ) -> Result<DeploymentReview, Refusal> {
        let rules = self.load_rules(&self.load_deployed(DeploymentKind::Files).await?).await?;
        let state = self.load_deployed(DeploymentKind::Edits).await?;
        let former = read_edits(&state)?;
        let mut all = former.clone();
        let added = match ask {
            EditRequest::Map { exception, value } => Ok(self.build_row(who, &exception, value).await?),
            EditRequest::Layout { name, layout } => Ok(self.build_layout(who, &name, &layout)?),
            EditRequest::Remove { at } => Err(at),
        };
        let reason = match added {
            Ok(edit) => {
                let before = edits::apply(&rules.files, &former);
                if edits::apply(&before, std::slice::from_ref(&edit)) == before {
                    return Err(Refusal::Conflict(format!(
                        "{} has this already, or lacks a column for it",
                        edit.file
                    )));
                }
                // The same request must give the same files while they are checked.
                let at = self.deployments.stamp_edit(&edit, self.clock.now());
                all.push(ConsoleEdit { by: who.0.clone(), at: at.to_string(), ..edit.clone() });
                edit.describe()
            }
            Err(_) if who.1.role < Role::Admin => {
                return Err(Refusal::Forbidden("only admins may take an edit back".to_owned()));
            }
            Err(at) => {
                self.rights.check(who, ActionKind::Manage, WHAT)?;
                let place = all.iter().position(|edit| edit.at == at);
                let place = place.ok_or_else(|| Refusal::NotFound(format!("no edit was made at `{at}`")))?;
                format!("taken back: {}", all.remove(place).describe())
            }
        };
        let pack = |list: &[ConsoleEdit]| {
            let mut files = (*rules.files).clone();
            files.extend(edits::write(list));
            package::pack(&files).map_err(Refusal::Conflict)
        };
        let change = Replacement {
            hash: hash_edits(&all),
            files: pack(&all)?,
            former_hash: hash_edits(&former),
            former_files: pack(&former)?,
        };
        // Both would replace the same list, so approving one would discard the other.
        if let Some(waiting) = self.find_other_edit(&change.hash).await? {
            return Err(Refusal::Conflict(format!(
                "another edit waits for approval, and must be decided first: {waiting}"
            )));
        }
        let draft = self.check_change(who, rules, change, (&reason, false)).await?;
        self.submit_draft(who, draft).await
    }

    /// Retries the exceptions that have waited for the edits that this node runs, once all nodes run them.
    pub async fn resume_edited(self: Arc<Self>, follower: Arc<DeploymentFollower>) {
        let now = self.clock.now();
        let is_recent =
            |edit: &&ConsoleEdit| Timestamp::parse(&edit.at).is_some_and(|at| now.since(at) < RESUMED_WITHIN);
        for edit in self.deployments.edits.iter().filter(is_recent).filter(|edit| !edit.answers.is_empty()) {
            while !follower.is_run_everywhere().await || self.retry_answered(edit, now).await.is_err() {
                tokio::time::sleep(PAUSE).await;
            }
        }
    }

    async fn retry_answered(&self, edit: &ConsoleEdit, started: Timestamp) -> Result<(), Refusal> {
        let who = Principal(format!("node {}", self.host().node()), Role::Admin.into());
        let mut query = ExceptionQuery { limit: Some(200), ..ExceptionQuery::default() };
        loop {
            let page = self.exceptions(&query).await?;
            for open in page.items.iter().filter(|open| find_gap(&open.summary) == Some(&edit.answers)) {
                // One that has opened since was not helped by the edit.
                if open.opened_at.as_deref().and_then(Timestamp::parse).is_some_and(|at| at <= started) {
                    let reason = format!("{} added {}", edit.by, edit.describe());
                    match self
                        .retry(
                            &who,
                            InterventionRequest {
                                id: open.id.clone(),
                                reason,
                                ..InterventionRequest::default()
                            },
                        )
                        .await
                    {
                        Err(busy @ Refusal::Busy { .. }) => return Err(busy),
                        Err(error) => {
                            tracing::warn!(%error, exception = open.id, "not retried after an edit");
                        }
                        Ok(_) => {}
                    }
                }
            }
            let Some(next) = page.next else { return Ok(()) };
            query.after = Some(next);
        }
    }
}
