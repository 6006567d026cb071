//! An integration's folder for the tests of the commands that write one.

use std::fs;
use std::path::PathBuf;

use serde_json::Value;
use syncline::integration::packages::{Package, PackageLock, expand};
use syncline::integration::{Files, read_files, template_files};
use syncline_actors::document::{Reader, parse};
use syncline_actors::time::Timestamp;

use crate::support::program::{RunOutput, syncline};

/// The day on which [`Target::with_copies`] was written.
pub(super) const COPIED_ON: &str = "2025-03-04";

/// A directory that does not exist yet. Deleted on drop.
pub(super) struct Target {
    pub(super) path: PathBuf,
    _home: tempfile::TempDir,
}

impl Target {
    pub(super) fn new() -> Self {
        let home = tempfile::tempdir().unwrap();
        Self { path: home.path().join("x"), _home: home }
    }

    pub(super) fn with_packages(template: &str, systems: &str) -> Self {
        let target = Self::new();
        target.run(&["init", "--template", template, "--use", systems]).assert_exit_code(0);
        target
    }

    /// Returns a folder with copied files, as `init` wrote them before there were packages.
    pub(super) fn with_copies(template: &str, systems: &str) -> Self {
        let (target, systems) = (Self::new(), systems.split(',').map(str::to_owned).collect::<Vec<_>>());
        let now = Timestamp::parse(&format!("{COPIED_ON}T10:00:00Z")).unwrap();
        for (name, text) in template_files(template, &systems, now).unwrap() {
            target.write(&name, &text);
        }
        target
    }

    /// Runs the program with `words` and the directory.
    pub(super) fn run(&self, words: &[&str]) -> RunOutput {
        syncline(words.iter().copied().chain(self.path.to_str())).run()
    }

    /// Runs a command that takes `--config-dir`, and expects an exit code.
    #[track_caller]
    pub(super) fn change(&self, line: &str, code: i32) -> RunOutput {
        self.run(&line.split(' ').chain(["--config-dir"]).collect::<Vec<_>>()).assert_exit_code(code)
    }

    /// Like [`Self::change`], for a command that must write nothing. Returns all that it prints, on one line.
    #[track_caller]
    pub(super) fn preview(&self, line: &str, code: i32) -> String {
        let (before, ran) = (self.read_all(), self.change(line, code));
        assert!(self.read_all().into_iter().eq(before), "`{line}` has changed the folder");
        ran.out.split_whitespace().chain(ran.err.split_whitespace()).collect::<Vec<_>>().join(" ")
    }

    pub(super) fn init_mix(&self, systems: &str) -> Value {
        self.run(&["init", "--json", "--template", "order-to-cash", "--use", systems])
            .assert_exit_code(0)
            .json()
    }

    pub(super) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path.join(name)).unwrap()
    }

    pub(super) fn read_yaml(&self, name: &str) -> Value {
        serde_json::from_str(&parse(name, &self.read(name)).unwrap().to_json()).unwrap()
    }

    pub(super) fn read_all(&self) -> Files {
        let (mut files, mut paths) = (Files::new(), vec![self.path.clone()]);
        while let Some(path) = paths.pop() {
            if path.is_dir() {
                paths.extend(fs::read_dir(path).unwrap().map(|entry| entry.unwrap().path()));
            } else {
                let name = path.strip_prefix(&self.path).unwrap().to_str().unwrap();
                files.insert(name.to_owned(), self.read(name));
            }
        }
        files
    }

    /// Returns the texts that the loader gets under the names that begin with `start`.
    pub(super) fn read_expanded(&self, start: &str) -> String {
        let files = expand(&read_files(&self.path).unwrap(), "").files.into_iter();
        let text: String = files.filter(|(name, _)| name.starts_with(start)).map(|(_, text)| text).collect();
        assert!(!text.is_empty(), "no file begins with `{start}`");
        text
    }

    pub(super) fn write(&self, name: &str, text: &str) {
        let path = self.path.join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    #[track_caller]
    pub(super) fn replace(&self, name: &str, old: &str, new: &str) {
        let text = self.read(name);
        assert!(text.contains(old), "{name} has no `{old}`");
        self.write(name, &text.replacen(old, new, 1));
    }

    /// Gives a manifest or a process another version.
    pub(super) fn set_version(&self, name: &str, version: u32) {
        self.replace(
            name,
            &format!("\nversion: {}", self.read_yaml(name)["version"]),
            &format!("\nversion: {version}"),
        );
    }

    /// Pins the copy of a package as it is, as if another program had unpacked it with this version.
    pub(super) fn pin_as(&self, package: &str, version: u32) {
        let (folder, reader) = (format!(".packages/{package}/"), Reader::default());
        self.set_version(&format!("{folder}package.yaml"), version);
        let mut lock = PackageLock::read(&self.read_all(), "", &reader);
        let files = self
            .read_all()
            .into_iter()
            .filter_map(|(name, text)| Some((name.strip_prefix(&folder)?.to_owned(), text)));
        lock.pin(&Package::read(package, files.collect(), &reader).unwrap());
        self.write("syncline.lock", &lock.render());
    }

    pub(super) fn assert_valid(&self) {
        let linted = self.run(&["lint", "--deny-warnings"]).assert_exit_code(0);
        // The processes of the first releases are frozen, with the events that they drop and the systems that they do not read.
        let frozen = linted.out.matches(" these events").count() + linted.out.matches("add `read:`").count();
        let allowed = if self.path.join("company.yaml").exists() { 0 } else { frozen };
        assert_eq!(linted.out.matches("hint:").count(), allowed, "{}", linted.out);
        self.run(&["test"]).assert_exit_code(0);
    }
}
