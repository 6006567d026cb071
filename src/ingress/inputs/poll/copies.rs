//! Notices that a synced record has changed back to an earlier value, in a system that has neither a time of change nor a revision.
//!
//! A polled item is identified by its content, so the earlier value would count as read. A sync takes the same copy twice without harm,
//! so this need not survive a restart.

use std::collections::HashMap;
use std::hash::BuildHasher as _;

use parking_lot::Mutex;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use crate::pipeline::feed::FeedItem;
use crate::source::SourceDef;

/// Maximum number of records that a node remembers, in about 25 MB. The daily comparison finds the changes of further ones.
const RECORDS_MAX: usize = 500_000;

/// By a hash of source and record: a hash of its last content, and the time at which it was seen to change to that.
#[derive(Debug, Default)]
pub(crate) struct LastCopies(Mutex<HashMap<u64, (u64, Option<Timestamp>)>>);

impl LastCopies {
    /// Gives a new id to each copy that differs from the one before it. It keeps that id until it changes again.
    pub(crate) fn renew_ids(&self, source: &SourceDef, pieces: &mut [FeedItem], now: Timestamp) {
        for piece in pieces {
            let has = |name| piece.body.get(name).is_some_and(|value| !value.is_null());
            let rule = source.messages.get(&piece.event_type);
            let is_copy = rule.is_some_and(|rule| rule.send.iter().all(|send| send.by_match));
            if !is_copy || !has("id") || has("changed_at") || has("revision") {
                continue;
            }
            let mut copies = self.0.lock();
            let record =
                copies.hasher().hash_one((&source.name, piece.body.get("id").map(Value::to_plain_text)));
            let content = copies.hasher().hash_one(&piece.id);
            if copies.len() >= RECORDS_MAX && !copies.contains_key(&record) {
                continue;
            }
            let last = copies.entry(record).or_insert((content, None));
            if last.0 != content {
                *last = (content, Some(now));
            }
            if let Some(changed_at) = last.1 {
                piece.id = format!("{}@{}", piece.id, changed_at.0);
            }
        }
    }
}
