//! Puts a verified webhook into the intake of its source, if its entities cannot take it now or earlier ones still wait.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::http::StatusCode;
use bytes::Bytes;
use syncline_base::clock;
use syncline_base::deliver::Deliver;
use syncline_base::intake::{IntakeBacklog, IntakeStoreError};
use syncline_base::problem::HttpProblem;
use syncline_base::telemetry::{self, sample::sampled};
use syncline_intake::{Intake, IntakeDeps, IntakeRefusal, IntakeSource};
use syncline_model::id::EntityId;
use syncline_model::time::Timestamp;

use super::kept;
use crate::pipeline::receiver::{ReceiverIntake, SourceReceiver};
use crate::pipeline::{IngressStep, IntakeStage, VerifiedRequest};
use crate::{Ingress, RETRY_SPREAD_SECONDS};

/// The time for which a request waits for its entities before it is queued. Shopify, for one, gives up after five seconds.
const DIRECT_MAX: Duration = Duration::from_secs(3);

/// The place in which an acknowledged request is durable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum KeptIn {
    Entities,
    Intake,
}

impl Ingress {
    /// The longest time from the arrival of a request to its place in the intake, while the store answers promptly.
    pub const QUEUED_WITHIN: Duration = DIRECT_MAX.saturating_add(Duration::from_secs(2));

    /// Opens the intakes of the sources, on a node in `region`; their messages will go to `entities`. Has an effect once, before the
    /// first request. The caller runs the result.
    ///
    /// # Errors
    /// If the store does not answer.
    pub async fn open_intake(
        &self,
        deps: IntakeDeps,
        entities: Arc<dyn Deliver>,
        region: Option<&str>,
    ) -> Result<Arc<Intake>, IntakeStoreError> {
        let _ = self.backlog_entities.set(entities);
        let describe = |SourceReceiver { source, .. }: &SourceReceiver| IntakeSource {
            name: source.name.clone(),
            region: source.region.clone(),
            bytes_max: source.intake.unwrap_or_default() as u64,
            spool_max: source.spool as u64,
        };
        let (sources, has_regions) =
            (self.receivers.values().map(describe).collect(), !deps.regions.is_empty());
        let intake = Intake::open(deps, sources).await?;
        for SourceReceiver { source, intake: place, former_intake, .. } in self.receivers.values() {
            let Some(queue) = intake.find_source(&source.name) else { continue };
            if source.intake.unwrap_or_default() == 0 {
                let _ = former_intake.set(queue.clone());
                continue;
            }
            if source.region.is_some() && source.region.as_deref() != region {
                tracing::warn!(source = %source.name, "intake not used on this node, which is outside the source's region");
                continue;
            }
            let mut sends = source.messages.values().flat_map(|rule| &rule.send);
            let checks_regions = has_regions || sends.any(|send| send.key.source().contains('@'));
            let _ = place.set(ReceiverIntake { queue: queue.clone(), checks_regions });
        }
        Ok(self.intake.get_or_init(|| intake).clone())
    }

    /// Returns true if requests of a source may be in an intake.
    pub fn has_intake(&self, source: &str) -> bool {
        self.intake.get().is_some_and(|intake| intake.find_source(source).is_some())
    }

    /// Returns true if this node can accept the webhooks of some source while the store is away.
    #[doc(hidden)]
    pub fn can_spool(&self) -> bool {
        self.receivers
            .values()
            .filter_map(|receiver| receiver.intake.get())
            .any(|intake| intake.queue.can_spool())
    }

    /// Returns true if the backlog of a source is known to have no request for `entity` that a timer due at `due` must wait for.
    #[doc(hidden)]
    pub fn is_backlog_for_others(&self, source: &str, entity: &EntityId, due: Timestamp) -> bool {
        let intake = self.intake.get().and_then(|intake| intake.find_source(source));
        intake.is_some_and(|intake| intake.excludes(entity, due.plus(Self::QUEUED_WITHIN), self.clock.now()))
    }

    /// Returns the backlog of each source that has an intake or waiting requests, in the whole cluster.
    ///
    /// # Errors
    /// If the store does not answer.
    pub async fn load_backlogs(&self) -> Result<BTreeMap<String, IntakeBacklog>, IntakeStoreError> {
        match self.intake.get() {
            Some(intake) => intake.load_backlogs().await,
            None => Ok(BTreeMap::new()),
        }
    }
}

/// Returns true if the sender would be asked to repeat its request.
pub(super) fn is_temporary(problem: &HttpProblem) -> bool {
    matches!(problem.status(), StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE)
}

impl VerifiedRequest<'_> {
    /// Makes a webhook durable, in its entities or in the intake.
    ///
    /// # Errors
    /// It is in neither, or only in part; the sender must send it again.
    pub(super) async fn keep(&self, body: &Bytes) -> Result<KeptIn, HttpProblem> {
        let (source, intake) = (&self.receiver.source, self.receiver.intake.get());
        if let Some(intake) = intake
            && intake.queue.must_queue().await
            && self.may_queue(intake, body).await
        {
            return self.queue(intake, body, None).await;
        }
        if let Some(former) = self.receiver.former_intake.get()
            && former.must_queue().await
        {
            telemetry::count_ingress_event(&source.name, "unknown", "throttled");
            return Err(HttpProblem::shed(
                RETRY_SPREAD_SECONDS,
                "the intake of this source is off, and earlier requests still wait in it",
            ));
        }
        // A burst can wait in the intake, where it delays no other source.
        let can_queue = intake.is_some_and(|intake| !intake.checks_regions && intake.queue.has_room());
        let problem =
            match self.ingress.admission.admit_with(&source.name, source.class.criticality, can_queue) {
                Ok(_admitted) => {
                    // Boxed, so that the thousands of requests that wait for the intake take little memory.
                    let storing = Box::pin(self.store_whole(body));
                    let stored = match intake {
                        Some(intake) => self.limit_wait(intake, body, storing).await,
                        None => storing.await,
                    };
                    match stored {
                        Err(problem) if intake.is_some() && is_temporary(&problem) => problem,
                        stored => return stored.map(|()| KeptIn::Entities),
                    }
                }
                Err(problem) => problem,
            };
        if let Some(intake) = intake
            && self.may_queue(intake, body).await
        {
            return self.queue(intake, body, Some(problem)).await;
        }
        telemetry::count_ingress_event(&source.name, "unknown", "throttled");
        Err(problem)
    }

    /// Waits for `storing`, but not long if the request can queue. Its messages that are stored by then will count as duplicates.
    async fn limit_wait(
        &self,
        intake: &ReceiverIntake,
        body: &Bytes,
        mut storing: impl Future<Output = Result<(), HttpProblem>> + Unpin,
    ) -> Result<(), HttpProblem> {
        if let Ok(stored) = tokio::time::timeout(DIRECT_MAX, &mut storing).await {
            return stored;
        }
        // `storing` must go on meanwhile, because it may have the source's turn to map.
        tokio::select! {
            biased;
            stored = storing => stored,
            true = self.may_queue(intake, body) => {
                Err(HttpProblem::busy(StatusCode::SERVICE_UNAVAILABLE, 1, "the message was not stored in time"))
            }
        }
    }

    /// Stores the messages of a body in their entities, opening it first if it is packed.
    pub(super) async fn store_whole(&self, body: &Bytes) -> Result<(), HttpProblem> {
        if self.is_packed(body) { Box::pin(self.store_packed(body)).await } else { self.store(body).await }
    }

    /// Returns true if the steps for a body can be planned without storing anything.
    pub(super) fn is_plain(&self, body: &[u8]) -> bool {
        !self.needs_store(body) && !self.is_packed(body)
    }

    /// Returns false if the request may have data of another region than that of its source, where the intake lies.
    async fn may_queue(&self, intake: &ReceiverIntake, body: &Bytes) -> bool {
        !intake.checks_regions || Box::pin(self.is_within_region(body)).await
    }

    async fn is_within_region(&self, body: &Bytes) -> bool {
        let region = self.receiver.source.region.as_deref();
        if !self.is_plain(body) {
            return region.is_some();
        }
        let (sender, verified) = (self.sender.clone(), self.verified.clone());
        let probe = VerifiedRequest { sender, verified, stage: IntakeStage::Probing, ..*self };
        let steps = self.receiver.turns.run(|| probe.plan(body)).await;
        steps.iter().all(|(_, step)| match step {
            IngressStep::Deliver(message, _) => {
                message.subject.region().is_none_or(|bound| Some(bound) == region)
            }
            IngressStep::Keep(_) | IngressStep::Ignore => true,
        })
    }

    /// Stores the request in the intake. If that fails, the answer is the `problem` that led here, if one did.
    async fn queue(
        &self,
        intake: &ReceiverIntake,
        body: &[u8],
        problem: Option<HttpProblem>,
    ) -> Result<KeptIn, HttpProblem> {
        let headers = self.headers.iter().filter(|(name, _)| self.receiver.needs_header(name));
        let bytes = kept::encode(self.now, self.verified.key_id.as_deref(), headers, body);
        let Err(refusal) = intake.queue.accept(bytes, self.now).await else { return Ok(KeptIn::Intake) };
        let source = &self.receiver.source.name;
        telemetry::count_ingress_event(source, "unknown", "throttled");
        sampled!(warn, source, %source, "webhook refused: {refusal}");
        let (seconds, why) = (1 + clock::seed() % RETRY_SPREAD_SECONDS, refusal.to_string());
        Err(match (refusal, problem) {
            (IntakeRefusal::Full, _) | (IntakeRefusal::NoRoom, None) => HttpProblem::shed(seconds, why),
            (_, Some(problem)) => problem,
            (IntakeRefusal::Unavailable(_), None) => {
                HttpProblem::busy(StatusCode::SERVICE_UNAVAILABLE, seconds, why)
            }
        })
    }
}
