//! Reads the amounts, currencies and days in a table's cells. A cell that has two meanings is refused.

use std::collections::BTreeSet;

use jiff::civil::Date;
use rust_decimal::Decimal;
use syncline_model::money::find_decimals;

/// The part of a date that comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum DateOrder {
    Day,
    Month,
    Year,
}

pub(crate) const DATE_ORDERS: [(&str, DateOrder); 3] =
    [("day first", DateOrder::Day), ("month first", DateOrder::Month), ("year first", DateOrder::Year)];

pub(crate) const DECIMAL_MARKS: [(&str, char); 2] = [("point", '.'), ("comma", ',')];

const NO_DAY: &str = "is no day, such as 2027-01-31 or 31.01.2027";

/// Amounts have at most 18 digits.
const DIGITS_MAX: usize = 18;

/// The symbols that stand for one currency, in capitals.
const SYMBOLS: [(&str, &str); 6] =
    [("EUR", "€"), ("GBP", "£"), ("INR", "₹"), ("RUB", "₽"), ("PLN", "ZŁ"), ("CZK", "KČ")];

/// The beginnings of the months' names in English, and where they differ in German, French, Dutch, Spanish and Italian.
const MONTHS: [&[&str]; 12] = [
    &["jan", "jän", "ene", "gen"],
    &["feb", "fév"],
    &["mar", "mär", "mrz", "mrt", "maa"],
    &["apr", "avr", "abr"],
    &["may", "mai", "mei", "mag"],
    &["jun", "juin", "giu"],
    &["jul", "juil", "lug"],
    &["aug", "aoû", "ago"],
    &["sep", "set"],
    &["oct", "okt", "ott"],
    &["nov"],
    &["dec", "dez", "déc", "dic"],
];

/// Returns a column's name or a cell's word without what differs between downloads: letter case, signs and the spelling of umlauts.
pub(crate) fn fold_word(text: &str) -> String {
    let mut folded = String::with_capacity(text.len());
    for letter in text.chars().flat_map(char::to_lowercase) {
        match letter {
            'ä' => folded.push_str("ae"),
            'ö' => folded.push_str("oe"),
            'ü' => folded.push_str("ue"),
            'ß' => folded.push_str("ss"),
            _ if letter.is_alphanumeric() => folded.push(letter),
            _ => {}
        }
    }
    folded
}

/// Like [`fold_word`], but a cell of signs alone stays as it is.
pub(crate) fn fold_cell(text: &str) -> String {
    Some(fold_word(text)).filter(|folded| !folded.is_empty()).unwrap_or_else(|| text.trim().to_owned())
}

/// Returns the code of the currency that a cell names. It may be no currency.
pub(crate) fn read_currency(cell: &str) -> String {
    match &*cell.to_uppercase() {
        // Russian banks still write the code from before 1998.
        "RUR" => "RUB".to_owned(),
        cell => SYMBOLS.iter().find(|(_, symbol)| *symbol == cell).map_or(cell, |(code, _)| code).to_owned(),
    }
}

/// Returns the currencies that a name or a cell has as codes or symbols. `$` stands for too many.
pub(crate) fn list_currencies(text: &str) -> BTreeSet<String> {
    if text.bytes().all(|byte| byte.is_ascii() && !byte.is_ascii_alphabetic()) {
        return BTreeSet::new();
    }
    let upper = text.to_uppercase();
    let words = text.split(|letter: char| !letter.is_alphabetic()).filter(|word| word.len() == 3);
    // In small letters, most codes are ordinary words too.
    let is_code = |word: &&str| {
        find_decimals(word).is_some() || ["eur", "usd", "gbp", "chf"].contains(&&*word.to_lowercase())
    };
    let has = |symbol: &str| {
        upper.match_indices(symbol).any(|(at, _)| {
            !symbol.starts_with(char::is_alphabetic)
                || !(upper[..at].ends_with(char::is_alphabetic)
                    || upper[at + symbol.len()..].starts_with(char::is_alphabetic))
        })
    };
    let symbols = SYMBOLS.iter().filter(|(_, symbol)| has(symbol)).map(|(code, _)| (*code).to_owned());
    words.filter(is_code).map(str::to_uppercase).chain(symbols).collect()
}

/// Reads an amount whose currency and notation are not known.
pub(crate) fn read_number(cell: &str) -> Option<Decimal> {
    if !cell.contains(|letter: char| letter.is_ascii_digit()) || (!cell.contains(['.', ',']) && is_day(cell))
    {
        return None;
    }
    // The dinar's code allows three decimals, and ends like those that `$` stands for.
    let currency = list_currencies(cell).pop_first().unwrap_or_else(|| "KWD".to_owned());
    [',', '.'].into_iter().find_map(|mark| read_amount(cell, &currency, Some(mark)).ok())
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Returns the digits of an amount, and true if a minus, brackets or a mark make it a debit.
fn split_sign(cell: &str, currency: &str) -> (String, bool) {
    let symbol = match SYMBOLS.iter().find(|(code, _)| *code == currency) {
        Some((_, symbol)) => symbol,
        None if currency.ends_with('D') => "$",
        None => currency,
    };
    let mut text = cell.to_uppercase().replace(currency, "").replace(symbol, "").replace(['−', '–'], "-");
    text.retain(|letter| !letter.is_whitespace() && !matches!(letter, '\'' | '’'));
    let debit = (text.strip_prefix('(').and_then(|rest| rest.strip_suffix(')')))
        .or_else(|| text.strip_prefix('-'))
        .or_else(|| ["-", "DR", "S"].iter().find_map(|mark| text.strip_suffix(mark)));
    let credit = || {
        text.strip_prefix('+').or_else(|| ["+", "CR", "H"].iter().find_map(|mark| text.strip_suffix(mark)))
    };
    (debit.or_else(credit).unwrap_or(&text).to_owned(), debit.is_some())
}

/// Returns true if an amount has a mark that says the same in a card's statement and in an account's: `+`, `CR`, `DR`, `H` or `S`.
pub(crate) fn names_direction(cell: &str) -> bool {
    let mut words = cell.split(|letter: char| !letter.is_alphabetic());
    cell.contains('+')
        || words.any(|word| ["CR", "DR", "H", "S"].iter().any(|mark| word.eq_ignore_ascii_case(mark)))
}

/// Reads an amount in any usual notation. `decimal_mark` decides only whether `1.250` is 1250.
pub(crate) fn read_amount(
    cell: &str,
    currency: &str,
    decimal_mark: Option<char>,
) -> Result<Decimal, &'static str> {
    const WRONG: &str = "is no amount of its currency, such as 1250.00 or -1.250,00";
    let (text, is_debit) = split_sign(cell, currency);
    let decimals = find_decimals(currency).unwrap_or(2);
    let (mut whole, mut fraction) = (&*text, "");
    if let Some(at) = text.rfind(['.', ',']) {
        let (before, mark, after) = (&text[..at], char::from(text.as_bytes()[at]), &text[at + 1..]);
        let may_be_group = after.len() == 3 && (1..=3).contains(&before.len()) && !before.starts_with('0');
        let is_group = before.contains(mark) || (may_be_group && decimal_mark.is_some_and(|own| own != mark));
        if may_be_group && !is_group && (decimals != 3 || decimal_mark.unwrap_or('.') != mark) {
            return Err(
                "may have a separator of thousands or three decimals: write it as 1250.00, or declare `decimals`",
            );
        }
        if !is_group {
            (whole, fraction) = (if before.is_empty() { "0" } else { before }, after);
        }
    }
    let groups: Vec<&str> = whole.split(['.', ',']).collect();
    let is_grouped =
        groups[1..].iter().all(|group| group.len() == 3) && (groups.len() == 1 || groups[0].len() <= 3);
    let digits = groups.concat();
    if !is_grouped
        || !is_digits(&digits)
        || !is_digits(&format!("0{fraction}"))
        || digits.len() + fraction.len() > DIGITS_MAX
    {
        return Err(WRONG);
    }
    let mut amount =
        Decimal::from_str_exact(&format!("{digits}.{fraction}0")).map_err(|_why| WRONG)?.normalize();
    if amount.scale() > decimals {
        return Err(WRONG);
    }
    amount.rescale(decimals);
    Ok(if is_debit && !amount.is_zero() { -amount } else { amount })
}

/// A day as a cell has it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum WrittenDay {
    /// Its notation has one order.
    Plain(Date),
    /// The days that it is with the day, the month and the year first.
    Ordered([Option<Date>; 3]),
}

fn to_day(year: &str, month: &str, day: &str) -> Option<Date> {
    let year = match (year.len(), year.parse::<i16>().ok()?) {
        (2, short @ ..70) => 2000 + short,
        (2, short) => 1900 + short,
        (4, year) => year,
        _ => return None,
    };
    // Three digits are the thousands of an amount, as in `1 022,94`.
    if day.len() > 2 || (month.len() > 2 && is_digits(month)) {
        return None;
    }
    let month = month.parse().ok().or_else(|| {
        let place = MONTHS
            .iter()
            .position(|names| names.iter().any(|name| month.to_lowercase().starts_with(name)))?;
        i8::try_from(place + 1).ok()
    })?;
    Date::new(year, month, day.parse().ok()?).ok().filter(|_| (1900..2100).contains(&year))
}

fn parse_day(cell: &str) -> Option<WrittenDay> {
    let has_colons =
        cell.as_bytes().get(4) == Some(&b':') && cell.as_bytes()[..4].iter().all(u8::is_ascii_digit);
    let is_separator =
        |letter| matches!(letter, '-' | '/' | '.' | ' ' | ',') || (has_colons && letter == ':');
    let mut parts = cell.split(is_separator).filter(|part| !part.is_empty());
    let first = parts.next()?;
    // A time may follow without a separator, and a zone in brackets.
    let digits = first.split('[').next().unwrap_or(first);
    if is_digits(digits)
        && (digits.len() == 8 || (digits.len() == 14 && digits[8..10] < *"24" && digits[10..12] < *"60"))
    {
        // Many ids have eight digits, so only recent days count.
        return to_day(&first[..4], &first[4..6], &first[6..8])
            .filter(|day| day.year() >= 1990)
            .map(WrittenDay::Plain);
    }
    let (second, third) = (parts.next()?, parts.next()?.split('T').next()?);
    let plain = match (is_digits(first), is_digits(second)) {
        (true, _) if first.len() == 4 => to_day(first, second, third),
        (true, false) => to_day(third, second, first),
        (false, _) => to_day(third, first, second),
        // With points, the day comes first in every country.
        (true, true) if cell[first.len()..].starts_with('.') => to_day(third, second, first),
        (true, true) => {
            let by_year = to_day(first, second, third).filter(|_| third.len() <= 2);
            return Some(WrittenDay::Ordered([
                to_day(third, second, first),
                to_day(third, first, second),
                by_year,
            ]));
        }
    };
    plain.map(WrittenDay::Plain)
}

/// The orders of day and month that a file and its layout show.
#[derive(Debug)]
pub(crate) struct DayReader(BTreeSet<DateOrder>);

impl DayReader {
    pub(crate) fn new(declared: Option<DateOrder>) -> Self {
        Self(declared.into_iter().collect())
    }

    /// Takes note of a cell that has a day in only one order.
    pub(crate) fn learn(&mut self, cell: &str) {
        match parse_day(cell) {
            _ if self.0.contains(&DateOrder::Year) => {}
            Some(WrittenDay::Ordered([Some(_), None, _])) => self.0.extend([DateOrder::Day]),
            Some(WrittenDay::Ordered([None, Some(_), _])) => self.0.extend([DateOrder::Month]),
            _ => {}
        }
    }

    /// Returns the order, if there is exactly one.
    pub(crate) fn find_order(&self) -> Option<DateOrder> {
        self.0.first().copied().filter(|_| self.0.len() == 1)
    }

    /// Reads the day of a transfer. Spreadsheets write one of the last century for an empty cell.
    pub(crate) fn read(&self, cell: &str) -> Result<Date, &'static str> {
        self.read_any(cell).and_then(|day| if day.year() < 1990 { Err(NO_DAY) } else { Ok(day) })
    }

    /// Reads a day since 1900.
    pub(crate) fn read_any(&self, cell: &str) -> Result<Date, &'static str> {
        match (parse_day(cell).ok_or(NO_DAY)?, self.find_order()) {
            (WrittenDay::Plain(day), _) => Ok(day),
            (WrittenDay::Ordered(days), Some(order)) => days[order as usize].ok_or(NO_DAY),
            (WrittenDay::Ordered([Some(one), Some(other), _]), None) if one != other => Err(
                "may have the day or the month first, and the file does not show which: declare `dates` for its account",
            ),
            (WrittenDay::Ordered([one, other, _]), None) => one.or(other).ok_or(NO_DAY),
        }
    }
}

/// Returns true if a cell has a day in some order.
pub(crate) fn is_day(cell: &str) -> bool {
    parse_day(cell).is_some_and(|day| day != WrittenDay::Ordered([None; 3]))
}
