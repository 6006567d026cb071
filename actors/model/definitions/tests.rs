use std::collections::BTreeSet;

use super::*;
use crate::document::Reader;
use crate::value::Value;

const TYPES: &str = "types:
  order: {number: text, day?: date, lines: [line]}
  line: {quantity: number, unit_price: price, net: money}
";

const ROLE: &str = "role: books
operations:
  book: {input: order, returns: {id: text}}
  void: {input: {id: text}, returns: {}, optional: true}
";

fn read(types: &str, company: &str) -> (SharedDefinitions, String) {
    let (reader, mut all) = (Reader::default(), SharedDefinitions::default());
    let nodes = [("types.yaml", types), ("books.yaml", ROLE), ("company.yaml", company)]
        .map(|(file, text)| reader.read(file, text).unwrap());
    let [types, role, company] = nodes.each_ref().map(|node| Item::root(node, &reader));
    all.read_types(&[types]);
    all.read_role(&role);
    let connectors =
        [("xero".to_owned(), BTreeSet::from(["book".to_owned()])), ("chat".to_owned(), BTreeSet::new())];
    all.read_company(&company, &connectors.into());
    (all, reader.into_problems().to_string())
}

fn fit(json: &str) -> String {
    let value = Value::from_json(json.as_bytes(), json.len()).unwrap();
    read(TYPES, "roles: {}").0.types["order"]
        .fit(&value)
        .map_or_else(|misfit| misfit.to_string(), |value| value.to_json())
}

#[test]
fn a_value_is_converted_if_nothing_is_lost() {
    assert_eq!(
        fit(
            r#"{"number": 7, "day": null, "lines": [{"quantity": "2", "unit_price": "0.1648 EUR", "net": {"amount": "5", "currency": "eur"}}]}"#
        ),
        r#"{"lines":[{"net":{"amount":5.00,"currency":"EUR"},"quantity":2,"unit_price":{"amount":0.1648,"currency":"EUR"}}],"number":"7"}"#
    );
}

#[test]
fn a_misfit_names_its_place_and_the_reason() {
    let line = |net: &str| {
        format!(r#"{{"number": "1", "lines": [{{"quantity": 1, "unit_price": "1 EUR", "net": {net}}}]}}"#)
    };
    for (json, expected) in [
        (line("5"), "`lines[0].net`: it must be money, and is a number: write `money(amount, currency)`"),
        (line(r#""5.5 JPY""#), "`lines[0].net`: the amount has more decimals than the 0 of JPY"),
        (line(r#"{"amount": 5, "currency": "EURO"}"#), "`lines[0].net`: the currency is no ISO 4217 code"),
        (line(r#""1.234,50 EUR""#), "`lines[0].net`: it is not money"),
        (line("null"), "`lines[0].net`: it is missing"),
        (r#"{"number": "1", "lines": [], "day": "2026-02-30"}"#.to_owned(), "`day`: the text is not a date"),
        (
            r#"{"number": "1", "line": []}"#.to_owned(),
            "`line`: its type has no such member; did you mean `lines`?",
        ),
    ] {
        assert!(fit(&json).starts_with(expected), "{json}: {}", fit(&json));
    }
}

#[test]
fn mistakes_in_types_and_in_the_choice_of_connectors_are_reported() {
    for (types, company, expected) in [
        (
            TYPES.replace("[line]", "[lien]"),
            "roles: {}",
            "types.yaml:2:45  types.order.lines[0]: there is no type `lien`",
        ),
        (TYPES.replace("net: money", "net: order"), "roles: {}", "contains itself"),
        (TYPES.replace("  line:", "  money:"), "roles: {}", "`money` is not a name for a type"),
        (TYPES.to_owned(), "roles: {book: xero}", "there is no role `book`\n    fix: did you mean `books`?"),
        (
            TYPES.to_owned(),
            "roles: {books: xerox}",
            "there is no connector `xerox`\n    fix: did you mean `xero`?",
        ),
        (
            TYPES.to_owned(),
            "roles: {books: chat}",
            "connector `chat` cannot fill this role: it lacks `book`\n",
        ),
    ] {
        let problems = read(&types, company).1;
        assert!(problems.contains(expected), "{expected}\n{problems}");
    }
}

#[test]
fn a_connector_need_not_offer_what_is_optional() {
    let filled = |company| {
        ["books", "books.book", "books.void"].map(|name| read(TYPES, company).0.is_filled(name).unwrap())
    };
    assert_eq!(read(TYPES, "roles: {books: xero}").1, "");
    assert_eq!(filled("roles: {books: xero}"), [true, true, false]);
    assert_eq!(filled("roles: {books: none}"), [false; 3]);
}

#[test]
fn a_central_system_gets_only_the_text_that_is_declared() {
    let types = "types:
  call: {reference: text, hint?: map, lines: [{sku?: text, note: text, net: money}], buyer: {name: text, address?: {city?: text, country?: text}}}
  order: {number: text}";
    let kind = read(types, "roles: {}").0.types["call"].clone();
    let json = r#"{"reference": "R-1", "hint": {"name": "Ada"}, "lines": [{"sku": "A", "note": "for Ada", "net": "1 EUR"}],
        "buyer": {"name": "Ada", "address": {"city": "Kiel", "country": "DE"}}}"#;
    let value = kind.fit(&Value::from_json(json.as_bytes(), usize::MAX).unwrap()).unwrap();
    let leaving = LeavingFields::new(["reference", "sku", "address.country", "ty"].map(str::to_owned));
    assert_eq!(
        leaving.withhold_others(&kind, &value).to_json(),
        concat!(
            r#"{"buyer":{"address":{"country":"DE"},"name":"withheld R-1"},"#,
            r#""lines":[{"net":{"amount":1.00,"currency":"EUR"},"note":"withheld R-1","sku":"A"}],"reference":"R-1"}"#
        )
    );
}
