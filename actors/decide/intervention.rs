//! Interventions: a person retries or resolves an exception.

use syncline_model::builtin::approval::APPROVAL;
use syncline_model::builtin::letter::ENTITY;
use syncline_model::decision::{Change, Effect, Exception, ExceptionClass, Rejection, Verdict};
use syncline_model::envelope::{Action, Body, Intervention, Outcome, OutcomeClass};
use syncline_model::ownership::OPERATOR;
use syncline_model::people::triage::TriageChange;
use syncline_model::value::Value;

use super::by_hand::reject;
use super::sync::find_question;
use super::{Draft, Payload, TriggerResult};
use crate::process::Trigger;

impl Draft<'_> {
    pub(super) fn handle_intervention(&mut self, intervention: &Intervention) -> Result<Verdict, Rejection> {
        self.writer = OPERATOR.into();
        if *self.process.name == *APPROVAL && !matches!(intervention.action, Action::Triage { .. }) {
            let how = "approve or reject it on the page Approvals, or with `syncline approvals`";
            return Err(Rejection::Forbidden(how.into()));
        }
        match &intervention.action {
            Action::Retry { exception, set } => {
                self.retry(intervention, &self.find_exception(*exception)?, set)?;
            }
            Action::Resolve { exception, result } => {
                self.resolve(intervention, &self.find_exception(*exception)?, result)?;
            }
            Action::Migrate(migration) => {
                self.migrate(migration)?;
                if !migration.enter {
                    self.retry_parked_messages(intervention);
                }
            }
            Action::SendOn { exception, to } => {
                self.move_to_state(intervention, &self.find_exception(*exception)?, to)?;
            }
            Action::Cancel { exception } => {
                self.cancel(intervention, &self.find_exception(*exception)?)?;
            }
            Action::Decide(taken) => return self.take_choice(intervention, taken),
            Action::Triage { exception, change } => self.triage(intervention, *exception, change)?,
            Action::Agreed(agreed) => return self.apply_approved(intervention, agreed),
        }
        Ok(Verdict::Applied)
    }

    /// Records a change of an exception's triage: assignee, snooze, tags or comments.
    fn triage(&mut self, by: &Intervention, exception: u64, change: &TriageChange) -> Result<(), Rejection> {
        self.find_exception(exception)?;
        let known = self.state.triage_of(exception).cloned().unwrap_or_default();
        known.check(change, self.envelope.at).map_err(reject)?;
        let (by, change) = (by.by.clone(), change.clone());
        self.change(Change::Triaged { exception, by, change });
        Ok(())
    }

    pub(super) fn find_exception(&self, number: u64) -> Result<Exception, Rejection> {
        self.state.exceptions.get(&number).cloned().ok_or(Rejection::NoException(number))
    }

    /// Continues after an exception: repeats its call, resumes its hold or stalled state, or settles its conflict.
    fn retry(&mut self, by: &Intervention, exception: &Exception, set: &Value) -> Result<(), Rejection> {
        if exception.class == ExceptionClass::Conflict {
            return self.resolve_conflict(by, exception, set);
        }
        if find_unconfirmed(exception).is_some()
            && exception.detail.path("answer.repeatable") == Some(&Value::Bool(false))
        {
            let why = "the call was applied, and a retry could apply it twice: correct it in that system, then resolve the exception";
            return Err(Rejection::Expression(why.into()));
        }
        if let Some(system) = self.find_failed_subscriber(exception.number) {
            return self.retry_update(by, exception, set, &system);
        }
        let parked = self.state.parked.get(&exception.number).cloned();
        self.set_by_hand(exception, set)?;
        match (exception.class, parked) {
            (ExceptionClass::Hold, _) => self.retry_hold(exception),
            // A guard may have waited for a corrected field. If nothing happens now either, a new exception is opened.
            (ExceptionClass::Stalled, _) => {
                self.close(by, exception);
                self.continue_after_effect()
            }
            (ExceptionClass::Mapping, _) => self.retry_message(by, exception),
            (ExceptionClass::Failure, Some(effect)) if !set.is_null() => {
                // The system rejected the call and so cannot have acted on it: corrected data go out as a new effect with a new key.
                self.close(by, exception);
                match &self.process.rules {
                    Some(rules) => self.repeat_ruled(rules, &effect.name),
                    None => self.emit(&effect.name, &Payload::empty()),
                }
            }
            (ExceptionClass::Failure, Some(effect)) if *effect.connector == *ENTITY => {
                self.close(by, exception);
                self.resend(effect);
                Ok(())
            }
            // The input of the compensating call could not be computed, so it was never sent.
            (ExceptionClass::Compensation, Some(effect)) if effect.input.is_null() => {
                self.close(by, exception);
                self.compensate_next()
            }
            (_, Some(effect)) => {
                self.close(by, exception);
                self.change(Change::Reissued(effect));
                Ok(())
            }
            (_, None) => Err(self.reject_action("retry", exception)),
        }
    }

    pub(super) fn retry_hold(&mut self, exception: &Exception) -> Result<(), Rejection> {
        match self.trigger(&Trigger::Retry, &Payload::empty())? {
            TriggerResult::Taken => Ok(()),
            TriggerResult::Guarded | TriggerResult::None => Err(match self.alone.get().copied() {
                Some(why) => Rejection::Forbidden(format!("this needs a second person: {why}").into()),
                None => self.reject_action("retry", exception),
            }),
        }
    }

    /// Retries the messages on which an expression of the former version failed. One that fails again keeps waiting in an exception.
    fn retry_parked_messages(&mut self, by: &Intervention) {
        let parked = self.state.exceptions.values().filter(|one| one.class == ExceptionClass::Mapping);
        for exception in parked.cloned().collect::<Vec<_>>() {
            let before = self.mark();
            if self.retry_message(by, &exception).is_err() {
                self.roll_back(before);
            }
        }
    }

    /// Retries a message on which an expression failed.
    fn retry_message(&mut self, by: &Intervention, exception: &Exception) -> Result<(), Rejection> {
        let Some(waiting) = self.find_deferred(exception) else {
            return Err(self.reject_action("retry", exception));
        };
        let parked = self.state.parked.get(&exception.number).cloned();
        self.close(by, exception);
        let outcome = match &waiting.body {
            Body::Outcome(outcome) => outcome.clone(),
            Body::Timer(timer) => {
                let name = timer.name.clone();
                self.change(Change::Resumed { id: waiting.id });
                return self.follow_timer(&name);
            }
            _ => return Ok(()), // `retry_deferred` tries it again, and opens a new exception if it fails.
        };
        self.change(Change::Resumed { id: waiting.id });
        let payload = Payload::from_outcome(&outcome);
        if let Some(effect) = parked {
            self.writer = effect.connector.clone();
            if effect.undoes.is_some() {
                self.handle_undo_outcome(&effect, &outcome);
            } else {
                let payload = self.read_outcome(&effect, &outcome)?;
                self.keep_result(&effect, &outcome, &payload)?;
                self.follow_outcome(&effect, &outcome, &payload)?;
            }
            return self.continue_after_effect();
        }
        // Deferred by an older version, which did not park the effect with it.
        let name = self.state.steps.iter().find(|s| s.effect == outcome.effect).map(|s| s.name.clone());
        if let Some(name) = name {
            if let Some(def) = self.process.effects.get(&name) {
                self.writer = def.connector.clone();
            }
            if let Some(def) = self.process.effects.get(&name) {
                self.assign(&def.keep, &payload)?;
            }
            self.trigger(&Trigger::Effect(name, outcome.class), &payload)?;
        }
        self.continue_after_effect()
    }

    /// Closes an exception without a retry. `check_stranded` verifies afterwards that the instance can still continue.
    fn resolve(&mut self, by: &Intervention, exception: &Exception, result: &Value) -> Result<(), Rejection> {
        self.check_result(exception, result)?;
        let result = find_unconfirmed(exception).filter(|_| result.is_null()).unwrap_or(result);
        if exception.class == ExceptionClass::Hold {
            // These only tell a person something, and end when that is seen to.
            if matches!(&*self.process.name, "balance" | "upkeep") {
                return self.retry(by, exception, &Value::Null);
            }
            return Err(self.reject_stranded(Some(exception)));
        }
        let parked = self.state.parked.get(&exception.number).cloned();
        let waiting =
            (exception.class == ExceptionClass::Mapping).then(|| self.find_deferred(exception)).flatten();
        let subscriber = self.find_failed_subscriber(exception.number);
        self.close(by, exception);
        if find_question(exception).is_some() {
            return self.settle_question(exception, false);
        }
        if exception.class == ExceptionClass::Conflict && !self.settle_conflict(exception) {
            self.resend_after_conflict(exception);
        }
        if let Some(system) = subscriber {
            return self.confirm_update(&system, parked.as_ref(), result);
        }
        if let Some(waiting) = waiting {
            self.change(Change::Resumed { id: waiting.id });
            self.check_answer_comes(waiting.body.name())?;
        }
        if exception.class == ExceptionClass::Stalled && !self.state.has_begun() {
            // Closing the exception about unclaimed messages discards them.
            self.drop_deferred();
        }
        let Some(effect) = parked else { return Ok(()) };
        if effect.undoes.is_none() && result.is_null() {
            self.check_answer_comes(&effect.name)?;
            // It was not applied, so there is nothing to undo.
            return self.compensate_next();
        }
        self.change(Change::Resolved { effect: effect.clone(), result: result.clone() });
        if effect.undoes.is_none() {
            self.writer = effect.connector.clone(); // the person answers for the system
            let outcome = build_outcome(by, &effect, result);
            let payload = self.read_outcome(&effect, &outcome)?;
            self.keep_result(&effect, &outcome, &payload)?;
            self.follow_outcome(&effect, &outcome, &payload)?;
            self.check_answer_comes(&effect.name)?;
        }
        self.continue_after_effect()
    }

    pub(super) fn find_deferred(
        &self,
        exception: &Exception,
    ) -> Option<syncline_model::entity::DeferredMessage> {
        let id = exception.detail.get("message").and_then(Value::as_text)?;
        self.state.deferred.iter().find(|waiting| &*waiting.id == id).cloned()
    }

    pub(super) fn close(&mut self, by: &Intervention, exception: &Exception) {
        if matches!(by.action, Action::Retry { .. }) {
            self.mark_persisting(|open| open.number == exception.number);
        }
        self.change(Change::Closed {
            exception: exception.number,
            by: by.by.clone(),
            reason: by.reason.clone(),
        });
    }

    pub(super) fn reject_action(&self, what: &str, exception: &Exception) -> Rejection {
        Rejection::Expression(
            format!(
                "you cannot {what} exception {} ({}) in state `{}`",
                exception.number,
                exception.class.word(),
                self.state.status
            )
            .into(),
        )
    }
}

/// Builds the outcome that a person enters on behalf of a system.
fn build_outcome(by: &Intervention, effect: &Effect, result: &Value) -> Outcome {
    Outcome {
        effect: effect.id,
        class: OutcomeClass::Ok,
        result: result.clone(),
        detail: format!("by {}: {}", by.by, by.reason).into(),
        status: None,
        attempts: 0,
    }
}

/// Returns the result of a call that was applied, but not as its operation expects. The outbox puts it into the dead letter.
fn find_unconfirmed(exception: &Exception) -> Option<&Value> {
    exception.detail.path("answer.unconfirmed")
}
