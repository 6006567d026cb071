//! The audit trail of people's actions: finds them among journaled messages, and computes the terms under which they are indexed.
//!
//! Actions are indexed by day and hour in the same append as their record, so the trail is durable without a store of its own.

use std::sync::Arc;

use syncline_model::builtin::CONNECTION;
use syncline_model::builtin::approval::{APPROVAL, ProposedChange};
use syncline_model::envelope::{Action, Body, Envelope, Intervention};
use syncline_model::ownership::OPERATOR;
use syncline_model::people::sender;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

pub use syncline_model::builtin::OPERATION;

/// Prefix of the terms of entities on which a person has acted: `acted:2026-11-23` and `acted:2026-11-23T09`.
const ACTED: &str = "acted:";

/// The event that records a person's action on the node itself, e.g. pausing a connector.
pub const OPERATED: &str = "operation.done";

/// The event that a person has signed in to a system.
const CONNECTED: &str = "connection.opened";

/// The verbs of all actions, for filters.
pub const VERBS: [&str; 22] = [
    "retry",
    "resolve",
    "continue",
    "cancel",
    "decide",
    "command",
    "migrate",
    "triage",
    "propose",
    "approve",
    "reject",
    "withdraw",
    "connect",
    "pause",
    "resume",
    "reconcile",
    "order",
    "confirm",
    DEPLOY,
    SIGN_IN,
    "export",
    "erase",
];

/// The verb of deployments.
pub const DEPLOY: &str = "deploy";

/// The verb of signing in to the console, and out of it.
pub const SIGN_IN: &str = "sign_in";

/// The words in the names of fields with bank details.
const BANK_FIELDS: [&str; 9] = [
    "iban",
    "bic",
    "swift",
    "bank_account",
    "bank_details",
    "bank_code",
    "account_number",
    "routing_number",
    "sort_code",
];

/// Returns true if the path of a field contains the words of `wanted`, in any spelling. `bank` stands for all bank details.
pub fn is_field_named(path: &str, wanted: &str) -> bool {
    let path = split_words(path);
    let is_named = |name: &str| path.contains(&split_words(name));
    if wanted.eq_ignore_ascii_case("bank") { BANK_FIELDS.into_iter().any(is_named) } else { is_named(wanted) }
}

/// Returns the words of a name in lower case, each between spaces.
fn split_words(name: &str) -> String {
    let (mut words, mut last) = (String::new(), ' ');
    for letter in name.chars() {
        if letter.is_alphanumeric() {
            let is_start = !last.is_alphanumeric() || (last.is_lowercase() && letter.is_uppercase());
            words.extend(is_start.then_some(' ').into_iter().chain(letter.to_lowercase()));
        }
        last = letter;
    }
    words + " "
}

/// An action of a person, as the activity list shows it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PersonAction {
    /// The person, by the name of their token or sign-in.
    pub by: Arc<str>,
    /// The kind of action, one of [`VERBS`].
    pub verb: String,
    /// The action, in words that follow the person's name: `chose “Approve”`.
    pub words: String,
    /// The reason; empty if they gave none.
    pub reason: Arc<str>,
    /// The subject of the action, if it is not the entity that has the record.
    pub about: Option<String>,
}

/// Returns the action of the person who sent a message; `None` if no person sent it. Timers and data of systems are never actions.
pub fn find_person_action(envelope: &Envelope) -> Option<PersonAction> {
    match &envelope.body {
        Body::Intervention(by) => Some(describe_intervention(by)),
        Body::Command(command) => {
            let text = |name: &str| command.data.get(name).and_then(Value::as_text).unwrap_or_default();
            let (by, reason) = match sender::token(&envelope.source) {
                Some(token) => (token, text("reason")),
                None if *envelope.source == *OPERATOR => (text("by"), text("reason")),
                None => return None,
            };
            let (verb, words) = match (envelope.subject.kind(), &*command.name) {
                ("deployment", "deployment.apply") => (DEPLOY, "deployed an integration".to_owned()),
                ("deployment", "deployment.end") => {
                    (DEPLOY, "returned each node to its own files".to_owned())
                }
                (_, name) => ("command", format!("sent `{name}`")),
            };
            Some(PersonAction {
                by: by.into(),
                verb: verb.to_owned(),
                words,
                reason: reason.into(),
                about: None,
            })
        }
        Body::Event(event) => {
            // Only the program itself sends events to these entities.
            if ![APPROVAL, OPERATION, CONNECTION].contains(&envelope.subject.kind()) {
                return describe_sent_event(envelope, &event.name);
            }
            let text = |name: &str| event.data.get(name).and_then(Value::as_text).unwrap_or_default();
            let about = |name: &str| Some(text(name).to_owned()).filter(|about| !about.is_empty());
            let (verb, words, about) = match &*event.name {
                OPERATED => (text("verb"), text("words").to_owned(), about("about")),
                CONNECTED => ("connect", format!("signed in to {}", text("title")), about("connector")),
                name => {
                    let (verb, past) = match name.strip_prefix(APPROVAL)? {
                        ".proposed" => ("propose", "proposed"),
                        ".approved" => ("approve", "approved"),
                        ".rejected" => ("reject", "rejected"),
                        ".withdrawn" => ("withdraw", "withdrew"),
                        _ => return None,
                    };
                    (verb, format!("{past}: {}", text("summary")), about("to"))
                }
            };
            let (by, reason) = (text("by").into(), text("reason").into());
            Some(PersonAction { by, verb: verb.to_owned(), words, reason, about })
        }
        Body::Outcome(_) | Body::Timer(_) => None,
    }
}

/// Describes an event that was sent with a token; `None` for any other, whose evidence names a secret at most.
fn describe_sent_event(envelope: &Envelope, name: &str) -> Option<PersonAction> {
    if envelope.source.split_once(':')?.0 != sender::EVENT {
        return None;
    }
    let by = envelope.evidence.as_ref()?.key_id.clone()?;
    let words = format!("sent `{name}`");
    Some(PersonAction { by, verb: "command".to_owned(), words, reason: "".into(), about: None })
}

fn describe_intervention(by: &Intervention) -> PersonAction {
    let (verb, words) = match &by.action {
        Action::Triage { change, .. } => ("triage", change.describe()),
        Action::Agreed(agreed) => {
            let (verb, words) = describe_change(&agreed.change);
            (verb, format!("{words}, approved by {}", agreed.approved_by))
        }
        action => match ProposedChange::of(action) {
            Some(change) => describe_change(&change),
            None => ("resolve", "decided".to_owned()),
        },
    };
    PersonAction { by: by.by.clone(), verb: verb.to_owned(), words, reason: by.reason.clone(), about: None }
}

fn describe_change(change: &ProposedChange) -> (&'static str, String) {
    let fields = change.corrections().as_map().into_iter().flatten().map(|(path, _)| path.as_str());
    let fields = fields.collect::<Vec<_>>().join(", ");
    let corrected = if fields.is_empty() { String::new() } else { format!(", and corrected {fields}") };
    match change {
        ProposedChange::Retry { .. } => ("retry", format!("tried it again{corrected}")),
        ProposedChange::Resolve { .. } => ("resolve", "marked a problem as done".to_owned()),
        ProposedChange::SendOn { to, .. } => ("continue", format!("continued in “{}”", to.replace('_', " "))),
        ProposedChange::Cancel { .. } => ("cancel", "cancelled it".to_owned()),
        ProposedChange::Decide { choice, .. } => ("decide", format!("chose “{choice}”{corrected}")),
        ProposedChange::Command { name, .. } | ProposedChange::Event { name, .. } => {
            ("command", format!("sent `{name}`"))
        }
        ProposedChange::Migrate(migration) => ("migrate", format!("moved it to version {}", migration.to)),
        ProposedChange::TakeSide { system, ours: true } => {
            ("reconcile", format!("sent our values to {system}"))
        }
        ProposedChange::TakeSide { system, .. } => ("reconcile", format!("took the values of {system}")),
        ProposedChange::SetPaused { connector, paused: true, .. } => ("pause", format!("paused {connector}")),
        ProposedChange::SetPaused { connector, .. } => ("resume", format!("resumed {connector}")),
    }
}

/// Returns the index terms for the day and hour of a message; none if no person sent it.
pub fn list_terms(envelope: &Envelope) -> impl Iterator<Item = Arc<str>> {
    let at = find_person_action(envelope).map(|_| envelope.at);
    at.into_iter().flat_map(|at| [day_term(at), hour_term(at)])
}

/// Returns the term of the day of `at`, in UTC.
pub fn day_term(at: Timestamp) -> Arc<str> {
    format!("{ACTED}{:.10}", at.to_string()).into()
}

/// Returns the term of the hour of `at`, in UTC.
pub fn hour_term(at: Timestamp) -> Arc<str> {
    format!("{ACTED}{:.13}", at.to_string()).into()
}

#[cfg(test)]
mod tests {
    use syncline_model::envelope::{Command, Event, Evidence, RawBytes, TimerFired};
    use syncline_model::id::EntityId;

    use super::*;

    fn envelope(source: &str, body: Body) -> Envelope {
        let at = Timestamp::parse("2026-11-23T09:59:59.999Z").expect("it is a time");
        let kind = if source == "schedule" { APPROVAL } else { "order" };
        let subject = EntityId::new(kind, "SO-1").expect("it is an id");
        Envelope { source: source.into(), ..Envelope::from_schedule(subject, "m1", body, at) }
    }

    fn event(name: &str, data: &[(&str, &str)]) -> Body {
        let data = Value::map(data.iter().map(|(name, text)| (*name, Value::from(*text))));
        Body::Event(Event { name: name.into(), data })
    }

    #[test]
    fn an_act_says_who_did_what_and_why() {
        let command = |data: &[(&str, &str)]| {
            let data = Value::map(data.iter().map(|(name, text)| (*name, Value::from(*text))));
            Body::Command(Command { name: "order.cancel".into(), data })
        };
        let intervention = |action| {
            Body::Intervention(Intervention { by: "anna".into(), reason: "they pay".into(), action })
        };
        let set = Value::map([("terms", Value::Int(30))]);
        for (source, body, told) in [
            ("api:anna", command(&[]), Some("anna command: sent `order.cancel` ()")),
            (
                "operator",
                command(&[("by", "anna"), ("reason", "x")]),
                Some("anna command: sent `order.cancel` (x)"),
            ),
            ("crm", command(&[("by", "anna")]), None),
            (
                "operator",
                intervention(Action::Retry { exception: 7, set }),
                Some("anna retry: tried it again, and corrected terms (they pay)"),
            ),
            (
                "operator",
                intervention(Action::Cancel { exception: 7 }),
                Some("anna cancel: cancelled it (they pay)"),
            ),
            (
                "schedule",
                event(
                    "approval.approved",
                    &[("by", "boris"), ("summary", "Cancel order/SO-1"), ("to", "order/SO-1")],
                ),
                Some("boris approve: approved: Cancel order/SO-1 ()"),
            ),
            (
                "schedule",
                event("approval.proposed", &[("by", "anna"), ("summary", "x")]),
                Some("anna propose: proposed: x ()"),
            ),
            (
                "schedule",
                event(
                    OPERATED,
                    &[("by", "ops"), ("verb", "pause"), ("words", "paused erp"), ("reason", "upgrade")],
                ),
                Some("ops pause: paused erp (upgrade)"),
            ),
            ("crm", event("approval.approved", &[("by", "anna")]), None),
            ("timer", Body::Timer(TimerFired { name: "x".into(), token: 1 }), None),
        ] {
            let act = find_person_action(&envelope(source, body));
            let found = act.map(|act| format!("{} {}: {} ({})", act.by, act.verb, act.words, act.reason));
            assert_eq!(found.as_deref(), told);
        }
    }

    #[test]
    fn an_event_is_an_act_of_the_token_that_sent_it() {
        for (source, by) in [("event:shop", Some("anna")), ("crm", None)] {
            let mut sent = envelope(source, event("order.changed", &[]));
            sent.evidence =
                Some(Evidence { content_type: None, key_id: Some("anna".into()), body: RawBytes([].into()) });
            assert_eq!(find_person_action(&sent).map(|act| act.by).as_deref(), by);
        }
    }

    #[test]
    fn bank_details_are_known_by_whole_words() {
        for path in ["iban", "new_iban", "payee.bankAccount.0", "BIC"] {
            assert!(is_field_named(path, "bank"), "{path}");
        }
        assert!(!is_field_named("cubic_metres", "bank") && !is_field_named("bank_verdict", "bank"));
        assert!(is_field_named("lines.0.tax_class", "Tax class"));
    }

    #[test]
    fn an_act_is_found_by_its_day_and_hour() {
        let act = envelope("api:anna", Body::Command(Command { name: "x".into(), data: Value::Null }));
        let terms: Vec<_> = list_terms(&act).collect();
        assert_eq!(terms, ["acted:2026-11-23".into(), "acted:2026-11-23T09".into()]);
        assert_eq!(list_terms(&envelope("crm", event("x", &[]))).count(), 0);
    }
}
