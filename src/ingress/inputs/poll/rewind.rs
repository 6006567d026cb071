//! Checks the position that a source of a topic or stream is asked to go back to.
//!
//! A rewind only goes back, so that a mistyped offset skips nothing. It stays in the entity `poll/<source>` until the broker knows the
//! position, so it is repeated after a crash or a takeover.

use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use crate::source::ConsumeRule;

const FORMS: &str = "write `start`, an offset such as 1500, PARTITION:OFFSET for Kafka, or a time such as 2026-11-01T08:00:00Z";

/// Returns the data of `poll.rewind` for a source that consumes: `position`, with `at_ms`, or with `offset` and maybe `partition`.
pub(crate) fn resolve_position(source: &str, consume: &ConsumeRule, data: &Value) -> Result<Value, String> {
    if !consume.is_log() && !consume.is_subscription() {
        return Err(format!(
            "source `{source}` reads a queue that forgets what was read, so it cannot be rewound: to get a message again, publish it again"
        ));
    }
    let to = data.get("to").filter(|to| !to.is_null()).map(Value::to_plain_text);
    let to = to.ok_or_else(|| format!("source `{source}` needs the position in `to`: {FORMS}"))?;
    let position = parse_position(&to, consume.is_topic());
    let position = position.ok_or_else(|| format!("source `{source}` has no such position: {FORMS}"))?;
    if consume.is_subscription() && position.get("offset").is_some_and(|offset| *offset != Value::Int(0)) {
        return Err(format!(
            "source `{source}` has no offsets: write `start`, or a time such as 2026-11-01T08:00:00Z"
        ));
    }
    Ok(Value::map([("position", position)]))
}

fn parse_position(text: &str, has_partitions: bool) -> Option<Value> {
    let parse_offset = |text: &str| text.parse::<i64>().ok().filter(|offset| *offset >= 0).map(Value::Int);
    if let Some(offset) = parse_offset(if text == "start" { "0" } else { text }) {
        return Some(Value::map([("offset", offset)]));
    }
    if let Some(at) = Timestamp::parse_date(text) {
        return Some(Value::map([("at_ms", Value::Int(at.0))]));
    }
    let (partition, offset) = text.split_once(':').filter(|_| has_partitions)?;
    let partition = Value::Int(partition.parse::<u16>().ok()?.into());
    Some(Value::map([("partition", partition), ("offset", parse_offset(offset)?)]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_position_is_the_start_an_offset_or_a_time() {
        for (text, expected) in [
            ("start", r#"{"offset":0}"#),
            ("1500", r#"{"offset":1500}"#),
            ("2:7", r#"{"offset":7,"partition":2}"#),
            ("1970-01-01T00:00:01Z", r#"{"at_ms":1000}"#),
        ] {
            assert_eq!(parse_position(text, true).unwrap().to_json(), expected);
        }
        for text in ["", "-1", "yesterday", "2:", "2:-7"] {
            assert_eq!(parse_position(text, true), None, "{text}");
        }
        assert_eq!(parse_position("2:7", false), None);
    }
}
