//! The types of a table's columns, and the spellings that each accepts.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use rust_decimal::Decimal;

use crate::document::suggest::suggest;

/// One country a line: its code, then other names for it. Has ISO 3166-1, and six territories that shops and tax offices use.
const COUNTRIES: &str = include_str!("countries.txt");

/// The cell that stands for every country or rate.
const WILDCARD: &str = "*";

/// A declared column of a table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TypedColumn {
    /// The name that expressions use.
    pub name: String,
    /// The type of its cells.
    pub kind: CellType,
    /// True if its cells may be empty. The file may then leave the column out.
    pub is_optional: bool,
}

/// The type of a column's cells.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CellType {
    /// A country's two letters, read in upper case; or `*`.
    Country,
    /// A percentage, read without `%` and trailing zeros; or `*`.
    Rate,
    /// An id in another system, read as it is written.
    Code,
    /// One of these words, in any case.
    Choice(Vec<String>),
    /// Any text.
    Text,
}

/// A mistake in a cell, or a doubt about it.
pub(super) struct CellFault {
    pub(super) message: String,
    pub(super) fix: String,
}

impl CellType {
    /// Returns a cell in the spelling that expressions see.
    pub(super) fn normalize(&self, cell: &str) -> Result<String, CellFault> {
        let refuse = |what: &str, fix: String| CellFault { message: format!("`{cell}` {what}"), fix };
        match self {
            Self::Country | Self::Rate if cell == WILDCARD => Ok(cell.to_owned()),
            Self::Country => match find_country(cell) {
                Some(code) if code.eq_ignore_ascii_case(cell) => Ok(code.to_owned()),
                Some(code) => Err(refuse("is not a country code", format!("write `{code}`"))),
                None => Err(refuse("is not a country code", self.describe_fix())),
            },
            Self::Rate => parse_rate(cell)
                .map(|rate| rate.to_string())
                .ok_or_else(|| refuse("is not a rate", self.describe_fix())),
            Self::Code if is_scientific(cell) => Err(refuse(
                "is a code that a spreadsheet has turned into a number",
                "format the column as text in the spreadsheet, and enter the code again".to_owned(),
            )),
            Self::Code | Self::Text => Ok(cell.to_owned()),
            Self::Choice(words) => {
                let lower = cell.to_lowercase();
                words.iter().find(|word| word.to_lowercase() == lower).cloned().ok_or_else(|| {
                    let near = suggest(&lower, words.iter().map(String::as_str));
                    let fix =
                        near.map_or_else(|| self.describe_fix(), |near| format!("did you mean `{near}`?"));
                    refuse("is none of the choices", fix)
                })
            }
        }
    }

    /// Returns a doubt about a valid cell that probably means something else.
    pub(super) fn find_doubt(&self, cell: &str, is_quoted: bool) -> Option<CellFault> {
        match self {
            // Rates such as 0.25 % exist, so a fraction is neither converted nor refused.
            Self::Rate if !cell.ends_with('%') => {
                let rate = parse_rate(cell).filter(|rate| !rate.is_zero() && *rate < Decimal::ONE)?;
                let percent = (rate * Decimal::ONE_HUNDRED).normalize();
                Some(CellFault {
                    message: format!("`{cell}` is read as {rate} %, not as {percent} %"),
                    fix: format!("write `{percent}`, or `{rate}%` if the rate is that low"),
                })
            }
            // A comma needs quotes anyway, so they confirm nothing there.
            Self::Code if !is_quoted || cell.contains(',') => {
                let code = strip_number_format(cell)?;
                let other =
                    if cell.contains(',') { "" } else { ", or put the cell in double quotes if it is right" };
                Some(CellFault {
                    message: format!(
                        "`{cell}` looks like a code that a spreadsheet has formatted as a number"
                    ),
                    fix: format!("write `{code}`{other}"),
                })
            }
            _ => None,
        }
    }

    /// Returns the advice on what to write into a cell.
    pub(super) fn describe_fix(&self) -> String {
        match self {
            Self::Country => "write the two letters of one country, such as `FR`, or `*` for all".to_owned(),
            Self::Rate => "write a percentage, such as `19` or `5.5%`, or `*` for all".to_owned(),
            Self::Code | Self::Text => "fill it in, or delete the row".to_owned(),
            Self::Choice(words) => format!("write one of: {}", words.join(", ")),
        }
    }
}

/// Returns the code and the English name of each country.
pub fn list_countries() -> impl Iterator<Item = (&'static str, &'static str)> {
    COUNTRIES.lines().filter_map(|line| Some((&line[..2], line.split(';').find(|name| name.len() > 3)?)))
}

/// Returns the code of the country that has this code or name.
fn find_country(name: &str) -> Option<&'static str> {
    static CODES: LazyLock<BTreeMap<String, &str>> = LazyLock::new(|| {
        COUNTRIES
            .lines()
            .flat_map(|line| line.split(';').map(|name| (name.to_lowercase(), &line[..2])))
            .collect()
    });
    CODES.get(&name.to_lowercase()).copied()
}

/// Parses a percentage. No rate has thousands, so a comma is a decimal mark. Above 100 it needs its `%`.
fn parse_rate(cell: &str) -> Option<Decimal> {
    let number = cell.strip_suffix('%').unwrap_or(cell).trim_end().replace(',', ".");
    if !is_whole_number(&number.replacen('.', "", 1)) {
        return None;
    }
    let rate = Decimal::from_str_exact(&number).ok()?.normalize();
    (rate <= Decimal::ONE_HUNDRED || cell.ends_with('%')).then_some(rate)
}

pub(super) fn is_whole_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Returns true for `4E+03` and `4,97e+3`.
fn is_scientific(cell: &str) -> bool {
    let parts = cell.split_once("E+").or_else(|| cell.split_once("e+"));
    parts.is_some_and(|(digits, power)| {
        is_whole_number(power) && digits.splitn(2, ['.', ',']).all(is_whole_number)
    })
}

/// Returns `4000` for `4000.0`, `4000,00`, `4,000` and `'4000`.
fn strip_number_format(cell: &str) -> Option<String> {
    let whole = [".0", ".00", ",0", ",00"].iter().find_map(|zeros| cell.strip_suffix(zeros)).unwrap_or(cell);
    let whole = whole.strip_prefix('\'').unwrap_or(whole);
    let is_grouped = whole.split(',').skip(1).all(|group| group.len() == 3);
    Some(whole.replace(',', "")).filter(|code| is_grouped && is_whole_number(code) && code != cell)
}
