//! Parses the keys of the scheme `hmac`.

use ring::hmac::{HMAC_SHA1_FOR_LEGACY_USE_ONLY, HMAC_SHA256, HMAC_SHA384, HMAC_SHA512};
use syncline_model::document::Item;

use super::{AuthParser, Secrecy, parse_header_name, parse_setting};
use crate::contract::signature::{
    ByteEncoding, HmacRule, RequestField, SignatureSlot, SignatureTemplate, TimeUnit,
};

const ENCODINGS: [(&str, ByteEncoding); 3] =
    [("hex", ByteEncoding::Hex), ("base64", ByteEncoding::Base64), ("base64url", ByteEncoding::Base64Url)];

const SECRET_ENCODINGS: [(&str, Option<ByteEncoding>); 3] =
    [("utf8", None), ("base64", Some(ByteEncoding::Base64)), ("hex", Some(ByteEncoding::Hex))];

const UNITS: [(&str, TimeUnit); 4] = [
    ("s", TimeUnit::Seconds),
    ("ms", TimeUnit::Milliseconds),
    ("rfc3339", TimeUnit::Rfc3339),
    ("http_date", TimeUnit::HttpDate),
];

impl AuthParser<'_> {
    pub(super) fn parse_hmac(&mut self) -> Option<HmacRule> {
        let secret = self.parse_secret("secret");
        let fields = &mut self.fields;
        let key_id = fields.optional("key_id").and_then(|item| parse_setting(&item, Secrecy::Open));
        let algorithms = [
            ("sha1", HMAC_SHA1_FOR_LEGACY_USE_ONLY),
            ("sha256", HMAC_SHA256),
            ("sha384", HMAC_SHA384),
            ("sha512", HMAC_SHA512),
        ];
        let algorithm = fields.optional_choice("algorithm", &algorithms).map_or(HMAC_SHA256, |one| one.value);
        let secret_encoding =
            fields.optional_choice("secret_encoding", &SECRET_ENCODINGS).and_then(|one| one.value);
        let encoding =
            fields.optional_choice("encoding", &ENCODINGS).map_or(ByteEncoding::Hex, |one| one.value);
        let unit = fields.optional_choice("unit", &UNITS).map_or(TimeUnit::Seconds, |one| one.value);
        let signed = fields.require("signed").and_then(|item| parse_template(&item));
        let sends = fields.require("sends").and_then(|item| parse_sends(&item));
        let (signed, sends, secret) = (signed?, sends?, secret?);
        let rule = HmacRule { secret, key_id, secret_encoding, algorithm, encoding, unit, signed, sends };
        check(&rule, &fields.item());
        Some(rule)
    }
}

fn parse_template(item: &Item<'_>) -> Option<SignatureTemplate> {
    SignatureTemplate::parse(&item.text()?.value).map_err(|(message, fix)| item.refuse(message, fix)).ok()
}

fn parse_sends(item: &Item<'_>) -> Option<Vec<(SignatureSlot, SignatureTemplate)>> {
    let mut fields = item.fields()?;
    let (query, headers) = (fields.optional_entries("query"), fields.optional_entries("headers"));
    fields.finish();
    let query = query.iter().map(|(name, item)| (Some(SignatureSlot::Query(name.value.clone())), item));
    let headers = headers
        .iter()
        .map(|(name, item)| (parse_header_name(item, &name.value).map(SignatureSlot::Header), item));
    let all: Vec<_> = query.chain(headers).map(|(slot, item)| slot.zip(parse_template(item))).collect();
    all.into_iter().collect()
}

/// Reports a rule whose signature no system could check.
fn check(rule: &HmacRule, item: &Item<'_>) {
    let is_sent = |field| rule.sends.iter().any(|(_, template)| template.has(field));
    if rule.signed.has(&RequestField::Signature) {
        item.refuse("a signature cannot cover itself", "remove `{signature}` from `signed`");
    }
    if !is_sent(&RequestField::Signature) {
        item.refuse(
            "the signature is not sent",
            "write e.g. `sends: {headers: {X-Signature: \"{signature}\"}}`",
        );
    }
    for (name, field) in [("ts", &RequestField::Ts), ("nonce", &RequestField::Nonce)] {
        if rule.signed.has(field) && !is_sent(field) {
            item.refuse(
                format!("`{{{name}}}` is signed, and not sent"),
                "add it to a header or the query in `sends`",
            );
        }
    }
    if rule.key_id.is_none() && (rule.signed.has(&RequestField::KeyId) || is_sent(&RequestField::KeyId)) {
        item.refuse("the key `key_id` is missing", "add the name under which the system knows the secret");
    }
}
