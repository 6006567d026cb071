//! Finds the amount, the direction and the currency of a table's rows. What its cells leave open becomes a question.

use std::collections::{BTreeMap, BTreeSet};

use rust_decimal::Decimal;

use super::columns::{
    CARD, CURRENCY, FOREIGN, SampledColumn, SampledTable, learn_directions, list_currencies,
};
use super::{IGNORE, LayoutProposal, LayoutTopic};
use crate::shorten;
use crate::statement::layout::{fold_cell, fold_word};
use crate::statement::table::cells::names_direction;

/// Maximum number of columns that a question lists, and of those that are tested against the balances.
const LISTED_MAX: usize = 6;

/// The meaning of each word in a column of directions.
type Directions = BTreeMap<String, String>;

/// The mark that tells money in from money out, if the amounts are in one column.
enum SignSource<'t> {
    Amounts,
    Column(&'t SampledColumn<'t>, Directions),
    /// Nothing does, for this reason.
    Unknown(&'static str),
}

fn describe_all<'t>(columns: impl IntoIterator<Item = &'t SampledColumn<'t>>) -> String {
    columns.into_iter().take(LISTED_MAX).map(SampledColumn::describe).collect::<Vec<_>>().join("; ")
}

fn has_part(text: &str, parts: &[&str]) -> bool {
    let folded = fold_word(text);
    parts.iter().any(|part| folded.contains(part))
}

/// Returns the only item.
fn find_only<T>(mut items: impl Iterator<Item = T>) -> Option<T> {
    items.next().filter(|_| items.next().is_none())
}

/// Returns the amounts as two columns give them, unless a row has both.
fn join_sides(credit: &SampledColumn<'_>, debit: &SampledColumn<'_>) -> Option<Vec<Decimal>> {
    let join = |(credit, debit): (Decimal, Decimal)| {
        (credit.is_zero() || debit.is_zero()).then(|| credit - debit.abs())
    };
    credit.list_amounts().into_iter().zip(debit.list_amounts()).map(join).collect()
}

/// Returns the amounts as a column of directions signs them.
fn apply_directions(amounts: &[Decimal], column: &SampledColumn<'_>, words: &Directions) -> Vec<Decimal> {
    let words: BTreeMap<_, _> = words.iter().map(|(word, meaning)| (fold_cell(word), &**meaning)).collect();
    let sign = |(amount, cell): (&Decimal, &&str)| match words.get(&fold_cell(cell)).copied() {
        Some("credit") => amount.abs(),
        Some("debit") => -amount.abs(),
        _ => *amount,
    };
    amounts.iter().zip(&column.cells).map(sign).collect()
}

impl<'t> SampledTable<'t> {
    /// Returns false if a layout that names the column would get an earlier one.
    fn can_name(&self, column: &SampledColumn<'_>) -> bool {
        self.find(&column.folded).is_some_and(|first| first.cells == column.cells)
    }

    /// Returns true if the balances show money both coming in and going out by these amounts.
    fn proves_both_ways(&self, amounts: &[Decimal]) -> bool {
        let changes = self.find_changes(amounts).unwrap_or_default();
        let has = |is_wanted: fn(&Decimal) -> bool| changes.iter().flatten().any(is_wanted);
        self.check_signs(amounts) == Some(true)
            && has(|change| *change < Decimal::ZERO)
            && has(|change| *change > Decimal::ZERO)
    }

    /// Returns the columns of money in and of money out.
    fn find_sides(&'t self, candidates: &[&'t SampledColumn<'t>]) -> Option<[&'t SampledColumn<'t>; 2]> {
        let find = |is_debit| {
            find_only(
                self.columns
                    .iter()
                    .filter(|one| !one.numbers.is_empty() && one.find_named_side() == Some(is_debit)),
            )
        };
        if let Some((credit, debit)) = find(false).zip(find(true)) {
            // A minus may mark a reversal, or be the bank's way to write all of them.
            let is_doubtful = credit.has_minus() || (debit.has_minus() && debit.has_plus());
            let is_plain = !is_doubtful && candidates.iter().all(|one| one.find_named_side().is_some());
            return self
                .check_signs(&join_sides(credit, debit)?)
                .unwrap_or(is_plain)
                .then_some([credit, debit]);
        }
        let [one, other] = *candidates else { return None };
        let is_proven = |[credit, debit]: &[&SampledColumn<'_>; 2]| {
            join_sides(credit, debit).is_some_and(|amounts| self.proves_both_ways(&amounts))
        };
        [[one, other], [other, one]].into_iter().find(is_proven)
    }

    fn find_amount(&self, candidates: &[&'t SampledColumn<'t>]) -> Option<&'t SampledColumn<'t>> {
        let is_proven = |one: &SampledColumn<'_>| {
            one.numbers.iter().all(Option::is_some) && self.find_changes(&one.list_amounts()).is_some()
        };
        let found = match *candidates {
            [only] if only.is_named_amount() => Some(only),
            _ if candidates.len() > LISTED_MAX => None,
            _ => find_only(candidates.iter().copied().filter(|one| is_proven(one))),
        };
        found.filter(|one| {
            !one.is_fee() && !one.is_named(&["cent", "minor", "pence"]) && one.find_named_side().is_none()
        })
    }

    pub(super) fn has_card_title(&self) -> bool {
        self.titles.iter().flat_map(|row| row.cells.iter().flatten()).any(|cell| has_part(cell, CARD))
    }

    /// Returns true if it may be a card's statement, in which purchases are positive and the balance is a debt.
    pub(super) fn resembles_card(&self, amounts: &[Decimal]) -> bool {
        let is_repayment = |(cell, amount): (&&str, &Decimal)| {
            *amount < Decimal::ZERO
                && has_part(cell, &["thankyou", "paymentreceived", "autopay", "ihrezahlung"])
        };
        self.has_card_title()
            || self
                .columns
                .iter()
                .any(|one| one.is_named(CARD) || one.cells.iter().zip(amounts).any(is_repayment))
    }

    fn find_directions(&'t self) -> Option<(&'t SampledColumn<'t>, Directions)> {
        let known = self.columns.iter().filter_map(|one| Some((one, one.read_directions()?)));
        find_only(known).filter(|(column, _)| self.can_name(column))
    }

    fn find_signs(&'t self, amount: &SampledColumn<'_>) -> SignSource<'t> {
        const CONTRADICTED: &str = "The balances contradict the signs of the amounts.";
        let written = amount.list_amounts();
        if let Some((column, words)) = self.find_directions() {
            let signed = apply_directions(&written, column, &words);
            return match (amount.has_minus(), signed == written) {
                _ if self.check_signs(&signed) == Some(false) => SignSource::Unknown(CONTRADICTED),
                (false, _) => SignSource::Column(column, words),
                (true, true) => SignSource::Amounts,
                (true, false) => SignSource::Unknown("The signs of the amounts contradict another column."),
            };
        }
        let (changes, verdict) =
            (self.find_changes(&written).unwrap_or_default(), self.check_signs(&written));
        let is_card = self.resembles_card(&written);
        let learned = self.columns.iter().filter(|one| one.resembles_directions() && self.can_name(one));
        let learned = find_only(learned.filter_map(|one| Some((one, learn_directions(one, &changes)?))));
        if let Some((column, words)) = learned.filter(|_| !amount.has_minus() && !is_card) {
            return SignSource::Column(column, words);
        }
        let is_marked = |(cell, amount): (&&str, &Decimal)| amount.is_zero() || names_direction(cell);
        let has_two_at_most =
            |one: &SampledColumn<'_>| one.list_few_values().is_some_and(|values| values.len() <= 2);
        let is_proven = verdict == Some(true) && !is_card;
        let doubt = if verdict == Some(false) {
            CONTRADICTED
        } else if amount.cells.iter().zip(&written).all(is_marked) || (is_proven && amount.has_minus()) {
            return SignSource::Amounts;
        } else if !amount.has_minus() {
            // The balances say nothing about the oldest row.
            if is_proven && changes.iter().flatten().count() > 1 && !self.columns.iter().any(has_two_at_most)
            {
                return SignSource::Amounts;
            }
            "No amount has a minus."
        } else if !amount.has_plus() {
            "Every amount has a minus."
        } else {
            "A minus is money out in most accounts, but money in on many cards' statements."
        };
        SignSource::Unknown(doubt)
    }
}

impl LayoutProposal {
    /// Sets the columns of amounts, directions, currencies and balances, or asks for them.
    pub(super) fn find_money<'t>(&mut self, table: &'t SampledTable<'t>) {
        let candidates: Vec<_> = table.columns.iter().filter(|one| one.may_be_amount()).collect();
        let sides = table.find_sides(&candidates).filter(|sides| sides.iter().all(|one| table.can_name(one)));
        let amount = table.find_amount(&candidates).filter(|one| sides.is_none() && table.can_name(one));
        let chosen: Vec<_> = sides.into_iter().flatten().chain(amount).collect();
        let roles: &[&str] = if sides.is_some() { &["credit", "debit"] } else { &["amount"] };
        for (role, column) in roles.iter().zip(&chosen) {
            self.assign(role, column);
        }
        let marks = candidates.iter().flat_map(|one| one.list_filled());
        let marks = marks.filter_map(|cell| {
            cell.trim_end_matches(|last: char| !last.is_ascii_digit()).bytes().nth_back(2)
        });
        let marks: BTreeSet<u8> = marks.filter(|mark| b".,".contains(mark)).collect();
        if let Some(mark) = find_only(marks.into_iter()) {
            (if mark == b',' { "comma" } else { "point" }).clone_into(&mut self.decimals);
        }
        if chosen.is_empty() && !candidates.is_empty() {
            self.explain(
                LayoutTopic::Amount,
                format!("These have amounts: {}.", describe_all(candidates.iter().copied())),
            );
        }
        let signs = match (amount, table.find_directions()) {
            (Some(amount), _) => table.find_signs(amount),
            _ if sides.is_some() => SignSource::Amounts,
            (None, Some((column, words))) => SignSource::Column(column, words),
            (None, None) => SignSource::Unknown("This matters if one column has all amounts."),
        };
        self.set_signs(signs);
        let written = amount.map_or_default(SampledColumn::list_amounts);
        if let Some(balance) = table.find_balance().filter(|_| !table.resembles_card(&written)) {
            self.assign("balance", balance);
        }
        self.find_currency(table, &chosen, candidates.len() <= chosen.len());
    }

    fn set_signs(&mut self, signs: SignSource<'_>) {
        match signs {
            SignSource::Amounts => {}
            SignSource::Column(column, words) => {
                self.assign("direction", column);
                self.words.insert("direction".to_owned(), words);
            }
            SignSource::Unknown(why) => {
                self.explain(LayoutTopic::Direction, why.to_owned());
                self.set_unsigned("");
            }
        }
    }

    /// If the direction is open, asks about each column that has no role and may give it. The other such columns are ignored for good.
    pub(super) fn ask_for_directions(&mut self, table: &SampledTable<'_>) {
        if !self.is_open(LayoutTopic::Direction) {
            return;
        }
        let has_role = |role, one: &SampledColumn<'_>| self.columns.get(role) == Some(&shorten(&one.name));
        let amount = table.columns.iter().find(|one| has_role("amount", one));
        let has_both_signs = amount.is_some_and(|one| one.has_minus() && one.has_plus());
        let unread = table.columns.iter().filter(|one| {
            one.is_used
                && !self.reads(&shorten(&one.name))
                && (!has_role("type", one) || one.resembles_directions())
        });
        let (suspects, mut others): (Vec<_>, Vec<_>) =
            unread.partition(|one| one.may_give_directions(amount));
        // A column that is empty beside receipts may mark the debits of the next file.
        others.retain(|one| {
            !one.has_days()
                && !one.may_be_amount()
                && !one.has_currencies()
                && (has_both_signs || one.list_filled().next().is_some())
        });
        let answers = suspects.iter().map(|one| (one, "")).chain(others.iter().map(|one| (one, "yes")));
        self.words.insert(
            IGNORE.to_owned(),
            answers.map(|(one, answer)| (shorten(&one.name), answer.to_owned())).collect(),
        );
        if suspects.is_empty() {
            return;
        }
        let why = self.get_word(super::DOUBTS, LayoutTopic::Direction.key()).unwrap_or_default();
        let listed = describe_all(suspects.iter().copied());
        self.explain(
            LayoutTopic::Direction,
            format!("{why} The direction may be in {listed}. Say what the values of that column mean, or that it is to be ignored."),
        );
        let likely =
            find_only(suspects.iter().filter(|one| suspects.len() == 1 || one.resembles_directions()));
        if let Some(column) =
            likely.filter(|one| amount.is_some_and(|amount| !amount.has_minus()) && table.can_name(one))
        {
            self.assign("direction", column);
            let values = column.list_few_values().unwrap_or_default();
            self.words.insert(
                "direction".to_owned(),
                values.into_iter().map(|value| (shorten(value), String::new())).collect(),
            );
        }
    }

    /// `is_alone` is false if the table has other amounts than the `chosen`, to which a column of currencies may belong.
    fn find_currency<'t>(
        &mut self,
        table: &'t SampledTable<'t>,
        chosen: &[&SampledColumn<'_>],
        is_alone: bool,
    ) {
        let texts = chosen.iter().flat_map(|one| one.list_filled().chain([&*one.name]));
        let own: BTreeSet<String> = texts.flat_map(list_currencies).collect();
        let columns: Vec<_> = table.columns.iter().filter(|one| one.has_currencies()).collect();
        let agrees = |code: &String| {
            columns.iter().flat_map(|one| one.list_filled()).all(|cell| cell.eq_ignore_ascii_case(code))
        };
        if let Some(code) = find_only(own.iter()).filter(|code| agrees(code)) {
            self.currency.clone_from(code);
        } else if let Some(first) = columns.first()
            && own.is_empty()
            && is_alone
            && !chosen.is_empty()
            && first.is_named(CURRENCY)
            && !first.is_named(FOREIGN)
            && !first.is_fee()
            && first.cells.iter().all(|cell| !cell.is_empty())
            && columns.iter().all(|one| (&one.folded, &one.cells) == (&first.folded, &first.cells))
            && table
                .columns
                .iter()
                .all(|one| !one.name.contains('$') && list_currencies(&one.name).iter().all(agrees))
            && table.can_name(first)
        {
            self.assign("currency", first);
        } else {
            let is_sign =
                |one: &&SampledColumn<'_>| one.has_currencies() || !list_currencies(&one.name).is_empty();
            let listed = describe_all(table.columns.iter().filter(is_sign));
            if !listed.is_empty() {
                self.explain(LayoutTopic::Currency, format!("These name one: {listed}."));
            }
        }
    }
}
