//! `connectors update`: copies get the changes of the shipped files, and keep their edits.

use std::fs;
use std::path::Path;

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
