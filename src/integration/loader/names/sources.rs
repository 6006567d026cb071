//! Follows data through sources: from a webhook or a poll to the messages that they send.

use syncline_expr::{Inferred, InferredScope};
use syncline_model::document::Item;

use super::{NameFlow, get_text};

impl NameFlow<'_> {
    pub(super) fn visit_sources(&mut self) {
        let (documents, reader) = (self.documents, self.reader);
        for source in documents.sources.iter().map(|node| Item::root(node, reader)) {
            let poll = source.find("poll");
            let item = poll.as_ref().map(|poll| self.visit_poll(poll));
            let is_pushed =
                ["preset", "verify", "consume", "batch"].iter().any(|key| source.node().get(key).is_some());
            for (name, message) in source.list_entries_of("messages") {
                let is_polled = poll.as_ref().map(Item::node).is_some_and(|poll| {
                    poll.get("message_of").is_some() || get_text(poll, "message") == Some(&name.value)
                });
                let polled = item.filter(|_| is_polled);
                let body =
                    self.checker.declare_received(message.node(), Inferred::UNKNOWN).unwrap_or_else(|| {
                        let pushed = (is_pushed || polled.is_none()).then_some(Inferred::UNKNOWN);
                        self.checker.types.unite(polled.into_iter().chain(pushed))
                    });
                let scope = InferredScope::default().with("body", body);
                for key in ["version", "require", "must"] {
                    self.checker.infer_key(&message, key, &scope);
                }
                self.visit_sends(&message, &scope);
                if let Some(batch) = source
                    .find("batch")
                    .filter(|batch| get_text(batch.node(), "message") == Some(&name.value))
                {
                    self.checker.infer_key(&batch, "id", &scope);
                }
            }
        }
    }

    /// Returns the type of the items that a poll reads, on its first page and the next.
    fn visit_poll(&mut self, poll: &Item<'_>) -> Inferred {
        let (by, mut next, mut item) = (poll.find("by"), Inferred::NOTHING, Inferred::UNKNOWN);
        for _ in 0..2 {
            let types = &mut self.checker.types;
            let mut cursor = types.unite([next, Inferred::UNKNOWN]);
            if by.is_some() {
                cursor = types.build_map([
                    ("since".into(), Inferred::SCALAR),
                    ("after".into(), cursor),
                    ("skip".into(), Inferred::SCALAR),
                ]);
            }
            let input = types.build_map([("cursor".into(), cursor), ("page".into(), Inferred::SCALAR)]);
            let (_, result) = self.call(get_text(poll.node(), "call").unwrap_or_default(), input, None);
            let scope = InferredScope::default().with("result", result).with("cursor", cursor);
            let items = self.checker.infer_key(poll, "items", &scope).unwrap_or(Inferred::UNKNOWN);
            item = self.checker.types.find_item(items);
            let scope = scope.with("item", item).with("last", item);
            self.scan(poll, &["items", "cursor", "start", "message"], &scope);
            let (holder, key) = by.as_ref().map_or((poll, "cursor"), |by| (by, "next"));
            next = self.checker.infer_key(holder, key, &scope).unwrap_or(Inferred::NOTHING);
        }
        item
    }

    fn visit_sends(&mut self, holder: &Item<'_>, scope: &InferredScope) {
        for send in holder.find("send").and_then(|all| all.list()).unwrap_or_default() {
            if let Some(inner) = self.checker.enter_loop(&send, scope) {
                self.scan(&send, &["each", "send"], &inner);
                self.visit_sends(&send, &inner);
            } else {
                self.scan(&send, &["map"], scope);
                let data = self.checker.infer_key(&send, "map", scope).unwrap_or(Inferred::NOTHING);
                self.note_sent(send.node(), data);
            }
        }
    }
}
