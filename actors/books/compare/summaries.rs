//! Compares the daily summaries with the sales that they stand for.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use jiff::civil::Date;
use rust_decimal::Decimal;
use syncline_model::time::Timestamp;
use syncline_model::value::SmolStr;

use super::MonthInputs;
use super::documents::book_document;
use super::group::{GroupExcuse, RecordGroup, RecordKey, RowKind, TaxKey, to_tax_key};
use super::links::{DebtOwner, EntryLinks};
use super::sheet::TieOutSheet;
use super::tax::{BookedTaxes, TaxRange, add_up, state_taxes};
use crate::facts::{AccountKind, StatedSale, TaxedAmount};
use crate::plan::SystemPart;
use crate::report::{FindingCause, FindingSubject};

/// The time after the end of its day at which a summary is posted.
const POSTED_AFTER: Duration = Duration::from_hours(1);

/// Maximum number of the sources' records that the finding of a summary lists.
const LISTED_MAX: usize = 20;

const HINT: &str = "A paid order without a document of its own counts in the summary of its day, where differences can offset each \
                    other. The orders whose payments are not their total are listed first.";

/// A first and a last day.
type DaySpan = (Date, Date);

/// Amounts by currency and day.
type DayAmounts<'f> = BTreeMap<(&'f str, Date), Decimal>;

/// A sale or a credit that a summary must have.
struct SummedFact<'f> {
    record: RecordKey,
    sale: &'f StatedSale,
    day: Date,
    amount: TaxedAmount,
    sign: Decimal,
}

pub(super) fn compare(links: &EntryLinks<'_>, sheet: &mut TieOutSheet<'_>) {
    let MonthInputs { facts, .. } = links.inputs;
    let sales = || facts.sales.iter().enumerate().filter(|(place, _)| links.summaries.has_sale(*place));
    let stated: Vec<_> = sales().flat_map(|(place, sale)| list_facts(links.inputs, place, sale)).collect();
    let documents: Vec<_> = list_documents(links).collect();
    let mut excess: DayAmounts<'_> = BTreeMap::new();
    for fact in &stated {
        *excess.entry((fact.sale.amount.total.currency(), fact.day)).or_default() -=
            fact.amount.total.amount * fact.sign;
    }
    for (place, currency, day) in &documents {
        *excess.entry((currency, *day)).or_default() += facts.entries[*place].sum(AccountKind::Receivable);
    }
    let spans = sales().filter_map(|(_, sale)| find_edited_days(links.inputs, sale, &excess));
    let spans = join_spans(spans.collect());
    let find_span = |day: Date| {
        spans.iter().copied().find(|(first, last)| (*first..=*last).contains(&day)).unwrap_or((day, day))
    };
    let mut days: BTreeMap<(DaySpan, SmolStr), (Vec<SummedFact<'_>>, Vec<usize>)> = BTreeMap::new();
    for fact in stated {
        days.entry((find_span(fact.day), fact.amount.total.currency().into())).or_default().0.push(fact);
    }
    for (place, currency, day) in documents {
        days.entry((find_span(day), currency.into())).or_default().1.push(place);
    }
    for (((first, last), currency), (mut stated, documents)) in days {
        stated.sort_by_cached_key(|fact| find_unpaid(fact.sale).is_zero());
        let mut group = build_group(links.inputs, &stated, &documents, &currency);
        if !documents.iter().any(|place| links.summaries.find_day(*place) == Some(last))
            && !is_due(links.inputs, last)
        {
            group.cause = Some(FindingCause::Missing);
        }
        sheet.add(finish_group(links.inputs, group, first, last));
    }
}

/// Returns the place, the currency and the day of each document of a summary.
fn list_documents<'f>(links: &EntryLinks<'f>) -> impl Iterator<Item = (usize, &'f str, Date)> {
    let entries = links.inputs.facts.entries.iter().enumerate();
    entries.filter(|(place, _)| links.owners[*place] == Some(DebtOwner::Summary)).filter_map(
        |(place, entry)| {
            Some((place, entry.lines.first()?.amount.currency(), links.summaries.find_day(place)?))
        },
    )
}

/// Returns what the customer owes; negative if they have paid more than the sale has now.
fn find_unpaid(sale: &StatedSale) -> Decimal {
    let credited: Decimal = sale.credits.iter().map(|one| one.amount.total.amount).sum();
    let owed = if sale.cancelled.is_some() { Decimal::ZERO } else { sale.amount.total.amount - credited };
    owed - sale.payments.iter().map(|one| one.amount.amount).sum::<Decimal>()
}

/// Returns the days between which a sale may have been edited. A shop states only its present total. The edit shows as money that no
/// credit explains or, until that money moves, as the `excess` of a later summary over its sales.
fn find_edited_days(inputs: MonthInputs<'_>, sale: &StatedSale, excess: &DayAmounts<'_>) -> Option<DaySpan> {
    let (billed, mut moved) = (inputs.find_billing(sale)?.day, BTreeMap::<Date, Decimal>::new());
    let payments = sale.payments.iter().map(|one| (one.time.day, one.amount.amount));
    for (day, amount) in
        payments.chain(sale.credits.iter().map(|one| (one.time.day, one.amount.total.amount)))
    {
        *moved.entry(day).or_default() += amount;
    }
    let paid =
        moved.into_iter().rfind(|(day, amount)| *day > billed && !amount.is_zero()).map(|(day, _)| day);
    let (unpaid, currency) = (find_unpaid(sale), sale.amount.total.currency());
    let booked = (!unpaid.is_zero() && sale.cancelled.is_none()).then(|| {
        let mut later = excess.range((currency, billed)..=(currency, Date::MAX));
        later
            .find(|((_, day), amount)| *day > billed && **amount / unpaid >= Decimal::ONE)
            .map(|((_, day), _)| *day)
    });
    Some((billed, paid.max(booked.flatten())?))
}

/// Joins the spans of days that overlap.
fn join_spans(spans: BTreeSet<DaySpan>) -> Vec<DaySpan> {
    let mut joined: Vec<DaySpan> = Vec::new();
    for (first, last) in spans {
        match joined.last_mut() {
            Some((_, end)) if first <= *end => *end = last.max(*end),
            _ => joined.push((first, last)),
        }
    }
    joined
}

/// Returns a sale, its refunds and the rest of its cancellation, as far as their days were read.
fn list_facts<'f>(inputs: MonthInputs<'_>, place: usize, sale: &'f StatedSale) -> Vec<SummedFact<'f>> {
    let Some(billed) = inputs.find_billing(sale) else { return Vec::new() };
    let credit = |record, day: Date, amount| SummedFact {
        record,
        sale,
        day: day.max(billed.day),
        amount,
        sign: Decimal::NEGATIVE_ONE,
    };
    let mut facts = vec![SummedFact {
        sign: Decimal::ONE,
        ..credit(RecordKey::Sale(place), billed.day, sale.amount.clone())
    }];
    facts.extend(sale.credits.iter().enumerate().map(|(at, one)| {
        let rates = if one.amount.rates.is_empty() { &sale.amount.rates } else { &one.amount.rates };
        credit(
            RecordKey::Credit(place, at),
            one.time.day,
            TaxedAmount { rates: rates.clone(), ..one.amount.clone() },
        )
    }));
    facts.extend(sale.cancelled.map(|time| {
        let rest = add_up(&sale.amount, sale.credits.iter().map(|one| (&one.amount, Decimal::NEGATIVE_ONE)));
        credit(RecordKey::Cancellation(place), time.day, rest)
    }));
    facts.retain(|fact| fact.amount.total.amount > Decimal::ZERO && inputs.is_read(fact.day));
    facts
}

fn build_group(
    inputs: MonthInputs<'_>,
    stated: &[SummedFact<'_>],
    documents: &[usize],
    currency: &str,
) -> RecordGroup {
    let mut group = RecordGroup::new(FindingSubject::Order, RowKind::Orders);
    group.records.extend(stated.iter().map(|fact| fact.record));
    let entries = || documents.iter().map(|place| &inputs.facts.entries[*place]);
    for (place, entry) in documents.iter().zip(entries()) {
        book_document(&mut group, entry, *place, true);
    }
    let lines = entries().flat_map(|entry| entry.list_lines(AccountKind::Tax));
    let booked: BookedTaxes<'_> = lines.map(|line| (line.tax.as_deref(), -line.amount.amount)).collect();
    let mut rows: BTreeMap<(Date, RowKind), Decimal> = BTreeMap::new();
    let mut state = |day, kind: RowKind, amount: Decimal| {
        if kind != RowKind::Orders && kind != RowKind::Receivables && kind != RowKind::Revenue {
            *rows.entry((day, RowKind::Revenue)).or_default() -= amount;
        }
        *rows.entry((day, kind)).or_default() += amount;
    };
    let mut unexplained: BTreeMap<TaxKey, Decimal> = BTreeMap::new();
    for (tax, amount) in &booked {
        *unexplained.entry(to_tax_key(*tax)).or_default() += amount;
    }
    for fact in stated {
        for kind in [RowKind::Orders, RowKind::Receivables, RowKind::Revenue] {
            state(fact.day, kind, fact.amount.total.amount * fact.sign);
        }
        if fact.amount.taxes.is_some() {
            for (key, tax) in state_taxes(&fact.amount, &fact.sale.country, &booked) {
                *unexplained.entry(key.clone()).or_default() -= tax * fact.sign;
                state(fact.day, RowKind::Tax(key), tax * fact.sign);
            }
        }
    }
    if let Some(day) = stated.iter().map(|fact| fact.day).max() {
        for (key, tax) in adopt_taxes(stated, unexplained) {
            state(day, RowKind::Tax(key), tax);
        }
        let sum_booked = |account| entries().map(|entry| -entry.sum(account)).sum();
        state(
            day,
            RowKind::GiftCards,
            find_liability(stated, sum_booked(AccountKind::GiftCards), |sale| sale.gift_cards),
        );
        state(
            day,
            RowKind::Revenue,
            -find_liability(stated, sum_booked(AccountKind::Other), |sale| sale.tips),
        );
    }
    for ((day, kind), amount) in rows.into_iter().filter(|(_, amount)| !amount.is_zero()) {
        group.state(kind, day, amount, currency);
    }
    group
}

/// Returns the tax of the facts that do not state theirs. It is what the ledger has beyond the stated tax, if that fits their rates.
fn adopt_taxes(
    stated: &[SummedFact<'_>],
    mut unexplained: BTreeMap<TaxKey, Decimal>,
) -> BTreeMap<TaxKey, Decimal> {
    let (mut range, mut rates) = (TaxRange::default(), BTreeSet::new());
    for fact in stated.iter().filter(|fact| fact.amount.taxes.is_none()) {
        // Without any rate, all that is known is that the tax is a part of the amount.
        let any = [Decimal::ZERO, Decimal::ONE_HUNDRED];
        let own = if fact.amount.rates.is_empty() { &any[..] } else { &fact.amount.rates };
        range.extend(TaxRange::new(&fact.amount.total, own, fact.sign));
        rates.extend(
            fact.amount.rates.iter().copied().map(Some).chain(fact.amount.rates.is_empty().then_some(None)),
        );
    }
    unexplained.retain(|(_, rate), _| {
        rates.contains(rate) || rates.contains(&None) || rate.is_none() && !rates.is_empty()
    });
    let total: Decimal = unexplained.values().sum();
    if range.contains(total) {
        return unexplained;
    }
    BTreeMap::from([(TaxKey::default(), range.clamp(total))])
}

/// Returns the part of the sales that is gift cards or tips. A source does not say how much of a credit is, so the ledger's word counts.
fn find_liability(
    stated: &[SummedFact<'_>],
    booked: Decimal,
    get_part: fn(&StatedSale) -> Decimal,
) -> Decimal {
    let sum = |sign| {
        stated.iter().filter(|fact| fact.sign == sign).map(|fact| get_part(fact.sale)).sum::<Decimal>()
    };
    let sold = sum(Decimal::ONE);
    booked.clamp(sold - sum(Decimal::NEGATIVE_ONE).max(Decimal::ZERO), sold)
}

fn find_deadline(inputs: MonthInputs<'_>, day: Date) -> Timestamp {
    let end = day.tomorrow().and_then(|next| next.to_zoned_datetime(inputs.plan.zone.clone()));
    let end = Timestamp(end.map_or(0, |end| end.timestamp().as_millisecond()));
    end.plus(POSTED_AFTER).plus(inputs.plan.rules.booked_within)
}

fn is_due(inputs: MonthInputs<'_>, day: Date) -> bool {
    find_deadline(inputs, day) <= inputs.period.began_at
}

/// Makes a group that of the summaries of these days.
pub(super) fn finish_group(
    inputs: MonthInputs<'_>,
    mut group: RecordGroup,
    first: Date,
    last: Date,
) -> RecordGroup {
    let mut listed = 0;
    group.records.retain(|record| {
        listed += 1;
        listed <= LISTED_MAX || matches!(record, RecordKey::Entry(_))
    });
    let is_shared = inputs.plan.systems.iter().any(|system| system.part == SystemPart::SharedShop);
    let shared =
        is_shared.then(|| "They may have orders of a shop that sells for several companies.".to_owned());
    let excuse = match inputs.describe_unread_shops().or(shared) {
        Some(why) => GroupExcuse::NotChecked(FindingCause::Unread, why),
        None => GroupExcuse::Until(find_deadline(inputs, last)),
    };
    RecordGroup { excuse, hint: Some(HINT), summaries: Some((first, last)), ..group }
}
