//! The keys of schedules, with their help.

use crate::document::{Key, KeyTable};

/// The keys of a schedule.
#[rustfmt::skip]
pub static SCHEDULE: KeyTable = KeyTable {
    title: "Schedule",
    intro: "One of the two.",
    keys: &[
        Key::optional("every", "how often"),
        Key::optional("at", r#"at which times of day (UTC), e.g. `["07:00"]`"#),
    ],
};
