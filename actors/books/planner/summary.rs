//! Turns the postings of a sale into its share of the daily summaries: amounts by tax rate and account, and money by payment.

use rust_decimal::Decimal;
use syncline_model::value::Value;

use super::books::{PostingKind, SaleBooks, SalePosting};
use super::check_edition;
use super::convert::{read_books, read_sale, to_text};
use super::lines::{GroupSums, LineGroup, LineKind, NetAndTax, SaleLine, add_up, sum_groups};
use super::sale::{SaleFacts, SalePayment, SaleRefund};
use crate::record::to_map;

/// The share of one posting in the summary of its day.
#[derive(Default)]
struct SummaryShare<'s> {
    sales: Vec<SaleLine>,
    /// The amounts are positive.
    credits: Vec<SaleLine>,
    /// Negative if the money went back.
    money: Vec<(&'s SalePayment, Decimal)>,
}

/// A sale after some of its postings.
struct SaleBalance<'s> {
    sale: &'s SaleFacts,
    /// Invoiced, and not credited.
    left: GroupSums,
    /// Each payment, less what has gone back of it.
    held: Vec<(&'s SalePayment, Decimal)>,
}

/// Returns what each of the `new` postings adds to the summary of its day under edition 1, after those in `books`.
/// `config/packages/order-to-cash/types/summary.yaml` has the shape.
///
/// # Errors
/// The member that cannot be read, or that a refund is larger than what is paid.
pub fn summarize_sale(facts: &Value, books: &Value, new: &Value) -> Result<Value, String> {
    read_sale(facts)?.summarize(1, &read_books(books)?, &read_books(new)?.0).map(Value::from)
}

impl SaleFacts {
    /// Returns the shares of the `new` postings, in the form in which the summaries get them.
    ///
    /// # Errors
    /// The edition is unknown, or a refund is larger than what is paid.
    pub fn summarize(
        &self,
        edition: u32,
        books: &SaleBooks,
        new: &[SalePosting],
    ) -> Result<Vec<Value>, String> {
        check_edition(edition)?;
        let mut balance = SaleBalance { sale: self, left: GroupSums::new(), held: Vec::new() };
        for posting in &books.0 {
            balance.add(posting);
        }
        let mut shares = Vec::new();
        for posting in new {
            let share = balance.add(posting);
            let moved: Decimal = share.money.iter().map(|(_, amount)| amount).sum();
            if posting.kind == PostingKind::Refund && moved != -posting.amount.amount {
                return Err(format!("a refund of {} is more than the shop has taken", posting.amount));
            }
            if !(share.sales.is_empty() && share.credits.is_empty() && share.money.is_empty()) {
                shares.push(write_share(&share, posting, self));
            }
        }
        Ok(shares)
    }
}

impl<'s> SaleBalance<'s> {
    /// Returns what the customer owes; negative if they are owed money.
    fn find_open(&self) -> Decimal {
        let paid: Decimal = self.held.iter().map(|(_, amount)| amount).sum();
        self.left.values().map(|amount| amount.gross()).sum::<Decimal>() - paid
    }

    fn add(&mut self, posting: &SalePosting) -> SummaryShare<'s> {
        let (mut share, amount) = (SummaryShare::default(), posting.amount.amount);
        match posting.kind {
            PostingKind::Invoice => share.sales = add_up_groups(&posting.lines),
            PostingKind::Credit => share.credits = add_up_groups(&posting.lines),
            PostingKind::Rest => share.credits = self.spread(self.find_open(), |_| true),
            PostingKind::Payment => {
                let payment = self.sale.payments.iter().find(|one| one.id == posting.fact);
                share.money.extend(payment.map(|payment| (payment, amount)));
                self.held.extend(&share.money);
            }
            PostingKind::Refund => {
                // An amount that an edit has credited is only paid back.
                share.credits = self.credit(posting, amount + self.find_open().min(Decimal::ZERO));
                share.money =
                    self.pay_back(self.sale.refunds.iter().find(|one| one.id == posting.fact), amount);
            }
            _ => {}
        }
        let changes: Vec<SaleLine> =
            share.sales.iter().cloned().chain(share.credits.iter().map(SaleLine::negate)).collect();
        for (group, change) in sum_groups(&changes) {
            let left = self.left.entry(group).or_default();
            *left = *left + change;
        }
        share
    }

    /// Returns the lines that credit `amount` of a refund: at the shop's own rates if it states them, and else in proportion.
    fn credit(&self, refund: &SalePosting, amount: Decimal) -> Vec<SaleLine> {
        if add_up(&refund.lines).gross() != amount {
            return self.spread(amount, |_| true);
        }
        let place = |part: &SaleLine| {
            let of_rate = || self.left.iter().filter(|(group, _)| group.rate == part.group.rate);
            let left_of =
                |kind| of_rate().find(|(group, _)| group.kind == kind).map(|(_, left)| left.gross());
            let gross = part.amount.gross();
            let is_goods =
                !refund.goods.is_empty() && left_of(LineKind::Sales).is_some_and(|left| left >= gross);
            let whole = of_rate().find(|(_, left)| left.gross() == gross).map(|(group, _)| group.kind);
            let kind = if is_goods { Some(LineKind::Sales) } else { whole };
            let is_meant = |group: &LineGroup| {
                group.rate == part.group.rate && kind.is_none_or(|kind| group.kind == kind)
            };
            let lines = self.divide(part.amount, is_meant);
            if lines.is_empty() { vec![SaleLine::of_amount(part.group, part.amount)] } else { lines }
        };
        refund.lines.iter().flat_map(place).collect()
    }

    /// Takes an amount with tax from the groups, each with its own share of tax.
    fn spread(&self, amount: Decimal, is_meant: impl Fn(&LineGroup) -> bool) -> Vec<SaleLine> {
        let shares = self.divide(NetAndTax { net: amount.max(Decimal::ZERO), tax: Decimal::ZERO }, is_meant);
        let with_tax = |line: SaleLine| {
            let left = self.left[&line.group];
            SaleLine::of_amount(line.group, left.share(line.amount.gross(), left.gross(), &self.sale.total))
        };
        shares.into_iter().map(with_tax).collect()
    }

    /// Divides an amount among the groups in proportion to what is left of them. The parts add up to it exactly.
    fn divide(&self, mut rest: NetAndTax, is_meant: impl Fn(&LineGroup) -> bool) -> Vec<SaleLine> {
        let groups =
            || self.left.iter().filter(|(group, left)| is_meant(group) && left.gross() > Decimal::ZERO);
        let (mut whole, mut lines) = (groups().map(|(_, left)| left.gross()).sum::<Decimal>(), Vec::new());
        for (group, left) in groups() {
            let part = rest.share(left.gross(), whole, &self.sale.total);
            (rest, whole) = (rest + -part, whole - left.gross());
            lines.extend((part != NetAndTax::default()).then(|| SaleLine::of_amount(*group, part)));
        }
        lines
    }

    /// Takes money from the payment that the refund names, else from one of its amount, and then from the newest.
    fn pay_back(&mut self, refund: Option<&SaleRefund>, amount: Decimal) -> Vec<(&'s SalePayment, Decimal)> {
        let mut order: Vec<&mut (&SalePayment, Decimal)> = self.held.iter_mut().rev().collect();
        order.sort_by_key(|(payment, held)| {
            (refund.is_none_or(|refund| refund.payment != payment.id), *held != amount)
        });
        let (mut rest, mut taken) = (amount, Vec::new());
        for (payment, held) in order {
            let part = rest.min(*held);
            if part > Decimal::ZERO {
                (*held, rest) = (*held - part, rest - part);
                taken.push((*payment, -part));
            }
        }
        taken
    }
}

fn add_up_groups(lines: &[SaleLine]) -> Vec<SaleLine> {
    sum_groups(lines).into_iter().map(|(group, amount)| SaleLine::of_amount(group, amount)).collect()
}

fn write_share(share: &SummaryShare<'_>, posting: &SalePosting, sale: &SaleFacts) -> Value {
    let write_money = |(payment, amount): &(&SalePayment, Decimal)| {
        to_map([
            ("payment", to_text(&payment.id)),
            ("provider", to_text(&payment.provider)),
            ("gift_card", payment.is_gift_card.then_some(true.into())),
            ("amount", Some(sale.to_money(*amount).round().into())),
        ])
    };
    Value::map([
        ("date", posting.day.to_string().into()),
        ("sales", Value::list(share.sales.iter().map(SaleLine::write))),
        ("credits", Value::list(share.credits.iter().map(SaleLine::write))),
        ("money", Value::list(share.money.iter().map(write_money))),
    ])
}
