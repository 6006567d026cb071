//! Checks the addresses and the credentials of buckets.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use http::header::AUTHORIZATION;
use reqwest::Url;
use secrecy::ExposeSecret as _;
use syncline_actors::value::Value;

use super::has_token;
use crate::auth::{AuthScheme, to_sensitive_header};
use crate::contract::{ConnectorAuth, ConnectorDef};
use crate::http::address::{check_address, check_url};

/// Returns true for an address such as `s3://bucket` or `s3+https://server/bucket`.
pub(super) fn is_bucket(address: &str) -> bool {
    matches!(address.split_once([':', '+']), Some(("s3" | "gs" | "azure", _)))
}

/// Parses the address of a bucket and checks whether it may be called. The error completes a sentence that begins with the setting's name.
pub(super) fn check_bucket(text: &str, insecure: bool, allow_private: bool) -> Result<Url, String> {
    let (url, _) = check_url(text, allow_private)?;
    let host = url.host_str().unwrap_or_default();
    let is_azure = url.scheme().starts_with("azure");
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

/// Checks that the sign-in of a connector fits its kind of bucket, if `scheme` is that of a bucket.
pub(super) fn check_sign_in(connector: &ConnectorDef, scheme: &str) -> Result<(), &'static str> {
    let auth = &connector.auth;
    let (fits, rule) = match scheme {
        "s3" => (
            matches!(auth, ConnectorAuth::Aws { .. }),
            "a bucket of S3 takes `auth` with the scheme `aws_sigv4`",
        ),
        "gs" => (
            has_token(auth),
            "a bucket of Google takes `auth` with the scheme `oauth2_jwt_bearer` or `bearer`",
        ),
        "azure" => (
            has_token(auth) || matches!(auth, ConnectorAuth::Basic { .. }),
            "a container of Azure takes `auth` with the scheme `oauth2_client_credentials`, `bearer` or `basic`",
        ),
        _ => return Ok(()),
    };
    if !connector.query_secrets.is_empty() || !connector.headers.is_empty() {
        return Err("a bucket takes neither `auth.query` nor `auth.headers`");
    }
    if fits || *auth == ConnectorAuth::None { Ok(()) } else { Err(rule) }
}

/// Turns the keys for a bucket of S3 into a header, and returns other schemes as they are. One call of a bucket makes several requests, so its
/// client signs them itself. The header never leaves this program.
pub(crate) fn hand_over_keys(scheme: AuthScheme, base: Option<&Url>) -> Option<AuthScheme> {
    let AuthScheme::Aws(signer) = &scheme else { return Some(scheme) };
    if !base.is_some_and(|base| is_bucket(base.as_str())) {
        return Some(scheme);
    }
    let keys = Value::map([
        ("access_key", Value::from(signer.access_key.expose_secret())),
        ("secret_key", Value::from(signer.secret_key.expose_secret())),
        (
            "session_token",
            signer.session_token.as_ref().map_or(Value::Null, |token| token.expose_secret().into()),
        ),
        ("region", Value::from(signer.region.as_str())),
    ]);
    let header = to_sensitive_header(&format!("Aws {}", STANDARD.encode(keys.to_json())))?;
    Some(AuthScheme::Fixed(AUTHORIZATION, header))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bucket_is_named_and_its_server_is_neither_private_nor_unencrypted_unless_said() {
        let may = |text| check_bucket(text, false, false).is_ok();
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
