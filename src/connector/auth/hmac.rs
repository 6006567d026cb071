//! The scheme `hmac`: each request is signed with a secret and the time.

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use reqwest::Url;
use ring::{digest, hmac};
use secrecy::{ExposeSecret as _, SecretString};
use syncline_model::time::Timestamp;

use super::to_sensitive_header;
use crate::contract::signature::{
    ByteEncoding, HmacRule, RequestField, SignatureSlot, SignatureTemplate, TimeUnit,
};
use crate::http::encode::encode;
use crate::http::wire::WireRequest;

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
