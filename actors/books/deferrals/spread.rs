//! Spreads amounts over periods by their days.

use std::collections::BTreeMap;

use jiff::civil::Date;
use rust_decimal::Decimal;
use syncline_model::money::MoneyAmount;

use crate::month::count_days;
use crate::record::{AMOUNT_MAX, PageRecord};

/// One day or more. Both ends count.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ServiceDays {
    pub(super) from: Date,
    pub(super) until: Date,
}

impl ServiceDays {
    pub(super) fn read(record: &PageRecord<'_>) -> Result<Self, String> {
        let (from, until) = (record.read_day("from")?, record.read_day("until")?);
        if until < from {
            return Err(format!("it ends on {until}, before it begins on {from}"));
        }
        Ok(Self { from, until })
    }

    pub(super) fn count_common_days(self, other: Self) -> i64 {
        let (from, until) = (self.from.max(other.from), self.until.min(other.until));
        if from > until { 0 } else { count_days(from, until) + 1 }
    }

    /// Returns the part of an `amount` for these days that falls into `other`.
    pub(super) fn find_part(self, amount: Decimal, other: Self) -> Decimal {
        amount * Decimal::from(self.count_common_days(other)) / Decimal::from(self.count_common_days(self))
    }
}

/// An amount for some days. It is taken off the account on which its document is `booked`, and `earned` on that of the invoice's line,
/// so a write-off leaves nothing on either in later months.
pub(super) struct RevenueShare<'d> {
    pub(super) amount: MoneyAmount,
    pub(super) days: ServiceDays,
    pub(super) booked: &'d str,
    pub(super) earned: &'d str,
}

/// The debits of one period, for each account but that of deferred revenue.
#[derive(Default)]
pub(super) struct AccountDebits<'d>(BTreeMap<&'d str, Decimal>);

impl<'d> AccountDebits<'d> {
    fn add(&mut self, account: &'d str, amount: Decimal) {
        *self.0.entry(account).or_default() += amount;
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&'d str, Decimal)> {
        self.0.iter().map(|(account, amount)| (*account, *amount))
    }

    pub(super) fn sum(&self) -> Decimal {
        self.0.values().sum()
    }
}

/// Returns the debits of each period. The first takes all shares off their accounts, and a share's last period earns what rounding leaves.
pub(super) fn spread_shares<'d>(
    shares: &[RevenueShare<'d>],
    periods: &[ServiceDays],
) -> Vec<AccountDebits<'d>> {
    let mut debits: Vec<_> = periods.iter().map(|_| AccountDebits::default()).collect();
    let Some(first) = debits.first_mut() else { return debits };
    // Equal services are spread as one, so they are rounded once.
    let mut services: BTreeMap<(ServiceDays, &str), MoneyAmount> = BTreeMap::new();
    for share in shares {
        first.add(share.booked, share.amount.amount);
        let sum = services.entry((share.days, share.earned));
        sum.or_insert_with(|| share.amount.with_amount(Decimal::ZERO)).amount += share.amount.amount;
    }
    for ((days, account), whole) in services {
        let mut left = whole.amount;
        for (period, debits) in periods.iter().zip(&mut debits) {
            let is_last = period.until >= days.until;
            let earned = if is_last {
                left
            } else {
                whole.with_amount(days.find_part(whole.amount, *period)).round().amount
            };
            debits.add(account, -earned);
            left -= earned;
        }
    }
    debits
}

/// An error continues a sentence that begins with a document's number.
pub(super) fn multiply(amount: Decimal, factor: Decimal) -> Result<Decimal, String> {
    let product = amount.checked_mul(factor).filter(|product| product.abs() < Decimal::from(AMOUNT_MAX));
    product.ok_or_else(|| "has an amount of more than 15 digits".to_owned())
}
