//! Deterministic simulation of one node. The real host, timers and dispatcher run with clients that retry,
//! vendors that keep a ledger, and a crash between any two steps. Every guarantee must hold for every seed,
//! and every planted bug must be found.
//!
//! ```text
//! SIM_SEEDS=5000 SIM_FIRST=300 cargo test --workspace --test simulation every_seed    more seeds
//! SIM_SEED=17 cargo test --workspace --test simulation every_seed -- --nocapture    one seed, with all that happens in it
//! ```

mod book;
mod bugs;
mod chance;
mod checks;
mod client;
mod course;
mod ground;
mod life;
mod node;
mod operator;
mod parts;
mod plan;
mod runner;
mod site;
mod store;
mod vendor;
mod world;

use bugs::Bug;
use runner::Runs;
use world::run;

/// The number of seeds in a full run. The rarest event, a conflicting append, happens about once in 175.
const SEEDS_FULL: u64 = 350;

/// Events that must occur within that many seeds: a fault that never fires tests nothing.
const HAPPENS: &[&str] = &[
    "ack: duplicate",
    "ack: first",
    "append: conflict",
    "append: duplicate",
    "append: fenced",
    "client: ack lost",
    "client: lost patience",
    "client: request lost",
    "client: sent again after the ack",
    "client: sent twice at once",
    "client: told to come back",
    "client: unavailable",
    "compaction of records",
    "crash",
    "operator",
    "panic",
    "passivated",
    "restart in order",
    "shard lost",
    "slow inside",
    "snapshot",
    "store: read failed",
    "store: write done, answer lost",
    "store: write failed",
    "store: write hung",
    "two nodes at once",
    "vendor: 429",
    "vendor: 5xx",
    "vendor: applied, answer lost",
    "vendor: not applied, answer lost",
    "vendor: not reached",
    "vendor: outage",
    "vendor: refused",
    "vendor: timed out",
    "verdict: deferred",
    "verdict: ignored",
    "verdict: rejected",
];

/// Runs seeds of this simulation.
const RUNS: Runs<Bug> = Runs { test: "simulation", seeds: 8, seeds_full: SEEDS_FULL, first: 0, run };

#[test]
fn every_seed_keeps_every_promise() {
    RUNS.keep_every_promise();
}

#[test]
#[ignore = "full: long"]
fn every_fault_happens_in_some_seed() {
    RUNS.cause_every_event(HAPPENS);
}

#[test]
fn the_same_seed_gives_the_same_trace() {
    RUNS.give_the_same_trace_twice();
}

/// How many seeds a planted bug may take to be found.
const FOUND_WITHIN: u64 = 100;

#[test]
#[ignore = "full: bugs"]
fn every_planted_bug_is_found() {
    RUNS.find_every(&Bug::ALL, |_bug| 0, FOUND_WITHIN);
}
