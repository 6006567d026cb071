//! Writes business data as XML, in the form in which it is read.

use std::fmt::Write as _;

use syncline_model::value::{Entries, Value};

use super::super::{BodyFormat, MemberOrder, shorten};
use super::TEXT;

/// Writes elements to a text.
pub(crate) struct DocumentWriter<'f> {
    format: &'f BodyFormat,
    pub(crate) text: String,
    /// True if the next element declares the format's namespaces.
    declares: bool,
}

/// Writes a map with one member as a document.
pub(crate) fn write(value: &Value, order: &MemberOrder, format: &BodyFormat) -> Result<String, String> {
    let root = value.as_map().filter(|entries| entries.len() == 1).and_then(|entries| entries.iter().next());
    let Some((name, content)) = root.filter(|(_, content)| content.as_list().is_none()) else {
        return Err("the body must have one member, the root element: `body: {Order: {…}}`".to_owned());
    };
    let empty = Value::from("");
    let content = if content.is_null() { &empty } else { content };
    let mut writer = DocumentWriter::new(format);
    let none = MemberOrder::default();
    writer.element(name, content, order.member(name).unwrap_or(&none))?;
    Ok(writer.text)
}

impl<'f> DocumentWriter<'f> {
    pub(crate) fn new(format: &'f BodyFormat) -> Self {
        let encoding = format.encoding.map_or("UTF-8", encoding_rs::Encoding::name);
        let text = format!("<?xml version=\"1.0\" encoding=\"{encoding}\"?>");
        Self { format, text, declares: true }
    }

    /// Writes an element, or one for each item of a list. Null writes nothing.
    pub(crate) fn element(&mut self, name: &str, value: &Value, order: &MemberOrder) -> Result<(), String> {
        if !is_name(name) {
            return Err(format!("`{}` is not a name for an element", shorten(name)));
        }
        match value {
            Value::Null => return Ok(()),
            Value::List(items) => {
                return items.iter().try_for_each(|item| match item {
                    Value::List(_) => Err(format!("`{name}` is a list of lists, which XML does not have")),
                    item => self.element(name, item, order),
                });
            }
            _ => {}
        }
        let _ = write!(self.text, "<{name}");
        self.write_namespaces();
        let Value::Map(entries) = value else {
            self.text.push('>');
            self.write_text(name, &value.to_plain_text(), false)?;
            let _ = write!(self.text, "</{name}>");
            return Ok(());
        };
        self.write_attributes(name, entries)?;
        self.text.push('>');
        if let Some(text) = entries.get(TEXT).filter(|text| !text.is_null()) {
            self.write_text(name, &text.to_plain_text(), false)?;
        }
        self.members(name, entries, order)?;
        let _ = write!(self.text, "</{name}>");
        Ok(())
    }

    /// Writes the elements in an element: first those of `order`, then those of the format's `order`, then the others by name.
    pub(crate) fn members(
        &mut self,
        parent: &str,
        entries: &Entries,
        order: &MemberOrder,
    ) -> Result<(), String> {
        let declared = self.format.order.get(parent).map_or_default(Vec::as_slice);
        let place = |name: &str| {
            let in_format = declared.iter().position(|known| known == name).map(|place| (0, place));
            let written = || order.0.iter().position(|(known, _)| known == name).map(|place| (1, place));
            in_format.or_else(written).unwrap_or((2, 0))
        };
        let mut elements: Vec<_> =
            entries.iter().filter(|(name, _)| !name.starts_with('@') && *name != TEXT).collect();
        // Stable, so that the others stay sorted by name.
        elements.sort_by_key(|(name, _)| place(name));
        let none = MemberOrder::default();
        for (name, value) in elements {
            self.element(name, value, order.member(name).unwrap_or(&none))
                .map_err(|why| if why.contains(": ") { why } else { format!("{parent}: {why}") })?;
        }
        Ok(())
    }

    pub(crate) fn write_namespaces(&mut self) {
        if !std::mem::take(&mut self.declares) {
            return;
        }
        for (prefix, uri) in &self.format.namespaces {
            let _ =
                write!(self.text, " xmlns:{prefix}=\"{}\"", uri.replace('&', "&amp;").replace('"', "&quot;"));
        }
    }

    fn write_attributes(&mut self, element: &str, entries: &Entries) -> Result<(), String> {
        for (name, value) in entries {
            let Some(name) = name.strip_prefix('@').filter(|_| !value.is_null()) else { continue };
            if !is_name(name) || matches!(value, Value::Map(_) | Value::List(_)) {
                return Err(format!("`@{}` of `{element}` is not an attribute", shorten(name)));
            }
            let _ = write!(self.text, " {name}=\"");
            self.write_text(element, &value.to_plain_text(), true)?;
            self.text.push('"');
        }
        Ok(())
    }

    /// Writes text so that a reader gets it back, with its line breaks.
    fn write_text(&mut self, element: &str, text: &str, is_attribute: bool) -> Result<(), String> {
        for char in text.chars() {
            match char {
                '&' => self.text.push_str("&amp;"),
                '<' => self.text.push_str("&lt;"),
                '>' => self.text.push_str("&gt;"),
                '"' if is_attribute => self.text.push_str("&quot;"),
                '\r' => self.text.push_str("&#13;"),
                '\n' if is_attribute => self.text.push_str("&#10;"),
                '\t' if is_attribute => self.text.push_str("&#9;"),
                '\t' | '\n' => self.text.push(char),
                '\0'..' ' | '\u{fffe}' | '\u{ffff}' => {
                    return Err(format!(
                        "the text of `{element}` has a control character, which XML cannot hold"
                    ));
                }
                char => self.text.push(char),
            }
        }
        Ok(())
    }
}

fn is_name(name: &str) -> bool {
    let is_part = |char: char| char.is_alphanumeric() || matches!(char, '_' | '-' | '.' | ':');
    name.starts_with(|char: char| char.is_alphabetic() || char == '_') && name.chars().all(is_part)
}
