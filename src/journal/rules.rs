//! Checks and changes of stored values that are the same in every store: notes, call-offs, attempt progress and process definitions.

use syncline_model::outbox::AttemptProgress;
use syncline_model::time::Timestamp;

use crate::{Error, NOTE_KEY_MAX, NOTE_MAX, NOTES_MAX};

/// Checks that a note is short enough for every store.
///
/// # Errors
/// It is too long. Nothing was stored.
pub fn check_note(key: &str, value: Option<&str>) -> Result<(), Error> {
    let too_long = |what, length, most| {
        Err(Error::Open(format!("the {what} of an order has {length} bytes, at most {most} are kept")))
    };
    match value.map_or(0, str::len) {
        _ if key.len() > NOTE_KEY_MAX => too_long("key", key.len(), NOTE_KEY_MAX),
        length if length > NOTE_MAX => too_long("text", length, NOTE_MAX),
        _ => Ok(()),
    }
}

/// Returns the error for one note more than [`NOTES_MAX`].
pub fn too_many_notes_error() -> Error {
    Error::Open(format!("there are {NOTES_MAX} notes already: take some overrides back first"))
}

/// Records that an effect was called off at `at`. It is due at once, unless an attempt may still be under way: its result is not known yet,
/// so it keeps its pause.
pub fn call_off(progress: &mut AttemptProgress, at: Timestamp) {
    progress.called_off = true;
    if !progress.uncertain {
        progress.due = progress.due.min(at);
    }
}

/// Merges the progress `shown` by an attempt into the `stored` one. An effect that was called off stays so; if the attempt did not know
/// that and left no doubt about its result, the earlier due time is kept, so that the effect is handled soon.
pub fn merge_progress(stored: &AttemptProgress, mut shown: AttemptProgress) -> AttemptProgress {
    if stored.called_off && !shown.called_off {
        call_off(&mut shown, stored.due);
    }
    shown
}

/// Returns the error for a definition whose text differs from the one that is stored under its version.
pub fn definition_changed_error(kind: &str, version: u32) -> Error {
    Error::Open(format!(
        "version {version} of process `{kind}` is in use with another text: give the changed definition a new version"
    ))
}
