//! The headers of messages from Kafka and NATS, in the form that the rest of the program reads and writes.

use std::fmt::Write as _;

use http::header::AUTHORIZATION;
use http::{HeaderMap, HeaderName, HeaderValue};

use crate::shared::MESSAGE_ID;

/// Maximum number of headers that are read of a message.
pub(crate) const HEADERS_MAX: usize = 128;

/// Maximum bytes of a header. A longer one is left out.
const VALUE_MAX: usize = 4 << 10;

/// The header that says where the broker keeps a message.
const POSITION: &str = "broker-position";

/// Collects the headers of one message. The first value of a name counts, so a publisher cannot replace what the broker says.
#[derive(Debug)]
pub(crate) struct HeaderCollector(HeaderMap);

impl HeaderCollector {
    /// Begins with the position of the message, which no other message has.
    pub(crate) fn new(position: &str) -> Self {
        let mut headers = Self(HeaderMap::new());
        headers.add(POSITION, position);
        headers
    }

    /// Adds a header. Its name is written in lower case, with `-` for characters that do not fit; a value that is no text, in hexadecimal.
    pub(crate) fn add(&mut self, name: &str, value: impl AsRef<[u8]>) {
        let value = value.as_ref();
        if self.0.len() >= HEADERS_MAX || name.len() + value.len() > VALUE_MAX {
            return;
        }
        let name: String = name.chars().map(to_name_char).collect();
        let text = str::from_utf8(value).ok().and_then(|text| HeaderValue::from_str(text).ok());
        let value = text.or_else(|| HeaderValue::from_str(&to_hex(value)).ok());
        if let (Ok(name), Some(value)) = (name.parse::<HeaderName>(), value) {
            self.0.entry(name).or_insert(value);
        }
    }

    /// Returns the headers. The position identifies a message whose publisher has given it no id.
    pub(crate) fn finish(mut self) -> HeaderMap {
        if self.0.get(MESSAGE_ID).is_none_or(HeaderValue::is_empty)
            && let Some(position) = self.0.get(POSITION).cloned()
        {
            self.0.insert(MESSAGE_ID, position);
        }
        self.0
    }
}

fn to_name_char(c: char) -> char {
    if c.is_ascii_alphanumeric() || matches!(c, '_' | '.') { c.to_ascii_lowercase() } else { '-' }
}

fn to_hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::new(), |mut text, byte| {
        let _ = write!(text, "{byte:02x}");
        text
    })
}

/// Returns the headers of a request that may be published: all but credentials.
pub(crate) fn list_public(headers: &HeaderMap) -> impl Iterator<Item = (&HeaderName, &HeaderValue)> {
    headers.iter().filter(|(name, value)| !value.is_sensitive() && *name != AUTHORIZATION)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_publisher_cannot_replace_the_position() {
        let mut headers = HeaderCollector::new("orders/0/7");
        headers.add("Broker-Position", "elsewhere");
        headers.add("ce:Type", "placed");
        headers.add("key", [0, 255]);
        let headers = headers.finish();
        let found = [POSITION, MESSAGE_ID, "ce-type", "key"].map(|name| headers[name].to_str().unwrap());
        assert_eq!(found, ["orders/0/7", "orders/0/7", "placed", "00ff"]);
    }

    #[test]
    fn headers_are_bounded() {
        let mut headers = HeaderCollector::new("orders/0/7");
        headers.add("long", vec![b'a'; VALUE_MAX]);
        (0..40_000).for_each(|number| headers.add(&format!("h{number}"), "1"));
        let headers = headers.finish();
        assert!(headers.len() <= HEADERS_MAX + 1 && !headers.contains_key("long"));
    }
}
