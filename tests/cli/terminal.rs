//! Output on a terminal, compared with output redirected to a file.
#![cfg(target_os = "linux")]

use serde_json::json;

use super::fake::Fake;
use crate::support::program::{RunOutput, syncline, syncline_at_terminal};

/// Runs `syncline` on a terminal that is `columns` wide. Both output streams end up in `out`.
fn at_terminal(columns: u16, node: &str, words: &str) -> RunOutput {
    let ran = syncline_at_terminal(columns, 40, words).env("SYNCLINE_NODE", node).run();
    RunOutput { out: ran.out.replace('\r', ""), ..ran }
}

#[test]
fn an_id_is_never_truncated_however_narrow_the_terminal_is() {
    let id = "shop_order/2026-11-23-with-a-rather-long-number-4711000000000017";
    let head = json!({"id": id, "status": "waiting_for_the_customer", "seq": 14, "ended": false,
        "updated_at": "2026-11-23T10:00:00.000Z"});
    let fake = Fake::start(&[(
        "GET /v1/records",
        200,
        json!({"items": [head], "total": 1, "states": {}, "processes": {}}),
    )]);
    for columns in [0, 40, 80, 200] {
        let ran = at_terminal(columns, &fake.url(), "entity list shop_order").assert_exit_code(0);
        for word in [id, "waiting_for_the_customer"] {
            assert!(ran.out.contains(word), "{columns}: {}", ran.out);
        }
    }
}

#[test]
fn a_long_command_shows_progress_only_on_a_terminal() {
    let exceptions: Vec<_> = (0..3)
        .map(|n| {
            json!({"id": format!("order/SO-{n}#1"), "entity": format!("order/SO-{n}"), "class": "hold", "summary": "",
                "detail": {}, "owner": "desk", "opened_at": "2026-11-23T10:00:00Z", "correlation_id": "c"})
        })
        .collect();
    let outcome =
        json!({"entity": "order/SO-1", "seq": 3, "status": "tax", "verdict": "applied", "duplicate": false});
    let fake = Fake::start(&[
        ("GET /v1/exceptions", 200, json!({"items": exceptions})),
        ("POST /v1/exceptions/retry", 200, outcome),
    ]);
    let words = "exceptions retry --class hold --reason x --rate 1";
    let seen = at_terminal(120, &fake.url(), words).assert_exit_code(0).out;
    assert!(seen.contains("of 3 retried") && seen.contains("3 exceptions retried"), "{seen:?}");
    let ran = syncline(words.split(' ')).env("SYNCLINE_NODE", &fake.url()).run().assert_exit_code(0);
    assert_eq!(ran.err, "");
}
