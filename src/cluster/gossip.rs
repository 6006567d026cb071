//! Cluster membership by gossip: nodes tell each other, in small encrypted datagrams, who is up and what each can do.
//!
//! The protocol is SWIM (Das, Gupta, Motivala, 2002; crate `foca`): every half second a node probes another, chosen at random. If
//! no answer arrives, other nodes probe it too; then it is suspected, may object for three seconds, and is declared down. News
//! travels along with the probes, so the cost per node does not grow with the cluster.
//!
//! Membership is only a hint. Two nodes may believe different things for seconds, so it never decides anything alone: it says who
//! *should* own a shard, and the journal's epochs say who *may* write.
//!
//! Additions to SWIM:
//! - Datagrams are encrypted with a ring of keys, and each counts once (`seal`). A node without a key is ignored.
//! - A node has a name and a boot number that grows with each start ([`next_boot`]), so that an outdated process is not mistaken
//!   for it.
//! - A node keeps announcing itself to seeds that are not members: SWIM alone never heals a cluster that fell into single nodes.
//! - Nodes broadcast two kinds of news: every node's [`NodeCard`], and the highest epoch of each shard. A new owner takes an epoch
//!   above all that any node knows, even if the store has lost it.
//!
//! [`Gossip::start`] runs it in one task. `swarm` is the protocol without socket or clock; `run` does the I/O.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;
use syncline_base::intake::SpoolReport;
use syncline_model::id::{Epoch, NodeId, SHARDS, ShardId};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::Instant;

mod boot;
mod card;
mod datagrams;
#[doc(hidden)]
pub mod fuzz;
mod key;
mod peer;
mod piggyback;
mod run;
mod seal;
mod swarm;
mod timers;
mod window;
mod wire;

pub use boot::next_boot;
pub use card::{GossipMember, GossipMembers, NodeCard};
pub use datagrams::{Datagrams, Udp};
pub use key::{GossipKey, KeyId, KeyRing};
use piggyback::SharedNews;
use run::{GossipCommand, GossipTask};

/// The settings of a node's gossip.
#[derive(Debug, Clone)]
pub struct GossipConfig {
    /// This node's card. Its name is the node's name.
    pub card: NodeCard,
    /// The cluster's name: 1 to 63 bytes. Datagrams of other clusters are ignored, even with the same keys.
    pub cluster: String,
    /// This node's address as other nodes see it.
    pub advertise: SocketAddr,
    /// Nodes to contact first. A node may be among its own seeds, so that all can share one list. Two or three that rarely move are
    /// enough.
    pub seeds: Vec<Seed>,
    /// The keys. The first encrypts, all decrypt.
    pub keys: KeyRing,
    /// This start's boot number, from [`next_boot`].
    pub boot: u64,
}

/// A node to contact first.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Seed {
    /// By address.
    Addr(SocketAddr),
    /// By `host:port`, looked up each time.
    Name(String),
}

impl Seed {
    fn addr(&self) -> Option<SocketAddr> {
        if let Self::Addr(addr) = self { Some(*addr) } else { None }
    }

    fn name(&self) -> Option<&str> {
        if let Self::Name(name) = self { Some(name) } else { None }
    }
}

impl std::str::FromStr for Seed {
    type Err = Error;

    /// Reads `10.0.0.1:7946`, `[2001:db8::1]:7946` or `nodes.example:7946`.
    fn from_str(text: &str) -> Result<Self, Error> {
        if let Ok(addr) = text.parse() {
            return Ok(Self::Addr(addr));
        }
        let is_name = |(host, port): (&str, &str)| {
            !host.is_empty()
                && !host.contains([':', '/', ' '])
                && port.parse::<u16>().is_ok_and(|port| port > 0)
        };
        let found = text.rsplit_once(':').is_some_and(is_name);
        if found { Ok(Self::Name(text.to_owned())) } else { Err(Error::Seed(text.to_owned())) }
    }
}

/// The reasons why gossip cannot start, or has ended.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A name or label cannot be sent. Nothing was started or changed.
    #[error("the {what} `{text}` must have 1 to 63 bytes and no control characters: choose another")]
    Text {
        /// The kind of text.
        what: &'static str,
        /// The text, cut to 80 characters.
        text: String,
    },
    /// The card belongs to another node. Nothing was changed.
    #[error("a node can only change its own card: the name is `{own}`, the card's is `{card}`")]
    OtherCard {
        /// The node's name.
        own: String,
        /// The card's name.
        card: String,
    },
    /// No node could send to that address. Nothing was started.
    #[error("nobody can send to {0}: advertise this machine's address as other nodes see it, with its port")]
    Advertise(SocketAddr),
    /// The text is not a seed.
    #[error("`{0}` is not a seed: write host:port, e.g. node-1.example:7946")]
    Seed(String),
    /// The text is not a key. The message does not show it.
    #[error("a gossip key must be 32 random bytes in base64: `openssl rand -base64 32` makes one")]
    Key,
    /// There is no key.
    #[error("gossip needs at least one key: `openssl rand -base64 32` makes one; give it to every node")]
    NoKeys,
    /// The socket could not be opened.
    #[error("cannot listen for gossip at {listen}: {source}; free the UDP port or set another")]
    Bind {
        /// The address.
        listen: SocketAddr,
        /// The system's error.
        source: std::io::Error,
    },
    /// The boot counter could not be read or written. It may or may not have been raised; nothing was started.
    #[error(
        "the boot counter in {path:?} cannot be read or kept: {source}; the node must be able to write there"
    )]
    Boot {
        /// The file.
        path: PathBuf,
        /// The system's error.
        source: std::io::Error,
    },
    /// The file does not contain a counter. Nothing was changed.
    #[error(
        "{path:?} holds `{text}` instead of a boot counter: if the file is not another's, remove it and start again"
    )]
    BootText {
        /// The file.
        path: PathBuf,
        /// Its content, cut to 40 characters.
        text: String,
    },
    /// The task has ended because this node has left.
    #[error("this node has left the gossip: start it again to take part")]
    Left,
}

/// Counts of datagrams since the start, with the reasons for dropping.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct GossipStats {
    /// Sent.
    pub sent: u64,
    /// The system refused to send them.
    pub unsent: u64,
    /// Received, including those dropped.
    pub received: u64,
    /// Dropped: not gossip, or another version. If the sender has a key, this is a bug there.
    pub malformed: u64,
    /// Dropped: from another cluster.
    pub other_cluster: u64,
    /// Dropped: encrypted with an unknown key, or changed on the way.
    pub unauthentic: u64,
    /// Dropped: received before, too old to tell, or from a process that has been restarted since.
    pub replayed: u64,
    /// Dropped: sent by this node to itself, through an address among the seeds.
    pub own: u64,
    /// Dropped: from another process with this node's name. Two nodes share a name: fix it at once.
    pub namesakes: u64,
}

/// A node's membership in the cluster. Clones share it. When the last one is dropped, the node falls silent, as if it had crashed.
#[derive(Debug, Clone)]
pub struct Gossip {
    commands: mpsc::UnboundedSender<GossipCommand>,
    members: watch::Receiver<Arc<GossipMembers>>,
    rejoins: watch::Receiver<u64>,
    news: SharedNews,
    stats: SharedStats,
    node: Arc<str>,
}

/// The counters, written by the task and read by others.
#[derive(Debug, Clone, Default)]
struct SharedStats(Arc<Mutex<GossipStats>>);

impl SharedStats {
    fn get(&self) -> GossipStats {
        *self.0.lock()
    }

    fn set(&self, stats: GossipStats) {
        *self.0.lock() = stats;
    }
}

impl Gossip {
    /// Starts the task, which contacts the seeds at once. `seed` seeds the random numbers; it must differ between processes.
    ///
    /// # Errors
    /// If a text cannot be sent, or no node could send to the advertised address. [`Self::members`] shows whether any node answers.
    ///
    /// # Panics
    /// Outside of a tokio runtime.
    pub fn start(config: GossipConfig, datagrams: Arc<dyn Datagrams>, seed: u64) -> Result<Self, Error> {
        config.card.check()?;
        card::check_text("cluster", &config.cluster)?;
        if config.advertise.ip().is_unspecified() || config.advertise.port() == 0 {
            return Err(Error::Advertise(config.advertise));
        }
        let (commands, inbox) = mpsc::unbounded_channel();
        let (news, stats) = (SharedNews::default(), SharedStats::default());
        let node = config.card.node.0.clone();
        let mut swarm = swarm::Swarm::new(config, news.clone(), seed, Instant::now());
        let (members_tx, members) = watch::channel(swarm.take_members().unwrap_or_default());
        let (rejoins_tx, rejoins) = watch::channel(0);
        let runner =
            GossipTask { swarm, datagrams, members: members_tx, rejoins: rejoins_tx, stats: stats.clone() };
        tokio::spawn(runner.run(inbox));
        Ok(Self { commands, members, rejoins, news, stats, node })
    }

    /// Watches the members that are up. A node is listed once its card has arrived. The channel closes when this node has left.
    pub fn members(&self) -> watch::Receiver<Arc<GossipMembers>> {
        self.members.clone()
    }

    /// Counts how often this node was declared down and came back. After each change other nodes may own its shards: revalidate
    /// every lease.
    pub fn rejoins(&self) -> watch::Receiver<u64> {
        self.rejoins.clone()
    }

    /// Broadcasts these epochs to all nodes, including those that join later.
    ///
    /// # Panics
    /// If a shard number is not below [`SHARDS`].
    pub fn broadcast_epochs(&self, epochs: &[(ShardId, Epoch)]) {
        assert!(epochs.iter().all(|(shard, _)| shard.0 < SHARDS), "shards are below {SHARDS}: {epochs:?}");
        let changed: Vec<(ShardId, Epoch)> = {
            let mut news = self.news.lock();
            epochs.iter().copied().filter(|(shard, epoch)| news.add_epoch(*shard, *epoch)).collect()
        };
        if !changed.is_empty() {
            let _gone = self.commands.send(GossipCommand::TellEpochs(changed));
        }
    }

    /// Returns the highest known epoch of each shard.
    pub fn epochs(&self) -> BTreeMap<ShardId, Epoch> {
        self.news.lock().epochs.clone()
    }

    /// Replaces this node's card and broadcasts it.
    ///
    /// # Errors
    /// If the card belongs to another node, one of its texts cannot be sent, or this node has left.
    pub fn update_card(&self, card: NodeCard) -> Result<(), Error> {
        card.check()?;
        if card.node.0 != self.node {
            return Err(Error::OtherCard { own: self.node.to_string(), card: card.node.to_string() });
        }
        self.commands.send(GossipCommand::UpdateCard(Box::new(card))).map_err(|_ended| Error::Left)
    }

    /// Broadcasts the content of this node's spools; `None` if they are empty.
    #[doc(hidden)]
    pub fn announce_spool(&self, report: Option<SpoolReport>) {
        let _gone = self.commands.send(GossipCommand::UpdateSpool(report));
    }

    /// Returns the newest boot number of each node and the last report of its spools, also for nodes that went down within a day.
    #[doc(hidden)]
    pub fn list_spools(&self) -> Vec<(NodeId, u64, Option<SpoolReport>)> {
        self.news.lock().cards.iter().map(|(node, known)| (node.clone(), known.boot, known.spool)).collect()
    }

    /// Replaces the keys; see [`KeyRing`] for the order of the steps.
    ///
    /// # Errors
    /// If this node has left.
    pub fn replace_keys(&self, keys: KeyRing) -> Result<(), Error> {
        self.commands.send(GossipCommand::ReplaceKeys(keys)).map_err(|_ended| Error::Left)
    }

    /// Tells the peers that this node leaves, so that they need not detect it. Returns when that is sent, and ends the task.
    pub async fn leave(&self) {
        let (done, left) = oneshot::channel();
        let _left_before = self.commands.send(GossipCommand::Leave(done));
        let _ended = left.await;
    }

    /// Returns the counters.
    pub fn stats(&self) -> GossipStats {
        self.stats.get()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_seed_is_an_address_or_a_name_with_a_port() {
        let seed = |text: &str| text.parse::<Seed>();
        assert_eq!(seed("10.0.0.1:7946").unwrap(), Seed::Addr("10.0.0.1:7946".parse().unwrap()));
        assert_eq!(seed("[::1]:7946").unwrap(), Seed::Addr("[::1]:7946".parse().unwrap()));
        assert_eq!(seed("nodes.example:7946").unwrap(), Seed::Name("nodes.example:7946".to_owned()));
        for text in ["", "nodes.example", ":7946", "nodes.example:0", "nodes:many", "udp://a:1", "::1"] {
            assert!(matches!(seed(text), Err(Error::Seed(_))), "{text}");
        }
    }
}
