//! The settings of the scheme `hmac`. Its words are those of a source's `verify`.

use http::HeaderName;
use ring::hmac;
use syncline_base::braces::{TemplatePiece, split_template};
use syncline_model::document::suggest_among;

use super::Setting;

/// The settings of the scheme.
#[derive(Debug, Clone, PartialEq)]
pub struct HmacRule {
    /// The secret.
    pub secret: Setting,
    /// The name under which the system knows the secret.
    pub key_id: Option<Setting>,
    /// The way the secret is written; `None` if its text is the key.
    pub(crate) secret_encoding: Option<ByteEncoding>,
    pub(crate) algorithm: hmac::Algorithm,
    pub(crate) encoding: ByteEncoding,
    pub(crate) unit: TimeUnit,
    pub(crate) signed: SignatureTemplate,
    /// The additions to a request, in their order.
    pub(crate) sends: Vec<(SignatureSlot, SignatureTemplate)>,
}

/// A way to write bytes as text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ByteEncoding {
    Hex,
    Base64,
    Base64Url,
}

/// A way to write the time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TimeUnit {
    Seconds,
    Milliseconds,
    Rfc3339,
    HttpDate,
}

/// The place of an addition to a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum SignatureSlot {
    Header(HeaderName),
    Query(String),
}

/// Text with fields of a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SignatureTemplate(pub(crate) Vec<RequestField>);

/// A piece of a [`SignatureTemplate`]. None stands for the secret, so no template can reveal it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum RequestField {
    Text(String),
    Header(HeaderName),
    Body,
    Sha256,
    Ts,
    Nonce,
    KeyId,
    Method,
    Url,
    Host,
    Path,
    Query,
    /// The path, and the query with its `?` if there is one.
    Target,
    Signature,
}

const FIELDS: [(&str, RequestField); 12] = [
    ("body", RequestField::Body),
    ("sha256", RequestField::Sha256),
    ("ts", RequestField::Ts),
    ("nonce", RequestField::Nonce),
    ("key_id", RequestField::KeyId),
    ("method", RequestField::Method),
    ("url", RequestField::Url),
    ("host", RequestField::Host),
    ("path", RequestField::Path),
    ("query", RequestField::Query),
    ("target", RequestField::Target),
    ("signature", RequestField::Signature),
];

impl SignatureTemplate {
    /// Parses a template. The error is the mistake and its fix.
    pub(crate) fn parse(text: &str) -> Result<Self, (String, String)> {
        let pieces = split_template(text).ok_or_else(|| {
            ("a brace has no partner".to_owned(), "write `{{` or `}}` for a brace".to_owned())
        })?;
        let parse = |piece| match piece {
            TemplatePiece::Text(text) => Ok(RequestField::Text(text)),
            TemplatePiece::Field(name) => {
                let header = name.strip_prefix("header:").and_then(|name| name.parse().ok());
                let plain = || FIELDS.into_iter().find(|(own, _)| *own == name).map(|(_, field)| field);
                header.map(RequestField::Header).or_else(plain).ok_or_else(|| {
                    let names = FIELDS.into_iter().map(|(name, _)| name).chain(["header:NAME"]);
                    (format!("there is no field `{{{name}}}`"), suggest_among(name, names))
                })
            }
        };
        pieces.into_iter().map(parse).collect::<Result<_, _>>().map(Self)
    }

    pub(crate) fn has(&self, field: &RequestField) -> bool {
        self.0.contains(field)
    }
}
