//! Converts JSON to a Protobuf message.

use prost_reflect::prost::Message as _;
use prost_reflect::prost_types::Duration;
use prost_reflect::{DynamicMessage, FieldDescriptor, Kind, MapKey, MessageDescriptor, Value};

use super::{ANY_VALUE, DECIMAL, DURATION, TIMESTAMP, WRAPPERS};
use crate::Error;
use crate::codecs::json::{JsonTree, descend};
use crate::codecs::time::parse_instant;

/// Converts a message.
pub(crate) fn encode(kind: &MessageDescriptor, value: &JsonTree) -> Result<Vec<u8>, Error> {
    Ok(to_message(kind, value, 0)?.encode_to_vec())
}

fn to_message(kind: &MessageDescriptor, value: &JsonTree, depth: usize) -> Result<DynamicMessage, Error> {
    let depth = descend(depth)?;
    let mut message = DynamicMessage::new(kind.clone());
    if let Some(fields) = to_well_known(kind, value, depth)? {
        for (number, value) in fields {
            message.try_set_field_by_number(number, value).map_err(|_other| report_redefinition())?;
        }
        return Ok(message);
    }
    for (name, member) in value.to_map()? {
        set_member(&mut message, kind, (name, member), depth).map_err(|error| error.in_field(name))?;
    }
    match kind.fields().find(|field| field.is_required() && !message.has_field(field)) {
        Some(field) => Err(Error::new("it is required, but missing").in_field(field.name())),
        None => Ok(message),
    }
}

fn set_member(
    message: &mut DynamicMessage,
    kind: &MessageDescriptor,
    (name, member): (&String, &JsonTree),
    depth: usize,
) -> Result<(), Error> {
    let field = kind.get_field_by_name(name).or_else(|| kind.get_field_by_json_name(name));
    let field = field.ok_or_else(|| Error::new("the schema has no such field"))?;
    if *member == JsonTree::Null {
        return Ok(());
    }
    if let Some(oneof) = field.containing_oneof()
        && let Some(other) = oneof.fields().find(|other| message.has_field(other))
    {
        return Err(Error::new(format!("only one of it and `{}` may be set", other.name())));
    }
    let value = to_field(&field, member, depth)?;
    // The library's message quotes the value.
    message.try_set_field(&field, value).map_err(|_unfit| Error::new("it does not fit its type"))
}

fn report_redefinition() -> Error {
    Error::new("the schema defines a well-known type in another way")
}

/// Returns the fields of a message that has a form of its own in JSON, by number; `None` for any other.
fn to_well_known(
    kind: &MessageDescriptor,
    value: &JsonTree,
    depth: usize,
) -> Result<Option<Vec<(u32, Value)>>, Error> {
    let convert = |number| {
        let field = kind.get_field(number).ok_or_else(report_redefinition)?;
        to_field(&field, value, depth).map(|value| vec![(number, value)])
    };
    Ok(Some(match (kind.full_name(), value) {
        (TIMESTAMP | DURATION, JsonTree::Map(_)) => return Ok(None),
        (TIMESTAMP, _) => {
            let time = parse_instant(value.to_text()?)?;
            vec![(1, Value::I64(time.seconds)), (2, Value::I32(time.nanos))]
        }
        (DURATION, _) => {
            let duration = value.to_text()?.parse::<Duration>();
            let duration = duration.map_err(|_invalid| Error::mismatch("seconds, such as 1.5s"))?;
            vec![(1, Value::I64(duration.seconds)), (2, Value::I32(duration.nanos))]
        }
        (DECIMAL, _) => {
            let number = value.to_decimal()?;
            vec![(1, Value::Bytes(number.to_bytes().into())), (3, Value::I32(number.scale()))]
        }
        (ANY_VALUE, JsonTree::Null) => vec![(1, Value::EnumNumber(0))],
        (ANY_VALUE, JsonTree::Number(_)) => convert(2)?,
        (ANY_VALUE, JsonTree::Text(_)) => convert(3)?,
        (ANY_VALUE, JsonTree::Bool(_)) => convert(4)?,
        (ANY_VALUE, JsonTree::Map(_)) => convert(5)?,
        (ANY_VALUE, JsonTree::List(_)) => convert(6)?,
        (name, _) if WRAPPERS.contains(&name) => convert(1)?,
        _ => return Ok(None),
    }))
}

fn to_field(field: &FieldDescriptor, value: &JsonTree, depth: usize) -> Result<Value, Error> {
    let kind = field.kind();
    if field.is_map() {
        let find_kind = |number| Some(kind.as_message()?.get_field(number)?.kind());
        let (keys, values) =
            find_kind(1).zip(find_kind(2)).ok_or_else(|| Error::new("its map has no values"))?;
        let entries = value.to_map()?.iter();
        let entries = entries.map(|(key, entry)| Ok((to_key(&keys, key)?, to_value(&values, entry, depth)?)));
        return entries.collect::<Result<_, Error>>().map(Value::Map).map_err(Error::in_entry);
    }
    if field.is_list() {
        let items = value.to_list()?.iter().enumerate();
        let items =
            items.map(|(index, item)| to_value(&kind, item, depth).map_err(|error| error.in_item(index)));
        return items.collect::<Result<_, _>>().map(Value::List);
    }
    to_value(&kind, value, depth)
}

fn to_key(kind: &Kind, name: &str) -> Result<MapKey, Error> {
    let key = match (kind, name.parse()) {
        (Kind::String, _) => JsonTree::Text(name.to_owned()),
        (_, Ok(flag)) => JsonTree::Bool(flag),
        _ => JsonTree::Number(name.to_owned()),
    };
    let key = to_value(kind, &key, 0).ok().and_then(Value::into_map_key);
    key.ok_or_else(|| Error::new("a key does not fit the type of the map's keys"))
}

fn to_value(kind: &Kind, value: &JsonTree, depth: usize) -> Result<Value, Error> {
    Ok(match kind {
        Kind::Double => Value::F64(value.to_float()?),
        Kind::Float => Value::F32(value.to_float()?),
        Kind::Int32 | Kind::Sint32 | Kind::Sfixed32 => Value::I32(value.to_integer()?),
        Kind::Int64 | Kind::Sint64 | Kind::Sfixed64 => Value::I64(value.to_integer()?),
        Kind::Uint32 | Kind::Fixed32 => Value::U32(value.to_integer().map_err(|_unfit| report_unsigned(32))?),
        Kind::Uint64 | Kind::Fixed64 => Value::U64(value.to_integer().map_err(|_unfit| report_unsigned(64))?),
        Kind::Bool => Value::Bool(value.to_bool()?),
        Kind::String => Value::String(value.to_text()?.to_owned()),
        Kind::Bytes => Value::Bytes(value.to_bytes()?.into()),
        Kind::Message(kind) => Value::Message(to_message(kind, value, depth)?),
        Kind::Enum(choice) => {
            let number = match value {
                JsonTree::Text(name) => choice.get_value_by_name(name).map(|symbol| symbol.number()),
                _ => value.to_integer().ok(),
            };
            Value::EnumNumber(number.ok_or_else(|| Error::mismatch("a symbol of its enum"))?)
        }
    })
}

fn report_unsigned(bits: u8) -> Error {
    Error::mismatch(&format!("a whole number from 0 that fits {bits} bits"))
}
