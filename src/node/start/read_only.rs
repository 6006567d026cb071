//! A node that only shows a backup. It runs on a copy in a temporary folder and has no sources and connectors, so nothing that it does can
//! reach the store, another node or another system. The archive and the key folder, which it shares with production, it only reads.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use syncline_archive::ArchiveObjects;
use syncline_base::clock;
use syncline_base::config::{Settings, StoreKind};
use syncline_base::secret::private;
use syncline_integration::Integration;
use syncline_journal::rollback::{BACKUP_MARK, CLOSED_MARK};

use super::transfer::{open_file, run_blocking};
use crate::Error;

/// A copy of a store, and the settings of a node that reads it. Dropping it deletes the copy.
#[derive(Debug)]
pub struct StoreCopy {
    /// The settings for [`super::Machine::open_read_only`].
    pub settings: Settings,
}

impl StoreCopy {
    /// Copies `backup`, or else the stopped embedded store that the settings name.
    ///
    /// # Errors
    /// If it is in use, damaged or in Redis, or there is no room for the copy.
    pub async fn make(mut settings: Settings, backup: Option<&Path>) -> Result<Self, Error> {
        if backup.is_none() && settings.journal.store == StoreKind::Redis {
            let why = "a store in Redis is not opened read-only: take a backup, and run `syncline run --read-only FILE`";
            return Err(Error::Transfer(why.to_owned()));
        }
        let file = open_file(&backup.map_or_else(|| settings.journal_path(), Path::to_owned)).await?;
        let folder = std::env::temp_dir().join(format!("syncline-read-only-{:x}", clock::seed()));
        let broken = |error| Error::Directory { path: folder.clone(), error };
        let own = std::path::absolute(&settings.node.data_dir).map_err(broken)?;
        private::create_directory(&folder).map_err(broken)?;
        settings.node.data_dir.clone_from(&folder);
        settings.archive.folder = settings.archive.folder.map(|archive| own.join(archive));
        settings.audit.heads_dir = own.join(&settings.audit.heads_dir);
        (settings.journal.store, settings.journal.path) =
            (StoreKind::Embedded, PathBuf::from("journal.redb"));
        settings.cluster.listen = None;
        let copy = Self { settings };
        let key = own.join(syncline_operations::OWN_KEY);
        if key.exists() {
            std::fs::copy(key, folder.join(syncline_operations::OWN_KEY)).map_err(broken)?;
        }
        let path = copy.settings.journal_path();
        run_blocking(move || file.copy_to(&path, &[(BACKUP_MARK, None), (CLOSED_MARK, None)])).await?;
        Ok(copy)
    }
}

impl Drop for StoreCopy {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.settings.node.data_dir);
    }
}

/// Removes all that reaches other systems, except the connector of the archive. The node then needs none of their secrets either.
pub(super) fn disconnect(integration: &mut Integration, settings: &Settings) {
    integration.connectors.retain(|name, _| Some(&**name) == settings.archive.connector.as_deref());
    integration.sources.clear();
    integration.senders.clear();
    integration.notices = None;
}

/// An archive that refuses writes.
#[derive(Debug)]
pub(super) struct ReadOnlyArchive(pub(super) Arc<dyn ArchiveObjects>);

#[syncline_macros::async_impl]
impl ArchiveObjects for ReadOnlyArchive {
    async fn create(&self, _name: &str, _content: Bytes) -> Result<(), String> {
        Err("this node is read-only".to_owned())
    }

    async fn read(&self, name: &str, range: Range<u64>) -> Result<Option<Bytes>, String> {
        self.0.read(name, range).await
    }
}
