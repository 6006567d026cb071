//! Operations of several steps: whatever is interrupted, each document is made once.

use std::sync::{Arc, Mutex};

use syncline_model::envelope::OutcomeClass;

use super::world::{Call, WireResult, World, answer, fail_as_lost, ms};

const ERP: &str = r#"
connector: erp
owner: {team: erp-team}
base_url: http://127.0.0.1:7700/
auth: {scheme: none}
retry: {base: 200ms, cap: 60s, within: 1h}
outcomes:
  - {when: "has(body.error)", is: failed, detail: body.error}
operations:
  find: {method: POST, path: /find, idempotency: read, result: {drafts: body.drafts, posted: body.posted}}
  create: {method: POST, path: /create}
  add_line:
    method: POST
    path: /lines
    headers: {Idempotency-Key: key}
    idempotency: header
  post:
    method: POST
    path: /post
    probe: {method: GET, path: /find, found: "body.posted > 0", absent: "default(body.posted, 0) == 0", result: {}}
  draft:
    steps:
      found: {call: find}
      created: {unless: "steps.found.drafts > 0", call: create}
  invoice:
    returns: {id: text, total: money}
    steps:
      draft: {call: draft}
      lines: {each: "[1, 2]", call: add_line, with: {line: item}}
      posted: {call: post}
      read:
        call: find
        expect: [{that: "result.drafts == 1", else: "'there are ' + string(result.drafts)"}]
    result: {id: input.id, total: "money(input.n, 'EUR')"}
"#;

const INVOICE: &[(&str, &str)] = &[("erp", "invoice")];
const CALLS: [&str; 6] = ["find", "create", "add_line", "add_line", "post", "find"];

/// The documents of a system that has no idempotency keys, except for lines.
#[derive(Debug, Default, PartialEq, Eq)]
struct Books {
    drafts: u32,
    lines: std::collections::BTreeSet<String>,
    posted: u32,
}

impl Books {
    fn apply(&mut self, call: &Call) -> WireResult {
        match call.operation.as_str() {
            "create" => self.drafts += 1,
            "post" => self.posted += 1,
            _ => self.lines.extend(call.key.clone()),
        }
        answer(200, &format!(r#"{{"drafts": {}, "posted": {}}}"#, self.drafts, self.posted))
    }

    fn complete() -> Self {
        Self {
            drafts: 1,
            lines: ["order:SO-1:1.0.lines.1", "order:SO-1:1.0.lines.2"].map(str::to_owned).into(),
            posted: 1,
        }
    }
}

/// Starts a world whose system answers call number `nth` with `other`, after applying it or not.
async fn start(nth: usize, is_applied: bool, other: WireResult) -> (World, Arc<Mutex<Books>>) {
    let (world, books) = (World::running(&[ERP]).await, Arc::new(Mutex::new(Books::default())));
    let (own, mut count) = (books.clone(), 0);
    world.vendor.behave(move |call| {
        count += 1;
        let usual = (count != nth || is_applied).then(|| own.lock().unwrap().apply(call));
        (ms(100), usual.filter(|_| count != nth).unwrap_or_else(|| other.clone()))
    });
    (world, books)
}

async fn assert_booked_once(world: &World, books: &Mutex<Books>, what: &str) {
    let outcome = world.outcome().await;
    assert_eq!(outcome.class, OutcomeClass::Ok, "{what}: {}", outcome.detail);
    assert_eq!(outcome.result.to_json(), r#"{"id":"SO-1","total":{"amount":1.50,"currency":"EUR"}}"#);
    assert_eq!(*books.lock().unwrap(), Books::complete(), "{what}: {:?}", world.vendor.operations());
}

#[tokio::test(start_paused = true)]
async fn steps_are_taken_in_order_and_each_call_has_its_own_key() {
    let (world, books) = start(0, true, fail_as_lost()).await;
    world.emit("SO-1", INVOICE).await;
    assert_booked_once(&world, &books, "undisturbed").await;
    assert_eq!(world.vendor.operations(), CALLS);
}

#[tokio::test(start_paused = true)]
async fn no_lost_answer_or_outage_at_any_step_makes_anything_twice() {
    for nth in 1..=CALLS.len() {
        let troubles = [
            (true, fail_as_lost()),
            (false, fail_as_lost()),
            (true, answer(502, "")),
            (false, answer(429, "")),
            (false, answer(401, "")),
        ];
        for (is_applied, other) in troubles {
            let what = format!("call {nth}, applied: {is_applied}, {other:?}");
            let (world, books) = start(nth, is_applied, other).await;
            world.emit("SO-1", INVOICE).await;
            assert_booked_once(&world, &books, &what).await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn no_crash_during_or_between_steps_makes_anything_twice() {
    for (nth, later) in (1..CALLS.len()).flat_map(|nth| [(nth, 0), (nth, 100)]) {
        let (mut world, books) = start(0, true, fail_as_lost()).await;
        world.emit("SO-1", INVOICE).await;
        world.vendor.wait_for_calls(nth).await;
        tokio::time::sleep(ms(later)).await;
        world.start().await;
        assert_booked_once(&world, &books, &format!("crash {later} ms after call {nth}")).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_refusal_says_what_exists_and_is_final_only_if_nothing_does() {
    for (nth, class, detail) in [
        (2, OutcomeClass::Failed, "step `draft.created`: period closed"),
        (
            5,
            OutcomeClass::Dead,
            "step `posted`: period closed (done before: draft.created, lines.1, lines.2)",
        ),
    ] {
        let (world, _) = start(nth, false, answer(200, r#"{"error": "period closed"}"#)).await;
        world.emit("SO-1", INVOICE).await;
        let outcome = world.outcome().await;
        assert_eq!((outcome.class, &*outcome.detail), (class, detail));
    }
}

#[tokio::test(start_paused = true)]
async fn only_the_bookkeepers_dead_letter_says_that_it_is_a_refusal() {
    let bookkeeper = ERP.replace(
        "  draft:\n    steps:\n",
        "  describe_ledger: {steps: {found: {call: find}}}\n  draft:\n    steps:\n      ledger: {call: describe_ledger}\n",
    );
    let refusal = r#"{"refused":"period closed. The ERP may have kept a part of it, such as a draft"}"#;
    for (file, result) in [(ERP, "null"), (&bookkeeper, refusal)] {
        let (world, mut books) = (World::running(&[file]).await, Books::default());
        world.vendor.behave(move |call| match call.operation.as_str() {
            "post" => (ms(10), answer(200, r#"{"error": "period closed"}"#)),
            _ => (ms(10), books.apply(call)),
        });
        world.emit("SO-1", INVOICE).await;
        let outcome = world.outcome().await;
        assert_eq!((outcome.class, outcome.result.to_json().as_str()), (OutcomeClass::Dead, result));
    }
}

#[tokio::test(start_paused = true)]
async fn after_a_gateways_error_the_search_waits_for_the_timeout_unless_an_outcome_names_a_wait() {
    for (status, outcome, seconds) in [
        (504, "", 22),
        (502, "", 22),
        (500, "", 2),
        (504, "\n  - {when: status == 504, is: retry, wait: '8'}", 8),
    ] {
        let file = ERP.replace("outcomes:", &format!("timeout: 20s\noutcomes:{outcome}"));
        let (world, books) = (World::running(&[&file]).await, Arc::new(Mutex::new(Books::default())));
        let own = books.clone();
        world.vendor.behave(move |call| {
            let usual = own.lock().unwrap().apply(call);
            (ms(10), if call.operation == "create" { answer(status, "") } else { usual })
        });
        world.emit("SO-1", INVOICE).await;
        assert_booked_once(&world, &books, outcome).await;
        let calls = world.vendor.calls();
        assert_eq!((calls[2].at - calls[1].at) / 1_000, seconds, "{status} {outcome}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_unmet_expectation_ends_the_operation_with_its_sentence() {
    let (world, books) = start(0, true, fail_as_lost()).await;
    books.lock().unwrap().drafts = 2;
    world.emit("SO-1", INVOICE).await;
    assert!(world.outcome().await.detail.starts_with("step `read`: there are 2 (done before: lines.1"));
}

#[tokio::test(start_paused = true)]
async fn an_error_in_a_successful_answer_to_a_probe_does_not_mean_absent() {
    let (world, books) = start(0, true, fail_as_lost()).await;
    let (own, mut probes) = (books.clone(), 0);
    world.vendor.behave(move |call| {
        let usual = own.lock().unwrap().apply(call);
        probes += usize::from(call.operation == "post probe");
        match (call.operation.as_str(), probes) {
            ("post", _) => (ms(10), fail_as_lost()),
            ("post probe", 1) => (ms(10), answer(200, r#"{"error": "try later"}"#)),
            _ => (ms(10), usual),
        }
    });
    world.emit("SO-1", INVOICE).await;
    assert_booked_once(&world, &books, "an error with status 200").await;
}

#[tokio::test(start_paused = true)]
async fn an_operation_that_is_called_off_is_finished_once_it_has_written() {
    for (nth, class, expected) in
        [(1, OutcomeClass::Cancelled, Books::default()), (2, OutcomeClass::Ok, Books::complete())]
    {
        let (world, books) = start(0, true, fail_as_lost()).await;
        let row = world.emit("SO-1", INVOICE).await.remove(0);
        world.vendor.wait_for_calls(nth).await;
        world.call_off(&row).await;
        assert_eq!(world.outcome().await.class, class);
        assert_eq!(*books.lock().unwrap(), expected);
    }
}

#[tokio::test(start_paused = true)]
async fn an_operation_may_sign_in_differently_from_the_others() {
    let secret = |value: &str| format!("{{ref: \"env:UNSET\", default: {value}}}");
    let text = ERP
        .replace(
            "auth: {scheme: none}",
            &format!("sandbox: true\nauth: {{scheme: bearer, token: {}}}", secret("key")),
        )
        .replace(
            "path: /create}",
            &format!(
                "path: /create, auth: {{scheme: basic, username: anna, password: {}}}}}",
                secret("word")
            ),
        );
    let world = World::running(&[&text]).await;
    world.vendor.behave(|_| (ms(10), answer(200, r#"{"drafts": 0, "posted": 0}"#)));
    world.emit("SO-1", &[("erp", "draft")]).await;
    assert_eq!(world.outcome().await.class, OutcomeClass::Ok);
    let signed: Vec<_> = world.vendor.calls().into_iter().filter_map(|call| call.authorization).collect();
    assert_eq!(signed, ["Bearer key", "Basic YW5uYTp3b3Jk"]);
}

#[tokio::test(start_paused = true)]
async fn after_a_crash_only_a_write_that_was_under_way_is_waited_for() {
    for (nth, is_waited_for) in [(5, true), (6, false)] {
        let (mut world, books) = start(0, true, fail_as_lost()).await;
        world.emit("SO-1", INVOICE).await;
        world.vendor.wait_for_calls(nth).await;
        world.start().await;
        assert_booked_once(&world, &books, CALLS[nth - 1]).await;
        assert_eq!(world.vendor.calls()[nth].at >= 10_000, is_waited_for, "{:?}", world.vendor.calls()[nth]);
    }
}

#[tokio::test(start_paused = true)]
async fn a_cached_answer_lasts_until_its_time_is_over_or_an_operation_fails_with_it() {
    let taxed = r#"
  tax: {method: POST, path: /tax, idempotency: read, result: body}
  taxed:
    steps:
      tax: {call: tax, cache: 10m, expect: [{that: result.exists, else: "'no such tax'"}]}
      sound: {expect: [{that: "input.id != 'bad'", else: "'refused'"}]}
"#;
    let world = World::running(&[&format!("{ERP}{taxed}")]).await;
    let mut count = 0;
    world.vendor.behave(move |_| {
        count += 1;
        (ms(100), answer(200, &format!(r#"{{"exists": {}}}"#, count > 1)))
    });
    let mut found = Vec::new();
    for (key, minutes) in
        [("missing", 0), ("read", 0), ("reused", 9), ("expired", 2), ("bad", 0), ("after", 0)]
    {
        tokio::time::sleep(ms(minutes * 60_000)).await;
        world.emit(key, &[("erp", "taxed")]).await;
        let (_, outcome) = world.outcomes(found.len() + 1).await.pop().unwrap();
        found.push((outcome.class == OutcomeClass::Ok, world.vendor.calls().len()));
    }
    assert_eq!(found, [(false, 1), (true, 2), (true, 2), (true, 3), (false, 3), (true, 4)]);
}

#[tokio::test(start_paused = true)]
async fn a_known_answer_spares_its_call_only_in_the_first_attempt() {
    let hinted = r#"
  hinted:
    steps:
      found: {call: find, known: "{'drafts': 0}"}
      created: {unless: "steps.found.drafts > 0", call: create}
"#;
    for (is_lost, calls) in [(false, &["create"][..]), (true, &["create", "find"])] {
        let (world, mut books) = (World::running(&[&format!("{ERP}{hinted}")]).await, Books::default());
        world.vendor.behave(move |call| {
            let usual = books.apply(call);
            (ms(100), if is_lost && call.operation == "create" { fail_as_lost() } else { usual })
        });
        world.emit("SO-1", &[("erp", "hinted")]).await;
        assert_eq!(world.outcome().await.class, OutcomeClass::Ok);
        assert_eq!(world.vendor.operations(), calls);
    }
}
