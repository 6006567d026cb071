//! Bodies in parts (`multipart/form-data`, `mixed` and `related`): fields and files.
//!
//! A field is its text, and a file `{filename, type, text}`, or `base64` instead of `text` if it is no readable text. Parts without a name,
//! as in mails, are the list `parts`. A file that the format names in `blobs` is a reference instead.

pub(crate) mod mtom;

use std::convert::Infallible;
use std::fmt::Write as _;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use encoding_rs::{Encoding, UTF_8, WINDOWS_1252};
use futures_util::FutureExt as _;
use futures_util::stream::iter;
use multer::{Field, Multipart};
use sha2::{Digest as _, Sha256};
use syncline_model::builtin::blob::{Blob, BlobRef, BodyOutline};
use syncline_model::value::{Entries, Oddity, ParsedBody, SmolStr, Value};

use self::mtom::find_parameter;
use super::{BodyFormat, FormatError, charset, form, shorten};

/// Maximum number of parts in a body.
const PARTS_MAX: usize = 1_000;

/// The list of parts that have no name.
const UNNAMED: &str = "parts";

/// The members of a file that is sent.
const FILE: [&str; 4] = ["filename", "type", "text", "base64"];

/// Reads a body. The boundary between its parts is that of the content type, or else that of its first line.
pub(super) fn read(
    bytes: &[u8],
    format: &BodyFormat,
    content_type: Option<&str>,
) -> Result<(ParsedBody, Vec<Blob>), FormatError> {
    let boundary = content_type.and_then(find_boundary).or_else(|| find_first_boundary(bytes));
    let Some(boundary) = boundary else {
        return Err(FormatError::Unreadable(
            "neither its content type nor its first line names a boundary".to_owned(),
        ));
    };
    let mut parts = Multipart::new(iter([Ok::<_, Infallible>(mend_line_ends(bytes, &boundary))]), boundary);
    let (mut members, mut blobs, mut oddity) = (Entries::new(), Vec::new(), None);
    for number in 1.. {
        let unreadable = |what: String| FormatError::Unreadable(format!("part {number}: {what}"));
        // All bytes are there, so nothing waits.
        let next =
            parts.next_field().now_or_never().ok_or_else(|| unreadable("it does not end".to_owned()))?;
        let Some(part) = next.map_err(|error| unreadable(describe(&error)))? else { break };
        if number > PARTS_MAX {
            return Err(FormatError::Unreadable(format!("it has more than {PARTS_MAX} parts")));
        }
        let name = part.name().map(SmolStr::from);
        let value = read_part(part, format, &mut blobs, &mut oddity).map_err(unreadable)?;
        let is_list = name.as_deref().is_none_or(|name| format.lists.iter().any(|path| path[..] == [name]));
        insert(&mut members, name.unwrap_or_else(|| UNNAMED.into()), value, is_list);
    }
    Ok((ParsedBody { value: Value::Map(Arc::new(members)), oddities: oddity.into_iter().collect() }, blobs))
}

/// Returns a body whose boundaries and headers end with CRLF, also if its sender ends them with LF. The content of its parts stays as it is.
pub(super) fn mend_line_ends(bytes: &[u8], boundary: &str) -> Bytes {
    let is_delimiter = |line: &[u8]| {
        let rest = line.strip_prefix(b"--").and_then(|line| line.strip_prefix(boundary.as_bytes()));
        rest.is_some_and(|rest| matches!(rest.trim_ascii_end(), b"" | b"--"))
    };
    let lines = || bytes.split_inclusive(|byte| *byte == b'\n');
    if lines().find(|line| is_delimiter(line)).is_none_or(|first| first.ends_with(b"\r\n")) {
        return Bytes::copy_from_slice(bytes);
    }
    let (mut mended, mut is_head, mut has_content) = (Vec::with_capacity(bytes.len()), false, false);
    for line in lines() {
        if is_delimiter(line) {
            if has_content {
                // The line end before a boundary belongs to the boundary.
                mended.insert(mended.len() - 1, b'\r');
            }
            is_head = true;
        }
        has_content = !is_head;
        if is_head {
            mended.extend_from_slice(line.trim_ascii_end());
            mended.extend_from_slice(b"\r\n");
            is_head = !line.trim_ascii_end().is_empty();
        } else {
            mended.extend_from_slice(line);
        }
    }
    mended.into()
}

fn read_part(
    part: Field<'static>,
    format: &BodyFormat,
    blobs: &mut Vec<Blob>,
    oddity: &mut Option<Oddity>,
) -> Result<Value, String> {
    let filename = part.file_name().map(str::to_owned).or_else(|| decode_filename(&part, format.encoding));
    let is_field = part.name().is_some() && filename.is_none();
    let name = part.name().unwrap_or(UNNAMED);
    let is_blob = format.blobs.iter().any(|path| path[..] == [name] || (path[..] == ["*"] && !is_field));
    let kind = part.content_type().map(ToString::to_string);
    let id = part.headers().get("content-id").and_then(|id| id.to_str().ok()).map(str::to_owned);
    let content = read_content(part)?;
    if is_blob {
        let blob = Blob::new(content, kind, filename);
        let mut reference = blob.reference.to_value();
        if let Some(id) = id {
            reference.set_path("id", Value::from(id));
        }
        blobs.push(blob);
        return Ok(reference);
    }
    let is_text = kind.as_deref().is_none_or(is_text_type);
    let text = is_text.then(|| charset::decode(&content, format.encoding, kind.as_deref(), !is_field));
    let content = match text {
        Some((text, damage)) if is_field => {
            if let Some(said) = damage {
                *oddity = Some(Oddity { path: String::new(), said });
            }
            return Ok(Value::from(&*text));
        }
        Some((text, None)) => ("text", Value::from(&*text)),
        _ => ("base64", Value::from(STANDARD.encode(&content))),
    };
    let about = [("filename", filename), ("type", kind), ("id", id)];
    let about = about.into_iter().filter_map(|(name, text)| Some((name, Value::from(text?))));
    Ok(Value::map(about.chain([content])))
}

/// Reads a file's name that is escaped (`filename*`, RFC 8187) or not UTF-8. The library gives none, and the file would be read as a text.
fn decode_filename(part: &Field<'static>, declared: Option<&'static Encoding>) -> Option<String> {
    let header = part.headers().get("content-disposition")?.as_bytes();
    let (header, _) = declared.unwrap_or(WINDOWS_1252).decode_without_bom_handling(header);
    let Some(escaped) = find_parameter(&header, "filename*") else {
        return find_parameter(&header, "filename").map(str::to_owned);
    };
    // `charset'language'name`
    let (label, name) = (escaped.split('\'').next()?, escaped.splitn(3, '\'').last()?);
    let encoding = Encoding::for_label(label.as_bytes()).unwrap_or(UTF_8);
    Some(form::decode(name.replace('+', "%2B").as_bytes(), encoding, &mut false))
}

/// Returns the bytes of a part, without the transfer encoding that mails use (RFC 2045).
fn read_content(part: Field<'static>) -> Result<Bytes, String> {
    let coding = part.headers().get("content-transfer-encoding");
    let coding = coding.map(|coding| coding.as_bytes().trim_ascii().to_ascii_lowercase());
    let content = part.bytes().now_or_never().unwrap_or(Err(multer::Error::IncompleteStream));
    let content = content.map_err(|error| describe(&error))?;
    match coding.as_deref() {
        Some(b"quoted-printable") => Ok(decode_quoted_printable(&content).into()),
        Some(b"base64") => {
            let digits: Vec<u8> =
                content.iter().copied().filter(|byte| !byte.is_ascii_whitespace()).collect();
            STANDARD
                .decode(digits)
                .map(Bytes::from)
                .map_err(|_error| "it is not Base64, though its header says so".to_owned())
        }
        _ => Ok(content),
    }
}

/// Decodes `=C3`, and joins lines that end with `=`. Any other `=` is text.
fn decode_quoted_printable(content: &[u8]) -> Vec<u8> {
    let mut pieces = content.split(|byte| *byte == b'=');
    let mut bytes = pieces.next().unwrap_or_default().to_vec();
    for piece in pieces {
        let digit = |at: usize| u8::try_from(char::from(*piece.get(at)?).to_digit(16)?).ok();
        let line = piece.split_inclusive(|byte| *byte == b'\n').next().unwrap_or_default();
        let (byte, rest) = match (digit(0), digit(1)) {
            (Some(high), Some(low)) => (Some(high * 16 + low), &piece[2..]),
            _ if line.ends_with(b"\n") && line.trim_ascii().is_empty() => (None, &piece[line.len()..]),
            _ => (Some(b'='), piece),
        };
        bytes.extend(byte);
        bytes.extend(rest);
    }
    // The line break after a last `=` belongs to the boundary.
    if content.ends_with(b"=") {
        bytes.pop();
    }
    bytes
}

/// Returns true for types whose content is a text.
fn is_text_type(kind: &str) -> bool {
    let kind = kind.split(';').next().unwrap_or_default().trim().to_ascii_lowercase();
    let is_data = ["json", "xml", "edi-x12", "edifact"].iter().any(|end| kind.ends_with(end));
    kind.starts_with("text/") || is_data
}

fn insert(members: &mut Entries, name: SmolStr, value: Value, is_list: bool) {
    let place = members.entry(name).or_default();
    match place {
        Value::Null => *place = if is_list { Value::list([value]) } else { value },
        Value::List(items) => Arc::make_mut(items).push(value),
        _ => *place = Value::list([std::mem::take(place), value]),
    }
}

fn find_boundary(content_type: &str) -> Option<String> {
    let mut parameters = content_type.split(';').skip(1).filter_map(|one| one.split_once('='));
    let (_, boundary) = parameters.find(|(name, _)| name.trim().eq_ignore_ascii_case("boundary"))?;
    Some(boundary.trim().trim_matches('"').to_owned()).filter(|boundary| is_boundary(boundary))
}

/// Returns the boundary in the first line of a body.
pub(super) fn find_first_boundary(bytes: &[u8]) -> Option<String> {
    let line = bytes.split(|byte| *byte == b'\n').find(|line| !line.trim_ascii().is_empty())?;
    let boundary = std::str::from_utf8(line.strip_prefix(b"--")?).ok()?.trim_end();
    // Without any part, the first line is the end too.
    let is_end = bytes.trim_ascii() == line.trim_ascii();
    let boundary = boundary.strip_suffix("--").filter(|_| is_end).unwrap_or(boundary);
    Some(boundary.to_owned()).filter(|boundary| is_boundary(boundary))
}

/// Returns true for a valid boundary, which has at most 70 characters (RFC 2046).
fn is_boundary(text: &str) -> bool {
    (1..=70).contains(&text.len()) && text.bytes().all(|byte| byte == b' ' || byte.is_ascii_graphic())
}

/// Describes a mistake without quoting the body.
fn describe(error: &multer::Error) -> String {
    match error {
        multer::Error::IncompleteFieldData { .. } | multer::Error::IncompleteStream => {
            "it does not end, so a part of the body is missing".to_owned()
        }
        multer::Error::IncompleteHeaders | multer::Error::ReadHeaderFailed(_) => {
            "its headers cannot be read".to_owned()
        }
        _ => "it cannot be read".to_owned(),
    }
}

/// Writes a map as a form with files. A member is a text, a file as it is read, or a list of them. Null is left out.
pub(super) fn write(value: &Value, encoding: Option<&'static Encoding>) -> Result<BodyOutline, String> {
    let Some(entries) = value.as_map() else {
        return Err(format!("the body is {}, but a form has named fields", value.kind_name()));
    };
    let mut parts = Vec::new();
    for (name, value) in entries {
        let values = value.as_list().unwrap_or_else(|| std::slice::from_ref(value));
        for value in values.iter().filter(|value| !value.is_null()) {
            parts.push(match BlobRef::from_value(value) {
                Some(blob) => (write_blob_head(name, &blob), Some(blob)),
                None => (
                    write_part(name, value, encoding).map_err(|why| format!("{}: {why}", shorten(name)))?,
                    None,
                ),
            });
        }
    }
    // Derived from the content, so that a repeated call is identical and the content cannot contain it.
    let mut hash = Sha256::new();
    for (part, blob) in &parts {
        hash.update(part);
        hash.update(blob.as_ref().map_or("", |blob| &blob.hash));
    }
    let boundary = hash.finalize()[..16].iter().fold("part-".to_owned(), |mut text, byte| {
        let _ = write!(text, "{byte:02x}");
        text
    });
    let mut body = BodyOutline::default();
    for (part, blob) in parts {
        body.bytes.extend([b"--", boundary.as_bytes(), b"\r\n", &part].concat());
        body.blobs.extend(blob.map(|blob| (body.bytes.len(), blob)));
        body.bytes.extend(b"\r\n");
    }
    body.bytes.extend([b"--", boundary.as_bytes(), b"--\r\n"].concat());
    Ok(body)
}

fn write_blob_head(name: &str, blob: &BlobRef) -> Vec<u8> {
    let filename = escape(blob.filename.as_deref().unwrap_or(name));
    let (name, kind) = (escape(name), blob.content_type());
    format!("Content-Disposition: form-data; name=\"{name}\"; filename=\"{filename}\"\r\nContent-Type: {kind}\r\n\r\n").into_bytes()
}

fn write_part(name: &str, value: &Value, encoding: Option<&'static Encoding>) -> Result<Vec<u8>, String> {
    let text_type =
        format!("text/plain; charset={}", encoding.map_or("utf-8", Encoding::name).to_lowercase());
    let mut head = format!("Content-Disposition: form-data; name=\"{}\"", escape(name));
    let Some(file) = value.as_map() else {
        if value.as_list().is_some() {
            return Err("it is a list of lists, which a form does not have".to_owned());
        }
        if encoding.is_some() {
            let _ = write!(head, "\r\nContent-Type: {text_type}");
        }
        let content = charset::encode(value.to_plain_text(), encoding)?;
        return Ok([head.as_bytes(), b"\r\n\r\n", &content].concat());
    };
    if let Some(stray) = file.keys().find(|key| !FILE.contains(&key.as_str())) {
        return Err(format!("`{}` is unknown: a file has {}", shorten(stray), FILE.join(", ")));
    }
    let text = |key: &str| file.get(key).and_then(Value::as_text);
    let content = match (text("text"), text("base64")) {
        (Some(content), None) => {
            let named = text("type").and_then(charset::find_in_content_type);
            charset::encode(content.to_owned(), named.or(encoding))?
        }
        (None, Some(encoded)) => {
            let plain: String = encoded.chars().filter(|char| !char.is_ascii_whitespace()).collect();
            STANDARD.decode(plain).map_err(|_error| "`base64` is not Base64".to_owned())?
        }
        _ => return Err("a file has its content in `text` or in `base64`, one of the two".to_owned()),
    };
    let filename = text("filename").ok_or("a file needs a `filename`")?;
    let default = if file.contains_key("text") { text_type.as_str() } else { "application/octet-stream" };
    let kind = text("type").unwrap_or(default);
    if kind.chars().any(char::is_control) {
        return Err("`type` is not a content type".to_owned());
    }
    let _ = write!(head, "; filename=\"{}\"\r\nContent-Type: {kind}", escape(filename));
    Ok([head.as_bytes(), b"\r\n\r\n", &content].concat())
}

/// Escapes a name as browsers do.
fn escape(name: &str) -> String {
    name.replace('"', "%22").replace('\r', "%0D").replace('\n', "%0A")
}

#[cfg(test)]
mod tests {
    use super::super::{FormatKind, MemberOrder};
    use super::*;

    const FORM: &str = "multipart/form-data; boundary=\"a b\"";

    fn read_text(text: &str, content_type: Option<&str>) -> Result<String, String> {
        let format = BodyFormat::of(FormatKind::Multipart);
        let read = format.read(text.replace('\n', "\r\n").as_bytes(), 1 << 20, content_type);
        read.map(|read| read.value.to_json()).map_err(|error| error.to_string())
    }

    #[test]
    fn fields_are_texts_and_files_have_a_name_and_a_type() {
        let body = "--a b\nContent-Disposition: form-data; name=\"id\"\n\n007\n--a b\nContent-Disposition: form-data; name=\"tag\"\n\nx\n\
                    --a b\nContent-Disposition: form-data; name=\"tag\"\n\ny\n--a b\nContent-Disposition: form-data; name=\"data\"; filename=\"d.json\"\n\
                    Content-Type: application/json\n\n{\"a\": 1}\n--a b\nContent-Disposition: form-data; name=\"scan\"; filename=\"s.pdf\"\n\
                    Content-Type: application/pdf\n\n%PDF\n--a b--\n";
        let json = r#"{"data":{"filename":"d.json","text":"{\"a\": 1}","type":"application/json"},"id":"007","scan":{"base64":"JVBERg==","filename":"s.pdf","type":"application/pdf"},"tag":["x","y"]}"#;
        assert_eq!(read_text(body, Some(FORM)).as_deref(), Ok(json));
        assert_eq!(read_text(body, None).as_deref(), Ok(json), "the first line names the boundary too");
    }

    #[test]
    fn a_file_stays_a_file_however_its_name_is_encoded() {
        for name in [&b"filename*=utf-8''%C3%BC+.pdf"[..], &b"filename=\"\xfc+.pdf\""[..]] {
            let head = &b"--x\r\nContent-Disposition: form-data; name=\"f\"; "[..];
            let body = [head, name, &b"\r\n\r\n\xff\r\n--x--"[..]].concat();
            let read = BodyFormat::of(FormatKind::Multipart).read(&body, 1_000, None).expect("it is read");
            assert_eq!(read.value.to_json(), r#"{"f":{"base64":"/w==","filename":"ü+.pdf"}}"#);
        }
    }

    #[test]
    fn lines_may_end_with_lf_and_the_content_stays_as_it_is() {
        let body = "--x\nContent-Disposition: form-data; name=\"a\"\n\n1\n2\r\n-x\r\n--x\n\
                    Content-Disposition: form-data; name=\"b\"\n\n\n--x--\n";
        let read =
            BodyFormat::of(FormatKind::Multipart).read(body.as_bytes(), 1_000, None).expect("it is read");
        assert_eq!(read.value.to_json(), r#"{"a":"1\n2\r\n-x\r","b":""}"#);
    }

    #[test]
    fn parts_without_a_name_are_a_list() {
        let body = "--x\nContent-Type: text/xml\nContent-ID: <a>\n\n<a/>\n--x\nContent-Type: image/png\n\nPNG\n--x--";
        let json = r#"{"parts":[{"id":"<a>","text":"<a/>","type":"text/xml"},{"base64":"UE5H","type":"image/png"}]}"#;
        assert_eq!(read_text(body, Some("multipart/related; boundary=x")).as_deref(), Ok(json));
    }

    #[test]
    fn a_body_that_lacks_its_end_is_refused() {
        for (body, said) in [
            ("", "neither its content type nor its first line names a boundary"),
            ("id=7", "neither its content type"),
            ("--x\nContent-Disposition: form-data; name=\"id\"\n\n007", "part 1: it does not end"),
            ("--x\nContent-Disposition: form-data; name=\"id\"\n\n007\n--x", "part 2: it does not end"),
            ("--x\nno header\n\n007\n--x--", "part 1: its headers cannot be read"),
        ] {
            let error = read_text(body, None).expect_err(said);
            assert!(error.starts_with(said), "{error}");
        }
    }

    #[test]
    fn what_is_sent_is_read_back() {
        let format = BodyFormat::of(FormatKind::Multipart);
        let json = r#"{"file":[{"filename":"a \"b\".txt","type":"text/plain; charset=utf-8","text":"--x\r\nü"},{"filename":"c.pdf","type":"application/pdf","base64":"JVBERg=="}],"id":"7","note":null}"#;
        let value = Value::from_json(json.as_bytes(), json.len()).expect("it is JSON");
        let written = format.write(&value, &MemberOrder::default()).expect("it fits");
        assert_eq!(
            format.write(&value, &MemberOrder::default()).as_ref(),
            Ok(&written),
            "a repeated call is the same"
        );
        let content_type = format.content_type_of(&written);
        assert!(content_type.starts_with("multipart/form-data; boundary=part-"), "{content_type}");
        let back = format.read(&written, written.len(), Some(&content_type)).expect("it can be read").value;
        assert_eq!(
            back.to_json(),
            json.replace(r#","note":null"#, "")
                .replace(r#"a \"b\".txt"#, "a %22b%22.txt")
                .replace(
                    r#""type":"text/plain; charset=utf-8","text":"--x\r\nü""#,
                    r#""text":"--x\r\nü","type":"text/plain; charset=utf-8""#
                )
                .replace(
                    r#"{"filename":"c.pdf","type":"application/pdf","base64":"JVBERg=="}"#,
                    r#"{"base64":"JVBERg==","filename":"c.pdf","type":"application/pdf"}"#
                )
        );
        let empty = format.write(&Value::map::<SmolStr>([]), &MemberOrder::default()).expect("it fits");
        assert_eq!(format.read(&empty, 100, None).expect("it can be read").value.to_json(), "{}");
        for (file, said) in [
            (r#"{"text":"x"}"#, "file: a file needs a `filename`"),
            (r#"{"filename":"x"}"#, "file: a file has its content in `text` or in `base64`, one of the two"),
            (r#"{"filename":"x","base64":"?"}"#, "file: `base64` is not Base64"),
            (r#"{"name":"x","text":"y"}"#, "file: `name` is unknown"),
        ] {
            let value = Value::map([("file", Value::from_json(file.as_bytes(), 100).expect("it is JSON"))]);
            let error = format.write(&value, &MemberOrder::default()).expect_err(said);
            assert!(error.starts_with(said), "{error}");
        }
    }
}
