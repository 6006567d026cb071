//! Verifies id tokens: the signature by the provider's published keys (RFC 7515, 7517, 7518, 8037), then the claims (OpenID Connect Core
//! 1.0, 3.1.3.7).

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::signature::{
    ECDSA_P256_SHA256_FIXED, ECDSA_P384_SHA384_FIXED, ED25519, RSA_PKCS1_2048_8192_SHA256,
    RSA_PKCS1_2048_8192_SHA384, RSA_PKCS1_2048_8192_SHA512, RSA_PSS_2048_8192_SHA256,
    RSA_PSS_2048_8192_SHA384, RSA_PSS_2048_8192_SHA512, RsaParameters, RsaPublicKeyComponents,
    UnparsedPublicKey, VerificationAlgorithm,
};
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;

use crate::json::from_json;

/// The tolerated skew between the provider's clock and ours.
const CLOCKS_DIFFER: Duration = Duration::from_mins(1);

/// A signed token, not verified yet.
#[derive(Debug)]
pub(crate) struct IdToken<'t> {
    /// The header and the claims, as they were signed.
    signed: &'t str,
    signature: Vec<u8>,
    algorithm: String,
    key_id: Option<String>,
    claims: Value,
}

/// The values that the claims of an id token must have.
pub(super) struct ExpectedClaims<'e> {
    pub(super) issuer: &'e str,
    pub(super) client_id: &'e str,
    pub(super) nonce: &'e str,
    pub(super) now: Timestamp,
}

/// The signature check for one algorithm.
enum SignatureCheck {
    Rsa(&'static RsaParameters),
    /// The type of the key, its curve, and the verification algorithm.
    Curve(&'static str, &'static str, &'static dyn VerificationAlgorithm),
}

impl SignatureCheck {
    /// Finds the check for an algorithm. `None` for those that are not accepted: `none`, and those that use the client secret as the key.
    fn find(algorithm: &str) -> Option<Self> {
        Some(match algorithm {
            "RS256" => Self::Rsa(&RSA_PKCS1_2048_8192_SHA256),
            "RS384" => Self::Rsa(&RSA_PKCS1_2048_8192_SHA384),
            "RS512" => Self::Rsa(&RSA_PKCS1_2048_8192_SHA512),
            "PS256" => Self::Rsa(&RSA_PSS_2048_8192_SHA256),
            "PS384" => Self::Rsa(&RSA_PSS_2048_8192_SHA384),
            "PS512" => Self::Rsa(&RSA_PSS_2048_8192_SHA512),
            "ES256" => Self::Curve("EC", "P-256", &ECDSA_P256_SHA256_FIXED),
            "ES384" => Self::Curve("EC", "P-384", &ECDSA_P384_SHA384_FIXED),
            "EdDSA" | "Ed25519" => Self::Curve("OKP", "Ed25519", &ED25519),
            _ => return None,
        })
    }

    /// Returns true if `key`, as the provider publishes it, has made the signature.
    fn accepts(&self, key: &Value, message: &[u8], signature: &[u8]) -> bool {
        let text = |name: &str| key.get(name).and_then(Value::as_text).unwrap_or_default();
        let number =
            |name: &str| URL_SAFE_NO_PAD.decode(text(name).trim_end_matches('=')).unwrap_or_default();
        match *self {
            Self::Rsa(parameters) if text("kty") == "RSA" => {
                let without_zeros =
                    |bytes: Vec<u8>| bytes.into_iter().skip_while(|byte| *byte == 0).collect();
                let (n, e): (Vec<u8>, Vec<u8>) = (without_zeros(number("n")), without_zeros(number("e")));
                RsaPublicKeyComponents { n, e }.verify(parameters, message, signature).is_ok()
            }
            Self::Curve(kind, curve, check) if text("kty") == kind && text("crv") == curve => {
                let point = match kind {
                    "EC" => [vec![4], number("x"), number("y")].concat(),
                    _ => number("x"),
                };
                UnparsedPublicKey::new(check, point).verify(message, signature).is_ok()
            }
            _ => false,
        }
    }
}

impl<'t> IdToken<'t> {
    pub(crate) fn parse(text: &'t str) -> Option<Self> {
        let (signed, signature) = text.rsplit_once('.')?;
        let (header, claims) = signed.split_once('.')?;
        let decode = |part: &str| URL_SAFE_NO_PAD.decode(part).ok();
        let header = from_json(&decode(header)?)?;
        let of_header = |name: &str| header.get(name).and_then(Value::as_text).map(str::to_owned);
        Some(Self {
            signed,
            signature: decode(signature)?,
            algorithm: of_header("alg")?,
            key_id: of_header("kid"),
            claims: from_json(&decode(claims)?)?,
        })
    }

    /// Returns the claims if the token was signed with one of `keys` (a JWK Set) and is for us, now, and for this attempt. The error
    /// completes "did not sign you in: ".
    pub(super) fn verify(self, keys: &Value, expected: &ExpectedClaims<'_>) -> Result<Value, &'static str> {
        let check = SignatureCheck::find(&self.algorithm)
            .ok_or("its id token is signed in a way that is not safe")?;
        let fits = |key: &&Value| {
            let text = |name: &str| key.get(name).and_then(Value::as_text);
            text("use").is_none_or(|purpose| purpose == "sig")
                && text("alg").is_none_or(|algorithm| algorithm == self.algorithm)
                && self.key_id.as_deref().is_none_or(|id| text("kid") == Some(id))
        };
        let mut keys = keys.get("keys").and_then(Value::as_list).unwrap_or_default().iter().filter(fits);
        if !keys.any(|key| check.accepts(key, self.signed.as_bytes(), &self.signature)) {
            return Err("its id token is not signed with one of its keys");
        }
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
        let audience = audience
            .map(|aud| aud.as_list().unwrap_or_else(|| std::slice::from_ref(aud)))
            .unwrap_or_default();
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
