//! Finds the steps of a process as people see them: the usual way from the start to a successful end.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use syncline_model::decision::Ending;
use syncline_model::entity::State;
use syncline_model::envelope::OutcomeClass;
use syncline_model::time::Timestamp;

use super::{Process, StateDef, Trigger};

/// A step on an entity's path through its process.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RouteStep {
    /// The state of the process.
    pub state: Arc<str>,
    /// The entity's progress in this step.
    pub progress: StepProgress,
    /// The time at which the entity entered it last; `None` if that is unknown, or the step was not reached yet.
    pub entered_at: Option<Timestamp>,
}

/// The progress of an entity in a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StepProgress {
    /// The entity has completed the step.
    Done,
    /// The entity is there.
    Now,
    /// The entity is there, and needs a person.
    Held,
    /// The entity has not reached the step yet.
    Ahead,
    /// The entity has ended there without success.
    Stopped,
}

impl StepProgress {
    /// Returns the word used in the API.
    pub fn word(self) -> &'static str {
        match self {
            Self::Done => "done",
            Self::Now => "now",
            Self::Held => "held",
            Self::Ahead => "ahead",
            Self::Stopped => "stopped",
        }
    }
}

impl Process {
    /// Returns the states on the shortest path from the start to a successful end that has no failure and no manual decision, without the states
    /// that an instance only passes through. Empty if there is no such path, e.g. for master data. O(size of the definition).
    pub fn list_route(&self) -> Vec<Arc<str>> {
        if self.rules.is_some() {
            return self.usual_path.iter().map(|step| step.value.as_str().into()).collect();
        }
        self.find_route(false).or_else(|| self.find_route(true)).unwrap_or_default()
    }

    /// Finds the path by breadth-first search. `with_commands`: the path may include a person's command.
    fn find_route(&self, with_commands: bool) -> Option<Vec<Arc<str>>> {
        let follows = |trigger: &Trigger| match trigger {
            Trigger::Message(name) => {
                with_commands || self.messages.get(name).is_some_and(|message| !message.is_command)
            }
            Trigger::Effect(_, class) => *class == OutcomeClass::Ok,
            Trigger::Settled | Trigger::InSync => true,
            Trigger::Compensated | Trigger::Retry | Trigger::OutOfSync => false,
        };
        let mut before: BTreeMap<&str, Option<&str>> = BTreeMap::from([(&*self.initial, None)]);
        let mut queue = VecDeque::from([&*self.initial]);
        while let Some(name) = queue.pop_front() {
            let state = self.states.get(name)?;
            if state.end == Some(Ending::Completed) {
                return Some(self.trace(name, &before));
            }
            let on = state.on.iter().filter(|(trigger, _)| follows(trigger)).flat_map(|(_, all)| all);
            for to in state.always.iter().chain(on).filter_map(|transition| transition.to.as_deref()) {
                let is_hold = self.states.get(to).is_some_and(|state| state.hold.is_some());
                if !is_hold && !before.contains_key(to) {
                    before.insert(to, Some(name));
                    queue.push_back(to);
                }
            }
        }
        None
    }

    /// Traces the path back from its end.
    fn trace(&self, end: &str, before: &BTreeMap<&str, Option<&str>>) -> Vec<Arc<str>> {
        let mut route = Vec::new();
        let mut place = Some(end);
        while let Some(name) = place {
            if !self.states.get(name).is_some_and(StateDef::is_transient) {
                route.push(Arc::from(name));
            }
            place = before.get(name).copied().flatten();
        }
        route.reverse();
        route
    }
}

/// Returns the steps of an entity: those on the usual path, and its current state if that is off the path. `visited` are the states that it has
/// entered, as far as they are known, in order.
pub fn list_steps(process: &Process, state: &State, visited: &[(Arc<str>, Timestamp)]) -> Vec<RouteStep> {
    let route = process.list_route();
    if route.is_empty() || !state.has_begun() {
        return Vec::new();
    }
    let place = |name: &str| route.iter().position(|step| **step == *name);
    let entered = |name: &str| visited.iter().rev().find(|(seen, _)| **seen == *name).map(|(_, at)| *at);
    let here = place(&state.status);
    let reached = here.or_else(|| visited.iter().rev().find_map(|(seen, _)| place(seen)));
    let current = match state.ending {
        Some(Ending::Completed) => StepProgress::Done,
        Some(_) => StepProgress::Stopped,
        None if state.exceptions.is_empty() => StepProgress::Now,
        None => StepProgress::Held,
    };
    let mut steps: Vec<RouteStep> = Vec::with_capacity(route.len() + 1);
    for (at, name) in route.iter().enumerate() {
        let progress = match reached {
            Some(reached) if at == reached && here.is_some() => current,
            Some(reached) if at <= reached => StepProgress::Done,
            _ => StepProgress::Ahead,
        };
        let entered_at = entered(name).filter(|_| progress != StepProgress::Ahead);
        steps.push(RouteStep { state: name.clone(), progress, entered_at });
    }
    if here.is_none() {
        let at = reached.map_or(0, |reached| reached + 1);
        let entered_at = Some(state.since);
        steps.insert(at, RouteStep { state: state.status.clone(), progress: current, entered_at });
    }
    if state.ending.is_some() {
        steps.retain(|step| step.progress != StepProgress::Ahead);
    }
    steps
}

#[cfg(test)]
mod tests {
    use syncline_model::document::Reader;

    use super::*;
    use crate::process::parse;

    const PROCESS: &str = r##"
process: order
version: 1
owner: {team: desk, escalate: "#desk"}
initial: received
messages:
  order.placed: {is: event, starts: true}
  order.shipped: {is: event}
effects:
  book: {call: erp.book}
states:
  received:
    on:
      order.placed: {to: checking}
  checking:
    always:
      - {when: "entity.key == ''", to: hold}
      - {to: booking}
  hold:
    hold: {reason: "'no key'"}
    on:
      retry: {to: checking}
  booking:
    call: [book]
    on:
      book.ok: {to: shipping}
      book.failed: {to: hold}
  shipping:
    on:
      order.shipped: {to: done}
  done: {end: completed}
  lost: {end: failed}
"##;

    fn process() -> Process {
        let reader = Reader::default();
        let node = reader.read("order.yaml", PROCESS).unwrap();
        parse::parse(&node, PROCESS, &reader).unwrap()
    }

    fn steps(status: &str, visited: &[&str], ending: Option<Ending>) -> Vec<String> {
        let state = State { version: 1, status: status.into(), ending, ..State::default() };
        let visited: Vec<_> = visited.iter().map(|name| (Arc::from(*name), Timestamp(7))).collect();
        let steps = list_steps(&process(), &state, &visited);
        steps.iter().map(|step| format!("{} {}", step.state, step.progress.word())).collect()
    }

    #[test]
    fn the_usual_way_leads_to_success_without_holds() {
        let route = process().list_route();
        assert_eq!(
            route.iter().map(|name| &**name).collect::<Vec<_>>(),
            ["received", "booking", "shipping", "done"]
        );
    }

    #[test]
    fn a_hold_stands_behind_the_last_step_that_was_reached() {
        let booked = ["received", "booking", "shipping"];
        assert_eq!(
            steps("shipping", &booked, None),
            ["received done", "booking done", "shipping now", "done ahead"]
        );
        assert_eq!(
            steps("hold", &["received", "booking", "hold"], None),
            ["received done", "booking done", "hold now", "shipping ahead", "done ahead"]
        );
        assert_eq!(
            steps("done", &booked, Some(Ending::Completed)),
            ["received done", "booking done", "shipping done", "done done"]
        );
        assert_eq!(
            steps("lost", &booked[..2], Some(Ending::Failed)),
            ["received done", "booking done", "lost stopped"]
        );
    }
}
