//! Finds the debits that take a known credit back, and the known entries that the bank now lists as failed.

use std::cmp::Reverse;
use std::collections::{HashMap, HashSet};

use jiff::Span;
use jiff::civil::Date;
use rust_decimal::Decimal;
use syncline_model::value::Value;

use super::{BookingDay, DayOutcome, DayPart, EntryFacts, NEAR_DAYS, fold_letters, hash};
use crate::statement::{BankEntry, BankLine, TransactionKind, normalize_account, to_id};

/// The days after which a payment can still be taken back: those of a card's chargeback.
const RETURN_DAYS: i64 = 120;

/// The words with digits of a text that are compared.
const NUMBERS_MAX: usize = 4;

/// Something that a debit can share with a credit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum ReturnClue {
    Amount(Decimal),
    /// The other party's name or account.
    Party(u64),
    Number(u64),
}

/// Returns the hashes of the other party's account, which may be 0, and of the words in the text that may number an invoice.
pub(super) fn list_marks(entry: &BankEntry) -> Vec<u64> {
    let line = &entry.lines[0];
    if entry.lines[1..].iter().any(|other| other.kind != TransactionKind::Fee) {
        return Vec::new();
    }
    let is_number = |word: &&str| {
        let is_year = word.len() == 4 && word.starts_with("20");
        word.len() >= 3
            && !is_year
            && word.contains(|letter: char| letter.is_ascii_digit())
            && !word.contains(['.', ','])
    };
    let words =
        line.text.split([' ', '+', ':', '#', ';']).map(|word| word.trim_matches(['.', ',', '(', ')']));
    let numbers = words.filter(is_number).take(NUMBERS_MAX).map(|word| hash(&fold_letters(word)));
    std::iter::once(hash(&normalize_account(&line.party_account, ""))).chain(numbers).collect()
}

impl EntryFacts {
    /// Returns each pair of an equal amount, party and number. One such pair ties a debit to a credit.
    fn list_clue_pairs(&self) -> Vec<[ReturnClue; 2]> {
        let amount = ReturnClue::Amount(self.amount.abs());
        let parties = [self.party, self.marks.first().copied().unwrap_or_default()];
        let parties = parties.into_iter().filter(|party| *party != 0).map(ReturnClue::Party);
        let numbers = self.marks.iter().skip(1).map(|number| ReturnClue::Number(*number));
        let mut pairs: Vec<_> = numbers.clone().chain(parties.clone()).map(|clue| [amount, clue]).collect();
        pairs.extend(parties.flat_map(|party| numbers.clone().map(move |number| [party, number])));
        pairs
    }
}

type LinesByClues = HashMap<[ReturnClue; 2], Vec<(Date, String)>>;

/// Compares the entries of a file with those that its account has on other days.
#[derive(Debug, Default)]
pub struct ReturnFinder {
    /// The pairs of clues of the file's debits, and of its credits.
    wanted: [HashSet<[ReturnClue; 2]>; 2],
    /// The known credits and debits with such a pair: the day, and the line's id.
    found: [LinesByClues; 2],
    span: Option<(Date, Date)>,
}

impl ReturnFinder {
    /// Adds a day of the file.
    pub fn want(&mut self, outcome: &DayOutcome<'_>) {
        let day = outcome.part.day;
        for new in &outcome.part.facts {
            let (is_credit, pairs) = (!new.is_debit(), new.list_clue_pairs());
            let Ok(far) =
                day.checked_add(Span::new().days(if is_credit { RETURN_DAYS } else { -RETURN_DAYS }))
            else {
                continue;
            };
            if !pairs.is_empty() {
                let (first, last) = self.span.unwrap_or((day, day));
                self.span = Some((first.min(far).min(day), last.max(far).max(day)));
            }
            self.wanted[usize::from(is_credit)].extend(pairs);
        }
    }

    /// Returns the days up to `today` to pass to [`ReturnFinder::offer`].
    pub fn list_days(&self, today: &str) -> Vec<String> {
        let days = self
            .span
            .into_iter()
            .flat_map(|(first, last)| first.series(Span::new().days(1)).take_while(move |day| *day <= last));
        days.map(|day| day.to_string()).take_while(|day| **day <= *today).collect()
    }

    /// Takes note of the entries of a day that may be the counterparts of the file's. `is_own` is true for a day of the file, whose debits
    /// are sent with it.
    pub fn offer(&mut self, day: &str, known: &BookingDay, is_own: bool) {
        let Ok(day) = day.parse::<Date>() else { return };
        for entry in known.entries.iter().filter(|entry| !is_own || !entry.is_debit()) {
            let side = usize::from(entry.is_debit());
            for pair in entry.list_clue_pairs().into_iter().filter(|pair| self.wanted[side].contains(pair)) {
                let days = self.found[side].entry(pair).or_default();
                if days.last().is_none_or(|(last, _)| *last != day) {
                    days.push((day, entry.first_line_id().to_owned()));
                }
            }
        }
    }

    /// Marks the debits that take a credit back. A credit whose debit came in an earlier file waits for a person.
    pub fn mark(&self, outcome: &mut DayOutcome<'_>) {
        let day = outcome.part.day;
        for (known, new) in outcome.entries.iter_mut().zip(&outcome.part.facts) {
            let (is_credit, pairs) = (!new.is_debit(), new.list_clue_pairs());
            let others =
                pairs.iter().filter_map(|pair| self.found[usize::from(is_credit)].get(pair)).flatten();
            let distance =
                |other: Date| i64::from((if is_credit { other - day } else { day - other }).get_days());
            let near = others.filter(|(other, _)| (0..=RETURN_DAYS).contains(&distance(*other)));
            // A customer may pay the same amount each month, so the one that shares the most counts.
            let mut shared = HashMap::<&(Date, String), usize>::new();
            near.clone().for_each(|line| *shared.entry(line).or_default() += 1);
            known.counterpart = near.min_by_key(|line| (Reverse(shared[line]), distance(line.0))).cloned();
        }
    }
}

impl DayPart<'_> {
    /// Returns the days on which an earlier file may have had these entries, which have failed.
    pub fn list_days_around(&self) -> Vec<String> {
        let days =
            (-NEAR_DAYS..=NEAR_DAYS).filter_map(|days| self.day.checked_add(Span::new().days(days)).ok());
        days.map(|day| day.to_string()).collect()
    }

    /// Returns a line that takes back each of these failed credits that `known` has as booked on `day`.
    pub fn take_back(&self, day: &str, known: &BookingDay) -> Vec<Value> {
        let key = |facts: &EntryFacts| {
            (facts.amount, facts.reference, if facts.reference == 0 { facts.text } else { 0 })
        };
        let booked: HashMap<_, _> = known.entries.iter().map(|entry| (key(entry), entry)).collect();
        let failed = self.entries.iter().zip(&self.facts);
        let failed =
            failed.filter(|(_, facts)| !facts.is_debit() && (facts.reference != 0 || day == self.day()));
        let reverse = |(entry, facts): (&&BankEntry, &EntryFacts)| {
            let (first, line) = (booked.get(&key(facts))?.first_line_id(), &entry.lines[0]);
            let information = format!("The bank now lists this transfer as failed: {}", line.information);
            let line = BankLine {
                amount: -line.amount,
                kind: TransactionKind::Return,
                is_reversal: true,
                information,
                ..line.clone()
            };
            Some(self.statement.write_line(entry, &line, &to_id(&format!("{first}\nfailed")), Some(first)))
        };
        failed.filter_map(reverse).collect()
    }
}
