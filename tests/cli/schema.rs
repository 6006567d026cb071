//! `schema`: the generated schemas accept every shipped file and reject unknown keys.

use std::path::Path;

use serde_json::Value;
use syncline::integration::list_packages;
use syncline_actors::document::Reader;

use crate::support::program::{Copy, SMALL, syncline};

fn read(path: &Path) -> Value {
    let text = std::fs::read_to_string(path).unwrap();
    let node = Reader::default().read(&path.to_string_lossy(), &text).unwrap();
    serde_json::from_str(&node.to_json()).unwrap()
}

#[test]
fn editors_accept_the_files_of_every_example_and_mark_a_key_that_does_not_exist() {
    let copy = Copy::of(SMALL);
    let examples = std::fs::read_dir("config/examples").unwrap().map(|entry| entry.unwrap().path());
    let integrations: Vec<_> = examples.chain([super::SALES.into()]).collect();
    syncline(["schema", copy.path()]).run().assert_exit_code(0);
    for (kind, folder) in [("process", "processes"), ("source", "sources"), ("connector", "connectors")] {
        let schema = std::fs::read(copy.file(&format!(".schema/{kind}.json"))).unwrap();
        let schema: Value = serde_json::from_slice(&schema).unwrap();
        let schema = jsonschema::validator_for(&schema).unwrap();
        let mut count = 0;
        for entry in integrations.iter().filter_map(|one| std::fs::read_dir(one.join(folder)).ok()).flatten()
        {
            let path = entry.unwrap().path();
            if path.is_dir() || path.to_string_lossy().ends_with(".test.yaml") {
                continue;
            }
            let mut file = read(&path);
            let wrong: Vec<_> = schema
                .iter_errors(&file)
                .map(|error| format!("{}: {error}", error.instance_path()))
                .collect();
            assert!(wrong.is_empty(), "{}: {wrong:#?}", path.display());
            file["ownr"] = "sales".into();
            assert!(!schema.is_valid(&file), "{}", path.display());
            count += 1;
        }
        assert!(count > 5, "{folder} has {count} files");
    }
}

fn load_schema(copy: &Copy, kind: &str) -> jsonschema::Validator {
    let text = std::fs::read(copy.file(&format!(".schema/{kind}.json"))).unwrap();
    jsonschema::validator_for(&serde_json::from_slice(&text).unwrap()).unwrap()
}

fn parse(text: &str) -> Value {
    serde_json::from_str(&Reader::default().read("file", text).unwrap().to_json()).unwrap()
}

#[test]
fn editors_accept_the_files_of_every_package() {
    let copy = Copy::of(SMALL);
    syncline(["schema", copy.path()]).run().assert_exit_code(0);
    for (kind, folder, ending) in [
        ("package", "", "package.yaml"),
        ("functions", "functions/", ""),
        ("types", "types/", ""),
        ("connector-test", "connectors/", ".test.yaml"),
        ("connector", "connectors/", ""),
        ("process-test", "processes/", ".test.yaml"),
    ] {
        let (schema, mut count) = (load_schema(&copy, kind), 0);
        for (name, package) in list_packages() {
            for (path, text) in package.files.iter().filter(|(path, _)| {
                path.contains(folder)
                    && path.ends_with(ending)
                    && (!ending.is_empty() || !path.ends_with(".test.yaml"))
            }) {
                let mut file = parse(text);
                assert_eq!(
                    schema.validate(&file).map_err(|error| error.to_string()),
                    Ok(()),
                    "{name}/{path}"
                );
                file["ownr"] = "sales".into();
                assert!(!schema.is_valid(&file), "{name}/{path}");
                count += 1;
            }
        }
        assert!(count > 5, "{kind} has {count} files");
    }
}

#[test]
fn editors_know_the_settings_extra_fields_and_hooks_of_each_package() {
    let copy = Copy::of(SMALL);
    let own = "{package: mine, version: 1, kind: system, about: Mine., based_on: odoo16, settings: {depot: {about: Its depot., type: text, default: A}}}";
    std::fs::create_dir_all(copy.file("packages/mine")).unwrap();
    std::fs::write(copy.file("packages/mine/package.yaml"), own).unwrap();
    std::fs::write(copy.file("company.yaml"), "systems:\n").unwrap();
    syncline(["schema", copy.path()]).run().assert_exit_code(0);
    let schema = load_schema(&copy, "company");
    for (text, right, wrong) in [
        ("roles: {mail: none}", "roles", "rols"),
        (
            "systems: {stripe: null, odoo: {hooks: {invoice_values: {ref: order.id}}}}",
            "invoice_values",
            "hold_order",
        ),
        ("systems: {erp: {is: odoo16, settings: {company_id: 2}}}", "company_id", "company"),
        ("systems: {erp: {is: odoo}}", "odoo", "odo"),
        ("systems: {xero: {is: mine, settings: {depot: B, company_id: 2}}}", "is: mine, ", ""),
        ("uses: {order-to-cash: {settings: {remind_after: [14d]}}}", "[14d]", "14d"),
        ("uses: {order-to-cash: {extra: {line: {size: text}}, hooks: null}}", "line", "lines"),
        ("uses: {item-sync: null}", "item", "items"),
        ("companies: {us: {uses: {order-to-cash: {hooks: {hold_order: 'null'}}}}}", "hold_order", "hold"),
    ] {
        assert!(schema.is_valid(&parse(text)), "{text}");
        assert!(!schema.is_valid(&parse(&text.replace(right, wrong))), "{text}");
    }
}

#[test]
fn editors_mark_a_misspelt_word() {
    let copy = Copy::of(SMALL);
    syncline(["schema", copy.path()]).run().assert_exit_code(0);
    for (kind, file, pointer, right, wrong) in [
        ("process", "processes/request.yaml", "/effects/open_ticket/failure", "ignore", "ignor"),
        ("source", "sources/website.yaml", "/preset", "github", "githb"),
        ("connector", "connectors/desk.yaml", "/operations/create_ticket/idempotency", "natural", "naturel"),
    ] {
        let (schema, mut file) = (load_schema(&copy, kind), read(&copy.file(file)));
        for word in [right, wrong] {
            *file.pointer_mut(pointer).unwrap() = word.into();
            assert_eq!(schema.is_valid(&file), word == right, "{word}");
        }
    }
}
