//! The file operations of local folders and SFTP servers, and those with which a folder or a bucket is watched.

use std::fmt;

use async_trait::async_trait;
use syncline_connector::protocol::{CallError, RefusalKind};

/// The error of a file operation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum FileError {
    /// There was no connection; nothing was done.
    Unsent(String),
    /// The connection ended; it may have been done.
    Lost(String),
    /// The server does not accept the credentials.
    Unauthorized(String),
    /// The file or folder does not exist.
    Missing(String),
    /// Permission was denied.
    Denied(String),
    /// The call makes no sense, now or later.
    Invalid(String),
    /// The server did nothing and may do it later.
    Busy(String),
    /// Anything else, e.g. a full disk. It may pass.
    Failed(String),
}

impl From<FileError> for CallError {
    fn from(error: FileError) -> Self {
        let (kind, why) = match error {
            FileError::Unsent(why) => return Self::Unsent(why),
            FileError::Lost(why) => return Self::Lost(why),
            FileError::Invalid(why) => (RefusalKind::Invalid, why),
            FileError::Unauthorized(why) => (RefusalKind::Credentials, why),
            FileError::Denied(why) => (RefusalKind::Denied, why),
            FileError::Missing(why) => (RefusalKind::Missing, why),
            FileError::Busy(why) => (RefusalKind::Busy, why),
            FileError::Failed(why) => (RefusalKind::Failed, why),
        };
        Self::Refused(kind, why.into())
    }
}

/// A file in a folder.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct FileEntry {
    /// The name, without its folder.
    pub(crate) name: String,
    /// Bytes.
    pub(crate) size: u64,
    /// The time of the last change, in milliseconds since the Unix epoch.
    pub(crate) modified: i64,
    /// The `ETag` of an object; empty in a file system.
    pub(crate) tag: String,
}

/// A file system: local folders or an SFTP server. Paths are those of the place.
#[async_trait]
pub(crate) trait FileStore: fmt::Debug + Send + Sync {
    /// Lists the regular files of a folder: no folders, and no links, which could lead anywhere.
    async fn list(&self, folder: &str) -> Result<Vec<FileEntry>, FileError>;
    /// Returns a regular file; `None` if there is none.
    async fn find(&self, path: &str) -> Result<Option<FileEntry>, FileError>;
    /// Reads at most `length` bytes from `offset` on; fewer only at the end of the file.
    async fn read(&self, path: &str, offset: u64, length: usize) -> Result<Vec<u8>, FileError>;
    /// Writes a new file, replacing an existing one.
    async fn write(&self, path: &str, content: &[u8]) -> Result<(), FileError>;
    /// Renames a file, replacing an existing one.
    async fn rename(&self, from: &str, to: &str) -> Result<(), FileError>;
    /// Deletes a file, if it is there.
    async fn remove(&self, path: &str) -> Result<(), FileError>;
    /// Creates a folder, if it is not there.
    async fn create_folder(&self, path: &str) -> Result<(), FileError>;
}

/// The part of a folder that a list must have. A file system lists all of it.
#[derive(Debug, Default)]
pub(crate) struct FilePageRequest<'p> {
    /// The beginning of the names.
    pub(crate) prefix: &'p str,
    /// The name after which the list begins.
    pub(crate) after: &'p str,
    /// [`FilePage::next`] of the page before.
    pub(crate) token: Option<String>,
    pub(crate) files_max: usize,
}

/// Files of a folder.
#[derive(Debug)]
pub(crate) struct FilePage {
    pub(crate) files: Vec<FileEntry>,
    /// Set if there is another page.
    pub(crate) next: Option<String>,
}

/// A file system or a bucket that is watched. Calls with a `file` mean that version, and fail with [`describe_change`] if they meet another.
#[async_trait]
pub(crate) trait WatchedStore: Send + Sync {
    /// Returns true if files appear whole, and are listed in pages by the order of their names.
    fn is_bucket(&self) -> bool;
    /// Lists the files of a folder.
    async fn list_page(&self, folder: &str, page: FilePageRequest<'_>) -> Result<FilePage, FileError>;
    /// Returns a file; `None` if there is none.
    async fn find_file(&self, path: &str) -> Result<Option<FileEntry>, FileError>;
    /// Reads at most `length` bytes from `offset` on; fewer only at the end of the file.
    async fn read_version(
        &self,
        path: &str,
        file: &FileEntry,
        offset: u64,
        length: usize,
    ) -> Result<Vec<u8>, FileError>;
    /// Moves a file to the path `to` in the folder `archive`. After a crash, it is at one of the two paths or at both.
    async fn archive_version(
        &self,
        path: &str,
        file: &FileEntry,
        archive: &str,
        to: &str,
    ) -> Result<(), FileError>;
    /// Deletes a file, if it is there.
    async fn remove_version(&self, path: &str, file: &FileEntry) -> Result<(), FileError>;
}

/// A file system cannot rename or delete with a condition, so the caller looks at the file just before.
#[async_trait]
impl<S: FileStore> WatchedStore for S {
    fn is_bucket(&self) -> bool {
        false
    }

    async fn list_page(&self, folder: &str, _: FilePageRequest<'_>) -> Result<FilePage, FileError> {
        Ok(FilePage { files: self.list(folder).await?, next: None })
    }

    async fn find_file(&self, path: &str) -> Result<Option<FileEntry>, FileError> {
        self.find(path).await
    }

    async fn read_version(
        &self,
        path: &str,
        file: &FileEntry,
        offset: u64,
        length: usize,
    ) -> Result<Vec<u8>, FileError> {
        let content = self.read(path, offset, length).await;
        if self.find(path).await?.as_ref() == Some(file) { content } else { Err(describe_change()) }
    }

    async fn archive_version(
        &self,
        path: &str,
        _: &FileEntry,
        archive: &str,
        to: &str,
    ) -> Result<(), FileError> {
        self.create_folder(archive).await?;
        self.rename(path, to).await
    }

    async fn remove_version(&self, path: &str, _: &FileEntry) -> Result<(), FileError> {
        self.remove(path).await
    }
}

/// Returns the error for a file that was replaced or removed during a call. The repeated call finds that out, and begins anew.
pub(crate) fn describe_change() -> FileError {
    FileError::Busy("the file has changed while it was read".to_owned())
}

/// Returns the path of a file in a folder.
pub(crate) fn join(folder: &str, name: &str) -> String {
    format!("{}/{name}", folder.trim_end_matches('/'))
}
