//! Entry points through which the fuzz tests reach private parsers. Each returns true if the input was accepted.

use http::header::CONTENT_TYPE;
use http::{HeaderMap, HeaderName, HeaderValue};
use syncline_model::value::Value;

use crate::inputs::command::cloudevents;
use crate::inputs::watch::mime::ReceivedMail;
use crate::verify::public_key::PublicKey;
use crate::verify::token::SenderJwt;
use crate::verify::{Algorithm, VerifyScheme};

/// Reads a public key or a certificate for RSA or ECDSA.
pub fn read_public_key(text: &str) -> bool {
    let schemes = [VerifyScheme::Rsa, VerifyScheme::Ecdsa];
    schemes.into_iter().any(|scheme| PublicKey::read(text, scheme, Algorithm::Sha256).is_ok())
}

/// Reads the JSON Web Key with the id `a`.
pub fn read_web_key(document: &[u8]) -> bool {
    PublicKey::read_web_key(document, "a", 0).is_ok()
}

/// Reads a sender's JSON Web Token.
pub fn read_sender_token(text: &str) -> bool {
    SenderJwt::parse(text).is_some()
}

/// Reads a mail with its attachments.
pub fn read_mail(raw: &[u8]) -> bool {
    ReceivedMail::parse(raw).is_ok()
}

/// Reads CloudEvents: one in JSON, a batch, or lines of headers followed by an empty line and the data.
pub fn read_cloud_events(text: &str) -> bool {
    let (media_type, (head, body)) = match text.as_bytes().first() {
        Some(b'{') => ("application/cloudevents+json", ("", text)),
        Some(b'[') => ("application/cloudevents-batch+json", ("", text)),
        _ => ("application/json", text.split_once("\n\n").unwrap_or((text, ""))),
    };
    let mut headers = HeaderMap::new();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
    for (name, value) in head.lines().take(100).filter_map(|line| line.split_once(": ")) {
        if let (Ok(name), Ok(value)) = (HeaderName::from_bytes(name.as_bytes()), HeaderValue::from_str(value))
        {
            headers.append(name, value);
        }
    }
    let read_json = |json: &[u8]| Value::from_json(json, json.len()).map_err(|error| error.to_string());
    cloudevents::read(&headers, body.as_bytes(), &read_json).is_ok()
}
