//! Known faults of the package versions in use, in `lint` and in the console.

use std::fs;
use std::path::Path;

use syncline::clock::{Clock as _, SystemClock};
use syncline::integration::{Files, ORDER_TO_CASH, list_packages, template_files};
use syncline_actors::document::Reader;
use syncline_integration::packages::{Package, PackageLock};

use crate::support::process::NodeProcess;
use crate::support::program::{Copy, SMALL, syncline};

const FAULT: &str = "has a known fault with money";

fn write(path: &Path, text: &str) {
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, text).unwrap();
}

/// Returns an integration with a package `odoo` in `folder` that has only a manifest.
fn build_integration(folder: &str, version: u32, about: &str) -> Copy {
    let (copy, mut lock) = (Copy::of(SMALL), PackageLock::default());
    let manifest = format!("package: odoo\nversion: {version}\nkind: system\nabout: {about}\n");
    write(&copy.file(&format!("{folder}/odoo/package.yaml")), &manifest);
    write(&copy.file("company.yaml"), "systems: {erp: {is: odoo}}");
    if folder == ".packages" {
        let files = Files::from([("package.yaml".to_owned(), manifest)]);
        lock.pin(&Package::read("odoo", files, &Reader::default()).unwrap());
    }
    write(&copy.file("syncline.lock"), &lock.render());
    copy
}

#[test]
fn lint_warns_of_a_pinned_or_ejected_version_with_a_fault() {
    let ours = &list_packages()["odoo"].manifest;
    for (folder, version, about, place) in [
        (".packages", 1, "Older.", Some("syncline.lock:3:3  warning")),
        (".packages", ours.version, "Older.", None),
        ("packages", 1, ours.about.as_str(), Some("packages/odoo/package.yaml:1:10  warning")),
        ("packages", 1, "Only the name is the same.", None),
    ] {
        let copy = build_integration(folder, version, about);
        let said = syncline(["lint", copy.path(), "--deny-warnings"])
            .run()
            .assert_exit_code(place.is_some().into())
            .out;
        let command = if folder == "packages" { "`syncline add`" } else { "`syncline update`" };
        for part in [FAULT, "another customer", command].into_iter().chain(place) {
            assert_eq!(said.contains(part), place.is_some(), "{part}: {said}");
        }
    }
}

#[test]
fn copied_files_get_one_hint_for_a_fault_that_fails_nothing() {
    let home = tempfile::tempdir().unwrap();
    for (path, text) in template_files(ORDER_TO_CASH, &["odoo16".to_owned()], SystemClock.now()).unwrap() {
        write(&home.path().join(path), &text);
    }
    let said = syncline(["lint", home.path().to_str().unwrap()]).run().assert_exit_code(0).out;
    assert_eq!(said.matches("warning: ").count(), said.matches("is made from `now`").count(), "{said}");
    assert_eq!(said.matches("2 fixes it: A document that has Syncline's reference").count(), 1, "{said}");
}

#[tokio::test]
async fn the_console_names_a_fault_on_every_page_and_explains_it_with_the_deployments() {
    let copy = build_integration(".packages", 1, "Older.");
    let node = NodeProcess::new().config(copy.path()).set(["auth.open=true"]).start();
    node.wait_for_log(FAULT);
    assert!(node.text("/records").await.unwrap().contains(&format!("The package odoo {FAULT}")));
    let page = node.text("/deployments").await.unwrap();
    assert!(page.contains("another customer") && page.contains("<code>syncline update</code>"), "{page}");
}
