//! Money with checked arithmetic: two currencies never meet, and an overflow is an error.

use std::cmp::Ordering;
use std::fmt;
use std::ops::{Deref, Neg};

use rust_decimal::Decimal;
use syncline_model::money::{MoneyAmount, MoneyError};
use syncline_model::value::Value;

use super::data::{Data, Misfit, expect};

/// An amount in a currency.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Funds(pub(crate) MoneyAmount);

impl Funds {
    /// Returns another amount of its currency.
    pub(crate) fn with(&self, amount: Decimal) -> Self {
        Self(self.0.with_amount(amount))
    }

    /// Returns nothing of its currency.
    pub(crate) fn zero(&self) -> Self {
        self.with(Decimal::ZERO)
    }

    pub(crate) fn is_zero(&self) -> bool {
        self.amount.is_zero()
    }

    pub(crate) fn is_positive(&self) -> bool {
        self.amount > Decimal::ZERO
    }

    pub(crate) fn is_negative(&self) -> bool {
        self.amount < Decimal::ZERO
    }

    pub(crate) fn plus(&self, other: &Self) -> Result<Self, MoneyError> {
        self.to_result(self.amount.checked_add(self.require_same(other)?))
    }

    pub(crate) fn minus(&self, other: &Self) -> Result<Self, MoneyError> {
        self.to_result(self.amount.checked_sub(self.require_same(other)?))
    }

    /// Multiplies it, without rounding.
    pub(crate) fn times(&self, factor: Decimal) -> Result<Self, MoneyError> {
        self.to_result(self.amount.checked_mul(factor))
    }

    /// Adds all of `others` to it.
    pub(crate) fn plus_all<'m>(
        &self,
        others: impl IntoIterator<Item = &'m Self>,
    ) -> Result<Self, MoneyError> {
        others.into_iter().try_fold(self.clone(), |sum, other| sum.plus(other))
    }

    pub(crate) fn compare(&self, other: &Self) -> Result<Ordering, MoneyError> {
        Ok(self.amount.cmp(&self.require_same(other)?))
    }

    pub(crate) fn least(&self, other: &Self) -> Result<Self, MoneyError> {
        Ok(self.with(self.amount.min(self.require_same(other)?)))
    }

    pub(crate) fn greatest(&self, other: &Self) -> Result<Self, MoneyError> {
        Ok(self.with(self.amount.max(self.require_same(other)?)))
    }

    fn to_result(&self, amount: Option<Decimal>) -> Result<Self, MoneyError> {
        amount.map(|amount| self.with(amount)).ok_or(MoneyError::TooLarge)
    }
}

impl Deref for Funds {
    type Target = MoneyAmount;

    fn deref(&self) -> &MoneyAmount {
        &self.0
    }
}

impl Neg for &Funds {
    type Output = Funds;

    fn neg(self) -> Funds {
        self.with(-self.amount)
    }
}

impl fmt::Display for Funds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Data for Funds {
    fn decode(value: &Value) -> Result<Self, Misfit> {
        MoneyAmount::from_value(value).map(Self).ok_or_else(|| expect("money", value))
    }

    fn encode(&self) -> Value {
        self.0.clone().into()
    }
}
