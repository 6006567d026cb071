//! A keep-alive HTTP/1.1 connection that reconnects after a failure.

use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;
use http::Request;
use http::header::RETRY_AFTER;
use http_body_util::{BodyExt as _, Full};
use hyper::client::conn::http1::{self, SendRequest};
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;
use tokio::task::JoinHandle;
use tokio::time::timeout;

use super::tally::{SendFailure, SendOutcome};

/// Sends one request at a time to one address.
#[derive(Debug)]
pub(super) struct Connection {
    address: SocketAddr,
    timeout: Duration,
    live: Option<OpenConnection>,
    /// Number of connections opened so far.
    pub made: u64,
}

/// An open connection: its sender, and the task that drives it.
#[derive(Debug)]
struct OpenConnection {
    sender: SendRequest<Full<Bytes>>,
    driver: JoinHandle<()>,
}

impl Drop for OpenConnection {
    fn drop(&mut self) {
        self.driver.abort(); // ignore an answer that arrives after the time-out
    }
}

impl Connection {
    /// Returns a connection that is not open yet. `timeout` limits connecting, and each exchange.
    pub(super) fn new(address: SocketAddr, timeout: Duration) -> Self {
        Self { address, timeout, live: None, made: 0 }
    }

    /// Connects, unless the connection is open.
    pub(super) async fn connect(&mut self) -> Result<(), SendFailure> {
        if self.live.as_ref().is_some_and(|live| !live.sender.is_closed()) {
            return Ok(());
        }
        self.live = None;
        let live = timeout(self.timeout, OpenConnection::open(self.address)).await;
        self.live = Some(live.ok().and_then(Result::ok).ok_or(SendFailure::Connect)?);
        self.made += 1;
        Ok(())
    }

    /// Sends a request and reads the whole answer. After a failure the next request opens a new connection.
    pub(super) async fn send(&mut self, request: Request<Full<Bytes>>) -> SendOutcome {
        if let Err(failure) = self.connect().await {
            return SendOutcome::Failed(failure);
        }
        let live = self.live.as_mut().expect("it was connected a moment ago");
        let failure = match timeout(self.timeout, exchange(&mut live.sender, request)).await {
            Ok(Ok(answer)) => return answer,
            Ok(Err(error)) if error.is_parse() => SendFailure::Protocol,
            Ok(Err(_)) => SendFailure::Closed,
            Err(_) => SendFailure::Timeout,
        };
        self.live = None;
        SendOutcome::Failed(failure)
    }
}

impl OpenConnection {
    async fn open(address: SocketAddr) -> Result<Self, std::io::Error> {
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        let (sender, connection) =
            http1::handshake(TokioIo::new(stream)).await.map_err(std::io::Error::other)?;
        let driver = tokio::spawn(async move {
            let _ = connection.await; // the request in flight gets the error
        });
        Ok(Self { sender, driver })
    }
}

async fn exchange(
    sender: &mut SendRequest<Full<Bytes>>,
    request: Request<Full<Bytes>>,
) -> Result<SendOutcome, hyper::Error> {
    sender.ready().await?;
    let response = sender.send_request(request).await?;
    let status = response.status().as_u16();
    let is_deferred = !response.status().is_success() && response.headers().contains_key(RETRY_AFTER);
    let mut body = response.into_body();
    while let Some(frame) = body.frame().await {
        frame?;
    }
    Ok(if is_deferred { SendOutcome::Deferred(status) } else { SendOutcome::Answered(status) })
}
