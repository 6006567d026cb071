//! Tests that the cases of a shipped connector guard a user's edits of it.

use crate::support::program::syncline;

#[test]
fn a_wrong_price_in_an_ejected_connector_fails_its_cases() {
    let folder = tempfile::tempdir().unwrap();
    let run = |words: &str| syncline(words.split(' ')).current_dir(folder.path()).run();
    run("init --template order-to-cash --use odoo config").assert_exit_code(0);
    run("eject odoo --config-dir config").assert_exit_code(0);
    let file =
        folder.path().join("config/packages/odoo/with/order-to-cash/connectors/odoo/sales_orders.yaml");
    let text = std::fs::read_to_string(&file).unwrap();
    for (wrong, expected) in [("line.prise * 100", "prise"), ("line.price * 100", "price_unit: 3333")] {
        std::fs::write(&file, text.replacen("line.price", wrong, 1)).unwrap();
        let out = run("test config").assert_exit_code(1).out;
        assert!(out.contains("FAIL  three pieces for 100.00") && out.contains(expected), "{out}");
        assert!(out.contains(" passed, 1 failed"), "{out}");
    }
}
