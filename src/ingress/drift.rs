//! Schema drift: differences between a message and its schema, such as a new field, a missing one, a number that became text, or a value
//! missing from an `enum`. Drift is counted and shown; the message's policy decides whether it is accepted or held.
//!
//! A message without drift costs one pass over its keys, compared with names sorted in advance.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::iter::Peekable;
use std::slice;

use jsonschema::error::{TypeKind, ValidationErrorKind};
use parking_lot::Mutex;
use syncline_base::telemetry;
use syncline_formats::schema::Schema;
use syncline_model::document::Fields;
use syncline_model::time::Timestamp;
use syncline_model::value::{Oddity, Value};

/// Maximum number of differences reported for one message; with more, it is a different kind of message rather than drift.
const DRIFTS_MAX: usize = 32;

/// Maximum length of a reported path, in characters: the sender chooses the names in it.
const PATH_MAX: usize = 200;

/// Maximum number of entries in the book; further drift is counted only in the metric.
const BOOK_MAX: usize = 500;

/// The kinds of difference between a message and its schema.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum DriftKind {
    /// A property that the schema does not know.
    NewField,
    /// A required property is missing.
    MissingField,
    /// A different type, e.g. text instead of a number.
    TypeChange,
    /// A value that `enum` or `const` does not have.
    NewValue,
    /// Anything else that the schema forbids.
    Other,
    /// The text is not strict JSON but could be read: a repeated key, half a character, `NaN`.
    Notation,
    /// A column, a sheet or a file that the source does not read.
    Unread,
}

impl DriftKind {
    /// Returns the name used in policies, metrics and pages.
    pub fn word(self) -> &'static str {
        match self {
            Self::NewField => "new_field",
            Self::MissingField => "missing_field",
            Self::TypeChange => "type_change",
            Self::NewValue => "new_enum_value",
            Self::Other => "other",
            Self::Notation => "notation",
            Self::Unread => "unread",
        }
    }
}

/// The action for a message that has drifted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DriftAction {
    /// Count the drift and map the message.
    Accept,
    /// Hold the message in quarantine until a person has looked at it.
    Hold,
}

/// The `drift:` section of a message: which kinds of drift are accepted and which are held.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct DriftPolicy {
    /// `None` accepts the field if the schema allows additional properties, and holds it if not.
    new_field: Option<DriftAction>,
    missing_field: Option<DriftAction>,
    type_change: Option<DriftAction>,
    new_value: Option<DriftAction>,
}

impl DriftPolicy {
    pub(super) fn parse(mut fields: Fields<'_>) -> Self {
        let words = [("accept", DriftAction::Accept), ("hold", DriftAction::Hold)];
        let mut verdict =
            |kind: DriftKind| fields.optional_choice(kind.word(), &words).map(|found| found.value);
        let policy = Self {
            new_field: verdict(DriftKind::NewField),
            missing_field: verdict(DriftKind::MissingField),
            type_change: verdict(DriftKind::TypeChange),
            new_value: verdict(DriftKind::NewValue),
        };
        fields.finish();
        policy
    }

    /// Returns true if drift of this kind is held. `is_refused` means that the schema forbids it.
    fn holds(self, kind: DriftKind, is_refused: bool) -> bool {
        let said = match kind {
            DriftKind::NewField => self.new_field,
            DriftKind::MissingField => self.missing_field,
            DriftKind::TypeChange => self.type_change,
            DriftKind::NewValue => self.new_value,
            DriftKind::Other => Some(DriftAction::Hold),
            DriftKind::Notation | DriftKind::Unread => Some(DriftAction::Accept),
        };
        said.map_or(is_refused, |verdict| verdict == DriftAction::Hold)
    }
}

/// One difference between a message and its schema.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SchemaDrift {
    /// The kind of difference.
    pub kind: DriftKind,
    /// The place, as a JSON pointer; `*` matches every item of a list.
    pub path: String,
    /// A description. It has no value but a new word of an `enum`.
    pub said: String,
    /// True if the message is held because of it.
    pub is_held: bool,
}

impl SchemaDrift {
    /// Returns the form stored with a quarantined message.
    pub fn to_value(&self) -> Value {
        Value::map([
            ("kind", Value::from(self.kind.word())),
            ("path", Value::from(self.path.as_str())),
            ("said", Value::from(self.said.as_str())),
        ])
    }
}

/// The properties that a schema declares, to find undeclared ones.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Shape {
    /// Sorted by name; `None` if any name is allowed.
    known: Option<Vec<(String, Shape)>>,
    items: Option<Box<Shape>>,
}

/// The current place in a message. It is formatted as a pointer only when something is found.
struct MessagePath<'t> {
    above: Option<&'t MessagePath<'t>>,
    part: &'t str,
}

impl MessagePath<'_> {
    fn pointer(&self) -> String {
        format!("{}/{}", self.above.map_or_default(Self::pointer), self.part)
    }
}

impl Shape {
    /// Returns the shape of a schema. All of its parts must be understood.
    pub(super) fn from_schema(schema: &Schema) -> Self {
        let Some(rules) = schema.rules() else { return Self::default() };
        let known =
            rules.properties.iter().map(|(name, inner)| (name.clone(), Self::from_schema(inner))).collect();
        let items = Some(Self::from_schema(&rules.items)).filter(|items| *items != Self::default());
        let is_free = rules.properties.is_empty() || rules.rest.rules().is_some();
        Self { known: (!is_free).then_some(known), items: items.map(Box::new) }
    }

    /// Collects the undeclared properties of `value`, as pointers.
    fn find_undeclared(&self, value: &Value, at: Option<&MessagePath<'_>>, found: &mut Vec<String>) {
        if found.len() >= DRIFTS_MAX {
            return;
        }
        match value {
            Value::Map(map) => {
                let Some(known) = &self.known else { return };
                let mut known = known.iter().peekable();
                for (name, inner) in map.iter() {
                    if let Some(shape) = advance_to(&mut known, name) {
                        shape.find_undeclared(inner, Some(&MessagePath { above: at, part: name }), found);
                    } else {
                        let part = name.replace('~', "~0").replace('/', "~1");
                        found.push(MessagePath { above: at, part: &part }.pointer());
                    }
                }
            }
            Value::List(items) => {
                let Some(shape) = &self.items else { return };
                for item in items.iter() {
                    shape.find_undeclared(item, Some(&MessagePath { above: at, part: "*" }), found);
                }
            }
            _ => {}
        }
    }

    /// Returns the undeclared fields of a message.
    pub(super) fn find_new_fields(&self, body: &Value, policy: DriftPolicy) -> Vec<SchemaDrift> {
        let mut found = Vec::new();
        self.find_undeclared(body, None, &mut found);
        for path in &mut found {
            *path = clip_path(path);
        }
        found.sort_unstable();
        found.dedup();
        let drift = |path: String| SchemaDrift {
            kind: DriftKind::NewField,
            said: format!("{path} is not in the schema"),
            path,
            is_held: policy.holds(DriftKind::NewField, false),
        };
        found.into_iter().map(drift).collect()
    }
}

/// Skips the sorted properties before `name`, and takes the one with that name if it is next. Compares each name once.
fn advance_to<'s>(known: &mut Peekable<slice::Iter<'s, (String, Shape)>>, name: &str) -> Option<&'s Shape> {
    loop {
        match known.peek()?.0.as_str().cmp(name) {
            Ordering::Less => known.next(),
            Ordering::Equal => return known.next().map(|(_, shape)| shape),
            Ordering::Greater => return None,
        };
    }
}

/// Converts validation errors to drift, and adds those `new_fields` that no error reports.
pub(super) fn from_errors<'e>(
    errors: impl Iterator<Item = jsonschema::ValidationError<'e>>,
    mut new_fields: Vec<SchemaDrift>,
    policy: DriftPolicy,
) -> Vec<SchemaDrift> {
    let mut found: Vec<SchemaDrift> = Vec::new();
    for error in errors {
        let at = generalize_path(&error.instance_path().to_string());
        let (kind, paths) = match error.kind() {
            ValidationErrorKind::Required { property } => {
                (DriftKind::MissingField, vec![format!("{at}/{}", property.as_str().unwrap_or_default())])
            }
            ValidationErrorKind::AdditionalProperties { unexpected } => {
                (DriftKind::NewField, unexpected.iter().map(|name| format!("{at}/{name}")).collect())
            }
            ValidationErrorKind::Type { .. } => (DriftKind::TypeChange, vec![at]),
            ValidationErrorKind::Enum { .. } | ValidationErrorKind::Constant { .. } => {
                (DriftKind::NewValue, vec![at])
            }
            _ => (DriftKind::Other, vec![at]),
        };
        let is_held = policy.holds(kind, true);
        for path in paths.iter().map(|path| clip_path(path)) {
            new_fields.retain(|new| new.path != path);
            if found.len() < DRIFTS_MAX && !found.iter().any(|one| (one.kind, &one.path) == (kind, &path)) {
                found.push(SchemaDrift { kind, said: describe(kind, &path, &error), path, is_held });
            } else if is_held {
                found.iter_mut().filter(|one| one.kind == kind).for_each(|one| one.is_held = true);
            }
        }
    }
    found.extend(new_fields);
    suggest_renames(&mut found);
    found
}

fn describe(kind: DriftKind, path: &str, error: &jsonschema::ValidationError<'_>) -> String {
    let place = if path.is_empty() { "the body" } else { path };
    match (kind, error.kind()) {
        (DriftKind::MissingField, _) => format!("{place} is missing"),
        (DriftKind::NewField, _) => format!("{place} is not in the schema"),
        (DriftKind::NewValue, _) => match error.instance().as_str().filter(|value| is_word(value)) {
            Some(value) => format!("{place} has the value `{value}`, which the schema does not"),
            None => format!("{place} has a value that the schema does not"),
        },
        (DriftKind::TypeChange, ValidationErrorKind::Type { kind }) => {
            let wanted = match kind {
                TypeKind::Single(one) => one.to_string(),
                TypeKind::Multiple(all) => {
                    all.iter().map(|one| one.to_string()).collect::<Vec<_>>().join(" or ")
                }
            };
            format!("{place} is {} and should be {wanted}", type_name(error.instance()))
        }
        _ => format!("{place}: {}", error.masked()),
    }
}

/// Returns true for a value such as `on_hold` or `VOID`, and false for what may be a person's data, such as a name or a number.
fn is_word(value: &str) -> bool {
    let is_all = |is_letter: fn(&u8) -> bool| value.bytes().all(|byte| is_letter(&byte) || byte == b'_');
    value.len() <= 32 && (is_all(u8::is_ascii_lowercase) || is_all(u8::is_ascii_uppercase))
}

fn type_name(value: &serde_json::Value) -> &'static str {
    syncline_formats::schema::Type::of(value).word()
}

/// Suggests a rename if exactly one field is missing and one is new in the same object.
fn suggest_renames(found: &mut [SchemaDrift]) {
    let parent = |drift: &SchemaDrift| drift.path.rsplit_once('/').map(|(parent, _)| parent.to_owned());
    let of = |kind: DriftKind, at: &Option<String>, found: &[SchemaDrift]| {
        let mut those = found.iter().filter(|drift| drift.kind == kind && parent(drift) == *at);
        those.next().filter(|_| those.next().is_none()).map(|drift| drift.path.clone())
    };
    for index in 0..found.len() {
        let at = parent(&found[index]);
        if found[index].kind == DriftKind::MissingField
            && of(DriftKind::MissingField, &at, found).is_some()
            && let Some(new) = of(DriftKind::NewField, &at, found)
        {
            found[index].said = format!("{}; was it renamed to {new}?", found[index].said);
        }
    }
}

fn clip_path(path: &str) -> String {
    path.chars().take(PATH_MAX).collect()
}

/// Returns a pointer with `*` for every list index.
fn generalize_path(pointer: &str) -> String {
    let is_index = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
    pointer.split('/').map(|part| if is_index(part) { "*" } else { part }).collect::<Vec<_>>().join("/")
}

/// The record of one kind of drift at one place.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DriftRecord {
    /// The description of the latest occurrence.
    pub said: String,
    /// The number of messages with this drift.
    pub count: u64,
    /// The number of messages held because of it.
    pub held: u64,
    /// The time of the first occurrence.
    pub first: Timestamp,
    /// The time of the latest occurrence.
    pub last: Timestamp,
}

/// The source, type, kind and path of a drift.
pub type DriftKey = (String, String, DriftKind, String);

/// The drift recorded on this node since its start.
#[derive(Debug, Default)]
pub struct DriftLog {
    seen: Mutex<BTreeMap<DriftKey, DriftRecord>>,
    /// By source and type, the fields that the first message had beside those of its schema. They are no change.
    usual: Mutex<BTreeMap<String, BTreeMap<String, Vec<String>>>>,
}

impl DriftLog {
    /// Records the differences of a message from its schema, except the accepted fields that its sender has always sent.
    pub(super) fn record_message(
        &self,
        source: &str,
        event_type: &str,
        drifts: &[SchemaDrift],
        at: Timestamp,
    ) {
        let is_extra = |drift: &SchemaDrift| drift.kind == DriftKind::NewField && !drift.is_held;
        let mut usual = self.usual.lock();
        if usual.get(source).is_none_or(|types| !types.contains_key(event_type)) {
            // Beside a missing field, a new one may be its new name.
            let is_whole = drifts.iter().all(|drift| drift.kind != DriftKind::MissingField);
            let paths =
                drifts.iter().filter(|drift| is_whole && is_extra(drift)).map(|drift| drift.path.clone());
            usual.entry(source.to_owned()).or_default().insert(event_type.to_owned(), paths.collect());
        }
        let paths = &usual[source][event_type];
        let changes: Vec<_> =
            drifts.iter().filter(|drift| !is_extra(drift) || !paths.contains(&drift.path)).cloned().collect();
        drop(usual);
        self.record(source, event_type, &changes, at);
    }

    /// Records the drift of one message.
    pub(super) fn record(&self, source: &str, event_type: &str, drifts: &[SchemaDrift], at: Timestamp) {
        if drifts.is_empty() {
            return;
        }
        let mut seen = self.seen.lock();
        for drift in drifts {
            telemetry::count_drift(source, event_type, drift.kind.word(), drift.is_held);
            let full = seen.len() >= BOOK_MAX;
            let key = (source.to_owned(), event_type.to_owned(), drift.kind, drift.path.clone());
            let entry = match seen.entry(key) {
                Entry::Occupied(entry) => entry.into_mut(),
                Entry::Vacant(_) if full => continue,
                Entry::Vacant(entry) => {
                    entry.insert(DriftRecord { said: String::new(), count: 0, held: 0, first: at, last: at })
                }
            };
            entry.said.clone_from(&drift.said);
            entry.count += 1;
            entry.held += u64::from(drift.is_held);
            entry.last = at;
        }
    }

    /// Records the oddities of a message's text that was read all the same.
    pub(super) fn record_oddities(&self, source: &str, event_type: &str, oddities: &[Oddity], at: Timestamp) {
        let drift = |oddity: &Oddity| SchemaDrift {
            kind: DriftKind::Notation,
            path: clip_path(&oddity.path),
            said: oddity.describe(),
            is_held: false,
        };
        self.record(source, event_type, &oddities.iter().map(drift).collect::<Vec<_>>(), at);
    }

    /// Records a column or a file that a source does not read with the messages of a type.
    pub(super) fn record_unread(
        &self,
        (source, event_type): (&str, &str),
        path: &str,
        said: &str,
        at: Timestamp,
    ) {
        let drift = SchemaDrift {
            kind: DriftKind::Unread,
            path: clip_path(path),
            said: said.to_owned(),
            is_held: false,
        };
        self.record(source, event_type, &[drift], at);
    }

    /// Returns all records, in order.
    pub fn read(&self) -> Vec<(DriftKey, DriftRecord)> {
        let seen = self.seen.lock();
        seen.iter().map(|(key, seen)| (key.clone(), seen.clone())).collect()
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn shapes(depth: usize) -> BoxedStrategy<Shape> {
        if depth == 0 {
            return Just(Shape::default()).boxed();
        }
        let known = prop::collection::btree_map("[a-h]", shapes(depth - 1), 0..8);
        let known = prop::option::of(known.prop_map(|known| known.into_iter().collect()));
        let items = prop::option::of(shapes(depth - 1).prop_map(Box::new));
        (known, items).prop_map(|(known, items)| Shape { known, items }).boxed()
    }

    fn values(depth: usize) -> BoxedStrategy<Value> {
        if depth == 0 {
            return Just(Value::Null).boxed();
        }
        prop_oneof![
            prop::collection::btree_map("[a-i]", values(depth - 1), 0..4).prop_map(Value::map),
            prop::collection::vec(values(depth - 1), 0..3).prop_map(Value::from),
        ]
        .boxed()
    }

    /// Finds the same properties by searching for each name.
    fn search(shape: &Shape, value: &Value, at: &str, found: &mut Vec<String>) {
        for (name, inner) in value.as_map().into_iter().flatten() {
            let Some(known) = &shape.known else { continue };
            match known.iter().find(|(own, _)| own == name) {
                Some((_, shape)) => search(shape, inner, &format!("{at}/{name}"), found),
                None => found.push(format!("{at}/{name}")),
            }
        }
        for (item, shape) in value.as_list().into_iter().flatten().zip(std::iter::repeat(&shape.items)) {
            let Some(shape) = shape else { continue };
            search(shape, item, &format!("{at}/*"), found);
        }
    }

    proptest! {
        #[test]
        fn a_walk_beside_the_sorted_names_finds_every_stranger(shape in shapes(3), value in values(3)) {
            let (mut found, mut expected) = (Vec::new(), Vec::new());
            shape.find_undeclared(&value, None, &mut found);
            search(&shape, &value, "", &mut expected);
            expected.truncate(found.len().max(DRIFTS_MAX));
            prop_assert_eq!(found, expected);
        }
    }
}
