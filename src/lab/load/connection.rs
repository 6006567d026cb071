//! A keep-alive HTTP/1.1 connection that reconnects after a failure. It never sends a request twice.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout};

use super::answer::{LoadAnswer, parse_answer};
use super::tally::{SendFailure, SendOutcome};

/// A connection that was idle for this long is replaced. A node closes it after `http.header_timeout`, 5 s by default, and a request
/// that is sent at that moment gets no answer.
const IDLE_MAX: Duration = Duration::from_secs(3);

/// The room for one read, in bytes. A node's answers are shorter.
const READ_ROOM: usize = 1024;

/// Sends one request at a time to one address.
#[derive(Debug)]
pub(super) struct Connection {
    /// The index of its target in the plan.
    pub target: usize,
    address: SocketAddr,
    timeout: Duration,
    live: Option<OpenConnection>,
    /// Number of connections opened so far.
    pub made: u64,
}

/// An open connection without a request in progress.
#[derive(Debug)]
struct OpenConnection {
    stream: TcpStream,
    idle_since: Instant,
}

impl Connection {
    /// Returns a connection that is not open yet. `timeout` limits connecting, and each exchange.
    pub(super) fn new(target: usize, address: SocketAddr, timeout: Duration) -> Self {
        Self { target, address, timeout, live: None, made: 0 }
    }

    /// Connects, unless the connection is open and can be used.
    pub(super) async fn connect(&mut self) -> Result<(), SendFailure> {
        if self.live.as_ref().is_some_and(|live| live.is_usable(Instant::now())) {
            return Ok(());
        }
        self.live = None;
        let live = timeout(self.timeout, OpenConnection::open(self.address)).await;
        self.live = Some(live.ok().and_then(Result::ok).ok_or(SendFailure::Connect)?);
        self.made += 1;
        Ok(())
    }

    /// Sends the bytes of a request and reads the whole answer. After a failure the next request opens a new connection.
    pub(super) async fn send(&mut self, request: &[u8]) -> SendOutcome {
        if let Err(failure) = self.connect().await {
            return SendOutcome::Failed(failure);
        }
        let mut stream = self.live.take().expect("it was connected a moment ago").stream;
        let answered = timeout(self.timeout, exchange(&mut stream, request)).await;
        match answered {
            Ok(Ok(LoadAnswer { outcome, is_reusable })) => {
                if is_reusable {
                    self.live = Some(OpenConnection { stream, idle_since: Instant::now() });
                }
                outcome
            }
            Ok(Err(failure)) => SendOutcome::Failed(failure),
            Err(_elapsed) => SendOutcome::Failed(SendFailure::Timeout),
        }
    }
}

impl OpenConnection {
    async fn open(address: SocketAddr) -> io::Result<Self> {
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        Ok(Self { stream, idle_since: Instant::now() })
    }

    /// Returns false if the server has closed the connection, or may be about to.
    fn is_usable(&self, now: Instant) -> bool {
        now.duration_since(self.idle_since) < IDLE_MAX
            && self.stream.try_read(&mut [0]).is_err_and(|error| error.kind() == io::ErrorKind::WouldBlock)
    }
}

async fn exchange(stream: &mut TcpStream, request: &[u8]) -> Result<LoadAnswer, SendFailure> {
    stream.write_all(request).await.ok().ok_or(SendFailure::Closed)?;
    let mut received: Vec<u8> = Vec::new();
    loop {
        received.reserve(READ_ROOM);
        if !matches!(stream.read_buf(&mut received).await, Ok(1..)) {
            return Err(SendFailure::Closed);
        }
        if let Some(answer) = parse_answer(&received)? {
            return Ok(answer);
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn a_connection_is_not_used_after_a_long_pause_or_after_the_server_has_closed_it() {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let address = listener.local_addr().expect("it is bound");
        let live = OpenConnection::open(address).await.expect("it listens");
        assert!(live.is_usable(live.idle_since));
        assert!(!live.is_usable(live.idle_since + IDLE_MAX));
        drop(listener.accept().await.expect("it has connected"));
        live.stream.readable().await.expect("the end arrives");
        assert!(!live.is_usable(live.idle_since));
    }
}
