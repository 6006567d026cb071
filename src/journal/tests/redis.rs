//! Failures specific to a remote store: it disappears, returns, is replaced by another server, or misreports
//! its durability.

use syncline_journal::Append;

use crate::kit::Chain;

mod cluster;
mod commands;
mod failover;
mod lease;
mod preflight;
mod restart;
mod share;
mod upgrade;

/// Builds consecutive records for `messages`, and advances `chain` past them.
fn build_run(chain: &mut Chain, messages: &[&str]) -> Vec<Append> {
    let build = |message: &&str| {
        let append = chain.next(message, 1, vec![]);
        chain.follow(&append);
        append
    };
    messages.iter().map(build).collect()
}
