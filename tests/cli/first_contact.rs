//! `connectors check` on a user's own source, process and connector. Shipped packages and real ERPs are in tests/systems.

use std::fs;

use serde_json::{Value, json};
use tempfile::TempDir;

use super::fake::Fake;
use crate::support::program::{RunOutput, syncline};

const CONNECTOR: &str = r##"connector: desk
title: Desk
owner: {team: it, escalate: "#it"}
base_url: {ref: "env:DESK_URL"}
allow_private: true
auth: {scheme: bearer, token: {ref: "env:DESK_KEY"}}
operations:
  list: {method: GET, path: /claims, query: {since: input.cursor}, result: {claims: body.claims}}
  find_product: {method: GET, path: "/products/{input.sku}", result: {price: body.price, buyer: body.buyer}}
  create: {method: POST, path: "/records/{input.kind}", body: input.values, idempotency: harmless, result: {}}
  pay:
    steps:
      product: {call: find_product, with: {sku: input.sku}, fix: Add the product to the desk.}
      paid: {call: create, with: {kind: "'payout'", values: {price: steps.product.price, payee: input.payee, region: "'north'"}}}
  describe_object: {method: GET, path: "/schema/{input.object}", result: {fields: body}}
  describe_request:
    steps:
      given: {result: input.with}
    result: {object: "default(steps.given.kind, null)", creates: "default(steps.given.values, null)"}
"##;

const SOURCE: &str = r##"source: claims
title: Claims
owner: {team: it, escalate: "#it"}
poll:
  call: desk.list
  every: 1m
  start: "2099-01-01T00:00:00Z"
  items: result.claims
  cursor: last.changed
  more: "false"
  message: claim
messages:
  claim:
    require:
      a claim must be in euros: "body.currency == 'EUR'"
    send:
      - {event: claim.made, to: {process: claim, key: body.id}, map: {sku: body.sku, payee: body.who, details: body.details}}
"##;

const WEBHOOKS: &str = r##"source: desk_events
owner: {team: it, escalate: "#it"}
preset: github
secrets: [{id: current, ref: "env:DESK_KEY"}]
messages:
  claim:
    send: [{event: claim.made, to: {process: claim, key: body.id}, map: {sku: body.sku, payee: body.who, details: body.details}}]
"##;

const PROCESS: &str = r##"process: claim
version: 1
owner: {team: it, escalate: "#it"}
initial: new
fields: {sku: text, payee: text}
messages:
  claim.made: {is: event, starts: true}
effects:
  pay: {call: desk.pay, with: {sku: claim.sku, payee: claim.payee}, failure: exception}
states:
  new:
    on:
      claim.made: {set: {sku: data.sku, payee: data.payee}, to: paying}
  paying:
    call: [pay]
    on:
      pay.ok: {to: paid}
  paid: {end: completed}
"##;

/// Personal data and secrets, under names that say so and under names that do not, read and unread.
const PRIVATE: [&str; 9] = [
    "Zacharias",
    "Quillfeather",
    "zq@mailbox.example",
    "4915112345678",
    "52.520008",
    "1984-03-17",
    "sk_live_9f8e7d",
    "Wendeline",
    "k3y",
];

fn build_claim(number: usize, sku: &str, currency: &str) -> Value {
    json!({
        "id": format!("C-{number}"), "changed": "2026-01-01T00:00:00Z", "sku": sku, "currency": currency, "who": "Quillfeather",
        "details": {"x1": "Zacharias", "x2": "zq@mailbox.example", "x3": "4915112345678"},
        "channel": if number.is_multiple_of(2) { "voucher" } else { "" }, "discount": "0.00",
        "seen": {"y": 52.520_008, "d": "1984-03-17", "t": "sk_live_9f8e7d"},
    })
}

/// A desk with its integration.
struct ClaimDesk {
    fake: Fake,
    home: TempDir,
}

impl ClaimDesk {
    /// Of its last 100 claims, two have unknown products, and three are in dollars. So are the five before them.
    fn start() -> Self {
        let claims = (1..=105).map(|number| match number {
            1..=8 => build_claim(number, "MUG", "USD"),
            20 | 21 => build_claim(number, &format!("OLD-{number}"), "EUR"),
            _ => build_claim(number, "MUG", "EUR"),
        });
        let fields = json!([{"name": "price", "can_create": false}, {"name": "payee"}, {"name": "regions"}, {"name": "cost_centre", "is_required": true}]);
        let fake = Fake::start(&[
            ("GET /claims", 200, json!({"claims": claims.collect::<Vec<_>>()})),
            ("GET /products/MUG", 200, json!({"price": 5, "buyer": "Wendeline"})),
            ("GET /schema/payout", 200, fields),
            ("POST /records/payout", 201, json!({})),
        ]);
        let desk = Self { fake, home: tempfile::tempdir().unwrap() };
        for (name, text) in [
            ("connectors/desk.yaml", CONNECTOR),
            ("sources/claims.yaml", SOURCE),
            ("sources/desk_events.yaml", WEBHOOKS),
            ("processes/claim.yaml", PROCESS),
        ] {
            desk.write(name, text);
        }
        desk
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.home.path().join("config").join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    fn run(&self, words: &str) -> RunOutput {
        syncline(words.split(' '))
            .current_dir(self.home.path())
            .env("DESK_URL", &self.fake.url())
            .env("DESK_KEY", "k3y")
            .run()
    }

    fn check(&self) -> Value {
        self.run("connectors check desk --json").assert_exit_code(0).json()
    }

    fn list_writes(&self) -> Vec<String> {
        self.fake
            .requests()
            .into_iter()
            .map(|request| request.line)
            .filter(|line| !line.starts_with("GET"))
            .collect()
    }
}

#[test]
fn the_last_hundred_documents_that_would_stop_are_grouped_by_cause_with_the_fix() {
    let found = &ClaimDesk::start().check()["sources"][0];
    assert_eq!((&found["documents"], &found["writes"]), (&json!(100), &json!({"desk.pay": 95})), "{found}");
    let list_names = |group: &Value| -> Vec<Value> {
        group["documents"].as_array().unwrap().iter().map(|one| one["name"].clone()).collect()
    };
    let [currency, product] = &found["stops"].as_array().unwrap()[..] else { panic!("{found}") };
    assert_eq!(list_names(currency), ["C-6", "C-7", "C-8"]);
    assert!(currency["cause"].as_str().unwrap().contains("a claim must be in euros"), "{currency}");
    assert_eq!(list_names(product), ["C-20", "C-21"]);
    assert_eq!(product["fix"], "Add the product to the desk.");
}

#[test]
fn members_with_values_are_listed_unless_they_are_read_or_passed_on() {
    let unread = json!([
        {"answer": "list", "member": "claims.*.channel", "count": 52},
        {"answer": "list", "member": "claims.*.seen", "count": 105},
    ]);
    assert_eq!(ClaimDesk::start().check()["sources"][0]["unread"], unread);
}

#[test]
fn nothing_is_written_by_a_plan_by_a_poll_or_by_a_description() {
    let desk = ClaimDesk::start();
    desk.run("connectors check desk --save").assert_exit_code(0);
    desk.write(
        "connectors/desk.yaml",
        &CONNECTOR
            .replace("list: {method: GET", "list: {method: PUT")
            .replace("object: {method: GET", "object: {method: PUT"),
    );
    let found = desk.run("connectors check desk --json").assert_exit_code(1).json();
    assert!(found["sources"][0]["not_read"].as_str().unwrap().contains("`desk.list` may write"), "{found}");
    assert!(found["descriptions"][0]["not_compared"].to_string().contains("may write"), "{found}");
    assert_eq!(desk.list_writes(), [""; 0]);
    desk.run(r#"connectors try desk pay {"sku":"MUG","payee":"A"}"#).assert_exit_code(0);
    assert_eq!(desk.list_writes(), ["POST /records/payout"], "the desk would have noticed a write");
}

#[test]
fn the_report_fits_a_terminal_and_names_what_it_could_not_read_or_write() {
    let out = ClaimDesk::start().run("connectors check desk").assert_exit_code(0).out;
    assert!(out.lines().all(|line| line.chars().count() <= 80), "{out}");
    let words = out.split_whitespace().collect::<Vec<_>>().join(" ");
    for part in [
        "(desk_events): not read It only receives what is sent to it, such as webhooks",
        "`price` of payout cannot be set in pay",
        "`region` of payout does not exist, or is hidden from this user (there is `regions`)",
        "`cost_centre` of payout is required, and is not written",
    ] {
        assert!(words.contains(part), "{part}: {out}");
    }
    assert!(!out.contains("`payee`"), "{out}");
}

#[test]
fn a_sample_has_no_personal_data_and_replays_to_the_same_result_without_the_system() {
    let desk = ClaimDesk::start();
    let found = desk.run("connectors check desk --save --json").assert_exit_code(0).json();
    let saved = &found["sources"][0]["sample"];
    assert_eq!((&saved["documents"], &saved["differing"]), (&json!(100), &json!([])), "{saved}");
    let text = fs::read_to_string(desk.home.path().join(saved["file"].as_str().unwrap())).unwrap();
    for private in PRIVATE.iter().flat_map(|whole| [*whole, whole.trim_start_matches("sk_live_")]) {
        assert!(!text.to_lowercase().contains(&private.to_lowercase()), "{private}: {text}");
    }
    assert_eq!((text.matches("stops:").count(), text.matches("writes: [desk.pay]").count()), (5, 95));
    let asked = desk.fake.requests().len();
    assert!(desk.run("test").assert_exit_code(0).out.contains("100 cases passed, 0 failed"));
    desk.write("sources/claims.yaml", &SOURCE.replace("== 'EUR'", "== 'USD'"));
    assert!(desk.run("test").assert_exit_code(1).out.contains("0 cases passed, 100 failed"));
    assert_eq!(desk.fake.requests().len(), asked);
}

#[test]
fn a_sample_replaces_no_other_file() {
    let desk = ClaimDesk::start();
    for _ in 0..2 {
        desk.run("connectors check desk --save").assert_exit_code(0);
    }
    desk.write("sources/claims.sample.test.yaml", "source: claims\ncases: []\n");
    assert!(desk.run("connectors check desk --save").assert_exit_code(2).err.contains("is no sample"));
}
