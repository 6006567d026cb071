//! Finds rejected messages whose sender would not learn of the rejection. A system gets its ack all the same and never hears of it, so they go to quarantine.

use syncline_model::builtin::quarantine::POISON;
use syncline_model::decision::{Answer, Rejection, Verdict};
use syncline_model::envelope::{Body, Envelope};
use syncline_model::people::sender;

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
