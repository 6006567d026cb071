//! Functions: expressions with typed parameters, a typed result, named steps and examples. They are read here, and compiled into their callers.

use std::sync::Arc;

use super::{DataType, SharedDefinitions, is_identifier, refuse_twice};
use crate::document::{Fields, Item, Spanned, YamlKind, YamlNode};
use crate::value::Value;

/// Maximum number of parameters and steps of a function. Each uses some stack.
const VARIABLES_MAX: usize = 64;

/// Words that an expression or an example would not read as a variable.
const RESERVED: [&str; 6] = ["true", "false", "null", "in", "is", "cel"];

/// A function of a file in `functions/`.
#[derive(Debug, Clone)]
pub struct TypedFunction {
    /// Its parameters, in order.
    pub takes: Vec<(String, SignatureType)>,
    /// The type of its result.
    pub returns: SignatureType,
    /// The steps of `let`, in order.
    pub steps: Vec<(String, Spanned<FunctionBody>)>,
    /// Its result.
    pub body: Spanned<FunctionBody>,
    /// False if it is no part of a process's version, so that a change applies to running entities.
    pub is_versioned: bool,
    /// Its definition as written, with the examples, at the position of its name.
    pub written: Spanned<YamlNode>,
}

/// The type of a parameter or result.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SignatureType {
    /// The type of its value.
    pub kind: SignatureKind,
    /// True if it may be null instead.
    pub is_optional: bool,
}

/// A type of data, or one that only expressions know.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SignatureKind {
    /// A type that a field can have too.
    Data(DataType),
    /// A point in time.
    Time,
    /// The time between two points.
    Duration,
    /// A list of such values.
    List(Box<SignatureKind>),
}

/// The result of a function, or one of its steps.
#[derive(Debug, Clone)]
pub enum FunctionBody {
    /// The text of an expression.
    Expression(String),
    /// A boolean or null.
    Constant(Value),
    /// A list of such values.
    List(Vec<Spanned<FunctionBody>>),
    /// A map of such values, with true for those that are left out if they are absent or null.
    Map(Vec<(Spanned<String>, bool, Spanned<FunctionBody>)>),
    /// A stand-in for a part whose mistake was reported, so that callers add no further ones.
    Unreadable,
}

impl SharedDefinitions {
    /// Adds the functions of a file in `functions/`. Types and named expressions must have been read.
    pub fn read_functions(&mut self, root: &Item<'_>) {
        let Some(mut top) = root.fields() else { return };
        for (name, item) in top.entries("functions").unwrap_or_default() {
            let Some(function) = self.parse_function(&name, &item) else { continue };
            let first = self.functions.insert(name.value.clone(), function);
            let first = first.as_ref().map(|first| &first.written.place);
            if let Some(first) = first.or_else(|| Some(&self.expressions.get(&name.value)?.source.place)) {
                refuse_twice(&item, &format!("function `{}`", name.value), first);
            }
        }
        top.finish();
    }

    pub(super) fn parse_function(
        &self,
        name: &Spanned<String>,
        item: &Item<'_>,
    ) -> Option<Arc<TypedFunction>> {
        if !is_identifier(&name.value) {
            let fix = "use lower-case letters, digits and `_`; the parameters go into `takes`";
            name.refuse(item.reader(), format!("`{}` is not a name for a function", name.value), fix);
            return None;
        }
        let mut fields = item.fields()?;
        let (mut takes, mut steps, mut taken) = (Vec::new(), Vec::new(), Vec::new());
        for (key, item) in fields.optional_entries("takes") {
            let (key, is_optional) = split_optional(key);
            claim_variable(&key, &item, &mut taken);
            takes.push((key.value, SignatureType { kind: self.parse_signature(&item), is_optional }));
        }
        let returns = self.parse_returns(&mut fields);
        for (key, item) in fields.optional_entries("let") {
            claim_variable(&key, &item, &mut taken);
            steps.push((key.value, parse_body(&item)));
        }
        let body = fields.require("is");
        let body = body.map_or_else(|| item.with_span(FunctionBody::Unreadable), |body| parse_body(&body));
        fields.optional_list("examples");
        let is_versioned = fields.boolean("versioned", true);
        fields.finish();
        if taken.len() > VARIABLES_MAX {
            let message = format!("the function has more than {VARIABLES_MAX} parameters and steps");
            item.refuse(message, "split it into several functions");
            return None;
        }
        let written = name.clone().map(|_| item.node().clone());
        Some(Arc::new(TypedFunction { takes, returns, steps, body, is_versioned, written }))
    }

    fn parse_returns(&self, fields: &mut Fields<'_>) -> SignatureType {
        let optional = fields.optional("returns?");
        let is_optional = optional.is_some();
        if is_optional && let Some(second) = fields.optional("returns") {
            second.refuse("the function has both `returns` and `returns?`", "delete one of them");
        }
        let item = optional.or_else(|| fields.require("returns"));
        let kind = item.map_or(SignatureKind::Data(DataType::Any), |item| self.parse_signature(&item));
        SignatureType { kind, is_optional }
    }

    fn parse_signature(&self, item: &Item<'_>) -> SignatureKind {
        if let Some([inner]) = item.node().as_list() {
            let inner = Item::at(inner, format!("{}[0]", item.path()), item.reader());
            return SignatureKind::List(Box::new(self.parse_signature(&inner)));
        }
        // An integration may have types of these names.
        match item.node().as_text().filter(|name| !self.types.contains_key(*name)) {
            Some("time") => SignatureKind::Time,
            Some("duration") => SignatureKind::Duration,
            _ => SignatureKind::Data(self.parse_type(item)),
        }
    }
}

/// Returns a key without its `?`, and true if it had one.
fn split_optional(mut key: Spanned<String>) -> (Spanned<String>, bool) {
    let is_optional = key.value.ends_with('?');
    if is_optional {
        key.value.pop();
    }
    (key, is_optional)
}

/// Adds the name of a parameter or step to `taken`, and reports one that cannot be used.
fn claim_variable(key: &Spanned<String>, item: &Item<'_>, taken: &mut Vec<String>) {
    let name = &key.value;
    if !is_identifier(name) || RESERVED.contains(&name.as_str()) {
        let fix = format!("use lower-case letters, digits and `_`, and none of: {}", RESERVED.join(", "));
        key.refuse(item.reader(), format!("`{name}` is not a name for a parameter or step"), fix);
    } else if taken.contains(name) {
        key.refuse(item.reader(), format!("`{name}` is a parameter already"), "give it another name");
    }
    taken.push(name.clone());
}

fn parse_body(item: &Item<'_>) -> Spanned<FunctionBody> {
    item.with_span(match &item.node().kind {
        YamlKind::Text(_) => {
            item.text().map_or(FunctionBody::Unreadable, |text| FunctionBody::Expression(text.value))
        }
        YamlKind::Null => FunctionBody::Constant(Value::Null),
        YamlKind::Bool(value) => FunctionBody::Constant(Value::Bool(*value)),
        YamlKind::Number(text) => FunctionBody::Expression(text.clone()),
        YamlKind::List(_) => FunctionBody::List(item.list().iter().flatten().map(parse_body).collect()),
        YamlKind::Map(_) => {
            let mut entries = Vec::new();
            for (key, part) in item.entries().unwrap_or_default() {
                let (key, is_optional) = split_optional(key);
                if key.value.ends_with('?') {
                    key.refuse(item.reader(), "a key in a function has at most one `?`", "delete the other");
                } else if is_optional && item.node().get(&key.value).is_some() {
                    let message = format!("`{}` is both required and optional", key.value);
                    key.refuse(item.reader(), message, "delete one of them");
                }
                entries.push((key, is_optional, parse_body(&part)));
            }
            FunctionBody::Map(entries)
        }
    })
}
