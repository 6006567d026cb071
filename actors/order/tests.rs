//! Tests of the order's small functions. Its cases are in `order.test.yaml`, and its histories in `src/integration/tests/rules`.

use jiff::civil::date;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::fields::Order;
use super::given::{CompanyCalendar, OrderImbalance};
use super::report::{OrderParty, PlacedOrder, SkuQuantity, subtract_goods};
use super::shipments::SentShipment;
use super::skus::restore_shop_skus;
use crate::rules::Data;

const MUGS: &str = r#"{
    "number": "1", "date": "2027-01-04", "total": {"amount": 119.00, "currency": "EUR"}, "tax": {"amount": 19.00, "currency": "EUR"},
    "customer": {"name": "Ada", "email": "Ada@example.com", "address": {"country": "DE"}},
    "lines": [{"sku": "MUG", "description": "Mug", "quantity": 2, "unit_price": {"amount": 50.00, "currency": "EUR"},
               "net": {"amount": 100.00, "currency": "EUR"}, "tax": {"amount": 19.00, "currency": "EUR"}, "tax_rate": 19}]
}"#;

fn read<T: Data>(json: &str) -> T {
    T::decode(&Value::from_json(json.as_bytes(), usize::MAX).unwrap()).unwrap()
}

fn to_goods(goods: &[(&str, i64)]) -> Vec<SkuQuantity> {
    goods.iter().map(|(sku, quantity)| SkuQuantity::new(&(*sku).into(), (*quantity).into())).collect()
}

fn ship(goods: &[(&str, i64)]) -> SentShipment {
    SentShipment { date: date(2027, 1, 4), at: None, goods: to_goods(goods), carrier: None, tracking: None }
}

#[test]
fn the_digests_are_those_that_release_0_4_has_stored() {
    let order: PlacedOrder = read(MUGS);
    assert_eq!(
        order.digest_order().to_string(),
        "24e0a229d8aab32210795bdc261818b2ddfdd5583f41b9929093ac23611b62b9"
    );
    assert_eq!([order.digest_goods(), order.digest_edition()], ["b04a833dedf7a4e0", "3ed9486e25cdf25b"]);
    assert_eq!(order.digest_release(), "1e76518f519004bd5c637560cab8be1a900ea7f510f8be58ab2f0c8cc23e2ed8");
}

#[test]
fn an_order_must_agree_with_its_lines() {
    let find = |old: &str, new: &str| {
        let found = read::<PlacedOrder>(&MUGS.replacen(old, new, 1)).find_imbalance().unwrap();
        found.map(|(fault, sum)| (fault, sum.to_string()))
    };
    assert_eq!(find("", ""), None);
    assert_eq!(find("119.00", "119.01"), Some((OrderImbalance::Total, "119.00 EUR".to_owned())));
    assert_eq!(find(" 19.00", " 18.99"), Some((OrderImbalance::Tax, "19.00 EUR".to_owned())));
    assert_eq!(find("tax_rate", "rate").unwrap().0, OrderImbalance::PartlyTaxed);
}

#[test]
fn a_quantity_that_could_overflow_a_sum_is_refused() {
    let goods = Value::from_json(br#"{"sku": "MUG", "quantity": 1000000000000000}"#, 100).unwrap();
    assert_eq!(
        SkuQuantity::decode(&goods).unwrap_err().to_string(),
        "`quantity`: it has more than 15 digits"
    );
}

#[test]
fn the_sync_knows_companies_and_no_contacts() {
    for (id, record) in [(r#""company-7""#, "7"), (r#""7""#, "7"), (r#""contact-7""#, ""), ("null", "")] {
        assert_eq!(read::<OrderParty>(&format!(r#"{{"name": "Ada", "id": {id}}}"#)).find_record(), record);
    }
}

#[test]
fn only_the_excess_of_goods_is_left() {
    let left = subtract_goods(&to_goods(&[("MUG", 3), ("TEA", 1)]), &to_goods(&[("MUG", 1), ("TEA", 2)]));
    assert_eq!(left, to_goods(&[("MUG", 2)]));
}

#[test]
fn a_fact_from_before_the_go_live_on_its_day_counts_for_the_day_before() {
    let (calendar, day) = (CompanyCalendar::of_zone("Europe/Berlin").unwrap(), date(2027, 1, 4));
    let plan = |at| calendar.plan_day(day, Some(at), Some("2027-01-04T10:00:00Z")).unwrap().day();
    assert_eq!(["2027-01-04T09:59:59Z", "2027-01-04T10:00:00Z", "2027-01-04T23:00:00Z"].map(plan), [3, 4, 5]);
}

#[test]
fn a_shipment_without_a_time_counts_from_the_start_of_its_day() {
    let since = Timestamp::parse("2027-01-04T10:00:00Z").unwrap();
    let is_since = |day, at: Option<&str>| {
        SentShipment { date: date(2027, 1, day), at: at.map(Into::into), ..ship(&[]) }
            .is_since(since)
            .unwrap()
    };
    assert!(!is_since(4, Some("2027-01-04T09:59:59Z")) && is_since(4, Some("2027-01-04T10:00:00Z")));
    assert!(!is_since(4, None) && is_since(5, None));
}

#[test]
fn a_new_shipment_has_the_time_of_its_change_unless_it_is_dated_back() {
    let shipments =
        ["04", "02", "03", "04"].map(|day| format!(r#"{{"date": "2027-01-{day}", "goods": []}}"#));
    let total = r#"{"amount": 119.00, "currency": "EUR"}"#;
    let mut order: Order = read(&format!(
        r#"{{"report": {{"changed_at": "1", "order": {MUGS}}}, "sale": {MUGS}, "total": {total}, "shipment_times": ["2027-01-04T09:00:00Z"],
             "books": [{{"kind": "sales_order", "id": "7", "date": "2027-01-04", "amount": {total}}}],
             "deliveries": [{{"id": "7", "skus": [], "complete": true, "shipments": [{}]}}]}}"#,
        shipments.join(", ")
    ));
    order
        .time_new_shipments(&"2027-01-04T11:00:00Z".into(), &CompanyCalendar::of_zone("UTC").unwrap())
        .unwrap();
    assert_eq!(
        order.shipment_times,
        ["2027-01-04T09:00:00Z", "2027-01-02T00:00:00Z", "2027-01-04T11:00:00Z", "2027-01-04T11:00:00Z"]
    );
}

#[test]
fn pieces_of_one_product_fill_the_shops_lines_in_their_order() {
    let lines = [(Some("red"), 2), (Some("blue"), 1), (None, 2)].map(|(shop_sku, quantity)| {
        let mut line = read::<PlacedOrder>(MUGS).lines.remove(0);
        line.edit(|line| (line.shop_sku, line.quantity.0) = (shop_sku.map(Into::into), quantity.into()));
        line
    });
    let mut shipments = [ship(&[("MUG", 1)]), ship(&[("MUG", 3), ("TEA", 1)])];
    restore_shop_skus(&mut shipments, &lines, &to_goods(&[("blue", 1)]));
    assert_eq!(shipments, [ship(&[("red", 1)]), ship(&[("red", 1), ("MUG", 2), ("TEA", 1)])]);
}
