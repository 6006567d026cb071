//! `init --template`, and `connectors add` in its integrations.

use serde_json::{Value, json};

use super::folder::Target;
use crate::support::program::syncline;

/// Returns the values of `member` in the rows of a command's JSON for which `is_chosen` holds.
fn list_names(words: &[&str], member: &str, is_chosen: impl Fn(&Value) -> bool) -> Vec<String> {
    let rows = syncline(words.iter().chain(&["--json"])).run().assert_exit_code(0).json();
    let rows = rows.as_array().unwrap().iter().filter(|row| is_chosen(row));
    rows.map(|row| row[member].as_str().unwrap().to_owned()).collect()
}

const MIXES: [&str; 5] = [
    "shopify,odoo,stripe",
    "vendure,tryton",
    "hubspot,xero,stripe",
    "woocommerce,quickbooks",
    "salesforce,netsuite,stripe,avalara",
];

#[test]
fn the_usual_mixes_pass_lint_and_their_tests() {
    for mix in MIXES {
        let target = Target::new();
        assert_eq!(target.init_mix(mix)["notes"], json!([]), "{mix}");
        target.assert_valid();
    }
}

#[test]
fn the_real_systems_have_no_name_twice_beside_a_sync() {
    for mix in ["vendure,tryton", "shopify,odoo,stripe"] {
        let target = Target::new();
        target.init_mix(mix);
        target.change("add customer-sync", 0);
        target.run(&["lint"]).assert_exit_code(0);
    }
}

#[test]
#[ignore = "full: long"]
fn every_system_passes_with_a_simple_erp_or_is_one() {
    let systems = list_names(&["connectors", "add"], "system", |row| row["order_to_cash"] == true);
    assert!(systems.len() >= 12, "{systems:?}");
    for system in systems {
        let target = Target::new();
        if target.run(&["init", "--template", "order-to-cash", "--use", &system]).code != 0 {
            target.init_mix(&format!("{system},xero"));
        }
        target.assert_valid();
    }
}

#[test]
#[ignore = "full: long"]
fn every_other_template_passes_lint_and_its_tests() {
    let templates = list_names(&["init", "--template"], "template", |row| {
        !row["about"].as_str().unwrap().contains("--use")
    });
    assert_eq!(templates, ["sandbox", "tutorial"]);
    for template in templates {
        let target = Target::new();
        let said = target.run(&["init", "--template", &template]).assert_exit_code(0).out;
        assert!(said.contains("syncline sandbox"), "{template}: {said}");
        target.assert_valid();
    }
}

/// Checks each sync with all of its systems but `left_out`, since `odoo` and `odoo16` have the same connector.
fn check_syncs_without(left_out: &str) {
    for template in ["customer-sync", "item-sync"] {
        let is_usable = |row: &Value| row["sync"].as_array().unwrap().contains(&json!(template));
        let mut systems = list_names(&["connectors", "add"], "system", is_usable);
        assert!(systems.len() >= 10, "{systems:?}");
        systems.retain(|name| name != left_out);
        let target = Target::new();
        target.run(&["init", "--template", template, "--use", &systems.join(",")]).assert_exit_code(0);
        target.assert_valid();
    }
}

#[test]
fn all_systems_of_a_sync_pass_lint_and_the_tests_together() {
    check_syncs_without("odoo16");
}

#[test]
#[ignore = "full: long"]
fn all_systems_of_a_sync_pass_with_the_older_odoo_too() {
    check_syncs_without("odoo");
}

#[test]
fn a_sync_names_its_next_commands_and_takes_a_further_system() {
    let target = Target::new();
    let words = ["init", "--template", "customer-sync", "--use", "odoo,hubspot"];
    let said = target.run(&words).assert_exit_code(0).out;
    for part in ["HUBSPOT_TOKEN", "connectors check hubspot", "syncline sync plan customer"] {
        assert!(said.contains(part), "{part}: {said}");
    }
    assert!(!target.read_expanded("sources/").contains("1999-12-31"));
    assert!(!target.read_expanded("connectors/").contains("ensure_customer"));

    target.run(&["connectors", "add", "shopify", "--config-dir"]).assert_exit_code(0);
    assert!(target.read_expanded("connectors/@shopify").contains("read_customer"));
    target.assert_valid();
}

#[test]
fn the_user_owns_under_100_lines_beside_the_tables() {
    let target = Target::new();
    target.init_mix("shopify,odoo,stripe");
    let mut own = target.read_all();
    own.retain(|name, _| {
        ![".packages/", ".schema/", "syncline.lock", "tables/"].iter().any(|start| name.starts_with(start))
    });
    assert_eq!(own.keys().collect::<Vec<_>>(), [".env.example", ".gitignore", "company.yaml"]);
    let lines: Vec<&str> = own.values().flat_map(|text| text.lines()).collect();
    assert!(lines.len() < 100 && lines.iter().all(|line| line.chars().count() <= 80), "{lines:#?}");
    assert!(own[".env.example"].contains("\n# the name of the database\nODOO_DATABASE=\n"), "{lines:#?}");
    assert_eq!(own[".gitignore"], ".env\n");

    // The examples in the comments work.
    for key in ["zone:", "settings:", "hooks:", "connectors:"] {
        target.replace("company.yaml", &format!("# {key}"), key);
    }
    target.run(&["lint", "--deny-warnings"]).assert_exit_code(0);
}

#[test]
fn a_mix_names_its_roles_settings_and_next_commands() {
    let target = Target::new();
    let words = ["init", "--template", "order-to-cash", "--use", "Xero,", "STRIPE, hubspot,xero"];
    let said = target.run(&words).assert_exit_code(0).out;
    for part in ["XERO_CLIENT_SECRET", "of a custom connection", "tables/xero.csv", "connectors check xero"] {
        assert!(said.contains(part), "{part}: {said}");
    }
    let place = target.path.to_str().unwrap();
    assert!(said.lines().all(|line| line.contains(place) || line.chars().count() <= 80), "{said}");
    let company = target.read("company.yaml");
    for line in ["\n  receivables: xero\n", "\n  payments: stripe\n", "\n  warehouse: none\n"] {
        assert!(company.contains(line), "{line}: {company}");
    }
    assert!(!target.read_expanded("connectors/@xero").contains("subscribes:"));
    assert!(!target.read_expanded("sources/@hubspot").contains("1999-12-31"));
    assert!(target.path.join(".schema/process.json").exists());
}

#[test]
fn a_mix_without_a_source_of_orders_says_so() {
    let report = Target::new().init_mix("xero");
    assert!(report["notes"][0].as_str().unwrap().contains("None of these systems sends orders"), "{report}");
}

#[test]
fn a_wrong_choice_is_refused_with_a_fix_and_writes_nothing() {
    for (words, problem, fix) in [
        ("--template order-to-cash --use shopfy,odoo", "no system `shopfy`", "did you mean `shopify`?"),
        ("--template order-to-cash --use jira,odoo", "`jira` has no part", "connectors add jira"),
        ("--template order-to-cash --use shopify", "needs an ERP", "tryton"),
        ("--template order-to-cash", "needs an ERP", "--use"),
        ("--template order-to-cash --use xero,odoo", "both have the role `receivables`", "leave one"),
        ("--template order-to-cash --use odoo,odoo16", "`odoo` and `odoo16` both have", "leave one"),
        ("--template order-to-cash --use odoo stripe", "would be the directory", "commas"),
        ("--template customer-sync", "needs two or more", "hubspot"),
        ("--template customer-sync --use odoo,hubspt", "no system `hubspt`", "did you mean `hubspot`?"),
        ("--template item-sync --use odoo,mollie", "`item-sync` has no system `mollie`", "shopify"),
        ("--template customer-sync --use odoo,odoo16", "`odoo` and `odoo16` both have", "leave one"),
        ("--template suplier", "no template `suplier`", "did you mean `supplier`?"),
        ("--template nonsense", "no template `nonsense`", "order-to-cash"),
        ("--template tutorial --use odoo", "no systems to choose", "leave out --use"),
        ("--use odoo", "--use needs a template", "--template order-to-cash"),
    ] {
        let target = Target::new();
        let line: Vec<&str> = std::iter::once("init").chain(words.split(' ')).collect();
        let said = target.run(&line).assert_exit_code(2).err;
        assert!(said.contains(problem) && said.contains(fix), "{words}: {said}");
        assert!(!target.path.exists(), "{words}");
    }
}

#[test]
fn a_system_is_added_to_an_integration_with_roles_only() {
    let target = Target::new();
    let said = target.run(&["connectors", "add", "tryton", "--config-dir"]).assert_exit_code(2).err;
    assert!(said.contains("init --template order-to-cash --use tryton"), "{said}");

    let target = Target::with_copies("order-to-cash", "tryton");
    let said = target.run(&["connectors", "add", "xero", "--config-dir"]).assert_exit_code(0).err;
    assert!(said.contains("write `receivables: xero` in"), "{said}");
    assert!(!target.path.join("sources/customers.yaml").exists());
    let company = target.read("company.yaml").replace("receivables: tryton", "receivables: xero");
    std::fs::write(target.path.join("company.yaml"), company.replace(": tryton", ": none")).unwrap();
    let said = target.run(&["lint"]).assert_exit_code(0).out;
    assert_eq!(said.matches("warning: ").count(), said.matches("is made from `now`").count(), "{said}");
}

#[test]
fn the_list_of_systems_has_each_ones_level_of_proof() {
    let list = syncline(["connectors", "add"]).run().assert_exit_code(0).out;
    assert!(list.contains("proof") && list.contains("run against the real system"), "{list}");
    let described = list_names(&["connectors", "add"], "system", |row| row["proof"] == "description");
    assert!(described.iter().any(|name| name == "adyen") && !described.iter().any(|name| name == "bamboohr"));
}

#[test]
fn the_integration_of_the_demo_has_all_its_packages() {
    let target = Target::new();
    target.run(&["init", "--template", "sandbox"]).assert_exit_code(0);
    target.run(&["lint", "--deny-warnings"]).assert_exit_code(0);
}
