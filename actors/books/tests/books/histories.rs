//! Seeded histories of three months, booked by a plain double-entry clerk, and then spoilt.

use std::collections::BTreeSet;

use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value as Json, json};
use syncline_books::FindingStanding;

use crate::company::{Company, entry, euros, invoice, line, list_findings, order, paid_order, payment, with};

const ORDERS: usize = 40;
const MONTHS: [&str; 3] = ["2026-10", "2026-11", "2026-12"];

/// Returns the day that is so many days after 30 September.
fn write_day(days: i64) -> String {
    jiff::civil::date(2026, 9, 30).saturating_add(jiff::Span::new().days(days)).to_string()
}

/// Few different amounts, so that many records could be mistaken for each other.
fn build_history(chance: &mut StdRng) -> Company {
    let mut company = Company { ledger: json!({"clearing_before": [euros(700)]}), ..Company::new(&[], &[]) };
    let mut lines: Vec<(i64, i64, Json)> = Vec::new();
    for number in 0..ORDERS {
        let (number, first, net) =
            (format!("10{number:02}"), chance.random_range(1..60), chance.random_range(2..5) * 1_000);
        let (day, later, gross) =
            (write_day(first), first + chance.random_range(0..15), net + net * 19 / 100);
        let (document, is_card) = (format!("INV-{number}"), chance.random_bool(0.6));
        let mut sale = if is_card { paid_order(&number, &day, net) } else { order(&number, &day, net) };
        company.entries.push(invoice(&document, &number, &day, net));
        if is_card {
            lines.push((first, gross, json!({"id": format!("txn_{number}"), "kind": "charge", "references": [format!("pi_{number}")], "fee": euros(30)})));
            company.entries.push(payment(&format!("P-{number}"), &document, &day, "clearing", gross));
        } else if chance.random_bool(0.7) {
            company.entries.push(payment(
                &format!("P-{number}"),
                &document,
                &write_day(later),
                "bank",
                gross,
            ));
            company = company.receive(&format!("B{number}"), &write_day(later), gross, &document);
        }
        if is_card && chance.random_bool(0.3) {
            let (note, at) = (format!("CN-{number}"), write_day(later));
            sale["credits"] = json!([{"id": "1", "at": at, "amount": euros(1_190)}]);
            lines.push((later, -1_190, json!({"id": format!("re_{number}"), "kind": "refund", "references": [format!("pi_{number}")]})));
            company.entries.push(with(invoice(&note, "", &at, -1_000), &json!({"corrects": document})));
            company.entries.push(payment(&format!("R-{number}"), &note, &at, "clearing", -1_190));
        }
        company.sales.push(sale);
    }
    let mut stated = Vec::new();
    for end in (7..=77).step_by(7) {
        let week: Vec<_> = lines.iter().filter(|(day, ..)| (end - 7..end).contains(day)).collect();
        let fees = week.iter().filter(|(_, cents, _)| *cents > 0).map(|_| 30).sum::<i64>();
        let (id, paid) = (format!("po_{end}"), week.iter().map(|(_, cents, _)| cents).sum::<i64>() - fees);
        stated.extend(week.iter().map(|(day, cents, line)| {
            with(line.clone(), &json!({"at": write_day(*day), "amount": euros(*cents), "payout": id}))
        }));
        if !week.is_empty() {
            stated.push(json!({"id": id, "kind": "payout", "at": write_day(end), "amount": euros(-paid)}));
            company.entries.push(entry(
                &format!("M-{end}"),
                &write_day(end + 2),
                &[line("bank", paid), line("fees", fees), line("clearing", -paid - fees)],
            ));
            company = company.receive(&format!("S{end}"), &write_day(end + 2), paid, "STRIPE");
        }
    }
    company.provider = Some(json!({"provider_lines": stated, "balances": [euros(700)]}));
    company.entries.shuffle(chance);
    company
}

/// Returns the numbers of the documents in the open findings of all months.
fn list_open(company: &Company) -> BTreeSet<String> {
    let findings = MONTHS
        .iter()
        .flat_map(|month| company.tie_out(month).findings)
        .filter(|one| one.standing == FindingStanding::Open);
    findings.flat_map(|one| one.documents).map(|document| document.number).collect()
}

fn scale(entry: &mut Json, factor: i64) {
    for line in entry["lines"].as_array_mut().expect("lines") {
        let cents: i64 =
            line["amount"]["amount"].as_str().expect("an amount").replace('.', "").parse().expect("a number");
        line["amount"] = euros(cents * factor);
    }
}

/// Spoils one entry, and returns the numbers of which a finding must have one.
fn spoil(company: &mut Company, chance: &mut StdRng) -> (Vec<String>, &'static str) {
    let place = chance.random_range(0..company.entries.len());
    let number = company.entries[place]["number"].as_str().expect("a number").to_owned();
    let key = number.split('-').nth(1).expect("a key").to_owned();
    let entry = &mut company.entries[place];
    let how = match chance.random_range(0..4) {
        0 => {
            scale(entry, 2);
            "doubled in amount"
        }
        1 => {
            entry["day"] =
                json!(if entry["day"].as_str() < Some("2026-11") { "2026-12-15" } else { "2026-10-01" });
            "moved"
        }
        2 => {
            let copy = with(entry.clone(), &json!({"id": "copy", "number": "COPY"}));
            company.entries.push(copy);
            "repeated"
        }
        _ => {
            company.entries.remove(place);
            "deleted"
        }
    };
    (
        ["", "txn_", "re_", "po_", "B"]
            .map(|prefix| format!("{prefix}{key}"))
            .into_iter()
            .chain([number, "COPY".to_owned()])
            .collect(),
        how,
    )
}

#[test]
fn an_undisturbed_history_has_only_money_on_its_way() {
    for seed in 0..30 {
        let company = build_history(&mut StdRng::seed_from_u64(seed));
        for month in MONTHS {
            let report = company.tie_out(month);
            assert!(report.find_status().is_good(), "seed {seed}, {month}: {:#?}", list_findings(&report));
            assert!(report.rows.iter().any(|row| row.id == "clearing:EUR"), "seed {seed}, {month}");
        }
    }
}

#[test]
fn each_spoilt_entry_is_found_with_its_document() {
    for seed in 0..150 {
        let chance = &mut StdRng::seed_from_u64(seed);
        let mut company = build_history(chance);
        let (numbers, how) = spoil(&mut company, chance);
        let open = list_open(&company);
        assert!(
            numbers.iter().any(|number| open.contains(number)),
            "seed {seed}: {numbers:?} is {how}, and open are {open:?}"
        );
    }
}
