//! Tests of the rules, the groups and the rows of a plan.

use std::collections::BTreeSet;
use std::sync::Arc;

use proptest::prelude::*;
use syncline_expr::subscription;
use syncline_model::document::{Item, Reader};
use syncline_model::value::Value;

use super::MatchMember;
use super::normalize::{Normalization, ParsedName};
use super::plan::{MemberChoice, PlanAction, PlanRow, PlannedRows, choose_values, plan};
use crate::process::Process;
use crate::testing::{json, problems, process};

const CUSTOMER: &str = r##"
process: customer
version: 1
owner: {team: sales, escalate: "#sales"}
record: true
initial: known
fields: {name: text, tax_id: text, email: text, phone: {type: text, owner: crm}, billing: map, archived: bool, ids: map}
match:
  - key
  - {same: tax_id, as: code}
  - {same: email, as: email}
  - {same: [name, billing.zip], as: name}
  - {similar: name}
messages:
  customer.close: {is: command}
effects: {}
states:
  known:
    waits_for: [customer.close]
    on:
      customer.close: {to: closed}
  closed: {end: completed}
"##;

fn subscribe(systems: &[&str]) -> Process {
    let (mut customer, reader) = (process(CUSTOMER), Reader::default());
    let node = reader
        .read("system.yaml", "{operation: save, with: {name: customer.name}, id: result.id}")
        .expect("it is YAML");
    let parse = |system: &&str| {
        subscription::parse("customer", system, "", &Item::root(&node, &reader)).map(Arc::new)
    };
    customer.subscribers = systems.iter().filter_map(parse).collect();
    customer
}

/// Reads `crm:1 name|tax number|e-mail|postal code|more JSON`; an entity has no system.
fn read_member(text: &str) -> MatchMember {
    let (name, values) = text.split_once(' ').expect("it has values");
    let (system, id) = name.split_once(':').expect("it has an id");
    let values: Vec<_> = values.split('|').collect();
    let mut record = json(&format!("{{{}}}", values.get(4).unwrap_or(&"")));
    for (path, value) in ["name", "tax_id", "email", "billing.zip"].into_iter().zip(values) {
        record.set_path(path, Value::from(value));
    }
    MatchMember { system: (!system.is_empty()).then(|| system.into()), id: id.to_owned(), record }
}

fn plan_for(systems: &[&str], members: impl IntoIterator<Item = impl AsRef<str>>) -> PlannedRows {
    let customer = subscribe(systems);
    let members = members.into_iter().map(|text| read_member(text.as_ref())).collect();
    plan(&customer, customer.matching.as_ref().expect("it has rules"), members)
}

fn render(planned: &PlannedRows) -> String {
    let row = |row: &PlanRow| {
        let ids: Vec<_> = row.members.iter().map(|member| &*member.id).collect();
        format!("{} {} {}", row.action.word(), ids.join("+"), row.reason).trim().to_owned()
    };
    Vec::from_iter(planned.rows.iter().map(row).collect::<BTreeSet<_>>()).join(", ")
}

#[test]
fn only_certain_records_are_linked() {
    #[rustfmt::skip]
    let cases: &[(&[&str], &str)] = &[
        (&["crm:a Acme|DE 123-456", "erp:b Bolt Holding|de123456"], "link a+b tax_id"),
        (&["crm:a Acme||Info@Acme.example ", "erp:b ACME Tools||info@acme.example"], "link a+b email"),
        (&["crm:a Müller & Söhne GmbH|||sw1a 1aa", "erp:b MUELLER und Soehne|||SW1A1AA"], "link a+b name and billing.zip"),
        (&["crm:a Acme|||1234 AB", "erp:b Acme|||1234 SA"], "review a+b similar name"),
        (&["crm:a Acme|DE1|a@acme.example", "erp:b Acme|DE2|a@acme.example"], "review a+b same email, but tax_id differs"),
        (&["crm:a Acme||tax@books.example", "erp:b Bolt||tax@books.example"], "review a+b same email, but the names differ"),
        (&["crm:a Acme GmbH|||1", "erp:b Acme GmbH & Co. KG|||1"], "review a+b same name and billing.zip, but the legal forms differ"),
        (&["crm:a Acme|n/a|noemail@x.example", "erp:b Bolt|N.A.|noemail@x.example"], "create a, create b"),
        (&["crm:a Acme|DE000000", "erp:b Bolt|DE000000"], "create a, create b"),
        (&["crm:a Acme|DE1", "crm:b Bolt|DE1"], "review a+b same tax_id, but one system has it twice"),
        (&["crm:a Acme|DE1", r#"crm:b Acme|DE1|||"archived": true"#, "erp:c Acme|DE1"], "link a+c tax_id, skip b"),
        (&[r#"crm:a Acme|DE1|||"archived": true"#, "erp:b Acme|DE1"], "link a+b tax_id"),
        (&["crm:a Halden Medical", "erp:b Haldne Medical"], "review a+b similar name"),
        (&["crm:a Halden Medical|DE1", "erp:b Haldne Medical|DE2"], "create a, create b"),
        (&["crm:a Lutoo Bau|||1", "erp:b Luxo Bau|||1"], "review a+b similar name"),
        (&["crm:a Kette Nord|DE1|n@x.example|1", "erp:b Kette Süd|DE1|s@x.example|2"], "review a+b same tax_id, but all else differs"),
        (&["crm:a Tom Meier||a@x.example|1", "erp:b Tom Meier||b@x.example|1"], "review a+b same name and billing.zip, but the e-mail addresses differ"),
        (&["crm:a Acme AG||a@x.example|1", "erp:b Acme||b@x.example|1"], "link a+b name and billing.zip"),
        (&["crm:a Store 12", "erp:b Store 13"], "create a, create b"),
        (&["crm:a John Smith||a@x.example|1", "crm:b John Smith||b@x.example|2"], "create a, create b"),
        (&["crm:a Halden Medical|DE1||1", "crm:b Haldne Medical|||1", "erp:c Halden Medical|DE1"], "review a+b+c similar name"),
        (&["crm:a Acme|DE1|t@x.example", "crm:b Bolt|DE2|t@x.example", "erp:c Acme|DE1|t@x.example"], "create b, link a+c tax_id"),
        (&[r#"crm:a Acme||||"key": "7""#, r#"erp:b Bolt||||"key": "7""#], "review a+b same key, but the names differ"),
        (&[":7 Acme", r#"erp:b Bolt||||"key": "7""#], "link 7+b key"),
        (&[r#":7 Acme||||"ids": {"crm": "a", "erp": 1}"#, "crm:a Acme", "erp:1 Acme"], ""),
        (&[r#":7 Acme||||"ids": {"crm": "a"}"#, "crm:a Acme"], "create 7"),
        (&[r#":7 Acme|DE1|||"ids": {"crm": "a"}"#, "crm:b Acme|DE1"], "review 7+b same tax_id, but one system has it twice"),
        (&["crm:a Acme|DE1", "crm:a Acme|DE1"], "create a"),
    ];
    for (members, expected) in cases {
        assert_eq!(render(&plan_for(&["crm", "erp"], *members)), *expected, "{members:?}");
    }
}

#[test]
fn three_systems_are_linked_through_each_other_unless_two_of_them_contradict() {
    let planned = |tax: &str| {
        let third = format!("shop:c Acme|{tax}||1");
        render(&plan_for(
            &["crm", "erp", "shop"],
            ["crm:a Acme|DE1|a@x.example", "erp:b Acme||a@x.example|1", &third],
        ))
    };
    assert_eq!(planned(""), "link a+b+c email");
    assert_eq!(planned("DE2"), "review a+b+c same name and billing.zip, but tax_id differs");
}

#[test]
fn a_value_that_very_many_have_links_nothing_and_is_reported() {
    let planned = plan_for(
        &["crm", "erp"],
        (0..40).map(|n| format!("{}:{n} Client {n}||tax@books.example", ["crm", "erp"][n % 2])),
    );
    assert!(planned.rows.iter().all(|row| row.action == PlanAction::Create));
    assert_eq!(planned.common, [("email".to_owned(), Value::from("tax@books.example"), 40)]);
}

#[test]
fn a_typing_error_is_found_among_many_names_that_end_alike() {
    let others = (b'a'..=b'z').flat_map(|one| (b'a'..=b'e').map(move |other| [one, other].map(char::from)));
    let others = others.map(|[one, other]| {
        format!(
            "crm:{one}{other} {one}{one}{other}{other} Consulting Partners|DE{}{}",
            one as u8, other as u8
        )
    });
    let pair = ["crm:1 Tegu Consulting Partners", "erp:2 Xegu Consulting Partners"].map(str::to_owned);
    assert!(render(&plan_for(&["crm", "erp"], others.chain(pair))).contains("review 1+2"));
}

#[test]
fn a_decision_never_links_two_records_of_one_system() {
    let row =
        plan_for(&["crm", "erp"], ["crm:a Acme|DE1", "crm:b Acme|DE1", "erp:c Acme|DE1"]).rows.remove(0);
    let split = |words: &str| {
        let choices: Vec<_> = words.split(',').filter_map(MemberChoice::parse).collect();
        row.split(&choices).map(|sets| sets.iter().map(Vec::len).collect::<Vec<_>>())
    };
    assert_eq!((split("Link ,skip,link"), split("link 2,separate,link2")), (Ok(vec![2]), Ok(vec![1, 2])));
    for (words, why) in [
        ("link,link,link", "two records of crm"),
        ("link,skip,skip", "only one"),
        ("link,link", "each of them"),
    ] {
        assert!(split(words).is_err_and(|found| found.contains(why)), "{words}");
    }
    let mut line = Vec::new();
    row.write_line(&mut line);
    assert_eq!(PlanRow::read_line(&line), Some(row));
}

#[test]
fn the_kept_system_wins_only_real_conflicts_and_not_against_an_owner() {
    let members =
        [r#"crm:a Acme||a@x.example|1|"phone": "1""#, r#"erp:b Acme Ltd|||2|"phone": "2""#].map(read_member);
    let chosen = choose_values(&subscribe(&[]), &members, &json(r#"{"*": "erp", "billing": "crm"}"#));
    assert_eq!(chosen, json(r#"{"name": "Acme Ltd", "billing.zip": "1"}"#));
    let members = ["crm:a Acme|DE1", "erp:b Acme|n/a"].map(read_member);
    assert_eq!(
        choose_values(&subscribe(&[]), &members, &json(r#"{"*": "erp"}"#)),
        json(r#"{"tax_id": "DE1"}"#)
    );
}

#[test]
fn the_kept_system_archives_an_active_record_only_if_that_field_is_named() {
    let members =
        [r#"crm:a Acme||||"archived": false"#, r#"erp:b Acme||||"archived": true"#].map(read_member);
    let choose = |keep| choose_values(&subscribe(&[]), &members, &json(keep));
    assert_eq!(choose(r#"{"*": "erp"}"#), json("{}"));
    assert_eq!(choose(r#"{"archived": "erp"}"#), json(r#"{"archived": true}"#));
}

#[test]
fn an_echo_may_be_cut_or_have_nothing_to_compare() {
    let rules = process(CUSTOMER).matching.expect("it has rules");
    let may_be = |sent, seen| {
        rules.may_be_echo(&rules.build_profile(&read_member(sent)), &rules.build_profile(&read_member(seen)))
    };
    assert!(
        may_be(":7 Halden Medical Supplies", "erp:1 HALDEN MEDICAL SU") && may_be(":7 |DE1", "erp:1 Bolt")
    );
    assert!(!may_be(":7 Acme|DE1||1", "erp:1 Bolt|DE2||1"));
}

#[test]
fn mistakes_in_the_rules_have_a_fix() {
    for (from, to, told) in [
        ("same: tax_id", "same: tax_di", "did you mean `tax_id`?"),
        ("same: tax_id", "same: billing", "`billing` is not a text or a number"),
        ("as: code", "as: vat", "code"),
        ("- key", "- email", "`email` is not a rule"),
        ("{similar: name}", "{similar: name, as: name}", "or `similar` alone"),
        (", ids: map", "", "only master data with ids"),
        ("match:", "compare_ids: 5s\nmatch:", "write `1m` or more"),
    ] {
        let found = problems(&CUSTOMER.replacen(from, to, 1));
        assert!(found.contains(told) && found.contains("fix:"), "{to}: {found}");
    }
    assert_eq!(process(&CUSTOMER.replacen("match:", "compare_ids: never\nmatch:", 1)).compare_ids, None);
}

#[test]
fn marks_of_other_scripts_tell_names_apart() {
    let apply = |text| Normalization::Name.apply(text);
    assert_eq!(apply("Société Générale S.A."), apply("SOCIETE GENERALE"));
    assert_ne!(apply("ガス"), apply("カス"));
}

proptest! {
    #[test]
    fn names_with_one_typing_error_share_a_block(name in "[a-m]{6,30}", place in 0..29_usize, kind in 0..4) {
        let (mut other, place) = (name.clone().into_bytes(), place % (name.len() - 1));
        match kind {
            0 => other[place] = b'z',
            1 => other.insert(place, b'z'),
            2 => drop(other.remove(place)),
            _ => other.swap(place, place + 1),
        }
        let [one, other] = [name, String::from_utf8(other)?].map(|text| ParsedName::parse(&text).expect("it is a name"));
        prop_assert!(one.is_similar(&other, false));
        prop_assert!(one.list_blocks().iter().any(|block| other.list_blocks().contains(block)));
    }

    #[test]
    fn no_link_has_two_records_of_a_system_or_two_tax_numbers(records in prop::collection::vec((0..3_usize, 0..3_usize, 0..4_usize, 0..3, 0..3), 1..12)) {
        let systems = ["crm", "erp", "shop"];
        let members = records.iter().enumerate().map(|(id, (system, name, tax, email, zip))| {
            let (name, tax) = (["Acme", "Bolt", "Acme Ltd"][*name], ["", "", "DE1", "DE2"][*tax]);
            format!("{}:{id} {name}|{tax}|{email}@x{email}.example|{zip}", systems[*system])
        });
        let planned = plan_for(&systems, members);
        prop_assert_eq!(planned.rows.iter().map(|row| row.members.len()).sum::<usize>(), records.len());
        for row in planned.rows.iter().filter(|row| row.action == PlanAction::Link) {
            let taxes: BTreeSet<_> = row.members.iter().filter_map(|member| super::to_text(member.record.get("tax_id")?)).collect();
            prop_assert!(taxes.len() < 2 && super::plan::find_double(&row.members).is_none());
        }
    }
}

#[test]
fn an_address_is_kept_as_a_whole() {
    let process = process(&CUSTOMER.replace("billing: map", "billing: {type: map, members: whole}"));
    let choose = |ours: &str, theirs: &str| {
        let member = |system: &str, billing: &str| MatchMember {
            system: Some(system.into()),
            id: "1".to_owned(),
            record: json(&format!(r#"{{"billing": {billing}}}"#)),
        };
        choose_values(&process, &[member("erp", ours), member("crm", theirs)], &json(r#"{"*": "erp"}"#))
    };
    let (bare, full) =
        (r#"{"street": null, "city": "Rostock"}"#, r#"{"street": "Altweg 1", "city": "Dresden"}"#);
    assert_eq!(choose(bare, full), json(r#"{"billing.street": null, "billing.city": "Rostock"}"#));
    assert_eq!(choose(bare, r#"{"street": "Altweg 1", "city": null}"#), choose(bare, full));
    assert_eq!(choose(&bare.replace("Rostock", "Dresden"), full), json("{}"), "it is only completed");
}
