//! Replaces files that JSON and XML carry in Base64 by references to blobs.

use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use syncline_model::builtin::blob::Blob;
use syncline_model::value::{SmolStr, Value};

use super::{FormatError, shorten};

/// Maximum number of files in a body.
const FILES_MAX: usize = 1_000;

/// Moves each file whose path ends like one of `places` from `value` to `blobs`. `path` leads to `value`; lists are no part of it.
pub(super) fn detach_files(
    value: &mut Value,
    path: &mut Vec<SmolStr>,
    places: &[Vec<String>],
    blobs: &mut Vec<Blob>,
) -> Result<(), FormatError> {
    let is_here = |place: &Vec<String>| {
        place.len() <= path.len()
            && place.iter().rev().zip(path.iter().rev()).all(|(one, other)| other == one)
    };
    if places.iter().any(is_here)
        && let Some(text) = value.get("#text").unwrap_or(value).as_text()
    {
        if blobs.len() == FILES_MAX {
            return Err(FormatError::Unreadable(format!("it has more than {FILES_MAX} files")));
        }
        let blob = decode_file(text, value).ok_or_else(|| {
            let path = shorten(&path.join("/"));
            FormatError::Unreadable(format!(
                "`{path}` is not Base64; if it is no file, delete it from `blobs`"
            ))
        })?;
        let reference = blob.reference.to_value();
        let attributes = value.as_map().into_iter().flatten().filter(|(name, _)| name.starts_with('@'));
        let members = attributes.chain(reference.as_map().into_iter().flatten());
        *value = Value::map(members.map(|(name, member)| (name.clone(), member.clone())));
        blobs.push(blob);
        return Ok(());
    }
    match value {
        Value::List(items) => {
            Arc::make_mut(items).iter_mut().try_for_each(|item| detach_files(item, path, places, blobs))
        }
        Value::Map(entries) => Arc::make_mut(entries).iter_mut().try_for_each(|(name, member)| {
            path.push(name.clone());
            detach_files(member, path, places, blobs)?;
            path.pop();
            Ok(())
        }),
        _ => Ok(()),
    }
}

/// Decodes Base64 in either alphabet, also in lines or as a `data:` URL. Type and name are the attributes that UBL and xmlmime give them.
fn decode_file(text: &str, element: &Value) -> Option<Blob> {
    let attribute = |name| element.get(name).and_then(Value::as_text);
    let (media_type, text) = match text.strip_prefix("data:").and_then(|url| url.split_once(";base64,")) {
        Some((media_type, text)) => (Some(media_type), text),
        None => (attribute("@mimeCode").or_else(|| attribute("@contentType")), text),
    };
    let digits = text.trim_end_matches(['=', ' ', '\t', '\r', '\n']).bytes().filter_map(|byte| match byte {
        b'-' => Some(b'+'),
        b'_' => Some(b'/'),
        byte => (!byte.is_ascii_whitespace()).then_some(byte),
    });
    let content = STANDARD_NO_PAD.decode(digits.collect::<Vec<u8>>()).ok()?;
    Some(Blob::new(content.into(), media_type.map(str::to_owned), attribute("@filename").map(str::to_owned)))
}

#[cfg(test)]
mod tests {
    use syncline_model::builtin::blob::BlobRef;

    use super::super::BodyFormat;
    use super::*;

    fn detach(format: &str, body: &str) -> Result<(Value, Vec<Blob>), String> {
        let format: BodyFormat = serde_json::from_str(format).map_err(|error| error.to_string())?;
        let (read, blobs) =
            format.detach(body.as_bytes(), 1 << 20, None).map_err(|error| error.to_string())?;
        Ok((read.value, blobs))
    }

    #[test]
    fn every_common_spelling_of_base64_gives_the_same_file() {
        let body = r#"{"pdf": "stays", "mail": {"pdf": ["+/8=", "-_8", "+/\r\n8=\n", "data:a/b;base64,+/8=", null]}}"#;
        let (value, blobs) = detach(r#"{"kind": "json", "blobs": ["mail/pdf"]}"#, body).expect("it is read");
        assert_eq!(blobs.iter().map(|blob| &*blob.content).collect::<Vec<_>>(), [[0xfb, 0xff]; 4]);
        assert_eq!(BlobRef::find_all(&value)[3].content_type(), "a/b");
        assert_eq!(value.get("pdf"), Some(&Value::from("stays")));
    }

    #[test]
    fn an_attachment_of_a_ubl_invoice_keeps_its_name_and_type() {
        let body =
            r#"<Invoice><Object mimeCode="application/pdf" filename="7.pdf">JVBERg==</Object></Invoice>"#;
        let (value, _) = detach(r#"{"kind": "xml", "blobs": ["Object"]}"#, body).expect("it is read");
        let file = Blob::new("%PDF".into(), Some("application/pdf".into()), Some("7.pdf".into()));
        assert_eq!(BlobRef::find_all(&value), [file.reference]);
    }

    #[test]
    fn a_text_that_is_no_file_is_named_but_not_quoted() {
        let error = detach(r#"{"kind": "json", "blobs": ["pdf"]}"#, r#"{"a": [{"pdf": "secret!"}]}"#);
        assert_eq!(error, Err("`a/pdf` is not Base64; if it is no file, delete it from `blobs`".to_owned()));
    }
}
