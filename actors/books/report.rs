//! The result of a tie-out. Amounts are texts with all their digits.

use std::collections::{BTreeMap, HashMap};

use rust_decimal::Decimal;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use syncline_model::money::find_decimals;

/// One month of one company, as its systems and its ledger have it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TieOutReport {
    /// The month, e.g. `2026-11`.
    pub month: String,
    /// The company; empty if it has no name.
    pub company: String,
    /// The title of the ERP.
    pub ledger: String,
    /// The time at which the reading began.
    pub read_at: String,
    /// The first day that was read.
    pub read_from: String,
    /// The figures of both sides, by currency.
    pub rows: Vec<TieOutRow>,
    /// All that makes the two sides differ, the open and the large first.
    pub findings: Vec<TieOutFinding>,
    /// The gaps in what the systems can show, as sentences.
    pub limits: Vec<String>,
}

/// One figure, as both sides have it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TieOutRow {
    /// Identifies it in the effects of findings, e.g. `tax:DE:19:EUR`.
    pub id: String,
    /// Its name, e.g. `Tax, DE 19 %`.
    pub title: String,
    /// The currency; empty for quantities.
    pub currency: String,
    /// The systems that state it.
    pub source: String,
    /// Their figure.
    pub stated: String,
    /// The ledger's figure.
    pub booked: String,
    /// The first less the second. It can be zero although the row has open findings.
    pub difference: String,
    /// The worst that its findings say.
    pub status: RowStatus,
}

/// How a row stands. Only the first two are good.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum RowStatus {
    /// It has no finding.
    Equal,
    /// Each of its findings is explained.
    Explained,
    /// Something could not be compared.
    NotChecked,
    /// It has an open finding.
    Different,
}

/// Records whose two sides differ, or could not be compared.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TieOutFinding {
    /// Stays the same from run to run, until its documents or amounts change.
    pub id: String,
    /// The kind of difference.
    pub cause: FindingCause,
    /// The kind of its record.
    pub subject: FindingSubject,
    /// Its need for attention.
    pub standing: FindingStanding,
    /// The difference in one sentence.
    pub summary: String,
    /// Its explanation, if it has one.
    pub note: String,
    /// The amount or quantity at stake, without a sign; empty if there is none.
    pub amount: String,
    /// Its currency; empty for a quantity.
    pub currency: String,
    /// The number of findings that it stands for.
    pub count: u64,
    /// The records of both sides, those of the sources first.
    pub documents: Vec<FindingDocument>,
    /// Its share in the difference of each row.
    pub effects: Vec<FindingEffect>,
}

/// The kind of a difference.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum FindingCause {
    /// The ledger lacks it.
    Missing,
    /// The ledger has it more than once.
    Twice,
    /// It was cancelled in the ERP alone.
    Cancelled,
    /// The ledger has another amount.
    OtherAmount,
    /// The ledger has it in another month.
    OtherMonth,
    /// The ledger has another tax.
    OtherTax,
    /// The ledger has it on another account.
    OtherAccount,
    /// The ledger has another customer.
    OtherCustomer,
    /// No source knows this entry.
    NoSource,
    /// The money is not applied to its invoice.
    Unapplied,
    /// The ledger has closed a debt that nobody has paid.
    WrittenOff,
    /// It arose before the month.
    Earlier,
    /// The bank statements end too early.
    NoStatement,
    /// A system was not read.
    Unread,
}

/// The kind of record that a finding is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum FindingSubject {
    /// An order or its invoice.
    Order,
    /// A refund or its credit note.
    Credit,
    /// Money from or to a customer.
    Payment,
    /// A payout of the provider.
    Payout,
    /// The provider's fees.
    Fee,
    /// Goods.
    Shipment,
    /// Another entry of the ledger.
    Entry,
    /// A system or a balance as a whole.
    System,
}

/// A finding's need for attention.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum FindingStanding {
    /// Nothing explains it.
    Open,
    /// The other side was not read.
    NotChecked,
    /// It is a matter of time, and becomes open when that has passed.
    Timing,
    /// A person has accepted it.
    Accepted,
    /// It is declared to belong to no source.
    OtherBusiness,
}

/// A record of a system.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FindingDocument {
    /// True for a record of the ERP.
    pub is_booked: bool,
    /// The title of its system.
    pub system: String,
    /// Its kind, e.g. `invoice`.
    pub kind: String,
    /// Its number, as people know it.
    pub number: String,
    /// Its id in its system.
    pub id: String,
    /// Its day.
    pub day: String,
    /// Its amount or quantity.
    pub amount: String,
    /// Its currency; empty for a quantity.
    pub currency: String,
    /// Its address in the browser; empty if it has none.
    pub link: String,
    /// Its references, or the text of a transfer. A node does not keep them, since they may name people.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub text: String,
}

/// A finding's share in the difference of a row.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FindingEffect {
    /// The id of the row.
    pub row: String,
    /// The sources' figure less the ledger's; zero if the amounts are right and something else is not.
    pub amount: String,
}

/// The findings with the same standing, cause, subject and currency.
#[derive(Debug)]
pub struct FindingGroup<'r> {
    /// Their number, also of those that are not listed.
    pub count: u64,
    /// The sum of their amounts.
    pub amount: String,
    /// At least one.
    pub findings: Vec<&'r TieOutFinding>,
}

/// Writes an amount with at least its currency's decimals.
pub(crate) fn write_amount(amount: Decimal, currency: &str) -> String {
    let mut amount = amount.normalize();
    amount.rescale(amount.scale().max(find_decimals(currency).unwrap_or(0)));
    amount.to_string()
}

fn add_amount(sum: &mut String, more: &str, currency: &str) {
    let read = |text: &str| text.parse::<Decimal>().unwrap_or_default();
    if !more.is_empty() {
        *sum = write_amount(read(sum) + read(more), currency);
    }
}

impl RowStatus {
    /// Returns its name for people.
    pub fn name(self) -> &'static str {
        match self {
            Self::Equal => "equal",
            Self::Explained => "explained",
            Self::NotChecked => "not checked",
            Self::Different => "different",
        }
    }

    /// Returns true if nobody must look at it.
    pub fn is_good(self) -> bool {
        self <= Self::Explained
    }
}

impl FindingCause {
    /// All causes.
    pub const ALL: [Self; 14] = [
        Self::Missing,
        Self::Twice,
        Self::Cancelled,
        Self::OtherAmount,
        Self::OtherMonth,
        Self::OtherTax,
        Self::OtherAccount,
        Self::OtherCustomer,
        Self::NoSource,
        Self::Unapplied,
        Self::WrittenOff,
        Self::Earlier,
        Self::NoStatement,
        Self::Unread,
    ];

    /// Returns its name in JSON, and the words that follow a number of records.
    pub fn to_words(self) -> (&'static str, &'static str) {
        match self {
            Self::Missing => ("missing", "not in the ledger"),
            Self::Twice => ("twice", "booked more than once"),
            Self::Cancelled => ("cancelled", "cancelled only in the ledger"),
            Self::OtherAmount => ("other_amount", "booked with another amount"),
            Self::OtherMonth => ("other_month", "booked in another month"),
            Self::OtherTax => ("other_tax", "booked with another tax"),
            Self::OtherAccount => ("other_account", "booked on another account"),
            Self::OtherCustomer => ("other_customer", "booked for another customer"),
            Self::NoSource => ("no_source", "in the ledger without a source"),
            Self::Unapplied => ("unapplied", "not applied to the right invoice"),
            Self::WrittenOff => ("written_off", "closed in the ledger without money"),
            Self::Earlier => ("earlier", "from before the month"),
            Self::NoStatement => ("no_statement", "without a bank statement"),
            Self::Unread => ("unread", "not read"),
        }
    }
}

impl FindingSubject {
    fn name(self, count: u64) -> &'static str {
        let [one, many] = match self {
            Self::Order => ["sale", "sales"],
            Self::Credit => ["credit", "credits"],
            Self::Payment => ["payment", "payments"],
            Self::Payout => ["payout", "payouts"],
            Self::Fee => ["sum of fees", "sums of fees"],
            Self::Shipment => ["shipped item", "shipped items"],
            Self::Entry => ["entry", "entries"],
            Self::System => ["figure", "figures"],
        };
        if count == 1 { one } else { many }
    }
}

impl FindingStanding {
    /// Returns its name for people.
    pub fn name(self) -> &'static str {
        match self {
            Self::Open => "open",
            Self::NotChecked => "not checked",
            Self::Timing => "on its way",
            Self::Accepted => "accepted",
            Self::OtherBusiness => "other business",
        }
    }

    /// Returns the status of a row that has only such findings.
    pub fn to_status(self) -> RowStatus {
        match self {
            Self::Open => RowStatus::Different,
            Self::NotChecked => RowStatus::NotChecked,
            Self::Timing | Self::Accepted | Self::OtherBusiness => RowStatus::Explained,
        }
    }
}

impl TieOutFinding {
    /// Returns true if a person may accept it. A system that was not read must be read.
    pub fn is_acceptable(&self) -> bool {
        !self.standing.to_status().is_good() && self.cause != FindingCause::Unread
    }

    /// Returns the record of a source that a person can say is booked by hand.
    pub fn find_unbooked(&self) -> Option<&FindingDocument> {
        let is_linkable = matches!(
            self.subject,
            FindingSubject::Order | FindingSubject::Credit | FindingSubject::Payment | FindingSubject::Payout
        );
        self.documents
            .first()
            .filter(|_| self.cause == FindingCause::Missing && self.count == 1 && is_linkable)
    }

    /// Adds the amount, documents and effects of a finding in the same currency.
    pub(crate) fn absorb(&mut self, other: Self) {
        add_amount(&mut self.amount, &other.amount, &self.currency);
        self.count += other.count;
        self.documents.extend(other.documents);
        for effect in other.effects {
            match self.effects.iter_mut().find(|own| own.row == effect.row) {
                Some(own) => add_amount(
                    &mut own.amount,
                    &effect.amount,
                    effect.row.rsplit(':').next().unwrap_or_default(),
                ),
                None => self.effects.push(effect),
            }
        }
    }
}

impl FindingGroup<'_> {
    /// Returns a heading such as `14 sales not in the ledger`.
    pub fn describe(&self) -> String {
        let first = self.findings[0];
        let words = if first.standing == FindingStanding::OtherBusiness {
            "of other business"
        } else {
            first.cause.to_words().1
        };
        format!("{} {} {words}", self.count, first.subject.name(self.count))
    }
}

impl TieOutReport {
    /// The head of the table of rows.
    pub const ROW_HEAD: [&str; 9] = [
        "month",
        "company",
        "figure",
        "currency",
        "source",
        "source says",
        "ledger says",
        "difference",
        "status",
    ];

    /// The head of the table of findings, which has a row for each of their documents.
    pub const FINDING_HEAD: [&str; 16] = [
        "month", "company", "finding", "standing", "cause", "summary", "at stake", "currency", "note",
        "system", "kind", "number", "day", "amount", "link", "text",
    ];

    /// Returns the worst standing of its findings.
    pub fn find_status(&self) -> RowStatus {
        self.findings.iter().map(|finding| finding.standing.to_status()).max().unwrap_or(RowStatus::Equal)
    }

    /// Returns the number of findings that stand like this.
    pub fn count(&self, standing: FindingStanding) -> u64 {
        self.findings.iter().filter(|finding| finding.standing == standing).map(|finding| finding.count).sum()
    }

    /// Marks the findings as accepted for whose id `find_note` gives who has accepted them, and why.
    pub fn accept(&mut self, find_note: impl Fn(&str) -> Option<String>) {
        for finding in self.findings.iter_mut().filter(|finding| finding.is_acceptable()) {
            if let Some(note) = find_note(&finding.id) {
                (finding.standing, finding.note) = (FindingStanding::Accepted, note);
            }
        }
        self.arrange();
    }

    /// Adds a reason why no row can be relied on.
    pub fn add_doubt(&mut self, summary: String) {
        let effects =
            self.rows.iter().map(|row| FindingEffect { row: row.id.clone(), amount: "0".to_owned() });
        self.findings.push(TieOutFinding {
            id: format!("unread-{}", self.findings.len()),
            cause: FindingCause::Unread,
            subject: FindingSubject::System,
            standing: FindingStanding::NotChecked,
            summary,
            note: String::new(),
            amount: String::new(),
            currency: String::new(),
            count: 1,
            documents: Vec::new(),
            effects: effects.collect(),
        });
        self.arrange();
    }

    /// Sorts the findings, and sets the status of each row by them.
    pub(crate) fn arrange(&mut self) {
        let size = |finding: &TieOutFinding| -finding.amount.parse::<Decimal>().unwrap_or_default();
        self.findings.sort_by_cached_key(|finding| {
            (finding.standing, finding.currency.is_empty(), size(finding), finding.id.clone())
        });
        let mut worst: HashMap<&str, RowStatus> = HashMap::new();
        for finding in &self.findings {
            for effect in &finding.effects {
                let status = worst.entry(&effect.row).or_insert(RowStatus::Equal);
                *status = finding.standing.to_status().max(*status);
            }
        }
        for row in &mut self.rows {
            row.status = worst.get(&*row.id).copied().unwrap_or(RowStatus::Equal);
        }
    }

    /// Keeps the first `most` findings, each with at most `most` documents, and sums up the others by their kind.
    pub fn shorten(&mut self, most: usize) {
        let mut sums: BTreeMap<_, TieOutFinding> = BTreeMap::new();
        for mut finding in self.findings.split_off(most.min(self.findings.len())) {
            if finding.subject == FindingSubject::System {
                self.findings.push(finding);
                continue;
            }
            finding.documents.clear();
            let key = (finding.standing, finding.cause, finding.subject, finding.currency.clone());
            match sums.get_mut(&key) {
                Some(sum) => sum.absorb(finding),
                None => drop(sums.insert(key, finding)),
            }
        }
        if !sums.is_empty() || self.findings.iter().any(|finding| finding.documents.len() > most) {
            self.limits.push(format!(
                "Only the {most} largest findings are listed, each with at most {most} documents. `syncline tie-out` writes all to a file."
            ));
        }
        self.findings.iter_mut().for_each(|finding| finding.documents.truncate(most));
        self.findings.extend(sums.into_values().map(|sum| TieOutFinding {
            id: format!("{}-{}-{}", sum.id, sum.count, sum.amount),
            summary: format!("{} smaller ones are not listed.", sum.count),
            ..sum
        }));
        self.arrange();
    }

    /// Removes the texts of its documents, so that it can be stored.
    pub fn drop_texts(&mut self) {
        self.findings
            .iter_mut()
            .flat_map(|finding| &mut finding.documents)
            .for_each(|document| document.text.clear());
    }

    /// Returns the findings in groups, the open and the large first.
    pub fn group_findings(&self) -> Vec<FindingGroup<'_>> {
        let (mut groups, mut places) = (Vec::new(), HashMap::new());
        for finding in &self.findings {
            let key = (finding.standing, finding.cause, finding.subject, &finding.currency);
            let place = *places.entry(key).or_insert_with(|| {
                groups.push(FindingGroup { count: 0, amount: String::new(), findings: Vec::new() });
                groups.len() - 1
            });
            let group = &mut groups[place];
            group.count += finding.count;
            add_amount(&mut group.amount, &finding.amount, &finding.currency);
            group.findings.push(finding);
        }
        groups
    }

    /// Returns the table of rows; see [`Self::ROW_HEAD`].
    pub fn list_rows(&self) -> impl Iterator<Item = [String; 9]> {
        self.rows.iter().map(|row| {
            [
                &*self.month,
                &self.company,
                &row.title,
                &row.currency,
                &row.source,
                &row.stated,
                &row.booked,
                &row.difference,
                row.status.name(),
            ]
            .map(str::to_owned)
        })
    }

    /// Returns the table of findings; see [`Self::FINDING_HEAD`]. Only a finding's first row has the amount at stake, so it can be summed.
    pub fn list_finding_rows(&self) -> impl Iterator<Item = [String; 16]> {
        self.findings.iter().flat_map(move |one| {
            (0..one.documents.len().max(1)).map(move |place| {
                let [system, kind, number, day, amount, link, text] =
                    one.documents.get(place).map_or([""; 7], |document| {
                        [
                            &*document.system,
                            &document.kind,
                            &document.number,
                            &document.day,
                            &document.amount,
                            &document.link,
                            &document.text,
                        ]
                    });
                let at_stake = if place == 0 { &one.amount } else { "" };
                [
                    &*self.month,
                    &self.company,
                    &one.id,
                    one.standing.name(),
                    one.cause.to_words().0,
                    &one.summary,
                    at_stake,
                    &one.currency,
                    &one.note,
                    system,
                    kind,
                    number,
                    day,
                    amount,
                    link,
                    text,
                ]
                .map(str::to_owned)
            })
        })
    }
}
