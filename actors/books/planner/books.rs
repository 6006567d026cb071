//! The postings of one sale, in the order in which they were made.

use jiff::civil::Date;
use rust_decimal::Decimal;
use syncline_model::money::MoneyAmount;
use syncline_model::value::SmolStr;

use super::lines::{GoodsCount, SaleLine, add_up, count_goods, subtract};

#[doc(hidden)]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PostingKind {
    SalesOrder,
    /// Ends a sales order that is not delivered.
    Closing,
    /// Takes goods off a sales order before its delivery.
    Reduction,
    /// Takes all goods out of stock that a sales order has left.
    Delivery,
    /// Takes some of them out.
    PartDelivery,
    /// Takes all goods of a sales order back into stock.
    Return,
    /// Takes some of them back.
    PartReturn,
    Invoice,
    /// A credit note for an edit.
    Credit,
    /// A credit note for a refund, and the money that went back.
    Refund,
    /// A credit note for what is open of an invoice when its sale is cancelled.
    Rest,
    Payment,
    /// A change of the invoiced lines for which the ERP needs nothing from us.
    Edit,
    /// Goods that stay with the customer, or whose return a person has booked.
    Waiver,
    /// A person's word that goods are back.
    GoodsBack,
    /// Goods that a person has taken out of stock without a sales order of ours.
    OwnDelivery,
    /// Anything else that must be remembered: a decision, or a reference that is used up.
    Note,
}

#[doc(hidden)]
#[derive(Debug, Clone)]
pub struct SalePosting {
    pub kind: PostingKind,
    /// Its own, or that of the sales order or invoice that it concerns.
    pub reference: SmolStr,
    /// The ERP's id of that document.
    pub id: SmolStr,
    pub number: SmolStr,
    /// The id of its payment or refund, or the edition of the order.
    pub fact: SmolStr,
    /// Tells it from other postings for the same fact or invoice.
    pub key: SmolStr,
    pub day: Date,
    pub amount: MoneyAmount,
    pub lines: Vec<SaleLine>,
    /// Of a credit note, the goods at their invoiced prices, and with the quantity 0 the cuts of prices. Of an invoice, the goods that it
    /// sets off. Of a reduction, what is left of its goods; of a delivery or a return, all that has left or come back of them.
    pub goods: Vec<SaleLine>,
}

impl SalePosting {
    pub fn new(kind: PostingKind, reference: &str, day: Date, amount: MoneyAmount) -> Self {
        let none = SmolStr::default;
        let (id, number, fact, key) = (none(), none(), none(), none());
        Self {
            kind,
            reference: reference.into(),
            id,
            number,
            fact,
            key,
            day,
            amount,
            lines: vec![],
            goods: vec![],
        }
    }

    /// Gives it lines, and their sum as its amount.
    pub(super) fn with_lines(self, lines: Vec<SaleLine>) -> Self {
        Self { amount: self.amount.with_amount(add_up(&lines).gross()), lines, ..self }
    }

    /// Makes it concern a sales order or an invoice.
    pub(super) fn concerning(self, document: &Self) -> Self {
        let (reference, id) = (document.reference.clone(), document.id.clone());
        Self { reference, id, number: document.number.clone(), ..self }
    }

    #[must_use]
    pub fn for_fact(self, fact: &str) -> Self {
        Self { fact: fact.into(), ..self }
    }
}

#[doc(hidden)]
#[derive(Debug, Clone, Default)]
pub struct SaleBooks(pub Vec<SalePosting>);

impl SaleBooks {
    pub fn list(&self, kind: PostingKind) -> impl DoubleEndedIterator<Item = &SalePosting> {
        self.0.iter().filter(move |posting| posting.kind == kind)
    }

    /// Returns the postings of a kind that concern a sales order or an invoice.
    pub(super) fn list_for<'b>(
        &'b self,
        kind: PostingKind,
        document: &'b SalePosting,
    ) -> impl Iterator<Item = &'b SalePosting> {
        self.list(kind)
            .filter(|posting| (&posting.id, &posting.reference) == (&document.id, &document.reference))
    }

    pub(super) fn has_for(&self, kind: PostingKind, document: &SalePosting) -> bool {
        self.list_for(kind, document).next().is_some()
    }

    pub(super) fn has_note(&self, fact: &str) -> bool {
        self.list(PostingKind::Note).any(|note| note.fact == fact)
    }

    pub(super) fn is_invoiced(&self) -> bool {
        self.list(PostingKind::Invoice).next().is_some()
    }

    /// Returns what is booked of a payment or refund.
    pub(super) fn sum_for_fact(&self, kind: PostingKind, id: &str) -> Decimal {
        self.list(kind).filter(|posting| posting.fact == id).map(|posting| posting.amount.amount).sum()
    }

    /// Returns the sales orders that are not closed.
    pub fn list_sales_orders(&self) -> impl DoubleEndedIterator<Item = &SalePosting> {
        self.list(PostingKind::SalesOrder).filter(|order| !self.has_for(PostingKind::Closing, order))
    }

    /// Returns those of them that have goods left to deliver.
    #[doc(hidden)]
    pub fn list_undelivered(&self) -> impl Iterator<Item = &SalePosting> {
        self.list_sales_orders().filter(|order| !self.count_undelivered(order).is_empty())
    }

    pub(super) fn is_billed(&self, order: &SalePosting) -> bool {
        self.list(PostingKind::Invoice).any(|invoice| invoice.reference == order.reference)
    }

    /// Returns the sales order that waits for its invoice.
    pub(super) fn find_unbilled(&self) -> Option<&SalePosting> {
        self.list_sales_orders().find(|order| !self.is_billed(order))
    }

    /// Returns true if an invoice was posted after this posting.
    pub(super) fn is_overtaken(&self, posting: &SalePosting) -> bool {
        let mut later = self.0.iter().skip_while(|one| !std::ptr::eq(*one, posting));
        later.any(|one| one.kind == PostingKind::Invoice)
    }

    pub(super) fn count_delivered(&self, order: &SalePosting) -> GoodsCount {
        if self.has_for(PostingKind::Delivery, order) {
            return self.count_ordered(order);
        }
        count_goods(self.list_for(PostingKind::PartDelivery, order).flat_map(|one| &one.lines))
    }

    pub(super) fn count_undelivered(&self, order: &SalePosting) -> GoodsCount {
        subtract(&self.count_ordered(order), &self.count_delivered(order))
    }

    /// Returns the goods that a sales order delivers.
    pub(super) fn count_ordered(&self, order: &SalePosting) -> GoodsCount {
        let taken_off = self.list_for(PostingKind::Reduction, order).flat_map(|one| &one.lines);
        subtract(&count_goods(&order.lines), &count_goods(taken_off))
    }

    /// Returns the postings that change what is invoiced.
    pub(super) fn list_billing(&self) -> impl Iterator<Item = &SalePosting> {
        self.0
            .iter()
            .filter(|one| matches!(one.kind, PostingKind::Invoice | PostingKind::Edit | PostingKind::Credit))
    }

    /// Returns lines that add up to the order as it is invoiced, after all edits and before all refunds.
    pub(super) fn list_invoiced(&self) -> Vec<SaleLine> {
        let only_quantity =
            |line: &SaleLine| SaleLine::of_goods((line.sku.clone(), Decimal::ZERO - line.quantity));
        let mut lines = Vec::new();
        for posting in self.list_billing() {
            let sign = if posting.kind == PostingKind::Credit { SaleLine::negate } else { SaleLine::clone };
            lines.extend(posting.lines.iter().map(sign));
            lines.extend(posting.goods.iter().map(only_quantity));
        }
        lines
    }
}
