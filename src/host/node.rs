//! The top actor of a node: renews the shards' leases and restarts a shard's actor when it fails.
//!
//! It never waits for the store. Renewals run beside it at a fixed rate, so a slow one delays neither the next one nor a shard's move.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use ractor::{Actor, ActorId, ActorProcessingErr, ActorRef, SupervisionEvent};
use syncline_base::clock::Moment;
use syncline_journal::{self as journal, Grant};
use syncline_model::id::{Epoch, ShardId};
use tokio::sync::oneshot;
use tokio::task::JoinSet;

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
    /// A call that started at the given time has renewed these leases.
    Renewed(Vec<Grant>, Moment),
    /// The store has refused to renew this lease.
    Lost(Grant),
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
    renewals: JoinSet<()>,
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
        let (held, children, renewals) = Default::default();
        let mut state = SupervisorState { core, grants: held, children, renewals };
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
                state.start_renewal(&myself);
                let _task = myself.send_after(state.core.config.renew_every, || SupervisorMessage::Renew);
            }
            SupervisorMessage::Renewed(grants, at) => state.note_renewed(&grants, at),
            SupervisorMessage::Lost(grant) => state.drop_lost(grant),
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

    fn start_renewal(&mut self, myself: &ActorRef<SupervisorMessage>) {
        while self.renewals.try_join_next().is_some() {}
        let grants: Vec<_> = self.grants.iter().map(|(&shard, &epoch)| Grant { shard, epoch }).collect();
        if !grants.is_empty() {
            self.renewals.spawn(renew_leases(self.core.clone(), myself.clone(), grants));
        }
    }

    /// Notes a renewal, except for shards that were claimed anew meanwhile, or that a later renewal has reached first.
    fn note_renewed(&self, grants: &[Grant], at: Moment) {
        let age = at.age(&*self.core.clock);
        for Grant { shard, epoch } in grants {
            if self.grants.get(shard) == Some(epoch) && age < self.core.lease_age(*shard) {
                self.core.set_renewed_at(*shard, at);
            }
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

/// Renews the leases of `grants`, and reports each answer to the supervisor as soon as it arrives.
async fn renew_leases(core: Arc<Core>, supervisor: ActorRef<SupervisorMessage>, grants: Vec<Grant>) {
    let (began, mut problem, mut fenced) = (Moment::now(&*core.clock), None, None);
    let mut calls = FuturesUnordered::new();
    for part in core.split(&grants) {
        let journal = &core.journal;
        calls.push(async move { (part, journal.renew(part).await) });
    }
    let all = async {
        while let Some((part, answers)) = calls.next().await {
            debug_assert_eq!(
                answers.len(),
                part.len(),
                "a lease would count as renewed by the answer for another"
            );
            let mut renewed = Vec::new();
            for (grant, answer) in part.iter().zip(answers) {
                match answer {
                    Ok(()) => renewed.push(*grant),
                    Err(error @ journal::Error::Fenced { .. }) => {
                        let _ = supervisor.send_message(SupervisorMessage::Lost(*grant));
                        fenced = Some(error);
                    }
                    Err(error) => problem = Some(error),
                }
            }
            let _ = supervisor.send_message(SupervisorMessage::Renewed(renewed, began));
        }
    };
    // A later answer would leave the lease in doubt anyway.
    if tokio::time::timeout(core.config.lease, all).await.is_err() {
        problem = Some(journal::Error::Unavailable("the store does not answer".to_owned()));
    }
    core.report_journal_call("renew", problem.as_ref().or(fenced.as_ref()), began.age(&*core.clock));
    if let Some(error) = problem {
        tracing::warn!(%error, "leases not renewed");
    }
}
