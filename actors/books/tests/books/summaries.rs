//! Daily summaries: a sale's share in them, and their tie-out.

use serde_json::{Value as Json, json};
use syncline_books::{plan_sale, summarize_sale};
use syncline_model::value::Value;

use crate::company::{Company, euros, invoice, paid_order, payment, to_value, with};

const DAY: &str = "2026-11-10";
const LATER: &str = "2026-11-12";
const NONE: [&str; 0] = [];

/// A sale of 119.00 in goods, 107.00 in books and 11.90 for shipping, which a gift card and a provider have paid.
fn build_facts() -> Json {
    let line = |sku: &str, net, rate: i64| json!({"sku": sku, "quantity": 1, "net": euros(net), "tax": euros(net * rate / 100), "tax_rate": rate});
    let lines = [
        line("MUG", 10_000, 19),
        line("BOOK", 10_000, 7),
        with(line("", 1_000, 19), &json!({"shipping": true})),
    ];
    json!({
        "reference": "shop-1", "edition": "a", "changed_on": DAY, "refunds": [],
        "order": {"number": "1", "date": DAY, "lines": lines, "tax": euros(2_790), "total": euros(23_790)},
        "payments": [
            {"id": "g", "date": DAY, "amount": euros(3_790), "gift_card": true},
            {"id": "p", "date": DAY, "amount": euros(20_000), "provider": "paypal"},
        ],
    })
}

/// Plans until nothing is left, and describes what the new postings add to the summaries.
fn summarize(facts: &Json, books: &mut Vec<Value>) -> Result<Vec<String>, String> {
    let (facts, mut told) = (to_value(facts), Vec::new());
    loop {
        let known = Value::list(books.iter().cloned());
        let plan = plan_sale(&facts, &known, &Value::Null)?;
        let new = plan.get("postings").filter(|new| new.as_list().is_some_and(|new| !new.is_empty()));
        let Some(new) = new else { return Ok(told) };
        for share in summarize_sale(&facts, &known, new)?.as_list().unwrap_or_default() {
            for side in ["sales", "credits", "money"] {
                told.extend(share.get(side).and_then(Value::as_list).unwrap_or_default().iter().map(|one| {
                    let members = ["tax_rate", "shipping", "net", "tax", "payment", "amount.amount"]
                        .map(|path| one.path(path).map(Value::to_plain_text));
                    let day = share.get("date").map_or_default(Value::to_plain_text);
                    format!(
                        "{} {side} {}",
                        &day[8..],
                        members.into_iter().flatten().collect::<Vec<_>>().join(" ")
                    )
                }));
            }
        }
        books.extend(new.as_list().unwrap_or_default().iter().cloned());
    }
}

/// Returns what a later change of the sale adds.
fn summarize_change(change: &Json) -> Result<Vec<String>, String> {
    let mut books = Vec::new();
    summarize(&build_facts(), &mut books)?;
    summarize(&with(with(build_facts(), &json!({"changed_on": LATER})), change), &mut books)
}

fn refund(cents: i64, more: &Json) -> Json {
    json!({"refunds": [with(json!({"id": "r", "date": LATER, "amount": euros(cents)}), more)]})
}

#[test]
fn a_sale_is_summed_by_rate_account_and_payment() {
    let expected = [
        "10 sales 7 100.00 7.00",
        "10 sales 19 100.00 19.00",
        "10 sales 19 true 10.00 1.90",
        "10 money g 37.90",
        "10 money p 200.00",
    ];
    assert_eq!(summarize(&build_facts(), &mut Vec::new()).unwrap(), expected);
}

#[test]
fn a_refund_is_in_the_summary_of_its_own_day_on_the_account_that_it_concerns() {
    let shipping = json!({"parts": [{"tax_rate": 19, "net": euros(1_000), "tax": euros(190)}]});
    assert_eq!(
        summarize_change(&refund(1_190, &shipping)).unwrap(),
        ["12 credits 19 true 10.00 1.90", "12 money p -11.90"]
    );
    let goods = with(
        shipping,
        &json!({"payment": "g", "goods": [{"sku": "MUG", "quantity": 1, "net": euros(1_000)}]}),
    );
    assert_eq!(
        summarize_change(&refund(1_190, &goods)).unwrap(),
        ["12 credits 19 10.00 1.90", "12 money g -11.90"]
    );
}

#[test]
fn a_bare_refund_is_divided_and_comes_from_the_payments_that_have_it() {
    let whole = [
        "12 credits 7 100.00 7.00",
        "12 credits 19 100.00 19.00",
        "12 credits 19 true 10.00 1.90",
        "12 money p -200.00",
        "12 money g -37.90",
    ];
    assert_eq!(summarize_change(&refund(23_790, &json!({}))).unwrap(), whole);
    let tenth = [
        "12 credits 7 10.00 0.70",
        "12 credits 19 10.00 1.90",
        "12 credits 19 true 1.00 0.19",
        "12 money p -23.79",
    ];
    assert_eq!(summarize_change(&refund(2_379, &json!({}))).unwrap(), tenth);
    assert!(
        summarize_change(&refund(23_791, &json!({}))).unwrap_err().contains("more than the shop has taken")
    );
}

#[test]
fn the_refund_of_an_edit_is_not_credited_again() {
    let mut order =
        with(build_facts()["order"].clone(), &json!({"tax": euros(2_090), "total": euros(13_090)}));
    order["lines"].as_array_mut().unwrap().remove(1);
    let edit = with(refund(10_700, &json!({})), &json!({"order": order, "edition": "b"}));
    assert_eq!(summarize_change(&edit).unwrap(), ["12 credits 7 100.00 7.00", "12 money p -107.00"]);
}

/// The documents of a day's summary.
fn book_summary(day: &str, net: i64) -> [Json; 2] {
    let (number, reference) = (format!("S{}", &day[8..]), format!("summary-{day}-shop-EUR"));
    let money = payment(&format!("P{}", &day[8..]), &number, day, "clearing", net + net * 19 / 100);
    [
        invoice(&number, &reference, day, net),
        with(money, &json!({"references": [format!("{reference}-card")]})),
    ]
}

fn build_day() -> Company {
    Company::new(&[paid_order("7", DAY, 10_000), paid_order("8", DAY, 5_000)], &book_summary(DAY, 15_000))
}

#[test]
fn a_summary_stands_for_the_paid_orders_of_its_day_that_have_no_document() {
    let mut company = build_day();
    company.sales.push(paid_order("9", DAY, 2_000));
    let lacking = company.tie_out("2026-11");
    let sentence =
        "The sum of the shop's sales of 2026-11-10 has 202.30 EUR, but Erp has 178.50 EUR in invoice S10.";
    assert!(lacking.findings.iter().any(|finding| finding.summary == sentence), "{:?}", lacking.findings);
    company
        .entries
        .extend([invoice("INV-9", "shop-9", DAY, 2_000), payment("P-9", "INV-9", DAY, "clearing", 2_380)]);
    assert_eq!(company.list_findings(), NONE);
}

#[test]
fn the_tax_of_another_country_is_found_in_a_summary() {
    let mut company = build_day();
    company.sales[1]["country"] = json!("CY");
    assert_eq!(company.list_findings(), ["open other_tax 9.50: 7 8 S10"]);
}

#[test]
fn a_refund_belongs_to_a_later_summary_whose_tax_must_fit_its_rates() {
    let mut company = build_day();
    company.sales[0]["credits"] = json!([{"id": "r", "at": LATER, "amount": euros(1_190), "rates": [19]}]);
    company.sales[0]["payments"]
        .as_array_mut()
        .unwrap()
        .push(json!({"id": "r", "at": LATER, "amount": euros(-1_190), "via": "provider"}));
    assert_eq!(company.list_findings(), ["open missing 11.90: 7", "open missing 11.90: 7"]);
    company.entries.extend(book_summary(LATER, -1_000));
    assert_eq!(company.list_findings(), NONE);
    company.sales[0]["credits"][0]["rates"] = json!([7]);
    assert_eq!(company.list_findings(), ["open other_tax 1.90: 7 S12"]);
}

#[test]
fn the_days_of_an_edit_are_compared_together() {
    let mut company = build_day();
    let payments = json!([company.sales[1]["payments"][0], {"id": "more", "at": LATER, "amount": euros(1_190), "via": "provider"}]);
    company.sales[1] = with(paid_order("8", DAY, 6_000), &json!({"payments": payments}));
    company.entries.extend(book_summary(LATER, 1_000));
    assert_eq!(company.list_findings(), NONE);
}

#[test]
fn so_are_those_of_an_edit_that_is_not_paid_yet() {
    let mut company = build_day();
    company.sales[1] = with(paid_order("8", DAY, 6_000), &json!({"payments": company.sales[1]["payments"]}));
    assert_eq!(company.list_findings(), ["open other_amount 11.90: 8 7 S10"]);
    let [invoice, _] = book_summary(LATER, 1_000);
    company.entries.push(invoice);
    assert_eq!(company.list_findings(), NONE);
}

#[test]
fn the_summary_of_today_is_on_its_way_until_after_midnight() {
    let mut company = build_day();
    company.sales.push(paid_order("9", "2026-11-20T08:00:00Z", 2_000));
    company.now = "2026-11-21T00:59:00Z";
    assert_eq!(company.list_findings(), ["on its way missing 23.80: 9"; 2]);
    company.now = "2026-11-21T01:01:00Z";
    assert_eq!(company.list_findings(), ["open missing 23.80: 9"; 2]);
}
