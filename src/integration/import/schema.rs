//! Schemas of a description: references, the properties of an object, and examples.

use syncline_model::document::{YamlKind, YamlNode};

/// Maximum number of references followed one after another; a description may have circles.
const STEPS_MAX: usize = 32;

/// The maximum depth of an example.
const DEPTH_MAX: usize = 5;

/// Reads the schemas of a description.
#[derive(Debug)]
pub(super) struct ApiSchemas<'d> {
    /// The whole description.
    pub(super) root: &'d YamlNode,
}

/// A property of an object.
#[derive(Debug, Clone, Copy)]
pub(super) struct Property<'d> {
    pub(super) name: &'d str,
    pub(super) schema: &'d YamlNode,
    pub(super) is_required: bool,
}

impl<'d> ApiSchemas<'d> {
    pub(super) fn new(root: &'d YamlNode) -> Self {
        Self { root }
    }

    /// Follows references within the document. A reference to another file is returned as it is.
    pub(super) fn resolve(&self, node: &'d YamlNode) -> &'d YamlNode {
        let mut node = node;
        for _ in 0..STEPS_MAX {
            let Some(path) =
                node.get("$ref").and_then(YamlNode::as_text).and_then(|text| text.strip_prefix("#/"))
            else {
                return node;
            };
            let unescape = |part: &str| part.replace("~1", "/").replace("~0", "~");
            let found = path.split('/').try_fold(self.root, |node, part| node.get(&unescape(part)));
            let Some(found) = found else { return node };
            node = found;
        }
        node
    }

    /// Returns the properties of an object, also of one that is made of several (`allOf`), and those of the first alternative that is
    /// no list (`oneOf`, `anyOf`). Empty if it is no object.
    pub(super) fn properties(&self, schema: &'d YamlNode) -> Vec<Property<'d>> {
        let mut all = Vec::new();
        self.add_properties(schema, 0, &mut all);
        all
    }

    fn add_properties(&self, schema: &'d YamlNode, depth: usize, all: &mut Vec<Property<'d>>) {
        let schema = self.resolve(schema);
        if depth > DEPTH_MAX {
            return;
        }
        let list = |key: &str| schema.get(key).and_then(YamlNode::as_list).unwrap_or_default();
        for part in list("allOf") {
            self.add_properties(part, depth + 1, all);
        }
        let choose = |key| list(key).iter().find(|one| self.find_items(one).is_none());
        for part in [choose("oneOf"), choose("anyOf")].into_iter().flatten() {
            self.add_properties(part, depth + 1, all);
        }
        let required: Vec<&str> = list("required").iter().filter_map(YamlNode::as_text).collect();
        for (key, schema) in schema.get("properties").and_then(YamlNode::as_map).unwrap_or_default() {
            let is_required = required.contains(&key.text.as_str());
            match all.iter_mut().find(|known| known.name == key.text) {
                Some(known) => {
                    *known = Property { schema, is_required: known.is_required || is_required, ..*known }
                }
                None => all.push(Property { name: &key.text, schema, is_required }),
            }
        }
        // A part may require what another one describes.
        for property in all.iter_mut() {
            property.is_required |= required.contains(&property.name);
        }
    }

    /// Returns true if the schema allows an object or a list.
    pub(super) fn is_one_or_many(&self, schema: &'d YamlNode) -> bool {
        let choices =
            ["oneOf", "anyOf"].into_iter().filter_map(|key| self.resolve(schema).get(key)?.as_list());
        choices.flatten().any(|one| self.find_items(one).is_some()) && !self.properties(schema).is_empty()
    }

    /// Returns the schema of the items, if this is a list.
    pub(super) fn find_items(&self, schema: &'d YamlNode) -> Option<&'d YamlNode> {
        self.resolve(schema).get("items")
    }

    /// Returns true if the schema, or its first alternative, is a list of values without members.
    pub(super) fn is_plain_list(&self, schema: &'d YamlNode) -> bool {
        let schema = self.resolve(schema);
        let first = ["oneOf", "anyOf"].into_iter().find_map(|key| schema.get(key)?.as_list()?.first());
        let items = self.resolve(first.unwrap_or(schema)).get("items");
        items.is_some_and(|items| self.properties(items).is_empty())
    }

    /// Returns true if a member of the schema, or one up to `depth` levels below it, is named like a secret.
    pub(super) fn has_secret(&self, schema: &'d YamlNode, depth: usize) -> bool {
        self.properties(schema).iter().any(|one| {
            let name = one.name.to_lowercase();
            name.ends_with("password")
                || name.ends_with("secret")
                || (depth > 0 && self.has_secret(one.schema, depth - 1))
        })
    }

    /// Returns true if the schema says so, e.g. `readOnly`.
    pub(super) fn has_flag(&self, schema: &'d YamlNode, word: &str) -> bool {
        self.resolve(schema).get(word).is_some_and(|node| node.kind == YamlKind::Bool(true))
    }

    /// Returns an example of a value, as JSON: the one that the description gives, or one that fits the type.
    pub(super) fn write_example(&self, schema: &'d YamlNode) -> String {
        self.write_example_at(schema, 0)
    }

    fn write_example_at(&self, schema: &'d YamlNode, depth: usize) -> String {
        let schema = self.resolve(schema);
        let first = |key: &str| schema.get(key).and_then(YamlNode::as_list).and_then(<[YamlNode]>::first);
        let given = schema.get("example").or_else(|| first("examples")).or_else(|| schema.get("const"));
        let given = given.or_else(|| schema.get("default")).or_else(|| first("enum"));
        if let Some(given) = given.filter(|node| node.kind != YamlKind::Null) {
            return given.to_json();
        }
        let properties = self.properties(schema);
        if !properties.is_empty() {
            let wanted =
                properties.iter().filter(|one| one.is_required && !self.has_flag(one.schema, "readOnly"));
            let members = wanted.filter(|_| depth < DEPTH_MAX).map(|one| (one.name, one.schema));
            return write_object(
                members.map(|(name, schema)| (name, self.write_example_at(schema, depth + 1))),
            );
        }
        let text = |key: &str| schema.get(key).and_then(YamlNode::as_text);
        let kind = text("type").or_else(|| first("type")?.as_text());
        match (kind, text("format")) {
            (Some("integer" | "number"), _) => read_bound(schema, "minimum").unwrap_or(1).max(1).to_string(),
            (Some("boolean"), _) => "true".to_owned(),
            (Some("array"), _) => match schema.get("items").filter(|_| depth < DEPTH_MAX) {
                Some(items) => format!("[{}]", self.write_example_at(items, depth + 1)),
                None => "[]".to_owned(),
            },
            (Some("object"), _) => "{}".to_owned(),
            (_, Some("date")) => "\"2026-01-31\"".to_owned(),
            (_, Some("date-time")) => "\"2026-01-31T10:00:00Z\"".to_owned(),
            (_, Some("email")) => "\"ann@example.com\"".to_owned(),
            (_, Some("uuid")) => "\"0b8f2c1e-6d1a-4c8e-9f57-2f4f3d1f7a10\"".to_owned(),
            (_, Some("uri" | "url")) => "\"https://example.com\"".to_owned(),
            _ => match (read_bound(schema, "minLength").unwrap_or(0), read_bound(schema, "maxLength")) {
                // Nearly always a currency or a country.
                (3, Some(3)) => "\"EUR\"".to_owned(),
                (2, Some(2)) => "\"DE\"".to_owned(),
                (min, max) => {
                    let length = min.clamp(4, 100).min(max.unwrap_or(usize::MAX));
                    format!("\"{}\"", "text".chars().cycle().take(length).collect::<String>())
                }
            },
        }
    }
}

/// Returns a schema's limit, such as `maxLength`, if it is a whole number that is not negative.
pub(super) fn read_bound(schema: &YamlNode, name: &str) -> Option<usize> {
    schema.get(name)?.to_plain_text()?.parse().ok()
}

/// Writes a JSON object whose values are JSON already.
pub(super) fn write_object<'n>(members: impl Iterator<Item = (&'n str, String)>) -> String {
    let members: Vec<_> =
        members.map(|(name, value)| format!("{}: {value}", super::writer::quote(name))).collect();
    format!("{{{}}}", members.join(", "))
}
