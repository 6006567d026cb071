//! The report of watch mode: what the present integration has done differently from what Syncline would have done.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use syncline_model::money::MoneyAmount;

use super::{Money, TieOutStatus};

/// The answer to `GET /v1/watch`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WatchReport {
    /// The connectors that are in watch mode or have been.
    pub systems: Vec<WatchedSystem>,
}

/// The findings about one system.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WatchedSystem {
    /// The connector's name.
    pub name: String,
    /// Its display name.
    pub title: String,
    /// False if it has left watch mode.
    pub is_watching: bool,
    /// The records that are handed over to Syncline.
    pub write: Vec<WriteShareInfo>,
    /// The number of writes by verdict: `agreed`, `missing`, `differs`, `unclear`, `unseen`, `blocked`, `written`, `cancelled`.
    pub writes: BTreeMap<String, u64>,
    /// The differences, the worst first.
    pub groups: Vec<WatchGroup>,
    /// The operations that have no probe, so that the report cannot see them. If that holds only for some steps, these follow in brackets.
    pub unwatchable: Vec<String>,
    /// For an ERP: the tie-outs of this month and the last. They stand for the writes of order to cash, which the other members leave out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tie_outs: Vec<TieOutStatus>,
}

/// Records that Syncline writes from a time on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WriteShareInfo {
    /// The time.
    pub from: String,
    /// The share of the keys.
    pub percent: u32,
    /// A further condition.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub when: Option<String>,
}

/// The records of one process with the same verdict about one operation.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WatchGroup {
    /// `missing`, `differs`, `unclear` or `blocked`.
    pub verdict: String,
    /// The process.
    pub process: String,
    /// The operation.
    pub operation: String,
    /// The group in a sentence.
    pub summary: String,
    /// The number of records.
    pub records: u64,
    /// The sum of their amounts, by currency.
    pub worth: Vec<Money>,
    /// The sum of the differences in amount that are known, each without its sign.
    pub off_by: Vec<Money>,
    /// The newest findings.
    pub items: Vec<WatchedRecord>,
}

/// A write that was not found as Syncline would have made it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WatchedRecord {
    /// The record.
    pub id: String,
    /// The time at which Syncline would have written.
    pub due: String,
    /// The observation.
    pub detail: String,
    /// The record's amount.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub amount: Option<Money>,
    /// The amount that was found, less Syncline's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub difference: Option<Money>,
}

impl Money {
    /// Writes it with the decimals of its currency, as in `1190.00 EUR`.
    pub fn to_text(&self) -> String {
        let text = format!("{} {}", self.value, self.currency);
        MoneyAmount::parse(&text).map_or_else(|| text.trim_end().to_owned(), |money| money.to_string())
    }
}

impl WatchGroup {
    /// Returns its summary: "14 orders worth 31000.00 EUR never reached ERP".
    pub fn describe(&self, system: &str) -> String {
        let list = |before: &str, sums: &[Money]| {
            let sums: Vec<_> = sums.iter().map(Money::to_text).collect();
            if sums.is_empty() { String::new() } else { format!("{before}{}", sums.join(" and ")) }
        };
        let (noun, is_one) = (self.process.replace('_', " "), self.records == 1);
        let noun = match noun.strip_suffix('y').filter(|stem| !stem.ends_with(['a', 'e', 'o'])) {
            _ if is_one || noun.ends_with('s') => noun,
            Some(stem) => format!("{stem}ies"),
            None => format!("{noun}s"),
        };
        let (records, s) = (
            format!("{} {noun}{}", self.records, list(" worth ", &self.worth)),
            if is_one { "s" } else { "" },
        );
        match &*self.verdict {
            "missing" => format!("{records} never reached {system}"),
            "differs" => format!("{records} differ{s} in {system}{}", list(", by ", &self.off_by)),
            "blocked" => format!("{records} wait{s} for a result that Syncline cannot see in {system}"),
            _ => format!("{records} got no clear answer from {system}"),
        }
    }
}

impl WatchedSystem {
    /// Returns sentences about its mode, about the writes that are in order, and about what the report cannot see.
    pub fn list_remarks(&self) -> Vec<String> {
        let count = |verdict: &str| self.writes.get(verdict).copied().unwrap_or_default();
        let judged: u64 = ["agreed", "missing", "differs", "unclear"].map(count).iter().sum();
        let mut remarks = vec![match judged {
            0 if !self.tie_outs.is_empty() => "Orders and money are compared by the tie-out.".to_owned(),
            0 => "No write has been compared yet.".to_owned(),
            _ => format!("Done as Syncline would have: {} of {judged} writes.", count("agreed")),
        }];
        if !self.is_watching {
            remarks.push("Watch mode has ended.".to_owned());
        }
        for share in &self.write {
            let when = share.when.as_ref().map_or_default(|when| format!(" with {when}"));
            let from = share.from.get(..16).unwrap_or(&share.from).replace('T', " ");
            remarks
                .push(format!("From {from} UTC, Syncline writes {} % of the records{when}.", share.percent));
        }
        if count("written") > 0 {
            remarks.push(format!("Handed over and done: {}.", count_writes(count("written"))));
        }
        if !self.unwatchable.is_empty() {
            remarks.push(format!("Cannot see, for lack of a probe: {}.", self.unwatchable.join(", ")));
        }
        if count("unseen") > 0 {
            remarks.push(format!("Neither sent nor checked: {}.", count_writes(count("unseen"))));
        }
        remarks
    }
}

fn count_writes(count: u64) -> String {
    format!("{count} write{}", if count == 1 { "" } else { "s" })
}
