//! Checks statements without a database: their syntax, and the tables and columns that they name.

mod names;
mod schema;
#[cfg(test)]
mod tests;
mod walk;

use sqlparser::ast::Statement;
use sqlparser::dialect::{Dialect, MySqlDialect, PostgreSqlDialect};
use sqlparser::parser::{Parser, ParserError};
use syncline_connector::protocol::{SqlChecker, SqlMistake, SqlMistakeKind};

use super::SqlDialect;
use super::statement::{find_parameters, replace_parameters};
use names::StatementNames;
use schema::DatabaseSchema;

impl SqlDialect {
    fn to_parser_dialect(self) -> &'static dyn Dialect {
        match self {
            Self::Postgres => &PostgreSqlDialect {},
            Self::MySql => &MySqlDialect {},
        }
    }
}

/// Checks the statements of one connector, for one kind of database.
pub(crate) struct DialectChecker {
    dialect: SqlDialect,
    schema: Option<DatabaseSchema>,
}

impl DialectChecker {
    pub(crate) fn new(dialect: SqlDialect) -> Self {
        Self { dialect, schema: None }
    }
}

impl SqlChecker for DialectChecker {
    fn read_schema(&mut self, text: &str) -> Result<(), String> {
        self.schema = Some(DatabaseSchema::read(text, self.dialect)?);
        Ok(())
    }

    fn list_parameters<'s>(&self, sql: &'s str) -> Vec<(&'s str, usize)> {
        find_parameters(sql, self.dialect).into_iter().map(|found| (found.name, found.range.start)).collect()
    }

    fn check_statement(&self, sql: &str) -> Vec<SqlMistake> {
        check_statement(sql, self.dialect, self.schema.as_ref())
    }
}

/// Returns the mistakes in a statement. Its names are checked only if there is a schema.
fn check_statement(sql: &str, dialect: SqlDialect, schema: Option<&DatabaseSchema>) -> Vec<SqlMistake> {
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
