//! Signed evidence: writes and verifies its ZIP files in memory. `unzip`, `openssl` and `sha256sum` can verify them too.
//!
//! | member | content |
//! | --- | --- |
//! | `SHA256SUMS`, `SHA256SUMS.sig` | the hash of every other member; the Ed25519 signature of that list |
//! | `manifest.json` | who exported what and when |
//! | `entries.jsonl`, `entries.index` | a journal entry in each line; the hash and the id of each line, to name one that differs |
//! | `heads.jsonl` | a [`ChainHead`] in each line |
//!
//! A large file has several parts: `entries-2.jsonl`, and so on.
//!
//! The heads that nodes sign regularly have the same form as an export, so every export also pins the store's history.

mod key;
#[cfg(test)]
mod tests;
mod verify;
mod write;

use ring::digest::{SHA256, digest};
use serde::{Deserialize, Serialize};

pub use key::{AuditKey, AuditPublicKey};
pub use verify::verify;
pub use write::{EvidenceWriter, name_part};

/// The version of the format.
pub const FORMAT: u32 = 1;

const SUMS: &str = "SHA256SUMS";
const SIGNATURE: &str = "SHA256SUMS.sig";
const MANIFEST: &str = "manifest.json";
const PUBLIC_KEY: &str = "public-key.pem";

/// Maximum size of an unpacked member, in bytes.
const MEMBER_MAX: usize = 256 << 20;

/// An error with a key or a file. Nothing was signed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The text is no private key.
    #[error("it is not an Ed25519 private key in PEM; make one with `openssl genpkey -algorithm ed25519`")]
    PrivateKey,
    /// The text is no public key.
    #[error(
        "it is not an Ed25519 public key in PEM; get it from the Evidence page, or with `syncline audit key`"
    )]
    PublicKey,
    /// The file would be too large to verify.
    #[error("the file would be larger than 256 MiB; export a shorter period, or one process")]
    TooLarge,
    /// A library has failed.
    #[error("cannot write the evidence: {0}")]
    Unwritable(String),
}

/// The newest entry of a record at some time. Its hash covers all entries before it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChainHead {
    /// `kind/key`.
    pub record: String,
    /// The number of the entry.
    pub seq: u64,
    /// Its time.
    pub at: String,
    /// Its hash in the store.
    pub hash: String,
}

/// Returns the SHA-256 of some bytes, as `sha256sum` prints it.
pub fn hash_bytes(bytes: &[u8]) -> String {
    hex::encode(digest(&SHA256, bytes))
}
