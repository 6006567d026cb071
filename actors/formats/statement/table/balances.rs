//! Puts the rows of one account into the bank's order, and divides them where the running balance does not follow.

use std::collections::HashMap;

use rust_decimal::Decimal;

use super::row::TableEntry;

impl TableEntry {
    pub(super) fn after(&self) -> Decimal {
        self.balance.unwrap_or_default()
    }

    pub(super) fn before(&self) -> Decimal {
        self.after() - self.entry.amount
    }
}

/// Rows that lead from one balance to another.
pub(super) struct BalancedRun {
    pub(super) opening: Decimal,
    pub(super) rows: Vec<TableEntry>,
}

/// Reverses rows that have the newest first.
pub(super) fn put_oldest_first(rows: &mut [TableEntry]) {
    let count = |follows: fn(&TableEntry, &TableEntry) -> bool| {
        let forward = rows.windows(2).filter(|pair| follows(&pair[0], &pair[1])).count();
        forward.cmp(&rows.windows(2).filter(|pair| follows(&pair[1], &pair[0])).count())
    };
    let by_balance = count(|one, next| one.balance.is_some() && one.after() == next.before());
    if by_balance.then(count(|one, next| one.entry.date < next.entry.date)).is_lt() {
        rows.reverse();
    }
}

/// Returns the first balance if the rows lead to one another in some order, as they do after a spreadsheet has sorted them.
fn find_opening(rows: &[TableEntry]) -> Option<Decimal> {
    let mut surplus: HashMap<Decimal, i64> = HashMap::new();
    for row in rows {
        *surplus.entry(row.before()).or_default() += 1;
        *surplus.entry(row.after()).or_default() -= 1;
    }
    match surplus.into_iter().filter(|(_, count)| *count > 0).collect::<Vec<_>>()[..] {
        [] => rows.iter().min_by_key(|row| row.entry.date).map(TableEntry::before),
        [(opening, 1)] => Some(opening),
        _ => None,
    }
}

/// Divides rows with balances, which have the oldest first. O(rows).
pub(super) fn split_runs(rows: Vec<TableEntry>) -> Vec<BalancedRun> {
    if let Some(opening) = find_opening(&rows) {
        return vec![BalancedRun { opening, rows }];
    }
    let mut runs: Vec<BalancedRun> = Vec::new();
    for row in rows {
        match runs.last_mut().filter(|run| run.rows.last().is_some_and(|last| last.after() == row.before())) {
            Some(run) => run.rows.push(row),
            None => runs.push(BalancedRun { opening: row.before(), rows: vec![row] }),
        }
    }
    runs
}
