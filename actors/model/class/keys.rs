//! The keys of `class`, with their help.

use crate::document::{Key, KeyTable};

/// The keys in `class`.
#[rustfmt::skip]
pub static CLASS: KeyTable = KeyTable {
    title: "Class",
    intro: "In `class`. See [classes](sources.md#class).",
    keys: &[
        Key::optional("latency", "how soon the work must be done: `realtime` (default), `minutes`, `batch`"),
        Key::optional("criticality", "what is refused first when the node is full: `low`, then `normal` (default), then `high`"),
        Key::optional("failure_tolerance", "how long it may fail before somebody is notified; 15m by default"),
    ],
};
