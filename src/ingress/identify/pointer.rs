//! Resolves JSON pointers (RFC 6901) in raw text, without reading numbers as floats.

use std::fmt;
use std::str::FromStr;

use serde::de::{DeserializeSeed, Deserializer as _, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde_json::value::RawValue;
use syncline_model::value::Value;

use super::IdentifyError;

/// A JSON pointer; without tokens it refers to the whole document.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Pointer(Vec<String>);

/// A value that can be an id.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Scalar<'j> {
    /// Text, unescaped.
    Text(String),
    /// A number as written.
    Number(&'j str),
}

/// The reason why a pointer leads to nothing usable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PointerError {
    Absent,
    NotText,
    NotAnArray,
}

impl PointerError {
    /// Adds the place, for an error message.
    pub(crate) fn into_error_at(self, place: &str) -> IdentifyError {
        let place = place.to_owned();
        match self {
            Self::Absent => IdentifyError::Missing(place),
            Self::NotText => IdentifyError::NotText(place),
            Self::NotAnArray => IdentifyError::NotAnArray(place),
        }
    }
}

/// Returns the document's text after checking that all of it is JSON.
pub(crate) fn parse(body: &[u8]) -> serde_json::Result<&RawValue> {
    serde_json::from_slice(body)
}

impl Scalar<'_> {
    /// Returns the text, or the number as written.
    pub(crate) fn into_text(self) -> String {
        match self {
            Self::Text(text) => text,
            Self::Number(text) => text.to_owned(),
        }
    }
}

impl FromStr for Pointer {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text.is_empty() {
            return Ok(Self(Vec::new()));
        }
        let tokens = text
            .strip_prefix('/')
            .ok_or_else(|| format!("{text:?} is not a JSON pointer: begin it with /, e.g. json:/data/id"))?;
        Ok(Self(tokens.split('/').map(|token| token.replace("~1", "/").replace("~0", "~")).collect()))
    }
}

impl fmt::Display for Pointer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|token| write!(f, "/{}", token.replace('~', "~0").replace('/', "~1")))
    }
}

impl Pointer {
    /// Returns the value that the pointer refers to.
    pub(crate) fn find<'j>(&self, json: &'j RawValue) -> Result<&'j RawValue, PointerError> {
        self.0.iter().try_fold(json, |at, token| resolve_token(at, token)?.ok_or(PointerError::Absent))
    }

    /// Returns the text or number that the pointer refers to.
    pub(crate) fn find_scalar<'j>(&self, json: &'j RawValue) -> Result<Scalar<'j>, PointerError> {
        let text = self.find(json)?.get();
        match text.as_bytes().first() {
            Some(b'"') => {
                serde_json::from_str(text).map(Scalar::Text).map_err(|_surrogate| PointerError::NotText)
            }
            Some(b'-' | b'0'..=b'9') => Ok(Scalar::Number(text)),
            Some(b'n') => Err(PointerError::Absent),
            _ => Err(PointerError::NotText),
        }
    }

    /// Returns the boolean that the pointer refers to, as written.
    pub(crate) fn find_boolean<'j>(&self, json: &'j RawValue) -> Option<&'j str> {
        self.find(json).ok().map(RawValue::get).filter(|text| matches!(*text, "true" | "false"))
    }

    /// Returns the text or integer that the pointer refers to in a parsed document.
    pub(crate) fn find_parsed_scalar(&self, json: &Value) -> Option<String> {
        let found = self.0.iter().try_fold(json, |at, token| match at {
            Value::Map(map) => map.get(token.as_str()),
            Value::List(list) => parse_index(token).and_then(|index| list.get(index)),
            _ => None,
        })?;
        match found {
            Value::Text(text) => Some(text.to_string()),
            Value::Int(int) => Some(int.to_string()),
            _ => None,
        }
    }

    /// Returns the list that the pointer refers to, and its items.
    pub(crate) fn find_list<'j>(
        &self,
        json: &'j RawValue,
    ) -> Result<(&'j RawValue, Vec<&'j RawValue>), PointerError> {
        let list = self.find(json)?;
        serde_json::from_str(list.get()).map(|items| (list, items)).map_err(|_other| PointerError::NotAnArray)
    }

    /// Returns true if the pointer refers to the whole document.
    pub(crate) fn is_whole(&self) -> bool {
        self.0.is_empty()
    }

    /// Splits the pointer at its `*` tokens. One at the end is ignored.
    pub(crate) fn split_at_stars(&self) -> Vec<Self> {
        let tokens = self.0.strip_suffix(&["*".to_owned()]).unwrap_or(&self.0);
        tokens.split(|token| token == "*").map(|part| Self(part.to_vec())).collect()
    }

    /// Returns the first token that selects from a list of any length: `*`, or an index followed by further tokens.
    pub(crate) fn single_item(&self) -> Option<&str> {
        let last = self.0.len().saturating_sub(1);
        let is_one =
            |(place, token): (usize, &String)| token == "*" || (place < last && parse_index(token).is_some());
        self.0.iter().enumerate().find(|one| is_one(*one)).map(|(_, token)| token.as_str())
    }
}

/// Parses an array index as written in pointers.
fn parse_index(token: &str) -> Option<usize> {
    (token == "0" || !token.starts_with(['0', '+'])).then(|| token.parse().ok()).flatten()
}

/// Resolves one token.
fn resolve_token<'j>(json: &'j RawValue, token: &str) -> Result<Option<&'j RawValue>, PointerError> {
    let mut reader = serde_json::Deserializer::from_str(json.get());
    match json.get().as_bytes().first() {
        Some(b'{') => reader.deserialize_map(MemberFinder(token)).map_err(|_broken| PointerError::Absent),
        Some(b'[') => parse_index(token).map_or(Ok(None), |index| {
            reader.deserialize_seq(ElementFinder(index)).map_err(|_broken| PointerError::Absent)
        }),
        _ => Ok(None),
    }
}

/// Finds a member; the last one if the key is repeated.
struct MemberFinder<'t>(&'t str);

impl<'j> Visitor<'j> for MemberFinder<'_> {
    type Value = Option<&'j RawValue>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<M: MapAccess<'j>>(self, mut map: M) -> Result<Self::Value, M::Error> {
        let mut found = None;
        while let Some(wanted) = map.next_key_seed(KeyMatcher(self.0))? {
            if wanted {
                found = Some(map.next_value()?);
            } else {
                map.next_value::<IgnoredAny>()?;
            }
        }
        Ok(found)
    }
}

/// Compares a key with the wanted one without copying it.
struct KeyMatcher<'t>(&'t str);

impl<'j> DeserializeSeed<'j> for KeyMatcher<'_> {
    type Value = bool;

    fn deserialize<D: serde::Deserializer<'j>>(self, key: D) -> Result<bool, D::Error> {
        key.deserialize_str(self)
    }
}

impl Visitor<'_> for KeyMatcher<'_> {
    type Value = bool;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a key")
    }

    fn visit_str<E>(self, key: &str) -> Result<bool, E> {
        Ok(key == self.0)
    }
}

/// Finds an element.
struct ElementFinder(usize);

impl<'j> Visitor<'j> for ElementFinder {
    type Value = Option<&'j RawValue>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an array")
    }

    fn visit_seq<S: SeqAccess<'j>>(self, mut elements: S) -> Result<Self::Value, S::Error> {
        let mut found = None;
        let mut index = 0;
        while let Some(element) = elements.next_element()? {
            if index == self.0 {
                found = Some(element);
            }
            index += 1;
        }
        Ok(found)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pointers_follow_rfc_6901() {
        let json = parse(br#"{"a":[10,{"b/c":"x"}],"m~n":8,"":"e","k\u0041":1.50}"#).unwrap();
        let read = |pointer: &str| pointer.parse::<Pointer>().unwrap().find_scalar(json);
        assert_eq!(read("/a/0"), Ok(Scalar::Number("10")));
        assert_eq!(read("/a/1/b~1c"), Ok(Scalar::Text("x".into())));
        assert_eq!(read("/m~0n"), Ok(Scalar::Number("8")));
        assert_eq!(read("/"), Ok(Scalar::Text("e".into())));
        assert_eq!(read("/kA"), Ok(Scalar::Number("1.50")));
        for nothing in ["/a/2", "/a/00", "/a/-", "/a/+0", "/b", "/a/0/x"] {
            assert_eq!(read(nothing), Err(PointerError::Absent), "{nothing}");
        }
        assert_eq!(read(""), Err(PointerError::NotText));
        assert!("a".parse::<Pointer>().is_err());
    }
}
