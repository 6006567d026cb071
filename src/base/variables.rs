//! Environment variables, with those of `.env` files behind them.
//!
//! The environment of the process stays as it is. A file that belongs to another program thus reaches no library and no child process.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::sync::{PoisonError, RwLock};

static FROM_FILES: RwLock<BTreeMap<String, String>> = RwLock::new(BTreeMap::new());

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
