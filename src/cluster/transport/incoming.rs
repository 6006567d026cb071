//! Connections from other nodes: authenticates the caller, then handles each request in its own task.

use std::net::SocketAddr;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use futures::FutureExt as _;
use syncline_base::serve::places::{Activity, ConnectionSlots};
use syncline_base::telemetry::sample::sampled;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _};
use tokio::sync::{OwnedSemaphorePermit, mpsc, watch};
use tokio::time::{Instant, timeout, timeout_at};

use super::bounds::RequestPermit;
use super::callers::CallerState;
use super::frame::{Frame, FrameKind};
use super::hello::{HandshakeMessage, HandshakeRefusal, HandshakeTerms, Hello, ReadError};
use super::network::{BoxedStream, TransportListener};
use super::tls::{NodeTlsIdentity, certificate_name, check_name, describe_tls_error};
use super::wire::{CloseReason, FrameReader, QueuedFrame, write_queue};
use super::{TransportParts, TransportRequest, TransportStage};

/// Pause after a failed accept, e.g. because the process has no file descriptors left.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// The limits in time and bytes for reading after a refusal, so that the other side can read it before the connection closes.
const LINGER: Duration = Duration::from_secs(1);
const LINGER_BYTES: u64 = 64 * 1024;

/// Accepts connections until the transport stops.
pub(super) async fn listen(parts: Arc<TransportParts>, mut listener: Box<dyn TransportListener>) {
    let places = ConnectionSlots::new("peers", parts.config.limits.connections_max);
    let mut stage = parts.stage.subscribe();
    loop {
        // Biased, here and below, so that a seed always gives the same order.
        let accepted = tokio::select! {
            biased;
            accepted = accept(&mut *listener, &places) => accepted,
            _ = stage.wait_for(|stage| *stage == TransportStage::Over) => return,
        };
        match accepted {
            Ok((stream, from, place)) => {
                let slot = Arc::new(ConnectionSlot {
                    accepted: Instant::now(),
                    is_authenticated: AtomicBool::new(false),
                });
                places.spawn(
                    place,
                    from.ip(),
                    slot.clone(),
                    serve_connection(parts.clone(), stream, from, slot),
                );
            }
            Err(error) => {
                tracing::warn!(%error, "accept failed; retrying");
                tokio::time::sleep(ACCEPT_PAUSE).await;
            }
        }
    }
}

async fn accept(
    listener: &mut dyn TransportListener,
    places: &ConnectionSlots,
) -> std::io::Result<(BoxedStream, SocketAddr, OwnedSemaphorePermit)> {
    let (stream, from) = listener.accept().await?;
    Ok((stream, from, places.acquire().await))
}

/// A connection's slot. It can be reclaimed for another connection until the caller is authenticated.
struct ConnectionSlot {
    accepted: Instant,
    is_authenticated: AtomicBool,
}

impl Activity for ConnectionSlot {
    fn quiet_since(&self) -> Option<Instant> {
        (!self.is_authenticated.load(Ordering::Relaxed)).then_some(self.accepted)
    }
}

/// Serves one connection.
async fn serve_connection(
    parts: Arc<TransportParts>,
    stream: BoxedStream,
    from: SocketAddr,
    slot: Arc<ConnectionSlot>,
) {
    let mut stage = parts.stage.subscribe();
    let whole = async {
        match timeout(parts.config.limits.handshake_timeout, shake_hands(&parts, stream)).await {
            Ok(Ok((stream, agreed, caller))) => {
                slot.is_authenticated.store(true, Ordering::Relaxed);
                let node = agreed.node.clone();
                let ended = IncomingConnection::run(&parts, stream, agreed, caller).await;
                tracing::debug!(peer = %node, %ended, "incoming connection ended");
            }
            Ok(Err(why)) => {
                parts.counters.refused.add(1);
                sampled!(warn, "", %from, why, "connection refused");
            }
            Err(_elapsed) => {
                parts.counters.refused.add(1);
                sampled!(warn, "", %from, "handshake timed out");
            }
        }
    };
    tokio::select! {
        biased;
        () = whole => {}
        _ = stage.wait_for(|stage| *stage == TransportStage::Over) => {}
    }
}

async fn shake_hands(
    parts: &TransportParts,
    stream: BoxedStream,
) -> Result<(BoxedStream, HandshakeTerms, CallerState), String> {
    let (mut stream, certificate) = match &parts.identity {
        Some(identity) => accept_tls(identity, stream).await.map(|(stream, shown)| (stream, Some(shown)))?,
        None => (stream, None),
    };
    let hello = match HandshakeMessage::read(&mut stream).await {
        Ok(HandshakeMessage::Hello(hello)) => hello,
        Ok(HandshakeMessage::Refused(_, why)) => return Err(why),
        Err(ReadError::Malformed) => return Err("the other side does not speak this protocol".to_owned()),
        Err(ReadError::Io(error)) => return Err(format!("the other side did not introduce itself: {error}")),
    };
    let own = parts.hello();
    match admit(parts, &own, &hello, certificate.as_ref()) {
        Ok((agreed, caller)) => {
            HandshakeMessage::Hello(own)
                .write(&mut stream)
                .await
                .map_err(|error| format!("it left: {error}"))?;
            Ok((stream, agreed, caller))
        }
        Err((refusal, why)) => {
            let _it_may_have_left = HandshakeMessage::Refused(refusal, why.clone()).write(&mut stream).await;
            linger(stream).await;
            Err(format!("{}: {why}", hello.node))
        }
    }
}

/// Decides whether a node that sent `hello` and presented `certificate` may make requests.
fn admit(
    parts: &TransportParts,
    own: &Hello,
    hello: &Hello,
    certificate: Option<&Certificate>,
) -> Result<(HandshakeTerms, CallerState), (HandshakeRefusal, String)> {
    let agreed = own.agree(hello)?;
    if let Some(certificate) = certificate {
        certificate_name(&agreed.node, &parts.config.cluster)
            .map_err(|error| error.to_string())
            .and_then(|name| check_name(certificate, &name))
            .map_err(|why| {
                (HandshakeRefusal::Certificate, format!("it calls itself {}, but {why}", agreed.node))
            })?;
    }
    if agreed.node == parts.config.node && agreed.boot != parts.config.boot {
        let why = format!("this node is called {} too; give each its own name", agreed.node);
        return Err((HandshakeRefusal::Name, why));
    }
    let caller = parts.callers.register(&agreed.node, agreed.boot, || parts.config.limits.bounds()).map_err(
        |newest| {
            let why = format!(
                "two processes run as {}: start {newest} is known here, and start {} connects; stop one of the two",
                agreed.node, agreed.boot
            );
            (HandshakeRefusal::Life, why)
        },
    )?;
    Ok((agreed, caller))
}

type Certificate = rustls::pki_types::CertificateDer<'static>;

/// Starts TLS on `stream` and returns the caller's certificate.
async fn accept_tls(
    identity: &NodeTlsIdentity,
    stream: BoxedStream,
) -> Result<(BoxedStream, Certificate), String> {
    match identity.acceptor().accept(stream).into_fallible().await {
        Ok(stream) => {
            let shown = stream.get_ref().1.peer_certificates().and_then(<[_]>::first).cloned();
            let certificate = shown.ok_or("it shows no certificate")?;
            Ok((Box::new(stream), certificate))
        }
        Err((error, stream)) => {
            linger(stream).await;
            let of_tls = error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>());
            Err(of_tls.map_or_else(|| error.to_string(), describe_tls_error))
        }
    }
}

/// Closes the stream only after the other side has read the last message. Data that arrives at a closed socket would discard it.
async fn linger(mut stream: BoxedStream) {
    let _it_may_have_left = timeout(LINGER, async {
        stream.shutdown().await?;
        tokio::io::copy(&mut (&mut stream).take(LINGER_BYTES), &mut tokio::io::sink()).await
    })
    .await;
}

/// An answer waiting to be written.
struct PendingReply {
    frame: Frame,
    /// The time until which the caller waits; `None` for a frame that is always sent.
    until: Option<Instant>,
    /// Held by the request until its answer is written.
    hold: Option<(RequestPermit, InFlightGuard)>,
}

impl QueuedFrame for PendingReply {
    type Receipt = Option<InFlightGuard>;

    /// Releases the permit before the answer is written: the caller has the same limit and may send its next request at once.
    fn encode_into(self, buffer: &mut BytesMut) -> Option<InFlightGuard> {
        if self.until.is_none_or(|until| Instant::now() < until) {
            self.frame.encode(buffer);
        }
        self.hold.map(|(_given_back, in_hand)| in_hand)
    }
}

/// Counts a request from its arrival until its answer is written. Only a count of zero is announced, as nobody waits for another.
#[derive(Debug)]
struct InFlightGuard(watch::Sender<usize>);

impl InFlightGuard {
    fn start(count: &watch::Sender<usize>) -> Self {
        count.send_if_modified(|count| {
            *count += 1;
            false
        });
        Self(count.clone())
    }
}

impl Drop for InFlightGuard {
    fn drop(&mut self) {
        self.0.send_if_modified(|count| {
            *count -= 1;
            *count == 0
        });
    }
}

/// A connection of an authenticated node.
struct IncomingConnection {
    parts: Arc<TransportParts>,
    agreed: HandshakeTerms,
    caller: CallerState,
    replies: mpsc::Sender<PendingReply>,
}

impl IncomingConnection {
    async fn run(
        parts: &Arc<TransportParts>,
        stream: BoxedStream,
        agreed: HandshakeTerms,
        caller: CallerState,
    ) -> CloseReason {
        let _counted = parts.counters.connections_in.guard();
        let limits = &parts.config.limits;
        let (read_half, write_half) = tokio::io::split(stream);
        let (replies, waiting) = mpsc::channel(limits.in_flight_max + 1);
        let reader = FrameReader::new(read_half, agreed.payload_max, parts.counters.clone());
        let (life, mut newest) = (agreed.boot, caller.newest.clone());
        let connection = Self { parts: parts.clone(), agreed, caller, replies };
        tokio::select! {
            biased;
            ended = connection.read_requests(reader) => ended,
            written = write_queue(waiting, write_half, 2 * limits.keep_alive, &parts.counters) => written.err().unwrap_or(CloseReason::Unused),
            _ = newest.wait_for(|newest| *newest > life) => CloseReason::Superseded,
        }
    }

    /// Reads requests. An idle caller sends pings, so one that is silent for four times `keep_alive` is considered dead.
    async fn read_requests(&self, mut reader: FrameReader<impl AsyncRead + Unpin>) -> CloseReason {
        let patience = 4 * self.parts.config.limits.keep_alive;
        loop {
            let heard_at = reader.last_read_at();
            let frame = match timeout_at(heard_at + patience, reader.read_frame()).await {
                Ok(Ok(frame)) => frame,
                Ok(Err(ended)) => return ended,
                Err(_elapsed) if reader.last_read_at() != heard_at => continue,
                Err(_elapsed) => return CloseReason::Silent(patience),
            };
            let reply = match frame.kind {
                FrameKind::Request => self.take_request(frame),
                FrameKind::Ping => Some(Frame::bare(FrameKind::Pong, 0)),
                _ => return CloseReason::OutOfTurn,
            };
            if let Some(frame) = reply
                && self.replies.send(PendingReply { frame, until: None, hold: None }).await.is_err()
            {
                return CloseReason::Unused;
            }
        }
    }

    /// Starts to handle a request, or returns the frame that rejects it.
    fn take_request(&self, frame: Frame) -> Option<Frame> {
        let deadline = Instant::now() + Duration::from_millis(u64::from(frame.millis));
        // Count the request before reading the stage, so that `drain` either waits for it or it is rejected.
        let in_hand = InFlightGuard::start(&self.parts.in_hand);
        let refused = if *self.parts.stage.borrow() != TransportStage::Open {
            Frame::bare(FrameKind::Draining, frame.id)
        } else if frame.millis == 0 {
            Frame::bare(FrameKind::Late, frame.id)
        } else if let Some(permit) = self.caller.bounds.take(frame.payload.len()) {
            let request =
                TransportRequest { from: self.agreed.node.clone(), payload: frame.payload, deadline };
            let replies = self.replies.clone();
            let task = run_handler(self.parts.clone(), request, frame.id, self.agreed.payload_max);
            let mut handling = Box::pin(async move {
                let reply =
                    PendingReply { frame: task.await, until: Some(deadline), hold: Some((permit, in_hand)) };
                let _connection_may_have_ended = replies.send(reply).await;
            });
            // It runs here up to its first wait, because tasks begin in any order, and messages must reach a mailbox in theirs.
            if tokio::task::unconstrained(&mut handling).now_or_never().is_none() {
                tokio::spawn(handling);
            }
            return None;
        } else {
            let retry_after = self.parts.config.limits.retry_after.as_millis();
            let millis = u32::try_from(retry_after).unwrap_or(u32::MAX);
            Frame { millis, ..Frame::bare(FrameKind::Busy, frame.id) }
        };
        self.parts.counters.turned_away.add(1);
        Some(refused)
    }
}

/// Returns the handler's answer. A panic affects only this request.
async fn run_handler(
    parts: Arc<TransportParts>,
    request: TransportRequest,
    id: u64,
    payload_max: u32,
) -> Frame {
    if Instant::now() >= request.deadline {
        parts.counters.turned_away.add(1);
        return Frame::bare(FrameKind::Late, id);
    }
    parts.counters.handled.add(1);
    let from = request.from.clone();
    let answer = AssertUnwindSafe(parts.handler.handle(request)).catch_unwind().await;
    match answer {
        Ok(payload) if payload.len() <= payload_max as usize => answer_frame(id, payload),
        Ok(payload) => {
            let bytes = payload.len();
            tracing::error!(peer = %from, bytes, payload_max, "answer too large");
            Frame::bare(FrameKind::Failed, id)
        }
        Err(_panic) => {
            tracing::error!(peer = %from, "request handler panicked");
            Frame::bare(FrameKind::Failed, id)
        }
    }
}

fn answer_frame(id: u64, payload: Bytes) -> Frame {
    Frame { payload, ..Frame::bare(FrameKind::Answer, id) }
}
