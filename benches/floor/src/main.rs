//! The baseline that the load generator compares a node with: the simplest possible webhook endpoint. It
//! checks the signature of a Standard Webhook (HMAC-SHA256, five minutes of tolerance), parses the JSON and
//! answers 200. It does not store, deduplicate or decide, so the difference to a node is the cost of those
//! three.
//!
//! ```text
//! SYNCLINE_LOAD_SECRET=whsec_... cargo run --release -p floor -- 127.0.0.1:7180
//! ```
//!
//! It also serves a sink for effects: `POST /sink` counts one, and `GET /sunk` returns the count.
//!
//! With a file as the second argument, `POST /hooks/store` also appends each message to it, and answers after a flush that it shares
//! with the other waiting messages. That is the least that any durable endpoint does.
//!
//! It prints its address when it is ready. Without an argument the system chooses the port.

use std::io::Write as _;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, mpsc};
use std::time::SystemTime;

use anyhow::Context as _;
use axum::Router;
use axum::body::Bytes;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::routing::{get, post};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hmac::{Hmac, KeyInit as _, Mac as _};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use sha2::Sha256;
use tokio::net::TcpListener;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::oneshot;

/// Effects that reached the sink.
static SUNK: AtomicU64 = AtomicU64::new(0);

/// How far a signature's time may be from now, in seconds.
const TOLERANCE: u64 = 300;

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let secret = std::env::var("SYNCLINE_LOAD_SECRET")
        .context("set SYNCLINE_LOAD_SECRET to `whsec_` and a key in base64")?;
    let key = STANDARD
        .decode(secret.trim_start_matches("whsec_"))
        .context("SYNCLINE_LOAD_SECRET is not `whsec_` and a key in base64")?;
    let mac = Hmac::<Sha256>::new_from_slice(&key).context("the key does not fit HMAC")?;
    let address = std::env::args().nth(1).unwrap_or_else(|| "127.0.0.1:0".to_owned());
    let listener =
        TcpListener::bind(&address).await.with_context(|| format!("cannot listen on {address}"))?;
    writeln!(std::io::stdout(), "listening on http://{}", listener.local_addr()?)?;
    let mut router = Router::new()
        .route("/hooks/load", post(hook))
        .route("/sink", post(sink))
        .route("/sunk", get(async || SUNK.load(Ordering::Relaxed).to_string()));
    if let Some(path) = std::env::args().nth(2) {
        let file = std::fs::File::create(&path).with_context(|| format!("cannot create {path}"))?;
        let (queue, waiting) = mpsc::channel();
        std::thread::spawn(move || write_groups(file, &waiting));
        let handler = move |mac, headers, body| store(queue.clone(), mac, headers, body);
        router = router.route("/hooks/store", post(handler));
    }
    let mut told_to_end = signal(SignalKind::terminate())?;
    tokio::select! {
        served = serve(listener, router.with_state(Arc::new(mac))) => served,
        // Exit cleanly, so that the PGO profile is written (scripts/tune).
        _ = told_to_end.recv() => Ok(()),
    }
}

/// Serves like a node's listener: one task per connection, HTTP/1.1 only, `TCP_NODELAY`.
async fn serve(listener: TcpListener, app: Router) -> anyhow::Result<()> {
    loop {
        let (stream, _) = listener.accept().await?;
        stream.set_nodelay(true)?;
        let service = TowerToHyperService::new(app.clone());
        tokio::spawn(
            hyper::server::conn::http1::Builder::new()
                .timer(TokioTimer::new())
                .serve_connection(TokioIo::new(stream), service),
        );
    }
}

/// A message, and the channel that tells when it is durable.
type Waiting = (Bytes, oneshot::Sender<()>);

/// Appends all waiting messages with one flush, again and again.
fn write_groups(mut file: std::fs::File, waiting: &mpsc::Receiver<Waiting>) -> std::io::Result<()> {
    while let Ok(first) = waiting.recv() {
        let (bodies, replies): (Vec<_>, Vec<_>) = std::iter::once(first).chain(waiting.try_iter()).unzip();
        file.write_all(&bodies.concat())?;
        file.sync_data()?;
        for reply in replies {
            let _sender_may_be_gone = reply.send(());
        }
    }
    Ok(())
}

async fn store(
    queue: mpsc::Sender<Waiting>,
    mac: State<Arc<Hmac<Sha256>>>,
    headers: HeaderMap,
    body: Bytes,
) -> StatusCode {
    let (status, (reply, durable)) = (hook(mac, headers, body.clone()).await, oneshot::channel());
    if status == StatusCode::OK && (queue.send((body, reply)).is_err() || durable.await.is_err()) {
        return StatusCode::SERVICE_UNAVAILABLE;
    }
    status
}

async fn sink(_: Bytes) {
    SUNK.fetch_add(1, Ordering::Relaxed);
}

#[expect(clippy::disallowed_methods, reason = "it is what anyone would write, with nothing of ours")]
async fn hook(State(mac): State<Arc<Hmac<Sha256>>>, headers: HeaderMap, body: Bytes) -> StatusCode {
    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).map_or(0, |now| now.as_secs());
    if verify(&mac, &headers, &body, now).is_none() {
        return StatusCode::UNAUTHORIZED;
    }
    match serde_json::from_slice::<serde_json::Value>(&body) {
        Ok(value) if value.get("type").is_some() => StatusCode::OK,
        _ => StatusCode::BAD_REQUEST,
    }
}

/// Returns `Some` if a signature matches the key and its timestamp is near `now` (Unix seconds).
fn verify(mac: &Hmac<Sha256>, headers: &HeaderMap, body: &[u8], now: u64) -> Option<()> {
    let header = |name| headers.get(name)?.to_str().ok();
    let (id, time) = (header("webhook-id")?, header("webhook-timestamp")?);
    if now.abs_diff(time.parse().ok()?) > TOLERANCE {
        return None;
    }
    let mut mac = mac.clone();
    for part in [id.as_bytes(), b".", time.as_bytes(), b".", body] {
        mac.update(part);
    }
    header("webhook-signature")?
        .split(' ')
        .filter_map(|signature| STANDARD.decode(signature.strip_prefix("v1,")?).ok())
        .any(|signature| mac.clone().verify_slice(&signature).is_ok())
        .then_some(())
}
