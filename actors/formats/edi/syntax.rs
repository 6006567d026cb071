//! Segments of X12 and EDIFACT, and the characters that separate them.

use std::borrow::Cow;

use super::super::FormatError;
use super::EdiStandard;

/// The number of elements of an X12 interchange's header, which ends with the separators themselves.
pub(super) const ISA_ELEMENTS: usize = 16;

/// The characters that separate the parts of an interchange.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Separators {
    pub(super) standard: EdiStandard,
    pub(super) element: char,
    pub(super) component: char,
    pub(super) segment: char,
    /// Takes a separator after it for text.
    pub(super) release: Option<char>,
    /// Separates values of one element.
    pub(super) repetition: Option<char>,
}

impl Separators {
    /// The separators of EDIFACT where an interchange does not name its own.
    pub(super) const EDIFACT: Self = Self {
        standard: EdiStandard::Edifact,
        element: '+',
        component: ':',
        segment: '\'',
        release: Some('?'),
        repetition: None,
    };

    /// Returns the separators themselves.
    pub(super) fn all(&self) -> impl Iterator<Item = char> + use<> {
        [self.element, self.component, self.segment].into_iter().chain(self.release).chain(self.repetition)
    }

    fn are_usable(&self) -> bool {
        let all: Vec<char> = self.all().collect();
        let is_usable = |(place, char): (usize, &char)| {
            !char.is_alphanumeric() && *char != ' ' && !all[..place].contains(char)
        };
        all.iter().enumerate().all(is_usable)
    }
}

/// A segment, e.g. `BEG*00*NE*PO-1`.
#[derive(Debug, Clone, Copy)]
pub(super) struct EdiSegment<'t> {
    /// The text without its terminator.
    pub(super) text: &'t str,
    /// The byte at which it begins in the interchange.
    pub(super) at: usize,
    separators: Separators,
}

/// The place of a value in a segment: the element, from 1, and the component, from 1; 0 stands for the whole element.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ElementPlace {
    pub(super) element: u8,
    pub(super) component: u8,
}

impl std::fmt::Display for ElementPlace {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.component {
            0 => write!(f, "{}", self.element),
            component => write!(f, "{}.{component}", self.element),
        }
    }
}

impl<'t> EdiSegment<'t> {
    /// Returns the name of the segment.
    pub(super) fn tag(&self) -> &'t str {
        self.text.split([self.separators.element, self.separators.component]).next().unwrap_or_default()
    }

    /// Returns the text at a place; empty if there is none.
    pub(super) fn value(&self, place: ElementPlace) -> Cow<'t, str> {
        let Separators { component, release, .. } = self.separators;
        let whole = self.raw_element(place.element);
        let text = match (place.component, self.separators.standard) {
            // Many senders of X12 write the separator of components in plain texts, where it means nothing.
            (0, EdiStandard::X12) => whole,
            (number, _) => {
                let number = usize::from(number).saturating_sub(1);
                find_part(whole, component, release, number).unwrap_or_default()
            }
        };
        match release {
            Some(release) if text.contains(release) => Cow::Owned(remove_release(text, release)),
            _ => Cow::Borrowed(text),
        }
    }

    /// Returns the characters that separate its parts.
    pub(super) fn separators(&self) -> Separators {
        self.separators
    }

    /// Returns the text of an element as it was written.
    pub(super) fn raw_element(&self, number: u8) -> &'t str {
        let Separators { element, release, .. } = self.separators;
        find_part(self.text, element, release, number.into()).unwrap_or_default()
    }

    /// Returns the text of an element without components.
    pub(super) fn element(&self, number: u8) -> Cow<'t, str> {
        self.value(ElementPlace { element: number, component: 0 })
    }

    /// Returns the text of a component.
    pub(super) fn component(&self, element: u8, component: u8) -> Cow<'t, str> {
        self.value(ElementPlace { element, component })
    }

    /// Returns the places that have a value. An element that has no components is at component 0. O(bytes).
    pub(super) fn list_filled_places(&self) -> impl Iterator<Item = ElementPlace> + use<'t> {
        let Separators { element, component, release, .. } = self.separators;
        let to_number = |index: usize| u8::try_from(index).unwrap_or(u8::MAX);
        split_parts(self.text, element, release).enumerate().skip(1).flat_map(move |(number, whole)| {
            let filled = split_parts(whole, component, release).enumerate();
            filled.filter(|(_, text)| !text.trim().is_empty()).map(move |(index, text)| ElementPlace {
                element: to_number(number),
                component: if text.len() == whole.len() { 0 } else { to_number(index + 1) },
            })
        })
    }

    /// Returns true if the element has several values.
    pub(super) fn is_repeated(&self, element: u8) -> bool {
        let (Separators { release, repetition, .. }, whole) = (self.separators, self.raw_element(element));
        repetition.is_some_and(|repetition| find_part(whole, repetition, release, 1).is_some())
    }
}

/// Returns true for either character of a line break.
pub(super) fn is_break(char: char) -> bool {
    matches!(char, '\r' | '\n')
}

/// Returns the part of `text` with this number, from 0. O(bytes).
fn find_part(text: &str, separator: char, release: Option<char>, number: usize) -> Option<&str> {
    let (mut begin, mut left, mut is_released) = (0, number, false);
    for (at, char) in text.char_indices() {
        if std::mem::take(&mut is_released) {
            continue;
        }
        if Some(char) == release {
            is_released = true;
        } else if char == separator {
            if left == 0 {
                return Some(&text[begin..at]);
            }
            left -= 1;
            begin = at + char.len_utf8();
        }
    }
    (left == 0).then(|| &text[begin..])
}

fn split_parts(text: &str, separator: char, release: Option<char>) -> impl Iterator<Item = &str> {
    let mut rest = Some(text);
    std::iter::from_fn(move || {
        let text = rest?;
        let part = find_part(text, separator, release, 0)?;
        rest = text.get(part.len() + separator.len_utf8()..);
        Some(part)
    })
}

fn remove_release(text: &str, release: char) -> String {
    let (mut plain, mut is_released) = (String::with_capacity(text.len()), false);
    for char in text.chars() {
        is_released = char == release && !is_released;
        if !is_released {
            plain.push(char);
        }
    }
    plain
}

/// Reads the segments of a text with one or more interchanges, in order.
#[derive(Debug)]
pub(super) struct SegmentScanner<'t> {
    text: &'t str,
    at: usize,
    pub(super) standard: EdiStandard,
    /// The text before the interchange's header that names its separators.
    pub(super) advice: &'t str,
    separators: Separators,
}

impl<'t> SegmentScanner<'t> {
    /// Creates a scanner; [`SegmentScanner::begin`] must follow.
    pub(super) fn new(text: &'t str, standard: EdiStandard) -> Self {
        Self { text, at: 0, standard, advice: "", separators: Separators::EDIFACT }
    }

    /// Finds the separators of the next interchange. Returns false if nothing follows.
    ///
    /// # Errors
    /// The text does not begin with an interchange.
    pub(super) fn begin(&mut self) -> Result<bool, FormatError> {
        self.skip_blanks();
        let rest = &self.text[self.at..];
        if rest.is_empty() {
            return Ok(false);
        }
        let found = match self.standard {
            EdiStandard::X12 => read_isa(rest),
            EdiStandard::Edifact => read_una(rest).map(|(separators, length)| {
                self.advice = &rest[..length];
                self.at += length;
                separators
            }),
        };
        match found {
            Some(separators) if self.has_misplaced_break(separators) => Err(self.error(
                self.text.len() - rest.len(),
                "its header has a line break in place of a separator; let the sender send it again",
            )),
            Some(separators) if separators.are_usable() => {
                self.separators = separators;
                self.skip_blanks();
                Ok(true)
            }
            Some(_) => Err(self.error(self.at, "its header names separators that are no separators")),
            None => {
                let header = self.standard.service().interchange.begin;
                Err(self.error(
                    self.at,
                    format!("no interchange begins here: expected `{header}` with all its elements"),
                ))
            }
        }
    }

    /// Only the terminator can be a line break. Any other is taken for wrapping, and the kept copy would be read with other separators.
    fn has_misplaced_break(&self, separators: Separators) -> bool {
        let in_advice = self.advice.chars().rev().skip(1);
        separators.all().filter(|sign| *sign != separators.segment).chain(in_advice).any(is_break)
    }

    /// Returns the next segment; `None` at the end.
    ///
    /// # Errors
    /// The last segment has no terminator.
    pub(super) fn next_segment(&mut self) -> Result<Option<EdiSegment<'t>>, FormatError> {
        self.skip_blanks();
        let rest = &self.text[self.at..];
        if rest.is_empty() {
            return Ok(None);
        }
        let Separators { segment, release, .. } = self.separators;
        let Some(text) = find_part(rest, segment, release, 0).filter(|text| text.len() < rest.len()) else {
            return Err(self.error(self.at, "the last segment does not end, so the rest is missing"));
        };
        let found = EdiSegment { text, at: self.at, separators: self.separators };
        self.at += text.len() + segment.len_utf8();
        Ok(Some(found))
    }

    /// Skips blanks between segments, because many senders put each on its own line.
    fn skip_blanks(&mut self) {
        let rest = &self.text[self.at..];
        // A terminator may be a line break itself; then an empty line is no segment either.
        self.at +=
            rest.len() - rest.trim_start_matches(|char: char| char.is_whitespace() || char == '\0').len();
    }

    /// Creates the error for a mistake before byte `at`.
    pub(super) fn error(&self, at: usize, what: impl Into<String>) -> FormatError {
        FormatError::at(self.text, at, what)
    }
}

/// Returns the separators in the header of an X12 interchange: the character after `ISA`, and the two after its last element.
pub(super) fn read_isa(text: &str) -> Option<Separators> {
    let element = text.strip_prefix("ISA")?.chars().next()?;
    let last = find_part(text, element, None, ISA_ELEMENTS)?;
    let mut chars = last.chars();
    let (component, segment) = (chars.next()?, chars.next()?);
    let standards = find_part(text, element, None, 11)?;
    let mut signs = standards.chars();
    // Until version 00401 this element was a letter.
    let repetition =
        signs.next().filter(|sign| signs.next().is_none() && !sign.is_alphanumeric() && *sign != ' ');
    let repetition = repetition.filter(|sign| ![element, component, segment].contains(sign));
    Some(Separators { standard: EdiStandard::X12, element, component, segment, release: None, repetition })
}

/// Returns the separators of an EDIFACT interchange, and the length of the advice about them.
pub(super) fn read_una(text: &str) -> Option<(Separators, usize)> {
    if text.starts_with("UNB") {
        return Some((Separators::EDIFACT, 0));
    }
    let advice = text.strip_prefix("UNA")?;
    let signs: Vec<char> = advice.chars().take(6).collect();
    let [component, element, _decimal, release, repetition, segment] = signs[..] else { return None };
    let length = "UNA".len() + signs.iter().map(|sign| sign.len_utf8()).sum::<usize>();
    let given = |sign: char| Some(sign).filter(|sign| *sign != ' ');
    text[length..].trim_start().starts_with("UNB").then_some(())?;
    let (release, repetition) = (given(release), given(repetition));
    let standard = EdiStandard::Edifact;
    Some((Separators { standard, element, component, segment, release, repetition }, length))
}
