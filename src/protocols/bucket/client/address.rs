//! The addresses of buckets: `s3://bucket/folder` at the vendor, or `s3+https://server/bucket/folder` at another server.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use url::Url;

use crate::bucket::BucketService;
use crate::shared::files::location::PlaceAddress;

/// The characters that are encoded in the path of an object, as signatures expect it.
const ENCODED: AsciiSet = NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~').remove(b'/');

/// The place of a bucket, and a path in it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct BucketAddress {
    pub(super) service: BucketService,
    /// The URL of the service; for Azure, that of the account.
    pub(super) endpoint: String,
    /// The URL of the bucket.
    pub(super) root: String,
    /// The storage account of Azure; empty for the others.
    pub(super) account: String,
    pub(super) bucket: String,
    /// The path in the bucket, with a leading slash.
    pub(super) path: String,
}

impl BucketAddress {
    /// Parses the address of a call. `region` is that of Amazon.
    pub(super) fn parse(
        location: &PlaceAddress,
        service: BucketService,
        region: &str,
    ) -> Result<Self, String> {
        let url = &location.url;
        let host = url.host_str().unwrap_or_default();
        let server = url.scheme().split_once('+').map(|(_, scheme)| match url.port() {
            Some(port) => format!("{scheme}://{host}:{port}"),
            None => format!("{scheme}://{host}"),
        });
        let mut parts = location.path.split('/').filter(|part| !part.is_empty());
        let mut take_name = || parts.next().ok_or("the address names no bucket").map(str::to_owned);
        let is_at_amazon = service == BucketService::S3 && server.is_none();
        let (endpoint, account, bucket) = match (service, server) {
            (BucketService::S3, None) => {
                (format!("https://s3.{region}.amazonaws.com"), String::new(), host.to_owned())
            }
            (BucketService::Google, None) => {
                ("https://storage.googleapis.com".to_owned(), String::new(), host.to_owned())
            }
            (BucketService::Azure, None) => {
                (format!("https://{host}.blob.core.windows.net"), host.to_owned(), take_name()?)
            }
            (BucketService::Azure, Some(server)) => {
                if let Some((account, _)) = host.split_once('.').filter(|_| host.contains(".blob.")) {
                    (server, account.to_owned(), take_name()?)
                } else {
                    let account = take_name()?;
                    (format!("{server}/{account}"), account, take_name()?)
                }
            }
            (_, Some(server)) => (server, String::new(), take_name()?),
        };
        // Amazon's certificate does not cover a name with dots.
        let root = if is_at_amazon && !bucket.contains('.') {
            format!("https://{bucket}.s3.{region}.amazonaws.com")
        } else {
            format!("{endpoint}/{}", utf8_percent_encode(&bucket, &ENCODED))
        };
        // The library panics at an address that it cannot parse.
        if Url::parse(&root).is_err() || root.parse::<http::Uri>().is_err() {
            return Err("the bucket has no valid address: check `base_url` and `auth.region`".to_owned());
        }
        let path = format!("/{}", parts.collect::<Vec<_>>().join("/"));
        Ok(Self { service, endpoint, root, account, bucket, path })
    }

    /// Returns the URL of an object.
    pub(super) fn locate(&self, path: &str) -> String {
        format!("{}/{}", self.root, utf8_percent_encode(path.trim_start_matches('/'), &ENCODED))
    }
}

#[cfg(test)]
mod tests {
    use syncline_connector::protocol::Protocol as _;

    use super::*;
    use crate::bucket::{AZURE, GOOGLE, S3};

    fn locate(address: &str) -> String {
        let location = PlaceAddress::parse(address).unwrap();
        let service = [S3, GOOGLE, AZURE].iter().find(|bucket| bucket.serves(address, None)).unwrap().service;
        let address = BucketAddress::parse(&location, service, "eu-central-1").unwrap();
        format!("{} {}", address.locate(&address.path), address.account).trim().to_owned()
    }

    #[test]
    fn a_bucket_is_at_its_vendor_unless_a_server_is_named() {
        for (address, url) in [
            ("s3://acme/in/a%20b+c.csv", "https://acme.s3.eu-central-1.amazonaws.com/in/a%20b%2Bc.csv"),
            ("s3://acme.files/a", "https://s3.eu-central-1.amazonaws.com/acme.files/a"),
            ("s3+https://minio.example:9000/acme/a", "https://minio.example:9000/acme/a"),
            ("gs://acme/in/a", "https://storage.googleapis.com/acme/in/a"),
            ("azure://acme/files/a", "https://acme.blob.core.windows.net/files/a acme"),
            (
                "azure+https://acme.blob.core.usgovcloudapi.net/f/a",
                "https://acme.blob.core.usgovcloudapi.net/f/a acme",
            ),
            ("azure+http://127.0.0.1:10000/dev/files/a", "http://127.0.0.1:10000/dev/files/a dev"),
        ] {
            assert_eq!(locate(address), url);
        }
    }
}
