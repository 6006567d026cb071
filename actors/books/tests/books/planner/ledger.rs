//! An ERP with a double-entry ledger. Like the real ones, it finds a repeated posting by its reference, and refuses one that differs.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value as Json, json};
use syncline_model::value::Value;

use super::shop::{Balances, Shop, write_day};
use crate::company::euros;

#[derive(Debug, Default)]
struct Document {
    is_invoice: bool,
    reference: String,
    day: String,
    net: i64,
    total: i64,
    /// Of an invoice: the gross amount and the tax that are not credited, by rate.
    left: BTreeMap<String, (i64, i64)>,
    /// Negative while the customer is owed money.
    open: i64,
    paid: i64,
    /// Of a sales order.
    goods: Balances,
    delivered: Balances,
    returned: Balances,
    is_delivered: bool,
    is_closed: bool,
}

#[derive(Debug, Default)]
pub(super) struct Ledger {
    documents: Vec<Document>,
    entries: Vec<(String, Vec<(String, i64)>)>,
    tax: i64,
    stock: Balances,
    moves: usize,
    /// The amounts of payments and credit notes, by their references.
    marks: BTreeMap<String, i64>,
    has_clerk: bool,
}

pub(super) fn read_text(value: &Value, name: &str) -> String {
    value.get(name).map_or_default(Value::to_plain_text)
}

fn read_hundredths(value: &Value, path: &str) -> i64 {
    let number = value.path(path).and_then(Value::as_decimal).unwrap_or_default();
    i64::try_from(number * rust_decimal::Decimal::ONE_HUNDRED).expect("it is small")
}

fn list<'v>(posting: &'v Value, name: &str) -> &'v [Value] {
    posting.get(name).and_then(Value::as_list).unwrap_or_default()
}

fn count_goods(lines: &[Value]) -> Balances {
    let mut goods = Balances::new();
    for line in lines.iter().filter(|line| line.get("sku").is_some()) {
        *goods.entry(read_text(line, "sku")).or_default() += read_hundredths(line, "quantity") / 100;
    }
    goods
}

fn sum_rates(lines: &[Value]) -> BTreeMap<String, (i64, i64)> {
    let mut sums: BTreeMap<String, (i64, i64)> = BTreeMap::new();
    for line in lines {
        let (sum, tax) = (sums.entry(read_text(line, "tax_rate")).or_default(), read_hundredths(line, "tax"));
        *sum = (sum.0 + read_hundredths(line, "net") + tax, sum.1 + tax);
    }
    sums
}

/// Returns the reference under which a payment or credit note is booked.
pub(super) fn to_mark(posting: &Value) -> String {
    format!("{} {} {}", read_text(posting, "kind"), read_text(posting, "id"), read_text(posting, "key"))
}

impl Ledger {
    pub(super) fn count_entries(&self) -> usize {
        self.entries.len() + self.moves + self.documents.len()
    }

    fn enter(&mut self, day: &str, lines: Vec<(String, i64)>) {
        assert_eq!(lines.iter().map(|(_, cents)| cents).sum::<i64>(), 0, "{lines:?}");
        self.entries.push((day.to_owned(), lines));
    }

    fn enter_sales(&mut self, day: &str, rates: &BTreeMap<String, (i64, i64)>, sign: i64) {
        let total: i64 = rates.values().map(|(gross, _)| gross).sum();
        self.tax += sign * rates.values().map(|(_, tax)| tax).sum::<i64>();
        let sales = rates.iter().map(|(rate, (gross, _))| (format!("sales {rate}"), -sign * gross));
        self.enter(day, sales.chain([("receivable".to_owned(), sign * total)]).collect());
    }

    fn move_stock(&mut self, goods: &Balances, sign: i64) {
        for (sku, count) in goods.iter().filter(|(_, count)| **count != 0) {
            *self.stock.entry(format!("stock {sku}")).or_default() += sign * count;
            self.moves += 1;
        }
    }

    fn create(
        &mut self,
        is_invoice: bool,
        reference: &str,
        day: &str,
        lines: &[Value],
    ) -> Result<usize, String> {
        let left = sum_rates(lines);
        let (total, tax) = left.values().fold((0, 0), |sum, (gross, tax)| (sum.0 + gross, sum.1 + tax));
        if let Some(known) =
            self.documents.iter().position(|one| (one.is_invoice, &*one.reference) == (is_invoice, reference))
        {
            let is_same = self.documents[known].total == total && !self.documents[known].is_closed;
            return if is_same { Ok(known) } else { Err(format!("{reference} exists, and differs")) };
        }
        assert!(total >= 0 && count_goods(lines).values().all(|count| *count > 0), "{lines:?}");
        if is_invoice {
            self.enter_sales(day, &left, 1);
        }
        let (reference, day, goods) = (reference.to_owned(), day.to_owned(), count_goods(lines));
        let document = Document {
            is_invoice,
            reference,
            day,
            net: total - tax,
            total,
            left,
            open: total,
            goods,
            ..Document::default()
        };
        self.documents.push(document);
        Ok(self.documents.len() - 1)
    }

    /// Books the order as it is placed, with its number as the only reference.
    pub(super) fn book_as_clerk(&mut self, shop: &Shop) {
        let write = |item: &super::shop::Item| {
            let [net, tax] =
                [item.net(), item.tax()].map(|cents| Value::Decimal(rust_decimal::Decimal::new(cents, 2)));
            let members = [
                ("quantity", item.quantity.into()),
                ("tax_rate", item.rate.into()),
                ("net", net),
                ("tax", tax),
            ];
            Value::map(members.into_iter().chain(item.sku.map(|sku| ("sku", sku.into()))))
        };
        let lines: Vec<Value> = shop.items.iter().map(write).collect();
        for is_invoice in [false, true] {
            self.create(is_invoice, "7", &write_day(0), &lines).expect("the ledger is empty");
        }
        self.has_clerk = true;
    }

    pub(super) fn search(&self) -> Json {
        let write = |(id, one): (usize, &Document)| {
            json!({
                "kind": if one.is_invoice { "invoice" } else { "sales_order" }, "id": id.to_string(), "number": format!("D-{id}"),
                "reference": one.reference, "customer_id": "1", "date": one.day, "net": euros(one.net), "total": euros(one.total),
                "cancelled": one.is_closed,
            })
        };
        self.documents.iter().enumerate().map(write).collect()
    }

    /// Carries out a posting, and returns the id of its document. `known` are the marks of the postings that are remembered.
    pub(super) fn post(&mut self, posting: &Value, known: &BTreeSet<String>) -> Result<String, String> {
        let (kind, day, id) =
            (read_text(posting, "kind"), read_text(posting, "date"), read_text(posting, "id"));
        let (lines, cents) = (list(posting, "lines"), read_hundredths(posting, "amount.amount"));
        if kind == "sales_order" || kind == "invoice" {
            return self
                .create(kind == "invoice", &read_text(posting, "reference"), &day, lines)
                .map(|id| id.to_string());
        }
        let place = id.parse().unwrap_or_default();
        if !["payment", "credit", "refund", "rest"].contains(&&*kind) {
            return self.change_order(&kind, place, &count_goods(list(posting, "goods"))).map(|()| id);
        }
        match self.marks.get(&to_mark(posting)) {
            Some(booked) if *booked == cents => return Ok(id),
            Some(_) => return Err(format!("{} exists, and differs", to_mark(posting))),
            None => {}
        }
        let is_credit_of_it =
            |mark: &&String| !mark.starts_with("payment") && mark.split(' ').nth(1) == Some(&id);
        if kind != "payment" && self.marks.keys().filter(is_credit_of_it).any(|mark| !known.contains(mark)) {
            return Err("the invoice has a credit note that may be for the same".to_owned());
        }
        match &*kind {
            "payment" => self.pay(&day, cents)?,
            "refund" => self.refund(place, &day, cents, lines)?,
            "rest" => self.credit(place, &day, self.documents[place].open.max(0), &[])?,
            _ => self.credit(place, &day, cents, lines)?,
        }
        self.marks.insert(to_mark(posting), cents);
        Ok(id)
    }

    fn change_order(&mut self, kind: &str, place: usize, goods: &Balances) -> Result<(), String> {
        let order = &mut self.documents[place];
        match kind {
            "delivery" | "part_delivery" if order.is_closed => {
                return Err("the sales order is closed".to_owned());
            }
            "delivery" | "part_delivery" => {
                order.is_delivered |= kind == "delivery";
                let wanted = if kind == "delivery" { &order.goods } else { goods };
                let more = wanted
                    .iter()
                    .map(|(sku, all)| (sku.clone(), (all - order.delivered.get(sku).unwrap_or(&0)).max(0)));
                let more: Balances = more.collect();
                for (sku, count) in &more {
                    *order.delivered.entry(sku.clone()).or_default() += count;
                    assert!(order.delivered[sku] <= order.goods[sku]);
                }
                self.move_stock(&more, -1);
            }
            "closing" if order.is_delivered || !order.delivered.is_empty() => {
                return Err("the sales order is delivered".to_owned());
            }
            "closing" => order.is_closed = true,
            "reduction" if goods.iter().any(|(sku, left)| order.delivered.get(sku) > Some(left)) => {
                return Err("the sales order is delivered".to_owned());
            }
            "reduction" => order.goods.extend(goods.clone()),
            "part_return" => {
                let more = goods
                    .iter()
                    .map(|(sku, all)| (sku.clone(), (all - order.returned.get(sku).unwrap_or(&0)).max(0)));
                let more: Balances = more.collect();
                for (sku, count) in &more {
                    *order.returned.entry(sku.clone()).or_default() += count;
                }
                if order.returned.iter().any(|(sku, count)| Some(count) > order.delivered.get(sku)) {
                    return Err("more comes back than has left".to_owned());
                }
                self.move_stock(&more, 1);
            }
            _ => panic!("{kind} is unknown"),
        }
        Ok(())
    }

    fn pay(&mut self, day: &str, cents: i64) -> Result<(), String> {
        let mut rest = cents;
        for invoice in self.documents.iter_mut().filter(|one| one.is_invoice) {
            let taken = rest.min(invoice.open.max(0));
            (invoice.open, invoice.paid, rest) = (invoice.open - taken, invoice.paid + taken, rest - taken);
        }
        self.enter(day, vec![("clearing".to_owned(), cents), ("receivable".to_owned(), -cents)]);
        if rest == 0 { Ok(()) } else { Err(format!("{rest} cents are overpaid")) }
    }

    fn credit(&mut self, place: usize, day: &str, cents: i64, parts: &[Value]) -> Result<(), String> {
        let invoice = &mut self.documents[place];
        let is_all = cents == invoice.left.values().map(|(gross, _)| gross).sum::<i64>();
        let rates = if is_all && parts.is_empty() { invoice.left.clone() } else { sum_rates(parts) };
        if rates.values().map(|(gross, _)| gross).sum::<i64>() != cents {
            return Err("the tax rates of a credit note are not known".to_owned());
        }
        for (rate, (gross, tax)) in &rates {
            let left = invoice
                .left
                .get_mut(rate)
                .filter(|left| left.0 >= *gross)
                .ok_or("too little is left at a rate")?;
            *left = (left.0 - gross, left.1 - tax);
        }
        invoice.open -= cents;
        self.enter_sales(day, &rates, -1);
        Ok(())
    }

    fn refund(&mut self, place: usize, day: &str, cents: i64, parts: &[Value]) -> Result<(), String> {
        let owed = (-self.documents[place].open).clamp(0, cents);
        if self.documents[place].paid < cents {
            return Err("more goes back than was paid".to_owned());
        }
        if owed < cents {
            self.credit(place, day, cents - owed, if owed == 0 { parts } else { &[] })?;
        }
        let invoice = &mut self.documents[place];
        (invoice.open, invoice.paid) = (invoice.open + cents, invoice.paid - cents);
        self.enter(day, vec![("clearing".to_owned(), -cents), ("receivable".to_owned(), cents)]);
        Ok(())
    }

    fn list_days(&self, account: &str) -> Vec<(&str, i64)> {
        let lines = self.entries.iter().flat_map(|(day, lines)| lines.iter().map(move |line| (&**day, line)));
        lines.filter(|(_, line)| line.0 == account && line.1 > 0).map(|(day, line)| (day, line.1)).collect()
    }

    /// Also when a person is asked, no money is invented, and no order has a second invoice without an edit.
    pub(super) fn check_nothing_is_doubled(&self, shop: &Shop) -> Result<(), String> {
        let paid: Vec<(String, i64)> =
            shop.payments.iter().map(|(day, cents)| (write_day(*day), *cents)).collect();
        let booked = self.list_days("clearing");
        if booked.len() > paid.len()
            || booked.iter().zip(&paid).any(|(one, other)| *one != (&*other.0, other.1))
        {
            return Err(format!("{booked:?} are booked for the payments {paid:?}"));
        }
        let invoices = self.documents.iter().filter(|one| one.is_invoice).count();
        if invoices > 1 + shop.edition as usize + shop.shipments.as_ref().map_or(0, Vec::len) {
            Err(format!("there are {invoices} invoices"))
        } else {
            Ok(())
        }
    }

    pub(super) fn compare(&self, shop: &Shop) -> Result<(), String> {
        self.check_nothing_is_doubled(shop)?;
        let billed = shop.payments.iter().map(|(day, _)| *day).chain(shop.first_shipped).min().map(write_day);
        let first = self.documents.iter().find(|one| one.is_invoice).map(|one| one.day.clone());
        if !self.has_clerk && first != billed {
            return Err(format!("the first invoice is of {first:?}, not {billed:?}"));
        }
        let mut balances = self.stock.clone();
        for (account, cents) in self.entries.iter().flat_map(|(_, lines)| lines) {
            *balances.entry(account.clone()).or_default() += cents;
        }
        balances.retain(|_, sum| *sum != 0);
        let wanted = shop.list_balances(first.is_some());
        // A line that is set off in part has its tax rounded once more.
        let tax_error = self.tax - if first.is_some() { shop.sum_tax() } else { 0 };
        if balances != wanted || tax_error.abs() > i64::from(shop.has_mixed_changes()) * 2 {
            return Err(format!(
                "the ledger has {balances:?}, the shop {wanted:?}; the tax is {tax_error} cents off"
            ));
        }
        let waiting = self
            .documents
            .iter()
            .filter(|one| !one.is_invoice && !one.is_closed)
            .filter(|one| one.goods.iter().any(|(sku, count)| count > one.delivered.get(sku).unwrap_or(&0)))
            .count();
        if shop.cancelled.is_some() && waiting > 0 {
            Err("a sales order still reserves stock".to_owned())
        } else {
            Ok(())
        }
    }
}
