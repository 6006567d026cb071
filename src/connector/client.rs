//! A connector whose settings are resolved: builds its calls, signs them and sends them.

use std::sync::Arc;
use std::time::Duration;

use http::header::CONTENT_LENGTH;
use http::{HeaderMap, HeaderValue};
use syncline_actors::blob::BlobRef;
use syncline_actors::expr::Scope;
use syncline_actors::value::Value;
use syncline_base::blobs::{BlobError, BlobStore, collect};
use syncline_base::clock::SharedClock;

use crate::auth::connection::ConnectionStore;
use crate::auth::{ConnectorCredentials, TokenNumber};
use crate::cloud::CloudService;
use crate::contract::template::{RelativeRequest, mark_structured};
use crate::contract::{BodyTemplate, ConnectorAuth, ConnectorDef, OperationDef, RequestTemplate};
use crate::http::blobs::{IN_MEMORY_MAX, RequestBlobs, load_base64};
use crate::http::wire::{Wire, WireError, WireRequest, WireResponse};
use crate::queue::{QueueOptions, QueueReader};
use crate::registry::{RegistryError, SchemaRegistries, SchemaRegistry};
use crate::resolve::ResolvedSettings;

/// The client of one connector.
#[derive(Debug)]
pub struct ConnectorClient {
    /// Its contract.
    pub contract: Arc<ConnectorDef>,
    /// Its credentials.
    pub authority: Arc<ConnectorCredentials>,
    /// The base URL, without a trailing slash.
    pub(crate) base: String,
    pub(crate) clock: SharedClock,
}

/// The values from which a call is built.
#[derive(Debug)]
pub struct CallValues<'v> {
    /// The input of the effect.
    pub input: &'v Value,
    /// The idempotency key.
    pub key: Value,
    /// The correlation id.
    pub correlation_id: Value,
    /// The trace that the call continues.
    pub traceparent: Option<&'v str>,
    /// The region that keeps the files of the input.
    pub region: Option<&'v str>,
    /// True if the input is an event of a stream.
    pub is_event: bool,
}

/// The dependencies for building a call.
#[derive(Debug, Clone, Copy)]
pub struct CallDeps<'d> {
    /// Fetches tokens and schemas.
    pub wire: &'d dyn Wire,
    /// Has the files of the input.
    pub blobs: &'d BlobStore,
    /// Have the schemas of messages.
    pub registries: &'d SchemaRegistries,
}

/// A call with its credentials, ready to be sent.
#[derive(Debug)]
pub struct SignedCall {
    request: WireRequest,
    cloud: Option<CloudService>,
}

impl SignedCall {
    /// Returns its name in logs and metrics.
    pub fn operation(&self) -> &str {
        &self.request.operation
    }

    /// Returns the timeout for the whole call.
    pub fn timeout(&self) -> Duration {
        self.request.timeout
    }
}

impl ConnectorClient {
    pub(crate) fn new(contract: ConnectorDef, found: ResolvedSettings, connections: ConnectionStore) -> Self {
        let clock = connections.clock.clone();
        let authority = ConnectorCredentials::new(
            contract.name.clone(),
            (found.scheme, found.extras),
            contract.timeout,
            contract.allow_private,
            connections,
        )
        .with_session(&found.base, contract.session.clone());
        Self { contract: Arc::new(contract), authority: Arc::new(authority), base: found.base, clock }
    }

    /// Returns the connector as a schema registry. One that is never asked for a schema costs nothing.
    pub(crate) fn open_registry(&self) -> Arc<SchemaRegistry> {
        let (base, authority) = (self.base.clone(), self.authority.clone());
        Arc::new(SchemaRegistry::new(self.contract.response_max, base, authority, self.clock.clone()))
    }

    /// Builds and signs the call of an operation or its probe. `name` identifies it in logs and metrics.
    pub async fn build_call(
        &self,
        template: &RequestTemplate,
        operation: &OperationDef,
        name: &str,
        values: CallValues<'_>,
        deps: CallDeps<'_>,
    ) -> Result<(SignedCall, TokenNumber), RequestError> {
        // Boxed, like all work on files: an attempt's future is as large as its largest branch.
        let loaded = if template.reads_base64() {
            Some(Box::pin(load_files(&values, deps.blobs)).await?)
        } else {
            None
        };
        let mut built = {
            let scope = Scope::new()
                .with("input", loaded.as_ref().unwrap_or(values.input))
                .with("key", &values.key)
                .with("correlation_id", &values.correlation_id);
            template.build(&scope, &self.authority.extras().body).map_err(RequestError::Template)?
        };
        if let BodyTemplate::Encoded(body) = &template.body {
            Box::pin(body.encode(&mut built.body, &mut built.headers, deps.registries, deps.wire)).await?;
        }
        if let Some(trace) = values.traceparent.and_then(|text| HeaderValue::from_str(text).ok()) {
            built.headers.insert("traceparent", trace);
        }
        if values.is_event {
            mark_structured(template, &mut built);
        }
        let blobs = std::mem::take(&mut built.blobs);
        let request = complete_request(built, &self.base, &self.contract, operation, name);
        let mut request = request.map_err(RequestError::Template)?;
        let cloud = CloudService::of_message(&self.contract, &self.base, template);
        if !blobs.is_empty() {
            let blobs =
                RequestBlobs { store: deps.blobs.clone(), region: values.region.map(str::to_owned), blobs };
            Box::pin(self.attach_files(&mut request, blobs, cloud.is_some())).await?;
        }
        if let Some(cloud) = cloud {
            cloud.wrap_message(&self.contract, &self.base, &mut request).map_err(RequestError::Template)?;
        }
        let signed = self.authority.sign(&mut request, deps.wire, &self.clock).await;
        let token = signed.map_err(RequestError::Unavailable)?;
        Ok((SignedCall { request, cloud }, token))
    }

    /// Adds files to a request. They are streamed, unless its protocol or its signature needs the whole body first.
    async fn attach_files(
        &self,
        request: &mut WireRequest,
        blobs: RequestBlobs,
        is_message: bool,
    ) -> Result<(), RequestError> {
        if request.url.starts_with("http")
            && !is_message
            && !matches!(self.contract.auth, ConnectorAuth::Aws { .. })
        {
            blobs.check().await?;
            request.headers.insert(CONTENT_LENGTH, HeaderValue::from(request.body.len() + blobs.size()));
            request.blobs = Some(Box::new(blobs));
        } else {
            check_fits_memory(blobs.size())?;
            request.body = collect(blobs.stream(&request.body)).await?;
        }
        Ok(())
    }

    /// Makes a call. `see_status` gets the status as the system sent it, which the answer of a cloud's queue does not keep.
    pub async fn send(
        &self,
        call: SignedCall,
        wire: &dyn Wire,
        see_status: fn(u16),
    ) -> Result<WireResponse, WireError> {
        let answer = wire.send(call.request).await?;
        see_status(answer.status);
        Ok(match call.cloud {
            Some(cloud) => cloud.unwrap_answer(answer),
            None => answer,
        })
    }

    /// Begins to read a queue.
    pub(crate) async fn subscribe(
        self: &Arc<Self>,
        queue: &QueueOptions,
        wire: &Arc<dyn Wire>,
    ) -> Result<Box<dyn QueueReader>, WireError> {
        if let Some(opened) = crate::cloud::subscribe(self, wire, queue).await {
            return opened;
        }
        let mut request = self.authority.base_request(HeaderMap::new());
        request.url.clone_from(&self.base);
        self.authority.sign(&mut request, &**wire, &self.clock).await?;
        wire.subscribe(request, queue).await
    }
}

/// Returns the input of an effect with the content of its files in Base64.
async fn load_files(values: &CallValues<'_>, store: &BlobStore) -> Result<Value, RequestError> {
    let files = BlobRef::find_all(values.input);
    check_fits_memory(files.iter().fold(0, |sum, file| file.size.saturating_add(sum)))?;
    Ok(load_base64(store, values.region, values.input).await?)
}

/// The reason why a request could not be built.
#[derive(Debug)]
pub enum RequestError {
    /// A part of the request has no value: the contract and the input do not match.
    Template(String),
    /// Its credentials, its files or its schema are not available now.
    Unavailable(WireError),
}

impl From<BlobError> for RequestError {
    fn from(error: BlobError) -> Self {
        match error {
            BlobError::Missing(_) => Self::Template(error.to_string()),
            BlobError::Store(error) => {
                Self::Unavailable(WireError::Unsent(format!("a file cannot be read: {error}")))
            }
        }
    }
}

impl From<RegistryError> for RequestError {
    fn from(error: RegistryError) -> Self {
        match error {
            RegistryError::Unusable(why) => Self::Template(why),
            RegistryError::Unavailable(why) => Self::Unavailable(WireError::Unsent(why)),
        }
    }
}

fn check_fits_memory(bytes: usize) -> Result<(), RequestError> {
    if bytes > IN_MEMORY_MAX {
        let why =
            format!("its files have {bytes} bytes, but a call that is not streamed may have {IN_MEMORY_MAX}");
        return Err(RequestError::Template(why));
    }
    Ok(())
}

/// Adds the address and the connector's settings to a request. Credentials are still missing. `name` identifies the request in logs and metrics.
pub(crate) fn complete_request(
    built: RelativeRequest,
    base: &str,
    contract: &ConnectorDef,
    operation: &OperationDef,
    name: &str,
) -> Result<WireRequest, String> {
    Ok(WireRequest {
        connector: contract.name.clone(),
        operation: name.into(),
        url: built.url(base)?,
        method: built.method,
        headers: built.headers,
        body: built.body,
        timeout: operation.timeout.unwrap_or(contract.timeout),
        response_max: contract.response_max,
        allow_private: contract.allow_private,
        identity: None,
        blobs: None,
    })
}
