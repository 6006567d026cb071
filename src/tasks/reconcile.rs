//! Reconciliation: starts runs on schedule, chooses the entities to read back next, and compares the results.
//!
//! A run is an entity of the built-in process `reconcile`. It survives crashes, makes its calls at low urgency, and is its own report.
//! This module sends it pages of entities, and processes each answer before the run gets it: see [`super::results`].

mod chosen;
mod compare;
mod view;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use syncline_actors::class::Latency;
use syncline_actors::decision::Effect;
use syncline_actors::entity::State;
use syncline_actors::envelope::{Body, Envelope, Event};
use syncline_actors::id::{EffectId, EntityId};
use syncline_actors::letter;
use syncline_actors::mask::Mask;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_base::clock::SharedClock;
use syncline_base::deliver::{Deliver as _, DeliverError, Priority};
use syncline_base::telemetry;
use syncline_connector::contract::{ConnectorDef, ReconcileRule};
use syncline_host::RECONCILE;
use syncline_ingress::cursor::PageLoopDetector;
use syncline_journal::{self as journal, JournalHead, SharedJournal};
use syncline_outbox::results::StoredResult;
use syncline_routing::Router;
use tokio::sync::watch;

pub use chosen::show_change;
use compare::Correction;

use crate::upkeep::ProblemWatch;
pub use view::to_api_reconciliation;

/// Time between two checks for runs that wait for a page.
const LOOK: Duration = Duration::from_millis(200);

/// Time between two searches for runs that were started on other nodes.
const SEARCH: Duration = Duration::from_secs(3);

/// A scheduled time that is older than this is skipped.
const LATE: Duration = Duration::from_hours(1);

/// Number of entities on a page.
const PAGE: usize = 50;

/// Number of newest runs that are checked in each search for unfinished ones.
const RUNS: usize = 100;

/// Number of newest runs that are checked at the start and every few minutes: more may have begun after an unfinished one.
const RUNS_ALL: usize = 20_000;

/// Searches between two such checks.
const SEARCHES: u64 = 100;

/// The retention time of the message ids of runs.
const REMEMBER_MS: u64 = 30 * 24 * 60 * 60 * 1000;

/// Keys contain this minus the start time, so that the newest runs sort first.
const END_OF_TIME_MS: i64 = 9_999_999_999_999;

/// One kind of entity to reconcile with one system.
#[derive(Debug, Clone)]
pub struct ReconcilePlan {
    pub system: Arc<str>,
    /// The team responsible for the system.
    pub owner: Arc<str>,
    pub(crate) how: Arc<ReconcileRule>,
}

impl ReconcilePlan {
    /// Returns the id of the run that starts at `at`, for the entities bound to `region`, or for those not bound to any.
    fn run_id(&self, at: Timestamp, region: Option<&str>) -> Result<EntityId, DeliverError> {
        let run = END_OF_TIME_MS.saturating_sub(at.0);
        let key = format!("{}{run:013}:{}:{}", region_prefix(region), self.system, self.how.kind.value);
        Ok(EntityId::new(RECONCILE, &key)?)
    }

    /// Builds the data of the message that starts a run.
    fn build_start_data(&self, by: &str, dry_run: bool) -> [(&'static str, Value); 7] {
        let list = self.how.list.as_ref().map_or("", |list| list.call.value.as_str());
        [
            ("system", Value::from(&*self.system)),
            ("kind", Value::from(&*self.how.kind.value)),
            ("read", Value::from(&*self.how.read.value)),
            ("list", Value::from(list)),
            ("owner", Value::from(&*self.owner)),
            ("by", Value::from(by)),
            ("dry_run", Value::Bool(dry_run)),
        ]
    }
}

/// Returns the prefix of keys that are bound to a region.
fn region_prefix(region: Option<&str>) -> String {
    region.map_or_else(String::new, |region| format!("@{region}:"))
}

/// Starts runs, sends them pages, and compares records.
#[derive(Debug)]
pub struct Reconciler {
    router: Router,
    journal: SharedJournal,
    clock: SharedClock,
    plans: Vec<ReconcilePlan>,
    /// Fields that runs only store masked.
    mask: Mask,
    /// The cursors that runs have passed in the systems' lists.
    trails: PageLoopDetector,
}

impl Reconciler {
    pub fn new(
        router: &Router,
        journal: &SharedJournal,
        clock: &SharedClock,
        plans: Vec<ReconcilePlan>,
    ) -> Self {
        let mask = router.host().catalog().mask();
        Self {
            router: router.clone(),
            journal: journal.clone(),
            clock: clock.clone(),
            plans,
            mask,
            trails: PageLoopDetector::default(),
        }
    }

    /// Lists the reconciliation rules of `connectors`.
    pub fn list_plans<'c>(connectors: impl IntoIterator<Item = &'c ConnectorDef>) -> Vec<ReconcilePlan> {
        let of = |connector: &'c ConnectorDef| {
            connector.reconcile.iter().map(|how| ReconcilePlan {
                system: connector.name.clone(),
                owner: connector.owner.team.clone(),
                how: how.clone(),
            })
        };
        connectors.into_iter().flat_map(of).collect()
    }

    /// Lists the possible reconciliations, as `process in system`.
    pub fn describe_plans(&self) -> Vec<String> {
        self.plans.iter().map(|plan| format!("{} in {}", plan.how.kind.value, plan.system)).collect()
    }

    /// Starts a run for each requested pair of system and kind. Returns the ids of the runs.
    pub async fn start_runs(
        &self,
        system: Option<&str>,
        kind: Option<&str>,
        dry_run: bool,
        by: &str,
    ) -> Result<Vec<EntityId>, DeliverError> {
        let now = self.clock.now();
        let mut begun = Vec::new();
        for plan in &self.plans {
            let wanted = system.is_none_or(|system| system == &*plan.system)
                && kind.is_none_or(|kind| kind == plan.how.kind.value);
            if !wanted {
                continue;
            }
            for region in self.regions() {
                begun.push(self.start_run(plan, now, region, dry_run, by).await?);
            }
        }
        Ok(begun)
    }

    /// Returns the groups of entities that have their own runs: those of each region, whose runs are journaled there too, and those not
    /// bound to a region (`None`).
    fn regions(&self) -> impl Iterator<Item = Option<&str>> {
        [None].into_iter().chain(self.router.regions().names().map(Some))
    }

    async fn start_run(
        &self,
        plan: &ReconcilePlan,
        at: Timestamp,
        region: Option<&str>,
        dry_run: bool,
        by: &str,
    ) -> Result<EntityId, DeliverError> {
        let run = plan.run_id(at, region)?;
        let data = Value::map(plan.build_start_data(by, dry_run));
        self.send(&run, "reconcile.begin", "begin".to_owned(), data).await?;
        Ok(run)
    }

    async fn send(&self, run: &EntityId, name: &str, id: String, data: Value) -> Result<(), DeliverError> {
        let body = Body::Event(Event { name: name.into(), data });
        let envelope = Envelope::from_schedule(run.clone(), id, body, self.clock.now());
        let envelope = Envelope { remember_ms: Some(REMEMBER_MS), ..envelope };
        self.router.deliver(envelope, Priority::Inside(Latency::Batch)).await.map(drop)
    }

    /// Starts runs on schedule and sends them pages, until `stopping`.
    pub async fn run(self: Arc<Self>, mut stopping: watch::Receiver<bool>) {
        if self.plans.is_empty() {
            return;
        }
        let (mut started, mut active, mut search_at) = (LastStartTimes::new(), BTreeSet::new(), Timestamp(0));
        let mut searches = 0_u64;
        let mut watch = ProblemWatch::new(&self.journal, &self.router, &self.clock, "reconciliation");
        loop {
            let now = self.clock.now();
            self.start_due(&mut started, now).await;
            if now >= search_at {
                search_at = now.plus(SEARCH);
                let depth = if searches.is_multiple_of(SEARCHES) { RUNS_ALL } else { RUNS };
                active.extend(self.list_active(depth).await);
                searches += 1;
            }
            let (mut over, mut failure) = (Vec::new(), None);
            for run in &active {
                match self.send_page(run).await {
                    Ok(true) => {}
                    Ok(false) => over.push(run.clone()),
                    Err(error) => failure = Some(format!("{run}: {error}")),
                }
            }
            watch.follow_job("A reconciliation", failure).await;
            for run in over {
                active.remove(&run);
            }
            let pause = if active.is_empty() { LOOK * 5 } else { LOOK };
            tokio::select! {
                _ = stopping.wait_for(|stop| *stop) => return,
                () = tokio::time::sleep(pause) => {}
            }
        }
    }

    /// Starts the runs that are due and belong to this node. Starting one twice has no effect.
    async fn start_due(&self, started: &mut LastStartTimes, now: Timestamp) {
        for (place, plan) in self.plans.iter().enumerate() {
            let Some(turn) = plan.how.schedule.as_ref().map(|schedule| schedule.last(now)) else { continue };
            if now.since(turn) > LATE {
                continue;
            }
            for region in self.regions() {
                let of = (place, region.map(str::to_owned));
                let Ok(run) = plan.run_id(turn, region) else { continue };
                if started.get(&of) == Some(&turn) || self.router.host().epoch(run.shard()).is_none() {
                    continue;
                }
                match self.start_run(plan, turn, region, false, "schedule").await {
                    Ok(_) => drop(started.insert(of, turn)),
                    Err(error) => tracing::debug!(%run, %error, "run not started; trying again"),
                }
            }
        }
    }

    /// Lists the unfinished runs that this node holds, among the newest ones.
    async fn list_active(&self, depth: usize) -> Vec<EntityId> {
        let newest = self.load_newest(depth).await.unwrap_or_default();
        let here = |run: &EntityId| self.router.host().epoch(run.shard()).is_some();
        let runs = newest.into_iter().filter(|head| !head.ended && &*head.status != "drifted");
        runs.map(|head| head.entity).filter(here).collect()
    }

    /// Returns the newest runs of each region, and of unbound entities.
    async fn load_newest(&self, limit: usize) -> Result<Vec<JournalHead>, journal::Error> {
        let mut newest = Vec::new();
        for region in self.regions() {
            let after = region.map(|_| region_prefix(region));
            let heads = self.journal.heads(RECONCILE, after.as_deref(), limit).await?;
            newest.extend(heads.into_iter().filter(|head| head.entity.region() == region));
        }
        Ok(newest)
    }

    /// Returns the newest runs, newest first.
    pub async fn list_runs(&self, limit: usize) -> Result<Vec<EntityId>, journal::Error> {
        let mut runs: Vec<_> = self.load_newest(limit).await?.into_iter().map(|head| head.entity).collect();
        runs.sort_by(|one, other| key_without_region(one).cmp(key_without_region(other)));
        runs.truncate(limit);
        Ok(runs)
    }

    /// Returns the plan of a run.
    fn find_run_plan(&self, run: &EntityId) -> Option<&ReconcilePlan> {
        let (_, of) = key_without_region(run).split_once(':')?;
        let (system, kind) = of.split_once(':')?;
        self.plans.iter().find(|plan| *plan.system == *system && plan.how.kind.value == kind)
    }

    /// Sends the next page to a run that waits for it. Returns false if the run needs no more of them from this node.
    async fn send_page(&self, run: &EntityId) -> Result<bool, DeliverError> {
        if self.router.host().epoch(run.shard()).is_none() {
            return Ok(false);
        }
        let Some(state) = self.router.state(run).await?.filter(|state| state.ending.is_none()) else {
            return Ok(false);
        };
        match &*state.status {
            "paging" => {}
            "new" | "reading" => return Ok(true),
            _ => return Ok(false),
        }
        let Some(plan) = self.find_run_plan(run) else { return Ok(false) };
        let only = state.field("only").and_then(Value::as_list).unwrap_or_default();
        if !only.is_empty() {
            return self.send_chosen(run, &state, plan, only).await;
        }
        let after = state.field("after").map_or_default(Value::to_plain_text);
        let dry_run = state.field("dry_run").and_then(Value::as_bool).unwrap_or(true);
        let kind = plan.how.kind.value.as_str();
        // The keys of a region's entities are adjacent, so a run of a region starts with the first and ends after the last of them.
        let region = run.region();
        let from = if after.is_empty() { region_prefix(region) } else { after.clone() };
        let from = (!from.is_empty()).then_some(from.as_str());
        let heads = self
            .journal
            .heads(kind, from, PAGE)
            .await
            .map_err(|error| DeliverError::Unavailable(error.to_string()))?;
        let last = heads.last().map(|head| &head.entity).filter(|last| last.region() == region);
        let other = heads.last().and_then(|head| head.entity.region()).filter(|other| Some(*other) != region);
        let done = heads.len() < PAGE || (region.is_some() && last.is_none());
        let next = match (last, other) {
            (Some(last), _) => last.key().to_owned(),
            // Skip all entities of another region at once, and store none of their keys: `;` comes after `:`.
            (None, Some(other)) if region.is_none() => format!("@{other};"),
            (None, _) => after.clone(),
        };
        let is_corrected = plan.how.applies && !dry_run;
        let correction = if is_corrected { Correction::ByOwner } else { Correction::None };
        let (mut items, mut skipped) = (Vec::new(), 0_i64);
        let own: Vec<_> = heads.iter().filter(|head| head.entity.region() == region).collect();
        let loads: Vec<_> = own.iter().map(|head| self.router.state(&head.entity)).collect();
        for (head, state) in own.into_iter().zip(try_join_all(loads).await?) {
            let state = state.filter(State::has_begun);
            match state.and_then(|state| compare::read_input(&plan.how, &head.entity, &state)) {
                Some(input) => items.push(compare::to_item(&input, head.entity.key(), correction)),
                None => skipped += 1,
            }
        }
        let data = Value::map([
            ("items", Value::list(items)),
            ("after", Value::from(next)),
            ("done", Value::Bool(done)),
            ("skipped", Value::Int(skipped)),
        ]);
        self.send(run, "reconcile.page", format!("page:{}:{after}", state.seq), data).await.map(|()| true)
    }

    /// Processes a record that was read back, or a page of a system's list, for a run.
    pub async fn store(&self, run: &EntityId, effect: &Effect, result: &Value) -> StoredResult {
        let Some(plan) = self.find_run_plan(run) else {
            return StoredResult::Unusable("the connector no longer defines this reconciliation".to_owned());
        };
        let stored = match &*effect.name {
            "read" => self.compare_record(run, plan, effect, result).await,
            "list" => self.find_unknown(run, plan, &effect.input, result).await,
            _ => return StoredResult::Replaced(result.clone()),
        };
        stored.unwrap_or_else(|error| match error {
            ReadBackError::Later(why) => StoredResult::Later(why),
            ReadBackError::Unusable(why) => StoredResult::Unusable(why),
        })
    }

    async fn compare_record(
        &self,
        run: &EntityId,
        plan: &ReconcilePlan,
        effect: &Effect,
        result: &Value,
    ) -> Result<StoredResult, ReadBackError> {
        let (key, correction) = compare::parse_item(&effect.input);
        let kind = &plan.how.kind.value;
        let entity = EntityId::new(kind, &key).map_err(|error| ReadBackError::Unusable(error.to_string()))?;
        let state = self.router.state(&entity).await.map_err(retry_later)?.unwrap_or_default();
        let found = compare::compare((&*plan.system, &*plan.how), &entity, &state, result, correction)
            .map_err(ReadBackError::Unusable)?;
        telemetry::count_reconciled(&plan.system, kind, found.class.word());
        let may_correct =
            correction.is_wanted() && self.is_as_seen(run, &key, &found).await.map_err(retry_later)?;
        let mut taken = false;
        if let Some(data) = found.take.clone().filter(|_| may_correct) {
            taken = self.correct_entity((run, effect.id), plan, &entity, data).await?;
        }
        let repair = found.repair.clone().filter(|_| may_correct);
        Ok(StoredResult::Replaced(found.to_report(&key, &self.mask, repair, taken)))
    }

    /// Sends an entity the value of a field that the system owns. Returns true if the entity accepted it.
    async fn correct_entity(
        &self,
        (run, read): (&EntityId, EffectId),
        plan: &ReconcilePlan,
        entity: &EntityId,
        data: Value,
    ) -> Result<bool, ReadBackError> {
        let Some(take) = &plan.how.take else { return Ok(false) };
        let envelope = Envelope {
            // The message comes from the run on the system's behalf; the system did not send it.
            id: letter::message_id(run, read).into(),
            source: plan.system.clone(),
            subject: entity.clone(),
            correlation_id: run.to_string().into(),
            causation_id: Some(run.to_string().into()),
            traceparent: None,
            time: None,
            at: self.clock.now(),
            remember_ms: Some(REMEMBER_MS),
            body: Body::Event(Event { name: take.event.value.as_str().into(), data }),
            evidence: None,
        };
        let reply =
            self.router.deliver(envelope, Priority::Inside(Latency::Batch)).await.map_err(retry_later)?;
        Ok(reply.answer.verdict == syncline_actors::decision::Verdict::Applied)
    }

    /// Finds records of the system that have no entity.
    async fn find_unknown(
        &self,
        run: &EntityId,
        plan: &ReconcilePlan,
        input: &Value,
        result: &Value,
    ) -> Result<StoredResult, ReadBackError> {
        let Some(list) = &plan.how.list else {
            return Err(ReadBackError::Unusable(
                "the connector no longer defines how to list records".to_owned(),
            ));
        };
        let cursor = input.get("cursor").cloned().unwrap_or_default();
        let (keys, next) = compare::read_page(list, &cursor, result).map_err(ReadBackError::Unusable)?;
        // If pages start with the record at the cursor, the last page has only that record.
        let is_last = keys.len() < 2;
        let mut unknown = Vec::new();
        for key in keys {
            let entity = EntityId::new(&plan.how.kind.value, &key).ok();
            if entity.as_ref().and_then(EntityId::region) != run.region() {
                continue; // The run of its region reports it.
            }
            let known = match entity {
                Some(entity) => self
                    .router
                    .state(&entity)
                    .await
                    .map_err(retry_later)?
                    .is_some_and(|state| state.has_begun()),
                None => false,
            };
            if !known {
                telemetry::count_reconciled(&plan.system, &plan.how.kind.value, "unknown");
                unknown.push(Value::map([("key", Value::from(key)), ("class", Value::from("unknown"))]));
            }
        }
        let more = next.as_ref().is_some_and(|next| *next != cursor || !is_last);
        if let Some(next) = next.as_ref().filter(|_| more)
            && (*next == cursor || self.trails.detect_loop(&run.to_string(), &cursor, next))
        {
            self.trails.end(&run.to_string());
            let what = &list.call.value;
            return Err(ReadBackError::Unusable(format!(
                "the next page of `{what}` was read before, so not all records were seen; `cursor` must be null after the last page"
            )));
        }
        if !more {
            self.trails.end(&run.to_string());
        }
        Ok(StoredResult::Replaced(Value::map([
            ("cursor", next.unwrap_or_default()),
            ("more", Value::Bool(more)),
            ("unknown", Value::Int(i64::try_from(unknown.len()).unwrap_or(i64::MAX))),
            ("drift", Value::list(unknown)),
        ])))
    }
}

/// The last scheduled time that was started, by plan and region.
type LastStartTimes = BTreeMap<(usize, Option<String>), Timestamp>;

/// Returns the key of a run without its region.
fn key_without_region(run: &EntityId) -> &str {
    match run.region() {
        Some(region) => &run.key()[region.len() + 2..],
        None => run.key(),
    }
}

/// An error in processing data read back from a system.
enum ReadBackError {
    Later(String),
    Unusable(String),
}

#[expect(clippy::needless_pass_by_value, reason = "it stands in `map_err`")]
fn retry_later(error: DeliverError) -> ReadBackError {
    ReadBackError::Later(error.to_string())
}
