//! The tie-out in a node: starts runs daily and on request, stores their pages, and compares them.
//!
//! A run is an entity of the built-in process `tie_out_run`, so it survives crashes, and its calls keep the connectors' limits. The node
//! that holds it does the rest, and another one repeats that if it dies.

mod facts;
mod months;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use syncline_actors::blob::{Blob, BlobRef};
use syncline_actors::class::Latency;
use syncline_actors::decision::Verdict;
use syncline_actors::entity::State;
use syncline_actors::envelope::{Body, Envelope, Event};
use syncline_actors::id::{EntityId, IdError};
use syncline_actors::outbox::OutboxRow;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_base::blobs::{BlobError, BlobStore};
use syncline_base::clock::SharedClock;
use syncline_base::deliver::{Deliver as _, DeliverError, Priority};
use syncline_books::{BookMonth, ReadingPeriod, TieOutPlan, compare, conceal_customers};
use syncline_ingress::cursor::PageLoopDetector;
use syncline_journal::SharedJournal;
use syncline_model::builtin::TIE_OUT_RUN;
use syncline_outbox::results::StoredResult;
use syncline_routing::{Router, blobs};
use tokio::sync::watch;

use crate::sync::read_text;

use crate::upkeep::ProblemWatch;

/// Time between two looks at a run.
const LOOK: Duration = Duration::from_secs(1);

/// Time after a comparison that has failed, which may have read much.
const LOOK_AGAIN: Duration = Duration::from_secs(15);

/// The retention time of message ids.
const REMEMBER_MS: u64 = 30 * 24 * 60 * 60 * 1000;

/// Maximum number of findings in a stored report, and of documents in each.
const FINDINGS_MAX: usize = 2_000;

/// Maximum age of the whole reading of the ledger that readings of its changes build on, and their number.
const WHOLE_WITHIN: Duration = Duration::from_hours(7 * 24);
const READINGS_MAX: usize = 20;

/// The reason why a step of a tie-out was not made. It can be tried again.
#[derive(Debug, thiserror::Error)]
pub enum TieOutError {
    #[error(transparent)]
    Deliver(#[from] DeliverError),
    #[error(transparent)]
    Store(#[from] syncline_journal::Error),
    #[error(transparent)]
    File(#[from] BlobError),
    #[error(transparent)]
    Id(#[from] IdError),
    #[error("{0}")]
    Broken(String),
}

/// Runs the tie-outs of all companies, and keeps their results.
#[derive(Debug)]
pub struct TieOutRunner {
    router: Router,
    journal: SharedJournal,
    blobs: BlobStore,
    clock: SharedClock,
    pub plans: Vec<TieOutPlan>,
    /// The address of each connector, for links.
    addresses: BTreeMap<String, String>,
    trails: PageLoopDetector,
}

/// Joins a name with the company's name and region, if it has them.
fn qualify(name: &str, plan: &TieOutPlan) -> String {
    let region = plan.region.as_ref().map_or_default(|region| format!("@{region}:"));
    if plan.company.is_empty() { region + name } else { format!("{region}{name}:{}", plan.company) }
}

fn locate_run(plan: &TieOutPlan) -> Result<EntityId, IdError> {
    EntityId::new(TIE_OUT_RUN, &qualify("books", plan))
}

/// Returns the items of a list field.
fn read_list<'s>(state: &'s State, field: &str) -> &'s [Value] {
    state.field(field).and_then(Value::as_list).unwrap_or_default()
}

fn read_months(state: &State, field: &str) -> Vec<BookMonth> {
    let mut months: Vec<_> =
        read_list(state, field).iter().filter_map(|month| BookMonth::parse(month.as_text()?)).collect();
    months.sort_unstable();
    months
}

fn read_began(reading: &Value) -> Option<Timestamp> {
    Timestamp::parse(reading.get("began")?.as_text()?)
}

/// Returns the earlier readings of the ledger that a run with this request can build on.
fn list_usable_readings<'s>(run: &'s State, request: &Value, now: Timestamp) -> &'s [Value] {
    let readings = read_list(run, "readings");
    let is_same = |name: &&str| run.field("request").and_then(|last| last.get(name)) == request.get(name);
    let is_recent = readings.first().and_then(read_began).is_some_and(|at| now.since(at) < WHOLE_WITHIN);
    let is_usable =
        is_recent && readings.len() < READINGS_MAX && ["from", "until", "zone"].iter().all(is_same);
    if is_usable { readings } else { &[] }
}

fn write_months(months: &[BookMonth]) -> Value {
    Value::list(months.iter().map(|month| Value::from(month.to_string())))
}

impl TieOutRunner {
    pub fn new(
        router: &Router,
        journal: &SharedJournal,
        clock: &SharedClock,
        plans: Vec<TieOutPlan>,
        addresses: BTreeMap<String, String>,
    ) -> Self {
        let (blobs, trails) = (blobs::open(router, clock), PageLoopDetector::default());
        Self {
            router: router.clone(),
            journal: journal.clone(),
            blobs,
            clock: clock.clone(),
            plans,
            addresses,
            trails,
        }
    }

    /// Works for the runs that this node holds, until `stopping`.
    pub async fn run(self: Arc<Self>, mut stopping: watch::Receiver<bool>) {
        let started_at = self.clock.now();
        let work: Vec<_> = self.plans.iter().map(|plan| self.keep_running(plan, started_at)).collect();
        tokio::select! {
            _ = stopping.wait_for(|stop| *stop) => {}
            _ = futures::future::join_all(work) => {}
        }
    }

    async fn keep_running(&self, plan: &TieOutPlan, started_at: Timestamp) {
        let name = format!("tie-out:{}", plan.company);
        let mut watch = ProblemWatch::new(&self.journal, &self.router, &self.clock, &name);
        loop {
            let failure = Box::pin(self.advance(plan, started_at)).await.err().map(|error| error.to_string());
            if let Some(error) = &failure {
                tracing::warn!(company = plan.company, error, "tie-out interrupted; trying again");
            }
            let pause = if failure.is_none() { LOOK } else { LOOK_AGAIN };
            watch.follow_job("The tie-out", failure).await;
            tokio::time::sleep(pause).await;
        }
    }

    /// Asks for a run that compares these months. If one is under way, it follows that one.
    pub async fn request(
        &self,
        plan: &TieOutPlan,
        months: &[BookMonth],
        by: &str,
    ) -> Result<(), TieOutError> {
        let id = format!("wanted:{}:{:x}", self.clock.now().0, syncline_base::clock::seed());
        self.send(
            &locate_run(plan)?,
            "tie_out.wanted",
            id,
            Value::map([("months", write_months(months)), ("by", by.into())]),
        )
        .await
    }

    /// Returns the state of the company's run if that is for this month, or is followed by one that is.
    pub async fn load_progress(
        &self,
        plan: &TieOutPlan,
        month: BookMonth,
    ) -> Result<Option<State>, TieOutError> {
        let run = self.load(&locate_run(plan)?).await?;
        let is_running = &*run.status != "idle" && read_months(&run, "months").contains(&month);
        Ok((is_running || read_months(&run, "wanted").contains(&month)).then_some(run))
    }

    async fn advance(&self, plan: &TieOutPlan, started_at: Timestamp) -> Result<(), TieOutError> {
        let id = locate_run(plan)?;
        if self.router.host().epoch(id.shard()).is_none() {
            return Ok(());
        }
        let (run, now) = (self.load(&id).await?, self.clock.now());
        if &*run.status == "comparing" {
            let ending = Value::map([("ledger", self.finish(plan, &run).await?.into())]);
            return self
                .send(&id, "tie_out.done", format!("done:{}", read_text(&run, "began")), ending)
                .await;
        }
        // A turn that was missed is made up for, unless there has never been a run.
        let since = if run.has_begun() { run.began_at } else { started_at };
        if let Some(turn) = plan
            .find_last_turn(now)
            .filter(|turn| *turn > since && run.field("turn").and_then(Value::as_int) < Some(turn.0))
        {
            let month = plan.find_month(turn);
            let data = Value::map([
                ("months", write_months(&[month.plus(-1), month])),
                ("by", "schedule".into()),
                ("turn", Value::Int(turn.0)),
            ]);
            return self.send(&id, "tie_out.wanted", format!("daily:{}", turn.0), data).await;
        }
        let months = read_months(&run, "wanted");
        let (Some(first), Some(last), "idle") = (months.first(), months.last(), &*run.status) else {
            return Ok(());
        };
        let systems =
            plan.systems.iter().filter(|system| system.is_readable).map(|system| Value::from(&*system.name));
        let mut request = plan.build_request(&plan.choose_period(*first, *last, now), Value::Null);
        let earlier = list_usable_readings(&run, &request, now);
        if let Some(began) = earlier.last().and_then(read_began) {
            request.set_path("since", plan.choose_since(began).to_string().into());
        }
        let data = Value::map([
            ("months", write_months(&months)),
            ("began", now.to_string().into()),
            ("request", request),
            ("systems", Value::list(systems)),
            ("readings", Value::list(earlier.iter().cloned())),
        ]);
        self.send(&id, "tie_out.begin", format!("begin:{}", run.seq), data).await
    }

    /// Compares what a run has read, and stores the report of each of its months. Returns the `ledger` of `tie_out.done`.
    async fn finish(&self, plan: &TieOutPlan, run: &State) -> Result<&'static str, TieOutError> {
        let day = |name: &str| {
            run.field("request").and_then(|request| request.get(name)?.as_text()).unwrap_or_default()
        };
        let began = read_text(run, "began");
        let period = Timestamp::parse(&began)
            .and_then(|began| ReadingPeriod::parse([day("from"), day("until")], began));
        let period = period.ok_or_else(|| TieOutError::Broken("the run has no period".to_owned()))?;
        let Some((facts, can_build_on)) = self.gather_facts(plan, run, &period).await? else {
            tracing::info!(company = plan.company, "the ledger's changes do not add up; reading it whole");
            return Ok("doubted");
        };
        let facts = Arc::new(facts);
        for month in read_months(run, "months") {
            let (own, facts, by_hand) = (plan.clone(), facts.clone(), self.load_by_hand(plan, month).await?);
            let work = tokio::task::spawn_blocking(move || {
                let mut report = compare(&own, &facts, &period, month, &by_hand);
                report.shorten(FINDINGS_MAX);
                report.drop_texts();
                serde_json::to_vec(&report).map_err(|error| error.to_string())
            });
            let json =
                work.await.map_err(|error| error.to_string()).flatten().map_err(TieOutError::Broken)?;
            let file = self.write_file(plan.region.as_deref(), json).await?;
            self.store_report(plan, month, file).await?;
        }
        Ok(if can_build_on { "kept" } else { "dropped" })
    }

    /// Stores a page as a file, and returns what its run gets instead.
    pub(crate) async fn store_page(&self, row: &OutboxRow, page: &Value) -> StoredResult {
        let (reader, cursor) =
            (row.entity.to_string(), row.effect.input.get("cursor").cloned().unwrap_or_default());
        let next = page.get("next").cloned().unwrap_or_default();
        if cursor.is_null() || next.is_null() {
            self.trails.end(&reader);
        }
        if !next.is_null() && (next == cursor || self.trails.detect_loop(&reader, &cursor, &next)) {
            return StoredResult::Unusable(
                "`read_figures` leads to a page that was read before; `next` must be absent after the last"
                    .to_owned(),
            );
        }
        let lists = page
            .as_map()
            .into_iter()
            .flatten()
            .filter(|(name, _)| !["limits", "unchanged"].contains(&name.as_str()))
            .filter_map(|(_, value)| value.as_list());
        let records = Value::Int(i64::try_from(lists.map(<[Value]>::len).sum::<usize>()).unwrap_or(i64::MAX));
        let write = async {
            let before = read_text(&self.load(&row.entity).await?, "last");
            self.write_file(
                row.entity.region(),
                format!("{before} {}\n{}", row.effect.connector, conceal_customers(page).to_json()),
            )
            .await
        };
        match write.await {
            Ok(file) => StoredResult::Replaced(Value::map([
                ("page", file.into()),
                ("next", next),
                ("records", records),
            ])),
            Err(error) => StoredResult::Later(error.to_string()),
        }
    }

    async fn load(&self, entity: &EntityId) -> Result<State, TieOutError> {
        Ok(self.router.state(entity).await?.unwrap_or_default())
    }

    /// Sends an event at low urgency, which the calls that follow from it inherit.
    async fn send(&self, to: &EntityId, name: &str, id: String, data: Value) -> Result<(), TieOutError> {
        let envelope = Envelope::from_schedule(
            to.clone(),
            id,
            Body::Event(Event { name: name.into(), data }),
            self.clock.now(),
        );
        let envelope = Envelope { remember_ms: Some(REMEMBER_MS), ..envelope };
        match self.router.deliver(envelope, Priority::Inside(Latency::Batch)).await?.answer.verdict {
            Verdict::Applied | Verdict::Ignored => Ok(()),
            verdict => Err(TieOutError::Broken(format!("{to} has not taken `{name}`: {verdict:?}"))),
        }
    }

    /// Stores a file, and returns its name. That is plain text: a reference would let people download it whatever their rights.
    async fn write_file(
        &self,
        region: Option<&str>,
        content: impl Into<Bytes>,
    ) -> Result<String, TieOutError> {
        let blob = Blob::new(content.into(), None, None);
        self.blobs.write(region, &blob).await?;
        let region = region.map_or_default(|region| format!("@{region}"));
        Ok(format!("{}:{}{region}", blob.reference.size, blob.reference.hash))
    }

    /// Reads a file of [`Self::write_file`]; `None` if it has expired.
    async fn read_file(&self, name: &str) -> Result<Option<Bytes>, TieOutError> {
        let (name, region) = name.split_once('@').map_or((name, None), |(name, region)| (name, Some(region)));
        let (size, hash) = name.split_once(':').unwrap_or_default();
        let file = BlobRef {
            hash: hash.to_owned(),
            size: size.parse().unwrap_or_default(),
            media_type: None,
            filename: None,
        };
        match self.blobs.read(region, &file).await {
            Err(BlobError::Missing(_)) => Ok(None),
            read => Ok(Some(read?)),
        }
    }
}
