//! The token that a node creates at its first start for the local command line, if `auth.tokens` is empty. It is kept in the data directory.
//!
//! The command line of the same user finds it by the node's port, through a note in `~/.cache/syncline` with the token's path. The token
//! itself is only in the data directory, and only this user can read it.
//!
//! Without this token a node would be open by default, and so open to the world as soon as it is behind a proxy.

use std::fs;
use std::io::{self, Write as _};
use std::net::SocketAddr;
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use secrecy::SecretString;

use crate::clock;
use crate::secret::{Error, SecretRef};

/// Returns the path of the token in a node's data directory.
pub fn path(directory: &Path) -> PathBuf {
    directory.join("token")
}

/// Reads the token in a node's data directory, and creates it first if it is missing.
///
/// # Errors
/// If the token cannot be read or created, or is too short.
pub fn read_or_create(directory: &Path) -> Result<SecretString, Error> {
    let path = path(directory);
    if !path.exists() {
        create_token(&path).map_err(|source| Error::Unwritable { path: path.clone(), source })?;
    }
    SecretRef::File(path).resolve_token()
}

/// Writes 256 random bits. The file is renamed when it is complete, so that nobody reads a partial token.
fn create_token(path: &Path) -> io::Result<()> {
    let fresh = path.with_extension("new");
    let mut file = fs::File::options().write(true).create(true).truncate(true).mode(0o600).open(&fresh)?;
    let chance: String = std::iter::repeat_with(|| format!("{:016x}", clock::seed())).take(4).collect();
    writeln!(file, "{chance}")?;
    file.sync_all()?;
    fs::rename(fresh, path)
}

/// A note for the command line with the path of a running node's token. Dropping the value removes the note.
#[derive(Debug)]
pub struct TokenNote {
    place: PathBuf,
    token: PathBuf,
}

impl TokenNote {
    /// Writes the note. Returns none if there is no writable home directory; users must then pass `--token`.
    pub fn write(listens: SocketAddr, directory: &Path) -> Option<Self> {
        let (notes, token) = (notes_directory()?, fs::canonicalize(path(directory)).ok()?);
        let place = note_path(&notes, listens.port());
        let written = fs::DirBuilder::new().recursive(true).mode(0o700).create(&notes).and_then(|()| {
            remove_stale_notes(&notes)?;
            fs::write(&place, token.as_os_str().as_encoded_bytes())
        });
        match written {
            Ok(()) => Some(Self { place, token }),
            Err(error) => {
                tracing::info!(%error, "the command line needs `--token file:{}`", token.display());
                None
            }
        }
    }
}

impl Drop for TokenNote {
    fn drop(&mut self) {
        // Another node may have taken the port meanwhile.
        if read_note(&self.place).as_ref() == Some(&self.token) {
            let _ = fs::remove_file(&self.place);
        }
    }
}

/// Returns a reference to the token of this user's node on a port of this machine.
pub fn find(port: u16) -> Option<SecretRef> {
    let token = SecretRef::File(read_note(&note_path(&notes_directory()?, port))?);
    token.resolve_token().is_ok().then_some(token)
}

fn notes_directory() -> Option<PathBuf> {
    let home = std::env::var_os("HOME").filter(|home| !home.is_empty())?;
    Some(Path::new(&home).join(".cache/syncline"))
}

fn note_path(notes: &Path, port: u16) -> PathBuf {
    notes.join(format!("node-{port}"))
}

fn read_note(place: &Path) -> Option<PathBuf> {
    Some(PathBuf::from(fs::read_to_string(place).ok()?))
}

/// Removes the notes of killed nodes whose token no longer exists.
fn remove_stale_notes(notes: &Path) -> io::Result<()> {
    for entry in fs::read_dir(notes)? {
        let note = entry?.path();
        if read_note(&note).is_some_and(|token| !token.exists()) {
            let _ = fs::remove_file(note);
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use secrecy::ExposeSecret as _;

    use super::*;

    #[test]
    fn a_token_is_made_once_and_only_its_user_may_read_it() {
        let directory = tempfile::tempdir().unwrap();
        let token = read_or_create(directory.path()).unwrap();
        assert_eq!(token.expose_secret().len(), 64);
        assert_eq!(read_or_create(directory.path()).unwrap().expose_secret(), token.expose_secret());
        assert_eq!(fs::metadata(path(directory.path())).unwrap().permissions().mode() & 0o777, 0o600);
        let other = tempfile::tempdir().unwrap();
        assert_ne!(read_or_create(other.path()).unwrap().expose_secret(), token.expose_secret());
        assert!(
            read_or_create(&other.path().join("nowhere"))
                .unwrap_err()
                .to_string()
                .contains("cannot be written")
        );
    }

    #[test]
    fn notes_of_nodes_that_are_gone_are_forgotten() {
        let (notes, node) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        read_or_create(node.path()).unwrap();
        fs::write(note_path(notes.path(), 1), path(node.path()).to_str().unwrap()).unwrap();
        fs::write(note_path(notes.path(), 2), "/nowhere/token").unwrap();
        remove_stale_notes(notes.path()).unwrap();
        assert!(note_path(notes.path(), 1).exists() && !note_path(notes.path(), 2).exists());
    }
}
