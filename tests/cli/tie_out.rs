//! `tie-out`: what it refuses before it reads any system.

use std::fs;

use crate::support::program::syncline;

#[test]
fn a_bad_row_of_a_statement_is_shown_and_a_providers_account_is_a_known_row() {
    let home = tempfile::tempdir().unwrap();
    let run = |words: &str| syncline(words.split(' ')).current_dir(home.path()).run();
    run("init --template order-to-cash --use vendure,tryton").assert_exit_code(0);
    let table = home.path().join("config/tables/tryton.csv");
    fs::write(&table, fs::read_to_string(&table).unwrap() + "clearing_account_paypal,1.1.9,\n").unwrap();
    run("lint --deny-warnings").assert_exit_code(0);
    for (row, wanted) in
        [("B2,2026-11-04,#WERT!,EUR", "#WERT!"), ("B1,2026-11-04,7.00,EUR", "the id of line 2")]
    {
        let statement = format!("id,date,amount,currency\nB1,2026-11-03,5.00,EUR\n{row}\n");
        fs::write(home.path().join("bank.csv"), statement).unwrap();
        let refusal = run("tie-out --statement bank.csv").err;
        assert!(refusal.contains("cannot read bank.csv") && refusal.contains(wanted), "{refusal}");
    }
}
