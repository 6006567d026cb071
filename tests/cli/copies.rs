//! `syncline update` turns a folder with copied files into one with packages. `tests/releases` does so with running orders.

use serde_json::json;

use super::folder::{COPIED_ON, Target};

#[test]
fn a_folder_keeps_its_tables_days_roles_settings_and_own_files() {
    let target = Target::with_copies("order-to-cash", "odoo16");
    assert!(target.preview("add shopify", 2).contains("run `syncline update` first"));
    target.change("connectors add shopify jira", 0);
    let start = target.read_yaml("sources/shopify_poll.yaml")["poll"]["start"].clone();
    target.replace("sources/camt.yaml", "intake: 256 MiB\n", "");
    target.replace("sources/erp.yaml", "every: 5m", "every: 1m");
    target.replace("connectors/odoo.yaml", "\nstrict:", "\nallow_private: true\nstrict:");
    target.replace("rights/money.yaml", "\n", "\n# Agreed with finance.\n");
    target.replace("company.yaml", "sales_orders: odoo", "sales_orders: none # later");
    target.write("expressions/own.yaml", "expressions:\n  own(x): to_key(cell_id(x))\n");
    for (name, text) in target.read_all() {
        target.write(&name, &text.replace('\n', "\r\n"));
    }
    let (before, report) = (target.read_all(), target.change("update --yes --json", 0).json());

    let edited = [
        ("connectors/odoo.yaml", "carried"),
        ("rights/money.yaml", "harmless"),
        ("sources/erp.yaml", "carried"),
    ];
    let edits = report["edits"].as_array().unwrap().iter().map(|edit| json!([edit["file"], edit["kind"]]));
    assert_eq!(json!(edits.collect::<Vec<_>>()), json!(edited));
    assert!(edited.iter().all(|(name, _)| target.read(&format!("set-aside/{name}")) == before[*name]));
    let company = target.read_yaml("company.yaml");
    assert_eq!(company["since"], COPIED_ON);
    assert_eq!(
        company["systems"],
        json!({"odoo": {"is": "odoo16"}, "shopify": {"since": &start.as_str().unwrap()[..10]}})
    );
    assert_eq!(company["connectors"], json!({"odoo": {"allow_private": true}}));
    assert_eq!(company["sources"], json!({"erp": {"poll": {"every": "1m"}}}));
    assert!(target.read("company.yaml").contains("  receivables: odoo\r\n  sales_orders: none # later\r\n"));
    for (name, text) in before.iter().filter(|(name, _)| *name != "company.yaml") {
        let is_own =
            name.starts_with("tables/") || name.ends_with("/jira.yaml") || name.ends_with("/own.yaml");
        assert_eq!(
            std::fs::read_to_string(target.path.join(name)).ok().as_ref(),
            is_own.then_some(text),
            "{name}"
        );
    }
    let said = target.run(&["lint"]).assert_exit_code(0).out;
    assert!(said.contains("a row with the country `*`") && said.contains("0 errors, 1 warning"), "{said}");
    assert_eq!(target.preview("update", 0), "Up to date.");
}

#[test]
fn a_process_from_before_a_fix_is_offered_the_fix() {
    let (target, file) = (Target::with_copies("order-to-cash", "xero"), "processes/payment.yaml");
    // Version 1 ignored how a payer divides a transfer, and left a deduction on the wrong invoice.
    let fix = "default(data.shares, [])";
    target.replace(file, fix, "[]");
    target.set_version(file, 1);
    let said = target.preview("connectors update xero", 0);
    assert!(!said.contains("Up to date") && said.contains("`syncline update`"), "{said}");
    let said = target.preview("update --yes", 1);
    assert!(said.contains(&format!("- shares: \"{fix}\"")) && said.contains("update --set-aside"), "{said}");

    let old = target.read(file);
    target.change("update --yes --set-aside", 0);
    assert!(target.read_expanded("processes/@order-to-cash.payment").contains("use: payment"));
    assert!(!target.read(".packages/earlier/payment.v1.yaml").contains(fix));
    assert_eq!(target.read(&format!("set-aside/{file}")), old);
}

#[test]
fn a_package_takes_no_version_that_an_edited_process_has_used() {
    for (kind, new, version, raised, migration) in [
        ("customer", "brake: {changes: 1", 3, 1, Some("customer.3-5")),
        ("customer", "fields:\n  fax: text", 3, 2, None),
        ("item", "fields:\n  colour: text", 1, 1, None),
    ] {
        let (target, file) =
            (Target::with_copies(&format!("{kind}-sync"), "stripe,xero"), format!("processes/{kind}.yaml"));
        let old = if migration.is_some() { "\nbrake: {changes: 5" } else { "\nfields:" };
        target.replace(&file, old, &format!("\n{new}"));
        target.set_version(&file, version);
        let report = target.change("update --yes --set-aside --json", 0).json();
        assert_eq!(target.read_yaml("syncline.lock")["raised"], json!({kind: raised}), "{new}");
        assert_eq!(report["next"][1].as_str().and_then(|line| line.split(' ').nth(2)), migration);
        assert!(target.path.join(format!(".packages/earlier/{kind}.v{version}.yaml")).exists());
    }
}

#[test]
fn a_copied_sync_takes_a_further_system_and_a_deleted_file_is_an_edit() {
    let target = Target::with_copies("customer-sync", "mollie,stripe");
    target.change("connectors add shopify", 0);
    assert!(target.read("connectors/shopify/customers.yaml").contains("read: read_customer"));
    std::fs::remove_file(target.path.join("sources/customers.yaml")).unwrap();
    assert!(target.preview("update --yes", 1).contains("sources/customers.yaml: you deleted it"));
    target.change("update --yes --set-aside", 0);
    assert_eq!(
        target.read_yaml("company.yaml")["uses"],
        json!({"customer-sync": {"systems": ["mollie", "shopify", "stripe"]}})
    );
}
