//! Templates with fields in braces, such as `{ts}.{body}`, which say what a signature covers.

/// A piece of a template: text, or the name of a field between braces.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TemplatePiece<'t> {
    /// Text, with doubled braces as one.
    Text(String),
    /// The name of a field.
    Field(&'t str),
}

/// Splits a template into texts and fields. Returns `None` if a brace has no partner.
pub fn split_template(template: &str) -> Option<Vec<TemplatePiece<'_>>> {
    let mut pieces = Vec::new();
    let mut text = String::new();
    let mut rest = template;
    while let Some(at) = rest.find(['{', '}']) {
        text.push_str(&rest[..at]);
        let brace = &rest[at..=at];
        rest = &rest[at + 1..];
        if let Some(after) = rest.strip_prefix(brace) {
            text.push_str(brace);
            rest = after;
            continue;
        }
        let (name, after) = rest.split_once('}').filter(|_| brace == "{")?;
        if !text.is_empty() {
            pieces.push(TemplatePiece::Text(std::mem::take(&mut text)));
        }
        pieces.push(TemplatePiece::Field(name));
        rest = after;
    }
    text.push_str(rest);
    if !text.is_empty() {
        pieces.push(TemplatePiece::Text(text));
    }
    Some(pieces)
}
