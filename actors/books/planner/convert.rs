//! Reads the planner's types from values, and writes them as values.

use jiff::civil::Date;
use rust_decimal::Decimal;
use syncline_model::money::MoneyAmount;
use syncline_model::value::{SmolStr, Value};

use super::books::{PostingKind, SaleBooks, SalePosting};
use super::lines::{LineGroup, LineKind, NetAndTax, SaleLine, add_up};
use super::sale::{
    ErpView, FirstOrder, FoundDocument, GoodsFate, GoodsWithdrawal, SaleFacts, SalePayment, SaleRefund,
    SaleShipment,
};
use super::{QuestionTopic, SalePlan};
use crate::record::{PageRecord, to_map};

const KINDS: [(&str, PostingKind); 17] = [
    ("sales_order", PostingKind::SalesOrder),
    ("closing", PostingKind::Closing),
    ("reduction", PostingKind::Reduction),
    ("delivery", PostingKind::Delivery),
    ("part_delivery", PostingKind::PartDelivery),
    ("return", PostingKind::Return),
    ("part_return", PostingKind::PartReturn),
    ("invoice", PostingKind::Invoice),
    ("credit", PostingKind::Credit),
    ("refund", PostingKind::Refund),
    ("rest", PostingKind::Rest),
    ("payment", PostingKind::Payment),
    ("edit", PostingKind::Edit),
    ("waiver", PostingKind::Waiver),
    ("goods_back", PostingKind::GoodsBack),
    ("own_delivery", PostingKind::OwnDelivery),
    ("note", PostingKind::Note),
];

const LIABILITIES: [(&str, LineKind); 3] =
    [("", LineKind::Sales), ("gift_card", LineKind::GiftCard), ("tip", LineKind::Tip)];

const FATES: [(&str, GoodsFate); 4] = [
    ("unsent", GoodsFate::Unsent),
    ("returned", GoodsFate::Returned),
    ("kept", GoodsFate::Kept),
    ("unknown", GoodsFate::Unknown),
];

const TOPICS: [(&str, QuestionTopic); 5] = [
    ("change", QuestionTopic::Change),
    ("stock", QuestionTopic::Stock),
    ("return", QuestionTopic::Return),
    ("documents", QuestionTopic::Documents),
    ("go_live", QuestionTopic::GoLive),
];

fn to_word<T: PartialEq>(words: &[(&'static str, T)], meaning: &T) -> &'static str {
    words.iter().find(|(_, one)| one == meaning).map_or("", |(word, _)| word)
}

/// Reads money of the sale's currency. Only the lines of postings have bare numbers.
fn read_amount(record: &PageRecord<'_>, name: &str, currency: &MoneyAmount) -> Result<Decimal, String> {
    match record.get(name) {
        None => Ok(Decimal::ZERO),
        Some(Value::Map(_)) => Ok(record.read_part(name, currency)?.amount),
        Some(_) => record.read_number(name),
    }
}

fn read_line(line: &PageRecord<'_>, currency: &MoneyAmount) -> Result<SaleLine, String> {
    let kind =
        if line.is_set("shipping") { LineKind::Shipping } else { line.read_word("liability", &LIABILITIES)? };
    let rate = line.read_optional("tax_rate", PageRecord::read_number)?.map(|rate| rate.normalize());
    Ok(SaleLine {
        sku: line.read_text("sku"),
        quantity: line.read_optional("quantity", PageRecord::read_number)?.unwrap_or(Decimal::ONE),
        group: LineGroup { rate, kind },
        amount: NetAndTax {
            net: read_amount(line, "net", currency)?,
            tax: read_amount(line, "tax", currency)?,
        },
        place: None,
    })
}

fn read_lines(record: &PageRecord<'_>, name: &str, currency: &MoneyAmount) -> Result<Vec<SaleLine>, String> {
    record.read_all(name, |line| read_line(line, currency))
}

fn read_payment(one: &PageRecord<'_>, day: Date, total: &MoneyAmount) -> Result<SalePayment, String> {
    Ok(SalePayment {
        id: one.read_text("id"),
        day,
        amount: read_amount(one, "amount", total)?,
        is_assumed: one.is_set("assumed"),
        provider: one.read_text("provider"),
        is_gift_card: one.is_set("gift_card"),
    })
}

fn read_refund(one: &PageRecord<'_>, day: Date, total: &MoneyAmount) -> Result<SaleRefund, String> {
    Ok(SaleRefund {
        id: one.read_text("id"),
        day,
        amount: read_amount(one, "amount", total)?,
        parts: read_lines(one, "parts", total)?,
        goods: read_lines(one, "goods", total)?,
        is_by_bank: one.is_set("by_bank"),
        payment: one.read_text("payment"),
    })
}

impl SaleFacts {
    /// Reads an order, and the lists of its report: payments, refunds, shipments, withdrawn goods and first lines. `find_day` gives the
    /// day of each from its `date` and `at`. The caller sets the public members.
    ///
    /// # Errors
    /// The member that cannot be read. Amounts have at most 15 digits, so that no sum of them overflows.
    pub fn read(
        order: &Value,
        report: &Value,
        find_day: impl Fn(Date, Option<&str>) -> Result<Date, String>,
    ) -> Result<Self, String> {
        let (stated, report) = (PageRecord::new(order), PageRecord::new(report));
        let (total, placed) = (stated.read_money("total")?, stated.read_day("date")?);
        let read_day =
            |one: &PageRecord<'_>| find_day(one.read_day("date")?, one.get("at").and_then(Value::as_text));
        let read_placed = |order: &PageRecord<'_>, first_place: usize| {
            let lines = read_lines(order, "lines", &total)?.into_iter().zip(first_place..);
            Ok::<Vec<_>, String>(lines.map(|(line, place)| SaleLine { place: Some(place), ..line }).collect())
        };
        let lines = read_placed(&stated, 0)?;
        let read_first = |order: &Value| {
            let first = PageRecord::new(order);
            let lines = read_placed(&first, lines.len())?;
            Ok::<_, String>(FirstOrder { day: read_day(&first)?, order: order.clone(), lines })
        };
        let read_withdrawal = |one: &PageRecord<'_>| {
            let (line, fate) = (read_line(one, &total)?, one.read_word("fate", &FATES)?);
            Ok(GoodsWithdrawal { line, day: read_day(one)?, fate })
        };
        let read_shipment = |one: &PageRecord<'_>| {
            Ok(SaleShipment { day: read_day(one)?, goods: read_lines(one, "goods", &total)? })
        };
        let is_unnamed = report.is_set("incomplete") && report.get("withdrawn").is_none();
        Ok(Self {
            reference: SmolStr::default(),
            edition: SmolStr::default(),
            order: order.clone(),
            is_taxed: stated.get("tax").is_some(),
            placed,
            changed: placed,
            edited: placed,
            first: report.get("first").map(read_first).transpose()?,
            shipped: None,
            shipments: report.read_all("shipments", read_shipment)?,
            prepaid: None,
            cancelled: None,
            payments: report.read_all("payments", |one| read_payment(one, read_day(one)?, &total))?,
            refunds: report.read_all("refunds", |one| read_refund(one, read_day(one)?, &total))?,
            withdrawals: (!is_unnamed).then_some(report.read_all("withdrawn", read_withdrawal)?),
            since: None,
            lines,
            total,
        })
    }
}

pub(super) fn read_sale(facts: &Value) -> Result<SaleFacts, String> {
    let sale = SaleFacts::read(facts.get("order").unwrap_or(&Value::Null), facts, |day, _| Ok(day))?;
    let facts = PageRecord::new(facts);
    let (changed, find_day) =
        (facts.read_day("changed_on")?, |name| facts.read_optional(name, PageRecord::read_day));
    Ok(SaleFacts {
        reference: facts.read_text("reference"),
        edition: facts.read_text("edition"),
        changed,
        edited: find_day("edited_on")?.unwrap_or(changed),
        shipped: find_day("shipped_on")?,
        prepaid: find_day("prepaid_on")?,
        cancelled: find_day("cancelled_on")?,
        since: find_day("since")?,
        ..sale
    })
}

impl SalePosting {
    /// Reads it in its stored form.
    ///
    /// # Errors
    /// The member that cannot be read.
    pub fn read(posting: &Value) -> Result<Self, String> {
        let one = PageRecord::new(posting);
        let amount = one.read_money("amount")?;
        Ok(Self {
            kind: one.read_word("kind", &KINDS)?,
            reference: one.read_text("reference"),
            id: one.read_text("id"),
            number: one.read_text("number"),
            fact: one.read_text("fact"),
            key: one.read_text("key"),
            day: one.read_day("date")?,
            lines: read_lines(&one, "lines", &amount)?,
            goods: read_lines(&one, "goods", &amount)?,
            amount,
        })
    }

    /// Returns its stored form.
    pub fn write(&self) -> Value {
        let write_lines =
            |lines: &[SaleLine]| (!lines.is_empty()).then(|| Value::list(lines.iter().map(SaleLine::write)));
        to_map([
            ("kind", to_text(self.kind.word())),
            ("reference", to_text(&self.reference)),
            ("id", to_text(&self.id)),
            ("number", to_text(&self.number)),
            ("fact", to_text(&self.fact)),
            ("key", to_text(&self.key)),
            ("date", Some(self.day.to_string().into())),
            ("amount", Some(self.amount.round().into())),
            ("lines", write_lines(&self.lines)),
            ("goods", write_lines(&self.goods)),
        ])
    }
}

impl PostingKind {
    /// Returns its stored name.
    pub fn word(self) -> &'static str {
        to_word(&KINDS, &self)
    }
}

pub(super) fn read_books(books: &Value) -> Result<SaleBooks, String> {
    let books = Value::map([("postings", books.clone())]);
    PageRecord::new(&books).read_all("postings", |one| SalePosting::read(one.value)).map(SaleBooks)
}

impl FoundDocument {
    /// Reads it as the ERP's search returns it.
    ///
    /// # Errors
    /// The member that cannot be read.
    pub fn read(document: &Value) -> Result<Self, String> {
        let one = PageRecord::new(document);
        Ok(Self {
            is_invoice: one.read_word("kind", &[("invoice", true), ("sales_order", false)])?,
            id: one.read_text("id"),
            number: one.read_text("number"),
            reference: one.read_text("reference"),
            customer: one.read_text("customer_id"),
            day: one.read_day("date")?,
            net: one.read_money("net")?,
            total: one.read_money("total")?,
            is_cancelled: one.is_set("cancelled"),
        })
    }
}

pub(super) fn read_erp(erp: &Value) -> Result<ErpView, String> {
    let erp = PageRecord::new(erp);
    let read_found = |one: &PageRecord<'_>| FoundDocument::read(one.value);
    Ok(ErpView {
        can_search: erp.is_set("find_documents"),
        has_sales_orders: erp.is_set("book_order"),
        can_reduce: erp.is_set("reduce_order"),
        can_deliver_some: erp.is_set("deliver_goods"),
        can_return_all: erp.is_set("return_order"),
        can_return_some: erp.is_set("return_goods"),
        ships: erp.is_set("ships"),
        bills_parts: erp.is_set("ships") && erp.is_set("bills_parts"),
        found: erp.get("found").map(|_| erp.read_all("found", read_found)).transpose()?,
        customer: erp.read_text("customer_id"),
        not_before: erp.read_optional("not_before", PageRecord::read_day)?,
    })
}

pub(super) fn to_text(text: &str) -> Option<Value> {
    (!text.is_empty()).then(|| text.into())
}

impl SaleLine {
    /// Returns its stored form.
    pub fn write(&self) -> Value {
        let unless_zero = |amount: Decimal| (!amount.is_zero()).then(|| amount.into());
        to_map([
            ("sku", to_text(&self.sku)),
            ("quantity", Some(self.quantity.into())),
            ("net", unless_zero(self.amount.net)),
            ("tax", unless_zero(self.amount.tax)),
            ("tax_rate", self.group.rate.map(Value::from)),
            ("shipping", (self.group.kind == LineKind::Shipping).then_some(true.into())),
            ("liability", to_text(to_word(&LIABILITIES, &self.group.kind))),
        ])
    }
}

/// Returns a line as an ERP gets it, with the text and the extra fields of the order's line that it stands for.
fn write_order_line(line: &SaleLine, sale: &SaleFacts) -> Value {
    let orders = [&sale.order].into_iter().chain(sale.first.as_ref().map(|first| &first.order));
    let mut stated = orders.filter_map(|order| order.get("lines")?.as_list()).flatten();
    let original = line.place.and_then(|place| stated.nth(place)?.as_map());
    let mut members = original.cloned().unwrap_or_default();
    let number = sale.order.get("number").map_or_default(Value::to_plain_text);
    members.entry("description".into()).or_insert_with(|| format!("Change of order {number}").into());
    members.remove("discount");
    members.extend(line.write().as_map().cloned().unwrap_or_default());
    let price = line.amount.net.checked_div(line.quantity).unwrap_or_default().round_dp(8);
    let amounts = [("unit_price", price), ("net", line.amount.net), ("tax", line.amount.tax)];
    members.extend(amounts.map(|(name, amount)| (SmolStr::from(name), sale.to_money(amount).into())));
    if !sale.is_taxed {
        members.remove("tax");
    }
    Value::map(members)
}

impl SaleFacts {
    /// Returns the members in which the order of a document differs from the whole order; `None` for the first one, which has all of it.
    pub fn write_order(&self, posting: &SalePosting) -> Option<Value> {
        let is_whole = posting.lines.len() == self.lines.len()
            && (posting.lines.iter().zip(&self.lines)).all(|(one, line)| {
                (one.place, one.quantity, one.amount) == (line.place, line.quantity, line.amount)
            });
        (matches!(posting.kind, PostingKind::SalesOrder | PostingKind::Invoice) && !is_whole).then(|| {
            let sum = add_up(&posting.lines);
            to_map([
                ("date", Some(posting.day.to_string().into())),
                ("lines", Some(Value::list(posting.lines.iter().map(|line| write_order_line(line, self))))),
                ("tax", self.is_taxed.then(|| self.to_money(sum.tax).into())),
                ("total", Some(self.to_money(sum.gross()).into())),
            ])
        })
    }
}

pub(super) fn write_plan(plan: &SalePlan, sale: &SaleFacts) -> Value {
    let (next, postings, question) = match plan {
        SalePlan::Search => ("search", &[][..], None),
        SalePlan::Identify => ("identify", &[][..], None),
        SalePlan::LeaveOut => ("leave_out", &[][..], None),
        SalePlan::Rest => ("nothing", &[][..], None),
        SalePlan::Record(postings) => ("record", &postings[..], None),
        SalePlan::Post(postings) => {
            (postings.first().map_or("nothing", |one| one.kind.word()), &postings[..], None)
        }
        SalePlan::Ask(question, postings) => ("ask", &postings[..], Some(question)),
    };
    let order = postings.first().filter(|_| matches!(plan, SalePlan::Post(_)));
    to_map([
        ("next", to_text(next)),
        ("postings", Some(Value::list(postings.iter().map(SalePosting::write)))),
        ("order", order.and_then(|posting| sale.write_order(posting))),
        ("topic", question.and_then(|one| to_text(to_word(&TOPICS, &one.topic)))),
        ("cause", question.and_then(|one| to_text(one.cause))),
        ("reason", question.and_then(|one| to_text(&one.reason))),
    ])
}
