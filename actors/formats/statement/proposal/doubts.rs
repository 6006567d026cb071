//! Tests a saved layout against the file that it is about to read.

use rust_decimal::Decimal;

use super::columns::{FOREIGN, SampledColumn, SampledTable, find_side};
use crate::sheet::cells::{list_currencies, names_direction, read_currency};
use crate::shorten;
use crate::statement::layout::{BankLayout, ColumnRole, MoneyDirection, fold_cell};

/// How a layout answers a doubt about a column.
const ADVICE: &str = ". If it does, name it as the column `direction`; if not, list it in `ignore`";

/// The evidence of a file against a layout, the weakest first.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::statement) enum LayoutDoubt {
    /// The file is read, with this note.
    Possible(String),
    /// The file is not read, for this reason.
    Contradicted(String),
}

impl LayoutDoubt {
    pub(in crate::statement) fn is_contradiction(&self) -> bool {
        matches!(self, Self::Contradicted(_))
    }
}

/// A layout with the table that it fits.
struct LayoutCheck<'c> {
    layout: &'c BankLayout,
    table: &'c SampledTable<'c>,
}

/// Returns the gravest doubt about the signs, amounts or currencies that `layout` gives the rows of `table`. O(cells).
pub(in crate::statement) fn find_doubt(layout: &BankLayout, table: &SampledTable<'_>) -> Option<LayoutDoubt> {
    let check = LayoutCheck { layout, table };
    let Some(amount) = check.find(ColumnRole::Amount) else {
        let debit = check.find(ColumnRole::Debit)?;
        let mixed = (debit.has_minus() && debit.has_plus() && layout.has_signed_sides.is_none()).then(|| {
            LayoutDoubt::Possible(format!(
                "`{}` has amounts with and without a minus, and all are read as money out",
                shorten(&debit.name)
            ))
        });
        return mixed.max(check.doubt_currency(debit));
    };
    let doubt = match check.find(ColumnRole::Direction) {
        Some(column) => check.doubt_directions(column).or_else(|| check.doubt_balances(column, amount)),
        None => check.doubt_signs(amount).max(check.doubt_card(amount)),
    };
    doubt.max(check.doubt_amount(amount)).max(check.doubt_currency(amount))
}

impl<'c> LayoutCheck<'c> {
    fn find(&self, role: ColumnRole) -> Option<&'c SampledColumn<'c>> {
        self.layout.columns.get(&role)?.iter().find_map(|name| self.table.find(name))
    }

    /// Returns the columns that the layout does not read, or reads as a type, which gives no sign. Those that it ignores are left out.
    fn list_unread(&self) -> impl Iterator<Item = &'c SampledColumn<'c>> {
        let is_read = |one: &SampledColumn<'_>| {
            self.layout
                .columns
                .iter()
                .any(|(role, names)| *role != ColumnRole::Type && names.contains(&one.folded))
        };
        self.table
            .columns
            .iter()
            .filter(move |one| !is_read(one) && !self.layout.ignored.contains(&one.folded))
    }

    fn doubt_amount(&self, amount: &SampledColumn<'_>) -> Option<LayoutDoubt> {
        let other = self.list_unread().find(|one| one.may_be_amount() && !one.is_fee())?;
        let why = format!(
            "it takes `{}` for the amount, and not `{}`",
            shorten(&amount.name),
            shorten(&other.name)
        );
        if amount.is_fee() {
            Some(LayoutDoubt::Contradicted(why))
        } else {
            amount.is_named(FOREIGN).then_some(LayoutDoubt::Possible(why))
        }
    }

    /// A layout that was made on a day of receipts lacks the word for money out. A new proposal asks for it.
    fn doubt_directions(&self, column: &SampledColumn<'_>) -> Option<LayoutDoubt> {
        let words = &self.layout.directions;
        let knows = |side| words.values().any(|own| *own == side);
        if knows(MoneyDirection::Credit) && knows(MoneyDirection::Debit) {
            return None;
        }
        let new = column.list_filled().find(|cell| !words.contains_key(&fold_cell(cell)))?;
        Some(LayoutDoubt::Contradicted(format!(
            "it does not say whether `{}` in `{}` is money in or out",
            shorten(new),
            shorten(&column.name)
        )))
    }

    /// Tests the signs that a column of directions gives. A balance that the layout does not read may be a card's debt.
    fn doubt_balances(&self, column: &SampledColumn<'_>, amount: &SampledColumn<'_>) -> Option<LayoutDoubt> {
        self.find(ColumnRole::Balance)?;
        let sign = |(number, cell): (Decimal, &&str)| match self.layout.directions.get(&fold_cell(cell))? {
            MoneyDirection::Credit => Some(number),
            MoneyDirection::Debit => Some(-number.abs()),
            MoneyDirection::Unmoved => None,
        };
        let signed: Vec<_> =
            amount.list_amounts().into_iter().zip(&column.cells).map(sign).collect::<Option<_>>()?;
        (self.table.check_signs(&signed) == Some(false)).then(|| {
            LayoutDoubt::Contradicted(format!(
                "the balances contradict the directions in `{}`",
                shorten(&column.name)
            ))
        })
    }

    fn doubt_card(&self, amount: &SampledColumn<'_>) -> Option<LayoutDoubt> {
        let is_card = match self.layout.unsigned {
            None => self.table.resembles_card(&amount.list_amounts()),
            Some(_) => self.table.has_card_title() && !self.layout.is_inverted(),
        };
        (is_card && amount.has_plus()).then(|| {
            LayoutDoubt::Possible(format!(
                "it reads amounts without a sign in `{}` as money in, but this may be a card's statement, in which they are purchases",
                shorten(&amount.name)
            ))
        })
    }

    /// Returns true if the balances contradict the signs. Those of a card may count a debt, so either way will do for it.
    fn is_contradicted(&self, amount: &SampledColumn<'_>) -> bool {
        let contradict = |amounts: &[Decimal]| self.table.check_signs(amounts) == Some(false);
        if !self.layout.is_inverted() {
            return contradict(&amount.list_amounts());
        }
        let sign = |(number, cell): (Decimal, &&str)| if names_direction(cell) { number } else { -number };
        let signed: Vec<_> = amount.list_amounts().into_iter().zip(&amount.cells).map(sign).collect();
        contradict(&signed) && contradict(&signed.iter().map(|number| -*number).collect::<Vec<_>>())
    }

    /// `unsigned` was an answer about one file. It does not say that a column which the layout does not read never gives the direction.
    fn doubt_unsigned(&self, amount: &SampledColumn<'_>) -> Option<LayoutDoubt> {
        let is_debit = self.layout.unsigned? == MoneyDirection::Debit;
        let changes = self.table.find_changes(&amount.list_amounts()).unwrap_or_default();
        let is_settled = |one: &SampledColumn<'_>, value: &str| {
            let value = fold_cell(value);
            find_side(&value) == Some(is_debit)
                || self.layout.seen.contains(&value)
                || one
                    .cells
                    .iter()
                    .zip(&changes)
                    .any(|(cell, change)| change.is_some() && fold_cell(cell) == value)
        };
        let column = self.list_unread().find(|one| {
            one.may_give_directions(Some(amount))
                && (!self.is_type(one) || one.resembles_directions())
                && !one.list_few_values().unwrap_or_default().iter().all(|value| is_settled(one, value))
        })?;
        Some(LayoutDoubt::Contradicted(format!("{} may give the direction{ADVICE}", column.describe())))
    }

    /// A row of an unknown type waits for a person.
    fn is_type(&self, column: &SampledColumn<'_>) -> bool {
        self.find(ColumnRole::Type).is_some_and(|own| own.folded == column.folded)
    }

    fn doubt_signs(&self, amount: &SampledColumn<'_>) -> Option<LayoutDoubt> {
        let (name, verdict) = (shorten(&amount.name), self.table.check_signs(&amount.list_amounts()));
        if self.is_contradicted(amount) {
            return Some(LayoutDoubt::Contradicted(format!("the balances contradict the signs in `{name}`")));
        }
        if amount.has_minus() || !amount.has_plus() || self.layout.is_inverted() {
            return self.doubt_unsigned(amount);
        }
        let all = format!("it reads every amount in `{name}` as money in");
        if amount.find_named_side() == Some(true) {
            return Some(LayoutDoubt::Contradicted(all));
        }
        if amount.marks_only_credits() {
            return Some(LayoutDoubt::Contradicted(format!("{all}, but only some are marked as credits")));
        }
        if self.layout.unsigned.is_some() {
            return self.doubt_unsigned(amount);
        }
        let doubt = |one: &SampledColumn<'_>| {
            let values = one.list_few_values()?;
            let sides: Vec<_> = values.iter().map(|value| find_side(&fold_cell(value))).collect();
            let why = format!("{all}, but {} may mark money out{ADVICE}", one.describe());
            let is_flag =
                values.iter().any(|value| value.eq_ignore_ascii_case("n")) && one.find_named_side().is_none();
            if sides.iter().all(|side| *side == Some(false)) {
                None
            } else if one.resembles_directions() && !is_flag {
                Some(LayoutDoubt::Contradicted(why))
            } else {
                let is_possible = (values.len() == 2 && !self.is_type(one)) || sides.contains(&Some(true));
                (is_possible && verdict.is_none()).then_some(LayoutDoubt::Possible(why))
            }
        };
        self.list_unread().filter_map(doubt).max()
    }

    fn doubt_currency(&self, amount: &SampledColumn<'_>) -> Option<LayoutDoubt> {
        let (column, usual) =
            (self.find(ColumnRole::Currency), self.layout.currency.as_deref().unwrap_or_default());
        let read = |row: usize| match column.map_or("", |one| one.cells[row]) {
            "" => usual.to_owned(),
            code => read_currency(code),
        };
        let used = || (0..amount.cells.len()).map(read).filter(|code| !code.is_empty());
        let describe =
            |code: &str| format!("it reads amounts in `{}` as {}", shorten(&amount.name), shorten(code));
        let named = list_currencies(&amount.name);
        if !named.is_empty() {
            return used()
                .find(|code| !named.contains(code))
                .map(|code| LayoutDoubt::Contradicted(describe(&code)));
        }
        if let Some(column) = column {
            let code = used()
                .find(|code| code != usual)
                .filter(|_| column.is_named(FOREIGN) && !amount.is_named(FOREIGN))?;
            return Some(LayoutDoubt::Contradicted(format!(
                "{}, which is from `{}`",
                describe(&code),
                shorten(&column.name)
            )));
        }
        let differs = |one: &&SampledColumn<'_>| {
            one.has_currencies()
                && !one.is_named(FOREIGN)
                && one.list_filled().any(|cell| read_currency(cell) != usual)
        };
        let other = self.list_unread().find(differs)?;
        Some(LayoutDoubt::Possible(format!("{}, but there is {}", describe(usual), other.describe())))
    }
}
