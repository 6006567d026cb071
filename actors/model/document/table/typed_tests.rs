//! Tests of tables with declared columns.

use super::Table;
use crate::definitions::SharedDefinitions;
use crate::document::{Item, Reader};

const TAXES: &str = "{country: country, rate: rate, code: code, paid_to?: [bank, shop]}";

/// Returns the rows in JSON, if the table loads, and the problems.
fn read(columns: &str, text: &str) -> (Option<String>, String) {
    let (reader, mut all) = (Reader::default(), SharedDefinitions::default());
    let node = reader.read("types.yaml", &format!("types: {{}}\ntables: {{t: {columns}}}")).unwrap();
    all.read_types(&[Item::root(&node, &reader)]);
    let table = Table::parse_typed("t", "t.csv", text, &all.tables["t"].value, &reader);
    (table.map(|table| table.rows().to_json()), reader.into_problems().to_string())
}

#[test]
fn cells_and_names_are_read_as_they_are_meant() {
    let rows = r#"[{"code":"090","country":"FR","paid_to":"bank","rate":"5.5"},{"code":"19%","country":"*","rate":"19"}]"#;
    for text in [
        "country,rate,code,paid_to\nFR,5.5,090,bank\n*,19,19%,\n",
        "Country,RATE,Code,Paid to\nfr,\"5,5\",090,Bank\n*,19%,19%,\n",
        "\u{feff}Code;Rate (%);Country;paid-to\r\n090;5,50\u{a0}%; Fr ;BANK\r\n19%;19.00;*;\r\n",
    ] {
        assert_eq!(read(TAXES, text), (Some(rows.to_owned()), String::new()), "{text}");
    }
}

#[test]
fn unusual_cells_that_are_right_pass() {
    let text =
        "country,rate,code,Note\nUS,*,1.1.0,\nIN,0.25%,4E03,\nXI,0.0,\"4000.0\",\nNA,100,20.0% S,mine\n";
    let (rows, problems) = read(TAXES, text);
    assert_eq!(problems, "");
    assert!(rows.unwrap().contains(r#"{"Note":"mine","code":"20.0% S","country":"NA","rate":"100"}"#));
    assert_eq!(read("{country: country, city: text}", "country,city\nDE,Bonn\nDE,Ulm").1, "");
}

#[test]
fn a_wrong_row_is_refused_with_line_column_and_fix() {
    for (row, problem, fix) in [
        ("UK,20,S,", "3:1  country: `UK` is not a country code", "write `GB`"),
        ("Germany,7,S,", "3:1  country: `Germany`", "write `DE`"),
        ("US-CA,7,S,", "3:1  country: `US-CA`", "two letters"),
        (",7,S,", "3:1  country: the cell is empty", "`*` for all"),
        ("FR,05. Mai,S,", "3:4  rate: `05. Mai` is not a rate", "a percentage"),
        ("FR,1900,S,", "3:4  rate: `1900`", "a percentage"),
        ("FR,1_9,S,", "3:4  rate: `1_9`", "a percentage"),
        ("FR,5,5,S,", "3:4  rate: the row has too many cells", "write `5.5`"),
        ("FR,\"5,5\",4E+03,", "3:10  code: `4E+03`", "as text"),
        ("FR,20,Ü,bnak", "3:9  paid_to: `bnak`", "did you mean `bank`?"),
        ("de,19.00,B,", "3:1  line 2 is also for `DE, 19`", "delete one"),
    ] {
        let (rows, problems) = read(TAXES, &format!("country,rate,code,paid_to\nDE,19,A,\n{row}\n"));
        assert!(problems.starts_with(&format!("t.csv:{problem}")) && problems.contains(fix), "{problems}");
        assert_eq!(rows, None, "{row}");
    }
}

#[test]
fn a_doubtful_row_is_a_warning_and_is_not_corrected() {
    for (row, warning, last) in [
        ("FR,0.2,B", "write `20`, or `0.2%`", r#""rate":"0.2"}]"#),
        ("FR,20,4000.0", "write `4000`", r#"{"code":"4000.0","country":"FR","rate":"20"}]"#),
        ("DE,19,B", "line 2 is also for", r#"{"code":"B","country":"DE","rate":"19"}]"#),
        ("de,19%,A", "repeats line 2", r#"[{"code":"A","country":"DE","rate":"19"}]"#),
    ] {
        let (rows, problems) = read(TAXES, &format!("country,rate,code\nDE,19,A\n{row}\n"));
        assert!(problems.contains(warning), "{problems}");
        assert!(rows.unwrap().ends_with(last), "{row}");
    }
}

#[test]
fn wrong_names_and_declarations_are_reported() {
    for (columns, header, problem) in [
        (TAXES, "country,code", "t.csv:1:1  the table has no column `rate`"),
        (TAXES, "country,Tax rate,code", "rename `Tax rate` to `rate`"),
        (TAXES, "country,rate,code,payd_to", "t.csv:1:19  warning: the table has no column `paid_to`"),
        (TAXES, "country,rate,code,Rate", "t.csv:1:19  there are two columns `rate`"),
        ("{a: contry}", "a", "did you mean `country`?"),
        ("{a: [x, X]}", "a", "differ by more than case"),
        ("{a: text, A?: text}", "a", "declared twice"),
    ] {
        let problems = read(columns, header).1;
        assert!(problems.contains(problem), "{problem}\n{problems}");
    }
}
