//! Evaluates a person's expression, and each of its parts, on the variables of a stored message.

use std::sync::Arc;

use syncline_expr::{Expr, ExprError, Names, Scope};
use syncline_model::budget::Budget;
use syncline_model::definitions::strip_package;
use syncline_model::document::table::Tables;
use syncline_model::entity::State;
use syncline_model::envelope::Envelope;
use syncline_model::value::Value;
use syncline_model::value::mask::Redactor;

use crate::decide::collect_variables;
use crate::process::Process;

mod parts;
mod place;

pub use place::{FailedExpression, find_failed};

/// Maximum number of parts that are shown of one expression.
const PARTS_MAX: usize = 40;

/// Everything that an expression can read.
#[derive(Debug, Clone, Default)]
pub struct EvalContext {
    /// The variables. A later one hides an earlier one of its name.
    pub variables: Vec<(String, Value)>,
    /// The tables, functions and settings.
    pub tables: Tables,
    /// Expressions of the same file. If several packages have a function of one name, the one that these call is meant.
    pub neighbours: Arc<str>,
    /// The record's state at the moment that the variables show; empty without a record.
    pub status: Arc<str>,
}

/// An expression with its value, or the reason why it has none.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PartValue {
    /// Its text.
    pub text: String,
    /// The result.
    pub value: Result<Value, String>,
}

impl EvalContext {
    /// Returns the context of a process for `envelope` in `state`. With `follows`, it is that of the moment at which an expression fails
    /// on the message, if one does.
    pub fn of_message(process: &Process, state: &State, envelope: &Envelope, follows: bool) -> Self {
        let (variables, status) = collect_variables(process, state, envelope, follows);
        Self { variables, tables: process.tables.clone(), neighbours: process.text.clone(), status }
    }

    /// Masks the variables. A result that is masked only afterwards could be spelt out letter by letter. `message` names the type of `data`.
    pub fn hide(&mut self, hide: &Redactor<'_>, message: &str) {
        for (name, value) in &mut self.variables {
            *value = if name == "data" { hide.redact_data(message, value) } else { hide.redact_value(value) };
        }
    }

    /// Adds the items of the loops around an expression as variables: the first ones on which it fails, or else the first ones.
    pub fn enter_loops(&mut self, failed: &FailedExpression) {
        let Some(((name, list), inner)) = failed.loops.split_first() else { return };
        let list = self.compile(list).ok().and_then(|list| self.run(&list).ok()).unwrap_or_default();
        let inner = FailedExpression { loops: inner.to_vec(), ..failed.clone() };
        let (outer, mut first, mut expr) = (self.variables.len(), None, None);
        Budget::MESSAGE.enforce(|| {
            for item in list.as_list().unwrap_or_default() {
                self.variables.push((name.clone(), item.clone()));
                self.enter_loops(&inner);
                expr = expr.take().or_else(|| self.compile(&failed.text).ok());
                // Compiling an inner list costs as much as thousands of steps.
                let has_steps =
                    syncline_model::budget::take_steps(if inner.loops.is_empty() { 1 } else { 5_000 });
                if has_steps && expr.as_ref().is_some_and(|expr| self.run(expr).is_err()) {
                    return;
                }
                let own = self.variables.split_off(outer);
                first.get_or_insert(own);
                if !has_steps {
                    break;
                }
            }
            self.variables.extend(first.take().unwrap_or_default());
        });
    }

    /// Evaluates an expression.
    ///
    /// # Errors
    /// It cannot be compiled. The text ends with the fix, if one is known.
    pub fn evaluate(&self, text: &str) -> Result<PartValue, String> {
        let expr = self.compile(text)?;
        Ok(PartValue { text: text.trim().to_owned(), value: self.run(&expr) })
    }

    /// Evaluates the parts of an expression, each by itself and the inner ones first, all within the budget of one message. Constants are
    /// left out, and so are the parts that need the variable of a loop.
    pub fn evaluate_parts(&self, text: &str) -> Vec<PartValue> {
        let compiled =
            parts::list_parts(text).into_iter().filter_map(|part| Some((part, self.compile(part).ok()?)));
        let varying = compiled.filter(|(part, expr)| !expr.references().is_empty() || part.ends_with(')'));
        let values = varying.map(|(part, expr)| PartValue { text: part.to_owned(), value: self.run(&expr) });
        Budget::MESSAGE.enforce(|| values.take(PARTS_MAX).collect())
    }

    fn compile(&self, text: &str) -> Result<Expr, String> {
        let names = Names::new(self.variables.iter().map(|(name, _)| name.as_str()));
        let text = parts::replace_calls(text, |name| self.find_private(name))?;
        Expr::compile_with(&text, &names, &self.tables).map_err(|error| {
            error.hint().map_or_else(|| error.to_string(), |hint| format!("{error}; {hint}"))
        })
    }

    fn run(&self, expr: &Expr) -> Result<Value, String> {
        let scope = self.variables.iter().fold(Scope::new(), |scope, (name, value)| scope.with(name, value));
        let describe = |error: ExprError| {
            let whole = error.to_string();
            whole.strip_prefix(&format!("`{}`: ", expr.source())).unwrap_or(&whole).to_owned()
        };
        expr.eval(&scope).map_err(describe)
    }

    /// Returns the private name of a package's function or setting, unless the integration itself has one of this name.
    fn find_private(&self, name: &str) -> Result<Option<&str>, String> {
        let all = self.tables.definitions();
        let known = all.functions.keys().chain(all.expressions.keys());
        let mut found: Vec<&str> =
            known.map(String::as_str).filter(|own| strip_package(own) == name).collect();
        let is_near = |own: &&str| self.neighbours.contains(&own[..own.len() - name.len()]);
        if found.iter().any(|own| *own != name && is_near(own)) {
            found.retain(|own| *own != name && is_near(own));
        }
        match found[..] {
            _ if found.contains(&name) => Ok(None),
            [] | [_] => Ok(found.pop()),
            _ => Err(format!("several packages have `{name}`; write one of: {}", found.join(", "))),
        }
    }
}

#[cfg(test)]
mod tests;
