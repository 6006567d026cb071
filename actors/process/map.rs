//! The map of a process: its steps in order, and below each the states that interrupt it.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use syncline_model::decision::Ending;
use syncline_model::envelope::OutcomeClass;

use super::{Process, StateDef, Transition, Trigger};

/// A step of a process, and what can interrupt it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MapStep {
    /// The state.
    pub state: Arc<str>,
    /// States off the usual path from which an instance continues with this step. Holds come first.
    pub below: Vec<MapBranch>,
}

/// A state off the usual path.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct MapBranch {
    /// False if a person must act there. First, so that holds sort before others.
    pub is_automatic: bool,
    /// The state.
    pub state: Arc<str>,
}

impl Process {
    /// Draws the map. Each state is on it once, except those that an instance only passes through. The steps are its `usual_path`, or else
    /// those of [`Process::list_route`]; without a way to an end, as in master data, the states without holds in the order in which they are
    /// reached. O(states × transitions).
    pub fn draw_map(&self) -> Vec<MapStep> {
        let mut route: Vec<Arc<str>> =
            self.usual_path.iter().map(|step| step.value.as_str().into()).collect();
        if route.is_empty() {
            route = self.list_route();
        }
        if route.is_empty() {
            let is_step = |state: &StateDef| {
                state.hold.is_none()
                    && !state.is_transient()
                    && state.end.is_none_or(|end| end == Ending::Completed)
            };
            route = self.list_reachable().into_iter().filter(|name| is_step(&self.states[name])).collect();
            route.sort_by_key(|name| self.states[name].end.is_some());
        }
        let on_route: BTreeSet<&str> = route.iter().map(|name| &**name).collect();
        let mut map: Vec<MapStep> =
            route.iter().map(|name| MapStep { state: name.clone(), below: Vec::new() }).collect();
        for (name, state) in &self.states {
            if on_route.contains(&**name) || state.is_transient() || (self.rules.is_some() && state.is_bare())
            {
                continue;
            }
            let next = match &self.rules {
                Some(rules) => rules.interrupts.get(name).map(|step| step.value.as_str()),
                None => self.find_next_step(name, &on_route),
            };
            let column = next.and_then(|next| route.iter().position(|step| **step == *next));
            // A state that leads to no step is an end, and is shown in the last column.
            let column = column.unwrap_or_else(|| route.len().saturating_sub(1));
            if let Some(step) = map.get_mut(column) {
                step.below.push(MapBranch { is_automatic: state.hold.is_none(), state: name.clone() });
            }
        }
        for step in &mut map {
            step.below.sort();
        }
        map
    }

    /// Returns true if the steps of the map follow one another. Otherwise they are only the states in which an instance can be.
    pub fn has_ordered_map(&self) -> bool {
        !self.usual_path.is_empty() || !self.list_route().is_empty()
    }

    /// Returns the nearest step after a state. After a hold, a retry comes first.
    fn find_next_step<'p>(&'p self, from: &'p str, steps: &BTreeSet<&str>) -> Option<&'p str> {
        let (mut seen, mut queue) = (BTreeSet::from([from]), VecDeque::from([from]));
        while let Some(name) = queue.pop_front() {
            if steps.contains(name) {
                return Some(name);
            }
            for to in self.states.get(name)?.list_next_states() {
                if seen.insert(to) {
                    queue.push_back(to);
                }
            }
        }
        None
    }

    /// Returns the states in the order in which an instance can reach them.
    fn list_reachable(&self) -> Vec<Arc<str>> {
        let (mut found, mut next) = (vec![self.initial.clone()], 0);
        while let Some(state) = found.get(next).and_then(|name| self.states.get(name)) {
            for to in state.list_next_states() {
                if !found.iter().any(|name| **name == *to) && self.states.contains_key(to) {
                    found.push(to.into());
                }
            }
            next += 1;
        }
        found
    }
}

impl StateDef {
    /// Returns true if an instance never stays in the state.
    pub(super) fn is_transient(&self) -> bool {
        self.always.iter().any(|step| step.when.is_none() && step.to.is_some())
    }

    /// Returns true if the state declares nothing to wait for. Rules only pass through such a one.
    fn is_bare(&self) -> bool {
        self.call.is_empty()
            && self.timers.is_empty()
            && self.waits_for.is_empty()
            && self.hold.is_none()
            && self.end.is_none()
    }

    /// Returns the states to which it leads, without failures and cancellations: the likeliest first.
    fn list_next_states(&self) -> Vec<&str> {
        let rank = |trigger: &Trigger| match trigger {
            Trigger::Retry => Some(0),
            Trigger::Effect(_, OutcomeClass::Ok) | Trigger::Settled | Trigger::InSync => Some(1),
            Trigger::Message(_) | Trigger::Compensated => Some(2),
            Trigger::Effect(..) | Trigger::OutOfSync => None,
        };
        let mut on: Vec<(u8, &Vec<Transition>)> =
            self.on.iter().filter_map(|(trigger, all)| Some((rank(trigger)?, all))).collect();
        on.sort_by_key(|(rank, _)| *rank);
        let timers = self.timers.iter().map(|timer| &timer.then);
        let all = std::iter::once(&self.always).chain(on.into_iter().map(|(_, all)| all)).chain(timers);
        all.flatten().filter(|step| step.undo.is_none()).filter_map(|step| step.to.as_deref()).collect()
    }
}

#[cfg(test)]
mod tests {
    use syncline_model::document::Reader;

    use crate::process::{Process, parse};

    fn read(text: &str) -> Process {
        let reader = Reader::default();
        let node = reader.read("process.yaml", text).expect("it is YAML");
        parse::parse(&node, text, &reader).expect("it is a process")
    }

    /// Renders a map: `step (hold, ~other state)`.
    fn draw(text: &str) -> Vec<String> {
        let render = |step: &super::MapStep| {
            let below = step
                .below
                .iter()
                .map(|branch| format!(" {}{}", if branch.is_automatic { "~" } else { "" }, branch.state));
            format!("{}:{}", step.state, below.collect::<String>())
        };
        read(text).draw_map().iter().map(render).collect()
    }

    #[test]
    fn a_hold_stands_below_the_step_that_it_interrupts() {
        let text = r##"
process: order
version: 1
owner: {team: desk, escalate: "#desk"}
initial: received
messages:
  order.placed: {is: event, starts: true}
  order.cancel: {is: command}
effects:
  check_parent: {call: crm.get_account, failure: ignore}
  tax: {call: tax.calculate, failure: ignore}
states:
  received: {on: {order.placed: {to: parent}}}
  parent: {call: [check_parent], on: {check_parent.ok: {to: tax_check}, check_parent.failed: {to: account_hold}}}
  account_hold: {hold: {reason: "'no account'"}, on: {retry: {to: parent}}}
  tax_check:
    always:
      - {when: "entity.key == ''", to: tax_hold}
      - {to: taxing}
  tax_hold: {hold: {reason: "'no tax class'"}, on: {retry: {to: tax_check}}}
  waiting: {after: {1h: {to: taxing}}}
  taxing:
    call: [tax]
    on:
      tax.ok: {to: completed}
      tax.failed: {to: waiting}
  completed: {end: completed}
  cancelling: {on: {compensated: {to: cancelled}}}
  cancelled: {end: cancelled}
anywhere:
  order.cancel: {undo: "'cancelled'", to: cancelling}
"##;
        let wanted = [
            "received:",
            "parent: account_hold",
            "taxing: tax_hold ~waiting",
            "completed: ~cancelled ~cancelling",
        ];
        assert_eq!(draw(text), wanted);
    }

    /// A process that decides everything in one state, from which no order can be told.
    const PLANNED: &str = r##"
process: order
version: 1
owner: {team: desk, escalate: "#desk"}
initial: new
messages:
  order.reported: {is: event, starts: true}
effects: {}
states:
  new: {waits_for: [order.reported]}
  planning:
    always:
      - {when: "entity.key == 'a'", to: skipped}
      - {when: "entity.key == 'b'", to: held}
      - {when: "entity.key == 'c'", to: unpaid}
      - {to: paid}
  skipped: {waits_for: [order.reported]}
  held: {hold: {reason: "'large'"}, on: {retry: {to: planning}}}
  unpaid: {waits_for: [order.reported]}
  paid: {after: {30d: {to: completed}}}
  completed: {end: completed}
  left_out: {end: cancelled, reopen: {order.reported: skipped}}
anywhere:
  order.reported: {to: planning}
"##;

    #[test]
    fn the_usual_path_gives_the_steps() {
        let map = draw(&format!("{PLANNED}usual_path: [new, unpaid, paid, completed]"));
        assert_eq!(map, ["new:", "unpaid: held", "paid:", "completed: ~left_out ~skipped"]);
    }

    #[test]
    fn a_usual_path_that_no_entity_can_take_is_refused() {
        let list_faults = |path: &str| {
            let process = read(&format!("{PLANNED}usual_path: [{path}]"));
            let problems = crate::process::check::check(&process).into_iter();
            problems.filter(|one| one.path == "usual_path").map(|one| one.message).collect::<Vec<_>>()
        };
        assert_eq!(list_faults("new, unpaid, paid, completed"), [""; 0]);
        assert_eq!(list_faults("new, payed, completed"), ["there is no state `payed`"]);
        assert_eq!(list_faults("new, planning"), ["no entity stays in `planning`"]);
        assert_eq!(list_faults("unpaid, paid, unpaid"), ["`unpaid` is listed twice"]);
        assert_eq!(list_faults("completed, paid"), ["nothing leads from `completed` to `paid`"]);
        assert_eq!(list_faults("left_out, paid"), [""; 0], "an end that reopens leads on");
    }

    #[test]
    fn master_data_has_a_map_too() {
        let text = r##"
process: site
version: 1
owner: {team: desk, escalate: "#desk"}
initial: draft
record: true
messages:
  site.seen: {is: event, starts: true}
effects: {}
states:
  ready: {waits_for: [site.seen], on: {site.seen: {to: unclear}}}
  unclear: {hold: {reason: "'unclear'"}, on: {retry: {to: ready}}}
  draft: {on: {site.seen: {to: ready}}}
"##;
        assert_eq!(draw(text), ["draft:", "ready: unclear"]);
        let with_end = text.replace(
            "{retry: {to: ready}}}",
            "{retry: {to: ready}, site.seen: {to: gone}}}\n  gone: {end: cancelled}",
        );
        assert_eq!(draw(&with_end), ["draft:", "ready: unclear ~gone"], "a cancellation is no step");
    }
}
