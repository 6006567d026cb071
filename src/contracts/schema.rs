//! JSON Schemas of the types that an integration declares, and the names under which schemas are listed.

use serde_json::{Map, Value, json};
use syncline_model::definitions::DataType;
use syncline_model::value::mask::Mask;

/// Maximum number of described parts of one type. Named types within each other can stand for billions.
const PARTS_MAX: usize = 10_000;

const NUMBER: &str = r"^-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][-+]?[0-9]+)?$";

/// The members of a JSON object.
pub(crate) type NamedParts = Map<String, Value>;

/// Returns the schema of the values that [`DataType::fit`] accepts.
pub(crate) fn describe_input(kind: &DataType) -> Value {
    TypeWriter { is_input: true, mask: &Mask::default(), parts: 0 }.write(kind)
}

/// Returns the schema of the values that the node sends. It allows further members, so that adding one breaks no reader.
pub(crate) fn describe_output(kind: &DataType, mask: &Mask) -> Value {
    TypeWriter { is_input: false, mask, parts: 0 }.write(kind)
}

struct TypeWriter<'m> {
    is_input: bool,
    mask: &'m Mask,
    parts: usize,
}

impl TypeWriter<'_> {
    fn write(&mut self, kind: &DataType) -> Value {
        self.parts += 1;
        match kind {
            _ if self.parts > PARTS_MAX => json!({"description": "The type is too large to be described."}),
            DataType::Any => json!({}),
            DataType::Text if self.is_input => json!({"type": ["string", "number"]}),
            DataType::Text => json!({"type": "string"}),
            DataType::Number if self.is_input => json!({"type": ["number", "string"], "pattern": NUMBER}),
            DataType::Number => json!({"type": "number"}),
            DataType::Bool => json!({"type": "boolean"}),
            DataType::Date => json!({"type": "string", "format": "date"}),
            DataType::Money => self.write_money("Money, with at most the decimals of its currency."),
            DataType::Price => self.write_money("A price, with any decimals."),
            DataType::Map => json!({"type": "object"}),
            DataType::List(item) => json!({"type": "array", "items": self.write(item)}),
            DataType::Shape(members) => {
                let members =
                    members.iter().map(|(name, member)| (&**name, &member.kind, member.is_optional));
                self.write_shape(members)
            }
        }
    }

    fn write_shape<'t>(&mut self, members: impl Iterator<Item = (&'t str, &'t DataType, bool)>) -> Value {
        let mut schema = describe_object(members.map(|(name, kind, is_optional)| {
            // A masked number is sent as text.
            let part = if self.mask.covers(name) { mark_masked(json!({})) } else { self.write(kind) };
            (name, if is_optional && self.is_input { allow_null(part) } else { part }, !is_optional)
        }));
        if self.is_input {
            schema["additionalProperties"] = false.into();
        }
        schema
    }

    fn write_money(&mut self, description: &str) -> Value {
        let mut map = self.write_shape(
            [("amount", &DataType::Number, false), ("currency", &DataType::Text, false)].into_iter(),
        );
        map["properties"]["currency"] = json!({"type": "string", "description": "A code of ISO 4217."});
        if self.is_input {
            let text = json!({"type": "string", "pattern": r"^\s*\S+ \s*[A-Za-z]{3}\s*$", "examples": ["119.00 EUR"]});
            map = json!({"anyOf": [map, text]});
        }
        annotate(map, description)
    }
}

/// Returns the schema of an object. Each member has a name, a schema, and true if it is required.
pub(crate) fn describe_object<'n>(members: impl IntoIterator<Item = (&'n str, Value, bool)>) -> Value {
    let (mut properties, mut required) = (NamedParts::new(), Vec::new());
    for (name, schema, is_required) in members {
        properties.insert(name.to_owned(), schema);
        required.extend(is_required.then_some(name));
    }
    let mut schema = json!({"type": "object"});
    schema["properties"] = properties.into();
    if !required.is_empty() {
        schema["required"] = required.into();
    }
    schema
}

/// Returns the members of an object's schema, as [`describe_object`] takes them.
pub(crate) fn list_members(schema: &Value) -> impl Iterator<Item = (&str, Value, bool)> {
    let is_required =
        |name: &str| schema["required"].as_array().is_some_and(|all| all.iter().any(|one| one == name));
    let members = schema["properties"].as_object().into_iter().flatten();
    members.map(move |(name, member)| (name.as_str(), member.clone(), is_required(name)))
}

pub(crate) fn describe_text(description: &str) -> Value {
    json!({"type": "string", "description": description})
}

pub(crate) fn describe_constant(text: &str) -> Value {
    json!({"type": "string", "const": text})
}

pub(crate) fn annotate(mut schema: Value, description: &str) -> Value {
    schema["description"] = description.into();
    schema
}

pub(crate) fn mark_masked(mut schema: Value) -> Value {
    schema["x-syncline-masked"] = true.into();
    annotate(schema, "Made from masked data, such as `•••• 3000`. Show it, but never send it back.")
}

pub(crate) fn allow_null(mut schema: Value) -> Value {
    if let Some(Value::Array(choices)) = schema.get_mut("anyOf") {
        choices.push(json!({"type": "null"}));
    }
    match schema.get_mut("type") {
        Some(Value::Array(kinds)) => kinds.push("null".into()),
        Some(kind) => *kind = Value::Array(vec![kind.take(), "null".into()]),
        None => {}
    }
    schema
}

/// Returns a reference to one of the `components`, e.g. in the section `schemas`.
pub(crate) fn refer_to(section: &str, name: &str) -> Value {
    json!({"$ref": format!("#/components/{section}/{name}")})
}

/// Joins words to a name that `taken` lacks, and that generators can use in any language: `order.cancel` becomes `OrderCancel`.
pub(crate) fn choose_name(taken: &NamedParts, words: &str) -> String {
    let mut stem = String::new();
    for word in words.split(|letter: char| !letter.is_ascii_alphanumeric()).filter(|word| !word.is_empty()) {
        stem.push_str(&word[..1].to_ascii_uppercase());
        stem.push_str(&word[1..]);
    }
    let (mut name, mut number) = (stem.clone(), 1);
    while taken.contains_key(&name) {
        number += 1;
        name = format!("{stem}_{number}");
    }
    name
}

/// Adds a schema under a name made of `words`, and returns a reference to it.
pub(crate) fn add_schema(schemas: &mut NamedParts, words: &str, schema: Value) -> Value {
    let name = choose_name(schemas, words);
    let reference = refer_to("schemas", &name);
    schemas.insert(name, schema);
    reference
}
