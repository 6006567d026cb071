//! Reads the members of a map, with errors that name them, and builds maps.

use jiff::civil::Date;
use jiff::tz::TimeZone;
use rust_decimal::Decimal;
use syncline_model::money::MoneyAmount;
use syncline_model::value::{SmolStr, Value};

use crate::facts::FactTime;

/// No amount or quantity is as large as this, so no sum of them overflows.
pub(crate) const AMOUNT_MAX: i64 = 1_000_000_000_000_000;

/// A map within a page of figures, or within the planner's input.
pub(crate) struct PageRecord<'p> {
    pub(crate) value: &'p Value,
    pub(crate) system: usize,
    pub(crate) zone: &'p TimeZone,
}

impl<'p> PageRecord<'p> {
    /// Opens a value that is of no system of a tie-out. Its times are in UTC.
    pub(crate) fn new(value: &'p Value) -> Self {
        static UTC: TimeZone = TimeZone::UTC;
        Self { value, system: 0, zone: &UTC }
    }

    pub(crate) fn get(&self, name: &str) -> Option<&Value> {
        self.value.get(name).filter(|value| !value.is_null())
    }

    pub(crate) fn read_text(&self, name: &str) -> SmolStr {
        self.get(name).map_or_default(to_text)
    }

    /// Returns a member's text, unless it is absent or empty.
    pub(crate) fn find_text(&self, name: &str) -> Option<SmolStr> {
        Some(self.read_text(name)).filter(|text| !text.is_empty())
    }

    /// Returns a member that is a map. An absent one has no members.
    pub(crate) fn open(&self, name: &str) -> Self {
        Self { value: self.value.get(name).unwrap_or(&Value::Null), ..*self }
    }

    pub(crate) fn read_texts(&self, name: &str) -> Vec<SmolStr> {
        let all = self.get(name).and_then(Value::as_list).unwrap_or_default().iter();
        let mut texts: Vec<SmolStr> =
            all.filter(|value| !value.is_null()).map(to_text).filter(|text| !text.is_empty()).collect();
        texts.dedup();
        // A copy has no spare room, which would add up over a month's records.
        texts.as_slice().to_vec()
    }

    pub(crate) fn is_set(&self, name: &str) -> bool {
        self.get(name).and_then(Value::as_bool).unwrap_or(false)
    }

    pub(crate) fn read_word<T: Copy>(&self, name: &str, words: &[(&str, T)]) -> Result<T, String> {
        let text = self.read_text(name);
        let found = words.iter().find(|(word, _)| *word == text).map(|(_, meaning)| *meaning);
        found.ok_or_else(|| {
            let known: Vec<&str> = words.iter().map(|(word, _)| *word).collect();
            format!("`{name}` is `{text}`, and must be one of {}", known.join(", "))
        })
    }

    pub(crate) fn read_number(&self, name: &str) -> Result<Decimal, String> {
        self.get(name)
            .and_then(to_number)
            .ok_or_else(|| format!("`{name}` must be a number of at most 15 digits"))
    }

    pub(crate) fn read_money(&self, name: &str) -> Result<MoneyAmount, String> {
        self.open(name).to_money().map_err(|why| format!("`{name}`: {why}"))
    }

    pub(crate) fn read_day(&self, name: &str) -> Result<Date, String> {
        self.read_text(name).parse().map_err(|_why| format!("`{name}` must be a day, such as 2027-01-31"))
    }

    pub(crate) fn read_time(&self, name: &str) -> Result<FactTime, String> {
        let text = self.read_text(name);
        let time = if text.len() == 10 {
            text.parse().ok().and_then(|day| FactTime::at_end_of(day, self.zone))
        } else {
            text.parse().ok().map(|at| FactTime::new(at, self.zone))
        };
        time.ok_or_else(|| format!("`{name}` must be a day, or a time with its offset"))
    }

    pub(crate) fn read_optional<T>(
        &self,
        name: &str,
        read: fn(&Self, &str) -> Result<T, String>,
    ) -> Result<Option<T>, String> {
        self.get(name).map(|_| read(self, name)).transpose()
    }

    pub(crate) fn read_all<T>(
        &self,
        name: &str,
        read: impl Fn(&Self) -> Result<T, String>,
    ) -> Result<Vec<T>, String> {
        let list = self.value.get(name).and_then(Value::as_list).unwrap_or_default();
        let mut all = Vec::with_capacity(list.len());
        for value in list {
            let record = Self { value, ..*self };
            all.push(
                read(&record)
                    .map_err(|why| format!("{name} {}: {why}", record.read_text("id")).replace(" :", ":"))?,
            );
        }
        Ok(all)
    }

    /// Reads an amount that must be in the currency of another.
    pub(crate) fn read_part(&self, name: &str, whole: &MoneyAmount) -> Result<MoneyAmount, String> {
        let part = self.read_money(name)?;
        whole.require_same(&part).map(|_| part).map_err(|error| format!("`{name}`: {error}"))
    }

    /// Also reads text such as `119.00 EUR`, which stays text in the result of an operation without `returns`.
    pub(crate) fn to_money(&self) -> Result<MoneyAmount, String> {
        let money = MoneyAmount::from_value(self.value)
            .or_else(|| MoneyAmount::parse(self.value.as_text()?))
            .filter(|money| money.amount.abs() < Decimal::from(AMOUNT_MAX));
        money.ok_or_else(|| "it must be money of at most 15 digits".to_owned())
    }
}

pub(crate) fn to_text(value: &Value) -> SmolStr {
    value.as_text().map_or_else(|| value.to_plain_text().into(), |text| text.trim().into())
}

pub(crate) fn to_number(value: &Value) -> Option<Decimal> {
    value.as_decimal().filter(|number| number.abs() < Decimal::from(AMOUNT_MAX))
}

/// Returns a map of the members that have a value.
pub(crate) fn to_map<const N: usize>(members: [(&str, Option<Value>); N]) -> Value {
    Value::map(members.into_iter().filter_map(|(name, value)| Some((name, value?))))
}
