//! X12 and EDIFACT: interchanges of business documents, as data and back.
//!
//! An interchange holds one or more documents, each described by a [`Guide`]. A document is `{envelope: …, document: …}`: who sent it to
//! whom under which numbers, and its content. `divide` makes each document of a body a message of its own, and adds the receipt
//! (997 or CONTRL) that the sender expects for each group, as data to be sent.
//!
//! The parser is our own, because the existing crates only split the text, which is the easy part. Guides are data, so that the differences
//! between partners stay in files and out of the program.

mod document;
mod element;
mod guide;
mod interchange;
mod receipt;
mod rules;
mod syntax;
mod unread;
mod wrapping;
mod write;

use std::fmt::Write as _;

use syncline_model::value::{Oddity, ParsedBody, Value};

pub(super) use guide::GuideChoice;
pub use guide::{Guide, Guides, keys as guide_keys};
pub(super) use write::write;

use document::{ContentFault, ParsedDocument, read_document};
use interchange::{DocumentGroup, EdiDocument, Interchange, read_interchanges};
use syntax::EdiSegment;
use unread::UnreadValue;

use super::FormatError;

/// The type of the message that a receipt for received documents is made of.
pub const RECEIPT: &str = "receipt";

/// Maximum number of mistakes that an error describes.
const DESCRIBED_MAX: usize = 3;

/// The standards of electronic data interchange.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EdiStandard {
    /// ANSI ASC X12.
    X12,
    /// UN/EDIFACT.
    Edifact,
}

/// A message in an interchange: a document, or the receipt for some.
#[derive(Debug)]
pub struct EdiMessage {
    /// The bytes to keep: an interchange with only this document. A receipt is JSON.
    pub bytes: Vec<u8>,
    /// The envelope, and for documents without mistakes their content.
    pub value: Value,
    /// The reason why the document cannot be accepted.
    pub fault: Option<String>,
    /// True if the document is well-formed, and its receipt says so, but it breaks a rule of its guide or has values that the guide does not
    /// read. `value` then has its content.
    pub is_held: bool,
    /// Segments and elements that were not read.
    pub oddities: Vec<Oddity>,
    /// True for a receipt.
    pub is_receipt: bool,
}

/// A document that was parsed and checked against its guide.
struct CheckedDocument<'d, 't> {
    kind: String,
    document: &'d EdiDocument<'t>,
    /// False if no guide describes the type.
    is_known: bool,
    read: Option<ParsedDocument>,
    /// The reason why it must wait for a person even if it has no mistake.
    hold: Option<String>,
}

impl CheckedDocument<'_, '_> {
    fn faults(&self) -> &[ContentFault] {
        self.read.as_ref().map_or(&[], |read| &read.faults)
    }

    fn is_valid(&self) -> bool {
        self.is_known && self.document.fault.is_none() && self.faults().is_empty()
    }

    /// Says what is wrong, and what to do.
    fn describe(&self, standard: EdiStandard) -> Option<String> {
        if let Some(fault) = self.document.fault {
            let what = fault.describe(standard.service().document);
            return Some(format!("{what}; let the sender send it again"));
        }
        if !self.is_known {
            let (kind, name) = (super::shorten(&self.kind), super::shorten(&self.kind).to_lowercase());
            return Some(format!("no guide describes `{kind}`; write config/edi/{name}.yaml, then retry it"));
        }
        let faults = self.faults();
        let described = faults.iter().take(DESCRIBED_MAX).map(ContentFault::describe).collect::<Vec<_>>();
        let mut said = Some(described.join("; ")).filter(|said| !said.is_empty())?;
        if faults.len() > DESCRIBED_MAX {
            let _ = write!(said, "; and {} more mistakes", faults.len() - DESCRIBED_MAX);
        }
        said.push_str("; let the sender correct it, or, if it is right, correct the guide and retry it");
        Some(said)
    }
}

/// Says why a well-formed document must wait for a person, and what to do.
fn describe_hold(guide: &Guide, read: &ParsedDocument) -> Option<String> {
    let file = format!("config/edi/{}.yaml", guide.name);
    if guide.holds_unread && !read.unread.is_empty() {
        let places: Vec<_> = read.unread.iter().map(UnreadValue::describe).collect();
        return Some(format!(
            "the guide does not read {}, which may change what the document means; read or ignore that in {file}, then retry it",
            places.join(", ")
        ));
    }
    let breach = read.breach.as_ref()?;
    Some(format!("{breach}; let the sender correct it, or, if it is right, correct {file} and retry it"))
}

/// Reads every document of a text, and makes the receipts for them.
///
/// # Errors
/// An interchange is damaged or not complete. No receipt can be made for it.
pub(super) fn split_documents(
    text: &str,
    standard: EdiStandard,
    guides: &GuideChoice,
) -> Result<Vec<EdiMessage>, FormatError> {
    let text = wrapping::unwrap_lines(text, standard);
    let mut messages = Vec::new();
    for interchange in read_interchanges(&text, standard)? {
        let mut all = Vec::new();
        for group in &interchange.groups {
            let documents: Vec<_> =
                group.documents.iter().map(|document| check_document(document, standard, guides)).collect();
            for judged in &documents {
                let whole = GroupedDocument { interchange: &interchange, group, judged };
                messages.push(whole.into_message(standard));
            }
            all.push((group, documents));
        }
        messages.extend(receipt::build(standard, &interchange, &all));
    }
    Ok(messages)
}

/// Reads a text with exactly one document.
///
/// # Errors
/// What is wrong with it, or that there are several.
pub(super) fn read(
    text: &str,
    standard: EdiStandard,
    guides: &GuideChoice,
) -> Result<ParsedBody, FormatError> {
    let mut documents: Vec<_> =
        split_documents(text, standard, guides)?.into_iter().filter(|message| !message.is_receipt).collect();
    match (documents.pop(), documents.len()) {
        (Some(EdiMessage { fault: Some(fault), .. }), 0) => Err(FormatError::Unreadable(fault)),
        (Some(message), 0) => Ok(ParsedBody { value: message.value, oddities: message.oddities }),
        (None, _) => Err(FormatError::Unreadable("it has no document".to_owned())),
        (Some(_), others) => {
            Err(FormatError::Unreadable(format!("it has {} documents, but only one is expected", others + 1)))
        }
    }
}

fn check_document<'d, 't>(
    document: &'d EdiDocument<'t>,
    standard: EdiStandard,
    guides: &GuideChoice,
) -> CheckedDocument<'d, 't> {
    let header = &document.segments[0];
    let kind = match standard {
        EdiStandard::X12 => header.element(1),
        EdiStandard::Edifact => header.component(2, 1),
    };
    let guide = guides.get(&kind);
    let read = guide.map(|guide| read_document(guide, document.content(standard)));
    let hold = guide.zip(read.as_ref()).and_then(|(guide, read)| describe_hold(guide, read));
    CheckedDocument { kind: kind.into_owned(), document, is_known: guide.is_some(), read, hold }
}

/// A document with the envelopes around it.
struct GroupedDocument<'d, 't> {
    interchange: &'d Interchange<'t>,
    group: &'d DocumentGroup<'t>,
    judged: &'d CheckedDocument<'d, 't>,
}

impl GroupedDocument<'_, '_> {
    fn into_message(self, standard: EdiStandard) -> EdiMessage {
        let in_group = self.group.fault.map(|fault| {
            let what = fault.describe(standard.service().group);
            format!("its group was rejected: {what}; let the sender send all of it again")
        });
        let fault = in_group.or_else(|| self.judged.describe(standard));
        let control = self.judged.document.segments[0].element(standard.service().document.control);
        let envelope =
            describe_envelope(standard, self.interchange, Some(self.group), &self.judged.kind, &control);
        let (content, oddities) = match &self.judged.read {
            Some(read) if fault.is_none() => {
                (Some(read.content.clone()), read.unread.iter().map(UnreadValue::to_oddity).collect())
            }
            _ => (None, Vec::new()),
        };
        let members = [("envelope", Some(envelope)), ("document", content)];
        let value = Value::map(members.into_iter().filter_map(|(name, value)| Some((name, value?))));
        EdiMessage {
            bytes: self.write_alone(standard).into_bytes(),
            value,
            is_held: fault.is_none() && self.judged.hold.is_some(),
            fault: fault.or_else(|| self.judged.hold.clone()),
            oddities,
            is_receipt: false,
        }
    }

    /// Writes an interchange with only this document. Each segment has a line, so that mistakes are found sooner.
    fn write_alone(&self, standard: EdiStandard) -> String {
        let service = standard.service();
        let header = &self.interchange.header;
        let separators = header.separators();
        let mut text = self.interchange.advice.to_owned();
        let mut add = |segment: &str| {
            text.push_str(segment);
            text.push(separators.segment);
            if separators.segment != '\n' {
                text.push('\n');
            }
        };
        let trailer = |end: &str, header: &EdiSegment<'_>, control: u8| {
            let control = header.raw_element(control);
            format!("{end}{0}1{0}{control}", separators.element)
        };
        add(header.text);
        if let Some(header) = &self.group.header {
            add(header.text);
        }
        self.judged.document.segments.iter().for_each(|segment| add(segment.text));
        if let Some(header) = &self.group.header {
            add(&trailer(service.group.end, header, service.group.control));
        }
        add(&trailer(service.interchange.end, header, service.interchange.control));
        text
    }
}

/// Builds the data of an envelope: its sender, receiver and control numbers.
fn describe_envelope(
    standard: EdiStandard,
    interchange: &Interchange<'_>,
    group: Option<&DocumentGroup<'_>>,
    kind: &str,
    control: &str,
) -> Value {
    let header = &interchange.header;
    let group = group.and_then(|group| group.header.as_ref());
    let group_control = group.map_or_default(|group| group.element(standard.service().group.control));
    let (sender, receiver, date, time) = match standard {
        EdiStandard::X12 => {
            let party = |code: u8, name: u8| (header.element(name), header.element(code));
            (party(5, 6), party(7, 8), header.element(9), header.element(10))
        }
        EdiStandard::Edifact => {
            let party = |element: u8| (header.component(element, 1), header.component(element, 2));
            (party(2), party(3), header.component(4, 1), header.component(4, 2))
        }
    };
    let is_test = match standard {
        EdiStandard::X12 => header.element(15) == "T",
        EdiStandard::Edifact => header.element(11) == "1",
    };
    let number = header.element(standard.service().interchange.control);
    let parts = [&sender.0, &receiver.0, &number, &group_control];
    let id = parts.map(|part| part.trim()).into_iter().chain([control]).filter(|part| !part.is_empty());
    let time = element::ElementKind::DateTime
        .read(&format!("{date}{time}"), if date.len() == 6 { "201" } else { "203" });
    let texts = [
        ("id", id.collect::<Vec<_>>().join("/").into()),
        ("type", kind.into()),
        ("sender", sender.0),
        ("sender_qualifier", sender.1),
        ("receiver", receiver.0),
        ("receiver_qualifier", receiver.1),
        ("control", number),
        ("group_control", group_control),
        ("document_control", if kind == RECEIPT { "".into() } else { control.into() }),
    ];
    let texts =
        texts.into_iter().map(|(name, text): (_, std::borrow::Cow<'_, str>)| (name, text.trim().to_owned()));
    let texts = texts.filter(|(_, text)| !text.is_empty()).map(|(name, text)| (name, Value::from(text)));
    let others = [("time", time.unwrap_or_default()), ("test", Value::Bool(is_test))];
    Value::map(texts.chain(others.into_iter().filter(|(_, value)| !value.is_null())))
}

#[cfg(test)]
mod tests;
