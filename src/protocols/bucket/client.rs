//! The client for buckets.
//!
//! An object appears whole, and can be replaced at any moment. So every read and every deletion names the version that it means, by its
//! `ETag`. Deletions are requests of our own, because `object_store` cannot delete only the version that was read.

mod address;
mod transport;

use std::fmt;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use http::{HeaderValue, Method};
use object_store::aws::{AmazonS3Builder, AwsAuthorizer, AwsCredential};
use object_store::azure::{
    AzureAccessKey, AzureAuthorizer, AzureCredential, MicrosoftAzureBuilder, split_sas,
};
use object_store::client::{HttpRequest, HttpRequestBody, HttpResponse, HttpService as _};
use object_store::gcp::GoogleCloudStorageBuilder;
use object_store::list::{PaginatedListOptions, PaginatedListStore};
use object_store::path::Path;
use object_store::{
    Attribute, Attributes, CredentialProvider, GetOptions, ObjectMeta, ObjectStore, ObjectStoreExt as _,
    PutMode, PutOptions, RetryConfig,
};
use serde_json::json;
use syncline_connector::protocol::{
    AwsKeys, CallContext, CallError, Login, ObjectCall, ProtocolCall, ProtocolClient,
};

use super::BucketService;
use crate::shared::files::location::PlaceAddress;
use crate::shared::files::store::{
    FileEntry, FileError, FilePage, FilePageRequest, WatchedStore, describe_change,
};
use crate::shared::files::watch::{self, SeenFiles};
use crate::shared::files::{finish_within, get_url, refuse_call};
use address::BucketAddress;
use transport::BucketTransport;

/// The pause between two looks at a copy that Azure makes in the background.
const COPY_PAUSE: Duration = Duration::from_millis(500);

/// The calls of `object_store` that are used here.
trait BucketApi: ObjectStore + PaginatedListStore {}

impl<T: ObjectStore + PaginatedListStore> BucketApi for T {}

/// The credentials of a bucket, for the requests that `object_store` does not make.
enum BucketSigner {
    /// No credentials.
    None,
    Aws(AwsCredential, String),
    Google(String),
    Azure(Arc<AzureCredential>),
}

/// Gives `object_store` the credentials that [`BucketSigner`] has too.
struct AzureSignIn(Arc<AzureCredential>);

/// Omits the credentials.
impl fmt::Debug for AzureSignIn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("AzureSignIn")
    }
}

#[async_trait]
impl CredentialProvider for AzureSignIn {
    type Credential = AzureCredential;

    async fn get_credential(&self) -> object_store::Result<Arc<AzureCredential>> {
        Ok(self.0.clone())
    }
}

/// A bucket, for the time of one call.
pub(crate) struct ObjectBucket {
    address: BucketAddress,
    api: Box<dyn BucketApi>,
    signer: BucketSigner,
    transport: BucketTransport,
}

/// Omits the credentials.
impl fmt::Debug for ObjectBucket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ObjectBucket").field("address", &self.address).finish_non_exhaustive()
    }
}

type OpenedBucket = object_store::Result<(Box<dyn BucketApi>, BucketSigner)>;

/// Returns the setting for no retries: the outbox repeats calls, so the library must not.
fn forbid_retries() -> RetryConfig {
    RetryConfig { max_retries: 0, ..RetryConfig::default() }
}

fn open_s3(address: &BucketAddress, keys: Option<AwsKeys>, transport: BucketTransport) -> OpenedBucket {
    let builder = AmazonS3Builder::new()
        .with_http_connector(transport)
        .with_retry(forbid_retries())
        .with_bucket_name(&address.bucket)
        // The endpoint has the name of the bucket already, in its host or in its path.
        .with_virtual_hosted_style_request(true)
        .with_endpoint(&address.root)
        // A bucket with a default retention refuses a write without a checksum:
        // https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObject.html
        .with_checksum_algorithm(object_store::aws::Checksum::SHA256);
    let Some(AwsKeys { access_key, secret_key, session_token, region }) = keys else {
        return Ok((Box::new(builder.with_skip_signature(true).build()?), BucketSigner::None));
    };
    let builder =
        builder.with_region(&region).with_access_key_id(&access_key).with_secret_access_key(&secret_key);
    let builder = session_token.iter().fold(builder, AmazonS3Builder::with_token);
    let credential = AwsCredential { key_id: access_key, secret_key, token: session_token };
    Ok((Box::new(builder.build()?), BucketSigner::Aws(credential, region)))
}

fn open_google(address: &BucketAddress, token: Option<String>, transport: BucketTransport) -> OpenedBucket {
    let api = GoogleCloudStorageBuilder::new()
        .with_http_connector(transport)
        .with_retry(forbid_retries())
        .with_base_url(&address.endpoint)
        .with_bucket_name(&address.bucket)
        // Without a token, even an empty one, the library would look for the credentials of this machine.
        .with_bearer_token(token.clone().unwrap_or_default())
        .with_skip_signature(token.is_none());
    Ok((Box::new(api.build()?), token.map_or(BucketSigner::None, BucketSigner::Google)))
}

fn open_azure(address: &BucketAddress, credentials: Login, transport: BucketTransport) -> OpenedBucket {
    let credential = match credentials {
        Login::Token(token) => AzureCredential::BearerToken(token),
        Login::Password { password, .. } if password.contains("sig=") => {
            AzureCredential::SASToken(split_sas(&password)?)
        }
        Login::Password { password, .. } => AzureCredential::AccessKey(AzureAccessKey::try_new(&password)?),
        Login::None | Login::Aws(_) | Login::Ssh(_) => AzureCredential::SASToken(Vec::new()),
    };
    let credential = Arc::new(credential);
    let api = MicrosoftAzureBuilder::new()
        .with_http_connector(transport)
        .with_retry(forbid_retries())
        .with_endpoint(address.endpoint.clone())
        .with_account(&address.account)
        .with_container_name(&address.bucket)
        .with_credentials(Arc::new(AzureSignIn(credential.clone())));
    Ok((Box::new(api.build()?), BucketSigner::Azure(credential)))
}

impl ObjectBucket {
    /// Prepares the calls of a bucket; no connection is made yet.
    pub(crate) fn open(
        url: &str,
        context: CallContext<'_>,
        service: BucketService,
    ) -> Result<Self, FileError> {
        let credentials = context.login.clone();
        let region = if let Login::Aws(keys) = &credentials { &*keys.region } else { "us-east-1" };
        let location = PlaceAddress::parse(url).map_err(FileError::Invalid)?;
        let address = BucketAddress::parse(&location, service, region).map_err(FileError::Invalid)?;
        let transport = BucketTransport::new(context.http.clone());
        let opened = match (service, credentials) {
            (BucketService::S3, Login::Aws(keys)) => open_s3(&address, Some(keys), transport.clone()),
            (BucketService::S3, _) => open_s3(&address, None, transport.clone()),
            (BucketService::Google, Login::Token(token)) => {
                open_google(&address, Some(token), transport.clone())
            }
            (BucketService::Google, _) => open_google(&address, None, transport.clone()),
            (BucketService::Azure, credentials) => open_azure(&address, credentials, transport.clone()),
        };
        // The library's text may quote the key.
        let (api, signer) = opened.map_err(|_error| {
            FileError::Unauthorized(
                "`auth.password` is neither the key of the account nor a SAS token".to_owned(),
            )
        })?;
        Ok(Self { address, api, signer, transport })
    }

    /// Returns the path of the call within the bucket.
    pub(crate) fn path(&self) -> &str {
        &self.address.path
    }

    /// Writes the object of the call, and replaces one that is there. Returns its path and its bytes.
    pub(crate) async fn put(&self, content: &[u8], media_type: Option<&str>) -> Result<String, FileError> {
        let path = self.path();
        if path.trim_matches('/').is_empty() {
            return Err(FileError::Invalid("the path names the bucket, not a file".to_owned()));
        }
        let mut attributes = Attributes::new();
        if let Some(media_type) = media_type {
            attributes.insert(Attribute::ContentType, media_type.to_owned().into());
        }
        let options = PutOptions { attributes, ..PutOptions::default() };
        let written = self.api.put_opts(&to_key(path)?, content.to_vec().into(), options).await;
        written.map_err(|_error| self.transport.take_failure())?;
        Ok(json!({"path": path, "bytes": content.len()}).to_string())
    }

    /// Writes the object of the call, unless it exists.
    async fn create(&self, content: Bytes) -> Result<(), FileError> {
        let written = self.api.put_opts(&to_key(self.path())?, content.into(), PutMode::Create.into()).await;
        let Err(failure) = written.map_err(|_error| self.transport.take_failure()) else { return Ok(()) };
        // Each service has its own answer for a name that is taken.
        if matches!(self.read_meta(self.path()).await, Ok(Some(_))) { Ok(()) } else { Err(failure) }
    }

    /// Reads a part of the object of the call; `None` if it does not exist.
    async fn read_range(&self, range: Range<u64>) -> Result<Option<Bytes>, FileError> {
        let (key, options) =
            (to_key(self.path())?, GetOptions { range: Some(range.into()), ..GetOptions::default() });
        let read = async { self.api.get_opts(&key, options).await?.bytes().await };
        match read.await.map_err(|_error| self.transport.take_failure()) {
            Err(FileError::Missing(why))
                if !why.contains("NoSuchBucket") && !why.contains("ContainerNotFound") =>
            {
                Ok(None)
            }
            // The range begins after the end.
            Err(failure) if failure == describe_change() => Ok(Some(Bytes::new())),
            read => read.map(Some),
        }
    }

    async fn read_meta(&self, path: &str) -> Result<Option<ObjectMeta>, FileError> {
        match self.api.head(&to_key(path)?).await.map_err(|_error| self.transport.take_failure()) {
            Err(FileError::Missing(_)) => Ok(None),
            found => found.map(Some),
        }
    }

    /// Sends a request without a body for one object. `object_store` has no deletion with a condition.
    async fn send(
        &self,
        method: Method,
        path: &str,
        condition: Option<(&str, String)>,
    ) -> Result<HttpResponse, FileError> {
        let mut request = http::Request::builder().method(method).uri(self.address.locate(path));
        if let Some((name, value)) = condition {
            request = request.header(name, value);
        }
        let request = request.body(HttpRequestBody::empty()).ok().and_then(|request| self.sign(request));
        let request = request.ok_or_else(|| FileError::Invalid("the request cannot be signed".to_owned()))?;
        self.transport.call(request).await.map_err(|_error| self.transport.take_failure())
    }

    fn sign(&self, mut request: HttpRequest) -> Option<HttpRequest> {
        match &self.signer {
            BucketSigner::None => {}
            BucketSigner::Aws(credential, region) => {
                AwsAuthorizer::new(credential, "s3", region).try_authorize(&mut request, None).ok()?;
            }
            BucketSigner::Google(token) => {
                let mut value = HeaderValue::from_str(&format!("Bearer {token}")).ok()?;
                value.set_sensitive(true);
                request.headers_mut().insert(http::header::AUTHORIZATION, value);
            }
            BucketSigner::Azure(credential) => {
                AzureAuthorizer::new(credential, &self.address.account).try_authorize(&mut request).ok()?;
            }
        }
        Some(request)
    }

    /// Waits until a copy is complete. Azure may answer before it is, and the copy fails if its source is deleted meanwhile.
    async fn await_copy(&self, path: &str) -> Result<(), FileError> {
        loop {
            let answer = self.send(Method::HEAD, path, None).await?;
            match answer.headers().get("x-ms-copy-status").map(HeaderValue::as_bytes) {
                None | Some(b"success") => return Ok(()),
                Some(b"pending") => tokio::time::sleep(COPY_PAUSE).await,
                Some(_) => return Err(FileError::Failed("the copy to the archive has failed".to_owned())),
            }
        }
    }
}

fn to_key(path: &str) -> Result<Path, FileError> {
    Path::parse(path).map_err(|_error| FileError::Invalid("the path is no name of an object".to_owned()))
}

fn to_entry(name: &str, meta: &ObjectMeta) -> FileEntry {
    // Azure quotes the tag in headers, but not in lists.
    let tag = meta.e_tag.as_deref().unwrap_or_default().trim_matches('"').to_owned();
    // Lists and headers have the time in different precision, so it counts only where there is no tag.
    let modified = if tag.is_empty() { meta.last_modified.timestamp() * 1000 } else { 0 };
    FileEntry { name: name.to_owned(), size: meta.size, modified, tag }
}

fn quote_tag(file: &FileEntry) -> Option<String> {
    (!file.tag.is_empty()).then(|| format!("\"{}\"", file.tag))
}

#[async_trait]
impl WatchedStore for ObjectBucket {
    fn is_bucket(&self) -> bool {
        true
    }

    async fn list_page(&self, folder: &str, page: FilePageRequest<'_>) -> Result<FilePage, FileError> {
        let folder = folder.trim_matches('/');
        let folder = if folder.is_empty() { String::new() } else { format!("{folder}/") };
        let prefix = format!("{folder}{}", page.prefix);
        let options = PaginatedListOptions {
            offset: (page.token.is_none() && !page.after.is_empty())
                .then(|| format!("{folder}{}", page.after)),
            delimiter: Some("/".into()),
            max_keys: Some(page.files_max),
            page_token: page.token,
            ..PaginatedListOptions::default()
        };
        let listed =
            self.api.list_paginated(Some(&*prefix).filter(|prefix| !prefix.is_empty()), options).await;
        let listed = listed.map_err(|error| match error {
            object_store::Error::InvalidPath { .. } => FileError::Invalid(format!(
                "a name in /{folder} has two slashes in a row, a control character, or only dots: rename or delete that object"
            )),
            _ => self.transport.take_failure(),
        })?;
        let files = listed.result.objects.iter().filter_map(|meta| {
            let name = meta.location.as_ref().strip_prefix(&*folder)?;
            (!name.is_empty() && !name.contains('/')).then(|| to_entry(name, meta))
        });
        Ok(FilePage { files: files.collect(), next: listed.page_token.filter(|token| !token.is_empty()) })
    }

    async fn find_file(&self, path: &str) -> Result<Option<FileEntry>, FileError> {
        let name = path.rsplit('/').next().unwrap_or(path);
        Ok(self.read_meta(path).await?.map(|meta| to_entry(name, &meta)))
    }

    async fn read_version(
        &self,
        path: &str,
        file: &FileEntry,
        offset: u64,
        length: usize,
    ) -> Result<Vec<u8>, FileError> {
        let range = offset..file.size.min(offset + length as u64);
        if range.is_empty() {
            return Ok(Vec::new());
        }
        let options =
            GetOptions { if_match: quote_tag(file), range: Some(range.into()), ..GetOptions::default() };
        let found = self.api.get_opts(&to_key(path)?, options).await;
        let found = found.map_err(|_error| match self.transport.take_failure() {
            FileError::Missing(_) => describe_change(),
            failure => failure,
        })?;
        // Not every compatible server checks the condition.
        if to_entry(&file.name, &found.meta) != *file {
            return Err(describe_change());
        }
        found.bytes().await.map(Vec::from).map_err(|_error| self.transport.take_failure())
    }

    async fn archive_version(
        &self,
        path: &str,
        file: &FileEntry,
        _: &str,
        to: &str,
    ) -> Result<(), FileError> {
        self.api.copy(&to_key(path)?, &to_key(to)?).await.map_err(|_error| self.transport.take_failure())?;
        if self.address.service == BucketService::Azure {
            self.await_copy(to).await?;
        }
        self.remove_version(path, file).await
    }

    async fn remove_version(&self, path: &str, file: &FileEntry) -> Result<(), FileError> {
        // Looks again, for servers that ignore the condition: a copy may have taken long.
        let Some(meta) = self.read_meta(path).await? else { return Ok(()) };
        if to_entry(&file.name, &meta) != *file {
            return Err(describe_change());
        }
        let condition = match (self.address.service, meta.version) {
            (BucketService::Google, Some(generation)) => Some(("x-goog-if-generation-match", generation)),
            _ => quote_tag(file).map(|tag| ("if-match", tag)),
        };
        let mut removed = self.send(Method::DELETE, path, condition).await;
        if matches!(&removed, Err(error) if *error == transport::describe_unsupported()) {
            removed = self.send(Method::DELETE, path, None).await;
        }
        match removed {
            Ok(_) | Err(FileError::Missing(_)) => Ok(()),
            Err(error) => Err(error),
        }
    }
}

/// The client of one connector.
#[derive(Debug)]
pub(super) struct BucketClient {
    service: BucketService,
    seen: SeenFiles,
}

impl BucketClient {
    pub(super) fn new(service: BucketService) -> Self {
        Self { service, seen: SeenFiles::default() }
    }
}

#[async_trait]
impl ProtocolClient for BucketClient {
    async fn call(&self, call: ProtocolCall, context: CallContext<'_>) -> Result<String, CallError> {
        let bucket = ObjectBucket::open(get_url(&call)?, context, self.service)?;
        let served = async {
            match &call {
                ProtocolCall::Put(file) => bucket.put(&file.content, file.media_type.as_deref()).await,
                ProtocolCall::ReadFolder(read) => watch::take(&bucket, bucket.path(), read, &self.seen).await,
                _ => Err(refuse_call()),
            }
        };
        finish_within(context.timeout, Box::pin(served)).await
    }

    async fn call_object(
        &self,
        url: &str,
        call: ObjectCall,
        context: CallContext<'_>,
    ) -> Result<Option<Bytes>, CallError> {
        let bucket = ObjectBucket::open(url, context, self.service)?;
        Ok(match call {
            ObjectCall::Create(content) => bucket.create(content).await.map(|()| None)?,
            ObjectCall::Read(range) => bucket.read_range(range).await?,
        })
    }
}
