//! Money: an exact amount with its ISO 4217 currency.
//!
//! As data it is the map `{amount, currency}`, so that it is stored, sent and read like any other value. A kind of value of its own would
//! change the stored format and the API. The table of currencies is too short to need a crate.

use std::fmt;

use rust_decimal::{Decimal, RoundingStrategy};

use crate::value::{SmolStr, Value};

/// The currencies by their number of decimals, each code followed by a space: ISO 4217, list one, published on 2026-01-01. The last line
/// has codes that were withdrawn since 2022, which open documents may still have.
const CURRENCIES: [(u32, &str); 5] = [
    (
        2,
        "EUR USD GBP CHF AED AFN ALL AMD AOA ARS AUD AWG AZN BAM BBD BDT BMD BND BOB BOV BRL BSD BTN BWP BYN BZD CAD CDF CHE CHW CNY COP COU \
         CRC CUP CVE CZK DKK DOP DZD EGP ERN ETB FJD FKP GEL GHS GIP GMD GTQ GYD HKD HNL HTG HUF IDR ILS INR IRR JMD KES KGS KHR KPW KYD KZT \
         LAK LBP LKR LRD LSL MAD MDL MGA MKD MMK MNT MOP MRU MUR MVR MWK MXN MXV MYR MZN NAD NGN NIO NOK NPR NZD PAB PEN PGK PHP PKR PLN QAR \
         RON RSD RUB SAR SBD SCR SDG SEK SGD SHP SLE SOS SRD SSP STN SVC SYP SZL THB TJS TMT TOP TRY TTD TWD TZS UAH USN UYU UZS VED VES WST \
         XAD XCD XCG YER ZAR ZMW ZWG ",
    ),
    (0, "BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF "),
    (3, "BHD IQD JOD KWD LYD OMR TND "),
    (4, "CLF UYW "),
    (2, "ANG BGN CUC HRK SLL ZWL "),
];

/// Returns the number of decimals of a currency; `None` if `code` is no ISO 4217 code in capitals.
pub fn find_decimals(code: &str) -> Option<u32> {
    let has =
        |codes: &str| codes.as_bytes().as_chunks::<4>().0.iter().any(|one| one[..3] == *code.as_bytes());
    CURRENCIES.iter().find(|(_, codes)| has(codes)).map(|(decimals, _)| *decimals)
}

/// An amount in a currency. It is a price until [`MoneyAmount::exact`] or [`MoneyAmount::round`] has given it the currency's decimals.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MoneyAmount {
    /// The amount.
    pub amount: Decimal,
    currency: SmolStr,
    decimals: u32,
}

/// The reason why there is no such money. It contains no amount.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MoneyError {
    /// The currency is unknown.
    #[error("the currency is no ISO 4217 code such as EUR")]
    Currency,
    /// The amount is finer than the currency's smallest unit.
    #[error("the amount has more decimals than the {1} of {0}: round it")]
    Decimals(SmolStr, u32),
    /// Two currencies meet.
    #[error("{0} and {1} are different currencies")]
    Mixed(SmolStr, SmolStr),
    /// The result has more than 28 digits.
    #[error("the amount is too large to be exact")]
    TooLarge,
    /// A total cannot be split in these proportions.
    #[error("the weights add up to zero")]
    NoWeight,
}

impl MoneyAmount {
    /// Creates a price. The code may be in lower case, as some vendors write it.
    ///
    /// # Errors
    /// [`MoneyError::Currency`].
    pub fn new(amount: Decimal, currency: &str) -> Result<Self, MoneyError> {
        let currency = SmolStr::from(currency.trim().to_ascii_uppercase());
        let decimals = find_decimals(&currency).ok_or(MoneyError::Currency)?;
        Ok(Self { amount, currency, decimals })
    }

    /// Reads a map that has a number and a currency, and nothing else.
    pub fn from_value(value: &Value) -> Option<Self> {
        let map = value.as_map().filter(|map| map.len() == 2)?;
        let ((first, amount), (second, currency)) = (map.first_key_value()?, map.last_key_value()?);
        let ("amount", "currency", Value::Text(currency)) = (first.as_str(), second.as_str(), currency)
        else {
            return None;
        };
        Some(Self {
            amount: amount.as_decimal()?,
            currency: currency.clone(),
            decimals: find_decimals(currency)?,
        })
    }

    /// Returns true if a value is money with just its currency's decimals, so that converting it would change nothing.
    pub(crate) fn is_written_exactly(value: &Value) -> bool {
        let (Some(Value::Decimal(amount)), Some(money)) = (value.get("amount"), Self::from_value(value))
        else {
            return false;
        };
        amount.scale() == money.decimals && amount.serialize() == money.to_written().serialize()
    }

    /// Parses the form in which it is displayed: `119.00 EUR`.
    pub fn parse(text: &str) -> Option<Self> {
        let (amount, currency) = text.trim().split_once(' ')?;
        Self::new(Value::parse_decimal(amount)?, currency).ok()
    }

    /// Returns its ISO 4217 code.
    pub fn currency(&self) -> &str {
        &self.currency
    }

    /// Returns the number of decimals of its currency.
    pub fn decimals(&self) -> u32 {
        self.decimals
    }

    /// Returns another amount of the same currency.
    #[must_use]
    pub fn with_amount(&self, amount: Decimal) -> Self {
        Self { amount, ..self.clone() }
    }

    /// Returns the amount of `other`, if it has this currency.
    ///
    /// # Errors
    /// [`MoneyError::Mixed`].
    pub fn require_same(&self, other: &Self) -> Result<Decimal, MoneyError> {
        if self.currency == other.currency {
            return Ok(other.amount);
        }
        Err(MoneyError::Mixed(self.currency.clone(), other.currency.clone()))
    }

    /// Rounds to the currency's decimals, half away from zero.
    #[must_use]
    pub fn round(&self) -> Self {
        let mut amount =
            self.amount.round_dp_with_strategy(self.decimals, RoundingStrategy::MidpointAwayFromZero);
        amount.rescale(self.decimals);
        self.with_amount(amount)
    }

    /// Returns it with the currency's decimals, if that loses nothing.
    ///
    /// # Errors
    /// [`MoneyError::Decimals`].
    pub fn exact(&self) -> Result<Self, MoneyError> {
        let rounded = self.round();
        if rounded.amount == self.amount {
            return Ok(rounded);
        }
        Err(MoneyError::Decimals(self.currency.clone(), self.decimals))
    }

    /// Splits it in proportion to `weights` into shares that add up to it exactly. The smallest units that are left over go to the shares
    /// with the largest remainders, the first of equal ones. O(n log n).
    ///
    /// # Errors
    /// If it has too many decimals, or is not zero and the weights add up to zero.
    pub fn allocate(&self, weights: &[Decimal]) -> Result<Vec<Self>, MoneyError> {
        let total = self.exact()?.amount;
        if total.is_zero() {
            return Ok(vec![self.round(); weights.len()]);
        }
        let scale = weights.iter().map(|weight| weight.normalize().scale()).max().unwrap_or(0);
        let to_whole = |weight: &Decimal| {
            let weight = weight.normalize();
            weight.mantissa().checked_mul(10_i128.checked_pow(scale - weight.scale())?)
        };
        let weights: Vec<i128> =
            weights.iter().map(to_whole).collect::<Option<_>>().ok_or(MoneyError::TooLarge)?;
        let sum = weights
            .iter()
            .try_fold(0_i128, |sum, weight| sum.checked_add(*weight))
            .ok_or(MoneyError::TooLarge)?;
        if sum == 0 {
            return Err(MoneyError::NoWeight);
        }
        // Signs are taken out, so that a credit is split like the invoice that it reverses.
        let (units, sign) = (total.mantissa().abs(), total.mantissa().signum());
        let divide = |weight: &i128| {
            let product = units.checked_mul(*weight)?.checked_mul(sum.signum())?;
            Some((product.div_euclid(sum.abs()), product.rem_euclid(sum.abs())))
        };
        let mut shares: Vec<(i128, i128)> =
            weights.iter().map(divide).collect::<Option<_>>().ok_or(MoneyError::TooLarge)?;
        let given = shares
            .iter()
            .try_fold(0_i128, |sum, (share, _)| sum.checked_add(*share))
            .ok_or(MoneyError::TooLarge)?;
        let mut order: Vec<usize> = (0..shares.len()).collect();
        order.sort_by_key(|at| std::cmp::Reverse(shares[*at].1));
        for at in order.into_iter().take(usize::try_from(units - given).unwrap_or(0)) {
            shares[at].0 += 1;
        }
        let to_money =
            |(share, _): (i128, i128)| Decimal::try_from_i128_with_scale(share * sign, total.scale());
        let shares = shares.into_iter().map(to_money);
        shares
            .map(|share| share.map(|share| self.with_amount(share)).map_err(|_large| MoneyError::TooLarge))
            .collect()
    }

    /// Returns the amount with at least the currency's decimals, and no sign if it is zero.
    fn to_written(&self) -> Decimal {
        if self.amount.scale() == self.decimals && !self.amount.is_zero() {
            return self.amount;
        }
        let mut amount = self.amount.normalize();
        amount.rescale(amount.scale().max(self.decimals));
        amount
    }
}

impl From<MoneyAmount> for Value {
    fn from(money: MoneyAmount) -> Self {
        let [amount, currency] = const { [SmolStr::new_inline("amount"), SmolStr::new_inline("currency")] };
        Self::map([(amount, Self::Decimal(money.to_written())), (currency, Self::Text(money.currency))])
    }
}

impl fmt::Display for MoneyAmount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.to_written(), self.currency)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn split(total: &str, weights: &[i64]) -> Result<String, MoneyError> {
        let weights: Vec<Decimal> = weights.iter().copied().map(Decimal::from).collect();
        let shares = MoneyAmount::parse(total).unwrap().allocate(&weights)?;
        Ok(shares.iter().map(|share| share.amount.to_string()).collect::<Vec<_>>().join(" "))
    }

    #[test]
    fn each_currency_has_its_decimals() {
        let found =
            ["EUR", "NZD", "JPY", "KWD", "CLF", "ZWG", "BGN", "eur", "EU", "UR ", "XXX"].map(find_decimals);
        assert_eq!(
            found,
            [Some(2), Some(2), Some(0), Some(3), Some(4), Some(2), Some(2), None, None, None, None]
        );
        assert!(CURRENCIES.iter().all(|(_, codes)| codes.split_terminator(' ').all(|code| code.len() == 3)));
    }

    #[test]
    fn an_amount_is_only_rounded_on_request() {
        let price = MoneyAmount::parse("-2.345 eur").unwrap();
        assert_eq!(price.exact(), Err(MoneyError::Decimals("EUR".into(), 2)));
        assert_eq!(price.round().to_string(), "-2.35 EUR");
        assert_eq!(MoneyAmount::parse("-0.001 EUR").unwrap().round().to_string(), "0.00 EUR");
        assert_eq!(MoneyAmount::parse("1200.00 JPY").unwrap().exact().unwrap().to_string(), "1200 JPY");
    }

    #[test]
    fn the_largest_remainders_get_what_is_left_over() {
        assert_eq!(split("100 EUR", &[1, 1, 1]).unwrap(), "33.34 33.33 33.33");
        assert_eq!(split("-100 EUR", &[1, 1, 1]).unwrap(), "-33.34 -33.33 -33.33");
        assert_eq!(split("10 JPY", &[1, 0, 2]).unwrap(), "3 0 7");
        assert_eq!(split("10 EUR", &[30, -10]).unwrap(), "15.00 -5.00");
        assert_eq!(split("0 EUR", &[0, 0]).unwrap(), "0.00 0.00");
        assert_eq!(split("1 EUR", &[]), Err(MoneyError::NoWeight));
    }

    proptest! {
        #[test]
        fn shares_add_up_and_each_is_within_a_cent(cents in -1_000_000_000_i64..1_000_000_000, weights in prop::collection::vec(1_i64..9_999_999, 1..40)) {
            let total = MoneyAmount::new(Decimal::new(cents, 2), "EUR").unwrap();
            let weights: Vec<Decimal> = weights.into_iter().map(|weight| Decimal::new(weight, 3)).collect();
            let (shares, sum) = (total.allocate(&weights).unwrap(), weights.iter().sum::<Decimal>());
            prop_assert_eq!(shares.iter().map(|share| share.amount).sum::<Decimal>(), total.amount);
            for (share, weight) in shares.iter().zip(&weights) {
                prop_assert!((share.amount - total.amount * weight / sum).abs() < Decimal::new(1, 2));
            }
        }
    }
}
