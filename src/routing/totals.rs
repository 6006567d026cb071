//! The totals of open exceptions, which nodes tell each other.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use syncline_actors::decision::ExceptionClass;
use syncline_actors::outbox::ExceptionRow;
use syncline_actors::time::Timestamp;

/// The number of open exceptions, and the time at which the oldest was opened, by process and class.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct ExceptionTotals(pub BTreeMap<(Arc<str>, ExceptionClass), (u64, Timestamp)>);

impl ExceptionTotals {
    fn add(&mut self, key: (Arc<str>, ExceptionClass), (count, oldest): (u64, Timestamp)) {
        let total = self.0.entry(key).or_insert((0, oldest));
        *total = (total.0 + count, total.1.min(oldest));
    }

    pub(crate) fn add_row(&mut self, row: &ExceptionRow) {
        self.add((row.entity.kind_arc().clone(), row.class()), (1, row.opened_at));
    }

    pub(crate) fn merge(&mut self, other: &Self) {
        for (key, total) in &other.0 {
            self.add(key.clone(), *total);
        }
    }
}
