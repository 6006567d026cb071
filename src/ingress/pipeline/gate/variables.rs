//! Shows the variables that a source's expressions have for a quarantined message.

use syncline_expr::Scope;
use syncline_model::budget::Budget;
use syncline_model::value::Value;

use super::{ReceivedMessage, apply_upcasts, check_schema};
use crate::pipeline::replay::to_header_map;
use crate::{Ingress, ReplayInput};

impl Ingress {
    /// Returns the variables as a retry would have them, unmasked; `None` if the source is gone, or the bytes cannot be read. The evidence
    /// must be loaded. The body is upcast if it matches its schema.
    #[doc(hidden)]
    pub fn read_variables(&self, kept: &ReplayInput<'_>) -> Option<Vec<(String, Value)>> {
        let receiver = self.receivers.get(syncline_model::people::sender::system(kept.source))?;
        let (source, bytes) = (&receiver.source, &*kept.evidence.body.0);
        let (format, is_untyped) = source.evidence_format(kept.evidence);
        if format.has_statements() {
            return None;
        }
        let whole = format.read(bytes, bytes.len(), kept.evidence.content_type.as_deref()).ok()?.value;
        let json = whole.to_json();
        let found =
            receiver.identifier.find_stored_messages(&to_header_map(kept.headers), bytes, json.as_bytes());
        let message = found.ok().and_then(|messages| messages.into_iter().next());
        let id = message.as_ref().and_then(|one| one.identity.as_ref().ok());
        let id = id.filter(|identity| identity.dedupe == kept.id).map_or(kept.id, |identity| &identity.id);
        let (body, outer) = match message.as_ref().and_then(|one| Some((one.raw, one.element.as_ref()?))) {
            Some((raw, element)) => (Value::from_json(raw, raw.len()).ok()?, Some(element.read_outer())),
            None => (whole, None),
        };
        let meaning = source.messages.get(kept.event_type);
        let body =
            meaning.filter(|_| is_untyped).and_then(|rule| self.schemas.fit(rule, &body)).unwrap_or(body);
        let at = self.clock.now();
        let mut variables = vec![
            ("headers".to_owned(), kept.headers.clone()),
            (
                "message".to_owned(),
                Value::map([("id", Value::from(id)), ("type", Value::from(kept.event_type))]),
            ),
            ("now".to_owned(), Value::from(at.to_string())),
            ("outer".to_owned(), outer.unwrap_or_else(|| body.clone())),
        ];
        let received = ReceivedMessage {
            id,
            dedupe: kept.id,
            event_type: kept.event_type,
            sender: kept.source,
            body: &body,
            outer: None,
            headers: kept.headers,
            at,
            traceparent: None,
            is_untyped: false,
            evidence: kept.evidence.clone(),
        };
        let lifted = Budget::MESSAGE.enforce(|| {
            let about = variables.iter().fold(Scope::new(), |scope, (name, value)| scope.with(name, value));
            let with_body = about.clone().with("body", &body);
            let version = check_schema(source, meaning?, &self.schemas, &received, &with_body, None).ok()?;
            apply_upcasts(meaning?, &self.schemas, &received, version, &about).ok()?
        });
        variables.insert(0, ("body".to_owned(), lifted.unwrap_or(body)));
        Some(variables)
    }
}
