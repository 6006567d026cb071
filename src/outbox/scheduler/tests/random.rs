//! Random sequences of events. [`Bench`] checks the rules at each step; in the end, when nothing is in the way any more, every effect must
//! have ended, without the help of the scheduler's unprompted reads.

use std::time::Duration;

use proptest::prelude::*;
use syncline_model::class::Latency;
use syncline_model::envelope::OutcomeClass;
use syncline_model::id::{Epoch, ShardId};
use syncline_model::value::Value;

use super::bench::{Bench, key, progress_until};
use crate::limits::{BreakerRule, Rate};
use crate::refill::SWEEP;
use crate::shards::ShardView as _;
use crate::work::{EffectKey, PendingEffect, StepResult, Throttle, build_outcome};

#[derive(Debug, Clone, Copy)]
enum RandomEvent {
    /// An entity emits an effect. Nobody is told if the store alone knows it.
    Emit {
        entity: usize,
        operation: usize,
        latency: usize,
        is_told: bool,
    },
    CallOff(usize),
    End(usize, RandomEnding),
    Deliver(usize),
    Wait(u64),
    Pause(bool),
    StoreDown(bool),
    /// The node is not sure whether it holds the entity's shard, until it is.
    Doubt(usize, bool),
    /// Another node holds the entity's shard for a while, and ends the entity's first effect.
    LoseAndRegain(usize, bool),
}

#[derive(Debug, Clone, Copy)]
enum RandomEnding {
    Ok,
    Retry(u64),
    Throttled(u64),
    CredentialsRefused,
    StoreDown,
    Panic,
}

const ENTITIES: [&str; 4] = ["A", "B", "C", "D"];

fn event() -> impl Strategy<Value = RandomEvent> {
    let ending = prop_oneof![
        4 => Just(RandomEnding::Ok),
        3 => (0..3_000_u64).prop_map(RandomEnding::Retry),
        1 => (0..3_000_u64).prop_map(RandomEnding::Throttled),
        1 => Just(RandomEnding::CredentialsRefused),
        1 => Just(RandomEnding::StoreDown),
        1 => Just(RandomEnding::Panic),
    ];
    let entity = 0..ENTITIES.len();
    prop_oneof![
        8 => (entity.clone(), 0..2_usize, 0..3_usize, prop::bool::weighted(0.9))
            .prop_map(|(entity, operation, latency, is_told)| RandomEvent::Emit { entity, operation, latency, is_told }),
        2 => (0..20_usize).prop_map(RandomEvent::CallOff),
        8 => (0..4_usize, ending).prop_map(|(nth, ending)| RandomEvent::End(nth, ending)),
        6 => (0..4_usize).prop_map(RandomEvent::Deliver),
        4 => (0..2_000_u64).prop_map(RandomEvent::Wait),
        1 => any::<bool>().prop_map(RandomEvent::Pause),
        1 => any::<bool>().prop_map(RandomEvent::StoreDown),
        2 => (entity.clone(), any::<bool>()).prop_map(|(entity, begins)| RandomEvent::Doubt(entity, begins)),
        1 => (entity, any::<bool>()).prop_map(|(entity, ends)| RandomEvent::LoseAndRegain(entity, ends)),
    ]
}

fn shard_of(entity: usize) -> ShardId {
    key(ENTITIES[entity], 0).0.shard()
}

/// The epoch of a shard under which a doubt began.
type Doubts = std::collections::BTreeMap<ShardId, Epoch>;

fn happen(bench: &mut Bench, doubts: &mut Doubts, seq: u64, event: RandomEvent) {
    match event {
        RandomEvent::Emit { entity, operation, latency, is_told } => {
            let (key, operation) = (key(ENTITIES[entity], seq), ["put", "create"][operation]);
            if is_told {
                bench.emit_as(&key, operation, Latency::ALL[latency]);
            } else {
                bench.store(&key, operation, Latency::ALL[latency]);
            }
        }
        RandomEvent::CallOff(nth) => {
            if let Some(key) = bench.store.keys().nth(nth).cloned() {
                bench.call_off(&key);
            }
        }
        RandomEvent::End(nth, ending) => {
            if let Some(key) = bench.calls.keys().nth(nth).cloned() {
                end(bench, &key, ending);
            }
        }
        RandomEvent::Deliver(nth) if !bench.store_is_down => {
            if let Some(key) = bench.outcomes.keys().nth(nth).cloned() {
                bench.deliver(&key);
            }
        }
        RandomEvent::Deliver(_) => {}
        RandomEvent::Wait(ms) => bench.wait(ms),
        RandomEvent::Pause(paused) => {
            bench.around.is_paused = paused;
            bench.perform_round();
        }
        RandomEvent::StoreDown(down) => bench.store_is_down = down,
        RandomEvent::Doubt(entity, true) => {
            if let Some(epoch) = bench.around.held.remove(&shard_of(entity)) {
                doubts.insert(shard_of(entity), epoch);
            }
        }
        RandomEvent::Doubt(entity, false) => resolve_doubt(bench, doubts, shard_of(entity)),
        RandomEvent::LoseAndRegain(entity, ends) => {
            resolve_doubt(bench, doubts, shard_of(entity));
            let first = bench.store.keys().find(|(id, _)| id.key() == ENTITIES[entity]).cloned();
            let ended: Vec<EffectKey> = first.into_iter().filter(|_| ends).collect();
            bench.lose_and_regain(&key(ENTITIES[entity], 0).0, &ended);
        }
    }
}

fn resolve_doubt(bench: &mut Bench, doubts: &mut Doubts, shard: ShardId) {
    if let Some(epoch) = doubts.remove(&shard) {
        bench.around.held.insert(shard, epoch);
        bench.look();
    }
}

fn end(bench: &mut Bench, key: &EffectKey, ending: RandomEnding) {
    let is_ours = bench.around.epoch(key.0.shard()) == Some(bench.calls[key].0.epoch);
    let later = |ms| {
        let due = bench.around.at.plus(Duration::from_millis(ms));
        move |work: &PendingEffect| StepResult::Later(progress_until(work, due))
    };
    match ending {
        RandomEnding::Ok => {
            let ok = |work: &PendingEffect| {
                StepResult::Settled(build_outcome(&work.row, OutcomeClass::Ok, Value::Null, "", None))
            };
            bench.end(key, Some(true), ok);
        }
        RandomEnding::Panic => {
            let (work, _) = bench.calls.remove(key).expect("it is called");
            bench.scheduler.on_panic(work.key(), work.epoch, &bench.around.now());
            bench.perform_round();
        }
        RandomEnding::StoreDown => {
            bench.end(key, Some(false), |_| StepResult::StoreDown("it is away".to_owned()));
        }
        _ if bench.store_is_down => {
            bench.end(key, Some(false), |_| StepResult::StoreDown("it is away".to_owned()));
        }
        _ if !is_ours => bench.end(key, Some(false), |_| StepResult::NotOurs),
        _ if !bench.store.contains_key(key) => bench.end(key, Some(false), |_| StepResult::Gone),
        RandomEnding::Retry(ms) => {
            let later = later(ms);
            bench.end(key, Some(false), later);
        }
        RandomEnding::Throttled(ms) => {
            let later = later(ms);
            bench.end_throttled(key, Some(true), Some(Throttle { until: None }), later);
        }
        RandomEnding::CredentialsRefused => {
            bench.end(key, Some(true), |work| {
                StepResult::Next(PendingEffect { refused: true, ..work.clone() })
            });
        }
    }
}

/// Removes every obstacle, and goes on only when the scheduler wants to. Returns the time that it took.
fn finish(bench: &mut Bench, doubts: &mut Doubts) -> Duration {
    bench.store_is_down = false;
    bench.around.is_paused = false;
    for shard in ShardId::all() {
        resolve_doubt(bench, doubts, shard);
    }
    let began_at = bench.around.at;
    bench.look();
    while !bench.store.is_empty() || !bench.scheduler.is_idle() {
        if let Some(key) = bench.outcomes.keys().next().cloned() {
            bench.deliver(&key);
        } else if let Some(key) = bench.calls.keys().next().cloned() {
            end(bench, &key, RandomEnding::Ok);
        } else {
            let wakes_in = u64::try_from(bench.wakes_in()).expect("soon");
            bench.wait(wakes_in.max(1));
        }
        assert!(bench.around.at.since(began_at) < SWEEP * 4, "these never end: {:#?}", bench.store);
    }
    bench.around.at.since(began_at)
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(256) })]

    #[test]
    fn whatever_happens_the_rules_hold_and_every_effect_ends(
        events in prop::collection::vec(event(), 1..150),
        ordered in any::<bool>(),
        has_rate in any::<bool>(),
    ) {
        let mut bench = Bench::new(|contract| {
            contract.ordered = ordered;
            contract.concurrency = 3;
            contract.rate = has_rate.then_some(Rate { calls: 50, per: Duration::from_secs(1), burst: 5 });
            contract.breaker = Some(BreakerRule { failures: 3, open_for: Duration::from_secs(1) });
        });
        let mut doubts = Doubts::new();
        for (seq, event) in (1..).zip(events) {
            happen(&mut bench, &mut doubts, seq, event);
            let status = bench.scheduler.status(bench.around.at);
            prop_assert_eq!((status.in_flight, status.settling), (bench.calls.len(), bench.outcomes.len()));
        }
        let took = finish(&mut bench, &mut doubts);
        // Retries wait for 3 s at most, and the breaker, the store and a busy system for a second each.
        prop_assert!(took < Duration::from_secs(8), "took {:?}", took);
    }
}
