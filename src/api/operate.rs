//! [`Operate`]: the operations behind the routes.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use syncline_base::blobs::BlobStream;
use syncline_model::builtin::blob::BlobRef;
use syncline_model::id::EntityId;
use syncline_model::time::Timestamp;

use super::{
    AcceptLossRequest, Board, ClockConfirmation, ClusterInfo, ConnectorInfo, DecideRequest, DecisionForm,
    DecisionKind, DecisionPreview, DecisionResult, DeployRequest, DriftReport, EntityInfo, EntitySummary,
    ExceptionInfo, ExceptionQuery, InterventionRequest, MessageOutcome, MigrationRequest, OperateActivity,
    OperateApprovals, OperateDifferences, OperateFigures, OperateInbox, OperateLinks, OverrideRequest,
    PackedFiles, Page, PauseRequest, Permission, PermissionRequest, Principal, ReconcileRequest,
    Reconciliation, RecordList, RecordOverview, RecordQuery, Refusal, RunningIntegration, SearchResults,
    SignInPage, SourceBalance, SourceDetails, StoreInfo, TimelineEntry, WatchReport,
};

/// The operations behind the API. The node implements them; `console` serves them.
#[async_trait]
pub trait Operate:
    OperateInbox
    + OperateApprovals
    + OperateActivity
    + OperateFigures
    + OperateLinks
    + OperateDifferences
    + super::OperateSync
{
    /// Returns the same operations, limited to the records that `who` may see; `None` if the rights hide nothing from them. A caller who is
    /// not known sees no records.
    fn as_seen_by(&self, who: Option<&Principal>) -> Option<Arc<dyn Operate>>;
    /// Returns an entity's current state, including every acknowledged message.
    async fn entity(&self, id: &EntityId) -> Result<EntityInfo, Refusal>;
    /// Opens the file with this hash, if a field of the entity refers to it and is not masked.
    async fn open_file(&self, id: &EntityId, hash: &str) -> Result<(BlobRef, BlobStream), Refusal>;
    /// Returns an entity with its path through the process and its counterparts in other systems.
    async fn overview(&self, id: &EntityId) -> Result<RecordOverview, Refusal>;
    /// Returns at most `limit` records of an entity, starting at `from` (the first is 1). Returns fewer if they are large; see `next`.
    async fn timeline(&self, id: &EntityId, from: u64, limit: usize) -> Result<Page<TimelineEntry>, Refusal>;
    /// Returns the same records as stored frames in base64, for programs that replay them. Nothing in them is masked.
    async fn records(&self, id: &EntityId, from: u64, limit: usize) -> Result<Page<String>, Refusal>;
    /// Lists the entities of a kind by key, starting after `after`.
    async fn entities(
        &self,
        kind: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Page<EntitySummary>, Refusal>;
    /// Lists records by process, state and age, the last changed first, with their total.
    async fn list(&self, query: &RecordQuery) -> Result<RecordList, Refusal>;
    /// Finds entities by a number, a name or an id, from the fields that their processes mark with `search: true`.
    async fn search(&self, text: &str, limit: usize) -> Result<SearchResults, Refusal>;
    /// Returns the ids of the entities with exactly this correlation id, business key, id in another system, id or key.
    async fn search_ids(&self, text: &str, limit: usize) -> Result<Page<String>, Refusal> {
        let found = self.search(text, limit).await?.items.into_iter();
        let exact = found.filter(|record| record.field.is_none());
        Ok(Page { items: exact.map(|record| record.id).collect(), next: None })
    }
    /// Lists open exceptions. Returns fewer than requested if they are large; see `next`.
    async fn exceptions(&self, query: &ExceptionQuery) -> Result<Page<ExceptionInfo>, Refusal>;
    /// Takes one of the choices that a hold offers.
    async fn decide(&self, who: &Principal, ask: DecideRequest) -> Result<MessageOutcome, Refusal>;
    /// Returns the actions that `who` may take on a record now, as choices.
    async fn list_actions(&self, _who: &Principal, _id: &EntityId) -> Result<DecisionForm, Refusal> {
        Ok(DecisionForm::default())
    }
    /// Takes an action of a record's page. The same request again does nothing.
    async fn take_action(&self, _who: &Principal, ask: DecideRequest) -> Result<MessageOutcome, Refusal> {
        Err(Refusal::NotFound(format!("{} has no actions", ask.id)))
    }
    /// Describes what a decision of the person `by` would do, and does nothing. `None` if it needs no confirmation.
    async fn preview(
        &self,
        _by: &str,
        _kind: DecisionKind,
        _ask: &DecideRequest,
    ) -> Result<Option<DecisionPreview>, Refusal> {
        Ok(None)
    }
    /// Returns the consequences of the decision that is the entity's record number `seq`.
    async fn follow_decision(&self, _id: &EntityId, _seq: u64) -> Result<DecisionResult, Refusal> {
        Ok(DecisionResult::default())
    }
    /// Returns a record as a business document; `None` if its process has no `page`.
    async fn load_document(&self, _id: &EntityId) -> Result<Option<crate::RecordDocument>, Refusal> {
        Ok(None)
    }
    /// Returns the money that an action of a record divides, and the records that can take a share.
    async fn load_allocation(
        &self,
        id: &EntityId,
        _query: &crate::AllocationQuery,
    ) -> Result<crate::AllocationScreen, Refusal> {
        Err(Refusal::NotFound(format!("{id} has no actions")))
    }
    /// Retries an exception.
    async fn retry(
        &self,
        who: &Principal,
        intervention: InterventionRequest,
    ) -> Result<MessageOutcome, Refusal>;
    /// Marks an exception as done.
    async fn resolve(
        &self,
        who: &Principal,
        intervention: InterventionRequest,
    ) -> Result<MessageOutcome, Refusal>;
    /// Moves an instance to another version of its process.
    async fn migrate(&self, who: &Principal, migration: MigrationRequest) -> Result<MessageOutcome, Refusal>;
    /// Checks whether `who` may perform an action, and explains why.
    async fn check_permission(&self, who: &Principal, ask: &PermissionRequest)
    -> Result<Permission, Refusal>;
    /// Removes from `exceptions` the choices that `who` may not take, so that pages do not offer them.
    async fn hide_forbidden_choices(&self, who: &Principal, exceptions: &mut [ExceptionInfo]);
    /// Returns what watch mode has found, with at most `limit` records for each kind of difference.
    async fn build_watch_report(&self, _limit: usize) -> Result<WatchReport, Refusal> {
        Ok(WatchReport::default())
    }
    /// Returns the ways in which messages differ from their schemas.
    async fn drift(&self) -> Result<DriftReport, Refusal>;
    /// Returns the answer of a view, given by name and version, to the parameters of a request.
    async fn read_view(
        &self,
        _who: &Principal,
        view: (&str, u32),
        _parameters: BTreeMap<String, String>,
    ) -> Result<syncline_model::value::Value, Refusal> {
        Err(Refusal::NotFound(format!("there is no view `{}`", view.0)))
    }
    /// Lists all sources.
    async fn sources(&self) -> Result<Page<SourceDetails>, Refusal>;
    /// Returns the message counts of each source.
    async fn balance(&self) -> Result<Page<SourceBalance>, Refusal>;
    /// Starts a reconciliation, and returns the ids of its runs.
    async fn reconcile(&self, who: &Principal, ask: ReconcileRequest) -> Result<Page<String>, Refusal>;
    /// Lists the newest reconciliation runs.
    async fn reconciliations(&self, limit: usize) -> Result<Page<Reconciliation>, Refusal>;
    /// Returns one run, however many are newer. `run` is the key of its entity, `reconcile/<run>`.
    async fn reconciliation(&self, run: &str) -> Result<Reconciliation, Refusal>;
    /// Lists all connectors.
    async fn connectors(&self) -> Result<Page<ConnectorInfo>, Refusal>;
    /// Lists all connectors, with the warnings about their systems.
    #[doc(hidden)]
    async fn list_systems(&self) -> Result<Page<crate::SystemStatus>, Refusal> {
        Ok(Page { items: self.connectors().await?.items.into_iter().map(Into::into).collect(), next: None })
    }
    /// Pauses a connector. Meanwhile its calls queue in the store.
    async fn pause(
        &self,
        who: &Principal,
        connector: &str,
        ask: &PauseRequest,
    ) -> Result<ConnectorInfo, Refusal>;
    /// Resumes a connector.
    async fn resume(&self, who: &Principal, connector: &str, reason: &str) -> Result<ConnectorInfo, Refusal>;
    /// Returns the address at which a person signs in to the system of a connector.
    async fn begin_sign_in(&self, who: &Principal, connector: &str) -> Result<SignInPage, Refusal>;
    /// Completes a sign-in with the parameters that the system sent back, and returns the system's name. Anybody may call it: a sign-in that
    /// was not begun here changes nothing.
    async fn finish_sign_in(&self, answer: &BTreeMap<String, String>) -> Result<String, Refusal>;
    /// Stores that a person has signed out, so that all nodes refuse the session until it would have ended anyway.
    async fn revoke_session(&self, id: &str, until: Timestamp) -> Result<(), Refusal>;
    /// Returns the counts of all processes, and their remaining error budgets.
    async fn board(&self) -> Result<Board, Refusal>;
    /// Returns the nodes that share the store.
    async fn cluster(&self) -> Result<ClusterInfo, Refusal>;
    /// Stores an admin's override for the cluster.
    async fn set_override(&self, who: &Principal, order: OverrideRequest) -> Result<ClusterInfo, Refusal>;
    /// Lets a suspect shard accept messages again, with the data that is left.
    async fn accept_data_loss(
        &self,
        who: &Principal,
        acceptance: AcceptLossRequest,
    ) -> Result<ClusterInfo, Refusal>;
    /// Returns the state of the store: its damage, and whether old data is deleted.
    async fn store(&self) -> Result<StoreInfo, Refusal>;
    /// Resumes the deletion of old data, after an admin has confirmed the date.
    async fn confirm_clock(
        &self,
        who: &Principal,
        confirmation: ClockConfirmation,
    ) -> Result<StoreInfo, Refusal>;
    /// Ends the checks of calls that follow a restore.
    async fn confirm_restore(
        &self,
        who: &Principal,
        confirmation: crate::RestoreConfirmation,
    ) -> Result<StoreInfo, Refusal>;
    /// Streams a consistent copy of the whole store, which `syncline store backup` makes a store of again.
    async fn backup(&self, who: &Principal) -> Result<Backup, Refusal>;
    /// Returns the operations that check and approve deployments, if there are any.
    fn deployments(&self) -> Option<&dyn crate::OperateDeployments> {
        None
    }
    /// Returns the descriptions of the interfaces of the integration that this node runs.
    async fn load_contracts(&self) -> Result<Arc<crate::Contracts>, Refusal> {
        Ok(Arc::default())
    }
    /// Returns the operations for finance, if there are any.
    fn finance(&self) -> Option<&dyn crate::OperateFinance> {
        None
    }
    /// Returns the operations of the importer, if there are any.
    #[doc(hidden)]
    fn imports(&self) -> Option<&dyn crate::OperateImports> {
        None
    }
    /// Returns the operations on lookup tables, if there are any.
    #[doc(hidden)]
    fn tables(&self) -> Option<&dyn crate::OperateTables> {
        None
    }
    /// Returns the operations about the calls of records, if there are any.
    #[doc(hidden)]
    fn calls(&self) -> Option<&dyn crate::OperateCalls> {
        None
    }
    /// Returns the operations that name records for people, if there are any.
    #[doc(hidden)]
    fn names(&self) -> Option<&dyn crate::OperateNames> {
        None
    }
    /// Returns the operations behind the home page and the cluster's page, if there are any.
    #[doc(hidden)]
    fn overviews(&self) -> Option<&dyn crate::OperateOverview> {
        None
    }
    /// Returns the operations for agents, if there are any.
    fn agents(&self) -> Option<&dyn crate::OperateAgents> {
        None
    }
    /// Returns the operations for engineers, if there are any.
    #[doc(hidden)]
    fn debugging(&self) -> Option<&dyn crate::OperateDebugging> {
        None
    }
    /// Returns the operations about the addresses and keys of systems, if there are any.
    #[doc(hidden)]
    fn connections(&self) -> Option<&dyn crate::OperateConnections> {
        None
    }
    /// Returns the operations that lead to a go-live, if there are any.
    #[doc(hidden)]
    fn first_run(&self) -> Option<&dyn crate::OperateFirstRun> {
        None
    }
    /// Returns the operations that erase and export a person, if the store is encrypted.
    fn privacy(&self) -> Option<&dyn crate::OperatePrivacy> {
        None
    }
    /// Returns which integration the nodes run.
    async fn integration(&self) -> Result<RunningIntegration, Refusal>;
    /// Returns the files of the integration that this node runs.
    async fn integration_files(&self, who: &Principal) -> Result<PackedFiles, Refusal>;
    /// Changes which integration all nodes run. They follow one after the other, after this returns.
    async fn deploy(&self, who: &Principal, ask: DeployRequest) -> Result<RunningIntegration, Refusal>;
    /// Returns an error with the reason if the node could not acknowledge a message now.
    async fn ready(&self) -> Result<(), String>;
    /// Returns the metrics in the text format of Prometheus.
    async fn metrics(&self) -> String;
    /// Returns the nodes that Prometheus should scrape, without asking the store.
    #[doc(hidden)]
    fn list_scrape_targets(&self) -> Result<Vec<crate::ScrapeTarget>, Refusal> {
        Err(Refusal::Conflict("this node is not part of a cluster".to_owned()))
    }
}

/// The parts of a backup, as they are made.
pub type Backup =
    futures::stream::BoxStream<'static, Result<bytes::Bytes, Box<dyn std::error::Error + Send + Sync>>>;
