use syncline_model::decision::Verdict;
use syncline_model::document::{Item, Reader};
use syncline_model::envelope::OutcomeClass;

use super::*;
use crate::process::migration;
use crate::testing::{TestEntity, json, process};

const PARCEL: &str = r##"
process: parcel
version: 1
owner: {team: shipping, escalate: "#shipping"}
initial: new
fields: {weight: number, label: text, note: text}
messages:
  parcel.packed: {is: event, starts: true}
effects:
  book: {call: carrier.book, with: {grams: parcel.weight}, failure: exception}
  tell: {call: shop.tell, with: {label: parcel.label}, failure: exception}
states:
  new: {on: {parcel.packed: {set: {weight: data.weight, note: data.note}, to: booking}}}
  booking: {call: [book], on: {book.ok: {set: {label: result.lable}, to: telling}}}
  telling: {call: [tell], on: {tell.ok: {to: done}}}
  done: {end: completed}
"##;

/// Returns version `version` with the typo corrected, and with further edits.
fn edit(version: u32, edits: &[(&str, &str)]) -> Process {
    let fixed = PARCEL.replace("version: 1", &format!("version: {version}")).replace("lable", "label");
    let text = edits.iter().fold(fixed, |text, (old, new)| {
        assert!(text.contains(old), "{old}");
        text.replace(old, new)
    });
    // Some edits earn a warning, which does not keep a version from being deployed.
    let reader = Reader::default();
    crate::process::parse::parse(&reader.read("p.yaml", &text).unwrap(), &text, &reader).unwrap()
}

fn book(class: OutcomeClass) -> TestEntity {
    let old = process(PARCEL);
    let mut parcel = TestEntity::new(&old, "P-1");
    parcel.event(&old, "parcel.packed", r#"{"weight": 2, "note": "fragile"}"#);
    parcel.answer(&old, "book", class, r#"{"label": "L-7"}"#);
    parcel
}

fn plan(parcel: &TestEntity, new: &Process, written: &[&str]) -> Result<NewestRetryPlan, Vec<String>> {
    let read = |text: &&str| {
        let reader = Reader::default();
        migration::parse(&Item::root(&reader.read("m.yaml", text).unwrap(), &reader)).unwrap()
    };
    let (old, written) = (process(PARCEL), written.iter().map(read).collect::<Vec<_>>());
    let retry = NewestRetry {
        old: &old,
        new,
        written: &written,
        subject: &parcel.subject,
        by: "ada",
        at: parcel.now,
    };
    retry.plan(&parcel.state, parcel.state.exceptions.values().next().unwrap())
}

#[test]
fn a_corrected_expression_needs_no_written_migration_and_repeats_no_call() {
    let (mut parcel, new) = (book(OutcomeClass::Ok), edit(2, &[]));
    let plan = plan(&parcel, &new, &[]).unwrap();
    assert_eq!(
        (plan.is_fixed, &*plan.status, &plan.calls[..]),
        (true, "telling", &[("tell".into(), false)][..])
    );
    assert_eq!(parcel.act(&new, Action::Migrate(plan.migration.unwrap())), Verdict::Applied);
    parcel.answer(&new, "tell", OutcomeClass::Ok, "{}");
    assert_eq!((&*parcel.state.status, parcel.state.field("label")), ("done", Some(&Value::from("L-7"))));
}

#[test]
fn what_does_not_fit_is_named() {
    let parcel = book(OutcomeClass::Ok);
    let rows: [(&[(&str, &str)], &str); 8] = [
        (&[("booking", "ordering")], "version 2 has no state `booking`"),
        (
            &[("note: text", "remark: text"), (", note: data.note", "")],
            "no field `note`, whose value would be lost",
        ),
        (&[("note: text", "note: number")], "the value of `note` does not fit its type"),
        (
            &[("note: text", "note: text, box: text"), ("{weight: data", "{box: data.box, weight: data")],
            "new field `box`",
        ),
        (
            &[("  book:", "  order:"), ("[book], on: {book.ok", "[order], on: {order.ok")],
            "does not have the call `book`",
        ),
        (&[("call: [tell]", "call: [tell, book]")], "could make the call `book` a second time"),
        (&[("result.label", "result.code")], "fails on version 2: field `label`: `result.code`"),
        (
            &[("{label: parcel.label}", "{label: parcel.label + result.suffix}")],
            "fails on version 2: effect `tell`",
        ),
    ];
    for (edits, said) in rows {
        let obstacles = plan(&parcel, &edit(2, edits), &[]).unwrap_err();
        assert!(matches!(&obstacles[..], [one] if one.contains(said)), "{said}: {obstacles:?}");
    }
}

#[test]
fn a_new_field_fits_if_it_is_set_from_here_on() {
    let edits =
        [("note: text", "note: text, code: text"), ("{label: result", "{code: result.label, label: result")];
    assert!(plan(&book(OutcomeClass::Ok), &edit(2, &edits), &[]).unwrap().is_fixed);
}

#[test]
fn a_written_migration_is_used_and_never_skipped() {
    let parcel = book(OutcomeClass::Ok);
    let grams = "{process: parcel, from: 1, to: 2, same: [booking], fields: {weight: parcel.weight * 1000}}";
    let migration = plan(&parcel, &edit(2, &[]), &[grams]).unwrap().migration.unwrap();
    assert_eq!(migration.fields.get("weight"), Some(&Value::Int(2000)));
    for (version, written, said) in [
        (3, grams, "run `syncline migrate parcel.1-2` first"),
        (3, "{process: parcel, from: 2, to: 3, same: [booking]}", "write one from version 1"),
        (2, "{process: parcel, from: 1, to: 2, stay: [booking]}", "leaves it out"),
        (
            2,
            "{process: parcel, from: 1, to: 2, states: {booking: {to: booking, enter: true}}}",
            "enters a state anew",
        ),
    ] {
        let obstacles = plan(&parcel, &edit(version, &[]), &[written]).unwrap_err();
        assert!(obstacles[0].contains(said), "{said}: {obstacles:?}");
    }
}

#[test]
fn only_a_refused_call_is_computed_anew() {
    let heavier = ("grams: parcel.weight", "grams: parcel.weight * 1000");
    let mut refused = book(OutcomeClass::Failed);
    let (new, each) = (
        edit(2, &[heavier]),
        edit(2, &[heavier, ("call: carrier.book,", "call: carrier.book, each: '[1, 2]',")]),
    );
    for (parcel, new) in [(&book(OutcomeClass::Dead), &new), (&refused, &each), (&refused, &edit(2, &[]))] {
        let plan = plan(parcel, new, &[]).unwrap();
        assert_eq!((plan.set, plan.is_fixed, plan.calls), (Value::Null, false, vec![("book".into(), true)]));
    }
    let plan = plan(&refused, &new, &[]).unwrap();
    let exception = *refused.state.exceptions.keys().next().unwrap();
    refused.act(&new, Action::Migrate(plan.migration.unwrap()));
    refused.act(&new, Action::Retry { exception, set: plan.set });
    let inputs: Vec<_> = refused.state.pending.values().map(|effect| &effect.input).collect();
    assert_eq!(inputs, [&json(r#"{"grams": 2000}"#)]);
}
