//! Describes the interfaces of an integration for other teams, without I/O.
//!
//! Schemas come from the types of `syncline-api` and from the integration's files. Only the list of routes is written here, in
//! `openapi/routes.rs`.

mod asyncapi;
mod openapi;
mod schema;

use serde_json::{Value, json};
use syncline_integration::Integration;

pub use asyncapi::describe_messages;
pub use openapi::describe_api;

/// Returns the part `info` of a description. Its version names the program and the integration.
fn describe_origin(integration: &Integration, title: &str, description: &str) -> Value {
    let version = format!("{}+{}", env!("CARGO_PKG_VERSION"), integration.hash);
    json!({"title": title, "version": version, "description": description})
}
