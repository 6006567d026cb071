//! Messages that are published as Avro or Protobuf. Their body is built as JSON, and then converted.

use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use http::header::CONTENT_TYPE;
use http::{HeaderMap, HeaderValue};
use syncline_encodings::{BinarySchema, SchemaLanguage};
use syncline_model::document::Spanned;

use super::template::FormulaTree;
use crate::http::wire::Wire;
use crate::registry::{RegistryError, SchemaRegistries};

/// The body of an operation with `encoding:`.
#[derive(Debug, Clone)]
pub struct EncodedBody {
    /// The content.
    pub tree: FormulaTree,
    /// Its schema.
    pub schema: OutgoingSchema,
    /// The full name of the Protobuf message; `None` for the first of the schema.
    pub message: Option<String>,
}

/// The place of the schema that messages are written with.
#[derive(Debug, Clone)]
pub enum OutgoingSchema {
    /// A subject of a registry. Messages begin with the id of the schema.
    Subject {
        /// The registry's connector.
        registry: Spanned<String>,
        /// The subject.
        subject: String,
        /// The version; `None` for the latest.
        version: Option<u32>,
    },
    /// A file of the integration. Messages have no header.
    File {
        /// Its path below `schemas/`.
        path: Spanned<String>,
        /// The schema, once the integration is loaded.
        compiled: OnceLock<Arc<BinarySchema>>,
    },
}

impl EncodedBody {
    /// Replaces the JSON of a request with Avro or Protobuf. A tombstone, which has no body, stays as it is.
    ///
    /// # Errors
    /// [`RegistryError::Unusable`] also if the body does not fit the schema.
    pub(crate) async fn encode(
        &self,
        body: &mut Bytes,
        headers: &mut HeaderMap,
        registries: &SchemaRegistries,
        wire: &dyn Wire,
    ) -> Result<(), RegistryError> {
        if body.is_empty() {
            return Ok(());
        }
        let missing =
            |name: &str| RegistryError::Unusable(format!("`{name}` is not part of the integration"));
        let (schema, id, name) = match &self.schema {
            OutgoingSchema::Subject { registry, subject, version } => {
                let registry = registries.get(&*registry.value).ok_or_else(|| missing(&registry.value))?;
                let found = registry.find_by_subject(wire, subject, *version).await?;
                (found.schema, Some(found.id), subject)
            }
            OutgoingSchema::File { path, compiled } => {
                (compiled.get().ok_or_else(|| missing(&path.value))?.clone(), None, &path.value)
            }
        };
        let is_avro = schema.language() == SchemaLanguage::Avro;
        let (message, json) = (self.message.clone(), body.clone());
        // A foreign schema may make the conversion slow, or the library panic.
        let encoded = tokio::task::spawn_blocking(move || match id {
            Some(id) => schema.encode_framed(id, message.as_deref(), &json),
            None => schema.encode(message.as_deref(), &json),
        });
        let unfit = |why: String| {
            RegistryError::Unusable(format!("the body does not fit the schema `{name}`: {why}"))
        };
        let encoded = encoded.await.map_err(|_panic| unfit("the schema is malformed".to_owned()))?;
        *body = encoded.map_err(|error| unfit(error.to_string()))?.into();
        let content_type = if is_avro { "application/avro" } else { "application/x-protobuf" };
        headers.entry(CONTENT_TYPE).or_insert_with(|| HeaderValue::from_static(content_type));
        Ok(())
    }
}
