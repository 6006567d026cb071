//! Writes a test file as a person would: short values on one line, and long ones as blocks.

use std::fmt::Write as _;

use syncline_model::document::{Place, YamlKind, YamlNode};
use syncline_model::value::Value;

use super::StepKeys;

/// The width within which a map or a list stays on the line of its key.
const WIDTH: usize = 110;

pub(super) fn write_file(head: &[(&str, Value)], case: &[(&str, Value)], steps: &[StepKeys]) -> String {
    let mut text = "# Made from the history of a record, with made-up personal data.\n\n".to_owned();
    text.push_str(&write_map(head));
    text.push_str("cases:\n");
    write_item(case.iter().map(|(key, value)| (*key, value)), 2, &mut text);
    text.push_str("    steps:\n");
    for step in steps {
        write_item(step.iter().map(|(key, value)| (*key, value)), 6, &mut text);
    }
    text
}

/// Writes the entries of a map in their order.
pub fn write_map(entries: &[(&str, Value)]) -> String {
    let mut text = String::new();
    write_entries(entries.iter().map(|(key, value)| (*key, value)), 0, &mut text);
    text
}

/// Writes a map, which is not empty, as an item of a list.
pub fn write_item<'v>(entries: impl Iterator<Item = (&'v str, &'v Value)>, indent: usize, out: &mut String) {
    let dash = out.len() + indent;
    write_entries(entries, indent + 2, out);
    out.replace_range(dash..=dash, "-");
}

fn write_entries<'v>(entries: impl Iterator<Item = (&'v str, &'v Value)>, indent: usize, out: &mut String) {
    for (key, value) in entries {
        write_entry(key, value, indent, out);
    }
}

fn write_entry(key: &str, value: &Value, indent: usize, out: &mut String) {
    let (key, line) = (quote(key), to_line(value));
    let _ = write!(out, "{:indent$}{key}:", "");
    let is_long = line.len() > 2 && indent + key.len() + line.len() > WIDTH;
    match value {
        Value::Map(members) if is_long => {
            out.push('\n');
            write_entries(members.iter().map(|(key, value)| (key.as_str(), value)), indent + 2, out);
        }
        Value::List(items) if is_long => {
            out.push('\n');
            for item in items.iter() {
                let line = to_line(item);
                match item.as_map().filter(|members| !members.is_empty() && indent + line.len() > WIDTH) {
                    Some(members) => {
                        write_item(members.iter().map(|(key, value)| (key.as_str(), value)), indent + 2, out);
                    }
                    None => out.extend([&" ".repeat(indent), "  - ", &line, "\n"]),
                }
            }
        }
        _ => out.extend([" ", &line, "\n"]),
    }
}

fn to_line(value: &Value) -> String {
    match value {
        Value::Map(members) => {
            let members = members.iter().map(|(key, value)| format!("{}: {}", quote(key), to_line(value)));
            format!("{{{}}}", members.collect::<Vec<_>>().join(", "))
        }
        Value::List(items) => format!("[{}]", items.iter().map(to_line).collect::<Vec<_>>().join(", ")),
        Value::Text(text) => quote(text),
        other => other.to_json(),
    }
}

/// Puts a text in quotes unless it reads back the same without them.
fn quote(text: &str) -> String {
    let node = YamlNode { place: Place::start_of(""), kind: YamlKind::Text(text.to_owned()) };
    node.to_yaml().trim_end_matches('\n').to_owned()
}
