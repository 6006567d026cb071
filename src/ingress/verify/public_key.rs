//! The public keys of senders that sign with RSA or ECDSA, read from PEM, from certificates and from JSON Web Keys.

use std::fmt;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use ring::signature::{
    ECDSA_P256_SHA256_ASN1, ECDSA_P384_SHA384_ASN1, RSA_PKCS1_2048_8192_SHA1_FOR_LEGACY_USE_ONLY,
    RSA_PKCS1_2048_8192_SHA256, RSA_PKCS1_2048_8192_SHA512, VerificationAlgorithm,
};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, SubjectPublicKeyInfoDer, alg_id};
use rustls::server::ParsedCertificate;
use serde_json::Value as Json;
use syncline_base::jose::VerifyingKey;

use super::description::{Algorithm, VerifyScheme};

/// A sender's public key with the algorithm that it signs with.
#[derive(Clone)]
pub(crate) struct PublicKey(pub(super) VerifyingKey);

impl fmt::Debug for PublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PublicKey").finish_non_exhaustive()
    }
}

impl PublicKey {
    /// Returns true if `signature` is that of `content`.
    pub(crate) fn verifies(&self, content: &[u8], signature: &[u8]) -> bool {
        self.0.verifies(content, signature)
    }

    /// Reads a public key or a certificate in PEM, or the base64 text of a public key without its frame. The error completes a sentence
    /// that begins with the name of the key.
    pub(crate) fn read(text: &str, scheme: VerifyScheme, algorithm: Algorithm) -> Result<Self, String> {
        let wrong = "is not a public key: copy it whole, from `-----BEGIN PUBLIC KEY-----` to the end";
        let der = if text.contains("-----BEGIN CERTIFICATE-----") {
            let certificate = CertificateDer::from_pem_slice(text.as_bytes()).ok();
            let parsed = certificate.as_ref().and_then(|der| ParsedCertificate::try_from(der).ok());
            parsed.map(|parsed| parsed.subject_public_key_info().to_vec())
        } else if text.contains("-----BEGIN") {
            SubjectPublicKeyInfoDer::from_pem_slice(text.as_bytes()).ok().map(|der| der.to_vec())
        } else {
            STANDARD.decode(text.split_ascii_whitespace().collect::<String>()).ok()
        };
        let der = der.ok_or(wrong)?;
        let (kind, bytes) = split_key_info(&der).ok_or(wrong)?;
        let is = |id: &[u8]| kind == id;
        let verification: &'static dyn VerificationAlgorithm = match scheme {
            VerifyScheme::Rsa if is(alg_id::RSA_ENCRYPTION.as_ref()) => match algorithm {
                Algorithm::Sha1 => &RSA_PKCS1_2048_8192_SHA1_FOR_LEGACY_USE_ONLY,
                Algorithm::Sha256 => &RSA_PKCS1_2048_8192_SHA256,
                Algorithm::Sha512 => &RSA_PKCS1_2048_8192_SHA512,
            },
            VerifyScheme::Ecdsa if is(alg_id::ECDSA_P256.as_ref()) => &ECDSA_P256_SHA256_ASN1,
            VerifyScheme::Ecdsa if is(alg_id::ECDSA_P384.as_ref()) => &ECDSA_P384_SHA384_ASN1,
            _ => return Err("is a public key of another kind than `verify.scheme` says".to_owned()),
        };
        Ok(Self(VerifyingKey::Encoded(verification, bytes.to_vec())))
    }

    /// Reads a JSON Web Key (RFC 7517) for ES256: the document itself, its `key`, or the one in `keys` with this id. The error completes a
    /// sentence that begins with the name of the key.
    pub(crate) fn read_web_key(document: &[u8], key_id: &str, now: i64) -> Result<Self, String> {
        let document: Json = serde_json::from_slice(document).map_err(|_error| "is not JSON".to_owned())?;
        let is_it = |key: &&Json| key["kid"] == key_id;
        let listed = document["keys"].as_array().and_then(|keys| keys.iter().find(is_it));
        let key = listed.or_else(|| [&document["key"], &document].into_iter().find(is_it));
        let key = key.ok_or("is not in the answer")?;
        if key["expired_at"].as_i64().is_some_and(|at| at.saturating_mul(1000) <= now) {
            return Err("has expired".to_owned());
        }
        VerifyingKey::from_jwk(key, "ES256").map(Self).ok_or_else(|| "is not a key for ES256".to_owned())
    }
}

/// Splits a `SubjectPublicKeyInfo` (RFC 5280) into the content of its algorithm and the key.
fn split_key_info(der: &[u8]) -> Option<(&[u8], &[u8])> {
    const SEQUENCE: u8 = 0x30;
    const BIT_STRING: u8 = 0x03;
    let (info, []) = read_element(der, SEQUENCE)? else { return None };
    let (algorithm, rest) = read_element(info, SEQUENCE)?;
    let (key, []) = read_element(rest, BIT_STRING)? else { return None };
    // The first byte is the number of unused bits, which whole bytes do not have.
    key.strip_prefix(&[0]).map(|key| (algorithm, key))
}

/// Reads one element of DER: returns its content and what follows.
fn read_element(der: &[u8], tag: u8) -> Option<(&[u8], &[u8])> {
    let (first, rest) = der.strip_prefix(&[tag])?.split_first()?;
    let (length, rest) = if *first < 0x80 {
        (usize::from(*first), rest)
    } else {
        let (digits, rest) =
            rest.split_at_checked(usize::from(first & 0x7f)).filter(|(digits, _)| digits.len() <= 3)?;
        (digits.iter().fold(0, |length, digit| length << 8 | usize::from(*digit)), rest)
    };
    rest.split_at_checked(length)
}

#[cfg(test)]
mod tests {
    use base64::engine::general_purpose::URL_SAFE_NO_PAD;

    use super::*;

    const P256: &str = "-----BEGIN PUBLIC KEY-----
MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEaxfR8uEsQkf4vOblY6RA8ncDfYEt
6zOg9KE5RdiYwpZP40Li/hp/m47n60p8D54WK84zV2sxXs7LtkBoN79R9Q==
-----END PUBLIC KEY-----";

    #[test]
    fn a_key_is_read_with_and_without_its_frame_and_refused_if_it_is_of_another_kind() {
        let bare: String = P256.lines().filter(|line| !line.starts_with('-')).collect();
        for text in [P256, &bare] {
            let key = PublicKey::read(text, VerifyScheme::Ecdsa, Algorithm::Sha256).unwrap();
            let VerifyingKey::Encoded(_, bytes) = key.0 else { panic!("it is a point") };
            assert_eq!((bytes.len(), bytes[0]), (65, 4));
        }
        let refused = PublicKey::read(P256, VerifyScheme::Rsa, Algorithm::Sha256).unwrap_err();
        assert!(refused.contains("another kind"), "{refused}");
        for text in ["", "hunter2", "-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----", &bare[..60]]
        {
            let refused = PublicKey::read(text, VerifyScheme::Ecdsa, Algorithm::Sha256).unwrap_err();
            assert!(refused.contains("is not a public key"), "{text}: {refused}");
        }
    }

    #[test]
    fn a_web_key_is_found_by_its_id_unless_it_has_expired() {
        let key = |more: &str| {
            let (x, y) = (URL_SAFE_NO_PAD.encode([1; 32]), URL_SAFE_NO_PAD.encode([2; 32]));
            format!(r#"{{"kid":"a","kty":"EC","crv":"P-256","x":"{x}","y":"{y}"{more}}}"#)
        };
        let read = |document: &str, now| PublicKey::read_web_key(document.as_bytes(), "a", now).map(drop);
        assert_eq!(read(&key(""), 0), Ok(()));
        assert_eq!(read(&format!(r#"{{"key":{}}}"#, key("")), 0), Ok(()));
        assert_eq!(read(&format!(r#"{{"keys":[{{"kid":"b"}},{}]}}"#, key("")), 0), Ok(()));
        assert_eq!(read(&key(r#","expired_at":5"#), 4_999), Ok(()));
        assert_eq!(read(&key(r#","expired_at":5"#), 5_000), Err("has expired".to_owned()));
        assert_eq!(read(r#"{"kid":"b"}"#, 0), Err("is not in the answer".to_owned()));
        assert_eq!(read(r#"{"kid":"a"}"#, 0), Err("is not a key for ES256".to_owned()));
        assert_eq!(read("<html>", 0), Err("is not JSON".to_owned()));
    }
}
