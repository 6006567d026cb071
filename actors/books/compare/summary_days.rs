//! Finds the entries and the sales of daily summaries. Such a sale is one that a shop has taken money for, and that has no document.

use std::collections::HashMap;

use jiff::civil::Date;

use super::MonthInputs;
use crate::facts::{BookedEntry, StatedSale, Tender};
use crate::plan::SystemPart;

/// A summary's references begin with this, after the company's prefix, and go on with its day.
const HEAD: &str = "summary-";

/// The entries and the sales that belong to summaries.
#[derive(Default)]
pub(super) struct SummaryDays {
    days_by_entry: HashMap<usize, Date>,
    is_summarized: Vec<bool>,
}

impl SummaryDays {
    pub(super) fn read(inputs: MonthInputs<'_>) -> Self {
        let find_day = |entry: &BookedEntry| {
            entry.labels.references.iter().find_map(|text| {
                text.strip_prefix(&*inputs.plan.prefix)?.strip_prefix(HEAD)?.get(..10)?.parse().ok()
            })
        };
        let days = inputs
            .facts
            .entries
            .iter()
            .enumerate()
            .filter_map(|(place, entry)| Some((place, find_day(entry)?)));
        Self { days_by_entry: days.collect(), is_summarized: Vec::new() }
    }

    /// Finds the sales, given the documents of each.
    pub(super) fn add_sales(&mut self, inputs: MonthInputs<'_>, documents: &[Vec<usize>]) {
        if self.days_by_entry.is_empty() && !inputs.plan.rules.has_summaries {
            return;
        }
        let is_summarized = |(sale, documents): (&StatedSale, &Vec<usize>)| {
            documents.is_empty()
                && !sale.is_untaxed
                && sale.payments.iter().any(|one| one.via != Tender::Bank)
                && inputs.plan.systems[sale.origin.system].part != SystemPart::SharedShop
        };
        self.is_summarized = inputs.facts.sales.iter().zip(documents).map(is_summarized).collect();
    }

    /// Returns the day of the summary that an entry belongs to.
    pub(super) fn find_day(&self, entry: usize) -> Option<Date> {
        self.days_by_entry.get(&entry).copied()
    }

    pub(super) fn has_sale(&self, sale: usize) -> bool {
        self.is_summarized.get(sale).is_some_and(|is_summarized| *is_summarized)
    }
}
