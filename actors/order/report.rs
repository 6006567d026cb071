//! An order as its shop or CRM reports it. `config/packages/commerce/types/commerce.yaml` says what each member means.
//!
//! Running orders store the digests of this file. If one is computed differently, they count as edited and are booked again.

use std::collections::{BTreeMap, BTreeSet};

use jiff::civil::Date;
use rust_decimal::{Decimal, RoundingStrategy};
use syncline_model::hash::Hash;
use syncline_model::value::Value;

use crate::commerce::{CreditedGoods, TaxPart};
use crate::rules::data::Misfit;
use crate::rules::{Data, Funds, Kept, RuleError, RuleResult, Text};

/// No quantity is as large as this, so no sum of them overflows.
const QUANTITY_MAX: i64 = 1_000_000_000_000_000;

/// Number of hexadecimal digits of a short digest.
const DIGEST_LENGTH: usize = 16;

#[derive(Debug, Clone, Data)]
pub(crate) struct OrderReport {
    pub(super) order: Kept<PlacedOrder>,
    pub(super) changed_at: Text,
    pub(super) deal: Option<bool>,
    pub(super) edited_on: Option<ReportedMoment>,
    pub(super) first: Option<Kept<FirstLines>>,
    pub(super) cancelled: Option<bool>,
    pub(super) cancelled_on: Option<ReportedMoment>,
    pub(super) shipped: Option<bool>,
    pub(super) shipped_on: Option<ReportedMoment>,
    pub(super) shipments: Option<Vec<ReportedShipment>>,
    pub(super) incomplete: Option<bool>,
    pub(super) withdrawn: Option<Vec<ReportedWithdrawal>>,
    pub(super) collect: Option<bool>,
    pub(super) left_out: Option<Text>,
    pub(super) since: Option<Text>,
    pub(super) payments: Option<Vec<Kept<ReportedPayment>>>,
    pub(super) refunds: Option<Vec<ReportedRefund>>,
    pub(super) listener: Option<Text>,
    pub(super) shop_goods: Option<ReportedGoods>,
}

#[derive(Debug, Clone, Data)]
pub(crate) struct PlacedOrder {
    pub(super) number: Text,
    pub(super) date: Date,
    pub(super) customer: Kept<OrderParty>,
    pub(super) ship_to: Option<Value>,
    taxed_in: Option<Text>,
    pub(super) terms: Option<Text>,
    pub(super) lines: Vec<Kept<OrderLine>>,
    pub(super) tax: Option<Funds>,
    pub(super) total: Funds,
    pub(super) extra: Option<Value>,
}

#[derive(Debug, Clone, Data)]
pub(crate) struct OrderParty {
    pub(super) id: Option<Text>,
    pub(super) name: Text,
    pub(super) email: Option<Text>,
    pub(super) tax_id: Option<Text>,
    pub(super) address: Option<Value>,
}

#[derive(Debug, Clone, Data)]
pub(super) struct OrderLine {
    pub(super) sku: Option<Text>,
    pub(super) shop_sku: Option<Text>,
    pub(super) description: Text,
    pub(super) stocked: Option<bool>,
    pub(super) quantity: Quantity,
    pub(super) unit_price: Funds,
    pub(super) net: Funds,
    pub(super) tax: Option<Funds>,
    pub(super) tax_rate: Option<Decimal>,
    pub(super) extra: Option<Value>,
}

/// The lines that an order had before its edits.
#[derive(Debug, Clone, Data)]
pub(super) struct FirstLines {
    pub(super) lines: Vec<Kept<OrderLine>>,
}

#[derive(Debug, Clone, Data)]
pub(super) struct ReportedMoment {
    pub(super) date: Date,
    pub(super) at: Option<Text>,
}

/// The members of a report that name goods.
#[derive(Debug, Clone, Data)]
pub(super) struct ReportedGoods {
    pub(super) shipments: Option<Vec<ReportedShipment>>,
    pub(super) refunds: Option<Vec<ReportedRefund>>,
    pub(super) withdrawn: Option<Vec<ReportedWithdrawal>>,
}

#[derive(Debug, Clone, Data)]
pub(super) struct ReportedShipment {
    pub(super) date: Date,
    pub(super) at: Option<Text>,
    pub(super) goods: Vec<SkuQuantity>,
}

#[derive(Debug, Clone, Data)]
pub(super) struct ReportedWithdrawal {
    pub(super) sku: Text,
    pub(super) quantity: Quantity,
    pub(super) fate: WithdrawalFate,
    pub(super) date: Date,
    pub(super) at: Option<Text>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Data)]
pub(super) enum WithdrawalFate {
    Unsent,
    Returned,
    Kept,
    Unknown,
}

#[derive(Debug, Clone, Data)]
pub(super) struct ReportedPayment {
    pub(super) id: Text,
    pub(super) date: Date,
    pub(super) at: Option<Text>,
    pub(super) amount: Funds,
    assumed: Option<bool>,
    pub(super) provider: Option<Text>,
    pub(super) gift_card: Option<bool>,
}

#[derive(Debug, Clone, Data)]
pub(super) struct ReportedRefund {
    pub(super) id: Text,
    pub(super) date: Date,
    pub(super) at: Option<Text>,
    pub(super) amount: Funds,
    pub(super) goods: Option<Vec<CreditedGoods>>,
    pub(super) reason: Option<Text>,
    pub(super) parts: Option<Vec<TaxPart>>,
    pub(super) payment: Option<Text>,
    pub(super) by_bank: Option<bool>,
}

#[derive(Debug, Clone, PartialEq, Eq, Data)]
pub(crate) struct SkuQuantity {
    pub(super) sku: Text,
    pub(super) quantity: Quantity,
}

/// The tax of one line, as a tax engine has calculated it.
#[derive(Debug, Data)]
pub(crate) struct LineTax {
    pub(super) tax: Funds,
    pub(super) tax_rate: Decimal,
}

/// A number of pieces, or of other units.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Quantity(pub(super) Decimal);

impl Data for Quantity {
    fn decode(value: &Value) -> Result<Self, Misfit> {
        let quantity = Some(Decimal::decode(value)?).filter(|quantity| quantity.abs() < QUANTITY_MAX.into());
        quantity
            .map(Self)
            .ok_or_else(|| Misfit { path: String::new(), reason: "it has more than 15 digits".into() })
    }

    fn encode(&self) -> Value {
        self.0.encode()
    }
}

impl SkuQuantity {
    pub(super) fn new(sku: &Text, quantity: Decimal) -> Self {
        Self { sku: sku.clone(), quantity: Quantity(quantity) }
    }
}

/// Returns the quantities by which `goods` exceed `other`, sorted by SKU.
pub(super) fn subtract_goods(goods: &[SkuQuantity], other: &[SkuQuantity]) -> Vec<SkuQuantity> {
    let mut sums: BTreeMap<&Text, Decimal> = BTreeMap::new();
    for one in goods {
        *sums.entry(&one.sku).or_default() += one.quantity.0;
    }
    for one in other {
        *sums.entry(&one.sku).or_default() -= one.quantity.0;
    }
    let left = sums.into_iter().filter(|(_, quantity)| *quantity > Decimal::ZERO);
    left.map(|(sku, quantity)| SkuQuantity::new(sku, quantity)).collect()
}

/// Returns the withdrawn goods that have never left.
pub(super) fn list_unsent(withdrawn: &[ReportedWithdrawal]) -> Vec<SkuQuantity> {
    let unsent = withdrawn.iter().filter(|one| one.fate == WithdrawalFate::Unsent);
    unsent.map(|one| SkuQuantity::new(&one.sku, one.quantity.0)).collect()
}

/// Returns the first digits of a text's SHA-256.
pub(super) fn digest_briefly(text: &str) -> Text {
    Hash::of(text.as_bytes()).to_string().chars().take(DIGEST_LENGTH).collect()
}

impl ReportedPayment {
    /// Returns the amount that `known` has for this payment, if its own is only the order's present total and differs.
    fn find_first_amount(&self, known: &OrderReport) -> Option<Funds> {
        let first = known.list_payments().iter().find(|first| first.id == self.id)?;
        let is_edited = first.amount != self.amount && first.amount.currency() == self.amount.currency();
        (self.assumed == Some(true) && is_edited).then(|| first.amount.clone())
    }
}

/// Gives the payments of a report the amounts that were first reported, where the shop records none. An edit pays nothing.
pub(super) fn keep_first_amounts(report: &mut Kept<OrderReport>, known: &OrderReport) {
    if report.list_payments().iter().all(|payment| payment.find_first_amount(known).is_none()) {
        return;
    }
    report.edit(|report| {
        for payment in report.payments.iter_mut().flatten() {
            if let Some(first) = payment.find_first_amount(known) {
                payment.edit(|payment| payment.amount = first);
            }
        }
    });
}

impl OrderReport {
    pub(super) fn list_payments(&self) -> &[Kept<ReportedPayment>] {
        self.payments.as_deref().unwrap_or_default()
    }

    pub(super) fn list_refunds(&self) -> &[ReportedRefund] {
        self.refunds.as_deref().unwrap_or_default()
    }

    pub(super) fn list_shipments(&self) -> &[ReportedShipment] {
        self.shipments.as_deref().unwrap_or_default()
    }

    pub(super) fn list_withdrawn(&self) -> &[ReportedWithdrawal] {
        self.withdrawn.as_deref().unwrap_or_default()
    }

    pub(super) fn is_shipped(&self) -> bool {
        self.shipped == Some(true)
    }

    /// Returns true if the shop or the carrier collects what is open.
    pub(super) fn is_collected(&self) -> bool {
        self.collect == Some(false)
    }

    pub(super) fn count_sent(&self) -> Decimal {
        self.list_shipments().iter().flat_map(|one| &one.goods).map(|one| one.quantity.0).sum()
    }
}

impl OrderParty {
    /// Returns the id under which the customer sync knows it; empty for a guest. A CRM's companies are synced, and its contacts are not.
    pub(super) fn find_record(&self) -> &str {
        let id = self.id.as_deref().filter(|id| !id.starts_with("contact-")).unwrap_or_default();
        id.strip_prefix("company-").unwrap_or(id)
    }
}

impl OrderLine {
    /// Returns the SKU under which the shop sells it.
    pub(super) fn get_shop_sku(&self) -> Option<&Text> {
        self.sku.as_ref().map(|sku| self.shop_sku.as_ref().unwrap_or(sku))
    }
}

impl PlacedOrder {
    pub(super) fn has_goods(&self) -> bool {
        self.lines.iter().any(|line| line.sku.is_some())
    }

    pub(super) fn list_goods(&self) -> Vec<SkuQuantity> {
        self.lines
            .iter()
            .filter_map(|line| Some(SkuQuantity::new(line.sku.as_ref()?, line.quantity.0)))
            .collect()
    }

    /// Covers the goods and the total. A shop may divide the same total among its lines differently later.
    pub(super) fn digest_order(&self) -> Hash {
        let describe = |line: &Kept<OrderLine>| {
            let quantity = line.quantity.encode().round_to(6).encode();
            Value::list([line.sku.clone().unwrap_or_default().into(), quantity])
        };
        Hash::of(format!("{}{}", self.total, Value::list(self.lines.iter().map(describe))).as_bytes())
    }

    /// Covers the tax rates too.
    pub(super) fn digest_goods(&self) -> Text {
        let write = |rate: Decimal| {
            let mut rate = rate.round_dp_with_strategy(4, RoundingStrategy::MidpointNearestEven);
            rate.rescale(4);
            rate.to_string()
        };
        let rates: BTreeSet<String> = self.lines.iter().filter_map(|line| line.tax_rate).map(write).collect();
        digest_briefly(&format!("{}{}", self.digest_order(), Value::list(rates.into_iter().map(Value::from))))
    }

    /// Differs if a sales order must be booked again: after an edit, or with another customer or address.
    pub(super) fn digest_edition(&self) -> Text {
        let addresses = Value::list([self.customer.address.encode(), self.ship_to.encode()]);
        let [email, tax_id, terms, taxed_in] =
            [&self.customer.email, &self.customer.tax_id, &self.terms, &self.taxed_in]
                .map(|text| text.as_deref().unwrap_or_default());
        let (goods, email) = (self.digest_goods(), email.to_lowercase());
        digest_briefly(&format!("{goods}{addresses}{email}{tax_id}{terms}{taxed_in}"))
    }

    /// Covers what a person or a credit limit releases: the goods, the total, the customer and the addresses.
    pub(super) fn digest_release(&self) -> Text {
        let parties = Value::list([self.customer.encode(), self.ship_to.encode()]);
        Hash::of(format!("{}{parties}", self.digest_order()).as_bytes()).to_string().into()
    }

    /// Adds the tax of a tax engine.
    pub(super) fn add_tax(&mut self, taxes: Vec<LineTax>) -> RuleResult<()> {
        if taxes.len() != self.lines.len() {
            return Err(RuleError("the result does not have one tax for each line".to_owned()));
        }
        let tax = self.total.zero().plus_all(taxes.iter().map(|one| &one.tax))?;
        (self.total, self.tax) = (self.total.plus(&tax)?, Some(tax));
        for (line, one) in self.lines.iter_mut().zip(taxes) {
            line.edit(|line| (line.tax, line.tax_rate) = (Some(one.tax), Some(one.tax_rate)));
        }
        Ok(())
    }

    pub(super) fn has_addresses_of(&self, other: &Self) -> bool {
        self.ship_to == other.ship_to && self.customer.address == other.customer.address
    }

    pub(super) fn take_addresses(&mut self, newer: &Self) {
        self.customer.edit(|customer| customer.address.clone_from(&newer.customer.address));
        (self.ship_to, self.taxed_in) = (newer.ship_to.clone(), newer.taxed_in.clone());
    }

    /// Takes the customer and the extra fields of a newer report. Its lines get theirs only if they are still the same goods.
    pub(super) fn take_corrections(&mut self, newer: &Self) {
        let fill = |extra: &Option<Value>| {
            extra.clone().filter(|extra| extra.as_map().is_some_and(|all| !all.is_empty()))
        };
        (self.customer, self.extra) = (newer.customer.clone(), fill(&newer.extra));
        if self.lines.iter().map(|line| &line.sku).eq(newer.lines.iter().map(|line| &line.sku)) {
            for (line, newer) in self.lines.iter_mut().zip(&newer.lines) {
                line.edit(|line| line.extra = fill(&newer.extra));
            }
        }
    }
}
