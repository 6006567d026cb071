//! Reads the names of tables and columns from a schema file, as `pg_dump --schema-only` and `mysqldump --no-data` write it.
//!
//! It reads words, not whole statements: a dump has many kinds of statements that no parser knows, and none of them matters here.

use std::collections::{BTreeMap, BTreeSet};

use sqlparser::tokenizer::{Token, Tokenizer, Word};

use crate::shared::sql::SqlDialect;

/// The words that begin a part of a table's definition that is no column.
const CONSTRAINTS: [&str; 5] = ["constraint", "primary", "foreign", "unique", "check"];

/// Likewise in MySQL only.
const INDEXES: [&str; 4] = ["key", "index", "fulltext", "spatial"];

/// The tables and views of a database. All names are in lower case.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct DatabaseSchema {
    /// The columns by table; `None` if the file does not list all of them.
    pub(super) tables: BTreeMap<String, Option<BTreeSet<String>>>,
    /// The schemas or databases that the file names in front of tables.
    pub(super) namespaces: BTreeSet<String>,
}

impl DatabaseSchema {
    /// Reads a schema file.
    ///
    /// # Errors
    /// If it is not SQL, or creates no table. The text says why.
    pub(crate) fn read(text: &str, dialect: SqlDialect) -> Result<Self, String> {
        // A line that begins with a backslash is for psql. mysqldump puts views into comments that the server runs.
        let lines: Vec<_> = text.lines().map(|line| if line.starts_with('\\') { "" } else { line }).collect();
        let text = lines.join("\n").replace("/*!", " ");
        let tokens = Tokenizer::new(dialect.to_parser_dialect(), &text).tokenize();
        let mut tokens = tokens.map_err(|error| error.to_string())?;
        tokens.retain(|token| !matches!(token, Token::Whitespace(_) | Token::Number(..)));
        let mut schema = Self::default();
        for statement in tokens.split(|token| *token == Token::SemiColon) {
            schema.add_statement(statement, dialect);
        }
        if schema.tables.is_empty() { Err("it has no `CREATE TABLE`".to_owned()) } else { Ok(schema) }
    }

    fn add_statement(&mut self, tokens: &[Token], dialect: SqlDialect) -> Option<()> {
        let mut head = tokens.iter().take_while(|token| **token != Token::LParen);
        let at = head.position(|token| is_any(token, &["table", "view"]))?;
        let (is_table, creates) = (is_any(&tokens[at], &["table"]), is_any(&tokens[0], &["create"]));
        // Publications and triggers name tables too.
        let only_names = tokens[..at].iter().any(|token| is_any(token, &["publication", "trigger"]));
        if only_names || !(creates || is_any(&tokens[0], &["alter"])) {
            return None;
        }
        let (name, rest) = self.take_name(&tokens[at + 1..])?;
        if creates {
            let columns = read_columns(rest, dialect).filter(|_| is_table);
            // Tables of one name in several schemas count as one.
            let known = self.tables.entry(name).or_insert_with(|| Some(BTreeSet::new()));
            *known = known.take().zip(columns).map(|(known, columns)| &known | &columns);
            return Some(());
        }
        // A file that was written by hand may add and rename. The old names stay known.
        for (at, token) in rest.iter().enumerate() {
            let is_rename = at > 0 && is_any(&rest[at - 1], &["rename"]) && is_any(token, &["to"]);
            let Some(word) = skip_fillers(&rest[at + 1..]).first().and_then(as_word) else { continue };
            if is_rename {
                self.tables.insert(word.value.to_lowercase(), None);
            } else if is_any(token, &["add", "to"]) && !is_constraint(&Token::Word(word.clone()), dialect) {
                self.tables.get_mut(&name)?.as_mut()?.insert(word.value.to_lowercase());
            }
        }
        Some(())
    }

    /// Returns the name at the start of `tokens` without its schema, and the tokens after it.
    fn take_name<'t>(&mut self, tokens: &'t [Token]) -> Option<(String, &'t [Token])> {
        match skip_fillers(tokens) {
            [Token::Word(namespace), Token::Period, rest @ ..] => {
                self.namespaces.insert(namespace.value.to_lowercase());
                self.take_name(rest)
            }
            [Token::Word(name), rest @ ..] => Some((name.value.to_lowercase(), rest)),
            _ => None,
        }
    }
}

/// Returns the columns in a table's definition; `None` if it takes some from elsewhere.
fn read_columns(tokens: &[Token], dialect: SqlDialect) -> Option<BTreeSet<String>> {
    if tokens.first() != Some(&Token::LParen) {
        return None;
    }
    let mut columns = BTreeSet::new();
    let mut depth = 0_usize;
    for (token, next) in tokens.iter().zip(&tokens[1..]) {
        match token {
            Token::LParen => depth += 1,
            Token::RParen => depth = depth.saturating_sub(1),
            _ => {}
        }
        let begins_part = depth == 1 && matches!(token, Token::LParen | Token::Comma);
        if (begins_part && is_any(next, &["like"])) || (depth == 0 && is_any(next, &["inherits", "select"])) {
            return None;
        }
        if begins_part && !is_constraint(next, dialect) {
            columns.extend(as_word(next).map(|word| word.value.to_lowercase()));
        }
    }
    Some(columns)
}

fn is_constraint(token: &Token, dialect: SqlDialect) -> bool {
    is_any(token, &CONSTRAINTS) || (dialect == SqlDialect::MySql && is_any(token, &INDEXES))
}

/// Skips the words that may come before a name.
fn skip_fillers(tokens: &[Token]) -> &[Token] {
    let fillers = tokens.iter().take_while(|token| is_any(token, &["if", "not", "exists", "only", "column"]));
    &tokens[fillers.count()..]
}

fn as_word(token: &Token) -> Option<&Word> {
    if let Token::Word(word) = token { Some(word) } else { None }
}

/// Returns true if the token is one of `keywords`, without quotes.
fn is_any(token: &Token, keywords: &[&str]) -> bool {
    let word = as_word(token).filter(|word| word.quote_style.is_none());
    word.is_some_and(|word| keywords.iter().any(|keyword| word.value.eq_ignore_ascii_case(keyword)))
}
