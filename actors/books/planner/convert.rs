//! Reads the planner's arguments from values, and writes its plan as one.

use jiff::tz::TimeZone;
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
use crate::record::PageRecord;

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

static UTC: TimeZone = TimeZone::UTC;

fn to_record(value: &Value) -> PageRecord<'_> {
    PageRecord { value, system: 0, zone: &UTC }
}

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

pub(super) fn read_sale(facts: &Value) -> Result<SaleFacts, String> {
    let (facts, order) = (to_record(facts), to_record(facts.get("order").unwrap_or(&Value::Null)));
    let (total, placed) = (order.read_money("total")?, order.read_day("date")?);
    let mut lines = read_lines(&order, "lines", &total)?;
    lines.iter_mut().enumerate().for_each(|(place, line)| line.place = Some(place));
    let read_payment = |one: &PageRecord<'_>| {
        let (id, day) = (one.read_text("id"), one.read_day("date")?);
        Ok(SalePayment {
            id,
            day,
            amount: read_amount(one, "amount", &total)?,
            is_assumed: one.is_set("assumed"),
            provider: one.read_text("provider"),
            is_gift_card: one.is_set("gift_card"),
        })
    };
    let read_refund = |one: &PageRecord<'_>| {
        Ok(SaleRefund {
            id: one.read_text("id"),
            day: one.read_day("date")?,
            amount: read_amount(one, "amount", &total)?,
            parts: read_lines(one, "parts", &total)?,
            goods: read_lines(one, "goods", &total)?,
            is_by_bank: one.is_set("by_bank"),
            payment: one.read_text("payment"),
        })
    };
    let read_withdrawal = |one: &PageRecord<'_>| {
        Ok(GoodsWithdrawal {
            line: read_line(one, &total)?,
            day: one.read_day("date")?,
            fate: one.read_word("fate", &FATES)?,
        })
    };
    let read_shipment = |one: &PageRecord<'_>| {
        Ok(SaleShipment { day: one.read_day("date")?, goods: read_lines(one, "goods", &total)? })
    };
    let read_first = |first: &Value| {
        let (first, places) = (to_record(first), lines.len()..);
        let own = read_lines(&first, "lines", &total)?.into_iter().zip(places);
        let lines = own.map(|(line, place)| SaleLine { place: Some(place), ..line }).collect();
        Ok::<_, String>(FirstOrder { day: first.read_day("date")?, lines })
    };
    let (first, changed) = (facts.get("first").map(read_first).transpose()?, facts.read_day("changed_on")?);
    let is_unnamed = facts.is_set("incomplete") && facts.get("withdrawn").is_none();
    Ok(SaleFacts {
        reference: facts.read_text("reference"),
        edition: facts.read_text("edition"),
        is_taxed: order.get("tax").is_some(),
        lines,
        placed,
        changed,
        edited: facts.read_optional("edited_on", PageRecord::read_day)?.unwrap_or(changed),
        first,
        shipped: facts.read_optional("shipped_on", PageRecord::read_day)?,
        shipments: facts.read_all("shipments", read_shipment)?,
        prepaid: facts.read_optional("prepaid_on", PageRecord::read_day)?,
        cancelled: facts.read_optional("cancelled_on", PageRecord::read_day)?,
        payments: facts.read_all("payments", read_payment)?,
        refunds: facts.read_all("refunds", read_refund)?,
        withdrawals: Some(facts.read_all("withdrawn", read_withdrawal)?).filter(|_| !is_unnamed),
        since: facts.read_optional("since", PageRecord::read_day)?,
        total,
    })
}

pub(super) fn read_books(books: &Value) -> Result<SaleBooks, String> {
    let read = |one: &PageRecord<'_>| {
        let amount = one.read_money("amount")?;
        Ok(SalePosting {
            kind: one.read_word("kind", &KINDS)?,
            reference: one.read_text("reference"),
            id: one.read_text("id"),
            number: one.read_text("number"),
            fact: one.read_text("fact"),
            key: one.read_text("key"),
            day: one.read_day("date")?,
            lines: read_lines(one, "lines", &amount)?,
            goods: read_lines(one, "goods", &amount)?,
            amount,
        })
    };
    to_record(&Value::map([("postings", books.clone())])).read_all("postings", read).map(SaleBooks)
}

pub(super) fn read_erp(erp: &Value) -> Result<ErpView, String> {
    let erp = to_record(erp);
    let read_found = |one: &PageRecord<'_>| {
        Ok(FoundDocument {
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
    };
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

/// Returns a map of the members that have a value.
pub(super) fn to_map<const N: usize>(members: [(&str, Option<Value>); N]) -> Value {
    Value::map(members.into_iter().filter_map(|(name, value)| Some((name, value?))))
}

pub(super) fn to_text(text: &str) -> Option<Value> {
    (!text.is_empty()).then(|| text.into())
}

pub(super) fn write_line(line: &SaleLine) -> Value {
    let unless_zero = |amount: Decimal| (!amount.is_zero()).then(|| amount.into());
    to_map([
        ("sku", to_text(&line.sku)),
        ("quantity", Some(line.quantity.into())),
        ("net", unless_zero(line.amount.net)),
        ("tax", unless_zero(line.amount.tax)),
        ("tax_rate", line.group.rate.map(Value::from)),
        ("shipping", (line.group.kind == LineKind::Shipping).then_some(true.into())),
        ("liability", to_text(to_word(&LIABILITIES, &line.group.kind))),
    ])
}

fn write_posting(posting: &SalePosting) -> Value {
    let write_lines =
        |lines: &[SaleLine]| (!lines.is_empty()).then(|| Value::list(lines.iter().map(write_line)));
    to_map([
        ("kind", to_text(to_word(&KINDS, &posting.kind))),
        ("reference", to_text(&posting.reference)),
        ("id", to_text(&posting.id)),
        ("number", to_text(&posting.number)),
        ("fact", to_text(&posting.fact)),
        ("key", to_text(&posting.key)),
        ("date", Some(posting.day.to_string().into())),
        ("amount", Some(posting.amount.round().into())),
        ("lines", write_lines(&posting.lines)),
        ("goods", write_lines(&posting.goods)),
    ])
}

/// Returns a line as an ERP gets it, with the text and the extra fields of the order's line that it stands for.
fn write_order_line(line: &SaleLine, sale: &SaleFacts, facts: &Value) -> Value {
    let list_lines = |path| facts.path(path).and_then(Value::as_list).unwrap_or_default();
    let mut stated = list_lines("order.lines").iter().chain(list_lines("first.lines"));
    let original = line.place.and_then(|place| stated.nth(place)?.as_map());
    let mut members = original.cloned().unwrap_or_default();
    let number = facts.path("order.number").map(Value::to_plain_text).unwrap_or_default();
    members.entry("description".into()).or_insert_with(|| format!("Change of order {number}").into());
    members.remove("discount");
    members.extend(write_line(line).as_map().cloned().unwrap_or_default());
    let price = line.amount.net.checked_div(line.quantity).unwrap_or_default().round_dp(8);
    let amounts = [("unit_price", price), ("net", line.amount.net), ("tax", line.amount.tax)];
    members.extend(amounts.map(|(name, amount)| (SmolStr::from(name), sale.to_money(amount).into())));
    if !sale.is_taxed {
        members.remove("tax");
    }
    Value::map(members)
}

/// Returns the members in which the order of a document differs from the whole order; `None` for the first one, which has all of it.
fn write_order(posting: &SalePosting, sale: &SaleFacts, facts: &Value) -> Option<Value> {
    let is_whole = posting.lines.len() == sale.lines.len()
        && (posting.lines.iter().zip(&sale.lines)).all(|(one, line)| {
            (one.place, one.quantity, one.amount) == (line.place, line.quantity, line.amount)
        });
    (matches!(posting.kind, PostingKind::SalesOrder | PostingKind::Invoice) && !is_whole).then(|| {
        let sum = add_up(&posting.lines);
        to_map([
            ("date", Some(posting.day.to_string().into())),
            (
                "lines",
                Some(Value::list(posting.lines.iter().map(|line| write_order_line(line, sale, facts)))),
            ),
            ("tax", sale.is_taxed.then(|| sale.to_money(sum.tax).into())),
            ("total", Some(sale.to_money(sum.gross()).into())),
        ])
    })
}

pub(super) fn write_plan(plan: &SalePlan, sale: &SaleFacts, facts: &Value) -> Value {
    let (next, postings, question) = match plan {
        SalePlan::Search => ("search", &[][..], None),
        SalePlan::Identify => ("identify", &[][..], None),
        SalePlan::LeaveOut => ("leave_out", &[][..], None),
        SalePlan::Rest => ("nothing", &[][..], None),
        SalePlan::Record(postings) => ("record", &postings[..], None),
        SalePlan::Post(postings) => {
            (postings.first().map_or("nothing", |one| to_word(&KINDS, &one.kind)), &postings[..], None)
        }
        SalePlan::Ask(question, postings) => ("ask", &postings[..], Some(question)),
    };
    let order = postings.first().filter(|_| matches!(plan, SalePlan::Post(_)));
    to_map([
        ("next", to_text(next)),
        ("postings", Some(Value::list(postings.iter().map(write_posting)))),
        ("order", order.and_then(|posting| write_order(posting, sale, facts))),
        ("topic", question.and_then(|one| to_text(to_word(&TOPICS, &one.topic)))),
        ("cause", question.and_then(|one| to_text(one.cause))),
        ("reason", question.and_then(|one| to_text(&one.reason))),
    ])
}
