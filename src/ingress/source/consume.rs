//! The section `consume:` of a source whose messages wait in a queue.

use http::HeaderMap;
use syncline_model::document::{Fields, Item, Spanned};

use super::SourceDef;
use super::preset::Preset;
use crate::identify::{ID_MAX, IdPlaces, IdentifyRule, MessageIdentity};

/// Default number of messages that a broker sends before some are settled.
const PREFETCH: u16 = 200;

/// The keys that `consume:` may have for every kind of broker.
const COMMON_KEYS: &[&str] = &["connector", "prefetch"];

/// The type of a Kafka message without a body.
const TOMBSTONE: &str = "tombstone";

/// The `consume:` section of a source.
#[derive(Debug)]
pub struct ConsumeRule {
    /// The connector that has the broker's address and credentials.
    pub connector: Spanned<String>,
    /// The name of the queue, topic or stream.
    pub queue: String,
    /// The keys in the file that only some kinds of broker have. The node compares them with the connector.
    pub keys: Vec<Spanned<String>>,
    /// Maximum number of messages in memory.
    pub prefetch: u16,
    /// True if the broker must refuse other readers.
    pub is_exclusive: bool,
    /// The name under which the broker remembers how far the source has read; `None` for `syncline-<source>`.
    pub group: Option<String>,
    /// The subjects of a stream that are read; `None` for all.
    pub subject: Option<String>,
    /// The publication that selects the tables of a replication slot; `None` for the one with the slot's name.
    pub publication: Option<String>,
    /// True if a new group skips the messages that are there already.
    pub starts_at_end: bool,
}

impl ConsumeRule {
    /// Returns true if it reads a topic or a stream, which keep their messages after they were read.
    pub fn is_log(&self) -> bool {
        self.is_topic() || self.has_key("stream")
    }

    /// Returns the name under which the broker remembers how far `source` has read.
    pub fn resolve_group(&self, source: &str) -> String {
        self.group.clone().unwrap_or_else(|| format!("syncline-{source}"))
    }

    /// Returns the broker's word for the queue, such as `topic`.
    pub fn describe_kind(&self) -> &'static str {
        if self.is_slot() {
            return "replication slot";
        }
        ["topic", "stream", "subscription"].into_iter().find(|key| self.has_key(key)).unwrap_or("queue")
    }

    /// Returns true if it reads a topic of Kafka.
    pub(crate) fn is_topic(&self) -> bool {
        self.has_key("topic")
    }

    /// Returns true if it reads a subscription of Pub/Sub, which has times but no offsets.
    pub(crate) fn is_subscription(&self) -> bool {
        self.has_key("subscription")
    }

    /// Returns true if it reads a replication slot of PostgreSQL.
    pub(crate) fn is_slot(&self) -> bool {
        self.has_key("slot")
    }

    fn has_key(&self, name: &str) -> bool {
        self.keys.iter().any(|key| key.value == name)
    }

    /// Parses `consume:`. Mistakes are reported to the reader.
    pub(super) fn read(mut fields: Fields<'_>) -> Option<Self> {
        let connector = fields.text("connector");
        let names = [
            fields.optional_text("queue"),
            fields.optional_text("topic"),
            fields.optional_text("stream"),
            fields.optional_text("slot"),
            fields.optional_text("subscription"),
        ];
        let queue = names.into_iter().flatten().next().or_else(|| fields.text("queue"));
        if let Some(queue) = queue.as_ref().filter(|queue| !(1..=255).contains(&queue.value.len())) {
            queue.refuse(
                fields.item().reader(),
                "the name of a queue has 1 to 255 bytes",
                "correct the name",
            );
        }
        let prefetch = fields.optional_number_within("prefetch", 1_u16..=10_000);
        let is_exclusive = fields.boolean("exclusive", true);
        let group = fields.optional_text("group").map(|group| group.value);
        let subject = fields.optional_text("subject").map(|subject| subject.value);
        let publication = fields.optional_text("publication").map(|publication| publication.value);
        let start = fields.optional_choice("start", &[("earliest", false), ("latest", true)]);
        let keys = fields.item().entries().unwrap_or_default().into_iter().map(|(key, _)| key);
        let keys = keys.filter(|key| !COMMON_KEYS.contains(&&*key.value)).collect();
        fields.finish();
        Some(Self {
            connector: connector?,
            queue: queue?.value,
            keys,
            prefetch: prefetch.map_or(PREFETCH, |prefetch| prefetch.value),
            is_exclusive,
            group,
            subject,
            publication,
            starts_at_end: start.is_some_and(|start| start.value),
        })
    }
}

impl SourceDef {
    /// Returns the identity of a message if it is a tombstone. It has no body, so `identify:` does not apply.
    pub(crate) fn identify_tombstone(&self, headers: &HeaderMap) -> Option<MessageIdentity> {
        if !self.consume.as_ref()?.is_topic() || headers.get(TOMBSTONE)? != "true" {
            return None;
        }
        let read = |name: &str| headers.get(name)?.to_str().ok().filter(|id| id.len() <= ID_MAX);
        let id = read("message-id").or_else(|| read("broker-position"))?.to_owned();
        Some(MessageIdentity { event_type: Some(TOMBSTONE.to_owned()), dedupe: id.clone(), id })
    }
}

/// Returns the settings of a source that only reads a queue. Its messages are identified by the properties that their publisher has set, unless the
/// file has `identify:`; if there is only one type of message, the publisher need not name it.
pub(super) fn build_preset(top: &mut Fields<'_>) -> Option<Preset> {
    let messages = top.item().node().get("messages").and_then(|node| node.as_map());
    // A table that is added to a publication must not be taken for the one that the file knows.
    let reads_slot = top.item().node().get("consume").is_some_and(|consume| consume.get("slot").is_some());
    let types: Vec<_> = messages.into_iter().flatten().filter(|(name, _)| name.text != TOMBSTONE).collect();
    let event_type = match &types[..] {
        [(only, _)] if !reads_slot => format!("text:{}", only.text),
        _ => "header:type".to_owned(),
    };
    let default = IdentifyRule {
        id: IdPlaces::One("header:message-id".to_owned()),
        event_type: Some(event_type.clone()),
        dedupe: Vec::new(),
        each: None,
    };
    let given = top.optional("identify").map(|item: Item<'_>| item.deserialize::<IdentifyRule>());
    let identify = match given {
        Some(given) => {
            given.map(|given| IdentifyRule { event_type: given.event_type.or(Some(event_type)), ..given })?
        }
        None => default,
    };
    Some(Preset { identify, ..Preset::without_webhook() })
}
