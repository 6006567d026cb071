//! Says what a source's tax is in the terms of the ledger's rows.
//!
//! Where a source states less than the ledger, the ledger's figures count if they fit all that the source does state.

use std::collections::BTreeMap;

use rust_decimal::Decimal;
use syncline_model::money::MoneyAmount;
use syncline_model::value::SmolStr;

use super::group::{TaxKey, to_tax_key};
use crate::facts::{BookedTax, TaxedAmount};

/// The ledger's tax lines for an amount, with the sign of that amount.
pub(super) type BookedTaxes<'f> = Vec<(Option<&'f BookedTax>, Decimal)>;

/// Returns the tax of `stated` by country and rate.
pub(super) fn state_taxes(
    stated: &TaxedAmount,
    country: &SmolStr,
    booked: &BookedTaxes<'_>,
) -> Vec<(TaxKey, Decimal)> {
    let total: Decimal = booked.iter().map(|(_, amount)| amount).sum();
    let adopt = || booked.iter().map(|(tax, amount)| (to_tax_key(*tax), *amount)).collect();
    let rates: Vec<Option<Decimal>> = booked.iter().map(|(tax, _)| tax.and_then(|tax| tax.rate)).collect();
    let is_home = booked.iter().all(|(tax, _)| tax.is_none_or(|tax| tax.is_for(country)));
    let to_key = |rate: Option<Decimal>| {
        let same = booked
            .iter()
            .filter_map(|(tax, _)| *tax)
            .find(|tax| (tax.rate == rate || tax.rate.is_none()) && tax.is_for(country));
        same.map_or_else(|| (country.clone(), rate), |tax| to_tax_key(Some(tax)))
    };
    // Several taxes on one line, as in the US, may be one tax in the ledger.
    let combined = Some(stated.rates.iter().sum::<Decimal>());
    if let Some(taxes) = &stated.taxes {
        let is_vague = rates.contains(&None)
            || taxes.iter().any(|(rate, _)| rate.is_none())
            || rates.iter().all(|rate| *rate == combined);
        let is_same = taxes.iter().map(|(_, amount)| amount).sum::<Decimal>() == total;
        return if is_vague && is_same && is_home {
            adopt()
        } else {
            taxes.iter().map(|(rate, amount)| (to_key(*rate), *amount)).collect()
        };
    }
    let (Some(low), Some(high)) = (stated.rates.iter().min(), stated.rates.iter().max()) else {
        return adopt();
    };
    let range = TaxRange::new(&stated.total, &stated.rates, Decimal::ONE);
    let is_known = |rate: &Option<Decimal>| rate.is_none_or(|rate| stated.rates.contains(&rate));
    if is_home && rates.iter().all(is_known) && range.contains(total) {
        return adopt();
    }
    vec![(to_key((low == high).then_some(*low)), range.clamp(total))]
}

/// The tax that amounts may include, if only their rates are known.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct TaxRange {
    least: Decimal,
    most: Decimal,
    /// Each line may be rounded by itself.
    slack: Decimal,
}

impl TaxRange {
    pub(super) fn new(total: &MoneyAmount, rates: &[Decimal], sign: Decimal) -> Self {
        let taxes = || rates.iter().map(|rate| find_included(total, *rate) * sign);
        let (least, most) = (taxes().min().unwrap_or_default(), taxes().max().unwrap_or_default());
        Self { least, most, slack: Decimal::new(2, total.decimals()) }
    }

    pub(super) fn extend(&mut self, other: Self) {
        (self.least, self.most, self.slack) =
            (self.least + other.least, self.most + other.most, self.slack + other.slack);
    }

    pub(super) fn contains(self, tax: Decimal) -> bool {
        tax >= self.least - self.slack && tax <= self.most + self.slack
    }

    pub(super) fn clamp(self, tax: Decimal) -> Decimal {
        tax.clamp(self.least, self.most)
    }
}

/// Returns the tax that a total includes at this rate.
fn find_included(total: &MoneyAmount, rate: Decimal) -> Decimal {
    total.with_amount(total.amount * rate / (Decimal::ONE_HUNDRED + rate.abs())).round().amount
}

/// Adds amounts of one currency, each with its sign. The taxes of the sum are stated only if those of all parts are.
pub(super) fn add_up<'a>(
    first: &TaxedAmount,
    others: impl Iterator<Item = (&'a TaxedAmount, Decimal)>,
) -> TaxedAmount {
    let mut sum = first.clone();
    for (other, sign) in others {
        sum.total = sum.total.with_amount(sum.total.amount + other.total.amount * sign);
        sum.rates.extend(other.rates.iter().filter(|rate| !first.rates.contains(rate)));
        sum.taxes = sum.taxes.zip(other.taxes.as_ref()).map(|(own, more)| {
            let mut by_rate: BTreeMap<Option<Decimal>, Decimal> = BTreeMap::new();
            for (rate, amount) in
                own.into_iter().chain(more.iter().map(|(rate, amount)| (*rate, amount * sign)))
            {
                *by_rate.entry(rate).or_default() += amount;
            }
            by_rate.into_iter().collect()
        });
    }
    sum
}
