//! Mutates every part of a file of test cases: no typo may leave a passing case that tests nothing.

use crate::integration::read;
use syncline_actors::cases;
use syncline_actors::document::{Place, Reader};
use syncline_actors::process::Process;

use super::mutate::{self, Mutation};
use super::tree::Tree;
use super::{Corpus, on_each_corpus};

const FILE: &str = "processes/order.test.yaml";

/// Returns the locations of a test file's problems and failures, and its number of cases.
fn locate_failures(process: &Process, text: &str) -> (Vec<Place>, usize) {
    let reader = Reader::default();
    let results = reader.read(FILE, text).map_or_default(|node| cases::run(&node, process));
    let problems = reader.into_problems();
    assert!(problems.iter().all(|problem| problem.fix.is_some()), "{problems}");
    let failed = results.iter().filter_map(|result| result.failure.as_ref().map(|f| f.place.clone()));
    (problems.iter().map(|problem| problem.place.clone()).chain(failed).collect(), results.len())
}

/// True if the mutation leaves a case that still tests what it claims to.
fn is_meant(how: Mutation, path: &[&str]) -> bool {
    let last = path.last().copied().unwrap_or_default();
    match how {
        // The case expects less or does less; a case may also be renamed.
        Mutation::Deleted => true,
        Mutation::Misspelled | Mutation::Words if matches!(last, "detail" | "reason") => true,
        Mutation::Misspelled | Mutation::Words if path.len() == 3 && last == "name" => true,
        // Any map is a valid answer, unless the process reads it.
        Mutation::Map if path.len() == 2 && path[0] == "answers" => true,
        // A step that expects an invalid value to be refused passes with any other invalid value.
        _ => last.starts_with("lines["),
    }
}

fn every_mistake_in_a_test_file_is_reported(corpus: Corpus) {
    let files = corpus.read_files();
    let integration = read(&files, "config").integration.expect("it is right");
    let process = integration.catalog.newest("order").expect("it is there");
    let tree = Tree::of(FILE, &files[FILE]);
    let (told_whole, cases) = locate_failures(process, &tree.render().text);
    assert_eq!(told_whole, Vec::new());
    assert!(cases > if corpus == Corpus::Shipped { 5 } else { 0 });
    let mut unreported = Vec::new();
    let mut seen = std::collections::BTreeSet::new();
    for broken in tree.parts().into_iter().flat_map(|at| mutate::at_part(&tree, &at, &|_how| true)) {
        let path: Vec<&str> = broken.path.iter().map(String::as_str).collect();
        let data =
            path[0] == "data" || path[0] == "answers" || path.contains(&"data") || path.contains(&"result");
        let free = data && path.len() > 2; // systems' data is free-form, unless a step reads it
        if is_meant(broken.how, &path)
            || free
            || (!corpus.is_exhaustive() && !seen.insert((broken.how, mutate::place(&broken.path))))
        {
            continue;
        }
        let (places, _) = locate_failures(process, &broken.text);
        // A failing case is reported at its step, and a duplicate key at its second occurrence.
        let of_step = |place: &Place| {
            broken.around.contains(&place.line) || (place.line..=place.line + 15).contains(&broken.line)
        };
        let beside = |place: &Place| place.line.abs_diff(broken.line) <= 2;
        let anywhere = broken.how == Mutation::KeyTwice || data;
        let near = |place: &Place| anywhere || of_step(place) || beside(place);
        if !places.iter().any(near) {
            let lines: Vec<_> = places.iter().map(|place| place.line).collect();
            unreported.push(format!("{:?} {} in {}: {lines:?}", broken.how, path.join("/"), broken.line));
        }
    }
    assert!(unreported.is_empty(), "{} are not reported:\n{}", unreported.len(), unreported.join("\n"));
}

on_each_corpus! {
    every_mistake_in_a_test_file_is_reported
}
