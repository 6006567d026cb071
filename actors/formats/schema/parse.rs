//! Parses JSON Schema into a [`Schema`], and lists the parts that cannot be compared.

use std::collections::BTreeSet;

use rust_decimal::Decimal;
use serde_json::{Map, Value as Json};
use syncline_model::document::suggest;

use super::{Range, Schema, SchemaRules, Type, to_decimal};

/// Maximum number of sub-schemas after all references are expanded.
const NODES_MAX: usize = 20_000;

/// Keywords for people, or with definitions for other parts. They do not restrict values.
const REMARKS: [&str; 14] = [
    "$schema",
    "$id",
    "$anchor",
    "$defs",
    "$comment",
    "$vocabulary",
    "title",
    "description",
    "default",
    "examples",
    "deprecated",
    "readOnly",
    "writeOnly",
    "format",
];

/// Keywords that are compared.
const COMPARED: [&str; 18] = [
    "type",
    "const",
    "enum",
    "properties",
    "required",
    "additionalProperties",
    "items",
    "minItems",
    "maxItems",
    "uniqueItems",
    "minLength",
    "maxLength",
    "minimum",
    "maximum",
    "exclusiveMinimum",
    "exclusiveMaximum",
    "multipleOf",
    "pattern",
];

/// Other keywords of 2020-12: they are applied to incoming messages, but changes to them cannot be compared.
const OTHERS: [&str; 24] = [
    "$ref",
    "$dynamicRef",
    "$dynamicAnchor",
    "allOf",
    "anyOf",
    "oneOf",
    "not",
    "if",
    "then",
    "else",
    "dependentSchemas",
    "dependentRequired",
    "prefixItems",
    "contains",
    "minContains",
    "maxContains",
    "patternProperties",
    "propertyNames",
    "minProperties",
    "maxProperties",
    "unevaluatedItems",
    "unevaluatedProperties",
    "contentEncoding",
    "contentMediaType",
];

/// A part of a schema that is not supported here.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnsupportedPart {
    /// Its place, as a JSON pointer into the file.
    pub at: String,
    /// The problem.
    pub message: String,
    /// The fix.
    pub fix: String,
    /// True if the keyword does not exist, which is a mistake in any case. False if it merely cannot be compared.
    pub is_slip: bool,
}

/// Parses a schema. Parts that cannot be compared are returned separately and treated as absent.
pub fn parse(root: &Json) -> (Schema, Vec<UnsupportedPart>) {
    let mut parser = SchemaParser { root, outside: Vec::new(), under: Vec::new(), nodes: 0 };
    let schema = parser.parse_schema(root, "");
    // Several references may lead to the same place.
    let mut seen = BTreeSet::new();
    parser.outside.retain(|outside| seen.insert((outside.at.clone(), outside.message.clone())));
    (schema, parser.outside)
}

struct SchemaParser<'j> {
    root: &'j Json,
    outside: Vec<UnsupportedPart>,
    /// The references being resolved, to detect cycles.
    under: Vec<String>,
    nodes: usize,
}

impl<'j> SchemaParser<'j> {
    fn parse_schema(&mut self, json: &'j Json, at: &str) -> Schema {
        self.nodes += 1;
        if self.nodes > NODES_MAX {
            if self.nodes == NODES_MAX + 1 {
                self.note_incomparable(
                    at,
                    "the schema is too large to be compared when its references are written out",
                );
            }
            return Schema::Any;
        }
        match json {
            Json::Bool(false) => Schema::Never,
            Json::Object(members) if members.contains_key("$ref") => self.resolve_reference(members, at),
            Json::Object(members) => Schema::Of(Box::new(self.parse_rules(members, at))),
            // `true`. Anything else is not a schema; the validator's compiler reports that.
            _ => Schema::Any,
        }
    }

    fn resolve_reference(&mut self, members: &'j Map<String, Json>, at: &str) -> Schema {
        let beside = members.keys().find(|key| *key != "$ref" && !REMARKS.contains(&key.as_str()));
        if let Some(beside) = beside {
            self.note_incomparable(
                at,
                &format!("`{beside}` beside `$ref` cannot be compared; write it into the definition"),
            );
            return Schema::Any;
        }
        let Some(target) = members["$ref"].as_str() else { return Schema::Any };
        let found = target.strip_prefix('#').and_then(|pointer| self.root.pointer(pointer));
        let Some(found) = found else {
            self.note_incomparable(at, &format!("`$ref: {target}` leads out of the file"));
            return Schema::Any;
        };
        if self.under.iter().any(|under| under == target) {
            self.note_incomparable(at, &format!("`{target}` contains itself, which cannot be compared"));
            return Schema::Any;
        }
        self.under.push(target.to_owned());
        let schema = self.parse_schema(found, target.trim_start_matches('#'));
        self.under.pop();
        schema
    }

    fn parse_rules(&mut self, members: &'j Map<String, Json>, at: &str) -> SchemaRules {
        for key in members.keys() {
            self.check_keyword(key, at);
        }
        let whole = |key: &str| members.get(key).and_then(Json::as_u64);
        let number = |key: &str| members.get(key).and_then(parse_number);
        let mut rules = SchemaRules {
            types: members.get("type").map_or_else(|| Type::ALL.into(), parse_types),
            values: parse_values(members),
            count: Range { min: whole("minItems"), max: whole("maxItems") },
            length: Range { min: whole("minLength"), max: whole("maxLength") },
            size: Range { min: number("minimum"), max: number("maximum") },
            strict: Range { min: number("exclusiveMinimum"), max: number("exclusiveMaximum") },
            multiple_of: number("multipleOf"),
            pattern: members.get("pattern").and_then(Json::as_str).map(str::to_owned),
            unique: members.get("uniqueItems").and_then(Json::as_bool).unwrap_or_default(),
            ..SchemaRules::none(at)
        };
        for (name, property) in members.get("properties").and_then(Json::as_object).into_iter().flatten() {
            let at = format!("{at}/properties/{}", escape_pointer(name));
            rules.properties.insert(name.clone(), self.parse_schema(property, &at));
        }
        let required = members.get("required").and_then(Json::as_array).into_iter().flatten();
        rules.required = required.filter_map(Json::as_str).map(str::to_owned).collect();
        if let Some(rest) = members.get("additionalProperties") {
            rules.rest = self.parse_schema(rest, &format!("{at}/additionalProperties"));
        }
        if let Some(items) = members.get("items") {
            rules.items = self.parse_schema(items, &format!("{at}/items"));
        }
        rules
    }

    fn check_keyword(&mut self, key: &str, at: &str) {
        if COMPARED.contains(&key) || REMARKS.contains(&key) {
            return;
        }
        let place = format!("{at}/{}", escape_pointer(key));
        if OTHERS.contains(&key) {
            return self.note_incomparable(&place, &format!("a change of `{key}` cannot be judged"));
        }
        let known = COMPARED.iter().chain(&OTHERS).chain(&REMARKS).copied();
        let fix = match suggest(key, known) {
            Some(near) => format!("did you mean `{near}`?"),
            None => "delete it, or write it as `$comment`".to_owned(),
        };
        let message = format!("`{key}` is not a keyword of JSON Schema 2020-12, so it checks nothing");
        self.outside.push(UnsupportedPart { at: place, message, fix, is_slip: true });
    }

    fn note_incomparable(&mut self, at: &str, message: &str) {
        self.outside.push(UnsupportedPart {
            at: at.to_owned(),
            message: message.to_owned(),
            fix: format!(
                "use only {}, or declare `compatibility: none` for the message",
                COMPARED.join(", ")
            ),
            is_slip: false,
        });
    }
}

fn parse_types(json: &Json) -> BTreeSet<Type> {
    let words: Vec<&str> = match json {
        Json::String(word) => vec![word],
        Json::Array(words) => words.iter().filter_map(Json::as_str).collect(),
        _ => return Type::ALL.into(),
    };
    let is_number = words.contains(&"number");
    let allows = |kind: &Type| words.contains(&kind.word()) || (is_number && *kind == Type::Integer);
    Type::ALL.into_iter().filter(allows).collect()
}

/// Returns the only allowed values; if both `const` and `enum` are given, those allowed by both.
fn parse_values(members: &Map<String, Json>) -> Option<Vec<Json>> {
    let all = members.get("enum").and_then(Json::as_array).cloned();
    match (members.get("const"), all) {
        (Some(one), Some(all)) => Some(all.into_iter().filter(|value| is_equal(value, one)).collect()),
        (Some(one), None) => Some(vec![one.clone()]),
        (None, all) => all,
    }
}

/// Returns true if two values are equal for JSON Schema: numbers by value, not by notation.
pub(super) fn is_equal(a: &Json, b: &Json) -> bool {
    match (a, b) {
        (Json::Number(a), Json::Number(b)) => {
            a == b || to_decimal(a).is_some_and(|a| Some(a) == to_decimal(b))
        }
        (Json::Array(a), Json::Array(b)) => {
            a.len() == b.len() && a.iter().zip(b).all(|(a, b)| is_equal(a, b))
        }
        (Json::Object(a), Json::Object(b)) => {
            a.len() == b.len() && a.iter().all(|(key, a)| b.get(key).is_some_and(|b| is_equal(a, b)))
        }
        _ => a == b,
    }
}

fn parse_number(json: &Json) -> Option<Decimal> {
    json.as_number().and_then(to_decimal)
}

/// Escapes a name for a JSON pointer.
pub(super) fn escape_pointer(name: &str) -> String {
    name.replace('~', "~0").replace('/', "~1")
}
