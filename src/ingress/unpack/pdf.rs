//! Finds the XML of an electronic invoice in a PDF: `ZUGFeRD`, Factur-X, `XRechnung` or Order-X.
//!
//! An attached file is a stream, and streams are never within other objects. So one pass over the keywords finds them all, without the
//! cross-reference table. The XML is recognized by its root element, since its name differs between versions. A PDF library would parse far
//! more of a stranger's file than is needed.

use std::collections::BTreeMap;
use std::io::Read as _;

use flate2::bufread::ZlibDecoder;
use memchr::memmem;
use quick_xml::Reader;
use quick_xml::events::Event;
use syncline_formats::content::{BEGINNING, trim_start};

use super::Unpacker;

/// The root elements of CII (also as in `ZUGFeRD` 1), UBL and Order-X.
const ROOTS: [&str; 5] = [
    "CrossIndustryInvoice",
    "CrossIndustryDocument",
    "Invoice",
    "CreditNote",
    "SCRDMCCBDACIOMessageStructure",
];

/// Returns the invoice in a PDF, if it has one. O(bytes).
///
/// # Errors
/// The PDF has several, or its XML is damaged or too large.
pub(super) fn find_invoice(pdf: &[u8], unpacker: &mut Unpacker) -> Result<Option<Vec<u8>>, String> {
    let (begins, ends) = (memmem::Finder::new("stream"), memmem::Finder::new("endstream"));
    // An update at the end of the file replaces the object with the same number.
    let mut invoices = BTreeMap::new();
    let mut rest = pdf;
    while let Some(place) = begins.find(rest) {
        let (before, after) = (&rest[..place], &rest[place + "stream".len()..]);
        let data = after.strip_prefix(b"\r\n").or_else(|| after.strip_prefix(b"\n"));
        let Some(data) =
            data.or_else(|| after.strip_prefix(b"\r")).filter(|_| before.trim_ascii_end().ends_with(b">>"))
        else {
            rest = after;
            continue;
        };
        let Some(end) = ends.find(data) else { break };
        if let Some(xml) = read_xml(&data[..end], unpacker)?.filter(|xml| is_invoice(xml)) {
            invoices.insert(find_object_number(before), xml);
        }
        rest = &data[end + "endstream".len()..];
    }
    let mut invoices = invoices.into_values();
    let first = invoices.next();
    if invoices.any(|other| Some(&other) != first.as_ref()) {
        return Err("it has several invoices in XML, which differ: ask for one in each PDF".to_owned());
    }
    Ok(first)
}

/// Returns the content of a stream, compressed or not, if it begins like XML.
fn read_xml(stream: &[u8], unpacker: &mut Unpacker) -> Result<Option<Vec<u8>>, String> {
    let is_xml =
        |bytes: &[u8]| matches!(trim_start(bytes), [b'<', b'?' | b'!' | b'A'..=b'Z' | b'a'..=b'z', ..]);
    if is_xml(stream) {
        // The line break before `endstream` is not part of the data.
        let stream = stream.strip_suffix(b"\r\n").or_else(|| stream.strip_suffix(b"\n")).unwrap_or(stream);
        return unpacker.read_all(stream).map(Some);
    }
    let mut beginning = Vec::new();
    let read = ZlibDecoder::new(stream).take(BEGINNING as u64).read_to_end(&mut beginning);
    if read.is_err() || !is_xml(&beginning) {
        return Ok(None);
    }
    unpacker.read_all(ZlibDecoder::new(stream)).map(Some)
}

fn is_invoice(xml: &[u8]) -> bool {
    let text = String::from_utf8_lossy(trim_start(xml));
    let mut reader = Reader::from_str(&text);
    loop {
        match reader.read_event() {
            Ok(Event::Start(root)) => return ROOTS.contains(&root.local_name().as_ref()),
            Ok(Event::Empty(_) | Event::Eof) | Err(_) => return false,
            Ok(_) => {}
        }
    }
}

/// Returns the `5` of the last `5 0 obj`.
fn find_object_number(text: &[u8]) -> &[u8] {
    let end = memmem::rfind_iter(text, "obj")
        .find(|place| text[..*place].last().is_some_and(u8::is_ascii_whitespace));
    let mut words =
        text[..end.unwrap_or_default()].rsplit(u8::is_ascii_whitespace).filter(|word| !word.is_empty());
    words.nth(1).unwrap_or_default()
}
