//! Tests the command line as a user runs it: standard output, standard error and exit code.

mod add;
mod approvals;
mod ask;
mod connector_cases;
mod connectors;
mod copies;
mod debugging;
mod deployment;
mod describe;
mod dev;
mod env_file;
pub(crate) mod fake;
mod faults;
mod first_contact;
mod folder;
mod generated;
mod inbox;
mod integration;
mod order_hooks;
mod packages;
mod policy;
mod run;
mod scenarios;
mod schema;
mod store;
mod system_pages;
mod tables;
mod templates;
mod terminal;
mod tie_out;
mod top;
mod update;
mod verify;
mod webhook;

use crate::support::net::nowhere;
use crate::support::program::syncline;

/// A small integration whose files refer to each other in every way that `lint` and `test` check.
pub(crate) const SALES: &str = "tests/fixtures/sales";

#[test]
fn help_names_every_command_and_shows_examples() {
    let help = syncline(["--help"]).run().assert_exit_code(0).out;
    for command in [
        "run",
        "config",
        "lint",
        "test",
        "sandbox",
        "demo",
        "load",
        "entity",
        "search",
        "exceptions",
        "connectors",
        "top",
        "store",
        "webhook",
    ] {
        assert!(help.contains(&format!("\n  {command} ")), "{command}: {help}");
        let own = syncline([command, "--help"]).run().assert_exit_code(0).out;
        assert!(own.contains("Usage: syncline"), "{own}");
    }
    assert!(help.contains("Examples:\n"), "{help}");
    assert!(!help.contains('\u{1b}'), "no colour in a pipe: {help:?}");
}

#[test]
fn the_version_is_printed() {
    let version = syncline(["-V"]).run().assert_exit_code(0).out;
    assert_eq!(version, format!("syncline {}\n", env!("CARGO_PKG_VERSION")));
}

#[test]
fn the_long_version_names_the_commit() {
    // Sources may come without their repository, and a machine without git.
    let ask_git = || {
        let git = std::process::Command::new("git").args(["--git-dir=.git", "rev-parse", "HEAD"]).output();
        String::from_utf8(git.map_or_default(|git| git.stdout)).unwrap()
    };
    let named = option_env!("SYNCLINE_COMMIT").filter(|commit| !commit.is_empty());
    let head = named.map_or_else(ask_git, |commit| format!("{commit:8}"));
    let commit = head.get(..8).unwrap_or(env!("SYNCLINE_BUILT_FROM")).trim_end();
    let version = syncline(["--version"]).run().assert_exit_code(0).out;
    assert_eq!(version, format!("syncline {} (commit {commit})\n", env!("CARGO_PKG_VERSION")));
}

#[test]
fn wrong_usage_is_reported_on_standard_error_with_a_hint() {
    for (words, said) in [
        (vec![], "Usage: syncline"),
        (vec!["--nonsense"], "unexpected argument '--nonsense'"),
        (vec!["entty", "list", "order"], "a similar subcommand exists: 'entity'"),
        (vec!["exceptions", "retry", "order/SO-1#32"], "--reason <REASON>"),
        (vec!["entity", "list", "order", "--limit", "many"], "invalid value 'many'"),
        (vec!["entity", "list", "order", "-o", "yaml"], "[possible values: table, json, csv]"),
        (vec!["search"], "<TEXT"),
    ] {
        let ran = syncline(&words).run().assert_exit_code(2);
        assert!(ran.err.contains(said), "{words:?}: {}", ran.err);
        assert_eq!(ran.out, "", "{words:?}");
    }
}

#[test]
fn with_json_every_error_is_json_on_the_last_line_of_standard_error() {
    let nowhere = nowhere();
    for (words, code, said) in [
        (vec!["exceptions", "list", "--node", &nowhere], 3, "nothing answers at"),
        (vec!["entity", "get", "SO-1"], 2, "`SO-1` is not a full id"),
        (vec!["lint", "nowhere"], 2, "nowhere"),
        (vec!["entity", "list", "order", "--limit", "many"], 2, "invalid value 'many'"),
        (vec!["nonsense"], 2, "unrecognized subcommand 'nonsense'"),
        (vec!["load", "http://127.0.0.1:1", "--secret", "env:NOT_THERE"], 2, "secret"),
        (vec!["store", "verify", "nowhere"], 2, "there is no store at nowhere"),
    ] {
        let plain = syncline(&words).run().assert_exit_code(code);
        assert!(plain.err.starts_with("error: ") && plain.err.contains(said), "{words:?}: {}", plain.err);
        for json in [&["--json"][..], &["-o", "json"]] {
            let ran = syncline([&words, json].concat()).run().assert_exit_code(code);
            let last = ran.err.lines().last().unwrap_or_default();
            let read: serde_json::Value =
                serde_json::from_str(last).unwrap_or_else(|error| panic!("{error}: {ran:?}"));
            let error = read["error"].as_object().unwrap();
            assert_eq!(
                error.keys().collect::<Vec<_>>(),
                ["fix", "message", "problem", "status"],
                "{words:?}"
            );
            assert!(error["message"].as_str().unwrap().contains(said), "{words:?}: {last}");
            assert_eq!(ran.out, "", "{words:?}");
        }
    }
}

#[test]
fn the_error_of_a_node_keeps_its_problem_and_status() {
    let problem = serde_json::json!({"type": "https://syncline.dev/problems#not-found", "title": "Not found",
        "status": 404, "detail": "there is no order/SO-9"});
    let fake = fake::Fake::start(&[("GET /v1/entities/order/SO-9", 404, problem)]);
    let ran =
        syncline(["entity", "get", "order/SO-9", "--json", "--node", &fake.url()]).run().assert_exit_code(1);
    let error = serde_json::from_str::<serde_json::Value>(&ran.err).unwrap();
    let expected = serde_json::json!({"error": {"message": "Not found: there is no order/SO-9", "fix": null,
        "problem": "not-found", "status": 404}});
    assert_eq!(error, expected);
}

#[test]
fn a_closed_output_pipe_is_not_an_error() {
    let mut command = syncline(["run", "--print-defaults"]).command();
    command.stdout(std::process::Stdio::piped()).stderr(std::process::Stdio::piped());
    let mut child = command.spawn().unwrap();
    drop(child.stdout.take());
    let output = child.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(0));
    assert_eq!(String::from_utf8_lossy(&output.stderr), "");
}
