//! The commands and events that the processes accept.

use serde_json::{Value, json};
use syncline_actors::process::check::list_data_reads;
use syncline_actors::process::{Catalog, Process, record};
use syncline_api::patterns::{KEY, PRINTABLE};
use syncline_model::definitions::DataType;
use syncline_model::value::Value as ModelValue;

use crate::schema::{
    NamedParts, add_schema, allow_null, annotate, describe_constant, describe_input, describe_object,
    describe_text,
};

const OLDER_RECORDS: &str =
    " A record with a lower `version` accepts only what that version declares, until it is migrated.";

/// Adds the schemas `Command` and `Event`, each a choice among the messages of all processes.
pub(super) fn add_schemas(schemas: &mut NamedParts, catalog: &Catalog) {
    for (title, tag, is_command) in [("Command", "command", true), ("Event", "type", false)] {
        let (mut choices, mut mapping) = (Vec::new(), NamedParts::new());
        for process in catalog.names().into_iter().filter_map(|name| catalog.newest(name)) {
            for (name, _) in process.messages.iter().filter(|(_, message)| message.is_command == is_command) {
                let short = name.strip_prefix(&format!("{}.", process.name)).unwrap_or(name);
                let words = format!("{} {short} {title}", process.name);
                let reference = add_schema(schemas, &words, describe_message(process, name));
                mapping.insert(name.to_string(), reference["$ref"].clone());
                choices.push(reference);
            }
        }
        let schema = match choices.len() {
            0 => json!({"type": "object", "description": "No process declares one."}),
            // openapi-python-client fails on a lone reference, which it takes for a second model of the same name.
            1 => json!({"oneOf": choices, "anyOf": choices}),
            // Two processes can accept messages of the same name.
            count if count > mapping.len() => json!({"oneOf": choices}),
            _ => json!({"oneOf": choices, "discriminator": {"propertyName": tag, "mapping": mapping}}),
        };
        schemas.insert(title.to_owned(), schema);
    }
}

fn describe_message(process: &Process, name: &str) -> Value {
    let (message, kind) = (&process.messages[name], &*process.name);
    let mut entity = describe_text(&format!("`{kind}/` and the business key, of at most 200 bytes."));
    entity["pattern"] = format!("^{kind}/{}", KEY.trim_start_matches('^')).into();
    let (data, needs_data) = describe_data(process, name);
    let correlation = describe_id("The id that related messages share; by default the entity.");
    let mut schema = if message.is_command {
        describe_object([
            ("entity", entity, true),
            ("command", describe_constant(name), true),
            ("data", data, needs_data),
            ("correlation_id", correlation, false),
        ])
    } else {
        describe_object([
            ("specversion", describe_constant("1.0"), true),
            ("id", describe_id("With `source`, it identifies a repetition."), true),
            ("source", describe_id("The sender."), true),
            ("type", describe_constant(name), true),
            ("subject", entity, true),
            ("data", data, needs_data),
            ("time", json!({"type": ["string", "null"], "format": "date-time"}), false),
            ("correlationid", allow_null(correlation), false),
            ("causationid", allow_null(describe_id("The id of the message that caused it.")), false),
            ("traceparent", allow_null(describe_id("The W3C trace context.")), false),
        ])
    };
    schema["additionalProperties"] = (!message.is_command).into();
    schema["x-syncline-process"] = kind.into();
    let starts = if message.starts { " It can start a record." } else { "" };
    let older = if process.version > 1 { OLDER_RECORDS } else { "" };
    annotate(schema, &format!("{}, version {}.{starts}{older}", process.title, process.version))
}

/// Returns the schema of a message's data, and true if the data is required.
fn describe_data(process: &Process, name: &str) -> (Value, bool) {
    if let Some(schema) = describe_record_data(name).filter(|_| process.is_record_message(name)) {
        return (schema, true);
    }
    if let Some(kind) = &process.messages[name].data {
        let is_optional = kind.fit(&ModelValue::Null).is_ok();
        let schema = describe_input(kind);
        let needs_data = kind.fit(&ModelValue::map::<String>([])).is_err();
        return (if is_optional { allow_null(schema) } else { schema }, needs_data);
    }
    let read: Vec<_> = list_data_reads(process, name).unwrap_or_default().into_keys().collect();
    let reads = if read.is_empty() { String::new() } else { format!(" It reads `{}`.", read.join("`, `")) };
    (json!({"description": format!("The process declares no type.{reads}")}), false)
}

/// Describes the data of the commands that all master data accepts. The program checks it itself, without a declared type.
fn describe_record_data(command: &str) -> Option<Value> {
    let id = |name, description| (name, annotate(describe_input(&DataType::Text), description), true);
    let map = |name, description, is_required| {
        (name, annotate(describe_input(&DataType::Map), description), is_required)
    };
    let system = id("system", "The connector.");
    Some(describe_object(match command {
        record::MERGE => vec![id("into", "The key of the record that survives.")],
        record::LINK => vec![system, id("id", "The record's id there.")],
        record::UNLINK | record::RECREATE => vec![system],
        record::RESTORE => vec![
            map("values", "The values to write, by path.", true),
            map("expect", "The current values.", false),
        ],
        _ => return None,
    }))
}

fn describe_id(description: &str) -> Value {
    json!({"type": "string", "pattern": PRINTABLE, "maxLength": 512, "description": description})
}
