//! The storage of an archive: objects that are written once, and read in ranges.

use std::fmt;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read as _, Seek as _, SeekFrom, Write as _};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use syncline_base::clock;
use syncline_base::secret::private;
use syncline_journal::Error;
use tokio::sync::Semaphore;

/// Maximum number of bytes in one read.
const READ_MAX: u64 = 8 << 20;

/// Begins the text of [`access_error`].
pub(crate) const UNUSABLE: &str = "the archive cannot be used";

/// Time limit for a call of a folder, which may be on a network.
const FOLDER_TIMEOUT: Duration = Duration::from_mins(1);

/// The time for which a message or a person waits for a small read. It is below the limits of a request and of a hand-over, so that those
/// name the archive or end in time.
const READ_PATIENCE: Duration = Duration::from_secs(5);

/// Limits the threads that wait for a folder which does not answer.
static FOLDER_THREADS: Semaphore = Semaphore::const_new(16);

/// A folder or a bucket. Errors are texts that name it and the cause.
#[async_trait]
pub trait ArchiveObjects: fmt::Debug + Send + Sync + 'static {
    /// Writes an object durably, whole or not at all. If the name is taken, it changes nothing and succeeds.
    async fn create(&self, name: &str, content: Bytes) -> Result<(), String>;
    /// Reads a range of an object, as far as the object reaches; `None` if there is none.
    async fn read(&self, name: &str, range: Range<u64>) -> Result<Option<Bytes>, String>;
}

/// An archive in a folder. The folder must exist: created here, it could hide a disk that is not mounted.
#[derive(Debug)]
pub struct ArchiveFolder(pub PathBuf);

impl ArchiveFolder {
    async fn run<T: Send + 'static>(
        &self,
        name: &str,
        work: impl FnOnce(&Path, &Path) -> io::Result<T> + Send + 'static,
    ) -> Result<T, String> {
        let (root, path) = (self.0.clone(), self.0.join(name));
        let done = tokio::time::timeout(FOLDER_TIMEOUT, async {
            let turn = FOLDER_THREADS.acquire().await;
            let work = move || {
                let _turn = turn;
                if !root.is_dir() {
                    return Err(format!("there is no folder {}; create or mount it", root.display()));
                }
                work(&root, &path).map_err(|error| format!("{}: {error}", path.display()))
            };
            tokio::task::spawn_blocking(work).await.map_err(|error| error.to_string())?
        });
        done.await.map_err(|_elapsed| format!("{} does not answer", self.0.display()))?
    }
}

#[async_trait]
impl ArchiveObjects for ArchiveFolder {
    async fn create(&self, name: &str, content: Bytes) -> Result<(), String> {
        self.run(name, move |root, path| {
            private::create_directory(path.parent().unwrap_or(root))?;
            let fresh = path.with_extension(format!("{:x}.part", clock::seed()));
            let mut file = private::options().write(true).create_new(true).open(&fresh)?;
            // Unlike a rename, a link never replaces a file.
            let linked = file
                .write_all(&content)
                .and_then(|()| file.sync_all())
                .and_then(|()| fs::hard_link(&fresh, path));
            let _ = fs::remove_file(&fresh);
            linked.or_else(
                |error| if error.kind() == ErrorKind::AlreadyExists { Ok(()) } else { Err(error) },
            )?;
            let mut folders = path.ancestors().skip(1).take_while(|folder| folder.starts_with(root));
            folders.try_for_each(|folder| File::open(folder)?.sync_all())
        })
        .await
    }

    async fn read(&self, name: &str, range: Range<u64>) -> Result<Option<Bytes>, String> {
        self.run(name, move |_, path| {
            let mut file = match File::open(path) {
                Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
                file => file?,
            };
            file.seek(SeekFrom::Start(range.start))?;
            let mut content = Vec::new();
            file.take(range.end - range.start).read_to_end(&mut content)?;
            Ok(Some(content.into()))
        })
        .await
    }
}

/// Waits for a read of about `bytes`, with a further second for each MiB.
pub(crate) async fn limit_wait<T>(
    bytes: u64,
    read: impl Future<Output = Result<T, Error>>,
) -> Result<T, Error> {
    let limit = READ_PATIENCE + Duration::from_secs(bytes >> 20);
    let silent = |_elapsed| access_error(format!("it has not answered in {} s", limit.as_secs()));
    tokio::time::timeout(limit, read).await.map_err(silent)?
}

/// Reads a range that must exist.
pub(crate) async fn read_exact(
    objects: &dyn ArchiveObjects,
    name: &str,
    range: Range<u64>,
) -> Result<Bytes, Error> {
    let (mut content, mut start) = (Vec::new(), range.start);
    while start < range.end {
        let end = range.end.min(start + READ_MAX);
        let part = objects.read(name, start..end).await.map_err(access_error)?;
        let part = part.ok_or_else(|| missing_error(name))?;
        if part.len() as u64 != end - start {
            return Err(damage_error(name, "is cut short"));
        }
        content.extend_from_slice(&part);
        start = end;
    }
    Ok(content.into())
}

#[expect(clippy::needless_pass_by_value, reason = "it stands in `map_err`")]
pub(crate) fn access_error(why: String) -> Error {
    Error::Unavailable(format!("{UNUSABLE}: {why}"))
}

/// Returns the error for a missing object. It is transient, because the usual cause is a disk that is not mounted.
pub(crate) fn missing_error(name: &str) -> Error {
    Error::Unavailable(format!(
        "the archive lacks {name}: check `[archive]` and its disk, or put a copy back"
    ))
}

pub(crate) fn damage_error(name: &str, what: &str) -> Error {
    Error::Corrupt(format!("{name} in the archive {what}: put a copy of it back"))
}
