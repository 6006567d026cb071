//! A booking as it is wanted, and as an ERP has it.

use rust_decimal::Decimal;
use syncline_model::money::MoneyAmount;
use syncline_model::value::{SmolStr, Value};

use crate::record::PageRecord;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum BookingKind {
    SalesOrder,
    Invoice,
    CreditNote,
    Payment,
    OnAccount,
    Refund,
    Payout,
    Entry,
}

impl BookingKind {
    const WORDS: [(&str, Self); 8] = [
        ("sales_order", Self::SalesOrder),
        ("invoice", Self::Invoice),
        ("credit_note", Self::CreditNote),
        ("payment", Self::Payment),
        ("on_account", Self::OnAccount),
        ("refund", Self::Refund),
        ("payout", Self::Payout),
        ("entry", Self::Entry),
    ];

    pub(super) fn to_noun(self) -> &'static str {
        match self {
            Self::SalesOrder => "sales order",
            Self::Invoice => "invoice",
            Self::CreditNote => "credit note",
            Self::Payment | Self::OnAccount => "payment",
            Self::Refund => "refund",
            Self::Payout => "payout",
            Self::Entry => "entry",
        }
    }

    /// Returns true if it has lines with tax.
    pub(super) fn is_document(self) -> bool {
        matches!(self, Self::SalesOrder | Self::Invoice | Self::CreditNote)
    }

    /// Returns true if it is money of a customer.
    pub(super) fn is_money(self) -> bool {
        matches!(self, Self::Payment | Self::OnAccount | Self::Refund)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Standing {
    Draft,
    Posted,
    Cancelled,
    /// It was posted, and a person has reset it to a draft.
    Reopened,
}

impl Standing {
    const WORDS: [(&str, Self); 4] = [
        ("draft", Self::Draft),
        ("posted", Self::Posted),
        ("cancelled", Self::Cancelled),
        ("reopened", Self::Reopened),
    ];
}

/// The booking that a process has asked for.
pub(super) struct WantedBooking {
    pub(super) kind: BookingKind,
    pub(super) reference: SmolStr,
    pub(super) customer_id: Option<SmolStr>,
    /// The customer of its target, once that is found.
    pub(super) target_customer_id: Option<SmolStr>,
    /// Absent if it is only looked for. Without `tax`, that of a document comes on top.
    pub(super) total: Option<MoneyAmount>,
    pub(super) tax: Option<MoneyAmount>,
    pub(super) fees: Option<MoneyAmount>,
    /// The amount to set against its target, if it has one.
    pub(super) apply: Option<MoneyAmount>,
    /// The net amounts and the tax of a credit note's parts.
    pub(super) parts: Option<Vec<MoneyAmount>>,
    pub(super) terms: Option<SmolStr>,
    pub(super) has_liability: bool,
    pub(super) is_by_gift_card: bool,
}

impl WantedBooking {
    pub(super) fn read(record: &PageRecord<'_>) -> Result<Self, String> {
        let read_money = |name| record.read_optional(name, PageRecord::read_money);
        let parts =
            record.read_all("parts", |part| Ok([part.read_money("net")?, part.read_money("tax")?]))?;
        let order = record.open("order");
        Ok(Self {
            kind: record.read_word("kind", &BookingKind::WORDS)?,
            reference: record.read_text("reference"),
            customer_id: record.find_text("customer_id"),
            target_customer_id: record.open("target").find_text("customer_id"),
            total: read_money("total")?,
            tax: read_money("tax")?,
            fees: read_money("fees")?,
            apply: read_money("apply")?,
            parts: record.get("parts").map(|_| parts.concat()),
            terms: order.find_text("terms"),
            has_liability: order
                .read_all("lines", |line| Ok(line.get("liability").is_some()))?
                .contains(&true),
            is_by_gift_card: record.read_text("account") == "gift_card",
        })
    }
}

/// A booking in an ERP.
pub(super) struct LedgerBooking {
    /// As the connector gave it, for the steps that follow.
    pub(super) value: Value,
    pub(super) id: SmolStr,
    pub(super) number: Option<SmolStr>,
    pub(super) standing: Standing,
    pub(super) customer_id: Option<SmolStr>,
    pub(super) total: MoneyAmount,
    pub(super) tax: MoneyAmount,
    pub(super) fees: MoneyAmount,
    pub(super) applied: Option<MoneyAmount>,
    /// The document that it is set against instead of the wanted target.
    pub(super) other_target: Option<SmolStr>,
    /// True for an invoice that credit notes have taken back in full.
    pub(super) is_credited: bool,
    pub(super) is_unfinished: bool,
    pub(super) details: Vec<BookingDetail>,
    pub(super) advice: Option<SmolStr>,
}

/// A further value that was sent, and the one that the ERP has made of it.
pub(super) struct BookingDetail {
    pub(super) what: SmolStr,
    pub(super) sent: DetailValue,
    pub(super) booked: DetailValue,
}

impl LedgerBooking {
    pub(super) fn read(record: &PageRecord<'_>) -> Result<Self, String> {
        let total = record.read_money("total")?;
        let read_part = |name| record.get(name).map(|_| record.read_part(name, &total)).transpose();
        let zero = total.with_amount(Decimal::ZERO);
        let read_detail = |detail: &PageRecord<'_>| {
            let [sent, booked] = ["sent", "booked"].map(|name| DetailValue::read(detail, name));
            Ok(BookingDetail { what: detail.read_text("what"), sent, booked })
        };
        Ok(Self {
            value: record.value.clone(),
            id: record.read_text("id"),
            number: record.find_text("number"),
            standing: record.read_word("standing", &Standing::WORDS)?,
            customer_id: record.find_text("customer_id"),
            tax: read_part("tax")?.unwrap_or_else(|| zero.clone()),
            fees: read_part("fees")?.unwrap_or(zero),
            applied: record.read_optional("applied", PageRecord::read_money)?,
            other_target: record.find_text("other_target"),
            is_credited: false,
            is_unfinished: record.is_set("is_unfinished"),
            details: record.read_all("details", read_detail)?,
            advice: record.find_text("advice"),
            total,
        })
    }

    /// Returns the name by which a person finds it in the ERP.
    pub(super) fn find_label(&self) -> &SmolStr {
        self.number.as_ref().unwrap_or(&self.id)
    }
}

/// A value in the form in which 1.5 equals 1.50.
#[derive(Debug, PartialEq)]
pub(super) enum DetailValue {
    Number(Decimal),
    Money(MoneyAmount),
    Text(String),
}

impl DetailValue {
    fn read(record: &PageRecord<'_>, name: &str) -> Self {
        let value = record.get(name).unwrap_or(&Value::Null);
        let number = value.as_decimal().map(Self::Number);
        number
            .or_else(|| MoneyAmount::from_value(value).map(Self::Money))
            .unwrap_or_else(|| Self::Text(value.to_plain_text()))
    }
}

impl std::fmt::Display for DetailValue {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Number(number) => number.fmt(f),
            Self::Money(money) => money.fmt(f),
            Self::Text(text) => text.fmt(f),
        }
    }
}

/// The document that a booking is set against.
pub(super) struct BookingTarget {
    pub(super) number: SmolStr,
    pub(super) open: MoneyAmount,
    pub(super) customer_id: Option<SmolStr>,
    pub(super) standing: Standing,
}

/// The result of `find_bookings`. The bookkeeper may have added `invoices`, from `show_invoice`.
pub(super) struct FoundBookings {
    pub(super) bookings: Vec<LedgerBooking>,
    pub(super) is_partial: bool,
    pub(super) target: Option<BookingTarget>,
    pub(super) source: Option<LedgerBooking>,
}

impl FoundBookings {
    pub(super) fn read(record: &PageRecord<'_>) -> Result<Self, String> {
        let read_target = |target: PageRecord<'_>| -> Result<_, String> {
            let standing = target.get("standing").map(|_| target.read_word("standing", &Standing::WORDS));
            Ok(BookingTarget {
                number: target.read_text("number"),
                open: target.read_money("open")?,
                customer_id: target.find_text("customer_id"),
                standing: standing.transpose()?.unwrap_or(Standing::Posted),
            })
        };
        let open = |name| record.get(name).map(|_| record.open(name));
        let read_credited = |invoice: &PageRecord<'_>| {
            Ok((invoice.read_text("id"), invoice.read_optional("credited", PageRecord::read_money)?))
        };
        let mut bookings = record.read_all("bookings", LedgerBooking::read)?;
        for (id, credited) in record.read_all("invoices", read_credited)? {
            let credited = credited.map_or(Decimal::ZERO, |money| money.amount);
            for booking in bookings.iter_mut().filter(|one| one.id == id) {
                booking.is_credited = credited > Decimal::ZERO && credited >= booking.total.amount;
            }
        }
        Ok(Self {
            bookings,
            is_partial: record.is_set("is_partial"),
            target: open("target").map(read_target).transpose()?,
            source: open("source").as_ref().map(LedgerBooking::read).transpose()?,
        })
    }
}
