//! Lists within messages: every item is handled, whatever encloses it and whatever happens to the others.

use axum::body::Body;
use axum::http::{Request, StatusCode};
use syncline_ingress::ReplayInput;
use syncline_ingress::preset::Presets;
use syncline_ingress::source;
use syncline_model::document::{Item, Reader};
use syncline_model::value::Value;

use super::world::World;

/// Returns a token-authenticated source with this `identify` and these `messages`.
fn of(identify: &str, messages: &str) -> String {
    format!(
        "source: lists\nowner: {{team: sales, escalate: sales-desk}}\nverify: {{scheme: header_token, signature: {{headers: [x-token]}}}}\n\
         identify: {identify}\nretry_span: 1h\nsecrets: [{{id: t, ref: \"env:TOKEN\"}}]\nmessages:\n{messages}"
    )
}

fn world(identify: &str, messages: &str) -> World {
    World::of(&[&of(identify, messages)], 100_000, 1 << 20)
}

async fn send(world: &World, body: &str) -> StatusCode {
    let request = Request::post("/hooks/lists").header("x-token", "token-of-the-sender");
    world.ask(request.body(Body::from(body.to_owned())).unwrap()).await.status
}

/// Returns the id, entity and data of each delivered message.
fn describe_deliveries(world: &World) -> Vec<String> {
    let all = world.deliveries();
    all.iter().map(|m| format!("{} {} {}", m.id, m.subject, m.body.data().unwrap().to_json())).collect()
}

const BOOKS: &str = r#"{each: "json:/eventNotifications/*/dataChangeEvent/entities", type: "json:/name",
  id: ["outer:/eventNotifications/realmId", "json:/id", "json:/lastUpdated"]}"#;
const CUSTOMER: &str = r#"
  Customer:
    send:
      - event: order.changed
        to: {process: order, key: "outer.eventNotifications.realmId + '-' + body.id"}
        map: {how: "body.operation"}
"#;
const CHANGES: &str = r#"{"eventNotifications":[
  {"realmId":"11","dataChangeEvent":{"entities":[
    {"name":"Customer","id":"1","operation":"Create","lastUpdated":"t1"},
    {"name":"Invoice","id":"7","operation":"Create","lastUpdated":"t1"},
    {"name":"Customer","id":"2","operation":"Update","lastUpdated":"t2"}]}},
  {"realmId":"22"},
  {"realmId":"33","dataChangeEvent":{"entities":[{"name":"Customer","id":"1","operation":"Merge","lastUpdated":"t3"}]}}]}"#;

/// The format of `QuickBooks`: each company encloses the list of its changes.
#[tokio::test]
async fn every_element_of_nested_lists_is_a_message_that_sees_its_enclosing_data() {
    let world = world(BOOKS, CUSTOMER);
    let expected = [
        r#"11|1|t1 order/11-1 {"how":"Create"}"#,
        r#"11|2|t2 order/11-2 {"how":"Update"}"#,
        r#"33|1|t3 order/33-1 {"how":"Merge"}"#,
    ];
    for _ in 0..2 {
        assert_eq!(send(&world, CHANGES).await, StatusCode::OK);
        assert_eq!(describe_deliveries(&world), expected, "a repetition doubles nothing");
    }
    let kept = world.list_kept();
    let (invoice, nothing) = (&kept["schema"][0], &kept["identity"][0]);
    assert_eq!((&*invoice.message_id, &*invoice.kind), ("11|7|t1", "Invoice"));
    assert!(nothing.reason.contains("json:/eventNotifications/*/dataChangeEvent/entities is missing"));
    assert_eq!(&*nothing.evidence.body.0, br#"{"eventNotifications":[{"realmId":"22"}]}"#);

    // The quarantined data is enough to replay the message once its type is defined.
    let mended = self::world(BOOKS, &format!("{CUSTOMER}{}", CUSTOMER.replace("Customer", "Invoice")));
    let kept = ReplayInput {
        region: None,
        source: &"lists".into(),
        id: &invoice.message_id,
        event_type: &invoice.kind,
        headers: &Value::Null,
        evidence: &invoice.evidence,
    };
    mended.ingress.replay(&kept).await.unwrap();
    assert_eq!(describe_deliveries(&mended), [r#"11|7|t1 order/11-7 {"how":"Create"}"#]);
}

/// As `WhatsApp` sends it, three lists deep.
#[tokio::test]
async fn lists_may_be_nested_to_any_depth() {
    let identify = r#"{each: "json:/entry/*/changes/*/value/messages", id: "json:/id", type: "outer:/entry/changes/field"}"#;
    let messages = "  messages: {send: [{event: order.said, to: {process: order, key: \"outer.entry.changes.value.metadata.phone\"}, map: {text: \"body.text.body\"}}]}";
    let world = world(identify, messages);
    let body = r#"{"object":"whatsapp","entry":[{"id":"1","changes":[{"field":"messages","value":{"metadata":{"phone":"49"},
        "messages":[{"id":"w1","text":{"body":"a"}},{"id":"w2","text":{"body":"b"}}]}}]},{"id":"2","changes":[{"field":"messages","value":{"metadata":{"phone":"33"},"messages":[{"id":"w3","text":{"body":"c"}}]}}]}]}"#;
    assert_eq!(send(&world, body).await, StatusCode::OK);
    assert_eq!(
        describe_deliveries(&world),
        [r#"w1 order/49 {"text":"a"}"#, r#"w2 order/49 {"text":"b"}"#, r#"w3 order/33 {"text":"c"}"#]
    );
    assert!(world.list_kept().is_empty());
}

/// The format of Xero, which sends an empty list to check that the endpoint is alive.
#[tokio::test]
async fn an_empty_list_is_acknowledged_and_delivers_nothing() {
    let identify = r#"{each: "json:/events/*", id: ["json:/resourceId", "json:/eventDateUtc"], type: "json:/eventCategory"}"#;
    let messages =
        "  INVOICE: {send: [{event: order.x, to: {process: order, key: \"body.resourceId\"}, map: {}}]}";
    let world = world(identify, messages);
    assert_eq!(send(&world, r#"{"events":[],"entropy":"S0m3"}"#).await, StatusCode::OK);
    assert!(world.deliveries().is_empty() && world.list_kept().is_empty());
    let body = r#"{"events":[{"resourceId":"i1","eventDateUtc":"t","eventCategory":"INVOICE"},{"resourceId":"i2","eventDateUtc":"t","eventCategory":"INVOICE"}],"entropy":"x"}"#;
    assert_eq!(send(&world, body).await, StatusCode::OK);
    assert_eq!(describe_deliveries(&world), ["i1|t order/i1 {}", "i2|t order/i2 {}"]);
}

const SHIPPED: &str = r#"
  shipped:
    send:
      - {event: order.shipped, to: {process: order, key: "body.order"}, map: {parcels: "size(body.parcels)"}}
      - each: body.parcels
        as: parcel
        send:
          - each: parcel.lines
            as: line
            where: "line.qty != 0"
            send:
              - event: order.line_shipped
                to: {process: order, key: "body.order + '-' + line.sku"}
                map: {qty: "round(line.qty, 0)", tracking: "parcel.tracking"}
"#;
const BY_ID: &str = r#"{id: "json:/id", type: "json:/type"}"#;

#[tokio::test]
async fn one_message_becomes_one_for_each_item_and_a_bad_item_stops_no_other() {
    let world = world(BY_ID, SHIPPED);
    let body = r#"{"id":"m1","type":"shipped","order":"A","parcels":[
        {"tracking":"t1","lines":[{"sku":"x","qty":1},{"sku":"y","qty":0},{"sku":"z","qty":"many"}]},
        {"tracking":"t2"},{"tracking":"t3","lines":[{"sku":"w","qty":2}]}]}"#;
    let expected = [
        r#"m1 order/A {"parcels":3}"#,
        r#"m1#1.0.0 order/A-x {"qty":1,"tracking":"t1"}"#,
        r#"m1#1.2.0 order/A-w {"qty":2,"tracking":"t3"}"#,
    ];
    for _ in 0..2 {
        assert_eq!(send(&world, body).await, StatusCode::OK);
        assert_eq!(describe_deliveries(&world), expected);
    }
    assert!(
        world.deliveries().iter().all(|m| m.remember_ms.is_none()),
        "it will be tried again, at any time"
    );
    let aside = &world.list_kept()["mapping"][0];
    assert!(aside.reason.starts_with("2 items of `shipped` cannot be mapped: "), "{}", aside.reason);
    assert!(
        aside.reason.contains("parcel[0].line[2]: ") && aside.reason.contains("parcel[1]: "),
        "{}",
        aside.reason
    );

    // With the mapping fixed, only the items that failed are delivered.
    let mended = SHIPPED
        .replace("each: parcel.lines", "each: default(parcel.lines, [])")
        .replace("round(line.qty, 0)", "string(line.qty)");
    let mended = self::world(BY_ID, &mended);
    mended.entities.delivered.lock().unwrap().extend(world.deliveries());
    let kept = ReplayInput {
        region: None,
        source: &"lists".into(),
        id: &aside.message_id,
        event_type: &aside.kind,
        headers: &Value::Null,
        evidence: &aside.evidence,
    };
    mended.ingress.replay(&kept).await.unwrap();
    assert_eq!(describe_deliveries(&mended)[3..], [r#"m1#1.0.2 order/A-z {"qty":"many","tracking":"t1"}"#]);
}

#[tokio::test]
async fn an_item_with_its_own_id_is_deduplicated_across_messages() {
    let messages = r#"
  changed:
    send:
      - {each: body.items, as: item, id: "item.id + '@' + item.at", send: [{event: order.x, to: {process: order, key: item.id}, map: {}}]}
"#;
    let world = world(BY_ID, messages);
    for body in [
        r#"{"id":"m1","type":"changed","items":[{"id":"a","at":"1"},{"id":"b","at":"1"}]}"#,
        r#"{"id":"m2","type":"changed","items":[{"id":"b","at":"1"},{"id":"a","at":"2"},{"id":"","at":"\n"}]}"#,
    ] {
        assert_eq!(send(&world, body).await, StatusCode::OK);
    }
    assert_eq!(
        describe_deliveries(&world),
        ["changed:a@1#0 order/a {}", "changed:b@1#0 order/b {}", "changed:a@2#0 order/a {}"]
    );
    assert!(
        world.list_kept()["mapping"][0].reason.contains("item[2]: `item.id + '@' + item.at` gives no id")
    );
}

/// The list has more items than an entity accepts at a time, and all must still be delivered.
#[tokio::test]
async fn a_long_list_is_delivered_in_parts() {
    let messages = r#"
  changed: {send: [{each: body.items, as: item, send: [{event: order.x, to: {process: order, key: "'one'"}, map: {n: item}}]}]}
"#;
    let world = world(BY_ID, messages);
    let items: Vec<String> = (0..1000).map(|n| n.to_string()).collect();
    let body = format!(r#"{{"id":"m1","type":"changed","items":[{}]}}"#, items.join(","));
    assert_eq!(send(&world, &body).await, StatusCode::OK);
    let order: Vec<_> =
        world.deliveries().iter().map(|m| m.body.data().unwrap().get("n").unwrap().as_int()).collect();
    assert_eq!(order, (0..1000).map(Some).collect::<Vec<_>>());
}

fn problems(text: &str) -> String {
    let reader = Reader::default();
    let node = reader.read("s.yaml", text).unwrap();
    source::parse(&Item::root(&node, &reader), &Presets::builtin());
    reader.problems().to_string()
}

#[test]
fn a_source_that_reads_one_item_of_many_is_warned_of() {
    let sends = |key: &str, more: &str| {
        let send = format!(
            "{{event: order.x, to: {{process: order, key: \"{key}\"}}, map: {{id: \"body.id\"}}{more}}}"
        );
        problems(&of(BY_ID, &format!("  changed: {{send: [{send}]}}")))
    };
    let told = sends("body.items[0].id", "");
    assert!(
        told.contains("the key comes from the first item of `body.items`: the others would be lost"),
        "{told}"
    );
    assert!(told.contains("each: body.items, as: item"), "{told}");
    assert_eq!(sends("body.items[0].id", ", when: \"size(body.items) == 1\""), "");
    assert_eq!(sends("body.id", ""), "");
    let mapped = of(
        BY_ID,
        "  changed: {send: [{event: order.x, to: {process: order, key: \"body.id\"}, map: {sku: \"body.items[0].sku\"}}]}",
    );
    assert!(problems(&mapped).contains("warning"), "{}", problems(&mapped));

    for (identify, told) in [
        (r#"{id: "json:/items/0/id"}"#, "reads only one item of a list (`0`)"),
        (r#"{id: "json:/items/*/id"}"#, "reads only one item of a list (`*`)"),
        (r#"{id: "outer:/id"}"#, "`identify.each` is missing"),
    ] {
        let messages =
            "  message: {send: [{event: order.x, to: {process: order, key: \"body.id\"}, map: {}}]}";
        assert!(problems(&of(identify, messages)).contains(told), "{}", problems(&of(identify, messages)));
    }
}

#[test]
fn a_sender_that_expects_xml_needs_a_format_that_is_not_json() {
    let messages = "  message: {send: [{event: order.x, to: {process: order, key: \"body.id\"}, map: {}}]}";
    for (more, format, told) in [
        ("ack: {status: 200, body: \"<Response/>\"}", "form", "a sender that expects XML sends no JSON"),
        ("ack: {status: 200, body: \"<Response/>\"}", "soap", "a sender that expects XML sends no JSON"),
    ] {
        let text = format!("{more}\n{}", of(BY_ID, messages));
        assert!(
            problems(&text).contains(told) && problems(&text).contains("fix: write"),
            "{}",
            problems(&text)
        );
        assert_eq!(problems(&format!("format: {format}\n{text}")), "");
    }
}
