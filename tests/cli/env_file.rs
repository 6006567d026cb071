//! `.env` files: where commands find them, what wins, and what a bad one does.

use std::fs;

use crate::support::SECRET;
use crate::support::process::NodeProcess;
use crate::support::program::{Copy, Line, SMALL, syncline};

const OTHER: &str = "whsec_c2Vjb25kIHNlY3JldCBvZiB0aGlzIHRlc3Q=";

fn sign(copy: &Copy) -> Line {
    let words = "webhook sign --source website --body - --id 1 --at 2026-01-01T00:00:00Z --config-dir";
    syncline(words.split(' ').chain([copy.path()]))
}

#[test]
fn a_real_variable_wins_over_the_file_beside_the_settings_and_that_over_the_integrations() {
    let (copy, etc) = (Copy::of(SMALL), tempfile::tempdir().unwrap());
    let run = |line: Line| line.run_with("{}").assert_exit_code(0).out;
    let [first, other] = [SECRET, OTHER].map(|secret| run(sign(&copy).env("WEBSITE_SECRET", secret)));
    let hash = || syncline(["describe", copy.path(), "--json"]).run().json()["hash"].clone();
    let before = hash();
    fs::write(copy.file(".env"), format!("\u{feff}export WEBSITE_SECRET=\"{SECRET}\"\r\n")).unwrap();
    assert_eq!(hash(), before);
    assert_eq!(run(sign(&copy)), first);
    assert_eq!(run(sign(&copy).env("WEBSITE_SECRET", OTHER)), other);
    let settings = etc.path().join("syncline.toml");
    for (value, signed) in [(OTHER, other), ("", first)] {
        fs::write(etc.path().join(".env"), format!("WEBSITE_SECRET={value}\n")).unwrap();
        assert_eq!(run(sign(&copy).env("SYNCLINE_CONFIG", settings.to_str().unwrap())), signed);
    }
}

#[test]
fn a_node_starts_beside_foreign_lines_and_does_not_show_them() {
    let copy = Copy::of(SMALL).with("sources/website.yaml", "env:WEBSITE_SECRET\"", "env:OURS\"");
    let etc = tempfile::tempdir().unwrap();
    let settings = etc.path().join("syncline.toml");
    fs::write(&settings, format!("[node]\nconfig_dir = '{}'\n", copy.path())).unwrap();
    fs::create_dir(etc.path().join(".env")).unwrap();
    let foreign = "KEY='hunter2\nSYNCLINE_HTTP_LISTEN=x\nOTEL_EXPORTER_OTLP_ENDPOINT=x\nSYNCLINE_CA=hunter2";
    fs::write(copy.file(".env"), format!("{foreign}\nOURS={OTHER}\nSYNCLINE_LOG__FORMAT=json")).unwrap();
    let node = NodeProcess::new().args(["--config", settings.to_str().unwrap()]);
    node.spawn();
    node.wait_for_log(r#""message":"ready""#);
    let said = node.log();
    assert!(said.contains(".env:1 is ignored") && said.contains(".env:4 is ignored: SYNCLINE_CA"), "{said}");
    assert!(!said.contains("hunter2") && !said.contains("OURS"), "{said}");
}

#[test]
fn a_deployment_finds_a_variable_that_was_added_after_the_start() {
    let copy = Copy::of(SMALL);
    let node = NodeProcess::new().config(copy.path()).start();
    let copy = copy.with("sources/website.yaml", "env:WEBSITE_SECRET\"", "env:OURS\"");
    fs::write(copy.file(".env"), format!("OURS={OTHER}")).unwrap();
    node.command(&["config", "apply", copy.path(), "--yes", "--reason", "new secret"])
        .run()
        .assert_exit_code(0);
    assert!(!node.log().contains("OURS"), "{}", node.log());
}
