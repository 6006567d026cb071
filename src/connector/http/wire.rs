//! Makes HTTP calls to other systems. Errors say whether a call was certainly not applied or may have been.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::{Arc, Weak};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use http::header::{CONTENT_ENCODING, RETRY_AFTER};
use http::{HeaderMap, Method};
use parking_lot::Mutex;
use syncline_base::opaque::Opaque;
use syncline_base::trust::list_hidden_roots;
use syncline_base::unpack::{UnpackError, unpack};
use syncline_model::time::Timestamp;
use syncline_model::time::retry::parse_retry_time;

use super::blobs::RequestBlobs;
pub use crate::error::WireError;
use crate::queue::{QueueOptions, QueueReader};

/// Timeout for connecting. A call that exceeds it was certainly not applied.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// The time for which an idle connection is kept.
const POOL_IDLE: Duration = Duration::from_mins(1);

/// A request to another system.
#[derive(Clone)]
pub struct WireRequest {
    /// The connector it belongs to.
    pub connector: Arc<str>,
    /// The operation, or `token` or `<operation> probe`.
    pub operation: Arc<str>,
    /// Method.
    pub method: Method,
    /// The whole URL, with its query.
    pub url: String,
    /// Headers; those that carry secrets are marked sensitive.
    pub headers: HeaderMap,
    /// Body; empty for none.
    pub body: Bytes,
    /// The files that are inserted into the body while it is sent. Only requests over HTTP have any.
    pub blobs: Option<Box<RequestBlobs>>,
    /// Timeout for the whole call, including the answer.
    pub timeout: Duration,
    /// Maximum bytes read of the answer's body; the rest is cut.
    pub response_max: usize,
    /// True if host names may resolve to private addresses.
    pub allow_private: bool,
    /// The certificate that the client shows; `None` for none.
    pub identity: Option<Arc<ClientIdentity>>,
}

/// A certificate with its private key, for mutual TLS.
pub struct ClientIdentity(reqwest::Identity);

/// Omits the private key.
impl fmt::Debug for ClientIdentity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ClientIdentity")
    }
}

impl ClientIdentity {
    /// Reads both in PEM. The error completes a sentence that begins with the setting's name.
    pub(crate) fn new(certificate: &str, key: &str) -> Result<Self, String> {
        let identity = reqwest::Identity::from_pem(format!("{certificate}\n{key}\n").as_bytes());
        let wrong = |_error| "cannot be used: write the certificate and its private key in PEM".to_owned();
        identity.map(Self).map_err(wrong)
    }
}

/// Omits the body and the query, which may hold data that must not be logged.
impl fmt::Debug for WireRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let url = self.url.split('?').next().unwrap_or_default();
        f.debug_struct("Request")
            .field("connector", &self.connector)
            .field("operation", &self.operation)
            .field("method", &self.method)
            .field("url", &url)
            .field("body_bytes", &self.body.len())
            .finish_non_exhaustive()
    }
}

/// A system's answer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WireResponse {
    /// HTTP status.
    pub status: u16,
    /// Headers.
    pub headers: HeaderMap,
    /// Body, at most `response_max` bytes of it.
    pub body: Bytes,
    /// True if the body was longer and was cut.
    pub cut: bool,
}

/// Sends requests. The simulation implements it with simulated systems.
#[async_trait]
pub trait Wire: fmt::Debug + Send + Sync + 'static {
    /// Sends one request. Never follows a redirect and never repeats it.
    async fn send(&self, request: WireRequest) -> Result<WireResponse, WireError>;

    /// Returns the HTTP client of this machine if protocols may open connections of their own. `None` for a wire that stands in for all
    /// systems: it gets each call written as a request, and reads the queues itself.
    fn network(&self) -> Option<&HttpWire> {
        None
    }

    /// Begins to read a queue at the address of `request`, which has the credentials. Called only if there is no [`Self::network`].
    async fn subscribe(
        &self,
        request: WireRequest,
        queue: &QueueOptions,
    ) -> Result<Box<dyn QueueReader>, WireError> {
        drop(request);
        Err(WireError::Unsent(format!(
            "the queue {} cannot be read: there is no way to brokers here",
            queue.name
        )))
    }
}

/// The reason why no HTTP client could be created. Nothing was started; the text says what to check.
#[derive(Debug, thiserror::Error)]
#[error("cannot set up outgoing HTTPS: {0}; look at this machine's root certificates")]
pub struct WireSetupError(String);

/// Sends requests over HTTP/1.1 and HTTP/2 with rustls and pooled connections. It ignores proxies in the environment, follows no
/// redirects. Host names that resolve to private addresses are refused unless the request allows them, so that a
/// name server cannot direct a connector at the internal network; the connection uses the address that was checked.
#[derive(Clone)]
pub struct HttpWire {
    guarded: Opaque<reqwest::Client>,
    private: Opaque<reqwest::Client>,
    /// The clients that show a certificate. Each lives as long as its certificate is in use.
    identified: Opaque<Mutex<Vec<IdentifiedClient>>>,
}

/// A client that shows a certificate.
struct IdentifiedClient {
    identity: Weak<ClientIdentity>,
    allow_private: bool,
    client: reqwest::Client,
}

impl fmt::Debug for HttpWire {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HttpWire").finish_non_exhaustive()
    }
}

impl HttpWire {
    /// Creates the clients; no connection is made yet.
    pub fn new() -> Result<Self, WireSetupError> {
        // A second call returns the provider that is already installed, which is the same one: only this crate installs any.
        syncline_base::trust::install_provider();
        let client = |allow_private| {
            build_client(allow_private)
                .build()
                .map(Opaque::new)
                .map_err(|error| WireSetupError(join_causes(&error)))
        };
        Ok(Self {
            guarded: client(false)?,
            private: client(true)?,
            identified: Opaque::new(Mutex::default()),
        })
    }

    /// Returns the client for a request.
    ///
    /// # Errors
    /// [`WireError::Unsent`] if its certificate cannot be used.
    pub fn find_client(&self, request: &WireRequest) -> Result<reqwest::Client, WireError> {
        self.choose_client(request.allow_private, request.identity.as_ref())
    }

    pub(crate) fn choose_client(
        &self,
        allow_private: bool,
        identity: Option<&Arc<ClientIdentity>>,
    ) -> Result<reqwest::Client, WireError> {
        let Some(identity) = identity else {
            return Ok(reqwest::Client::clone(if allow_private { &self.private } else { &self.guarded }));
        };
        let mut identified = self.identified.lock();
        identified.retain(|known| known.identity.strong_count() > 0);
        let is_it = |known: &&IdentifiedClient| {
            known.allow_private == allow_private
                && std::ptr::eq(known.identity.as_ptr(), Arc::as_ptr(identity))
        };
        if let Some(known) = identified.iter().find(is_it) {
            return Ok(known.client.clone());
        }
        let client = build_client(allow_private).identity(identity.0.clone()).build();
        let client = client.map_err(|error| {
            WireError::Unsent(format!("the client certificate cannot be used: {}", join_causes(&error)))
        })?;
        let identity = Arc::downgrade(identity);
        identified.push(IdentifiedClient { identity, allow_private, client: client.clone() });
        Ok(client)
    }
}

fn build_client(allow_private: bool) -> reqwest::ClientBuilder {
    let roots = list_hidden_roots().iter().filter_map(|root| reqwest::Certificate::from_der(root).ok());
    reqwest::Client::builder()
        .tls_certs_merge(roots)
        .redirect(reqwest::redirect::Policy::none())
        .retry(reqwest::retry::never())
        .no_proxy()
        .referer(false)
        .connect_timeout(CONNECT_TIMEOUT)
        .pool_idle_timeout(POOL_IDLE)
        .user_agent(concat!("syncline/", env!("CARGO_PKG_VERSION")))
        .dns_resolver(Arc::new(Resolver { allow_private }))
}

#[async_trait]
impl Wire for HttpWire {
    async fn send(&self, request: WireRequest) -> Result<WireResponse, WireError> {
        let client = self.find_client(&request)?;
        let body = match &request.blobs {
            Some(blobs) => blobs.to_http_body(&request.body),
            None => request.body.into(),
        };
        let call = client
            .request(request.method, &request.url)
            .headers(request.headers)
            .timeout(request.timeout)
            .body(body);
        let mut answer = call.send().await.map_err(|error| to_wire_error(&error))?;
        let status = answer.status().as_u16();
        let headers = answer.headers().clone();
        let mut body = Vec::new();
        let mut cut = false;
        while let Some(chunk) = answer.chunk().await.map_err(|error| to_wire_error(&error))? {
            let room = request.response_max - body.len();
            body.extend_from_slice(&chunk[..chunk.len().min(room)]);
            if chunk.len() > room {
                cut = true;
                break;
            }
        }
        Ok(WireResponse { status, headers, body: body.into(), cut }.unpack(request.response_max))
    }
}

/// The way to all systems: sends requests over HTTP, and lets every other protocol open its own connections.
#[derive(Debug)]
pub struct SystemWire(HttpWire);

impl SystemWire {
    /// Creates the clients; no connection is made yet.
    ///
    /// # Errors
    /// See [`HttpWire::new`].
    pub fn new() -> Result<Self, WireSetupError> {
        HttpWire::new().map(Self)
    }
}

#[async_trait]
impl Wire for SystemWire {
    async fn send(&self, request: WireRequest) -> Result<WireResponse, WireError> {
        self.0.send(request).await
    }

    fn network(&self) -> Option<&HttpWire> {
        Some(&self.0)
    }
}

impl WireResponse {
    /// Unpacks a body that was sent compressed, although no request asks for that. A body that cannot be unpacked stays as it is.
    fn unpack(mut self, max: usize) -> Self {
        let coding = self.headers.get(CONTENT_ENCODING).and_then(|coding| coding.to_str().ok());
        let Some(coding) = coding.filter(|_| !self.cut && !self.body.is_empty()) else { return self };
        match unpack(coding, &self.body, max) {
            Ok(body) => {
                self.body = body.into();
                self.headers.remove(CONTENT_ENCODING);
            }
            Err(UnpackError::TooLong { .. }) => self.cut = true,
            Err(_) => {}
        }
        self
    }
}

fn to_wire_error(error: &reqwest::Error) -> WireError {
    // The URL may hold data that must not be logged, so report only the causes.
    let text = join_causes(error);
    if error.is_connect() || error.is_builder() {
        return WireError::Unsent(text);
    }
    if error.is_timeout() {
        return WireError::Lost("timed out".to_owned());
    }
    WireError::Lost(text)
}

/// Joins the causes of an error, without the outermost one because it contains the URL.
fn join_causes(error: &reqwest::Error) -> String {
    let mut parts = Vec::new();
    let mut cause = std::error::Error::source(error);
    while let Some(error) = cause {
        let text = error.to_string();
        if parts.last() != Some(&text) {
            parts.push(text);
        }
        cause = error.source();
    }
    if parts.is_empty() { "the request could not be made".to_owned() } else { parts.join(": ") }
}

struct Resolver {
    allow_private: bool,
}

impl reqwest::dns::Resolve for Resolver {
    fn resolve(&self, name: reqwest::dns::Name) -> reqwest::dns::Resolving {
        let allow_private = self.allow_private;
        Box::pin(async move {
            let found = look_up(name.as_str(), 0, allow_private).await?;
            Ok(Box::new(found.into_iter()) as reqwest::dns::Addrs)
        })
    }
}

/// Returns the addresses of a host.
///
/// # Errors
/// If it has none, or a private one and `allow_private` is false. The text says what to do.
pub async fn look_up(name: &str, port: u16, allow_private: bool) -> Result<Vec<SocketAddr>, String> {
    let found = tokio::net::lookup_host((name, port)).await.map_err(|error| error.to_string())?;
    let found: Vec<SocketAddr> = found.collect();
    let is_local = is_local_name(name) || name.parse().is_ok_and(|ip| classify_ip(ip) == Reach::Loopback);
    let may = |at: &SocketAddr| {
        allow_private
            || match classify_ip(at.ip()) {
                Reach::Public => true,
                Reach::Loopback => is_local,
                Reach::Private => false,
            }
    };
    match found.iter().find(|at| !may(at)) {
        None => Ok(found),
        Some(refused) => Err(format!(
            "{name} is at {}, which is private; set `allow_private: true` on the connector if it is yours",
            refused.ip()
        )),
    }
}

/// Returns true if a host name means this machine by definition (RFC 6761).
pub(crate) fn is_local_name(name: &str) -> bool {
    let name = name.trim_end_matches('.');
    name.eq_ignore_ascii_case("localhost") || name.to_ascii_lowercase().ends_with(".localhost")
}

/// The network scope of an IP address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reach {
    /// On the internet.
    Public,
    /// On this machine.
    Loopback,
    /// Private, link-local, shared, unspecified, multicast, broadcast or reserved.
    Private,
}

/// Classifies `ip`; addresses that embed an IPv4 address count as that one.
pub fn classify_ip(ip: IpAddr) -> Reach {
    match ip {
        IpAddr::V4(v4) => classify_v4(v4),
        IpAddr::V6(v6) => classify_v6(v6),
    }
}

fn classify_v4(ip: Ipv4Addr) -> Reach {
    let [a, b, c, _] = ip.octets();
    if ip.is_loopback() {
        return Reach::Loopback;
    }
    let shared = a == 100 && (64..128).contains(&b);
    let reserved = a == 0 || a >= 240 || (a == 198 && (18..20).contains(&b)) || (a, b, c) == (192, 0, 0);
    let private = ip.is_private() || ip.is_link_local() || ip.is_multicast() || ip.is_documentation();
    if private || shared || reserved { Reach::Private } else { Reach::Public }
}

/// Returns the IPv4 address that is embedded in two segments.
fn extract_v4(high: u16, low: u16) -> Ipv4Addr {
    Ipv4Addr::from_bits((u32::from(high) << 16) | u32::from(low))
}

fn classify_v6(ip: Ipv6Addr) -> Reach {
    if ip.is_loopback() {
        return Reach::Loopback;
    }
    if let Some(v4) = ip.to_ipv4_mapped() {
        return classify_v4(v4);
    }
    let part = ip.segments();
    // NAT64 (64:ff9b::/96) and 6to4 (2002::/16) carry an IPv4 address.
    if (part[0], part[1]) == (0x64, 0xff9b) {
        return classify_v4(extract_v4(part[6], part[7]));
    }
    if part[0] == 0x2002 {
        return classify_v4(extract_v4(part[1], part[2]));
    }
    let global = (part[0] & 0xe000) == 0x2000 && (part[0], part[1]) != (0x2001, 0x0db8);
    if global { Reach::Public } else { Reach::Private }
}

/// Returns until when the system asks for no calls.
pub(crate) fn parse_retry_after(answer: &WireResponse, now: Timestamp) -> Option<Timestamp> {
    let all = answer.headers.get_all(RETRY_AFTER).iter();
    all.filter_map(|value| parse_retry_time(value.to_str().ok()?, now)).max()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn inner_addresses_are_told_from_public_ones_in_every_writing() {
        let of = |text: &str| classify_ip(text.parse().expect("an address"));
        for inner in [
            "10.1.2.3",
            "192.168.0.1",
            "172.16.9.9",
            "169.254.169.254",
            "100.64.0.1",
            "0.0.0.0",
            "224.0.0.1",
            "255.255.255.255",
            "::ffff:10.0.0.1",
            "fe80::1",
            "fd00::1",
            "::",
            "64:ff9b::a9fe:a9fe",
            "2002:a00:1::1",
            "ff02::1",
        ] {
            assert_eq!(of(inner), Reach::Private, "{inner}");
        }
        for loopback in ["127.0.0.1", "127.9.9.9", "::1", "::ffff:127.0.0.1"] {
            assert_eq!(of(loopback), Reach::Loopback, "{loopback}");
        }
        for public in ["8.8.8.8", "172.32.0.1", "2606:4700::1111", "64:ff9b::808:808"] {
            assert_eq!(of(public), Reach::Public, "{public}");
        }
    }

    #[test]
    fn a_request_in_a_log_shows_neither_body_nor_query_nor_headers() {
        let request = WireRequest {
            connector: "erp".into(),
            operation: "create".into(),
            method: Method::POST,
            url: "https://erp.example/orders?token=canary".to_owned(),
            headers: [(http::header::AUTHORIZATION, "canary".parse().expect("a value"))]
                .into_iter()
                .collect(),
            body: Bytes::from_static(b"canary"),
            timeout: Duration::from_secs(1),
            response_max: 1,
            allow_private: false,
            identity: None,
            blobs: None,
        };
        assert!(!format!("{request:?}").contains("canary"));
    }
}
