//! Requests between nodes, and their answers.
//!
//! The rule: a caller whose request fails must know whether it may have been handled. [`Error::NotSent`], [`Error::Busy`],
//! [`Error::TooLarge`] and [`Error::Refused`] mean that nothing was done and nothing will be: retry, or ask another node.
//! [`Error::Unknown`] means that the request was sent and no answer arrived: retry it only if it is idempotent. When a connection
//! dies, all its calls fail at once, without waiting for their deadlines.
//!
//! ```text
//! caller ── call ─► bounds ─► link (opens a connection, keeps it) ─► queue ─► writer: all that waits, one write ─┐
//!                                                                                    mutual TLS 1.3 over TCP     │
//! caller ◄─ answer, by request id ◄─ reader ◄──── writer ◄── handler, a task per request ◄── bounds ◄── reader ◄─┘
//! ```
//! - A node opens one connection to each node that it calls ([`Transport::call`]), and answers on the connections that others open.
//! - Both sides authenticate: a certificate proves node and cluster ([`TlsFiles`]); the handshake exchanges protocol versions and
//!   each node's boot number. After a restart, connections of the former process are refused.
//! - Requests in flight are limited for each peer, in number and bytes, on both sides. Nothing queues beyond the limit: the caller
//!   gets [`Error::Busy`].
//! - A deadline is sent as the time that is left, so clocks need not agree. A request that arrives too late is not started.
//! - Payloads are opaque bytes; the caller encodes them.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use parking_lot::Mutex;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use syncline_base::clock::SharedClock;
use syncline_base::opaque::Opaque;
use syncline_model::id::NodeId;
use tokio::sync::watch;
use tokio::time::{Instant, timeout};

mod bounds;
mod callers;
mod frame;
#[doc(hidden)]
pub mod fuzz;
mod hello;
mod incoming;
mod link;
mod network;
mod open;
mod outgoing;
mod stats;
mod tls;
mod wire;

use bounds::Bounds;
use callers::Callers;
use hello::Hello;
pub use hello::{HandshakeRefusal, ProtocolVersions};
use link::PeerLink;
use network::SharedNetwork;
pub use network::{BoxedStream, Network, Stream, Tcp, TransportListener};
use stats::Counters;
pub use stats::{CallCounts, TransportStats};
use tls::NodeTlsIdentity;
pub use tls::{TlsError, TlsFiles, certificate_name};

/// Maximum number of links to keep; beyond it, links without a connection are dropped.
const LINKS_MAX: usize = 1_024;

/// The settings of a node's transport.
#[derive(Debug, Clone)]
pub struct TransportConfig {
    /// The node's name. With TLS it must be one label of a DNS name: lower-case letters, digits, hyphens.
    pub node: NodeId,
    /// The cluster's name. With TLS it must be a DNS name.
    pub cluster: String,
    /// The node's boot number, which grows with every start.
    pub boot: u64,
    /// The address to listen on; port 0 picks a free port.
    pub listen: SocketAddr,
    /// The protocol versions to offer: [`ProtocolVersions::OWN`], except in tests of future versions.
    pub versions: ProtocolVersions,
    /// The limits in size and time.
    pub limits: TransportLimits,
}

/// Limits in size and time. All nodes of a cluster should have the same.
#[derive(Debug, Clone)]
pub struct TransportLimits {
    /// Longest payload, in bytes. Between two nodes the smaller value applies.
    pub payload_max: u32,
    /// Maximum number of requests in flight with one peer, in each direction.
    pub in_flight_max: usize,
    /// Maximum bytes of their payloads; at least `payload_max`.
    pub in_flight_bytes_max: usize,
    /// The `retry_after` of [`Error::Busy`], returned when a limit is reached.
    pub retry_after: Duration,
    /// Maximum number of incoming connections. Each may hold `payload_max` bytes for a frame that is arriving.
    pub connections_max: usize,
    /// Time to open a connection.
    pub connect_timeout: Duration,
    /// Time for TLS and the handshake.
    pub handshake_timeout: Duration,
    /// After this time without a byte the caller sends a ping; after twice this time it closes the connection.
    pub keep_alive: Duration,
    /// Age at which a connection is replaced, so that it does not outlive its certificate.
    pub age_max: Duration,
    /// Pause after the first failure to connect; doubles with each further one.
    pub backoff_min: Duration,
    /// Longest pause.
    pub backoff_max: Duration,
}

impl Default for TransportLimits {
    fn default() -> Self {
        Self {
            payload_max: 8 << 20,
            in_flight_max: 1_024,
            in_flight_bytes_max: 64 << 20,
            retry_after: Duration::from_millis(25),
            connections_max: 256,
            connect_timeout: Duration::from_secs(1),
            handshake_timeout: Duration::from_secs(3),
            keep_alive: Duration::from_secs(1),
            age_max: Duration::from_hours(1),
            backoff_min: Duration::from_millis(50),
            backoff_max: Duration::from_secs(2),
        }
    }
}

impl TransportLimits {
    fn bounds(&self) -> Bounds {
        Bounds::new(self.in_flight_max, self.in_flight_bytes_max)
    }
}

/// Another node and its current address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Peer {
    /// The node's name. Whoever answers at the address must prove to be this node.
    pub node: NodeId,
    /// The address on which it listens.
    pub address: SocketAddr,
}

/// A request from another node.
#[derive(Debug, Clone)]
pub struct TransportRequest {
    /// The sender: with TLS as its certificate says, otherwise as it claims.
    pub from: NodeId,
    /// The request itself.
    pub payload: Bytes,
    /// The time until which the sender waits. A later answer is not sent; a handler is never cancelled.
    pub deadline: Instant,
}

/// Answers requests.
#[async_trait]
pub trait Handler: Send + Sync + 'static {
    /// Returns the answer, at most as long as the payload limit. Each request runs in its own task, up to the in-flight limit. A
    /// panic ends only this request: its caller gets [`Error::Unknown`].
    async fn handle(&self, request: TransportRequest) -> Bytes;
}

/// The reasons why a call has no answer. Each says whether the request may have been handled.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// Nothing was done, nor will be. Retry, or ask another node.
    #[error("nothing was sent to {node}: {why}")]
    NotSent {
        /// The peer.
        node: NodeId,
        /// The cause.
        why: String,
    },
    /// The request was sent and no answer arrived: it may have been handled, or may still be. Retry it only if it is idempotent.
    #[error("{node} gave no answer and may have handled the request: {why}")]
    Unknown {
        /// The peer.
        node: NodeId,
        /// The cause.
        why: String,
    },
    /// The limit of requests in flight with the peer is reached, here or there. Nothing was done.
    #[error("{node} has the maximum number of requests in flight; try again after {retry_after:?}")]
    Busy {
        /// The peer.
        node: NodeId,
        /// The time to wait before a retry.
        retry_after: Duration,
    },
    /// The payload is longer than one of the two nodes allows. Nothing was sent.
    #[error("a request of {bytes} bytes is too large for the transport, at most {max} are allowed")]
    TooLarge {
        /// Length of the payload, in bytes.
        bytes: usize,
        /// The limit, in bytes.
        max: u32,
    },
    /// The two nodes refuse to talk to each other. Nothing was sent; retrying fails until somebody changes the configuration.
    #[error("no connection to {node}: {why}")]
    Refused {
        /// The peer.
        node: NodeId,
        /// The kind of reason.
        refusal: HandshakeRefusal,
        /// The reason with both sides' values, and the fix.
        why: String,
    },
}

/// The reasons why a transport cannot start. Nothing was started.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// Other machines can reach the address, and TLS is not configured.
    #[error(
        "{0} is reachable from other machines, so the transport needs TLS: name ca, cert and key, or listen on loopback"
    )]
    Plain(SocketAddr),
    /// The address cannot be bound.
    #[error("cannot listen for other nodes on {address}: {source}; free the port or set another")]
    Listen {
        /// The address.
        address: SocketAddr,
        /// The system's error.
        source: std::io::Error,
    },
    /// The certificates cannot be used.
    #[error(transparent)]
    Tls(#[from] TlsError),
    /// A value is out of range.
    #[error("{0}")]
    Config(String),
}

/// The stages of a transport's life.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum TransportStage {
    /// Accepts requests.
    Open,
    /// Rejects new requests and finishes those in progress.
    Draining,
    /// Closes all connections.
    Over,
}

/// State shared by all parts of a transport.
struct TransportParts {
    config: TransportConfig,
    identity: Option<NodeTlsIdentity>,
    network: SharedNetwork,
    handler: Arc<dyn Handler>,
    counters: Arc<Counters>,
    callers: Callers,
    stage: watch::Sender<TransportStage>,
    in_hand: watch::Sender<usize>,
    chance: Mutex<StdRng>,
}

impl TransportParts {
    fn hello(&self) -> Hello {
        Hello {
            versions: self.config.versions,
            boot: self.config.boot,
            payload_max: self.config.limits.payload_max,
            cluster: self.config.cluster.clone(),
            node: self.config.node.clone(),
        }
    }

    /// Returns the backoff after `failures` earlier failures: it doubles each time, with a random factor of 0.5 to 1, so that nodes
    /// do not reconnect at the same moment.
    fn backoff(&self, failures: u32) -> Duration {
        let limits = &self.config.limits;
        let most = limits.backoff_min.saturating_mul(1 << failures.min(16)).min(limits.backoff_max);
        let part = self.chance.lock().random_range(0.5..=1.0);
        most.mul_f64(part)
    }
}

/// A node's endpoint for requests to and from other nodes. Clones share it.
#[derive(Clone)]
pub struct Transport {
    parts: Opaque<Arc<TransportParts>>,
    links: Opaque<Mutex<BTreeMap<NodeId, Arc<PeerLink>>>>,
    address: SocketAddr,
}

impl std::fmt::Debug for Transport {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Transport").field("node", &self.parts.config.node).finish_non_exhaustive()
    }
}

/// The dependencies of a transport.
#[derive(Debug)]
pub struct TransportDeps {
    /// The network.
    pub network: Arc<dyn Network>,
    /// The clock that certificates are validated against.
    pub clock: SharedClock,
    /// Seed of the random numbers. It must differ between processes.
    pub seed: u64,
}

impl Transport {
    /// Listens, and answers with `handler` until `shutdown`, which cuts every connection. Call [`Self::drain`] first.
    ///
    /// # Errors
    /// If `tls` is missing and other machines can reach the address, if a file cannot be used, or if the address cannot be bound.
    ///
    /// # Panics
    /// Outside of a tokio runtime.
    pub async fn start(
        config: TransportConfig,
        tls: Option<TlsFiles>,
        world: TransportDeps,
        handler: Arc<dyn Handler>,
        shutdown: impl Future<Output = ()> + Send + 'static,
    ) -> Result<Self, StartError> {
        check_config(&config)?;
        let TransportDeps { network, clock, seed } = world;
        if tls.is_none() && !network.stays_here(config.listen) {
            return Err(StartError::Plain(config.listen));
        }
        let load = |files| NodeTlsIdentity::load(files, &config.node, &config.cluster, clock);
        let identity = tls.map(load).transpose()?;
        let refused = |source| StartError::Listen { address: config.listen, source };
        let listener = network.listen(config.listen).await.map_err(refused)?;
        let address = listener.address();
        let parts = Arc::new(TransportParts {
            config,
            identity,
            network,
            handler,
            counters: Arc::default(),
            callers: Callers::default(),
            stage: watch::channel(TransportStage::Open).0,
            in_hand: watch::channel(0).0,
            chance: Mutex::new(StdRng::seed_from_u64(seed)),
        });
        tokio::spawn(incoming::listen(parts.clone(), listener));
        let all = parts.clone();
        tokio::spawn(async move {
            shutdown.await;
            all.stage.send_replace(TransportStage::Over);
        });
        Ok(Self { parts: Opaque::new(parts), links: Opaque::new(Mutex::default()), address })
    }

    /// Returns the address it listens on, with the actual port.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Sends a request to a peer and waits for the answer, at most `deadline`, including the time to connect.
    ///
    /// # Errors
    /// Each error says whether the request may have been handled.
    pub async fn call(&self, peer: &Peer, payload: Bytes, deadline: Duration) -> Result<Bytes, Error> {
        let max = self.parts.config.limits.payload_max;
        let ended = if payload.len() > max as usize {
            Err(Error::TooLarge { bytes: payload.len(), max })
        } else if *self.parts.stage.borrow() == TransportStage::Over {
            Err(Error::NotSent { node: peer.node.clone(), why: "this node stops".to_owned() })
        } else {
            let until = Instant::now() + deadline;
            self.link_to(peer).call(&self.parts, peer, payload, until).await
        };
        self.parts.counters.count_call(&ended);
        ended
    }

    /// Lets the next call to `node` try to connect at once, also if earlier attempts failed. Call it when the node has come up.
    pub fn end_backoff(&self, node: &NodeId) {
        if let Some(link) = self.links.lock().get(node) {
            link.end_backoff();
        }
    }

    /// Rejects new requests and waits, at most `within`, until those in progress are answered. Returns false if some are not.
    ///
    /// Connections stay open, so that callers get an answer, and this node can still make calls.
    pub async fn drain(&self, within: Duration) -> bool {
        self.parts.stage.send_if_modified(|stage| {
            let is_open = *stage == TransportStage::Open;
            if is_open {
                *stage = TransportStage::Draining;
            }
            is_open
        });
        let mut in_hand = self.parts.in_hand.subscribe();
        timeout(within, in_hand.wait_for(|count| *count == 0)).await.is_ok()
    }

    /// Reads the certificate files again. Returns true if they have changed. New connections use them, old ones stay.
    ///
    /// # Errors
    /// If the files cannot be used. The former certificates stay in use.
    pub fn reload(&self) -> Result<bool, TlsError> {
        self.parts.identity.as_ref().map_or(Ok(false), NodeTlsIdentity::reload)
    }

    /// Returns the counters.
    pub fn stats(&self) -> TransportStats {
        self.parts.counters.snapshot(*self.parts.in_hand.borrow())
    }

    fn link_to(&self, peer: &Peer) -> Arc<PeerLink> {
        let mut links = self.links.lock();
        if links.len() >= LINKS_MAX {
            links.retain(|_, link| !link.is_unused());
        }
        let fresh = || Arc::new(PeerLink::new(peer.address, self.parts.config.limits.bounds()));
        links.entry(peer.node.clone()).or_insert_with(fresh).clone()
    }
}

/// Rejects settings that cannot work.
fn check_config(config: &TransportConfig) -> Result<(), StartError> {
    let limits = &config.limits;
    let wrong = |text: String| Err(StartError::Config(text));
    for (what, name) in [("node", &*config.node.0), ("cluster", &config.cluster)] {
        if !hello::is_name(name) {
            return wrong(format!(
                "the transport's {what} name `{}` must have 1 to 255 bytes and no control characters",
                name.escape_debug()
            ));
        }
    }
    if config.versions.min > config.versions.max {
        return wrong(format!("there are no protocol versions {}", config.versions));
    }
    if limits.in_flight_max == 0 || limits.connections_max == 0 || limits.keep_alive.is_zero() {
        return wrong(
            "the transport's in_flight_max, connections_max and keep_alive must be more than 0".to_owned(),
        );
    }
    if limits.in_flight_bytes_max < limits.payload_max as usize {
        return wrong(format!(
            "the transport's in_flight_bytes_max of {} must be at least payload_max, {}, or the largest payload would never be sent",
            limits.in_flight_bytes_max, limits.payload_max
        ));
    }
    Ok(())
}
