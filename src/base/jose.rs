//! Reads signed JSON Web Tokens (RFC 7515, 7519) and the public keys that verify them (RFC 7517, 7518, 8037). The caller checks the claims.
//!
//! The reader is our own and verifies with ring, because the existing crates bring aws-lc, or an RSA library with an open security
//! advisory.

use std::fmt;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::signature::{
    ECDSA_P256_SHA256_FIXED, ECDSA_P384_SHA384_FIXED, ED25519, RSA_PKCS1_2048_8192_SHA256,
    RSA_PKCS1_2048_8192_SHA384, RSA_PKCS1_2048_8192_SHA512, RSA_PSS_2048_8192_SHA256,
    RSA_PSS_2048_8192_SHA384, RSA_PSS_2048_8192_SHA512, RsaParameters, RsaPublicKeyComponents,
    UnparsedPublicKey, VerificationAlgorithm,
};
use serde_json::Value as Json;

/// A signed token in its parts. Nothing of it is authentic until its signature is verified.
pub struct Jwt<'t> {
    /// The header and the claims, as they were signed.
    signed: &'t str,
    signature: Vec<u8>,
    /// The algorithm that its header names.
    pub algorithm: String,
    /// The key that its header names.
    pub key_id: Option<String>,
    /// The claims: a JSON text, not parsed yet.
    pub claims: Vec<u8>,
}

/// Leaves out everything, since a token is a credential.
impl fmt::Debug for Jwt<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Jwt").finish_non_exhaustive()
    }
}

/// The reason why a token is not authentic.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum JwtError {
    /// Its algorithm is unknown, `none`, or one with a shared secret.
    UnsafeAlgorithm,
    /// None of the keys has made its signature.
    NoMatch,
}

impl<'t> Jwt<'t> {
    /// Splits a token in its compact form; `None` if it is not one.
    pub fn parse(text: &'t str) -> Option<Self> {
        let (signed, signature) = text.rsplit_once('.')?;
        let (header, claims) = signed.split_once('.')?;
        let decode = |part: &str| URL_SAFE_NO_PAD.decode(part).ok();
        let header: Json = serde_json::from_slice(&decode(header)?).ok()?;
        Some(Self {
            signed,
            signature: decode(signature)?,
            algorithm: header["alg"].as_str()?.to_owned(),
            key_id: header["kid"].as_str().map(str::to_owned),
            claims: decode(claims)?,
        })
    }

    /// Returns true if `key` has made the signature, with the key's own algorithm.
    pub fn is_signed_by(&self, key: &VerifyingKey) -> bool {
        key.verifies(self.signed.as_bytes(), &self.signature)
    }

    /// Verifies the signature with the keys of a JWK Set that are meant for it.
    pub fn verify(&self, key_set: &Json) -> Result<(), JwtError> {
        let algorithm = JwsAlgorithm::find(&self.algorithm).ok_or(JwtError::UnsafeAlgorithm)?;
        let fits = |key: &&Json| {
            key["kty"] == algorithm.key_type()
                && key["use"].as_str().is_none_or(|purpose| purpose == "sig")
                && key["alg"].as_str().is_none_or(|named| named == self.algorithm)
                && self.key_id.as_deref().is_none_or(|id| key["kid"] == id)
        };
        let keys = key_set["keys"].as_array().into_iter().flatten().filter(fits);
        let is_signed = keys.filter_map(|key| algorithm.read_key(key)).any(|key| self.is_signed_by(&key));
        if is_signed { Ok(()) } else { Err(JwtError::NoMatch) }
    }
}

/// A public key with the one algorithm that it is used with.
#[derive(Debug, Clone)]
pub enum VerifyingKey {
    /// A key in the encoding that its algorithm reads.
    Encoded(&'static dyn VerificationAlgorithm, Vec<u8>),
    /// The modulus and the exponent of an RSA key.
    Rsa(&'static RsaParameters, RsaPublicKeyComponents<Vec<u8>>),
}

impl VerifyingKey {
    /// Reads a JSON Web Key for an algorithm such as `ES256`; `None` if it is not a key for it.
    pub fn from_jwk(key: &Json, algorithm: &str) -> Option<Self> {
        JwsAlgorithm::find(algorithm)?.read_key(key)
    }

    /// Returns true if `signature` is that of `content`.
    pub fn verifies(&self, content: &[u8], signature: &[u8]) -> bool {
        match self {
            Self::Encoded(algorithm, key) => {
                UnparsedPublicKey::new(*algorithm, key).verify(content, signature)
            }
            Self::Rsa(parameters, key) => key.verify(parameters, content, signature),
        }
        .is_ok()
    }
}

/// An accepted algorithm.
#[derive(Clone, Copy)]
enum JwsAlgorithm {
    Rsa(&'static RsaParameters),
    /// The curve, the bytes of a coordinate, and the verification.
    Ecdsa(&'static str, usize, &'static dyn VerificationAlgorithm),
    Ed25519,
}

impl JwsAlgorithm {
    /// Finds an algorithm by its name. `None` for those that are not accepted: `none`, and those with a shared secret.
    fn find(name: &str) -> Option<Self> {
        Some(match name {
            "RS256" => Self::Rsa(&RSA_PKCS1_2048_8192_SHA256),
            "RS384" => Self::Rsa(&RSA_PKCS1_2048_8192_SHA384),
            "RS512" => Self::Rsa(&RSA_PKCS1_2048_8192_SHA512),
            "PS256" => Self::Rsa(&RSA_PSS_2048_8192_SHA256),
            "PS384" => Self::Rsa(&RSA_PSS_2048_8192_SHA384),
            "PS512" => Self::Rsa(&RSA_PSS_2048_8192_SHA512),
            "ES256" => Self::Ecdsa("P-256", 32, &ECDSA_P256_SHA256_FIXED),
            "ES384" => Self::Ecdsa("P-384", 48, &ECDSA_P384_SHA384_FIXED),
            "EdDSA" | "Ed25519" => Self::Ed25519,
            _ => return None,
        })
    }

    fn key_type(self) -> &'static str {
        match self {
            Self::Rsa(_) => "RSA",
            Self::Ecdsa(..) => "EC",
            Self::Ed25519 => "OKP",
        }
    }

    fn read_key(self, key: &Json) -> Option<VerifyingKey> {
        // Some publishers pad their numbers, with `=` at the end or with zeros in front.
        let number = |name: &str| URL_SAFE_NO_PAD.decode(key[name].as_str()?.trim_end_matches('=')).ok();
        match self {
            Self::Rsa(parameters) => {
                let trim = |name| Some(number(name)?.into_iter().skip_while(|byte| *byte == 0).collect());
                Some(VerifyingKey::Rsa(parameters, RsaPublicKeyComponents { n: trim("n")?, e: trim("e")? }))
            }
            Self::Ecdsa(curve, length, verification) if key["crv"] == curve => {
                let coordinate = |name| number(name).filter(|bytes| bytes.len() == length);
                Some(VerifyingKey::Encoded(
                    verification,
                    [vec![4], coordinate("x")?, coordinate("y")?].concat(),
                ))
            }
            Self::Ed25519 if key["crv"] == "Ed25519" => Some(VerifyingKey::Encoded(&ED25519, number("x")?)),
            Self::Ecdsa(..) | Self::Ed25519 => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use ring::signature::{Ed25519KeyPair, KeyPair as _};
    use serde_json::json;

    use super::*;

    #[test]
    fn a_token_is_verified_only_by_a_key_that_is_meant_for_it() {
        let pair = Ed25519KeyPair::from_seed_unchecked(&[7; 32]).unwrap();
        let encode = |bytes: &[u8]| URL_SAFE_NO_PAD.encode(bytes);
        let sign = |algorithm: &str| {
            let header = json!({"alg": algorithm, "kid": "a"}).to_string();
            let signed = format!("{}.{}", encode(header.as_bytes()), encode(b"{}"));
            format!("{signed}.{}", encode(pair.sign(signed.as_bytes()).as_ref()))
        };
        let verify = |token: &str, (field, value): (&str, &str)| {
            let mut key =
                json!({"kty": "OKP", "crv": "Ed25519", "kid": "a", "x": encode(pair.public_key().as_ref())});
            key[field] = value.into();
            Jwt::parse(token).unwrap().verify(&json!({"keys": [{"kid": "b"}, key]}))
        };
        let token = sign("EdDSA");
        assert_eq!(verify(&token, ("use", "sig")), Ok(()));
        for change in
            [("use", "enc"), ("kid", "b"), ("alg", "ES256"), ("kty", "EC"), ("crv", "Ed448"), ("x", "AA")]
        {
            assert_eq!(verify(&token, change), Err(JwtError::NoMatch), "{change:?}");
        }
        assert_eq!(verify(&token.replace(".e30.", ".W10."), ("use", "sig")), Err(JwtError::NoMatch));
        for algorithm in ["none", "HS256"] {
            assert_eq!(verify(&sign(algorithm), ("use", "sig")), Err(JwtError::UnsafeAlgorithm));
        }
    }
}
