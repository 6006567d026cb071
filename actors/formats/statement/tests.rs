use std::collections::BTreeSet;
use std::fmt::Write as _;

use proptest::prelude::*;

use super::*;

const IBAN: &str = "DE89370400440532013000";

/// A transfer, as the bank knows it.
#[derive(Debug, Clone)]
struct Transfer {
    day: u8,
    amount: i64,
    /// Empty for none.
    reference: String,
    text: String,
}

fn transfer(day: u8, amount: i64, reference: &str, text: &str) -> Transfer {
    Transfer { day, amount, reference: reference.to_owned(), text: text.to_owned() }
}

fn write_mt940(opening: i64, transfers: &[Transfer]) -> String {
    let signed = |amount: i64| (if amount < 0 { 'D' } else { 'C' }, amount.abs());
    let balance = |tag, day: u8, (mark, amount)| format!(":{tag}:{mark}2603{day:02}EUR{amount},\n");
    let mut file =
        format!(":20:X\n:25:37040044/532013000\n{}", balance("60F", transfers[0].day, signed(opening)));
    for Transfer { day, amount, reference, text } in transfers {
        let (mark, amount) = signed(*amount);
        writeln!(
            file,
            ":61:2603{day:02}{mark}{amount},00NTRFNONREF//{reference}\n:86:166?20SVWZ+{text}?32{text}"
        )
        .unwrap();
    }
    let closing = opening + transfers.iter().map(|one| one.amount).sum::<i64>();
    file + &balance("62F", transfers[transfers.len() - 1].day, signed(closing))
}

fn write_money(amount: i64) -> String {
    let mark = if amount < 0 { "DBIT" } else { "CRDT" };
    format!(r#"<Amt Ccy="EUR">{}</Amt><CdtDbtInd>{mark}</CdtDbtInd>"#, amount.abs())
}

fn write_entry(day: u8, amount: i64, reference: &str, details: &str) -> String {
    format!(
        "<Ntry>{}<Sts>BOOK</Sts><BookgDt><Dt>2026-03-{day:02}</Dt></BookgDt><AcctSvcrRef>{reference}</AcctSvcrRef>{details}</Ntry>",
        write_money(amount)
    )
}

/// Returns a statement, or without balances a notification.
fn write_document(id: &str, balances: Option<(i64, i64)>, entries: &str) -> String {
    let balance = |code, amount| {
        format!("<Bal><Tp><CdOrPrtry><Cd>{code}</Cd></CdOrPrtry></Tp>{}</Bal>", write_money(amount))
    };
    let name = if balances.is_some() { "Stmt" } else { "Ntfctn" };
    let balances =
        balances.map_or_default(|(opening, closing)| balance("OPBD", opening) + &balance("CLBD", closing));
    format!(
        "<Document><B><{name}><Id>{id}</Id><Acct><Id><IBAN>{IBAN}</IBAN></Id></Acct>{balances}\n{entries}</{name}></B></Document>"
    )
}

fn write_camt(id: &str, opening: Option<i64>, transfers: &[Transfer]) -> String {
    let entry = |Transfer { day, amount, reference, text }: &Transfer| {
        let parties =
            format!("<RltdPties><Dbtr><Nm>{text}</Nm></Dbtr><Cdtr><Nm>{text}</Nm></Cdtr></RltdPties>");
        let details =
            format!("<NtryDtls><TxDtls>{parties}<RmtInf><Ustrd>{text}</Ustrd></RmtInf></TxDtls></NtryDtls>");
        write_entry(*day, *amount, reference, &details)
    };
    let sum: i64 = transfers.iter().map(|one| one.amount).sum();
    write_document(
        id,
        opening.map(|opening| (opening, opening + sum)),
        &transfers.iter().map(entry).collect::<String>(),
    )
}

fn read(file: &str) -> Result<Vec<BankStatement>, FormatError> {
    BodyFormat::of(FormatKind::Statement).read_statements(file.as_bytes(), None)
}

fn read_column(file: &str, name: &str) -> Vec<String> {
    let value = to_value(&read(file).unwrap());
    let statements = value.get("statements").unwrap().as_list().unwrap();
    let lines = statements.iter().flat_map(|one| one.get("lines").unwrap().as_list().unwrap());
    lines.map(|line| line.get(name).unwrap().to_plain_text()).collect()
}

/// The stored days of all accounts, and the lines that were sent or held.
#[derive(Default)]
struct TestBooks {
    days: BTreeMap<(String, String), BookingDay>,
    /// The amount and name of each line, by its id.
    booked: BTreeMap<String, String>,
    doubtful: BTreeSet<String>,
    /// By balance: the runs that end there, less those that begin there.
    ends: BTreeMap<Decimal, i64>,
}

impl TestBooks {
    fn import(&mut self, file: &str) -> &mut Self {
        for statement in read(file).unwrap() {
            for part in &statement.split_days() {
                let key = (statement.account_key(), part.day());
                let mut outcome = self.days.entry(key.clone()).or_default().recognize(part);
                for day in outcome.list_near_days() {
                    if let Some(other) = self.days.get(&(statement.account_key(), day)) {
                        outcome.doubt_moved(other);
                    }
                }
                let known = self.days.get_mut(&key).unwrap();
                if let Some(record) = outcome.to_record() {
                    known.add(&record.entries).unwrap();
                    for (name, step) in [("opening", -1), ("closing", 1)] {
                        for run in &record.runs {
                            *self.ends.entry(run.get(name).unwrap().as_decimal().unwrap()).or_default() +=
                                step;
                        }
                    }
                }
                for (line, doubt) in outcome.into_lines() {
                    let text = |name| line.get(name).unwrap().to_plain_text();
                    if doubt.is_some() {
                        self.doubtful.insert(text("id"));
                    } else {
                        self.booked.entry(text("id")).or_insert_with(|| {
                            format!("{} {}", text("amount").trim_end_matches(".00"), text("name"))
                        });
                    }
                }
            }
        }
        self
    }

    fn list_booked(&self) -> Vec<&str> {
        let mut booked: Vec<&str> = self.booked.values().map(|line| line.trim()).collect();
        booked.sort_unstable();
        booked
    }

    /// Returns the number of unbroken runs, unless one ends with the balance that it begins with.
    fn count_runs(&self) -> i64 {
        self.ends.values().filter(|count| **count > 0).sum()
    }
}

#[test]
fn statements_that_overlap_count_once_also_in_another_format_and_order() {
    let [a, b, c, d] = [(2, 101, "A"), (3, 201, "B"), (3, 7, "C"), (4, 401, "D")]
        .map(|(day, amount, text)| transfer(day, amount, "", text));
    let mut books = TestBooks::default();
    books.import(&write_mt940(0, &[a, b.clone()])).import(&write_camt("1", Some(101), &[d, c, b]));
    assert_eq!(books.list_booked(), ["101 A", "201 B", "401 D", "7 C"]);
    assert_eq!((books.count_runs(), books.doubtful.len()), (1, 0));
}

#[test]
fn equal_transfers_stay_apart_within_a_statement_and_across_statements() {
    let one = transfer(2, 5, "", "A");
    let (both, third) = (write_mt940(0, &[one.clone(), one.clone()]), write_mt940(10, &[one]));
    assert_eq!(
        TestBooks::default().import(&both).import(&third).import(&both).import(&third).list_booked(),
        ["5 A"; 3]
    );
}

#[test]
fn a_notified_transfer_that_was_taken_for_an_equal_one_leaves_no_gap() {
    let all = [(5, "R1", "A"), (7, "R2", "B"), (9, "R3", "C"), (5, "R4", "A")]
        .map(|(amount, reference, text)| transfer(2, amount, reference, text));
    let mut books = TestBooks::default();
    books.import(&write_camt("1", None, &all[3..])).import(&write_mt940(0, &all[..1]));
    books.import(&write_mt940(12, &all[2..3])).import(&write_mt940(0, &all));
    assert_eq!((books.list_booked(), books.count_runs()), (vec!["5 A", "5 A", "7 B", "9 C"], 1));
}

#[test]
fn a_notified_transfer_that_was_taken_for_an_equal_one_is_known_by_its_reference() {
    let both = ["R1", "R2"].map(|reference| transfer(2, 5, reference, "A"));
    let mut books = TestBooks::default();
    books.import(&write_camt("1", None, &both[1..])).import(&write_mt940(0, &both[..1]));
    books.import(&write_camt("2", None, &both[..1])).import(&write_camt("3", Some(5), &both[1..]));
    assert_eq!((books.list_booked(), books.doubtful.len()), (vec!["5 A"; 2], 0));
}

#[test]
fn a_transfer_that_is_returned_and_made_again_is_never_dropped() {
    let first = write_mt940(0, &[transfer(2, 5, "R1", "A"), transfer(2, -5, "R2", "A")]);
    let mut books = TestBooks::default();
    books.import(&first).import(&first).import(&write_mt940(0, &[transfer(2, 5, "R3", "A")]));
    assert_eq!((books.list_booked(), books.doubtful.len()), (vec!["-5 A", "5 A"], 1));
}

#[test]
fn a_line_with_other_content_in_a_known_place_waits_for_a_person() {
    let mut books = TestBooks::default();
    books
        .import(&write_mt940(0, &[transfer(2, 5, "R1", "A")]))
        .import(&write_mt940(0, &[transfer(2, 5, "R1", "B")]));
    assert_eq!((books.list_booked(), books.doubtful.len()), (vec!["5 A"], 1));
}

#[test]
fn references_that_change_with_each_download_double_nothing() {
    let mut books = TestBooks::default();
    books.import(&write_mt940(0, &[transfer(2, 5, "1", "A"), transfer(3, 5, "2", "B")]));
    books.import(&write_mt940(5, &[transfer(3, 5, "1", "B"), transfer(3, 5, "2", "C")]));
    assert_eq!((books.list_booked(), books.doubtful.len()), (vec!["5 A", "5 B", "5 C"], 0));
}

#[test]
fn equal_notifications_without_a_reference_wait_until_the_statement_has_both() {
    let one = [transfer(2, 5, "", "A")];
    let mut books = TestBooks::default();
    books
        .import(&write_camt("1", None, &one))
        .import(&write_camt("1", None, &one))
        .import(&write_camt("2", None, &one));
    assert_eq!((books.list_booked(), books.doubtful.len()), (vec!["5 A"], 1));
    assert_eq!(books.days.values().next().unwrap().count_unconfirmed(), Some(2));
    books.import(&write_mt940(0, &[one.clone(), one].concat()));
    assert_eq!(books.list_booked(), ["5 A"; 2]);
    assert!(books.doubtful.iter().all(|id| books.booked.contains_key(id)), "a retry would be a duplicate");
    assert_eq!(books.days.values().next().unwrap().count_unconfirmed(), Some(0));
}

#[test]
fn a_notified_transfer_is_not_taken_for_another_of_the_same_payer_and_amount() {
    let (first, second) =
        (transfer(2, 5, "", "Müller and Sons INV1"), transfer(2, 5, "", "Müller and Sons INV2"));
    let notice = write_camt("1", None, std::slice::from_ref(&second));
    let statement = write_mt940(0, &[first, second]).replace('ü', "ue");
    let mut books = TestBooks::default();
    books.import(&notice).import(&statement);
    assert_eq!(books.list_booked(), ["5 Mueller and Sons INV1", "5 Müller and Sons INV2"]);
    assert_eq!(books.doubtful.len(), 0);

    // If the texts do not tell, a person decides about both.
    let mut books = TestBooks::default();
    books.import(&notice).import(&statement.replace("SVWZ+", "SVWZ+Credit "));
    assert_eq!((books.list_booked(), books.doubtful.len()), (vec!["5 Müller and Sons INV2"], 2));
}

#[test]
fn equal_transfers_keep_their_places_although_each_format_words_them_differently() {
    let all: Vec<_> = "AABAAAAAA".chars().map(|name| transfer(2, 1, "", &name.to_string())).collect();
    let reworded = |some: &[Transfer]| write_mt940(0, some).replace("SVWZ+", "SVWZ+Credit ");
    let mut books = TestBooks::default();
    books.import(&write_camt("1", Some(7), &all[7..])).import(&reworded(&all[..1])).import(&reworded(&all));
    assert_eq!((books.list_booked().len(), books.count_runs()), (9, 1));
}

#[test]
fn a_collective_entry_counts_once_whichever_message_has_its_transfers() {
    let transfers = format!(
        "<NtryDtls><TxDtls>{}</TxDtls></NtryDtls><NtryDtls><TxDtls>{}</TxDtls></NtryDtls>",
        write_money(12),
        write_money(-2)
    );
    let details = write_document("1", None, &write_entry(2, 10, "R", &transfers));
    let total = write_document("2", Some((0, 10)), &write_entry(2, 10, "R", ""));
    assert_eq!(TestBooks::default().import(&details).import(&total).list_booked(), ["-2", "12"]);
    assert_eq!(TestBooks::default().import(&total).import(&details).list_booked(), ["10"]);
}

/// Returns the details of a collective entry with these transfers.
fn write_details(transfers: &[Transfer]) -> String {
    let write = |Transfer { amount, text, .. }: &Transfer| {
        let (money, party) =
            (write_money(*amount), format!("<RltdPties><Dbtr><Nm>{text}</Nm></Dbtr></RltdPties>"));
        format!("<TxDtls>{money}{party}<RmtInf><Ustrd>{text}</Ustrd></RmtInf></TxDtls>")
    };
    format!("<NtryDtls>{}</NtryDtls>", transfers.iter().map(write).collect::<String>())
}

#[test]
fn transfers_that_are_notified_one_by_one_count_once_beside_their_collective_entry() {
    let parts = [transfer(2, 3, "R1", "A"), transfer(2, 7, "R2", "B")];
    let notice = write_camt("1", None, &parts);
    let fee = write_entry(2, -1, "F", "");
    for details in [String::new(), write_details(&parts)] {
        let total = write_document("2", Some((0, 9)), &(write_entry(2, 10, "S", &details) + &fee));
        let mut books = TestBooks::default();
        books.import(&notice).import(&total).import(&notice).import(&total);
        assert_eq!((books.list_booked(), books.doubtful.len()), (vec!["-1", "3 A", "7 B"], 0));
        assert_eq!(
            (books.days.values().next().unwrap().count_unconfirmed(), books.count_runs()),
            (Some(0), 1)
        );

        let mut books = TestBooks::default();
        books.import(&total).import(&notice).import(&total).import(&notice);
        let booked = if details.is_empty() { vec!["-1", "10"] } else { vec!["-1", "3 A", "7 B"] };
        assert_eq!((books.list_booked(), books.doubtful.len()), (booked, 0));
        assert_eq!(books.days.values().next().unwrap().count_unconfirmed(), Some(0));
    }
}

#[test]
fn a_collective_entry_that_is_partly_notified_adds_its_other_transfers_or_waits() {
    let parts = [transfer(2, 3, "R1", "A"), transfer(2, 3, "R2", "B"), transfer(2, 4, "R3", "C")];
    let notice = write_camt("1", None, &parts[1..2]);
    let total = |details: &str| write_document("2", Some((0, 10)), &write_entry(2, 10, "S", details));
    let listed = total(&write_details(&parts));
    let mut books = TestBooks::default();
    books.import(&notice).import(&listed).import(&listed);
    assert_eq!((books.list_booked(), books.doubtful.len()), (vec!["3 A", "3 B", "4 C"], 0));
    for (first, second, booked) in [
        (&notice, &total(""), "3 B"),
        (&notice, &listed.replace("<Ustrd>", "<Ustrd>Credit "), "3 B"),
        (&total(""), &notice, "10"),
    ] {
        let mut books = TestBooks::default();
        assert_eq!(books.import(first).import(second).list_booked(), [booked]);
        assert!(!books.doubtful.is_empty());
    }
}

#[test]
fn an_entry_that_another_file_has_on_another_day_waits_for_a_person() {
    let (friday, monday) = ([transfer(6, 5, "R", "A")], [transfer(9, 5, "R", "A")]);
    let (notice, statement) = (write_camt("1", None, &friday), write_camt("2", Some(0), &monday));
    for files in [
        vec![&notice, &statement],
        vec![&statement, &notice],
        vec![&statement, &write_mt940(0, &friday)],
        vec![&notice, &write_camt("3", None, &monday), &statement],
    ] {
        let mut books = TestBooks::default();
        for file in files {
            books.import(file);
        }
        assert_eq!((books.list_booked(), books.doubtful.len()), (vec!["5 A"], 1));
    }
}

#[test]
fn a_batch_counts_once_although_its_notification_has_another_reference() {
    let details = write_details(&[transfer(2, 100, "", "A"), transfer(2, 50, "", "B")]);
    let notice = write_document("1", None, &write_entry(2, 150, "N", &details));
    let total = write_document("2", Some((0, 150)), &write_entry(2, 150, "S", ""));
    for (first, second, booked) in [(&notice, &total, vec!["100 A", "50 B"]), (&total, &notice, vec!["150"])]
    {
        let mut books = TestBooks::default();
        books.import(first).import(second).import(first).import(second);
        assert_eq!((books.list_booked(), books.doubtful.len()), (booked, 0));
        assert_eq!(books.days.values().next().unwrap().count_unconfirmed(), Some(0));
    }
}

#[test]
fn a_notified_entry_that_is_booked_with_another_reference_amount_or_day_waits_for_a_person() {
    for (notified, booked) in [
        (transfer(2, 100, "N", "A"), transfer(2, 100, "S", "A")),
        (transfer(2, 100, "N", "A"), transfer(2, 100, "S", "B")),
        (transfer(2, 100, "R", "A"), transfer(2, 98, "R", "A")),
        (transfer(2, 100, "", "A"), transfer(3, 100, "", "A")),
        (transfer(2, 100, "", "A"), transfer(3, 100, "S", "A")),
    ] {
        let (notice, statement) = (write_camt("1", None, &[notified]), write_camt("2", Some(0), &[booked]));
        for (first, second) in [(&notice, &statement), (&statement, &notice)] {
            let mut books = TestBooks::default();
            books.import(first).import(second).import(first).import(second);
            assert_eq!((books.booked.len(), books.doubtful.len()), (1, 1), "{first}\n{second}");
        }
    }
}

#[test]
fn a_transfer_that_is_notified_and_booked_every_day_needs_no_person() {
    let mut books = TestBooks::default();
    for day in 2..5 {
        let one = [transfer(day, 5, "", "A")];
        books.import(&write_camt(&day.to_string(), None, &one));
        books.import(&write_camt("S", Some(i64::from(day) * 5), &one));
    }
    assert_eq!((books.list_booked(), books.doubtful.len()), (vec!["5 A"; 3], 0));
}

#[test]
fn a_notification_with_less_than_its_summary_is_refused_unless_it_is_a_page() {
    let write = |page: &str, count: u8, sum: u8| {
        let total = format!("<TtlNtries><NbOfNtries>{count}</NbOfNtries><Sum>{sum}</Sum></TtlNtries>");
        write_document(
            "1",
            None,
            &format!("{page}<TxsSummry>{total}</TxsSummry>{}", write_entry(2, 100, "R", "")),
        )
    };
    for (file, cause) in [(write("", 2, 150), "2 as `NbOfNtries`"), (write("", 1, 150), "150 as `Sum`")] {
        let error = read(&file).unwrap_err().to_string();
        assert!(error.contains(cause), "{error}");
    }
    let page = "<NtfctnPgntn><PgNb>1</PgNb><LastPgInd>false</LastPgInd></NtfctnPgntn>";
    for file in [write("", 1, 100), write(page, 2, 150)] {
        assert_eq!(read_column(&file, "amount"), ["100"]);
    }
}

#[test]
fn former_ids_are_those_of_the_named_expressions_and_of_mt940() {
    let entries = [5, 7, 5].map(|amount| {
        write_entry(23, amount, "R1", "").replace("</Amt>", ".00</Amt>").replace("-03-", "-12-")
    });
    let statements = read(&write_document("9", Some((0, 17)), &entries.concat())).unwrap();
    let ids: Vec<&str> = statements[0].entries.iter().map(|entry| &*entry.former_ids[0]).collect();
    assert_eq!(ids, ["fce0c408d10a9af2efa0864b", "41eb5fba9391b391d83fd111", "a905b54759b83e9ec63aeb87"]);
    let file = write_mt940(0, &[transfer(2, 5, "R1", "A")]);
    let plain = mt940::read(&file).unwrap();
    let id = plain.path("statements.0.lines.0.id").unwrap().to_plain_text();
    assert_eq!(read(&file).unwrap()[0].entries[0].former_ids, [id]);
}

#[test]
fn every_text_of_a_transfer_is_read_however_often_it_repeats() {
    let details = "<NtryDtls><TxDtls><Refs><EndToEndId>E</EndToEndId></Refs><RmtInf><Ustrd>U1</Ustrd><Ustrd>U2</Ustrd>\
        <Strd><RfrdDocInf><Nb>N1</Nb></RfrdDocInf><RfrdDocInf><Nb>N2</Nb><LineDtls><Id><Nb>L</Nb></Id></LineDtls></RfrdDocInf></Strd>\
        <Strd><CdtrRefInf><Ref>C</Ref></CdtrRefInf><AddtlRmtInf>A1</AddtlRmtInf><AddtlRmtInf>A2</AddtlRmtInf></Strd></RmtInf>\
        <RtrInf><AddtlInf>R1</AddtlInf><AddtlInf>R2</AddtlInf></RtrInf><AddtlTxInf>T</AddtlTxInf></TxDtls></NtryDtls><AddtlNtryInf>Y</AddtlNtryInf>";
    let file = write_document("1", None, &write_entry(2, 5, "R", details));
    for file in [file.replace("Ntfctn", "Rpt"), file] {
        let line = ["text", "details", "reference", "information", "reversal"]
            .map(|name| read_column(&file, name).concat());
        assert_eq!(line, ["N1 N2 L C A1 A2 U1 U2", "T Y", "E", "N1 N2 L C A1 A2 U1 U2 T E R1 R2 Y", "true"]);
    }
}

fn write_remittance(remittance: &str) -> String {
    let details = format!("<NtryDtls><TxDtls><RmtInf>{remittance}</RmtInf></TxDtls></NtryDtls>");
    write_document("1", None, &write_entry(2, 5, "R", &details))
}

#[test]
fn a_text_that_fills_a_line_is_whole_wherever_it_is_cut() {
    let text = "INV-1001 INV-1002";
    let cuts = (0..text.len()).map(|place| text.split_at(place));
    for (head, tail) in cuts.chain([("INV-1001", "INV-1002")]) {
        let filler = "ü".repeat(139 - head.len());
        let file =
            write_remittance(&format!("<Ustrd>{filler} {head}</Ustrd><Ustrd>{tail}</Ustrd><Ustrd>7</Ustrd>"));
        assert_eq!(read_column(&file, "text"), [format!("{filler} {text} 7")]);
    }
}

#[test]
fn a_document_has_the_amount_that_is_stated_in_the_currency_of_the_account() {
    let documents = [
        ("<RfrdDocInf><Nb>A</Nb></RfrdDocInf><CdtrRefInf><Ref>X</Ref></CdtrRefInf>", "EUR", "4.5"),
        ("<CdtrRefInf><Ref>B</Ref></CdtrRefInf>", "EUR", "2"),
        ("<RfrdDocInf><Tp><CdOrPrtry><Cd>CREN</Cd></CdOrPrtry></Tp><Nb>C</Nb></RfrdDocInf>", "EUR", "1.5"),
        ("<RfrdDocInf><Nb>D</Nb></RfrdDocInf>", "USD", "3"),
    ];
    let documents = documents.map(|(number, currency, amount)| {
        format!(
            r#"<Strd>{number}<RfrdDocAmt><RmtdAmt Ccy="{currency}">{amount}</RmtdAmt></RfrdDocAmt></Strd>"#
        )
    });
    let statements = read(&write_remittance(&documents.concat())).unwrap();
    let found = statements[0].entries[0].lines[0]
        .documents
        .iter()
        .map(|(number, amount)| format!("{number} {amount}"));
    assert_eq!(found.collect::<Vec<_>>(), ["A 4.5", "B 2", "C -1.5"]);
}

#[test]
fn a_mistake_in_camt_is_named_with_its_place() {
    let file = write_document("1", Some((0, 5)), &write_entry(2, 5, "R", ""));
    for (from, to, part) in [
        (
            "<Ntry><Amt Ccy=\"EUR\">5",
            "<Ntry><Amt Ccy=\"EUR\">-5",
            "not negative, with its currency as `Ccy`, line 2 column 1",
        ),
        ("<Ntry><Amt Ccy=\"EUR\">5", "<Ntry><Amt Ccy=\"EUR\">6", "must add up to the closing balance"),
        ("<Ntry><Amt Ccy=\"EUR\">", "<Ntry><Amt Ccy=\"USD\">", "in the currency of the balance"),
        ("BOOK", "BOOKED", "not `BOOKED`"),
        ("2026-03-02", "02.03.2026", "`BookgDt/Dt` is not a date"),
        ("Stmt", "Other", "there is no statement"),
    ] {
        let error = read(&file.replace(from, to)).unwrap_err().to_string();
        assert!(error.contains(part), "{error}");
    }
}

#[test]
fn mt940_is_read_with_any_line_end_and_a_text_that_wraps_before_a_tag() {
    let file = write_mt940(0, &[transfer(2, 5, "R", "A")]).replace("?32", " at 10\n:20:15?32");
    for end in ["\n", "\r\n", "\r", "@@"] {
        assert_eq!(read_column(&file.replace('\n', end), "text"), ["SVWZ+A at 10:20:15"], "{end:?}");
    }
    let cut_off = file[..file.find(":62F:").unwrap()].to_owned() + &file;
    assert!(read(&cut_off).unwrap_err().to_string().contains("no closing balance"));
}

#[test]
fn the_dialects_of_mt940_lose_no_text() {
    for (fields, text, information) in [
        (":86:000>1098>20INV1>32Acme", "INV1", "INV1 Acme 98"),
        (":86:020\n:86:020~00VE02~20INV1\n:86:~21INV2", "INV1 INV2", "INV1 INV2 VE02"),
        (":86:166?20Paid? INV1?21INV2", "Paid? INV1 INV2", "Paid? INV1 INV2"),
        (":86:/REMI//CDTRREFTP//CD/SCOR/CDTRREF/INV1", "INV1", "/REMI//CDTRREFTP//CD/SCOR/CDTRREF/INV1"),
        (":86:/REMI/INV1/REMI/INV2", "INV1 INV2", "/REMI/INV1/REMI/INV2"),
        ("INV1\n:NS:01INV2\n02INV3", "", "INV1 INV2 INV3"),
    ] {
        let file =
            format!(":20:X\n:25:1\n:60F:C260302EUR0,\n:61:260302C5,NTRFNONREF\n{fields}\n:62F:C260302EUR5,");
        assert_eq!(
            ["text", "information"].map(|name| read_column(&file, name).concat()),
            [text, information]
        );
    }
}

#[test]
fn an_account_has_one_key_however_it_is_written() {
    for account in
        [IBAN, "DE89 3704 0044 0532 0130 00", "COBADEFF/DE89370400440532013000EUR", "37040044/0532013000EUR"]
    {
        assert_eq!(normalize_account(account, "EUR"), "370400440532013000");
    }
}

#[test]
#[ignore = "full: long"]
fn fifty_thousand_equal_transfers_are_recognized() {
    let transfers = vec![transfer(2, 5, "", "A"); 50_000];
    let mut books = TestBooks::default();
    books.import(&write_mt940(0, &transfers[..30_000])).import(&write_mt940(100_000, &transfers[20_000..]));
    assert_eq!((books.booked.len(), books.count_runs()), (50_000, 1));
}

/// Returns the transfers of some days, with few amounts and texts, so that many are equal. Their balance never repeats.
fn generate_transfers() -> impl Strategy<Value = Vec<Transfer>> {
    (prop::collection::vec((2_u8..5, 1_i64..3, "[AB]"), 1..14), any::<bool>()).prop_map(
        |(mut all, have_references)| {
            all.sort_by_key(|(day, ..)| *day);
            let reference = |place: usize| if have_references { format!("R{place}") } else { String::new() };
            all.into_iter()
                .enumerate()
                .map(|(place, (day, amount, text))| transfer(day, amount, &reference(place), &text))
                .collect()
        },
    )
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 400, failure_persistence: None, ..ProptestConfig::default() })]

    /// Money also leaves, so a balance may return, and a day may list its transfers in another order in each file.
    #[test]
    fn statements_of_whole_days_count_once_and_need_no_person(
        days in prop::collection::vec(prop::collection::vec((prop::sample::select(vec![-2_i64, -1, 1, 2]), "[AB]"), 1..5), 1..6),
        cuts in prop::collection::vec((0_usize..6, 1_usize..4, any::<bool>(), any::<bool>()), 0..8),
    ) {
        let list = |from: usize, to: usize, is_reversed: bool| -> Vec<Transfer> {
            let list_day = |day: usize| {
                let date = u8::try_from(day + 1).unwrap();
                let mut all: Vec<_> = days[day].iter().map(|(amount, text)| transfer(date, *amount, "", text)).collect();
                if is_reversed {
                    all.reverse();
                }
                all
            };
            (from..to).flat_map(list_day).collect()
        };
        let mut books = TestBooks::default();
        for (start, length, is_camt, is_reversed) in cuts.into_iter().chain([(0, days.len(), true, false)]) {
            let start = start % days.len();
            let opening = list(0, start, false).iter().map(|one| one.amount).sum();
            let some = list(start, days.len().min(start + length), is_reversed);
            books.import(&if is_camt { write_camt("1", Some(opening), &some) } else { write_mt940(opening, &some) });
        }
        let mut expected: Vec<String> =
            list(0, days.len(), false).iter().map(|one| format!("{} {}", one.amount, one.text)).collect();
        expected.sort();
        prop_assert_eq!(books.list_booked(), expected);
        prop_assert!(books.doubtful.is_empty());
    }

    /// Files begin and end anywhere, come in any order and either format, and together have every transfer.
    #[test]
    fn each_transfer_counts_once_however_statements_are_cut(
        transfers in generate_transfers(),
        cuts in prop::collection::vec((0_usize..14, 1_usize..8, 0_u8..3), 0..8),
    ) {
        let (mut books, mut covered) = (TestBooks::default(), BTreeSet::new());
        let whole = (0, transfers.len(), 0);
        // References of camt and MT940 need not agree, so no rule can tell which of two equal transfers a notification has meant.
        let has_twin = |one: &Transfer| {
            transfers.iter().filter(|other| (other.day, other.amount) == (one.day, one.amount)).count() > 1
        };
        let (mut has_notified_twin, mut is_ambiguous) = (false, false);
        for (number, (start, length, format)) in cuts.into_iter().chain([whole]).enumerate() {
            let start = start % transfers.len();
            let some = &transfers[start..transfers.len().min(start + length)];
            let opening = transfers[..start].iter().map(|one| one.amount).sum();
            let is_notification = format == 2 && !some[0].reference.is_empty();
            books.import(&match format {
                0 => write_mt940(opening, some),
                _ => write_camt(&number.to_string(), (!is_notification).then_some(opening), some),
            });
            if !is_notification {
                covered.extend(start..start + some.len());
            }
            let runs = covered.iter().filter(|place| **place == 0 || !covered.contains(&(**place - 1))).count();
            has_notified_twin |= is_notification && some.iter().any(has_twin);
            is_ambiguous |= has_notified_twin && format == 0 && some.len() < transfers.len();
            if !is_ambiguous {
                prop_assert_eq!(usize::try_from(books.count_runs()).unwrap(), runs, "each gap shows, and nothing else");
            }
        }
        let mut expected: Vec<String> = transfers.iter().map(|one| format!("{} {}", one.amount, one.text)).collect();
        expected.sort();
        prop_assert_eq!(books.list_booked(), expected);
    }
}
