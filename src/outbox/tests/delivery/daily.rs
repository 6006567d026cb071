//! The daily budget: never more calls than it has, and no call is given up because it had to wait.

use std::time::Duration;

use syncline_model::class::Latency;
use syncline_model::envelope::OutcomeClass;
use syncline_model::time::Timestamp;
use syncline_outbox::DailyStatus;
use tokio::time::sleep;

use super::world::{World, answer, answer_with, ms};

const HOUR_MS: u64 = 3_600_000;
const MINUTE: Duration = Duration::from_mins(1);

fn write_connector(daily: &str) -> String {
    format!(
        r"
connector: books
owner: {{team: finance}}
base_url: http://127.0.0.1:7700/
auth: {{scheme: none}}
limits: {{concurrency: 4, daily: {{{daily}}}}}
retry: {{base: 1s, cap: 1m, within: 1h}}
operations:
  put: {{method: PUT, path: /contacts, idempotency: natural}}
"
    )
}

async fn emit(world: &World, prefix: &str, count: usize, latency: Latency) {
    for n in 0..count {
        world.emit_as(&format!("{prefix}-{n}"), &[("books", "put")], latency).await;
    }
}

/// Lets a minute pass, and then jumps ahead, which is quicker than a day of sweeps.
async fn skip_minutes(minutes: u64) {
    sleep(MINUTE).await;
    tokio::time::advance(Duration::from_mins(minutes)).await;
}

async fn read_status(world: &World) -> DailyStatus {
    world.delivery().status().await.into_iter().find_map(|status| status.daily).unwrap()
}

#[tokio::test(start_paused = true)]
async fn the_reserve_is_kept_for_urgent_calls_and_the_rest_continues_at_midnight() {
    let world = World::running(&[&write_connector("calls: 100, reserve: 10, resets: Asia/Kathmandu")]).await;
    emit(&world, "C", 120, Latency::Batch).await;
    sleep(MINUTE).await;
    // Nepal was 5:30 ahead in 1970.
    let midnight = 18 * HOUR_MS + HOUR_MS / 2;
    let resumes_at = Some(Timestamp(midnight.cast_signed()));
    assert_eq!(
        read_status(&world).await,
        DailyStatus { calls: 100, reserve: 10, used: 90, left: 10, resumes_at }
    );
    let emitted_at = world.now().cast_unsigned();
    emit(&world, "INV", 12, Latency::Realtime).await;
    skip_minutes(18 * 60 + 25).await;
    assert!(world.outcomes(132).await.iter().all(|(_, outcome)| outcome.class == OutcomeClass::Ok));
    let calls = world.vendor.calls();
    assert!(calls[90].at == emitted_at && calls[90].body.contains("INV"), "{:?}", calls[90]);
    assert!(
        calls[99].at < HOUR_MS && (midnight..midnight + 20_000).contains(&calls[100].at),
        "{:?}",
        calls[100]
    );
}

#[tokio::test(start_paused = true)]
async fn kills_do_not_renew_the_budget_and_a_stop_loses_nothing() {
    let mut world = World::running(&[&write_connector("calls: 1000, reserve: 0")]).await;
    emit(&world, "A", 50, Latency::Batch).await;
    world.outcomes(50).await;
    assert!(world.delivery().drain(MINUTE).await);
    world.start().await;
    assert_eq!(read_status(&world).await.used, 50);
    emit(&world, "B", 1_200, Latency::Batch).await;
    for _ in 0..5 {
        sleep(ms(333)).await;
        world.start().await;
    }
    sleep(MINUTE).await;
    assert!((980..=1_000).contains(&world.vendor.calls().len()), "{}", world.vendor.calls().len());
    skip_minutes(23 * 60 + 55).await;
    world.outcomes(1_250).await;
    let calls = world.vendor.calls();
    assert!(calls.windows(1_001).all(|calls| calls[1_000].at - calls[0].at >= 24 * HOUR_MS));
}

#[tokio::test(start_paused = true)]
async fn nodes_share_one_budget() {
    let world = World::new(&[&write_connector("calls: 1000, reserve: 600")]);
    let nodes = world.start_nodes(3).await;
    for n in 0..600 {
        world.journal_effects_as(&format!("C-{n}"), &[("books", "put")], Latency::Batch).await;
    }
    sleep(5 * MINUTE).await;
    let calls = world.vendor.calls().len();
    assert!((397..=400).contains(&calls), "{calls}");
    for node in &nodes {
        let used = node.status().await.into_iter().find_map(|status| status.daily).unwrap().used;
        assert!((calls..=calls + 3).contains(&(used as usize)), "{used} of {calls}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_smaller_allowance_than_the_file_assumes_is_used_up() {
    let world = World::running(&[&write_connector("calls: 5000, left: \"headers['x-left']\"")]).await;
    let mut left = 60;
    world.vendor.behave(move |_| {
        left -= 1;
        (ms(10), answer_with(200, &[("x-left", &left.to_string())], "{}"))
    });
    emit(&world, "C", 100, Latency::Batch).await;
    sleep(MINUTE).await;
    assert_eq!((world.vendor.calls().len(), read_status(&world).await.left), (60, 0));
    world.outcomes(60).await;
}

#[tokio::test(start_paused = true)]
async fn the_calls_of_other_programs_count_and_a_new_day_is_noticed() {
    let mut world =
        World::running(&[&write_connector("calls: 5000, reserve: 20, left: \"headers['x-left']\"")]).await;
    let (mut left, mut is_new_day) = (50, false);
    world.vendor.behave(move |call| {
        if call.at >= 3 * HOUR_MS && !std::mem::replace(&mut is_new_day, true) {
            left = 5_000;
        }
        left -= 1;
        (ms(10), answer_with(200, &[("x-left", &left.to_string())], "{}"))
    });
    emit(&world, "C", 100, Latency::Batch).await;
    sleep(MINUTE).await;
    world.start().await;
    sleep(MINUTE).await;
    let (status, calls) = (read_status(&world).await, world.vendor.calls().len());
    assert_eq!((calls, status.used, status.left), (30, 30, 20));
    world.outcomes(100).await;
    let calls = world.vendor.calls();
    assert_eq!(calls.iter().filter(|call| call.at < 3 * HOUR_MS).count(), 32, "one trial an hour");
    assert!(calls[99].at < 3 * HOUR_MS + 300_000);
}

#[tokio::test(start_paused = true)]
async fn waiting_for_the_budget_does_not_use_up_the_time_for_retries() {
    for (failures, class) in [(5, OutcomeClass::Ok), (u32::MAX, OutcomeClass::Dead)] {
        let mut world = World::running(&[&write_connector("calls: 400, reserve: 0")]).await;
        emit(&world, "A", 400, Latency::Batch).await;
        world.outcomes(400).await;
        let mut count = 0;
        world.vendor.behave(move |_| {
            count += 1;
            (ms(10), answer(if count <= failures { 503 } else { 200 }, "{}"))
        });
        emit(&world, "B", 1, Latency::Batch).await;
        sleep(MINUTE).await;
        world.start().await;
        skip_minutes(24 * 60).await;
        assert_eq!(world.outcomes(401).await[400].1.class, class);
        assert!(world.now().cast_unsigned() < 26 * HOUR_MS, "an outage still ends after `within`");
    }
}

#[tokio::test(start_paused = true)]
async fn a_system_that_asks_to_wait_until_tomorrow_causes_no_dead_letter() {
    let world = World::running(&[&write_connector("calls: 5000")]).await;
    let mut has_failed = false;
    world.vendor.behave(move |call| match call.at {
        ..HOUR_MS => (ms(10), answer_with(429, &[("retry-after", "36000")], "")),
        _ if call.body.contains("C-9") && !std::mem::replace(&mut has_failed, true) => {
            (ms(10), answer(503, ""))
        }
        _ => (ms(10), answer(200, "{}")),
    });
    emit(&world, "C", 10, Latency::Batch).await;
    skip_minutes(9 * 60 + 55).await;
    assert!(world.outcomes(10).await.iter().all(|(_, outcome)| outcome.class == OutcomeClass::Ok));
}
