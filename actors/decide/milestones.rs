//! Records which milestones an instance has reached, and escalates those that it has missed.

use std::sync::Arc;
use std::time::Duration;

use syncline_model::decision::{Change, Exception, ExceptionClass, Rejection};
use syncline_model::value::Value;

use super::{Draft, MILESTONE, Payload};

/// The cause of a milestone's timer that fires while its instance waits for a stalled system. The milestone is missed, but the system's
/// own exception stands for the instance's, so the timer is set again.
#[doc(hidden)]
pub const STALLED: &str = "stalled system";

/// The shortest and the longest time until then. Between them, it doubles.
const RECHECK_MIN: Duration = Duration::from_mins(5);
const RECHECK_MAX: Duration = Duration::from_hours(2);

/// Returns true for the timer of a milestone.
#[doc(hidden)]
pub fn is_milestone(timer: &str) -> bool {
    timer.starts_with(MILESTONE)
}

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
        let is_new = !self.state.missed.contains(name);
        if is_new {
            self.change(Change::MilestoneMissed { name: name.clone() });
        }
        if self.envelope.causation_id.as_deref() == Some(STALLED) {
            let wait =
                self.envelope.at.since(self.state.began_at.plus(within)).clamp(RECHECK_MIN, RECHECK_MAX);
            self.change(Change::TimerSet {
                name: format!("{MILESTONE}{name}").into(),
                due: self.envelope.at.plus(wait),
            });
        } else {
            self.report_missed(name, within);
        }
        for effect in milestone.escalate.iter().filter(|_| is_new) {
            self.emit(effect, &Payload::empty())?;
        }
        Ok(())
    }

    fn report_missed(&mut self, name: &str, within: Duration) {
        let (process, within) = (self.process, Value::from(format!("{}s", within.as_secs())));
        let summary =
            format!("milestone `{name}` was not reached in time; it is in state `{}`", self.state.status);
        let detail = Value::map([("milestone", Value::from(name)), ("within", within)]);
        self.open_exception(name, ExceptionClass::Late, None, summary, detail, &process.owner.team);
    }
}
