//! Seeds and missing tools: the two ways in which a test could pass by luck.
#![expect(clippy::print_stderr, reason = "the runner shows it when the test fails")]

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

/// Returns the seed in the variable `name`, or else one that is new for each run of the suite and the same
/// for each try within it. Prints the seed, so that a failure can be repeated.
pub(crate) fn choose_seed(name: &str) -> u64 {
    let seed = match (std::env::var(name), std::env::var("NEXTEST_RUN_ID")) {
        (Ok(text), _) => text.parse().unwrap_or_else(|_| panic!("{name}={text} is not a number")),
        (_, Ok(run)) => {
            let mut hasher = DefaultHasher::new();
            run.hash(&mut hasher);
            hasher.finish() % 1_000_000_000
        }
        // Plain `cargo test` does not retry.
        _ => syncline::clock::seed(),
    };
    eprintln!("{name}={seed}");
    seed
}

/// Says why a test cannot run here, after which the caller returns. In CI, fails the test instead.
#[track_caller]
pub(crate) fn skip_outside_ci(why: &str) {
    let is_ci = std::env::var("CI").is_ok_and(|value| !matches!(value.as_str(), "" | "0" | "false"));
    assert!(!is_ci, "CI skips no test, and this one cannot run: {why}");
    eprintln!("SKIPPED: {why}");
}
