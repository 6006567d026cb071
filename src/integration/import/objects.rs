//! Writes the types of answers: `receives` of an operation, and the connector's `objects` for the named schemas.

use std::fmt::Write as _;

use syncline_model::document::{YamlKind, YamlNode};

use super::content::AnswerContent;
use super::schema::ApiSchemas;
use super::writer::{quote, to_name, write_scalar};

/// Maximum number of objects. In a large API, nearly every schema leads to all others.
const OBJECTS_MAX: usize = 30;

/// Maximum depth of objects and lists without a name.
const DEPTH_MAX: usize = 4;

/// Maximum number of words of an enum that are listed.
const WORDS_MAX: usize = 20;

/// Maximum length of the names of members that share a line.
const NAMES_MAX: usize = 100;

/// Collects the named schemas that answers lead to, the nearest first.
pub(super) struct ObjectWriter<'w, 'd> {
    schemas: &'w ApiSchemas<'d>,
    connector: &'w str,
    objects: Vec<(String, &'d YamlNode)>,
}

impl<'w, 'd> ObjectWriter<'w, 'd> {
    pub(super) fn new(schemas: &'w ApiSchemas<'d>, connector: &'w str) -> Self {
        Self { schemas, connector, objects: Vec::new() }
    }

    /// Writes the type of an answer; `None` if it would say nothing.
    pub(super) fn write_answer(
        &mut self,
        answer: &'d YamlNode,
        content: &AnswerContent<'d>,
    ) -> Option<String> {
        let kind = match (content.is_narrowed, content.member) {
            (true, Some(name)) => {
                format!("{{{}: {}}}", write_scalar(name), self.write_type(content.schema, 1))
            }
            (true, None) => self.write_type(content.schema, 0),
            (false, _) => self.write_type(answer, 0),
        };
        Some(kind).filter(|kind| !matches!(kind.as_str(), "any" | "map" | "list"))
    }

    /// Writes `objects:`, if there are any.
    pub(super) fn finish(mut self) -> String {
        let (mut text, mut done) = (String::new(), 0);
        while let Some((name, schema)) = self.objects.get(done).cloned() {
            let _ = writeln!(text, "  {name}:");
            let mut lines: Vec<(String, String)> = Vec::new();
            for (name, kind) in self.list_members(schema, 0) {
                let has_room = |names: &str| !names.starts_with('"') && names.len() + name.len() < NAMES_MAX;
                match lines
                    .iter_mut()
                    .find(|(names, own)| *own == kind && has_room(names) && !name.starts_with('"'))
                {
                    Some((names, _)) => names.extend([", ", &name]),
                    None => lines.push((name, kind)),
                }
            }
            text.extend(lines.iter().map(|(names, kind)| format!("    {names}: {kind}\n")));
            done += 1;
        }
        let head = "\n# What the system sends, by its description. `lint` warns of a member that is read and not listed.\nobjects:\n";
        if text.is_empty() { text } else { format!("{head}{text}") }
    }

    fn write_type(&mut self, written: &'d YamlNode, depth: usize) -> String {
        let schema = self.schemas.resolve(written);
        let is_null = |one: &&YamlNode| one.get("type").and_then(YamlNode::as_text) == Some("null");
        let list = |key: &str| schema.get(key).and_then(YamlNode::as_list).unwrap_or_default();
        let choices: Vec<_> = list("oneOf").iter().chain(list("anyOf")).filter(|one| !is_null(one)).collect();
        let has_own = schema.get("properties").is_some();
        match (&choices[..], list("allOf")) {
            _ if depth > DEPTH_MAX => return "any".to_owned(),
            ([only], []) if !has_own => return self.write_type(only, depth + 1),
            ([], [only]) if !has_own => return self.write_type(only, depth + 1),
            ([_, ..], _) => return "any".to_owned(),
            _ => {}
        }
        if !self.schemas.properties(schema).is_empty() {
            return self.write_object(written, depth);
        }
        if let Some(item) = self.schemas.find_items(schema) {
            return format!("[{}]", self.write_type(item, depth + 1));
        }
        let kinds =
            schema.get("type").map(|kind| kind.as_list().unwrap_or_else(|| std::slice::from_ref(kind)));
        let kinds: Vec<_> = kinds
            .into_iter()
            .flatten()
            .filter_map(YamlNode::as_text)
            .filter(|kind| *kind != "null")
            .collect();
        match kinds[..] {
            ["string"] => write_words(list("enum")).unwrap_or_else(|| "text".to_owned()),
            ["integer" | "number"] => "number".to_owned(),
            ["boolean"] => "bool".to_owned(),
            ["array"] => "list".to_owned(),
            ["object"] => "map".to_owned(),
            _ => "any".to_owned(),
        }
    }

    fn write_object(&mut self, written: &'d YamlNode, depth: usize) -> String {
        let schema = self.schemas.resolve(written);
        let Some(own) =
            written.get("$ref").and_then(YamlNode::as_text).and_then(|path| path.rsplit('/').next())
        else {
            let members = self.list_members(schema, depth + 1);
            let members: Vec<_> = members.iter().map(|(name, kind)| format!("{name}: {kind}")).collect();
            return format!("{{{}}}", members.join(", "));
        };
        if let Some((name, _)) = self.objects.iter().find(|(_, known)| std::ptr::eq(*known, schema)) {
            return name.clone();
        }
        if self.objects.len() >= OBJECTS_MAX {
            return "map".to_owned();
        }
        let mut name = format!("{}_{}", self.connector, to_name(own));
        while self.objects.iter().any(|(known, _)| *known == name) {
            name.push_str("_2");
        }
        self.objects.push((name.clone(), schema));
        name
    }

    /// Returns the keys and the types of an object's members.
    fn list_members(&mut self, schema: &'d YamlNode, depth: usize) -> Vec<(String, String)> {
        let mut is_open =
            schema.get("additionalProperties").is_some_and(|node| node.kind != YamlKind::Bool(false));
        let mut all = Vec::new();
        for one in self.schemas.properties(schema) {
            // These characters have a meaning in the key of a type.
            if one.name.contains([',', '?', '*']) || one.name.trim() != one.name || one.name.is_empty() {
                is_open = true;
            } else {
                all.push((write_scalar(one.name), self.write_type(one.schema, depth)));
            }
        }
        all.extend(is_open.then(|| (quote("*"), "any".to_owned())));
        all
    }
}

/// Writes an enum as `open | closed`, if it is a short list of words.
fn write_words(values: &[YamlNode]) -> Option<String> {
    let is_word = |word: &&str| {
        word.starts_with(|c: char| c.is_ascii_alphabetic())
            && word.chars().all(|c| c.is_ascii_alphanumeric() || "_-.".contains(c))
    };
    let words = values
        .iter()
        .filter(|value| value.kind != YamlKind::Null)
        .map(|value| value.as_text().filter(is_word));
    let words: Vec<&str> = words.collect::<Option<_>>()?;
    (2..=WORDS_MAX).contains(&words.len()).then(|| words.join(" | "))
}
