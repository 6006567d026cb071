//! Finds, decodes and encodes the signatures of a request.

use std::borrow::Cow;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE, URL_SAFE_NO_PAD};
use http::header::HeaderName;

use super::description::{Algorithm, Encoding, Segment, SignatureFormat};
use super::{RawRequest, VerifyError};
use crate::identify::pointer::{self, Pointer as JsonPointer};

/// A buffer for the longest signature (64 bytes) and the bytes that a decoder may write past it.
pub(super) type Buffer = [u8; 72];

/// The place of the signature.
#[derive(Debug, Clone)]
pub(crate) enum SignaturePlace {
    /// In one of these headers.
    Headers(Vec<Pattern>),
    /// In `Authorization` or a similar header, after the name of the scheme.
    Authorization(HeaderName, &'static str),
    /// In a query parameter.
    Query(String),
    /// In the JSON body.
    Json(JsonPointer),
    /// There is no signature.
    Nowhere,
}

/// A header name, or a prefix of header names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Pattern {
    /// This header.
    Exact(HeaderName),
    /// All headers with this prefix, in lower case.
    Starting(String),
}

impl Pattern {
    pub(super) fn compile(text: &str) -> Result<Self, String> {
        let (name, starting) = text.strip_suffix('*').map_or((text, false), |name| (name, true));
        let name = name.parse::<HeaderName>().map_err(|_invalid| {
            format!(
                "`verify.signature.headers`: {text:?} is not a header's name, with or without a * at its end"
            )
        })?;
        Ok(if starting { Self::Starting(name.as_str().to_owned()) } else { Self::Exact(name) })
    }

    fn matches(&self, name: &HeaderName) -> bool {
        match self {
            Self::Exact(exact) => exact == name,
            Self::Starting(start) => name.as_str().starts_with(start),
        }
    }
}

impl std::fmt::Display for Pattern {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Exact(name) => f.write_str(name.as_str()),
            Self::Starting(start) => write!(f, "{start}*"),
        }
    }
}

impl SignaturePlace {
    /// Calls `each` with every value found there.
    ///
    /// # Errors
    /// Nothing is found, or a header is repeated.
    pub(super) fn for_each_value(
        &self,
        request: &RawRequest<'_>,
        each: &mut dyn FnMut(&str) -> Result<(), VerifyError>,
    ) -> Result<(), VerifyError> {
        let headers = request.headers;
        match self {
            Self::Nowhere => Ok(()),
            Self::Query(name) => each(&query_value(request.url, name)?),
            Self::Json(place) => {
                let found = pointer::parse(request.body).ok().and_then(|json| place.find_scalar(json).ok());
                each(&found.ok_or_else(|| VerifyError::MissingValue(place.to_string()))?.into_text())
            }
            Self::Authorization(name, scheme) => {
                let value = header_text(name, super::single_header(headers, name)?)?;
                let (word, credential) = value.split_once(' ').unwrap_or((value, ""));
                if !word.eq_ignore_ascii_case(scheme) {
                    return Err(VerifyError::MalformedSignature(format!(
                        "{name} does not begin with {scheme}"
                    )));
                }
                each(credential.trim_ascii())
            }
            Self::Headers(patterns) => {
                let mut found = false;
                for name in headers.keys().filter(|name| patterns.iter().any(|pattern| pattern.matches(name)))
                {
                    each(header_text(name, super::single_header(headers, name)?)?)?;
                    found = true;
                }
                if found { Ok(()) } else { Err(VerifyError::MissingHeader(self.first_header_name())) }
            }
        }
    }

    /// Returns the name of the first header, for messages.
    fn first_header_name(&self) -> String {
        match self {
            Self::Headers(patterns) => patterns.first().map_or_default(ToString::to_string),
            Self::Authorization(name, _) => name.to_string(),
            Self::Query(name) => name.clone(),
            Self::Json(place) => place.to_string(),
            Self::Nowhere => String::new(),
        }
    }
}

/// Returns the decoded value of `name` in the query of `url`.
fn query_value<'r>(url: &'r str, name: &str) -> Result<Cow<'r, str>, VerifyError> {
    let query = url.split_once('?').map_or("", |(_, query)| query);
    let mut found = query.split('&').filter_map(|pair| pair.split_once('=')).filter(|(key, _)| *key == name);
    let (_, value) = found.next().ok_or_else(|| VerifyError::MissingQuery(name.to_owned()))?;
    if found.next().is_some() {
        return Err(VerifyError::RepeatedQuery(name.to_owned()));
    }
    percent_encoding::percent_decode_str(value)
        .decode_utf8()
        .map_err(|_utf8| VerifyError::MalformedSignature(format!("{name} in the query is not UTF-8")))
}

/// Returns a header's value as text.
fn header_text<'r>(name: &HeaderName, value: &'r http::HeaderValue) -> Result<&'r str, VerifyError> {
    let value = value.to_str().map_err(|_opaque| {
        VerifyError::MalformedSignature(format!("{name} has characters that are not visible ASCII"))
    })?;
    Ok(value.trim_ascii())
}

/// A signature as the sender wrote it.
#[derive(Debug, Clone, Copy)]
pub(super) struct SignatureCandidate<'v> {
    /// The id of the secret, if the sender names it.
    pub(super) key_id: Option<&'v str>,
    /// The signature.
    pub(super) text: &'v str,
}

/// Calls `each` with every signature in a header's `value`. Other items are skipped.
pub(super) fn for_each_candidate<'v>(
    parse: &SignatureFormat,
    algorithm: Algorithm,
    value: &'v str,
    each: &mut dyn FnMut(SignatureCandidate<'v>),
) {
    let mut plain = |text: &'v str| each(SignatureCandidate { key_id: None, text });
    match parse {
        SignatureFormat::Whole {} => plain(value),
        SignatureFormat::Prefix { prefix } => value.strip_prefix(prefix.as_str()).into_iter().for_each(plain),
        SignatureFormat::Kv { item_sep, kv_sep, pick } => value
            .split(item_sep.as_str())
            .filter_map(|item| item.trim_ascii().split_once(kv_sep.as_str()))
            .filter(|(key, _)| key == pick)
            .for_each(|(_, text)| plain(text)),
        SignatureFormat::VersionedList { item_sep, prefix } => value
            .split(item_sep.as_str())
            .filter_map(|item| item.trim_ascii().strip_prefix(prefix.as_str()))
            .for_each(plain),
        SignatureFormat::Positional { item_sep, skip } => {
            value.split(item_sep.as_str()).skip(*skip).map(str::trim_ascii).for_each(plain);
        }
        SignatureFormat::Segments { item_sep, segment_sep, segments } => value
            .split(item_sep.as_str())
            .filter_map(|item| parse_segments(item.trim_ascii(), segment_sep, segments, algorithm))
            .for_each(each),
    }
}

/// Parses an item of [`SignatureFormat::Segments`]. The last part keeps the rest of the text.
fn parse_segments<'v>(
    item: &'v str,
    sep: &str,
    segments: &[Segment],
    algorithm: Algorithm,
) -> Option<SignatureCandidate<'v>> {
    let mut candidate = SignatureCandidate { key_id: None, text: "" };
    let mut parts = item.splitn(segments.len(), sep);
    for segment in segments {
        let part = parts.next()?;
        match segment {
            Segment::KeyId => candidate.key_id = Some(part),
            Segment::Algorithm if part.eq_ignore_ascii_case(algorithm.name()) => {}
            Segment::Algorithm => return None,
            Segment::Signature => candidate.text = part,
            Segment::Ignore => {}
        }
    }
    Some(candidate)
}

/// Decodes a signature; `None` if it does not have `length` bytes.
pub(super) fn decode<'b>(
    text: &str,
    encoding: Encoding,
    length: usize,
    buffer: &'b mut Buffer,
) -> Option<&'b [u8]> {
    let count = match encoding {
        Encoding::Hex if text.len() == length * 2 => {
            hex::decode_to_slice(text, &mut buffer[..length]).ok().map(|()| length)
        }
        Encoding::Hex => None,
        Encoding::Base64 => STANDARD.decode_slice(text, buffer).ok(),
        Encoding::Base64url => URL_SAFE_NO_PAD.decode_slice(text.trim_end_matches('='), buffer).ok(),
    };
    count.filter(|count| *count == length).map(|count| &buffer[..count])
}

/// Decodes a signature whose length depends on the sender's key.
pub(super) fn decode_any(text: &str, encoding: Encoding) -> Option<Vec<u8>> {
    // The longest is that of an RSA key of 8,192 bits.
    let bytes = match encoding {
        _ if text.is_empty() || text.len() > 2_048 => None,
        Encoding::Hex => hex::decode(text).ok(),
        Encoding::Base64 => STANDARD.decode(text).ok(),
        Encoding::Base64url => URL_SAFE_NO_PAD.decode(text.trim_end_matches('=')).ok(),
    };
    bytes.filter(|bytes| !bytes.is_empty())
}

/// Encodes a signature as text.
pub(crate) fn encode(bytes: &[u8], encoding: Encoding) -> String {
    match encoding {
        Encoding::Hex => hex::encode(bytes),
        Encoding::Base64 => STANDARD.encode(bytes),
        Encoding::Base64url => URL_SAFE.encode(bytes),
    }
}

/// Reports the mistakes in a `parse:` setting.
pub(super) fn check(parse: &SignatureFormat, mistakes: &mut Vec<String>) {
    let mut filled = |key: &str, text: &str| {
        if text.is_empty() {
            mistakes.push(format!("`verify.signature.parse.{key}`: is empty"));
        }
    };
    match parse {
        SignatureFormat::Whole {} => {}
        SignatureFormat::Prefix { prefix } => filled("prefix", prefix),
        SignatureFormat::Kv { item_sep, kv_sep, pick } => {
            filled("item_sep", item_sep);
            filled("kv_sep", kv_sep);
            filled("pick", pick);
        }
        SignatureFormat::VersionedList { item_sep, prefix } => {
            filled("item_sep", item_sep);
            filled("prefix", prefix);
        }
        SignatureFormat::Positional { item_sep, .. } => filled("item_sep", item_sep),
        SignatureFormat::Segments { item_sep, segment_sep, segments } => {
            filled("item_sep", item_sep);
            filled("segment_sep", segment_sep);
            let count = |wanted| segments.iter().filter(|segment| **segment == wanted).count();
            if count(Segment::Signature) != 1 || count(Segment::KeyId) > 1 {
                mistakes.push(
                    "`verify.signature.parse.segments`: must have `signature` once and `key_id` at most once"
                        .to_owned(),
                );
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(parse: &SignatureFormat, value: &str) -> Vec<String> {
        let mut found = Vec::new();
        for_each_candidate(parse, Algorithm::Sha256, value, &mut |candidate| {
            found.push(
                candidate
                    .key_id
                    .map_or_else(|| candidate.text.to_owned(), |key| format!("{key}:{}", candidate.text)),
            );
        });
        found
    }

    #[test]
    fn every_kind_of_header_is_read() {
        let kv = SignatureFormat::Kv { item_sep: ",".into(), kv_sep: "=".into(), pick: "v1".into() };
        assert_eq!(found(&kv, "t=1,v1=aa, v1=bb==,v0=cc,junk"), ["aa", "bb=="]);
        let list = SignatureFormat::VersionedList { item_sep: " ".into(), prefix: "v1,".into() };
        assert_eq!(found(&list, "v1,aa v1a,bb v1,cc"), ["aa", "cc"]);
        let positional = SignatureFormat::Positional { item_sep: ",".into(), skip: 1 };
        assert_eq!(found(&positional, "1663103925004,aa,bb"), ["aa", "bb"]);
        let segments = SignatureFormat::Segments {
            item_sep: ",".into(),
            segment_sep: "/".into(),
            segments: vec![Segment::KeyId, Segment::Algorithm, Segment::Signature],
        };
        assert_eq!(found(&segments, "1/SHA256/a/b, 2/sha512/cc,3/SHA256"), ["1:a/b"]);
        assert_eq!(
            found(&SignatureFormat::Prefix { prefix: "sha256=".into() }, "sha1=aa"),
            Vec::<String>::new()
        );
    }

    #[test]
    fn a_signature_of_another_length_is_none() {
        let mut buffer = [0; 72];
        assert_eq!(decode("00ff", Encoding::Hex, 2, &mut buffer), Some(&[0, 255][..]));
        assert_eq!(decode("00f", Encoding::Hex, 2, &mut buffer), None);
        assert_eq!(decode("AP8=", Encoding::Base64, 2, &mut buffer), Some(&[0, 255][..]));
        assert_eq!(decode("AP8", Encoding::Base64, 2, &mut buffer), None);
        assert_eq!(decode("AP8", Encoding::Base64url, 2, &mut buffer), Some(&[0, 255][..]));
        assert_eq!(decode(&"A".repeat(400), Encoding::Base64, 32, &mut buffer), None);
        assert_eq!(
            decode(&encode(&[7; 64], Encoding::Base64), Encoding::Base64, 64, &mut buffer),
            Some(&[7; 64][..])
        );
    }
}
