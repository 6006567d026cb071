//! Checks general properties of decisions.

use syncline_model::document::Reader;

use crate::process::{check, parse};
use crate::rehearse::cases;

mod by_hand;
mod choice;
mod owned;
mod page;
mod rules;
mod send;
mod sync;
mod timers;
mod two_way;
mod unused;
mod waiting;

/// Reads a file of `config/`. It is not compiled in, so that an edit does not rebuild these tests.
fn read_shipped(name: &str) -> String {
    let path = format!("{}/../config/{name}", env!("CARGO_MANIFEST_DIR"));
    std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path}: {error}"))
}

fn load(file: &str, text: &str) -> crate::process::Process {
    let reader = Reader::default();
    let node = reader.read(file, text);
    let process = node.and_then(|node| parse::parse(&node, text, &reader));
    for problem in process.iter().flat_map(check::check) {
        reader.note(problem);
    }
    let problems = reader.into_problems();
    assert!(problems.is_empty(), "{problems}");
    process.expect("there is no problem with it")
}

/// Runs cases on a process, both given as text.
fn hold(process: &str, cases: &str) {
    let process = load("process.yaml", process);
    let reader = Reader::default();
    let cases = reader.read("process.test.yaml", cases).expect("reads");
    let results = cases::run(&cases, &process);
    assert!(!results.is_empty());
    let failed: Vec<_> = results.iter().filter_map(|r| r.failure.as_ref().map(|f| (&r.name, f))).collect();
    assert!(failed.is_empty(), "{failed:#?}");
}

const COMPARES: &str = r#"
process: stock
version: 1
title: Stock
owner: {team: t, escalate: e}
initial: open
fields: {missing: number}
messages:
  stock.counted: {is: event, starts: true}
  stock.closed: {is: event}
effects: {}
states:
  open:
    waits_for: [stock.closed]
    on:
      stock.counted: {set: {missing: "size(data.items.filter(a, !(a in data.gone)))"}}
      stock.closed: {to: closed}
  closed: {end: completed}
"#;

#[test]
fn an_event_that_takes_too_many_steps_waits_with_an_exception_and_stops_nothing_else() {
    use syncline_model::decision::Verdict;
    use syncline_model::value::Value;

    use crate::testing::{TestEntity, process};
    let (process, list) =
        (process(COMPARES), |from: i64, to: i64| format!("{:?}", (from..to).collect::<Vec<_>>()));
    let mut stock = TestEntity::new(&process, "1");
    let counted =
        |items: i64| format!(r#"{{"items": {}, "gone": {}}}"#, list(0, items), list(10_000, 10_000 + items));
    assert_eq!(stock.event(&process, "stock.counted", &counted(10)), Verdict::Applied);
    assert_eq!(stock.event(&process, "stock.counted", &counted(7_000)), Verdict::Deferred);
    let open: Vec<_> = stock.state.exceptions.values().map(|open| open.summary.to_string()).collect();
    assert!(open.len() == 1 && open[0].contains("too many steps"), "{open:?}");
    assert_eq!(
        stock.state.fields.get("missing").and_then(Value::as_int),
        Some(10),
        "nothing of it has been done"
    );
    assert_eq!(stock.event(&process, "stock.closed", "{}"), Verdict::Applied);
}

#[test]
fn a_default_that_an_optional_entry_keeps_from_counting_is_reported() {
    let lint = |entry: &str| {
        crate::testing::problems(&format!(
            "{{process: p, version: 1, owner: {{team: t}}, initial: a, fields: {{count: number}}, effects: {{}}, \
             messages: {{p.seen: {{is: event, starts: true}}}}, states: {{a: {{on: {{p.seen: {{set: {{{entry}}}, to: b}}}}}}, b: {{end: completed}}}}}}"
        ))
    };
    let found = lint("count?: 'default(p.count, 0) + data.more'");
    assert!(found.contains("the default for `p.count` never counts"), "{found}");
    for entry in ["count: 'default(p.count, 0) + data.more'", "count?: 'default(data.more, null)'"] {
        assert!(!lint(entry).contains("never counts"), "{entry}");
    }
}
