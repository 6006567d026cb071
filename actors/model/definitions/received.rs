//! The declarations of other systems' documents: their objects, and the `receives` of connectors and sources. None of it refuses a value at run time.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::type_parser::{find_built_in, list_built_in};
use super::{ANY_KEY, DataType, ShapeMember, SharedDefinitions, WrittenType, is_identifier, suggest_among};
use crate::document::{Item, Spanned, YamlKind, YamlNode};
use crate::value::Value;

/// The key under which a file declares what a system sends.
pub const RECEIVES: &str = "receives";

/// Maximum number of named types within each other that a declared answer spells out.
const NESTED_MAX: usize = 6;

/// A place at which another system's data comes in.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum ReceivingPlace {
    Connector(String),
    Operation(String, String),
    Probe(String, String),
    Message(String, String),
}

/// The objects of other systems, and where they come in.
#[derive(Debug, Clone, Default)]
pub struct ReceivedTypes {
    /// The objects, by name. Each has the members of all files that declare it.
    pub objects: BTreeMap<String, WrittenType>,
    places: BTreeMap<ReceivingPlace, WrittenType>,
}

impl SharedDefinitions {
    /// Adds the entries of a file's `objects`. To all but `lint`, an object is a `map`.
    pub fn add_objects(&mut self, entries: &[(Spanned<String>, Item<'_>)]) {
        for (name, item) in entries {
            if !is_identifier(&name.value) || find_built_in(&name.value).is_some() {
                let fix = "use lower-case letters, digits and `_`, and no name of a built-in type";
                name.refuse(item.reader(), format!("`{}` is not a name for an object", name.value), fix);
            } else if item.entries().is_some() {
                let objects = &mut Arc::make_mut(&mut self.received).objects;
                let object = objects.entry(name.value.clone()).or_insert(WrittenType::Plain(DataType::Any));
                object.extend(WrittenType::from_object(item.node()));
                let map = YamlNode { place: item.place().clone(), kind: YamlKind::Text("map".to_owned()) };
                self.types.insert(name.value.clone(), DataType::Map);
                self.written_types.insert(name.value.clone(), Arc::new(map));
            }
        }
    }

    /// Reads each `receives` of a connector's or a source's file, and checks its objects. All types must have been read.
    pub fn read_received(&mut self, root: &Item<'_>) {
        for (_, object) in root.list_entries_of("objects") {
            self.check_object(&object, false);
        }
        let find_name = |key| root.node().get(key).and_then(YamlNode::as_text).map(str::to_owned);
        if let Some(source) = find_name("source") {
            for (name, message) in root.list_entries_of("messages") {
                self.add_place(Some(ReceivingPlace::Message(source.clone(), name.value)), &message, false);
            }
        }
        let Some(connector) = find_name("connector").or_else(|| find_name("extends")) else { return };
        self.add_place(Some(ReceivingPlace::Connector(connector.clone())), root, false);
        let mut steps = root.list_entries_of("checks");
        for (name, operation) in root.list_entries_of("operations") {
            if let Some(probe) = operation.find("probe") {
                self.add_place(
                    Some(ReceivingPlace::Probe(connector.clone(), name.value.clone())),
                    &probe,
                    true,
                );
            }
            self.add_place(Some(ReceivingPlace::Operation(connector.clone(), name.value)), &operation, true);
            steps.extend(operation.list_entries_of("steps"));
        }
        for (_, step) in steps {
            self.add_place(None, &step, true);
        }
    }

    fn add_place(&mut self, place: Option<ReceivingPlace>, holder: &Item<'_>, has_input: bool) {
        let Some(item) = holder.find(RECEIVES) else { return };
        self.check_object(&item, has_input);
        if let Some(place) = place {
            Arc::make_mut(&mut self.received).places.insert(place, WrittenType::from_object(item.node()));
        }
    }

    /// Reports the parts of an object or a `receives` that are no types.
    pub(super) fn check_object(&self, item: &Item<'_>, has_input: bool) {
        let parts = match &item.node().kind {
            YamlKind::Text(text) => return self.check_name(item, &WrittenType::from_text(text), has_input),
            YamlKind::List(items) if items.len() == 1 => item.list().unwrap_or_default(),
            YamlKind::Map(_) => item.entries().into_iter().flatten().map(|(_, part)| part).collect(),
            _ => {
                let fix = "write a type such as `text`, a list as `[text]`, words as `open | paid`, or members as `{name: text}`";
                return item.refuse(format!("expected a type, found {}", item.node().describe()), fix);
            }
        };
        for part in parts {
            self.check_object(&part, has_input);
        }
    }

    fn check_name(&self, item: &Item<'_>, kind: &WrittenType, has_input: bool) {
        let objects = &self.received.objects;
        match kind {
            WrittenType::Named(name) if !self.types.contains_key(name) => {
                let names = self.types.keys().map(String::as_str).chain(list_built_in());
                item.refuse(format!("there is no type or object `{name}`"), suggest_among(name, names));
            }
            WrittenType::Chosen { .. } if !has_input => {
                item.refuse("there is no `input` here", "write this in the `receives` of an operation");
            }
            WrittenType::Chosen { object, .. } if !objects.contains_key(object) => {
                let fix = suggest_among(object, objects.keys().map(String::as_str));
                item.refuse(format!("there is no object `{object}`"), fix);
            }
            _ => {}
        }
    }

    /// Returns the declared type of the body that answers a call with this input, or its probe. It includes what the connector declares
    /// for all answers. Every member is optional, and the body may have others.
    pub fn find_answer_type(
        &self,
        connector: &str,
        operation: &str,
        is_probe: bool,
        input: &Value,
    ) -> Option<DataType> {
        let place = if is_probe { ReceivingPlace::Probe } else { ReceivingPlace::Operation };
        let own = self.received.places.get(&place(connector.to_owned(), operation.to_owned()))?;
        let mut kind = self.spell_out(own, input, &mut Vec::new());
        if let Some(shared) = self.received.places.get(&ReceivingPlace::Connector(connector.to_owned())) {
            kind.allow_members_of(&self.spell_out(shared, input, &mut Vec::new()));
        }
        Some(kind)
    }

    /// Returns the declared type of the body of a source's message, like [`Self::find_answer_type`].
    pub fn find_message_type(&self, source: &str, message: &str) -> Option<DataType> {
        let own =
            self.received.places.get(&ReceivingPlace::Message(source.to_owned(), message.to_owned()))?;
        Some(self.spell_out(own, &Value::Null, &mut Vec::new()))
    }

    /// Resolves the names in a type. `open` has the objects around it: one that lies within itself is a `map` there.
    fn spell_out<'s>(&'s self, kind: &'s WrittenType, input: &Value, open: &mut Vec<&'s str>) -> DataType {
        match kind {
            WrittenType::Plain(plain) => plain.clone(),
            WrittenType::Words(_) => DataType::Text,
            WrittenType::List(item) => DataType::List(Arc::new(self.spell_out(item, input, open))),
            WrittenType::Members(members) if members.contains_key(ANY_KEY) => DataType::Map,
            WrittenType::Members(members) => {
                let members = members.iter().map(|(name, member)| {
                    (
                        name.clone(),
                        ShapeMember { kind: self.spell_out(member, input, open), is_optional: true },
                    )
                });
                DataType::Shape(Arc::new(members.collect()))
            }
            WrittenType::Named(name) => match self.received.objects.get(name) {
                Some(object) if open.len() < NESTED_MAX && !open.contains(&name.as_str()) => {
                    open.push(name);
                    let found = self.spell_out(object, input, open);
                    open.pop();
                    found
                }
                _ => self.types.get(name).cloned().unwrap_or_default(),
            },
            WrittenType::Chosen { object, by } => {
                let member = match (self.received.objects.get(object), input.get(by).and_then(Value::as_text))
                {
                    (Some(WrittenType::Members(members)), Some(name)) => members.get(name),
                    _ => None,
                };
                member.map_or(DataType::Any, |member| self.spell_out(member, input, open))
            }
        }
    }
}
