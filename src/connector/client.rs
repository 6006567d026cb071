//! A connector whose settings are resolved: builds its calls, signs them and sends them.

mod objects;

use std::sync::Arc;
use std::time::Duration;

use http::header::{AUTHORIZATION, CONTENT_LENGTH};
use http::{HeaderMap, HeaderValue};
use syncline_base::blobs::{BlobError, BlobStore, collect};
use syncline_base::clock::SharedClock;
use syncline_model::builtin::blob::BlobRef;
use syncline_model::value::Value;

use crate::auth::connection::ConnectionStore;
use crate::auth::{ConnectorCredentials, TokenNumber, to_sensitive_header};
use crate::contract::content::CallContent;
use crate::contract::template::{RelativeRequest, mark_structured};
use crate::contract::{BodyTemplate, ConnectorAuth, ConnectorDef, OperationDef, RequestTemplate};
use crate::http::blobs::{IN_MEMORY_MAX, RequestBlobs, load_base64};
use crate::http::wire::{Wire, WireError, WireRequest, WireResponse};
use crate::protocol::{
    ApiCaller, CallContext, Login, MessageApi, Protocol, ProtocolClient, ProtocolDriver, ProtocolEndpoint,
    ProtocolSpec, to_response,
};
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
    /// The declaration of its protocol; `None` for HTTP.
    spec: Option<&'static ProtocolSpec>,
    /// The client of its protocol; `None` also if this program lacks it.
    driver: Option<ProtocolDriver>,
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
    operation: Arc<str>,
    timeout: Duration,
    way: CallWay,
}

#[derive(Debug)]
enum CallWay {
    /// A request for the wire.
    Request(Box<WireRequest>),
    /// A request for the wire that publishes a message by an API.
    Message(Box<WireRequest>),
    /// A call for the client of a protocol.
    Direct(Box<DirectCall>),
}

#[derive(Debug)]
struct DirectCall {
    built: RelativeRequest,
    url: String,
    login: Login,
    http: reqwest::Client,
}

impl SignedCall {
    /// Returns its name in logs and metrics.
    pub fn operation(&self) -> &str {
        &self.operation
    }

    /// Returns the same name, to be kept.
    #[doc(hidden)]
    pub fn share_operation(&self) -> Arc<str> {
        self.operation.clone()
    }

    /// Returns the timeout for the whole call.
    pub fn timeout(&self) -> Duration {
        self.timeout
    }

    /// Returns its headers. Those with secrets are marked sensitive; `authorization` stands for the login of a protocol.
    pub(crate) fn list_headers(&self) -> HeaderMap {
        match &self.way {
            CallWay::Request(request) | CallWay::Message(request) => request.headers.clone(),
            CallWay::Direct(call) => {
                let login = to_sensitive_header("").filter(|_| call.login != Login::None);
                let mut headers = call.built.headers.clone();
                headers.extend(login.map(|login| (AUTHORIZATION, login)));
                headers
            }
        }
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
        let protocol = contract.find_protocol(&found.base);
        let aws_region = contract.auth.find_aws_scope().map(|(region, _)| region.to_owned());
        let endpoint =
            ProtocolEndpoint { address: found.base.clone(), policy: contract.address_policy(), aws_region };
        Self {
            contract: Arc::new(contract),
            authority: Arc::new(authority),
            base: found.base,
            clock,
            spec: protocol.map(Protocol::spec),
            driver: protocol.and_then(|protocol| protocol.open(endpoint)),
        }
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
            let (input, ids) =
                (loaded.as_ref().unwrap_or(values.input), [&values.key, &values.correlation_id]);
            operation
                .build_request(template, input, ids, &self.authority.extras().body)
                .map_err(RequestError::Template)?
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
        let mut streamed = None;
        if !blobs.is_empty() {
            let blobs =
                RequestBlobs { store: deps.blobs.clone(), region: values.region.map(str::to_owned), blobs };
            streamed = Box::pin(self.attach_files(&mut built, blobs, template.route.is_some())).await?;
        }
        self.sign_call(built, streamed, operation, name, deps.wire).await
    }

    /// Adds files to a call. Returns them if they are streamed, which they are unless its protocol or its signature needs the whole body first.
    async fn attach_files(
        &self,
        built: &mut RelativeRequest,
        blobs: RequestBlobs,
        is_message: bool,
    ) -> Result<Option<Box<RequestBlobs>>, RequestError> {
        let auth = &self.contract.auth;
        let signs_body = auth.aws_service().is_some() || matches!(auth, ConnectorAuth::Hmac(_));
        if self.base.starts_with("http") && !is_message && !signs_body {
            blobs.check().await?;
            built.headers.insert(CONTENT_LENGTH, HeaderValue::from(built.body.len() + blobs.size()));
            return Ok(Some(Box::new(blobs)));
        }
        check_fits_memory(blobs.size())?;
        built.body = collect(blobs.stream(&built.body)).await?;
        Ok(None)
    }

    /// Adds the address, the connector's settings and its credentials to a call.
    pub(crate) async fn sign_call(
        &self,
        built: RelativeRequest,
        blobs: Option<Box<RequestBlobs>>,
        operation: &OperationDef,
        name: &str,
        wire: &dyn Wire,
    ) -> Result<(SignedCall, TokenNumber), RequestError> {
        if let Some(network) = wire.network().filter(|_| self.has_own_connections()) {
            let url = built.url(&self.base).map_err(RequestError::Template)?;
            let logged_in = Box::pin(self.authority.log_in(wire, &self.clock)).await;
            let (login, token) = logged_in.map_err(RequestError::Unavailable)?;
            let http =
                network.choose_client(self.contract.allow_private, self.authority.extras().identity.as_ref());
            let way = CallWay::Direct(Box::new(DirectCall {
                built,
                url,
                login,
                http: http.map_err(RequestError::Unavailable)?,
            }));
            let timeout = operation.timeout.unwrap_or(self.contract.timeout);
            return Ok((SignedCall { operation: name.into(), timeout, way }, token));
        }
        let is_message = matches!(built.content, CallContent::Message { .. });
        let mut request =
            Box::new(self.write_request(built, operation, name).map_err(RequestError::Template)?);
        request.blobs = blobs;
        let token =
            self.authority.sign(&mut request, wire, &self.clock).await.map_err(RequestError::Unavailable)?;
        if operation.auth.is_some()
            && let Some((_, own)) =
                self.authority.extras().operations.iter().find(|(name, _)| *name == operation.name)
        {
            request.headers.insert(AUTHORIZATION, own.clone());
        }
        let (operation, timeout) = (request.operation.clone(), request.timeout);
        let way = if is_message { CallWay::Message(request) } else { CallWay::Request(request) };
        Ok((SignedCall { operation, timeout, way }, token))
    }

    /// Writes a call as a request with the address and the connector's settings. Credentials are still missing.
    pub(crate) fn write_request(
        &self,
        mut built: RelativeRequest,
        operation: &OperationDef,
        name: &str,
    ) -> Result<WireRequest, String> {
        let published = self.find_api().and_then(|api| Some(api.build_publish(&built.to_publish_call()?)));
        built.write_content();
        let mut request = WireRequest {
            connector: self.contract.name.clone(),
            operation: name.into(),
            url: built.url(&self.base)?,
            method: built.method,
            headers: built.headers,
            body: built.body,
            timeout: operation.timeout.unwrap_or(self.contract.timeout),
            response_max: self.contract.response_max,
            allow_private: self.contract.allow_private,
            identity: None,
            blobs: None,
        };
        if let Some(call) = published {
            call?.write_into(&mut request);
        }
        Ok(request)
    }

    /// Makes a call. `see_status` gets the status as the system sent it, which the answer of a cloud's queue does not keep.
    pub async fn send(
        &self,
        call: SignedCall,
        wire: &dyn Wire,
        see_status: fn(u16),
    ) -> Result<WireResponse, WireError> {
        let (answer, api) = match call.way {
            CallWay::Request(request) => (wire.send(*request).await?, None),
            CallWay::Message(request) => (wire.send(*request).await?, self.find_api()),
            CallWay::Direct(direct) => (Box::pin(self.send_directly(*direct, call.timeout)).await?, None),
        };
        see_status(answer.status);
        Ok(match api {
            Some(api) => api.read_answer(answer),
            None => answer,
        })
    }

    async fn send_directly(&self, call: DirectCall, timeout: Duration) -> Result<WireResponse, WireError> {
        let (client, DirectCall { built, url, login, http }) = (self.find_direct()?, call);
        let context =
            CallContext { login: &login, timeout, response_max: self.contract.response_max, http: &http };
        to_response(async { client.call(built.into_call(url)?, context).await }.await)
    }

    /// Begins to read a queue.
    pub(crate) async fn subscribe(
        &self,
        queue: &QueueOptions,
        wire: &Arc<dyn Wire>,
    ) -> Result<Box<dyn QueueReader>, WireError> {
        if let Some(api) = self.find_api() {
            let caller = ApiCaller {
                authority: self.authority.clone(),
                wire: wire.clone(),
                clock: self.clock.clone(),
            };
            return api.subscribe(queue, caller).await;
        }
        if wire.network().is_some() {
            let (login, _) = self.authority.log_in(&**wire, &self.clock).await?;
            return self.find_direct()?.subscribe(queue, &login).await;
        }
        let mut request = self.authority.base_request(HeaderMap::new());
        request.url.clone_from(&self.base);
        self.authority.sign(&mut request, &**wire, &self.clock).await?;
        wire.subscribe(request, queue).await
    }

    /// Returns true if its broker keeps messages after they were read.
    pub(crate) fn can_rewind(&self) -> bool {
        self.spec.and_then(|spec| spec.broker).is_some_and(|broker| broker.can_rewind)
    }

    fn has_own_connections(&self) -> bool {
        self.spec.is_some_and(|spec| !spec.schemes.is_empty())
    }

    fn find_api(&self) -> Option<&dyn MessageApi> {
        if let Some(ProtocolDriver::Api(api)) = &self.driver { Some(&**api) } else { None }
    }

    fn find_direct(&self) -> Result<&dyn ProtocolClient, WireError> {
        match (&self.driver, self.spec.and_then(|spec| spec.missing)) {
            (Some(ProtocolDriver::Direct(client)), _) => Ok(&**client),
            (_, Some(missing)) => Err(WireError::Unsent(missing.join(": "))),
            (_, None) => Err(WireError::Unsent("the address is not that of a message broker".to_owned())),
        }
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
