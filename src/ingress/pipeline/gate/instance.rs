//! Lets the schema validator read our values in place, without converting them to JSON.

use std::borrow::Cow;
use std::collections::{BTreeMap, HashSet, btree_map};

use jsonschema::JsonType;
use jsonschema::json::{Array, Json, JsonNumber, Node, NodeIdentity, Object};
use syncline_model::value::{Entries, SmolStr, Value};

/// The instance type that validators are compiled for.
#[derive(Debug)]
pub(super) struct BorrowedJson;

impl Json for BorrowedJson {
    type Node<'a> = &'a Value;
    type PreparedKey = String;
    type StringBuffer = Value;
    const ACYCLIC: bool = true;

    fn prepare_key(key: &str) -> String {
        key.to_owned()
    }

    fn with_string_node<T>(buffer: &mut Value, string: &str, f: impl FnOnce(&Value) -> T) -> T {
        *buffer = Value::from(string);
        f(buffer)
    }
}

/// A number with all its digits.
pub(super) struct Number<'a>(&'a Value);

/// Converts a decimal of few digits to the nearest double without writing and parsing it: both operands are exact, so the division rounds once.
fn divide_out(number: &Value) -> Option<f64> {
    let Value::Decimal(decimal) = number else { return None };
    let digits = i32::try_from(decimal.mantissa()).ok()?;
    Some(f64::from(digits) / f64::from(10_u32.checked_pow(decimal.scale())?))
}

impl JsonNumber for Number<'_> {
    fn as_u64(&self) -> Option<u64> {
        if let Value::Int(int) = self.0 { u64::try_from(*int).ok() } else { None }
    }

    fn as_i64(&self) -> Option<i64> {
        if let Value::Int(int) = self.0 { Some(*int) } else { None }
    }

    fn as_f64(&self) -> Option<f64> {
        divide_out(self.0).or_else(|| self.to_number().as_f64())
    }

    fn as_str(&self) -> Cow<'_, str> {
        Cow::Owned(self.0.to_plain_text())
    }

    fn to_number(&self) -> Cow<'_, serde_json::Number> {
        match self.0.to_serde_json() {
            serde_json::Value::Number(number) => Cow::Owned(number),
            other => unreachable!("a number is a number in JSON, not {other}"),
        }
    }

    fn is_integer(&self) -> bool {
        match self.0 {
            Value::Decimal(decimal) => decimal.is_integer(),
            // A number with more digits than a decimal can hold is an integer only if it has no decimal point.
            Value::Digits(text) => text.bytes().all(|byte| byte == b'-' || byte.is_ascii_digit()),
            _ => true,
        }
    }

    fn is_written_as_integer(&self) -> bool {
        matches!(self.0, Value::Int(_))
    }
}

impl<'a> Node<'a, BorrowedJson> for &'a Value {
    type Object = &'a Entries;
    type Array = &'a [Value];
    type Number = Number<'a>;

    fn as_object(&self) -> Option<Self::Object> {
        self.as_map()
    }

    fn as_array(&self) -> Option<Self::Array> {
        self.as_list()
    }

    fn as_string(&self) -> Option<Cow<'a, str>> {
        self.as_text().map(Cow::Borrowed)
    }

    fn as_number(&self) -> Option<Self::Number> {
        Value::is_number(self).then_some(Number(self))
    }

    fn as_boolean(&self) -> Option<bool> {
        if let Value::Bool(value) = self { Some(*value) } else { None }
    }

    fn is_null(&self) -> bool {
        matches!(self, Value::Null)
    }

    fn is_number(&self) -> bool {
        Value::is_number(self)
    }

    fn json_type(&self) -> JsonType {
        match self {
            Value::Null => JsonType::Null,
            Value::Bool(_) => JsonType::Boolean,
            Value::Int(_) | Value::Decimal(_) | Value::Digits(_) => JsonType::Number,
            Value::Text(_) => JsonType::String,
            Value::List(_) => JsonType::Array,
            Value::Map(_) => JsonType::Object,
        }
    }

    fn equals_value(&self, expected: &serde_json::Value) -> bool {
        match (self, expected) {
            (Value::Text(text), serde_json::Value::String(expected)) => **text == **expected,
            (Value::Text(_), _) | (_, serde_json::Value::String(_)) => false,
            _ => jsonschema::json::cmp::equal(&Node::<BorrowedJson>::to_value(self), expected),
        }
    }

    fn to_value(&self) -> Cow<'a, serde_json::Value> {
        Cow::Owned(self.to_serde_json())
    }

    fn identity(&self) -> Option<NodeIdentity> {
        Some(NodeIdentity::new(std::ptr::from_ref::<Value>(self).addr()))
    }
}

impl<'a> Object<'a, BorrowedJson> for &'a Entries {
    type Node = &'a Value;
    type MemberName = &'a str;
    type MembersIter = MemberIter<'a>;

    fn len(&self) -> usize {
        BTreeMap::len(self)
    }

    fn get(&self, key: &String) -> Option<&'a Value> {
        BTreeMap::get(self, key.as_str())
    }

    fn members(&self) -> MemberIter<'a> {
        MemberIter(self.iter())
    }
}

/// The members of an object.
pub(super) struct MemberIter<'a>(btree_map::Iter<'a, SmolStr, Value>);

impl<'a> Iterator for MemberIter<'a> {
    type Item = (&'a str, &'a Value);

    fn next(&mut self) -> Option<Self::Item> {
        self.0.next().map(|(name, value)| (name.as_str(), value))
    }
}

impl<'a> Array<'a, BorrowedJson> for &'a [Value] {
    type Node = &'a Value;
    type ElementsIter = std::slice::Iter<'a, Value>;

    fn len(&self) -> usize {
        <[Value]>::len(self)
    }

    fn elements(&self) -> Self::ElementsIter {
        self.iter()
    }

    /// Returns true if all items differ, in linear time. The validator's own hash is the same for all lists of empty lists, which makes it quadratic.
    fn is_unique(&self) -> bool {
        let mut seen = HashSet::with_capacity(<[Value]>::len(self));
        self.iter().all(|item| {
            let mut text = Vec::new();
            write_canonical(item, &mut text);
            seen.insert(text)
        })
    }
}

/// Writes a value as canonical JSON, with numbers as short as possible: equal values give equal bytes.
fn write_canonical(value: &Value, out: &mut Vec<u8>) {
    match value {
        Value::List(items) => {
            out.push(b'[');
            for item in items.iter() {
                write_canonical(item, out);
                out.push(b',');
            }
            out.push(b']');
        }
        Value::Map(members) => {
            out.push(b'{');
            for (name, member) in members.iter() {
                Value::from(name.as_str()).write_json(out);
                out.push(b':');
                write_canonical(member, out);
                out.push(b',');
            }
            out.push(b'}');
        }
        other => match other.as_decimal() {
            Some(number) => out.extend_from_slice(number.normalize().to_string().as_bytes()),
            None => other.write_json(out),
        },
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    fn schemas() -> Vec<serde_json::Value> {
        vec![
            json!({"type": "object", "required": ["a"], "properties": {"a": {"type": "integer"}, "b": {"type": ["string", "null"], "minLength": 2}}, "additionalProperties": false}),
            json!({"type": "array", "uniqueItems": true, "items": {"enum": ["x", "xx", 1, 1.5, null, true, {"a": 1}]}}),
            json!({"oneOf": [{"type": "number", "multipleOf": 0.5, "maximum": 3}, {"type": "string", "pattern": "^x+$"}, {"const": [1]}]}),
            json!({"$defs": {"t": {"type": ["object", "integer", "boolean"], "additionalProperties": {"$ref": "#/$defs/t"}, "propertyNames": {"maxLength": 1}}}, "$ref": "#/$defs/t"}),
        ]
    }

    fn instance() -> impl Strategy<Value = serde_json::Value> {
        let leaf = prop_oneof![
            Just(json!(null)),
            any::<bool>().prop_map(|b| json!(b)),
            (-4..5_i64).prop_map(|n| json!(n)),
            (-8..9_i64)
                .prop_map(|n| serde_json::from_str(&format!("{}.{}", n / 2, n.abs() % 2 * 5)).unwrap()),
            "x{0,3}".prop_map(|text| json!(text)),
        ];
        leaf.prop_recursive(3, 12, 4, |inner| {
            prop_oneof![
                prop::collection::vec(inner.clone(), 0..4).prop_map(|items| json!(items)),
                prop::collection::btree_map("[abc]{1,2}", inner, 0..4).prop_map(|entries| json!(entries)),
            ]
        })
    }

    #[test]
    fn items_that_hash_alike_are_compared_in_no_time() {
        let schema = json!({"uniqueItems": true});
        let lent = jsonschema::options_for::<BorrowedJson>().build(&schema).unwrap();
        // Each item encodes its number in binary, with `[]` for 0 and `[[]]` for 1.
        let bit = |n: u32, place: u32| if (n >> place) & 1 == 0 { json!([]) } else { json!([[]]) };
        let item = |n: u32| serde_json::Value::Array((0..14).map(|place| bit(n, place)).collect());
        let items: Vec<serde_json::Value> = (0..16_000).map(item).collect();
        assert!(lent.is_valid(&Value::from(&json!(items))));
        assert!(!lent.is_valid(&Value::from(&json!([1, [], 1.0]))));
    }

    proptest! {
        #[test]
        fn a_short_decimal_becomes_the_double_that_its_text_names(whole in -99_999..99_999_i32, fraction in "[0-9]{0,3}[1-9]") {
            let text = format!("{whole}.{fraction}");
            let number = Value::from_json(text.as_bytes(), 64).unwrap();
            let parsed = text.parse::<f64>().unwrap();
            prop_assert_eq!(divide_out(&number).map(f64::to_bits), Some(parsed.to_bits()));
        }

        #[test]
        fn a_value_of_ours_is_judged_as_the_json_it_was_read_from(instance in instance()) {
            let value = Value::from_json(instance.to_string().as_bytes(), 1 << 20).unwrap();
            for schema in schemas() {
                let lent = jsonschema::options_for::<BorrowedJson>().build(&schema).unwrap();
                let plain = jsonschema::validator_for(&schema).unwrap();
                prop_assert_eq!(lent.is_valid(&value), plain.is_valid(&instance), "{} under {}", &instance, &schema);
                let ours: Vec<_> = lent
                    .iter_errors(&value)
                    .map(|error| format!("{} {}", error.instance_path(), error.masked()))
                    .collect();
                let plain: Vec<_> = plain
                    .iter_errors(&instance)
                    .map(|error| format!("{} {}", error.instance_path(), error.masked()))
                    .collect();
                prop_assert_eq!(ours, plain);
            }
        }
    }
}
