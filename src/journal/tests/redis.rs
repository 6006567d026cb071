//! Failures specific to a remote store: it disappears, returns, is replaced by another server, or misreports
//! its durability.

use std::time::Duration;

use syncline_journal::{Append, Error};

use crate::kit::Chain;

mod cluster;
mod commands;
mod failover;
mod lease;
mod preflight;
mod restart;
mod share;
mod upgrade;

/// Repeats a call while its error is transient.
async fn retry<T>(call: impl AsyncFn() -> Result<T, Error>) -> Result<T, Error> {
    let began = tokio::time::Instant::now();
    loop {
        match call().await {
            Err(error) if error.is_transient() => {
                assert!(began.elapsed() < Duration::from_secs(20), "{error}");
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
            answer => return answer,
        }
    }
}

/// Builds consecutive records for `messages`, and advances `chain` past them.
fn build_run(chain: &mut Chain, messages: &[&str]) -> Vec<Append> {
    let build = |message: &&str| {
        let append = chain.next(message, 1, vec![]);
        chain.follow(&append);
        append
    };
    messages.iter().map(build).collect()
}
