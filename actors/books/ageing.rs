//! Sums open invoices by customer, and by the days since they were due.

use std::collections::BTreeMap;

use jiff::civil::Date;
use rust_decimal::Decimal;
use syncline_model::value::Value;

use crate::record::PageRecord;

/// The last day of each column but the one for the oldest.
const LAST_DAYS: [i32; 4] = [0, 30, 60, 90];

/// What one customer owes, or all.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CustomerDebt {
    /// The name.
    pub customer: String,
    /// The numbers of the open invoices, the oldest first.
    pub invoices: Vec<String>,
    /// What is not due; due for up to 30, 60 and 90 days; due for longer; and their sum.
    pub amounts: [Decimal; 6],
}

/// For each currency: the sum, and the customers with the largest debt first.
pub type AgedDebts = BTreeMap<String, (CustomerDebt, Vec<CustomerDebt>)>;

/// Ages invoices with `number`, `customer_id`, `customer`, `due` and `open`, which is negative for a credit. O(n log n).
///
/// # Errors
/// The member that cannot be read.
pub fn age_receivables<'i>(
    invoices: impl Iterator<Item = &'i Value>,
    today: &str,
) -> Result<AgedDebts, String> {
    let today: Date = today.parse().map_err(|_why| format!("`{today}` is no day"))?;
    let read = |value| {
        let one = PageRecord::new(value);
        let texts = ["customer_id", "customer", "number"].map(|name| one.read_text(name).to_string());
        Ok((one.read_day("due")?, one.read_money("open")?, texts))
    };
    let mut invoices = invoices.map(read).collect::<Result<Vec<_>, String>>()?;
    invoices.sort_by_key(|(due, ..)| *due);
    let mut currencies: BTreeMap<String, (CustomerDebt, BTreeMap<String, CustomerDebt>)> = BTreeMap::new();
    for (due, open, [id, customer, number]) in
        invoices.into_iter().filter(|(_, open, _)| !open.amount.is_zero())
    {
        let column = LAST_DAYS.partition_point(|last| *last < (today - due).get_days());
        let (total, customers) = currencies.entry(open.currency().to_owned()).or_default();
        let debt =
            customers.entry(id).or_insert_with(|| CustomerDebt { customer, ..CustomerDebt::default() });
        debt.invoices.push(number);
        for amounts in [&mut total.amounts, &mut debt.amounts] {
            amounts[column] += open.amount;
            amounts[LAST_DAYS.len() + 1] += open.amount;
        }
    }
    let sort = |customers: BTreeMap<String, CustomerDebt>| {
        let mut debts: Vec<_> = customers.into_values().collect();
        debts.sort_by_key(|debt| std::cmp::Reverse(debt.amounts[LAST_DAYS.len() + 1]));
        debts
    };
    Ok(currencies
        .into_iter()
        .map(|(currency, (total, customers))| (currency, (total, sort(customers))))
        .collect())
}
