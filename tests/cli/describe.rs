//! `describe`: the assessment follows from the files.

use std::fs;
use std::path::Path;

use serde_json::json;

use crate::support::program::syncline;

#[test]
fn an_assessment_has_flows_owners_proof_and_gaps() {
    let home = tempfile::tempdir().unwrap();
    let path = home.path().to_str().unwrap();
    let edit = |file: &str, from: &str, to: &str| {
        let file = home.path().join(file);
        fs::write(&file, fs::read_to_string(&file).unwrap().replacen(from, to, 1)).unwrap();
    };
    let describe = || syncline(["describe", path, "--json"]).run().assert_exit_code(0).json();
    syncline(["init", path]).run().assert_exit_code(0);
    syncline(["connectors", "add", "teams", "--config-dir", path]).run().assert_exit_code(0);
    let before = describe();
    let request = &before["processes"][0];
    assert_eq!(request["sources"], json!({"website": ["contact.requested"]}));
    assert_eq!(request["personal_data"], json!({"email": ["desk"]}));
    assert_eq!(request["exceptions"], json!({"support": ["open_ticket fails"]}));
    assert_eq!(request["gaps"], json!(["only the default class", "no objective", "no reconciliation"]));
    assert_eq!(before["connectors"][0]["proof"], "simulated");

    edit(
        "connectors/desk.yaml",
        "idempotency: header\n    key_kept: 2h",
        "idempotency: none\n    uncertain: hold",
    );
    edit("connectors/teams.yaml", "\ntitle: ", "\ntitle: A|<b> ");
    let view = "{view: contact, version: 1, title: Contact, process: request, fields: {to: {type: text, value: request.email}}}";
    fs::create_dir_all(home.path().join("views")).unwrap();
    fs::write(home.path().join("views/contact.yaml"), view).unwrap();
    let after = describe();
    assert_eq!(after["processes"][0]["views"], json!(["contact 1"]));
    assert_eq!(after["processes"][0]["personal_data"], json!({"email": ["desk", "view contact"]}));
    assert_eq!(after["processes"][0]["gaps"][1], "no probe or idempotency for desk.create_ticket");
    assert_eq!(
        after["connectors"][1]["proof"],
        format!("{}, edited since", before["connectors"][1]["proof"].as_str().unwrap())
    );
    let page = syncline(["describe", path]).run().assert_exit_code(0).out;
    assert!(page.contains("p --> c0[\"desk\"]") && page.contains(r"A\|\<b\>"), "{page}");
}

#[test]
fn an_assessment_links_processes_and_leaves_out_roles_that_nobody_fills() {
    let home = tempfile::tempdir().unwrap();
    let path = home.path().to_str().unwrap();
    syncline(["init", path, "--template", "order-to-cash", "--use", "shopify,odoo,stripe"])
        .run()
        .assert_exit_code(0);
    let all = syncline(["describe", path, "--json"]).run().assert_exit_code(0).json();
    let find =
        |name: &str| all["processes"].as_array().unwrap().iter().find(|one| one["name"] == name).unwrap();
    let (debtor, order) = (find("debtor"), find("order"));
    assert!(
        debtor["receives_from"]["order"].is_array() && debtor["sends_to"]["order"].is_array(),
        "{debtor}"
    );
    assert_eq!(
        order["personal_data"]["sale"],
        json!([
            "odoo",
            "process credit",
            "process deal",
            "process debtor",
            "process invoice",
            "process payment",
            "process stock",
            "process summary",
            "process xref"
        ])
    );
    assert!(order["commands"].to_string().contains("order.cancel"), "{order}");
    assert!(!order["exceptions"].to_string().contains("commit_tax"), "{order}");
    assert!(!all.to_string().contains("only the default class"));
}

#[test]
fn every_shipped_process_source_and_connector_declares_its_class() {
    let config = Path::new(env!("CARGO_MANIFEST_DIR")).join("config");
    let folders = ["packages", "vendors"];
    let (mut paths, mut checked) = (folders.map(|name| config.join(name)).to_vec(), 0);
    while let Some(path) = paths.pop() {
        if path.is_dir() {
            paths.extend(fs::read_dir(&path).unwrap().map(|entry| entry.unwrap().path()));
        } else if path.extension().is_some_and(|extension| extension == "yaml") {
            let text = fs::read_to_string(&path).unwrap();
            let has = |key: &str| text.lines().any(|line| line.starts_with(key));
            if ["process:", "source:", "connector:"].into_iter().any(has)
                && !["cases:", "view:", "from:"].into_iter().any(has)
            {
                assert!(has("class:"), "{} declares no class", path.display());
                checked += 1;
            }
        }
    }
    assert!(checked > 100, "only {checked} files were found");
}
