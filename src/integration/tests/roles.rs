//! Roles, types and steps across files: what `lint` reports, and what a process does with a value that does not fit.

use syncline_actors::cases;
use syncline_integration::{Files, Integration, compare_integrations, read};
use syncline_model::document::parse;

const FILES: [(&str, &str); 8] = [
    ("company.yaml", "roles: {books: erp, desk: none}\n"),
    ("types/sale.yaml", "types:\n  sale: {day: date, total: money, note?: text}\n"),
    ("expressions/sale.yaml", "expressions:\n  half(amount): \"round(amount / 2)\"\n"),
    (
        "roles/books.yaml",
        "role: books\noperations:\n  book: {input: {sale: sale}, returns: {id: text, total: money}}\n",
    ),
    ("roles/desk.yaml", "role: desk\noperations:\n  tell: {input: {text: text}, returns: {}}\n"),
    (
        "connectors/erp.yaml",
        r##"connector: erp
owner: {team: it, escalate: "#it"}
base_url: https://erp.example
auth: {scheme: none}
operations:
  find: {method: GET, path: /find, result: {rows: body.rows}}
  create: {method: POST, path: /create, body: {day: input.day}}
checks:
  reachable: {call: find}
"##,
    ),
    (
        "connectors/erp/books.yaml",
        r#"extends: erp
operations:
  book:
    steps:
      found: {call: find}
      created: {unless: "size(steps.found.rows) > 0", call: create, with: {day: input.sale.day}}
    result: {id: "'1'", total: input.sale.total}
    expect: []
"#,
    ),
    (
        "processes/deal.yaml",
        r##"process: deal
version: 1
owner: {team: sales, escalate: "#sales"}
initial: new
amount: {field: booked}
outside_close: a deal is no booking
fields: {sale: sale, booked: money}
messages:
  deal.won: {is: event, starts: true, data: sale}
effects:
  book: {call: books.book, with: {sale: deal.sale}, keep: {booked: "half(result.total)"}, failure: exception}
  tell: {when: "has_role('desk')", call: desk.tell, with: {text: "'won ' + deal.sale.total"}, failure: ignore}
states:
  new:
    on:
      deal.won: {set: {sale: data, booked: "data.total * 0"}, to: booking}
  booking:
    call: [book, tell]
    on:
      book.ok: {to: done}
  done: {end: completed}
"##,
    ),
];

pub(crate) fn change(file: &str, from: &str, to: &str) -> Files {
    let mut files: Files =
        FILES.iter().map(|(name, text)| ((*name).to_owned(), (*text).to_owned())).collect();
    let text = files.entry(file.to_owned()).or_default();
    assert!(text.contains(from), "{file} has no {from}");
    *text = text.replacen(from, to, 1);
    files
}

fn load(files: &Files) -> Integration {
    let loaded = read(files, "");
    assert_eq!(loaded.problems.to_string(), "");
    loaded.integration.unwrap()
}

#[test]
fn a_business_date_that_is_made_from_now_is_a_warning() {
    let dated = |day: &str| {
        let with = format!("{{sale: {{day: \"{day}\", total: deal.sale.total}}}}");
        read(&change("processes/deal.yaml", "{sale: deal.sale}", &with), "").problems.to_string()
    };
    assert!(
        dated("date(now)")
            .contains("warning: effects.book.with: `day` in the input of `books.book` is made from `now`"),
        "{}",
        dated("date(now)")
    );
    assert_eq!(dated("deal.sale.day"), "");
}

#[test]
fn lint_checks_both_sides_of_a_role() {
    let (process, books) = ("processes/deal.yaml", "connectors/erp/books.yaml");
    for (file, from, to, expected) in [
        (process, "books.book", "books.boo", "role `books` has no operation `boo`"),
        (
            process,
            "{sale: deal.sale}",
            "{sal: deal.sale}",
            "`sal`: its type has no such member; did you mean `sale`?",
        ),
        (process, "{sale: deal.sale}", "{sale: deal.booked}", "`sale`: it must be a map, and is money"),
        (process, "result.total", "result.totl", "`result.totl`: its type has no such member"),
        (process, "data.total", "data.totl", "`data.totl`: its type has no such member"),
        (process, "deal.sale.total", "deal.sale.totl", "`sale.totl`: its type has no such member"),
        (
            process,
            "\"data.total * 0\"",
            "0",
            "it must be money, and is a number: write `money(amount, currency)`",
        ),
        (
            process,
            "when: \"has_role('desk')\", ",
            "",
            "nobody fills `desk.tell`, and the process does not ask",
        ),
        (process, "has_role('desk')", "has_role('dusk')", "there is no role `dusk`"),
        (process, "booked: money", "booked: mony", "there is no type `mony`\n    fix: did you mean `money`?"),
        (books, "input.sale.day", "input.sale.date", "`input.sale.date`: its type has no such member"),
        (
            books,
            ", total: input.sale.total",
            "",
            "its result does not fit its type: `total`: it is required, and not given",
        ),
        (books, "unless: \"size(steps.found.rows) > 0\", ", "", "this step could apply `create` twice"),
        (books, "size(steps.found.rows) > 0", "has(input.sale.note)", "`unless` reads no earlier step"),
        (books, "steps.found", "steps.created", "there is no earlier step `created`"),
        (books, "call: find", "call: book", "`book` calls itself"),
        (books, "  book:", "  find:", "`find` is defined twice, also at connectors/erp.yaml:6:3"),
        (books, "  book:", "  buck:", "connector `erp` cannot fill this role: it lacks `book`"),
        (books, "extends: erp", "extends: erb", "there is no connector `erb`\n    fix: did you mean `erp`?"),
        (
            "connectors/erp.yaml",
            "reachable: {call: find}",
            "x: {call: create, with: {day: 1}}",
            "a check only reads, and `create` may write",
        ),
        ("expressions/sale.yaml", "amount / 2", "amont / 2", "expressions/sale.yaml:2:17"),
    ] {
        let loaded = read(&change(file, from, to), "");
        let problems = loaded.problems.to_string();
        assert!(
            problems.contains(expected) && loaded.integration.is_none(),
            "{to}: {expected}\n---\n{problems}"
        );
    }
}

#[test]
fn a_file_of_another_program_in_a_new_folder_is_only_a_warning() {
    let loaded = read(&change("roles/web/tasks/main.yaml", "", "- &task {name: install}\n"), "");
    assert!(loaded.problems.to_string().contains("the file has no `role`, so it is not read"));
    assert!(loaded.integration.is_some());
}

#[test]
fn a_value_that_does_not_fit_waits_and_a_role_that_nobody_fills_is_left_out() {
    let file = r#"process: deal
data: {deal.won: {day: "2026-12-03", total: 10.05 EUR}}
cases:
  - name: as the company is
    steps:
      - {when: deal.won, then: {calls: {book: {sale: {total: {amount: 10.05, currency: EUR}}}}}}
      - {when: book.ok, result: {id: 7, total: 10.05 EUR}, then: {state: done, fields: {booked: 5.03 EUR}}}
  - name: with a desk
    roles: {desk: true}
    steps:
      - {when: deal.won, then: {calls: {book: {}, tell: {text: won 10.05 EUR}}}}
  - name: without books
    roles: {books: false}
    steps:
      - {when: deal.won, then: {verdict: deferred, exceptions: [{class: mapping, summary: "nobody fills `books.book`"}]}}
  - name: a message
    steps:
      - when: deal.won
        data: {day: 03.12.2026}
        then: {verdict: deferred, exceptions: [{class: mapping, summary: "`data.day`: the text is not a date"}]}
  - name: a result
    steps:
      - {when: deal.won}
      - when: book.ok
        result: {id: 7, total: 10.05}
        then: {state: booking, exceptions: [{class: mapping, summary: "`result.total`: it must be money"}]}
      - {when: resolve, result: {id: 7}, then: {state: booking, verdict: rejected}}
      - {when: resolve, result: {id: 7, total: 10 EUR}, then: {state: done, fields: {booked: 5.00 EUR}}}
"#;
    let integration = load(&change("company.yaml", "", ""));
    let results =
        cases::run(&parse("deal.test.yaml", file).unwrap(), integration.catalog.newest("deal").unwrap());
    assert_eq!(results.len(), 5);
    for result in results {
        assert!(result.failure.is_none(), "{}: {:?}", result.name, result.failure);
    }
}

#[test]
fn a_change_of_shared_definitions_or_of_an_extension_shows_in_the_difference() {
    let old = change("company.yaml", "", "");
    for (file, from, to, expected) in [
        ("expressions/sale.yaml", "/ 2", "/ 3", "has changed, also for running entities"),
        ("company.yaml", ", desk: none", "", "running entities call the new connectors"),
        ("connectors/erp/books.yaml", "'1'", "'2'", "its file has changed"),
    ] {
        let new = change(file, from, to);
        let found = format!("{:?}", compare_integrations((&load(&old), &old), (&load(&new), &new)));
        assert!(found.contains(expected), "{found}");
    }
}

#[test]
fn lint_warns_of_money_that_the_close_leaves_out_and_still_loads_it() {
    for lines in [
        "outside_close: a deal is no booking\n",
        "amount: {field: booked}\noutside_close: a deal is no booking\n",
    ] {
        let loaded = read(&change("processes/deal.yaml", lines, ""), "");
        assert!(loaded.problems.to_string().contains("`deal` has money that the month-end close leaves out"));
        assert!(loaded.integration.is_some());
    }
}
