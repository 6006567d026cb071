//! Turns one row of a settlement file into a line.

use std::collections::HashMap;

use rust_decimal::Decimal;
use syncline_model::document::rows::Row;
use syncline_model::hash::Hash;
use syncline_model::money::find_decimals;

use super::SettledLine;
use super::layout::{SettledKind, SettlementColumn as Column, SettlementLayout};
use crate::sheet::cells::{DayReader, read_amount};
use crate::shorten;
use crate::statement::layout::{BookingStatus, fold_cell};
use crate::statement::table::grid::RoleColumns;

/// Maximum number of a text's words that are kept as references.
const REFERENCES_MAX: usize = 4;

/// The rows that one payout consists of: the account, the provider's name for them, and their currency.
pub(super) type SettlementBatch = (String, String, String);

/// Reads the rows below one row of column names.
pub(super) struct SettlementRows<'r> {
    layout: &'r SettlementLayout,
    columns: RoleColumns<'r, Column>,
    days: DayReader,
    /// The number of rows so far that had the same marks.
    repeats: HashMap<String, u32>,
}

/// Returns the part of an id that survives a spreadsheet, which keeps 15 digits of a number, and may add `.0`.
fn cut_number(id: &str) -> &str {
    let number = id.strip_suffix(".0").unwrap_or(id);
    if number.bytes().all(|byte| byte.is_ascii_digit()) { number.get(..15).unwrap_or(number) } else { id }
}

impl<'r> SettlementRows<'r> {
    pub(super) fn new(layout: &'r SettlementLayout, header: &'r Row) -> Self {
        let columns = RoleColumns::new(header, &layout.columns);
        Self { layout, columns, days: DayReader::new(layout.dates), repeats: HashMap::new() }
    }

    pub(super) fn learn(&mut self, row: &Row) {
        self.days.learn(self.columns.get(row, Column::Date));
    }

    pub(super) fn find_batch(&self, row: &Row) -> SettlementBatch {
        let [account, name, currency] =
            [Column::Account, Column::Payout, Column::NetCurrency].map(|role| self.columns.get(row, role));
        (account.to_owned(), cut_number(name).to_owned(), currency.to_uppercase())
    }

    /// Returns true for a row of sums or remarks, which has no day and none of the layout's types.
    pub(super) fn is_footer(&self, row: &Row) -> bool {
        !self.columns.get(row, Column::Date).contains(|letter: char| letter.is_ascii_digit() || letter == '#')
            && self.columns.get(row, Column::Payout).is_empty()
            && self.find_kind(row) == Some(SettledKind::Unknown)
    }

    fn find_kind(&self, row: &Row) -> Option<SettledKind> {
        self.layout.find_kind(self.columns.list(row, Column::Type).map(|(_, cell)| cell))
    }

    fn read_currency(&self, row: &Row, role: Column) -> Result<String, String> {
        let code = self.columns.get(row, role).to_uppercase();
        find_decimals(&code)
            .map(|_| code)
            .ok_or_else(|| self.columns.refuse(row, role, "is no currency, such as EUR"))
    }

    /// Returns the sum of the roles' cells, of which the last are debits; `None` if all are empty.
    fn sum(&self, row: &Row, roles: &[Column], currency: &str) -> Result<Option<Decimal>, String> {
        let mut sum = None;
        for role in roles {
            for (name, cell) in self.columns.list(row, *role) {
                let amount = read_amount(cell, currency, self.layout.decimal_mark)
                    .map_err(|why| format!("`{}` in the column `{}` {why}", shorten(cell), shorten(name)))?;
                let is_debit = matches!(role, Column::Debit | Column::NetDebit);
                *sum.get_or_insert(Decimal::ZERO) += if is_debit { -amount } else { amount };
            }
        }
        Ok(sum)
    }

    /// Returns `None` for a row that has moved no money, or that is in no payout yet.
    pub(super) fn read(&mut self, row: &Row) -> Result<Option<SettledLine>, String> {
        const NET: [Column; 3] = [Column::Net, Column::NetCredit, Column::NetDebit];
        self.columns.check(row)?;
        let status = self.columns.get(row, Column::Status);
        let booking = self.layout.statuses.get(&fold_cell(status));
        let is_left_out = booking.is_some_and(|booking| *booking != BookingStatus::Booked)
            || (self.layout.has(Column::Payout) && self.columns.get(row, Column::Payout).is_empty());
        let Some(mut kind) = self.find_kind(row).filter(|_| !is_left_out) else { return Ok(None) };
        let has_net = NET.iter().any(|role| !self.columns.get(row, *role).is_empty());
        if !has_net && kind != SettledKind::Unknown && !self.layout.lists_payouts() {
            // Mollie lists payments that PayPal pays out.
            return Ok(None);
        }
        let net_currency = self.read_currency(row, Column::NetCurrency)?;
        let net = self.sum(row, &NET, &net_currency)?;
        let net = net.ok_or_else(|| "it has no amount that the provider has booked".to_owned())?;
        let is_net_only = matches!(kind, SettledKind::Fee | SettledKind::Reserve);
        let mut currency = match self.columns.get(row, Column::Currency) {
            "" => net_currency.clone(),
            _ => self.read_currency(row, Column::Currency)?,
        };
        let gross = self.sum(row, &[Column::Amount, Column::Credit, Column::Debit], &currency)?;
        let (amount, fee) = match gross.filter(|_| !is_net_only) {
            Some(gross) if currency == net_currency => (gross, gross - net),
            Some(gross) => (gross, self.sum(row, &[Column::Fee], &net_currency)?.unwrap_or_default()),
            None => {
                currency.clone_from(&net_currency);
                (net, Decimal::ZERO)
            }
        };
        let mut word = self.columns.list(row, Column::Type).last().map_or("", |(_, cell)| cell).to_owned();
        if self.layout.has(Column::Status) && booking.is_none() {
            (kind, word) = (SettledKind::Unknown, format!("{word} with the status {status}"));
        }
        // A charge with a minus is a purchase of ours, and a payout with a plus has come back.
        if kind
            .get_sign()
            .is_some_and(|is_positive| is_positive != amount.is_sign_positive() && !amount.is_zero())
        {
            kind = SettledKind::Unknown;
        }
        let date = self
            .days
            .read(self.columns.get(row, Column::Date))
            .map_err(|why| self.columns.refuse(row, Column::Date, why))?;
        let ids: Vec<&str> = self.columns.list(row, Column::Id).map(|(_, cell)| cell).collect();
        // The day of a row depends on the time zone of its download.
        let own =
            if ids.is_empty() { date.to_string() } else { ids.iter().map(|id| cut_number(id)).collect() };
        let marks = format!("{:?} {own} {}", self.find_batch(row), net.normalize());
        let repeats = *self.repeats.entry(marks.clone()).and_modify(|count| *count += 1).or_default();
        Ok(Some(SettledLine {
            id: format!(
                "{}-{}",
                self.layout.name,
                &Hash::of(format!("{marks} {repeats}").as_bytes()).to_string()[..20]
            ),
            number: shorten(ids.first().copied().unwrap_or_default()),
            word: if kind == SettledKind::Unknown { shorten(&word) } else { String::new() },
            references: self.list_references(row, &ids),
            provider: self.layout.name.clone(),
            kind,
            date,
            amount,
            currency,
            net,
            fee,
            net_currency,
            payout: None,
            totals: None,
        }))
    }

    /// Returns the ids, and the words of the text that may be the number of an order. The others may name a person.
    fn list_references(&self, row: &Row, ids: &[&str]) -> Vec<String> {
        let words = self.columns.list(row, Column::Text).flat_map(|(_, cell)| cell.split_whitespace());
        let words = words.map(|word| word.trim_matches(|letter: char| !letter.is_alphanumeric()));
        let numbers =
            words.filter(|word| word.contains(|letter: char| letter.is_ascii_digit()) && !word.contains('@'));
        ids.iter().copied().chain(numbers.take(REFERENCES_MAX)).map(shorten).collect()
    }
}
