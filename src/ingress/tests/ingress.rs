//! HTTP ingress: which requests are acknowledged, refused or quarantined.

mod api;
mod drift;
mod formats;
mod handshakes;
mod intake;
mod lists;
mod named_handshakes;
mod notation;
mod overload;
mod reused_ids;
mod senders;
mod statements;
mod watched;
mod world;

use std::time::Duration;

use axum::body::Body;
use axum::http::{Request, StatusCode};
use proptest::prelude::*;
use syncline_base::deliver::{DeliverError, InFlightLimit};
use syncline_model::envelope::Body as MessageBody;
use world::{GONE, NOW, NextAnswer, OLD, SECRET, SHOP, World, sign_request};

const PAID: &[u8] = br#"{"type":"paid","order":"A-1","amount":10.10,"at":"2026-11-23T09:59:00Z"}"#;

#[tokio::test]
async fn a_signed_webhook_becomes_a_message_and_is_acknowledged() {
    let world = World::new();
    let answer = world.hook("m1", PAID).await;
    assert_eq!((answer.status, answer.body.len()), (StatusCode::OK, 0));
    let [message] = &world.deliveries()[..] else { panic!("not one message") };
    assert_eq!(
        (&*message.id, &*message.source, message.subject.to_string()),
        ("m1", "shop", "order/A-1".into())
    );
    let MessageBody::Event(event) = &message.body else { panic!("{message:?}") };
    assert_eq!((&*event.name, event.data.to_json()), ("order.paid", r#"{"amount":10.10}"#.into()));
    assert_eq!((&*message.correlation_id, message.at.0), ("A-1", NOW));
    assert_eq!(message.time.unwrap().to_string(), "2026-11-23T09:59:00.000Z");
    assert_eq!(message.remember_ms, Some(7 * 24 * 3_600_000));
    let evidence = message.evidence.as_ref().unwrap();
    assert_eq!((&*evidence.body.0, evidence.key_id.as_deref()), (PAID, Some("current")));
}

#[tokio::test]
async fn a_message_is_not_acknowledged_unless_its_entity_took_it() {
    let wait = Duration::from_millis(1500);
    let busy = DeliverError::Busy { limit: InFlightLimit::Entity, retry_after: wait };
    let full = DeliverError::Busy { limit: InFlightLimit::Node, retry_after: wait };
    // Two seconds, plus up to four of jitter when the whole node is full, so that senders do not all retry at
    // once.
    for (says, status, back_in) in [(busy, 429, 2..=2), (full, 503, 2..=6)] {
        let world = World::new();
        world.says(NextAnswer::No(says));
        for body in [PAID, b"{not json"] {
            let answer = world.hook("m1", body).await;
            assert_eq!(answer.status.as_u16(), status);
            let seconds: u64 = answer.headers["retry-after"].to_str().unwrap().parse().unwrap();
            assert!(answer.problem() == "busy" && back_in.contains(&seconds), "{seconds}");
        }
        assert!(world.deliveries().is_empty() && world.list_kept().is_empty());
    }
}

#[tokio::test]
async fn a_message_that_its_entity_will_never_take_is_quarantined_and_acknowledged() {
    let world = World::new();
    world.says(NextAnswer::No(DeliverError::Unstorable("it is too large".into())));
    assert_eq!(world.hook("m1", PAID).await.status, StatusCode::OK);
    let kept = &world.list_kept()["undeliverable"][0];
    assert_eq!((&*kept.message_id, &*kept.owner, &*kept.kind), ("m1", "commerce", "paid"));
    assert_eq!(
        (&*kept.reason, &*kept.evidence.body.0),
        ("the message cannot be stored: it is too large", PAID)
    );
}

#[tokio::test]
async fn an_id_in_the_form_reserved_for_messages_between_entities_is_refused() {
    let world = World::new();
    assert_eq!(world.hook("entity:order/A-1#1.0", PAID).await.status, StatusCode::OK);
    assert!(world.deliveries().is_empty());
    let reason = &world.list_kept()["undeliverable"][0].reason;
    assert_eq!(reason, "a message's id may not begin with `entity:`: entities send so");
}

#[tokio::test]
async fn a_message_for_an_unserved_region_is_refused_and_not_stored() {
    let world = World::new();
    let why = "region `jp` is not served here; add it to `cluster.regions` on every node, or correct the key";
    world.says(NextAnswer::No(DeliverError::Region(why.into())));
    let answer = world.hook("m1", PAID).await;
    assert_eq!((answer.status.as_u16(), answer.problem()), (422, "region".into()));
    assert!(answer.json()["detail"] == why, "{}", answer.json());
    assert!(world.deliveries().is_empty() && world.list_kept().is_empty(), "in no quarantine either");
}

#[tokio::test]
async fn every_unauthentic_request_gets_the_same_answer() {
    let world = World::new();
    let without = |name: &str| {
        let mut request = sign_request("shop", SECRET, "m1", NOW, PAID);
        request.headers_mut().remove(name);
        request
    };
    let repeated = |name: &'static str| {
        let mut request = sign_request("shop", SECRET, "m1", NOW, PAID);
        let value = request.headers()[name].clone();
        request.headers_mut().append(name, value);
        request
    };
    let changed =
        |body: &'static str| sign_request("shop", SECRET, "m1", NOW, PAID).map(|_| Body::from(body));
    let requests = [
        sign_request("nobody", SECRET, "m1", NOW, PAID),
        sign_request("shop", GONE, "m1", NOW, PAID),
        sign_request("shop", SECRET, "m1", NOW - 301_000, PAID),
        sign_request("shop", SECRET, "m1", NOW + 301_000, PAID),
        without("webhook-id"),
        without("webhook-signature"),
        without("webhook-timestamp"),
        repeated("webhook-id"),
        repeated("webhook-signature"),
        repeated("webhook-timestamp"),
        changed("{}"),
        Request::post("/hooks/shop").body(Body::empty()).unwrap(),
    ];
    let mut answers = Vec::new();
    for request in requests {
        let answer = world.ask(request).await;
        assert_eq!((answer.status, answer.problem()), (StatusCode::UNAUTHORIZED, "unauthenticated".into()));
        answers.push((answer.headers, answer.body));
    }
    assert!(answers.windows(2).all(|two| two[0] == two[1]), "{answers:#?}");
    assert!(world.deliveries().is_empty() && world.list_kept().is_empty());
}

/// A source that is configured later does not keep the others from being served.
#[tokio::test]
async fn an_optional_source_without_a_secret_is_not_served() {
    let closed =
        SHOP.replace("source: shop", "source: closed\noptional: true").replace("env:CURRENT", "env:ABSENT");
    let closed = closed.replace("env:OLD", "env:ABSENT").replace("env:GONE", "env:ABSENT");
    let world = World::of(&[SHOP, &closed], 10_000, 1 << 20);
    assert_eq!(world.ask(sign_request("shop", SECRET, "m1", NOW, PAID)).await.status, StatusCode::OK);
    assert_eq!(
        world.ask(sign_request("closed", SECRET, "m2", NOW, PAID)).await.status,
        StatusCode::UNAUTHORIZED
    );
    let open = SHOP.replace("source: shop", "source: open\noptional: true");
    let world = World::of(&[&open], 10_000, 1 << 20);
    assert_eq!(world.ask(sign_request("open", SECRET, "m1", NOW, PAID)).await.status, StatusCode::OK);
}

#[tokio::test]
async fn several_secrets_are_valid_at_a_time() {
    let world = World::new();
    for (number, secret) in [SECRET, OLD].into_iter().enumerate() {
        let answer = world.ask(sign_request("shop", secret, &format!("m{number}"), NOW, PAID)).await;
        assert_eq!(answer.status, StatusCode::OK);
    }
    let keys: Vec<_> =
        world.deliveries().iter().map(|m| m.evidence.clone().unwrap().key_id.unwrap()).collect();
    assert_eq!(keys.iter().map(|key| &**key).collect::<Vec<_>>(), ["current", "old"]);
}

#[tokio::test]
async fn an_authentic_message_that_is_not_understood_is_quarantined_whole() {
    let deep = format!("{{\"type\":\"paid\",\"order\":{}1{}}}", "[".repeat(200), "]".repeat(200));
    let long = format!(r#"{{"type":"paid","order":"{}","amount":1}}"#, "x".repeat(300));
    for (class, body, told) in [
        ("identity", &b"{not json"[..], "the body is not JSON"),
        ("identity", b"\xff\xfe", "the body is not JSON"),
        ("identity", b"", "the body is not JSON"),
        ("identity", br#"{"type":{},"order":"A"}"#, "neither text nor a number; ask the sender"),
        ("schema", deep.as_bytes(), "\"amount\" is a required property"),
        ("schema", br#"{"type":"lost","order":"A-1"}"#, "no message type `lost`"),
        ("schema", br#"{"type":"paid","order":"A-1","amount":1,"v":2}"#, "no schema version 2; known: 1"),
        ("schema", br#"{"type":"paid","order":"A-1"}"#, "\"amount\" is a required property"),
        ("mapping", br#"{"type":"paid","order":"A-1","amount":"ten"}"#, "amount"),
        ("mapping", br#"{"type":"paid","order":"","amount":1}"#, "the business key is empty"),
        ("mapping", br#"{"type":"paid","order":"a\u0007b","amount":1}"#, "the business key"),
        ("mapping", long.as_bytes(), "at most 200"),
    ] {
        let world = World::new();
        let answer = world.hook("m1", body).await;
        let shown = String::from_utf8_lossy(body).chars().take(60).collect::<String>();
        assert_eq!(answer.status, StatusCode::OK, "{shown}");
        let kept = world.list_kept();
        let [aside] = &kept.get(class).unwrap_or_else(|| panic!("{shown}: {kept:?}"))[..] else {
            panic!("{shown}")
        };
        assert!(aside.reason.contains(told), "{shown}: {}", aside.reason);
        assert_eq!(
            (&*aside.evidence.body.0, &*aside.source, &*aside.owner),
            (body, "shop", "commerce"),
            "{shown}"
        );
        assert!(world.deliveries().is_empty(), "{shown}");
    }
}

#[tokio::test]
async fn credentials_are_not_stored() {
    let world = World::new();
    let mut request = sign_request("shop", SECRET, "m1", NOW, b"{}");
    for (name, value) in [("authorization", "Bearer secret"), ("cookie", "session=1"), ("x-shop", "one")] {
        request.headers_mut().insert(name, value.parse().unwrap());
    }
    assert_eq!(world.ask(request).await.status, StatusCode::OK);
    let kept = world.list_kept().into_values().flatten().next().unwrap().headers.to_json();
    assert!(kept.contains("x-shop") && kept.contains("webhook-id"), "{kept}");
    for secret in ["Bearer", "session", "webhook-signature"] {
        assert!(!kept.contains(secret), "{kept}");
    }
}

#[tokio::test]
async fn one_message_may_become_several_with_ids_of_their_own() {
    let world = World::new();
    for _ in 0..2 {
        assert_eq!(world.hook("m1", br#"{"type":"split","one":"A","two":"B"}"#).await.status, StatusCode::OK);
    }
    let ids: Vec<_> = world.deliveries().iter().map(|m| (m.id.to_string(), m.subject.to_string())).collect();
    assert_eq!(ids, [("m1".into(), "order/A".into()), ("m1#1".into(), "order/B".into())]);
}

const BATCH: &str = r#"
source: batch
owner: {team: sales, escalate: sales-desk}
verify: {scheme: header_token, signature: {headers: [x-token]}}
identify: {each: "json:", id: "json:/id", type: "json:/kind"}
ack: {status: 202, body: "thanks"}
retry_span: 1h
secrets: [{id: t, ref: "env:TOKEN"}]
messages:
  won: {send: [{event: order.won, to: {process: order, key: "body.deal"}, map: {token: "'x-token' in headers"}}]}
"#;

#[tokio::test]
async fn a_bad_element_does_not_affect_the_rest_of_its_batch() {
    let world = World::of(&[BATCH], 10_000, 1 << 20);
    let body = r#"[{"id":1,"kind":"won","deal":"D1"},{"kind":"won"},{"id":3,"kind":"lost"},{"id":4,"kind":"won","deal":"D4"}]"#;
    let request = Request::post("/hooks/batch").header("x-token", "token-of-the-sender");
    let answer = world.ask(request.body(Body::from(body)).unwrap()).await;
    assert_eq!((answer.status, &*answer.body), (StatusCode::ACCEPTED, &b"thanks"[..]));
    let ids: Vec<_> = world.deliveries().iter().map(|m| (m.id.to_string(), m.subject.to_string())).collect();
    assert_eq!(ids, [("1".into(), "order/D1".into()), ("4".into(), "order/D4".into())]);
    let kept = world.list_kept();
    assert_eq!(&*kept["identity"][0].evidence.body.0, br#"{"kind":"won"}"#);
    assert_eq!(&*kept["schema"][0].evidence.body.0, br#"{"id":3,"kind":"lost"}"#);
}

#[tokio::test]
async fn bodies_are_bounded_one_by_one_and_together() {
    let world = World::of(&[SHOP], 1000, 1 << 20);
    let large = vec![b' '; 1001];
    let answer = world.hook("m1", &large).await;
    assert_eq!((answer.status.as_u16(), answer.problem()), (413, "too-large".into()));
    // Without `Content-Length`, the limit is enforced while reading.
    let parts = futures::stream::iter((0..3).map(|_| Ok::<_, std::io::Error>(vec![b' '; 400])));
    let request = Request::post("/hooks/shop").body(Body::from_stream(parts)).unwrap();
    let answer = world.ask(request).await;
    assert_eq!((answer.status.as_u16(), answer.problem()), (413, "too-large".into()));

    // There is room for one request. Another that has only begun uses none of it.
    let world = World::of(&[SHOP], 10_000, 2048);
    let (send, wait) = tokio::sync::oneshot::channel::<()>();
    let slow = futures::stream::once(async move {
        let _ = wait.await;
        Ok::<_, std::io::Error>(Vec::new())
    });
    let router = world.router.clone();
    let first = tokio::spawn(async move {
        use tower::ServiceExt as _;
        router
            .oneshot(Request::post("/hooks/shop").body(Body::from_stream(slow)).unwrap())
            .await
            .unwrap()
            .status()
    });
    tokio::task::yield_now().await;
    assert_eq!(world.hook("m1", PAID).await.status, StatusCode::OK);
    let full = world.hook("m2", &[b' '; 4000]).await;
    assert_eq!((full.status.as_u16(), full.problem()), (503, "busy".into()));
    assert_eq!(full.headers["retry-after"], "1");
    send.send(()).unwrap();
    assert_eq!(first.await.unwrap(), StatusCode::UNAUTHORIZED);
    assert_eq!(world.hook("m3", PAID).await.status, StatusCode::OK, "there is room again");
}

#[tokio::test]
async fn methods_other_than_post_are_refused_and_post_is_named() {
    let world = World::new();
    for method in ["GET", "PUT", "DELETE", "OPTIONS"] {
        let request = Request::builder().method(method).uri("/hooks/shop").body(Body::empty()).unwrap();
        let answer = world.ask(request).await;
        assert_eq!(
            (answer.status.as_u16(), answer.problem()),
            (405, "method-not-allowed".into()),
            "{method}"
        );
        assert_eq!(answer.headers["allow"], "POST", "{method}");
    }
}

#[tokio::test]
async fn a_valid_trace_context_is_passed_on() {
    let world = World::new();
    let good = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
    for (id, trace) in [("m1", good), ("m2", "00-zz-00f067aa0ba902b7-01"), ("m3", "")] {
        let mut request = sign_request("shop", SECRET, id, NOW, PAID);
        request.headers_mut().insert("traceparent", trace.parse().unwrap());
        assert_eq!(world.ask(request).await.status, StatusCode::OK);
    }
    let traces: Vec<_> = world.deliveries().into_iter().map(|m| m.traceparent).collect();
    assert_eq!(traces, [Some(good.into()), None, None]);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 256, failure_persistence: None, ..ProptestConfig::default() })]

    /// A sender with the secret can send anything. Once acknowledged, the message is with an entity, in
    /// quarantine, or ignored on purpose.
    #[test]
    fn nothing_authentic_is_lost(body in prop_oneof![
        proptest::collection::vec(any::<u8>(), 0..200),
        "\\{\"type\":\"(paid|split|silent|x)\",\"(order|one|two|amount|v)\":[0-9a-z\"\\[\\]{},:.]{0,30}\\}".prop_map(String::into_bytes),
    ]) {
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        runtime.block_on(async {
            let world = World::new();
            let answer = world.hook("m1", &body).await;
            prop_assert_eq!(answer.status, StatusCode::OK);
            let (with_entity, is_kept) = (!world.deliveries().is_empty(), !world.list_kept().is_empty());
            let is_ignored = !world.ingress.count_ignored("shop").is_empty();
            prop_assert_eq!([with_entity, is_kept, is_ignored].into_iter().filter(|one| *one).count(), 1);
            Ok(())
        })?;
    }

    /// A sender without the secret gets nothing in.
    #[test]
    fn nothing_unauthentic_is_accepted(id in "[ -~]{0,20}", at in "[ -~]{0,12}", signature in "[ -~]{0,60}", body in proptest::collection::vec(any::<u8>(), 0..100)) {
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        runtime.block_on(async {
            let world = World::new();
            let request = Request::post("/hooks/shop").header("webhook-id", id).header("webhook-timestamp", at).header("webhook-signature", signature);
            let answer = world.ask(request.body(Body::from(body)).unwrap()).await;
            prop_assert_eq!(answer.status, StatusCode::UNAUTHORIZED);
            prop_assert!(world.deliveries().is_empty() && world.list_kept().is_empty());
            Ok(())
        })?;
    }
}
