//! The files of a node's spools: one for each batch, written whole or not at all.
//!
//! ```text
//! spool/id                                                  a random number, which tells this disk from an empty one
//! spool/<home shard>-<source>/<number>-<arrival>-<requests>   CRC-32C of the rest u32, big endian | form u8 | payload
//! ```
//! A batch is flushed under another name first. So a torn write was never acknowledged, and a wrong checksum is damage.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};

use bytes::Bytes;
use syncline_base::clock;
use syncline_base::intake::{IntakeBatch, IntakeQueue, IntakeStore, IntakeStoreError};
use syncline_base::secret::private;
use syncline_model::id::ShardId;
use syncline_model::time::Timestamp;

/// The forms of a payload.
const PLAIN: u8 = 1;
const SEALED: u8 = 2;

/// The extension of a file that is not complete yet.
const PART: &str = "part";

/// A file takes whole blocks of the disk.
const BLOCK: u64 = 4096;

/// A batch on the disk.
#[derive(Debug)]
pub(crate) struct SpoolFile {
    pub(crate) path: PathBuf,
    /// Above that of all earlier batches of its spool.
    pub(crate) number: u64,
    pub(crate) oldest: Timestamp,
    pub(crate) requests: u32,
    /// The space that it takes.
    pub(crate) bytes: u64,
}

impl SpoolFile {
    /// Returns the file for a batch, and its content. Writes nothing.
    pub(crate) fn plan(
        folder: &Path,
        number: u64,
        batch: &IntakeBatch,
        sealed: Option<&[u8]>,
    ) -> (Self, Vec<u8>) {
        let IntakeBatch { requests, oldest, ref payload } = *batch;
        let (form, payload) = sealed.map_or((PLAIN, &payload[..]), |sealed| (SEALED, sealed));
        let mut content = [&[0, 0, 0, 0, form][..], payload].concat();
        let checksum = crc32c::crc32c(&content[4..]);
        content[..4].copy_from_slice(&checksum.to_be_bytes());
        let path = folder.join(format!("{number:012}-{}-{requests}", oldest.0));
        let bytes = (content.len() as u64).next_multiple_of(BLOCK);
        (Self { path, number, oldest, requests, bytes }, content)
    }

    fn parse(path: PathBuf, length: u64) -> Option<Self> {
        let (number, rest) = path.file_name()?.to_str()?.split_once('-')?;
        let (oldest, requests) = rest.rsplit_once('-')?;
        let (number, oldest, requests) =
            (number.parse().ok()?, Timestamp(oldest.parse().ok()?), requests.parse().ok()?);
        Some(Self { path, number, oldest, requests, bytes: length.next_multiple_of(BLOCK) })
    }

    /// Reads the batch. The inner error is the reason why it can never be read again.
    pub(crate) async fn load(
        &self,
        store: &dyn IntakeStore,
    ) -> Result<Result<IntakeBatch, &'static str>, IntakeStoreError> {
        let read = |path: &Path| match fs::read(path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            content => content.map(Some),
        };
        let Some(content) = use_disk(&self.path, read).await? else { return Ok(Err("their file is gone")) };
        let whole = content
            .split_first_chunk()
            .filter(|(sum, rest)| u32::from_be_bytes(**sum) == crc32c::crc32c(rest));
        let payload = match whole.and_then(|(_, rest)| rest.split_first()) {
            None => return Ok(Err("their file is damaged")),
            Some((&PLAIN, payload)) => Some(Bytes::copy_from_slice(payload)),
            Some((&SEALED, sealed)) => store.open_spooled(sealed).await?,
            Some(_) => {
                return Err(IntakeStoreError("a later release has written it: upgrade this node".to_owned()));
            }
        };
        let batch =
            payload.map(|payload| IntakeBatch { requests: self.requests, oldest: self.oldest, payload });
        Ok(batch.ok_or("an erasure has destroyed their key"))
    }
}

/// Runs `work` on a thread that may block. The error names the path.
pub(crate) async fn use_disk<T: Send + 'static>(
    path: &Path,
    work: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
) -> Result<T, IntakeStoreError> {
    let own = path.to_owned();
    let done = tokio::task::spawn_blocking(move || work(&own)).await;
    done.unwrap_or_else(|error| Err(io::Error::other(error)))
        .map_err(|error| IntakeStoreError(format!("the spool cannot use {}: {error}", path.display())))
}

/// Writes a new file. It survives a power cut once this returns.
pub(crate) fn write_whole(path: &Path, content: &[u8]) -> io::Result<()> {
    let fresh = path.with_added_extension(PART);
    let write = || {
        let mut file = private::create(&fresh)?;
        file.write_all(content)?;
        file.sync_all()?;
        fs::rename(&fresh, path)?;
        flush_parent(path)
    };
    write().inspect_err(|_| {
        let _ = (fs::remove_file(&fresh), fs::remove_file(path));
    })
}

/// Deletes a file, if it is there.
pub(crate) fn remove(path: &Path) -> io::Result<()> {
    fs::remove_file(path)
        .or_else(|error| if error.kind() == ErrorKind::NotFound { Ok(()) } else { Err(error) })
}

fn flush_parent(path: &Path) -> io::Result<()> {
    path.parent().map_or(Ok(()), |folder| File::open(folder)?.sync_all())
}

/// Returns the folder for the batches of a queue.
pub(crate) fn locate_folder(root: &Path, queue: &IntakeQueue) -> PathBuf {
    root.join(format!("{}-{}", queue.home.0, queue.source))
}

/// Creates the folders for the `wanted` queues. Returns the id of the disk, and the batches of those and of all other queues that have
/// some, in order.
pub(crate) fn open_folders(
    root: &Path,
    wanted: &[IntakeQueue],
) -> io::Result<(u64, BTreeMap<IntakeQueue, Vec<SpoolFile>>)> {
    for folder in wanted.iter().map(|queue| locate_folder(root, queue)) {
        private::create_directory(&folder)?;
        flush_parent(&folder)?;
    }
    flush_parent(root)?;
    let id_path = root.join("id");
    let known = fs::read_to_string(&id_path).ok().and_then(|text| text.parse().ok());
    let id = known.unwrap_or_else(clock::seed);
    if known.is_none() {
        write_whole(&id_path, id.to_string().as_bytes())?;
    }
    let mut queues = BTreeMap::new();
    for entry in fs::read_dir(root)? {
        let folder = entry?.path();
        let Some(queue) = parse_queue(&folder) else { continue };
        let files = list_files(&folder)?;
        if !files.is_empty() || wanted.contains(&queue) {
            queues.insert(queue, files);
        }
    }
    Ok((id, queues))
}

fn parse_queue(folder: &Path) -> Option<IntakeQueue> {
    let (home, source) = folder.file_name()?.to_str()?.split_once('-')?;
    Some(IntakeQueue { home: ShardId(home.parse().ok()?), source: source.into() })
}

/// Lists the batches of a folder in order, and deletes the remains of torn writes.
fn list_files(folder: &Path) -> io::Result<Vec<SpoolFile>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.extension().is_some_and(|extension| extension == PART) {
            remove(&path)?;
        } else if let Some(file) = SpoolFile::parse(path.clone(), fs::metadata(&path)?.len()) {
            files.push(file);
        } else {
            tracing::warn!(path = %path.display(), "unknown file in the spool is ignored");
        }
    }
    files.sort_by_key(|file| file.number);
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stored_form_stays_the_same() {
        let batch = IntakeBatch { requests: 2, oldest: Timestamp(70), payload: "ab".into() };
        let (file, content) = SpoolFile::plan(Path::new("s"), 5, &batch, None);
        assert_eq!(file.path, Path::new("s/000000000005-70-2"));
        assert_eq!(content, [&crc32c::crc32c(b"\x01ab").to_be_bytes()[..], b"\x01ab"].concat());
    }
}
