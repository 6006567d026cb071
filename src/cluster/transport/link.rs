//! The link to one other node: opens a connection when it is needed, keeps it, and replaces it when it has ended.
//!
//! After a failure, calls fail at once with the same reason until a backoff has passed, which doubles each time. Calls made while a
//! connection is being opened wait for it. The attempt runs in its own task, so that a caller with a short deadline does not cancel
//! it for the others.

use std::net::SocketAddr;
use std::sync::Arc;

use bytes::Bytes;
use futures::FutureExt as _;
use futures::future::{BoxFuture, Shared};
use parking_lot::{Mutex, MutexGuard};
use tokio::time::{Instant, timeout_at};

use super::bounds::Bounds;
use super::outgoing::OutgoingConnection;
use super::{Error, Peer, TransportParts, open};

/// An attempt to open a connection, shared by all calls that wait for it.
type ConnectAttempt = Shared<BoxFuture<'static, Result<Arc<OutgoingConnection>, Error>>>;

/// The state of a link.
enum LinkState {
    /// Not tried yet, or the last connection has ended.
    Idle,
    /// A connection is being opened.
    Opening(ConnectAttempt),
    /// There is a connection, though it may have ended since.
    Up(Arc<OutgoingConnection>),
    /// The last attempt failed. The next one starts after `until` at the earliest.
    Down { until: Instant, error: Error },
}

/// The link to one node, at whatever address.
pub(super) struct PeerLink {
    bounds: Bounds,
    route: Mutex<LinkRoute>,
}

struct LinkRoute {
    address: SocketAddr,
    state: LinkState,
    /// Failed attempts since the last success.
    failures: u32,
}

impl PeerLink {
    pub(super) fn new(address: SocketAddr, bounds: Bounds) -> Self {
        Self { bounds, route: Mutex::new(LinkRoute { address, state: LinkState::Idle, failures: 0 }) }
    }

    /// Calls the peer, and opens a connection if there is none.
    pub(super) async fn call(
        self: &Arc<Self>,
        parts: &Arc<TransportParts>,
        peer: &Peer,
        payload: Bytes,
        deadline: Instant,
    ) -> Result<Bytes, Error> {
        let limits = &parts.config.limits;
        let Some(_permit) = self.bounds.take(payload.len()) else {
            return Err(Error::Busy { node: peer.node.clone(), retry_after: limits.retry_after });
        };
        let _counted = parts.counters.in_flight_out.guard();
        let outgoing = match self.connection_or_attempt(parts, peer) {
            Ok(there) => there?,
            Err(attempt) => timeout_at(deadline, attempt).await.unwrap_or_else(|_elapsed| {
                let why = format!("the deadline passed while {} was being reached", peer.address);
                Err(Error::NotSent { node: peer.node.clone(), why })
            })?,
        };
        outgoing.call(payload, deadline).await
    }

    /// Forgets the attempts that failed.
    pub(super) fn end_backoff(&self) {
        let mut route = self.lock_route();
        route.failures = 0;
        if matches!(route.state, LinkState::Down { .. }) {
            route.state = LinkState::Idle;
        }
    }

    /// Returns true if the link can be dropped without loss.
    pub(super) fn is_unused(&self) -> bool {
        let is_up = |state: &LinkState| matches!(state, LinkState::Up(_) | LinkState::Opening(_));
        self.bounds.in_flight() == 0 && !is_up(&self.lock_route().state)
    }

    /// Returns the connection, or the reason why there is none; as `Err`, the attempt to wait for.
    fn connection_or_attempt(
        self: &Arc<Self>,
        parts: &Arc<TransportParts>,
        peer: &Peer,
    ) -> Result<Result<Arc<OutgoingConnection>, Error>, ConnectAttempt> {
        let mut route = self.lock_route();
        if route.address != peer.address {
            *route = LinkRoute { address: peer.address, state: LinkState::Idle, failures: 0 };
        }
        match &route.state {
            LinkState::Up(outgoing) if outgoing.is_usable(parts.config.limits.age_max) => {
                Ok(Ok(outgoing.clone()))
            }
            LinkState::Down { until, error } if Instant::now() < *until => Ok(Err(error.clone())),
            LinkState::Opening(attempt) => Err(attempt.clone()),
            _ => {
                let attempt = self.start_attempt(parts.clone(), peer.clone());
                route.state = LinkState::Opening(attempt.clone());
                Err(attempt)
            }
        }
    }

    fn start_attempt(self: &Arc<Self>, parts: Arc<TransportParts>, peer: Peer) -> ConnectAttempt {
        let link = self.clone();
        let node = peer.node.clone();
        let task = tokio::spawn(async move {
            let opened = open::open(&parts, &peer).await;
            link.record_attempt(&parts, &peer, &opened);
            opened
        });
        let attempt = task.map(move |joined| {
            let why = || "the attempt to reach it was interrupted".to_owned();
            joined.unwrap_or_else(|_stopped| Err(Error::NotSent { node, why: why() }))
        });
        attempt.boxed().shared()
    }

    /// Records the result of an attempt, unless the node has a new address by now.
    fn record_attempt(
        &self,
        parts: &TransportParts,
        peer: &Peer,
        opened: &Result<Arc<OutgoingConnection>, Error>,
    ) {
        let mut route = self.lock_route();
        if route.address != peer.address {
            return;
        }
        match opened {
            Ok(outgoing) => {
                route.failures = 0;
                route.state = LinkState::Up(outgoing.clone());
            }
            Err(error) => {
                if route.failures == 0 {
                    tracing::warn!(peer = %peer.node, address = %peer.address, %error, "cannot reach peer");
                }
                let pause = parts.backoff(route.failures);
                route.failures = route.failures.saturating_add(1);
                route.state = LinkState::Down { until: Instant::now() + pause, error: error.clone() };
            }
        }
    }

    fn lock_route(&self) -> MutexGuard<'_, LinkRoute> {
        self.route.lock()
    }
}
