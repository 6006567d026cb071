//! Reads a backup or a stopped store row by row, to fill another store of either kind.

use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};

use syncline_base::codec;
use syncline_model::hash::Hash;
use syncline_model::id::EntityId;

use super::backup::{TargetStore, visit_rows};
use super::layers::Layer;
use super::offline::{self, OfflineStore, VerifyReport};
use super::open::{self, SharedStore};
use super::refusal::refuse;
use super::tables::TableName;
use super::{TransactionFailure, read};
use crate::archive::{BlockPlace, EarlierCopies};
use crate::rows::StoredHead;
use crate::{Error, keys};

/// A store's file in which a check has found no damage. No node can open it meanwhile.
pub struct StoreFile {
    store: SharedStore,
    entities: u64,
}

impl fmt::Debug for StoreFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("StoreFile").field("entities", &self.entities).finish_non_exhaustive()
    }
}

impl StoreFile {
    /// Checks the store at `path` and opens it for reading. Blocks for about as long as reading it takes.
    ///
    /// # Errors
    /// [`Error::Open`] if it is missing, in use or damaged.
    pub fn open(path: &Path) -> Result<Self, Error> {
        let VerifyReport { entities, damage } = offline::verify(path)?;
        let OfflineStore { database, log, .. } = offline::open(path)?;
        let (Some(database), None) = (database, damage.first()) else {
            let first = damage.first().map_or_default(ToString::to_string);
            return Err(refuse(
                path,
                &format!("it is damaged ({first}): see `syncline store verify` and `salvage`"),
            ));
        };
        let mut rows = Layer::default();
        for group in log {
            rows.absorb(group.rows);
        }
        Ok(Self { store: SharedStore::read_only(database, rows), entities })
    }

    /// Returns the number of its entities.
    pub fn count_entities(&self) -> u64 {
        self.entities
    }

    /// Returns its notes.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub fn read_notes(&self) -> Result<BTreeMap<String, String>, Error> {
        self.store.read(read::notes).map_err(TransactionFailure::into_error)
    }

    /// Calls `see` for each copy in the archive that the store names. Blocks.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub fn visit_stubs(&self, mut see: impl FnMut(EntityId, BlockPlace)) -> Result<(), Error> {
        let visited = self.store.read(|view| {
            view.table(TableName::Heads)?.scan(&[], None, usize::MAX, |key, value| {
                if let Some((entity, place)) = keys::read_entity(key).zip(StoredHead::read(value)?.place) {
                    see(entity, place);
                }
                Ok(None::<()>)
            })?;
            let earlier = EarlierCopies::key();
            view.table(TableName::Dedup)?.scan(&[], None, usize::MAX, |key, value| {
                if let Some((entity, _)) = keys::read_owner(key).filter(|(_, name)| **name == earlier) {
                    EarlierCopies::read(Some(value))?.places().for_each(|place| see(entity.clone(), place));
                }
                Ok(None::<()>)
            })
        });
        visited.map(drop).map_err(TransactionFailure::into_error)
    }

    /// Returns the number and hash of an entity's last record, or of record `seq_max` if it has more; `None` if that is not here. Blocks.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub fn find_tip(&self, entity: &EntityId, seq_max: u64) -> Result<Option<(u64, Hash)>, Error> {
        let found = self.store.read(|view| match read::read_head(view, entity)? {
            Some(head) if head.seq <= seq_max => Ok(Some((head.seq, head.hash))),
            Some(head) if head.place.is_none() => {
                let next = read::records(view, entity, seq_max + 1, 1)?.pop();
                let next = next.and_then(|frame| codec::decode_record(&frame).ok());
                Ok(next.filter(|next| next.seq == seq_max + 1).map(|next| (seq_max, next.prev)))
            }
            _ => Ok(None),
        });
        found.map_err(TransactionFailure::into_error)
    }

    /// Calls `see` for each row, table by table and in the order of the keys. Blocks.
    pub(crate) fn visit(
        &self,
        mut see: impl FnMut(TableName, &[u8], &[u8]) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let visited = self.store.read(|view| visit_rows(view, |name, key, value| Ok(see(name, key, value)?)));
        visited.map_err(TransactionFailure::into_error)
    }

    /// Writes a copy to the new file `path`, with `notes` set or removed, and checks it. Blocks.
    ///
    /// # Errors
    /// If `path` exists or cannot be written. Then no store is there.
    pub fn copy_to(&self, path: &Path, notes: &[(&str, Option<String>)]) -> Result<VerifyReport, Error> {
        let mut target = TargetStore::create(path)?;
        self.visit(|name, key, value| {
            target.put(name, key, Some(value)).map_err(TransactionFailure::into_error)
        })?;
        for (key, value) in notes {
            let value = value.as_deref().map(str::as_bytes);
            target.put(TableName::Meta, &keys::note(key), value).map_err(TransactionFailure::into_error)?;
        }
        target.finish()
    }
}

/// Moves the files of the store at `path` into the new folder `name` beside them. Returns the folder; `None` if there is no store.
///
/// # Errors
/// [`Error::Open`] if a file cannot be moved.
pub fn set_aside(path: &Path, name: &str) -> Result<Option<PathBuf>, Error> {
    if !offline::exists(path) {
        return Ok(None);
    }
    let folder = path.with_file_name(name);
    let failed =
        |error: std::io::Error| refuse(path, &format!("it cannot be moved to {}: {error}", folder.display()));
    std::fs::create_dir(&folder).map_err(failed)?;
    // The tables go first: a node refuses a log without them, but would start on tables without their log.
    for file in
        Some(path.to_owned()).filter(|path| path.exists()).into_iter().chain(open::find_files_beside(path))
    {
        std::fs::rename(&file, folder.join(file.file_name().unwrap_or_default())).map_err(failed)?;
    }
    open::flush_directory(path)?;
    Ok(Some(folder))
}
