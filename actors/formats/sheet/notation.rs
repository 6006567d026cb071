//! Finds how a table writes its days and numbers, or asks.

use std::collections::BTreeSet;

use super::TableChoices;
use super::cells::{DATE_ORDERS, DECIMAL_MARKS, DateOrder, DayReader, is_day, read_amount, read_number};
use super::view::{TableAnswer, TableQuestion, TableSetting};
use crate::shorten;

/// The order within days, and the decimal mark, as far as they are known.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct TableNotation {
    pub(crate) dates: Option<DateOrder>,
    pub(crate) decimal_mark: Option<char>,
}

fn find_chosen<T: Copy>(choices: &TableChoices, key: &str, names: &[(&str, T)]) -> Option<T> {
    names.iter().find(|(name, _)| choices.get(key).is_some_and(|own| own == name)).map(|(_, value)| *value)
}

impl TableNotation {
    /// Sets the order that `cells` show. Returns a question if one of `read` has several meanings.
    pub(crate) fn find_dates(
        &mut self,
        choices: &TableChoices,
        cells: &[&str],
        read: &[&str],
    ) -> Option<TableQuestion> {
        self.dates = find_chosen(choices, "dates", &DATE_ORDERS);
        if self.dates.is_some() {
            return None;
        }
        let mut days = DayReader::new(None);
        // A table has few different days.
        for cell in cells.iter().collect::<BTreeSet<_>>() {
            days.learn(cell);
        }
        let read_as = |order, cell: &str| DayReader::new(Some(order)).read_any(cell).ok();
        let mut known = BTreeSet::new();
        let read: Vec<_> = read.iter().copied().filter(|cell| known.insert(*cell) && is_day(cell)).collect();
        let measure = |order| {
            let days: BTreeSet<_> = read.iter().map(|cell| read_as(order, cell)).collect::<Option<_>>()?;
            Some(days.last()?.duration_since(*days.first()?))
        };
        // `26-12-14` may be a day of 2014, but not if the rows would then lie years apart.
        let by_others = [DateOrder::Day, DateOrder::Month].into_iter().filter_map(measure).min();
        let may_be_year =
            measure(DateOrder::Year).is_some_and(|span| by_others.is_none_or(|other| span < other));
        let is_open = |cell: &str| {
            days.read_any(cell).map_or(true, |day| may_be_year && read_as(DateOrder::Year, cell) != Some(day))
        };
        let Some(cell) = read.iter().find(|cell| is_open(cell)) else {
            self.dates = days.find_order();
            return None;
        };
        let orders = DATE_ORDERS.iter().filter(|(_, order)| *order != DateOrder::Year || may_be_year);
        let answers = orders.filter_map(|(name, order)| {
            let day = read_as(*order, cell)?.strftime("%-d %B %Y").to_string();
            Some(TableAnswer::new(
                day,
                format!("The {}", name.replace(" first", " comes first")),
                [("dates".to_owned(), *name)],
            ))
        });
        let cell = shorten(cell);
        let why = format!("No row shows which part of {cell} is the day.");
        Some(TableQuestion::new(format!("Which day is {cell}?"), why, answers.collect()))
    }

    /// Sets the decimal mark that `cells` show. Returns a question if one of them has two meanings.
    pub(crate) fn find_decimals(&mut self, choices: &TableChoices, cells: &[&str]) -> Option<TableQuestion> {
        let find_mark = |cell: &&str| {
            let digits = cell.trim_end_matches(|last: char| !last.is_ascii_digit());
            let at = digits.rfind(['.', ','])?;
            let (mark, other) = if digits[at..].starts_with('.') { ('.', ',') } else { (',', '.') };
            let is_decimal = digits.len() - at != 4 || digits[..at].contains(other);
            if digits[..at].contains(mark) { Some(other) } else { is_decimal.then_some(mark) }
        };
        let mut marks = BTreeSet::<char>::new();
        for cell in cells {
            let new = find_mark(cell).filter(|mark| !marks.contains(mark) && read_number(cell).is_some());
            marks.extend(new);
        }
        let shown = marks.first().copied().filter(|_| marks.len() == 1);
        self.decimal_mark = find_chosen(choices, "decimals", &DECIMAL_MARKS).or(shown);
        let read_as = |cell: &str, mark| {
            let digits: String = cell
                .chars()
                .filter(|letter| letter.is_ascii_digit() || matches!(letter, '.' | ','))
                .collect();
            read_amount(&digits, "KWD", Some(mark)).ok().map(|number| number.normalize())
        };
        let cell = cells.iter().find(|cell| {
            self.decimal_mark.is_none()
                && cell.contains(['.', ','])
                && read_number(cell).is_some()
                && read_as(cell, '.') != read_as(cell, ',')
        })?;
        let answers = DECIMAL_MARKS.iter().filter_map(|(name, mark)| {
            let detail = format!("Decimals follow a {name}");
            Some(TableAnswer::new(
                read_as(cell, *mark)?.to_string(),
                detail,
                [("decimals".to_owned(), *name)],
            ))
        });
        let cell = shorten(cell);
        let why = format!("No row shows whether {cell} has thousands or decimals.");
        Some(TableQuestion::new(format!("How much is {cell}?"), why, answers.collect()))
    }

    /// Returns the words of a layout for the order within days, and for the decimal mark.
    pub(crate) fn to_words(self) -> [&'static str; 2] {
        [
            DATE_ORDERS.iter().find(|(_, order)| Some(*order) == self.dates).map_or("", |(name, _)| name),
            DECIMAL_MARKS
                .iter()
                .find(|(_, mark)| Some(*mark) == self.decimal_mark)
                .map_or("", |(name, _)| name),
        ]
    }

    /// Returns the settings for days and for numbers.
    pub(crate) fn to_settings(self) -> [TableSetting; 2] {
        let [dates, decimals] = self.to_words();
        let orders = [
            ("", "As the table shows"),
            ("day first", "Day first: 31/12/2026"),
            ("month first", "Month first: 12/31/2026"),
            ("year first", "Year first: 26/12/31"),
        ];
        let marks = [("", "As the table shows"), ("comma", "1.234,56"), ("point", "1,234.56")];
        [
            TableSetting::new("dates", "Dates", dates, &orders),
            TableSetting::new("decimals", "Amounts", decimals, &marks),
        ]
    }
}
