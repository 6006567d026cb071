use syncline_model::document;
use syncline_model::value::mask::{Mask, MaskedValues};

use super::*;
use crate::testing::{TestEntity, json, process};

fn build_context(body: &str) -> EvalContext {
    EvalContext { variables: vec![("body".to_owned(), json(body))], ..EvalContext::default() }
}

#[test]
fn the_parts_of_an_expression_are_what_was_written() {
    let context = build_context(r#"{"a": 1, "b": {"c": "x"}, "list": [1, 2]}"#);
    for (text, expected) in [
        ("body.b.c.trim()", "body; body.b; body.b.c"),
        ("body.a > 0 ? -body.a : 1.5", "body; body.a; body.a > 0; -body.a"),
        ("(body.a + 1) * size(body.list)", "body; body.a; body.a + 1; body.list; size(body.list)"),
        ("'a + (b' + body.b.c // x + y", "body; body.b; body.b.c"),
        ("body.list.map(body, body * 2)[0]", "body; body.list; body.list.map(body, body * 2)"),
        (
            "{'k': body.list[0]}.k in body.list",
            "body; body.list; body.list[0]; {'k': body.list[0]}; {'k': body.list[0]}.k",
        ),
        ("body.?z.orValue('ü') == \"é\\\"\"", "body; body.?z; body.?z.orValue('ü')"),
        ("body.a + ((((", "body; body.a"),
    ] {
        let parts: Vec<_> = context.evaluate_parts(text).into_iter().map(|part| part.text).collect();
        assert_eq!(parts.join("; "), expected, "{text}");
    }
    let parts = context.evaluate_parts("body.phone.trim()");
    assert_eq!(parts[1].value, Err("there is no `body.phone`".to_owned()));
}

#[test]
fn no_text_breaks_the_splitting() {
    let context = build_context("{}");
    let pieces = [
        "body", ".", "(", ")", "[", "]", "'", "'''", "\\", "é", "?", ":", " in ", "-", "//", "r", ",", "<=",
        " ",
    ];
    for number in 0..20_000_usize {
        let text: String =
            (0..4).map(|place| pieces[(number * 7 / pieces.len().pow(place)) % pieces.len()]).collect();
        assert!(parts::list_parts(&text).iter().all(|part| text.contains(part)));
        assert_eq!(parts::replace_calls(&text, |_| Ok(None)), Ok(text));
    }
    assert!(context.evaluate_parts(&"(".repeat(4000)).is_empty());
}

#[test]
fn the_work_and_the_number_of_parts_are_bounded() {
    let numbers = Value::list((0..3000).map(Value::Int));
    let context = EvalContext { variables: vec![("body".to_owned(), numbers)], ..EvalContext::default() };
    let heavy: Vec<_> = (0..50).map(|n| format!("body.exists(a, body.exists(b, a + b < -{n}))")).collect();
    let (parts, steps) = Budget::TOGETHER.measure(|| context.evaluate_parts(&heavy.join(" || ")));
    assert!(parts.len() == PARTS_MAX && steps <= Budget::MESSAGE.steps + 100, "{} in {steps}", parts.len());
    assert!(parts[1].value.as_ref().unwrap_err().contains("too many steps"));
}

#[test]
fn a_masked_value_cannot_be_spelt_out() {
    let mut context =
        build_context(r#"{"iban": "DE89370400440532013000", "note": "to DE89370400440532013000"}"#);
    let (mask, mut found) = (Mask::new(["iban"]), MaskedValues::default());
    mask.collect_masked(&context.variables[0].1, &mut found);
    context.hide(&Redactor::new(&mask, &found), "");
    let guess = context.evaluate("body.iban.startsWith('DE') || body.note.contains('DE')").unwrap();
    assert_eq!(guess.value, Ok(Value::Bool(false)));
}

const BASKET: &str = r##"
process: basket
version: 1
owner: {team: shop, escalate: "#shop"}
initial: new
fields: {lines: list}
messages:
  basket.paid: {is: event, starts: true}
effects:
  book:
    call: erp.book
    with:
      lines:
        each: basket.lines
        as: line
        map: {sku: line.sku.trim()}
    failure: exception
states:
  new: {on: {basket.paid: {set: {lines: data.lines}, to: booking}}}
  booking: {call: [book], on: {book.ok: {to: done}}}
  done: {end: completed}
"##;

#[test]
fn the_variables_are_those_of_the_moment_and_the_item_at_which_it_failed() {
    let process = process(BASKET);
    let mut basket = TestEntity::new(&process, "B-1");
    basket.event(&process, "basket.paid", r#"{"lines": [{"sku": "a"}, {"code": "b"}, {"sku": "c"}]}"#);
    assert_eq!(basket.state.field("lines"), None, "the transition was rolled back");
    let problem = &basket.state.exceptions.values().next().unwrap().summary;
    let failed = find_failed(&document::parse("p.yaml", BASKET).unwrap(), problem, &[]).unwrap();
    assert_eq!((&*failed.text, failed.line), ("line.sku.trim()", 16));
    for state in [&basket.state, &State::default()] {
        let mut context = EvalContext::of_message(&process, state, &basket.journal[0].envelope, true);
        context.enter_loops(&failed);
        assert_eq!(
            context.evaluate("[line.code, size(basket.lines)]").unwrap().value,
            Ok(json(r#"["b", 3]"#))
        );
    }
}
