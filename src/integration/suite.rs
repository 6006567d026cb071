//! Runs the test files of an integration, for `syncline test` and for a node that checks a deployment. They use no network and no real time.

use std::collections::{BTreeMap, BTreeSet};

use syncline_actors::cases::{self, CaseFailure, CaseResult, Coverage};
use syncline_actors::document::{Item, Place, Problem, Problems, Reader, Severity, YamlNode, suggest};
use syncline_actors::process::{Catalog, Process};
use syncline_actors::rights;

use crate::Integration;
use crate::dry_run::sample;
use crate::files::{COMPANY, is_in_package};
use crate::packages::expand_defaults;

mod connectors;
mod files;
mod functions;
pub mod keys;
mod messages;
mod streams;
#[doc(hidden)]
pub mod subscribers;
mod views;

/// The results of one test file.
#[derive(Debug)]
pub struct TestFileResult {
    /// The file's name.
    pub file: String,
    /// The result of each case.
    pub results: Vec<CaseResult>,
    /// The parts of its process that no case covers.
    pub unseen: Coverage,
}

/// The results of all tests of an integration.
#[derive(Debug, Default)]
pub struct SuiteSummary {
    /// The number of cases that passed.
    pub passed: usize,
    /// Mistakes in test files, failed cases, and processes without any.
    pub problems: Vec<String>,
}

/// Runs the test files among `texts`, without the overlay of an environment: a case expects the same everywhere.
pub fn run_files(texts: &BTreeMap<String, String>, integration: &Integration) -> Vec<TestFileResult> {
    let has_overlay = integration.environment.is_some() && !integration.environments.is_empty();
    let plain = has_overlay.then(|| crate::read_with(&integration.files, "", integration.protocols));
    let integration = plain.as_ref().and_then(|plain| plain.integration.as_ref()).unwrap_or(integration);
    let mut tested = run_own_files(texts, integration);
    if let Some(prefix) = find_prefix(texts).filter(|_| !integration.packages.is_empty()) {
        for file in run_packages(prefix, integration) {
            if tested.iter().all(|known| known.file != file.file) {
                tested.push(file);
            }
        }
    }
    tested
}

fn run_own_files(texts: &BTreeMap<String, String>, integration: &Integration) -> Vec<TestFileResult> {
    let tested = list_test_files(texts).filter_map(|(file, text)| run_file(file, text, integration));
    tested.chain(functions::run_examples(integration)).collect()
}

/// Runs the cases of the packages with their defaults. A mistake that prevents it counts as a failed case.
fn run_packages(prefix: &str, integration: &Integration) -> Vec<TestFileResult> {
    let run = |has_own_files| {
        let mut tested = Vec::new();
        for mut expansion in expand_defaults(&integration.files, prefix, &integration.packages, has_own_files)
        {
            let (plain, mut problems) =
                crate::load_expansion(&mut expansion, prefix, integration.protocols, None);
            problems.extend(check_files(&expansion.cases, plain.as_ref()));
            let plain = plain.filter(|_| !problems.is_fatal()).ok_or(problems)?;
            tested.extend(run_own_files(&expansion.cases, &plain));
        }
        Ok::<_, Problems>(tested)
    };
    run(false).or_else(|problems| run(true).or(Err(problems))).unwrap_or_else(|problems| {
        let errors = problems.into_iter().filter(|problem| problem.severity == Severity::Error);
        let errors: Vec<_> = errors.collect();
        let by_file = errors.chunk_by(|one, next| one.place.file == next.place.file);
        let report = |errors: &[Problem]| TestFileResult {
            file: errors[0].place.file.to_string(),
            results: errors.iter().cloned().map(to_failed_case).collect(),
            unseen: Coverage::default(),
        };
        by_file.map(report).collect()
    })
}

fn to_failed_case(Problem { place, message, fix, .. }: Problem) -> CaseResult {
    let differences = fix.into_iter().map(|fix| format!("fix: {fix}")).collect();
    let failure =
        Some(CaseFailure { place: place.clone(), step: message, differences, exceptions: Vec::new() });
    let name = "the package and its cases load with its defaults".to_owned();
    CaseResult { name, place, steps: 0, failure, seen: Coverage::default() }
}

/// Returns the text that precedes each path of an integration with a `company.yaml`.
fn find_prefix(texts: &BTreeMap<String, String>) -> Option<&str> {
    texts.keys().filter_map(|name| name.strip_suffix(COMPANY)).min_by_key(|prefix| prefix.len())
}

/// Checks and runs all tests. The newest version of each process in `required` must have a case, so that deleting tests passes none.
pub fn summarize(integration: &Integration, required: &BTreeSet<String>) -> SuiteSummary {
    let Integration { files, catalog, .. } = integration;
    let mistakes = check_files(files, Some(integration));
    if mistakes.is_fatal() {
        let errors = mistakes.iter().filter(|problem| problem.severity == Severity::Error);
        let problems = errors.map(|problem| format!("{}: {}", problem.place, problem.message)).collect();
        return SuiteSummary { passed: 0, problems };
    }
    let mut untested: Vec<_> = required.iter().filter_map(|name| catalog.newest(name)).collect();
    let (mut summary, reader) = (SuiteSummary::default(), Reader::default());
    for TestFileResult { file, results, .. } in run_files(files, integration) {
        let node = files.get(&file).and_then(|text| reader.read(&file, text)).filter(|_| !results.is_empty());
        if let Some(tested) = node.and_then(|node| find_process(&file, &node, catalog, &reader)) {
            // The companies' copies of a process are written in one place.
            untested.retain(|process| process.place != tested.place);
        }
        for result in results {
            match result.failure {
                Some(failure) => {
                    summary.problems.push(format!("“{}” fails at {}", result.name, failure.place));
                }
                None => summary.passed += 1,
            }
        }
    }
    summary.problems.extend(untested.iter().map(|process| format!("process `{}` has no test", process.name)));
    summary
}

/// Returns the given/when/then files, without those in the packages of a whole integration: name and text.
fn list_test_files(texts: &BTreeMap<String, String>) -> impl Iterator<Item = (&String, &String)> {
    let prefix = find_prefix(texts);
    let is_of_package =
        move |name: &str| prefix.and_then(|prefix| name.strip_prefix(prefix)).is_some_and(is_in_package);
    texts
        .iter()
        .filter(move |(name, _)| name.to_ascii_lowercase().ends_with(".test.yaml") && !is_of_package(name))
}

/// Checks the test files, for `lint` too. Their content is checked only if `integration` is given.
pub fn check_files(texts: &BTreeMap<String, String>, integration: Option<&Integration>) -> Problems {
    let reader = Reader::default();
    for (file, text) in list_test_files(texts) {
        let Some((node, integration)) = reader.read(file, text).zip(integration) else { continue };
        if connectors::is_about_connector(file, &node) {
            connectors::check_cases(&node, &reader, integration);
            continue;
        }
        if is_in(file, "rights") {
            rights::check_cases(&node, &reader);
            continue;
        }
        if is_about_view(file, &node) {
            views::run_cases(&node, &reader, integration);
            continue;
        }
        if is_in(file, "streams") {
            streams::check_cases(&node, &reader, integration);
            continue;
        }
        if is_in(file, "sources") {
            if node.get("saved_at").is_some() {
                sample::check_cases(&node, &reader, integration);
            } else if files::is_about_files(&node) {
                files::check(&Item::root(&node, &reader), |source| integration.sources.contains_key(source));
            } else {
                messages::check_cases(&node, &reader, &integration.sources);
            }
            continue;
        }
        if let Some(process) = find_process(file, &node, &integration.catalog, &reader) {
            cases::check(&node, process).into_iter().for_each(|problem| reader.note(problem));
        }
    }
    reader.into_problems()
}

/// Returns true if a test file is in this folder: tests of rules and of sources name no process.
fn is_in(file: &str, folder: &str) -> bool {
    file.rsplit('/').nth(1) == Some(folder)
}

fn is_about_view(file: &str, node: &YamlNode) -> bool {
    file.split('/').any(|folder| folder == "views") && node.get("view").is_some()
}

fn run_file(file: &str, text: &str, integration: &Integration) -> Option<TestFileResult> {
    let reader = Reader::default();
    let node = reader.read(file, text)?;
    if connectors::is_about_connector(file, &node) {
        let results = connectors::run_cases(&node, integration);
        return Some(TestFileResult { file: file.to_owned(), results, unseen: Coverage::default() });
    }
    if is_in(file, "rights") {
        let results = rights::run_cases(&node, &integration.rights, &integration.catalog);
        return Some(TestFileResult { file: file.to_owned(), results, unseen: Coverage::default() });
    }
    if is_about_view(file, &node) {
        let results = views::run_cases(&node, &reader, integration);
        return Some(TestFileResult { file: file.to_owned(), results, unseen: Coverage::default() });
    }
    if is_in(file, "streams") {
        let results = streams::run_cases(&node, integration);
        return Some(TestFileResult { file: file.to_owned(), results, unseen: Coverage::default() });
    }
    if is_in(file, "sources") {
        let results = if node.get("saved_at").is_some() {
            sample::run_cases(&node, integration)
        } else if files::is_about_files(&node) {
            files::run(&Item::root(&node, &reader), integration)
        } else {
            messages::run_cases(&node, integration)
        };
        return Some(TestFileResult { file: file.to_owned(), results, unseen: Coverage::default() });
    }
    let process = find_process(file, &node, &integration.catalog, &reader)?;
    let results = cases::run(&node, process);
    let unseen = cases::find_uncovered(process, &results);
    Some(TestFileResult { file: file.to_owned(), results, unseen })
}

/// Finds the process that a file tests; notes a problem if there is none.
fn find_process<'c>(
    file: &str,
    node: &YamlNode,
    catalog: &'c Catalog,
    reader: &Reader,
) -> Option<&'c Process> {
    let place = node.get("process").map_or_else(|| Place::start_of(file), |node| node.place.clone());
    let refuse = |message: String, fix: String| {
        reader.note(Problem::error(place, "process", message).fix(fix));
        None
    };
    let Some((name, version)) = cases::read_subject(node) else {
        let message = "the file does not say which process it tests".to_owned();
        return refuse(message, "write `process: NAME` at the top".to_owned());
    };
    let found = match version {
        Some(version) => catalog.version(&name, version),
        None => catalog.newest(&name),
    };
    if let Some(process) = found {
        return Some(process);
    }
    let names: Vec<&str> = catalog.iter().map(|process| &*process.name).collect();
    let fix = match suggest(&name, names.iter().copied()) {
        Some(near) if near != name => format!("did you mean `{near}`?"),
        _ => format!("correct `process:` or `version:`; there are: {}", names.join(", ")),
    };
    refuse(format!("there is no process `{name}`"), fix)
}
