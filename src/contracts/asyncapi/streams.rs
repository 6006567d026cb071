//! The channels of streams, with the events that `syncline_actors::stream` makes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::{Value, json};
use syncline_actors::process::{Field, FieldKind, Process};
use syncline_actors::stream::ProcessStream;
use syncline_integration::Integration;
use syncline_model::definitions::{DataType, ShapeMember};

use super::ChannelList;
use super::published::{describe_channel, describe_message};
use crate::schema::{
    allow_null, annotate, describe_constant, describe_object, describe_output, describe_text, list_members,
};

pub(super) fn add_all(all: &mut ChannelList, integration: &Integration) {
    let mut channels: BTreeMap<&str, (Value, Vec<Value>)> = BTreeMap::new();
    for (kind, streams) in &integration.streams {
        let Some(process) = integration.catalog.newest(kind) else { continue };
        for stream in streams {
            let Some(connector) = integration.connectors.get(&stream.connector) else { continue };
            let Some(operation) = connector.operations.get(&stream.operation) else { continue };
            let open =
                || (describe_channel(&format!("Stream {}", stream.name), connector, operation), Vec::new());
            let event = describe_event(stream, process);
            let mut message = describe_message(kind, operation, &event);
            let names_type = message["headers"]["properties"].get("content-type").is_some();
            if message["payload"] == event && message["contentType"] == "application/json" && !names_type {
                message["contentType"] = "application/cloudevents+json".into();
            }
            let note = format!(
                "{}, version {}. Records of other versions have their own states and fields.",
                process.title, process.version
            );
            channels.entry(&*stream.name).or_insert_with(open).1.push(annotate(message, &note));
        }
    }
    for (name, (channel, messages)) in channels {
        all.add("send", &format!("stream {name}"), channel, messages);
    }
}

fn is_chosen(names: Option<&BTreeSet<String>>, name: &str) -> bool {
    names.is_none_or(|names| names.contains(name))
}

fn describe_event(stream: &ProcessStream, process: &Process) -> Value {
    let kind = &*process.name;
    let states = process.states.keys().filter(|state| is_chosen(stream.states.as_ref(), state));
    let entries = states.map(|state| format!("{kind}.entered.{state}"));
    let types: Vec<_> = entries.chain(stream.has_updates.then(|| format!("{kind}.updated"))).collect();
    let mut event_type = describe_text("What happened.");
    if !types.is_empty() {
        event_type["enum"] = types.into();
    }
    let changed = json!({"type": "array", "items": {"type": "string"}});
    let data = describe_object([
        ("process", describe_constant(kind), true),
        ("version", annotate(json!({"type": "integer"}), "The version of the process."), true),
        ("key", describe_text("The business key."), true),
        ("state", describe_text("The state after the event."), true),
        ("previous", allow_null(describe_text("The state before it.")), true),
        ("ended", allow_null(describe_text("At the end: `completed`, `cancelled` or `failed`.")), true),
        ("cause", describe_text("A message's type, a call's outcome, `timer` or `person`."), true),
        ("changed", annotate(changed, "The names of the changed fields."), true),
        ("fields", annotate(describe_fields(stream, process), "Null if they are too large."), true),
    ]);
    describe_object([
        ("specversion", describe_constant("1.0"), true),
        ("id", describe_text("The same in a repetition."), true),
        ("source", describe_constant(&stream.source), true),
        ("type", event_type, true),
        ("subject", describe_text("The business key."), true),
        ("time", json!({"type": "string", "format": "date-time"}), true),
        ("datacontenttype", describe_constant("application/json"), true),
        ("partitionkey", describe_text("`kind/key`."), true),
        ("sequence", describe_text("Orders the events of one record, if compared as text."), true),
        ("correlationid", describe_text("The id that related messages share."), true),
        ("traceparent", describe_text("The W3C trace context."), false),
        ("data", data, true),
    ])
}

fn describe_fields(stream: &ProcessStream, process: &Process) -> Value {
    let chosen = process.fields.iter().filter(|(name, _)| is_chosen(stream.fields.as_ref(), name));
    let members = chosen
        .map(|(name, field)| (name.as_str().into(), ShapeMember { kind: to_type(field), is_optional: true }));
    let schema = describe_output(&DataType::Shape(Arc::new(members.collect())), &stream.mask);
    allow_null(describe_object(
        list_members(&schema).map(|(name, field, _)| (name, allow_null(field), false)),
    ))
}

fn to_type(field: &Field) -> DataType {
    field.declared.clone().unwrap_or_else(|| match field.kind {
        FieldKind::Text => DataType::Text,
        FieldKind::Number => DataType::Number,
        FieldKind::Bool => DataType::Bool,
        FieldKind::List => DataType::List(Arc::default()),
        FieldKind::Map => DataType::Map,
        FieldKind::Any => DataType::Any,
    })
}
