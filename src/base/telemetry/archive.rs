//! Counts the work of the archive.

use super::catalog::{ARCHIVE_FAILURES, ARCHIVED};

/// Counts an entity. `outcome` is one of `archived`, `returned`, `skipped`.
pub fn count_archived(process: &str, outcome: &'static str) {
    ARCHIVED.add(&[process, outcome], 1);
}

/// Counts failures of the archive. `operation` is `read` or `write`.
pub fn count_archive_failures(operation: &'static str, count: u64) {
    ARCHIVE_FAILURES.add(&[operation], count);
}
