//! Parses the replies of Redis. An unexpected reply is an error that describes it, because the store is then in an unknown state.

use bytes::Bytes;
use redis::Value;
use syncline_model::id::{EntityId, Epoch, ShardId};

use crate::Error;
use crate::rows::{StoredHead, corruption_error};

/// Returns the error for an unexpected answer. It names only the kind of value, whose content may be private.
pub(super) fn reply_error(what: &str, value: &Value) -> Error {
    let text = match value {
        Value::Nil => "nothing".to_owned(),
        Value::Int(number) => format!("the number {number}"),
        Value::BulkString(bytes) => format!("{} bytes", bytes.len()),
        Value::Array(items) => format!("a list of {}", items.len()),
        Value::SimpleString(_) | Value::Okay => "a status".to_owned(),
        _ => "another kind of value".to_owned(),
    };
    Error::Corrupt(format!(
        "redis answered {what} with {text}: another program writes there, or a newer Syncline"
    ))
}

pub(super) fn read_list(what: &str, value: Value) -> Result<Vec<Value>, Error> {
    match value {
        Value::Array(items) => Ok(items),
        Value::Nil => Ok(Vec::new()),
        other => Err(reply_error(what, &other)),
    }
}

pub(super) fn read_bytes(what: &str, value: Value) -> Result<Vec<u8>, Error> {
    match value {
        Value::BulkString(bytes) => Ok(bytes),
        Value::SimpleString(text) => Ok(text.into_bytes()),
        Value::Int(number) => Ok(number.to_string().into_bytes()),
        other => Err(reply_error(what, &other)),
    }
}

pub(super) fn read_frame(what: &str, value: Value) -> Result<Bytes, Error> {
    read_bytes(what, value).map(Bytes::from)
}

pub(super) fn read_text(what: &str, value: Value) -> Result<String, Error> {
    String::from_utf8(read_bytes(what, value)?)
        .map_err(|error| reply_error(what, &Value::BulkString(error.into_bytes())))
}

pub(super) fn read_number<T: std::str::FromStr>(what: &str, value: Value) -> Result<T, Error> {
    let text = read_text(what, value)?;
    text.parse().map_err(|_not_a_number| reply_error(what, &Value::SimpleString(text)))
}

pub(super) fn read_entity(what: &str, bytes: &[u8]) -> Result<EntityId, Error> {
    let id = std::str::from_utf8(bytes).ok().and_then(|text| EntityId::parse(text).ok());
    id.ok_or_else(|| reply_error(what, &Value::BulkString(bytes.to_vec())))
}

pub(super) fn to_archived_error(entity: &EntityId, stub: &[u8]) -> Error {
    let error = StoredHead::read(stub).and_then(|stub| stub.check_present(entity)).err();
    error.unwrap_or_else(|| corruption_error("an archived entity"))
}

/// Groups values into pairs.
pub(super) fn into_pairs(values: Vec<Value>) -> impl Iterator<Item = (Value, Value)> {
    let mut values = values.into_iter();
    std::iter::from_fn(move || Some((values.next()?, values.next()?)))
}

/// The answer of a writing function, by its first word.
#[derive(Debug, PartialEq)]
pub(super) enum ScriptReply {
    /// The call was carried out.
    Done(Option<Value>),
    /// The message is a duplicate. Holds the encoded first answer.
    Known(Vec<u8>),
    /// The entity's last record has another number.
    Elsewhere(u64),
    /// The entity is archived. Holds its stub.
    Archived(Vec<u8>),
    /// There is nothing to change.
    Gone,
    /// Another node holds the shard.
    HeldBy { epoch: Epoch, node: String, left_ms: u64 },
}

/// Reads the answer of a writing function. A refusal because of the epoch is an error.
pub(super) fn read_reply(
    what: &str,
    shard: ShardId,
    held: Epoch,
    value: Value,
) -> Result<ScriptReply, Error> {
    let mut words = read_list(what, value)?.into_iter();
    let mut next = || words.next().unwrap_or(Value::Nil);
    Ok(match read_text(what, next())?.as_str() {
        "OK" => ScriptReply::Done(words.next()),
        "DUP" => ScriptReply::Known(read_bytes(what, next())?),
        "CONFLICT" => {
            let found = read_bytes(what, next())?;
            let found = found
                .as_slice()
                .try_into()
                .map_err(|_short| reply_error(what, &Value::BulkString(found.clone())))?;
            ScriptReply::Elsewhere(u64::from_be_bytes(found))
        }
        "ARCHIVED" => ScriptReply::Archived(read_bytes(what, next())?),
        "GONE" => ScriptReply::Gone,
        "HELD" => ScriptReply::HeldBy {
            epoch: Epoch(read_number(what, next())?),
            node: read_text(what, next())?,
            left_ms: read_number(what, next())?,
        },
        "FENCED" => {
            return Err(Error::Fenced { shard, held, current: Epoch(read_number(what, next())?) });
        }
        "SUSPECT" => return Err(Error::Suspect { shard, why: read_text(what, next())? }),
        other => return Err(reply_error(what, &Value::SimpleString(other.to_owned()))),
    })
}
