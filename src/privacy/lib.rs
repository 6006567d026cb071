//! Encryption at rest, and the erasure of a person by destroying keys (crypto-shredding).
//!
//! [`SealedJournal`] wraps a store. Its users see the records, and the chain of hashes, that they would see without it. The store sees
//! *outlines*: valid records with a chain of their own and the content encrypted, so it is verified, copied and archived without a key.
//!
//! Every record has its own key. All are derived from a few in the [`KeyFolder`], which only an erasure changes. [`Eraser`] writes the
//! *remains* of an entity there, its records without the person, and then destroys the keys of the originals. The store is not rewritten,
//! so its backups read as erased too.

mod cipher;
mod erasure;
mod folder;
mod store;
mod tree;

pub use erasure::{Eraser, ErasureCase, MentionIndex, PersonSurvey, list_files};
pub use folder::{FolderAccess, KeyFolder};
pub use store::{SEALED_MARK, SealedJournal, seal_file};
use syncline_journal::Error;

fn to_corrupt(problem: impl std::fmt::Display) -> Error {
    Error::Corrupt(format!("{problem}"))
}
