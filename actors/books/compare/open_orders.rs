//! Lists the orders that a go-live would meet unfinished, with what the ledger has of them.

use rust_decimal::Decimal;
use serde::{Deserialize, Serialize};

use super::MonthInputs;
use super::links::{DebtOwner, EntryLinks};
use crate::facts::{AccountKind, EntryKind, TieOutFacts};
use crate::plan::{ReadingPeriod, TieOutPlan};
use crate::report::write_amount;

/// How far the ledger is with an open order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OrderOutlook {
    /// It is paid or shipped, and has no invoice.
    Uninvoiced,
    /// Its invoices do not add up to its total.
    OtherAmount,
    /// Its invoices have its total.
    Invoiced,
    /// It needs no invoice yet.
    NotDue,
}

/// An order that is not shipped, not invoiced or not paid.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenOrder {
    /// How far the ledger is with it.
    pub outlook: OrderOutlook,
    /// The title of its shop or CRM.
    pub system: String,
    /// Its number.
    pub number: String,
    /// The day on which it was placed.
    pub placed: String,
    /// Its total.
    pub total: String,
    /// The currency of that.
    pub currency: String,
    /// The numbers of its invoices.
    pub invoices: Vec<String>,
}

/// Returns the open orders of a period, those that need a person first. An order that was cancelled or refunded in full is not open.
pub fn list_open_orders(plan: &TieOutPlan, facts: &TieOutFacts, period: &ReadingPeriod) -> Vec<OpenOrder> {
    let inputs = MonthInputs { plan, facts, period, month: plan.find_month(period.began_at), by_hand: &[] };
    let (links, mut settled) = (EntryLinks::new(inputs), vec![Decimal::ZERO; facts.sales.len()]);
    for (owner, amount) in links.list_others().flat_map(|(place, _)| &links.shares[place]) {
        if let Some(DebtOwner::Sale(sale)) = owner {
            settled[*sale] += amount.amount;
        }
    }
    let mut open = Vec::new();
    for (place, sale) in facts.sales.iter().enumerate().filter(|(place, _)| inputs.is_whole(*place)) {
        let (total, documents) =
            (&sale.amount.total, links.documents[place].iter().map(|entry| &facts.entries[*entry]));
        let invoices: Vec<_> =
            documents.clone().filter(|one| one.kind == EntryKind::Invoice && !one.is_void).collect();
        let invoiced = invoices.iter().map(|one| {
            one.sum(AccountKind::Receivable)
                + if sale.is_untaxed { one.sum(AccountKind::Tax) } else { Decimal::ZERO }
        });
        let outlook = match inputs.find_billing(sale) {
            None if invoices.is_empty() => OrderOutlook::NotDue,
            _ if invoices.is_empty() => OrderOutlook::Uninvoiced,
            _ if invoiced.sum::<Decimal>() == total.amount => OrderOutlook::Invoiced,
            _ => OrderOutlook::OtherAmount,
        };
        let debt = documents.map(|one| one.sum(AccountKind::Receivable)).sum::<Decimal>() + settled[place];
        let is_undone = sale.cancelled.is_some()
            || sale.credits.iter().map(|one| one.amount.total.amount).sum::<Decimal>() >= total.amount;
        if !is_undone && (sale.shipped.is_none() || invoices.is_empty() || debt > Decimal::ZERO) {
            open.push(OpenOrder {
                outlook,
                system: plan.systems[sale.origin.system].title.clone(),
                number: sale.origin.number.to_string(),
                placed: sale.placed.day.to_string(),
                total: write_amount(total.amount, total.currency()),
                currency: total.currency().to_owned(),
                invoices: invoices.iter().map(|one| one.origin.number.to_string()).collect(),
            });
        }
    }
    open.sort_by(|one, other| (one.outlook, &one.placed).cmp(&(other.outlook, &other.placed)));
    open
}
