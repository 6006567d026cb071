//! Single scenes between two systems, each with the values that must result.

use syncline_expr::subscription::DeletionPolicy;
use syncline_model::decision::{Effect, Verdict};
use syncline_model::envelope::{Body, Event};
use syncline_model::value::Value;

use super::system::{Channel, PlayedSystem};
use super::world::{CUSTOMER, CallId, SyncWorld};
use crate::testing::json;

const ALL: [Channel; 4] = [Channel::Read, Channel::Conditional, Channel::Poll, Channel::Webhook];

/// Returns a world in which `odoo1` and `crm1` are the customer `A`.
fn link(text: &str, channel: Channel, change: impl Fn(&mut [PlayedSystem])) -> SyncWorld {
    let mut systems = vec![PlayedSystem::new("odoo", channel), PlayedSystem::new("crm", channel)];
    change(&mut systems);
    let mut world = SyncWorld::new(text, systems);
    world.add(0, "A", "Acme");
    world.settle();
    world.edit(0, "odoo1", "phone", &"040 111111".into());
    world.settle();
    world.wait(48);
    world.writes.clear();
    world
}

fn list_values(world: &SyncWorld, field: &str) -> [String; 2] {
    [0, 1].map(|system| world.systems[system].get(&world.find_id("A", system), field).to_plain_text())
}

fn list_summaries(world: &SyncWorld) -> Vec<String> {
    world.list_exceptions().into_iter().map(|(_, open)| open.summary.to_string()).collect()
}

fn decide_only(world: &mut SyncWorld, choice: &str) {
    let [(key, open)] = &world.list_exceptions()[..] else { panic!("{:?}", world.list_exceptions()) };
    assert_eq!(world.decide(key, open.number, choice), Verdict::Applied);
    world.settle();
    assert_eq!(list_summaries(world), [""; 0]);
}

/// Delivers the messages of one system, and makes the calls that follow.
fn hear(world: &mut SyncWorld, system: usize) {
    while let Some(index) = world.notices.iter().position(|notice| notice.system == system) {
        assert!(world.deliver(index));
    }
    world.run_calls();
}

#[test]
fn a_corrected_typo_does_not_come_back_with_its_echo() {
    for channel in ALL {
        let mut world = link(CUSTOMER, channel, |systems| systems[1].reformats = true);
        for phone in ["040 999999", "040 111111"] {
            world.edit(0, "odoo1", "phone", &phone.into());
            hear(&mut world, 0);
        }
        world.settle();
        world.wait(1);
        assert_eq!(list_values(&world, "phone"), ["040 111111", "+4940111111"], "{channel:?}");
        assert_eq!(list_summaries(&world), [""; 0], "{channel:?}");
        assert!(world.writes.len() == 2 && world.writes.iter().all(|write| write.starts_with("crm update")));
    }
}

#[test]
fn a_typo_that_is_corrected_in_the_other_system_before_its_echo_is_corrected_in_both() {
    for channel in [Channel::Read, Channel::Poll] {
        let mut world = link(CUSTOMER, channel, |_| {});
        world.edit(0, "odoo1", "phone", &"040 999999".into());
        hear(&mut world, 0);
        world.edit(1, "crm1", "phone", &"040 111111".into());
        world.settle();
        assert_eq!(list_values(&world, "phone"), ["040 111111"; 2], "{channel:?}");
    }
}

#[test]
fn an_earlier_value_from_a_system_without_echoes_waits_for_a_person() {
    let mut world = link(CUSTOMER, Channel::Webhook, |_| {});
    world.edit(0, "odoo1", "phone", &"040 999999".into());
    hear(&mut world, 0);
    world.notices.clear();
    world.edit(1, "crm1", "phone", &"040 111111".into());
    world.settle();
    world.wait(1);
    assert!(list_summaries(&world)[0].starts_with("crm reports an earlier phone"));
    decide_only(&mut world, "retry");
    assert_eq!(list_values(&world, "phone"), ["040 111111"; 2]);
}

#[test]
fn edits_of_two_fields_in_two_systems_both_arrive() {
    let owned = CUSTOMER.replace("name: text", "name: {type: text, owner: crm}");
    for (text, channel) in [CUSTOMER, &owned].into_iter().flat_map(|text| ALL.map(|channel| (text, channel)))
    {
        let mut world = link(text, channel, |_| {});
        world.edit(0, "odoo1", "phone", &"040 222222".into());
        world.edit(1, "crm1", "name", &"Acme GmbH".into());
        hear(&mut world, 0);
        world.settle();
        assert_eq!(list_values(&world, "phone"), ["040 222222"; 2], "{channel:?}");
        assert_eq!(list_values(&world, "name"), ["Acme GmbH"; 2], "{channel:?}");
        assert_eq!(list_summaries(&world), [""; 0], "{channel:?}");
        if world.systems[0].is_read() {
            assert_eq!(world.writes, ["crm update phone", "odoo update name"]);
        }
    }
}

fn edit_in_both(text: &str, channel: Channel) -> SyncWorld {
    let mut world = link(text, channel, |_| {});
    world.edit(0, "odoo1", "name", &"Acme AG".into());
    world.edit(1, "crm1", "name", &"Acme GmbH".into());
    hear(&mut world, 0);
    world.settle();
    world
}

#[test]
fn two_edits_of_one_field_stay_until_a_person_chooses() {
    for channel in [Channel::Read, Channel::Poll] {
        for (choice, name) in [("retry", "Acme GmbH"), ("resolve", "Acme AG")] {
            let mut world = edit_in_both(CUSTOMER, channel);
            let summary = &list_summaries(&world)[0];
            assert!(summary.contains(r#""Acme AG" in odoo since 2027-"#), "{summary}");
            assert!(summary.contains(r#"crm "Acme GmbH" since 2027-"#), "{summary}");
            world.edit(0, "odoo1", "phone", &"040 222222".into());
            world.settle();
            assert_eq!(list_values(&world, "name"), ["Acme AG", "Acme GmbH"], "{channel:?}");
            assert_eq!(list_values(&world, "phone"), ["040 222222"; 2], "other fields go on");
            decide_only(&mut world, choice);
            assert_eq!(list_values(&world, "name"), [name; 2], "{channel:?}");
        }
    }
}

#[test]
fn two_edits_of_one_field_follow_its_policy() {
    for (policy, name) in [
        ("prefer: [odoo, crm]", "Acme AG"),
        ("prefer: [crm]", "Acme GmbH"),
        ("conflict: latest", "Acme GmbH"),
        ("owner: odoo, conflict: reject", "Acme AG"),
    ] {
        let text = CUSTOMER.replace("name: text", &format!("name: {{type: text, {policy}}}"));
        let world = edit_in_both(&text, Channel::Read);
        assert_eq!(list_values(&world, "name"), [name; 2], "{policy}");
        assert_eq!(list_summaries(&world), [""; 0], "{policy}");
    }
}

#[test]
fn an_edit_that_a_queued_write_overwrites_is_shown_to_a_person() {
    let mut world = link(CUSTOMER, Channel::Read, |_| {});
    world.edit(0, "odoo1", "name", &"Acme AG".into());
    world.deliver(0);
    while let Some((call, effect)) =
        world.list_calls().pop().filter(|(_, effect)| &*effect.operation == "read")
    {
        world.advance(&call, &effect);
    }
    world.edit(1, "crm1", "name", &"Acme GmbH".into());
    hear(&mut world, 1);
    decide_only(&mut world, "retry");
    assert_eq!(list_values(&world, "name"), ["Acme GmbH"; 2]);
}

/// Changes the phone in `odoo`, and returns the write to `crm` before it is made.
fn queue_phone(world: &mut SyncWorld, phone: &str) -> (CallId, Effect) {
    world.edit(0, "odoo1", "phone", &phone.into());
    assert!(world.deliver(0));
    loop {
        let (call, effect) = world.list_calls().pop().unwrap();
        if &*effect.operation == "update" {
            return (call, effect);
        }
        world.advance(&call, &effect);
    }
}

fn report_phone(world: &mut SyncWorld, phone: &str) {
    world.edit(1, "crm1", "phone", &phone.into());
    assert!(world.deliver(0));
}

#[test]
fn an_edit_survives_a_queued_write_of_a_value_that_somebody_has_typed_before_it() {
    for channel in [Channel::Poll, Channel::Webhook] {
        let mut world = link(CUSTOMER, channel, |_| {});
        let (call, effect) = queue_phone(&mut world, "040 222222");
        report_phone(&mut world, "040 222222");
        report_phone(&mut world, "040 333333");
        world.advance(&call, &effect);
        hear(&mut world, 1);
        world.settle();
        assert_eq!(list_values(&world, "phone"), ["040 333333"; 2], "{channel:?}");
    }
}

#[test]
fn an_edit_between_the_echo_of_a_write_and_its_answer_survives_its_repetition() {
    for channel in [Channel::Poll, Channel::Webhook] {
        for is_answer_lost in [false, true] {
            let mut world = link(CUSTOMER, channel, |_| {});
            let (call, effect) = queue_phone(&mut world, "040 222222");
            world.advance(&call, &effect);
            assert!(world.deliver(0));
            report_phone(&mut world, "040 333333");
            if is_answer_lost {
                world.answers.remove(&call);
            }
            world.run_calls();
            world.settle();
            assert_eq!(list_values(&world, "phone"), ["040 333333"; 2], "{channel:?} {is_answer_lost}");
            assert_eq!(list_summaries(&world), [""; 0], "{channel:?} {is_answer_lost}");
        }
    }
}

#[test]
fn a_write_that_somebody_reverses_between_its_echo_and_its_answer_leaves_the_systems_equal() {
    for (channel, choice, phone) in [
        (Channel::Poll, None, "040 111111"),
        (Channel::Webhook, Some("retry"), "040 111111"),
        (Channel::Webhook, Some("resolve"), "040 222222"),
    ] {
        let mut world = link(CUSTOMER, channel, |_| {});
        let (call, effect) = queue_phone(&mut world, "040 222222");
        world.advance(&call, &effect);
        assert!(world.deliver(0));
        report_phone(&mut world, "040 111111");
        world.settle();
        if let Some(choice) = choice {
            decide_only(&mut world, choice);
        }
        assert_eq!(list_values(&world, "phone"), [phone; 2], "{channel:?} {choice:?}");
    }
}

#[test]
fn an_edit_that_the_first_write_to_its_own_system_overwrites_is_shown_to_a_person() {
    let mut world = SyncWorld::new(CUSTOMER, vec![PlayedSystem::new("odoo", Channel::Webhook)]);
    world.add(0, "A", "Acme");
    world.edit(0, "odoo1", "phone", &"040 111111".into());
    world.settle();
    decide_only(&mut world, "resolve");
    assert_eq!(world.systems[0].get("odoo1", "phone"), "040 111111".into());
}

#[test]
fn a_cleared_field_is_cleared_everywhere_and_an_absent_one_is_not() {
    for channel in ALL {
        let mut world = link(CUSTOMER, channel, |_| {});
        for (data, phone) in [
            (r#"{"name": "Acme", "ids": {}}"#, "040 111111".into()),
            (r#"{"name": "Acme", "ids": {}, "phone": null}"#, Value::Null),
        ] {
            world.send(
                "A",
                ("sheet", "row"),
                Body::Event(Event { name: "customer.changed".into(), data: json(data) }),
            );
            world.settle();
            assert_eq!(
                [world.systems[0].get("odoo1", "phone"), world.systems[1].get("crm1", "phone")],
                [phone.clone(), phone]
            );
        }
    }
}

#[test]
fn a_refused_write_can_be_left_as_it_is_and_later_edits_travel() {
    let mut world = link(CUSTOMER, Channel::Read, |_| {});
    world.systems[1].is_locked = true;
    world.edit(0, "odoo1", "phone", &"040 222222".into());
    world.settle();
    decide_only(&mut world, "resolve");
    assert_eq!(list_values(&world, "phone"), ["040 222222", "040 111111"]);
    world.systems[1].is_locked = false;
    world.edit(0, "odoo1", "name", &"Acme AG".into());
    world.settle();
    assert_eq!(
        (list_values(&world, "name"), &world.writes[..]),
        (["Acme AG"; 2].map(String::from), &["crm update name".to_owned()][..])
    );
}

#[test]
fn a_value_that_a_system_ignores_is_reported_once_and_undoes_nothing() {
    let mut world = link(CUSTOMER, Channel::Read, |_| {});
    world.systems[1].ignores = "phone";
    world.edit(0, "odoo1", "phone", &Value::Null);
    world.settle();
    assert_eq!(
        list_summaries(&world),
        [r#"crm did not keep phone: it was sent empty, and still has "040 111111""#]
    );
    decide_only(&mut world, "resolve");
    assert_eq!((world.systems[0].get("odoo1", "phone"), world.writes.len()), (Value::Null, 1));
}

#[test]
fn a_first_link_fills_what_one_side_lacks_and_asks_about_the_rest() {
    let mut world = SyncWorld::new(
        CUSTOMER,
        vec![PlayedSystem::new("odoo", Channel::Read), PlayedSystem::new("crm", Channel::Read)],
    );
    for (system, values) in
        [["Acme GmbH", "040 111111", ""], ["ACME GmbH", "040 222222", "Hamburg"]].into_iter().enumerate()
    {
        let id = world.systems[system].add_row();
        for (field, value) in ["name", "phone", "billing.city"].into_iter().zip(values) {
            world.systems[system].set(&id, field, &value.into());
        }
    }
    let records =
        Value::map([("odoo", world.systems[0].read("odoo1")), ("crm", world.systems[1].read("crm1"))]);
    let data = Value::map([("records", records)]);
    world.send("A", ("schedule", "link"), Body::Event(Event { name: "record.linked".into(), data }));
    world.settle();
    assert_eq!(world.writes, ["odoo update billing.city"]);
    decide_only(&mut world, "resolve");
    assert_eq!(list_values(&world, "phone"), ["040 222222"; 2]);

    // The link was wrong: each gets back what it had.
    assert_eq!(world.command("A", "record.unlink", r#"{"system": "odoo"}"#), Verdict::Applied);
    world.settle();
    let restored = ["phone", "billing.city"].map(|field| world.systems[0].get("odoo1", field));
    assert_eq!(restored, ["040 111111".into(), Value::from("")]);
    assert_eq!(world.systems[1].get("crm1", "billing.city"), "Hamburg".into());
    assert_ne!(world.keys["odoo1"], "A");
    assert_eq!((world.find_id("A", 0), list_summaries(&world)), ("odoo2".to_owned(), Vec::new()));
}

fn delete_in_odoo(policy: DeletionPolicy, can: &'static [&'static str], edits_in_crm: bool) -> SyncWorld {
    let mut world =
        link(CUSTOMER, Channel::Read, |systems| (systems[0].deleted, systems[1].can) = (policy, can));
    if edits_in_crm {
        world.edit(1, "crm1", "name", &"Acme GmbH".into());
    }
    world.systems[0].rows.clear();
    world.notify(0, "odoo1");
    hear(&mut world, 0);
    world.settle();
    world
}

#[test]
fn a_deletion_travels_as_each_system_declares() {
    assert_eq!(delete_in_odoo(DeletionPolicy::Follow, &["delete"], false).writes, ["crm delete"]);
    assert_eq!(delete_in_odoo(DeletionPolicy::Follow, &[], false).writes, ["crm update archived"]);
    assert_eq!(delete_in_odoo(DeletionPolicy::Recreate, &["delete"], false).writes, ["odoo create"]);
    assert_eq!(delete_in_odoo(DeletionPolicy::Unlink, &["delete"], false).writes, [""; 0]);
    for (choice, writes) in [
        ("Delete it everywhere", &["crm delete"][..]),
        ("Create it again", &["odoo create"]),
        ("Leave it out there", &[]),
    ] {
        let mut world = delete_in_odoo(DeletionPolicy::Ask, &["delete"], false);
        assert_eq!(list_summaries(&world), ["this customer was deleted in odoo, where its id was odoo1"]);
        decide_only(&mut world, choice);
        assert_eq!(
            (world.writes, &*world.records["A"].state.status),
            (writes.iter().map(ToString::to_string).collect(), "ready")
        );
    }
}

#[test]
fn a_deletion_never_destroys_an_edit_unasked() {
    let mut world = delete_in_odoo(DeletionPolicy::Follow, &["delete"], true);
    assert_eq!(world.writes, [""; 0]);
    decide_only(&mut world, "Create it again");
    assert_eq!(
        (list_values(&world, "name"), list_values(&world, "archived")),
        (["Acme GmbH"; 2].map(String::from), ["false"; 2].map(String::from))
    );
}

fn order(world: &mut SyncWorld, key: &str, number: &str) {
    let body = Body::Event(Event { name: "customer.ordered".into(), data: Value::Null });
    assert_eq!(world.send(key, ("entity", &format!("entity:order/{number}#1.0")), body), Verdict::Applied);
}

#[test]
fn ids_values_and_orders_follow_the_survivor_of_a_merge() {
    for (can, write) in
        [(&["merge"][..], "crm merge"), (&["delete"], "crm delete"), (&[], "crm update archived")]
    {
        let mut world = link(CUSTOMER, Channel::Conditional, |systems| systems[1].can = can);
        world.add(0, "B", "Acme Twin");
        world.edit(0, "odoo2", "billing.city", &"Hamburg".into());
        world.settle();
        order(&mut world, "B", "SO-1");
        world.writes.clear();
        world.systems[0].merge("odoo2", "odoo1");
        world.notify(0, "odoo2");
        world.settle();
        order(&mut world, "B", "SO-2");
        world.settle();
        assert_eq!(world.find_field("B", "merged_into"), "A".into());
        assert_eq!(world.find_field("A", "orders"), json(r#"["order/SO-1", "order/SO-2"]"#));
        assert_eq!(
            (list_values(&world, "name"), list_values(&world, "billing.city")),
            (["Acme"; 2].map(String::from), ["Hamburg"; 2].map(String::from))
        );
        assert_eq!([0, 1].map(|system| world.systems[system].list_active()), [["odoo1"], ["crm1"]]);
        assert!(
            world.writes.contains(&write.to_owned()) && world.list_exceptions().is_empty(),
            "{:?}",
            world.writes
        );
    }
}

#[test]
fn a_survivor_to_which_the_system_gives_a_new_id_is_not_created_again() {
    let mut world = link(CUSTOMER, Channel::Read, |_| {});
    world.add(0, "B", "Acme");
    world.settle();
    world.writes.clear();
    let new = world.systems[1].add_row();
    world.systems[1].set(&new, "name", &"Acme".into());
    for old in ["crm1", "crm2"] {
        world.systems[1].merge(old, &new);
        world.notify(1, old);
    }
    world.settle();
    assert_eq!((world.find_field("B", "merged_into"), world.find_id("A", 1)), ("A".into(), new));
    assert_eq!(world.writes, ["crm update phone", "odoo update archived"]);
}

#[test]
fn a_merge_into_nobody_or_in_a_circle_is_undone_with_an_exception() {
    let mut world = link(CUSTOMER, Channel::Read, |_| {});
    assert!(matches!(world.command("A", "record.merge", r#"{"into": "A"}"#), Verdict::Rejected(_)));
    world.command("A", "record.merge", r#"{"into": "customer/Z"}"#);
    world.settle();
    assert!(list_summaries(&world)[0].starts_with("it was not merged into Z"));
    decide_only(&mut world, "resolve");
    world.add(0, "B", "Bolt");
    world.settle();
    world.command("A", "record.merge", r#"{"into": "B"}"#);
    world.command("B", "record.merge", r#"{"into": "A"}"#);
    world.settle();
    assert!(!list_summaries(&world).is_empty());
    assert!(
        ["A", "B"]
            .iter()
            .any(|key| world.find_field(key, "merged_into").is_null() && !world.find_id(key, 1).is_empty())
    );
}

#[test]
fn a_second_record_in_one_system_waits_for_a_person() {
    for (choice, active) in [("Merge the two", 1), ("Keep them apart", 2)] {
        let mut world = link(CUSTOMER, Channel::Read, |_| {});
        world.add(0, "A", "Acme Twin");
        world.settle();
        assert_eq!(
            list_summaries(&world),
            ["odoo has a second record for this customer: odoo2 beside odoo1"]
        );
        decide_only(&mut world, choice);
        assert_eq!([0, 1].map(|system| world.systems[system].list_active().len()), [active; 2]);
    }
}

#[test]
fn a_record_from_a_release_without_the_memory_is_merged_against_its_fields() {
    let mut world = link(CUSTOMER, Channel::Poll, |_| {});
    world.records.get_mut("A").unwrap().state.origins.as_mut().unwrap().revisions.clear();
    world.edit(0, "odoo1", "phone", &"040 222222".into());
    world.edit(1, "crm1", "name", &"Acme GmbH".into());
    hear(&mut world, 0);
    world.settle();
    assert_eq!(
        (list_values(&world, "name"), list_values(&world, "phone")),
        (["Acme GmbH"; 2].map(String::from), ["040 222222"; 2].map(String::from))
    );
}

#[test]
fn a_value_that_the_process_computes_is_never_taken_for_an_echo() {
    let text = CUSTOMER.replace(
        "{set: {orders: \"default(customer.orders, []) + [message.sender]\"}}",
        "{set: {phone: customer.phone + data.more}}",
    );
    let mut world = link(&text, Channel::Webhook, |_| {});
    for _ in 0..2 {
        world.send(
            "A",
            ("crm", "more"),
            Body::Event(Event { name: "customer.ordered".into(), data: json(r#"{"more": "1"}"#) }),
        );
    }
    world.settle();
    assert_eq!(
        (list_values(&world, "phone"), list_summaries(&world)),
        (["040 11111111"; 2].map(String::from), Vec::new())
    );
}

#[test]
fn a_listed_record_shows_an_edit_of_the_spelling_but_not_the_systems_own_spelling() {
    let mut world = link(CUSTOMER, Channel::Read, |systems| systems[1].reformats = true);
    let is_respelt = |world: &SyncWorld, system: usize| {
        let (played, state) = (&world.systems[system], &world.records["A"].state);
        crate::decide::is_respelt(
            &world.process,
            state,
            played.name,
            &played.read(&world.find_id("A", system)),
        )
    };
    assert!(!is_respelt(&world, 0) && !is_respelt(&world, 1));
    world.systems[0].set("odoo1", "name", &"ACME".into());
    assert!(is_respelt(&world, 0));
}

#[test]
fn a_value_that_is_shortened_before_its_reading_is_no_echo() {
    let mut world = link(CUSTOMER, Channel::Read, |_| {});
    world.edit(0, "odoo1", "name", &"Lindenstrasse 123".into());
    assert!(world.deliver(0));
    while world.writes.is_empty() {
        let (call, effect) = world.list_calls().remove(0);
        world.advance(&call, &effect);
    }
    world.edit(1, "crm1", "name", &"Lindenstrasse 12".into());
    world.settle();
    decide_only(&mut world, "retry");
    assert_eq!(list_values(&world, "name"), ["Lindenstrasse 12"; 2]);
}

#[test]
fn of_two_records_that_are_merged_into_a_new_id_the_one_with_its_values_stays() {
    let text = CUSTOMER.replace("messages:", "match: [{similar: name}, {same: name}]\nmessages:");
    for (name, order) in [("Depot", [1, 2]), ("Depot", [2, 1]), ("Acme", [1, 2]), ("Acme", [2, 1])] {
        for primary in [1, 2] {
            let mut world = link(&text, Channel::Read, |systems| systems[0].can = &["list"]);
            world.add(0, "B", name);
            world.edit(0, "odoo2", "phone", &"040 222222".into());
            world.settle();
            let (new, kept) = (world.systems[0].add_row(), format!("odoo{primary}"));
            for field in ["name", "phone"] {
                let value = world.systems[0].get(&kept, field);
                world.systems[0].set(&new, field, &value);
            }
            for id in ["odoo1", "odoo2"] {
                world.systems[0].merge(id, &new);
            }
            for number in order {
                world.notify(0, &format!("odoo{number}"));
                world.settle();
            }
            assert_eq!(world.systems[1].list_active(), [format!("crm{primary}")], "{name} {order:?}");
            assert_eq!(
                world.systems[1].get(&format!("crm{primary}"), "phone"),
                world.systems[0].get(&new, "phone")
            );
            assert_eq!(list_summaries(&world), [""; 0]);
        }
    }
}
