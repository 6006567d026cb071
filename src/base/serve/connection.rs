//! Serves one HTTP connection, from its handshake to its end.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::ConnectInfo;
use axum::http::header::{CONNECTION, HOST};
use axum::http::{HeaderValue, Version};
use axum::response::Response;
use bytes::Bytes;
use hyper::body::{Body as _, Incoming};
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::conn::auto::Builder;
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::sync::{OwnedSemaphorePermit, watch};
use tokio::time::{Instant, sleep, timeout};
use tower::ServiceExt as _;

use super::floods::FloodBrake;
use super::places::{Activity, ConnectionSlots};
use super::tls::HttpCertificate;
use super::{HttpLimits, request};
use crate::problem::ShedRequest;
use crate::telemetry::sample::sampled;

/// A used connection is closed after this time without a request. (HTTP/1.1 connections close after the header timeout.)
const IDLE_MAX: Duration = Duration::from_secs(75);

/// Maximum number of concurrent requests on an HTTP/2 connection.
const STREAMS_MAX: u32 = 100;

/// Maximum size of a request's headers in bytes, and of the read buffer.
const HEADERS_MAX: u32 = 64 * 1024;

/// The time that a server which stops gives a new connection for its first request.
const FIRST_REQUEST_GRACE: Duration = Duration::from_millis(250);

/// HTTP/2 sends a ping after this time of silence, and waits the same time for the answer.
const KEEP_ALIVE: Duration = Duration::from_secs(20);

/// The state of the listener.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ListenerPhase {
    /// Serves requests.
    Open,
    /// Serves requests, and each answer closes its connection.
    Leaving,
    /// Answers requests in progress, then closes connections.
    Draining,
    /// Cuts all connections.
    Over,
}

/// The state shared by all connections.
pub(super) struct Connections(Arc<SharedConnection>);

struct SharedConnection {
    router: Router,
    http: Builder<TokioExecutor>,
    tls: Option<Arc<HttpCertificate>>,
    header_timeout: Duration,
    brake: Arc<FloodBrake>,
}

impl Connections {
    pub(super) fn new(router: Router, limits: HttpLimits, tls: Option<Arc<HttpCertificate>>) -> Self {
        let mut http = Builder::new(TokioExecutor::new());
        http.http1()
            .timer(TokioTimer::new())
            .header_read_timeout(limits.header_timeout)
            // A message is processed even if its sender hangs up. Without this, each request costs an extra read to detect that.
            .half_close(true)
            .max_buf_size(HEADERS_MAX as usize);
        http.http2()
            .timer(TokioTimer::new())
            .keep_alive_interval(KEEP_ALIVE)
            .keep_alive_timeout(KEEP_ALIVE)
            .max_concurrent_streams(STREAMS_MAX)
            .max_header_list_size(HEADERS_MAX);
        let router = request::add_limits(router, limits.request_timeout);
        let brake = Arc::new(FloodBrake::new(limits.connections_max));
        Self(Arc::new(SharedConnection { router, http, tls, brake, header_timeout: limits.header_timeout }))
    }

    /// Serves one connection, which keeps its `place` until it ends.
    pub(super) fn begin(
        &self,
        stream: TcpStream,
        peer: SocketAddr,
        stage: watch::Receiver<ListenerPhase>,
        places: &Arc<ConnectionSlots>,
        place: OwnedSemaphorePermit,
    ) {
        let (shared, requests) = (self.0.clone(), Arc::new(RequestTracker::new(self.0.brake.clone())));
        let activity = requests.clone();
        places.spawn(
            place,
            peer.ip(),
            activity,
            async move { shared.run(stream, peer, stage, requests).await },
        );
    }
}

impl SharedConnection {
    async fn run(
        &self,
        stream: TcpStream,
        peer: SocketAddr,
        stage: watch::Receiver<ListenerPhase>,
        requests: Arc<RequestTracker>,
    ) {
        // Answers are small and written whole: waiting to fill a packet would only add 40 ms.
        if let Err(error) = stream.set_nodelay(true) {
            tracing::debug!(%peer, %error, "cannot set TCP_NODELAY");
        }
        let Some(tls) = &self.tls else { return self.serve(stream, peer, stage, requests).await };
        // Boxed: the state of TLS is large, and each future that holds it would have its own room for it.
        let accepting = Box::pin(async { tls.acceptor().accept(stream).await.map(Box::new) });
        match timeout(self.header_timeout, accepting).await {
            Ok(Ok(stream)) => self.serve(stream, peer, stage, requests).await,
            Ok(Err(error)) => sampled!(info, "", %peer, %error, "TLS handshake failed"),
            Err(_elapsed) => sampled!(info, "", %peer, "TLS handshake timed out"),
        }
    }

    async fn serve<S>(
        &self,
        stream: S,
        peer: SocketAddr,
        stage: watch::Receiver<ListenerPhase>,
        requests: Arc<RequestTracker>,
    ) where
        S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    {
        let service =
            service_fn(|request| answer(self.router.clone(), requests.clone(), stage.clone(), peer, request));
        let mut stage = stage.clone();
        let mut connection = pin!(self.http.serve_connection(TokioIo::new(stream), service));
        let mut patience = self.header_timeout;
        let (mut seen, mut was_asked) = (0, false);
        loop {
            tokio::select! {
                ended = connection.as_mut() => {
                    if let Err(error) = ended {
                        tracing::debug!(%peer, %error, "connection ended early");
                    }
                    return;
                }
                changed = stage.changed() => {
                    match *stage.borrow_and_update() {
                        _ if changed.is_err() => return,
                        ListenerPhase::Over => return,
                        // An HTTP/1.1 client may be about to send a request: its next answer closes the connection.
                        ListenerPhase::Leaving if !requests.is_http2.load(Ordering::Relaxed) => {}
                        ListenerPhase::Open => {}
                        // Its first request is probably on the way, and clients do not repeat one on a new connection.
                        ListenerPhase::Draining if requests.ever.load(Ordering::Relaxed) == 0 => patience = FIRST_REQUEST_GRACE,
                        ListenerPhase::Leaving | ListenerPhase::Draining => connection.as_mut().graceful_shutdown(),
                    }
                }
                () = sleep(patience) => {
                    if matches!(*stage.borrow(), ListenerPhase::Draining) {
                        connection.as_mut().graceful_shutdown();
                    }
                    let ever = requests.ever.load(Ordering::Relaxed);
                    if requests.open.load(Ordering::Relaxed) > 0 || ever != seen {
                        (seen, was_asked) = (ever, false);
                    } else if ever == 0 || was_asked {
                        tracing::debug!(%peer, "idle connection closed");
                        return;
                    } else {
                        connection.as_mut().graceful_shutdown();
                        was_asked = true;
                    }
                    patience = IDLE_MAX;
                }
            }
        }
    }
}

/// Counts the requests of one connection, to detect idle ones. hyper itself waits forever for the first bytes of a possible HTTP/2
/// connection, and for a client that does not read its answer.
#[derive(Debug)]
struct RequestTracker {
    open: AtomicUsize,
    /// Open requests whose body is still arriving, so that they cannot be processed yet.
    arriving: AtomicUsize,
    ever: AtomicUsize,
    is_http2: AtomicBool,
    accepted: Instant,
    /// Milliseconds from `accepted` to the last activity.
    quiet: AtomicU64,
    brake: Arc<FloodBrake>,
    refused_at: Mutex<Option<Instant>>,
}

impl RequestTracker {
    fn new(brake: Arc<FloodBrake>) -> Self {
        Self {
            open: AtomicUsize::new(0),
            arriving: AtomicUsize::new(0),
            ever: AtomicUsize::new(0),
            is_http2: AtomicBool::new(false),
            accepted: Instant::now(),
            quiet: AtomicU64::new(0),
            brake,
            refused_at: Mutex::default(),
        }
    }

    fn touch(&self) {
        let since = u64::try_from(self.accepted.elapsed().as_millis()).unwrap_or(u64::MAX);
        self.quiet.store(since, Ordering::Relaxed);
    }
}

impl Activity for RequestTracker {
    fn quiet_since(&self) -> Option<Instant> {
        let works = self.open.load(Ordering::Relaxed) > self.arriving.load(Ordering::Relaxed);
        (!works).then(|| self.accepted + Duration::from_millis(self.quiet.load(Ordering::Relaxed)))
    }
}

/// A request in progress. Dropping it marks the request as answered.
struct OpenRequest(Arc<RequestTracker>);

impl OpenRequest {
    fn new(requests: Arc<RequestTracker>) -> Self {
        requests.ever.fetch_add(1, Ordering::Relaxed);
        requests.open.fetch_add(1, Ordering::Relaxed);
        Self(requests)
    }
}

impl Drop for OpenRequest {
    fn drop(&mut self) {
        self.0.touch();
        self.0.open.fetch_sub(1, Ordering::Relaxed);
    }
}

/// A request body that is still arriving. Until it is complete, its connection counts as idle and can be replaced.
struct ArrivingBody {
    body: Incoming,
    /// None when the body is complete.
    requests: Option<Arc<RequestTracker>>,
}

impl ArrivingBody {
    fn new(body: Incoming, requests: &Arc<RequestTracker>) -> Self {
        if body.is_end_stream() {
            return Self { body, requests: None };
        }
        requests.arriving.fetch_add(1, Ordering::Relaxed);
        Self { body, requests: Some(requests.clone()) }
    }

    fn end(&mut self) {
        if let Some(requests) = self.requests.take() {
            requests.arriving.fetch_sub(1, Ordering::Relaxed);
        }
    }
}

impl Drop for ArrivingBody {
    fn drop(&mut self) {
        self.end();
    }
}

/// Passes the frames on, and records each as activity of the connection.
impl hyper::body::Body for ArrivingBody {
    type Data = Bytes;
    type Error = hyper::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<hyper::body::Frame<Bytes>, hyper::Error>>> {
        let polled = Pin::new(&mut self.body).poll_frame(cx);
        if polled.is_ready() {
            if self.body.is_end_stream() || matches!(polled, Poll::Ready(None | Some(Err(_)))) {
                self.end();
            } else if let Some(requests) = &self.requests {
                requests.touch();
            }
        }
        polled
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> hyper::body::SizeHint {
        self.body.size_hint()
    }
}

async fn answer(
    router: Router,
    requests: Arc<RequestTracker>,
    stage: watch::Receiver<ListenerPhase>,
    peer: SocketAddr,
    request: hyper::Request<Incoming>,
) -> Result<Response, Infallible> {
    let is_http2 = request.version() == Version::HTTP_2;
    requests.is_http2.store(is_http2, Ordering::Relaxed);
    let open = OpenRequest::new(requests);
    let mut request = request.map(|body| Body::new(ArrivingBody::new(body, &open.0)));
    request.extensions_mut().insert(ConnectInfo(peer));
    set_host_header(&mut request);
    let mut answered = router.oneshot(request).await;
    if answered.as_ref().is_ok_and(|response| response.extensions().get::<ShedRequest>().is_some()) {
        Box::pin(open.0.brake.hold(&open.0.refused_at)).await;
    }
    if let Ok(response) = &mut answered
        && !is_http2
        && *stage.borrow() != ListenerPhase::Open
    {
        response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
    }
    answered
}

/// Copies the host of the request's target into the header `Host`, where handlers look for it. HTTP/2 sends it as `:authority`. It takes
/// precedence over the header (RFC 9112, 3.2.2; RFC 9113, 8.3.1).
fn set_host_header(request: &mut hyper::Request<Body>) {
    let Some(authority) = request.uri().authority() else { return };
    let host = HeaderValue::from_str(authority.as_str())
        .expect("an authority has no character that a header may not have");
    request.headers_mut().insert(HOST, host);
}
