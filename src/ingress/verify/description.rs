//! The `verify:` section of a preset or source: how a sender authenticates its requests.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Deserializer};

/// The rule for authenticating requests. Contains no secret.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a map with `scheme`")]
pub struct VerifyRule {
    /// The authentication scheme.
    pub scheme: VerifyScheme,
    /// The hash of `hmac` and `digest`.
    #[serde(default)]
    pub algorithm: Algorithm,
    /// The encoding of the secret's text.
    #[serde(default)]
    pub secret_encoding: SecretEncoding,
    /// An optional prefix of the secret's text that is not part of the key, e.g. `whsec_`.
    #[serde(default)]
    pub strip_prefix: Option<String>,
    /// `ed25519` only: the prefix of private keys, e.g. `whsk_`. A verifier derives the public key from a private one.
    #[serde(default)]
    pub private_prefix: Option<String>,
    /// The place of the signature, credential or token.
    #[serde(default)]
    pub signature: Signature,
    /// `ed25519` only: the signature covers the SHA-256 of the content.
    #[serde(default)]
    pub prehashed: bool,
    /// The signed content, e.g. `"{ts}.{body}"`. Fields: `{body}`, `{ts}`, `{method}`, `{url}`, `{path}`, `{query}`, `{host}`,
    /// `{header:NAME}`, `{json:/POINTER}`, `{line:/NAME}`, `{form}`, `{crc32}`, `{sha256}`, `{key_id}` and `{secret}`; `{{` and `}}` are
    /// literal braces.
    #[serde(default)]
    pub signed: Option<String>,
    /// `jwt` only: claims, each with the content that it must have, e.g. `{request_body_sha256: "{sha256}"}`.
    #[serde(default)]
    pub claims: BTreeMap<String, String>,
    /// The place where the sender publishes the public key of its signatures.
    #[serde(default)]
    pub published: Option<PublicationRule>,
    /// The time of the signature. Without it, a request can be replayed for as long as the secret is valid.
    #[serde(default)]
    pub timestamp: Option<TimestampRule>,
    /// The address that the sender called; needed by `{url}`.
    #[serde(default)]
    pub url: UrlRule,
    /// Headers that must be present once with exactly this value, e.g. the version of a signature.
    #[serde(default)]
    pub expect: BTreeMap<String, String>,
    /// Must be set explicitly with `scheme: none`, since anyone can then send to the source.
    #[serde(default)]
    pub allow_unsigned: bool,
}

/// The authentication schemes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum VerifyScheme {
    /// A keyed hash of the signed content (RFC 2104).
    Hmac,
    /// A plain hash of content that includes the secret. Weaker than `hmac`; only for senders without it.
    Digest,
    /// A public-key signature (RFC 8032); we hold only public keys.
    Ed25519,
    /// An RSA signature with PKCS #1 padding (RFC 8017); the secret is the sender's public key, unless it is `published`.
    Rsa,
    /// An ECDSA signature on P-256 or P-384; the secret is the sender's public key.
    Ecdsa,
    /// A JSON Web Token (RFC 7519) signed with ES256, whose claims cover the body.
    Jwt,
    /// `Authorization: Basic` (RFC 7617); the secret is `user:password`.
    Basic,
    /// `Authorization: Bearer` (RFC 6750); the secret is the token.
    Bearer,
    /// A token in a configurable header.
    HeaderToken,
    /// A token in the body.
    BodyToken,
    /// A token in the URL's query. It ends up in logs along the way: only for senders that support nothing else.
    QueryToken,
    /// No authentication. For development only.
    None,
}

impl VerifyScheme {
    /// Returns true if only the sender can sign, so that we hold its public key.
    pub fn is_asymmetric(self) -> bool {
        matches!(self, Self::Ed25519 | Self::Rsa | Self::Ecdsa | Self::Jwt)
    }

    /// Returns true if the signature covers content that `signed` describes.
    pub fn signs_content(self) -> bool {
        matches!(self, Self::Hmac | Self::Digest | Self::Ed25519 | Self::Rsa | Self::Ecdsa)
    }
}

/// The source of a sender's public key: a certificate at an address that each request names, or a key that is requested. Keys are cached for a day.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a map with `address`")]
pub struct PublicationRule {
    /// The address: `header:NAME`, `json:/POINTER`, or the address itself.
    pub address: String,
    /// The beginnings that an address may have, e.g. `https://sns.*.amazonaws.com/`; `*` stands for one part of the host, such as a region.
    #[serde(default)]
    pub allowed: Vec<String>,
    /// Fields to send as JSON, each `user` or `password` (the parts of the secret, `user:password`) or `key_id`, the id in the token.
    #[serde(default)]
    pub ask: BTreeMap<String, KeyRequestField>,
}

/// The value of a field of [`PublicationRule::ask`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum KeyRequestField {
    /// The secret up to its colon.
    User,
    /// The secret after its colon.
    Password,
    /// The id of the key that signed the token.
    KeyId,
}

/// The hash of `hmac` and `digest`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Algorithm {
    /// SHA-1, 20 bytes. Still secure as an HMAC; do not choose it for new digests.
    Sha1,
    /// SHA-256, 32 bytes.
    #[default]
    Sha256,
    /// SHA-512, 64 bytes.
    Sha512,
}

impl Algorithm {
    /// Returns the name as senders write it, in lower case.
    pub fn name(self) -> &'static str {
        match self {
            Self::Sha1 => "sha1",
            Self::Sha256 => "sha256",
            Self::Sha512 => "sha512",
        }
    }

    /// Returns the length of the hash, in bytes.
    pub fn length(self) -> usize {
        match self {
            Self::Sha1 => 20,
            Self::Sha256 => 32,
            Self::Sha512 => 64,
        }
    }
}

/// The encoding of a secret's text.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum SecretEncoding {
    /// The text itself, even where it looks like base64.
    #[default]
    Utf8,
    /// Base64, padded.
    Base64,
    /// Hexadecimal.
    Hex,
}

/// The place and format of the signature.
#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a map with `headers`, `query` or `json`")]
pub struct Signature {
    /// Header names: at least one must be present and none repeated. `x-docusign-signature-*` matches all headers with that prefix.
    /// `basic` and `bearer` read `authorization` by default.
    #[serde(default)]
    pub headers: Vec<String>,
    /// `query_token` only: the name of the query parameter.
    #[serde(default)]
    pub query: Option<String>,
    /// The pointer to a signature or token in the JSON body, e.g. `/Signature`.
    #[serde(default)]
    pub json: Option<String>,
    /// The pointer to a list of which each item is signed by itself, e.g. `/notificationItems`. Pointers are then relative to an item.
    #[serde(default)]
    pub each: Option<String>,
    /// The format of the header's value.
    #[serde(default)]
    pub parse: SignatureFormat,
    /// The encoding of a signature.
    #[serde(default)]
    pub encoding: Encoding,
}

/// The format of a header with signatures. If it can hold several, one match is enough.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case", deny_unknown_fields, expecting = "a map with `kind`")]
pub enum SignatureFormat {
    /// The value is the signature.
    Whole {},
    /// A fixed text, then the signature: `sha256=757107ea…`.
    Prefix {
        /// The fixed text.
        prefix: String,
    },
    /// Key-value pairs, with the signatures under one key: `t=1614265330,v1=1c85…,v0=…`.
    Kv {
        /// Between pairs.
        item_sep: String,
        /// Between key and value.
        kv_sep: String,
        /// The key of the signatures.
        pick: String,
    },
    /// A list with a version before each signature: `v1,K5oZ… v1a,hnO3…`. Other versions are ignored.
    VersionedList {
        /// The separator between items.
        item_sep: String,
        /// The version with its separator, e.g. `v1,`.
        prefix: String,
    },
    /// A list that begins with other items: `1663103925004,ad24…,b7f1…`.
    Positional {
        /// Between items.
        item_sep: String,
        /// The number of items before the first signature.
        skip: usize,
    },
    /// A list of items with key and algorithm: `1/SHA256/9af3…,2/SHA256/11c0…`. The key is the id of the secret.
    Segments {
        /// Between items.
        item_sep: String,
        /// Between the parts of an item.
        segment_sep: String,
        /// The parts in order.
        segments: Vec<Segment>,
    },
}

impl Default for SignatureFormat {
    fn default() -> Self {
        Self::Whole {}
    }
}

/// A part of an item of [`SignatureFormat::Segments`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Segment {
    /// The id of the secret.
    KeyId,
    /// The hash algorithm; items with a different one than the source's are ignored.
    Algorithm,
    /// The signature.
    Signature,
    /// Any text.
    Ignore,
}

/// The encoding of a signature.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Encoding {
    /// Hexadecimal, either case.
    #[default]
    Hex,
    /// Base64, padded.
    Base64,
    /// Base64 for URLs, padded or not.
    Base64url,
}

/// The place, format and tolerance of a request's timestamp.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a map with `from`")]
pub struct TimestampRule {
    /// `header:NAME`, `sig:KEY` (a key of `kv`), `sig:#N` (an item of `positional`, from 0) or `claim:NAME` (of a `jwt`).
    pub from: String,
    /// The format.
    pub unit: Unit,
    /// The maximum difference from the current time, in both directions, e.g. `300s`.
    #[serde(default = "five_minutes", deserialize_with = "duration")]
    pub tolerance: Duration,
}

/// The format of a timestamp.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Unit {
    /// Seconds since the Unix epoch.
    S,
    /// Milliseconds since the Unix epoch.
    Ms,
    /// Ten digits are seconds, thirteen milliseconds: for senders whose documentation says both.
    Auto,
    /// RFC 3339 text.
    Rfc3339,
    /// The same without a zone, in UTC: `2026-11-23T10:00:00`.
    Utc,
    /// A date as HTTP writes it: `Mon, 23 Nov 2026 10:00:00 GMT`.
    HttpDate,
}

/// The address that the sender called, before any proxy.
#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a map, e.g. with `public_base`")]
pub struct UrlRule {
    /// The part before the path, e.g. `https://hooks.acme.example`. Set by the source; a preset cannot know it.
    #[serde(default)]
    pub public_base: Option<String>,
    /// Characters whose percent escapes the sender decodes before signing, e.g. `":/?@"`.
    #[serde(default)]
    pub decode: Option<String>,
}

/// Returns the default tolerance, the same as in the Standard Webhooks libraries.
fn five_minutes() -> Duration {
    Duration::from_mins(5)
}

/// Deserializes a duration such as `300s` or `76h`.
pub(crate) fn duration<'de, D: Deserializer<'de>>(from: D) -> Result<Duration, D::Error> {
    let text = String::deserialize(from)?;
    humantime::parse_duration(&text).map_err(|error| {
        serde::de::Error::custom(format!(
            "{text:?} is not a duration ({error}): write e.g. \"300s\" or \"76h\""
        ))
    })
}
