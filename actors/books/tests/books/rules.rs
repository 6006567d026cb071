//! Mistakes in the rules and in pages, and the daily turn.

use serde_json::json;
use syncline_books::{TieOutFacts, conceal_customers};
use syncline_model::time::Timestamp;

use crate::company::{Company, euros, order, parse_rules, to_value, with};

#[test]
fn a_rule_that_cannot_work_or_would_hide_everything_is_refused() {
    for (text, message) in [
        ("order_numbers: ['WEB-[0-9]+']", "it needs exactly one group"),
        ("order_numbers: ['WEB-([0-9]+']", "this is no regular expression: unclosed group"),
        ("other_business: {All: {reference: '.*'}}", "this fits every record"),
        ("other_business: {All: {}}", "this fits every record"),
        ("at: 5 am", "`5 am` is not a time of day"),
    ] {
        let (_, problems) = parse_rules(text);
        assert_eq!(problems.iter().map(|problem| &*problem.message).collect::<Vec<_>>(), [message], "{text}");
    }
}

#[test]
fn a_page_that_cannot_be_read_names_the_record_and_its_member() {
    let plan = Company::new(&[], &[]).plan();
    let dollars = json!({"amount": "1.00", "currency": "USD"});
    for (members, message) in [
        (
            json!({"placed_at": "2026-11-10T10:00:00"}),
            "sales shop-7: `placed_at` must be a day, or a time with its offset",
        ),
        (json!({"total": euros(i64::MAX)}), "sales shop-7: `total`: it must be money of at most 15 digits"),
        (
            json!({"payments": [{"id": "p", "at": "2026-11-10", "amount": euros(1), "via": "cash"}]}),
            "payments p: `via` is `cash`",
        ),
        (json!({"taxes": [{"tax": dollars}]}), "sales shop-7: taxes: `tax`: "),
    ] {
        let page = to_value(&json!({"sales": [with(order("7", "2026-11-10", 100), &members)]}));
        let why = TieOutFacts::new(&plan).add_page(&plan, 1, &page).unwrap_err();
        assert!(why.contains(message), "{why}");
    }
}

#[test]
fn a_stored_page_has_no_name_and_no_email_address() {
    let stored = conceal_customers(&to_value(&json!({"sales": [order("7", "2026-11-10", 100)]})))
        .to_json()
        .to_lowercase();
    assert!(
        stored.contains("shop-7") && !stored.contains("lovelace") && !stored.contains("example.test"),
        "{stored}"
    );
}

#[test]
fn the_daily_turn_is_in_the_companys_zone() {
    let find = |rules, now| {
        let plan = Company { rules, ..Company::new(&[], &[]) }.plan();
        plan.find_last_turn(Timestamp::parse(now).unwrap()).map(|turn| turn.to_string())
    };
    assert_eq!(find("{}", "2026-07-01T03:00:00Z").unwrap(), "2026-07-01T03:00:00.000Z");
    assert_eq!(find("at: '05:30'", "2026-12-01T04:29:00Z").unwrap(), "2026-11-30T04:30:00.000Z");
    assert_eq!(find("at: never", "2026-12-01T04:29:00Z"), None);
}
