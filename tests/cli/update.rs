//! `update` and `eject`; and `connectors update`, by which copies get the changes of the shipped files and keep their edits.

use std::fs;
use std::path::Path;

use serde_json::json;
use syncline::integration::packages::undo::FolderWriter;

use super::folder::Target;
use crate::support::net::nowhere;
use crate::support::program::{RunOutput, syncline};

const COPY: &str = "connectors/stripe.yaml";

fn run(home: &Path, words: &[&str]) -> RunOutput {
    syncline([&["connectors"], words, &["--config-dir", home.to_str().unwrap()]].concat()).run()
}

/// Adds a connector as if an older program had shipped another title. Returns today's text and that one.
fn add_older(home: &Path) -> (String, String) {
    run(home, &["add", "stripe"]).assert_exit_code(0);
    let shipped = fs::read_to_string(home.join(COPY)).unwrap();
    let older = shipped.replacen("\ntitle: ", "\ntitle: Old ", 1);
    assert_ne!(older, shipped);
    fs::write(home.join(".shipped/stripe").join(COPY), &older).unwrap();
    (shipped, older)
}

#[test]
fn an_update_is_shown_first_and_keeps_edits() {
    let home = tempfile::tempdir().unwrap();
    let (home, (shipped, older)) = (home.path(), add_older(home.path()));
    fs::write(home.join(COPY), format!("{older}# ours\n")).unwrap();
    assert!(run(home, &["update"]).assert_exit_code(0).out.contains("-title: Old "));
    assert!(fs::read_to_string(home.join(COPY)).unwrap().starts_with(&older));
    run(home, &["update", "--yes"]).assert_exit_code(0);
    assert_eq!(fs::read_to_string(home.join(COPY)).unwrap(), format!("{shipped}# ours\n"));
    assert_eq!(run(home, &["update"]).out, "Up to date.\n");
}

#[test]
fn a_conflict_and_an_unknown_original_are_left_to_the_user() {
    let home = tempfile::tempdir().unwrap();
    let (home, (_, older)) = (home.path(), add_older(home.path()));
    let (own, base) = (older.replace("title: Old", "title: Our"), home.join("old"));
    fs::write(home.join(COPY), &own).unwrap();
    fs::rename(home.join(".shipped/stripe"), &base).unwrap();
    assert!(run(home, &["update", "stripe", "--yes"]).assert_exit_code(1).err.contains("--base"));
    assert_eq!(fs::read_to_string(home.join(COPY)).unwrap(), own);
    run(home, &["update", "stripe", "--yes", "--base", base.to_str().unwrap()]).assert_exit_code(1);
    assert!(fs::read_to_string(home.join(COPY)).unwrap().contains("<<<<<<< yours\ntitle: Our"));
    syncline([Path::new("lint"), home]).run().assert_exit_code(1);
}

#[test]
fn a_new_integration_is_up_to_date() {
    for (template, systems) in [("order-to-cash", "shopify,odoo,stripe"), ("customer-sync", "odoo,tryton")] {
        let home = tempfile::tempdir().unwrap();
        syncline(["init", home.path().to_str().unwrap(), "--template", template, "--use", systems])
            .run()
            .assert_exit_code(0);
        assert_eq!(run(home.path(), &["update"]).assert_exit_code(0).out, "Up to date.\n");
    }
}

const CUSTOMER: &str = ".packages/customer-sync/processes/customer.yaml";

/// Returns a sync whose package and process are one version behind the program's.
fn make_older_sync() -> Target {
    let target = Target::with_packages("customer-sync", "mollie,stripe");
    target.set_version(CUSTOMER, 2);
    target.replace(CUSTOMER, "title: Customer", "title: Client");
    target.pin_as("customer-sync", 1);
    target
}

#[test]
fn an_update_of_packages_is_shown_first_and_keeps_the_replaced_process() {
    let target = make_older_sync();
    let (company, said) = (target.read("company.yaml"), target.preview("update", 0));
    for part in ["customer-sync 1 → 3 - ", "process customer", "was not computed", "Add --yes"] {
        assert!(said.contains(part), "{part}: {said}");
    }
    let files = target.change("connectors update --json", 0).json();
    assert_eq!((&files[1]["file"], &files[1]["kind"]), (&json!(CUSTOMER), &json!("merged")));
    assert!(target.preview(&format!("update --yes --node {}", nowhere()), 3).contains("nothing answers"));

    let report = target.change("update --yes --json", 0).json();
    assert!(report["next"][1].as_str().unwrap().starts_with("syncline migrate customer.2-4 "), "{report}");
    assert_eq!(target.read_yaml(".packages/earlier/customer.v2.yaml")["title"], "Client");
    assert_eq!(target.read("company.yaml"), company);
    assert_eq!(target.preview("update --yes", 0), "Up to date.");
}

#[test]
fn a_downgrade_and_a_result_with_mistakes_are_refused() {
    let target = make_older_sync();
    target.write(".packages/sync/expressions/gone.yaml", "expressions:\n  gone(x): x\n");
    target.write("expressions/own.yaml", "expressions:\n  own(x): gone(x)\n");
    target.pin_as("sync", 1);
    let said = target.preview("update --yes", 1);
    assert!(
        said.contains("would leave these mistakes") && said.contains("expressions/own.yaml:2:"),
        "{said}"
    );
    target.pin_as("sync", 99);
    assert!(target.preview("update --yes", 2).contains("version 99 of `sync` is newer than this program"));
}

#[test]
fn an_ejected_package_expands_as_before_and_is_told_what_it_misses() {
    let target = make_older_sync();
    let before = target.read_expanded("");
    assert!(target.preview("eject customers", 2).contains("choose from: "));
    target.change("eject customer-sync", 0);
    assert_eq!(target.read_expanded(""), before);
    assert!(!target.path.join(".packages/customer-sync").exists());
    assert!(target.preview("eject customer-sync", 2).contains("exists already"));
    assert!(target.preview("update --yes", 0).contains("is yours, and stays at version 1. It misses: - "));
}

#[test]
fn an_ejected_process_can_be_migrated_from_the_version_that_was_ejected() {
    let (target, folder) =
        (Target::with_packages("customer-sync", "mollie,stripe"), "packages/customer-sync");
    target.change("eject customer-sync", 0);
    target.write(
        &format!("{folder}/migrations/customer.4-5.yaml"),
        "process: customer\nfrom: 4\nto: 5\nsame: [new, changing, ready]\n",
    );
    let said = target.run(&["lint"]).assert_exit_code(0).out;
    assert!(said.contains("not loaded: there is no version 5") && said.contains(" 1 warning "), "{said}");
    target.set_version(&format!("{folder}/processes/customer.yaml"), 5);
    assert!(target.read_expanded("migrations/customer.4-5").contains("changing"));
}

#[test]
fn two_commands_cannot_change_a_folder_at_once() {
    let target = make_older_sync();
    let _other = FolderWriter::open(&target.path).unwrap();
    for line in ["update --yes", "add xero", "eject stripe", "connectors add jira", "connectors update --yes"]
    {
        assert!(target.preview(line, 2).contains("another command is changing"), "{line}");
    }
}
