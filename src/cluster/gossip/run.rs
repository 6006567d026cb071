//! The task behind [`super::Gossip`]: waits for datagrams, timers and commands, and does the swarm's I/O.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use syncline_base::intake::SpoolReport;
use syncline_model::id::{Epoch, ShardId};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::Instant;

use super::card::{GossipMembers, NodeCard};
use super::datagrams::Datagrams;
use super::key::KeyRing;
use super::swarm::Swarm;
use super::{SharedStats, seal};

/// Number of datagrams in a row after which timers are checked, so that a flood cannot stop the probes.
const BURST_MAX: u32 = 64;

/// Pause after a socket error, so that a broken socket does not use a whole core.
const BROKEN_PAUSE: Duration = Duration::from_millis(100);

/// Commands from the holders of a [`super::Gossip`].
#[derive(Debug)]
pub(super) enum GossipCommand {
    TellEpochs(Vec<(ShardId, Epoch)>),
    UpdateCard(Box<NodeCard>),
    UpdateSpool(Option<SpoolReport>),
    ReplaceKeys(KeyRing),
    Leave(oneshot::Sender<()>),
}

/// The task, with the channels for its results.
#[derive(Debug)]
pub(super) struct GossipTask {
    pub(super) swarm: Swarm,
    pub(super) datagrams: Arc<dyn Datagrams>,
    pub(super) members: watch::Sender<Arc<GossipMembers>>,
    pub(super) rejoins: watch::Sender<u64>,
    pub(super) stats: SharedStats,
}

impl GossipTask {
    /// Runs until the node leaves or every [`super::Gossip`] is dropped.
    pub(super) async fn run(mut self, mut inbox: mpsc::UnboundedReceiver<GossipCommand>) {
        let (found, mut lookups) = mpsc::channel(1);
        let mut buffer = vec![0; seal::DATAGRAM_MAX + 1];
        let mut burst = 0;
        loop {
            if burst >= BURST_MAX {
                burst = 0;
                self.swarm.wake(Instant::now());
            }
            self.apply_outputs(&found).await;
            tokio::select! {
                biased;
                command = inbox.recv() => match command {
                    None => return,
                    Some(GossipCommand::Leave(done)) => {
                        self.swarm.leave(Instant::now());
                        self.apply_outputs(&found).await;
                        let _nobody_waits = done.send(());
                        return;
                    }
                    Some(command) => self.execute(command),
                },
                Some(addrs) = lookups.recv() => self.swarm.set_resolved(addrs, Instant::now()),
                received = self.datagrams.recv_from(&mut buffer) => {
                    burst += 1;
                    self.receive(received.map(|(length, from)| (&buffer[..length], from))).await;
                }
                () = tokio::time::sleep_until(self.swarm.next_due()) => {
                    burst = 0;
                    self.swarm.wake(Instant::now());
                }
            }
        }
    }

    async fn receive(&mut self, received: std::io::Result<(&[u8], SocketAddr)>) {
        match received {
            Ok((datagram, from)) => self.swarm.receive(datagram, from, Instant::now()),
            Err(error) => {
                tracing::warn!(%error, "gossip socket failed; retrying");
                tokio::time::sleep(BROKEN_PAUSE).await;
            }
        }
    }

    fn execute(&mut self, command: GossipCommand) {
        match command {
            GossipCommand::TellEpochs(epochs) => self.swarm.broadcast_epochs(&epochs),
            GossipCommand::UpdateCard(card) => self.swarm.update_card(*card),
            GossipCommand::UpdateSpool(spool) => self.swarm.update_spool(spool),
            GossipCommand::ReplaceKeys(keys) => self.swarm.replace_keys(keys),
            GossipCommand::Leave(_) => unreachable!("leaving ends the task where it is received"),
        }
    }

    /// Sends the swarm's datagrams, starts its lookups and publishes its state.
    async fn apply_outputs(&mut self, found: &mpsc::Sender<Vec<SocketAddr>>) {
        for outgoing in self.swarm.take_outgoing() {
            match self.datagrams.send_to(&outgoing.datagram, outgoing.to).await {
                Ok(()) => self.swarm.stats.sent += 1,
                Err(error) => {
                    tracing::debug!(to = %outgoing.to, %error, "datagram not sent");
                    self.swarm.stats.unsent += 1;
                }
            }
        }
        if let Some(names) = self.swarm.take_lookup() {
            tokio::spawn(resolve_names(self.datagrams.clone(), names, found.clone()));
        }
        if let Some(members) = self.swarm.take_members() {
            self.members.send_if_modified(|known| {
                let differs = *known != members;
                *known = members;
                differs
            });
        }
        let rejoins = self.swarm.rejoins;
        self.rejoins.send_if_modified(|known| std::mem::replace(known, rejoins) != rejoins);
        self.stats.set(self.swarm.stats);
    }
}

/// Looks up all `names`. Drops the result if an earlier one is still waiting: the next announcement looks them up again.
async fn resolve_names(
    datagrams: Arc<dyn Datagrams>,
    names: Vec<String>,
    found: mpsc::Sender<Vec<SocketAddr>>,
) {
    let mut addrs = Vec::new();
    for name in names {
        match datagrams.resolve(&name).await {
            Ok(resolved) => addrs.extend(resolved),
            Err(error) => tracing::debug!(%name, %error, "cannot resolve a seed's name"),
        }
    }
    let _full = found.try_send(addrs);
}
