//! OAuth 1.0a (RFC 5849): each request is signed with two secrets, which never leave this machine. `NetSuite` calls it token-based
//! authentication.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use http::HeaderValue;
use http::header::{AUTHORIZATION, CONTENT_TYPE};
use ring::hmac;
use secrecy::{ExposeSecret as _, SecretString};
use syncline_model::time::Timestamp;

use super::to_sensitive_header;
use crate::http::encode::encode;
use crate::http::wire::WireRequest;

/// The signature algorithm of OAuth 1.0a.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum OauthHash {
    /// HMAC with SHA-256.
    #[default]
    Sha256,
    /// HMAC with SHA-1, which older systems require.
    Sha1,
}

/// The credentials that sign requests.
#[derive(Debug, Clone)]
pub(crate) struct OauthSigner {
    pub(crate) consumer_key: SecretString,
    pub(crate) consumer_secret: SecretString,
    pub(crate) token: SecretString,
    pub(crate) token_secret: SecretString,
    pub(crate) hash: OauthHash,
    /// `NetSuite` wants the number of the account here.
    pub(crate) realm: Option<String>,
}

impl OauthSigner {
    /// Signs a request. `nonce` must never be used twice in a second.
    pub(crate) fn sign(&self, request: &mut WireRequest, nonce: &str, now: Timestamp) -> Result<(), String> {
        let (url, query) = request.url.split_once('?').unwrap_or((&request.url, ""));
        let method = if self.hash == OauthHash::Sha1 { "HMAC-SHA1" } else { "HMAC-SHA256" };
        let seconds = (now.0 / 1_000).to_string();
        let own = [
            ("oauth_consumer_key", self.consumer_key.expose_secret()),
            ("oauth_nonce", nonce),
            ("oauth_signature_method", method),
            ("oauth_timestamp", &seconds),
            ("oauth_token", self.token.expose_secret()),
            ("oauth_version", "1.0"),
        ];
        // Only a form takes part; the signature says nothing about another body.
        let is_form = request
            .headers
            .get(CONTENT_TYPE)
            .is_some_and(|kind| kind.as_bytes().starts_with(b"application/x-www-form-urlencoded"));
        let form = if is_form { std::str::from_utf8(&request.body).unwrap_or_default() } else { "" };
        let mut parameters: Vec<_> = own.iter().map(|(name, value)| (encode(name), encode(value))).collect();
        parameters.extend(query.split('&').chain(form.split('&')).filter_map(encode_again));
        parameters.sort();
        let parameters: Vec<_> = parameters.iter().map(|(name, value)| format!("{name}={value}")).collect();
        let base = [request.method.as_str(), &encode(url), &encode(&parameters.join("&"))].join("&");
        let secrets =
            [&self.consumer_secret, &self.token_secret].map(|secret| encode(secret.expose_secret()));
        let hash = match self.hash {
            OauthHash::Sha256 => hmac::HMAC_SHA256,
            OauthHash::Sha1 => hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY,
        };
        let signature = hmac::sign(&hmac::Key::new(hash, secrets.join("&").as_bytes()), base.as_bytes());
        let signature = STANDARD.encode(signature);
        let realm = self.realm.iter().map(|realm| ("realm", realm.as_str()));
        let parts: Vec<_> = realm
            .chain(own)
            .chain([("oauth_signature", signature.as_str())])
            .map(|(name, value)| format!("{name}=\"{}\"", encode(value)))
            .collect();
        let value: HeaderValue =
            to_sensitive_header(&format!("OAuth {}", parts.join(", "))).ok_or("it fits no header")?;
        request.headers.insert(AUTHORIZATION, value);
        Ok(())
    }
}

/// Returns name and value of a pair such as `a=b%20c`, encoded as signatures need it. `None` for an empty one.
pub(crate) fn encode_again(pair: &str) -> Option<(String, String)> {
    let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
    let again = |text: &str| {
        let text = text.replace('+', " ");
        encode(&percent_encoding::percent_decode_str(&text).decode_utf8_lossy())
    };
    (!pair.is_empty()).then(|| (again(name), again(value)))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use http::{HeaderMap, Method};

    use super::*;

    #[test]
    fn a_request_is_signed_as_in_the_published_example() {
        // "Creating a signature" in the documentation of Twitter's API, which has been the example of OAuth 1.0a for years.
        let mut request = WireRequest {
            connector: "x".into(),
            operation: "x".into(),
            method: Method::POST,
            url: "https://api.twitter.com/1.1/statuses/update.json?include_entities=true".to_owned(),
            headers: HeaderMap::from_iter([(
                CONTENT_TYPE,
                HeaderValue::from_static("application/x-www-form-urlencoded"),
            )]),
            body: "status=Hello%20Ladies%20%2b%20Gentlemen%2c%20a%20signed%20OAuth%20request%21".into(),
            timeout: Duration::ZERO,
            response_max: 0,
            allow_private: false,
            identity: None,
            blobs: None,
        };
        let signer = OauthSigner {
            consumer_key: "xvz1evFS4wEEPTGEFPHBog".into(),
            consumer_secret: "kAcSOqF21Fu85e7zjz7ZN2U4ZRhfV3WpwPAoE3Z7kBw".into(),
            token: "370773112-GmHxMAgYyLbNEtIKZeRNFsMKPR9EyMZeS9weJAEb".into(),
            token_secret: "LswwdoUaIvS8ltyTt5jkRh4J50vUPVVHtR2YPi5kE".into(),
            hash: OauthHash::Sha1,
            realm: Some("1234567_SB1".to_owned()),
        };
        signer
            .sign(&mut request, "kYjzVBB8Y0ZFabxSWbWovY3uYSQ2pTgmZeNu2VS4cg", Timestamp(1_318_622_958_000))
            .unwrap();
        let header = request.headers[AUTHORIZATION].to_str().unwrap();
        assert!(header.contains("oauth_signature=\"hCtSmYh%2BiHYCEqBWrE7C7hYmtUk%3D\""), "{header}");
        assert!(header.starts_with("OAuth realm=\"1234567_SB1\", oauth_consumer_key="), "{header}");
        assert!(request.headers[AUTHORIZATION].is_sensitive());
    }
}
