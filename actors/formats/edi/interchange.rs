//! The envelopes of an interchange: groups and documents, with their control numbers and counts.

use super::super::FormatError;
use super::super::growth::check_growth;
use super::EdiStandard;
use super::syntax::{EdiSegment, SegmentScanner};

/// Maximum number of documents in one body. An empty group counts as one, because it gets a receipt.
const DOCUMENTS_MAX: usize = 10_000;

/// Maximum bytes of the header of an interchange or a group; the standards allow fewer. Each document is stored with a copy.
const HEADER_MAX: usize = 512;

/// The tags of an envelope's header and trailer, such as `ISA` and `IEA`.
#[derive(Debug, Clone, Copy)]
pub(super) struct EnvelopeTags {
    pub(super) begin: &'static str,
    pub(super) end: &'static str,
    /// The element of the first segment with the control number, which the last one repeats.
    pub(super) control: u8,
}

/// The segments that divide an interchange.
#[derive(Debug, Clone, Copy)]
pub(super) struct ServiceSegments {
    pub(super) interchange: EnvelopeTags,
    pub(super) group: EnvelopeTags,
    pub(super) document: EnvelopeTags,
}

const X12: ServiceSegments = ServiceSegments {
    interchange: EnvelopeTags { begin: "ISA", end: "IEA", control: 13 },
    group: EnvelopeTags { begin: "GS", end: "GE", control: 6 },
    document: EnvelopeTags { begin: "ST", end: "SE", control: 2 },
};

const EDIFACT: ServiceSegments = ServiceSegments {
    interchange: EnvelopeTags { begin: "UNB", end: "UNZ", control: 5 },
    group: EnvelopeTags { begin: "UNG", end: "UNE", control: 5 },
    document: EnvelopeTags { begin: "UNH", end: "UNT", control: 1 },
};

impl EdiStandard {
    pub(super) fn service(self) -> &'static ServiceSegments {
        match self {
            Self::X12 => &X12,
            Self::Edifact => &EDIFACT,
        }
    }
}

/// A mistake in the segments around a document or group. Something may be missing, so what they hold is not accepted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum EnvelopeFault {
    NoEnd,
    OtherControl,
    OtherCount,
}

impl EnvelopeFault {
    /// Describes the mistake; `around` are the segments in question.
    pub(super) fn describe(self, around: EnvelopeTags) -> String {
        let EnvelopeTags { begin, end, .. } = around;
        match self {
            Self::NoEnd => format!("`{end}` is missing"),
            Self::OtherControl => format!("`{end}` has another control number than `{begin}`"),
            Self::OtherCount => {
                format!("`{end}` has another count than what is there, so something may be missing")
            }
        }
    }
}

/// An interchange, from its header to its trailer.
#[derive(Debug)]
pub(super) struct Interchange<'t> {
    /// The text before the header that names the separators.
    pub(super) advice: &'t str,
    pub(super) header: EdiSegment<'t>,
    pub(super) groups: Vec<DocumentGroup<'t>>,
}

/// Documents that were grouped by their sender. EDIFACT needs no groups; one without header then holds all documents.
#[derive(Debug)]
pub(super) struct DocumentGroup<'t> {
    pub(super) header: Option<EdiSegment<'t>>,
    pub(super) documents: Vec<EdiDocument<'t>>,
    pub(super) fault: Option<EnvelopeFault>,
    is_open: bool,
}

/// A document, with its header and trailer.
#[derive(Debug)]
pub(super) struct EdiDocument<'t> {
    pub(super) segments: Vec<EdiSegment<'t>>,
    pub(super) fault: Option<EnvelopeFault>,
    is_open: bool,
}

impl<'t> EdiDocument<'t> {
    /// Returns the segments between header and trailer.
    pub(super) fn content(&self, standard: EdiStandard) -> &[EdiSegment<'t>] {
        let last = self.segments.last().is_some_and(|last| last.tag() == standard.service().document.end);
        self.segments.get(1..self.segments.len() - usize::from(last)).unwrap_or_default()
    }
}

/// Reads all interchanges of a text.
///
/// # Errors
/// The place from which on the text is no interchange, or at which one ends too early. Nothing of it may then be used.
pub(super) fn read_interchanges(
    text: &str,
    standard: EdiStandard,
) -> Result<Vec<Interchange<'_>>, FormatError> {
    let mut scanner = SegmentScanner::new(text, standard);
    let (mut all, mut documents, mut segments) = (Vec::new(), 0, 0);
    while scanner.begin()? {
        let interchange = read_interchange(&mut scanner)?;
        documents += interchange.groups.iter().map(|group| group.documents.len().max(1)).sum::<usize>();
        if documents > DOCUMENTS_MAX {
            return Err(FormatError::Unreadable(format!("it has more than {DOCUMENTS_MAX} documents")));
        }
        let headers = interchange.groups.iter().filter_map(|group| group.header);
        if let Some(long) = headers.chain([interchange.header]).find(|one| one.text.len() > HEADER_MAX) {
            return Err(scanner.error(long.at, format!("`{}` is longer than {HEADER_MAX} bytes", long.tag())));
        }
        let own = interchange.groups.iter().flat_map(|group| &group.documents);
        segments += own.map(|document| document.segments.len()).sum::<usize>();
        check_growth(text.len(), segments, 0)?;
        all.push(interchange);
    }
    if all.is_empty() {
        return Err(FormatError::Unreadable("it is empty".to_owned()));
    }
    Ok(all)
}

fn read_interchange<'t>(scanner: &mut SegmentScanner<'t>) -> Result<Interchange<'t>, FormatError> {
    let ServiceSegments { interchange: around, group, document } = *scanner.standard.service();
    let begun = scanner.next_segment()?.filter(|segment| segment.tag() == around.begin);
    let header =
        begun.ok_or_else(|| FormatError::Unreadable(format!("it does not begin with `{}`", around.begin)))?;
    let mut groups: Vec<DocumentGroup<'t>> = Vec::new();
    while let Some(segment) = scanner.next_segment()? {
        let tag = segment.tag();
        if tag == around.end {
            groups.iter_mut().for_each(DocumentGroup::close);
            let has_groups = groups.iter().any(|group| group.header.is_some());
            let documents = groups.iter().map(|group| group.documents.len()).sum();
            let count = if has_groups { groups.len() } else { documents };
            return match check_end(&header, &segment, around, count) {
                Some(fault) => Err(scanner.error(segment.at, fault.describe(around))),
                None => Ok(Interchange { advice: scanner.advice, header, groups }),
            };
        }
        if tag == group.begin {
            groups.iter_mut().for_each(DocumentGroup::close);
            groups.push(DocumentGroup { header: Some(segment), ..DocumentGroup::new() });
        } else if tag == group.end {
            let open = groups.last_mut().filter(|open| open.is_open);
            let open = open.ok_or_else(|| scanner.error(segment.at, format!("`{tag}` ends no group")))?;
            open.end(&segment, group);
        } else if tag == document.begin {
            if !groups.last().is_some_and(|group| group.is_open) {
                groups.push(DocumentGroup::new());
            }
            if let Some(group) = groups.last_mut() {
                group.close_document();
                group.documents.push(EdiDocument { segments: vec![segment], fault: None, is_open: true });
            }
        } else {
            let open =
                groups.last_mut().and_then(|group| group.documents.last_mut()).filter(|one| one.is_open);
            let open = open.ok_or_else(|| {
                scanner
                    .error(segment.at, format!("segment `{}` is in no document", super::super::shorten(tag)))
            })?;
            open.add(segment, document);
        }
    }
    let end = around.end;
    Err(FormatError::Unreadable(format!(
        "it ends without `{end}`: a part is missing, so let it be sent again"
    )))
}

impl<'t> DocumentGroup<'t> {
    fn new() -> Self {
        Self { header: None, documents: Vec::new(), fault: None, is_open: true }
    }

    fn end(&mut self, trailer: &EdiSegment<'t>, around: EnvelopeTags) {
        self.close_document();
        self.is_open = false;
        self.fault = match &self.header {
            Some(header) => check_end(header, trailer, around, self.documents.len()),
            None => Some(EnvelopeFault::OtherControl),
        };
    }

    /// Ends a group whose trailer is missing.
    fn close(&mut self) {
        self.close_document();
        if std::mem::take(&mut self.is_open) && self.header.is_some() {
            self.fault = Some(EnvelopeFault::NoEnd);
        }
    }

    fn close_document(&mut self) {
        if let Some(document) = self.documents.last_mut()
            && std::mem::take(&mut document.is_open)
        {
            document.fault = Some(EnvelopeFault::NoEnd);
        }
    }
}

impl<'t> EdiDocument<'t> {
    fn add(&mut self, segment: EdiSegment<'t>, around: EnvelopeTags) {
        self.segments.push(segment);
        if segment.tag() == around.end {
            self.is_open = false;
            self.fault = check_end(&self.segments[0], &segment, around, self.segments.len());
        }
    }
}

/// Compares a trailer with the header and with what is between them. Every trailer has the count first and the control number second.
fn check_end(
    header: &EdiSegment<'_>,
    trailer: &EdiSegment<'_>,
    around: EnvelopeTags,
    count: usize,
) -> Option<EnvelopeFault> {
    let plain = |text: &str| text.trim().trim_start_matches('0').to_owned();
    if plain(&header.element(around.control)) != plain(&trailer.element(2)) {
        return Some(EnvelopeFault::OtherControl);
    }
    let is_right = trailer.element(1).trim().parse() == Ok(count);
    (!is_right).then_some(EnvelopeFault::OtherCount)
}
