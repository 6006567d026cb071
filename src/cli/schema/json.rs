//! Builds the JSON Schema of a kind of file from the declarations of its keys.

use serde_json::{Map, Value, json};
use syncline_model::document::{InnerKeys, Key, KeyPresence, KeyTable, MapCount};

type Definitions = Map<String, Value>;

/// Returns the schema of a kind of file. The tables within it go into `$defs`.
pub(super) fn build_schema(table: &KeyTable) -> Value {
    let mut definitions = Map::new();
    let mut root = build_object(table.keys, &mut definitions);
    root["$schema"] = json!("https://json-schema.org/draft/2020-12/schema");
    root["$defs"] = Value::Object(definitions);
    root
}

/// Returns the schema of a file that has the keys of `marked` if it has `key`, and else those of `usual`.
pub(super) fn build_either((key, marked): (&str, &KeyTable), usual: &KeyTable) -> Value {
    let mut definitions = Map::new();
    let (marked, usual) = (define_table(marked, &mut definitions), define_table(usual, &mut definitions));
    let draft = "https://json-schema.org/draft/2020-12/schema";
    json!({"$schema": draft, "if": {"required": [key]}, "then": marked, "else": usual, "$defs": definitions})
}

/// Allows only these words for each key of this name.
pub(super) fn limit_words(schema: &mut Value, key: &str, words: &[&str]) {
    if let Some(found) = schema.get_mut("properties").and_then(|all| all.get_mut(key)) {
        found["enum"] = json!(words);
    }
    match schema {
        Value::Object(parts) => parts.values_mut().for_each(|part| limit_words(part, key, words)),
        Value::Array(parts) => parts.iter_mut().for_each(|part| limit_words(part, key, words)),
        _ => {}
    }
}

/// Returns a reference to a table in `$defs`, and adds its definition if it is not there yet.
fn define_table(table: &KeyTable, definitions: &mut Definitions) -> Value {
    let name: String = table.title.chars().filter(char::is_ascii_alphabetic).collect();
    if !definitions.contains_key(&name) {
        definitions.insert(name.clone(), Value::Null);
        let definition = build_object(table.keys, definitions);
        definitions.insert(name.clone(), definition);
    }
    json!({"$ref": format!("#/$defs/{name}")})
}

fn build_object(keys: &[Key], definitions: &mut Definitions) -> Value {
    let mut properties = Map::new();
    add_properties(keys, "", &mut properties, definitions);
    let required = keys.iter().filter(|key| key.presence == KeyPresence::Required);
    let required: Vec<&str> = required.map(|key| key.name).collect();
    json!({"type": "object", "properties": properties, "required": required, "additionalProperties": false})
}

/// Adds keys and those of their groups. A key without help is described by `label`, that of its group. A key that several groups have gets
/// the descriptions of all.
fn add_properties(
    keys: &[Key],
    label: &str,
    properties: &mut Map<String, Value>,
    definitions: &mut Definitions,
) {
    for key in keys {
        match (key.presence, key.inner) {
            (KeyPresence::Group, InnerKeys::Members(inner)) => {
                add_properties(inner, key.name, properties, definitions);
            }
            (KeyPresence::Group, InnerKeys::Table(table)) => {
                add_properties(table.keys, label, properties, definitions);
            }
            _ => {
                let mut value = build_value(key, definitions);
                let help = strip_links(if key.help.is_empty() { label } else { key.help });
                let earlier = properties.get(key.name).and_then(|earlier| earlier["description"].as_str());
                let description = match earlier {
                    Some(earlier) if earlier.contains(&help) => earlier.to_owned(),
                    Some(earlier) => format!("{earlier}; {help}"),
                    None => help,
                };
                if !description.is_empty() {
                    value["description"] = description.into();
                }
                properties.insert(key.name.to_owned(), value);
            }
        }
    }
}

fn build_value(key: &Key, definitions: &mut Definitions) -> Value {
    let map = match key.inner {
        InnerKeys::Any => return json!({}),
        InnerKeys::Members(keys) => build_object(keys, definitions),
        InnerKeys::Table(table) => json!({"allOf": [define_table(table, definitions)]}),
    };
    let allow_short = |long: Value| match key.short_type {
        Some(short) if short.contains(' ') => {
            json!({"anyOf": [{"type": short.split(' ').collect::<Vec<_>>()}, long]})
        }
        Some(short) => json!({"anyOf": [{"type": short}, long]}),
        None => long,
    };
    let value = match key.count {
        MapCount::One => allow_short(map),
        MapCount::List => allow_short(json!({"type": "array", "items": allow_short(map)})),
        MapCount::OneOrList => allow_short(json!({"anyOf": [map, {"type": "array", "items": map}]})),
    };
    if key.is_by_name { json!({"type": "object", "additionalProperties": value}) } else { value }
}

/// Returns a text without the addresses of its links.
fn strip_links(text: &str) -> String {
    let (mut plain, mut rest) = (String::new(), text);
    while let Some((before, after)) = rest.split_once("](") {
        let (before, words) = before.rsplit_once('[').unwrap_or((before, ""));
        plain.extend([before, words]);
        rest = after.split_once(')').map_or("", |(_, rest)| rest);
    }
    plain + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_schema_names_its_keys_and_which_of_them_are_required() {
        static TABLE: KeyTable = KeyTable {
            title: "Parts",
            intro: "",
            keys: &[
                Key::mandatory("owner", "[see above](#in-several-files): `[a]` | `b`"),
                Key::group("for `basic`", "").members(&[Key::mandatory("user", "")]),
                Key::optional("parts", "").in_list().table(&TABLE),
            ],
        };
        let schema = build_schema(&TABLE);
        assert_eq!(schema["required"], json!(["owner"]));
        assert_eq!(schema["properties"]["owner"], json!({"description": "see above: `[a]` | `b`"}));
        assert_eq!(schema["properties"]["user"], json!({"description": "for `basic`"}));
        assert_eq!(schema["$defs"]["Parts"]["properties"], schema["properties"]);
    }
}
