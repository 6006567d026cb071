//! Runs the examples of functions.

use std::collections::BTreeMap;

use syncline_actors::cases::{CaseFailure, CaseResult, Coverage, add_differences};
use syncline_expr::function::read_examples;
use syncline_model::definitions::strip_package;
use syncline_model::document::Reader;
use syncline_model::value::Value;

use super::TestFileResult;
use crate::Integration;

/// Runs all examples, and returns their results by the file that defines the function. Loading has reported those that cannot be read.
pub(super) fn run_examples(integration: &Integration) -> Vec<TestFileResult> {
    let (tables, reader) = (&integration.tables, Reader::default());
    let mut by_file: BTreeMap<String, Vec<CaseResult>> = BTreeMap::new();
    let own = integration.catalog.iter().flat_map(|process| {
        let all = process.tables.definitions().functions.iter();
        all.filter(|(_, function)| function.written.place.file == process.place.file)
            .map(|one| (&process.tables, one))
    });
    for (tables, (name, function)) in
        tables.definitions().functions.iter().map(|one| (tables, one)).chain(own)
    {
        for (index, example) in read_examples(function, &reader).into_iter().enumerate() {
            let mut differences = Vec::new();
            match example.run(name, function, tables) {
                Ok(found) => {
                    add_differences("is", &complete(&example.expected, &found), &found, &mut differences);
                }
                Err(error) => differences.push(error.to_string()),
            }
            let (place, step) = (example.place, format!("{}()", strip_package(name)));
            let name = format!("{step}, example {}", index + 1);
            let failure = (!differences.is_empty()).then(|| CaseFailure {
                place: place.clone(),
                step,
                differences,
                exceptions: Vec::new(),
            });
            let results = by_file.entry(function.written.place.file.to_string()).or_default();
            results.push(CaseResult { name, place, steps: 1, failure, seen: Coverage::default() });
        }
    }
    let to_result = |(file, mut results): (String, Vec<CaseResult>)| {
        results.sort_by(|one, other| one.place.cmp(&other.place));
        TestFileResult { file, results, unseen: Coverage::default() }
    };
    by_file.into_iter().map(to_result).collect()
}

/// Expects null for each member that only `found` has, because an example states the whole result.
fn complete(expected: &Value, found: &Value) -> Value {
    match (expected, found) {
        (Value::Map(wanted), Value::Map(given)) => Value::map(wanted.keys().chain(given.keys()).map(|key| {
            let [wanted, given] = [wanted, given].map(|map| map.get(key).cloned().unwrap_or_default());
            (key.clone(), complete(&wanted, &given))
        })),
        (Value::List(wanted), Value::List(given)) if wanted.len() == given.len() => {
            Value::list(wanted.iter().zip(given.iter()).map(|(wanted, given)| complete(wanted, given)))
        }
        _ => expected.clone(),
    }
}
