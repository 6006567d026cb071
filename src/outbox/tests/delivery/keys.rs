//! A refused key is told from a missing right, whatever the status, and its calls wait.

use std::time::Duration;

use syncline_model::envelope::OutcomeClass;
use syncline_outbox::KeyState;
use tokio::time::sleep;

use super::world::{WireResult, World, answer, answer_with, ms};

/// A connector as a newcomer writes it, with few attempts and without `breaker`.
const DESK: &str = r#"
connector: desk
owner: {team: desk}
base_url: http://127.0.0.1:7700
auth: {scheme: none}
retry: {attempts_max: 3}
operations:
  put: {method: PUT, path: "/tickets/{input.id}", idempotency: natural}
  close:
    method: PUT
    path: "/closed/{input.id}"
    idempotency: natural
    outcomes:
      - {when: "status == 403 && body.code == 'LOCKED'", is: failed}
      - {when: "status in [400, 403] || has(body.errors)", is: failed}
"#;

async fn start(every_answer: WireResult) -> World {
    let world = World::running(&[DESK]).await;
    world.vendor.behave(move |_| (ms(10), every_answer.clone()));
    world
}

fn is_refused(world: &World) -> bool {
    matches!(world.delivery().read_key_state("desk").0, KeyState::Refused { .. })
}

async fn emit(world: &World, operation: &str, keys: std::ops::Range<u32>) {
    for key in keys {
        world.emit(&format!("T-{key}"), &[("desk", operation)]).await;
    }
}

#[tokio::test(start_paused = true)]
async fn every_form_of_refusal_is_noticed_and_loses_no_call() {
    let odoo = r#"{"jsonrpc":"2.0","id":1,"error":{"data":{"name":"odoo.exceptions.AccessDenied"}}}"#;
    for (operation, count, refusal) in [
        ("put", 1, answer(401, "")),
        ("put", 1, answer(403, "")),
        ("put", 40, answer(403, "")),
        ("put", 1, answer(400, r#"{"message":"API key not valid"}"#)),
        ("put", 1, answer(200, r#"{"ok":false,"error":"invalid_auth"}"#)),
        ("put", 1, answer(200, odoo)),
        ("put", 1, answer_with(302, &[("location", "/user/login?next=1")], "")),
        ("close", 1, answer(200, r#"{"errors":[{"extensions":{"code":"UNAUTHENTICATED"}}]}"#)),
        ("close", 2, answer(200, r#"{"data":null,"errors":[{"extensions":{"code":"FORBIDDEN"}}]}"#)),
        ("close", 2, answer(403, "{}")),
    ] {
        let world = start(refusal.clone()).await;
        emit(&world, operation, 0..count).await;
        sleep(Duration::from_secs(20)).await;
        assert!(is_refused(&world), "{refusal:?}");
        let before = world.vendor.calls().len();
        sleep(Duration::from_hours(1)).await;
        assert!(is_refused(&world) && world.outcomes_now() == 0, "{refusal:?}");
        assert!(world.vendor.calls().len() - before < 800, "the default breaker spares the system");

        world.vendor.behave(|_| (ms(10), answer(200, "{}")));
        sleep(Duration::from_secs(15)).await;
        assert_eq!(world.outcomes_now(), count as usize, "{refusal:?}");
        assert!(world.outcomes(0).await.iter().all(|(_, outcome)| outcome.class == OutcomeClass::Ok));
        assert_eq!(world.delivery().read_key_state("desk").0, KeyState::Accepted);
    }
}

#[tokio::test(start_paused = true)]
async fn a_key_that_is_revoked_amid_traffic_fails_no_call() {
    let world = World::running(&[DESK]).await;
    world
        .vendor
        .behave(|call| (ms(10), answer(if (300..60_000).contains(&call.at) { 403 } else { 200 }, "{}")));
    for key in 0..200 {
        emit(&world, ["put", "close"][key as usize % 2], key..key + 1).await;
        sleep(ms(3)).await;
    }
    assert!(world.outcomes(200).await.iter().all(|(_, outcome)| outcome.class == OutcomeClass::Ok));
}

#[tokio::test(start_paused = true)]
async fn an_operation_that_lacks_a_right_fails_beside_others_that_work() {
    for has_worked_before in [false, true] {
        let world = World::running(&[DESK]).await;
        emit(&world, if has_worked_before { "close" } else { "put" }, 100..101).await;
        world.outcome().await;
        world.vendor.behave(|call| (ms(10), answer(if call.operation == "close" { 403 } else { 200 }, "{}")));
        emit(&world, "close", 0..20).await;
        sleep(Duration::from_secs(2)).await;
        emit(&world, "put", 20..21).await;
        sleep(Duration::from_secs(10)).await;
        assert_eq!(world.outcomes_now(), 22);
        emit(&world, "close", 21..25).await;
        sleep(Duration::from_secs(30)).await;
        let failed =
            world.outcomes(26).await.iter().filter(|(_, one)| one.class == OutcomeClass::Failed).count();
        assert!(failed == 24 && !is_refused(&world), "{failed}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_refusal_that_the_connector_provides_for_stays_the_calls_own() {
    for (count, refusal) in [
        (1, answer(403, "{}")),
        (5, answer(403, r#"{"code":"LOCKED"}"#)),
        (5, answer(400, r#"{"message":"invalid authorization code"}"#)),
        (5, answer(200, r#"{"errors":[{"code":"FORBIDDEN"}],"data":{"close":{"id":1}}}"#)),
        (5, answer_with(301, &[("location", "/v2/authors")], "")),
    ] {
        let world = start(refusal.clone()).await;
        emit(&world, "close", 0..count).await;
        sleep(Duration::from_secs(20)).await;
        assert!(world.outcomes_now() == count as usize && !is_refused(&world), "{refusal:?}");
        assert_eq!(world.outcome().await.class, OutcomeClass::Failed);
    }
}

#[tokio::test(start_paused = true)]
async fn a_sign_in_page_is_a_refusal_and_an_outage_is_none() {
    let login = r#"<html><form><input type="password"></form></html>"#;
    for (status, body, expected) in
        [(200, login, true), (200, "<html>Back soon</html>", false), (503, "", false)]
    {
        let world = start(answer(status, body)).await;
        emit(&world, "put", 0..1).await;
        sleep(Duration::from_secs(20)).await;
        assert_eq!(is_refused(&world), expected, "{body}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_token_endpoint_that_refuses_is_a_refused_key() {
    let auth = "sandbox: true\nauth: {scheme: oauth2_client_credentials, token_url: /token, client_id: a, \
        client_secret: {ref: 'env:SECRET', default: secret}}";
    for (status, expected) in [(400, true), (429, false), (503, false)] {
        let world = World::running(&[&DESK.replace("auth: {scheme: none}", auth)]).await;
        world.vendor.behave(move |_| (ms(10), answer(status, r#"{"error":"invalid_grant"}"#)));
        emit(&world, "put", 0..1).await;
        sleep(Duration::from_secs(20)).await;
        assert_eq!((is_refused(&world), world.outcomes_now() == 0), (expected, expected), "{status}");
        assert_eq!(world.delivery().read_key_state("desk").1, ["env:SECRET"]);
    }
}
