//! Entry points through which the fuzz tests reach private parsers. Each returns true if the input was accepted.

use http::header::WWW_AUTHENTICATE;
use http::{HeaderMap, HeaderValue};

use crate::auth::digest::DigestChallenge;
use crate::auth::jwt::{AssertionSigner, JwtAlgorithm};
use crate::openid::id_token::IdToken;

/// Reads a Digest challenge from the value of `WWW-Authenticate`.
pub fn read_digest_challenge(header: &[u8]) -> bool {
    let Ok(value) = HeaderValue::from_bytes(header) else { return false };
    DigestChallenge::read(&HeaderMap::from_iter([(WWW_AUTHENTICATE, value)])).is_some()
}

/// Reads a private key in PEM, of any kind.
pub fn read_private_key(pem: &str) -> bool {
    let algorithms = [JwtAlgorithm::Es256, JwtAlgorithm::EdDsa, JwtAlgorithm::Rs256];
    algorithms.into_iter().any(|algorithm| AssertionSigner::new(algorithm, pem).is_ok())
}

/// Reads the id token of a provider.
pub fn read_id_token(text: &str) -> bool {
    IdToken::parse(text).is_some()
}
