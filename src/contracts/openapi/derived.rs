//! Adapts the schemas that are derived from Rust's types to readers and generators in other languages.

use schemars::Schema;
use serde_json::{Value, json};

use crate::schema::{NamedParts, add_schema, annotate, describe_object, list_members};

/// Rewrites the parts of a derived schema that only Rust's tools understand.
pub(super) fn remove_rust(schema: &mut Schema) {
    let Some(schema) = schema.as_object_mut() else { return };
    if let Some(Value::String(text)) = schema.get_mut("description") {
        *text = to_markdown(text);
    }
    // These defaults exist to read the answers of older nodes.
    schema.remove("default");
    if schema.get("format").is_some_and(|format| format == "uint32") {
        schema.insert("maximum".to_owned(), u32::MAX.into());
    }
    if schema.get("format").and_then(Value::as_str).is_some_and(|format| format.starts_with("uint")) {
        schema.insert("format".to_owned(), "int64".into());
    }
}

/// Removes the links and line breaks of a doc comment.
pub(super) fn to_markdown(comment: &str) -> String {
    comment.replace("[`", "`").replace("`]", "`").replace("::", ".").replace('\n', " ")
}

/// Turns each choice of words into an `enum`, and names each variant of a tagged union. Generators would number them.
pub(super) fn name_variants(schemas: &mut NamedParts) {
    let mut added = NamedParts::new();
    for (name, schema) in &mut *schemas {
        let Some(Value::Array(variants)) = schema.get_mut("oneOf") else { continue };
        if variants.iter().all(|variant| variant["const"].is_string()) {
            *schema = join_words(variants);
            continue;
        }
        for variant in variants {
            let tag =
                list_members(variant).find_map(|(_, member, _)| member["const"].as_str().map(str::to_owned));
            if let Some(tag) = tag {
                *variant = add_schema(&mut added, &format!("{name} {tag}"), variant.take());
            }
        }
    }
    schemas.extend(added);
}

fn join_words(variants: &[Value]) -> Value {
    let words: Vec<&str> = variants.iter().filter_map(|variant| variant["const"].as_str()).collect();
    let meanings = variants.iter().map(|variant| variant["description"].as_str().unwrap_or_default());
    let lines: Vec<String> =
        words.iter().zip(meanings).map(|(word, meaning)| format!("`{word}`: {meaning}")).collect();
    json!({"type": "string", "enum": words, "description": lines.join(" ")})
}

/// Returns the schema of a closed object without the `refused` members. Those that are `needed` are required, and get a pattern.
pub(super) fn narrow(whole: &Value, needed: &[(&str, &str)], refused: &[&str]) -> Value {
    let members = list_members(whole).filter(|(name, ..)| !refused.contains(name));
    let mut schema = describe_object(members.map(|(name, mut member, is_required)| {
        let pattern = needed.iter().find(|(one, _)| *one == name).map(|(_, pattern)| *pattern);
        if let Some(pattern) = pattern {
            member["pattern"] = pattern.into();
        }
        (name, member, is_required || pattern.is_some())
    }));
    schema["additionalProperties"] = false.into();
    annotate(schema, whole["description"].as_str().unwrap_or_default())
}
