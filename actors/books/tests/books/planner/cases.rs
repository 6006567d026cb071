//! Single situations, each with the postings that it must have.

use serde_json::{Value as Json, json};
use syncline_books::{plan_sale, plan_sale_by};
use syncline_model::value::Value;

use super::ledger::read_text;
use super::process::{NEWEST_EDITION, change};
use crate::company::{euros, to_value, with};

const DAY: &str = "2026-11-30";
const LATER: &str = "2026-12-02";

/// A line with 19 % tax.
fn line(sku: &str, quantity: i64, net: i64) -> Json {
    json!({"sku": sku, "description": sku, "quantity": quantity, "net": euros(net), "tax": euros(net * 19 / 100), "tax_rate": 19})
}

fn pay(id: &str, cents: i64) -> Json {
    json!({"id": id, "date": DAY, "amount": euros(cents)})
}

fn find(kind: &str, reference: &str, customer: &str, net: i64) -> Json {
    json!({"kind": kind, "id": reference, "number": "D-1", "reference": reference, "customer_id": customer, "date": DAY,
           "net": euros(net), "total": euros(net * 119 / 100)})
}

struct Sale {
    facts: Json,
    erp: Json,
    books: Vec<Value>,
    last: Value,
}

impl Sale {
    /// Two mugs for 119.00, in an ERP with invoices only.
    fn new() -> Self {
        let facts = json!({"reference": "shop-7", "changed_on": DAY});
        let mut sale = Self { facts, erp: json!({"customer_id": "1"}), books: Vec::new(), last: Value::Null };
        sale.edit(&[("MUG", 2, 10_000)]);
        sale
    }

    fn paid() -> Self {
        let mut sale = Self::new();
        sale.report(&json!({"payments": [pay("pi_1", 11_900)]}));
        sale.facts["changed_on"] = json!(LATER);
        sale
    }

    fn with_erp(self, members: &Json) -> Self {
        Self { erp: with(self.erp, members), ..self }
    }

    fn edit(&mut self, lines: &[(&str, i64, i64)]) -> &mut Self {
        let net: i64 = lines.iter().map(|(_, _, net)| net).sum();
        self.facts["edition"] = json!(format!("{lines:?}"));
        self.facts["order"] = json!({"number": "7", "date": DAY, "tax": euros(net * 19 / 100), "total": euros(net * 119 / 100),
            "lines": lines.iter().map(|(sku, quantity, net)| line(sku, *quantity, *net)).collect::<Vec<_>>()});
        self
    }

    /// Returns a line for each posting that the news causes, and for the question that ends them.
    fn report(&mut self, news: &Json) -> Vec<String> {
        self.facts = with(self.facts.take(), news);
        let mut steps = Vec::new();
        loop {
            let books = Value::list(self.books.iter().cloned());
            let plan = plan_sale_by(NEWEST_EDITION, &to_value(&self.facts), &books, &to_value(&self.erp))
                .expect("it can be read");
            let next = read_text(&plan, "next");
            match &*next {
                "nothing" => return steps,
                "ask" => steps.push(format!("ask: {}", read_text(&plan, "reason"))),
                "leave_out" | "search" => steps.push(next.clone()),
                _ => {}
            }
            self.last = plan.clone();
            if ["ask", "leave_out", "search"].contains(&&*next) {
                return steps;
            }
            for one in plan.get("postings").and_then(Value::as_list).unwrap_or_default() {
                let [kind, reference, day] = ["kind", "reference", "date"].map(|name| read_text(one, name));
                let amount = one.path("amount.amount").map_or_default(Value::to_plain_text);
                let known = if next == "record" { "known " } else { "" };
                steps.push(format!("{known}{kind} {reference} {day} {amount}").replace("  ", " "));
                let is_new = next == "invoice" || next == "sales_order";
                self.books.push(if is_new {
                    change(&change(one, "id", &reference), "number", &reference)
                } else {
                    one.clone()
                });
            }
            assert!(steps.len() < 50, "{steps:?}");
        }
    }

    fn agree(&mut self) -> Vec<String> {
        self.books
            .extend(self.last.get("postings").and_then(Value::as_list).unwrap_or_default().iter().cloned());
        self.report(&json!({}))
    }
}

#[test]
fn an_invoice_has_the_day_of_the_first_payment_or_shipment_however_late_it_is_read() {
    let news = json!({"changed_on": "2026-12-30", "shipped_on": LATER, "payments": [pay("pi_1", 11_900)]});
    let steps = Sale::new().with_erp(&json!({"book_order": true})).report(&news);
    let wanted = [
        "sales_order shop-7 2026-11-30 119.00",
        "invoice shop-7 2026-11-30 119.00",
        "payment 2026-11-30 119.00",
    ];
    assert_eq!(steps, [&wanted[..], &["delivery shop-7 2026-12-02 0.00"]].concat());
}

#[test]
fn a_person_can_move_the_postings_out_of_a_locked_period() {
    let steps = Sale::new()
        .with_erp(&json!({"not_before": "2026-12-01"}))
        .report(&json!({"payments": [pay("pi_1", 11_900)]}));
    assert_eq!(steps, ["invoice shop-7 2026-12-01 119.00", "payment 2026-12-01 119.00"]);
}

#[test]
fn a_payment_that_is_only_the_total_keeps_the_amount_with_which_it_was_first_seen() {
    let assume = |cents| json!({"payments": [with(pay("pi_1", cents), &json!({"assumed": true}))]});
    let mut sale = Sale::new();
    sale.report(&assume(11_900));
    assert_eq!(
        sale.edit(&[("MUG", 2, 10_000), ("CUP", 1, 5_000)]).report(&assume(17_850)),
        ["invoice shop-7/2 2026-11-30 59.50"]
    );
}

#[test]
fn an_exchange_for_something_cheaper_leaves_no_debt() {
    let mut sale = Sale::paid();
    let steps = sale.edit(&[("CUP", 1, 6_000)]).report(&json!({}));
    assert_eq!(steps, ["invoice shop-7/2 2026-12-02 0.00", "credit shop-7 2026-12-02 47.60"]);
    assert_eq!(sale.last.to_serde_json()["postings"][0]["goods"][0]["sku"], "MUG");
}

#[test]
fn an_added_line_keeps_its_text_and_a_higher_price_gets_a_line_of_its_own() {
    let mut sale = Sale::paid();
    sale.edit(&[("MUG", 2, 12_000), ("CUP", 3, 1_000)]).report(&json!({}));
    let lines = sale.last.path("order.lines").and_then(Value::as_list).unwrap_or_default();
    let show = |line: &Value| {
        format!("{} {}", read_text(line, "description"), line.path("unit_price.amount").expect("a price"))
    };
    assert_eq!(lines.iter().map(show).collect::<Vec<_>>(), ["CUP 3.33333333", "Change of order 7 20.00"]);
}

#[test]
fn a_payment_or_refund_that_the_shop_withdraws_is_asked_about_once() {
    let mut sale = Sale::paid();
    sale.report(&json!({"refunds": [pay("re_1", 2_000)]}));
    assert_eq!(sale.report(&json!({"refunds": [pay("re_1", 5_000)]})), ["refund shop-7 2026-11-30 30.00"]);
    let asked = "ask: has lost a refund of 50.00 EUR that is booked on invoice shop-7: reverse its credit note in the ERP";
    assert_eq!((sale.report(&json!({"refunds": []})), sale.agree()), (vec![asked.to_owned()], vec![]));
    let asked = "ask: no longer has 119.00 EUR of the payment pi_1 that is booked: reverse that in the ERP";
    assert_eq!((sale.report(&json!({"payments": []})), sale.agree()), (vec![asked.to_owned()], vec![]));
}

#[test]
fn a_refund_that_turns_out_to_have_another_tax_is_asked_about_once() {
    let restate = |net: i64, tax: i64| {
        let mut sale = Sale::paid();
        sale.report(&json!({"refunds": [pay("re_1", 1_190)]}));
        let parts = json!({"parts": [{"tax_rate": 19, "net": euros(net), "tax": euros(tax)}]});
        (sale.report(&json!({"refunds": [with(pay("re_1", 1_190), &parts)]})), sale)
    };
    assert_eq!(restate(1_000, 190).0, [""; 0]);
    let (steps, mut sale) = restate(1_190, 0);
    assert!(steps[0].contains("now turns out to have 0.00 EUR of tax"), "{steps:?}");
    assert_eq!(sale.agree(), [""; 0]);
}

#[test]
fn a_sale_that_is_reopened_is_asked_about_and_can_be_cancelled_again() {
    let mut sale = Sale::paid();
    assert_eq!(sale.report(&json!({"cancelled_on": LATER})), ["rest shop-7 2026-12-02 0.00"]);
    assert!(sale.report(&json!({"cancelled_on": null}))[0].starts_with("ask: was reopened"));
    assert_eq!(sale.agree(), [""; 0]);
    assert_eq!(sale.report(&json!({"cancelled_on": LATER})), ["rest shop-7 2026-12-02 0.00"]);
}

#[test]
fn a_found_invoice_is_ours_only_if_customer_and_amount_fit() {
    let report = |found: Json| {
        Sale::new()
            .with_erp(&json!({"find_documents": true, "found": [found]}))
            .report(&json!({"shipped_on": DAY}))
    };
    assert_eq!(report(find("invoice", "7", "1", 10_000)), ["known invoice shop-7 2026-11-30 119.00"]);
    assert_eq!(report(find("invoice", "7", "2", 3_000)), ["invoice shop-7 2026-11-30 119.00"]);
    let asked = |what: &str| {
        [format!("ask: has 119.00 EUR to invoice, and the ERP has invoice D-1 of {what} with its number")]
    };
    assert_eq!(report(find("invoice", "7", "1", 3_000)), asked("35.70 EUR"));
    assert_eq!(report(find("invoice", "shop-7", "2", 10_000)), asked("119.00 EUR for another customer"));
    let of_last_year = with(find("invoice", "7", "1", 10_000), &json!({"date": "2025-11-30"}));
    assert_eq!(report(of_last_year), ["invoice shop-7 2026-11-30 119.00"]);
}

#[test]
fn an_order_from_before_the_go_live_is_booked_from_its_first_change_after_it() {
    let open = |erp: Json| {
        let mut sale = Sale::new().with_erp(&erp);
        sale.facts["since"] = json!("2026-12-01");
        sale
    };
    let (empty, paid) =
        (json!({"find_documents": true, "found": []}), json!({"payments": [pay("pi_1", 11_900)]}));
    assert_eq!(open(empty.clone()).report(&paid), ["leave_out"]);
    assert_eq!(
        open(empty.clone()).report(&json!({"shipped_on": LATER})),
        ["invoice shop-7 2026-12-02 119.00"]
    );
    let refunded = with(paid, &json!({"refunds": [with(pay("re_1", 5_950), &json!({"date": LATER}))]}));
    assert_eq!(
        open(json!({"find_documents": true, "found": [find("invoice", "7", "1", 10_000)]})).report(&refunded),
        [
            "known invoice shop-7 2026-11-30 119.00",
            "known payment shop-7 2026-11-30 119.00",
            "refund shop-7 2026-12-02 59.50"
        ]
    );
    let mut unfound = open(empty);
    assert!(unfound.report(&refunded)[0].ends_with("but the ERP has no invoice with its number"));
    assert_eq!(unfound.agree().len(), 3);
    assert!(
        open(json!({})).report(&json!({"shipped_on": LATER}))[0]
            .ends_with("cannot be searched for its invoice")
    );
}

#[test]
fn goods_that_a_connector_cannot_book_are_named_to_a_person() {
    let mut sale = Sale::new().with_erp(&json!({"book_order": true, "return_order": true}));
    let withdraw = |fate: &str| json!({"sku": "MUG", "quantity": 1, "date": LATER, "fate": fate});
    let steps = sale.report(&json!({"payments": [pay("pi_1", 11_900)], "withdrawn": [withdraw("unsent")]}));
    assert_eq!(steps[3], "ask: does not ship 1 × MUG: take that off sales order shop-7 in the ERP");
    assert_eq!(sale.agree(), [""; 0]);
    let news = json!({"shipped_on": LATER, "withdrawn": [withdraw("unsent"), withdraw("returned")]});
    assert_eq!(sale.report(&news), ["delivery shop-7 2026-12-02 0.00", "return shop-7 2026-12-02 0.00"]);
}

#[test]
fn an_amount_in_another_currency_is_refused_with_its_place() {
    let facts = with(
        Sale::new().facts,
        &json!({"payments": [with(pay("pi_1", 1), &json!({"amount": {"amount": "1", "currency": "USD"}}))]}),
    );
    let error =
        plan_sale(&to_value(&facts), &Value::list([]), &Value::Null).expect_err("the currencies differ");
    assert!(error.starts_with("payments pi_1: `amount`"), "{error}");
}

fn ship(day: &str, quantity: i64) -> Json {
    json!({"date": day, "goods": [{"sku": "MUG", "quantity": quantity}]})
}

#[test]
fn each_shipment_of_an_unpaid_order_has_an_invoice_of_its_day() {
    let mut sale = Sale::new().with_erp(&json!({"book_order": true}));
    sale.report(&json!({}));
    let wanted = [
        "closing shop-7 2026-11-30 0.00",
        "sales_order shop-7/2 2026-11-30 59.50",
        "invoice shop-7/2 2026-11-30 59.50",
        "sales_order shop-7/3 2026-11-30 59.50",
        "delivery shop-7/2 2026-11-30 0.00",
    ];
    assert_eq!(sale.report(&json!({"shipments": [ship(DAY, 1)]})), wanted);
    let news =
        json!({"changed_on": "2026-12-30", "shipped_on": LATER, "shipments": [ship(DAY, 1), ship(LATER, 1)]});
    assert_eq!(
        sale.report(&news),
        ["invoice shop-7/3 2026-12-02 59.50", "delivery shop-7/3 2026-12-02 0.00"]
    );
}

#[test]
fn a_raised_quantity_gets_no_document_for_the_rounding_of_what_is_shipped() {
    let mut sale = Sale::new();
    let first = sale.edit(&[("MUG", 3, 1_000)]).report(&json!({"shipments": [ship(DAY, 2)]}));
    assert_eq!(first, ["invoice shop-7 2026-11-30 7.93"]);
    assert_eq!(sale.edit(&[("MUG", 4, 1_335)]).report(&json!({})), [""; 0]);
    let news = json!({"shipped_on": LATER, "shipments": [ship(DAY, 2), ship(LATER, 2)]});
    assert_eq!(sale.report(&news), ["invoice shop-7/2 2026-12-02 7.95"]);
}

#[test]
fn goods_of_two_invoices_are_credited_on_each_as_far_as_it_has_them() {
    let mut sale = Sale::new();
    sale.edit(&[("MUG", 2, 10_000), ("LAMP", 1, 20_000)]).report(&json!({"shipments": [ship(DAY, 1)]}));
    let rest =
        json!({"date": LATER, "goods": [{"sku": "MUG", "quantity": 1}, {"sku": "LAMP", "quantity": 1}]});
    sale.report(&json!({"shipped_on": LATER, "shipments": [ship(DAY, 1), rest]}));
    let back = json!({"id": "r", "date": LATER, "amount": euros(11_900), "by_bank": true,
        "parts": [{"tax_rate": 19, "net": euros(10_000), "tax": euros(1_900)}],
        "goods": [{"sku": "MUG", "quantity": 2, "net": euros(10_000)}]});
    let steps = sale.report(&json!({"refunds": [back]}));
    assert_eq!(steps, ["refund shop-7/2 2026-12-02 59.50", "refund shop-7 2026-12-02 59.50"]);
    for posting in sale.last.get("postings").and_then(Value::as_list).unwrap() {
        let goods = posting.get("goods").and_then(Value::as_list).unwrap();
        assert_eq!(goods.iter().map(|one| read_text(one, "quantity")).collect::<Vec<_>>(), ["1"]);
    }
}

#[test]
fn a_credit_note_names_the_goods_whose_price_is_cut() {
    let mut sale = Sale::new();
    sale.edit(&[("MUG", 2, 10_000), ("LAMP", 2, 20_000)]).report(&json!({"shipped_on": DAY}));
    let mut cut = |lines| {
        sale.edit(lines).report(&json!({}));
        let goods = sale.last.get("postings").and_then(Value::as_list).unwrap()[0].get("goods");
        let describe = |one| ["sku", "quantity", "net"].map(|name| read_text(one, name)).join(" ");
        goods.and_then(Value::as_list).unwrap().iter().map(describe).collect::<Vec<_>>()
    };
    assert_eq!(cut(&[("MUG", 2, 8_000), ("LAMP", 1, 10_000)]), ["LAMP 1 100.00", "MUG 0 20.00"]);
    assert_eq!(cut(&[("MUG", 2, 8_000), ("LAMP", 1, 9_000)]), ["LAMP 0 10.00"]);
}

#[test]
fn a_clerks_invoice_for_the_whole_order_covers_its_partial_shipments() {
    let found = json!({"find_documents": true, "found": [find("invoice", "7", "1", 10_000)]});
    let mut sale = Sale::new().with_erp(&found);
    assert_eq!(
        sale.report(&json!({"shipments": [ship(DAY, 1)]})),
        ["known invoice shop-7 2026-11-30 119.00"]
    );
    assert_eq!(
        sale.report(&json!({"shipped_on": LATER, "shipments": [ship(DAY, 1), ship(LATER, 1)]})),
        [""; 0]
    );
}

#[test]
fn a_prepayment_makes_the_invoice_due_on_its_day() {
    assert_eq!(Sale::new().report(&json!({"prepaid_on": LATER})), ["invoice shop-7 2026-12-02 119.00"]);
}

#[test]
fn a_return_gets_its_own_credit_note_also_if_the_next_shipment_is_reported_with_it() {
    let mut sale = Sale::new();
    sale.edit(&[("MUG", 2, 10_000), ("LAMP", 1, 20_000)]).report(&json!({"shipments": [ship(DAY, 2)]}));
    let lamp = json!({"date": LATER, "goods": [{"sku": "LAMP", "quantity": 1}]});
    let news = json!({"changed_on": LATER, "shipped_on": LATER, "shipments": [ship(DAY, 2), lamp]});
    let steps = sale.edit(&[("MUG", 1, 5_000), ("LAMP", 1, 20_000)]).report(&news);
    assert_eq!(steps, ["credit shop-7 2026-12-02 59.50", "invoice shop-7/2 2026-12-02 238.00"]);
}

#[test]
fn goods_that_have_left_before_the_go_live_are_not_asked_about() {
    let erp =
        json!({"book_order": true, "find_documents": true, "found": [find("invoice", "7", "1", 10_000)]});
    let news =
        json!({"since": "2026-12-01", "shipped_on": LATER, "shipments": [ship(DAY, 1), ship(LATER, 1)]});
    let steps = Sale::new().with_erp(&erp).report(&news);
    assert!(steps.last().unwrap().starts_with("ask: has shipped 1 × MUG"), "{steps:?}");
}

/// An unpaid order of four mugs, of which the ERP has shipped one.
fn ship_one_in_the_erp() -> Sale {
    let erp = json!({"book_order": true, "reduce_order": true, "deliver_goods": true, "ships": true});
    let mut sale = Sale::new().with_erp(&erp);
    sale.edit(&[("MUG", 4, 20_000)]).report(&json!({}));
    let shipments = json!([{"date": DAY, "goods": [{"sku": "MUG", "quantity": 1}]}]);
    assert_eq!(sale.report(&json!({"shipments": shipments, "changed_on": LATER})), [""; 0]);
    sale
}

#[test]
fn a_sales_order_that_the_erp_has_begun_to_ship_is_cut_instead_of_replaced() {
    let mut sale = ship_one_in_the_erp();
    assert_eq!(sale.edit(&[("MUG", 1, 5_000)]).report(&json!({})), ["reduction shop-7 2026-12-02 0.00"]);
    let wanted = ["invoice shop-7 2026-11-30 59.50", "delivery shop-7 2026-11-30 0.00"];
    assert_eq!(sale.report(&json!({"shipped_on": DAY})), wanted);
}

#[test]
fn a_person_adds_goods_to_it() {
    let mut sale = ship_one_in_the_erp();
    let question = "ask: was enlarged after a part had left: add 2 × MUG to sales order shop-7 in the ERP. If the ERP does not allow that, undo the edit and order them anew";
    assert_eq!(sale.edit(&[("MUG", 6, 30_000)]).report(&json!({})), [question]);
    assert_eq!(sale.agree(), [""; 0]);
}

#[test]
fn its_cancellation_takes_the_rest_off_and_asks_for_what_has_left() {
    let steps = ship_one_in_the_erp().report(&json!({"cancelled_on": LATER}));
    assert!(steps.iter().any(|step| step.starts_with("reduction")), "{steps:?}");
    assert_eq!(steps.last().unwrap(), "ask: was cancelled after it was shipped: do 1 × MUG come back?");
}

/// A deal of ten mugs, of which the ERP has shipped six.
fn ship_six_of_a_deal(is_taxed: bool) -> Sale {
    let erp = json!({"book_order": true, "reduce_order": true, "deliver_goods": true, "ships": true, "bills_parts": true});
    let mut sale = Sale::new().with_erp(&erp);
    sale.edit(&[("MUG", 10, 100_000)]);
    if !is_taxed {
        let line = json!({"sku": "MUG", "description": "MUG", "quantity": 10, "net": euros(100_000)});
        sale.facts["order"] = json!({"number": "7", "date": DAY, "total": euros(100_000), "lines": [line]});
    }
    sale.report(&json!({}));
    let total = if is_taxed { "714.00" } else { "600.00" };
    assert_eq!(
        sale.report(&json!({"shipments": [ship(DAY, 6)], "changed_on": LATER})),
        [format!("invoice shop-7 2026-11-30 {total}"), "part_delivery shop-7 2026-11-30 0.00".to_owned()]
    );
    sale
}

#[test]
fn each_shipment_of_a_deal_is_invoiced_under_its_one_sales_order() {
    for (is_taxed, total, day) in [(true, "476.00", LATER), (false, "400.00", LATER), (true, "476.00", DAY)] {
        let news = json!({"shipments": [ship(DAY, 6), ship(day, 4)], "shipped_on": day});
        assert_eq!(
            ship_six_of_a_deal(is_taxed).report(&news),
            [format!("invoice shop-7/2 {day} {total}"), format!("delivery shop-7 {day} 0.00")]
        );
    }
}

#[test]
fn the_rest_of_a_deal_is_taken_off_or_added_by_a_person() {
    let mut sale = ship_six_of_a_deal(true);
    assert_eq!(sale.edit(&[("MUG", 8, 80_000)]).report(&json!({})), ["reduction shop-7 2026-12-02 0.00"]);
    let question = "ask: was enlarged after a part had left: add 1 × MUG to sales order shop-7 in the ERP. If the ERP does not allow that, undo the edit and order them anew";
    assert_eq!(sale.edit(&[("MUG", 9, 90_000)]).report(&json!({})), [question]);
}

#[test]
fn an_order_that_is_read_after_its_edit_gets_the_documents_and_days_of_one_that_is_read_at_once() {
    let news = json!({"changed_on": "2026-12-30", "edited_on": LATER, "first": {"date": DAY, "lines": [line("MUG", 2, 10_000)]},
        "payments": [pay("pi_1", 11_900)]});
    let lines = [("CUP", 1, 5_000), ("MUG", 2, 10_000)];
    let steps = Sale::new().edit(&lines).report(&news);
    assert_eq!(
        steps,
        [
            "invoice shop-7 2026-11-30 119.00",
            "invoice shop-7/2 2026-12-02 59.50",
            "payment 2026-11-30 119.00"
        ]
    );

    let found = [find("invoice", "shop-7", "1", 10_000), find("invoice", "shop-7/2", "1", 5_000)];
    let steps =
        Sale::new().with_erp(&json!({"find_documents": true, "found": found})).edit(&lines).report(&news);
    assert_eq!(
        steps[..2],
        ["known invoice shop-7 2026-11-30 119.00", "known invoice shop-7/2 2026-11-30 59.50"]
    );
}

#[test]
fn no_edition_is_newer_than_the_one_that_these_tests_run() {
    let Sale { facts, erp, .. } = Sale::new();
    let plan = plan_sale_by(NEWEST_EDITION + 1, &to_value(&facts), &Value::list([]), &to_value(&erp));
    assert_eq!(plan, Err(format!("this program plans only up to edition {NEWEST_EDITION}")));
}
