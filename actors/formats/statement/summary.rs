//! Sums up what files of statements say about each account.

use std::collections::BTreeMap;

use rust_decimal::Decimal;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use syncline_model::money::find_decimals;

use super::{BankStatement, StatementFile};

/// The lines and balances of one account in one currency. Amounts are written as `-1250.50`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AccountSummary {
    /// The account as the file has it.
    pub account: String,
    /// The account and currency in a form that does not depend on the file.
    pub key: String,
    /// The currency.
    pub currency: String,
    /// The day of the first line; empty if there is none.
    pub first_day: String,
    /// The day of the last line or balance.
    pub last_day: String,
    /// The number of lines of money in, and their sum.
    pub received: (u64, String),
    /// The same for money out.
    pub paid: (u64, String),
    /// The sum of all lines.
    pub change: String,
    /// The balances before the first line and after the last, if the file has them.
    pub balances: Option<(String, String)>,
    /// True if the lines lead from the one to the other.
    pub adds_up: bool,
}

fn summarize(statements: &[&BankStatement]) -> AccountSummary {
    let first = statements[0];
    let write = |mut amount: Decimal| {
        amount.rescale(find_decimals(&first.currency).unwrap_or(2));
        amount.to_string()
    };
    let entries = || statements.iter().flat_map(|one| &one.entries);
    let mut sides = [(0, Decimal::ZERO); 2];
    for line in entries().flat_map(|entry| &entry.lines) {
        let (count, sum) = &mut sides[usize::from(line.amount < Decimal::ZERO)];
        (*count, *sum) = (*count + 1, sum.saturating_add(line.amount));
    }
    let change = sides[0].1.saturating_add(sides[1].1);
    let balances = || statements.iter().filter_map(|one| one.balances);
    let opening = balances().min_by_key(|(opening, _)| opening.date).map(|(opening, _)| opening.amount);
    let closing = balances().max_by_key(|(_, closing)| closing.date).map(|(_, closing)| closing);
    let last_day = entries().map(|entry| entry.date).chain(closing.and_then(|closing| closing.date)).max();
    let ends = opening.zip(closing.map(|closing| closing.amount));
    let [received, paid] = sides.map(|(count, sum)| (count, write(sum)));
    AccountSummary {
        account: first.account.clone(),
        key: first.account_key(),
        currency: first.currency.clone(),
        first_day: entries().map(|entry| entry.date).min().map_or_default(|day| day.to_string()),
        last_day: last_day.map_or_default(|day| day.to_string()),
        received,
        paid,
        change: write(change),
        balances: ends.map(|(opening, closing)| (write(opening), write(closing))),
        adds_up: ends.is_some_and(|(opening, closing)| opening.saturating_add(change) == closing),
    }
}

/// Returns a summary for each account and currency of `files`. O(lines).
pub fn summarize_accounts<'f>(files: impl IntoIterator<Item = &'f StatementFile>) -> Vec<AccountSummary> {
    let mut accounts = BTreeMap::<_, Vec<_>>::new();
    for statement in files.into_iter().flat_map(|file| &file.statements) {
        accounts.entry(statement.account_key()).or_default().push(statement);
    }
    accounts.values().map(|statements| summarize(statements)).collect()
}
