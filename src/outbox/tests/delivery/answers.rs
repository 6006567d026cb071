//! Answers that are unexpected, ambiguous or about another amount: none counts as a success, and none leads to a second booking.

use syncline_model::envelope::{Outcome, OutcomeClass};
use syncline_model::value::Value;

use super::world::{WireResult, World, answer, fail_as_lost, ms};

const BOOKS: &str = r#"
connector: books
owner: {team: finance}
base_url: http://127.0.0.1:7700/
auth: {scheme: none}
retry: {base: 1s, cap: 10m, within: 24h}
strict: true
outcomes:
  - {when: "status == 500 && has(body.replayed)", is: hold, detail: the error is replayed}
operations:
  book:
    method: POST
    path: /invoices
    result: {id: body.id, total: body.total}
    expect:
      - {that: "result.total == input.n", else: "'sent ' + string(input.n) + ', booked ' + string(result.total)"}
    probe:
      method: GET
      path: /invoices
      found: "status == 200 && size(body.items) == 1"
      absent: "status == 200 && body.items == []"
      pending: "has(body.running)"
      result: {id: "body.items[0].id", total: "body.items[0].total"}
  pay:
    method: POST
    path: /payments
    headers: {Idempotency-Key: key}
    idempotency: header
    key_kept: 24h
    result: {total: body.total}
    expect:
      - {that: "result.total == input.n", else: "'sent ' + string(input.n) + ', booked ' + string(result.total)"}
  start:
    method: POST
    path: /invoices
    outcomes: [{when: "status == 204", is: retry}]
    probe: {method: GET, path: /invoices, found: "size(body.items) == 1", absent: "body.items == []"}
  list:
    method: GET
    path: /invoices
    outcomes: [{when: "has(body.items)", is: ok}]
"#;

const ROUNDED: &str = r#"{"id": 7, "total": 2}"#;
const FOUND: &str = r#"{"items": [{"id": 7, "total": 1.5}]}"#;
const NONE: &str = r#"{"items": []}"#;
const ERROR: &str = r#"{"error": "the database is away"}"#;

/// Makes a call that gets these answers, the last one for ever.
async fn call(operation: &str, answers: Vec<WireResult>) -> (World, Outcome) {
    let (world, mut count) = (World::running(&[BOOKS]).await, 0);
    world.vendor.behave(move |_| {
        count += 1;
        (ms(10), answers[count.min(answers.len()) - 1].clone())
    });
    world.emit("SO-1", &[("books", operation)]).await;
    let outcome = world.outcome().await;
    (world, outcome)
}

fn count_calls(world: &World, operation: &str) -> usize {
    world.vendor.operations().iter().filter(|name| *name == operation).count()
}

#[tokio::test(start_paused = true)]
async fn another_amount_is_a_dead_letter_with_both_figures() {
    let probed = vec![fail_as_lost(), answer(200, r#"{"items": [{"id": 7, "total": 2}]}"#)];
    for (operation, answers, is_repeatable) in [
        ("book", vec![answer(200, ROUNDED)], true),
        ("book", probed, true),
        ("pay", vec![answer(200, ROUNDED)], false),
    ] {
        let (world, outcome) = call(operation, answers).await;
        assert_eq!((outcome.class, count_calls(&world, operation)), (OutcomeClass::Dead, 1));
        assert!(
            outcome.detail.starts_with("sent 1.50, booked 2. The call was applied"),
            "{}",
            outcome.detail
        );
        assert_eq!(outcome.result.path("unconfirmed.total"), Some(&Value::Int(2)));
        assert_eq!(outcome.result.get("repeatable"), Some(&Value::Bool(is_repeatable)));
    }
}

#[tokio::test(start_paused = true)]
async fn an_error_with_status_200_is_probed_like_a_lost_answer() {
    for calls in [["book", "book probe"], ["start", "start probe"]] {
        let (world, outcome) = call(calls[0], vec![answer(200, ERROR), answer(200, FOUND)]).await;
        assert_eq!(outcome.class, OutcomeClass::Ok);
        assert_eq!(world.vendor.operations(), calls);
    }
}

#[tokio::test(start_paused = true)]
async fn answers_that_stay_unclear_reach_a_person_within_minutes() {
    let two = r#"{"items": [{"id": 7}, {"id": 8}]}"#;
    for (operation, status, body, reason) in [
        ("book", 200, ERROR, "the database is away"),
        ("book", 200, "{}", "neither found nor absent"),
        ("book", 200, two, "neither found nor absent"),
        ("book", 409, ERROR, "409"),
        ("list", 200, ERROR, "the database is away"),
    ] {
        let (world, outcome) = call(operation, vec![fail_as_lost(), answer(status, body)]).await;
        assert_eq!(outcome.class, OutcomeClass::Dead, "{body}");
        assert!(outcome.detail.contains(reason), "{}", outcome.detail);
        assert!((120_000..150_000).contains(&world.now()), "{body}: after {} ms", world.now());
        assert!(count_calls(&world, "book") <= 1, "{body}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_outage_and_a_running_job_are_not_unclear() {
    for waiting in [answer(503, ""), answer(200, r#"{"running": true}"#)] {
        let answers = [vec![fail_as_lost()], vec![waiting; 20], vec![answer(200, FOUND)]].concat();
        let (world, outcome) = call("book", answers).await;
        assert_eq!(outcome.class, OutcomeClass::Ok, "{}", outcome.detail);
        assert!(world.now() > 600_000);
    }
}

#[tokio::test(start_paused = true)]
async fn the_refusal_of_a_repeat_counts_only_if_the_first_attempt_is_still_absent() {
    for (last, class) in [(FOUND, OutcomeClass::Ok), (NONE, OutcomeClass::Failed)] {
        let answers =
            vec![fail_as_lost(), answer(200, NONE), answer(400, "posted already"), answer(200, last)];
        let (world, outcome) = call("book", answers).await;
        assert_eq!(outcome.class, class);
        assert_eq!(world.vendor.operations(), ["book", "book probe", "book", "book probe"]);
    }
}

#[tokio::test(start_paused = true)]
async fn an_error_that_the_system_replays_is_not_asked_for_again() {
    let (world, outcome) = call("pay", vec![answer(500, ""), answer(500, r#"{"replayed": true}"#)]).await;
    assert_eq!((outcome.class, count_calls(&world, "pay")), (OutcomeClass::Dead, 2));
    assert!(outcome.detail.contains("may have been applied (the error is replayed)"), "{}", outcome.detail);
}
