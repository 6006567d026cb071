//! Prints the orders that a go-live would meet unfinished, grouped by what will happen to them.

use syncline_books::{OpenOrder, OrderOutlook};

use super::text::group_digits;
use crate::cli::output::{Printer, wrap};

/// `can_search` is true if the ERP's connector can find an order's documents.
fn describe_outlook(outlook: OrderOutlook, can_search: bool) -> &'static str {
    match outlook {
        OrderOutlook::Uninvoiced => {
            "Paid or shipped, without an invoice. Invoice these by hand: Syncline asks about one only if it changes."
        }
        OrderOutlook::OtherAmount => "Invoiced with another amount. A person decides when one changes.",
        OrderOutlook::Invoiced if can_search => {
            "Invoiced. When one changes, Syncline takes its invoice over if customer and amount fit, and books what is new."
        }
        OrderOutlook::NotDue if can_search => {
            "Not invoiced yet. Syncline books these when they are paid or shipped."
        }
        OrderOutlook::Invoiced => {
            "Invoiced. This ERP cannot be searched, so a person decides when one changes."
        }
        OrderOutlook::NotDue => {
            "Not invoiced yet. This ERP cannot be searched, so a person releases each when it is due."
        }
    }
}

pub(super) fn render(orders: &[OpenOrder], from: &str, can_search: bool, out: Printer) -> String {
    let to_row = |one: &OpenOrder| {
        let total = format!("{} {}", group_digits(&one.total), one.currency);
        [one.system.clone(), one.number.clone(), one.placed.clone(), total, one.invoices.join(" ")]
    };
    let groups = orders.chunk_by(|one, other| one.outlook == other.outlook).map(|group| {
        let table =
            out.render_table(&["system", "order", "placed", "total", "invoices"], group.iter().map(to_row));
        format!("{}\n{table}", wrap(describe_outlook(group[0].outlook, can_search), 0))
    });
    let head = format!("Open orders that were placed since {from}: {}", orders.len());
    [head].into_iter().chain(groups).collect::<Vec<_>>().join("\n\n")
}
