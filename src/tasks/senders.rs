//! Keeps the names and companies of the sending systems in the store, so that no edit of them books orders twice.

use std::collections::BTreeMap;

use syncline_actors::time::Timestamp;
use syncline_integration::packages::{SendingSystem, compare_senders};
use syncline_journal::{Error, SharedJournal};

/// Returns the notes that the store must set before it runs with `senders`.
///
/// # Errors
/// [`Error::Open`] if one of them was renamed or moved to another company.
pub async fn check_senders(
    journal: &SharedJournal,
    senders: &[SendingSystem],
    now: Timestamp,
) -> Result<BTreeMap<String, String>, Error> {
    if senders.is_empty() {
        return Ok(BTreeMap::new());
    }
    let (notes, census) = (journal.notes().await?, journal.census().await?);
    let has_entities = |process: &str| census.iter().any(|((kind, _), count)| kind == process && *count > 0);
    compare_senders(senders, &notes, has_entities, &now.to_string()).map_err(Error::Open)
}
