//! Makes every call of a connector by the protocol of its address: HTTP, a message broker, a database, a folder, an SFTP server or a mail server.

mod amqp;
mod broker;
mod database;
#[cfg(feature = "kafka")]
mod kafka;
mod nats;
mod servers;

use async_trait::async_trait;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use http::header::{AUTHORIZATION, CONTENT_TYPE};
use http::{HeaderMap, HeaderValue};
use syncline_databases::{DatabaseClient, SqlDialect};
use syncline_files::{PlaceAddress, PlaceCall, PlaceClient, PlaceError};
use syncline_outbox::broker::BrokerKind;
use syncline_outbox::place::find_server;
use syncline_outbox::queue::{QueueOptions, QueueReader};
use syncline_outbox::wire::{HttpWire, Wire, WireError, WireRequest, WireResponse, WireSetupError};

use broker::BrokerClients;
#[cfg(feature = "kafka")]
pub use syncline_brokers::kafka::wait_for_clients;

/// The client for all systems.
#[derive(Debug)]
pub struct SystemWire {
    http: HttpWire,
    places: PlaceClient,
    brokers: BrokerClients,
    databases: DatabaseClient,
}

impl SystemWire {
    /// Creates the clients; no connection is made yet.
    ///
    /// # Errors
    /// See [`HttpWire::new`].
    pub fn new() -> Result<Self, WireSetupError> {
        Ok(Self {
            http: HttpWire::new()?,
            places: PlaceClient::default(),
            brokers: BrokerClients::default(),
            databases: DatabaseClient::default(),
        })
    }

    async fn call_place(&self, request: WireRequest) -> Result<WireResponse, WireError> {
        let location = match PlaceAddress::parse(&request.url) {
            Ok(location) => location,
            // The path comes from the effect, which stays as it is.
            Err(why) => return Ok(to_response(422, serde_json::Value::from(why).to_string())),
        };
        let addresses = match &location.server {
            Some((host, port)) => find_server(host, *port, request.allow_private).await?,
            None => Vec::new(),
        };
        let http = self.http.find_client(&request)?;
        let login = read_basic_credentials(&request);
        let call = PlaceCall {
            method: &request.method,
            location: &location,
            addresses: &addresses,
            authorization: request.headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok()),
            login: login.as_ref(),
            http: &http,
            media_type: request.headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok()),
            body: &request.body,
        };
        let answer = tokio::time::timeout(request.timeout, self.places.call(call)).await;
        match answer {
            Ok(Ok(answer)) => Ok(to_response(answer.status, answer.body)),
            Ok(Err(PlaceError::Unsent(why))) => Err(WireError::Unsent(why)),
            Ok(Err(PlaceError::Lost(why))) => Err(WireError::Lost(why)),
            Err(_elapsed) => Err(WireError::Lost("timed out".to_owned())),
        }
    }
}

/// Returns the user name and the password of a request that signs in by the scheme `basic`.
fn read_basic_credentials(request: &WireRequest) -> Option<(String, String)> {
    let encoded = request.headers.get(AUTHORIZATION)?.as_bytes().strip_prefix(b"Basic ")?;
    let plain = String::from_utf8(STANDARD.decode(encoded).ok()?).ok()?;
    let (username, password) = plain.split_once(':')?;
    Some((username.to_owned(), password.to_owned()))
}

fn to_response(status: u16, body: String) -> WireResponse {
    let headers = HeaderMap::from_iter([(CONTENT_TYPE, HeaderValue::from_static("application/json"))]);
    WireResponse { status, headers, body: body.into(), cut: false }
}

#[async_trait]
impl Wire for SystemWire {
    async fn send(&self, request: WireRequest) -> Result<WireResponse, WireError> {
        if PlaceAddress::is_place(&request.url) {
            return Box::pin(self.call_place(request)).await;
        }
        if SqlDialect::of_address(&request.url).is_some() {
            return Box::pin(database::send(&self.databases, &request)).await;
        }
        if let Some(kind) = BrokerKind::of_address(&request.url) {
            return Box::pin(self.brokers.send(kind, &request)).await;
        }
        self.http.send(request).await
    }

    async fn subscribe(
        &self,
        request: WireRequest,
        queue: &QueueOptions,
    ) -> Result<Box<dyn QueueReader>, WireError> {
        broker::subscribe(&request, queue).await
    }
}
