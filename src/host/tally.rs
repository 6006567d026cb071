//! Counters for the balance of received messages, written in the same append as the record that they count.

use syncline_base::codec;
use syncline_base::deliver::DeliverError;
use syncline_model::decision::{Change, Verdict};
use syncline_model::envelope::Envelope;
use syncline_model::id::LETTER_PREFIX;
use syncline_model::outbox::BalanceCounter;
use syncline_model::record::Record;

use super::QUARANTINE;
use super::core::Core;
use super::entity_table::LoadedEntity;
use super::error::to_deliver_error;
use super::message::PendingMessage;

/// Sources inside the program; their messages do not count as received.
const OURS: [&str; 6] = ["timer", "delivery", "operator", "schedule", "entity", "quarantine"];

/// Returns the name under which a source is counted: a configured source by its name, all callers of the API together, and all senders of
/// events together.
pub fn source_label(source: &str) -> &str {
    source.split_once(':').map_or(source, |(kind, _)| kind)
}

/// Returns true if a message came from outside and so counts in the balance. Messages between entities do not count, nor do those that an entity
/// forwards on behalf of a source.
pub fn is_received(envelope: &Envelope) -> bool {
    !OURS.contains(&&*envelope.source) && !envelope.id.starts_with(LETTER_PREFIX)
}

impl LoadedEntity {
    /// Returns the counters that `record` increments. For a deferred message that was resumed, the source is read from that message's own
    /// record.
    pub(super) async fn count_tallies(
        &self,
        core: &Core,
        record: &Record,
        pending: &PendingMessage,
    ) -> Result<Vec<String>, DeliverError> {
        let mut tallies = Vec::new();
        let source = &record.envelope.source;
        if pending.priority.is_external() && is_received(&record.envelope) {
            let tally = match &record.answer.verdict {
                _ if record.envelope.subject.kind() == QUARANTINE => BalanceCounter::Quarantined,
                Verdict::Applied => BalanceCounter::Applied,
                Verdict::Ignored => BalanceCounter::Ignored,
                Verdict::Rejected(_) => BalanceCounter::Rejected,
                Verdict::Deferred => BalanceCounter::Deferred,
            };
            tallies.push(tally.key(&pending.received_by, source_label(source)));
        }
        for (index, change) in record.changes.iter().enumerate() {
            let Change::Resumed { id } = change else { continue };
            // A message that is let go without effect is refused first.
            let before = index.checked_sub(1).and_then(|before| record.changes.get(before));
            let tally = match before {
                Some(Change::Refused(_)) => BalanceCounter::Dropped,
                _ => BalanceCounter::Resumed,
            };
            let Some(waiting) = self.state.deferred.iter().find(|waiting| waiting.id == *id) else {
                continue;
            };
            let entity = &record.envelope.subject;
            let frames = core.call_journal("records", core.journal.records(entity, waiting.seq, 1)).await;
            let frames = frames.map_err(|error| to_deliver_error(entity, &error))?;
            // An entity that ended long ago has no records left, and no message resumes in it.
            let first = frames.first().and_then(|frame| codec::decode_record(frame).ok());
            if let Some(first) = first.filter(|first| is_received(&first.envelope)) {
                tallies.push(tally.key(&core.config.node.0, source_label(&first.envelope.source)));
            }
        }
        Ok(tallies)
    }
}

#[cfg(test)]
mod tests {
    use syncline_model::builtin::letter;
    use syncline_model::envelope::{Body, Event};
    use syncline_model::id::{EffectId, EntityId};
    use syncline_model::time::Timestamp;
    use syncline_model::value::Value;

    use super::*;

    #[test]
    fn what_nobody_has_sent_is_not_counted() {
        let sender = EntityId::new("reconcile", "1:erp:order").expect("a legal id");
        let taken = letter::message_id(&sender, EffectId { seq: 4, n: 7 });
        let of = |source: &str, id: &str| Envelope {
            id: id.into(),
            source: source.into(),
            subject: EntityId::new("order", "SO-1").expect("a legal id"),
            correlation_id: "".into(),
            causation_id: None,
            traceparent: None,
            time: None,
            at: Timestamp(0),
            remember_ms: None,
            body: Body::Event(Event { name: "order.confirmed".into(), data: Value::Null }),
            evidence: None,
        };
        assert!(is_received(&of("erp", "evt-1")) && is_received(&of("api:ada", "k1")));
        assert!(!is_received(&of("erp", &taken)), "in the name of a system, by ourselves");
        assert!(OURS.iter().all(|ours| !is_received(&of(ours, "1"))));
    }
}
