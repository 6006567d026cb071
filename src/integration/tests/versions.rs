//! What a version of a process includes, and what the difference and the review say about the rest.

use syncline_actors::value::Value;
use syncline_integration::review::find_scope;
use syncline_integration::{Files, Integration, compare_integrations, read, suite};

const PROCESS: &str = "processes/order.yaml";
const FUNCTIONS: &str = "functions/f.yaml";
const TYPES: &str = "types/t.yaml";
const COMPANY: &str = "company.yaml";

const ORDER: &str = r"
process: order
version: 1
owner: {team: sales, escalate: desk}
initial: new
fields: {total: number, note: text, iban: {type: text, mask: true}}
messages:
  order.seen: {is: event, starts: true, data: report}
effects: {}
states:
  new:
    on:
      order.seen: {set: {total: gross(data.line), iban: data.iban}, to: checking}
  checking:
    always:
      - when: |
          has(order.total) && order.total >
          limit()
        set: {note: masked(order.iban)}
        to: large
      - to: small
  large: {end: completed}
  small: {end: completed}
";

const PLAIN: [(&str, &str); 5] = [
    (PROCESS, ORDER),
    (
        FUNCTIONS,
        r"
functions:
  gross:
    takes: {line: line}
    returns: number
    is: line.net + tax(line.net) + size('it\'s unused()') * 0
    examples: [{line: {net: 10}, is: 12}]
  limit: {returns: number, is: base(), versioned: false}
  base: {returns: number, is: 100}
  unused: {returns: number, is: 7}
",
    ),
    ("expressions/e.yaml", "expressions:\n  tax(net): net * dec(lookup('rates', 'full', 'rate'))"),
    (
        TYPES,
        "types:\n  report: {line: line, iban: text, extra?: extra}\n  line: {net: number, sku?: text}\n  extra: {b?: text}\nunversioned: [extra]",
    ),
    ("tables/rates.csv", "kind,rate\nfull,0.2\n"),
];

const PACKAGED: [(&str, &str); 5] = [
    (COMPANY, "uses:\n  sales: {hooks: {limit: '5'}}\ncompanies:\n  de: {main: true}\n  us: {}\n"),
    (
        "packages/sales/package.yaml",
        "package: sales\nversion: 1\nkind: processes\nabout: Orders.\nper_company: true\nhooks: {limit: {about: Large., takes: {}, returns: number, default: '1'}}",
    ),
    ("packages/sales/processes/order.yaml", ORDER),
    (
        "packages/sales/functions/f.yaml",
        "functions: {gross: {takes: {line: map}, returns: number, is: size(company_name())}}",
    ),
    ("packages/sales/types/t.yaml", "types: {report: {line: map, iban: text}}"),
];

/// A file, a text in it, and its replacement. An empty text adds to the start of the file.
type Edit<'e> = (&'e str, &'e str, &'e str);

fn edit_files(base: &[(&str, &str)], edits: &[Edit<'_>]) -> Files {
    let mut files: Files = base.iter().map(|&(name, text)| (name.to_owned(), text.to_owned())).collect();
    for &(file, from, to) in edits {
        let text = files.entry(file.to_owned()).or_default();
        assert!(text.contains(from), "{file} has no {from}");
        *text = text.replacen(from, to, 1);
    }
    files
}

fn load(base: &[(&str, &str)], edits: &[Edit<'_>]) -> Integration {
    let read = read(&edit_files(base, edits), "");
    read.integration.unwrap_or_else(|| panic!("{}", read.problems))
}

/// Returns whether the edits break something, whether they reach running orders, and the changes in words.
fn compare(base: &[(&str, &str)], edits: &[Edit<'_>]) -> (bool, bool, String) {
    let (old, new) = (load(base, &[]), load(base, edits));
    let found = compare_integrations((&old, &old.files), (&new, &new.files));
    let lines: Vec<_> =
        found.changes.iter().map(|one| format!("{} {}: {}", one.what, one.name, one.change)).collect();
    (found.is_breaking(), found.running.contains("order"), lines.join("\n"))
}

#[test]
fn an_edit_needs_a_new_version_or_reaches_running_entities_or_does_neither() {
    for (edit, expected, words) in [
        ((FUNCTIONS, "net + tax", "net - tax"), (true, false), "in function `gross` under the same version"),
        ((FUNCTIONS, "s unused", "s  unused"), (true, false), "in function `gross`"),
        (("expressions/e.yaml", "net *", "net /"), (true, false), "in function `tax`"),
        ((TYPES, "sku?", "sku"), (true, false), "in type `line`"),
        ((FUNCTIONS, "is: base()", "is: 5"), (false, true), "running entities of order (function `limit`)"),
        ((FUNCTIONS, "is: 100", "is: 5"), (false, true), "running entities of order (function `base`)"),
        ((TYPES, "b?: text", ""), (true, true), "`extra.b` is removed"),
        ((TYPES, "b?: text", "b?: date"), (true, true), "`extra.b` was text, and is a date"),
        ((TYPES, "b?: text", "b?: text, a?: text"), (false, true), "(type `extra`)"),
        (("tables/rates.csv", "0.2", "0.3"), (false, true), "running entities of order"),
        ((FUNCTIONS, "is: 7", "is: 8"), (false, false), "function `unused`"),
        ((FUNCTIONS, "10}, is: 12", "20}, is: 24"), (false, false), ""),
        ((FUNCTIONS, "net + tax", "net+\n      tax"), (false, false), ""),
        ((TYPES, "net: number, sku?: text", "sku?: text, net: number"), (false, false), ""),
    ] {
        let (breaks, reaches, text) = compare(&PLAIN, &[edit]);
        assert_eq!((breaks, reaches), expected, "{edit:?}: {text}");
        assert!(text.contains(words), "{edit:?}: {text}");
    }
}

#[test]
fn an_older_file_may_stay_beside_changed_functions_but_a_stored_version_needs_its_unversioned_ones() {
    let raise = (PROCESS, "version: 1", "version: 2");
    let (breaks, reaches, text) = compare(
        &PLAIN,
        &[raise, (FUNCTIONS, "net + tax", "net - tax"), ("processes/order.v1.yaml", "", ORDER)],
    );
    assert!(!breaks && !reaches, "{text}");
    let (breaks, _, text) =
        compare(&PLAIN, &[raise, (FUNCTIONS, "limit:", "most:"), (PROCESS, "limit()", "most()")]);
    assert!(breaks && text.contains("they need what is removed"), "{text}");
}

#[test]
fn a_sealed_file_keeps_its_definitions_and_accepts_members_that_a_type_gains() {
    let sealed = load(&PLAIN, &[]).catalog.newest("order").unwrap().to_sealed_text();
    assert!(["examples", "limit:", "base:", "unused:"].iter().all(|word| !sealed.contains(word)), "{sealed}");
    let later =
        load(&PLAIN, &[(PROCESS, ORDER, &sealed), (FUNCTIONS, "gross:", "other:"), (TYPES, "sku?", "unit")]);
    let process = later.catalog.newest("order").unwrap();
    assert_eq!(*process.text, sealed);
    for (member, fits) in [("sku", true), ("unit", true), ("colour", false)] {
        let line = Value::map([("net", Value::Int(1)), (member, Value::from("x"))]);
        let data = Value::map([("iban", Value::from("x")), ("line", line)]);
        assert_eq!(
            process.messages["order.seen"].data.as_ref().unwrap().fit(&data).is_ok(),
            fits,
            "{member}"
        );
    }
}

#[test]
fn a_process_reads_its_fields_by_another_name_in_cases_and_migrations() {
    let first = ORDER.replace("process: order", "process: order_us\nas: order");
    let cases = "process: order_us\ndata: {order.seen: {line: {net: 100}, iban: x}}\ncases: [{name: large, steps: [{when: order.seen, then: {state: large}}]}]";
    let plan = "process: order_us\nfrom: 1\nto: 2\nsame: [new, checking]\nfields: {total: order.total + 1}";
    let base = [
        (PROCESS, ORDER, &*first),
        ("processes/order.v2.yaml", "", &*first),
        ("processes/order.v2.yaml", "version: 1", "version: 2"),
        ("processes/order.test.yaml", "", cases),
        ("migrations/order_us.1-2.yaml", "", plan),
    ];
    let tested = suite::summarize(&load(&PLAIN, &base), &["order_us".to_owned()].into());
    assert!(tested.problems.is_empty(), "{:?}", tested.problems);
    for (edit, expected) in [
        ((PROCESS, "masked(order.iban)", "order.iban"), "`order.iban` is masked"),
        ((PROCESS, "has(order.total)", "has(order.totl)"), "totl"),
        ((PROCESS, "", "personal: {fields: [iban], of: order.byer}"), "there is no field `byer`"),
        ((PROCESS, "as: order", "as: data"), "`data` cannot name the fields"),
        ((PROCESS, "", "functions: {own: {takes: {line: line}, returns: number, is: line.nett}}"), "nett"),
        (("migrations/order_us.1-2.yaml", "order.total", "order.sum"), "has no field `sum`"),
    ] {
        let problems = read(&edit_files(&PLAIN, &[&base[..], &[edit]].concat()), "").problems.to_string();
        assert!(problems.contains(expected), "{edit:?}: {problems}");
    }
}

#[test]
fn an_edited_hook_is_replayed_and_needs_the_approvals_of_the_processes_that_call_it() {
    let edit = [(COMPANY, "us: {}", "us: {uses: {sales: {hooks: {limit: '6'}}}}")];
    let (breaks, reaches_main, text) = compare(&PACKAGED, &edit);
    assert!(!breaks && !reaches_main && text.starts_with("hook limit of sales"), "{text}");
    assert!(text.ends_with("has changed, also for running entities of order_us"), "{text}");
    let scope = find_scope(&load(&PACKAGED, &[]), &load(&PACKAGED, &edit));
    assert_eq!(
        format!("{:?} {:?}", scope.redefined, scope.owners),
        r#"{"order_us"} {"sales": {"process order_us"}}"#
    );
}

#[test]
fn moving_a_role_to_another_connector_is_breaking() {
    let erp = "owner: {team: it, escalate: desk}\nbase_url: 'http://127.0.0.1:9'\nauth: {scheme: none}\noperations: {ping: {method: GET, path: /}}";
    let [one, two] = ["one", "two"].map(|name| format!("connector: {name}\n{erp}"));
    let added = [
        (COMPANY, "uses: {sales: {}}\nroles: {books: one}"),
        (
            "packages/sales/roles/books.yaml",
            "role: books\noperations: {post: {input: {}, returns: {}, optional: true}}",
        ),
        ("connectors/one.yaml", &one),
        ("connectors/two.yaml", &two),
    ];
    let (breaks, _, text) = compare(&[&PACKAGED[1..], &added].concat(), &[(COMPANY, "one", "two")]);
    assert!(breaks && text.starts_with("role books: moves from one to two"), "{text}");
}

#[test]
fn renaming_a_company_is_breaking_and_adding_the_second_one_is_not() {
    let (breaks, _, text) = compare(&PACKAGED, &[(COMPANY, "de:", "fr:")]);
    assert!(breaks && text.contains("company_name of sales: was `de`, and is `fr`"), "{text}");
    let mut single = PACKAGED;
    single[0].1 = "uses:\n  sales: {}\n";
    let (breaks, _, text) = compare(&single, &[(COMPANY, "", "companies: {de: {main: true}, us: {}}\n")]);
    assert!(!breaks, "{text}");
}
