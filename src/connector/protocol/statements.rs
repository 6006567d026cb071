//! Checks SQL without a database.

use std::collections::BTreeSet;

/// Checks the statements of one connector.
pub trait SqlChecker {
    /// Reads the tables and columns of the database from a dump of its schema.
    ///
    /// # Errors
    /// The reason why the text cannot be used.
    fn read_schema(&mut self, text: &str) -> Result<(), String>;

    /// Returns the parameters of a statement, each with its offset. A placeholder without a name (`?`, `$1`) has an empty one.
    fn list_parameters<'s>(&self, sql: &'s str) -> Vec<(&'s str, usize)>;

    /// Returns the mistakes in a statement. Its names are checked only if a schema was read.
    fn check_statement(&self, sql: &str) -> Vec<SqlMistake>;
}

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
