//! An engineer finds out why records are stuck, keeps one as a test, and repairs them on a running node.

use serde_json::{Value, json};

use super::fake::Fake;
use crate::support::net::client_builder;
use crate::support::process::NodeProcess;
use crate::support::program::{Copy, RunOutput, syncline};
use crate::support::wait_until;

const CALLBACKS: &str = "tests/fixtures/callbacks";
const PROCESS: &str = "processes/callback.yaml";
const IBAN: &str = "DE89370400440532013000";
const ROLES: [(&str, &str); 5] =
    [("ada", "admin"), ("bo", "admin"), ("olga", "operator"), ("agent", "agent"), ("vic", "viewer")];

/// A node whose desk answers with another member than the process reads.
struct Office {
    node: NodeProcess,
    desk: Fake,
}

fn to_token(name: &str) -> String {
    format!("the-token-of-{name}-in-the-tests-of-debugging")
}

fn copy_with(more: &[(&str, &str)]) -> Copy {
    let files = Copy::of(CALLBACKS);
    for (name, text) in more {
        std::fs::create_dir_all(files.file(name).parent().unwrap()).unwrap();
        std::fs::write(files.file(name), text).unwrap();
    }
    files
}

fn fix(files: Copy) -> Copy {
    files.with(PROCESS, "contact.phone.", "contact.phone_number.").with(PROCESS, "version: 1", "version: 2")
}

impl Office {
    fn start(files: &Copy) -> Self {
        let ticket = json!({"id": 7, "contact": {"phone_number": " +49 30 5550142 "}});
        let desk = Fake::start(&[("POST /tickets", 201, ticket), ("POST /calls", 201, json!({}))]);
        let tokens = ROLES
            .map(|(name, role)| format!(r#"{{name="{name}", role="{role}", token="env:TOKEN_{name}"}}"#));
        let node = NodeProcess::new().config(files.path()).env("DESK_URL", &desk.url());
        let node =
            ROLES.iter().fold(node, |node, (name, _)| node.env(&format!("TOKEN_{name}"), &to_token(name)));
        Self { node: node.set([format!("auth.tokens=[{}]", tokens.join(", "))]).start(), desk }
    }

    fn run(&self, who: &str, words: &[&str]) -> RunOutput {
        self.node.command(words).env("SYNCLINE_TOKEN", &to_token(who)).run()
    }

    fn read(&self, id: &str) -> Value {
        self.run("ada", &["entity", "get", id, "--json"]).assert_exit_code(0).json()
    }

    /// Sends a webhook, and returns the id of the exception of this class that it leads to.
    fn send(&self, key: &str, name: &Value, class: &str) -> String {
        let body = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(
            &body,
            json!({"type": "callback.asked", "id": key, "name": name, "account": IBAN}).to_string(),
        )
        .unwrap();
        let words = [
            "webhook",
            "send",
            "--source",
            "website",
            "--config-dir",
            CALLBACKS,
            "--body",
            body.path().to_str().unwrap(),
        ];
        self.run("ada", &words).assert_exit_code(0);
        wait_until(|| {
            let open = self.run("ada", &["exceptions", "list", "--class", class, "--json"]).json();
            let mut ids = open["items"].as_array().unwrap().iter().map(|open| open["id"].as_str().unwrap());
            let found = ids.find(|id| class == "quarantine" || id.contains(key));
            found.map(str::to_owned).ok_or_else(|| open.to_string())
        })
    }

    fn stick(&self, key: &str) -> String {
        self.send(key, &json!("Wilma Tessmer"), "mapping")
    }

    fn apply(&self, files: &Copy) -> RunOutput {
        self.run("ada", &["config", "apply", files.path(), "--yes", "--reason", "a fix"])
    }

    fn retry(&self, who: &str, id: &str) -> RunOutput {
        self.run(who, &["exceptions", "retry", id, "--newest", "--reason", "it is fixed"])
    }

    fn wait_for_end(&self, id: &str) {
        wait_until(|| {
            Some(self.read(id)).filter(|record| record["status"] == "planned").ok_or_else(|| id.to_owned())
        });
    }

    fn count_calls(&self, line: &str) -> usize {
        self.desk.requests().iter().filter(|request| request.line == line).count()
    }

    /// Opens a page as a browser without scripts, or sends a form to it. Returns the status and the text.
    async fn visit(&self, who: &str, path: &str, form: Option<&str>) -> (u16, String) {
        let client = client_builder().redirect(reqwest::redirect::Policy::none()).build().unwrap();
        let post = |path: &str, form: String| {
            client
                .post(self.node.url(path))
                .header("content-type", "application/x-www-form-urlencoded")
                .body(form)
        };
        let signed_in = post("/login", format!("token={}", to_token(who))).send().await.unwrap();
        let cookie =
            signed_in.headers()["set-cookie"].to_str().unwrap().split(';').next().unwrap().to_owned();
        let request =
            form.map_or_else(|| client.get(self.node.url(path)), |form| post(path, form.to_owned()));
        let answer = request.header("cookie", cookie).send().await.unwrap();
        (answer.status().as_u16(), answer.text().await.unwrap())
    }
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    let flowing = text.split_whitespace().collect::<Vec<_>>().join(" ");
    for part in parts {
        assert!(flowing.contains(part), "{part:?} is not in:\n{text}");
    }
}

#[test]
fn a_stuck_record_is_repaired_in_two_commands_and_nothing_is_sent_twice() {
    let files = copy_with(&[]);
    let office = Office::start(&files);
    let [first, ..] = ["C-1", "C-2", "C-3"].map(|key| office.stick(key));
    assert_has(
        &office.retry("ada", &first).assert_exit_code(1).err,
        &["stays as it is", "fails on version 1"],
    );

    let unraised = copy_with(&[]).with(PROCESS, "contact.phone.", "contact.phone_number.");
    assert_has(
        &office.apply(&unraised).assert_exit_code(1).err,
        &["write `version: 2` in processes/callback.yaml"],
    );
    let applied = office.apply(&fix(copy_with(&[]))).assert_exit_code(0);
    assert_has(
        &applied.err,
        &[
            "(3 running records checked)",
            "syncline exceptions retry --kind callback --class mapping --newest",
        ],
    );

    let plain = office.run("olga", &["exceptions", "retry", &first, "--reason", "again"]).assert_exit_code(1);
    assert_has(&plain.err, &["It ran on version 1, and version 2 is newer"]);
    let shown = office.run("olga", &["exceptions", "show", &first]).assert_exit_code(0);
    assert_has(
        &shown.out,
        &["Version 2 fixes this", "+ phone: result.contact.phone_number.trim()", "It calls `plan_call`"],
    );
    assert_has(&office.retry("olga", &first).assert_exit_code(3).err, &["needs the role admin"]);

    office.node.restart();
    office.retry("ada", &first).assert_exit_code(0);
    office.wait_for_end("callback/C-1");
    assert_has(&office.retry("ada", &first).assert_exit_code(1).err, &["is not open"]);
    let all = office
        .run("ada", &["exceptions", "retry", "--class", "mapping", "--newest", "--reason", "it is fixed"]);
    assert_has(&all.assert_exit_code(0).out, &["2 exceptions retried"]);
    for id in ["callback/C-2", "callback/C-3"] {
        office.wait_for_end(id);
    }
    assert_eq!([office.count_calls("POST /tickets"), office.count_calls("POST /calls")], [3, 3]);
    let trail = office.run("ada", &["activity", "--on", "callback/C-1", "--json"]).assert_exit_code(0);
    assert_has(&trail.out, &["moved it to version 2", "it is fixed"]);
}

#[test]
fn a_record_that_does_not_fit_stays_as_it_is() {
    let files = copy_with(&[]);
    let office = Office::start(&files);
    let stuck = office.stick("C-1");
    let renamed = fix(copy_with(&[])).with(PROCESS, "to: opening", "to: making").with(
        PROCESS,
        "  opening:",
        "  making:",
    );
    office.apply(&renamed).assert_exit_code(0);
    let seq = office.read("callback/C-1")["seq"].clone();
    assert_has(&office.retry("ada", &stuck).assert_exit_code(1).err, &["version 2 has no state `opening`"]);
    assert_eq!(office.read("callback/C-1")["seq"], seq);

    // The store keeps version 2 after an undo, so the next free one is 3.
    office.run("ada", &["config", "undo", "--reason", "it did not fit"]).assert_exit_code(0);
    assert_has(&office.apply(&fix(copy_with(&[]))).assert_exit_code(1).err, &["write `version: 3`"]);
}

#[test]
fn a_retry_on_the_newest_version_needs_the_second_person_of_a_migration_and_of_a_retry() {
    let build = |actions: &str| {
        let rule = format!(
            "rights: [{{name: two people, processes: [callback], actions: [{actions}], second_person: true}}]"
        );
        copy_with(&[("rights/rights.yaml", &rule), ("people/people.yaml", "people: {ada: [], bo: []}")])
    };
    let files = build("retry");
    let office = Office::start(&files);
    let stuck = office.stick("C-1");
    office.apply(&fix(build("retry"))).assert_exit_code(0);
    assert_has(&office.retry("ada", &stuck).assert_exit_code(3).err, &["add `migrate` to its actions"]);

    office.apply(&fix(build("retry, migrate"))).assert_exit_code(0);
    let proposed =
        office.run("ada", &["exceptions", "retry", &stuck, "--newest", "--reason", "fixed", "--json"]);
    let approval = proposed.assert_exit_code(0).json()["approval"].as_str().unwrap().to_owned();
    assert_eq!(office.read("callback/C-1")["version"], 1);
    office.run("bo", &["approvals", "approve", &approval]).assert_exit_code(0);
    office.wait_for_end("callback/C-1");
    assert_eq!(office.count_calls("POST /tickets"), 1);
}

#[test]
fn an_expression_is_evaluated_on_what_its_caller_may_see() {
    let rule = r#"rights:
      - {name: private, processes: [callback], actions: [see], only: "who.role != 'agent' || record.name != 'Private'"}
      - {name: only ada reveals, actions: [manage], when: "what == 'records'", only: "who.name == 'ada'"}"#;
    let files = copy_with(&[("rights/rights.yaml", rule)]);
    let office = Office::start(&files);
    office.stick("C-1");
    let eval = |who, words: &[&str]| office.run(who, &[&["eval", "--on", "callback/C-1"], words].concat());
    let why = eval("agent", &[]).assert_exit_code(0).out;
    assert_has(
        &why,
        &["processes/callback.yaml:40", "> 40 | phone: result.contact.phone.trim()", "\"phone_number\""],
    );
    let country = "lookup('prefixes', result.contact.phone_number.trim().substring(0, 3), 'country')";
    assert_has(&eval("agent", &[country]).assert_exit_code(0).out, &["\"+49\"", "\"Germany\""]);
    assert_has(&eval("agent", &["result.phone"]).assert_exit_code(1).out, &["there is no `result.phone`"]);
    assert_has(&eval("agent", &["reslt"]).assert_exit_code(2).err, &["result"]);
    let earlier =
        eval("agent", &["[data.name, has(callback.ticket)]", "--entry", "1", "--json"]).assert_exit_code(0);
    assert_eq!(earlier.json()["result"]["value"], json!(["Wilma Tessmer", false]));
    assert_has(&eval("agent", &["1", "--entry", "9"]).assert_exit_code(1).err, &["the entries 1 to 2"]);

    for words in [&["callback.iban.startsWith('DE')"][..], &["data.iban.startsWith('DE')", "--entry", "1"]] {
        let masked = eval("ada", words).assert_exit_code(0).out;
        assert!(masked.ends_with("false\n") && !masked.contains(IBAN), "{masked}");
    }
    eval("vic", &["1"]).assert_exit_code(3);
    for who in ["olga", "bo"] {
        eval(who, &["callback.iban", "--reveal", "curious"]).assert_exit_code(3);
    }
    assert_has(
        &eval("ada", &["callback.iban", "--reveal", "the bank asks"]).assert_exit_code(0).out,
        &[IBAN],
    );
    let trail = office.run("ada", &["activity", "--on", "callback/C-1", "--json"]).out;
    assert!(trail.contains("the bank asks") && !trail.contains("curious"), "{trail}");

    office.send("C-2", &json!("Private"), "mapping");
    for words in [&["eval", "--on", "callback/C-2"][..], &["eval", "1", "--on", "callback/C-2"]] {
        assert_has(&office.run("agent", words).assert_exit_code(1).err, &["there is no callback/C-2"]);
    }
    office
        .run("agent", &["entity", "case", "callback/C-2", "--config-dir", files.path()])
        .assert_exit_code(1);

    let held = office.send("C-3", &json!({"first": "Wilma"}), "quarantine");
    let why = office.run("olga", &["eval", "--on", &held]).assert_exit_code(0).out;
    assert_has(&why, &["sources/website.yaml:15", "body.name {\"first\":\"Wilma\"}"]);
    let all = office
        .run("olga", &["eval", "[body, outer, headers, message.type]", "--on", &held])
        .assert_exit_code(0)
        .out;
    assert!(all.contains("3000") && !all.contains(IBAN) && !all.contains("webhook-signature"), "{all}");
}

#[test]
fn the_failed_expression_of_a_connector_is_shown_with_the_answer() {
    let files =
        copy_with(&[]).with("connectors/desk.yaml", "contact: body.contact}", "contact: body.contact.phone}");
    let office = Office::start(&files);
    let dead = office.send("C-1", &json!("Wilma Tessmer"), "dead_letter");
    // The call is stored beside the record, and may arrive after its outcome.
    let why = wait_until(|| {
        let why = office.run("agent", &["eval", "--on", &dead]).out;
        if why.contains("connectors/desk.yaml:17") { Ok(why) } else { Err(why) }
    });
    assert_has(&why, &["body.contact.phone there is no `body.contact.phone`", "phone_number"]);
    assert!(!why.contains("5550142"), "{why}");
    let tried = office.run("agent", &["eval", "[status, input.name, body.id]", "--on", &dead, "--json"]);
    assert_eq!(tried.assert_exit_code(0).json()["result"]["value"], json!([201, "Wilma Tessmer", 7]));
}

#[test]
fn an_expression_is_evaluated_on_files_without_a_node() {
    let files = copy_with(&[("a.json", r#"{"phone": "+43 1 555", "total": 10.10}"#), ("b.json", "{")]);
    let (good, bad) =
        (files.file("a.json").display().to_string(), files.file("b.json").display().to_string());
    let eval = |words: &[&str]| syncline([&["eval", "--config-dir", files.path()], words].concat()).run();
    let text = "lookup('prefixes', body.phone.substring(0, 3), 'country') + string(data.total * 3)";
    assert_has(
        &eval(&[text, "--file", &good, "--file", &format!("data={good}")]).assert_exit_code(0).out,
        &["\"Austria30.3"],
    );
    assert_has(&eval(&["body", "--file", &bad]).assert_exit_code(2).err, &["b.json"]);
    assert_has(&eval(&["body", "--file", &good, "--file", &good]).assert_exit_code(2).err, &["two files"]);
}

#[test]
fn the_case_of_a_stuck_record_fails_until_the_process_is_fixed() {
    let (running, files) = (copy_with(&[]), copy_with(&[]));
    let office = Office::start(&running);
    office.stick("C-1");
    let words = [
        "entity",
        "case",
        "callback/C-1",
        "--name",
        "The desk sends phone_number",
        "--config-dir",
        files.path(),
    ];
    assert_has(&office.run("agent", &words).assert_exit_code(0).out, &["It fails on version 1"]);
    assert_has(&office.run("agent", &words).assert_exit_code(2).err, &["another --name"]);
    let text =
        std::fs::read_to_string(files.file("processes/callback.the-desk-sends-phone-number.test.yaml"))
            .unwrap();
    assert!(["Wilma", "Tessmer", "0532013000", "5550142"].iter().all(|real| !text.contains(real)), "{text}");
    assert_has(
        &syncline(["test", files.path()]).run().assert_exit_code(1).out,
        &["there is no `result.contact.phone`"],
    );
    let files = fix(files);
    assert_has(&syncline(["test", files.path()]).run().assert_exit_code(0).out, &["1 case passed"]);
}

#[tokio::test]
async fn the_page_for_engineers_explains_and_repairs_without_scripts() {
    let files = copy_with(&[]);
    let office = Office::start(&files);
    let [first, _] = ["C-1", "C-2"].map(|key| office.stick(key));
    let path = "/entities/callback/C-1/debug";
    let (_, page) =
        office.visit("olga", &format!("{path}?expression=%27%3Cb%3E%27%2Bcallback.iban"), None).await;
    assert_has(
        &page,
        &["Why it stopped", "<strong>result.contact.phone</strong>", "Missing", "&lt;b&gt;•••• 3000"],
    );
    assert_eq!(office.visit("vic", path, None).await.0, 403);
    assert_eq!(office.visit("vic", "/entities/callback/C-1/case", None).await.0, 403);
    assert_has(&office.visit("olga", "/entities/callback/C-1/case?name=x", None).await.1, &["stuck: false"]);

    office.apply(&fix(copy_with(&[]))).assert_exit_code(0);
    let encoded = first.replace('#', "%23");
    for path in [
        path,
        "/entities/callback/C-1",
        &format!("/exceptions?open={encoded}"),
        &format!("/exceptions/{}", first.replace('#', "/")),
    ] {
        assert_has(
            &office.visit("ada", path, None).await.1,
            &["Version 2 fixes this", "Also the other 1 with this cause"],
        );
        assert_has(&office.visit("olga", path, None).await.1, &["An admin can retry it"]);
    }
    let (_, page) = office.visit("ada", path, None).await;
    let cause = page.split("name=\"cause\" value=\"").nth(1).unwrap().split('"').next().unwrap();
    let (_, all) = office.visit("ada", &format!("/exceptions/many?cause={cause}"), None).await;
    assert_has(&all, &["Retry on the newest version"]);
    let form = |version| format!("id={encoded}&reason=fixed&version={version}&cause={cause}");
    for (who, version, said) in
        [("olga", 2, "needs the role admin"), ("ada", 3, "look at it again"), ("ada", 2, "2 decided")]
    {
        assert_has(&office.visit(who, "/exceptions/retry-newest", Some(&form(version))).await.1, &[said]);
    }
    for id in ["callback/C-1", "callback/C-2"] {
        office.wait_for_end(id);
    }
    assert_has(&office.visit("olga", path, None).await.1, &["No exception is open"]);
}
