//! Finds the elements of nested lists, each with the values around it.

use std::borrow::Cow;
use std::fmt;

use serde_json::value::RawValue;
use syncline_model::value::Value;

use super::pointer::{Pointer, PointerError};

/// A pointer to the lists whose elements are messages, e.g. `json:/entry/*/changes` for the `changes` of every `entry`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ListPointer(Vec<Pointer>);

/// An element of a list with the lists around it, or the item in which an expected list is missing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListElement<'j> {
    document: &'j str,
    /// The lists from the outermost, each with the item that contains the element.
    lists: Vec<(&'j str, &'j str)>,
}

/// An element with its text, or with the reason why an expected list is missing.
type FoundElement<'j> = (ListElement<'j>, Result<&'j RawValue, PointerError>);

impl ListPointer {
    /// Compiles a pointer in which `*` matches every item of a list.
    pub(crate) fn new(pointer: &Pointer) -> Self {
        Self(pointer.split_at_stars())
    }

    /// Returns true if the document itself is the list, so that nothing surrounds its elements.
    pub(crate) fn is_top(&self) -> bool {
        self.0.len() == 1 && self.0[0].is_whole()
    }

    /// Returns the elements of a document, in order. An item without the expected list is returned with the reason and does not affect the
    /// others.
    ///
    /// # Errors
    /// The document has no list at the first place.
    pub(crate) fn find_elements<'j>(
        &self,
        document: &'j RawValue,
    ) -> Result<Vec<FoundElement<'j>>, PointerError> {
        let mut found = Vec::new();
        let whole = ListElement { document: document.get(), lists: Vec::new() };
        self.collect(&whole, document, 0, &mut found)?;
        Ok(found)
    }

    fn collect<'j>(
        &self,
        above: &ListElement<'j>,
        within: &'j RawValue,
        level: usize,
        found: &mut Vec<FoundElement<'j>>,
    ) -> Result<(), PointerError> {
        let (list, items) = self.0[level].find_list(within)?;
        for item in items {
            let mut element = above.clone();
            element.lists.push((list.get(), item.get()));
            if level + 1 == self.0.len() {
                found.push((element, Ok(item)));
            } else if let Err(miss) = self.collect(&element, item, level + 1, found) {
                found.push((element, Err(miss)));
            }
        }
        Ok(())
    }
}

impl fmt::Display for ListPointer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("json:")?;
        self.0.iter().enumerate().try_for_each(
            |(place, part)| {
                if place > 0 { write!(f, "/*{part}") } else { part.fmt(f) }
            },
        )
    }
}

impl<'j> ListElement<'j> {
    /// Returns the place at which the element begins in its document, in bytes.
    pub(super) fn find_offset(&self) -> usize {
        self.text().as_ptr().addr() - self.document.as_ptr().addr()
    }

    /// Returns the element's text as received.
    pub fn text(&self) -> &'j str {
        self.lists.last().map_or(self.document, |(_, item)| *item)
    }

    /// Returns the length of [`ListElement::outer`] without the element, and without building it.
    pub(super) fn count_bytes_around(&self) -> usize {
        let others: usize = self.lists.iter().map(|(list, item)| list.len() - item.len()).sum();
        self.document.len() - others - self.text().len()
    }

    /// Returns the document with this element only: every list around it is reduced to one item.
    pub fn isolate(&self) -> Cow<'j, str> {
        self.rebuild("[", "]")
    }

    /// Returns the document with each list around the element replaced by the item that contains it: `{"entry":{"id":1,"changes":{…}}}`.
    pub fn outer(&self) -> Cow<'j, str> {
        self.rebuild("", "")
    }

    /// Returns [`ListElement::outer`] as a value, for use in expressions.
    pub fn read_outer(&self) -> Value {
        let outer = self.outer();
        Value::from_json(outer.as_bytes(), outer.len()).unwrap_or_default()
    }

    fn rebuild(&self, open: &str, close: &str) -> Cow<'j, str> {
        let (mut before, mut after) = (String::new(), String::new());
        let mut within = self.document;
        for (list, item) in &self.lists {
            // Both are slices of one text, so the difference of their addresses is the list's offset.
            let start = list.as_ptr().addr() - within.as_ptr().addr();
            before.push_str(&within[..start]);
            before.push_str(open);
            after.insert_str(0, &within[start + list.len()..]);
            after.insert_str(0, close);
            within = *item;
        }
        if before.is_empty() && after.is_empty() {
            Cow::Borrowed(within)
        } else {
            Cow::Owned(before + within + &after)
        }
    }
}
