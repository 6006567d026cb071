//! Money that moves after the sale, and decisions: right books have no open finding, and the same books with a slip have one.

use serde_json::{Value as Json, json};

use crate::company::{Company, entry, euros, invoice, line, list_findings, order, paid_order, payment, with};

const DAY: &str = "2026-11-10";
const NONE: [&str; 0] = [];

fn refer(entry: Json, reference: &str) -> Json {
    with(entry, &json!({"references": [reference]}))
}

/// Moves 119.00 from the clearing account to that of disputes, or with a minus back.
fn hold(count: u8, day: &str, sign: i64) -> Json {
    let lines = [line("clearing", -11_900 * sign), line("other", 11_900 * sign)];
    refer(entry(&format!("H-{count}"), day, &lines), &format!("dp_1-{count}"))
}

/// A paid order whose money the provider has taken back on 20 November. `end` is `open`, or `won` or `lost` on 10 December.
fn build_disputed(end: &str, entries: &[Json]) -> Company {
    let charge =
        json!({"id": "txn_1", "kind": "charge", "at": DAY, "amount": euros(11_900), "references": ["pi_7"]});
    let dispute = |id: &str, day: &str, cents: i64| {
        let own = json!({"id": id, "kind": "refund", "at": day, "amount": euros(cents), "chargeback": "dp_1", "lost": end == "lost"});
        with(charge.clone(), &own)
    };
    let mut lines = vec![charge.clone(), dispute("txn_2", "2026-11-20", -11_900)];
    lines.extend((end == "won").then(|| dispute("txn_3", "2026-12-10", 11_900)));
    let sold = [invoice("INV-7", "shop-7", DAY, 10_000), payment("P-7", "INV-7", DAY, "clearing", 11_900)];
    Company {
        provider: Some(
            json!({"provider_lines": lines, "balances": [euros(if end == "won" { 11_900 } else { 0 })]}),
        ),
        ledger: json!({"clearing_before": []}),
        ..Company::new(&[paid_order("7", DAY, 10_000)], &[&sold, entries].concat())
    }
}

fn list_both_months(company: &Company) -> Vec<String> {
    ["2026-11", "2026-12"].iter().flat_map(|month| list_findings(&company.tie_out(month))).collect()
}

#[test]
fn an_open_chargeback_must_have_left_the_clearing_account() {
    assert_eq!(list_both_months(&build_disputed("open", &[hold(1, "2026-11-20", 1)])), NONE);
    let report = build_disputed("open", &[]).tie_out("2026-11");
    assert_eq!(list_findings(&report), ["open missing 119.00: txn_2"]);
    assert!(report.findings[0].summary.starts_with("Chargeback txn_2"), "{}", report.findings[0].summary);
}

#[test]
fn a_won_chargeback_must_have_returned_to_it() {
    let (held, back) = (hold(1, "2026-11-20", 1), hold(2, "2026-12-10", -1));
    assert_eq!(list_both_months(&build_disputed("won", &[held.clone(), back])), NONE);
    assert_eq!(
        list_both_months(&build_disputed("won", &[held])),
        ["open other_amount 119.00: txn_2 txn_3 H-1"]
    );
}

#[test]
fn a_lost_chargeback_needs_a_credit_note_and_its_refund() {
    let day = "2026-12-10";
    let mut entries = vec![hold(1, "2026-11-20", 1)];
    assert_eq!(build_disputed("lost", &entries).list_findings(), ["open missing 119.00: txn_2"]);
    entries.extend([
        invoice("CN-1", "INV-7-C1a", day, -10_000),
        payment("R-1", "CN-1", day, "clearing", -11_900),
    ]);
    entries.push(hold(2, day, -1));
    assert_eq!(list_both_months(&build_disputed("lost", &entries)), NONE);
    assert_ne!(list_both_months(&build_disputed("open", &entries)), NONE, "nothing is lost yet");
}

fn decide(reference: &str, cents: i64, kind: &str) -> Json {
    json!({"reference": reference, "amount": euros(cents), "kind": kind})
}

fn build_written_off(net: i64, more: &[Json]) -> Company {
    let entries = [invoice("INV-7", "shop-7", DAY, 10_000), invoice("CN-1", "INV-7-C1a", "2026-11-20", -net)];
    let decided = [decide("INV-7-C1a", 11_900, "write-off"), decide("INV-7-W2b", 11_900, "recovery")];
    Company {
        records: json!({"invoice/INV-7": {"decided": decided}}),
        ..Company::new(&[order("7", DAY, 10_000)], &[&entries, more].concat())
    }
}

#[test]
fn a_write_off_is_explained_only_with_the_amount_that_was_decided() {
    let report = build_written_off(10_000, &[]).tie_out("2026-11");
    assert_eq!(list_findings(&report), ["accepted no_source 119.00: 7 CN-1"]);
    assert_eq!(report.findings[0].note, "Decided in Syncline: write-off.");
    assert_eq!(build_written_off(9_000, &[]).list_findings(), ["open no_source 107.10: 7 CN-1"]);
    let by_clerk = Company { records: json!({}), ..build_written_off(10_000, &[]) };
    assert_eq!(by_clerk.list_findings(), ["open no_source 119.00: 7 CN-1"]);
}

#[test]
fn a_recovery_cancels_its_write_off_also_in_a_later_month() {
    let recover = |day: &str| {
        let entries =
            [invoice("INV-9", "INV-7-W2b", day, 10_000), payment("P-9", "INV-9", day, "bank", 11_900)];
        let mut company = build_written_off(10_000, &entries).receive("L1", day, 11_900, "Order 7");
        // A ledger may list the recovery before the invoice that it names.
        company.entries.reverse();
        company
    };
    assert_eq!(list_both_months(&recover("2026-11-25")), NONE);
    assert_eq!(list_both_months(&Company { records: json!({}), ..recover("2026-11-25") }), NONE);
    let later = list_both_months(&recover("2026-12-05"));
    assert!(later.len() == 2 && later.iter().all(|one| one.starts_with("accepted")), "{later:?}");
}

#[test]
fn an_exchange_difference_that_a_person_has_entered_is_explained() {
    let difference = refer(entry("X-1", DAY, &[line("clearing", -200), line("other", 200)]), "po_1-X");
    let mut company = build_disputed("open", &[hold(1, "2026-11-20", 1), difference]);
    assert_eq!(company.list_findings(), ["open no_source 2.00: X-1"]);
    company.records = json!({"payout/po_1": {"decided": [decide("po_1-X", 200, "exchange difference")]}});
    assert_eq!(company.list_findings(), ["accepted no_source 2.00: X-1"]);
}

#[test]
fn an_item_that_is_added_after_the_payment_is_not_paid() {
    let mut sale = paid_order("7", DAY, 15_000);
    sale["payments"][0]["assumed"] = json!(true);
    let build = |paid: i64| {
        let invoices =
            [invoice("INV-7", "shop-7", DAY, 10_000), invoice("INV-8", "shop-7/2", "2026-12-03", 5_000)];
        let books = [(DAY, 11_900), ("2026-12-03", 5_950)]
            .map(|(day, cents)| json!({"kind": "invoice", "date": day, "amount": euros(cents)}));
        let report = json!({"payments": [{"id": "pi_7", "amount": euros(11_900)}]});
        let entries = [&invoices[..], &[payment("P-7", "INV-7", DAY, "clearing", paid)]].concat();
        Company {
            records: json!({"order/shop-7": {"report": report, "books": books}}),
            ..Company::new(std::slice::from_ref(&sale), &entries)
        }
    };
    assert_eq!(list_both_months(&build(11_900)), NONE);
    assert_eq!(build(11_000).list_findings(), ["open other_amount 9.00: 7 P-7"]);
}

#[test]
fn refunded_goods_that_a_person_has_left_with_the_customer_are_not_missing_from_the_stock() {
    let goods = [2, -2].map(|quantity| json!({"sku": "MUG", "quantity": quantity, "at": DAY}));
    let sale = with(order("7", DAY, 10_000), &json!({"goods": goods}));
    let out = json!({"id": "1", "number": "OUT-1", "day": DAY, "references": ["shop-7"], "sku": "MUG", "quantity": 2});
    let build = |waived: i64| Company {
        ledger: json!({"stock_moves": [out]}),
        records: json!({"order/shop-7": {"books": [{"kind": "waiver", "lines": [{"sku": "MUG", "quantity": waived}]}]}}),
        ..Company::new(std::slice::from_ref(&sale), &[invoice("INV-7", "shop-7", DAY, 10_000)])
    };
    assert_eq!(build(2).list_findings(), NONE);
    assert_eq!(build(1).list_findings().len(), 1);
}

#[test]
fn a_returned_transfer_and_its_receipt_settle_each_other() {
    let build = |day: &str, is_booked: bool| {
        let transfer = |number: &str, day: &str, cents: i64| {
            let debt = with(line("receivable", -cents), &json!({"group": "1"}));
            refer(entry(number, day, &[line("bank", cents), debt]), &format!("{number}-1"))
        };
        let mut entries = vec![invoice("INV-0007", "shop-7", DAY, 10_000)];
        if is_booked {
            entries.extend([transfer("L1", "2026-11-12", 11_900), transfer("L2", day, -11_900)]);
        } else {
            entries.push(payment("P-7", "INV-0007", "2026-11-12", "bank", 11_900));
        }
        let company = Company::new(&[order("7", DAY, 10_000)], &entries);
        company.receive("L1", "2026-11-12", 11_900, "INV-0007").receive("L2", day, -11_900, "Return INV-0007")
    };
    assert_eq!(list_both_months(&build("2026-11-20", true)), NONE);
    assert_eq!(list_both_months(&build("2026-12-02", true)), NONE);
    assert_eq!(build("2026-11-20", false).list_findings(), ["open missing 119.00: L2"]);
}

#[test]
fn an_order_in_the_trash_is_named_until_its_invoice_is_credited() {
    let build =
        |entries: &[Json]| Company::new(&[with(order("7", DAY, 10_000), &json!({"trashed": true}))], entries);
    let (sold, credited) =
        (invoice("INV-7", "shop-7", DAY, 10_000), invoice("CN-1", "INV-7-C1a", DAY, -10_000));
    let report = build(std::slice::from_ref(&sold)).tie_out("2026-11");
    assert_eq!(report.findings[0].summary, "Order 7 is in the trash, but Erp has invoice INV-7.");
    assert_eq!(build(&[sold, credited]).list_findings(), NONE);
    let paid = with(paid_order("7", DAY, 10_000), &json!({"trashed": true}));
    assert_eq!(Company::new(&[paid], &[]).list_findings(), NONE);
}
