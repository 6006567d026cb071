//! The types of PostgreSQL, and the conversion of values in its text format, which changes have, to JSON.

use jiff::SignedDuration;
use jiff::civil::{self, DateTime};

use crate::shared::sql::json;

/// The way in which the values of a type are converted to JSON.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ColumnKind {
    Bool,
    Integer,
    Oid,
    Float,
    Numeric,
    Text,
    Bytes,
    Json,
    Jsonb,
    Uuid,
    Date,
    Time,
    Timestamp,
    TimestampTz,
}

/// The built-in types that are supported: name, id, the id of its array, and kind. The ids never change.
const TYPES: [(&str, u32, u32, ColumnKind); 23] = [
    ("bool", 16, 1000, ColumnKind::Bool),
    ("bytea", 17, 1001, ColumnKind::Bytes),
    ("char", 18, 1002, ColumnKind::Text),
    ("name", 19, 1003, ColumnKind::Text),
    ("int8", 20, 1016, ColumnKind::Integer),
    ("int2", 21, 1005, ColumnKind::Integer),
    ("int4", 23, 1007, ColumnKind::Integer),
    ("text", 25, 1009, ColumnKind::Text),
    ("oid", 26, 1028, ColumnKind::Oid),
    ("json", 114, 199, ColumnKind::Json),
    ("xml", 142, 143, ColumnKind::Text),
    ("float4", 700, 1021, ColumnKind::Float),
    ("float8", 701, 1022, ColumnKind::Float),
    ("bpchar", 1042, 1014, ColumnKind::Text),
    ("varchar", 1043, 1015, ColumnKind::Text),
    ("date", 1082, 1182, ColumnKind::Date),
    ("time", 1083, 1183, ColumnKind::Time),
    ("timestamp", 1114, 1115, ColumnKind::Timestamp),
    ("timestamptz", 1184, 1185, ColumnKind::TimestampTz),
    ("numeric", 1700, 1231, ColumnKind::Numeric),
    ("void", 2278, 0, ColumnKind::Text),
    ("uuid", 2950, 2951, ColumnKind::Uuid),
    ("jsonb", 3802, 3807, ColumnKind::Jsonb),
];

impl ColumnKind {
    /// Returns the kind of a built-in type, with true if it is an array of that kind.
    pub(crate) fn of_oid(oid: u32) -> Option<(Self, bool)> {
        let mut types = TYPES.into_iter();
        types
            .find(|(_, one, array, _)| oid == *one || oid == *array)
            .map(|(_, one, _, kind)| (kind, oid != one))
    }

    /// Returns the kind of a type by its name, with true if it is an array of that kind. An unknown type is text.
    pub(crate) fn of_name(name: &str) -> (Self, bool) {
        let element = name.strip_prefix('_');
        let known = TYPES.into_iter().find(|(known, ..)| *known == element.unwrap_or(name));
        (known.map_or(Self::Text, |(.., kind)| kind), element.is_some())
    }
}

/// Returns the time that is `micros` after the start of 2000, from which PostgreSQL counts.
pub(crate) fn to_time(micros: i64) -> Option<DateTime> {
    civil::datetime(2000, 1, 1, 0, 0, 0, 0).checked_add(SignedDuration::from_micros(micros)).ok()
}

/// Returns a time in UTC as a JSON string. It always has microseconds, so that times sort as text.
pub(crate) fn quote_time(time: DateTime) -> String {
    format!("\"{time:.6}Z\"")
}

/// Converts a value to JSON. One that has no better form stays a text.
pub(crate) fn read_value((kind, is_array): (ColumnKind, bool), text: &str) -> String {
    let converted = match kind {
        _ if is_array => read_array(kind, &mut &*text),
        ColumnKind::Bool => Some((text == "t").to_string()),
        ColumnKind::Integer | ColumnKind::Oid | ColumnKind::Float | ColumnKind::Numeric => {
            Some(json::to_number(text))
        }
        ColumnKind::Json | ColumnKind::Jsonb => Some(text.to_owned()),
        ColumnKind::Bytes => {
            hex::decode(text.trim_start_matches("\\x")).ok().map(|bytes| json::quote_base64(&bytes))
        }
        ColumnKind::Time => text.parse::<civil::Time>().ok().map(|time| format!("\"{time:.6}\"")),
        ColumnKind::Timestamp | ColumnKind::TimestampTz => {
            text.trim_end_matches("+00").parse().ok().map(quote_time)
        }
        ColumnKind::Text | ColumnKind::Uuid | ColumnKind::Date => None,
    };
    converted.unwrap_or_else(|| json::quote(text))
}

/// Reads the array at the start of `rest`, such as `{1,NULL,"a b"}`.
fn read_array(element: ColumnKind, rest: &mut &str) -> Option<String> {
    *rest = rest.strip_prefix('{')?;
    let mut items = Vec::new();
    while !rest.starts_with('}') {
        items.push(if rest.starts_with('{') {
            read_array(element, rest)?
        } else {
            read_element(element, rest)?
        });
        *rest = rest.strip_prefix(',').unwrap_or(rest);
    }
    *rest = &rest[1..];
    Some(json::to_list(&items))
}

fn read_element(element: ColumnKind, rest: &mut &str) -> Option<String> {
    let Some(quoted) = rest.strip_prefix('"') else {
        let (word, after) = rest.split_at(rest.find([',', '}'])?);
        *rest = after;
        return Some(if word == "NULL" { json::NULL.to_owned() } else { read_value((element, false), word) });
    };
    let (mut characters, mut text) = (quoted.chars(), String::new());
    loop {
        match characters.next()? {
            '"' => break,
            '\\' => text.push(characters.next()?),
            character => text.push(character),
        }
    }
    *rest = characters.as_str();
    Some(read_value((element, false), &text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_get_their_types() {
        for (name, text, expected) in [
            ("_numeric", "{{1.50,NULL},{NaN,-2}}", r#"[[1.50,null],["NaN",-2]]"#),
            ("_text", r#"{"a,\"b","NULL",""}"#, r#"["a,\"b","NULL",""]"#),
            ("_int4", "[0:1]={1,2}", r#""[0:1]={1,2}""#),
            ("timestamptz", "9999-12-31 23:59:59.5+00", r#""9999-12-31T23:59:59.500000Z""#),
            ("timestamp", "infinity", r#""infinity""#),
            ("bytea", "\\x00ff", r#""AP8=""#),
        ] {
            assert_eq!(read_value(ColumnKind::of_name(name), text), expected);
        }
    }
}
