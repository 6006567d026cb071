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
        self.expr.eval(scope).map_err(|error| format!("`{}`: {error}", self.source))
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
