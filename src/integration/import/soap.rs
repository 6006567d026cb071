//! Writes the SOAP-specific parts of an operation: the action, the body's root element, and the order of its elements.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use syncline_model::document::{YamlKind, YamlNode};

use super::schema::ApiSchemas;
use super::writer::{quote, write_comment, write_member, write_name, write_scalar};

/// The settings of a SOAP call, from `x-soap` of an operation.
pub(super) struct SoapCall<'d> {
    node: &'d YamlNode,
}

/// Writes a text as an expression.
fn write_literal(text: &str) -> String {
    quote(&format!("'{}'", text.replace('\\', "\\\\").replace('\'', "\\'")))
}

impl<'d> SoapCall<'d> {
    /// Returns how to call an operation; `None` if it is not one of a SOAP service.
    pub(super) fn read(operation: &'d YamlNode) -> Option<Self> {
        operation.get("x-soap").map(|node| Self { node })
    }

    fn text(&self, key: &str) -> &'d str {
        self.node.get(key).and_then(YamlNode::as_text).unwrap_or_default()
    }

    fn is_true(&self, key: &str) -> bool {
        self.node.get(key).is_some_and(|node| node.kind == YamlKind::Bool(true))
    }

    /// Returns the expression for the content of the answer.
    pub(super) fn write_answer_path(&self) -> String {
        write_member("body", self.text("answer"))
    }

    /// Writes the action, the format and the body. SOAP 1.2 needs no action.
    pub(super) fn write_request(
        &self,
        text: &mut String,
        body: &'d YamlNode,
        answer: Option<&'d YamlNode>,
        schemas: &ApiSchemas<'d>,
    ) {
        if self.is_true("header") {
            let why = "The service wants a header too: write `body: {Header: {…}, Body: {…}}`.";
            text.push_str(&write_comment("    ", why));
        }
        let others = self.text("hint");
        if !others.is_empty() {
            let why = format!(
                "Elements of types in {others} need that namespace: give it a prefix with `@xmlns:x`, and write `x:name`."
            );
            text.push_str(&write_comment("    ", &why));
        }
        let version = self.text("version");
        if version == "1.1" {
            let action = write_literal(&format!("\"{}\"", self.text("action")));
            let _ = writeln!(text, "    headers: {{SOAPAction: {action}}}");
        }
        let mut format = String::from("kind: soap");
        if version != "1.1" {
            let _ = write!(format, ", version: {}", quote(version));
        }
        let (mut orders, mut lists) = (BTreeMap::new(), BTreeSet::new());
        add_element_orders(body, schemas, &mut orders);
        if let Some(answer) = answer {
            add_lists(answer, schemas, &mut lists, &mut BTreeSet::new());
        }
        if !lists.is_empty() {
            let names: Vec<_> = lists.into_iter().map(write_scalar).collect();
            let _ = write!(format, ", lists: [{}]", names.join(", "));
        }
        if !orders.is_empty() {
            let write = |(name, members): (&str, Vec<String>)| {
                format!("{}: [{}]", write_scalar(name), members.join(", "))
            };
            let orders: Vec<_> = orders.into_iter().map(write).collect();
            let _ = write!(format, ", order: {{{}}}", orders.join(", "));
        }
        let _ = writeln!(text, "    format: {{{format}}}");
        let (name, namespace) = (self.text("element"), self.text("namespace"));
        let is_qualified = self.is_true("qualified");
        let (element, declaration) = match (namespace, is_qualified) {
            ("", _) => (write_scalar(name), None),
            (_, true) => (write_scalar(name), Some("@xmlns")),
            // Only the element itself is in the namespace, not what it holds.
            (_, false) => (quote(&format!("m:{name}")), Some("@xmlns:m")),
        };
        let _ = writeln!(text, "    body:\n      {element}:");
        if let Some(declaration) = declaration {
            let _ = writeln!(text, "        {}: {}", quote(declaration), write_literal(namespace));
        }
        let members = schemas.properties(body);
        for one in &members {
            let name = write_name(one.name, one.is_required);
            let value = write_member("input", one.name);
            let value = if value.contains('\'') { quote(&value) } else { value };
            let _ = writeln!(text, "        {name}: {value}");
        }
        if members.is_empty() && declaration.is_none() {
            text.push_str("        \"#text\": \"''\"\n");
        }
    }
}

/// Adds the order of the elements in each element below a schema. The members of the schema itself are written in order.
fn add_element_orders<'d>(
    schema: &'d YamlNode,
    schemas: &ApiSchemas<'d>,
    orders: &mut BTreeMap<&'d str, Vec<String>>,
) {
    for property in schemas.properties(schema) {
        let own = schemas.resolve(property.schema);
        let own = own.get("items").unwrap_or(own);
        let members = schemas.properties(own);
        let names: Vec<_> = members
            .iter()
            .map(|one| one.name)
            .filter(|name| !name.starts_with(['@', '#']))
            .map(write_scalar)
            .collect();
        if names.len() > 1 && !orders.contains_key(property.name) {
            orders.insert(property.name, names);
            add_element_orders(own, schemas, orders);
        }
    }
}

/// Adds the names of elements that may come several times.
fn add_lists<'d>(
    schema: &'d YamlNode,
    schemas: &ApiSchemas<'d>,
    lists: &mut BTreeSet<&'d str>,
    seen: &mut BTreeSet<&'d str>,
) {
    for property in schemas.properties(schema) {
        let own = schemas.resolve(property.schema);
        if own.get("items").is_some() {
            lists.insert(property.name);
        }
        if seen.insert(property.name) {
            add_lists(own.get("items").unwrap_or(own), schemas, lists, seen);
        }
    }
}
