//! Statements in databases, and the changes of PostgreSQL as a queue.

use std::net::SocketAddr;

use async_trait::async_trait;
use http::{HeaderMap, HeaderValue, Uri};
use percent_encoding::percent_decode_str;
use serde_json::json;
use syncline_databases::changes::{SlotOptions, SlotReader, TableChange};
use syncline_databases::{DatabaseAddress, DatabaseClient, Error, SqlCall, SqlDialect, SqlRefusal};
use syncline_outbox::database::UNVERIFIED;
use syncline_outbox::queue::{QueueOptions, QueueReader, QueuedMessage};
use syncline_outbox::wire::{WireError, WireRequest, WireResponse, look_up};

use super::{read_basic_credentials, to_response};

/// Runs the statements of a request. The answer has the form in which connectors read answers.
pub(super) async fn send(client: &DatabaseClient, request: &WireRequest) -> Result<WireResponse, WireError> {
    let address = read_address(request)?;
    let call: SqlCall = serde_json::from_slice(&request.body)
        .map_err(|_error| WireError::Unsent("a database takes only operations with `sql`".to_owned()))?;
    let (sockets, limits) = (find_sockets(&address, request), (request.timeout, request.response_max));
    match client.call((&*request.connector, &address), sockets, &call, limits).await {
        Ok(answer) => Ok(to_response(200, answer)),
        Err(Error::Unavailable(why)) => Err(WireError::Unsent(why)),
        Err(Error::Lost(why)) => Err(WireError::Lost(why)),
        Err(Error::Credentials(why)) => Ok(to_response(401, json!({"error": why}).to_string())),
        // The status for a call that was not applied and is tried again, while the system is well.
        Err(Error::Conflict(why)) => Ok(to_response(425, json!({"error": why}).to_string())),
        Err(Error::Refused(SqlRefusal { code, constraint, text })) => {
            Ok(to_response(422, json!({"error": text, "code": code, "constraint": constraint}).to_string()))
        }
    }
}

/// Begins to read a replication slot.
pub(super) async fn subscribe(
    request: &WireRequest,
    queue: &QueueOptions,
) -> Result<Box<dyn QueueReader>, WireError> {
    let address = read_address(request)?;
    let options = SlotOptions {
        slot: queue.name.clone(),
        publication: queue.publication.clone().unwrap_or_else(|| queue.name.clone()),
        batch_max: usize::from(queue.prefetch),
    };
    let opened = async { SlotReader::open(&address, &find_sockets(&address, request).await?, options).await };
    let reader = Box::pin(opened).await.map_err(|error| WireError::Unsent(error.to_string()))?;
    Ok(Box::new(ChangeQueue(reader)))
}

async fn find_sockets(address: &DatabaseAddress, request: &WireRequest) -> Result<Vec<SocketAddr>, Error> {
    look_up(&address.host, address.port, request.allow_private).await.map_err(Error::Unavailable)
}

/// Takes the address and the credentials from a request.
fn read_address(request: &WireRequest) -> Result<DatabaseAddress, WireError> {
    let read = || {
        let (dialect, uri) = (SqlDialect::of_address(&request.url)?, request.url.parse::<Uri>().ok()?);
        let (username, password) = read_basic_credentials(request)?;
        Some(DatabaseAddress {
            dialect,
            host: uri.host()?.trim_matches(['[', ']']).to_owned(),
            port: uri.port_u16().unwrap_or_else(|| dialect.default_port()),
            is_verified: !uri.scheme_str()?.ends_with(UNVERIFIED),
            database: percent_decode_str(uri.path().trim_matches('/')).decode_utf8_lossy().into_owned(),
            username,
            password: password.into(),
        })
    };
    read().ok_or_else(|| WireError::Unsent("a database needs a host, a user name and a password".to_owned()))
}

/// The changes in a replication slot.
#[derive(Debug)]
struct ChangeQueue(SlotReader);

#[async_trait]
impl QueueReader for ChangeQueue {
    async fn next(&mut self, max: usize) -> Result<Vec<QueuedMessage>, WireError> {
        let changes = self.0.take(max).await.map_err(|error| WireError::Unsent(error.to_string()))?;
        Ok(changes.into_iter().map(to_message).collect())
    }

    /// Confirms all changes, also refused ones: a slot cannot keep those, and the quarantine reports them.
    async fn settle(&mut self, _is_kept: &[bool]) -> Result<(), WireError> {
        self.0.settle();
        Ok(())
    }

    async fn count_waiting(&mut self) -> Result<u64, WireError> {
        Ok(self.0.count_waiting())
    }
}

fn to_message(change: TableChange) -> QueuedMessage {
    let mut headers = HeaderMap::new();
    for (name, text) in
        [("message-id", &*change.id), ("type", &*change.table), ("content-type", "application/json")]
    {
        // A table whose name has control characters gets no type, and its changes go to quarantine.
        if let Ok(value) = HeaderValue::from_str(text) {
            headers.insert(name, value);
        }
    }
    QueuedMessage { headers, body: change.body.into() }
}
