//! Finds the chargebacks of settlement files whose money has moved twice. Each booking has its source, so no sum shows that.

use std::collections::BTreeMap;

use jiff::civil::Date;

use super::group::{RecordGroup, RecordKey, RowKind};
use super::links::EntryLinks;
use super::matching::StatedMoney;
use super::providers::is_of_provider;
use crate::facts::{LOST, ProviderLine, ProviderLineKind};
use crate::report::FindingSubject;

/// Returns a group for each chargeback that is both won and booked as lost, and for each that is still disputed although a shop has
/// refunded its amount.
pub(super) fn list_doubled(links: &EntryLinks<'_>, stated: &[StatedMoney]) -> Vec<RecordGroup> {
    let lines = links.inputs.facts.provider_lines.iter().enumerate();
    let (mut open, mut ends): (Vec<_>, Vec<_>) = lines
        .filter(|(_, line)| line.kind == ProviderLineKind::Disputed)
        .partition(|(_, line)| line.amount.amount.is_sign_negative());
    // The provider's reversals come first, since a loss is only a person's word.
    ends.sort_by_key(|(_, end)| end.origin.id.ends_with(LOST));
    let mut groups = Vec::new();
    for (place, end) in ends {
        let is_ended = |line: &ProviderLine| {
            line.filed_by == end.filed_by
                && line.amount.amount == -end.amount.amount
                && line.time.day <= end.time.day
        };
        if let Some(ended) = open.iter().position(|(_, line)| is_ended(line)) {
            open.remove(ended);
        } else if end.origin.id.ends_with(LOST) {
            let words = (
                "is booked as lost, but the provider has reversed it",
                "Reverse that booking and any refund in the ERP.",
            );
            groups.push(build_group(vec![RecordKey::Provider(place)], end, end.time.day, words));
        }
    }
    let mut refunds = BTreeMap::<_, Vec<_>>::new();
    for one in stated.iter().filter(|one| !open.is_empty() && matches!(one.record, RecordKey::Payment(..))) {
        refunds.entry(one.amount.amount).or_default().push(one);
    }
    for (place, line) in open {
        let is_refund = |one: &&&StatedMoney| {
            one.amount == line.amount && one.time.day >= line.time.day && is_of_provider(links, one, line)
        };
        if let Some(refund) = refunds.get(&line.amount.amount).into_iter().flatten().find(is_refund) {
            let words = (
                "have both left the clearing account",
                "If the chargeback is lost, say so on the page of its line.",
            );
            groups.push(build_group(
                vec![RecordKey::Provider(place), refund.record],
                line,
                refund.time.day,
                words,
            ));
        }
    }
    groups
}

fn build_group(
    records: Vec<RecordKey>,
    line: &ProviderLine,
    day: Date,
    (fault, hint): (&str, &'static str),
) -> RecordGroup {
    let group = RecordGroup::of_other_account(
        FindingSubject::Payment,
        (RowKind::Charges, day),
        &line.amount,
        fault.to_owned(),
    );
    RecordGroup { records, hint: Some(hint), ..group }
}
