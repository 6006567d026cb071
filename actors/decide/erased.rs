//! Decides for an entity whose personal data was erased. Its process no longer runs: it would pass erased values on, or take new ones in.

use syncline_model::decision::{Change, ExceptionClass, Rejection, Verdict};
use syncline_model::envelope::{Action, Body};
use syncline_model::value::Value;

use super::Draft;
use crate::process::personal::{ERASURE_EVENT, is_erased};
use crate::process::record::MISSING;

/// Number of open exceptions from which further late events show only in the history.
const EXCEPTIONS_MAX: usize = 20;

impl Draft<'_> {
    /// Returns true if the message tells of an erasure, or is for an erased entity.
    pub(super) fn concerns_erasure(&self) -> bool {
        is_erased(&self.state) || self.is_erasure_event()
    }

    fn report_after_erasure(&mut self, summary: String) {
        let about = format!("erasure {}", self.seq);
        self.open_exception(&about, ExceptionClass::Failure, None, summary, Value::Null, "");
    }

    fn is_erasure_event(&self) -> bool {
        self.envelope.body.name() == ERASURE_EVENT && &*self.envelope.source == "schedule"
    }

    pub(super) fn handle_erased(&mut self) -> Result<Verdict, Rejection> {
        let envelope = self.envelope;
        let refusal = Rejection::Forbidden(
            "the personal data of this record was erased, so it no longer changes".into(),
        );
        match &envelope.body {
            _ if !is_erased(&self.state) => {}
            _ if self.is_erasure_event() => {
                for name in self.state.timers.clone().into_keys() {
                    self.change(Change::TimerCleared { name });
                }
            }
            Body::Event(event) => {
                if *event.name != *MISSING && self.state.exceptions.len() < EXCEPTIONS_MAX {
                    let summary = format!(
                        "`{}` from {} arrived after this record was erased, and had no effect. Its personal data is erased too. Handle it in that system, and mark this as done",
                        event.name, envelope.source
                    );
                    self.report_after_erasure(summary);
                }
                return Ok(self.ignore(refusal));
            }
            Body::Command(_) => return Err(refusal),
            Body::Outcome(outcome) => {
                let effect = self.settle(outcome).ok_or(Rejection::Stale)?;
                self.report_after_erasure(format!(
                    "This record is erased, so it stays in the state {} and its call to {} is not followed up. Check it in that system",
                    self.state.status, effect.connector
                ));
            }
            Body::Timer(timer) if self.is_set(timer) => {
                self.change(Change::TimerCleared { name: timer.name.clone() });
            }
            Body::Timer(_) => return Err(Rejection::Stale),
            Body::Intervention(by) => match by.action {
                Action::Triage { .. } => return self.handle_intervention(by),
                Action::Resolve { exception, .. } => {
                    self.find_exception(exception)?;
                    self.change(Change::Closed { exception, by: by.by.clone(), reason: by.reason.clone() });
                }
                _ => return Err(refusal),
            },
        }
        Ok(Verdict::Applied)
    }
}
