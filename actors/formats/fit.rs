//! Converts values of untyped formats, such as XML and forms, to the types that a schema expects.

use std::collections::BTreeSet;
use std::sync::Arc;

use syncline_model::value::Value;

use crate::schema::{Schema, Type};

/// Converts data to the types that all of `schemas` agree on. XML and forms cannot distinguish a list of one item from a single value, or a number
/// from a text:
///
/// - where only a list is allowed, a single value becomes one;
/// - where only a list or only a map is allowed, an empty element becomes an empty one;
/// - where only numbers or only truth values are allowed, a text that is one becomes it, digit for digit.
///
/// Everything else stays as it is, for the schema to judge. Returns `None` if nothing changes.
pub fn fit(value: &Value, schemas: &[&Schema]) -> Option<Value> {
    match find_common_type(schemas)? {
        TargetType::List => fit_list(value, schemas),
        TargetType::Map if is_blank(value) => Some(Value::Map(Arc::default())),
        TargetType::Number => {
            let text = value.as_text()?.trim();
            Value::from_json(text.as_bytes(), text.len()).ok().filter(Value::is_number)
        }
        TargetType::Bool => match value.as_text()?.trim() {
            "true" | "1" => Some(Value::Bool(true)),
            "false" | "0" => Some(Value::Bool(false)),
            _ => None,
        },
        TargetType::Map | TargetType::Other => fit_members(value, schemas),
    }
}

enum TargetType {
    List,
    Map,
    Number,
    Bool,
    Other,
}

/// Returns the type that all schemas want, besides null. `None` without schemas.
fn find_common_type(schemas: &[&Schema]) -> Option<TargetType> {
    let types = |schema: &&Schema| -> BTreeSet<Type> {
        let types = schema.rules().map(|rules| &rules.types).into_iter().flatten();
        types.copied().filter(|one| *one != Type::Null).collect()
    };
    let mut all = schemas.iter().map(types);
    let first = all.next()?;
    let numbers = [Type::Integer, Type::Fraction];
    if !all.all(|other| other == first) {
        return Some(TargetType::Other);
    }
    Some(match first.first() {
        Some(Type::List) if first.len() == 1 => TargetType::List,
        Some(Type::Map) if first.len() == 1 => TargetType::Map,
        Some(Type::Bool) if first.len() == 1 => TargetType::Bool,
        Some(_) if first.iter().all(|one| numbers.contains(one)) => TargetType::Number,
        _ => TargetType::Other,
    })
}

fn is_blank(value: &Value) -> bool {
    value.as_text().is_some_and(|text| text.trim().is_empty())
}

fn fit_list(value: &Value, schemas: &[&Schema]) -> Option<Value> {
    let items: Vec<&Schema> = schemas.iter().filter_map(|schema| Some(&schema.rules()?.items)).collect();
    match value {
        Value::Null => None,
        Value::List(list) => {
            let fitted: Vec<_> = list.iter().map(|item| fit(item, &items)).collect();
            let is_changed = fitted.iter().any(Option::is_some);
            let merged = fitted.into_iter().zip(&**list).map(|(new, old)| new.unwrap_or_else(|| old.clone()));
            is_changed.then(|| Value::list(merged))
        }
        blank if is_blank(blank) => Some(Value::list([])),
        item => Some(Value::list([fit(item, &items).unwrap_or_else(|| item.clone())])),
    }
}

fn fit_members(value: &Value, schemas: &[&Schema]) -> Option<Value> {
    let entries = value.as_map()?;
    let fitted = entries.iter().filter_map(|(name, member)| {
        let schemas: Option<Vec<&Schema>> =
            schemas.iter().map(|schema| schema.rules()?.properties.get(name.as_str())).collect();
        Some((name.clone(), fit(member, &schemas?)?))
    });
    let fitted: Vec<_> = fitted.collect();
    (!fitted.is_empty()).then(|| {
        let mut entries = entries.clone();
        entries.extend(fitted);
        Value::Map(Arc::new(entries))
    })
}
