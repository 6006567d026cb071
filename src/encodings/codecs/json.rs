//! JSON with exact numbers: a writer with a limit, and a tree that keeps numbers as they are written.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::str::FromStr;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::value::RawValue;

use crate::Error;
use crate::codecs::decimal::ExactNumber;

/// Maximum nesting of lists and maps, which is also that of the node's own values.
const DEPTH_MAX: usize = 64;

/// Returns the depth of the members of a list or a map at `depth`.
pub(crate) fn descend(depth: usize) -> Result<usize, Error> {
    if depth >= DEPTH_MAX {
        return Err(Error::new(format!("it is nested deeper than {DEPTH_MAX} levels")));
    }
    Ok(depth + 1)
}

/// JSON that is being written. Every value takes a byte or more, so its limit also bounds the time of a conversion.
#[derive(Debug)]
pub(crate) struct JsonOutput {
    bytes: Vec<u8>,
    bytes_max: usize,
}

impl JsonOutput {
    pub(crate) fn new(bytes_max: usize) -> Self {
        Self { bytes: Vec::new(), bytes_max }
    }

    pub(crate) fn into_bytes(self) -> Vec<u8> {
        self.bytes
    }

    /// Checks that there is room for `bytes` more.
    pub(crate) fn check_room(&self, bytes: usize) -> Result<(), Error> {
        if self.bytes.len().saturating_add(bytes) > self.bytes_max {
            let max = self.bytes_max;
            return Err(Error::new(format!(
                "as JSON the message has more than the {max} bytes of `body_max`"
            )));
        }
        Ok(())
    }

    /// Appends a piece of JSON.
    pub(crate) fn push(&mut self, json: &str) -> Result<(), Error> {
        self.check_room(json.len())?;
        self.bytes.extend_from_slice(json.as_bytes());
        Ok(())
    }

    /// Begins an item of a list.
    pub(crate) fn begin_item(&mut self) -> Result<(), Error> {
        if matches!(self.bytes.last(), Some(b'[' | b'{')) { Ok(()) } else { self.push(",") }
    }

    /// Begins a member of a map.
    pub(crate) fn begin_member(&mut self, name: &str) -> Result<(), Error> {
        self.begin_item()?;
        self.write_text(name)?;
        self.push(":")
    }

    pub(crate) fn write_text(&mut self, text: &str) -> Result<(), Error> {
        self.check_room(text.len())?;
        serde_json::to_writer(&mut self.bytes, text).expect("text is written to memory");
        self.check_room(0)
    }

    pub(crate) fn write_bytes(&mut self, bytes: &[u8]) -> Result<(), Error> {
        self.write_text(&STANDARD.encode(bytes))
    }

    /// Writes the shortest digits that stand for `number`, or a word if it is not finite.
    pub(crate) fn write_float(&mut self, number: impl Debug) -> Result<(), Error> {
        match &*format!("{number:?}") {
            "NaN" => self.write_text("NaN"),
            "inf" => self.write_text("Infinity"),
            "-inf" => self.write_text("-Infinity"),
            digits => self.push(digits),
        }
    }
}

/// Parsed JSON.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum JsonTree {
    Null,
    Bool(bool),
    Number(String),
    Text(String),
    List(Vec<Self>),
    Map(BTreeMap<String, Self>),
}

/// Returns the error for invalid JSON, without the library's message, which may quote the text.
fn report_syntax(_: serde_json::Error) -> Error {
    Error::new("it is not JSON")
}

impl JsonTree {
    pub(crate) fn parse(json: &[u8]) -> Result<Self, Error> {
        Self::from_raw(serde_json::from_slice(json).map_err(report_syntax)?, 0)
    }

    /// Parses level by level, because the library makes a float of a number unless it is asked for the raw text.
    fn from_raw(raw: &RawValue, depth: usize) -> Result<Self, Error> {
        let json = raw.get();
        let parse = |raw: &RawValue| Self::from_raw(raw, descend(depth)?);
        Ok(match json.as_bytes().first() {
            Some(b'n') => Self::Null,
            Some(b't' | b'f') => Self::Bool(json == "true"),
            Some(b'"') => Self::Text(serde_json::from_str(json).map_err(report_syntax)?),
            Some(b'[') => {
                let items: Vec<&RawValue> = serde_json::from_str(json).map_err(report_syntax)?;
                Self::List(items.into_iter().map(parse).collect::<Result<_, _>>()?)
            }
            Some(b'{') => {
                let members: BTreeMap<String, &RawValue> =
                    serde_json::from_str(json).map_err(report_syntax)?;
                let members = members.into_iter().map(|(name, raw)| Ok((name, parse(raw)?)));
                Self::Map(members.collect::<Result<_, Error>>()?)
            }
            _ => Self::Number(json.to_owned()),
        })
    }

    pub(crate) fn to_bool(&self) -> Result<bool, Error> {
        if let Self::Bool(value) = self { Ok(*value) } else { Err(Error::mismatch("true or false")) }
    }

    pub(crate) fn to_text(&self) -> Result<&str, Error> {
        if let Self::Text(text) = self { Ok(text) } else { Err(Error::mismatch("a text")) }
    }

    pub(crate) fn to_list(&self) -> Result<&[Self], Error> {
        if let Self::List(items) = self { Ok(items) } else { Err(Error::mismatch("a list")) }
    }

    pub(crate) fn to_map(&self) -> Result<&BTreeMap<String, Self>, Error> {
        if let Self::Map(members) = self { Ok(members) } else { Err(Error::mismatch("a map")) }
    }

    pub(crate) fn to_bytes(&self) -> Result<Vec<u8>, Error> {
        let bytes = self.to_text().ok().and_then(|text| STANDARD.decode(text).ok());
        bytes.ok_or_else(|| Error::mismatch("a text in Base64"))
    }

    /// Converts a number without a fraction that is in the range of `T`.
    pub(crate) fn to_integer<T: FromStr>(&self) -> Result<T, Error> {
        let wrong = || Error::mismatch(&format!("a whole number that fits {} bits", size_of::<T>() * 8));
        let Self::Number(text) = self else { return Err(wrong()) };
        let without_zeros = || ExactNumber::parse(text).ok()?.rescale(0).ok()?.to_text().parse().ok();
        text.parse().ok().or_else(without_zeros).ok_or_else(wrong)
    }

    /// Converts a number to the nearest float, or one of the words of [`JsonOutput::write_float`].
    pub(crate) fn to_float<T: FromStr + Copy + Into<f64>>(&self) -> Result<T, Error> {
        let number = match self {
            Self::Number(text) => text.parse().ok().filter(|number: &T| (*number).into().is_finite()),
            Self::Text(word) if matches!(&**word, "NaN" | "Infinity" | "-Infinity") => word.parse().ok(),
            _ => None,
        };
        number.ok_or_else(|| Error::mismatch(&format!("a number that fits {} bits", size_of::<T>() * 8)))
    }

    /// Converts a number, or a text that holds one.
    pub(crate) fn to_decimal(&self) -> Result<ExactNumber, Error> {
        match self {
            Self::Number(text) | Self::Text(text) => ExactNumber::parse(text),
            _ => Err(Error::mismatch("a number")),
        }
    }
}
