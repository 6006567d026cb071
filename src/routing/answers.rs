//! Answers requests of other nodes from this node's host. Nothing is forwarded, so a message makes at most one hop.

use std::sync::Arc;

use bytes::Bytes;
use syncline_actors::envelope::Envelope;
use syncline_actors::id::{Epoch, NodeId, ShardId};
use syncline_base::deliver::{DeliverError, Priority};
use syncline_cluster::transport::{Handler, TransportRequest};
use syncline_host::Host;
use tokio::sync::{mpsc, oneshot};

use super::counts::BoardCounts;
use super::inbox::ExceptionCache;
use super::table::HolderTable;
use super::wire::{PeerDeliverError, PeerRequest, PeerResponse};

/// A shard that another node hands over to this one, with the channel to confirm the claim.
pub(super) struct ClaimRequest {
    pub(super) shard: ShardId,
    pub(super) taken: oneshot::Sender<Epoch>,
}

/// Answers the requests to one node.
pub(super) struct PeerRequestHandler {
    pub(super) host: Host,
    pub(super) table: Arc<HolderTable>,
    pub(super) takes: mpsc::UnboundedSender<ClaimRequest>,
    pub(super) board_counts: Arc<BoardCounts>,
    pub(super) exceptions: Arc<ExceptionCache>,
}

#[syncline_macros::async_impl]
impl Handler for PeerRequestHandler {
    async fn handle(&self, request: TransportRequest) -> Bytes {
        let response = match PeerRequest::decode(&request.payload) {
            Ok(ask) => self.answer(ask, request.from.clone()).await,
            Err(error) => {
                tracing::error!(from = %request.from, %error, "unreadable request from a node");
                PeerResponse::NotUnderstood(error.to_string())
            }
        };
        response.encode()
    }
}

impl PeerRequestHandler {
    async fn answer(&self, ask: PeerRequest, from: NodeId) -> PeerResponse {
        match ask {
            PeerRequest::Deliver { inside, envelope } => {
                self.deliver(*envelope, if inside { Priority::INSIDE } else { Priority::OUTSIDE }, &from)
                    .await
            }
            PeerRequest::DeliverClassed { inside, class, envelope } => {
                let priority =
                    if inside { Priority::Inside(class.latency) } else { Priority::Outside(class) };
                self.deliver(*envelope, priority, &from).await
            }
            PeerRequest::State(entity) => {
                let state = self.host.state(&entity).await;
                state.map_or_else(
                    |error| self.to_refusal(entity.shard(), &error),
                    |state| PeerResponse::State(state.map(Box::new)),
                )
            }
            PeerRequest::Take(shard) => self.claim(shard).await,
            PeerRequest::Board => {
                let counted = self.board_counts.read();
                PeerResponse::Board(counted.as_of, (*counted.board).clone())
            }
            PeerRequest::Load => PeerResponse::Load(self.board_counts.list_samples()),
            PeerRequest::Exceptions { shards, query } => {
                let (shards, overview) = self.exceptions.overview(&self.host, &shards, &query).await;
                PeerResponse::Exceptions { shards, overview: Box::new(overview) }
            }
            PeerRequest::ExceptionTotals(shards) => {
                let (shards, totals) = self.exceptions.count(&self.host, &shards);
                PeerResponse::ExceptionTotals(shards, totals)
            }
        }
    }

    /// Delivers a message that the node `from` received.
    async fn deliver(&self, message: Envelope, priority: Priority, from: &NodeId) -> PeerResponse {
        let shard = message.subject.shard();
        let delivered = self.host.on_behalf_of(from).deliver(message, priority).await;
        delivered.map_or_else(|error| self.to_refusal(shard, &error), PeerResponse::from)
    }

    async fn claim(&self, shard: ShardId) -> PeerResponse {
        let (taken, epoch) = oneshot::channel();
        let _ = self.takes.send(ClaimRequest { shard, taken });
        epoch.await.map_or_else(|_not_taken| self.redirect_to_holder(shard), PeerResponse::Taken)
    }

    fn to_refusal(&self, shard: ShardId, error: &DeliverError) -> PeerResponse {
        match error {
            DeliverError::NotOwner { .. } => self.redirect_to_holder(shard),
            error => PeerResponse::Refused(PeerDeliverError::from(error)),
        }
    }

    /// Answers with the shard's holder, but never with this node: it has just found out that it does not
    /// hold the shard, or is about to hand it over.
    fn redirect_to_holder(&self, shard: ShardId) -> PeerResponse {
        let holder = self.table.holder(shard).filter(|owned| owned.node != *self.host.node());
        PeerResponse::Elsewhere(holder.map(|owned| (owned.node, owned.epoch)))
    }
}
