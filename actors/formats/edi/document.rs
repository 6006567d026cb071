//! Reads the segments of a document by its guide.

use std::sync::Arc;

use syncline_model::value::{Entries, SmolStr, Value};

use super::EdiStandard;
use super::element::{ElementError, ElementKind};
use super::guide::{
    ElementMeaning, ElementMember, ElementRule, ElementTotal, Guide, GuideContent, GuideItem,
};
use super::rules;
use super::syntax::{EdiSegment, ElementPlace};
use super::unread::{UnreadValue, UnreadValues};

/// Maximum number of mistakes that are reported for a document.
const FAULTS_MAX: usize = 100;

/// A hash total keeps the last ten digits, the length of X12's element 347.
const HASH_MODULUS: i128 = 10_000_000_000;

/// A mistake in a document, at its place.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ContentFault {
    /// The segment's name.
    pub(super) tag: SmolStr,
    /// The number of the segment in the document; the header is 1.
    pub(super) position: usize,
    /// The segment with which the surrounding loop begins.
    pub(super) within: Option<SmolStr>,
    pub(super) mistake: ContentMistake,
    /// The place and the name of the element, if the mistake is in one.
    pub(super) element: Option<(ElementPlace, SmolStr)>,
}

/// The kinds of mistakes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ContentMistake {
    UnknownSegment,
    MisplacedSegment,
    MissingSegment,
    TooManyTurns,
    TooManySegments,
    MissingElement,
    RepeatedElement,
    TooLong,
    NoNumber,
    UnknownCode,
    NoDate,
    NoTime,
    OtherTotal,
}

impl ContentMistake {
    fn describe(self) -> &'static str {
        match self {
            Self::UnknownSegment => "is not in the guide",
            Self::MisplacedSegment => "may not stand here",
            Self::MissingSegment | Self::MissingElement => "is missing",
            Self::TooManyTurns => "begins more turns of its loop than the guide allows",
            Self::TooManySegments => "comes more often than the guide allows",
            Self::RepeatedElement => "has several values, and only one is read",
            Self::TooLong => "is too long",
            Self::NoNumber => "is not a number",
            Self::UnknownCode => "is none of the codes in the guide",
            Self::NoDate => "is not a date",
            Self::NoTime => "is not a time",
            Self::OtherTotal => "does not agree with the list that it sums up",
        }
    }
}

impl ContentFault {
    /// Describes the mistake with its place, without any value.
    pub(super) fn describe(&self) -> String {
        let said = self.mistake.describe();
        match &self.element {
            Some((ElementPlace { element, component: 0 }, name)) => {
                format!("segment {} `{}`, element {element} (`{name}`) {said}", self.position, self.tag)
            }
            Some((ElementPlace { element, component }, name)) => {
                format!(
                    "segment {} `{}`, element {element}.{component} (`{name}`) {said}",
                    self.position, self.tag
                )
            }
            None => format!("segment {} `{}` {said}", self.position, self.tag),
        }
    }
}

/// The data of a document, with its mistakes and the values that were not read.
#[derive(Debug)]
pub(super) struct ParsedDocument {
    pub(super) content: Value,
    pub(super) faults: Vec<ContentFault>,
    pub(super) unread: Vec<UnreadValue>,
    /// The first rule of the guide that it breaks.
    pub(super) breach: Option<String>,
}

/// An open loop, or the document.
struct OpenLevel<'g> {
    items: &'g [GuideItem],
    /// The first item that may repeat; the item that began a loop may not.
    first: usize,
    /// The item that was read last.
    last: usize,
    counts: Vec<u32>,
}

impl<'g> OpenLevel<'g> {
    fn new(items: &'g [GuideItem], first: usize) -> Self {
        Self { items, first, last: first, counts: vec![0; items.len()] }
    }

    /// Returns the items that may come next, with their numbers.
    fn next_items(&self) -> impl Iterator<Item = (usize, &'g GuideItem)> + use<'g> {
        let from = self.items.get(self.last).map_or(self.items.len(), |item| item.first_alike);
        self.items.iter().enumerate().skip(from.max(self.first))
    }
}

/// The result of matching a segment against the guide.
enum SegmentMatch {
    Wanted(usize),
    /// An item with the right segment, but with other codes or too often.
    Unwanted(usize, bool),
    None,
}

struct ContentReader<'g, 't> {
    guide: &'g Guide,
    segments: &'t [EdiSegment<'t>],
    at: usize,
    open: Vec<OpenLevel<'g>>,
    faults: Vec<ContentFault>,
    unread: UnreadValues<'g>,
    /// True within an item that is skipped as a whole, or that the guide ignores.
    is_skipping: bool,
}

/// Reads the segments between a document's header and its trailer.
pub(super) fn read_document(guide: &Guide, segments: &[EdiSegment<'_>]) -> ParsedDocument {
    let unread = UnreadValues::new(guide);
    let mut reader = ContentReader {
        guide,
        segments,
        at: 0,
        open: Vec::new(),
        faults: Vec::new(),
        unread,
        is_skipping: false,
    };
    let mut members = reader.read_level(&guide.items, Entries::new(), 0);
    let breach = if reader.faults.is_empty() { rules::apply(guide, &mut members).err() } else { None };
    let content = Value::Map(Arc::new(members));
    ParsedDocument { content, faults: reader.faults, unread: reader.unread.into_values(), breach }
}

impl<'g> ContentReader<'g, '_> {
    /// Reads segments until one belongs outside of `items`.
    fn read_level(&mut self, items: &'g [GuideItem], mut members: Entries, first: usize) -> Entries {
        self.open.push(OpenLevel::new(items, first));
        while let Some(segment) = self.segments.get(self.at) {
            let Some(has_data) = self.guide.tags.get(segment.tag()) else {
                self.skip_unknown(segment);
                continue;
            };
            match self.find_item(segment) {
                SegmentMatch::Wanted(number) => {
                    if let Some(level) = self.open.last_mut() {
                        level.last = number;
                        level.counts[number] += 1;
                    }
                    if items[number].is_ignored {
                        self.skip_item(&items[number]);
                    } else {
                        self.read_item(&items[number], &mut members);
                    }
                }
                _ if self.belongs_outside(segment) => break,
                SegmentMatch::Unwanted(number, is_too_often) => {
                    if is_too_often {
                        let mistake = match items[number].content {
                            GuideContent::Loop(_) => ContentMistake::TooManyTurns,
                            GuideContent::Segment { .. } => ContentMistake::TooManySegments,
                        };
                        self.report(segment.tag(), mistake, None);
                    }
                    self.note_unread(segment);
                    self.skip_item(&items[number]);
                }
                SegmentMatch::None => {
                    // The position of a segment that is not read does not matter.
                    if *has_data && !self.is_skipping {
                        self.report(segment.tag(), ContentMistake::MisplacedSegment, None);
                    } else {
                        self.note_unread(segment);
                    }
                    self.at += 1;
                }
            }
        }
        let counts = self.open.pop().map_or_default(|level| level.counts);
        for (item, _) in items.iter().zip(counts).skip(first).filter(|(_, count)| *count == 0) {
            if item.is_required {
                self.report(item.tag(), ContentMistake::MissingSegment, None);
            }
            if let Some(name) = item.name.as_ref().filter(|_| item.is_list() && item.has_data()) {
                members.insert(name.clone(), Value::list([]));
            }
        }
        members
    }

    fn find_item(&self, segment: &EdiSegment<'_>) -> SegmentMatch {
        let Some(level) = self.open.last() else { return SegmentMatch::None };
        let mut found = SegmentMatch::None;
        for (number, item) in level.next_items().filter(|(_, item)| item.tag() == segment.tag()) {
            let fits = item.fits(segment);
            if fits && level.counts[number] < item.max {
                return SegmentMatch::Wanted(number);
            }
            if fits || matches!(found, SegmentMatch::None) {
                found = SegmentMatch::Unwanted(number, fits);
            }
        }
        found
    }

    /// Returns true if a segment may follow in one of the levels around the innermost.
    fn belongs_outside(&self, segment: &EdiSegment<'_>) -> bool {
        let Some((_, outside)) = self.open.split_last() else { return false };
        outside.iter().any(|level| level.next_items().any(|(_, item)| item.tag() == segment.tag()))
    }

    fn skip_unknown(&mut self, segment: &EdiSegment<'_>) {
        let tag = super::super::shorten(segment.tag());
        if self.guide.is_strict && !self.is_skipping {
            self.report(&tag, ContentMistake::UnknownSegment, None);
        } else {
            self.note_unread(segment);
        }
        self.at += 1;
    }

    /// Notes a segment that has no place in the guide, even within a loop that is skipped.
    fn note_unread(&mut self, segment: &EdiSegment<'_>) {
        self.unread.add(segment, self.at + 2, &[]);
    }

    /// Skips an item whose data is not needed, so that its segments are not mistaken for those of another item.
    fn skip_item(&mut self, item: &'g GuideItem) {
        let faults = self.faults.len();
        let was_skipping = std::mem::replace(&mut self.is_skipping, true);
        self.read_item(item, &mut Entries::new());
        self.is_skipping = was_skipping;
        self.faults.truncate(faults);
    }

    fn read_item(&mut self, item: &'g GuideItem, members: &mut Entries) {
        let value = match &item.content {
            GuideContent::Segment { elements, .. } => {
                let segment = self.segments[self.at];
                let own = self.read_elements(elements, &segment, members);
                if !self.is_skipping {
                    self.unread.add(&segment, self.at + 2, elements);
                }
                self.at += 1;
                own
            }
            GuideContent::Loop(items) => {
                let mut own = Entries::new();
                self.read_item(&items[0], &mut own);
                self.read_level(items, own, 1)
            }
        };
        if !item.has_data() {
            return;
        }
        let Some(name) = &item.name else {
            members.extend(value);
            return;
        };
        let value = Value::Map(Arc::new(value));
        if !item.is_list() {
            members.insert(name.clone(), value);
            return;
        }
        let list = members.entry(name.clone()).or_insert_with(|| Value::list([]));
        if let Value::List(list) = list {
            Arc::make_mut(list).push(value);
        }
    }

    /// Reads the values of a segment. `beside` has the data that were read before it in its level.
    fn read_elements(
        &mut self,
        rules: &[ElementRule],
        segment: &EdiSegment<'_>,
        beside: &Entries,
    ) -> Entries {
        let mut members = Entries::new();
        for ElementRule { place, meaning } in rules {
            let ElementMeaning::Member(member) = meaning else { continue };
            let read = if segment.is_repeated(place.element) {
                Err(ContentMistake::RepeatedElement)
            } else {
                read_member(member, *place, segment)
            };
            let read = read.and_then(|value| match &member.total {
                Some(total) if !value.is_null() && !is_total(total, &value, beside) => {
                    Err(ContentMistake::OtherTotal)
                }
                _ => Ok(value),
            });
            match read {
                Ok(Value::Null) => {}
                Ok(value) => drop(members.insert(member.name.clone(), value)),
                Err(mistake) => self.report(segment.tag(), mistake, Some((*place, member.name.clone()))),
            }
        }
        members
    }

    fn report(&mut self, tag: &str, mistake: ContentMistake, element: Option<(ElementPlace, SmolStr)>) {
        if self.faults.len() < FAULTS_MAX {
            let within = self.open.split_first().and_then(|(_, loops)| loops.last());
            let within = within.and_then(|level| level.items.first()).map(|item| item.tag().clone());
            // The header is the first segment.
            let position = self.at + 2;
            self.faults.push(ContentFault { tag: tag.into(), position, within, mistake, element });
        }
    }
}

/// Returns the value of an element; null if there is none.
fn read_member(
    member: &ElementMember,
    place: ElementPlace,
    segment: &EdiSegment<'_>,
) -> Result<Value, ContentMistake> {
    let text = segment.value(place);
    let text = text.trim_end();
    if text.is_empty() {
        return if member.is_required { Err(ContentMistake::MissingElement) } else { Ok(Value::Null) };
    }
    if member.max.is_some_and(|max| text.chars().count() > max.into()) {
        return Err(ContentMistake::TooLong);
    }
    if !member.codes.is_empty() && !member.codes.iter().any(|code| code == text) {
        return Err(ContentMistake::UnknownCode);
    }
    // X12 has no decimal comma: the sender of `1,000` may mean a thousand.
    if member.kind == ElementKind::Number
        && segment.separators().standard == EdiStandard::X12
        && text.contains(',')
    {
        return Err(ContentMistake::NoNumber);
    }
    let form = match member.kind {
        ElementKind::DateTime => segment.component(place.element, place.component.saturating_add(1)),
        _ => "".into(),
    };
    member.kind.read(text, &form).map_err(|no_value| match no_value {
        ElementError::Number => ContentMistake::NoNumber,
        ElementError::Date => ContentMistake::NoDate,
        ElementError::Time => ContentMistake::NoTime,
    })
}

fn is_total(total: &ElementTotal, value: &Value, beside: &Entries) -> bool {
    total.compute(beside).is_some_and(|computed| computed == *value)
}

impl ElementTotal {
    /// Computes the total from the lists in `members`; `None` if an item has no number.
    pub(super) fn compute(&self, members: &Entries) -> Option<Value> {
        let list = |name: &SmolStr| members.get(name).and_then(Value::as_list).unwrap_or_default();
        match self {
            Self::Count { list: name } => i64::try_from(list(name).len()).ok().map(Value::Int),
            Self::Sum { list: name, member } => {
                let mut numbers = list(name).iter().map(|item| item.get(member).and_then(Value::as_decimal));
                let sum =
                    numbers.try_fold(rust_decimal::Decimal::ZERO, |sum, number| sum.checked_add(number?));
                sum.map(Value::from)
            }
            Self::Hash { list: name, member } => {
                let mut numbers = list(name).iter().map(|item| item.get(member).and_then(Value::as_decimal));
                let sum =
                    numbers.try_fold(0, |sum, number| Some((sum + number?.mantissa().abs()) % HASH_MODULUS));
                i64::try_from(sum?).ok().map(Value::Int)
            }
        }
    }
}
