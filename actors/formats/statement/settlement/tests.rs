use syncline_model::document::{Item, Reader};
use syncline_model::value::Value;

use super::layout::SettlementLayout;
use crate::statement::StatementFile;
use crate::{BodyFormat, FormatKind};

const ADYEN: &str = include_str!("samples/adyen.csv");
const MOLLIE: &str = include_str!("samples/mollie.csv");
const PAYPAL: &str = include_str!("samples/paypal.csv");

fn read_with(text: &[u8], declared: &[&str]) -> StatementFile {
    let reader = Reader::default();
    let read = |text: &&str| {
        SettlementLayout::read(&Item::root(&reader.read("layout", text).unwrap(), &reader)).unwrap()
    };
    let mut format = BodyFormat::of(FormatKind::Statement);
    format.set_settlements(declared.iter().map(read).collect());
    assert!(reader.problems().is_empty(), "{}", reader.problems());
    format.read_statement_file(text, None, None).unwrap()
}

fn read(text: &str) -> StatementFile {
    read_with(text.as_bytes(), &["{settlement: paypal, like: paypal}"])
}

fn list(file: &StatementFile, members: &[&str]) -> Vec<String> {
    let describe = |line: Value| {
        let find = |name: &&str| {
            let plural = format!("record.{name}s");
            [(*name).to_owned(), format!("record.{name}"), plural, format!("record.settled.{name}")]
                .into_iter()
                .find_map(|path| line.path(&path))
        };
        let write = |value: &Value| {
            let text = value.to_plain_text();
            syncline_model::money::MoneyAmount::parse(&text).map_or(text, |money| money.amount.to_string())
        };
        members.iter().filter_map(find).map(write).collect::<Vec<_>>().join(" ").trim().to_owned()
    };
    file.settled.iter().map(|line| describe(line.to_value())).collect()
}

fn list_amounts(text: &str) -> Vec<String> {
    list(&read(text), &["kind", "amount", "currency", "fee", "converted", "until", "code"])
}

fn list_refusals(text: &str) -> Vec<String> {
    let file = read(text);
    assert!(file.settled.is_empty());
    file.refused.iter().map(|(line, why)| format!("{line}: {why}")).collect()
}

#[test]
fn each_shipped_layout_gives_payouts_with_their_fees() {
    let adyen = [
        "charge 1250.50 EUR 12.50",
        "charge 100.00 USD 1.00",
        "refund -20.00 EUR 0.00",
        "fee -0.33 EUR 0.00",
        "reserve -100.00 EUR 0.00",
        "payout -1206.67 EUR 13.83 90.00 2026-12-23",
    ];
    assert_eq!(list_amounts(ADYEN), adyen);
    let mollie = [
        "charge 1250.50 EUR 0.00",
        "refund -20.00 EUR 0.00",
        "fee -0.70 EUR 0.00",
        "payout -1229.80 EUR 0.70 2027-01-20",
    ];
    assert_eq!(list_amounts(MOLLIE), mollie);
    let paypal =
        ["charge 1250.50 EUR 31.49", "refund -20.00 EUR 0.00", "payout -1000.00 EUR 0.00 2026-12-23"];
    assert_eq!(list_amounts(PAYPAL), paypal);
    assert_eq!(list(&read(MOLLIE), &["payout"])[0], "mollie-7654321.2612.02-EUR");
    assert_eq!(list(&read(PAYPAL), &["payout"]), ["", "", ""]);
}

#[test]
fn paypals_file_stays_a_banks_until_it_is_declared() {
    let file = read_with(PAYPAL.as_bytes(), &[]);
    assert!(file.settled.is_empty() && !file.statements.is_empty());
    assert!(file.notes.iter().any(|note| note.contains("settlement: paypal")), "{:?}", file.notes);
}

#[test]
fn a_file_as_people_save_it_gives_the_same_lines() {
    for sample in [ADYEN, MOLLIE, PAYPAL] {
        let members = ["id", "kind", "date", "amount", "fee", "payout", "references"];
        let (header, rows) = sample.split_once('\n').unwrap();
        let mut expected = list(&read(sample), &members);
        expected.sort();
        let utf16: Vec<u8> =
            [0xfeff].into_iter().chain(sample.encode_utf16()).flat_map(u16::to_le_bytes).collect();
        let reversed: Vec<&str> = rows.lines().rev().collect();
        for variant in [
            format!("\u{feff}{}\r\n\r\n", sample.replace('\n', "\r\n")).into_bytes(),
            format!("Report of December\n\n{}\n{rows}Total,1.00\n", header.to_uppercase()).into_bytes(),
            format!("{header}\n{}", reversed.join("\n")).into_bytes(),
            sample.replace(".50", ".5").replace(",-20.00", ",-20").into_bytes(),
            sample.replace(",17\n", ",17.0\n").into_bytes(),
            sample.chars().map(|letter| u8::try_from(letter).unwrap()).collect(),
            utf16,
        ] {
            let file = read_with(&variant, &["{settlement: paypal, like: paypal}"]);
            let mut lines = list(&file, &members);
            lines.sort();
            assert_eq!(
                (lines, file.refused),
                (expected.clone(), vec![]),
                "{}",
                String::from_utf8_lossy(&variant)
            );
        }
    }
}

#[test]
fn a_row_of_an_unknown_kind_is_kept_with_its_word() {
    let unknown = |text: &str| {
        list_amounts(text).into_iter().filter(|line| line.starts_with("unknown")).collect::<Vec<_>>()
    };
    assert_eq!(
        unknown(&ADYEN.replace("DepositCorrection", "ManualCorrected")),
        ["unknown -100.00 EUR 0.00 ManualCorrected"]
    );
    assert_eq!(
        unknown(&PAYPAL.replace("Payment Refund", "General Payment")),
        ["unknown -20.00 EUR 0.00 General Payment"]
    );
    let status = unknown(&PAYPAL.replace("Refund,Completed", "Refund,Held"));
    assert_eq!(status, ["unknown -20.00 EUR 0.00 Payment Refund with the status Held"]);
    let loan = MOLLIE.replace("Withheld fees MOL-NL-R2026.0000000042", "Repayment");
    assert_eq!(
        list_amounts(&loan)[2..],
        ["unknown -0.70 EUR 0.00 Repayment", "payout -1229.80 EUR 0.00 2027-01-20"]
    );
    let taught = read_with(loan.as_bytes(), &["{settlement: mollie, like: mollie, types: {fee: Repay*}}"]);
    assert_eq!(list(&taught, &["kind", "fee"])[2..], ["fee 0.00", "payout 0.70"]);
}

#[test]
fn a_payout_is_read_whole_or_not_at_all() {
    let rows: Vec<&str> = ADYEN.lines().collect();
    let cut = list_refusals(&[&rows[..2], &rows[3..]].concat().join("\n"));
    assert_eq!(
        cut,
        [
            "2: settlement `17` leaves -89.00 EUR with its payout: export all of its rows, so none of it was read"
        ]
    );
    for spoiled in
        [MOLLIE.replace("EUR,-0.70,7", "EUR,#VALUE!,7"), MOLLIE.replace("Withheld fees", "Withheld, fees")]
    {
        let refusals = list_refusals(&spoiled);
        assert!(
            refusals[0].starts_with("5: ") && refusals[1].contains("none of it was read"),
            "{refusals:?}"
        );
    }
}

#[test]
fn equal_rows_are_two_lines_and_a_withdrawals_fee_is_one() {
    let twice = format!("{MOLLIE}{}\n", MOLLIE.lines().last().unwrap());
    let ids = list(&read(&twice), &["id"]);
    assert!(ids[2] != ids[3] && list(&read(MOLLIE), &["id"])[..3] == ids[..3], "{ids:?}");
    let renumber =
        |first, second| ADYEN.replace("KD3W8R2N5T7XQ401", first).replace("KD3W8R2N5T7XQ402", second);
    let [whole, cut] =
        [renumber("8815123456789012", "8815123456789013"), renumber("8815123456789010", "8815123456789010")];
    assert_eq!(list(&read(&cut), &["id"]), list(&read(&whole), &["id"]));
    let instant = PAYPAL.replace("0.00,\"-1,000.00\"", "-10.00,\"-1,010.00\"");
    assert_eq!(list_amounts(&instant)[2..], ["payout -1000.00 EUR 0.00 2026-12-23", "fee -10.00 EUR 0.00"]);
}
