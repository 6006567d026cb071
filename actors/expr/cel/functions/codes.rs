//! Encodings, hashes and signatures.

use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use hmac::{Hmac, KeyInit, Mac};
use md5::Md5;
use sha1::Sha1;
use sha2::{Digest, Sha256, Sha512};
use syncline_model::value::Value;

use super::super::fault::{EvalFault, spend_reading};
use super::super::types::{ParameterType, ValueType};
use super::super::val::{EvalResult, ITEM, Val, reserve};
use super::format::write_hex;
use super::{Args, Function};

const TEXT: &[ParameterType] = &[ParameterType::Text];
const BYTES: &[ParameterType] = &[ParameterType::TextOrBytes];
const HASH: &[ParameterType] = &[ParameterType::TextOrBytes, ParameterType::Text];
const SIGN: &[ParameterType] = &[ParameterType::TextOrBytes, ParameterType::TextOrBytes, ParameterType::Text];

pub(super) static FUNCTIONS: &[Function] = &[
    Function::new("json", TEXT, ValueType::Any, parse_json),
    Function::new("base64_encode", BYTES, ValueType::Text, base64_encode),
    Function::new("base64.encode", BYTES, ValueType::Text, base64_encode),
    Function::new("base64_decode", TEXT, ValueType::Text, base64_decode),
    Function::new("base64.decode", TEXT, ValueType::Bytes, |args| Ok(Val::Bytes(decode(args)?.into()))),
    Function::new("bytes", BYTES, ValueType::Bytes, to_bytes),
    Function::new("urlencode", TEXT, ValueType::Text, urlencode),
    Function::new("urldecode", TEXT, ValueType::Text, urldecode),
    Function::new("md5", HASH, ValueType::Text, hash::<Md5>).needs(1),
    Function::new("sha1", HASH, ValueType::Text, hash::<Sha1>).needs(1),
    Function::new("sha256", HASH, ValueType::Text, hash::<Sha256>).needs(1),
    Function::new("sha512", HASH, ValueType::Text, hash::<Sha512>).needs(1),
    Function::new("hmac_sha1", SIGN, ValueType::Text, sign::<Hmac<Sha1>>).needs(2),
    Function::new("hmac_sha256", SIGN, ValueType::Text, sign::<Hmac<Sha256>>).needs(2),
    Function::new("hmac_sha512", SIGN, ValueType::Text, sign::<Hmac<Sha512>>).needs(2),
];

/// Parses JSON, exactly as in messages.
fn parse_json<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let text = args.text(0)?;
    // Every value but the first follows one of these; in texts they are counted too.
    let values = 1 + text.bytes().filter(|byte| matches!(byte, b',' | b'[' | b':')).count();
    reserve(text.len() + values * ITEM)?;
    let read = Value::from_json(text.as_bytes(), text.len());
    read.map(Val::Made).map_err(|_repeats_it| args.fault("the text is not JSON"))
}

fn to_bytes<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let bytes = args.bytes(0)?;
    reserve(bytes.len())?;
    Ok(Val::Bytes(Arc::from(&*bytes)))
}

fn base64_encode<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let bytes = args.bytes(0)?;
    reserve(bytes.len() / 3 * 4 + 4)?;
    Ok(Val::text(STANDARD.encode(bytes)))
}

/// Decodes base64, standard or URL-safe, with or without padding and line breaks.
fn decode(args: &Args<'_, '_>) -> Result<Vec<u8>, EvalFault> {
    let text = args.text(0)?;
    reserve(2 * text.len())?;
    let plain: String = text
        .chars()
        .filter(|c| !c.is_ascii_whitespace())
        .map(|c| match c {
            '-' => '+',
            '_' => '/',
            other => other,
        })
        .collect();
    let decoded = STANDARD_NO_PAD.decode(plain.trim_end_matches('='));
    decoded.map_err(|_repeats_it| args.fault("the text is not base64"))
}

fn base64_decode<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let text = String::from_utf8(decode(args)?);
    text.map(Val::text).map_err(|_binary| args.fault("it holds no text but other bytes: use base64.decode()"))
}

/// Percent-encodes everything but letters, digits and `-_.~` (RFC 3986).
fn urlencode<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let text = args.text(0)?;
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.~".contains(&byte);
    reserve(text.bytes().map(|byte| if is_plain(byte) { 1 } else { 3 }).sum())?;
    let mut encoded = String::with_capacity(text.len());
    for byte in text.bytes() {
        if is_plain(byte) {
            encoded.push(char::from(byte));
        } else {
            let digit = |half: u8| char::from(b"0123456789ABCDEF"[usize::from(half)]);
            encoded.extend(['%', digit(byte >> 4), digit(byte & 15)]);
        }
    }
    Ok(Val::text(encoded))
}

/// Decodes `%20` and the like. A `+` stays one: only forms write it for a space.
fn urldecode<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let text = args.text(0)?;
    reserve(text.len())?;
    let (mut decoded, mut rest) = (Vec::with_capacity(text.len()), text.as_bytes());
    while let Some((byte, after)) = rest.split_first() {
        rest = after;
        let escaped = || {
            let digits = after.get(..2).filter(|digits| digits.iter().all(u8::is_ascii_hexdigit))?;
            u8::from_str_radix(std::str::from_utf8(digits).ok()?, 16).ok()
        };
        if *byte == b'%' {
            decoded.push(
                escaped().ok_or_else(|| args.fault("a `%` is not followed by two hexadecimal digits"))?,
            );
            rest = &rest[2..];
        } else {
            decoded.push(*byte);
        }
    }
    let text = String::from_utf8(decoded);
    text.map(Val::text).map_err(|_binary| args.fault("what it decodes is not UTF-8 text"))
}

/// Writes a hash: as hexadecimal digits unless the argument at `at` names another form.
fn encode_digest<'a>(args: &Args<'_, 'a>, at: usize, digest: &[u8]) -> EvalResult<'a> {
    let form = if args.get(at).is_some() { args.text(at)? } else { "hex".into() };
    Ok(Val::text(match &*form {
        "hex" => write_hex(digest)?,
        "base64" => STANDARD.encode(digest),
        "base64url" => URL_SAFE_NO_PAD.encode(digest),
        _ => return Err(args.fault("it is written as 'hex', 'base64' or 'base64url'")),
    }))
}

fn hash<'a, D: Digest>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let bytes = args.bytes(0)?;
    spend_reading(8 * bytes.len())?;
    encode_digest(args, 1, &D::digest(&bytes))
}

/// Signs the first argument with the second, the key.
fn sign<'a, M: Mac + KeyInit>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let (bytes, key) = (args.bytes(0)?, args.bytes(1)?);
    spend_reading(8 * (bytes.len() + key.len()))?;
    let mut mac =
        <M as KeyInit>::new_from_slice(&key).map_err(|_length| args.fault("the key has a wrong length"))?;
    mac.update(&bytes);
    encode_digest(args, 2, &mac.finalize().into_bytes())
}
