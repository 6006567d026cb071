//! The sign-off of a month: the figures that it stores, and how today's differ from them.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use syncline_model::hash::Hash;
use syncline_model::value::Value;

use super::{CloseChecklist, CloseCoverage, CloseTotal};
use crate::{FindingStanding, TieOutReport};

/// Maximum number of findings that a sign-off lists for one company, and of documents of each.
const FINDINGS_MAX: usize = 200;

/// The body of `POST /v1/close/sign`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SignOffRequest {
    /// The month, e.g. `2026-11`, or `2026-11:us` for one company.
    pub month: String,
    /// [`CloseChecklist::digest`] of the figures that the person has seen.
    pub digest: String,
    /// The explanation of open items, or of signing early or again.
    #[serde(default)]
    pub note: String,
}

/// A sign-off, as it is stored.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SignOff {
    /// 1 for the first sign-off of its month.
    pub number: u64,
    /// The person who signed.
    pub by: String,
    /// The time of signing.
    pub at: String,
    /// Their explanation.
    pub note: String,
    /// The figures that they saw.
    pub figures: SignedFigures,
}

/// The figures of a month at one time.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SignedFigures {
    /// The tie-out of each company that was read.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tie_outs: Vec<TieOutReport>,
    /// The processes that were covered or left out.
    pub coverage: Vec<CloseCoverage>,
    /// The month's totals.
    pub totals: Vec<CloseTotal>,
    /// Record, amount and currency of each open item.
    pub items: Vec<[String; 3]>,
}

/// A figure that is no longer as it was signed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CloseChange {
    /// The process of a total, or a record.
    pub of: String,
    /// The company of a total.
    pub company: String,
    /// The currency.
    pub currency: String,
    /// `records`, `total`, the name of a part, `difference` or [`Self::UPDATED`]; empty for an open item.
    pub part: String,
    /// The signed value; none if the item was not open.
    pub signed: Option<String>,
    /// Today's value; none if the item is no longer open.
    pub now: Option<String>,
}

impl CloseChange {
    /// The `part` for a record of the month that has changed in any way; `now` is the time. A rebooking can leave every total as it was.
    pub const UPDATED: &str = "last change";

    /// The `of` for a figure of the sources, for one of the ledger, and for the number of open differences. `part` is the title.
    pub const TIE_OUT: [&str; 3] = ["source says", "ledger says", "tie-out"];
}

impl SignedFigures {
    /// Takes the figures of a checklist.
    pub fn of(list: &CloseChecklist) -> Self {
        let items =
            list.items.iter().map(|item| [&item.entity, &item.amount, &item.currency].map(String::clone));
        let mut tie_outs: Vec<TieOutReport> = list.list_reports().cloned().collect();
        for report in &mut tie_outs {
            report.shorten(FINDINGS_MAX);
        }
        Self {
            tie_outs,
            coverage: list.coverage.clone(),
            totals: list.totals.clone(),
            items: items.collect(),
        }
    }

    /// Returns a short text that changes with any figure, and with the number of earlier sign-offs.
    pub fn digest(&self, month: &str, sign_offs: u64) -> String {
        let json = serde_json::json!([month, sign_offs, self]).to_string();
        format!("{:.16}", Hash::of(json.as_bytes()).to_string())
    }

    /// Returns the figures that differ in `now`: first totals, then open items. A total that one side lacks is 0 there.
    pub fn compare(&self, now: &Self) -> Vec<CloseChange> {
        let (signed, now) = (self.flatten(), now.flatten());
        let keys: BTreeSet<_> = signed.keys().chain(now.keys()).collect();
        let compare = |key: &(bool, [&str; 4])| {
            let (is_item, names) = *key;
            let [signed, now] = [&signed, &now]
                .map(|all| all.get(key).cloned().or_else(|| (!is_item).then(|| "0".to_owned())));
            let [of, company, currency, part] = names.map(str::to_owned);
            let differs =
                signed.as_deref().map(Value::parse_decimal) != now.as_deref().map(Value::parse_decimal);
            differs.then_some(CloseChange { of, company, currency, part, signed, now })
        };
        keys.into_iter().filter_map(compare).collect()
    }

    /// Returns each figure by whether it is an item, and by the names of a [`CloseChange`].
    fn flatten(&self) -> BTreeMap<(bool, [&str; 4]), String> {
        let (mut all, [stated, booked, whole]) = (BTreeMap::new(), CloseChange::TIE_OUT);
        for report in &self.tie_outs {
            all.insert(
                (false, [whole, &*report.company, "", "open differences"]),
                report.count(FindingStanding::Open).to_string(),
            );
            for row in &report.rows {
                let key = |side| (false, [side, &*report.company, &*row.currency, &*row.title]);
                all.extend([(key(stated), row.stated.clone()), (key(booked), row.booked.clone())]);
            }
        }
        for total in &self.totals {
            let key = |part| (false, [&*total.process, &*total.company, &*total.currency, part]);
            all.insert(key(CloseTotal::RECORDS), total.records.to_string());
            all.extend(total.amounts().map(|(part, amount)| (key(part), amount.to_owned())));
        }
        for [entity, amount, currency] in &self.items {
            all.insert((true, [&**entity, "", &**currency, ""]), amount.clone());
        }
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn figures(totals: &[(&str, &str)], items: &[[&str; 3]]) -> SignedFigures {
        let total = |&(currency, total): &(&str, &str)| CloseTotal {
            process: "bill".into(),
            currency: currency.into(),
            total: total.into(),
            difference: "0".into(),
            ..CloseTotal::default()
        };
        let items = items.iter().map(|item| item.map(str::to_owned)).collect();
        SignedFigures { totals: totals.iter().map(total).collect(), items, ..SignedFigures::default() }
    }

    #[test]
    fn changes_are_found_by_value_and_also_without_an_amount() {
        let signed = figures(&[("EUR", "5")], &[["bill/A", "2", "EUR"], ["bill/B", "1", "EUR"]]);
        let now =
            figures(&[("EUR", "5.00"), ("USD", "7")], &[["bill/B", "1.0", "EUR"], ["quarantine/C", "", ""]]);
        let show = |change: &CloseChange| {
            format!("{} {} {:?} {:?}", change.of, change.currency, change.signed, change.now)
        };
        assert_eq!(
            signed.compare(&now).iter().map(show).collect::<Vec<_>>(),
            [
                r#"bill USD Some("0") Some("7")"#,
                r#"bill/A EUR Some("2") None"#,
                r#"quarantine/C  None Some("")"#
            ]
        );
    }
}
