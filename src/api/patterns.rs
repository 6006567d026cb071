//! Regular expressions by which the API's description says which texts a request may contain.

/// Text with more than white space.
pub const NOT_BLANK: &str = r"[^\s\x85]";

/// The name of a process.
pub const KIND: &str = "^[a-z][a-z0-9_]{0,31}$";

/// `kind/key`.
pub const ENTITY: &str = r"^[a-z][a-z0-9_]{0,31}/[^\x00-\x1f\x7f-\x9f]+$";

/// `kind/key#number`.
pub const EXCEPTION: &str = r"^[a-z][a-z0-9_]{0,31}/[^\x00-\x1f\x7f-\x9f]+#[0-9]+$";

/// An id that a sender chooses: text without control characters.
pub const PRINTABLE: &str = r"^[^\x00-\x1f\x7f-\x9f]+$";
