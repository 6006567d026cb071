//! Completes a reading of the ledger's changes with the entries of earlier readings, and checks the result against the ledger's turnover.

use std::collections::HashSet;

use rust_decimal::Decimal;
use syncline_model::value::{SmolStr, Value};

use crate::record::{to_number, to_text};

/// Follows the pages of the ledger: first those of the newest reading, and then those of each one before it.
#[derive(Debug, Default)]
pub struct LedgerChanges {
    basis: Option<Value>,
    has_other_basis: bool,
    stated: Option<Decimal>,
    sum: Decimal,
    /// The ids that all newer readings call unchanged; `None` in the newest.
    wanted: Option<HashSet<SmolStr>>,
    /// Those of them that the present reading calls unchanged too.
    unchanged: HashSet<SmolStr>,
}

fn list<'p>(page: &'p Value, name: &str) -> &'p [Value] {
    page.get(name).and_then(Value::as_list).unwrap_or_default()
}

fn read_turnover(record: &Value) -> Option<Decimal> {
    record.get("turnover").and_then(to_number)
}

impl LedgerChanges {
    /// Returns what counts of a page: all of it in the newest reading, and otherwise its entries that have not changed since.
    pub fn select(&mut self, page: Value) -> Value {
        let is_wanted = |id: &SmolStr| self.wanted.as_ref().is_none_or(|wanted| wanted.contains(id));
        self.unchanged.extend(list(&page, "unchanged").iter().map(to_text).filter(is_wanted));
        let entries = list(&page, "entries").iter();
        let entries: Vec<&Value> =
            entries.filter(|entry| entry.get("id").is_some_and(|id| is_wanted(&to_text(id)))).collect();
        self.sum += entries.iter().copied().filter_map(read_turnover).sum::<Decimal>();
        let basis = page.get("basis").filter(|basis| !basis.is_null());
        if self.wanted.is_some() {
            self.has_other_basis |= basis.is_some_and(|basis| self.basis.as_ref() != Some(basis));
            return Value::map([("entries", Value::list(entries.into_iter().cloned()))]);
        }
        self.basis = basis.cloned().or_else(|| self.basis.take());
        self.stated = read_turnover(&page).or(self.stated);
        page
    }

    /// Goes on to the reading before. Returns false if no entry is needed of it.
    pub fn step_back(&mut self) -> bool {
        !self.wanted.insert(std::mem::take(&mut self.unchanged)).is_empty()
    }

    /// Returns true if the ledger's connector can tell what has changed.
    pub fn is_offered(&self) -> bool {
        self.basis.is_some()
    }

    /// Returns true if all readings had the same accounts and taxes, and the selected entries add up to the ledger's turnover.
    pub fn is_confirmed(&self) -> bool {
        !self.has_other_basis && self.stated == Some(self.sum)
    }
}
