//! The settings of the archive.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::units::{optional_span, span};

/// `[archive]`: where ended entities go, and when.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct ArchiveSettings {
    /// The archive's folder, relative to `node.data_dir`.
    #[serde(default)]
    pub folder: Option<PathBuf>,
    /// The connector of the archive's bucket.
    #[serde(default)]
    pub connector: Option<String>,
    /// The time after its last record at which an ended entity is archived.
    #[serde(with = "span")]
    pub after: Duration,
    /// The time after its last record at which any entity may leave the store to rest; `None` if none does.
    #[doc(hidden)]
    #[serde(default, with = "optional_span")]
    pub rest: Option<Duration>,
    /// The processes with a time of their own.
    pub processes: Vec<ArchivedProcess>,
    /// The processes that are not archived.
    pub except: Vec<String>,
    /// The regions whose entities may be archived.
    pub regions: Vec<String>,
    /// The time between two rounds.
    #[serde(with = "span")]
    pub every: Duration,
}

/// An element of `archive.processes`.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, expecting = "a table; write e.g. `name = \"order\", after = \"30d\"` in braces")]
pub struct ArchivedProcess {
    /// The name of the process.
    pub name: String,
    /// Its value for `archive.after`.
    #[serde(with = "span")]
    pub after: Duration,
}

impl ArchiveSettings {
    /// Returns true if there is an archive.
    pub fn is_on(&self) -> bool {
        self.folder.is_some() || self.connector.is_some()
    }

    /// Returns the wrong keys, each with the problem and the fix. `is_shared` is true for the store of a cluster.
    pub(super) fn check(&self, is_shared: bool) -> impl Iterator<Item = (&'static str, &'static str)> {
        let (folder, mut names) = (self.folder.as_deref(), BTreeSet::new());
        let is_unique =
            self.processes.iter().map(|own| &own.name).chain(&self.except).all(|name| names.insert(name));
        let has_rules = !self.processes.is_empty() || !self.regions.is_empty();
        let rules = [
            (
                folder.is_some() && self.connector.is_some(),
                "archive.connector",
                "there is one archive; set either this or `archive.folder`",
            ),
            (
                folder.is_some_and(|path| path.as_os_str().is_empty()),
                "archive.folder",
                "the path is empty; leave the key out to have no archive",
            ),
            (
                is_shared && folder.is_some_and(std::path::Path::is_relative),
                "archive.folder",
                "all nodes of a cluster need the same folder; write an absolute path",
            ),
            (
                has_rules && !self.is_on(),
                "archive.processes",
                "nothing would be archived; set `archive.folder` or `archive.connector`",
            ),
            (
                !is_unique,
                "archive.processes",
                "a process is named twice, here or in `archive.except`; write it once",
            ),
            (
                self.rest.is_some() && !self.is_on(),
                "archive.rest",
                "records rest in the archive; set `archive.folder` or `archive.connector`",
            ),
            (self.rest == Some(Duration::ZERO), "archive.rest", "it must be above zero; write e.g. `1d`"),
            (self.after.is_zero(), "archive.after", "it must be above zero; write e.g. `90d`"),
            (self.every.is_zero(), "archive.every", "it must be above zero; write e.g. `1h`"),
        ];
        rules.into_iter().filter(|(is_wrong, ..)| *is_wrong).map(|(_, key, text)| (key, text))
    }
}
