//! `init` and `run --dev`: from an empty directory to a node that reloads its files when they change.

use std::path::Path;

use super::fake::Fake;
use crate::support::process::NodeProcess;
use crate::support::program::syncline;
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
    let send = |address: &str| {
        let (config, body) = (config.to_str().unwrap(), config.join("request.json"));
        let words =
            ["webhook", "send", "--source", "website", "--config-dir", config, "--node", address, "--body"];
        syncline(words.into_iter().chain([body.to_str().unwrap()])).env("WEBSITE_SECRET", SECRET).run()
    };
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

    replace(&config.join("processes/request.yaml"), "title: Requests", "title: Questions");
    node.wait_for_log("the store is empty again");
    let found =
        syncline(["entity", "get", "connection/books", "--json", "--node", &wait_for_start(&node)]).run();
    assert_eq!(found.assert_exit_code(0).json()["status"], "connected");
}
