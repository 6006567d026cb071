//! Forms (`application/x-www-form-urlencoded`), also with nested names: `order[id]=1&order[lines][0][sku]=x&tag=a&tag=b`.

use std::sync::Arc;

use encoding_rs::{Encoding, UTF_8};
use syncline_model::value::{DEPTH_MAX, Entries, Oddity, ParsedBody, SmolStr, Value};

use super::growth::check_growth;
use super::{BodyFormat, FormatError, charset, shorten};

const NOT_UTF_8: &str = "has bytes that do not fit its encoding; they were read as U+FFFD";

/// A part of a field's name: a member, or `None` for `[]`, the next item of a list.
type NamePart = Option<SmolStr>;

/// Reads a form. Every value is text. A name that is repeated or ends with `[]` is a list, and so are members numbered from 0.
pub(super) fn read(
    bytes: &[u8],
    format: &BodyFormat,
    content_type: Option<&str>,
) -> Result<ParsedBody, FormatError> {
    let encoding =
        format.encoding.or_else(|| content_type.and_then(charset::find_in_content_type)).unwrap_or(UTF_8);
    let mut form = Value::Map(Arc::default());
    let (mut is_damaged, mut maps) = (false, 0);
    for field in bytes.trim_ascii().split(|byte| *byte == b'&').filter(|field| !field.is_empty()) {
        let equals = field.iter().position(|byte| *byte == b'=').unwrap_or(field.len());
        let mut text = |part: &[u8]| decode(part, encoding, &mut is_damaged);
        let (name, value) = (text(&field[..equals]), text(field.get(equals + 1..).unwrap_or_default()));
        let parts = split_name(&name);
        if parts.len() > DEPTH_MAX {
            let name = shorten(&name);
            return Err(FormatError::Unreadable(format!("field `{name}` is nested deeper than {DEPTH_MAX}")));
        }
        insert(&mut form, &parts, Value::from(value), &mut maps).ok_or_else(|| {
            let name = shorten(&name);
            FormatError::Unreadable(format!("field `{name}` is both a value and a group of fields"))
        })?;
        check_growth(bytes.len(), maps, 0)?;
    }
    convert_numbered_maps(&mut form);
    for path in &format.lists {
        let path: Vec<&str> = path.iter().map(String::as_str).collect();
        wrap_in_list(&mut form, &path);
    }
    let oddities = is_damaged.then(|| Oddity { path: String::new(), said: NOT_UTF_8 }).into_iter().collect();
    Ok(ParsedBody { value: form, oddities })
}

/// Decodes `+` and `%20`. A `%` that begins no escape is text.
pub(super) fn decode(part: &[u8], encoding: &'static Encoding, is_damaged: &mut bool) -> String {
    let mut bytes = Vec::with_capacity(part.len());
    let mut rest = part;
    while let Some((byte, after)) = rest.split_first() {
        rest = after;
        let digit = |at: usize| after.get(at).and_then(|digit| char::from(*digit).to_digit(16));
        match (byte, digit(0), digit(1)) {
            (b'%', Some(high), Some(low)) => {
                bytes.push(u8::try_from(high * 16 + low).unwrap_or(u8::MAX));
                rest = &after[2..];
            }
            (b'+', ..) => bytes.push(b' '),
            _ => bytes.push(*byte),
        }
    }
    let (text, has_errors) = encoding.decode_without_bom_handling(&bytes);
    *is_damaged |= has_errors;
    text.into_owned()
}

/// Splits `a[b][]` into its parts. A name with other brackets is one part.
fn split_name(name: &str) -> Vec<NamePart> {
    let nested = || -> Option<Vec<NamePart>> {
        let (first, rest) = name.split_once('[').filter(|(first, _)| !first.is_empty())?;
        let inner = rest.strip_suffix(']')?.split("][");
        let inner = inner.map(|part| (!part.contains(['[', ']'])).then(|| to_part(part)));
        std::iter::once(Some(Some(first.into()))).chain(inner).collect()
    };
    nested().unwrap_or_else(|| vec![Some(name.into())])
}

fn to_part(part: &str) -> NamePart {
    (!part.is_empty()).then(|| part.into())
}

/// Inserts a value, and counts the new `maps`. Returns `None` if a part of its name is a value already, or the whole name a group.
fn insert(place: &mut Value, parts: &[NamePart], value: Value, maps: &mut usize) -> Option<()> {
    let Some((part, rest)) = parts.split_first() else {
        match place {
            Value::Null => *place = value,
            Value::List(items) => Arc::make_mut(items).push(value),
            Value::Map(_) => return None,
            _ => *place = Value::list([std::mem::take(place), value]),
        }
        return Some(());
    };
    if let Some(name) = part {
        if place.is_null() {
            *place = Value::Map(Arc::default());
            *maps += 1;
        }
        let Value::Map(entries) = place else { return None };
        return insert(Arc::make_mut(entries).entry(name.clone()).or_default(), rest, value, maps);
    }
    match place {
        Value::Null => *place = Value::list([]),
        Value::List(_) => {}
        Value::Map(_) => return None,
        _ => *place = Value::list([std::mem::take(place)]),
    }
    let Value::List(items) = place else { return None };
    let items = Arc::make_mut(items);
    // `a[][x]=1&a[][y]=2` is one item, until a name comes again.
    let continues = match (rest.first(), items.last()) {
        (Some(Some(next)), Some(Value::Map(last))) => !last.contains_key(next),
        _ => false,
    };
    if !continues {
        items.push(Value::Null);
    }
    insert(items.last_mut()?, rest, value, maps)
}

/// Turns maps whose members are numbered from 0 into lists.
fn convert_numbered_maps(value: &mut Value) {
    match value {
        Value::List(items) => Arc::make_mut(items).iter_mut().for_each(convert_numbered_maps),
        Value::Map(entries) => {
            let entries = Arc::make_mut(entries);
            entries.values_mut().for_each(convert_numbered_maps);
            let is_list =
                !entries.is_empty() && (0..entries.len()).all(|n| entries.contains_key(&*n.to_string()));
            if is_list {
                let items = (0..entries.len()).filter_map(|n| entries.remove(&*n.to_string()));
                *value = Value::list(items.collect::<Vec<_>>());
            }
        }
        _ => {}
    }
}

/// Wraps the member at `path` in a list, unless it is absent or already a list.
fn wrap_in_list(value: &mut Value, path: &[&str]) {
    match (value, path) {
        (Value::List(items), path) => {
            for item in Arc::make_mut(items) {
                wrap_in_list(item, path);
            }
        }
        (Value::Map(entries), [name, rest @ ..]) => {
            let Some(member) = Arc::make_mut(entries).get_mut(*name) else { return };
            if !rest.is_empty() {
                wrap_in_list(member, rest);
            } else if member.as_list().is_none() {
                *member = Value::list([std::mem::take(member)]);
            }
        }
        _ => {}
    }
}

/// Writes a form. Members of maps get brackets; a list of plain values repeats its name, and other lists are numbered. Null is left out.
pub(super) fn write(value: &Value, encoding: Option<&'static Encoding>) -> Result<String, String> {
    let Some(entries) = value.as_map() else {
        return Err(format!("the body is {}, but a form has named fields", value.kind_name()));
    };
    let mut fields = Vec::new();
    write_members(entries, None, &mut fields);
    let escape = |text| charset::encode(text, encoding).map(|bytes| encode(&bytes));
    let fields = fields.into_iter().map(|(name, text)| Ok(format!("{}={}", escape(name)?, escape(text)?)));
    Ok(fields.collect::<Result<Vec<_>, String>>()?.join("&"))
}

fn write_members(entries: &Entries, group: Option<&str>, fields: &mut Vec<(String, String)>) {
    for (name, value) in entries {
        let name = group.map_or_else(|| name.to_string(), |group| format!("{group}[{name}]"));
        write_field(&name, value, fields);
    }
}

fn write_field(name: &str, value: &Value, fields: &mut Vec<(String, String)>) {
    match value {
        Value::Null => {}
        Value::Map(entries) => write_members(entries, Some(name), fields),
        Value::List(items) => {
            let is_plain = !items.iter().any(|item| matches!(item, Value::Map(_) | Value::List(_)));
            for (number, item) in items.iter().enumerate() {
                let numbered = || format!("{name}[{number}]");
                write_field(&if is_plain { name.to_owned() } else { numbered() }, item, fields);
            }
        }
        value => fields.push((name.to_owned(), value.to_plain_text())),
    }
}

fn encode(text: &[u8]) -> String {
    let mut encoded = String::with_capacity(text.len());
    for &byte in text {
        match byte {
            b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'*' | b'-' | b'.' | b'_' => {
                encoded.push(char::from(byte));
            }
            b' ' => encoded.push('+'),
            _ => {
                let digit = |half: u8| char::from(b"0123456789ABCDEF"[usize::from(half)]);
                encoded.extend(['%', digit(byte >> 4), digit(byte & 15)]);
            }
        }
    }
    encoded
}
