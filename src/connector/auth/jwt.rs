//! Signed assertions (RFC 7523): a client proves who it is, or for whom it acts, with a key that never leaves this machine.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::rand::SystemRandom;
use ring::signature::{
    ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, Ed25519KeyPair, RSA_PKCS1_SHA256, RSA_PSS_SHA256,
    RsaKeyPair,
};
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject as _;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::seal::random;

/// The time for which an assertion is valid. Salesforce accepts no more than three minutes.
const VALID_FOR: Duration = Duration::from_mins(3);

/// The signature algorithm of an assertion (RFC 7518, 3.1; RFC 8037).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum JwtAlgorithm {
    /// RSA with PKCS#1 padding and SHA-256.
    Rs256,
    /// RSA with PSS padding and SHA-256.
    Ps256,
    /// ECDSA on P-256 with SHA-256.
    Es256,
    /// Ed25519.
    EdDsa,
}

impl JwtAlgorithm {
    fn name(self) -> &'static str {
        match self {
            Self::Rs256 => "RS256",
            Self::Ps256 => "PS256",
            Self::Es256 => "ES256",
            Self::EdDsa => "EdDSA",
        }
    }
}

#[derive(Clone)]
enum SigningKey {
    Rsa(Arc<RsaKeyPair>),
    Ecdsa(Arc<EcdsaKeyPair>),
    Ed25519(Arc<Ed25519KeyPair>),
}

/// Makes assertions.
#[derive(Clone)]
pub(crate) struct AssertionSigner {
    algorithm: JwtAlgorithm,
    key: SigningKey,
    pub(crate) key_id: Option<String>,
    pub(crate) issuer: String,
    pub(crate) subject: String,
    pub(crate) audience: String,
    /// Further claims. They replace those of the same name.
    pub(crate) claims: Vec<(String, Value)>,
}

impl fmt::Debug for AssertionSigner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AssertionSigner").field("algorithm", &self.algorithm).finish_non_exhaustive()
    }
}

impl AssertionSigner {
    /// Reads a private key in PEM: PKCS#8, or PKCS#1 for RSA. The error completes a sentence that begins with the setting's name.
    pub(crate) fn new(algorithm: JwtAlgorithm, pem: &str) -> Result<Self, String> {
        let key = PrivateKeyDer::from_pem_slice(pem.as_bytes()).map_err(|_error| {
            "is not a private key in PEM: begin it with `-----BEGIN PRIVATE KEY-----`".to_owned()
        })?;
        let unfit = |what: &str| format!("is not a key for `{}`: {what}", algorithm.name());
        let key = match algorithm {
            JwtAlgorithm::Rs256 | JwtAlgorithm::Ps256 => {
                let pair = match &key {
                    PrivateKeyDer::Pkcs1(key) => RsaKeyPair::from_der(key.secret_pkcs1_der()),
                    key => RsaKeyPair::from_pkcs8(key.secret_der()),
                };
                SigningKey::Rsa(Arc::new(
                    pair.map_err(|_error| unfit("write an RSA key of 2048 bits or more"))?,
                ))
            }
            JwtAlgorithm::Es256 => {
                let (curve, rng) = (&ECDSA_P256_SHA256_FIXED_SIGNING, SystemRandom::new());
                let pair = EcdsaKeyPair::from_pkcs8(curve, key.secret_der(), &rng);
                let fix = "write a P-256 key in PKCS#8 (`openssl pkcs8 -topk8 -nocrypt`)";
                SigningKey::Ecdsa(Arc::new(pair.map_err(|_error| unfit(fix))?))
            }
            JwtAlgorithm::EdDsa => {
                let pair = Ed25519KeyPair::from_pkcs8_maybe_unchecked(key.secret_der());
                SigningKey::Ed25519(Arc::new(pair.map_err(|_error| unfit("write an Ed25519 key"))?))
            }
        };
        let empty = String::new;
        Ok(Self {
            algorithm,
            key,
            key_id: None,
            issuer: empty(),
            subject: empty(),
            audience: empty(),
            claims: Vec::new(),
        })
    }

    /// Makes an assertion that is valid from now on for a few minutes, and that nobody can use twice.
    pub(crate) fn sign(&self, now: Timestamp) -> String {
        let seconds = |at: Timestamp| Value::Int(at.0 / 1_000);
        let mut header = vec![("alg", Value::from(self.algorithm.name())), ("typ", Value::from("JWT"))];
        header.extend(self.key_id.as_deref().map(|id| ("kid", Value::from(id))));
        let own = [
            ("iss", Value::from(&*self.issuer)),
            ("sub", Value::from(&*self.subject)),
            ("aud", Value::from(&*self.audience)),
            ("iat", seconds(now)),
            ("exp", seconds(now.plus(VALID_FOR))),
            ("jti", Value::from(URL_SAFE_NO_PAD.encode(random::<16>()))),
        ];
        let further = self.claims.iter().map(|(name, value)| (name.as_str(), value.clone()));
        // A null takes a claim away.
        let claims = Value::map(own.into_iter().chain(further).filter(|(name, value)| {
            !value.is_null() && !self.claims.iter().any(|(own, value)| own == name && value.is_null())
        }));
        let encode = |part: Value| URL_SAFE_NO_PAD.encode(part.to_json());
        let signed = format!("{}.{}", encode(Value::map(header)), encode(claims));
        format!("{signed}.{}", URL_SAFE_NO_PAD.encode(self.sign_bytes(signed.as_bytes())))
    }

    fn sign_bytes(&self, bytes: &[u8]) -> Vec<u8> {
        let rng = SystemRandom::new();
        match &self.key {
            SigningKey::Rsa(key) => {
                let mut signature = vec![0; key.public().modulus_len()];
                let signed = if self.algorithm == JwtAlgorithm::Ps256 {
                    key.sign(&RSA_PSS_SHA256, &rng, bytes, &mut signature)
                } else {
                    key.sign(&RSA_PKCS1_SHA256, &rng, bytes, &mut signature)
                };
                signed.expect("the signature is as long as the key");
                signature
            }
            SigningKey::Ecdsa(key) => {
                key.sign(&rng, bytes).expect("the system has random numbers").as_ref().to_vec()
            }
            SigningKey::Ed25519(key) => key.sign(bytes).as_ref().to_vec(),
        }
    }
}

#[cfg(test)]
mod tests {
    use base64::engine::general_purpose::STANDARD;
    use ring::signature::{
        ECDSA_P256_SHA256_FIXED, ED25519, KeyPair as _, UnparsedPublicKey, VerificationAlgorithm,
    };

    use super::*;

    fn to_pem(der: &[u8]) -> String {
        format!("-----BEGIN PRIVATE KEY-----\n{}\n-----END PRIVATE KEY-----\n", STANDARD.encode(der))
    }

    #[test]
    fn keys_of_every_kind_sign_and_an_unfit_one_is_refused_with_what_to_write() {
        let rng = SystemRandom::new();
        let curve = &ECDSA_P256_SHA256_FIXED_SIGNING;
        let ecdsa = EcdsaKeyPair::generate_pkcs8(curve, &rng).unwrap();
        let ed25519 = Ed25519KeyPair::generate_pkcs8(&rng).unwrap();
        let own = EcdsaKeyPair::from_pkcs8(curve, ecdsa.as_ref(), &rng).unwrap();
        let other = Ed25519KeyPair::from_pkcs8(ed25519.as_ref()).unwrap();
        let keys: [(_, _, &dyn VerificationAlgorithm, _); 2] = [
            (JwtAlgorithm::Es256, ecdsa.as_ref(), &ECDSA_P256_SHA256_FIXED, own.public_key().as_ref()),
            (JwtAlgorithm::EdDsa, ed25519.as_ref(), &ED25519, other.public_key().as_ref()),
        ];
        for (algorithm, key, check, public) in keys {
            let signed = AssertionSigner::new(algorithm, &to_pem(key)).unwrap().sign(Timestamp(0));
            let (text, signature) = signed.rsplit_once('.').unwrap();
            let signature = URL_SAFE_NO_PAD.decode(signature).unwrap();
            UnparsedPublicKey::new(check, public).verify(text.as_bytes(), &signature).unwrap();
        }
        for (algorithm, pem, told) in [
            (JwtAlgorithm::Rs256, to_pem(ed25519.as_ref()), "write an RSA key"),
            (JwtAlgorithm::Es256, to_pem(ed25519.as_ref()), "write a P-256 key"),
            (JwtAlgorithm::Es256, "hunter2".to_owned(), "begin it with `-----BEGIN"),
        ] {
            let why = AssertionSigner::new(algorithm, &pem).unwrap_err();
            assert!(why.contains(told) && !why.contains("hunter2"), "{why}");
        }
    }
}
