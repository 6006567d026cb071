//! Authenticates requests by settings in a file, without code for each vendor.
//!
//! A [`VerifyRule`] describes the places of signature and timestamp, and the signed content. [`Verifier::compile`] checks it and prepares the
//! keys; [`Verifier::verify`] authenticates one request. It uses only raw bytes, compares them in constant time, tries every signature
//! with every valid secret, and rejects the request if a relevant header is missing or repeated.
//!
//! ```
//! use syncline_ingress::verify::{Encoding, RawRequest, Secret, Signature, SignatureFormat, Verifier, VerifyRule, VerifyScheme};
//! let description = VerifyRule {
//!     signature: Signature {
//!         headers: vec!["x-hub-signature-256".into()],
//!         parse: SignatureFormat::Prefix { prefix: "sha256=".into() },
//!         encoding: Encoding::Hex,
//!         ..Signature::default()
//!     },
//!     ..VerifyRule::new(VerifyScheme::Hmac, Some("{body}"))
//! };
//! let verifier = Verifier::compile(&description, vec![Secret::new("current", "It's a Secret to Everybody")])?;
//! let mut headers = http::HeaderMap::new();
//! let signature = "sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17";
//! headers.insert("x-hub-signature-256", signature.parse().expect("visible ASCII"));
//! let request = RawRequest { method: "POST", url: "/hooks/code", host: "", headers: &headers, body: b"Hello, World!" };
//! assert!(verifier.verify(&request, 0).is_ok());
//! assert!(verifier.verify(&RawRequest { body: b"Hello, World?", ..request }, 0).is_err());
//! # Ok::<(), Vec<String>>(())
//! ```

mod description;
mod explain;
mod plan;
pub(crate) mod public_key;
mod published;
mod refusal;
mod secrets;
pub mod sign;
mod signature;
mod template;
#[cfg(test)]
mod tests;
mod timestamp;
pub(crate) mod token;

use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use http::header::HeaderName;
use http::{HeaderMap, HeaderValue};
use sha2::{Digest as _, Sha256};
use subtle::{Choice, ConstantTimeEq as _};

use crate::identify::pointer;

pub(crate) use description::duration;
pub use description::{
    Algorithm, Encoding, KeyRequestField, PublicationRule, SecretEncoding, Segment, Signature,
    SignatureFormat, TimestampRule, Unit, UrlRule, VerifyRule, VerifyScheme,
};
use explain::Trace;
pub use explain::VerifyStep;
pub(crate) use plan::VerifyPlan;
use public_key::PublicKey;
pub(crate) use published::AllowedAddress;
use published::PublishedKeys;
pub use published::{KeyAddress, KeyRequest};
pub use refusal::VerifyError;
pub use secrets::Secret;
pub(crate) use secrets::{KeyMaterial, KeyPurpose, SourceKey};
use signature::{Buffer, SignatureCandidate, decode, decode_any, for_each_candidate};
pub(crate) use signature::{Pattern, SignaturePlace, encode};

pub(crate) use timestamp::TimestampPlace;

/// Maximum number of signatures in one request; no vendor sends more than 100.
const SIGNATURES_MAX: usize = 128;

/// The same for public-key signatures, each of which costs as much as a hundred hashes.
const PUBLIC_KEY_SIGNATURES_MAX: usize = 16;

/// A request as received, not decoded.
#[derive(Debug, Clone, Copy)]
pub struct RawRequest<'a> {
    /// `POST`, in upper case.
    pub method: &'a str,
    /// The request target as received: path and query.
    pub url: &'a str,
    /// The host that the request was sent to; a source's `url.public_base` takes precedence.
    pub host: &'a str,
    /// The headers.
    pub headers: &'a HeaderMap,
    /// The body's raw bytes.
    pub body: &'a [u8],
}

/// The result for an authentic request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Verification {
    /// The id of the matching secret; `None` with `scheme: none`.
    pub key_id: Option<Arc<str>>,
    /// The time of the signature in milliseconds since the Unix epoch, if the sender states it.
    pub timestamp: Option<i64>,
}

/// Verifies the requests of one source.
#[derive(Debug)]
pub struct Verifier {
    plan: VerifyPlan,
    /// The plan for the other spelling of a signed address. Twilio signs it with or without the default port.
    respelled: Option<Box<VerifyPlan>>,
    keys: Vec<SourceKey>,
    published: PublishedKeys,
}

impl VerifyRule {
    /// Creates a description with defaults for everything but the scheme and the signed content.
    pub fn new(scheme: VerifyScheme, signed: Option<&str>) -> Self {
        Self {
            scheme,
            algorithm: Algorithm::default(),
            secret_encoding: SecretEncoding::default(),
            strip_prefix: None,
            private_prefix: None,
            prehashed: false,
            claims: std::collections::BTreeMap::new(),
            published: None,
            signature: Signature::default(),
            signed: signed.map(str::to_owned),
            timestamp: None,
            url: UrlRule::default(),
            expect: std::collections::BTreeMap::new(),
            allow_unsigned: false,
        }
    }

    /// Returns every mistake except those of the secrets.
    pub fn find_mistakes(&self) -> Vec<String> {
        let mut mistakes = Vec::new();
        let _ = VerifyPlan::compile(self, &mut mistakes);
        mistakes
    }

    /// Returns true if the scheme requires a secret.
    pub fn needs_secret(&self) -> bool {
        self.scheme != VerifyScheme::None
    }
}

impl Verifier {
    /// Compiles a description and prepares its keys.
    ///
    /// # Errors
    /// Lists every mistake with its key and the fix, never a secret.
    #[expect(
        clippy::needless_pass_by_value,
        reason = "secrets are handed over, so that no other copy lives on"
    )]
    pub fn compile(verify: &VerifyRule, secrets: Vec<Secret>) -> Result<Self, Vec<String>> {
        let mut mistakes = Vec::new();
        let plan = VerifyPlan::compile(verify, &mut mistakes);
        let keys = SourceKey::compile(verify, &secrets, KeyPurpose::Verify, &mut mistakes);
        let published = PublishedKeys::default();
        let template = plan.template.as_ref().and_then(template::SignedTemplate::toggle_default_port);
        let respelled =
            template.map(|template| Box::new(VerifyPlan { template: Some(template), ..plan.clone() }));
        if mistakes.is_empty() { Ok(Self { plan, respelled, keys, published }) } else { Err(mistakes) }
    }

    /// Authenticates `request` at `now_ms` (milliseconds since the Unix epoch).
    ///
    /// # Errors
    /// The first step that failed. Give every failure the same answer over HTTP.
    pub fn verify(&self, request: &RawRequest<'_>, now_ms: i64) -> Result<Verification, VerifyError> {
        self.run_steps(request, now_ms, &mut Trace::off())
    }

    /// Returns an authentic body with `"***"` in place of each token; `None` if its tokens are elsewhere.
    pub(crate) fn remove_tokens(&self, body: &[u8]) -> Option<Vec<u8>> {
        let SignaturePlace::Json(place) = &self.plan.place else { return None };
        let json = pointer::parse(body).ok()?;
        let items = match &self.plan.each {
            Some(lists) => {
                lists.find_elements(json).ok()?.into_iter().filter_map(|(_, item)| item.ok()).collect()
            }
            None => vec![json],
        };
        let (mut clean, mut from) = (Vec::with_capacity(body.len()), 0);
        for token in items.into_iter().filter_map(|item| place.find(item).ok()) {
            // The token is a slice of the body, so the difference of their addresses is its offset.
            let start = token.get().as_ptr().addr() - body.as_ptr().addr();
            clean.extend(&body[from..start]);
            clean.extend(b"\"***\"");
            from = start + token.get().len();
        }
        clean.extend(&body[from..]);
        Some(clean)
    }

    /// Returns the request that fetches a key which [`Verifier::verify`] lacks.
    ///
    /// # Errors
    /// Too many keys were asked for in this minute, or no secret is valid.
    pub fn build_key_request(&self, address: &KeyAddress, now_ms: i64) -> Result<KeyRequest, VerifyError> {
        use secrecy::ExposeSecret as _;
        // Strangers who use up the limit must not keep us from renewing a real key.
        if !self.published.was_loaded(address) && !self.published.may_ask(now_ms) {
            return Err(VerifyError::KeyUnavailable(
                "too many keys were asked for in this minute".to_owned(),
            ));
        }
        let ask = self.plan.published.as_ref().map_or(&[][..], |published| &published.ask);
        if ask.is_empty() {
            return Ok(KeyRequest { url: address.url.clone(), body: None });
        }
        let KeyMaterial::Credential(credential) = &self.current_key(now_ms)?.material else {
            return Err(VerifyError::NoSecretValid);
        };
        let (user, password) = credential.expose_secret().split_once(':').unwrap_or_default();
        let fields = ask.iter().map(|(name, field)| {
            let value = match field {
                KeyRequestField::User => user,
                KeyRequestField::Password => password,
                KeyRequestField::KeyId => address.key_id.as_deref().unwrap_or_default(),
            };
            (name.clone(), value.into())
        });
        let body = serde_json::Value::Object(fields.collect()).to_string();
        Ok(KeyRequest { url: address.url.clone(), body: Some(body.into()) })
    }

    /// Returns true if a key is known, or known not to be available.
    pub(crate) fn has_key_result(&self, address: &KeyAddress, now_ms: i64) -> bool {
        !matches!(self.published.find(address.clone(), now_ms), Err(VerifyError::KeyNotLoaded(_)))
    }

    /// Takes the answer to a [`Verifier::build_key_request`], or why there is none. Both are remembered for a time.
    pub fn store_key_result(&self, address: KeyAddress, answer: Result<&[u8], String>, now_ms: i64) {
        let key = answer.and_then(|answer| {
            let key = match &address.key_id {
                Some(id) => PublicKey::read_web_key(answer, id, now_ms),
                None => {
                    PublicKey::read(&String::from_utf8_lossy(answer), self.plan.scheme, self.plan.algorithm)
                }
            };
            key.map_err(|why| format!("what the sender answered {why}"))
        });
        self.published.remember(address, key, now_ms);
    }

    /// Returns the answer to a challenge of Standard Webhooks, made with the newest secret. It is worth nothing as a signature.
    pub(crate) fn answer_challenge(&self, challenge: &str, now_ms: i64) -> Option<String> {
        self.current_key(now_ms).ok()?.answer_challenge(challenge)
    }

    /// Returns the first valid key: the newest.
    fn current_key(&self, now: i64) -> Result<&SourceKey, VerifyError> {
        self.keys.iter().find(|key| key.is_valid(now)).ok_or(VerifyError::NoSecretValid)
    }

    /// Returns every step up to the one that failed, for a person who investigates. Contains no secret and no computed signature.
    pub fn explain(&self, request: &RawRequest<'_>, now_ms: i64) -> Vec<VerifyStep> {
        explain::explain(self, request, now_ms)
    }

    /// Runs the steps of the verification and reports each to `trace`. If each item of a list is signed by itself, all must be authentic.
    fn run_steps(
        &self,
        request: &RawRequest<'_>,
        now: i64,
        trace: &mut Trace<'_>,
    ) -> Result<Verification, VerifyError> {
        let Some(lists) = &self.plan.each else { return self.verify_one(request, now, trace) };
        let missing = || VerifyError::MissingValue(lists.to_string());
        let json = pointer::parse(request.body).map_err(|_not_json| missing())?;
        let items = lists.find_elements(json).map_err(|_miss| missing())?;
        if self.plan.scheme.is_asymmetric() && items.len() > PUBLIC_KEY_SIGNATURES_MAX {
            return Err(VerifyError::TooManySignatures(PUBLIC_KEY_SIGNATURES_MAX));
        }
        let mut verified = None;
        for (_, item) in items {
            let body = item.map_err(|_miss| missing())?.get().as_bytes();
            verified = Some(self.verify_one(&RawRequest { body, ..*request }, now, trace)?);
        }
        verified.ok_or_else(missing)
    }

    fn verify_one(
        &self,
        request: &RawRequest<'_>,
        now: i64,
        trace: &mut Trace<'_>,
    ) -> Result<Verification, VerifyError> {
        if self.plan.scheme == VerifyScheme::None {
            trace.record("match", || "nothing is checked: `scheme: none`".to_owned());
            return Ok(Verification { key_id: None, timestamp: None });
        }
        if self.plan.scheme == VerifyScheme::Jwt {
            return token::check(self, request, now, trace);
        }
        self.plan.check_headers(request)?;
        let count = self.count_signatures(request);
        trace.record_unless_failed("headers", &count, || "what is needed is there, and once".to_owned());
        let count = count?;
        trace.record("signature", || format!("{count} can be read"));
        let signed_at = self.plan.read_timestamp(request)?;
        if let (Some((text, at)), Some(when)) = (signed_at, &self.plan.when) {
            trace.record("timestamp", || format!("{text:?} can be read"));
            when.check(at, now)?;
            trace.record("freshness", || "near enough to now".to_owned());
        }
        if !self.keys.iter().any(|key| key.is_valid(now)) {
            return Err(VerifyError::NoSecretValid);
        }
        let ts = signed_at.map_or("", |(text, _)| text);
        let published = self.find_published(request, now)?;
        let key = self.find_key(&|key| key.is_valid(now), request, ts, published.as_deref());
        trace.record_unless_failed("secrets", &key, || "at least one is valid now".to_owned());
        let key = key?;
        trace.record("match", || format!("with the secret {:?}", key.id));
        Ok(Verification { key_id: Some(Arc::clone(&key.id)), timestamp: signed_at.map(|(_, at)| at) })
    }

    /// Returns the sender's published key, if it publishes one.
    fn find_published(
        &self,
        request: &RawRequest<'_>,
        now: i64,
    ) -> Result<Option<Arc<PublicKey>>, VerifyError> {
        let Some(publication) = &self.plan.published else { return Ok(None) };
        let address = KeyAddress { url: publication.find_address(request)?, key_id: None };
        self.published.find(address, now).map(Some)
    }

    /// Returns the number of readable signatures, at least one.
    fn count_signatures(&self, request: &RawRequest<'_>) -> Result<usize, VerifyError> {
        let max = if self.plan.scheme.is_asymmetric() { PUBLIC_KEY_SIGNATURES_MAX } else { SIGNATURES_MAX };
        let (mut seen, mut readable) = (0_usize, 0);
        self.for_each_signature(request, &mut |candidate| {
            seen += 1;
            readable += usize::from(self.is_readable(candidate));
        })?;
        match (seen, readable) {
            _ if seen > max => Err(VerifyError::TooManySignatures(max)),
            (0, _) => Err(VerifyError::MalformedSignature(
                "none is there in the form this source describes".to_owned(),
            )),
            (_, 0) => Err(VerifyError::MalformedSignature(match self.plan.length() {
                Some(length) => format!("none is {length} bytes as {:?}", self.plan.encoding).to_lowercase(),
                None => "the credential is empty or not encoded as it should be".to_owned(),
            })),
            _ => Ok(readable),
        }
    }

    /// Calls `each` with every signature of the request.
    fn for_each_signature(
        &self,
        request: &RawRequest<'_>,
        each: &mut dyn FnMut(SignatureCandidate<'_>),
    ) -> Result<(), VerifyError> {
        self.plan.place.for_each_value(request, &mut |value| {
            for_each_candidate(&self.plan.parse, self.plan.algorithm, value, &mut |candidate| {
                each(candidate);
            });
            Ok(())
        })
    }

    fn is_readable(&self, candidate: SignatureCandidate<'_>) -> bool {
        match (self.plan.length(), self.plan.scheme) {
            (Some(length), _) => decode(candidate.text, self.plan.encoding, length, &mut [0; 72]).is_some(),
            (None, VerifyScheme::Basic) => {
                STANDARD.decode(candidate.text).is_ok_and(|text| text.contains(&b':'))
            }
            (None, VerifyScheme::Rsa | VerifyScheme::Ecdsa) => {
                decode_any(candidate.text, self.plan.encoding).is_some()
            }
            (None, _) => !candidate.text.is_empty(),
        }
    }

    /// Returns the first `usable` key that matches a signature. Always tries every signature with every key.
    fn find_key(
        &self,
        usable: &dyn Fn(&SourceKey) -> bool,
        request: &RawRequest<'_>,
        ts: &str,
        published: Option<&PublicKey>,
    ) -> Result<&SourceKey, VerifyError> {
        match (self.find_key_by(&self.plan, usable, request, ts, published), &self.respelled) {
            (Err(VerifyError::NoMatch), Some(plan)) => self.find_key_by(plan, usable, request, ts, published),
            (found, _) => found,
        }
    }

    fn find_key_by(
        &self,
        plan: &VerifyPlan,
        usable: &dyn Fn(&SourceKey) -> bool,
        request: &RawRequest<'_>,
        ts: &str,
        published: Option<&PublicKey>,
    ) -> Result<&SourceKey, VerifyError> {
        let is_asymmetric = plan.scheme.is_asymmetric();
        let mut found = None;
        let (mut named, mut unknown) = (false, None);
        for key in self.keys.iter().filter(|key| usable(key)) {
            let content = if is_asymmetric { plan.build_content(key, request, ts) } else { Vec::new() };
            let expected = plan.hash(key, request, ts);
            let expected = expected.as_ref().map_or(&[][..], |output| output.as_bytes());
            let mut fits = Choice::from(0);
            self.for_each_signature(request, &mut |candidate| {
                if candidate.key_id.is_some_and(|id| id != &*key.id) {
                    unknown = unknown.take().or_else(|| candidate.key_id.map(|id| shorten(id).to_owned()));
                    return;
                }
                named = true;
                fits |= match (published, &key.material) {
                    (Some(public), _) | (None, KeyMaterial::Known(public)) => {
                        self.matches_public(public, &content, candidate)
                    }
                    _ => self.matches_key(key, expected, &content, candidate),
                };
            })?;
            if fits.into() && found.is_none() {
                found = Some(key);
            }
        }
        found.ok_or(match unknown {
            Some(id) if !named => VerifyError::UnknownKey(id),
            _ => VerifyError::NoMatch,
        })
    }

    /// Verifies one signature of the sender's RSA or ECDSA key.
    fn matches_public(
        &self,
        public: &PublicKey,
        content: &[u8],
        candidate: SignatureCandidate<'_>,
    ) -> Choice {
        let signature = decode_any(candidate.text, self.plan.encoding);
        Choice::from(u8::from(signature.is_some_and(|signature| public.verifies(content, &signature))))
    }

    /// Compares one signature with one key.
    fn matches_key(
        &self,
        key: &SourceKey,
        expected: &[u8],
        content: &[u8],
        candidate: SignatureCandidate<'_>,
    ) -> Choice {
        let mut buffer: Buffer = [0; 72];
        let length = self.plan.length().unwrap_or_default();
        let bytes = decode(candidate.text, self.plan.encoding, length, &mut buffer);
        match (&key.material, bytes) {
            (KeyMaterial::Mac(_) | KeyMaterial::Digest(_), Some(bytes)) => bytes.ct_eq(expected),
            (KeyMaterial::Public(public), Some(bytes)) => {
                let signature = ed25519_dalek::Signature::from_slice(bytes);
                let fits = signature.is_ok_and(|signature| public.verify_strict(content, &signature).is_ok());
                Choice::from(u8::from(fits))
            }
            (KeyMaterial::Token(token), _) => {
                let hash = match self.plan.scheme {
                    VerifyScheme::Basic => {
                        Sha256::digest(STANDARD.decode(candidate.text).unwrap_or_default())
                    }
                    _ => Sha256::digest(candidate.text),
                };
                hash.as_slice().ct_eq(token)
            }
            _ => Choice::from(0),
        }
    }
}

/// Returns the value of a header that must be present exactly once.
fn single_header<'r>(headers: &'r HeaderMap, name: &HeaderName) -> Result<&'r HeaderValue, VerifyError> {
    let mut values = headers.get_all(name).iter();
    match (values.next(), values.next()) {
        (Some(value), None) => Ok(value),
        (None, _) => Err(VerifyError::MissingHeader(name.to_string())),
        (Some(_), Some(_)) => Err(VerifyError::RepeatedHeader(name.to_string())),
    }
}

/// Shortens a text from an unknown sender, for messages.
fn shorten(text: &str) -> &str {
    text.char_indices().nth(64).map_or(text, |(at, _)| &text[..at])
}
