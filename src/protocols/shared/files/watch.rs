//! Takes the files of a folder one after the other, in parts.
//!
//! The cursor that comes with each call says how far the file was read. It is journaled after the rows, so a file is archived or deleted only when
//! all of it is stored, and a repeated call does no harm.
//!
//! A folder is read in the order of its files' times, so that a backlog gives the same result as reading each file on arrival. A bucket is
//! read in the order of names, because an object's version contains no time.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use parking_lot::Mutex;
use sha2::{Digest as _, Sha256};
use syncline_base::folder::{
    FileOrder, FileProgress, FileVersion, FolderCursor, FolderPart, FolderRules, PART_MAX,
};
use syncline_base::wildcard::is_match;
use syncline_connector::protocol::FolderRead;
use tokio::time::Instant;

use super::store::{FileEntry, FileError, FilePageRequest, WatchedStore, join};

/// The longest time for which a call waits to see whether a new file still changes. With a longer `settled`, the next call looks again.
const WAIT_MAX: Duration = Duration::from_secs(10);

/// Bytes read at once to compute the hash of a file.
const HASH_PART: usize = 4 << 20;

/// Names in a page of a bucket's list: in the page that is counted, and in the one in which the next file is expected.
const PAGE_MAX: usize = 1000;
const PAGE_MIN: usize = 20;

/// Maximum number of files with other names that are reported.
const OTHERS_MAX: usize = 100;

/// The times since which the files of each watched folder have not changed, as far as this node has seen.
#[derive(Debug, Default)]
pub(crate) struct SeenFiles(Mutex<BTreeMap<String, SeenFolder>>);

type SeenFolder = BTreeMap<String, (FileEntry, Instant)>;

impl SeenFiles {
    /// Notes the files of a folder. Returns the names of those that have not changed for `settled`.
    fn note(&self, folder: &str, files: &[FileEntry], settled: Duration) -> BTreeSet<String> {
        let now = Instant::now();
        let mut folders = self.0.lock();
        let before = folders.remove(folder).unwrap_or_default();
        let since = |file: &FileEntry| match before.get(&file.name) {
            Some((known, since)) if known == file => *since,
            _ => now,
        };
        let seen: SeenFolder =
            files.iter().map(|file| (file.name.clone(), (file.clone(), since(file)))).collect();
        let ready = seen.iter().filter(|(_, (_, since))| now.duration_since(*since) >= settled);
        let ready = ready.map(|(name, _)| name.clone()).collect();
        folders.insert(folder.to_owned(), seen);
        ready
    }
}

/// Returns the next part of the files in `folder`, a [`FolderPart`] in JSON.
pub(crate) async fn take(
    store: &dyn WatchedStore,
    folder: &str,
    request: &FolderRead,
    seen: &SeenFiles,
) -> Result<String, FileError> {
    if request.rules.mailbox.is_some() {
        return Err(FileError::Invalid("only a mail server (`imaps://`) has a `mailbox`".to_owned()));
    }
    if store.is_bucket() && request.rules.order == Some(FileOrder::Time) {
        let why = "a bucket is read by name: delete `order: time`, and begin the names with a sortable date";
        return Err(FileError::Invalid(why.to_owned()));
    }
    let watched = WatchedFolder { store, address: &request.url, path: folder, rules: &request.rules, seen };
    let part = watched.take(request.cursor.as_deref().and_then(FolderCursor::parse)).await?;
    serde_json::to_string(&part).map_err(|error| FileError::Failed(error.to_string()))
}

struct WatchedFolder<'w> {
    store: &'w dyn WatchedStore,
    address: &'w str,
    path: &'w str,
    rules: &'w FolderRules,
    seen: &'w SeenFiles,
}

impl WatchedFolder<'_> {
    async fn take(&self, cursor: Option<FolderCursor>) -> Result<FolderPart, FileError> {
        let after = match cursor {
            None => None,
            Some(cursor) if cursor.progress == FileProgress::Reading => {
                if self.is_there(&cursor.file).await? {
                    return self.read_part(cursor.file, cursor.offset, None).await;
                }
                // It has been removed or replaced; a replacement is read like any new file.
                None
            }
            Some(cursor) => {
                if cursor.progress == FileProgress::Stored {
                    self.archive_or_delete(&cursor.file).await?;
                }
                Some(to_entry(&cursor.file))
            }
        };
        let mut others = Vec::new();
        let (next, waiting) = if self.store.is_bucket() {
            self.choose_object(after.as_ref().map_or("", |file| &file.name), &mut others).await?
        } else {
            self.choose(after.as_ref(), &mut others).await.map(|(next, waiting)| (next, Some(waiting)))?
        };
        let Some(file) = next else {
            return Ok(FolderPart { waiting, others, ..FolderPart::default() });
        };
        let first = async {
            let id = self.compute_fingerprint(&file).await?;
            self.read_part(to_version(&file, id), 0, waiting).await
        };
        match first.await {
            // A bucket gives its rights to all objects alike.
            Err(FileError::Denied(why)) if !self.store.is_bucket() => {
                let file = Some(to_version(&file, hash_entry(&file)));
                Ok(FolderPart { file, is_last: true, waiting, denied: Some(why), ..FolderPart::default() })
            }
            part => part,
        }
    }

    /// Returns the key by which files are read in turn.
    fn rank<'f>(&self, file: &'f FileEntry) -> (i64, &'f str) {
        (if self.rules.order == Some(FileOrder::Name) { 0 } else { file.modified }, &file.name)
    }

    /// Returns the first object after `after`, with one page of the list in memory. At the beginning and the end of a run, also returns how many
    /// objects of the first page are not stored yet, and sets `others`.
    async fn choose_object(
        &self,
        after: &str,
        others: &mut Vec<String>,
    ) -> Result<(Option<FileEntry>, Option<u64>), FileError> {
        let prefix = self.rules.files.split('*').next().unwrap_or_default();
        let count =
            |files: &[FileEntry]| files.iter().filter(|file| self.is_wanted(&file.name)).count() as u64;
        let (mut token, mut waiting) = (None, None);
        loop {
            let files_max = if token.is_none() && !after.is_empty() { PAGE_MIN } else { PAGE_MAX };
            let page =
                self.store.list_page(self.path, FilePageRequest { prefix, after, token, files_max }).await?;
            if waiting.is_none() && after.is_empty() {
                (waiting, *others) = (Some(count(&page.files)), self.list_others(&page.files));
            }
            for file in
                page.files.iter().filter(|file| file.name.as_str() > after && self.is_wanted(&file.name))
            {
                if self.rules.marker.is_none() {
                    return Ok((Some(file.clone()), waiting));
                }
                for marker in self.list_markers(&file.name) {
                    let is_beyond =
                        page.next.is_some() && page.files.last().is_some_and(|last| last.name < marker);
                    if page.files.iter().any(|other| other.name == marker)
                        || (is_beyond && self.store.find_file(&join(self.path, &marker)).await?.is_some())
                    {
                        return Ok((Some(file.clone()), waiting));
                    }
                }
            }
            token = page.next;
            if token.is_none() {
                break;
            }
        }
        if waiting.is_none() {
            let first = FilePageRequest { prefix, files_max: PAGE_MAX, ..FilePageRequest::default() };
            let files = self.store.list_page(self.path, first).await?.files;
            (waiting, *others) = (Some(count(&files)), self.list_others(&files));
        }
        Ok((None, waiting))
    }

    /// Returns the first file after `after` that is complete, and how many are not stored yet. Sets `others`.
    async fn choose(
        &self,
        after: Option<&FileEntry>,
        others: &mut Vec<String>,
    ) -> Result<(Option<FileEntry>, u64), FileError> {
        let settled = Duration::from_millis(self.rules.settled_ms);
        let mut has_waited = settled > WAIT_MAX;
        loop {
            let all = self.store.list_page(self.path, FilePageRequest::default()).await?.files;
            *others = self.list_others(&all);
            let names: BTreeSet<&str> = all.iter().map(|file| file.name.as_str()).collect();
            let mut files: Vec<FileEntry> =
                all.iter().filter(|file| self.is_wanted(&file.name)).cloned().collect();
            files.sort_by(|one, other| self.rank(one).cmp(&self.rank(other)));
            let key = format!("{} {}", self.address, self.rules.files);
            let ready = match &self.rules.marker {
                Some(_) => {
                    let has_marker = |file: &&FileEntry| {
                        self.list_markers(&file.name).iter().any(|marker| names.contains(&**marker))
                    };
                    files.iter().filter(has_marker).map(|file| file.name.clone()).collect()
                }
                None => self.seen.note(&key, &files, settled),
            };
            let waiting = files.len() as u64;
            let is_later = |file: &FileEntry| after.is_none_or(|after| self.rank(file) > self.rank(after));
            let is_changing = self.rules.marker.is_none()
                && files.iter().any(|file| is_later(file) && !ready.contains(&file.name));
            let next = files.into_iter().find(|file| is_later(file) && ready.contains(&file.name));
            if next.is_some() || has_waited || !is_changing {
                return Ok((next, waiting));
            }
            has_waited = true;
            tokio::time::sleep(settled).await;
        }
    }

    /// Returns true if a file with this name should be read.
    fn is_wanted(&self, name: &str) -> bool {
        self.may_have_data(name) && is_match(&self.rules.files.to_lowercase(), &name.to_lowercase())
    }

    /// Returns false for markers, for hidden files, which `put` has not finished, and for the locks of Excel.
    fn may_have_data(&self, name: &str) -> bool {
        let is_marker = self.list_markers("").iter().any(|marker| name.ends_with(marker));
        !name.starts_with('.') && !name.starts_with("~$") && !is_marker
    }

    /// Returns the names of the files that are not read because of their names.
    fn list_others(&self, files: &[FileEntry]) -> Vec<String> {
        let names = files.iter().map(|file| &file.name);
        let others: BTreeSet<_> =
            names.filter(|name| self.may_have_data(name) && !self.is_wanted(name)).collect();
        others.into_iter().take(OTHERS_MAX).cloned().collect()
    }

    /// Returns the names that the marker of a file may have: as declared, or with the ending in one case.
    fn list_markers(&self, name: &str) -> BTreeSet<String> {
        let endings = self
            .rules
            .marker
            .iter()
            .flat_map(|marker| [marker.clone(), marker.to_lowercase(), marker.to_uppercase()]);
        endings.map(|ending| format!("{name}{ending}")).collect()
    }

    async fn is_there(&self, file: &FileVersion) -> Result<bool, FileError> {
        Ok(self.store.find_file(&join(self.path, &file.name)).await? == Some(to_entry(file)))
    }

    async fn read_part(
        &self,
        file: FileVersion,
        offset: u64,
        waiting: Option<u64>,
    ) -> Result<FolderPart, FileError> {
        let path = join(self.path, &file.name);
        let content = self.store.read_version(&path, &to_entry(&file), offset, PART_MAX).await?;
        let is_last = content.len() < PART_MAX || offset + content.len() as u64 >= file.size;
        Ok(FolderPart {
            file: Some(file),
            offset,
            data: STANDARD.encode(content),
            is_last,
            waiting,
            ..FolderPart::default()
        })
    }

    async fn compute_fingerprint(&self, file: &FileEntry) -> Result<String, FileError> {
        if !self.rules.is_hashed {
            return Ok(hash_entry(file));
        }
        let mut hash = Sha256::new();
        let (path, mut offset) = (join(self.path, &file.name), 0);
        loop {
            let content = self.store.read_version(&path, file, offset, HASH_PART).await?;
            hash.update(&content);
            offset += content.len() as u64;
            if content.len() < HASH_PART {
                return Ok(hex::encode(&hash.finalize()[..16]));
            }
        }
    }

    /// Archives or deletes a completely stored file, unless it has been removed or replaced.
    async fn archive_or_delete(&self, file: &FileVersion) -> Result<(), FileError> {
        let path = join(self.path, &file.name);
        if !self.is_there(file).await? {
            return Ok(());
        }
        let version = to_entry(file);
        match &self.rules.archive {
            None => self.store.remove_version(&path, &version).await?,
            Some(archive) => {
                let archive = join(self.path, archive);
                let mut target = join(&archive, &file.name);
                // An object with the same tag is the copy of a call that was interrupted.
                let is_other = |found: FileEntry| found.tag.is_empty() || found != version;
                if self.store.find_file(&target).await?.is_some_and(is_other) {
                    target = join(&archive, &add_to_name(&file.name, &file.id[..8]));
                }
                self.store.archive_version(&path, &version, &archive, &target).await?;
            }
        }
        for marker in self.list_markers(&path) {
            if let Some(found) = self.store.find_file(&marker).await? {
                return self.store.remove_version(&marker, &found).await;
            }
        }
        Ok(())
    }
}

/// Returns an id that does not depend on the file's content.
fn hash_entry(file: &FileEntry) -> String {
    hex::encode(&Sha256::digest(format!("{} {} {}{}", file.name, file.size, file.modified, file.tag))[..16])
}

fn to_version(file: &FileEntry, id: String) -> FileVersion {
    FileVersion {
        name: file.name.clone(),
        size: file.size,
        modified: file.modified,
        id,
        tag: file.tag.clone(),
    }
}

fn to_entry(file: &FileVersion) -> FileEntry {
    FileEntry { name: file.name.clone(), size: file.size, modified: file.modified, tag: file.tag.clone() }
}

/// Returns `stock.1f2e3d4c.csv` for `stock.csv`.
fn add_to_name(name: &str, more: &str) -> String {
    match name.rsplit_once('.') {
        Some((stem, ending)) if !stem.is_empty() => format!("{stem}.{more}.{ending}"),
        _ => format!("{name}.{more}"),
    }
}

#[cfg(test)]
mod tests;
