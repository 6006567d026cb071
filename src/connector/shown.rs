//! Requests and answers as they are kept for people: without secrets, and cut to a bounded size.

use std::collections::BTreeMap;

use http::HeaderMap;
use http::header::{CONTENT_TYPE, LOCATION};
use percent_encoding::percent_decode_str;
use syncline_model::value::Value;
use syncline_model::value::mask::{MASKED, Mask, MaskedValues, Redactor};

use crate::client::ConnectorClient;
use crate::contract::{OperationDef, RequestTemplate};
use crate::http::wire::WireResponse;

/// Maximum size of a body that is kept, in bytes.
const BODY_MAX: usize = 16 << 10;

/// Maximum length of an address or of a header's value, in bytes.
const LINE_MAX: usize = 1 << 10;

/// Maximum number of headers.
const HEADERS_MAX: usize = 40;

/// Secrets are looked for this far beyond a cut, so that none is kept in part.
const SECRET_MAX: usize = 8 << 10;

/// Parts of the names of headers whose values are never kept.
const SECRET_HEADERS: [&str; 7] =
    ["authorization", "cookie", "token", "secret", "key", "session", "signature"];

/// Members whose values are secrets that no connector's file names.
const SECRET_MEMBERS: [&str; 5] = ["password", "secret", "access_token", "refresh_token", "api_key"];

/// A request or an answer.
#[derive(Debug, Clone, Default)]
pub struct ShownMessage {
    /// Method and path of a request; empty for an answer.
    pub line: String,
    /// Its headers.
    pub headers: BTreeMap<String, String>,
    /// Its body as text.
    pub body: String,
    /// True if the body was longer.
    pub is_cut: bool,
}

impl ConnectorClient {
    /// Builds a request again, without its credentials and files. A call that is not kept thus pays nothing. Returns `None` if the request
    /// has the content of a file in Base64.
    #[doc(hidden)]
    pub fn show_request(
        &self,
        (operation, template): (&OperationDef, &RequestTemplate),
        input: &Value,
        ids: [&Value; 2],
    ) -> Option<ShownMessage> {
        let mut built =
            operation.build_request(template, input, ids, &self.contract.mask_body_secrets()).ok()?;
        built.write_content();
        let is_form =
            built.headers.get(CONTENT_TYPE).is_some_and(|kind| kind.as_bytes().ends_with(b"urlencoded"));
        let decode = |text: &str| percent_decode_str(text).decode_utf8_lossy().into_owned();
        let mut shown = if is_form {
            self.show_message(&built.headers, decode(&String::from_utf8_lossy(&built.body)).as_bytes())
        } else {
            self.show_message(&built.headers, &built.body)
        };
        let target = decode(built.follow.as_ref().unwrap_or(&built.target));
        shown.line = self.clean_text(format!("{} {target}", built.method).as_bytes(), LINE_MAX);
        let host = reqwest::Url::parse(&self.base).ok().and_then(|base| base.host_str().map(str::to_owned));
        shown.headers.extend(host.map(|host| ("host".to_owned(), host)));
        shown.headers.extend(self.authority.list_headers().into_iter().map(|name| (name, MASKED.to_owned())));
        Some(shown)
    }

    /// Returns an answer as it may be kept.
    #[doc(hidden)]
    pub fn show_answer(&self, answer: &WireResponse) -> ShownMessage {
        let shown = self.show_message(&answer.headers, &answer.body);
        ShownMessage { is_cut: shown.is_cut || answer.cut, ..shown }
    }

    fn show_message(&self, headers: &HeaderMap, body: &[u8]) -> ShownMessage {
        let headers = headers.iter().take(HEADERS_MAX).map(|(name, value)| {
            let is_secret = SECRET_HEADERS.iter().any(|part| name.as_str().contains(part))
                && !name.as_str().contains("idempotency");
            let mut bytes = if is_secret { MASKED.as_bytes() } else { value.as_bytes() };
            if name == LOCATION {
                bytes = bytes.split(|byte| *byte == b'?').next().unwrap_or_default();
            }
            (name.as_str().to_owned(), self.clean_text(bytes, LINE_MAX))
        });
        let is_file = body.starts_with(b"%PDF-") || body.iter().take(BODY_MAX).any(|byte| *byte == 0);
        ShownMessage {
            line: String::new(),
            headers: headers.collect(),
            body: if is_file {
                format!("(a file of {} bytes)", body.len())
            } else {
                self.clean_text(body, BODY_MAX)
            },
            is_cut: !is_file && body.len() > BODY_MAX,
        }
    }

    /// Returns at most `size_max` bytes of a text, without secrets and control characters.
    #[doc(hidden)]
    pub fn clean_text(&self, bytes: &[u8], size_max: usize) -> String {
        let text = String::from_utf8_lossy(&bytes[..bytes.len().min(size_max + SECRET_MAX)]);
        let mask = Mask::new(SECRET_MEMBERS);
        let text = self.authority.hide_secrets(&text);
        let mut text = Redactor::new(&mask, &MaskedValues::default()).redact_text(&text).into_owned();
        text.retain(|letter| !letter.is_control() || matches!(letter, '\n' | '\t'));
        text.truncate(text.floor_char_boundary(size_max));
        text
    }
}
