//! Checks statements without a database: their syntax, and the tables and columns that they name.

mod names;
mod schema;
#[cfg(test)]
mod tests;
mod walk;

use std::collections::BTreeSet;

use sqlparser::ast::Statement;
use sqlparser::dialect::{Dialect, MySqlDialect, PostgreSqlDialect};
use sqlparser::parser::{Parser, ParserError};

use crate::SqlDialect;
use crate::statement::{find_parameters, replace_parameters};
use names::StatementNames;
pub use schema::DatabaseSchema;

/// A mistake in a statement.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SqlMistake {
    /// Its offset in the statement, in bytes.
    pub at: usize,
    /// The kind of mistake.
    pub kind: SqlMistakeKind,
}

/// A kind of mistake in a statement.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SqlMistakeKind {
    /// It cannot be parsed; the text says what was expected.
    Syntax(String),
    /// The text has no statement, or several.
    NotOne,
    /// It neither reads nor changes rows. Such a statement may end the call's transaction.
    NotAboutRows,
    /// It has a name that the schema does not have.
    Unknown {
        /// The kind of name: `table` or `column`.
        what: &'static str,
        /// The name.
        name: String,
        /// The names that would be right there.
        known: BTreeSet<String>,
    },
}

impl SqlDialect {
    fn to_parser_dialect(self) -> &'static dyn Dialect {
        match self {
            Self::Postgres => &PostgreSqlDialect {},
            Self::MySql => &MySqlDialect {},
        }
    }
}

/// Returns the parameters of a statement, each with its offset. A placeholder without a name (`?`, `$1`) has an empty one.
pub fn list_parameters(sql: &str, dialect: SqlDialect) -> Vec<(&str, usize)> {
    find_parameters(sql, dialect).into_iter().map(|found| (found.name, found.range.start)).collect()
}

/// Returns the mistakes in a statement. Its names are checked only if there is a schema.
pub fn check_statement(sql: &str, dialect: SqlDialect, schema: Option<&DatabaseSchema>) -> Vec<SqlMistake> {
    let placeholder = if dialect == SqlDialect::Postgres { "$1" } else { "?" };
    // With the same length, so that positions stay the same.
    let plain = replace_parameters(sql, &find_parameters(sql, dialect), |found| {
        format!("{placeholder:<width$}", width = found.range.len())
    });
    let statements = match Parser::parse_sql(dialect.to_parser_dialect(), &plain) {
        Ok(statements) => statements,
        Err(error) => return vec![describe_syntax(&plain, &error)],
    };
    let [statement] = statements.as_slice() else {
        return vec![SqlMistake { at: 0, kind: SqlMistakeKind::NotOne }];
    };
    let is_about_rows = matches!(
        statement,
        Statement::Query(_)
            | Statement::Insert(_)
            | Statement::Update(_)
            | Statement::Delete(_)
            | Statement::Merge(_)
            | Statement::Call(_)
    );
    if !is_about_rows {
        return vec![SqlMistake { at: 0, kind: SqlMistakeKind::NotAboutRows }];
    }
    let Some(schema) = schema else { return Vec::new() };
    let mut names = StatementNames::default();
    names.add_statement(statement);
    names.check(&plain, schema)
}

/// Converts an error of the parser, whose text ends with its position.
fn describe_syntax(sql: &str, error: &ParserError) -> SqlMistake {
    let text = match error {
        ParserError::TokenizerError(text) | ParserError::ParserError(text) => text.as_str(),
        ParserError::RecursionLimitExceeded => "it is nested too deeply",
    };
    let (text, position) = text.rsplit_once(" at Line: ").unwrap_or((text, ""));
    let position = position.split_once(", Column: ");
    let at =
        position.and_then(|(line, column)| Some(find_offset(sql, line.parse().ok()?, column.parse().ok()?)));
    let text = text.replace("Expected: ", "expected ").replace("found: ", "found ");
    SqlMistake { at: at.unwrap_or(0), kind: SqlMistakeKind::Syntax(text) }
}

/// Returns the offset in bytes of a line and a column, which both count from 1.
fn find_offset(sql: &str, line: u64, column: u64) -> usize {
    let count_before = |number: u64| usize::try_from(number.saturating_sub(1)).unwrap_or(usize::MAX);
    let start: usize = sql.split_inclusive('\n').take(count_before(line)).map(str::len).sum();
    start + sql[start..].chars().take(count_before(column)).map(char::len_utf8).sum::<usize>()
}
