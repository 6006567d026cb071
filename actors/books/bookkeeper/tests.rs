use serde_json::{Value as Json, json};
use syncline_model::value::Value;

use super::{choose_customer, judge_booking};

const OURS: &str = "aaaaaaaaaaaaaaaa";
const THEIRS: &str = "bbbbbbbbbbbbbbbb";

fn describe_ledger(declares: &[&str]) -> Value {
    Value::from(&json!({"title": "Erp", "declares": declares}))
}

/// Returns `base` with the members of `more`.
fn with(mut base: Json, more: &Json) -> Json {
    base.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    base
}

fn build_firm() -> Json {
    json!({"name": "The Red Lion", "company": true, "tax_id": "GB 111 111 111", "address": {"postal_code": "LS1 4AP"}})
}

/// Returns the chosen id, `new`, or the refusal. The candidates are numbered from 1, and named like the firm unless they say otherwise.
fn choose(declares: &[&str], customer: &Json, candidates: &[Json]) -> String {
    let complete =
        |(one, id): (&Json, u32)| with(json!({"id": id.to_string(), "name": "the  red lion"}), one);
    let found = json!({"customers": candidates.iter().zip(1..).map(complete).collect::<Vec<_>>()});
    let buyer = json!({"reference": OURS, "customer": customer, "known_id": "77"});
    let chosen =
        choose_customer(&Value::Int(1), &describe_ledger(declares), &(&buyer).into(), &(&found).into())
            .unwrap();
    let read = |name| chosen.get(name).and_then(Value::as_text).filter(|text| !text.is_empty());
    read("id").or_else(|| read("refusal")).unwrap_or("new").to_owned()
}

#[test]
fn namesakes_with_another_postal_code_or_tax_id_are_other_firms() {
    for firm in [build_firm(), with(build_firm(), &json!({"id": "account-1"}))] {
        assert_eq!(choose(&[], &firm, &[json!({"postal_codes": ["ls14ap"]})]), "1");
        assert_eq!(choose(&[], &firm, &[json!({"postal_codes": ["BS1 5TR"]})]), "new");
        assert_eq!(
            choose(&[], &firm, &[json!({"postal_codes": ["LS1 4AP"], "tax_ids": ["GB222222222"]})]),
            "new"
        );
        assert_eq!(
            choose(&[], &firm, &[json!({"postal_codes": ["LS1 4AP"], "tax_id_ending": "22222"})]),
            "new"
        );
        assert_eq!(choose(&[], &firm, &[json!({"postal_codes": ["LS1 4AP"], "is_branch": true})]), "new");
    }
}

#[test]
fn a_name_without_a_postal_code_suffices_only_for_the_account_of_a_crm() {
    assert_eq!(choose(&[], &build_firm(), &[json!({})]), "new");
    assert_eq!(choose(&[], &with(build_firm(), &json!({"id": "account-1"})), &[json!({})]), "1");
    assert_eq!(choose(&[], &json!({"name": "The Red Lion"}), &[json!({})]), "new");
}

#[test]
fn the_known_id_comes_before_the_reference_and_that_before_the_tax_id_and_the_name() {
    let all = [
        json!({"postal_codes": ["LS1 4AP"]}),
        json!({"name": "Lion Ltd", "tax_ids": ["111111111"]}),
        json!({"name": "Renamed", "marks": [OURS]}),
        json!({"name": "Synced", "id": "77"}),
    ];
    let chosen: Vec<String> = (1..=4).map(|count| choose(&[], &build_firm(), &all[..count])).collect();
    assert_eq!(chosen, ["1", "2", "3", "77"]);
}

#[test]
fn an_email_address_does_not_join_a_buyer_with_the_firm_that_was_created_for_another() {
    let ada = json!({"name": "Ada", "email": "Ada@example.com"});
    let firm = json!({"emails": ["ada@example.com"]});
    assert_eq!(choose(&[], &ada, std::slice::from_ref(&firm)), "1");
    assert_eq!(choose(&[], &ada, &[with(firm, &json!({"marks": [THEIRS]}))]), "new");
}

#[test]
fn equal_customers_are_not_guessed_between_unless_they_stand_for_one() {
    let twin = json!({"tax_ids": ["GB111111111"]});
    let choose_beside = |other: &Json| choose(&[], &build_firm(), &[with(twin.clone(), other), twin.clone()]);
    assert!(
        choose_beside(&json!({"code": "C1"}))
            .starts_with("several customers in Erp fit equally well: the  red lion (C1), the  red lion (2).")
    );
    assert_eq!(choose_beside(&json!({"stands_for": "2"})), "2");
    assert_eq!(choose_beside(&json!({"is_archived": true})), "2");
    assert_eq!(choose_beside(&json!({"postal_codes": ["LS1 4AP"]})), "1");
}

#[test]
fn a_named_firm_with_our_reference_and_another_tax_id_needs_a_person() {
    let neighbour = json!({"marks": [OURS], "tax_ids": ["GB222222222"]});
    assert!(
        choose(&[], &build_firm(), std::slice::from_ref(&neighbour))
            .contains("but not the tax id GB111111111")
    );
    assert_eq!(choose(&[], &build_firm(), &[neighbour, json!({"tax_ids": ["GB111111111"]})]), "2");
}

#[test]
fn an_archived_customer_is_used_unless_the_erp_declares_that_it_cannot_be() {
    let (taxed, marked) = (
        json!({"is_archived": true, "tax_ids": ["GB111111111"]}),
        json!({"is_archived": true, "marks": [OURS]}),
    );
    let choose_open = |one: Json| choose(&["no_archived_customers"], &build_firm(), &[one]);
    assert_eq!(choose(&[], &build_firm(), std::slice::from_ref(&taxed)), "1");
    assert_eq!(choose_open(taxed), "new");
    assert_eq!(choose_open(with(marked.clone(), &json!({"stands_for": "9"}))), "9");
    assert!(choose_open(marked).ends_with("is archived: restore it in Erp"));
}

fn name_firm(name: &str) -> Json {
    json!({"name": name, "company": true, "email": "ada@example.com", "address": {"postal_code": "20457"}})
}

#[test]
fn a_firm_is_found_however_its_name_and_postal_code_are_spelt() {
    let choose_named = |ours: &str, theirs: &str, code: &str| {
        choose(&[], &name_firm(ours), &[json!({"name": theirs, "postal_codes": [code], "marks": [THEIRS]})])
    };
    for (one, other) in [
        ("O'Brien KG", "O’Brien KG"),
        ("Bolt Ltd.", "Bolt  Ltd"),
        ("Müller KG", "Mu\u{308}ller KG"),
        ("Müller Bau GmbH", "MUELLER-BAU G.m.b.H."),
        ("Café AG", "Cafe AG"),
        ("Straße AG", "STRASSE AG"),
    ] {
        assert_eq!(
            [choose_named(one, other, "20457"), choose_named(other, one, "D-20457")],
            ["1", "1"],
            "{one}"
        );
        assert_eq!(choose_named(one, other, "120457"), "new", "{one}");
    }
    for (one, other) in
        [("Store 1-2", "Store 12"), ("山田", "田中"), ("A+B", "A&C"), ("Müller Bau", "Müller Bau Nord")]
    {
        assert_eq!(choose_named(one, other, "20457"), "new", "{one}");
    }
    for (one, other) in [("Bauer KG", "Baur KG"), ("Bolt AG", "Bolt GmbH"), ("Bolt", "Bolt GmbH")] {
        assert!(choose_named(one, other, "20457").contains("may be the customer"), "{one}");
    }
}

#[test]
fn an_email_address_joins_a_firm_only_with_its_own_name_without_the_legal_form() {
    let earlier = json!({"name": "Ada Bau GmbH", "emails": ["ada@example.com"], "postal_codes": ["20457"], "marks": [THEIRS]});
    let choose_named =
        |name: &str, more: &Json| choose(&[], &name_firm(name), &[with(earlier.clone(), more)]);
    assert_eq!(choose_named("Ada Bau", &json!({})), "1");
    assert_eq!(choose_named("Ada Bau GmbH", &json!({"name": "Ada Bau"})), "1");
    assert_eq!(choose_named("Ada Bau", &json!({"postal_codes": ["80331"]})), "new");
    assert_eq!(choose_named("Globex", &json!({})), "new");
    for name in ["Ada Bau AG", "Ada Bau Holding GmbH"] {
        assert!(choose_named(name, &json!({})).contains("may be the customer Ada Bau GmbH (1) in Erp"));
        let created = json!({"name": name, "postal_codes": ["20457"]});
        assert_eq!(choose(&[], &name_firm(name), &[earlier.clone(), created]), "2");
    }
    // The owner has ordered for herself, before or after her firm.
    assert_eq!(
        choose_named("Ada Bau GmbH", &json!({"name": "Ada Bau", "marks": ["b5fc85e55755f9e0"]})),
        "new"
    );
    assert_eq!(choose(&[], &with(name_firm("Ada Bau"), &json!({"company": false})), &[earlier]), "new");
}

fn judge(declares: &[&str], stage: &str, wanted: &Json, answer: &Json) -> Value {
    judge_booking(&Value::Int(1), stage, &describe_ledger(declares), &wanted.into(), &answer.into()).unwrap()
}

fn find_refusal(stage: &str, wanted: &Json, answer: &Json) -> String {
    judge(&[], stage, wanted, answer).get("refusal").unwrap().to_plain_text()
}

fn want_invoice() -> Json {
    json!({"kind": "invoice", "reference": "r", "customer_id": "c", "total": "120 EUR", "tax": "20 EUR"})
}

fn want_payment() -> Json {
    json!({"kind": "payment", "reference": "r", "customer_id": "c", "total": "120 EUR", "apply": "120 EUR"})
}

fn build_booking(more: &Json) -> Json {
    with(
        json!({"id": "1", "number": "N1", "standing": "posted", "customer_id": "c", "total": "120.00 EUR", "tax": "20.00 EUR"}),
        more,
    )
}

#[test]
fn only_a_missing_booking_or_the_draft_of_a_document_is_saved() {
    let must_save = |wanted: &Json, standings: &[&str]| {
        let bookings: Vec<Json> =
            standings.iter().map(|one| build_booking(&json!({"standing": one}))).collect();
        judge(&[], "found", wanted, &json!({"bookings": bookings})).get("must_save")
            == Some(&Value::Bool(true))
    };
    assert!(must_save(&want_invoice(), &[]) && must_save(&want_invoice(), &["cancelled", "draft"]));
    assert!(!must_save(&want_invoice(), &["posted"]) && !must_save(&want_invoice(), &["cancelled"]));
    assert!(!must_save(&want_payment(), &["draft"]));
}

#[test]
fn a_reference_must_name_one_booking_of_this_customer_that_still_counts() {
    let refuse = |wanted: &Json, all: &[Json]| {
        find_refusal("found", wanted, &json!({"bookings": all.iter().map(build_booking).collect::<Vec<_>>()}))
    };
    assert_eq!(refuse(&want_invoice(), &[json!({}), json!({"standing": "cancelled"})]), "");
    assert!(
        refuse(&want_invoice(), &[json!({}), json!({"number": "N2", "standing": "draft"})])
            .contains("several bookings for the invoice r: N1, N2")
    );
    assert!(
        refuse(&want_invoice(), &[json!({"customer_id": "other"})])
            .contains("belongs to another customer in Erp")
    );
    assert!(refuse(&want_invoice(), &[json!({"standing": "reopened"})]).contains("N1 was reset to a draft"));
    assert_eq!(
        refuse(&want_payment(), &[json!({"standing": "cancelled"})]),
        "the payment N1 was cancelled in Erp. If it is still due, book it by hand"
    );
    for stage in ["found", "lost"] {
        assert!(
            find_refusal(stage, &want_payment(), &json!({"bookings": [], "is_partial": true}))
                .contains("cannot tell whether the payment r")
        );
    }
}

#[test]
fn the_customer_is_compared_at_every_stage() {
    let moved = build_booking(&json!({"customer_id": "other"}));
    let nameless = build_booking(&json!({"customer_id": null}));
    let of_target = with(want_invoice(), &json!({"kind": "credit_note", "target": {"customer_id": "other"}}));
    for stage in ["found", "listed", "saved", "posted"] {
        let answer = |booking: &Json| with(booking.clone(), &json!({"bookings": [booking]}));
        assert!(
            find_refusal(stage, &want_invoice(), &answer(&moved))
                .starts_with("the invoice N1 with the reference r belongs to another customer in Erp"),
            "{stage}"
        );
        assert_eq!(find_refusal(stage, &of_target, &answer(&moved)), "");
        assert!(find_refusal(stage, &want_invoice(), &answer(&nameless)).contains("without `customer_id`"));
        let declared = judge(&["searches_by_customer"], stage, &want_invoice(), &answer(&nameless));
        assert_eq!(declared.get("refusal"), Some(&"".into()));
        let applied = with(nameless.clone(), &json!({"applied": "120 EUR"}));
        assert_eq!(find_refusal(stage, &want_payment(), &answer(&applied)), "");
    }
    assert!(
        find_refusal("found", &want_invoice(), &json!({"source": moved})).contains("N1 belongs to another")
    );
}

#[test]
fn a_cancelled_invoice_is_neither_taken_over_nor_replaced_unasked() {
    let void = build_booking(&json!({"standing": "cancelled"}));
    for stage in ["found", "saved", "posted"] {
        let answer = with(void.clone(), &json!({"bookings": [&void]}));
        assert!(
            find_refusal(stage, &want_invoice(), &answer).contains("N1 with the reference r was cancelled")
        );
    }
    let theirs = json!({"bookings": [with(void, &json!({"customer_id": "other"}))]});
    assert_eq!(find_refusal("found", &want_invoice(), &theirs), "");
    assert_eq!(judge(&[], "found", &want_invoice(), &theirs).get("must_save"), Some(&Value::Bool(true)));
}

#[test]
fn an_invoice_that_is_credited_in_full_counts_only_if_it_is_right_and_not_replaced() {
    let (right, wrong) = (build_booking(&json!({})), build_booking(&json!({"total": "108 EUR"})));
    let second = build_booking(&json!({"id": "2", "number": "N2"}));
    let decide = |bookings: &[&Json], credited: &str| {
        let found = json!({"bookings": bookings, "invoices": [{"id": "1", "credited": credited}]});
        let plan = judge(&[], "found", &want_invoice(), &found);
        let refusal = plan.get("refusal").unwrap().to_plain_text();
        if refusal.is_empty() { plan.path("adds.booking.number").unwrap().to_plain_text() } else { refusal }
    };
    assert_eq!(decide(&[&right], "120 EUR"), "N1");
    assert_eq!(decide(&[&right, &second], "120 EUR"), "N2");
    assert_eq!(decide(&[&wrong, &second], "108 EUR"), "N2");
    assert!(decide(&[&wrong, &second], "107 EUR").contains("several bookings"));
    assert!(decide(&[&wrong], "108 EUR").contains("was credited in full"));
    let list_doubted = |bookings: &[&Json]| {
        judge(&[], "found", &want_invoice(), &json!({"bookings": bookings})).get("doubted").unwrap().to_json()
    };
    assert_eq!([list_doubted(&[&right]), list_doubted(&[&wrong])], ["[]", r#"["1"]"#]);
    assert_eq!(list_doubted(&[&right, &second]), r#"["1","2"]"#);
}

#[test]
fn a_booking_that_is_set_against_another_document_is_not_taken_over() {
    let booking = build_booking(&json!({"applied": "120 EUR", "other_target": "I2"}));
    for stage in ["found", "saved"] {
        let answer = with(booking.clone(), &json!({"bookings": [&booking]}));
        assert!(find_refusal(stage, &want_payment(), &answer).contains("is set against I2 in Erp"));
    }
}

#[test]
fn a_payment_must_fit_what_is_open_unless_it_is_booked_already() {
    let refuse = |bookings: Json, target: &Json| {
        find_refusal(
            "found",
            &want_payment(),
            &json!({"bookings": bookings, "target": with(json!({"number": "I1", "open": "120 EUR"}), target)}),
        )
    };
    let paid = json!({"open": "0 EUR"});
    assert_eq!(refuse(json!([]), &json!({})), "");
    assert_eq!(
        refuse(json!([]), &json!({"open": "119.99 EUR"})),
        "only 119.99 EUR of I1 are open, not 120.00 EUR"
    );
    assert_eq!(refuse(json!([]), &json!({"open": "120 USD"})), "I1 is in USD, not in EUR");
    assert_eq!(refuse(json!([]), &json!({"standing": "cancelled"})), "I1 is cancelled in Erp");
    assert_eq!(refuse(json!([build_booking(&json!({"applied": "120 EUR"}))]), &paid), "");
    assert!(refuse(json!([build_booking(&json!({"applied": "20 EUR"}))]), &paid).ends_with("not 100.00 EUR"));
    assert!(
        find_refusal("found", &want_payment(), &json!({"bookings": []}))
            .contains("does not have the document")
    );
}

#[test]
fn what_an_erp_declares_that_it_cannot_book_is_refused() {
    let cases = [
        ("no_terms", with(want_invoice(), &json!({"order": {"terms": "Net 30"}}))),
        ("no_liabilities", with(want_invoice(), &json!({"order": {"lines": [{}, {"liability": "tip"}]}}))),
        ("no_gift_cards", json!({"kind": "on_account", "total": "5 EUR", "account": "gift_card"})),
        ("no_negative_payments", json!({"kind": "on_account", "total": "-5 EUR"})),
    ];
    for (declaration, wanted) in cases {
        let is_refused = |declares| {
            judge(declares, "found", &wanted, &json!({"bookings": []})).get("refusal") != Some(&"".into())
        };
        assert!(is_refused(std::slice::from_ref(&declaration)) && !is_refused(&[]), "{declaration}");
    }
}

#[test]
fn a_credit_note_must_add_up() {
    let wanted = json!({"kind": "credit_note", "total": "120 EUR", "apply": "0 EUR", "parts": [{"net": "100 EUR", "tax": "20 EUR"}]});
    let refuse = |more: &Json| find_refusal("found", &with(wanted.clone(), more), &json!({"bookings": []}));
    assert_eq!(refuse(&json!({})), "");
    assert_eq!(
        refuse(&json!({"total": "121 EUR"})),
        "the parts of the credit note do not add up to 121.00 EUR"
    );
    assert_eq!(refuse(&json!({"apply": "121 EUR"})), "121.00 EUR cannot be applied of 120.00 EUR");
}

#[test]
fn a_booking_with_other_amounts_is_refused_before_and_after_it_is_posted() {
    let details = json!([{"what": "the tax of line 1", "sent": 5, "booked": 6}]);
    for wrong in [
        json!({"total": "121 EUR"}),
        json!({"tax": "19 EUR"}),
        json!({"total": "120 USD", "tax": "20 USD"}),
        json!({"details": details}),
    ] {
        for stage in ["saved", "posted"] {
            assert!(
                find_refusal(stage, &want_invoice(), &build_booking(&wrong)).contains("It is still posted"),
                "{wrong}"
            );
        }
        assert!(
            find_refusal("found", &want_invoice(), &json!({"source": build_booking(&wrong)}))
                .starts_with("the sales order N1 has")
        );
    }
    let draft = build_booking(&json!({"standing": "draft", "tax": "5 EUR", "advice": "Check the table"}));
    assert_eq!(
        find_refusal("saved", &want_invoice(), &draft),
        "the draft N1 has 120.00 EUR with 5.00 EUR tax in Erp, not 120.00 EUR with 20.00 EUR tax. Correct or delete the draft. Check the table"
    );
    assert_eq!(find_refusal("posted", &want_invoice(), &draft), "Erp has not posted the draft N1");
    let untaxed = with(want_invoice(), &json!({"total": "100 EUR", "tax": null}));
    assert_eq!(find_refusal("saved", &untaxed, &build_booking(&json!({}))), "");
}

#[test]
fn the_rest_is_applied_and_then_compared() {
    let find_rest = |more: &Json| {
        judge(&[], "posted", &want_payment(), &build_booking(more)).get("rest").map(Value::to_json)
    };
    let euros = |amount: &str| Some(format!(r#"{{"amount":{amount},"currency":"EUR"}}"#));
    assert_eq!(find_rest(&json!({})), euros("120.00"));
    assert_eq!(find_rest(&json!({"applied": "20 EUR"})), euros("100.00"));
    assert_eq!(find_rest(&json!({"applied": "120 EUR", "is_unfinished": true})), euros("0.00"));
    assert_eq!(find_rest(&json!({"applied": "120 EUR"})), None);
    for (stage, applied) in [("applied", "20 EUR"), ("posted", "121 EUR")] {
        assert!(
            find_refusal(stage, &want_payment(), &build_booking(&json!({"applied": applied})))
                .contains("of it are applied in Erp")
        );
    }
}

#[test]
fn a_lost_payment_is_taken_over_only_if_it_pays_this_invoice() {
    let is_booked = |more: &Json| {
        judge(&[], "lost", &want_payment(), &json!({"bookings": [build_booking(more)]}))
            .path("adds.booked")
            .is_some()
    };
    assert!(is_booked(&json!({"applied": "120 EUR"})));
    for other in [
        json!({"applied": "0 EUR"}),
        json!({"standing": "cancelled"}),
        json!({"customer_id": "other"}),
        json!({"other_target": "I2"}),
    ] {
        assert!(!is_booked(&other), "{other}");
    }
}

#[test]
fn an_unknown_edition_is_refused() {
    let (edition, none) = (Value::Int(2), Value::Null);
    for result in [
        choose_customer(&edition, &none, &none, &none),
        judge_booking(&edition, "found", &none, &none, &none),
    ] {
        assert!(result.unwrap_err().contains("only edition 1"));
    }
}
