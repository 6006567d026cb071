//! Timers: set on entering a state, cleared on leaving it, fired by the host when due.

use std::sync::Arc;

use syncline_model::decision::{Change, Exception, ExceptionClass, Rejection, Verdict};
use syncline_model::envelope::{Body, TimerFired};
use syncline_model::ownership::PROCESS;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::{Draft, MILESTONE, Payload};
use crate::process::parse::read_time;
use crate::process::{StateDef, Timer, TimerDue};
use crate::rules::RuleInput;

impl<'a> Draft<'a> {
    /// Sets the timers of a state that is entered.
    pub(super) fn set_timers(&mut self, state: &StateDef) -> Result<(), Rejection> {
        for timer in &state.timers {
            if let Some(due) = self.compute_due(timer, self.envelope.at)?
                && (due > self.envelope.at || !self.is_firing(&timer.name))
            {
                self.change(Change::TimerSet { name: timer.name.clone(), due });
            }
        }
        Ok(())
    }

    /// Returns when a timer is due if its state was entered at `since`; `None` while its date is unknown.
    pub(super) fn compute_due(
        &self,
        timer: &Timer,
        since: Timestamp,
    ) -> Result<Option<Timestamp>, Rejection> {
        let (time, before) = match &timer.due {
            TimerDue::After(span) | TimerDue::Every(span) => return Ok(Some(since.plus(*span))),
            TimerDue::At { time, before } => (time, *before),
        };
        let problem =
            |problem: String| Rejection::Expression(format!("`at` at {}: {problem}", timer.place).into());
        let nothing = Payload::empty();
        let value =
            time.eval_optional(&self.scope(&nothing).as_scope()).map_err(|e| problem(e.to_string()))?;
        let Some(value) = value else { return Ok(None) };
        Ok(Some(read_time(&value).map_err(problem)?.minus(before)))
    }

    /// Returns true if this timer triggered the current decision. A date in the past fires once, not in a loop.
    fn is_firing(&self, name: &Arc<str>) -> bool {
        matches!(&self.envelope.body, Body::Timer(fired) if fired.name == *name)
    }

    pub(super) fn handle_timer(&mut self, fired: &TimerFired) -> Result<Verdict, Rejection> {
        if self.is_stranded_check(fired) {
            return Ok(Verdict::Applied);
        }
        if self.is_unclaimed_check(fired) {
            self.open_unclaimed();
            return Ok(Verdict::Applied);
        }
        if !self.is_set(fired) {
            return Err(Rejection::Stale);
        }
        self.writer = PROCESS.into();
        self.clear_timer(fired);
        let before = self.mark();
        if let Err(problem) = self.follow_timer(&fired.name) {
            self.roll_back(before);
            self.park_timer(fired, &problem);
        }
        Ok(Verdict::Applied)
    }

    /// Returns true if the fired timer is still set.
    pub(super) fn is_set(&self, fired: &TimerFired) -> bool {
        self.state.timers.get(&fired.name).is_some_and(|(token, _)| *token == fired.token)
    }

    /// Clears a timer that has fired; sets a repeating one for its next time.
    pub(super) fn clear_timer(&mut self, fired: &TimerFired) {
        let Some((_, due)) = self.state.timers.get(&fired.name).copied() else { return };
        self.change(Change::TimerCleared { name: fired.name.clone() });
        self.repeat_timer(&fired.name, due);
    }

    /// Sets a repeating timer again, keeping its rhythm. Missed firings are combined into one.
    fn repeat_timer(&mut self, name: &Arc<str>, due: Timestamp) {
        let Some(TimerDue::Every(span)) = self.find_timer(name).map(|timer| &timer.due) else { return };
        let span_ms = span.as_millis().max(1);
        let missed = self.envelope.at.since(due).as_millis() / span_ms;
        let ahead = u64::try_from(span_ms.saturating_mul(missed + 1)).unwrap_or(u64::MAX);
        let due = due.plus(std::time::Duration::from_millis(ahead));
        debug_assert!(
            due > self.envelope.at,
            "timer `{name}` is set for the past, and would fire without end"
        );
        self.change(Change::TimerSet { name: name.clone(), due });
    }

    /// Takes the transition of a state's timer, or marks a milestone as missed.
    pub(super) fn follow_timer(&mut self, name: &Arc<str>) -> Result<(), Rejection> {
        if let Some(milestone) = name.strip_prefix(MILESTONE) {
            return self.mark_missed(milestone);
        }
        let Some(timer) = self.find_timer(name) else { return Ok(()) };
        let ruled = self.process.rules.as_ref().and_then(|rules| Some((rules, rules.dues.get(name)?)));
        match ruled {
            Some((rules, due)) => self.follow_rules(rules, RuleInput::Due(&due.value), &Payload::empty())?,
            None => self.take_first(&timer.then, &Payload::empty())?,
        };
        Ok(())
    }

    /// Returns the current state's timer with this name.
    fn find_timer(&self, name: &str) -> Option<&'a Timer> {
        self.process.states.get(&self.state.status)?.timers.iter().find(|timer| &*timer.name == name)
    }

    /// Defers a timer on which an expression failed, and opens an exception. Rejecting it would make it fire forever.
    pub(super) fn park_timer(&mut self, fired: &TimerFired, problem: &Rejection) {
        let is_reported = |e: &Exception| {
            e.class == ExceptionClass::Mapping
                && e.detail.get("timer").and_then(Value::as_text) == Some(&fired.name)
        };
        if self.state.exceptions.values().any(is_reported) {
            return;
        }
        let id = self.find_free_id();
        let summary = format!("timer `{}` waits: {problem}", fired.name);
        self.change(Change::Deferred { id: id.clone(), body: Body::Timer(fired.clone()) });
        let detail = Value::map([("message", Value::from(&*id)), ("timer", Value::from(&*fired.name))]);
        self.open_exception(&fired.name, ExceptionClass::Mapping, None, summary, detail, "");
    }
}
