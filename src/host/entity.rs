//! The actor of one entity: processes its messages in order and answers each once the result is durable.

use std::sync::Arc;

use ractor::actor::messages::BoxedState;
use ractor::{Actor, ActorProcessingErr, ActorRef};
use syncline_base::deliver::{DeliverError, Reply};
use syncline_base::telemetry::trace::{self, SpanRole, TraceSpan};
use syncline_model::envelope::Envelope;
use syncline_model::id::{EntityId, Epoch};
use tokio::time::Instant;

use super::core::Core;
use super::entity_table::{EntityTable, LoadedEntity};
use super::loaded::Attempt;
use super::message::{EntityMessage, PendingMessage, ShardMessage};
use super::pipeline::Pipeline;

/// The actor of one entity.
pub(super) struct EntityActor;

/// The arguments that start an entity's actor.
pub(super) struct EntityArgs {
    pub(super) core: Arc<Core>,
    pub(super) shard: ActorRef<ShardMessage>,
    pub(super) entity_table: Arc<EntityTable>,
    pub(super) id: EntityId,
    pub(super) epoch: Epoch,
    /// The entity as its previous actor left it in memory, if it did.
    pub(super) resident: Option<LoadedEntity>,
}

/// The state of an entity's actor.
pub(super) struct EntityActorState {
    arguments: EntityArgs,
    /// `None` until it is rebuilt from the journal, and again whenever the state in memory may be wrong.
    resident: Option<LoadedEntity>,
    /// Set if the stored records are broken; every message is then refused with this error.
    broken: Option<DeliverError>,
    pipeline: Pipeline,
}

impl Actor for EntityActor {
    type Msg = EntityMessage;
    type State = EntityActorState;
    type Arguments = EntityArgs;

    async fn pre_start(
        &self,
        _: ActorRef<EntityMessage>,
        mut arguments: EntityArgs,
    ) -> Result<EntityActorState, ActorProcessingErr> {
        let resident = arguments.resident.take();
        Ok(EntityActorState { arguments, resident, broken: None, pipeline: Pipeline::new() })
    }

    async fn handle(
        &self,
        _: ActorRef<EntityMessage>,
        message: EntityMessage,
        state: &mut EntityActorState,
    ) -> Result<(), ActorProcessingErr> {
        match message {
            EntityMessage::Process(pending) => {
                if !pending.is_open() {
                    return Ok(());
                }
                if let Some(run) = state.find_run(&pending) {
                    Box::pin(state.process_run(&run)).await;
                }
                if let Some(message) = pending.begin() {
                    let answer = match begin_span(&message) {
                        None => Box::pin(state.process(&message, &pending)).await,
                        Some(span) => Box::pin(state.process_in_span(span, &message, &pending)).await,
                    };
                    state.pipeline.widen(usize::from(answer.as_ref().is_ok_and(|reply| !reply.duplicate)));
                    pending.answer(answer);
                }
                state.save_if_due().await;
                state.offer_to_leave();
            }
            EntityMessage::Read(reply) => {
                let _ = reply.send(Box::pin(state.load_entity()).await.map(|resident| resident.to_state()));
            }
        }
        Ok(())
    }

    async fn post_stop(
        &self,
        _: ActorRef<EntityMessage>,
        state: &mut EntityActorState,
    ) -> Result<(), ActorProcessingErr> {
        let EntityArgs { core, id, epoch, .. } = &state.arguments;
        if let Some(resident) = &mut state.resident {
            Box::pin(resident.save_snapshot(core, id, *epoch, core.config.snapshot_tail)).await;
        }
        Ok(())
    }
}

/// Begins the span in which an entity processes a message, if the message is sampled.
fn begin_span(message: &Envelope) -> Option<TraceSpan> {
    let parent = message.traceparent.as_deref();
    trace::begin_child(parent, SpanRole::Internal, format_args!("process {}", message.subject.kind()))
}

impl EntityActorState {
    /// Takes the entity out of a finished actor's state; `None` if it must be rebuilt from the journal.
    pub(super) fn take_entity(mut state: BoxedState) -> Option<LoadedEntity> {
        state.take::<Self>().ok()?.resident
    }

    /// Returns `first` with the messages after it that can share its flush; `None` if there are none.
    fn find_run(&self, first: &Arc<PendingMessage>) -> Option<Vec<Arc<PendingMessage>>> {
        let EntityArgs { core, entity_table, .. } = &self.arguments;
        let resident = self.resident.as_ref().filter(|_| core.journal.can_append_runs())?;
        self.pipeline.find_run(entity_table, first, &resident.state)
    }

    /// Stores and answers the messages of `run` together. Some or all may stay unanswered.
    async fn process_run(&mut self, run: &[Arc<PendingMessage>]) {
        let EntityArgs { core, id, epoch, .. } = &self.arguments;
        let Some(resident) = &mut self.resident else { return };
        if self.pipeline.process((core.as_ref(), *epoch), resident, run).await.is_err() {
            self.resident = None;
            core.hints.on_missed_record(id.shard());
        }
    }

    /// Processes a message within `span`. The record and its effects name that span as their parent.
    async fn process_in_span(
        &mut self,
        span: TraceSpan,
        message: &Envelope,
        pending: &PendingMessage,
    ) -> Result<Reply, DeliverError> {
        span.describe_message(message);
        let message = Envelope { traceparent: Some(span.to_traceparent()), ..message.clone() };
        let answered = span.run(Box::pin(self.process(&message, pending))).await;
        match &answered {
            Ok(Reply { answer, duplicate }) => {
                span.set_text(
                    "syncline.verdict",
                    &if *duplicate { "duplicate" } else { answer.verdict.word() },
                );
                span.set_text("syncline.state", &answer.status);
                span.set_number("syncline.seq", answer.seq);
            }
            Err(error) => span.fail(error.word()),
        }
        answered
    }

    /// Decides on a message, stores the decision and returns the answer. If the outcome of an append is unknown, rebuilds the entity and
    /// tries once more: the message's id shows whether it was written.
    async fn process(&mut self, message: &Envelope, pending: &PendingMessage) -> Result<Reply, DeliverError> {
        assert_eq!(message.subject, self.arguments.id, "a message has reached the actor of another entity");
        let (core, epoch) = (self.arguments.core.clone(), self.arguments.epoch);
        let started_at = Instant::now();
        let mut is_retry = false;
        loop {
            let attempt = match self.load_entity().await {
                Ok(resident) => match core.find_process(&message.subject, resident.version_for(message)) {
                    Ok(process) => {
                        let decision = if pending.is_poisoned() {
                            None
                        } else {
                            let _span = trace::begin_nested(SpanRole::Internal, format_args!("decide"));
                            Some((core.config.decide.0)(process, &resident.state, message))
                        };
                        resident.record((&core, epoch), process, message, pending, decision).await
                    }
                    Err(error) => Attempt::Refused(error),
                },
                Err(error) if error.is_transient() => Attempt::Lost(error),
                Err(error) => Attempt::Refused(error),
            };
            if matches!(attempt, Attempt::Overtaken(_) | Attempt::Lost(_)) {
                self.resident = None;
                core.hints.on_missed_record(message.subject.shard());
            }
            match attempt {
                Attempt::Answered(reply) | Attempt::Overtaken(reply) => {
                    core.observer.on_answered(message, &reply.answer, reply.duplicate, started_at.elapsed());
                    return Ok(reply);
                }
                Attempt::Refused(error) => return Err(error),
                Attempt::Lost(error) => {
                    if is_retry {
                        return Err(error);
                    }
                    is_retry = true;
                }
                Attempt::Fenced(error) => {
                    self.resident = None;
                    let _ = self.arguments.shard.send_message(ShardMessage::Fenced);
                    return Err(error);
                }
            }
        }
    }

    /// Returns the entity, rebuilding it from the journal if necessary. A broken one stays closed until its actor ends.
    async fn load_entity(&mut self) -> Result<&mut LoadedEntity, DeliverError> {
        if let Some(broken) = &self.broken {
            return Err(broken.clone());
        }
        if self.resident.is_none() {
            match LoadedEntity::load(&self.arguments.core, &self.arguments.id).await {
                Ok(resident) => self.resident = Some(resident),
                Err(error) => return Err(self.close_if_broken(error)),
            }
        }
        Ok(self.resident.as_mut().expect("it was just rebuilt"))
    }

    /// Closes the entity and raises an alarm if its stored records are broken. Returns `error` unchanged.
    fn close_if_broken(&mut self, error: DeliverError) -> DeliverError {
        if let DeliverError::Broken { entity, problem } = &error {
            tracing::error!(alarm = true, %entity, problem, "entity closed: its journal is broken");
            self.arguments.core.observer.on_broken(entity, problem);
            self.broken = Some(error.clone());
        }
        error
    }

    /// Offers to leave memory if other entities wait for room. The shard checks that nothing is in flight.
    fn offer_to_leave(&self) {
        let EntityArgs { core, shard, id, .. } = &self.arguments;
        if core.is_short_of_room() {
            let _ = shard.send_message(ShardMessage::MayLeave(id.clone()));
        }
    }

    /// Saves a snapshot every `snapshot_every` records, so that an entity that stays in memory is rebuilt quickly after a crash.
    async fn save_if_due(&mut self) {
        let EntityArgs { core, id, epoch, .. } = &self.arguments;
        let every = core.config.snapshot_every;
        if let Some(resident) = self.resident.as_mut().filter(|resident| resident.is_snapshot_due(every)) {
            Box::pin(resident.save_snapshot(core, id, *epoch, every)).await;
        }
    }
}
