//! The error of all conversions.

/// The reason why a schema or a message cannot be converted. It names fields, but never a value or the key of a map.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}{what}", describe_place(.path))]
pub struct Error {
    /// The way to the field, such as `.lines[2].price`; empty for the whole message.
    pub(crate) path: String,
    pub(crate) what: String,
}

/// Maximum characters of a path that are shown. A recursive schema has long ones.
const PATH_MAX: usize = 200;

fn describe_place(path: &str) -> String {
    if path.is_empty() {
        return String::new();
    }
    format!("field `{}`: ", path.trim_start_matches('.').chars().take(PATH_MAX).collect::<String>())
}

impl Error {
    pub(crate) fn new(what: impl Into<String>) -> Self {
        Self { path: String::new(), what: what.into() }
    }
}
