//! The properties and headers of AMQP messages, as the headers that the rest of the program reads and writes.

use http::header::{AUTHORIZATION, CONTENT_ENCODING, CONTENT_TYPE};
use http::{HeaderMap, HeaderName, HeaderValue};
use lapin::BasicProperties;
use lapin::message::Delivery;
use lapin::types::{AMQPValue, FieldTable, ShortString};

use crate::shared::broker::Error;

/// The delivery mode of messages that survive a restart of the broker.
const PERSISTENT: u8 = 2;

/// The code of a request that does not fit the protocol.
const SYNTAX_ERROR: u16 = 502;

/// Returns the properties and headers of a delivered message. The names of its own headers are written in lower case, with `-` for characters
/// that do not fit. Lists and tables are left out.
pub(super) fn read(delivery: &Delivery) -> HeaderMap {
    let properties = &delivery.properties;
    let mut headers = HeaderMap::new();
    let mut put = |name: &str, text: &str| {
        let name: String =
            name.chars().map(|c| if is_name_char(c) { c.to_ascii_lowercase() } else { '-' }).collect();
        if let (Ok(name), Ok(value)) = (name.parse::<HeaderName>(), HeaderValue::from_str(text)) {
            // The message's own headers come last, and do not replace its properties.
            headers.entry(name).or_insert(value);
        }
    };
    let known = [
        ("message-id", properties.message_id()),
        ("type", properties.kind()),
        ("correlation-id", properties.correlation_id()),
        ("content-type", properties.content_type()),
        ("content-encoding", properties.content_encoding()),
        ("reply-to", properties.reply_to()),
        ("app-id", properties.app_id()),
        ("user-id", properties.user_id()),
    ];
    for (name, value) in known {
        if let Some(value) = value {
            put(name, value.as_str());
        }
    }
    if let Some(at) = properties.timestamp() {
        put("timestamp", &at.to_string());
    }
    put("exchange", delivery.exchange.as_str());
    put("routing-key", delivery.routing_key.as_str());
    for (name, value) in properties.headers().iter().flat_map(FieldTable::inner) {
        if let Some(text) = to_text(value) {
            put(name.as_str(), &text);
        }
    }
    headers
}

fn is_name_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.')
}

fn to_text(value: &AMQPValue) -> Option<String> {
    Some(match value {
        AMQPValue::Boolean(value) => value.to_string(),
        AMQPValue::ShortShortInt(value) => value.to_string(),
        AMQPValue::ShortShortUInt(value) => value.to_string(),
        AMQPValue::ShortInt(value) => value.to_string(),
        AMQPValue::ShortUInt(value) => value.to_string(),
        AMQPValue::LongInt(value) => value.to_string(),
        AMQPValue::LongUInt(value) => value.to_string(),
        AMQPValue::LongLongInt(value) => value.to_string(),
        AMQPValue::Float(value) => value.to_string(),
        AMQPValue::Double(value) => value.to_string(),
        AMQPValue::Timestamp(value) => value.to_string(),
        AMQPValue::ShortString(value) => value.to_string(),
        AMQPValue::LongString(value) => String::from_utf8(value.as_bytes().to_vec()).ok()?,
        _ => return None,
    })
}

/// Converts a text that the protocol limits to 255 bytes.
///
/// # Errors
/// It is longer, or has a NUL.
pub(super) fn to_short(what: &str, text: &str) -> Result<ShortString, Error> {
    let wrong = |_| Error::Refused {
        code: SYNTAX_ERROR,
        text: format!("{what} is longer than 255 bytes, or has a NUL"),
    };
    ShortString::try_new(text).map_err(wrong)
}

/// Returns the properties of a message with these headers. Credentials are left out.
///
/// # Errors
/// A value is too long for its property.
pub(super) fn write(headers: &HeaderMap) -> Result<BasicProperties, Error> {
    let mut properties = BasicProperties::default().with_delivery_mode(PERSISTENT);
    let mut own = FieldTable::default();
    let is_secret = |name: &HeaderName, value: &HeaderValue| value.is_sensitive() || name == AUTHORIZATION;
    for (name, value) in headers.iter().filter(|(name, value)| !is_secret(name, value)) {
        let text = String::from_utf8_lossy(value.as_bytes()).into_owned();
        let short = || to_short(name.as_str(), &text);
        properties = match name.as_str() {
            "message-id" => properties.with_message_id(short()?),
            "type" => properties.with_type(short()?),
            "correlation-id" => properties.with_correlation_id(short()?),
            "reply-to" => properties.with_reply_to(short()?),
            "app-id" => properties.with_app_id(short()?),
            _ if name == CONTENT_TYPE => properties.with_content_type(short()?),
            _ if name == CONTENT_ENCODING => properties.with_content_encoding(short()?),
            name => {
                own.insert(to_short("the name of a header", name)?, AMQPValue::LongString(text.into()));
                properties
            }
        };
    }
    Ok(if own.inner().is_empty() { properties } else { properties.with_headers(own) })
}
