//! Compares the fields that a system reports with those that it had.

use syncline_model::id::EntityId;
use syncline_model::value::{SmolStr, Value};

/// The way in which a field loses its value, the gravest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum FieldLoss {
    /// It becomes empty.
    Emptied,
    /// A part of its text remains, as if one of the members of which it is made were missing.
    Shortened,
    /// It becomes another text, or true becomes false. Other values are not compared, since a record keeps them in its own form.
    Replaced,
}

/// A field that would lose its value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LostValue {
    /// The way in which it would lose it.
    pub loss: FieldLoss,
    /// The field's path.
    pub field: SmolStr,
    /// Its value so far.
    pub old: Value,
}

/// A field for which other records are to be read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WitnessRequest {
    /// The record that would lose its value.
    pub record: EntityId,
    /// The field's path.
    pub field: SmolStr,
    /// The way in which it would lose its value.
    pub loss: FieldLoss,
    /// True if a member has a new value. Records that had another value in the field then prove little.
    pub is_for_value: bool,
}

fn add_losses(path: &str, old: &Value, new: Option<&Value>, losses: &mut Vec<LostValue>) {
    let loss = match (old, new) {
        _ if old.is_blank() => return,
        (_, None) => FieldLoss::Emptied,
        (_, Some(new)) if new.is_blank() => FieldLoss::Emptied,
        (Value::Map(entries), Some(new @ Value::Map(_))) => {
            return entries
                .iter()
                .for_each(|(name, old)| add_losses(&format!("{path}.{name}"), old, new.get(name), losses));
        }
        (Value::Text(old), Some(Value::Text(new))) if old.trim() == new.trim() => return,
        (Value::Text(old), Some(Value::Text(new))) if old.contains(new.trim()) => FieldLoss::Shortened,
        (Value::Text(_), Some(Value::Text(_))) => FieldLoss::Replaced,
        (Value::Bool(old), Some(Value::Bool(new))) if old != new => FieldLoss::Replaced,
        _ => return,
    };
    losses.push(LostValue { loss, field: path.into(), old: old.clone() });
}

/// Returns the `fields` that would lose their values to `data`, the gravest first. A field that `data` does not mention stays.
pub fn list_losses(data: &Value, fields: &Value) -> Vec<LostValue> {
    let mut losses = Vec::new();
    for (name, new) in data.as_map().into_iter().flatten() {
        fields.get(name).into_iter().for_each(|old| add_losses(name, old, Some(new), &mut losses));
    }
    losses.sort_by_key(|lost| lost.loss);
    losses
}
