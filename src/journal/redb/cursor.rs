//! Reads several sorted sources of rows as one, in which the newest write to each key hides the others.

use std::collections::btree_map;

use ::redb::{AccessGuard, Range};

use super::TransactionFailure;
use super::layers::{LayerKey, RowWrite};
use super::runs::RunCursor;

type TreeRange<'s> = Range<'s, &'static [u8], &'static [u8]>;
type TreeRow<'s> = (AccessGuard<'s, &'static [u8]>, AccessGuard<'s, &'static [u8]>);

/// A position in one source: its current row, and those after it.
pub(super) enum RowCursor<'s> {
    Layer(Option<(&'s LayerKey, &'s RowWrite)>, btree_map::Range<'s, LayerKey, RowWrite>),
    Run(RunCursor<'s>),
    Tree(Option<TreeRow<'s>>, TreeRange<'s>),
}

impl<'s> RowCursor<'s> {
    pub(super) fn from_layer(mut rows: btree_map::Range<'s, LayerKey, RowWrite>) -> Self {
        Self::Layer(rows.next(), rows)
    }

    pub(super) fn from_tree(mut rows: TreeRange<'s>) -> Result<Self, TransactionFailure> {
        Ok(Self::Tree(rows.next().transpose()?, rows))
    }

    fn row(&self) -> Option<(&[u8], Option<&[u8]>)> {
        match self {
            Self::Layer(row, _) => row.map(|(key, write)| (key.as_slice(), write.value())),
            Self::Run(cursor) => cursor.row(),
            Self::Tree(row, _) => row.as_ref().map(|(key, value)| (key.value(), Some(value.value()))),
        }
    }

    fn key(&self) -> Option<&[u8]> {
        self.row().map(|(key, _)| key)
    }

    fn advance(&mut self) -> Result<(), TransactionFailure> {
        match self {
            Self::Layer(row, rest) => *row = rest.next(),
            Self::Run(cursor) => cursor.advance()?,
            Self::Tree(row, rest) => *row = rest.next().transpose()?,
        }
        Ok(())
    }
}

/// A position in several sources at once.
pub(super) struct MergedRows<'s> {
    /// Newest first.
    cursors: Vec<RowCursor<'s>>,
    /// The newest of the cursors with the smallest key.
    current: Option<usize>,
}

impl<'s> MergedRows<'s> {
    /// Merges `cursors`, of which the newest comes first.
    pub(super) fn new(cursors: Vec<RowCursor<'s>>) -> Self {
        Self { current: find_least(&cursors), cursors }
    }

    /// Returns the current key and its newest value; no value: the key was removed. `None` at the end.
    pub(super) fn row(&self) -> Option<(&[u8], Option<&[u8]>)> {
        self.cursors[self.current?].row()
    }

    /// Moves to the next key.
    pub(super) fn advance(&mut self) -> Result<(), TransactionFailure> {
        let Some((current, older)) = self.current.and_then(|place| self.cursors[place..].split_first_mut())
        else {
            return Ok(());
        };
        for hidden in older.iter_mut().filter(|other| other.key() == current.key()) {
            hidden.advance()?;
        }
        current.advance()?;
        self.current = find_least(&self.cursors);
        Ok(())
    }
}

fn find_least(cursors: &[RowCursor<'_>]) -> Option<usize> {
    let keys = cursors.iter().enumerate().filter_map(|(place, cursor)| Some((cursor.key()?, place)));
    keys.min().map(|(_, place)| place)
}
