use std::fmt::Write as _;

use syncline_model::document::Reader;

use super::{Package, PackageLock, compare_senders, expand, find_twin_senders};
use crate::{Files, Integration, read, suite};

const SALES: [(&str, &str); 5] = [
    (
        "package.yaml",
        r"package: sales
version: 3
kind: processes
about: Books sales.
per_company: true
extra: {sale: Your own fields.}
settings:
  greeting: {about: A word., type: text, default: Hello}
  waits: {about: Pauses., type: [duration], default: [1d]}
  limit: {about: An amount., type: money, default: 10 EUR}
hooks:
  label: {about: A text., takes: {sale: {number: text, extra?: sale_extra}}, returns: text, default: wrap(sale.number)}
",
    ),
    ("roles/books.yaml", "role: books\noperations:\n  book: {input: {text: text}, returns: {}}\n"),
    (
        "functions/rules.yaml",
        r#"functions:
  wrap: {takes: {text: text}, returns: text, is: "'wrap(' + text + ')'", examples: [{text: a, is: wrap(a)}]}
  check_settings: {returns: text, is: "greeting() == 'Bye' ? 'that is no greeting' : ''"}
"#,
    ),
    (
        "processes/sale.yaml",
        r##"process: sale
version: 1
title: Sale
owner: {team: sales, escalate: "#sales"}
class: {latency: minutes, failure_tolerance: 1h}
initial: new
fields: {number: text, text: text}
messages:
  sale.made: {is: event, starts: true, data: {number: text}}
effects:
  book: {call: books.book, with: {text: sale.text}, failure: exception}
states:
  new:
    on:
      sale.made:
        set: {number: data.number, text: "greeting() + ' ' + label({'number': sale.number}) + ' ' + 'sale/' + company_prefix()"}
        to: booking
  booking: {call: [book], on: {book.ok: {to: done}}}
  done: {end: completed}
"##,
    ),
    (
        "processes/sale.test.yaml",
        r#"process: sale
cases:
  - name: by default
    steps:
      - {when: sale.made, data: {number: "7"}, then: {fields: {text: Hello wrap(7) sale/}}}
"#,
    ),
];

const ERP: [(&str, &str); 4] = [
    ("package.yaml", "{package: erp, version: 1, kind: system, about: An ERP., fills: [books]}"),
    ("tables/erp.csv", "name,value\naccount,4000\n"),
    (
        "connectors/erp.yaml",
        r##"connector: erp
owner: {team: sales, escalate: "#sales"}
class: {latency: minutes, failure_tolerance: 1h}
base_url: {ref: "env:ERP_URL"}
auth: {scheme: none}
operations:
  book:
    method: PUT
    path: /sales
    idempotency: natural
    body: {text: "'sale/' + input.text", account: "lookup('erp', 'account', 'value')", since: "'1999-12-31T00:00:00Z'"}
    result: {}
"##,
    ),
    (
        "with/sales/sources/erp.yaml",
        r##"source: erp_sales
owner: {team: sales, escalate: "#sales"}
class: {latency: batch, failure_tolerance: 1d}
batch: {message: line, id: body.id}
messages:
  line:
    send:
      - {event: sale.made, to: {process: sale, key: "system_name() + '-' + body.id"}, map: {number: body.id}}
"##,
    ),
];

const ONE: &str = "since: 2027-01-31\nroles: {books: erp}\nsystems:\n  erp:\nuses:\n  sales:\n";

const TWO: &str = "since: 2027-01-31
companies:
  us: {roles: {books: far}, uses: {sales: {settings: {greeting: Hi}}}}
  de: {main: true, roles: {books: erp}}
systems:
  erp:
  far: {is: erp, since: 2027-03-01}
uses:
  sales:
";

fn build_folder(company: &str) -> Files {
    let (mut files, mut lock) = (Files::new(), PackageLock::default());
    for (name, texts) in [("sales", &SALES[..]), ("erp", &ERP[..])] {
        let own: Files = texts.iter().map(|(path, text)| ((*path).to_owned(), (*text).to_owned())).collect();
        files.extend(own.iter().map(|(path, text)| (format!(".packages/{name}/{path}"), text.clone())));
        lock.pin(&Package::read(name, own, &Reader::default()).unwrap());
    }
    files.extend([
        ("company.yaml".to_owned(), company.to_owned()),
        ("syncline.lock".to_owned(), lock.render()),
    ]);
    files.extend(expand(&files, "").samples);
    files
}

fn load(files: &Files) -> Integration {
    let outcome = read(files, "");
    assert!(outcome.problems.is_empty(), "{}", outcome.problems);
    outcome.integration.unwrap()
}

/// Checks the text that each process books for sale 7, and that the package's own case and example pass beside that.
fn check_texts(mut files: Files, texts: &[(&str, &str)]) {
    for (process, text) in texts {
        let case = SALES[4].1.replace("Hello wrap(7) sale/", &format!("{text:?}"));
        let case = case.replace("process: sale", &format!("process: {process}"));
        files.insert(format!("processes/{process}.test.yaml"), case);
    }
    let required = texts.iter().map(|(process, _)| (*process).to_owned()).collect();
    let summary = suite::summarize(&load(&files), &required);
    assert_eq!((summary.problems, summary.passed), (Vec::new(), texts.len() + 2));
}

/// Checks that each folder has one problem, which has the parts between ` … ` of the text.
fn check_refusals(cases: impl IntoIterator<Item = (Files, &'static str)>) {
    let mut wrong = String::new();
    for (files, expected) in cases {
        let outcome = read(&files, "");
        let (shown, is_refused) = (outcome.problems.to_string(), outcome.integration.is_none());
        if !is_refused
            || outcome.problems.len() != 1
            || !expected.split(" … ").all(|part| shown.contains(part))
        {
            let _ = writeln!(wrong, "expected: {expected}\n{shown}\n");
        }
    }
    assert!(wrong.is_empty(), "{wrong}");
}

#[test]
fn a_setting_stays_text_and_a_hook_calls_the_users_function_of_a_private_name() {
    let company = format!(
        "{ONE}    settings: {{greeting: \"Grüß ' + \\\" wrap(\", waits: [90d, 2h]}}\n    hooks: {{label: wrap(sale.number)}}\n"
    );
    let mut files = build_folder(&company);
    files.insert(
        "expressions/own.yaml".to_owned(),
        "expressions:\n  wrap(text): \"'<' + text + '>'\"\n".to_owned(),
    );
    check_texts(files, &[("sale", "Grüß ' + \" wrap( <7> sale/")]);
}

#[test]
fn each_company_has_its_own_processes_settings_and_tables() {
    let mut files =
        build_folder(&format!("{TWO}    hooks: {{label: \"lookup('words', sale.number, 'word')\"}}\n"));
    files.insert("tables/words.csv".to_owned(), "number,word\n7,sieben\n".to_owned());
    files.insert("tables/us/words.csv".to_owned(), "number,word\n7,seven\n".to_owned());
    check_texts(files, &[("sale", "Hello sieben sale/"), ("sale_us", "Hi seven sale_us/us-")]);
}

#[test]
fn a_second_instance_shares_no_address_table_or_receiver_with_the_first() {
    let integration = load(&build_folder(TWO));
    let connector = &integration.expanded["connectors/@far.erp.yaml"];
    for part in ["connector: far", "env:FAR_URL", "lookup('far'", "2027-03-01T", "'sale/' + input"] {
        assert!(connector.contains(part), "{part} in {connector}");
    }
    for (source, process, role, system) in
        [("erp_sales", "sale", "books", "erp"), ("far_sales", "sale_us", "books_us", "far")]
    {
        assert_eq!(&*integration.sources[source].messages["line"].send[0].process.value, process);
        assert!(integration.catalog.newest(process).unwrap().text.contains(&format!("{role}.book")));
        assert_eq!(&*integration.tables.definitions().roles[role].filler.as_ref().unwrap().value, system);
    }
}

#[test]
fn no_edit_of_company_yaml_changes_a_process_version() {
    let read_version =
        |company: &str| load(&build_folder(company)).catalog.newest("sale").unwrap().text.clone();
    let adapted = format!(
        "{TWO}    settings: {{greeting: Ho}}\n    extra: {{sale: {{cost_centre: text}}}}\n    hooks: {{label: \"'x'\"}}\n"
    );
    assert_eq!(read_version(ONE), read_version(&adapted));
}

#[test]
fn a_checkout_with_other_line_ends_and_an_ejected_copy_expand_alike() {
    let files = build_folder(ONE);
    let saved = files.iter().map(|(path, text)| match path.strip_suffix(".csv") {
        Some(_) => (path.clone(), text.clone()),
        None => {
            (path.replace(".packages/erp", "packages/erp"), format!("\u{feff}{}", text.replace('\n', "\r\n")))
        }
    });
    assert_eq!(load(&saved.collect()).expanded, load(&files).expanded);
}

#[test]
fn a_wrong_setting_hook_or_extra_field_gets_its_place_and_the_fix() {
    let cases = [
        (
            "settings: {greting: Ho}",
            "company.yaml:7:16 … has no setting `greting` … did you mean `greeting`?",
        ),
        ("settings: {waits: 14d}", "company.yaml:7:23  uses.sales.settings.waits: expected a list"),
        ("settings: {waits: [14]}", "company.yaml:7:24  uses.sales.settings.waits[0]"),
        ("settings: {limit: 10}", "company.yaml:7:23 … with its currency"),
        ("hook: {label: x}", "company.yaml:7:5 … did you mean `hooks`?"),
        ("hooks: {lable: x}", "company.yaml:7:13 … did you mean `label`?"),
        ("hooks: {label: }", "company.yaml:7:13 … the hook is empty"),
        ("hooks: {label: sale.numbr}", "company.yaml:7:20  uses.sales.hooks.label … did you mean `number`?"),
        ("hooks: {label: \"1 > 2\"}", "company.yaml:7:20  uses.sales.hooks.label … text"),
        ("hooks: {label: wrap(sale.number)}", "company.yaml:7:20 … wrap"),
        (
            "hooks: {label: \"default(sale.extra.center, '')\"}\n    extra: {sale: {centre: text}}",
            "company.yaml:7:20 … `centre`",
        ),
        ("extra: {sales: {centre: text}}", "company.yaml:7:13 … did you mean `sale`?"),
        ("extra: {sale: {centre: txt}}", "company.yaml:7:28 … `text`"),
        ("systems: [epr]", "company.yaml:7:15 … erp"),
    ];
    check_refusals(cases.map(|(line, expected)| (build_folder(&format!("{ONE}    {line}\n")), expected)));
}

#[test]
fn nothing_is_guessed_about_companies_and_systems() {
    let cases = [
        ("main: true, ", "", "company.yaml:3:3 … exactly one company"),
        ("books: far", "books: erp", "company.yaml:3:23 … belongs to company `de` … --as erp_us"),
        ("is: erp,", "is: erp, company: usa,", "company.yaml:7:27 … did you mean `us`?"),
        ("  erp:\n", "  erp:\n  third: {is: erp}\n", "company.yaml:7:3 … does not say of which company"),
        ("is: erp, ", "", "company.yaml:7:3 … has no package `far` … `is: PACKAGE`"),
        ("  far:", "  Far-1:", "company.yaml:7:3 … cannot be a name"),
        ("main: true", "main: true, zone: Berlin", "company.yaml:4:26 … Europe/Berlin"),
        ("2027-01-31", "31.01.2027", "company.yaml:1:8 … a day"),
        ("since: 2027-01-31\n", "", "`since` is missing"),
        ("companies:", "currency: EUR\ncompanies:", "company.yaml:2:11 … each company has its own"),
        ("companies:", "connectors: {fat: {timeout: 5s}}\ncompanies:", "company.yaml:2:14 … `far`"),
        ("companies:", "connectors: {far: {timeout: soon}}\ncompanies:", "company.yaml:2:29"),
    ];
    check_refusals(cases.map(|(old, new, expected)| (build_folder(&TWO.replace(old, new)), expected)));
}

#[test]
fn a_wrong_lock_file_or_a_missing_part_gets_its_place_and_the_fix() {
    let edits = [
        ("syncline.lock", "version: 3", "version: 4", "syncline.lock:4:3 … write `version: 3`"),
        ("syncline.lock", "version: 3", "version: three", "syncline.lock:4:20 … restore syncline.lock"),
        ("syncline.lock", "  sales", "# sales", "company.yaml:6:3 … does not pin package `sales`"),
        (
            ".packages/erp/connectors/erp.yaml",
            "PUT",
            "POST",
            "syncline.lock:3:3 … move the folder to packages/erp",
        ),
    ];
    check_refusals(edits.map(|(path, old, new, expected)| {
        let mut files = build_folder(ONE);
        files.insert(path.to_owned(), files[path].replace(old, new));
        (files, expected)
    }));
    let losses = [
        (".packages/erp/", "syncline.lock:3:3 … .packages/erp is missing"),
        ("tables/", "company.yaml:4:3 … needs tables/erp.csv"),
        ("company.yaml", "company.yaml:1:1 … is missing"),
    ];
    check_refusals(losses.map(|(lost, expected)| {
        (build_folder(ONE).into_iter().filter(|(path, _)| !path.starts_with(lost)).collect(), expected)
    }));
}

#[test]
fn a_broken_case_of_a_package_fails_the_tests() {
    let own = build_folder(ONE)
        .into_iter()
        .map(|(path, text)| (path.replace(".packages", "packages"), text.replace("then:", "than:")));
    let summary = suite::summarize(&load(&own.collect()), &[].into());
    assert!(summary.problems[0].contains("packages/sales/processes/sale.test.yaml:5"), "{summary:?}");
}

#[test]
fn a_system_that_has_booked_keeps_its_name_its_company_and_its_start() {
    let change = |old: &str, new: &str, has_entities: bool| {
        let [old, new] = [old, new].map(|company| expand(&build_folder(company), "").senders);
        let notes = compare_senders(&old, &[].into(), |_| false, "2027-01-31").unwrap();
        compare_senders(&new, &notes, |_| has_entities, "2027-06-01T09:00:00Z").map(|changes| changes.len())
    };
    assert_eq!(change(TWO, TWO, true), Ok(0));
    assert_eq!(change(ONE, TWO, true), Ok(1), "the first company only gets a name");
    let other_main = TWO.replace("main: true, ", "").replace("us: {", "us: {main: true, ");
    assert!(change(TWO, &other_main, true).unwrap_err().contains("`erp` has booked for the main company"));
    assert_eq!(change(TWO, &other_main, false), Ok(2));
    let moved = change(TWO, &TWO.replace("us: {", "us: {region: us, "), true).unwrap_err();
    assert!(moved.contains("the same again for company `us` in region `us`"), "{moved}");
    let renamed = TWO.replace("far", "west");
    assert!(change(TWO, &renamed, true).unwrap_err().contains("`west` takes the place of `far`"));
    assert!(change(TWO, &renamed.replace("03-01", "06-01"), true).is_err(), "it may have booked today");
    assert!(change(TWO, &renamed.replace("03-01", "06-01T10:30:00+02:00"), true).is_err());
    assert_eq!(change(TWO, &renamed.replace("03-01", "06-01T11:30:00+02:00"), true), Ok(2));
    assert!(change(TWO, &TWO.replace("03-01", "03-02"), true).unwrap_err().contains("a later `since`"));
}

#[test]
fn an_earlier_start_can_be_undone_only_for_an_hour() {
    let [first, earlier] =
        [TWO, &TWO.replace("03-01", "02-01")].map(|company| expand(&build_folder(company), "").senders);
    let mut notes = compare_senders(&first, &[].into(), |_| false, "2027-01-31T00:00:00Z").unwrap();
    notes.extend(compare_senders(&earlier, &notes, |_| true, "2027-06-01T09:00:00Z").unwrap());
    let undone = compare_senders(&first, &notes, |_| true, "2027-06-01T09:59:00Z").unwrap();
    assert_eq!(undone, [("sender-earlier/far".to_owned(), String::new())].into());
    let refusal = compare_senders(&first, &notes, |_| true, "2027-06-01T10:01:00Z").unwrap_err();
    assert!(refusal.contains("`far` has booked since 2027-02-01"), "{refusal}");
    notes.extend(compare_senders(&earlier, &notes, |_| true, "2027-06-02T09:00:00Z").unwrap());
    assert!(compare_senders(&first, &notes, |_| true, "2027-06-02T09:01:00Z").is_err());
}

#[test]
fn two_systems_with_one_account_are_found() {
    let find = |company: &str, far: &'static str| {
        let lookup =
            |name: &str| Some(if name == "env:FAR_URL" { far } else { "http://127.0.0.1:1" }.to_owned());
        find_twin_senders(&load(&build_folder(company)), &lookup).unwrap_or_default()
    };
    assert_eq!(find(TWO, "http://127.0.0.1:2"), "");
    assert!(
        find(TWO, "http://127.0.0.1:1/").starts_with("the systems `erp` and `far` have the same address,")
    );
    // As at a vendor's common address, only the variables tell them apart.
    let common = format!(
        "{TWO}connectors:\n  erp: {{base_url: https://erp.example}}\n  far: {{base_url: https://erp.example}}\n"
    );
    assert_eq!(find(&common, "another"), "");
    assert!(find(&common, "http://127.0.0.1:1").contains("the same address and credentials"));
}

#[test]
fn a_row_that_the_package_never_reads_is_named_with_its_line() {
    for (row, fix) in [
        ("account_USD", ""),
        ("account_usd", "`account_USD`?"),
        ("Acount", "`account`?"),
        ("colour", "one of: account"),
    ] {
        let mut files = build_folder(ONE);
        files.insert("tables/erp.csv".to_owned(), format!("Value;Name\r\n4000;account\r\n4001;{row}\r\n"));
        files.insert("types/own.yaml".to_owned(), "tables:\n  erp: {name: text, value: code}\n".to_owned());
        let shown = read(&files, "").problems.to_string();
        assert!(
            shown.contains(fix) && shown.contains("tables/erp.csv:3:") != fix.is_empty(),
            "{row}: {shown}"
        );
    }
}

#[test]
fn the_cases_of_each_system_run_while_it_fills_its_roles() {
    let mut files = build_folder(&TWO.replace("is: erp, ", ""));
    files.extend(ERP.map(|(path, text)| {
        (format!("packages/far/{path}").replace("erp", "far"), text.replace("erp", "far"))
    }));
    let rounds = super::expand_defaults(&files, "", &expand(&files, "").packages, false);
    let roles: Vec<_> = rounds.iter().map(|round| round.files["company.yaml"].as_str()).collect();
    assert_eq!(roles, ["roles:\n  books: erp\n", "roles:\n  books: far\n"]);
}

#[test]
fn a_package_refuses_settings_that_cannot_work_in_any_company() {
    let one = format!("{ONE}    settings: {{greeting: Bye}}\n");
    let expected = "company.yaml … that is no greeting";
    check_refusals([one, TWO.replace("Hi", "Bye")].map(|company| (build_folder(&company), expected)));
}

#[test]
fn each_source_of_a_company_builds_its_keys_in_that_region() {
    let integration = load(&build_folder(&TWO.replace("us: {", "us: {region: us, ")));
    let locate = |name: &str| {
        let source = &integration.sources[name];
        let subject = source.messages["line"].send[0].subject(name, "7").unwrap();
        format!("{subject} {}", source.locate_poll().unwrap())
    };
    assert_eq!(locate("far_sales"), "sale_us/@us:7 poll/@us:far_sales");
    assert_eq!(locate("erp_sales"), "sale/7 poll/erp_sales");
}

#[test]
fn what_would_leave_a_region_undeclared_is_refused() {
    let central = format!("region: eu\n{}", ONE.replace("  erp:", "  erp: {central: true}"));
    let mut both = build_folder(&TWO.replace("us: {", "us: {region: us, "));
    let source = ERP[3].1.replace("erp_sales", "own").replace("system_name()", "'own'");
    let second = source.lines().last().unwrap().replace("process: sale", "process: sale_us");
    both.insert("sources/own.yaml".to_owned(), format!("{source}{second}\n"));
    check_refusals([
        (build_folder(&central), "role `books` does not say what a central system must get"),
        (
            build_folder(&central.replace("region: eu\n", "")),
            "`erp` is central, and its company has no region",
        ),
        (build_folder(&ONE.replace("  erp:", "  erp: {may_leave: [text]}")), "add `central: true`"),
        (both, "`sale_us` is kept in region `us` and `sale` is not"),
    ]);
}

#[test]
fn a_day_begins_with_the_earlier_of_the_companys_midnight_and_that_of_utc() {
    for (zone, since) in
        [("Europe/Berlin", "2027-01-30T23:00:00Z"), ("America/New_York", "2027-01-31T00:00:00Z")]
    {
        let files = expand(&build_folder(&format!("zone: {zone}\n{ONE}")), "").files;
        assert!(files.values().any(|text| text.contains(since)), "{zone}: {files:?}");
    }
}
