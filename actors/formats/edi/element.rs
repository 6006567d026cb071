//! Values of elements: numbers, dates and times as the standards write them, and as data.

use rust_decimal::Decimal;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

/// The type of an element.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ElementKind {
    Text,
    /// A number with its decimal point.
    Number,
    /// A number with this many implied decimal places: `1050` is 10.50.
    Implied(u8),
    Date,
    Time,
    /// A date, or a date with a time. The component after it says in which form.
    DateTime,
}

/// The reason why a text is no value of its type.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ElementError {
    Number,
    Date,
    Time,
}

impl ElementKind {
    /// Returns the type with this name in a guide.
    pub(super) fn parse(word: &str) -> Option<Self> {
        Some(match word {
            "text" => Self::Text,
            "number" => Self::Number,
            "date" => Self::Date,
            "time" => Self::Time,
            "datetime" => Self::DateTime,
            other => match other.strip_prefix('n')?.as_bytes() {
                [digit @ b'0'..=b'9'] => Self::Implied(digit - b'0'),
                _ => return None,
            },
        })
    }

    /// Reads a text that is not empty. `form` is the code of the form of a [`ElementKind::DateTime`].
    pub(super) fn read(self, text: &str, form: &str) -> Result<Value, ElementError> {
        match self {
            Self::Text => Ok(Value::from(text)),
            Self::Number => read_number(text, None).ok_or(ElementError::Number),
            Self::Implied(places) => read_number(text, Some(places)).ok_or(ElementError::Number),
            Self::Date => read_date(text).map(Value::from).ok_or(ElementError::Date),
            Self::Time => read_time(text).map(Value::from).ok_or(ElementError::Time),
            Self::DateTime => read_date_time(text, form).map(Value::from).ok_or(ElementError::Date),
        }
    }

    /// Writes a value. Returns the text, and for a [`ElementKind::DateTime`] the code of its form.
    ///
    /// # Errors
    /// The value is none of this type; the text says what it must be.
    pub(super) fn write(self, value: &Value) -> Result<(String, Option<&'static str>), String> {
        let text = match self {
            Self::Text => match value {
                Value::Map(_) | Value::List(_) => None,
                // Many receivers would take a line break for the end of a segment.
                value => Some(value.to_plain_text().replace(char::is_control, " ")),
            },
            Self::Number => to_decimal(value).map(|number| number.to_string()),
            Self::Implied(places) => to_decimal(value).and_then(|number| write_implied(number, places)),
            Self::Date => split_time(value).map(|(date, _)| date),
            Self::Time => write_time(value),
            Self::DateTime => {
                let (date, time) = split_time(value).ok_or_else(|| self.describe())?;
                return Ok(match time {
                    Some(time) => (date + &time, Some("203")),
                    None => (date, Some("102")),
                });
            }
        };
        text.map(|text| (text, None)).ok_or_else(|| self.describe())
    }

    fn describe(self) -> String {
        match self {
            Self::Text => "a text".to_owned(),
            Self::Number => "a number".to_owned(),
            Self::Implied(places) => format!("a number with at most {places} decimal places"),
            Self::Date => "a date such as 2026-12-31".to_owned(),
            Self::Time => "a time such as 2026-12-31T10:00:00Z".to_owned(),
            Self::DateTime => "a date or a time".to_owned(),
        }
    }
}

/// Reads a number digit for digit. Both standards allow leading zeros, and EDIFACT a decimal comma.
fn read_number(text: &str, implied: Option<u8>) -> Option<Value> {
    let text = text.trim();
    let (sign, digits) = match text.strip_prefix('-') {
        Some(rest) => ("-", rest),
        None => ("", text.strip_prefix('+').unwrap_or(text)),
    };
    let padded;
    let (whole, fraction) = match implied {
        Some(places) => {
            let places = usize::from(places);
            padded = format!("{digits:0>width$}", width = places + 1);
            padded.split_at_checked(padded.len().checked_sub(places)?)?
        }
        None => digits.split_once(['.', ',']).unwrap_or((digits, "")),
    };
    let is_number = digits.len() <= 64
        && !digits.is_empty()
        && !(whole.is_empty() && fraction.is_empty())
        && whole.bytes().chain(fraction.bytes()).all(|byte| byte.is_ascii_digit());
    if !is_number {
        return None;
    }
    let whole = whole.trim_start_matches('0');
    let whole = if whole.is_empty() { "0" } else { whole };
    let point = if fraction.is_empty() { "" } else { "." };
    let json = format!("{sign}{whole}{point}{fraction}");
    Value::from_json(json.as_bytes(), json.len()).ok()
}

fn to_decimal(value: &Value) -> Option<Decimal> {
    value.as_decimal().or_else(|| Value::parse_decimal(value.as_text()?))
}

fn write_implied(number: Decimal, places: u8) -> Option<String> {
    let shifted = number.checked_mul(Decimal::from(10_u64.checked_pow(places.into())?))?;
    shifted.fract().is_zero().then(|| shifted.trunc().to_string())
}

/// Reads `20261231` or `261231`, which is in this century.
fn read_date(text: &str) -> Option<String> {
    let digits = text.bytes().all(|byte| byte.is_ascii_digit()).then_some(text)?;
    let date = match digits.len() {
        6 => format!("20{}-{}-{}", &digits[..2], &digits[2..4], &digits[4..]),
        8 => format!("{}-{}-{}", &digits[..4], &digits[4..6], &digits[6..]),
        _ => return None,
    };
    Timestamp::parse_date(&date).map(|_| date)
}

/// Reads `1030`, `103015` or `10301500`, with hundredths of a second, which are left out.
fn read_time(text: &str) -> Option<String> {
    let digits = text.bytes().all(|byte| byte.is_ascii_digit()).then_some(text)?;
    let seconds = match digits.len() {
        4 => "00",
        6..=8 => &digits[4..6],
        _ => return None,
    };
    let time = format!("{}:{}:{seconds}", &digits[..2], &digits[2..4]);
    Timestamp::parse_date(&format!("2000-01-01T{time}")).map(|_| time)
}

/// Reads a date with or without a time. Other forms, such as weeks and periods, stay as they are.
fn read_date_time(text: &str, form: &str) -> Option<String> {
    let date_length = match (form, text.len()) {
        ("101" | "201", _) => 6,
        ("102" | "203" | "204", _) | ("", 8 | 12 | 14) => 8,
        _ => return Some(text.to_owned()),
    };
    let (date, time) = text.split_at_checked(date_length)?;
    let date = read_date(date)?;
    if time.is_empty() { Some(date) } else { Some(format!("{date}T{}", read_time(time)?)) }
}

/// Returns the digits of a date, and of its time if it has one. A time with an offset is converted to UTC.
fn split_time(value: &Value) -> Option<(String, Option<String>)> {
    let text = value.as_text()?;
    let at = Timestamp::parse_date(text)?.to_string();
    let digits = |part: &str| part.bytes().filter(u8::is_ascii_digit).map(char::from).collect::<String>();
    let time = (text.len() > "2026-12-31".len()).then(|| digits(at.get(11..16).unwrap_or_default()));
    Some((digits(at.get(..10)?), time))
}

/// Returns the digits of a time of day, given alone or with its date.
fn write_time(value: &Value) -> Option<String> {
    let text = value.as_text()?;
    let dated = if text.get(2..3) == Some(":") { format!("2000-01-01T{text}") } else { text.to_owned() };
    split_time(&Value::from(dated))?.1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_keep_every_digit() {
        for (kind, text, json) in [
            (ElementKind::Number, "0010.50", "10.50"),
            (ElementKind::Number, "-,5", "-0.5"),
            (ElementKind::Number, "+7.", "7"),
            (ElementKind::Implied(2), "1050", "10.50"),
            (ElementKind::Implied(2), "-5", "-0.05"),
            (ElementKind::Implied(0), "000", "0"),
        ] {
            assert_eq!(kind.read(text, "").expect(text).to_json(), json);
        }
        for text in ["", "-", ".", "1e3", "1.2.3", "1 000", "１"] {
            assert_eq!(ElementKind::Number.read(text, ""), Err(ElementError::Number), "{text}");
            assert_eq!(ElementKind::Implied(2).read(text, ""), Err(ElementError::Number), "{text}");
        }
    }

    #[test]
    fn what_is_written_has_no_more_places_than_its_type() {
        let write = |kind: ElementKind, text: &str| kind.write(&Value::from(text)).map(|(text, _)| text);
        assert_eq!(write(ElementKind::Implied(2), "10.5").as_deref(), Ok("1050"));
        assert_eq!(write(ElementKind::Implied(2), "-0.050").as_deref(), Ok("-5"));
        assert!(write(ElementKind::Implied(2), "10.555").is_err());
        assert_eq!(write(ElementKind::Number, "10.50").as_deref(), Ok("10.50"));
        assert_eq!(write(ElementKind::Text, "a\r\nb").as_deref(), Ok("a  b"));
    }

    #[test]
    fn dates_and_times_are_those_of_expressions() {
        let read = |kind: ElementKind, text: &str, form: &str| {
            kind.read(text, form).map(|value| value.to_plain_text())
        };
        assert_eq!(read(ElementKind::Date, "20261231", "").as_deref(), Ok("2026-12-31"));
        assert_eq!(read(ElementKind::Date, "261231", "").as_deref(), Ok("2026-12-31"));
        assert_eq!(read(ElementKind::Date, "20261331", ""), Err(ElementError::Date));
        assert_eq!(read(ElementKind::Time, "1030", "").as_deref(), Ok("10:30:00"));
        assert_eq!(read(ElementKind::Time, "2561", ""), Err(ElementError::Time));
        assert_eq!(read(ElementKind::DateTime, "202612311030", "203").as_deref(), Ok("2026-12-31T10:30:00"));
        assert_eq!(read(ElementKind::DateTime, "202652", "616").as_deref(), Ok("202652"));
        let written = ElementKind::DateTime.write(&Value::from("2026-12-31T10:30:00+01:00"));
        assert_eq!(written, Ok(("202612310930".to_owned(), Some("203"))));
        assert_eq!(ElementKind::Date.write(&Value::from("2026-12-31")), Ok(("20261231".to_owned(), None)));
        for time in ["10:30:00", "10:30", "2026-12-31T10:30:00Z"] {
            assert_eq!(ElementKind::Time.write(&Value::from(time)), Ok(("1030".to_owned(), None)), "{time}");
        }
        assert!(ElementKind::Date.write(&Value::from("soon")).is_err());
    }
}
