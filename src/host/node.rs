//! The top actor of a node: renews the shards' leases and restarts a shard's actor when it fails.

use std::collections::BTreeMap;
use std::sync::Arc;

use ractor::{Actor, ActorId, ActorProcessingErr, ActorRef, SupervisionEvent};
use syncline_base::clock::Moment;
use syncline_journal::{self as journal, Grant};
use syncline_model::id::{Epoch, ShardId};
use tokio::sync::oneshot;

use super::core::Core;
use super::entity_table::{EntityTable, Route};
use super::message::ShardMessage;
use super::shard::ShardActor;

/// The supervisor of a node's shards.
pub(super) struct NodeSupervisor;

/// A message to the supervisor.
pub(super) enum SupervisorMessage {
    /// Renew the leases.
    Renew,
    /// Serve the shards granted by a journal call that started at the given time, then reply.
    Begin(Vec<Grant>, Moment, oneshot::Sender<()>),
    /// Stop renewing the lease of a drained shard, then reply.
    Forget(Grant, oneshot::Sender<()>),
}

/// The state of the supervisor.
pub(super) struct SupervisorState {
    core: Arc<Core>,
    grants: BTreeMap<ShardId, Epoch>,
    children: BTreeMap<ActorId, (ShardId, Epoch)>,
}

impl Actor for NodeSupervisor {
    type Msg = SupervisorMessage;
    type State = SupervisorState;
    type Arguments = (Arc<Core>, Vec<Grant>, Moment);

    async fn pre_start(
        &self,
        myself: ActorRef<SupervisorMessage>,
        (core, grants, granted_at): Self::Arguments,
    ) -> Result<SupervisorState, ActorProcessingErr> {
        let mut state = SupervisorState { core, grants: BTreeMap::new(), children: BTreeMap::new() };
        for Grant { shard, epoch } in grants {
            state.start_shard(&myself, shard, epoch, granted_at).await?;
        }
        let _task = myself.send_after(state.core.config.renew_every, || SupervisorMessage::Renew);
        Ok(state)
    }

    async fn handle(
        &self,
        myself: ActorRef<SupervisorMessage>,
        message: SupervisorMessage,
        state: &mut SupervisorState,
    ) -> Result<(), ActorProcessingErr> {
        match message {
            SupervisorMessage::Renew => {
                Box::pin(state.renew_leases()).await;
                let _task = myself.send_after(state.core.config.renew_every, || SupervisorMessage::Renew);
            }
            SupervisorMessage::Begin(grants, at, done) => {
                for Grant { shard, epoch } in grants {
                    Box::pin(state.start_shard(&myself, shard, epoch, at)).await?;
                }
                let _ = done.send(());
            }
            SupervisorMessage::Forget(grant, done) => {
                state.forget(grant);
                let _ = done.send(());
            }
        }
        Ok(())
    }

    async fn handle_supervisor_evt(
        &self,
        myself: ActorRef<SupervisorMessage>,
        event: SupervisionEvent,
        state: &mut SupervisorState,
    ) -> Result<(), ActorProcessingErr> {
        match event {
            // A shard's actor ends by itself only when it is fenced.
            SupervisionEvent::ActorTerminated(child, ..) => {
                if let Some((shard, epoch)) = state.children.remove(&child.get_id()) {
                    state.forget(Grant { shard, epoch });
                }
            }
            SupervisionEvent::ActorFailed(child, _panic) => {
                if let Some((shard, epoch)) = state.children.remove(&child.get_id())
                    && state.grants.get(&shard) == Some(&epoch)
                {
                    tracing::error!(%shard, "shard actor panicked; restarting it");
                    state.spawn(&myself, shard, epoch).await?;
                }
            }
            _ => {}
        }
        Ok(())
    }
}

impl SupervisorState {
    async fn start_shard(
        &mut self,
        myself: &ActorRef<SupervisorMessage>,
        shard: ShardId,
        epoch: Epoch,
        granted_at: Moment,
    ) -> Result<(), ActorProcessingErr> {
        let before = self.grants.insert(shard, epoch);
        debug_assert!(
            before.is_none_or(|before| before < epoch),
            "shard {shard} is served under {epoch}, after {before:?}"
        );
        self.core.set_renewed_at(shard, granted_at);
        self.spawn(myself, shard, epoch).await
    }

    async fn spawn(
        &mut self,
        myself: &ActorRef<SupervisorMessage>,
        shard: ShardId,
        epoch: Epoch,
    ) -> Result<(), ActorProcessingErr> {
        let entity_table = Arc::<EntityTable>::default();
        let arguments = (self.core.clone(), shard, epoch, entity_table.clone());
        let (actor, _task) = Actor::spawn_linked(None, ShardActor, arguments, myself.get_cell()).await?;
        self.children.insert(actor.get_id(), (shard, epoch));
        self.core.set_route(shard, Some(Route { shard: actor, entity_table, epoch }));
        Ok(())
    }

    fn forget(&mut self, grant: Grant) {
        if self.grants.get(&grant.shard) == Some(&grant.epoch) {
            self.grants.remove(&grant.shard);
        }
    }

    /// Renews the leases of all shards held. Stops serving a lost shard at once.
    async fn renew_leases(&mut self) {
        let grants: Vec<_> = self.grants.iter().map(|(&shard, &epoch)| Grant { shard, epoch }).collect();
        if grants.is_empty() {
            return;
        }
        let began = Moment::now(&*self.core.clock);
        // A lease that is not renewed in time runs out by itself; the next round follows anyway.
        let time = self.core.config.lease;
        let renewed = tokio::time::timeout(time, self.core.journal.renew(&grants)).await;
        let took = began.age(&*self.core.clock);
        let Ok(renewed) = renewed else {
            let why = journal::Error::Unavailable("the store does not answer".to_owned());
            self.core.report_journal_call("renew", Some(&why), took);
            return tracing::warn!("leases not renewed: the store does not answer");
        };
        self.core.report_journal_call(
            "renew",
            renewed.iter().find_map(|renewed| renewed.as_ref().err()),
            took,
        );
        debug_assert_eq!(
            renewed.len(),
            grants.len(),
            "a lease would count as renewed by the answer for another"
        );
        let mut problem = None;
        for (grant, renewed) in grants.into_iter().zip(renewed) {
            match renewed {
                Ok(()) => self.core.set_renewed_at(grant.shard, began),
                Err(journal::Error::Fenced { .. }) => self.drop_lost(grant),
                Err(error) => problem = Some(error),
            }
        }
        if let Some(error) = problem {
            tracing::warn!(%error, "leases not renewed");
        }
    }

    fn drop_lost(&mut self, grant: Grant) {
        self.forget(grant);
        if let Some(route) = self.core.route(grant.shard).filter(|route| route.epoch == grant.epoch) {
            self.core.set_route(grant.shard, None);
            let _ = route.shard.send_message(ShardMessage::Fenced);
        }
    }
}
