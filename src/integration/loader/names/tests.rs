use std::sync::Arc;

use syncline_model::definitions::DataType;
use syncline_model::value::Value;

use crate::{Files, read};

const CONNECTOR: &str = r#"
connector: desk
owner: {team: support, escalate: support-desk}
base_url: http://127.0.0.1:7700
auth: {scheme: none}
receives: {problem: text}
outcomes: [{when: "status == 400", is: failed, detail: body.problem}]
objects:
  desk_kinds: {tickets: desk_ticket, people: desk_person}
  desk_ticket:
    id, subject: text
    state: open | solved
    channel: mail | ...
    requester: desk_person
    parent: desk_ticket
    custom: {"*": {value: text}}
  desk_person: {"name, email": text}
operations:
  search:
    method: GET
    path: "/{input.kind}"
    receives: {rows: ["desk_kinds[input.kind]"]}
    result: {rows: body.rows}
  create:
    method: POST
    path: /tickets
    body: {subject: input.subject, urgency: input.urgency}
    receives: desk_ticket
    result: {id: body.id}
    probe:
      method: GET
      path: /tickets
      receives: {hits: [desk_ticket]}
      found: "status == 200 && size(body.hits) == 1"
      absent: "status == 200 && size(body.hits) == 0"
      result: {id: "body.hits[0].id"}
  close: {method: PUT, path: "/tickets/{input.id}", body: {}, idempotency: natural}
  export: {method: GET, path: /export, query: {shelf: input.shelf}, result: body}
  list_open:
    steps:
      tickets: {call: search, with: {kind: "'tickets'"}}
      people: {call: search, with: {kind: "'people'"}}
      export: {call: export, with: {shelf: "'a'"}, receives: {total: number}, result: result.total}
    result:
      items: "steps.tickets.rows.map(row, row.state in ['open'] && row.channel != 'chat', summarize(row))"
      emails: "steps.people.rows.map(one, one.email)"
  count: {method: GET, path: /count, query: {category: input.category}, result: {number: body.unheard_of}}
"#;

const FUNCTIONS: &str = r#"
functions:
  summarize:
    takes: {ticket: map}
    returns: map
    let: {person: ticket.parent.requester}
    is: {key: ticket.id, name: person.name, floor: ticket.custom.floor.value, urgency: "rate(ticket)"}
  rate:
    takes: {ticket: desk_ticket}
    returns: urgency
    is: "ticket.subject == '' ? 'normal' : 'urgent'"
"#;

const SOURCE: &str = r#"
source: desk
owner: {team: support, escalate: support-desk}
preset: basic
secrets: [{id: current, ref: "env:DESK"}]
poll: {call: desk.list_open, every: 1m, items: result.items, id: item.key, message: listed}
messages:
  listed: {send: [{event: request.made, to: {process: request, key: body.key}, map: {title: body.name, urgency: body.urgency}}]}
  pushed:
    receives: {ticket: desk_ticket}
    send: [{event: request.made, to: {process: request, key: body.ticket.id}, map: {title: body.ticket.subject, urgency: "'normal'"}}]
"#;

const PROCESS: &str = r#"
process: request
version: 1
owner: {team: support, escalate: support-desk}
initial: new
fields: {title: text, urgency: urgency, phase: text, note: text}
messages:
  request.made: {is: event, starts: true}
effects:
  open: {call: desk.create, with: {subject: request.title, urgency: request.urgency}, undo: close}
  close: {call: desk.close, with: {id: step.result.id}, failure: exception}
states:
  new:
    on:
      request.made: {set: {title: data.title, urgency: data.urgency, phase: "'first'"}, to: opening}
  opening:
    call: [open]
    on:
      open.ok: {set: {note: "entity.key + steps.open.id"}, to: asking}
      open.failed: {set: {note: "error.class == 'failed' ? error.detail : ''"}, to: asking}
  asking:
    hold:
      reason: "entity.status == 'asking' && request.phase == 'first' && request.urgency == 'urgent' ? 'now' : 'soon'"
      choices:
        accept: {label: Accept, to: done}
  done:
    set: {note: "message.choice == 'accept' ? 'yes' : 'no'"}
    end: completed
"#;

/// Returns the files with the first `from` replaced by `to`.
fn build_files(from: &str, to: &str) -> Files {
    let files = [
        ("connectors/desk.yaml", CONNECTOR),
        ("functions/desk.yaml", FUNCTIONS),
        ("sources/desk.yaml", SOURCE),
        ("processes/request.yaml", PROCESS),
        ("types/desk.yaml", "types: {urgency: normal | urgent}\nobjects: {desk_person: {phone: text}}\n"),
    ];
    assert!(files.iter().any(|(_, text)| text.contains(from)), "{from}");
    files.map(|(name, text)| (name.to_owned(), text.replacen(from, to, 1))).into()
}

fn lint(from: &str, to: &str) -> String {
    read(&build_files(from, to), "config").problems.to_string()
}

#[test]
fn right_names_get_no_warning() {
    assert_eq!(lint("", ""), "");
    // Nothing is known of these values, and the names only resemble others.
    assert_eq!(
        lint("body.unheard_of", "\"body.sign in ['DBIT', 'DEBIT'] ? body.shelf_id : body.shelf_ids\""),
        ""
    );
    // A hook may read what the object does not list.
    let mut files = build_files("person.name", "person.nickname");
    assert!(read(&files, "config").problems.to_string().contains("no member `nickname`"));
    files
        .get_mut("functions/desk.yaml")
        .unwrap()
        .insert_str(FUNCTIONS.find("    takes").unwrap(), "    versioned: false\n");
    assert_eq!(read(&files, "config").problems.to_string(), "");
    // Another file has added it to the object.
    assert_eq!(lint("one.email", "one.phone"), "");
}

#[test]
fn a_misspelt_name_gets_one_warning_with_the_name_that_was_meant() {
    for (from, to, message, meant) in [
        ("error.detail", "error.detial", "`error` has no member `detial`", "detail"),
        ("== 'failed'", "== 'faild'", "`error.class` is never `faild`", "failed"),
        ("entity.key", "entity.ky", "`entity` has no member `ky`", "key"),
        ("== 'asking'", "== 'askng'", "`entity.status` is never `askng`", "asking"),
        ("step.result", "step.reslt", "`step` has no member `reslt`", "result"),
        ("step.result.id", "step.result.d", "`step.result` has no member `d`", "id"),
        ("== 'accept'", "== 'acept'", "`message.choice` is never `acept`", "accept"),
        ("== 'first'", "== 'frst'", "`request.phase` is never `frst`", "first"),
        ("== 'urgent'", "== 'urgnt'", "`request.urgency` is never `urgnt`", "urgent"),
        (": 'urgent'\"", ": 'urgnt'\"", "its type does not have the word `urgnt`", "urgent"),
        ("in ['open']", "in ['opn']", "`row.state` is never `opn`", "open"),
        ("!= 'chat'", "!= 'mal'", "`row.channel` is never `mal`", "mail"),
        ("body.problem", "body.problm", "`body` has no member `problm`", "problem"),
        ("hits[0].id", "hits[0].d", "`body.hits[…]` has no member `d`", "id"),
        ("one.email", "one.emal", "`one` has no member `emal`", "email"),
        ("result.total", "result.totl", "`result` has no member `totl`", "total"),
        ("person.name", "person.nam", "functions.summarize.is.name: `person` has no member `nam`", "name"),
        ("floor.value", "floor.valu", "`ticket.custom.floor` has no member `valu`", "value"),
        ("body.name", "body.nme", "`body` has no member `nme`", "name"),
        ("body.ticket.subject", "body.ticket.subjet", "`body.ticket` has no member `subjet`", "subject"),
        ("input.category", "input.categry", "no other expression or type has the name `categry`", "category"),
    ] {
        let outcome = read(&build_files(from, to), "config");
        let seen = outcome.problems.to_string();
        assert!(outcome.integration.is_some() && outcome.problems.len() == 1, "{to}: {seen}");
        assert!(seen.contains(&format!("{message}\n    fix: did you mean `{meant}`?")), "{to}: {seen}");
    }
}

#[test]
fn a_name_that_resembles_none_is_reported_where_all_names_are_known() {
    for (from, to, expected) in [
        ("error.detail", "error.message", "fix: use one of: attempts, class, detail, status"),
        (
            "in ['open']",
            "in ['waiting']",
            "`row.state` is never `waiting`\n    fix: use one of: open, solved",
        ),
        // The search for tickets has it, and that for people does not.
        ("one.email", "one.subject", "fix: if the system sends it, add it to `desk_person`"),
    ] {
        let seen = lint(from, to);
        assert!(seen.contains(expected), "{to}: {seen}");
    }
}

#[test]
fn a_declaration_that_is_no_type_is_refused() {
    for (from, to, expected) in [
        (
            "receives: desk_ticket",
            "receives: desk_tiket",
            "no type or object `desk_tiket`\n    fix: did you mean `desk_ticket`?",
        ),
        ("requester: desk_person", "requester: [a, b]", "expected a type, found a list"),
        ("desk_kinds[input", "desk_kind[input", "there is no object `desk_kind`"),
        ("{ticket: desk_ticket}\n    send", "desk_kinds[input.kind]\n    send", "there is no `input` here"),
        ("types: {urgency", "types: {desk_person: text, urgency", "`desk_person` is also an object"),
    ] {
        let outcome = read(&build_files(from, to), "config");
        assert!(
            outcome.integration.is_none() && outcome.problems.to_string().contains(expected),
            "{}",
            outcome.problems
        );
    }
}

#[test]
fn objects_and_words_refuse_no_value() {
    let integration = read(&build_files("", ""), "config").integration.unwrap();
    let types = &integration.tables.definitions().types;
    let ticket = Value::map([("state", Value::Int(7)), ("unlisted", Value::Bool(true))]);
    assert_eq!(types["desk_ticket"].fit(&ticket), Ok(ticket));
    assert_eq!(types["urgency"].fit(&Value::from("low")), Ok(Value::from("low")));
}

#[test]
fn the_type_of_an_answer_follows_the_input_of_its_call() {
    let integration = read(&build_files("", ""), "config").integration.unwrap();
    let all = integration.tables.definitions();
    let find_rows = |kind: &str| {
        let answer = all
            .find_answer_type("desk", "search", false, &Value::map([("kind", Value::from(kind))]))
            .unwrap();
        assert_eq!(answer.find_part(&["problem"]), Ok(&DataType::Text));
        let Ok(DataType::List(row)) = answer.find_part(&["rows"]) else { panic!("{answer:?}") };
        Arc::clone(row)
    };
    assert_eq!(find_rows("people").find_part(&["phone"]), Ok(&DataType::Text));
    assert_eq!(find_rows("tickets").find_part(&["parent"]), Ok(&DataType::Map));
    assert_eq!(*find_rows("others"), DataType::Any);
    assert!(all.find_answer_type("desk", "create", true, &Value::Null).unwrap().find_part(&["hits"]).is_ok());
    assert_eq!(all.find_answer_type("desk", "count", false, &Value::Null), None);
    assert_eq!(
        all.find_message_type("desk", "pushed").unwrap().find_part(&["ticket", "state"]),
        Ok(&DataType::Text)
    );
}
