//! A connection to another node. It carries many calls at once; each has an id.
//!
//! A call can be withdrawn until the writer takes it; up to then nothing has happened. Afterwards only an answer tells whether it
//! was handled. When a call ends early, its [`CallTicket`] says which case applies.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU8, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, timeout_at};

use super::frame::{Frame, FrameKind};
use super::hello::HandshakeTerms;
use super::network::BoxedStream;
use super::stats::{Counters, GaugeGuard};
use super::wire::{CloseReason, FrameReader, QueuedFrame, write_queue};
use super::{Error, TransportLimits, TransportStage};

/// The state of a call: waiting to be written, taken by the writer, or withdrawn.
#[derive(Debug, Default)]
struct CallTicket(AtomicU8);

const WAITING: u8 = 0;
const TAKEN: u8 = 1;
const WITHDRAWN: u8 = 2;

impl CallTicket {
    fn take(&self) -> bool {
        self.0.compare_exchange(WAITING, TAKEN, Ordering::AcqRel, Ordering::Acquire).is_ok()
    }

    /// Withdraws the call. Returns true if it was not sent and never will be.
    fn withdraw(&self) -> bool {
        match self.0.compare_exchange(WAITING, WITHDRAWN, Ordering::AcqRel, Ordering::Acquire) {
            Ok(_) => true,
            Err(stage) => stage == WITHDRAWN,
        }
    }
}

/// A frame waiting to be written.
enum OutboundFrame {
    Request { id: u64, payload: Bytes, deadline: Instant, ticket: Arc<CallTicket> },
    Ping,
}

impl QueuedFrame for OutboundFrame {
    type Receipt = ();
    const WAITS_FOR_BATCH: bool = true;

    fn encode_into(self, buffer: &mut BytesMut) {
        match self {
            Self::Ping => Frame::bare(FrameKind::Ping, 0).encode(buffer),
            Self::Request { id, payload, deadline, ticket } => {
                let left = deadline.saturating_duration_since(Instant::now());
                if !left.is_zero() && ticket.take() {
                    Frame { kind: FrameKind::Request, id, millis: to_millis(left), payload }.encode(buffer);
                }
            }
        }
    }
}

/// Converts to milliseconds, rounded up, so that a deadline still ahead is never sent as one that has passed.
fn to_millis(left: Duration) -> u32 {
    u32::try_from(left.as_nanos().div_ceil(1_000_000)).unwrap_or(u32::MAX)
}

/// The calls waiting for an answer. Once the connection has ended there are none, and the reason is known.
#[derive(Default)]
struct PendingCalls {
    waiting: Mutex<BTreeMap<u64, oneshot::Sender<Frame>>>,
    ended: OnceLock<String>,
}

impl PendingCalls {
    fn lock_waiting(&self) -> MutexGuard<'_, BTreeMap<u64, oneshot::Sender<Frame>>> {
        self.waiting.lock()
    }

    /// Registers a call, or returns `None` if the connection has ended.
    fn register(&self, id: u64) -> Option<oneshot::Receiver<Frame>> {
        let (sender, receiver) = oneshot::channel();
        let mut waiting = self.lock_waiting();
        if self.ended.get().is_some() {
            return None;
        }
        waiting.insert(id, sender);
        Some(receiver)
    }

    /// Fails every waiting call at once, by dropping its sender.
    fn fail_all(&self, why: String) {
        let mut waiting = self.lock_waiting();
        let _first_reason_stays = self.ended.set(why);
        waiting.clear();
    }

    fn end_reason(&self) -> String {
        self.ended.get().cloned().unwrap_or_else(|| "the connection ended".to_owned())
    }
}

/// A connection to make calls on. It closes when the last clone of its `Arc` is dropped.
pub(super) struct OutgoingConnection {
    pub(super) agreed: HandshakeTerms,
    opened: Instant,
    queue: mpsc::Sender<OutboundFrame>,
    next_id: AtomicU64,
    calls: Arc<PendingCalls>,
}

impl OutgoingConnection {
    /// Starts to use a connection after the handshake. `guard` counts it until it has ended.
    pub(super) fn start(
        stream: BoxedStream,
        agreed: HandshakeTerms,
        limits: &TransportLimits,
        counters: Arc<Counters>,
        stage: watch::Receiver<TransportStage>,
        guard: GaugeGuard,
    ) -> Arc<Self> {
        let (queue, waiting) = mpsc::channel(limits.in_flight_max + 1);
        let calls = Arc::new(PendingCalls::default());
        let task = ConnectionTask {
            keep_alive: limits.keep_alive,
            calls: calls.clone(),
            pings: queue.downgrade(),
            counters,
            stage,
        };
        let payload_max = agreed.payload_max;
        tokio::spawn(async move {
            let ended = task.run(stream, waiting, payload_max).await;
            tracing::debug!(%ended, "outgoing connection ended");
            task.calls.fail_all(ended.to_string());
            drop(guard);
        });
        Arc::new(Self { agreed, opened: Instant::now(), queue, next_id: AtomicU64::new(1), calls })
    }

    /// Returns true if the connection is alive and younger than `age_max`.
    pub(super) fn is_usable(&self, age_max: Duration) -> bool {
        self.calls.ended.get().is_none() && self.opened.elapsed() < age_max
    }

    /// Sends a request and waits for the answer until `deadline`.
    pub(super) async fn call(&self, payload: Bytes, deadline: Instant) -> Result<Bytes, Error> {
        let (bytes, max) = (payload.len(), self.agreed.payload_max);
        if bytes > max as usize {
            return Err(Error::TooLarge { bytes, max });
        }
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        let Some(receiver) = self.calls.register(id) else {
            return Err(self.not_sent_error(self.calls.end_reason()));
        };
        let ticket = Arc::new(CallTicket::default());
        let _forgotten_when_dropped = CallGuard { calls: &self.calls, id, ticket: &ticket };
        let request = OutboundFrame::Request { id, payload, deadline, ticket: ticket.clone() };
        let answer = timeout_at(deadline, async {
            if self.queue.send(request).await.is_err() {
                return None;
            }
            receiver.await.ok()
        });
        match answer.await {
            Ok(Some(frame)) => self.to_result(frame),
            Ok(None) => Err(self.no_answer_error(&ticket, self.calls.end_reason())),
            Err(_elapsed) => Err(self.no_answer_error(&ticket, "the deadline has passed".to_owned())),
        }
    }

    fn to_result(&self, frame: Frame) -> Result<Bytes, Error> {
        let node = self.agreed.node.clone();
        match frame.kind {
            FrameKind::Answer => Ok(frame.payload),
            FrameKind::Busy => {
                Err(Error::Busy { node, retry_after: Duration::from_millis(u64::from(frame.millis)) })
            }
            FrameKind::Draining => Err(self.not_sent_error("it is draining".to_owned())),
            FrameKind::Late => {
                Err(self.not_sent_error("the deadline had passed when it was to begin".to_owned()))
            }
            _ => Err(Error::Unknown { node, why: "it failed to answer; see its log".to_owned() }),
        }
    }

    fn no_answer_error(&self, ticket: &CallTicket, why: String) -> Error {
        if ticket.withdraw() {
            self.not_sent_error(why)
        } else {
            Error::Unknown { node: self.agreed.node.clone(), why }
        }
    }

    fn not_sent_error(&self, why: String) -> Error {
        Error::NotSent { node: self.agreed.node.clone(), why }
    }
}

/// Removes a call from the waiting ones when its caller stops waiting.
struct CallGuard<'c> {
    calls: &'c PendingCalls,
    id: u64,
    ticket: &'c CallTicket,
}

impl Drop for CallGuard<'_> {
    fn drop(&mut self) {
        self.ticket.withdraw();
        self.calls.lock_waiting().remove(&self.id);
    }
}

/// The task that reads and writes a connection.
struct ConnectionTask {
    keep_alive: Duration,
    calls: Arc<PendingCalls>,
    pings: mpsc::WeakSender<OutboundFrame>,
    counters: Arc<Counters>,
    stage: watch::Receiver<TransportStage>,
}

impl ConnectionTask {
    async fn run(
        &self,
        stream: BoxedStream,
        waiting: mpsc::Receiver<OutboundFrame>,
        payload_max: u32,
    ) -> CloseReason {
        let (read_half, write_half) = tokio::io::split(stream);
        let reader = FrameReader::new(read_half, payload_max, self.counters.clone());
        let mut stage = self.stage.clone();
        // Biased, so that a seed always gives the same order.
        tokio::select! {
            biased;
            ended = self.read_answers(reader) => ended,
            written = write_queue(waiting, write_half, 2 * self.keep_alive, &self.counters) => written.err().unwrap_or(CloseReason::Unused),
            _ = stage.wait_for(|stage| *stage == TransportStage::Over) => CloseReason::Stopping,
        }
    }

    /// Passes answers to their callers. Sends a ping after `keep_alive` of silence and gives up after twice that time.
    async fn read_answers(&self, mut reader: FrameReader<impl tokio::io::AsyncRead + Unpin>) -> CloseReason {
        let mut pinged_at = None;
        loop {
            let heard_at = reader.last_read_at();
            let patience = if pinged_at == Some(heard_at) { 2 } else { 1 } * self.keep_alive;
            match timeout_at(heard_at + patience, reader.read_frame()).await {
                Ok(Ok(frame)) => match frame.kind {
                    FrameKind::Pong => {}
                    FrameKind::Request | FrameKind::Ping => return CloseReason::OutOfTurn,
                    _ => self.pass_answer(frame),
                },
                Ok(Err(ended)) => return ended,
                Err(_elapsed) if reader.last_read_at() != heard_at => {} // a large frame is arriving
                Err(_elapsed) if pinged_at == Some(heard_at) => return CloseReason::Silent(patience),
                Err(_elapsed) => {
                    pinged_at = Some(heard_at);
                    // A full queue needs no ping: the answers to its requests show that the peer is alive.
                    let _full_or_closed =
                        self.pings.upgrade().map(|queue| queue.try_send(OutboundFrame::Ping));
                }
            }
        }
    }

    fn pass_answer(&self, frame: Frame) {
        if let Some(sender) = self.calls.lock_waiting().remove(&frame.id) {
            let _caller_has_left = sender.send(frame);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_call_is_taken_or_withdrawn_never_both() {
        let ticket = CallTicket::default();
        assert!(ticket.take() && !ticket.withdraw() && !ticket.take());
        let ticket = CallTicket::default();
        assert!(ticket.withdraw() && ticket.withdraw() && !ticket.take());
    }

    #[test]
    fn a_deadline_that_has_not_passed_is_never_sent_as_one_that_has() {
        assert_eq!(to_millis(Duration::from_nanos(1)), 1);
        assert_eq!(to_millis(Duration::from_millis(5)), 5);
        assert_eq!(to_millis(Duration::MAX), u32::MAX);
    }
}
