//! The difference between an order and what is invoiced of it.

use std::collections::BTreeMap;

use rust_decimal::Decimal;
use syncline_model::money::MoneyAmount;

use super::lines::{
    GoodsCount, GroupSums, NetAndTax, SaleLine, add_up, count_goods, find_slack, subtract, sum_groups,
};

/// An edit, as the documents that book it. At most one invoice is needed, and then at most one credit note.
#[derive(Debug)]
pub(super) enum OrderDifference {
    /// Something was added. Goods that were removed are set off against it, so that an exchange leaves no debt beside a credit.
    More {
        lines: Vec<SaleLine>,
        /// Empty if a credit note for the remaining amount follows, and takes them.
        set_off: Vec<SaleLine>,
    },
    /// Something was only removed or lowered. The amounts are positive.
    Less { lines: Vec<SaleLine>, goods: Vec<SaleLine> },
}

/// Returns `None` if quantities and the totals of each rate and account are equal. A shop may move a cent between net and tax.
pub(super) fn find_difference(
    order: &[SaleLine],
    invoiced: &[SaleLine],
    currency: &MoneyAmount,
) -> Option<OrderDifference> {
    let (ordered, billed) = (count_goods(order), count_goods(invoiced));
    let mut lines = take_goods(order, subtract(&ordered, &billed), currency);
    let removed = take_goods(invoiced, subtract(&billed, &ordered), currency);
    let booked: Vec<SaleLine> = invoiced.iter().chain(&lines).map(SaleLine::negate).collect();
    let mut rests = sum_groups(order.iter().chain(&booked));
    absorb_rounding(&mut lines, &mut rests, order.len(), currency);
    let to_line = |(group, amount)| SaleLine::of_amount(group, amount);
    let rests = rests.into_iter().filter(|(_, amount)| !amount.gross().is_zero()).map(to_line);
    let (raised, lowered): (Vec<_>, Vec<_>) = rests.partition(|line| line.amount.gross() > Decimal::ZERO);
    lines.extend(raised);
    if lines.is_empty() {
        let lines: Vec<SaleLine> =
            lowered.iter().map(|line| SaleLine::of_amount(line.group, -line.amount)).collect();
        return (!lines.is_empty() || !removed.is_empty())
            .then_some(OrderDifference::Less { lines, goods: removed });
    }
    let mut room = add_up(&lines).gross();
    let is_covered = room + add_up(&lowered).gross() >= Decimal::ZERO;
    for line in lowered {
        let whole = -line.amount.gross();
        let part = whole.min(room);
        if part > Decimal::ZERO {
            lines.push(SaleLine { amount: line.amount.share(part, whole, currency), ..line });
            room -= part;
        }
    }
    Some(OrderDifference::More { lines, set_off: if is_covered { removed } else { Vec::new() } })
}

/// Returns these quantities of goods at their prices in `lines`. The last lines go first, as an edit adds its own at the end.
pub(super) fn take_goods(
    lines: &[SaleLine],
    mut wanted: GoodsCount,
    currency: &MoneyAmount,
) -> Vec<SaleLine> {
    let mut taken = Vec::new();
    for line in lines.iter().rev().filter(|line| line.quantity > Decimal::ZERO) {
        if let Some(left) = wanted.get_mut(&line.sku).filter(|left| **left > Decimal::ZERO) {
            let quantity = line.quantity.min(*left);
            *left -= quantity;
            taken.push(SaleLine {
                quantity,
                amount: line.amount.share(quantity, line.quantity, currency),
                ..line.clone()
            });
        }
    }
    taken.reverse();
    taken
}

/// Adds a rest of up to a cent for each line of the order to an added line of its group, instead of giving it a line of its own.
fn absorb_rounding(added: &mut [SaleLine], rests: &mut GroupSums, line_count: usize, currency: &MoneyAmount) {
    let slack = find_slack(line_count, currency);
    let last_lines: BTreeMap<_, _> = added.iter_mut().map(|line| (line.group, line)).collect();
    for (group, line) in last_lines {
        let is_rounding = |rest: &&mut NetAndTax| {
            rest.net.abs().max(rest.tax.abs()) <= slack && (line.amount + **rest).gross() >= Decimal::ZERO
        };
        if let Some(rest) = rests.get_mut(&group).filter(is_rounding) {
            line.amount = line.amount + std::mem::take(rest);
        }
    }
}
