//! Parses `encoding:`, by which an operation publishes Avro or Protobuf.

use std::sync::OnceLock;

use syncline_model::document::{Fields, Item};

use super::super::{BodyTemplate, EncodedBody, OutgoingSchema, RequestTemplate};

/// Turns the body of an operation's request into one that is encoded as `encoding` says.
pub(super) fn apply(encoding: Fields<'_>, operation: &Item<'_>, request: Option<&mut RequestTemplate>) {
    let item = encoding.item();
    if operation.node().get("publish").is_none() {
        item.refuse("`encoding` is for operations with `publish`", "delete it, or write `format`");
    } else if operation.node().get("format").is_some() {
        item.refuse("both `encoding` and `format`", "keep one of them");
    }
    let (Some((schema, message)), Some(request)) = (parse(encoding), request) else { return };
    let tree = match &request.body {
        BodyTemplate::Json(tree) => tree.clone(),
        // The format of the connector.
        BodyTemplate::Formatted(body) => body.tree.clone(),
        _ => return item.refuse("the message has no `body` to encode", "write one, or delete `encoding`"),
    };
    request.body = BodyTemplate::Encoded(Box::new(EncodedBody { tree, schema, message }));
}

fn parse(mut fields: Fields<'_>) -> Option<(OutgoingSchema, Option<String>)> {
    let message = fields.optional_text("message").map(|message| message.value);
    let schema = if let Some(path) = fields.optional_text("schema") {
        Some(OutgoingSchema::File { path, compiled: OnceLock::new() })
    } else {
        let (registry, subject) = (fields.text("registry"), fields.text("subject"));
        let version = fields.optional("version").filter(|item| item.node().as_text() != Some("latest"));
        let version = version.and_then(|item| item.number_within(1..=i32::MAX.cast_unsigned()));
        registry.zip(subject).map(|(registry, subject)| OutgoingSchema::Subject {
            registry,
            subject: subject.value,
            version: version.map(|version| version.value),
        })
    };
    fields.finish();
    Some((schema?, message))
}
