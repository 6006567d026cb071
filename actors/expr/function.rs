//! Checks an integration's functions and named expressions, each by itself, and reads the examples of functions.

use syncline_model::definitions::{DataType, NamedExpression, SignatureKind, SignatureType, TypedFunction};
use syncline_model::document::table::Tables;
use syncline_model::document::{Item, Place, Reader, Spanned};
use syncline_model::value::Value;

use crate::cel::lint_function;
use crate::reading::to_value;
use crate::{Expr, ExprError, ExprLint, Names, Scope};

/// Checks the functions and named expressions of `reader`; if a process's own lie over the shared ones, only its own.
pub fn check_definitions(reader: &Reader) {
    let all = reader.tables().definitions();
    let shared = all.underlying.as_deref();
    for (name, function) in &all.functions {
        if shared
            .and_then(|shared| shared.functions.get(name))
            .is_none_or(|other| other.written.place != function.written.place)
        {
            check_function(name, function, reader);
        }
    }
    for (name, named) in &all.expressions {
        if shared
            .and_then(|shared| shared.expressions.get(name))
            .is_none_or(|other| other.source != named.source)
        {
            check_named(named, reader);
        }
    }
}

/// Reports the mistakes of a function and of its examples, each at its own place. The examples are not run.
pub fn check_function(name: &str, function: &TypedFunction, reader: &Reader) {
    for lint in lint_function(name, function, reader.tables()) {
        note_lint(&lint, &lint.value, reader);
    }
    read_examples(function, reader);
}

/// Reports the mistakes of a named expression at its own place.
fn check_named(named: &NamedExpression, reader: &Reader) {
    let (source, names) = (&named.source, Names::new(named.parameters.iter().map(String::as_str)));
    match Expr::compile_with(&source.value, &names, reader.tables()) {
        Ok(expr) => expr.slips().iter().for_each(|lint| note_lint(source, lint, reader)),
        Err(error) => note_lint(source, &ExprLint { error, is_fatal: true }, reader),
    }
}

fn note_lint<T>(at: &Spanned<T>, lint: &ExprLint, reader: &Reader) {
    reader.note(lint.to_problem(&at.place, &at.path));
}

/// An example of a function, converted by the function's types.
#[derive(Debug)]
pub struct FunctionExample {
    /// Its position.
    pub place: Place,
    /// The result that it expects.
    pub expected: Value,
    arguments: Vec<Value>,
}

impl FunctionExample {
    /// Calls the function with the example's arguments.
    ///
    /// # Errors
    /// The reason why the function has no result for them.
    pub fn run(&self, name: &str, function: &TypedFunction, tables: &Tables) -> Result<Value, ExprError> {
        let (mut names, mut scope, mut written) = (Names::default(), Scope::new(), Vec::new());
        for ((name, parameter), value) in function.takes.iter().zip(&self.arguments) {
            (names, scope) = (names.and(name), scope.with(name, value));
            written.push(
                write_conversion(name, &parameter.kind)
                    .filter(|_| !value.is_null())
                    .unwrap_or_else(|| name.clone()),
            );
        }
        Expr::compile_with(&format!("{name}({})", written.join(", ")), &names, tables)?.eval(&scope)
    }
}

/// Returns the expression that makes a value of this type from data; `None` if the data is such a value.
fn write_conversion(name: &str, kind: &SignatureKind) -> Option<String> {
    match kind {
        SignatureKind::Data(_) => None,
        SignatureKind::Time => Some(format!("timestamp({name})")),
        SignatureKind::Duration => Some(format!("duration({name})")),
        SignatureKind::List(item) => Some(format!("{name}.map(one, {})", write_conversion("one", item)?)),
    }
}

/// Reads the examples of a function. Mistakes go to `reader`.
pub fn read_examples(function: &TypedFunction, reader: &Reader) -> Vec<FunctionExample> {
    let Spanned { value: written, path, .. } = &function.written;
    let Some(list) = written.get("examples").filter(|list| list.as_list().is_some()) else {
        return Vec::new();
    };
    let items = Item::at(list, format!("{path}.examples"), reader).list().unwrap_or_default();
    items.iter().filter_map(|item| read_example(function, item)).collect()
}

fn read_example(function: &TypedFunction, item: &Item<'_>) -> Option<FunctionExample> {
    let mut fields = item.fields()?;
    let mut arguments = Vec::new();
    for (name, parameter) in &function.takes {
        let is_left_out = parameter.is_optional && fields.optional(name).is_none();
        arguments.push(if is_left_out {
            Some(Value::Null)
        } else {
            fields.require(name).and_then(|item| read_typed(&item, parameter))
        });
    }
    let expected = fields.require("is").and_then(|item| read_typed(&item, &function.returns));
    fields.finish();
    Some(FunctionExample {
        place: item.place().clone(),
        expected: expected?,
        arguments: arguments.into_iter().collect::<Option<_>>()?,
    })
}

fn read_typed(item: &Item<'_>, wanted: &SignatureType) -> Option<Value> {
    if wanted.is_optional && item.is_null() { Some(Value::Null) } else { read_kind(item, &wanted.kind) }
}

fn read_kind(item: &Item<'_>, kind: &SignatureKind) -> Option<Value> {
    let (wanted, fix) = match kind {
        SignatureKind::Data(kind) => return read_data(item, kind),
        SignatureKind::List(kind) => return read_items(item, |item| read_kind(item, kind)),
        SignatureKind::Time => ("a time", "write it as 2026-12-31T10:00:00Z"),
        SignatureKind::Duration => ("a duration", "write it as 90m, 24h or 2d"),
    };
    let text = Value::from(item.text()?.value);
    let conversion = Expr::compile(&write_conversion("text", kind)?, &Names::new(["text"]));
    let found = conversion.and_then(|conversion| conversion.eval(&Scope::new().with("text", &text)));
    found.map_err(|_wrong| item.refuse(format!("{} is not {wanted}", item.node().describe()), fix)).ok()
}

fn read_items(item: &Item<'_>, read: impl Fn(&Item<'_>) -> Option<Value>) -> Option<Value> {
    let items: Vec<Option<Value>> = item.list()?.iter().map(read).collect();
    items.into_iter().collect::<Option<Vec<_>>>().map(Value::from)
}

/// Converts a value as [`DataType::fit`] does, but a shape may lack any member and keeps those that are null, and 0 is money.
fn read_data(item: &Item<'_>, kind: &DataType) -> Option<Value> {
    match kind {
        DataType::List(kind) => read_items(item, |item| read_data(item, kind)),
        DataType::Shape(shape) => {
            let (mut fields, mut members) = (item.fields()?, Vec::new());
            for (name, member) in shape.iter() {
                let Some(part) = fields.optional(name) else { continue };
                let value = if part.is_null() { Some(Value::Null) } else { read_data(&part, &member.kind) };
                members.push(value.map(|value| (name.clone(), value)));
            }
            fields.finish();
            members.into_iter().collect::<Option<Vec<_>>>().map(Value::map)
        }
        _ => {
            let Some(value) = to_value(item.node()) else {
                item.refuse("a number has too many digits", "write at most 28 digits, or put it in quotes");
                return None;
            };
            if matches!(kind, DataType::Money | DataType::Price) && value == Value::Int(0) {
                return Some(value);
            }
            kind.fit(&value)
                .map_err(|misfit| item.refuse(misfit.to_string(), "give it what its type describes"))
                .ok()
        }
    }
}
