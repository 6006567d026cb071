//! Reads a file as a node would, and returns the messages that it becomes. For tests of sources and for the tie-out; nothing is stored or sent.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use parking_lot::Mutex;
use syncline_base::blobs::BlobStore;
use syncline_base::clock::SystemClock;
use syncline_base::deliver::{Deliver, DeliverError, Priority, Reply};
use syncline_base::folder::{FileVersion, FolderPart};
use syncline_base::problem::HttpProblem;
use syncline_formats::statement::LineFate;
use syncline_model::builtin::{STATEMENT_CHAIN, STATEMENT_DAY};
use syncline_model::decision::{Answer, Verdict};
use syncline_model::envelope::{Body, Envelope};
use syncline_model::id::EntityId;
use syncline_model::outbox::QUARANTINE;
use syncline_model::value::Value;

use crate::inputs::poll::PollError;
use crate::pipeline::feed::FeedSender;
use crate::pipeline::gate::Schemas;
use crate::source::SourceDef;
use crate::verify::KeyRequest;
use crate::{Ingress, IngressDeps, IngressLimits, SenderApi, StatementUpload, StoredMessages};

/// Maximum size of a file, in bytes.
const FILE_MAX: usize = 16 << 20;

/// A message that a file became.
#[derive(Debug, Clone, PartialEq)]
pub enum RehearsedMessage {
    /// The message goes to an entity.
    Sent {
        /// The entity, e.g. `price/SKU-1`.
        to: String,
        /// The event or command.
        name: Arc<str>,
        /// Its data.
        data: Value,
    },
    /// The message would be kept in quarantine, for this reason.
    Quarantined(String),
}

/// Maximum number of a refused row's characters in the reason.
const ROW_SHOWN_MAX: usize = 300;

/// A stand-in for the node that collects messages instead of delivering them.
#[derive(Debug, Default)]
struct MessageCollector(Mutex<Vec<RehearsedMessage>>);

#[async_trait]
impl Deliver for MessageCollector {
    async fn deliver(&self, message: Envelope, _priority: Priority) -> Result<Reply, DeliverError> {
        let (name, data) = match message.body {
            Body::Event(event) => (event.name, event.data),
            Body::Command(command) => (command.name, command.data),
            _ => return Err(DeliverError::Stopping),
        };
        let is_own = [STATEMENT_CHAIN, STATEMENT_DAY].contains(&message.subject.kind());
        let heard = if message.subject.kind() == QUARANTINE {
            let reason = data.get("reason").map_or_default(Value::to_plain_text);
            let row = data.get("content").filter(|row| row.as_map().is_some()).map(Value::to_json);
            let row = row.map(|row| format!(" (in {})", row.chars().take(ROW_SHOWN_MAX).collect::<String>()));
            RehearsedMessage::Quarantined(reason + &row.unwrap_or_default())
        } else {
            RehearsedMessage::Sent { to: message.subject.to_string(), name, data }
        };
        self.0.lock().extend((!is_own).then_some(heard));
        let answer = Answer { seq: 1, status: "".into(), verdict: Verdict::Applied };
        Ok(Reply { answer, duplicate: false })
    }
}

#[async_trait]
impl StoredMessages for MessageCollector {
    async fn read(&self, _entity: &EntityId, _seq: u64) -> Result<Option<Envelope>, DeliverError> {
        Ok(None)
    }
}

#[async_trait]
impl SenderApi for MessageCollector {
    async fn ask(&self, _question: KeyRequest) -> Result<Bytes, String> {
        Err("nobody is called in a test".to_owned())
    }
}

/// A source that reads files for a test.
pub struct Rehearsal {
    ingress: Arc<Ingress>,
    listener: Arc<MessageCollector>,
    source: Arc<str>,
}

impl fmt::Debug for Rehearsal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Rehearsal").field("source", &self.source).finish_non_exhaustive()
    }
}

impl Rehearsal {
    /// Prepares a source.
    ///
    /// # Errors
    /// It does not read files, or also gets webhooks, for which it needs its secrets.
    pub fn new(source: SourceDef, schemas: Schemas) -> Result<Self, String> {
        if source.sends
            || (source.watch.is_none() && source.batch.is_none() && !source.takes_only_statements())
        {
            return Err(format!("source `{}` does not only read files", source.name));
        }
        let (listener, name) = (Arc::new(MessageCollector::default()), source.name.clone());
        let body_max = source.body_max.unwrap_or_default();
        let deps = IngressDeps {
            blobs: BlobStore::new(()),
            sources: vec![source],
            schemas,
            entities: listener.clone(),
            messages: listener.clone(),
            sender: listener.clone(),
            admit: Arc::new(|_headers| Err(HttpProblem::not_authenticated())),
            rights: Arc::new(()),
            clock: Arc::new(SystemClock),
            limits: IngressLimits {
                requests_max: usize::MAX,
                body_max: FILE_MAX,
                body_rate_min: 1,
                bytes_in_flight_max: (FILE_MAX * 4).max(body_max.saturating_mul(2)),
                remember: Duration::from_hours(1),
            },
        };
        let ingress = Ingress::open(deps, &|_reference| None).map_err(|error| error.to_string())?;
        Ok(Self { ingress, listener, source: name })
    }

    /// Reads a whole file.
    ///
    /// # Errors
    /// Why none of it can be read.
    pub async fn read_file(&self, name: &str, text: &str) -> Result<Vec<RehearsedMessage>, String> {
        self.read_bytes(name, text.as_bytes()).await
    }

    /// Reads a whole file in any encoding.
    ///
    /// # Errors
    /// Why none of it can be read.
    pub async fn read_bytes(&self, name: &str, content: &[u8]) -> Result<Vec<RehearsedMessage>, String> {
        let receiver = self.ingress.receivers.get(&self.source).ok_or("the source is not served")?;
        if receiver.source.takes_only_statements() {
            let upload =
                StatementUpload { content: Bytes::copy_from_slice(content), ..StatementUpload::default() };
            let report = self
                .ingress
                .take_upload(receiver, FeedSender { name: &self.source, by: None }, &upload)
                .await;
            let refused = report
                .map_err(|error| error.to_string())?
                .lines
                .into_iter()
                .filter(|line| line.fate == LineFate::Refused);
            let mut messages = std::mem::take(&mut *self.listener.0.lock());
            messages.extend(refused.map(|line| RehearsedMessage::Quarantined(line.why)));
            return Ok(messages);
        }
        let file = FileVersion { name: name.to_owned(), id: "test".to_owned(), ..FileVersion::default() };
        let data = STANDARD.encode(content);
        let part = FolderPart { file: Some(file), data, is_last: true, ..FolderPart::default() };
        let part = serde_json::to_value(part).map_err(|error| error.to_string())?;
        let stored = self.ingress.store_part(receiver, &Value::Null, &Value::from(&part)).await;
        if let Err(PollError::Unusable(why) | PollError::Later(why)) = stored {
            return Err(why);
        }
        Ok(std::mem::take(&mut *self.listener.0.lock()))
    }
}
