//! Finds, creates and rewinds the durable consumer that remembers how far a stream was read.

use std::time::Duration;

use async_nats::jetstream::Context;
use async_nats::jetstream::consumer::{AckPolicy, DeliverPolicy, Info, pull};
use async_nats::jetstream::context::ConsumerInfoErrorKind;
use async_nats::jetstream::message::StreamMessage;
use async_nats::jetstream::stream::{RawMessage, RetentionPolicy, Stream};
use async_nats::{HeaderName, HeaderValue};
use serde_json::{Value as Json, json};
use syncline_connector::queue::{QueueOptions, QueuePosition};

use super::to_unreachable;
use crate::shared::broker::Error;

/// Time after which the server delivers a message again. A repetition is a duplicate, so a short time does no harm.
const ACK_WAIT: Duration = Duration::from_secs(5);

/// The code with which the server says that there is no such message.
const NO_MESSAGE_FOUND: u64 = 10_037;

/// Returns the consumer of the group, after creating or rewinding it if that is needed.
pub(super) async fn prepare_consumer(
    context: &Context,
    stream: &Stream,
    options: &QueueOptions,
) -> Result<Info, Error> {
    let known = match stream.consumer_info(&options.group).await {
        Ok(info) => Some(info),
        Err(error) if error.kind() == ConsumerInfoErrorKind::NotFound => None,
        Err(error) => return Err(to_unreachable(error)),
    };
    let current = match &known {
        Some(info) => {
            check_consumer(info, options)?;
            find_first_unacknowledged(info)
        }
        None if options.starts_at_end => stream.cached_info().state.last_sequence + 1,
        None => 1,
    };
    let start = find_rewind_target(context, stream, options)
        .await?
        .map_or(current, |target| target.clamp(1, current));
    match known {
        Some(info) if start == current => return Ok(info),
        // The start of a consumer cannot be changed. After a crash at this point, the caller asks for the rewind again.
        Some(_) => {
            stream.delete_consumer(&options.group).await.map_err(to_unreachable)?;
        }
        None => {}
    }
    let config = pull::Config {
        durable_name: Some(options.group.clone()),
        // A work queue allows no other policy than `All`.
        deliver_policy: match start {
            1 => DeliverPolicy::All,
            start_sequence => DeliverPolicy::ByStartSequence { start_sequence },
        },
        ack_policy: AckPolicy::Explicit,
        ack_wait: ACK_WAIT,
        // The reader limits what it asks for. Messages that a crashed reader has left must not block the next one.
        max_ack_pending: -1,
        filter_subject: options.subject.clone().unwrap_or_default(),
        ..pull::Config::default()
    };
    let consumer = Box::pin(stream.create_consumer(config)).await.map_err(to_unreachable)?;
    Ok(consumer.cached_info().clone())
}

fn check_consumer(info: &Info, options: &QueueOptions) -> Result<(), Error> {
    let config = &info.config;
    let why = if config.deliver_subject.is_some() || config.ack_policy != AckPolicy::Explicit {
        "is not a pull consumer with explicit acknowledgements"
    } else if config.filter_subject != options.subject.as_deref().unwrap_or_default() {
        "reads other subjects"
    } else {
        return Ok(());
    };
    Err(Error::Unreachable(format!(
        "the consumer {} {why}: write another `group` in `consume`",
        options.group
    )))
}

/// Returns a sequence number before which all messages are acknowledged.
pub(super) fn find_first_unacknowledged(info: &Info) -> u64 {
    let start = match info.config.deliver_policy {
        DeliverPolicy::ByStartSequence { start_sequence } => start_sequence,
        _ => 1,
    };
    let floor = if info.num_ack_pending == 0 { &info.delivered } else { &info.ack_floor };
    start.max(floor.stream_sequence + 1)
}

async fn find_rewind_target(
    context: &Context,
    stream: &Stream,
    options: &QueueOptions,
) -> Result<Option<u64>, Error> {
    let Some(position) = options.rewind else { return Ok(None) };
    let info = stream.cached_info();
    if info.config.retention != RetentionPolicy::Limits {
        // Deleting the consumer could delete unread messages too.
        tracing::warn!(stream = options.name, "not rewound: the stream deletes messages once they are read");
        return Ok(None);
    }
    let at_ms = match position {
        QueuePosition::Offset { offset, .. } => return Ok(Some(offset)),
        QueuePosition::Time(at) => at.0,
    };
    let (mut low, mut high) = (info.state.first_sequence.max(1), info.state.last_sequence + 1);
    while low < high {
        let middle = low.midpoint(high);
        match load_message(context, &options.name, None, middle).await? {
            Some(message) if read_time_ms(&message) < i128::from(at_ms) => low = message.sequence + 1,
            _ => high = middle,
        }
    }
    Ok(Some(low))
}

/// Returns the first message of `subject` at or after a sequence number.
pub(super) async fn load_message(
    context: &Context,
    stream: &str,
    subject: Option<&str>,
    sequence: u64,
) -> Result<Option<StreamMessage>, Error> {
    // The library's own call fails for a message with a malformed header.
    let asked = json!({"seq": sequence, "next_by_subj": subject.unwrap_or(">")});
    let mut answer: Json =
        context.request(format!("STREAM.MSG.GET.{stream}"), &asked).await.map_err(to_unreachable)?;
    if answer["error"]["err_code"].as_u64() == Some(NO_MESSAGE_FOUND) {
        return Ok(None);
    }
    let Some(message) = answer.get_mut("message").map(Json::take) else {
        let why = answer["error"]["description"].as_str().unwrap_or("the answer has no message");
        return Err(to_unreachable(why));
    };
    let raw =
        serde_json::from_value(message).map_err(|_error| to_unreachable("the answer is not a message"))?;
    decode_message(raw).map(Some)
}

/// Decodes a stored message, and leaves out its malformed headers. The server stores whatever a publisher sends.
fn decode_message(mut raw: RawMessage) -> Result<StreamMessage, Error> {
    if let Ok(message) = StreamMessage::try_from(raw.clone()) {
        return Ok(message);
    }
    // Headers are in Base64 like the payload, so the library decodes them in its place.
    let payload = raw.headers.take().unwrap_or_default();
    let block = StreamMessage::try_from(RawMessage { payload, ..raw.clone() }).map_err(to_unreachable)?;
    let mut message = StreamMessage::try_from(raw).map_err(to_unreachable)?;
    for (name, value) in block.payload.split(|byte| *byte == b'\n').skip(1).filter_map(parse_header) {
        message.headers.append(name, value);
    }
    Ok(message)
}

fn parse_header(line: &[u8]) -> Option<(HeaderName, HeaderValue)> {
    let (name, value) = str::from_utf8(line).ok()?.split_once(':')?;
    Some((name.parse().ok()?, value.trim().parse().ok()?))
}

pub(super) fn read_time_ms(message: &StreamMessage) -> i128 {
    message.time.unix_timestamp_nanos() / 1_000_000
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn malformed_headers_are_left_out() {
        // `who` in Latin-1, a line without a colon, and `type: placed`.
        let headers = "TkFUUy8xLjANCndobzogSvxyZ2VuDQphYmMNCnR5cGU6IHBsYWNlZA0KDQo=";
        let stored = json!({"subject": "a", "seq": 1, "hdrs": headers, "data": "e30=", "time": "2026-11-02T00:00:00Z"});
        let message = decode_message(serde_json::from_value(stored).unwrap()).unwrap();
        assert_eq!(message.payload, "{}");
        assert_eq!(message.headers.iter().count(), 1);
        assert_eq!(message.headers.get("type").unwrap().as_str(), "placed");
    }
}
