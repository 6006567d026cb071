use syncline_model::envelope::{Body, Envelope, Event};
use syncline_model::id::EntityId;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::entry::JOINED_MAX;
use super::*;

const SAMPLED: &str = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
const UNSAMPLED: &str = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00";

fn build_tracer(ratio: f64, follows_senders: bool) -> Tracer {
    Tracer { ratio, follows_senders, queue: mpsc::channel(1).0 }
}

fn build_message(traceparent: Option<&str>) -> Envelope {
    let body = Body::Event(Event { name: "paid".into(), data: Value::Null });
    let message = Envelope::from_schedule(EntityId::new("order", "1").unwrap(), "m1", body, Timestamp(0));
    Envelope { traceparent: traceparent.map(Arc::from), ..message }
}

#[test]
fn a_traceparent_is_read_as_the_standard_says() {
    for text in [SAMPLED, UNSAMPLED] {
        assert_eq!(TraceContext::parse(text).unwrap().to_string(), text);
    }
    let later = format!("01{}-more", &SAMPLED[2..]);
    assert_eq!(TraceContext::parse(&later), TraceContext::parse(SAMPLED));
    for wrong in [
        String::new(),
        format!("{SAMPLED}-more"),
        format!("ff{}", &SAMPLED[2..]),
        SAMPLED.to_uppercase(),
        SAMPLED.replace("-4", "-+"),
        SAMPLED.replace("00f067aa0ba902b7", &"0".repeat(16)),
        SAMPLED.replace("4bf92f3577b34da6a3ce929d0e0e4736", &"0".repeat(32)),
    ] {
        assert_eq!(TraceContext::parse(&wrong), None, "{wrong}");
    }
}

#[test]
fn nothing_begins_while_tracing_is_off() {
    let mut message = build_message(Some(SAMPLED));
    assert!(begin_delivery(&mut message).is_none());
    assert!(begin_child(Some(SAMPLED), SpanRole::Client, format_args!("call")).is_none());
    assert_eq!(message.traceparent.as_deref(), Some(SAMPLED));
}

#[test]
fn the_sender_decides_if_it_is_followed_and_else_the_ratio() {
    for (ratio, follows, sender, is_traced) in [
        (0.0, true, Some(SAMPLED), true),
        (1.0, true, Some(UNSAMPLED), false),
        (0.0, false, Some(SAMPLED), false),
        (1.0, false, Some(UNSAMPLED), true),
        (0.0, true, None, false),
        (1.0, true, None, true),
    ] {
        let mut message = build_message(sender);
        let span = build_tracer(ratio, follows).begin_delivery(&mut message);
        let passed_on = message.traceparent.as_deref().and_then(TraceContext::parse);
        assert_eq!(span.is_some(), is_traced, "{ratio} {follows} {sender:?}");
        assert_eq!(passed_on.is_some_and(|context| context.is_sampled), is_traced);
        if let Some(sender) = sender.and_then(TraceContext::parse) {
            assert_eq!(passed_on.unwrap().trace_id, sender.trace_id);
        }
    }
}

#[test]
fn the_ratio_is_the_share_of_traced_messages() {
    let tracer = build_tracer(0.25, true);
    let traced = (0..4000).filter_map(|_| tracer.begin_delivery(&mut build_message(None))).count();
    assert!((800..1200).contains(&traced), "{traced}");
}

#[tokio::test]
async fn a_request_has_a_span_only_if_it_brings_a_message_and_a_bounded_number_of_them_join_it() {
    assert!(follow_request(Instant::now(), Box::pin(async {})).await.1.is_none());
    let tracer = build_tracer(0.0, true);
    let deliver = |_| Some(tracer.begin_delivery(&mut build_message(Some(SAMPLED)))?.0.parent_id);
    let handler = async { (0..2 * JOINED_MAX).filter_map(deliver).collect::<Vec<_>>() };
    let (parents, request) = follow_request(Instant::now(), Box::pin(handler)).await;
    assert_eq!(parents, vec![Some(request.unwrap().context().span_id); JOINED_MAX]);
}

#[test]
fn long_values_are_cut() {
    assert_eq!(clip(&"ä".repeat(1000)), "ä".repeat(TEXT_MAX));
}
