//! Decodes the messages of `pgoutput`, version 1 (PostgreSQL's manual, "Logical Replication Message Formats"). Every function returns `None` for a
//! message that it cannot read.

use std::collections::BTreeMap;

use super::TableChange;
use crate::postgres::client::text::{self, ColumnKind};
use crate::shared::sql::json;

/// Turns the messages of one round into changes.
#[derive(Debug, Default)]
pub(super) struct ChangeDecoder {
    /// The tables by id. Each is described before its first change, and again after it was altered.
    tables: BTreeMap<u32, PublishedTable>,
    /// The types that are not built in, by id.
    types: BTreeMap<u32, (ColumnKind, bool)>,
    /// The id of the current transaction.
    transaction: u32,
    /// The time of its commit, in microseconds since 2000.
    commit_micros: i64,
    /// The position of the last change, and the number of changes before it that have the same. `COPY` writes many rows in one record.
    last: (i64, u32),
}

#[derive(Debug)]
struct PublishedTable {
    name: String,
    columns: Vec<PublishedColumn>,
}

#[derive(Debug)]
struct PublishedColumn {
    name: String,
    kind: (ColumnKind, bool),
    /// True if it is part of the replica identity.
    is_key: bool,
}

/// The values of a row as JSON; `None` for a large value that has not changed, and is therefore not in the log.
type ChangedRow = Vec<Option<String>>;

impl ChangeDecoder {
    /// Returns the changes in the message at `position`.
    pub(super) fn decode(&mut self, position: i64, message: &[u8]) -> Option<Vec<TableChange>> {
        let mut message = MessageBytes(message);
        match message.take_byte()? {
            b'B' => {
                message.take::<8>()?;
                self.commit_micros = i64::from_be_bytes(message.take()?);
                self.transaction = message.take_number()?;
            }
            b'R' => self.add_table(&mut message)?,
            b'Y' => {
                // For a domain, the name is that of its base type.
                let (id, _schema) = (message.take_number()?, message.take_name()?);
                self.types.insert(id, ColumnKind::of_name(&message.take_name()?));
            }
            b'I' => return Some(vec![self.decode_rows(position, "insert", &mut message)?]),
            b'U' => return Some(vec![self.decode_rows(position, "update", &mut message)?]),
            b'D' => return Some(vec![self.decode_rows(position, "delete", &mut message)?]),
            b'T' => {
                let (count, _options) = (message.take_number()?, message.take_byte()?);
                let truncate =
                    |_| self.build_change(position, "truncate", message.take_number()?, None, None);
                return (0..count).map(truncate).collect();
            }
            b'C' | b'O' => {}
            _ => return None,
        }
        Some(Vec::new())
    }

    fn add_table(&mut self, message: &mut MessageBytes<'_>) -> Option<()> {
        let (id, schema, name) = (message.take_number()?, message.take_name()?, message.take_name()?);
        let (_identity, count) = (message.take_byte()?, u16::from_be_bytes(message.take()?));
        let mut columns = Vec::new();
        for _ in 0..count {
            let (flags, name, oid) = (message.take_byte()?, message.take_name()?, message.take_number()?);
            let _modifier = message.take_number()?;
            let kind = ColumnKind::of_oid(oid).or_else(|| self.types.get(&oid).copied());
            columns.push(PublishedColumn {
                name,
                kind: kind.unwrap_or((ColumnKind::Text, false)),
                is_key: flags & 1 == 1,
            });
        }
        let name = if schema == "public" { name } else { format!("{schema}.{name}") };
        self.tables.insert(id, PublishedTable { name, columns });
        Some(())
    }

    fn decode_rows(
        &mut self,
        position: i64,
        action: &str,
        message: &mut MessageBytes<'_>,
    ) -> Option<TableChange> {
        let id = message.take_number()?;
        let table = self.tables.get(&id)?;
        let (mut old, mut new) = (None, None);
        while let Some(tag) = message.take_byte() {
            let mut row = message.take_row(&table.columns)?;
            if tag == b'K' {
                // Only the key is known; the other columns are sent as null.
                let others = row.iter_mut().zip(&table.columns).filter(|(_, column)| !column.is_key);
                others.for_each(|(value, _)| *value = None);
            }
            *(if tag == b'N' { &mut new } else { &mut old }) = Some(row);
        }
        if let (Some(old), Some(new)) = (&old, &mut new) {
            let unchanged = new.iter_mut().zip(old).filter(|(value, _)| value.is_none());
            unchanged.for_each(|(value, before)| value.clone_from(before));
        }
        self.build_change(position, action, id, old, new)
    }

    fn build_change(
        &mut self,
        position: i64,
        action: &str,
        table: u32,
        old: Option<ChangedRow>,
        new: Option<ChangedRow>,
    ) -> Option<TableChange> {
        let table = self.tables.get(&table)?;
        let names = || table.columns.iter().map(|column| column.name.as_str());
        let unchanged = names().zip(new.iter().flatten()).filter(|(_, value)| value.is_none());
        let unchanged: Vec<_> = unchanged.map(|(name, _)| json::quote(name)).collect();
        let write = |row: Option<ChangedRow>| match row {
            Some(row) => json::to_object(names().zip(row).filter_map(|(name, value)| Some((name, value?)))),
            None => json::NULL.to_owned(),
        };
        let body = json::to_object([
            ("table", json::quote(&table.name)),
            ("action", json::quote(action)),
            ("old", write(old)),
            ("new", write(new)),
            ("unchanged", json::to_list(&unchanged)),
            ("transaction", self.transaction.to_string()),
            ("committed_at", text::quote_time(text::to_time(self.commit_micros)?)),
        ]);
        self.last = (position, if self.last.0 == position { self.last.1 + 1 } else { 0 });
        // Positions repeat after a database was restored or moved; with the time of the commit, they do not.
        let id = format!(
            "{:X}/{:X}:{}:{}",
            position >> 32,
            position & 0xffff_ffff,
            self.last.1,
            self.commit_micros
        );
        Some(TableChange { id, table: table.name.clone(), body })
    }
}

/// The part of a message that is not read yet.
struct MessageBytes<'m>(&'m [u8]);

impl MessageBytes<'_> {
    fn take<const N: usize>(&mut self) -> Option<[u8; N]> {
        self.0.split_off(..N)?.try_into().ok()
    }

    fn take_byte(&mut self) -> Option<u8> {
        self.0.split_off_first().copied()
    }

    fn take_number(&mut self) -> Option<u32> {
        self.take().map(u32::from_be_bytes)
    }

    fn take_name(&mut self) -> Option<String> {
        let name = self.0.split_off(..self.0.iter().position(|byte| *byte == 0)?)?;
        self.take_byte()?;
        Some(String::from_utf8_lossy(name).into_owned())
    }

    fn take_row(&mut self, columns: &[PublishedColumn]) -> Option<ChangedRow> {
        if usize::from(u16::from_be_bytes(self.take()?)) != columns.len() {
            return None;
        }
        let mut row = Vec::with_capacity(columns.len());
        for column in columns {
            row.push(match self.take_byte()? {
                b'n' => Some(json::NULL.to_owned()),
                b'u' => None,
                b't' => {
                    let length = usize::try_from(self.take_number()?).ok()?;
                    Some(text::read_value(column.kind, &String::from_utf8_lossy(self.0.split_off(..length)?)))
                }
                _ => return None,
            });
        }
        Some(row)
    }
}
