//! Refuses to rename a system, to move it to another company or to let it start later, once a store has booked for it.
//!
//! Its name and its company are in the ids of its orders. Under other ids, the next report of each would book it again.

use std::collections::{BTreeMap, BTreeSet};

/// The beginning of the keys of the store's notes. A note has the package's system, the company and the start.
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

/// Returns the notes that a store must set before it runs `senders` at the time `now`.
///
/// # Errors
/// The change that would book something twice, and the fix.
pub fn compare_senders(
    senders: &[SendingSystem],
    notes: &BTreeMap<String, String>,
    has_entities: impl Fn(&str) -> bool,
    now: &str,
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
            receivers
                .iter()
                .any(|process| has_entities(process) || has_entities(&format!("{process}_{before}")))
        };
        let mut since = since.as_str();
        match stored.get(name.as_str()) {
            Some([_, before, began]) if has_booked(before) => {
                if *before != company {
                    let fix = if company == "*" { "Name that one in its `company`" } else { "Undo that" };
                    return Err(format!(
                        "system `{name}` has booked for {}, and would book the same again for {}. {fix} in company.yaml",
                        describe_company(before),
                        describe_company(company)
                    ));
                }
                if since > *began {
                    return Err(format!(
                        "system `{name}` has booked since {began}, and with a later `since` it would miss the shipments and refunds of those orders. Undo that in company.yaml"
                    ));
                }
                // An earlier one is not noted, so that a deployment can be undone.
                since = began;
            }
            Some(_) => {}
            None => {
                let gone = stored
                    .iter()
                    .filter(|(old, [same, ..])| same == kind && senders.iter().all(|one| one.name != **old));
                for (old, [_, before, began]) in gone {
                    if has_booked(before) && since < now {
                        return Err(format!(
                            "system `{name}` takes the place of `{old}`, and would book the same again. Call it `{old}` in company.yaml. If it is another system, give it a `since` in the future"
                        ));
                    }
                    // The name stays known, so that a deployment can be undone.
                    changes.insert(format!("{NOTE_PREFIX}{old}"), format!("- {before} {began}"));
                }
            }
        }
        changes.insert(format!("{NOTE_PREFIX}{name}"), format!("{kind} {company} {since}"));
    }
    changes.retain(|key, note| notes.get(key) != Some(note));
    Ok(changes)
}

fn describe_company(company: &str) -> String {
    match company {
        "" => "the main company".to_owned(),
        "*" => "the companies that a hook chooses".to_owned(),
        name => format!("company `{name}`"),
    }
}
