//! Converts values in PostgreSQL's binary format, which results have, to JSON. Every function returns `None` for a value that it cannot read.

use std::fmt::Write as _;

use super::text::{ColumnKind, quote_time, to_time};
use crate::shared::sql::json;

/// The most dimensions that an array can have.
const DIMENSIONS_MAX: usize = 6;

const MICROS_A_DAY: i64 = 86_400_000_000;

pub(super) fn read_value(kind: ColumnKind, bytes: &[u8]) -> Option<String> {
    Some(match (kind, bytes.len()) {
        (ColumnKind::Bool, _) => (bytes != [0]).to_string(),
        (ColumnKind::Integer, 2) => i16::from_be_bytes(bytes.try_into().ok()?).to_string(),
        (ColumnKind::Integer, 4) => i32::from_be_bytes(bytes.try_into().ok()?).to_string(),
        (ColumnKind::Integer, _) => i64::from_be_bytes(bytes.try_into().ok()?).to_string(),
        (ColumnKind::Oid, _) => u32::from_be_bytes(bytes.try_into().ok()?).to_string(),
        (ColumnKind::Float, 4) => json::to_number(&f32::from_be_bytes(bytes.try_into().ok()?).to_string()),
        (ColumnKind::Float, _) => json::to_number(&f64::from_be_bytes(bytes.try_into().ok()?).to_string()),
        (ColumnKind::Numeric, _) => json::to_number(&read_numeric(bytes)?),
        (ColumnKind::Text, _) => json::quote_utf8(bytes),
        (ColumnKind::Bytes, _) => json::quote_base64(bytes),
        (ColumnKind::Json, _) => str::from_utf8(bytes).ok()?.to_owned(),
        // The first byte is the version of the format.
        (ColumnKind::Jsonb, _) => str::from_utf8(bytes.get(1..)?).ok()?.to_owned(),
        (ColumnKind::Uuid, 16) => {
            let parts = [0..4, 4..6, 6..8, 8..10, 10..16].map(|part| hex::encode(&bytes[part]));
            json::quote(&parts.join("-"))
        }
        (ColumnKind::Uuid, _) => return None,
        (ColumnKind::Date, _) => match i32::from_be_bytes(bytes.try_into().ok()?) {
            i32::MAX => json::quote("infinity"),
            i32::MIN => json::quote("-infinity"),
            days => json::quote(&to_time(i64::from(days).checked_mul(MICROS_A_DAY)?)?.date().to_string()),
        },
        (ColumnKind::Time, _) => {
            let micros = i64::from_be_bytes(bytes.try_into().ok()?);
            let (seconds, micros) = (micros / 1_000_000, micros % 1_000_000);
            format!("\"{:02}:{:02}:{:02}.{micros:06}\"", seconds / 3600, seconds / 60 % 60, seconds % 60)
        }
        (ColumnKind::Timestamp | ColumnKind::TimestampTz, _) => {
            match i64::from_be_bytes(bytes.try_into().ok()?) {
                i64::MAX => json::quote("infinity"),
                i64::MIN => json::quote("-infinity"),
                micros => quote_time(to_time(micros)?),
            }
        }
    })
}

/// Reads a `numeric`: its number of groups, the weight of the first, sign and scale, and then groups of four digits.
fn read_numeric(bytes: &[u8]) -> Option<String> {
    let words: Vec<u16> = bytes.as_chunks::<2>().0.iter().map(|word| u16::from_be_bytes(*word)).collect();
    let [_, weight, sign, scale, groups @ ..] = words.as_slice() else { return None };
    let mut text = match sign {
        0 => "0".to_owned(),
        0x4000 => "-0".to_owned(),
        0xd000 => return Some("Infinity".to_owned()),
        0xf000 => return Some("-Infinity".to_owned()),
        _ => return Some("NaN".to_owned()),
    };
    let get_group =
        |place: i32| usize::try_from(place).ok().and_then(|place| groups.get(place)).unwrap_or(&0);
    let weight = i32::from(weight.cast_signed());
    for place in 0..=weight {
        let _ = write!(text, "{:04}", get_group(place));
    }
    if *scale > 0 {
        text.push('.');
        let length = text.len() + usize::from(*scale);
        for place in 1..=i32::from(scale.div_ceil(4)) {
            let _ = write!(text, "{:04}", get_group(weight + place));
        }
        text.truncate(length);
    }
    Some(text)
}

/// Reads an array: its number of dimensions, flags, the type of its elements, length and first index of each dimension, and then the elements.
pub(super) fn read_array(element: ColumnKind, mut bytes: &[u8]) -> Option<String> {
    let dimensions =
        usize::try_from(take_number(&mut bytes)?).ok().filter(|count| *count <= DIMENSIONS_MAX)?;
    bytes = bytes.get(8..)?;
    let mut lengths = Vec::new();
    for _ in 0..dimensions {
        lengths.push(take_number(&mut bytes).filter(|length| *length > 0)?);
        take_number(&mut bytes)?;
    }
    if lengths.is_empty() { Some(json::to_list(&[])) } else { read_elements(element, &lengths, &mut bytes) }
}

fn read_elements(element: ColumnKind, lengths: &[i32], bytes: &mut &[u8]) -> Option<String> {
    if let [length, inner @ ..] = lengths {
        let items: Option<Vec<_>> = (0..*length).map(|_| read_elements(element, inner, bytes)).collect();
        return Some(json::to_list(&items?));
    }
    match usize::try_from(take_number(bytes)?) {
        Ok(length) => read_value(element, bytes.split_off(..length)?),
        Err(_negative) => Some(json::NULL.to_owned()),
    }
}

fn take_number(bytes: &mut &[u8]) -> Option<i32> {
    Some(i32::from_be_bytes(bytes.split_off(..4)?.try_into().ok()?))
}
