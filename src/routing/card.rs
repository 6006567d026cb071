//! This node's card, and the two reasons to change it: the node drains, or it does not reach the store.

use std::time::Duration;

use parking_lot::Mutex;
use syncline_cluster::gossip::{Gossip, NodeCard};
use tokio::sync::watch;
use tokio::time::Instant;

use super::DriverProgress;

/// Time between two checks of the age of the last store read.
const CHECK_EVERY: Duration = Duration::from_millis(100);

/// The card that this node announces.
#[derive(Debug)]
pub(super) struct OwnCard {
    gossip: Gossip,
    announced: Mutex<NodeCard>,
}

impl OwnCard {
    /// `card` is the one with which `gossip` was started.
    pub(super) fn new(gossip: Gossip, card: NodeCard) -> Self {
        Self { gossip, announced: Mutex::new(card) }
    }

    /// Announces whether this node is draining, if that is new.
    pub(super) fn set_draining(&self, draining: bool) {
        let mut card = self.announced.lock();
        if card.draining != draining {
            card.draining = draining;
            self.announce(&card);
        }
    }

    /// Announces the weight 0 while the last store read is older than `fresh_for`, and `weight` otherwise. Never returns.
    ///
    /// Other nodes cannot see this in the store once they have taken over the node's leases, and would leave shards to it that it cannot claim.
    pub(super) async fn follow_store_reads(
        &self,
        weight: u16,
        progress: watch::Receiver<DriverProgress>,
        fresh_for: Duration,
    ) {
        let started_at = Instant::now();
        loop {
            tokio::time::sleep(CHECK_EVERY).await;
            let read_at = progress.borrow().seen.unwrap_or(started_at);
            self.set_weight(if read_at.elapsed() > fresh_for { 0 } else { weight });
        }
    }

    fn set_weight(&self, weight: u16) {
        let mut card = self.announced.lock();
        if card.weight != weight {
            card.weight = weight;
            tracing::info!(weight, "weight announced; it is 0 while the store does not answer");
            self.announce(&card);
        }
    }

    fn announce(&self, card: &NodeCard) {
        if let Err(error) = self.gossip.update_card(card.clone()) {
            tracing::warn!(%error, "change of this node not announced");
        }
    }
}
