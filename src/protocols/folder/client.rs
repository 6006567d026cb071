//! Reads and writes the files of this machine.

use std::io::{self, ErrorKind, SeekFrom};
use std::os::unix::fs::MetadataExt as _;
use std::time::UNIX_EPOCH;

use async_trait::async_trait;
use syncline_connector::protocol::{CallContext, CallError, ProtocolCall, ProtocolClient};
use tokio::fs::{self, File, OpenOptions};
use tokio::io::{AsyncReadExt as _, AsyncSeekExt as _, AsyncWriteExt as _};

use crate::shared::files::location::PlaceAddress;
use crate::shared::files::store::{FileEntry, FileError, FileStore};
use crate::shared::files::watch::SeenFiles;
use crate::shared::files::{finish_within, get_url, serve};

/// The folders of this machine, with the rights of the program.
#[derive(Debug)]
pub(crate) struct LocalFolders;

fn to_file_error(path: &str, error: &io::Error) -> FileError {
    match error.kind() {
        ErrorKind::NotFound => {
            FileError::Missing(format!("there is no {path}: create it, or correct the path"))
        }
        ErrorKind::PermissionDenied => FileError::Denied(format!(
            "{path} may not be used by this program: change its owner or its permissions"
        )),
        _ => FileError::Failed(format!("{path}: {error}")),
    }
}

fn to_entry(name: String, metadata: &std::fs::Metadata) -> FileEntry {
    let modified = metadata.modified().ok().and_then(|at| at.duration_since(UNIX_EPOCH).ok());
    let modified = modified.and_then(|since| i64::try_from(since.as_millis()).ok()).unwrap_or_default();
    FileEntry { name, size: metadata.len(), modified, tag: String::new() }
}

/// Opens a regular file. A symbolic link is refused, even if it replaces the file at this moment: write access to a watched folder must not give
/// access to other files.
async fn open(path: &str) -> io::Result<File> {
    let file = File::open(path).await?;
    let (opened, there) = (file.metadata().await?, fs::symlink_metadata(path).await?);
    let is_same = (opened.dev(), opened.ino()) == (there.dev(), there.ino());
    if is_same && there.is_file() { Ok(file) } else { Err(io::Error::other("it is not a regular file")) }
}

#[async_trait]
impl FileStore for LocalFolders {
    async fn list(&self, folder: &str) -> Result<Vec<FileEntry>, FileError> {
        let failed = |error| to_file_error(folder, &error);
        let mut entries = fs::read_dir(folder).await.map_err(failed)?;
        let mut found = Vec::new();
        while let Some(entry) = entries.next_entry().await.map_err(failed)? {
            // Without metadata, it has just been removed.
            let Ok(metadata) = entry.metadata().await else { continue };
            if let (true, Ok(name)) = (metadata.is_file(), entry.file_name().into_string()) {
                found.push(to_entry(name, &metadata));
            }
        }
        Ok(found)
    }

    async fn find(&self, path: &str) -> Result<Option<FileEntry>, FileError> {
        match fs::symlink_metadata(path).await {
            Ok(metadata) => {
                let name = path.rsplit('/').next().unwrap_or(path).to_owned();
                Ok(metadata.is_file().then(|| to_entry(name, &metadata)))
            }
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(to_file_error(path, &error)),
        }
    }

    async fn read(&self, path: &str, offset: u64, length: usize) -> Result<Vec<u8>, FileError> {
        let read = async {
            let mut file = open(path).await?;
            file.seek(SeekFrom::Start(offset)).await?;
            let mut content = Vec::new();
            file.take(length as u64).read_to_end(&mut content).await?;
            Ok(content)
        };
        read.await.map_err(|error| to_file_error(path, &error))
    }

    async fn write(&self, path: &str, content: &[u8]) -> Result<(), FileError> {
        self.remove(path).await?;
        let written = async {
            // Never through a link that somebody has put there.
            let mut file = OpenOptions::new().write(true).create_new(true).open(path).await?;
            file.write_all(content).await?;
            file.sync_all().await
        };
        written.await.map_err(|error| to_file_error(path, &error))
    }

    async fn rename(&self, from: &str, to: &str) -> Result<(), FileError> {
        let renamed = async {
            fs::rename(from, to).await?;
            // The name is only safe from a power failure once its folder is written.
            let folder =
                to.rsplit_once('/').map_or(".", |(folder, _)| if folder.is_empty() { "/" } else { folder });
            File::open(folder).await?.sync_all().await
        };
        renamed.await.map_err(|error| to_file_error(to, &error))
    }

    async fn remove(&self, path: &str) -> Result<(), FileError> {
        match fs::remove_file(path).await {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(to_file_error(path, &error)),
            _ => Ok(()),
        }
    }

    async fn create_folder(&self, path: &str) -> Result<(), FileError> {
        match fs::create_dir(path).await {
            Err(error) if error.kind() != ErrorKind::AlreadyExists => Err(to_file_error(path, &error)),
            _ => Ok(()),
        }
    }
}

/// The client of one connector.
#[derive(Debug, Default)]
pub(super) struct FolderClient {
    seen: SeenFiles,
}

#[async_trait]
impl ProtocolClient for FolderClient {
    async fn call(&self, call: ProtocolCall, context: CallContext<'_>) -> Result<String, CallError> {
        let location = PlaceAddress::parse(get_url(&call)?).map_err(FileError::Invalid)?;
        finish_within(context.timeout, serve(&call, &location.path, &LocalFolders, &self.seen)).await
    }
}
