//! `top`: one view for programs, and a view that refreshes on a terminal.

use super::fake::Fake;
use super::run::until;
use crate::support::net::nowhere;
use crate::support::process::NodeProcess;
use crate::support::program::{SMALL, syncline, syncline_at_terminal};

#[test]
fn one_view_shows_the_messages_that_a_node_is_receiving() {
    let node = NodeProcess::new().config(SMALL).start();
    let url = node.url("");
    until(&true, || {
        let top = syncline(["top", "--json", "--interval", "2s", "--node", &url]);
        let top = std::thread::spawn(move || top.run());
        while !top.is_finished() {
            let body = format!("{SMALL}/request.json");
            let send = ["webhook", "send", "--config-dir", SMALL, "--source", "website", "--body", &body];
            node.command(&send).run().assert_exit_code(0);
            std::thread::sleep(std::time::Duration::from_millis(200));
        }
        let view = top.join().unwrap().assert_exit_code(0).json();
        let is_positive = |rate: &serde_json::Value| rate.as_f64().unwrap() > 0.0;
        let first = &view["sources"][0];
        first["name"] == "website" && is_positive(&first["per_second"]) && view["messages"]["p99"].is_object()
    });
    let text = syncline(["top", "--interval", "100ms", "--node", &url]).run().assert_exit_code(0).out;
    assert!(text.contains("256 shards") && text.contains("\ndesk "), "{text}");
    assert!(!text.contains('\u{1b}'), "{text:?}");
}

#[test]
fn an_address_without_a_node_is_an_error() {
    let other = Fake::start_raw("GET /metrics", 200, "go_goroutines 7");
    for (url, said) in [(nowhere(), "nothing answers at"), (other.url(), "no metrics of a node")] {
        let ran = syncline(["top", "--node", &url]).run().assert_exit_code(3);
        assert!(ran.err.contains(said), "{}", ran.err);
    }
}

#[cfg(target_os = "linux")]
#[test]
fn on_a_terminal_the_view_fits_outlives_the_node_and_ends_with_ctrl_c() {
    use std::io::{BufRead as _, BufReader, Write as _};
    use std::process::Stdio;

    let fake =
        Fake::start_raw("GET /metrics", 200, include_str!("../../src/base/telemetry/scrape/after.txt"));
    let words = format!("top --interval 100ms --node {}", fake.url());
    let mut command = syncline_at_terminal(80, 17, &words).command();
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let mut keys = child.stdin.take().unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines().map(|line| line.unwrap());
    assert!(lines.any(|line| line.contains("and 2 more")), "two of four connectors fit");
    drop(fake);
    assert!(lines.any(|line| line.contains("Waiting for the node")));
    keys.write_all(b"\x03").unwrap();
    lines.for_each(drop);
    assert_eq!(child.wait().unwrap().code(), Some(0));
}
