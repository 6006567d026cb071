//! `config apply`: a running node switches to new files, or keeps the old ones if it cannot run the new.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crate::support::process::NodeProcess;
use crate::support::program::{RunOutput, syncline};
use crate::support::{PATIENCE, SECRET};

/// A directory with an integration in `config`, the data of a node, and a changed integration in `new`.
struct Home(tempfile::TempDir);

impl Home {
    fn new() -> Self {
        let home = Self(tempfile::tempdir().unwrap());
        for directory in ["config", "new"] {
            syncline(["init", &home.path(directory)]).run().assert_exit_code(0);
        }
        home
    }

    fn path(&self, name: &str) -> String {
        self.0.path().join(name).to_str().unwrap().to_owned()
    }

    fn change(&self, file: &str, old: &str, new: &str) {
        let file = Path::new(&self.path("new")).join(file);
        let text = std::fs::read_to_string(&file).unwrap();
        assert!(text.contains(old), "{old:?} is not in {}", file.display());
        std::fs::write(file, text.replacen(old, new, 1)).unwrap();
    }

    fn apply(&self, node: &str) -> RunOutput {
        let words =
            ["config", "apply", &self.path("new"), "--yes", "--reason", "it is better", "--node", node];
        syncline(words).run()
    }

    /// Sends a request with this `id` and returns the version of the process that handled it.
    fn send(&self, node: &str, id: &str) -> i64 {
        let body = self.path("request.json");
        let text = std::fs::read_to_string(Path::new(&self.path("config")).join("request.json")).unwrap();
        std::fs::write(&body, text.replace("R-1", id)).unwrap();
        let config = self.path("config");
        let words = [
            "webhook",
            "send",
            "--source",
            "website",
            "--config-dir",
            &config,
            "--node",
            node,
            "--body",
            &body,
        ];
        syncline(words).env("WEBSITE_SECRET", SECRET).run().assert_exit_code(0);
        let id = format!("request/{id}");
        let found =
            syncline(["entity", "get", &id, "--json", "--node", node]).run().assert_exit_code(0).json();
        found["version"].as_i64().unwrap()
    }
}

/// Sends requests nonstop, each on a new connection, until dropped. Counts those that get no response.
struct RequestLoop(Arc<AtomicBool>, Option<std::thread::JoinHandle<(usize, usize)>>);

impl RequestLoop {
    fn begin(address: &str) -> Self {
        let (stop, address) = (Arc::new(AtomicBool::new(false)), address.to_owned());
        let stopped = stop.clone();
        let ask = move || -> std::io::Result<bool> {
            let mut stream = TcpStream::connect(&address)?;
            stream.set_read_timeout(Some(PATIENCE))?;
            stream.write_all(b"GET /healthz HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n")?;
            let mut answer = String::new();
            stream.read_to_string(&mut answer)?;
            Ok(answer.starts_with("HTTP/1.1 200"))
        };
        let asking = std::thread::spawn(move || {
            let (mut asked, mut failed) = (0, 0);
            while !stopped.load(Ordering::Relaxed) {
                asked += 1;
                failed += usize::from(!ask().unwrap_or(false));
                std::thread::sleep(Duration::from_millis(5));
            }
            (asked, failed)
        });
        Self(stop, Some(asking))
    }

    fn end(mut self) -> (usize, usize) {
        self.0.store(true, Ordering::Relaxed);
        self.1.take().unwrap().join().unwrap()
    }
}

#[test]
fn a_running_node_applies_new_files_keeps_them_and_rolls_them_back() {
    let home = Home::new();
    let child = NodeProcess::new().config(home.path("config")).start();
    let node = child.url("");
    assert_eq!(home.send(&node, "R-1"), 1);

    home.change("processes/request.yaml", "title: Requests", "title: Questions");
    let refused = home.apply(&node);
    assert!(refused.err.contains("write `version: 2`"), "{}", refused.err);
    home.change("processes/request.yaml", "version: 1", "version: 2");
    let shown = syncline(["config", "apply", &home.path("new"), "--node", &node]).run().assert_exit_code(0);
    assert!(shown.out.contains("process request") && shown.err.contains("Nothing was applied"), "{shown:?}");
    assert_eq!(home.send(&node, "R-2"), 1, "it was only shown");

    let asking = RequestLoop::begin(&child.listen.to_string());
    let applied = home.apply(&node).assert_exit_code(0);
    let (asked, failed) = asking.end();
    assert!(asked > 10 && failed == 0, "{failed} of {asked} requests had no answer");
    assert!(applied.out.contains("Integration 1"), "{}", applied.out);
    assert_eq!(home.send(&node, "R-3"), 2);
    assert!(home.apply(&node).assert_exit_code(1).err.contains("run already"));

    child.restart();
    assert_eq!(home.send(&node, "R-4"), 2, "it holds after a crash too");
    syncline(["config", "undo", "--reason", "it was not", "--node", &node]).run().assert_exit_code(0);
    assert_eq!(home.send(&node, "R-5"), 1);
}

#[test]
fn files_that_a_node_cannot_run_are_rolled_back_and_reported() {
    let home = Home::new();
    let child = NodeProcess::new().config(home.path("config")).start();
    let node = child.url("");
    home.change("sources/website.yaml", "env:WEBSITE_SECRET", "env:NOBODY_HAS_SET_IT");
    let refused = home.apply(&node).assert_exit_code(1);
    assert!(
        refused.out.contains("could not run it") && refused.out.contains("NOBODY_HAS_SET_IT"),
        "{refused:?}"
    );
    assert_eq!(home.send(&node, "R-1"), 1, "the files before run again");
    let listed = syncline(["exceptions", "list", "--json", "--node", &node]).run().assert_exit_code(0).out;
    assert!(listed.contains("deployment/integration"), "{listed}");
    assert!(!refused.out.contains("\\n"), "{}", refused.out);

    let undo = || syncline(["config", "undo", "--reason", "it was not", "--node", &node]).run();
    assert!(undo().assert_exit_code(1).err.contains("nothing was applied"));
    home.change("sources/website.yaml", "env:NOBODY_HAS_SET_IT", "env:WEBSITE_SECRET");
    home.change("processes/request.yaml", "version: 1", "version: 2");
    home.apply(&node).assert_exit_code(0);
    home.change("sources/website.yaml", "env:WEBSITE_SECRET", "env:NOBODY_HAS_SET_IT");
    home.apply(&node).assert_exit_code(1);
    undo().assert_exit_code(0);
    assert_eq!(home.send(&node, "R-2"), 1, "undo skips files that never ran");
}
