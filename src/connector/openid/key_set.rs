//! Reads the keys with which an OpenID provider signs the access tokens of programs.

use std::sync::Arc;

use async_trait::async_trait;
use http::header::ACCEPT;
use http::{HeaderMap, HeaderValue};
use serde_json::Value as Json;
use syncline_base::guard::programs::KeyPublisher;

use super::{OpenIdProvider, is_safe};
use crate::http::wire::Wire;

/// The keys of a provider, found by OpenID Connect Discovery 1.0.
#[derive(Debug)]
pub struct OpenIdKeySet {
    /// The address of the provider, exactly as it calls itself.
    pub issuer: String,
    /// Makes the requests.
    pub wire: Arc<dyn Wire>,
}

impl OpenIdKeySet {
    async fn read(&self, what: &'static str, url: &str) -> Result<Json, String> {
        let headers = HeaderMap::from_iter([(ACCEPT, HeaderValue::from_static("application/json"))]);
        let sent = self.wire.send(OpenIdProvider::build_request(what, url, headers)).await;
        let answer = sent.map_err(|error| format!("{what}: {error}"))?;
        if answer.status != 200 {
            return Err(format!("{what}: status {}", answer.status));
        }
        serde_json::from_slice(&answer.body)
            .map_err(|error| format!("{what}: the answer is not JSON: {error}"))
    }
}

#[async_trait]
impl KeyPublisher for OpenIdKeySet {
    async fn read_keys(&self) -> Result<Json, String> {
        let url = format!("{}/.well-known/openid-configuration", self.issuer.trim_end_matches('/'));
        let document = self.read("its configuration", &url).await?;
        if document["issuer"] != self.issuer {
            return Err(format!(
                "it calls itself {}: write that into `auth.programs.issuer`",
                document["issuer"]
            ));
        }
        let url = document["jwks_uri"].as_str().filter(|url| is_safe(url, &self.issuer));
        let keys = self.read("its keys", url.ok_or("its configuration has no usable `jwks_uri`")?).await?;
        if keys["keys"].is_array() { Ok(keys) } else { Err("its keys are not a JWK Set".to_owned()) }
    }
}
