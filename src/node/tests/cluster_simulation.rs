//! Deterministic simulation of a cluster. Three to five nodes run the real hosts, drivers, routers, gossip,
//! transport, timers and dispatchers over a network and a store that fail in every way real ones do. Every
//! guarantee must hold for every seed, and every planted bug must be found.
//!
//! ```text
//! SIM_SEEDS=500 SIM_FIRST=300 cargo test --workspace --test node every_seed     more seeds
//! SIM_SEED=17 cargo test --workspace --test node every_seed -- --nocapture   one seed, with all that happens in it
//! ```
#![expect(clippy::print_stdout, reason = "what a run showed, for whoever asked for it")]

#[path = "../../../tests/simulation/simulation/book.rs"]
mod book;
mod bugs;
#[path = "../../../tests/simulation/simulation/chance.rs"]
mod chance;
#[path = "../../../tests/simulation/simulation/checks.rs"]
mod checks;
#[path = "../../../tests/simulation/simulation/client.rs"]
mod client;
mod course;
#[path = "../../../tests/simulation/simulation/ground.rs"]
mod ground;
mod hand_over;
#[path = "../../../tests/simulation/simulation/life.rs"]
mod life;
mod long_cut;
mod net;
mod node;
#[path = "../../../tests/simulation/simulation/operator.rs"]
mod operator;
#[path = "../../../tests/simulation/simulation/parts.rs"]
mod parts;
mod path;
#[path = "../../../tests/simulation/simulation/plan.rs"]
mod plan;
mod rare;
mod reader;
mod restore;
mod rolling;
#[path = "../../../tests/simulation/simulation/runner.rs"]
mod runner;
mod site;
mod spike;
#[path = "../../../tests/simulation/simulation/vendor.rs"]
mod vendor;
mod weather;
mod witness;
#[path = "../../../tests/simulation/simulation/world.rs"]
mod world;

use bugs::Bug;
use runner::Runs;
use world::run;

/// The number of seeds in a full run. The last is the first in which a promotion loses a record.
const SEEDS_FULL: u64 = 14;

/// Events that must occur within that many seeds: a fault that never fires tests nothing.
const HAPPENS: &[&str] = &[
    "ack: duplicate",
    "ack: first",
    "append: duplicate",
    "append: fenced",
    "asleep",
    "asleep past the lease",
    "client: ack lost",
    "client: request lost",
    "client: unavailable",
    "crash",
    "cut all from all",
    "cut from peers, not from the store",
    "cut from the store, not from peers",
    "cut one way",
    "datagrams lost",
    "datagrams twice and in another order",
    "delay spike",
    "epoch given twice, the first was lost",
    "message forwarded",
    "promotion: epochs lost",
    "promotion: nothing lost",
    "promotion: the tail lost",
    "read: answered",
    "record lost and written again",
    "restart in order",
    "shard lost",
    "split",
    "store away",
    "store out of memory",
    "store restarted",
    "store slow",
    "store: not reached",
    "store: write done, answer lost",
    "store: write failed",
    "vendor: outage",
    "vendor: timed out",
];

/// Runs seeds of this simulation.
const RUNS: Runs<Bug> = Runs { test: "node", seeds: 1, seeds_full: SEEDS_FULL, first: 0, run };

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
#[ignore = "full: long"]
fn the_same_seed_gives_the_same_trace() {
    RUNS.give_the_same_trace_twice();
}

#[test]
#[ignore = "full: bugs"]
fn every_planted_bug_is_found() {
    RUNS.find_every(&Bug::FOUND_BY_SEEDS, Bug::first_seed, 10);
}
