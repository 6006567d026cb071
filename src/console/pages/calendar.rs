//! Writes days and months in words.

use syncline_model::time::Timestamp;

const MONTHS: &str = "January February March April May June July August September October November December";

/// The days of the week, from that of 1 January 1970.
const WEEKDAYS: &str = "Thursday Friday Saturday Sunday Monday Tuesday Wednesday";

/// Returns the name of the month of `2026-12`, or of any text that begins so.
pub(super) fn find_month(text: &str) -> Option<&'static str> {
    MONTHS.split(' ').nth(text.get(5..7)?.parse::<usize>().ok()?.checked_sub(1)?)
}

fn find_day(text: &str) -> Option<&str> {
    Some(text.get(8..10)?.trim_start_matches('0'))
}

/// Writes `2027-01-07` as `7 Jan`.
pub(super) fn shorten_day(text: &str) -> String {
    find_day(text)
        .zip(find_month(text))
        .map_or_else(|| text.to_owned(), |(day, month)| format!("{day} {month:.3}"))
}

/// Writes the day of a time as `Thursday, 7 January`.
pub(super) fn spell_day(text: &str) -> Option<String> {
    let days = Timestamp::parse_date(text)?.since(Timestamp(0)).as_secs() / 86_400;
    let weekday = WEEKDAYS.split(' ').nth(usize::try_from(days % 7).ok()?)?;
    Some(format!("{weekday}, {} {}", find_day(text)?, find_month(text)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_day_is_written_in_words() {
        assert_eq!(spell_day("2027-01-07T23:59:00Z").as_deref(), Some("Thursday, 7 January"));
        assert_eq!(spell_day("2028-02-29").as_deref(), Some("Tuesday, 29 February"));
        assert_eq!(["2026-12-10", "soon"].map(shorten_day), ["10 Dec", "soon"]);
    }
}
