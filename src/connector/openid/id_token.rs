//! Verifies id tokens: the signature by the provider's published keys (RFC 7515, 7517, 7518, 8037), then the claims (OpenID Connect Core
//! 1.0, 3.1.3.7).

use std::time::Duration;

use syncline_base::jose::{Jwt, JwtError};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use crate::json::from_json;

/// The tolerated skew between the provider's clock and ours.
const CLOCKS_DIFFER: Duration = Duration::from_mins(1);

/// A signed token, not verified yet.
#[derive(Debug)]
pub(crate) struct IdToken<'t> {
    jwt: Jwt<'t>,
    claims: Value,
}

/// The values that the claims of an id token must have.
pub(super) struct ExpectedClaims<'e> {
    pub(super) issuer: &'e str,
    pub(super) client_id: &'e str,
    pub(super) nonce: &'e str,
    pub(super) now: Timestamp,
}

impl<'t> IdToken<'t> {
    pub(crate) fn parse(text: &'t str) -> Option<Self> {
        let jwt = Jwt::parse(text)?;
        Some(Self { claims: from_json(&jwt.claims)?, jwt })
    }

    /// Returns the claims if the token was signed with one of `keys` (a JWK Set) and is for us, now, and for this attempt. The error
    /// completes "did not sign you in: ".
    pub(super) fn verify(self, keys: &Value, expected: &ExpectedClaims<'_>) -> Result<Value, &'static str> {
        let keys = serde_json::from_str(&keys.to_json()).unwrap_or_default();
        self.jwt.verify(&keys).map_err(|error| match error {
            JwtError::UnsafeAlgorithm => "its id token is signed in a way that is not safe",
            JwtError::NoMatch => "its id token is not signed with one of its keys",
        })?;
        self.check_claims(expected)?;
        Ok(self.claims)
    }

    fn check_claims(&self, expected: &ExpectedClaims<'_>) -> Result<(), &'static str> {
        let text = |name: &str| self.claims.get(name).and_then(Value::as_text);
        // Some write them with fractions of a second.
        let time = |name: &str| {
            let seconds = self.claims.get(name)?.as_decimal()?.trunc();
            Some(Timestamp(i64::try_from(seconds).ok()?.checked_mul(1_000)?))
        };
        let audience = self.claims.get("aud");
        let audience =
            audience.map_or_default(|aud| aud.as_list().unwrap_or_else(|| std::slice::from_ref(aud)));
        if text("iss") != Some(expected.issuer) {
            return Err("its id token is from another provider");
        }
        let is_ours = audience.iter().any(|aud| aud.as_text() == Some(expected.client_id));
        let is_of_other = text("azp").is_some_and(|azp| azp != expected.client_id);
        if !is_ours || is_of_other || (audience.len() > 1 && text("azp").is_none()) {
            return Err("its id token is for another application");
        }
        if time("exp").is_none_or(|end| expected.now >= end.plus(CLOCKS_DIFFER)) {
            return Err("its id token has expired; check the clocks of both");
        }
        if time("iat").is_none_or(|made| made > expected.now.plus(CLOCKS_DIFFER)) {
            return Err("its id token is from the future; check the clocks of both");
        }
        if text("nonce") != Some(expected.nonce) {
            return Err("its id token is for another sign-in");
        }
        if text("sub").is_none_or(str::is_empty) {
            return Err("its id token names nobody");
        }
        Ok(())
    }
}
