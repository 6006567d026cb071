//! Adds groups up to the rows of a report, and makes findings of those whose sides differ.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use rust_decimal::Decimal;
use syncline_model::hash::Hash;
use syncline_model::value::SmolStr;

use super::group::{GroupExcuse, GroupFault, RecordGroup, RowKey, RowKind, RowPost};
use super::{MonthInputs, is_shop, wording};
use crate::plan::SystemPart;
use crate::report::{
    FindingCause, FindingEffect, FindingStanding, FindingSubject, RowStatus, TieOutFinding, TieOutReport,
    TieOutRow, write_amount,
};

/// A group with its share in the difference of each row.
type UnevenGroup = (RecordGroup, BTreeMap<RowKey, Decimal>);

pub(super) struct TieOutSheet<'f> {
    inputs: MonthInputs<'f>,
    /// The sums of the sources and of the ledger.
    rows: BTreeMap<RowKey, [Decimal; 2]>,
    findings: Vec<TieOutFinding>,
    /// The place of each finding that stands for many, by its summary and currency.
    merged: HashMap<(String, SmolStr), usize>,
    /// The groups of earlier months that leave a sale's debt different. They are findings only if the debt as a whole differs.
    earlier: BTreeMap<usize, Vec<UnevenGroup>>,
    /// The difference that earlier months leave on the clearing account.
    pub(super) brought_forward: BTreeMap<SmolStr, Decimal>,
    /// All that the sources have put on the clearing account, on any day.
    pub(super) stated_clearing: BTreeMap<SmolStr, Decimal>,
    pub(super) limits: BTreeSet<String>,
}

impl<'f> TieOutSheet<'f> {
    pub(super) fn new(inputs: MonthInputs<'f>) -> Self {
        Self {
            inputs,
            rows: BTreeMap::new(),
            findings: Vec::new(),
            merged: HashMap::new(),
            earlier: BTreeMap::new(),
            brought_forward: BTreeMap::new(),
            stated_clearing: BTreeMap::new(),
            limits: inputs.facts.limits.clone(),
        }
    }

    pub(super) fn add(&mut self, group: RecordGroup) {
        let month = self.inputs.month;
        let counts = |post: &RowPost| {
            if post.row.1.is_balance() { post.day <= month.last() } else { month.has(post.day) }
        };
        for post in &group.posts {
            if counts(post) {
                self.add_to_row(&post.row, post.is_booked, post.amount);
            }
            if post.row.1 == RowKind::Clearing && !post.is_booked {
                *self.stated_clearing.entry(post.row.0.clone()).or_default() += post.amount;
            }
        }
        let is_current = group.posts.iter().any(|post| month.has(post.day));
        let uneven = group.subtract(counts).into_iter().filter(|(_, amount)| !amount.is_zero());
        let mut effects: BTreeMap<RowKey, Decimal> =
            uneven.map(|(row, amount)| (row.clone(), amount)).collect();
        let is_due = matches!(group.excuse, GroupExcuse::Until(at) if at <= self.inputs.period.began_at);
        if !is_current && (is_due || !matches!(group.excuse, GroupExcuse::Until(_) | GroupExcuse::Transit)) {
            for ((currency, _), amount) in effects.extract_if(.., |row, _| row.1 == RowKind::Clearing) {
                *self.brought_forward.entry(currency).or_default() += amount;
            }
        }
        if let Some(flaw) = group.flaw {
            let kind = if flaw == FindingCause::Unapplied { &RowKind::Receivables } else { &group.main };
            let is_touched = |post: &&RowPost| {
                counts(post)
                    && if flaw == FindingCause::OtherTax {
                        matches!(post.row.1, RowKind::Tax(_) | RowKind::Revenue)
                    } else {
                        post.row.1 == *kind
                    }
            };
            for post in group.posts.iter().filter(is_touched) {
                effects.entry(post.row.clone()).or_default();
            }
        }
        match group.sale {
            _ if effects.is_empty() => {}
            Some(sale)
                if !is_current
                    && group.flaw != Some(FindingCause::Unapplied)
                    && effects.keys().all(|row| row.1 == RowKind::Receivables) =>
            {
                self.earlier.entry(sale).or_default().push((group, effects));
            }
            _ => self.add_findings(&group, effects),
        }
    }

    pub(super) fn add_to_row(&mut self, row: &RowKey, is_booked: bool, amount: Decimal) {
        match self.rows.get_mut(row) {
            Some(sums) => sums[usize::from(is_booked)] += amount,
            None => self.rows.entry(row.clone()).or_default()[usize::from(is_booked)] = amount,
        }
    }

    /// Returns the rows that fit, which are those that a gap in the sources concerns.
    pub(super) fn list_rows(
        &self,
        fits: impl Fn(&RowKind, &[Decimal; 2]) -> bool,
    ) -> BTreeMap<RowKey, Decimal> {
        self.rows
            .iter()
            .filter(|(row, sums)| fits(&row.1, sums))
            .map(|(row, _)| (row.clone(), Decimal::ZERO))
            .collect()
    }

    /// Adds a finding for each fault of a group. The first has its share in the rows.
    fn add_findings(&mut self, group: &RecordGroup, effects: BTreeMap<RowKey, Decimal>) {
        let first = group.judge();
        for fault in group.list_other_faults(first.0) {
            self.add_finding(group, fault, effects.keys().map(|row| (row.clone(), Decimal::ZERO)).collect());
        }
        self.add_finding(group, first, effects);
    }

    fn add_finding(
        &mut self,
        group: &RecordGroup,
        (cause, amount, currency): GroupFault,
        effects: BTreeMap<RowKey, Decimal>,
    ) {
        let documents: Vec<_> =
            group.records.iter().map(|key| wording::to_document(self.inputs, *key)).collect();
        let known_by: Vec<_> =
            documents.iter().map(|one| [&*one.system, &one.id, &one.number, &one.amount]).collect();
        let mut finding = TieOutFinding {
            id: identify(&format!(
                "{cause:?} {:?} {:?} {} {known_by:?}",
                group.flaw,
                group.subject,
                amount.normalize()
            )),
            cause,
            subject: group.subject,
            standing: FindingStanding::Open,
            summary: wording::summarize(self.inputs, group, cause, &documents),
            note: group.hint.unwrap_or_default().to_owned(),
            amount: write_amount(amount, &currency),
            currency: currency.to_string(),
            count: 1,
            documents,
            effects: to_effects(effects),
        };
        if let Some(link) = finding
            .find_unbooked()
            .and_then(|first| self.inputs.by_hand.iter().find(|link| link.id == first.id))
        {
            finding.note = format!(
                "It is said to be booked as {}, but the ledger has no such document for it.",
                link.document
            );
        }
        let is_late = cause == FindingCause::Missing
            || (cause == FindingCause::OtherAmount
                && matches!(group.main, RowKind::Goods | RowKind::Deferred));
        match &group.excuse {
            GroupExcuse::Until(at) if is_late && *at > self.inputs.period.began_at => {
                finding.standing = FindingStanding::Timing;
                finding.note = format!("It has until {} to arrive.", wording::write_time(self.inputs, *at));
            }
            GroupExcuse::Transit if cause == FindingCause::OtherMonth => {
                finding.standing = FindingStanding::Timing;
                "It was on its way at the turn of the month.".clone_into(&mut finding.note);
            }
            GroupExcuse::Decided(kinds) => {
                finding.standing = FindingStanding::Accepted;
                finding.note = format!("Decided in Syncline: {kinds}.");
            }
            GroupExcuse::OtherBusiness(name) => {
                let (summary, note) = (format!("Other business: {name}."), String::new());
                return self.merge(TieOutFinding {
                    standing: FindingStanding::OtherBusiness,
                    cause: FindingCause::NoSource,
                    summary,
                    note,
                    ..finding
                });
            }
            GroupExcuse::NotChecked(cause, why) => {
                return self.merge(TieOutFinding {
                    standing: FindingStanding::NotChecked,
                    cause: *cause,
                    summary: why.clone(),
                    ..finding
                });
            }
            _ => {}
        }
        self.findings.push(finding);
    }

    fn merge(&mut self, finding: TieOutFinding) {
        let key = (format!("{:?} {}", finding.subject, finding.summary), finding.currency.as_str().into());
        if let Some(place) = self.merged.get(&key) {
            let whole = &mut self.findings[*place];
            // An acceptance must not cover what is added later.
            whole.id = identify(&format!("{} {}", whole.id, finding.id));
            whole.absorb(finding);
        } else {
            self.merged.insert(key, self.findings.len());
            self.findings.push(finding);
        }
    }

    /// Adds a finding about a system or a balance as a whole.
    pub(super) fn add_general(
        &mut self,
        cause: FindingCause,
        summary: String,
        stake: Option<(Decimal, &str)>,
        effects: BTreeMap<RowKey, Decimal>,
    ) {
        let (amount, currency) = stake
            .map_or_default(|(amount, currency)| (write_amount(amount.abs(), currency), currency.to_owned()));
        self.findings.push(TieOutFinding {
            id: identify(&format!("{} {summary} {amount} {currency}", self.inputs.month)),
            cause,
            subject: FindingSubject::System,
            standing: if stake.is_some() { FindingStanding::Open } else { FindingStanding::NotChecked },
            summary,
            note: String::new(),
            amount,
            currency,
            count: 1,
            documents: Vec::new(),
            effects: to_effects(effects),
        });
    }

    fn add_unread(&mut self) {
        let MonthInputs { plan, facts, .. } = self.inputs;
        for (place, system) in plan.systems.iter().enumerate() {
            let is_provider = system.part == SystemPart::Provider;
            let rows = self.list_rows(|kind, _| match kind {
                RowKind::Bank => false,
                RowKind::Charges | RowKind::Clearing | RowKind::Receivables => true,
                RowKind::Fees | RowKind::Payouts => is_provider,
                _ => is_shop(system.part),
            });
            if let Some(why) = facts.unread.get(&place) {
                let summary = format!(
                    "{} could not be read: {}.",
                    wording::capitalize(&system.title),
                    why.trim_end_matches('.')
                );
                self.add_general(FindingCause::Unread, summary, None, rows);
            } else if system.part == SystemPart::SharedShop {
                let summary = format!(
                    "{} sells for several companies, so an order that is in no ledger is not noticed.",
                    system.title
                );
                self.add_general(FindingCause::Missing, summary, None, rows);
            }
        }
    }

    pub(super) fn into_report(mut self) -> TieOutReport {
        for groups in std::mem::take(&mut self.earlier).into_values() {
            let mut debts: BTreeMap<&RowKey, Decimal> = BTreeMap::new();
            groups
                .iter()
                .flat_map(|(_, effects)| effects)
                .for_each(|(row, amount)| *debts.entry(row).or_default() += amount);
            if debts.values().any(|debt| !debt.is_zero()) {
                for (group, effects) in groups {
                    self.add_findings(&group, effects);
                }
            }
        }
        self.add_unread();
        let MonthInputs { plan, period, month, .. } = self.inputs;
        let touched: BTreeSet<&str> =
            self.findings.iter().flat_map(|finding| &finding.effects).map(|effect| &*effect.row).collect();
        let mut rows: Vec<_> = self.rows.iter().map(|(row, sums)| to_row(self.inputs, row, *sums)).collect();
        let mut sums = self.rows.iter();
        rows.retain(|row| {
            sums.next()
                .is_some_and(|((_, kind), sums)| kind.is_balance() || sums.iter().any(|sum| !sum.is_zero()))
                || touched.contains(&*row.id)
        });
        rows.sort_by_key(|row| row.currency.is_empty());
        let mut report = TieOutReport {
            month: month.to_string(),
            company: plan.company.clone(),
            ledger: plan.systems[0].title.clone(),
            read_at: period.began_at.to_string(),
            read_from: period.from.to_string(),
            rows,
            findings: self.findings,
            limits: self.limits.into_iter().collect(),
        };
        report.arrange();
        report
    }
}

fn identify(text: &str) -> String {
    Hash::of(text.as_bytes()).to_string()[..10].to_owned()
}

fn to_effects(effects: BTreeMap<RowKey, Decimal>) -> Vec<FindingEffect> {
    let to_effect = |(row, amount): (RowKey, Decimal)| FindingEffect {
        row: wording::identify_row(&row),
        amount: write_amount(amount, &row.0),
    };
    effects.into_iter().map(to_effect).collect()
}

fn to_row(inputs: MonthInputs<'_>, row: &RowKey, [stated, booked]: [Decimal; 2]) -> TieOutRow {
    let (currency, kind) = row;
    TieOutRow {
        id: wording::identify_row(row),
        title: wording::name_row(kind),
        currency: currency.to_string(),
        source: wording::name_sources(inputs, kind),
        stated: write_amount(stated, currency),
        booked: write_amount(booked, currency),
        difference: write_amount(stated - booked, currency),
        status: RowStatus::Equal,
    }
}
