//! Message versions and drift: upcasting, counting and holding messages, and the entities that they were
//! meant for.

use syncline_ingress::drift::DriftKind;
use syncline_model::envelope::Body;
use syncline_model::value::Value;

use super::world::World;

const V1: &str = r#"{"type": "object", "required": ["id", "total"], "additionalProperties": false,
    "properties": {"type": {"type": "string"}, "v": {"const": 1}, "id": {"type": "string"}, "total": {"type": "string"},
        "note": {"type": "string"}}}"#;
const V2: &str = r#"{"type": "object", "required": ["v", "id", "price"],
    "properties": {"type": {"type": "string"}, "v": {"const": 2}, "id": {"type": "string"},
        "price": {"type": "object", "required": ["amount", "currency"],
            "properties": {"amount": {"type": "number"}, "currency": {"enum": ["EUR", "USD"]}}},
        "lines": {"type": "array", "items": {"type": "object", "properties": {"sku": {"type": "string"}}}}}}"#;

/// Returns a source whose messages have two versions. `more` is inserted into the message's definition.
fn source(more: &str) -> String {
    format!(
        r#"
source: shop
owner: {{team: commerce, escalate: commerce-desk}}
preset: standard-webhooks
secrets: [{{id: current, ref: "env:CURRENT"}}]
messages:
  sold:
    version: "default(body.v, 1)"
    schemas: {{"1": sold.1.json, "2": sold.2.json}}
    {more}
    send:
      - event: order.sold
        to: {{process: order, key: "body.id"}}
        map: {{amount: "dec(body.price.amount)", currency: "body.price.currency", note?: "body.note"}}
"#
    )
}

const LIFT: &str = r#"upcast:
      "1":
        set: {v: "2", price: {amount: "dec(body.total)", currency: "'EUR'"}}
        remove: [total]"#;

fn world(more: &str) -> World {
    let schemas = [("sold.1.json", V1), ("sold.2.json", V2)];
    World::with_schemas(&[&source(more)], &schemas, 10_000, 1 << 20)
}

/// Returns all observed drift as kind, path, count and number held.
fn list_drift(world: &World) -> Vec<(DriftKind, String, u64, u64)> {
    world
        .ingress
        .drift()
        .into_iter()
        .map(|((_, _, kind, path), seen)| (kind, path, seen.count, seen.held))
        .collect()
}

fn data(world: &World) -> Vec<Value> {
    let all = world.deliveries();
    let data = all.iter().filter_map(|envelope| match &envelope.body {
        Body::Event(event) => Some(event.data.clone()),
        _ => None,
    });
    data.collect()
}

fn value(json: &str) -> Value {
    Value::from_json(json.as_bytes(), 1000).expect("it is JSON")
}

#[tokio::test]
async fn an_old_version_is_upcast_before_it_is_mapped() {
    let world = world(LIFT);
    world.hook("m1", br#"{"type":"sold","id":"A","total":"10.10","note":"old"}"#).await;
    world.hook("m2", br#"{"type":"sold","v":2,"id":"B","price":{"amount":7,"currency":"USD"}}"#).await;
    assert!(world.list_kept().is_empty(), "{:?}", world.list_kept());
    let expected = [
        value(r#"{"amount":10.10,"currency":"EUR","note":"old"}"#),
        value(r#"{"amount":7,"currency":"USD"}"#),
    ];
    assert_eq!(data(&world), expected);
}

#[tokio::test]
async fn a_message_that_cannot_be_upcast_is_quarantined_with_the_reason() {
    for (upcast, told) in [
        (LIFT, "upcast from version 1 to 2: `price`: amount = `dec(body.total)`"),
        (LIFT, "; change the source's mapping, or ask the sender for a corrected message"),
        (
            r#"upcast: {"1": {set: {v: "body.product"}}}"#,
            "there is no `body.product`; if it may be absent, write `default(body.product, …)`",
        ),
        (
            r#"upcast: {"1": {map: {v: "2", id: "body.id"}}}"#,
            "upcast from version 1 to 2: the result does not match its schema: the body: \"price\" is a required property",
        ),
    ] {
        let world = world(upcast);
        world.hook("m1", br#"{"type":"sold","id":"A","total":"ten"}"#).await;
        let kept = world.list_kept();
        assert!(kept["mapping"][0].reason.contains(told), "{}", kept["mapping"][0].reason);
        assert_eq!(&*kept["mapping"][0].meant_for, "order/A");
    }
}

#[tokio::test]
async fn an_unknown_version_is_quarantined() {
    let world = world(LIFT);
    world.hook("m1", br#"{"type":"sold","v":3,"id":"A"}"#).await;
    assert_eq!(world.list_kept()["schema"][0].reason, "`sold` has no schema version 3; known: 1, 2");
    assert_eq!(&*world.list_kept()["schema"][0].meant_for, "order/A");
    assert!(list_drift(&world).is_empty());
}

#[tokio::test]
async fn a_new_field_is_counted_and_accepted_if_the_content_model_is_open() {
    let world = world(LIFT);
    world
        .hook("m0", br#"{"type":"sold","v":2,"id":"B","price":{"amount":7,"currency":"USD"},"always":1}"#)
        .await;
    let body = br#"{"type":"sold","v":2,"id":"B","price":{"amount":7,"currency":"USD","tier":1},"always":1,"x/y":1,"lines":[{"sku":"S"},{"sku":"T","n":1},{"n":2}]}"#;
    world.hook("m1", body).await;
    world.hook("m2", body).await;
    assert_eq!(world.deliveries().len(), 3);
    let new = |path: &str| (DriftKind::NewField, path.to_owned(), 2, 0);
    assert_eq!(list_drift(&world), [new("/lines/*/n"), new("/price/tier"), new("/x~1y")]);
}

#[tokio::test]
async fn drift_is_held_or_accepted_as_the_policy_says() {
    let good = r#"{"type":"sold","v":2,"id":"B","price":{"amount":7,"currency":"USD"}}"#;
    for (policy, body, kind, path, is_held) in [
        ("", good.replace("\"amount\":7", "\"amount\":\"7\""), DriftKind::TypeChange, "/price/amount", true),
        (
            "type_change: accept",
            good.replace("\"amount\":7", "\"amount\":\"7\""),
            DriftKind::TypeChange,
            "/price/amount",
            false,
        ),
        ("", good.replace("USD", "CHF"), DriftKind::NewValue, "/price/currency", true),
        ("new_enum_value: accept", good.replace("USD", "CHF"), DriftKind::NewValue, "/price/currency", false),
        ("new_field: hold", good.replace("\"id\"", "\"new\":1,\"id\""), DriftKind::NewField, "/new", true),
        // A closed content model holds unknown fields unless the policy says otherwise.
        ("", r#"{"type":"sold","id":"B","total":"7","new":1}"#.to_owned(), DriftKind::NewField, "/new", true),
        (
            "new_field: accept",
            r#"{"type":"sold","id":"B","total":"7","new":1}"#.to_owned(),
            DriftKind::NewField,
            "/new",
            false,
        ),
    ] {
        let world = world(&format!("drift: {{{policy}}}\n    {LIFT}"));
        world.hook("m0", good.as_bytes()).await;
        world.hook("m1", body.as_bytes()).await;
        assert_eq!(list_drift(&world), [(kind, path.to_owned(), 1, u64::from(is_held))], "{policy}: {body}");
        assert_eq!(
            (world.list_kept().len(), world.deliveries().len()),
            if is_held { (1, 1) } else { (0, 2) },
            "{policy}: {body}"
        );
        if is_held {
            let aside = &world.list_kept()["schema"][0];
            assert_eq!(aside.drift.path("0.path").and_then(Value::as_text), Some(path), "{:?}", aside.drift);
            assert_eq!(aside.drift.path("0.kind").and_then(Value::as_text), Some(kind.word()));
            assert_eq!(&*aside.meant_for, "order/B");
        }
    }
}

#[tokio::test]
async fn drift_that_the_policy_accepts_can_still_fail_other_checks() {
    let world = world(
        "drift: {missing_field: accept, type_change: accept, new_enum_value: accept, new_field: accept}",
    );
    let body = br#"{"type":"sold","v":2,"id":"B","price":{"amount":[],"currency":"USD"}}"#;
    world.hook("m1", body).await;
    // The message passes the schema but fails in the mapping, so it is still quarantined.
    assert_eq!(world.list_kept().keys().collect::<Vec<_>>(), [&"mapping"]);
}

#[tokio::test]
async fn a_message_that_cannot_be_mapped_is_quarantined_with_a_fix() {
    let world = world("drift: {missing_field: accept}");
    world.hook("m1", br#"{"type":"sold","v":2,"id":"B","price":{"amount":7}}"#).await;
    let kept = world.list_kept();
    let reason = &kept["mapping"][0].reason;
    let told =
        "there is no `body.price.currency`; if it may be absent, write `default(body.price.currency, …)`";
    assert!(reason.contains(told), "{reason}");
}

#[tokio::test]
async fn a_field_that_may_have_been_renamed_is_reported_as_such() {
    let world = world("");
    world.hook("m1", br#"{"type":"sold","v":2,"id":"B","price":{"amount":7,"curr":"USD"}}"#).await;
    let kept = world.list_kept();
    let reason = &kept["schema"][0].reason;
    assert!(reason.contains("/price/currency is missing; was it renamed to /price/curr?"), "{reason}");
    let places: Vec<_> = list_drift(&world).into_iter().map(|(kind, path, ..)| (kind, path)).collect();
    assert_eq!(
        places,
        [
            (DriftKind::NewField, "/price/curr".to_owned()),
            (DriftKind::MissingField, "/price/currency".to_owned())
        ]
    );
}
