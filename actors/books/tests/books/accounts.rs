//! Revenue by account, and deferred revenue by month.

use serde_json::{Value as Json, json};

use crate::company::{Company, entry, euros, invoice, line, list_findings, order, show_row, with};

const DAY: &str = "2026-11-16";
const NONE: [&str; 0] = [];

fn misplace(document: Json, cents: i64) -> Json {
    with(
        document,
        &json!({"misplaced": [{"amount": euros(cents), "account": "Export", "instead_of": "Home"}]}),
    )
}

#[test]
fn revenue_on_another_account_is_found_although_its_sum_is_right() {
    let sold = misplace(invoice("INV-7", "shop-7", DAY, 10_000), 10_000);
    let report = Company::new(&[order("7", DAY, 10_000)], std::slice::from_ref(&sold)).tie_out("2026-11");
    assert_eq!(list_findings(&report), ["open other_account 100.00: INV-7"]);
    assert_eq!(
        report.findings[0].summary,
        "Invoice INV-7 has 100.00 EUR on the account Export instead of Home."
    );
    assert_eq!(show_row(&report, "revenue:EUR"), "100.00 100.00 different");

    let cancelled = with(order("7", DAY, 10_000), &json!({"cancelled_at": DAY}));
    let credited = misplace(invoice("CN-1", "INV-7-C1a", DAY, -10_000), -10_000);
    assert_eq!(Company::new(&[cancelled], &[sold, credited]).list_findings(), NONE);
}

#[test]
fn an_entry_between_two_accounts_of_revenue_is_found() {
    let moved = entry("M-1", DAY, &[line("revenue", 4_000), line("revenue", -4_000)]);
    let company = Company::new(&[order("7", DAY, 10_000)], &[invoice("INV-7", "shop-7", DAY, 10_000), moved]);
    assert_eq!(company.list_findings(), ["open other_account 40.00: M-1"]);
    assert_eq!(list_findings(&company.tie_out("2026-12")), NONE);
}

fn serve(day: &str, cents: i64) -> Json {
    json!({"id": "shop-7", "number": "7", "day": day, "net": euros(cents), "of": euros(7_700), "from": DAY, "until": "2027-01-31"})
}

fn defer(id: &str, day: &str, cents: i64, references: &[&str]) -> Json {
    json!({"id": id, "number": id, "day": day, "amount": euros(cents), "references": references})
}

/// A service of 77.00 for 77 days: 15 in November, and 31 each in December and January.
fn build_deferred(deferrals: &[Json]) -> Company {
    Company {
        service_periods: vec![serve(DAY, 7_700)],
        ledger: json!({"deferrals": deferrals, "deferred_since": "2026-01-01"}),
        ..Company::new(&[order("7", DAY, 7_700)], &[invoice("INV-7", "shop-7", DAY, 7_700)])
    }
}

fn list_deferrals(december: i64) -> Vec<Json> {
    let parts = [("D1", DAY, 7_700), ("D2", "2026-11-30", -1_500), ("D3", "2026-12-31", -december)];
    parts.map(|(id, day, cents)| defer(id, day, cents, &["shop-7"])).into()
}

#[test]
fn each_month_must_earn_its_days_of_a_service() {
    let right = build_deferred(&list_deferrals(3_101));
    assert_eq!(show_row(&right.tie_out("2026-11"), "deferred:EUR"), "62.00 62.00 equal");
    assert_eq!(list_findings(&right.tie_out("2026-12")), NONE, "a cent is rounding");
    let wrong = build_deferred(&list_deferrals(6_200)).tie_out("2026-12");
    assert_eq!(list_findings(&wrong), ["open other_amount 31.00: 7 D3"]);
    assert_eq!(build_deferred(&[]).list_findings(), ["open missing 62.00: 7"]);
    let older =
        Company { ledger: json!({"deferrals": [], "deferred_since": "2026-12-01"}), ..build_deferred(&[]) };
    assert_eq!(older.list_findings(), NONE);
}

#[test]
fn a_credit_comes_off_what_is_not_earned_yet() {
    let day = "2026-12-01";
    let taken_off =
        |references| [defer("C1", day, -6_200, references), defer("C2", "2026-12-31", 3_100, references)];
    let build = |more: &[Json], is_stated: bool| {
        let mut company = build_deferred(&[&list_deferrals(3_100), more].concat());
        company.service_periods.extend(is_stated.then(|| serve(day, -7_700)));
        let decided = json!({"reference": "INV-7-C2b", "amount": euros(9_163), "kind": "credit note"});
        company.records = json!({"invoice/INV-7": {"decided": [decided]}});
        list_findings(&company.tie_out("2026-12"))
    };
    assert_eq!(build(&[], true), ["open other_amount 31.00: 7 7 D3"]);
    assert_eq!(build(&taken_off(&["INV-7-C1a", "shop-7"]), true), NONE);
    let decided = taken_off(&["INV-7-C2b", "shop-7"]);
    assert_eq!(build(&decided, false), ["accepted no_source 62.00: C1", "accepted no_source 31.00: C2"]);
    assert_eq!(build(&decided, true), NONE, "billing has credited it too");
}
