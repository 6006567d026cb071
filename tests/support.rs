//! The kit of these tests. There are two ways to start a node:
//!
//! - [`process::NodeProcess`] runs the built program, which a test can signal, kill and restart.
//! - [`node::NodeBuilder`] runs a node in the test's process, with a clock, a wire or a journal of the test's own.
//!
//! Tests are threads of one process on a busy machine: they wait for conditions, and assert no speed. A test that
//! needs more than Rust, a C compiler and Python 3, or is slow, is ignored with the name of its group of
//! `scripts/test full`.

pub(crate) mod net;
pub(crate) mod node;
pub(crate) mod process;
pub(crate) mod program;

use std::path::Path;
use std::process::Command;
use std::time::Duration;

/// The timeout for anything that must happen eventually. It tells a hang from a slow machine.
pub(crate) const PATIENCE: Duration = Duration::from_mins(2);

/// Timeouts that outlast a stall of a busy machine, after which a node would answer 503. Tests of takeovers set their own leases.
const LONG_TIMEOUTS: [&str; 3] =
    ["journal.lease.ttl=60s", "journal.lease.give_up=45s", "http.request_timeout=60s"];

/// A secret with which senders sign their webhooks.
pub(crate) const SECRET: &str = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

/// Returns the number in the variable `name`, or `default` if it is unset or empty.
pub(crate) fn read_env_number(name: &str, default: u64) -> u64 {
    let text = std::env::var(name).ok().filter(|text| !text.is_empty());
    text.map_or(default, |text| text.parse().unwrap_or_else(|_| panic!("{name}={text} is not a number")))
}

/// Returns the seed in the variable `name`, else that in `SEED`, else 1. Prints it, so that a failure can be repeated.
pub(crate) fn choose_seed(name: &str) -> u64 {
    let seed = read_env_number(name, read_env_number("SEED", 1));
    eprintln!("{name}={seed}");
    seed
}

/// Reads a file of `config/`. Unlike with `include_str!`, an edit of the file rebuilds no test.
pub(crate) fn read_config(name: &str) -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("config").join(name);
    std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Fails the test unless `program` is installed. `package` is the Debian package that has it.
#[track_caller]
pub(crate) fn require_tool(program: &str, package: &str) {
    let folders = std::env::var_os("PATH").unwrap_or_default();
    let is_installed = std::env::split_paths(&folders).any(|folder| folder.join(program).is_file());
    assert!(is_installed, "this test needs `{program}`: install the package {package}");
}

/// Blocks until `check` succeeds, and returns its value. After [`PATIENCE`], fails the test with the last error.
#[track_caller]
pub(crate) fn wait_until<T>(mut check: impl FnMut() -> Result<T, String>) -> T {
    let began = tokio::time::Instant::now();
    loop {
        match check() {
            Ok(value) => return value,
            Err(why) => assert!(began.elapsed() < PATIENCE, "after {PATIENCE:?}: {why}"),
        }
        // A check may start a program, which must not starve the node that it waits for.
        let pause = began.elapsed() / 8;
        std::thread::sleep(pause.clamp(Duration::from_millis(10), Duration::from_millis(500)));
    }
}

/// Runs the calling test in a process of its own, and returns true once it has passed there. Returns false in that process.
///
/// All nodes of a process share its metrics, its log and its limit of open files. A test that depends on one of them begins
/// with `if delegate_to_own_process() { return; }`.
#[must_use]
pub(crate) fn delegate_to_own_process() -> bool {
    const MARK: &str = "TEST_HAS_OWN_PROCESS";
    if std::env::var_os(MARK).is_some() {
        return false;
    }
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.arg(std::thread::current().name().expect("a test's thread has its name"));
    let ran = command.args(["--exact", "--include-ignored"]).env(MARK, "1").output().unwrap();
    // Indented, so that the inner summary is not counted as a second test.
    let said = String::from_utf8_lossy(&[ran.stdout, ran.stderr].concat()).replace('\n', "\n  | ");
    assert!(ran.status.success() && said.contains(" 1 passed;"), "{said}");
    true
}
