use std::collections::BTreeMap;
use std::time::Duration;

use syncline_expr::{Expr, Names, Scope};
use syncline_model::document::{Item, Reader};
use syncline_model::id::EntityId;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::*;

const CUSTOMER: &str = "{'id': body.id, 'phone': default(body.phone, null), 'total': default(body.total, 0), 'paid': body.status == 'paid'}";

fn json(text: &str) -> Value {
    Value::from_json(text.as_bytes(), usize::MAX).unwrap()
}

/// A system whose documents are mapped by one expression.
struct System {
    shapes: std::sync::Arc<SystemShapes>,
    mapping: Expr,
    now: Timestamp,
    sent: u32,
    subject: u64,
}

impl System {
    fn new(mapping: &str) -> Self {
        Self::with_file(mapping, "{}")
    }

    fn with_file(mapping: &str, file: &str) -> Self {
        let reader = Reader::default();
        let node = reader.read("system.yaml", file).unwrap();
        let shapes = SystemShapes::parse(
            Item::root(&node, &reader).fields().unwrap().optional("may_change").as_ref(),
            DocumentDoor::Answers,
        );
        assert!(reader.into_problems().is_empty());
        let (mut passed, reader) =
            (ProcessReads::default(), Expr::compile("data.whole.fax", &Names::new(["data"])).unwrap());
        passed.add_expressions(("customer", "seen"), "data", &[reader]);
        passed.has_master_data = true;
        passed.record_operations.insert("get".to_owned(), ["list".to_owned()].into());
        let files = [("system.yaml", mapping), ("caller.yaml", "with: {kind: \"'Customer'\"}")];
        passed.vocabulary = FileWords::new(
            BTreeMap::from(files.map(|(path, text)| (path.to_owned(), text.to_owned()))).into(),
        );
        shapes.activate(passed);
        let mapping = Expr::compile(mapping, &Names::new(["body"])).unwrap();
        Self { shapes, mapping, now: Timestamp(1_000_000), sent: 0, subject: 0 }
    }

    /// Stores its shapes, and starts again with this mapping.
    fn restart(&self, mapping: &str) -> Self {
        let next = Self { now: self.now, sent: self.sent, ..Self::new(mapping) };
        next.shapes.merge_stored(&"get".into(), &json(&self.shapes.take_stored("get", self.now).to_json()));
        next
    }

    fn trace(&mut self, members: &str) -> (ReadLog, Option<Value>) {
        (self.sent, self.now) = (self.sent + 1, self.now.plus(Duration::from_millis(10)));
        let (body, mut log) = (
            json(&format!(
                r#"{{"id": {}{}{members}}}"#,
                self.sent,
                if members.is_empty() { "" } else { ", " }
            )),
            ReadLog::default(),
        );
        let mapped = log.trace(Some("get".into()), || {
            note_document(&body);
            self.mapping
                .eval(&Scope::new().with("body", &body))
                .ok()
                .inspect(|data| self.shapes.note_passed("customer", "seen", data))
        });
        (log, mapped)
    }

    /// Sends a record with a new id. Returns the label if it is held.
    fn send(&mut self, members: &str) -> Option<String> {
        self.send_again(members, None)
    }

    fn send_again(&mut self, members: &str, held_since: Option<Timestamp>) -> Option<String> {
        let (mut log, mapped) = self.trace(members);
        let stage = if mapped.is_some() { MappingStage::Complete } else { MappingStage::Failed };
        let visit = Visit { now: self.now, held_since, subject: self.subject, stage };
        self.shapes.judge(&mut log, visit).map(|held| held.label)
    }

    fn learn(mut self, count: u32, members: &str) -> Self {
        (0..count).for_each(|_| assert_eq!(self.send(members), None));
        self
    }

    /// Sends a record whose copy has a phone number.
    fn sync(&mut self, members: &str, can_read: bool, held_since: Option<Timestamp>) -> Option<String> {
        let (mut log, mapped) = self.trace(members);
        let (absences, visit) = (
            self.shapes.list_absences(&log),
            Visit { now: self.now, held_since, subject: 0, stage: MappingStage::Complete },
        );
        let cleared = list_losses(&mapped.unwrap(), &json(r#"{"phone": "+49 40 1"}"#));
        if !can_read {
            assert_eq!(self.shapes.judge(&mut log, visit), None);
            return self.shapes.judge_clearing(&absences?, &cleared, None, visit).map(|held| held.label);
        }
        let id = &EntityId::new("customer", "1").unwrap();
        let record =
            AnsweredRecord { id, is_read: true, losses: absences.map(|absences| (absences, cleared)) };
        match self.shapes.judge_answers(&mut log, None, Some(&record), visit) {
            AnswerVerdict::Held(held) => Some(held.label),
            _ => None,
        }
    }

    fn list_due(&self) -> Vec<String> {
        let changes = self.shapes.list_changes("crm", None, self.now).into_iter();
        changes.filter(|change| change.is_due).map(|change| change.sentence).collect()
    }
}

const USUAL: &str = r#""phone": "+49 40 1", "total": "12.50", "status": "paid""#;

#[test]
fn each_kind_of_change_holds_the_first_record_and_is_named() {
    let changes = [
        (r#""phone""#, r#""telephone""#, "`phone` is missing; it is probably `telephone` now"),
        (r#""phone""#, r#""mobile""#, "`phone` is missing; it is probably `mobile` now"),
        (
            r#""phone": "+49 40 1""#,
            r#""contact": {"phone": "1"}"#,
            "`phone` is missing; it is probably `contact.phone` now",
        ),
        (r#""phone": "+49 40 1", "#, "", "`phone` is missing"),
        (r#""+49 40 1""#, r#"{"number": "1"}"#, "`phone` is a map now, and was text"),
        (r#""12.50""#, "1250", "`total` is a number now, and was text"),
        ("paid", "PAID", "`status` has the new value `PAID`"),
        ("paid", "settled", "`status` has the new value `settled`"),
    ];
    for (old, new, sentence) in changes {
        let mut system = System::new(CUSTOMER).learn(200, USUAL);
        for _ in 0..3 {
            assert!(
                system.send(&USUAL.replace(old, new)).is_some_and(|label| sentence.starts_with(&label)),
                "{sentence}"
            );
        }
        system.now = system.now.plus(Duration::from_secs(if new == "settled" { 120 } else { 0 }));
        assert_eq!(system.list_due(), [sentence]);
        assert_eq!(system.send(USUAL), None, "{sentence}");
    }
}

#[test]
fn a_change_of_a_member_that_nothing_reads_holds_nothing() {
    let mut system = System::new(CUSTOMER).learn(200, &format!(r#"{USUAL}, "fax": "1""#));
    assert_eq!(system.send(&format!(r#"{USUAL}, "fax_number": 1"#)), None);
    assert!(system.shapes.list_changes("crm", None, system.now).is_empty());
}

#[test]
fn members_are_followed_through_loops_variables_merges_and_computed_names() {
    let mapping = "cel.bind(name, 'price', body.lines.filter(one, one.n > 0).map(one, default(merge(one, {'a': 1})[name + '_set'].amount, 0)))";
    let mut system = System::new(mapping).learn(3, r#""lines": [{"n": 1, "price_set": {"amount": 1}}]"#);
    assert!(system.send(r#""lines": [{"n": 1, "price_set": {"net_amount": 1}}]"#).is_some());
    assert_eq!(system.shapes.list_changes("crm", None, system.now)[0].path, "lines.*.price_set.amount");
}

#[test]
fn a_computed_name_is_watched_if_any_file_has_it() {
    let (usual, renamed) = (
        r#""kind": "Customer", "Customer": {"fax": "1"}"#,
        r#""kind": "Customer", "Customer": {"telefax": "1"}"#,
    );
    let mut system = System::new("[body.id, default(body[body.kind].fax, null)]").learn(3, usual);
    assert_eq!(system.send(renamed).unwrap(), "`fax` is missing");
}

#[test]
fn of_a_document_that_is_passed_on_whole_the_members_count_that_its_process_reads() {
    let mut system = System::new("{'id': body.id, 'whole': body}").learn(3, r#""fax": "1", "phone": "2""#);
    assert_eq!(system.send(r#""fax": "1", "telephone": "2""#), None);
    assert_eq!(system.send(r#""telefax": "1", "phone": "2""#).unwrap(), "`fax` is missing");
}

#[test]
fn one_record_that_comes_again_and_again_makes_no_member_usual() {
    let mut system = System::new("[body.status, default(body.phone, null)]").learn(300, USUAL);
    assert_eq!(system.send(r#""status": "open""#), None);
}

#[test]
fn equal_answers_about_different_records_each_count() {
    let mut system = System::new("[body.status, default(body.phone, null)]");
    for subject in 1..=200 {
        system = System { subject, ..system }.learn(1, USUAL);
    }
    assert_eq!(system.send(r#""status": "paid""#).unwrap(), "`phone` is missing");
}

#[test]
fn a_system_that_echoes_an_amount_as_it_was_given_is_no_change() {
    let (mut system, echo) = (System::new(CUSTOMER).learn(20, USUAL), USUAL.replace(r#""12.50""#, "12.50"));
    assert!(system.send(&echo).is_some() && system.list_due().is_empty());
    assert_eq!((system.send(USUAL), system.send(&echo)), (None, None));
}

#[test]
fn one_odd_record_goes_on_once_the_next_is_as_before() {
    let (mut system, odd) = (System::new(CUSTOMER).learn(200, USUAL), r#""total": "1", "status": "paid""#);
    assert!(system.send(odd).is_some());
    let since = Some(system.now);
    assert!(
        system.send_again(odd, since).is_some()
            && system.list_due().is_empty()
            && !system.shapes.take_release()
    );
    assert_eq!(system.send(USUAL), None);
    assert!(system.shapes.take_release());
    assert_eq!((system.send_again(odd, since), system.send(odd)), (None, None));
}

#[test]
fn a_member_that_most_records_have_is_gone_after_a_long_run() {
    let (mut system, without) = (System::new(CUSTOMER), r#""total": "1", "status": "paid""#);
    (0..400).for_each(|at| assert_eq!(system.send(if at % 4 == 0 { without } else { USUAL }), None));
    assert_eq!((0..100).position(|_| system.send(without).is_some()), Some(50));
}

#[test]
fn optional_and_rare_members_of_10_000_records_raise_no_alarm() {
    let shares = [1, 5, 30, 100, 300, 500, 700, 900, 950, 990, 995, 999];
    let name = |at: usize| format!("m{}", char::from(b'a' + u8::try_from(at).unwrap()));
    let reads: Vec<_> = (0..shares.len()).map(|at| format!("default(body.{}, null)", name(at))).collect();
    for seed in 1..=5_u64 {
        let (mut system, mut state) =
            (System::new(&format!("[body.id, body.status == 'paid', {}]", reads.join(", "))), seed);
        let mut draw = || {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            (state >> 33) % 1000
        };
        let mut waiting = Vec::new();
        for number in 0..10_000 {
            let status = ["voided", "failed"].get(usize::try_from(draw()).unwrap()).unwrap_or(&"paid");
            let mut members = vec![format!(r#""status": "{status}""#)];
            for (at, share) in shares.iter().enumerate() {
                let value =
                    ["null", "\"\""].get(usize::try_from(draw() / 20).unwrap()).unwrap_or(&"\"text\"");
                members.extend((draw() < *share).then(|| format!(r#""{}": {value}"#, name(at))));
            }
            members.extend((draw() < 3).then(|| format!(r#""unread_{number}": "text""#)));
            let members = members.join(", ");
            waiting.extend(system.send(&members).map(|_| (members, system.now)));
            if system.shapes.take_release() {
                waiting.retain(|(members, since)| system.send_again(members, Some(*since)).is_some());
            }
            assert_eq!(system.list_due(), [""; 0], "seed {seed}, record {number}");
        }
        assert_eq!(waiting, [], "seed {seed}");
    }
}

#[test]
fn a_new_type_is_held_after_a_restart_until_its_reader_is_edited() {
    let (mut system, cents) = (System::new(CUSTOMER).learn(20, USUAL), USUAL.replace(r#""12.50""#, "1250"));
    assert!(system.send(&cents).is_some());
    let mut system = system.restart(CUSTOMER);
    assert!(system.send(&cents).is_some());
    let mut system = system.restart(&CUSTOMER.replace("total, 0)", "total, 0) / 100"));
    assert_eq!((system.send(&cents), system.list_due()), (None, vec![]));
    assert!(system.learn(20, &cents).send(USUAL).is_some(), "the way back is a change too");
}

#[test]
fn reading_the_new_name_ends_the_suspicion() {
    let (mut system, renamed) =
        (System::new(CUSTOMER).learn(3, USUAL), USUAL.replace("phone", "phoneNumber"));
    assert!(system.send(&renamed).is_some());
    for read in ["body.phoneNumber", "body.phone, body.phoneNumber"] {
        let mut system = system.restart(&CUSTOMER.replace("body.phone", read));
        assert_eq!((system.send(&renamed), system.list_due()), (None, vec![]), "{read}");
    }
}

#[test]
fn an_accepted_change_holds_nothing_on_any_node() {
    let (mut one, renamed) = (System::new(CUSTOMER).learn(200, USUAL), USUAL.replace("phone", "telephone"));
    let mut other = one.restart(CUSTOMER);
    assert!(one.send(&renamed).is_some() && other.send(&renamed).is_some());
    one.shapes.accept(&["`total` is missing"], one.now, one.now);
    assert!(one.send(&renamed).is_some());
    one.shapes.accept(&["`phone` is missing"], one.now, one.now);
    other.shapes.merge_stored(&"get".into(), &one.shapes.take_stored("get", one.now));
    assert_eq!((one.sync(&renamed, true, None), other.sync(&renamed, true, None)), (None, None));
}

#[test]
fn a_file_says_which_members_may_change() {
    let mut system = System::with_file(CUSTOMER, "may_change: [phone]").learn(200, USUAL);
    assert_eq!(system.sync(&USUAL.replace("phone", "telephone"), true, None), None);
    assert!(system.send(&USUAL.replace("total", "totals")).is_some());
    assert!(!System::with_file(CUSTOMER, "may_change: all").shapes.is_active());
}

#[test]
fn an_absent_member_empties_a_field_only_on_the_word_of_a_witness() {
    let without = r#""total": "1", "status": "paid""#;
    for has_field in [true, false] {
        let mut system = System::new(CUSTOMER).learn(5, without).learn(5, USUAL);
        assert_eq!(
            system.sync(&USUAL.replace(r#""+49 40 1""#, "null"), true, None),
            None,
            "an empty member is no doubt"
        );
        assert!(system.sync(without, true, None).is_some());
        let since = Some(system.now);
        let requests = system.shapes.take_witness_requests(system.now);
        system.shapes.hear_witnesses(&requests[0].field, Some(has_field), system.now);
        assert_eq!(system.sync(without, true, since).is_none(), has_field);
        assert_eq!(system.list_due().is_empty(), has_field);
        assert!(system.sync(without, true, None).is_some(), "a word holds only for what came before it");
    }
}

#[test]
fn witnesses_settle_at_once_the_absence_of_a_member_that_was_always_there() {
    let without = r#""total": "1", "status": "paid""#;
    for has_field in [true, false] {
        let mut system = System::new(CUSTOMER).learn(200, USUAL);
        assert!(system.sync(without, true, None).is_some() && system.list_due().is_empty());
        let (since, requests) = (Some(system.now), system.shapes.take_witness_requests(system.now));
        system.shapes.hear_witnesses(&requests[0].field, Some(has_field), system.now);
        assert_eq!(system.sync(without, true, since).is_none(), has_field);
        assert_eq!(system.list_due().is_empty(), has_field);
    }
}

#[test]
fn a_member_that_would_empty_a_field_has_its_successor_named_without_any_history() {
    let mut system = System::new(CUSTOMER);
    assert!(system.sync(&USUAL.replace("phone", "telephone"), true, None).is_some());
    system.shapes.hear_witnesses(&"phone".into(), Some(false), system.now);
    assert_eq!(system.list_due(), ["`phone` is missing; it is probably `telephone` now"]);
}

#[test]
fn a_witness_is_asked_about_a_part_of_a_text_and_about_an_unknown_value() {
    let mapping =
        "{'id': body.id, 'phone': body.kind == 'fixed' ? default(body.area, '') + body.line : 'none'}";
    let usual = r#""kind": "fixed", "area": "+49 40", "line": " 1""#;
    let changes = [
        (r#""area": "+49 40", "#, "", FieldLoss::Shortened, "`area` is missing"),
        ("fixed", "landline", FieldLoss::Replaced, "`kind` has the new value `landline`"),
    ];
    for (old, new, loss, label) in changes {
        let mut system = System::new(mapping).learn(5, usual);
        (0..2).for_each(|_| {
            assert_eq!(system.sync(&usual.replace(old, new), true, None).as_deref(), Some(label));
        });
        assert_eq!(system.shapes.take_witness_requests(system.now)[0].loss, loss);
        assert_eq!(system.sync(&usual.replace(" 1", " 2"), true, None), None);
    }
}

#[test]
fn an_unknown_value_in_a_list_empties_no_field_also_where_a_function_compares_it() {
    let find = |kind: &str| {
        format!(
            "cel.bind(kind, '{kind}', default(body.contacts.filter(one, one.kind == kind)[0].value, null))"
        )
    };
    let mapping = format!("{{'id': body.id, 'phone': {}, 'email': {}}}", find("phone"), find("email"));
    let usual = r#""contacts": [{"kind": "phone", "value": "+49 40 1"}, {"kind": "email", "value": "a@b"}]"#;
    for value in ["PHONE", "landline"] {
        let mut system = System::new(&mapping).learn(5, usual);
        for _ in 0..2 {
            let label = system.sync(&usual.replace("phone", value), true, None);
            assert_eq!(label, Some(format!("`kind` has the new value `{value}`")));
        }
    }
}

#[test]
fn a_map_that_has_lost_its_only_member_is_no_emptied_field() {
    let mut system = System::new("{'id': body.id, 'phone': default(body.PrimaryPhone.Number, null)}")
        .learn(5, r#""PrimaryPhone": {"Number": "+49 40 1"}"#);
    assert_eq!(system.sync(r#""PrimaryPhone": null"#, true, None), None);
    assert_eq!(system.sync(r#""PrimaryPhone": {}"#, true, None).unwrap(), "`Number` is missing");
}

#[test]
fn an_empty_member_with_a_similar_name_excuses_no_absent_one() {
    let mapping = "{'id': body.id, 'phone': body.PhoneArea + default(body.PhoneNumber, '')}";
    for can_read in [true, false] {
        let mut system = System::new(mapping).learn(5, r#""PhoneArea": "", "PhoneNumber": "+49 40 1""#);
        assert_eq!(system.sync(r#""PhoneArea": "", "PhoneNumber": """#, can_read, None), None);
        assert_eq!(system.sync(r#""PhoneArea": """#, can_read, None).unwrap(), "`PhoneNumber` is missing");
    }
}

#[test]
fn a_new_value_empties_no_field_also_where_the_mapping_leaves_others_to_its_last_branch() {
    let mut system = System::new("{'id': body.id, 'phone': body.kind == 'fixed' ? '+49 40 1' : null}")
        .learn(15, r#""kind": "none""#)
        .learn(5, r#""kind": "fixed""#);
    assert_eq!(system.sync(r#""kind": "none""#, true, None), None);
    let mut system = system.learn(1, r#""kind": "landline""#);
    assert_eq!(
        system.sync(r#""kind": "landline""#, true, None).unwrap(),
        "`kind` has the new value `landline`"
    );
    system.shapes.hear_witnesses(&"phone".into(), Some(true), system.now);
    assert_eq!(system.sync(r#""kind": "landline""#, true, None), None);
}

#[test]
fn a_respelt_value_is_found_among_other_new_ones() {
    let rows = r#""rows": [{"kind": "public"}, {"kind": "limited"}]"#;
    let mut system = System::new("[body.id, body.rows.map(row, row.kind == 'limited')]").learn(1, rows);
    let label = system.send(&rows.replace("public", "PUBLIC").replace("limited", "LIMITED"));
    assert_eq!(label.unwrap(), "`kind` has the new value `LIMITED`");
}

#[test]
fn a_member_that_stays_as_null_beside_its_successor_empties_no_field() {
    let retired = USUAL.replace(r#""phone":"#, r#""phone": null, "phone_number":"#);
    for can_read in [true, false] {
        let mut system = System::new(CUSTOMER).learn(5, USUAL);
        assert_eq!(system.sync(&retired, can_read, None).unwrap(), "`phone` is empty");
        let since = Some(system.now);
        assert!(
            system.sync(&retired, can_read, None).is_some()
                && system.sync(&retired, can_read, since).is_some()
        );
        system.now = system.now.plus(Duration::from_mins(2));
        system.shapes.hear_witnesses(&"phone".into(), can_read.then_some(false), system.now);
        assert_eq!(system.list_due(), ["`phone` is empty; it is probably `phone_number` now"]);
        let mut fixed = system.restart(&CUSTOMER.replace("body.phone", "body.phone_number"));
        assert_eq!((fixed.sync(&retired, can_read, since), fixed.list_due()), (None, vec![]));
        system.shapes.accept(&["`phone` is empty"], system.now, system.now);
        (0..2).for_each(|_| assert_eq!(system.sync(&retired, can_read, None), None));
    }
}

#[test]
fn a_message_waits_if_a_known_successor_has_the_value_that_it_would_erase() {
    let both = format!(r#"{USUAL}, "phone_number": "+49 40 1""#);
    let retired = both.replacen(r#""+49 40 1""#, "null", 1);
    let mut system = System::new(CUSTOMER).learn(5, &both);
    assert_eq!(system.sync(&retired, false, None).unwrap(), "`phone` is empty");
    let (since, mut system) = (Some(system.now), system.restart(CUSTOMER));
    system.now = system.now.plus(Duration::from_mins(3));
    assert!(system.sync(&retired, false, since).is_some());
    let mut system = system.learn(1, &both);
    assert_eq!(system.sync(&retired, false, since), None, "the system still fills it");
}

#[test]
fn a_message_empties_a_field_at_once_beside_a_similar_member_that_was_always_there() {
    let usual = format!(r#"{USUAL}, "phone_country": "DE""#);
    let mut system = System::new(CUSTOMER).learn(5, &usual);
    assert_eq!(system.sync(&usual.replace(r#""+49 40 1""#, "null"), false, None), None);
}

#[test]
fn a_reading_goes_on_without_a_usual_member_whose_field_is_empty_already() {
    let (mut system, without) =
        (System::new(CUSTOMER).learn(200, USUAL), r#""total": "1", "status": "paid""#);
    for _ in 0..4 {
        let (mut log, _) = system.trace(without);
        let (id, losses) = (
            &EntityId::new("customer", "1").unwrap(),
            system.shapes.list_absences(&log).zip(Some(Vec::new())),
        );
        let visit = Visit { now: system.now, held_since: None, subject: 0, stage: MappingStage::Complete };
        let record = AnsweredRecord { id, is_read: true, losses };
        assert_eq!(system.shapes.judge_answers(&mut log, None, Some(&record), visit), AnswerVerdict::Fits);
    }
    assert!(!system.shapes.has_suspicions());
    assert!(system.sync(without, true, None).is_some(), "a record that has a phone");
}

#[test]
fn a_member_that_the_mapping_merges_into_a_document_does_not_hide_an_absent_one() {
    let mapping = "{'id': body.id, 'phone': merge(body, {'phone': default(body.phone.number, null)}).phone}";
    let mut system = System::new(mapping).learn(5, r#""phone": {"number": "+49 40 1"}"#);
    assert_eq!(system.sync("", true, None).unwrap(), "`phone` is missing");
}

#[test]
fn a_reading_knows_what_the_listing_has_learnt() {
    let mut system = System::new(CUSTOMER);
    let rows: Vec<_> = (0..20).map(|id| format!(r#"{{"id": {id}, {USUAL}}}"#)).collect();
    let (body, mut log) = (json(&format!("[{}]", rows.join(", "))), ReadLog::default());
    let list = Expr::compile(&format!("all.map(body, {CUSTOMER})"), &Names::new(["all"])).unwrap();
    log.trace(Some("list found".into()), || {
        note_document(&body);
        list.eval(&Scope::new().with("all", &body)).unwrap()
    });
    assert_eq!(
        system.shapes.judge(
            &mut log,
            Visit { now: system.now, held_since: None, subject: 0, stage: MappingStage::Complete }
        ),
        None
    );
    assert_eq!(system.send(&USUAL.replace(r#""paid""#, "{\"is\": 1}")).unwrap(), "`status` is a map now");
}

#[test]
fn a_call_waits_for_a_member_without_which_its_mapping_fails() {
    let mut system = System::new(CUSTOMER).learn(1, USUAL);
    let ((log, _), visit) = (
        system.trace(r#""phone": "1""#),
        Visit { now: system.now, held_since: None, subject: 0, stage: MappingStage::Failed },
    );
    assert_eq!(system.shapes.judge_failure(&log, "the order is locked", visit), None);
    assert_eq!(
        system.shapes.judge_failure(&log, "there is no `body.status`", visit).unwrap().label,
        "`status` is missing"
    );
}

#[test]
fn a_call_that_fails_in_a_later_step_waits_for_what_an_earlier_one_has_let_pass() {
    let changes = [(20, "", "`total` is missing"), (1, r#", "total": {"net": 1}"#, "`total` is a map now")];
    for (count, total, label) in changes {
        let mut system = System::new(CUSTOMER).learn(count, USUAL);
        let (mut log, _) = system.trace(&format!(r#""phone": "1", "status": "paid"{total}"#));
        let visit = Visit { now: system.now, held_since: None, subject: 0, stage: MappingStage::Partial };
        assert_eq!(system.shapes.judge(&mut log, visit), None);
        assert_eq!(system.shapes.judge_failure(&log, "the sums differ", visit).unwrap().label, label);
        let (mut log, _) = system.trace(&format!(r#""phone": "2", "status": "paid"{total}"#));
        let visit = Visit { stage: MappingStage::Failed, ..visit };
        assert_ne!(
            system.shapes.judge_answers(&mut log, Some("the sums differ"), None, visit),
            AnswerVerdict::Fits
        );
    }
}

#[test]
fn without_a_witness_a_later_message_shows_that_the_member_is_still_sent() {
    let without = r#""total": "1", "status": "paid""#;
    let mut system = System::new(CUSTOMER).learn(5, without).learn(5, USUAL);
    assert!(system.sync(without, false, None).is_some());
    let since = Some(system.now);
    assert!(system.sync(without, false, since).is_some());
    let mut system = system.learn(1, USUAL);
    assert_eq!(system.sync(without, false, since), None);
    (0..3).for_each(|_| assert!(system.sync(without, false, None).is_some()));
    assert_eq!(system.list_due(), ["`phone` is missing, which may change the field `phone`"]);
}

#[test]
fn a_shape_keeps_no_data_and_does_not_grow_with_a_senders_keys() {
    let mut system = System::new("[body.id, body.who == 'nobody', keys(body.tags).map(key, body.tags[key])]");
    let mut sizes = BTreeMap::new();
    for number in 0..2000 {
        assert_eq!(
            system.send(&format!(
                r#""who": "secret{number}", "secret_{number}": 1, "tags": {{"secret{number}": 1}}"#
            )),
            None
        );
        let stored = system.shapes.take_stored("get", system.now);
        assert!(!stored.to_json().contains("secret"));
        sizes.insert(number, stored.weight());
    }
    assert_eq!(sizes[&100], sizes[&1999]);
    assert!(system.shapes.list_changes("crm", None, system.now).is_empty());
}

#[test]
fn a_change_names_the_line_that_reads_the_member() {
    let mut system = System::new(CUSTOMER).learn(3, USUAL);
    system.send(&USUAL.replace("phone", "telephone"));
    let files = [
        ("connectors/erp.yaml", "a: body.phone".to_owned()),
        ("connectors/crm.yaml", format!("# body.phone\nb: input.phone\nc: \"{CUSTOMER}\"")),
    ];
    let files = files.into_iter().map(|(path, text)| (path.to_owned(), text)).collect();
    assert!(
        system.shapes.list_changes("crm", Some(&files), system.now)[0]
            .sentence
            .ends_with("(read at connectors/crm.yaml:3)")
    );
}
