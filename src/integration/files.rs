//! The files of an integration: read from a directory, and hashed.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use sha2::{Digest as _, Sha256};
use syncline_encodings::SchemaLanguage;
use syncline_formats::content::decode_text;

use crate::environment::{ENVIRONMENTS, has_key, is_overlay};
use crate::packages::undo;

/// The reasons why a directory cannot be read at all.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A file or directory could not be read. Nothing was loaded.
    #[error("cannot read {path}: {error}")]
    Unreadable {
        /// The file or directory.
        path: PathBuf,
        /// The cause.
        #[source]
        error: std::io::Error,
    },
    /// The directory does not exist.
    #[error(
        "there is no directory {0}: name the one that has your integration, or make one with `syncline init`"
    )]
    Missing(PathBuf),
    /// The directory contains no part of an integration.
    #[error(
        "{0} holds no company.yaml, processes/, sources/ or connectors/: name the directory that has them, or make one with `syncline init DIR`"
    )]
    Empty(PathBuf),
}

/// The subdirectories of an integration.
pub const PARTS: [&str; 19] = [
    "processes",
    "sources",
    "connectors",
    "schemas",
    "migrations",
    "slos",
    "people",
    "rights",
    "notices",
    "streams",
    VIEWS,
    "edi",
    BANKS,
    "types",
    "expressions",
    "functions",
    "roles",
    DATABASES,
    TABLES,
];

/// The file that says which packages are used, and which connector fills each role.
pub const COMPANY: &str = "company.yaml";

/// The file that pins the packages.
pub const LOCK: &str = "syncline.lock";

/// The folder with a copy of each pinned package.
pub const UNPACKED: &str = ".packages";

/// The folder with the process versions that an update has replaced.
pub const EARLIER: &str = ".packages/earlier";

/// The folder of the user's own packages.
pub const OWN: &str = "packages";

/// The folder of the files that describe databases.
pub(crate) const DATABASES: &str = "databases";

/// The folder of the layouts of banks' tables.
pub(crate) const BANKS: &str = "banks";

/// The folder of the views.
pub(crate) const VIEWS: &str = "views";

/// The subdirectory of the lookup tables, which are CSV files.
const TABLES: &str = "tables";

/// The files of an integration: text by path relative to its directory, sorted.
pub type Files = BTreeMap<String, String>;

/// Reads the files of a directory into memory.
pub fn read_files(directory: &Path) -> Result<Files, Error> {
    if !directory.is_dir() {
        return Err(Error::Missing(directory.to_owned()));
    }
    let mut files = Files::new();
    for part in PARTS {
        let below = directory.join(part);
        if below.is_dir() {
            collect(&below, part, &mut files)?;
        }
    }
    // An integration from before there were views may keep other files in a folder of that name.
    files.retain(|name, text| !name.starts_with(VIEWS) || has_key(text, "view"));
    files.retain(|name, text| {
        !name.starts_with(BANKS) || has_key(text, "bank") || has_key(text, "settlement")
    });
    if directory.join(ENVIRONMENTS).is_dir() {
        collect(&directory.join(ENVIRONMENTS), ENVIRONMENTS, &mut files)?;
        files.retain(|name, text| !name.starts_with(ENVIRONMENTS) || is_overlay(text));
    }
    for name in [COMPANY, LOCK] {
        let path = directory.join(name);
        if path.is_file() {
            let text = std::fs::read(&path).map_err(|error| Error::Unreadable { path, error })?;
            files.insert(name.to_owned(), decode_text(&text));
        }
    }
    if files.contains_key(LOCK) || names_packages(&files) {
        for folder in [UNPACKED, OWN].into_iter().filter(|folder| directory.join(folder).is_dir()) {
            collect(&directory.join(folder), folder, &mut files)?;
        }
    }
    undo::read_through(directory, &mut files)
        .map_err(|error| Error::Unreadable { path: directory.join(undo::UNDO_FILE), error })?;
    if is_packaged(&files) || files.keys().any(|name| name != COMPANY && !name.starts_with(ENVIRONMENTS)) {
        return Ok(files);
    }
    Err(Error::Empty(directory.to_owned()))
}

/// Reads the user's own packages, also if `company.yaml` names none yet. Any other content of that folder is left out.
///
/// # Errors
/// If a file cannot be read.
#[doc(hidden)]
pub fn read_own_packages(directory: &Path) -> Result<Files, Error> {
    let mut files = Files::new();
    for entry in std::fs::read_dir(directory.join(OWN)).into_iter().flatten().flatten() {
        if entry.path().join("package.yaml").is_file() {
            collect(&entry.path(), &format!("{OWN}/{}", entry.file_name().to_string_lossy()), &mut files)?;
        }
    }
    Ok(files)
}

fn names_packages(files: &Files) -> bool {
    files.get(COMPANY).is_some_and(|text| has_key(text, "uses") || has_key(text, "systems"))
}

/// Returns true if an integration uses packages. An older one may have a `company.yaml` of another program, with any keys.
pub fn is_packaged(files: &Files) -> bool {
    let has_own_processes = files.keys().any(|name| name.starts_with("processes/"));
    let has_manifest = files.keys().any(|name| is_in_package(name) && name.ends_with("/package.yaml"));
    files.contains_key(LOCK) || (names_packages(files) && (has_manifest || !has_own_processes))
}

pub(crate) fn is_in_package(name: &str) -> bool {
    matches!(name.split_once('/'), Some((UNPACKED | OWN, _)))
}

/// Returns true if the file at this path in a package belongs to it. Hidden files and notes do not.
pub(crate) fn is_package_file(path: &str) -> bool {
    let ending = path.rsplit_once('.').map(|(_, ending)| ending.to_ascii_lowercase());
    matches!(ending.as_deref(), Some("yaml" | "yml" | "json" | "csv" | "sql" | "avsc" | "proto"))
        && !path.split('/').any(|name| name.starts_with('.'))
}

/// Returns the name by which problems refer to a file of the directory `prefix`.
pub(crate) fn name_in(prefix: &str, name: &str) -> String {
    if prefix.is_empty() { name.to_owned() } else { format!("{}/{name}", prefix.trim_end_matches('/')) }
}

fn collect(directory: &Path, name: &str, files: &mut Files) -> Result<(), Error> {
    let unreadable = |path: &Path| {
        let path = path.to_owned();
        move |error| Error::Unreadable { path, error }
    };
    for entry in std::fs::read_dir(directory).map_err(unreadable(directory))? {
        let path = entry.map_err(unreadable(directory))?.path();
        let Some(file) = path.file_name().and_then(|file| file.to_str()) else { continue };
        let name = format!("{name}/{file}");
        if path.is_dir() {
            collect(&path, &name, files)?;
        } else if is_read(&name) {
            // Reading a named pipe or a device might never end.
            if !std::fs::metadata(&path).map_err(unreadable(&path))?.is_file() {
                let error =
                    std::io::Error::other("it is not a regular file; remove it or put a file in its place");
                return Err(Error::Unreadable { path, error });
            }
            let text = std::fs::read(&path).map_err(unreadable(&path))?;
            files.insert(name, decode_text(&text));
        }
    }
    Ok(())
}

/// Returns the endings of the files in the part of an integration to which `name` belongs.
pub(crate) fn list_endings(name: &str) -> &'static [&'static str] {
    match name.split('/').next() {
        Some(TABLES) => &[".csv"],
        Some(DATABASES) => &[".sql"],
        _ => &[".yaml", ".yml", ".json"],
    }
}

/// Returns true if a file belongs to the integration. Those that macOS puts beside each file do not.
pub(crate) fn is_read(name: &str) -> bool {
    if is_in_package(name) {
        return name.split_once('/').is_some_and(|(_, path)| is_package_file(path));
    }
    let name = name.to_ascii_lowercase();
    let has_ending = list_endings(&name).iter().any(|ending| name.ends_with(ending));
    (has_ending || is_binary_schema(&name)) && !name.contains("/._")
}

/// Returns true if a file is a schema in Avro or Protobuf.
pub(crate) fn is_binary_schema(name: &str) -> bool {
    name.starts_with("schemas/") && SchemaLanguage::of_file(name).is_some()
}

pub(crate) fn is_table(name: &str) -> bool {
    name.split('/').next() == Some(TABLES)
}

/// Hashes the files: see [`Integration::hash`](crate::Integration::hash).
pub fn hash_files(files: &Files) -> String {
    let mut hash = Sha256::new();
    for part in files.iter().flat_map(|(name, text)| [name, text]) {
        hash.update(part.len().to_be_bytes());
        hash.update(part);
    }
    hex::encode(&hash.finalize()[..6])
}
