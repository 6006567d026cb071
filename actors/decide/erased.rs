//! Decides for an entity whose personal data was erased. Its process no longer runs: it would pass erased values on, or take new ones in.

use syncline_model::decision::{Change, ExceptionClass, Rejection, Verdict};
use syncline_model::envelope::{Action, Body, OutcomeClass};
use syncline_model::value::Value;

use super::Draft;
use crate::process::Transition;
use crate::process::personal::{ERASURE_EVENT, is_erased};
use crate::process::record::MISSING;

/// Number of open exceptions from which further late events show only in the history.
const EXCEPTIONS_MAX: usize = 20;

/// The words by which the exception about a late event is known.
const ARRIVED: &str = "arrived after this record was erased";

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

    /// Takes the state that the entity had at its erasure, if a restore has taken it back. Its process would never get there again.
    fn catch_up(&mut self, erased: &Value) {
        let process = self.process;
        let status = erased.get("status").and_then(Value::as_text);
        let Some((status, def)) = status.and_then(|status| process.states.get_key_value(status)) else {
            return;
        };
        for effect in self.state.pending.clone().into_keys() {
            self.change(Change::Settled { effect, class: OutcomeClass::Cancelled, result: Value::Null });
        }
        for waiting in self.state.deferred.clone() {
            self.change(Change::Resumed { id: waiting.id });
        }
        self.close_exceptions(
            |open| !open.summary.contains(ARRIVED),
            "it had gone further before the restore",
        );
        for field in process.fields.keys() {
            let value = erased.get("fields").and_then(|fields| fields.get(field));
            if value != self.state.field(field) {
                self.change(Change::Assigned {
                    field: field.as_str().into(),
                    value: value.cloned().unwrap_or_default(),
                });
            }
        }
        self.change(Change::Entered { state: status.clone() });
        for name in erased.get("reached").and_then(Value::as_list).unwrap_or_default() {
            if let Some(name) = name.as_text().filter(|name| !self.state.reached.contains(*name)) {
                self.change(Change::MilestoneReached { name: name.into() });
            }
        }
        if let Some(ending) = def.end {
            self.end_instance(ending);
        }
    }

    /// Ends an entity that was only waiting for its end. Its timer no longer runs, so it would never be archived or deleted.
    fn end_early(&mut self) {
        let process = self.process;
        let may_end = self.state.ending.is_none() && self.state.pending.is_empty();
        let is_resting =
            process.personal.as_ref().is_some_and(|rules| rules.is_at_rest(process, &self.state));
        let Some([timer]) = process.states.get(&self.state.status).map(|state| &state.timers[..]) else {
            return;
        };
        let next = match (&process.rules, &timer.then[..]) {
            (Some(rules), _) => (rules.book.find_end)(&self.state.status),
            (None, [Transition { when: None, to, .. }]) => to.as_deref(),
            (None, _) => None,
        };
        if let Some((to, def)) = next.and_then(|to| process.states.get_key_value(to))
            && let Some(ending) = def.end
            && may_end
            && is_resting
        {
            self.change(Change::Entered { state: to.clone() });
            self.end_instance(ending);
        }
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
                self.catch_up(envelope.body.data().unwrap_or(&Value::Null));
                self.end_early();
            }
            Body::Event(event) => {
                if *event.name != *MISSING && self.state.exceptions.len() < EXCEPTIONS_MAX {
                    let summary = format!(
                        "`{}` from {} {ARRIVED}, and had no effect. Its personal data is erased too. If it reports something new, such as a refund, nothing of that is booked or passed on: look it up there, enter it in the other systems by hand, and mark this as done",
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
