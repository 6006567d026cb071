//! `schema`: the generated schemas accept every shipped file and reject unknown keys.

use std::path::Path;

use serde_json::Value;
use syncline_actors::document::Reader;

use crate::support::program::{Copy, syncline};

fn read(path: &Path) -> Value {
    let text = std::fs::read_to_string(path).unwrap();
    let node = Reader::default().read(&path.to_string_lossy(), &text).unwrap();
    serde_json::from_str(&node.to_json()).unwrap()
}

#[test]
fn editors_accept_every_shipped_file_and_mark_a_key_that_does_not_exist() {
    let copy = Copy::new();
    syncline(["schema", copy.path()]).run().assert_exit_code(0);
    for (kind, folder) in [("process", "processes"), ("source", "sources"), ("connector", "connectors")] {
        let schema = std::fs::read(copy.file(&format!(".schema/{kind}.json"))).unwrap();
        let schema: Value = serde_json::from_slice(&schema).unwrap();
        let schema = jsonschema::validator_for(&schema).unwrap();
        let mut count = 0;
        for entry in std::fs::read_dir(copy.file(folder)).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() || path.to_string_lossy().ends_with(".test.yaml") {
                continue;
            }
            let mut file = read(&path);
            let wrong: Vec<_> = schema
                .iter_errors(&file)
                .map(|error| format!("{}: {error}", error.instance_path()))
                .collect();
            assert!(wrong.is_empty(), "{}: {wrong:#?}", path.display());
            file["ownr"] = "sales".into();
            assert!(!schema.is_valid(&file), "{}", path.display());
            count += 1;
        }
        assert!(count > 5, "{folder} has {count} files");
    }
}
