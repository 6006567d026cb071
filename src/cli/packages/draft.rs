//! An integration's folder as a command means to leave it.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use syncline_actors::document::{Problems, Reader};
use syncline_actors::process::Process;
use syncline_integration::packages::undo::{FileChanges, FolderWriter, read_if_present};
use syncline_integration::packages::{EARLIER, Expansion, LOCK, OWN, Package, PackageLock, UNPACKED, expand};
use syncline_integration::review::list_changed_files;
use syncline_integration::{Files, Integration, read_files, read_in};

use crate::cli::output::{note, wrap};
use crate::cli::{CliError, lint, schema};
use crate::integration;
use crate::shipped::{list_packages, select_folder};

/// The folder for edited files that a command has replaced. Nothing reads it.
pub(super) const SET_ASIDE: &str = "set-aside";

/// The files of an integration before and after a command.
pub(in crate::cli) struct FolderDraft {
    pub(in crate::cli) directory: PathBuf,
    pub(super) before: Files,
    pub(in crate::cli) files: Files,
    /// The changes of files that are no part of the integration.
    pub(in crate::cli) others: FileChanges,
    pub(super) lock: PackageLock,
    /// Sentences for the user.
    pub(super) notes: Vec<String>,
    /// `None` for a preview.
    writer: Option<FolderWriter>,
}

/// Returns the error of a command that has changed nothing, wrapped for a terminal.
pub(in crate::cli) fn refuse(message: &str, fix: &str) -> CliError {
    let [message, fix] =
        [format!("{message}; nothing was written").as_str(), fix].map(|text| wrap(text, "error: ".len()));
    CliError::input(message.trim_start()).fix(fix.trim_start())
}

/// Makes a directory if it is missing, and takes the sole right to change it.
pub(in crate::cli) fn lock_folder(directory: &Path) -> Result<FolderWriter, CliError> {
    std::fs::create_dir_all(directory).and_then(|()| FolderWriter::open(directory)).map_err(|error| {
        match error.kind() {
            ErrorKind::WouldBlock => refuse(
                &format!("another command is changing {}", directory.display()),
                "try again when it has ended",
            ),
            _ => CliError::input(format!("cannot write {}: {error}", directory.display())),
        }
    })
}

impl FolderDraft {
    fn new(directory: &Path, files: Files, writer: Option<FolderWriter>) -> Self {
        let (others, lock, notes) = Default::default();
        Self { directory: directory.to_owned(), before: files.clone(), files, others, lock, notes, writer }
    }

    /// Begins an integration that is never written.
    pub(in crate::cli) fn in_memory(files: Files) -> Self {
        Self::new(Path::new(""), files, None)
    }

    /// Begins an integration in a new or empty directory.
    pub(in crate::cli) fn create(directory: &Path) -> Result<Self, CliError> {
        let used = CliError::input(format!("{} exists already", directory.display()))
            .fix("name another directory: `syncline init NAME`;\n       or add to this one: `syncline add PACKAGE`");
        if directory.is_file() {
            return Err(used);
        }
        let writer = lock_folder(directory)?;
        if std::fs::read_dir(directory).is_ok_and(|mut entries| entries.next().is_some()) {
            return Err(used);
        }
        Ok(Self::new(directory, Files::new(), Some(writer)))
    }

    /// Reads an integration. If `will_write`, no other command can change it until the draft is dropped.
    pub(in crate::cli) fn open(directory: &Path, will_write: bool) -> Result<Self, CliError> {
        if !directory.is_dir() {
            let fix = "name the integration with --config-dir, or make one with `syncline init`";
            return Err(refuse(&format!("there is no directory {}", directory.display()), fix));
        }
        let writer = will_write.then(|| lock_folder(directory)).transpose()?;
        let files = read_files(directory).map_err(|error| CliError::input(error.to_string()))?;
        let (mut draft, reader) = (Self::new(directory, files, writer), Reader::default());
        draft.lock = PackageLock::read(&draft.files, "", &reader);
        draft.check_problems(&reader.into_problems())?;
        Ok(draft)
    }

    /// Fails if one of `problems`, which name the files without their directory, is an error.
    pub(in crate::cli) fn check_problems(&self, problems: &Problems) -> Result<(), CliError> {
        if !problems.is_fatal() {
            return Ok(());
        }
        let rendered = problems.render(&self.files);
        Err(CliError::general(format!(
            "nothing was written, because of these mistakes:\n\n{}",
            rendered.trim_end()
        )))
    }

    /// Loads the draft as `lint` would, for each of its environments.
    pub(super) fn load(&self) -> Result<Integration, Problems> {
        let read = lint::check(integration::read(&self.files, ""));
        let Some(loaded) = read.integration.filter(|_| !read.problems.is_fatal()) else {
            return Err(read.problems);
        };
        let others =
            loaded.environments.iter().map(|name| read_in(&self.files, "", loaded.protocols, Some(name)));
        others.map(|read| read.problems).find(Problems::is_fatal).map_or(Ok(()), Err)?;
        Ok(loaded)
    }

    /// Returns the package in `folder/name`, if its manifest can be read.
    pub(super) fn read_package(&self, folder: &str, name: &str) -> Option<Package> {
        Package::read(name, select_folder(&self.files, &format!("{folder}/{name}")), &Reader::default())
    }

    /// Returns the package that the integration has under this name, or else the built-in one, laid over its base.
    pub(super) fn find_package(&self, name: &str) -> Option<Package> {
        let find = |name: &str| {
            let present = [OWN, UNPACKED].into_iter().find_map(|folder| self.read_package(folder, name));
            present.or_else(|| list_packages().get(name).cloned())
        };
        let mut chain = vec![find(name)?];
        while let Some(base) = chain.last()?.manifest.based_on.as_ref().and_then(|base| find(&base.value))
            && chain.iter().all(|one| one.folder != base.folder)
        {
            chain.push(base);
        }
        chain.into_iter().rev().reduce(|base, package| package.lay_over(&base))
    }

    /// Replaces the unpacked copy of a package, and pins it.
    pub(super) fn unpack(&mut self, package: &Package) {
        let folder = format!("{UNPACKED}/{}/", package.manifest.name);
        self.files.retain(|path, _| !path.starts_with(&folder));
        self.files.extend(package.files.iter().map(|(path, text)| (format!("{folder}{path}"), text.clone())));
        self.lock.pin(package);
        self.store_lock();
    }

    /// Keeps a version of a process, sealed with the functions and types that it uses.
    pub(super) fn keep_version(&mut self, process: &Process) {
        self.files.insert(
            format!("{EARLIER}/{}.v{}.yaml", process.name, process.version),
            process.to_sealed_text(),
        );
    }

    pub(super) fn store_lock(&mut self) {
        self.files.insert(LOCK.to_owned(), self.lock.render());
    }

    /// Unpacks a package again, and sets aside the files of its copy that differ.
    fn restore(&mut self, package: &Package) -> Result<(), CliError> {
        let (name, folder) = (&package.manifest.name, format!("{UNPACKED}/{}", package.manifest.name));
        for (path, text) in select_folder(&self.files, &folder) {
            if !package.files.get(&path).is_some_and(|original| original.lines().eq(text.lines())) {
                let kept = self.set_aside(&format!("{folder}/{path}"))?;
                self.notes.push(format!(
                    "{folder}/{path} was edited, and is now {kept}. To edit the package, run `syncline eject {name}`."
                ));
            }
        }
        self.unpack(package);
        Ok(())
    }

    /// Restores the damaged and missing copies whose pinned content the program has.
    pub(super) fn repair(&mut self) -> Result<(), CliError> {
        for (name, locked) in self.lock.packages.clone() {
            let is_pinned = |package: &Package| package.compute_digest() == locked.digest;
            if !self.read_package(UNPACKED, &name).is_some_and(|copy| is_pinned(&copy))
                && let Some(package) = list_packages().get(&name).filter(|package| is_pinned(package))
            {
                self.restore(package)?;
            }
        }
        Ok(())
    }

    /// Adds the packages that `company.yaml` names and the tables that they read, where these are missing. No pinned package moves.
    pub(in crate::cli) fn complete(&mut self) -> Result<Expansion, CliError> {
        loop {
            let (expansion, count) = (expand(&self.files, ""), (self.files.len(), self.lock.packages.len()));
            for package in expansion.missing.iter().filter_map(|name| list_packages().get(name)) {
                let (name, version) = (&package.manifest.name, package.manifest.version);
                if self.read_package(UNPACKED, name).is_some_and(|copy| copy.manifest.version != version) {
                    let message =
                        format!("{UNPACKED}/{name} is not pinned, and this program has another version");
                    return Err(refuse(&message, &format!("restore {LOCK} from version control")));
                }
                self.restore(package)?;
            }
            for (path, text) in &expansion.samples {
                if !self.files.keys().any(|own| own.eq_ignore_ascii_case(path)) {
                    self.files.insert(path.clone(), text.clone());
                }
            }
            if count == (self.files.len(), self.lock.packages.len()) {
                return Ok(expansion);
            }
        }
    }

    /// Returns the bytes of a file on disk; `None` if there is none.
    pub(super) fn read_bytes(&self, name: &str) -> Result<Option<Vec<u8>>, CliError> {
        read_if_present(&self.directory.join(name))
            .map_err(|error| CliError::input(format!("cannot read {error}")))
    }

    /// Keeps a file as it is on disk below [`SET_ASIDE`], under a name that is free. Returns that name.
    pub(super) fn set_aside(&mut self, name: &str) -> Result<String, CliError> {
        let mut kept = format!("{SET_ASIDE}/{}", name.trim_start_matches('.'));
        while self.directory.join(&kept).exists() {
            kept.push_str(".later");
        }
        self.others.insert(kept.clone(), self.read_bytes(name)?);
        Ok(kept)
    }

    /// Returns the path of a file as the user would type it.
    pub(super) fn locate(&self, name: &str) -> String {
        self.directory.join(name).display().to_string()
    }

    /// Returns the paths of the tables that the draft adds.
    pub(in crate::cli) fn list_new_tables(&self) -> Vec<String> {
        let tables =
            self.files.keys().filter(|name| name.starts_with("tables/") && !self.before.contains_key(*name));
        // One without rows has no values to check.
        tables
            .filter(|name| self.files[*name].trim().lines().count() > 1)
            .map(|name| self.locate(name))
            .collect()
    }

    /// Writes all changes or none, and then the editors' schemas. Returns the paths of the written files.
    pub(in crate::cli) fn commit(&self) -> Result<Vec<String>, CliError> {
        let mut changes = self.others.clone();
        for name in list_changed_files(&self.before, &self.files) {
            let content = self.files.get(name).cloned().map(String::into_bytes);
            // An own package may be on disk without having been read.
            if self.before.contains_key(name) || !name.starts_with(OWN) || !self.directory.join(name).exists()
            {
                changes.insert(name.to_owned(), content);
            }
        }
        let Some(writer) = self.writer.as_ref().filter(|_| !changes.is_empty()) else {
            return Ok(Vec::new());
        };
        // A replay can take minutes, and editors know nothing of the lock.
        if read_files(&self.directory).unwrap_or_default() != self.before {
            return Err(refuse("a file was edited while the command ran", "run it again"));
        }
        writer
            .write(&self.before, &changes)
            .map_err(|error| refuse(&format!("cannot write {error}"), "correct that, and run it again"))?;
        let written = changes.iter().filter(|(_, content)| content.is_some());
        let mut written: Vec<String> = written.map(|(name, _)| self.locate(name)).collect();
        match schema::write_all(&self.directory.join(schema::DIRECTORY)) {
            Ok(schemas) => written.extend(schemas),
            Err(_) => note("The editors' schemas were not written; `syncline schema` says why."),
        }
        Ok(written)
    }
}
