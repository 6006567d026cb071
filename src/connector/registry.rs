//! Fetches schemas from a registry with Confluent's REST API, and caches them. The registry is an ordinary connector, which signs in as usual.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use http::header::ACCEPT;
use http::{HeaderMap, HeaderValue};
use lru::LruCache;
use parking_lot::Mutex;
use syncline_base::clock::SharedClock;
use syncline_encodings::{BinarySchema, SchemaLanguage, SchemaText};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use crate::auth::ConnectorCredentials;
use crate::http::encode::encode;
use crate::http::wire::{Wire, WireResponse};
use crate::json::from_json;

/// Maximum number of schemas that one schema refers to, directly or through others.
const REFERENCES_MAX: usize = 100;

/// Maximum bytes of the texts of a schema and its references.
const TEXTS_MAX: usize = 2 << 20;

/// Maximum bytes of the texts of all cached schemas. Each counts as at least [`WEIGHT_MIN`], so there are at most 512.
const CACHE_MAX: usize = 8 << 20;
const WEIGHT_MIN: usize = 16 << 10;

/// Maximum number of unusable schemas that are remembered. They have a cache of their own, so that a flood of them displaces no good one.
const FAILURES_MAX: usize = 1024;

/// The time for which an unusable schema is not asked for again.
const FAILURE_LASTS: Duration = Duration::from_secs(5);

/// The time after which the registry is asked again for the latest version of a subject.
const LATEST_LASTS: Duration = Duration::from_mins(1);

/// Maximum characters of a reason that comes from a schema's compiler, which may quote the schema.
const REASON_MAX: usize = 300;

/// The connectors as registries, by name.
pub type SchemaRegistries = Arc<BTreeMap<Arc<str>, Arc<SchemaRegistry>>>;

/// The reason why there is no schema.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RegistryError {
    /// The registry gave no clear answer. Try again later.
    #[error("{0}")]
    Unavailable(String),
    /// The registry does not have the schema, or it cannot be compiled.
    #[error("{0}")]
    Unusable(String),
}

/// A schema from a registry.
#[derive(Debug, Clone)]
pub struct RegisteredSchema {
    /// The id that messages name it by.
    pub id: u32,
    /// The schema.
    pub schema: Arc<BinarySchema>,
    /// Its share of the cache, in bytes.
    weight: usize,
    fetched_at: Timestamp,
}

/// A schema registry.
#[derive(Debug)]
pub struct SchemaRegistry {
    /// Maximum bytes of an answer.
    response_max: usize,
    base: String,
    authority: Arc<ConnectorCredentials>,
    clock: SharedClock,
    /// The schemas by the path of their request.
    schemas: Mutex<LruCache<String, RegisteredSchema>>,
    /// Reasons and their times, likewise.
    failures: Mutex<LruCache<String, (String, Timestamp)>>,
}

impl SchemaRegistry {
    pub(crate) fn new(
        response_max: usize,
        base: String,
        authority: Arc<ConnectorCredentials>,
        clock: SharedClock,
    ) -> Self {
        let (schemas, failures) = (Mutex::new(LruCache::unbounded()), Mutex::new(LruCache::unbounded()));
        Self { response_max, base, authority, clock, schemas, failures }
    }

    /// Returns the schema with an id. The registry is asked only the first time.
    ///
    /// # Errors
    /// See [`RegistryError`].
    pub async fn find_by_id(&self, wire: &dyn Wire, id: u32) -> Result<RegisteredSchema, RegistryError> {
        let path = format!("/schemas/ids/{id}");
        let cached = self.schemas.lock().get(&path).cloned();
        match cached {
            Some(cached) => Ok(cached),
            None => Box::pin(self.load(wire, path, Some(id), &format!("schema {id}"))).await,
        }
    }

    /// Returns a version of a subject, or else its latest. While the registry is unavailable, that is the latest one known.
    pub(crate) async fn find_by_subject(
        &self,
        wire: &dyn Wire,
        subject: &str,
        version: Option<u32>,
    ) -> Result<RegisteredSchema, RegistryError> {
        let version_text = version.map_or_else(|| "latest".to_owned(), |version| version.to_string());
        let (path, now) =
            (format!("/subjects/{}/versions/{version_text}", encode(subject)), self.clock.now());
        let cached = self.schemas.lock().get(&path).cloned();
        if let Some(cached) = &cached {
            if version.is_some() || now.since(cached.fetched_at) < LATEST_LASTS {
                return Ok(cached.clone());
            }
            // Other calls use the known version meanwhile.
            self.store(path.clone(), RegisteredSchema { fetched_at: now, ..cached.clone() });
        }
        let what = format!("version {version_text} of subject `{subject}`");
        match (Box::pin(self.load(wire, path, None, &what)).await, cached) {
            (Err(RegistryError::Unavailable(_)), Some(cached)) => Ok(cached),
            (loaded, _) => loaded,
        }
    }

    /// Forgets which schemas were unusable, so that the registry is asked for them again.
    pub fn forget_failures(&self) {
        self.failures.lock().clear();
    }

    /// Fetches a schema, unless that has just failed, and caches the result.
    async fn load(
        &self,
        wire: &dyn Wire,
        path: String,
        id: Option<u32>,
        what: &str,
    ) -> Result<RegisteredSchema, RegistryError> {
        let failure = self.failures.lock().get(&path).cloned();
        if let Some((why, _)) = failure.filter(|(_, at)| self.clock.now().since(*at) < FAILURE_LASTS) {
            return Err(RegistryError::Unusable(why));
        }
        let name = self.authority.connector();
        match self.fetch(wire, &path, id).await {
            Ok(found) => {
                self.store(path, found.clone());
                Ok(found)
            }
            Err(RegistryError::Unavailable(why)) => Err(RegistryError::Unavailable(format!(
                "{what} cannot be fetched from the schema registry `{name}`: {why}"
            ))),
            Err(RegistryError::Unusable(why)) => {
                let why: String = why.chars().take(REASON_MAX).collect();
                let why = format!("{what} of the schema registry `{name}` cannot be used: {why}");
                self.schemas.lock().pop(&path);
                let mut failures = self.failures.lock();
                failures.put(path, (why.clone(), self.clock.now()));
                if failures.len() > FAILURES_MAX {
                    failures.pop_lru();
                }
                Err(RegistryError::Unusable(why))
            }
        }
    }

    fn store(&self, path: String, schema: RegisteredSchema) {
        let mut schemas = self.schemas.lock();
        schemas.put(path, schema);
        while schemas.iter().map(|(_, cached)| cached.weight).sum::<usize>() > CACHE_MAX {
            schemas.pop_lru();
        }
    }

    /// Fetches a schema with its references, and compiles it.
    async fn fetch(
        &self,
        wire: &dyn Wire,
        path: &str,
        id: Option<u32>,
    ) -> Result<RegisteredSchema, RegistryError> {
        let answer = self.get(wire, path).await?;
        let id = id.or_else(|| u32::try_from(answer.get("id")?.as_int()?).ok());
        let id = id.ok_or_else(|| RegistryError::Unavailable("its answer has no id".to_owned()))?;
        let language = match answer.get("schemaType").and_then(Value::as_text) {
            None | Some("AVRO") => SchemaLanguage::Avro,
            Some("PROTOBUF") => SchemaLanguage::Protobuf,
            Some("JSON") => SchemaLanguage::Json,
            Some(other) => return Err(RegistryError::Unusable(format!("its type is {other}"))),
        };
        let mut texts = self.fetch_texts(wire, PendingSchema::read(&format!("schema-{id}"), &answer)).await?;
        let weight = texts.iter().map(|source| source.text.len()).sum::<usize>().max(WEIGHT_MIN);
        let main = texts.pop().expect("the schema itself is the last");
        let compiled =
            tokio::task::spawn_blocking(move || BinarySchema::compile(language, &main, &texts)).await;
        let schema = compiled
            .map_err(|_panic| RegistryError::Unusable("it cannot be compiled".to_owned()))?
            .map_err(|error| RegistryError::Unusable(error.to_string()))?;
        Ok(RegisteredSchema { id, schema: Arc::new(schema), weight, fetched_at: self.clock.now() })
    }

    /// Returns the texts of a schema and all its references, each after those that it refers to.
    async fn fetch_texts(
        &self,
        wire: &dyn Wire,
        main: PendingSchema,
    ) -> Result<Vec<SchemaText>, RegistryError> {
        let (mut texts, mut names, mut bytes) = (Vec::new(), BTreeSet::new(), main.source.text.len());
        let mut stack = vec![main];
        while let Some(top) = stack.last_mut() {
            if names.len() > REFERENCES_MAX || bytes > TEXTS_MAX {
                let why =
                    format!("it has more than {REFERENCES_MAX} references, or {TEXTS_MAX} bytes with them");
                return Err(RegistryError::Unusable(why));
            }
            let Some((name, path)) = top.references.pop() else {
                texts.extend(stack.pop().map(|complete| complete.source));
                continue;
            };
            if names.insert(name.clone()) {
                let answer = self.get(wire, &path).await.map_err(|error| match error {
                    RegistryError::Unusable(why) => {
                        RegistryError::Unusable(format!("reference `{name}`: {why}"))
                    }
                    unavailable @ RegistryError::Unavailable(_) => unavailable,
                })?;
                let reference = PendingSchema::read(&name, &answer);
                bytes += reference.source.text.len();
                stack.push(reference);
            }
        }
        Ok(texts)
    }

    /// Returns the registry's answer, which has a `schema`.
    async fn get(&self, wire: &dyn Wire, path: &str) -> Result<Value, RegistryError> {
        let mut answer = self.send(wire, path).await?;
        if answer.status == 401 && self.authority.can_renew() {
            answer = self.send(wire, path).await?;
        }
        read_answer(&answer)
    }

    async fn send(&self, wire: &dyn Wire, path: &str) -> Result<WireResponse, RegistryError> {
        let accept = HeaderValue::from_static("application/vnd.schemaregistry.v1+json, application/json");
        let mut request = self.authority.base_request(HeaderMap::from_iter([(ACCEPT, accept)]));
        request.url = format!("{}{path}", self.base);
        request.operation = "schema".into();
        request.response_max = self.response_max;
        let signed = self.authority.sign(&mut request, wire, &self.clock).await;
        let token = signed.map_err(|error| RegistryError::Unavailable(error.to_string()))?;
        let answer =
            wire.send(request).await.map_err(|error| RegistryError::Unavailable(error.to_string()))?;
        if answer.status == 401 {
            self.authority.discard(token, &answer.headers).await;
        }
        Ok(answer)
    }
}

/// Interprets an answer. Only the registry's own codes say that a schema does not exist: a wrong address must not send every message to quarantine.
fn read_answer(answer: &WireResponse) -> Result<Value, RegistryError> {
    let body = from_json(&answer.body).unwrap_or_default();
    let unavailable = |why: &str| RegistryError::Unavailable(format!("it answers {}{why}", answer.status));
    match (answer.status, body.get("error_code").and_then(Value::as_int)) {
        (200, _) if answer.cut => {
            Err(RegistryError::Unusable("it is larger than `response_max` of the connector".to_owned()))
        }
        (200, _) if body.get("schema").and_then(Value::as_text).is_some() => Ok(body),
        (404, Some(40_401..=40_403)) | (422, Some(42_202)) => {
            Err(RegistryError::Unusable("it does not exist".to_owned()))
        }
        (401 | 403, _) => Err(unavailable("; check the connector's credentials and their rights")),
        (429 | 500.., _) => Err(unavailable("")),
        _ => Err(unavailable(", but not as a schema registry does; check the connector's `base_url`")),
    }
}

/// A schema whose references are still to be fetched.
struct PendingSchema {
    source: SchemaText,
    /// The name and the path of each, the last one first.
    references: Vec<(String, String)>,
}

impl PendingSchema {
    fn read(name: &str, answer: &Value) -> Self {
        let read_reference = |reference: &Value| {
            let (subject, version) =
                (reference.get("subject")?.as_text()?, reference.get("version")?.as_int()?);
            // Old messages may need a version that was deleted since.
            let path = format!("/subjects/{}/versions/{version}?deleted=true", encode(subject));
            Some((reference.get("name")?.as_text()?.to_owned(), path))
        };
        let references = answer.get("references").and_then(Value::as_list).unwrap_or_default();
        let text = answer.get("schema").and_then(Value::as_text).unwrap_or_default().to_owned();
        Self {
            source: SchemaText { name: name.to_owned(), text },
            references: references.iter().rev().filter_map(read_reference).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_registry_itself_says_that_a_schema_does_not_exist() {
        for (status, body, is_final) in [
            (404, r#"{"error_code":40403}"#, true),
            (404, r#"{"error_code":404}"#, false),
            (404, "<html>", false),
            (200, "<html>", false),
            (401, r#"{"error_code":40101}"#, false),
            (500, r#"{"error_code":50001}"#, false),
        ] {
            let answer = WireResponse { status, headers: HeaderMap::new(), body: body.into(), cut: false };
            let error = read_answer(&answer).unwrap_err();
            assert_eq!(matches!(error, RegistryError::Unusable(_)), is_final, "{status} {body}");
        }
    }
}
