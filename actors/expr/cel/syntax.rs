//! Parses the text of an expression with the library `cel`.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock, Mutex, PoisonError};

use cel::Env;
use cel::common::ast::{IdedExpr, SourceInfo};
use syncline_model::value::Value;

use super::{DEPTH_MAX, ExprError, NESTED_MAX, SOURCE_BYTES_MAX, nesting};

/// The number of texts at which all are forgotten.
const REMEMBERED_MAX: usize = 8192;

/// An environment without macros: they are compiled like functions.
static ENV: LazyLock<Env> = LazyLock::new(Env::default);

/// The trees of recent texts. Parsing is much of the time that files take to load, and texts recur: within a file, in each version of a
/// process, and at each reload.
static REMEMBERED: Mutex<BTreeMap<String, SyntaxTree>> = Mutex::new(BTreeMap::new());

type SyntaxTree = (IdedExpr, Arc<SourceInfo>);

pub(super) fn parse_source(source: &str) -> Result<SyntaxTree, ExprError> {
    let lock = || REMEMBERED.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(tree) = lock().get(source) {
        return Ok(tree.clone());
    }
    let tree = parse_anew(source).map(|(parsed, info)| (parsed, Arc::new(info)))?;
    let mut remembered = lock();
    if remembered.len() == REMEMBERED_MAX {
        remembered.clear();
    }
    remembered.insert(source.to_owned(), tree.clone());
    Ok(tree)
}

fn parse_anew(source: &str) -> Result<(IdedExpr, SourceInfo), ExprError> {
    if source.len() > SOURCE_BYTES_MAX {
        let message =
            format!("the expression has {} bytes, at most {SOURCE_BYTES_MAX} are allowed", source.len());
        return Err(ExprError::new(message).with_hint("split it: assign a part to a field first"));
    }
    let (depth, brackets) = nesting::measure_depth(source);
    if depth > NESTED_MAX.into() || brackets > DEPTH_MAX.into() {
        let error = ExprError::new("the expression is nested too deeply");
        return Err(error.with_hint("split it: assign a part to a field first"));
    }
    let parser = ENV.parser().max_recursion_depth(NESTED_MAX + DEPTH_MAX).enable_ident_escape_syntax(true);
    let parsed = parser.parse_with_source_info(source);
    parsed.map_err(|errors| syntax_error(source, &errors))
}

/// Converts the parser's first error to one line, without its drawing.
fn syntax_error(source: &str, errors: &cel::ParseErrors) -> ExprError {
    let said = errors.to_string();
    if said.contains("token recognition error") && has_break_in_quotes(source) {
        let error = ExprError::new("a text in quotes has a line break, or lacks its closing quote");
        return error.with_hint(r"in YAML's double quotes, `\n` is a real line break: write `\\n` there");
    }
    let first = said.lines().find(|line| !line.trim().is_empty()).unwrap_or("it cannot be read");
    let first = first.trim_start_matches("ERROR: ").trim_start_matches("<input>:");
    let error =
        ExprError::new(format!("`{}` is not a valid expression: {first}", Value::from(source).preview(80)));
    if source.contains('=') && !source.contains("==") {
        return error.with_hint("to compare, write `==`");
    }
    error.with_hint("text goes in single quotes: 'like this'")
}

fn has_break_in_quotes(source: &str) -> bool {
    let is_open = |line: &str| line.replace("\\'", "").matches('\'').count() % 2 == 1;
    source.trim_end().contains('\n') && source.lines().any(is_open)
}
