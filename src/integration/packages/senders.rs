//! Refuses to rename a system, or to move it to another company, once a store has booked for it.
//!
//! Its name and its company are in the ids of its orders. Under other ids, the next report of each would book it again.

use std::collections::{BTreeMap, BTreeSet};

/// The beginning of the keys of the store's notes. A note has the package's system, the company and the first day.
const NOTE_PREFIX: &str = "sender/";

/// A system that sends to processes which each company has for itself.
#[derive(Debug, Clone)]
pub struct SendingSystem {
    pub(super) name: String,
    /// Its name in its package.
    pub(super) kind: String,
    /// Empty for the main company; `None` if a hook chooses for each message.
    pub(super) company: Option<String>,
    pub(super) since: String,
    /// The processes of all companies that could have entities from it.
    pub(super) receivers: BTreeSet<String>,
}

/// Returns the notes that a store must set before it runs `senders` on the day `today`.
///
/// # Errors
/// The change that would book something twice, and the fix.
pub fn compare_senders(
    senders: &[SendingSystem],
    notes: &BTreeMap<String, String>,
    has_entities: impl Fn(&str) -> bool,
    today: &str,
) -> Result<BTreeMap<String, String>, String> {
    let stored = notes.iter().filter_map(|(key, note)| {
        let words: [&str; 3] = note.split(' ').collect::<Vec<_>>().try_into().ok()?;
        Some((key.strip_prefix(NOTE_PREFIX)?, words))
    });
    let (stored, mut changes): (BTreeMap<_, _>, _) = (stored.collect(), BTreeMap::new());
    for SendingSystem { name, kind, company, since, receivers } in senders {
        let company = company.as_deref().unwrap_or("*");
        // The company that it has left may be gone from the files.
        let has_booked = |before: &str| {
            receivers.iter().any(|process| has_entities(process) || has_entities(&format!("{process}_{before}")))
        };
        let how = format!("give it a `since` of {today} or later, after the last day that was booked");
        match stored.get(name.as_str()) {
            Some(same) if *same == [kind, company, since] => continue,
            Some([_, before, _]) if *before != company && has_booked(before) => {
                return Err(format!(
                    "system `{name}` has booked for {}, and would book the same again for {}. Undo that in company.yaml, or rename the system and {how}",
                    describe_company(before),
                    describe_company(company)
                ));
            }
            Some(_) => {}
            None => {
                let gone = stored.iter().filter(|(old, [same, ..])| same == kind && senders.iter().all(|one| one.name != **old));
                for (old, [_, before, began]) in gone {
                    if has_booked(before) && (since.as_str() < today || since.as_str() <= *began) {
                        return Err(format!(
                            "system `{name}` takes the place of `{old}`, and would book the same again. Call it `{old}` in company.yaml, or {how}"
                        ));
                    }
                    // The name stays known, so that a deployment can be undone.
                    changes.insert(format!("{NOTE_PREFIX}{old}"), format!("- {before} {began}"));
                }
            }
        }
        changes.insert(format!("{NOTE_PREFIX}{name}"), format!("{kind} {company} {since}"));
    }
    Ok(changes)
}

fn describe_company(company: &str) -> String {
    match company {
        "" => "the main company".to_owned(),
        "*" => "the companies that a hook chooses".to_owned(),
        name => format!("company `{name}`"),
    }
}
