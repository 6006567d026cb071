//! The description of the messages that a node receives and publishes, in `AsyncAPI` 3.0.

mod published;
mod sources;
mod streams;

use serde_json::{Value, json};
use syncline_connector::contract::ConnectorDef;
use syncline_integration::Integration;

use crate::schema::{NamedParts, choose_name};

const INTRODUCTION: &str = "\
The messages that a Syncline node receives from its sources, and those that it publishes. A message can arrive more than once. If it is not \
JSON, its schema describes it after conversion to JSON. The addresses of servers depend on the environment, and are left out.";

/// Describes the sources and streams of `integration`, and the operations of its connectors that publish to a broker.
pub fn describe_messages(integration: &Integration) -> Value {
    let mut all = ChannelList::default();
    sources::add_all(&mut all, integration);
    streams::add_all(&mut all, integration);
    published::add_all(&mut all, integration);
    json!({
        "asyncapi": "3.0.0",
        "info": crate::describe_origin(integration, "Syncline messages", INTRODUCTION),
        "defaultContentType": "application/json",
        "channels": all.channels,
        "operations": all.operations,
        "components": {"schemas": all.schemas},
    })
}

/// The channels so far, each with one operation of the same name.
#[derive(Default)]
struct ChannelList {
    channels: NamedParts,
    operations: NamedParts,
    schemas: NamedParts,
}

impl ChannelList {
    /// Adds a channel, whose name is made of `words`. `action` is what the node does: `send` or `receive`.
    fn add(&mut self, action: &str, words: &str, mut channel: Value, messages: Vec<Value>) {
        let (name, mut by_name) = (choose_name(&self.channels, words), NamedParts::new());
        for message in messages {
            let words = format!("{name} {}", message["title"].as_str().unwrap_or_default());
            by_name.insert(choose_name(&by_name, &words), message);
        }
        channel["messages"] = by_name.into();
        self.operations.insert(
            name.clone(),
            json!({"action": action, "channel": {"$ref": format!("#/channels/{name}")}}),
        );
        self.channels.insert(name, channel);
    }
}

/// Names a connector in a sentence, with its kind of broker if the files tell.
fn name_connector(connector: &ConnectorDef) -> String {
    let broker = connector.broker().map(|broker| format!(" ({})", broker.title));
    format!("the connector `{}`{}", connector.name, broker.unwrap_or_default())
}

/// Returns true if a name can be part of an address, in which these characters have a meaning.
fn fits_address(name: &str) -> bool {
    !name.contains(['{', '}', '?', '#'])
}
