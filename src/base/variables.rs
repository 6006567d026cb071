//! Environment variables, with those of `.env` files behind them.
//!
//! The environment of the process stays as it is. A file that belongs to another program thus reaches no library and no child process.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::{OnceLock, PoisonError, RwLock};

static FROM_FILES: RwLock<BTreeMap<String, String>> = RwLock::new(BTreeMap::new());

/// The files that may have variables, and the function that reads them again.
static FILES: OnceLock<(Vec<PathBuf>, fn())> = OnceLock::new();

/// Names the files that may have variables, so that secrets in them are renewed. `reload` reads them and sets their variables.
#[doc(hidden)]
pub fn register_files(files: Vec<PathBuf>, reload: fn()) {
    FILES.get_or_init(|| (files, reload));
}

/// Returns the files that can change a variable.
pub(crate) fn list_files_of(name: &str) -> &'static [PathBuf] {
    FILES.get().filter(|_| std::env::var_os(name).is_none()).map_or(&[], |(files, _)| files)
}

/// Reads the variables again if one of `changed` may have some.
pub(crate) fn reload_if_among(changed: &[PathBuf]) {
    if let Some((files, reload)) = FILES.get()
        && changed.iter().any(|file| files.contains(file))
    {
        reload();
    }
}

/// Replaces the variables that come from files.
pub fn set_file_variables(variables: BTreeMap<String, String>) {
    *FROM_FILES.write().unwrap_or_else(PoisonError::into_inner) = variables;
}

/// Returns a variable of the environment, or else of the files.
pub fn read_variable(name: &str) -> Option<OsString> {
    std::env::var_os(name)
        .or_else(|| FROM_FILES.read().unwrap_or_else(PoisonError::into_inner).get(name).map(OsString::from))
}

/// Returns the variables of the environment, and the settings (`SYNCLINE_<SECTION>__<KEY>`) that only the files have.
pub(crate) fn list_variables() -> impl Iterator<Item = (OsString, OsString)> {
    let mut settings = FROM_FILES.read().unwrap_or_else(PoisonError::into_inner).clone();
    settings.retain(|name, _| {
        name.starts_with("SYNCLINE_") && name.contains("__") && std::env::var_os(name).is_none()
    });
    settings.into_iter().map(|(name, value)| (name.into(), value.into())).chain(std::env::vars_os())
}
