//! Maps a message as its source would, without a node, for tests of sources and for previews.

pub mod files;

use axum::http::HeaderMap;
use syncline_expr::LazyValue;
use syncline_model::envelope::{Envelope, Evidence, RawBytes};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use crate::identify::{Identifier, ListElement, RawMessage};
use crate::inputs::poll::ReadPage;
use crate::pipeline::UNTYPED;
use crate::pipeline::feed::FeedItem;
use crate::pipeline::gate::{ReceivedMessage, Schemas, check_and_map};
use crate::source::{PollRule, SourceDef};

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

/// An item of a poll, as a message of its source.
#[doc(hidden)]
#[derive(Debug, Clone)]
pub struct PolledItem {
    /// Its id, which changes with the item.
    pub id: String,
    /// Its type.
    pub event_type: String,
    /// The item itself.
    pub body: Value,
}

/// One page of a poll.
#[doc(hidden)]
#[derive(Debug)]
pub struct RehearsedPage {
    /// Its items.
    pub items: Vec<PolledItem>,
    /// The cursor after it.
    pub next: Value,
    /// True if another page follows.
    pub more: bool,
}

/// Reads the `result` of a poll's call that began at `cursor`, and stores nothing.
///
/// # Errors
/// The page does not match the poll.
#[doc(hidden)]
pub fn rehearse_page(
    poll: &PollRule,
    cursor: &Value,
    result: &Value,
    now: Timestamp,
) -> Result<RehearsedPage, String> {
    let ReadPage { pieces, next, more } = poll.read_page(cursor, result, now, now)?;
    let items =
        pieces.into_iter().map(|FeedItem { id, event_type, body, .. }| PolledItem { id, event_type, body });
    Ok(RehearsedPage { items: items.collect(), next, more })
}

/// Returns the canonical messages of a polled item, and the reason if it would go to quarantine. It has both if only some entries of its
/// lists cannot be mapped.
#[doc(hidden)]
pub fn rehearse_item(
    source: &SourceDef,
    schemas: &Schemas,
    item: &PolledItem,
    now: Timestamp,
) -> (Vec<Envelope>, Option<String>) {
    let received = ReceivedMessage {
        id: &item.id,
        dedupe: &item.id,
        event_type: &item.event_type,
        sender: &source.name,
        body: &item.body,
        outer: None,
        headers: &Value::Map(std::sync::Arc::default()),
        at: now,
        traceparent: None,
        is_untyped: false,
        evidence: Evidence { content_type: None, key_id: None, body: RawBytes([].into()) },
    };
    match check_and_map(source, schemas, &received) {
        Ok(mapped) => (mapped.envelopes, mapped.left_out.map(|why| why.to_string())),
        Err(why) => (Vec::new(), Some(why.to_string())),
    }
}
