//! The scheme `hmac`: each request is signed with a secret and the time. Its words are those of a source's `verify`.

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use http::HeaderName;
use reqwest::Url;
use ring::{digest, hmac};
use secrecy::{ExposeSecret as _, SecretString};
use syncline_base::braces::{TemplatePiece, split_template};
use syncline_model::document::suggest_among;
use syncline_model::time::Timestamp;

use super::to_sensitive_header;
use crate::contract::Setting;
use crate::http::encode::encode;
use crate::http::wire::WireRequest;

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

/// A rule with its secret resolved.
#[derive(Debug, Clone)]
pub(crate) struct HmacSigner {
    rule: HmacRule,
    key: hmac::Key,
    key_id: SecretString,
}

impl HmacSigner {
    /// Creates a signer. The error completes a sentence about the secret, and has no part of it.
    pub(crate) fn new(
        rule: &HmacRule,
        secret: &SecretString,
        key_id: SecretString,
    ) -> Result<Self, &'static str> {
        let text = secret.expose_secret();
        let bytes = match rule.secret_encoding {
            None => text.as_bytes().to_vec(),
            Some(ByteEncoding::Hex) => hex::decode(text).ok().ok_or("is not hexadecimal")?,
            Some(_) => STANDARD.decode(text).ok().ok_or("is not Base64")?,
        };
        Ok(Self { rule: rule.clone(), key: hmac::Key::new(rule.algorithm, &bytes), key_id })
    }

    /// Adds what goes with the signature, signs the result, and adds the signature.
    pub(crate) fn sign(&self, request: &mut WireRequest, nonce: &str, now: Timestamp) -> Result<(), String> {
        let ts = match self.rule.unit {
            TimeUnit::Seconds => (now.0 / 1_000).to_string(),
            TimeUnit::Milliseconds => now.0.to_string(),
            TimeUnit::Rfc3339 => now.to_string(),
            TimeUnit::HttpDate => {
                let time = jiff::Timestamp::from_millisecond(now.0).map_err(|error| error.to_string())?;
                time.strftime("%a, %d %b %Y %H:%M:%S GMT").to_string()
            }
        };
        let (last, first): (Vec<_>, Vec<_>) =
            self.rule.sends.iter().partition(|(_, template)| template.has(&RequestField::Signature));
        for (slot, template) in first {
            put(request, slot, self.fill(template, request, [&ts, nonce, ""])?)?;
        }
        let tag = hmac::sign(&self.key, &self.fill(&self.rule.signed, request, [&ts, nonce, ""])?);
        let signature = match self.rule.encoding {
            ByteEncoding::Hex => hex::encode(tag),
            ByteEncoding::Base64 => STANDARD.encode(tag),
            ByteEncoding::Base64Url => URL_SAFE_NO_PAD.encode(tag),
        };
        for (slot, template) in last {
            put(request, slot, self.fill(template, request, [&ts, nonce, &signature])?)?;
        }
        Ok(())
    }

    fn fill(
        &self,
        template: &SignatureTemplate,
        request: &WireRequest,
        [ts, nonce, signature]: [&str; 3],
    ) -> Result<Vec<u8>, String> {
        // The client sends the address in this form, which escapes a few more characters.
        let url = Url::parse(&request.url).map_err(|error| format!("the address is no URL: {error}"))?;
        let mut text = Vec::new();
        for field in &template.0 {
            let made;
            text.extend_from_slice(match field {
                RequestField::Text(own) => own.as_bytes(),
                RequestField::Header(name) => {
                    request.headers.get(name).ok_or_else(|| format!("it has no header {name}"))?.as_bytes()
                }
                RequestField::Body => &request.body,
                RequestField::Sha256 => {
                    made = hex::encode(digest::digest(&digest::SHA256, &request.body));
                    made.as_bytes()
                }
                RequestField::Ts => ts.as_bytes(),
                RequestField::Nonce => nonce.as_bytes(),
                RequestField::KeyId => self.key_id.expose_secret().as_bytes(),
                RequestField::Method => request.method.as_str().as_bytes(),
                RequestField::Url => url.as_str().as_bytes(),
                RequestField::Host => url.authority().as_bytes(),
                RequestField::Path => url.path().as_bytes(),
                RequestField::Query => url.query().unwrap_or_default().as_bytes(),
                RequestField::Target => {
                    made = url
                        .query()
                        .map_or_else(|| url.path().to_owned(), |query| format!("{}?{query}", url.path()));
                    made.as_bytes()
                }
                RequestField::Signature => signature.as_bytes(),
            });
        }
        Ok(text)
    }
}

fn put(request: &mut WireRequest, slot: &SignatureSlot, value: Vec<u8>) -> Result<(), String> {
    let value = String::from_utf8(value).ok().ok_or("a value in `sends` is no text")?;
    match slot {
        SignatureSlot::Header(name) => {
            let value =
                to_sensitive_header(&value).ok_or_else(|| format!("the value of {name} fits no header"))?;
            request.headers.insert(name.clone(), value);
        }
        SignatureSlot::Query(name) => {
            let separator = if request.url.contains('?') { '&' } else { '?' };
            request.url = format!("{}{separator}{}={}", request.url, encode(name), encode(&value));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use http::{HeaderMap, Method};

    use super::*;
    use crate::contract::{ConnectorAuth, read};

    fn parse(auth: &str) -> Result<HmacRule, String> {
        let text = format!(
            "connector: x\nowner: {{team: it}}\nbase_url: https://x.example\noperations: {{}}\nauth: {{scheme: hmac, secret: {{ref: 'env:S'}}, {auth}}}"
        );
        match read("x.yaml", &text).map_err(|problems| problems.to_string())?.auth {
            ConnectorAuth::Hmac(rule) => Ok(*rule),
            other => panic!("{other:?}"),
        }
    }

    fn sign(
        auth: &str,
        secret: &str,
        (url, body): (&str, &'static str),
        now: i64,
    ) -> Result<WireRequest, String> {
        let mut request = WireRequest {
            connector: "x".into(),
            operation: "x".into(),
            method: Method::POST,
            url: url.to_owned(),
            headers: HeaderMap::new(),
            body: body.into(),
            timeout: Duration::ZERO,
            response_max: 0,
            allow_private: false,
            identity: None,
            blobs: None,
        };
        let signer = HmacSigner::new(&parse(auth)?, &secret.into(), "k1".into())?;
        signer.sign(&mut request, "n1", Timestamp(now)).map(|()| request)
    }

    #[test]
    fn a_query_is_signed_as_in_the_published_example() {
        // The example of a signed endpoint in the documentation of Binance's Spot API.
        let auth = "signed: '{query}{body}', unit: ms, sends: {query: {signature: '{signature}', timestamp: '{ts}'}}";
        let secret = "NhqPtmdSJYdKjVHjA7PZj4Mge3R5YNiP1e3UZjInClVN65XAbvqqM6A7H5fATj0j";
        let url = "https://x.example/api/v3/order?symbol=LTCBTC&side=BUY&type=LIMIT&timeInForce=GTC&quantity=1&price=0.1&recvWindow=5000";
        let signature = "c8db56825ae71d6d79447849e617115f4a920fa2acdcab2b053c4b2838bd6b71";
        assert_eq!(
            sign(auth, secret, (url, ""), 1_499_827_319_559).unwrap().url,
            format!("{url}&timestamp=1499827319559&signature={signature}")
        );
    }

    #[test]
    fn each_field_has_what_the_system_receives() {
        let auth = "signed: '{header:date}{body}', unit: http_date, algorithm: sha512, secret_encoding: hex, encoding: base64, key_id: k1, \
                    sends: {headers: {Date: '{ts}', Seen: '{method} {url} {host} {path} {target} {key_id} {nonce} {sha256} {{', Sig: '{signature}'}}";
        let request = sign(auth, "4a656665", ("https://x.example:8443/a b?c='", ""), 0).unwrap();
        assert_eq!(request.headers["date"], "Thu, 01 Jan 1970 00:00:00 GMT");
        assert_eq!(
            request.headers["seen"],
            "POST https://x.example:8443/a%20b?c=%27 x.example:8443 /a%20b /a%20b?c=%27 k1 n1 \
             e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855 {"
        );
        let tag = STANDARD.decode(&request.headers["sig"]).unwrap();
        hmac::verify(&hmac::Key::new(hmac::HMAC_SHA512, b"Jefe"), b"Thu, 01 Jan 1970 00:00:00 GMT", &tag)
            .unwrap();
        assert!(request.headers["sig"].is_sensitive());
    }

    #[test]
    fn a_mistake_is_named_without_the_secret() {
        let sends = "sends: {headers: {Sig: '{signature}'}}";
        for (auth, expected) in [
            (format!("signed: '{{bdy}}', {sends}"), "did you mean `body`?"),
            (format!("signed: '{{secret}}', {sends}"), "there is no field `{secret}`"),
            (format!("signed: '{{body', {sends}"), "a brace has no partner"),
            (format!("signed: '{{signature}}', {sends}"), "cannot cover itself"),
            (format!("signed: '{{ts}}{{body}}', {sends}"), "`{ts}` is signed, and not sent"),
            (format!("signed: '{{key_id}}', {sends}"), "`key_id` is missing"),
            ("signed: '{body}', sends: {headers: {Time: '{ts}'}}".to_owned(), "the signature is not sent"),
            (format!("signed: '{{header:x-id}}', {sends}"), "it has no header x-id"),
            (format!("signed: '{{body}}', secret_encoding: base64, {sends}"), "is not Base64"),
        ] {
            let error = sign(&auth, "s3cret!", ("https://x.example/", ""), 0).unwrap_err();
            assert!(error.contains(expected) && !error.contains("s3cret"), "{expected}: {error}");
        }
    }
}
