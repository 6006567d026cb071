//! The descriptions of a node's interfaces.

/// The descriptions of an integration's interfaces, for other teams.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Contracts {
    /// The routes, commands and views, in `OpenAPI` 3.1.
    pub openapi: serde_json::Value,
    /// The sources, streams and published messages, in `AsyncAPI` 3.0.
    pub asyncapi: serde_json::Value,
}
