//! Maps a message as its source would, without a node, for tests of sources.

pub mod files;

use axum::http::HeaderMap;
use syncline_expr::LazyValue;
use syncline_model::envelope::{Envelope, Evidence, RawBytes};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use crate::identify::{Identifier, ListElement, RawMessage};
use crate::pipeline::UNTYPED;
use crate::pipeline::gate::{ReceivedMessage, Schemas, check_and_map};
use crate::source::SourceDef;

/// Returns the canonical messages that a source makes of a message, in order. `event_type` replaces the type that the message itself has; polled
/// items and rows of files have none.
///
/// # Errors
/// The reason why the message would go to quarantine.
pub fn rehearse(
    source: &SourceDef,
    schemas: &Schemas,
    headers: &HeaderMap,
    body: &[u8],
    event_type: Option<&str>,
) -> Result<Vec<Envelope>, String> {
    let identifier = Identifier::compile(&source.preset.identify).map_err(|mistakes| mistakes.join("; "))?;
    let format = &source.preset.format;
    let tombstone = source.identify_tombstone(headers);
    let read = if tombstone.is_some() {
        Value::Null
    } else {
        let read = format.read(body, body.len(), None);
        read.map_err(|error| format!("the message is not {}: {error}", format.kind.name()))?.value
    };
    let json = read.to_json();
    let texts =
        headers.iter().map(|(name, value)| (name.as_str(), String::from_utf8_lossy(value.as_bytes())));
    let visible = Value::map(texts.map(|(name, text)| (name, Value::from(&*text))));
    let mut envelopes = Vec::new();
    let messages = match tombstone {
        Some(identity) => vec![RawMessage::whole(&[], Ok(identity))],
        None => identifier.find_messages_in(headers, body, json.as_bytes()).map_err(|why| why.to_string())?,
    };
    for message in messages {
        let identity = message.identity.map_err(|why| why.to_string())?;
        let own_type = identity.event_type.as_deref().unwrap_or(UNTYPED);
        let event_type = event_type.unwrap_or(own_type);
        if source.ignores(event_type) {
            continue;
        }
        let element = message.element.as_ref().map(|_| Value::from_json(message.raw, message.raw.len()));
        let outer = message.element.as_ref().map(ListElement::read_outer);
        let received = ReceivedMessage {
            id: &identity.id,
            dedupe: &identity.dedupe,
            event_type,
            sender: &source.name,
            body: &element.transpose().map_err(|error| error.to_string())?.unwrap_or_else(|| read.clone()),
            outer: outer.as_ref().map(|outer| outer as &dyn LazyValue),
            headers: &visible,
            at: Timestamp(0),
            traceparent: None,
            is_untyped: !format.is_json(),
            evidence: Evidence { content_type: None, key_id: None, body: RawBytes([].into()) },
        };
        let understood = check_and_map(source, schemas, &received).map_err(|why| why.to_string())?;
        if let Some(why) = understood.left_out {
            return Err(why.to_string());
        }
        envelopes.extend(understood.envelopes);
    }
    Ok(envelopes)
}
