//! Buckets of Amazon S3 and compatible servers, Google Cloud Storage and Azure Blob Storage.

#[cfg(feature = "clients")]
mod client;

use syncline_connector::http::address::{check_address, check_url};
use syncline_connector::protocol::{
    AddressPolicy, CallFamily, ConnectorPart, LoginKind, LoginRule, Protocol, ProtocolSpec,
};
#[cfg(feature = "clients")]
use syncline_connector::protocol::{ProtocolDriver, ProtocolEndpoint};
use url::Url;

use crate::shared::NO_CLIENTS;
use crate::shared::address::has_scheme;

/// Amazon S3, or a compatible server.
pub(crate) const S3: ObjectStorage = ObjectStorage::new(
    BucketService::S3,
    &["s3"],
    LoginRule {
        kinds: &[LoginKind::None, LoginKind::Aws],
        mistake: "a bucket of S3 takes `auth` with the scheme `aws_sigv4`",
    },
);

/// Google Cloud Storage.
pub(crate) const GOOGLE: ObjectStorage = ObjectStorage::new(
    BucketService::Google,
    &["gs"],
    LoginRule {
        kinds: &[LoginKind::None, LoginKind::Bearer, LoginKind::Oauth],
        mistake: "a bucket of Google takes `auth` with the scheme `oauth2_jwt_bearer` or `bearer`",
    },
);

/// Azure Blob Storage.
pub(crate) const AZURE: ObjectStorage = ObjectStorage::new(
    BucketService::Azure,
    &["azure"],
    LoginRule {
        kinds: &[LoginKind::None, LoginKind::Password, LoginKind::Bearer, LoginKind::Oauth],
        mistake: "a container of Azure takes `auth` with the scheme `oauth2_client_credentials`, `bearer` or `basic`",
    },
);

/// The protocol of a bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BucketService {
    /// Amazon S3, or a compatible server.
    S3,
    /// Google Cloud Storage.
    Google,
    /// Azure Blob Storage.
    Azure,
}

/// The buckets of one service. An address such as `s3+https://server/bucket` names another server than the vendor's.
#[derive(Debug)]
pub(crate) struct ObjectStorage {
    service: BucketService,
    spec: ProtocolSpec,
}

impl ObjectStorage {
    const fn new(service: BucketService, schemes: &'static [&'static str], logins: LoginRule) -> Self {
        let spec = ProtocolSpec {
            logins: Some(logins),
            forbidden: Some((
                &[ConnectorPart::Query, ConnectorPart::Headers],
                "a bucket takes neither `auth.query` nor `auth.headers`",
            )),
            missing: NO_CLIENTS,
            ..ProtocolSpec::new(schemes, CallFamily::Files)
        };
        Self { service, spec }
    }
}

impl Protocol for ObjectStorage {
    fn spec(&self) -> &ProtocolSpec {
        &self.spec
    }

    fn serves(&self, address: &str, _aws_service: Option<&str>) -> bool {
        has_scheme(address, self.spec.schemes)
    }

    fn check_address(&self, address: &str, policy: AddressPolicy) -> Result<String, String> {
        check_bucket(address, self.service, policy).map(String::from)
    }

    #[cfg(feature = "clients")]
    fn open(&self, _endpoint: ProtocolEndpoint) -> Option<ProtocolDriver> {
        Some(ProtocolDriver::Direct(Box::new(client::BucketClient::new(self.service))))
    }
}

/// Parses the address of a bucket and checks whether it may be called. The error completes a sentence that begins with the setting's name.
fn check_bucket(text: &str, service: BucketService, policy: AddressPolicy) -> Result<Url, String> {
    let AddressPolicy { insecure, allow_private } = policy;
    let (url, _) = check_url(text, allow_private)?;
    let host = url.host_str().unwrap_or_default();
    let is_azure = service == BucketService::Azure;
    let (names, example) = match url.scheme().split_once('+') {
        None if is_azure => (1, "azure://ACCOUNT/CONTAINER".to_owned()),
        None => (0, format!("{}://BUCKET", url.scheme())),
        Some((service, scheme @ ("https" | "http"))) => {
            check_address(&text[service.len() + 1..], insecure, allow_private)?;
            if is_azure && !host.contains(".blob.") {
                (2, format!("azure+{scheme}://SERVER/ACCOUNT/CONTAINER"))
            } else {
                (1, format!("{service}+{scheme}://SERVER/BUCKET"))
            }
        }
        Some((service, _)) => {
            return Err(format!("has an unknown scheme: write `{service}://` or `{service}+https://`"));
        }
    };
    if host.is_empty() || url.path().split('/').filter(|name| !name.is_empty()).count() < names {
        return Err(format!("names no bucket: write `{example}`"));
    }
    if url.port().is_some() && !url.scheme().contains('+') {
        return Err(format!(
            "has a port: for another server, write `{}+https://SERVER:PORT/BUCKET`",
            url.scheme()
        ));
    }
    Ok(url)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bucket_is_named_and_its_server_is_neither_private_nor_unencrypted_unless_said() {
        let may = |text| crate::PROTOCOLS.check_address(text, AddressPolicy::default()).is_ok();
        for good in ["s3://acme", "gs://acme/in", "azure://acme/files", "s3+http://127.0.0.1:9000/acme"] {
            assert!(may(good), "{good}");
        }
        for bad in [
            "s3:acme",
            "azure://acme",
            "s3://minio.example:9000/acme",
            "s3+https://minio.example",
            "s3+http://minio.example/acme",
            "s3+https://10.0.0.8/acme",
            "s3+https://2852039166/acme",
            "s3+amqp://127.0.0.1/acme",
        ] {
            assert!(!may(bad), "{bad}");
        }
    }
}
