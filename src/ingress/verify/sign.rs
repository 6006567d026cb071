//! Signs requests as a real sender would, from the same settings that verify them.
//!
//! Used by the load generator, the demo, `syncline webhook sign` and tests.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use ed25519_dalek::Signer as _;
use http::header::{HeaderName, InvalidHeaderValue};
use http::{HeaderMap, HeaderValue};
use secrecy::{ExposeSecret as _, SecretString};

use super::{
    KeyMaterial, KeyPurpose, Pattern, RawRequest, Secret, Segment, SignatureFormat, SignaturePlace,
    SourceKey, TimestampPlace, VerifyError, VerifyPlan, VerifyRule, VerifyScheme, encode,
};
use crate::identify::IdentifyRule;

/// Signs requests like the senders of one source.
#[derive(Debug)]
pub struct Signer {
    plan: VerifyPlan,
    keys: Vec<SourceKey>,
}

/// The headers and query parameter that a sender adds to a request.
#[derive(Debug, Clone, Default)]
pub struct SignatureParts {
    /// Headers to set. Credentials are marked sensitive, so that they do not appear in logs.
    pub headers: HeaderMap,
    /// The name and value to add to the query, for `query_token`. The value is not escaped yet.
    pub query: Option<(String, SecretString)>,
}

/// The reason why a request cannot be signed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A signed header is missing from the request or repeated. Set it first, e.g. with [`identity_headers`].
    #[error("the request cannot be signed as it is")]
    Request(#[source] VerifyError),
    /// The sender puts its signature into the body, which is not changed here. Use a request that the sender has signed.
    #[error("this sender puts its signature into the body: use a request that it has signed")]
    InBody,
    /// No secret is valid now. Add one, or check `not_before` and `not_after`.
    #[error("no secret is valid now")]
    NoSecretValid,
    /// A value is not allowed in a header, e.g. a token with a line break.
    #[error("{0} does not fit into a header: {1}")]
    Unwritable(String, #[source] InvalidHeaderValue),
}

impl Signer {
    /// Compiles the settings and prepares the keys. The first valid secret is the current one.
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
        let keys = SourceKey::compile(verify, &secrets, KeyPurpose::Sign, &mut mistakes);
        if mistakes.is_empty() { Ok(Self { plan, keys }) } else { Err(mistakes) }
    }

    /// Signs `request` at `now_ms` (milliseconds since the Unix epoch), with every valid secret where the sender's format
    /// holds several. Headers that are signed, e.g. `webhook-id`, must be set already.
    ///
    /// # Errors
    /// A signed header is missing, or no secret is valid.
    pub fn sign(&self, request: &RawRequest<'_>, now_ms: i64) -> Result<SignatureParts, Error> {
        let mut signed = SignatureParts::default();
        for (name, value) in &self.plan.expect {
            set_header(&mut signed.headers, name, value)?;
        }
        if self.plan.scheme == VerifyScheme::None {
            return Ok(signed);
        }
        if let Some(template) = &self.plan.template {
            template.check(request).map_err(Error::Request)?;
        }
        let keys: Vec<&SourceKey> = self.keys.iter().filter(|key| key.is_valid(now_ms)).collect();
        let current = keys.first().ok_or(Error::NoSecretValid)?;
        let ts = self.plan.when.as_ref().map_or_default(|when| when.write(now_ms));
        if let Some(TimestampPlace::Header(name)) = self.plan.when.as_ref().map(|when| &when.from) {
            set_header(&mut signed.headers, name, &ts)?;
        }
        let texts: Vec<(&str, String)> =
            keys.iter().map(|key| (&*key.id, self.compute_signature(key, request, &ts))).collect();
        match &self.plan.place {
            SignaturePlace::Nowhere => {}
            SignaturePlace::Json(_) => return Err(Error::InBody),
            SignaturePlace::Query(name) => {
                signed.query = Some((name.clone(), self.compute_signature(current, request, &ts).into()));
            }
            SignaturePlace::Authorization(name, word) => {
                set_header(&mut signed.headers, name, &format!("{word} {}", texts[0].1))?;
            }
            SignaturePlace::Headers(patterns) => match patterns.first() {
                Some(Pattern::Exact(name)) => {
                    set_header(&mut signed.headers, name, &self.format_header(&texts, &ts))?;
                }
                Some(Pattern::Starting(start)) => {
                    for (index, text) in texts.iter().enumerate() {
                        let name = format!("{start}{}", index + 1);
                        let name =
                            name.parse::<HeaderName>().expect("a header's name with digits behind is one");
                        set_header(
                            &mut signed.headers,
                            &name,
                            &self.format_header(std::slice::from_ref(text), &ts),
                        )?;
                    }
                }
                None => {}
            },
        }
        if self.plan.template.is_none() {
            signed.headers.values_mut().for_each(|value| value.set_sensitive(true));
        }
        Ok(signed)
    }

    /// Returns the signature, credential or token as text.
    fn compute_signature(&self, key: &SourceKey, request: &RawRequest<'_>, ts: &str) -> String {
        match (&key.material, &self.plan.template) {
            (KeyMaterial::Credential(text), _) if self.plan.scheme == VerifyScheme::Basic => {
                STANDARD.encode(text.expose_secret())
            }
            (KeyMaterial::Credential(text), _) => text.expose_secret().to_owned(),
            (KeyMaterial::Private(private), _) => {
                let signature = private.sign(&self.plan.build_content(key, request, ts));
                encode(&signature.to_bytes(), self.plan.encoding)
            }
            _ => {
                let output = self.plan.hash(key, request, ts);
                encode(output.as_ref().map_or(&[][..], |output| output.as_bytes()), self.plan.encoding)
            }
        }
    }

    /// Returns the header's value. Formats for one signature use the current secret.
    fn format_header(&self, texts: &[(&str, String)], ts: &str) -> String {
        let all = || texts.iter().map(|(_, text)| text.as_str());
        let current = all().next().unwrap_or_default();
        let from = self.plan.when.as_ref().map(|when| &when.from);
        match &self.plan.parse {
            SignatureFormat::Whole {} => current.to_owned(),
            SignatureFormat::Prefix { prefix } => format!("{prefix}{current}"),
            SignatureFormat::Kv { item_sep, kv_sep, pick } => {
                let time = match from {
                    Some(TimestampPlace::Key(key)) => Some(format!("{key}{kv_sep}{ts}")),
                    _ => None,
                };
                let items = time.into_iter().chain(all().map(|text| format!("{pick}{kv_sep}{text}")));
                items.collect::<Vec<_>>().join(item_sep)
            }
            SignatureFormat::VersionedList { item_sep, prefix } => {
                all().map(|text| format!("{prefix}{text}")).collect::<Vec<_>>().join(item_sep)
            }
            SignatureFormat::Positional { item_sep, skip } => {
                let time = |index| if from == Some(&TimestampPlace::Item(index)) { ts } else { "-" };
                (0..*skip).map(time).chain(all()).collect::<Vec<_>>().join(item_sep)
            }
            SignatureFormat::Segments { item_sep, segment_sep, segments } => {
                let item = |(id, text): &(&str, String)| {
                    let part = |segment: &Segment| match segment {
                        Segment::KeyId => (*id).to_owned(),
                        Segment::Algorithm => self.plan.algorithm.name().to_uppercase(),
                        Segment::Signature => text.clone(),
                        Segment::Ignore => "-".to_owned(),
                    };
                    segments.iter().map(part).collect::<Vec<_>>().join(segment_sep)
                };
                texts.iter().map(item).collect::<Vec<_>>().join(item_sep)
            }
        }
    }
}

/// Returns the headers in which a source expects the id and the type. The caller sets those expected in the body. Further headers of its
/// deduplication key, such as a shop's domain, are `test`.
///
/// # Errors
/// The id or type has characters that are not allowed in a header.
pub fn identity_headers(identify: &IdentifyRule, id: &str, event_type: &str) -> Result<HeaderMap, Error> {
    let mut headers = HeaderMap::new();
    let others = identify.dedupe.iter().map(|place| (place, "test"));
    let places = others.chain(identify.id.as_slice().iter().map(|place| (place, id)));
    for (place, value) in places.chain(identify.event_type.iter().map(|place| (place, event_type))) {
        if let Some(name) = place.strip_prefix("header:").and_then(|name| name.parse::<HeaderName>().ok()) {
            set_header(&mut headers, &name, value)?;
        }
    }
    Ok(headers)
}

fn set_header(headers: &mut HeaderMap, name: &HeaderName, value: &str) -> Result<(), Error> {
    let value =
        HeaderValue::from_str(value).map_err(|invalid| Error::Unwritable(name.to_string(), invalid))?;
    headers.insert(name, value);
    Ok(())
}
