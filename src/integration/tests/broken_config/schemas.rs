//! Breaks schemas with invalid JSON and with invalid JSON Schema.

use serde_json::{Value, json};
use syncline_actors::document::Problem;

use super::{Corpus, is_shared, on_each_corpus, problems, text};
use crate::integration::Files;

fn schemas(files: &Files) -> impl Iterator<Item = (&String, &String)> {
    files.iter().filter(|(name, _)| name.starts_with("schemas/"))
}

/// Replaces the schema `name` with `text` and returns the problems reported for that schema.
fn lint_schema(files: &Files, name: &str, text: &str) -> Vec<Problem> {
    let mut files = files.clone();
    // The other files cannot reveal a mistake in a schema, and are slow to read.
    let folder = name.rsplit_once('/').map_or(name, |(folder, _)| folder);
    let source = format!("sources/{}.yaml", folder.trim_start_matches("schemas/"));
    files.retain(|other, _| other.starts_with(folder) || *other == source || is_shared(other));
    files.insert(name.to_owned(), text.to_owned());
    problems(&files).into_iter().filter(|problem| *problem.place.file == format!("config/{name}")).collect()
}

fn a_truncated_schema_is_reported_where_it_ends(corpus: Corpus) {
    let files = corpus.read_files();
    for (name, whole) in schemas(&files) {
        // A file that lacks only its last line break is still valid.
        let is_cut = |text: &str| serde_json::from_str::<Value>(text).is_err();
        for cut in
            text::cuts(whole).into_iter().step_by(corpus.choose_step(5, 15)).filter(|cut| is_cut(&cut.text))
        {
            let told = lint_schema(&files, name, &cut.text);
            let near = |problem: &Problem| problem.place.line.abs_diff(cut.line) <= 1;
            assert!(told.iter().any(near), "{name} cut in line {}: {told:?}", cut.line);
        }
        for (what, text) in
            [("empty", ""), ("YAML", "type: object\n"), ("a comment", "// none\n{}"), ("two", "{}{}")]
        {
            assert!(!lint_schema(&files, name, text).is_empty(), "{name}: {what}");
        }
    }
}

/// GAP: the reported line is always the first, and duplicate or misspelled keywords are not reported.
fn an_invalid_keyword_value_is_reported(corpus: Corpus) {
    let files = corpus.read_files();
    for (name, whole) in schemas(&files) {
        let whole: Value = serde_json::from_str(whole).expect("it is JSON");
        for (keyword, value) in [
            ("type", json!("strng")),
            ("type", json!(17)),
            ("required", json!("data")),
            ("required", json!([1])),
            ("properties", json!([])),
            ("properties", json!({"data": {"type": "txt"}})),
            ("properties", json!({"data": {"maxLength": -1}})),
            ("properties", json!({"data": {"pattern": "["}})),
            ("properties", json!({"data": {"$ref": "gone.json"}})),
            ("additionalProperties", json!("no")),
            ("$schema", json!(17)),
            ("$ref", json!("#/$defs/gone")),
        ] {
            let mut broken = whole.clone();
            broken[keyword] = value.clone();
            assert!(!lint_schema(&files, name, &broken.to_string()).is_empty(), "{name}: {keyword}: {value}");
        }
    }
}

on_each_corpus! {
    a_truncated_schema_is_reported_where_it_ends
    an_invalid_keyword_value_is_reported
}
