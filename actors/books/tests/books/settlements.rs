//! A provider's settlement file is a witness of what was paid, and of the fees and payouts.

use serde_json::{Value as Json, json};

use crate::company::{Company, entry, euros, invoice, line, paid_order, payment, show_row, with};

const DAY: &str = "2026-11-30";
const PAID_OUT: &str = "2026-12-03";

/// An order of 119.00 that Mollie settles in the next month, with 0.50 of fees.
fn build(paid: i64, booked_fees: i64, kept_for: &str) -> Company {
    let mut sale = paid_order("7", DAY, 10_000);
    sale["payments"][0] = with(
        sale["payments"][0].clone(),
        &json!({"reference": "tr_7", "provider": "ideal", "known_as": ["ideal", "mollie"]}),
    );
    let settle = |id: &str, kind: &str, cents: i64, references: &[&str]| -> Json {
        json!({"id": id, "provider": "mollie", "kind": kind, "date": PAID_OUT, "amount": euros(cents), "fee": euros(0),
               "references": references, "payout": "mollie-1"})
    };
    let payout =
        [line("bank", paid - 50), line("fees", booked_fees), line("clearing", 50 - paid - booked_fees)];
    let entries = [
        invoice("INV-7", "shop-7", DAY, 10_000),
        with(payment("P-7", "INV-7", DAY, "clearing", 11_900), &json!({"kept_for": [kept_for]})),
        with(entry("O-1", PAID_OUT, &payout), &json!({"references": ["mollie-1"], "kept_for": ["mollie"]})),
    ];
    let settled = vec![
        settle("a", "charge", paid, &["tr_7"]),
        settle("b", "fee", -50, &[]),
        settle("c", "reserve", -1_000, &[]),
        json!({"id": "mollie-1", "provider": "mollie", "date": PAID_OUT, "amount": euros(paid - 50)}),
    ];
    Company { settled, ..Company::new(&[sale], &entries) }.receive("L1", PAID_OUT, paid - 50, "Mollie")
}

fn list_summaries(company: &Company) -> Vec<String> {
    let reports = ["2026-11", "2026-12"].map(|month| company.tie_out(month));
    reports.into_iter().flat_map(|report| report.findings).map(|finding| finding.summary).collect()
}

#[test]
fn right_books_have_no_finding_and_their_fees_are_checked() {
    let company = build(11_900, 50, "mollie");
    assert_eq!(list_summaries(&company), [""; 0]);
    assert_eq!(show_row(&company.tie_out("2026-12"), "fees:EUR"), "0.50 0.50 equal");
    assert_eq!(list_summaries(&build(11_900, 50, "ideal")), [""; 0]);
}

#[test]
fn money_that_nobody_paid_and_wrong_fees_are_found() {
    let unpaid = list_summaries(&build(5_000, 50, "mollie"));
    assert!(unpaid[0].contains("has 50.00 EUR, but Erp has 119.00 EUR in entry P-7"), "{unpaid:?}");
    let fees = list_summaries(&build(11_900, 70, "mollie"));
    assert!(fees.iter().any(|summary| summary.contains("has 0.50 EUR, but Erp has 0.70 EUR")), "{fees:?}");
}

#[test]
fn a_payment_on_another_providers_account_is_found_with_or_without_a_file() {
    let moved = build(11_900, 50, "paypal");
    for company in [Company { settled: Vec::new(), ..build(11_900, 50, "paypal") }, moved] {
        let findings = company.list_findings();
        assert!(
            matches!(&findings[..], [only] if only.starts_with("open other_account 119.00")),
            "{findings:?}"
        );
    }
}

#[test]
fn an_entry_between_two_clearing_accounts_is_found() {
    let mut company = build(11_900, 50, "mollie");
    company.entries.push(entry("M-1", DAY, &[line("clearing", 1_546), line("clearing", -1_546)]));
    assert_eq!(company.list_findings(), ["open other_account 15.46: M-1"]);
}

#[test]
fn the_fee_of_a_payout_on_its_way_does_not_join_the_months_other_fees() {
    let mut company =
        Company { now: "2026-12-04T12:00:00Z", statement: Vec::new(), ..build(11_900, 50, "mollie") };
    company.entries[2] = entry("F-1", PAID_OUT, &[line("fees", 200), line("clearing", -200)]);
    company.settled.push(
        json!({"id": "d", "provider": "paypal", "kind": "fee", "date": PAID_OUT, "amount": euros(-200)}),
    );
    let findings = crate::company::list_findings(&company.tie_out("2026-12"));
    assert!(findings.len() == 2 && findings.iter().all(|one| one.starts_with("on its way")), "{findings:?}");
}

#[test]
fn a_lost_chargeback_of_a_file_needs_its_refund() {
    let lost_on = "2026-12-08";
    let hold = |id: &str, day: &str, cents: i64| {
        with(entry(id, day, &[line("clearing", -cents), line("other", cents)]), &json!({"references": [id]}))
    };
    let mut company = build(11_900, 50, "mollie");
    company.settled.push(
        json!({"id": "d", "number": "chb_1", "provider": "mollie", "kind": "disputed", "date": PAID_OUT,
                                "amount": euros(-11_900), "fee": euros(0), "references": ["chb_1"]}),
    );
    company.entries.push(hold("d", PAID_OUT, 11_900));
    assert_eq!(list_summaries(&company), [""; 0]);

    company.settled.last_mut().expect("the line")["lost_on"] = json!(lost_on);
    company.entries.push(hold("d-L", lost_on, -11_900));
    assert_eq!(list_summaries(&company), ["Refund chb_1 is not in Erp."]);

    let back = with(
        company.sales[0]["payments"][0].clone(),
        &json!({"id": "re_7", "reference": "", "at": lost_on, "amount": euros(-11_900)}),
    );
    company.sales[0]["payments"].as_array_mut().expect("payments").push(back);
    company.sales[0]["credits"] = json!([{"id": "re_7", "at": lost_on, "amount": euros(11_900)}]);
    company.entries.extend([
        invoice("CN-1", "INV-7-C1a", lost_on, -10_000),
        payment("R-1", "CN-1", lost_on, "clearing", -11_900),
    ]);
    assert_eq!(list_summaries(&company), [""; 0]);

    let mut won = company.clone();
    let reversal = json!({"id": "e", "date": "2026-12-05", "amount": euros(11_900), "lost_on": null});
    won.settled.push(with(company.settled.last().expect("the line").clone(), &reversal));
    won.entries.push(hold("e", "2026-12-05", -11_900));
    assert_eq!(
        list_summaries(&won),
        ["Chargeback chb_1 is booked as lost, but the provider has reversed it."]
    );

    company.settled.last_mut().expect("the line")["lost_on"] = Json::Null;
    company.entries.retain(|entry| entry["id"] != "d-L");
    assert_eq!(
        list_summaries(&company),
        ["Chargeback chb_1 and repayment for order 7 have both left the clearing account."]
    );
}
