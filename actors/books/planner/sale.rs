//! The facts of a sale as its shop or CRM states them, and what is known of the ERP.

use jiff::civil::Date;
use rust_decimal::Decimal;
use syncline_model::money::MoneyAmount;
use syncline_model::value::{SmolStr, Value};

use super::lines::SaleLine;

#[doc(hidden)]
#[derive(Debug)]
pub struct SaleFacts {
    /// The reference of its first document.
    pub reference: SmolStr,
    /// Differs after each edit of its goods, total or addresses.
    pub edition: SmolStr,
    /// The order as its source states it, for the texts and extra fields of its lines.
    pub(super) order: Value,
    pub(super) total: MoneyAmount,
    /// False if the ERP computes the tax, which then comes on top of the total.
    pub(super) is_taxed: bool,
    pub(super) lines: Vec<SaleLine>,
    pub(super) placed: Date,
    pub changed: Date,
    /// The day of its last edit.
    pub edited: Date,
    pub(super) first: Option<FirstOrder>,
    /// The day from which nothing is left to ship.
    pub shipped: Option<Date>,
    /// Empty if the source does not name their goods.
    pub(super) shipments: Vec<SaleShipment>,
    /// The day of a transfer that has named the order before it had an invoice.
    pub prepaid: Option<Date>,
    pub cancelled: Option<Date>,
    pub(super) payments: Vec<SalePayment>,
    pub(super) refunds: Vec<SaleRefund>,
    /// `None` if the source says only that some goods are off the order, and not which.
    pub(super) withdrawals: Option<Vec<GoodsWithdrawal>>,
    /// The go-live, if the sale was placed before it.
    pub since: Option<Date>,
}

/// An order as it was when it was first paid or wholly shipped, if it was edited since.
#[derive(Debug)]
pub(super) struct FirstOrder {
    pub(super) day: Date,
    /// As its source states it.
    pub(super) order: Value,
    /// Their places follow those of the present lines.
    pub(super) lines: Vec<SaleLine>,
}

#[derive(Debug)]
pub(super) struct SaleShipment {
    pub(super) day: Date,
    pub(super) goods: Vec<SaleLine>,
}

/// Money that the shop has taken itself.
#[derive(Debug)]
pub(super) struct SalePayment {
    pub(super) id: SmolStr,
    pub(super) day: Date,
    pub(super) amount: Decimal,
    /// The source has no amount of its own, and states the order's present total.
    pub(super) is_assumed: bool,
    pub(super) provider: SmolStr,
    pub(super) is_gift_card: bool,
}

#[derive(Debug)]
pub(super) struct SaleRefund {
    pub(super) id: SmolStr,
    pub(super) day: Date,
    pub(super) amount: Decimal,
    /// Its amounts by tax rate; empty if they are not known.
    pub(super) parts: Vec<SaleLine>,
    pub(super) goods: Vec<SaleLine>,
    pub(super) is_by_bank: bool,
    /// The id of the payment that it pays back; empty if that is not known.
    pub(super) payment: SmolStr,
}

/// Goods that were refunded or cancelled, and are still among the order's lines.
#[derive(Debug)]
pub(super) struct GoodsWithdrawal {
    pub(super) line: SaleLine,
    pub(super) day: Date,
    pub(super) fate: GoodsFate,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum GoodsFate {
    Unsent,
    Returned,
    /// They have left, and do not come back into stock.
    Kept,
    /// They have left, and the source does not say whether they are back.
    Unknown,
}

#[doc(hidden)]
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is an ability that an ERP may lack")]
pub struct ErpView {
    pub can_search: bool,
    pub has_sales_orders: bool,
    pub can_reduce: bool,
    pub can_deliver_some: bool,
    pub can_return_all: bool,
    pub can_return_some: bool,
    /// People ship in the ERP, so a sales order of which goods have left cannot be replaced.
    pub ships: bool,
    /// Each day's shipments of that sales order get an invoice.
    pub bills_parts: bool,
    /// `None` until it has been searched since the last report.
    pub found: Option<Vec<FoundDocument>>,
    pub customer: SmolStr,
    /// A person's word that earlier periods are locked.
    pub not_before: Option<Date>,
}

/// A sales order or a posted invoice that has the sale's reference or its number.
#[doc(hidden)]
#[derive(Debug)]
pub struct FoundDocument {
    pub(super) is_invoice: bool,
    pub(super) id: SmolStr,
    pub(super) number: SmolStr,
    pub(super) reference: SmolStr,
    pub(super) customer: SmolStr,
    pub(super) day: Date,
    pub(super) net: MoneyAmount,
    pub(super) total: MoneyAmount,
    pub(super) is_cancelled: bool,
}

impl SaleFacts {
    /// Forgets its shipments, so that it is invoiced and delivered only as a whole.
    pub fn forget_shipments(&mut self) {
        self.shipments.clear();
    }

    pub(super) fn to_money(&self, amount: Decimal) -> MoneyAmount {
        self.total.with_amount(amount)
    }

    /// Returns the day from which all of it is to be invoiced: that of its first payment or of its last shipment.
    pub(super) fn find_whole_day(&self) -> Option<Date> {
        self.payments.iter().map(|payment| payment.day).chain(self.prepaid).chain(self.shipped).min()
    }

    /// Returns the first day on which money or goods moved.
    pub(super) fn find_billing_day(&self) -> Option<Date> {
        self.shipments.iter().map(|shipment| shipment.day).chain(self.find_whole_day()).min()
    }

    /// Returns true if it was cancelled before money or goods moved.
    pub(super) fn is_withdrawn(&self) -> bool {
        self.cancelled.is_some() && self.find_billing_day().is_none()
    }
}
