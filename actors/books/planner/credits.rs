//! Divides a credit among the invoices of a sale.

use std::collections::BTreeMap;

use rust_decimal::Decimal;

use super::SalePlanner;
use super::books::{PostingKind, SalePosting};
use super::lines::{SaleLine, count_goods};

/// An invoice, with what our postings have left of it.
struct InvoiceBalance<'b> {
    invoice: &'b SalePosting,
    /// The amount that can still be credited.
    left: Decimal,
    /// The same by tax rate. A credit without known rates lowers only `left`.
    left_by_rate: BTreeMap<Option<Decimal>, Decimal>,
    /// The shop's payments, less its refunds. The excess over `left` is owed to the customer.
    paid: Decimal,
}

impl InvoiceBalance<'_> {
    fn find_owed(&self) -> Decimal {
        (self.paid - self.left).max(Decimal::ZERO)
    }

    fn find_open(&self) -> Decimal {
        (self.left - self.paid).max(Decimal::ZERO)
    }

    fn credit(&mut self, posting: &SalePosting, is_paid_back: bool) {
        let owed = if is_paid_back { self.find_owed().min(posting.amount.amount) } else { Decimal::ZERO };
        self.left -= posting.amount.amount - owed;
        if is_paid_back {
            self.paid = (self.paid - posting.amount.amount).max(Decimal::ZERO);
        }
        for line in posting.lines.iter().filter(|_| owed.is_zero()) {
            *self.left_by_rate.entry(line.group.rate).or_default() -= line.amount.gross();
        }
    }
}

impl<'p> SalePlanner<'p> {
    /// Replays our postings. A payment goes to the invoices in their order.
    fn list_balances(self) -> Vec<InvoiceBalance<'p>> {
        let mut balances: Vec<InvoiceBalance<'p>> = Vec::new();
        for posting in &self.books.0 {
            match posting.kind {
                PostingKind::Invoice => {
                    let mut left_by_rate = BTreeMap::new();
                    for line in &posting.lines {
                        *left_by_rate.entry(line.group.rate).or_default() += line.amount.gross();
                    }
                    let left = posting.amount.amount;
                    balances.push(InvoiceBalance {
                        invoice: posting,
                        left,
                        left_by_rate,
                        paid: Decimal::ZERO,
                    });
                }
                PostingKind::Payment => {
                    let mut rest = posting.amount.amount.max(Decimal::ZERO);
                    for balance in &mut balances {
                        let taken = rest.min(balance.find_open());
                        (balance.paid, rest) = (balance.paid + taken, rest - taken);
                    }
                }
                PostingKind::Credit | PostingKind::Refund => {
                    let is_by_bank =
                        self.sale.refunds.iter().any(|one| one.id == posting.fact && one.is_by_bank);
                    if let Some(balance) =
                        balances.iter_mut().find(|balance| balance.invoice.id == posting.id)
                    {
                        balance.credit(posting, posting.kind == PostingKind::Refund && !is_by_bank);
                    }
                }
                _ => {}
            }
        }
        balances
    }

    /// Returns true if a credit note is still to be paid back.
    pub(super) fn owes_money(self) -> bool {
        self.list_balances().iter().any(|balance| !balance.find_owed().is_zero())
    }

    /// Divides a credit among the invoices: a refund first among those that owe money, and any other first among those that are open.
    /// Then come those that existed on its day, so that it meets the same ones after a restore; those with its goods; and the newest.
    ///
    /// Returns `None` if they have too little left at its rates or of the money that it pays back, and if one would then owe money while
    /// another is open.
    pub(super) fn divide_credit(self, credit: &SalePosting, is_paid_back: bool) -> Option<Vec<SalePosting>> {
        let find_claim =
            |one: &InvoiceBalance<'_>| if is_paid_back { one.find_owed() } else { one.find_open() };
        let (skus, mut balances) = (count_goods(&credit.goods), self.list_balances());
        balances.reverse();
        balances.sort_by_key(|one| {
            let has_goods = one.invoice.lines.iter().any(|line| skus.contains_key(&line.sku));
            (find_claim(one).is_zero(), one.invoice.day > credit.day, !has_goods)
        });
        let mut later_claims: Decimal = balances.iter().map(find_claim).sum();
        // Money that is owed has its credit note, so the refund's own rates no longer say what is still to be credited.
        let has_parts = !credit.lines.is_empty() && (!is_paid_back || later_claims.is_zero());
        let (mut parts, mut goods) = (credit.lines.clone(), credit.goods.clone());
        let (mut rest, mut shares) = (credit.amount.amount, Vec::new());
        for balance in &mut balances {
            later_claims -= find_claim(balance);
            let most = rest.min(if is_paid_back { balance.paid } else { balance.left });
            let room = (rest - later_claims).max(find_claim(balance)).min(most);
            let day = credit.day.max(balance.invoice.day);
            let share = SalePosting { day, goods: Vec::new(), ..credit.clone().concerning(balance.invoice) };
            let share = if has_parts {
                share.with_lines(self.take_parts(&mut parts, balance, room))
            } else {
                SalePosting { amount: self.sale.to_money(room), lines: Vec::new(), ..share }
            };
            if share.amount.amount > Decimal::ZERO {
                rest -= share.amount.amount;
                balance.credit(&share, is_paid_back);
                shares.push(SalePosting { goods: std::mem::take(&mut goods), ..share });
            }
        }
        let is_crossed = balances.iter().any(|one| !one.find_owed().is_zero())
            && balances.iter().any(|one| !one.find_open().is_zero());
        (rest.is_zero() && !is_crossed).then_some(shares)
    }

    /// Takes as much of `parts` as an invoice has left at their rates, up to `room`.
    fn take_parts(
        self,
        parts: &mut [SaleLine],
        balance: &InvoiceBalance<'_>,
        mut room: Decimal,
    ) -> Vec<SaleLine> {
        let (mut taken, mut left_by_rate) = (Vec::new(), balance.left_by_rate.clone());
        for part in parts {
            let (left, whole) = (left_by_rate.entry(part.group.rate).or_default(), part.amount.gross());
            let gross = whole.min(room).min(*left);
            if gross > Decimal::ZERO {
                let amount = part.amount.share(gross, whole, &self.sale.total);
                (part.amount, *left, room) = (part.amount + -amount, *left - gross, room - gross);
                taken.push(SaleLine { amount, ..part.clone() });
            }
        }
        taken
    }
}
