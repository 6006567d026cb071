//! Takes a node through a year of changes on the command line: drift is held and replayed, instances migrate
//! to a new version, and their journals are first replayed against it.

use std::fs;
use std::path::PathBuf;

use serde_json::{Value, json};

use crate::support::SECRET;
use crate::support::process::NodeProcess;
use crate::support::program::{RunOutput, copy_all};

const PROCESS: &str = r#"
process: parcel
version: 1
title: Parcel
owner: {team: post, escalate: post-desk}
initial: received
fields: {at: text, weight: number}
messages:
  parcel.seen: {is: event, starts: true, out_of_turn: ignore}
  parcel.drop: {is: command}
effects: {}
states:
  received: {on: {parcel.seen: {set: {at: "data.at", weight: "dec(data.weight)"}, to: moving}}}
  moving:
    always: [{when: "parcel.weight > 30", to: heavy}]
    on: {parcel.drop: {to: dropped}}
    after: {10d: {to: dropped}}
  heavy: {hold: {reason: "'too heavy'"}, on: {retry: {to: dropped}, parcel.drop: {to: dropped}}}
  dropped: {end: cancelled}
"#;

const SOURCE: &str = r#"
source: depot
owner: {team: post, escalate: post-desk}
preset: standard-webhooks
secrets: [{id: current, ref: "env:DEPOT_SECRET"}]
messages:
  seen:
    schemas: {"1": depot/seen.v1.json}
    send:
      - event: parcel.seen
        to: {process: parcel, key: "body.id"}
        map: {at: "body.at", weight: "dec(body.weight)"}
"#;

const SCHEMA: &str = r#"{"type": "object", "required": ["id", "weight"],
  "properties": {"type": {"const": "seen"}, "id": {"type": "string"}, "at": {"type": "string"}, "weight": {"type": "number"}}}"#;

const PLAN: &str = "process: parcel\nfrom: 1\nto: 2\nsame: [moving]\nstay: [received, heavy]\nfields: {note: \"'was at ' + parcel.at\"}\n";

fn second() -> String {
    let text =
        PROCESS.replace("version: 1", "version: 2").replace("weight: number}", "weight: number, note: text}");
    text.replace("weight > 30", "weight > 20").replace("10d", "20d")
}

/// An integration and a node's data in one directory, and the node.
struct World {
    node: NodeProcess,
    directory: tempfile::TempDir,
}

impl World {
    fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let data = format!("node.data_dir={}", directory.path().join("data").display());
        let node = NodeProcess::new()
            .config(directory.path().join("config"))
            .set([data])
            .env("DEPOT_SECRET", SECRET);
        let world = Self { node, directory };
        world.write("config/processes/parcel.yaml", PROCESS);
        world.write("config/sources/depot.yaml", SOURCE);
        world.write("config/schemas/depot/seen.v1.json", SCHEMA);
        world
    }

    fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.path(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    fn say(&self, words: &[&str]) -> RunOutput {
        self.node.command(words).current_dir(self.directory.path()).run()
    }

    #[track_caller]
    fn json(&self, code: i32, words: &[&str]) -> Value {
        let said = self.say(&[words, &["-o", "json"]].concat());
        assert_eq!(said.code, code, "{words:?}: {}{}", said.out, said.err);
        said.json()
    }

    #[track_caller]
    fn send(&self, id: &str, body: &Value) {
        self.write("body.json", &body.to_string());
        let said = self.say(&["webhook", "send", "--source", "depot", "--body", "body.json", "--id", id]);
        assert_eq!(said.code, 0, "{}{}", said.out, said.err);
    }

    fn parcel(&self, key: &str, weight: &Value) {
        self.send(&format!("msg_{key}"), &json!({"type": "seen", "id": key, "at": "dock", "weight": weight}));
    }

    fn status(&self, key: &str) -> (u64, String) {
        let entity = self.json(0, &["entity", "get", &format!("parcel/{key}")]);
        (entity["version"].as_u64().unwrap(), entity["status"].as_str().unwrap().to_owned())
    }
}

#[test]
fn drift_is_held_shown_and_replayed_when_the_schema_is_fixed() {
    let world = World::new();
    world.node.restart();
    world.parcel("A", &json!(3));
    world.parcel("B", &json!("4"));
    world.parcel("C", &json!("5"));
    world.send("msg_D", &json!({"type": "seen", "id": "D", "at": "dock", "weight": 1, "colour": "red"}));

    let report = world.json(0, &["drift", "--source", "depot"]);
    let items: Vec<_> = report["items"].as_array().unwrap().iter().collect();
    let shown = |item: &Value| {
        let text = |key: &str| item[key].as_str().unwrap().to_owned();
        (text("kind"), text("path"), item["count"].clone(), item["held"].clone(), item["waiting"].clone())
    };
    assert_eq!(shown(items[0]), ("new_field".into(), "/colour".into(), json!(1), json!(0), json!(0)));
    assert_eq!(shown(items[1]), ("type_change".into(), "/weight".into(), json!(2), json!(2), json!(2)));
    let mut entities: Vec<_> =
        items[1]["entities"].as_array().unwrap().iter().map(|id| id.as_str().unwrap()).collect();
    entities.sort_unstable();
    assert_eq!(entities, ["parcel/B", "parcel/C"], "whom they were meant for");
    assert_eq!(world.status("D"), (1, "moving".into()), "a new field goes on");
    let table = world.say(&["drift"]);
    assert!(table.out.contains("/weight") && table.out.contains("depot seen"), "{}", table.out);

    let retry = [
        "exceptions",
        "retry",
        "--class",
        "quarantine",
        "--source",
        "depot",
        "--type",
        "seen",
        "--reason",
        "mended",
    ];
    let dry = world.json(0, &[&retry[..], &["--dry-run"]].concat());
    assert_eq!((&dry["matched"], &dry["retried"]), (&json!(2), &json!(0)), "{dry}");
    assert_eq!(dry["found"], json!({"quarantine depot seen": 2}));
    let none = ["exceptions", "retry", "--class", "quarantine", "--source", "shop", "--reason", "mended"];
    let none = world.say(&none);
    assert!(none.code == 2 && none.err.contains("there is no source `shop`"), "{}{}", none.out, none.err);
    let early = world.json(1, &retry);
    assert_eq!((&early["retried"], &early["refused"]), (&json!(0), &json!(2)), "{early}");
    assert!(early["why"][0][1].as_str().unwrap().contains("still not understood"), "{early}");

    world.write(
        "config/schemas/depot/seen.v1.json",
        &SCHEMA.replace(r#""type": "number""#, r#""type": ["number", "string"]"#),
    );
    world.node.restart();
    let report = world.json(0, &["drift"]);
    assert_eq!(report["items"][0]["waiting"], 2, "what waits outlives the node: {report}");
    let taken = world.json(0, &retry);
    assert_eq!((&taken["retried"], &taken["refused"]), (&json!(2), &json!(0)), "{taken}");
    assert_eq!((world.status("B"), world.status("C")), ((1, "moving".into()), (1, "moving".into())));
    assert_eq!(world.json(0, &retry)["matched"], 0);
}

#[test]
fn instances_migrate_to_a_new_version_by_an_explicit_mapping() {
    let world = World::new();
    world.node.restart();
    for (key, weight) in [("A", 3), ("B", 25), ("C", 40)] {
        world.parcel(key, &json!(weight));
    }
    assert_eq!(world.status("C"), (1, "heavy".into()));
    copy_all(&world.path("config"), &world.path("new"));
    world.write("new/processes/parcel.v2.yaml", &second());
    world.write("new/migrations/parcel.1-2.yaml", PLAN);

    // Before deploying: see what would change, for which instances, and how their history would have run.
    let diff = world.json(0, &["diff", "config", "new", "--live"]);
    assert_eq!(
        (&diff["breaking"], &diff["changes"][0]["name"]),
        (&json!(false), &json!("parcel 2")),
        "{diff}"
    );
    assert_eq!(diff["changes"][0]["systems"], json!(["depot"]));
    assert_eq!(
        diff["live"]["parcel 1 moving"],
        json!({"count": 2, "ids": ["parcel/A", "parcel/B"]}),
        "{diff}"
    );
    let whatif = world.json(1, &["whatif", "--definitions", "new"]);
    let tally = &whatif["parcel 2"];
    assert_eq!(
        (&tally["run"], &tally["same"], &tally["different"]),
        (&json!(3), &json!(2), &json!(1)),
        "{whatif}"
    );
    assert_eq!(tally["groups"][0]["entities"], json!(["parcel/B"]));
    assert_eq!(tally["groups"][0]["cause"], "`parcel.seen`: in state `moving`, would be in `heavy`");
    assert_eq!(world.json(0, &["whatif", "--definitions", "config"])["parcel 1"]["same"], 3);
    let node = whatif;

    let undeployed = world.json(1, &["migrate", "parcel.1-2", "--config", "new"]);
    assert!(undeployed["stay"].to_string().contains("this node has no version 2"), "{undeployed}");

    world.node.kill();
    let store = world.json(1, &["whatif", "--definitions", "new", "--store", "data"]);
    assert_eq!(store, node, "a store tells the same as its node");
    let live = world.json(0, &["diff", "config", "new", "--live", "--store", "data"]);
    assert_eq!(live["live"], diff["live"]);
    fs::rename(world.path("config"), world.path("old")).unwrap();
    fs::rename(world.path("new"), world.path("config")).unwrap();
    world.node.restart();

    let dry = world.json(0, &["migrate", "parcel.1-2"]);
    assert_eq!((&dry["applied"], &dry["moved"]), (&json!(false), &json!({"moving → moving": 2})), "{dry}");
    assert_eq!(
        dry["stay"]["the mapping leaves state `heavy` on the old version"]["ids"],
        json!(["parcel/C"])
    );
    assert_eq!(world.status("A"), (1, "moving".into()), "a dry run changes nothing");
    let said = world.say(&["migrate", "parcel.1-2", "--apply"]);
    assert_eq!(said.code, 2, "it wants to know why: {}", said.err);
    let done = world.json(0, &["migrate", "parcel.1-2", "--apply", "--reason", "version 2", "--limit", "1"]);
    assert_eq!(
        (&done["moved"], &done["next"]),
        (&json!({"moving → moving": 1}), &json!("A")),
        "it can be stopped"
    );
    let done = world.json(0, &["migrate", "parcel.1-2", "--apply", "--reason", "version 2"]);
    assert_eq!(
        (&done["moved"], &done["elsewhere"]),
        (&json!({"moving → moving": 1}), &json!(1)),
        "and goes on: {done}"
    );
    assert_eq!((world.status("A"), world.status("B")), ((2, "moving".into()), (2, "moving".into())));
    let entity = world.json(0, &["entity", "get", "parcel/A"]);
    assert_eq!(entity["fields"]["note"], "was at dock");
    assert!(entity["timers"]["moving.20d"].is_string(), "{entity}");
    let timeline = world.json(0, &["entity", "timeline", "parcel/A"]);
    let last = timeline["items"].as_array().unwrap().last().unwrap().clone();
    assert_eq!(last["changes"][0], "migrated to version 2, state moving", "{last}");
    let again = world.json(0, &["migrate", "parcel.1-2", "--apply", "--reason", "once more"]);
    assert_eq!((&again["moved"], &again["elsewhere"]), (&json!({}), &json!(2)), "{again}");

    // The old definition is no longer in any file, but its instances keep running.
    fs::remove_file(world.path("config/processes/parcel.yaml")).unwrap();
    fs::remove_file(world.path("config/migrations/parcel.1-2.yaml")).unwrap();
    world.node.restart();
    assert_eq!(world.status("C"), (1, "heavy".into()));
    let exceptions = world.json(0, &["exceptions", "list", "--kind", "parcel"]);
    let id = exceptions["items"][0]["id"].as_str().unwrap();
    let outcome = world.json(0, &["exceptions", "retry", id, "--reason", "dropped by hand"]);
    assert_eq!(outcome["status"], "dropped");
    world.parcel("E", &json!(1));
    assert_eq!(world.status("E"), (2, "moving".into()), "new ones begin under the new");
}
