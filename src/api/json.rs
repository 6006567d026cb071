//! The parts that all resources share: pages of lists, and business data as JSON.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use syncline_model::value::Value;

/// One page of a list.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "{T}Page")]
pub struct Page<T> {
    /// The items, in order.
    pub items: Vec<T>,
    /// The value of `after` (`from` for timelines) for the next page; none on the last one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

/// Converts a value to JSON, digit for digit.
pub fn to_raw_json(value: &Value) -> Box<RawValue> {
    RawValue::from_string(value.to_json()).expect("a value is written as JSON")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_keep_their_digits_on_the_way_through() {
        let value = Value::from_json(br#"{"amount": 1000000000000000.10}"#, 100).expect("it is JSON");
        let text = serde_json::to_string(&Page { items: vec![to_raw_json(&value)], next: None })
            .expect("it is written");
        assert_eq!(text, r#"{"items":[{"amount":1000000000000000.10}]}"#);
        let page: Page<Box<RawValue>> = serde_json::from_str(&text).expect("it is read");
        assert_eq!(page.items[0].get(), r#"{"amount":1000000000000000.10}"#);
    }
}
