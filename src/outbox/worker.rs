//! The worker of one connector: performs the actions that its [`Scheduler`] chooses. It reads the store, starts calls and delivers outcomes, and
//! reports back how each of them ended.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use syncline_base::telemetry::trace;
use syncline_journal::share::{Share, ShareRequest};
use syncline_model::builtin::letter::ENTITY;
use syncline_model::class::Latency;
use syncline_model::envelope::{Outcome, OutcomeClass};
use syncline_model::id::Epoch;
use syncline_model::outbox::OutboxRow;
use syncline_model::time::Timestamp;
use tokio::task::{Id, JoinError, JoinSet};

use super::attempt::review::{lacks_token, waits_for_key};
use super::attempt::spans::begin_attempt;
use super::context::ConnectorContext;
use super::control::WorkerControl;
use super::daily::{DayNotes, DayUsage};
use super::direct_read::{ReadReport, WaitingRead};
use super::ready::QUEUE_MAX;
use super::refill::{STORE_PAUSE, SWEEP};
use super::scheduler::{NoAnswer, Scheduler, SchedulerContext, StoreRead, WorkerAction};
use super::settle::deliver_outcome;
use super::shards::{ShardCallGuard, ShardView as _};
use super::work::{CallKind, EffectKey, PendingEffect, StepReport, StepResult};

/// Time between two checks for a valid key while calls wait for one.
const KEY_CHECK: Duration = Duration::from_secs(1);

/// The counters that grow when calls that wait for a key may work again.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct KeyEdition {
    /// The number of the token of a person's sign-in.
    token: i64,
    replacements: u64,
    recoveries: u64,
}

#[derive(Debug)]
pub(super) struct ConnectorWorker {
    site: Arc<ConnectorContext>,
    control: Arc<WorkerControl>,
    scheduler: Scheduler,
    calls: JoinSet<StepReport>,
    batches: JoinSet<Vec<StepReport>>,
    /// The effects of each batch, as in `tasks`.
    batch_tasks: BTreeMap<Id, Vec<(EffectKey, Epoch)>>,
    /// The exchange of the counts of calls that is under way.
    exchanges: JoinSet<Option<DayNotes>>,
    settling: JoinSet<()>,
    waiting_reads: VecDeque<WaitingRead>,
    reads: JoinSet<ReadReport>,
    /// The effect of each task and the epoch under which it was read, so that an effect whose task panicked is not kept in memory for ever.
    tasks: BTreeMap<Id, (EffectKey, Epoch)>,
    /// Effects whose call or outcome is under way; their shards cannot be handed over yet.
    busy: BTreeMap<EffectKey, ShardCallGuard>,
    /// The request for a share of the common budget that is under way, with the time at which it was sent.
    share_requests: JoinSet<(Timestamp, Option<Share>)>,
    /// The time of the next check for a valid key; `None` unless calls wait for one.
    key_check_at: Option<Timestamp>,
    /// The key for which waiting calls were last resumed.
    resumed_for: KeyEdition,
}

impl ConnectorWorker {
    pub(super) fn new(site: Arc<ConnectorContext>, control: Arc<WorkerControl>) -> Self {
        let (contract, node) = (site.contract.clone(), site.deps.shared_as.clone());
        Self {
            scheduler: Scheduler::new(contract, node, site.deps.clock.now()),
            site,
            control,
            calls: JoinSet::new(),
            batches: JoinSet::new(),
            batch_tasks: BTreeMap::new(),
            exchanges: JoinSet::new(),
            settling: JoinSet::new(),
            waiting_reads: VecDeque::new(),
            reads: JoinSet::new(),
            tasks: BTreeMap::new(),
            busy: BTreeMap::new(),
            share_requests: JoinSet::new(),
            key_check_at: None,
            resumed_for: KeyEdition::default(),
        }
    }

    /// Runs until the connector is drained.
    pub(super) async fn run(mut self) {
        let control = self.control.clone();
        loop {
            self.take_inbox();
            if self.key_check_at.is_some_and(|at| at <= self.site.deps.clock.now()) {
                Box::pin(self.resume_for_key()).await;
            }
            self.perform_round().await;
            if control.is_draining() && self.scheduler.is_idle() {
                Box::pin(self.return_claim()).await;
                return self.return_share().await;
            }
            self.publish_status();
            let wake = self.time_to_wake();
            // Biased, so that one seed gives one order.
            tokio::select! {
                biased;
                () = control.wait() => {}
                Some(ended) = self.calls.join_next_with_id(), if !self.calls.is_empty() => self.finish_call(ended),
                Some(ended) = self.batches.join_next_with_id(), if !self.batches.is_empty() => self.finish_batch(ended),
                Some(report) = self.reads.join_next(), if !self.reads.is_empty() => self.scheduler.on_read_ended(report.unwrap_or_default(), self.site.deps.clock.now()),
                Some(notes) = self.exchanges.join_next(), if !self.exchanges.is_empty() => self.scheduler.on_counts(notes.ok().flatten(), self.site.deps.clock.now()),
                Some(ended) = self.settling.join_next_with_id(), if !self.settling.is_empty() => self.finish_settling(ended),
                Some(answered) = self.share_requests.join_next(), if !self.share_requests.is_empty() => self.take_share(answered),
                () = tokio::time::sleep(wake) => {}
            }
        }
    }

    fn take_inbox(&mut self) {
        let inbox = self.control.take_inbox();
        let now = build_context(&self.site, &self.control);
        for latency in Latency::ALL.into_iter().filter(|latency| inbox.overflow[*latency as usize]) {
            self.scheduler.on_overflow(latency);
        }
        for work in inbox.works.into_iter().flatten() {
            self.scheduler.on_hint(work, &now);
        }
        for key in inbox.called_off {
            self.scheduler.on_called_off(key, &now);
        }
        self.waiting_reads.extend(inbox.reads);
        self.waiting_reads.retain(WaitingRead::is_wanted);
        self.waiting_reads.truncate(QUEUE_MAX);
        self.scheduler.on_reads_waiting(self.waiting_reads.len());
    }

    /// Ends the backoff of effects that wait for a key, once there is a new one or the old one works again. A person may have signed in at
    /// any node.
    async fn resume_for_key(&mut self) {
        let site = self.site.clone();
        let (mut key, is_of_person) = (self.resumed_for, site.authority.person_grant().is_some());
        if is_of_person
            && let Ok(Ok(Some(connection))) =
                tokio::time::timeout(STORE_PAUSE, site.authority.connections().read(&site.contract.name))
                    .await
            && connection.is_usable
        {
            key.token = connection.number;
        }
        let (at, is_refused) = (site.deps.clock.now(), site.key_health.lock().has_refusals());
        (key.replacements, key.recoveries) =
            (site.authority.count_replacements(), site.key_health.lock().count_recoveries());
        self.key_check_at =
            (is_of_person || is_refused || key != self.resumed_for).then(|| at.plus(KEY_CHECK));
        if key == self.resumed_for {
            return;
        }
        // Each refusal makes a connection renew its token, so a new token alone must not repeat a refused call.
        let is_only_token = key == KeyEdition { token: key.token, ..self.resumed_for };
        let can_resume = if is_only_token { lacks_token } else { waits_for_key };
        if key.replacements != self.resumed_for.replacements {
            self.scheduler.on_new_key(at);
        }
        let (held, latest) = (site.shards.list_held(), at.plus(site.contract.retry.cap));
        for latency in Latency::ALL {
            let lane = latency.lane(&site.contract.name);
            let rows = site.deps.journal.due_effects(&lane, latest, QUEUE_MAX).await;
            let Ok(rows) = self.check_read(rows) else { return };
            for mut row in rows {
                if let Some(epoch) = held.get(&row.entity.shard())
                    && can_resume(&row.progress)
                {
                    row.progress.due = row.progress.due.min(at);
                    self.scheduler
                        .on_hint(PendingEffect::new(row, *epoch), &build_context(&site, &self.control));
                }
            }
        }
        (self.key_check_at, self.resumed_for) = (None, key);
    }

    // ---- actions ----

    async fn perform_round(&mut self) {
        self.scheduler.begin_round(&build_context(&self.site, &self.control));
        while let Some(action) = self.next_action() {
            match action {
                WorkerAction::Call(work, kind) => self.call(work, kind),
                WorkerAction::CallBatch(works, kind) => self.call_batch(works, kind),
                WorkerAction::StartRead => {
                    let read = self.waiting_reads.pop_front().expect("the scheduler knows their number");
                    self.reads.spawn(read.perform(self.site.clone()));
                }
                WorkerAction::ExchangeCounts(note) => {
                    self.exchanges.spawn(exchange_counts(self.site.clone(), note));
                }
                WorkerAction::Settle(work, outcome) => self.settle(work, outcome),
                WorkerAction::RequestShare(ask) => self.request_share(ask),
                WorkerAction::Read(read) => self.read_store(read).await,
            }
        }
    }

    fn next_action(&mut self) -> Option<WorkerAction> {
        self.scheduler.next_action(&build_context(&self.site, &self.control))
    }

    /// Reads the store for the scheduler. Nothing else happens meanwhile, so that the answer is consistent with the scheduler's state.
    async fn read_store(&mut self, read: StoreRead) {
        let journal = &self.site.deps.journal;
        match read {
            StoreRead::Earlier(work, kind) => {
                let rows = self.check_read(journal.outbox_of(&work.row.entity).await);
                self.scheduler.on_earlier(work, kind, rows, &build_context(&self.site, &self.control));
            }
            StoreRead::CalledOff(key, epoch) => {
                let rows = self.check_read(journal.outbox_of(&key.0).await);
                let now = build_context(&self.site, &self.control);
                self.scheduler.on_called_off_read(&key, epoch, rows, &now);
            }
            StoreRead::Page(page) => {
                let lane = page.latency.lane(&self.site.contract.name);
                let rows = self.check_read(journal.due_effects(&lane, page.at, page.limit).await);
                self.scheduler.on_page(page, rows, &build_context(&self.site, &self.control));
            }
            StoreRead::PageAhead(page) => {
                let lane = page.latency.lane(&self.site.contract.name);
                let rows = self.check_read(journal.list_effects_from(&lane, page.at, page.limit).await);
                self.scheduler.on_page_ahead(&page, rows, &build_context(&self.site, &self.control));
            }
            StoreRead::NextDue(latency, after) => {
                let lane = latency.lane(&self.site.contract.name);
                let due = self.check_read(journal.next_effect(&lane, after).await);
                self.scheduler.on_next_due(due, &build_context(&self.site, &self.control));
            }
        }
    }

    fn check_read<T>(&self, read: Result<T, syncline_journal::Error>) -> Result<T, NoAnswer> {
        read.map_err(|error| {
            self.warn_of_store(&error.to_string());
            NoAnswer
        })
    }

    fn warn_of_store(&self, error: &str) {
        tracing::warn!(connector = %self.site.contract.name, error, "store unavailable; effects wait");
    }

    fn call(&mut self, mut work: PendingEffect, kind: CallKind) {
        self.site.check_refutation(&mut work);
        let (key, epoch) = (work.key(), work.epoch);
        self.busy.insert(key.clone(), self.site.shards.enter(key.0.shard()));
        let site = self.site.clone();
        let task = self.calls.spawn(async move {
            let report = match (begin_attempt(&work.row, kind), kind) {
                (Some(span), _) => Box::pin(site.call_in_span(span, work, kind)).await,
                (None, CallKind::Probe) => Box::pin(site.probe(work)).await,
                (None, CallKind::Send) => Box::pin(site.send(work)).await,
            };
            if report.work.watched.is_some() { Box::pin(site.finish_look(report)).await } else { report }
        });
        self.tasks.insert(task.id(), (key, epoch));
    }

    fn call_batch(&mut self, mut works: Vec<PendingEffect>, kind: CallKind) {
        for work in &mut works {
            self.site.check_refutation(work);
        }
        let members: Vec<_> = works.iter().map(|work| (work.key(), work.epoch)).collect();
        for (key, _) in &members {
            self.busy.insert(key.clone(), self.site.shards.enter(key.0.shard()));
        }
        let site = self.site.clone();
        let task = self.batches.spawn(async move { Box::pin(site.call_batch(works, kind)).await });
        self.batch_tasks.insert(task.id(), members);
    }

    fn settle(&mut self, work: PendingEffect, outcome: Outcome) {
        let (key, epoch, row) = (work.key(), work.epoch, &work.row);
        self.control.retries.remove(row);
        log_end(row, &outcome);
        let deps = self.site.deps.clone();
        let task = self.settling.spawn(async move { Box::pin(deliver_outcome(&deps, work, outcome)).await });
        self.tasks.insert(task.id(), (key, epoch));
    }

    /// Requests a share of the common budget from the store.
    fn request_share(&mut self, ask: ShareRequest) {
        let (site, asked_at) = (self.site.clone(), self.site.deps.clock.now());
        self.share_requests.spawn(async move {
            let why = match tokio::time::timeout(STORE_PAUSE, site.deps.journal.share(&ask)).await {
                Ok(Ok(share)) => return (asked_at, Some(share)),
                Ok(Err(error)) => error.to_string(),
                Err(_elapsed) => "it took too long".to_owned(),
            };
            tracing::debug!(connector = %site.contract.name, error = why, "shared budget unavailable");
            (asked_at, None)
        });
    }

    /// Gives back this node's share of the common budget. It would expire by itself.
    async fn return_share(&self) {
        if let Some(farewell) = self.scheduler.request_to_return_share() {
            let _ = tokio::time::timeout(STORE_PAUSE, self.site.deps.journal.share(&farewell)).await;
        }
    }

    /// Stores this node's last calls and gives back the rest of its claim, which would otherwise count as used.
    async fn return_claim(&mut self) {
        self.exchanges.join_next().await;
        if let Some(note) = self.scheduler.to_last_count() {
            exchange_counts(self.site.clone(), Some(note)).await;
        }
    }

    // ---- events ----

    fn finish_call(&mut self, ended: Result<(Id, StepReport), JoinError>) {
        // A hint for the effect that just ended was sent before it ended, so it must be read while the effect is still known.
        self.take_inbox();
        let report = match ended {
            Ok((id, report)) => {
                self.tasks.remove(&id);
                report
            }
            Err(error) => return self.handle_panic(&error),
        };
        self.note_report(&report);
        let key = report.work.key();
        self.scheduler.on_call_ended(report, &build_context(&self.site, &self.control));
        self.release_shard(&key);
    }

    fn finish_batch(&mut self, ended: Result<(Id, Vec<StepReport>), JoinError>) {
        self.take_inbox();
        let id = ended.as_ref().map_or_else(JoinError::id, |(id, _)| *id);
        let members = self.batch_tasks.remove(&id).unwrap_or_default();
        if let Ok((_, reports)) = ended {
            for report in &reports {
                self.note_report(report);
            }
            self.scheduler.on_batch_ended(reports, &build_context(&self.site, &self.control));
        } else {
            tracing::error!(connector = %self.site.contract.name, "batch panicked; its effects are still in the store");
            self.scheduler.on_batch_panic(members.clone(), &build_context(&self.site, &self.control));
        }
        for (key, _) in &members {
            self.release_shard(key);
        }
    }

    fn note_report(&mut self, report: &StepReport) {
        if self.site.contract.daily.is_some()
            && let Some(left) = self.site.calls_left.lock().take()
        {
            self.scheduler.on_calls_left(left, self.site.deps.clock.now());
        }
        if let StepResult::StoreDown(why) = &report.ended {
            self.warn_of_store(why);
        }
        if matches!(&report.ended, StepResult::Later(progress) if waits_for_key(progress))
            && self.key_check_at.is_none()
        {
            self.key_check_at = Some(self.site.deps.clock.now().plus(KEY_CHECK));
        }
        if matches!(report.ended, StepResult::Later(_)) {
            self.control.retries.insert(&report.work.row);
        }
    }

    fn finish_settling(&mut self, ended: Result<(Id, ()), JoinError>) {
        self.take_inbox();
        let id = match ended {
            Ok((id, ())) => id,
            Err(error) => return self.handle_panic(&error),
        };
        if let Some((key, epoch)) = self.tasks.remove(&id) {
            self.scheduler.on_settled(&key, epoch, &build_context(&self.site, &self.control));
            self.release_shard(&key);
        }
    }

    fn handle_panic(&mut self, error: &JoinError) {
        tracing::error!(connector = %self.site.contract.name, "attempt panicked; its effect is still in the store");
        if let Some((key, epoch)) = self.tasks.remove(&error.id()) {
            self.busy.remove(&key);
            self.scheduler.on_panic(key, epoch, &build_context(&self.site, &self.control));
        }
    }

    /// Releases the shard of an effect whose call and outcome are no longer under way.
    fn release_shard(&mut self, key: &EffectKey) {
        if !self.scheduler.is_under_way(key) {
            self.busy.remove(key);
        }
    }

    fn take_share(&mut self, answered: Result<(Timestamp, Option<Share>), JoinError>) {
        // A request that panicked has no answer.
        let (asked_at, share) = answered.unwrap_or((Timestamp(0), None));
        self.scheduler.on_share(share.as_ref(), asked_at, self.site.deps.clock.now());
    }

    // ---- between rounds ----

    fn publish_status(&mut self) {
        let status = self.scheduler.status(self.site.deps.clock.now());
        self.control.publish(status);
    }

    /// Returns how long the worker may sleep if nothing wakes it.
    fn time_to_wake(&self) -> Duration {
        if self.control.is_draining() {
            return SWEEP;
        }
        let now = build_context(&self.site, &self.control);
        let wake_at = self.scheduler.wake_at(&now);
        self.key_check_at.map_or(wake_at, |at| at.min(wake_at)).since(now.at).max(Duration::from_millis(1))
    }
}

/// Logs the end of an effect. A letter that has arrived at once is no news: the journals of both entities have it.
fn log_end(row: &OutboxRow, outcome: &Outcome) {
    if *row.effect.connector == *ENTITY && outcome.class == OutcomeClass::Ok && outcome.attempts <= 1 {
        return;
    }
    let _logs = trace::enter_logs(row.traceparent.as_deref());
    tracing::info!(
        connector = %row.effect.connector,
        operation = %row.effect.operation,
        entity = %row.entity,
        effect = %row.effect.id,
        correlation_id = %row.correlation_id,
        class = outcome.class.word(),
        attempts = outcome.attempts,
        "effect ended"
    );
}

/// Writes this node's count of calls, if there is one, and returns those of all nodes; `None` if the store does not answer.
async fn exchange_counts(site: Arc<ConnectorContext>, note: Option<DayUsage>) -> Option<DayNotes> {
    let Some(ledger) = &site.ledger else { return Some(DayNotes::default()) };
    let exchange = ledger.exchange(&site.contract.name, note.as_ref(), site.deps.clock.now());
    let error = match tokio::time::timeout(SWEEP, exchange).await {
        Ok(Ok(notes)) => return Some(notes),
        Ok(Err(error)) => error.to_string(),
        Err(_elapsed) => "it took too long".to_owned(),
    };
    tracing::warn!(connector = %site.contract.name, error, "daily budget unavailable; calls wait");
    None
}

/// Builds the scheduler's context for the current moment.
fn build_context<'a>(site: &'a ConnectorContext, control: &WorkerControl) -> SchedulerContext<'a> {
    SchedulerContext {
        at: site.deps.clock.now(),
        is_paused: control.is_paused(),
        is_draining: control.is_draining(),
        shards: &*site.shards,
    }
}
