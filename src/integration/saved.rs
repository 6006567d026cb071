//! The files of an integration as people save them: with endings in any letter case, in other encodings, and under wrong names.
//!
//! All findings are warnings, since such integrations have always loaded.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use syncline_connector::protocol::ProtocolList;
use syncline_model::document::{ParsedDocuments, Place, Problem, Problems, suggest};

use crate::Integration;
use crate::environment::ENVIRONMENTS;
use crate::files::{COMPANY, Files, OWN, PARTS, VIEWS, hash_files, is_read, is_table, list_endings};
use crate::loader::load_files;

/// Loads the files as if their endings were in lower case. If the integration only loads without those that are not, they are left out.
pub(crate) fn load_in_any_case(
    files: &Files,
    documents: &ParsedDocuments,
    named: &dyn Fn(&str) -> String,
    protocols: ProtocolList,
    environment: Option<&str>,
) -> (Integration, Problems) {
    let odd: BTreeMap<&str, String> =
        files.keys().filter_map(|name| Some((name.as_str(), lower_ending(name)?))).collect();
    if odd.is_empty() {
        return load_files(files, documents, named, protocols, environment);
    }
    let plain: Files = files
        .iter()
        .filter(|(name, _)| !odd.contains_key(name.as_str()))
        .map(|(name, text)| (name.clone(), text.clone()))
        .collect();
    let (mut all, mut names, mut warnings) = (plain.clone(), BTreeMap::new(), Vec::new());
    for (&name, lower) in &odd {
        if all.contains_key(lower) {
            warnings.push(warn(
                &named(name),
                format!("the file is not read, because there is also {lower}"),
                "delete one of them",
            ));
        } else {
            all.insert(lower.clone(), files[name].clone());
            names.insert(lower.as_str(), name);
        }
    }
    let (mut integration, mut problems) = load_files(
        &all,
        documents,
        &|name| named(names.get(name).copied().unwrap_or(name)),
        protocols,
        environment,
    );
    if let Some(without) =
        problems.is_fatal().then(|| load_files(&plain, documents, named, protocols, environment))
        && !without.1.is_fatal()
    {
        (integration, problems) = without;
        let message = "the file is not read, because the integration has errors with it";
        let fix = "write its ending in lower case to see them, or delete it";
        warnings.extend(names.values().map(|name| warn(&named(name), message.to_owned(), fix)));
    }
    problems.extend(warnings);
    let files = Arc::new(files.clone());
    (Integration { hash: hash_files(&files), expanded: files.clone(), files, ..integration }, problems)
}

/// Returns `r.yaml` for `r.YAML`; `None` if the ending is in lower case. Schemas keep their names, by which sources refer to them.
fn lower_ending(name: &str) -> Option<String> {
    let (stem, ending) = name.rsplit_once('.')?;
    if !ending.bytes().any(|byte| byte.is_ascii_uppercase()) {
        return None;
    }
    if name.starts_with("schemas/") {
        return Some(name.to_owned());
    }
    let stem = stem.strip_suffix(".TEST").map_or_else(|| stem.to_owned(), |stem| format!("{stem}.test"));
    Some(format!("{stem}.{}", ending.to_ascii_lowercase()))
}

/// Warns of each file with bytes that are not UTF-8, at the first. Tables refuse them.
pub(crate) fn find_lost_characters(files: &Files, named: &dyn Fn(&str) -> String) -> Vec<Problem> {
    let find = |(name, text): (&String, &String)| {
        let before = &text[..text.find('\u{fffd}')?];
        let number = |count: usize| u32::try_from(count + 1).unwrap_or(u32::MAX);
        let column = number(before.chars().rev().take_while(|letter| *letter != '\n').count());
        let place = Place { file: named(name).into(), line: number(before.matches('\n').count()), column };
        let message = "the file is not UTF-8, so this character is lost, and a text with it equals no other";
        Some(Problem::warning(place, "", message).fix("save the file as UTF-8"))
    };
    files.iter().filter(|(name, _)| !is_table(name)).filter_map(find).collect()
}

/// Warns of files and folders that seem to belong to the integration in `directory`, and are not read.
pub(crate) fn find_unread_files(directory: &Path, texts: &Files) -> Vec<Problem> {
    let mut found = Vec::new();
    for name in list_names(&directory.join(OWN)) {
        let manifest = format!("{OWN}/{name}/package.yaml");
        if directory.join(&manifest).is_file() && !texts.keys().any(|read| read.ends_with(&manifest)) {
            let message = format!("package `{name}` is not read, because {COMPANY} does not name it");
            found.push(warn(
                &directory.join(manifest).to_string_lossy(),
                message,
                &format!("run `syncline add {name}`"),
            ));
        }
    }
    let mut add = |name: &str, fix: String| {
        found.push(warn(
            &directory.join(name).to_string_lossy(),
            "it is not read, because of its name".to_owned(),
            &fix,
        ));
    };
    for name in list_names(directory) {
        let meant = name.to_ascii_lowercase().replace(".yml", ".yaml");
        if (PARTS.contains(&&*meant) || meant == COMPANY) && !directory.join(&meant).exists() {
            add(&name, format!("rename it to {meant}"));
        } else if let Some(part) = find_meant_part(directory, &name) {
            add(&name, format!("move its files to {part}/, or give it a name that is less alike"));
        }
    }
    for name in list_names(&directory.join(ENVIRONMENTS)) {
        let name = format!("{ENVIRONMENTS}/{name}");
        if !texts.keys().any(|read| read.ends_with(&name)) && seems_meant(&name) {
            add(&name, "an overlay ends in .yaml and has the key `environment`".to_owned());
        }
    }
    let mut folders = PARTS.map(str::to_owned).to_vec();
    while let Some(folder) = folders.pop() {
        for name in list_names(&directory.join(&folder)) {
            let name = format!("{folder}/{name}");
            if directory.join(&name).is_dir() {
                folders.push(name);
            } else if name.starts_with(VIEWS)
                && is_read(&name)
                && !texts.keys().any(|read| read.ends_with(&name))
            {
                add(&name, format!("begin it with `view: NAME`, or move it out of {VIEWS}/"));
            } else if !is_read(&name) && seems_meant(&name) {
                add(
                    &name,
                    format!(
                        "save it with the ending {}, or move it out of {folder}/",
                        list_endings(&name)[0]
                    ),
                );
            }
        }
    }
    found
}

/// Returns `sources` for a folder such as `source` or `soruces`, if it has files that would be read there.
fn find_meant_part(directory: &Path, name: &str) -> Option<&'static str> {
    // A slip keeps the first letter; `resources` is another word.
    let alike = PARTS.into_iter().filter(|part| name.to_ascii_lowercase().starts_with(&part[..1]));
    let part = suggest(name, alike).filter(|part| !part.eq_ignore_ascii_case(name))?;
    list_names(&directory.join(name)).iter().any(|file| is_read(&format!("{part}/{file}"))).then_some(part)
}

/// Returns true for a name such as `r.yaml.txt`, `r.ymal` or `tables/units.xlsx`; false for notes, samples and the backups of editors.
fn seems_meant(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let file = name.rsplit('/').next().unwrap_or_default();
    let mut endings = file.split('.').skip(1);
    let is_like = |ending: &str| {
        list_endings(&name).iter().any(|known| known[1..] == *ending)
            || matches!(ending, "yaml" | "ymal" | "yam" | "yalm")
            || (is_table(&name) && matches!(ending, "xlsx" | "xls" | "ods" | "tsv" | "txt"))
    };
    !file.starts_with("readme") && endings.any(is_like)
}

/// Returns the names in a folder without the hidden ones; none if it cannot be read, which loading reports.
fn list_names(folder: &Path) -> Vec<String> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let names = entries.map(|entry| entry.file_name().to_string_lossy().into_owned());
    names.filter(|name| !name.starts_with('.')).collect()
}

fn warn(file: &str, message: String, fix: &str) -> Problem {
    Problem::warning(Place { file: file.into(), line: 1, column: 1 }, "", message).fix(fix)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{LoadOutcome, load};

    const PROCESS: &str = "process: visit\nversion: 1\ntitle: Visits in München\nowner: {team: t, escalate: \"#t\"}\ninitial: new\neffects: {}\n\
        messages:\n  visit.ended: {is: event, starts: true}\nstates:\n  new:\n    on:\n      visit.ended: {to: done}\n  done: {end: completed}\n";

    /// Loads a directory with the process and these files. Returns the result, and its problems without the directory.
    fn load_with(files: &[(&str, &[u8])]) -> (LoadOutcome, String) {
        let directory = tempfile::tempdir().unwrap();
        for (name, content) in [("processes/visit.yaml", PROCESS.as_bytes())].iter().chain(files) {
            let path = directory.path().join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, content).unwrap();
        }
        let read = load(directory.path(), ProtocolList::HTTP_ONLY).unwrap();
        let problems = read.problems.to_string().replace(&format!("{}/", directory.path().display()), "");
        assert!(read.integration.is_some() || problems.contains("tables/"), "{problems}");
        (read, problems)
    }

    #[test]
    fn endings_count_in_any_letter_case() {
        let other = PROCESS.replace("visit", "call");
        let (read, problems) =
            load_with(&[("processes/call.YAML", other.as_bytes()), ("tables/UNITS.CSV", b"a\n1\n")]);
        let integration = read.integration.unwrap();
        assert!(integration.catalog.iter().any(|process| &*process.name == "call"), "{problems}");
        assert!(integration.tables.get("UNITS").is_some() && !problems.contains("not read"), "{problems}");
    }

    #[test]
    fn a_broken_file_with_such_an_ending_is_named_and_stops_nothing() {
        let (_, problems) = load_with(&[("rights/r.YAML", b"nonsense: [")]);
        assert!(
            problems.contains("rights/r.YAML:1:1  warning: the file is not read, because the"),
            "{problems}"
        );
    }

    #[test]
    fn files_with_wrong_names_are_named() {
        let names = ["rights/r.yaml.txt", "tables/units.xlsx", "company.yml"];
        let harmless = ["rights/README.md", "rights/r.yaml~", "rights/._r.yaml", "edi/sample.edi"];
        let files: Vec<(&str, &[u8])> =
            names.iter().chain(&harmless).map(|name| (*name, &b"\0"[..])).collect();
        let (read, problems) = load_with(&files);
        assert!(read.integration.is_some(), "{problems}");
        assert!(
            names.iter().all(|name| problems.contains(&format!("{name}:1:1  warning: it is not read"))),
            "{problems}"
        );
        assert!(!harmless.iter().any(|name| problems.contains(name)), "{problems}");
    }

    #[test]
    fn a_folder_with_a_slip_in_its_name_is_named() {
        let files = [
            "source/a.yaml",
            "conectors/b.yml",
            "table/c.csv",
            "resources/d.yaml",
            "schema/notes.md",
            "vendors/e.yaml",
        ];
        let (_, problems) = load_with(&files.map(|name| (name, &b"a: 1"[..])));
        for (folder, part) in [("source", "sources"), ("conectors", "connectors"), ("table", "tables")] {
            let said =
                [format!("{folder}:1:1  warning: it is not read"), format!("move its files to {part}/")];
            assert!(said.iter().all(|text| problems.contains(text)), "{problems}");
        }
        assert_eq!(problems.matches("it is not read").count(), 3, "{problems}");
    }

    #[test]
    fn utf_16_is_read_and_windows_1252_is_named() {
        let units = "\u{feff}".encode_utf16().chain(PROCESS.encode_utf16());
        let wide: Vec<u8> = units.flat_map(u16::to_le_bytes).collect();
        let (read, _) = load_with(&[("processes/visit.yaml", &wide)]);
        assert_eq!(read.integration.unwrap().files["processes/visit.yaml"], PROCESS);
        let latin: Vec<u8> = PROCESS.chars().map(|letter| u8::try_from(letter).unwrap()).collect();
        let (_, problems) = load_with(&[("processes/visit.yaml", &latin)]);
        assert!(problems.contains("processes/visit.yaml:3:19  warning: the file is not UTF-8"), "{problems}");
    }

    #[test]
    fn a_table_with_a_mistake_is_not_also_reported_as_missing() {
        let user = PROCESS.replace("{to: done}", "{when: \"table('units', 'a', 'b') == 'c'\", to: done}");
        let (read, problems) =
            load_with(&[("processes/visit.yaml", user.as_bytes()), ("tables/units.csv", b"a,b\n1\n")]);
        assert!(read.problems.is_fatal() && !problems.contains("there is no table"), "{problems}");
    }
}
