//! The few facts that only Syncline's own records have: what a person has decided, and what a shop said before it overwrote that.
//!
//! None of them stands for a booking. A decision explains a document only if the ledger has it under that reference, with that amount.

use std::collections::{BTreeSet, HashMap};

use jiff::civil::Date;
use rust_decimal::Decimal;
use syncline_model::value::{SmolStr, Value};

use crate::facts::{AccountKind, BookedEntry, EntryKind, StatedSale, TieOutFacts};
use crate::plan::TieOutPlan;
use crate::record::PageRecord;

/// A record that may explain a difference.
#[doc(hidden)]
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ConsultedRecord {
    /// `order`, `invoice` or `payout`, as the main company names them.
    pub process: &'static str,
    pub key: SmolStr,
}

/// Returns the record that has made a reference: an invoice for `-C` or `-W` with a hexadecimal mark, and a payout for `-X`.
fn find_maker(reference: &str, plan: &TieOutPlan) -> Option<ConsultedRecord> {
    let (key, ending) = reference.strip_prefix(&*plan.prefix)?.rsplit_once('-')?;
    let process = match ending.split_at_checked(1)? {
        ("X", "") => "payout",
        ("C" | "W", mark) if u64::from_str_radix(mark, 16).is_ok() => "invoice",
        _ => return None,
    };
    Some(ConsultedRecord { process, key: key.into() })
}

impl TieOutFacts {
    /// Returns the records to pass to [`TieOutFacts::add_consulted`]. Ordinary orders need none.
    #[doc(hidden)]
    pub fn list_consulted(&self, plan: &TieOutPlan) -> BTreeSet<ConsultedRecord> {
        // For each day and amount, the payments that shops assume less those that the ledger has.
        let mut unbooked: HashMap<(Date, Decimal), i64> = HashMap::new();
        for payment in self.sales.iter().flat_map(|sale| &sale.payments).filter(|one| one.is_assumed) {
            *unbooked.entry((payment.time.day, payment.amount.amount)).or_default() += 1;
        }
        for entry in self.entries.iter().filter(|entry| entry.kind == EntryKind::Other) {
            unbooked.entry((entry.day, -entry.sum(AccountKind::Receivable))).and_modify(|count| *count -= 1);
        }
        let is_doubtful = |sale: &&StatedSale| {
            let mut assumed = sale.payments.iter().filter(|one| one.is_assumed);
            assumed.any(|one| unbooked[&(one.time.day, one.amount.amount)] > 0)
                || sale.goods.iter().flatten().any(|one| one.quantity.is_sign_negative())
        };
        let orders = self.sales.iter().filter(is_doubtful);
        let deferrals = self.deferrals.iter().flatten().map(|one| &one.labels);
        let labels = self.entries.iter().map(|entry| &entry.labels).chain(deferrals);
        let references = labels.flat_map(|labels| &labels.references);
        (orders.map(|sale| ConsultedRecord { process: "order", key: sale.origin.id.clone() }))
            .chain(references.filter_map(|reference| find_maker(reference, plan)))
            .collect()
    }

    /// Adds the fields of those records. One that cannot be read explains nothing.
    #[doc(hidden)]
    pub fn add_consulted(&mut self, plan: &TieOutPlan, records: &[(ConsultedRecord, Value)]) {
        let open = |value| PageRecord { value, system: 0, zone: &plan.zone };
        let mut orders = HashMap::new();
        for (record, fields) in records {
            if record.process == "order" {
                orders.insert(&record.key, open(fields));
            }
            let decided = open(fields).read_all("decided", |one| {
                Ok((
                    one.read_text("reference"),
                    (one.read_money("amount")?.amount.abs(), one.read_text("kind")),
                ))
            });
            self.decisions.extend(decided.unwrap_or_default());
        }
        for sale in &mut self.sales {
            if let Some(order) = orders.get(&sale.origin.id) {
                sale.recall_first_amounts(order);
                sale.leave_goods_out(order);
            }
        }
    }

    /// Returns the kind of the decision that an entry carries out, such as `write-off`.
    pub(crate) fn find_decision(&self, entry: &BookedEntry) -> Option<&SmolStr> {
        let (amount, kind) = entry.labels.references.iter().find_map(|text| self.decisions.get(text))?;
        let account =
            if entry.kind == EntryKind::Other { AccountKind::Clearing } else { AccountKind::Receivable };
        (entry.sum(account).abs() == *amount).then_some(kind)
    }
}

impl StatedSale {
    /// Replaces an assumed payment by the amount that the shop first reported. The rest of the total was added by an edit.
    fn recall_first_amounts(&mut self, order: &PageRecord<'_>) {
        let report = PageRecord { value: order.get("report").unwrap_or(&Value::Null), ..*order };
        let reported =
            report.read_all("payments", |one| Ok((one.read_text("id"), one.read_money("amount")?)));
        let mut is_edited = false;
        for (id, first) in reported.unwrap_or_default() {
            for payment in self.payments.iter_mut().filter(|one| one.is_assumed && one.id == id) {
                is_edited |= payment.amount != first;
                payment.amount = first.clone();
            }
        }
        if is_edited && self.additions.is_empty() {
            let invoices = order.read_all("books", |one| {
                Ok((
                    one.read_text("kind") == "invoice",
                    one.read_time("date")?,
                    one.read_money("amount")?.amount,
                ))
            });
            let invoices = invoices.unwrap_or_default().into_iter().filter(|(is_invoice, ..)| *is_invoice);
            self.additions = invoices.skip(1).map(|(_, time, amount)| (time, amount)).collect();
        }
    }

    /// Takes the goods that a person has left with the customer off those that the shop counts as returned.
    fn leave_goods_out(&mut self, order: &PageRecord<'_>) {
        let kept = order.read_all("books", |posting| {
            if posting.read_text("kind") != "waiver" || posting.read_text("fact") == "returned" {
                return Ok(Vec::new());
            }
            posting.read_all("lines", |line| Ok((line.read_text("sku"), line.read_number("quantity")?)))
        });
        let Some(goods) = &mut self.goods else { return };
        for (sku, mut quantity) in kept.unwrap_or_default().concat() {
            for back in goods.iter_mut().rev().filter(|one| one.sku == sku && one.quantity < Decimal::ZERO) {
                let share = quantity.min(-back.quantity);
                (back.quantity, quantity) = (back.quantity + share, quantity - share);
            }
        }
        goods.retain(|one| !one.quantity.is_zero());
    }
}
