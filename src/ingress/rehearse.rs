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

/// The messages that a node would make of one page of a poll.
#[doc(hidden)]
#[derive(Debug)]
pub struct RehearsedPage {
    /// The canonical messages of its items.
    pub envelopes: Vec<Envelope>,
    /// The reason for each item that would go to quarantine.
    pub quarantined: Vec<String>,
    /// The cursor after it.
    pub next: Value,
    /// True if another page follows.
    pub more: bool,
}

/// Reads the `result` of a poll's call that began at `cursor`, and stores nothing.
///
/// # Errors
/// The source is not polled, or the page does not match it.
#[doc(hidden)]
pub fn rehearse_page(
    source: &SourceDef,
    schemas: &Schemas,
    cursor: &Value,
    result: &Value,
    now: Timestamp,
) -> Result<RehearsedPage, String> {
    let poll = source.poll.as_ref().ok_or_else(|| format!("source `{}` is not polled", source.name))?;
    let ReadPage { pieces, next, more } = poll.read_page(cursor, result, now, now)?;
    let mut page = RehearsedPage { envelopes: Vec::new(), quarantined: Vec::new(), next, more };
    let headers = Value::Map(std::sync::Arc::default());
    for piece in &pieces {
        let received = ReceivedMessage {
            id: &piece.id,
            dedupe: &piece.id,
            event_type: &piece.event_type,
            sender: &source.name,
            body: &piece.body,
            outer: None,
            headers: &headers,
            at: now,
            traceparent: None,
            is_untyped: piece.is_untyped,
            evidence: Evidence { content_type: None, key_id: None, body: RawBytes([].into()) },
        };
        match check_and_map(source, schemas, &received) {
            Ok(understood) => {
                page.quarantined.extend(understood.left_out.map(|why| why.to_string()));
                page.envelopes.extend(understood.envelopes);
            }
            Err(why) => page.quarantined.push(why.to_string()),
        }
    }
    Ok(page)
}
