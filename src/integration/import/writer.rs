//! Writes the parts of a connector's file: names, texts and expressions.

/// Words that CEL reserves, so that a member of that name is written in brackets.
const RESERVED: [&str; 21] = [
    "as",
    "break",
    "const",
    "continue",
    "else",
    "false",
    "for",
    "function",
    "if",
    "import",
    "in",
    "let",
    "loop",
    "namespace",
    "null",
    "package",
    "return",
    "true",
    "var",
    "void",
    "while",
];

const BYTE_ORDER_MARK: char = '\u{feff}';

/// Maximum length of a comment's line.
const LINE_MAX: usize = 140;

/// Maximum length of a summary, in characters.
const SUMMARY_MAX: usize = 120;

/// Returns the first sentence of a description, without its HTML.
pub(super) fn shorten(text: &str) -> String {
    let mut is_tag = false;
    let plain: String = text
        .chars()
        .filter(|c| {
            let was_tag = is_tag;
            is_tag = *c == '<' || (is_tag && *c != '>');
            !is_tag && !was_tag
        })
        .collect();
    let first = plain.trim().lines().next().unwrap_or_default();
    let sentence = first.split_once(". ").map_or(first, |(sentence, _)| sentence).trim_end_matches('.');
    let mut short: String = sentence.chars().take(SUMMARY_MAX).collect();
    if short.len() < sentence.len() {
        short.push('…');
    }
    short
}

/// Converts an id such as `createInvoice` or `POST /invoices` to a name for an operation: `create_invoice`, `post_invoices`.
pub(super) fn to_name(id: &str) -> String {
    let mut name = String::new();
    let mut before = '_';
    for c in id.chars() {
        if c.is_ascii_alphanumeric() {
            let begins_word =
                c.is_ascii_uppercase() && (before.is_ascii_lowercase() || before.is_ascii_digit());
            if begins_word && !name.ends_with('_') {
                name.push('_');
            }
            name.push(c.to_ascii_lowercase());
        } else if !name.is_empty() && !name.ends_with('_') {
            name.push('_');
        }
        before = c;
    }
    let name = name.trim_end_matches('_');
    if name.starts_with(|c: char| c.is_ascii_lowercase()) { name.to_owned() } else { format!("call_{name}") }
}

/// Writes a text as a YAML scalar, in quotes if it needs them.
pub(super) fn write_scalar(text: &str) -> String {
    let is_plain = text.starts_with(|c: char| c.is_ascii_alphabetic() || c == '/')
        && text.chars().all(|c| c.is_ascii_alphanumeric() || "_-./ ".contains(c))
        && !text.ends_with(' ')
        && !matches!(text, "true" | "false" | "null");
    if is_plain { text.to_owned() } else { quote(text) }
}

/// Writes a text in double quotes, which YAML reads as JSON does.
pub(super) fn quote(text: &str) -> String {
    let mut quoted = String::from("\"");
    for c in text.chars() {
        match c {
            '"' | '\\' => quoted.extend(['\\', c]),
            '\n' => quoted.push_str("\\n"),
            c if c.is_control() => quoted.push(' '),
            // YAML allows a byte order mark at the beginning of a document only.
            BYTE_ORDER_MARK => quoted.push_str("\\uFEFF"),
            c => quoted.push(c),
        }
    }
    quoted.push('"');
    quoted
}

/// Writes an expression that reads a member of `root`: `input.name`, or `input['first-name']`.
pub(super) fn write_member(root: &str, name: &str) -> String {
    let is_plain = name.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
        && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
        && !RESERVED.contains(&name);
    if is_plain {
        return format!("{root}.{name}");
    }
    let escaped = name.replace('\\', "\\\\").replace('\'', "\\'");
    format!("{root}['{escaped}']")
}

/// Writes comment lines with an indent.
pub(super) fn write_comment(indent: &str, text: &str) -> String {
    let text = text.replace(|c: char| c == BYTE_ORDER_MARK || c.is_control(), " ");
    let mut lines = vec![String::new()];
    for word in text.split_whitespace() {
        let line = lines.last_mut().expect("there is always one");
        if !line.is_empty() && line.len() + word.len() >= LINE_MAX {
            lines.push(word.to_owned());
        } else {
            if !line.is_empty() {
                line.push(' ');
            }
            line.push_str(word);
        }
    }
    lines.iter().fold(String::new(), |text, line| text + indent + "# " + line + "\n")
}

/// Writes the name of a member, with a `?` if its value may be absent.
pub(super) fn write_name(name: &str, is_required: bool) -> String {
    let mark = if is_required { "" } else { "?" };
    if write_scalar(name) == name { format!("{name}{mark}") } else { quote(&format!("{name}{mark}")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_made_of_ids_in_every_style() {
        let cases = [
            ("createInvoice", "create_invoice"),
            ("Invoices_Create", "invoices_create"),
            ("GET /v1/customers/{id}", "get_v1_customers_id"),
            ("PostOAuth2Token", "post_oauth2_token"),
            ("2checkout", "call_2checkout"),
        ];
        for (id, name) in cases {
            assert_eq!(to_name(id), name);
        }
    }

    #[test]
    fn a_summary_is_the_first_sentence_without_markup() {
        assert_eq!(shorten("<p>Creates a <a href=\"#x\">draft</a>. It stays one.</p>"), "Creates a draft");
        assert_eq!(shorten("\nLists all\nof them"), "Lists all");
        assert_eq!(shorten(&"x".repeat(500)).chars().count(), 121);
    }

    #[test]
    fn members_with_other_characters_are_in_brackets() {
        assert_eq!(write_member("input", "name"), "input.name");
        assert_eq!(write_member("input", "first-name"), "input['first-name']");
        assert_eq!(write_member("body", "in"), "body['in']");
        assert_eq!(write_member("body", "it's"), "body['it\\'s']");
    }
}
