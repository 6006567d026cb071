//! Records which milestones an instance has reached, and escalates those that it has missed.

use std::sync::Arc;

use syncline_model::decision::{Change, Exception, ExceptionClass, Rejection};
use syncline_model::value::Value;

use super::{Draft, MILESTONE, Payload};

impl Draft<'_> {
    /// Records the milestones that the current state reaches, and clears their timers.
    pub(super) fn mark_reached(&mut self) {
        let process = self.process;
        for (name, milestone) in &process.milestones {
            if !milestone.reached_in.contains(&self.state.status) || self.state.reached.contains(name) {
                continue;
            }
            self.change(Change::MilestoneReached { name: name.clone() });
            let timer: Arc<str> = format!("{MILESTONE}{name}").into();
            if self.state.timers.contains_key(&timer) {
                self.change(Change::TimerCleared { name: timer });
            }
            let late = |e: &Exception| {
                e.class == ExceptionClass::Late
                    && e.detail.get("milestone").and_then(Value::as_text) == Some(name)
            };
            self.close_exceptions(late, "the milestone was reached after all");
        }
    }

    pub(super) fn mark_missed(&mut self, name: &str) -> Result<(), Rejection> {
        let process = self.process;
        let Some((name, milestone)) = process.milestones.get_key_value(name) else { return Ok(()) };
        let Some(within) = milestone.within else { return Ok(()) };
        self.change(Change::MilestoneMissed { name: name.clone() });
        let within = Value::from(format!("{}s", within.as_secs()));
        let summary =
            format!("milestone `{name}` was not reached in time; it is in state `{}`", self.state.status);
        let detail = Value::map([("milestone", Value::from(&**name)), ("within", within)]);
        self.open_exception(name, ExceptionClass::Late, None, summary, detail, &process.owner.team);
        for effect in &milestone.escalate {
            self.emit(effect, &Payload::empty())?;
        }
        Ok(())
    }
}
