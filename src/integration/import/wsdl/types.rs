//! Converts the types of XML Schema to JSON schemas. The members of an object are in the order in which the elements must be sent.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use super::element::{XSD, XmlElement, strip_namespace};
use crate::import::schema::write_object;
use crate::import::writer::quote;

/// The maximum nesting of anonymous types and of references between groups.
const DEPTH_MAX: usize = 32;

/// The types and elements that all schemas of a service declare.
pub(super) struct XmlTypes<'d> {
    schemas: Vec<&'d XmlElement>,
    /// The types that were referred to, by name.
    used: RefCell<BTreeMap<String, Option<String>>>,
}

/// The element that a message consists of.
#[derive(Debug, Default)]
pub(super) struct RootElement {
    pub(super) name: String,
    pub(super) namespace: String,
    /// True if the elements in it are in its namespace too.
    pub(super) is_qualified: bool,
    /// Its content, as a JSON schema.
    pub(super) schema: String,
}

/// The members that a type gives an object.
#[derive(Default)]
struct ObjectMembers {
    /// Types that it extends.
    bases: Vec<String>,
    properties: Vec<(String, String)>,
    required: Vec<String>,
}

impl<'d> XmlTypes<'d> {
    pub(super) fn new(files: &'d [XmlElement]) -> Self {
        let schemas = files.iter().flat_map(XmlElement::schemas).collect();
        Self { schemas, used: RefCell::default() }
    }

    /// Returns the other namespaces whose elements need a name of their own in a call; empty if there are none.
    pub(super) fn describe_namespaces(&self, own: &str) -> String {
        let has_types =
            |schema: &&&XmlElement| schema.children.iter().any(|child| child.name == "complexType");
        let others = self.schemas.iter().filter(has_types);
        let others = others.filter(|schema| schema.get("elementFormDefault") == Some("qualified"));
        let names: BTreeSet<&str> =
            others.filter_map(|schema| schema.get("targetNamespace")).filter(|name| *name != own).collect();
        names.into_iter().collect::<Vec<_>>().join(", ")
    }

    /// Returns a declaration with the schema that has it.
    fn find(&self, kinds: &[&str], name: &str) -> Option<(&'d XmlElement, &'d XmlElement)> {
        let of_schema = |schema: &&'d XmlElement| {
            let schema = *schema;
            let mut all = schema.children.iter().filter(|child| kinds.contains(&&*child.name));
            Some((schema, all.find(|child| child.get("name") == Some(strip_namespace(name)))?))
        };
        self.schemas.iter().find_map(of_schema)
    }

    /// Returns the element with this name.
    pub(super) fn find_root(&self, name: &str) -> Option<RootElement> {
        let (schema, element) = self.find(&["element"], name)?;
        Some(RootElement {
            name: strip_namespace(name).to_owned(),
            namespace: schema.get("targetNamespace").unwrap_or_default().to_owned(),
            is_qualified: schema.get("elementFormDefault") == Some("qualified"),
            schema: self.write_element(element, 0),
        })
    }

    /// Makes an element of the parts of a message, as calls in the style `rpc` have it.
    pub(super) fn wrap_parts(&self, name: &str, namespace: &str, parts: &[&XmlElement]) -> RootElement {
        let mut members = ObjectMembers::default();
        for part in parts {
            let Some(part_name) = part.get("name") else { continue };
            members.required.push(part_name.to_owned());
            members.properties.push((part_name.to_owned(), self.write_element(part, 0)));
        }
        RootElement {
            name: name.to_owned(),
            namespace: namespace.to_owned(),
            is_qualified: false,
            schema: members.write(),
        }
    }

    /// Writes the schemas of all named types that were referred to, by name.
    pub(super) fn write_all(&self) -> String {
        loop {
            let next = self
                .used
                .borrow()
                .iter()
                .find(|(_, written)| written.is_none())
                .map(|(name, _)| name.clone());
            let Some(name) = next else { break };
            let found = self.find(&["complexType", "simpleType"], &name);
            let written = found.map_or_else(|| "{}".to_owned(), |(_, found)| self.write_type(found, 0));
            self.used.borrow_mut().insert(name, Some(written));
        }
        let used = self.used.borrow();
        write_object(used.iter().map(|(name, written)| (name.as_str(), written.clone().unwrap_or_default())))
    }

    /// Writes the schema of an element's content.
    fn write_element(&self, element: &'d XmlElement, depth: usize) -> String {
        if let Some(name) = element.get("type") {
            return self.refer_to(name);
        }
        let own = element.children.iter().find(|child| matches!(&*child.name, "complexType" | "simpleType"));
        own.filter(|_| depth < DEPTH_MAX)
            .map_or_else(|| "{}".to_owned(), |own| self.write_type(own, depth + 1))
    }

    fn refer_to(&self, name: &str) -> String {
        let is_declared = self.find(&["complexType", "simpleType"], name).is_some();
        if is_declared {
            self.used.borrow_mut().entry(strip_namespace(name).to_owned()).or_default();
            return format!(
                "{{\"$ref\": {}}}",
                quote(&format!("#/components/schemas/{}", strip_namespace(name)))
            );
        }
        let (kind, format) = match strip_namespace(name) {
            "boolean" => ("boolean", None),
            "decimal" | "double" | "float" => ("number", None),
            "date" => ("string", Some("date")),
            "dateTime" => ("string", Some("date-time")),
            "anyURI" => ("string", Some("uri")),
            "anyType" => return "{}".to_owned(),
            integer
                if integer.to_lowercase().ends_with("int") || integer.to_lowercase().ends_with("integer") =>
            {
                ("integer", None)
            }
            "long" | "short" | "byte" | "unsignedLong" | "unsignedShort" | "unsignedByte" => {
                ("integer", None)
            }
            _ => ("string", None),
        };
        let members = [("type", Some(kind)), ("format", format)];
        write_object(members.into_iter().filter_map(|(name, value)| Some((name, quote(value?)))))
    }

    fn write_type(&self, node: &'d XmlElement, depth: usize) -> String {
        if node.name == "complexType" {
            let mut members = ObjectMembers::default();
            self.add_members(node, depth, true, &mut members);
            return members.write();
        }
        let Some(restriction) = node.children_named(XSD, "restriction").next() else {
            return "{\"type\": \"string\"}".to_owned();
        };
        let codes: Vec<_> =
            restriction.children_named(XSD, "enumeration").filter_map(|one| one.get("value")).collect();
        if codes.is_empty() {
            return restriction.get("base").map_or_else(|| "{}".to_owned(), |base| self.refer_to(base));
        }
        let codes: Vec<_> = codes.into_iter().map(quote).collect();
        format!("{{\"type\": \"string\", \"enum\": [{}]}}", codes.join(", "))
    }

    /// Adds the elements and attributes of a part of a type to `members`. `is_needed` is false inside a choice or an optional group.
    fn add_members(&self, node: &'d XmlElement, depth: usize, is_needed: bool, members: &mut ObjectMembers) {
        if depth > DEPTH_MAX {
            return;
        }
        for child in &node.children {
            let is_needed = is_needed && child.get("minOccurs") != Some("0");
            match &*child.name {
                "element" => self.add_element(child, depth, is_needed, members),
                "attribute" => {
                    let Some(name) = child.get("name") else { continue };
                    if child.get("use") == Some("required") {
                        members.required.push(format!("@{name}"));
                    }
                    members.properties.push((format!("@{name}"), self.write_element(child, depth)));
                }
                "extension" => {
                    let base = child.get("base").unwrap_or_default();
                    if node.name == "simpleContent" {
                        members.required.push("#text".to_owned());
                        members.properties.push(("#text".to_owned(), self.refer_to(base)));
                    } else {
                        members.bases.push(self.refer_to(base));
                    }
                    self.add_members(child, depth + 1, is_needed, members);
                }
                "group" => {
                    if let Some((_, group)) = child.get("ref").and_then(|name| self.find(&["group"], name)) {
                        self.add_members(group, depth + 1, is_needed, members);
                    }
                }
                "choice" => self.add_members(child, depth + 1, false, members),
                "sequence" | "all" | "complexContent" | "simpleContent" | "restriction" => {
                    self.add_members(child, depth + 1, is_needed, members);
                }
                _ => {}
            }
        }
    }

    fn add_element(
        &self,
        element: &'d XmlElement,
        depth: usize,
        is_needed: bool,
        members: &mut ObjectMembers,
    ) {
        let declared = element.get("ref").and_then(|name| Some((name, self.find(&["element"], name)?.1)));
        let (name, declaration) =
            declared.unwrap_or_else(|| (element.get("name").unwrap_or_default(), element));
        let name = strip_namespace(name).to_owned();
        if name.is_empty() || members.properties.iter().any(|(known, _)| *known == name) {
            return;
        }
        let mut schema = self.write_element(declaration, depth);
        if element.get("maxOccurs").is_some_and(|max| !matches!(max, "0" | "1")) {
            schema = format!("{{\"type\": \"array\", \"items\": {schema}}}");
        }
        if is_needed {
            members.required.push(name.clone());
        }
        members.properties.push((name, schema));
    }
}

impl ObjectMembers {
    fn write(&self) -> String {
        let properties =
            write_object(self.properties.iter().map(|(name, schema)| (name.as_str(), schema.clone())));
        let required: Vec<_> = self.required.iter().map(|name| quote(name)).collect();
        let parts = [
            ("type", "\"object\"".to_owned()),
            ("allOf", format!("[{}]", self.bases.join(", "))),
            ("properties", properties),
            ("required", format!("[{}]", required.join(", "))),
        ];
        write_object(parts.into_iter().filter(|(_, written)| written != "[]"))
    }
}
