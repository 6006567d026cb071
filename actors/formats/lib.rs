//! Formats of bodies: turns the bytes of a message into business data, and back.
//!
//! JSON, forms, XML, SOAP, text, CSV, bodies in parts, X12, EDIFACT and bank statements all become one [`Value`], so that nothing behind the schema gate knows how a message was written.
//! All work is bounded: the size of the input by the caller, its nesting by [`DEPTH_MAX`](syncline_model::value::DEPTH_MAX). Errors name the place
//! and the mistake, never a value.

mod charset;
pub mod content;
mod detach;
pub mod edi;
mod file;
mod fit;
mod form;
mod growth;
pub mod keys;
mod mt940;
mod multipart;
pub mod rows;
pub mod schema;
mod settings;
#[doc(hidden)]
pub mod sheet;
mod soap;
pub mod statement;
mod table;
mod xml;

use std::borrow::Cow;

use bytes::Bytes;
use encoding_rs::{Encoding, UTF_8, WINDOWS_1252};
use syncline_model::builtin::blob::{Blob, BlobRef, BodyOutline};
use syncline_model::value::{JsonError, Oddity, ParsedBody, SmolStr, Value};

use edi::EdiMessage;
pub use file::FileRows;
pub use fit::fit;
use multipart::mtom;
pub use settings::{BodyFormat, Dialect, FormatKind, FormatSettings, SoapVersion};
pub use table::TableStart;

/// The content type of evidence that was converted to JSON: one element of a list in a request with another format.
pub const CONVERTED: &str = "application/json; converted=true";

const FORM: &str = "application/x-www-form-urlencoded";

/// The reason why bytes could not be read in their format. Never contains a value.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum FormatError {
    /// The body is not JSON.
    #[error(transparent)]
    Json(#[from] JsonError),
    /// The body has another format, or a mistake at a known place.
    #[error("{what}, line {line} column {column}")]
    Malformed {
        /// The mistake.
        what: String,
        /// The line, from 1.
        line: usize,
        /// The column in characters, from 1.
        column: usize,
    },
    /// The body as a whole cannot be read.
    #[error("{0}")]
    Unreadable(String),
}

impl FormatError {
    /// Creates the error for a mistake before byte `at` of `text`. O(bytes).
    fn at(text: &str, at: usize, what: impl Into<String>) -> Self {
        let before = &text.as_bytes()[..at.min(text.len())];
        let line_start = before.iter().rposition(|byte| *byte == b'\n').map_or(0, |end| end + 1);
        // Counts the bytes that begin a character.
        let column = before[line_start..].iter().filter(|byte| (**byte & 0xc0) != 0x80).count() + 1;
        let line = rows::count(before, b'\n') + 1;
        Self::Malformed { what: what.into(), line, column }
    }
}

/// The order of the members of a map, as written in a file. XML schemas often prescribe the order of elements.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MemberOrder(pub Vec<(SmolStr, MemberOrder)>);

impl MemberOrder {
    fn member(&self, name: &str) -> Option<&Self> {
        self.0.iter().find(|(known, _)| known == name).map(|(_, order)| order)
    }
}

impl BodyFormat {
    /// Parses a body of at most `bytes_max` bytes. `content_type` is that of the request; its `charset` counts unless the format declares an
    /// encoding. JSON is parsed as by [`Value::read_json`], at the same cost. Files become references; [`BodyFormat::detach`] returns them too.
    ///
    /// # Errors
    /// The mistake, with its place.
    pub fn read(
        &self,
        bytes: &[u8],
        bytes_max: usize,
        content_type: Option<&str>,
    ) -> Result<ParsedBody, FormatError> {
        if self.has_blobs() {
            return self.detach(bytes, bytes_max, content_type).map(|(read, _)| read);
        }
        self.parse(bytes, bytes_max, content_type)
    }

    /// Parses a body like [`BodyFormat::read`], and returns the blobs that its data refer to.
    ///
    /// # Errors
    /// The mistake, with its place.
    pub fn detach(
        &self,
        bytes: &[u8],
        bytes_max: usize,
        content_type: Option<&str>,
    ) -> Result<(ParsedBody, Vec<Blob>), FormatError> {
        check_size(bytes, bytes_max)?;
        match self.kind {
            FormatKind::Blob => {
                let blob = Blob::new(Bytes::copy_from_slice(bytes), content_type.map(str::to_owned), None);
                Ok((ParsedBody { value: blob.reference.to_value(), oddities: Vec::new() }, vec![blob]))
            }
            FormatKind::Multipart => multipart::read(bytes, self, content_type),
            _ => {
                let (mut read, mut blobs) = (self.parse(bytes, bytes_max, content_type)?, Vec::new());
                detach::detach_files(&mut read.value, &mut Vec::new(), &self.blobs, &mut blobs)?;
                Ok((read, blobs))
            }
        }
    }

    fn parse(
        &self,
        bytes: &[u8],
        bytes_max: usize,
        content_type: Option<&str>,
    ) -> Result<ParsedBody, FormatError> {
        if self.kind == FormatKind::Json {
            return Ok(Value::read_json(bytes, bytes_max, content_type)?);
        }
        check_size(bytes, bytes_max)?;
        if let Some(kind) =
            content_type.filter(|kind| self.kind == FormatKind::Soap && mtom::is_related(kind))
        {
            return mtom::read(bytes, self, kind);
        }
        if self.kind == FormatKind::Form {
            return form::read(bytes, self, content_type);
        }
        if self.kind == FormatKind::Multipart {
            return multipart::read(bytes, self, content_type).map(|(read, _)| read);
        }
        if let Some(standard) = self.kind.edi_standard() {
            return edi::read(&self.decode_interchanges(bytes), standard, &self.guides);
        }
        if self.kind == FormatKind::Mt940 {
            return Ok(ParsedBody {
                value: mt940::read(&self.decode_interchanges(bytes))?,
                oddities: Vec::new(),
            });
        }
        if self.has_statements() {
            let value = statement::to_value(&self.read_statements(bytes, content_type)?);
            return Ok(ParsedBody { value, oddities: Vec::new() });
        }
        let is_xml = matches!(self.kind, FormatKind::Xml | FormatKind::Soap);
        let (text, said) = charset::decode(bytes, self.encoding, content_type, is_xml);
        let value = match self.kind {
            FormatKind::Xml => xml::read(&text, self)?,
            FormatKind::Soap => soap::unwrap(&xml::read(&text, self)?)?,
            FormatKind::Csv => table::read(&text, self)?,
            _ => Value::from(&*text),
        };
        let oddities = said.map(|said| Oddity { path: String::new(), said }).into_iter().collect();
        Ok(ParsedBody { value, oddities })
    }

    /// Reads each document of a body as a message of its own, and makes the receipts for them. Formats whose body is one message have none.
    ///
    /// # Errors
    /// The mistake, with its place, if the body as a whole cannot be used.
    pub fn split_documents(&self, bytes: &[u8], bytes_max: usize) -> Result<Vec<EdiMessage>, FormatError> {
        check_size(bytes, bytes_max)?;
        let Some(standard) = self.kind.edi_standard() else { return Ok(Vec::new()) };
        let mut messages = edi::split_documents(&self.decode_interchanges(bytes), standard, &self.guides)?;
        let encoding = self.find_encoding(bytes);
        for message in messages.iter_mut().filter(|message| !message.is_receipt) {
            if !message.bytes.is_ascii() && self.find_encoding(&message.bytes) != encoding {
                let why = "its interchanges have different character sets: let each be sent by itself";
                return Err(FormatError::Unreadable(why.to_owned()));
            }
            if encoding.is_some() {
                // A stored document is read again in this encoding, unless it has a byte order mark.
                let text = String::from_utf8_lossy(&message.bytes).into_owned();
                message.bytes = charset::encode(text, encoding)
                    .unwrap_or_else(|_lacks| ["\u{feff}".as_bytes(), &message.bytes].concat());
            }
        }
        Ok(messages)
    }

    /// Returns the declared encoding, or else the one that an EDIFACT interchange names.
    fn find_encoding(&self, bytes: &[u8]) -> Option<&'static Encoding> {
        self.encoding.or_else(|| charset::find_in_edifact(bytes).filter(|_| self.kind == FormatKind::Edifact))
    }

    /// Decodes interchanges and bank statements. Without a known encoding, text that is not UTF-8 is Latin.
    fn decode_interchanges<'b>(&self, bytes: &'b [u8]) -> Cow<'b, str> {
        let is_utf8 = || std::str::from_utf8(bytes).is_ok();
        let encoding =
            self.find_encoding(bytes).unwrap_or_else(|| if is_utf8() { UTF_8 } else { WINDOWS_1252 });
        encoding.decode(bytes).0
    }

    /// Writes a body. `order` is the order of its members as written in the contract; the others follow by name.
    ///
    /// # Errors
    /// The part that the format cannot express, and why. Never contains a value.
    pub fn write(&self, value: &Value, order: &MemberOrder) -> Result<Vec<u8>, String> {
        let text = match self.kind {
            FormatKind::Json => value.to_json(),
            FormatKind::Form => return form::write(value, self.encoding).map(String::into_bytes),
            FormatKind::Xml => xml::write(value, order, self)?,
            FormatKind::Soap => soap::write(value, order, self)?,
            FormatKind::Text => write_text(value)?,
            FormatKind::Csv => table::write(value, order, self)?,
            FormatKind::Multipart | FormatKind::Blob => {
                let BodyOutline { bytes, blobs } = self.write_outline(value, order)?;
                let misplaced = || "a file cannot be sent by reference here; send its `base64`".to_owned();
                return blobs.is_empty().then_some(bytes).ok_or_else(misplaced);
            }
            FormatKind::Mt940 | FormatKind::Statement => {
                return Err(format!("`{}` can only be read; write it under `answer`", self.kind.key()));
            }
            FormatKind::X12 | FormatKind::Edifact => {
                let standard = self.kind.edi_standard().expect("both are standards");
                let encoding = self.encoding.unwrap_or(WINDOWS_1252);
                let text = edi::write(value, standard, &self.guides, encoding)?;
                return charset::encode(text, Some(encoding));
            }
        };
        charset::encode(text, self.encoding)
    }

    /// Writes a body like [`BodyFormat::write`], and leaves room for the files that it has by reference.
    ///
    /// # Errors
    /// The part that the format cannot express, and why. Never contains a value.
    pub fn write_outline(&self, value: &Value, order: &MemberOrder) -> Result<BodyOutline, String> {
        match self.kind {
            FormatKind::Multipart => multipart::write(value, self.encoding),
            FormatKind::Blob => {
                let blob = BlobRef::from_value(value)
                    .ok_or("`format: blob` sends a file, but this is no reference to one")?;
                Ok(BodyOutline { bytes: Vec::new(), blobs: vec![(0, blob)] })
            }
            _ => Ok(BodyOutline { bytes: self.write(value, order)?, blobs: Vec::new() }),
        }
    }

    /// Returns the content type of a written body.
    pub fn content_type_of(&self, body: &[u8]) -> String {
        match multipart::find_first_boundary(body).filter(|_| self.kind == FormatKind::Multipart) {
            Some(boundary) => format!("multipart/form-data; boundary={boundary}"),
            None => self.content_type(),
        }
    }

    fn content_type(&self) -> String {
        let media_type = match self.kind {
            FormatKind::Json => return "application/json".to_owned(),
            FormatKind::Form if self.encoding.is_none() => return FORM.to_owned(),
            FormatKind::Form => FORM,
            FormatKind::Xml => "application/xml",
            FormatKind::Soap if self.version == SoapVersion::V12 => "application/soap+xml",
            FormatKind::Soap => "text/xml",
            FormatKind::Text | FormatKind::Mt940 | FormatKind::Statement => "text/plain",
            FormatKind::Csv => "text/csv",
            FormatKind::Multipart => return "multipart/form-data".to_owned(),
            FormatKind::Blob => return "application/octet-stream".to_owned(),
            FormatKind::X12 => return "application/edi-x12".to_owned(),
            FormatKind::Edifact => return "application/edifact".to_owned(),
        };
        let charset = self.encoding.map_or_else(|| "utf-8".to_owned(), |one| one.name().to_lowercase());
        format!("{media_type}; charset={charset}")
    }
}

fn check_size(bytes: &[u8], bytes_max: usize) -> Result<(), FormatError> {
    if bytes.len() > bytes_max {
        let length = bytes.len();
        return Err(FormatError::Unreadable(format!(
            "it has {length} bytes, at most {bytes_max} are allowed"
        )));
    }
    Ok(())
}

fn write_text(value: &Value) -> Result<String, String> {
    match value {
        Value::Null => Ok(String::new()),
        Value::Map(_) | Value::List(_) => {
            Err(format!("the body is a {}, but `format: text` sends one text", value.kind_name()))
        }
        value => Ok(value.to_plain_text()),
    }
}

/// Returns at most 80 characters of a name that the sender chose, for error messages.
pub fn shorten(name: &str) -> String {
    name.chars().take(80).map(|char| if char.is_control() { ' ' } else { char }).collect()
}

#[cfg(test)]
mod tests;
