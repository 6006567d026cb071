//! The error of all conversions.

/// The reason why a schema or a message cannot be converted. It names fields, but never a value or the key of a map.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}{what}", describe_place(.path))]
pub struct Error {
    /// The way to the field, such as `.lines[2].price`; empty for the whole message.
    path: String,
    what: String,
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

    /// Returns the error for a value that is not `expected`, such as "a number".
    pub(crate) fn mismatch(expected: &str) -> Self {
        Self::new(format!("it must be {expected}"))
    }

    /// Adds that the error is in the field `name`.
    pub(crate) fn in_field(self, name: &str) -> Self {
        Self { path: format!(".{name}{}", self.path), what: self.what }
    }

    /// Adds that the error is in an item of a list.
    pub(crate) fn in_item(self, index: usize) -> Self {
        Self { path: format!("[{index}]{}", self.path), what: self.what }
    }

    /// Adds that the error is in an entry of a map.
    pub(crate) fn in_entry(self) -> Self {
        self.in_field("*")
    }
}
