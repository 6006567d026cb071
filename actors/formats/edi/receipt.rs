//! Receipts: tell the sender which documents were accepted, and where the others have mistakes. 997 for X12, CONTRL for EDIFACT.
//!
//! A receipt is the content of such a document, ready to be sent: the guides `997` and `contrl` describe it. A process sends it through the
//! outbox like any call, so it is numbered, durable, and retried until the partner has it.

use syncline_model::hash::Hash;
use syncline_model::value::Value;

use super::document::{ContentFault, ContentMistake};
use super::interchange::{DocumentGroup, EnvelopeFault, Interchange};
use super::{CheckedDocument, EdiMessage, EdiStandard, RECEIPT, describe_envelope};

/// The codes for groups of receipts, which are not answered themselves.
const X12_RECEIPTS: &str = "FA";
const EDIFACT_RECEIPT: &str = "CONTRL";

/// A group with its documents.
type CheckedGroup<'d, 't> = (&'d DocumentGroup<'t>, Vec<CheckedDocument<'d, 't>>);

/// Makes the receipts for an interchange: one for each group of X12, and one for a whole interchange of EDIFACT.
pub(super) fn build(
    standard: EdiStandard,
    interchange: &Interchange<'_>,
    groups: &[CheckedGroup<'_, '_>],
) -> Vec<EdiMessage> {
    let message = |group: Option<&DocumentGroup<'_>>, answered: &[CheckedGroup<'_, '_>], document: Value| {
        let name = name_receipt(answered, &document);
        let envelope = describe_envelope(standard, interchange, group, RECEIPT, &name);
        let value = Value::map([("envelope", envelope), ("document", document)]);
        EdiMessage {
            bytes: value.to_json().into_bytes(),
            value,
            fault: None,
            is_held: false,
            oddities: Vec::new(),
            is_receipt: true,
        }
    };
    match standard {
        EdiStandard::X12 => {
            let documents = groups.iter().filter_map(|one| Some((one, build_997(one)?)));
            documents
                .map(|(one, document)| message(Some(one.0), std::slice::from_ref(one), document))
                .collect()
        }
        EdiStandard::Edifact => build_contrl(interchange, groups)
            .map(|document| message(None, groups, document))
            .into_iter()
            .collect(),
    }
}

/// Returns the end of a receipt's id. Partners send corrections under the old control numbers, so only the same answer to the same
/// documents is a duplicate.
fn name_receipt(answered: &[CheckedGroup<'_, '_>], receipt: &Value) -> String {
    let segments =
        answered.iter().flat_map(|(group, _)| &group.documents).flat_map(|document| &document.segments);
    let mut text = receipt.to_json();
    text.extend(segments.flat_map(|segment| ["\n", segment.text]));
    let hash = Hash::of(text.as_bytes()).to_string();
    format!("{RECEIPT}-{hash:.16}")
}

fn build_997((group, documents): &CheckedGroup<'_, '_>) -> Option<Value> {
    let header = group.header.as_ref().filter(|header| header.element(1) != X12_RECEIPTS)?;
    let accepted = documents.iter().filter(|document| document.is_valid()).count();
    let (accepted, status) = match (&group.fault, accepted) {
        (Some(_), _) | (None, 0) => (0, "R"),
        (None, accepted) if accepted == documents.len() => (accepted, "A"),
        (None, accepted) => (accepted, "P"),
    };
    let answers = documents.iter().filter(|_| group.fault.is_none()).map(|judged| {
        let reason = match judged.document.fault {
            Some(EnvelopeFault::NoEnd) => "2",
            Some(EnvelopeFault::OtherControl) => "3",
            Some(EnvelopeFault::OtherCount) => "4",
            None if !judged.is_known => "1",
            None => "5",
        };
        let errors = group_by_segment(judged.faults()).into_iter().map(describe_x12);
        to_map([
            ("type", Value::from(judged.kind.trim())),
            ("control", Value::from(&*judged.document.segments[0].element(2))),
            ("errors", Value::list(errors.collect::<Vec<_>>())),
            ("status", Value::from(if judged.is_valid() { "A" } else { "R" })),
            ("reason", if judged.is_valid() { Value::Null } else { reason.into() }),
        ])
    });
    let answers = Value::list(answers.collect::<Vec<_>>());
    let reason = group.fault.map(|fault| match fault {
        EnvelopeFault::NoEnd => "3",
        EnvelopeFault::OtherControl => "4",
        EnvelopeFault::OtherCount => "5",
    });
    Some(to_map([
        ("group", Value::from(&*header.element(1))),
        ("control", Value::from(&*header.element(6))),
        ("documents", answers),
        ("status", status.into()),
        ("included", count(documents.len())),
        ("received", count(documents.len())),
        ("accepted", count(accepted)),
        ("reason", reason.map_or(Value::Null, Value::from)),
    ]))
}

/// Returns the mistakes of each segment. Those of its elements are one report.
fn group_by_segment(faults: &[ContentFault]) -> Vec<&[ContentFault]> {
    let is_one = |a: &ContentFault, b: &ContentFault| {
        a.position == b.position && a.element.is_some() && b.element.is_some()
    };
    faults.chunk_by(is_one).collect()
}

fn describe_x12(faults: &[ContentFault]) -> Value {
    let first = &faults[0];
    let elements = faults.iter().filter_map(|fault| {
        let (place, _) = fault.element.as_ref()?;
        let component = if place.component == 0 { Value::Null } else { i64::from(place.component).into() };
        Some(to_map([
            ("position", i64::from(place.element).into()),
            ("component", component),
            ("code", x12_code(fault.mistake).into()),
        ]))
    });
    let elements: Vec<_> = elements.collect();
    let code = if elements.is_empty() { x12_code(first.mistake) } else { "8" };
    to_map([
        ("segment", Value::Text(first.tag.clone())),
        ("position", count(first.position)),
        ("loop", first.within.clone().map_or(Value::Null, Value::Text)),
        ("code", code.into()),
        ("elements", Value::list(elements)),
    ])
}

/// Returns the code of AK304 for segments, and of AK403 for elements.
fn x12_code(mistake: ContentMistake) -> &'static str {
    match mistake {
        ContentMistake::MissingElement => "1",
        ContentMistake::MissingSegment | ContentMistake::RepeatedElement => "3",
        ContentMistake::TooManyTurns => "4",
        ContentMistake::TooManySegments | ContentMistake::TooLong => "5",
        ContentMistake::UnknownSegment | ContentMistake::NoNumber => "6",
        ContentMistake::MisplacedSegment | ContentMistake::UnknownCode | ContentMistake::OtherTotal => "7",
        ContentMistake::NoDate => "8",
        ContentMistake::NoTime => "9",
    }
}

fn build_contrl(interchange: &Interchange<'_>, groups: &[CheckedGroup<'_, '_>]) -> Option<Value> {
    let all = || groups.iter().flat_map(|(_, documents)| documents);
    if all().all(|judged| judged.kind == EDIFACT_RECEIPT) {
        return None;
    }
    let fault = groups.iter().find_map(|(group, _)| group.fault);
    let is_rejected = fault.is_some() || !all().any(CheckedDocument::is_valid);
    // Documents that are not named are accepted or rejected with the whole.
    let rejected = all().filter(|judged| fault.is_none() && !judged.is_valid());
    let header = &interchange.header;
    let text = |element: u8, component: u8| match &*header.component(element, component) {
        "" => Value::Null,
        text => text.into(),
    };
    Some(to_map([
        ("control", text(5, 1)),
        ("sender", text(2, 1)),
        ("sender_qualifier", text(2, 2)),
        ("receiver", text(3, 1)),
        ("receiver_qualifier", text(3, 2)),
        ("status", if is_rejected { "4" } else { "7" }.into()),
        ("reason", fault.map_or(Value::Null, |fault| edifact_envelope_code(fault).into())),
        ("documents", Value::list(rejected.map(describe_edifact).collect::<Vec<_>>())),
    ]))
}

fn describe_edifact(judged: &CheckedDocument<'_, '_>) -> Value {
    let header = &judged.document.segments[0];
    let reason = match judged.document.fault {
        Some(fault) => edifact_envelope_code(fault).into(),
        None if !judged.is_known => "14".into(),
        None => Value::Null,
    };
    let errors = group_by_segment(judged.faults()).into_iter().map(|faults| {
        let elements = faults.iter().filter_map(|fault| {
            let (place, _) = fault.element.as_ref()?;
            Some(to_map([
                ("code", edifact_code(fault.mistake).into()),
                // The name of the segment counts as the first element.
                ("position", (i64::from(place.element) + 1).into()),
                ("component", i64::from(place.component.max(1)).into()),
            ]))
        });
        let elements: Vec<_> = elements.collect();
        let code = if elements.is_empty() { edifact_code(faults[0].mistake).into() } else { Value::Null };
        to_map([("position", count(faults[0].position)), ("code", code), ("elements", Value::list(elements))])
    });
    to_map([
        ("control", Value::from(&*header.component(1, 1))),
        ("type", judged.kind.trim().into()),
        ("version", Value::from(&*header.component(2, 2))),
        ("release", Value::from(&*header.component(2, 3))),
        ("agency", Value::from(&*header.component(2, 4))),
        ("status", "4".into()),
        ("reason", reason),
        ("errors", Value::list(errors.collect::<Vec<_>>())),
    ])
}

/// Returns the code of element 0085.
fn edifact_code(mistake: ContentMistake) -> &'static str {
    match mistake {
        ContentMistake::MissingSegment | ContentMistake::MissingElement => "13",
        ContentMistake::UnknownSegment | ContentMistake::MisplacedSegment => "15",
        ContentMistake::TooManySegments | ContentMistake::RepeatedElement => "35",
        ContentMistake::TooManyTurns => "36",
        ContentMistake::NoNumber => "37",
        ContentMistake::TooLong => "39",
        ContentMistake::UnknownCode
        | ContentMistake::NoDate
        | ContentMistake::NoTime
        | ContentMistake::OtherTotal => "12",
    }
}

fn edifact_envelope_code(fault: EnvelopeFault) -> &'static str {
    match fault {
        EnvelopeFault::NoEnd => "13",
        EnvelopeFault::OtherControl => "28",
        EnvelopeFault::OtherCount => "29",
    }
}

fn count(number: usize) -> Value {
    Value::Int(i64::try_from(number).unwrap_or(i64::MAX))
}

/// Makes a map without the members that have no value.
fn to_map<const N: usize>(members: [(&'static str, Value); N]) -> Value {
    Value::map(members.into_iter().filter(|(_, value)| !value.is_null()))
}
