//! Divides a credit among the invoices of a sale.

use std::collections::BTreeMap;

use rust_decimal::Decimal;

use super::SalePlanner;
use super::books::{PostingKind, SalePosting};
use super::difference::take_goods;
use super::lines::{GoodsCount, SaleLine, count_goods, intersect, subtract, sum_groups};

/// Amounts with tax, by their rates.
type RateSums = BTreeMap<Option<Decimal>, Decimal>;

/// An invoice, with what our postings have left of it.
#[derive(Clone)]
struct InvoiceBalance<'b> {
    invoice: &'b SalePosting,
    /// The amount that can still be credited.
    left: Decimal,
    /// The same by tax rate. A credit without known rates lowers only `left`.
    left_by_rate: RateSums,
    /// The shop's payments, less its refunds. The excess over `left` is owed to the customer.
    paid: Decimal,
    /// The goods that no credit note has taken.
    goods: GoodsCount,
}

impl InvoiceBalance<'_> {
    fn find_owed(&self) -> Decimal {
        (self.paid - self.left).max(Decimal::ZERO)
    }

    fn find_open(&self) -> Decimal {
        (self.left - self.paid).max(Decimal::ZERO)
    }

    fn find_claim(&self, is_paid_back: bool) -> Decimal {
        if is_paid_back { self.find_owed() } else { self.find_open() }
    }

    /// Returns the most that a credit can take.
    fn find_room(&self, is_paid_back: bool) -> Decimal {
        if is_paid_back { self.paid } else { self.left }
    }

    /// Returns a share of a `credit` for this invoice, still with all its lines.
    fn draft_share(&self, credit: &SalePosting) -> SalePosting {
        let day = credit.day.max(self.invoice.day);
        SalePosting { day, goods: Vec::new(), ..credit.clone().concerning(self.invoice) }
    }

    fn credit(&mut self, posting: &SalePosting, is_paid_back: bool) {
        let owed = if is_paid_back { self.find_owed().min(posting.amount.amount) } else { Decimal::ZERO };
        self.goods = subtract(&self.goods, &count_goods(&posting.goods));
        self.left -= posting.amount.amount - owed;
        if is_paid_back {
            self.paid = (self.paid - posting.amount.amount).max(Decimal::ZERO);
        }
        if owed.is_zero() {
            for (rate, gross) in sum_rates(&posting.lines) {
                *self.left_by_rate.entry(rate).or_default() -= gross;
            }
        }
    }
}

fn has_owed(balances: &[InvoiceBalance<'_>]) -> bool {
    balances.iter().any(|one| !one.find_owed().is_zero())
}

/// Returns true if one invoice owes money while another is open.
fn is_crossed(balances: &[InvoiceBalance<'_>]) -> bool {
    has_owed(balances) && balances.iter().any(|one| !one.find_open().is_zero())
}

fn sum_rates<'l>(lines: impl IntoIterator<Item = &'l SaleLine>) -> RateSums {
    let mut sums = RateSums::new();
    for line in lines {
        *sums.entry(line.group.rate).or_default() += line.amount.gross();
    }
    sums
}

impl<'p> SalePlanner<'p> {
    /// Replays our postings. A payment goes to the invoices in their order.
    fn list_balances(self) -> Vec<InvoiceBalance<'p>> {
        let mut balances: Vec<InvoiceBalance<'p>> = Vec::new();
        for posting in &self.books.0 {
            match posting.kind {
                PostingKind::Invoice => {
                    balances.push(InvoiceBalance {
                        invoice: posting,
                        left: posting.amount.amount,
                        left_by_rate: sum_rates(&posting.lines),
                        paid: Decimal::ZERO,
                        goods: count_goods(&posting.lines),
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
        has_owed(&self.list_balances())
    }

    /// Returns the invoices in the order in which a credit goes to them: a refund first to those that owe money, and any other first to
    /// those that are open. Then come those that existed on its day, so that it meets the same ones after a restore; those with its goods;
    /// and the newest.
    fn rank_balances(self, credit: &SalePosting, is_paid_back: bool) -> Vec<InvoiceBalance<'p>> {
        let (skus, mut balances) = (count_goods(&credit.goods), self.list_balances());
        balances.reverse();
        balances.sort_by_key(|one| {
            let has_goods = one.invoice.lines.iter().any(|line| skus.contains_key(&line.sku));
            (one.find_claim(is_paid_back).is_zero(), one.invoice.day > credit.day, !has_goods)
        });
        balances
    }

    /// Divides a credit among the invoices. Returns `None` if they have too little left at its rates or of the money that it pays back,
    /// and if one would then owe money while another is open.
    pub(super) fn divide_credit(self, credit: &SalePosting, is_paid_back: bool) -> Option<Vec<SalePosting>> {
        let balances = self.rank_balances(credit, is_paid_back);
        let shares = self.divide_by_claims(balances.clone(), credit, is_paid_back);
        let has_goods = |share: &SalePosting| {
            let wanted = count_goods(&share.goods);
            balances.iter().any(|one| one.invoice.id == share.id && subtract(&wanted, &one.goods).is_empty())
        };
        if self.edition == 1 || matches!(shares.as_deref(), Some([only]) if has_goods(only)) {
            return shares;
        }
        self.divide_by_goods(balances, credit, is_paid_back).or(shares)
    }

    /// Gives each invoice as much as it owes or has open. The first gets all goods.
    fn divide_by_claims(
        self,
        mut balances: Vec<InvoiceBalance<'p>>,
        credit: &SalePosting,
        is_paid_back: bool,
    ) -> Option<Vec<SalePosting>> {
        let mut later_claims: Decimal = balances.iter().map(|one| one.find_claim(is_paid_back)).sum();
        // Money that is owed has its credit note, so the refund's own rates no longer say what is still to be credited.
        let has_parts = !credit.lines.is_empty() && (!is_paid_back || later_claims.is_zero());
        let (mut parts, mut goods) = (credit.lines.clone(), credit.goods.clone());
        let (mut rest, mut shares) = (credit.amount.amount, Vec::new());
        for balance in &mut balances {
            let claim = balance.find_claim(is_paid_back);
            later_claims -= claim;
            let room = (rest - later_claims).max(claim).min(rest.min(balance.find_room(is_paid_back)));
            let share = balance.draft_share(credit);
            let share = if has_parts {
                share.with_lines(self.take_parts(&mut parts, balance.left_by_rate.clone(), room))
            } else {
                SalePosting { amount: self.sale.to_money(room), lines: Vec::new(), ..share }
            };
            if share.amount.amount > Decimal::ZERO {
                rest -= share.amount.amount;
                balance.credit(&share, is_paid_back);
                shares.push(SalePosting { goods: std::mem::take(&mut goods), ..share });
            }
        }
        (rest.is_zero() && !is_crossed(&balances)).then_some(shares)
    }

    /// Gives each invoice the goods that it has at its own prices, so that they come off the accounts that have them. Whatever else is
    /// credited goes to the first of those invoices that has room.
    fn divide_by_goods(
        self,
        mut balances: Vec<InvoiceBalance<'p>>,
        credit: &SalePosting,
        is_paid_back: bool,
    ) -> Option<Vec<SalePosting>> {
        if is_paid_back && has_owed(&balances) || credit.goods.iter().any(|line| line.quantity.is_zero()) {
            return None;
        }
        let (mut parts, mut wanted) = (credit.lines.clone(), count_goods(&credit.goods));
        let mut taken = Vec::new();
        for balance in &mut balances {
            let goods =
                take_goods(&balance.invoice.lines, intersect(&wanted, &balance.goods), &self.sale.total);
            if !goods.is_empty() {
                wanted = subtract(&wanted, &count_goods(&goods));
                let mut worth = sum_rates(&goods);
                for (rate, most) in &mut worth {
                    *most = balance.left_by_rate.get(rate).map_or_default(|left| *left.min(most));
                }
                let lines = self.take_parts(&mut parts, worth, balance.find_room(is_paid_back));
                let share = SalePosting { goods, ..balance.draft_share(credit).with_lines(lines) };
                balance.credit(&share, is_paid_back);
                taken.push((balance, share));
            }
        }
        let mut shares = Vec::new();
        for (balance, share) in taken {
            let more =
                self.take_parts(&mut parts, balance.left_by_rate.clone(), balance.find_room(is_paid_back));
            let sums = sum_groups(share.lines.iter().chain(&more)).into_iter();
            balance.credit(&balance.draft_share(credit).with_lines(more), is_paid_back);
            shares.push(
                share.with_lines(sums.map(|(group, amount)| SaleLine::of_amount(group, amount)).collect()),
            );
        }
        let amounts = || shares.iter().map(|share| share.amount.amount);
        let is_whole = wanted.is_empty() && amounts().sum::<Decimal>() == credit.amount.amount;
        (is_whole && amounts().all(|amount| amount > Decimal::ZERO) && !is_crossed(&balances))
            .then_some(shares)
    }

    /// Takes as much of `parts` as is left at their rates, up to `room`.
    fn take_parts(
        self,
        parts: &mut [SaleLine],
        mut left_by_rate: RateSums,
        mut room: Decimal,
    ) -> Vec<SaleLine> {
        let mut taken = Vec::new();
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
