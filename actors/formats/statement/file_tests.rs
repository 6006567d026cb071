//! Tests of tables, OFX and BAI2, with rows of our own in each bank's layout.

use syncline_model::document::{Item, Reader};

use super::*;

/// Each has a receipt of 1,250.50 by `Müller GmbH` for INV-7 on 2026-12-23, and a debit of 20.00 a day later.
const SAMPLES: [(&str, &str); 9] = [
    ("revolut", include_str!("samples/revolut.csv")),
    ("paypal", include_str!("samples/paypal.csv")),
    ("paypal_de", include_str!("samples/paypal_de.csv")),
    ("wise", include_str!("samples/wise.csv")),
    ("sparkasse", include_str!("samples/sparkasse.csv")),
    ("dkb", include_str!("samples/dkb.csv")),
    ("ing", include_str!("samples/ing.csv")),
    ("chase", include_str!("samples/chase.csv")),
    ("plain", include_str!("samples/plain.csv")),
];

const OFX: &str = include_str!("samples/bank.ofx");
const BAI2: &str = include_str!("samples/bank.bai");

fn read_with(banks: &[&str], bytes: &[u8], account: Option<&str>) -> Result<StatementFile, StatementError> {
    let reader = Reader::default();
    let read =
        |text: &&str| BankLayout::read(&Item::root(&reader.read("bank", text).unwrap(), &reader)).unwrap();
    let mut format = BodyFormat::of(FormatKind::Statement);
    format.set_banks(banks.iter().map(read).collect());
    assert!(reader.problems().is_empty(), "{}", reader.problems());
    format.read_statement_file(bytes, None, account)
}

fn read(text: &str) -> StatementFile {
    read_with(&[], text.as_bytes(), None).unwrap()
}

/// Returns these members of each line, with spaces between them.
fn list(file: &StatementFile, members: &str) -> Vec<String> {
    let all = to_value(&file.statements);
    let lines = all
        .get("statements")
        .unwrap()
        .as_list()
        .unwrap()
        .iter()
        .flat_map(|one| one.get("lines").unwrap().as_list().unwrap());
    lines
        .map(|line| {
            members
                .split(' ')
                .map(|name| line.get(name).unwrap().to_plain_text())
                .collect::<Vec<_>>()
                .join(" ")
        })
        .collect()
}

fn read_row(cells: &str) -> String {
    let file = read(&format!("date;amount;currency\n{cells}\n"));
    list(&file, "date amount").into_iter().chain(file.refused.into_iter().map(|(_, why)| why)).collect()
}

#[test]
fn each_shipped_layout_is_read_however_it_is_saved() {
    for (layout, text) in SAMPLES {
        let (latin, ..) = encoding_rs::WINDOWS_1252.encode(text);
        let wide: Vec<u8> = format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        let others = [
            text.replace('\n', "\r\n"),
            format!("\u{feff}{text}\n\n"),
            format!("My export\n\n{}", text.trim_end()),
        ];
        let ids = list(&read(text), "id");
        for bytes in [text.as_bytes(), &latin, &wide].into_iter().chain(others.iter().map(String::as_bytes)) {
            let file = read_with(&[], bytes, None).unwrap();
            assert_eq!(
                (&*file.read_as, &file.refused, &file.notes),
                (&*format!("the layout `{layout}`"), &vec![], &vec![])
            );
            assert_eq!(list(&file, "date amount"), ["2026-12-23 1250.50", "2026-12-24 -20.00"], "{layout}");
            let first = &list(&file, "kind name text")[0];
            assert!(
                first.starts_with("transfer Müller GmbH ") && first.contains("INV-7"),
                "{layout}: {first}"
            );
            assert_eq!(list(&file, "id"), ids, "{layout}");
        }
    }
}

#[test]
fn a_notation_with_one_meaning_is_read_and_one_with_two_is_refused() {
    for day in [
        "23-12-2026",
        "12/23/2026",
        "23.12.26",
        "2026-12-23 09:14:22",
        "2026/12/23",
        "20261223",
        "23 Dec 2026",
        "2026-12-23T09:14:22Z",
    ] {
        assert_eq!(read_row(&format!("{day};1;eur;")), "2026-12-23 1.00", "{day}");
    }
    for (cell, amount) in [
        ("1.250,5", "1250.50"),
        ("1,250.50", "1250.50"),
        ("1 250,50 €", "1250.50"),
        ("1'250.50", "1250.50"),
        ("1.000.000", "1000000.00"),
    ] {
        assert_eq!(read_row(&format!("2026-12-23;{cell};EUR")), format!("2026-12-23 {amount}"), "{cell}");
    }
    for cell in ["250,00-", "(250.00)", "250,00 S", "−250", "-€250"] {
        assert_eq!(read_row(&format!("2026-12-23;{cell};EUR")), "2026-12-23 -250.00", "{cell}");
    }
    for (cells, why) in [
        ("11/12/2026;1;EUR", "may have the day or the month first"),
        ("46349;1;EUR", "is no day"),
        ("2026-02-30;1;EUR", "is no day"),
        ("2026-12-23;1.250;EUR", "separator of thousands"),
        ("2026-12-23;12,50.00;EUR", "is no amount"),
        ("2026-12-23;$5;EUR", "is no amount"),
        ("2026-12-23;0.5;JPY", "is no amount"),
        ("2026-12-23;#REF!;EUR", "`#REF!` in the column `amount` is a spreadsheet's error"),
        (";5;EUR", "the column `date` is empty"),
        ("2026-12-23;5;EUR;x", "is a quote missing?"),
    ] {
        assert!(read_row(cells).contains(why), "{cells}: {}", read_row(cells));
    }
    assert_eq!(read_row("11/12/2026;1;EUR\n11/13/2026;2;EUR"), "2026-11-12 1.002026-11-13 2.00");
}

#[test]
fn a_file_whose_days_contradict_its_layout_is_not_guessed() {
    let file = read(&SAMPLES[7].1.replace("12/24/2026", "24/12/2026").replace("12/23/2026", "11/12/2026"));
    assert_eq!((list(&file, "date"), file.refused.len()), (vec!["2026-12-24".to_owned()], 1));
}

#[test]
fn overlapping_exports_without_ids_count_each_transfer_once() {
    let rows = ["23.12.26;5;EUR;A", "23.12.26;5;EUR;B", "23.12.26;5;EUR;B"];
    let (mut known, mut new) = (BookingDay::default(), Vec::new());
    for export in [vec![rows[1]], vec![rows[0], rows[1]], vec![rows[2], rows[1], rows[0]], vec![rows[0]]] {
        let file = read(&format!("date;amount;currency;text\n{}\n", export.join("\n")));
        let parts = file.statements[0].split_days();
        let outcome = known.recognize(&parts[0]);
        new.push(outcome.list_new_ids().len());
        known.add(&outcome.to_record().map_or_default(|record| record.entries)).unwrap();
        assert!(outcome.into_lines().all(|(_, doubt)| doubt.is_none()));
    }
    assert_eq!(new, [1, 1, 1, 0]);
}

#[test]
fn a_missing_row_breaks_the_chain_and_a_sorted_file_does_not() {
    let head = "TransferWise ID,Date,Amount,Currency,Running Balance\n";
    let rows =
        ["a,20-12-2026,10,EUR,10", "b,21-12-2026,5,EUR,15", "c,22-12-2026,7,EUR,22", "d,23-12-2026,1,EUR,23"];
    let balances = |places: &[usize]| {
        let file = read(
            &(head.to_owned() + &places.iter().map(|place| rows[*place]).collect::<Vec<_>>().join("\n")),
        );
        let runs = file
            .statements
            .iter()
            .map(|one| one.balances.map(|(from, to)| format!("{} to {}", from.amount, to.amount)).unwrap());
        runs.chain(file.notes.clone()).collect::<Vec<_>>()
    };
    assert_eq!(balances(&[2, 0, 3, 1]), ["0.00 to 23.00"]);
    let gap =
        "the balance in line 3 does not follow from the row before it: rows are missing, or were changed";
    assert_eq!(balances(&[3, 2, 0]), ["0.00 to 10.00", "15.00 to 23.00", gap]);
}

#[test]
fn a_fee_is_a_line_of_its_own_and_an_unknown_word_pays_nothing() {
    let text = SAMPLES[2]
        .1
        .replacen("\"0,00\",\"1.250,50\"", "\"-2,50\",\"1.248,00\"", 1)
        .replace("Storniert", "Einbehalten");
    let file = read(&text.replacen("Handyzahlung", "Spende", 1));
    assert_eq!(list(&file, "amount kind")[..3], ["1250.50 unknown", "-2.50 fee", "7.00 transfer"]);
    assert!(list(&file, "doubt")[2].starts_with("`Einbehalten` in the column `Status`"));
}

#[test]
fn a_debit_that_shares_two_of_payer_amount_and_number_is_a_return() {
    for (debit, kind) in [
        ("-119;Acme;x", "return"),
        ("-119;Visa;Back INV1", "return"),
        ("-122;Acme;inv1", "return"),
        ("-119;Other;INV2", "transfer"),
        ("-50;Acme;Rent", "transfer"),
    ] {
        let file = read(&format!(
            "date;currency;amount;name;text\n2026-10-01;EUR;119;Acme;INV1\n2026-12-01;EUR;{debit}\n"
        ));
        assert_eq!(list(&file, "kind"), ["transfer", kind], "{debit}");
    }
}

#[test]
fn of_equal_receipts_a_return_takes_the_one_whose_number_it_has() {
    let rows = "2026-10-01;EUR;49;Acme;INV1\n2026-11-01;EUR;49;Acme;INV2\n2026-11-05;EUR;-49;Acme;Back INV1";
    let file = read(&format!("date;currency;amount;name;text\n{rows}\n"));
    assert_eq!(list(&file, "returns")[2], list(&file, "id")[0]);
}

#[test]
fn a_row_that_fails_later_is_taken_back() {
    let [booked, failed] = ["COMPLETED", "REVERTED"]
        .map(|state| read(&format!("id,date,amount,currency,State\nT,2026-12-23,5,EUR,{state}\n")));
    let (mut known, parts) = (BookingDay::default(), booked.statements[0].split_days());
    let failed = &failed.failed[0].split_days()[0];
    assert_eq!(failed.take_back("2026-12-23", &known), []);
    let record = known.recognize(&parts[0]).to_record().unwrap();
    known.add(&record.entries).unwrap();
    let [line] = &failed.take_back("2026-12-23", &known)[..] else { panic!("one line") };
    assert_eq!(
        [line.get("amount"), line.get("kind")].map(|one| one.unwrap().to_plain_text()),
        ["-5.00", "return"]
    );
}

#[test]
fn an_unknown_layout_is_refused_with_a_proposal_that_reads_it() {
    let text = "Account,GB33BUKB20201555555555\n\nPosted,Counterparty,Details,Paid out (GBP),Paid in (GBP),Balance,Status\n\
        23/12/2026,Acme,INV-7,,\"1,250.50\",\"1,250.50\",Posted\n24/12/2026,Shop,Card,20.00,,\"1,230.50\",Posted\nTotal,,,20.00,\"1,250.50\",,\n";
    let Err(StatementError::UnknownLayout(proposal)) = read_with(&[], text.as_bytes(), None) else {
        panic!("it is unknown")
    };
    let file = read_with(&[&proposal.to_yaml("house")], text.as_bytes(), None).unwrap();
    assert_eq!(
        list(&file, "account date amount currency name text"),
        [
            "GB33BUKB20201555555555 2026-12-23 1250.50 GBP Acme INV-7",
            "GB33BUKB20201555555555 2026-12-24 -20.00 GBP Shop Card"
        ]
    );
    assert_eq!(file.notes, ["line 6 is no transfer, and was left out"]);
    assert!(read_with(&[], b"Dear customer,\nhello", None).unwrap_err().to_string().contains("OFX, BAI2"));
}

#[test]
fn a_proposal_takes_the_account_by_its_number_and_finds_a_column_without_a_name() {
    let text = "Bezeichnung Auftragskonto;Nummer Auftragskonto;Buchungstag;Verwendungszweck;Währung;Umsatz; \n\
        Giro;DE02120300000000202051;30.12.2026;Rent;EUR;59,90;S\nGiro;DE02120300000000202051;31.12.2026;INV-6;EUR;93,36;H\n";
    let Err(StatementError::UnknownLayout(proposal)) = read_with(&[], text.as_bytes(), None) else {
        panic!("it is unknown")
    };
    let file = read_with(&[&proposal.to_yaml("house")], text.as_bytes(), None).unwrap();
    assert_eq!(
        list(&file, "account amount"),
        ["DE02120300000000202051 -59.90", "DE02120300000000202051 93.36"]
    );
}

#[test]
fn a_file_that_fits_two_accounts_needs_its_own_named() {
    let banks = ["{bank: main, like: chase, account: 111}", "{bank: savings, like: chase, account: 222}"];
    let read = |account| read_with(&banks, SAMPLES[7].1.as_bytes(), account);
    assert_eq!(
        read(None).unwrap_err(),
        StatementError::WhichAccount(vec!["main".to_owned(), "savings".to_owned()])
    );
    let statement = &read(Some("savings")).unwrap().statements[0];
    assert_eq!(
        (statement.account_key(), statement.former_account_key()),
        ("222-USD".to_owned(), Some("CHASE-USD".to_owned()))
    );
    assert!(read(Some("other")).is_err());
}

#[test]
fn ofx_and_bai2_are_read_whole_or_not_at_all() {
    let members = "account date amount kind text";
    assert_eq!(
        list(&read(OFX), members),
        ["1/22 2026-12-23 1250.50 transfer M & S INV-7", "1/22 2026-12-24 1.25 other "]
    );
    assert_eq!(
        list(&read(BAI2), members),
        ["22 2026-12-23 1250.50 transfer ACME, INC,INV-7", "22 2026-12-23 -20.00 return "]
    );
    assert!(read(BAI2).statements[0].balances.is_some());
    for text in [OFX, BAI2] {
        for end in 4..text.rfind(['<', ',']).unwrap() - 12 {
            assert!(read_with(&[], &text.as_bytes()[..end], None).is_err(), "{}", &text[..end]);
        }
    }
    assert!(
        read_with(&[], BAI2.replace("555,2000", "555,200").as_bytes(), None)
            .unwrap_err()
            .to_string()
            .contains("do not add up")
    );
}

#[test]
fn the_banks_code_says_whether_a_credit_may_be_a_payment() {
    for (code, text, kind) in [
        ("NTRF", "166?20A", "transfer"),
        ("NINT", "A", "other"),
        ("NMSC", "814?20A", "other"),
        ("NTRF", "159?20A", "return"),
        ("NXYZ", "A", "unknown"),
        ("N051", "A", "transfer"),
    ] {
        let file = read(&format!(
            ":20:X\n:25:1/2\n:60F:C261222EUR0,\n:61:261223C5,{code}NONREF\n:86:{text}\n:62F:C261223EUR5,\n"
        ));
        assert_eq!(list(&file, "kind"), [kind], "{code} {text}");
    }
    for (code, kind) in [
        ("PMNT/RCDT/ESCT", TransactionKind::Transfer),
        ("ACMT/MCOP/INTR", TransactionKind::Other),
        ("PMNT/ICDT/OTHR", TransactionKind::Other),
        ("", TransactionKind::Transfer),
    ] {
        assert_eq!(codes::read_camt(code, true), kind, "{code}");
    }
}

#[test]
fn one_long_subfield_splits_no_other() {
    let text = "166?20SVWZ+Zahlung fuer   INV2026?210004?22a subfield of thirty letters x";
    let file = read(&format!(
        ":20:X\n:25:1/2\n:60F:C261222EUR0,\n:61:261223C5,NTRFNONREF\n:86:{text}\n:62F:C261223EUR5,\n"
    ));
    assert!(list(&file, "text")[0].contains("INV20260004 a"));
}
