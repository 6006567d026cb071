//! Functions that rearrange lists and maps in linear time, where loops would take quadratic time.

use std::collections::{BTreeMap, BTreeSet};

use syncline_model::value::{Entries, SmolStr, Value};

use super::super::fault::{EvalFault, spend};
use super::super::types::ParameterType::{Anything, List, Text};
use super::super::types::ValueType;
use super::super::val::{EvalResult, ITEM, ListBuilder, Val, reserve};
use super::{Args, Function};

pub(super) static FUNCTIONS: &[Function] = &[
    Function::new("distinct", &[List], ValueType::List, keep_distinct),
    Function::new("flatten", &[List], ValueType::List, flatten),
    Function::new("merge", &[Anything, Anything], ValueType::Map, merge),
    Function::new("index_by", &[List, Text], ValueType::Map, index_by),
];

/// Returns a value in which equal numbers are written alike.
fn normalize(value: &Value) -> Value {
    match value {
        Value::Decimal(number) => Value::Decimal(number.normalize()),
        Value::List(items) => Value::list(items.iter().map(normalize)),
        Value::Map(entries) => Value::map(entries.iter().map(|(key, value)| (key.clone(), normalize(value)))),
        other => other.clone(),
    }
}

fn keep_distinct<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let (mut seen, mut kept) = (BTreeSet::new(), ListBuilder::default());
    for item in args.list(0)?.iter() {
        let value = item.clone().into_value()?;
        reserve(value.weight())?;
        if seen.insert(normalize(&value).to_json()) {
            kept.push(item)?;
        }
    }
    Ok(kept.finish())
}

fn flatten<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let (lists, mut all) = (args.list(0)?, ListBuilder::default());
    spend(lists.len())?;
    for item in lists.iter() {
        match item.items() {
            Some(inner) => inner.iter().try_for_each(|item| all.push(item))?,
            None => all.push(item)?,
        }
    }
    Ok(all.finish())
}

fn merge<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let mut all = Entries::new();
    for (at, given) in args.given.iter().enumerate() {
        let value = given.clone().into_value()?;
        let entries = value.as_map().ok_or_else(|| args.type_fault(at, "two maps"))?;
        reserve(entries.len() * ITEM)?;
        if all.is_empty() {
            all.clone_from(entries);
        } else {
            all.extend(entries.iter().map(|(key, value)| (key.clone(), value.clone())));
        }
    }
    Ok(Val::Made(Value::Map(all.into())))
}

/// Groups maps by one member. Those that lack it are left out.
fn index_by<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let (items, member) = (args.list(0)?, args.text(1)?);
    spend(items.len())?;
    let mut groups: BTreeMap<SmolStr, Vec<Value>> = BTreeMap::new();
    for item in items.iter() {
        if !item.is_map() {
            return Err(EvalFault::wrong(format!(
                "index_by() wants a list of maps, and an item is {}",
                item.kind_name()
            )));
        }
        let item = item.into_value()?;
        let key = crate::trace::get_member(&item, &member, true);
        let Some(key) = key.filter(|key| !key.is_null()) else { continue };
        let key = normalize(key).to_plain_text();
        reserve(ITEM + key.len())?;
        groups.entry(key.into()).or_default().push(item);
    }
    Ok(Val::Made(Value::map(groups.into_iter().map(|(key, items)| (key, Value::from(items))))))
}
