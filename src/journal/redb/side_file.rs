//! A file beside the store, for an index that can be built again. Each row has a name, a value, and links by which it is found.
//! All methods block.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use redb::backends::FileBackend;
use redb::{Database, MultimapTableDefinition, ReadableDatabase as _, ReadableTable as _, TableDefinition};
use syncline_base::secret::private;

use crate::Error;

const ROWS: TableDefinition<'_, &str, &[u8]> = TableDefinition::new("rows");
const LINKS: MultimapTableDefinition<'_, u64, &str> = MultimapTableDefinition::new("links");

const CACHE_BYTES: usize = 16 << 20;

/// The place of such a file. It is open only while it is used, so that it takes no memory otherwise.
#[derive(Debug, Clone)]
pub struct SideFile {
    path: Arc<PathBuf>,
    database: Arc<Mutex<Weak<Database>>>,
}

/// An open [`SideFile`]. Its last clone closes it.
#[derive(Debug, Clone)]
pub struct OpenSideFile {
    path: Arc<PathBuf>,
    database: Arc<Database>,
}

/// A row to write. The links that it had before stay.
#[derive(Debug)]
pub struct SideRow {
    /// Its name.
    pub name: String,
    /// Its value.
    pub value: Vec<u8>,
    /// Its links.
    pub links: BTreeSet<u64>,
}

fn open_database(path: &Path) -> Result<Database, redb::Error> {
    let file = private::options().read(true).write(true).create(true).truncate(false).open(path)?;
    let database =
        Database::builder().set_cache_size(CACHE_BYTES).create_with_backend(FileBackend::new(file)?)?;
    let writing = database.begin_write()?;
    writing.open_table(ROWS)?;
    writing.open_multimap_table(LINKS)?;
    writing.commit()?;
    Ok(database)
}

fn explain(path: &Path, error: &redb::Error) -> Error {
    Error::Unavailable(format!("{} cannot be used, and may be deleted: {error}", path.display()))
}

impl SideFile {
    /// Names the file.
    pub fn new(path: PathBuf) -> Self {
        Self { path: Arc::new(path), database: Arc::default() }
    }

    /// Opens it. One that is missing or damaged begins empty.
    ///
    /// # Errors
    /// If it cannot be created.
    pub fn open(&self) -> Result<OpenSideFile, Error> {
        let (path, mut slot) = (self.path.clone(), self.database.lock());
        if let Some(database) = slot.upgrade() {
            return Ok(OpenSideFile { path, database });
        }
        let opened = open_database(&path).or_else(|error| {
            if matches!(error, redb::Error::DatabaseAlreadyOpen) {
                // Its last user is still closing it.
                std::fs::File::open(&*path)?.lock()?;
            } else {
                std::fs::remove_file(&*path)?;
            }
            open_database(&path)
        });
        let database = Arc::new(opened.map_err(|error| explain(&path, &error))?);
        *slot = Arc::downgrade(&database);
        Ok(OpenSideFile { path, database })
    }
}

impl OpenSideFile {
    fn run<T>(&self, work: impl FnOnce(&Database) -> Result<T, redb::Error>) -> Result<T, Error> {
        work(&self.database).map_err(|error| explain(&self.path, &error))
    }

    /// Returns the items whose row is missing, or does not begin as it should. `locate` gives an item's name and that beginning.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub fn keep_outdated<T, B: AsRef<[u8]>>(
        &self,
        items: Vec<T>,
        locate: impl Fn(&T) -> (String, B),
    ) -> Result<Vec<T>, Error> {
        self.run(|database| {
            let (rows, mut outdated) = (database.begin_read()?.open_table(ROWS)?, Vec::new());
            for item in items {
                let (name, beginning) = locate(&item);
                if !rows.get(&*name)?.is_some_and(|known| known.value().starts_with(beginning.as_ref())) {
                    outdated.push(item);
                }
            }
            Ok(outdated)
        })
    }

    /// Returns the value of a row.
    ///
    /// # Errors
    /// If the file cannot be read.
    #[doc(hidden)]
    pub fn read(&self, name: &str) -> Result<Option<Vec<u8>>, Error> {
        self.run(|database| {
            Ok(database.begin_read()?.open_table(ROWS)?.get(name)?.map(|row| row.value().to_vec()))
        })
    }

    /// Writes rows durably.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn write(&self, new: &[SideRow]) -> Result<(), Error> {
        self.run(|database| {
            let writing = database.begin_write()?;
            {
                let (mut rows, mut linked) = (writing.open_table(ROWS)?, writing.open_multimap_table(LINKS)?);
                for SideRow { name, value, links } in new {
                    rows.insert(&**name, &**value)?;
                    links.iter().try_for_each(|link| linked.insert(link, &**name).map(drop))?;
                }
            }
            Ok(writing.commit()?)
        })
    }

    /// Returns the names of the rows that have had a link.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub fn find_linked(&self, link: u64) -> Result<Vec<String>, Error> {
        self.run(|database| {
            let linked = database.begin_read()?.open_multimap_table(LINKS)?;
            linked.get(link)?.map(|name| Ok(name?.value().to_owned())).collect()
        })
    }

    /// Returns the names of the rows whose value `is_wanted`.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub fn scan(&self, is_wanted: impl Fn(&[u8]) -> bool) -> Result<Vec<String>, Error> {
        self.run(|database| {
            let mut found = Vec::new();
            for row in database.begin_read()?.open_table(ROWS)?.iter()? {
                let (name, value) = row?;
                found.extend(is_wanted(value.value()).then(|| name.value().to_owned()));
            }
            Ok(found)
        })
    }
}
