//! Tests what a scheduler decides, event by event, and for random sequences of events.

mod bench;
mod random;
mod turns;

use std::time::Duration;

use syncline_journal::share::Share;
use syncline_model::builtin::letter::ENTITY;
use syncline_model::class::Latency;
use syncline_model::envelope::OutcomeClass;
use syncline_model::id::Epoch;
use syncline_model::value::Value;

use super::super::limits::{BreakerRule, Rate};
use super::super::status::BreakerState;
use super::super::work::{CallKind, PendingEffect, StepResult, Throttle};
use super::{KNOWN_MAX, QUEUE_MAX};
use bench::{Bench, event_key, key};

#[test]
fn the_effects_of_an_entity_are_sent_in_order_those_of_others_meanwhile() {
    let mut bench = Bench::new(|_| {});
    bench.emit(&[key("A", 1), key("A", 2), key("A", 3), key("B", 1)]);
    assert_eq!(bench.calling(), "A1 B1");
    bench.succeed(&key("A", 1));
    assert_eq!(bench.calling(), "A2 B1");
    bench.succeed(&key("A", 2));
    assert_eq!(bench.calling(), "A3 B1");
}

#[test]
fn a_follow_up_overtakes_a_backlog_but_not_an_effect_of_its_own_entity() {
    let mut bench =
        Bench::new(|contract| (contract.ordered, contract.concurrency, contract.rate) = (false, 1, None));
    let backlog: Vec<_> = (0..=QUEUE_MAX).map(|number| key(&format!("E{number}"), 1)).collect();
    bench.emit(&backlog);
    for follow_up in [key("E1", 2), key("E9999", 2)] {
        let work = PendingEffect::new(bench.store(&follow_up, "put", Latency::Realtime), Epoch(1));
        bench.scheduler.on_hint(PendingEffect { is_follow_up: true, ..work }, &bench.around.now());
    }
    bench.succeed(&key("E0", 1));
    assert_eq!(bench.calling(), "E99992");
    bench.succeed(&key("E9999", 2));
    assert_eq!(bench.calling(), "E11");
}

#[test]
fn a_backlog_of_one_entity_costs_one_read_for_each_call() {
    let mut bench = Bench::new(|_| {});
    let keys: Vec<_> = (1..=50).map(|n| key("A", n)).collect();
    bench.emit(&keys);
    bench.wait(15_000);
    assert_eq!(bench.order_checks, 3, "the first, the second, and the second again after a while");
    bench.order_checks = 0;
    for key in &keys {
        bench.succeed(key);
    }
    assert_eq!((bench.order_checks, bench.store.len()), (49, 0));
}

#[test]
fn letters_to_many_entities_share_a_read_and_those_to_one_keep_their_order() {
    let mut bench = Bench::new(|contract| {
        (contract.name, contract.concurrency, contract.rate) = (ENTITY.into(), 100, None);
    });
    for n in 1..=50 {
        let mut row = bench.store(&key("A", n), "put", Latency::Realtime);
        row.effect.connector = ENTITY.into();
        row.effect.input = Value::map([("to", Value::from(format!("order/{}", n % 49)))]);
        bench.store.insert(key("A", n), row.clone());
        bench.scheduler.on_hint(PendingEffect::new(row, Epoch(1)), &bench.around.now());
    }
    bench.perform_round();
    assert_eq!((bench.calls.len(), bench.order_checks), (49, 2));
    assert!(!bench.calls.contains_key(&key("A", 50)));
    bench.succeed(&key("A", 1));
    assert!(bench.calls.contains_key(&key("A", 50)));
}

#[test]
fn a_retry_waits_until_it_is_due_and_later_effects_of_its_entity_wait_for_it() {
    let mut bench = Bench::new(|_| {});
    bench.emit(&[key("A", 1), key("A", 2)]);
    bench.retry_after(&key("A", 1), 3_000);
    assert_eq!((bench.calling(), bench.wakes_in()), (String::new(), 3_000));
    bench.wait(2_999);
    assert_eq!(bench.calling(), "");
    bench.wait(1);
    assert_eq!(bench.calling(), "A1");
    bench.succeed(&key("A", 1));
    assert_eq!(bench.calling(), "A2");
}

#[test]
fn an_effect_goes_on_after_an_earlier_one_that_ended_without_a_word() {
    let mut bench = Bench::new(|_| {});
    bench.emit(&[key("A", 1), key("A", 2)]);
    bench.retry_after(&key("A", 1), 3_600_000);
    // A person resolves it: the entity records that, and tells nobody.
    bench.store.remove(&key("A", 1));
    bench.wait(15_000);
    assert_eq!(bench.calling(), "A2");
}

#[test]
fn a_retry_is_sent_although_the_effects_that_wait_for_it_fill_the_memory() {
    let mut bench = Bench::new(|contract| (contract.breaker, contract.rate) = (None, None));
    let entities: Vec<String> = (0..260).map(|number| format!("E{number}")).collect();
    for entity in &entities {
        bench.emit(&[key(entity, 1)]);
        bench.retry_after(&key(entity, 1), 60_000);
    }
    for entity in &entities {
        let later: Vec<_> = (2..34).map(|n| key(entity, n)).collect();
        bench.emit(&later);
    }
    assert_eq!(bench.calling(), "");
    bench.wait(75_000);
    assert_eq!(bench.calls.len(), 4);
}

#[test]
fn events_keep_their_order_on_any_connector_and_effects_do_not_wait_for_them() {
    let mut bench = Bench::new(|contract| contract.ordered = false);
    bench.emit(&[event_key("A", 1), event_key("A", 2), event_key("A", 3), key("A", 4)]);
    assert_eq!(bench.calling(), "A1 A4");
    bench.succeed(&event_key("A", 1));
    assert_eq!(bench.calling(), "A2 A4");
    bench.succeed(&event_key("A", 2));
    assert_eq!(bench.calling(), "A3 A4");
}

#[test]
fn an_event_does_not_wait_for_one_that_another_node_has_published() {
    let mut bench = Bench::new(|contract| contract.ordered = false);
    let published = [event_key("A", 1)];
    bench.emit(&published);
    bench.lose_and_regain(&published[0].0, &published);
    bench.emit(&[event_key("A", 2)]);
    bench.end(&published[0], None, |_| StepResult::NotOurs);
    assert_eq!(bench.calling(), "A2");
}

#[test]
fn events_behind_a_refused_one_take_limited_memory() {
    let mut bench = Bench::new(|contract| (contract.breaker, contract.rate) = (None, None));
    bench.emit(&[event_key("A", 1)]);
    bench.retry_after(&event_key("A", 1), 60_000);
    let later: Vec<_> = (2..).take(KNOWN_MAX + 10).map(|seq| event_key("A", seq)).collect();
    bench.emit(&later);
    assert_eq!(bench.scheduler.status(bench.around.at).queued, KNOWN_MAX);
    bench.emit(&[event_key("B", 1)]);
    assert_eq!(bench.calling(), "B1");
}

#[test]
fn calls_are_limited_in_number_and_by_the_rate() {
    let rate = Rate { calls: 10, per: Duration::from_secs(1), burst: 2 };
    let mut bench = Bench::new(|contract| contract.rate = Some(rate));
    bench.emit(&[key("A", 1), key("B", 1), key("C", 1), key("D", 1), key("E", 1)]);
    assert_eq!((bench.calling().as_str(), bench.wakes_in()), ("A1 B1", 100));
    bench.wait(100);
    assert_eq!(bench.calling(), "A1 B1 C1");
    bench.wait(1_000);
    assert_eq!(bench.calling(), "A1 B1 C1 D1", "four at a time");
    bench.succeed(&key("B", 1));
    assert_eq!(bench.calling(), "A1 C1 D1 E1");
}

#[test]
fn an_open_breaker_lets_one_call_through_after_its_pause_and_closes_when_that_succeeds() {
    let mut bench = Bench::new(|contract| {
        contract.concurrency = 2;
        contract.breaker = Some(BreakerRule { failures: 2, open_for: Duration::from_secs(5) });
    });
    bench.emit(&[key("A", 1), key("B", 1), key("C", 1), key("D", 1), key("E", 1)]);
    bench.retry_after(&key("A", 1), 60_000);
    assert_eq!(bench.calling(), "B1 C1", "one failure is not enough");
    bench.retry_after(&key("B", 1), 60_000);
    bench.retry_after(&key("C", 1), 60_000);
    assert_eq!((bench.calling(), bench.wakes_in()), (String::new(), 5_000));
    bench.wait(5_000);
    assert_eq!(bench.calling(), "D1", "one call tries it");
    assert_eq!(bench.scheduler.status(bench.around.at).breaker, BreakerState::Trying);
    bench.succeed(&key("D", 1));
    assert_eq!(bench.calling(), "E1");
    assert_eq!(bench.scheduler.status(bench.around.at).breaker, BreakerState::Closed);
}

#[test]
fn a_system_that_asks_for_fewer_calls_gets_none_until_the_time_that_it_names() {
    let mut bench = Bench::new(|contract| contract.concurrency = 1);
    bench.emit(&[key("A", 1), key("B", 1)]);
    let until = bench.around.at.plus(Duration::from_secs(7));
    let later = |work: &_| StepResult::Later(bench::progress_until(work, until));
    bench.end_throttled(&key("A", 1), Some(true), Some(Throttle { until: Some(until) }), later);
    assert_eq!((bench.calling(), bench.wakes_in()), (String::new(), 7_000));
    bench.wait(7_000);
    assert_eq!(bench.calls.len(), 1);
}

#[test]
fn a_paused_connector_starts_no_calls_but_ends_those_under_way() {
    let mut bench = Bench::new(|contract| contract.concurrency = 1);
    bench.emit(&[key("A", 1), key("B", 1)]);
    bench.around.is_paused = true;
    bench.succeed(&key("A", 1));
    bench.wait(60_000);
    assert_eq!((bench.calling(), bench.store.len()), (String::new(), 1));
    bench.around.is_paused = false;
    bench.perform_round();
    assert_eq!(bench.calling(), "B1");
}

#[test]
fn a_drained_connector_is_idle_when_the_last_outcome_is_delivered() {
    let mut bench = Bench::new(|contract| contract.concurrency = 1);
    bench.emit(&[key("A", 1), key("B", 1)]);
    bench.around.is_draining = true;
    bench.emit(&[key("C", 1)]);
    assert!(!bench.scheduler.is_idle());
    bench.succeed(&key("A", 1));
    assert!(bench.scheduler.is_idle());
    assert_eq!((bench.calling(), bench.store.len()), (String::new(), 2), "the next node finds the rest");
}

#[test]
fn an_effect_read_before_its_shard_was_lost_is_read_again() {
    let mut bench = Bench::new(|_| {});
    bench.around.is_paused = true;
    bench.emit(&[key("A", 1), key("A", 2)]);
    bench.lose_and_regain(&key("A", 1).0, &[key("A", 1)]);
    bench.around.is_paused = false;
    bench.wait(10);
    assert_eq!(bench.calling(), "A2", "the other node has ended the first");
    assert_eq!(bench.calls[&key("A", 2)].0.epoch, Epoch(3));
}

#[test]
fn a_call_under_way_while_its_shard_was_lost_is_not_made_twice_at_a_time() {
    let mut bench = Bench::new(|_| {});
    bench.emit(&[key("A", 1)]);
    bench.lose_and_regain(&key("A", 1).0, &[]);
    bench.wait(20_000);
    assert_eq!(bench.calls[&key("A", 1)].0.epoch, Epoch(1));
    bench.end(&key("A", 1), Some(false), |_| StepResult::NotOurs);
    bench.wait(10);
    assert_eq!(bench.calls[&key("A", 1)].0.epoch, Epoch(3), "again, for the new epoch");
}

#[test]
fn no_call_starts_for_a_shard_that_is_handed_over() {
    let mut bench = Bench::new(|_| {});
    let shard = key("A", 1).0.shard();
    bench.around.leaving.insert(shard, Epoch(1));
    bench.emit(&[key("A", 1), key("B", 1)]);
    assert_eq!(bench.calling(), "B1");
    assert!(!bench.scheduler.is_under_way(&key("A", 1)));
}

#[test]
fn an_effect_called_off_before_its_call_is_cancelled() {
    let mut bench = Bench::new(|contract| contract.concurrency = 1);
    bench.emit(&[key("A", 1), key("A", 2), key("B", 1)]);
    bench.store(&key("C", 1), "put", Latency::Realtime);
    for (called_off, place) in
        [(key("B", 1), "ready"), (key("A", 2), "parked"), (key("C", 1), "in the store")]
    {
        bench.call_off(&called_off);
        assert_eq!(bench.deliver(&called_off), OutcomeClass::Cancelled, "{place}");
    }
    assert_eq!((bench.calling().as_str(), bench.store.len()), ("A1", 1));
}

#[test]
fn an_effect_called_off_during_its_call_is_not_sent_again() {
    let mut bench = Bench::new(|_| {});
    bench.emit(&[key("A", 1)]);
    bench.call_off(&key("A", 1));
    assert_eq!(bench.calling(), "A1");
    bench.retry_after(&key("A", 1), 3_000);
    assert_eq!(bench.deliver(&key("A", 1)), OutcomeClass::Cancelled);
}

#[test]
fn an_attempt_that_could_not_be_recorded_is_probed_before_the_next() {
    let mut bench = Bench::new(|_| {});
    bench.emit_as(&key("A", 1), "create", Latency::Realtime);
    bench.store_is_down = true;
    bench.end(&key("A", 1), Some(false), |_| StepResult::StoreDown("it is away".to_owned()));
    bench.wait(1_000);
    assert_eq!((bench.calling(), bench.wakes_in()), (String::new(), 1_000), "once a second");
    bench.store_is_down = false;
    bench.wait(1_000);
    assert_eq!(bench.calls[&key("A", 1)].1, CallKind::Probe);
}

#[test]
fn an_attempt_that_panicked_counts_as_one_that_may_have_been_applied() {
    let mut bench = Bench::new(|_| {});
    bench.emit_as(&key("A", 1), "create", Latency::Realtime);
    let (work, _) = bench.calls.remove(&key("A", 1)).expect("it is called");
    bench.scheduler.on_panic(work.key(), work.epoch, &bench.around.now());
    assert!(bench.scheduler.is_idle());
    bench.wait(1_000);
    assert_eq!(bench.calls[&key("A", 1)].1, CallKind::Probe);
}

#[test]
fn effects_that_do_not_fit_into_memory_wait_in_the_store_and_are_all_sent() {
    let mut bench = Bench::new(|contract| contract.ordered = false);
    let keys: Vec<_> = (0..3_000).map(|n| key(&format!("E{n}-"), 1)).collect();
    bench.emit(&keys);
    assert!(bench.scheduler.status(bench.around.at).queued <= 1_024);
    let mut sent = 0;
    while let Some(key) = bench.calls.keys().next().cloned() {
        bench.succeed(&key);
        bench.wait(10);
        sent += 1;
    }
    assert_eq!((sent, bench.store.len()), (3_000, 0));
}

#[test]
fn an_urgent_effect_makes_those_urgent_that_it_has_to_wait_for() {
    let mut bench = Bench::new(|contract| contract.concurrency = 1);
    bench.emit(&[key("A", 1)]);
    bench.emit_as(&key("B", 1), "put", Latency::Batch);
    bench.emit_as(&key("C", 1), "put", Latency::Batch);
    bench.emit_as(&key("C", 2), "put", Latency::Realtime);
    bench.succeed(&key("A", 1));
    assert_eq!(bench.calling(), "C1", "before B1, which came first");
}

#[test]
fn a_common_budget_is_requested_used_and_returned() {
    let mut bench = Bench::shared_as(Some("n1"), |contract| {
        contract.rate = Some(Rate { calls: 10, per: Duration::from_secs(1), burst: 5 });
    });
    bench.emit(&[key("A", 1), key("B", 1), key("C", 1)]);
    assert_eq!(bench.calling(), "", "nothing without a share");
    let (asked_at, ask) = bench.requests.pop().expect("it asks");
    assert_eq!((ask.tokens, ask.want), (1, 1), "for what was there at the first request");
    bench.scheduler.on_share(None, asked_at, bench.around.at);
    bench.wait(50);
    let (asked_at, ask) = bench.requests.pop().expect("it asks again if no answer comes");
    assert_eq!((ask.tokens, ask.want), (3, 3));
    let share = Share { tokens: 3, slots: 2, ..Share::default() };
    bench.scheduler.on_share(Some(&share), asked_at, bench.around.at);
    bench.perform_round();
    assert_eq!(bench.calling(), "A1 B1", "two at a time");
    bench.around.is_draining = true;
    bench.succeed(&key("A", 1));
    bench.succeed(&key("B", 1));
    let farewell = bench.scheduler.request_to_return_share().expect("it has a share");
    assert_eq!((farewell.back, farewell.using, farewell.want), (1, 0, 0));
}

#[test]
fn an_effect_that_is_stored_again_while_in_memory_is_read_again() {
    let mut bench = Bench::new(|_| {});
    bench.emit(&[key("A", 1)]);
    bench.end(&key("A", 1), Some(true), |_| StepResult::Gone);
    bench.emit(&[key("B", 1)]);
    // Its entity ends the effect and emits it anew before the first outcome is delivered.
    bench.emit(&[key("B", 1)]);
    bench.end(&key("B", 1), Some(true), |_| StepResult::Gone);
    bench.wait(10);
    assert_eq!(bench.calling(), "A1 B1");
}
