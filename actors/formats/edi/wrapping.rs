//! Removes the line breaks with which networks, editors and mail wrap an interchange.

use std::borrow::Cow;

use super::EdiStandard;
use super::syntax::{ISA_ELEMENTS, Separators, is_break, read_isa, read_una};

/// The characters of `UNA:+.? ` before the terminator that it names.
const UNA_CHARS: usize = 8;

/// Moves each line break within a segment behind that segment, so that no value has one and mistakes keep their lines. An interchange whose
/// segments end with a line break stays as it is. O(bytes).
pub(super) fn unwrap_lines(text: &str, standard: EdiStandard) -> Cow<'_, str> {
    if !text.contains(is_break) {
        return Cow::Borrowed(text);
    }
    let (mut plain, mut rest) = (String::with_capacity(text.len()), text);
    while let Some(separators) = find_separators(rest, standard) {
        rest = copy_interchange(rest, separators, &mut plain);
    }
    Cow::Owned(plain + rest)
}

fn is_blank(char: char) -> bool {
    char.is_whitespace() || char == '\0'
}

/// Returns the separators of the interchange with which `text` begins, although its header may be wrapped.
fn find_separators(text: &str, standard: EdiStandard) -> Option<Separators> {
    let mut chars = text.trim_start_matches(is_blank).chars();
    let mut unbroken = chars.by_ref().filter(|char| !is_break(*char));
    let mut header: String = unbroken.by_ref().take(3).collect();
    match (standard, &*header) {
        (EdiStandard::Edifact, "UNB") => return Some(Separators::EDIFACT),
        (EdiStandard::Edifact, "UNA") => header.extend(unbroken.take(UNA_CHARS - 3)),
        (EdiStandard::X12, "ISA") => {
            let element = unbroken.next()?;
            header.push(element);
            for _ in 1..ISA_ELEMENTS {
                header.extend(unbroken.by_ref().take_while(|char| *char != element).chain([element]));
            }
            header.push(unbroken.next()?);
        }
        _ => return None,
    }
    // A line break here is the terminator, unless a sign follows that can be one.
    let after = chars.as_str();
    let sign = after.trim_start_matches(is_break).chars().next();
    header
        .push(sign.filter(|sign| !sign.is_alphanumeric() && *sign != ' ').or_else(|| after.chars().next())?);
    match standard {
        EdiStandard::X12 => read_isa(&header),
        EdiStandard::Edifact => read_una(&(header + "UNB")).map(|(separators, _)| separators),
    }
}

/// Copies segments up to the trailer of the interchange, and returns the text after it.
fn copy_interchange<'t>(text: &'t str, separators: Separators, plain: &mut String) -> &'t str {
    let trailer = separators.standard.service().interchange.end;
    let (mut begin, mut moved, mut is_released) = (None, String::new(), false);
    for (at, char) in text.char_indices() {
        if begin.is_none() && is_blank(char) {
            plain.push(char);
            continue;
        }
        if is_break(char) && !is_break(separators.segment) {
            moved.push(char);
            continue;
        }
        let from = *begin.get_or_insert(plain.len());
        plain.push(char);
        if std::mem::take(&mut is_released) {
            continue;
        }
        is_released = Some(char) == separators.release;
        if char == separators.segment {
            let is_trailer = plain[from..].starts_with(trailer);
            plain.push_str(&std::mem::take(&mut moved));
            begin = None;
            if is_trailer {
                return &text[at + char.len_utf8()..];
            }
        }
    }
    ""
}
