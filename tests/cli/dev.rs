//! `init` and `run --dev`: from an empty directory to a node that reloads its files when they change.

use std::path::Path;

use super::fake::Fake;
use crate::support::process::NodeProcess;
use crate::support::program::{RunOutput, syncline};
use crate::support::{SECRET, read_config};

fn spawn_dev(config: &Path) -> NodeProcess {
    let node = NodeProcess::new().config(config).args(["--dev"]);
    node.spawn();
    node
}

/// Waits until the node runs, and returns the URL that it names.
fn wait_for_start(node: &NodeProcess) -> String {
    node.wait_for_log("The node runs at ");
    format!("http://{}", node.wait_for_log(","))
}

fn replace(file: &Path, old: &str, new: &str) {
    let text = std::fs::read_to_string(file).unwrap();
    assert!(text.contains(old), "{old:?} is not in {}", file.display());
    std::fs::write(file, text.replacen(old, new, 1)).unwrap();
}

fn rename_state(process: &Path) {
    std::fs::write(process, std::fs::read_to_string(process).unwrap().replace("opening", "asking")).unwrap();
}

fn send_request(config: &Path, address: &str) -> RunOutput {
    let (config, body) = (config.to_str().unwrap(), config.join("request.json"));
    let words =
        ["webhook", "send", "--source", "website", "--config-dir", config, "--node", address, "--body"];
    syncline(words.into_iter().chain([body.to_str().unwrap()])).env("WEBSITE_SECRET", SECRET).run()
}

#[test]
fn a_new_integration_is_valid_and_never_overwrites_another() {
    let home = tempfile::tempdir().unwrap();
    let config = home.path().join("config");
    let config = config.to_str().unwrap();
    let written = syncline(["init", config, "--json"]).run().assert_exit_code(0).json();
    assert!(
        written.as_array().unwrap().iter().any(|name| name == &format!("{config}/README.md")),
        "{written}"
    );
    syncline(["lint", config, "--deny-warnings"]).run().assert_exit_code(0);
    let tested = syncline(["test", config]).run().assert_exit_code(0).out;
    assert!(tested.contains("2 cases passed, 0 failed"), "{tested}");
    let again = syncline(["init", config]).run().assert_exit_code(2);
    assert!(again.err.contains("exists already"), "{}", again.err);
}

#[test]
fn a_node_reloads_changed_files_and_keeps_running_while_they_have_mistakes() {
    let home = tempfile::tempdir().unwrap();
    let config = home.path().join("config");
    syncline(["init", config.to_str().unwrap()]).run().assert_exit_code(0);
    let process = config.join("processes/request.yaml");
    let node = spawn_dev(&config);
    let address = wait_for_start(&node);
    let send = |address: &str| send_request(&config, address);
    send(&address).assert_exit_code(0);

    replace(&process, "to: opening", "to: openin");
    node.wait_for_log("goes on with the files as they were before");
    let found = syncline(["entity", "get", "request/R-1", "--json", "--node", &address])
        .run()
        .assert_exit_code(0)
        .json();
    assert_eq!(found["id"], "request/R-1");

    replace(&process, "title: Requests", "title: Questions");
    replace(&process, "to: openin", "to: opening");
    node.wait_for_log("its records go on with the new text");
    syncline(["entity", "get", "request/R-1", "--node", &wait_for_start(&node)]).run().assert_exit_code(0);

    rename_state(&process);
    let said = node.wait_for_log("the store is empty again");
    assert!(!said.contains("alarm"), "{said}");
    send(&wait_for_start(&node)).assert_exit_code(0);

    // Files that are sound but cannot run, twice in a row.
    let source = config.join("sources/website.yaml");
    for (old, new) in [("env:WEBSITE_SECRET", "env:NOT_SET"), ("env:NOT_SET", "env:NEITHER_SET")] {
        replace(&source, old, new);
        node.wait_for_log("No node runs now");
    }
    replace(&source, "env:NEITHER_SET", "env:WEBSITE_SECRET");
    wait_for_start(&node);
}

#[test]
fn a_sign_in_is_kept_when_the_store_is_emptied() {
    let books = Fake::start_raw("POST /oauth2/token", 200, r#"{"access_token": "a"}"#);
    let home = tempfile::tempdir().unwrap();
    let config = home.path().join("config");
    syncline(["init", config.to_str().unwrap()]).run().assert_exit_code(0);
    let connector = read_config("examples/books/connectors/books.yaml");
    std::fs::write(
        config.join("connectors/books.yaml"),
        connector.replace("http://127.0.0.1:7272/books", &books.url()),
    )
    .unwrap();
    let node = spawn_dev(&config);
    let address = wait_for_start(&node);
    let page = syncline(["connect", "books", "--no-wait", "--node", &address]).run().assert_exit_code(0).out;
    syncline(["connect", "books", "--answer", &format!("{}&code=c", page.trim()), "--node", &address])
        .run()
        .assert_exit_code(0);

    send_request(&config, &address).assert_exit_code(0);
    rename_state(&config.join("processes/request.yaml"));
    node.wait_for_log("the store is empty again");
    let found =
        syncline(["entity", "get", "connection/books", "--json", "--node", &wait_for_start(&node)]).run();
    assert_eq!(found.assert_exit_code(0).json()["status"], "connected");
}

#[test]
fn the_first_own_package_is_named_by_lint_and_can_be_added() {
    let home = tempfile::tempdir().unwrap();
    let config = home.path().join("config");
    let (path, package) = (config.to_str().unwrap(), config.join("packages/desk"));
    syncline(["init", path]).run().assert_exit_code(0);
    std::fs::create_dir_all(package.join("connectors")).unwrap();
    std::fs::rename(config.join("connectors/desk.yaml"), package.join("connectors/desk.yaml")).unwrap();
    std::fs::write(package.join("package.yaml"), "{package: desk, version: 1, kind: system, about: A desk.}")
        .unwrap();
    let said = syncline(["lint", path]).run().assert_exit_code(1).out;
    assert!(said.contains("company.yaml does not name it") && said.contains("`syncline add desk`"), "{said}");
    syncline(["add", "desk", "--config-dir", path]).run().assert_exit_code(0);
    syncline(["lint", path, "--deny-warnings"]).run().assert_exit_code(0);
}

#[test]
fn files_may_say_what_the_manual_says_and_a_line_break_in_quotes_is_explained() {
    let home = tempfile::tempdir().unwrap();
    let config = home.path().join("config");
    let (path, process) = (config.to_str().unwrap(), config.join("processes/rma.yaml"));
    syncline(["init", path]).run().assert_exit_code(0);
    let text = r##"process: rma
version: 1
owner: {team: it, escalate: "#it"}
class: {latency: minutes, failure_tolerance: 1h}
initial: new
fields: {}
messages: {rma.asked: {is: command, starts: true}}
effects:
  open: {call: desk.create_ticket, with: {external_id: entity.key, email: "'a'", subject: "'b'", text: "'c'"}, failure: transition}
states:
  new: {on: {rma.asked: {to: opening}}}
  opening: {call: [open], on: {open.ok: {to: done}, open.failed: {to: refused}}}
  done: {end: completed}
  refused: {end: failed}
"##;
    std::fs::write(&process, text).unwrap();
    let case = "{process: rma, cases: [{name: without answers, steps: [{when: rma.asked}, {run: true, then: {state: done}}]}]}";
    std::fs::write(config.join("processes/rma.test.yaml"), case).unwrap();
    assert!(syncline(["test", path]).run().assert_exit_code(0).out.contains("without answers"));
    replace(&process, "'c'", r"'c\n'");
    let said = syncline(["lint", path]).run().assert_exit_code(1).out;
    assert!(said.contains("has a line break") && said.contains(r"`\\n`"), "{said}");
}
