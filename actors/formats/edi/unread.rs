//! Values of a document that its guide neither reads nor ignores. Any of them may change what the others mean.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use syncline_model::value::{Oddity, SmolStr};

use super::EdiStandard;
use super::element::ElementKind;
use super::guide::{ElementMeaning, ElementRule, Guide};
use super::syntax::{EdiSegment, ElementPlace};

/// Maximum number of different places that are reported for a document.
const PLACES_MAX: usize = 32;

/// The segments and elements that a guide leaves out on purpose.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct IgnoredValues {
    pub(super) segments: BTreeSet<SmolStr>,
    elements: BTreeMap<SmolStr, Vec<RangeInclusive<ElementPlace>>>,
}

impl IgnoredValues {
    /// Adds the places from `first` to `last`. An element stands for all its components.
    pub(super) fn add_elements(&mut self, tag: SmolStr, first: ElementPlace, last: ElementPlace) {
        let component = if last.component == 0 { u8::MAX } else { last.component };
        self.elements.entry(tag).or_default().push(first..=ElementPlace { component, ..last });
    }
}

/// The first occurrence of a segment or element that was not read.
#[derive(Debug)]
pub(super) struct UnreadValue {
    tag: String,
    /// `None` for a whole segment.
    place: Option<ElementPlace>,
    /// The number of the segment in the document; the header is 1.
    position: usize,
}

impl UnreadValue {
    /// Names it as `ignore` of a guide would, and says where it is.
    pub(super) fn describe(&self) -> String {
        let place = self.place.map_or_default(|place| format!(".{place}"));
        format!("`{}{place}` in segment {}", self.tag, self.position)
    }

    pub(super) fn to_oddity(&self) -> Oddity {
        let (path, said) = match self.place {
            Some(place) => (
                format!("/{}/{place}", self.tag),
                "is an element that the guide does not describe; it was not read",
            ),
            None => {
                (format!("/{}", self.tag), "is a segment that the guide does not describe; it was not read")
            }
        };
        Oddity { path, said }
    }
}

/// Collects the unread values of one document.
pub(super) struct UnreadValues<'g> {
    guide: &'g Guide,
    found: Vec<UnreadValue>,
}

impl<'g> UnreadValues<'g> {
    pub(super) fn new(guide: &'g Guide) -> Self {
        Self { guide, found: Vec::new() }
    }

    /// Adds the values of a segment that `rules` do not read. Without rules, that is the segment as a whole.
    pub(super) fn add(&mut self, segment: &EdiSegment<'_>, position: usize, rules: &[ElementRule]) {
        let (tag, guide) = (segment.tag(), self.guide);
        if rules.is_empty() {
            if !guide.ignored.segments.contains(tag) {
                self.add_place(tag, None, position);
            }
            return;
        }
        let ignored = guide.ignored.elements.get(tag).map_or(&[][..], Vec::as_slice);
        for place in segment.list_filled_places() {
            let exact = ElementPlace { component: place.component.max(1), ..place };
            let is_read = rules.iter().any(|rule| reads(rule, exact, guide.standard));
            if !is_read && !ignored.iter().any(|places| places.contains(&exact)) {
                self.add_place(tag, Some(place), position);
            }
        }
    }

    fn add_place(&mut self, tag: &str, place: Option<ElementPlace>, position: usize) {
        let tag = super::super::shorten(tag);
        let is_known = self.found.iter().any(|known| known.tag == tag && known.place == place);
        if !is_known && self.found.len() < PLACES_MAX {
            self.found.push(UnreadValue { tag, place, position });
        }
    }

    pub(super) fn into_values(self) -> Vec<UnreadValue> {
        self.found
    }
}

/// Returns true if `rule` reads the component at `place`.
fn reads(rule: &ElementRule, place: ElementPlace, standard: EdiStandard) -> bool {
    let own = rule.place.component.max(1);
    let is_whole = rule.place.component == 0 && standard == EdiStandard::X12;
    let has_form =
        matches!(&rule.meaning, ElementMeaning::Member(member) if member.kind == ElementKind::DateTime);
    rule.place.element == place.element
        && (is_whole || place.component == own || (has_form && place.component == own + 1))
}
