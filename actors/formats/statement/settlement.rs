//! Payment providers' settlement files: what a provider has collected, kept and paid out.
//!
//! A payout is read only if all of its rows are, since its fees are their sum.

pub(super) mod layout;
pub(super) mod proposal;
mod row;

use std::collections::{BTreeMap, HashSet};

use jiff::ToSpan as _;
use jiff::civil::Date;
use rust_decimal::Decimal;
use syncline_model::document::rows::Row;
use syncline_model::money::find_decimals;
use syncline_model::value::Value;

use self::layout::{SettledKind, SettlementColumn, SettlementLayout};
use self::row::{SettlementBatch, SettlementRows};
use super::layout::fold_word;
use super::table::beginning::TableBeginning;
use super::table::grid::{list_data_rows, name_columns};
use super::table::row::to_key;
use super::{LINES_MAX, StatementError, StatementFile};
use crate::{FormatError, shorten};

/// Maximum number of days from a payout to its arrival at the bank.
const TRANSIT_DAYS_MAX: i64 = 7;

/// The same from the last row of a payout whose own day the file does not have. It may be paid out once a month.
const UNDATED_DAYS_MAX: i64 = 35;

/// One change of a provider's balance.
#[doc(hidden)]
#[derive(Debug, Clone)]
pub struct SettledLine {
    /// The same in every file that has it, and fit to be a record's key.
    id: String,
    /// The provider's id, for people.
    number: String,
    provider: String,
    kind: SettledKind,
    /// The file's word for an unknown kind.
    word: String,
    date: Date,
    /// Before the fee, in `currency`; negative if it leaves the provider.
    amount: Decimal,
    currency: String,
    /// The change of the balance and the fee, in `net_currency`.
    net: Decimal,
    fee: Decimal,
    net_currency: String,
    references: Vec<String>,
    /// The id of the payout that books its fee.
    payout: Option<String>,
    totals: Option<PayoutTotals>,
}

/// The sums of a payout's lines.
#[derive(Debug, Clone)]
struct PayoutTotals {
    fees: Decimal,
    /// The lines in other currencies, at the provider's rates.
    converted: Option<Decimal>,
    /// The number of its lines. Of two files, the one with more counts.
    lines: usize,
    /// The last day on which the bank may get it.
    until: Date,
}

impl SettledLine {
    /// Returns the text by which its message is known. A payout is sent again if a later file has more of its lines.
    pub fn identify(&self) -> String {
        self.totals.as_ref().map_or_else(|| self.id.clone(), |totals| format!("{}:{}", self.id, totals.lines))
    }

    /// Returns what the provider has kept of it, or for it.
    fn find_cost(&self) -> Decimal {
        if self.kind == SettledKind::Fee { -self.net } else { self.fee }
    }

    /// Returns it as the body of a message: the members that people see of every line, and its `record`.
    pub fn to_value(&self) -> Value {
        let kind = format!("{:?}", self.kind).to_lowercase();
        Value::map([
            ("id", Value::from(&*self.id)),
            ("name", Value::from(&*self.provider)),
            ("information", Value::from(format!("{kind} {}", self.number).trim())),
            ("date", Value::from(self.date.to_string())),
            ("amount", Value::Decimal(write_amount(self.amount, &self.currency))),
            ("currency", Value::from(&*self.currency)),
            ("record", self.to_record(&kind)),
            ("kind", Value::from(kind)),
        ])
    }

    /// Returns the data of `payout.paid` or `settlement.listed`, which are also the fields that the tie-out reads.
    fn to_record(&self, kind: &str) -> Value {
        let write =
            |amount, currency: &str| Value::from(format!("{} {currency}", write_amount(amount, currency)));
        let to_net = |amount| write(amount, &self.net_currency);
        let mut members =
            vec![("provider", Value::from(&*self.provider)), ("date", Value::from(self.date.to_string()))];
        let number = ("number", Value::from(&*self.number));
        if let Some(totals) = &self.totals {
            let lines = ("lines", Value::Decimal(totals.lines.into()));
            let settled = [number, lines, ("until", Value::from(totals.until.to_string()))];
            let converted = totals.converted.map(|amount| ("converted", to_net(amount)));
            members.extend([
                ("amount", write(-self.amount, &self.currency)),
                ("fees", to_net(totals.fees)),
                ("settled", Value::map(settled.into_iter().chain(converted))),
            ]);
        } else {
            members.extend([
                number,
                ("kind", Value::from(kind)),
                ("code", Value::from(&*self.word)),
                ("amount", write(self.amount, &self.currency)),
                ("fee", to_net(self.fee)),
                ("references", Value::list(self.references.iter().map(|text| Value::from(&**text)))),
            ]);
            members.extend(self.payout.as_deref().map(|payout| ("payout", Value::from(payout))));
        }
        Value::map(members)
    }
}

fn write_amount(mut amount: Decimal, currency: &str) -> Decimal {
    amount.rescale(find_decimals(currency).unwrap_or(2));
    if amount.is_zero() { amount.abs() } else { amount }
}

/// Reads a table if one of `layouts` fits it.
pub(super) fn read<'l>(
    text: &str,
    beginnings: &[TableBeginning],
    nameless: Option<&TableBeginning>,
    layouts: impl Iterator<Item = &'l SettlementLayout>,
) -> Option<Result<StatementFile, StatementError>> {
    let layouts = Some(layouts.collect::<Vec<_>>()).filter(|all| !all.is_empty())?;
    let headers = beginnings.iter().flat_map(|one| one.rows.iter().map(|row| (one.delimiter, row, None)));
    let nameless =
        nameless.and_then(|one| one.rows.last().map(|row| (one.delimiter, row, Some(row.cells.len()))));
    headers.chain(nameless).find_map(|(delimiter, header, width)| {
        let names: Vec<_> = name_columns(header).iter().map(|name| fold_word(name)).collect();
        match layouts.iter().filter(|layout| layout.width == width && layout.fits(&names)).collect::<Vec<_>>()
            [..]
        {
            [] => None,
            [layout] => Some(read_rows(text, (delimiter, header), layout)),
            ref several => {
                Some(Err(StatementError::WhichAccount(several.iter().map(|one| one.name.clone()).collect())))
            }
        }
    })
}

fn read_rows(
    text: &str,
    (delimiter, header): (u8, &Row),
    layout: &SettlementLayout,
) -> Result<StatementFile, StatementError> {
    let mut reader = SettlementRows::new(layout, header);
    let rows = list_data_rows(text, (delimiter, header), LINES_MAX, |row| reader.learn(row))
        .map_err(FormatError::Unreadable)?;
    let read_as = format!("the settlement layout `{}`", layout.name);
    let mut file = StatementFile { read_as, ..StatementFile::default() };
    let (mut batches, mut broken) =
        (BTreeMap::<SettlementBatch, (u64, Vec<SettledLine>)>::new(), HashSet::new());
    for row in rows {
        if row.fault.is_none() && reader.is_footer(&row) {
            file.notes.push(format!("line {} is no transaction, and was left out", row.line));
            continue;
        }
        match reader.read(&row) {
            Ok(Some(line)) => {
                batches.entry(reader.find_batch(&row)).or_insert((row.line, Vec::new())).1.push(line);
            }
            Ok(None) => file.not_booked += 1,
            Err(why) => {
                broken.insert(reader.find_batch(&row).1);
                file.refused.push((row.line, why));
            }
        }
    }
    // The cells of a broken row may have moved, so that it is not known whose it is.
    let is_lost = broken.iter().any(|name| batches.keys().all(|batch| batch.1 != *name));
    for (batch, (first, mut lines)) in batches {
        let closed = if !layout.has(SettlementColumn::Payout) {
            close_withdrawals(&mut lines);
            Ok(())
        } else if is_lost || broken.contains(&batch.1) {
            Err("may have a row that cannot be read".to_owned())
        } else {
            close_batch(layout, &batch, &mut lines)
        };
        match closed {
            Ok(()) => file.settled.extend(lines),
            Err(why) => file
                .refused
                .push((first, format!("settlement `{}` {why}, so none of it was read", shorten(&batch.1)))),
        }
    }
    Ok(file)
}

fn name_payout(parts: &[&str]) -> String {
    to_key(&parts.iter().copied().filter(|part| !part.is_empty()).collect::<Vec<_>>().join("-"))
}

/// Completes payouts that do not say which lines they pay out. Their own fees become lines.
fn close_withdrawals(lines: &mut Vec<SettledLine>) {
    let mut fees = Vec::new();
    for line in lines.iter_mut().filter(|line| line.kind == SettledKind::Payout) {
        if !line.fee.is_zero() {
            let (id, amount) = (format!("{}-fee", line.id), -line.fee);
            fees.push(SettledLine {
                id,
                kind: SettledKind::Fee,
                amount,
                net: amount,
                fee: Decimal::ZERO,
                ..line.clone()
            });
        }
        let until = line.date.saturating_add(TRANSIT_DAYS_MAX.days());
        line.totals = Some(PayoutTotals { fees: Decimal::ZERO, converted: None, lines: 1, until });
        if !line.number.is_empty() {
            line.id = name_payout(&[&line.provider, &line.number]);
        }
    }
    lines.append(&mut fees);
}

/// Gives the lines of a batch their payout, and that its sums. Returns the reason if the file does not have the whole batch.
fn close_batch(
    layout: &SettlementLayout,
    (account, name, currency): &SettlementBatch,
    lines: &mut Vec<SettledLine>,
) -> Result<(), String> {
    let net: Decimal = lines.iter().map(|line| line.net).sum();
    let is_listed = layout.lists_payouts();
    if if is_listed { !net.is_zero() } else { net <= Decimal::ZERO } {
        let rest = if is_listed { "with its payout" } else { "to pay out" };
        return Err(format!("leaves {net} {currency} {rest}: export all of its rows"));
    }
    let id = name_payout(&[&layout.name, account, name, currency]);
    if let Some(last) = lines.iter().max_by_key(|line| line.date).filter(|_| !is_listed) {
        let (amount, currency, references) = (-net, currency.clone(), Vec::new());
        let sum = SettledLine {
            kind: SettledKind::Payout,
            amount,
            net: amount,
            fee: Decimal::ZERO,
            currency,
            references,
            ..last.clone()
        };
        lines.push(SettledLine { word: String::new(), ..sum });
    }
    let is_converted = |line: &&SettledLine| line.currency != line.net_currency;
    let mut totals = PayoutTotals {
        fees: lines.iter().map(SettledLine::find_cost).sum(),
        converted: lines
            .iter()
            .filter(is_converted)
            .map(|line| line.net + line.fee)
            .reduce(|sum, one| sum + one),
        lines: lines.len(),
        until: Date::MIN,
    };
    let (days, mut count) = (if is_listed { TRANSIT_DAYS_MAX } else { UNDATED_DAYS_MAX }, 0);
    for payout in lines.iter_mut().filter(|line| line.kind == SettledKind::Payout) {
        count += 1;
        payout.id = if count == 1 { id.clone() } else { format!("{id}-{count}") };
        payout.number = shorten(name);
        payout.totals =
            Some(PayoutTotals { until: payout.date.saturating_add(days.days()), ..totals.clone() });
        // The first books the fees.
        (totals.fees, totals.converted) = (Decimal::ZERO, None);
    }
    for line in lines.iter_mut().filter(|line| count > 0 && line.kind != SettledKind::Payout) {
        line.payout = Some(id.clone());
    }
    Ok(())
}

#[cfg(test)]
mod tests;
