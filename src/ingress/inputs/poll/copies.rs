//! Notices that a synced record has changed back to an earlier value, in a system that has neither a time of change nor a revision.
//!
//! A polled item is identified by its content, so the earlier value would count as read. A sync takes the same copy twice without harm,
//! so this need not survive a restart.

use std::collections::HashMap;
use std::hash::BuildHasher as _;

use parking_lot::Mutex;
use syncline_base::deliver::DeliverError;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use crate::Ingress;
use crate::pipeline::feed::FeedItem;
use crate::rehearse::{PolledItem, rehearse_item};
use crate::source::SourceDef;

/// Maximum number of records that a node remembers, in about 35 MB. The daily comparison finds the changes of further ones.
const RECORDS_MAX: usize = 500_000;

/// By a hash of source and record: a hash of its last content, and the time at which it was seen to change to that.
#[derive(Debug, Default)]
pub(crate) struct LastCopies(Mutex<HashMap<u64, (u64, Option<Timestamp>)>>);

impl LastCopies {
    /// Notes a record's content. Returns the time of its last change, if this node has seen one.
    fn note(
        &self,
        record: (&str, &str),
        content: (&str, Option<String>),
        now: Timestamp,
    ) -> Option<Timestamp> {
        let mut copies = self.0.lock();
        let (record, content) = (copies.hasher().hash_one(record), copies.hasher().hash_one(content));
        if copies.len() >= RECORDS_MAX && !copies.contains_key(&record) {
            return None;
        }
        let last = copies.entry(record).or_insert((content, None));
        if last.0 != content {
            *last = (content, Some(now));
        }
        last.1
    }
}

impl Ingress {
    /// Gives a new id to each copy that differs from the one before it, or whose record has written to it since.
    pub(super) async fn renew_ids(
        &self,
        source: &SourceDef,
        pieces: &mut [FeedItem],
    ) -> Result<(), DeliverError> {
        for piece in pieces {
            let has = |name| piece.body.get(name).is_some_and(|value| !value.is_null());
            let rule = source.messages.get(&piece.event_type);
            let is_copy = rule.is_some_and(|rule| rule.send.iter().all(|send| send.by_match));
            if !is_copy || has("changed_at") || has("revision") {
                continue;
            }
            let FeedItem { id, event_type, body, .. } = &*piece;
            let (item, now) = (
                PolledItem { id: id.clone(), event_type: event_type.clone(), body: body.clone() },
                self.clock.now(),
            );
            let Some(message) = rehearse_item(source, &self.schemas, &item, now).0.pop() else { continue };
            let known = self.messages.recall_copy(&message.subject, &source.name).await?;
            let (record, content) =
                ((&*source.name, message.subject.key()), (&**id, known.as_ref().map(Value::to_json)));
            if let Some(changed_at) = self.copies.note(record, content, now) {
                piece.id = format!("{id}@{}", changed_at.0);
            }
        }
        Ok(())
    }
}
