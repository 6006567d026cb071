//! Compares a value with the form in which a system gives it back.

use std::cmp::Ordering;

use syncline_model::value::{SmolStr, Value};

/// Minimum number of digits of a telephone number.
const DIGITS_MIN: usize = 6;

/// Maximum number of digits of a country's calling code (ITU-T E.164).
const COUNTRY_CODE_MAX: usize = 3;

pub(super) fn is_same(one: &Value, other: &Value) -> bool {
    let covers = |one: &Value, other: &Value| {
        let has = |(name, value): (&SmolStr, &Value)| is_same(value, other.get(name).unwrap_or(&Value::Null));
        one.as_map().is_some_and(|members| members.iter().all(has))
    };
    one == other
        || (one.is_blank() && other.is_blank())
        || one.compare_numbers(other) == Some(Ordering::Equal)
        || (covers(one, other) && covers(other, one))
}

/// Returns true if two values differ at most in letter case, spaces, punctuation, the way a telephone number is written, or the order of a list.
pub(super) fn is_alike(one: &Value, other: &Value) -> bool {
    match (one, other) {
        _ if is_same(one, other) => true,
        (Value::Text(one), Value::Text(other)) => {
            let letters = fold(one);
            (!letters.is_empty() && letters == fold(other)) || is_same_number(one, other)
        }
        (Value::List(one), Value::List(other)) => {
            one.len() == other.len()
                && one.iter().all(|item| other.contains(item))
                && other.iter().all(|item| one.contains(item))
        }
        _ => false,
    }
}

/// Returns true if `seen` may be what a system has made of `sent`: alike, or its own word for nothing.
pub fn is_echo_of(sent: &Value, seen: &Value) -> bool {
    is_alike(sent, seen)
        || (sent.is_blank() && (is_same(seen, &Value::Bool(false)) || is_same(seen, &Value::Int(0))))
}

/// Like [`is_echo_of`], for a system that may keep only `length` characters.
pub fn is_cut_echo_of(sent: &Value, seen: &Value, length: Option<usize>) -> bool {
    let is_cut =
        |(text, length): (&str, usize)| is_alike(&text.chars().take(length).collect::<String>().into(), seen);
    is_echo_of(sent, seen) || sent.as_text().zip(length).is_some_and(is_cut)
}

fn fold(text: &str) -> String {
    text.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_uppercase).collect()
}

/// Returns true if both are one telephone number, with or without the country's code.
fn is_same_number(one: &str, other: &str) -> bool {
    let split = |text: &str| {
        let text = text.trim().replace("(0)", "");
        let is_number = text.chars().all(|c| c.is_ascii_digit() || " +-./()\u{a0}".contains(c));
        let digits: String = text.chars().filter(char::is_ascii_digit).skip_while(|c| *c == '0').collect();
        let has_code = text.starts_with('+') || text.starts_with("00");
        (is_number && digits.len() >= DIGITS_MIN).then_some((has_code, digits))
    };
    match (split(one), split(other)) {
        (Some((true, one)), Some((true, other))) => one == other,
        (Some((true, long)), Some((false, short))) | (Some((false, short)), Some((true, long))) => {
            long.strip_suffix(&short).is_some_and(|code| code.len() <= COUNTRY_CODE_MAX)
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reformatted_value_is_an_echo_and_another_value_is_not() {
        for (sent, seen, is_echo) in [
            ("Müller & Söhne GmbH", "MÜLLER & SÖHNE GMBH", true),
            ("Große Straße 1", "GROSSE STRASSE 1", true),
            ("AP@Acme.example ", "ap@acme.example", true),
            ("040 123456", "+49 40 123456", true),
            ("+49 (0)40 123-456", "004940123456", true),
            ("(415) 555-0100", "+14155550100", true),
            ("Lindenstrasse 123", "Lindenstrasse 12", false),
            ("Acme GmbH", "Acme", false),
            ("Acme Industrial", "Acme Industrial GmbH", false),
            ("+49 40 123456", "+49 40 123457", false),
            ("+49 40 123456", "+43 40 123456", false),
            ("1234567", "234567", false),
            ("-", "?", false),
            ("Acme", "", false),
        ] {
            assert_eq!(is_echo_of(&sent.into(), &seen.into()), is_echo, "{sent} and {seen}");
        }
        let is_cut =
            |length| is_cut_echo_of(&"Lindenstrasse 123".into(), &"LINDENSTRASSE 12".into(), Some(length));
        assert_eq!([15, 16, 40].map(is_cut), [false, true, false]);
        assert!(is_echo_of(&Value::Null, &Value::Bool(false)) && !is_echo_of(&Value::Null, &Value::Int(1)));
        assert!(!is_echo_of(&Value::parse_number("0.1648").unwrap(), &Value::parse_number("0.16").unwrap()));
    }
}
