//! The HTTP listener, tested over raw TCP with well-behaved and misbehaving clients.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::ConnectInfo;
use axum::routing::get;
use http_body_util::{BodyExt as _, Empty};
use hyper_util::rt::{TokioExecutor, TokioIo};
use rustls::pki_types::ServerName;
use syncline_base::serve::{HttpLimits, HttpListener, ShutdownPhase};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::sync::{Notify, watch};
use tokio::task::JoinHandle;
use tokio::time::timeout;

/// A timeout that only a failing test reaches.
const LONG: Duration = Duration::from_secs(20);

const LIMITS: HttpLimits = HttpLimits { header_timeout: LONG, request_timeout: LONG, connections_max: 64 };

const REQUEST: &[u8] = b"GET /hello HTTP/1.1\r\nHost: here\r\nConnection: close\r\n\r\n";

/// A running listener.
struct Running {
    address: SocketAddr,
    ending: watch::Sender<ShutdownPhase>,
    ended: JoinHandle<bool>,
}

impl Running {
    fn start(router: Router, limits: HttpLimits, drain_for: Duration) -> Self {
        Self::serve(listener(None), router, limits, drain_for)
    }

    fn serve(listener: HttpListener, router: Router, limits: HttpLimits, drain_for: Duration) -> Self {
        let address = listener.address();
        let (ending, seen) = watch::channel(ShutdownPhase::Running);
        let ended = tokio::spawn(listener.serve(router, limits, seen, drain_for));
        Self { address, ending, ended }
    }

    async fn connect(&self) -> TcpStream {
        TcpStream::connect(self.address).await.expect("it listens")
    }

    /// Stops the listener. Returns true if all connections ended in time.
    async fn stop(self) -> bool {
        self.ending.send(ShutdownPhase::Closing).expect("it runs");
        timeout(LONG, self.ended).await.expect("it ends").expect("it does not panic")
    }
}

fn listener(tls: Option<(&Path, &Path)>) -> HttpListener {
    HttpListener::bind(([127, 0, 0, 1], 0).into(), tls).expect("a port is free")
}

fn hello() -> Router {
    Router::new().route("/hello", get(async || "hello"))
}

/// Returns a route that signals when it is called and answers only when it is released.
fn make_gated_route() -> (Router, Arc<Notify>, Arc<Notify>) {
    let (asked, told) = (Arc::new(Notify::new()), Arc::new(Notify::new()));
    let (ask, tell) = (asked.clone(), told.clone());
    let handler = async move || {
        ask.notify_one();
        tell.notified().await;
        "done"
    };
    (Router::new().route("/hello", get(handler)), asked, told)
}

/// Reads until the connection is closed.
async fn rest(stream: &mut TcpStream) -> String {
    let mut bytes = Vec::new();
    match timeout(LONG, stream.read_to_end(&mut bytes)).await.expect("the connection is closed") {
        Ok(_) => {}
        Err(error) => assert_eq!(error.kind(), std::io::ErrorKind::ConnectionReset, "{error}"),
    }
    String::from_utf8(bytes).expect("it is text")
}

async fn ask(stream: &mut TcpStream) -> String {
    stream.write_all(REQUEST).await.expect("it listens");
    rest(stream).await
}

#[tokio::test]
async fn a_client_that_is_slow_with_its_headers_is_cut() {
    let limits = HttpLimits { header_timeout: Duration::from_millis(500), ..LIMITS };
    let running = Running::start(hello(), limits, LONG);
    for sent in ["", "P", "PRI * HTTP/2.0\r\n", "GET /hello HTTP/1.1\r\nX-Slow: ", "GET"] {
        let mut stream = running.connect().await;
        stream.write_all(sent.as_bytes()).await.unwrap();
        let answer = rest(&mut stream).await;
        assert!(!answer.contains("200"), "{sent:?}: {answer}");
    }
    assert!(ask(&mut running.connect().await).await.ends_with("hello"));
    assert!(running.stop().await);
}

#[tokio::test]
async fn connections_over_the_cap_wait_and_are_then_served() {
    let (router, asked, told) = make_gated_route();
    let limits = HttpLimits { connections_max: 1, ..LIMITS };
    let running = Running::start(router, limits, LONG);
    let mut first = running.connect().await;
    first.write_all(REQUEST).await.unwrap();
    asked.notified().await;
    let mut second = running.connect().await;
    second.write_all(REQUEST).await.unwrap();
    assert!(timeout(Duration::from_millis(100), asked.notified()).await.is_err(), "it did not wait");
    told.notify_one();
    assert!(rest(&mut first).await.ends_with("done"));
    asked.notified().await;
    told.notify_one();
    assert!(rest(&mut second).await.ends_with("done"));
}

#[tokio::test]
async fn a_request_past_its_deadline_is_answered_with_503() {
    let (router, asked, _told) = make_gated_route();
    let limits = HttpLimits { request_timeout: Duration::from_millis(50), ..LIMITS };
    let running = Running::start(router, limits, LONG);
    let answer = ask(&mut running.connect().await).await.to_ascii_lowercase();
    asked.notified().await;
    assert!(answer.starts_with("http/1.1 503"), "{answer}");
    assert!(answer.contains("\r\nretry-after: 2\r\n"), "{answer}");
    assert!(answer.contains("content-type: application/problem+json"), "{answer}");
    assert!(answer.contains("no answer after 50ms"), "{answer}");
}

#[tokio::test]
async fn a_handler_that_panics_answers_500_and_the_listener_keeps_serving() {
    async fn panics() -> &'static str {
        panic!("on purpose")
    }
    let router = hello().route("/broken", get(panics));
    let running = Running::start(router, LIMITS, LONG);
    let mut stream = running.connect().await;
    stream.write_all(b"GET /broken HTTP/1.1\r\nHost: here\r\nConnection: close\r\n\r\n").await.unwrap();
    let answer = rest(&mut stream).await;
    assert!(answer.starts_with("HTTP/1.1 500") && answer.contains("#broken"), "{answer}");
    assert!(ask(&mut running.connect().await).await.ends_with("hello"));
}

#[tokio::test]
async fn draining_finishes_requests_in_flight_and_refuses_new_ones() {
    let (router, asked, told) = make_gated_route();
    let running = Running::start(router, LIMITS, LONG);
    let mut stream = running.connect().await;
    stream.write_all(b"GET /hello HTTP/1.1\r\nHost: here\r\n\r\n").await.unwrap();
    asked.notified().await;
    let mut idle = running.connect().await;
    running.ending.send(ShutdownPhase::Closing).unwrap();
    assert_eq!(rest(&mut idle).await, "", "who asked for nothing is let go");
    assert!(TcpStream::connect(running.address).await.is_err(), "it still listens");
    told.notify_one();
    assert!(rest(&mut stream).await.ends_with("done"), "the connection is closed after the answer");
    assert!(timeout(LONG, running.ended).await.unwrap().unwrap());
}

#[tokio::test]
async fn before_shutdown_all_requests_are_served_and_each_answer_closes_its_connection() {
    const KEPT: &[u8] = b"GET /hello HTTP/1.1\r\nHost: here\r\n\r\n";
    let running = Running::start(hello(), LIMITS, LONG);
    let mut before = running.connect().await;
    before.write_all(KEPT).await.unwrap();
    let mut answer = [0; 256];
    let first = timeout(LONG, before.read(&mut answer)).await.expect("it is answered").unwrap();
    assert!(!String::from_utf8_lossy(&answer[..first]).contains("close"), "the connection stays");
    running.ending.send(ShutdownPhase::Draining).unwrap();
    for mut stream in [before, running.connect().await] {
        stream.write_all(KEPT).await.unwrap();
        let answer = rest(&mut stream).await;
        assert!(answer.contains("connection: close") && answer.ends_with("hello"), "{answer}");
    }
    assert!(running.stop().await);
}

#[tokio::test]
async fn a_request_that_outlasts_the_drain_is_cut() {
    let (router, asked, _told) = make_gated_route();
    let running = Running::start(router, LIMITS, Duration::from_millis(50));
    let mut stream = running.connect().await;
    stream.write_all(REQUEST).await.unwrap();
    asked.notified().await;
    assert!(!running.stop().await);
    assert_eq!(rest(&mut stream).await, "");
}

#[tokio::test]
async fn a_request_carries_the_address_of_its_peer() {
    let handler = async |ConnectInfo(peer): ConnectInfo<SocketAddr>| peer.to_string();
    let running = Running::start(Router::new().route("/hello", get(handler)), LIMITS, LONG);
    let mut stream = running.connect().await;
    let own = stream.local_addr().unwrap().to_string();
    assert!(ask(&mut stream).await.ends_with(&own));
}

#[tokio::test]
async fn an_address_in_use_is_explained() {
    let first = listener(None);
    let error = HttpListener::bind(first.address(), None).unwrap_err().to_string();
    assert_eq!(
        error,
        format!(
            "{} is in use: another process listens there; set http.listen to another port or stop the other process",
            first.address()
        )
    );
    let error = HttpListener::bind("192.0.2.1:7171".parse().unwrap(), None).unwrap_err().to_string();
    assert!(
        error.starts_with("192.0.2.1:7171 is not an address of this machine; set http.listen"),
        "{error}"
    );
}

/// A certificate for `localhost` and its key, in files.
struct Pair {
    dir: tempfile::TempDir,
    pem: String,
}

impl Pair {
    fn new() -> Self {
        let made = rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).expect("it is a name");
        let dir = tempfile::tempdir().expect("there is room");
        std::fs::write(dir.path().join("cert.pem"), made.cert.pem()).expect("there is room");
        std::fs::write(dir.path().join("key.pem"), made.signing_key.serialize_pem()).expect("there is room");
        Self { dir, pem: made.cert.pem() }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    fn connector(&self, alpn: &[&[u8]]) -> tokio_rustls::TlsConnector {
        use rustls::pki_types::{CertificateDer, pem::PemObject as _};
        let mut roots = rustls::RootCertStore::empty();
        let cert = CertificateDer::from_pem_slice(self.pem.as_bytes()).expect("it was just made");
        roots.add(cert).expect("it was just made");
        let provider = Arc::new(syncline_base::trust::build_provider());
        let mut config = rustls::ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .expect("ring has them")
            .with_root_certificates(roots)
            .with_no_client_auth();
        config.alpn_protocols = alpn.iter().map(|name| name.to_vec()).collect();
        tokio_rustls::TlsConnector::from(Arc::new(config))
    }
}

#[tokio::test]
async fn tls_speaks_http_2_and_http_1() {
    let pair = Pair::new();
    let listener = listener(Some((&pair.path("cert.pem"), &pair.path("key.pem"))));
    let running = Running::serve(listener, hello(), LIMITS, LONG);
    let name = ServerName::try_from("localhost").unwrap();

    let old = pair.connector(&[b"http/1.1"]);
    let mut stream = old.connect(name.clone(), running.connect().await).await.unwrap();
    stream.write_all(REQUEST).await.unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await.unwrap();
    assert!(answer.ends_with("hello"), "{answer}");

    let new = pair.connector(&[b"h2", b"http/1.1"]);
    let stream = new.connect(name, running.connect().await).await.unwrap();
    assert_eq!(stream.get_ref().1.alpn_protocol(), Some(&b"h2"[..]));
    let (mut send, connection) =
        hyper::client::conn::http2::handshake(TokioExecutor::new(), TokioIo::new(stream)).await.unwrap();
    let connection = tokio::spawn(connection);
    let request = http::Request::get("https://localhost/hello").body(Empty::<bytes::Bytes>::new()).unwrap();
    let answer = send.send_request(request).await.unwrap();
    assert_eq!(answer.into_body().collect().await.unwrap().to_bytes(), "hello");
    assert!(running.stop().await, "an idle HTTP/2 connection is told to go");
    timeout(LONG, connection).await.unwrap().unwrap().unwrap();
}

#[tokio::test]
async fn a_handshake_that_never_starts_is_cut() {
    let pair = Pair::new();
    let listener = listener(Some((&pair.path("cert.pem"), &pair.path("key.pem"))));
    let limits = HttpLimits { header_timeout: Duration::from_millis(50), ..LIMITS };
    let running = Running::serve(listener, hello(), limits, LONG);
    assert_eq!(rest(&mut running.connect().await).await, "");
}

#[tokio::test]
async fn unfinished_handshakes_make_room_for_others() {
    let pair = Pair::new();
    let listener = listener(Some((&pair.path("cert.pem"), &pair.path("key.pem"))));
    let running = Running::serve(listener, hello(), HttpLimits { connections_max: 4, ..LIMITS }, LONG);
    let mut silent = Vec::new();
    for _ in 0..16 {
        silent.push(running.connect().await);
    }
    let name = ServerName::try_from("localhost").unwrap();
    let shaken = pair.connector(&[b"http/1.1"]).connect(name, running.connect().await);
    let mut stream = timeout(LONG / 4, shaken).await.expect("it need not wait for the others").unwrap();
    stream.write_all(REQUEST).await.unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await.unwrap();
    assert!(answer.ends_with("hello"), "{answer}");
}

#[tokio::test]
async fn invalid_certificate_or_key_files_are_explained() {
    let pair = Pair::new();
    let (cert, key) = (pair.path("cert.pem"), pair.path("key.pem"));
    let (other, empty, locked) = (Pair::new(), pair.path("empty.pem"), pair.path("locked.pem"));
    std::fs::write(&empty, "").unwrap();
    let block = "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n";
    std::fs::write(&locked, block).unwrap();
    for (cert, key, place, said) in [
        (&cert, &pair.path("none.pem"), "http.tls.key", "check the path and who may read it"),
        (&cert, &empty, "http.tls.key", "no PEM block `BEGIN PRIVATE KEY`"),
        (&cert, &cert, "http.tls.key", "no PEM block `BEGIN PRIVATE KEY`"),
        (&cert, &locked, "http.tls.key", "decrypt it"),
        (&cert, &other.path("key.pem"), "http.tls.key", "does not belong to the certificate in"),
        (&key, &key, "http.tls.cert", "no PEM block `BEGIN CERTIFICATE`"),
        (&empty, &key, "http.tls.cert", "no PEM block `BEGIN CERTIFICATE`"),
    ] {
        let address = ([127, 0, 0, 1], 0).into();
        let error = HttpListener::bind(address, Some((cert, key))).unwrap_err().to_string();
        let file = if place.ends_with("key") { key } else { cert };
        assert!(error.starts_with(&format!("{place} = {}: ", file.display())), "{error}");
        assert!(error.contains(said), "{said}: {error}");
    }
}

/// Returns a route that echoes the `Host` header.
fn host() -> Router {
    let host =
        |headers: http::HeaderMap| async move { headers["host"].to_str().expect("it is text").to_owned() };
    Router::new().route("/hello", get(host))
}

#[tokio::test]
async fn the_authority_of_a_request_is_its_host() {
    let running = Running::start(host(), LIMITS, LONG);
    let (mut send, connection) =
        hyper::client::conn::http2::handshake(TokioExecutor::new(), TokioIo::new(running.connect().await))
            .await
            .unwrap();
    tokio::spawn(connection);
    for sent in ["here.test", "127.0.0.1:7171"] {
        let request = http::Request::get("http://evil.test:7171/hello").header("host", sent);
        let answer = send.send_request(request.body(Empty::<bytes::Bytes>::new()).unwrap()).await.unwrap();
        assert_eq!(answer.into_body().collect().await.unwrap().to_bytes(), "evil.test:7171");
    }
    let absolute = b"GET http://evil.test/hello HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n";
    let mut stream = running.connect().await;
    stream.write_all(absolute).await.unwrap();
    assert!(rest(&mut stream).await.ends_with("evil.test"));
}

#[tokio::test]
async fn an_unknown_token_is_answered_late_and_others_are_not() {
    use axum::response::IntoResponse as _;
    use syncline_base::problem::HttpProblem;
    let refused = async || HttpProblem::not_authenticated().mark_wrong_token().into_response();
    let running = Running::start(hello().route("/guess", get(refused)), LIMITS, LONG);
    let began = tokio::time::Instant::now();
    let guess = async || {
        let mut stream = running.connect().await;
        stream.write_all(b"GET /guess HTTP/1.1\r\nHost: here\r\nConnection: close\r\n\r\n").await.unwrap();
        (rest(&mut stream).await, began.elapsed())
    };
    let known = async || (ask(&mut running.connect().await).await, began.elapsed());
    let ((guessed, late), (right, at_once)) = tokio::join!(guess(), known());
    assert!(guessed.starts_with("HTTP/1.1 401") && late >= Duration::from_secs(1), "{late:?}: {guessed}");
    assert!(right.ends_with("hello") && at_once < late, "{at_once:?}");
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn a_burst_of_connections_waits_to_be_accepted() {
    let listener = listener(None);
    let mut waiting = Vec::new();
    while waiting.len() < 300 {
        let connected = timeout(LONG, TcpStream::connect(listener.address())).await;
        waiting.push(connected.expect("the queue has room").expect("it listens"));
    }
}
