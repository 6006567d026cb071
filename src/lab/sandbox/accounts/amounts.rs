//! Reads the members of an order, for the simulated shop and ERP.

use std::collections::BTreeMap;

use rust_decimal::Decimal;
use syncline_actors::money::MoneyAmount;
use syncline_actors::value::Value;

/// Returns the text at a path; empty if there is none.
pub(in crate::sandbox) fn read_text(record: &Value, path: &str) -> String {
    record.path(path).filter(|value| !value.is_null()).map_or_default(Value::to_plain_text)
}

pub(in crate::sandbox) fn read_number(record: &Value, path: &str) -> Decimal {
    Value::parse_decimal(&read_text(record, path)).unwrap_or_default().normalize()
}

pub(in crate::sandbox) fn list<'v>(record: &'v Value, path: &str) -> &'v [Value] {
    record.path(path).and_then(Value::as_list).unwrap_or_default()
}

/// Reads `{"amount": 119, "currency": "EUR"}` or `"119.00 EUR"`.
pub(in crate::sandbox) fn read_money(record: &Value, path: &str) -> Result<MoneyAmount, String> {
    let read =
        |value: &Value| MoneyAmount::from_value(value).or_else(|| MoneyAmount::parse(value.as_text()?));
    record.path(path).and_then(read).ok_or_else(|| format!("`{path}` is no amount with a currency"))
}

/// Returns the net amount and the tax of lines, by their rate.
pub(in crate::sandbox) fn add_up_by_rate(lines: &[Value]) -> Result<BTreeMap<Decimal, [Decimal; 2]>, String> {
    let mut sums = BTreeMap::<Decimal, [Decimal; 2]>::new();
    for line in lines {
        let [net, tax] = sums.entry(read_number(line, "tax_rate")).or_default();
        *net += read_money(line, "net")?.amount;
        *tax += read_money(line, "tax")?.amount;
    }
    Ok(sums)
}
