//! Holds a message that no longer has the shape that its mapping was written for. It waits in quarantine without an exception of its own,
//! and a background task replays it.

use std::sync::Arc;

use syncline_base::deliver::DeliverError;
use syncline_model::builtin::letter::Letter;
use syncline_model::envelope::Envelope;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;
use syncline_shapes::{Absences, HeldDocument, MappingStage, ReadLog, Visit, list_losses};

use crate::Ingress;
use crate::source::SourceDef;

/// The class of such messages in quarantine.
pub const CHANGED: &str = "changed";

/// The members that a message's mapping has read in vain, if any.
pub(crate) type MessageAbsences = Option<Arc<Absences>>;

/// Runs the mapping of a message, and compares what it reads with the source's shapes. The error is the reason why the message waits.
pub(super) fn watch_mapping<T, E>(
    source: &SourceDef,
    event_type: &str,
    (now, held_since): (Timestamp, Option<Timestamp>),
    map: impl FnOnce() -> Result<T, E>,
) -> Result<(Result<T, E>, MessageAbsences), String> {
    // The lines of statements have the form that we give them, with the members that each bank happens to have.
    if !source.shapes.is_active() || source.preset.format.has_statements() {
        return Ok((map(), None));
    }
    let mut reads = ReadLog::default();
    let mapped = reads.trace(Some(event_type.into()), map);
    let stage = if mapped.is_ok() { MappingStage::Complete } else { MappingStage::Failed };
    let absences = source.shapes.list_absences(&reads).map(Arc::new);
    match source.shapes.judge(&mut reads, Visit { now, held_since, subject: 0, stage }) {
        Some(held) => Err(describe_hold(source, &held)),
        None => Ok((mapped, absences)),
    }
}

fn describe_hold(source: &SourceDef, HeldDocument { label }: &HeldDocument) -> String {
    format!(
        "it waits, because {}'s message has changed: {label}. It goes on by itself; `syncline drift` has more",
        source.title
    )
}

impl Ingress {
    /// Returns the reason why a message waits, if a member that it lacks would empty a field of master data.
    pub(super) async fn find_clearing(
        &self,
        source: &SourceDef,
        (message, absences): (&Envelope, &Absences),
        held_since: Option<Timestamp>,
    ) -> Result<Option<String>, DeliverError> {
        let Some(copy) = self.messages.read_copy(&message.subject, &source.name).await? else {
            return Ok(None);
        };
        let cleared = list_losses(&read_fields(message), &copy);
        let visit = Visit { now: self.clock.now(), held_since, subject: 0, stage: MappingStage::Complete };
        Ok(source
            .shapes
            .judge_clearing(absences, &cleared, None, visit)
            .map(|held| describe_hold(source, &held)))
    }
}

/// Returns the members of a message that may become fields, also if it goes through a cross-reference.
pub(super) fn read_fields(message: &Envelope) -> Value {
    let data = message.body.data().unwrap_or(&Value::Null);
    let letter = Letter::from_value(data).ok().filter(|letter| letter.to == message.subject);
    let data = letter.as_ref().and_then(|letter| letter.body.data()).unwrap_or(data);
    data.get("record").unwrap_or(data).clone()
}
