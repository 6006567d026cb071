//! Revisions of a source: older messages have no effect, and equal ones are duplicates.

use std::sync::Arc;

use syncline_model::decision::{Change, Rejection};
use syncline_model::ownership::{Freshness, classify_revision};
use syncline_model::value::Value;

use super::{Draft, Payload};

impl Draft<'_> {
    /// Returns true if messages of this type carry a revision.
    pub(super) fn has_revision(&self, name: &str) -> bool {
        self.process.messages.get(name).is_some_and(|def| def.revision.is_some())
    }

    /// Returns the change that records the message's revision if the message takes effect; `None` for a type without revisions.
    ///
    /// # Errors
    /// The revision is older than, or equal to, the newest from its source, or it cannot be compared.
    pub(super) fn check_revision(
        &mut self,
        name: &Arc<str>,
        payload: &Payload,
    ) -> Result<Option<Change>, Rejection> {
        let process = self.process;
        let def = process.messages.get(name).and_then(|def| def.revision.as_ref());
        let Some(expr) = def else { return Ok(None) };
        let revision = expr
            .eval(&self.scope(payload).as_scope())
            .map_err(|error| Rejection::Expression(format!("revision of `{name}`: {error}").into()))?;
        let source = self.system();
        let newest = self.state.origins.as_ref().and_then(|origins| origins.revisions.get(&source));
        let digest = payload.digest();
        let text = |value: &Value| -> Arc<str> { value.to_plain_text().into() };
        match (classify_revision(newest, &revision, digest), newest) {
            (Some(Freshness::Older), Some(newest)) => Err(Rejection::Outdated {
                source_name: source,
                revision: text(&revision),
                newest: text(&newest.revision),
            }),
            (Some(Freshness::Same), _) => {
                Err(Rejection::Repeated { source_name: source, revision: text(&revision) })
            }
            (Some(_), _) => {
                self.revision = Some(revision.clone());
                Ok(Some(Change::Revised { source, revision, digest }))
            }
            (None, newest) => {
                let before = newest.map_or_else(String::new, |newest| {
                    format!(", or cannot be compared with the {} before it", newest.revision.kind_name())
                });
                let said = revision.kind_name();
                let problem = format!("revision of `{name}`: {said} is not a number, time or text{before}");
                Err(Rejection::Expression(problem.into()))
            }
        }
    }
}
