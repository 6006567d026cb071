//! Expressions of contracts, compiled once, with errors as text. The only module of this crate that knows the expression compiler.

use std::sync::Arc;

use http::HeaderMap;
use http::header::CONTENT_TYPE;
use syncline_expr::{Expr, Names, Scope};
use syncline_formats::{BodyFormat, FormatError};
use syncline_model::document::table::Tables;
use syncline_model::value::{ParsedBody, Value};

/// A compiled expression and the text it came from.
#[derive(Debug, Clone)]
pub struct Formula {
    expr: Expr,
    source: Arc<str>,
}

impl Formula {
    /// Compiles an expression that may use the names in `known` and `tables`. The error says what is wrong with it.
    pub fn compile(source: &str, known: &[&str], tables: &Tables) -> Result<Self, String> {
        let names = Names::new(known.iter().copied());
        let expr = Expr::compile_with(source, &names, tables).map_err(|error| error.to_string())?;
        Ok(Self { expr, source: source.into() })
    }

    /// Compiles an expression that must be true or false, and checks its type as far as that is possible before it runs.
    pub fn compile_bool(source: &str, known: &[&str], tables: &Tables) -> Result<Self, String> {
        let formula = Self::compile(source, known, tables)?;
        formula.expr.check_bool().map_err(|error| error.to_string())?;
        Ok(formula)
    }

    /// Returns the expression.
    pub fn expr(&self) -> &Expr {
        &self.expr
    }

    /// Returns the source text.
    pub fn source(&self) -> &str {
        &self.source
    }

    /// Evaluates the expression. The error says why it has no value.
    pub fn eval(&self, scope: &Scope<'_>) -> Result<Value, String> {
        self.expr.eval(scope).map_err(|error| match format!("`{}`: ", self.source) {
            lead if error.to_string().starts_with(&lead) => error.to_string(),
            lead => format!("{lead}{error}"),
        })
    }

    /// Returns the sentence of `otherwise` for this expectation, which does not hold. Says so if it compares a text with a number, since
    /// the sentence would show the two alike.
    pub(crate) fn describe_unmet(&self, otherwise: &Self, scope: &Scope<'_>) -> String {
        let sentence = otherwise
            .eval(scope)
            .map_or_else(|_| format!("`{}` does not hold", self.source), |why| why.to_plain_text());
        let list_paths = |is_wanted: fn(&Value) -> bool| {
            let find = |path: &[String]| {
                let (name, steps) = path.split_first()?;
                let value = steps.iter().try_fold(scope.get(name)?, |value, step| value.get(step))?;
                is_wanted(value).then(|| path.join("."))
            };
            self.expr.references().iter().filter_map(|path| find(path)).collect::<Vec<_>>()
        };
        let numbers = list_paths(Value::is_number);
        let is_compared = |text: &String| {
            let mut forms = numbers
                .iter()
                .flat_map(|number| [format!("{text} == {number}"), format!("{number} == {text}")]);
            forms.any(|form| self.source.contains(&form))
        };
        match list_paths(|value| value.as_text().is_some()).into_iter().find(is_compared) {
            Some(text) => format!(
                "{sentence} (`{text}` is text, which equals no number: write `dec({text})` in `expect`)"
            ),
            None => sentence,
        }
    }

    /// Returns true if the expression is true. The error says why it is neither true nor false.
    pub fn holds(&self, scope: &Scope<'_>) -> Result<bool, String> {
        match self.eval(scope)? {
            Value::Bool(holds) => Ok(holds),
            _ => Err(format!("`{}` is neither true nor false", self.source)),
        }
    }
}

/// Parses another system's answer in its declared format.
pub(crate) fn read_body(
    format: &BodyFormat,
    bytes: &[u8],
    headers: &HeaderMap,
) -> Result<ParsedBody, FormatError> {
    let content_type = headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok());
    format.read(bytes, bytes.len(), content_type)
}

/// Converts a value to JSON text.
pub(crate) fn to_json(value: &Value) -> String {
    value.to_json()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_expectation_that_compares_a_text_with_a_number_says_so() {
        let compile = |source| Formula::compile(source, &["result"], &Tables::default()).unwrap();
        let result = Value::map([("text", Value::from("5")), ("number", Value::Int(5))]);
        let scope = Scope::new().with("result", &result);
        let describe = |that| compile(that).describe_unmet(&compile("'differs'"), &scope);
        assert!(describe("result.text == result.number").contains("write `dec(result.text)`"));
        assert_eq!(describe("dec(result.text) == result.number + 1"), "differs");
    }
}
