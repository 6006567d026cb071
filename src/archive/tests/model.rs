//! Seeded histories on a store whose entities rest, beside one whose entities never do. Both get the same messages, and must give the same
//! answers after each step. Rounds crash, lose their shards and meet messages; the archive goes away; both stores go back to a backup.
//!
//! ```text
//! SIM_SEEDS=500 SIM_FIRST=300 scripts/test model::     more seeds; a failure names its seed and lists its steps
//! ```

mod checks;
mod steps;
mod world;

use std::collections::BTreeSet;
use std::ops::Range;

use world::PlantedBug::InLua;
use world::{ModelWorld, PlantedBug};

use crate::server::Server;

/// Number of steps in a history.
const STEPS: usize = 120;

/// Number of seeds in a full run, within which every planted bug is found.
const SEEDS_FULL: u64 = 8;

/// Events that must occur within that many seeds: a fault that never fires tests nothing.
const HAPPENS: [&str; 12] = [
    "archived",
    "crash in a round",
    "duplicate of a resting entity",
    "message for a resting entity",
    "message refused",
    "old records left behind",
    "restore of resting entities",
    "returned for a timer",
    "shards lost in a round",
    "steps in a round",
    "timer fired",
    "timer waits for the archive",
];

/// Each planted bug, with the difference that it must cause.
const BUGS: [(PlantedBug, &str); 7] = [
    // A timer has no wake-up, or does not return with its entity.
    (InLua("'ZADD', t .. ':r',", "'ZADD', t .. ':lost',"), "timers differs"),
    (InLua("'ZADD', t .. ':t', time_ms(args[k + 1])", "'ZADD', t .. ':lost', 0"), "timers differs"),
    // An eviction ignores any change, or an id that was noted without a record.
    (InLua("stored[k] ~= 's' and archived[", "false and archived["), "differs"),
    (
        InLua("stored[k] ~= 's' and archived[", "stored[k] == 'h' and archived["),
        "Written instead of Duplicate",
    ),
    // The ids of messages do not return.
    (
        InLua(
            "= args[k], args[k + 1]\n    if byte",
            "= (args[k]:gsub('^d', 'dx')), args[k + 1]\n    if byte",
        ),
        "Written instead of Duplicate",
    ),
    (InLua("':p:' .. period, name, by)", "':p:' .. period, name, 1)"), "the number of stored and resting"),
    (PlantedBug::Relinks, "the list differs"),
];

fn list_seeds() -> Range<u64> {
    let read = |name| std::env::var(name).ok().map(|text| text.parse().unwrap_or(SEEDS_FULL));
    let first = read("SIM_FIRST").unwrap_or(0);
    first..first + read("SIM_SEEDS").unwrap_or(1)
}

/// Plays a history, on Redis if there is a `server`. Returns its events, or the first difference with the steps before it.
async fn play(
    seed: u64,
    server: Option<&Server>,
    bug: Option<PlantedBug>,
) -> Result<BTreeSet<&'static str>, String> {
    let mut world = ModelWorld::new(seed, server, bug).await;
    let outcome = world.play(STEPS).await;
    world.close().await;
    match outcome {
        Ok(()) => Ok(world.events),
        Err(problem) => Err(format!("{}\nseed {seed}: {problem}", world.trace.join("\n"))),
    }
}

async fn play_seeds(seeds: Range<u64>, server: Option<&Server>) -> BTreeSet<&'static str> {
    let mut events = BTreeSet::new();
    for seed in seeds {
        events.extend(play(seed, server, None).await.unwrap_or_else(|problem| panic!("{problem}")));
    }
    events
}

#[tokio::test]
async fn resting_changes_no_answer_of_the_embedded_store() {
    play_seeds(list_seeds(), None).await;
}

#[tokio::test]
#[ignore = "full: redis"]
async fn resting_changes_no_answer_of_redis() {
    play_seeds(list_seeds(), Some(&Server::start())).await;
}

#[tokio::test]
#[ignore = "full: long"]
async fn every_fault_happens_in_some_seed() {
    assert_eq!(play_seeds(0..SEEDS_FULL, None).await, HAPPENS.into());
}

#[tokio::test]
#[ignore = "full: redis"]
async fn every_planted_bug_is_found() {
    'bugs: for (bug, difference) in BUGS {
        let (server, mut others) = (Server::start(), Vec::new());
        for seed in 0..SEEDS_FULL {
            match play(seed, Some(&server), Some(bug)).await {
                Err(problem) if problem.contains(difference) => continue 'bugs,
                outcome => others.extend(outcome.err()),
            }
        }
        panic!("no seed finds {bug:?}\n{}", others.join("\n"));
    }
}
