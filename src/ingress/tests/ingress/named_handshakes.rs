//! Sources and presets in the forms that load with a warning: handshakes by name, and ids and keys from a list's first item.

use axum::body::Body;
use axum::http::{Request, StatusCode};
use serde_json::json;
use syncline_ingress::gate::Schemas;
use syncline_ingress::preset::Presets;
use syncline_ingress::source::{self, SourceDef};
use syncline_model::document::{Item, Reader};

use super::world::{HttpAnswer, World};

const RULES: &str = "verify: {scheme: header_token, signature: {headers: [x-token]}}\nidentify: {id: \"json:/id\"}\nretry_span: 1h\n";
const REST: &str = "source: s\nowner: {team: it, escalate: it-desk}\nsecrets: [{id: t, ref: \"env:TOKEN\"}]\n\
    messages: {message: {send: [{event: order.x, to: {process: order, key: \"body.id\"}, map: {}}]}}\n";

/// Reads a source, and a preset `own` if there is one. Returns the source unless there is an error, and the problems.
fn read(source: &str, preset: Option<&str>) -> (Option<SourceDef>, String) {
    let (reader, mut presets) = (Reader::default(), Presets::builtin());
    if let Some(rules) = preset {
        presets.read(
            "own.yaml",
            &format!("preset: own\ntitle: Own\ndocs: none\nretention: 1d\n{rules}"),
            &reader,
        );
    }
    let node = reader.read("s.yaml", source).unwrap();
    let source = source::parse(&Item::root(&node, &reader), &presets);
    let problems = reader.into_problems();
    (source.filter(|_| !problems.is_fatal()), problems.to_string())
}

/// Serves a source, whose problems must be `warning`.
fn serve(source: &str, preset: Option<&str>, warning: &str) -> World {
    let (source, problems) = read(source, preset);
    assert!(problems.contains(warning) && problems.is_empty() == warning.is_empty(), "{problems}");
    World::serve(vec![source.expect(&problems)], Schemas::default(), 10_000, 1 << 20)
}

/// Serves a handshake in each place where it can be written: a source, a preset, an adjusted preset, and an adjustment.
fn serve_all(handshake: &str, warning: &str) -> [World; 4] {
    let line = format!("handshake: {handshake}\n");
    let rules = format!("{RULES}{line}");
    [
        serve(&format!("{REST}{rules}"), None, warning),
        serve(&format!("{REST}preset: own\n"), Some(&rules), warning),
        serve(&format!("{REST}preset: own\nretry_span: 2h\n"), Some(&rules), warning),
        serve(&format!("{REST}preset: own\n{line}"), Some(RULES), warning),
    ]
}

async fn post(world: &World, token: &str, body: &'static str) -> HttpAnswer {
    world.ask(Request::post("/hooks/s").header("x-token", token).body(Body::from(body)).unwrap()).await
}

async fn ask_options(world: &World) -> HttpAnswer {
    let request = Request::options("/hooks/s").header("webhook-request-origin", "events.example");
    world.ask(request.body(Body::empty()).unwrap()).await
}

const TOKEN: &str = "token-of-the-sender";

#[tokio::test]
async fn cloudevents_options_allows_the_origin_that_asks() {
    for world in serve_all("cloudevents_options", "allows every origin") {
        let answer = ask_options(&world).await;
        assert_eq!(answer.status, StatusCode::OK);
        assert_eq!(answer.headers["webhook-allowed-origin"], "events.example");
        assert_eq!(answer.headers["webhook-allowed-rate"], "*");
    }
}

#[tokio::test]
async fn slack_url_verification_returns_the_challenge_of_an_authentic_request() {
    let body = r#"{"type":"url_verification","challenge":"3eZbrw1a"}"#;
    for world in serve_all("slack_url_verification", "answered and not stored") {
        assert_eq!(post(&world, TOKEN, body).await.json(), json!({"challenge": "3eZbrw1a"}));
        assert_eq!(post(&world, "wrong", body).await.status, StatusCode::UNAUTHORIZED);
        assert!(world.deliveries().is_empty() && world.list_kept().is_empty());
    }
}

#[tokio::test]
async fn salesforce_soap_ack_acknowledges_what_is_stored() {
    for world in serve_all("salesforce_soap_ack", "`preset: salesforce-outbound`") {
        for body in [r#"{"id":"1"}"#, "<Envelope/>"] {
            let answer = post(&world, TOKEN, body).await;
            assert_eq!(answer.headers["content-type"], "text/xml; charset=utf-8");
            assert!(String::from_utf8(answer.body).unwrap().contains("<Ack>true</Ack>"));
        }
        assert_eq!((world.deliveries().len(), world.list_kept().len()), (1, 1));
    }
}

#[tokio::test]
async fn none_answers_no_question() {
    for world in serve_all("none", "") {
        assert_eq!(ask_options(&world).await.status, StatusCode::METHOD_NOT_ALLOWED);
    }
}

#[test]
fn the_rules_that_a_warning_suggests_mean_the_same_without_a_warning() {
    for name in ["cloudevents_options", "slack_url_verification"] {
        let (named, warning) = read(&format!("{REST}{RULES}handshake: {name}\n"), None);
        let suggested = warning.split_once("fix: write `").unwrap().1.split('`').next().unwrap();
        let (written, problems) = read(&format!("{REST}{RULES}{suggested}\n"), None);
        assert_eq!(problems, "");
        assert_eq!(written.unwrap().preset, named.unwrap().preset);
    }
}

#[tokio::test]
async fn an_id_or_a_key_may_come_from_the_first_item_of_a_list() {
    let source = format!("{REST}{RULES}");
    for (from, to, warning, expected) in [
        ("json:/id", "json:/items/0/id", "reads only one item of a list", ("A", "order/1")),
        ("body.id", "body.items[0].id", "the key comes from the first item", ("1", "order/A")),
    ] {
        let world = serve(&source.replace(from, to), None, warning);
        post(&world, TOKEN, r#"{"id":"1","items":[{"id":"A"},{"id":"B"}]}"#).await;
        let [message] = &world.deliveries()[..] else { panic!("{:?}", world.deliveries()) };
        assert_eq!((&*message.id, &*message.subject.to_string()), expected);
    }
}

#[tokio::test]
async fn a_source_of_json_answers_with_its_ack_as_plain_text() {
    let world = serve(&format!("{REST}{RULES}ack: {{status: 200, body: <ok/>}}\n"), None, "expects XML");
    let answer = post(&world, TOKEN, r#"{"id":"1"}"#).await;
    assert_eq!(answer.headers["content-type"], "text/plain; charset=utf-8");
    assert_eq!(answer.body, b"<ok/>");
}

#[test]
fn a_part_of_the_wrong_shape_is_described_in_the_words_of_the_file() {
    for (from, to, fix) in [
        ("retry_span", "handshake: slack\nretry_span", "a list of `{when"),
        ("retry_span", "handshake: [slack]\nretry_span", "a map with `when`"),
        ("retry_span", "handshake: [{when: 1}]\nretry_span", "a map with `method`"),
        ("retry_span", "handshake: [{when: {}, answer: {body: [1]}}]\nretry_span", "a text, or a map"),
        ("retry_span", "ack: 200\nretry_span", "a map with `status`"),
        ("{id: \"json:/id\"}", "id", "a map with `id`"),
        ("\"json:/id\"", "{}", "one such as `json:/id`"),
        ("{headers: [x-token]}", "x-token", "a map with `headers`"),
        ("[x-token]", "[x-token], parse: list", "a map with `kind`"),
    ] {
        let (_, problems) = read(&format!("{REST}{}", RULES.replace(from, to)), None);
        assert!(problems.contains(&format!("fix: write {fix}")), "{to}: {problems}");
    }
}
