//! Counts the calls that a loud shop makes ahead of a quiet one.

use std::time::Duration;

use syncline_journal::share::Share;
use syncline_model::class::Latency;
use syncline_model::id::{EffectId, EntityId, Epoch};

use super::super::Scheduler;
use super::bench::{Bench, key};
use crate::limits::Rate;
use crate::turns::PARTIES_MAX;
use crate::work::{EffectKey, PendingEffect};

/// Returns a connector that makes one call at a time.
fn open(is_ordered: bool) -> Bench {
    Bench::new(|contract| {
        (contract.ordered, contract.concurrency) = (is_ordered, 1);
        (contract.rate, contract.breaker) = (None, None);
    })
}

/// Stores an effect on behalf of an order, a millisecond after the last one, and tells the scheduler.
fn emit(bench: &mut Bench, effect: &EffectKey, order: &str, is_follow_up: bool) {
    bench.around.at.0 += 1;
    let mut row = bench.store(effect, "put", Latency::Realtime);
    row.correlation_id = format!("order/{order}").into();
    bench.store.insert(effect.clone(), row.clone());
    let work = PendingEffect { is_follow_up, ..PendingEffect::new(row, Epoch(1)) };
    bench.scheduler.on_hint(work, &bench.around.now());
}

fn emit_orders(bench: &mut Bench, shop: &str, count: usize) {
    for order in (0..count).map(|number| format!("{shop}-{number}")) {
        emit(bench, &key(&order, 1), &order, false);
    }
    bench.perform_round();
}

fn name_call(kind: &str, entity: &str) -> EffectKey {
    (EntityId::new(kind, entity).expect("a legal key"), EffectId { seq: 1, n: 0 })
}

/// Ends the call under way after 50 ms, as an ERP of 20 calls a second does.
fn end_call(bench: &mut Bench) -> EffectKey {
    bench.wait(25);
    bench.wait(25);
    let running = bench.calls.keys().next().expect("a call is under way").clone();
    bench.succeed(&running);
    running
}

/// Ends calls up to that of `wanted`, and returns the number of the others.
fn count_ahead(bench: &mut Bench, wanted: &EffectKey) -> usize {
    std::iter::repeat_with(|| end_call(bench)).take_while(|ended| ended != wanted).count()
}

fn check_rest_is_sent(bench: &mut Bench) {
    while !bench.store.is_empty() {
        end_call(bench);
    }
}

#[test]
fn each_call_of_a_quiet_order_and_its_buyer_waits_only_for_the_call_under_way() {
    for (is_ordered, loud) in [(false, 200), (true, 200), (true, 1_200)] {
        let mut bench = open(is_ordered);
        for number in 0..loud {
            let buyer = name_call("debtor", &format!("{number:016x}"));
            emit(&mut bench, &buyer, &format!("loud-{number}"), true);
        }
        emit_orders(&mut bench, "loud", loud);
        for _ in 0..30 {
            end_call(&mut bench);
        }
        let calls = [name_call("debtor", "b5fc85e55755f9e0")].into_iter();
        for call in calls.chain((1..=5).map(|seq| key("quiet-1", seq))) {
            emit(&mut bench, &call, "quiet-1", true);
            assert_eq!(count_ahead(&mut bench, &call), 1, "{call:?} behind {loud}");
        }
        check_rest_is_sent(&mut bench);
    }
}

#[test]
fn a_quiet_order_is_found_behind_thousands_after_a_restart_and_for_its_retry() {
    let (mut bench, quiet) = (open(true), key("quiet-1", 1));
    emit_orders(&mut bench, "loud", 3_000);
    emit(&mut bench, &quiet, "quiet-1", false);
    bench.calls.clear();
    bench.scheduler = Scheduler::new(bench.contract.clone(), None, bench.around.at);
    let ahead = (0..10).find(|_| {
        end_call(&mut bench);
        bench.calls.contains_key(&quiet)
    });
    assert!(ahead.is_some(), "the store is searched at 10,000 effects a second");
    bench.retry_after(&quiet, 1_000);
    assert_eq!(count_ahead(&mut bench, &quiet), 20, "those of one second");
}

#[test]
fn two_backlogs_that_do_not_fit_into_memory_alternate_in_their_order() {
    let mut bench = open(false);
    emit_orders(&mut bench, "loud", 1_500);
    for number in 0..300 {
        emit(&mut bench, &name_call("order_us", &format!("loud-{number}")), "loud-1", false);
    }
    let calls: Vec<_> = (0..400).map(|_| end_call(&mut bench).0).collect();
    let second = calls.iter().filter(|entity| entity.kind() == "order_us").map(EntityId::key);
    assert_eq!(second.collect::<Vec<_>>(), (0..200).map(|n| format!("loud-{n}")).collect::<Vec<_>>());
    check_rest_is_sent(&mut bench);
}

#[test]
fn a_turn_lets_no_effect_overtake_one_of_its_own_entity() {
    let mut bench = open(false);
    emit_orders(&mut bench, "loud", 20);
    emit(&mut bench, &key("loud-19", 2), "quiet-1", true);
    assert_eq!(count_ahead(&mut bench, &key("loud-19", 2)), 20);
}

#[test]
fn keys_that_each_look_like_a_shop_take_limited_memory_and_starve_no_backlog() {
    let mut bench = open(false);
    emit_orders(&mut bench, "loud", 20);
    for order in (0..3_000).map(|number| format!("K{number}-1")) {
        emit(&mut bench, &key(&order, 1), &order, false);
    }
    assert!(bench.scheduler.status(bench.around.at).queued <= 1_024);
    assert!(count_ahead(&mut bench, &key("loud-2", 1)) < 3 * PARTIES_MAX);
}

#[test]
fn a_node_with_a_backlog_leaves_a_common_token_which_only_a_quiet_order_takes() {
    let rate = Rate { calls: 20, per: Duration::from_secs(1), burst: 5 };
    let mut bench = Bench::shared_as(Some("n1"), |contract| contract.rate = Some(rate));
    emit_orders(&mut bench, "loud", 100);
    let call_once = |bench: &mut Bench| {
        let (asked_at, ask) = bench.requests.pop().expect("it asks");
        bench.scheduler.on_share(
            Some(&Share { tokens: 1, slots: 1, ..Share::default() }),
            asked_at,
            asked_at,
        );
        bench.perform_round();
        (ask.spare, end_call(bench).0.key().to_owned())
    };
    let spared: Vec<_> = (0..10).map(|_| call_once(&mut bench).0).collect();
    assert_eq!(spared[8..], [1, 1]);
    emit(&mut bench, &key("quiet-1", 1), "quiet-1", false);
    let (asked_at, _) = bench.requests.pop().expect("it has asked before the order came");
    bench.scheduler.on_share(Some(&Share::default()), asked_at, bench.around.at);
    bench.wait(50);
    assert_eq!(call_once(&mut bench), (0, "quiet-1".to_owned()));
}
