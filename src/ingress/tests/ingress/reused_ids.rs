//! A known id with other content is never a quiet duplicate, and a redelivery always is.

use axum::http::StatusCode;
use serde_json::json;

use super::world::{NextAnswer, SHOP, World};

fn write_paid(amount: &str, more: &str) -> Vec<u8> {
    format!(r#"{{"type":"paid","order":"A","at":"2026-11-20T09:00:00Z","amount":{amount}{more}}}"#).into()
}

fn list_amounts(world: &World) -> Vec<String> {
    world.deliveries().iter().map(|one| one.body.data().unwrap().get("amount").unwrap().to_json()).collect()
}

#[tokio::test]
async fn other_content_waits_in_quarantine_and_a_retry_applies_it_once() {
    let world = World::new();
    for amount in ["1000", "2000", "2000", "3000"] {
        assert_eq!(world.hook("m1", &write_paid(amount, "")).await.status, StatusCode::OK);
    }
    let kept = &world.list_kept()["reused_id"];
    assert_eq!((list_amounts(&world), kept.len()), (vec!["1000".to_owned()], 2));
    let reason = &kept[0].reason;
    assert!(reason.contains("record 1 of order/A has the same id and another `amount`"), "{reason}");
    for one in kept.iter().chain(kept) {
        world.retry(one).await.unwrap();
    }
    assert_eq!(list_amounts(&world), ["1000", "2000", "3000"]);
}

#[tokio::test]
async fn a_redelivery_with_another_envelope_or_notation_is_a_duplicate() {
    let world = World::new();
    for (amount, more) in [
        ("10", r#","attempt":1,"who":"2026-11-23T09:59:00Z""#),
        ("10.00", r#","attempt":2,"who":"2026-11-23T10:00:00Z""#),
    ] {
        world.hook("m1", &write_paid(amount, more)).await;
    }
    assert_eq!((world.deliveries().len(), world.list_kept().len()), (1, 0));
    world.hook("m1", &write_paid("10", r#","who":"2026-12-24T10:00:00Z""#)).await;
    assert_eq!(world.list_kept()["reused_id"].len(), 1, "a time that is not that of the delivery is content");
}

#[tokio::test]
async fn the_same_bytes_are_a_duplicate_also_under_another_mapping() {
    let before = World::new();
    before.hook("m1", &write_paid("10", "")).await;
    let after = World::of(&[&SHOP.replace("dec(body.amount)", "dec(body.amount) * 100")], 10_000, 1 << 20);
    after.entities.delivered.lock().unwrap().extend(before.deliveries());
    after.hook("m1", &write_paid("10", "")).await;
    assert_eq!((after.deliveries().len(), after.list_kept().len()), (1, 0));
}

#[tokio::test]
async fn a_retry_that_the_entity_ignores_fails() {
    let world = World::new();
    world.hook("m1", &write_paid("1", "")).await;
    world.hook("m1", &write_paid("2", "")).await;
    world.says(NextAnswer::Ignored);
    let error = world.retry(&world.list_kept()["reused_id"][0]).await.unwrap_err().to_string();
    assert!(error.starts_with("order/A ignores a second `order.paid`"), "{error}");
}

#[tokio::test]
async fn two_messages_with_one_id_that_are_not_understood_are_both_kept() {
    let broken = World::of(&[&SHOP.replace("dec(body.amount)", "body.total")], 10_000, 1 << 20);
    for amount in ["1", "2", "2", "1"] {
        broken.hook("m1", &write_paid(amount, "")).await;
    }
    let [first, second] = &broken.list_kept()["mapping"][..] else { panic!("{:?}", broken.list_kept()) };
    let in_order = World::new();
    in_order.retry(first).await.unwrap();
    in_order.retry(second).await.unwrap();
    assert_eq!(list_amounts(&in_order), ["1", "2"]);
    let reversed = World::new();
    reversed.retry(second).await.unwrap();
    let error = reversed.retry(first).await.unwrap_err().to_string();
    assert!(error.contains("another `amount`"), "{error}");
}

#[tokio::test]
async fn a_row_of_a_later_file_with_a_known_id_is_named_in_the_report() {
    let source = SHOP.replace("messages:", "batch: {message: paid, id: body.id}\nmessages:");
    let world = World::of(&[&source], 10_000, 1 << 20);
    let import = async |file: &str, rows: &str| {
        let text = format!("id,order,at,amount,note\n{rows}");
        world.api(&format!("/v1/batches/shop?format=csv&file={file}"), &[], &text).await.json()
    };
    import("one", "L1,A,x,1000.00,a\nL2,B,x,5,a\n").await;
    let report = import("two", "L2,B,x,5.0,b\nL1,A,x,2000.00,a\n").await;
    let found = [&report["duplicate"], &report["quarantined"], &report["lines"][0]["line"]];
    assert_eq!(found, [&json!(1), &json!(1), &json!(3)], "{report}");
}

#[tokio::test]
async fn now_in_an_id_is_the_same_for_all_rows_of_an_import() {
    let source = SHOP.replace("messages:", "batch: {message: paid, id: body.id + string(now)}\nmessages:");
    let world = World::of(&[&source], 10_000, 1 << 20);
    let text = "id,order,at,amount,note\nL1,A,x,5,a\nL1,A,x,5,a\n";
    let report = world.api("/v1/batches/shop?format=csv&file=one", &[], text).await.json();
    assert_eq!([&report["duplicate"], &report["quarantined"]], [&json!(1), &json!(0)], "{report}");
}
