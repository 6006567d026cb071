//! Converts a Protobuf message to JSON. Unlike Protobuf's own mapping, it keeps the names of the schema, and writes all integers as numbers.

use prost_reflect::prost_types::Duration;
use prost_reflect::{DynamicMessage, Kind, MapKey, MessageDescriptor, ReflectMessage as _, Value};

use super::{ANY_VALUE, DECIMAL, DURATION, TIMESTAMP, WRAPPERS};
use crate::Error;
use crate::codecs::decimal::ExactNumber;
use crate::codecs::json::{JsonOutput, descend};
use crate::codecs::time::format_instant;

/// Maximum size of a message. The library needs up to sixty times as much memory for it.
const BYTES_MAX: usize = 2 << 20;

/// Writes a message as JSON. Returns the full name of its type.
pub(crate) fn decode(
    kind: &MessageDescriptor,
    bytes: &[u8],
    output: &mut JsonOutput,
) -> Result<String, Error> {
    if bytes.len() > BYTES_MAX {
        return Err(Error::new(format!("it has more than {BYTES_MAX} bytes, the limit for Protobuf")));
    }
    let message =
        DynamicMessage::decode(kind.clone(), bytes).map_err(|error| Error::new(error.to_string()))?;
    write_message(&message, output, 0)?;
    Ok(kind.full_name().to_owned())
}

fn write_message(message: &DynamicMessage, output: &mut JsonOutput, depth: usize) -> Result<(), Error> {
    let kind = message.descriptor();
    if let Some(written) = write_well_known(message, kind.full_name(), output, depth) {
        return written;
    }
    let depth = descend(depth)?;
    output.push("{")?;
    for field in kind.fields() {
        let has_default =
            !field.supports_presence() || field.field_descriptor_proto().default_value.is_some();
        if message.has_field(&field) || (has_default && field.containing_oneof().is_none()) {
            output.begin_member(field.name())?;
            write_value(&message.get_field(&field), &field.kind(), output, depth)
                .map_err(|error| error.in_field(field.name()))?;
        } else if field.is_required() {
            return Err(Error::new("it is required, but missing").in_field(field.name()));
        }
    }
    output.push("}")
}

/// Writes a message that has a form of its own in JSON. Returns `None` for any other, and for a time that has no text.
fn write_well_known(
    message: &DynamicMessage,
    name: &str,
    output: &mut JsonOutput,
    depth: usize,
) -> Option<Result<(), Error>> {
    let get = |number| message.get_field_by_number(number);
    Some(match name {
        TIMESTAMP => output.write_text(&format_instant(get(1)?.as_i64()?, get(2)?.as_i32()?.into())?),
        DURATION => {
            let duration = Duration { seconds: get(1)?.as_i64()?, nanos: get(2)?.as_i32()? };
            // Google's limit of 10,000 years.
            (duration.seconds.unsigned_abs() <= 315_576_000_000)
                .then(|| output.write_text(&duration.to_string()))?
        }
        DECIMAL => ExactNumber::from_bytes(get(1)?.as_bytes()?, get(3)?.as_i32()?.into())
            .and_then(|number| output.push(&number.to_text())),
        ANY_VALUE => match message.fields().find(|(field, _)| field.number() != 1) {
            Some((field, value)) => write_value(value, &field.kind(), output, depth),
            None => output.push("null"),
        },
        _ if WRAPPERS.contains(&name) => {
            // A schema may define a message of such a name that contains itself, and has no end.
            let field = message.descriptor().get_field(1).filter(|field| !field.supports_presence())?;
            write_value(&message.get_field(&field), &field.kind(), output, depth)
        }
        _ => return None,
    })
}

fn write_value(value: &Value, kind: &Kind, output: &mut JsonOutput, depth: usize) -> Result<(), Error> {
    match value {
        Value::Bool(value) => output.push(&value.to_string()),
        Value::I32(number) => output.push(&number.to_string()),
        Value::I64(number) => output.push(&number.to_string()),
        Value::U32(number) => output.push(&number.to_string()),
        Value::U64(number) => output.push(&number.to_string()),
        Value::F32(number) => output.write_float(number),
        Value::F64(number) => output.write_float(number),
        Value::String(text) => output.write_text(text),
        Value::Bytes(bytes) => output.write_bytes(bytes),
        Value::EnumNumber(number) => match kind.as_enum().and_then(|choice| choice.get_value(*number)) {
            Some(symbol) => output.write_text(symbol.name()),
            None => output.push(&number.to_string()),
        },
        Value::Message(message) => write_message(message, output, depth),
        Value::List(items) => {
            output.push("[")?;
            for (index, item) in items.iter().enumerate() {
                output.begin_item()?;
                write_value(item, kind, output, descend(depth)?).map_err(|error| error.in_item(index))?;
            }
            output.push("]")
        }
        Value::Map(entries) => {
            let field = kind.as_message().and_then(|entry| entry.get_field(2));
            let kind = field.ok_or_else(|| Error::new("its map has no values"))?.kind();
            // In order, so that the same message always gives the same JSON.
            let mut entries: Vec<_> = entries.iter().collect();
            entries.sort_unstable_by_key(|(key, _)| *key);
            output.push("{")?;
            for (key, entry) in entries {
                output.begin_member(&to_name(key))?;
                write_value(entry, &kind, output, descend(depth)?).map_err(Error::in_entry)?;
            }
            output.push("}")
        }
    }
}

fn to_name(key: &MapKey) -> String {
    match key {
        MapKey::Bool(value) => value.to_string(),
        MapKey::I32(number) => number.to_string(),
        MapKey::I64(number) => number.to_string(),
        MapKey::U32(number) => number.to_string(),
        MapKey::U64(number) => number.to_string(),
        MapKey::String(text) => text.clone(),
    }
}
