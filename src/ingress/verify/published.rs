//! Public keys that senders publish at an address of theirs.
//!
//! A verifier makes no calls: it says which key it lacks ([`KeyAddress`]), and is given the answer. Strangers can make it ask for keys that
//! do not exist, so only allowed addresses are asked, a number of times a minute, and failures are remembered too.
//!
//! Since the verifier leaves the calls to others, every kind of signature can be tested without a network.

use std::num::NonZeroUsize;
use std::sync::Arc;

use http::header::HeaderName;
use lru::LruCache;
use parking_lot::{Mutex, MutexGuard};
use secrecy::SecretString;

use super::description::{KeyRequestField, PublicationRule};
use super::public_key::PublicKey;
use super::{RawRequest, VerifyError, shorten};
use crate::identify::pointer::{self, Pointer};

/// The time for which a fetched key is cached, in milliseconds.
const KEPT_MS: i64 = 24 * 3_600_000;

/// The wait before a failed fetch of a key is repeated, in milliseconds.
const FAILED_MS: i64 = 60_000;

/// Maximum number of keys that are remembered. Senders have a handful.
const KEYS_MAX: NonZeroUsize = NonZeroUsize::new(64).expect("it is not zero");

/// Maximum number of keys that are asked for in a minute.
const ASKED_MAX: u32 = 30;

/// Maximum length of an address, in bytes.
const ADDRESS_MAX: usize = 2_048;

/// The address of a key, with its id if the address has several.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct KeyAddress {
    /// The address.
    pub url: String,
    /// The id that the sender gives the key.
    pub key_id: Option<String>,
}

/// A request for a public key, or another one to an allowed address of a sender.
#[derive(Debug, Clone)]
pub struct KeyRequest {
    /// The address, always with `https`.
    pub url: String,
    /// JSON to send with POST; `None` for GET.
    pub body: Option<SecretString>,
}

/// A compiled `published:` section.
#[derive(Debug, Clone)]
pub(crate) struct Publication {
    place: AddressPlace,
    allowed: Vec<AllowedAddress>,
    pub(super) ask: Vec<(String, KeyRequestField)>,
}

#[derive(Debug, Clone)]
enum AddressPlace {
    Header(HeaderName),
    Json(Pointer),
    Fixed(String),
}

impl Publication {
    pub(super) fn compile(rule: &PublicationRule, mistakes: &mut Vec<String>) -> Option<Self> {
        let mut wrong =
            |key: &str, mistake: String| mistakes.push(format!("`verify.published.{key}`: {mistake}"));
        let place = match rule.address.split_once(':') {
            Some(("header", name)) => name.parse().ok().map(AddressPlace::Header),
            Some(("json", pointer)) => pointer.parse().ok().map(AddressPlace::Json),
            Some(("https", _)) => Some(AddressPlace::Fixed(rule.address.clone())),
            _ => None,
        };
        if place.is_none() {
            wrong(
                "address",
                format!(
                    "{:?} is not known: write header:NAME, json:/POINTER or an address with https",
                    rule.address
                ),
            );
        }
        if rule.allowed.is_empty() && !matches!(place, Some(AddressPlace::Fixed(_))) {
            wrong("allowed", "is missing, so anyone could name a key of their own: list the sender's addresses, e.g. https://api.vendor.example/keys/".to_owned());
        }
        let mut allowed = Vec::new();
        for text in &rule.allowed {
            match AllowedAddress::compile(text) {
                Ok(address) => allowed.push(address),
                Err(mistake) => wrong("allowed", mistake),
            }
        }
        Some(Self { place: place?, allowed, ask: rule.ask.clone().into_iter().collect() })
    }

    /// Returns the address that a request names.
    pub(super) fn find_address(&self, request: &RawRequest<'_>) -> Result<String, VerifyError> {
        let url = match &self.place {
            AddressPlace::Fixed(url) => return Ok(url.clone()),
            AddressPlace::Header(name) => {
                let value = super::single_header(request.headers, name)?;
                value.to_str().map_err(|_opaque| VerifyError::ForeignAddress(String::new()))?.to_owned()
            }
            AddressPlace::Json(pointer) => {
                let json = pointer::parse(request.body).ok();
                let found = json.and_then(|json| pointer.find_scalar(json).ok());
                found.ok_or_else(|| VerifyError::MissingValue(pointer.to_string()))?.into_text()
            }
        };
        if !self.allowed.iter().any(|allowed| allowed.covers(&url)) {
            return Err(VerifyError::ForeignAddress(shorten(&url).to_owned()));
        }
        Ok(url)
    }
}

/// The beginning of the addresses that may be called: `https://`, a host, and the beginning of a path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct AllowedAddress {
    host: Vec<String>,
    path: String,
}

impl AllowedAddress {
    /// Compiles e.g. `https://sns.*.amazonaws.com/`. The error completes a sentence that begins with the setting's name.
    pub(crate) fn compile(text: &str) -> Result<Self, String> {
        let wrong = || {
            format!(
                "{text:?} is not the beginning of an address: write e.g. https://api.vendor.example/keys/"
            )
        };
        let (host, path) =
            text.strip_prefix("https://").and_then(|rest| rest.split_once('/')).ok_or_else(wrong)?;
        let parts: Vec<String> = host.split('.').map(str::to_owned).collect();
        let is_name = |part: &String| {
            !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
        };
        // The last two parts are the owner's name.
        let is_fixed = parts.iter().rev().take(2).all(is_name) && parts.len() >= 2;
        if !is_fixed || !parts.iter().all(|part| part == "*" || is_name(part)) {
            return Err(wrong());
        }
        Ok(Self { host: parts, path: format!("/{path}") })
    }

    /// Returns true if `url` begins like this. Refuses whatever two readers of addresses could understand differently.
    pub(crate) fn covers(&self, url: &str) -> bool {
        let Some((host, path)) =
            url.strip_prefix("https://").and_then(|rest| rest.find('/').map(|at| rest.split_at(at)))
        else {
            return false;
        };
        let steps = path.split(['?', '#']).next().unwrap_or_default();
        let is_plain = url.len() <= ADDRESS_MAX
            && url.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'\\')
            && !steps.contains('%')
            && !steps.contains("..");
        let parts: Vec<&str> = host.split('.').collect();
        let fits = |(own, part): (&String, &&str)| {
            if own == "*" { is_region(part) } else { own.eq_ignore_ascii_case(part) }
        };
        is_plain
            && parts.len() == self.host.len()
            && self.host.iter().zip(&parts).all(fits)
            && path.starts_with(&self.path)
    }
}

/// Returns true for e.g. `eu-west-1`. The first word has letters only: `sns.s3-us-west-2.amazonaws.com` is not Amazon's notification service but
/// somebody's bucket with the name `sns`.
fn is_region(part: &str) -> bool {
    let mut words = part.split('-');
    words.next().is_some_and(|word| !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_lowercase()))
        && words.all(|word| {
            !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit())
        })
}

/// The published keys that a verifier knows.
#[derive(Debug)]
pub(super) struct PublishedKeys(Mutex<PublicKeyCache>);

#[derive(Debug)]
struct PublicKeyCache {
    /// Each with the time until which it counts.
    keys: LruCache<KeyAddress, (Arc<PublicKey>, i64)>,
    /// The errors of failed fetches. Kept apart from the keys, so that unauthenticated requests cannot evict those.
    failures: LruCache<KeyAddress, (String, i64)>,
    minute: i64,
    asked: u32,
}

impl Default for PublishedKeys {
    fn default() -> Self {
        Self(Mutex::new(PublicKeyCache {
            keys: LruCache::new(KEYS_MAX),
            failures: LruCache::new(KEYS_MAX),
            minute: 0,
            asked: 0,
        }))
    }
}

impl PublishedKeys {
    fn lock(&self) -> MutexGuard<'_, PublicKeyCache> {
        self.0.lock()
    }

    /// Returns a key that is known at `now`.
    pub(super) fn find(&self, address: KeyAddress, now: i64) -> Result<Arc<PublicKey>, VerifyError> {
        let mut known = self.lock();
        if let Some((key, _)) = known.keys.get(&address).filter(|(_, until)| now < *until) {
            return Ok(key.clone());
        }
        match known.failures.get(&address) {
            Some((why, until)) if now < *until => Err(VerifyError::KeyUnavailable(why.clone())),
            _ => Err(VerifyError::KeyNotLoaded(address)),
        }
    }

    /// Returns true if the sender has given this key before, even if it has expired.
    pub(super) fn was_loaded(&self, address: &KeyAddress) -> bool {
        self.lock().keys.contains(address)
    }

    /// Counts a request for a key; false if there were too many in this minute.
    pub(super) fn may_ask(&self, now: i64) -> bool {
        let mut known = self.lock();
        let minute = now.div_euclid(60_000);
        if known.minute != minute {
            (known.minute, known.asked) = (minute, 0);
        }
        known.asked += 1;
        known.asked <= ASKED_MAX
    }

    pub(super) fn remember(&self, address: KeyAddress, key: Result<PublicKey, String>, now: i64) {
        match key {
            Ok(key) => drop(self.lock().keys.put(address, (Arc::new(key), now + KEPT_MS))),
            Err(why) => drop(self.lock().failures.put(address, (why, now + FAILED_MS))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_addresses_of_the_sender_are_asked() {
        let sns = AllowedAddress::compile("https://sns.*.amazonaws.com/").unwrap();
        assert!(sns.covers("https://sns.eu-west-1.amazonaws.com/SimpleNotificationService-1.pem"));
        assert!(sns.covers(
            "https://sns.us-gov-west-1.amazonaws.com/?Action=ConfirmSubscription&TopicArn=arn%3Aaws&Token=1"
        ));
        let paypal = AllowedAddress::compile("https://api.paypal.com/v1/notifications/certs/").unwrap();
        assert!(paypal.covers("https://api.paypal.com/v1/notifications/certs/CERT-1"));
        for foreign in [
            "http://sns.eu-west-1.amazonaws.com/a.pem",
            "https://sns.s3.amazonaws.com/a.pem",
            "https://sns.s3-us-west-2.amazonaws.com/a.pem",
            "https://sns.eu-west-1.amazonaws.com.evil.example/a.pem",
            "https://sns.eu-west-1.amazonaws.com:444/a.pem",
            "https://sns.eu-west-1.amazonaws.com@evil.example/a.pem",
            "https://evil.example\\.sns.eu-west-1.amazonaws.com/a.pem",
            "https://evil.example/sns.eu-west-1.amazonaws.com/a.pem",
            "https://evil.example?sns.eu-west-1.amazonaws.com/a.pem",
            "https://api.paypal.com/v1/notifications/certs/../../oauth",
            "https://api.paypal.com/v1/notifications/certs/%2e%2e/x",
            "https://api.paypal.com/v1/notifications",
            "https://api.paypal.com",
            "",
        ] {
            assert!(!sns.covers(foreign) && !paypal.covers(foreign), "{foreign}");
        }
        for wrong in [
            "http://a.example/",
            "https://a.example",
            "https://*/",
            "https://a.*/",
            "https://*.example/",
            "https://a..example/",
        ] {
            assert!(AllowedAddress::compile(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn keys_and_failures_are_remembered_for_a_time_and_questions_are_counted() {
        let keys = PublishedKeys::default();
        let at = |id: &str| KeyAddress { url: "https://a.example/".into(), key_id: Some(id.into()) };
        assert_eq!(keys.find(at("a"), 0).unwrap_err(), VerifyError::KeyNotLoaded(at("a")));
        keys.remember(at("a"), Err("no answer".into()), 0);
        assert_eq!(
            keys.find(at("a"), FAILED_MS - 1).unwrap_err(),
            VerifyError::KeyUnavailable("no answer".into())
        );
        assert_eq!(keys.find(at("a"), FAILED_MS).unwrap_err(), VerifyError::KeyNotLoaded(at("a")));
        assert_eq!((0..100).filter(|_| keys.may_ask(1)).count(), ASKED_MAX as usize);
        assert!(keys.may_ask(60_000));
    }
}
