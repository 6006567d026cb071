//! Regular expressions by which the API's description says which texts a request may contain.

macro_rules! kind {
    () => {
        "[a-z][a-z0-9_]{0,31}"
    };
}

macro_rules! key {
    () => {
        r"[^\s\x00-\x1f\x7f-\x9f]([^\x00-\x1f\x7f-\x9f]{0,198}[^\s\x00-\x1f\x7f-\x9f])?"
    };
}

/// Text with more than white space.
pub const NOT_BLANK: &str = r"[^\s\x85]";

/// The name of a process.
pub const KIND: &str = concat!("^", kind!(), "$");

/// A business key. The node limits its bytes, which a pattern cannot count.
pub const KEY: &str = concat!("^", key!(), "$");

/// `kind/key`.
pub const ENTITY: &str = concat!("^", kind!(), "/", key!(), "$");

/// `kind/key#number`.
pub const EXCEPTION: &str = concat!("^", kind!(), "/", key!(), "#[0-9]{1,19}$");

/// An id that a sender chooses: text without control characters.
pub const PRINTABLE: &str = r"^[^\x00-\x1f\x7f-\x9f]+$";
