//! Edits a YAML file in place, so that it keeps its comments, its layout and its line ends.
//!
//! Every edit is parsed again and compared with what was meant. A layout that is not understood thus gives `None`, never a wrong file.

use std::ops::Range;

use serde_json::Value;
use syncline_actors::document::{Place, YamlKind, YamlNode, parse};

/// Returns a document as JSON; `None` if it is no YAML.
pub(super) fn read_value(text: &str) -> Option<Value> {
    serde_json::from_str(&parse("", text).ok()?.to_json()).ok()
}

/// Renders a value on one line, with quotes only where they are needed.
pub(super) fn render_value(value: &Value) -> String {
    match value {
        Value::String(text) => render_text(text),
        Value::Array(items) => format!("[{}]", items.iter().map(render_value).collect::<Vec<_>>().join(", ")),
        Value::Object(entries) => {
            let entries =
                entries.iter().map(|(key, value)| format!("{}: {}", render_text(key), render_value(value)));
            format!("{{{}}}", entries.collect::<Vec<_>>().join(", "))
        }
        _ => value.to_string(),
    }
}

fn render_text(text: &str) -> String {
    let is_plain = text.chars().all(|letter| letter.is_alphanumeric() || "_-./ ".contains(letter));
    let value = Value::from(text);
    if is_plain && read_value(text).as_ref() == Some(&value) { text.to_owned() } else { value.to_string() }
}

/// Renders the keys of `path` below one another, with `value` after the last. Each line begins with a line break.
pub(super) fn render_lines(path: &[&str], value: &Value, indent: usize) -> String {
    let keys =
        path.iter().enumerate().map(|(depth, key)| format!("\n{}{key}:", " ".repeat(indent + 2 * depth)));
    let keys = keys.collect::<Vec<_>>().concat();
    if value.is_null() { keys } else { format!("{keys} {}", render_value(value)) }
}

/// Sets the value at `path` in a JSON document, and makes the maps that lead to it. Returns `None` if something else is in the way.
pub(super) fn set_member(document: &mut Value, path: &[&str], value: &Value) -> Option<()> {
    let mut at = document;
    for key in path {
        if !at.is_object() && !at.is_null() {
            return None;
        }
        at = &mut at[*key];
    }
    at.clone_from(value);
    Some(())
}

/// Returns `text` with `value` at `path`. It adds a key, replaces a scalar, or gives a list one more item.
pub(super) fn set_value(text: &str, path: &[&str], value: &Value) -> Option<String> {
    let mut meant = read_value(text)?;
    set_member(&mut meant, path, value)?;
    list_splices(text, path, value)?.into_iter().find_map(|(range, new)| {
        let new = if text.contains("\r\n") { new.replace('\n', "\r\n") } else { new };
        let edited = format!("{}{new}{}", text.get(..range.start)?, text.get(range.end..)?);
        (read_value(&edited)? == meant).then_some(edited)
    })
}

/// Returns the replacements that may make an edit, the tidiest first.
fn list_splices(text: &str, path: &[&str], value: &Value) -> Option<Vec<(Range<usize>, String)>> {
    let root = parse("", text).ok()?;
    let (mut node, mut rest, mut owner) = (&root, path, None);
    while let Some((key, below)) =
        node.as_map().and_then(|map| map.iter().find(|(key, _)| rest.first() == Some(&key.text.as_str())))
    {
        (node, rest, owner) = (below, &rest[1..], Some(&key.place));
    }
    let mut nested = Value::Null;
    set_member(&mut nested, rest, value)?;
    let (flow, start) = (render_value(&nested), find_offset(text, &node.place)?);
    let insert = |at: usize, new: String| (at..at, new);
    let is_flow = text[start..].starts_with(['{', '[']);
    Some(match (&node.kind, owner) {
        (YamlKind::Map(_), _) if is_flow => list_flow_splices(text, start, flow.get(1..flow.len() - 1)?),
        (YamlKind::List(_), _) if is_flow => {
            list_flow_splices(text, start, &render_value(value.as_array()?.last()?))
        }
        (YamlKind::Map(_) | YamlKind::Null, None) => {
            vec![insert(text.trim_end().len(), format!("\n{}", render_lines(rest, value, 0)))]
        }
        (YamlKind::Map(entries), _) => {
            let last = &entries.last()?.0.place;
            let indent = measure_indent(last)?;
            vec![insert(
                find_block_end(text, find_offset(text, last)?, indent),
                render_lines(rest, value, indent),
            )]
        }
        (YamlKind::List(items), _) => {
            let last = find_offset(text, &items.last()?.place)?;
            let dash = &text[text[..last].rfind('\n')?..last];
            vec![insert(
                find_line_end(text, last),
                format!("{dash}{}", render_value(value.as_array()?.last()?)),
            )]
        }
        (YamlKind::Null, Some(key)) if *key == node.place => vec![
            insert(find_line_end(text, start), render_lines(rest, value, measure_indent(key)? + 2)),
            insert(start + text[start..].find(':')? + 1, format!(" {flow}")),
        ],
        _ => vec![replace_scalar(text, start, flow)],
    })
}

/// Returns an insertion of `item` before each bracket that may close the collection at `start`.
fn list_flow_splices(text: &str, start: usize, item: &str) -> Vec<(Range<usize>, String)> {
    let ends = text[start..].match_indices(['}', ']']).map(|(at, _)| text[..start + at].trim_end().len());
    ends.flat_map(|at| [(at..at, format!(", {item}")), (at..at, item.to_owned())]).collect()
}

/// Replaces the word at `start`. A comment after it stays in its column.
fn replace_scalar(text: &str, start: usize, new: String) -> (Range<usize>, String) {
    let rest = &text[start..];
    let length = rest.find([' ', '\t', ',', '}', '\r', '\n']).unwrap_or(rest.len());
    let after = rest[length..].trim_start_matches(' ');
    if !after.starts_with('#') {
        return (start..start + length, new);
    }
    let width = rest.len() - after.len();
    (start..start + width, format!("{:width$}", format!("{new} ")))
}

fn measure_indent(key: &Place) -> Option<usize> {
    usize::try_from(key.column).ok()?.checked_sub(1)
}

fn find_offset(text: &str, place: &Place) -> Option<usize> {
    let body = text.trim_start_matches('\u{feff}');
    let lines = body.split_inclusive('\n').take(usize::try_from(place.line).ok()?.checked_sub(1)?);
    let line = text.len() - body.len() + lines.map(str::len).sum::<usize>();
    Some(line + text[line..].chars().take(measure_indent(place)?).map(char::len_utf8).sum::<usize>())
}

fn find_line_end(text: &str, at: usize) -> usize {
    text[at..].find(['\r', '\n']).map_or(text.len(), |length| at + length)
}

/// Returns the end of the last line that belongs to the key at `start`, comments included.
fn find_block_end(text: &str, start: usize, indent: usize) -> usize {
    let mut end = find_line_end(text, start);
    for at in text[start..].match_indices('\n').map(|(at, _)| start + at + 1) {
        let line = &text[at..find_line_end(text, at)];
        let content = line.trim_start();
        if content.starts_with("- ") || !content.is_empty() && line.len() - content.len() > indent {
            end = at + line.len();
        } else if !content.is_empty() && !content.starts_with('#') {
            break;
        }
    }
    end
}

/// Returns the entries of the map under `key`; none if there is no such map.
pub(super) fn list_entries<'n>(node: &'n YamlNode, key: &str) -> Vec<(&'n str, &'n YamlNode)> {
    let entries = node.get(key).and_then(YamlNode::as_map).unwrap_or_default();
    entries.iter().map(|(name, value)| (name.text.as_str(), value)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edit_keeps_comments_layout_and_line_ends() {
        for (before, value, after) in [
            ("# ü\n", "1", "# ü\n\na:\n  b: 1\n"),
            ("x: 1", "null", "x: 1\n\na:\n  b:"),
            ("a: # ü\nx: 1\n", "1", "a: # ü\n  b: 1\nx: 1\n"),
            ("a:\n    c:\n      # d\n\n# x\nx: 1\n", "1", "a:\n    c:\n      # d\n    b: 1\n\n# x\nx: 1\n"),
            ("a: {ü: {d: '}'}} # }\n", "1", "a: {ü: {d: '}'}, b: 1} # }\n"),
            ("a: {}\n", "'1'", "a: {b: \"1\"}\n"),
            ("{a: , x: 1}\n", "1", "{a: {b: 1} , x: 1}\n"),
            ("a: null\n", "1", "a: {b: 1}\n"),
            ("a:\n  b: none     # c\n", "stripe", "a:\n  b: stripe   # c\n"),
            ("a:\n  b: [c]\n", "[c, d]", "a:\n  b: [c, d]\n"),
            ("a:\n  b:\n  - c # c\n", "[c, d]", "a:\n  b:\n  - c # c\n  - d\n"),
        ] {
            let value = read_value(value).unwrap();
            assert_eq!(set_value(before, &["a", "b"], &value).as_deref(), Some(after));
            let save = |text: &str| format!("\u{feff}#\n{text}").replace('\n', "\r\n");
            assert_eq!(set_value(&save(before), &["a", "b"], &value), Some(save(after)));
        }
    }

    #[test]
    fn a_layout_that_is_not_understood_is_left_alone() {
        for text in ["a: [b]\n", "a:\n  b: >-\n    none\n    x\n", "x: 1\n...\n", "a: {"] {
            assert_eq!(set_value(text, &["a", "b"], &Value::from(1)), None, "{text}");
        }
    }
}
