//! Typed tables in a whole integration.

use std::fs;

use crate::support::program::{Copy, SMALL, syncline};

#[test]
fn the_types_of_a_table_hold_for_its_replacement_and_for_no_other_table() {
    let copy = Copy::of(SMALL);
    let write = |name: &str, text: &str| {
        fs::create_dir_all(copy.file(name).parent().unwrap()).unwrap();
        fs::write(copy.file(name), text).unwrap();
    };
    let run = |command, code| syncline([command, copy.path()]).run().assert_exit_code(code).out;
    write("types/tables.yaml", "tables: {taxes: {country: country, rate: rate}}");
    write("tables/taxes.csv", "Rate;Country\r\n5,5 %;fr\r\n");
    write("tables/live/taxes.csv", "country,rate\nUK,20\n");
    write(
        "functions/f.yaml",
        r#"functions: {french: {returns: text, is: "lookup('taxes', 'FR', 'rate')", examples: [{is: "5.5"}]}}"#,
    );
    run("test", 0);
    write("environments/live.yaml", "environment: live\ntables: {taxes: live/taxes}");
    let said = run("lint", 1);
    assert!(said.contains("tables/live/taxes.csv:2:1  country: in `live`: `UK`"), "{said}");
    write("types/tables.yaml", "tables: {taxs: {country: country}}");
    assert!(run("lint", 1).contains("did you mean `taxes`?"));
}
