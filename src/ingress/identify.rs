//! Identifies the messages of a request: their id, type and deduplication key.
//!
//! Ids are text. A JSON number is used as written (`123`, never `123.0`). Anything that is not clearly an id is rejected: empty, longer
//! than [`ID_MAX`], with control characters, null, or under a repeated key.

pub(crate) mod elements;
pub(crate) mod pointer;

use std::borrow::Cow;

use http::HeaderMap;
use http::header::HeaderName;
use serde::Deserialize;
use serde_json::value::RawValue;
use sha2::{Digest as _, Sha256};
use syncline_base::clock;
use syncline_model::value::Value;

pub use elements::ListElement;
use elements::ListPointer;
use pointer::{Pointer, PointerError, Scalar};

/// Maximum length of an id, a type and a deduplication key, in bytes.
pub const ID_MAX: usize = 512;

/// The `identify:` section of a source.
///
/// A place is `header:NAME`, `json:/pointer` (RFC 6901), `body-sha256`, or for the type alone `text:VALUE`. With `each` there is
/// `outer:/pointer` too, into the request with the item that leads to the message in place of each list.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a map with `id`, and perhaps `type`, `dedupe` and `each`")]
pub struct IdentifyRule {
    /// The place of the id; several places are joined.
    pub id: IdPlaces,
    /// The place of the type.
    #[serde(default, rename = "type")]
    pub event_type: Option<String>,
    /// The deduplication key, equal for two deliveries of one message: `id`, `type` or a place, joined. The default is the id.
    /// With `arrival`, no message is a duplicate.
    #[serde(default)]
    pub dedupe: Vec<String>,
    /// The array whose elements are separate messages, e.g. `json:` for the whole body, or `json:/entry/*/changes` for the `changes` of
    /// every `entry`. Pointers are then relative to an element.
    #[serde(default)]
    pub each: Option<String>,
}

impl IdentifyRule {
    /// Returns where the documents of an interchange have their numbers and their type.
    pub(crate) fn for_documents() -> Self {
        Self {
            id: IdPlaces::One("json:/envelope/id".to_owned()),
            event_type: Some("json:/envelope/type".to_owned()),
            dedupe: Vec::new(),
            each: None,
        }
    }
}

/// One place or several.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(untagged, expecting = "this is not a place, expected one such as `json:/id`, or a list of them")]
pub enum IdPlaces {
    /// One place.
    One(String),
    /// Several places, joined.
    Joined(Vec<String>),
}

impl IdPlaces {
    /// Returns all places, in order.
    pub fn as_slice(&self) -> &[String] {
        match self {
            Self::One(place) => std::slice::from_ref(place),
            Self::Joined(places) => places,
        }
    }
}

/// Maximum bytes of evidence for all elements of a request. If the text around the elements would exceed it, each element keeps only its
/// own bytes.
const EVIDENCE_MAX: usize = 8 << 20;

/// Maximum bytes of the text around the elements of a request, counted once for each: `outer` reads it that often.
const AROUND_MAX: usize = 128 << 20;

/// A message found in a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RawMessage<'b> {
    /// The bytes of the message: the body, or with `each` an element of it, exactly as received.
    pub raw: &'b [u8],
    /// The element of the request, with `each`.
    pub element: Option<ListElement<'b>>,
    /// The part of the request to store, enough to read the message again.
    pub evidence: Cow<'b, [u8]>,
    /// The identity. An error does not affect the other messages.
    pub identity: Result<MessageIdentity, IdentifyError>,
}

impl<'b> RawMessage<'b> {
    /// Makes the message of a request that holds only one.
    pub fn whole(raw: &'b [u8], identity: Result<MessageIdentity, IdentifyError>) -> Self {
        Self { raw, element: None, evidence: Cow::Borrowed(raw), identity }
    }
}

/// A message's id, type and deduplication key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MessageIdentity {
    /// The sender's id.
    pub id: String,
    /// The type, if the source has a place for it.
    pub event_type: Option<String>,
    /// The deduplication key: equal for two deliveries of one message.
    pub dedupe: String,
}

/// The reason why a message cannot be identified. The message is authentic, so keep it for a person to look at.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum IdentifyError {
    /// The body is not JSON, but the id or type is expected in it.
    #[error("the body is not JSON: {0}")]
    NotJson(String),
    /// The body cannot be read in its format; the text says why.
    #[error("{0}")]
    Unreadable(String),
    /// `each` does not point to an array.
    #[error("{0} is not an array of messages")]
    NotAnArray(String),
    /// The value is missing or null.
    #[error("{0} is missing")]
    Missing(String),
    /// The header is repeated.
    #[error("{0} is repeated")]
    Repeated(String),
    /// The value is neither text nor a number.
    #[error("{0} is neither text nor a number")]
    NotText(String),
    /// The value is empty.
    #[error("{0} is empty")]
    Empty(String),
    /// The value is longer than [`ID_MAX`].
    #[error("{0} is longer than {ID_MAX} bytes")]
    TooLong(String),
    /// The value has control characters, or is a header with characters other than visible ASCII.
    #[error("{0} has control characters")]
    Control(String),
}

/// The header in which a request carries its own random number for `dedupe: [arrival]`.
pub(crate) const ARRIVAL: &str = "syncline-arrival";

/// Identifies the messages of one source.
#[derive(Debug, Clone)]
pub struct Identifier {
    id: Vec<ValuePlace>,
    event_type: Option<ValuePlace>,
    dedupe: Vec<KeyPart>,
    each: Option<ListPointer>,
    reads_json: bool,
}

/// A place in a request to read a value from.
#[derive(Debug, Clone, PartialEq, Eq)]
enum ValuePlace {
    Header(HeaderName),
    Json(Pointer),
    Outer(Pointer),
    BodyHash,
    Text(String),
}

/// A part of the deduplication key.
#[derive(Debug, Clone, PartialEq, Eq)]
enum KeyPart {
    Id,
    Type,
    /// Different for each delivery.
    Arrival,
    Place(ValuePlace),
}

impl Identifier {
    /// Compiles an `identify:` section.
    ///
    /// # Errors
    /// Lists every mistake with its key and the fix.
    pub fn compile(identify: &IdentifyRule) -> Result<Self, Vec<String>> {
        let mut mistakes = Vec::new();
        let mut place = |key: &str, text: &str| {
            ValuePlace::compile(text)
                .map_err(|mistake| mistakes.push(format!("`identify.{key}`: {mistake}")))
                .ok()
        };
        let id: Vec<ValuePlace> =
            identify.id.as_slice().iter().filter_map(|text| place("id", text)).collect();
        let event_type = identify.event_type.as_deref().and_then(|text| place("type", text));
        let mut dedupe: Vec<KeyPart> = identify
            .dedupe
            .iter()
            .filter_map(|text| match text.as_str() {
                "id" => Some(KeyPart::Id),
                "type" => Some(KeyPart::Type),
                "arrival" => Some(KeyPart::Arrival),
                text => place("dedupe", text).map(KeyPart::Place),
            })
            .collect();
        if dedupe.is_empty() {
            dedupe.push(KeyPart::Id);
        }
        let each = match identify.each.as_deref().map(|text| place("each", text)) {
            Some(Some(ValuePlace::Json(pointer))) => Some(ListPointer::new(&pointer)),
            Some(Some(_)) => {
                mistakes.push("`identify.each`: must be `json:` or `json:/pointer`".to_owned());
                None
            }
            _ => None,
        };
        if identify.id.as_slice().is_empty() || id.iter().any(|place| matches!(place, ValuePlace::Text(_))) {
            mistakes.push(
                "`identify.id`: must differ from message to message: use header:NAME, json:/pointer or body-sha256".to_owned(),
            );
        }
        if dedupe.contains(&KeyPart::Type) && identify.event_type.is_none() {
            mistakes.push("`identify.dedupe`: has `type`, but `identify.type` is missing".to_owned());
        }
        if each.is_none() && list_places(identify).any(|(_, place)| place.starts_with("outer:")) {
            mistakes.push("`identify`: `outer:` is the request around an element, but `identify.each` is missing; add it".to_owned());
        }
        let parts = dedupe
            .iter()
            .filter_map(|part| if let KeyPart::Place(place) = part { Some(place) } else { None });
        let reads_json = each.is_some()
            || id.iter().chain(&event_type).chain(parts).any(|place| matches!(place, ValuePlace::Json(_)));
        if mistakes.is_empty() {
            Ok(Self { id, event_type, dedupe, each, reads_json })
        } else {
            Err(mistakes)
        }
    }

    /// Gives a request that has just arrived its random number, if ids need one. Read again from the intake, it then has the same ids.
    pub(crate) fn mark_arrival(&self, headers: &mut HeaderMap) {
        if self.dedupe.contains(&KeyPart::Arrival) {
            headers.insert(ARRIVAL, clock::seed().into());
        }
    }

    /// Returns true if ids or types depend on this header.
    pub(crate) fn reads_header(&self, name: &HeaderName) -> bool {
        let is_it = |place: &ValuePlace| matches!(place, ValuePlace::Header(header) if header == name);
        name == ARRIVAL
            || self.id.iter().chain(&self.event_type).any(is_it)
            || self.dedupe.iter().any(|part| matches!(part, KeyPart::Place(place) if is_it(place)))
    }

    /// Returns the messages of a request, in order; only one unless the source has `each`.
    ///
    /// # Errors
    /// The body cannot be divided into messages at all.
    pub fn find_messages<'b>(
        &self,
        headers: &HeaderMap,
        body: &'b [u8],
    ) -> Result<Vec<RawMessage<'b>>, IdentifyError> {
        self.find_messages_in(headers, body, body)
    }

    /// Like [`Identifier::find_messages`], with `json` as the strict JSON form of a body that is not strict JSON itself.
    ///
    /// # Errors
    /// As [`Identifier::find_messages`].
    pub fn find_messages_in<'b>(
        &self,
        headers: &HeaderMap,
        body: &'b [u8],
        json: &'b [u8],
    ) -> Result<Vec<RawMessage<'b>>, IdentifyError> {
        let json = if self.reads_json {
            Some(pointer::parse(json).map_err(|error| IdentifyError::NotJson(error.to_string()))?)
        } else {
            None
        };
        let (Some(each), Some(json)) = (&self.each, json) else {
            return Ok(vec![RawMessage::whole(body, self.read_identity(headers, body, json, None))]);
        };
        let elements = each.find_elements(json).map_err(|miss| miss.into_error_at(&each.to_string()))?;
        if elements.iter().map(|(element, _)| element.count_bytes_around()).sum::<usize>() > AROUND_MAX {
            return Err(IdentifyError::Unreadable(format!(
                "{each} has too many items for so much text around them: let the sender split the request"
            )));
        }
        let mut kept = 0;
        let message = |(element, item): (ListElement<'b>, Result<&'b RawValue, PointerError>)| {
            let raw = element.text().as_bytes();
            let identity = item
                .map_err(|miss| miss.into_error_at(&each.to_string()))
                .and_then(|item| self.read_identity(headers, raw, Some(item), Some(&element)));
            let alone = element.isolate();
            kept += alone.len();
            let evidence =
                if each.is_top() || kept > EVIDENCE_MAX { Cow::Borrowed(raw) } else { into_bytes(alone) };
            RawMessage { raw, element: Some(element), evidence, identity }
        };
        Ok(elements.into_iter().map(message).collect())
    }

    /// Returns the messages in the stored part of a request: like [`Identifier::find_messages_in`], but `bytes` may also be a single element.
    ///
    /// # Errors
    /// As [`Identifier::find_messages`].
    pub fn find_stored_messages<'b>(
        &self,
        headers: &HeaderMap,
        bytes: &'b [u8],
        json: &'b [u8],
    ) -> Result<Vec<RawMessage<'b>>, IdentifyError> {
        self.find_messages_in(headers, bytes, json).or_else(|unidentified| {
            let element = pointer::parse(json).ok().filter(|_| self.each.is_some());
            let identity =
                element.and_then(|element| self.read_identity(headers, json, Some(element), None).ok());
            identity.map(|identity| vec![RawMessage::whole(json, Ok(identity))]).ok_or(unidentified)
        })
    }

    /// Returns the identity of a request's only message from its parsed body. Returns `None` if the raw text is needed, see
    /// [`Identifier::find_messages`]: it holds several messages, a number is not an integer, or something is missing.
    pub fn identify_parsed(&self, headers: &HeaderMap, body: &[u8], json: &Value) -> Option<MessageIdentity> {
        if self.each.is_some() {
            return None;
        }
        self.build_identity((headers, None), |place| match place {
            ValuePlace::Json(pointer) => {
                let text = pointer
                    .find_parsed_scalar(json)
                    .ok_or_else(|| IdentifyError::Missing(place.to_string()))?;
                check_id(text, || place.to_string())
            }
            other => other.read(headers, body, None, None),
        })
        .ok()
    }

    fn read_identity(
        &self,
        headers: &HeaderMap,
        raw: &[u8],
        json: Option<&RawValue>,
        element: Option<&ListElement<'_>>,
    ) -> Result<MessageIdentity, IdentifyError> {
        self.build_identity((headers, element), |place| place.read(headers, raw, json, element))
    }

    fn build_identity(
        &self,
        (headers, element): (&HeaderMap, Option<&ListElement<'_>>),
        read: impl Fn(&ValuePlace) -> Result<String, IdentifyError>,
    ) -> Result<MessageIdentity, IdentifyError> {
        let read = &read;
        let id = join_parts(self.id.iter().map(read).collect::<Result<_, _>>()?, "the id")?;
        let event_type = self.event_type.as_ref().map(read).transpose()?;
        let parts = self.dedupe.iter().map(|part| match part {
            KeyPart::Id => Ok(id.clone()),
            KeyPart::Type => Ok(event_type.clone().unwrap_or_default()),
            KeyPart::Arrival => {
                let marked = headers.get(ARRIVAL).and_then(|number| number.to_str().ok()?.parse().ok());
                let place = element.map_or(0, ListElement::find_offset) as u64;
                Ok(format!("{:016x}", marked.unwrap_or_else(clock::seed).wrapping_add(place)))
            }
            KeyPart::Place(place) => read(place),
        });
        let dedupe = join_parts(parts.collect::<Result<_, _>>()?, "the deduplication key")?;
        Ok(MessageIdentity { id, event_type, dedupe })
    }
}

impl ValuePlace {
    fn compile(text: &str) -> Result<Self, String> {
        if text == "body-sha256" {
            return Ok(Self::BodyHash);
        }
        match text.split_once(':') {
            Some(("header", name)) => {
                name.parse().map(Self::Header).map_err(|_invalid| format!("{name:?} is not a header's name"))
            }
            Some(("json", pointer)) => pointer.parse().map(Self::Json),
            Some(("outer", pointer)) => pointer.parse().map(Self::Outer),
            Some(("text", value)) if !value.is_empty() => Ok(Self::Text(value.to_owned())),
            _ => Err(format!("{text:?} is not known: write header:NAME, json:/pointer or body-sha256")),
        }
    }

    fn read(
        &self,
        headers: &HeaderMap,
        raw: &[u8],
        json: Option<&RawValue>,
        element: Option<&ListElement<'_>>,
    ) -> Result<String, IdentifyError> {
        let missing = || IdentifyError::Missing(self.to_string());
        let scalar = |pointer: &Pointer, json| match pointer.find_scalar(json) {
            Ok(Scalar::Text(text)) => Ok(text),
            Ok(Scalar::Number(text)) => Ok(text.to_owned()),
            Err(miss) => Err(miss.into_error_at(&self.to_string())),
        };
        let text = match self {
            Self::BodyHash => return Ok(hex::encode(Sha256::digest(raw))),
            Self::Text(text) => return Ok(text.clone()),
            Self::Header(name) => {
                let mut values = headers.get_all(name).iter();
                let value = values.next().ok_or_else(missing)?;
                if values.next().is_some() {
                    return Err(IdentifyError::Repeated(self.to_string()));
                }
                value.to_str().map_err(|_opaque| IdentifyError::Control(self.to_string()))?.to_owned()
            }
            Self::Json(pointer) => scalar(pointer, json.ok_or_else(missing)?)?,
            Self::Outer(pointer) => {
                let outer = element.ok_or_else(missing)?.outer();
                let outer = pointer::parse(outer.as_bytes()).map_err(|_not_json| missing())?;
                scalar(pointer, outer)?
            }
        };
        check_id(text, || self.to_string())
    }
}

impl std::fmt::Display for ValuePlace {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Header(name) => write!(f, "header:{name}"),
            Self::Json(pointer) => write!(f, "json:{pointer}"),
            Self::Outer(pointer) => write!(f, "outer:{pointer}"),
            Self::BodyHash => f.write_str("body-sha256"),
            Self::Text(text) => write!(f, "text:{text}"),
        }
    }
}

fn into_bytes(text: Cow<'_, str>) -> Cow<'_, [u8]> {
    match text {
        Cow::Borrowed(text) => Cow::Borrowed(text.as_bytes()),
        Cow::Owned(text) => Cow::Owned(text.into_bytes()),
    }
}

/// Returns every place in an `identify:` section, with its key.
fn list_places(identify: &IdentifyRule) -> impl Iterator<Item = (&'static str, &str)> {
    let ids = identify.id.as_slice().iter().map(|place| ("id", place.as_str()));
    let dedupe = identify.dedupe.iter().map(|place| ("dedupe", place.as_str()));
    ids.chain(identify.event_type.as_deref().map(|place| ("type", place))).chain(dedupe)
}

/// Returns a warning for each place that reads one fixed item of a list: the other items would be acknowledged and never read.
pub(crate) fn find_single_items(identify: &IdentifyRule) -> impl Iterator<Item = String> {
    list_places(identify).filter_map(|(key, place)| {
        let pointer = place.strip_prefix("json:").or_else(|| place.strip_prefix("outer:"))?;
        let pointer: Pointer = pointer.parse().ok()?;
        let one = pointer.single_item()?;
        Some(format!(
            "`identify.{key}`: {place:?} reads only one item of a list (`{one}`), and the others would be lost; make each item a message: `each: json:/the/list`"
        ))
    })
}

/// Checks that `text` is a valid id. `name` returns its place for the error.
fn check_id(text: String, name: impl Fn() -> String) -> Result<String, IdentifyError> {
    if text.is_empty() {
        Err(IdentifyError::Empty(name()))
    } else if text.len() > ID_MAX {
        Err(IdentifyError::TooLong(name()))
    } else if text.chars().any(char::is_control) {
        Err(IdentifyError::Control(name()))
    } else {
        Ok(text)
    }
}

/// Joins parts with `|`, so that different parts never give the same text: `|` and `%` within a part are escaped.
fn join_parts(mut parts: Vec<String>, name: &str) -> Result<String, IdentifyError> {
    let text = if parts.len() == 1 {
        parts.remove(0)
    } else {
        parts.iter().map(|part| part.replace('%', "%25").replace('|', "%7C")).collect::<Vec<_>>().join("|")
    };
    check_id(text, || name.to_owned())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn identifier(id: &str, dedupe: &[&str], each: Option<&str>) -> Identifier {
        let identify = IdentifyRule {
            id: IdPlaces::One(id.into()),
            event_type: Some("json:/type".into()),
            dedupe: dedupe.iter().map(|&text| text.to_owned()).collect(),
            each: each.map(str::to_owned),
        };
        Identifier::compile(&identify).unwrap()
    }

    fn one(identifier: &Identifier, body: &str) -> Result<MessageIdentity, IdentifyError> {
        let found = identifier.find_messages(&HeaderMap::new(), body.as_bytes())?.remove(0).identity;
        // If the parsed body is enough, it must give the same identity.
        if let Ok(json) = Value::from_json(body.as_bytes(), 1 << 20)
            && let Some(plain) = identifier.identify_parsed(&HeaderMap::new(), body.as_bytes(), &json)
        {
            assert_eq!(found.as_ref(), Ok(&plain), "{body}");
        }
        found
    }

    #[test]
    fn a_body_that_was_read_tells_who_it_is_where_that_is_plain() {
        let by_id = identifier("json:/data/ids/1", &[], None);
        let plain = |body: &str| {
            let json = Value::from_json(body.as_bytes(), 1 << 20).unwrap();
            by_id.identify_parsed(&HeaderMap::new(), body.as_bytes(), &json).map(|identity| identity.id)
        };
        assert_eq!(plain(r#"{"type":"t","data":{"ids":["a","b"]}}"#).as_deref(), Some("b"));
        assert_eq!(plain(r#"{"type":"t","data":{"ids":[1,-20]}}"#).as_deref(), Some("-20"));
        for told_by_the_text in ["1.10", "1e2", "-0", "null", "\"\"", "{}"] {
            assert_eq!(plain(&format!(r#"{{"type":"t","data":{{"ids":[1,{told_by_the_text}]}}}}"#)), None);
        }
        assert_eq!(plain(r#"{"type":"t","data":{"ids":["a"]}}"#), None);
    }

    #[test]
    fn a_number_is_an_id_exactly_as_it_is_written() {
        let by_id = identifier("json:/id", &[], None);
        for (written, id) in [
            ("123", "123"),
            ("9007199254740993", "9007199254740993"),
            ("123456789012345678901234567890", "123456789012345678901234567890"),
            ("1.10", "1.10"),
            ("\"0123\"", "0123"),
            ("\"\\u00e9\"", "é"),
        ] {
            let identity = one(&by_id, &format!(r#"{{"type":"t","id": {written} }}"#)).unwrap();
            assert_eq!(identity.id, id);
            assert_eq!(identity.dedupe, id);
            assert_eq!(identity.event_type.as_deref(), Some("t"));
        }
    }

    #[test]
    fn what_is_not_clearly_an_id_is_refused() {
        let by_id = identifier("json:/id", &[], None);
        let name = || "json:/id".to_owned();
        let long = format!(r#"{{"type":"t","id":"{}"}}"#, "a".repeat(ID_MAX + 1));
        for (body, refused) in [
            (r#"{"type":"t","id":""}"#, IdentifyError::Empty(name())),
            (r#"{"type":"t","id":null}"#, IdentifyError::Missing(name())),
            (r#"{"type":"t"}"#, IdentifyError::Missing(name())),
            (r#"["id"]"#, IdentifyError::Missing(name())),
            (r#"{"type":"t","id":{}}"#, IdentifyError::NotText(name())),
            (r#"{"type":"t","id":true}"#, IdentifyError::NotText(name())),
            (r#"{"type":"t","id":"a\u0000b"}"#, IdentifyError::Control(name())),
            (long.as_str(), IdentifyError::TooLong(name())),
        ] {
            assert_eq!(one(&by_id, body), Err(refused), "{body}");
        }
        for body in ["", "{", "{} {}", "\u{feff}{}", r#"{"id":01}"#] {
            assert!(matches!(one(&by_id, body), Err(IdentifyError::NotJson(_))), "{body}");
        }
    }

    #[test]
    fn deeply_nested_json_is_no_danger() {
        let body = format!(r#"{{"type":"t","x":{}{},"id":"a"}}"#, "[".repeat(100_000), "]".repeat(100_000));
        assert_eq!(one(&identifier("json:/id", &[], None), &body).unwrap().id, "a");
    }

    #[test]
    fn a_header_gives_the_id_once_or_not_at_all() {
        let identify = IdentifyRule {
            id: IdPlaces::One("header:X-Delivery".into()),
            event_type: None,
            dedupe: vec![],
            each: None,
        };
        let by_header = Identifier::compile(&identify).unwrap();
        let mut headers = HeaderMap::new();
        let read = |headers: &HeaderMap| {
            by_header
                .find_messages(headers, b"not json")
                .unwrap()
                .remove(0)
                .identity
                .map(|identity| identity.id)
        };
        let name = "header:x-delivery".to_owned();
        assert_eq!(read(&headers), Err(IdentifyError::Missing(name.clone())));
        headers.append("x-delivery", "d-1".parse().unwrap());
        assert_eq!(read(&headers), Ok("d-1".into()));
        headers.append("x-delivery", "d-1".parse().unwrap());
        assert_eq!(read(&headers), Err(IdentifyError::Repeated(name)));
    }

    #[test]
    fn each_element_is_a_message_and_a_bad_one_takes_no_other_with_it() {
        let each = identifier("json:/eventId", &[], Some("json:"));
        let body = br#" [ {"eventId":1,"type":"a"}, {"type":"b"} ,{"eventId":"3","type":"c"}]"#;
        let messages = each.find_messages(&HeaderMap::new(), body).unwrap();
        assert_eq!(messages.len(), 3);
        assert_eq!(messages[0].raw, br#"{"eventId":1,"type":"a"}"#);
        assert_eq!(messages[0].identity.as_ref().unwrap().id, "1");
        assert_eq!(messages[1].identity, Err(IdentifyError::Missing("json:/eventId".into())));
        assert_eq!(messages[2].identity.as_ref().unwrap().event_type.as_deref(), Some("c"));
        assert_eq!(each.find_messages(&HeaderMap::new(), b"[]"), Ok(vec![]));
        let refused = each.find_messages(&HeaderMap::new(), b"{}");
        assert_eq!(refused, Err(IdentifyError::NotAnArray("json:".into())));
    }

    #[test]
    fn a_hash_of_the_body_is_the_id_of_who_has_none() {
        let identify = IdentifyRule {
            id: IdPlaces::One("body-sha256".into()),
            event_type: None,
            dedupe: vec![],
            each: None,
        };
        let messages = Identifier::compile(&identify).unwrap();
        let id = messages.find_messages(&HeaderMap::new(), b"abc").unwrap().remove(0).identity.unwrap().id;
        assert_eq!(id, "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
    }

    #[test]
    fn every_mistake_of_a_description_is_told() {
        let identify = IdentifyRule {
            id: IdPlaces::One("text:same".into()),
            event_type: None,
            dedupe: vec!["type".into(), "body".into()],
            each: Some("header:x".into()),
        };
        let mistakes = Identifier::compile(&identify).unwrap_err().join("\n");
        for key in ["`identify.id`", "`identify.dedupe`: has `type`", "\"body\"", "`identify.each`"] {
            assert!(mistakes.contains(key), "{key} is not in {mistakes}");
        }
    }

    proptest! {
        /// Different parts never give the same key.
        #[test]
        fn joined_parts_stay_apart(a in "[|%7Cab]{1,6}", b in "[|%7Cab]{1,6}", c in "[|%7Cab]{1,6}", d in "[|%7Cab]{1,6}") {
            let left = join_parts(vec![a.clone(), b.clone()], "").unwrap();
            let right = join_parts(vec![c.clone(), d.clone()], "").unwrap();
            prop_assert_eq!(left == right, (a, b) == (c, d));
        }
    }
}
