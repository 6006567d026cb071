//! Reads the decisions in a reviewed file, as spreadsheets save it. Lines may be sorted, filtered or left undecided.

use std::collections::BTreeMap;

use syncline_actors::matching::MatchMember;
use syncline_actors::matching::plan::{MemberChoice, PlanAction, PlanRow};
use syncline_actors::value::Value;
use syncline_api::SyncRow;
use syncline_model::document::rows::{Row, RowFormat, RowSplitter};

/// Mistakes that are reported.
const PROBLEMS_MAX: usize = 20;

/// Returns the text of a file. The two columns that are read are ASCII, so only UTF-16 needs decoding.
fn decode(bytes: &[u8]) -> String {
    let units = |rest: &[u8], read: fn([u8; 2]) -> u16| {
        rest.as_chunks().0.iter().copied().map(read).collect::<Vec<_>>()
    };
    let text = match bytes {
        [0xff, 0xfe, rest @ ..] => String::from_utf16_lossy(&units(rest, u16::from_le_bytes)),
        [0xfe, 0xff, rest @ ..] => String::from_utf16_lossy(&units(rest, u16::from_be_bytes)),
        _ => String::from_utf8_lossy(bytes).into_owned(),
    };
    text.trim_start_matches('\u{feff}').replace("\r\r\n", "\n").replace("\r\n", "\n").replace('\r', "\n")
}

fn read_cell(row: &Row, column: usize) -> String {
    row.cells.get(column).and_then(Option::as_deref).unwrap_or_default().trim().to_lowercase()
}

/// Returns the lines below the header, and the places of the columns `row` and `decision`.
fn find_table(text: &str) -> Option<(Vec<Row>, usize, usize)> {
    (*b",;\t|").into_iter().find_map(|delimiter| {
        let mut splitter = RowSplitter::new(RowFormat::Csv { delimiter }, 1);
        splitter.push(text.as_bytes());
        splitter.end();
        // Nothing can be read after a quote that stays open for too long.
        let mut has_ended = false;
        let mut rows = std::iter::from_fn(|| match splitter.next_row() {
            _ if has_ended => None,
            Ok(row) => row,
            Err(open) => {
                has_ended = true;
                Some(Row {
                    line: open.line,
                    raw: bytes::Bytes::new(),
                    cells: Vec::new(),
                    fault: Some(open.to_string()),
                })
            }
        });
        let find =
            |row: &Row, name: &str| (0..row.cells.len()).find(|column| read_cell(row, *column) == name);
        let (name, decision) = rows.find_map(|row| find(&row, "row").zip(find(&row, "decision")))?;
        Some((rows.collect(), name, decision))
    })
}

/// Checks choices as the node will, as far as the systems of the records tell.
fn check_choices(row: &SyncRow, choices: &[MemberChoice]) -> Result<(), String> {
    let members = row.records.iter().map(|record| MatchMember {
        system: Some(record.system.as_str().into()),
        id: record.id.clone(),
        record: Value::Null,
    });
    PlanRow { action: PlanAction::Review, reason: String::new(), members: members.collect() }
        .split(choices)
        .map(drop)
}

/// Returns the choices for each row of `review` that the file decides.
///
/// # Errors
/// The mistakes, each with its line.
pub(super) fn read_decisions(
    bytes: &[u8],
    review: &[SyncRow],
) -> Result<BTreeMap<String, Vec<String>>, String> {
    if bytes.starts_with(b"PK") {
        return Err("it is a workbook; save it as CSV".to_owned());
    }
    let (lines, name, decision) =
        find_table(&decode(bytes)).ok_or("it has no header with the columns `row` and `decision`")?;
    let review: BTreeMap<_, _> = review.iter().map(|row| (&*row.id, row)).collect();
    let (mut decided, mut problems) = (BTreeMap::<&str, (u64, Vec<Option<MemberChoice>>)>::new(), Vec::new());
    for line in &lines {
        let (name, word) = (read_cell(line, name), read_cell(line, decision));
        let mut note = |why: String| problems.push((line.line, why));
        if line.cells.is_empty() {
            line.fault.clone().into_iter().for_each(&mut note);
        }
        if word.is_empty() || (name == "row" && word == "decision") {
            continue;
        }
        let record = name.split_once('-').and_then(|(id, place)| {
            let row = review.get(id)?;
            Some((
                row,
                place.parse::<usize>().ok()?.checked_sub(1).filter(|place| *place < row.records.len())?,
            ))
        });
        match (record, MemberChoice::parse(&word)) {
            (None, _) => {
                note(format!("`{}` is no row that the newest plan has to review", name.escape_debug()));
            }
            (_, None) => {
                note(format!("`{}` is no decision; write `link`, `separate` or `skip`", word.escape_debug()));
            }
            (Some((row, place)), Some(choice)) => {
                let (_, choices) =
                    decided.entry(&row.id).or_insert_with(|| (line.line, vec![None; row.records.len()]));
                if choices[place].replace(choice).is_some_and(|earlier| earlier != choice) {
                    note(format!("an earlier line decides `{name}` otherwise"));
                }
            }
        }
    }
    let mut rows = BTreeMap::new();
    for (id, (line, choices)) in decided {
        let choices: Vec<_> = choices.into_iter().flatten().collect();
        problems
            .extend(check_choices(review[id], &choices).err().map(|why| (line, format!("row {id}: {why}"))));
        rows.insert(id.to_owned(), choices.iter().map(ToString::to_string).collect());
    }
    problems.sort();
    let problems: Vec<_> =
        problems.iter().take(PROBLEMS_MAX).map(|(line, why)| format!("line {line}: {why}")).collect();
    match (&problems[..], rows.is_empty()) {
        ([], true) => Err("its column `decision` is empty".to_owned()),
        ([], false) => Ok(rows),
        _ => Err(problems.join("\n")),
    }
}

#[cfg(test)]
mod tests {
    use syncline_api::{SyncRowRecord, render_sync_csv};

    use super::*;

    fn build_review(decisions: [&str; 2]) -> Vec<SyncRow> {
        let record = |system: &str, decision: &str| SyncRowRecord {
            system: system.into(),
            id: "0017".into(),
            decision: decision.into(),
            values: [("name".into(), "Müller; \"Söhne\"\nKG".into())].into(),
        };
        let records = vec![record("crm", decisions[0]), record("erp", decisions[1])];
        vec![SyncRow { id: "r1e5".into(), records, ..SyncRow::default() }]
    }

    #[test]
    fn a_file_is_read_as_spreadsheets_save_it() {
        let file = render_sync_csv(&build_review(["Link ", "LINK"]));
        let utf_16 = format!("\u{feff}{}", file.replace(',', "\t"))
            .encode_utf16()
            .flat_map(u16::to_le_bytes)
            .collect();
        let german =
            format!("\u{feff}sep=;\r\nReview;;\r\n{};;\r\n", file.replace(',', ";").replace('\n', "\r\n"));
        let latin_1 = file.chars().map(|c| u8::try_from(c).expect("it is Latin-1")).collect();
        for bytes in [file.into_bytes(), utf_16, german.into_bytes(), latin_1] {
            let rows = read_decisions(&bytes, &build_review(["", ""]));
            assert_eq!(rows, Ok([("r1e5".to_owned(), vec!["link".to_owned(); 2])].into()));
        }
    }

    #[test]
    fn a_mistake_names_its_line() {
        for (file, told) in [
            ("row,decision\nr1e5-1,link\nr1e5-2,same\n", "line 3: `same` is no decision"),
            ("row,decision\nr1e5-1,link\nr1e5-2,\n", "line 2: row r1e5: it has 2 records"),
            ("row,decision\nr1e5-3,skip\n", "line 2: `r1e5-3` is no row"),
            ("row,decision\nr1e5-1,skip\nr1e5-2,skip\nr1e5-1,link\n", "line 4: an earlier line"),
            ("row,decision\nr1e5-1,\n", "`decision` is empty"),
            ("id,name\n", "no header"),
        ] {
            let found = read_decisions(file.as_bytes(), &build_review(["", ""])).expect_err(told);
            assert!(found.contains(told), "{found}");
        }
    }
}
