//! Writes a document as YAML in block style, which reads back as the same content.

use std::fmt::Write as _;

use super::{YamlKind, YamlNode};

impl YamlNode {
    /// Converts it to YAML with one value in each line. Numbers stay as written.
    pub fn to_yaml(&self) -> String {
        let mut out = String::new();
        write_node(self, 0, &mut out);
        format!("{}\n", out.trim_start())
    }
}

/// Continues a line that ends with a key or a dash.
fn write_node(node: &YamlNode, indent: usize, out: &mut String) {
    match &node.kind {
        YamlKind::List(items) if !items.is_empty() => {
            for item in items {
                let _ = write!(out, "\n{:indent$}-", "");
                write_node(item, indent + 2, out);
            }
        }
        YamlKind::Map(entries) if !entries.is_empty() => {
            for (key, value) in entries {
                let _ = write!(out, "\n{:indent$}", "");
                write_text(&key.text, out);
                out.push(':');
                write_node(value, indent + 2, out);
            }
        }
        YamlKind::Text(text) => {
            out.push(' ');
            write_text(text, out);
        }
        _ => out.extend([" ", &node.to_json()]),
    }
}

fn write_text(text: &str, out: &mut String) {
    let is_plain = text.starts_with(|letter: char| letter.is_ascii_alphabetic())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_.-?".contains(&byte))
        && !["true", "false", "null"].iter().any(|word| word.eq_ignore_ascii_case(text));
    if is_plain { out.push_str(text) } else { super::write_json_text(out, text) }
}

#[cfg(test)]
mod tests {
    use crate::document::parse;

    #[test]
    fn a_written_document_reads_back_the_same() {
        let text = r##"{a?: [1.50, "1.50", "true", true, null, "", {}, [], [[x], {"b: c": "ä\n\"\\ #"}]], "7": {on: "#x"}}"##;
        let node = parse("a.yaml", text).unwrap();
        assert_eq!(parse("a.yaml", &node.to_yaml()).unwrap().to_json(), node.to_json());
    }
}
