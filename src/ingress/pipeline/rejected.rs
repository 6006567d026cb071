//! Finds rejected messages whose sender would not learn of the rejection. A system gets its ack all the same and never hears of it, so they go to quarantine.

use syncline_actors::decision::{Answer, Rejection, Verdict};
use syncline_actors::envelope::{Body, Envelope};
use syncline_actors::quarantine::POISON;
use syncline_actors::sender;

/// Returns the reason to show to a person, if the message was rejected and nobody else learns of it.
pub(crate) fn describe_unheard(message: &Envelope, answer: &Answer) -> Option<String> {
    let Verdict::Rejected(rejection) = &answer.verdict else { return None };
    let why = match rejection {
        // An upload has a report.
        _ if sender::is_person(&message.source) => return None,
        // The host has quarantined it.
        Rejection::Expression(why) if **why == *POISON => return None,
        // Its text may quote values, which only the timeline masks.
        Rejection::Expression(_) => format!("record {} of its timeline says why", answer.seq),
        Rejection::Unknown { .. } | Rejection::Limit { .. } => rejection.to_string(),
        _ if matches!(message.body, Body::Event(_)) => rejection.to_string(),
        // A command is a request, which the rules of a process may decline.
        _ => return None,
    };
    Some(format!("{} cannot apply `{}`: {why}", message.subject, message.body.name()))
}
