//! Watched folders and mailboxes: which files may be archived.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::json;
use syncline_model::value::Value;

use super::world::World;

const SOURCE: &str = r#"
source: orders
owner: {team: sales, escalate: sales-desk}
messages:
  paid:
    send:
      - {event: order.paid, to: {process: order, key: body.subject}, map: {n: "1"}}
"#;

/// Stores a whole file, and returns its progress.
async fn store(world: &World, name: &str, content: &str) -> serde_json::Value {
    let file = json!({"name": name, "size": content.len(), "modified": 0, "id": name});
    let part = json!({"file": file, "offset": 0, "data": STANDARD.encode(content), "is_last": true});
    let report =
        Box::pin(world.ingress.store_page("orders", &Value::Null, &Value::from(&part))).await.unwrap();
    let cursor = report.get("cursor").unwrap().to_plain_text();
    serde_json::from_str::<serde_json::Value>(&cursor).unwrap()["progress"].take()
}

#[tokio::test]
async fn a_file_or_mail_for_an_unserved_region_stays_where_it_is_and_stops_no_other() {
    let rows = ("watch: {connector: server, every: 1s}\nbatch: {message: paid}", "subject,n\nKEY,1\n");
    let mail = (
        "watch: {connector: server, mailbox: INBOX, every: 1s}",
        "From: anna@globex.example\r\nSubject: KEY\r\n\r\nPaid.\r\n",
    );
    for (watch, content) in [rows, mail] {
        let world = World::of(&[&format!("{SOURCE}{watch}\n")], 10_000, 1 << 20);
        assert_eq!(store(&world, "first", &content.replace("KEY", "@jp:A-1")).await, "left", "{watch}");
        assert_eq!(store(&world, "second", &content.replace("KEY", "A-2")).await, "stored", "{watch}");
        assert_eq!(world.deliveries().len(), 1, "{watch}");
        let notes: Vec<_> = world.list_kept().into_values().flatten().collect();
        let [note] = &notes[..] else { panic!("{notes:?}") };
        assert!(note.reason.starts_with("first: ") && note.reason.contains("region"), "{}", note.reason);
        assert!(note.evidence.body.0.is_empty(), "nothing of it is kept");
    }
}
