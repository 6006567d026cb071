//! A shop with one order. It keeps its own account of what the books must show.

use std::collections::BTreeMap;

use rand::RngExt as _;
use rand::rngs::StdRng;
use serde_json::{Value as Json, json};

use crate::company::euros;

/// Each SKU with its tax rate and its net price in cents.
const CATALOG: [(&str, i64, i64); 5] =
    [("MUG", 19, 1_005), ("LAMP", 19, 4_999), ("CUP", 19, 333), ("BOOK", 7, 1_861), ("TEA", 7, 450)];

/// Debits less credits by account, and quantities by `stock SKU`.
pub(super) type Balances = BTreeMap<String, i64>;

#[derive(Debug, Clone)]
pub(super) struct Item {
    pub(super) sku: Option<&'static str>,
    pub(super) rate: i64,
    pub(super) quantity: i64,
    price: i64,
}

impl Item {
    pub(super) fn net(&self) -> i64 {
        self.price * self.quantity
    }

    pub(super) fn tax(&self) -> i64 {
        (self.price * self.rate + 50) / 100 * self.quantity
    }

    fn write(&self) -> Json {
        json!({"sku": self.sku, "quantity": self.quantity, "net": euros(self.net()), "tax": euros(self.tax()), "tax_rate": self.rate})
    }
}

fn add_up(items: &[Item]) -> i64 {
    items.iter().map(|item| item.net() + item.tax()).sum()
}

pub(super) fn write_day(day: i64) -> String {
    jiff::civil::date(2026, 11, 20).saturating_add(jiff::Span::new().days(day)).to_string()
}

#[derive(Debug, Default)]
pub(super) struct Shop {
    pub(super) day: i64,
    pub(super) items: Vec<Item>,
    /// The items less those that are refunded.
    kept: Vec<Item>,
    pub(super) edition: u32,
    pub(super) payments: Vec<(i64, i64)>,
    refunds: Vec<Json>,
    refunded: i64,
    withdrawn: Vec<Json>,
    pub(super) first_shipped: Option<i64>,
    shipped: Option<i64>,
    /// `None` if it ships only whole orders, and does not name their goods.
    pub(super) shipments: Option<Vec<Json>>,
    pub(super) cancelled: Option<i64>,
    /// The goods that have left and are not back.
    out: Balances,
    waiting: Balances,
    /// It reports its total as the amount of its one payment.
    is_total_the_payment: bool,
    /// A later change would hide this one, which nobody could then book.
    pub(super) is_unseen_news_unsafe: bool,
    additions: u32,
    reductions: u32,
}

impl Shop {
    pub(super) fn open(chance: &mut StdRng) -> Self {
        let mut shop = Self { is_total_the_payment: chance.random_bool(0.2), ..Self::default() };
        shop.shipments = chance.random_bool(0.5).then(Vec::new);
        (0..chance.random_range(1..4)).for_each(|_| shop.add_goods(chance));
        shop.add(&Item { sku: None, rate: 19, quantity: 1, price: 490 });
        shop
    }

    /// Returns true if something was both added and taken off, so that a credit may fit no single invoice.
    pub(super) fn has_mixed_changes(&self) -> bool {
        self.additions > 0 && self.reductions > 0
    }

    fn add(&mut self, item: &Item) {
        if let Some(sku) = item.sku {
            *self.waiting.entry(sku.to_owned()).or_default() += item.quantity;
            self.shipped = None;
        }
        for items in [&mut self.items, &mut self.kept] {
            match items.iter_mut().find(|known| known.sku.is_some() && known.sku == item.sku) {
                Some(known) => known.quantity += item.quantity,
                None => items.push(item.clone()),
            }
        }
    }

    fn add_goods(&mut self, chance: &mut StdRng) {
        let (sku, rate, price) = CATALOG[chance.random_range(0..CATALOG.len())];
        self.add(&Item { sku: Some(sku), rate, quantity: chance.random_range(1..4), price });
    }

    /// Takes some pieces of one product off what the customer keeps.
    fn take(&mut self, chance: &mut StdRng) -> Option<Item> {
        let place = chance.random_range(0..self.kept.len());
        let item = Some(&mut self.kept[place]).filter(|item| item.sku.is_some() && item.quantity > 0)?;
        let quantity = chance.random_range(1..=item.quantity);
        item.quantity -= quantity;
        self.reductions += 1;
        Some(Item { quantity, ..item.clone() })
    }

    fn remove_goods(&mut self, chance: &mut StdRng) {
        if let Some(item) = self.take(chance) {
            *self.waiting.entry(item.sku.unwrap_or_default().to_owned()).or_default() -= item.quantity;
            self.items.clone_from(&self.kept);
        }
    }

    fn sum_paid(&self) -> i64 {
        self.payments.iter().map(|(_, cents)| cents).sum::<i64>() - self.refunded
    }

    fn refund(&mut self, cents: i64, items: &[Item]) {
        let parts: Vec<Json> = items.iter().filter(|item| item.quantity > 0).map(Item::write).collect();
        let goods: Vec<&Json> = parts.iter().filter(|part| !part["sku"].is_null()).collect();
        let id = format!("re_{}", self.refunds.len());
        self.refunds.push(json!({"id": id, "date": write_day(self.day), "amount": euros(cents), "parts": parts, "goods": goods}));
        self.refunded += cents;
    }

    fn refund_goods(&mut self, chance: &mut StdRng) {
        let Some(item) = self.take(chance) else { return };
        let sku = item.sku.unwrap_or_default();
        let fate = if self.shipped.is_none() {
            "unsent"
        } else {
            ["returned", "kept", "unknown"][chance.random_range(0..3)]
        };
        let stock = if fate == "unsent" { &mut self.waiting } else { &mut self.out };
        // A person who is asked says that the goods are back.
        *stock.entry(sku.to_owned()).or_default() -= if fate == "kept" { 0 } else { item.quantity };
        self.withdrawn
            .push(json!({"sku": sku, "quantity": item.quantity, "date": write_day(self.day), "fate": fate}));
        self.refund(item.net() + item.tax(), &[item]);
    }

    fn cancel(&mut self) {
        let kept = std::mem::take(&mut self.kept);
        if self.sum_paid() > 0 {
            self.refund(self.sum_paid(), &kept);
        }
        for item in kept.iter().filter(|item| item.sku.is_some() && self.shipped.is_some()) {
            *self.out.entry(item.sku.unwrap_or_default().to_owned()).or_default() -= item.quantity;
        }
        if self.shipped.is_none() {
            self.out.clear();
        }
        self.cancelled = Some(self.day);
        self.reductions += 1;
    }

    fn ship(&mut self, chance: &mut StdRng) {
        let (is_part, mut goods) = (self.shipments.is_some() && chance.random_bool(0.6), Vec::new());
        for (sku, waiting) in &mut self.waiting {
            let count = if is_part { chance.random_range(0..=*waiting) } else { *waiting };
            *waiting -= count;
            *self.out.entry(sku.clone()).or_default() += count;
            goods.extend((count > 0).then(|| json!({"sku": sku, "quantity": count})));
        }
        self.shipped = self.waiting.values().all(|count| *count == 0).then_some(self.day);
        if self.shipped.is_some() || !goods.is_empty() {
            self.first_shipped.get_or_insert(self.day);
            self.shipments
                .iter_mut()
                .for_each(|all| all.push(json!({"date": write_day(self.day), "goods": goods})));
            self.is_unseen_news_unsafe = true;
        }
    }

    /// Returns what the customer keeps. Of an order that is not paid and has left in part, it is only what has left.
    fn list_invoiced(&self) -> Vec<Item> {
        let is_part = self.shipments.is_some() && self.payments.is_empty();
        let count_waiting =
            |item: &Item| item.sku.and_then(|sku| self.waiting.get(sku)).filter(|_| is_part).copied();
        self.kept
            .iter()
            .map(|item| Item { quantity: item.quantity - count_waiting(item).unwrap_or(0), ..item.clone() })
            .collect()
    }

    /// Lets some days pass, and does one thing that is possible.
    pub(super) fn act(&mut self, chance: &mut StdRng) {
        self.day += chance.random_range(0..6);
        let due = add_up(&self.kept) - self.sum_paid();
        let is_half_shipped = self.first_shipped.is_some() && self.shipped.is_none();
        let may_remove = self.first_shipped.is_none() && self.refunds.is_empty();
        let may_cancel = !is_half_shipped || self.shipments.is_some() && self.refunds.is_empty();
        let edition = self.edition;
        match chance.random_range(0..12) {
            _ if self.cancelled.is_some() => {}
            _ if due < 0 => self.refund(-due, &[]),
            0..=2 if due > 0 && (self.payments.is_empty() || !self.is_total_the_payment) => {
                self.payments.push((self.day, due));
                self.is_unseen_news_unsafe = true;
            }
            3 | 4 if self.shipped.is_none() => self.ship(chance),
            5 => {
                (self.edition, self.additions, ()) =
                    (edition + 1, self.additions + 1, self.add_goods(chance));
            }
            6 if may_remove => (self.edition, ()) = (edition + 1, self.remove_goods(chance)),
            7 if may_remove => {
                self.remove_goods(chance);
                self.add_goods(chance);
                (self.edition, self.additions) = (edition + 1, self.additions + 1);
            }
            8 => {
                self.add(&Item { sku: None, rate: 19, quantity: 1, price: chance.random_range(1..900) });
                (self.edition, self.additions) = (edition + 1, self.additions + 1);
            }
            9 | 10 if due == 0 && !is_half_shipped => self.refund_goods(chance),
            11 if (due == 0 || self.payments.is_empty()) && may_cancel => self.cancel(),
            _ => {}
        }
    }

    /// Returns the order, without the lines that an edit has emptied.
    pub(super) fn write_order(&self) -> Json {
        let lines: Vec<Json> = self.items.iter().filter(|item| item.quantity > 0).map(Item::write).collect();
        let tax = euros(self.items.iter().map(Item::tax).sum());
        json!({"number": "7", "date": write_day(0), "lines": lines, "tax": tax, "total": euros(add_up(&self.items))})
    }

    pub(super) fn write_facts(&self) -> Json {
        let write_payment = |(place, (day, cents)): (usize, &(i64, i64))| {
            let cents = if self.is_total_the_payment { add_up(&self.items) } else { *cents };
            json!({"id": format!("pi_{place}"), "date": write_day(*day), "amount": euros(cents), "assumed": self.is_total_the_payment})
        };
        json!({
            "reference": "shop-7", "edition": self.edition.to_string(), "order": self.write_order(), "changed_on": write_day(self.day),
            "shipped_on": self.shipped.map(write_day), "cancelled_on": self.cancelled.map(write_day), "refunds": self.refunds,
            "payments": self.payments.iter().enumerate().map(write_payment).collect::<Vec<_>>(), "withdrawn": self.withdrawn,
            "shipments": self.shipments,
        })
    }

    /// Returns what the accounts must show, if the order is invoiced.
    pub(super) fn list_balances(&self, is_invoiced: bool) -> Balances {
        let mut balances: Balances =
            self.out.iter().map(|(sku, count)| (format!("stock {sku}"), -count)).collect();
        for item in self.list_invoiced().iter().filter(|_| is_invoiced) {
            *balances.entry(format!("sales {}", item.rate)).or_default() -= item.net() + item.tax();
            *balances.entry("receivable".to_owned()).or_default() += item.net() + item.tax();
        }
        *balances.entry("receivable".to_owned()).or_default() -= self.sum_paid();
        balances.insert("clearing".to_owned(), self.sum_paid());
        balances.retain(|_, sum| *sum != 0);
        balances
    }

    pub(super) fn sum_tax(&self) -> i64 {
        self.list_invoiced().iter().map(Item::tax).sum()
    }
}
