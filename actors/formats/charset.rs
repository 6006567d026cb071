//! Encodings of text: finds the one in which a body is written, and decodes it.

use std::borrow::Cow;

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};

/// Bytes of an XML document in which its declaration is looked for.
const DECLARATION_MAX: usize = 256;

/// The character sets of EDIFACT (ISO 9735) beyond Latin-1. `UNOA` to `UNOC` say little: many senders write UTF-8 under them.
static EDIFACT_SETS: [(&str, &Encoding); 8] = [
    ("UNOD", &encoding_rs::ISO_8859_2_INIT),
    ("UNOE", &encoding_rs::ISO_8859_5_INIT),
    ("UNOF", &encoding_rs::ISO_8859_7_INIT),
    ("UNOG", &encoding_rs::ISO_8859_3_INIT),
    ("UNOH", &encoding_rs::ISO_8859_4_INIT),
    ("UNOI", &encoding_rs::ISO_8859_6_INIT),
    ("UNOJ", &encoding_rs::ISO_8859_8_INIT),
    ("UNOK", &encoding_rs::WINDOWS_1254_INIT),
];

/// Decodes a text and removes its byte order mark. The mark decides, then `declared`, then the content type's `charset`, then the declaration
/// of an XML document, then UTF-8. An encoding that does not fit the bytes is passed over if another one fits. Returns a sentence for people
/// if none fits and some bytes were read as U+FFFD.
pub(super) fn decode<'b>(
    bytes: &'b [u8],
    declared: Option<&'static Encoding>,
    content_type: Option<&str>,
    is_xml: bool,
) -> (Cow<'b, str>, Option<&'static str>) {
    if let Some((encoding, mark)) = Encoding::for_bom(bytes) {
        return note_bad_bytes(encoding.decode_without_bom_handling(&bytes[mark..]));
    }
    if let Some(encoding) = declared {
        return note_bad_bytes(decode_as(encoding, bytes));
    }
    let in_document = || if is_xml { find_in_xml(bytes) } else { None };
    let candidates = [content_type.and_then(find_in_content_type), in_document(), Some(UTF_8)];
    let mut first = None;
    for encoding in candidates.into_iter().flatten() {
        let (text, has_errors) = decode_as(encoding, bytes);
        if !has_errors {
            return (text, None);
        }
        first.get_or_insert((text, has_errors));
    }
    note_bad_bytes(first.expect("UTF-8 was tried"))
}

/// Decodes a text, except for lines that [are UTF-8](is_utf8_instead). Also returns true if some bytes were read as U+FFFD.
pub(super) fn decode_as<'b>(encoding: &'static Encoding, bytes: &'b [u8]) -> (Cow<'b, str>, bool) {
    if !encoding.is_single_byte() || bytes.is_ascii() {
        return encoding.decode_without_bom_handling(bytes);
    }
    let (mut text, mut has_errors) = (String::with_capacity(bytes.len()), false);
    for line in split_lines(bytes) {
        let actual = if is_utf8_instead(encoding, line) { UTF_8 } else { encoding };
        let (line, is_bad) = actual.decode_without_bom_handling(line);
        text.push_str(&line);
        has_errors |= is_bad;
    }
    (text.into(), has_errors)
}

pub(super) fn split_lines(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    bytes.split_inclusive(|byte| matches!(byte, b'\r' | b'\n'))
}

/// Returns true if a line is UTF-8, although an encoding with one byte for each character is declared. All bytes fit such an encoding, so
/// `ü` would become `Ã¼` without an error.
///
/// A few pairs in real text are UTF-8 by chance, such as `ß“`. They give a lone letter of another script, which is not enough.
pub(super) fn is_utf8_instead(declared: &'static Encoding, line: &[u8]) -> bool {
    let Ok(text) = std::str::from_utf8(line) else { return false };
    let mut others = text.chars().filter(|letter| !letter.is_ascii());
    if declared == WINDOWS_1252 {
        // Beyond Latin Extended-A and Romanian, up to the last character of two bytes.
        let is_rare = |letter| matches!(letter, '\u{180}'..='\u{217}' | '\u{21c}'..='\u{7ff}');
        // macOS writes `ü` as `u` and such an accent.
        let is_accent =
            |letter| matches!(letter, '\u{300}'..='\u{304}' | '\u{306}'..='\u{30c}' | '\u{327}' | '\u{328}');
        let may_be_chance = |letter| is_rare(letter) && !is_accent(letter);
        return others.enumerate().any(|(before, letter)| before >= 2 || !may_be_chance(letter));
    }
    others.any(|letter| !declared.encode(letter.encode_utf8(&mut [0; 4])).2)
}

/// Returns the encoding that the beginning of a file shows: by its byte order mark, or by the zeros of UTF-16 without one.
pub(super) fn find_in_beginning(bytes: &[u8]) -> Option<&'static Encoding> {
    match bytes {
        [1..=0x7f, 0, 1..=0x7f, 0, ..] => Some(UTF_16LE),
        [0, 1..=0x7f, 0, 1..=0x7f, ..] => Some(UTF_16BE),
        _ => Encoding::for_bom(bytes).map(|(encoding, _)| encoding),
    }
}

fn note_bad_bytes((text, has_errors): (Cow<'_, str>, bool)) -> (Cow<'_, str>, Option<&'static str>) {
    (text, has_errors.then_some("has bytes that do not fit its encoding; they were read as U+FFFD"))
}

/// Encodes a text in the declared encoding; UTF-8 by default.
///
/// # Errors
/// The text has a character that the encoding lacks.
pub(super) fn encode(text: String, encoding: Option<&'static Encoding>) -> Result<Vec<u8>, String> {
    // The library would write UTF-8 instead of UTF-16.
    if encoding == Some(UTF_16LE) {
        return Ok(text.encode_utf16().flat_map(u16::to_le_bytes).collect());
    }
    if encoding == Some(UTF_16BE) {
        return Ok(text.encode_utf16().flat_map(u16::to_be_bytes).collect());
    }
    let Some(encoding) = encoding.filter(|encoding| encoding.output_encoding() != UTF_8) else {
        return Ok(text.into_bytes());
    };
    let (bytes, _, has_errors) = encoding.encode(&text);
    if has_errors {
        return Err(format!("the body has a character that {} lacks: use utf-8", encoding.name()));
    }
    Ok(bytes.into_owned())
}

/// Returns the `charset` of a content type, if it is known.
pub(super) fn find_in_content_type(content_type: &str) -> Option<&'static Encoding> {
    let mut parameters = content_type.split(';').skip(1).filter_map(|one| one.split_once('='));
    let (_, label) = parameters.find(|(name, _)| name.trim().eq_ignore_ascii_case("charset"))?;
    Encoding::for_label(label.trim().trim_matches('"').as_bytes())
}

/// Returns the encoding that an XML declaration names.
fn find_in_xml(bytes: &[u8]) -> Option<&'static Encoding> {
    match bytes {
        [b'<', 0, ..] => return Some(UTF_16LE),
        [0, b'<', ..] => return Some(UTF_16BE),
        _ => {}
    }
    let start = &bytes[..bytes.len().min(DECLARATION_MAX)];
    let text: String = start.iter().take_while(|byte| **byte != b'>').map(|byte| char::from(*byte)).collect();
    let declaration = text.trim_start().strip_prefix("<?xml")?;
    let value = declaration.split_once("encoding")?.1.trim_start().strip_prefix('=')?.trim_start();
    let quote = value.chars().next().filter(|char| matches!(char, '"' | '\''))?;
    let label = value[1..].split(quote).next()?;
    // The declaration could be read byte by byte, so it cannot be UTF-16.
    Encoding::for_label(label.as_bytes()).filter(|encoding| ![UTF_16LE, UTF_16BE].contains(encoding))
}

/// Returns the encoding that the header of an EDIFACT interchange names, unless it is Latin-1 or UTF-8.
pub(super) fn find_in_edifact(bytes: &[u8]) -> Option<&'static Encoding> {
    let letters: Vec<u8> =
        bytes.iter().copied().filter(u8::is_ascii_uppercase).take("UNAUNBUNOD".len()).collect();
    let name = letters.strip_prefix(b"UNA").unwrap_or(&letters).strip_prefix(b"UNB")?;
    EDIFACT_SETS.iter().find(|(known, _)| name.starts_with(known.as_bytes())).map(|(_, encoding)| *encoding)
}

/// Returns the name of an encoding in the header of an EDIFACT interchange.
pub(super) fn name_in_edifact(encoding: &'static Encoding) -> Result<&'static str, String> {
    let usual = [("UNOC", encoding_rs::WINDOWS_1252), ("UNOW", UTF_8)];
    let found = usual.iter().chain(&EDIFACT_SETS).find(|(_, known)| *known == encoding);
    found.map(|(name, _)| *name).ok_or_else(|| {
        format!(
            "EDIFACT has no character set for {}: use utf-8 or one of iso-8859-1 to iso-8859-9",
            encoding.name()
        )
    })
}

#[cfg(test)]
mod tests {
    use encoding_rs::{ISO_8859_2, WINDOWS_1251};

    use super::*;

    #[test]
    fn utf_8_is_read_as_such_under_another_declared_encoding() {
        for (declared, text) in [
            (WINDOWS_1252, "Stühle für 5 €"),
            (WINDOWS_1252, "Michał"),
            (WINDOWS_1252, "Москва"),
            (ISO_8859_2, "Łódź"),
            (WINDOWS_1251, "Москва"),
        ] {
            assert_eq!(decode(text.as_bytes(), Some(declared), None, false), (text.into(), None));
        }
        assert_eq!(decode_as(WINDOWS_1252, "Mu\u{308}ller".as_bytes()).0, "Mu\u{308}ller");
        assert_eq!(decode_as(WINDOWS_1252, b"M\xfcller\nM\xc3\xbcller").0, "Müller\nMüller");
    }

    #[test]
    fn text_that_is_utf_8_by_chance_keeps_its_declared_encoding() {
        for (declared, text) in [(WINDOWS_1252, "groß“"), (WINDOWS_1252, "CAFÉ\u{a0}1"), (WINDOWS_1251, "Её")]
        {
            let bytes = declared.encode(text).0;
            assert!(std::str::from_utf8(&bytes).is_ok(), "{text}");
            assert_eq!(decode_as(declared, &bytes).0, text);
        }
    }
}
