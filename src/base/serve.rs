//! The HTTP listener: connection limits, timeouts and graceful shutdown. It is independent of the routes.
//!
//! Everything is bounded. When the maximum number of connections is reached, the next one replaces an idle one. If none is idle, it waits,
//! and further ones wait in the operating system's queue. There are timeouts for a request's headers, for its answer, and for idle
//! connections. At shutdown no new connections are accepted, and requests in progress are answered.

mod connection;
mod floods;
mod guesses;
pub mod places;
mod request;
mod tls;

use std::io;
use std::net::SocketAddr;
use std::os::fd::AsFd as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::watch;
use tokio::task::unconstrained;

use crate::secret::renew::Renewal;
use connection::{Connections, ListenerPhase};
use places::ConnectionSlots;
use tls::HttpCertificate;

/// Pause after a failed `accept`, e.g. for lack of file descriptors. Some will be free soon.
const ACCEPT_PAUSE: Duration = Duration::from_millis(500);

/// The number of connections that may wait to be accepted. With the usual 128, a burst of new connections overflows the queue, and the
/// clients try again only after a second.
const BACKLOG: u32 = 4_096;

/// The limits for clients.
#[derive(Debug, Clone, Copy)]
pub struct HttpLimits {
    /// Time limit for the TLS handshake, and for the headers of a request.
    pub header_timeout: Duration,
    /// Time limit for one request, from its headers to its answer. After that the answer is 503.
    pub request_timeout: Duration,
    /// Maximum number of open connections; at least 1.
    pub connections_max: usize,
}

/// The phases of a shutdown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ShutdownPhase {
    /// No shutdown.
    Running,
    /// Requests are served, and each answer closes its connection, so that clients send the next request to another node.
    Draining,
    /// No new connections are accepted.
    Closing,
}

/// An error in starting a listener. No address is bound after it.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Another process listens on the address.
    #[error(
        "{0} is in use: another process listens there; set http.listen to another port or stop the other process"
    )]
    InUse(SocketAddr),
    /// The address needs a privilege.
    #[error(
        "{0} may not be used: ports below 1024 need a privilege; set http.listen to a higher port or grant CAP_NET_BIND_SERVICE"
    )]
    Forbidden(SocketAddr),
    /// The address does not belong to this machine.
    #[error(
        "{0} is not an address of this machine; set http.listen to 127.0.0.1, or to 0.0.0.0 for all its addresses"
    )]
    Elsewhere(SocketAddr),
    /// The system refused for another reason.
    #[error("cannot listen on {address}: {source}; check http.listen")]
    Bind {
        /// The address.
        address: SocketAddr,
        /// The system's error.
        source: io::Error,
    },
    /// A file of `[http.tls]` is missing or invalid.
    #[error("{key} = {}: {problem}", path.display())]
    Pem {
        /// The setting.
        key: &'static str,
        /// The file.
        path: PathBuf,
        /// The problem and the fix.
        problem: String,
    },
}

/// A bound address that is not served yet. Connections wait in the operating system's queue.
#[derive(Debug)]
pub struct HttpListener {
    socket: TcpListener,
    address: SocketAddr,
    tls: Option<Arc<HttpCertificate>>,
}

impl HttpListener {
    /// Binds `address`; port 0 means any free one. `tls` has the PEM files of the certificate chain and of the private key.
    ///
    /// # Errors
    /// If the address cannot be bound or a file cannot be used. The message names the fix.
    pub fn bind(address: SocketAddr, tls: Option<(&Path, &Path)>) -> Result<Self, Error> {
        let tls = tls.map(|(cert, key)| HttpCertificate::load(cert, key).map(Arc::new)).transpose()?;
        let refused = |source: io::Error| match source.kind() {
            io::ErrorKind::AddrInUse => Error::InUse(address),
            io::ErrorKind::PermissionDenied => Error::Forbidden(address),
            io::ErrorKind::AddrNotAvailable => Error::Elsewhere(address),
            _ => Error::Bind { address, source },
        };
        let socket = listen(address).map_err(refused)?;
        let address = socket.local_addr().map_err(|source| Error::Bind { address, source })?;
        Ok(Self { socket, address, tls })
    }

    /// Creates a listener on a socket from [`HttpListener::duplicate`]. Answers the connections that have waited in its queue meanwhile.
    ///
    /// # Errors
    /// See [`HttpListener::bind`].
    pub fn adopt(socket: std::net::TcpListener, tls: Option<(&Path, &Path)>) -> Result<Self, Error> {
        let tls = tls.map(|(cert, key)| HttpCertificate::load(cert, key).map(Arc::new)).transpose()?;
        let nowhere = SocketAddr::from(([0, 0, 0, 0], 0));
        let address = socket.local_addr().map_err(|source| Error::Bind { address: nowhere, source })?;
        let socket = TcpListener::from_std(socket).map_err(|source| Error::Bind { address, source })?;
        Ok(Self { socket, address, tls })
    }

    /// Returns the same socket once more, which keeps the port open after this listener has ended.
    ///
    /// # Errors
    /// If the process has too many open files.
    pub fn duplicate(&self) -> Result<std::net::TcpListener, Error> {
        let duplicate = self.socket.as_fd().try_clone_to_owned().map(std::net::TcpListener::from);
        duplicate.map_err(|source| Error::Bind { address: self.address, source })
    }

    /// Returns the address, with the actual port if any free one was requested.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns the renewal of the certificate, if there is one.
    pub fn renewal(&self) -> Option<Renewal> {
        self.tls.as_ref().map(HttpCertificate::renewal)
    }

    /// Serves `router` until `ending` is [`ShutdownPhase::Closing`], then waits up to `drain_for` for connections to end. Each request has the
    /// extension `ConnectInfo<SocketAddr>`; each answer is counted by route.
    ///
    /// Returns false if some connections were cut, perhaps with unanswered requests. Dropping the future cuts all connections.
    pub async fn serve(
        self,
        router: Router,
        limits: HttpLimits,
        mut ending: watch::Receiver<ShutdownPhase>,
        drain_for: Duration,
    ) -> bool {
        let limits = HttpLimits { connections_max: reserve_files(limits.connections_max), ..limits };
        let places = ConnectionSlots::new("connections", limits.connections_max);
        let (stage, watched) = watch::channel(ListenerPhase::Open);
        let connections = Connections::new(router, limits, self.tls);
        let mut newcomer = None;
        loop {
            tokio::select! {
                // Outside the task's budget: a busy node would take a few dozen a turn, while their senders open ever more.
                accepted = unconstrained(accept(&self.socket)), if newcomer.is_none() => newcomer = Some(accepted),
                place = unconstrained(places.acquire()), if newcomer.is_some() => {
                    if let Some((stream, peer)) = newcomer.take() {
                        connections.begin(stream, peer, watched.clone(), &places, place);
                    }
                }
                changed = ending.changed() => match *ending.borrow_and_update() {
                    ShutdownPhase::Running if changed.is_ok() => {}
                    ShutdownPhase::Draining if changed.is_ok() => { stage.send_replace(ListenerPhase::Leaving); }
                    ShutdownPhase::Running | ShutdownPhase::Draining | ShutdownPhase::Closing => break,
                },
            }
        }
        drop(self.socket);
        // A connection that was just accepted has left the port's queue, so no later listener would answer it.
        if let Some((stream, peer)) = newcomer
            && let Ok(place) = tokio::time::timeout(ACCEPT_PAUSE, places.acquire()).await
        {
            connections.begin(stream, peer, watched, &places, place);
        }
        stage.send_replace(ListenerPhase::Draining);
        let all_ended =
            tokio::time::timeout(drain_for, places.wait_until_empty(limits.connections_max)).await.is_ok();
        stage.send_replace(ListenerPhase::Over);
        all_ended
    }
}

/// Raises the limit of open files, which is often 1,024, for `wanted` connections. Returns the number of connections that it allows.
fn reserve_files(wanted: usize) -> usize {
    let Rlimit { current: Some(mut files), maximum } = getrlimit(Resource::Nofile) else { return wanted };
    let raised = (wanted as u64).saturating_mul(2).min(maximum.unwrap_or(u64::MAX));
    if raised > files && setrlimit(Resource::Nofile, Rlimit { current: Some(raised), maximum }).is_ok() {
        files = raised;
    }
    // The rest is for the store and for calls.
    let allowed = usize::try_from(files - (files / 4).min(1_024)).unwrap_or(usize::MAX);
    if allowed < wanted {
        tracing::warn!(
            allowed,
            "fewer connections than http.connections_max are possible; raise `ulimit -Hn`"
        );
    }
    wanted.min(allowed)
}

fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.set_reuseaddr(true)?; // a restart must not wait for the connections of the last process to time out
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

/// Accepts the next connection.
async fn accept(socket: &TcpListener) -> (TcpStream, SocketAddr) {
    loop {
        match socket.accept().await {
            Ok(accepted) => return accepted,
            Err(error) if is_peer_error(&error) => {}
            Err(error) => {
                tracing::warn!(%error, "cannot accept connections; retrying");
                tokio::time::sleep(ACCEPT_PAUSE).await;
            }
        }
    }
}

/// Returns true if only this connection failed, before it was accepted.
fn is_peer_error(error: &io::Error) -> bool {
    use io::ErrorKind::{ConnectionAborted, ConnectionRefused, ConnectionReset, Interrupted};
    matches!(error.kind(), ConnectionAborted | ConnectionRefused | ConnectionReset | Interrupted)
}
