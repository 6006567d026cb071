//! Counts the messages that this node acknowledges, for the balance.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use syncline_host::source_label;

/// The messages of one source that a node has acknowledged.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AckCounts {
    /// New messages.
    pub new: u64,
    /// Messages that had been received before.
    pub duplicate: u64,
}

/// Counts the messages that this node acknowledges to senders outside.
#[derive(Debug, Default)]
pub struct AckCounter {
    by_source: Mutex<BTreeMap<String, AckCounts>>,
}

impl AckCounter {
    /// Counts an acknowledged message of `source`.
    pub fn count(&self, source: &str, duplicate: bool) {
        let mut all = self.lock();
        let add = |one: &mut AckCounts| {
            one.duplicate += u64::from(duplicate);
            one.new += u64::from(!duplicate);
        };
        // Only the first message of a source copies its name.
        match all.get_mut(source_label(source)) {
            Some(one) => add(one),
            None => add(all.entry(source_label(source).to_owned()).or_default()),
        }
    }

    pub fn read(&self) -> BTreeMap<String, AckCounts> {
        self.lock().clone()
    }

    pub fn lock(&self) -> parking_lot::MutexGuard<'_, BTreeMap<String, AckCounts>> {
        self.by_source.lock()
    }
}
