//! Changes many files of a folder as one step, with a rollback journal.
//!
//! The undo file is written first, and has the old content of all that will change. While it exists, readers see that content, and the
//! next writer puts it back. Deleting it commits.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write as _};
use std::path::{Component, Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use syncline_base::file_lock::LockedFile;
use syncline_formats::content::decode_text;

/// The name of the undo file in an integration's directory.
pub const UNDO_FILE: &str = ".syncline-undo";

/// The name of a file until it is complete.
const DRAFT: &str = ".syncline-draft";

/// The new content of files, by their path in a folder; `None` deletes one.
pub type FileChanges = BTreeMap<String, Option<Vec<u8>>>;

/// One file in the undo file.
#[derive(Debug, Serialize, Deserialize)]
struct UndoEntry {
    name: String,
    /// The old content in Base64; `None` if the file is new.
    old: Option<String>,
    /// The digest of the new content; `None` if the file is deleted.
    new: Option<String>,
    /// True if the old file was a part of the integration.
    was_read: bool,
}

impl UndoEntry {
    /// Returns true if the file is as the command left it. One that a person has edited since is never put back.
    fn is_applied(&self, directory: &Path) -> io::Result<bool> {
        Ok(read_if_present(&directory.join(&self.name))?.as_deref().map(hash_content) == self.new)
    }

    fn decode_old(&self) -> io::Result<Option<Vec<u8>>> {
        self.old.as_ref().map(|old| STANDARD.decode(old).map_err(io::Error::other)).transpose()
    }
}

/// The sole right to change a folder, until it is dropped or its process ends.
#[derive(Debug)]
pub struct FolderWriter {
    directory: PathBuf,
    handle: LockedFile,
}

impl FolderWriter {
    /// Locks a folder, and undoes what an interrupted command has changed in it.
    ///
    /// # Errors
    /// [`ErrorKind::WouldBlock`] if another command is changing the folder; any other if it cannot be read or restored.
    pub fn open(directory: &Path) -> io::Result<Self> {
        let handle = LockedFile::try_exclusive(File::open(directory)?)?;
        let writer = Self { directory: directory.to_owned(), handle };
        writer.restore()?;
        Ok(writer)
    }

    /// Makes all changes or none. `before` has the files of the integration as they were read.
    ///
    /// # Errors
    /// The cause and the file, if one cannot be written. The folder then reads as before.
    pub fn write(&self, before: &BTreeMap<String, String>, changes: &FileChanges) -> io::Result<()> {
        let steps = self.list_steps(before, changes)?;
        let done = steps.iter().try_for_each(|(name, content)| self.put(name, content.as_deref()));
        if done.is_err() {
            // If this fails too, the undo file stays for the next command.
            let _ = self.restore();
        }
        done
    }

    /// Returns the writes in their order: the undo file, the changes, and the commit.
    fn list_steps(
        &self,
        before: &BTreeMap<String, String>,
        changes: &FileChanges,
    ) -> io::Result<Vec<(String, Option<Vec<u8>>)>> {
        let mut entries = Vec::new();
        for (name, new) in changes {
            check_name(name)?;
            entries.push(UndoEntry {
                name: name.clone(),
                old: read_if_present(&self.directory.join(name))?.map(|old| STANDARD.encode(old)),
                new: new.as_deref().map(hash_content),
                was_read: before.contains_key(name),
            });
        }
        let mut steps = vec![(UNDO_FILE.to_owned(), Some(serde_json::to_vec(&entries)?))];
        steps.extend(changes.clone());
        steps.push((UNDO_FILE.to_owned(), None));
        Ok(steps)
    }

    fn restore(&self) -> io::Result<()> {
        for entry in read_entries(&self.directory)? {
            self.remove(&self.directory.join(&entry.name).with_file_name(DRAFT))?;
            if entry.is_applied(&self.directory)? {
                self.put(&entry.name, entry.decode_old()?.as_deref())?;
            }
        }
        self.put(DRAFT, None)?;
        self.put(UNDO_FILE, None)
    }

    /// Replaces or deletes one file, atomically and durably.
    fn put(&self, name: &str, content: Option<&[u8]>) -> io::Result<()> {
        let path = self.directory.join(name);
        let done = match content {
            Some(content) => replace(&path, content),
            None => self.remove(&path),
        };
        done.map_err(|error| add_path(&error, &path))
    }

    /// Deletes a file, and the folders that are empty without it.
    fn remove(&self, path: &Path) -> io::Result<()> {
        match fs::remove_file(path) {
            Err(error) if !is_absent(&error) => return Err(error),
            _ => {}
        }
        for folder in path.ancestors().skip(1).take_while(|folder| *folder != self.directory) {
            if folder.is_dir() && fs::remove_dir(folder).is_err() {
                return File::open(folder)?.sync_all();
            }
        }
        self.handle.sync_all()
    }
}

fn replace(path: &Path, content: &[u8]) -> io::Result<()> {
    // A link stays a link.
    let path = fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
    let (folder, draft) = (path.parent().unwrap_or(&path), path.with_file_name(DRAFT));
    fs::create_dir_all(folder)?;
    let mut file = File::create(&draft)?;
    if let Ok(old) = fs::metadata(&path) {
        file.set_permissions(old.permissions())?;
    }
    file.write_all(content)?;
    file.sync_all()?;
    fs::rename(&draft, &path)?;
    File::open(folder)?.sync_all()
}

/// Gives `files`, which were read from `directory`, the content that they had before a command that has not finished.
///
/// # Errors
/// If the undo file is damaged, or a file that it names cannot be read.
pub fn read_through(directory: &Path, files: &mut BTreeMap<String, String>) -> io::Result<()> {
    for entry in read_entries(directory)? {
        if entry.is_applied(directory)? {
            match entry.decode_old()?.filter(|_| entry.was_read) {
                Some(old) => files.insert(entry.name, decode_text(&old)),
                None => files.remove(&entry.name),
            };
        }
    }
    Ok(())
}

fn read_entries(directory: &Path) -> io::Result<Vec<UndoEntry>> {
    let Some(json) = read_if_present(&directory.join(UNDO_FILE))? else { return Ok(Vec::new()) };
    let entries: Vec<UndoEntry> = serde_json::from_slice(&json).map_err(|_error| {
        io::Error::other(format!(
            "{UNDO_FILE} is damaged; delete it, and restore the folder from version control"
        ))
    })?;
    entries.iter().try_for_each(|entry| check_name(&entry.name))?;
    Ok(entries)
}

fn check_name(name: &str) -> io::Result<()> {
    if Path::new(name).components().all(|part| matches!(part, Component::Normal(_))) {
        return Ok(());
    }
    Err(io::Error::other(format!("{name} is outside the integration")))
}

/// Returns the content of a file; `None` if there is none.
///
/// # Errors
/// The cause and the path, if it cannot be read.
pub fn read_if_present(path: &Path) -> io::Result<Option<Vec<u8>>> {
    match fs::read(path) {
        Ok(content) => Ok(Some(content)),
        Err(error) if is_absent(&error) => Ok(None),
        Err(error) => Err(add_path(&error, path)),
    }
}

fn is_absent(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory)
}

fn add_path(error: &io::Error, path: &Path) -> io::Error {
    io::Error::new(error.kind(), format!("{}: {error}", path.display()))
}

fn hash_content(content: &[u8]) -> String {
    hex::encode(Sha256::digest(content))
}

#[cfg(test)]
mod tests;
