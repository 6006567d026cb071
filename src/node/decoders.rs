//! Converts the Avro and Protobuf messages of sources to JSON, with schemas from a registry or from a file.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use http::header::CONTENT_TYPE;
use http::{HeaderMap, HeaderValue};
use syncline_connector::ConnectorClients;
use syncline_connector::http::wire::Wire;
use syncline_connector::registry::{RegistryError, SchemaRegistry};
use syncline_encodings::{BinarySchema, DecodedMessage, Error, split_schema_id};
use syncline_ingress::Ingress;
use syncline_ingress::decode::{DecodeFailure, EncodedMessage, MessageDecoder, SCHEMA_TYPE};
use syncline_ingress::source::EncodingRule;
use syncline_integration::{Files, compile_schema_file};

mod keys;

/// The decoders of all sources that have an `encoding`.
#[derive(Debug)]
pub(super) struct SourceDecoders {
    sources: BTreeMap<Arc<str>, IncomingSchemas>,
    wire: Arc<dyn Wire>,
}

/// The schemas of one source.
#[derive(Debug)]
enum IncomingSchemas {
    Registry { registry: Arc<SchemaRegistry>, has_encoded_keys: bool },
    File { schema: Arc<BinarySchema>, message: Option<String> },
}

/// A converted key or body, with its schema.
struct DecodedPart {
    decoded: DecodedMessage,
    schema: Arc<BinarySchema>,
    id: Option<u32>,
}

impl SourceDecoders {
    /// Gives `ingress` the decoders of its sources. The integration was checked, so their registries and files exist.
    pub(super) fn install(
        ingress: &Ingress,
        connectors: &ConnectorClients,
        files: &Files,
        wire: Arc<dyn Wire>,
    ) {
        let find_schemas = |rule: &EncodingRule| match rule {
            EncodingRule::Registry { connector, has_encoded_keys } => {
                let registry = connectors.find_registry(&connector.value)?;
                Some(IncomingSchemas::Registry { registry, has_encoded_keys: *has_encoded_keys })
            }
            EncodingRule::File { path, message } => {
                let schema = Arc::new(compile_schema_file(files, &path.value)?.ok()?);
                Some(IncomingSchemas::File { schema, message: message.clone() })
            }
        };
        let sources = ingress
            .sources()
            .filter_map(|source| Some((source.name.clone(), find_schemas(source.encoding.as_ref()?)?)));
        ingress.set_decoder(Arc::new(Self { sources: sources.collect(), wire }));
    }

    /// Converts the key or the body of `message`; `what` says which.
    async fn decode_part(
        &self,
        schemas: &IncomingSchemas,
        message: EncodedMessage<'_>,
        (what, bytes): (&str, &Bytes),
    ) -> Result<DecodedPart, DecodeFailure> {
        let (source, bytes_max) = (message.source, message.bytes_max);
        let unreadable = |why: String| {
            DecodeFailure::Unreadable(format!(
                "{what} cannot be decoded: {why}; ask the sender for a corrected message, \
                 or correct the schema or `encoding` in config/sources/{source}.yaml and retry it"
            ))
        };
        match schemas {
            IncomingSchemas::Registry { registry, .. } => {
                let (id, rest) = split_schema_id(bytes).map_err(|error| unreadable(error.to_string()))?;
                let found = registry.find_by_id(&*self.wire, id).await.map_err(|error| match error {
                    RegistryError::Unavailable(why) => DecodeFailure::Unavailable(why),
                    RegistryError::Unusable(why) => unreadable(why),
                })?;
                let (schema, rest) = (found.schema.clone(), bytes.slice_ref(rest));
                let decoded = run_apart(move || schema.decode_framed(&rest, bytes_max)).await?;
                let decoded = decoded.map_err(|why| unreadable(format!("schema {id}: {why}")))?;
                Ok(DecodedPart { decoded, schema: found.schema, id: Some(id) })
            }
            IncomingSchemas::File { schema, message: name } => {
                let (shared, name, bytes) = (schema.clone(), name.clone(), bytes.clone());
                let decoded = run_apart(move || shared.decode(name.as_deref(), &bytes, bytes_max)).await?;
                Ok(DecodedPart { decoded: decoded.map_err(unreadable)?, schema: schema.clone(), id: None })
            }
        }
    }
}

/// Runs a conversion on another thread: a foreign schema may make it slow, or the library panic. The inner error is the message's.
async fn run_apart(
    decode: impl FnOnce() -> Result<DecodedMessage, Error> + Send + 'static,
) -> Result<Result<DecodedMessage, String>, DecodeFailure> {
    match tokio::task::spawn_blocking(decode).await {
        Ok(decoded) => Ok(decoded.map_err(|error| error.to_string())),
        Err(error) if error.is_panic() => Ok(Err("the schema is malformed".to_owned())),
        Err(_) => Err(DecodeFailure::Unavailable("the node is stopping".to_owned())),
    }
}

#[syncline_macros::async_impl]
impl MessageDecoder for SourceDecoders {
    async fn decode(&self, message: EncodedMessage<'_>) -> Result<(HeaderMap, Bytes), DecodeFailure> {
        let missing = || DecodeFailure::Unavailable("the schemas of the source are not loaded".to_owned());
        let schemas = self.sources.get(message.source).ok_or_else(missing)?;
        let mut headers = HeaderMap::new();
        if let IncomingSchemas::Registry { registry, has_encoded_keys } = schemas {
            if message.is_retry {
                registry.forget_failures();
            }
            if *has_encoded_keys && let Some(key) = keys::read_key(message.headers) {
                let key = self.decode_part(schemas, message, ("the key", &key)).await?;
                keys::add_key(&key.decoded.json, &mut headers);
                headers.insert(SCHEMA_TYPE, HeaderValue::from_static(key.schema.language().as_str()));
            }
        }
        if message.body.is_empty() {
            return Ok((headers, Bytes::new()));
        }
        let DecodedPart { decoded, schema, id } =
            self.decode_part(schemas, message, ("the message", message.body)).await?;
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        headers.insert(SCHEMA_TYPE, HeaderValue::from_static(schema.language().as_str()));
        if let Some(id) = id {
            headers.insert("schema-id", id.into());
        }
        if let Some(name) = decoded.name.and_then(|name| HeaderValue::try_from(name).ok()) {
            headers.insert("schema-name", name);
        }
        Ok((headers, decoded.json.into()))
    }
}
