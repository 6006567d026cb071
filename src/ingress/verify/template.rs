//! The signed content: a template of request fields, fed into a hash piece by piece.

use std::collections::BTreeSet;

use http::header::HeaderName;
use serde_json::value::RawValue;
use sha2::{Digest as _, Sha256};
use syncline_base::braces::{TemplatePiece, split_template};

use super::description::UrlRule;
use super::{RawRequest, VerifyError};
use crate::identify::pointer::{self, Pointer};

/// A compiled `signed:` setting, with the public address if needed.
#[derive(Debug, Clone)]
pub(crate) struct SignedTemplate {
    parts: Vec<SignedPart>,
    base: Option<PublicBaseUrl>,
    decode: String,
}

/// A piece of the signed content.
#[derive(Debug, Clone, PartialEq, Eq)]
enum SignedPart {
    Text(String),
    Body,
    Ts,
    Method,
    Url,
    Path,
    Query,
    Host,
    Header(HeaderName),
    Secret,
    KeyId,
    /// The CRC-32 of the body as a decimal number.
    Crc32,
    /// The SHA-256 of the body in hexadecimal.
    Sha256,
    /// The fields of a form, sorted: each name with its value, nothing between them.
    Form,
    /// A value of a JSON body; nothing if it is absent.
    Json(Pointer),
    /// The name and the value of a member of a JSON body, each with a line break; nothing if it is absent.
    Line(Pointer, String),
}

/// The parts of the signed content that are not in the request itself.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Inserts<'i> {
    /// The timestamp as the sender wrote it.
    pub(crate) ts: &'i str,
    /// The secret, for schemes that sign it too.
    pub(crate) secret: &'i [u8],
    /// The id of the secret.
    pub(crate) key_id: &'i str,
}

/// The public address without a trailing slash, and its host.
#[derive(Debug, Clone)]
struct PublicBaseUrl {
    text: String,
    host: String,
}

/// The available fields, for error messages.
const FIELDS: &str = "{body}, {ts}, {method}, {url}, {path}, {query}, {host}, {header:NAME}, {json:/POINTER}, {line:/NAME}, {form}, {crc32}, {sha256}, {key_id} and {secret}";

impl SignedTemplate {
    /// Compiles a template and reports every mistake.
    pub(super) fn compile(signed: &str, url: &UrlRule, mistakes: &mut Vec<String>) -> Self {
        let parts = parse_parts(signed, mistakes);
        let base = url.public_base.as_deref().and_then(|base| PublicBaseUrl::compile(base, mistakes));
        let decode = url.decode.clone().unwrap_or_default();
        if !decode.chars().all(|c| c.is_ascii_graphic()) {
            mistakes.push(
                "`verify.url.decode`: only visible ASCII characters have escapes that can be undone here; list them, e.g. \":/?@\"".to_owned(),
            );
        }
        let template = Self { parts, base, decode };
        if template.has(&SignedPart::Url) && url.public_base.is_none() {
            mistakes.push(
                "`verify.url.public_base`: is missing, but `signed` has {url}: set it to the address the sender calls, e.g. https://hooks.acme.example".to_owned(),
            );
        }
        template
    }

    /// Returns the template with the default port added to its address, or removed from it. `None` without an address, or with another port.
    pub(super) fn toggle_default_port(&self) -> Option<Self> {
        let base = self.base.as_ref().filter(|_| self.has(&SignedPart::Url))?;
        let port = if base.text.starts_with("https:") { ":443" } else { ":80" };
        let host = match base.host.strip_suffix(port) {
            Some(host) => host.to_owned(),
            None if base.host.contains(':') => return None,
            None => format!("{}{port}", base.host),
        };
        let text = base.text.replacen(&format!("//{}", base.host), &format!("//{host}"), 1);
        Some(Self { base: Some(PublicBaseUrl { text, host }), ..self.clone() })
    }

    fn has(&self, part: &SignedPart) -> bool {
        self.parts.contains(part)
    }

    /// Returns true if the content has the body or a part of it.
    pub(super) fn has_body(&self) -> bool {
        self.parts.iter().any(|part| {
            use SignedPart::{Body, Crc32, Form, Json, Line, Sha256};
            matches!(part, Body | Crc32 | Sha256 | Form | Json(_) | Line(..))
        })
    }

    pub(super) fn has_timestamp(&self) -> bool {
        self.has(&SignedPart::Ts)
    }

    pub(super) fn has_secret(&self) -> bool {
        self.has(&SignedPart::Secret)
    }

    /// Checks that every header used in the template is present exactly once.
    pub(crate) fn check(&self, request: &RawRequest<'_>) -> Result<(), VerifyError> {
        self.parts.iter().try_for_each(|part| match part {
            SignedPart::Header(name) => super::single_header(request.headers, name).map(drop),
            _ => Ok(()),
        })
    }

    /// Passes the signed content to `put` piece by piece, without copying it. Call [`SignedTemplate::check`] first.
    pub(crate) fn feed(&self, request: &RawRequest<'_>, inserts: Inserts<'_>, put: &mut dyn FnMut(&[u8])) {
        let target = path_and_query(request.url);
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        let reads_json =
            self.parts.iter().any(|part| matches!(part, SignedPart::Json(_) | SignedPart::Line(..)));
        let json = reads_json.then(|| pointer::parse(request.body).ok()).flatten();
        for part in &self.parts {
            match part {
                SignedPart::Text(text) => put(text.as_bytes()),
                SignedPart::Body => put(request.body),
                SignedPart::Ts => put(inserts.ts.as_bytes()),
                SignedPart::Method => put(request.method.as_bytes()),
                SignedPart::Url => {
                    let base = self.base.as_ref().map_or("", |base| base.text.as_str());
                    decode_escapes(base, &self.decode, put);
                    decode_escapes(target, &self.decode, put);
                }
                SignedPart::Path => put(path.as_bytes()),
                SignedPart::Query => put(query.as_bytes()),
                SignedPart::Host => {
                    put(self.base.as_ref().map_or(request.host, |base| base.host.as_str()).as_bytes());
                }
                SignedPart::Header(name) => {
                    put(request.headers.get(name).map_or(&[][..], http::HeaderValue::as_bytes));
                }
                SignedPart::Secret => put(inserts.secret),
                SignedPart::KeyId => put(inserts.key_id.as_bytes()),
                SignedPart::Crc32 => put(crc32(request.body).to_string().as_bytes()),
                SignedPart::Sha256 => put(hex::encode(Sha256::digest(request.body)).as_bytes()),
                SignedPart::Form => feed_form(request.body, put),
                SignedPart::Json(pointer) => {
                    put(json.and_then(|json| read_scalar(pointer, json)).unwrap_or_default().as_bytes());
                }
                SignedPart::Line(pointer, name) => {
                    if let Some(text) = json.and_then(|json| read_scalar(pointer, json)) {
                        for piece in [name, "\n", &text, "\n"] {
                            put(piece.as_bytes());
                        }
                    }
                }
            }
        }
    }

    /// Returns the signed content in one piece, for signatures that need it.
    pub(crate) fn build_content(&self, request: &RawRequest<'_>, inserts: Inserts<'_>) -> Vec<u8> {
        let mut content = Vec::with_capacity(request.body.len() + 128);
        self.feed(request, inserts, &mut |piece| content.extend_from_slice(piece));
        content
    }
}

/// Returns a text, number or boolean of a JSON body as the sender wrote it.
fn read_scalar(pointer: &Pointer, json: &RawValue) -> Option<String> {
    pointer
        .find_scalar(json)
        .ok()
        .map(pointer::Scalar::into_text)
        .or_else(|| pointer.find_boolean(json).map(str::to_owned))
}

/// Passes the fields of a form to `put`, sorted by name and value. Equal ones count once.
fn feed_form(body: &[u8], put: &mut dyn FnMut(&[u8])) {
    let fields = body.trim_ascii().split(|byte| *byte == b'&').filter(|field| !field.is_empty());
    let decode = |part: &[u8]| {
        let spaced: Vec<u8> = part.iter().map(|byte| if *byte == b'+' { b' ' } else { *byte }).collect();
        percent_encoding::percent_decode(&spaced).collect::<Vec<u8>>()
    };
    let sorted: BTreeSet<(Vec<u8>, Vec<u8>)> = fields
        .map(|field| {
            let equals = field.iter().position(|byte| *byte == b'=').unwrap_or(field.len());
            (decode(&field[..equals]), decode(field.get(equals + 1..).unwrap_or_default()))
        })
        .collect();
    for (name, value) in &sorted {
        put(name);
        put(value);
    }
}

/// Returns the CRC-32 of `bytes` (ISO 3309).
fn crc32(bytes: &[u8]) -> u32 {
    let mut crc = flate2::Crc::new();
    crc.update(bytes);
    crc.sum()
}

impl PublicBaseUrl {
    fn compile(base: &str, mistakes: &mut Vec<String>) -> Option<Self> {
        let uri = base.parse::<http::Uri>().ok().filter(|uri| {
            matches!(uri.scheme_str(), Some("https" | "http")) && uri.query().is_none() && !base.contains('#')
        });
        let Some(host) = uri.as_ref().and_then(|uri| uri.authority()) else {
            mistakes.push(format!(
                "`verify.url.public_base`: {base:?} is not an address without query: write e.g. https://hooks.acme.example"
            ));
            return None;
        };
        Some(Self { text: base.trim_end_matches('/').to_owned(), host: host.to_string() })
    }
}

/// Parses a template.
fn parse_parts(signed: &str, mistakes: &mut Vec<String>) -> Vec<SignedPart> {
    let Some(pieces) = split_template(signed) else {
        mistakes.push(format!(
            "`verify.signed`: a brace in {signed:?} has no partner: write {{{{ or }}}} for a brace"
        ));
        return Vec::new();
    };
    let parts = pieces.into_iter().filter_map(|piece| match piece {
        TemplatePiece::Text(text) => Some(SignedPart::Text(text)),
        TemplatePiece::Field(name) => parse_part(name).map_err(|mistake| mistakes.push(mistake)).ok(),
    });
    parts.collect()
}

/// Parses the name of a field.
fn parse_part(name: &str) -> Result<SignedPart, String> {
    Ok(match name {
        "body" => SignedPart::Body,
        "ts" => SignedPart::Ts,
        "method" => SignedPart::Method,
        "url" => SignedPart::Url,
        "path" => SignedPart::Path,
        "query" => SignedPart::Query,
        "host" => SignedPart::Host,
        "secret" => SignedPart::Secret,
        "key_id" => SignedPart::KeyId,
        "crc32" => SignedPart::Crc32,
        "sha256" => SignedPart::Sha256,
        "form" => SignedPart::Form,
        "id" => return Err("`verify.signed`: {id} is not known here: write {header:NAME} with the header that carries the id".to_owned()),
        _ if name.starts_with("json:/") || name.starts_with("line:/") => {
            let pointer = name[5..].parse().map_err(|mistake| format!("`verify.signed`: {mistake}"))?;
            let last = name.rsplit('/').next().unwrap_or_default().to_owned();
            if name.starts_with("json:") { SignedPart::Json(pointer) } else { SignedPart::Line(pointer, last) }
        }
        _ => {
            let header = name.strip_prefix("header:").and_then(|name| name.parse::<HeaderName>().ok());
            SignedPart::Header(header.ok_or_else(|| {
                format!("`verify.signed`: the field {{{name}}} is not known; there are {FIELDS}")
            })?)
        }
    })
}

/// Returns path and query of a request target, which proxies and tests may send as a full address.
fn path_and_query(url: &str) -> &str {
    let Some((_, after)) = url.split_once("://").filter(|(scheme, _)| !scheme.contains(['/', '?'])) else {
        return url;
    };
    after.find(['/', '?']).map_or("/", |at| &after[at..])
}

/// Passes `text` to `put`, with the percent escapes of the characters in `set` decoded once.
fn decode_escapes(text: &str, set: &str, put: &mut dyn FnMut(&[u8])) {
    let bytes = text.as_bytes();
    let mut from = 0;
    let mut at = 0;
    while at < bytes.len() {
        let escape = bytes.get(at..at + 3).filter(|escape| escape[0] == b'%').and_then(|escape| {
            let mut byte = [0];
            hex::decode_to_slice(&escape[1..], &mut byte).ok()?;
            set.as_bytes().contains(&byte[0]).then_some(byte)
        });
        if let Some(byte) = escape {
            put(&bytes[from..at]);
            put(&byte);
            at += 3;
            from = at;
        } else {
            at += 1;
        }
    }
    put(&bytes[from..]);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn undone(text: &str, set: &str) -> String {
        let mut out = Vec::new();
        decode_escapes(text, set, &mut |piece| out.extend_from_slice(piece));
        String::from_utf8(out).unwrap()
    }

    #[test]
    fn only_listed_escapes_are_undone_and_only_once() {
        assert_eq!(undone("/a%40b%20c%2F%3a%", ":/@"), "/a@b%20c/:%");
        assert_eq!(undone("%2540", "%@"), "%40");
        assert_eq!(undone("%4", "@"), "%4");
        assert_eq!(undone("/a%40b", ""), "/a%40b");
    }

    #[test]
    fn a_whole_address_is_cut_to_path_and_query() {
        assert_eq!(path_and_query("https://a.example/b?c=d://e"), "/b?c=d://e");
        assert_eq!(path_and_query("/b?to=https://x"), "/b?to=https://x");
        assert_eq!(path_and_query("https://a.example"), "/");
        assert_eq!(path_and_query("https://a.example?x=1"), "?x=1");
    }

    #[test]
    fn unknown_fields_and_lonely_braces_are_told() {
        for (signed, said) in [
            ("{bdy}", "{bdy}"),
            ("{id}.{body}", "{header:NAME}"),
            ("{body", "no partner"),
            ("a}b", "no partner"),
        ] {
            let mut mistakes = Vec::new();
            parse_parts(signed, &mut mistakes);
            assert!(mistakes.len() == 1 && mistakes[0].contains(said), "{signed}: {mistakes:?}");
        }
        let mut mistakes = Vec::new();
        assert_eq!(
            parse_parts("{{v0}}:{ts}:{header:X-Id}", &mut mistakes),
            [
                SignedPart::Text("{v0}:".into()),
                SignedPart::Ts,
                SignedPart::Text(":".into()),
                SignedPart::Header(HeaderName::from_static("x-id"))
            ]
        );
        assert!(mistakes.is_empty());
    }
}
