//! Ed25519 keys in the PEM files that OpenSSL reads and writes (RFC 8410).

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use ring::rand::{SecureRandom as _, SystemRandom};
use ring::signature::{ED25519, Ed25519KeyPair, KeyPair as _, UnparsedPublicKey};

use crate::{Error, hash_bytes};

/// The DER before the 32 bytes of a private and of a public key.
const PRIVATE_PREFIX: &[u8] = b"\x30\x2e\x02\x01\x00\x30\x05\x06\x03\x2b\x65\x70\x04\x22\x04\x20";
const PUBLIC_PREFIX: &[u8] = b"\x30\x2a\x30\x05\x06\x03\x2b\x65\x70\x03\x21\x00";

/// A key that signs evidence.
#[derive(Debug)]
pub struct AuditKey(Ed25519KeyPair);

impl AuditKey {
    /// Returns a new private key in PEM.
    ///
    /// # Errors
    /// The system has no source of randomness.
    pub fn generate_pem() -> Result<String, Error> {
        let mut seed = [0; 32];
        SystemRandom::new().fill(&mut seed).map_err(|error| Error::Unwritable(error.to_string()))?;
        Ok(encode_pem("PRIVATE", &[PRIVATE_PREFIX, &seed].concat()))
    }

    /// Reads a private key.
    ///
    /// # Errors
    /// The text has no unencrypted Ed25519 key.
    pub fn from_pem(text: &str) -> Result<Self, Error> {
        let der = decode_pem("PRIVATE", text.as_bytes()).ok_or(Error::PrivateKey)?;
        Ed25519KeyPair::from_pkcs8_maybe_unchecked(&der).map(Self).map_err(|_rejected| Error::PrivateKey)
    }

    /// Returns the key that verifies its signatures.
    pub fn to_public(&self) -> AuditPublicKey {
        AuditPublicKey([PUBLIC_PREFIX, self.0.public_key().as_ref()].concat())
    }

    /// Returns the signature of a message.
    pub fn sign(&self, message: &[u8]) -> Vec<u8> {
        self.0.sign(message).as_ref().to_vec()
    }
}

/// A key that verifies evidence.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AuditPublicKey(Vec<u8>);

impl AuditPublicKey {
    /// Reads a public key, also with text around it.
    ///
    /// # Errors
    /// The file has no Ed25519 public key.
    pub fn from_pem(file: &[u8]) -> Result<Self, Error> {
        let is_key = |der: &Vec<u8>| der.strip_prefix(PUBLIC_PREFIX).is_some_and(|key| key.len() == 32);
        decode_pem("PUBLIC", file).filter(is_key).map(Self).ok_or(Error::PublicKey)
    }

    /// Returns the key in PEM.
    pub fn to_pem(&self) -> String {
        encode_pem("PUBLIC", &self.0)
    }

    /// Returns the SHA-256 of the key in DER.
    pub fn fingerprint(&self) -> String {
        hash_bytes(&self.0)
    }

    /// Returns true if `signature` is this key's signature of `message`.
    pub fn has_signed(&self, message: &[u8], signature: &[u8]) -> bool {
        UnparsedPublicKey::new(&ED25519, &self.0[PUBLIC_PREFIX.len()..]).verify(message, signature).is_ok()
    }
}

fn encode_pem(kind: &str, der: &[u8]) -> String {
    format!("-----BEGIN {kind} KEY-----\n{}\n-----END {kind} KEY-----\n", STANDARD.encode(der))
}

fn decode_pem(kind: &str, file: &[u8]) -> Option<Vec<u8>> {
    // Keeping only visible ASCII also reads UTF-16, which `>` writes in Windows PowerShell.
    let text: String = file.iter().copied().filter(u8::is_ascii_graphic).map(char::from).collect();
    let (_, rest) = text.split_once(&format!("-----BEGIN{kind}KEY-----"))?;
    STANDARD.decode(rest.split_once("-----END")?.0).ok()
}
