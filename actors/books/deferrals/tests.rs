use std::collections::BTreeMap;

use jiff::ToSpan as _;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use rust_decimal::Decimal;
use serde_json::{Value as Json, json};
use syncline_model::value::Value;

use super::{find_deferred_part, plan_deferral};

fn build_line(sku: &str, net: &str, from: &str, until: &str) -> Json {
    json!({"sku": sku, "net": net, "date": from, "from": from, "until": until, "share": 1})
}

/// Each of the `lines` has a SKU, an amount and an account.
fn build_posted(reference: &str, day: &str, lines: &[[&str; 3]]) -> Json {
    let lines: Vec<Json> =
        lines.iter().map(|[sku, net, account]| json!({"sku": sku, "net": net, "account": account})).collect();
    json!({"number": format!("N-{reference}"), "reference": reference, "day": day, "rate": 1, "lines": lines})
}

fn build_invoice(lines: &[Json]) -> Json {
    json!({"id": "1", "reference": "I", "net": "0 EUR", "lines": lines})
}

fn plan(document: &Json, invoice: &Json, others: &[Json], periods: &Json) -> Result<Value, String> {
    let wanted = json!({"prefix": "For", "documents": [document]});
    let books = json!({"account": "later", "currency": "EUR", "periods": periods});
    let posted = json!({"invoice": invoice, "others": others});
    plan_deferral(&Value::Int(1), &(&wanted).into(), &(&posted).into(), &(&books).into())
}

fn get_list<'v>(value: &'v Value, name: &str) -> &'v [Value] {
    value.get(name).and_then(Value::as_list).unwrap()
}

fn read(value: &Value, name: &str) -> String {
    value.get(name).unwrap().to_plain_text()
}

/// Returns a sentence for each entry.
fn describe(plan: &Value) -> Vec<String> {
    let describe_entry = |entry: &Value| {
        let lines = get_list(entry, "lines").iter();
        let lines: Vec<_> =
            lines.map(|line| format!("{} {}", read(line, "account"), read(line, "amount"))).collect();
        format!("{} {}: {}", read(entry, "date"), read(entry, "text"), lines.join(", "))
    };
    get_list(plan, "entries").iter().map(describe_entry).collect()
}

#[test]
fn the_last_month_earns_what_rounding_leaves() {
    let wanted = build_invoice(&[build_line("A", "100 EUR", "2027-01-31", "2027-03-01")]);
    let invoice = build_posted("I", "2027-01-31", &[["A", "100 EUR", "sales"]]);
    assert_eq!(
        describe(&plan(&wanted, &invoice, &[], &Json::Null).unwrap()),
        [
            "2027-01-31 For 1: sales 96.67, later -96.67",
            "2027-02-01 For 1 until 2027-02-28: sales -93.33, later 93.33",
            "2027-03-01 For 1 until 2027-03-31: sales -3.34, later 3.34"
        ]
    );
}

#[test]
fn a_write_off_that_is_booked_late_defers_only_the_days_that_are_left() {
    let line = build_line("A", "-20 EUR", "2027-01-22", "2027-02-10");
    let wanted = json!({"id": "2", "net": "-20 EUR", "lines": [line]});
    let invoice = build_posted("I", "2027-01-22", &[["A", "10 EUR", "seats"], ["B", "10 EUR", "help"]]);
    let [earlier, other, own] =
        [("2027-01-21", "20 EUR"), ("2027-01-22", "19 EUR"), ("2027-01-27", "20 EUR")]
            .map(|(day, net)| build_posted("I-C", day, &[["", net, "lost"]]));
    let unposted = plan(&wanted, &invoice, &[earlier.clone(), other.clone()], &Json::Null).unwrap();
    assert_eq!((describe(&unposted).len(), read(&unposted, "missing")), (0, "1".to_owned()));
    assert_eq!(
        describe(&plan(&wanted, &invoice, &[earlier, other, own], &Json::Null).unwrap()),
        [
            "2027-01-27 For 2: lost -15.00, seats 5.00, later 10.00",
            "2027-02-01 For 2 until 2027-02-28: seats 10.00, later -10.00"
        ]
    );
    let find_part = |day| find_deferred_part(&Value::Int(1), &(&line).into(), day).unwrap();
    assert_eq!(find_part("2027-01-27").get("part").unwrap().as_decimal(), Some(Decimal::new(75, 2)));
    assert!(find_part("2027-02-01").is_null());
}

#[test]
fn a_product_on_two_accounts_is_told_apart_by_its_amount_or_refused() {
    let invoice = build_posted("I", "2027-01-01", &[["B", "4 EUR", "help"], ["B", "5 EUR", "seats"]]);
    let plan_net = |net| {
        let wanted = build_invoice(&[build_line("B", net, "2027-02-01", "2027-02-10")]);
        plan(&wanted, &invoice, &[], &Json::Null).unwrap()
    };
    assert_eq!(describe(&plan_net("5 EUR"))[0], "2027-01-01 For 1: seats 5.00, later -5.00");
    assert_eq!(
        read(&plan_net("2 EUR"), "refusal"),
        "N-I has several accounts, and does not show which of them a service is on"
    );
}

#[test]
fn a_foreign_document_names_both_amounts() {
    let wanted = build_invoice(&[build_line("A", "1000 JPY", "2027-01-22", "2027-02-10")]);
    let mut invoice = build_posted("I", "2027-01-22", &[["A", "1000 JPY", "sales"]]);
    invoice["rate"] = json!(0.006);
    let entries = describe(&plan(&wanted, &invoice, &[], &Json::Null).unwrap());
    assert_eq!(entries[1], "2027-02-01 500 JPY = 3.00 EUR: sales -3.00, later 3.00");
}

#[test]
fn a_credit_at_another_rate_ends_what_the_invoice_has_deferred() {
    let wanted = json!({"id": "2", "net": "-62 USD", "lines": [build_line("A", "-62 USD", "2027-12-01", "2028-01-31")]});
    let mut invoice = build_posted("I", "2027-11-01", &[["A", "92 USD", "sales"]]);
    invoice["rate"] = json!(0.5);
    let note = build_posted("I-C", "2027-12-01", &[["A", "62 USD", "sales"]]);
    let entries = describe(&plan(&wanted, &invoice, &[note], &Json::Null).unwrap());
    assert_eq!(entries[1], "2028-01-01 31.00 USD = 15.50 EUR: sales 15.50, later -15.50");
}

#[test]
fn the_days_after_the_last_period_of_an_erp_stay_deferred() {
    let wanted = build_invoice(&[build_line("A", "365 EUR", "2027-07-01", "2028-06-29")]);
    let invoice = build_posted("I", "2027-07-01", &[["A", "365 EUR", "sales"]]);
    let quarters = [("2027-04-01", "2027-06-30"), ("2027-07-01", "2027-09-30"), ("2027-10-01", "2027-12-31")];
    let quarters = quarters.map(|(from, until)| json!({"from": from, "until": until}));
    assert_eq!(
        describe(&plan(&wanted, &invoice, &[], &json!(quarters)).unwrap()),
        [
            "2027-07-01 For 1: sales 273.00, later -273.00",
            "2027-10-01 For 1 until 2027-12-31: sales -92.00, later 92.00"
        ]
    );
}

#[test]
fn a_service_without_an_end_or_with_swapped_days_gets_no_entry() {
    let invoice = build_posted("I", "2027-01-01", &[["A", "1 EUR", "sales"]]);
    let plan_until = |until| {
        plan(&build_invoice(&[build_line("A", "1 EUR", "2027-03-01", until)]), &invoice, &[], &Json::Null)
    };
    assert_eq!(
        read(&plan_until("9999-12-31").unwrap(), "refusal"),
        "N-I has a service until 9999-12-31, and at most 100 years are deferred"
    );
    assert!(plan_until("2027-02-28").unwrap_err().ends_with("before it begins on 2027-03-01"));
}

#[test]
fn every_entry_balances_and_no_account_keeps_anything() {
    let mut random = StdRng::seed_from_u64(87);
    let start = jiff::civil::date(2027, 1, 1);
    for _ in 0..200 {
        let draw_line = |_| {
            let from = start + random.random_range(0..90_i64).days();
            let until = from + random.random_range(0..800_i64).days();
            let net = format!("{} EUR", Decimal::new(random.random_range(-99_999..999_999), 2));
            build_line(
                ["A", "B"][random.random_range(0..2_usize)],
                &net,
                &from.to_string(),
                &until.to_string(),
            )
        };
        let lines: Vec<Json> = (0..5).map(draw_line).collect();
        let day = (start + random.random_range(0..60_i64).days()).to_string();
        let invoice = build_posted("I", &day, &[["A", "1 EUR", "seats"], ["B", "1 EUR", "help"]]);
        let planned = plan(&build_invoice(&lines), &invoice, &[], &Json::Null).unwrap();
        let mut accounts: BTreeMap<String, Decimal> = BTreeMap::new();
        for entry in get_list(&planned, "entries") {
            let mut sum = Decimal::ZERO;
            for line in get_list(entry, "lines") {
                let amount = line.get("amount").and_then(Value::as_decimal).unwrap();
                sum += amount;
                *accounts.entry(read(line, "account")).or_default() += amount;
            }
            assert!(sum.is_zero(), "{lines:?}");
        }
        assert!(accounts.len() > 1 && accounts.values().all(Decimal::is_zero), "{lines:?}");
    }
}
