use std::collections::BTreeMap;
use std::path::Path;

use syncline_actors::rights::{Caller, DeploymentFacts};
use syncline_model::entity::State;
use syncline_model::time::Timestamp;

use super::*;
use crate::{Integration, compare_integrations, read, read_files, suite};

const PROCESS: &str = "processes/request.yaml";
const DESK: &str = "connectors/desk.yaml";
const STREAM: &str = "streams/all.yaml";
const POLICY: &str = "rights/policy.yaml";

/// A file, a text in it, and its replacement. An empty text stands for the whole file.
type Edit<'e> = (&'e str, &'e str, &'e str);

const BASE: &[Edit<'_>] = &[
    ("people/people.yaml", "", "people: {anna: [], boris: []}"),
    ("tables/prefixes.csv", "", "kind,text\nweb,W\n"),
    ("tables/unused.csv", "", "a\n1\n"),
    ("expressions/e.yaml", "", "expressions:\n  prefix(kind): \"lookup('prefixes', kind, 'text')\"\n"),
    (PROCESS, "text: data.text", "text: \"prefix('web') + data.text\""),
    (PROCESS, "messages:\n", "messages:\n  request.close: {is: command, data: {why: text, code?: number}}\n"),
    (PROCESS, "      open_ticket.ok:", "      request.close: {to: answered}\n      open_ticket.ok:"),
    (DESK, "team: support", "team: tools"),
    (
        "connectors/events.yaml",
        "",
        "connector: events\nowner: {team: data, escalate: d}\nbase_url: \"http://127.0.0.1:9\"\nauth: {scheme: none}\noperations: {post: {method: POST, path: /}}\n",
    ),
    (STREAM, "", "stream: all\ncall: events.post\nprocesses: {request: {fields: [subject, ticket]}}\n"),
];

fn edit_files(edits: &[Edit<'_>]) -> Files {
    let starter = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../config/examples/start");
    let mut files = read_files(&starter).expect("it can be read");
    for (file, from, to) in BASE.iter().chain(edits) {
        let text = files.entry((*file).to_owned()).or_default();
        assert!(text.contains(from), "{file} has no {from}");
        *text = if from.is_empty() { (*to).to_owned() } else { text.replacen(from, to, 1) };
    }
    files
}

fn load(edits: &[Edit<'_>]) -> Integration {
    let read = read(&edit_files(edits), "");
    read.integration.unwrap_or_else(|| panic!("{}", read.problems))
}

#[test]
fn a_change_is_traced_to_its_processes_and_their_present_owners() {
    let schema = "schemas/website/contact.requested.v1.json";
    for (edit, is_affected, owners) in [
        ((PROCESS, "team: support", "team: mine"), true, r#"{"support": {"process request"}}"#),
        (("tables/prefixes.csv", "W", "X"), true, r#"{"support": {"process request"}}"#),
        ((schema, "{", "{ "), true, r#"{"support": {"source website"}}"#),
        ((DESK, "/api/v2", "/api/v3"), true, r#"{"tools": {"connector desk"}}"#),
        (("tables/unused.csv", "1", "2"), false, "{}"),
    ] {
        let scope = find_scope(&load(&[]), &load(&[edit]));
        assert_eq!(
            (scope.processes.contains("request"), scope.changes_access),
            (is_affected, false),
            "{edit:?}"
        );
        assert_eq!(format!("{:?}", scope.owners), owners, "{edit:?}");
    }
}

#[test]
fn a_table_that_a_rule_reads_is_part_of_the_rights() {
    let rule = (POLICY, "", "rights: [{name: r, only: \"who.name == prefix('web')\"}]");
    assert!(find_scope(&load(&[rule]), &load(&[rule, ("tables/prefixes.csv", "W", "anna")])).changes_access);
}

#[test]
fn changes_that_break_callers_or_subscribers_are_marked() {
    for (edit, expected) in [
        ((PROCESS, "code?: number", "code: number"), "`data.code` is now required"),
        ((PROCESS, ", code?: number", ""), "`data.code` is removed"),
        ((PROCESS, "why: text", "why: number"), "`data.why` was text, and is a number"),
        ((PROCESS, "is: command", "is: event"), "is no longer a command"),
        ((PROCESS, "code?: number", "code?: text, more?: date"), ""),
        ((PROCESS, "subject: text", "subject: {type: text, mask: true}"), "`subject` is now masked"),
        ((STREAM, "subject, ticket", "subject"), "`ticket` is removed"),
        (
            (STREAM, "{fields", "{updates: true, states: [received, opening], fields"),
            "state `answered` is no longer published",
        ),
        ((STREAM, "stream: all", "stream: other"), "is no longer published"),
        ((STREAM, "subject, ticket", "subject, ticket, email"), ""),
    ] {
        let (old, new) = (load(&[]), load(&[(PROCESS, "version: 1", "version: 2"), edit]));
        let changes = compare_integrations((&old, &old.files), (&new, &new.files)).changes;
        let breaks: String = changes.into_iter().filter(|one| one.breaking).map(|one| one.change).collect();
        assert_eq!(breaks, expected, "{edit:?}");
    }
}

#[test]
fn only_instances_with_the_call_ahead_lack_the_input_of_a_new_connector() {
    let old = load(&[]);
    let new = load(&[
        (DESK, "subject: input.subject", "subject: input.title"),
        (PROCESS, "subject: request.subject", "title: request.subject"),
        (PROCESS, "version: 1", "version: 2"),
    ]);
    let stored = [(1, &old), (2, &new)]
        .map(|(version, one)| (("request".to_owned(), version), one.files[PROCESS].clone()));
    let checker = CallChecker::new((&old, &new), "request", &BTreeMap::from(stored));
    let find = |version, status: &str| {
        let state = State { version, status: status.into(), ..State::default() };
        checker.find_obstacles(&state).into_iter().collect::<String>()
    };
    assert_eq!(find(1, "received"), "`desk.create_ticket` needs the input `title`, which is not given");
    assert_eq!([find(1, "opening"), find(2, "received")], ["", ""]);
}

#[test]
fn deleting_the_tests_of_a_process_does_not_pass_them() {
    let required = BTreeSet::from(["request".to_owned()]);
    let passing = suite::summarize(&load(&[]), &required);
    assert_eq!((passing.passed, passing.problems.len()), (2, 0));
    let mut files = edit_files(&[]);
    files.remove("processes/request.test.yaml");
    let without = suite::summarize(&read(&files, "").integration.unwrap(), &required);
    assert_eq!(without.problems, ["process `request` has no test"]);
}

#[test]
fn a_policy_refuses_asks_or_defers() {
    let (desk, unused) = ((DESK, "/api/v2", "/api/v3"), ("tables/unused.csv", "1", "2"));
    let people = ("people/people.yaml", "boris", "carla");
    let anna = Caller { name: "anna", role: "admin", groups: &["support".to_owned()] };
    let noon = Timestamp::parse("2026-12-16T11:00:00Z").unwrap();
    for (rule, edit, refusals_needs_windows) in [
        ("only: \"'release' in who.groups\"", desk, [1, 0, 0]),
        ("window: \"now.getHours('Europe/Berlin') < 12\"", desk, [0, 0, 1]),
        ("window: \"now.getHours('Europe/Berlin') < 13\"", desk, [0, 0, 0]),
        ("processes: [request], second_person: true", desk, [0, 1, 0]),
        ("processes: [request], second_person: true", unused, [0, 0, 0]),
        ("when: breaking, second_person: true", desk, [0, 0, 0]),
        ("when: breaking, processes: [request], second_person: true", people, [0, 1, 0]),
        ("owners: true", desk, [0, 1, 0]),
        ("owners: true", (PROCESS, "version: 1", "version: 2"), [0, 0, 0]),
        ("owners: true", people, [0, 1, 0]),
    ] {
        let policy = (POLICY, "", &*format!("deployments: [{{name: r, {rule}}}]"));
        let old = load(&[policy]);
        let facts =
            DeploymentFacts { scope: find_scope(&old, &load(&[policy, edit])), ..DeploymentFacts::default() };
        let verdict = old.rights.judge_deployment(&anna, &facts, noon);
        let found = [verdict.refusals.len(), verdict.needs.len(), verdict.closed_windows.len()];
        assert_eq!(found, refusals_needs_windows, "{rule}, {edit:?}");
    }
}

#[test]
fn mistakes_in_a_policy_are_errors() {
    for (rule, expected) in [
        ("tests: false", "the rule demands nothing"),
        ("tests: true, processes: [reqest]", "did you mean `request`?"),
        ("tests: true, owner: true", "did you mean `owners`?"),
        ("only: \"'a' in who.group\"", "did you mean `groups`?"),
        ("second_person: true", "no people are listed"),
    ] {
        let policy = format!("deployments: [{{name: r, {rule}}}]");
        let problems =
            read(&edit_files(&[(POLICY, "", &policy), ("people/people.yaml", "", "people: {}")]), "")
                .problems;
        assert!(problems.is_fatal() && problems.to_string().contains(expected), "{rule}: {problems}");
    }
}
