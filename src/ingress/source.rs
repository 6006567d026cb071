//! A source: a system that sends messages to us, how it is authenticated, and how its messages are mapped.
//!
//! Read from `config/sources/<name>.yaml`. The signature scheme comes from a preset or is written out; nothing here is specific to one
//! vendor.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use syncline_base::config::ByteSize;
use syncline_base::secret::SecretRef;
use syncline_base::wildcard::is_match;
use syncline_expr::mapping::Mapping;
use syncline_expr::{Expr, Names, reading, rule};
use syncline_formats::{BodyFormat, CONVERTED};
use syncline_model::builtin::letter;
use syncline_model::class::ServiceClass;
use syncline_model::definitions::DataType;
use syncline_model::document::{Fields, Item, Spanned, YamlKind, YamlNode};
use syncline_model::envelope::Evidence;
use syncline_model::id::{EntityId, IdError, parse_region};
use syncline_model::people::Owner;
use syncline_model::value::mask::Mask;
use syncline_shapes::{DocumentDoor, SystemShapes};

use crate::identify::IdentifyRule;

pub(crate) mod columns;
mod consume;
mod encoding;
pub mod handshake;
pub mod preset;
mod pull;
mod statements;
pub mod versions;
mod watch;

pub use consume::ConsumeRule;
pub use encoding::EncodingRule;
use handshake::HandshakeRule;
use preset::{ADJUSTABLE, Preset, Presets};
pub use pull::{BatchRule, PollRule};
use versions::EvolutionRules;
pub use watch::{MailRule, WatchRule};

/// Variables available in a source's expressions.
pub const NAMES: [&str; 5] = ["body", "headers", "message", "now", "outer"];

/// The type of the message for a line of a provider's settlement file. A source of statements reads such files if it maps this type.
#[doc(hidden)]
pub const SETTLED: &str = "settled";

/// Reserved names: the node uses them for its own messages, and a source with such a name could reuse their ids.
const RESERVED: [&str; 8] = ["schedule", "timer", "delivery", "operator", "api", "event", "events", "entity"];

/// A system that sends messages to us.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts of its file")]
pub struct SourceDef {
    /// The name: the last part of `/hooks/{source}`.
    pub name: Arc<str>,
    /// The display name.
    pub title: String,
    /// The owner.
    pub owner: Owner,
    /// Latency and criticality of its messages.
    pub class: ServiceClass,
    /// The rules for verifying, identifying and answering its requests.
    pub preset: Preset,
    /// True if a node without any of the source's secrets starts anyway, without serving the source.
    pub optional: bool,
    /// References to the secrets that verify its requests.
    pub secrets: Vec<SecretDef>,
    /// The region that messages must not leave before they are understood; `None` if they may be stored anywhere.
    pub region: Option<Arc<str>>,
    /// True if its processes are kept in that region, so that only nodes there poll it. Set once the integration is loaded.
    pub is_bound: bool,
    /// The time for which message ids are remembered; never shorter than the period in which the sender retries.
    pub retention: Duration,
    /// Maximum size of its bodies in bytes, instead of `http.body_max`.
    pub body_max: Option<usize>,
    /// The most bytes of its webhooks that may wait in the store; zero for `off`, and `None` if the file does not say.
    pub intake: Option<usize>,
    /// The most bytes of its webhooks that may wait on a node's disk while Redis is away; zero if it has no spool.
    pub spool: usize,
    /// The polling settings, if the source is polled.
    pub poll: Option<PollRule>,
    /// The folder that it watches, if it does.
    pub watch: Option<WatchRule>,
    /// The queue that its messages are read from, if there is one.
    pub consume: Option<ConsumeRule>,
    /// The schemas of those messages, if they are in Avro or Protobuf.
    pub encoding: Option<EncodingRule>,
    /// The settings for reading rows of uploaded files, if configured.
    pub batch: Option<BatchRule>,
    /// True if the source may send to `/hooks/<source>`; false if it is only polled or read from files or a queue.
    pub sends: bool,
    /// The mapping rules, by the sender's message type.
    pub messages: BTreeMap<String, MessageRule>,
    /// Types that nobody needs; `*` stands for any text. Their messages are counted and acknowledged.
    pub ignore: Vec<String>,
    /// True if all types without an entry in `messages` are ignored.
    pub ignores_others: bool,
    /// The fields to mask in its messages, by the sender's field names.
    pub mask: Mask,
    /// The shapes of its messages.
    #[doc(hidden)]
    pub shapes: Arc<SystemShapes>,
}

impl SourceDef {
    /// Returns true if messages of this type are ignored on purpose.
    pub fn ignores(&self, event_type: &str) -> bool {
        !self.messages.contains_key(event_type)
            && (self.ignores_others || self.ignore.iter().any(|pattern| is_match(pattern, event_type)))
    }

    /// Returns true if the source asks for its messages on a schedule.
    pub fn is_polled(&self) -> bool {
        self.poll.is_some() || self.watch.is_some()
    }

    /// Returns the entity that polls it, or reads its queue.
    pub fn locate_poll(&self) -> Option<EntityId> {
        EntityId::new("poll", &self.name).ok()?.within(self.region.as_deref().filter(|_| self.is_bound)).ok()
    }

    /// Returns true if its files are whole messages, each with an id of its own.
    pub fn reads_documents(&self) -> bool {
        self.watch.is_some() && self.batch.is_none()
    }

    /// Returns the format of stored bytes, and true if all its values are text.
    pub fn evidence_format(&self, evidence: &Evidence) -> (&BodyFormat, bool) {
        if evidence.content_type.as_deref() == Some(CONVERTED) {
            return (BodyFormat::json(), true);
        }
        (&self.preset.format, !self.preset.format.is_json())
    }

    /// Returns true if all that it gets are the bank statements that people upload.
    pub fn takes_only_statements(&self) -> bool {
        let is_fed = self.sends || self.watch.is_some() || self.poll.is_some() || self.consume.is_some();
        self.preset.format.has_statements() && !is_fed
    }

    /// Also masks the fields of its messages that are mapped to names covered by `mask`.
    #[must_use]
    pub fn with_mask(self, mask: &Mask) -> Self {
        let sends = self.messages.values().flat_map(|meaning| &meaning.send);
        let masked = sends.flat_map(|send| send.map.leaves("")).filter(|(name, _)| mask.covers(name));
        let paths = masked.flat_map(|(_, expr)| expr.references());
        // A file that is the whole body has no name. Without its hash, nobody can download it.
        let name = |mut path: Vec<String>| match path.len() {
            0 | 1 => self.preset.format.has_blobs().then(|| "blob".to_owned()),
            _ => path.pop(),
        };
        let names: Vec<String> = paths.filter_map(name).collect();
        Self { mask: mask.clone().and(names.iter().map(String::as_str)), ..self }
    }
}

/// A secret by reference.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SecretDef {
    /// The id, for logs.
    pub id: String,
    /// The location: `env:NAME` or `file:/path`.
    pub reference: Spanned<String>,
    /// True if the source works without the secret, for example an older one that may be gone.
    pub optional: bool,
    /// True if it only answers handshakes, and no message is accepted with it.
    pub is_for_handshake: bool,
    /// The secret is not accepted after this time.
    pub not_after: Option<syncline_model::time::Timestamp>,
}

impl SendRule {
    /// Returns the entity that a message with `key` is sent to.
    ///
    /// # Errors
    /// The key is not valid.
    pub fn subject(&self, source: &str, key: &str) -> Result<EntityId, IdError> {
        let id = if self.by_alias {
            letter::alias(self.system.as_deref().unwrap_or(source), &self.process.value, key)?
        } else {
            EntityId::new(&self.process.value, key)?
        };
        id.within(self.region.as_deref())
    }
}

/// The rule for checking and mapping one type of message.
#[derive(Debug)]
pub struct MessageRule {
    /// The expression for the schema version; `None` means version `1`.
    pub version: Option<Expr>,
    /// The schema file of each version, below `schemas/`.
    pub schemas: BTreeMap<String, Spanned<String>>,
    /// The compatibility of the versions, up-casters for old ones, and the policy for drift.
    pub versions: EvolutionRules,
    /// The conditions that a message must meet, each after the sentence that explains it.
    pub require: Vec<(String, Expr)>,
    /// The canonical messages to send.
    pub send: Vec<SendRule>,
}

/// A list of which each item becomes a message.
#[derive(Debug)]
pub struct EachRule {
    /// The list.
    pub list: Expr,
    /// The variable that holds the item in expressions.
    pub name: String,
    /// The unique id of an item within the source, independent of the message that contains it. Without it, the id is made of the
    /// message's id and the item's index.
    pub id: Option<Expr>,
    /// The condition for an item to become a message; `None` means all items.
    pub filter: Option<Expr>,
}

/// A canonical message made from a message of the source.
#[derive(Debug)]
pub struct SendRule {
    /// The lists to iterate over, the outermost first: one message is sent for each item of the innermost. Empty: one message is sent.
    pub each: Vec<Arc<EachRule>>,
    /// True for a command, false for an event.
    pub is_command: bool,
    /// The type, as named in the process.
    pub name: Spanned<String>,
    /// The process that receives it.
    pub process: Spanned<String>,
    /// The business key of the entity, or the source's own id for it.
    pub key: Expr,
    /// True if `key` is the source's own id, which the cross-reference maps to an entity.
    pub by_alias: bool,
    /// True if a record whose id is not linked is matched by the rules of the process. Implies `by_alias`.
    pub by_match: bool,
    /// The system whose id `key` is, if the loader has found that the source speaks for a subscriber.
    pub system: Option<Arc<str>>,
    /// The condition for sending; `None` means always.
    pub when: Option<Expr>,
    /// The time of the event.
    pub time: Option<Expr>,
    /// The correlation id; `None` means the entity's id.
    pub correlation: Option<Expr>,
    /// The data.
    pub map: Mapping,
    /// The type that the process declares for the data, once the integration is loaded.
    pub data_type: Option<DataType>,
    /// The region of the process, likewise.
    pub region: Option<Arc<str>>,
}

fn check_name(item: &Item<'_>, name: &syncline_model::document::Spanned<String>) {
    if syncline_model::id::check_kind(&name.value.replace('-', "_")).is_err() {
        reading::refuse(
            item.reader(),
            name,
            "a source's name is part of a URL",
            "use lower-case letters, digits, `-` and `_`",
        );
    }
    if RESERVED.contains(&&*name.value) {
        let message = format!("`{}` is the name that the node itself uses as a sender", name.value);
        name.refuse(item.reader(), message, "give the source another name");
    }
}

/// Parses a source. Mistakes are reported to the reader.
pub fn parse(item: &Item<'_>, presets: &Presets) -> Option<SourceDef> {
    let mut top = item.fields()?;
    let name = top.text("source")?;
    check_name(item, &name);
    let title = top.optional_text("title").map_or_else(|| name.value.clone(), |title| title.value);
    let owner = top.map("owner").map_or_default(reading::parse_owner);
    let class = top.optional_map("class").map_or_default(ServiceClass::read);
    let batch = top.optional_map("batch").and_then(BatchRule::read);
    let poll = top.optional_map("poll");
    let watch = top.optional_map("watch");
    let unsigned = top.optional("preset").is_none() && top.optional("verify").is_none();
    let consume = top.optional_map("consume");
    let is_queued = consume.is_some();
    let is_uploaded = unsigned && item.node().get("format").and_then(YamlNode::as_text) == Some("statement");
    let is_asked =
        is_uploaded || is_queued || poll.is_some() || watch.is_some() || top.optional("batch").is_some();
    let asked_only = unsigned && is_asked;
    let reads_documents = watch.is_some() && top.node("batch").is_none();
    let poll = poll.and_then(|fields| PollRule::read(fields, !unsigned));
    let watch = watch.and_then(WatchRule::read);
    let consume = consume.and_then(ConsumeRule::read);
    let preset = match (asked_only && !is_queued, reads_documents) {
        (true, true) => watch::read_documents(&mut top, watch.as_ref()),
        (true, false) if is_uploaded => watch::read_documents(&mut top, None),
        (true, false) => Some(Preset::without_webhook()),
        (false, _) => parse_preset(&mut top, presets),
    };
    check_watch(item, watch.as_ref(), (asked_only, reads_documents, poll.is_some()));
    let optional = top.boolean("optional", false);
    let secrets = top.optional_list("secrets").iter().filter_map(parse_secret).collect::<Vec<_>>();
    let region = top.optional("region").and_then(|item| parse_region(&item));
    let retention = top.optional_duration("retention");
    let encoding = top.optional_map("encoding").and_then(|fields| EncodingRule::read(fields, item));
    let body_max = top.optional("body_max").and_then(|item| parse_size(&item));
    let intake = top.optional("intake").and_then(|item| parse_intake(&item, !asked_only));
    let spool = top.optional("spool").map_or(0, |item| parse_spool(&item, intake));
    let names = Names::new(NAMES);
    let messages = top.entries("messages").unwrap_or_default();
    let messages: BTreeMap<_, _> = messages
        .into_iter()
        .filter_map(|(name, item)| Some((name.value, parse_message_rule(&item, &names)?)))
        .collect();
    let ignore = top.texts("ignore");
    for pattern in ignore.iter().filter(|pattern| messages.contains_key(&pattern.value)) {
        let message = format!("`{}` is ignored, but has an entry in `messages`", pattern.value);
        pattern.refuse(item.reader(), message, "delete one of them");
    }
    let others = top.optional_choice("others", &[("hold", false), ("ignore", true)]);
    let shapes = SystemShapes::parse(top.optional("may_change").as_ref(), DocumentDoor::Messages);
    top.finish();
    let mut preset = preset?;
    statements::identify_lines(item, &mut preset);
    if reads_documents
        && preset.identify.event_type.is_none()
        && let [only] = &messages.keys().collect::<Vec<_>>()[..]
    {
        preset.identify.event_type = Some(format!("text:{only}"));
    }
    let watch = watch.map(|mut watch| {
        watch.rules.is_hashed = batch.as_ref().is_some_and(|batch: &BatchRule| batch.id.is_none());
        watch
    });
    preset::refuse_mistakes(&preset, item);
    if secrets.iter().all(|def| def.is_for_handshake) && preset.verify.needs_secret() && !asked_only {
        item.refuse(
            "the source has no secret, so its messages cannot be verified",
            "add `secrets: [{id: current, ref: \"env:NAME\"}]`",
        );
    }
    check_handshake_secrets(item, &preset, &secrets);
    let retention = check_retention(item, &preset, retention);
    Some(SourceDef {
        name: name.value.into(),
        title,
        owner,
        class,
        preset,
        optional,
        secrets,
        region,
        is_bound: false,
        retention,
        body_max,
        intake,
        spool,
        poll,
        watch,
        consume,
        encoding,
        batch,
        sends: !asked_only,
        messages,
        ignore: ignore.into_iter().map(|pattern| pattern.value).collect(),
        ignores_others: others.is_some_and(|others| others.value),
        mask: Mask::default(),
        shapes,
    })
}

/// Checks that `watch:` is compatible with the source's other settings.
fn check_watch(
    item: &Item<'_>,
    watch: Option<&WatchRule>,
    (asked_only, reads_documents, is_polled): (bool, bool, bool),
) {
    if watch.is_some() && is_polled {
        item.refuse("both `poll` and `watch`", "keep one of them, and write another source for the other");
    }
    if watch.is_some_and(WatchRule::reads_whole_mails) && !reads_documents {
        let fix =
            "say which attachments have the rows, e.g. `files: \"*.csv\"` in `watch`, or delete `batch`";
        item.refuse("a mail has no rows for `batch`", fix);
    }
    if watch.is_some() && reads_documents && !asked_only {
        let message =
            "the files of a source that also gets webhooks are read by rows, and `batch` does not say how";
        item.refuse(message, "add `batch: {message: TYPE}`, or write a source of its own for the files");
    }
}

fn parse_size(item: &Item<'_>) -> Option<usize> {
    let text = item.text()?;
    let size = text.value.parse().ok().map(ByteSize::bytes).filter(|bytes| *bytes > 0);
    if size.is_none() {
        text.refuse(
            item.reader(),
            format!("`{}` is not a size", text.value),
            "write e.g. `body_max: 20 MiB`",
        );
    }
    size
}

fn parse_intake(item: &Item<'_>, takes_webhooks: bool) -> Option<usize> {
    let size = match &item.node().kind {
        YamlKind::Text(text) if text == "off" => return Some(0),
        YamlKind::Text(text) => text.parse().ok().map(ByteSize::bytes).filter(|bytes| *bytes >= 1 << 10),
        _ => None,
    };
    if size.is_none() {
        item.refuse(
            "this is not a whole number of KiB, MiB or GiB",
            "write e.g. `intake: 256 MiB`, or `intake: off`",
        );
    } else if !takes_webhooks {
        item.refuse("only webhooks wait in an intake, and this source takes none", "delete `intake`");
    }
    size
}

fn parse_spool(item: &Item<'_>, intake: Option<usize>) -> usize {
    let size = match &item.node().kind {
        YamlKind::Text(text) if text == "off" => return 0,
        YamlKind::Text(text) => text.parse().ok().map(ByteSize::bytes).filter(|bytes| *bytes >= 64 << 10),
        _ => None,
    };
    if size.is_none() {
        item.refuse("this is not a size of at least 64 KiB", "write e.g. `spool: 1 GiB`, or `spool: off`");
    } else if intake.unwrap_or_default() == 0 {
        item.refuse(
            "a spool passes its webhooks to the intake, and this source has none",
            "add `intake: 256 MiB`, or delete `spool`",
        );
    }
    size.unwrap_or_default()
}

/// Checks that secrets for handshakes and the rules that ask for them go together.
fn check_handshake_secrets(item: &Item<'_>, preset: &Preset, secrets: &[SecretDef]) {
    let is_asked = preset.handshake.iter().any(HandshakeRule::needs_secret);
    let node = item.node().get("secrets").unwrap_or_else(|| item.node());
    let place = Item::at(node, "secrets", item.reader());
    match (is_asked, secrets.iter().any(|def| def.is_for_handshake)) {
        (true, false) => place.warn(
            "the sender asks with a secret before its first message, and no secret is for that",
            "add `{id: verify, ref: \"env:NAME\", only: handshake}`",
        ),
        (false, true) => {
            place.refuse(
                "a secret is only for handshakes, but no handshake asks for one",
                "delete `only: handshake`",
            );
        }
        _ => {}
    }
}

/// Returns how long ids are remembered, at least as long as the sender retries: an id forgotten earlier would let a message be applied
/// twice.
fn check_retention(item: &Item<'_>, preset: &Preset, given: Option<Spanned<Duration>>) -> Duration {
    let least = preset.retry_span;
    match given {
        Some(given) if given.value < least => {
            let hours = least.as_secs().div_ceil(3600);
            let message = format!(
                "the sender repeats a message for up to {hours}h, but its id would be forgotten earlier"
            );
            given.refuse(item.reader(), message, format!("write `retention: {hours}h` or more"));
            least
        }
        Some(given) => given.value,
        None => preset.retention.max(least),
    }
}

fn parse_preset(top: &mut Fields<'_>, presets: &Presets) -> Option<Preset> {
    let named = top.optional_text("preset");
    let public_base = top.optional_text("public_base");
    let format = top.optional("format").map(|item| item.deserialize());
    let mut preset = match named {
        Some(name) => find_preset(top, presets, &name)?,
        None if top.item().node().get("verify").is_some() => preset::parse_inline(top)?,
        None if top.item().node().get("consume").is_some() => consume::build_preset(top)?,
        None => {
            top.item().refuse(
                "the file does not say how requests are verified",
                "add `preset: standard-webhooks`, or `verify:`",
            );
            return None;
        }
    };
    if let Some(format) = format {
        preset.format = format?;
    }
    preset.format = preset.format.resolve_guides(&child_item(&top.item(), "format"))?;
    if preset.format.has_documents() && top.item().node().get("identify").is_none() {
        preset.identify = IdentifyRule::for_documents();
    }
    preset.add_lists();
    if let Some(base) = public_base {
        if !base.value.starts_with("https://") && !base.value.starts_with("http://") {
            base.refuse(
                top.item().reader(),
                "the address senders call has no scheme",
                "write e.g. `public_base: https://hooks.acme.example`",
            );
        }
        preset.verify.url.public_base = Some(base.value);
    }
    Some(preset)
}

/// Returns the preset with this name, adjusted by the sections that the source writes itself.
fn find_preset(top: &mut Fields<'_>, presets: &Presets, name: &Spanned<String>) -> Option<Preset> {
    let changes: Vec<_> =
        ADJUSTABLE.into_iter().filter_map(|key| top.optional(key).map(|item| (key, item))).collect();
    let Some(preset) = presets.get(&name.value) else {
        let fix = match syncline_model::document::suggest(&name.value, presets.names()) {
            Some(near) => format!("did you mean `{near}`?"),
            None => format!("use one of: {}", presets.names().collect::<Vec<_>>().join(", ")),
        };
        reading::refuse(top.item().reader(), name, format!("there is no preset `{}`", name.value), fix);
        return None;
    };
    if changes.is_empty() { Some(preset.clone()) } else { presets.adjust(&name.value, &changes, &top.item()) }
}

fn parse_secret(item: &Item<'_>) -> Option<SecretDef> {
    let mut fields = item.fields()?;
    let id = fields.text("id");
    let reference = fields.text("ref");
    let optional = fields.boolean("optional", false);
    let only = fields.optional_choice("only", &[("handshake", true)]);
    let not_after = fields.optional_text("not_after").and_then(|text| {
        let at = syncline_model::time::Timestamp::parse(&text.value);
        if at.is_none() {
            reading::refuse(
                item.reader(),
                &text,
                format!("`{}` is not a time", text.value),
                "write e.g. \"2026-12-01T00:00:00Z\"",
            );
        }
        at
    });
    fields.finish();
    if let Some(reference) = &reference
        && let Err(error) = reference.value.parse::<SecretRef>()
    {
        reference.refuse(
            item.reader(),
            error.to_string(),
            "write `env:NAME` or `file:/path`, never the secret itself",
        );
    }
    let is_for_handshake = only.is_some();
    Some(SecretDef { id: id?.value, reference: reference?, optional, is_for_handshake, not_after })
}

fn parse_message_rule(item: &Item<'_>, names: &Names) -> Option<MessageRule> {
    let mut fields = item.fields()?;
    let version = fields.optional("version").and_then(|item| reading::compile_expr(&item, names));
    fields.optional("receives"); // the loader reads it, with the objects
    let schemas = fields.optional_entries("schemas");
    let schemas =
        schemas.into_iter().filter_map(|(version, item)| Some((version.value, item.text()?))).collect();
    let versions = EvolutionRules::parse(&mut fields, names);
    let require = ["require", "must"].map(|key| rule::read_rules(&mut fields, key, names)).concat();
    let send = fields.list("send").unwrap_or_default();
    let send = send.iter().flat_map(|item| parse_sends(item, names, &[])).collect();
    fields.finish();
    Some(MessageRule { version, schemas, versions, require, send })
}

/// Parses an entry of `send`: a message, or `{each, as, id, where, send}`, which sends for each item of a list.
fn parse_sends(item: &Item<'_>, names: &Names, each: &[Arc<EachRule>]) -> Vec<SendRule> {
    if item.node().get("each").is_none() {
        return parse_send(item, names, each).into_iter().collect();
    }
    let Some(mut fields) = item.fields() else { return Vec::new() };
    let list = fields.require("each").and_then(|item| reading::compile_expr(&item, names));
    let name = fields.text("as");
    let inner = name.as_ref().map_or_else(|| names.clone(), |name| names.and(&name.value));
    let id = fields.optional("id").map(|item| reading::compile_expr(&item, &inner));
    let filter = fields.optional("where").map(|item| reading::compile_guard(&item, &inner));
    let send = fields.list("send").unwrap_or_default();
    fields.finish();
    let (Some(list), Some(name)) = (list, name) else { return Vec::new() };
    let one = Arc::new(EachRule { list, name: name.value, id: id.flatten(), filter: filter.flatten() });
    let each = [each, &[one]].concat();
    send.iter().flat_map(|item| parse_sends(item, &inner, &each)).collect()
}

fn parse_send(item: &Item<'_>, names: &Names, each: &[Arc<EachRule>]) -> Option<SendRule> {
    let mut fields = item.fields()?;
    let (event, command) = (fields.optional_text("event"), fields.optional_text("command"));
    let to = fields.map("to");
    let expr = |fields: &mut Fields<'_>, key| {
        fields.optional(key).and_then(|item| reading::compile_expr(&item, names))
    };
    let when = expr(&mut fields, "when");
    let time = expr(&mut fields, "time");
    let correlation = expr(&mut fields, "correlation");
    let map = fields.require("map").and_then(|item| reading::compile_mapping(&item, names));
    fields.finish();
    let to = to?;
    let by_match = to.item().node().get("match").is_some();
    let (process, key, by_alias) = parse_target(to, names);
    let (is_command, name) = match (event, command) {
        (Some(event), None) => (false, event),
        (None, Some(command)) => (true, command),
        _ => {
            item.refuse(
                "a message is either an event or a command",
                "write `event: NAME` or `command: NAME`",
            );
            return None;
        }
    };
    let (process, key, map) = (process?, key?, map?);
    let send = SendRule {
        each: each.to_vec(),
        is_command,
        name,
        process,
        key,
        by_alias,
        by_match,
        system: None,
        data_type: None,
        region: None,
        when,
        time,
        correlation,
        map,
    };
    warn_of_first_item(item, &send);
    Some(send)
}

fn child_item<'n>(item: &Item<'n>, key: &str) -> Item<'n> {
    let node = item.node().get(key).unwrap_or_else(|| item.node());
    Item::at(node, format!("{}.{key}", item.path()), item.reader())
}

/// Warns of a key or a mapping such as `body.lines[0]`: the other items of the list would be acknowledged and lost.
fn warn_of_first_item(item: &Item<'_>, send: &SendRule) {
    let is_counted =
        |list: &str| send.when.as_ref().is_some_and(|when| when.source().contains(&format!("size({list})")));
    let first = |expr: &Expr| expr.first_items_of().find(|list| !is_counted(list));
    let fix = |list: &str| {
        format!(
            "send for each: `- {{each: {list}, as: item, send: [...]}}`; if there is never more than one, say so: `when: \"size({list}) == 1\"`"
        )
    };
    if let Some(list) = first(&send.key) {
        let message = format!("the key comes from the first item of `{list}`: the others would be lost");
        child_item(item, "to").warn(message, fix(&list));
    }
    send.map.visit_exprs(&mut |expr, _| {
        if let Some(list) = first(expr) {
            let message = format!("`{}` takes the first item of `{list}` only", expr.source());
            child_item(item, "map").warn(message, fix(&list));
        }
    });
}

fn parse_target(mut to: Fields<'_>, names: &Names) -> (Option<Spanned<String>>, Option<Expr>, bool) {
    let process = to.text("process");
    let (alias, matched) = (to.optional("alias"), to.optional("match"));
    if let (Some(alias), Some(_)) = (&alias, &matched) {
        alias.refuse("`alias` and `match` exclude each other", "delete one of them");
    }
    let word = if matched.is_some() { "match" } else { "alias" };
    let alias = matched.or(alias);
    let key = if alias.is_some() { to.optional("key") } else { to.require("key") };
    if let (Some(key), Some(_)) = (&key, &alias) {
        key.refuse(format!("`key` and `{word}` exclude each other"), "delete one of them");
    }
    to.finish();
    let by_alias = alias.is_some();
    (process, alias.or(key).and_then(|item| reading::compile_expr(&item, names)), by_alias)
}
