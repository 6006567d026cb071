//! Refuses to rename a system, to move it to another company or to let it start later, once a store has booked for it.
//!
//! Its name, its company and that one's region are in the ids of its orders. Under other ids, the next report of each would book it again. So would a
//! second name for the same account.

use std::collections::{BTreeMap, BTreeSet};

use jiff::{SignedDuration, Timestamp};
use syncline_connector::contract::Setting;

use crate::Integration;

/// The beginning of the keys of the store's notes. A note has the package's system, the company and the start.
const NOTE_PREFIX: &str = "sender/";

/// The same for the note on an earlier start. It has that start, and the time until which it can be undone.
const EARLIER_PREFIX: &str = "sender-earlier/";

/// How long an earlier start can be undone, so that a deployment which fails on another node can be rolled back.
const UNDO_WITHIN: SignedDuration = SignedDuration::from_hours(1);

/// A system that sends to processes which each company has for itself.
#[derive(Debug, Clone)]
pub struct SendingSystem {
    pub(super) name: String,
    /// Its name in its package.
    pub(super) kind: String,
    /// Empty for the main company, and with `@eu` at its end for a region; `None` if a hook chooses for each message.
    pub(super) company: Option<String>,
    pub(super) since: String,
    /// The processes of all companies that could have entities from it.
    pub(super) receivers: BTreeSet<String>,
    /// The variables that its connectors read, by their names in the package.
    pub(super) variables: BTreeMap<String, String>,
}

/// Returns the notes that a store must set before it runs `senders` at the time `now`. An empty one is to be removed.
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
    for SendingSystem { name, kind, company, since, receivers, .. } in senders {
        let company = company.as_deref().unwrap_or("*");
        // The company that it has left may be gone from the files.
        let has_booked = |before: &str| {
            let before = before.split('@').next().unwrap_or(before);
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
                let key = format!("{EARLIER_PREFIX}{name}");
                let earlier = notes.get(&key).and_then(|note| note.split_once(' '));
                let began = earlier.filter(|(_, until)| now >= *until).map_or(*began, |(earlier, _)| earlier);
                if since > began {
                    return Err(format!(
                        "system `{name}` has booked since {began}, and with a later `since` it would miss the shipments and refunds of those orders. Undo that in company.yaml"
                    ));
                }
                if since == began {
                    changes.extend(earlier.map(|_| (key, String::new())));
                } else if earlier.is_none_or(|(earlier, _)| earlier != since) {
                    let until = now.parse::<Timestamp>().unwrap_or_default() + UNDO_WITHIN;
                    changes.insert(key, format!("{since} {until:.0}"));
                }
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

/// Describes two systems that are one account, with the fix. `lookup` returns the value of a reference such as `env:NAME`.
pub fn find_twin_senders(
    integration: &Integration,
    lookup: &dyn Fn(&str) -> Option<String>,
) -> Option<String> {
    let mut seen = BTreeMap::new();
    integration.senders.iter().find_map(|sender| {
        // An address that has no default is the account's own. At a vendor's common address, the credentials tell accounts apart.
        let (address, is_own) = match &integration.connectors.get(sender.name.as_str())?.base_url {
            Setting::Ref { reference, default } => (lookup(reference).or_else(|| default.clone())?, default.is_none()),
            Setting::Plain(address) => (address.clone(), false),
        };
        let variables = sender.variables.values().filter(|_| !is_own);
        let values: Vec<_> = variables.map(|name| lookup(&format!("env:{name}"))).collect();
        if !is_own && values.iter().all(Option::is_none) {
            return None;
        }
        let (name, account) = (&sender.name, (&sender.kind, address.trim_end_matches('/').to_lowercase(), values));
        let (other, what) = (seen.insert(account, name)?, if is_own { "address" } else { "address and credentials" });
        Some(format!(
            "the systems `{other}` and `{name}` have the same {what}, so everything would be booked twice. Give each its own, or remove one from company.yaml; a shop that sells for several companies needs only one name"
        ))
    })
}

fn describe_company(company: &str) -> String {
    if let Some((company, region)) = company.split_once('@') {
        return format!("{} in region `{region}`", describe_company(company));
    }
    match company {
        "" => "the main company".to_owned(),
        "*" => "the companies that a hook chooses".to_owned(),
        name => format!("company `{name}`"),
    }
}
