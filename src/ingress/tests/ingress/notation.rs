//! Irregular JSON from senders: one oddity does not lose a message.

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use syncline_ingress::drift::DriftKind;

use super::world::{NOW, SECRET, World, sign_request};

/// Returns each observed oddity with its source, type and description.
fn list_oddities(world: &World) -> Vec<String> {
    let all = world.ingress.drift().into_iter();
    let odd = all.filter(|((_, _, kind, _), seen)| *kind == DriftKind::Notation && seen.held == 0);
    odd.map(|((source, event_type, ..), seen)| format!("{source} {event_type}: {}", seen.said)).collect()
}

#[tokio::test]
async fn a_webhook_with_an_odd_detail_is_accepted_and_the_oddity_is_reported() {
    for (body, data, odd) in [
        (
            &br#"{"type":"paid","at":"t","order":"A-1","amount":2,"who":"thanks \ud83d"}"#[..],
            "{\"amount\":2,\"who\":\"thanks \u{fffd}\"}",
            "/who has half",
        ),
        (
            br#"{"type":"lost","type":"paid","order":"A-0","at":"t","order":"A-1","amount":2}"#,
            r#"{"amount":2}"#,
            "/order is there more than once",
        ),
        (
            b"\xef\xbb\xbf{\"type\":\"paid\",\"at\":\"t\",\"order\":\"A-1\",\"amount\":2}",
            r#"{"amount":2}"#,
            "byte order mark",
        ),
        (
            b"{\"type\":\"paid\",\"at\":\"t\",\"order\":\"A-1\",\"amount\":2,\"who\":\"M\xfcller\"}",
            "{\"amount\":2,\"who\":\"M\u{fffd}ller\"}",
            "not UTF-8",
        ),
    ] {
        let world = World::new();
        assert_eq!(world.hook("m1", body).await.status, StatusCode::OK);
        let [message] = &world.deliveries()[..] else { panic!("{:?}", world.list_kept()) };
        assert_eq!(
            (message.subject.to_string(), message.body.data().unwrap().to_json()),
            ("order/A-1".into(), data.into())
        );
        assert_eq!(&*message.evidence.as_ref().unwrap().body.0, body, "the bytes are kept as they came");
        let told = list_oddities(&world);
        assert!(told.iter().any(|told| told.starts_with("shop paid: ") && told.contains(odd)), "{told:?}");
    }
}

#[tokio::test]
async fn a_number_with_too_many_digits_passes_through_unchanged() {
    let source = "source: bare\nowner: {team: it, escalate: it-desk}\npreset: standard-webhooks\nsecrets: [{id: s, ref: \"env:CURRENT\"}]\n\
        messages: {message: {schemas: {\"1\": rest.json}, send: [{event: order.x, to: {process: order, key: \"body.id\"}, map: {rest: \"body.data.remaining\", open: \"body.data.remaining > 0.01\"}}]}}";
    let schema =
        r#"{"properties":{"data":{"properties":{"remaining":{"type":"number","minimum":0,"maximum":1}}}}}"#;
    let world = World::with_schemas(&[source], &[("rest.json", schema)], 10_000, 1 << 20);
    let body = br#"{"type":"message","id":"inv-1320","data":{"total":249.98000000000002,"remaining":2.842170943040401e-14}}"#;
    assert_eq!(world.ask(sign_request("bare", SECRET, "m1", NOW, body)).await.status, StatusCode::OK);
    let [message] = &world.deliveries()[..] else { panic!("{:?}", world.list_kept()) };
    assert_eq!(message.body.data().unwrap().to_json(), r#"{"open":false,"rest":2.842170943040401e-14}"#);
    assert!(list_oddities(&world).is_empty(), "it is JSON to the letter");
}

#[tokio::test]
async fn commands_and_events_are_read_as_leniently() {
    let world = World::new();
    let command = "\u{feff}{\"entity\":\"order/A\",\"entity\":\"order/A-1\",\"command\":\"order.cancel\",\"data\":{\"fee\":1e-30}}";
    assert_eq!(world.api("/v1/commands", &[("idempotency-key", "k1")], command).await.status, StatusCode::OK);
    let event = r#"{"specversion":"1.0","id":"e1","source":"/pim","type":"item.changed","subject":"item/I-1","data":{"n":NaN}}"#;
    let structured = [("content-type", "application/cloudevents+json")];
    assert_eq!(world.api("/v1/events", &structured, event).await.status, StatusCode::OK);
    let data: Vec<_> = world.deliveries().iter().map(|m| m.body.data().unwrap().to_json()).collect();
    assert_eq!(data, [r#"{"fee":1e-30}"#, r#"{"n":null}"#]);
    assert_eq!(world.deliveries()[0].subject.to_string(), "order/A-1");
    assert_eq!(list_oddities(&world).len(), 3, "{:?}", list_oddities(&world));
    let refused = world.api("/v1/commands", &[("idempotency-key", "k2")], "{\"entity\" 1}").await;
    assert_eq!(refused.json()["detail"], "the body is not JSON: a `:` should be here, line 1 column 11");
}

#[tokio::test]
async fn a_message_may_consist_only_of_headers() {
    let source = "source: bare\nowner: {team: it, escalate: it-desk}\nverify: {scheme: header_token, signature: {headers: [x-token]}}\nidentify: {id: \"header:x-id\"}\nretry_span: 1h\nsecrets: [{id: t, ref: \"env:TOKEN\"}]\n\
        messages: {message: {send: [{event: order.x, to: {process: order, key: \"headers['x-id']\"}, map: {}}]}}";
    let world = World::of(&[source], 10_000, 1 << 20);
    for body in ["", " \r\n"] {
        let request =
            Request::post("/hooks/bare").header("x-token", "token-of-the-sender").header("x-id", "A-1");
        assert_eq!(world.ask(request.body(Body::from(body)).unwrap()).await.status, StatusCode::OK);
    }
    assert_eq!((world.deliveries().len(), world.list_kept().len()), (1, 0));
}

#[tokio::test]
async fn a_format_that_the_file_does_not_name_is_quarantined_with_the_fix() {
    for (content_type, body, told) in [
        ("text/xml; charset=utf-8", "<soapenv:Envelope/>", Some("`format: xml`")),
        ("application/soap+xml", "<soapenv:Envelope/>", Some("`format: soap`")),
        ("application/x-www-form-urlencoded", "payload=%7B%7D", Some("`format: form`")),
        ("multipart/form-data; boundary=x", "--x", Some("`format: multipart`")),
        ("Text/CSV", "a,b", Some("`format: csv`")),
        // Many senders declare the wrong content type.
        (
            "application/x-www-form-urlencoded",
            r#"{"type":"paid","order":"A-1","amount":2,"at":"2026-11-23T09:59:00Z"}"#,
            None,
        ),
        ("application/json", r#"{"type":"paid","order":"#, Some("it ends")),
    ] {
        let world = World::new();
        let mut request = sign_request("shop", SECRET, "m1", NOW, body.as_bytes());
        request.headers_mut().insert(header::CONTENT_TYPE, content_type.parse().unwrap());
        assert_eq!(world.ask(request).await.status.as_u16(), 200, "{content_type} {body}");
        assert_eq!(world.deliveries().len(), usize::from(told.is_none()));
        let reasons: Vec<_> = world.list_kept().into_values().flatten().map(|kept| kept.reason).collect();
        assert!(told.is_none_or(|told| reasons[0].contains(told)), "{reasons:?}");
    }
}
