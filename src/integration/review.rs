//! Finds out, without a store, what replacing one integration by another would affect.

mod calls;
mod scope;

use std::collections::BTreeSet;
use std::time::Duration;

pub use calls::CallChecker;
#[doc(hidden)]
pub use scope::find_connector_scope;
pub use scope::find_scope;
pub(crate) use scope::list_served;
use similar::TextDiff;

use crate::files::{COMPANY, Files};

/// Maximum number of lines of one file's diff.
const LINES_MAX: usize = 20_000;

/// The time after which a diff is no longer made as short as possible.
const PATIENCE: Duration = Duration::from_millis(500);

/// Returns the names of the files that are added, removed or changed.
pub fn list_changed_files<'f>(old: &'f Files, new: &'f Files) -> BTreeSet<&'f str> {
    old.keys().chain(new.keys()).filter(|name| old.get(*name) != new.get(*name)).map(String::as_str).collect()
}

/// Returns true if a file changes that running instances need for their calls.
pub fn may_change_calls(old: &Files, new: &Files) -> bool {
    let parts = ["connectors/", "environments/", "expressions/", "functions/", "roles/", "types/", COMPANY];
    list_changed_files(old, new).iter().any(|file| parts.iter().any(|part| file.starts_with(part)))
}

/// Returns a unified diff without file names. If it is too long, its last line says how much is left out.
pub fn compare_texts(old: &str, new: &str) -> String {
    let diff = TextDiff::configure().timeout(PATIENCE).diff_lines(old, new).unified_diff().to_string();
    let length: usize = diff.split_inclusive('\n').take(LINES_MAX).map(str::len).sum();
    match diff[length..].lines().count() {
        0 => diff,
        more => format!("{}@@ {more} more lines are not shown @@\n", &diff[..length]),
    }
}

#[cfg(test)]
mod tests;
