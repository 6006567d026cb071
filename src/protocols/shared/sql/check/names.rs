//! Compares the names in a statement with a schema.
//!
//! A false error would stop a right statement from being deployed, so a statement shares one scope with the subqueries that it reads from: a column without a table in
//! front is right if any table of the statement has it. A name is not checked if it may belong to something whose columns are unknown.

use std::collections::BTreeSet;

use sqlparser::ast::Ident;

use super::{DatabaseSchema, SqlMistake, SqlMistakeKind, find_offset};

/// Words that the parser takes for columns, and columns that no table declares.
const BUILT_IN: &str = "default current_date current_time current_timestamp current_user current_role current_schema current_catalog \
    localtime localtimestamp session_user system_user user utc_date utc_time utc_timestamp ctid tableoid xmin xmax cmin cmax \
    microsecond second minute hour day week month quarter year date time datetime";

/// The names that a statement defines and uses.
#[derive(Debug, Clone, Default)]
pub(super) struct StatementNames<'s> {
    /// The tables, each as the parts of its name and with the name by which the statement refers to it.
    pub(super) tables: Vec<(Vec<&'s Ident>, String)>,
    /// The names of common table expressions.
    pub(super) subqueries: BTreeSet<String>,
    /// The aliases of subqueries and functions.
    pub(super) aliases: BTreeSet<String>,
    /// The names that the statement gives to columns.
    pub(super) outputs: BTreeSet<String>,
    /// The columns that it uses, each with the table or alias that it must belong to, if that is known.
    pub(super) columns: Vec<(Option<String>, &'s Ident)>,
    /// True if it reads from something whose columns are unknown.
    pub(super) is_open: bool,
    /// The subqueries in its expressions. They see its names, but it does not see theirs.
    pub(super) inner: Vec<StatementNames<'s>>,
}

/// Returns a name in lower case.
pub(super) fn to_key(name: &Ident) -> String {
    name.value.to_lowercase()
}

impl StatementNames<'_> {
    /// Returns the names in `sql` that are not in the schema.
    pub(super) fn check(&self, sql: &str, schema: &DatabaseSchema) -> Vec<SqlMistake> {
        let report = |what, name: &Ident, known| SqlMistake {
            at: find_offset(sql, name.span.start.line, name.span.start.column),
            kind: SqlMistakeKind::Unknown { what, name: name.value.clone(), known },
        };
        let tables = self.tables.iter().filter_map(|(name, _)| self.find_unknown_table(name, schema));
        let mut mistakes: Vec<_> =
            tables.map(|name| report("table", name, schema.tables.keys().cloned().collect())).collect();
        for (table, column) in &self.columns {
            let key = to_key(column);
            let is_special = key.starts_with('@') || BUILT_IN.split_whitespace().any(|word| word == key);
            if let Some(known) = self.list_columns(table.as_deref(), schema)
                && !known.contains(&key)
                && !is_special
                // A table may stand for its whole row.
                && !(table.is_none() && self.is_relation(&key))
            {
                mistakes.push(report("column", column, known));
            }
        }
        for inner in &self.inner {
            mistakes.extend(self.extend_scope(inner.clone()).check(sql, schema));
        }
        mistakes.sort_by_key(|mistake| mistake.at);
        mistakes.dedup_by_key(|mistake| mistake.at);
        mistakes
    }

    /// Adds the names of this statement to those of a subquery.
    fn extend_scope(&self, mut inner: Self) -> Self {
        inner.tables.extend(self.tables.iter().cloned());
        inner.subqueries.extend(self.subqueries.iter().cloned());
        inner.aliases.extend(self.aliases.iter().cloned());
        inner.outputs.extend(self.outputs.iter().cloned());
        inner.is_open |= self.is_open;
        inner
    }

    fn is_relation(&self, key: &str) -> bool {
        self.aliases.contains(key) || self.tables.iter().any(|(_, alias)| alias == key)
    }

    fn find_unknown_table<'n>(&self, name: &[&'n Ident], schema: &DatabaseSchema) -> Option<&'n Ident> {
        let (table, namespaces) = name.split_last()?;
        let key = to_key(table);
        let is_known = schema.tables.contains_key(&key) || self.subqueries.contains(&key);
        let is_elsewhere = is_foreign(namespaces, schema) || key == "dual" || key.starts_with("pg_");
        (!is_known && !is_elsewhere).then_some(*table)
    }

    /// Returns the columns that `table` has, or the whole statement; `None` if they are not all known.
    fn list_columns(&self, table: Option<&str>, schema: &DatabaseSchema) -> Option<BTreeSet<String>> {
        let mut known = BTreeSet::new();
        let mut is_derived = table.is_none_or(|table| self.aliases.contains(table));
        let mut is_found = is_derived;
        for (name, _) in self.tables.iter().filter(|(_, alias)| table.is_none_or(|table| table == alias)) {
            let (name, namespaces) = name.split_last()?;
            is_found = true;
            if self.subqueries.contains(&to_key(name)) {
                is_derived = true;
            } else if is_foreign(namespaces, schema) {
                return None;
            } else {
                known.extend(schema.tables.get(&to_key(name))?.as_ref()?.iter().cloned());
            }
        }
        match (is_derived, table) {
            (false, _) => is_found.then_some(known),
            (true, Some(_)) => self.list_columns(None, schema),
            (true, None) => {
                // A common table expression may have the name of the table that it reads.
                let shadowed = self.subqueries.iter().filter_map(|name| schema.tables.get(name));
                for columns in shadowed {
                    known.extend(columns.as_ref()?.iter().cloned());
                }
                (!self.is_open).then(|| &known | &self.outputs)
            }
        }
    }
}

/// Returns true if a table is in a schema or database that the file does not describe.
fn is_foreign(namespaces: &[&Ident], schema: &DatabaseSchema) -> bool {
    namespaces
        .last()
        .map(|name| to_key(name))
        .is_some_and(|key| key != "public" && !schema.namespaces.contains(&key))
}
