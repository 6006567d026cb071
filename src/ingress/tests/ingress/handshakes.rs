//! Handshakes that senders make before their first message, and what a stranger can learn from them.

use axum::body::Body;
use axum::http::{HeaderMap, Method, Request, StatusCode};
use serde_json::json;
use syncline_ingress::preset::Presets;
use syncline_ingress::sign::Signer;
use syncline_ingress::source;
use syncline_ingress::verify::{RawRequest as Signable, Secret};
use syncline_model::document::{Item, Reader};

use super::world::{HttpAnswer, NOW, World};

/// Returns a minimal source with this preset.
fn of(preset: &str, secret: &str) -> String {
    let chosen = if preset == "meta" { ", {id: chosen, ref: \"env:CHOSEN\", only: handshake}" } else { "" };
    format!(
        "source: {preset}\nowner: {{team: it, escalate: it-desk}}\npreset: {preset}\nsecrets: [{{id: ep_2fVZdC8Kx9TR4ZoCqHWt3NnLgRb, ref: \"env:{secret}\"}}{chosen}]\nothers: ignore\nmessages: {{}}\n"
    )
}

async fn ask(world: &World, method: Method, url: &str, headers: &[(&str, &str)], body: &str) -> HttpAnswer {
    let mut request = Request::builder().method(method).uri(format!("/hooks/{url}"));
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    world.ask(request.body(Body::from(body.to_owned())).unwrap()).await
}

/// Signs as the sender of this preset does, with its secret.
async fn ask_signed(world: &World, preset: &str, secret: &str, body: &str) -> HttpAnswer {
    let presets = Presets::builtin();
    let verify = &presets.get(preset).unwrap().verify;
    let signer = Signer::compile(verify, vec![Secret::new("any", secret)]).unwrap();
    let unsigned = HeaderMap::new();
    let plain = Signable { method: "POST", url: "/", host: "", headers: &unsigned, body: body.as_bytes() };
    let signed = signer.sign(&plain, NOW).unwrap().headers;
    let headers: Vec<_> =
        signed.iter().map(|(name, value)| (name.as_str(), value.to_str().unwrap())).collect();
    ask(world, Method::POST, preset, &headers, body).await
}

#[tokio::test]
async fn senders_that_begin_with_a_handshake_are_answered() {
    let presets = [
        ("slack", "SLACK"),
        ("cloudevents", "TOKEN"),
        ("woocommerce", "VENDOR"),
        ("event-grid", "TOKEN"),
        ("microsoft-graph", "VENDOR"),
        ("meta", "VENDOR"),
        ("okta", "VENDOR"),
    ];
    let sources = presets.map(|(preset, secret)| of(preset, secret));
    let world = World::of(&sources.each_ref().map(String::as_str), 10_000, 1 << 20);

    let body = r#"{"type":"url_verification","challenge":"3eZbrw1a"}"#;
    let slack = ask_signed(&world, "slack", "8f742231b10e8888abcd99yyyzzz85a5", body).await;
    assert_eq!(slack.json(), json!({"challenge": "3eZbrw1a"}));
    let forged = ask(&world, Method::POST, "slack", &[], body).await;
    assert_eq!(forged.status, StatusCode::UNAUTHORIZED);

    let origin = [("webhook-request-origin", "events.example")];
    let events = ask(&world, Method::OPTIONS, "cloudevents", &origin, "").await;
    assert_eq!(
        (events.status, &events.headers["webhook-allowed-origin"]),
        (StatusCode::OK, &"events.example".parse().unwrap())
    );

    let form = [("content-type", "application/x-www-form-urlencoded; charset=UTF-8")];
    let ping = ask(&world, Method::POST, "woocommerce", &form, "webhook_id=7").await;
    assert_eq!((ping.status, ping.body.len()), (StatusCode::OK, 0));
    let unsigned = ask(&world, Method::POST, "woocommerce", &[], r#"{"id":7}"#).await;
    assert_eq!(unsigned.status, StatusCode::UNAUTHORIZED, "only the ping may come without a signature");

    let body = r#"[{"id":"1","eventType":"Microsoft.EventGrid.SubscriptionValidationEvent","data":{"validationCode":"512d38b6"}}]"#;
    let validation = [("aeg-event-type", "SubscriptionValidation")];
    let grid = ask(&world, Method::POST, "event-grid?code=token-of-the-sender", &validation, body).await;
    assert_eq!(grid.json(), json!({"validationResponse": "512d38b6"}));
    let stranger = ask(&world, Method::POST, "event-grid?code=guessed", &validation, body).await;
    assert_eq!(stranger.status, StatusCode::UNAUTHORIZED);

    let token = "microsoft-graph?validationToken=Validation%3a+Testing+%3Cb%3E";
    let graph = ask(&world, Method::POST, token, &[("content-type", "text/plain")], "").await;
    assert_eq!((graph.status, &*graph.body), (StatusCode::OK, &b"Validation: Testing <b>"[..]));
    assert_eq!(graph.headers["content-type"], "text/plain; charset=utf-8");
    assert_eq!(graph.headers["x-content-type-options"], "nosniff");

    let meta = "meta?hub.mode=subscribe&hub.challenge=1158201444&hub.verify_token=";
    let known = ask(&world, Method::GET, &format!("{meta}chosen%20by%20us"), &[], "").await;
    assert_eq!((known.status, &*known.body), (StatusCode::OK, &b"1158201444"[..]));
    for guessed in ["", "guessed", "a%20secret%20of%20the%20vendor"] {
        let unknown = ask(&world, Method::GET, &format!("{meta}{guessed}"), &[], "").await;
        assert_eq!(unknown.status, StatusCode::METHOD_NOT_ALLOWED, "{guessed}");
    }

    let okta = ask(&world, Method::GET, "okta", &[("x-okta-verification-challenge", "abc\"d")], "").await;
    assert_eq!(okta.json(), json!({"verification": "abc\"d"}));
    assert!(world.deliveries().is_empty() && world.list_kept().is_empty());
}

#[tokio::test]
async fn xero_gets_what_it_expects_of_right_and_of_wrong_signatures() {
    let xero = of("xero", "VENDOR");
    let world = World::of(&[&xero], 10_000, 1 << 20);
    let body = r#"{"events":[],"firstEventSequence":0,"lastEventSequence":0,"entropy":"S0m3r4Nd0m3t3xt"}"#;
    let right = ask_signed(&world, "xero", "a secret of the vendor", body).await;
    assert_eq!((right.status, right.body.len()), (StatusCode::OK, 0));
    let wrong = ask_signed(&world, "xero", "another secret", body).await;
    assert_eq!((wrong.status, wrong.body.len()), (StatusCode::UNAUTHORIZED, 0));
}

/// The examples of the extension "endpoint verification" of Standard Webhooks.
#[tokio::test]
async fn a_challenge_of_standard_webhooks_is_answered_with_a_key_that_signs_nothing_else() {
    let (shared, pair) = (of("standard-webhooks", "CURRENT"), of("standard-webhooks-v2a", "PUBLIC_KEY"));
    let world = World::of(&[&shared, &pair], 10_000, 1 << 20);
    let challenge = [("webhook-challenge", "0njH7N3kV5eXPB+/eh+eoA2Ahvz2JgNp0iC/BLOl6yM=")];
    for (preset, expected) in [
        ("standard-webhooks", "v1,2WoO4Z1kjgoudcvk4PX/8LDD6FNJDEUHMtYqZpNx/FA="),
        ("standard-webhooks-v2a", "v2a,t0RDFhzk7OtVzgvMsjuXnodSWuby2BVX+zPqw2/ksUk="),
    ] {
        let answer = ask(&world, Method::POST, preset, &challenge, "{}").await;
        assert_eq!(answer.status, StatusCode::NO_CONTENT);
        assert_eq!(answer.headers["webhook-challenge-response"], expected, "{preset}");
    }
}

#[tokio::test]
async fn a_stranger_gets_no_more_than_the_file_declares() {
    let graph = of("microsoft-graph", "VENDOR");
    let world = World::of(&[&graph], 100_000, 1 << 20);
    let long = "x".repeat(1_025);
    for url in [
        "microsoft-graph".to_owned(),
        "microsoft-graph?validationToken=".to_owned(),
        "microsoft-graph?validationToken=a&validationToken=b".to_owned(),
        "microsoft-graph?validationToken=a%0d%0ab".to_owned(),
        "microsoft-graph?validationToken=%ff".to_owned(),
        format!("microsoft-graph?validationToken={long}"),
    ] {
        let answer = ask(&world, Method::POST, &url, &[], "").await;
        assert_eq!(
            (answer.status, answer.problem()),
            (StatusCode::UNAUTHORIZED, "unauthenticated".into()),
            "{url}"
        );
    }
    // A handshake does not reveal which sources exist.
    let known = ask(&world, Method::GET, "microsoft-graph?validationToken=a", &[], "").await;
    let unknown = ask(&world, Method::GET, "nobody?validationToken=a", &[], "").await;
    assert_eq!((known.status, &known.body), (StatusCode::METHOD_NOT_ALLOWED, &unknown.body));
}

fn problems(more: &str) -> String {
    let reader = Reader::default();
    let text = format!("{}{more}\n", of("stripe", "VENDOR"));
    let node = reader.read("s.yaml", &text).unwrap();
    source::parse(&Item::root(&node, &reader), &Presets::builtin());
    reader.problems().to_string()
}

#[test]
fn a_handshake_that_would_lose_messages_or_answer_nobody_is_refused_at_its_line() {
    for (rule, said) in [
        ("{when: {signed: any}}", "would acknowledge every request"),
        ("{when: {method: GET, query: {a: \"*\"}}}", "write `signed: false`"),
        ("{when: {query: {a: \"*\"}}, answer: {status: 302}}", "senders follow no redirects"),
        ("{when: {query: {a: \"*\"}}, answer: {body: \"{cookie:a}\"}}", "the field {cookie:a} is not known"),
        ("{when: {query: {a: \"*\"}}, answer: {body: \"{\"}}", "has no partner"),
        ("{when: {headers: {\"a b\": \"*\"}}}", "is not a header's name"),
        ("{when: {body: {type: \"*\"}}}", "begin it with /"),
        ("{when: {signed: maybe, query: {a: \"*\"}}}", "write `true`, `false` or `any`"),
        (
            "{when: {signed: false, query: {a: \"*\"}}, answer: {confirm: {address: \"{query:a}\", allowed: [\"https://a.example/\"]}}}",
            "strangers must not make this node call",
        ),
        (
            "{when: {query: {a: \"*\"}}, answer: {confirm: {address: \"{query:a}\", allowed: []}}}",
            "`confirm.allowed` is empty",
        ),
    ] {
        let told = problems(&format!("handshake: [{rule}]"));
        assert!(
            told.contains(said) && told.starts_with("s.yaml:7:") && told.contains("fix:"),
            "{rule}: {told}"
        );
    }
    assert!(problems("handshake: cloudevents").contains("a preset such as `cloudevents`"));
    assert_eq!(problems("handshake: none"), "");
    let token = "handshake: [{when: {method: GET, signed: false, query: {token: \"{secret}\"}}, answer: {body: \"{query:a}\"}}]";
    assert!(problems(token).contains("only: handshake"), "{}", problems(token));
}
