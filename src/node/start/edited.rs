//! Lets the records of a node in development go on with a process that was edited without a new version.

use syncline_actors::process::{Catalog, Process, VersionMatch};
use syncline_host::parse_stored;
use syncline_journal::{Error, SharedJournal};

/// Replaces the stored text of each edited process. Returns false if the store must be emptied instead.
pub(super) async fn adopt(journal: &SharedJournal, catalog: &Catalog) -> Result<bool, Error> {
    for ((kind, version), text) in journal.definitions().await? {
        let is_edited = |new: &Process| matches!(catalog.match_stored(new, &text), VersionMatch::Changed(_));
        let Some(new) = catalog.version(&kind, version).filter(|new| is_edited(new)) else { continue };
        let is_unused = journal.heads(&kind, None, 1).await?.is_empty();
        let fits = is_unused
            || parse_stored(catalog, (&kind, version), &text).is_ok_and(|old| has_all_of(new, &old));
        if !fits || !journal.replace_definition(&kind, version, &new.text).await? {
            return Ok(false);
        }
    }
    Ok(true)
}

fn has_all_of(new: &Process, old: &Process) -> bool {
    old.states.keys().all(|name| new.states.contains_key(name))
        && old.effects.keys().all(|name| new.effects.contains_key(name))
        && old.fields.iter().all(|(name, field)| {
            new.fields.get(name).is_some_and(|own| own.kind == field.kind && own.declared == field.declared)
        })
}
