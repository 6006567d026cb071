//! The simulated chat, modelled on Slack: rejections have HTTP status 200 and `{"ok":false}`; a rate limit gets 429 with
//! `Retry-After`.
//!
//! There are no idempotency keys: a message posted again appears twice. After a lost answer, look for the message's metadata in the
//! channel's history. `#nowhere` does not exist, `#archived` is archived, and we are not a member of `#private`.
//!
//! Messages can have blocks with buttons. `POST /press` is a person who clicks one: the chat then sends `block_actions`.

use std::collections::BTreeMap;

use http::Method;
use serde_json::json;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;

use super::access::is_bearer;
use super::call::{
    RecordSet, RepeatBehaviour, System, VendorCall, VendorOperation, VendorOutcome, VendorReply,
};

/// Longest text, in bytes.
const TEXT_MAX: usize = 40_000;

/// Maximum number of messages in one answer.
const PAGE_MAX: usize = 999;

/// The user id of the person who clicks buttons.
const USER: &str = "U07BORIS";

/// A message in a channel.
#[derive(Debug)]
struct ChatMessage {
    ts: String,
    text: String,
    /// Its layout; null if it is only text.
    blocks: Value,
    /// The id from its metadata.
    id: Option<String>,
}

#[derive(Debug, Default)]
pub(super) struct Chat {
    posted: u64,
    /// Oldest first.
    channels: BTreeMap<String, Vec<ChatMessage>>,
    /// Messages shown to a single person, each with that person.
    whispers: Vec<(String, String)>,
    /// Clicks that are to be sent, by reference.
    clicks: BTreeMap<String, serde_json::Value>,
}

/// Returns the buttons of a message that do more than open a page, each with the id of its block.
fn list_buttons(blocks: &Value) -> impl Iterator<Item = (&str, &Value)> {
    let blocks = blocks.as_list().unwrap_or_default().iter();
    blocks.flat_map(|block| {
        let id = block.get("block_id").and_then(Value::as_text).unwrap_or_default();
        let elements = block.get("elements").and_then(Value::as_list).unwrap_or_default();
        elements.iter().filter(|element| element.get("value").is_some()).map(move |element| (id, element))
    })
}

fn reject(error: &str) -> VendorReply {
    VendorReply::json(200, json!({"ok": false, "error": error}))
}

impl Chat {
    fn post(&mut self, call: &VendorCall) -> VendorOutcome {
        let text = |path: &str| call.text(path).unwrap_or_default();
        let (channel, body) = (text("channel"), text("text"));
        let refused = match &*channel {
            "" | "#nowhere" => Some("channel_not_found"),
            "#archived" => Some("is_archived"),
            "#private" => Some("not_in_channel"),
            _ if body.is_empty() => Some("no_text"),
            _ if body.len() > TEXT_MAX => Some("msg_too_long"),
            _ => None,
        };
        if let Some(error) = refused {
            return VendorOutcome::without_change(reject(error));
        }
        self.posted += 1;
        let ts = format!("{}.{:06}", call.at.0 / 1000, self.posted);
        let id = call.text("metadata.event_payload.id");
        let there = self.channels.entry(channel.clone()).or_default();
        let second = id.is_some() && there.iter().any(|message| message.id == id);
        let blocks = call.body.path("blocks").cloned().unwrap_or_default();
        there.push(ChatMessage { ts: ts.clone(), text: body.clone(), blocks, id });
        let about = call.text("metadata.event_payload.about").unwrap_or_else(|| channel.clone());
        VendorOutcome::with_change(
            VendorReply::json(200, json!({"ok": true, "channel": channel, "ts": ts})),
            about,
        )
        .with_violation(second.then(|| format!("`{body}` stands in {channel} twice")))
    }

    /// Replaces a message.
    fn update(&mut self, call: &VendorCall) -> VendorOutcome {
        let text = |path: &str| call.text(path).unwrap_or_default();
        let (channel, ts) = (text("channel"), text("ts"));
        let messages = self.channels.get_mut(&channel).into_iter().flatten();
        let Some(message) = messages.into_iter().find(|message| message.ts == ts) else {
            return VendorOutcome::without_change(reject("message_not_found"));
        };
        let blocks = call.body.path("blocks").cloned().unwrap_or_default();
        let altered = message.text != text("text") || message.blocks != blocks;
        (message.text, message.blocks) = (text("text"), blocks);
        VendorOutcome::with_change(
            VendorReply::json(200, json!({"ok": true, "channel": channel, "ts": ts})),
            ts,
        )
        .with_altered(altered)
    }

    /// Tells something to one person in a channel.
    fn whisper(&mut self, call: &VendorCall) -> VendorOutcome {
        let text = |path: &str| call.text(path).unwrap_or_default();
        self.whispers.push((text("user"), text("text")));
        VendorOutcome::with_change(VendorReply::json(200, json!({"ok": true})), text("channel"))
    }

    /// Clicks the newest button with these words in a block whose id begins as asked.
    fn press(&mut self, call: &VendorCall) -> VendorOutcome {
        let (about, words) =
            (call.text("about").unwrap_or_default(), call.text("button").unwrap_or_default());
        let is_meant = |(block, button): &(&str, &Value)| {
            block.starts_with(&about)
                && button.path("text.text").and_then(Value::as_text).is_some_and(|text| text == words)
        };
        let messages =
            self.channels.iter().flat_map(|(channel, all)| all.iter().map(move |one| (channel, one)));
        let found = messages.filter(|(_, message)| list_buttons(&message.blocks).any(|one| is_meant(&one)));
        let Some((channel, message)) = found.max_by_key(|(_, message)| message.ts.clone()) else {
            return VendorOutcome::without_change(reject("no_button"));
        };
        let Some((block, button)) = list_buttons(&message.blocks).find(is_meant) else {
            return VendorOutcome::without_change(reject("no_button"));
        };
        let mut action = button.to_serde_json();
        action["block_id"] = block.into();
        let click = json!({
            "type": "block_actions",
            "user": {"id": USER, "username": "boris"},
            "channel": {"id": channel},
            "message": {"ts": message.ts, "text": message.text, "blocks": message.blocks.to_serde_json()},
            "actions": [action],
        });
        let reference = format!("{} {block}", message.ts);
        let mut done = VendorOutcome::with_change(
            VendorReply::json(200, json!({"ok": true, "block": block})),
            reference.clone(),
        );
        if let Some(change) = &mut done.change {
            change.deferred = Some(reference.clone());
        }
        self.clicks.insert(reference, click);
        done
    }

    /// Returns the messages of a channel, newest first. Includes metadata only on request.
    fn history(&self, call: &VendorCall) -> VendorReply {
        let Some(channel) = call.query.get("channel") else { return reject("channel_not_found") };
        let limit = call.query.get("limit").and_then(|text| text.parse().ok()).unwrap_or(100);
        let all = call.query.get("include_all_metadata").is_some_and(|text| text == "true");
        let shown = self.channels.get(channel).into_iter().flatten().rev().take(PAGE_MAX.min(limit));
        let messages: Vec<_> = shown
            .map(|message| {
                let mut shown = json!({"type": "message", "ts": message.ts, "text": message.text});
                if all && let Some(id) = &message.id {
                    shown["metadata"] = json!({"event_type": "syncline", "event_payload": {"id": id}});
                }
                shown
            })
            .collect();
        VendorReply::json(200, json!({"ok": true, "messages": messages, "has_more": false}))
    }
}

impl System for Chat {
    fn operation(&self, call: &VendorCall) -> Option<VendorOperation> {
        match (&call.method, &call.parts()[..]) {
            (&Method::POST, ["api", "chat.postMessage"]) => {
                Some(VendorOperation { name: "post", kind: RepeatBehaviour::Blind })
            }
            (&Method::POST, ["api", "chat.update"]) => {
                Some(VendorOperation { name: "update", kind: RepeatBehaviour::Natural })
            }
            (&Method::POST, ["api", "chat.postEphemeral"]) => {
                Some(VendorOperation { name: "whisper", kind: RepeatBehaviour::Blind })
            }
            (&Method::POST, ["press"]) => {
                Some(VendorOperation { name: "press", kind: RepeatBehaviour::Blind })
            }
            (&Method::GET, ["api", "conversations.history"]) => {
                Some(VendorOperation { name: "history", kind: RepeatBehaviour::Read })
            }
            _ => None,
        }
    }

    fn authorize(&mut self, call: &VendorCall) -> Result<(), VendorReply> {
        if is_bearer(call) { Ok(()) } else { Err(reject("invalid_auth")) }
    }

    fn perform(&mut self, operation: &'static str, call: &VendorCall) -> VendorOutcome {
        match operation {
            "post" => self.post(call),
            "update" => self.update(call),
            "whisper" => self.whisper(call),
            "press" => self.press(call),
            _ => VendorOutcome::without_change(self.history(call)),
        }
    }

    fn all_records(&self) -> RecordSet {
        let texts = |messages: &Vec<ChatMessage>| {
            Value::list(messages.iter().map(|message| Value::from(message.text.as_str())))
        };
        let shown = |(channel, messages): (&String, &Vec<ChatMessage>)| (channel.clone(), texts(messages));
        let mut by_text: BTreeMap<String, Vec<&str>> = BTreeMap::new();
        for (channel, messages) in &self.channels {
            for message in messages {
                by_text.entry(message.text.clone()).or_default().push(channel);
            }
        }
        let with_channels = |(text, channels): (String, Vec<&str>)| {
            (text, Value::map([("channels", Value::list(channels.into_iter().map(Value::from)))]))
        };
        let all = self.channels.values().flatten();
        let buttons = all.flat_map(|message| list_buttons(&message.blocks));
        let whispered = |(user, text): &(String, String)| (user.clone(), Value::from(text.as_str()));
        RecordSet::from([
            ("button", buttons.map(|(block, button)| (block.to_owned(), button.clone())).collect()),
            ("whisper", self.whispers.iter().map(whispered).collect()),
            ("channel", self.channels.iter().map(shown).collect()),
            ("said", by_text.into_iter().map(with_channels).collect()),
        ])
    }

    fn run_deferred(&mut self, reference: &str, _at: Timestamp) -> Option<serde_json::Value> {
        self.clicks.remove(reference)
    }

    fn refuse(&self, status: u16, why: &str) -> VendorReply {
        let error = match status {
            200 => why,
            429 => "ratelimited",
            404 => "unknown_method",
            422 => "invalid_arguments",
            503 => "service_unavailable",
            _ => "internal_error",
        };
        VendorReply::json(status, json!({"ok": false, "error": error}))
    }
}
