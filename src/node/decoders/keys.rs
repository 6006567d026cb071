//! The keys of Kafka's messages, which sources see as headers.

use bytes::Bytes;
use http::{HeaderMap, HeaderName, HeaderValue};
use syncline_actors::value::Value;

const KEY: &str = "key";

/// Maximum number of a key's fields that become headers.
const FIELDS_MAX: usize = 32;

/// Returns the bytes of a message's key. One with the registry's header is no text, so it is in hexadecimal.
pub(super) fn read_key(headers: &HeaderMap) -> Option<Bytes> {
    let key = headers.get(KEY).filter(|key| !key.is_empty())?.as_bytes();
    Some(hex::decode(key).unwrap_or_else(|_text| key.to_vec()).into())
}

/// Adds a converted key to the headers: a text or a number as `key`, and those in a record as `key-<field>`.
pub(super) fn add_key(json: &[u8], headers: &mut HeaderMap) {
    let key = Value::from_json(json, json.len()).unwrap_or_default();
    let fields = key.as_map().into_iter().flatten().take(FIELDS_MAX);
    let fields = fields.map(|(name, value)| (format!("{KEY}-{name}"), value));
    for (name, value) in fields.chain([(KEY.to_owned(), &key)]) {
        if !matches!(value, Value::Null | Value::List(_) | Value::Map(_))
            && let Ok(name) = HeaderName::try_from(name)
            && let Ok(value) = HeaderValue::try_from(value.to_plain_text())
        {
            headers.insert(name, value);
        }
    }
}
