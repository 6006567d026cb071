//! Opens and closes the exceptions of an instance.

use std::sync::Arc;

use syncline_model::decision::{Change, Effect, Exception, ExceptionClass, Rejection, exception_number};
use syncline_model::envelope::{Outcome, OutcomeClass};
use syncline_model::id::EffectId;
use syncline_model::value::Value;

use super::Draft;
use super::rules::find_refusal;
use crate::process::FailurePath;

impl Draft<'_> {
    /// Opens an exception and returns its number. `about` names its subject: an effect, a message, a state … An exception that reopens
    /// after a retry keeps the date of the first one.
    pub(super) fn open_exception(
        &mut self,
        about: &str,
        class: ExceptionClass,
        effect: Option<EffectId>,
        summary: String,
        detail: Value,
        owner: &str,
    ) -> u64 {
        let number = exception_number(self.seq, self.exceptions);
        assert!(!self.state.exceptions.contains_key(&number), "exception {number} is open already");
        self.exceptions += 1;
        let owner = self.owner_or_team(owner);
        self.change(Change::Opened(Exception {
            number,
            class,
            effect,
            summary: summary.into(),
            detail,
            owner,
        }));
        let about: Arc<str> =
            format!("{} {about}", if effect.is_some() { "effect" } else { class.word() }).into();
        let known = self.state.troubles.iter().filter(|trouble| trouble.is_retried(&about));
        let first_at = known.map(|trouble| trouble.first_at).min().unwrap_or(self.envelope.at);
        self.change(Change::Dated { exception: number, about, first_at });
        number
    }

    /// Opens an exception about an effect and parks the effect for a retry. Returns the exception's number.
    pub(super) fn open_for_effect(
        &mut self,
        effect: &Effect,
        outcome: &Outcome,
        class: ExceptionClass,
        owner: &str,
    ) -> u64 {
        let summary =
            format!("{}.{} ({}): {}", effect.connector, effect.operation, effect.name, outcome.detail);
        let detail = Value::map([
            ("input", effect.input.clone()),
            ("answer", outcome.result.clone()),
            ("status", outcome.status.map_or(Value::Null, |status| Value::Int(i64::from(status)))),
            ("attempts", Value::Int(i64::from(outcome.attempts))),
        ]);
        let exception = self.open_exception(&effect.name, class, Some(effect.id), summary, detail, owner);
        self.change(Change::Parked { exception, effect: effect.clone() });
        exception
    }

    pub(super) fn open_unhandled(&mut self, effect: &Effect, outcome: &Outcome) {
        let failure =
            self.process.effects.get(&effect.name).map_or(FailurePath::Exception, |def| def.failure);
        let class = match (outcome.class, failure) {
            (OutcomeClass::Ok | OutcomeClass::Cancelled, _) | (_, FailurePath::Ignore) => return,
            (OutcomeClass::Failed, _) => ExceptionClass::Failure,
            (OutcomeClass::Dead, _) => ExceptionClass::DeadLetter,
        };
        if let Some(reason) = find_refusal(&outcome.result).filter(|_| self.process.rules.is_some()) {
            let refusal = Outcome { detail: reason.into(), result: Value::Null, ..outcome.clone() };
            self.open_for_effect(effect, &refusal, ExceptionClass::Failure, "");
        } else {
            self.open_for_effect(effect, outcome, class, "");
        }
    }

    /// Opens an exception for an effect whose outcome cannot be processed. A person can retry the effect or enter its result.
    pub(super) fn open_unprocessable(&mut self, effect: &Effect, outcome: &Outcome, why: &Rejection) {
        let class = match effect.undoes {
            Some(_) => ExceptionClass::Compensation,
            None => ExceptionClass::DeadLetter,
        };
        let detail =
            format!("it ended `{}`, but the process cannot use this outcome: {why}", outcome.class.word())
                .into();
        let outcome = Outcome { detail, result: Value::Null, ..outcome.clone() };
        let exception = self.open_for_effect(effect, &outcome, class, "");
        if let Some(system) = self.state.find_subscriber(effect.id).cloned() {
            self.mark_update_failed(&system, exception);
        }
    }

    /// Opens an exception about a message that must not be overlooked, and that no state will use any more.
    pub(super) fn open_unused(&mut self, id: &Arc<str>, message: &str) {
        let summary = format!("`{message}` had no effect, because this has ended as `{}`", self.state.status);
        let detail = Value::map([("message", Value::from(&**id))]);
        self.open_exception(id, ExceptionClass::Mapping, None, summary, detail, "");
    }

    /// Records that the problems behind these exceptions may persist although the exceptions are about to be closed.
    pub(super) fn mark_persisting(&mut self, which: impl Fn(&Exception) -> bool) {
        let is_dated =
            |number: u64| self.state.troubles.iter().any(|trouble| trouble.exception == Some(number));
        let open = self.state.exceptions.values().filter(|exception| which(exception));
        let lasting: Vec<u64> = open.map(|exception| exception.number).filter(|n| is_dated(*n)).collect();
        for exception in lasting {
            self.change(Change::Lasts { exception });
        }
    }

    /// Returns `owner`, or the process's team if it is empty.
    pub(super) fn owner_or_team(&self, owner: &str) -> Arc<str> {
        if owner.is_empty() { self.process.owner.team.clone() } else { owner.into() }
    }

    pub(super) fn close_exceptions(&mut self, which: impl Fn(&Exception) -> bool, reason: &str) {
        let numbers: Vec<u64> =
            self.state.exceptions.values().filter(|e| which(e)).map(|e| e.number).collect();
        for exception in numbers {
            self.change(Change::Closed { exception, by: "process".into(), reason: reason.into() });
        }
    }
}
