//! Typed functions across files: calls from processes and connectors, examples, and misspellings in the shipped packages.

use std::path::Path;

use syncline_expr::function::check_function;
use syncline_integration::{Files, packages, read, suite};
use syncline_model::definitions::{FunctionBody, SharedDefinitions, TypedFunction};
use syncline_model::document::table::{Table, Tables};
use syncline_model::document::{Item, Reader, Severity, Spanned, YamlNode, parse};

use crate::roles::change;

const FUNCTIONS: &str = "functions:
  day_of: {takes: {sale: sale}, returns: date, is: sale.day}
  split:
    takes: {sale: sale, note?: text}
    returns: {first: money, rest: money, note?: text}
    let: {first: half(sale.total)}
    is: {first: first, rest: sale.total - first, note?: note}
    examples:
      - {sale: {total: 10.05 EUR}, is: {first: 5.03 EUR, rest: 5.02 EUR}}
  due:
    takes: {sent: time, waits: [duration]}
    returns: time
    is: sent + waits[0]
    examples:
      - {sent: 2026-12-01, waits: [7d], is: 2026-12-08}
";

#[test]
fn arguments_are_checked_wherever_their_types_are_known() {
    let (process, books) = ("processes/deal.yaml", "connectors/erp/books.yaml");
    for (file, from, right, wrong, expected) in [
        (process, "deal.sale.total", "day_of(deal.sale)", "day_of(deal)", "`sale.day`: it is required"),
        (
            process,
            "deal.sale.total",
            "split(deal.sale, null).rest",
            "split(deal.sale, null).rst",
            "did you mean `rest`?",
        ),
        (
            process,
            "data.total",
            "split(data, null).rest",
            "split(data.day, null).rest",
            "`sale`: it must be a map",
        ),
        (
            process,
            "result.total",
            "split(deal.sale, result.id).rest",
            "split(deal.sale, result.total).rest",
            "`note`: it must be text",
        ),
        (books, "input.sale.day", "day_of(input.sale)", "day_of(input)", "`sale.day`: it is required"),
    ] {
        let load = |to| {
            let mut files = change(file, from, to);
            files.insert("functions/sale.yaml".to_owned(), FUNCTIONS.to_owned());
            read(&files, "").problems
        };
        assert_eq!(load(right).to_string(), "");
        let (problems, text) = (load(wrong), load(wrong).to_string());
        assert!(problems.is_fatal() && text.starts_with(file) && text.contains(expected), "{wrong}: {text}");
    }
}

#[test]
fn a_misspelling_in_a_named_expression_is_a_warning() {
    let loaded =
        read(&change("expressions/sale.yaml", "amount / 2", "amount / default(amount.amont, 2)"), "");
    let problems = loaded.problems.to_string();
    assert!(
        problems.contains("in half(): `amount` has no member `amont`\n    fix: did you mean `amount`?"),
        "{problems}"
    );
    assert!(loaded.integration.is_some());
}

#[test]
fn an_example_fails_with_the_difference() {
    let run = |from, to| {
        let files = change("functions/sale.yaml", "", &FUNCTIONS.replace(from, to));
        let loaded = read(&files, "");
        assert_eq!(loaded.problems.to_string(), "");
        let results = suite::run_files(&files, &loaded.integration.unwrap()).remove(0).results;
        assert_eq!(results.len(), 2);
        let failures = results.into_iter().filter_map(|result| result.failure);
        failures
            .map(|failure| format!("{} {}", failure.place, failure.differences.join(" ")))
            .collect::<Vec<_>>()
    };
    assert_eq!(run("\n", "\r\n"), [""; 0]);
    assert_eq!(
        run("5.02", "5.03"),
        ["functions/sale.yaml:9:9 - is.rest.amount: 5.03 + is.rest.amount: 5.02"]
    );
    assert_eq!(
        run("EUR}, is", "EUR}, note: 7, is"),
        ["functions/sale.yaml:9:9 - is.note: null + is.note: \"7\""]
    );
    assert!(run("{total: 10.05 EUR}", "{}")[0].contains("there is no `total`"));
}

#[test]
fn another_programs_file_is_only_a_warning() {
    for (file, text) in [
        (
            "functions/serverless.yaml",
            "service: shop\nfunctions:\n  hello: {handler: a.b, role: !Ref Role}\n",
        ),
        ("functions/list.yaml", "- &one a\n"),
        ("types/schema.yaml", "database: shop\ntables: [orders]\n"),
    ] {
        let loaded = read(&change(file, "", text), "");
        assert!(
            loaded.problems.to_string().contains("is not read") && loaded.integration.is_some(),
            "{}",
            loaded.problems
        );
    }
}

fn add_folder(folder: &Path, name: &str, files: &mut Files) {
    for entry in folder.read_dir().unwrap().map(Result::unwrap) {
        let name = format!("{name}/{}", entry.file_name().display());
        if entry.path().is_dir() {
            add_folder(&entry.path(), &name, files);
        } else {
            files.insert(name, std::fs::read_to_string(entry.path()).unwrap());
        }
    }
}

/// Returns the definitions of the shipped packages, without loading their processes and connectors.
fn read_shipped() -> Tables {
    let company = "since: 2026-12-01\nroles: {receivables: odoo, sales_orders: odoo}\nsystems: {shopify: {}, odoo: {}}\n\
                   uses: {order-to-cash: {}, customer-sync: {}, item-sync: {}}\n";
    let mut files = Files::from([("company.yaml".to_owned(), company.to_owned())]);
    for name in
        ["commerce", "texts", "order-to-cash", "sync", "customer-sync", "item-sync", "shopify", "odoo"]
    {
        let name = format!("packages/{name}");
        add_folder(
            &Path::new(env!("CARGO_MANIFEST_DIR")).join("../../config").join(&name),
            &name,
            &mut files,
        );
    }
    let packages::Expansion { files, samples, .. } = packages::expand(&files, "");
    let (reader, mut all) = (Reader::default(), SharedDefinitions::default());
    let parse_all = |folder| -> Vec<YamlNode> {
        files
            .iter()
            .filter(|(file, _)| file.starts_with(folder))
            .map(|(file, text)| parse(file, text).unwrap())
            .collect()
    };
    for node in parse_all("connectors/").iter().filter(|node| node.get("connector").is_some()) {
        all.add_objects(&Item::root(node, &reader).list_entries_of("objects"));
    }
    all.read_types(&parse_all("types/").iter().map(|node| Item::root(node, &reader)).collect::<Vec<_>>());
    for node in parse_all("expressions/") {
        all.read_expressions(&Item::root(&node, &reader));
    }
    for node in parse_all("functions/") {
        all.read_functions(&Item::root(&node, &reader));
    }
    assert_eq!(reader.problems().to_string(), "");
    let tables = samples.iter().map(|(file, text)| {
        Table::parse(file.trim_start_matches("tables/").trim_end_matches(".csv"), file, text, &reader)
            .unwrap()
    });
    tables.collect::<Tables>().with_definitions(all)
}

/// Returns the expressions of a function's steps and result.
fn list_texts(function: &mut TypedFunction) -> Vec<&mut String> {
    fn list_within(body: &mut Spanned<FunctionBody>) -> Vec<&mut String> {
        match &mut body.value {
            FunctionBody::Expression(text) => vec![text],
            FunctionBody::Map(entries) => {
                entries.iter_mut().flat_map(|(_, _, part)| list_within(part)).collect()
            }
            _ => Vec::new(),
        }
    }
    function
        .steps
        .iter_mut()
        .map(|(_, step)| step)
        .chain([&mut function.body])
        .flat_map(list_within)
        .collect()
}

/// Returns the position and name of each member that an expression reads.
fn list_members(text: &str) -> Vec<(usize, String)> {
    let find = |(at, _): (usize, &str)| {
        let rest = &text[at + 1..];
        let name = rest.split(|c: char| !c.is_ascii_alphanumeric() && c != '_').next()?;
        let is_quoted = text[..at].matches('\'').count() % 2 == 1;
        let is_member = name.starts_with(char::is_alphabetic) && !rest[name.len()..].starts_with('(');
        (is_member && !is_quoted).then(|| (at + 1, name.to_owned()))
    };
    text.match_indices('.').filter_map(find).collect()
}

fn list_errors(name: &str, function: &TypedFunction, tables: &Tables) -> String {
    let reader = Reader::with_tables(tables.clone());
    check_function(name, function, &reader);
    let errors = reader.into_problems().into_iter().filter(|problem| problem.severity == Severity::Error);
    errors.map(|problem| problem.to_string()).collect()
}

#[test]
fn misspellings_in_the_shipped_functions_are_all_found() {
    let tables = read_shipped();
    let functions = &tables.definitions().functions;

    let mut country = TypedFunction::clone(&functions["tax_country"]);
    assert_eq!(list_errors("tax_country", &country, &tables), "");
    for text in list_texts(&mut country) {
        *text = text.replace("ship_to", "shipto");
    }
    assert!(list_errors("tax_country", &country, &tables).ends_with("did you mean `ship_to`?"));

    let mut reads = Vec::new();
    for (name, function) in functions {
        // Nothing is known here about the members of these types. A system's objects have a pass of their own in `lint`.
        let takes = function.written.value.get("takes").map_or_default(YamlNode::to_json);
        let objects = tables.definitions().received.objects.keys().map(String::as_str);
        if objects.chain(["any", "map", "list"]).any(|word| takes.contains(&format!("\"{word}\""))) {
            continue;
        }
        for (index, text) in list_texts(&mut TypedFunction::clone(function)).into_iter().enumerate() {
            reads.extend(list_members(text).into_iter().map(|(at, member)| (name, index, at, member)));
        }
    }
    assert!(reads.len() >= 40, "{} members are read", reads.len());
    let mut missed = Vec::new();
    for (turn, (name, index, at, member)) in reads.into_iter().enumerate() {
        let (mut function, mut wrong) = (TypedFunction::clone(&functions[name]), member.clone());
        wrong.insert(turn % member.len(), 'q');
        list_texts(&mut function)[index].replace_range(at..at + member.len(), &wrong);
        if !list_errors(name, &function, &tables).contains(&format!("`{wrong}`")) {
            missed.push(format!("{name}: {wrong}"));
        }
    }
    assert_eq!(missed, [""; 0]);
}
