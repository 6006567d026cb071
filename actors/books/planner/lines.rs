//! The lines of orders and postings, and their sums.

use std::collections::BTreeMap;
use std::ops::{Add, Neg};

use rust_decimal::Decimal;
use syncline_model::money::MoneyAmount;
use syncline_model::value::SmolStr;

/// The account that a line goes to.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum LineKind {
    #[default]
    Sales,
    Shipping,
    GiftCard,
    Tip,
}

/// The lines that may be added up in the books.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct LineGroup {
    /// `None` if the ERP computes the tax.
    pub rate: Option<Decimal>,
    pub kind: LineKind,
}

#[doc(hidden)]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct NetAndTax {
    pub net: Decimal,
    pub tax: Decimal,
}

#[doc(hidden)]
#[derive(Debug, Clone, Default)]
pub struct SaleLine {
    /// Empty without a product.
    pub sku: SmolStr,
    pub quantity: Decimal,
    pub group: LineGroup,
    pub amount: NetAndTax,
    /// The line of the order that describes it.
    pub(super) place: Option<usize>,
}

/// Quantities by SKU.
pub(super) type GoodsCount = BTreeMap<SmolStr, Decimal>;

/// Amounts by tax rate and account.
pub(super) type GroupSums = BTreeMap<LineGroup, NetAndTax>;

impl NetAndTax {
    pub(super) fn gross(self) -> Decimal {
        self.net + self.tax
    }

    /// Returns the share `part` of `whole`, rounded for the currency. `part` must not exceed `whole`.
    pub(super) fn share(self, part: Decimal, whole: Decimal, currency: &MoneyAmount) -> Self {
        let ratio = part.checked_div(whole).unwrap_or_default();
        let round = |amount: Decimal| currency.with_amount(amount * ratio).round().amount;
        let (gross, tax) = (round(self.gross()), round(self.tax));
        Self { net: gross - tax, tax }
    }
}

impl Add for NetAndTax {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self { net: self.net + other.net, tax: self.tax + other.tax }
    }
}

impl Neg for NetAndTax {
    type Output = Self;

    fn neg(self) -> Self {
        Self { net: Decimal::ZERO - self.net, tax: Decimal::ZERO - self.tax }
    }
}

impl SaleLine {
    pub(super) fn of_amount(group: LineGroup, amount: NetAndTax) -> Self {
        Self { quantity: Decimal::ONE, group, amount, ..Self::default() }
    }

    pub(super) fn of_goods((sku, quantity): (SmolStr, Decimal)) -> Self {
        Self { sku, quantity, ..Self::default() }
    }

    pub(super) fn negate(&self) -> Self {
        Self { quantity: Decimal::ZERO - self.quantity, amount: -self.amount, ..self.clone() }
    }
}

pub(super) fn add_up<'l>(lines: impl IntoIterator<Item = &'l SaleLine>) -> NetAndTax {
    lines.into_iter().fold(NetAndTax::default(), |sum, line| sum + line.amount)
}

pub(super) fn sum_groups<'l>(lines: impl IntoIterator<Item = &'l SaleLine>) -> GroupSums {
    let mut sums = GroupSums::new();
    for line in lines {
        let sum = sums.entry(line.group).or_default();
        *sum = *sum + line.amount;
    }
    sums
}

pub(super) fn count_goods<'l>(lines: impl IntoIterator<Item = &'l SaleLine>) -> GoodsCount {
    let mut count = GoodsCount::new();
    for line in lines.into_iter().filter(|line| !line.sku.is_empty()) {
        *count.entry(line.sku.clone()).or_default() += line.quantity;
    }
    count
}

/// Returns the quantities by which `count` exceeds `other`.
pub(super) fn subtract(count: &GoodsCount, other: &GoodsCount) -> GoodsCount {
    let left =
        count.iter().map(|(sku, has)| (sku.clone(), has - other.get(sku).copied().unwrap_or_default()));
    left.filter(|(_, quantity)| *quantity > Decimal::ZERO).collect()
}

/// Returns the quantities that both have.
pub(super) fn intersect(count: &GoodsCount, other: &GoodsCount) -> GoodsCount {
    subtract(count, &subtract(count, other))
}

/// Returns the larger quantity of each SKU.
pub(super) fn unite(count: &GoodsCount, other: &GoodsCount) -> GoodsCount {
    let larger = |sku: &SmolStr| count.get(sku).max(other.get(sku)).copied().unwrap_or_default();
    count.keys().chain(other.keys()).map(|sku| (sku.clone(), larger(sku))).collect()
}

/// Returns the most by which the rounding of so many lines can move their sum.
pub(super) fn find_slack(line_count: usize, currency: &MoneyAmount) -> Decimal {
    Decimal::from(line_count) * Decimal::new(1, currency.decimals())
}

pub(super) fn to_lines(count: GoodsCount) -> Vec<SaleLine> {
    count.into_iter().map(SaleLine::of_goods).collect()
}

/// Writes "2 × MUG, 1 × LAMP".
pub(super) fn describe_goods(count: &GoodsCount) -> String {
    count
        .iter()
        .map(|(sku, quantity)| format!("{} × {sku}", quantity.normalize()))
        .collect::<Vec<_>>()
        .join(", ")
}
