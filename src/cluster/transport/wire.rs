//! Reads and writes the frames of a connection.

use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout};

use super::frame::{Frame, FrameError};
use super::stats::Counters;

/// Buffer space reserved for each read. Memory grows with the bytes received, not with the announced length.
const READ_ROOM: usize = 16 * 1024;

/// Frames that are waiting share one write of up to about this many bytes and [`GATHER_FRAMES`] frames.
const GATHER_BYTES: usize = 256 * 1024;
const GATHER_FRAMES: usize = 256;

/// A busy node lets requests wait this long for others, because a write costs both sides more than a request does.
const BATCH_DELAY: Duration = Duration::from_millis(1);

/// A node is busy from this many further calls in flight, which keep its peers working during the delay.
const BUSY_CALLS: u64 = 8;

/// This many requests leave without a delay.
const BATCH_FRAMES: u64 = 16;

/// The reasons why a connection ended.
#[derive(Debug, thiserror::Error)]
pub(super) enum CloseReason {
    #[error("the other side closed the connection")]
    Closed,
    #[error("the connection failed: {0}")]
    Io(#[from] std::io::Error),
    #[error("the other side sent {0}")]
    Malformed(#[from] FrameError),
    #[error("the other side sent a frame that it must not send")]
    OutOfTurn,
    #[error("nothing was received for {0:?}")]
    Silent(Duration),
    #[error("nothing could be sent for {0:?}")]
    Stalled(Duration),
    #[error("the other node has been started again since")]
    Superseded,
    #[error("this node stops")]
    Stopping,
    #[error("the connection is no longer needed")]
    Unused,
}

/// Reads frames.
pub(super) struct FrameReader<R> {
    stream: R,
    buffer: BytesMut,
    payload_max: u32,
    heard_at: Instant,
    counters: Arc<Counters>,
}

impl<R: AsyncRead + Unpin> FrameReader<R> {
    pub(super) fn new(stream: R, payload_max: u32, counters: Arc<Counters>) -> Self {
        Self { stream, buffer: BytesMut::new(), payload_max, heard_at: Instant::now(), counters }
    }

    /// Returns when the last byte arrived.
    pub(super) fn last_read_at(&self) -> Instant {
        self.heard_at
    }

    /// Reads the next frame. Cancel safe: received bytes are kept.
    pub(super) async fn read_frame(&mut self) -> Result<Frame, CloseReason> {
        loop {
            if let Some(frame) = Frame::decode(&mut self.buffer, self.payload_max)? {
                return Ok(frame);
            }
            self.buffer.reserve(READ_ROOM);
            let read = self.stream.read_buf(&mut self.buffer).await?;
            if read == 0 {
                return Err(CloseReason::Closed);
            }
            self.heard_at = Instant::now();
            self.counters.bytes_received.add(read);
        }
    }
}

/// A frame waiting to be written.
pub(super) trait QueuedFrame: Send + 'static {
    /// Dropped once the bytes are written.
    type Receipt: Send;

    /// True for requests. Answers need no delay, because the store confirms them in groups.
    const WAITS_FOR_BATCH: bool = false;

    /// Appends the frame, unless it is no longer wanted. From now on it counts as sent.
    fn encode_into(self, buffer: &mut BytesMut) -> Self::Receipt;
}

/// Writes the frames in `queue` until all senders are dropped.
pub(super) async fn write_queue<P: QueuedFrame>(
    mut queue: mpsc::Receiver<P>,
    mut stream: impl AsyncWrite + Unpin,
    stall_max: Duration,
    counters: &Counters,
) -> Result<(), CloseReason> {
    let (mut frames, mut receipts, mut buffer) = (Vec::new(), Vec::new(), BytesMut::new());
    while queue.recv_many(&mut frames, GATHER_FRAMES).await > 0 {
        let waiting = frames.len() as u64;
        if P::WAITS_FOR_BATCH
            && waiting < BATCH_FRAMES
            && counters.in_flight_out.get() >= waiting + BUSY_CALLS
        {
            tokio::time::sleep(BATCH_DELAY).await;
        } else {
            // The runtime runs a woken task next, so without this each write would carry only the frame that woke the writer.
            tokio::task::yield_now().await;
        }
        let room = GATHER_FRAMES.saturating_sub(frames.len());
        frames.extend(std::iter::from_fn(|| queue.try_recv().ok()).take(room));
        for frame in frames.drain(..) {
            let before = buffer.len();
            receipts.push(frame.encode_into(&mut buffer));
            counters.frames_sent.add(usize::from(buffer.len() > before));
            if buffer.len() >= GATHER_BYTES {
                write_out(&mut buffer, &mut stream, stall_max, counters).await?;
                receipts.clear();
            }
        }
        write_out(&mut buffer, &mut stream, stall_max, counters).await?;
        receipts.clear();
    }
    with_timeout(stall_max, stream.shutdown()).await
}

async fn write_out(
    buffer: &mut BytesMut,
    stream: &mut (impl AsyncWrite + Unpin),
    stall_max: Duration,
    counters: &Counters,
) -> Result<(), CloseReason> {
    if buffer.is_empty() {
        return Ok(());
    }
    counters.bytes_sent.add(buffer.len());
    counters.writes.add(1);
    while !buffer.is_empty() {
        if with_timeout(stall_max, stream.write_buf(buffer)).await? == 0 {
            return Err(CloseReason::Closed);
        }
    }
    with_timeout(stall_max, stream.flush()).await?;
    if buffer.capacity() > 2 * GATHER_BYTES {
        *buffer = BytesMut::new(); // free the memory of a large payload
    }
    Ok(())
}

/// Limits a write, so that a peer that reads nothing cannot hold memory here for ever.
async fn with_timeout<T>(
    stall_max: Duration,
    step: impl Future<Output = std::io::Result<T>>,
) -> Result<T, CloseReason> {
    timeout(stall_max, step)
        .await
        .map_err(|_elapsed| CloseReason::Stalled(stall_max))?
        .map_err(CloseReason::Io)
}

#[cfg(test)]
mod tests {
    use super::super::frame::FrameKind;
    use super::*;

    struct TestFrame(Frame);

    impl QueuedFrame for TestFrame {
        type Receipt = ();
        const WAITS_FOR_BATCH: bool = true;

        fn encode_into(self, buffer: &mut BytesMut) {
            self.0.encode(buffer);
        }
    }

    #[tokio::test]
    async fn what_waits_leaves_in_one_write() {
        let counters = Arc::new(Counters::default());
        let (here, there) = tokio::io::duplex(1 << 20);
        let (queue, waiting) = mpsc::channel(100);
        for id in 0..100 {
            queue.send(TestFrame(Frame::bare(FrameKind::Ping, id))).await.expect("it is open");
        }
        drop(queue);
        write_queue(waiting, here, Duration::from_secs(1), &counters).await.expect("there is room");
        let stats = counters.snapshot(0);
        assert_eq!((stats.frames_sent, stats.writes), (100, 1));
        let mut reader = FrameReader::new(there, 0, counters);
        for id in 0..100 {
            assert_eq!(reader.read_frame().await.expect("it was written").id, id);
        }
        assert!(matches!(reader.read_frame().await, Err(CloseReason::Closed)));
    }

    #[tokio::test]
    async fn a_frame_that_is_queued_just_after_the_writer_woke_leaves_in_the_same_write() {
        let counters = Counters::default();
        let (here, _there) = tokio::io::duplex(1 << 20);
        let (queue, waiting) = mpsc::channel(2);
        queue.send(TestFrame(Frame::bare(FrameKind::Ping, 0))).await.expect("it is open");
        let mut writing = std::pin::pin!(write_queue(waiting, here, Duration::from_secs(1), &counters));
        assert!(futures::FutureExt::now_or_never(writing.as_mut()).is_none());
        queue.send(TestFrame(Frame::bare(FrameKind::Ping, 1))).await.expect("it is open");
        drop(queue);
        writing.await.expect("there is room");
        let stats = counters.snapshot(0);
        assert_eq!((stats.frames_sent, stats.writes), (2, 1));
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_busy_node_lets_requests_wait_for_each_other() {
        for (in_flight, writes) in [(1, 3), (20, 1)] {
            let counters = Counters::default();
            counters.in_flight_out.add(in_flight);
            let (here, _there) = tokio::io::duplex(1 << 20);
            let (queue, waiting) = mpsc::channel(3);
            let sending = async move {
                for id in 0..3 {
                    queue.send(TestFrame(Frame::bare(FrameKind::Ping, id))).await.expect("it is open");
                    for _ in 0..5 {
                        tokio::task::yield_now().await;
                    }
                }
            };
            let (written, ()) =
                tokio::join!(write_queue(waiting, here, Duration::from_secs(1), &counters), sending);
            written.expect("there is room");
            assert_eq!(counters.snapshot(0).writes, writes);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_peer_that_takes_nothing_ends_the_connection() {
        let (here, _there) = tokio::io::duplex(16);
        let (queue, waiting) = mpsc::channel(1);
        queue.send(TestFrame(Frame::bare(FrameKind::Ping, 0))).await.expect("it is open");
        let ended = write_queue(waiting, here, Duration::from_secs(1), &Counters::default()).await;
        assert!(matches!(ended, Err(CloseReason::Stalled(_))), "{ended:?}");
    }
}
