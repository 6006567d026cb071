//! Process definitions that running instances need but that no file has any more. The store keeps the text of each version ever used.

use std::collections::BTreeMap;

use syncline_actors::process::{Catalog, Process, VersionMatch, parse};
use syncline_journal::{EntityStore, Error};
use syncline_model::document::{Problem, Problems, Reader};

/// Stores the text of each process. A stored text that says the same stays, so that nodes which have it still start. An older version
/// gets the functions and types with which it was stored.
pub(super) async fn keep_all(catalog: &mut Catalog, journal: &dyn EntityStore) -> Result<(), Error> {
    let processes: Vec<_> = catalog.iter().cloned().collect();
    for process in processes {
        let (kind, version) = (&*process.name, process.version);
        let refusal = match journal.keep_definition(kind, version, &process.text).await {
            Ok(()) => continue,
            Err(refusal @ Error::Open(_)) => refusal,
            Err(error) => return Err(error),
        };
        let Some(text) = journal.definitions().await?.remove(&(kind.to_owned(), version)) else {
            return Err(refusal);
        };
        let refuse = |why: String| Error::Open(format!("version {version} of process `{kind}` {why}"));
        match catalog.match_stored(&process, &text) {
            VersionMatch::Same => {}
            VersionMatch::Superseded => {
                let stored = parse_stored(catalog, (kind, version), &text);
                catalog
                    .replace(stored.map_err(|problems| {
                        refuse(format!("needs a definition that is gone: {problems}"))
                    })?);
            }
            VersionMatch::Changed(definitions) if definitions.is_empty() => return Err(refusal),
            changed @ VersionMatch::Changed(_) => {
                let cause = changed.describe_cause();
                return Err(refuse(format!(
                    "is in use, and has changed{cause}: give the process a new version"
                )));
            }
        }
    }
    Ok(())
}

/// The stored definitions that cannot be compiled, by process and version, with the reasons. Their instances wait.
pub type UnreadableVersions = BTreeMap<(String, u32), Problems>;

/// Adds the stored definitions that `catalog` lacks, and returns those that cannot be compiled.
pub(super) async fn add_stored(
    catalog: &mut Catalog,
    journal: &dyn EntityStore,
) -> Result<UnreadableVersions, Error> {
    let mut unreadable = UnreadableVersions::new();
    for ((kind, version), text) in journal.definitions().await? {
        if catalog.version(&kind, version).is_some() {
            continue;
        }
        match parse_stored(catalog, (&kind, version), &text) {
            Ok(process) => catalog.add_retired(process),
            Err(problems) => drop(unreadable.insert((kind, version), problems)),
        }
    }
    Ok(unreadable)
}

/// Compiles the stored text of a process with the tables, types and roles of `catalog`. A file of that version may carry the
/// definitions that the text lacks.
///
/// # Errors
/// If its instances could not run with these.
pub fn parse_stored(
    catalog: &Catalog,
    (kind, version): (&str, u32),
    text: &str,
) -> Result<Process, Problems> {
    if let Some(same) = catalog.version(kind, version).filter(|process| process.is_defined_by(text)) {
        return Ok(Process::clone(same));
    }
    let reader = Reader::with_tables(catalog.tables.clone());
    let node = reader.read(&format!("{kind}, version {version}, as the store keeps it"), text);
    let process = node.and_then(|node| parse::parse(&node, text, &reader));
    let problems = reader.into_problems();
    process.filter(|_| !problems.iter().any(lacks_definition)).ok_or(problems)
}

/// Returns true if a text needs a named expression or a type that the integration no longer has. It would compute null in its place.
fn lacks_definition(problem: &Problem) -> bool {
    ["there is no function ", "there is no type ", "argument(s), "]
        .iter()
        .any(|words| problem.message.contains(words))
}
